// SPDX-License-Identifier: GPL-2.0-only
/* Which nodes form a cluster, when, and with which configuration. */
#include "sm_world.h"
#include "suite.h"

static void config_test(struct kunit *test)
{
	struct sm_world *w = sm_world_make(test, 3, false);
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

static void forms_late_test(struct kunit *test)
{
	struct sm_world *w = sm_world_make(test, 3, false);
	const struct sm_seen *view;

	sm_start_nodes(w, 2, 1);
	sm_beats(w, 18);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).role, CMAN_ROLE_DISCOVERING);
	sm_beats(w, 10);
	view = sm_require(test, &w->nodes[1], CMAN_ACT_VIEW, 0);
	KUNIT_EXPECT_EQ(test, view->nr_members, 2);
	KUNIT_EXPECT_EQ(test, view->nr_departed, 1);
	KUNIT_EXPECT_EQ(test, view->first_reason, VCS_LEAVE_ABSENT);
}

/* Everybody is there: nobody waits, not even for the one that came last. */
static void forms_at_once_test(struct kunit *test)
{
	struct sm_world *w = sm_world_make(test, 3, false);
	const struct sm_seen *view;

	w->config.join_wait_ms = 60000;
	sm_start(w, 1, 2);
	sm_start(w, 2, 3);
	sm_beats(w, 30);
	KUNIT_EXPECT_NULL(test, sm_find(&w->nodes[1], CMAN_ACT_VIEW, 0));
	sm_start(w, 0, 1);
	sm_beats(w, 4);
	view = sm_require(test, &w->nodes[1], CMAN_ACT_VIEW, 0);
	KUNIT_EXPECT_EQ(test, view->nr_members, 3);
	KUNIT_EXPECT_EQ(test, view->nr_departed, 0);
}

/* S5: all listen for one detection time, and no longer. */
static void forms_soon_test(struct kunit *test)
{
	struct sm_world *w = sm_world_make(test, 3, false);

	sm_start_nodes(w, 3, 1);
	sm_beats(w, w->config.dead_threshold - 1);
	KUNIT_EXPECT_NULL(test, sm_find(&w->nodes[0], CMAN_ACT_VIEW, 0));
	sm_beats(w, 2);
	KUNIT_EXPECT_NOT_NULL(test, sm_find(&w->nodes[0], CMAN_ACT_VIEW, 0));
}

/* Two guests of one host stood still: the third node had no time to come. */
static void stood_still_test(struct kunit *test)
{
	struct sm_world *w = sm_world_make(test, 3, false);
	u32 n;

	w->config.join_wait_ms = 5000;
	sm_start_nodes(w, 2, 1);
	sm_beats(w, 20);
	w->now += 6000;
	for (n = 0; n < 2; n++)
		w->nodes[n].late_ms = 6000;
	sm_beats(w, 1);
	for (n = 0; n < 2; n++)
		w->nodes[n].late_ms = 0;
	sm_beats(w, 20);
	KUNIT_EXPECT_NULL(test, sm_find(&w->nodes[0], CMAN_ACT_VIEW, 0));
	sm_beats(w, 30);
	KUNIT_EXPECT_NOT_NULL(test, sm_find(&w->nodes[0], CMAN_ACT_VIEW, 0));
}

/* It says which nodes it waits for, and for how long. */
static void says_for_whom_test(struct kunit *test)
{
	struct sm_world *w = sm_world_make(test, 3, false);
	const struct sm_seen *waits;

	w->config.join_wait_ms = 5000;
	sm_start(w, 0, 1);
	sm_beats(w, 30);
	waits = sm_require(test, &w->nodes[0], CMAN_ACT_WAITING, 0);
	KUNIT_EXPECT_EQ(test, waits->action.wait.missing, 6);
	KUNIT_EXPECT_EQ(test, waits->action.wait.reason, CMAN_FORM_VOTES);
	w->nodes[0].nr_seen = 0;
	sm_start(w, 1, 2);
	sm_beats(w, 20);
	waits = sm_require(test, &w->nodes[0], CMAN_ACT_WAITING, 1);
	KUNIT_EXPECT_EQ(test, waits->action.wait.missing, 4);
	KUNIT_EXPECT_EQ(test, waits->action.wait.reason, CMAN_FORM_LATE);
	KUNIT_EXPECT_EQ(test, waits->action.wait.left_ms, 4000);
}

