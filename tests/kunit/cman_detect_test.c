// SPDX-License-Identifier: GPL-2.0-only
/* Which nodes are taken for dead, which must go, and which accuse nobody. */
#include "sm_world.h"
#include "suite.h"

static void dies_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);
	const struct sm_seen *view, *suspect;

	sm_crash(w, 0, 20);
	suspect = sm_find(&w->nodes[1], CMAN_ACT_SUSPECT, 0);
	view = sm_find(&w->nodes[1], CMAN_ACT_VIEW, 0);
	KUNIT_ASSERT_NOT_NULL(test, suspect);
	KUNIT_ASSERT_NOT_NULL(test, view);
	KUNIT_EXPECT_TRUE(test, suspect < view);
	KUNIT_EXPECT_EQ(test, view->generation, 2);
	KUNIT_EXPECT_EQ(test, view->nr_members, 2);
	KUNIT_EXPECT_EQ(test, view->first_reason, VCS_LEAVE_FAILED);
	KUNIT_EXPECT_TRUE(test, sm_status_of(&w->nodes[2]).quorate);
}

static void two_die_in_one_view_test(struct kunit *test)
{
	struct sm_world *w;

	w = sm_world_formed(test, 4, false);
	sm_crash(w, 0, 30);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[1]).generation, 2);
	/* Three of four are left: one more, and half remains. */
	w->nodes[1].off = true;
	w->nodes[2].off = true;
	sm_beats(w, 30);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[3]).generation, 2);
	KUNIT_EXPECT_FALSE(test, sm_status_of(&w->nodes[3]).quorate);
}

/* Let in, it never heard of it, and founded another lifetime with others. */
static void elsewhere_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 4, false);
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
			sm_settle(w);
		}
		KUNIT_EXPECT_LT(test, sm->detect.peers[3].member.slot, 1000);
		sm_beats(w, 1);
	}
	/* Sooner than if it were silent: it is known to be gone. */
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).generation, 2);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).members, 7);
}

static void starved_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);
	u32 n;

	/* Two seconds without a tick or a packet: its own fault. */
	sm_crash(w, 2, 9);
	w->nodes[2].off = false;
	w->now += 900;
	w->nodes[0].late_ms = 900;
	w->nodes[1].late_ms = 900;
	w->nodes[2].late_ms = 1800;
	/* Its processes did not run either, and that is no stall. */
	w->nodes[2].progress_age_ms = 1800;
	sm_beats(w, 1);
	w->nodes[0].late_ms = 0;
	w->nodes[1].late_ms = 0;
	w->nodes[2].late_ms = 0;
	/* They take a little longer than the ticks. */
	for (n = 0; n < 5; n++) {
		w->nodes[2].progress_age_ms += 100;
		sm_beats(w, 1);
	}
	w->nodes[2].progress_age_ms = 0;
	sm_beats(w, 20);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).generation, 1);
	KUNIT_EXPECT_NULL(test, sm_find(&w->nodes[2], CMAN_ACT_SUSPECT, 0));
	KUNIT_EXPECT_TRUE(test, sm_logged(&w->nodes[2], CMAN_LOG_STARVED));
}

static void stalled_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);
	const struct sm_seen *gone;

	w->nodes[0].progress_age_ms = 1001;
	sm_beats(w, 10);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[1]).generation, 2);
	gone = sm_require(test, &w->nodes[0], CMAN_ACT_EVICTED, 0);
	KUNIT_EXPECT_EQ(test, gone->action.evicted.reason, VCS_LEAVE_FAILED);
}

static void broken_link_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);
	const struct sm_seen *gone;

	w->cut[0] = BIT_ULL(2);
	sm_beats(w, 40);
	w->cut[0] = 0;
	sm_beats(w, 2);
	gone = sm_require(test, &w->nodes[2], CMAN_ACT_EVICTED, 0);
	KUNIT_EXPECT_EQ(test, gone->action.evicted.reason, VCS_LEAVE_REMOVED);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[1]).members, 3);
}

static void cut_link(struct sm_world *w, u32 a, u32 b)
{
	w->cut[a] |= BIT_ULL(b);
	w->cut[b] |= BIT_ULL(a);
}

static u32 records_of(const struct sm_node *node)
{
	u32 nr = 0;

	while (sm_find(node, CMAN_ACT_DELIVER, nr))
		nr++;
	return nr;
}

/*
 * Two links are cut, so two nodes should go, and too few would be left. The
 * four go on, further than decisions are kept for nodes that are behind; the
 * coordinator learns from others how far the one is that it does not hear.
 */
