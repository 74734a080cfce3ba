// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcs-pathd: checks how the cluster's disks are set up, hands their paths to vcs_reserve, unfences
 * the disks, and keeps paths without a reservation key out of multipath.
 *
 * Each pass of the main loop compares sysfs with the state of vcs_reserve, so the daemon need not
 * track events. Lease renewal and fencing work without this daemon. There is one exception for
 * fencing: if the daemon has removed all paths to a disk from multipath, the disk is considered
 * lost until the daemon restores a path.
 */
#include <err.h>
#include <fcntl.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/sysmacros.h>
#include "lib/fence/reserve_device.h"
#include "lib/sys/clock.h"
#include "lib/sys/daemon.h"
#include "multipath.h"
#include "setup_check.h"
#include "unfence.h"

/*
 * Main loop intervals while a disk is waiting to be unfenced, and otherwise. A kernel event starts
 * the next pass early.
 */
#define JOINING_MS	1000
#define RUNNING_MS	5000
/* Interval for checking the settings of unfenced disks again. */
#define RECHECK_MS	60000
/* How long udev waits for the reservation key to be registered on a new path. */
#define UDEV_WAIT_MS	3000
#define UDEV_RETRY_MS	250

#define PROBLEM_OFFLINE_PATH \
	"multipathd did not remove an offline path; is multipathd running?"

static const char usage_text[] = "usage: vcs-pathd [-f] [--trust-lio]\n"
"       vcs-pathd --udev MAJOR:MINOR\n"
"\n"
"Manages the paths to the disks that vcs_reserve uses for fencing.\n"
"\n"
"  -f, --foreground      do not detach, and log to standard error\n"
"      --trust-lio       accept disks of the Linux SCSI target, which must be\n"
"                        patched; see vcs-pathd(8)\n"
"      --udev NUMBER     for udev: check the key on one path, and exit\n"
"  -h, --help            print this help\n";

static int device;
static bool trust_lio;
static const char *udev_device;

static const struct daemon description = {
	.name = "vcs-pathd",
	.usage = usage_text,
	.options = {
		{ "trust-lio", .flag = &trust_lio },
		{ "udev", .value = &udev_device },
	},
};

#define for_each_disk(disk) for ((disk)->id = 0; !ioctl(device, VCS_RESERVE_GET_DISK, disk);)

/* Returns an enum vcs_reserve_path_state, or a negative errno. */
static int add_path(const struct vcs_reserve_disk *disk, const struct path *path, uint32_t flags)
{
	struct vcs_reserve_path arg = {
		.disk_id = disk->id,
		.major = major(path->device),
		.minor = minor(path->device),
		.flags = flags,
	};
	int state;

	/* Since the pass began, the path may have been deleted and its device name reused. */
	if (!path_is_unchanged(path))
		return -ENOENT;
	state = ioctl(device, VCS_RESERVE_ADD_PATH, &arg);
	return state < 0 ? -errno : state;
}

static bool disk_is_unfenced(const struct vcs_reserve_disk *disk)
{
	return disk->flags & VCS_RESERVE_DISK_UNFENCED;
}

/*
 * Adds @path to each disk that has the same WWID, and returns the path's state like add_path().
 *
 * If the disk is not unfenced yet, the path needs no key and is reported as usable. The path is
 * added even then, because the daemon may be unfencing the disk based on a path list that predates
 * this path.
 */
static int add_path_to_matching_disks(const struct path *path, uint32_t flags)
{
	struct vcs_reserve_disk disk;
	int state;

	for_each_disk(&disk) {
		if (strcmp(disk.wwid, path->wwid))
			continue;
		state = add_path(&disk, path, flags);
		if (disk_is_unfenced(&disk))
			return state;
	}
	return VCS_RESERVE_PATH_USABLE;
}

static bool add_path_and_check_if_unusable(const struct path *path)
{
	return add_path_to_matching_disks(path, 0) != VCS_RESERVE_PATH_USABLE;
}

/*
 * Adds all @paths of @disk to vcs_reserve, and removes the unusable paths from multipath. Returns
 * NULL, or a description of a problem with a path that vcs_reserve could not add.
 */
static const char *add_paths_and_exclude_unusable(const struct vcs_reserve_disk *disk,
						  const struct path_list *paths)
{
	const char *problem = NULL;
	const struct path *path;
	int state;

	for_each_path(path, paths) {
		state = add_path(disk, path, multipath_path_is_excluded(path) ?
				 0 : VCS_RESERVE_PATH_IN_SERVICE);
		if (state == -ENOTBLK)
			problem = "NVMe reservations require Linux 6.5 or later";
		else if (state == VCS_RESERVE_PATH_UNUSABLE)
			multipath_exclude_path(path);
		/* vcs_reserve cannot open an offline path, so no key can be registered there. */
		else if (state < 0 && state != -ENOENT && !multipath_exclude_path(path))
			problem = PROBLEM_OFFLINE_PATH;
	}
	return problem;
}

