/* SPDX-License-Identifier: GPL-2.0-only */
/* Sending and receiving the core's agreed messages, and state transfer to new members. */
#ifndef _VCS_RECORD_H
#define _VCS_RECORD_H

#include "core/cluster.h"

struct vcs_msg;

int vcs_outbox_setup(struct vcs_cluster *cluster);
/* Stop submitting messages. Call before the provider's leave(), with no lock held. May sleep. */
void vcs_outbox_shutdown(struct vcs_cluster *cluster);
/*
 * Queue a message. Returns 0, or -ENOMEM or -EAGAIN (vcs_changed_locked() is called when a retry
 * may succeed), -EOPNOTSUPP if the provider lacks agreed messages, or -ENOTCONN if there is no view
 * yet or the provider is gone.
 */
int vcs_outbox_send_locked(struct vcs_cluster *cluster,
			   const struct vcs_msg *msg);
/* Discard all queued messages. Call before passing the view to fencing and state transfer. */
void vcs_outbox_new_view_locked(struct vcs_cluster *cluster);
void vcs_outbox_kick(struct vcs_cluster *cluster);	/* for vcs_submit_ready() */

/* Decode and dispatch a message. Returns 0, -EPROTO if it is malformed, or -ENOMEM (retry). */
int vcs_msg_deliver_locked(struct vcs_cluster *cluster, u32 from,
			   const void *data, size_t len);

#endif /* _VCS_RECORD_H */
