// SPDX-License-Identifier: GPL-2.0-only
/*
 * Journaling, ownership of data slot ranges, and recovery. After the mount, only the work item
 * calls this code.
 *
 * A transaction is committed once its journal record is on disk (FUA). The transaction is written
 * back to its data slot later, when a batch is full or a recovery starts. After a cache flush, the
 * journal tail then moves past the record. A failed node leaves at most one batch to replay.
 *
 * After start(), each member writes back its own committed transactions. The recoverer also replays
 * every dirty journal whose owner has departed, and marks the journal as recovered. The recoverer
 * assigns each slot range of a departed owner to the range's home node (see minigfs_format.h) if
 * that node has rejoined. Otherwise the recoverer adopts the range.
 *
 * After finish(), each member opens its journal if it has not done so yet, and returns adopted
 * ranges whose home node has rejoined.
 *
 * Replay is idempotent: each record holds its slot's old and new count, which shows whether the
 * record was already applied. If the recoverer fails midway, the next recoverer simply replays the
 * journal again.
 */
#include <linux/random.h>
#include "minigfs.h"

static const struct minigfs_identity *minigfs_find_member(const struct minigfs *fs, u32 nodeid)
{
	u32 i;

	for (i = 0; i < fs->nr_members; i++)
		if (fs->members[i].nodeid == nodeid)
			return &fs->members[i];
	return NULL;
}

/*
 * True if the incarnation @owner is no longer in the group. Such an owner can no longer write,
 * because the core calls start() only after failed members have been fenced.
 */
static bool minigfs_owner_has_departed(const struct minigfs *fs, const struct minigfs_owner *owner)
{
	const struct minigfs_identity *id;

	if (!owner->nodeid)
		return false;
	id = minigfs_find_member(fs, le32_to_cpu(owner->nodeid));
	return !id || id->incarnation != le64_to_cpu(owner->incarnation);
}

static void minigfs_owner_from_identity(struct minigfs_owner *owner,
					const struct minigfs_identity *id)
{
	memset(owner, 0, sizeof(*owner));
	owner->nodeid = cpu_to_le32(id->nodeid);
	owner->incarnation = cpu_to_le64(id->incarnation);
}

static bool minigfs_owner_is_self(const struct minigfs *fs, const struct minigfs_owner *owner)
{
	return le32_to_cpu(owner->nodeid) == fs->self.nodeid &&
	       le64_to_cpu(owner->incarnation) == fs->self.incarnation;
}

static bool minigfs_should_abort_recovery(const struct minigfs *fs)
{
	return READ_ONCE(fs->stop_pending) || READ_ONCE(fs->unmounting) ||
	       READ_ONCE(fs->phase) >= MINIGFS_FAILED;
}

static int minigfs_write_journal_header(struct minigfs *fs, u32 index, union minigfs_block *header)
{
	le64_add_cpu(&header->journal.version, 1);
	return minigfs_write_block(fs, minigfs_journal_lba(fs, index),
				   MINIGFS_JOURNAL, index, header,
				   REQ_PREFLUSH | REQ_FUA);
}

static int minigfs_journal_write_state(struct minigfs *fs, enum minigfs_journal_state state)
{
	union minigfs_block *header = &fs->journals[fs->jid];

	header->journal.state = cpu_to_le32(state);
	header->journal.tail = cpu_to_le64(fs->head);
	minigfs_owner_from_identity(&header->journal.owner, &fs->self);
	return minigfs_write_journal_header(fs, fs->jid, header);
}

static int minigfs_write_data_slot(struct minigfs *fs, u32 journal,
				   const struct minigfs_pending *entry)
{
	union minigfs_block block = { };

	minigfs_owner_from_identity(&block.slot.writer, &fs->self);
	block.slot.count = cpu_to_le64(entry->count);
	block.slot.value = cpu_to_le64(entry->value);
	block.slot.seq = cpu_to_le64(entry->seq);
	block.slot.journal = cpu_to_le32(journal);
	return minigfs_write_block(fs, minigfs_data_slot_lba(fs, entry->slot),
				   MINIGFS_SLOT, entry->slot, &block, 0);
}

int minigfs_read_metadata(struct minigfs *fs)
{
	int err = 0;
	u32 i;

	for (i = 0; i < fs->nr_journals && !err; i++) {
		err = minigfs_read_block(fs, minigfs_journal_lba(fs, i),
					 MINIGFS_JOURNAL, i, &fs->journals[i]);
		if (!err)
			err = minigfs_read_block(fs, minigfs_range_lba(fs, i),
						 MINIGFS_RANGE, i, &fs->ranges[i]);
	}
	return err;
}

