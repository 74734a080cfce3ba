// SPDX-License-Identifier: GPL-2.0-only
/* GFS2 journal replay: find the log head, validate and replay the log, mark the journal clean. */
#include <endian.h>
#include <linux/gfs2_ondisk.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>
#include <zlib.h>
#include "lib/gfs2_layout.h"
#include "gfs2_replay.h"

static const char read_error[] = "cannot read the journal";
static const char write_error[] = "disk write failed";

#define WINDOW_SIZE	(1u << 20)	/* size of a read while scanning the log */
#define PROBE_SIZE	(1u << 16)	/* size of a read while searching for the log head */
#define REVOKED		UINT32_MAX

/* A filesystem block, and the journal position of its latest copy. */
struct logged_block {
	uint64_t block;
	uint32_t at;		/* position in the journal, or REVOKED */
};

struct log_head {
	uint64_t sequence;
	uint32_t flags;
	uint32_t tail;
	uint32_t at;
};

struct replay_ctx {
	struct layout layout;
	struct layout_journal journal;
	struct log_head head;
	struct logged_block *copies;
	unsigned int copies_bits;
	uint8_t descriptor[LAYOUT_BLOCK_MAX] __attribute__((aligned(8)));
	struct disk_write writes[DISK_WRITES];
	unsigned int nr_writes;
	struct replay_stats stats;
	/* @window caches @nr journal blocks, starting at block @first. */
	uint32_t first;
	uint32_t nr;
	uint8_t window[WINDOW_SIZE] __attribute__((aligned(DISK_ALIGN)));
};

/* Allocate memory and fault in all of its pages, so that a lack of memory is detected now. */
static void *alloc_prefaulted(size_t size)
{
	void *memory = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

	if (memory == MAP_FAILED)
		return NULL;
	if (!madvise(memory, size, MADV_POPULATE_WRITE))
		return memory;
	munmap(memory, size);
	return NULL;
}

static bool flush_writes(struct replay_ctx *ctx)
{
	unsigned int nr = ctx->nr_writes;
	struct disk *disk = ctx->layout.disk;

	ctx->nr_writes = 0;
	ctx->stats.blocks += nr;
	return !nr || disk->write(disk, ctx->writes, nr, ctx->layout.block_size);
}

/* Fill ctx->window from journal block @blk. Stop at @max bytes or at the end of the extent. */
static bool read_journal_window(struct replay_ctx *ctx, uint32_t blk, size_t max)
{
	uint32_t size = ctx->layout.block_size;
	uint64_t first = layout_map_block(&ctx->journal, blk);

	/* Queued writes point into the window, so flush them first. */
	if (!first || !flush_writes(ctx))
		return false;
	ctx->first = blk;
	ctx->nr = 1;
	while (ctx->nr < max / size &&
	       layout_map_block(&ctx->journal, blk + ctx->nr) == first + ctx->nr)
		ctx->nr++;
	if (ctx->layout.disk->read(ctx->layout.disk, first * size, ctx->window,
				   (size_t)ctx->nr * size))
		return true;
	ctx->nr = 0;
	return false;
}

/* Return the data of journal block @blk, valid until the next call, or NULL on an I/O error. */
static void *get_journal_block(struct replay_ctx *ctx, uint32_t blk, size_t max)
{
	if (blk - ctx->first >= ctx->nr && !read_journal_window(ctx, blk, max))
		return NULL;
	return ctx->window + (size_t)(blk - ctx->first) * ctx->layout.block_size;
}

static uint32_t next_journal_block(const struct replay_ctx *ctx, uint32_t blk)
{
	return blk + 1 == ctx->journal.blocks ? 0 : blk + 1;
}

/* Log headers */

static uint32_t crc32c(const uint8_t *data, size_t len)
{
	uint32_t crc = ~0u;
	unsigned int bit;

	while (len--) {
		crc ^= *data++;
		for (bit = 0; bit < 8; bit++)
			crc = crc >> 1 ^ (crc & 1 ? 0x82f63b78 : 0);
	}
	return crc;
}

static uint32_t log_header_hash(const struct gfs2_log_header *header)
{
	struct gfs2_log_header copy = *header;

	copy.lh_hash = 0;
	return crc32(0, (const Bytef *)&copy, offsetof(struct gfs2_log_header, lh_crc));
}

static uint32_t log_header_crc(const struct gfs2_log_header *header, size_t size)
{
	size_t from = offsetof(struct gfs2_log_header, lh_nsec);

	return crc32c((const uint8_t *)header + from, size - from);
}

