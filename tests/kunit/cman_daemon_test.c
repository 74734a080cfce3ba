// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests the protocol options that vcs-corosyncd uses: hold_ms, CMAN_EV_LOST, single_decision,
 * discard_on_view_change and early_delivery.
 */
#include "sm_world.h"
#include "suite.h"

#define HOLD_TICKS	50

static void start_nodes_with_corosyncd_options(struct sm_world *w)
{
	u32 n;

	w->config.hold_ms = HOLD_TICKS * w->config.heartbeat_ms;
	w->config.discard_on_view_change = true;
	w->config.single_decision = true;
	sm_start_nodes(w, w->config.nodes.nr, 100);
	sm_run_ticks(w, 30);
	for (n = 0; n < w->config.nodes.nr; n++) {
		KUNIT_ASSERT_TRUE(w->test, sm_status_of(&w->nodes[n]).quorate);
		w->nodes[n].nr_seen = 0;
	}
}

static struct sm_world *create_corosyncd_world(struct kunit *test, u32 nr)
{
	struct sm_world *w = sm_world_create(test, nr, false);

	start_nodes_with_corosyncd_options(w);
	return w;
}

static void report_nodes_lost(struct sm_world *w, u32 n, u64 nodes)
{
	struct cman_event event = {
		.type = CMAN_EV_LOST,
		.lost = { .nodes = nodes },
	};

	sm_send_event(w, n, &event);
	sm_flush_packets(w);
}

static void hold_ms_extends_failure_timeout_test(struct kunit *test)
{
	struct sm_world *w = create_corosyncd_world(test, 3);

	/* The node's daemon is down but its corosync is up, so the peers do not remove it yet. */
	w->nodes[2].off = true;
	sm_run_ticks(w, HOLD_TICKS - 5);
	KUNIT_EXPECT_NULL(test, sm_find_action(&w->nodes[0], CMAN_ACT_VIEW, 0));
	KUNIT_EXPECT_NULL(test, sm_find_action(&w->nodes[0], CMAN_ACT_SUSPECT, 0));
	KUNIT_EXPECT_TRUE(test, sm_status_of(&w->nodes[0]).quorate);
	/* The peers wait only until hold_ms has expired. */
	sm_run_ticks(w, 15);
	KUNIT_ASSERT_NOT_NULL(test, sm_find_action(&w->nodes[0], CMAN_ACT_VIEW, 0));
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).members, 3);
}

static void node_returning_within_hold_ms_stays_member_test(struct kunit *test)
{
	struct sm_world *w = create_corosyncd_world(test, 3);

	w->nodes[2].off = true;
	sm_run_ticks(w, HOLD_TICKS - 5);
	w->nodes[2].off = false;
	sm_run_ticks(w, HOLD_TICKS);
	KUNIT_EXPECT_NULL(test, sm_find_action(&w->nodes[0], CMAN_ACT_VIEW, 0));
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).members, 7);
}

static void silent_coordinator_is_replaced_test(struct kunit *test)
{
	struct sm_world *w = create_corosyncd_world(test, 3);

	/* Node 1 goes silent. It stays a member, but node 2 takes over as coordinator. */
	w->nodes[0].off = true;
	sm_run_ticks(w, w->config.dead_threshold + 5);
	sm_submit(w, 1, 'x', 0);
	sm_flush_packets(w);
	sm_run_ticks(w, 5);
	KUNIT_EXPECT_NOT_NULL(test, sm_find_action(&w->nodes[2], CMAN_ACT_DELIVER, 0));
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[1]).members, 7);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[2]).coordinator, 2);
}

static void lost_node_is_removed_test(struct kunit *test)
{
	struct sm_world *w = create_corosyncd_world(test, 3);

	w->nodes[2].off = true;
	report_nodes_lost(w, 0, BIT_ULL(2));
	report_nodes_lost(w, 1, BIT_ULL(2));
	sm_run_ticks(w, 4);
	KUNIT_ASSERT_NOT_NULL(test, sm_find_action(&w->nodes[0], CMAN_ACT_SUSPECT, 0));
	KUNIT_EXPECT_EQ(test, sm_find_action(&w->nodes[0], CMAN_ACT_SUSPECT, 0)->
			action.suspect.reason, CMAN_SUSPECT_LOST);
	KUNIT_ASSERT_NOT_NULL(test, sm_find_action(&w->nodes[0], CMAN_ACT_VIEW, 0));
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).members, 3);
}

