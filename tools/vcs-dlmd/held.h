/* SPDX-License-Identifier: GPL-2.0-only */
#ifndef DLMD_HELD_H
#define DLMD_HELD_H

#include <linux/dlm_plock.h>
#include <stdbool.h>
#include <stddef.h>

struct lock_set {
	struct held_lock *shared;	/* interval trees */
	struct held_lock *exclusive;
	void *by_owner;			/* tsearch() tree of all locks */
	size_t nr;
	bool freed;			/* a range was unlocked, so recheck the waiters */
};

static inline bool plock_same_owner(const struct dlm_plock_info *a,
				    const struct dlm_plock_info *b)
{
	return a->owner == b->owner && a->nodeid == b->nodeid;
}

const struct dlm_plock_info *lock_set_find_conflict(const struct lock_set *set,
						    const struct dlm_plock_info *request);
const struct dlm_plock_info *lock_set_find_owned(const struct lock_set *set,
						 const struct dlm_plock_info *range);
/* @lock replaces its owner's existing locks in that range. Returns false if out of memory. */
bool lock_set_add(struct lock_set *set, const struct dlm_plock_info *lock);
/* Returns false if there is no memory to split a lock. */
bool lock_set_unlock(struct lock_set *set, const struct dlm_plock_info *range);
void lock_set_for_each(const struct lock_set *set,
		       void (*fn)(const struct dlm_plock_info *lock, void *arg),
		       void *arg);
void lock_set_clear(struct lock_set *set);

#endif
