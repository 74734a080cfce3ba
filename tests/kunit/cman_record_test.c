// SPDX-License-Identifier: GPL-2.0-only
/* Records in one order, and decisions that their coordinator did not live to tell. */
#include "sm_world.h"
#include "suite.h"

static void records_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);
	u32 i, n;

	for (i = 0; i < 12; i++)
		sm_submit(w, i % 3, 'a' + i, 0);
	sm_settle(w);
	sm_beats(w, 3);
	for (i = 0; i < 12; i++) {
		const struct sm_seen *first = sm_find(&w->nodes[0], CMAN_ACT_DELIVER,
						      i);

		KUNIT_ASSERT_NOT_NULL(test, first);
		for (n = 1; n < 3; n++) {
			const struct sm_seen *other = sm_find(&w->nodes[n],
							      CMAN_ACT_DELIVER, i);

			KUNIT_ASSERT_NOT_NULL(test, other);
			KUNIT_EXPECT_EQ(test, first->byte, other->byte);
			KUNIT_EXPECT_EQ(test, first->action.agreed.from,
					other->action.agreed.from);
		}
	}
	KUNIT_EXPECT_NULL(test, sm_find(&w->nodes[2], CMAN_ACT_DELIVER, 12));
}

/*
 * The decision is late, and the next proposal says that there was one: nobody
 * waits for the next tick.
 */
static void overtaken_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);
	u32 i, n;

	w->drop_type = CMAN_MSG_DECIDE;
	for (i = 0; i < 5; i++) {
		sm_submit(w, 0, 'a' + i, 0);
		sm_settle(w);
	}
	KUNIT_EXPECT_NOT_NULL(test, sm_find(&w->nodes[0], CMAN_ACT_DELIVER, 4));
	for (n = 1; n < 3; n++)
		KUNIT_EXPECT_NOT_NULL(test, sm_find(&w->nodes[n],
						    CMAN_ACT_DELIVER, 3));
}

static void full_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);
	struct cman_event none = { .type = CMAN_EV_SUBMIT };
	u32 i;

	w->cut[1] = ~0ULL;
	for (i = 0; i < CMAN_SUBMIT_MAX; i++)
		sm_submit(w, 1, i, 0);
	sm_submit(w, 1, 99, -EAGAIN);
	sm_settle(w);
	w->cut[1] = 0;
	sm_beats(w, 5);
	KUNIT_EXPECT_NOT_NULL(test, sm_find(&w->nodes[1], CMAN_ACT_SUBMIT_READY,
					    0));
	KUNIT_EXPECT_NOT_NULL(test, sm_find(&w->nodes[0], CMAN_ACT_DELIVER,
					    CMAN_SUBMIT_MAX - 1));
	sm_give(w, 1, &none);
	KUNIT_EXPECT_EQ(test, w->actions.result, -EMSGSIZE);
}

/* What a process before this one had submitted is decided: its number is used. */
static void forgotten_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);
	struct cman_sm *sm = w->nodes[1].sm;
	const struct sm_seen *second;

	sm_submit(w, 1, 'a', 0);
	sm->agreed.nr_submits = 0;
	sm->agreed.next_seq--;
	sm_settle(w);
	sm_submit(w, 1, 'b', 0);
	sm_settle(w);
	sm_beats(w, 2);
	KUNIT_EXPECT_NOT_NULL(test, sm_find(&w->nodes[1], CMAN_ACT_DELIVER, 0));
	second = sm_require(test, &w->nodes[1], CMAN_ACT_DELIVER, 1);
	KUNIT_EXPECT_EQ(test, second->byte, 'b');
}

/*
 * Two of three decide, so the third one's answers always come late. They must
 * do as the word that it has what was decided before: no HELLO is awaited.
 */
static void late_answers_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);
	u32 n;

	for (n = 0; n < 3 * CMAN_RING; n++) {
		sm_submit(w, 0, n, 0);
		sm_settle(w);
	}
	for (n = 0; n < 3; n++)
		KUNIT_EXPECT_NOT_NULL(test, sm_find(&w->nodes[n], CMAN_ACT_DELIVER,
						    3 * CMAN_RING - 1));
}

