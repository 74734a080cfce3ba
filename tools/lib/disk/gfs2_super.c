// SPDX-License-Identifier: GPL-2.0-only
/* Reads the lock protocol, lock table and UUID of a GFS2 filesystem. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include "gfs2_layout.h"
#include "gfs2_super.h"
#include "lib/sys/text.h"

#define SUPERBLOCK_OFFSET	(GFS2_SB_ADDR * GFS2_BASIC_BLOCK)

static_assert(SUPERBLOCK_OFFSET - DISK_BLOCK_SUPER * DISK_ALIGN == 0);

bool gfs2_super_read_disk(struct disk *disk, struct gfs2_super *super)
{
	alignas(DISK_ALIGN) union {
		struct gfs2_sb sb;
		uint8_t bytes[DISK_ALIGN];
	} block = { .bytes = {} };
	char table[GFS2_LOCKNAME_LEN + 1];

	memset(super, 0, sizeof(*super));
	if (disk->size >= SUPERBLOCK_OFFSET + sizeof(block) &&
	    !disk->read(disk, SUPERBLOCK_OFFSET, &block, sizeof(block)))
		return false;
	if (!layout_block_has_type(&block, GFS2_METATYPE_SB))
		return true;

	/* While it runs, fsck.gfs2 replaces "lock_" with "fsck_". */
	super->kind = strcmp(block.sb.sb_lockproto, "lock_nolock") &&
		      strcmp(block.sb.sb_lockproto, "fsck_nolock") ? SUPER_SHARED : SUPER_LOCAL;
	memcpy(super->uuid, block.sb.sb_uuid, sizeof(super->uuid));
	snprintf(table, sizeof(table), "%.*s", GFS2_LOCKNAME_LEN, block.sb.sb_locktable);
	text_sanitize(table);
	/* GFS2 does the same to get the name of the lockspace. */
	for (char *slash = table; (slash = strchr(slash, '/'));)
		*slash = '_';

	char *name = table;

	strcpy(super->cluster, strsep(&name, ":"));
	strcpy(super->name, name ?: "");
	return true;
}

bool gfs2_super_read(dev_t device, struct gfs2_super *super)
{
	DEFINE_DISK(disk);

	memset(super, 0, sizeof(*super));
	errno = ENOMEDIUM;	/* reported for an empty device, which does not set errno */
	return disk_open(&disk, device, false) && gfs2_super_read_disk(&disk, super);
}
