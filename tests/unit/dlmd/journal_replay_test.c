// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests replay of GFS2 journals. The test writes the journals to an in-memory disk in the kernel's
 * format. The expected result comes from a model that works block by block, like
 * fs/gfs2/recovery.c.
 */
#include <endian.h>
#include <linux/gfs2_ondisk.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <zlib.h>
#include "lib/gfs2_layout.h"
#include "vcs-dlmd/gfs2_replay.h"
#include "test.h"

#define SIZE		4096u
#define JOURNALS	2
#define LOG_BLOCKS	2048u		/* blocks per journal */
#define IN_INODE	((SIZE - sizeof(struct gfs2_dinode)) / 8)
#define IN_BLOCK	((SIZE - sizeof(struct gfs2_meta_header)) / 8)
#define MASTER		20
#define INDEX		21
#define INODES		22		/* first block of the journals' inodes */
#define LEAVES		26		/* first leaf block of a hashed journal index */
#define POINTERS	30
#define LOGS		100
#define FILES		(LOGS + JOURNALS * LOG_BLOCKS)
#define FILES_NR	64
#define BLOCKS		(FILES + FILES_NR)

static uint8_t disk_data[BLOCKS][SIZE], before[BLOCKS][SIZE], model[BLOCKS][SIZE];
static unsigned int nr_writes, fails_after;
static bool unreadable;
static unsigned int nr_requests, failing_request;	/* disk requests are numbered from 1 */
static bool cached;		/* there are unflushed writes */

static bool fake_disk_read(struct disk *disk, uint64_t at, void *data, size_t len)
{
	assert_false(at % 512 || len % 512 || (uintptr_t)data % 512);
	if (++nr_requests == failing_request || unreadable || at + len > sizeof(disk_data))
		return false;
	memcpy(data, disk_data[0] + at, len);
	return true;
}

static bool fake_disk_write(struct disk *disk, const struct disk_write *writes,
			    unsigned int nr, size_t len)
{
	if (++nr_requests == failing_request)
		return false;
	for (; nr--; writes++) {
		if (nr_writes++ >= fails_after)
			return false;
		assert_in_range(writes->at + len, len, sizeof(disk_data));
		/* A journal may be marked clean only after all replayed blocks are flushed. */
		assert_false(cached && layout_block_has_type(writes->data, GFS2_METATYPE_LH));
		cached = true;
		memcpy(disk_data[0] + writes->at, writes->data, len);
	}
	return true;
}

static bool fake_disk_sync(struct disk *disk)
{
	if (++nr_requests == failing_request)
		return false;
	cached = false;
	return true;
}

static struct disk fake_disk = { .size = sizeof(disk_data), .read = fake_disk_read,
				 .write = fake_disk_write, .sync = fake_disk_sync };

static const char *run_replay(uint64_t used)
{
	struct replay_stats replayed;
	const char *error;

	nr_writes = 0;
	nr_requests = 0;
	cached = false;
	error = gfs2_replay_unused_journals(&fake_disk, used, &replayed);
	assert_false(!error && cached);
	return error;
}

/* Helpers that build the GFS2 filesystem in memory */

static void *init_metadata_block(void *block, uint32_t type, uint32_t format)
{
	struct gfs2_meta_header *header = block;

	memset(block, 0, SIZE);
	header->mh_magic = htobe32(GFS2_MAGIC);
	header->mh_type = htobe32(type);
	header->mh_format = htobe32(format);
	return block;
}

static struct gfs2_dinode *make_inode(unsigned int at, uint32_t mode)
{
	struct gfs2_dinode *inode = init_metadata_block(disk_data[at], GFS2_METATYPE_DI,
							GFS2_FORMAT_DI);

	inode->di_mode = htobe32(mode);
	return inode;
}

