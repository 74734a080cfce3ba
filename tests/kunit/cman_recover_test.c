// SPDX-License-Identifier: GPL-2.0-only
/* Tests recovery after the loss of a majority of the Paxos acceptors (safety.rst, P7). */
#include "sm_world.h"
#include "suite.h"

static void report_fence_result(struct sm_world *w, u32 n, u64 cookie, bool success)
{
	struct cman_event event = {
		.type = CMAN_EV_FENCED,
		.fenced = { .cookie = cookie, .success = success },
	};

	sm_send_event(w, n, &event);
}

static void two_node_survivor_is_quorate_after_fence_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 2, true);
	const struct sm_seen *fence, *view;

	sm_crash_node(w, 0, 20);
	KUNIT_EXPECT_FALSE(test, sm_status_of(&w->nodes[1]).quorate);
	fence = sm_require_action(test, &w->nodes[1], CMAN_ACT_FENCE, 0);
	KUNIT_EXPECT_EQ(test, fence->action.fence.nodeid, 1);
	KUNIT_EXPECT_EQ(test, fence->action.fence.incarnation, w->nodes[0].incarnation);
	/* The node with the higher ID waits for fence_delay. */
	KUNIT_EXPECT_EQ(test, fence->action.fence.delay_ms, w->config.fence_delay_ms);

	/* A failed fence, or a result with a stale cookie, does not remove the peer. */
	report_fence_result(w, 1, fence->action.fence.cookie, false);
	report_fence_result(w, 1, fence->action.fence.cookie, true);
	sm_run_ticks(w, 30);
	KUNIT_EXPECT_NULL(test, sm_find_action(&w->nodes[1], CMAN_ACT_VIEW, 0));
	w->nodes[1].nr_seen = 0;
	sm_run_ticks(w, 50);
	fence = sm_require_action(test, &w->nodes[1], CMAN_ACT_FENCE, 0);
	report_fence_result(w, 1, fence->action.fence.cookie, true);
	view = sm_require_action(test, &w->nodes[1], CMAN_ACT_VIEW, 0);
	KUNIT_EXPECT_EQ(test, view->nr_members, 1);
	sm_run_ticks(w, 1);
	KUNIT_EXPECT_TRUE(test, sm_status_of(&w->nodes[1]).quorate);
}

/* The fence agent of node @n reports that the peer has lost access to the storage. */
static void complete_storage_fence(struct sm_world *w, u32 n)
{
	const struct sm_seen *fence = sm_find_action(&w->nodes[n], CMAN_ACT_FENCE, 0);

	KUNIT_ASSERT_NOT_NULL(w->test, fence);
	KUNIT_EXPECT_EQ(w->test, fence->action.fence.delay_ms, n ? w->config.fence_delay_ms : 0);
	report_fence_result(w, n, fence->action.fence.cookie, true);
	sm_flush_packets(w);
}

/*
 * Node 2 has been storage-fenced, but one of its messages is still delivered. The delivery allows
 * node 2 to register its reservation key again, so node 2 must be fenced again when it next fails.
 */
static void peer_that_sends_after_fence_is_fenced_again_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 2, true);

	w->cut[1] = ~0ULL;
	sm_run_ticks(w, 20);
	w->cut[1] = 0;
	sm_run_ticks(w, 5);
	complete_storage_fence(w, 0);
	w->drop_type = CMAN_MSG_HELLO;
	sm_submit(w, 1, 'x', 0);
	sm_flush_packets(w);
	KUNIT_ASSERT_NOT_NULL(test, sm_find_action(&w->nodes[1], CMAN_ACT_DELIVER, 0));
	sm_crash_node(w, 1, 60);
	KUNIT_EXPECT_NULL(test, sm_find_action(&w->nodes[0], CMAN_ACT_VIEW, 0));
	KUNIT_EXPECT_NOT_NULL(test, sm_find_action(&w->nodes[0], CMAN_ACT_FENCE, 0));
}

