// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests validation of a new view against the previous one: one valid view, and many invalid
 * variants.
 */
#include <linux/slab.h>

#include "vcs/core/view.h"
#include "suite.h"

#define LOCAL 100

/* The previous view, generation 7: nodes 1 (local), 2 and 4. Node 4 has just joined. */
static const struct vcs_member old_members[] = {
	{ .nodeid = 1, .incarnation = LOCAL, .joined_generation = 5 },
	{ .nodeid = 2, .incarnation = 200, .joined_generation = 6 },
	{ .nodeid = 4, .incarnation = 400, .joined_generation = 7 },
};

/* A valid successor: node 2 failed, 3 joined, and 4 rejoined as a new incarnation. */
struct draft {
	struct vcs_view_update update;
	struct vcs_member members[4];
	struct vcs_departed departed[4];
};

static struct vcs_view *old;

static void init_valid_view_draft(struct draft *draft)
{
	*draft = (struct draft) {
		.update = {
			.generation = 8,
			.expected_votes = 4,
			.quorum = 3,
			.members = draft->members,
			.departed = draft->departed,
			.nr_members = 3,
			.nr_departed = 2,
		},
		.members = {
			{ .nodeid = 1, .incarnation = LOCAL,
			  .joined_generation = 5 },
			{ .nodeid = 3, .incarnation = 300,
			  .joined_generation = 8 },
			{ .nodeid = 4, .incarnation = 401,
			  .joined_generation = 8,
			  .flags = VCS_MEMBER_PREV_FENCED },
		},
		.departed = {
			{ .nodeid = 2, .incarnation = 200,
			  .reason = VCS_LEAVE_FAILED },
			{ .nodeid = 4, .incarnation = 400,
			  .reason = VCS_LEAVE_CLEAN },
		},
	};
}

static int test_init(struct kunit *test)
{
	old = vcs_view_alloc(ARRAY_SIZE(old_members));
	KUNIT_ASSERT_NOT_NULL(test, old);
	old->generation = 7;
	old->nr_members = ARRAY_SIZE(old_members);
	memcpy(old->members, old_members, sizeof(old_members));
	return 0;
}

static void test_exit(struct kunit *test)
{
	vcs_view_put(old);
}

static void valid_view_is_accepted_test(struct kunit *test)
{
	struct draft draft;
	const char *reason;

	init_valid_view_draft(&draft);
	KUNIT_EXPECT_EQ(test, 0, vcs_view_check_update(old, &draft.update, LOCAL,
						       &reason));
}

/* A node's first view is not checked against a previous view. */
static void first_view_is_validated_on_its_own_test(struct kunit *test)
{
	struct draft draft;
	const char *reason;

	init_valid_view_draft(&draft);
	KUNIT_EXPECT_EQ(test, 0, vcs_view_check_update(NULL, &draft.update, LOCAL,
						       &reason));
	draft.departed[0].incarnation = 0;
	KUNIT_EXPECT_EQ(test, -EINVAL, vcs_view_check_update(NULL, &draft.update,
							     LOCAL, &reason));
	draft.departed[0].reason = VCS_LEAVE_ABSENT;
	KUNIT_EXPECT_EQ(test, 0, vcs_view_check_update(NULL, &draft.update, LOCAL,
						       &reason));
	draft.departed[0].nodeid = 3;
	KUNIT_EXPECT_EQ(test, -EINVAL, vcs_view_check_update(NULL, &draft.update,
							     LOCAL, &reason));
	init_valid_view_draft(&draft);
	draft.members[1].incarnation = LOCAL;
	KUNIT_EXPECT_EQ(test, -EINVAL, vcs_view_check_update(NULL, &draft.update,
							     LOCAL, &reason));
}

static void remove_all_members(struct draft *d)
{
	d->update.nr_members = 0;
}

static void set_too_many_members(struct draft *d)
{
	d->update.nr_members = VCS_MEMBERS_MAX + 1;
}

static void set_generation_zero(struct draft *d)
{
	d->update.generation = 0;
}

