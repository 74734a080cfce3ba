// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests failure detection: which nodes are declared dead or evicted, and when removal is deferred.
 */
#include "sm_world.h"
#include "suite.h"

static void dead_node_is_removed_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	const struct sm_seen *view, *suspect;

	sm_crash_node(w, 0, 20);
	suspect = sm_find_action(&w->nodes[1], CMAN_ACT_SUSPECT, 0);
	view = sm_find_action(&w->nodes[1], CMAN_ACT_VIEW, 0);
	KUNIT_ASSERT_NOT_NULL(test, suspect);
	KUNIT_ASSERT_NOT_NULL(test, view);
	KUNIT_EXPECT_TRUE(test, suspect < view);
	KUNIT_EXPECT_EQ(test, view->generation, 2);
	KUNIT_EXPECT_EQ(test, view->nr_members, 2);
	KUNIT_EXPECT_EQ(test, view->first_reason, VCS_LEAVE_FAILED);
	KUNIT_EXPECT_TRUE(test, sm_status_of(&w->nodes[2]).quorate);
}

/* Send CMAN_EV_DEADLINE to the running nodes, @ms after the last tick. */
static void run_deadline(struct sm_world *w, u32 ms)
{
	struct cman_event event = { .type = CMAN_EV_DEADLINE };
	u32 n;

	w->now += ms;
	for (n = 0; n < SM_NODES; n++) {
		if (!w->nodes[n].off)
			sm_send_event(w, n, &event);
		sm_flush_packets(w);
	}
}

static void node_is_removed_at_its_deadline_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);

	sm_crash_node(w, 0, w->config.dead_threshold);
	/* The last heartbeat is due now, and may be slightly late. */
	run_deadline(w, 10);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[2]).members, 7);
	KUNIT_EXPECT_EQ(test, w->actions.deadline_ms, w->now + 1);
	run_deadline(w, 1);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[2]).members, 6);
}

/* Node 5 is heard by node 4 only. That is enough to be dead, but not to be removed at once. */
static void disputed_death_waits_one_interval_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 5, false);

	w->cut[4] = 7;
	sm_run_ticks(w, w->config.dead_threshold);
	run_deadline(w, 50);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).members, 31);
	sm_run_ticks(w, 1);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).members, 15);
}

static void recurring_pause_gets_another_interval_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);

	sm_crash_node(w, 2, 6);
	w->nodes[2].off = false;
	sm_run_ticks(w, 20);
	sm_crash_node(w, 2, w->config.dead_threshold);
	run_deadline(w, 50);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).members, 7);
	sm_run_ticks(w, 1);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).members, 3);
}

/* Node 4 has long been silent too, so the network may be failing rather than node 5. */
static void second_silent_member_defers_the_report_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 5, false);

	sm_crash_node(w, 4, 2);
	/* Its last heartbeat arrived between two ticks. */
	w->nodes[0].sm->detect.peers[4].member.deadline_ms += 20;
	sm_crash_node(w, 3, w->config.dead_threshold - 2);
	run_deadline(w, 50);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).unreachable, 0);
}

/* A node that is a majority by itself needs no reports, so only its tick can reveal its pause. */
static void deadline_after_pause_removes_no_node_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create(test, 3, false);

	w->config.nodes.node[0].votes = 3;
	sm_start_nodes(w, 3, 100);
	sm_run_ticks(w, 80);
	run_deadline(w, 2000);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).members, 7);
}

static enum cman_drop send_death_notice(struct sm_world *w, u32 from, u64 incarnation, u32 to)
{
	struct cman_event event = {
		.type = CMAN_EV_DEATH_NOTICE,
		.death = { .nodeid = from + 1, .incarnation = incarnation },
	};
	enum cman_drop drop;

	sm_send_event(w, to, &event);
	drop = w->actions.drop;
	sm_flush_packets(w);
	return drop;
}

/* Node @from ends, and only node @to gets its notice. */
static void die(struct sm_world *w, u32 from, u32 to)
{
	w->nodes[from].off = true;
	KUNIT_EXPECT_EQ(w->test, send_death_notice(w, from, w->nodes[from].incarnation, to), 0);
}

static void dying_coordinator_is_removed_as_failed_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	const struct sm_seen *seen;

	die(w, 0, 1);
	seen = sm_require_action(test, &w->nodes[1], CMAN_ACT_SUSPECT, 0);
	KUNIT_EXPECT_EQ(test, seen->action.suspect.reason, CMAN_SUSPECT_DYING);
	seen = sm_require_action(test, &w->nodes[2], CMAN_ACT_VIEW, 0);
	KUNIT_EXPECT_EQ(test, seen->nr_members, 2);
	KUNIT_EXPECT_EQ(test, seen->first_reason, VCS_LEAVE_FAILED);
	KUNIT_EXPECT_EQ(test, seen->fenced, 0);
}

