/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * minigfs: a sample consumer with the journaling and recovery of a cluster filesystem.
 *
 * The module supports one mount. A single work item does all disk I/O, one block at a time, so no
 * I/O is in flight while the work item is idle. The listener callbacks only copy the new
 * member list, and start or stop the work item; see listener.c.
 *
 * Locking: fs->lock protects the five fields that follow the lock. The other mutable fields, except
 * for the statistics, belong to the work item and may be accessed elsewhere only while the work
 * item is idle.
 */
#ifndef MINIGFS_H
#define MINIGFS_H

#include <linux/blkdev.h>
#include <linux/completion.h>
#include <linux/spinlock.h>
#include <linux/wait.h>
#include <linux/workqueue.h>
#include <linux/vcs.h>

#include "compat.h"
#include "minigfs_format.h"

#define MINIGFS_BATCH_MAX	32

enum minigfs_phase {
	MINIGFS_STOPPED,	/* no I/O while the membership changes */
	MINIGFS_RECOVERING,	/* recovering after start() */
	MINIGFS_RECOVERY_DONE,	/* waiting for the other members to recover */
	MINIGFS_OPENING,	/* opening the journal after finish() */
	MINIGFS_RUNNING,
	/* The mount never returns to normal operation from the phases below. */
	MINIGFS_SPECTATOR,	/* this node has no journal */
	MINIGFS_FAILED,		/* withdrawn after an I/O error or corruption */
	MINIGFS_EVICTED,	/* this node was evicted, or could not join the group */
	MINIGFS_UNMOUNTED,
};

/* In-memory form of struct minigfs_owner. */
struct minigfs_identity {
	u64 incarnation;
	u32 nodeid;
};

/* A cached data slot. The copy stays valid because only this node may write the data slot. */
struct minigfs_cached_slot {
	u64 count;
	u64 value;
};

/* A transaction that is committed to the journal but not yet written to its data slot. */
struct minigfs_pending {
	u64 seq;
	u64 count;
	u64 value;
	u32 slot;
};

struct minigfs_stats {
	atomic64_t committed;
	atomic64_t applied;
	atomic64_t replayed;	/* transactions read from failed nodes' journals */
	atomic64_t recovered;	/* journals replayed */
	atomic64_t adopted;	/* ranges taken over from failed nodes */
	atomic64_t returned;	/* ranges returned to their home nodes */
};

struct minigfs {
	struct vcs_listener listener;
	char name[48];			/* group name, derived from the disk's UUID */
	struct minigfs_bdev bdev;
	struct page *page;		/* the only I/O buffer */

	/* Set at mount time from the superblock and the module parameters. */
	u32 nr_journals;
	u32 journal_blocks;
	u32 range_slots;
	u32 batch;
	u32 rate;

	spinlock_t lock;		/* protects the next five fields */
	enum minigfs_phase phase;	/* may be read without the lock */
	bool busy;			/* the work item is running and may do I/O */
	bool stop_pending;		/* a stop() awaits vcs_listener_stopped() */
	bool in_flight;			/* a bio is in flight */
	bool unmounting;
	struct completion unmounted;
	wait_queue_head_t wait;		/* woken on stop, eviction and I/O completion */
	struct workqueue_struct *wq;
	struct delayed_work work;

	/* Written by start() while the work item is idle. */
	struct vcs_recovery_id recovery;
	struct minigfs_identity self;
	struct minigfs_identity members[MINIGFS_JOURNALS_MAX];
	u32 nr_members;
	int jid;			/* index of the local journal, or -1 */
	bool is_recoverer;		/* this node replays failed nodes' journals */

	u32 nodeids[MINIGFS_JOURNALS_MAX];	/* home node of each journal; set by mkfs */

	/* Only the work item changes these fields. */
	bool mounted;			/* this mount has marked its journal dirty */
	u64 head;			/* last sequence number in the local journal */
	u32 next_slot;
	u32 nr_pending;
	unsigned long *loaded_ranges;	/* bitmap of the ranges that are loaded into @slot_cache */
	struct minigfs_cached_slot *slot_cache;
	struct minigfs_pending pending[MINIGFS_BATCH_MAX];
	union minigfs_block *journals;	/* journal headers, as last read */
	union minigfs_block *ranges;	/* range blocks, as last read */

	struct minigfs_stats stats;
};

/* main.c */
extern struct minigfs *minigfs_mounted;

/* stats.c */
int minigfs_sysfs_add(struct minigfs *fs);
void minigfs_sysfs_del(struct minigfs *fs);
void minigfs_sysfs_notify_phase(struct minigfs *fs);

/* listener.c */
extern const struct vcs_listener_ops minigfs_listener_ops;
void minigfs_work(struct work_struct *work);
void minigfs_set_phase_locked(struct minigfs *fs, enum minigfs_phase phase);

/*
 * io.c: synchronous single-block I/O. These return 0, -ESHUTDOWN if the phase forbids I/O, -EUCLEAN
 * if a block fails validation, or the block layer's error.
 */
int minigfs_read_block(struct minigfs *fs, u64 block, enum minigfs_kind kind,
		       u32 index, union minigfs_block *to);
int minigfs_write_block(struct minigfs *fs, u64 block, enum minigfs_kind kind,
			u32 index, union minigfs_block *from, blk_opf_t flags);
int minigfs_read_super(struct minigfs *fs);
/* Wait for in-flight I/O. The caller must have set a phase that forbids new I/O. */
void minigfs_io_drain(struct minigfs *fs);

static inline u64 minigfs_journal_lba(const struct minigfs *fs, u32 index)
{
	return 1 + index;
}

static inline u64 minigfs_range_lba(const struct minigfs *fs, u32 index)
{
	return 1 + fs->nr_journals + index;
}

static inline u64 minigfs_journal_record_lba(const struct minigfs *fs, u32 index, u64 seq)
{
	u32 at = do_div(seq, fs->journal_blocks);

	return 1 + 2 * fs->nr_journals + (u64)index * fs->journal_blocks + at;
}

static inline u64 minigfs_data_slot_lba(const struct minigfs *fs, u32 slot)
{
	return 1 + 2 * fs->nr_journals + (u64)fs->nr_journals * fs->journal_blocks + slot;
}

static inline u64 minigfs_total_blocks(const struct minigfs *fs)
{
	return minigfs_data_slot_lba(fs, fs->nr_journals * fs->range_slots);
}

/* journal.c */
int minigfs_journal_close(struct minigfs *fs);
int minigfs_commit_transaction(struct minigfs *fs);
int minigfs_claim_and_load_ranges(struct minigfs *fs);
/*
 * After start(): write back this node's transactions. On the recoverer, also replay the journals
 * and reassign the ranges of departed members.
 */
int minigfs_recover(struct minigfs *fs);
/* After finish(): open this node's journal, return adopted ranges, and load the owned ranges. */
int minigfs_open_journal_and_ranges(struct minigfs *fs);
/* Read all journal headers and range blocks. */
int minigfs_read_metadata(struct minigfs *fs);

#endif /* MINIGFS_H */
