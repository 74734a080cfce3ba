/* SPDX-License-Identifier: GPL-2.0-only */
/* The POSIX locks that this node holds in one lockspace. The caller serializes all access. */
#ifndef VCS_DLM_PLOCK_TABLE_H
#define VCS_DLM_PLOCK_TABLE_H

#include <linux/rbtree.h>
#include <linux/types.h>

/* For small objects that an unlock or a message needs, since neither can report an error. */
#define GFP_PLOCK	(GFP_NOIO | __GFP_NOFAIL)

/* A lock or a request for the bytes @start to @end, inclusive. Neither offset exceeds S64_MAX. */
struct plock {
	u64 number;		/* identifies the file */
	/* The VFS lock owner. Owners on different nodes may have the same value. */
	u64 owner;
	u64 start;
	u64 end;
	u64 stamp;		/* logical time of the request, unique on its node */
	u32 nodeid;
	s32 pid;
	bool exclusive;
	bool wait;		/* the request waits while there is a conflict */
	bool is_ofd;		/* the owner is an open file description */
	/* These are 0 on all other nodes: */
	u32 uid;		/* the user who is charged */
	u32 since;		/* ktime_get_seconds() at the request */
};

/* Valid if zeroed. */
struct plock_table {
	struct rb_root files;
	/* The number of locks, plus what plock_table_charge() has added. */
	u32 usage;
	struct rb_root users;
};

static inline int plock_cmp(u64 a, u64 b)
{
	return (a > b) - (a < b);
}

/* Orders the requests of all nodes; the older one is less. */
static inline int plock_cmp_age(const struct plock *a, const struct plock *b)
{
	return plock_cmp(a->stamp, b->stamp) ?: plock_cmp(a->nodeid, b->nodeid);
}

/* Both must be on the same file. */
static inline bool plock_conflicts(const struct plock *a, const struct plock *b)
{
	return a->start <= b->end && b->start <= a->end && (a->exclusive || b->exclusive) &&
	       (a->nodeid != b->nodeid || a->owner != b->owner);
}

void plock_table_clear(struct plock_table *table);

void plock_table_charge(struct plock_table *table, u32 uid, int delta);
u32 plock_table_user_usage(const struct plock_table *table, u32 uid);

bool plock_table_has_file(const struct plock_table *table, u64 number);
/* Return a lock that conflicts with @request, which may be of any node, or NULL. */
const struct plock *plock_table_find_conflict(const struct plock_table *table,
					      const struct plock *request);
/* Return a lock that the owner of @range holds in that range, or NULL. */
const struct plock *plock_table_find_owner_lock(const struct plock_table *table,
						const struct plock *range);

/* Add @lock, which has no conflict, in place of what its owner holds in that range. */
void plock_table_lock(struct plock_table *table, const struct plock *lock);
void plock_table_unlock(struct plock_table *table, const struct plock *range);

#endif