/* Two nodes do not hear each other yet: one would be removed at once, and fenced. */
static void link_is_late_test(struct kunit *test)
{
	struct sm_world *w = sm_world_make(test, 3, false);
	const struct sm_seen *seen;

	w->config.join_wait_ms = 5000;
	w->cut[0] = BIT_ULL(1);
	w->cut[1] = BIT_ULL(0);
	sm_start_nodes(w, 3, 1);
	sm_beats(w, 30);
	KUNIT_EXPECT_NULL(test, sm_find(&w->nodes[2], CMAN_ACT_VIEW, 0));
	w->nodes[2].nr_seen = 0;
	sm_beats(w, 12);
	seen = sm_require(test, &w->nodes[2], CMAN_ACT_WAITING, 0);
	KUNIT_EXPECT_EQ(test, seen->action.wait.reason, CMAN_FORM_PARTITIONED);
	KUNIT_EXPECT_EQ(test, seen->action.wait.missing, 3);
	memset(w->cut, 0, sizeof(w->cut));
	sm_beats(w, 10);
	seen = sm_require(test, &w->nodes[2], CMAN_ACT_VIEW, 0);
	KUNIT_EXPECT_EQ(test, seen->nr_members, 3);
}

/* Too late for the first view, and in time for its fence: it states what they did. */
static void comes_before_its_fence_test(struct kunit *test)
{
	struct sm_world *w = sm_world_make(test, 3, false);
	const struct sm_seen *ask;

	sm_start_nodes(w, 2, 1);
	sm_beats(w, 50);
	KUNIT_ASSERT_EQ(test, sm_status_of(&w->nodes[0]).members, 3);
	sm_start(w, 2, 3);
	sm_beats(w, 10);
	ask = sm_require(test, &w->nodes[0], CMAN_ACT_QUERY_ADMIT, 0);
	KUNIT_EXPECT_TRUE(test, ask->action.query_admit.prev_fenced);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[2]).members, 7);
}

static void say_off(struct sm_world *w, u32 n, u32 nodeid)
{
	struct cman_event off = { .type = CMAN_EV_CONFIRM_OFF, .powered_off.nodeid = nodeid };

	sm_give(w, n, &off);
}

/* One of two is dead for good. */
static void one_is_off_test(struct kunit *test)
{
	struct sm_world *w = sm_world_make(test, 2, true);
	const struct sm_seen *view;

	sm_start(w, 1, 2);
	sm_beats(w, 60);
	KUNIT_ASSERT_NULL(test, sm_find(&w->nodes[1], CMAN_ACT_VIEW, 0));
	say_off(w, 1, 1);
	sm_beats(w, 3);
	view = sm_require(test, &w->nodes[1], CMAN_ACT_VIEW, 0);
	KUNIT_EXPECT_EQ(test, view->nr_members, 1);
	KUNIT_EXPECT_EQ(test, view->first_reason, VCS_LEAVE_POWERED_OFF);
	KUNIT_EXPECT_TRUE(test, sm_status_of(&w->nodes[1]).quorate);

	/* It was repaired. */
	sm_start(w, 0, 1);
	sm_beats(w, 30);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).members, 3);
}

/* The word is given on one node, and is no vote. */
static void one_of_many_is_off_test(struct kunit *test)
{
	struct sm_world *w = sm_world_make(test, 5, false);
	u32 n;

	w->config.wait_for_all = true;
	sm_start(w, 3, 4);
	sm_start(w, 4, 5);
	sm_beats(w, 30);
	for (n = 1; n <= 3; n++)
		say_off(w, 4, n);
	sm_beats(w, 30);
	KUNIT_EXPECT_NULL(test, sm_find(&w->nodes[4], CMAN_ACT_VIEW, 0));
	/* These are not off after all, and are waited for like any other. */
	sm_start(w, 1, 2);
	sm_start(w, 2, 3);
	sm_beats(w, 30);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[4]).members, 0x1e);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[1]).members, 0x1e);
}

