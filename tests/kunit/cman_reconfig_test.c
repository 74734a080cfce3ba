// SPDX-License-Identifier: GPL-2.0-only
/* Tests nodelist changes: refused requests and removal notices. See also tests/model/sim. */
#include "cman_plugin/proto/liveness.h"
#include "reconfig_world.h"
#include "suite.h"

static void invalid_nodelist_change_is_refused_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);

	KUNIT_EXPECT_EQ(test, set_node_state(w, 1, BIT(3), CMAN_NODE_ACTIVE, false),
			-EPROTONOSUPPORT);
	run_ticks(w, 2);
	KUNIT_EXPECT_EQ(test, set_node_state(w, 1, BIT(2), CMAN_NODE_TOMBSTONE, false), -EINVAL);
	KUNIT_EXPECT_EQ(test, set_node_state(w, 1, 7, CMAN_NODE_REMOVED, false), -EINVAL);
	KUNIT_EXPECT_EQ(test, set_node_state(w, 1, BIT(2), CMAN_NODE_REMOVED, true), -EISCONN);
	/* Two of four nodes would have no quorum. */
	w->nodes[2].off = true;
	run_ticks(w, WAIT_TICKS);
	KUNIT_EXPECT_EQ(test, set_node_state(w, 1, BIT(3), CMAN_NODE_ACTIVE, false), -ENOLINK);
	w->nodes[0].off = true;
	run_ticks(w, WAIT_TICKS);
	KUNIT_EXPECT_EQ(test, set_node_state(w, 1, BIT(3), CMAN_NODE_ACTIVE, false), -ENOTCONN);
	KUNIT_EXPECT_EQ(test, set_node_state(w, 1, BIT(2), CMAN_NODE_REMOVED, true), -ENOLINK);
	KUNIT_EXPECT_EQ(test, nodelist_version(w, 1), 0);
}

/* Two administrators edit the same nodelist version. The second change must not undo the first. */
static void concurrent_nodelist_change_is_refused_test(struct kunit *test)
{
	struct sm_world *w = create_reconfig_world(test, 4);
	struct cman_nodelist *second = edit_nodelist(w, 1, BIT(2), CMAN_NODE_REMOVED);

	commit_node_state(w, BIT(3), CMAN_NODE_REMOVED);
	KUNIT_EXPECT_EQ(test, set_nodelist(w, 1, second, false), -ESTALE);
	run_ticks(w, WAIT_TICKS);
	KUNIT_EXPECT_EQ(test, nodelist_version(w, 1), 2);
}

/*
 * If the program that runs the state machine does not store nodelists, the node must not adopt a
 * new nodelist. The program's arrays are sized for the nodelist that was in use at join time.
 */
static void node_that_cannot_store_nodelist_keeps_old_one_test(struct kunit *test)
{
	struct sm_world *w = create_reconfig_world(test, 3);

	KUNIT_ASSERT_EQ(test, set_node_state(w, 0, BIT(3), CMAN_NODE_ACTIVE, false), 0);
	w->nodes[2].sm->reconfig.stored = 0;
	sm_run_ticks(w, 3);
	KUNIT_EXPECT_EQ(test, nodelist_version(w, 1), 1);
	KUNIT_EXPECT_EQ(test, nodelist_version(w, 2), 0);
}

/* A longer failure timeout also prolongs the search for an existing cluster (safety.rst, S5). */
static void longer_failure_timeout_extends_discovery_test(struct kunit *test)
{
	struct sm_world *w = create_reconfig_world(test, 3);
	struct cman_nodelist *nodes = edit_nodelist(w, 0, 0, CMAN_NODE_ACTIVE);

	nodes->failure_timeout_ms = VCS_FAILURE_TIMEOUT_MAX_MS;
	KUNIT_ASSERT_EQ(test, set_nodelist(w, 0, nodes, false), 0);
	run_ticks(w, WAIT_TICKS);
	KUNIT_EXPECT_GT(test, cman_formation_wait_ms(w->nodes[2].sm), VCS_FAILURE_TIMEOUT_MAX_MS);
}

