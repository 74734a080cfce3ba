// SPDX-License-Identifier: GPL-2.0-only
/* Tests the life cycle of a cluster: successful and failed joins, provider calls, and leaving. */
#include <linux/delay.h>
#include <linux/jiffies.h>
#include <linux/kmsg_dump.h>
#include <linux/slab.h>

#include "tests/kunit/fake.h"
#include "vcs/membership/leave.h"
#include "vcs/core/cluster.h"
#include "suite.h"

static int join_cluster(const char *name, const char *provider, const char *options)
{
	return vcs_join_cluster(&init_net, name, provider, options, NULL);
}

static void join_rejects_invalid_names_test(struct kunit *test)
{
	static const char * const bad[] = {
		"", ".", "..", "providers", "a/b", "a b", "\xc3\xa9",
		"abcdefghijklmnopqrstuvwxyz0123456",
	};
	unsigned int i;

	for (i = 0; i < ARRAY_SIZE(bad); i++)
		KUNIT_EXPECT_EQ_MSG(test, -EINVAL,
				    join_cluster(bad[i], FAKE_PROVIDER, NULL), "%s",
				    bad[i]);
	KUNIT_EXPECT_EQ(test, -EINVAL, join_cluster("a", "b/c", NULL));
	KUNIT_EXPECT_EQ(test, -EINVAL, join_cluster("a", FAKE_PROVIDER, "fence="));
	KUNIT_EXPECT_NULL(test, vcs_cluster_get(&init_net, "a"));
}

static void join_passes_options_and_key_to_provider_test(struct kunit *test)
{
	static const u8 key[VCS_KEY_LEN] = "a secret of thirty-two bytes...";
	struct vcs_cluster *cluster;

	KUNIT_ASSERT_EQ(test, 0,
			vcs_join_cluster(&init_net, FAKE_CLUSTER,
					 FAKE_PROVIDER, "x=1,callback_timeout=9,y",
					 key));
	KUNIT_EXPECT_EQ(test, -EEXIST,
			join_cluster(FAKE_CLUSTER, FAKE_PROVIDER, NULL));
	KUNIT_EXPECT_EQ(test, -EEXIST,
			join_cluster(FAKE_CLUSTER, FAKE_PROVIDER, "x=1,callback_timeout=9,y"));
	KUNIT_EXPECT_EQ(test, -EALREADY,
			vcs_join_cluster(&init_net, FAKE_CLUSTER,
					 FAKE_PROVIDER, "x=1,callback_timeout=9,y",
					 key));
	cluster = vcs_cluster_get(&init_net, FAKE_CLUSTER);
	KUNIT_ASSERT_NOT_NULL(test, cluster);
	fake_await_join(test);
	KUNIT_EXPECT_STREQ(test, fake.options, "x=1,y");
	KUNIT_EXPECT_TRUE(test, fake.has_key);
	KUNIT_EXPECT_EQ(test, 0, memcmp(fake.key, key, sizeof(key)));
	KUNIT_EXPECT_PTR_EQ(test, vcs_provider_data(cluster), (void *)&fake);
	KUNIT_EXPECT_PTR_EQ(test, vcs_cluster_net(cluster), &init_net);
	KUNIT_EXPECT_STREQ(test, vcs_cluster_name(cluster), FAKE_CLUSTER);
	KUNIT_EXPECT_EQ(test, vcs_cluster_local_nodeid(cluster), 0);
	KUNIT_EXPECT_NULL(test, vcs_cluster_view_get(cluster));
	fake_add_and_publish(test, 1);
	KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_MEMBER);
	KUNIT_EXPECT_EQ(test, vcs_cluster_local_nodeid(cluster), 1);
	fake_end_cluster(test, cluster);
	KUNIT_EXPECT_NULL(test, vcs_cluster_get(&init_net, FAKE_CLUSTER));
	KUNIT_EXPECT_EQ(test, fake.leaves, 1);
}

