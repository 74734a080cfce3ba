// SPDX-License-Identifier: GPL-2.0-only
/*
 * Two lifetimes meet: which one ends, and by whose word. One HELLO, which may be a
 * recording, ends nothing.
 */
#include "sm_world.h"
#include "suite.h"

/* Node 3, in an incarnation of another lifetime. */
#define OTHER_INCARNATION 12345

static const struct vcs_uuid other = { .id = { 99 } };

static void say(struct sm_world *w, u32 n, const struct cman_msg *msg)
{
	sm_inject_as(w, 2, OTHER_INCARNATION, n, msg);
}

/* From a member of that lifetime, whose options were @config. */
static void say_hello(struct sm_world *w, const struct vcs_uuid *lifetime,
		      const struct cman_config *config, bool quorate)
{
	struct cman_msg hello = {
		.type = CMAN_MSG_HELLO,
		.role = CMAN_ROLE_MEMBER,
		.flags = quorate ? CMAN_HELLO_QUORATE : 0,
		.uuid = *lifetime,
		.generation = 1,
		.slot = 10,
		.min_slot = 10,
		.ballot = 1ULL << 32 | 1,
	};

	cman_options_from_config(&hello.options, config);
	say(w, 0, &hello);
}

/* Its word that an incarnation of node 1 has ended. */
static void say_over(struct sm_world *w, const struct vcs_uuid *lifetime,
		     u64 incarnation)
{
	struct cman_msg evicted = {
		.type = CMAN_MSG_EVICTED,
		.uuid = *lifetime,
		.generation = 1,
		.slot = 10,
		.incarnation = incarnation,
		.code = VCS_LEAVE_FAILED,
	};

	say(w, 0, &evicted);
}

/* Is node 3's other incarnation told that it has ended? Takes all off the wire. */
static bool is_told(struct sm_world *w)
{
	struct cman_msg msg;
	bool told = false;
	u32 i;

	for (i = 0; i < w->nr_wire; i++)
		if (!cman_msg_decode(&msg, w->wire[i].data, w->wire[i].len) &&
		    msg.type == CMAN_MSG_EVICTED &&
		    msg.incarnation == OTHER_INCARNATION)
			told = w->wire[i].dst == BIT_ULL(2);
	sm_settle(w);
	return told;
}

static void expect_member(struct sm_world *w)
{
	KUNIT_EXPECT_NULL(w->test, sm_find(&w->nodes[0], CMAN_ACT_EVICTED, 0));
	KUNIT_EXPECT_EQ(w->test, sm_status_of(&w->nodes[0]).role,
			CMAN_ROLE_MEMBER);
}

/* Until node 1 has just lost quorum. */
static struct sm_world *lose_quorum(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);
	u32 n;

	w->nodes[1].off = true;
	w->nodes[2].off = true;
	for (n = 0; n < 40 && sm_status_of(&w->nodes[0]).quorate; n++)
		sm_beats(w, 1);
	KUNIT_ASSERT_LT(test, n, 40);
	return w;
}

static void gives_up_test(struct kunit *test)
{
	struct sm_world *w = lose_quorum(test);
	const struct sm_seen *gone;

	sm_beats(w, 30);
	say_over(w, &other, w->nodes[0].incarnation);
	KUNIT_EXPECT_EQ(test, w->actions.drop, CMAN_DROP_NONE);
	gone = sm_require(test, &w->nodes[0], CMAN_ACT_EVICTED, 0);
	KUNIT_EXPECT_EQ(test, gone->action.evicted.reason,
			VCS_LEAVE_INCONSISTENT);
	KUNIT_EXPECT_TRUE(test, sm_logged(&w->nodes[0], CMAN_LOG_SELF_EVICT));
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).role, CMAN_ROLE_ENDED);
}

