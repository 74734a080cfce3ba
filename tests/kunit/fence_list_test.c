// SPDX-License-Identifier: GPL-2.0-only
/* Tests the fence list: state transitions, fence actor selection, ordering and capacity. */
#include <linux/slab.h>

#include "vcs/fence/list.h"
#include "suite.h"

#define TARGET		3
#define INCARNATION	0x3a
#define NEXT_INCARNATION	0x3b
#define ACTOR		1
#define ACTOR_INCARNATION	0x1a
#define GENERATION	10

static struct vcs_fence_list *make_list(struct kunit *test, u32 capacity)
{
	struct vcs_fence_list *list;

	list = test_alloc(test, sizeof(*list));
	list->entries = test_alloc(test, capacity * sizeof(*list->entries));
	list->capacity = capacity;
	return list;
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

static void add_pending_fence(struct vcs_fence_list *list, u32 nodeid, u64 incarnation,
			      u64 generation)
{
	vcs_fence_list_add(list, nodeid, incarnation, vcs_fence_sort_key(generation, false),
			   "failed");
}

/* Nodes 1, 2 and 4 are members, and 1 and 2 can fence. */
static void install_initial_members(struct kunit *test, struct vcs_fence_list *list)
{
	static const struct vcs_member members[] = {
		{ .nodeid = ACTOR, .incarnation = ACTOR_INCARNATION },
		{ .nodeid = 2, .incarnation = 0x2a },
		{ .nodeid = 4, .incarnation = 0x4a },
	};

	vcs_fence_list_apply_view(list, make_view(test, GENERATION, members, ARRAY_SIZE(members)));
	vcs_fence_list_set_can_fence(list, ACTOR, true);
	vcs_fence_list_set_can_fence(list, 2, true);
}

/* The states and events of a fence entry. Each event is tested in each state. */
enum state { ABSENT, PENDING, CLAIMED, FENCED };

enum event {
	ADD,
	CLAIM_BY_ACTOR,
	CLAIM_BY_OTHER,
	CLAIM_STALE_ATTEMPT,
	FAILED,
	FAILED_STALE_ATTEMPT,
	COMPLETE,
	COMPLETE_NEXT_INCARNATION,
	COMPLETE_NODE,
	COMPLETE_NODE_EXCEPT_THIS,
	ACTOR_INCAPABLE,
	OTHER_INCAPABLE,
	VIEW_WITH_ACTOR,
	VIEW_WITHOUT_ACTOR,
	VIEW_WITH_RESTARTED_ACTOR,
};

struct transition {
	enum event event;
	enum state to[4];	/* next state from ABSENT, PENDING, CLAIMED, FENCED */
	u32 actor;		/* expected fence actor, unless absent or fenced */
};

static const struct transition transitions[] = {
	{ ADD, { PENDING, PENDING, CLAIMED, FENCED }, ACTOR },
	{ CLAIM_BY_ACTOR, { ABSENT, CLAIMED, CLAIMED, FENCED }, ACTOR },
	{ CLAIM_BY_OTHER, { ABSENT, PENDING, CLAIMED, FENCED }, ACTOR },
	{ CLAIM_STALE_ATTEMPT, { ABSENT, PENDING, CLAIMED, FENCED }, ACTOR },
	{ FAILED, { ABSENT, PENDING, PENDING, FENCED }, 2 },
	{ FAILED_STALE_ATTEMPT, { ABSENT, PENDING, CLAIMED, FENCED }, ACTOR },
	{ COMPLETE, { ABSENT, FENCED, FENCED, FENCED } },
	{ COMPLETE_NEXT_INCARNATION, { ABSENT, PENDING, CLAIMED, FENCED }, ACTOR },
	{ COMPLETE_NODE, { ABSENT, FENCED, FENCED, FENCED } },
	{ COMPLETE_NODE_EXCEPT_THIS, { ABSENT, PENDING, CLAIMED, FENCED }, ACTOR },
	{ ACTOR_INCAPABLE, { ABSENT, PENDING, PENDING, FENCED }, 2 },
	{ OTHER_INCAPABLE, { ABSENT, PENDING, CLAIMED, FENCED }, ACTOR },
	{ VIEW_WITH_ACTOR, { ABSENT, PENDING, CLAIMED, FENCED }, ACTOR },
	{ VIEW_WITHOUT_ACTOR, { ABSENT, PENDING, PENDING, FENCED }, 2 },
	{ VIEW_WITH_RESTARTED_ACTOR, { ABSENT, PENDING, PENDING, FENCED }, 2 },
};

static void set_up_entry_state(struct kunit *test, struct vcs_fence_list *list, enum state state)
{
	install_initial_members(test, list);
	if (state == ABSENT)
		return;
	add_pending_fence(list, TARGET, INCARNATION, GENERATION);
	if (state >= CLAIMED)
		vcs_fence_list_begin_attempt(list, TARGET, INCARNATION, 1, ACTOR, 5);
	if (state == FENCED)
		vcs_fence_list_mark_fenced(list, TARGET, INCARNATION, "test");
}

static void apply_view_event(struct kunit *test, struct vcs_fence_list *list, enum event event)
{
	struct vcs_member members[] = {
		{ .nodeid = ACTOR, .incarnation = ACTOR_INCARNATION },
		{ .nodeid = 2, .incarnation = 0x2a },
	};
	u32 first = event == VIEW_WITHOUT_ACTOR;

	if (event == VIEW_WITH_RESTARTED_ACTOR)
		members[0].incarnation++;
	vcs_fence_list_apply_view(list,
				  make_view(test, GENERATION + 1, members + first, 2 - first));
}

static void apply_event(struct kunit *test, struct vcs_fence_list *list, enum event event)
{
	switch (event) {
	case ADD:
		add_pending_fence(list, TARGET, INCARNATION, GENERATION);
		break;
	case CLAIM_BY_ACTOR:
		vcs_fence_list_begin_attempt(list, TARGET, INCARNATION, 1, ACTOR, 7);
		break;
	case CLAIM_BY_OTHER:
		vcs_fence_list_begin_attempt(list, TARGET, INCARNATION, 1, 2, 7);
		break;
	case CLAIM_STALE_ATTEMPT:
		vcs_fence_list_begin_attempt(list, TARGET, INCARNATION, 0, ACTOR, 7);
		break;
	case FAILED:
		vcs_fence_list_fail_attempt(list, TARGET, INCARNATION, 1);
		break;
	case FAILED_STALE_ATTEMPT:
		vcs_fence_list_fail_attempt(list, TARGET, INCARNATION, 0);
		break;
	case COMPLETE:
		vcs_fence_list_mark_fenced(list, TARGET, INCARNATION, "test");
		break;
	case COMPLETE_NEXT_INCARNATION:
		vcs_fence_list_mark_fenced(list, TARGET, NEXT_INCARNATION, "test");
		break;
	case COMPLETE_NODE:
		vcs_fence_list_mark_node_fenced(list, TARGET, NEXT_INCARNATION, "test");
		break;
	case COMPLETE_NODE_EXCEPT_THIS:
		vcs_fence_list_mark_node_fenced(list, TARGET, INCARNATION, "test");
		break;
	case ACTOR_INCAPABLE:
		vcs_fence_list_set_can_fence(list, ACTOR, false);
		break;
	case OTHER_INCAPABLE:
		vcs_fence_list_set_can_fence(list, 2, false);
		break;
	default:
		apply_view_event(test, list, event);
		break;
	}
}

static enum state get_target_fence_state(struct vcs_fence_list *list)
{
	struct vcs_fence_entry *entry;

