// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests the ring buffer of the cluster log: gapless sequence numbers, and which entries it keeps.
 */
#include "vcs/core/cluster.h"
#include "suite.h"

static int log_init(struct kunit *test)
{
	struct vcs_cluster *cluster;

	cluster = test_alloc(test, sizeof(*cluster));
	test->priv = cluster;
	return vcs_log_setup(cluster);
}

static void log_exit(struct kunit *test)
{
	vcs_log_destroy(test->priv);
}

static void add_entries(struct vcs_cluster *cluster, u32 nr)
{
	struct vcs_log_entry entry = {};

	for (; nr; nr--) {
		entry.nodeid++;
		vcs_log_add(cluster, &entry);
	}
}

struct read_case {
	u32 added;
	u64 seq;
	u64 found;	/* expected sequence number, or 0 for no entry */
};

static const struct read_case read_cases[] = {
	{ 0, 0, 0 },
	{ 0, 1, 0 },
	{ 1, 0, 1 },
	{ 1, 1, 1 },
	{ 1, 2, 0 },
	{ 3, 2, 2 },
	{ VCS_LOG_ENTRIES, 0, 1 },
	{ VCS_LOG_ENTRIES, VCS_LOG_ENTRIES, VCS_LOG_ENTRIES },
	{ VCS_LOG_ENTRIES, VCS_LOG_ENTRIES + 1, 0 },
	{ VCS_LOG_ENTRIES + 1, 1, 2 },
	{ VCS_LOG_ENTRIES + 1, 2, 2 },
	{ VCS_LOG_ENTRIES * 3 + 5, 0, VCS_LOG_ENTRIES * 2 + 6 },
	{ VCS_LOG_ENTRIES * 3 + 5, U64_MAX, 0 },
	{ VCS_LOG_ENTRIES * 3 + 5, U64_MAX - VCS_LOG_ENTRIES, 0 },
};

static void read_returns_first_entry_at_or_after_seq_test(struct kunit *test)
{
	struct vcs_cluster *cluster = test->priv;
	const struct read_case *c;
	struct vcs_log_entry entry;
	bool found;

	for (c = read_cases; c < read_cases + ARRAY_SIZE(read_cases); c++) {
		cluster->log->next = 1;
		memset(cluster->log->nr, 0, sizeof(cluster->log->nr));
		add_entries(cluster, c->added);
		found = vcs_log_read(cluster, c->seq, &entry);
		KUNIT_EXPECT_EQ_MSG(test, found, !!c->found,
				    "%u entries added, read from seq %llu", c->added, c->seq);
		if (!found || !c->found)
			continue;
		KUNIT_EXPECT_EQ_MSG(test, entry.seq, c->found,
				    "%u entries added, read from seq %llu", c->added, c->seq);
		KUNIT_EXPECT_EQ(test, entry.nodeid, (u32)c->found);
	}
}

static void read_after_wrap_has_no_gaps_test(struct kunit *test)
{
	struct vcs_cluster *cluster = test->priv;
	struct vcs_log_entry entry;
	u64 seq = 0;
	u32 nr = 0;

	add_entries(cluster, VCS_LOG_ENTRIES + 100);
	while (vcs_log_read(cluster, seq, &entry)) {
		if (seq)
			KUNIT_EXPECT_EQ(test, entry.seq, seq);
		seq = entry.seq + 1;
		nr++;
	}
	KUNIT_EXPECT_EQ(test, nr, VCS_LOG_ENTRIES);
	KUNIT_EXPECT_EQ(test, seq, VCS_LOG_ENTRIES + 101);
}