static void not_allowed_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 4, false);
	u32 n;

	cut_link(w, 0, 1);
	cut_link(w, 2, 3);
	sm_beats(w, 60);
	for (n = 0; n < 4; n++)
		w->nodes[n].nr_seen = 0;
	for (n = 0; n < 3 * CMAN_RING; n++) {
		sm_submit(w, n % 4 == 1 ? 0 : n % 4, n, 0);
		sm_settle(w);
		sm_beats(w, 2);
	}
	for (n = 0; n < 4; n++)
		KUNIT_EXPECT_EQ_MSG(test, records_of(&w->nodes[n]),
				    3 * CMAN_RING, "node %u", n + 1);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).generation, 1);
}

/* And a fifth comes; with it there are enough for the removal. */
static void joins_beside_test(struct kunit *test)
{
	struct sm_world *w = sm_world_make(test, 5, false);
	const struct sm_seen *view;

	sm_start_nodes(w, 4, 100);
	sm_beats(w, 30);
	KUNIT_ASSERT_EQ(test, sm_status_of(&w->nodes[0]).members, 15);
	cut_link(w, 0, 1);
	cut_link(w, 2, 3);
	sm_beats(w, 60);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).generation, 1);
	w->nodes[0].nr_seen = 0;
	sm_start(w, 4, 104);
	sm_beats(w, 60);
	view = sm_require(test, &w->nodes[0], CMAN_ACT_VIEW, 0);
	KUNIT_EXPECT_EQ(test, view->nr_members, 5);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).members, 21);
	KUNIT_EXPECT_TRUE(test, sm_status_of(&w->nodes[4]).quorate);
}

static void minority_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);

	w->cut[2] = 3;
	w->cut[0] = 4;
	w->cut[1] = 4;
	sm_beats(w, 100);
	KUNIT_EXPECT_NULL(test, sm_find(&w->nodes[2], CMAN_ACT_VIEW, 0));
	KUNIT_EXPECT_NULL(test, sm_find(&w->nodes[2], CMAN_ACT_FENCE, 0));
	KUNIT_EXPECT_FALSE(test, sm_status_of(&w->nodes[2]).quorate);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).members, 3);
}

/* What it held against another before it was starved begins anew. */
static void starved_while_it_accuses_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);
	u32 n;

	w->cut[2] = ~0ULL;
	for (n = 0; n < 20 && !w->nodes[0].sm->detect.evict; n++)
		sm_beats(w, 1);
	KUNIT_ASSERT_LT(test, n, 20);
	w->cut[2] = 0;
	w->now += 900;
	for (n = 0; n < 3; n++)
		w->nodes[n].late_ms = 900;
	sm_beats(w, 1);
	for (n = 0; n < 3; n++)
		w->nodes[n].late_ms = 0;
	sm_beats(w, 20);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).generation, 1);
	/* But a dead node goes, however often the others are late. */
	w->nodes[2].off = true;
	for (n = 0; n < 2; n++)
		w->nodes[n].late_ms = 300;
	for (n = 0; n < 60; n++) {
		w->now += 300;
		sm_beats(w, 1);
	}
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).generation, 2);
}

/* All were cut off from all. A node that is back a little later is not dead. */
static void reunion_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);
	u32 late, n;

	/* A host lets its machines go on 1.5 seconds apart. */
	for (late = 1; late < 25; late += 2) {
		for (n = 0; n < 3; n++)
			w->cut[n] = ~0ULL;
		sm_beats(w, 30);
		w->cut[0] = BIT_ULL(2);
		w->cut[1] = BIT_ULL(2);
		sm_beats(w, late);
		memset(w->cut, 0, sizeof(w->cut));
		sm_beats(w, 20);
		for (n = 0; n < 3; n++) {
			struct cman_status status = sm_status_of(&w->nodes[n]);

			KUNIT_EXPECT_EQ_MSG(test, status.generation, 1,
					    "%u beats late", late);
			KUNIT_EXPECT_TRUE(test, status.quorate);
		}
	}
	/* One that does not come is. */
	for (n = 0; n < 3; n++)
		w->cut[n] = ~0ULL;
	sm_beats(w, 30);
	w->nodes[2].off = true;
	memset(w->cut, 0, sizeof(w->cut));
	sm_beats(w, 60);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).generation, 2);
}

