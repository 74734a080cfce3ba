/* SPDX-License-Identifier: GPL-2.0-only */
/* The table of the POSIX locks in one lockspace. The caller serializes all access. */
#ifndef VCS_DLM_PLOCK_TABLE_H
#define VCS_DLM_PLOCK_TABLE_H

#include <linux/list.h>
#include <linux/types.h>

#define PLOCK_BUCKETS	251

/* A lock or a request for the bytes @start to @end, inclusive. Neither offset exceeds S64_MAX. */
struct plock {
	u64 number;		/* identifies the file */
	/* The VFS lock owner. Owners on different nodes may have the same value. */
	u64 owner;
	u64 start;
	u64 end;
	u64 id;			/* identifies a request on its node */
	u32 nodeid;
	/* The process ID that F_GETLK reports, or -1 for an open file description (OFD) lock. */
	s32 pid;
	bool exclusive;
};

struct plock_table {
	struct plock_bucket {
		struct list_head locks;
		struct list_head waiters;	/* in order of arrival */
	} buckets[PLOCK_BUCKETS];
	u32 local_nodeid;
	u32 nr_local;		/* number of the local node's locks */
	/* Called for each request that is granted, in order. It must not change the table. */
	void (*granted)(struct plock_table *table, const struct plock *request);
};

static inline bool plock_same_file_and_owner(const struct plock *a, const struct plock *b)
{
	return a->number == b->number && a->nodeid == b->nodeid && a->owner == b->owner;
}

void plock_table_init(struct plock_table *table, u32 local_nodeid,
		      void (*granted)(struct plock_table *table, const struct plock *request));
void plock_table_clear(struct plock_table *table);

/* Return a lock that prevents @request from being granted, or NULL. */
const struct plock *plock_table_find_conflict(struct plock_table *table,
					      const struct plock *request);
/* Return a lock that the owner of @range holds in that range, or NULL. */
const struct plock *plock_table_find_owner_lock(struct plock_table *table,
						const struct plock *range);
/*
 * Iterate over the local node's locks: return the lock after @prev, or the first lock if @prev is
 * NULL. Returns NULL after the last lock.
 */
const struct plock *plock_table_next_local_lock(struct plock_table *table,
						const struct plock *prev);

/*
 * Try to grant @request. Returns 0 if the lock is granted, or -EAGAIN on a conflict.
 * @wait: on a conflict, queue the request and return -EINPROGRESS instead
 */
int plock_table_lock(struct plock_table *table, const struct plock *request, bool wait);
void plock_table_unlock(struct plock_table *table, const struct plock *range);
/* Remove the waiter with the file, node and ID of @request. Returns false if there is none. */
bool plock_table_cancel(struct plock_table *table, const struct plock *request);

/* These functions are used during a recovery. They do not grant any waiting request. */
void plock_table_remove_waiters(struct plock_table *table);
void plock_table_remove_node_locks(struct plock_table *table, u32 nodeid);
void plock_table_insert(struct plock_table *table, const struct plock *lock);

#endif
