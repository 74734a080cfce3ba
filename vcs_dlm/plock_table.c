// SPDX-License-Identifier: GPL-2.0-only
/*
 * The rules for POSIX locks: conflicts, splitting and merging of ranges, and the order of waiters.
 *
 * Each member applies the same operations to its own table, and all must reach the same result. An
 * operation must therefore never fail on just one node, so allocations use __GFP_NOFAIL. plock.c
 * limits the size of the table.
 */
#include <linux/errno.h>
#include <linux/minmax.h>
#include <linux/slab.h>

#include "plock_table.h"

struct plock_entry {
	struct list_head node;
	struct plock lock;
};

static struct plock_bucket *lock_to_hash_bucket(struct plock_table *table, const struct plock *lock)
{
	return &table->buckets[(u32)lock->number % PLOCK_BUCKETS];
}

static bool ranges_overlap(const struct plock *a, const struct plock *b)
{
	return a->start <= b->end && b->start <= a->end;
}

static bool ranges_overlap_or_adjoin(const struct plock *a, const struct plock *b)
{
	return a->start <= b->end + 1 && b->start <= a->end + 1;
}

static void plock_entry_add(struct list_head *list, const struct plock *lock)
{
	struct plock_entry *entry = kmalloc(sizeof(*entry), GFP_NOIO | __GFP_NOFAIL);

	entry->lock = *lock;
	list_add_tail(&entry->node, list);
}

static void plock_entry_free(struct plock_entry *entry)
{
	list_del(&entry->node);
	kfree(entry);
}

void plock_table_insert(struct plock_table *table, const struct plock *lock)
{
	plock_entry_add(&lock_to_hash_bucket(table, lock)->locks, lock);
	table->nr_local += lock->nodeid == table->local_nodeid;
}

static void remove_lock(struct plock_table *table, struct plock_entry *entry)
{
	table->nr_local -= entry->lock.nodeid == table->local_nodeid;
	plock_entry_free(entry);
}

const struct plock *plock_table_find_conflict(struct plock_table *table,
					      const struct plock *request)
{
	struct plock_entry *entry;

	list_for_each_entry(entry, &lock_to_hash_bucket(table, request)->locks, node) {
		const struct plock *lock = &entry->lock;

		if (lock->number == request->number && ranges_overlap(lock, request) &&
		    (lock->exclusive || request->exclusive) &&
		    !plock_same_file_and_owner(lock, request))
			return lock;
	}
	return NULL;
}

const struct plock *plock_table_find_owner_lock(struct plock_table *table,
						const struct plock *range)
{
	struct plock_entry *entry;

	list_for_each_entry(entry, &lock_to_hash_bucket(table, range)->locks, node)
		if (plock_same_file_and_owner(&entry->lock, range) &&
		    ranges_overlap(&entry->lock, range))
			return &entry->lock;
	return NULL;
}

const struct plock *plock_table_next_local_lock(struct plock_table *table, const struct plock *prev)
{
	struct plock_bucket *bucket = prev ? lock_to_hash_bucket(table, prev) : table->buckets;
	const struct list_head *pos = &bucket->locks;
	const struct plock *lock;

	if (prev)
		pos = &container_of(prev, struct plock_entry, lock)->node;
	for (;;) {
		pos = pos->next;
		if (pos != &bucket->locks) {
			lock = &container_of(pos, struct plock_entry, node)->lock;
			if (lock->nodeid == table->local_nodeid)
				return lock;
		} else if (++bucket < table->buckets + PLOCK_BUCKETS) {
			pos = &bucket->locks;
		} else {
			return NULL;
		}
	}
}

/* Unlock @range for range->owner: trim, split or remove each of that owner's overlapping locks. */
static void unlock_owner_range(struct plock_table *table, const struct plock *range)
{
	struct plock_entry *entry, *next;

	list_for_each_entry_safe(entry, next, &lock_to_hash_bucket(table, range)->locks, node) {
		struct plock *lock = &entry->lock;

		if (!plock_same_file_and_owner(lock, range) || !ranges_overlap(lock, range))
			continue;
		if (lock->start < range->start && lock->end > range->end) {
			struct plock tail = *lock;

			tail.start = range->end + 1;
			plock_table_insert(table, &tail);
		}
		if (lock->start < range->start)
			lock->end = range->start - 1;
		else if (lock->end > range->end)
			lock->start = range->end + 1;
		else
			remove_lock(table, entry);
	}
}

