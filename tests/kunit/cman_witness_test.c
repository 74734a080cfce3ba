// SPDX-License-Identifier: GPL-2.0-only
/* Tests how a cluster records a witness, and does without it (safety.rst, P11 and T7). */
#include "reconfig_world.h"
#include "suite.h"

/* The last of @nr nodes is a witness. No node can store a nodelist before run_ticks(). */
static struct sm_world *form_with_witness(struct kunit *test, u32 nr)
{
	struct sm_world *w = sm_world_create(test, nr, false);

	w->config.reboot_fences = true;
	sm_start_nodes(w, nr - 1, 100);
	w->config.witness = true;
	sm_start_node(w, nr - 1, 200);
	w->config.witness = false;
	sm_run_ticks(w, 60);
	KUNIT_ASSERT_TRUE(test, sm_status_of(&w->nodes[nr - 1]).quorate);
	return w;
}

static struct sm_world *form_with_proven_witness(struct kunit *test, u32 nr)
{
	struct sm_world *w = form_with_witness(test, nr);
	u32 i;

	run_ticks(w, WAIT_TICKS);
	KUNIT_ASSERT_EQ(test, w->nodes[0].sm->excused, BIT(nr - 1));
	w->config.nodes = w->nodes[0].sm->config.nodes;
	for (i = 0; i < nr; i++)
		w->nodes[i].nr_seen = 0;
	return w;
}

static void reboot_and_expect_to_resume(struct sm_world *w, u64 nodes)
{
	u32 i;

	cman_for_each(i, nodes)
		sm_start_node(w, i, w->nodes[i].load_id + 1000);
	run_ticks(w, 80);
	cman_for_each(i, nodes)
		KUNIT_EXPECT_TRUE(w->test, sm_status_of(&w->nodes[i]).quorate);
	for (i = 0; i < SM_NODES; i++)
		KUNIT_EXPECT_NULL(w->test, sm_find_action(&w->nodes[i], CMAN_ACT_FENCE, 0));
}

static void storage_nodes_start_and_resume_while_the_witness_is_down_test(struct kunit *test)
{
	struct sm_world *w = form_with_proven_witness(test, 3);

	w->nodes[2].off = true;
	w->config.wait_for_all = true;
	reboot_and_expect_to_resume(w, 0x3);
	KUNIT_EXPECT_EQ(test, sm_require_action(test, &w->nodes[0], CMAN_ACT_VIEW, 0)->nr_departed,
			0);
	reboot_and_expect_to_resume(w, 0x2);
	reboot_and_expect_to_resume(w, 0x1);
}

static void majority_of_storage_nodes_returns_while_the_witness_is_down_test(struct kunit *test)
{
	struct sm_world *w = form_with_proven_witness(test, 5);

	w->nodes[4].off = true;
	reboot_and_expect_to_resume(w, 0xe);
}

/* Returns what node 1 has recorded about node 3, if only the nodes in @storing have a disk. */
static u8 state_recorded_by(struct sm_world *w, u64 storing)
{
	struct cman_event event = { .type = CMAN_EV_STORED };
	u32 i, ticks;

	for (ticks = 0; ticks < WAIT_TICKS; ticks++) {
		cman_for_each(i, 0x7) {
			event.stored.version = storing & BIT(i) ? nodelist_version(w, i) : 0;
			sm_send_event(w, i, &event);
		}
		sm_run_ticks(w, 1);
	}
	return w->nodes[0].sm->config.nodes.node[2].witness;
}

/* Otherwise, the witness could start as a writer with its old nodelist, and force quorum. */
static void witness_is_proven_only_after_all_nodes_have_bound_it_test(struct kunit *test)
{
	struct sm_world *w = form_with_witness(test, 3);

	KUNIT_EXPECT_EQ(test, state_recorded_by(w, 0x3), CMAN_WITNESS_BOUND);
	KUNIT_EXPECT_EQ(test, w->nodes[0].sm->excused, 0);
	KUNIT_EXPECT_EQ(test, state_recorded_by(w, 0x7), CMAN_WITNESS_PROVEN);
}

