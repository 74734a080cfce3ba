/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The key that a node registers on each of its disks. It says all that another node has to know to
 * fence this one, so no file and no daemon has to. As sg_persist prints it:
 *
 *	0x 9d2e 0003 82 5a1 7c4
 *	   |    |    |  |   the incarnation, in short
 *	   |    |    |  the machine, in short
 *	   |    |    0x80: the node keeps the lease; the rest: on how many disks it registers
 *	   |    the nodeid
 *	   the name of the cluster, in short; never 0
 *
 * Pure.
 */
#ifndef RESERVE_KEY_H
#define RESERVE_KEY_H

#include <linux/bitfield.h>
#include <linux/bits.h>
#include <linux/limits.h>
#include <linux/types.h>

#define RESERVE_KEY_CLUSTER	GENMASK_ULL(63, 48)
#define RESERVE_KEY_NODEID	GENMASK_ULL(47, 32)
#define RESERVE_KEY_LEASE	BIT_ULL(31)
#define RESERVE_KEY_DISKS	GENMASK_ULL(30, 24)
#define RESERVE_KEY_MACHINE	GENMASK_ULL(23, 12)
#define RESERVE_KEY_INCARNATION	GENMASK_ULL(11, 0)

/* Found in place of a key: a node has several. */
#define RESERVE_KEY_MULTIPLE	U64_MAX

#define RESERVE_NODEID_MAX	0xffff
#define RESERVE_DISKS_MAX	127
#define RESERVE_KEYS_MAX	511	/* of one disk: a page, with the header of READ KEYS */

/* What a disk lists: a key once for each path that has registered it. */
struct reserve_keys {
	u32 nr;
	u64 keys[RESERVE_KEYS_MAX];
};

/* Whose a key is, as the node with another key sees it. */
enum reserve_key_origin {
	RESERVE_ORIGIN_SELF,
	RESERVE_ORIGIN_STALE,		/* this machine had it before */
	RESERVE_ORIGIN_PEER,		/* another node of a cluster of this name */
	RESERVE_ORIGIN_DUPLICATE,	/* another machine with this name and nodeid */
	RESERVE_ORIGIN_FOREIGN,
};

struct reserve_key_fields {
	const char *cluster;
	const u8 *machine_id;
	u32 machine_id_len;
	u64 incarnation;
	u32 nodeid;
	u32 nr_disks;
	bool has_watchdog;
};

static inline u32 reserve_key_nodeid(u64 key)
{
	return FIELD_GET(RESERVE_KEY_NODEID, key);
}

static inline u32 reserve_key_nr_disks(u64 key)
{
	return FIELD_GET(RESERVE_KEY_DISKS, key);
}

u64 reserve_key_make(const struct reserve_key_fields *fields);
enum reserve_key_origin reserve_key_classify(u64 own, u64 key);
bool reserve_keys_contain(const struct reserve_keys *keys, u64 key);
/* That of a node in the cluster of @own, with @incarnation 0 of any. 0: none. */
u64 reserve_keys_find(const struct reserve_keys *keys, u64 own, u32 nodeid, u64 incarnation);

#endif
