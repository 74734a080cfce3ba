// SPDX-License-Identifier: GPL-2.0-only
/* Sliding windows for replay protection. */
#include "replay.h"

static bool replay_window_has_seen(const struct cman_sender *sender, u64 age)
{
	return sender->seen[age / 64] & BIT_ULL(age % 64);
}

static void replay_window_advance(struct cman_sender *sender, u64 by)
{
	u32 words = (u32)(by / 64), bits = by % 64;
	int i;

	if (by >= CMAN_REPLAY_BITS) {
		memset(sender->seen, 0, sizeof(sender->seen));
		return;
	}
	for (i = CMAN_REPLAY_BITS / 64 - 1; i >= 0; i--) {
		u64 v = 0;

		if (i >= (int)words)
			v = sender->seen[i - words] << bits;
		if (bits && i > (int)words)
			v |= sender->seen[i - words - 1] >> (64 - bits);
		sender->seen[i] = v;
	}
}

static bool replay_window_accept_seq(struct cman_sender *sender, u64 seq)
{
	u64 age;

	if (seq > sender->top) {
		replay_window_advance(sender, seq - sender->top);
		sender->top = seq;
		sender->seen[0] |= 1;
		return true;
	}
	age = sender->top - seq;
	if (age >= CMAN_REPLAY_BITS || replay_window_has_seen(sender, age))
		return false;
	sender->seen[age / 64] |= BIT_ULL(age % 64);
	return true;
}

static struct cman_sender *replay_find_sender(struct cman_replay *replay, u64 incarnation)
{
	u32 i;

	for (i = 0; i < ARRAY_SIZE(replay->senders); i++)
		if (incarnation && replay->senders[i].incarnation == incarnation)
			return &replay->senders[i];
	return NULL;
}

/*
 * Return true if the packet's transit time exceeds that of the sender's fastest packet by more than
 * @late_ms. Otherwise, update the estimate of the sender's clock offset. The estimate follows clock
 * drift of up to 1 ms per packet; the next probe corrects larger drift.
 */
static bool check_delay_and_update_clock_offset(struct cman_sender *sender, u32 sent_ms, u64 now_ms,
						u32 late_ms)
{
	u32 offset = (u32)now_ms - sent_ms;
	s32 delay = (s32)(offset - sender->clock_offset_ms);

	if (delay > 0 && (u32)delay > late_ms)
		return true;
	if (delay < 0)
		sender->clock_offset_ms = offset;
	else if (delay > 0)
		sender->clock_offset_ms++;
	return false;
}

enum cman_replay_verdict cman_replay_check_and_update(struct cman_replay *replay,
						      const struct cman_outer *outer, u8 type,
						      u64 now_ms, u32 late_ms)
{
	struct cman_sender *sender = replay_find_sender(replay, outer->incarnation);

	if (!sender)
		return CMAN_REPLAY_PROBE;
	if (!replay_window_accept_seq(sender, outer->seq))
		return CMAN_REPLAY_DROP;
	if (cman_msg_is_time_sensitive(type)) {
		/*
		 * Order JOINs separately from HELLOs. A joiner sends a JOIN just before each HELLO.
		 * If the network reordered the two, the JOIN would otherwise be dropped as old, and
		 * the joiner would appear absent.
		 */
		u64 *latest = type == CMAN_MSG_JOIN ? &sender->join_seq : &sender->latest_seq;

		if (outer->seq < *latest)
			return CMAN_REPLAY_DROP;
		if (check_delay_and_update_clock_offset(sender, outer->sent_ms, now_ms, late_ms))
			return CMAN_REPLAY_PROBE;
		*latest = outer->seq;
	}
	sender->last_rx_ms = now_ms;
	return CMAN_REPLAY_ACCEPT;
}

static bool replay_packet_is_timely(const struct cman_sender *sender,
				    const struct cman_outer *outer, u64 now_ms, u32 late_ms)
{
	return (s32)((u32)now_ms - outer->sent_ms - sender->clock_offset_ms) <= (s32)late_ms;
}

bool cman_replay_packet_is_recent(struct cman_replay *replay, const struct cman_outer *outer,
				  u64 now_ms, u32 late_ms)
{
	const struct cman_sender *sender = replay_find_sender(replay, outer->incarnation);

	return sender && sender->top - outer->seq < CMAN_REPLAY_BITS &&
	       replay_packet_is_timely(sender, outer, now_ms, late_ms);
}

static struct cman_sender *replay_new_sender(struct cman_replay *replay, u64 member,
					     u64 incarnation, u64 now_ms)
{
	struct cman_sender *sender;

	if (member && replay->senders[replay->next].incarnation == member)
		replay->next ^= 1;
	sender = &replay->senders[replay->next];
	replay->next ^= 1;
	memset(sender, 0, sizeof(*sender));
	sender->incarnation = incarnation;
	sender->verified_ms = now_ms;
	return sender;
}

u32 cman_replay_add_sender(struct cman_replay *replay, u64 member,
			   const struct cman_outer *outer, u64 now_ms, u32 late_ms)
{
	struct cman_sender *sender = replay_find_sender(replay, outer->incarnation);

	if (!sender)
		sender = replay_new_sender(replay, member, outer->incarnation, now_ms);
	if (!replay_window_accept_seq(sender, outer->seq) || outer->seq < sender->latest_seq)
		return sender - replay->senders;
	sender->last_rx_ms = now_ms;
	/*
	 * A reply that merely confirms the clock offset must not supersede any packet. An attacker
	 * can provoke probes, and could forward their replies over a faster link, so that every
	 * heartbeat on the slower link would be dropped as outdated.
	 */
	if (!sender->latest_seq || !replay_packet_is_timely(sender, outer, now_ms, late_ms)) {
		if (!sender->latest_seq)
			memset(sender->seen, 0xff, sizeof(sender->seen));
		sender->latest_seq = outer->seq;
		sender->join_seq = max_t(u64, sender->join_seq, outer->seq);
		sender->clock_offset_ms = (u32)now_ms - outer->sent_ms;
	}
	return sender - replay->senders;
}

bool cman_replay_is_duplicate_nodeid(const struct cman_replay *replay, u64 now_ms, u32 dead_ms)
{
	const struct cman_sender *a = &replay->senders[0];
	const struct cman_sender *b = &replay->senders[1];

	return a->incarnation && b->incarnation &&
	       now_ms - a->last_rx_ms < dead_ms && now_ms - b->last_rx_ms < dead_ms &&
	       a->last_rx_ms > b->verified_ms + dead_ms &&
	       b->last_rx_ms > a->verified_ms + dead_ms;
}
