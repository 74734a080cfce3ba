/* SPDX-License-Identifier: GPL-2.0-only */
#ifndef _VCS_OVERDUE_H
#define _VCS_OVERDUE_H

#include "registered.h"

bool listener_can_time_out_locked(const struct vcs_listener_state *st);
void vcs_listeners_timeout_work(struct work_struct *work);
void timeout_schedule_locked(struct vcs_cluster *cluster);

#endif /* _VCS_OVERDUE_H */
