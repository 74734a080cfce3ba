// SPDX-License-Identifier: GPL-2.0-only
/* State transfer: who sends, who takes, and what does not count. */
#include "vcs/msg/sync_rule.h"
#include "suite.h"

#define GENERATION 10

struct sender_case {
	const char *name;
	u32 nr;
	u64 joined[4];		/* of nodes 1 to 4 */
	u32 sender;
	bool formation;
};

static const struct sender_case sender_cases[] = {
	{ "formation", 3, { 10, 10, 10 }, 1, true },
	{ "alone", 1, { 10 }, 1, true },
	{ "oldest by generation", 3, { 9, 5, 7 }, 2, false },
	{ "oldest by nodeid", 3, { 9, 5, 5 }, 2, false },
	{ "a joiner with a low nodeid", 3, { 10, 5, 7 }, 2, false },
	{ "only one continues", 4, { 10, 10, 10, 9 }, 4, false },
};

static void make_view(struct vcs_view *view, const struct sender_case *c)
{
	u32 i;

	view->generation = GENERATION;
	view->nr_members = c->nr;
	for (i = 0; i < c->nr; i++)
		view->members[i] = (struct vcs_member) {
			.nodeid = i + 1, .incarnation = i + 100,
			.joined_generation = c->joined[i],
		};
}

static struct vcs_view *room(struct kunit *test)
{
	struct vcs_view *view;

	view = test_alloc(test, struct_size(view, members, 4));
	return view;
}

static void sender_test(struct kunit *test)
{
	struct vcs_view *view = room(test);
	const struct sender_case *c;
	struct vcs_sync_rule rule;
	bool whole;

	for (c = sender_cases; c < sender_cases + ARRAY_SIZE(sender_cases);
	     c++) {
		make_view(view, c);
		for (whole = false;; whole = true) {
			rule = (struct vcs_sync_rule) {
				.done = true, .have_state = whole,
			};
			vcs_sync_rule_new_view(&rule, view);
			KUNIT_EXPECT_EQ_MSG(test, rule.sender, c->sender, "%s",
					    c->name);
			KUNIT_EXPECT_EQ_MSG(test, rule.have_state,
					    whole || c->formation, "%s",
					    c->name);
			/* At a formation there is nothing that some do not know. */
			KUNIT_EXPECT_EQ_MSG(test, rule.done, c->formation, "%s",
					    c->name);
			KUNIT_EXPECT_EQ(test, rule.generation, GENERATION);
			if (whole)
				break;
		}
	}
}

struct record_case {
	const char *name;
	bool whole;
	bool done;
	u32 from;
	enum vcs_msg_type kind;
	u64 generation;
	enum vcs_sync_verdict verdict;
	bool done_after;
	u8 flags;
};

#define FENCE	VCS_MSG_SYNC_FENCE
#define END	VCS_MSG_SYNC_END

static const struct record_case record_cases[] = {
	{ "entry to one that is not whole", false, false, 2, FENCE, GENERATION,
	  VCS_SYNC_MERGE, false },
	{ "entry to a whole member", true, false, 2, FENCE, GENERATION,
	  VCS_SYNC_REDUNDANT, false },
	{ "entry from somebody else", false, false, 1, FENCE, GENERATION,
	  VCS_SYNC_IGNORE, false },
	{ "entry of an old view", false, false, 2, FENCE, GENERATION - 1,
	  VCS_SYNC_IGNORE, false },
	{ "entry after the end", false, true, 2, FENCE, GENERATION,
	  VCS_SYNC_IGNORE, true },
	{ "end", false, false, 2, END, GENERATION, VCS_SYNC_ENDED, true },
	{ "end, whole member", true, false, 2, END, GENERATION,
	  VCS_SYNC_ENDED, true },
	{ "end of one that does not know all", false, false, 2, END, GENERATION,
	  VCS_SYNC_STATE_LOST, false, VCS_SYNC_INCOMPLETE },
	{ "the same, whole member", true, false, 2, END, GENERATION,
	  VCS_SYNC_ENDED, true, VCS_SYNC_INCOMPLETE },
	{ "end from somebody else", true, false, 1, END, GENERATION,
	  VCS_SYNC_IGNORE, false },
	{ "end of an old view", true, false, 2, END, GENERATION - 1,
	  VCS_SYNC_IGNORE, false },
	{ "end of a view to come", true, false, 2, END, GENERATION + 1,
	  VCS_SYNC_IGNORE, false },
	{ "end again", true, true, 2, END, GENERATION, VCS_SYNC_IGNORE,
	  true },
};

static void record_test(struct kunit *test)
{
	const struct record_case *c;
	struct vcs_msg record = {};
	struct vcs_sync_rule rule;

	for (c = record_cases; c < record_cases + ARRAY_SIZE(record_cases);
	     c++) {
		rule = (struct vcs_sync_rule) {
			.generation = GENERATION, .sender = 2,
			.have_state = c->whole, .done = c->done,
		};
		record.type = c->kind;
		record.generation = c->generation;
		record.flags = c->flags;
		KUNIT_EXPECT_EQ_MSG(test, c->verdict,
				    vcs_sync_rule_receive(&rule, c->from,
							  &record),
				    "%s", c->name);
		KUNIT_EXPECT_EQ_MSG(test, c->done_after, rule.done, "%s",
				    c->name);
		KUNIT_EXPECT_EQ_MSG(test, rule.have_state,
				    c->whole || c->verdict == VCS_SYNC_ENDED,
				    "%s", c->name);
		KUNIT_EXPECT_EQ_MSG(test, rule.synced_generation,
				    c->verdict == VCS_SYNC_ENDED ?
				    GENERATION : 0, "%s", c->name);
	}
}

struct owes_case {
	const char *name;
	u64 joined[3];		/* of nodes 1 to 3 */
	u64 told;
	bool whole;
	bool done;
	bool owes;
};

static const struct owes_case owes_cases[] = {
	{ "to a joiner", { 5, 10, 5 }, 9, true, false, true },
	{ "to one that joined before and was not told", { 5, 9, 5 }, 8, true,
	  false, true },
	{ "everybody knows", { 5, 9, 5 }, 9, true, false, false },
	{ "it is done", { 5, 10, 5 }, 10, true, true, false },
	{ "it does not know itself", { 5, 10, 5 }, 0, false, false, false },
	{ "formation", { 10, 10, 10 }, 0, false, false, false },
};

static void owes_test(struct kunit *test)
{
	struct vcs_view *view = room(test);
	struct sender_case members = { .nr = 3 };
	const struct owes_case *c;
	struct vcs_sync_rule rule;

	for (c = owes_cases; c < owes_cases + ARRAY_SIZE(owes_cases); c++) {
		memcpy(members.joined, c->joined, sizeof(c->joined));
		make_view(view, &members);
		rule = (struct vcs_sync_rule) {
			.have_state = c->whole, .synced_generation = c->told,
		};
		vcs_sync_rule_new_view(&rule, view);
		KUNIT_EXPECT_EQ_MSG(test, rule.done, rule.have_state && !c->owes,
				    "%s", c->name);
		rule.done = c->done;
		KUNIT_EXPECT_EQ_MSG(test, c->owes,
				    vcs_sync_rule_delays_leave(&rule, view),
				    "%s", c->name);
	}
}

static struct kunit_case cases[] = {
	KUNIT_CASE(sender_test),
	KUNIT_CASE(record_test),
	KUNIT_CASE(owes_test),
	{}
};

VCS_TEST_SUITE(sync_rule, cases);
