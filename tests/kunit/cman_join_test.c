// SPDX-License-Identifier: GPL-2.0-only
/* Nodes that leave, come back, or are not let in. */
#include "cman_plugin/proto/liveness.h"
#include "cman_plugin/proto/admit.h"
#include "sm_world.h"
#include "suite.h"

static void leaves_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);
	struct cman_event leave = { .type = CMAN_EV_LEAVE };
	const struct sm_seen *view;
	u32 n;

	for (n = 0; n < 3; n++) {
		sm_give(w, n, &leave);
		sm_settle(w);
		sm_beats(w, 5);
		KUNIT_EXPECT_NOT_NULL_MSG(test,
					  sm_find(&w->nodes[n], CMAN_ACT_LEFT, 0),
					  "node %u", n + 1);
		KUNIT_EXPECT_NULL(test, sm_find(&w->nodes[n], CMAN_ACT_EVICTED,
						0));
		w->nodes[n].off = true;
	}
	view = sm_require(test, &w->nodes[2], CMAN_ACT_VIEW, 0);
	KUNIT_EXPECT_EQ(test, view->first_reason, VCS_LEAVE_CLEAN);
	sm_submit(w, 2, 'x', -ENOTCONN);
}

static void comes_back_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);
	const struct sm_seen *ask;

	/* The same kernel, drained: it counts as fenced. */
	sm_start(w, 2, 102);
	sm_beats(w, 30);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[2]).role, CMAN_ROLE_MEMBER);
	ask = sm_require(test, &w->nodes[0], CMAN_ACT_QUERY_ADMIT, 0);
	KUNIT_EXPECT_TRUE(test, ask->action.query_admit.prev_fenced);
	w->nodes[0].nr_seen = 0;

	/* Another kernel, and nothing says what storage does then. */
	sm_start(w, 2, 555);
	sm_beats(w, 30);
	ask = sm_require(test, &w->nodes[0], CMAN_ACT_QUERY_ADMIT, 0);
	KUNIT_EXPECT_FALSE(test, ask->action.query_admit.prev_fenced);
}

static void held_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);

	w->nodes[0].refuse = true;
	sm_start(w, 2, 555);
	sm_beats(w, 60);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[2]).role, CMAN_ROLE_JOINING);
	KUNIT_EXPECT_TRUE(test, sm_logged(&w->nodes[0], CMAN_LOG_JOIN_BLOCKED));
	/* P6: an answer to an earlier request admits nobody. */
	w->nodes[0].sm->admit.joiners[2].admit_cookie = 5;
	sm_give(w, 0, &(struct cman_event){ .type = CMAN_EV_ADMIT, .admit = { 4, true } });
	KUNIT_EXPECT_FALSE(test, w->nodes[0].sm->admit.joiners[2].admitted);
	sm_give(w, 0, &(struct cman_event){ .type = CMAN_EV_ADMIT, .admit = { 5, false } });
	w->nodes[0].refuse = false;
	sm_beats(w, 20);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[2]).role, CMAN_ROLE_MEMBER);
	KUNIT_EXPECT_EQ(test, w->nodes[2].sm->state.members[2].flags, 0);
}

static u32 asked(const struct sm_node *node)
{
	u32 nr = 0;

	while (sm_find(node, CMAN_ACT_QUERY_ADMIT, nr))
		nr++;
	return nr;
}

/* A record that is decided behind the answer may be a claim to fence it. */
static void asked_again_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);
	u32 before;

	sm_crash(w, 2, 20);
	w->drop_type = CMAN_MSG_ACCEPT;
	sm_submit(w, 0, 'x', 0);
	sm_start(w, 2, 555);
	sm_beats(w, 5);
	before = asked(&w->nodes[0]);
	KUNIT_EXPECT_GT(test, before, 0);
	w->nodes[0].refuse = true;
	w->drop_type = 0;
	sm_beats(w, 20);
	KUNIT_EXPECT_NOT_NULL(test, sm_find(&w->nodes[0], CMAN_ACT_DELIVER, 0));
	KUNIT_EXPECT_GT(test, asked(&w->nodes[0]), before);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[2]).role, CMAN_ROLE_JOINING);

	/* And a stream of records does not keep it out. */
	w->nodes[0].refuse = false;
	for (before = 0; before < 20; before++) {
		sm_submit(w, 0, 'y', 0);
		sm_submit(w, 1, 'z', 0);
		sm_beats(w, 1);
	}
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[2]).role, CMAN_ROLE_MEMBER);
}

/*
 * A yes from the time without quorum is worth nothing once there is one, not
 * even for the event that brings it.
 */
