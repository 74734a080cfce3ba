// SPDX-License-Identifier: GPL-2.0-only
/* Reads and writes the marker in the unused space before the superblock of GFS2. */
#include <linux/gfs2_ondisk.h>
#include <string.h>
#include <sys/random.h>
#include "lib/gfs2_disk.h"
#include "lib/gfs2_layout.h"
#include "disk_marker.h"

#define SUPERBLOCK_OFFSET	(GFS2_SB_ADDR * GFS2_BASIC_BLOCK)
#define MARKER_OFFSET		(SUPERBLOCK_OFFSET - DISK_ALIGN)

union marker_block {
	struct disk_marker marker;
	uint8_t bytes[DISK_ALIGN];
} __attribute__((aligned(DISK_ALIGN)));

static const struct disk_marker template = { .magic = "vcs-dlmd marker" };

bool disk_marker_read(dev_t device, struct disk_marker *marker)
{
	union marker_block block;
	struct disk disk;
	bool ok;

	if (!disk_open(&disk, device, false))
		return false;
	ok = disk.read(&disk, MARKER_OFFSET, &block, sizeof(block));
	disk_close(&disk);
	if (ok)
		*marker = block.marker;
	return ok;
}

/* Return true if @block holds nothing but zeros and possibly an earlier marker. */
static bool block_is_unused(const union marker_block *block)
{
	bool has_marker = !memcmp(block->marker.magic, template.magic, sizeof(template.magic));

	for (size_t i = has_marker ? sizeof(block->marker) : 0; i < sizeof(block->bytes); i++)
		if (block->bytes[i])
			return false;
	return true;
}

static const char *replace_marker(struct disk *disk, uint64_t recovery_seq, uint32_t position)
{
	union marker_block block;
	const struct disk_write write = { MARKER_OFFSET, &block };

	if (!disk->read(disk, SUPERBLOCK_OFFSET, &block, sizeof(block)))
		return "cannot read the disk";
	/* After an unmount, the device number may have been given to another disk. */
	if (!layout_block_has_type(&block, GFS2_METATYPE_SB))
		return "the disk has no GFS2 superblock";
	if (!disk->read(disk, MARKER_OFFSET, &block, sizeof(block)))
		return "cannot read the disk";
	if (!block_is_unused(&block))
		return "the 4 KiB before the superblock contain other data";
	block.marker = template;
	block.marker.recovery_seq = recovery_seq;
	block.marker.position = position;
	if (getrandom(&block.marker.random, sizeof(block.marker.random), 0) < 0)
		return "no random numbers are available";
	if (!disk->write(disk, &write, 1, sizeof(block)) || !disk->sync(disk))
		return "disk write failed";
	return NULL;
}

const char *disk_marker_write(dev_t device, uint64_t recovery_seq, uint32_t position)
{
	const char *error;
	struct disk disk;

	if (!disk_open(&disk, device, true))
		return "cannot open the disk for writing";
	error = replace_marker(&disk, recovery_seq, position);
	disk_close(&disk);
	return error;
}