/* Holds a reference across the failed join, to check the final state of the cluster. */
static void expect_join_error(struct kunit *test, const char *provider, int err)
{
	struct vcs_cluster *cluster;

	KUNIT_ASSERT_EQ(test, 0, join_cluster(FAKE_CLUSTER, provider, NULL));
	cluster = vcs_cluster_get(&init_net, FAKE_CLUSTER);
	KUNIT_ASSERT_NOT_NULL(test, cluster);
	fake_await_state(test, cluster, VCS_CLUSTER_LEFT);
	KUNIT_EXPECT_EQ(test, cluster->error, err);
	KUNIT_EXPECT_EQ(test, fake.leaves, 0);
	vcs_cluster_put(cluster);
}

static void provider_error_fails_join_test(struct kunit *test)
{
	expect_join_error(test, "nosuch", -ENOENT);
	fake.join_error = -EADDRINUSE;
	expect_join_error(test, FAKE_PROVIDER, -EADDRINUSE);
	KUNIT_EXPECT_EQ(test, fake.joins, 1);
	/* A positive value is neither success nor an errno. */
	fake.join_error = 7;
	expect_join_error(test, FAKE_PROVIDER, -EPROTO);
	KUNIT_EXPECT_EQ(test, fake.joins, 2);
}

static void async_join_failure_sets_error_and_reason_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_begin_join(test, NULL);

	vcs_join_failed(cluster, -EPROTO, "no");
	fake_await_state(test, cluster, VCS_CLUSTER_LEFT);
	KUNIT_EXPECT_EQ(test, cluster->error, -EPROTO);
	KUNIT_EXPECT_STREQ(test, cluster->state_reason, "no");
	KUNIT_EXPECT_EQ(test, fake.leaves, 1);
	fake_end_cluster(test, cluster);

	/* Once the node is a member, vcs_join_failed() has no effect. */
	cluster = fake_join_as_member(test, NULL);
	vcs_join_failed(cluster, -EPROTO, "no");
	KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_MEMBER);
	fake_end_cluster(test, cluster);
}

/* Returns true if a kernel log line about the fake cluster contains @text. */
static bool kernel_log_contains(const char *text)
{
	struct kmsg_dump_iter iter;
	char line[256], *match;
	size_t len;

	kmsg_dump_rewind(&iter);
	while (kmsg_dump_get_line(&iter, false, line, sizeof(line) - 1, &len)) {
		line[len] = '\0';
		match = strstr(line, "vcs: " FAKE_CLUSTER ": ");
		if (match && strstr(match, text))
			return true;
	}
	return false;
}

static const char *first_missing_log_line(void)
{
	static const char *const lines[] = {
		"state: member",
		"view: generation ",
		", members node 1,77",
		"quorum: not quorate: test",
		"quorum: quorate: test",
		"member-failed, node 77: unresponsive",
		"leave: leave requested",
		"evicted, node 1: evicted by the cluster: removed",
		"state: left: no, for a test (-71)",
	};
	int i;

	for (i = 0; i < ARRAY_SIZE(lines); i++)
		if (!kernel_log_contains(lines[i]))
			return lines[i];
	return NULL;
}

static struct vcs_cluster *join_next_incarnation(struct kunit *test)
{
	fake.nr_members = 0;
	fake.nr_departed = 0;
	return fake_join_as_member(test, NULL);
}

static void run_join_and_leave_scenarios(struct kunit *test)
{
	struct vcs_cluster *cluster = join_next_incarnation(test);

	fake_add_and_publish(test, 77);
	KUNIT_EXPECT_EQ(test, 0, fake_set_quorate(false));
	fake_remove_node(77, VCS_LEAVE_FAILED);
	fake_publish_quorate(test);
	KUNIT_EXPECT_EQ(test, 0, vcs_cluster_leave(cluster, false));
	fake_end_cluster(test, cluster);

	cluster = join_next_incarnation(test);
	vcs_report_evicted(cluster, VCS_LEAVE_REMOVED, NULL);
	fake_end_cluster(test, cluster);

	cluster = fake_begin_join(test, NULL);
	vcs_join_failed(cluster, -EPROTO, "no, for a test");
	fake_end_cluster(test, cluster);
}

