// SPDX-License-Identifier: GPL-2.0-only
/* Tests leaving, rejoining, and the conditions for admitting a node. */
#include "cman_plugin/proto/liveness.h"
#include "cman_plugin/proto/admit.h"
#include "sm_world.h"
#include "suite.h"

static void all_nodes_can_leave_cleanly_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	struct cman_event leave = { .type = CMAN_EV_LEAVE };
	const struct sm_seen *view;
	u32 n;

	for (n = 0; n < 3; n++) {
		sm_send_event(w, n, &leave);
		sm_flush_packets(w);
		sm_run_ticks(w, 5);
		KUNIT_EXPECT_NOT_NULL_MSG(test,
					  sm_find_action(&w->nodes[n], CMAN_ACT_LEFT, 0),
					  "node %u", n + 1);
		KUNIT_EXPECT_NULL(test, sm_find_action(&w->nodes[n], CMAN_ACT_EVICTED, 0));
		w->nodes[n].off = true;
	}
	view = sm_require_action(test, &w->nodes[2], CMAN_ACT_VIEW, 0);
	KUNIT_EXPECT_EQ(test, view->first_reason, VCS_LEAVE_CLEAN);
	sm_submit(w, 2, 'x', -ENOTCONN);
}

static void node_that_stopped_io_rejoins_without_fence_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	const struct sm_seen *query;

	/* A node that rejoins without a reboot needs no fence if it has stopped all I/O. */
	sm_start_node(w, 2, 102);
	sm_run_ticks(w, 30);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[2]).role, CMAN_ROLE_MEMBER);
	query = sm_require_action(test, &w->nodes[0], CMAN_ACT_QUERY_ADMIT, 0);
	KUNIT_EXPECT_TRUE(test, query->action.query_admit.prev_fenced);
	w->nodes[0].nr_seen = 0;

	/* Without reboot_fences, a rebooted node needs a fence: its I/O may be in flight. */
	sm_start_node(w, 2, 555);
	sm_run_ticks(w, 30);
	query = sm_require_action(test, &w->nodes[0], CMAN_ACT_QUERY_ADMIT, 0);
	KUNIT_EXPECT_FALSE(test, query->action.query_admit.prev_fenced);
}

static void join_waits_for_admission_by_core_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);

	w->nodes[0].deny_joins = true;
	sm_start_node(w, 2, 555);
	sm_run_ticks(w, 60);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[2]).role, CMAN_ROLE_JOINING);
	KUNIT_EXPECT_TRUE(test, sm_has_logged(&w->nodes[0], CMAN_LOG_JOIN_BLOCKED));
	/*
	 * The core's reply to an earlier admission query does not admit the node (safety.rst, P6).
	 */
	w->nodes[0].sm->admit.joiners[2].admit_cookie = 5;
	sm_send_event(w, 0, &(struct cman_event){ .type = CMAN_EV_ADMIT, .admit = { 4, true } });
	KUNIT_EXPECT_FALSE(test, w->nodes[0].sm->admit.joiners[2].admitted);
	sm_send_event(w, 0, &(struct cman_event){ .type = CMAN_EV_ADMIT, .admit = { 5, false } });
	w->nodes[0].deny_joins = false;
	sm_run_ticks(w, 20);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[2]).role, CMAN_ROLE_MEMBER);
	KUNIT_EXPECT_EQ(test, w->nodes[2].sm->state.members[2].flags, 0);
}

static u32 count_admit_queries(const struct sm_node *node)
{
	u32 nr = 0;

	while (sm_find_action(node, CMAN_ACT_QUERY_ADMIT, nr))
		nr++;
	return nr;
}

/*
 * Delivering an agreed message invalidates an earlier admission, because the message may start a
 * fence of the joining node. The coordinator must ask the core again.
 */