/* If node 3 reported node 2 early, node 1 would see a broken link, and evict node 3. */
static void notice_that_coordinator_misses_costs_the_timeout_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);

	die(w, 1, 2);
	sm_run_ticks(w, w->config.dead_threshold - 1);
	KUNIT_EXPECT_EQ(test, w->nodes[0].sm->detect.evict, 0);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).members, 7);
	sm_run_ticks(w, 2);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).members, 5);
}

static void late_notice_spares_the_successor_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	u64 old = w->nodes[2].incarnation;

	sm_start_node(w, 2, w->nodes[2].load_id);
	sm_run_ticks(w, 1);
	KUNIT_EXPECT_EQ(test, send_death_notice(w, 2, old, 0), CMAN_DROP_STALE);
	sm_run_ticks(w, 30);
	KUNIT_EXPECT_EQ(test, sm_require_action(test, &w->nodes[0], CMAN_ACT_VIEW, 0)->flags,
			VCS_MEMBER_PREV_FENCED);
	KUNIT_EXPECT_EQ(test, send_death_notice(w, 2, old, 0), CMAN_DROP_STALE);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).members, 7);
}

/* The node is replaced in one view, and its successor must not inherit the notice. */
static void notice_ends_with_its_incarnation_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);

	die(w, 1, 2);
	sm_start_node(w, 1, w->nodes[1].load_id);
	sm_run_ticks(w, 30);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[2]).generation, 2);
	KUNIT_EXPECT_EQ(test, w->nodes[2].sm->detect.dead, 0);
}

static void dying_peer_of_two_is_fenced_before_its_removal_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 2, true);
	struct cman_event fenced = { .type = CMAN_EV_FENCED, .fenced.success = true };
	const struct sm_seen *fence;

	die(w, 0, 1);
	fence = sm_require_action(test, &w->nodes[1], CMAN_ACT_FENCE, 0);
	KUNIT_EXPECT_EQ(test, fence->action.fence.delay_ms, 0);
	KUNIT_EXPECT_FALSE(test, sm_status_of(&w->nodes[1]).quorate);
	sm_run_ticks(w, 3);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[1]).members, 3);
	fenced.fenced.cookie = fence->action.fence.cookie;
	sm_send_event(w, 1, &fenced);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[1]).members, 2);
}

static void removal_needs_majority_test(struct kunit *test)
{
	struct sm_world *w;

	w = sm_world_create_formed(test, 4, false);
	sm_crash_node(w, 0, 30);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[1]).generation, 2);
	/* Three of the four nodes remain. After two more failures, there is no majority. */
	w->nodes[1].off = true;
	w->nodes[2].off = true;
	sm_run_ticks(w, 30);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[3]).generation, 2);
	KUNIT_EXPECT_FALSE(test, sm_status_of(&w->nodes[3]).quorate);
}

/* An admitted node never received its first view, and formed another cluster instead. */
static void member_that_forms_other_cluster_is_removed_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 4, false);
	struct cman_msg hello = {
		.type = CMAN_MSG_HELLO,
		.role = CMAN_ROLE_MEMBER,
		.uuid = { .id = { 99 } },
		.generation = 1,
		.slot = 1000,
		.min_slot = 1000,
		.ballot = 1ULL << 32 | 1,
	};
	const struct cman_sm *sm = w->nodes[0].sm;
	u32 n, beat;

	cman_options_from_config(&hello.options, &w->config);
	w->nodes[3].off = true;
	for (beat = 0; beat < 5; beat++) {
		for (n = 0; n < 3; n++) {
			sm_inject(w, 3, n, &hello);
			sm_flush_packets(w);
		}
		KUNIT_EXPECT_LT(test, sm->detect.peers[3].member.slot, 1000);
		sm_run_ticks(w, 1);
	}
	/* The node is removed before its heartbeats time out. */
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).generation, 2);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).members, 7);
}