/* Recorded when an earlier incarnation of this node was meant. */
static void not_named_test(struct kunit *test)
{
	struct sm_world *w = lose_quorum(test);

	sm_beats(w, 30);
	say_over(w, &other, w->nodes[0].incarnation - 1);
	KUNIT_EXPECT_EQ(test, w->actions.drop, CMAN_DROP_STALE);
	expect_member(w);
}

/* A node that is quorate, or was a moment ago, may have the better right. */
static void quorate_lately_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);

	say_over(w, &other, w->nodes[0].incarnation);
	KUNIT_EXPECT_EQ(test, w->actions.drop, CMAN_DROP_UUID);
	expect_member(w);

	w = lose_quorum(test);
	say_over(w, &other, w->nodes[0].incarnation);
	KUNIT_EXPECT_EQ(test, w->actions.drop, CMAN_DROP_UUID);
	expect_member(w);
}

/* Only the quorate one says so, and only to one that is not. */
static void who_tells_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);

	say_hello(w, &other, &w->config, true);
	KUNIT_EXPECT_FALSE(test, is_told(w));
	say_hello(w, &other, &w->config, false);
	KUNIT_EXPECT_TRUE(test, is_told(w));

	w = lose_quorum(test);
	say_hello(w, &other, &w->config, false);
	KUNIT_EXPECT_FALSE(test, is_told(w));
}

/* One recorded HELLO of an earlier lifetime, at a node without quorum. */
static void replayed_test(struct kunit *test)
{
	struct sm_world *w = lose_quorum(test);

	sm_beats(w, 30);
	say_hello(w, &other, &w->config, true);
	expect_member(w);
}

/* One recorded HELLO from before an option was changed, at a joiner. */
static void replayed_options_test(struct kunit *test)
{
	struct sm_world *w = sm_world_make(test, 3, false);
	struct cman_config *before = &w->nodes[2].sm->config;

	*before = w->config;
	before->heartbeat_ms = 200;
	sm_start(w, 0, 100);
	sm_beats(w, 5);
	say_hello(w, &other, before, true);
	KUNIT_EXPECT_NULL(test, sm_find(&w->nodes[0], CMAN_ACT_JOIN_REFUSED, 0));
}

/* Two versions of one generation: each side had the other fenced. */
static void other_version_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);
	struct vcs_uuid own = w->nodes[0].sm->state.uuid;
	u64 incarnation = w->nodes[0].incarnation;

	say_hello(w, &own, &w->config, false);
	KUNIT_EXPECT_TRUE(test, is_told(w));
	say_over(w, &own, incarnation);
	expect_member(w);

	w = lose_quorum(test);
	own = w->nodes[0].sm->state.uuid;
	incarnation = w->nodes[0].incarnation;
	sm_beats(w, 30);
	say_hello(w, &own, &w->config, false);
	KUNIT_EXPECT_FALSE(test, is_told(w));
	say_over(w, &own, incarnation);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).role, CMAN_ROLE_ENDED);
}

/*
 * All that were told a view have ended, and its generation was told again. What the
 * first ones went on to decide is void, whichever node sends it here.
 */
static void other_decisions_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);
	const struct cman_sm *sm = w->nodes[0].sm;
	const struct cman_agreed_msg record = {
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
	KUNIT_ASSERT_TRUE(test, cman_batch_add(value, &decide.value_len,
					       sizeof(value), &record));
	say(w, 0, &decide);
	KUNIT_EXPECT_EQ(test, w->actions.drop, CMAN_DROP_STALE);
	KUNIT_EXPECT_NULL(test, sm_find(&w->nodes[0], CMAN_ACT_DELIVER, 0));

	/* A view that says nothing of one of this node's members. */
	*next = sm->state;
	next->generation = 2;
	next->nr_departed = 0;
	next->nr_members = 2;
	decide.value_len = cman_state_encode(next, value, sizeof(value));
	KUNIT_ASSERT_NE(test, decide.value_len, 0);
	say(w, 0, &decide);
	KUNIT_EXPECT_EQ(test, w->actions.drop, CMAN_DROP_STALE);

	/* One with an incarnation that this node's does not have. */
	*next = sm->state;
	next->generation = 2;
	next->nr_departed = 0;
	next->members[2].incarnation = OTHER_INCARNATION;
	decide.value_len = cman_state_encode(next, value, sizeof(value));
	KUNIT_ASSERT_NE(test, decide.value_len, 0);
	say(w, 0, &decide);
	KUNIT_EXPECT_EQ(test, w->actions.drop, CMAN_DROP_STALE);
	expect_member(w);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).generation, 1);
}

