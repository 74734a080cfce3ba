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

#define DISK_DIR	"/var/lib/vcs"
#define DISK_PATH_MAX	128

struct disk {
	const char *dir;
	char path[DISK_PATH_MAX];
	char next[DISK_PATH_MAX];
	sem_t asked;
	atomic_int result;	/* -EINPROGRESS: the bytes are the thread's */
	u8 data[TABLE_FILE_MAX];
	size_t len;
};

/* These return a negative errno when they fail. */
int disk_open(struct disk *disk, const char *dir, const char *cluster);
/* The length of the file. */
int disk_load(const struct disk *disk, u8 *data, size_t max);
/* Not while @disk->result is -EINPROGRESS. */
void disk_save(struct disk *disk, const u8 *data, size_t len);

#endif
