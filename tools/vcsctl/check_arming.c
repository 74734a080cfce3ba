// SPDX-License-Identifier: GPL-2.0-only
#include <glob.h>
#include <stdio.h>
#include <string.h>
#include "lib/file.h"
#include "lib/reserved_disks.h"
#include "arm.h"
#include "check.h"

static void check_unfence_method(void *check, const char *state, const char *line)
{
	enum check_status status = !strcmp(state, "complete") ? CHECK_OK :
				   !strcmp(state, "degraded") ? CHECK_WARN : CHECK_FAIL;

	check_report(check, status, "fencing", "%s", line);
}

/* A volume may have been extended onto another disk since it was mounted. */
static void check_filesystem_disks(struct check *check, const char *path)
{
	char reason[DISK_REASON_MAX];
	dev_t device;

	if (file_read_device(&device, path) &&
	    !disks_are_listed(check->conf->cluster, device, reason))
		check_report(check, CHECK_FAIL, "fencing", "a fenced node could still write: %s",
			     reason);
}

void check_unfencing(struct check *check)
{
	char pattern[64 + VCS_NAME_MAX];
	glob_t ids;
	size_t i;

	if (!check->cluster)
		return;
	if (strcmp(vcs_json_str(check->cluster, "state"), "left"))
		unfence_report_methods(check->ctl, check->cluster, check_unfence_method, check);
	snprintf(pattern, sizeof(pattern), "/sys/fs/gfs2/%s:*/id", check->conf->cluster);
	if (glob(pattern, 0, NULL, &ids))
		return;
	for (i = 0; i < ids.gl_pathc; i++)
		check_filesystem_disks(check, ids.gl_pathv[i]);
	globfree(&ids);
}