static struct sm_world *create_mutually_fenced_world(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 2, true);
	u32 n;

	w->cut[0] = ~0ULL;
	w->cut[1] = ~0ULL;
	sm_run_ticks(w, 20);
	complete_storage_fence(w, 0);
	complete_storage_fence(w, 1);
	sm_run_ticks(w, 5);
	for (n = 0; n < 2; n++) {
		KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[n]).generation, 2);
		KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[n]).members, BIT_ULL(n));
	}
	return w;
}

/* Each node has storage-fenced the other, and both still run. Both are evicted. */
static void mutual_fence_evicts_both_nodes_test(struct kunit *test)
{
	struct sm_world *w = create_mutually_fenced_world(test);
	u32 n;

	/* Both nodes are evicted even if one of them has decided more Paxos slots. */
	sm_submit(w, 0, 'x', 0);
	sm_flush_packets(w);
	w->cut[0] = 0;
	w->cut[1] = 0;
	sm_run_ticks(w, 3);
	for (n = 0; n < 2; n++) {
		const struct sm_seen *evicted = sm_find_action(&w->nodes[n], CMAN_ACT_EVICTED, 0);

		KUNIT_ASSERT_NOT_NULL_MSG(test, evicted, "node %u", n + 1);
		KUNIT_EXPECT_EQ(test, evicted->action.evicted.reason, VCS_LEAVE_FAILED);
	}
}

/* If a node's action queue is full, the node reports its own eviction once the queue has room. */
static void full_action_queue_defers_eviction_report_test(struct kunit *test)
{
	struct sm_world *w = create_mutually_fenced_world(test);

	w->nodes[1].busy = true;
	w->cut[0] = 0;
	w->cut[1] = 0;
	sm_run_ticks(w, 3);
	KUNIT_EXPECT_NOT_NULL(test, sm_find_action(&w->nodes[0], CMAN_ACT_EVICTED, 0));
	KUNIT_EXPECT_NULL(test, sm_find_action(&w->nodes[1], CMAN_ACT_EVICTED, 0));
	w->nodes[1].busy = false;
	sm_run_ticks(w, 1);
	KUNIT_EXPECT_NOT_NULL(test, sm_find_action(&w->nodes[1], CMAN_ACT_EVICTED, 0));
}

static void cluster_recovers_after_majority_restarts_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	const struct sm_seen *view;

	/* Two of three nodes lose their protocol state and rejoin without a reboot. */
	sm_start_nodes(w, 2, 100);
	sm_run_ticks(w, 60);
	view = sm_require_action(test, &w->nodes[2], CMAN_ACT_VIEW, 0);
	KUNIT_EXPECT_EQ(test, view->generation, 2);
	KUNIT_EXPECT_GE(test, view->nr_members, 2);
	KUNIT_EXPECT_EQ(test, view->nr_departed, 2);
	KUNIT_EXPECT_EQ(test, view->flags, VCS_MEMBER_PREV_FENCED);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[2]).members, 7);
	KUNIT_EXPECT_TRUE(test, sm_status_of(&w->nodes[0]).quorate);
}

/* Deliver to node 5 a delayed decision that was made by acceptors that have since restarted. */
static void inject_late_decision(struct sm_world *w, const struct cman_decision *decided,
				 u64 incarnation)
{
	struct cman_msg msg = { .type = CMAN_MSG_DECIDE };

	msg.uuid = w->nodes[4].sm->state.uuid;
	msg.generation = decided->generation;
	msg.slot = decided->slot;
	msg.value = decided->value;
	msg.value_len = decided->len;
	sm_inject_as(w, 0, incarnation, 4, &msg);
	sm_flush_packets(w);
}

/*
 * Three of five nodes decide a message, then restart and forget the decision. The other two nodes
 * never received the message, and admit the new incarnations. If the old decision reaches one of
 * those two nodes later, the message must not be delivered.
 */
