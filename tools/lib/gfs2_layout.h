/* SPDX-License-Identifier: GPL-2.0-only */
/* Where the journals of a GFS2 are on its disk. Pure but for the disk. */
#ifndef LIB_GFS2_LAYOUT_H
#define LIB_GFS2_LAYOUT_H

#include "gfs2_disk.h"

#define LAYOUT_BLOCK_MAX	4096
#define LAYOUT_JOURNALS_MAX	64
#define LAYOUT_HEIGHT_MAX	5

struct layout {
	struct disk *disk;
	uint32_t block_size;
	uint64_t blocks;	/* of the disk */
	bool unreadable;	/* the disk has failed */
	unsigned int nr_journals;
	uint64_t journals[LAYOUT_JOURNALS_MAX];	/* the blocks of their inodes */
};

/* One journal. Its blocks are numbered from 0. */
struct layout_journal {
	struct layout *layout;
	uint64_t inode;
	uint32_t blocks;
	unsigned int height;
	/* The inode, and of each level below it the block of pointers that was read last. */
	uint64_t at[LAYOUT_HEIGHT_MAX];
	uint8_t levels[LAYOUT_HEIGHT_MAX][LAYOUT_BLOCK_MAX]
		__attribute__((aligned(DISK_ALIGN)));
};

/* Metadata of GFS2 of this type, GFS2_METATYPE_? */
bool layout_block_has_type(const void *block, uint32_t type);
/* Each returns NULL, or what is wrong. */
const char *layout_read(struct layout *layout, struct disk *disk);
const char *layout_open_journal(struct layout_journal *journal, struct layout *layout,
				unsigned int number);
/* The block of the disk with block @number of a journal; 0: it cannot be known. */
uint64_t layout_map_block(struct layout_journal *journal, uint32_t number);

#endif
