// SPDX-License-Identifier: GPL-2.0-only
/* Tests agreed messages: total order, flow control, and recovery after the coordinator fails. */
#include "../../cman_plugin/proto/wide.h"
#include "sm_world.h"
#include "suite.h"

static void all_nodes_deliver_in_same_order_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	u32 i, n;

	for (i = 0; i < 12; i++)
		sm_submit(w, i % 3, 'a' + i, 0);
	sm_flush_packets(w);
	sm_run_ticks(w, 3);
	for (i = 0; i < 12; i++) {
		const struct sm_seen *first = sm_find_action(&w->nodes[0], CMAN_ACT_DELIVER, i);

		KUNIT_ASSERT_NOT_NULL(test, first);
		for (n = 1; n < 3; n++) {
			const struct sm_seen *other = sm_find_action(&w->nodes[n], CMAN_ACT_DELIVER,
								     i);

			KUNIT_ASSERT_NOT_NULL(test, other);
			KUNIT_EXPECT_EQ(test, first->byte, other->byte);
			KUNIT_EXPECT_EQ(test, first->action.agreed.from, other->action.agreed.from);
		}
	}
	KUNIT_EXPECT_NULL(test, sm_find_action(&w->nodes[2], CMAN_ACT_DELIVER, 12));
}

/*
 * If a DECIDE is lost, the acceptors infer the decision from the next proposal, and deliver the
 * message without waiting for a tick.
 */
static void next_proposal_replaces_lost_decide_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	u32 i, n;

	w->drop_type = CMAN_MSG_DECIDE;
	for (i = 0; i < 5; i++) {
		sm_submit(w, 0, 'a' + i, 0);
		sm_flush_packets(w);
	}
	KUNIT_EXPECT_NOT_NULL(test, sm_find_action(&w->nodes[0], CMAN_ACT_DELIVER, 4));
	for (n = 1; n < 3; n++)
		KUNIT_EXPECT_NOT_NULL(test, sm_find_action(&w->nodes[n], CMAN_ACT_DELIVER, 3));
}

static void full_submit_queue_returns_eagain_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	struct cman_event none = { .type = CMAN_EV_SUBMIT };
	u32 i;

	w->cut[1] = ~0ULL;
	for (i = 0; i < CMAN_SUBMIT_MAX; i++)
		sm_submit(w, 1, i, 0);
	sm_submit(w, 1, 99, -EAGAIN);
	sm_flush_packets(w);
	w->cut[1] = 0;
	sm_run_ticks(w, 5);
	KUNIT_EXPECT_NOT_NULL(test, sm_find_action(&w->nodes[1], CMAN_ACT_SUBMIT_READY, 0));
	KUNIT_EXPECT_NOT_NULL(test,
			      sm_find_action(&w->nodes[0], CMAN_ACT_DELIVER, CMAN_SUBMIT_MAX - 1));
	sm_send_event(w, 1, &none);
	KUNIT_EXPECT_EQ(test, w->actions.result, -EMSGSIZE);
}

/*
 * A message is submitted before a daemon restart and decided after the restart. The next message
 * must get a different sequence number.
 */
static void sequence_number_is_not_reused_after_restart_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	struct cman_sm *sm = w->nodes[1].sm;
	const struct sm_seen *second;

	sm_submit(w, 1, 'a', 0);
	sm->agreed.nr_submits = 0;
	sm->agreed.next_seq--;
	sm_flush_packets(w);
	sm_submit(w, 1, 'b', 0);
	sm_flush_packets(w);
	sm_run_ticks(w, 2);
	KUNIT_EXPECT_NOT_NULL(test, sm_find_action(&w->nodes[1], CMAN_ACT_DELIVER, 0));
	second = sm_require_action(test, &w->nodes[1], CMAN_ACT_DELIVER, 1);
	KUNIT_EXPECT_EQ(test, second->byte, 'b');
}

/*
 * Two of three nodes suffice for a decision, so the third node's replies always arrive late. A late
 * reply must still tell the coordinator that the third node has learned the earlier decisions.
 * Otherwise, the coordinator would have to wait for that node's next HELLO.
 */
static void late_reply_updates_peer_slot_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	u32 n;

	for (n = 0; n < 3 * CMAN_RING; n++) {
		sm_submit(w, 0, n, 0);
		sm_flush_packets(w);
	}
	for (n = 0; n < 3; n++)
		KUNIT_EXPECT_NOT_NULL(test, sm_find_action(&w->nodes[n], CMAN_ACT_DELIVER,
							   3 * CMAN_RING - 1));
}

