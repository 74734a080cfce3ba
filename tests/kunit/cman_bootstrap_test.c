// SPDX-License-Identifier: GPL-2.0-only
/* Tests cluster formation: which nodes form a cluster, when, and with which configuration. */
#include "sm_world.h"
#include "suite.h"

static void invalid_config_is_rejected_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create(test, 3, false);
	struct cman_config *bad = &w->nodes[0].sm->config;

#define REFUSED(change) do {						\
		*bad = w->config;					\
		change;							\
		KUNIT_EXPECT_NOT_NULL(test, cman_config_check(bad));	\
	} while (0)
	REFUSED(bad->nodeid = 9);
	REFUSED(bad->nodes.nr = 0);
	REFUSED(bad->nodes.nr = CMAN_NODES_MAX + 1);
	REFUSED(bad->nodes.node[1].nodeid = 1);
	REFUSED(bad->nodes.node[0].nodeid = 0);
	REFUSED(bad->nodes.node[0].votes = 1001);
	REFUSED(bad->heartbeat_ms = 1);
	REFUSED(bad->dead_threshold = 2);
	REFUSED(bad->stall_ms = 50);
	REFUSED(bad->formation_wait_ms = 900);
	REFUSED(bad->two_node = true);
#undef REFUSED
	*bad = w->config;
	bad->nodes.node[0].votes = 0;
	bad->nodes.node[1].votes = 0;
	bad->nodes.node[2].votes = 0;
	KUNIT_EXPECT_NOT_NULL(test, cman_config_check(bad));
}

static void majority_forms_cluster_after_join_wait_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create(test, 3, false);
	const struct sm_seen *view;

	sm_start_nodes(w, 2, 1);
	sm_run_ticks(w, 18);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).role, CMAN_ROLE_DISCOVERING);
	sm_run_ticks(w, 10);
	view = sm_require_action(test, &w->nodes[1], CMAN_ACT_VIEW, 0);
	KUNIT_EXPECT_EQ(test, view->nr_members, 2);
	KUNIT_EXPECT_EQ(test, view->nr_departed, 1);
	KUNIT_EXPECT_EQ(test, view->first_reason, VCS_LEAVE_ABSENT);
}

/* Once all nodes are present, the cluster forms without waiting for join_wait. */
static void cluster_forms_once_all_nodes_are_present_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create(test, 3, false);
	const struct sm_seen *view;

	w->config.join_wait_ms = 60000;
	sm_start_node(w, 1, 2);
	sm_start_node(w, 2, 3);
	sm_run_ticks(w, 30);
	KUNIT_EXPECT_NULL(test, sm_find_action(&w->nodes[1], CMAN_ACT_VIEW, 0));
	sm_start_node(w, 0, 1);
	sm_run_ticks(w, 4);
	view = sm_require_action(test, &w->nodes[1], CMAN_ACT_VIEW, 0);
	KUNIT_EXPECT_EQ(test, view->nr_members, 3);
	KUNIT_EXPECT_EQ(test, view->nr_departed, 0);
}

/* Before forming a cluster, the nodes listen for just one failure timeout (safety.rst, S5). */
static void cluster_forms_after_one_failure_timeout_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create(test, 3, false);

	sm_start_nodes(w, 3, 1);
	sm_run_ticks(w, w->config.dead_threshold - 1);
	KUNIT_EXPECT_NULL(test, sm_find_action(&w->nodes[0], CMAN_ACT_VIEW, 0));
	sm_run_ticks(w, 2);
	KUNIT_EXPECT_NOT_NULL(test, sm_find_action(&w->nodes[0], CMAN_ACT_VIEW, 0));
}

