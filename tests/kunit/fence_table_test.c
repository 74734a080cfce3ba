// SPDX-License-Identifier: GPL-2.0-only
/* The table of fences: every state times every event, turns, order, room. */
#include <linux/slab.h>

#include "vcs/fence/list.h"
#include "suite.h"

#define TARGET		3
#define INCARNATION	0x3a
#define NEXT_INCARNATION	0x3b
#define ACTOR		1
#define ACTOR_INCARNATION	0x1a
#define GENERATION	10

static struct vcs_fence_list *make_table(struct kunit *test, u32 capacity)
{
	struct vcs_fence_list *table;

	table = test_alloc(test, sizeof(*table));
	table->entries = test_alloc(test, capacity * sizeof(*table->entries));
	table->capacity = capacity;
	return table;
}

static struct vcs_view *make_view(struct kunit *test, u64 generation,
				  const struct vcs_member *members, u32 nr)
{
	struct vcs_view *view;

	view = test_alloc(test, struct_size(view, members, nr));
	view->generation = generation;
	view->nr_members = nr;
	memcpy(view->members, members, nr * sizeof(*members));
	return view;
}

static void need(struct vcs_fence_list *table, u32 nodeid, u64 incarnation,
		 u64 generation)
{
	vcs_fence_list_add(table, nodeid, incarnation,
			   vcs_fence_order(generation, false), "failed");
}

/* Nodes 1, 2 and 4 are members, and 1 and 2 can fence. */
static void set_members(struct kunit *test, struct vcs_fence_list *table)
{
	static const struct vcs_member members[] = {
		{ .nodeid = ACTOR, .incarnation = ACTOR_INCARNATION },
		{ .nodeid = 2, .incarnation = 0x2a },
		{ .nodeid = 4, .incarnation = 0x4a },
	};

	vcs_fence_list_new_view(table, make_view(test, GENERATION, members,
						 ARRAY_SIZE(members)));
	vcs_fence_list_set_capable(table, ACTOR, true);
	vcs_fence_list_set_capable(table, 2, true);
}

/* One entry in each state, each event that can happen to it. */
enum state { ABSENT, PENDING, CLAIMED, FENCED };

enum event {
	NEED,
	BEGIN_BY_ACTOR,
	BEGIN_BY_OTHER,
	BEGIN_OF_LAST_TURN,
	FAILED,
	FAILED_LAST_TURN,
	SETTLE,
	SETTLE_NEXT_INCARNATION,
	SETTLE_NODE,
	SETTLE_NODE_BUT_THIS,
	ACTOR_IS_UNABLE,
	OTHER_IS_UNABLE,
	VIEW_WITH_ACTOR,
	VIEW_WITHOUT_ACTOR,
	VIEW_WITH_RESTARTED_ACTOR,
};

struct transition {
	enum event event;
	enum state to[4];	/* from ABSENT, PENDING, CLAIMED, FENCED */
	u32 actor;		/* then, if it is not fenced */
};

static const struct transition transitions[] = {
	{ NEED, { PENDING, PENDING, CLAIMED, FENCED }, ACTOR },
	{ BEGIN_BY_ACTOR, { ABSENT, CLAIMED, CLAIMED, FENCED }, ACTOR },
	{ BEGIN_BY_OTHER, { ABSENT, PENDING, CLAIMED, FENCED }, ACTOR },
	{ BEGIN_OF_LAST_TURN, { ABSENT, PENDING, CLAIMED, FENCED }, ACTOR },
	{ FAILED, { ABSENT, PENDING, PENDING, FENCED }, 2 },
	{ FAILED_LAST_TURN, { ABSENT, PENDING, CLAIMED, FENCED }, ACTOR },
	{ SETTLE, { ABSENT, FENCED, FENCED, FENCED } },
	{ SETTLE_NEXT_INCARNATION, { ABSENT, PENDING, CLAIMED, FENCED }, ACTOR },
	{ SETTLE_NODE, { ABSENT, FENCED, FENCED, FENCED } },
	{ SETTLE_NODE_BUT_THIS, { ABSENT, PENDING, CLAIMED, FENCED }, ACTOR },
	{ ACTOR_IS_UNABLE, { ABSENT, PENDING, PENDING, FENCED }, 2 },
	{ OTHER_IS_UNABLE, { ABSENT, PENDING, CLAIMED, FENCED }, ACTOR },
	{ VIEW_WITH_ACTOR, { ABSENT, PENDING, CLAIMED, FENCED }, ACTOR },
	{ VIEW_WITHOUT_ACTOR, { ABSENT, PENDING, PENDING, FENCED }, 2 },
	{ VIEW_WITH_RESTARTED_ACTOR, { ABSENT, PENDING, PENDING, FENCED }, 2 },
};