/*
 * Deliver a late reply from node 3 to node 1. Returns the slot that node 1 then believes node 3 has
 * reached.
 */
static u64 inject_late_reply(struct sm_world *w, const struct cman_msg *msg, u64 incarnation)
{
	struct cman_sm *sm = w->nodes[0].sm;

	KUNIT_EXPECT_EQ(w->test, sm_inject_as(w, 2, incarnation, 0, msg), CMAN_DROP_STALE);
	return sm->detect.peers[2].member.slot;
}

/* A late reply is ignored unless its incarnation, ballot, generation and type all match. */
static void invalid_late_reply_is_ignored_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	u64 incarnation = w->nodes[2].incarnation, before;
	struct cman_sm *sm = w->nodes[0].sm;
	struct cman_msg msg, bogus;
	u32 n;

	w->nodes[2].off = true;
	before = sm->detect.peers[2].member.slot;
	for (n = 0; n < 4; n++) {
		sm_submit(w, 0, n, 0);
		sm_flush_packets(w);
	}
	msg = (struct cman_msg){
		.type = CMAN_MSG_ACCEPTED,
		.uuid = sm->state.uuid,
		.generation = sm->state.generation,
		.slot = sm->paxos.slot,
		.ballot = sm->paxos.leader.ballot,
	};
	KUNIT_EXPECT_EQ(test, inject_late_reply(w, &msg, incarnation + 1), before);
	bogus = msg;
	bogus.ballot += 1ULL << 32;
	KUNIT_EXPECT_EQ(test, inject_late_reply(w, &bogus, incarnation), before);
	bogus = msg;
	bogus.generation++;
	KUNIT_EXPECT_EQ(test, inject_late_reply(w, &bogus, incarnation), before);
	bogus = msg;
	bogus.type = CMAN_MSG_PROMISE;
	KUNIT_EXPECT_EQ(test, inject_late_reply(w, &bogus, incarnation), before);
	KUNIT_EXPECT_EQ(test, inject_late_reply(w, &msg, incarnation), sm->paxos.slot - 1);
	msg.slot--;
	KUNIT_EXPECT_EQ(test, inject_late_reply(w, &msg, incarnation), sm->paxos.slot - 1);
}

static void full_action_queue_defers_delivery_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);

	w->nodes[2].busy = true;
	sm_submit(w, 0, 'x', 0);
	sm_flush_packets(w);
	sm_run_ticks(w, 3);
	KUNIT_EXPECT_NOT_NULL(test, sm_find_action(&w->nodes[0], CMAN_ACT_DELIVER, 0));
	KUNIT_EXPECT_NULL(test, sm_find_action(&w->nodes[2], CMAN_ACT_DELIVER, 0));
	w->nodes[2].busy = false;
	sm_run_ticks(w, 3);
	KUNIT_EXPECT_NOT_NULL(test, sm_find_action(&w->nodes[2], CMAN_ACT_DELIVER, 0));
}

static void accepted_message_survives_coordinator_failure_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);

	/* All nodes accept the value, but the coordinator fails before it decides. */
	w->drop_type = CMAN_MSG_ACCEPTED;
	sm_submit(w, 0, 'x', 0);
	sm_flush_packets(w);
	KUNIT_EXPECT_NULL(test, sm_find_action(&w->nodes[0], CMAN_ACT_DELIVER, 0));
	w->drop_type = 0;
	sm_crash_node(w, 0, 30);
	KUNIT_EXPECT_TRUE(test, sm_has_logged(&w->nodes[1], CMAN_LOG_RECOVERED));
	KUNIT_EXPECT_NOT_NULL(test, sm_find_action(&w->nodes[1], CMAN_ACT_DELIVER, 0));
	KUNIT_EXPECT_NOT_NULL(test, sm_find_action(&w->nodes[2], CMAN_ACT_DELIVER, 0));
	KUNIT_EXPECT_TRUE(test, sm_find_action(&w->nodes[2], CMAN_ACT_DELIVER, 0) <
				sm_find_action(&w->nodes[2], CMAN_ACT_VIEW, 0));
}

#define BURST		12
#define BURST_MSG_LEN	900