/* A node drops a joint nodelist whose old votes differ from the current votes (safety.rst, T1). */
static void joint_nodelist_needs_matching_old_votes_test(struct kunit *test)
{
	struct sm_world *w = create_reconfig_world(test, 3);
	struct cman_nodelist *joint = edit_nodelist(w, 0, 0, CMAN_NODE_ACTIVE);
	u8 value[256];
	struct cman_writer put = { .p = value, .max = sizeof(value) };
	struct cman_msg msg = { .type = CMAN_MSG_NODELIST, .value = value };

	joint->version = 1;
	joint->origin = w->config.nodelist_digest;
	joint->node[0].old_votes = 1;
	cman_nodelist_encode(&put, joint);
	msg.value_len = put.len;
	sm_inject(w, 1, 0, &msg);
	KUNIT_EXPECT_EQ(test, w->actions.drop, CMAN_DROP_STATE);
	run_ticks(w, WAIT_TICKS);
	KUNIT_EXPECT_EQ(test, nodelist_version(w, 0), 0);
}

/*
 * A member that has lost contact with the other members does not leave merely because a non-member
 * has a newer nodelist.
 */
static void member_leaves_only_if_another_member_has_newer_nodelist_test(struct kunit *test)
{
	struct sm_world *w = create_reconfig_world(test, 5);
	struct cman_nodelist *nodes = &w->config.nodes;

	w->nodes[4].off = true;
	run_ticks(w, WAIT_TICKS);
	partition_nodes(w, BIT(0) | BIT(4));
	nodes->version = 2;
	nodes->origin = w->config.nodelist_digest;
	sm_start_node(w, 4, 0);
	run_ticks(w, 2 * WAIT_TICKS);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).role, CMAN_ROLE_MEMBER);
	/* But node 1 leaves when a member that was unreachable returns with the newer nodelist. */
	partition_nodes(w, BIT(0) | BIT(1) | BIT(4));
	sm_start_node(w, 1, 0);
	run_ticks(w, WAIT_TICKS);
	KUNIT_EXPECT_TRUE(test, sm_has_logged(&w->nodes[0], CMAN_LOG_OUTDATED));
}

/* Returns nodelist @version (1 or 2) of a change that sets the failure timeout to @timeout_ms. */
static struct cman_nodelist *timeout_change(struct sm_world *w, u64 version, u32 timeout_ms)
{
	struct cman_nodelist *nodes = edit_nodelist(w, 0, 0, CMAN_NODE_ACTIVE);
	u32 i;

	nodes->version = version;
	nodes->origin = w->config.nodelist_digest;
	nodes->failure_timeout_ms = timeout_ms;
	for (i = 0; i < nodes->nr; i++)
		nodes->node[i].old_votes = version == 1 ? nodes->node[i].votes : 0;
	return nodes;
}

/* Send @nodes from node 2 to node 1. Returns the version of node 1's nodelist afterwards. */
static u64 offer_nodelist(struct sm_world *w, u8 type, const struct cman_nodelist *nodes)
{
	u8 value[256];
	struct cman_writer put = { .p = value, .max = sizeof(value) };
	struct cman_msg msg = { .type = type, .value = value };

	cman_nodelist_encode(&put, nodes);
	msg.value_len = put.len;
	sm_inject(w, 1, 0, &msg);
	sm_flush_packets(w);
	return nodelist_version(w, 0);
}

/* Node 1 is the last member. Node 2 has restarted with a joint nodelist, but cannot send it. */
static struct sm_world *create_world_with_interrupted_change(struct kunit *test)
{
	struct sm_world *w = create_reconfig_world(test, 3);

	w->drop_type = CMAN_MSG_NODELIST;
	w->nodes[2].off = true;
	w->config.nodes = *timeout_change(w, 1, 1100);
	sm_start_node(w, 1, 555);
	run_ticks(w, 2 * WAIT_TICKS);
	KUNIT_ASSERT_EQ(test, sm_status_of(&w->nodes[0]).role, CMAN_ROLE_MEMBER);
	return w;
}

/* A member adopts only a decided nodelist that follows its view's (safety.rst, T6). */
static void member_adopts_only_the_next_step_test(struct kunit *test)
{
	struct sm_world *w = create_world_with_interrupted_change(test);

	KUNIT_EXPECT_EQ(test, offer_nodelist(w, CMAN_MSG_RECONFIG, timeout_change(w, 1, 1100)), 0);
	KUNIT_EXPECT_EQ(test, offer_nodelist(w, CMAN_MSG_NODELIST, timeout_change(w, 2, 1100)), 0);
	KUNIT_EXPECT_EQ(test, offer_nodelist(w, CMAN_MSG_NODELIST, timeout_change(w, 1, 1100)), 1);
	KUNIT_EXPECT_NOT_NULL(test, sm_find_action(&w->nodes[0], CMAN_ACT_STORE_NODELIST, 0));
	KUNIT_EXPECT_EQ(test, offer_nodelist(w, CMAN_MSG_NODELIST, timeout_change(w, 2, 1100)), 1);
}

