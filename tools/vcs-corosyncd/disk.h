/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The file of the table. A thread writes it, for a disk may take longer than the kernel waits for
 * its daemon. After a power cut the file is the old one or the new one.
 */
#ifndef COROSYNCD_DISK_H
#define COROSYNCD_DISK_H

#include <semaphore.h>
#include <stdatomic.h>
#include "table.h"

#define NODELIST_DIR		"/var/lib/vcs"
#define NODELIST_PATH_MAX	128

struct nodelist_file {
	const char *dir;
	char path[NODELIST_PATH_MAX];
	char tmp_path[NODELIST_PATH_MAX];
	sem_t write_requested;
	atomic_int result;	/* -EINPROGRESS: the bytes are the thread's */
	u8 data[NODELIST_FILE_MAX];
	size_t len;
};

/* These return a negative errno when they fail. */
int nodelist_file_open(struct nodelist_file *file, const char *dir, const char *cluster);
/* The length of the file. */
int nodelist_file_load(const struct nodelist_file *file, u8 *data, size_t max);
/* Not while @file->result is -EINPROGRESS. */
void nodelist_file_save(struct nodelist_file *file, const u8 *data, size_t len);

#endif
