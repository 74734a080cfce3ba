// SPDX-License-Identifier: GPL-2.0-only
/* The POSIX lock table: interval trees of the granted locks, and a wait queue for each file. */
#include <errno.h>
#include <search.h>
#include <stdlib.h>
#include <sys/queue.h>
#include "plock.h"

/*
 * The granted locks of one file. Every lock is in two trees. @by_owner finds a lock by owner and
 * byte offset, which works because the locks of one owner never overlap. An interval tree (a treap)
 * finds conflicts, because the shared locks of different owners can overlap.
 */
struct lock_set {
	struct held_lock *shared;	/* interval trees, one for each lock mode */
	struct held_lock *exclusive;
	void *by_owner;			/* tsearch() tree of all locks */
	size_t nr;
	bool freed;			/* a range was unlocked, so recheck the waiters */
};

static bool plock_same_owner(const struct dlm_plock_info *a, const struct dlm_plock_info *b)
{
	return a->owner == b->owner && a->nodeid == b->nodeid;
}

struct held_lock {
	/* This field must be first, because a tsearch() key is a struct dlm_plock_info. */
	struct dlm_plock_info info;
	struct held_lock *left;		/* locks that start earlier */
	struct held_lock *right;
	/* Random treap priority, which is never higher than that of the parent. */
	uint32_t priority;
	bool multiple_owners;		/* this subtree has locks of several owners */
	uint64_t max_end;		/* last locked byte in this subtree */
};

static bool lock_sorts_before(const struct held_lock *a, const struct held_lock *b)
{
	if (a->info.start != b->info.start)
		return a->info.start < b->info.start;
	return (uintptr_t)a < (uintptr_t)b;
}

static bool tree_is_all_owned_by(const struct held_lock *tree, const struct dlm_plock_info *owner)
{
	return !tree || (!tree->multiple_owners && plock_same_owner(&tree->info, owner));
}

/* Recompute @lock->max_end and @lock->multiple_owners after a child of @lock has changed. */
static struct held_lock *tree_recompute_node(struct held_lock *lock)
{
	lock->max_end = lock->info.end;
	if (lock->left && lock->left->max_end > lock->max_end)
		lock->max_end = lock->left->max_end;
	if (lock->right && lock->right->max_end > lock->max_end)
		lock->max_end = lock->right->max_end;
	lock->multiple_owners = !tree_is_all_owned_by(lock->left, &lock->info) ||
				!tree_is_all_owned_by(lock->right, &lock->info);
	return lock;
}

static void tree_split(struct held_lock *tree, const struct held_lock *at,
		       struct held_lock **before, struct held_lock **after)
{
	if (!tree) {
		*before = NULL;
		*after = NULL;
	} else if (lock_sorts_before(tree, at)) {
		tree_split(tree->right, at, &tree->right, after);
		*before = tree_recompute_node(tree);
	} else {
		tree_split(tree->left, at, before, &tree->left);
		*after = tree_recompute_node(tree);
	}
}

/* Join two trees. Every lock in @left must sort before every lock in @right. */
static struct held_lock *tree_join(struct held_lock *left, struct held_lock *right)
{
	if (!left || !right)
		return left ? left : right;
	if (left->priority > right->priority) {
		left->right = tree_join(left->right, right);
		return tree_recompute_node(left);
	}
	right->left = tree_join(left, right->left);
	return tree_recompute_node(right);
}

static struct held_lock *tree_insert(struct held_lock *tree, struct held_lock *lock)
{
	struct held_lock *before, *after;

	tree_split(tree, lock, &before, &after);
	return tree_join(tree_join(before, tree_recompute_node(lock)), after);
}

static struct held_lock *tree_remove(struct held_lock *tree, const struct held_lock *lock)
{
	if (tree == lock)
		return tree_join(tree->left, tree->right);
	if (lock_sorts_before(lock, tree))
		tree->left = tree_remove(tree->left, lock);
	else
		tree->right = tree_remove(tree->right, lock);
	return tree_recompute_node(tree);
}

/* Find a lock that overlaps @request and belongs to a different owner. */
static const struct dlm_plock_info *tree_find_conflict(const struct held_lock *tree,
						       const struct dlm_plock_info *request)
{
	const struct dlm_plock_info *found;

	if (!tree || tree->max_end < request->start || tree_is_all_owned_by(tree, request))
		return NULL;
	found = tree_find_conflict(tree->left, request);
	if (found || request->end < tree->info.start)
		return found;
	if (request->start <= tree->info.end && !plock_same_owner(&tree->info, request))
		return &tree->info;
	return tree_find_conflict(tree->right, request);
}

