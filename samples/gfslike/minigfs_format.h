/* SPDX-License-Identifier: GPL-2.0-only WITH Linux-syscall-note */
/*
 * The on-disk format of minigfs, shared by the module and mkfs. tests/cluster/checker/layout.py
 * must match it.
 *
 * The disk consists of 512-byte blocks, which are written atomically. All fields are little-endian.
 * Each block has a CRC-32 (as in zlib) of its contents, computed with @crc set to zero. The data
 * consists of data slots (unrelated to the slots of a VCS group), each one block that transactions
 * update. A range is a run of consecutive data slots that has one owner. With N journals, B records
 * per journal and S data slots per range, the layout is:
 *
 *	block			contents
 *	0			superblock, written only by mkfs
 *	1 + i			header of journal i
 *	1 + N + i		range block i, which names the owner of the slots in range i
 *	1 + 2N + i B + q	record of journal i; sequence number n is at q = n % B
 *	1 + 2N + N B + s	data slot s, which belongs to range s / S
 *
 * mkfs assigns journal i and range i to one node, their home node. The permitted writers are:
 *
 *	journal i	the incarnation that mounted it; the recoverer if that incarnation departs;
 *			while it is clean or recovered, the next incarnation of the home node
 *	records of i	the incarnation that has mounted journal i
 *	range i		its owner; the recoverer if the owner departs; the home node if free
 *	slots of i	the owner of range i, after committing the change; and the recoverer
 *
 * The recoverer is the member that replays journals; all members choose the same one. The recoverer
 * works only between start() and finish(), when no other member writes these blocks. Each block
 * thus has one writer at a time.
 */
#ifndef MINIGFS_FORMAT_H
#define MINIGFS_FORMAT_H

#include <linux/types.h>

#define MINIGFS_BLOCK		512
#define MINIGFS_MAGIC		0x4653474d	/* "MGSF" */
#define MINIGFS_VERSION		2
#define MINIGFS_JOURNALS_MAX	64

enum minigfs_kind {
	MINIGFS_SUPER = 1,
	MINIGFS_JOURNAL,
	MINIGFS_RANGE,
	MINIGFS_RECORD,
	MINIGFS_SLOT,
};

struct minigfs_head {
	__le32 magic;
	__le32 kind;
	__le32 index;		/* journal, range or data slot number */
	__le32 crc;
};

/* One incarnation of a node. */
struct minigfs_owner {
	__le32 nodeid;		/* 0 if there is no owner */
	__le32 reserved;
	__le64 incarnation;
};

struct minigfs_super {
	struct minigfs_head head;
	__le32 version;
	__le32 nr_journals;
	__le32 journal_blocks;
	__le32 range_slots;
	__u8 uuid[16];
};

enum minigfs_journal_state {
	MINIGFS_CLEAN,		/* unmounted; nothing to replay */
	MINIGFS_DIRTY,		/* mounted by @owner, which may have failed */
	MINIGFS_RECOVERED,	/* @owner departed; @recoverer has replayed the journal */
};

struct minigfs_journal {
	struct minigfs_head head;
	__le32 nodeid;
	__le32 state;
	struct minigfs_owner owner;
	struct minigfs_owner recoverer;
	__le64 tail;		/* last sequence number written back to a data slot */
	__le64 version;		/* incremented on each write of this header */
};

struct minigfs_range {
	struct minigfs_head head;
	struct minigfs_owner owner;	/* node ID 0 if the range is free */
	struct minigfs_owner writer;
	__le64 version;
};

/* The journal record of one transaction, which is committed once the record is on disk. */
struct minigfs_record {
	struct minigfs_head head;
	struct minigfs_owner owner;
	__le64 seq;
	__le64 old_count;
	__le64 new_count;
	__le64 value;
	__le32 slot;
	__le32 reserved;
};

struct minigfs_slot {
	struct minigfs_head head;
	struct minigfs_owner writer;	/* the node that last wrote this slot */
	__le64 count;		/* number of transactions applied to this slot */
	__le64 value;
	__le64 seq;		/* sequence number of the last transaction */
	__le32 journal;		/* journal that holds the last transaction */
	__le32 reserved;
};

union minigfs_block {
	struct minigfs_head head;
	struct minigfs_super super;
	struct minigfs_journal journal;
	struct minigfs_range range;
	struct minigfs_record record;
	struct minigfs_slot slot;
	__u8 bytes[MINIGFS_BLOCK];
};

#endif /* MINIGFS_FORMAT_H */
