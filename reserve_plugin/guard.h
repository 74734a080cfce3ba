/* SPDX-License-Identifier: GPL-2.0-only */
/* The life of a guard; see guard.c. */
#ifndef RESERVE_GUARD_H
#define RESERVE_GUARD_H

#include "reserve.h"

/* Ops of the method. */
void reserve_guard_arm(struct vcs_unfence *arming);
void reserve_guard_disarm(struct vcs_unfence *arming, enum vcs_unfence_end how);

/* Without reserve_lock. */
void reserve_guard_put(struct reserve_guard *guard);
/* A path has got the key: tells the switch if that was the last disk. */
void reserve_guard_armed_locked(struct reserve_guard *guard);
/* Now and then: tells the switch what is wrong, and searches for missing paths. */
void reserve_guard_look_locked(struct reserve_guard *guard);
/* A device has appeared. */
void reserve_guards_search(void);
void reserve_guards_stop(void);

#endif
