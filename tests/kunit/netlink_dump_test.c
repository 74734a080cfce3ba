// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests the netlink GET commands: their replies, dumps that span several messages while the cluster
 * changes, and invalid requests.
 */
#include <linux/delay.h>
#include <linux/mm.h>
#include <linux/slab.h>

#include "tests/kunit/fake.h"
#include "tests/kunit/nl.h"
#include "vcs/core/cluster.h"
#include "suite.h"

#define NR_MANY_MEMBERS	300
#define LOG_ENTRIES	200

static struct nl nl;
static struct vcs_cluster *cluster;

/* Replies to the current request. */
static struct {
	struct kunit *test;
	u32 messages;
	u32 last;
	u64 last_seq;
	bool found;
} seen;

static void count_reply(struct nl *nl, void *data)
{
	seen.messages++;
}

static int send_get_request(int cmd, int flags, const char *name, nl_fn fn)
{
	struct kunit *test = seen.test;

	memset(&seen, 0, sizeof(seen));
	seen.test = test;
	nl_begin(&nl, cmd, flags, name);
	return nl_call(&nl, fn ?: count_reply, NULL);
}

static int send_dump_request(int cmd, nl_fn fn)
{
	return send_get_request(cmd, NLM_F_DUMP, FAKE_CLUSTER, fn);
}

static u32 get_u32_attr(enum vcs_attr attr)
{
	return nl.attrs[attr] ? nla_get_u32(nl.attrs[attr]) : 0xdeadbeef;
}

static u64 get_u64_attr(enum vcs_attr attr)
{
	return nl.attrs[attr] ? nla_get_u64(nl.attrs[attr]) : 0xdeadbeef;
}

static const char *get_string_attr(enum vcs_attr attr)
{
	return nl.attrs[attr] ? nla_data(nl.attrs[attr]) : "(none)";
}

static void check_provider_reply(struct nl *nl, void *data)
{
	if (strcmp(get_string_attr(VCS_A_PROVIDER), FAKE_PROVIDER))
		return;
	seen.found = true;
	KUNIT_EXPECT_EQ(seen.test, get_u32_attr(VCS_A_FEATURES), VCS_FEATURE_AGREED_MSGS);
	KUNIT_EXPECT_EQ(seen.test, get_u32_attr(VCS_A_IN_USE), 1);
	KUNIT_EXPECT_STREQ(seen.test, get_string_attr(VCS_A_OWNER), "kernel");
}

static void provider_dump_lists_fake_provider_test(struct kunit *test)
{
	KUNIT_EXPECT_EQ(test, 0, send_get_request(VCS_CMD_GET_PROVIDER, NLM_F_DUMP, NULL,
						  check_provider_reply));
	KUNIT_EXPECT_TRUE(test, seen.found);
}

static void check_cluster_reply(struct nl *nl, void *data)
{
	seen.messages++;
	KUNIT_EXPECT_STREQ(seen.test, get_string_attr(VCS_A_CLUSTER), FAKE_CLUSTER);
	KUNIT_EXPECT_EQ(seen.test, get_u32_attr(VCS_A_STATE), VCS_CLUSTER_MEMBER);
	KUNIT_EXPECT_EQ(seen.test, get_u64_attr(VCS_A_GENERATION), 1);
	KUNIT_EXPECT_EQ(seen.test, get_u64_attr(VCS_A_INCARNATION),
			cluster->incarnation);
}

static void get_cluster_works_by_name_and_as_dump_test(struct kunit *test)
{
	KUNIT_EXPECT_EQ(test, 0, send_get_request(VCS_CMD_GET_CLUSTER, 0, FAKE_CLUSTER,
						  check_cluster_reply));
	KUNIT_EXPECT_EQ(test, seen.messages, 1);
	KUNIT_EXPECT_EQ(test, 0, send_get_request(VCS_CMD_GET_CLUSTER, NLM_F_DUMP, NULL,
						  check_cluster_reply));
	KUNIT_EXPECT_EQ(test, seen.messages, 1);
	KUNIT_EXPECT_EQ(test, -EINVAL, send_dump_request(VCS_CMD_GET_CLUSTER, check_cluster_reply));
	KUNIT_EXPECT_STREQ(test, nl.extack,
			   "CLUSTER: not valid in a dump; omit NLM_F_DUMP to query one cluster");
	KUNIT_EXPECT_EQ(test, seen.messages, 0);
}

