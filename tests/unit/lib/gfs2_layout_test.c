// SPDX-License-Identifier: GPL-2.0-only
/* Tests how the journals of GFS2 are located, on an in-memory disk in the kernel's format. */
#include <endian.h>
#include <linux/gfs2_ondisk.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <zlib.h>
#include "lib/disk/gfs2_layout.h"
#include "test.h"

#define SIZE		4096u
#define JOURNALS	2
#define LOG_BLOCKS	2048u		/* blocks per journal */
#define IN_BLOCK	((SIZE - sizeof(struct gfs2_meta_header)) / 8)
#define MASTER		20
#define INDEX		21
#define INODES		22		/* first block of the journals' inodes */
#define LEAVES		26		/* first leaf block of a hashed journal index */
#define POINTERS	30
#define LOGS		100
#define BLOCKS		(LOGS + JOURNALS * LOG_BLOCKS)

static uint8_t disk_data[LOGS][SIZE];

static bool fake_disk_read(struct disk *disk, uint64_t at, void *data, size_t len)
{
	assert_false(at % 512 || len % 512 || (uintptr_t)data % 512);
	if (at + len > sizeof(disk_data))
		return false;
	memcpy(data, (char *)disk_data + at, len);
	return true;
}

static struct disk fake_disk = { .size = BLOCKS * SIZE, .read = fake_disk_read };
static struct layout layout;
static struct layout_journal opened;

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

static void make_filesystem(void)
{
	struct gfs2_sb *sb = init_metadata_block(disk_data[16], GFS2_METATYPE_SB, GFS2_FORMAT_SB);
	size_t offset = sizeof(struct gfs2_dinode);
	unsigned int i;
	char name[16];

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
	}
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

static void assert_all_blocks_are_found(void)
{
	assert_null(layout_read(&layout, &fake_disk));
	assert_int_equal(layout.nr_journals, JOURNALS);
	for (unsigned int i = 0; i < JOURNALS; i++) {
		assert_null(layout_open_journal(&opened, &layout, i));
		assert_int_equal(opened.blocks, LOG_BLOCKS);
		for (unsigned int block = 0; block < LOG_BLOCKS; block++)
			assert_int_equal(layout_map_block(&opened, block),
					 journal_to_disk_block(i, block));
	}
}

static void test_fragmented_journals_are_mapped(void **state)
{
	make_filesystem();
	assert_all_blocks_are_found();
}

static void test_hashed_journal_index_is_parsed_and_validated(void **state)
{
	make_filesystem();
	make_hashed_index()->di_entries = htobe32(JOURNALS + 1);
	assert_string_equal(layout_read(&layout, &fake_disk), "the journal index is incomplete");
	make_hashed_index()->di_size = htobe64(2 * SIZE);
	assert_string_equal(layout_read(&layout, &fake_disk), "the journal index is corrupt");
	*(__be64 *)(make_hashed_index() + 1) = htobe64(MASTER);
	assert_string_equal(layout_read(&layout, &fake_disk), "cannot read the journal index");
	make_hashed_index();
	assert_all_blocks_are_found();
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

static void test_damaged_metadata_leads_nowhere_outside_the_disk(void **state)
{
	static const unsigned int where[] = { 16, MASTER, INDEX, LEAVES, INODES, POINTERS };
	unsigned int refused = 0;

	for (unsigned int pass = 0; pass < 2000; pass++) {
		make_filesystem();
		make_hashed_index();
		for (unsigned int i = 0; i < 4; i++)
			disk_data[where[random() % ARRAY_SIZE(where)]]
				 [random() % (random() % 2 ? 300 : SIZE)] = random();
		if (layout_read(&layout, &fake_disk) || layout_open_journal(&opened, &layout, 0)) {
			refused++;
			continue;
		}
		for (unsigned int i = 0; i < opened.blocks && i < LOG_BLOCKS; i += 9)
			assert_true(layout_map_block(&opened, i) < layout.blocks);
	}
	assert_in_range(refused, 100, 1900);
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_fragmented_journals_are_mapped),
		cmocka_unit_test(test_hashed_journal_index_is_parsed_and_validated),
		cmocka_unit_test(test_journal_names_fit_the_smallest_hash_table),
		cmocka_unit_test(test_damaged_metadata_leads_nowhere_outside_the_disk),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