static bool is_valid_log_header(const struct replay_ctx *ctx, uint32_t blk, const void *block)
{
	const struct gfs2_log_header *header = block;

	return layout_block_has_type(block, GFS2_METATYPE_LH) &&
	       be32toh(header->lh_blkno) == blk &&
	       be32toh(header->lh_hash) == log_header_hash(header) &&
	       (!header->lh_crc || be32toh(header->lh_crc) ==
				   log_header_crc(header, ctx->layout.block_size));
}

/* Find the first log header in [@blk, @end). Returns false on an I/O error. */
static bool find_next_log_header(struct replay_ctx *ctx, uint32_t blk, uint32_t end,
				 struct log_head *head, bool *found)
{
	const struct gfs2_log_header *header;

	*found = false;
	for (; blk < end && !*found; blk++) {
		header = get_journal_block(ctx, blk, PROBE_SIZE);
		if (!header)
			return false;
		if (!is_valid_log_header(ctx, blk, header))
			continue;
		*found = true;
		*head = (struct log_head){
			.sequence = be64toh(header->lh_sequence),
			.flags = be32toh(header->lh_flags),
			.tail = be32toh(header->lh_tail),
			.at = blk,
		};
	}
	return true;
}

/*
 * Find the most recent log header by binary search. The journal is circular: sequence numbers rise
 * from block 0 to the head, and the headers after the head are older than all headers before it.
 */
static const char *find_log_head(struct replay_ctx *ctx)
{
	uint32_t low, high = ctx->journal.blocks, middle;
	struct log_head head;
	bool found;

	ctx->nr = 0;
	if (!find_next_log_header(ctx, 0, high, &ctx->head, &found))
		return read_error;
	if (!found)
		return "no log header found";
	for (low = ctx->head.at + 1; low < high;) {
		middle = low + (high - low) / 2;
		if (!find_next_log_header(ctx, middle, high, &head, &found))
			return read_error;
		if (found && head.sequence > ctx->head.sequence) {
			ctx->head = head;
			low = head.at + 1;
		} else {
			high = middle;
		}
	}
	return NULL;
}

/* Hash table of logged blocks */

static struct logged_block *find_logged_block(struct replay_ctx *ctx, uint64_t block)
{
	size_t mask = ((size_t)1 << ctx->copies_bits) - 1;
	size_t pos = block * 0x9e3779b97f4a7c15 >> (64 - ctx->copies_bits);

	while (ctx->copies[pos].block && ctx->copies[pos].block != block)
		pos = (pos + 1) & mask;
	return &ctx->copies[pos];
}

/* Allocate the hash table for @max entries, so that it is at most half full. */
static bool alloc_block_table(struct replay_ctx *ctx, uint32_t max)
{
	for (ctx->copies_bits = 1; (uint32_t)1 << ctx->copies_bits < 2 * max;)
		ctx->copies_bits++;
	ctx->copies = alloc_prefaulted(sizeof(*ctx->copies) << ctx->copies_bits);
	return ctx->copies;
}

static void free_block_table(struct replay_ctx *ctx)
{
	munmap(ctx->copies, sizeof(*ctx->copies) << ctx->copies_bits);
}

/* Log scanning. The log consists of headers, and of descriptors followed by their blocks. */

struct scan_ops {
	/* Called for each logged block. Returns NULL or an error message. */
	const char *(*block)(struct replay_ctx *ctx, uint64_t block, uint32_t blk,
			     uint8_t *data, bool is_meta, bool escaped);
	void (*revoke)(struct replay_ctx *ctx, uint64_t block);
};

static const char *scan_blocks(struct replay_ctx *ctx, const struct scan_ops *ops,
			       uint32_t blk, bool is_meta)
{
	const struct gfs2_log_descriptor *descriptor = (const void *)ctx->descriptor;
	const __be64 *number = (const __be64 *)(descriptor + 1);
	uint32_t left = be32toh(descriptor->ld_data1);
	const char *error = NULL;
	bool escaped;
	uint8_t *data;

	if (left > (ctx->layout.block_size - sizeof(*descriptor)) /
		   (is_meta ? 8 : 16) ||
	    be32toh(descriptor->ld_length) != left + 1)
		return "corrupt block descriptor";
	for (; left && !error; left--) {
		uint64_t block = be64toh(*number++);

		escaped = !is_meta && *number++;
		blk = next_journal_block(ctx, blk);
		data = get_journal_block(ctx, blk, WINDOW_SIZE);
		if (!data)
			return read_error;
		error = ops->block(ctx, block, blk, data, is_meta, escaped);
	}
	return error;
}