static void member_adopts_only_the_end_of_its_own_change_test(struct kunit *test)
{
	struct sm_world *w = create_reconfig_world(test, 3);
	struct cman_nodelist *nodes = edit_nodelist(w, 0, 0, CMAN_NODE_ACTIVE);

	nodes->failure_timeout_ms = 1100;
	KUNIT_ASSERT_EQ(test, set_nodelist(w, 0, nodes, false), 0);
	sm_run_ticks(w, WAIT_TICKS);
	w->nodes[1].off = true;
	sm_crash_node(w, 2, WAIT_TICKS);
	KUNIT_EXPECT_EQ(test, offer_nodelist(w, CMAN_MSG_NODELIST, timeout_change(w, 2, 1200)), 1);
	KUNIT_EXPECT_EQ(test, offer_nodelist(w, CMAN_MSG_NODELIST, timeout_change(w, 2, 1100)), 2);
}

/* The missing members may have decided another joint nodelist of the same version. */
static void adopted_nodelist_is_not_mistaken_for_another_test(struct kunit *test)
{
	struct sm_world *w = create_world_with_interrupted_change(test);
	struct cman_state *view = test_alloc(test, sizeof(*view));
	struct cman_msg decide = { .type = CMAN_MSG_DECIDE, .value = w->nodes[2].sm->buf };
	struct cman_sm *sm = w->nodes[0].sm;

	KUNIT_ASSERT_EQ(test, offer_nodelist(w, CMAN_MSG_NODELIST, timeout_change(w, 1, 1100)), 1);
	run_ticks(w, 2);
	KUNIT_EXPECT_EQ(test, w->nodes[1].sm->detect.peers[0].other.stored, 1);

	*view = sm->state;
	view->generation++;
	view->nodes = *timeout_change(w, 1, 1200);
	decide.uuid = sm->state.uuid;
	decide.generation = sm->state.generation;
	decide.slot = sm->paxos.slot + 1;
	decide.value_len = cman_view_encode(view, w->nodes[2].sm->buf, CMAN_VALUE_MAX);
	sm_inject(w, 2, 0, &decide);
	KUNIT_EXPECT_NOT_NULL(test, sm_find_action(&w->nodes[0], CMAN_ACT_EVICTED, 0));
	sm_flush_packets(w);
}

/* Node 3 is not suspect yet, but two of four votes would be no quorum. */
static void change_does_not_start_just_after_a_failure_test(struct kunit *test)
{
	struct sm_world *w = create_reconfig_world(test, 3);

	sm_crash_node(w, 2, 2);
	KUNIT_ASSERT_EQ(test, set_node_state(w, 0, BIT(3), CMAN_NODE_ACTIVE, false), 0);
	run_ticks(w, WAIT_TICKS);
	KUNIT_EXPECT_EQ(test, nodelist_version(w, 0), 0);
	KUNIT_EXPECT_TRUE(test, sm_status_of(&w->nodes[0]).quorate);
}

static void deleted_node_gets_removal_notice_test(struct kunit *test)
{
	struct sm_world *w = create_reconfig_world(test, 4);

	partition_nodes(w, BIT(3));
	run_ticks(w, WAIT_TICKS);
	commit_node_state(w, BIT(3), CMAN_NODE_REMOVED);
	commit_node_state(w, BIT(3), CMAN_NODE_TOMBSTONE);
	partition_nodes(w, 0);
	run_ticks(w, 3);
	KUNIT_EXPECT_NOT_NULL(test, sm_find_action(&w->nodes[3], CMAN_ACT_EVICTED, 0));
	reboot_node(w, 3);
	run_ticks(w, 2 * WAIT_TICKS);
	KUNIT_EXPECT_EQ(test, w->nodes[3].sm->bootstrap.reported.reason, CMAN_FORM_REMOVED);
	KUNIT_EXPECT_NOT_NULL(test, sm_find_action(&w->nodes[3], CMAN_ACT_STORE_NODELIST, 0));
}

