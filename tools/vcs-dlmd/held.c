// SPDX-License-Identifier: GPL-2.0-only
/*
 * The granted locks of one file. Locks of the same owner never overlap, so a tsearch() tree finds a
 * lock by its owner and any of its bytes. Shared locks of different owners do overlap, so each lock
 * is also in an interval tree, which is balanced by random priorities (a treap).
 */
#include <search.h>
#include <stdint.h>
#include <stdlib.h>
#include "held.h"

struct held_lock {
	struct dlm_plock_info info;	/* must be first: tsearch() keys have this type */
	struct held_lock *left;		/* locks that start earlier */
	struct held_lock *right;
	uint32_t priority;		/* at least that of either child */
	bool multiple_owners;		/* in this subtree */
	uint64_t max_end;		/* last locked byte in this subtree */
};

static bool tree_is_before(const struct held_lock *a, const struct held_lock *b)
{
	if (a->info.start != b->info.start)
		return a->info.start < b->info.start;
	return (uintptr_t)a < (uintptr_t)b;
}

static bool tree_has_only_owner(const struct held_lock *tree,
				const struct dlm_plock_info *owner)
{
	return !tree || (!tree->multiple_owners && plock_same_owner(&tree->info, owner));
}

/* Recompute the subtree summary of @lock after its children have changed. */
static struct held_lock *tree_update(struct held_lock *lock)
{
	lock->max_end = lock->info.end;
	if (lock->left && lock->left->max_end > lock->max_end)
		lock->max_end = lock->left->max_end;
	if (lock->right && lock->right->max_end > lock->max_end)
		lock->max_end = lock->right->max_end;
	lock->multiple_owners = !tree_has_only_owner(lock->left, &lock->info) ||
				!tree_has_only_owner(lock->right, &lock->info);
	return lock;
}

static void tree_split(struct held_lock *tree, const struct held_lock *at,
		       struct held_lock **before, struct held_lock **after)
{
	if (!tree) {
		*before = NULL;
		*after = NULL;
	} else if (tree_is_before(tree, at)) {
		tree_split(tree->right, at, &tree->right, after);
		*before = tree_update(tree);
	} else {
		tree_split(tree->left, at, before, &tree->left);
		*after = tree_update(tree);
	}
}

/* Every lock in @left must sort before every lock in @right. */
static struct held_lock *tree_join(struct held_lock *left, struct held_lock *right)
{
	if (!left || !right)
		return left ? left : right;
	if (left->priority > right->priority) {
		left->right = tree_join(left->right, right);
		return tree_update(left);
	}
	right->left = tree_join(left, right->left);
	return tree_update(right);
}

static struct held_lock *tree_insert(struct held_lock *tree, struct held_lock *lock)
{
	struct held_lock *before, *after;

	tree_split(tree, lock, &before, &after);
	return tree_join(tree_join(before, tree_update(lock)), after);
}

static struct held_lock *tree_remove(struct held_lock *tree,
				     const struct held_lock *lock)
{
	if (tree == lock)
		return tree_join(tree->left, tree->right);
	if (tree_is_before(lock, tree))
		tree->left = tree_remove(tree->left, lock);
	else
		tree->right = tree_remove(tree->right, lock);
	return tree_update(tree);
}

/* Find a lock of another owner that overlaps @request. */
static const struct dlm_plock_info *tree_find_conflict(const struct held_lock *tree,
						       const struct dlm_plock_info *request)
{
	const struct dlm_plock_info *found;

	if (!tree || tree->max_end < request->start || tree_has_only_owner(tree, request))
		return NULL;
	found = tree_find_conflict(tree->left, request);
	if (found || request->end < tree->info.start)
		return found;
	if (request->start <= tree->info.end &&
	    !plock_same_owner(&tree->info, request))
		return &tree->info;
	return tree_find_conflict(tree->right, request);
}

static struct held_lock **lock_set_tree(struct lock_set *set,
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

static bool lock_set_link(struct lock_set *set, const struct dlm_plock_info *info,
			  uint64_t start, uint64_t end)
{
	struct held_lock **tree = lock_set_tree(set, info);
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

static void lock_set_unlink(struct lock_set *set, struct held_lock *lock)
{
	struct held_lock **tree = lock_set_tree(set, &lock->info);

	tdelete(lock, &set->by_owner, lock_compare);
	*tree = tree_remove(*tree, lock);
	set->nr--;
	free(lock);
}

const struct dlm_plock_info *lock_set_find_conflict(const struct lock_set *set,
						    const struct dlm_plock_info *request)
{
	const struct dlm_plock_info *found = tree_find_conflict(set->exclusive, request);

	return found || !request->ex ? found : tree_find_conflict(set->shared, request);
}

const struct dlm_plock_info *lock_set_find_owned(const struct lock_set *set,
						 const struct dlm_plock_info *range)
{
	struct held_lock **found = tfind(range, &set->by_owner, lock_compare);

	return found ? &(*found)->info : NULL;
}

bool lock_set_unlock(struct lock_set *set, const struct dlm_plock_info *range)
{
	struct held_lock **found;

	while ((found = tfind(range, &set->by_owner, lock_compare))) {
		struct dlm_plock_info info = (*found)->info;

		lock_set_unlink(set, *found);
		set->freed = true;
		if (info.start < range->start &&
		    !lock_set_link(set, &info, info.start, range->start - 1))
			return false;
		if (range->end < info.end &&
		    !lock_set_link(set, &info, range->end + 1, info.end))
			return false;
	}
	return true;
}

/* As the kernel does, merge an adjacent lock of the same owner and mode at @byte into @lock. */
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
	lock_set_unlink(set, *found);
}

bool lock_set_add(struct lock_set *set, const struct dlm_plock_info *lock)
{
	struct dlm_plock_info merged = *lock;

	if (!lock_set_unlock(set, lock))
		return false;
	if (lock->start)
		lock_set_coalesce(set, &merged, lock->start - 1);
	if (lock->end < UINT64_MAX)
		lock_set_coalesce(set, &merged, lock->end + 1);
	return lock_set_link(set, lock, merged.start, merged.end);
}

static void tree_for_each(const struct held_lock *tree,
			  void (*fn)(const struct dlm_plock_info *lock, void *arg),
			  void *arg)
{
	if (!tree)
		return;
	tree_for_each(tree->left, fn, arg);
	fn(&tree->info, arg);
	tree_for_each(tree->right, fn, arg);
}

void lock_set_for_each(const struct lock_set *set,
		       void (*fn)(const struct dlm_plock_info *lock, void *arg),
		       void *arg)
{
	tree_for_each(set->shared, fn, arg);
	tree_for_each(set->exclusive, fn, arg);
}

void lock_set_clear(struct lock_set *set)
{
	tdestroy(set->by_owner, free);
	*set = (struct lock_set){ 0 };
}
