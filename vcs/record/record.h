/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The core's own records: queued in the outbox under cluster.lock, handed to the provider
 * by a work item without it, again after -EAGAIN.
 */
#ifndef _VCS_RECORD_H
#define _VCS_RECORD_H

#include "core/cluster.h"

struct vcs_msg;			/* codec.h */

int vcs_outbox_setup(struct vcs_cluster *cluster);	/* 0 or -ENOMEM */
/* Before the provider's leave: submits nothing any more. Sleeps, no lock held. */
void vcs_outbox_shutdown(struct vcs_cluster *cluster);
/*
 * Queues a record. -ENOMEM, -EAGAIN: vcs_changed_locked() is called once there is room;
 * -EOPNOTSUPP the provider has no records; -ENOTCONN there is no view yet, or no
 * provider any more.
 */
int vcs_outbox_send_locked(struct vcs_cluster *cluster,
			   const struct vcs_msg *msg);
/*
 * A new view: forget what waits; the owners of its content send again. Called before
 * fences and state transfer see the view.
 */
void vcs_outbox_new_view_locked(struct vcs_cluster *cluster);
void vcs_outbox_kick(struct vcs_cluster *cluster);	/* vcs_submit_ready() */

/*
 * Gives a delivered record to its owner. -EPROTO: unknown or malformed;
 * -ENOMEM: not yet.
 */
int vcs_msg_deliver_locked(struct vcs_cluster *cluster, u32 from,
			   const void *data, size_t len);

#endif /* _VCS_RECORD_H */
