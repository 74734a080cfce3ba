// SPDX-License-Identifier: GPL-2.0-only
#include <glob.h>
#include <stdio.h>
#include <string.h>
#include "lib/file.h"
#include "lib/reserved_disks.h"
#include "arm.h"
#include "check.h"

static void report_method(void *check, const char *state, const char *line)
{
	enum verdict verdict = !strcmp(state, "complete") ? CHECK_OK :
			       !strcmp(state, "degraded") ? CHECK_LOOK : CHECK_BAD;

	check_say(check, verdict, "fencing", "%s", line);
}

/* A volume may have been extended onto another disk since it was mounted. */
static void check_filesystem(struct check *check, const char *path)
{
	char why[DISK_REASON_MAX];
	dev_t device;

	if (file_read_device(&device, path) && !disks_are_listed(check->conf->cluster, device, why))
		check_say(check, CHECK_BAD, "fencing", "a fenced node could still write: %s", why);
}

void check_arming(struct check *check)
{
	char pattern[64 + VCS_NAME_MAX];
	glob_t ids;
	size_t i;

	if (!check->cluster)
		return;
	if (strcmp(vcs_json_str(check->cluster, "state"), "left"))
		arm_each_method(check->ctl, check->cluster, report_method, check);
	snprintf(pattern, sizeof(pattern), "/sys/fs/gfs2/%s:*/id", check->conf->cluster);
	if (glob(pattern, 0, NULL, &ids))
		return;
	for (i = 0; i < ids.gl_pathc; i++)
		check_filesystem(check, ids.gl_pathv[i]);
	globfree(&ids);
}
