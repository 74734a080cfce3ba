/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * How far one node is cut off from its disks, and which disk is next. For each disk:
 *
 *	UNSEEN --look--> FOUND --preempt and abort--> BUSY --> FOUND --look--> DONE
 *	   |               |                                     aborted
 *	   +-----look------+--> EMPTY
 *
 * R2. Only the abort of a key that was there proves anything: a key that another node is just
 * taking away is gone, too, and its writes are still under way.
 *
 * R3. The key says on how many disks it is. Nothing is preempted before it was found on so many,
 * so a node that cannot finish leaves the keys for one that can. Where the incarnation is not
 * known, all disks are looked at first: of two keys nobody can tell which one is alive.
 *
 * R4. The first disk goes first. Two nodes that cut each other off meet there, and one loses.
 *
 * Pure.
 */
#ifndef RESERVE_PREEMPT_H
#define RESERVE_PREEMPT_H

#include "key.h"

enum reserve_preempt_state {
	RESERVE_PREEMPT_UNREAD,
	RESERVE_PREEMPT_NO_KEY,
	RESERVE_PREEMPT_FOUND,
	RESERVE_PREEMPT_BUSY,
	RESERVE_PREEMPT_DONE,
};

struct reserve_preempt {
	u32 nr_disks;
	bool any_incarnation;
	struct reserve_preempt_disk {
		u64 key;	/* from FOUND on */
		enum reserve_preempt_state state;
		bool aborted;	/* the disk has said that the writes of @key are over */
	} disks[RESERVE_DISKS_MAX];
};

/* Another attempt: each disk is looked at anew, and an abort still counts. */
void reserve_preempt_restart(struct reserve_preempt *op);
/* The key that was found on all of its disks; 0: none was. */
u64 reserve_preempt_victim_key(const struct reserve_preempt *op);
/* Are the keys of this disk to be read? */
bool reserve_preempt_needs_read(const struct reserve_preempt *op, u32 disk);
/*
 * They were. @key: that of the node; 0 none. True: preempt it, and call reserve_preempt_cmd_done().
 */
bool reserve_preempt_keys_read(struct reserve_preempt *op, u32 disk, u64 key);
void reserve_preempt_cmd_done(struct reserve_preempt *op, u32 disk, bool aborted);
bool reserve_preempt_is_done(const struct reserve_preempt *op);
/* All disks have answered, and the key is not on enough of them. */
bool reserve_preempt_has_failed(const struct reserve_preempt *op);

#endif
