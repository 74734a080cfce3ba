// SPDX-License-Identifier: GPL-2.0-only
/* Can the others fence this node by its disks, and are all disks of its filesystems among them? */
#include <glob.h>
#include <stdio.h>
#include <string.h>
#include "lib/file.h"
#include "lib/reserved_disks.h"
#include "arm.h"
#include "check.h"

static void say_line(void *check, const char *line)
{
	enum verdict verdict = strstr(line, "; but ") ? CHECK_LOOK : CHECK_OK;

	if (strstr(line, " is not armed") || strstr(line, " can fence nobody"))
		verdict = CHECK_BAD;
	check_say(check, verdict, "fencing", "%s", line);
}

/* A volume may have grown onto another disk since it was mounted. */
static void check_filesystem(struct check *check, const char *path)
{
	char why[LISTED_WHY_MAX];
	dev_t device;

	if (file_read_device(&device, path) && !disks_are_listed(check->conf->cluster, device, why))
		check_say(check, CHECK_BAD, "fencing", "a fenced node could write on: %s", why);
}

void check_arming(struct check *check)
{
	char pattern[64 + VCS_NAME_MAX];
	glob_t ids;
	size_t i;

	if (!check->cluster)
		return;
	arm_each_line(check->conf->cluster, say_line, check);
	snprintf(pattern, sizeof(pattern), "/sys/fs/gfs2/%s:*/id", check->conf->cluster);
	if (glob(pattern, 0, NULL, &ids))
		return;
	for (i = 0; i < ids.gl_pathc; i++)
		check_filesystem(check, ids.gl_pathv[i]);
	globfree(&ids);
}