/* A quorate member of another cluster with so many votes is heard at each heartbeat. */
static void meet(struct sm_world *w, u32 votes, u8 lifetime, u32 beats)
{
	struct cman_msg hello = {
		.type = CMAN_MSG_HELLO,
		.role = CMAN_ROLE_MEMBER,
		.flags = CMAN_HELLO_QUORATE,
		.uuid.id = { lifetime },
		.generation = 1,
		.slot = 10,
		.votes = votes,
	};

	while (beats--) {
		say(w, 0, &hello);
		sm_beats(w, 1);
	}
}

/* P10: two clusters were formed apart, and both may write. */
static void two_clusters_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);
	u8 own = w->nodes[0].sm->state.uuid.id[0];

	meet(w, 2, 0, 40);
	meet(w, 3, 0xff, 40);
	expect_member(w);
	/* Its node may have stood still until a moment ago. */
	meet(w, 4, 0xff, 19);
	expect_member(w);
	sm_beats(w, 15);
	meet(w, 4, 0xff, 19);
	expect_member(w);
	meet(w, 4, 0xff, 3);
	KUNIT_EXPECT_NOT_NULL(test, sm_find(&w->nodes[0], CMAN_ACT_EVICTED, 0));

	w = sm_world_formed(test, 3, false);
	KUNIT_ASSERT_GT(test, own, 0);
	meet(w, 3, 0, 22);
	KUNIT_EXPECT_NOT_NULL(test, sm_find(&w->nodes[0], CMAN_ACT_EVICTED, 0));
}

/* Founders restarted while a cluster formed. Neither rest of it can become quorate. */
static void two_rests_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 5, false);
	u32 n;

	for (n = 2; n < 5; n++)
		w->nodes[n].off = true;
	/* These two form without the others, and one of them is lost. */
	w->cut[0] = ~3ULL;
	w->cut[1] = ~3ULL;
	for (n = 2; n < 5; n++) {
		w->cut[n] = 3;
		sm_start(w, n, n + 10);
	}
	sm_beats(w, 60);
	KUNIT_ASSERT_EQ(test, sm_status_of(&w->nodes[2]).members, 0x1c);
	sm_crash(w, 4, 30);
	KUNIT_ASSERT_FALSE(test, sm_status_of(&w->nodes[0]).quorate);
	KUNIT_ASSERT_FALSE(test, sm_status_of(&w->nodes[2]).quorate);
	memset(w->cut, 0, sizeof(w->cut));
	sm_beats(w, 30);
	for (n = 0; n < 2; n++)
		KUNIT_EXPECT_NE(test, !sm_find(&w->nodes[n], CMAN_ACT_EVICTED, 0),
				!sm_find(&w->nodes[n + 2], CMAN_ACT_EVICTED, 0));
}

/* G2: a member in a later view shows that this node's view is outdated. */
static void outdated_view_is_not_quorate_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);
	struct cman_msg hello = {
		.type = CMAN_MSG_HELLO, .role = CMAN_ROLE_MEMBER, .generation = 2,
		.uuid = w->nodes[0].sm->state.uuid, .options = w->nodes[0].sm->options,
	};

	sm_inject(w, 1, 0, &hello);
	KUNIT_EXPECT_FALSE(test, sm_status_of(&w->nodes[0]).quorate);
	sm_settle(w);
}

