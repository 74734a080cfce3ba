// SPDX-License-Identifier: GPL-2.0-only
/* What can be asked about a cluster that is over, and for how long. */
#include "tests/kunit/fake.h"
#include "tests/kunit/nl.h"
#include "vcs/membership/leave.h"
#include "suite.h"

static struct nl nl;

/* The cluster that was shown last. */
static struct {
	u32 state;
	char reason[VCS_REASON_MAX + 1];
} shown;

static void see_cluster(struct nl *nl, void *data)
{
	shown.state = nla_get_u32(nl->attrs[VCS_A_STATE]);
	nla_strscpy(shown.reason, nl->attrs[VCS_A_REASON],
		    sizeof(shown.reason));
}

static int show(void)
{
	memset(&shown, 0, sizeof(shown));
	nl_begin(&nl, VCS_CMD_GET_CLUSTER, 0, FAKE_CLUSTER);
	return nl_call(&nl, see_cluster, NULL);
}

static struct vcs_cluster *next_member(struct kunit *test)
{
	fake.nr_members = 0;
	fake.nr_departed = 0;
	return fake_member(test, NULL);
}

static void evict(struct kunit *test, struct vcs_cluster *cluster)
{
	vcs_report_evicted(cluster, VCS_LEAVE_REMOVED, NULL);
	fake_end(test, cluster);
}

/* How many entries of the log that a dump shows have these words. */
static void count_words(struct nl *nl, void *data)
{
	const char **words = data;

	if (strstr(nla_data(nl->attrs[VCS_A_TEXT]), *words))
		words[1]++;
}

static long in_log(const char *name, const char *text)
{
	const char *words[2] = { text, NULL };

	nl_begin(&nl, VCS_CMD_GET_LOG, NLM_F_DUMP, name);
	if (nl_call(&nl, count_words, words))
		return -1;
	return (long)words[1];
}

static void evicted_test(struct kunit *test)
{
	struct vcs_cluster *cluster = next_member(test);

	KUNIT_EXPECT_EQ(test, 0, in_log(FAKE_CLUSTER, "evicted by the cluster"));
	evict(test, cluster);

	KUNIT_EXPECT_NULL(test, vcs_cluster_get(&init_net, FAKE_CLUSTER));
	KUNIT_EXPECT_EQ(test, 0, show());
	KUNIT_EXPECT_EQ(test, shown.state, VCS_CLUSTER_LEFT);
	KUNIT_EXPECT_STREQ(test, shown.reason,
			   "evicted by the cluster: removed: link failure or nodelist change");
	KUNIT_EXPECT_GT(test, in_log(FAKE_CLUSTER, "evicted by the cluster"), 0);

	/* It is only to be looked at. */
	nl_begin(&nl, VCS_CMD_LEAVE, 0, FAKE_CLUSTER);
	KUNIT_EXPECT_EQ(test, -ENOENT, nl_call(&nl, NULL, NULL));
}

/* Whatever comes after it, the reason is there: a join that fails, one that works. */
static void joined_again_test(struct kunit *test)
{
	struct vcs_cluster *cluster = next_member(test);
	u64 last;

	evict(test, cluster);
	cluster = fake_joining(test, NULL);
	vcs_join_failed(cluster, -EPROTO, "no");
	fake_end(test, cluster);

	cluster = next_member(test);
	KUNIT_EXPECT_GT(test, in_log(FAKE_CLUSTER, "evicted by the cluster"), 0);
	/* Events are about what happens now. */
	fake_await_events(cluster);
	last = cluster->notify.log_sent;
	KUNIT_EXPECT_GT(test, last, 10);
	KUNIT_EXPECT_EQ(test, 0, show());
	KUNIT_EXPECT_EQ(test, shown.state, VCS_CLUSTER_MEMBER);
	fake_end(test, cluster);
}

static void count_clusters(struct nl *nl, void *data)
{
	u32 *nr = data;

	++*nr;
}

static u32 nr_past(struct kunit *test)
{
	u32 nr = 0;

	nl_begin(&nl, VCS_CMD_GET_CLUSTER, NLM_F_DUMP, NULL);
	nla_put_flag(nl.out, VCS_A_ENDED);
	KUNIT_EXPECT_EQ(test, 0, nl_call(&nl, count_clusters, &nr));
	return nr;
}

static void fail_to_join(struct kunit *test, const char *name)
{
	struct vcs_cluster *cluster;

	KUNIT_ASSERT_EQ(test, 0,
			vcs_join_cluster(&init_net, name, "nosuch", NULL, NULL));
	cluster = vcs_cluster_get_or_ended(&init_net, name);
	KUNIT_ASSERT_NOT_NULL(test, cluster);
	fake_await_state(test, cluster, VCS_CLUSTER_LEFT);
	vcs_cluster_put(cluster);
}

/* Old ones make room: names cost memory. */
static void bound_test(struct kunit *test)
{
	static const char *const names[] = { "a", "b", "c", "d", "e", "f" };
	u32 i;

	KUNIT_EXPECT_EQ(test, 0, nr_past(test));
	for (i = 0; i < ARRAY_SIZE(names); i++)
		fail_to_join(test, names[i]);
	KUNIT_EXPECT_EQ(test, 4, nr_past(test));
	KUNIT_EXPECT_EQ(test, -1, in_log("b", ""));
	KUNIT_EXPECT_GT(test, in_log("c", "no such provider"), 0);
	fail_to_join(test, "c");
	KUNIT_EXPECT_EQ(test, 4, nr_past(test));
	vcs_ended_drop_all(vcs_net(&init_net));
	KUNIT_EXPECT_EQ(test, 0, nr_past(test));
}

static int init(struct kunit *test)
{
	int err = fake_provider_register();

	if (!err)
		nl_open(test, &nl);
	return err;
}

static void exit(struct kunit *test)
{
	nl_close(&nl);
	fake_provider_unregister();
}

static struct kunit_case cases[] = {
	KUNIT_CASE(evicted_test),
	KUNIT_CASE(joined_again_test),
	KUNIT_CASE(bound_test),
	{}
};

VCS_TEST_SUITE(ended, cases, .init = init, .exit = exit);
