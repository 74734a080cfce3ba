// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests which cluster shuts down when two clusters with different UUIDs or diverged views meet. A
 * single HELLO never shuts a cluster down, because it could be a replay.
 */
#include "sm_world.h"
#include "suite.h"

/* An incarnation of node 3 that belongs to the other cluster. */
#define OTHER_INCARNATION 12345

static const struct vcs_uuid other_uuid = { .id = { 99 } };

static void inject_from_other_cluster(struct sm_world *w, u32 n, const struct cman_msg *msg)
{
	sm_inject_as(w, 2, OTHER_INCARNATION, n, msg);
}

/* Send node 1 a HELLO from a member of cluster @uuid. The sender's options are in @config. */
static void inject_hello(struct sm_world *w, const struct vcs_uuid *uuid,
			 const struct cman_config *config, bool quorate)
{
	struct cman_msg hello = {
		.type = CMAN_MSG_HELLO,
		.role = CMAN_ROLE_MEMBER,
		.flags = quorate ? CMAN_HELLO_QUORATE : 0,
		.uuid = *uuid,
		.generation = 1,
		.slot = 10,
		.min_slot = 10,
		.ballot = 1ULL << 32 | 1,
	};

	cman_options_from_config(&hello.options, config);
	inject_from_other_cluster(w, 0, &hello);
}

/* Notify node 1 that its @incarnation has been evicted. */
static void inject_evicted(struct sm_world *w, const struct vcs_uuid *uuid, u64 incarnation)
{
	struct cman_msg evicted = {
		.type = CMAN_MSG_EVICTED,
		.uuid = *uuid,
		.generation = 1,
		.slot = 10,
		.incarnation = incarnation,
		.code = VCS_LEAVE_FAILED,
	};

	inject_from_other_cluster(w, 0, &evicted);
}

/* Deliver all queued packets. Returns true if they include an EVICTED for OTHER_INCARNATION. */
static bool flush_and_find_evicted_msg(struct sm_world *w)
{
	struct cman_msg msg;
	bool sent = false;
	u32 i;

	for (i = 0; i < w->nr_wire; i++)
		if (!cman_msg_decode(&msg, w->wire[i].data, w->wire[i].len) &&
		    msg.type == CMAN_MSG_EVICTED &&
		    msg.incarnation == OTHER_INCARNATION)
			sent = w->wire[i].dst == BIT_ULL(2);
	sm_flush_packets(w);
	return sent;
}

static void expect_still_member(struct sm_world *w)
{
	KUNIT_EXPECT_NULL(w->test, sm_find_action(&w->nodes[0], CMAN_ACT_EVICTED, 0));
	KUNIT_EXPECT_EQ(w->test, sm_status_of(&w->nodes[0]).role, CMAN_ROLE_MEMBER);
}

/* Returns a cluster in which node 1 has just lost quorum. */
static struct sm_world *create_inquorate_world(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	u32 n;

	w->nodes[1].off = true;
	w->nodes[2].off = true;
	for (n = 0; n < 40 && sm_status_of(&w->nodes[0]).quorate; n++)
		sm_run_ticks(w, 1);
	KUNIT_ASSERT_LT(test, n, 40);
	return w;
}

static void other_cluster_evicts_inquorate_node_test(struct kunit *test)
{
	struct sm_world *w = create_inquorate_world(test);
	const struct sm_seen *evicted;

	sm_run_ticks(w, 30);
	inject_evicted(w, &other_uuid, w->nodes[0].incarnation);
	KUNIT_EXPECT_EQ(test, w->actions.drop, CMAN_DROP_NONE);
	evicted = sm_require_action(test, &w->nodes[0], CMAN_ACT_EVICTED, 0);
	KUNIT_EXPECT_EQ(test, evicted->action.evicted.reason, VCS_LEAVE_INCONSISTENT);
	KUNIT_EXPECT_TRUE(test, sm_has_logged(&w->nodes[0], CMAN_LOG_SELF_EVICT));
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).role, CMAN_ROLE_ENDED);
}

