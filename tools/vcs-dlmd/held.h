/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The POSIX locks that are held on one file. Nothing here looks at all of them, but lock_set_for_each().
 */
#ifndef DLMD_HELD_H
#define DLMD_HELD_H

#include <linux/dlm_plock.h>
#include <stdbool.h>
#include <stddef.h>

struct lock_set {
	struct held_lock *shared;	/* trees, by the first byte */
	struct held_lock *exclusive;
	void *by_owner;			/* all of them, of tsearch() */
	size_t nr;
	bool freed;			/* set when an owner holds less than before */
};

static inline bool plock_same_owner(const struct dlm_plock_info *a,
				    const struct dlm_plock_info *b)
{
	return a->owner == b->owner && a->nodeid == b->nodeid;
}

/* What keeps @request from being granted; NULL: nothing. */
const struct dlm_plock_info *lock_set_find_conflict(const struct lock_set *set,
						    const struct dlm_plock_info *request);
/* One of the locks that the owner of @range holds there; NULL: none. */
const struct dlm_plock_info *lock_set_find_owned(const struct lock_set *set,
						 const struct dlm_plock_info *range);
/* @lock takes the place of what its owner had there. False: no memory. */
bool lock_set_add(struct lock_set *set, const struct dlm_plock_info *lock);
/* The owner of @range holds nothing there any longer. False: no memory. */
bool lock_set_unlock(struct lock_set *set, const struct dlm_plock_info *range);
void lock_set_for_each(const struct lock_set *set,
		       void (*fn)(const struct dlm_plock_info *lock, void *arg),
		       void *arg);
void lock_set_clear(struct lock_set *set);

#endif