/* ACCEPTED to node 1 by node 3; where does node 1 take it to be then? */
static u64 told_by_late(struct sm_world *w, const struct cman_msg *msg,
			u64 incarnation)
{
	struct cman_sm *sm = w->nodes[0].sm;

	KUNIT_EXPECT_EQ(w->test, sm_inject_as(w, 2, incarnation, 0, msg), CMAN_DROP_STALE);
	return sm->detect.peers[2].member.slot;
}

/* Only from that incarnation, of this history, to this leader's proposals. */
static void late_lies_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);
	u64 incarnation = w->nodes[2].incarnation, before;
	struct cman_sm *sm = w->nodes[0].sm;
	struct cman_msg msg, lie;
	u32 n;

	w->nodes[2].off = true;
	before = sm->detect.peers[2].member.slot;
	for (n = 0; n < 4; n++) {
		sm_submit(w, 0, n, 0);
		sm_settle(w);
	}
	msg = (struct cman_msg){
		.type = CMAN_MSG_ACCEPTED,
		.uuid = sm->state.uuid,
		.generation = sm->state.generation,
		.slot = sm->paxos.slot,
		.ballot = sm->paxos.leader.ballot,
	};
	KUNIT_EXPECT_EQ(test, told_by_late(w, &msg, incarnation + 1), before);
	lie = msg;
	lie.ballot += 1ULL << 32;
	KUNIT_EXPECT_EQ(test, told_by_late(w, &lie, incarnation), before);
	lie = msg;
	lie.generation++;
	KUNIT_EXPECT_EQ(test, told_by_late(w, &lie, incarnation), before);
	lie = msg;
	lie.type = CMAN_MSG_PROMISE;
	KUNIT_EXPECT_EQ(test, told_by_late(w, &lie, incarnation), before);
	KUNIT_EXPECT_EQ(test, told_by_late(w, &msg, incarnation), sm->paxos.slot - 1);
	msg.slot--;
	KUNIT_EXPECT_EQ(test, told_by_late(w, &msg, incarnation), sm->paxos.slot - 1);
}

static void busy_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);

	w->nodes[2].busy = true;
	sm_submit(w, 0, 'x', 0);
	sm_settle(w);
	sm_beats(w, 3);
	KUNIT_EXPECT_NOT_NULL(test, sm_find(&w->nodes[0], CMAN_ACT_DELIVER, 0));
	KUNIT_EXPECT_NULL(test, sm_find(&w->nodes[2], CMAN_ACT_DELIVER, 0));
	w->nodes[2].busy = false;
	sm_beats(w, 3);
	KUNIT_EXPECT_NOT_NULL(test, sm_find(&w->nodes[2], CMAN_ACT_DELIVER, 0));
}

static void recovered_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);

	/* Accepted by all, and its coordinator dies before it can say so. */
	w->drop_type = CMAN_MSG_ACCEPTED;
	sm_submit(w, 0, 'x', 0);
	sm_settle(w);
	KUNIT_EXPECT_NULL(test, sm_find(&w->nodes[0], CMAN_ACT_DELIVER, 0));
	w->drop_type = 0;
	sm_crash(w, 0, 30);
	KUNIT_EXPECT_TRUE(test, sm_logged(&w->nodes[1], CMAN_LOG_RECOVERED));
	KUNIT_EXPECT_NOT_NULL(test, sm_find(&w->nodes[1], CMAN_ACT_DELIVER, 0));
	KUNIT_EXPECT_NOT_NULL(test, sm_find(&w->nodes[2], CMAN_ACT_DELIVER, 0));
	KUNIT_EXPECT_TRUE(test, sm_find(&w->nodes[2], CMAN_ACT_DELIVER, 0) <
				sm_find(&w->nodes[2], CMAN_ACT_VIEW, 0));
}

static struct kunit_case cman_record_cases[] = {
	KUNIT_CASE(records_test),
	KUNIT_CASE(overtaken_test),
	KUNIT_CASE(full_test),
	KUNIT_CASE(forgotten_test),
	KUNIT_CASE(late_answers_test),
	KUNIT_CASE(late_lies_test),
	KUNIT_CASE(busy_test),
	KUNIT_CASE(recovered_test),
	{}
};

VCS_TEST_SUITE(cman_record, cman_record_cases);