static void isolated_node_loses_quorum_test(struct kunit *test)
{
	struct sm_world *w = create_corosyncd_world(test, 3);

	/* The minority loses quorum immediately. */
	w->cut[0] = ~0ULL;
	w->cut[1] = BIT_ULL(0);
	w->cut[2] = BIT_ULL(0);
	report_nodes_lost(w, 0, BIT_ULL(1) | BIT_ULL(2));
	KUNIT_EXPECT_FALSE(test, sm_status_of(&w->nodes[0]).quorate);
	sm_run_ticks(w, 10);
	KUNIT_EXPECT_NULL(test, sm_find_action(&w->nodes[0], CMAN_ACT_VIEW, 0));
}

static void heartbeat_overrides_lost_event_test(struct kunit *test)
{
	struct sm_world *w = create_corosyncd_world(test, 3);

	report_nodes_lost(w, 0, BIT_ULL(2));
	sm_run_ticks(w, 10);
	KUNIT_EXPECT_NULL(test, sm_find_action(&w->nodes[0], CMAN_ACT_VIEW, 0));
	KUNIT_EXPECT_TRUE(test, sm_status_of(&w->nodes[0]).quorate);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).unreachable, 0);
}

static void view_change_discards_undecided_message_test(struct kunit *test)
{
	struct sm_world *w = create_corosyncd_world(test, 3);

	/* The view changes before this message is decided. */
	w->drop_type = CMAN_MSG_SUBMIT;
	sm_submit(w, 1, 'x', 0);
	sm_run_ticks(w, 1);
	w->nodes[2].off = true;
	report_nodes_lost(w, 0, BIT_ULL(2));
	report_nodes_lost(w, 1, BIT_ULL(2));
	sm_run_ticks(w, 4);
	KUNIT_ASSERT_EQ(test, sm_status_of(&w->nodes[1]).members, 3);
	w->drop_type = 0;
	sm_run_ticks(w, 5);
	KUNIT_EXPECT_NULL(test, sm_find_action(&w->nodes[1], CMAN_ACT_DELIVER, 0));
	/* The sequence number of the discarded message is reused for the next message. */
	sm_submit(w, 1, 'y', 0);
	sm_flush_packets(w);
	sm_run_ticks(w, 2);
	KUNIT_ASSERT_NOT_NULL(test, sm_find_action(&w->nodes[0], CMAN_ACT_DELIVER, 0));
	KUNIT_EXPECT_EQ(test, sm_find_action(&w->nodes[0], CMAN_ACT_DELIVER, 0)->byte, 'y');
}

static void single_decision_decides_one_slot_per_event_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create(test, 1, false);
	u64 slot;
	u32 i;

	start_nodes_with_corosyncd_options(w);
	/* Without single_decision, a lone node could make several decisions in one event. */
	for (i = 0; i < CMAN_SUBMIT_MAX; i++) {
		slot = sm_status_of(&w->nodes[0]).slot;
		sm_submit(w, 0, 'a' + i, 0);
		KUNIT_EXPECT_LE(test, sm_status_of(&w->nodes[0]).slot, slot + 1);
	}
	for (i = 0; i < CMAN_SUBMIT_MAX; i++)
		report_nodes_lost(w, 0, 0);
	KUNIT_EXPECT_NOT_NULL(test,
			      sm_find_action(&w->nodes[0], CMAN_ACT_DELIVER, CMAN_SUBMIT_MAX - 1));
}

/* Node 1 proposes a message, but receives no ACCEPTED reply. */
static struct sm_world *create_world_with_undecided_msg(struct kunit *test, u32 nr)
{
	struct sm_world *w = sm_world_create(test, nr, false);

