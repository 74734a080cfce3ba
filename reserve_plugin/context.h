/* SPDX-License-Identifier: GPL-2.0-only */
/* The life of a guard; see guard.c. */
#ifndef RESERVE_CONTEXT_H
#define RESERVE_CONTEXT_H

#include "reserve.h"

/* Ops of the method. */
void reserve_unfence(struct vcs_unfence *unfence);
void reserve_unfence_end(struct vcs_unfence *unfence, enum vcs_unfence_end how);

#endif
