// SPDX-License-Identifier: GPL-2.0-only
/* Reads the patch level that scripts/dlm-build puts in the version of dlm.ko and gfs2.ko. */
#include <stdio.h>
#include "lib/sys/file.h"
#include "patch_level.h"

#define REQUIRED_PATCH_LEVEL	4

bool module_version_has_fixes(const char *version)
{
	int level;

	return sscanf(version, "vcs%9d", &level) == 1 && level >= REQUIRED_PATCH_LEVEL;
}

bool loaded_module_has_fixes(const char *name)
{
	char version[32];

	file_read_line(version, sizeof(version), "/sys/module/%s/version", name);
	return module_version_has_fixes(version);
}
