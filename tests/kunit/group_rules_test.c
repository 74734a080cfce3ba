// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests the rules of group recovery (safety.rst, S1, S2 and S4) with several failures at once. Each
 * case tries all orders or subsets, because a rule must hold for every slot, not just the last.
 */
#include <linux/mm.h>
#include <linux/slab.h>

#include "vcs/listener/group.h"
#include "suite.h"

#define NODES		4
#define INCARNATION	10
#define ALL_NODES	(BIT(NODES + 1) - BIT(1))

/* Sets of nodes are masks of BIT(nodeid). */
static u32 next_in_set(u32 nodeid, u32 set)
{
	while (++nodeid <= NODES)
		if (set & BIT(nodeid))
			return nodeid;
	return 0;
}

#define for_each_in_set(nodeid, set) \
	for ((nodeid) = next_in_set(0, set); (nodeid); (nodeid) = next_in_set(nodeid, set))

static struct vcs_groups *groups;
static struct vcs_group *group;
static struct vcs_fence_list *fences;

static void report_step(struct kunit *test, u32 nodes, enum vcs_slot_step step)
{
	u32 nodeid;

	for_each_in_set(nodeid, nodes)
		KUNIT_EXPECT_EQ(test, 0,
				vcs_groups_apply_recovery_step(groups, group->recovery_seq, nodeid,
							       INCARNATION, step));
}

/* Create a group whose @members have stopped for a recovery. The other nodes are joining. */
static void reset_group(u32 members, bool is_new, bool storage_fence_ok)
{
	u32 nodeid;

	memset(group, 0, sizeof(*group));
	group->name[0] = 'a';
	group->storage_fence_ok = storage_fence_ok;
	group->finished_seq = is_new ? 0 : 1;
	group->recovery_seq = 2;
	groups->last_seq = 2;
	for_each_in_set(nodeid, ALL_NODES)
		group->slots[nodeid - 1] = (struct vcs_slot) {
			.nodeid = nodeid,
			.incarnation = INCARNATION,
			.state = members & BIT(nodeid) ? VCS_SLOT_MEMBER : VCS_SLOT_JOINING,
			.step = VCS_STEP_STOPPED,
			.joined_seq = 1,
		};
	fences->nr = 0;
	fences->overflow = false;
}

static void add_fences(u32 nodes)
{
	u32 nodeid;

	for_each_in_set(nodeid, nodes)
		vcs_fence_list_add(fences, nodeid, INCARNATION, 1, "failed");
}

static void fail_nodes(u32 failed)
{
	struct vcs_member members[NODES];
	u32 nodeid, nr = 0;

	for_each_in_set(nodeid, ~failed)
		members[nr++] = (struct vcs_member){ .nodeid = nodeid, .incarnation = INCARNATION };
	vcs_groups_apply_view(groups, 2, members, nr, NULL, 0);
	add_fences(failed);
}

static enum vcs_wait_cond wait_reason(void)
{
	const char *lower;
	u32 nodeid;

	return vcs_group_get_wait_reason(groups, group, fences, &nodeid, &lower);
}

/* Node 1 is a member and survives. Any other node may be a member or a joiner, and may fail. */
static void any_failed_member_restarts_recovery_test(struct kunit *test)
{
	for (u32 members = BIT(1); members <= ALL_NODES; members += BIT(2)) {
		for (u32 failed = 0; failed <= ALL_NODES; failed += BIT(2)) {
			reset_group(members, false, false);
			fail_nodes(failed);
			KUNIT_EXPECT_EQ_MSG(test, wait_reason(),
					    members & failed ? VCS_WAIT_STOP : VCS_WAIT_NONE,
					    "members %#x, failed %#x", members, failed);
		}
	}
}

static void recovery_finishes_when_the_last_member_is_done_test(struct kunit *test)
{
	u32 last;

	for_each_in_set(last, ALL_NODES) {
		reset_group(ALL_NODES, false, false);
		report_step(test, ALL_NODES & ~BIT(last), VCS_STEP_DONE);
		KUNIT_EXPECT_FALSE(test, vcs_group_is_running(group));
		report_step(test, BIT(last), VCS_STEP_DONE);
		KUNIT_EXPECT_TRUE(test, vcs_group_is_running(group));
	}
}

static void expect_wait_until_fenced(struct kunit *test, u32 nodes, u32 last)
{
	u32 nodeid;

	for_each_in_set(nodeid, nodes & ~BIT(last))
		vcs_fence_list_mark_fenced(fences, nodeid, INCARNATION, "test");
	KUNIT_EXPECT_EQ(test, wait_reason(), VCS_WAIT_FENCE);
	vcs_fence_list_set_storage_fenced(fences, last, INCARNATION, 1, "test");
	KUNIT_EXPECT_EQ(test, wait_reason(),
			group->storage_fence_ok ? VCS_WAIT_NONE : VCS_WAIT_FENCE);
	KUNIT_EXPECT_EQ(test, vcs_groups_need_power_off(groups, last, INCARNATION),
			!group->storage_fence_ok);
	vcs_fence_list_mark_fenced(fences, last, INCARNATION, "test");
	KUNIT_EXPECT_EQ(test, wait_reason(), VCS_WAIT_NONE);
}