static void decision_from_before_restart_is_ignored_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 5, false);
	const struct cman_paxos *paxos = &w->nodes[0].sm->paxos;
	u64 incarnation = w->nodes[0].incarnation;
	struct cman_decision *decided;
	u32 n;

	decided = test_alloc(test, sizeof(*decided));
	for (n = 0; n < 3; n++)
		w->cut[n] = BIT_ULL(3) | BIT_ULL(4);
	sm_submit(w, 0, 'x', 0);
	sm_flush_packets(w);
	KUNIT_ASSERT_NOT_NULL(test, sm_find_action(&w->nodes[1], CMAN_ACT_DELIVER, 0));
	*decided = *cman_paxos_get_decision(paxos, paxos->slot);
	for (n = 0; n < 3; n++) {
		w->cut[n] = 0;
		sm_start_node(w, n, n + 100);
	}
	w->drop_type = CMAN_MSG_DECIDE;
	for (n = 0; n < 60 && !sm_find_action(&w->nodes[3], CMAN_ACT_VIEW, 0); n++)
		sm_run_ticks(w, 1);
	KUNIT_ASSERT_LT(test, n, 60);
	KUNIT_ASSERT_EQ(test, sm_status_of(&w->nodes[4]).generation, 1);
	inject_late_decision(w, decided, incarnation);
	/* The decision is also ignored if the acceptors admitted its sender before restarting. */
	inject_late_decision(w, decided, 4711);
	KUNIT_EXPECT_NULL(test, sm_find_action(&w->nodes[4], CMAN_ACT_DELIVER, 0));
	w->drop_type = 0;
	sm_run_ticks(w, 20);
	KUNIT_EXPECT_NULL(test, sm_find_action(&w->nodes[4], CMAN_ACT_DELIVER, 0));
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[4]).members, 31);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[4]).generation,
			sm_status_of(&w->nodes[3]).generation);
}

/* Complete the fence requests of node @n by powering off their targets. */
static void complete_requested_fences(struct sm_world *w, u32 n)
{
	const struct sm_seen *req;
	u32 i, index;

	for (i = 0; (req = sm_find_action(&w->nodes[n], CMAN_ACT_FENCE, i)); i++) {
		index = req->action.fence.nodeid - 1;
		if (req->action.fence.incarnation &&
		    req->action.fence.incarnation !=
		    w->nodes[n].sm->state.members[index].incarnation)
			continue;
		w->nodes[index].off = true;
		report_fence_result(w, n, req->action.fence.cookie, true);
	}
}

/* When a fenced node returns, its new incarnation must not be fenced. */
static void fenced_node_rejoins_without_second_fence_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	const struct sm_seen *view;

	/* The nodes have rebooted, so the state of their previous incarnations is unknown. */
	sm_start_nodes(w, 2, 555);
	sm_run_ticks(w, 40);
	KUNIT_EXPECT_NULL(test, sm_find_action(&w->nodes[2], CMAN_ACT_VIEW, 0));
	complete_requested_fences(w, 2);
	KUNIT_EXPECT_TRUE(test, w->nodes[0].off && w->nodes[1].off);
	sm_run_ticks(w, 20);
	sm_start_nodes(w, 2, 557);
	sm_run_ticks(w, 40);
	view = sm_require_action(test, &w->nodes[2], CMAN_ACT_VIEW, 0);
	KUNIT_EXPECT_EQ(test, view->nr_departed, 2);
	KUNIT_EXPECT_EQ(test, view->first_reason, VCS_LEAVE_FAILED);
	KUNIT_EXPECT_EQ(test, view->flags, VCS_MEMBER_PREV_FENCED);
}

/*
 * A pending fence blocks a joining node, and the core cannot run that fence without quorum. The
 * provider must therefore request a pre-quorum fence.
 */
