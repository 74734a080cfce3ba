// SPDX-License-Identifier: GPL-2.0-only
/* Tests the rules of state transfer: which member sends, and which messages are accepted. */
#include "vcs/msg/sync_rule.h"
#include "suite.h"

#define GENERATION 10

struct sender_case {
	const char *name;
	u32 nr;
	u64 joined[4];		/* joined_generation of nodes 1 to 4 */
	u32 sender;
	bool formation;
};

static const struct sender_case sender_cases[] = {
	{ "formation", 3, { 10, 10, 10 }, 1, true },
	{ "alone", 1, { 10 }, 1, true },
	{ "oldest by generation", 3, { 9, 5, 7 }, 2, false },
	{ "oldest by node ID", 3, { 9, 5, 5 }, 2, false },
	{ "new member with the lowest node ID", 3, { 10, 5, 7 }, 2, false },
	{ "only one old member", 4, { 10, 10, 10, 9 }, 4, false },
};

static void fill_view(struct vcs_view *view, const struct sender_case *c)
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

static struct vcs_view *alloc_view(struct kunit *test)
{
	struct vcs_view *view;

	view = test_alloc(test, struct_size(view, members, 4));
	return view;
}

static void oldest_member_sends_state_test(struct kunit *test)
{
	struct vcs_view *view = alloc_view(test);
	const struct sender_case *c;
	struct vcs_sync_rule rule;
	bool have_state;

	for (c = sender_cases; c < sender_cases + ARRAY_SIZE(sender_cases);
	     c++) {
		fill_view(view, c);
		for (have_state = false;; have_state = true) {
			rule = (struct vcs_sync_rule) {
				.done = true, .have_state = have_state,
			};
			vcs_sync_rule_apply_view(&rule, view);
			KUNIT_EXPECT_EQ_MSG(test, rule.sender, c->sender, "%s", c->name);
			KUNIT_EXPECT_EQ_MSG(test, rule.have_state,
					    have_state || c->formation, "%s",
					    c->name);
			/* A newly formed cluster has no state to transfer. */
			KUNIT_EXPECT_EQ_MSG(test, rule.done, c->formation, "%s", c->name);
			KUNIT_EXPECT_EQ(test, rule.generation, GENERATION);
			if (have_state)
				break;
		}
	}
}

struct receive_case {
	const char *name;
	bool have_state;
	bool done;
	u32 from;
	enum vcs_msg_type type;
	u64 generation;
	enum vcs_sync_verdict verdict;
	bool done_after;
	u8 flags;
};

#define FENCE	VCS_MSG_SYNC_FENCE
#define END	VCS_MSG_SYNC_END

static const struct receive_case receive_cases[] = {
	{ "entry, receiver lacks the state", false, false, 2, FENCE, GENERATION,
	  VCS_SYNC_MERGE, false },
	{ "entry, receiver has the state", true, false, 2, FENCE, GENERATION,
	  VCS_SYNC_REDUNDANT, false },
	{ "entry from the wrong sender", false, false, 1, FENCE, GENERATION,
	  VCS_SYNC_IGNORE, false },
	{ "entry of an old view", false, false, 2, FENCE, GENERATION - 1,
	  VCS_SYNC_IGNORE, false },
	{ "entry after the end", false, true, 2, FENCE, GENERATION,
	  VCS_SYNC_IGNORE, true },
	{ "end", false, false, 2, END, GENERATION, VCS_SYNC_ENDED, true },
	{ "end, receiver has the state", true, false, 2, END, GENERATION,
	  VCS_SYNC_ENDED, true },
	{ "incomplete end, receiver lacks the state", false, false, 2, END, GENERATION,
	  VCS_SYNC_STATE_LOST, false, VCS_SYNC_INCOMPLETE },
	{ "incomplete end, receiver has the state", true, false, 2, END, GENERATION,
	  VCS_SYNC_ENDED, true, VCS_SYNC_INCOMPLETE },
	{ "end from the wrong sender", true, false, 1, END, GENERATION,
	  VCS_SYNC_IGNORE, false },
	{ "end of an old view", true, false, 2, END, GENERATION - 1,
	  VCS_SYNC_IGNORE, false },
	{ "end of a future view", true, false, 2, END, GENERATION + 1,
	  VCS_SYNC_IGNORE, false },
	{ "duplicate end", true, true, 2, END, GENERATION, VCS_SYNC_IGNORE,
	  true },
};

static void only_current_senders_state_is_accepted_test(struct kunit *test)
{
	const struct receive_case *c;
	struct vcs_msg msg = {};
	struct vcs_sync_rule rule;

	for (c = receive_cases; c < receive_cases + ARRAY_SIZE(receive_cases);
	     c++) {
		rule = (struct vcs_sync_rule) {
			.generation = GENERATION, .sender = 2,
			.have_state = c->have_state, .done = c->done,
		};
		msg.type = c->type;
		msg.generation = c->generation;
		msg.flags = c->flags;
		KUNIT_EXPECT_EQ_MSG(test, c->verdict,
				    vcs_sync_rule_apply_msg(&rule, c->from,
							    &msg),
				    "%s", c->name);
		KUNIT_EXPECT_EQ_MSG(test, c->done_after, rule.done, "%s", c->name);
		KUNIT_EXPECT_EQ_MSG(test, rule.have_state,
				    c->have_state || c->verdict == VCS_SYNC_ENDED,
				    "%s", c->name);
		KUNIT_EXPECT_EQ_MSG(test, rule.synced_generation,
				    c->verdict == VCS_SYNC_ENDED ?
				    GENERATION : 0, "%s", c->name);
	}
}

struct leave_case {
	const char *name;
	u64 joined[3];		/* joined_generation of nodes 1 to 3 */
	u64 synced_generation;
	bool have_state;
	bool done;
	bool delays_leave;
};

static const struct leave_case leave_cases[] = {
	{ "new member", { 5, 10, 5 }, 9, true, false, true },
	{ "earlier member still lacks the state", { 5, 9, 5 }, 8, true,
	  false, true },
	{ "all members have the state", { 5, 9, 5 }, 9, true, false, false },
	{ "transfer has ended", { 5, 10, 5 }, 10, true, true, false },
	{ "local node lacks the state", { 5, 10, 5 }, 0, false, false, false },
	{ "formation", { 10, 10, 10 }, 0, false, false, false },
};

static void state_transfer_delays_leave_test(struct kunit *test)
{
	struct vcs_view *view = alloc_view(test);
	struct sender_case members = { .nr = 3 };
	const struct leave_case *c;
	struct vcs_sync_rule rule;

	for (c = leave_cases; c < leave_cases + ARRAY_SIZE(leave_cases); c++) {
		memcpy(members.joined, c->joined, sizeof(c->joined));
		fill_view(view, &members);
		rule = (struct vcs_sync_rule) {
			.have_state = c->have_state, .synced_generation = c->synced_generation,
		};
		vcs_sync_rule_apply_view(&rule, view);
		KUNIT_EXPECT_EQ_MSG(test, rule.done, rule.have_state && !c->delays_leave,
				    "%s", c->name);
		rule.done = c->done;
		KUNIT_EXPECT_EQ_MSG(test, c->delays_leave,
				    vcs_sync_rule_blocks_leave(&rule, view),
				    "%s", c->name);
	}
}

static struct kunit_case cases[] = {
	KUNIT_CASE(oldest_member_sends_state_test),
	KUNIT_CASE(only_current_senders_state_is_accepted_test),
	KUNIT_CASE(state_transfer_delays_leave_test),
	{}
};

VCS_TEST_SUITE(sync_rule, cases);
