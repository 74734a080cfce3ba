// SPDX-License-Identifier: GPL-2.0-only
/* mkfs.minigfs: format a shared disk for minigfs, as described in minigfs_format.h. */
#include <endian.h>
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <getopt.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>
#include <zlib.h>

#include "minigfs_format.h"

struct layout {
	__u32 nodes[MINIGFS_JOURNALS_MAX];
	__u32 nr_journals;
	__u32 journal_blocks;
	__u32 range_slots;
	int fd;
	const char *device;
};

static void print_help(FILE *to)
{
	fprintf(to, "usage: mkfs.minigfs [-n ID,ID,...] [-b BLOCKS] [-s SLOTS] DEVICE\n"
		    "  -n, --nodes    node IDs to create journals for (default 1,2,3)\n"
		    "  -b, --blocks   transaction records per journal (default 128)\n"
		    "  -s, --slots    data slots per node (default 32)\n");
}

static int write_block(const struct layout *layout, __u64 at, enum minigfs_kind kind,
		       __u32 index, union minigfs_block *block)
{
	block->head.magic = htole32(MINIGFS_MAGIC);
	block->head.kind = htole32(kind);
	block->head.index = htole32(index);
	block->head.crc = 0;
	block->head.crc = htole32(crc32(0, block->bytes, MINIGFS_BLOCK));
	if (pwrite(layout->fd, block, MINIGFS_BLOCK, at * MINIGFS_BLOCK) == MINIGFS_BLOCK)
		return 0;
	fprintf(stderr, "mkfs.minigfs: %s: %s\n", layout->device,
		errno ? strerror(errno) : "device is too small");
	return -1;
}

static int write_journals_and_ranges(const struct layout *layout)
{
	__u32 n = layout->nr_journals;
	int ret = 0;

	for (__u32 i = 0; i < n && !ret; i++) {
		union minigfs_block range = { 0 };
		union minigfs_block journal = {
			.journal = {
				.nodeid = htole32(layout->nodes[i]),
				.state = htole32(MINIGFS_CLEAN),
			},
		};

		ret = write_block(layout, 1 + i, MINIGFS_JOURNAL, i, &journal) ||
		      write_block(layout, 1 + n + i, MINIGFS_RANGE, i, &range);
	}
	return ret;
}

/* Fill the journals with records of sequence number 0, which a replay treats as the end. */
static int write_empty_journal_records(const struct layout *layout)
{
	__u64 at = 1 + 2 * layout->nr_journals;
	int ret = 0;

	for (__u32 i = 0; i < layout->nr_journals && !ret; i++)
		for (__u32 q = 0; q < layout->journal_blocks && !ret; q++) {
			union minigfs_block record = { 0 };

			ret = write_block(layout, at++, MINIGFS_RECORD, i, &record);
		}
	return ret;
}

static int write_empty_data_slots(const struct layout *layout)
{
	__u64 at = 1 + 2 * layout->nr_journals +
		   (__u64)layout->nr_journals * layout->journal_blocks;
	__u32 slots = layout->nr_journals * layout->range_slots;
	int ret = 0;

	for (__u32 s = 0; s < slots && !ret; s++) {
		union minigfs_block slot = { 0 };

		ret = write_block(layout, at + s, MINIGFS_SLOT, s, &slot);
	}
	return ret;
}

/* Erase the old superblock, so that an interrupted format leaves no valid superblock. */
static int erase_super(const struct layout *layout)
{
	static const union minigfs_block zeroes;

	if (pwrite(layout->fd, &zeroes, MINIGFS_BLOCK, 0) == MINIGFS_BLOCK && !fsync(layout->fd))
		return 0;
	warn("%s: cannot erase the superblock", layout->device);
	return -1;
}

/* Write the superblock. Call this last, so that a partly formatted disk cannot be mounted. */
static int write_super(const struct layout *layout)
{
	union minigfs_block super = {
		.super = {
			.version = htole32(MINIGFS_VERSION),
			.nr_journals = htole32(layout->nr_journals),
			.journal_blocks = htole32(layout->journal_blocks),
			.range_slots = htole32(layout->range_slots),
		},
	};

	if (getrandom(super.super.uuid, sizeof(super.super.uuid), 0) < 0)
		err(1, "cannot generate the filesystem UUID");
	if (fsync(layout->fd))
		err(1, "cannot flush the metadata to disk");
	return write_block(layout, 0, MINIGFS_SUPER, 0, &super);
}

static int parse_number(const char *text, unsigned long min, unsigned long max,
			char **end, __u32 *to)
{
	unsigned long value;

	errno = 0;
	value = strtoul(text, end, 10);
	if (errno || *end == text || value < min || value > max)
		return -1;
	*to = value;
	return 0;
}

static int parse_nodes(struct layout *layout, const char *text)
{
	char *end;

	layout->nr_journals = 0;
	for (;;) {
		__u32 *node = &layout->nodes[layout->nr_journals];

		if (layout->nr_journals == MINIGFS_JOURNALS_MAX ||
		    parse_number(text, 1, UINT32_MAX, &end, node))
			return -1;
		for (__u32 i = 0; i < layout->nr_journals; i++)
			if (layout->nodes[i] == *node)
				return -1;
		layout->nr_journals++;
		if (!*end)
			return 0;
		if (*end != ',')
			return -1;
		text = end + 1;
	}
}

static int parse_args(struct layout *layout, int argc, char **argv)
{
	static const struct option options[] = {
		{ "nodes", required_argument, NULL, 'n' },
		{ "blocks", required_argument, NULL, 'b' },
		{ "slots", required_argument, NULL, 's' },
		{ "help", no_argument, NULL, 'h' },
		{ 0 }
	};
	char *end = "";
	int bad = 0;
	int c;

	while ((c = getopt_long(argc, argv, "n:b:s:h", options, NULL)) != -1) {
		switch (c) {
		case 'n':
			bad = parse_nodes(layout, optarg);
			break;
		case 'b':
			bad = parse_number(optarg, 33, 65536, &end,
					   &layout->journal_blocks) || *end;
			break;
		case 's':
			bad = parse_number(optarg, 1, 65536, &end, &layout->range_slots) || *end;
			break;
		case 'h':
			print_help(stdout);
			exit(0);
		default:
			return -1;
		}
		if (bad) {
			fprintf(stderr, "mkfs.minigfs: -%c %s: invalid value\n", c, optarg);
			return -1;
		}
	}
	if (optind != argc - 1)
		return -1;
	layout->device = argv[optind];
	return 0;
}

int main(int argc, char **argv)
{
	struct layout layout = {
		.nodes = { 1, 2, 3 },
		.nr_journals = 3,
		.journal_blocks = 128,
		.range_slots = 32,
	};

	if (parse_args(&layout, argc, argv)) {
		print_help(stderr);
		return 2;
	}
	layout.fd = open(layout.device, O_WRONLY | O_EXCL | O_CLOEXEC);
	if (layout.fd < 0)
		err(1, "%s", layout.device);
	if (erase_super(&layout) || write_journals_and_ranges(&layout) ||
	    write_empty_journal_records(&layout) || write_empty_data_slots(&layout) ||
	    write_super(&layout))
		return 1;
	if (fsync(layout.fd) || close(layout.fd))
		err(1, "%s", layout.device);
	return 0;
}
