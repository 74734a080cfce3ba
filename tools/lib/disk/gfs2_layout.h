/* SPDX-License-Identifier: GPL-2.0-only */
/* Locates the journals of a GFS2 filesystem. All I/O goes through struct disk. */
#ifndef LIB_GFS2_LAYOUT_H
#define LIB_GFS2_LAYOUT_H

#include "gfs2_disk.h"

#define LAYOUT_BLOCK_MAX	4096
#define LAYOUT_JOURNALS_MAX	64
#define LAYOUT_HEIGHT_MAX	5

struct layout {
	struct disk *disk;
	uint32_t block_size;
	uint64_t blocks;	/* size of the device, in filesystem blocks */
	unsigned int nr_journals;
	uint64_t journals[LAYOUT_JOURNALS_MAX];	/* inode block address of each journal */
};

/* An open journal. Its logical blocks are numbered from 0. */
struct layout_journal {
	struct layout *layout;
	uint64_t inode;
	uint32_t blocks;
	unsigned int height;
	/*
	 * A cache with one block for each level of the metadata tree, where level 0 is the inode.
	 * @levels holds the blocks, and @at holds their disk addresses.
	 */
	uint64_t at[LAYOUT_HEIGHT_MAX];
	uint8_t levels[LAYOUT_HEIGHT_MAX][LAYOUT_BLOCK_MAX] __attribute__((aligned(DISK_ALIGN)));
};

/* Checks for a GFS2 metadata header of @type, a GFS2_METATYPE_* value. */
bool layout_block_has_type(const void *block, uint32_t type);
/* layout_read() and layout_open_journal() return NULL on success, or an error message. */
[[nodiscard]] const char *layout_read(struct layout *layout, struct disk *disk);
[[nodiscard]] const char *layout_open_journal(struct layout_journal *journal, struct layout *layout,
					      unsigned int number);
/* Returns the disk block that holds logical block @number of the journal, or 0 on error. */
[[nodiscard]] uint64_t layout_map_block(struct layout_journal *journal, uint32_t number);

#endif
