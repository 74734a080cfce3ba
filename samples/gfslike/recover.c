// SPDX-License-Identifier: GPL-2.0-only
/*
 * Recovery after a membership change. Called only from the work item.
 *
 * After start(), each member writes back its own committed transactions. The recoverer also replays
 * every dirty journal whose owner has departed, and marks it as recovered. It assigns each orphaned
 * range to the range's home node if that is a member again, or else to itself.
 *
 * After finish(), each member opens its journal if it has not done so yet, and returns adopted
 * ranges whose home node has rejoined.
 *
 * Replay is idempotent: each record holds its slot's old and new count, which shows whether it was
 * already applied. If the recoverer fails midway, the next one simply replays the journal again.
 */
#include "minigfs.h"

int minigfs_read_metadata(struct minigfs *fs)
{
	int err = 0;
	u32 i;

	for (i = 0; i < fs->nr_journals && !err; i++) {
		err = minigfs_read(fs, minigfs_journal_at(fs, i),
				   MINIGFS_JOURNAL, i, &fs->journals[i]);
		if (!err)
			err = minigfs_read(fs, minigfs_range_at(fs, i),
					   MINIGFS_RANGE, i, &fs->ranges[i]);
	}
	return err;
}

/*
 * A record is valid if it has the expected sequence number and was written by the journal's owner.
 */
static bool minigfs_record_is_valid(const struct minigfs *fs,
				    const struct minigfs_journal *header,
				    const struct minigfs_record *record, u64 seq)
{
	return le64_to_cpu(record->seq) == seq &&
	       record->owner.nodeid == header->owner.nodeid &&
	       record->owner.incarnation == header->owner.incarnation &&
	       le32_to_cpu(record->slot) < fs->nr_journals * fs->range_slots;
}

/* Returns 1 if the record was applied, 0 if the slot already contained it, or a negative errno. */
static int minigfs_apply_record(struct minigfs *fs, u32 index, const struct minigfs_record *record)
{
	struct minigfs_pending entry = {
		.slot = le32_to_cpu(record->slot),
		.seq = le64_to_cpu(record->seq),
		.count = le64_to_cpu(record->new_count),
		.value = le64_to_cpu(record->value),
	};
	union minigfs_block block;
	u64 count;
	int err;

	err = minigfs_read(fs, minigfs_slot_at(fs, entry.slot), MINIGFS_SLOT, entry.slot, &block);
	if (err)
		return err;
	count = le64_to_cpu(block.slot.count);
	if (count >= entry.count)
		return 0;
	if (count != le64_to_cpu(record->old_count)) {
		pr_err("minigfs: slot %u has count %llu, but the journal of node %u expects %llu\n",
		       entry.slot, count, fs->nodeids[index], le64_to_cpu(record->old_count));
		return -EUCLEAN;
	}
	return minigfs_slot_write(fs, index, &entry) ?: 1;
}

int minigfs_replay(struct minigfs *fs, u32 index, u64 *head, u32 *count, u32 *applied)
{
	const struct minigfs_journal *header = &fs->journals[index].journal;
	u64 tail = le64_to_cpu(header->tail);
	union minigfs_block block;
	int ret;

	*count = 0;
	*applied = 0;
	for (*head = tail; *head < tail + fs->journal_blocks; ++*head) {
		ret = minigfs_read(fs, minigfs_record_at(fs, index, *head + 1),
				   MINIGFS_RECORD, index, &block);
		if (ret && ret != -EUCLEAN)
			return ret;
		if (ret || !minigfs_record_is_valid(fs, header, &block.record, *head + 1))
			break;
		ret = minigfs_apply_record(fs, index, &block.record);
		if (ret < 0)
			return ret;
		++*count;
		*applied += ret;
	}
	return 0;
}