static void agreed_message_invalidates_admission_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	u32 before;

	sm_crash_node(w, 2, 20);
	w->drop_type = CMAN_MSG_ACCEPT;
	sm_submit(w, 0, 'x', 0);
	sm_start_node(w, 2, 555);
	sm_run_ticks(w, 5);
	before = count_admit_queries(&w->nodes[0]);
	KUNIT_EXPECT_GT(test, before, 0);
	w->nodes[0].deny_joins = true;
	w->drop_type = 0;
	sm_run_ticks(w, 20);
	KUNIT_EXPECT_NOT_NULL(test, sm_find_action(&w->nodes[0], CMAN_ACT_DELIVER, 0));
	KUNIT_EXPECT_GT(test, count_admit_queries(&w->nodes[0]), before);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[2]).role, CMAN_ROLE_JOINING);

	/* A steady stream of messages does not starve the joiner. */
	w->nodes[0].deny_joins = false;
	for (before = 0; before < 20; before++) {
		sm_submit(w, 0, 'y', 0);
		sm_submit(w, 1, 'z', 0);
		sm_run_ticks(w, 1);
	}
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[2]).role, CMAN_ROLE_MEMBER);
}

/*
 * An admission that the core granted without quorum becomes invalid as soon as quorum returns. The
 * admission must not be used even while the event that restores quorum is being handled.
 */
static void regained_quorum_invalidates_admission_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	u32 n;

	sm_crash_node(w, 2, 20);
	KUNIT_ASSERT_EQ(test, sm_status_of(&w->nodes[0]).members, 3);
	/* Node 2 gets this message, but node 2's later heartbeats do not reach node 1. */
	sm_submit(w, 0, 'x', 0);
	sm_flush_packets(w);
	w->cut[1] = BIT_ULL(0);
	w->nodes[0].late_ms = 900;	/* a late tick postpones failure detection */
	sm_run_ticks(w, 1);
	w->nodes[0].late_ms = 0;
	sm_start_node(w, 2, 555);
	for (n = 0; n < 14 && sm_status_of(&w->nodes[0]).quorate; n++)
		sm_run_ticks(w, 1);
	KUNIT_ASSERT_LT(test, n, 14);
	sm_run_ticks(w, 3);
	KUNIT_ASSERT_FALSE(test, sm_status_of(&w->nodes[0]).unreachable & BIT_ULL(1));
	KUNIT_ASSERT_TRUE(test, w->nodes[0].sm->admit.joiners[2].admitted);
	w->nodes[0].deny_joins = true;
	w->cut[1] = 0;
	sm_run_ticks(w, 10);
	KUNIT_EXPECT_TRUE(test, sm_status_of(&w->nodes[0]).quorate);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[2]).role, CMAN_ROLE_JOINING);
	w->nodes[0].deny_joins = false;
	sm_run_ticks(w, 10);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[2]).role, CMAN_ROLE_MEMBER);
}

/* A clone is refused, because the original with the same IDs may still write (safety.rst, S5). */
static void clone_of_live_member_cannot_join_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create(test, 3, false);
	const struct sm_seen *refused;
	u32 n;

	w->config.reboot_fences = true;
	sm_start_nodes(w, 3, 100);
	sm_run_ticks(w, 30);
	KUNIT_ASSERT_EQ(test, sm_status_of(&w->nodes[0]).members, 7);
	sm_start_clone(w, 2, 555);
	sm_run_ticks(w, 30);
	refused = sm_require_action(test, &w->nodes[SM_CLONE], CMAN_ACT_JOIN_REFUSED, 0);
	KUNIT_EXPECT_EQ(test, refused->action.refused.option, CMAN_OPT_NODEID_IN_USE);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).generation, 1);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[2]).role, CMAN_ROLE_MEMBER);

	/* The original node 3 can reach only node 2, and is evicted because of the broken link. */
	w->cut[2] = BIT_ULL(0);
	sm_start_clone(w, 2, 556);
	for (n = 0; sm_status_of(&w->nodes[2]).role == CMAN_ROLE_MEMBER; n++) {
		KUNIT_ASSERT_LT(test, n, 60);
		sm_run_ticks(w, 1);
	}
	sm_run_ticks(w, 9);
	KUNIT_EXPECT_NE(test, sm_status_of(&w->nodes[SM_CLONE]).role, CMAN_ROLE_MEMBER);
	sm_run_ticks(w, 10);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[SM_CLONE]).role, CMAN_ROLE_MEMBER);
}