static void is_not_off_test(struct kunit *test)
{
	struct sm_world *w = sm_world_make(test, 3, false);

	w->config.wait_for_all = true;
	sm_start_nodes(w, 2, 1);
	sm_beats(w, 10);
	say_off(w, 0, 3);
	KUNIT_EXPECT_EQ(test, w->actions.result, 0);
	/* It talks, though it hears nobody: it is there, and not off. */
	w->cut[0] = BIT_ULL(2);
	w->cut[1] = BIT_ULL(2);
	sm_start(w, 2, 3);
	sm_beats(w, 60);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).role,
			CMAN_ROLE_DISCOVERING);
	say_off(w, 0, 3);
	KUNIT_EXPECT_EQ(test, w->actions.result, -EADDRINUSE);
	say_off(w, 0, 4);
	KUNIT_EXPECT_EQ(test, w->actions.result, -ENOENT);
	say_off(w, 0, 1);
	KUNIT_EXPECT_EQ(test, w->actions.result, -EINVAL);
}

/* The table has the first @nr nodes, on those that start from now on. */
static void cut_table(struct sm_world *w, u32 nr)
{
	w->config.nodes.nr = nr;
	w->config.nodelist_digest = nr;
}

static void expect_outsider(struct sm_world *w, u32 n, u32 nodeid)
{
	const struct sm_seen *waits;

	KUNIT_EXPECT_NULL(w->test, sm_find(&w->nodes[n], CMAN_ACT_VIEW, 0));
	w->nodes[n].nr_seen = 0;
	sm_beats(w, 12);
	waits = sm_require(w->test, &w->nodes[n], CMAN_ACT_WAITING, 0);
	KUNIT_EXPECT_EQ(w->test, waits->action.wait.reason, CMAN_FORM_UNKNOWN_NODE);
	KUNIT_EXPECT_EQ(w->test, waits->action.wait.unknown_nodeid, nodeid);
}

/* P9: the last of three is to go on alone, and the other two run. */
static void hears_a_cluster_test(struct kunit *test)
{
	struct sm_world *w = sm_world_make(test, 3, false);

	cut_table(w, 3);
	sm_start(w, 1, 2);
	sm_start(w, 2, 3);
	sm_beats(w, 60);
	KUNIT_ASSERT_EQ(test, sm_status_of(&w->nodes[1]).members, 6);
	cut_table(w, 1);
	sm_start(w, 0, 1);
	sm_beats(w, 60);
	expect_outsider(w, 0, 3);
	/* The outsiders may still write when this node no longer hears them. */
	w->cut[1] = BIT_ULL(0);
	w->cut[2] = BIT_ULL(0);
	sm_beats(w, 100);
	expect_outsider(w, 0, 3);
}

/* Of the two, one falls silent. The other one starts anew, and is then switched off. */
static void remembers_each_member_test(struct kunit *test)
{
	struct sm_world *w = sm_world_make(test, 3, false);

	cut_table(w, 3);
	sm_start(w, 1, 2);
	sm_start(w, 2, 3);
	sm_beats(w, 60);
	cut_table(w, 1);
	sm_start(w, 0, 1);
	sm_beats(w, 20);
	w->cut[1] = BIT_ULL(0) | BIT_ULL(2);
	sm_beats(w, 2);
	cut_table(w, 3);
	sm_start(w, 2, 4);
	sm_beats(w, 20);
	sm_crash(w, 2, 100);
	expect_outsider(w, 0, 2);
}

/* The last of three: its link comes up only after it has begun to look for a cluster. */
static void link_comes_late_test(struct kunit *test)
{
	struct sm_world *w = sm_world_make(test, 3, false);

	cut_table(w, 3);
	sm_start(w, 1, 2);
	sm_start(w, 2, 3);
	sm_beats(w, 60);
	cut_table(w, 1);
	w->cut[0] = BIT_ULL(1) | BIT_ULL(2);
	w->cut[1] = BIT_ULL(0);
	w->cut[2] = BIT_ULL(0);
	sm_start(w, 0, 1);
	sm_beats(w, 15);
	memset(w->cut, 0, sizeof(w->cut));
	sm_beats(w, 60);
	expect_outsider(w, 0, 3);
}

/* It looks for a cluster, too: it has no more to write than these. */
static void hears_an_outsider_test(struct kunit *test)
{
	struct sm_world *w = sm_world_make(test, 3, false);

	cut_table(w, 2);
	sm_start_nodes(w, 2, 1);
	cut_table(w, 3);
	sm_start(w, 2, 3);
	/* One of the two hears it, and the other believes that. */
	w->cut[2] = BIT_ULL(0);
	sm_beats(w, 60);
	expect_outsider(w, 1, 3);
	expect_outsider(w, 0, 3);
	sm_crash(w, 2, 30);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).members, 3);
}

