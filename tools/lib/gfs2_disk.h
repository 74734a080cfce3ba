/* SPDX-License-Identifier: GPL-2.0-only */
/* The disk of a filesystem, past every cache: other nodes write to it. */
#ifndef LIB_GFS2_DISK_H
#define LIB_GFS2_DISK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

/* Memory, places and lengths are multiples of it, or of the block if that is smaller. */
#define DISK_ALIGN	4096
#define DISK_WRITES	64

struct disk_write {
	uint64_t at;
	const void *data;
};

/* Each function returns false if any of it has failed, and then errno says why. */
struct disk {
	uint64_t size;
	int fd;
	unsigned long aio;
	bool (*read)(struct disk *disk, uint64_t at, void *data, size_t len);
	/* Up to DISK_WRITES, all of @len bytes, in any order. */
	bool (*write)(struct disk *disk, const struct disk_write *writes,
		      unsigned int nr, size_t len);
	/* All that was written is on the disk, and not in a cache of it. */
	bool (*sync)(struct disk *disk);
	/* For whoever uses it for long, and has to say now and then that this goes on. */
	void (*progress)(void *arg);
	void *arg;
};

bool disk_open(struct disk *disk, dev_t device, bool writes);
void disk_close(struct disk *disk);

#endif
