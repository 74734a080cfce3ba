// SPDX-License-Identifier: GPL-2.0-only
/* The state machine that preempts a node's key on all disks. It does no I/O and takes no locks. */
#include "preempt.h"

#define for_each_disk(disk, op) \
	for ((disk) = (op)->disks; (disk) < (op)->disks + (op)->nr_disks; (disk)++)

static bool disk_has_key(const struct reserve_preempt_disk *disk, u64 key)
{
	return disk->state >= RESERVE_PREEMPT_FOUND && disk->key == key;
}

void reserve_preempt_restart(struct reserve_preempt *op)
{
	struct reserve_preempt_disk *disk;

	for_each_disk(disk, op)
		if (disk->state != RESERVE_PREEMPT_BUSY)
			disk->state = disk->aborted ? RESERVE_PREEMPT_FOUND :
						      RESERVE_PREEMPT_UNREAD;
}

u64 reserve_preempt_victim_key(const struct reserve_preempt *op)
{
	const struct reserve_preempt_disk *disk;
	u64 key = 0;
	u32 nr = 0;

	for_each_disk(disk, op) {
		if (disk->state == RESERVE_PREEMPT_UNREAD && op->any_incarnation)
			return 0;
		if (disk->state < RESERVE_PREEMPT_FOUND)
			continue;
		if (disk->key == RESERVE_KEY_MULTIPLE || (nr++ && disk->key != key))
			return 0;
		key = disk->key;
	}
	return nr >= reserve_key_nr_disks(key) ? key : 0;
}

static bool may_preempt_on_disk(const struct reserve_preempt *op,
				const struct reserve_preempt_disk *disk)
{
	const struct reserve_preempt_disk *first = op->disks;

	if (disk->state != RESERVE_PREEMPT_FOUND || disk->key != reserve_preempt_victim_key(op))
		return false;
	while (!disk_has_key(first, disk->key))
		first++;
	return first == disk || first->state == RESERVE_PREEMPT_DONE; /* reserve.rst, R4 */
}

bool reserve_preempt_needs_read(const struct reserve_preempt *op, u32 index)
{
	const struct reserve_preempt_disk *disk = &op->disks[index];

	return disk->state == RESERVE_PREEMPT_UNREAD || may_preempt_on_disk(op, disk);
}

bool reserve_preempt_record_key(struct reserve_preempt *op, u32 index, u64 key)
{
	struct reserve_preempt_disk *disk = &op->disks[index];

	if (disk->state >= RESERVE_PREEMPT_BUSY)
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
	op->disks[index].aborted |= aborted;
}

bool reserve_preempt_is_done(const struct reserve_preempt *op)
{
	const struct reserve_preempt_disk *disk;
	u64 key = reserve_preempt_victim_key(op);

	for_each_disk(disk, op)
		if (disk_has_key(disk, key) && disk->state != RESERVE_PREEMPT_DONE)
			return false;
	return key;
}

bool reserve_preempt_has_failed(const struct reserve_preempt *op)
{
	const struct reserve_preempt_disk *disk;

	for_each_disk(disk, op)
		if (disk->state == RESERVE_PREEMPT_UNREAD)
			return false;
	return !reserve_preempt_victim_key(op);
}