/* A replayed EVICTED message is ignored, because it names the receiver's earlier incarnation. */
static void stale_eviction_is_ignored_test(struct kunit *test)
{
	struct sm_world *w = create_inquorate_world(test);

	sm_run_ticks(w, 30);
	inject_evicted(w, &other_uuid, w->nodes[0].incarnation - 1);
	KUNIT_EXPECT_EQ(test, w->actions.drop, CMAN_DROP_STALE);
	expect_still_member(w);
}

/*
 * A node that is quorate, or was until recently, ignores an EVICTED message from another cluster,
 * because the sender's cluster may be the one that has to shut down.
 */
static void quorate_node_ignores_eviction_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);

	inject_evicted(w, &other_uuid, w->nodes[0].incarnation);
	KUNIT_EXPECT_EQ(test, w->actions.drop, CMAN_DROP_UUID);
	expect_still_member(w);

	w = create_inquorate_world(test);
	inject_evicted(w, &other_uuid, w->nodes[0].incarnation);
	KUNIT_EXPECT_EQ(test, w->actions.drop, CMAN_DROP_UUID);
	expect_still_member(w);
}

/* EVICTED is sent only by a quorate node, and only to an inquorate one. */
static void only_quorate_node_sends_evicted_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);

	inject_hello(w, &other_uuid, &w->config, true);
	KUNIT_EXPECT_FALSE(test, flush_and_find_evicted_msg(w));
	inject_hello(w, &other_uuid, &w->config, false);
	KUNIT_EXPECT_TRUE(test, flush_and_find_evicted_msg(w));

	w = create_inquorate_world(test);
	inject_hello(w, &other_uuid, &w->config, false);
	KUNIT_EXPECT_FALSE(test, flush_and_find_evicted_msg(w));
}

/* A single replayed HELLO from an earlier cluster does not evict a node that lacks quorum. */
static void replayed_hello_does_not_evict_test(struct kunit *test)
{
	struct sm_world *w = create_inquorate_world(test);

	sm_run_ticks(w, 30);
	inject_hello(w, &other_uuid, &w->config, true);
	expect_still_member(w);
}

/* A single replayed HELLO with outdated options does not make a join fail. */
static void replayed_hello_does_not_fail_join_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create(test, 3, false);
	struct cman_config *before = &w->nodes[2].sm->config;

	*before = w->config;
	before->heartbeat_ms = 200;
	sm_start_node(w, 0, 100);
	sm_run_ticks(w, 5);
	inject_hello(w, &other_uuid, before, true);
	KUNIT_EXPECT_NULL(test, sm_find_action(&w->nodes[0], CMAN_ACT_JOIN_REFUSED, 0));
}

/*
 * Two partitions have fenced each other, so two different views have the same UUID and generation.
 * Only a node that lacks quorum obeys an EVICTED message from the other partition.
 */
static void diverged_view_evicts_only_inquorate_node_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	struct vcs_uuid own = w->nodes[0].sm->state.uuid;
	u64 incarnation = w->nodes[0].incarnation;

	inject_hello(w, &own, &w->config, false);
	KUNIT_EXPECT_TRUE(test, flush_and_find_evicted_msg(w));
	inject_evicted(w, &own, incarnation);
	expect_still_member(w);

	w = create_inquorate_world(test);
	own = w->nodes[0].sm->state.uuid;
	incarnation = w->nodes[0].incarnation;
	sm_run_ticks(w, 30);
	inject_hello(w, &own, &w->config, false);
	KUNIT_EXPECT_FALSE(test, flush_and_find_evicted_msg(w));
	inject_evicted(w, &own, incarnation);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).role, CMAN_ROLE_ENDED);
}

/*
 * The members of a view have all stopped, and a different view now has the same generation number.
 * Decisions from the old view must be rejected, whichever node forwards them.
 */
