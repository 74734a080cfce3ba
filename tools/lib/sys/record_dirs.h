/* SPDX-License-Identifier: GPL-2.0-only */
/* The directories in which this host records distrusted fence devices and powered-off nodes. */
#ifndef LIB_RECORD_DIRS_H
#define LIB_RECORD_DIRS_H

#define RUN_DIR		"/run/vcs"
#define STATE_DIR	"/var/lib/vcs"

/* Each record is stored twice: /run works even if the disk is full, and /var survives a reboot. */
static const char *const record_dirs[] = { RUN_DIR, STATE_DIR };

#define NR_RECORD_DIRS	(sizeof(record_dirs) / sizeof(*record_dirs))

#endif