static void bring_to(struct kunit *test, struct vcs_fence_list *table,
		     enum state state)
{
	set_members(test, table);
	if (state == ABSENT)
		return;
	need(table, TARGET, INCARNATION, GENERATION);
	if (state >= CLAIMED)
		vcs_fence_list_claim(table, TARGET, INCARNATION, 1, ACTOR, 5);
	if (state == FENCED)
		vcs_fence_list_complete(table, TARGET, INCARNATION, "test");
}

static void view_event(struct kunit *test, struct vcs_fence_list *table,
		       enum event event)
{
	struct vcs_member members[] = {
		{ .nodeid = ACTOR, .incarnation = ACTOR_INCARNATION },
		{ .nodeid = 2, .incarnation = 0x2a },
	};
	u32 first = event == VIEW_WITHOUT_ACTOR;

	if (event == VIEW_WITH_RESTARTED_ACTOR)
		members[0].incarnation++;
	vcs_fence_list_new_view(table, make_view(test, GENERATION + 1,
						 members + first, 2 - first));
}

static void happen(struct kunit *test, struct vcs_fence_list *table,
		   enum event event)
{
	switch (event) {
	case NEED:
		need(table, TARGET, INCARNATION, GENERATION);
		break;
	case BEGIN_BY_ACTOR:
		vcs_fence_list_claim(table, TARGET, INCARNATION, 1, ACTOR, 7);
		break;
	case BEGIN_BY_OTHER:
		vcs_fence_list_claim(table, TARGET, INCARNATION, 1, 2, 7);
		break;
	case BEGIN_OF_LAST_TURN:
		vcs_fence_list_claim(table, TARGET, INCARNATION, 0, ACTOR, 7);
		break;
	case FAILED:
		vcs_fence_list_fail(table, TARGET, INCARNATION, 1);
		break;
	case FAILED_LAST_TURN:
		vcs_fence_list_fail(table, TARGET, INCARNATION, 0);
		break;
	case SETTLE:
		vcs_fence_list_complete(table, TARGET, INCARNATION, "test");
		break;
	case SETTLE_NEXT_INCARNATION:
		vcs_fence_list_complete(table, TARGET, NEXT_INCARNATION, "test");
		break;
	case SETTLE_NODE:
		vcs_fence_list_complete_node(table, TARGET, NEXT_INCARNATION, "test");
		break;
	case SETTLE_NODE_BUT_THIS:
		vcs_fence_list_complete_node(table, TARGET, INCARNATION, "test");
		break;
	case ACTOR_IS_UNABLE:
		vcs_fence_list_set_capable(table, ACTOR, false);
		break;
	case OTHER_IS_UNABLE:
		vcs_fence_list_set_capable(table, 2, false);
		break;
	default:
		view_event(test, table, event);
		break;
	}
}

static enum state state_of(struct vcs_fence_list *table)
{
	struct vcs_fence_entry *entry;