/* A flood of repeated log entries must not overwrite the reason why a node was fenced. */
static void flood_does_not_overwrite_other_categories_test(struct kunit *test)
{
	static const enum vcs_log_code repeating[] = {
		VCS_LOG_REFUSED, VCS_LOG_FENCE_CLAIM, VCS_LOG_FENCE_ATTEMPT,
		VCS_LOG_FENCE_FAILURE, VCS_LOG_FENCE_RESULT, VCS_LOG_JOIN, VCS_LOG_STATE,
		VCS_LOG_PROVIDER,
	};
	struct vcs_log_entry fenced = { .code = VCS_LOG_FENCE_REQUEST };
	struct vcs_cluster *cluster = test->priv;
	struct vcs_log_entry entry = {};
	u64 seq = 0;
	u32 i;

	vcs_log_add(cluster, &fenced);
	for (i = 0; i < VCS_LOG_ENTRIES * ARRAY_SIZE(repeating); i++) {
		entry.code = repeating[i % ARRAY_SIZE(repeating)];
		vcs_log_add(cluster, &entry);
	}
	KUNIT_ASSERT_TRUE(test, vcs_log_read(cluster, 0, &entry));
	KUNIT_EXPECT_EQ(test, entry.seq, 1);
	KUNIT_EXPECT_EQ(test, entry.code, (u32)VCS_LOG_FENCE_REQUEST);
	for (i = 0; vcs_log_read(cluster, seq, &entry); i++) {
		KUNIT_EXPECT_GE(test, entry.seq, seq);
		seq = entry.seq + 1;
	}
	KUNIT_EXPECT_EQ(test, i, 1 + 4 * VCS_LOG_ENTRIES);
	KUNIT_EXPECT_EQ(test, seq, 2 + VCS_LOG_ENTRIES * ARRAY_SIZE(repeating));
}

static u32 add_and_get_count(struct kunit *test, enum vcs_log_code code, const char *text,
			     u64 minute)
{
	struct vcs_log_entry entry = {
		.code = code,
		.nodeid = 3,
		.time_ns = minute * 60 * NSEC_PER_SEC,
	};

	strscpy(entry.text, text, sizeof(entry.text));
	vcs_log_add(test->priv, &entry);
	return entry.count;
}

/* Repeated entries are counted, so that the kernel log can omit most repetitions. */
static void repeated_entries_are_counted_test(struct kunit *test)
{
	const enum vcs_log_code fence = VCS_LOG_FENCE_ATTEMPT;

	KUNIT_EXPECT_EQ(test, 1, add_and_get_count(test, fence, "no route", 20));
	KUNIT_EXPECT_EQ(test, 1, add_and_get_count(test, fence, "timed out", 20));
	KUNIT_EXPECT_EQ(test, 2, add_and_get_count(test, fence, "no route", 21));
	KUNIT_EXPECT_EQ(test, 3, add_and_get_count(test, fence, "no route", 30));
	KUNIT_EXPECT_EQ(test, 1, add_and_get_count(test, VCS_LOG_REFUSED, "no route", 30));
	/*
	 * The repeat count restarts after a long gap between entries, and after the clock was set
	 * back.
	 */
	KUNIT_EXPECT_EQ(test, 1, add_and_get_count(test, fence, "no route", 40));
	KUNIT_EXPECT_EQ(test, 1, add_and_get_count(test, fence, "no route", 1));
	/* Membership changes are never treated as repetitions. */
	KUNIT_EXPECT_EQ(test, 1, add_and_get_count(test, VCS_LOG_MEMBER_FAILED, "gone", 20));
	KUNIT_EXPECT_EQ(test, 1, add_and_get_count(test, VCS_LOG_MEMBER_FAILED, "gone", 20));
}

static struct kunit_case cases[] = {
	KUNIT_CASE(flood_does_not_overwrite_other_categories_test),
	KUNIT_CASE(repeated_entries_are_counted_test),
	KUNIT_CASE(read_returns_first_entry_at_or_after_seq_test),
	KUNIT_CASE(read_after_wrap_has_no_gaps_test),
	{}
};

VCS_TEST_SUITE(log_ring, cases, .init = log_init, .exit = log_exit);
