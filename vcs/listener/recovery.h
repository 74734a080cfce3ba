/* SPDX-License-Identifier: GPL-2.0-only */
/* Drives listeners through the phases of a recovery and invokes their callbacks. */
#ifndef _VCS_LISTENER_RECOVERY_H
#define _VCS_LISTENER_RECOVERY_H

#include "state.h"

void vcs_listener_callback_work(struct work_struct *work);
/* Stop the listener and restart it as a new group member, after its client has been replaced. */
void vcs_listener_resync(struct vcs_listener *listener);
bool vcs_listener_has_withdrawn(struct vcs_listener *listener);
/* Cancel a start() that is queued but has not been called yet. */
void vcs_listener_cancel_start_locked(struct vcs_listener_state *st);
/* Queue the listener's ended(), because this node is out of the cluster. */
void vcs_listener_evict_locked(struct vcs_listener_state *st);
void vcs_listener_set_phase_locked(struct vcs_listener_state *st, enum vcs_phase phase);
/* Queue each listener's next callback and send progress reports. */
void vcs_listeners_advance_recovery_locked(struct vcs_cluster *cluster);
void vcs_listeners_timeout_work(struct work_struct *work);

#endif /* _VCS_LISTENER_RECOVERY_H */