static void replies_to_deleted_node_are_rate_limited_test(struct kunit *test)
{
	struct cman_msg hello = { .type = CMAN_MSG_HELLO, .role = CMAN_ROLE_DISCOVERING };
	struct sm_world *w = create_reconfig_world(test, 4);
	u32 i;

	w->nodes[3].off = true;
	run_ticks(w, WAIT_TICKS);
	commit_node_state(w, BIT(3), CMAN_NODE_REMOVED);
	commit_node_state(w, BIT(3), CMAN_NODE_TOMBSTONE);
	hello.options.nodelist_digest = w->config.nodelist_digest;
	for (i = 0; i < 10; i++)
		sm_inject(w, 3, 0, &hello);
	KUNIT_EXPECT_EQ(test, w->nr_wire, 1);
	run_ticks(w, 1);
	sm_inject(w, 3, 0, &hello);
	KUNIT_EXPECT_EQ(test, w->nr_wire, 1);
	sm_flush_packets(w);
}

/*
 * Nodes 2 and 3 were removed while powered off, and have since used nodelist version 0 to form a
 * cluster. Node 1 must not form a second cluster (safety.rst, P9).
 */
static void cluster_of_deleted_nodes_blocks_formation_test(struct kunit *test)
{
	struct cman_event off = { .type = CMAN_EV_CONFIRM_OFF, .powered_off.nodeid = 3 };
	struct sm_world *w = create_reconfig_world(test, 3);

	w->config.nodes = *edit_nodelist(w, 0, BIT(1) | BIT(2), CMAN_NODE_TOMBSTONE);
	w->config.nodes.version = 4;
	w->config.nodes.origin = w->config.nodelist_digest;
	sm_start_node(w, 0, 0);
	run_ticks(w, 2 * WAIT_TICKS);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).role, CMAN_ROLE_DISCOVERING);
	KUNIT_EXPECT_EQ(test, w->nodes[0].sm->bootstrap.reported.reason, CMAN_FORM_UNKNOWN_NODE);
	sm_send_event(w, 0, &off);
	KUNIT_EXPECT_EQ(test, w->actions.result, -EADDRINUSE);
	/* Node 2 restarts as a non-member. Node 3 becomes silent, and may still write. */
	w->nodes[2].off = true;
	reboot_node(w, 1);
	run_ticks(w, 2 * WAIT_TICKS);
	KUNIT_EXPECT_EQ(test, w->nodes[0].sm->bootstrap.reported.unknown_nodeid, 3);
	/* Restarting node 2 with a newer nodelist does not end the wait for node 3. */
	w->config.nodes = w->nodes[0].sm->config.nodes;
	w->config.nodes.version = 6;
	sm_start_node(w, 1, 0);
	sm_inject(w, 0, 1, &(struct cman_msg){
		.type = CMAN_MSG_HELLO, .options = w->nodes[0].sm->options,
		.stored = 5, .version = 4, .origin = w->config.nodes.origin,
	});
	run_ticks(w, 2 * WAIT_TICKS);
	KUNIT_EXPECT_EQ(test, nodelist_version(w, 0), 6);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).role, CMAN_ROLE_DISCOVERING);
	sm_send_event(w, 0, &off);
	run_ticks(w, 2 * WAIT_TICKS);
	KUNIT_EXPECT_TRUE(test, sm_status_of(&w->nodes[0]).quorate);
}

static enum cman_drop send_removal_notice(struct sm_world *w, u32 n, u64 removed_in)
{
	struct cman_event event = { .type = CMAN_EV_REMOVAL_NOTICE, .notice.version = removed_in };

	sm_send_event(w, n, &event);
	return w->actions.drop;
}

/*
 * Node 3 was removed in nodelist version 2 and added again, so it ignores a removal notice for
 * version 2. A notice for version 4 evicts node 3.
 */
