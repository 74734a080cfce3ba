/* SPDX-License-Identifier: GPL-2.0-only */
/* How a listener is led through stop, gates, start, done and finish. */
#ifndef _VCS_PHASE_H
#define _VCS_PHASE_H

#include "registered.h"

/* Makes the callbacks of one listener. */
void vcs_listener_work(struct vcs_callback_work *work);
/* Another program stands for it: it is told to stop, and then of a new round. */
void vcs_listener_resync(struct vcs_listener *listener);
/* For people: what its program waits for; "": nothing. */
void vcs_listener_set_client_wait(struct vcs_listener *listener,
				  const char *wait_cond);
/* Takes back a start that has not begun. */
void vcs_listener_cancel_start_locked(struct vcs_listener_state *st);
/* The last callback of this listener. */
void vcs_listener_end_locked(struct vcs_listener_state *st);
void vcs_listener_set_phase_locked(struct vcs_listener_state *st,
				   enum vcs_phase phase);
/* Compares each listener with its group. */
void vcs_listeners_recovery_work(struct work_struct *work);

#endif /* _VCS_PHASE_H */
