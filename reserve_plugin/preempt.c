// SPDX-License-Identifier: GPL-2.0-only
/* See cut.h. Pure. */
#include "preempt.h"

#define for_each_disk(disk, cut) \
	for ((disk) = (cut)->disks; (disk) < (cut)->disks + (cut)->nr_disks; (disk)++)

static bool has(const struct reserve_cut_disk *disk, u64 key)
{
	return disk->state >= RESERVE_CUT_FOUND && disk->key == key;
}

void reserve_cut_again(struct reserve_cut *cut)
{
	struct reserve_cut_disk *disk;

	for_each_disk(disk, cut)
		if (disk->state != RESERVE_CUT_BUSY)
			disk->state = disk->aborted ? RESERVE_CUT_FOUND : RESERVE_CUT_UNSEEN;
}

/* R3 */
u64 reserve_cut_key(const struct reserve_cut *cut)
{
	const struct reserve_cut_disk *disk;
	u64 key = 0;
	u32 nr = 0;

	for_each_disk(disk, cut) {
		if (disk->state == RESERVE_CUT_UNSEEN && cut->any_incarnation)
			return 0;
		if (disk->state < RESERVE_CUT_FOUND)
			continue;
		if (disk->key == RESERVE_KEY_SEVERAL || (nr++ && disk->key != key))
			return 0;
		key = disk->key;
	}
	return nr >= reserve_key_disks(key) ? key : 0;
}

static bool is_due(const struct reserve_cut *cut, const struct reserve_cut_disk *disk)
{
	const struct reserve_cut_disk *first = cut->disks;

	if (disk->state != RESERVE_CUT_FOUND || disk->key != reserve_cut_key(cut))
		return false;
	while (!has(first, disk->key))
		first++;
	return first == disk || first->state == RESERVE_CUT_DONE; /* R4 */
}

bool reserve_cut_looks(const struct reserve_cut *cut, u32 index)
{
	const struct reserve_cut_disk *disk = &cut->disks[index];

	return disk->state == RESERVE_CUT_UNSEEN || is_due(cut, disk);
}

bool reserve_cut_seen(struct reserve_cut *cut, u32 index, u64 key)
{
	struct reserve_cut_disk *disk = &cut->disks[index];

	if (disk->state >= RESERVE_CUT_BUSY)
		return false;
	if (disk->aborted && !key) { /* R2 */
		disk->state = RESERVE_CUT_DONE;
		return false;
	}
	disk->aborted &= key == disk->key;
	disk->key = key;
	disk->state = key ? RESERVE_CUT_FOUND : RESERVE_CUT_EMPTY;
	if (!is_due(cut, disk))
		return false;
	disk->state = RESERVE_CUT_BUSY;
	return true;
}

void reserve_cut_answered(struct reserve_cut *cut, u32 index, bool aborted)
{
	cut->disks[index].state = RESERVE_CUT_FOUND;
	cut->disks[index].aborted |= aborted;
}

bool reserve_cut_is_done(const struct reserve_cut *cut)
{
	const struct reserve_cut_disk *disk;
	u64 key = reserve_cut_key(cut);

	for_each_disk(disk, cut)
		if (has(disk, key) && disk->state != RESERVE_CUT_DONE)
			return false;
	return key;
}

bool reserve_cut_has_failed(const struct reserve_cut *cut)
{
	const struct reserve_cut_disk *disk;

	for_each_disk(disk, cut)
		if (disk->state == RESERVE_CUT_UNSEEN)
			return false;
	return !reserve_cut_key(cut);
}