static void report_disk_problem(const struct vcs_reserve_problem *problem)
{
	if (ioctl(device, VCS_RESERVE_SET_PROBLEM, problem) && errno != ENOENT)
		log_text(LOG_ERR, "cannot report a disk's setup status to vcs_reserve: %m");
}

/* @refusal, if set, is an error in the setup that was found after unfencing. */
static void report_disk_warning(const struct vcs_reserve_disk *disk, const struct path_list *paths,
				const char *refusal)
{
	const char *text = refusal ?: setup_find_warning(disk, paths);
	struct vcs_reserve_problem problem = { .disk_id = disk->id };

	/* Space is limited, so identify the disk by its first path instead of its WWID. */
	if (text)
		snprintf(problem.text, sizeof(problem.text), "%s%s%s",
			 paths->nr ? paths->paths->name : "", paths->nr ? ": " : "", text);
	report_disk_problem(&problem);
}

static bool cluster_has_unfenced_disk(const char *cluster)
{
	struct vcs_reserve_disk disk;

	for_each_disk(&disk)
		if (disk_is_unfenced(&disk) && !strcmp(disk.cluster, cluster))
			return true;
	return false;
}

static enum unfence_result try_to_unfence_disk(const struct vcs_reserve_disk *disk,
					       const struct path_list *paths)
{
	const char *refusal = setup_find_error(disk, paths, trust_lio) ?:
			      add_paths_and_exclude_unusable(disk, paths);
	struct vcs_reserve_problem problem = { .disk_id = disk->id };
	enum unfence_result result = UNFENCE_WAITING;

	if (refusal)
		snprintf(problem.text, sizeof(problem.text), "%s", refusal);
	else
		result = disk_unfence(device, disk, paths,
				      !cluster_has_unfenced_disk(disk->cluster), problem.text);
	if (result == UNFENCE_DONE)
		report_disk_warning(disk, paths, NULL);
	else
		report_disk_problem(&problem);
	return result;
}

/* Returns the time in ms until the next pass. */
static int update_all_disks(void)
{
	static uint64_t recheck_ms;
	bool recheck = now_ms() >= recheck_ms;
	struct vcs_reserve_disk disk;
	struct path_list all, paths;
	int wait_ms = RUNNING_MS;
	const char *problem;

	multipath_restore_paths(add_path_and_check_if_unusable);
	if (!path_list_read(&all)) {
		log_text(LOG_ERR, "cannot list /sys/block: %m");
		return JOINING_MS;
	}
	if (recheck)
		recheck_ms = now_ms() + RECHECK_MS;
	for_each_disk(&disk) {
		paths = path_list_filter_by_wwid(&all, disk.wwid);
		if (!disk_is_unfenced(&disk)) {
			if (try_to_unfence_disk(&disk, &paths) != UNFENCE_FAILED)
				wait_ms = JOINING_MS;
			continue;
		}
		problem = add_paths_and_exclude_unusable(&disk, &paths);
		if (recheck)
			report_disk_warning(&disk, &paths,
					    problem ?: setup_find_error(&disk, &paths, trust_lio));
	}
	free(all.paths);
	return wait_ms;
}

/*
 * Wait until vcs_reserve has registered the reservation key on a new path. On timeout, mark the
 * path to be kept out of multipath. udev notifies multipathd of the path only after this function
 * has returned.
 */
static void wait_for_key_or_exclude_path(const char *number)
{
	uint64_t deadline = now_ms() + UDEV_WAIT_MS;
	char link[PATH_MAX], directory[PATH_MAX];
	struct path path;
	int state;

	snprintf(link, sizeof(link), "/sys/dev/block/%s", number);
	if (!realpath(link, directory) || !path_init_from_sysfs(&path, basename(directory)))
		return;
	state = add_path_to_matching_disks(&path, VCS_RESERVE_PATH_PROBE);
	while ((state == VCS_RESERVE_PATH_PENDING || state < 0) && now_ms() < deadline) {
		reserve_device_wait(device, -1, UDEV_RETRY_MS);
		state = add_path_to_matching_disks(&path, 0);
	}
	if (state != VCS_RESERVE_PATH_USABLE)
		multipath_mark_path_excluded(&path);
}

int main(int argc, char **argv)
{
	struct flock lock = { .l_type = F_WRLCK };

	daemon_parse_args(&description, argc, argv);
	device = reserve_device_open();
	if (udev_device) {
		log_open(description.name, LOG_SOCKET, !fd_is_journal(STDERR_FILENO));
		wait_for_key_or_exclude_path(udev_device);
		return 0;
	}
	/*
	 * Allow only one daemon, because a delayed REGISTER from a second daemon could undo a
	 * fence. Use an OFD lock, because vcs-watchdogd already uses flock() on this device.
	 */
	if (fcntl(device, F_OFD_SETLK, &lock))
		errx(1, "another vcs-pathd is running");

	int signals = daemon_start_without_loop();

	daemon_ready();
	while (reserve_device_wait(device, signals, update_all_disks()))
		;
	return 0;
}
