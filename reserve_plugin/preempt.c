// SPDX-License-Identifier: GPL-2.0-only
/* The state machine that preempts a node's key on all disks. It does no I/O and takes no locks. */
#include <linux/bitfield.h>

#include "preempt.h"

#define for_each_disk(disk, op) \
	for ((disk) = (op)->disks; (disk) < (op)->disks + VCS_DISKS_MAX; (disk)++)

u64 reserve_find_node_key(const u64 *keys, u32 nr, u64 own, u32 nodeid, u64 incarnation)
{
	bool has_incarnation = !incarnation;
	u64 key, found = 0;

	for (u32 i = 0; i < nr; i++) {
		key = keys[i];
		if ((key ^ own) & VCS_RESERVE_KEY_CLUSTER ||
		    !((key ^ own) & VCS_RESERVE_KEY_NODEID) ||
		    FIELD_GET(VCS_RESERVE_KEY_NODEID, key) != nodeid)
			continue;
		has_incarnation |= !((key ^ incarnation) & VCS_RESERVE_KEY_INCARNATION);
		found = !found || found == key ? key : RESERVE_KEY_MULTIPLE;
	}
	return has_incarnation ? found : 0;
}

void reserve_preempt_reset_disk(struct reserve_preempt *op, u32 index, bool covered)
{
	struct reserve_preempt_disk *disk = &op->disks[index];

	if (disk->state == RESERVE_PREEMPT_BUSY)
		return;
	disk->aborted &= covered;
	if (disk->aborted)
		disk->state = RESERVE_PREEMPT_FOUND;
	else
		disk->state = covered ? RESERVE_PREEMPT_UNREAD : RESERVE_PREEMPT_SKIP;
}

u64 reserve_preempt_get_victim_key(const struct reserve_preempt *op)
{
	const struct reserve_preempt_disk *disk;
	u64 key = op->disks[op->first].key;

	for_each_disk(disk, op)
		if (disk->state != RESERVE_PREEMPT_SKIP &&
		    (disk->state < RESERVE_PREEMPT_FOUND || disk->key != key))
			return 0;
	return key == RESERVE_KEY_MULTIPLE ? 0 : key;
}

static bool may_preempt_on_disk(const struct reserve_preempt *op,
				const struct reserve_preempt_disk *disk)
{
	const struct reserve_preempt_disk *first = &op->disks[op->first];

	/* Start with disk op->first, so that a fence race has one winner (reserve.rst, R4). */
	return disk->state == RESERVE_PREEMPT_FOUND && reserve_preempt_get_victim_key(op) &&
	       (first == disk || first->state == RESERVE_PREEMPT_DONE);
}

bool reserve_preempt_needs_read_keys(const struct reserve_preempt *op, u32 index)
{
	const struct reserve_preempt_disk *disk = &op->disks[index];

	return disk->state == RESERVE_PREEMPT_UNREAD || may_preempt_on_disk(op, disk);
}

bool reserve_preempt_advance_with_key(struct reserve_preempt *op, u32 index, u64 key)
{
	struct reserve_preempt_disk *disk = &op->disks[index];

	if (disk->state == RESERVE_PREEMPT_SKIP || disk->state >= RESERVE_PREEMPT_BUSY)
		return false;
	if (disk->aborted && !key) { /* the key was preempted and is gone (reserve.rst, R2) */
		disk->state = RESERVE_PREEMPT_DONE;
		return false;
	}
	disk->aborted &= key == disk->key;
	disk->key = key;
	disk->state = key ? RESERVE_PREEMPT_FOUND : RESERVE_PREEMPT_NO_KEY;
	if (!may_preempt_on_disk(op, disk))
		return false;
	disk->state = RESERVE_PREEMPT_BUSY;
	return true;
}

void reserve_preempt_cmd_done(struct reserve_preempt *op, u32 index, bool aborted)
{
	op->disks[index].state = RESERVE_PREEMPT_FOUND;
	op->disks[index].aborted = aborted;
	op->disks[index].nr_preempts++;
}

bool reserve_preempt_is_done(const struct reserve_preempt *op)
{
	const struct reserve_preempt_disk *disk;

	for_each_disk(disk, op)
		if (disk->state != RESERVE_PREEMPT_SKIP && disk->state != RESERVE_PREEMPT_DONE)
			return false;
	return reserve_preempt_get_victim_key(op);
}

bool reserve_preempt_has_failed(const struct reserve_preempt *op)
{
	const struct reserve_preempt_disk *disk;

	for_each_disk(disk, op)
		if (disk->state == RESERVE_PREEMPT_UNREAD)
			return false;
	return !reserve_preempt_get_victim_key(op);
}