/*
 * A clone is restored from a memory snapshot that was taken before the node joined. The clone has
 * the original's load ID and nothing mounted, and asks to join. The original must be fenced
 * nevertheless, because it may still be writing (safety.rst, S5).
 */
static void original_still_needs_fence_if_snapshot_clone_joins_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	const struct sm_seen *query;

	sm_crash_node(w, 2, 20);
	w->nodes[0].nr_seen = 0;
	sm_start_clone(w, 2, 102);
	sm_run_ticks(w, 20);
	query = sm_require_action(test, &w->nodes[0], CMAN_ACT_QUERY_ADMIT, 0);
	KUNIT_EXPECT_FALSE(test, query->action.query_admit.prev_fenced);
}

/* A node that restarts before its failure is detected needs one view change and no fence. */
static void quick_restart_needs_no_fence_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	const struct sm_seen *view;

	sm_crash_node(w, 1, 2);
	sm_start_node(w, 1, 101);
	sm_run_ticks(w, 5);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).generation, 1);
	sm_run_ticks(w, 12);
	view = sm_require_action(test, &w->nodes[0], CMAN_ACT_VIEW, 0);
	KUNIT_EXPECT_EQ(test, view->nr_members, 3);
	KUNIT_EXPECT_EQ(test, view->flags, VCS_MEMBER_PREV_FENCED);
	KUNIT_EXPECT_EQ(test, view->first_reason, VCS_LEAVE_FAILED);
}

/* Reboot node 3, and return true if it rejoins without needing a fence. */
static bool reboot_counts_as_fence(struct sm_world *w, bool witness)
{
	w->config.witness = witness;
	w->nodes[0].nr_seen = 0;
	sm_start_node(w, 2, w->nodes[2].load_id + 100);
	sm_run_ticks(w, 30);
	KUNIT_ASSERT_EQ(w->test, sm_status_of(&w->nodes[2]).role, CMAN_ROLE_MEMBER);
	return sm_require_action(w->test, &w->nodes[0], CMAN_ACT_QUERY_ADMIT, 0)
		->action.query_admit.prev_fenced;
}

/* Only the previous incarnation knows that it did no I/O (safety.rst, S5). */
static void reboot_needs_no_fence_only_from_witness_to_witness_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);

	KUNIT_EXPECT_FALSE(test, reboot_counts_as_fence(w, true));
	KUNIT_EXPECT_TRUE(test, reboot_counts_as_fence(w, true));
	KUNIT_EXPECT_FALSE(test, reboot_counts_as_fence(w, false));
}

/* If several hosts share a machine ID, a node needs a fence even after it has rebooted. */
static void reboot_with_shared_machine_id_needs_fence_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create(test, 3, false);
	const struct sm_seen *query;

	w->config.reboot_fences = true;
	w->same_machine_id = true;
	sm_start_nodes(w, 3, 100);
	sm_run_ticks(w, 30);
	sm_start_node(w, 2, 555);
	sm_run_ticks(w, 30);
	query = sm_require_action(test, &w->nodes[0], CMAN_ACT_QUERY_ADMIT, 0);
	KUNIT_EXPECT_FALSE(test, query->action.query_admit.prev_fenced);
}

static void join_is_refused_if_options_differ_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	const struct sm_seen *refused;

	sm_crash_node(w, 2, 20);
	w->config.reboot_fences = true;
	sm_start_node(w, 2, 102);
	sm_run_ticks(w, 20);
	refused = sm_require_action(test, &w->nodes[2], CMAN_ACT_JOIN_REFUSED, 0);
	KUNIT_EXPECT_EQ(test, refused->action.refused.option, CMAN_OPT_REBOOT_FENCES);
	KUNIT_EXPECT_TRUE(test, sm_has_logged(&w->nodes[0], CMAN_LOG_REFUSED));
}