/* Of three nodes one has an older table, with one node more. */
static void tables_differ_test(struct kunit *test)
{
	struct sm_world *w = sm_world_make(test, 4, false);

	cut_table(w, 3);
	sm_start_nodes(w, 2, 1);
	cut_table(w, 4);
	sm_start(w, 2, 3);
	sm_beats(w, 60);
	expect_outsider(w, 0, 3);
	expect_outsider(w, 1, 3);
	/* Its table is corrected. */
	cut_table(w, 3);
	sm_start(w, 2, 4);
	sm_beats(w, 20);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).members, 7);
}

static void forms_not_test(struct kunit *test)
{
	struct sm_world *w = sm_world_make(test, 3, false);

	sm_start(w, 2, 1);
	sm_beats(w, 100);
	KUNIT_EXPECT_NULL(test, sm_find(&w->nodes[2], CMAN_ACT_VIEW, 0));
	KUNIT_EXPECT_TRUE(test, sm_logged(&w->nodes[2], CMAN_LOG_FORM_WAITING));
}

/* It talks to the others and hears none: they do not wait for it. */
static void lowest_hears_nobody_test(struct kunit *test)
{
	struct sm_world *w = sm_world_make(test, 3, false);
	const struct sm_seen *view;

	w->cut[1] = BIT_ULL(0);
	w->cut[2] = BIT_ULL(0);
	sm_start_nodes(w, 3, 1);
	sm_beats(w, 60);
	view = sm_require(test, &w->nodes[1], CMAN_ACT_VIEW, 0);
	KUNIT_EXPECT_EQ(test, view->nr_members, 2);
	KUNIT_EXPECT_NOT_NULL(test, sm_find(&w->nodes[2], CMAN_ACT_VIEW, 0));
	KUNIT_EXPECT_NULL(test, sm_find(&w->nodes[0], CMAN_ACT_VIEW, 0));
}

/* A member that talks and hears nobody does not keep the others waiting. */
static void member_hears_nobody_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);
	struct cman_msg late = { .type = CMAN_MSG_CHALLENGE, .nonce = 4711 };
	const struct sm_seen *view;

	w->cut[1] = BIT_ULL(0);
	w->cut[2] = BIT_ULL(0);
	sm_start(w, 1, 2);
	sm_start(w, 2, 3);
	sm_beats(w, 80);
	view = sm_require(test, &w->nodes[1], CMAN_ACT_VIEW, 0);
	KUNIT_EXPECT_EQ(test, view->generation, 1);
	KUNIT_EXPECT_EQ(test, view->nr_members, 2);
	KUNIT_EXPECT_EQ(test, view->first_reason, VCS_LEAVE_ABSENT);
	KUNIT_EXPECT_FALSE(test, sm_status_of(&w->nodes[0]).quorate);

	/* It hears them after all: too late. */
	late.incarnation = w->nodes[1].incarnation;
	KUNIT_EXPECT_EQ(test, sm_inject(w, 0, 1, &late), CMAN_DROP_STATE);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[1]).role, CMAN_ROLE_MEMBER);
}

/* S5: of two machines with one nodeid neither is a founder, whichever node hears them. */
static void founder_twice_test(struct kunit *test)
{
	struct sm_world *w = sm_world_make(test, 3, false);
	const struct sm_seen *view;

	w->cut[2] = BIT_ULL(0);
	sm_start_nodes(w, 3, 1);
	sm_start_copy(w, 2, 4);
	sm_beats(w, 40);
	view = sm_require(test, &w->nodes[0], CMAN_ACT_VIEW, 0);
	KUNIT_EXPECT_EQ(test, view->nr_members, 2);
	KUNIT_EXPECT_EQ(test, view->first_reason, VCS_LEAVE_ABSENT);
}

static void waits_for_all_test(struct kunit *test)
{
	struct sm_world *w = sm_world_make(test, 3, false);

	w->config.wait_for_all = true;
	sm_start_nodes(w, 2, 1);
	sm_beats(w, 60);
	KUNIT_EXPECT_NULL(test, sm_find(&w->nodes[0], CMAN_ACT_VIEW, 0));
	sm_start(w, 2, 3);
	sm_beats(w, 30);
	KUNIT_EXPECT_NOT_NULL(test, sm_find(&w->nodes[0], CMAN_ACT_VIEW, 0));
}