	entry = vcs_fence_list_find(table, TARGET, INCARNATION);
	if (!entry)
		return ABSENT;
	switch (entry->state) {
	case VCS_FENCE_PENDING:
		return PENDING;
	case VCS_FENCE_CLAIMED:
		return CLAIMED;
	default:
		return FENCED;
	}
}

static void expect_transition(struct kunit *test, const struct transition *t,
			      enum state from)
{
	struct vcs_fence_list *table = make_table(test, 4);
	enum state to;

	bring_to(test, table, from);
	happen(test, table, t->event);
	to = state_of(table);
	KUNIT_EXPECT_EQ_MSG(test, t->to[from], to, "event %d in state %d",
			    t->event, from);
	KUNIT_EXPECT_EQ_MSG(test, vcs_fence_list_is_complete(table, TARGET, INCARNATION, false),
			    to == ABSENT || to == FENCED,
			    "event %d in state %d", t->event, from);
	if (to == PENDING || to == CLAIMED)
		KUNIT_EXPECT_EQ_MSG(test, t->actor,
				    vcs_fence_list_find(table, TARGET,
							INCARNATION)->actor,
				    "event %d in state %d", t->event, from);
}

static void transition_test(struct kunit *test)
{
	enum state from;
	u32 i;

	for (i = 0; i < ARRAY_SIZE(transitions); i++)
		for (from = ABSENT; from <= FENCED; from++)
			expect_transition(test, &transitions[i], from);
}

/* Each who can fence has its turn; whoever can later does not take over. */
static void turn_test(struct kunit *test)
{
	struct vcs_fence_list *table = make_table(test, 4);
	static const u32 actors[] = { 2, 4, 2, 4, 1, 2, 4 };
	struct vcs_fence_entry *entry;
	u32 i;

	set_members(test, table);
	vcs_fence_list_set_capable(table, ACTOR, false);
	vcs_fence_list_set_capable(table, 4, true);
	need(table, TARGET, INCARNATION, GENERATION);
	entry = vcs_fence_list_find(table, TARGET, INCARNATION);
	for (i = 0; i < ARRAY_SIZE(actors); i++) {
		KUNIT_EXPECT_EQ_MSG(test, entry->actor, actors[i], "turn %u",
				    entry->attempt);
		KUNIT_EXPECT_EQ(test, entry->attempt, i + 1);
		if (i == 3)
			vcs_fence_list_set_capable(table, ACTOR, true);
		KUNIT_EXPECT_EQ(test, entry->actor, actors[i]);
		KUNIT_EXPECT_EQ(test, entry->failures, i);
		if (i + 1 < ARRAY_SIZE(actors))
			KUNIT_EXPECT_EQ(test, actors[i + 1],
					vcs_fence_list_next_actor(table,
								  entry)->nodeid);
		KUNIT_EXPECT_TRUE(test, vcs_fence_list_fail(table, TARGET,
							    INCARNATION, i + 1));
		/* A turn ends once. */
		KUNIT_EXPECT_FALSE(test, vcs_fence_list_fail(table, TARGET,
							     INCARNATION, i + 1));
	}
	/* A turn that nobody has failed is no reason for a pause. */
	vcs_fence_list_set_capable(table, entry->actor, false);
	KUNIT_EXPECT_EQ(test, entry->attempt, i + 2);
	KUNIT_EXPECT_EQ(test, entry->failures, i);
	vcs_fence_list_set_capable(table, 2, false);
	KUNIT_EXPECT_PTR_EQ(test, vcs_fence_list_next_actor(table, entry), NULL);
}