static const char *scan_revokes(struct replay_ctx *ctx, const struct scan_ops *ops, uint32_t blk)
{
	const struct gfs2_log_descriptor *descriptor = (const void *)ctx->descriptor;
	uint32_t length = be32toh(descriptor->ld_length);
	uint32_t left = be32toh(descriptor->ld_data1);
	const uint8_t *data = ctx->descriptor;
	size_t pos = sizeof(*descriptor);

	while (left) {
		if (pos + 8 <= ctx->layout.block_size) {
			ops->revoke(ctx, be64toh(*(const __be64 *)(data + pos)));
			pos += 8;
			left--;
			continue;
		}
		if (!--length)
			return "corrupt revoke descriptor";
		blk = next_journal_block(ctx, blk);
		data = get_journal_block(ctx, blk, WINDOW_SIZE);
		if (!data)
			return read_error;
		if (!layout_block_has_type(data, GFS2_METATYPE_LB))
			break;
		pos = sizeof(struct gfs2_meta_header);
	}
	return !left && length == 1 ? NULL : "corrupt revoke descriptor";
}

static const char *scan_descriptor(struct replay_ctx *ctx, const struct scan_ops *ops, uint32_t blk)
{
	const struct gfs2_log_descriptor *descriptor = (const void *)ctx->descriptor;

	switch (be32toh(descriptor->ld_type)) {
	case GFS2_LOG_DESC_METADATA:
		return scan_blocks(ctx, ops, blk, true);
	case GFS2_LOG_DESC_JDATA:
		return scan_blocks(ctx, ops, blk, false);
	case GFS2_LOG_DESC_REVOKE:
		return scan_revokes(ctx, ops, blk);
	default:
		return "unknown log descriptor type";
	}
}

static uint32_t journal_distance(const struct replay_ctx *ctx, uint32_t from, uint32_t to)
{
	return to >= from ? to - from : to + ctx->journal.blocks - from;
}

static const char *scan_log(struct replay_ctx *ctx, const struct scan_ops *ops)
{
	const struct gfs2_log_descriptor *descriptor = (const void *)ctx->descriptor;
	uint32_t blk = ctx->head.tail, length;
	const char *error;
	const void *data;

	while (blk != ctx->head.at) {
		data = get_journal_block(ctx, blk, WINDOW_SIZE);
		if (!data)
			return read_error;
		if (is_valid_log_header(ctx, blk, data)) {
			blk = next_journal_block(ctx, blk);
			continue;
		}
		memcpy(ctx->descriptor, data, ctx->layout.block_size);
		length = be32toh(descriptor->ld_length);
		if (!layout_block_has_type(descriptor, GFS2_METATYPE_LD) || !length ||
		    length > journal_distance(ctx, blk, ctx->head.at))
			return "corrupt log descriptor";
		error = scan_descriptor(ctx, ops, blk);
		if (error)
			return error;
		blk = (blk + length) % ctx->journal.blocks;
	}
	return NULL;
}

/* First pass: validate the log and find the blocks to write */

static const char *record_logged_block(struct replay_ctx *ctx, uint64_t block, uint32_t blk,
				       uint8_t *data, bool is_meta, bool escaped)
{
	const struct gfs2_meta_header *header = (const void *)data;
	struct logged_block *copy;

	(void)escaped;
	if (block * ctx->layout.block_size <= GFS2_SB_ADDR * GFS2_BASIC_BLOCK ||
	    block >= ctx->layout.blocks)
		return "logged block is outside the filesystem";
	if (is_meta && be32toh(header->mh_magic) != GFS2_MAGIC)
		return "corrupt metadata block";
	copy = find_logged_block(ctx, block);
	copy->block = block;
	copy->at = blk;
	return NULL;
}

static void mark_block_revoked(struct replay_ctx *ctx, uint64_t block)
{
	struct logged_block *copy = find_logged_block(ctx, block);

	if (copy->block)
		copy->at = REVOKED;
}

static const struct scan_ops validate_pass = { record_logged_block, mark_block_revoked };

/* Second pass: write the blocks */

