// SPDX-License-Identifier: GPL-2.0-only
/* Checks the format version of /var/lib/vcs. */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>
#include "lib/sys/file.h"
#include "state_version.h"
#include "lib/sys/text.h"

const char *state_version_check(const char *directory)
{
	static _Thread_local char error[400];
	char path[PATH_MAX], line[32];
	uint32_t version;

	snprintf(path, sizeof(path), "%s/" STATE_VERSION_FILE, directory);
	if (access(path, F_OK) && errno == ENOENT)
		return NULL;
	file_read_line(line, sizeof(line), "%s", path);
	if (!text_parse_u32(line, 1, UINT32_MAX, &version))
		snprintf(error, sizeof(error),
			 "%.200s is damaged or unreadable: copy it from another node", path);
	else if (version > STATE_VERSION)
		snprintf(error, sizeof(error),
			 "%.200s has format version %u, but this release knows only version %u: install the newer release of VCS again",
			 directory, version, STATE_VERSION);
	else
		return NULL;
	return error;
}