/* Whose links heal one by one: the last one has its full time, too. */
static void link_by_link_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);
	u32 n;

	for (n = 0; n < 3; n++)
		w->cut[n] = ~0ULL;
	sm_beats(w, 30);
	w->cut[0] = BIT_ULL(2);
	w->cut[1] = BIT_ULL(2);
	sm_beats(w, w->config.dead_threshold - 1);
	w->cut[0] = 0;
	w->cut[2] = BIT_ULL(1);
	sm_beats(w, w->config.dead_threshold / 2);
	/* Node 2 and node 3 do not hear each other yet: neither has to go for that. */
	KUNIT_EXPECT_FALSE(test, sm_logged(&w->nodes[0], CMAN_LOG_EVICT));
	w->cut[1] = 0;
	w->cut[2] = 0;
	sm_beats(w, 20);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).generation, 1);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).members, 7);
}

/* Isolate all nodes for @beats, then reconnect nodes 1 and 2, which are a quorum. */
static void outage(struct sm_world *w, u32 beats)
{
	u32 n;

	for (n = 0; n < 3; n++)
		w->cut[n] = ~0ULL;
	sm_beats(w, beats);
	w->cut[0] = BIT_ULL(2);
	w->cut[1] = BIT_ULL(2);
}

static struct sm_world *after_outage(struct kunit *test, u32 beats)
{
	struct sm_world *w = sm_world_make(test, 3, false);

	w->config.join_wait_ms = 10000;
	sm_start_nodes(w, 3, 100);
	sm_beats(w, 100);
	outage(w, beats);
	return w;
}

/* Node 3 stays a member for @beats, and is removed within another second. */
static void expect_grace(struct kunit *test, struct sm_world *w, u32 beats)
{
	sm_beats(w, beats - 3);
	KUNIT_EXPECT_TRUE(test, sm_status_of(&w->nodes[0]).quorate);
	KUNIT_EXPECT_TRUE(test, sm_logged(&w->nodes[0], CMAN_LOG_GRACE_PERIOD));
	KUNIT_EXPECT_EQ_MSG(test, sm_status_of(&w->nodes[0]).members, 7, "%u beats", beats);
	sm_beats(w, 13);
	KUNIT_EXPECT_EQ_MSG(test, sm_status_of(&w->nodes[0]).members, 3, "%u beats", beats);
}

/* The first 10 beats of an outage pass before it is detected. */
static void grace_grows_with_outage_test(struct kunit *test)
{
	expect_grace(test, after_outage(test, 20), 30);
	expect_grace(test, after_outage(test, 50), 80);
	/* At most join_wait and three seconds. */
	expect_grace(test, after_outage(test, 300), 130);
}

/* A switch may forward for a moment while it starts. */
static void interrupted_outage_test(struct kunit *test)
{
	struct sm_world *w = after_outage(test, 300);

	sm_beats(w, 20);
	outage(w, 20);
	expect_grace(test, w, 130);
}

static void earlier_outage_does_not_count_test(struct kunit *test)
{
	struct sm_world *w = after_outage(test, 300);

	memset(w->cut, 0, sizeof(w->cut));
	sm_beats(w, 140);
	outage(w, 20);
	expect_grace(test, w, 30);
}

static void port_by_port_test(struct kunit *test)
{
	struct sm_world *w = after_outage(test, 100);

	sm_beats(w, 120);
	memset(w->cut, 0, sizeof(w->cut));
	sm_beats(w, 20);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[2]).generation, 1);
	KUNIT_EXPECT_TRUE(test, sm_status_of(&w->nodes[2]).quorate);
}

/* Its node has restarted meanwhile: there is nobody to wait for. */
static void back_anew_test(struct kunit *test)
{
	struct sm_world *w = after_outage(test, 100);

	sm_beats(w, 5);
	memset(w->cut, 0, sizeof(w->cut));
	sm_start(w, 2, 200);
	sm_beats(w, 60);
	KUNIT_EXPECT_GT(test, sm_status_of(&w->nodes[0]).generation, 1);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[2]).members, 7);
}

static struct kunit_case cman_detect_cases[] = {
	KUNIT_CASE(dies_test),
	KUNIT_CASE(two_die_in_one_view_test),
	KUNIT_CASE(elsewhere_test),
	KUNIT_CASE(starved_test),
	KUNIT_CASE(stalled_test),
	KUNIT_CASE(broken_link_test),
	KUNIT_CASE(not_allowed_test),
	KUNIT_CASE(joins_beside_test),
	KUNIT_CASE(minority_test),
	KUNIT_CASE(starved_while_it_accuses_test),
	KUNIT_CASE(reunion_test),
	KUNIT_CASE(link_by_link_test),
	KUNIT_CASE(grace_grows_with_outage_test),
	KUNIT_CASE(interrupted_outage_test),
	KUNIT_CASE(earlier_outage_does_not_count_test),
	KUNIT_CASE(port_by_port_test),
	KUNIT_CASE(back_anew_test),
	{}
};

VCS_TEST_SUITE(cman_detect, cman_detect_cases);
