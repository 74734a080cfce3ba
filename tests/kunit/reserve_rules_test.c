// SPDX-License-Identifier: GPL-2.0-only
/* The pure files of vcs_reserve: whose a key is, and when a cut is proved. */
#include "reserve_plugin/preempt.h"
#include "suite.h"

static u64 key_of(const char *cluster, u32 nodeid, u8 machine, u64 incarnation, u32 nr_disks)
{
	const struct reserve_key_fields owner = {
		.cluster = cluster, .machine_id = &machine, .machine_id_len = 1,
		.incarnation = incarnation, .nodeid = nodeid, .nr_disks = nr_disks,
	};

	return reserve_key_make(&owner);
}

/* Keys stay on the disks through an upgrade. */
static void layout_test(struct kunit *test)
{
	const struct reserve_key_fields owner = {
		.cluster = "alpha", .machine_id = (const u8 *)"m", .machine_id_len = 1,
		.incarnation = 0xabcdef, .nodeid = 3, .nr_disks = 2, .has_watchdog = true,
	};

	KUNIT_EXPECT_EQ(test, reserve_key_make(&owner), 0x3020000382774defULL);
}

static void kin_test(struct kunit *test)
{
	u64 own = key_of("alpha", 1, 1, 5, 2);

	KUNIT_EXPECT_EQ(test, reserve_key_classify(own, own), RESERVE_ORIGIN_SELF);
	KUNIT_EXPECT_EQ(test, reserve_key_classify(own, key_of("alpha", 1, 1, 6, 3)),
			RESERVE_ORIGIN_STALE);
	KUNIT_EXPECT_EQ(test, reserve_key_classify(own, key_of("alpha", 1, 2, 5, 2)),
			RESERVE_ORIGIN_DUPLICATE);
	KUNIT_EXPECT_EQ(test, reserve_key_classify(own, key_of("alpha", 2, 1, 5, 2)),
			RESERVE_ORIGIN_PEER);
	KUNIT_EXPECT_EQ(test, reserve_key_classify(own, key_of("beta", 1, 1, 5, 2)),
			RESERVE_ORIGIN_FOREIGN);
	KUNIT_EXPECT_EQ(test, reserve_key_classify(own, 0xa1), RESERVE_ORIGIN_FOREIGN);
}

static void find_test(struct kunit *test)
{
	struct reserve_keys *keys = test_alloc(test, sizeof(*keys));
	u64 own = key_of("alpha", 1, 1, 5, 1);

	keys->keys[keys->nr++] = key_of("beta", 3, 3, 7, 1);
	keys->keys[keys->nr++] = key_of("alpha", 2, 2, 7, 1);
	keys->keys[keys->nr++] = key_of("alpha", 3, 3, 6, 1);
	KUNIT_EXPECT_EQ(test, reserve_keys_find(keys, own, 3, 7), 0);
	KUNIT_EXPECT_EQ(test, reserve_keys_find(keys, own, 3, 6), keys->keys[2]);
	KUNIT_EXPECT_EQ(test, reserve_keys_find(keys, own, 3, 0), keys->keys[2]);
	KUNIT_EXPECT_EQ(test, reserve_keys_find(keys, own, 4, 0), 0);
	keys->keys[keys->nr++] = key_of("alpha", 3, 3, 7, 1);
	KUNIT_EXPECT_EQ(test, reserve_keys_find(keys, own, 3, 0), RESERVE_KEY_MULTIPLE);
}

static struct reserve_preempt *cut_of(struct kunit *test, u32 nr_disks)
{
	struct reserve_preempt *cut = test_alloc(test, sizeof(*cut));

	cut->nr_disks = nr_disks;
	return cut;
}

static void preempt(struct kunit *test, struct reserve_preempt *cut, u32 disk, u64 key)
{
	KUNIT_EXPECT_TRUE(test, reserve_preempt_keys_read(cut, disk, key));
	/* Another path has read the keys meanwhile. */
	KUNIT_EXPECT_FALSE(test, reserve_preempt_keys_read(cut, disk, 0));
	reserve_preempt_cmd_done(cut, disk, true);
	KUNIT_EXPECT_FALSE(test, reserve_preempt_is_done(cut));
	KUNIT_EXPECT_TRUE(test, reserve_preempt_needs_read(cut, disk));
	KUNIT_EXPECT_FALSE(test, reserve_preempt_keys_read(cut, disk, 0));
}