/* Form a cluster of five nodes, so that no acceptor can deliver early. Node @old is not wide. */
static struct sm_world *create_wide_world(struct kunit *test, u32 old)
{
	struct sm_world *w = sm_world_create(test, SM_NODES, false);
	u32 n;

	for (n = 0; n < SM_NODES; n++) {
		w->config.wide_batches = n != old;
		sm_start_node(w, n, 100 + n);
	}
	sm_run_ticks(w, 30);
	KUNIT_ASSERT_TRUE(test, sm_status_of(&w->nodes[0]).leading);
	return w;
}

/* The first message goes into a narrow batch at once, and the others wait for its delivery. */
static void submit_burst(struct sm_world *w, u32 n)
{
	u8 *data = test_alloc(w->test, BURST_MSG_LEN);
	struct cman_event event = {
		.type = CMAN_EV_SUBMIT,
		.submit = { .data = data, .len = BURST_MSG_LEN },
	};

	for (data[0] = 0; data[0] < BURST; data[0]++)
		sm_send_event(w, n, &event);
	sm_flush_packets(w);
}

static bool has_delivered(struct sm_world *w, u32 n, u32 nr)
{
	return sm_find_action(&w->nodes[n], CMAN_ACT_DELIVER, nr - 1);
}

static void burst_is_decided_in_one_wide_batch_test(struct kunit *test)
{
	struct sm_world *w = create_wide_world(test, SM_NODES);
	u64 slot = w->nodes[0].sm->paxos.slot;
	u32 n;

	submit_burst(w, 1);
	KUNIT_EXPECT_EQ(test, w->nodes[0].sm->paxos.slot, slot + 2);
	for (n = 0; n < SM_NODES; n++) {
		KUNIT_EXPECT_TRUE(test, has_delivered(w, n, BURST));
		KUNIT_EXPECT_EQ(test, w->nodes[n].sm->wide_resume_ms, 0);
	}
}

static void old_member_keeps_batches_narrow_test(struct kunit *test)
{
	struct sm_world *w = create_wide_world(test, 4);
	u64 slot = w->nodes[0].sm->paxos.slot;

	submit_burst(w, 1);
	KUNIT_EXPECT_EQ(test, w->nodes[0].sm->paxos.slot, slot + BURST);
	KUNIT_EXPECT_TRUE(test, has_delivered(w, 4, BURST));
}

/* A COMMIT decides only the value that was accepted under its ballot, and only from a voter. */
static void commit_must_match_the_accepted_value_test(struct kunit *test)
{
	struct sm_world *w = create_wide_world(test, SM_NODES);
	struct cman_sm *sm = w->nodes[2].sm;
	struct cman_msg commit = {
		.type = CMAN_MSG_COMMIT,
		.uuid = sm->state.uuid,
		.generation = sm->state.generation,
	};

	w->drop_type = CMAN_MSG_COMMIT;
	submit_burst(w, 1);
	commit.decided = sm->paxos.slot + 1;
	commit.slot = commit.decided + 1;
	commit.ballot = sm->paxos.acceptor.ballot + BIT_ULL(32);
	KUNIT_EXPECT_EQ(test, sm_inject(w, 0, 2, &commit), CMAN_DROP_STALE);
	commit.ballot = sm->paxos.acceptor.ballot;
	sm->consensus.ended = cman_bit(0);
	KUNIT_EXPECT_EQ(test, sm_inject(w, 0, 2, &commit), CMAN_DROP_STALE);
	KUNIT_EXPECT_FALSE(test, has_delivered(w, 2, 2));
	sm->consensus.ended = 0;
	KUNIT_EXPECT_EQ(test, sm_inject(w, 0, 2, &commit), CMAN_DROP_NONE);
	KUNIT_EXPECT_TRUE(test, has_delivered(w, 2, BURST));
}

static void member_catches_up_on_wide_batches_without_a_tick_test(struct kunit *test)
{
	struct sm_world *w = create_wide_world(test, SM_NODES);
	u32 i;

	w->cut[0] = BIT_ULL(4);
	for (i = 0; i < 3; i++)
		submit_burst(w, 1);
	w->cut[0] = 0;
	sm_submit(w, 1, 'x', 0);
	sm_flush_packets(w);
	KUNIT_EXPECT_TRUE(test, has_delivered(w, 4, 3 * BURST + 1));
	KUNIT_EXPECT_GT(test, w->nodes[0].sm->wide_resume_ms, w->now);
	sm_crash_node(w, 4, 15);
	KUNIT_EXPECT_EQ(test, w->nodes[0].sm->wide_resume_ms, 0);
}