/* The last entry of a directory takes all the remaining space. */
static void add_dir_entry(unsigned int dir, size_t *offset, const char *name,
			  unsigned int at, bool last)
{
	struct gfs2_dirent *entry = (void *)(disk_data[dir] + *offset);
	size_t len = last ? SIZE - *offset : GFS2_DIRENT_SIZE(strlen(name));

	entry->de_inum.no_addr = htobe64(at);
	entry->de_rec_len = htobe16(len);
	entry->de_name_len = htobe16(strlen(name));
	memcpy(entry + 1, name, strlen(name));
	*offset += len;
}

/*
 * Maps a journal block to a disk block. In the second half of each journal, adjacent blocks are
 * swapped, in order to test journals that are not contiguous on disk.
 */
static unsigned int journal_to_disk_block(unsigned int journal, unsigned int number)
{
	return LOGS + journal * LOG_BLOCKS + (number < LOG_BLOCKS / 2 ? number : number ^ 1);
}

static void make_journal(unsigned int journal)
{
	struct gfs2_dinode *inode = make_inode(INODES + journal, S_IFREG | 0600);
	unsigned int i, block;
	__be64 *pointers = NULL;

	inode->di_size = htobe64(LOG_BLOCKS * SIZE);
	inode->di_height = htobe16(2);
	for (i = 0; i < LOG_BLOCKS; i++) {
		if (!(i % IN_BLOCK)) {
			block = POINTERS + journal * 10 + i / IN_BLOCK;
			((__be64 *)(inode + 1))[i / IN_BLOCK] = htobe64(block);
			init_metadata_block(disk_data[block], GFS2_METATYPE_IN, GFS2_FORMAT_IN);
			pointers = (void *)(disk_data[block] +
					    sizeof(struct gfs2_meta_header));
		}
		pointers[i % IN_BLOCK] = htobe64(journal_to_disk_block(journal, i));
	}
}

/* The log, as fs/gfs2/log.c and lops.c write it */

static struct log {
	unsigned int journal;
	unsigned int at;
	unsigned int tail;
	uint64_t sequence;
} log_of[JOURNALS];

static void *log_alloc_block(struct log *log)
{
	unsigned int at = log->at;

	log->at = (at + 1) % LOG_BLOCKS;
	return disk_data[journal_to_disk_block(log->journal, at)];
}

static uint32_t crc32c(const uint8_t *data, const uint8_t *end)
{
	uint32_t crc = ~0u;
	unsigned int bit;

	for (; data < end; data++)
		for (crc ^= *data, bit = 0; bit < 8; bit++)
			crc = crc & 1 ? crc >> 1 ^ 0x82f63b78 : crc >> 1;
	return crc;
}

static struct gfs2_log_header *write_log_header(struct log *log, uint32_t flags)
{
	unsigned int at = log->at;
	struct gfs2_log_header *header = init_metadata_block(log_alloc_block(log), GFS2_METATYPE_LH,
							     GFS2_FORMAT_LH);

	header->lh_sequence = htobe64(log->sequence++);
	header->lh_flags = htobe32(flags);
	header->lh_tail = htobe32(log->tail);
	header->lh_blkno = htobe32(at);
	header->lh_hash = htobe32(crc32(0, (void *)header, 48));
	/* Before Linux 4.16 there is no lh_crc. */
	if (random() % 2)
		header->lh_crc = htobe32(crc32c((uint8_t *)&header->lh_nsec,
						(uint8_t *)header + SIZE));
	return header;
}

static struct gfs2_log_descriptor *add_log_descriptor(struct log *log, uint32_t type,
						      uint32_t length, uint32_t count)
{
	struct gfs2_log_descriptor *descriptor = init_metadata_block(log_alloc_block(log),
								     GFS2_METATYPE_LD,
								     GFS2_FORMAT_LD);

	descriptor->ld_type = htobe32(type);
	descriptor->ld_length = htobe32(length);
	descriptor->ld_data1 = htobe32(count);
	return descriptor;
}

