// SPDX-License-Identifier: GPL-2.0-only
/* Parses the on-disk metadata of GFS2 to locate its journals. */
#include <endian.h>
#include <linux/gfs2_ondisk.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include "gfs2_layout.h"

/* The kernel's limits on the size of a journal. */
#define JOURNAL_MIN	(8u << 20)
#define JOURNAL_MAX	(1u << 30)

bool layout_block_has_type(const void *block, uint32_t type)
{
	const struct gfs2_meta_header *header = block;

	return be32toh(header->mh_magic) == GFS2_MAGIC && be32toh(header->mh_type) == type;
}

static bool read_metadata_block(struct layout *layout, uint64_t at, void *data, uint32_t type)
{
	return at && at < layout->blocks &&
	       layout->disk->read(layout->disk, at * layout->block_size, data,
				  layout->block_size) &&
	       layout_block_has_type(data, type);
}

static const char *read_super(struct layout *layout, uint64_t *master)
{
	static const uint64_t at = (uint64_t)GFS2_SB_ADDR * GFS2_BASIC_BLOCK;
	uint8_t data[DISK_ALIGN] __attribute__((aligned(DISK_ALIGN)));
	const struct gfs2_sb *sb = (const void *)data;
	uint32_t size;

	if (!layout->disk->read(layout->disk, at, data, sizeof(data)))
		return "cannot read the superblock";
	size = be32toh(sb->sb_bsize);
	if (!layout_block_has_type(data, GFS2_METATYPE_SB) ||
	    be32toh(sb->sb_multihost_format) != GFS2_FORMAT_MULTI ||
	    size < GFS2_BASIC_BLOCK || size > LAYOUT_BLOCK_MAX ||
	    size & (size - 1))
		return "not a GFS2 superblock";
	layout->block_size = size;
	layout->blocks = layout->disk->size / size;
	*master = be64toh(sb->sb_master_dir.no_addr);
	return NULL;
}

/* Returns NULL or an error message. */
typedef const char *(*dirent_fn)(uint64_t inode, const char *name, size_t len, void *arg);

struct dir_walk {
	struct layout *layout;
	dirent_fn fn;
	void *arg;
	uint32_t nr_entries;	/* directory entries found so far */
};

static const char corrupt_index_text[] = "the journal index is corrupt";

/* Walks the directory entries that fill the block @data from @offset to its end. */
static const char *walk_dirent_block(struct dir_walk *walk, const uint8_t *data, uint32_t offset)
{
	uint32_t size = walk->layout->block_size, len, name_len;
	const struct gfs2_dirent *entry;
	const char *error = NULL;

	for (; offset < size && !error; offset += len) {
		entry = (const void *)(data + offset);
		if (offset + sizeof(*entry) > size)
			return corrupt_index_text;
		len = be16toh(entry->de_rec_len);
		name_len = be16toh(entry->de_name_len);
		if (len < GFS2_DIRENT_SIZE(name_len) || len % 8 || offset + len > size)
			return corrupt_index_text;
		if (!entry->de_inum.no_addr)
			continue;
		if (!name_len)
			return corrupt_index_text;
		walk->nr_entries++;
		error = walk->fn(be64toh(entry->de_inum.no_addr), (const char *)(entry + 1),
				 name_len, walk->arg);
	}
	return error;
}

/*
 * Walks a hashed directory, whose inode holds a table of leaf blocks. If the names in one hash slot
 * overflow a leaf, GFS2 moves the table out of the inode, and eventually chains leaf blocks. This
 * code handles neither case, because the names of LAYOUT_JOURNALS_MAX journals cause no such
 * overflow, even with the smallest block size.
 */
static const char *walk_dir_leaf_blocks(struct dir_walk *walk, const struct gfs2_dinode *inode)
{
	uint8_t leaf[LAYOUT_BLOCK_MAX] __attribute__((aligned(DISK_ALIGN)));
	const __be64 *table = (const void *)(inode + 1);
	uint64_t size = be64toh(inode->di_size);
	const char *error = NULL;

	if (size != walk->layout->block_size / 2)
		return corrupt_index_text;
	for (size_t i = 0; i < size / sizeof(*table) && !error; i++) {
		/* Visit each leaf once. The hash slots that share a leaf are adjacent. */
		if (i && table[i] == table[i - 1])
			continue;
		if (!read_metadata_block(walk->layout, be64toh(table[i]), leaf, GFS2_METATYPE_LF))
			return "cannot read the journal index";
		error = walk_dirent_block(walk, leaf, sizeof(struct gfs2_leaf));
	}
	/* Entries can be missing on disk while GFS2 is in the middle of splitting a leaf block. */
	if (!error && walk->nr_entries < be32toh(inode->di_entries))
		return "the journal index is incomplete";
	return error;
}

