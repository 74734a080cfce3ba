/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The file that stores the nodelist. A separate thread writes the file, because disk I/O may take
 * longer than BRIDGE_DEADLINE_MS. The file is replaced atomically, even if the power fails.
 */
#ifndef COROSYNCD_NODELIST_FILE_H
#define COROSYNCD_NODELIST_FILE_H

#include <semaphore.h>
#include <stdatomic.h>
#include "lib/sys/record_dirs.h"
#include "config.h"

#define NODELIST_DIR		STATE_DIR
#define NODELIST_PATH_MAX	128

struct nodelist_file {
	const char *dir;
	char path[NODELIST_PATH_MAX];
	char tmp_path[NODELIST_PATH_MAX];
	sem_t write_requested;
	atomic_int result;	/* result of the last write; -EINPROGRESS during a write */
	u8 data[NODELIST_FILE_MAX];
	size_t len;
};

/* Start the writer thread. Returns 0 or a negative errno. */
int nodelist_file_start_writer(struct nodelist_file *file, const char *dir, const char *cluster);
/* Read the file into @data. Returns the number of bytes read, or a negative errno. */
int nodelist_file_load(const struct nodelist_file *file, u8 *data, size_t max);
/* Start a write. Must not be called while @file->result is -EINPROGRESS. */
void nodelist_file_start_save(struct nodelist_file *file, const u8 *data, size_t len);

#endif
