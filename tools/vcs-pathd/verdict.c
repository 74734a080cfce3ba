// SPDX-License-Identifier: GPL-2.0-only
/*
 * The checks of a disk that need no reservation key. vcs_reserve itself tests the rest when it
 * registers: PREEMPT AND ABORT, the keys of other clusters, and duplicate initiator names.
 */
#include <errno.h>
#include <fcntl.h>
#include <linux/nvme_ioctl.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>
#include "lib/file.h"
#include "lib/scsi_pr.h"
#include "multipath.h"
#include "verdict.h"

/* Appliances change the vendor name of LIO, but many keep its IEEE company ID. */
#define LIO_VENDOR	"LIO-ORG"
#define LIO_WWID_PREFIX	"naa.6001405"

/* Bit 0 of these bytes says that reservations can persist through a power loss. */
#define SCSI_PTPL_C_BYTE	2	/* REPORT CAPABILITIES, SPC-4 6.15.4 */
#define NVME_RESCAP_BYTE	31	/* Identify Namespace */

#define SCSI_CAPABILITIES_LEN	8
#define NVME_IDENTIFY		0x06
#define NVME_IDENTIFY_LEN	4096

/* More than the disks of one cluster, whose IDs are mostly consecutive. */
#define CACHE_SIZE	128

#define PROBLEM_IOPOLICY \
	"one failed path could stop the lease; set the iopolicy of its NVMe subsystem to round-robin"
#define PROBLEM_VOLATILE \
	"a power loss erases its reservation (no APTPL), and this node has no watchdog, so it could write after a fence"

enum persistence {
	PERSISTENCE_UNKNOWN,
	PERSISTENCE_NO_RESERVATIONS,
	PERSISTENCE_NO,
	PERSISTENCE_YES,
};

static enum persistence scsi_query_persistence(const struct path *path)
{
	uint8_t reply[SCSI_CAPABILITIES_LEN];
	int err = scsi_pr_in(path->name, SCSI_PR_REPORT_CAPABILITIES, reply, sizeof(reply));

	if (err)
		return err == -EOPNOTSUPP ? PERSISTENCE_NO_RESERVATIONS : PERSISTENCE_UNKNOWN;
	return reply[SCSI_PTPL_C_BYTE] & 1 ? PERSISTENCE_YES : PERSISTENCE_NO;
}

static enum persistence nvme_query_persistence(const struct path *path)
{
	uint8_t reply[NVME_IDENTIFY_LEN];
	struct nvme_admin_cmd command = {
		.opcode = NVME_IDENTIFY, .addr = (uintptr_t)reply, .data_len = sizeof(reply),
	};
	char node[8 + PATH_NAME_SIZE];
	int fd, err;

	snprintf(node, sizeof(node), "/dev/%s", path->name);
	fd = open(node, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return PERSISTENCE_UNKNOWN;
	command.nsid = ioctl(fd, NVME_IOCTL_ID);
	err = ioctl(fd, NVME_IOCTL_ADMIN_CMD, &command);
	close(fd);
	if (err)
		return PERSISTENCE_UNKNOWN;
	if (!reply[NVME_RESCAP_BYTE])
		return PERSISTENCE_NO_RESERVATIONS;
	return reply[NVME_RESCAP_BYTE] & 1 ? PERSISTENCE_YES : PERSISTENCE_NO;
}

/* A command on a silent path blocks the daemon, so each disk is asked only once for each join. */
static enum persistence disk_persistence(uint64_t id, const struct path_list *paths)
{
	static struct {
		uint64_t id;
		enum persistence persistence;
	} cache[CACHE_SIZE], *entry;
	const struct path *path;

	entry = &cache[id % CACHE_SIZE];
	if (entry->id != id)
		entry->persistence = PERSISTENCE_UNKNOWN;
	entry->id = id;
	for_each_path(path, paths)
		if (entry->persistence == PERSISTENCE_UNKNOWN)
			entry->persistence = path->is_nvme ? nvme_query_persistence(path) :
							     scsi_query_persistence(path);
	return entry->persistence;
}

static bool is_lio(const struct path *path)
{
	char vendor[sizeof(LIO_VENDOR)];

	file_read_line(vendor, sizeof(vendor), "/sys/block/%s/device/vendor", path->name);
	return !strcmp(vendor, LIO_VENDOR) ||
	       !strncmp(path->wwid, LIO_WWID_PREFIX, strlen(LIO_WWID_PREFIX));
}

static const char *check_multipathing(const struct path_list *paths)
{
	char map[PATH_NAME_SIZE], policy[32];
	const struct path *path;

	/* Only native NVMe multipathing has this file. See transport_nvme.c for the reason. */
	if (file_read_line(policy, sizeof(policy), "/sys/block/%s/device/iopolicy",
			   paths->paths->name) && strcmp(policy, "round-robin"))
		return PROBLEM_IOPOLICY;
	for_each_path(path, paths)
		if (path_find_map(path, map))
			return multipath_check_settings(map);
	return paths->nr > 1 ? "it has several paths but no multipath device; see multipath -ll" :
			       NULL;
}

static const char *find_refusal(const struct vcs_reserve_disk *disk, const struct path_list *paths,
				bool trust_lio)
{
	const char *problem;

	if (!paths->nr)
		return "disk not found on this host; check the login to the storage target";
	if (is_lio(paths->paths) && !trust_lio)
		return "LIO targets do not abort the writes of a fenced node; see vcs-pathd(8)";
	problem = check_multipathing(paths);
	if (problem)
		return problem;
	switch (disk_persistence(disk->id, paths)) {
	case PERSISTENCE_UNKNOWN:
		return "the disk does not respond";
	case PERSISTENCE_NO_RESERVATIONS:
		return "persistent reservations are not supported; use a power fence device";
	case PERSISTENCE_NO:
		/* With a watchdog, a fenced node is off before an array can restart. */
		return disk->has_watchdog ? NULL : PROBLEM_VOLATILE;
	default:
		return NULL;
	}
}

static const char *find_warning(const struct vcs_reserve_disk *disk, const struct path_list *paths)
{
	char votes[16];

	if (disk_persistence(disk->id, paths) == PERSISTENCE_NO)
		return "a power loss erases its keys (no APTPL), which reboots all nodes";
	/* A SCSI path sends no probe while it waits for a preempt, and no majority is left. */
	file_read_line(votes, sizeof(votes), "/sys/cluster/%s/expected_votes", disk->cluster);
	if (!strcmp(votes, "2") && disk->has_watchdog && paths->nr == 1 && !paths->paths->is_nvme)
		return "with two nodes and one path, a slow fence reboots both nodes; add a path";
	return NULL;
}

void verdict_decide(struct vcs_reserve_verdict *verdict, const struct vcs_reserve_disk *disk,
		    const struct path_list *paths, bool trust_lio)
{
	const char *problem = find_refusal(disk, paths, trust_lio);

	*verdict = (struct vcs_reserve_verdict){ .disk_id = disk->id, .approve = !problem };
	problem = problem ?: find_warning(disk, paths);
	if (!problem)
		return;
	/* The kernel names the disk in a refusal. A warning has room only for a short name. */
	if (paths->nr && (verdict->approve || disk->approved))
		snprintf(verdict->problem, sizeof(verdict->problem), "%s: %s", paths->paths->name,
			 problem);
	else
		snprintf(verdict->problem, sizeof(verdict->problem), "%s", problem);
}