static void paused_node_does_not_suspect_peers_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	u32 n;

	/* Node 3 is paused for about two seconds. On resuming, it must not suspect its peers. */
	sm_crash_node(w, 2, 9);
	w->nodes[2].off = false;
	w->now += 900;
	w->nodes[0].late_ms = 900;
	w->nodes[1].late_ms = 900;
	w->nodes[2].late_ms = 1800;
	/* User space on node 3 was paused too. That pause must not be treated as a stall. */
	w->nodes[2].progress_age_ms = 1800;
	sm_run_ticks(w, 1);
	w->nodes[0].late_ms = 0;
	w->nodes[1].late_ms = 0;
	w->nodes[2].late_ms = 0;
	/* The processes resume a little later than the heartbeat timer. */
	for (n = 0; n < 5; n++) {
		w->nodes[2].progress_age_ms += 100;
		sm_run_ticks(w, 1);
	}
	w->nodes[2].progress_age_ms = 0;
	sm_run_ticks(w, 20);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).generation, 1);
	KUNIT_EXPECT_NULL(test, sm_find_action(&w->nodes[2], CMAN_ACT_SUSPECT, 0));
	KUNIT_EXPECT_TRUE(test, sm_has_logged(&w->nodes[2], CMAN_LOG_STARVED));
}

static void stalled_node_is_evicted_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	const struct sm_seen *evicted;

	w->nodes[0].progress_age_ms = 1001;
	sm_run_ticks(w, 10);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[1]).generation, 2);
	evicted = sm_require_action(test, &w->nodes[0], CMAN_ACT_EVICTED, 0);
	KUNIT_EXPECT_EQ(test, evicted->action.evicted.reason, VCS_LEAVE_FAILED);
}

static void broken_link_evicts_one_node_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	const struct sm_seen *evicted;

	w->cut[0] = BIT_ULL(2);
	sm_run_ticks(w, 40);
	w->cut[0] = 0;
	sm_run_ticks(w, 2);
	evicted = sm_require_action(test, &w->nodes[2], CMAN_ACT_EVICTED, 0);
	KUNIT_EXPECT_EQ(test, evicted->action.evicted.reason, VCS_LEAVE_REMOVED);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[1]).members, 3);
}

static void cut_link(struct sm_world *w, u32 a, u32 b)
{
	w->cut[a] |= BIT_ULL(b);
	w->cut[b] |= BIT_ULL(a);
}

static u32 count_delivered_msgs(const struct sm_node *node)
{
	u32 nr = 0;

	while (sm_find_action(node, CMAN_ACT_DELIVER, nr))
		nr++;
	return nr;
}

/*
 * Resolving two broken links would take two evictions and leave no majority, so no node is evicted.
 * Message delivery must continue on all four nodes, for more slots than the decision ring holds.
 * The coordinator learns the progress of an unreachable node from the other members.
 */
static void no_eviction_if_quorum_would_be_lost_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 4, false);
	u32 n;

	cut_link(w, 0, 1);
	cut_link(w, 2, 3);
	sm_run_ticks(w, 60);
	for (n = 0; n < 4; n++)
		w->nodes[n].nr_seen = 0;
	for (n = 0; n < 3 * CMAN_RING; n++) {
		sm_submit(w, n % 4 == 1 ? 0 : n % 4, n, 0);
		sm_flush_packets(w);
		sm_run_ticks(w, 2);
	}
	for (n = 0; n < 4; n++)
		KUNIT_EXPECT_EQ_MSG(test, count_delivered_msgs(&w->nodes[n]),
				    3 * CMAN_RING, "node %u", n + 1);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).generation, 1);
}

/* With two broken links, evictions wait until a fifth node joins and provides a majority. */
static void deferred_eviction_runs_after_join_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create(test, 5, false);
	const struct sm_seen *view;

	sm_start_nodes(w, 4, 100);
	sm_run_ticks(w, 30);
	KUNIT_ASSERT_EQ(test, sm_status_of(&w->nodes[0]).members, 15);
	cut_link(w, 0, 1);
	cut_link(w, 2, 3);
	sm_run_ticks(w, 60);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).generation, 1);
	w->nodes[0].nr_seen = 0;
	sm_start_node(w, 4, 104);
	sm_run_ticks(w, 60);
	view = sm_require_action(test, &w->nodes[0], CMAN_ACT_VIEW, 0);
	KUNIT_EXPECT_EQ(test, view->nr_members, 5);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).members, 21);
	KUNIT_EXPECT_TRUE(test, sm_status_of(&w->nodes[4]).quorate);
}

static void minority_removes_no_node_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);

	w->cut[2] = 3;
	w->cut[0] = 4;
	w->cut[1] = 4;
	sm_run_ticks(w, 100);
	KUNIT_EXPECT_NULL(test, sm_find_action(&w->nodes[2], CMAN_ACT_VIEW, 0));
	KUNIT_EXPECT_NULL(test, sm_find_action(&w->nodes[2], CMAN_ACT_FENCE, 0));
	KUNIT_EXPECT_FALSE(test, sm_status_of(&w->nodes[2]).quorate);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).members, 3);
}