/* In an even split, the members of one half would disagree on whether they have quorum. */
static void join_is_refused_if_tie_breaker_differs_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	const struct sm_seen *refused;

	sm_crash_node(w, 2, 20);
	w->config.tie_breaker = !w->config.tie_breaker;
	sm_start_node(w, 2, 102);
	sm_run_ticks(w, 20);
	refused = sm_require_action(test, &w->nodes[2], CMAN_ACT_JOIN_REFUSED, 0);
	KUNIT_EXPECT_EQ(test, refused->action.refused.option, CMAN_OPT_TIE_BREAKER);
}

static void replayed_join_is_ignored_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	struct cman_msg msg = { .type = CMAN_MSG_JOIN };

	sm_crash_node(w, 2, 30);
	for (msg.nonce = 0; msg.nonce < 50; msg.nonce++) {
		sm_inject_as(w, 2, 4711, 0, &msg);
		sm_flush_packets(w);
		sm_run_ticks(w, 1);
	}
	KUNIT_EXPECT_NULL(test, sm_find_action(&w->nodes[0], CMAN_ACT_QUERY_ADMIT, 0));
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).members, 3);
}

/* The coordinator ignores a JOIN that predates the joiner's latest challenge response. */
static void stale_join_is_dropped_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	struct cman_msg msg = { .type = CMAN_MSG_JOIN };

	sm_crash_node(w, 2, 20);
	w->nodes[0].deny_joins = true;
	sm_start_node(w, 2, 555);
	sm_run_ticks(w, 20);
	KUNIT_ASSERT_EQ(test, w->nodes[2].sm->join.nr_responses, 1);

	sm_inject(w, 2, 0, &msg);
	KUNIT_EXPECT_EQ(test, w->actions.drop, CMAN_DROP_STALE);
}

/* A joining node ignores a challenge that is older than the last one it has answered. */
static void stale_challenge_is_dropped_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	struct cman_msg msg = { .type = CMAN_MSG_CHALLENGE, .nonce = 4711 };
	const struct cman_sm *sm = w->nodes[2].sm;
	u64 first;

	sm_crash_node(w, 2, 20);
	w->nodes[0].deny_joins = true;
	sm_start_node(w, 2, 555);
	sm_run_ticks(w, 20);
	KUNIT_ASSERT_EQ(test, sm->role, CMAN_ROLE_JOINING);
	KUNIT_ASSERT_EQ(test, sm->join.nr_responses, 1);
	first = sm->join.bound;

	/* A delayed challenge arrives. It was created before the node's first response. */
	msg.incarnation = w->nodes[2].incarnation;
	sm_inject(w, 1, 2, &msg);
	sm_flush_packets(w);
	KUNIT_EXPECT_EQ(test, w->actions.drop, CMAN_DROP_STALE);
	KUNIT_EXPECT_EQ(test, sm->join.bound, first);

	/* A current challenge is accepted. Later the coordinator issues a new one. */
	msg.nr_responses = 1;
	sm_inject(w, 1, 2, &msg);
	sm_flush_packets(w);
	KUNIT_EXPECT_EQ(test, sm->join.bound, 4711);
	sm_run_ticks(w, 15);
	KUNIT_EXPECT_EQ(test, sm->join.nr_responses, 3);
	KUNIT_EXPECT_NE(test, sm->join.bound, 4711);
	KUNIT_EXPECT_NE(test, sm->join.bound, first);
	w->nodes[0].deny_joins = false;
	sm_run_ticks(w, 20);
	KUNIT_EXPECT_EQ(test, sm->role, CMAN_ROLE_MEMBER);
}

/*
 * The joining node cannot reach one member. If the joining node were admitted, one of the two nodes
 * would be evicted and fenced. The joining node's vote is not needed for quorum, so the join waits
 * until the link is repaired.
 */
