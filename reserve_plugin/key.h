/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The reservation key that a node registers on each of its disks. The key encodes everything that
 * another node needs in order to fence its owner, so no configuration file or daemon is involved.
 * As printed by sg_persist:
 *
 *	0x 9d2e 0003 82 5a1 7c4
 *	   |    |    |  |   low bits of the incarnation
 *	   |    |    |  hash of the machine ID
 *	   |    |    0x80: a watchdog enforces the lease; other bits: disks listed at the join
 *	   |    node ID
 *	   hash of the cluster name, never 0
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

/* Returned instead of a key if a node has registered several different keys. */
#define RESERVE_KEY_MULTIPLE	U64_MAX

#define RESERVE_NODEID_MAX	0xffff
#define RESERVE_KEYS_MAX	511	/* chosen so that a READ KEYS response fits into one page */

/* The keys registered on a disk. A key is listed once for each path that has registered it. */
struct reserve_keys {
	u32 nr;
	u64 keys[RESERVE_KEYS_MAX];
};

/* The owner of a key, relative to the local node. */
enum reserve_key_origin {
	RESERVE_ORIGIN_SELF,
	RESERVE_ORIGIN_STALE,		/* an earlier incarnation on this host */
	RESERVE_ORIGIN_PEER,		/* another node of a cluster with the same name */
	RESERVE_ORIGIN_DUPLICATE,	/* another host with the same cluster name and node ID */
	RESERVE_ORIGIN_FOREIGN,
};

struct reserve_key_fields {
	const char *cluster;
	const u8 *machine_id;
	u32 machine_id_len;
	u64 incarnation;
	u32 nodeid;
	u32 nr_disks;
};

static inline u32 reserve_key_nodeid(u64 key)
{
	return FIELD_GET(RESERVE_KEY_NODEID, key);
}

static inline u32 reserve_key_nr_disks(u64 key)
{
	return FIELD_GET(RESERVE_KEY_DISKS, key);
}

/* Return a key without RESERVE_KEY_LEASE. */
u64 reserve_key_make(const struct reserve_key_fields *fields);
enum reserve_key_origin reserve_key_classify(u64 own, u64 key);
bool reserve_keys_contain(const struct reserve_keys *keys, u64 key);
/*
 * Find the key of node @nodeid in @keys, or return 0. @own is the local key, which identifies the
 * cluster. An @incarnation of 0 matches any incarnation.
 */
u64 reserve_keys_find(const struct reserve_keys *keys, u64 own, u32 nodeid, u64 incarnation);

#endif
