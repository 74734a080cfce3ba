/* SPDX-License-Identifier: GPL-2.0-only */
/* Creation and teardown of reservation contexts. */
#ifndef RESERVE_CONTEXT_H
#define RESERVE_CONTEXT_H

#include "reserve.h"

/* Callbacks of struct vcs_fence_method. */
void reserve_unfence(struct vcs_unfence *unfence);
void reserve_update_disks(struct vcs_unfence *unfence);
void reserve_unfence_end(struct vcs_unfence *unfence, enum vcs_unfence_end how);

#endif