static void blocked_joiner_is_fenced_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	const struct sm_seen *view, *req;

	sm_crash_node(w, 2, 30);
	w->nodes[1].off = true;
	w->nodes[0].nr_seen = 0;
	w->nodes[0].deny_joins = true;
	sm_start_node(w, 2, 555);
	sm_run_ticks(w, 40);
	complete_requested_fences(w, 0);
	w->nodes[0].nr_seen = 0;
	sm_run_ticks(w, 20);
	/* The joiner's previous incarnation still blocks the join, so the node is fenced. */
	complete_requested_fences(w, 0);
	KUNIT_ASSERT_TRUE(test, w->nodes[2].off);
	w->nodes[0].nr_seen = 0;
	w->nodes[0].deny_joins = false;
	sm_run_ticks(w, 20);
	sm_start_node(w, 2, 557);
	sm_run_ticks(w, 40);
	/* Only node 2 is fenced again: it may be running an incarnation unknown to node 1. */
	KUNIT_EXPECT_NULL(test, sm_find_action(&w->nodes[0], CMAN_ACT_FENCE, 1));
	complete_requested_fences(w, 0);
	KUNIT_EXPECT_FALSE(test, w->nodes[2].off);
	sm_run_ticks(w, 10);
	req = sm_require_action(test, &w->nodes[0], CMAN_ACT_QUERY_ADMIT, 0);
	KUNIT_EXPECT_TRUE(test, req->action.query_admit.prev_fenced);
	view = sm_require_action(test, &w->nodes[0], CMAN_ACT_VIEW, 0);
	KUNIT_EXPECT_TRUE(test, view->flags & VCS_MEMBER_PREV_FENCED);
}

static void complete_fence(struct sm_world *w, const struct sm_seen *fence)
{
	report_fence_result(w, 0, fence->action.fence.cookie, true);
	sm_flush_packets(w);
}

static void find_fence_request(struct sm_world *w, u32 nodeid, struct sm_seen *out)
{
	const struct sm_seen *fence;
	u32 i;

	for (i = 0; (fence = sm_find_action(&w->nodes[0], CMAN_ACT_FENCE, i)); i++)
		if (fence->action.fence.nodeid == nodeid)
			break;
	KUNIT_ASSERT_NOT_NULL_MSG(w->test, fence, "node %u", nodeid);
	*out = *fence;
}

static void wait_for_fence_request(struct sm_world *w, u32 nodeid, struct sm_seen *out)
{
	w->nodes[0].nr_seen = 0;
	sm_run_ticks(w, 40);
	find_fence_request(w, nodeid, out);
}

/*
 * Nodes 4 and 5 have left. Then node 2 fails, and node 3 fails while node 5 is being fenced. The
 * nodes whose fences were requested before node 3 was fenced must be fenced again.
 */
static void nonmember_fenced_too_early_is_fenced_again_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create(test, 5, false);
	struct cman_event leave = { .type = CMAN_EV_LEAVE };
	struct sm_seen early, back, other;
	u32 n;

	w->config.nodes.node[0].votes = 2;
	w->config.nodes.node[3].votes = 2;
	sm_start_nodes(w, 5, 100);
	sm_run_ticks(w, 30);
	for (n = 3; n < 5; n++) {
		sm_send_event(w, n, &leave);
		sm_flush_packets(w);
		sm_run_ticks(w, 5);
		w->nodes[n].off = true;
	}
	KUNIT_ASSERT_EQ(test, sm_status_of(&w->nodes[0]).members, 7);
	sm_crash_node(w, 1, 20);
	sm_start_node(w, 3, 555);
	w->nodes[0].nr_seen = 0;
	wait_for_fence_request(w, 2, &other);
	complete_fence(w, &other);
	wait_for_fence_request(w, 5, &early);
	find_fence_request(w, 2, &back);
	w->nodes[0].nr_seen = 0;
	w->nodes[2].off = true;
	wait_for_fence_request(w, 3, &other);
	complete_fence(w, &other);
	/* Node 3 could have admitted nodes 5 and 2 after their fences were requested. */
	complete_fence(w, &early);
	complete_fence(w, &back);
	w->nodes[0].nr_seen = 0;
	sm_run_ticks(w, 40);
	find_fence_request(w, 5, &early);
	find_fence_request(w, 3, &other);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).members, 7);
	complete_fence(w, &early);
	complete_fence(w, &other);
	/* Node 2 may have rejoined since its fence, so it is fenced again too. */
	find_fence_request(w, 2, &other);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).members, 7);
	KUNIT_EXPECT_EQ(test, other.action.fence.incarnation, 0);
	complete_fence(w, &other);
	sm_run_ticks(w, 20);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).members, 9);
	KUNIT_EXPECT_TRUE(test, sm_status_of(&w->nodes[0]).quorate);
}

