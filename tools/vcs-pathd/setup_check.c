// SPDX-License-Identifier: GPL-2.0-only
/*
 * Checks of the disk and host setup that can run before a reservation key is registered. unfence.c
 * has the remaining checks: for support of PREEMPT AND ABORT, for keys of other clusters, and for
 * duplicate initiator names.
 */
#include <sys/stat.h>
#include "lib/disk/scsi_pr.h"
#include "lib/sys/array.h"
#include "multipath.h"
#include "setup_check.h"
#include "transport.h"

#define UDEV_RULES	"61-vcs-reserve.rules"

/* A cluster has fewer disks than this, and their IDs are mostly consecutive. */
#define CACHE_SIZE	128

#define PROBLEM_IOPOLICY \
	"one failed path could stop lease renewal; set the iopolicy of its NVMe subsystem to round-robin"
#define PROBLEM_UDEV \
	"multipath could use a new path before it has a reservation key; install or unmask udev's "
#define PROBLEM_VOLATILE \
	"the disk loses its reservation on power loss (no APTPL), so this node, which has no watchdog, could write after being fenced"
#define PROBLEM_KEYS_VOLATILE \
	"the disk loses its keys on power loss (no APTPL), which would reboot all nodes"
#define PROBLEM_SINGLE_PATH \
	"with two nodes and one path, a slow PREEMPT could expire the survivor's lease and reboot both nodes; add a path"

/*
 * Returns 1 if the keys on the disk @id survive a power loss, 0 if they do not, or a negative
 * errno. The result is kept until this node rejoins the cluster, because a command on an
 * unresponsive path blocks the daemon.
 */
static int disk_query_key_persistence(uint64_t id, const struct path_list *paths)
{
	static struct {
		uint64_t id;
		int persistence;
	} cache[CACHE_SIZE];
	auto entry = &cache[id % CACHE_SIZE];

	if (entry->id != id)
		entry->persistence = -EIO;
	entry->id = id;
	for_each_in(path, paths->paths, paths->nr) {
		if (entry->persistence >= 0 || entry->persistence == -EOPNOTSUPP)
			break;

		autoclose int fd = path_transport(path)->open(path->name);

		entry->persistence = fd < 0 ? -EIO : path_transport(path)->can_persist(fd);
	}
	return entry->persistence;
}

/* udev uses only the first UDEV_RULES file in its search path; an empty file disables the rules. */
static bool udev_rules_are_enabled(void)
{
	static const char *const roots[] = { "/etc", "/run", "/usr/local/lib", "/usr/lib", "/lib" };
	char file[64];
	struct stat st;

	for_each_of(root, roots) {
		snprintf(file, sizeof(file), "%s/udev/rules.d/" UDEV_RULES, *root);
		if (!stat(file, &st))
			return st.st_size;
	}
	return false;
}

static const char *find_multipathing_problem(const struct path_list *paths)
{
	char map[PATH_NAME_SIZE], policy[32];

	/*
	 * Only native NVMe multipathing has an iopolicy. With a policy other than round-robin, one
	 * failed path could stop the renewal of the lease; see the NVMe transport of vcs_reserve.
	 */
	if (file_read_line(policy, sizeof(policy), "/sys/block/%s/device/iopolicy",
			   paths->paths->name) && strcmp(policy, "round-robin"))
		return PROBLEM_IOPOLICY;
	for_each_in(path, paths->paths, paths->nr)
		if (path_find_multipath_map(path, map))
			return udev_rules_are_enabled() ? multipath_check_settings(map) :
							  PROBLEM_UDEV UDEV_RULES;
	if (paths->nr > 1)
		return "the disk has several paths but no multipath device; see multipath -ll";
	return NULL;
}

const char *setup_find_error(const struct vcs_reserve_disk *disk, const struct path_list *paths,
			     bool trust_lio)
{
	bool has_watchdog = disk->key & VCS_RESERVE_KEY_LEASE;
	static char text[VCS_RESERVE_TEXT_SIZE];
	const char *problem;

	if (has_watchdog && disk->detection_ms > VCS_RESERVE_DETECTION_MAX_MS) {
		snprintf(text, sizeof(text),
			 "failure detection takes %u ms, but the watchdog lease allows at most %u ms; reduce heartbeat or dead_threshold in NAME.conf",
			 disk->detection_ms, VCS_RESERVE_DETECTION_MAX_MS);
		return text;
	}
	if (!paths->nr)
		return "disk not found on this host; check the login to the storage target";
	if (scsi_disk_is_lio(paths->paths->name, paths->paths->wwid) && !trust_lio)
		return "LIO targets do not abort the writes of a fenced node; see vcs-pathd(8)";
	problem = find_multipathing_problem(paths);
	if (problem)
		return problem;
	switch (disk_query_key_persistence(disk->id, paths)) {
	case -EBADE:
		return "another host holds a SCSI-2 reservation on the disk; release it there";
	case -EOPNOTSUPP:
		return "persistent reservations are not supported; use a power fence device";
	case 0:
		/* A watchdog resets a fenced node before the storage array can restart. */
		return has_watchdog ? NULL : PROBLEM_VOLATILE;
	case 1:
		return NULL;
	default:
		return "the disk does not respond";
	}
}

const char *setup_find_warning(const struct vcs_reserve_disk *disk, const struct path_list *paths)
{
	if (!disk_query_key_persistence(disk->id, paths))
		return PROBLEM_KEYS_VOLATILE;
	/*
	 * Warn about a two-node cluster with only one SCSI path, where the lease is not renewed
	 * during a fence. The outstanding PREEMPT keeps vcs_reserve from probing the only path, and
	 * the surviving node alone is not a majority.
	 */
	if (file_read_number(0, "/sys/cluster/%s/expected_votes", disk->cluster) == 2 &&
	    disk->key & VCS_RESERVE_KEY_LEASE && paths->nr == 1 && !paths->paths->is_nvme)
		return PROBLEM_SINGLE_PATH;
	return NULL;
}
