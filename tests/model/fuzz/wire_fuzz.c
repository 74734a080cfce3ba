// SPDX-License-Identifier: GPL-2.0-only
/*
 * A libFuzzer harness for network input. The first byte selects the target: one of the decoders, a
 * discovering node, or a member of a two-member cluster. For the two node targets, the input is a
 * sequence of framed packets. On exit, the harness prints how many inputs each target received and
 * accepted.
 */
#include <stdio.h>
#include <stdlib.h>
#include "members.h"
#include "sm.h"
#include "wire.h"

#define TICK_MS		100
#define FORMED_MS	3000

static const u8 cluster = 7;

enum target { MESSAGES, VALUES, DISCOVERING, MEMBER, NR_TARGETS };

static unsigned long inputs[NR_TARGETS], accepted[NR_TARGETS];

/* Feeds @data to fragment and chunk reassembly, whose state persists from one input to the next. */
static void fuzz_fragment(const u8 *data, size_t len)
{
	static struct cman_reassembly reassembly;
	struct cman_outer outer = { .incarnation = 1, .seq = len % 32 + 1 };
	size_t msg_len = 0, sum = 0;
	const u8 *message = cman_frag_reassemble(&reassembly, &outer, data, len, &msg_len);

	while (message && msg_len--)
		sum += message[msg_len];
	message = cman_chunk_reassemble(&reassembly, 1, data, len, &msg_len);
	while (message && msg_len--)
		sum += message[msg_len];
	if (sum > 255 * (CMAN_MSG_MAX + CMAN_WIDE_MSG_MAX))
		abort();
}

/* A decoded message must encode to the same bytes. */
static void fuzz_message(const u8 *data, size_t len)
{
	static u8 buf[CMAN_WIDE_MSG_MAX + 256];
	struct cman_outer outer;
	struct cman_ctl ctl;
	struct cman_msg msg;
	size_t encoded;

	cman_packet_header_decode(&outer, cluster, data, len);
	cman_control_msg_decode(&ctl, data, len);
	fuzz_fragment(data, len);
	if (cman_msg_decode(&msg, data, len))
		return;
	encoded = cman_msg_encode(&msg, buf, sizeof(buf));
	/* A HELLO may have trailing bytes. */
	if (encoded > len || memcmp(buf, data, encoded) ||
	    (encoded < len && msg.type != CMAN_MSG_HELLO))
		abort();
	accepted[MESSAGES]++;
}

static void fuzz_paxos_value(const u8 *data, size_t len)
{
	static struct cman_state state;
	static u8 buf[2 * CMAN_VALUE_MAX];
	struct cman_agreed_msg agreed;
	size_t pos = 0, sum = 0;

	if (!cman_view_decode(&state, data, len)) {
		if (cman_view_encode(&state, buf, sizeof(buf)) != len || memcmp(buf, data, len))
			abort();
		accepted[VALUES]++;
	}
	if (cman_batch_check(data, len, CMAN_WIDE_BATCH_MAX))
		return;
	while (cman_batch_next(data, len, &pos, &agreed))
		sum += agreed.data[agreed.len - 1];
	if (pos != len || sum > 255 * CMAN_WIDE_BATCH_MAX_MSGS)
		abort();
	accepted[VALUES]++;
}

static struct cman_actions actions;

static enum cman_drop sm_step(struct cman_sm *sm, struct cman_event *event)
{
	/* Keep the cluster UUID predictable, because seeds.c relies on it. */
	event->random = event->now_ms <= FORMED_MS ? 0 :
			event->now_ms * 0x9e3779b97f4a7c15ULL;
	cman_sm_step(sm, event, &actions);
	if (actions.overflow)
		abort();
	return actions.drop;
}

/* Starts node 1 of three. If @as_member is set, the node gets three votes and forms a cluster. */
static void sm_start(struct cman_sm *sm, struct cman_config *config, bool as_member)
{
	struct vcs_join_info info = { .load_id = 1, .drained = 1 };
	struct vcs_uuid uuid = { .id = { 1 } };
	struct cman_event tick = { .type = CMAN_EV_TICK };

	*config = (struct cman_config){
		.nodeid = 1, .heartbeat_ms = TICK_MS,
		.dead_threshold = 10, .stall_ms = 1000, .formation_wait_ms = 2000,
		.wide_batches = true,
	};
	cman_nodelist_add(&config->nodes, 1, as_member ? 3 : 1);
	cman_nodelist_add(&config->nodes, 2, 1);
	cman_nodelist_add(&config->nodes, 3, 1);
	cman_sm_init(sm, config, 1, &info, &uuid, 0);
	sm_step(sm, &(struct cman_event){ .type = CMAN_EV_STORED });
	while (as_member && tick.now_ms < FORMED_MS) {
		tick.now_ms += TICK_MS;
		sm_step(sm, &tick);
	}
}

