/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The format version of /var/lib/vcs, which vcs-upgrade records in the file "version". It covers
 * the names of the files, and the contents of those that have no version of their own. A directory
 * without the file has version 1.
 */
#ifndef LIB_STATE_VERSION_H
#define LIB_STATE_VERSION_H

#define STATE_VERSION		1
#define STATE_VERSION_FILE	"version"

/* Returns NULL if this release may use @directory. Otherwise, returns a message with a remedy. */
[[nodiscard]] const char *state_version_check(const char *directory);

#endif