/* Publishes a view of NR_MANY_MEMBERS nodes if @others, else of the local node alone. */
static void publish_large_view(struct kunit *test, bool others)
{
	struct vcs_view_update update = {
		.uuid = fake.uuid,
		.generation = ++fake.generation,
		.expected_votes = 1,
		.quorum = 1,
		.nr_members = others ? NR_MANY_MEMBERS : 1,
		.nr_departed = others ? 0 : NR_MANY_MEMBERS - 1,
	};
	struct vcs_departed *departed;
	struct vcs_member *members;
	u32 i;

	members = kvcalloc(NR_MANY_MEMBERS, sizeof(*members), GFP_KERNEL);
	departed = kvcalloc(NR_MANY_MEMBERS, sizeof(*departed), GFP_KERNEL);
	KUNIT_EXPECT_NOT_NULL(test, members);
	KUNIT_EXPECT_NOT_NULL(test, departed);
	if (!members || !departed)
		return;
	members[0] = fake.members[0];
	for (i = 1; i < NR_MANY_MEMBERS; i++) {
		members[i] = (struct vcs_member) {
			.incarnation = 1000 + i,
			.joined_generation = 2,
			.nodeid = 1 + i,
			.votes = i,
			.addr.ss_family = i % 2 ? AF_INET : AF_INET6,
		};
		departed[i - 1] = (struct vcs_departed) {
			.incarnation = 1000 + i,
			.nodeid = 1 + i,
			.reason = VCS_LEAVE_CLEAN,
		};
	}
	update.members = members;
	update.departed = departed;
	KUNIT_EXPECT_EQ(test, 0, vcs_publish_view(cluster, &update, NULL));
	kvfree(members);
	kvfree(departed);
}

static void check_node_while_replacing_view(struct nl *nl, void *data)
{
	u32 nodeid = get_u32_attr(VCS_A_NODEID);

	if (!seen.messages++)
		publish_large_view(seen.test, false);
	KUNIT_EXPECT_EQ(seen.test, nodeid, ++seen.last);
	if (nodeid > 1) {
		KUNIT_EXPECT_EQ(seen.test, get_u64_attr(VCS_A_INCARNATION),
				999 + nodeid);
		KUNIT_EXPECT_EQ(seen.test, get_u32_attr(VCS_A_VOTES), nodeid - 1);
		KUNIT_EXPECT_EQ(seen.test, get_u64_attr(VCS_A_JOINED_GENERATION), 2);
		KUNIT_ASSERT_NOT_NULL(seen.test, nl->attrs[VCS_A_ADDRESS]);
		KUNIT_EXPECT_EQ(seen.test, nla_len(nl->attrs[VCS_A_ADDRESS]),
				nodeid % 2 ? 16 : 4);
	}
	KUNIT_EXPECT_EQ(seen.test, get_u32_attr(VCS_A_NODE_STATE),
			nodeid == 200 ? VCS_NODE_SUSPECT : VCS_NODE_MEMBER);
}

/* The dump shows a single view, even though that view is replaced during the dump. */
static void node_dump_is_consistent_test(struct kunit *test)
{
	publish_large_view(test, true);
	vcs_report_suspect(cluster, 200, true, "silent");
	KUNIT_EXPECT_EQ(test, 0,
			send_dump_request(VCS_CMD_GET_NODE, check_node_while_replacing_view));
	KUNIT_EXPECT_EQ(test, seen.messages, NR_MANY_MEMBERS);
	KUNIT_EXPECT_FALSE(test, vcs_cluster_is_member(cluster, 2));
	KUNIT_EXPECT_EQ(test, 0, send_dump_request(VCS_CMD_GET_NODE, NULL));
	KUNIT_EXPECT_EQ(test, seen.messages, 1);
}

static void check_listener_reply(struct nl *nl, void *data)
{
	seen.messages++;
	KUNIT_EXPECT_STREQ(seen.test, get_string_attr(VCS_A_LISTENER), "gfs");
	KUNIT_EXPECT_EQ(seen.test, get_u32_attr(VCS_A_LEVEL), VCS_LEVEL_FS);
	KUNIT_EXPECT_EQ(seen.test, get_u32_attr(VCS_A_PHASE), VCS_PHASE_RUNNING);
	KUNIT_EXPECT_STREQ(seen.test, get_string_attr(VCS_A_WAITING_FOR), "");
	KUNIT_EXPECT_EQ(seen.test, get_u64_attr(VCS_A_RECOVERY_SEQ), FAKE_SEQ(1, 1));
	KUNIT_EXPECT_NOT_NULL(seen.test, nl->attrs[VCS_A_SINCE_MS]);
}

