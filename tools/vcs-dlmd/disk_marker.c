// SPDX-License-Identifier: GPL-2.0-only
/* Reads and writes the marker in the unused space before the superblock of GFS2. */
#include <endian.h>
#include <errno.h>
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

#define MAGIC			"vcs-dlmd marker"

static bool block_has_marker(const union marker_block *block)
{
	return !memcmp(block->marker.magic, MAGIC, sizeof(block->marker.magic));
}

static bool marker_is_newer(const union marker_block *block)
{
	return block_has_marker(block) && block->marker.revision;
}

bool disk_marker_read(dev_t device, struct disk_marker *marker)
{
	union marker_block block;
	struct disk disk;
	bool ok;

	if (!disk_open(&disk, device, false))
		return false;
	ok = disk.read(&disk, MARKER_OFFSET, &block, sizeof(block));
	disk_close(&disk);
	if (!ok)
		return false;
	if (marker_is_newer(&block)) {
		errno = EPROTONOSUPPORT;
		return false;
	}
	*marker = block.marker;
	marker->recovery_seq = le64toh(marker->recovery_seq);
	marker->position = le32toh(marker->position);
	return true;
}

/* Return true if @block holds nothing but zeros and possibly an earlier marker. */
static bool block_is_unused(const union marker_block *block)
{
	bool has_marker = block_has_marker(block);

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
	if (marker_is_newer(&block))
		return "the disk marker is from a newer version of VCS: upgrade this node";
	if (!block_is_unused(&block))
		return "the 4 KiB before the superblock contain other data";
	memcpy(block.marker.magic, MAGIC, sizeof(block.marker.magic));
	block.marker.recovery_seq = htole64(recovery_seq);
	block.marker.position = htole32(position);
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