/* A LEARN counts as progress, which rule P3 relies on, only if it is about the current view. */
static void foreign_learn_is_no_progress_test(struct kunit *test)
{
	struct sm_world *w = create_wide_world(test, SM_NODES);
	struct cman_sm *sm = w->nodes[0].sm;
	const u64 *learned = &sm->detect.peers[4].member.slot;
	struct cman_msg learn = {
		.type = CMAN_MSG_LEARN,
		.uuid = sm->state.uuid,
		.generation = sm->state.generation,
	};

	w->cut[0] = BIT_ULL(4);
	submit_burst(w, 1);
	learn.slot = sm->paxos.slot;
	sm_inject_as(w, 4, w->nodes[4].incarnation + 1, 0, &learn);
	KUNIT_EXPECT_LT(test, *learned, learn.slot);
	sm_inject(w, 4, 0, &learn);
	KUNIT_EXPECT_EQ(test, *learned, learn.slot);
}

/* Nothing else would make an acceptor use small packets, and the next view waits for the value. */
static void promise_of_a_wide_batch_uses_small_packets_test(struct kunit *test)
{
	struct sm_world *w = create_wide_world(test, SM_NODES);
	const struct cman_action *action = w->actions.list;
	struct cman_sm *sm = w->nodes[2].sm;
	struct cman_msg prepare = {
		.type = CMAN_MSG_PREPARE,
		.uuid = sm->state.uuid,
		.generation = sm->state.generation,
	};

	w->drop_type = CMAN_MSG_COMMIT;
	submit_burst(w, 1);
	prepare.slot = sm->paxos.slot + 1;
	prepare.ballot = sm->paxos.acceptor.ballot + 1;
	KUNIT_ASSERT_EQ(test, sm_inject(w, 1, 2, &prepare), CMAN_DROP_NONE);
	KUNIT_ASSERT_EQ(test, action->type, CMAN_ACT_SEND);
	KUNIT_EXPECT_EQ(test, action->send.data[0], CMAN_MSG_PROMISE);
	KUNIT_EXPECT_TRUE(test, action->send.wide);
	KUNIT_EXPECT_FALSE(test, action->send.large_packets);
}

static void coordinator_has_room_for_a_batch_of_each_member_test(struct kunit *test)
{
	struct cman_sm *sm = create_wide_world(test, SM_NODES)->nodes[0].sm;
	u32 nr;

	for (nr = 1; nr <= CMAN_NODES_MAX; nr++) {
		sm->state.nr_members = nr;
		KUNIT_EXPECT_GE(test, cman_wide_batch_max_len(sm), CMAN_BATCH_MAX);
		KUNIT_EXPECT_LE(test, nr * cman_wide_batch_max_len(sm), sizeof(sm->agreed.queued));
	}
}

static struct kunit_case cman_agreed_cases[] = {
	KUNIT_CASE(all_nodes_deliver_in_same_order_test),
	KUNIT_CASE(next_proposal_replaces_lost_decide_test),
	KUNIT_CASE(full_submit_queue_returns_eagain_test),
	KUNIT_CASE(sequence_number_is_not_reused_after_restart_test),
	KUNIT_CASE(late_reply_updates_peer_slot_test),
	KUNIT_CASE(invalid_late_reply_is_ignored_test),
	KUNIT_CASE(full_action_queue_defers_delivery_test),
	KUNIT_CASE(accepted_message_survives_coordinator_failure_test),
	KUNIT_CASE(burst_is_decided_in_one_wide_batch_test),
	KUNIT_CASE(old_member_keeps_batches_narrow_test),
	KUNIT_CASE(commit_must_match_the_accepted_value_test),
	KUNIT_CASE(member_catches_up_on_wide_batches_without_a_tick_test),
	KUNIT_CASE(foreign_learn_is_no_progress_test),
	KUNIT_CASE(promise_of_a_wide_batch_uses_small_packets_test),
	KUNIT_CASE(coordinator_has_room_for_a_batch_of_each_member_test),
	{}
};

VCS_TEST_SUITE(cman_agreed, cman_agreed_cases);
