// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcsctl check: the multipath devices under a GFS2 filesystem. GFS2 panics on an I/O error, so a
 * device that fails I/O as soon as it has no path turns a short outage of the array into a restart
 * of every node.
 */
#include <errno.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include "lib/disk/device_mapper.h"
#include "lib/disk/paths.h"
#include "lib/sys/file.h"
#include "lib/sys/text.h"
#include "check.h"

/* multipathd implements each form of no_path_retry with the table's feature queue_if_no_path. */
static void check_multipath_device(struct check *check, const char *filesystem, const char *dir)
{
	/*
	 * Reservation fencing needs unlimited queueing, and fences a node without paths. With any
	 * other method, such a node would keep its locks for as long as it queues.
	 */
	const char *retry = check->conf->disks ? "queue" : "12";
	char name[DM_NAME_LEN];
	struct dm_target table;
	int err;

	file_read_line(name, sizeof(name), "%s/dm/name", dir);
	err = dm_query_target(name, DM_QUERY_TABLE, &table);
	text_sanitize(name);
	if (err)
		check_report(check, CHECK_WARN, "GFS2",
			     "multipath device %s was not checked: %s%s", name, strerror(-err),
			     err == -EACCES ? "; run as root" : "");
	else if (!strstr(table.text, " queue_if_no_path "))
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
	if (!strncmp(uuid, MAP_UUID_PREFIX, strlen(MAP_UUID_PREFIX))) {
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