/* If the nodes are paused, the timeout of a pending eviction restarts. */
static void pause_restarts_eviction_timeout_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	u32 n;

	w->cut[2] = ~0ULL;
	for (n = 0; n < 20 && !w->nodes[0].sm->detect.evict; n++)
		sm_run_ticks(w, 1);
	KUNIT_ASSERT_LT(test, n, 20);
	w->cut[2] = 0;
	w->now += 900;
	for (n = 0; n < 3; n++)
		w->nodes[n].late_ms = 900;
	sm_run_ticks(w, 1);
	for (n = 0; n < 3; n++)
		w->nodes[n].late_ms = 0;
	sm_run_ticks(w, 20);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).generation, 1);
	/* A dead node is still removed, however often the other nodes are paused. */
	w->nodes[2].off = true;
	for (n = 0; n < 2; n++)
		w->nodes[n].late_ms = 300;
	for (n = 0; n < 60; n++) {
		w->now += 300;
		sm_run_ticks(w, 1);
	}
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).generation, 2);
}

/* After a complete outage, a node that returns just after the others is not declared dead. */
static void node_returning_late_from_outage_stays_member_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	u32 late, n;

	/* A hypervisor may resume its guests 1.5 seconds apart. */
	for (late = 1; late < 25; late += 2) {
		for (n = 0; n < 3; n++)
			w->cut[n] = ~0ULL;
		sm_run_ticks(w, 30);
		w->cut[0] = BIT_ULL(2);
		w->cut[1] = BIT_ULL(2);
		sm_run_ticks(w, late);
		memset(w->cut, 0, sizeof(w->cut));
		sm_run_ticks(w, 20);
		for (n = 0; n < 3; n++) {
			struct cman_status status = sm_status_of(&w->nodes[n]);

			KUNIT_EXPECT_EQ_MSG(test, status.generation, 1, "%u ticks late", late);
			KUNIT_EXPECT_TRUE(test, status.quorate);
		}
	}
	/* A node that does not return is removed. */
	for (n = 0; n < 3; n++)
		w->cut[n] = ~0ULL;
	sm_run_ticks(w, 30);
	w->nodes[2].off = true;
	memset(w->cut, 0, sizeof(w->cut));
	sm_run_ticks(w, 60);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).generation, 2);
}

/*
 * When links recover one by one, no node is evicted until the last link has also had the full
 * timeout to recover.
 */
static void staggered_link_recovery_evicts_no_node_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	u32 n;

	for (n = 0; n < 3; n++)
		w->cut[n] = ~0ULL;
	sm_run_ticks(w, 30);
	w->cut[0] = BIT_ULL(2);
	w->cut[1] = BIT_ULL(2);
	sm_run_ticks(w, w->config.dead_threshold - 1);
	w->cut[0] = 0;
	w->cut[2] = BIT_ULL(1);
	sm_run_ticks(w, w->config.dead_threshold / 2);
	/* The link between nodes 2 and 3 is still down, but neither node is evicted. */
	KUNIT_EXPECT_FALSE(test, sm_has_logged(&w->nodes[0], CMAN_LOG_EVICT));
	w->cut[1] = 0;
	w->cut[2] = 0;
	sm_run_ticks(w, 20);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).generation, 1);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).members, 7);
}

/* Isolate all nodes for @ticks, then reconnect nodes 1 and 2, which together have quorum. */
static void simulate_outage(struct sm_world *w, u32 ticks)
{
	u32 n;

	for (n = 0; n < 3; n++)
		w->cut[n] = ~0ULL;
	sm_run_ticks(w, ticks);
	w->cut[0] = BIT_ULL(2);
	w->cut[1] = BIT_ULL(2);
}

static struct sm_world *create_world_after_outage(struct kunit *test, u32 ticks)
{
	struct sm_world *w = sm_world_create(test, 3, false);

	w->config.join_wait_ms = 10000;
	sm_start_nodes(w, 3, 100);
	sm_run_ticks(w, 100);
	simulate_outage(w, ticks);
	return w;
}

/* Expect node 3 to stay a member for about @ticks, and to be removed within another second. */
static void expect_grace_period(struct kunit *test, struct sm_world *w, u32 ticks)
{
	sm_run_ticks(w, ticks - 3);
	KUNIT_EXPECT_TRUE(test, sm_status_of(&w->nodes[0]).quorate);
	KUNIT_EXPECT_TRUE(test, sm_has_logged(&w->nodes[0], CMAN_LOG_GRACE_PERIOD));
	KUNIT_EXPECT_EQ_MSG(test, sm_status_of(&w->nodes[0]).members, 7,
			    "expected a grace period of %u ticks", ticks);
	sm_run_ticks(w, 13);
	KUNIT_EXPECT_EQ_MSG(test, sm_status_of(&w->nodes[0]).members, 3,
			    "expected a grace period of %u ticks", ticks);
}