/* Its HELLO got lost, so nobody knows whether its options agree. */
static void founder_unknown_test(struct kunit *test)
{
	struct sm_world *w = sm_world_make(test, 3, false);
	struct cman_msg msg = { .type = CMAN_MSG_FORM_PREPARE };

	sm_start_nodes(w, 2, 1);
	msg.ballot = 1ULL << 32 | 1;
	msg.ballot_incarnation = w->nodes[0].incarnation;
	KUNIT_EXPECT_EQ(test, sm_inject(w, 0, 1, &msg), CMAN_DROP_STATE);
	KUNIT_EXPECT_EQ(test, w->nr_wire, 0);
	/* With it, it is a promise. */
	sm_beats(w, 1);
	KUNIT_EXPECT_EQ(test, sm_inject(w, 0, 1, &msg), CMAN_DROP_NONE);
	sm_settle(w);
}

/* Three nodes that have exchanged heartbeats and not yet begun to form. */
static struct sm_world *seeking_world(struct kunit *test)
{
	struct sm_world *w = sm_world_make(test, 3, false);

	sm_start_nodes(w, 3, 1);
	sm_beats(w, 2);
	return w;
}

/* A first view of the first @nr nodes. @tag identifies it by its lifetime. */
static struct cman_state *first_view(struct sm_world *w, u32 nr, u8 tag)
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

static void set_value(struct sm_world *w, struct cman_msg *msg, const struct cman_state *view)
{
	u8 *value = test_alloc(w->test, CMAN_VALUE_MAX);

	msg->value = value;
	msg->value_len = cman_state_encode(view, value, CMAN_VALUE_MAX);
}

/* The last node sends FORM_ACCEPT with @view, or FORM_PREPARE if that is NULL. */
static enum cman_drop send_request(struct sm_world *w, u32 to, u64 number,
				   const struct cman_state *view)
{
	struct cman_msg msg = {
		.type = view ? CMAN_MSG_FORM_ACCEPT : CMAN_MSG_FORM_PREPARE,
		.ballot = number << 32 | 3,
		.ballot_incarnation = w->nodes[2].incarnation,
	};
	enum cman_drop drop;

	if (view)
		set_value(w, &msg, view);
	drop = sm_inject(w, 2, to, &msg);
	sm_settle(w);
	return drop;
}

/* Promises ballot @number of the first node, and reports a view accepted under ballot @tag. */
static enum cman_drop send_promise(struct sm_world *w, u32 from, u64 number, u8 tag)
{
	struct cman_msg msg = {
		.type = CMAN_MSG_FORM_PROMISE,
		.ballot = number << 32 | 1,
		.ballot_incarnation = w->nodes[0].incarnation,
		.accepted = (u64)tag << 32 | 3,
		.accepted_incarnation = w->nodes[2].incarnation,
	};

	set_value(w, &msg, first_view(w, 3, tag));
	return sm_inject(w, from, 0, &msg);
}

/* P4 for the first view, whichever promise arrives first. */
static void highest_ballot_wins_test(struct kunit *test)
{
	u32 first;

	for (first = 1; first <= 2; first++) {
		struct sm_world *w = seeking_world(test);

		w->nodes[0].sm->bootstrap.ballot_nr = 9;
		w->drop_type = CMAN_MSG_FORM_PREPARE;
		sm_beats(w, 10);
		KUNIT_EXPECT_EQ(test, send_promise(w, first, 9, 3), CMAN_DROP_STALE);
		KUNIT_EXPECT_EQ(test, send_promise(w, first, 10, first), CMAN_DROP_NONE);
		KUNIT_EXPECT_EQ(test, send_promise(w, 3 - first, 10, 3 - first), CMAN_DROP_NONE);
		sm_settle(w);
		KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[1]).uuid.id[0], 2);
	}
}

/* P4: it may have been decided, whether the next proposer or another node accepted it. */
static void accepted_view_is_completed_test(struct kunit *test)
{
	u32 acceptor;

	for (acceptor = 0; acceptor < 2; acceptor++) {
		struct sm_world *w = seeking_world(test);

		KUNIT_ASSERT_EQ(test, send_request(w, acceptor, 1, first_view(w, 3, 7)), 0);
		sm_beats(w, 40);
		KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[2]).uuid.id[0], 7);
	}
}