static void broken_link_blocks_join_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 4, false);
	u64 generation;

	sm_crash_node(w, 3, 20);
	generation = sm_status_of(&w->nodes[0]).generation;
	w->cut[3] = BIT_ULL(1);
	sm_start_node(w, 3, 103);
	sm_run_ticks(w, 60);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[3]).role, CMAN_ROLE_JOINING);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).generation, generation);
	KUNIT_EXPECT_TRUE(test, sm_has_logged(&w->nodes[0], CMAN_LOG_JOIN_PARTITIONED));

	/* The blocked join does not delay messages. */
	sm_submit(w, 1, 'x', 0);
	sm_run_ticks(w, 1);
	KUNIT_EXPECT_NOT_NULL(test, sm_find_action(&w->nodes[0], CMAN_ACT_DELIVER, 0));

	w->cut[3] = 0;
	sm_run_ticks(w, 10);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[3]).role, CMAN_ROLE_MEMBER);
}

/* A joining node is admitted despite a broken link if its vote restores quorum. */
static void join_that_restores_quorum_ignores_broken_link_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 5, false);
	u32 n;

	for (n = 2; n < 5; n++)
		w->nodes[n].off = true;
	sm_run_ticks(w, 20);
	KUNIT_ASSERT_FALSE(test, sm_status_of(&w->nodes[0]).quorate);
	for (n = 2; n < 5; n++)
		sm_start_node(w, n, n + 100);
	w->cut[2] = BIT_ULL(1);
	sm_run_ticks(w, 60);
	KUNIT_EXPECT_TRUE(test, sm_status_of(&w->nodes[0]).quorate);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[4]).role, CMAN_ROLE_MEMBER);
}

/* If its JOIN messages are lost, a node logs the missing reply and joins once the link is up. */
static void unanswered_join_is_logged_and_retried_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);

	sm_crash_node(w, 2, 20);
	w->cut[2] = BIT_ULL(0) | BIT_ULL(1);
	sm_start_node(w, 2, 102);
	sm_run_ticks(w, 80);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[2]).role, CMAN_ROLE_DISCOVERING);
	KUNIT_EXPECT_TRUE(test, sm_has_logged(&w->nodes[2], CMAN_LOG_JOIN_NO_REPLY));
	w->cut[2] = 0;
	sm_run_ticks(w, 10);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[2]).role, CMAN_ROLE_MEMBER);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[2]).members, 7);
}

/*
 * Checks the conditions under which a joining node's earlier incarnations are known to have stopped
 * their I/O (safety.rst, S5). The earlier incarnation of node 3 has load ID 102 and machine ID 3.
 */
static void skipping_fence_needs_stopped_io_or_reboot_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	struct cman_sm *sm = w->nodes[0].sm;
	struct vcs_join_info *info = &sm->admit.joiners[2].join_info;

	/* The node rejoins without a reboot, with and without a mounted filesystem. */
	*info = (struct vcs_join_info){ .load_id = 102,
					.prev_incarnations = { w->nodes[2].incarnation } };
	KUNIT_EXPECT_FALSE(test, cman_prev_incarnation_cannot_do_io(sm, 2));
	info->drained = 1;
	KUNIT_EXPECT_TRUE(test, cman_prev_incarnation_cannot_do_io(sm, 2));

	/* The node rejoins after a reboot: with the same machine ID, a different one, and none. */
	sm->config.reboot_fences = true;
	*info = (struct vcs_join_info){ .load_id = 555, .machine_id = { 3 } };
	KUNIT_EXPECT_TRUE(test, cman_prev_incarnation_cannot_do_io(sm, 2));
	info->machine_id[0] = 9;
	KUNIT_EXPECT_FALSE(test, cman_prev_incarnation_cannot_do_io(sm, 2));
	info->machine_id[0] = 0;
	cman_member_entry(sm, 2)->machine_id[0] = 0;
	KUNIT_EXPECT_FALSE(test, cman_prev_incarnation_cannot_do_io(sm, 2));

	/* A node that has never been a member of this cluster. */
	sm->members &= ~BIT(2);
	KUNIT_EXPECT_FALSE(test, cman_prev_incarnation_cannot_do_io(sm, 2));
	info->drained = 1;
	KUNIT_EXPECT_TRUE(test, cman_prev_incarnation_cannot_do_io(sm, 2));
}

