// SPDX-License-Identifier: GPL-2.0-only
/* Tests saving and restoring the protocol state across a restart of the daemon. */
#include <linux/slab.h>

#include "../../cman_plugin/proto/checkpoint.h"
#include "../../cman_plugin/proto/members.h"
#include "sm_world.h"
#include "suite.h"

struct checkpoint {
	u8 *bytes;
	size_t len;
};

static struct checkpoint save_checkpoint(struct sm_world *w, u32 n)
{
	struct checkpoint saved = {
		.bytes = kunit_kzalloc(w->test, CMAN_CHECKPOINT_MAX, GFP_KERNEL),
	};

	KUNIT_ASSERT_NOT_NULL(w->test, saved.bytes);
	saved.len = cman_checkpoint_save(w->nodes[n].sm, saved.bytes, CMAN_CHECKPOINT_MAX);
	KUNIT_ASSERT_GT(w->test, saved.len, 0);
	return saved;
}

/* Reinitialize node @n from the checkpoint alone. */
static enum cman_drop restore_checkpoint(struct sm_world *w, u32 n, u64 incarnation,
					 const u8 *bytes, size_t len)
{
	struct vcs_join_info info = { .load_id = n + 100, .drained = 1 };
	struct vcs_uuid uuid = { .id = { n + 1 } };

	w->config.nodeid = n + 1;
	cman_sm_init(w->nodes[n].sm, &w->config, incarnation, &info, &uuid, w->now);
	return cman_checkpoint_restore(w->nodes[n].sm, bytes, len, w->now, 4711);
}

static void restart_from_checkpoint_keeps_membership_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	struct sm_node *node = &w->nodes[0];
	struct cman_status before;
	struct checkpoint saved;

	sm_submit(w, 1, 'x', 0);
	sm_run_ticks(w, 2);
	before = sm_status_of(node);
	saved = save_checkpoint(w, 0);
	KUNIT_EXPECT_EQ(test, CMAN_DROP_NONE,
			restore_checkpoint(w, 0, node->incarnation, saved.bytes, saved.len));
	KUNIT_EXPECT_EQ(test, sm_status_of(node).slot, before.slot);
	KUNIT_EXPECT_EQ(test, sm_status_of(node).members, 7);

	/* The view does not change, and the node still takes part in decisions. */
	node->nr_seen = 0;
	sm_run_ticks(w, 20);
	sm_submit(w, 0, 'y', 0);
	sm_run_ticks(w, 2);
	KUNIT_EXPECT_EQ(test, sm_status_of(node).generation, 1);
	KUNIT_EXPECT_TRUE(test, sm_status_of(node).quorate);
	/*
	 * The restarted daemon reports the suspect state of both peers, because a report from
	 * before the restart may be outdated.
	 */
	KUNIT_EXPECT_NOT_NULL(test, sm_find_action(node, CMAN_ACT_SUSPECT, 1));
	KUNIT_ASSERT_NOT_NULL(test, sm_find_action(node, CMAN_ACT_DELIVER, 0));
	KUNIT_EXPECT_EQ(test, sm_find_action(node, CMAN_ACT_DELIVER, 0)->byte, 'y');
}

/*
 * Expect that changing only @field requires a new checkpoint, and that the new value survives a
 * restart of node 2 (safety.rst, P1).
 */
#define EXPECT_STORED(w, field) expect_field_is_checkpointed(w, (u8 *)&(field), #field)

static void expect_field_is_checkpointed(struct sm_world *w, u8 *field, const char *name)
{
	struct sm_node *node = &w->nodes[1];
	struct cman_checkpoint_mark mark;
	u8 value = *field ^ BIT(2);
	struct checkpoint saved;

	cman_checkpoint_summarize_state(node->sm, &mark);
	*field = value;
	KUNIT_EXPECT_TRUE_MSG(w->test, cman_checkpoint_is_needed(node->sm, &mark), "%s", name);
	saved = save_checkpoint(w, 1);
	KUNIT_EXPECT_EQ(w->test,
			restore_checkpoint(w, 1, node->incarnation, saved.bytes, saved.len), 0);
	KUNIT_EXPECT_EQ_MSG(w->test, *field, value, "%s", name);
}

/* Promises and accepted values survive a restart. */
static void acceptor_state_survives_restart_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	struct cman_acceptor *now = &w->nodes[1].sm->paxos.acceptor;
	struct cman_acceptor *before = test_alloc(test, sizeof(*before));
	struct checkpoint saved;

	w->drop_type = CMAN_MSG_ACCEPTED;
	sm_submit(w, 0, 'x', 0);
	sm_run_ticks(w, 1);
	*before = *now;
	KUNIT_ASSERT_NE(test, before->ballot, 0);
	saved = save_checkpoint(w, 1);
	KUNIT_EXPECT_EQ(test, CMAN_DROP_NONE,
			restore_checkpoint(w, 1, w->nodes[1].incarnation, saved.bytes,
					   saved.len));
	KUNIT_EXPECT_EQ(test, now->promised, before->promised);
	KUNIT_EXPECT_EQ(test, now->ballot, before->ballot);
	KUNIT_ASSERT_EQ(test, now->len, before->len);
	KUNIT_EXPECT_EQ(test, 0, memcmp(now->value, before->value, now->len));
	EXPECT_STORED(w, now->promised);
	EXPECT_STORED(w, now->ballot);
	EXPECT_STORED(w, w->nodes[1].sm->consensus.ended);
	KUNIT_EXPECT_EQ(test, w->nodes[1].sm->paxos.leader.ballot_nr, now->promised >> 32);
}