/* Never the target; and when nobody can, the first who is able again. */
static void nobody_test(struct kunit *test)
{
	struct vcs_fence_list *table = make_table(test, 4);
	struct vcs_fence_entry *entry;

	set_members(test, table);
	vcs_fence_list_set_capable(table, 2, false);
	need(table, ACTOR, ACTOR_INCARNATION, GENERATION);
	entry = vcs_fence_list_find(table, ACTOR, ACTOR_INCARNATION);
	KUNIT_EXPECT_EQ(test, entry->actor, 0);
	KUNIT_EXPECT_FALSE(test, vcs_fence_list_claim(table, ACTOR, ACTOR_INCARNATION,
						      1, ACTOR, 5));
	vcs_fence_list_set_capable(table, 4, true);
	KUNIT_EXPECT_EQ(test, entry->actor, 4);
	/* One that is no member says nothing. */
	vcs_fence_list_set_capable(table, 9, true);
	KUNIT_EXPECT_EQ(test, entry->actor, 4);
}

/* Incarnations 1 to 4 of a node; success for one settles it and those before it. */
static void settle_order_test(struct kunit *test)
{
	struct vcs_fence_list *table;
	u64 incarnation, named;

	for (named = 1; named <= 4; named++) {
		table = make_table(test, 8);
		set_members(test, table);
		/* Not in the order in which they became pending. */
		need(table, TARGET, 3, 30);
		need(table, TARGET, 1, 10);
		need(table, TARGET, 4, 40);
		need(table, TARGET, 2, 20);
		need(table, 7, 9, 5);
		KUNIT_EXPECT_EQ(test, named,
				vcs_fence_list_complete(table, TARGET, named,
							"test"));
		for (incarnation = 1; incarnation <= 4; incarnation++)
			KUNIT_EXPECT_EQ_MSG(test, incarnation <= named,
					    vcs_fence_list_is_complete(table,
								       TARGET,
								       incarnation,
								       false),
					    "incarnation %llu after success for %llu",
					    incarnation, named);
		KUNIT_EXPECT_FALSE(test, vcs_fence_list_is_complete(table, 7, 9, false));
	}
}

/* A later incarnation alone is settled; the gate of an earlier one stays closed. */
static void earlier_incarnation_closes_test(struct kunit *test)
{
	struct vcs_fence_list *table = make_table(test, 8);

	set_members(test, table);
	need(table, TARGET, 1, 10);
	need(table, TARGET, 2, 20);
	vcs_fence_list_find(table, TARGET, 2)->state = VCS_FENCE_FENCED;
	KUNIT_EXPECT_FALSE(test, vcs_fence_list_is_complete(table, TARGET, 2, false));
	/* One that is not in the table: it cannot be told what came first. */
	KUNIT_EXPECT_FALSE(test, vcs_fence_list_is_complete(table, TARGET, 99, false));
	vcs_fence_list_complete(table, TARGET, 1, "test");
	KUNIT_EXPECT_TRUE(test, vcs_fence_list_is_complete(table, TARGET, 2, false));
	KUNIT_EXPECT_TRUE(test, vcs_fence_list_is_complete(table, TARGET, 99, false));
}

/* A request in a generation comes after the departures of its view. */
static void request_order_test(struct kunit *test)
{
	struct vcs_fence_list *table = make_table(test, 8);

	set_members(test, table);
	vcs_fence_list_add(table, TARGET, 2, vcs_fence_order(10, true), "x");
	vcs_fence_list_add(table, TARGET, 1, vcs_fence_order(10, false), "x");
	KUNIT_EXPECT_EQ(test, vcs_fence_list_last_pending(table, TARGET)->incarnation,
			2);
	vcs_fence_list_complete(table, TARGET, 1, "test");
	KUNIT_EXPECT_FALSE(test, vcs_fence_list_is_complete(table, TARGET, 2, false));
}

