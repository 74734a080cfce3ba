// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests queries about an ended cluster, that is, one that this node has left or failed to join.
 * Also tests how long the core keeps the state and log of such a cluster.
 */
#include "tests/kunit/fake.h"
#include "tests/kunit/nl.h"
#include "vcs/membership/leave.h"
#include "suite.h"

static struct nl nl;

/* The last reply to GET_CLUSTER. */
static struct {
	u32 state;
	char reason[VCS_REASON_MAX + 1];
} shown;

static void save_cluster_reply(struct nl *nl, void *data)
{
	shown.state = nla_get_u32(nl->attrs[VCS_A_STATE]);
	nla_strscpy(shown.reason, nl->attrs[VCS_A_REASON],
		    sizeof(shown.reason));
}

static int query_cluster(void)
{
	memset(&shown, 0, sizeof(shown));
	nl_begin(&nl, VCS_CMD_GET_CLUSTER, 0, FAKE_CLUSTER);
	return nl_call(&nl, save_cluster_reply, NULL);
}

static struct vcs_cluster *join_again(struct kunit *test)
{
	fake.nr_members = 0;
	fake.nr_departed = 0;
	return fake_join_as_member(test, NULL);
}

static void evict_and_end_cluster(struct kunit *test, struct vcs_cluster *cluster)
{
	vcs_report_evicted(cluster, VCS_LEAVE_REMOVED, NULL);
	fake_end_cluster(test, cluster);
}

/* Increments args[1] for each log entry that contains the text args[0]. */
static void count_matching_log_entry(struct nl *nl, void *data)
{
	const char **args = data;

	if (strstr(nla_data(nl->attrs[VCS_A_TEXT]), *args))
		args[1]++;
}

static long count_in_log(const char *name, const char *text)
{
	const char *args[2] = { text, NULL };

	nl_begin(&nl, VCS_CMD_GET_LOG, NLM_F_DUMP, name);
	if (nl_call(&nl, count_matching_log_entry, args))
		return -1;
	return (long)args[1];
}

static void eviction_reason_is_kept_test(struct kunit *test)
{
	struct vcs_cluster *cluster = join_again(test);

	KUNIT_EXPECT_EQ(test, 0, count_in_log(FAKE_CLUSTER, "evicted by the cluster"));
	evict_and_end_cluster(test, cluster);

	KUNIT_EXPECT_NULL(test, vcs_cluster_get(&init_net, FAKE_CLUSTER));
	KUNIT_EXPECT_EQ(test, 0, query_cluster());
	KUNIT_EXPECT_EQ(test, shown.state, VCS_CLUSTER_LEFT);
	KUNIT_EXPECT_STREQ(test, shown.reason,
			   "evicted by the cluster: removed after a link failure or nodelist change");
	KUNIT_EXPECT_GT(test, count_in_log(FAKE_CLUSTER, "evicted by the cluster"), 0);

	/* After this node has left a cluster, only queries about that cluster are accepted. */
	nl_begin(&nl, VCS_CMD_LEAVE, 0, FAKE_CLUSTER);
	KUNIT_EXPECT_EQ(test, -ENOENT, nl_call(&nl, NULL, NULL));
}

/* The reason for an eviction stays in the log across failed and successful joins. */
static void log_survives_rejoin_test(struct kunit *test)
{
	struct vcs_cluster *cluster = join_again(test);
	u64 last;

	evict_and_end_cluster(test, cluster);
	cluster = fake_begin_join(test, NULL);
	vcs_join_failed(cluster, -EPROTO, "no");
	fake_end_cluster(test, cluster);

	cluster = join_again(test);
	KUNIT_EXPECT_GT(test, count_in_log(FAKE_CLUSTER, "evicted by the cluster"), 0);
	/* Log entries from before the rejoin are not sent as events again. */
	fake_await_events(cluster);
	last = cluster->notify.log_sent;
	KUNIT_EXPECT_GT(test, last, 10);
	KUNIT_EXPECT_EQ(test, 0, query_cluster());
	KUNIT_EXPECT_EQ(test, shown.state, VCS_CLUSTER_MEMBER);
	fake_end_cluster(test, cluster);
}

static void count_clusters(struct nl *nl, void *data)
{
	u32 *nr = data;

	++*nr;
}

static u32 count_ended_clusters(struct kunit *test)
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
	cluster = vcs_cluster_get_active_or_ended(&init_net, name);
	KUNIT_ASSERT_NOT_NULL(test, cluster);
	fake_await_state(test, cluster, VCS_CLUSTER_LEFT);
	vcs_cluster_put(cluster);
}

/* To bound its memory use, the core remembers only a few of the clusters that it has left. */
static void oldest_ended_cluster_is_dropped_test(struct kunit *test)
{
	static const char *const names[] = { "a", "b", "c", "d", "e", "f" };
	u32 i;

	KUNIT_EXPECT_EQ(test, 0, count_ended_clusters(test));
	for (i = 0; i < ARRAY_SIZE(names); i++)
		fail_to_join(test, names[i]);
	KUNIT_EXPECT_EQ(test, 4, count_ended_clusters(test));
	KUNIT_EXPECT_EQ(test, -1, count_in_log("b", ""));
	KUNIT_EXPECT_GT(test, count_in_log("c", "no such provider"), 0);
	fail_to_join(test, "c");
	KUNIT_EXPECT_EQ(test, 4, count_ended_clusters(test));
	vcs_clear_ended_clusters(vcs_net(&init_net));
	KUNIT_EXPECT_EQ(test, 0, count_ended_clusters(test));
}

static int test_init(struct kunit *test)
{
	int err = fake_provider_register();

	if (!err)
		nl_open(test, &nl);
	return err;
}

static void test_exit(struct kunit *test)
{
	nl_close(&nl);
	fake_provider_unregister();
}

static struct kunit_case cases[] = {
	KUNIT_CASE(eviction_reason_is_kept_test),
	KUNIT_CASE(log_survives_rejoin_test),
	KUNIT_CASE(oldest_ended_cluster_is_dropped_test),
	{}
};

VCS_TEST_SUITE(ended, cases, .init = test_init, .exit = test_exit);
