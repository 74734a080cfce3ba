// SPDX-License-Identifier: GPL-2.0-only
/*
 * Two files for each lockspace in /proc/fs/vcs_dlm, which only root can read:
 *
 * NAME.waiters has a row for each request that waits for a POSIX lock, for "vcsctl lock list".
 * "since" is in seconds of CLOCK_MONOTONIC, and 0 for a request of another node. The row
 * "NODE silent" says that the requests of that node are missing.
 *
 * NAME.failed has a row for each image lock that a failed node held, for vcs-guestd. The row
 * "NODE end" proves that the rows above it include all image locks of that node.
 */
#include <linux/dlm.h>
#include <linux/proc_fs.h>
#include <linux/seq_file.h>

#include "plock.h"

static int waiters_show(struct seq_file *seq, void *unused)
{
	const struct plock_waiter *waiter;
	struct plock_listing listing;
	const struct plock *lock;
	struct rb_node *node;
	unsigned int i;

	plocks_list_waiters(seq->private, &listing);
	seq_puts(seq, "inode start end node pid since holder_node holder_pid\n");
	for (node = rb_first(&listing.waiters); node; node = rb_next(node)) {
		waiter = rb_entry(node, struct plock_waiter, node);
		lock = &waiter->request;
		seq_printf(seq, "%llu %llu %llu %u %d %u %u %d\n", lock->number, lock->start,
			   lock->end, lock->nodeid, lock->pid, lock->since, waiter->blocker.nodeid,
			   waiter->blocker.pid);
	}
	for (i = 0; i < ARRAY_SIZE(listing.silent); i++)
		if (listing.silent[i])
			seq_printf(seq, "%u silent\n", listing.silent[i]);
	plock_listing_free(&listing);
	return 0;
}

static int failed_show(struct seq_file *seq, void *unused)
{
	struct plocks *plocks = seq->private;
	const struct image_failure *failure;
	const struct image_lock *lock;
	unsigned int i;

	seq_puts(seq, "node inode start end\n");
	mutex_lock(&plocks->lock);
	list_for_each_entry(failure, &plocks->images.failures, node) {
		list_for_each_entry(lock, &failure->locks, node)
			for (i = 0; i < IMAGE_BYTES; i++)
				if (lock->bytes & BIT(i))
					seq_printf(seq, "%u %llu %llu %llu\n", lock->nodeid,
						   lock->number, image_offsets[i],
						   image_offsets[i]);
		seq_printf(seq, "%u end\n", failure->nodeid);
	}
	mutex_unlock(&plocks->lock);
	return 0;
}

static struct proc_dir_entry *create_file(struct plocks *plocks, const char *suffix,
					  int (*show)(struct seq_file *seq, void *unused))
{
	char path[sizeof("fs/" KBUILD_MODNAME "/.waiters") + DLM_LOCKSPACE_LEN];

	snprintf(path, sizeof(path), "fs/" KBUILD_MODNAME "/%s.%s", plocks->port.name, suffix);
	return proc_create_single_data(path, 0400, NULL, show, plocks);
}

int plocks_proc_create(struct plocks *plocks)
{
	plocks->proc_waiters = create_file(plocks, "waiters", waiters_show);
	plocks->proc_failed = create_file(plocks, "failed", failed_show);
	return plocks->proc_waiters && plocks->proc_failed ? 0 : -ENOMEM;
}

void plocks_proc_remove(struct plocks *plocks)
{
	proc_remove(plocks->proc_waiters);
	proc_remove(plocks->proc_failed);
}