/*
 * Node 3 sees new incarnations of nodes 2 and 5, and fences nodes 1 and 4. Node 3 is then isolated
 * for a while. Another partition may have admitted any node in that time, so nodes 1 and 4 must be
 * fenced again.
 */
static void nodes_are_fenced_again_after_isolation_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 5, false);
	struct sm_node *node = &w->nodes[2];
	u32 n;

	w->nodes[0].off = true;
	w->nodes[3].off = true;
	sm_start_node(w, 1, 101);
	sm_start_node(w, 4, 104);
	/* First the incarnations in the view are fenced, then any later ones. */
	for (n = 0; n < 2; n++) {
		node->nr_seen = 0;
		sm_run_ticks(w, 40);
		if (!n)
			complete_requested_fences(w, 2);
	}
	KUNIT_ASSERT_NOT_NULL(test, sm_find_action(node, CMAN_ACT_FENCE, 1));
	KUNIT_ASSERT_EQ(test, node->sm->recover.ended, 0x1b);
	w->nodes[1].off = true;
	w->nodes[4].off = true;
	sm_run_ticks(w, 30);
	/*
	 * Both fence results are discarded, because they arrive after the continuously present
	 * nodes (the base) have lost their majority.
	 */
	complete_requested_fences(w, 2);
	KUNIT_EXPECT_EQ(test, node->sm->recover.fenced_all, 0);
	node->nr_seen = 0;
	sm_start_node(w, 1, 101);
	sm_start_node(w, 4, 104);
	sm_run_ticks(w, 60);
	KUNIT_EXPECT_NULL(test, sm_find_action(node, CMAN_ACT_VIEW, 0));
	for (n = 0; n < 2; n++) {
		const struct sm_seen *req = sm_find_action(node, CMAN_ACT_FENCE, n);

		KUNIT_ASSERT_NOT_NULL(test, req);
		KUNIT_EXPECT_EQ(test, req->action.fence.incarnation, 0);
	}
	complete_requested_fences(w, 2);
	sm_run_ticks(w, 20);
	KUNIT_EXPECT_NOT_NULL(test, sm_find_action(node, CMAN_ACT_VIEW, 0));
	KUNIT_EXPECT_EQ(test, sm_status_of(node).members, 0x16);
}

/*
 * Node 3 is fencing nodes 1 and 4. Node 3's base (recover.base, the nodes that have been
 * continuously present) includes the restarted nodes 2 and 5.
 */
static struct sm_world *create_world_with_pending_fences(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 5, false);
	struct sm_node *node = &w->nodes[2];

	w->nodes[0].off = true;
	w->nodes[3].off = true;
	sm_start_node(w, 1, 101);
	sm_start_node(w, 4, 104);
	sm_run_ticks(w, 40);
	complete_requested_fences(w, 2);
	node->nr_seen = 0;
	sm_run_ticks(w, 40);
	KUNIT_ASSERT_NOT_NULL(test, sm_find_action(node, CMAN_ACT_FENCE, 1));
	KUNIT_ASSERT_EQ(test, node->sm->recover.base, 0x16);
	return w;
}

static void expect_fence_results_discarded(struct sm_world *w)
{
	struct sm_node *node = &w->nodes[2];

	sm_run_ticks(w, 2);
	complete_requested_fences(w, 2);
	sm_run_ticks(w, 2);
	KUNIT_EXPECT_EQ(w->test, node->sm->recover.fenced_all, 0);
	KUNIT_EXPECT_NULL(w->test, sm_find_action(node, CMAN_ACT_VIEW, 0));
}