/* Each journal has its own files, just as each node holds its own locks. */
static unsigned int pick_random_file_block(const struct log *log)
{
	return FILES + log->journal * FILES_NR / JOURNALS +
	       random() % (FILES_NR / JOURNALS);
}

static void fill_block_randomly(uint8_t *block, bool is_meta)
{
	unsigned int i;

	init_metadata_block(block, GFS2_METATYPE_DI, GFS2_FORMAT_DI);
	for (i = sizeof(struct gfs2_meta_header); i < SIZE; i += 200)
		block[i] = random();
	if (!is_meta && random() % 2)
		memset(block, random(), 4);
}

/*
 * Writes @count blocks to the log, and records their contents in the model as the expected result.
 * A later revoke overrides that result.
 */
static void write_blocks_to_log(struct log *log, bool is_meta, unsigned int count)
{
	__be64 *number = (void *)(add_log_descriptor(log, is_meta ? GFS2_LOG_DESC_METADATA :
								GFS2_LOG_DESC_JDATA,
						     count + 1, count) + 1);
	unsigned int i, file;
	uint8_t *block;
	bool escaped;

	for (i = 0; i < count; i++) {
		file = pick_random_file_block(log);
		block = log_alloc_block(log);
		fill_block_randomly(model[file], is_meta);
		memcpy(block, model[file], SIZE);
		*number++ = htobe64(file);
		if (is_meta)
			continue;
		escaped = *(__be32 *)block == htobe32(GFS2_MAGIC);
		if (escaped)
			memset(block, 0, 4);
		*number++ = htobe64(escaped);
	}
}

/* Logs @count revokes. A revoked block has been written in place, and may have been reused. */
static void write_revokes(struct log *log, unsigned int count)
{
	size_t first = (SIZE - sizeof(struct gfs2_log_descriptor)) / 8;
	unsigned int length = 1 + (count > first ? (count - first - 1) / IN_BLOCK + 1 : 0);
	uint8_t *block = (void *)add_log_descriptor(log, GFS2_LOG_DESC_REVOKE, length, count);
	size_t offset = sizeof(struct gfs2_log_descriptor);
	unsigned int file;

	for (; count; count--, offset += 8) {
		if (offset + 8 > SIZE) {
			block = init_metadata_block(log_alloc_block(log), GFS2_METATYPE_LB,
						    GFS2_FORMAT_LB);
			offset = sizeof(struct gfs2_meta_header);
		}
		/* Most revokes are for blocks that are no longer in the log. */
		if (random() % 4) {
			*(__be64 *)(block + offset) = htobe64(random() % FILES);
			continue;
		}
		file = pick_random_file_block(log);
		*(__be64 *)(block + offset) = htobe64(file);
		fill_block_randomly(disk_data[file], false);
		memcpy(model[file], disk_data[file], SIZE);
	}
}

/* Writes all logged blocks in place, and advances the tail of the log. */
static void write_back_logged_blocks(struct log *log)
{
	unsigned int first = FILES + log->journal * FILES_NR / JOURNALS;

	memcpy(disk_data[first], model[first], SIZE * FILES_NR / JOURNALS);
	log->tail = log->at;
}

static unsigned int log_blocks_used(const struct log *log)
{
	return (log->at + LOG_BLOCKS - log->tail) % LOG_BLOCKS;
}

static void write_transaction(struct log *log)
{
	if (random() % 3)
		write_blocks_to_log(log, true, 1 + random() % 20);
	if (random() % 2)
		write_blocks_to_log(log, false, 1 + random() % 20);
	if (random() % 2)
		write_revokes(log, 1 + random() % (random() % 8 ? 10 : 1100));
	write_log_header(log, GFS2_LOG_HEAD_FLUSH_NORMAL);
}