static void asked_without_quorum_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);
	u32 n;

	sm_crash(w, 2, 20);
	KUNIT_ASSERT_EQ(test, sm_status_of(&w->nodes[0]).members, 3);
	/* Node 2 has that record, but has not said so. */
	sm_submit(w, 0, 'x', 0);
	sm_settle(w);
	w->cut[1] = BIT_ULL(0);
	w->nodes[0].late_ms = 900;	/* it accuses nobody for that long */
	sm_beats(w, 1);
	w->nodes[0].late_ms = 0;
	sm_start(w, 2, 555);
	for (n = 0; n < 14 && sm_status_of(&w->nodes[0]).quorate; n++)
		sm_beats(w, 1);
	KUNIT_ASSERT_LT(test, n, 14);
	sm_beats(w, 3);
	KUNIT_ASSERT_FALSE(test, sm_status_of(&w->nodes[0]).unreachable & BIT_ULL(1));
	KUNIT_ASSERT_TRUE(test, w->nodes[0].sm->admit.joiners[2].admitted);
	w->nodes[0].refuse = true;
	w->cut[1] = 0;
	sm_beats(w, 10);
	KUNIT_EXPECT_TRUE(test, sm_status_of(&w->nodes[0]).quorate);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[2]).role, CMAN_ROLE_JOINING);
	w->nodes[0].refuse = false;
	sm_beats(w, 10);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[2]).role, CMAN_ROLE_MEMBER);
}

/* S5: it has all that the original has; and that one talks, or writes. */
static void copy_test(struct kunit *test)
{
	struct sm_world *w = sm_world_make(test, 3, false);
	const struct sm_seen *refused;
	u32 n;

	w->config.reboot_fences = true;
	sm_start_nodes(w, 3, 100);
	sm_beats(w, 30);
	KUNIT_ASSERT_EQ(test, sm_status_of(&w->nodes[0]).members, 7);
	sm_start_copy(w, 2, 555);
	sm_beats(w, 30);
	refused = sm_require(test, &w->nodes[SM_COPY], CMAN_ACT_JOIN_REFUSED, 0);
	KUNIT_EXPECT_EQ(test, refused->action.refused.option,
			CMAN_OPT_NODEID_IN_USE);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).generation, 1);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[2]).role, CMAN_ROLE_MEMBER);

	/* Only node 2 hears the original; it is removed for that, and gives up. */
	w->cut[2] = BIT_ULL(0);
	sm_start_copy(w, 2, 556);
	for (n = 0; sm_status_of(&w->nodes[2]).role == CMAN_ROLE_MEMBER; n++) {
		KUNIT_ASSERT_LT(test, n, 60);
		sm_beats(w, 1);
	}
	sm_beats(w, 9);
	KUNIT_EXPECT_NE(test, sm_status_of(&w->nodes[SM_COPY]).role,
			CMAN_ROLE_MEMBER);
	sm_beats(w, 10);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[SM_COPY]).role,
			CMAN_ROLE_MEMBER);
}

/*
 * S5: a copy of a machine's memory, made before it joined, is the same kernel with nothing
 * mounted. It says nothing of the original, which may write.
 */
static void memory_copy_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);
	const struct sm_seen *ask;

	sm_crash(w, 2, 20);
	w->nodes[0].nr_seen = 0;
	sm_start_copy(w, 2, 102);
	sm_beats(w, 20);
	ask = sm_require(test, &w->nodes[0], CMAN_ACT_QUERY_ADMIT, 0);
	KUNIT_EXPECT_FALSE(test, ask->action.query_admit.prev_fenced);
}

/* It restarts sooner than anybody notices: one view does both, without a fence. */
static void restarts_at_once_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);
	const struct sm_seen *view;

	sm_crash(w, 1, 2);
	sm_start(w, 1, 101);
	sm_beats(w, 5);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).generation, 1);
	sm_beats(w, 12);
	view = sm_require(test, &w->nodes[0], CMAN_ACT_VIEW, 0);
	KUNIT_EXPECT_EQ(test, view->nr_members, 3);
	KUNIT_EXPECT_EQ(test, view->flags, VCS_MEMBER_PREV_FENCED);
	KUNIT_EXPECT_EQ(test, view->first_reason, VCS_LEAVE_FAILED);
}

/* Machines of one image have one machine id: it says nothing about any of them. */
static void one_image_test(struct kunit *test)
{
	struct sm_world *w = sm_world_make(test, 3, false);
	const struct sm_seen *ask;

	w->config.reboot_fences = true;
	w->one_image = true;
	sm_start_nodes(w, 3, 100);
	sm_beats(w, 30);
	sm_start(w, 2, 555);
	sm_beats(w, 30);
	ask = sm_require(test, &w->nodes[0], CMAN_ACT_QUERY_ADMIT, 0);
	KUNIT_EXPECT_FALSE(test, ask->action.query_admit.prev_fenced);
}