/*
 * Node 3 needs a majority of continuously present nodes (the base). Node 3 loses that majority when
 * a base node responds to a second coordinator, which may have admitted other nodes.
 */
static void reply_to_other_coordinator_invalidates_fences_test(struct kunit *test)
{
	struct sm_world *w = create_world_with_pending_fences(test);

	w->nodes[1].sm->join.bound ^= 1;
	w->nodes[1].sm->join.nr_responses++;
	expect_fence_results_discarded(w);
}

/*
 * Node 2 abandons its join just before node 3 sends a new challenge, so node 2 may have formed
 * another cluster. Node 3 then no longer has a majority of continuously present nodes.
 */
static void abandoned_join_invalidates_fences_test(struct kunit *test)
{
	struct sm_world *w = create_world_with_pending_fences(test);

	report_fence_result(w, 2,
			    sm_find_action(&w->nodes[2], CMAN_ACT_FENCE, 0)->action.fence.cookie,
			    true);
	KUNIT_ASSERT_EQ(test, w->nodes[2].sm->admit.joiners[1].nonce, 0);
	w->nodes[1].sm->join.bound = 0;
	w->nodes[1].sm->join.nr_responses++;
	expect_fence_results_discarded(w);
}

/* A node counts as continuously present even if it responds only after the next challenge. */
static void late_challenge_response_keeps_fences_valid_test(struct kunit *test)
{
	struct sm_world *w = create_world_with_pending_fences(test);
	struct cman_msg msg = { .type = CMAN_MSG_JOIN };
	struct sm_node *node = &w->nodes[2];
	u64 second;

	second = sm_find_action(node, CMAN_ACT_FENCE, 1)->action.fence.cookie;
	report_fence_result(w, 2, sm_find_action(node, CMAN_ACT_FENCE, 0)->action.fence.cookie,
			    true);

	/* Node 2 receives the new challenge, but its response is delayed. */
	msg.nonce = w->nodes[1].sm->join.bound;
	msg.nr_responses = w->nodes[1].sm->join.nr_responses;
	sm_inject(w, 1, 2, &msg);
	w->cut[1] = ~0ULL;
	sm_flush_packets(w);
	w->cut[1] = 0;
	KUNIT_ASSERT_EQ(test, w->nodes[1].sm->join.nr_responses, msg.nr_responses + 1);

	report_fence_result(w, 2, second, true);
	sm_run_ticks(w, 5);
	KUNIT_EXPECT_NOT_NULL(test, sm_find_action(node, CMAN_ACT_VIEW, 0));
}

/*
 * A majority of the nodes reboots and must be fenced. When those nodes boot again after the fence,
 * they are not fenced a second time.
 */
static void rebooted_majority_is_fenced_only_once_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 5, false);
	const struct sm_seen *req, *view;
	u32 n;

	sm_start_nodes(w, 3, 555);
	w->nodes[3].nr_seen = 0;
	sm_run_ticks(w, 40);
	KUNIT_EXPECT_NULL(test, sm_find_action(&w->nodes[3], CMAN_ACT_VIEW, 0));
	for (n = 0; n < 3; n++) {
		req = sm_require_action(test, &w->nodes[3], CMAN_ACT_FENCE, n);
		KUNIT_EXPECT_NE(test, req->action.fence.incarnation, 0);
	}
	complete_requested_fences(w, 3);
	for (n = 0; n < 3; n++)
		KUNIT_EXPECT_TRUE(test, w->nodes[n].off);
	w->nodes[3].nr_seen = 0;
	sm_run_ticks(w, 15);
	sm_start_nodes(w, 3, 655);
	sm_run_ticks(w, 40);
	KUNIT_EXPECT_NULL(test, sm_find_action(&w->nodes[3], CMAN_ACT_FENCE, 0));
	view = sm_require_action(test, &w->nodes[3], CMAN_ACT_VIEW, 0);
	KUNIT_EXPECT_EQ(test, view->flags, VCS_MEMBER_PREV_FENCED);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[3]).members, 31);
	KUNIT_EXPECT_TRUE(test, sm_status_of(&w->nodes[3]).quorate);
}