/* As after mkfs.gfs2, every block has a log header. The newest header is at a random position. */
static void make_clean_log(struct log *log, unsigned int journal)
{
	unsigned int i, first = random() % LOG_BLOCKS;

	*log = (struct log){ .journal = journal };
	for (i = 0; i < LOG_BLOCKS; i++) {
		log->sequence = (first + i) % LOG_BLOCKS;
		write_log_header(log, GFS2_LOG_HEAD_UNMOUNT);
	}
	log->at = (LOG_BLOCKS - first) % LOG_BLOCKS;
	log->tail = log->at;
	log->sequence = LOG_BLOCKS;
}

static void make_filesystem(void)
{
	struct gfs2_sb *sb = init_metadata_block(disk_data[16], GFS2_METATYPE_SB, GFS2_FORMAT_SB);
	size_t offset = sizeof(struct gfs2_dinode);
	unsigned int i;
	char name[16];

	fails_after = UINT32_MAX;
	sb->sb_multihost_format = htobe32(GFS2_FORMAT_MULTI);
	sb->sb_bsize = htobe32(SIZE);
	sb->sb_master_dir.no_addr = htobe64(MASTER);
	make_inode(MASTER, S_IFDIR | 0700);
	add_dir_entry(MASTER, &offset, ".", MASTER, false);
	add_dir_entry(MASTER, &offset, "jindex", INDEX, true);
	offset = sizeof(struct gfs2_dinode);
	make_inode(INDEX, S_IFDIR | 0700);
	for (i = 0; i < JOURNALS; i++) {
		snprintf(name, sizeof(name), "journal%u", i);
		add_dir_entry(INDEX, &offset, name, INODES + i, i == JOURNALS - 1);
		make_journal(i);
		make_clean_log(&log_of[i], i);
	}
	memcpy(model, disk_data, sizeof(model));
}

/* Converts the journal index to a hashed directory, with a leaf for each journal. */
static struct gfs2_dinode *make_hashed_index(void)
{
	struct gfs2_dinode *inode = make_inode(INDEX, S_IFDIR | 0700);
	const unsigned int nr_slots = SIZE / 2 / sizeof(__be64);
	unsigned int i;
	char name[16];

	inode->di_flags = htobe32(GFS2_DIF_EXHASH);
	inode->di_size = htobe64(SIZE / 2);
	inode->di_entries = htobe32(JOURNALS);
	for (i = 0; i < nr_slots; i++)
		((__be64 *)(inode + 1))[i] = htobe64(LEAVES + i * JOURNALS / nr_slots);
	for (i = 0; i < JOURNALS; i++) {
		size_t offset = sizeof(struct gfs2_leaf);

		init_metadata_block(disk_data[LEAVES + i], GFS2_METATYPE_LF, GFS2_FORMAT_LF);
		/* A leaf split leaves an unused entry behind. */
		add_dir_entry(LEAVES + i, &offset, "moved", 0, false);
		snprintf(name, sizeof(name), "journal%u", i);
		add_dir_entry(LEAVES + i, &offset, name, INODES + i, true);
	}
	return inode;
}

/* Writes a log header that a power failure has left only partly on the disk. */
static void write_torn_header(struct log *log)
{
	struct gfs2_log_header *header = write_log_header(log, GFS2_LOG_HEAD_FLUSH_NORMAL);

	log->sequence--;
	if (header->lh_crc)
		memset((uint8_t *)header + SIZE / 2, 1, SIZE / 2);
	else
		memset(&header->lh_sequence, 1, SIZE / 2);
}

/* The node writes some transactions, and crashes in the middle of the last one. */
static void write_log_and_crash(struct log *log)
{
	static uint8_t safe[FILES_NR][SIZE];
	unsigned int i, at;

	log->tail = log->at;
	for (i = random() % 30; i; i--) {
		if (log_blocks_used(log) > LOG_BLOCKS / 2 || !(random() % 8))
			write_back_logged_blocks(log);
		write_transaction(log);
	}
	write_transaction(log);
	at = log->at;
	memcpy(safe, model[FILES], sizeof(safe));
	write_blocks_to_log(log, random() % 2, random() % 20);
	write_torn_header(log);
	memcpy(model[FILES], safe, sizeof(safe));
	log->at = at;
}