static void start_waits_for_every_failed_member_test(struct kunit *test)
{
	const u32 failed = ALL_NODES & ~BIT(1);
	u32 last;

	for (u32 storage_fence_ok = 0; storage_fence_ok < 2; storage_fence_ok++) {
		for_each_in_set(last, failed) {
			reset_group(ALL_NODES, false, storage_fence_ok);
			fail_nodes(failed);
			report_step(test, BIT(1), VCS_STEP_STOPPED);
			expect_wait_until_fenced(test, failed, last);
		}
	}
}

static void new_group_waits_for_every_pending_fence_test(struct kunit *test)
{
	const u32 failed = ALL_NODES & ~BIT(1);
	u32 last;

	for (u32 storage_fence_ok = 0; storage_fence_ok < 2; storage_fence_ok++) {
		for_each_in_set(last, failed) {
			reset_group(BIT(1), true, storage_fence_ok);
			add_fences(failed);
			expect_wait_until_fenced(test, failed, last);
		}
	}
	fences->overflow = true;
	KUNIT_EXPECT_EQ(test, wait_reason(), VCS_WAIT_FENCE);
}

/* Node 2 is back with a new incarnation, node 3 has left, and a later node 4 has left. */
static void only_its_own_clean_leave_spares_a_member_the_fence_test(struct kunit *test)
{
	static const struct vcs_member members[] = {
		{ .nodeid = 1, .incarnation = INCARNATION },
		{ .nodeid = 2, .incarnation = INCARNATION + 1 },
	};
	static const struct vcs_departed departed[] = {
		{ .nodeid = 2, .incarnation = INCARNATION, .reason = VCS_LEAVE_REMOVED },
		{ .nodeid = 3, .incarnation = INCARNATION, .reason = VCS_LEAVE_CLEAN },
		{ .nodeid = 4, .incarnation = INCARNATION + 1, .reason = VCS_LEAVE_CLEAN },
	};

	reset_group(ALL_NODES, false, false);
	vcs_groups_apply_view(groups, 2, members, ARRAY_SIZE(members), departed,
			      ARRAY_SIZE(departed));
	KUNIT_EXPECT_EQ(test, group->slots[1].state, VCS_SLOT_FAILED);
	KUNIT_EXPECT_EQ(test, group->slots[2].state, VCS_SLOT_LEFT);
	KUNIT_EXPECT_EQ(test, group->slots[3].state, VCS_SLOT_FAILED);
}

static void storage_fence_removes_a_member_only_where_it_suffices_test(struct kunit *test)
{
	for (u32 storage_fence_ok = 0; storage_fence_ok < 2; storage_fence_ok++) {
		reset_group(ALL_NODES, false, storage_fence_ok);
		vcs_groups_remove_fenced_node(groups, 2, INCARNATION, true);
		KUNIT_EXPECT_EQ(test, group->slots[1].state,
				storage_fence_ok ? VCS_SLOT_FAILED : VCS_SLOT_MEMBER);
	}
}

static void storage_fence_does_not_cover_a_later_incarnation_test(struct kunit *test)
{
	add_fences(BIT(2));
	vcs_fence_list_add(fences, 2, INCARNATION + 1, 2, "failed");
	vcs_fence_list_set_storage_fenced(fences, 2, INCARNATION, 1, "test");
	KUNIT_EXPECT_TRUE(test, vcs_fence_list_node_is_fenced(fences, 2, INCARNATION, true));
	KUNIT_EXPECT_FALSE(test, vcs_fence_list_node_is_fenced(fences, 2, INCARNATION + 1, true));
}

static int group_rules_init(struct kunit *test)
{
	fences = test_alloc(test, sizeof(*fences));
	fences->entries = test_alloc(test, NODES * sizeof(*fences->entries));
	fences->capacity = NODES;
	fences->view = test_alloc(test, sizeof(*fences->view));
	groups = kvzalloc(sizeof(*groups), GFP_KERNEL);
	if (!groups)
		return -ENOMEM;
	group = groups->groups;
	return 0;
}

static void group_rules_exit(struct kunit *test)
{
	kvfree(groups);
}

static struct kunit_case cases[] = {
	KUNIT_CASE(any_failed_member_restarts_recovery_test),
	KUNIT_CASE(recovery_finishes_when_the_last_member_is_done_test),
	KUNIT_CASE(start_waits_for_every_failed_member_test),
	KUNIT_CASE(new_group_waits_for_every_pending_fence_test),
	KUNIT_CASE(only_its_own_clean_leave_spares_a_member_the_fence_test),
	KUNIT_CASE(storage_fence_removes_a_member_only_where_it_suffices_test),
	KUNIT_CASE(storage_fence_does_not_cover_a_later_incarnation_test),
	{}
};

VCS_TEST_SUITE(group_rules, cases, .init = group_rules_init, .exit = group_rules_exit);