static void set_generation_too_high(struct draft *d)
{
	d->update.generation = VCS_GENERATION_MAX + 1;
}

static void set_quorum_too_high(struct draft *d)
{
	d->update.quorum = 5;
}

static void unsort_members(struct draft *d)
{
	swap(d->members[1], d->members[2]);
}

static void set_duplicate_nodeid(struct draft *d)
{
	d->members[2].nodeid = 3;
}

static void set_nodeid_zero(struct draft *d)
{
	d->members[0].nodeid = 0;
}

static void set_incarnation_zero(struct draft *d)
{
	d->members[1].incarnation = 0;
}

static void set_duplicate_incarnation(struct draft *d)
{
	d->members[1].incarnation = 401;
}

static void set_unknown_flag(struct draft *d)
{
	d->members[1].flags = 1U << 5;
}

static void set_unknown_family(struct draft *d)
{
	d->members[1].addr.ss_family = AF_UNIX;
}

static void set_joined_in_future(struct draft *d)
{
	d->members[1].joined_generation = 9;
}

static void backdate_new_member(struct draft *d)
{
	d->members[1].joined_generation = 7;
}

static void set_joined_generation_zero(struct draft *d)
{
	d->members[1].joined_generation = 0;
}

static void change_joined_generation(struct draft *d)
{
	d->members[0].joined_generation = 6;
}

static void repeat_generation(struct draft *d)
{
	d->update.generation = 7;
}

static void skip_generation(struct draft *d)
{
	d->update.generation = 9;
	d->members[1].joined_generation = 9;
	d->members[2].joined_generation = 9;
}

static void change_uuid(struct draft *d)
{
	d->update.uuid.id[3] = 1;
}

static void replace_local_incarnation(struct draft *d)
{
	d->members[0].incarnation = 101;
	d->members[0].joined_generation = 8;
}

static void change_local_nodeid(struct draft *d)
{
	d->members[0].incarnation = 101;
	d->members[1].incarnation = LOCAL;
}

static void change_peer_nodeid(struct draft *d)
{
	d->members[1].incarnation = 200;
}

static void omit_departure(struct draft *d)
{
	d->update.nr_departed = 1;
}

static void list_member_as_departed(struct draft *d)
{
	d->departed[1].incarnation = 401;
}

static void list_non_member_as_departed(struct draft *d)
{
	d->departed[0].nodeid = 7;
}

static void change_departed_incarnation(struct draft *d)
{
	d->departed[0].incarnation = 201;
}

static void list_departure_twice(struct draft *d)
{
	d->departed[1] = d->departed[0];
}

static void set_invalid_leave_reason(struct draft *d)
{
	d->departed[0].reason = VCS_LEAVE_POWERED_OFF + 1;
}

static void set_too_many_departed(struct draft *d)
{
	d->update.nr_departed = VCS_MEMBERS_MAX + 1;
}

static void list_absent_node_as_departed(struct draft *d)
{
	d->departed[2].nodeid = 9;
	d->departed[2].reason = VCS_LEAVE_ABSENT;
	d->update.nr_departed = 3;
}

static const struct {
	void (*corrupt)(struct draft *draft);
	int err;
} bad[] = {
	{ remove_all_members, -EINVAL },
	{ set_too_many_members, -EINVAL },
	{ set_generation_zero, -EINVAL },
	{ set_generation_too_high, -EINVAL },
	{ set_quorum_too_high, -EINVAL },
	{ unsort_members, -EINVAL },
	{ set_duplicate_nodeid, -EINVAL },
	{ set_nodeid_zero, -EINVAL },
	{ set_incarnation_zero, -EINVAL },
	{ set_duplicate_incarnation, -EINVAL },
	{ set_unknown_flag, -EINVAL },
	{ set_unknown_family, -EINVAL },
	{ set_joined_in_future, -EINVAL },
	{ backdate_new_member, -EPROTO },
	{ set_joined_generation_zero, -EINVAL },
	{ change_joined_generation, -EPROTO },
	{ repeat_generation, -EINVAL },
	{ skip_generation, -EPROTO },
	{ change_uuid, -EPROTO },
	{ replace_local_incarnation, -EPROTO },
	{ change_local_nodeid, -EPROTO },
	{ change_peer_nodeid, -EPROTO },
	{ omit_departure, -EPROTO },
	{ list_member_as_departed, -EPROTO },
	{ list_non_member_as_departed, -EPROTO },
	{ change_departed_incarnation, -EPROTO },
	{ list_departure_twice, -EINVAL },
	{ set_invalid_leave_reason, -EINVAL },
	{ set_too_many_departed, -EINVAL },
	{ list_absent_node_as_departed, -EPROTO },
};

