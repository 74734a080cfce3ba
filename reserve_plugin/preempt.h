/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Tracks the removal of one node's reservation key from all disks, and decides which disk needs a
 * command next. The states of each disk are:
 *
 *	UNREAD --READ KEYS--> FOUND --PREEMPT AND ABORT--> BUSY --> FOUND --READ KEYS--> DONE
 *	   |                    |                                 (aborted)
 *	   +-----READ KEYS------+--> NO_KEY
 *
 * Only a successful PREEMPT AND ABORT of a registered key guarantees that the victim's writes have
 * ended (reserve.rst, R2). A missing key is no such guarantee: another node may be preempting the
 * key while the victim's writes are still in flight.
 *
 * No disk is preempted until the same key has been found on all disks that are part of the fence
 * (reserve.rst, R3). A node that cannot reach all disks thus leaves the keys in place, and another
 * node can still fence the victim. If the victim has two different keys, the fence fails, because
 * either key might be in use.
 *
 * The first disk in name order is preempted before all other disks. Two nodes that fence each other
 * therefore race on the same disk, and only one of them wins (reserve.rst, R4).
 */
#ifndef RESERVE_PREEMPT_H
#define RESERVE_PREEMPT_H

#include <linux/limits.h>
#include <uapi/linux/vcs.h>
#include <uapi/linux/vcs_reserve.h>

#define RESERVE_KEY_MULTIPLE	U64_MAX	/* the victim has registered several different keys */

enum reserve_preempt_state {
	RESERVE_PREEMPT_SKIP,	/* this disk is not used for fencing */
	RESERVE_PREEMPT_UNREAD,
	RESERVE_PREEMPT_NO_KEY,
	RESERVE_PREEMPT_FOUND,
	RESERVE_PREEMPT_BUSY,
	RESERVE_PREEMPT_DONE,
};

struct reserve_preempt {
	u32 first;		/* index of the disk that is preempted first */
	struct reserve_preempt_disk {
		/* The victim's key. Valid only in the states FOUND, BUSY and DONE. */
		u64 key;
		enum reserve_preempt_state state;
		u32 nr_preempts;	/* number of completed preempts, including failed ones */
		bool aborted;	/* a PREEMPT AND ABORT of @key has succeeded */
	} disks[VCS_DISKS_MAX];
};

/*
 * Search @keys for the key of node @nodeid. Only keys that have the same cluster ID as our key
 * @own are considered.
 *
 * Return 0 if the node has no key for @incarnation (an @incarnation of 0 matches any key).
 * Otherwise, return the node's key, or RESERVE_KEY_MULTIPLE if the node has several different keys.
 */
u64 reserve_find_node_key(const u64 *keys, u32 nr, u64 own, u32 nodeid, u64 incarnation);
/*
 * Reset @disk's state for a new fence attempt, so that its keys are read again. A successful
 * preempt from an earlier attempt is remembered. @covered is true if the disk is used for fencing.
 */
void reserve_preempt_reset_disk(struct reserve_preempt *op, u32 disk, bool covered);
/* Return the victim's key if the same key was found on all disks used for fencing, else 0. */
u64 reserve_preempt_get_victim_key(const struct reserve_preempt *op);
/* Return true if READ KEYS should be sent to this disk now. */
bool reserve_preempt_needs_read_keys(const struct reserve_preempt *op, u32 disk);
/*
 * Record the result of READ KEYS. @key is the victim's key, or 0 if the disk lists none. If the
 * function returns true, the caller must preempt the key and then call reserve_preempt_cmd_done().
 */
bool reserve_preempt_advance_with_key(struct reserve_preempt *op, u32 disk, u64 key);
void reserve_preempt_cmd_done(struct reserve_preempt *op, u32 disk, bool aborted);
bool reserve_preempt_is_done(const struct reserve_preempt *op);
/*
 * Return true if the keys of all disks have been read, and the victim has no key on one of these
 * disks, or has more than one distinct key across them.
 */
bool reserve_preempt_has_failed(const struct reserve_preempt *op);

#endif
