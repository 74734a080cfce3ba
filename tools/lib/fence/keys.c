// SPDX-License-Identifier: GPL-2.0-only
/*
 * Preempts the reservation key of a node that fence_scsi has registered.
 *
 * The agent takes a missing key for a fence, even if the array has lost its reservation and lets
 * every host write. It also registers the caller's key again first: a fenced node thereby unfences
 * itself, and since version 4.13 a healthy one has no key for a moment.
 */
#include <inttypes.h>
#include <sys/stat.h>
#include "lib/disk/multipathd.h"
#include "lib/disk/paths.h"
#include "lib/disk/scsi_pr.h"
#include "keys.h"

#define PATHS_MAX	256
/* The reply then has 8 KiB: the most that the agents read, and that qemu-pr-helper passes on. */
#define KEYS_MAX	1023

#define ERROR_NO_OWN_KEY \
	"this node's own key is not registered: the node has been fenced, or the array has lost its keys"
#define ERROR_NO_RESERVATION \
	"no reservation keeps a host without a key from writing: run the agent with -o on here"
#define ERROR_CONFLICT \
	"the array refused to preempt the key: if this persists, this node's key is registered for another path or session"

struct disks {
	struct path paths[PATHS_MAX];
	/*
	 * The multipath device of each path, or else the path itself. A WWID does not identify a
	 * disk: two software targets with default settings give their disks the same ones.
	 */
	char names[PATHS_MAX][PATH_NAME_SIZE];
	size_t nr;
};

/* Resolves partitions, logical volumes and multipath devices to SCSI paths. */
static bool add_paths(struct disks *disks, const char *link)
{
	DEFINE_BLOCK_DEVICE(device);
	size_t before = disks->nr;

	if (!block_device_read(&device, link))
		return false;
	if (!*device.slaves) {
		if (disks->nr == PATHS_MAX ||
		    !path_init_from_sysfs(&disks->paths[disks->nr], device.name))
			return false;
		snprintf(disks->names[disks->nr++], PATH_NAME_SIZE, "%s", device.name);
		return true;
	}

	bool is_multipath = !strncmp(device.dm_uuid, MAP_UUID_PREFIX, strlen(MAP_UUID_PREFIX));

	for (const char **slave = device.slaves; *slave; slave++) {
		size_t nr = disks->nr;

		if (add_paths(disks, *slave))
			continue;
		/* A failed path may have no WWID any more, and one path is enough. */
		if (!is_multipath)
			return false;
		disks->nr = nr;
	}
	for (size_t i = before; is_multipath && i < disks->nr; i++)
		snprintf(disks->names[i], PATH_NAME_SIZE, "%s", device.name);
	return disks->nr > before;
}

static bool find_paths(struct disks *disks, const char *name, bool trust_lio)
{
	struct stat st;

	disks->nr = 0;
	if (stat(name, &st) || !S_ISBLK(st.st_mode)) {
		dprintf(2, "%s is not a block device: correct option.devices\n", name);
		return false;
	}
	if (!add_paths(disks, sysfs_link(st.st_rdev).text)) {
		dprintf(2, "%s is not on SCSI disks, or they are offline\n", name);
		return false;
	}
	for (size_t i = 0; !trust_lio && i < disks->nr; i++) {
		if (scsi_disk_is_lio(disks->paths[i].name, disks->paths[i].wwid)) {
			dprintf(2, "%s is on a Linux LIO target, %s\n", name,
				"which completes writes after a fence: see trust_lio in vcs-fence.conf(5)");
			return false;
		}
	}
	return true;
}

struct registrations {
	bool has_own_key, has_victim;
	uint64_t unknown_key;	/* a key that belongs to no node, or 0 */
	int type;		/* 0 if the disk has no reservation */
};

static bool key_is_known(const struct device *device, uint64_t key)
{
	for (const uint64_t *known = device->known_keys; known && *known; known++)
		if (*known == key)
			return true;
	return false;
}

static bool read_registrations(int fd, const struct device *device, struct registrations *found)
{
	uint64_t keys[KEYS_MAX];
	int nr = scsi_pr_read_keys(fd, keys, KEYS_MAX);

	if (nr < 0)
		return false;
	*found = (struct registrations){ .type = scsi_pr_read_type(fd) };
	for_each_in(key, keys, nr) {
		found->has_own_key |= *key == device->own_key;
		found->has_victim |= *key == device->key;
		if (!key_is_known(device, *key))
			found->unknown_key = *key;
	}
	return found->type >= 0;
}