static void assert_replayed(const struct log *log)
{
	unsigned int first = FILES + log->journal * FILES_NR / JOURNALS;

	assert_memory_equal(disk_data[first], model[first], SIZE * FILES_NR / JOURNALS);
}

/* The replay has added one header, which marks the journal clean. */
static void advance_log_past_clean_header(struct log *log)
{
	log->at = (log->at + 1) % LOG_BLOCKS;
	log->sequence++;
}

static void test_replay_of_random_journals_matches_the_model(void **state)
{
	unsigned int pass, i;

	make_filesystem();
	assert_null(run_replay(0));
	assert_int_equal(nr_writes, 0);
	for (pass = 0; pass < 100; pass++) {
		for (i = 0; i < JOURNALS; i++)
			write_log_and_crash(&log_of[i]);
		assert_null(run_replay(0));
		for (i = 0; i < JOURNALS; i++) {
			assert_replayed(&log_of[i]);
			advance_log_past_clean_header(&log_of[i]);
		}
		assert_null(run_replay(0));
		assert_int_equal(nr_writes, 0);
	}
}

/* The journal and the files of a live node are not touched. */
static void test_journal_in_use_is_not_replayed(void **state)
{
	make_filesystem();
	write_log_and_crash(&log_of[0]);
	write_log_and_crash(&log_of[1]);
	memcpy(before, disk_data, sizeof(before));
	assert_null(run_replay(1 << 1));
	assert_replayed(&log_of[0]);
	assert_memory_equal(disk_data[LOGS + LOG_BLOCKS], before[LOGS + LOG_BLOCKS],
			    SIZE * LOG_BLOCKS);
	assert_memory_equal(disk_data[FILES + FILES_NR / 2], before[FILES + FILES_NR / 2],
			    SIZE * FILES_NR / 2);
	assert_null(run_replay(1 << 0));
	assert_replayed(&log_of[1]);
}

static void test_marking_a_journal_clean_writes_only_its_log_header(void **state)
{
	struct replay_stats stats;

	make_filesystem();
	write_log_and_crash(&log_of[0]);
	write_log_and_crash(&log_of[1]);
	nr_writes = 0;
	assert_null(gfs2_mark_journals_clean(&fake_disk, 1 << 1, &stats));
	assert_int_equal(stats.journals, 1);
	assert_int_equal(nr_writes, 1);
	assert_false(cached);
	assert_null(run_replay(1 << 0));
	assert_int_equal(nr_writes, 0);
	assert_null(run_replay(1 << 1));
	assert_replayed(&log_of[0]);
}

static void test_hashed_journal_index_is_parsed_and_validated(void **state)
{
	make_filesystem();
	write_log_and_crash(&log_of[1]);
	make_hashed_index()->di_entries = htobe32(JOURNALS + 1);
	assert_string_equal(run_replay(0), "the journal index is incomplete");
	make_hashed_index()->di_size = htobe64(2 * SIZE);
	assert_string_equal(run_replay(0), "the journal index is corrupt");
	*(__be64 *)(make_hashed_index() + 1) = htobe64(MASTER);
	assert_string_equal(run_replay(0), "cannot read the journal index");
	make_hashed_index();
	assert_null(run_replay(0));
	assert_replayed(&log_of[1]);
}

/*
 * layout_read() does not support a directory hash table that has outgrown its inode. Verify that
 * the maximum number of journals never makes the table grow that far.
 */