static void removal_notice_evicts_member_test(struct kunit *test)
{
	const struct cman_removal_notice old = { .version = 2, .proof = U64_MAX };
	struct sm_world *w = create_reconfig_world(test, 3);
	struct cman_nodelist *nodes;

	commit_node_state(w, BIT(3), CMAN_NODE_ACTIVE);
	commit_node_state(w, BIT(3), CMAN_NODE_REMOVED);
	nodes = edit_nodelist(w, 0, 0, CMAN_NODE_ACTIVE);
	nodes->node[2].notice = old;
	KUNIT_ASSERT_EQ(test, set_nodelist(w, 0, nodes, false), 0);
	run_ticks(w, WAIT_TICKS);
	KUNIT_EXPECT_EQ(test, w->nodes[2].sm->config.nodes.node[2].notice.proof, old.proof);
	KUNIT_EXPECT_EQ(test, send_removal_notice(w, 2, 2), CMAN_DROP_STALE);
	KUNIT_EXPECT_NULL(test, sm_find_action(&w->nodes[2], CMAN_ACT_EVICTED, 0));
	send_removal_notice(w, 2, 4);
	KUNIT_EXPECT_NOT_NULL(test, sm_find_action(&w->nodes[2], CMAN_ACT_EVICTED, 0));
	reboot_node(w, 2);
	send_removal_notice(w, 2, 4);
	run_ticks(w, 2 * WAIT_TICKS);
	KUNIT_EXPECT_EQ(test, w->nodes[2].sm->bootstrap.reported.reason, CMAN_FORM_REMOVED);
}

/* A removal notice that arrives while the node is being admitted stops the join. */
static void removal_notice_aborts_join_test(struct kunit *test)
{
	struct sm_world *w = create_reconfig_world(test, 3);

	w->nodes[2].off = true;
	run_ticks(w, WAIT_TICKS);
	reboot_node(w, 2);
	w->drop_type = CMAN_MSG_CHALLENGE;
	run_ticks(w, 3);
	KUNIT_ASSERT_EQ(test, sm_status_of(&w->nodes[2]).role, CMAN_ROLE_JOINING);
	send_removal_notice(w, 2, 2);
	w->drop_type = 0;
	run_ticks(w, WAIT_TICKS);
	KUNIT_EXPECT_NULL(test, sm_find_action(&w->nodes[2], CMAN_ACT_VIEW, 0));
}

/*
 * If one node has received a removal notice, no cluster forms, and that node cannot force a
 * nodelist change.
 */
static void removal_notice_blocks_formation_test(struct kunit *test)
{
	struct sm_world *w = create_reconfig_world(test, 3);
	u32 n;

	for (n = 0; n < 3; n++)
		reboot_node(w, n);
	send_removal_notice(w, 2, 2);
	run_ticks(w, 4 * WAIT_TICKS);
	for (n = 0; n < 2; n++) {
		KUNIT_EXPECT_EQ(test, w->nodes[n].sm->bootstrap.reported.reason,
				CMAN_FORM_UNKNOWN_NODE);
		w->nodes[n].off = true;
	}
	run_ticks(w, WAIT_TICKS);
	KUNIT_EXPECT_EQ(test, set_node_state(w, 2, BIT(0) | BIT(1), CMAN_NODE_REMOVED, true),
			-EIDRM);
}

/*
 * Check that the largest accepted nodelist can be encoded, both alone and in a view. The nodelist
 * has 64 nodes, of which the last @tombstones are tombstones.
 */
static void expect_largest_nodelist_fits(struct kunit *test, u32 tombstones)
{
	struct cman_state *view = test_alloc(test, sizeof(*view));
	struct sm_world *w = create_reconfig_world(test, 3);
	struct cman_writer blob = { .p = w->nodes[1].sm->buf, .max = CMAN_NODELIST_MAX };
	struct cman_nodelist *nodes = edit_nodelist(w, 0, 0, CMAN_NODE_ACTIVE);

	for (; nodes->nr < CMAN_NODES_MAX; nodes->nr++)
		nodes->node[nodes->nr] = (struct cman_node){
			.nodeid = nodes->nr + 1,
			.notice.version = nodes->nr >= CMAN_NODES_MAX - tombstones,
			.state = nodes->nr < CMAN_NODES_MAX - tombstones ? CMAN_NODE_ACTIVE :
									   CMAN_NODE_TOMBSTONE,
		};
	/*
	 * Find the largest accepted size of the user data. Submit the requests on node 2, which
	 * only forwards them to the coordinator.
	 */
	nodes->user_data_len = VCS_USER_DATA_MAX;
	while (set_nodelist(w, 1, nodes, false) == -E2BIG)
		KUNIT_ASSERT_GT(test, nodes->user_data_len--, 256);
	view->nr_members = CMAN_NODES_MAX - tombstones;
	view->nr_departed = view->nr_members;
	view->nr_former = tombstones;
	view->nodes = *nodes;
	view->nodes.version = 2;
	KUNIT_EXPECT_GT(test, cman_view_encode(view, blob.p, CMAN_VALUE_MAX), 0);
	cman_nodelist_encode(&blob, nodes);
	KUNIT_EXPECT_FALSE(test, blob.error);
	sm_flush_packets(w);
}