	entry = vcs_fence_list_find(list, TARGET, INCARNATION);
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

static void expect_transition(struct kunit *test, const struct transition *t, enum state from)
{
	struct vcs_fence_list *list = make_list(test, 4);
	enum state to;

	set_up_entry_state(test, list, from);
	apply_event(test, list, t->event);
	to = get_target_fence_state(list);
	KUNIT_EXPECT_EQ_MSG(test, t->to[from], to, "event %d in state %d", t->event, from);
	KUNIT_EXPECT_EQ_MSG(test, vcs_fence_list_node_is_fenced(list, TARGET, INCARNATION, false),
			    to == ABSENT || to == FENCED,
			    "event %d in state %d", t->event, from);
	if (to == PENDING || to == CLAIMED)
		KUNIT_EXPECT_EQ_MSG(test, t->actor,
				    vcs_fence_list_find(list, TARGET,
							INCARNATION)->actor,
				    "event %d in state %d", t->event, from);
}

static void every_event_in_every_fence_state_test(struct kunit *test)
{
	enum state from;
	u32 i;

	for (i = 0; i < ARRAY_SIZE(transitions); i++)
		for (from = ABSENT; from <= FENCED; from++)
			expect_transition(test, &transitions[i], from);
}

/*
 * The role of fence actor rotates among the members that can fence. A member that becomes able to
 * fence does not take over the current attempt.
 */
static void actor_rotates_after_failed_attempt_test(struct kunit *test)
{
	struct vcs_fence_list *list = make_list(test, 4);
	static const u32 actors[] = { 2, 4, 2, 4, 1, 2, 4 };
	struct vcs_fence_entry *entry;
	u32 i;

	install_initial_members(test, list);
	vcs_fence_list_set_can_fence(list, ACTOR, false);
	vcs_fence_list_set_can_fence(list, 4, true);
	add_pending_fence(list, TARGET, INCARNATION, GENERATION);
	entry = vcs_fence_list_find(list, TARGET, INCARNATION);
	for (i = 0; i < ARRAY_SIZE(actors); i++) {
		KUNIT_EXPECT_EQ_MSG(test, entry->actor, actors[i], "attempt %u", entry->attempt);
		KUNIT_EXPECT_EQ(test, entry->attempt, i + 1);
		if (i == 3)
			vcs_fence_list_set_can_fence(list, ACTOR, true);
		KUNIT_EXPECT_EQ(test, entry->actor, actors[i]);
		KUNIT_EXPECT_EQ(test, entry->failures, i);
		if (i + 1 < ARRAY_SIZE(actors))
			KUNIT_EXPECT_EQ(test, actors[i + 1],
					vcs_fence_list_next_actor(list,
								  entry)->nodeid);
		KUNIT_EXPECT_TRUE(test,
				  vcs_fence_list_fail_attempt(list, TARGET, INCARNATION, i + 1));
		/* An attempt can fail only once. */
		KUNIT_EXPECT_FALSE(test,
				   vcs_fence_list_fail_attempt(list, TARGET, INCARNATION, i + 1));
	}
	/*
	 * If the fence actor can no longer fence, the next attempt begins without incrementing the
	 * failure count.
	 */
	vcs_fence_list_set_can_fence(list, entry->actor, false);
	KUNIT_EXPECT_EQ(test, entry->attempt, i + 2);
	KUNIT_EXPECT_EQ(test, entry->failures, i);
	vcs_fence_list_set_can_fence(list, 2, false);
	KUNIT_EXPECT_PTR_EQ(test, vcs_fence_list_next_actor(list, entry), NULL);
}

/*
 * The target is never the fence actor. If an entry has no fence actor, the first member that
 * becomes able to fence is chosen.
 */
static void first_capable_member_becomes_actor_test(struct kunit *test)
{
	struct vcs_fence_list *list = make_list(test, 4);
	struct vcs_fence_entry *entry;

	install_initial_members(test, list);
	vcs_fence_list_set_can_fence(list, 2, false);
	add_pending_fence(list, ACTOR, ACTOR_INCARNATION, GENERATION);
	entry = vcs_fence_list_find(list, ACTOR, ACTOR_INCARNATION);
	KUNIT_EXPECT_EQ(test, entry->actor, 0);
	KUNIT_EXPECT_FALSE(test, vcs_fence_list_begin_attempt(list, ACTOR, ACTOR_INCARNATION, 1,
							      ACTOR, 5));
	vcs_fence_list_set_can_fence(list, 4, true);
	KUNIT_EXPECT_EQ(test, entry->actor, 4);
	/* A non-member does not become the fence actor, even if it can fence. */
	vcs_fence_list_set_can_fence(list, 9, true);
	KUNIT_EXPECT_EQ(test, entry->actor, 4);
}

/* Fencing an incarnation of a node also completes the fences of its earlier incarnations. */
static void fence_completes_only_earlier_incarnations_test(struct kunit *test)
{
	struct vcs_fence_list *list;
	u64 incarnation, fenced;

	for (fenced = 1; fenced <= 4; fenced++) {
		list = make_list(test, 8);
		install_initial_members(test, list);
		/* Add the entries out of order. */
		add_pending_fence(list, TARGET, 3, 30);
		add_pending_fence(list, TARGET, 1, 10);
		add_pending_fence(list, TARGET, 4, 40);
		add_pending_fence(list, TARGET, 2, 20);
		add_pending_fence(list, 7, 9, 5);
		KUNIT_EXPECT_EQ(test, fenced,
				vcs_fence_list_mark_fenced(list, TARGET, fenced,
							   "test"));
		for (incarnation = 1; incarnation <= 4; incarnation++)
			KUNIT_EXPECT_EQ_MSG(test, incarnation <= fenced,
					    vcs_fence_list_node_is_fenced(list,
									  TARGET,
									  incarnation,
									  false),
					    "incarnation %llu after fencing incarnation %llu",
					    incarnation, fenced);
		KUNIT_EXPECT_FALSE(test, vcs_fence_list_node_is_fenced(list, 7, 9, false));
	}
}

/* A fence is not complete while the fence of an earlier incarnation is still pending. */
static void pending_earlier_incarnation_blocks_completion_test(struct kunit *test)
{
	struct vcs_fence_list *list = make_list(test, 8);

	install_initial_members(test, list);
	add_pending_fence(list, TARGET, 1, 10);
	add_pending_fence(list, TARGET, 2, 20);
	vcs_fence_list_find(list, TARGET, 2)->state = VCS_FENCE_FENCED;
	KUNIT_EXPECT_FALSE(test, vcs_fence_list_node_is_fenced(list, TARGET, 2, false));
	/* An unlisted incarnation is not reported as fenced: it may be newer than incarnation 1. */
	KUNIT_EXPECT_FALSE(test, vcs_fence_list_node_is_fenced(list, TARGET, 99, false));
	vcs_fence_list_mark_fenced(list, TARGET, 1, "test");
	KUNIT_EXPECT_TRUE(test, vcs_fence_list_node_is_fenced(list, TARGET, 2, false));
	KUNIT_EXPECT_TRUE(test, vcs_fence_list_node_is_fenced(list, TARGET, 99, false));
}

/* A fence request is ordered after the departures of the same generation. */
static void request_sorts_after_departure_in_same_view_test(struct kunit *test)
{
	struct vcs_fence_list *list = make_list(test, 8);

	install_initial_members(test, list);
	vcs_fence_list_add(list, TARGET, 2, vcs_fence_sort_key(10, true), "x");
	vcs_fence_list_add(list, TARGET, 1, vcs_fence_sort_key(10, false), "x");
	KUNIT_EXPECT_EQ(test, vcs_fence_list_find_last_pending(list, TARGET)->incarnation, 2);
	vcs_fence_list_mark_fenced(list, TARGET, 1, "test");
	KUNIT_EXPECT_FALSE(test, vcs_fence_list_node_is_fenced(list, TARGET, 2, false));
}

static void overflowed_list_reports_no_node_as_fenced_test(struct kunit *test)
{
	struct vcs_fence_list *list = make_list(test, 4);
	u64 incarnation;

	install_initial_members(test, list);
	for (incarnation = 1; incarnation <= 4; incarnation++)
		add_pending_fence(list, incarnation, incarnation, incarnation);
	vcs_fence_list_mark_fenced(list, 2, 2, "test");
	/* The new entry replaces the entry of the completed fence. */
	add_pending_fence(list, 5, 5, 5);
	KUNIT_EXPECT_FALSE(test, list->overflow);
	KUNIT_EXPECT_NULL(test, vcs_fence_list_find(list, 2, 2));
	KUNIT_EXPECT_TRUE(test, vcs_fence_list_node_is_fenced(list, 2, 2, false));

	add_pending_fence(list, 6, 6, 6);
	KUNIT_EXPECT_TRUE(test, list->overflow);
	KUNIT_EXPECT_EQ(test, list->nr, 4);
	for (incarnation = 1; incarnation <= 6; incarnation++)
		vcs_fence_list_mark_fenced(list, incarnation, incarnation, "test");
	for (incarnation = 1; incarnation <= 7; incarnation++)
		KUNIT_EXPECT_FALSE_MSG(test,
				       vcs_fence_list_node_is_fenced(list, incarnation,
								     incarnation, false),
				       "node %llu", incarnation);
}

static void history_trim_keeps_pending_fences_test(struct kunit *test)
{
	u32 i, nr = VCS_FENCE_HISTORY + 10;
	struct vcs_fence_list *list = make_list(test, nr);

	install_initial_members(test, list);
	for (i = 1; i <= nr; i++) {
		add_pending_fence(list, i, i, i);
		if (i == 3)
			vcs_fence_list_set_storage_fenced(list, i, i, 1, "test");
		else if (i != 2)
			vcs_fence_list_mark_fenced(list, i, i, "test");
	}
	vcs_fence_list_trim_history(list);
	KUNIT_EXPECT_EQ(test, list->nr, VCS_FENCE_HISTORY + 2);
	KUNIT_EXPECT_NOT_NULL(test, vcs_fence_list_find(list, 2, 2));
	KUNIT_EXPECT_NOT_NULL(test, vcs_fence_list_find(list, 3, 3));
	KUNIT_EXPECT_NULL(test, vcs_fence_list_find(list, 1, 1));
	KUNIT_EXPECT_NOT_NULL(test, vcs_fence_list_find(list, nr, nr));
	for (i = 0; i + 1 < list->nr; i++)
		KUNIT_EXPECT_LT(test, list->entries[i].order, list->entries[i + 1].order);
}

/* An imported entry replaces the existing one, except for the node-local fields in entry->local. */
static void import_replaces_entry_but_keeps_local_fields_test(struct kunit *test)
{
	struct vcs_fence_list *list = make_list(test, 4);
	struct vcs_fence_entry *entry, sent = {
		.nodeid = TARGET, .incarnation = INCARNATION,
		.order = vcs_fence_sort_key(GENERATION - 1, true),
		.state = VCS_FENCE_CLAIMED, .actor = 2, .attempt = 3,
	};

	install_initial_members(test, list);
	add_pending_fence(list, 9, 9, GENERATION);
	add_pending_fence(list, TARGET, INCARNATION, GENERATION + 5);
	vcs_fence_list_find(list, TARGET, INCARNATION)->local.attempts = 7;
	KUNIT_ASSERT_TRUE(test, vcs_fence_list_import_entry(list, &sent));
	KUNIT_EXPECT_EQ(test, list->nr, 2);
	entry = vcs_fence_list_find(list, TARGET, INCARNATION);
	KUNIT_ASSERT_NOT_NULL(test, entry);
	KUNIT_EXPECT_PTR_EQ(test, entry, list->entries);
	KUNIT_EXPECT_EQ(test, entry->state, VCS_FENCE_CLAIMED);
	KUNIT_EXPECT_EQ(test, entry->actor, 2);
	KUNIT_EXPECT_EQ(test, entry->attempt, 3);
	KUNIT_EXPECT_EQ(test, entry->order, sent.order);
	KUNIT_EXPECT_EQ(test, entry->local.attempts, 7);
}

static void pop_changed_returns_each_change_once_test(struct kunit *test)
{
	struct vcs_fence_list *list = make_list(test, 4);
	struct vcs_fence_entry *entry;

	install_initial_members(test, list);
	add_pending_fence(list, TARGET, INCARNATION, GENERATION);
	entry = vcs_fence_list_pop_changed_entry(list);
	KUNIT_ASSERT_NOT_NULL(test, entry);
	KUNIT_EXPECT_EQ(test, entry->nodeid, TARGET);
	KUNIT_EXPECT_NULL(test, vcs_fence_list_pop_changed_entry(list));
	add_pending_fence(list, TARGET, INCARNATION, GENERATION);
	KUNIT_EXPECT_NULL(test, vcs_fence_list_pop_changed_entry(list));
	vcs_fence_list_begin_attempt(list, TARGET, INCARNATION, 1, ACTOR, 5);
	KUNIT_EXPECT_NOT_NULL(test, vcs_fence_list_pop_changed_entry(list));
	/* Extending the attempt's time limit is not reported as a change to the list. */
	vcs_fence_list_begin_attempt(list, TARGET, INCARNATION, 1, ACTOR, 9);
	KUNIT_EXPECT_NULL(test, vcs_fence_list_pop_changed_entry(list));
	vcs_fence_list_mark_fenced(list, TARGET, INCARNATION, "test");
	vcs_fence_list_mark_fenced(list, TARGET, INCARNATION, "again");
	KUNIT_EXPECT_NOT_NULL(test, vcs_fence_list_pop_changed_entry(list));
	KUNIT_EXPECT_NULL(test, vcs_fence_list_pop_changed_entry(list));
	KUNIT_EXPECT_STREQ(test, entry->method, "test");
}

static void expect_fenced(struct kunit *test, struct vcs_fence_list *list,
			  bool storage, bool powered_off)
{
	KUNIT_EXPECT_EQ(test, storage,
			vcs_fence_list_node_is_fenced(list, TARGET, INCARNATION,
						      true));
	KUNIT_EXPECT_EQ(test, powered_off,
			vcs_fence_list_node_is_fenced(list, TARGET, INCARNATION,
						      false));
}

/* A storage-fenced node is not considered powered off (safety.rst, S4). */
static void storage_fence_is_not_power_off_test(struct kunit *test)
{
	struct vcs_fence_list *list = make_list(test, 4);
	struct vcs_fence_entry *entry;

	install_initial_members(test, list);
	add_pending_fence(list, TARGET, INCARNATION, GENERATION);
	add_pending_fence(list, TARGET, NEXT_INCARNATION, GENERATION + 1);
	add_pending_fence(list, TARGET + 1, INCARNATION, GENERATION - 1);
	expect_fenced(test, list, false, false);
	KUNIT_EXPECT_TRUE(test, vcs_fence_list_set_storage_fenced(list, TARGET, INCARNATION,
								  1, "test"));
	expect_fenced(test, list, true, false);
	entry = vcs_fence_list_find(list, TARGET, INCARNATION);
	KUNIT_EXPECT_EQ(test, entry->state, VCS_FENCE_FENCED);
	KUNIT_EXPECT_EQ(test, entry[1].state, VCS_FENCE_PENDING);
	KUNIT_EXPECT_EQ(test, entry[-1].state, VCS_FENCE_PENDING);

	/* Once a power fence is required, another storage fence is treated as a failed attempt. */
	vcs_fence_list_require_power_off(list, entry);
	KUNIT_EXPECT_EQ(test, entry->state, VCS_FENCE_PENDING);
	KUNIT_EXPECT_TRUE(test, vcs_fence_list_set_storage_fenced(list, TARGET, INCARNATION,
								  entry->attempt, "test"));
	KUNIT_EXPECT_EQ(test, entry->state, VCS_FENCE_PENDING);
	KUNIT_EXPECT_EQ(test, entry->failures, 1);
	expect_fenced(test, list, true, false);
	KUNIT_EXPECT_EQ(test, 1, vcs_fence_list_mark_fenced(list, TARGET, INCARNATION, "off"));
	expect_fenced(test, list, true, true);
}

static struct kunit_case cases[] = {
	KUNIT_CASE(every_event_in_every_fence_state_test),
	KUNIT_CASE(actor_rotates_after_failed_attempt_test),
	KUNIT_CASE(first_capable_member_becomes_actor_test),
	KUNIT_CASE(fence_completes_only_earlier_incarnations_test),
	KUNIT_CASE(pending_earlier_incarnation_blocks_completion_test),
	KUNIT_CASE(request_sorts_after_departure_in_same_view_test),
	KUNIT_CASE(overflowed_list_reports_no_node_as_fenced_test),
	KUNIT_CASE(history_trim_keeps_pending_fences_test),
	KUNIT_CASE(import_replaces_entry_but_keeps_local_fields_test),
	KUNIT_CASE(pop_changed_returns_each_change_once_test),
	KUNIT_CASE(storage_fence_is_not_power_off_test),
	{}
};

VCS_TEST_SUITE(fence_list, cases);
