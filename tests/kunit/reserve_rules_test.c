// SPDX-License-Identifier: GPL-2.0-only
/* Tests the I/O-free logic of vcs_reserve: the search for a key, and the preempt state machine. */
#include "reserve_plugin/preempt.h"
#include "suite.h"

enum { ALPHA = 1, BETA };

static u64 make_key(u64 cluster, u64 nodeid, u32 machine, u32 incarnation, u32 nr_disks)
{
	return cluster << 48 | nodeid << 32 | nr_disks << 24 | machine << 12 | incarnation;
}

static void find_node_key_matches_node_and_incarnation_test(struct kunit *test)
{
	const u64 keys[] = {
		make_key(BETA, 3, 3, 7, 1), make_key(ALPHA, 2, 2, 7, 1),
		make_key(ALPHA, 3, 3, 6, 1), make_key(ALPHA, 3, 3, 7, 1),
	};
	u64 own = make_key(ALPHA, 1, 1, 5, 1);

	KUNIT_EXPECT_EQ(test, reserve_find_node_key(keys, 3, own, 3, 7), 0);
	KUNIT_EXPECT_EQ(test, reserve_find_node_key(keys, 3, own, 3, 6), keys[2]);
	KUNIT_EXPECT_EQ(test, reserve_find_node_key(keys, 3, own, 3, 0), keys[2]);
	KUNIT_EXPECT_EQ(test, reserve_find_node_key(keys, 3, own, 4, 0), 0);
	KUNIT_EXPECT_EQ(test, reserve_find_node_key(keys, 4, own, 3, 0), RESERVE_KEY_MULTIPLE);
	/* The target's earlier key matches too: it still permits writes (reserve.rst, R3). */
	KUNIT_EXPECT_EQ(test, reserve_find_node_key(keys, 4, own, 3, 7), RESERVE_KEY_MULTIPLE);
}

static struct reserve_preempt *alloc_preempt(struct kunit *test, u32 nr_disks)
{
	struct reserve_preempt *op = test_alloc(test, sizeof(*op));

	for (u32 i = 0; i < nr_disks; i++)
		reserve_preempt_reset_disk(op, i, true);
	return op;
}

static void preempt_disk(struct kunit *test, struct reserve_preempt *op, u32 disk, u64 key)
{
	KUNIT_EXPECT_TRUE(test, reserve_preempt_advance_with_key(op, disk, key));
	/* A reply to READ KEYS that arrives on another path during the preempt is ignored. */
	KUNIT_EXPECT_FALSE(test, reserve_preempt_advance_with_key(op, disk, 0));
	reserve_preempt_cmd_done(op, disk, true);
	KUNIT_EXPECT_FALSE(test, reserve_preempt_is_done(op));
	KUNIT_EXPECT_TRUE(test, reserve_preempt_needs_read_keys(op, disk));
	KUNIT_EXPECT_FALSE(test, reserve_preempt_advance_with_key(op, disk, 0));
}

/*
 * The fence skips disk 0. The target's key must be preempted on disk 2 (op->first) before disk 1
 * (reserve.rst, R3 and R4).
 */
static void first_disk_is_preempted_before_others_test(struct kunit *test)
{
	struct reserve_preempt *op = alloc_preempt(test, 3);
	u64 key = make_key(ALPHA, 3, 3, 7, 2);

	reserve_preempt_reset_disk(op, 0, false);
	op->first = 2;
	KUNIT_EXPECT_FALSE(test, reserve_preempt_needs_read_keys(op, 0));
	KUNIT_EXPECT_FALSE(test, reserve_preempt_advance_with_key(op, 2, key));
	KUNIT_EXPECT_FALSE(test, reserve_preempt_advance_with_key(op, 1, key));
	KUNIT_EXPECT_FALSE(test, reserve_preempt_needs_read_keys(op, 1));
	preempt_disk(test, op, 2, key);
	KUNIT_EXPECT_FALSE(test, reserve_preempt_is_done(op));
	/* A successful PREEMPT AND ABORT remains valid in the next fence attempt. */
	reserve_preempt_reset_disk(op, 1, true);
	reserve_preempt_reset_disk(op, 2, true);
	KUNIT_EXPECT_FALSE(test, reserve_preempt_advance_with_key(op, 1, key));
	KUNIT_EXPECT_FALSE(test, reserve_preempt_advance_with_key(op, 2, 0));
	preempt_disk(test, op, 1, key);
	KUNIT_EXPECT_TRUE(test, reserve_preempt_is_done(op));
}