static void invalid_views_are_rejected_test(struct kunit *test)
{
	struct draft draft;
	const char *reason;
	unsigned int i;

	for (i = 0; i < ARRAY_SIZE(bad); i++) {
		init_valid_view_draft(&draft);
		bad[i].corrupt(&draft);
		reason = NULL;
		KUNIT_EXPECT_EQ_MSG(test, bad[i].err,
				    vcs_view_check_update(old, &draft.update, LOCAL,
							  &reason),
				    "%ps: %s", bad[i].corrupt, reason);
		KUNIT_EXPECT_NOT_NULL(test, reason);
	}
}

/* Publishing the previous view again is refused as stale. */
static void repeated_generation_is_stale_test(struct kunit *test)
{
	struct vcs_view_update update = {
		.generation = 7,
		.members = old_members,
		.nr_members = ARRAY_SIZE(old_members),
	};
	const char *reason;

	KUNIT_EXPECT_EQ(test, -ESTALE, vcs_view_check_update(old, &update, LOCAL,
							     &reason));
}

static void large_nodeid_fails_only_the_first_view_test(struct kunit *test)
{
	const char *reason;
	struct draft draft;

	init_valid_view_draft(&draft);
	draft.members[2].nodeid = 1U << 31;
	KUNIT_EXPECT_EQ(test, 0, vcs_view_check_update(old, &draft.update, LOCAL, &reason));
	KUNIT_ASSERT_EQ(test, -EINVAL, vcs_view_check_update(NULL, &draft.update, LOCAL, &reason));
	KUNIT_EXPECT_STREQ(test, reason, "a node ID is above 2147483647");
}

/* The node IDs have gaps before, between and after the members. */
static void member_lookup_handles_sparse_nodeids_test(struct kunit *test)
{
	static const u32 nodeids[] = { 3, 4, 7, 8, 9, 200, U32_MAX };
	struct vcs_view *view = vcs_view_alloc(ARRAY_SIZE(nodeids));
	u32 i;

	KUNIT_ASSERT_NOT_NULL(test, view);
	KUNIT_EXPECT_NULL(test, vcs_view_member(view, 3));
	for (i = 0; i < ARRAY_SIZE(nodeids); i++)
		view->members[i].nodeid = nodeids[i];
	view->nr_members = ARRAY_SIZE(nodeids);
	for (i = 0; i < ARRAY_SIZE(nodeids); i++)
		KUNIT_EXPECT_PTR_EQ(test, vcs_view_member(view, nodeids[i]),
				    &view->members[i]);
	for (i = 0; i < 300; i++)
		if (i < 3 || i == 5 || i == 6 || (i > 9 && i != 200))
			KUNIT_EXPECT_NULL_MSG(test, vcs_view_member(view, i),
					      "nodeid %u", i);
	KUNIT_EXPECT_NULL(test, vcs_view_member(view, U32_MAX - 1));
	vcs_view_put(view);
}

static struct kunit_case cases[] = {
	KUNIT_CASE(member_lookup_handles_sparse_nodeids_test),
	KUNIT_CASE(valid_view_is_accepted_test),
	KUNIT_CASE(first_view_is_validated_on_its_own_test),
	KUNIT_CASE(large_nodeid_fails_only_the_first_view_test),
	KUNIT_CASE(invalid_views_are_rejected_test),
	KUNIT_CASE(repeated_generation_is_stale_test),
	{}
};

VCS_TEST_SUITE(view, cases, .init = test_init, .exit = test_exit);