/* A longer outage gives a longer grace period. The 10 ticks of detection time do not count. */
static void grace_period_grows_with_outage_test(struct kunit *test)
{
	expect_grace_period(test, create_world_after_outage(test, 20), 30);
	expect_grace_period(test, create_world_after_outage(test, 50), 80);
	/* The longest grace period is join_wait plus three seconds. */
	expect_grace_period(test, create_world_after_outage(test, 300), 130);
}

/*
 * A brief reconnection during an outage does not shorten the grace period. For example, a network
 * switch may forward packets for a moment while it boots.
 */
static void brief_reconnect_keeps_grace_period_test(struct kunit *test)
{
	struct sm_world *w = create_world_after_outage(test, 300);

	sm_run_ticks(w, 20);
	simulate_outage(w, 20);
	expect_grace_period(test, w, 130);
}

static void earlier_outage_does_not_extend_grace_period_test(struct kunit *test)
{
	struct sm_world *w = create_world_after_outage(test, 300);

	memset(w->cut, 0, sizeof(w->cut));
	sm_run_ticks(w, 140);
	simulate_outage(w, 20);
	expect_grace_period(test, w, 30);
}

static void node_returning_in_grace_period_stays_member_test(struct kunit *test)
{
	struct sm_world *w = create_world_after_outage(test, 100);

	sm_run_ticks(w, 120);
	memset(w->cut, 0, sizeof(w->cut));
	sm_run_ticks(w, 20);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[2]).generation, 1);
	KUNIT_EXPECT_TRUE(test, sm_status_of(&w->nodes[2]).quorate);
}

/* The grace period ends early if the missing node restarts: its old incarnation cannot return. */
static void restart_ends_grace_period_test(struct kunit *test)
{
	struct sm_world *w = create_world_after_outage(test, 100);

	sm_run_ticks(w, 5);
	memset(w->cut, 0, sizeof(w->cut));
	sm_start_node(w, 2, 200);
	sm_run_ticks(w, 60);
	KUNIT_EXPECT_GT(test, sm_status_of(&w->nodes[0]).generation, 1);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[2]).members, 7);
}

static struct kunit_case cman_detect_cases[] = {
	KUNIT_CASE(dead_node_is_removed_test),
	KUNIT_CASE(node_is_removed_at_its_deadline_test),
	KUNIT_CASE(disputed_death_waits_one_interval_test),
	KUNIT_CASE(recurring_pause_gets_another_interval_test),
	KUNIT_CASE(second_silent_member_defers_the_report_test),
	KUNIT_CASE(deadline_after_pause_removes_no_node_test),
	KUNIT_CASE(dying_coordinator_is_removed_as_failed_test),
	KUNIT_CASE(notice_that_coordinator_misses_costs_the_timeout_test),
	KUNIT_CASE(late_notice_spares_the_successor_test),
	KUNIT_CASE(notice_ends_with_its_incarnation_test),
	KUNIT_CASE(dying_peer_of_two_is_fenced_before_its_removal_test),
	KUNIT_CASE(removal_needs_majority_test),
	KUNIT_CASE(member_that_forms_other_cluster_is_removed_test),
	KUNIT_CASE(paused_node_does_not_suspect_peers_test),
	KUNIT_CASE(stalled_node_is_evicted_test),
	KUNIT_CASE(broken_link_evicts_one_node_test),
	KUNIT_CASE(no_eviction_if_quorum_would_be_lost_test),
	KUNIT_CASE(deferred_eviction_runs_after_join_test),
	KUNIT_CASE(minority_removes_no_node_test),
	KUNIT_CASE(pause_restarts_eviction_timeout_test),
	KUNIT_CASE(node_returning_late_from_outage_stays_member_test),
	KUNIT_CASE(staggered_link_recovery_evicts_no_node_test),
	KUNIT_CASE(grace_period_grows_with_outage_test),
	KUNIT_CASE(brief_reconnect_keeps_grace_period_test),
	KUNIT_CASE(earlier_outage_does_not_extend_grace_period_test),
	KUNIT_CASE(node_returning_in_grace_period_stays_member_test),
	KUNIT_CASE(restart_ends_grace_period_test),
	{}
};

VCS_TEST_SUITE(cman_detect, cman_detect_cases);