static void key_missing_from_one_disk_fails_fence_test(struct kunit *test)
{
	struct reserve_preempt *op = alloc_preempt(test, 2);

	KUNIT_EXPECT_FALSE(test,
			   reserve_preempt_advance_with_key(op, 0, make_key(ALPHA, 3, 3, 7, 2)));
	KUNIT_EXPECT_FALSE(test, reserve_preempt_has_failed(op));
	KUNIT_EXPECT_FALSE(test, reserve_preempt_advance_with_key(op, 1, 0));
	KUNIT_EXPECT_TRUE(test, reserve_preempt_has_failed(op));
	KUNIT_EXPECT_FALSE(test, reserve_preempt_is_done(op));
}

/*
 * The fence fails if the disks hold different keys of the target. Here, an earlier incarnation left
 * its key on the first disk, and the current incarnation uses the second disk.
 */
static void different_target_keys_fail_fence_test(struct kunit *test)
{
	struct reserve_preempt *op = alloc_preempt(test, 2);

	KUNIT_EXPECT_FALSE(test,
			   reserve_preempt_advance_with_key(op, 0, make_key(ALPHA, 3, 3, 7, 1)));
	KUNIT_EXPECT_FALSE(test,
			   reserve_preempt_advance_with_key(op, 1, make_key(ALPHA, 3, 3, 8, 1)));
	KUNIT_EXPECT_TRUE(test, reserve_preempt_has_failed(op));
}

/* A missing key does not prove that the target's writes were aborted (reserve.rst, R2). */
static void lost_preempt_reply_fails_fence_test(struct kunit *test)
{
	struct reserve_preempt *op = alloc_preempt(test, 1);

	/* A successful preempt of an earlier key proves nothing about the current key. */
	KUNIT_EXPECT_TRUE(test,
			  reserve_preempt_advance_with_key(op, 0, make_key(ALPHA, 3, 3, 6, 1)));
	reserve_preempt_cmd_done(op, 0, true);
	KUNIT_EXPECT_TRUE(test,
			  reserve_preempt_advance_with_key(op, 0, make_key(ALPHA, 3, 3, 7, 1)));
	reserve_preempt_cmd_done(op, 0, false);
	KUNIT_EXPECT_FALSE(test, reserve_preempt_advance_with_key(op, 0, 0));
	KUNIT_EXPECT_FALSE(test, reserve_preempt_is_done(op));
	KUNIT_EXPECT_TRUE(test, reserve_preempt_has_failed(op));
}

static void surviving_key_is_preempted_again_test(struct kunit *test)
{
	struct reserve_preempt *op = alloc_preempt(test, 1);
	u64 key = make_key(ALPHA, 3, 3, 7, 1);

	KUNIT_EXPECT_TRUE(test, reserve_preempt_advance_with_key(op, 0, key));
	reserve_preempt_cmd_done(op, 0, true);
	preempt_disk(test, op, 0, key);
	KUNIT_EXPECT_TRUE(test, reserve_preempt_is_done(op));
}

/*
 * A disk was removed between two fence attempts, and a new disk has taken its index. The new disk
 * needs a preempt of its own (reserve.rst, R2 and R3).
 */
static void replacement_disk_needs_own_preempt_test(struct kunit *test)
{
	struct reserve_preempt *op = alloc_preempt(test, 1);

	preempt_disk(test, op, 0, make_key(ALPHA, 3, 3, 7, 1));
	reserve_preempt_reset_disk(op, 0, false);
	KUNIT_EXPECT_FALSE(test, reserve_preempt_needs_read_keys(op, 0));
	reserve_preempt_reset_disk(op, 0, true);
	KUNIT_EXPECT_FALSE(test, reserve_preempt_advance_with_key(op, 0, 0));
	KUNIT_EXPECT_FALSE(test, reserve_preempt_is_done(op));
}

static struct kunit_case cases[] = {
	KUNIT_CASE(find_node_key_matches_node_and_incarnation_test),
	KUNIT_CASE(first_disk_is_preempted_before_others_test),
	KUNIT_CASE(key_missing_from_one_disk_fails_fence_test),
	KUNIT_CASE(different_target_keys_fail_fence_test),
	KUNIT_CASE(lost_preempt_reply_fails_fence_test),
	KUNIT_CASE(surviving_key_is_preempted_again_test),
	KUNIT_CASE(replacement_disk_needs_own_preempt_test),
	{}
};

VCS_TEST_SUITE(reserve_rules, cases);