static struct held_lock **lock_set_tree_for_mode(struct lock_set *set,
						 const struct dlm_plock_info *lock)
{
	return lock->ex ? &set->exclusive : &set->shared;
}

static int lock_compare(const void *a, const void *b)
{
	const struct dlm_plock_info *one = a, *other = b;

	if (one->nodeid != other->nodeid)
		return one->nodeid < other->nodeid ? -1 : 1;
	if (one->owner != other->owner)
		return one->owner < other->owner ? -1 : 1;
	return one->end < other->start ? -1 : one->start > other->end;
}

static bool lock_set_insert_range(struct lock_set *set, const struct dlm_plock_info *info,
				  uint64_t start, uint64_t end)
{
	struct held_lock **tree = lock_set_tree_for_mode(set, info);
	struct held_lock *lock = calloc(1, sizeof(*lock));

	if (!lock)
		return false;
	lock->info = *info;
	lock->info.start = start;
	lock->info.end = end;
	lock->priority = arc4random();
	if (!tsearch(lock, &set->by_owner, lock_compare)) {
		free(lock);
		return false;
	}
	*tree = tree_insert(*tree, lock);
	set->nr++;
	return true;
}

static void lock_set_delete(struct lock_set *set, struct held_lock *lock)
{
	struct held_lock **tree = lock_set_tree_for_mode(set, &lock->info);

	tdelete(lock, &set->by_owner, lock_compare);
	*tree = tree_remove(*tree, lock);
	set->nr--;
	free(lock);
}

static const struct dlm_plock_info *lock_set_find_conflict(const struct lock_set *set,
							   const struct dlm_plock_info *request)
{
	const struct dlm_plock_info *found = tree_find_conflict(set->exclusive, request);

	return found || !request->ex ? found : tree_find_conflict(set->shared, request);
}

static const struct dlm_plock_info *lock_set_find_owned(const struct lock_set *set,
							const struct dlm_plock_info *range)
{
	struct held_lock **found = tfind(range, &set->by_owner, lock_compare);

	return found ? &(*found)->info : NULL;
}

/* Remove the owner's locks in @range. Returns false if there is no memory to split a lock. */
static bool lock_set_unlock(struct lock_set *set, const struct dlm_plock_info *range)
{
	struct held_lock **found;

	while ((found = tfind(range, &set->by_owner, lock_compare))) {
		struct dlm_plock_info info = (*found)->info;

		lock_set_delete(set, *found);
		set->freed = true;
		if (info.start < range->start &&
		    !lock_set_insert_range(set, &info, info.start, range->start - 1))
			return false;
		if (range->end < info.end &&
		    !lock_set_insert_range(set, &info, range->end + 1, info.end))
			return false;
	}
	return true;
}

/* Merge @lock with the lock that covers the adjacent @byte, if owner and mode are the same. */
static void lock_set_coalesce(struct lock_set *set, struct dlm_plock_info *lock, uint64_t byte)
{
	struct dlm_plock_info next = *lock;
	struct held_lock **found;

	next.start = byte;
	next.end = byte;
	found = tfind(&next, &set->by_owner, lock_compare);
	if (!found || (*found)->info.ex != lock->ex)
		return;
	if (byte < lock->start)
		lock->start = (*found)->info.start;
	else
		lock->end = (*found)->info.end;
	lock_set_delete(set, *found);
}

/* Add @lock, replacing its owner's locks in that range. Returns false if out of memory. */
static bool lock_set_add(struct lock_set *set, const struct dlm_plock_info *lock)
{
	struct dlm_plock_info merged = *lock;

	if (!lock_set_unlock(set, lock))
		return false;
	if (lock->start)
		lock_set_coalesce(set, &merged, lock->start - 1);
	if (lock->end < UINT64_MAX)
		lock_set_coalesce(set, &merged, lock->end + 1);
	return lock_set_insert_range(set, lock, merged.start, merged.end);
}

static void tree_walk(const struct held_lock *tree,
		      void (*fn)(const struct dlm_plock_info *lock, void *arg), void *arg)
{
	if (!tree)
		return;
	tree_walk(tree->left, fn, arg);
	fn(&tree->info, arg);
	tree_walk(tree->right, fn, arg);
}

