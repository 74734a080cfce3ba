/* SPDX-License-Identifier: GPL-2.0-only */
/* Callbacks that take too long. */
#ifndef _VCS_OVERDUE_H
#define _VCS_OVERDUE_H

#include "registered.h"

/* Is it in a phase in which it, or a member that it waits for, can be overdue? */
bool listener_can_time_out_locked(const struct vcs_listener_state *st);
void vcs_listeners_timeout_work(struct work_struct *work);
/* A listener is in a phase that can be overdue. */
void timeout_schedule_locked(struct vcs_cluster *cluster);

#endif /* _VCS_OVERDUE_H */
