// SPDX-License-Identifier: GPL-2.0-only
/*
 * Synchronous, checksummed single-block I/O. Only the work item calls this code (and the mount,
 * before the work item starts), so one page suffices as a buffer and the I/O path never allocates.
 */
#include <linux/bio.h>
#include <linux/crc32.h>
#include "minigfs.h"

/* Interval between warnings about a hung I/O request. */
#define MINIGFS_DRAIN_WARN_MS	10000

static u32 minigfs_block_crc(union minigfs_block *block)
{
	__le32 saved = block->head.crc;
	u32 crc;

	block->head.crc = 0;
	crc = crc32_le(~0, block->bytes, MINIGFS_BLOCK) ^ ~0;
	block->head.crc = saved;
	return crc;
}

/*
 * Mark an I/O request as in flight. Returns false after an eviction, an unmount or a disk error.
 * The phase is checked and @in_flight is set under the same lock. Once the phase forbids I/O,
 * minigfs_io_drain() therefore sees every request that was allowed to start.
 */
static bool minigfs_io_begin(struct minigfs *fs)
{
	bool proceed;

	spin_lock(&fs->lock);
	proceed = fs->phase < MINIGFS_FAILED;
	WRITE_ONCE(fs->in_flight, proceed);
	spin_unlock(&fs->lock);
	return proceed;
}

static void minigfs_io_end(struct minigfs *fs)
{
	spin_lock(&fs->lock);
	WRITE_ONCE(fs->in_flight, false);
	spin_unlock(&fs->lock);
	wake_up_all(&fs->wait);
}

static int minigfs_submit_io_wait(struct minigfs *fs, u64 block, blk_opf_t opf)
{
	struct bio_vec vec;
	struct bio bio;
	int err;

	if (!minigfs_io_begin(fs))
		return -ESHUTDOWN;
	bio_init(&bio, fs->bdev.dev, &vec, 1, opf);
	bio.bi_iter.bi_sector = block * (MINIGFS_BLOCK / SECTOR_SIZE);
	__bio_add_page(&bio, fs->page, MINIGFS_BLOCK, 0);
	err = submit_bio_wait(&bio);
	bio_uninit(&bio);
	minigfs_io_end(fs);
	return err;
}

/*
 * Wait for the I/O request in flight. The wait is uninterruptible and has no timeout, because a
 * hung disk may still execute the request. The wait cannot deadlock: it blocks only the ended()
 * callback and possibly an unmount, and the I/O request depends on neither.
 */
void minigfs_io_drain(struct minigfs *fs)
{
	while (!wait_event_timeout(fs->wait, !READ_ONCE(fs->in_flight),
				   msecs_to_jiffies(MINIGFS_DRAIN_WARN_MS)))
		pr_warn("minigfs: node %u: still waiting for I/O to complete\n", fs->self.nodeid);
}

int minigfs_read_block(struct minigfs *fs, u64 block, enum minigfs_kind kind,
		       u32 index, union minigfs_block *to)
{
	int err = minigfs_submit_io_wait(fs, block, REQ_OP_READ | REQ_SYNC);

	if (err)
		return err;
	memcpy(to, page_address(fs->page), MINIGFS_BLOCK);
	if (le32_to_cpu(to->head.magic) != MINIGFS_MAGIC ||
	    le32_to_cpu(to->head.kind) != kind ||
	    le32_to_cpu(to->head.index) != index ||
	    le32_to_cpu(to->head.crc) != minigfs_block_crc(to))
		return -EUCLEAN;
	return 0;
}

int minigfs_write_block(struct minigfs *fs, u64 block, enum minigfs_kind kind,
			u32 index, union minigfs_block *from, blk_opf_t flags)
{
	from->head.magic = cpu_to_le32(MINIGFS_MAGIC);
	from->head.kind = cpu_to_le32(kind);
	from->head.index = cpu_to_le32(index);
	from->head.crc = cpu_to_le32(minigfs_block_crc(from));
	memcpy(page_address(fs->page), from, MINIGFS_BLOCK);
	return minigfs_submit_io_wait(fs, block, REQ_OP_WRITE | REQ_SYNC | flags);
}

/* Read and validate the superblock, and derive the group name from the filesystem's UUID. */
int minigfs_read_super(struct minigfs *fs)
{
	const struct minigfs_super *super;
	union minigfs_block block;
	int err;

	err = minigfs_read_block(fs, 0, MINIGFS_SUPER, 0, &block);
	if (err)
		return err;
	super = &block.super;
	fs->nr_journals = le32_to_cpu(super->nr_journals);
	fs->journal_blocks = le32_to_cpu(super->journal_blocks);
	fs->range_slots = le32_to_cpu(super->range_slots);
	if (le32_to_cpu(super->version) != MINIGFS_VERSION ||
	    !fs->nr_journals || fs->nr_journals > MINIGFS_JOURNALS_MAX ||
	    fs->journal_blocks <= MINIGFS_BATCH_MAX ||
	    fs->journal_blocks > 65536 ||
	    !fs->range_slots || fs->range_slots > 65536 ||
	    minigfs_total_blocks(fs) > bdev_nr_sectors(fs->bdev.dev))
		return -EUCLEAN;
	snprintf(fs->name, sizeof(fs->name), "minigfs:%pU", super->uuid);
	return 0;
}
