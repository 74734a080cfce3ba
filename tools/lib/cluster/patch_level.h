/* SPDX-License-Identifier: GPL-2.0-only */
/* Whether dlm.ko and gfs2.ko have the fixes without which they lose data (safety.rst, D5). */
#ifndef LIB_PATCH_LEVEL_H
#define LIB_PATCH_LEVEL_H

#include <stdbool.h>

#define FIXED_MODULES_PACKAGE	"vcs-dlm-dkms"
#define FIXED_MODULES_REMEDY	"install " FIXED_MODULES_PACKAGE " and reboot"

/* @version is a module's version, such as "vcs4". A stock module has none, which is "". */
[[nodiscard]] bool module_version_has_fixes(const char *version);
/* Returns false if module @name, "dlm" or "gfs2", lacks the fixes or is not loaded. */
[[nodiscard]] bool loaded_module_has_fixes(const char *name);

#endif