static const char *walk_dir_entries(struct layout *layout, uint64_t at, dirent_fn fn, void *arg)
{
	uint8_t data[LAYOUT_BLOCK_MAX] __attribute__((aligned(DISK_ALIGN)));
	struct dir_walk walk = { .layout = layout, .fn = fn, .arg = arg };
	const struct gfs2_dinode *inode = (const void *)data;

	if (!read_metadata_block(layout, at, data, GFS2_METATYPE_DI) ||
	    !S_ISDIR(be32toh(inode->di_mode)))
		return "cannot read the journal index";
	if (inode->di_height)
		return "too many journals";
	if (be32toh(inode->di_flags) & GFS2_DIF_EXHASH)
		return walk_dir_leaf_blocks(&walk, inode);
	return walk_dirent_block(&walk, data, sizeof(*inode));
}

static const char *match_jindex_entry(uint64_t inode, const char *name, size_t len, void *arg)
{
	if (len == strlen("jindex") && !memcmp(name, "jindex", len))
		*(uint64_t *)arg = inode;
	return NULL;
}

static const char *record_journal_inode(uint64_t inode, const char *name, size_t len, void *arg)
{
	struct layout *layout = arg;
	char expected[16];

	if (name[0] == '.')
		return NULL;
	for (unsigned int i = 0; i < LAYOUT_JOURNALS_MAX; i++) {
		if ((size_t)snprintf(expected, sizeof(expected), "journal%u", i) != len ||
		    memcmp(expected, name, len))
			continue;
		if (layout->journals[i])
			return corrupt_index_text;
		layout->journals[i] = inode;
		layout->nr_journals++;
		return NULL;
	}
	return "the journal index has too many journals or an unknown directory entry";
}

const char *layout_read(struct layout *layout, struct disk *disk)
{
	uint64_t master, index = 0;

	*layout = (struct layout){ .disk = disk };

	const char *error = read_super(layout, &master) ?:
			    walk_dir_entries(layout, master, match_jindex_entry, &index) ?:
			    walk_dir_entries(layout, index, record_journal_inode, layout);

	if (error)
		return error;
	for (unsigned int i = 0; i < layout->nr_journals; i++)
		if (!layout->journals[i])
			return "a journal is missing from the journal index";
	return layout->nr_journals ? NULL : "the filesystem has no journals";
}

const char *layout_open_journal(struct layout_journal *journal, struct layout *layout,
				unsigned int number)
{
	const struct gfs2_dinode *inode = (const void *)journal->levels[0];
	uint64_t size;

	memset(journal, 0, sizeof(*journal));
	journal->layout = layout;
	journal->inode = layout->journals[number];
	if (!read_metadata_block(layout, journal->inode, journal->levels[0], GFS2_METATYPE_DI))
		return "cannot read the journal inode";
	size = be64toh(inode->di_size);
	journal->height = be16toh(inode->di_height);
	if (!S_ISREG(be32toh(inode->di_mode)) || size < JOURNAL_MIN || size > JOURNAL_MAX ||
	    size % layout->block_size || !journal->height || journal->height > LAYOUT_HEIGHT_MAX)
		return "invalid journal inode";
	journal->blocks = size / layout->block_size;
	return NULL;
}

uint64_t layout_map_block(struct layout_journal *journal, uint32_t number)
{
	struct layout *layout = journal->layout;
	uint32_t ptrs_per_block = (layout->block_size - sizeof(struct gfs2_meta_header)) / 8;
	uint32_t ptrs_per_inode = (layout->block_size - sizeof(struct gfs2_dinode)) / 8;
	size_t head = sizeof(struct gfs2_dinode);
	uint64_t blocks_per_ptr = 1, at = 0, index;
	unsigned int level;

	for (level = 1; level < journal->height; level++)
		blocks_per_ptr *= ptrs_per_block;
	if (number >= journal->blocks || number / blocks_per_ptr >= ptrs_per_inode)
		return 0;
	for (level = 0; level < journal->height; level++) {
		if (level && journal->at[level] != at) {
			journal->at[level] = 0;
			if (!read_metadata_block(layout, at, journal->levels[level],
						 GFS2_METATYPE_IN))
				return 0;
			journal->at[level] = at;
		}
		index = number / blocks_per_ptr;
		number %= blocks_per_ptr;
		at = be64toh(*(const __be64 *)(journal->levels[level] + head + index * 8));
		head = sizeof(struct gfs2_meta_header);
		blocks_per_ptr /= ptrs_per_block;
	}
	return at < layout->blocks ? at : 0;
}