/* The time during which nodes 1 and 2 are paused does not count towards join_wait. */
static void pause_extends_join_wait_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create(test, 3, false);
	u32 n;

	w->config.join_wait_ms = 5000;
	sm_start_nodes(w, 2, 1);
	sm_run_ticks(w, 20);
	w->now += 6000;
	for (n = 0; n < 2; n++)
		w->nodes[n].late_ms = 6000;
	sm_run_ticks(w, 1);
	for (n = 0; n < 2; n++)
		w->nodes[n].late_ms = 0;
	sm_run_ticks(w, 20);
	KUNIT_EXPECT_NULL(test, sm_find_action(&w->nodes[0], CMAN_ACT_VIEW, 0));
	sm_run_ticks(w, 30);
	KUNIT_EXPECT_NOT_NULL(test, sm_find_action(&w->nodes[0], CMAN_ACT_VIEW, 0));
}

/* A node reports which nodes it is waiting for, and for how long. */
static void waiting_node_reports_missing_nodes_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create(test, 3, false);
	const struct sm_seen *status;

	w->config.join_wait_ms = 5000;
	sm_start_node(w, 0, 1);
	sm_run_ticks(w, 30);
	status = sm_require_action(test, &w->nodes[0], CMAN_ACT_WAITING, 0);
	KUNIT_EXPECT_EQ(test, status->action.wait.missing, 6);
	KUNIT_EXPECT_EQ(test, status->action.wait.reason, CMAN_FORM_VOTES);
	w->nodes[0].nr_seen = 0;
	sm_start_node(w, 1, 2);
	sm_run_ticks(w, 20);
	status = sm_require_action(test, &w->nodes[0], CMAN_ACT_WAITING, 1);
	KUNIT_EXPECT_EQ(test, status->action.wait.missing, 4);
	KUNIT_EXPECT_EQ(test, status->action.wait.reason, CMAN_FORM_LATE);
	KUNIT_EXPECT_EQ(test, status->action.wait.left_ms, 4000);
}

/*
 * Formation waits while the link between two nodes is down. Otherwise, one of the two nodes would
 * be evicted and fenced right after formation.
 */
static void broken_link_delays_formation_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create(test, 3, false);
	const struct sm_seen *seen;

	w->config.join_wait_ms = 5000;
	w->cut[0] = BIT_ULL(1);
	w->cut[1] = BIT_ULL(0);
	sm_start_nodes(w, 3, 1);
	sm_run_ticks(w, 30);
	KUNIT_EXPECT_NULL(test, sm_find_action(&w->nodes[2], CMAN_ACT_VIEW, 0));
	w->nodes[2].nr_seen = 0;
	sm_run_ticks(w, 12);
	seen = sm_require_action(test, &w->nodes[2], CMAN_ACT_WAITING, 0);
	KUNIT_EXPECT_EQ(test, seen->action.wait.reason, CMAN_FORM_PARTITIONED);
	KUNIT_EXPECT_EQ(test, seen->action.wait.missing, 3);
	memset(w->cut, 0, sizeof(w->cut));
	sm_run_ticks(w, 10);
	seen = sm_require_action(test, &w->nodes[2], CMAN_ACT_VIEW, 0);
	KUNIT_EXPECT_EQ(test, seen->nr_members, 3);
}

/*
 * A node that is absent from the first view is scheduled for fencing. If the node joins before that
 * fence has run, it is admitted without being fenced.
 */
static void node_joining_before_fence_is_not_fenced_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create(test, 3, false);
	const struct sm_seen *query;

	sm_start_nodes(w, 2, 1);
	sm_run_ticks(w, 50);
	KUNIT_ASSERT_EQ(test, sm_status_of(&w->nodes[0]).members, 3);
	sm_start_node(w, 2, 3);
	sm_run_ticks(w, 10);
	query = sm_require_action(test, &w->nodes[0], CMAN_ACT_QUERY_ADMIT, 0);
	KUNIT_EXPECT_TRUE(test, query->action.query_admit.prev_fenced);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[2]).members, 7);
}

static void confirm_powered_off(struct sm_world *w, u32 n, u32 nodeid)
{
	struct cman_event off = { .type = CMAN_EV_CONFIRM_OFF, .powered_off.nodeid = nodeid };

	sm_send_event(w, n, &off);
}

/*
 * One of two nodes has failed permanently. The other node forms a cluster once the administrator
 * confirms that the failed node is powered off.
 */
