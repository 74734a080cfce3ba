/* SPDX-License-Identifier: GPL-2.0-only */
/* The life of a guard; see guard.c. */
#ifndef RESERVE_CONTEXT_H
#define RESERVE_CONTEXT_H

#include "reserve.h"

/* Ops of the method. */
void reserve_guard_arm(struct vcs_unfence *arming);
void reserve_guard_disarm(struct vcs_unfence *arming, enum vcs_unfence_end how);

#endif