static void test_journal_names_fit_the_smallest_hash_table(void **state)
{
	size_t used[GFS2_BASIC_BLOCK / 2 / sizeof(__be64)] = { 0 };
	char name[16];

	for (unsigned int i = 0; i < LAYOUT_JOURNALS_MAX; i++) {
		int len = snprintf(name, sizeof(name), "journal%u", i);
		size_t slot = (uint64_t)crc32(0, (void *)name, len) * ARRAY_SIZE(used) >> 32;

		used[slot] += GFS2_DIRENT_SIZE(len);
		/* Leave room for "." and "..". */
		assert_true(used[slot] + 2 * GFS2_DIRENT_SIZE(2) <=
			    GFS2_BASIC_BLOCK - sizeof(struct gfs2_leaf));
	}
}

static void test_interrupted_replay_can_be_repeated(void **state)
{
	unsigned int pass;

	make_filesystem();
	for (pass = 0; pass < 100; pass++) {
		write_log_and_crash(&log_of[0]);
		fails_after = random() % 100;
		if (run_replay(1 << 1)) {
			fails_after = UINT32_MAX;
			assert_null(run_replay(1 << 1));
		}
		assert_replayed(&log_of[0]);
		advance_log_past_clean_header(&log_of[0]);
	}
}

static void test_read_error_is_distinguished_from_bad_format(void **state)
{
	struct disk disk = { .size = sizeof(disk_data), .read = fake_disk_read };
	struct layout layout;

	memset(disk_data, 0, sizeof(disk_data));
	assert_non_null(layout_read(&layout, &disk));
	assert_false(layout.unreadable);
	unreadable = true;
	assert_non_null(layout_read(&layout, &disk));
	assert_true(layout.unreadable);
	unreadable = false;
}

static void test_damage_is_detected_before_any_write(void **state)
{
	static const unsigned int where[] = { 16, MASTER, INDEX, LEAVES, INODES, POINTERS };
	unsigned int pass, i, refused = 0, at[4];

	make_filesystem();
	make_hashed_index();
	for (i = 0; i < 5; i++)
		write_log_and_crash(&log_of[0]);
	memcpy(before, disk_data, sizeof(before));
	for (pass = 0; pass < 2000; pass++) {
		for (i = 0; i < ARRAY_SIZE(at); i++) {
			at[i] = log_of[0].tail + random() % (log_blocks_used(&log_of[0]) + 1);
			at[i] = random() % 4 ? journal_to_disk_block(0, at[i] % LOG_BLOCKS) :
					       where[random() % ARRAY_SIZE(where)];
			disk_data[at[i]][random() % (random() % 2 ? 80 : SIZE)] = random();
		}
		if (run_replay(1 << 1)) {
			assert_int_equal(nr_writes, 0);
			refused++;
		} else {
			memcpy(disk_data, before, sizeof(before));
		}
		for (i = 0; i < ARRAY_SIZE(at); i++)
			memcpy(disk_data[at[i]], before[at[i]], SIZE);
	}
	assert_in_range(refused, 100, 1900);
}

/* Each read, write and flush fails in turn. The replay must either fail or be complete. */
static void test_io_error_never_yields_a_partial_replay_success(void **state)
{
	make_filesystem();
	write_log_and_crash(&log_of[0]);
	memcpy(before, disk_data, sizeof(before));
	do {
		memcpy(disk_data, before, sizeof(before));
		failing_request++;
		if (!run_replay(1 << 1))
			assert_replayed(&log_of[0]);
	} while (nr_requests >= failing_request);
	failing_request = 0;
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_replay_of_random_journals_matches_the_model),
		cmocka_unit_test(test_journal_in_use_is_not_replayed),
		cmocka_unit_test(test_marking_a_journal_clean_writes_only_its_log_header),
		cmocka_unit_test(test_hashed_journal_index_is_parsed_and_validated),
		cmocka_unit_test(test_journal_names_fit_the_smallest_hash_table),
		cmocka_unit_test(test_interrupted_replay_can_be_repeated),
		cmocka_unit_test(test_read_error_is_distinguished_from_bad_format),
		cmocka_unit_test(test_damage_is_detected_before_any_write),
		cmocka_unit_test(test_io_error_never_yields_a_partial_replay_success),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