/* Return true if @record has sequence number @seq and was written by the journal's owner. */
static bool minigfs_journal_record_is_valid(const struct minigfs *fs,
					    const struct minigfs_journal *header,
					    const struct minigfs_record *record, u64 seq)
{
	return le64_to_cpu(record->seq) == seq &&
	       record->owner.nodeid == header->owner.nodeid &&
	       record->owner.incarnation == header->owner.incarnation &&
	       le32_to_cpu(record->slot) < fs->nr_journals * fs->range_slots;
}

/* Apply @record to its data slot. Returns 1 if applied now, 0 if applied earlier, or -errno. */
static int minigfs_apply_journal_record(struct minigfs *fs, u32 index,
					const struct minigfs_record *record)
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

	err = minigfs_read_block(fs, minigfs_data_slot_lba(fs, entry.slot),
				 MINIGFS_SLOT, entry.slot, &block);
	if (err)
		return err;
	count = le64_to_cpu(block.slot.count);
	if (count >= entry.count)
		return 0;
	if (count != le64_to_cpu(record->old_count)) {
		pr_err("minigfs: replay failed: data slot %u has update count %llu, but the journal of node %u expects %llu\n",
		       entry.slot, count, fs->nodeids[index], le64_to_cpu(record->old_count));
		return -EUCLEAN;
	}
	return minigfs_write_data_slot(fs, index, &entry) ?: 1;
}

/*
 * Replay journal @index. Store the journal's last sequence number in @head, the number of records
 * found in @count, and the number of those that had not been applied before in @applied.
 */
static int minigfs_replay_journal(struct minigfs *fs, u32 index, u64 *head, u32 *count,
				  u32 *applied)
{
	const struct minigfs_journal *header = &fs->journals[index].journal;
	u64 tail = le64_to_cpu(header->tail);
	union minigfs_block block;
	int ret;

	*count = 0;
	*applied = 0;
	for (*head = tail; *head < tail + fs->journal_blocks; ++*head) {
		ret = minigfs_read_block(fs, minigfs_journal_record_lba(fs, index, *head + 1),
					 MINIGFS_RECORD, index, &block);
		if (ret && ret != -EUCLEAN)
			return ret;
		if (ret || !minigfs_journal_record_is_valid(fs, header, &block.record, *head + 1))
			break;
		ret = minigfs_apply_journal_record(fs, index, &block.record);
		if (ret < 0)
			return ret;
		++*count;
		*applied += ret;
	}
	return 0;
}

/* Replay this node's journal, left dirty by an earlier mount in the same incarnation. */
static int minigfs_replay_own_journal(struct minigfs *fs)
{
	u32 count, applied;
	int err;

	err = minigfs_replay_journal(fs, fs->jid, &fs->head, &count, &applied);
	if (!err && count)
		pr_info("minigfs: node %u replayed its own journal: %u transactions found, %u applied\n",
			fs->self.nodeid, count, applied);
	return err;
}

static int minigfs_journal_open(struct minigfs *fs)
{
	const struct minigfs_journal *header = &fs->journals[fs->jid].journal;
	int err;

	fs->head = le64_to_cpu(header->tail);
	if (le32_to_cpu(header->state) == MINIGFS_DIRTY) {
		if (!minigfs_owner_is_self(fs, &header->owner))
			return -EUCLEAN;
		err = minigfs_replay_own_journal(fs);
		if (err)
			return err;
	}
	err = minigfs_journal_write_state(fs, MINIGFS_DIRTY);
	if (err)
		return err;
	fs->mounted = true;
	pr_info("minigfs: node %u has mounted the filesystem with journal %d (last transaction: %llu)\n",
		fs->self.nodeid, fs->jid, fs->head);
	return 0;
}

/* Write the committed transactions to their data slots and advance the journal tail. */
static int minigfs_writeback(struct minigfs *fs)
{
	u32 i;
	int err;

	if (!fs->nr_pending)
		return 0;
	for (i = 0; i < fs->nr_pending; i++) {
		err = minigfs_write_data_slot(fs, fs->jid, &fs->pending[i]);
		if (err)
			return err;
		atomic64_inc(&fs->stats.applied);
	}
	fs->nr_pending = 0;
	return minigfs_journal_write_state(fs, MINIGFS_DIRTY);
}

/* Choose the data slot for the next transaction, round-robin over the loaded ranges. */
static u32 minigfs_pick_next_data_slot(struct minigfs *fs)
{
	u32 slots = fs->nr_journals * fs->range_slots;
	u32 slot = fs->next_slot;
	u32 range = slot / fs->range_slots;

	if (!test_bit(range, fs->loaded_ranges)) {
		range = find_next_bit_wrap(fs->loaded_ranges, fs->nr_journals, range);
		slot = range * fs->range_slots;
	}
	fs->next_slot = (slot + 1) % slots;
	return slot;
}