static void decision_from_diverged_view_is_dropped_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	const struct cman_sm *sm = w->nodes[0].sm;
	const struct cman_agreed_msg agreed = {
		.nodeid = 3, .seq = 1, .data = "x", .len = 1,
	};
	u8 value[512];
	struct cman_msg decide = {
		.type = CMAN_MSG_DECIDE,
		.uuid = sm->state.uuid,
		.generation = 1,
		.slot = sm->paxos.slot + 1,
		.value = value,
		.value_len = cman_batch_start(value),
	};
	struct cman_state *next;

	next = test_alloc(test, sizeof(*next));
	KUNIT_ASSERT_TRUE(test, cman_batch_add(value, &decide.value_len, sizeof(value), &agreed));
	inject_from_other_cluster(w, 0, &decide);
	KUNIT_EXPECT_EQ(test, w->actions.drop, CMAN_DROP_STALE);
	KUNIT_EXPECT_NULL(test, sm_find_action(&w->nodes[0], CMAN_ACT_DELIVER, 0));

	/* A view that omits a current member without listing it as departed. */
	*next = sm->state;
	next->generation = 2;
	next->nr_departed = 0;
	next->nr_members = 2;
	decide.value_len = cman_view_encode(next, value, sizeof(value));
	KUNIT_ASSERT_NE(test, decide.value_len, 0);
	inject_from_other_cluster(w, 0, &decide);
	KUNIT_EXPECT_EQ(test, w->actions.drop, CMAN_DROP_STALE);

	/* A view in which a member's incarnation differs from that in the current view. */
	*next = sm->state;
	next->generation = 2;
	next->nr_departed = 0;
	next->members[2].incarnation = OTHER_INCARNATION;
	decide.value_len = cman_view_encode(next, value, sizeof(value));
	KUNIT_ASSERT_NE(test, decide.value_len, 0);
	inject_from_other_cluster(w, 0, &decide);
	KUNIT_EXPECT_EQ(test, w->actions.drop, CMAN_DROP_STALE);
	expect_still_member(w);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).generation, 1);
}

/* For @ticks ticks, send heartbeats to node 1 from another, quorate cluster with @votes votes. */
static void inject_other_cluster_heartbeats(struct sm_world *w, u32 votes, u8 uuid, u32 ticks)
{
	struct cman_msg hello = {
		.type = CMAN_MSG_HELLO,
		.role = CMAN_ROLE_MEMBER,
		.flags = CMAN_HELLO_QUORATE,
		.uuid.id = { uuid },
		.generation = 1,
		.slot = 10,
		.votes = votes,
	};

	while (ticks--) {
		inject_from_other_cluster(w, 0, &hello);
		sm_run_ticks(w, 1);
	}
}

/*
 * Of two separately formed quorate clusters, the one with fewer votes must shut down (safety.rst,
 * P10). The cluster UUID breaks a tie.
 */
static void cluster_with_fewer_votes_shuts_down_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	u8 own = w->nodes[0].sm->state.uuid.id[0];

	inject_other_cluster_heartbeats(w, 2, 0, 40);
	inject_other_cluster_heartbeats(w, 3, 0xff, 40);
	expect_still_member(w);
	/*
	 * A few heartbeats from the larger cluster do not evict node 1. Their sender may just have
	 * resumed from a pause, and still report an outdated quorum state.
	 */
	inject_other_cluster_heartbeats(w, 4, 0xff, 19);
	expect_still_member(w);
	sm_run_ticks(w, 15);
	inject_other_cluster_heartbeats(w, 4, 0xff, 19);
	expect_still_member(w);
	inject_other_cluster_heartbeats(w, 4, 0xff, 3);
	KUNIT_EXPECT_NOT_NULL(test, sm_find_action(&w->nodes[0], CMAN_ACT_EVICTED, 0));

	w = sm_world_create_formed(test, 3, false);
	KUNIT_ASSERT_GT(test, own, 0);
	inject_other_cluster_heartbeats(w, 3, 0, 22);
	KUNIT_EXPECT_NOT_NULL(test, sm_find_action(&w->nodes[0], CMAN_ACT_EVICTED, 0));
}