static const struct cman_action *find_action(enum cman_action_type type)
{
	u32 i;

	for (i = 0; i < actions.nr; i++)
		if (actions.list[i].type == type)
			return &actions.list[i];
	abort();
}

/* Feeds @msg to the state machine as a packet from node 2, incarnation 1. */
static void receive_from_peer(struct cman_sm *sm, const struct cman_msg *msg)
{
	static u8 buf[CMAN_MSG_MAX];
	struct cman_event event = {
		.type = CMAN_EV_PACKET, .now_ms = sm->now,
		.packet = { .nodeid = 2, .incarnation = 1, .data = buf },
	};

	event.packet.len = cman_msg_encode(msg, buf, sizeof(buf));
	if (sm_step(sm, &event) != CMAN_DROP_NONE)
		abort();
}

/* Admit node 2, so that fuzzed packets are processed as coming from a member. */
static void admit_peer(struct cman_sm *sm, const struct cman_config *config)
{
	struct cman_msg hello = { .type = CMAN_MSG_HELLO };
	struct cman_msg join = { .type = CMAN_MSG_JOIN, .join_info.load_id = 2 };
	struct cman_event reply = {
		.type = CMAN_EV_ADMIT, .now_ms = sm->now, .admit.granted = true,
	};
	struct cman_event tick = { .type = CMAN_EV_TICK };
	const struct cman_action *sent;
	struct cman_msg challenge;

	cman_options_from_config(&hello.options, config);
	receive_from_peer(sm, &hello);
	receive_from_peer(sm, &join);
	sent = find_action(CMAN_ACT_SEND);
	if (cman_msg_decode(&challenge, sent->send.data, sent->send.len) ||
	    challenge.type != CMAN_MSG_CHALLENGE)
		abort();
	join.nonce = challenge.nonce;
	join.nr_responses = challenge.nr_responses + 1;
	receive_from_peer(sm, &join);
	reply.admit.cookie = find_action(CMAN_ACT_QUERY_ADMIT)->query_admit.cookie;
	sm_step(sm, &reply);
	tick.now_ms = sm->now + TICK_MS;
	sm_step(sm, &tick);
	receive_from_peer(sm, &join);
	if (cman_member_incarnation(sm, 2) != 1)
		abort();
}

/* Each frame consists of the sender, the elapsed time, the length and the packet. */
static void fuzz_state_machine(const u8 *data, size_t len, bool as_member)
{
	static struct cman_sm sm;
	struct cman_config config;
	u64 now;

	sm_start(&sm, &config, as_member);
	if (as_member)
		admit_peer(&sm, &config);
	now = sm.now;
	while (len > 3) {
		struct cman_event event = { .type = CMAN_EV_PACKET };
		size_t want = data[2];

		now += data[1];
		event.now_ms = now;
		event.packet.nodeid = data[0] & 3;
		event.packet.incarnation = 1 + (data[0] >> 2 & 3);
		data += 3;
		len -= 3;
		event.packet.data = data;
		event.packet.len = want < len ? want : len;
		data += event.packet.len;
		len -= event.packet.len;
		if (sm_step(&sm, &event) == CMAN_DROP_NONE)
			accepted[as_member ? MEMBER : DISCOVERING]++;
		event = (struct cman_event){
			.type = CMAN_EV_TICK, .now_ms = now,
		};
		sm_step(&sm, &event);
	}
}

static void print_statistics(void)
{
	static const char * const names[NR_TARGETS] = {
		"messages", "values", "discovering", "member"
	};
	int target;

	for (target = 0; target < NR_TARGETS; target++)
		fprintf(stderr, "%s: %lu inputs, %lu accepted\n", names[target],
			inputs[target], accepted[target]);
}

static void __attribute__((constructor)) print_statistics_at_exit(void)
{
	atexit(print_statistics);
}

int LLVMFuzzerTestOneInput(const u8 *data, size_t len);

int LLVMFuzzerTestOneInput(const u8 *data, size_t len)
{
	enum target target;

	if (!len)
		return 0;
	target = data[0] & 3;
	inputs[target]++;
	if (target == MESSAGES)
		fuzz_message(data + 1, len - 1);
	else if (target == VALUES)
		fuzz_paxos_value(data + 1, len - 1);
	else
		fuzz_state_machine(data + 1, len - 1, target == MEMBER);
	return 0;
}