static void listener_dump_shows_running_listener_test(struct kunit *test)
{
	struct spy *spy = test_alloc(test, sizeof(*spy));

	KUNIT_EXPECT_EQ(test, 0, send_dump_request(VCS_CMD_GET_LISTENER, NULL));
	KUNIT_EXPECT_EQ(test, seen.messages, 0);
	spy_join(test, cluster, spy, "gfs", VCS_LEVEL_FS);
	spy_expect(test, spy, "start 1.1* +1;finish 1.1;");
	KUNIT_EXPECT_EQ(test, 0, send_dump_request(VCS_CMD_GET_LISTENER, check_listener_reply));
	KUNIT_EXPECT_EQ(test, seen.messages, 1);
	vcs_unregister_listener(&spy->listener);
}

static void check_waiting_listener(struct nl *nl, void *data)
{
	seen.messages++;
	KUNIT_EXPECT_STREQ(seen.test, get_string_attr(VCS_A_LISTENER), "gfs");
	KUNIT_EXPECT_EQ(seen.test, get_u32_attr(VCS_A_LEVEL), VCS_LEVEL_FS);
	KUNIT_EXPECT_EQ(seen.test, get_u32_attr(VCS_A_PHASE), VCS_PHASE_BLOCKED);
	KUNIT_EXPECT_STREQ(seen.test, get_string_attr(VCS_A_WAITING_FOR), "cluster:other");
	KUNIT_EXPECT_LT(seen.test, get_u64_attr(VCS_A_SINCE_MS), MSEC_PER_SEC);
}

static void listener_dump_shows_wait_for_cluster_test(struct kunit *test)
{
	struct spy *spy = test_alloc(test, sizeof(*spy));

	spy_init(spy, "gfs", VCS_LEVEL_FS);
	spy->listener.cluster = "other";
	KUNIT_ASSERT_EQ(test, 0, vcs_register_listener(&spy->listener));
	KUNIT_EXPECT_EQ(test, 0,
			send_get_request(VCS_CMD_GET_LISTENER, NLM_F_DUMP, NULL,
					 check_waiting_listener));
	KUNIT_EXPECT_EQ(test, seen.messages, 1);
	vcs_unregister_listener(&spy->listener);
	KUNIT_EXPECT_EQ(test, 0, send_get_request(VCS_CMD_GET_LISTENER, NLM_F_DUMP, NULL, NULL));
	KUNIT_EXPECT_EQ(test, seen.messages, 0);
}

static void check_fence_reply(struct nl *nl, void *data)
{
	seen.messages++;
	KUNIT_EXPECT_EQ(seen.test, get_u32_attr(VCS_A_NODEID), 2);
	KUNIT_EXPECT_EQ(seen.test, get_u64_attr(VCS_A_INCARNATION), 1);
	KUNIT_EXPECT_EQ(seen.test, get_u32_attr(VCS_A_FENCE_STATE),
			VCS_FENCE_PENDING);
	KUNIT_EXPECT_EQ(seen.test, get_u32_attr(VCS_A_ACTOR), 0);
	KUNIT_EXPECT_STREQ(seen.test, get_string_attr(VCS_A_METHOD), "");
	KUNIT_EXPECT_STREQ(seen.test, get_string_attr(VCS_A_REASON), "failed");
	KUNIT_EXPECT_EQ(seen.test, get_u32_attr(VCS_A_ATTEMPTS), 0);
	KUNIT_EXPECT_EQ(seen.test, get_u64_attr(VCS_A_REQUEST), 0);
	KUNIT_EXPECT_NOT_NULL(seen.test, nl->attrs[VCS_A_SINCE_MS]);
}

/* There is no fence actor, because no daemon serves the method "upcall". */
static void fence_dump_shows_pending_fence_test(struct kunit *test)
{
	KUNIT_EXPECT_EQ(test, 0, send_dump_request(VCS_CMD_GET_FENCE, NULL));
	KUNIT_EXPECT_EQ(test, seen.messages, 0);
	fake_add_and_publish(test, 2);
	fake_fail_node(2);
	KUNIT_EXPECT_EQ(test, 0, fake_publish_view());
	KUNIT_EXPECT_EQ(test, 0, send_dump_request(VCS_CMD_GET_FENCE, check_fence_reply));
	KUNIT_EXPECT_EQ(test, seen.messages, 1);
}