static void confirm_off_lets_lone_node_form_cluster_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create(test, 2, true);
	const struct sm_seen *view;

	sm_start_node(w, 1, 2);
	sm_run_ticks(w, 60);
	KUNIT_ASSERT_NULL(test, sm_find_action(&w->nodes[1], CMAN_ACT_VIEW, 0));
	confirm_powered_off(w, 1, 1);
	sm_run_ticks(w, 3);
	view = sm_require_action(test, &w->nodes[1], CMAN_ACT_VIEW, 0);
	KUNIT_EXPECT_EQ(test, view->nr_members, 1);
	KUNIT_EXPECT_EQ(test, view->first_reason, VCS_LEAVE_POWERED_OFF);
	KUNIT_EXPECT_TRUE(test, sm_status_of(&w->nodes[1]).quorate);

	/* The failed node has been repaired. */
	sm_start_node(w, 0, 1);
	sm_run_ticks(w, 30);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).members, 3);
}

/*
 * The administrator confirms that the three absent nodes are powered off. The confirmation adds no
 * votes, so the two running nodes still cannot form a cluster.
 */
static void confirm_off_adds_no_votes_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create(test, 5, false);
	u32 n;

	w->config.wait_for_all = true;
	sm_start_node(w, 3, 4);
	sm_start_node(w, 4, 5);
	sm_run_ticks(w, 30);
	for (n = 1; n <= 3; n++)
		confirm_powered_off(w, 4, n);
	sm_run_ticks(w, 30);
	KUNIT_EXPECT_NULL(test, sm_find_action(&w->nodes[4], CMAN_ACT_VIEW, 0));
	/* Nodes 2 and 3 start despite the confirmation, and become members of the first view. */
	sm_start_node(w, 1, 2);
	sm_start_node(w, 2, 3);
	sm_run_ticks(w, 30);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[4]).members, 0x1e);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[1]).members, 0x1e);
}

static void confirm_off_refuses_live_or_invalid_node_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create(test, 3, false);

	w->config.wait_for_all = true;
	sm_start_nodes(w, 2, 1);
	sm_run_ticks(w, 10);
	confirm_powered_off(w, 0, 3);
	KUNIT_EXPECT_EQ(test, w->actions.result, 0);
	/* Node 3 receives nothing, but its heartbeats show that it is running. */
	w->cut[0] = BIT_ULL(2);
	w->cut[1] = BIT_ULL(2);
	sm_start_node(w, 2, 3);
	sm_run_ticks(w, 60);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).role, CMAN_ROLE_DISCOVERING);
	KUNIT_EXPECT_TRUE(test, sm_has_logged(&w->nodes[0], CMAN_LOG_CONFIRMATION_CANCELLED));
	KUNIT_EXPECT_FALSE(test, sm_has_logged(&w->nodes[1], CMAN_LOG_CONFIRMATION_CANCELLED));
	confirm_powered_off(w, 0, 3);
	KUNIT_EXPECT_EQ(test, w->actions.result, -EADDRINUSE);
	confirm_powered_off(w, 0, 4);
	KUNIT_EXPECT_EQ(test, w->actions.result, -ENOENT);
	confirm_powered_off(w, 0, 1);
	KUNIT_EXPECT_EQ(test, w->actions.result, -EINVAL);
}

/* Give all nodes that start after this call a nodelist of only the first @nr nodes. */
static void set_nodelist_size(struct sm_world *w, u32 nr)
{
	w->config.nodes.nr = nr;
	w->config.nodelist_digest = nr;
}

static void expect_formation_blocked_by_node(struct sm_world *w, u32 n, u32 nodeid)
{
	const struct sm_seen *status;

	KUNIT_EXPECT_NULL(w->test, sm_find_action(&w->nodes[n], CMAN_ACT_VIEW, 0));
	w->nodes[n].nr_seen = 0;
	sm_run_ticks(w, 12);
	status = sm_require_action(w->test, &w->nodes[n], CMAN_ACT_WAITING, 0);
	KUNIT_EXPECT_EQ(w->test, status->action.wait.reason, CMAN_FORM_UNKNOWN_NODE);
	KUNIT_EXPECT_EQ(w->test, status->action.wait.unknown_nodeid, nodeid);
}

