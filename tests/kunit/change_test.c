// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests the membership change passed to a listener's start(), and the underlying group state.
 */
#include <linux/mm.h>
#include <linux/slab.h>

#include "vcs/listener/change.h"
#include "vcs/listener/group.h"
#include "suite.h"

#define NODES 4

/* @incarnations has one entry for each of nodes 1 to 4; 0 means that the node is absent. */
static struct vcs_view *make_view(struct kunit *test, u64 generation, const u8 *incarnations)
{
	struct vcs_view *view;
	u32 i;

	view = test_alloc(test, struct_size(view, members, NODES));
	view->generation = generation;
	view->local_nodeid = 1;
	for (i = 0; i < NODES; i++)
		if (incarnations[i])
			view->members[view->nr_members++] = (struct vcs_member) {
				.nodeid = i + 1,
				.incarnation = incarnations[i],
			};
	return view;
}

/*
 * In @expected, "+2.1" means that incarnation 1 of node 2 joined; "-" marks a member that left, and
 * "!" one that failed.
 */
static void expect_change(struct kunit *test, const struct vcs_change *change, const char *expected)
{
	char text[96] = "";
	int len = 0;
	u32 i;

	for (i = 0; i < change->nr_members; i++)
		if (change->members[i].joined)
			len += scnprintf(text + len, sizeof(text) - len, "+%u.%llu ",
					 change->members[i].nodeid,
					 change->members[i].incarnation);
	for (i = 0; i < change->nr_left; i++)
		len += scnprintf(text + len, sizeof(text) - len, "-%u.%llu ",
				 change->left[i].nodeid,
				 change->left[i].incarnation);
	for (i = 0; i < change->nr_failed; i++)
		len += scnprintf(text + len, sizeof(text) - len, "!%u.%llu ",
				 change->failed[i].nodeid,
				 change->failed[i].incarnation);
	KUNIT_EXPECT_STREQ(test, text, expected);
	KUNIT_EXPECT_EQ(test, change->local->nodeid, 1);
}

/* Members of the view that are not in the group are omitted from the change. */
static void change_lists_only_group_members_test(struct kunit *test)
{
	struct vcs_view *view = make_view(test, 5, (const u8[]){ 7, 2, 3, 4 });
	struct vcs_hostnames *hostnames = test_alloc(test, sizeof(*hostnames));
	struct vcs_change_buf *buf = test_alloc(test, sizeof(*buf));
	struct vcs_group *group;

	group = test_alloc(test, sizeof(*group));
	group->recovery_seq = 9;
	group->finished_seq = 8;
	group->slots[0] = (struct vcs_slot) { 3, 3, .state = VCS_SLOT_MEMBER,
						.is_new = true };
	group->slots[1] = (struct vcs_slot) { 7, 1, .state = VCS_SLOT_MEMBER };
	group->slots[3] = (struct vcs_slot) { 4, 4, .state = VCS_SLOT_JOINING };
	group->slots[4] = (struct vcs_slot) { 1, 2, .state = VCS_SLOT_FAILED };
	group->slots[5] = (struct vcs_slot) { 1, 4, .state = VCS_SLOT_LEFT };
	group->slots[6] = (struct vcs_slot) { 2, 2,
						.state = VCS_SLOT_WITHDRAWN };
	vcs_build_membership_change(buf, group, view, hostnames);
	expect_change(test, &buf->change, "+3.3 -4.1 !2.1 !2.2 ");
	KUNIT_EXPECT_FALSE(test, buf->change.failed[0].withdrawn);
	KUNIT_EXPECT_TRUE(test, buf->change.failed[1].withdrawn);
	KUNIT_EXPECT_EQ(test, buf->change.nr_members, 2);
	KUNIT_EXPECT_EQ(test, buf->change.members[1].nodeid, 3);
	KUNIT_EXPECT_EQ(test, buf->change.id.seq, 9);
	KUNIT_EXPECT_FALSE(test, buf->change.first);
	group->finished_seq = 0;
	vcs_build_membership_change(buf, group, view, hostnames);
	KUNIT_EXPECT_TRUE(test, buf->change.first);
}