static void lock_set_walk(const struct lock_set *set,
			  void (*fn)(const struct dlm_plock_info *lock, void *arg), void *arg)
{
	tree_walk(set->shared, fn, arg);
	tree_walk(set->exclusive, fn, arg);
}

static void lock_set_clear(struct lock_set *set)
{
	tdestroy(set->by_owner, free);
	*set = (struct lock_set){ 0 };
}

struct waiter {
	TAILQ_ENTRY(waiter) entry;
	struct dlm_plock_info info;
};

TAILQ_HEAD(waiters, waiter);

/* A file that has granted locks or blocked lock requests. */
struct plock_file {
	uint64_t number;
	struct lock_set held;
	size_t counted;		/* this file's contribution to plock_table.nr_held */
	struct waiters waiting;	/* blocked requests, in order of arrival */
};

static int plock_file_compare(const void *a, const void *b)
{
	const struct plock_file *one = a, *other = b;

	return one->number < other->number ? -1 : one->number > other->number;
}

static struct plock_file *plock_file_find(const struct plock_table *table, uint64_t number)
{
	const struct plock_file key = { .number = number };
	struct plock_file **found = tfind(&key, &table->files, plock_file_compare);

	return found ? *found : NULL;
}

static struct plock_file *plock_file_find_or_add(struct plock_table *table, uint64_t number)
{
	struct plock_file *file = plock_file_find(table, number);

	if (file)
		return file;
	file = calloc(1, sizeof(*file));
	if (!file)
		return NULL;
	file->number = number;
	TAILQ_INIT(&file->waiting);
	if (!tsearch(file, &table->files, plock_file_compare)) {
		free(file);
		return NULL;
	}
	return file;
}

/* Update the table's lock count after a change, and free the file if it is unused. */
static void plock_file_recount_and_prune(struct plock_table *table, struct plock_file *file)
{
	table->nr_held += file->held.nr - file->counted;
	file->counted = file->held.nr;
	if (file->held.nr || !TAILQ_EMPTY(&file->waiting))
		return;
	tdelete(file, &table->files, plock_file_compare);
	free(file);
}

static void waiter_remove(struct plock_file *file, struct waiter *waiter)
{
	TAILQ_REMOVE(&file->waiting, waiter, entry);
	free(waiter);
}

static void send_result(struct plock_table *table, const struct dlm_plock_info *request, int rv)
{
	table->complete(request, rv, NULL, table->arg);
}

static bool grant_lock(struct plock_table *table, struct plock_file *file,
		       const struct dlm_plock_info *request)
{
	if (!lock_set_add(&file->held, request))
		return false;
	send_result(table, request, 0);
	return true;
}

static bool grant_waiters(struct plock_table *table, struct plock_file *file)
{
	struct waiter *waiter, *next;

	for (waiter = TAILQ_FIRST(&file->waiting); waiter; waiter = next) {
		next = TAILQ_NEXT(waiter, entry);
		if (lock_set_find_conflict(&file->held, &waiter->info))
			continue;
		if (!grant_lock(table, file, &waiter->info))
			return false;
		waiter_remove(file, waiter);
	}
	return true;
}

static bool grant_or_queue_lock(struct plock_table *table, struct plock_file *file,
				const struct dlm_plock_info *request)
{
	struct waiter *waiter;

	if (!lock_set_find_conflict(&file->held, request))
		return grant_lock(table, file, request);
	if (!request->wait) {
		send_result(table, request, -EAGAIN);
		return true;
	}
	waiter = malloc(sizeof(*waiter));
	if (!waiter)
		return false;
	waiter->info = *request;
	TAILQ_INSERT_TAIL(&file->waiting, waiter, entry);
	return true;
}

static bool cancel_waiter(struct plock_table *table, struct plock_file *file,
			  const struct dlm_plock_info *request)
{
	struct waiter *waiter;

	TAILQ_FOREACH(waiter, &file->waiting, entry) {
		const struct dlm_plock_info *info = &waiter->info;

		if (!plock_same_owner(info, request) || info->pid != request->pid ||
		    info->start != request->start ||
		    info->end != request->end || info->ex != request->ex)
			continue;
		send_result(table, info, -ECANCELED);
		waiter_remove(file, waiter);
		return true;
	}
	return false;
}