/*
 * Node 1 starts with a nodelist that contains only itself, while nodes 2 and 3 are in a cluster.
 * Node 1 must not form a second cluster (safety.rst, P9).
 */
static void unknown_cluster_blocks_formation_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create(test, 3, false);

	set_nodelist_size(w, 3);
	sm_start_node(w, 1, 2);
	sm_start_node(w, 2, 3);
	sm_run_ticks(w, 60);
	KUNIT_ASSERT_EQ(test, sm_status_of(&w->nodes[1]).members, 6);
	set_nodelist_size(w, 1);
	sm_start_node(w, 0, 1);
	sm_run_ticks(w, 60);
	expect_formation_blocked_by_node(w, 0, 3);
	/* Nodes 2 and 3 go silent. They may still write to storage, so node 1 keeps waiting. */
	w->cut[1] = BIT_ULL(0);
	w->cut[2] = BIT_ULL(0);
	sm_run_ticks(w, 100);
	expect_formation_blocked_by_node(w, 0, 3);
}

/*
 * Node 1 has seen nodes 2 and 3 in another cluster; they are not in node 1's nodelist. Node 2
 * becomes unreachable; node 3 restarts and is then powered off. Node 1 must keep waiting for node
 * 2.
 */
static void silent_unknown_member_still_blocks_formation_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create(test, 3, false);

	set_nodelist_size(w, 3);
	sm_start_node(w, 1, 2);
	sm_start_node(w, 2, 3);
	sm_run_ticks(w, 60);
	set_nodelist_size(w, 1);
	sm_start_node(w, 0, 1);
	sm_run_ticks(w, 20);
	w->cut[1] = BIT_ULL(0) | BIT_ULL(2);
	sm_run_ticks(w, 2);
	set_nodelist_size(w, 3);
	sm_start_node(w, 2, 4);
	sm_run_ticks(w, 20);
	sm_crash_node(w, 2, 100);
	expect_formation_blocked_by_node(w, 0, 2);
}

/* Node 1 detects the other cluster even if the links come up only after discovery has begun. */
static void cluster_discovered_late_blocks_formation_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create(test, 3, false);

	set_nodelist_size(w, 3);
	sm_start_node(w, 1, 2);
	sm_start_node(w, 2, 3);
	sm_run_ticks(w, 60);
	set_nodelist_size(w, 1);
	w->cut[0] = BIT_ULL(1) | BIT_ULL(2);
	w->cut[1] = BIT_ULL(0);
	w->cut[2] = BIT_ULL(0);
	sm_start_node(w, 0, 1);
	sm_run_ticks(w, 15);
	memset(w->cut, 0, sizeof(w->cut));
	sm_run_ticks(w, 60);
	expect_formation_blocked_by_node(w, 0, 3);
}

/* A node that is in no cluster and not in the nodelist blocks formation only while it runs. */
static void running_unknown_node_blocks_formation_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create(test, 3, false);

	set_nodelist_size(w, 2);
	sm_start_nodes(w, 2, 1);
	set_nodelist_size(w, 3);
	sm_start_node(w, 2, 3);
	/* Only node 2 receives packets from the unknown node 3. Node 2 reports node 3 to node 1. */
	w->cut[2] = BIT_ULL(0);
	sm_run_ticks(w, 60);
	expect_formation_blocked_by_node(w, 1, 3);
	expect_formation_blocked_by_node(w, 0, 3);
	sm_crash_node(w, 2, 30);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).members, 3);
}

/* Node 3's older nodelist contains an additional node, so nodes 1 and 2 do not form a cluster. */
static void nodelist_mismatch_blocks_formation_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create(test, 4, false);

	set_nodelist_size(w, 3);
	sm_start_nodes(w, 2, 1);
	set_nodelist_size(w, 4);
	sm_start_node(w, 2, 3);
	sm_run_ticks(w, 60);
	expect_formation_blocked_by_node(w, 0, 3);
	expect_formation_blocked_by_node(w, 1, 3);
	/* Correct the nodelist of node 3. */
	set_nodelist_size(w, 3);
	sm_start_node(w, 2, 4);
	sm_run_ticks(w, 20);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).members, 7);
}