/* Release 1.0.0-rc1 would evict itself on receiving the nodelist. */
static void witness_is_not_recorded_during_a_rolling_upgrade_test(struct kunit *test)
{
	struct sm_world *w = form_with_witness(test, 3);

	w->nodes[1].sm->options.flags &= ~CMAN_OPTF_KNOWS_WITNESSES;
	sm_run_ticks(w, 2);
	run_ticks(w, WAIT_TICKS);
	KUNIT_EXPECT_EQ(test, nodelist_version(w, 0), 0);
}

/* The node has lost its stored nodelist, and has to adopt the cluster's. */
static void recorded_witness_cannot_join_as_a_writer_test(struct kunit *test)
{
	struct sm_world *w = form_with_witness(test, 3);
	const struct sm_seen *seen;

	run_ticks(w, WAIT_TICKS);
	/* A request from user space does not carry the witness state. */
	commit_node_state(w, BIT(2), CMAN_NODE_ACTIVE);
	sm_start_node(w, 2, 300);
	run_ticks(w, WAIT_TICKS);
	seen = sm_require_action(test, &w->nodes[2], CMAN_ACT_JOIN_REFUSED, 0);
	KUNIT_EXPECT_EQ(test, seen->action.refused.option, CMAN_OPT_WITNESS);
}

/* The joiner could be another host, while the witness still votes with node 2. */
static void witness_is_not_excused_with_the_vote_of_its_own_node_test(struct kunit *test)
{
	struct sm_world *w = form_with_proven_witness(test, 3);

	w->nodes[1].off = true;
	w->same_machine_id = true;
	w->config.witness = true;
	sm_start_node(w, 2, 300);
	run_ticks(w, 60);
	KUNIT_ASSERT_EQ(test, sm_status_of(&w->nodes[0]).joining, 0x04);
	KUNIT_EXPECT_EQ(test, w->nodes[0].sm->recover.ended, 0);
}

/* Node 2 has not learned the view that admits the witness, and hears the witness first. */
static void new_witness_ignores_a_member_that_lags_test(struct kunit *test)
{
	struct sm_world *w = form_with_proven_witness(test, 3);
	struct cman_msg msg = { .type = CMAN_MSG_EVICTED, .code = VCS_LEAVE_FAILED };

	w->config.witness = true;
	sm_crash_node(w, 2, WAIT_TICKS);
	msg.uuid = w->nodes[1].sm->state.uuid;
	msg.generation = w->nodes[1].sm->state.generation;
	sm_start_node(w, 2, 300);
	while (w->now < 60000 && sm_status_of(&w->nodes[2]).role != CMAN_ROLE_MEMBER)
		run_ticks(w, 1);
	msg.incarnation = w->nodes[2].incarnation;
	KUNIT_EXPECT_EQ(test, sm_inject(w, 1, 2, &msg), CMAN_DROP_STALE);
	run_ticks(w, WAIT_TICKS);
	KUNIT_EXPECT_EQ(test, sm_inject(w, 1, 2, &msg), CMAN_DROP_NONE);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[2]).role, CMAN_ROLE_ENDED);
}

static struct kunit_case cman_witness_cases[] = {
	KUNIT_CASE(storage_nodes_start_and_resume_while_the_witness_is_down_test),
	KUNIT_CASE(majority_of_storage_nodes_returns_while_the_witness_is_down_test),
	KUNIT_CASE(witness_is_proven_only_after_all_nodes_have_bound_it_test),
	KUNIT_CASE(witness_is_not_recorded_during_a_rolling_upgrade_test),
	KUNIT_CASE(recorded_witness_cannot_join_as_a_writer_test),
	KUNIT_CASE(witness_is_not_excused_with_the_vote_of_its_own_node_test),
	KUNIT_CASE(new_witness_ignores_a_member_that_lags_test),
	{}
};

VCS_TEST_SUITE(cman_witness, cman_witness_cases);