static void stalled_members_give_no_quorum_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);

	w->nodes[1].progress_age_ms = 2 * w->config.stall_ms;
	w->nodes[2].progress_age_ms = 2 * w->config.stall_ms;
	sm_beats(w, 1);
	KUNIT_EXPECT_FALSE(test, sm_status_of(&w->nodes[0]).quorate);
}

/* P10 also holds if the larger cluster consists of nodes outside the table. */
static void larger_foreign_cluster_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);
	struct cman_msg hello = {
		.type = CMAN_MSG_HELLO, .role = CMAN_ROLE_MEMBER,
		.flags = CMAN_HELLO_QUORATE, .votes = 4,
	};
	u32 i;

	for (i = 0; i < 30; i++) {
		sm_inject(w, 3, 0, &hello);
		sm_beats(w, 1);
	}
	KUNIT_EXPECT_NOT_NULL(test, sm_find(&w->nodes[0], CMAN_ACT_EVICTED, 0));
}

/* P2, P5: only the members of this lifetime take part in a ballot. */
static void foreign_ballot_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);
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
	sm_settle(w);
	/* P7: nor does a member count that an accepted proposal names as ended. */
	w->nodes[1].sm->consensus.ended = BIT_ULL(2);
	KUNIT_EXPECT_EQ(test, sm_inject(w, 2, 1, &msg), CMAN_DROP_STALE);
}

/* G6: a member that leaves cleanly is not fenced, so no other incarnation may ask for that. */
static void foreign_leave_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);
	struct cman_msg msg = { .type = CMAN_MSG_LEAVE, .generation = 1 };

	msg.uuid = w->nodes[0].sm->state.uuid;
	w->nodes[2].incarnation++;
	KUNIT_EXPECT_EQ(test, sm_inject(w, 2, 0, &msg), CMAN_DROP_STATE);
}

/* P2, P4: a delayed reply to an earlier ballot does not count for the current one. */
static void reply_to_earlier_ballot_test(struct kunit *test)
{
	struct cman_paxos *paxos = &sm_world_formed(test, 3, false)->nodes[0].sm->paxos;
	u64 earlier = paxos->leader.ballot;

	KUNIT_ASSERT_TRUE(test, cman_paxos_prepare(paxos));
	KUNIT_EXPECT_FALSE(test, cman_paxos_recv_promise(paxos, 1, earlier, 0, NULL, 0));
	KUNIT_EXPECT_TRUE(test,
			  cman_paxos_recv_promise(paxos, 1, paxos->leader.ballot, 0, NULL, 0));
	cman_paxos_lead(paxos);
	KUNIT_ASSERT_TRUE(test, cman_paxos_propose(paxos));
	KUNIT_EXPECT_FALSE(test, cman_paxos_recv_accepted(paxos, 1, earlier));
	KUNIT_EXPECT_TRUE(test, cman_paxos_recv_accepted(paxos, 1, paxos->leader.ballot));
}

static struct kunit_case cman_lifetime_cases[] = {
	KUNIT_CASE(gives_up_test),
	KUNIT_CASE(not_named_test),
	KUNIT_CASE(quorate_lately_test),
	KUNIT_CASE(who_tells_test),
	KUNIT_CASE(replayed_test),
	KUNIT_CASE(replayed_options_test),
	KUNIT_CASE(other_version_test),
	KUNIT_CASE(other_decisions_test),
	KUNIT_CASE(two_clusters_test),
	KUNIT_CASE(two_rests_test),
	KUNIT_CASE(outdated_view_is_not_quorate_test),
	KUNIT_CASE(stalled_members_give_no_quorum_test),
	KUNIT_CASE(larger_foreign_cluster_test),
	KUNIT_CASE(foreign_ballot_test),
	KUNIT_CASE(foreign_leave_test),
	KUNIT_CASE(reply_to_earlier_ballot_test),
	{}
};

VCS_TEST_SUITE(cman_lifetime, cman_lifetime_cases);