static void minority_does_not_form_cluster_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create(test, 3, false);

	sm_start_node(w, 2, 1);
	sm_run_ticks(w, 100);
	KUNIT_EXPECT_NULL(test, sm_find_action(&w->nodes[2], CMAN_ACT_VIEW, 0));
	KUNIT_EXPECT_TRUE(test, sm_has_logged(&w->nodes[2], CMAN_LOG_FORM_WAITING));
}

/* Node 1 can send but not receive. The other nodes form a cluster without node 1. */
static void cluster_forms_without_send_only_node_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create(test, 3, false);
	const struct sm_seen *view;

	w->cut[1] = BIT_ULL(0);
	w->cut[2] = BIT_ULL(0);
	sm_start_nodes(w, 3, 1);
	sm_run_ticks(w, 60);
	view = sm_require_action(test, &w->nodes[1], CMAN_ACT_VIEW, 0);
	KUNIT_EXPECT_EQ(test, view->nr_members, 2);
	KUNIT_EXPECT_NOT_NULL(test, sm_find_action(&w->nodes[2], CMAN_ACT_VIEW, 0));
	KUNIT_EXPECT_NULL(test, sm_find_action(&w->nodes[0], CMAN_ACT_VIEW, 0));
}

/* A member that can send but not receive does not keep the others from forming a cluster. */
static void send_only_member_does_not_block_formation_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	struct cman_msg late = { .type = CMAN_MSG_CHALLENGE, .nonce = 4711 };
	const struct sm_seen *view;

	w->cut[1] = BIT_ULL(0);
	w->cut[2] = BIT_ULL(0);
	sm_start_node(w, 1, 2);
	sm_start_node(w, 2, 3);
	sm_run_ticks(w, 80);
	view = sm_require_action(test, &w->nodes[1], CMAN_ACT_VIEW, 0);
	KUNIT_EXPECT_EQ(test, view->generation, 1);
	KUNIT_EXPECT_EQ(test, view->nr_members, 2);
	KUNIT_EXPECT_EQ(test, view->first_reason, VCS_LEAVE_ABSENT);
	KUNIT_EXPECT_FALSE(test, sm_status_of(&w->nodes[0]).quorate);

	/* A challenge that node 1 sends after the formation is ignored. */
	late.incarnation = w->nodes[1].incarnation;
	KUNIT_EXPECT_EQ(test, sm_inject(w, 0, 1, &late), CMAN_DROP_STATE);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[1]).role, CMAN_ROLE_MEMBER);
}

/*
 * If two hosts have the same node ID, neither is in the first view (safety.rst, S5). This holds
 * even if the proposer is not the node that detects the duplicate.
 */
static void first_view_excludes_duplicate_nodeid_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create(test, 3, false);
	const struct sm_seen *view;

	w->cut[2] = BIT_ULL(0);
	sm_start_nodes(w, 3, 1);
	sm_start_clone(w, 2, 4);
	sm_run_ticks(w, 40);
	view = sm_require_action(test, &w->nodes[0], CMAN_ACT_VIEW, 0);
	KUNIT_EXPECT_EQ(test, view->nr_members, 2);
	KUNIT_EXPECT_EQ(test, view->first_reason, VCS_LEAVE_ABSENT);
}

static void wait_for_all_delays_formation_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create(test, 3, false);

	w->config.wait_for_all = true;
	sm_start_nodes(w, 2, 1);
	sm_run_ticks(w, 60);
	KUNIT_EXPECT_NULL(test, sm_find_action(&w->nodes[0], CMAN_ACT_VIEW, 0));
	sm_start_node(w, 2, 3);
	sm_run_ticks(w, 30);
	KUNIT_EXPECT_NOT_NULL(test, sm_find_action(&w->nodes[0], CMAN_ACT_VIEW, 0));
}