static void check_log_entry_while_appending(struct nl *nl, void *data)
{
	if (!seen.messages++)
		vcs_log(cluster, VCS_LOG_PROVIDER, 0, 0, "meanwhile");
	KUNIT_EXPECT_EQ(seen.test, get_u64_attr(VCS_A_LOG_SEQ), ++seen.last_seq);
	KUNIT_EXPECT_STRNEQ(seen.test, get_string_attr(VCS_A_TEXT), "meanwhile");
	seen.found |= !strcmp(get_string_attr(VCS_A_TEXT), "entry 199") &&
		      get_u32_attr(VCS_A_NODEID) == 7 &&
		      get_u64_attr(VCS_A_INCARNATION) == 77 &&
		      get_u64_attr(VCS_A_GENERATION) == 1 &&
		      get_u32_attr(VCS_A_LOG_CODE) == VCS_LOG_PROVIDER;
}

/* The log dump is in order, and ends with the entry that was the newest when the dump began. */
static void log_dump_omits_entries_added_meanwhile_test(struct kunit *test)
{
	u64 end;
	int i;

	for (i = 0; i < LOG_ENTRIES; i++)
		vcs_log(cluster, VCS_LOG_PROVIDER, 7, 77, "entry %d", i);
	end = cluster->log->next;
	KUNIT_EXPECT_EQ(test, 0,
			send_dump_request(VCS_CMD_GET_LOG, check_log_entry_while_appending));
	KUNIT_EXPECT_EQ(test, seen.last_seq, end - 1);
	KUNIT_EXPECT_TRUE(test, seen.found);
}

static void missing_or_unknown_cluster_is_rejected_test(struct kunit *test)
{
	static const int cmds[] = {
		VCS_CMD_GET_NODE, VCS_CMD_GET_GROUP, VCS_CMD_GET_FENCE,
		VCS_CMD_GET_LOG,
	};
	int i;

	for (i = 0; i < ARRAY_SIZE(cmds); i++) {
		KUNIT_EXPECT_EQ(test, -EINVAL,
				send_get_request(cmds[i], NLM_F_DUMP, NULL, NULL));
		KUNIT_EXPECT_STREQ(test, nl.extack,
				   "CLUSTER is missing: specify the cluster name");
		KUNIT_EXPECT_EQ(test, -ENOENT,
				send_get_request(cmds[i], NLM_F_DUMP, "other", NULL));
		KUNIT_EXPECT_NOT_NULL(test, strstr(nl.extack,
						   "no such cluster in this network namespace"));
		KUNIT_EXPECT_EQ(test, seen.messages, 0);
	}
	KUNIT_EXPECT_EQ(test, -ENOENT,
			send_get_request(VCS_CMD_GET_CLUSTER, 0, "other", NULL));
	KUNIT_EXPECT_NOT_NULL(test, strstr(nl.extack, "no such cluster in this network namespace"));
}

/* Before the first view, the dump is empty and succeeds. */
static void node_dump_is_empty_before_first_view_test(struct kunit *test)
{
	fake_end_cluster(test, cluster);
	memset(&fake.members, 0, sizeof(fake.members));
	cluster = fake_begin_join(test, NULL);
	KUNIT_EXPECT_EQ(test, 0, send_dump_request(VCS_CMD_GET_NODE, NULL));
	KUNIT_EXPECT_EQ(test, seen.messages, 0);
}

static int test_init(struct kunit *test)
{
	int err = fake_provider_register();

	if (err)
		return err;
	seen.test = test;
	nl_open(test, &nl);
	cluster = fake_join_as_member(test, NULL);
	return 0;
}

static void test_exit(struct kunit *test)
{
	fake_end_cluster(test, cluster);
	nl_close(&nl);
	fake_provider_unregister();
}

static struct kunit_case cases[] = {
	KUNIT_CASE(provider_dump_lists_fake_provider_test),
	KUNIT_CASE(get_cluster_works_by_name_and_as_dump_test),
	KUNIT_CASE(node_dump_is_consistent_test),
	KUNIT_CASE(listener_dump_shows_running_listener_test),
	KUNIT_CASE(listener_dump_shows_wait_for_cluster_test),
	KUNIT_CASE(fence_dump_shows_pending_fence_test),
	KUNIT_CASE(log_dump_omits_entries_added_meanwhile_test),
	KUNIT_CASE(missing_or_unknown_cluster_is_rejected_test),
	KUNIT_CASE(node_dump_is_empty_before_first_view_test),
	{}
};

VCS_TEST_SUITE(netlink_dump, cases, .init = test_init, .exit = test_exit);