/* R3, R4. The node has not the first disk of this one, and one more does not answer. */
static void order_test(struct kunit *test)
{
	struct reserve_preempt *cut = cut_of(test, 4);
	u64 key = key_of("alpha", 3, 3, 7, 2);

	KUNIT_EXPECT_FALSE(test, reserve_preempt_keys_read(cut, 0, 0));
	KUNIT_EXPECT_FALSE(test, reserve_preempt_keys_read(cut, 1, key));
	KUNIT_EXPECT_FALSE(test, reserve_preempt_keys_read(cut, 2, key));
	KUNIT_EXPECT_FALSE(test, reserve_preempt_needs_read(cut, 2));
	preempt(test, cut, 1, key);
	KUNIT_EXPECT_FALSE(test, reserve_preempt_is_done(cut));
	/* What was proved counts in the next attempt. */
	reserve_preempt_restart(cut);
	KUNIT_EXPECT_FALSE(test, reserve_preempt_keys_read(cut, 2, key));
	KUNIT_EXPECT_FALSE(test, reserve_preempt_keys_read(cut, 1, 0));
	preempt(test, cut, 2, key);
	KUNIT_EXPECT_TRUE(test, reserve_preempt_is_done(cut));
}

static void too_few_test(struct kunit *test)
{
	struct reserve_preempt *cut = cut_of(test, 2);

	KUNIT_EXPECT_FALSE(test, reserve_preempt_keys_read(cut, 0, key_of("alpha", 3, 3, 7, 2)));
	KUNIT_EXPECT_FALSE(test, reserve_preempt_has_failed(cut));
	KUNIT_EXPECT_FALSE(test, reserve_preempt_keys_read(cut, 1, key_of("alpha", 3, 3, 8, 2)));
	KUNIT_EXPECT_TRUE(test, reserve_preempt_has_failed(cut));
	KUNIT_EXPECT_FALSE(test, reserve_preempt_is_done(cut));
}

/* The node had the first disk in an earlier life, and writes to the second one now. */
static void stale_key_test(struct kunit *test)
{
	struct reserve_preempt *cut = cut_of(test, 2);

	cut->any_incarnation = true;
	KUNIT_EXPECT_FALSE(test, reserve_preempt_keys_read(cut, 0, key_of("alpha", 3, 3, 7, 1)));
	KUNIT_EXPECT_FALSE(test, reserve_preempt_keys_read(cut, 1, key_of("alpha", 3, 3, 8, 1)));
	KUNIT_EXPECT_TRUE(test, reserve_preempt_has_failed(cut));
}

/* R2 */
static void lost_answer_test(struct kunit *test)
{
	struct reserve_preempt *cut = cut_of(test, 1);

	/* The abort of another key proves nothing about this one. */
	KUNIT_EXPECT_TRUE(test, reserve_preempt_keys_read(cut, 0, key_of("alpha", 3, 3, 6, 1)));
	reserve_preempt_cmd_done(cut, 0, true);
	KUNIT_EXPECT_TRUE(test, reserve_preempt_keys_read(cut, 0, key_of("alpha", 3, 3, 7, 1)));
	reserve_preempt_cmd_done(cut, 0, false);
	KUNIT_EXPECT_FALSE(test, reserve_preempt_keys_read(cut, 0, 0));
	KUNIT_EXPECT_FALSE(test, reserve_preempt_is_done(cut));
	KUNIT_EXPECT_TRUE(test, reserve_preempt_has_failed(cut));
}

static void still_there_test(struct kunit *test)
{
	struct reserve_preempt *cut = cut_of(test, 1);
	u64 key = key_of("alpha", 3, 3, 7, 1);

	KUNIT_EXPECT_TRUE(test, reserve_preempt_keys_read(cut, 0, key));
	reserve_preempt_cmd_done(cut, 0, true);
	preempt(test, cut, 0, key);
	KUNIT_EXPECT_TRUE(test, reserve_preempt_is_done(cut));
}

static struct kunit_case cases[] = {
	KUNIT_CASE(layout_test),
	KUNIT_CASE(kin_test),
	KUNIT_CASE(find_test),
	KUNIT_CASE(order_test),
	KUNIT_CASE(too_few_test),
	KUNIT_CASE(stale_key_test),
	KUNIT_CASE(lost_answer_test),
	KUNIT_CASE(still_there_test),
	{}
};

VCS_TEST_SUITE(reserve_rules, cases);