static void disagrees_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);
	const struct sm_seen *refused;

	sm_crash(w, 2, 20);
	w->config.reboot_fences = true;
	sm_start(w, 2, 102);
	sm_beats(w, 20);
	refused = sm_require(test, &w->nodes[2], CMAN_ACT_JOIN_REFUSED, 0);
	KUNIT_EXPECT_EQ(test, refused->action.refused.option,
			CMAN_OPT_REBOOT_FENCES);
	KUNIT_EXPECT_TRUE(test, sm_logged(&w->nodes[0], CMAN_LOG_REFUSED));
}

static void replayed_join_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);
	struct cman_msg msg = { .type = CMAN_MSG_JOIN };

	sm_crash(w, 2, 30);
	for (msg.nonce = 0; msg.nonce < 50; msg.nonce++) {
		sm_inject_as(w, 2, 4711, 0, &msg);
		sm_settle(w);
		sm_beats(w, 1);
	}
	KUNIT_EXPECT_NULL(test, sm_find(&w->nodes[0], CMAN_ACT_QUERY_ADMIT, 0));
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).members, 3);
}

/* It never goes back to a challenge that it has left. */
static void old_challenge_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);
	struct cman_msg msg = { .type = CMAN_MSG_CHALLENGE, .nonce = 4711 };
	const struct cman_sm *sm = w->nodes[2].sm;
	u64 first;

	sm_crash(w, 2, 20);
	w->nodes[0].refuse = true;
	sm_start(w, 2, 555);
	sm_beats(w, 20);
	KUNIT_ASSERT_EQ(test, sm->role, CMAN_ROLE_JOINING);
	KUNIT_ASSERT_EQ(test, sm->join.nr_responses, 1);
	first = sm->join.bound;

	/* Made before it answered that, and late. */
	msg.incarnation = w->nodes[2].incarnation;
	sm_inject(w, 1, 2, &msg);
	sm_settle(w);
	KUNIT_EXPECT_EQ(test, w->actions.drop, CMAN_DROP_STALE);
	KUNIT_EXPECT_EQ(test, sm->join.bound, first);

	/* Made since; and the node that was left makes a new one, after a while. */
	msg.nr_responses = 1;
	sm_inject(w, 1, 2, &msg);
	sm_settle(w);
	KUNIT_EXPECT_EQ(test, sm->join.bound, 4711);
	sm_beats(w, 15);
	KUNIT_EXPECT_EQ(test, sm->join.nr_responses, 3);
	KUNIT_EXPECT_NE(test, sm->join.bound, 4711);
	KUNIT_EXPECT_NE(test, sm->join.bound, first);
	w->nodes[0].refuse = false;
	sm_beats(w, 20);
	KUNIT_EXPECT_EQ(test, sm->role, CMAN_ROLE_MEMBER);
}

/*
 * Let in, it or the member would have to go again, by a fence. The others would
 * not miss it: they wait until the link is whole.
 */
static void broken_link_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 4, false);
	u64 generation;

	sm_crash(w, 3, 20);
	generation = sm_status_of(&w->nodes[0]).generation;
	w->cut[3] = BIT_ULL(1);
	sm_start(w, 3, 103);
	sm_beats(w, 60);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[3]).role, CMAN_ROLE_JOINING);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).generation, generation);
	KUNIT_EXPECT_TRUE(test, sm_logged(&w->nodes[0], CMAN_LOG_JOIN_PARTITIONED));

	/* Nor does it hold up what the members do. */
	sm_submit(w, 1, 'x', 0);
	sm_beats(w, 1);
	KUNIT_EXPECT_NOT_NULL(test, sm_find(&w->nodes[0], CMAN_ACT_DELIVER, 0));

	w->cut[3] = 0;
	sm_beats(w, 10);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[3]).role, CMAN_ROLE_MEMBER);
}

/* With its vote there is a quorum: a broken link is the lesser evil. */
static void needed_in_spite_of_link_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 5, false);
	u32 n;

	for (n = 2; n < 5; n++)
		w->nodes[n].off = true;
	sm_beats(w, 20);
	KUNIT_ASSERT_FALSE(test, sm_status_of(&w->nodes[0]).quorate);
	for (n = 2; n < 5; n++)
		sm_start(w, n, n + 100);
	w->cut[2] = BIT_ULL(1);
	sm_beats(w, 60);
	KUNIT_EXPECT_TRUE(test, sm_status_of(&w->nodes[0]).quorate);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[4]).role, CMAN_ROLE_MEMBER);
}