static int minigfs_recover_journal(struct minigfs *fs, u32 index)
{
	union minigfs_block *header = &fs->journals[index];
	u32 nodeid = fs->nodeids[index];
	u32 count, applied;
	u64 head;
	int err;

	err = minigfs_replay(fs, index, &head, &count, &applied);
	if (err)
		return err;
	pr_info("minigfs: node %u replays the journal of node %u: %u transactions, %u not yet written back\n",
		fs->self.nodeid, nodeid, count, applied);
	header->journal.state = cpu_to_le32(MINIGFS_RECOVERED);
	header->journal.tail = cpu_to_le64(head);
	minigfs_owner_set(&header->journal.recoverer, &fs->self);
	atomic64_add(count, &fs->stats.replayed);
	atomic64_inc(&fs->stats.recovered);
	return minigfs_journal_write(fs, index, header);
}

/* Assign an orphaned range to its home node if that has rejoined, or else adopt it. */
static int minigfs_reassign_range(struct minigfs *fs, u32 index)
{
	const struct minigfs_identity *home = minigfs_find_member(fs, fs->nodeids[index]);
	int err;

	err = minigfs_range_set_owner(fs, index, home ?: &fs->self);
	if (err)
		return err;
	if (home) {
		pr_info("minigfs: node %u reassigned the slots of node %u to its new incarnation\n",
			fs->self.nodeid, home->nodeid);
	} else {
		atomic64_inc(&fs->stats.adopted);
		pr_info("minigfs: node %u adopts the slots of node %u\n",
			fs->self.nodeid, fs->nodeids[index]);
	}
	return 0;
}

static bool minigfs_journal_needs_replay(const struct minigfs *fs, u32 index)
{
	const struct minigfs_journal *header = &fs->journals[index].journal;

	return le32_to_cpu(header->state) == MINIGFS_DIRTY &&
	       minigfs_owner_departed(fs, &header->owner);
}

static int minigfs_recover_departed(struct minigfs *fs)
{
	int err;
	u32 i;

	err = minigfs_read_metadata(fs);
	for (i = 0; i < fs->nr_journals && !err; i++) {
		if (minigfs_journal_needs_replay(fs, i))
			err = minigfs_recover_journal(fs, i);
		if (!err && minigfs_should_abort(fs))
			err = -EINTR;
	}
	for (i = 0; i < fs->nr_journals && !err; i++)
		if (minigfs_owner_departed(fs, &fs->ranges[i].range.owner))
			err = minigfs_reassign_range(fs, i);
	return err;
}

int minigfs_recover(struct minigfs *fs)
{
	int err = minigfs_writeback(fs);

	return err || !fs->is_recoverer ? err : minigfs_recover_departed(fs);
}

/* Return adopted ranges whose home node has rejoined. */
static int minigfs_return_ranges(struct minigfs *fs)
{
	const struct minigfs_identity *home;
	int err = 0;
	u32 i;

	for (i = 0; i < fs->nr_journals && !err; i++) {
		home = minigfs_find_member(fs, fs->nodeids[i]);
		if (i == fs->jid || !home || !minigfs_owner_is_self(fs, &fs->ranges[i].range.owner))
			continue;
		err = minigfs_range_set_owner(fs, i, home);
		atomic64_inc(&fs->stats.returned);
		pr_info("minigfs: node %u returned the slots of node %u\n",
			fs->self.nodeid, home->nodeid);
	}
	return err;
}

/* A member's range is never reassigned by another node, so a changed owner means corruption. */
static int minigfs_check_ranges(struct minigfs *fs)
{
	u32 i;

	for_each_set_bit(i, fs->loaded_ranges, fs->nr_journals) {
		if (minigfs_owner_is_self(fs, &fs->ranges[i].range.owner))
			continue;
		pr_err("minigfs: node %u: the owner of range %u changed unexpectedly\n",
		       fs->self.nodeid, i);
		return -EUCLEAN;
	}
	return 0;
}

int minigfs_open_journal_and_ranges(struct minigfs *fs)
{
	int err = minigfs_read_metadata(fs);

	if (!err)
		err = minigfs_check_ranges(fs);
	if (!err && !fs->mounted)
		err = minigfs_journal_open(fs);
	if (!err)
		err = minigfs_return_ranges(fs);
	return err ?: minigfs_load_ranges(fs);
}