static void largest_nodelist_can_be_encoded_test(struct kunit *test)
{
	expect_largest_nodelist_fits(test, 0);
	expect_largest_nodelist_fits(test, 61);
}

/*
 * Nodes 3 and 4 start with nodelist version 0 during a key rotation. Node 4 has been removed, so
 * only node 3 is sent the new nodelist, which contains the keys.
 */
static void removed_node_gets_no_key_test(struct kunit *test)
{
	struct cman_msg hello = { .type = CMAN_MSG_HELLO, .role = CMAN_ROLE_DISCOVERING };
	enum cman_node_state state;

	for (state = CMAN_NODE_REMOVED; state <= CMAN_NODE_TOMBSTONE; state++) {
		struct sm_world *w = create_reconfig_world(test, 4);
		struct cman_nodelist *nodes;

		w->nodes[3].off = true;
		run_ticks(w, WAIT_TICKS);
		commit_node_state(w, BIT(3), CMAN_NODE_REMOVED);
		nodes = edit_nodelist(w, 0, BIT(3), state);
		nodes->nr_keys = 2;
		memset(nodes->keys, 1, sizeof(nodes->keys));
		KUNIT_ASSERT_EQ(test, set_nodelist(w, 0, nodes, false), 0);
		run_ticks(w, WAIT_TICKS);
		hello.options.nodelist_digest = w->config.nodelist_digest;
		sm_inject(w, 3, 0, &hello);
		KUNIT_EXPECT_EQ(test, w->nr_wire, 0);
		sm_inject(w, 2, 0, &hello);
		KUNIT_ASSERT_GT(test, w->nr_wire, 0);
		KUNIT_EXPECT_EQ(test, w->wire[0].data[0], CMAN_MSG_NODELIST);
		sm_flush_packets(w);
	}
}

/*
 * A change waits until a majority has stored the joint nodelist, and the next change waits likewise
 * for the final nodelist (safety.rst, T2). Unlike run_ticks(), sm_run_ticks() never reports a
 * nodelist as stored.
 */
static void change_waits_until_nodelist_is_stored_test(struct kunit *test)
{
	struct sm_world *w = create_reconfig_world(test, 3);

	KUNIT_ASSERT_EQ(test, set_node_state(w, 0, BIT(3), CMAN_NODE_ACTIVE, false), 0);
	sm_run_ticks(w, WAIT_TICKS);
	KUNIT_EXPECT_EQ(test, nodelist_version(w, 0), 1);
	run_ticks(w, 1);
	sm_run_ticks(w, WAIT_TICKS);
	KUNIT_EXPECT_EQ(test, nodelist_version(w, 0), 2);
	KUNIT_EXPECT_EQ(test, set_node_state(w, 0, BIT(3), CMAN_NODE_REMOVED, false), -EBUSY);
}

/* A node becomes a tombstone only after it was removed and has left the view (safety.rst, T3). */
static void node_must_be_removed_before_tombstone_test(struct kunit *test)
{
	struct sm_world *w = create_reconfig_world(test, 5);

	w->nodes[4].off = true;
	run_ticks(w, WAIT_TICKS);
	KUNIT_EXPECT_EQ(test, set_node_state(w, 0, BIT(4), CMAN_NODE_TOMBSTONE, false), -EINVAL);
	commit_node_state(w, BIT(3), CMAN_NODE_REMOVED);
	KUNIT_EXPECT_EQ(test, set_node_state(w, 0, BIT(3), CMAN_NODE_TOMBSTONE, false), -EINVAL);
}

/* A single vote gives no quorum until the change to two_node is complete (safety.rst, T1). */
static void two_node_applies_only_after_commit_test(struct kunit *test)
{
	struct sm_world *w = create_reconfig_world(test, 2);
	struct cman_nodelist *nodes = edit_nodelist(w, 0, 0, CMAN_NODE_ACTIVE);

	nodes->two_node = true;
	KUNIT_ASSERT_EQ(test, set_nodelist(w, 0, nodes, false), 0);
	sm_run_ticks(w, WAIT_TICKS);
	KUNIT_EXPECT_EQ(test, cman_votes_needed(w->nodes[0].sm), 2);
	run_ticks(w, WAIT_TICKS);
	KUNIT_EXPECT_EQ(test, cman_votes_needed(w->nodes[0].sm), 1);
}

