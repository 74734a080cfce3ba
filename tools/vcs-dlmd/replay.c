// SPDX-License-Identifier: GPL-2.0-only
/* See replay.h. */
#include <endian.h>
#include <linux/gfs2_ondisk.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>
#include <zlib.h>
#include "lib/gfs2_layout.h"
#include "replay.h"

#define WINDOW		(1u << 20)	/* bytes that are read at a time */
#define PROBE		(1u << 16)	/* the same while it looks for the end of the journal */
#define NOWHERE		UINT32_MAX

/* A block that has a copy in the journal, and where the last one is. */
struct copy {
	uint64_t block;
	uint32_t at;		/* NOWHERE: it was revoked after that */
};

struct head {
	uint64_t sequence;
	uint32_t flags;
	uint32_t tail;
	uint32_t at;
};

struct work {
	struct layout layout;
	struct layout_journal journal;
	struct head head;
	struct copy *copies;
	unsigned int copies_bits;
	uint8_t descriptor[LAYOUT_BLOCK_MAX] __attribute__((aligned(8)));
	struct disk_write writes[DISK_WRITES];
	unsigned int nr_writes;
	struct replayed done;
	/* What was read last of the journal. */
	uint32_t first;
	uint32_t nr;
	uint8_t window[WINDOW] __attribute__((aligned(DISK_ALIGN)));
};