static void overflow_test(struct kunit *test)
{
	struct vcs_fence_list *table = make_table(test, 4);
	u64 incarnation;

	set_members(test, table);
	for (incarnation = 1; incarnation <= 4; incarnation++)
		need(table, incarnation, incarnation, incarnation);
	vcs_fence_list_complete(table, 2, 2, "test");
	/* Takes the place of the settled one. */
	need(table, 5, 5, 5);
	KUNIT_EXPECT_FALSE(test, table->overflow);
	KUNIT_EXPECT_NULL(test, vcs_fence_list_find(table, 2, 2));
	KUNIT_EXPECT_TRUE(test, vcs_fence_list_is_complete(table, 2, 2, false));

	need(table, 6, 6, 6);
	KUNIT_EXPECT_TRUE(test, table->overflow);
	KUNIT_EXPECT_EQ(test, table->nr, 4);
	for (incarnation = 1; incarnation <= 6; incarnation++)
		vcs_fence_list_complete(table, incarnation, incarnation, "test");
	for (incarnation = 1; incarnation <= 7; incarnation++)
		KUNIT_EXPECT_FALSE_MSG(test,
				       vcs_fence_list_is_complete(table, incarnation,
								  incarnation, false),
				       "node %llu", incarnation);
}

static void trim_test(struct kunit *test)
{
	u32 i, nr = VCS_FENCE_HISTORY + 10;
	struct vcs_fence_list *table = make_table(test, nr);

	set_members(test, table);
	for (i = 1; i <= nr; i++) {
		need(table, i, i, i);
		if (i == 3)
			vcs_fence_list_storage_fenced(table, i, i, 1, "test");
		else if (i != 2)
			vcs_fence_list_complete(table, i, i, "test");
	}
	vcs_fence_list_trim(table);
	KUNIT_EXPECT_EQ(test, table->nr, VCS_FENCE_HISTORY + 2);
	KUNIT_EXPECT_NOT_NULL(test, vcs_fence_list_find(table, 2, 2));
	KUNIT_EXPECT_NOT_NULL(test, vcs_fence_list_find(table, 3, 3));
	KUNIT_EXPECT_NULL(test, vcs_fence_list_find(table, 1, 1));
	KUNIT_EXPECT_NOT_NULL(test, vcs_fence_list_find(table, nr, nr));
	for (i = 0; i + 1 < table->nr; i++)
		KUNIT_EXPECT_LT(test, table->entries[i].order,
				table->entries[i + 1].order);
}

/* A joiner has each entry exactly as it is sent. */
static void take_test(struct kunit *test)
{
	struct vcs_fence_list *table = make_table(test, 4);
	struct vcs_fence_entry *entry, sent = {
		.nodeid = TARGET, .incarnation = INCARNATION,
		.order = vcs_fence_order(GENERATION - 1, true),
		.state = VCS_FENCE_CLAIMED, .actor = 2, .attempt = 3,
	};

	set_members(test, table);
	need(table, 9, 9, GENERATION);
	need(table, TARGET, INCARNATION, GENERATION + 5);
	vcs_fence_list_find(table, TARGET, INCARNATION)->local.attempts = 7;
	KUNIT_ASSERT_TRUE(test, vcs_fence_list_import(table, &sent));
	KUNIT_EXPECT_EQ(test, table->nr, 2);
	entry = vcs_fence_list_find(table, TARGET, INCARNATION);
	KUNIT_ASSERT_NOT_NULL(test, entry);
	KUNIT_EXPECT_PTR_EQ(test, entry, table->entries);
	KUNIT_EXPECT_EQ(test, entry->state, VCS_FENCE_CLAIMED);
	KUNIT_EXPECT_EQ(test, entry->actor, 2);
	KUNIT_EXPECT_EQ(test, entry->attempt, 3);
	KUNIT_EXPECT_EQ(test, entry->order, sent.order);
	KUNIT_EXPECT_EQ(test, entry->local.attempts, 7);
}