static bool apply_unlock(struct plock_table *table, struct plock_file *file,
			 const struct dlm_plock_info *request)
{
	if (!lock_set_unlock(&file->held, request))
		return false;
	send_result(table, request, 0);
	return true;
}

static void apply_getlk(struct plock_table *table, const struct plock_file *file,
			const struct dlm_plock_info *request)
{
	const struct dlm_plock_info *lock = lock_set_find_conflict(&file->held, request);

	table->complete(request, !!lock, lock, table->arg);
}

bool plock_table_insert(struct plock_table *table, const struct dlm_plock_info *request)
{
	struct plock_file *file = plock_file_find_or_add(table, request->number);
	bool ok = file && lock_set_add(&file->held, request);

	if (file)
		plock_file_recount_and_prune(table, file);
	return ok;
}

bool plock_table_release(struct plock_table *table, const struct dlm_plock_info *range)
{
	struct plock_file *file = plock_file_find(table, range->number);
	bool ok = !file || lock_set_unlock(&file->held, range);

	if (file)
		plock_file_recount_and_prune(table, file);
	return ok;
}

const struct dlm_plock_info *plock_table_find_owned(const struct plock_table *table,
						    const struct dlm_plock_info *range)
{
	const struct plock_file *file = plock_file_find(table, range->number);

	return file ? lock_set_find_owned(&file->held, range) : NULL;
}

bool plock_table_apply(struct plock_table *table, const struct dlm_plock_info *request)
{
	struct plock_file *file = plock_file_find_or_add(table, request->number);
	bool ok = true;

	if (!file)
		return false;
	switch (request->optype) {
	case DLM_PLOCK_OP_LOCK:
		ok = grant_or_queue_lock(table, file, request);
		break;
	case DLM_PLOCK_OP_UNLOCK:
		ok = apply_unlock(table, file, request);
		break;
	case DLM_PLOCK_OP_GET:
		apply_getlk(table, file, request);
		break;
	case PLOCK_CANCEL:
		send_result(table, request, cancel_waiter(table, file, request) ? 0 : -ENOENT);
		break;
	default:
		send_result(table, request, -EINVAL);
	}
	/* Repeat, because a grant that downgrades an exclusive lock may unblock more waiters. */
	while (ok && file->held.freed) {
		file->held.freed = false;
		ok = grant_waiters(table, file);
	}
	plock_file_recount_and_prune(table, file);
	return ok;
}

struct lock_walk {
	void (*fn)(const struct dlm_plock_info *request, void *arg);
	void *arg;
};

static void walk_file_locks(const void *node, VISIT which, void *arg)
{
	const struct plock_file *const *file = node;
	const struct lock_walk *walk = arg;

	if (which == postorder || which == leaf)
		lock_set_walk(&(*file)->held, walk->fn, walk->arg);
}

void plock_table_walk(const struct plock_table *table,
		      void (*fn)(const struct dlm_plock_info *request, void *arg), void *arg)
{
	struct lock_walk walk = { .fn = fn, .arg = arg };

	twalk_r(table->files, walk_file_locks, &walk);
}

struct waiter_walk {
	void (*fn)(const struct dlm_plock_info *request,
		   const struct dlm_plock_info *lock, void *arg);
	void *arg;
};

static void walk_file_waiters(const void *node, VISIT which, void *arg)
{
	const struct plock_file *const *file = node;
	const struct waiter_walk *walk = arg;
	const struct waiter *waiter;

	if (which == postorder || which == leaf)
		TAILQ_FOREACH(waiter, &(*file)->waiting, entry)
			walk->fn(&waiter->info,
				 lock_set_find_conflict(&(*file)->held, &waiter->info), walk->arg);
}

void plock_table_walk_waiters(const struct plock_table *table,
			      void (*fn)(const struct dlm_plock_info *request,
					 const struct dlm_plock_info *lock, void *arg),
			      void *arg)
{
	struct waiter_walk walk = { .fn = fn, .arg = arg };

	twalk_r(table->files, walk_file_waiters, &walk);
}

static void plock_file_free(void *node)
{
	struct plock_file *file = node;

	while (!TAILQ_EMPTY(&file->waiting))
		waiter_remove(file, TAILQ_FIRST(&file->waiting));
	lock_set_clear(&file->held);
	free(file);
}

void plock_table_clear(struct plock_table *table)
{
	tdestroy(table->files, plock_file_free);
	table->files = NULL;
	table->nr_held = 0;
}