/* All of it is there: it cannot be missing later. */
static void *get_memory(size_t size)
{
	void *memory = mmap(NULL, size, PROT_READ | PROT_WRITE,
			    MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

	if (memory == MAP_FAILED)
		return NULL;
	if (!madvise(memory, size, MADV_POPULATE_WRITE))
		return memory;
	munmap(memory, size);
	return NULL;
}

static bool write_all(struct work *work)
{
	unsigned int nr = work->nr_writes;
	struct disk *disk = work->layout.disk;

	work->nr_writes = 0;
	work->done.blocks += nr;
	disk->progress(disk->arg);
	return !nr || disk->write(disk, work->writes, nr, work->layout.block_size);
}

/* Reads up to @most bytes that are one after the other on the disk, too. */
static bool read_window(struct work *work, uint32_t at, size_t most)
{
	uint32_t size = work->layout.block_size;
	uint64_t first = layout_map_block(&work->journal, at);

	/* They are written from there. */
	if (!first || !write_all(work))
		return false;
	work->first = at;
	work->nr = 1;
	while (work->nr < most / size &&
	       layout_map_block(&work->journal, at + work->nr) == first + work->nr)
		work->nr++;
	if (work->layout.disk->read(work->layout.disk, first * size, work->window,
				    (size_t)work->nr * size))
		return true;
	work->nr = 0;
	return false;
}

/* Good until the next call. NULL: it cannot be read. */
static void *get_block(struct work *work, uint32_t at, size_t most)
{
	if (at - work->first >= work->nr && !read_window(work, at, most))
		return NULL;
	return work->window + (size_t)(at - work->first) * work->layout.block_size;
}

static uint32_t next(const struct work *work, uint32_t at)
{
	return at + 1 == work->journal.blocks ? 0 : at + 1;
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

static uint32_t hash_of(const struct gfs2_log_header *header)
{
	struct gfs2_log_header copy = *header;

	copy.lh_hash = 0;
	return crc32(0, (const Bytef *)&copy, offsetof(struct gfs2_log_header, lh_crc));
}

static uint32_t crc_of(const struct gfs2_log_header *header, size_t size)
{
	size_t from = offsetof(struct gfs2_log_header, lh_nsec);

	return crc32c((const uint8_t *)header + from, size - from);
}

static bool is_header(const struct work *work, uint32_t at, const void *block)
{
	const struct gfs2_log_header *header = block;

	return layout_block_has_type(block, GFS2_METATYPE_LH) &&
	       be32toh(header->lh_blkno) == at &&
	       be32toh(header->lh_hash) == hash_of(header) &&
	       (!header->lh_crc || be32toh(header->lh_crc) ==
				   crc_of(header, work->layout.block_size));
}

/* The first header from @at on, and before @end. @found: there is one. */
static bool find_header(struct work *work, uint32_t at, uint32_t end,
			struct head *head, bool *found)
{
	const struct gfs2_log_header *header;

	*found = false;
	for (; at < end && !*found; at++) {
		header = get_block(work, at, PROBE);
		if (!header)
			return false;
		if (!is_header(work, at, header))
			continue;
		*found = true;
		*head = (struct head){
			.sequence = be64toh(header->lh_sequence),
			.flags = be32toh(header->lh_flags),
			.tail = be32toh(header->lh_tail),
			.at = at,
		};
	}
	return true;
}

/*
 * The last header that was written. GFS2 goes round and round in its journal: from the beginning
 * on the numbers rise until there, and all behind it are lower.
 */
static const char *find_head(struct work *work)
{
	uint32_t low, high = work->journal.blocks, middle;
	struct head head;
	bool found;

	work->nr = 0;
	if (!find_header(work, 0, high, &work->head, &found))
		return "it cannot be read";
	if (!found)
		return "it has no log header";
	for (low = work->head.at + 1; low < high;) {
		middle = low + (high - low) / 2;
		if (!find_header(work, middle, high, &head, &found))
			return "it cannot be read";
		if (found && head.sequence > work->head.sequence) {
			work->head = head;
			low = head.at + 1;
		} else {
			high = middle;
		}
	}
	return NULL;
}

/* Copies */

static struct copy *find_copy(struct work *work, uint64_t block)
{
	size_t mask = ((size_t)1 << work->copies_bits) - 1;
	size_t place = block * 0x9e3779b97f4a7c15 >> (64 - work->copies_bits);

	while (work->copies[place].block && work->copies[place].block != block)
		place = (place + 1) & mask;
	return &work->copies[place];
}

/* Twice as many as there can be. */
static bool make_copies(struct work *work, uint32_t most)
{
	for (work->copies_bits = 1; (uint32_t)1 << work->copies_bits < 2 * most;)
		work->copies_bits++;
	work->copies = get_memory(sizeof(*work->copies) << work->copies_bits);
	return work->copies;
}

static void free_copies(struct work *work)
{
	munmap(work->copies, sizeof(*work->copies) << work->copies_bits);
}

/* The log: descriptors, with what they describe behind them, and headers */

struct pass {
	/* A block that was logged; false: it makes no sense, or cannot be written. */
	const char *(*block)(struct work *work, uint64_t block, uint32_t at,
			     uint8_t *data, bool is_meta, bool escaped);
	void (*revoke)(struct work *work, uint64_t block);
};

static const char *pass_blocks(struct work *work, const struct pass *pass,
			       uint32_t at, bool is_meta)
{
	const struct gfs2_log_descriptor *descriptor = (const void *)work->descriptor;
	const __be64 *number = (const __be64 *)(descriptor + 1);
	uint32_t left = be32toh(descriptor->ld_data1);
	const char *wrong = NULL;
	bool escaped;
	uint8_t *data;

	if (left > (work->layout.block_size - sizeof(*descriptor)) /
		   (is_meta ? 8 : 16) ||
	    be32toh(descriptor->ld_length) != left + 1)
		return "a descriptor of blocks is damaged";
	for (; left && !wrong; left--) {
		uint64_t block = be64toh(*number++);

		escaped = !is_meta && *number++;
		at = next(work, at);
		data = get_block(work, at, WINDOW);
		if (!data)
			return "it cannot be read";
		wrong = pass->block(work, block, at, data, is_meta, escaped);
	}
	return wrong;
}

static const char *pass_revokes(struct work *work, const struct pass *pass,
				uint32_t at)
{
	const struct gfs2_log_descriptor *descriptor = (const void *)work->descriptor;
	uint32_t length = be32toh(descriptor->ld_length);
	uint32_t left = be32toh(descriptor->ld_data1);
	const uint8_t *data = work->descriptor;
	size_t place = sizeof(*descriptor);

	while (left) {
		if (place + 8 <= work->layout.block_size) {
			pass->revoke(work, be64toh(*(const __be64 *)(data + place)));
			place += 8;
			left--;
			continue;
		}
		if (!--length)
			return "a descriptor of revokes is damaged";
		at = next(work, at);
		data = get_block(work, at, WINDOW);
		if (!data)
			return "it cannot be read";
		if (!layout_block_has_type(data, GFS2_METATYPE_LB))
			break;
		place = sizeof(struct gfs2_meta_header);
	}
	return !left && length == 1 ? NULL : "a descriptor of revokes is damaged";
}

static const char *pass_descriptor(struct work *work, const struct pass *pass,
				   uint32_t at)
{
	const struct gfs2_log_descriptor *descriptor = (const void *)work->descriptor;

	switch (be32toh(descriptor->ld_type)) {
	case GFS2_LOG_DESC_METADATA:
		return pass_blocks(work, pass, at, true);
	case GFS2_LOG_DESC_JDATA:
		return pass_blocks(work, pass, at, false);
	case GFS2_LOG_DESC_REVOKE:
		return pass_revokes(work, pass, at);
	default:
		return "a descriptor is of an unknown kind";
	}
}

/* How far it is from one block of the log to a later one. */
static uint32_t distance(const struct work *work, uint32_t from, uint32_t to)
{
	return to >= from ? to - from : to + work->journal.blocks - from;
}

static const char *pass_log(struct work *work, const struct pass *pass)
{
	const struct gfs2_log_descriptor *descriptor = (const void *)work->descriptor;
	uint32_t at = work->head.tail, length;
	const char *wrong;
	const void *data;

	while (at != work->head.at) {
		data = get_block(work, at, WINDOW);
		if (!data)
			return "it cannot be read";
		if (is_header(work, at, data)) {
			at = next(work, at);
			continue;
		}
		memcpy(work->descriptor, data, work->layout.block_size);
		length = be32toh(descriptor->ld_length);
		if (!layout_block_has_type(descriptor, GFS2_METATYPE_LD) || !length ||
		    length > distance(work, at, work->head.at))
			return "a descriptor is damaged";
		wrong = pass_descriptor(work, pass, at);
		if (wrong)
			return wrong;
		at = (at + length) % work->journal.blocks;
	}
	return NULL;
}

/* The first time: what is to be written, and does it make sense? */

static const char *note_block(struct work *work, uint64_t block, uint32_t at,
			      uint8_t *data, bool is_meta, bool escaped)
{
	const struct gfs2_meta_header *header = (const void *)data;
	struct copy *copy;

	(void)escaped;
	if (block * work->layout.block_size <= GFS2_SB_ADDR * GFS2_BASIC_BLOCK ||
	    block >= work->layout.blocks)
		return "a block belongs outside the filesystem";
	if (is_meta && be32toh(header->mh_magic) != GFS2_MAGIC)
		return "a block is damaged";
	copy = find_copy(work, block);
	copy->block = block;
	copy->at = at;
	return NULL;
}

static void note_revoke(struct work *work, uint64_t block)
{
	struct copy *copy = find_copy(work, block);

	if (copy->block)
		copy->at = NOWHERE;
}

static const struct pass notes = { note_block, note_revoke };

/* The second time */

static const char *write_block(struct work *work, uint64_t block, uint32_t at,
			       uint8_t *data, bool is_meta, bool escaped)
{
	(void)is_meta;
	if (find_copy(work, block)->at != at)
		return NULL;
	if (escaped)
		*(__be32 *)data = htobe32(GFS2_MAGIC);
	work->writes[work->nr_writes++] = (struct disk_write){
		.at = block * work->layout.block_size, .data = data };
	return work->nr_writes < DISK_WRITES || write_all(work) ? NULL :
	       "the disk has failed";
}

static void skip_revoke(struct work *work, uint64_t block)
{
	(void)work;
	(void)block;
}

static const struct pass writes = { write_block, skip_revoke };

/* Only now the journal may say that it is clean. */
static const char *write_head(struct work *work, unsigned int number)
{
	struct gfs2_log_header *header = (void *)work->window;
	uint32_t at = next(work, work->head.at);
	uint64_t block = layout_map_block(&work->journal, at);
	struct disk *disk = work->layout.disk;
	struct disk_write write = { block * work->layout.block_size, header };
	struct timespec now;

	clock_gettime(CLOCK_REALTIME, &now);
	work->nr = 0;
	memset(header, 0, work->layout.block_size);
	header->lh_header.mh_magic = htobe32(GFS2_MAGIC);
	header->lh_header.mh_type = htobe32(GFS2_METATYPE_LH);
	header->lh_header.mh_format = htobe32(GFS2_FORMAT_LH);
	header->lh_header.mh_jid = htobe32(number);
	header->lh_sequence = htobe64(work->head.sequence + 1);
	header->lh_flags = htobe32(GFS2_LOG_HEAD_UNMOUNT | GFS2_LOG_HEAD_RECOVERY);
	header->lh_blkno = htobe32(at);
	header->lh_hash = htobe32(hash_of(header));
	header->lh_nsec = htobe32(now.tv_nsec);
	header->lh_sec = htobe64(now.tv_sec);
	header->lh_addr = htobe64(block);
	header->lh_jinode = htobe64(work->journal.inode);
	header->lh_crc = htobe32(crc_of(header, work->layout.block_size));
	return block && disk->sync(disk) &&
	       disk->write(disk, &write, 1, work->layout.block_size) &&
	       disk->sync(disk) ? NULL : "the disk has failed";
}

static const char *replay_journal(struct work *work, unsigned int number)
{
	const char *wrong = layout_open_journal(&work->journal, &work->layout, number);
	const struct head *head = &work->head;

	if (!wrong)
		wrong = find_head(work);
	if (wrong || head->flags & GFS2_LOG_HEAD_UNMOUNT)
		return wrong;
	if (head->tail >= work->journal.blocks ||
	    head->tail == next(work, head->at))
		return "its last log header is damaged";
	if (!make_copies(work, distance(work, head->tail, head->at) + 1))
		return "there is no memory";
	wrong = pass_log(work, &notes);
	if (!wrong)
		wrong = pass_log(work, &writes);
	if (!wrong && !write_all(work))
		wrong = "the disk has failed";
	free_copies(work);
	work->done.journals++;
	return wrong ? wrong : write_head(work, number);
}

const char *replay(struct disk *disk, uint64_t used, struct replayed *replayed)
{
	struct work *work = get_memory(sizeof(*work));
	const char *wrong;
	unsigned int i;

	if (!work)
		return "there is no memory";
	wrong = layout_read(&work->layout, disk);
	for (i = 0; i < work->layout.nr_journals && !wrong; i++)
		if (!(used >> i & 1))
			wrong = replay_journal(work, i);
	*replayed = work->done;
	munmap(work, sizeof(*work));
	return wrong;
}