/* The kernel log is rate limited, so repeat the scenarios until every line has appeared. */
static void membership_events_reach_kernel_log_test(struct kunit *test)
{
	unsigned long end = jiffies + 30 * HZ;
	const char *missing;

	do {
		run_join_and_leave_scenarios(test);
		missing = first_missing_log_line();
	} while (missing && time_before(jiffies, end));
	KUNIT_EXPECT_NULL_MSG(test, missing, "not in the kernel log: %s", missing);
}

/*
 * While one incarnation of a node is a member, a new incarnation of that node may join only if the
 * old incarnation was fenced.
 */
static void rejoin_waits_until_old_incarnation_is_fenced_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, NULL);

	fake_add_and_publish(test, 2);
	KUNIT_EXPECT_EQ(test, -EAGAIN, vcs_may_join(cluster, 2, false));
	KUNIT_EXPECT_EQ(test, 0, vcs_may_join(cluster, 2, true));
	KUNIT_EXPECT_EQ(test, 0, vcs_may_join(cluster, 3, false));
	fake_end_cluster(test, cluster);
}

static void provider_calls_fail_after_clean_leave_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, NULL);
	struct vcs_view_update update = { .nr_members = 1 };

	KUNIT_EXPECT_EQ(test, 0, vcs_cluster_leave(cluster, false));
	KUNIT_EXPECT_EQ(test, -ESHUTDOWN, vcs_cluster_leave(cluster, false));
	KUNIT_EXPECT_EQ(test, -ESHUTDOWN, vcs_publish_view(cluster, &update, NULL));
	KUNIT_EXPECT_EQ(test, -ESHUTDOWN,
			vcs_set_quorate(cluster, &fake.uuid, 1, true, ""));
	KUNIT_EXPECT_EQ(test, -ESHUTDOWN,
			vcs_deliver_msg(cluster, &fake.uuid, 1, 1, "", 1));
	KUNIT_EXPECT_EQ(test, -ESHUTDOWN, vcs_may_join(cluster, 2, false));
	fake_await_state(test, cluster, VCS_CLUSTER_LEFT);
	KUNIT_EXPECT_EQ(test, cluster->error, 0);
	KUNIT_EXPECT_EQ(test, fake.how, VCS_LEAVE_HOW_CLEAN);
	/* After the leave, a caller that holds a reference can still look up members. */
	KUNIT_EXPECT_TRUE(test, vcs_cluster_is_member(cluster, 1));
	KUNIT_EXPECT_FALSE(test, vcs_cluster_is_quorate(cluster));
	KUNIT_EXPECT_NULL(test, cluster->provider);
	vcs_cluster_put(cluster);
}

static void evicted_node_without_listeners_leaves_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, NULL);

	vcs_report_evicted(cluster, VCS_LEAVE_REMOVED, NULL);
	fake_await_state(test, cluster, VCS_CLUSTER_LEFT);
	KUNIT_EXPECT_EQ(test, cluster->error, -ECANCELED);
	KUNIT_EXPECT_EQ(test, fake.how, VCS_LEAVE_HOW_FAIL);
	vcs_cluster_put(cluster);
}

static void expect_refusal_logged(struct kunit *test, struct vcs_cluster *cluster,
				  const char *text)
{
	fake_expect_log(test, cluster, VCS_LOG_REFUSED, text);
}

