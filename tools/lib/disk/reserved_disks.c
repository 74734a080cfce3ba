// SPDX-License-Identifier: GPL-2.0-only
/*
 * Checks that the disks under a block device are protected by reservation fencing. Partitions,
 * logical volumes and multipath devices are resolved through sysfs.
 */
#include <linux/vcs.h>
#include <string.h>
#include "paths.h"
#include "reserved_disks.h"
#include "scsi_pr.h"

#define WWID_SIZE		96

struct walk {
	const char *cluster;
	char dir[64 + VCS_NAME_MAX];	/* the sysfs directory that lists the cluster disks */
	bool has_disks;			/* this node lists at least one cluster disk */
	char *reason;
};

/* Returns true if the disk is online and has the reservation type that vcs_reserve uses. */
static bool disk_is_reserved(const char *name)
{
	autoclose int fd = scsi_pr_open(name);

	return fd >= 0 && scsi_pr_read_type(fd) == SCSI_PR_WRITE_EXCLUSIVE_ALL;
}

static bool disk_list_contains_wwid(const struct walk *walk, const char *name)
{
	char listed[2 * WWID_SIZE];

	for (int i = 0; file_read_line(listed, sizeof(listed), "%s/%d", walk->dir, i); i++)
		if (!strcmp(listed, name))
			return true;
	return false;
}

static bool disk_is_listed_or_exempt(const struct walk *walk, const struct block_device *disk)
{
	const char *device = disk->name;
	bool is_nvme = !strncmp(device, "nvme", 4);
	char wwid[WWID_SIZE], name[WWID_SIZE + 8];

	if (!walk->has_disks && (is_nvme || !disk_is_reserved(device)))
		return true;
	if (!file_read_line(wwid, sizeof(wwid), "%s/%s", disk->dir,
			    is_nvme ? "wwid" : "device/wwid")) {
		snprintf(walk->reason, DISK_REASON_MAX,
			 "%.40s is not a SCSI or NVMe disk with a WWID, so reservations cannot protect it",
			 device);
		return false;
	}
	snprintf(name, sizeof(name), "%s%s", is_nvme ? "nvme-" : "", wwid);
	if (disk_list_contains_wwid(walk, name))
		return true;
	if (walk->has_disks)
		snprintf(walk->reason, DISK_REASON_MAX,
			 "%.40s is not an active cluster disk: run \"vcsctl disk add %.32s %s\"",
			 device, walk->cluster, name);
	else
		snprintf(walk->reason, DISK_REASON_MAX,
			 "%.40s has a persistent reservation, but this node's configuration lists no disks: copy /etc/vcs/%.32s.conf from another node, and rejoin",
			 device, walk->cluster);
	return false;
}

static bool underlying_disks_are_cluster_disks(const struct walk *walk, const char *link)
{
	DEFINE_BLOCK_DEVICE(device);

	snprintf(walk->reason, DISK_REASON_MAX, "cannot read %.200s", link);
	if (!block_device_read(&device, link))
		return !walk->has_disks;
	for (const char **slave = device.slaves; *slave; slave++)
		if (!underlying_disks_are_cluster_disks(walk, *slave))
			return false;
	return *device.slaves || disk_is_listed_or_exempt(walk, &device);
}

bool device_uses_only_cluster_disks(const char *cluster, dev_t device, char *reason)
{
	struct walk walk = { .cluster = cluster, .reason = reason };
	char first[2];

	snprintf(walk.dir, sizeof(walk.dir), "/sys/cluster/%s/disks", cluster);
	/* Without this directory, the node has left the cluster, so nothing can be mounted. */
	if (access(walk.dir, F_OK) && errno == ENOENT)
		return true;
	errno = 0;
	walk.has_disks = file_read_line(first, sizeof(first), "%s/0", walk.dir);
	if (!walk.has_disks && errno != ENOENT) {
		snprintf(reason, DISK_REASON_MAX,
			 "cannot read %s: %m; check that the vcs module and tools are the same version",
			 walk.dir);
		return false;
	}
	return underlying_disks_are_cluster_disks(&walk, sysfs_link(device).text);
}
