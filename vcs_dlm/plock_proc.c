// SPDX-License-Identifier: GPL-2.0-only
/*
 * Two files for each lockspace in /proc/fs/vcs_dlm, which only root can read:
 *
 * NAME.waiters has a row for each request that waits for a POSIX lock, for "vcsctl lock list".
 * "since" is in seconds of CLOCK_MONOTONIC, and 0 for a request of another node.
 *
 * NAME.failed has a row for each lock that a failed node held, for vcs-guestd. The row "NODE end"
 * proves that the rows above it include all locks of that node.
 *
 * plocks.lock is held for one page of text at a time, and the next page is found by a search. A
 * listing omits what was added after it began, so it ends however busy the lockspace is.
 */
#include <linux/dlm.h>
#include <linux/proc_fs.h>
#include <linux/seq_file.h>

#include "plock.h"

struct listing {
	struct plocks *plocks;
	const struct rb_root *tree;
	u64 last_serial;
	/* The key of the next record: */
	u64 number;
	u64 serial;
};

static void *listing_move_to(struct listing *listing, struct plock_record *record)
{
	listing->number = record ? record->lock.number : U64_MAX;
	listing->serial = record ? record->serial : U64_MAX;
	return record;
}

static void *listing_start(struct seq_file *seq, loff_t *pos, struct plocks *plocks,
			   const struct rb_root *tree)
{
	struct listing *listing = seq->private;

	mutex_lock(&plocks->lock);
	if (*pos)
		return plock_record_seek(tree, listing->number, listing->serial);
	*listing = (struct listing){ plocks, tree, plocks->table.last_serial };
	return SEQ_START_TOKEN;
}

static void *waiters_start(struct seq_file *seq, loff_t *pos)
{
	struct plocks *plocks = pde_data(file_inode(seq->file));

	return listing_start(seq, pos, plocks, &plocks->table.waiters);
}

static void *failed_start(struct seq_file *seq, loff_t *pos)
{
	struct plocks *plocks = pde_data(file_inode(seq->file));

	return listing_start(seq, pos, plocks, &plocks->table.failed);
}

static void *listing_next(struct seq_file *seq, void *record, loff_t *pos)
{
	struct listing *listing = seq->private;

	++*pos;
	if (record == SEQ_START_TOKEN)
		return listing_move_to(listing, plock_record_seek(listing->tree, 0, 0));
	return listing_move_to(listing, plock_record_next(record));
}

static void listing_stop(struct seq_file *seq, void *record)
{
	struct listing *listing = seq->private;

	mutex_unlock(&listing->plocks->lock);
}

static int waiters_show(struct seq_file *seq, void *data)
{
	const struct listing *listing = seq->private;
	const struct plock_record *record = data;
	const struct plock *lock, *holder;

	if (data == SEQ_START_TOKEN) {
		seq_puts(seq, "inode start end node pid since holder_node holder_pid\n");
		return 0;
	}
	if (record->serial > listing->last_serial)
		return 0;
	lock = &record->lock;
	holder = plock_table_find_conflict(&listing->plocks->table, lock);
	if (!WARN_ON_ONCE(!holder))
		seq_printf(seq, "%llu %llu %llu %u %d %u %u %d\n", lock->number, lock->start,
			   lock->end, lock->nodeid, lock->pid, lock->since, holder->nodeid,
			   holder->pid);
	return 0;
}

static int failed_show(struct seq_file *seq, void *data)
{
	const struct listing *listing = seq->private;
	const struct plock_record *record = data;

	if (data == SEQ_START_TOKEN)
		seq_puts(seq, "node inode start end\n");
	else if (record->serial > listing->last_serial)
		return 0;
	else if (record->lock.number == PLOCK_END_OF_NODE)
		seq_printf(seq, "%u end\n", record->lock.nodeid);
	else
		seq_printf(seq, "%u %llu %llu %llu\n", record->lock.nodeid, record->lock.number,
			   record->lock.start, record->lock.end);
	return 0;
}

static const struct seq_operations waiters_ops = {
	.start = waiters_start,
	.next = listing_next,
	.stop = listing_stop,
	.show = waiters_show,
};

static const struct seq_operations failed_ops = {
	.start = failed_start,
	.next = listing_next,
	.stop = listing_stop,
	.show = failed_show,
};

static struct proc_dir_entry *create_file(struct plocks *plocks, const char *suffix,
					  const struct seq_operations *ops)
{
	char path[sizeof("fs/" KBUILD_MODNAME "/.waiters") + DLM_LOCKSPACE_LEN];

	snprintf(path, sizeof(path), "fs/" KBUILD_MODNAME "/%s.%s", plocks->name, suffix);
	return proc_create_seq_private(path, 0400, NULL, ops, sizeof(struct listing), plocks);
}

int plocks_proc_create(struct plocks *plocks)
{
	plocks->proc_waiters = create_file(plocks, "waiters", &waiters_ops);
	plocks->proc_failed = create_file(plocks, "failed", &failed_ops);
	return plocks->proc_waiters && plocks->proc_failed ? 0 : -ENOMEM;
}

void plocks_proc_remove(struct plocks *plocks)
{
	proc_remove(plocks->proc_waiters);
	proc_remove(plocks->proc_failed);
}
