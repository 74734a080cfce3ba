/* SPDX-License-Identifier: GPL-2.0-only */
/* Verification of the order in which a provider delivers agreed messages; see order.c. */
#ifndef _VCS_MSG_ORDER_H
#define _VCS_MSG_ORDER_H

#include <linux/vcs_provider.h>

/* Number of digests that are kept. Must be a power of two, because positions wrap around. */
#define VCS_ORDER_DIGESTS	2048

/* The trailer of every agreed message. Its layout is the same in all wire formats. */
struct vcs_order_stamp {
	__le32 generation;	/* generation of the view in which the message was sent */
	__le32 seq;		/* number of messages that the sender had sent in that view */
	__le32 position;	/* number of messages that the sender had delivered in that view */
	__le32 digest;		/* digest of the messages counted in @position */
	/* Digest of all messages of all earlier views, or 0 if the sender does not know it. */
	__le32 history;
} __packed;

/*
 * Counters and digests of the messages that this node has sent and delivered. Except for @history,
 * all fields refer to the current view. The structure is zeroed before the first view.
 */
struct vcs_order {
	u32 generation;
	u32 sent;
	u32 position;
	/* Digest of all messages of earlier views, or 0 if this node does not know it yet. */
	u32 history;
	/* Ring buffer of digests. The digest after N deliveries is at N % VCS_ORDER_DIGESTS. */
	u32 digests[VCS_ORDER_DIGESTS];
	/* number of messages delivered from each sender, indexed like view->members */
	u32 delivered[VCS_MEMBERS_MAX];
};

enum vcs_order_verdict {
	VCS_ORDER_NEXT,		/* the message may be delivered */
	/* The message was sent in an earlier view, so all members ignore it. */
	VCS_ORDER_STALE,
	/* The remaining values mean that the provider has violated the agreed order: */
	VCS_ORDER_DUPLICATE,
	VCS_ORDER_GAP,
	VCS_ORDER_EARLY,
	VCS_ORDER_DIVERGED,
	VCS_ORDER_HISTORY_DIVERGED,
};

void vcs_order_apply_view(struct vcs_order *order, const struct vcs_view *view);
/*
 * Return the trailer for the next outgoing message. This consumes a sequence number, so the caller
 * must then send the message.
 */
struct vcs_order_stamp vcs_order_stamp_next_msg(struct vcs_order *order);
/*
 * Check that a message with @stamp is the next one expected from @sender, which is an index into
 * view->members.
 */
enum vcs_order_verdict vcs_order_check_msg(const struct vcs_order *order, u32 sender,
					   const struct vcs_order_stamp *stamp);
/* Record the delivery of a message for which vcs_order_check_msg() returned VCS_ORDER_NEXT. */
void vcs_order_record_delivery(struct vcs_order *order, u32 sender,
			       const struct vcs_order_stamp *stamp, const void *body, size_t len);
/* Return a description of the violation, or NULL if @verdict is not a violation. */
const char *vcs_order_violation_text(enum vcs_order_verdict verdict);

#endif /* _VCS_MSG_ORDER_H */