int minigfs_commit_transaction(struct minigfs *fs)
{
	struct minigfs_pending *entry = &fs->pending[fs->nr_pending];
	union minigfs_block block = { };
	struct minigfs_cached_slot *cached;
	int err;

	entry->slot = minigfs_pick_next_data_slot(fs);
	cached = &fs->slot_cache[entry->slot];
	entry->seq = fs->head + 1;
	entry->count = cached->count + 1;
	entry->value = get_random_u64();
	minigfs_owner_from_identity(&block.record.owner, &fs->self);
	block.record.seq = cpu_to_le64(entry->seq);
	block.record.old_count = cpu_to_le64(cached->count);
	block.record.new_count = cpu_to_le64(entry->count);
	block.record.value = cpu_to_le64(entry->value);
	block.record.slot = cpu_to_le32(entry->slot);
	err = minigfs_write_block(fs, minigfs_journal_record_lba(fs, fs->jid, entry->seq),
				  MINIGFS_RECORD, fs->jid, &block, REQ_FUA);
	if (err)
		return err;
	fs->head = entry->seq;
	cached->count = entry->count;
	cached->value = entry->value;
	atomic64_inc(&fs->stats.committed);
	return ++fs->nr_pending < fs->batch ? 0 : minigfs_writeback(fs);
}

/* Read the data slots of range @index into the cache. */
static int minigfs_load_data_slots(struct minigfs *fs, u32 index)
{
	union minigfs_block block;
	u32 slot;
	int err;

	for (slot = index * fs->range_slots; slot < (index + 1) * fs->range_slots; slot++) {
		err = minigfs_read_block(fs, minigfs_data_slot_lba(fs, slot),
					 MINIGFS_SLOT, slot, &block);
		if (err)
			return err;
		fs->slot_cache[slot].count = le64_to_cpu(block.slot.count);
		fs->slot_cache[slot].value = le64_to_cpu(block.slot.value);
	}
	set_bit(index, fs->loaded_ranges);
	/* Direct the next transactions to the range that was just loaded. */
	fs->next_slot = index * fs->range_slots;
	return 0;
}

/*
 * Assign a range to @owner, or free the range if @owner is NULL. The caller must be a permitted
 * writer of the range block, as listed in minigfs_format.h.
 */
static int minigfs_range_write_owner(struct minigfs *fs, u32 index,
				     const struct minigfs_identity *owner)
{
	static const struct minigfs_identity no_owner;
	union minigfs_block *block = &fs->ranges[index];

	minigfs_owner_from_identity(&block->range.owner, owner ?: &no_owner);
	minigfs_owner_from_identity(&block->range.writer, &fs->self);
	le64_add_cpu(&block->range.version, 1);
	clear_bit(index, fs->loaded_ranges);
	return minigfs_write_block(fs, minigfs_range_lba(fs, index), MINIGFS_RANGE,
				   index, block, REQ_PREFLUSH | REQ_FUA);
}

/*
 * Read the data slots of the ranges that this node owns into the cache. If the range that mkfs
 * assigned to this node is free, take ownership of that range first.
 */
int minigfs_claim_and_load_ranges(struct minigfs *fs)
{
	union minigfs_block *block;
	int err = 0;
	u32 i;

	for (i = 0; i < fs->nr_journals && !err; i++) {
		block = &fs->ranges[i];
		if (test_bit(i, fs->loaded_ranges))
			continue;
		err = minigfs_read_block(fs, minigfs_range_lba(fs, i), MINIGFS_RANGE, i, block);
		if (!err && i == fs->jid && !block->range.owner.nodeid)
			err = minigfs_range_write_owner(fs, i, &fs->self);
		if (err || !minigfs_owner_is_self(fs, &block->range.owner))
			continue;
		err = minigfs_load_data_slots(fs, i);
		if (!err)
			pr_info("minigfs: node %u now owns data slots %u to %u\n",
				fs->self.nodeid, i * fs->range_slots,
				(i + 1) * fs->range_slots - 1);
	}
	return err;
}

/*
 * Write back all transactions, free this node's ranges and mark the journal clean. Also free the
 * ranges that were taken over from failed nodes but never loaded, so that other nodes can use those
 * ranges.
 */
int minigfs_journal_close(struct minigfs *fs)
{
	int err;
	u32 i;

	err = minigfs_writeback(fs);
	for (i = 0; i < fs->nr_journals && !err; i++)
		if (minigfs_owner_is_self(fs, &fs->ranges[i].range.owner))
			err = minigfs_range_write_owner(fs, i, NULL);
	if (!err)
		err = minigfs_journal_write_state(fs, MINIGFS_CLEAN);
	if (!err)
		fs->mounted = false;
	return err;
}