/* A provider call in the wrong state is refused and logged, and changes nothing. */
static void provider_call_in_wrong_state_is_refused_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_begin_join(test, NULL);

	vcs_provider_lost(cluster, 0, "test");
	expect_refusal_logged(test, cluster, "vcs_provider_lost(): not a member (-22)");
	vcs_provider_resume(cluster);
	expect_refusal_logged(test, cluster,
			      "vcs_provider_resume(): the cluster is not suspended (-22)");
	KUNIT_EXPECT_EQ(test, -ESTALE, fake_set_quorate(true));
	expect_refusal_logged(test, cluster, "quorum: reported for a different view (-116)");
	KUNIT_EXPECT_EQ(test, -ESTALE,
			vcs_deliver_msg(cluster, &fake.uuid, 0, 1, "", 1));
	expect_refusal_logged(test, cluster, "message: sent in a different view (-116)");
	KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_JOINING);

	fake_add_and_publish(test, 1);
	vcs_join_failed(cluster, -EPERM, "test");
	expect_refusal_logged(test, cluster, "vcs_join_failed(): no join in progress (-1)");
	vcs_provider_resume(cluster);
	expect_refusal_logged(test, cluster,
			      "vcs_provider_resume(): the cluster is not suspended (-22)");
	fake_add_and_publish(test, 3);
	fake_expect_log(test, cluster, VCS_LOG_SYNC,
			"state transfer for generation 2 from {node 1} is complete");
	vcs_report_unacked_leave(cluster);
	expect_refusal_logged(test, cluster,
			      "vcs_report_unacked_leave(): no clean leave in progress (-22)");
	KUNIT_EXPECT_EQ(test, cluster->error, 0);
	KUNIT_EXPECT_STREQ(test, cluster->state_reason, "");
	KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_MEMBER);

	vcs_provider_lost(cluster, 60000, "first");
	vcs_provider_lost(cluster, 0, "second");
	expect_refusal_logged(test, cluster,
			      "vcs_provider_lost(): the cluster is already suspended (-22)");
	KUNIT_EXPECT_STREQ(test, cluster->state_reason, "first");
	KUNIT_EXPECT_GE(test, cluster->grace_ends_ms, 60000);
	KUNIT_EXPECT_EQ(test, -EINVAL,
			vcs_deliver_msg(cluster, &fake.uuid, 2, 1, "", 1));
	expect_refusal_logged(test, cluster, "message: the provider is disconnected (-22)");
	fake_add_node(2);
	KUNIT_EXPECT_EQ(test, -EINVAL, fake_publish_view());
	expect_refusal_logged(test, cluster, "view: the provider is disconnected (-22)");
	KUNIT_EXPECT_FALSE(test, vcs_cluster_is_member(cluster, 2));
	KUNIT_EXPECT_EQ(test, -EOPNOTSUPP,
			vcs_provider_fence(cluster, 2, 0, 1, 0));
	expect_refusal_logged(test, cluster,
			      "fence: provider lacks the pre-quorum-fence feature (-95)");
	KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_SUSPENDED);
	fake_end_cluster(test, cluster);
}

static void message_calls_need_agreed_msg_feature_test(struct kunit *test)
{
	struct vcs_cluster *cluster;

	fake_provider_unregister();
	KUNIT_ASSERT_EQ(test, 0, fake_provider_register_with(0));
	cluster = fake_join_as_member(test, NULL);
	KUNIT_EXPECT_EQ(test, -EOPNOTSUPP,
			vcs_deliver_msg(cluster, &fake.uuid, 1, 1, "", 1));
	expect_refusal_logged(test, cluster,
			      "message: provider does not support agreed messages (-95)");
	vcs_submit_ready(cluster);
	expect_refusal_logged(test, cluster,
			      "vcs_submit_ready(): provider does not support agreed messages (-95)");
	fake_end_cluster(test, cluster);
}