/* A storage-fenced leader keeps running. The acceptors ignore the leader, and it is evicted. */
static void storage_fenced_leader_is_evicted_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	const struct sm_seen *evicted;

	w->nodes[1].sm->consensus.ended = BIT_ULL(0);
	sm_run_ticks(w, 1);
	evicted = sm_require_action(test, &w->nodes[0], CMAN_ACT_EVICTED, 0);
	KUNIT_EXPECT_EQ(test, evicted->action.evicted.reason, VCS_LEAVE_FAILED);
	sm_run_ticks(w, 1);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[1]).coordinator, 2);
}

/*
 * While node 3 fences nodes 1 and 4, node 2 responds to another coordinator. Node 3 challenges node
 * 2 again, but only after a delay.
 */
static void joiner_of_other_coordinator_is_rechallenged_test(struct kunit *test)
{
	struct sm_world *w = create_world_with_pending_fences(test);
	struct cman_sm *sm = w->nodes[1].sm;
	u64 other_nonce = sm->join.bound ^ 1;
	u32 ticks;

	sm->join.bound = other_nonce;
	sm->join.nr_responses++;
	sm_run_ticks(w, 5);
	KUNIT_EXPECT_EQ(test, sm->join.bound, other_nonce);
	for (ticks = 0; sm->join.bound == other_nonce && ticks < 100; ticks++)
		sm_run_ticks(w, 1);
	KUNIT_EXPECT_NE(test, sm->join.bound, other_nonce);
}

/*
 * Node 2 was fenced, returned, and fails again while node 3 is being fenced. Nodes 2 and 3 may have
 * formed another cluster in the meantime, so node 3 must be fenced again.
 */
static void node_is_fenced_again_if_joiner_fails_again_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	struct sm_node *node = &w->nodes[0];
	struct sm_seen req;

	sm_start_node(w, 1, 555);
	sm_start_node(w, 2, 556);
	sm_run_ticks(w, 40);
	complete_requested_fences(w, 0);
	KUNIT_ASSERT_EQ(test, node->sm->recover.ended, 6);
	node->nr_seen = 0;
	sm_run_ticks(w, 15);
	sm_start_node(w, 1, 655);
	wait_for_fence_request(w, 3, &req);
	KUNIT_EXPECT_EQ(test, req.action.fence.incarnation, 0);
	sm_crash_node(w, 1, 15);
	complete_fence(w, &req);
	KUNIT_EXPECT_EQ(test, node->sm->recover.fenced_all, 0);
	sm_start_node(w, 1, 755);
	wait_for_fence_request(w, 3, &req);
	KUNIT_EXPECT_NULL(test, sm_find_action(node, CMAN_ACT_VIEW, 0));
	complete_fence(w, &req);
	sm_run_ticks(w, 10);
	KUNIT_EXPECT_NOT_NULL(test, sm_find_action(node, CMAN_ACT_VIEW, 0));
	KUNIT_EXPECT_EQ(test, sm_status_of(node).members, 3);
}

/* A storage-fenced node is evicted if it becomes reachable again before the next view. */
static void reconnecting_fenced_node_is_evicted_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	struct sm_node *node = &w->nodes[0];
	struct sm_seen req;

	w->cut[0] |= BIT_ULL(1);
	w->cut[1] |= BIT_ULL(0) | BIT_ULL(2);
	w->cut[2] |= BIT_ULL(1);
	sm_crash_node(w, 2, 15);
	sm_start_node(w, 2, 555);
	wait_for_fence_request(w, 2, &req);
	complete_fence(w, &req);
	find_fence_request(w, 3, &req);
	complete_fence(w, &req);
	KUNIT_ASSERT_EQ(test, node->sm->recover.ended, 6);
	memset(w->cut, 0, sizeof(w->cut));
	wait_for_fence_request(w, 2, &req);
	KUNIT_EXPECT_EQ(test, req.action.fence.incarnation, 0);
	KUNIT_EXPECT_NOT_NULL(test, sm_find_action(&w->nodes[1], CMAN_ACT_EVICTED, 0));
	complete_fence(w, &req);
	sm_run_ticks(w, 10);
	KUNIT_EXPECT_EQ(test, sm_status_of(node).members, 5);
}

