// SPDX-License-Identifier: GPL-2.0-only
/*
 * Verification of the order in which a provider delivers agreed messages (safety.rst, G7).
 *
 * The fence list and the groups are replicated state machines, so one message that is lost,
 * repeated or reordered on one member can let two nodes write to the same data. The core therefore
 * does not trust the provider, and appends a trailer (struct vcs_order_stamp) to each message:
 *
 * - The sender's sequence number. The number reveals a duplicate immediately, and reveals a lost or
 *   reordered message when the next message from that sender is delivered.
 * - A digest of the messages that the sender had delivered. The digest reveals that two members
 *   have delivered the messages of different senders in a different order, as soon as one of the
 *   two members sends another message. That is early enough, because every member of a group sends
 *   a message before a recovery starts, and another before it finishes.
 * - The history, a digest of the messages of all earlier views. The history reveals that members
 *   delivered different messages before a view change, for example if only some got a failed
 *   node's last messages. A new member adopts the first nonzero history that it receives.
 *
 * Digests are cumulative. A message may be delayed for so long that the receiver no longer has its
 * own digest for the same position in the message order. The check is then skipped, but a later
 * message still reveals any difference.
 *
 * No locking or allocation.
 */
#include <asm/byteorder.h>
#include <linux/string.h>
#include <vcs_fnv.h>

#include "order.h"

static u32 digest_at_position(const struct vcs_order *order, u32 position)
{
	return order->digests[position % VCS_ORDER_DIGESTS];
}

static u32 digest_add(u32 digest, u32 value)
{
	__le32 wire = cpu_to_le32(value);

	return fnv1a_32(digest, &wire, sizeof(wire));
}

static bool view_has_only_new_members(const struct vcs_view *view)
{
	const struct vcs_member *m;

	vcs_view_for_each(m, view)
		if (m->joined_generation != view->generation)
			return false;
	return true;
}

void vcs_order_apply_view(struct vcs_order *order, const struct vcs_view *view)
{
	u32 history = order->history;

	if (history) /* a known history must never become 0, which means unknown */
		history = digest_add(history, digest_at_position(order, order->position)) ?: 1;
	else if (view_has_only_new_members(view))
		history = FNV32_BASIS;
	memset(order, 0, sizeof(*order));
	order->generation = view->generation;
	order->history = history;
	order->digests[0] = FNV32_BASIS;
}

struct vcs_order_stamp vcs_order_stamp_next_msg(struct vcs_order *order)
{
	return (struct vcs_order_stamp) {
		.generation = cpu_to_le32(order->generation),
		.seq = cpu_to_le32(order->sent++),
		.position = cpu_to_le32(order->position),
		.digest = cpu_to_le32(digest_at_position(order, order->position)),
		.history = cpu_to_le32(order->history),
	};
}

enum vcs_order_verdict vcs_order_check_msg(const struct vcs_order *order, u32 sender,
					   const struct vcs_order_stamp *stamp)
{
	u32 generation = le32_to_cpu(stamp->generation);
	u32 history = le32_to_cpu(stamp->history);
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
	if (history && order->history && history != order->history)
		return VCS_ORDER_HISTORY_DIVERGED;
	if (age < 0 || (age < VCS_ORDER_DIGESTS &&
			le32_to_cpu(stamp->digest) != digest_at_position(order, position)))
		return VCS_ORDER_DIVERGED;
	return VCS_ORDER_NEXT;
}

void vcs_order_record_delivery(struct vcs_order *order, u32 sender,
			       const struct vcs_order_stamp *stamp, const void *body, size_t len)
{
	u32 digest = digest_add(digest_at_position(order, order->position), sender);

	order->digests[++order->position % VCS_ORDER_DIGESTS] = fnv1a_32(digest, body, len);
	order->delivered[sender]++;
	if (!order->history)
		order->history = le32_to_cpu(stamp->history);
}

const char *vcs_order_violation_text(enum vcs_order_verdict verdict)
{
	switch (verdict) {
	case VCS_ORDER_DUPLICATE:
		return "delivered a message twice";
	case VCS_ORDER_GAP:
		return "lost or reordered a message";
	case VCS_ORDER_EARLY:
		return "delivered a message from a future view";
	case VCS_ORDER_DIVERGED:
		return "delivered messages in a different order on two members";
	case VCS_ORDER_HISTORY_DIVERGED:
		return "delivered different messages on two members before a view change";
	default:
		return NULL;
	}
}