/* P1 for the first view. */
static void formation_promise_is_kept_test(struct kunit *test)
{
	struct sm_world *w = seeking_world(test);

	KUNIT_ASSERT_EQ(test, send_request(w, 1, 5, NULL), CMAN_DROP_NONE);
	KUNIT_EXPECT_EQ(test, send_request(w, 1, 4, NULL), CMAN_DROP_STALE);
	KUNIT_EXPECT_EQ(test, send_request(w, 1, 4, first_view(w, 3, 1)), CMAN_DROP_STALE);
	KUNIT_EXPECT_EQ(test, send_request(w, 1, 5, first_view(w, 3, 1)), CMAN_DROP_NONE);
}

/* P2 for the first view. */
static void formation_needs_majority_test(struct kunit *test)
{
	struct sm_world *w = seeking_world(test);

	w->drop_type = CMAN_MSG_FORM_ACCEPTED;
	sm_beats(w, 40);
	KUNIT_EXPECT_NULL(test, sm_find(&w->nodes[0], CMAN_ACT_VIEW, 0));
}

static void acceptor_checks_first_view_test(struct kunit *test)
{
	struct sm_world *w = seeking_world(test);
	struct cman_state *view = first_view(w, 3, 1);

	KUNIT_EXPECT_EQ(test, send_request(w, 1, 1, first_view(w, 1, 1)), CMAN_DROP_STATE);
	/* T2: the view has a node table other than the acceptor's. */
	w->nodes[1].sm->reconfig.stored = 1;
	view->nodes = w->config.nodes;
	view->nodes.version = 2;
	view->nodes.origin = w->config.nodelist_digest;
	KUNIT_EXPECT_EQ(test, send_request(w, 1, 1, view), CMAN_DROP_STATE);
}

/* The proposer may not know what the acceptor has heard. */
static void acceptor_checks_proposer_test(struct kunit *test)
{
	struct cman_msg hello = { .type = CMAN_MSG_HELLO, .role = CMAN_ROLE_MEMBER };
	struct sm_world *w = seeking_world(test);

	/* P9: a member of another cluster. */
	sm_inject(w, 3, 1, &hello);
	KUNIT_EXPECT_EQ(test, send_request(w, 1, 1, NULL), CMAN_DROP_STATE);

	/* S5: the proposer's previous incarnation, a moment ago. */
	w = seeking_world(test);
	sm_start(w, 2, 3);
	sm_beats(w, 1);
	KUNIT_EXPECT_EQ(test, send_request(w, 1, 1, NULL), CMAN_DROP_STATE);

	/* Heartbeats of the proposer with other options. */
	w = seeking_world(test);
	w->nodes[2].sm->options.dead_threshold++;
	sm_beats(w, 1);
	KUNIT_EXPECT_EQ(test, send_request(w, 1, 1, NULL), CMAN_DROP_OPTIONS);
}

static struct kunit_case cman_form_cases[] = {
	KUNIT_CASE(config_test),
	KUNIT_CASE(forms_late_test),
	KUNIT_CASE(forms_at_once_test),
	KUNIT_CASE(forms_soon_test),
	KUNIT_CASE(stood_still_test),
	KUNIT_CASE(says_for_whom_test),
	KUNIT_CASE(link_is_late_test),
	KUNIT_CASE(comes_before_its_fence_test),
	KUNIT_CASE(one_is_off_test),
	KUNIT_CASE(one_of_many_is_off_test),
	KUNIT_CASE(is_not_off_test),
	KUNIT_CASE(hears_a_cluster_test),
	KUNIT_CASE(link_comes_late_test),
	KUNIT_CASE(remembers_each_member_test),
	KUNIT_CASE(hears_an_outsider_test),
	KUNIT_CASE(tables_differ_test),
	KUNIT_CASE(forms_not_test),
	KUNIT_CASE(lowest_hears_nobody_test),
	KUNIT_CASE(member_hears_nobody_test),
	KUNIT_CASE(founder_twice_test),
	KUNIT_CASE(waits_for_all_test),
	KUNIT_CASE(founder_unknown_test),
	KUNIT_CASE(highest_ballot_wins_test),
	KUNIT_CASE(accepted_view_is_completed_test),
	KUNIT_CASE(formation_promise_is_kept_test),
	KUNIT_CASE(formation_needs_majority_test),
	KUNIT_CASE(acceptor_checks_first_view_test),
	KUNIT_CASE(acceptor_checks_proposer_test),
	{}
};

VCS_TEST_SUITE(cman_form, cman_form_cases);