/* The heartbeats do not announce two_node meanwhile, because the previous release suspends it. */
static void two_node_stays_in_effect_during_a_change_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 2, true);
	struct cman_nodelist *nodes = edit_nodelist(w, 0, 0, CMAN_NODE_ACTIVE);

	run_ticks(w, 2);
	nodes->two_node = true;
	KUNIT_ASSERT_EQ(test, set_nodelist(w, 0, nodes, false), 0);
	sm_run_ticks(w, WAIT_TICKS);
	KUNIT_ASSERT_EQ(test, nodelist_version(w, 0), 1);
	KUNIT_EXPECT_EQ(test, cman_votes_needed(w->nodes[0].sm), 1);
	KUNIT_EXPECT_FALSE(test, w->nodes[0].sm->options.flags & CMAN_OPTF_TWO_NODE);
}

/* A node refuses a foreign nodelist, and also a view whose nodelist is older (safety.rst, T2). */
static void foreign_or_older_nodelist_is_dropped_test(struct kunit *test)
{
	struct sm_world *w = create_reconfig_world(test, 3);
	struct cman_nodelist *nodes = edit_nodelist(w, 0, 0, CMAN_NODE_ACTIVE);
	struct cman_writer put = { .p = w->nodes[0].sm->buf, .max = CMAN_VALUE_MAX };
	struct cman_msg msg = { .type = CMAN_MSG_NODELIST, .value = put.p };
	struct cman_state *view = &w->nodes[0].sm->state;

	reboot_node(w, 2);
	w->nodes[2].sm->reconfig.stored = 1;
	nodes->version = 2;
	nodes->origin = w->config.nodelist_digest + 1;
	cman_nodelist_encode(&put, nodes);
	msg.value_len = put.len;
	KUNIT_EXPECT_EQ(test, sm_inject(w, 0, 2, &msg), CMAN_DROP_OPTIONS);

	nodes->origin--;
	cman_members_set_nodelist(w->nodes[2].sm, nodes);
	view->members[2].incarnation = w->nodes[2].incarnation;
	msg.type = CMAN_MSG_DECIDE;
	msg.slot = 1;
	msg.value_len = cman_view_encode(view, put.p, CMAN_VALUE_MAX);
	KUNIT_EXPECT_EQ(test, sm_inject(w, 0, 2, &msg), CMAN_DROP_STALE);
	sm_flush_packets(w);
}

static struct kunit_case cman_reconfig_cases[] = {
	KUNIT_CASE(invalid_nodelist_change_is_refused_test),
	KUNIT_CASE(concurrent_nodelist_change_is_refused_test),
	KUNIT_CASE(node_that_cannot_store_nodelist_keeps_old_one_test),
	KUNIT_CASE(longer_failure_timeout_extends_discovery_test),
	KUNIT_CASE(joint_nodelist_needs_matching_old_votes_test),
	KUNIT_CASE(member_leaves_only_if_another_member_has_newer_nodelist_test),
	KUNIT_CASE(member_adopts_only_the_next_step_test),
	KUNIT_CASE(member_adopts_only_the_end_of_its_own_change_test),
	KUNIT_CASE(adopted_nodelist_is_not_mistaken_for_another_test),
	KUNIT_CASE(change_does_not_start_just_after_a_failure_test),
	KUNIT_CASE(deleted_node_gets_removal_notice_test),
	KUNIT_CASE(replies_to_deleted_node_are_rate_limited_test),
	KUNIT_CASE(cluster_of_deleted_nodes_blocks_formation_test),
	KUNIT_CASE(removal_notice_evicts_member_test),
	KUNIT_CASE(removal_notice_aborts_join_test),
	KUNIT_CASE(removal_notice_blocks_formation_test),
	KUNIT_CASE(largest_nodelist_can_be_encoded_test),
	KUNIT_CASE(removed_node_gets_no_key_test),
	KUNIT_CASE(change_waits_until_nodelist_is_stored_test),
	KUNIT_CASE(node_must_be_removed_before_tombstone_test),
	KUNIT_CASE(two_node_applies_only_after_commit_test),
	KUNIT_CASE(two_node_stays_in_effect_during_a_change_test),
	KUNIT_CASE(foreign_or_older_nodelist_is_dropped_test),
	{}
};

VCS_TEST_SUITE(cman_reconfig, cman_reconfig_cases);
