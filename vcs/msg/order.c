// SPDX-License-Identifier: GPL-2.0-only
/*
 * Verification of the order in which a provider delivers agreed messages (safety.rst, G7).
 *
 * The fence list and the groups are replicated state machines, so one message that is lost,
 * repeated or reordered on one member can lead to two writers. The core therefore does not trust
 * the provider, and appends a stamp to each message:
 *
 * - The sender's sequence number reveals a duplicate at once, and a gap or a reordering of that
 *   sender's messages before the misplaced message has any effect.
 * - The digest of all messages that the sender has delivered reveals that two members have seen
 *   the messages of different senders in a different order. No member can know this on its own, so
 *   it is detected only with the next message from either of them. A recovery needs a message
 *   from every member of the group before it starts, and another before it finishes.
 * - The final digest of the previous view reveals that the members delivered different messages
 *   before a view change, such as the last messages of a failed node.
 *
 * A digest is cumulative. If a message waited so long that its position is no longer in the
 * history, the comparison is skipped, and a later message still reveals the difference.
 *
 * No locking or allocation.
 */
#include <asm/byteorder.h>
#include <linux/string.h>
#include <vcs_fnv.h>

#include "order.h"

static u32 digest_at(const struct vcs_order *order, u32 position)
{
	return order->digests[position % VCS_ORDER_HISTORY];
}

void vcs_order_new_view(struct vcs_order *order, u32 generation)
{
	/* Set a bit, because 0 means that there was no previous view. */
	u32 prev_digest = order->generation ? digest_at(order, order->position) | 1 : 0;

	memset(order, 0, sizeof(*order));
	order->generation = generation;
	order->prev_digest = prev_digest;
	order->digests[0] = FNV32_BASIS;
}

struct vcs_order_stamp vcs_order_next_stamp(struct vcs_order *order)
{
	return (struct vcs_order_stamp) {
		.generation = cpu_to_le32(order->generation),
		.seq = cpu_to_le32(order->sent++),
		.position = cpu_to_le32(order->position),
		.digest = cpu_to_le32(digest_at(order, order->position)),
		.prev_digest = cpu_to_le32(order->prev_digest),
	};
}

enum vcs_order_verdict vcs_order_check(const struct vcs_order *order, u32 sender,
				       const struct vcs_order_stamp *stamp)
{
	u32 generation = le32_to_cpu(stamp->generation);
	u32 prev_digest = le32_to_cpu(stamp->prev_digest);
	u32 position = le32_to_cpu(stamp->position);
	/* The counters may wrap around in a long-lived view, so only differences are meaningful. */
	s32 skipped = le32_to_cpu(stamp->seq) - order->delivered[sender];
	s32 age = order->position - position;

	if (generation < order->generation)
		return VCS_ORDER_STALE;
	if (generation > order->generation)
		return VCS_ORDER_EARLY;
	if (skipped)
		return skipped < 0 ? VCS_ORDER_DUPLICATE : VCS_ORDER_GAP;
	if (prev_digest && order->prev_digest && prev_digest != order->prev_digest)
		return VCS_ORDER_PREV_DIVERGED;
	if (age < 0 ||
	    (age < VCS_ORDER_HISTORY && le32_to_cpu(stamp->digest) != digest_at(order, position)))
		return VCS_ORDER_DIVERGED;
	return VCS_ORDER_NEXT;
}

void vcs_order_advance(struct vcs_order *order, u32 sender, const void *data, size_t len)
{
	__le32 wire_sender = cpu_to_le32(sender);
	u32 digest = digest_at(order, order->position);

	digest = fnv1a_32(digest, &wire_sender, sizeof(wire_sender));
	order->digests[++order->position % VCS_ORDER_HISTORY] = fnv1a_32(digest, data, len);
	order->delivered[sender]++;
}

const char *vcs_order_violation_text(enum vcs_order_verdict verdict)
{
	switch (verdict) {
	case VCS_ORDER_DUPLICATE:
		return "delivered a message twice";
	case VCS_ORDER_GAP:
		return "lost or reordered a message";
	case VCS_ORDER_EARLY:
		return "delivered a message before its view";
	case VCS_ORDER_DIVERGED:
		return "delivered messages in a different order on two members";
	case VCS_ORDER_PREV_DIVERGED:
		return "delivered different messages on two members before a view change";
	default:
		return NULL;
	}
}