static void grant_request(struct plock_table *table, const struct plock *request)
{
	struct plock merged = *request;
	struct plock_entry *entry;

	list_for_each_entry(entry, &lock_to_hash_bucket(table, request)->locks, node) {
		const struct plock *lock = &entry->lock;

		if (plock_same_file_and_owner(lock, request) &&
		    ranges_overlap_or_adjoin(lock, request) &&
		    lock->exclusive == request->exclusive) {
			merged.start = min(merged.start, lock->start);
			merged.end = max(merged.end, lock->end);
		}
	}
	unlock_owner_range(table, &merged);
	plock_table_insert(table, &merged);
	table->granted(table, request);
}

static struct plock_entry *find_grantable_waiter(struct plock_table *table,
						 const struct plock *file)
{
	struct plock_entry *waiter;

	list_for_each_entry(waiter, &lock_to_hash_bucket(table, file)->waiters, node)
		if (waiter->lock.number == file->number &&
		    !plock_table_find_conflict(table, &waiter->lock))
			return waiter;
	return NULL;
}

/*
 * A grant can downgrade a lock and so unblock an earlier waiter. Therefore search the waiters from
 * the start after each grant.
 */
static void grant_waiters(struct plock_table *table, const struct plock *file)
{
	struct plock_entry *waiter;

	while ((waiter = find_grantable_waiter(table, file))) {
		grant_request(table, &waiter->lock);
		plock_entry_free(waiter);
	}
}

int plock_table_lock(struct plock_table *table, const struct plock *request, bool wait)
{
	if (plock_table_find_conflict(table, request)) {
		if (!wait)
			return -EAGAIN;
		plock_entry_add(&lock_to_hash_bucket(table, request)->waiters, request);
		return -EINPROGRESS;
	}
	grant_request(table, request);
	if (!request->exclusive)
		grant_waiters(table, request);
	return 0;
}

void plock_table_unlock(struct plock_table *table, const struct plock *range)
{
	unlock_owner_range(table, range);
	grant_waiters(table, range);
}

bool plock_table_cancel(struct plock_table *table, const struct plock *request)
{
	struct plock_entry *waiter;

	list_for_each_entry(waiter, &lock_to_hash_bucket(table, request)->waiters, node) {
		if (waiter->lock.nodeid == request->nodeid && waiter->lock.id == request->id) {
			plock_entry_free(waiter);
			return true;
		}
	}
	return false;
}

static void plock_list_free(struct list_head *list)
{
	struct plock_entry *entry, *next;

	list_for_each_entry_safe(entry, next, list, node)
		plock_entry_free(entry);
}

void plock_table_remove_waiters(struct plock_table *table)
{
	unsigned int i;

	for (i = 0; i < PLOCK_BUCKETS; i++)
		plock_list_free(&table->buckets[i].waiters);
}

void plock_table_remove_node_locks(struct plock_table *table, u32 nodeid)
{
	struct plock_entry *entry, *next;
	unsigned int i;

	for (i = 0; i < PLOCK_BUCKETS; i++)
		list_for_each_entry_safe(entry, next, &table->buckets[i].locks, node)
			if (entry->lock.nodeid == nodeid)
				remove_lock(table, entry);
}

void plock_table_clear(struct plock_table *table)
{
	unsigned int i;

	plock_table_remove_waiters(table);
	for (i = 0; i < PLOCK_BUCKETS; i++)
		plock_list_free(&table->buckets[i].locks);
	table->nr_local = 0;
}

void plock_table_init(struct plock_table *table, u32 local_nodeid,
		      void (*granted)(struct plock_table *table, const struct plock *request))
{
	unsigned int i;

	for (i = 0; i < PLOCK_BUCKETS; i++) {
		INIT_LIST_HEAD(&table->buckets[i].locks);
		INIT_LIST_HEAD(&table->buckets[i].waiters);
	}
	table->local_nodeid = local_nodeid;
	table->nr_local = 0;
	table->granted = granted;
}