static const char *queue_block_write(struct replay_ctx *ctx, uint64_t block, uint32_t blk,
				     uint8_t *data, bool is_meta, bool escaped)
{
	(void)is_meta;
	if (find_logged_block(ctx, block)->at != blk)
		return NULL;
	if (escaped)
		*(__be32 *)data = htobe32(GFS2_MAGIC);
	ctx->writes[ctx->nr_writes++] = (struct disk_write){
		.at = block * ctx->layout.block_size, .data = data };
	return ctx->nr_writes < DISK_WRITES || flush_writes(ctx) ? NULL : write_error;
}

static void skip_revoke(struct replay_ctx *ctx, uint64_t block)
{
	(void)ctx;
	(void)block;
}

static const struct scan_ops write_pass = { queue_block_write, skip_revoke };

/* Flush the replayed blocks to disk, then write a log header that marks the journal clean. */
static const char *write_clean_log_header(struct replay_ctx *ctx, unsigned int jid)
{
	struct gfs2_log_header *header = (void *)ctx->window;
	uint32_t blk = next_journal_block(ctx, ctx->head.at);
	uint64_t block = layout_map_block(&ctx->journal, blk);
	struct disk *disk = ctx->layout.disk;
	struct disk_write write = { block * ctx->layout.block_size, header };
	struct timespec now;

	clock_gettime(CLOCK_REALTIME, &now);
	ctx->nr = 0;
	memset(header, 0, ctx->layout.block_size);
	header->lh_header.mh_magic = htobe32(GFS2_MAGIC);
	header->lh_header.mh_type = htobe32(GFS2_METATYPE_LH);
	header->lh_header.mh_format = htobe32(GFS2_FORMAT_LH);
	header->lh_header.mh_jid = htobe32(jid);
	header->lh_sequence = htobe64(ctx->head.sequence + 1);
	header->lh_flags = htobe32(GFS2_LOG_HEAD_UNMOUNT | GFS2_LOG_HEAD_RECOVERY);
	header->lh_blkno = htobe32(blk);
	header->lh_hash = htobe32(log_header_hash(header));
	header->lh_nsec = htobe32(now.tv_nsec);
	header->lh_sec = htobe64(now.tv_sec);
	header->lh_addr = htobe64(block);
	header->lh_jinode = htobe64(ctx->journal.inode);
	header->lh_crc = htobe32(log_header_crc(header, ctx->layout.block_size));
	return block && disk->sync(disk) &&
	       disk->write(disk, &write, 1, ctx->layout.block_size) &&
	       disk->sync(disk) ? NULL : write_error;
}

/* Write the blocks in the log of the open journal to their places in the filesystem. */
static const char *replay_log(struct replay_ctx *ctx)
{
	const struct log_head *head = &ctx->head;
	const char *error;

	if (head->tail >= ctx->journal.blocks || head->tail == next_journal_block(ctx, head->at))
		return "corrupt log head";
	if (!alloc_block_table(ctx, journal_distance(ctx, head->tail, head->at) + 1))
		return "out of memory";
	error = scan_log(ctx, &validate_pass);
	if (!error)
		error = scan_log(ctx, &write_pass);
	if (!error && !flush_writes(ctx))
		error = write_error;
	free_block_table(ctx);
	return error;
}

static const char *clean_journal(struct replay_ctx *ctx, unsigned int jid, bool needs_replay)
{
	const char *error = layout_open_journal(&ctx->journal, &ctx->layout, jid);

	if (!error)
		error = find_log_head(ctx);
	if (error || ctx->head.flags & GFS2_LOG_HEAD_UNMOUNT)
		return error;
	ctx->stats.journals++;
	if (needs_replay)
		error = replay_log(ctx);
	return error ? error : write_clean_log_header(ctx, jid);
}

static const char *clean_journals(struct disk *disk, uint64_t jids, bool need_replay,
				  struct replay_stats *stats)
{
	struct replay_ctx *ctx = alloc_prefaulted(sizeof(*ctx));
	const char *error;
	unsigned int i;

	if (!ctx)
		return "out of memory";
	error = layout_read(&ctx->layout, disk);
	for (i = 0; i < ctx->layout.nr_journals && !error; i++)
		if (jids >> i & 1)
			error = clean_journal(ctx, i, need_replay);
	*stats = ctx->stats;
	munmap(ctx, sizeof(*ctx));
	return error;
}

const char *gfs2_replay_unused_journals(struct disk *disk, uint64_t used,
					struct replay_stats *stats)
{
	return clean_journals(disk, ~used, true, stats);
}

const char *gfs2_mark_journals_clean(struct disk *disk, uint64_t jids, struct replay_stats *stats)
{
	return clean_journals(disk, jids, false, stats);
}