/* An acceptor does not send a promise until it has received the proposer's options in a HELLO. */
static void no_promise_before_proposer_heartbeat_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create(test, 3, false);
	struct cman_msg msg = { .type = CMAN_MSG_FORM_PREPARE };

	sm_start_nodes(w, 2, 1);
	msg.ballot = 1ULL << 32 | 1;
	msg.ballot_incarnation = w->nodes[0].incarnation;
	KUNIT_EXPECT_EQ(test, sm_inject(w, 0, 1, &msg), CMAN_DROP_STATE);
	KUNIT_EXPECT_EQ(test, w->nr_wire, 0);
	/* After a HELLO, the same request gets a promise. */
	sm_run_ticks(w, 1);
	KUNIT_EXPECT_EQ(test, sm_inject(w, 0, 1, &msg), CMAN_DROP_NONE);
	sm_flush_packets(w);
}

/* Returns three nodes that have exchanged heartbeats but not yet begun to form a cluster. */
static struct sm_world *create_discovering_world(struct kunit *test)
{
	struct sm_world *w = sm_world_create(test, 3, false);

	sm_start_nodes(w, 3, 1);
	sm_run_ticks(w, 2);
	return w;
}

/* Returns a first view of nodes 1 to @nr. @tag is the first byte of the view's UUID. */
static struct cman_state *make_first_view(struct sm_world *w, u32 nr, u8 tag)
{
	struct cman_state *view = test_alloc(w->test, sizeof(*view));
	u32 n;

	view->uuid.id[0] = tag;
	view->generation = 1;
	view->nr_members = nr;
	for (n = 0; n < nr; n++) {
		view->members[n].nodeid = n + 1;
		view->members[n].incarnation = w->nodes[n].incarnation;
		view->members[n].joined_generation = 1;
	}
	return view;
}

static void set_msg_view(struct sm_world *w, struct cman_msg *msg, const struct cman_state *view)
{
	u8 *value = test_alloc(w->test, CMAN_VALUE_MAX);

	msg->value = value;
	msg->value_len = cman_view_encode(view, value, CMAN_VALUE_MAX);
}

/* Node 3 sends FORM_ACCEPT with @view, or FORM_PREPARE if @view is NULL. */
static enum cman_drop send_form_request(struct sm_world *w, u32 to, u64 number,
					const struct cman_state *view)
{
	struct cman_msg msg = {
		.type = view ? CMAN_MSG_FORM_ACCEPT : CMAN_MSG_FORM_PREPARE,
		.ballot = number << 32 | 3,
		.ballot_incarnation = w->nodes[2].incarnation,
	};
	enum cman_drop drop;

	if (view)
		set_msg_view(w, &msg, view);
	drop = sm_inject(w, 2, to, &msg);
	sm_flush_packets(w);
	return drop;
}

/*
 * Send node 1 a FORM_PROMISE for ballot @number. The promise reports that the sender has accepted a
 * view under ballot number @tag. @tag is also the first byte of the view's UUID.
 */
static enum cman_drop send_form_promise(struct sm_world *w, u32 from, u64 number, u8 tag)
{
	struct cman_msg msg = {
		.type = CMAN_MSG_FORM_PROMISE,
		.ballot = number << 32 | 1,
		.ballot_incarnation = w->nodes[0].incarnation,
		.accepted = (u64)tag << 32 | 3,
		.accepted_incarnation = w->nodes[2].incarnation,
	};

	set_msg_view(w, &msg, make_first_view(w, 3, tag));
	return sm_inject(w, from, 0, &msg);
}

/*
 * The proposer of the first view adopts the view that was accepted under the highest ballot,
 * whichever promise arrives first (safety.rst, P4).
 */