	w->config.early_delivery = true;
	start_nodes_with_corosyncd_options(w);
	w->drop_type = CMAN_MSG_ACCEPTED;
	sm_submit(w, 0, 'x', 0);
	sm_flush_packets(w);
	KUNIT_EXPECT_NULL(test, sm_find_action(&w->nodes[0], CMAN_ACT_DELIVER, 0));
	return w;
}

static void early_delivery_does_not_wait_for_decide_test(struct kunit *test)
{
	struct sm_world *w = create_world_with_undecided_msg(test, 3);
	u32 n;

	/* The proposer and one acceptor are a majority, so the message is decided. */
	for (n = 1; n < 3; n++)
		KUNIT_EXPECT_NOT_NULL(test, sm_find_action(&w->nodes[n], CMAN_ACT_DELIVER, 0));
	w->drop_type = 0;
	sm_run_ticks(w, 2);
	for (n = 0; n < 3; n++) {
		KUNIT_EXPECT_NOT_NULL(test, sm_find_action(&w->nodes[n], CMAN_ACT_DELIVER, 0));
		KUNIT_EXPECT_NULL(test, sm_find_action(&w->nodes[n], CMAN_ACT_DELIVER, 1));
	}
	/*
	 * Early delivery stops once any acceptor has been fenced or has restarted (safety.rst, P7).
	 */
	w->nodes[1].sm->consensus.ended = BIT_ULL(2);
	w->drop_type = CMAN_MSG_ACCEPTED;
	sm_submit(w, 0, 'y', 0);
	sm_flush_packets(w);
	KUNIT_EXPECT_NULL(test, sm_find_action(&w->nodes[1], CMAN_ACT_DELIVER, 1));
}

static void early_delivery_needs_majority_test(struct kunit *test)
{
	struct sm_world *w = create_world_with_undecided_msg(test, 5);
	u32 n;

	/* Each acceptor knows of only two of the five votes: its own and the proposer's. */
	for (n = 1; n < 5; n++)
		KUNIT_EXPECT_NULL(test, sm_find_action(&w->nodes[n], CMAN_ACT_DELIVER, 0));
	w->drop_type = 0;
	sm_run_ticks(w, 2);
	for (n = 0; n < 5; n++)
		KUNIT_EXPECT_NOT_NULL(test, sm_find_action(&w->nodes[n], CMAN_ACT_DELIVER, 0));
}

/*
 * Only the proposer can decide a view. An acceptor cannot decide a view, even if the acceptor and
 * the proposer together have a majority.
 */
static void only_proposer_decides_view_test(struct kunit *test)
{
	struct sm_world *w = create_world_with_undecided_msg(test, 3);
	struct cman_event leave = { .type = CMAN_EV_LEAVE };

	w->drop_type = 0;
	sm_run_ticks(w, 2);
	w->drop_type = CMAN_MSG_ACCEPTED;
	sm_send_event(w, 2, &leave);
	sm_run_ticks(w, 2);
	KUNIT_EXPECT_EQ(test, w->nodes[1].sm->paxos.acceptor.value[0], CMAN_VALUE_VIEW);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[1]).generation, 1);
}

static struct kunit_case cman_daemon_cases[] = {
	KUNIT_CASE(hold_ms_extends_failure_timeout_test),
	KUNIT_CASE(node_returning_within_hold_ms_stays_member_test),
	KUNIT_CASE(silent_coordinator_is_replaced_test),
	KUNIT_CASE(lost_node_is_removed_test),
	KUNIT_CASE(isolated_node_loses_quorum_test),
	KUNIT_CASE(heartbeat_overrides_lost_event_test),
	KUNIT_CASE(view_change_discards_undecided_message_test),
	KUNIT_CASE(single_decision_decides_one_slot_per_event_test),
	KUNIT_CASE(early_delivery_does_not_wait_for_decide_test),
	KUNIT_CASE(early_delivery_needs_majority_test),
	KUNIT_CASE(only_proposer_decides_view_test),
	{}
};

VCS_TEST_SUITE(cman_daemon, cman_daemon_cases);
