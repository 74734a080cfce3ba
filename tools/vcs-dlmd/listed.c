// SPDX-License-Identifier: GPL-2.0-only
/* See listed.h. Goes down through partitions, volumes and multipath by sysfs. */
#include <errno.h>
#include <glob.h>
#include <limits.h>
#include <linux/vcs.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sysmacros.h>
#include <unistd.h>
#include "listed.h"

struct walk {
	const char *cluster;
	char list[VCS_OPTIONS_MAX + 3];	/* "+A+B+" */
	char *why;
};

/* Its first line. False: see errno. */
static bool get(char *text, int size, const char *folder, const char *name)
{
	char path[PATH_MAX + 32];
	FILE *file;
	bool got;

	snprintf(path, sizeof(path), "%s/%s", folder, name);
	file = fopen(path, "re");
	if (!file)
		return false;
	got = fgets(text, size, file);
	fclose(file);
	if (got)
		text[strcspn(text, "\n")] = '\0';
	return got;
}

static bool disk_is_listed(const struct walk *walk, const char *folder)
{
	const char *device = strrchr(folder, '/') + 1;
	bool is_nvme = !strncmp(device, "nvme", 4);
	char wwid[96], name[sizeof(wwid) + 8];
	int len;

	if (!get(wwid, sizeof(wwid), folder, is_nvme ? "wwid" : "device/wwid")) {
		snprintf(walk->why, LISTED_WHY_MAX,
			 "%.40s is no SCSI or NVMe disk with a wwid, and reservations cannot guard it",
			 device);
		return false;
	}
	len = snprintf(name, sizeof(name), "+%s%s+", is_nvme ? "nvme-" : "", wwid);
	if (strstr(walk->list, name))
		return true;
	snprintf(walk->why, LISTED_WHY_MAX,
		 "%.40s is not among the disks of the cluster: write \"disk = %.*s\" into /etc/vcs/%.32s.conf, see reserve.rst",
		 device, len - 2, name + 1, walk->cluster);
	return false;
}

static bool all_are_listed(const struct walk *walk, const char *path)
{
	char folder[PATH_MAX], pattern[PATH_MAX + 16], number[16];
	glob_t slaves;
	bool all;
	size_t i;
	int ret;

	snprintf(walk->why, LISTED_WHY_MAX, "%.200s cannot be read", path);
	if (!realpath(path, folder))
		return false;
	if (get(number, sizeof(number), folder, "partition"))
		*strrchr(folder, '/') = '\0';
	snprintf(pattern, sizeof(pattern), "%s/slaves/*", folder);
	ret = glob(pattern, 0, NULL, &slaves);
	if (ret)
		return ret == GLOB_NOMATCH && disk_is_listed(walk, folder);
	for (i = 0, all = true; all && i < slaves.gl_pathc; i++)
		all = all_are_listed(walk, slaves.gl_pathv[i]);
	globfree(&slaves);
	return all;
}

bool disks_are_listed(const char *cluster, dev_t device, char *why)
{
	struct walk walk = { .cluster = cluster, .list = "+", .why = why };
	char path[64 + VCS_NAME_MAX];

	snprintf(path, sizeof(path), "/sys/cluster/%s", cluster);
	errno = 0;
	if (!get(walk.list + 1, VCS_OPTIONS_MAX + 1, path, "disks")) {
		snprintf(why, LISTED_WHY_MAX, "%s/disks: %m", path);
		return errno == ENOENT;
	}
	if (!walk.list[1])
		return true;
	strcat(walk.list, "+");
	snprintf(path, sizeof(path), "/sys/dev/block/%u:%u", major(device), minor(device));
	return all_are_listed(&walk, path);
}