static void proposer_adopts_view_of_highest_ballot_test(struct kunit *test)
{
	u32 first;

	for (first = 1; first <= 2; first++) {
		struct sm_world *w = create_discovering_world(test);

		w->nodes[0].sm->bootstrap.ballot_nr = 9;
		w->drop_type = CMAN_MSG_FORM_PREPARE;
		sm_run_ticks(w, 10);
		KUNIT_EXPECT_EQ(test, send_form_promise(w, first, 9, 3), CMAN_DROP_STALE);
		KUNIT_EXPECT_EQ(test, send_form_promise(w, first, 10, first), CMAN_DROP_NONE);
		KUNIT_EXPECT_EQ(test, send_form_promise(w, 3 - first, 10, 3 - first),
				CMAN_DROP_NONE);
		sm_flush_packets(w);
		KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[1]).uuid.id[0], 2);
	}
}

/* The proposer must adopt an accepted view, which may already be decided (safety.rst, P4). */
static void proposer_adopts_accepted_view_test(struct kunit *test)
{
	u32 acceptor;

	for (acceptor = 0; acceptor < 2; acceptor++) {
		struct sm_world *w = create_discovering_world(test);

		KUNIT_ASSERT_EQ(test, send_form_request(w, acceptor, 1, make_first_view(w, 3, 7)),
				0);
		sm_run_ticks(w, 40);
		KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[2]).uuid.id[0], 7);
	}
}

/* During formation, an acceptor rejects ballots below its promised ballot (safety.rst, P1). */
static void formation_rejects_ballot_below_promise_test(struct kunit *test)
{
	struct sm_world *w = create_discovering_world(test);

	KUNIT_ASSERT_EQ(test, send_form_request(w, 1, 5, NULL), CMAN_DROP_NONE);
	KUNIT_EXPECT_EQ(test, send_form_request(w, 1, 4, NULL), CMAN_DROP_STALE);
	KUNIT_EXPECT_EQ(test, send_form_request(w, 1, 4, make_first_view(w, 3, 1)),
			CMAN_DROP_STALE);
	KUNIT_EXPECT_EQ(test, send_form_request(w, 1, 5, make_first_view(w, 3, 1)), CMAN_DROP_NONE);
}

/* The first view is decided only when a majority has accepted it (safety.rst, P2). */
static void formation_needs_majority_test(struct kunit *test)
{
	struct sm_world *w = create_discovering_world(test);

	w->drop_type = CMAN_MSG_FORM_ACCEPTED;
	sm_run_ticks(w, 40);
	KUNIT_EXPECT_NULL(test, sm_find_action(&w->nodes[0], CMAN_ACT_VIEW, 0));
}

static void acceptor_rejects_invalid_first_view_test(struct kunit *test)
{
	struct sm_world *w = create_discovering_world(test);
	struct cman_state *view = make_first_view(w, 3, 1);

	KUNIT_EXPECT_EQ(test, send_form_request(w, 1, 1, make_first_view(w, 1, 1)),
			CMAN_DROP_STATE);
	/* The nodelist in the view differs from the acceptor's (safety.rst, T2). */
	w->nodes[1].sm->reconfig.stored = 1;
	view->nodes = w->config.nodes;
	view->nodes.version = 2;
	view->nodes.origin = w->config.nodelist_digest;
	KUNIT_EXPECT_EQ(test, send_form_request(w, 1, 1, view), CMAN_DROP_STATE);
}

/*
 * An acceptor runs the formation checks itself, and can reject a proposer whose own checks have
 * passed.
 */
static void acceptor_repeats_formation_checks_test(struct kunit *test)
{
	struct cman_msg hello = { .type = CMAN_MSG_HELLO, .role = CMAN_ROLE_MEMBER };
	struct sm_world *w = create_discovering_world(test);

	/* The acceptor has seen a member of another cluster (safety.rst, P9). */
	sm_inject(w, 3, 1, &hello);
	KUNIT_EXPECT_EQ(test, send_form_request(w, 1, 1, NULL), CMAN_DROP_STATE);

	/* The proposer's previous incarnation has recently sent a packet (safety.rst, S5). */
	w = create_discovering_world(test);
	sm_start_node(w, 2, 3);
	sm_run_ticks(w, 1);
	KUNIT_EXPECT_EQ(test, send_form_request(w, 1, 1, NULL), CMAN_DROP_STATE);

	/* The options in the proposer's heartbeats differ from the acceptor's. */
	w = create_discovering_world(test);
	w->nodes[2].sm->options.dead_threshold++;
	sm_run_ticks(w, 1);
	KUNIT_EXPECT_EQ(test, send_form_request(w, 1, 1, NULL), CMAN_DROP_OPTIONS);
}

