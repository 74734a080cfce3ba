/* SPDX-License-Identifier: GPL-2.0-only */
/* Sending and receiving the core's agreed messages, and state transfer to new members. */
#ifndef _VCS_MSG_H
#define _VCS_MSG_H

#include "core/cluster.h"
#include "order.h"

struct vcs_msg;

/* Maximum length of an encoded message, excluding the struct vcs_order_stamp appended to it. */
#define VCS_MSG_BODY_MAX	(VCS_MSG_MAX - sizeof(struct vcs_order_stamp))

int vcs_outbox_setup(struct vcs_cluster *cluster);
/* Stop submitting messages. Call before the provider's leave(), with no lock held. May sleep. */
void vcs_outbox_shutdown(struct vcs_cluster *cluster);
/*
 * Queue a message. Returns 0, -EOPNOTSUPP if the provider does not support agreed messages,
 * -ENOTCONN if there is no view yet or the provider is gone or faulty, or -ENOMEM or -EAGAIN on a
 * temporary failure. After a temporary failure, vcs_subsys_notify_change_locked() is called when a
 * retry may succeed.
 */
int vcs_outbox_queue_locked(struct vcs_cluster *cluster, const struct vcs_msg *msg);
/* Empty the outbox. Call before the fencing and state transfer code sees a new view. */
void vcs_outbox_apply_view_locked(struct vcs_cluster *cluster);
void vcs_outbox_kick(struct vcs_cluster *cluster);	/* resume submitting queued messages */
/* Return another member that has not shown in this view that it supports @format, or 0. */
u32 vcs_member_without_format_locked(struct vcs_cluster *cluster, u8 format);

/*
 * Decode and dispatch a message from the member @from. Returns 0, -EPROTO if the message is
 * malformed, or -ENOMEM (retry). If the provider has violated the agreed order, this node evicts
 * itself.
 */
int vcs_msg_deliver_locked(struct vcs_cluster *cluster, u32 from,
			   const void *data, size_t len);

/* Message handlers of a subsystem with replicated state. All callbacks run under cluster.lock. */
struct vcs_msg_handler {
	u64 types;			/* mask of BIT_ULL(enum vcs_msg_type) */
	/*
	 * Apply a message other than a state transfer (SYNC) message. On -ENOMEM, change nothing:
	 * the message is redelivered.
	 */
	int (*deliver_locked)(struct vcs_cluster *cluster, u32 from,
			      const struct vcs_msg *msg);
	/* Called after every non-SYNC message, including those of other handlers. */
	void (*post_deliver_locked)(struct vcs_cluster *cluster);
	/*
	 * Queue the replicated state as SYNC messages, starting at *@cursor, and advance *@cursor.
	 * Return 0 when done. After an error, the callback is called again later.
	 */
	int (*sync_send_locked)(struct vcs_cluster *cluster, u64 generation, u32 *cursor);
	/* Apply a state transfer (SYNC) message. Called only on a member that lacks the state. */
	void (*sync_apply_locked)(struct vcs_cluster *cluster, const struct vcs_msg *msg);
	/* Record that the replicated state is incomplete. */
	void (*set_incomplete_locked)(struct vcs_cluster *cluster, const char *reason);
	bool (*is_incomplete_locked)(struct vcs_cluster *cluster);
};

/*
 * Register @handler, after vcs_state_sync_setup() and before @cluster is published. State is
 * transferred in the order of registration.
 */
void vcs_msg_register_handler(struct vcs_cluster *cluster,
			      const struct vcs_msg_handler *handler);

int vcs_state_sync_setup(struct vcs_cluster *cluster);
/*
 * Start a state transfer if view @new needs one. Call after vcs_outbox_apply_view_locked(), and
 * after the handlers have processed the view.
 */
void vcs_sync_apply_view_locked(struct vcs_cluster *cluster, const struct vcs_view *new);
/* Call the handler for @msg, unless the message must be ignored. Returns 0 or -ENOMEM. */
int vcs_msg_dispatch_locked(struct vcs_cluster *cluster, u32 from,
			    const struct vcs_msg *msg);

/*
 * True if this node has the fence list and the groups, even if other members do not yet. Like
 * vcs_sync_is_done_locked(), returns false once the provider has violated the agreed order.
 */
bool vcs_has_replicated_state_locked(struct vcs_cluster *cluster);
/*
 * True if all members have the replicated state; no listener starts until then. If the provider
 * does not support agreed messages, this is true as soon as there is a view.
 */
bool vcs_sync_is_done_locked(struct vcs_cluster *cluster);
/* True if this node must not leave yet, because a state transfer to new members is in progress. */
bool vcs_state_sync_blocks_leave_locked(struct vcs_cluster *cluster);

#endif /* _VCS_MSG_H */
