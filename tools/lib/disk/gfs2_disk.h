/* SPDX-License-Identifier: GPL-2.0-only */
/* Uncached access to the block device of a filesystem that other nodes may be writing to. */
#ifndef LIB_GFS2_DISK_H
#define LIB_GFS2_DISK_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

/* Buffer alignment for O_DIRECT. Offsets and lengths need only be aligned to the block size. */
#define DISK_ALIGN	4096
#define DISK_PATH_MAX	256

/*
 * The blocks of DISK_ALIGN bytes before the superblock, which mkfs.gfs2 fills with zeros. Each use
 * has a block of its own, because a block is always written as a whole.
 */
enum disk_block : unsigned int {
	DISK_BLOCK_WRITE_PROBE = 12,	/* "vcsctl fence test" writes back what it has read */
	DISK_BLOCK_LOCATION,		/* fs_location.h */
	DISK_BLOCK_HEARTBEATS,		/* heartbeat.h */
	DISK_BLOCK_MARKER,		/* gfs2.ko detects a copied disk with it */
	DISK_BLOCK_SUPER,
};

/* An open block device. On failure, its operations return false and set errno. */
struct disk {
	uint64_t size;
	int fd;
	bool (*read)(struct disk *disk, uint64_t at, void *data, size_t len);
	bool (*write)(struct disk *disk, uint64_t at, const void *data, size_t len);
	/* Flushes the write cache of the device. */
	bool (*sync)(struct disk *disk);
	void *arg;	/* private data for custom read, write and sync operations */
};

/* Sets @path to the /dev path of @device. On failure, leaves @path unchanged. */
bool disk_find_path(char path[DISK_PATH_MAX], dev_t device);
/* Returns false on failure. If the disk is read-only and @writes is set, errno is then EROFS. */
[[nodiscard]] bool disk_open(struct disk *disk, dev_t device, bool writes);
/* Preserves errno. The disk need not be open. */
void disk_close(struct disk *disk);

#define DEFINE_DISK(name)	struct disk name __attribute__((cleanup(disk_close))) = { .fd = -1 }

#endif
