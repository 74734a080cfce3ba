// SPDX-License-Identifier: GPL-2.0-only
/*
 * The network: loss, duplication, delay, reordering, links cut in one or both directions, and an
 * attacker who replays captured packets much later. Half of the seeds enable the replay protection
 * of vcs_cman, and only those seeds have the attacker. A wide message travels as chunks, each of
 * which has a fate of its own.
 */
#include <stdlib.h>
#include "sim.h"

static u8 *copy_data(const u8 *data, size_t len)
{
	u8 *p = malloc(len);

	if (!p)
		abort();
	memcpy(p, data, len);
	return p;
}

static void schedule_packet(struct sim *sim, const struct sim_packet *packet, u64 at)
{
	struct sim_event *event = sim_schedule_event(sim, SIM_PACKET, at);

	event->node = packet->to;
	event->from = packet->from;
	event->incarnation = packet->incarnation;
	event->a = packet->seq;
	event->b = packet->sent;
	event->len = packet->len;
	event->data = copy_data(packet->data, packet->len);
}

static u64 random_packet_delay(struct sim *sim, u32 from)
{
	u64 ms = sim->slow[from] + sim_random_below(sim, sim->delay_max + 1);

	if (sim_chance(sim, sim->reorder))
		ms += sim_random_below(sim, 300);
	return ms;
}

static void capture_packet(struct sim *sim, const struct sim_packet *packet)
{
	struct sim_packet *past;

	if (!sim->use_replay || sim->healed || !sim_chance(sim, 20))
		return;
	past = &sim->past[sim->nr_past++ % SIM_PAST];
	free(past->data);
	*past = *packet;
	past->data = copy_data(packet->data, packet->len);
}

void sim_transmit(struct sim *sim, struct sim_inc *from, u64 dst, const u8 *data, size_t len)
{
	struct sim_packet packet = {
		.from = from->node,
		.incarnation = from->incarnation,
		.seq = ++from->seq,
		.sent = sim->now,
		.len = (u32)len,
		.data = (u8 *)data,
	};
	u32 to, dup_ms;

	sim_adversary_inspect_msg(sim, from->node, data, len);
	for (to = 0; to < sim->n; to++) {
		if (!(dst & BIT_ULL(to)))
			continue;
		packet.to = to;
		if (sim->cut[from->node][to] || sim_chance(sim, sim->loss)) {
			capture_packet(sim, &packet);
			continue;
		}
		schedule_packet(sim, &packet, sim->now + random_packet_delay(sim, from->node));
		if (sim_chance(sim, sim->dup))
			schedule_packet(sim, &packet,
					sim->now + random_packet_delay(sim, from->node));
		dup_ms = sim_duplicate_delay_ms(sim, data[0]);
		if (dup_ms)
			schedule_packet(sim, &packet, sim->now + dup_ms);
		capture_packet(sim, &packet);
	}
}

void sim_transmit_chunks(struct sim *sim, struct sim_inc *from, u64 dst,
			 const struct cman_action *action)
{
	const u8 *data = action->send.data;
	size_t len = action->send.len;
	bool large = action->send.large_packets;
	u64 digest = sim_digest_bytes(data, len);
	u8 chunk[CMAN_LARGE_PACKET_MAX];
	u32 nr;

	model_cover("wide SUBMIT", data[0] == CMAN_MSG_SUBMIT);
	model_cover("wide ACCEPT", data[0] == CMAN_MSG_ACCEPT && large);
	model_cover("wide ACCEPT resent", data[0] == CMAN_MSG_ACCEPT && !large);
	model_cover("wide batch in a PROMISE", data[0] == CMAN_MSG_PROMISE);
	model_cover("wide batch for a lagging member", data[0] == CMAN_MSG_DECIDE);
	model_cover("large packet exceeds the MTU", large && (dst & sim->small_mtu));
	sim_adversary_inspect_msg(sim, from->node, data, len);
	for (nr = 0; nr < cman_chunk_count(len, large); nr++)
		sim_transmit(sim, from, large ? dst & ~sim->small_mtu : dst, chunk,
			     cman_chunk_build(data, len, digest, large, nr, chunk));
}

/* Call just before @node crashes. A second copy arrives when the node may be a member again. */
void sim_send_death_notice(struct sim *sim, u32 node, u64 dst)
{
	struct sim_inc *inc = sim_current_incarnation(sim, node);
	u8 notice = CMAN_CTL_DEATH_NOTICE;
	u32 slow = sim->slow[node];

	if (!inc || sim->daemon)
		return;
	dst &= ~BIT_ULL(node);
	sim_transmit(sim, inc, dst, &notice, sizeof(notice));
	sim->slow[node] += 1000 + sim_random_below(sim, 10000);
	sim_transmit(sim, inc, dst, &notice, sizeof(notice));
	sim->slow[node] = slow;
}