/* Node 3 sends one heartbeat as a member with nodelist @version, and dies. */
static bool forms_after_hearing_newer_member(struct kunit *test, u64 version)
{
	struct sm_world *w = sm_world_create(test, 3, false);
	struct cman_msg hello = {
		.type = CMAN_MSG_HELLO, .role = CMAN_ROLE_MEMBER, .generation = 2,
		.version = version,
	};

	sm_start_nodes(w, 2, 100);
	hello.origin = cman_initial_nodelist_digest(w->nodes[0].sm);
	hello.options = w->nodes[0].sm->options;
	hello.options.nodelist_digest++;
	KUNIT_ASSERT_EQ(test, sm_inject_as(w, 2, 77, 0, &hello), CMAN_DROP_NONE);
	sm_run_ticks(w, 200);
	return sm_status_of(&w->nodes[0]).quorate;
}

/* Only a cluster that is one version ahead is sure to have no unlisted member (safety.rst, P9). */
static void dead_member_blocks_formation_unless_one_version_ahead_test(struct kunit *test)
{
	KUNIT_EXPECT_TRUE(test, forms_after_hearing_newer_member(test, 1));
	KUNIT_EXPECT_FALSE(test, forms_after_hearing_newer_member(test, 2));
}

static struct kunit_case cman_bootstrap_cases[] = {
	KUNIT_CASE(invalid_config_is_rejected_test),
	KUNIT_CASE(majority_forms_cluster_after_join_wait_test),
	KUNIT_CASE(cluster_forms_once_all_nodes_are_present_test),
	KUNIT_CASE(cluster_forms_after_one_failure_timeout_test),
	KUNIT_CASE(pause_extends_join_wait_test),
	KUNIT_CASE(waiting_node_reports_missing_nodes_test),
	KUNIT_CASE(broken_link_delays_formation_test),
	KUNIT_CASE(node_joining_before_fence_is_not_fenced_test),
	KUNIT_CASE(confirm_off_lets_lone_node_form_cluster_test),
	KUNIT_CASE(confirm_off_adds_no_votes_test),
	KUNIT_CASE(confirm_off_refuses_live_or_invalid_node_test),
	KUNIT_CASE(unknown_cluster_blocks_formation_test),
	KUNIT_CASE(cluster_discovered_late_blocks_formation_test),
	KUNIT_CASE(silent_unknown_member_still_blocks_formation_test),
	KUNIT_CASE(running_unknown_node_blocks_formation_test),
	KUNIT_CASE(nodelist_mismatch_blocks_formation_test),
	KUNIT_CASE(minority_does_not_form_cluster_test),
	KUNIT_CASE(cluster_forms_without_send_only_node_test),
	KUNIT_CASE(send_only_member_does_not_block_formation_test),
	KUNIT_CASE(first_view_excludes_duplicate_nodeid_test),
	KUNIT_CASE(wait_for_all_delays_formation_test),
	KUNIT_CASE(no_promise_before_proposer_heartbeat_test),
	KUNIT_CASE(proposer_adopts_view_of_highest_ballot_test),
	KUNIT_CASE(proposer_adopts_accepted_view_test),
	KUNIT_CASE(formation_rejects_ballot_below_promise_test),
	KUNIT_CASE(formation_needs_majority_test),
	KUNIT_CASE(acceptor_rejects_invalid_first_view_test),
	KUNIT_CASE(acceptor_repeats_formation_checks_test),
	KUNIT_CASE(dead_member_blocks_formation_unless_one_version_ahead_test),
	{}
};

VCS_TEST_SUITE(cman_bootstrap, cman_bootstrap_cases);