/*
 * Some members of the first view restarted and formed a second cluster. Neither cluster can become
 * quorate. Once the two clusters can communicate, exactly one of them must shut down.
 */
static void one_of_two_inquorate_clusters_shuts_down_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 5, false);
	u32 n;

	for (n = 2; n < 5; n++)
		w->nodes[n].off = true;
	/* Nodes 3 to 5 form a second cluster, and then lose one member. */
	w->cut[0] = ~3ULL;
	w->cut[1] = ~3ULL;
	for (n = 2; n < 5; n++) {
		w->cut[n] = 3;
		sm_start_node(w, n, n + 10);
	}
	sm_run_ticks(w, 60);
	KUNIT_ASSERT_EQ(test, sm_status_of(&w->nodes[2]).members, 0x1c);
	sm_crash_node(w, 4, 30);
	KUNIT_ASSERT_FALSE(test, sm_status_of(&w->nodes[0]).quorate);
	KUNIT_ASSERT_FALSE(test, sm_status_of(&w->nodes[2]).quorate);
	memset(w->cut, 0, sizeof(w->cut));
	sm_run_ticks(w, 30);
	for (n = 0; n < 2; n++)
		KUNIT_EXPECT_NE(test, !sm_find_action(&w->nodes[n], CMAN_ACT_EVICTED, 0),
				!sm_find_action(&w->nodes[n + 2], CMAN_ACT_EVICTED, 0));
}

/*
 * A heartbeat from a later view shows that this node's view is outdated, so the node loses quorum
 * (safety.rst, G2).
 */
static void outdated_view_is_not_quorate_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	struct cman_msg hello = {
		.type = CMAN_MSG_HELLO, .role = CMAN_ROLE_MEMBER, .generation = 2,
		.uuid = w->nodes[0].sm->state.uuid, .options = w->nodes[0].sm->options,
	};

	sm_inject(w, 1, 0, &hello);
	KUNIT_EXPECT_FALSE(test, sm_status_of(&w->nodes[0]).quorate);
	sm_flush_packets(w);
}

static void stalled_members_do_not_count_for_quorum_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);

	w->nodes[1].progress_age_ms = 2 * w->config.stall_ms;
	w->nodes[2].progress_age_ms = 2 * w->config.stall_ms;
	sm_run_ticks(w, 1);
	KUNIT_EXPECT_FALSE(test, sm_status_of(&w->nodes[0]).quorate);
}

/*
 * The smaller cluster shuts down even if the larger cluster's nodes are not in its nodelist
 * (safety.rst, P10).
 */
static void larger_cluster_of_unknown_nodes_evicts_node_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	struct cman_msg hello = {
		.type = CMAN_MSG_HELLO, .role = CMAN_ROLE_MEMBER,
		.flags = CMAN_HELLO_QUORATE, .votes = 4,
	};
	u32 i;

	for (i = 0; i < 30; i++) {
		sm_inject(w, 3, 0, &hello);
		sm_run_ticks(w, 1);
	}
	KUNIT_EXPECT_NOT_NULL(test, sm_find_action(&w->nodes[0], CMAN_ACT_EVICTED, 0));
}