/*
 * Node 3 is fenced while there is no majority. Then node 4 returns and restores the majority. The
 * view must list node 3 as fenced, or node 3 would be fenced a second time.
 */
static void next_view_lists_node_fenced_by_a_minority_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 5, false);
	struct sm_node *node = &w->nodes[0];
	const struct sm_seen *view;
	struct sm_seen req;
	u32 n;

	w->nodes[2].off = true;
	w->nodes[4].off = true;
	for (n = 0; n < 5; n++)
		w->cut[n] = n == 3 ? ~0ULL : BIT_ULL(3);
	sm_run_ticks(w, 15);
	sm_start_node(w, 4, 555);
	wait_for_fence_request(w, 3, &req);
	complete_fence(w, &req);
	KUNIT_EXPECT_TRUE(test, node->sm->recover.ended & BIT_ULL(2));
	node->nr_seen = 0;
	memset(w->cut, 0, sizeof(w->cut));
	sm_run_ticks(w, 15);
	view = sm_require_action(test, node, CMAN_ACT_VIEW, 0);
	KUNIT_EXPECT_TRUE(test, view->fenced & BIT_ULL(3));
}

/*
 * An acceptor in recover.ended no longer votes, but may still write to storage. The view must
 * therefore not list that node as fenced.
 */
static void ended_acceptor_is_not_listed_as_fenced_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	struct sm_node *node = &w->nodes[0];

	w->nodes[2].off = true;
	node->sm->recover.ended = BIT_ULL(2);
	sm_run_ticks(w, 20);
	KUNIT_EXPECT_EQ(test, sm_require_action(test, node, CMAN_ACT_VIEW, 0)->fenced, 0);
}

static struct kunit_case cman_recover_cases[] = {
	KUNIT_CASE(two_node_survivor_is_quorate_after_fence_test),
	KUNIT_CASE(peer_that_sends_after_fence_is_fenced_again_test),
	KUNIT_CASE(mutual_fence_evicts_both_nodes_test),
	KUNIT_CASE(full_action_queue_defers_eviction_report_test),
	KUNIT_CASE(cluster_recovers_after_majority_restarts_test),
	KUNIT_CASE(decision_from_before_restart_is_ignored_test),
	KUNIT_CASE(fenced_node_rejoins_without_second_fence_test),
	KUNIT_CASE(blocked_joiner_is_fenced_test),
	KUNIT_CASE(nonmember_fenced_too_early_is_fenced_again_test),
	KUNIT_CASE(nodes_are_fenced_again_after_isolation_test),
	KUNIT_CASE(reply_to_other_coordinator_invalidates_fences_test),
	KUNIT_CASE(abandoned_join_invalidates_fences_test),
	KUNIT_CASE(late_challenge_response_keeps_fences_valid_test),
	KUNIT_CASE(rebooted_majority_is_fenced_only_once_test),
	KUNIT_CASE(joiner_of_other_coordinator_is_rechallenged_test),
	KUNIT_CASE(node_is_fenced_again_if_joiner_fails_again_test),
	KUNIT_CASE(reconnecting_fenced_node_is_evicted_test),
	KUNIT_CASE(next_view_lists_node_fenced_by_a_minority_test),
	KUNIT_CASE(ended_acceptor_is_not_listed_as_fenced_test),
	KUNIT_CASE(storage_fenced_leader_is_evicted_test),
	{}
};

VCS_TEST_SUITE(cman_recover, cman_recover_cases);
