/* SPDX-License-Identifier: GPL-2.0-only */
/* The directories that hold this host's fencing records. */
#ifndef LIB_RECORD_DIRS_H
#define LIB_RECORD_DIRS_H

/* Each record is stored twice: /run works even if the disk is full, and /var survives a reboot. */
static const char *const record_dirs[] = { "/run/vcs", "/var/lib/vcs" };

#define NR_RECORD_DIRS	(sizeof(record_dirs) / sizeof(*record_dirs))

#endif