/*
 * A forced nodelist turns node 4 into a tombstone. The current view still lists node 4 as fenced,
 * and an accepted view lists it as a member. Restoring the checkpoint must still succeed.
 */
static void restore_succeeds_with_forced_nodelist_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	struct cman_sm *sm = w->nodes[1].sm;
	struct cman_acceptor *acceptor = &sm->paxos.acceptor;
	struct cman_nodelist *forced = &sm->config.nodes;
	struct checkpoint saved;

	forced->origin = cman_initial_nodelist_digest(sm);
	forced->version = 2;
	forced->forced = true;
	forced->node[3] = forced->node[2];
	forced->node[3].nodeid = 4;
	forced->node[3].votes = 0;
	forced->node[3].state = CMAN_NODE_TOMBSTONE;
	forced->nr = 4;
	sm->state.fenced = cman_bit(3);
	sm->next = sm->state;
	sm->next.generation++;
	acceptor->len = cman_view_encode(&sm->next, acceptor->value, CMAN_VALUE_MAX);
	KUNIT_EXPECT_EQ(test, CMAN_DROP_NONE,
			cman_value_decode_and_validate(sm, sm->state.generation, acceptor->value,
						       acceptor->len));

	sm->next.fenced = 0;
	sm->next.members[3] = sm->next.members[2];
	sm->next.members[3].nodeid = 4;
	sm->next.members[3].incarnation++;
	sm->next.nr_members = 4;
	acceptor->len = cman_view_encode(&sm->next, acceptor->value, CMAN_VALUE_MAX);
	acceptor->promised = 1ULL << 32 | 1;
	acceptor->ballot = acceptor->promised;

	saved = save_checkpoint(w, 1);
	KUNIT_EXPECT_EQ(test, CMAN_DROP_NONE,
			restore_checkpoint(w, 1, w->nodes[1].incarnation, saved.bytes, saved.len));
	KUNIT_EXPECT_EQ(test, sm->state.fenced, cman_bit(3));
	KUNIT_EXPECT_NE(test, acceptor->len, 0);
}

static void formation_state_survives_restart_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create(test, 2, false);
	struct cman_sm *sm = w->nodes[1].sm;

	w->drop_type = CMAN_MSG_FORM_ACCEPTED;
	sm_start_nodes(w, 2, 100);
	sm_run_ticks(w, 15);
	KUNIT_ASSERT_NE(test, sm->bootstrap.accepted.ballot, 0);
	sm->join.bound = 77;
	EXPECT_STORED(w, sm->join.nr_responses);
	EXPECT_STORED(w, sm->bootstrap.promised.ballot);
	EXPECT_STORED(w, sm->bootstrap.promised.incarnation);
	EXPECT_STORED(w, sm->bootstrap.accepted.ballot);
	EXPECT_STORED(w, sm->bootstrap.accepted.incarnation);
	KUNIT_EXPECT_EQ(test, sm->join.bound, 77);
	KUNIT_EXPECT_EQ(test, sm->bootstrap.ballot_nr, sm->bootstrap.promised.ballot >> 32);
}

/* A change to any one of these fields requires a new checkpoint. */
static void field_change_needs_checkpoint_test(struct kunit *test)
{
	struct cman_sm *sm = sm_world_create_formed(test, 3, false)->nodes[1].sm;
	struct cman_checkpoint_mark mark;

	cman_checkpoint_summarize_state(sm, &mark);
	KUNIT_EXPECT_FALSE(test, cman_checkpoint_is_needed(sm, &mark));
	sm->paxos.slot++;
	KUNIT_EXPECT_TRUE(test, cman_checkpoint_is_needed(sm, &mark));
	cman_checkpoint_summarize_state(sm, &mark);
	sm->config.nodes.version++;
	KUNIT_EXPECT_TRUE(test, cman_checkpoint_is_needed(sm, &mark));
	cman_checkpoint_summarize_state(sm, &mark);
	sm->reconfig.stored = 1;
	KUNIT_EXPECT_TRUE(test, cman_checkpoint_is_needed(sm, &mark));
}

static void invalid_checkpoint_is_rejected_test(struct kunit *test)
{
	struct sm_world *w = sm_world_create_formed(test, 3, false);
	struct checkpoint saved = save_checkpoint(w, 0);
	u64 incarnation = w->nodes[0].incarnation;
	size_t len;

	for (len = 0; len < saved.len; len++)
		KUNIT_EXPECT_NE_MSG(test, CMAN_DROP_NONE,
				    restore_checkpoint(w, 0, incarnation, saved.bytes, len),
				    "truncated to %zu of %zu bytes", len, saved.len);
	KUNIT_EXPECT_EQ(test, CMAN_DROP_LONG,
			restore_checkpoint(w, 0, incarnation, saved.bytes, saved.len + 1));
	KUNIT_EXPECT_EQ(test, CMAN_DROP_RANGE,
			restore_checkpoint(w, 0, incarnation + 1, saved.bytes, saved.len));
	saved.bytes[0]++;
	KUNIT_EXPECT_EQ(test, CMAN_DROP_VERSION,
			restore_checkpoint(w, 0, incarnation, saved.bytes, saved.len));
}

static struct kunit_case cman_checkpoint_cases[] = {
	KUNIT_CASE(restart_from_checkpoint_keeps_membership_test),
	KUNIT_CASE(acceptor_state_survives_restart_test),
	KUNIT_CASE(restore_succeeds_with_forced_nodelist_test),
	KUNIT_CASE(formation_state_survives_restart_test),
	KUNIT_CASE(field_change_needs_checkpoint_test),
	KUNIT_CASE(invalid_checkpoint_is_rejected_test),
	{}
};

VCS_TEST_SUITE(cman_checkpoint, cman_checkpoint_cases);
