// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcsctl check: the multipath devices under a GFS2 filesystem. GFS2 panics on an I/O error, so a
 * device that fails I/O as soon as it has no path turns a short outage of the array into a restart
 * of every node.
 */
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <linux/dm-ioctl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <unistd.h>
#include "lib/file.h"
#include "lib/text.h"
#include "check.h"

#define MULTIPATH_UUID_PREFIX	"mpath-"

/*
 * Returns 1 if the multipath device @name queues I/O while it has no path, 0 if it does not, or a
 * negative errno. multipathd implements each form of no_path_retry with the feature
 * queue_if_no_path in the kernel's table.
 */
static int multipath_queues_io(const char *name)
{
	struct {
		struct dm_ioctl head;
		struct dm_target_spec target;
		char parameters[16384];
	} table = { .head = {
		.version = { DM_VERSION_MAJOR },
		.data_size = sizeof(table) - 1,
		.data_start = sizeof(table.head),
		.flags = DM_STATUS_TABLE_FLAG,
	} };
	int fd = open("/dev/" DM_DIR "/" DM_CONTROL_NODE, O_RDWR | O_CLOEXEC), err;

	if (fd < 0)
		return -errno;
	snprintf(table.head.name, sizeof(table.head.name), "%s", name);
	err = ioctl(fd, DM_TABLE_STATUS, &table) ? -errno : 0;
	close(fd);
	if (table.head.flags & DM_BUFFER_FULL_FLAG)
		return -ENOBUFS;
	return err ?: !!strstr(table.parameters, " queue_if_no_path ");
}

static void check_multipath_device(struct check *check, const char *filesystem, const char *dir)
{
	/*
	 * Reservation fencing needs unlimited queueing, and fences a node without paths. With any
	 * other method, such a node would keep its locks for as long as it queues.
	 */
	const char *retry = check->conf->disks ? "queue" : "12";
	char name[DM_NAME_LEN];
	int queues;

	file_read_line(name, sizeof(name), "%s/dm/name", dir);
	queues = multipath_queues_io(name);
	text_sanitize(name);
	if (queues < 0)
		check_report(check, CHECK_WARN, "GFS2",
			     "multipath device %s was not checked: %s%s", name, strerror(-queues),
			     queues == -EACCES ? "; run as root" : "");
	else if (!queues)
		check_report(check, CHECK_WARN, "GFS2",
			     "filesystem %s is on multipath device %s, which does not queue I/O, so a short outage of the array restarts every node; set \"no_path_retry %s\" in /etc/multipath.conf, and run \"multipathd reconfigure\"",
			     filesystem, name, retry);
}

/* Logical volumes and the partitions of a multipath device list their devices in slaves/. */
void check_multipath_queueing(struct check *check, const char *filesystem, const char *device)
{
	char dir[PATH_MAX], pattern[PATH_MAX + 16], uuid[DM_UUID_LEN];
	glob_t slaves;

	if (!realpath(device, dir))
		return;
	file_read_line(uuid, sizeof(uuid), "%s/dm/uuid", dir);
	if (!strncmp(uuid, MULTIPATH_UUID_PREFIX, strlen(MULTIPATH_UUID_PREFIX))) {
		check_multipath_device(check, filesystem, dir);
		return;
	}
	snprintf(pattern, sizeof(pattern), "%s/slaves/*", dir);
	if (glob(pattern, 0, NULL, &slaves))
		return;
	for (char **slave = slaves.gl_pathv; *slave; slave++)
		check_multipath_queueing(check, filesystem, *slave);
	globfree(&slaves);
}