/* It asks in vain, and is let in when the link is whole. */
static void unanswered_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);

	sm_crash(w, 2, 20);
	w->cut[2] = BIT_ULL(0) | BIT_ULL(1);
	sm_start(w, 2, 102);
	sm_beats(w, 80);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[2]).role, CMAN_ROLE_DISCOVERING);
	KUNIT_EXPECT_TRUE(test, sm_logged(&w->nodes[2], CMAN_LOG_JOIN_NO_REPLY));
	w->cut[2] = 0;
	sm_beats(w, 10);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[2]).role, CMAN_ROLE_MEMBER);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[2]).members, 7);
}

/* S5. The member has load id 102 and machine id 3. */
static void vouching_conditions_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);
	struct cman_sm *sm = w->nodes[0].sm;
	struct vcs_join_info *attest = &sm->admit.joiners[2].join_info;

	/* The same kernel, with and without a mounted filesystem. */
	*attest = (struct vcs_join_info){ .load_id = 102,
					  .prev_incarnations = { w->nodes[2].incarnation } };
	KUNIT_EXPECT_FALSE(test, cman_joiner_asserts_no_io(sm, 2));
	attest->drained = 1;
	KUNIT_EXPECT_TRUE(test, cman_joiner_asserts_no_io(sm, 2));

	/* After a reboot: the same machine, another one, and two without an id. */
	sm->config.reboot_fences = true;
	*attest = (struct vcs_join_info){ .load_id = 555, .machine_id = { 3 } };
	KUNIT_EXPECT_TRUE(test, cman_joiner_asserts_no_io(sm, 2));
	attest->machine_id[0] = 9;
	KUNIT_EXPECT_FALSE(test, cman_joiner_asserts_no_io(sm, 2));
	attest->machine_id[0] = 0;
	cman_member_entry(sm, 2)->machine_id[0] = 0;
	KUNIT_EXPECT_FALSE(test, cman_joiner_asserts_no_io(sm, 2));

	/* A node that has never been a member of this cluster. */
	sm->members &= ~BIT(2);
	KUNIT_EXPECT_FALSE(test, cman_joiner_asserts_no_io(sm, 2));
	attest->drained = 1;
	KUNIT_EXPECT_TRUE(test, cman_joiner_asserts_no_io(sm, 2));
}

/* S5: an incarnation is silent only if no member hears it. */
static void heard_by_another_member_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);

	w->cut[2] = BIT(0);
	sm_beats(w, 13);
	KUNIT_ASSERT_EQ(test, sm_status_of(&w->nodes[0]).members, 7);
	KUNIT_ASSERT_FALSE(test, cman_prev_incarnation_alive(w->nodes[0].sm, 2));
	KUNIT_EXPECT_FALSE(test, cman_prev_incarnation_silent(w->nodes[0].sm, 2));
}

/* S5: the earlier incarnation is heard between the admission and the view. */
static void heard_after_admission_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);
	struct cman_sm *sm = w->nodes[0].sm;
	u32 i;

	sm_start(w, 2, 102);
	for (i = 0; i < 30 && !sm->admit.joiners[2].admitted; i++)
		sm_beats(w, 1);
	KUNIT_ASSERT_TRUE(test, sm->admit.joiners[2].prev_fenced);
	sm->detect.peers[2].prev_other_rx_ms = w->now;
	sm_beats(w, 3);
	KUNIT_EXPECT_NE(test, cman_member_incarnation(sm, 3), w->nodes[2].incarnation);
}

/* P5 */
static void departed_incarnation_is_refused_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);
	u64 departed = w->nodes[2].incarnation;

	sm_crash(w, 2, 30);
	sm_start(w, 2, 102);
	w->nodes[2].incarnation = departed;
	w->nodes[2].sm->incarnation = departed;
	sm_beats(w, 30);
	KUNIT_EXPECT_NULL(test, sm_find(&w->nodes[2], CMAN_ACT_VIEW, 0));
}

static struct kunit_case cman_join_cases[] = {
	KUNIT_CASE(leaves_test),
	KUNIT_CASE(comes_back_test),
	KUNIT_CASE(held_test),
	KUNIT_CASE(asked_again_test),
	KUNIT_CASE(asked_without_quorum_test),
	KUNIT_CASE(copy_test),
	KUNIT_CASE(memory_copy_test),
	KUNIT_CASE(restarts_at_once_test),
	KUNIT_CASE(one_image_test),
	KUNIT_CASE(disagrees_test),
	KUNIT_CASE(replayed_join_test),
	KUNIT_CASE(old_challenge_test),
	KUNIT_CASE(broken_link_test),
	KUNIT_CASE(needed_in_spite_of_link_test),
	KUNIT_CASE(unanswered_test),
	KUNIT_CASE(vouching_conditions_test),
	KUNIT_CASE(heard_by_another_member_test),
	KUNIT_CASE(heard_after_admission_test),
	KUNIT_CASE(departed_incarnation_is_refused_test),
	{}
};

VCS_TEST_SUITE(cman_join, cman_join_cases);
