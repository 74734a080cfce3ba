/* SPDX-License-Identifier: GPL-2.0-only */
/* The table of the POSIX locks in one lockspace. The caller serializes all access. */
#ifndef VCS_DLM_PLOCK_TABLE_H
#define VCS_DLM_PLOCK_TABLE_H

#include <linux/list.h>
#include <linux/rbtree.h>
#include <linux/types.h>

/* A lock or a request for the bytes @start to @end, inclusive. Neither offset exceeds S64_MAX. */
struct plock {
	u64 number;		/* identifies the file */
	/* The VFS lock owner. Owners on different nodes may have the same value. */
	u64 owner;
	u64 start;
	u64 end;
	u64 id;			/* identifies a request on its node */
	u32 nodeid;
	s32 pid;
	bool exclusive;
	bool wait;		/* the request waits while there is a conflict */
	bool is_ofd;		/* the owner is an open file description */
	/* These are 0 on all other nodes: */
	u32 uid;		/* the user who is charged */
	u32 since;		/* ktime_get_seconds() at the request */
};

/* A waiter, or a lock of a failed node. Their trees are sorted by file and then by @serial. */
struct plock_record {
	struct rb_node node;
	u64 serial;
	struct plock lock;
};

/* A record with this file number follows the locks of each failed node. */
#define PLOCK_END_OF_NODE	U64_MAX

struct plock_table {
	struct rb_root files;
	struct list_head local_locks;
	struct list_head remote_locks;
	struct rb_root waiters;
	/* What each failed node held when it failed, until it joins again. For vcs-guestd. */
	struct rb_root failed;
	u64 last_serial;
	u32 local_nodeid;
	/* The local node's locks, plus what plock_table_charge() has added. */
	u32 usage;
	struct rb_root users;
	/* Called before each grant. It may read the table, and call plock_table_charge(). */
	void (*granting)(struct plock_table *table, const struct plock *request);
};

static inline int plock_cmp(u64 a, u64 b)
{
	return (a > b) - (a < b);
}

void plock_table_init(struct plock_table *table, u32 local_nodeid,
		      void (*granting)(struct plock_table *table, const struct plock *request));
void plock_table_clear(struct plock_table *table);

void plock_table_charge(struct plock_table *table, u32 uid, int delta);
u32 plock_table_user_usage(const struct plock_table *table, u32 uid);

/* Return a lock that prevents @request from being granted, or NULL. */
const struct plock *plock_table_find_conflict(const struct plock_table *table,
					      const struct plock *request);
/* Return a lock that the owner of @range holds in that range, or NULL. */
const struct plock *plock_table_find_owner_lock(const struct plock_table *table,
						const struct plock *range);
/* Return the local node's lock after @prev, which is NULL for the first, or NULL at the end. */
const struct plock *plock_table_next_local_lock(const struct plock_table *table,
						const struct plock *prev);
/* Return the first record in @tree that does not sort before @number and @serial, or NULL. */
struct plock_record *plock_record_seek(const struct rb_root *tree, u64 number, u64 serial);
struct plock_record *plock_record_next(const struct plock_record *record);

/* Returns 0 if @request is granted, -EINPROGRESS if it now waits, and otherwise -EAGAIN. */
int plock_table_lock(struct plock_table *table, const struct plock *request);
void plock_table_unlock(struct plock_table *table, const struct plock *range);
/* Remove the waiter with the file, node and ID of @request. Returns false if there is none. */
bool plock_table_cancel(struct plock_table *table, const struct plock *request);

/* These functions are used during a recovery. They do not grant any waiting request. */
void plock_table_insert(struct plock_table *table, const struct plock *lock);
void plock_table_remove_waiters(struct plock_table *table);
/* Remove another node's locks. With @record, the first call copies them to @table->failed. */
void plock_table_remove_node(struct plock_table *table, u32 nodeid, bool record);
void plock_table_forget_failure(struct plock_table *table, u32 nodeid);

#endif