static void changed_test(struct kunit *test)
{
	struct vcs_fence_list *table = make_table(test, 4);
	struct vcs_fence_entry *entry;

	set_members(test, table);
	need(table, TARGET, INCARNATION, GENERATION);
	entry = vcs_fence_list_next_changed(table);
	KUNIT_ASSERT_NOT_NULL(test, entry);
	KUNIT_EXPECT_EQ(test, entry->nodeid, TARGET);
	KUNIT_EXPECT_NULL(test, vcs_fence_list_next_changed(table));
	need(table, TARGET, INCARNATION, GENERATION);
	KUNIT_EXPECT_NULL(test, vcs_fence_list_next_changed(table));
	vcs_fence_list_claim(table, TARGET, INCARNATION, 1, ACTOR, 5);
	KUNIT_EXPECT_NOT_NULL(test, vcs_fence_list_next_changed(table));
	/* More time is no news. */
	vcs_fence_list_claim(table, TARGET, INCARNATION, 1, ACTOR, 9);
	KUNIT_EXPECT_NULL(test, vcs_fence_list_next_changed(table));
	vcs_fence_list_complete(table, TARGET, INCARNATION, "test");
	vcs_fence_list_complete(table, TARGET, INCARNATION, "again");
	KUNIT_EXPECT_NOT_NULL(test, vcs_fence_list_next_changed(table));
	KUNIT_EXPECT_NULL(test, vcs_fence_list_next_changed(table));
	KUNIT_EXPECT_STREQ(test, entry->method, "test");
}

static void expect_settled(struct kunit *test, struct vcs_fence_list *table,
			   bool storage, bool off)
{
	KUNIT_EXPECT_EQ(test, storage,
			vcs_fence_list_is_complete(table, TARGET, INCARNATION,
						   true));
	KUNIT_EXPECT_EQ(test, off,
			vcs_fence_list_is_complete(table, TARGET, INCARNATION,
						   false));
}

/* S4: a node that is cut off from its storage is not off. */
static void storage_test(struct kunit *test)
{
	struct vcs_fence_list *table = make_table(test, 4);
	struct vcs_fence_entry *entry;

	set_members(test, table);
	need(table, TARGET, INCARNATION, GENERATION);
	need(table, TARGET, NEXT_INCARNATION, GENERATION + 1);
	need(table, TARGET + 1, INCARNATION, GENERATION - 1);
	expect_settled(test, table, false, false);
	KUNIT_EXPECT_TRUE(test, vcs_fence_list_storage_fenced(table, TARGET, INCARNATION,
							      1, "test"));
	expect_settled(test, table, true, false);
	entry = vcs_fence_list_find(table, TARGET, INCARNATION);
	KUNIT_EXPECT_EQ(test, entry->state, VCS_FENCE_FENCED);
	KUNIT_EXPECT_EQ(test, entry[1].state, VCS_FENCE_PENDING);
	KUNIT_EXPECT_EQ(test, entry[-1].state, VCS_FENCE_PENDING);

	/* Somebody needs more: another cut is no success then. */
	vcs_fence_list_reopen(table, entry);
	KUNIT_EXPECT_EQ(test, entry->state, VCS_FENCE_PENDING);
	KUNIT_EXPECT_TRUE(test, vcs_fence_list_storage_fenced(table, TARGET, INCARNATION,
							      entry->attempt, "test"));
	KUNIT_EXPECT_EQ(test, entry->state, VCS_FENCE_PENDING);
	KUNIT_EXPECT_EQ(test, entry->failures, 1);
	expect_settled(test, table, true, false);
	KUNIT_EXPECT_EQ(test, 1, vcs_fence_list_complete(table, TARGET,
							 INCARNATION, "off"));
	expect_settled(test, table, true, true);
}

static struct kunit_case cases[] = {
	KUNIT_CASE(transition_test),
	KUNIT_CASE(turn_test),
	KUNIT_CASE(nobody_test),
	KUNIT_CASE(settle_order_test),
	KUNIT_CASE(earlier_incarnation_closes_test),
	KUNIT_CASE(request_order_test),
	KUNIT_CASE(overflow_test),
	KUNIT_CASE(trim_test),
	KUNIT_CASE(take_test),
	KUNIT_CASE(changed_test),
	KUNIT_CASE(storage_test),
	{}
};

VCS_TEST_SUITE(fence_table, cases);
