// SPDX-License-Identifier: GPL-2.0-only
/*
 * Admission of lockspaces and their disks. It runs while the filesystem is being mounted, so it
 * uses only the block device, and it keeps no state.
 */
#include <poll.h>
#include <string.h>
#include "lib/cluster/fs_claim.h"
#include "lib/cluster/patch_level.h"
#include "lib/disk/fs_location.h"
#include "lib/disk/gfs2_disk.h"
#include "lib/disk/reserved_disks.h"
#include "lib/sys/clock.h"
#include "lib/sys/file.h"
#include "lib/sys/strbuf.h"
#include "admit.h"
#include "kmsg.h"
#include "loss.h"
#include "nodelist_check.h"

#define RETRY_MS	50
#define GFS2_FILE	"/sys/fs/gfs2/%s:%s/%s"

/* Any error but a missing file counts as "yes", which leads to the stricter check. */
static bool may_exist(const char *path)
{
	return !access(path, F_OK) || errno != ENOENT;
}

/* Sets @device to 0 if the lockspace does not belong to GFS2. */
static int find_gfs2_device(const char *cluster, const char *name, dev_t *device)
{
	autofree char *path = format(GFS2_FILE, cluster, name, "id");

	*device = 0;
	if (!may_exist(path) || file_read_devno(device, path))
		return 0;
	return refuse_mount(EIO, name, "cannot read %s", path);
}

/* safety.rst, D5 */
static int check_module(const char *name, const char *module)
{
	if (loaded_module_has_fixes(module))
		return 0;
	return refuse_mount(EPERM, name,
			    "the loaded %s module lacks fixes and can lose data; %s",
			    module, FIXED_MODULES_REMEDY);
}

static int wait_until_member(const char *cluster, const char *name, dev_t device)
{
	char state[16];
	dev_t current;

	for (bool logged = false;; logged = true) {
		if (!file_read_line(state, sizeof(state), "/sys/cluster/%s/state", cluster) ||
		    !strcmp(state, "leaving") || !strcmp(state, "evicted") ||
		    !strcmp(state, "left"))
			break;
		if (!strcmp(state, "member") ||
		    (!strcmp(state, "suspended") &&
		     file_read_number(0, "/sys/cluster/%s/generation", cluster)))
			return 0;
		if (!logged)
			log_kmsg(LOG_WARNING,
				 "%s: the mount is waiting for this node to join the cluster \"%s\"; see \"vcsctl status\"",
				 name, cluster);
		poll(NULL, 0, RETRY_MS);
		/* The kernel does not end this process if the mount is killed. */
		if (find_gfs2_device(cluster, name, &current) || current != device)
			return -EINTR;
	}
	return refuse_mount(ENOTCONN, name,
			    "this node is not a member of the cluster \"%s\"; run \"vcsctl cluster up %s\"",
			    cluster, cluster);
}

/* Lockspaces recover after storage fencing, so that must cover what they protect. */
static int check_storage_fencing(const char *cluster, const char *name, dev_t device)
{
	autofree char *first_disk = format("/sys/cluster/%s/disks/0", cluster);
	char reason[DISK_REASON_MAX];

	if (device) {
		if (device_uses_only_cluster_disks(cluster, device, reason))
			return 0;
		return refuse_mount(EPERM, name, "%s", reason);
	}
	/* The kernel does not show who uses a lockspace, so lvmlockd is known by its names. */
	if (!strncmp(name, "lvm_", 4) || !may_exist(first_disk))
		return 0;
	log_kmsg(LOG_ERR,
		 "%s: cannot join the lockspace: its disks are unknown, so reservations may not protect them; only GFS2 and lvmlockd can be used in a cluster with a disk list",
		 name);
	return -EPERM;
}

/*
 * The core would reject the join anyway (safety.rst, D6), but could neither name the node nor allow
 * for a claim that is about to end.
 */
static int wait_until_unclaimed(const char *cluster, const char *name)
{
	uint64_t end = now_ms() + CLAIM_GRACE_MS;
	uint32_t nodeid;

	while ((nodeid = fs_claim_find_holder(cluster, name)) && now_ms() < end)
		poll(NULL, 0, RETRY_MS);
	if (!nodeid)
		return 0;
	return refuse_mount(EPERM, name,
			    "node %u has exclusive use of it, as for fsck.gfs2 or lock_nolock; mount again when that has ended",
			    nodeid);
}

/* One sound connection shows that the fault is not at this node. */
static bool all_connections_are_lossy(const char *cluster, const struct members *members,
				      bool only_dlm)
{
	int loss[VCS_NODELIST_MAX_NODES];
	bool any = false;

	loss_measure(cluster, members, only_dlm, loss);
	for (size_t i = 0; i < members->nr; i++) {
		if (loss[i] != LOSS_UNKNOWN && loss[i] < LOSS_SEVERE)
			return false;
		any |= loss[i] >= LOSS_SEVERE;
	}
	return any;
}

/* A node that was evicted for packet loss would otherwise mount, and stall the others again. */
static int check_packet_loss(const char *cluster, const char *name)
{
	struct members members;

	members_query(&members, cluster);

	const struct member *local = members_find(&members, members.local_nodeid);

	if (!local || local->runs_dlm || !members.is_settled ||
	    !all_connections_are_lossy(cluster, &members, true) ||
	    !all_connections_are_lossy(cluster, &members, false))
		return 0;
	return refuse_mount(EPERM, name,
			    "heavy packet loss to the other nodes; check this node's cables, switch ports and network cards");
}

int admit_lockspace(const char *cluster, const char *name)
{
	dev_t device;

	return find_gfs2_device(cluster, name, &device) ?:
	       check_module(name, "dlm") ?:
	       (device ? check_module(name, "gfs2") : 0) ?:
	       wait_until_member(cluster, name, device) ?:
	       nodelist_verify_and_save(cluster, name) ?:
	       check_storage_fencing(cluster, name, device) ?:
	       check_packet_loss(cluster, name) ?:
	       (device ? wait_until_unclaimed(cluster, name) : 0);
}

int admit_confirmed_disk(const char *cluster, const char *name)
{
	autofree char *path = format(GFS2_FILE, cluster, name, "status");
	char spectator[64];
	dev_t device;

	if (find_gfs2_device(cluster, name, &device) || !device)
		return -EIO;
	if (file_read_value(spectator, sizeof(spectator), path, "Spectator:") &&
	    strchr(spectator, '1'))
		return 0;

	const char *error = fs_location_add(device);

	if (error)
		log_kmsg(LOG_WARNING, "%s: cannot record the disk, so a copy may go unnoticed: %s",
			 name, error);
	return 0;
}

int admit_unconfirmed_disk(const char *cluster, const char *name)
{
	char path[DISK_PATH_MAX] = "DEVICE";
	dev_t device;

	if (find_gfs2_device(cluster, name, &device) || !device)
		return -EIO;

	const char *cause = fs_location_check(device);

	if (!cause)
		return admit_confirmed_disk(cluster, name);
	disk_find_path(path, device);
	return refuse_mount(EMEDIUMTYPE, name,
			    "%s may be a copy: %s; mount the original, or run \"vcsctl fs moved %s\"",
			    path, cause, path);
}