static int minigfs_recover_journal(struct minigfs *fs, u32 index)
{
	union minigfs_block *header = &fs->journals[index];
	u32 nodeid = fs->nodeids[index];
	u32 count, applied;
	u64 head;
	int err;

	err = minigfs_replay_journal(fs, index, &head, &count, &applied);
	if (err)
		return err;
	pr_info("minigfs: node %u replayed the journal of node %u: %u transactions found, %u applied\n",
		fs->self.nodeid, nodeid, count, applied);
	header->journal.state = cpu_to_le32(MINIGFS_RECOVERED);
	header->journal.tail = cpu_to_le64(head);
	minigfs_owner_from_identity(&header->journal.recoverer, &fs->self);
	atomic64_add(count, &fs->stats.replayed);
	atomic64_inc(&fs->stats.recovered);
	return minigfs_write_journal_header(fs, index, header);
}

/*
 * Reassign a range whose owner has departed. The new owner is the range's home node (set by mkfs)
 * if that node is a member, and otherwise the local node.
 */
static int minigfs_reassign_range(struct minigfs *fs, u32 index)
{
	const struct minigfs_identity *home = minigfs_find_member(fs, fs->nodeids[index]);
	int err;

	err = minigfs_range_write_owner(fs, index, home ?: &fs->self);
	if (err)
		return err;
	if (home) {
		pr_info("minigfs: node %u reassigned the data slots of node %u to that node's new incarnation\n",
			fs->self.nodeid, home->nodeid);
	} else {
		atomic64_inc(&fs->stats.adopted);
		pr_info("minigfs: node %u has adopted the data slots of node %u\n",
			fs->self.nodeid, fs->nodeids[index]);
	}
	return 0;
}

static bool minigfs_journal_needs_replay(const struct minigfs *fs, u32 index)
{
	const struct minigfs_journal *header = &fs->journals[index].journal;

	return le32_to_cpu(header->state) == MINIGFS_DIRTY &&
	       minigfs_owner_has_departed(fs, &header->owner);
}

static int minigfs_recover_departed_nodes(struct minigfs *fs)
{
	int err;
	u32 i;

	err = minigfs_read_metadata(fs);
	for (i = 0; i < fs->nr_journals && !err; i++) {
		if (minigfs_journal_needs_replay(fs, i))
			err = minigfs_recover_journal(fs, i);
		if (!err && minigfs_should_abort_recovery(fs))
			err = -EINTR;
	}
	for (i = 0; i < fs->nr_journals && !err; i++)
		if (minigfs_owner_has_departed(fs, &fs->ranges[i].range.owner))
			err = minigfs_reassign_range(fs, i);
	return err;
}

int minigfs_recover(struct minigfs *fs)
{
	int err = minigfs_writeback(fs);

	return err || !fs->is_recoverer ? err : minigfs_recover_departed_nodes(fs);
}

/* Give each range that was taken over from a failed node back to that node, if it has rejoined. */
static int minigfs_return_ranges_to_rejoined_nodes(struct minigfs *fs)
{
	const struct minigfs_identity *home;
	int err;
	u32 i;

	for (i = 0; i < fs->nr_journals; i++) {
		home = minigfs_find_member(fs, fs->nodeids[i]);
		if (i == fs->jid || !home || !minigfs_owner_is_self(fs, &fs->ranges[i].range.owner))
			continue;
		err = minigfs_range_write_owner(fs, i, home);
		if (err)
			return err;
		atomic64_inc(&fs->stats.returned);
		pr_info("minigfs: node %u returned the adopted data slots to node %u, which has rejoined\n",
			fs->self.nodeid, home->nodeid);
	}
	return 0;
}

/* Fail with -EUCLEAN if a loaded range has changed owner, which only corruption can cause. */
static int minigfs_check_range_owners(struct minigfs *fs)
{
	u32 i;

	for_each_set_bit(i, fs->loaded_ranges, fs->nr_journals) {
		if (minigfs_owner_is_self(fs, &fs->ranges[i].range.owner))
			continue;
		pr_err("minigfs: node %u: the owner of data slot range %u changed unexpectedly\n",
		       fs->self.nodeid, i);
		return -EUCLEAN;
	}
	return 0;
}

int minigfs_open_journal_and_ranges(struct minigfs *fs)
{
	int err = minigfs_read_metadata(fs);

	if (!err)
		err = minigfs_check_range_owners(fs);
	if (!err && !fs->mounted)
		err = minigfs_journal_open(fs);
	if (!err)
		err = minigfs_return_ranges_to_rejoined_nodes(fs);
	return err ?: minigfs_claim_and_load_ranges(fs);
}