static void provider_call_with_invalid_arguments_is_refused_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, NULL);
	struct vcs_uuid other = { .id = { 1 } };
	u8 data[VCS_MSG_MAX + 1] = { 0 };
	const struct vcs_view *view;

	KUNIT_EXPECT_EQ(test, -ESTALE,
			vcs_set_quorate(cluster, &other, 1, false, NULL));
	expect_refusal_logged(test, cluster, "quorum: reported for a different view (-116)");
	KUNIT_EXPECT_EQ(test, -ESTALE,
			vcs_set_quorate(cluster, &fake.uuid, 2, false,
					NULL));
	KUNIT_EXPECT_TRUE(test, vcs_cluster_is_quorate(cluster));
	KUNIT_EXPECT_EQ(test, -ESTALE,
			vcs_deliver_msg(cluster, &fake.uuid, 2, 1, data,
					1));
	KUNIT_EXPECT_EQ(test, -EPROTO,
			vcs_deliver_msg(cluster, &fake.uuid, 1, 2, data,
					1));
	expect_refusal_logged(test, cluster, "message: sender is not a member (-71)");
	KUNIT_EXPECT_EQ(test, -EMSGSIZE,
			vcs_deliver_msg(cluster, &fake.uuid, 1, 1, data,
					0));
	KUNIT_EXPECT_EQ(test, -EMSGSIZE,
			vcs_deliver_msg(cluster, &fake.uuid, 1, 1, data,
					sizeof(data)));
	expect_refusal_logged(test, cluster, "message: invalid message length (-90)");
	KUNIT_EXPECT_EQ(test, -EPROTO,
			vcs_deliver_msg(cluster, &fake.uuid, 1, 1, data,
					1));
	expect_refusal_logged(test, cluster, "message: malformed (-71)");

	/* A view that skips a generation changes nothing. */
	fake.generation++;
	fake_add_node(2);
	KUNIT_EXPECT_EQ(test, -EPROTO, fake_publish_view());
	expect_refusal_logged(test, cluster,
			      "view: generation skipped: each view must increment it by 1 (-71)");
	view = vcs_cluster_view_get(cluster);
	KUNIT_EXPECT_EQ(test, view->generation, 1);
	KUNIT_EXPECT_EQ(test, view->nr_members, 1);
	vcs_view_put(view);
	fake_end_cluster(test, cluster);
}

/* A departed incarnation cannot rejoin, even several views later. */
static void departed_incarnation_cannot_rejoin_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, NULL);

	fake_add_and_publish(test, 2);
	fake_remove_node(2, VCS_LEAVE_CLEAN);
	fake_publish_quorate(test);
	fake_publish_quorate(test);
	fake.last_incarnation--;
	fake_add_node(2);
	KUNIT_EXPECT_EQ(test, -EPROTO, fake_publish_view());
	expect_refusal_logged(test, cluster, "view: departed incarnation cannot rejoin (-71)");
	fake_end_cluster(test, cluster);
}

struct full_view {
	struct vcs_member members[VCS_MEMBERS_MAX];
	struct vcs_departed departed[VCS_MEMBERS_MAX];
};

/* Publishes a view of VCS_MEMBERS_MAX members if @others, else of the local node alone. */
static int publish_full_or_single_node_view(struct full_view *full, bool others)
{
	struct vcs_view_update update = {
		.uuid = fake.uuid,
		.generation = ++fake.generation,
		.expected_votes = 1,
		.quorum = 1,
		.members = full->members,
		.departed = full->departed,
		.nr_members = others ? VCS_MEMBERS_MAX : 1,
		.nr_departed = others ? 0 : VCS_MEMBERS_MAX - 1,
	};

	return vcs_publish_view(fake.cluster, &update, NULL);
}

/* The core remembers every departed incarnation, however many depart in a single view. */
static void mass_departure_records_every_incarnation_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, NULL);
	struct full_view *full = kvzalloc(sizeof(*full), GFP_KERNEL);
	u32 i;

	KUNIT_ASSERT_NOT_NULL(test, full);
	full->members[0] = fake.members[0];
	for (i = 1; i < VCS_MEMBERS_MAX; i++) {
		full->members[i] = (struct vcs_member) {
			.incarnation = 1000 + i,
			.joined_generation = 2,
			.nodeid = 1 + i,
		};
		full->departed[i - 1] = (struct vcs_departed) {
			.incarnation = 1000 + i,
			.nodeid = 1 + i,
			.reason = VCS_LEAVE_CLEAN,
		};
	}
	KUNIT_EXPECT_EQ(test, 0, publish_full_or_single_node_view(full, true));
	KUNIT_EXPECT_EQ(test, 0, publish_full_or_single_node_view(full, false));
	fake.last_incarnation = 1000;
	fake_add_node(2);
	KUNIT_EXPECT_EQ(test, -EPROTO, fake_publish_view());
	expect_refusal_logged(test, cluster, "view: departed incarnation cannot rejoin (-71)");
	fake_end_cluster(test, cluster);
	kvfree(full);
}