static const char *describe_unknown_key(uint64_t key)
{
	static char text[160];

	snprintf(text, sizeof(text), "the node has no key here, but may be using 0x%" PRIx64 ", %s",
		 key, "which is not in fence.conf: correct option.key, or remove that key");
	return text;
}

/*
 * Returns NULL if the node can no longer write to the disk (safety.rst, S3), or else the reason.
 * @had_key is set once the node's key has been seen on this disk.
 */
static const char *preempt_on_path(int fd, const struct device *device, bool *had_key)
{
	struct scsi_pr_out preempt = {
		.action = SCSI_PR_PREEMPT_AND_ABORT, .key = device->own_key,
		.action_key = device->key,
	};
	struct registrations found;
	int err;

	for (bool preempted = false;; preempted = true) {
		if (fd < 0 || !read_registrations(fd, device, &found))
			return "cannot read the reservation keys";
		if (!found.has_own_key)
			return ERROR_NO_OWN_KEY;
		if (found.type != SCSI_PR_WRITE_EXCLUSIVE_REGISTRANTS &&
		    found.type != SCSI_PR_WRITE_EXCLUSIVE_ALL)
			return ERROR_NO_RESERVATION;
		*had_key |= found.has_victim;
		if (!*had_key && found.unknown_key)
			return describe_unknown_key(found.unknown_key);
		if (!found.has_victim)
			return NULL;
		if (preempted)
			return "the key is still registered after it was preempted";
		preempt.type = found.type;
		err = scsi_pr_out(fd, &preempt);
		if (err)
			return err == -EBADE ? ERROR_CONFLICT : "cannot preempt the key";
	}
}

static bool has_disk(const struct disks *disks, const char *name)
{
	for (size_t i = 0; i < disks->nr; i++)
		if (!strcmp(disks->names[i], name))
			return true;
	return false;
}

/* Each disk needs one path that works. Several volumes may be on one disk, so @done lists them. */
static bool preempt_on_disks(const struct disks *disks, struct disks *done, const char *name,
			     const struct device *device)
{
	for (size_t i = 0; i < disks->nr; i++) {
		const char *disk = disks->names[i], *error = "";
		bool had_key = false;

		if (has_disk(done, disk))
			continue;
		for (size_t j = i; error && j < disks->nr; j++) {
			if (strcmp(disks->names[j], disk))
				continue;

			autoclose int fd = scsi_pr_open(disks->paths[j].name);

			error = preempt_on_path(fd, device, &had_key);
		}
		if (error) {
			dprintf(2, "%s: %s\n", name, error);
			return false;
		}
		if (done->nr < PATHS_MAX)
			strcpy(done->names[done->nr++], disk);
	}
	return true;
}

/* Runs before this node registers, and never during a fence, which must not wait for multipathd. */
static bool multipathd_leaves_keys_alone(const struct disks *disks, const char *name)
{
	for (size_t i = 0; i < disks->nr; i++) {
		const char *disk = disks->names[i];

		if (!strncmp(disk, "dm-", 3) && (!i || strcmp(disk, disks->names[i - 1])) &&
		    multipathd_get_key(disk) == MULTIPATHD_KEY_SET) {
			dprintf(2, "%s: multipathd could undo a fence: %s\n", name,
				MULTIPATHD_KEY_REMEDY);
			return false;
		}
	}
	return true;
}

static int visit_disks(const struct device *device, bool preempt)
{
	static struct disks disks, done;
	int status = 1;

	done.nr = 0;
	for_each_word(name, device_get_option(device, "devices"), DISK_SEPARATORS) {
		if (!find_paths(&disks, name, device->trust_lio == 1) ||
		    !(preempt ? preempt_on_disks(&disks, &done, name, device) :
				multipathd_leaves_keys_alone(&disks, name)))
			return 1;
		status = 0;
	}
	if (status)
		dprintf(2, "option.devices lists no disk\n");
	return status;
}

int fence_keys_check_disks(const struct device *device)
{
	return visit_disks(device, false);
}

int fence_keys_preempt(const struct device *device)
{
	if (device->own_key && device->own_key != device->key)
		return visit_disks(device, true);
	dprintf(2, "this node needs a reservation key of its own for the same agent\n");
	return 1;
}