/* An incarnation counts as alive as long as any member receives its heartbeats (safety.rst, S5). */
static void node_heard_by_any_member_is_not_silent_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);

	w->cut[2] = BIT(0);
	sm_run_ticks(w, 13);
	KUNIT_ASSERT_EQ(test, sm_status_of(&w->nodes[0]).members, 7);
	KUNIT_ASSERT_FALSE(test, cman_prev_incarnation_is_alive(w->nodes[0].sm, 2));
	KUNIT_EXPECT_FALSE(test, cman_prev_incarnation_is_silent(w->nodes[0].sm, 2));
}

/*
 * An admission is revoked if the node's previous incarnation sends a heartbeat before the new view
 * is proposed (safety.rst, S5).
 */
static void old_incarnation_heartbeat_revokes_admission_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	struct cman_sm *sm = w->nodes[0].sm;
	u32 i;

	sm_start_node(w, 2, 102);
	for (i = 0; i < 30 && !sm->admit.joiners[2].admitted; i++)
		sm_run_ticks(w, 1);
	KUNIT_ASSERT_TRUE(test, sm->admit.joiners[2].prev_fenced);
	sm->detect.peers[2].prev_other_rx_ms = w->now;
	sm_run_ticks(w, 3);
	KUNIT_EXPECT_NE(test, cman_member_incarnation(sm, 3), w->nodes[2].incarnation);
}

/* An incarnation that has departed cannot become a member again (safety.rst, P5). */
static void departed_incarnation_is_refused_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	u64 departed = w->nodes[2].incarnation;

	sm_crash_node(w, 2, 30);
	sm_start_node(w, 2, 102);
	w->nodes[2].incarnation = departed;
	w->nodes[2].sm->incarnation = departed;
	sm_run_ticks(w, 30);
	KUNIT_EXPECT_NULL(test, sm_find_action(&w->nodes[2], CMAN_ACT_VIEW, 0));
}

static struct kunit_case cman_join_cases[] = {
	KUNIT_CASE(all_nodes_can_leave_cleanly_test),
	KUNIT_CASE(node_that_stopped_io_rejoins_without_fence_test),
	KUNIT_CASE(join_waits_for_admission_by_core_test),
	KUNIT_CASE(agreed_message_invalidates_admission_test),
	KUNIT_CASE(regained_quorum_invalidates_admission_test),
	KUNIT_CASE(clone_of_live_member_cannot_join_test),
	KUNIT_CASE(original_still_needs_fence_if_snapshot_clone_joins_test),
	KUNIT_CASE(quick_restart_needs_no_fence_test),
	KUNIT_CASE(reboot_needs_no_fence_only_from_witness_to_witness_test),
	KUNIT_CASE(reboot_with_shared_machine_id_needs_fence_test),
	KUNIT_CASE(join_is_refused_if_options_differ_test),
	KUNIT_CASE(join_is_refused_if_tie_breaker_differs_test),
	KUNIT_CASE(replayed_join_is_ignored_test),
	KUNIT_CASE(stale_join_is_dropped_test),
	KUNIT_CASE(stale_challenge_is_dropped_test),
	KUNIT_CASE(broken_link_blocks_join_test),
	KUNIT_CASE(join_that_restores_quorum_ignores_broken_link_test),
	KUNIT_CASE(unanswered_join_is_logged_and_retried_test),
	KUNIT_CASE(skipping_fence_needs_stopped_io_or_reboot_test),
	KUNIT_CASE(node_heard_by_any_member_is_not_silent_test),
	KUNIT_CASE(old_incarnation_heartbeat_revokes_admission_test),
	KUNIT_CASE(departed_incarnation_is_refused_test),
	{}
};

VCS_TEST_SUITE(cman_join, cman_join_cases);