/* A node that was absent at formation has no incarnation, so it is not recorded as departed. */
static void absent_node_is_not_recorded_as_departed_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_begin_join(test, NULL);
	unsigned int i;

	fake_add_node(1);
	for (i = 0; i < FAKE_MEMBERS; i++)
		fake.departed[i] = (struct vcs_departed) {
			.nodeid = 10 + i,
			.reason = VCS_LEAVE_ABSENT,
		};
	fake.nr_departed = FAKE_MEMBERS;
	fake_publish_quorate(test);
	KUNIT_EXPECT_EQ(test, cluster->nr_departed, 0);
	fake_end_cluster(test, cluster);
}

static void member_lookup_follows_current_view_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, NULL);
	const struct vcs_view *view;
	u32 sum = 0;
	const struct vcs_member *m;

	fake_add_node(5);
	fake_add_node(3);
	fake_publish_quorate(test);
	KUNIT_EXPECT_TRUE(test, vcs_cluster_is_member(cluster, 3));
	KUNIT_EXPECT_FALSE(test, vcs_cluster_is_member(cluster, 4));
	view = vcs_cluster_view_get(cluster);
	vcs_view_for_each(m, view)
		sum = sum * 10 + m->nodeid;
	KUNIT_EXPECT_EQ(test, sum, 135);
	KUNIT_EXPECT_EQ(test, view->local_nodeid, 1);
	fake_fail_and_publish(test, 3);
	KUNIT_EXPECT_NOT_NULL(test, vcs_view_member(view, 3));
	KUNIT_EXPECT_FALSE(test, vcs_cluster_is_member(cluster, 3));
	vcs_view_put(view);
	fake_end_cluster(test, cluster);
}

/* A member that is marked suspect keeps that mark in the next view. */
static void suspect_flag_survives_view_change_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, NULL);

	fake_add_node(2);
	fake_add_node(3);
	fake_publish_quorate(test);
	vcs_report_suspect(cluster, 2, true, "quiet");
	vcs_report_suspect(cluster, 3, true, "quiet");
	vcs_report_suspect(cluster, 9, true, "nobody");
	KUNIT_EXPECT_TRUE(test, test_bit(1, cluster->suspects));
	KUNIT_EXPECT_TRUE(test, test_bit(2, cluster->suspects));
	fake_remove_node(2, VCS_LEAVE_CLEAN);
	fake_publish_quorate(test);
	KUNIT_EXPECT_FALSE(test, test_bit(0, cluster->suspects));
	KUNIT_EXPECT_TRUE(test, test_bit(1, cluster->suspects));
	vcs_report_suspect(cluster, 3, false, NULL);
	KUNIT_EXPECT_FALSE(test, test_bit(1, cluster->suspects));
	fake_end_cluster(test, cluster);
}

static struct kunit_case cases[] = {
	KUNIT_CASE(join_rejects_invalid_names_test),
	KUNIT_CASE(join_passes_options_and_key_to_provider_test),
	KUNIT_CASE(provider_error_fails_join_test),
	KUNIT_CASE(async_join_failure_sets_error_and_reason_test),
	KUNIT_CASE(membership_events_reach_kernel_log_test),
	KUNIT_CASE(rejoin_waits_until_old_incarnation_is_fenced_test),
	KUNIT_CASE(provider_calls_fail_after_clean_leave_test),
	KUNIT_CASE(evicted_node_without_listeners_leaves_test),
	KUNIT_CASE(provider_call_in_wrong_state_is_refused_test),
	KUNIT_CASE(message_calls_need_agreed_msg_feature_test),
	KUNIT_CASE(provider_call_with_invalid_arguments_is_refused_test),
	KUNIT_CASE(departed_incarnation_cannot_rejoin_test),
	KUNIT_CASE(mass_departure_records_every_incarnation_test),
	KUNIT_CASE(absent_node_is_not_recorded_as_departed_test),
	KUNIT_CASE(member_lookup_follows_current_view_test),
	KUNIT_CASE(suspect_flag_survives_view_change_test),
	{}
};

VCS_TEST_SUITE(cluster, cases, .init = fake_init, .exit = fake_exit);