/* Only the members of this cluster take part in a ballot (safety.rst, P2 and P5). */
static void prepare_from_non_member_is_dropped_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	struct cman_msg msg = {
		.type = CMAN_MSG_PREPARE, .generation = 1, .ballot = 9ULL << 32 | 3,
		.slot = w->nodes[1].sm->paxos.slot + 1,
	};

	KUNIT_EXPECT_EQ(test, sm_inject(w, 2, 1, &msg), CMAN_DROP_UUID);
	msg.uuid = w->nodes[1].sm->state.uuid;
	w->nodes[2].incarnation++;
	KUNIT_EXPECT_EQ(test, sm_inject(w, 2, 1, &msg), CMAN_DROP_STALE);
	w->nodes[2].incarnation--;
	KUNIT_EXPECT_EQ(test, sm_inject(w, 2, 1, &msg), CMAN_DROP_NONE);
	sm_flush_packets(w);
	/*
	 * A member is also ignored if an accepted proposal lists it as fenced or restarted
	 * (safety.rst, P7).
	 */
	w->nodes[1].sm->consensus.ended = BIT_ULL(2);
	KUNIT_EXPECT_EQ(test, sm_inject(w, 2, 1, &msg), CMAN_DROP_STALE);
}

/*
 * A clean leave avoids fencing, so LEAVE is accepted only from the member's current incarnation
 * (safety.rst, G6).
 */
static void leave_from_other_incarnation_is_dropped_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	struct cman_msg msg = { .type = CMAN_MSG_LEAVE, .generation = 1 };

	msg.uuid = w->nodes[0].sm->state.uuid;
	w->nodes[2].incarnation++;
	KUNIT_EXPECT_EQ(test, sm_inject(w, 2, 0, &msg), CMAN_DROP_STATE);
}

/*
 * A delayed reply to an earlier ballot does not count in the current one (safety.rst, P2 and P4).
 */
static void reply_to_earlier_ballot_is_ignored_test(struct kunit *test)
{
	struct cman_paxos *paxos = &sm_world_create_formed(test, 3, false)->nodes[0].sm->paxos;
	u64 earlier = paxos->leader.ballot;

	KUNIT_ASSERT_TRUE(test, cman_paxos_prepare(paxos));
	KUNIT_EXPECT_FALSE(test, cman_paxos_recv_promise(paxos, 1, earlier, 0, NULL, 0));
	KUNIT_EXPECT_TRUE(test,
			  cman_paxos_recv_promise(paxos, 1, paxos->leader.ballot, 0, NULL, 0));
	cman_paxos_become_leader(paxos);
	KUNIT_ASSERT_TRUE(test, cman_paxos_propose(paxos));
	KUNIT_EXPECT_FALSE(test, cman_paxos_recv_accepted(paxos, 1, earlier));
	KUNIT_EXPECT_TRUE(test, cman_paxos_recv_accepted(paxos, 1, paxos->leader.ballot));
}

static struct kunit_case cman_conflict_cases[] = {
	KUNIT_CASE(other_cluster_evicts_inquorate_node_test),
	KUNIT_CASE(stale_eviction_is_ignored_test),
	KUNIT_CASE(quorate_node_ignores_eviction_test),
	KUNIT_CASE(only_quorate_node_sends_evicted_test),
	KUNIT_CASE(replayed_hello_does_not_evict_test),
	KUNIT_CASE(replayed_hello_does_not_fail_join_test),
	KUNIT_CASE(diverged_view_evicts_only_inquorate_node_test),
	KUNIT_CASE(decision_from_diverged_view_is_dropped_test),
	KUNIT_CASE(cluster_with_fewer_votes_shuts_down_test),
	KUNIT_CASE(one_of_two_inquorate_clusters_shuts_down_test),
	KUNIT_CASE(outdated_view_is_not_quorate_test),
	KUNIT_CASE(stalled_members_do_not_count_for_quorum_test),
	KUNIT_CASE(larger_cluster_of_unknown_nodes_evicts_node_test),
	KUNIT_CASE(prepare_from_non_member_is_dropped_test),
	KUNIT_CASE(leave_from_other_incarnation_is_dropped_test),
	KUNIT_CASE(reply_to_earlier_ballot_is_ignored_test),
	{}
};

VCS_TEST_SUITE(cman_conflict, cman_conflict_cases);