static void full_hostname_table_drops_oldest_test(struct kunit *test)
{
	struct vcs_hostnames *hostnames = test_alloc(test, sizeof(*hostnames));
	u32 nodeid;

	for (nodeid = 1; nodeid <= VCS_GROUP_SLOTS + 1; nodeid++) {
		vcs_hostname_store(hostnames, nodeid, "old");
		vcs_hostname_store(hostnames, nodeid, "new");
	}
	KUNIT_EXPECT_STREQ(test, vcs_hostname_lookup(hostnames, 1), "");
	KUNIT_EXPECT_STREQ(test, vcs_hostname_lookup(hostnames, 2), "new");
	KUNIT_EXPECT_STREQ(test, vcs_hostname_lookup(hostnames, VCS_GROUP_SLOTS + 1), "new");
}

/*
 * User-space clients cannot use up the groups that are reserved for kernel listeners. This holds
 * even for clients on two nodes, each of which stays within the per-node limit on groups.
 */
static void user_space_cannot_use_up_all_groups_test(struct kunit *test)
{
	struct vcs_groups *groups = kvzalloc(sizeof(*groups), GFP_KERNEL);
	char name[16];
	u32 i;

	KUNIT_ASSERT_NOT_NULL(test, groups);
	for (i = 0; i < VCS_GROUPS_MAX; i++) {
		scnprintf(name, sizeof(name), "n%u", i);
		vcs_groups_join(groups, name, VCS_LEVEL_USER, false, 0, 1 + i % 2, 1, i);
	}
	KUNIT_EXPECT_EQ(test, 0, vcs_groups_join(groups, "dlm", VCS_LEVEL_LOCK, true, 0, 3, 1, 1));
	kvfree(groups);
}

/*
 * A member must report "stopped" before "done" (safety.rst, S1). Reports are accepted only from the
 * member's current incarnation, and only for the current recovery.
 */
static void stale_recovery_progress_is_rejected_test(struct kunit *test)
{
	struct vcs_groups *all = kvzalloc(sizeof(*all), GFP_KERNEL);
	struct vcs_group *group;

	KUNIT_ASSERT_NOT_NULL(test, all);
	group = all->groups;
	group->name[0] = 'a';
	group->recovery_seq = 9;
	group->slots[0] = (struct vcs_slot) { 10, 1, 1, VCS_SLOT_MEMBER, VCS_STEP_STOPPED };
	group->slots[1] = (struct vcs_slot) { 20, 2, 1, VCS_SLOT_MEMBER, VCS_STEP_NONE };
	KUNIT_EXPECT_EQ(test, -ESTALE,
			vcs_groups_apply_recovery_step(all, 8, 2, 20, VCS_STEP_STOPPED));
	KUNIT_EXPECT_EQ(test, -ENOENT,
			vcs_groups_apply_recovery_step(all, 9, 2, 21, VCS_STEP_STOPPED));
	KUNIT_EXPECT_EQ(test, -EPROTO,
			vcs_groups_apply_recovery_step(all, 9, 1, 10, VCS_STEP_DONE));
	KUNIT_EXPECT_EQ(test, -ESTALE, vcs_group_count_delivered_msg(group, 8));
	KUNIT_EXPECT_EQ(test, -ENOENT, vcs_groups_leave(all, 2, 20, 2, VCS_SLOT_LEFT));
	KUNIT_EXPECT_EQ(test, -EINVAL, vcs_groups_join(all, "a", group->level, true, 0, 3, 30, 1));
	KUNIT_EXPECT_EQ(test, VCS_STEP_NONE,
			vcs_member_unreported_recovery_step(VCS_PHASE_STOPPING, 7, group,
							    &group->slots[1]));
	KUNIT_EXPECT_EQ(test, VCS_STEP_NONE,
			vcs_member_unreported_recovery_step(VCS_PHASE_DONE, 8, group,
							    &group->slots[0]));
	kvfree(all);
}

static struct kunit_case cases[] = {
	KUNIT_CASE(user_space_cannot_use_up_all_groups_test),
	KUNIT_CASE(stale_recovery_progress_is_rejected_test),
	KUNIT_CASE(change_lists_only_group_members_test),
	KUNIT_CASE(full_hostname_table_drops_oldest_test),
	{}
};

VCS_TEST_SUITE(change, cases);