/* As in vcs_cman, a death notice bypasses the replay check. */
static void receive_death_notice(struct sim *sim, struct sim_inc *inc,
				 const struct sim_event *event)
{
	struct cman_event in = { .type = CMAN_EV_DEATH_NOTICE };
	u64 member;

	in.death.nodeid = sim->config.nodes.node[event->from].nodeid;
	in.death.incarnation = event->incarnation;
	member = cman_member_incarnation(inc->sm, in.death.nodeid);
	model_cover("death notice", member == event->incarnation);
	model_cover("death notice while a successor is a member",
		    member && member != event->incarnation);
	sim_feed_event(sim, inc, &in);
}

/*
 * Applies the replay check of vcs_cman. Where the module would probe the sender, the simulator
 * assumes that the probe was answered. The protocol therefore sees some replayed packets that the
 * module would drop, and must tolerate them.
 */
static bool passes_replay_check(const struct sim *sim, struct sim_inc *inc,
				const struct sim_event *event)
{
	struct cman_replay *replay = &inc->replay[event->from];
	u32 nodeid = sim->config.nodes.node[event->from].nodeid;
	u32 late_ms = cman_config_failure_timeout_ms(&inc->sm->config) / 2;
	u8 type = event->data[0];
	struct cman_outer outer = {
		.incarnation = event->incarnation,
		.seq = event->a,
		.sent_ms = (u32)event->b,
	};
	enum cman_replay_verdict verdict;

	verdict = cman_replay_check_and_update(replay, &outer, type, sim->now, late_ms);
	if (verdict == CMAN_REPLAY_PROBE) {
		outer.seq--;
		cman_replay_add_sender(replay,
				       cman_member_incarnation(inc->sm, nodeid),
				       &outer, sim->now, late_ms);
		outer.seq++;
		verdict = cman_replay_check_and_update(replay, &outer, type, sim->now, late_ms);
	}
	return verdict == CMAN_REPLAY_ACCEPT;
}

void sim_receive(struct sim *sim, const struct sim_event *event)
{
	struct sim_inc *inc = sim_current_incarnation(sim, event->node);
	struct cman_event in = { .type = CMAN_EV_PACKET };

	if (!inc)
		return;
	if (inc->paused_until > sim->now) {
		/* Some packets are queued during the pause, and the rest are lost. */
		if (sim_chance(sim, 200)) {
			struct sim_packet packet = {
				.from = event->from,
				.to = event->node,
				.incarnation = event->incarnation,
				.seq = event->a,
				.sent = event->b,
				.len = event->len,
				.data = event->data,
			};

			schedule_packet(sim, &packet, inc->paused_until);
		}
		return;
	}
	if (event->len == 1 && event->data[0] == CMAN_CTL_DEATH_NOTICE) {
		receive_death_notice(sim, inc, event);
		return;
	}
	if (sim_recv_removal_notice(sim, inc, event))
		return;
	in.packet.nodeid = sim->config.nodes.node[event->from].nodeid;
	in.packet.incarnation = event->incarnation;
	in.packet.data = event->data;
	in.packet.len = event->len;
	if (sim->use_replay && !passes_replay_check(sim, inc, event))
		return;
	if (event->data[0] == CMAN_CTL_CHUNK && inc->reassembly) {
		in.packet.data = cman_chunk_reassemble(&inc->reassembly[event->from],
						       event->incarnation, event->data, event->len,
						       &in.packet.len);
		if (!in.packet.data)
			return;
	}
	sim_feed_event(sim, inc, &in);
	sim_reply_to_unknown_node(sim, inc, event);
}

/* Replay a few captured packets, some of them to a different destination. */
void sim_replay_captured(struct sim *sim)
{
	u32 max = sim->nr_past < SIM_PAST ? sim->nr_past : SIM_PAST, i;
	struct sim_packet packet;

	for (i = 0; i < 8 && max; i++) {
		packet = sim->past[sim_random_below(sim, max)];
		if (sim_chance(sim, 500))
			packet.to = sim_random_below(sim, sim->n);
		schedule_packet(sim, &packet, sim->now + sim_random_below(sim, 50));
	}
	model_cover("packet replayed", i);
}
