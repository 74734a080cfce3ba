// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests the netlink attributes of a cluster and of a log entry: WAITING_FOR in each state, and
 * -EMSGSIZE in place of a truncated message. The rest of the core is replaced by stubs.
 */
#include "vcs/membership/state.h"
#include "vcs/fence/unfence.h"
#include "vcs/listener/listener.h"
#include "vcs/admin/netlink.h"
#include "vcs/msg/msg.h"
#include "suite.h"

static struct {
	u32 stateful;
	bool synced;
	const char *listener_wait;	/* waiting_for of listener 2; NULL: no listeners */
	u64 grace_left;
} core;

static struct vcs_cluster *cluster;
static struct sk_buff *skb;

struct vcs_view *vcs_current_view_locked(struct vcs_cluster *cluster)
{
	return rcu_dereference_protected(cluster->view, true);
}

u32 vcs_listeners_nr_stateful_locked(struct vcs_cluster *cluster)
{
	return core.stateful;
}

u64 vcs_provider_grace_left_ms_locked(const struct vcs_cluster *cluster)
{
	return core.grace_left;
}

const char *vcs_quorum_reason_locked(const struct vcs_cluster *cluster)
{
	return cluster->quorum_reason;
}

bool vcs_sync_is_done_locked(struct vcs_cluster *cluster)
{
	return core.synced;
}

bool vcs_needs_agent_unfence_locked(const struct vcs_cluster *cluster)
{
	return false;
}

const char *vcs_unfence_pending_method_locked(struct vcs_cluster *cluster)
{
	return NULL;
}

int vcs_listener_get_info_locked(struct vcs_cluster *cluster, u32 index,
				 struct vcs_listener_info *info)
{
	if (!core.listener_wait || index > 1)
		return -ENOENT;
	memset(info, 0, sizeof(*info));
	if (index)
		strscpy(info->waiting_for, core.listener_wait,
			sizeof(info->waiting_for));
	return 0;
}

static struct nlattr *find_attr(enum vcs_attr type)
{
	struct nlattr *attr = nla_find((struct nlattr *)skb->data, skb->len,
				       type);

	return attr;
}

static const char *get_string_attr(enum vcs_attr type)
{
	return find_attr(type) ? nla_data(find_attr(type)) : "(none)";
}

static u64 get_u64_attr(enum vcs_attr type)
{
	return find_attr(type) ? nla_get_u64(find_attr(type)) : 0xdeadbeef;
}

static u32 get_u32_attr(enum vcs_attr type)
{
	return find_attr(type) ? nla_get_u32(find_attr(type)) : 0xdeadbeef;
}

static void rebuild_cluster_msg(struct kunit *test)
{
	skb_trim(skb, 0);
	KUNIT_EXPECT_EQ(test, 0, vcs_nl_fill_cluster_locked(skb, cluster));
}

static void waiting_for_attr_matches_cluster_state_test(struct kunit *test)
{
	static const struct {
		enum vcs_cluster_state state;
		bool quorate, synced;
		u32 stateful;
		const char *listener_wait, *text;
	} table[] = {
		{ VCS_CLUSTER_LOADING, false, false, 0, NULL,
		  "module:vcs-provider-maker" },
		{ VCS_CLUSTER_JOINING, false, false, 0, NULL, "view" },
		{ VCS_CLUSTER_SUSPENDED, false, true, 1, "fence:3", "provider" },
		{ VCS_CLUSTER_EVICTED, false, true, 1, "stop", "listeners" },
		{ VCS_CLUSTER_LEAVING, false, true, 0, "stop", "" },
		{ VCS_CLUSTER_MEMBER, false, false, 1, "stop", "quorum" },
		{ VCS_CLUSTER_MEMBER, true, false, 1, "stop", "sync" },
		{ VCS_CLUSTER_MEMBER, true, true, 1, "fence:3", "fence:3" },
		{ VCS_CLUSTER_MEMBER, true, true, 0, "", "" },
		{ VCS_CLUSTER_MEMBER, true, true, 0, NULL, "" },
		{ VCS_CLUSTER_LEFT, false, false, 0, NULL, "" },
	};
	int i;

	for (i = 0; i < ARRAY_SIZE(table); i++) {
		cluster->state = table[i].state;
		cluster->quorate = table[i].quorate;
		core.synced = table[i].synced;
		core.stateful = table[i].stateful;
		core.listener_wait = table[i].listener_wait;
		rebuild_cluster_msg(test);
		KUNIT_EXPECT_STREQ_MSG(test, get_string_attr(VCS_A_WAITING_FOR),
				       table[i].text, "row %d", i);
	}
}

static void state_and_quorum_reasons_are_reported_test(struct kunit *test)
{
	strscpy(cluster->quorum_reason, "two of three",
		sizeof(cluster->quorum_reason));
	strscpy(cluster->state_reason, "forced leave",
		sizeof(cluster->state_reason));
	cluster->state = VCS_CLUSTER_MEMBER;
	rebuild_cluster_msg(test);
	KUNIT_EXPECT_STREQ(test, get_string_attr(VCS_A_QUORUM_REASON), "two of three");
	KUNIT_EXPECT_STREQ(test, get_string_attr(VCS_A_REASON), "forced leave");
}

static struct vcs_view *make_view(struct kunit *test)
{
	struct vcs_view *view;

	view = test_alloc(test, struct_size(view, members, 2));
	view->generation = 0x1122334455667788;
	view->expected_votes = 9;
	view->quorum = 5;
	view->nr_members = 2;
	view->members[0].votes = 3;
	view->members[1].votes = 4;
	view->uuid.id[15] = 0xaa;
	return view;
}

static void cluster_attrs_match_cluster_test(struct kunit *test)
{
	struct vcs_view *view = make_view(test);

	cluster->error = -ECANCELED;
	cluster->options.callback_timeout_ms = 30000;
	cluster->local_nodeid = 7;
	cluster->incarnation = 0x8877665544332211;
	rebuild_cluster_msg(test);
	KUNIT_EXPECT_NULL(test, find_attr(VCS_A_GENERATION));
	KUNIT_EXPECT_NULL(test, find_attr(VCS_A_UUID));
	KUNIT_EXPECT_NULL(test, find_attr(VCS_A_GRACE_LEFT_MS));
	core.grace_left = 7300;
	rcu_assign_pointer(cluster->view, view);
	rebuild_cluster_msg(test);
	KUNIT_EXPECT_STREQ(test, get_string_attr(VCS_A_CLUSTER), "alpha");
	KUNIT_EXPECT_STREQ(test, get_string_attr(VCS_A_PROVIDER), "maker");
	KUNIT_EXPECT_EQ(test, (s32)get_u32_attr(VCS_A_ERROR), -ECANCELED);
	KUNIT_EXPECT_EQ(test, get_u32_attr(VCS_A_CALLBACK_TIMEOUT_MS), 30000);
	KUNIT_EXPECT_EQ(test, get_u32_attr(VCS_A_LOCAL_NODE), 7);
	KUNIT_EXPECT_EQ(test, get_u64_attr(VCS_A_INCARNATION),
			0x8877665544332211);
	KUNIT_EXPECT_EQ(test, get_u64_attr(VCS_A_GENERATION),
			0x1122334455667788);
	KUNIT_EXPECT_EQ(test, get_u32_attr(VCS_A_TOTAL_VOTES), 7);
	KUNIT_EXPECT_EQ(test, get_u32_attr(VCS_A_EXPECTED_VOTES), 9);
	KUNIT_EXPECT_EQ(test, get_u32_attr(VCS_A_QUORUM), 5);
	KUNIT_EXPECT_EQ(test, get_u32_attr(VCS_A_NR_MEMBERS), 2);
	KUNIT_EXPECT_EQ(test, get_u64_attr(VCS_A_GRACE_LEFT_MS), 7300);
	KUNIT_EXPECT_EQ(test, 0, memcmp(nla_data(find_attr(VCS_A_UUID)),
					&view->uuid, VCS_UUID_LEN));
}

static void log_attrs_match_entry_test(struct kunit *test)
{
	struct vcs_log_entry *entry;

	entry = test_alloc(test, sizeof(*entry));
	*entry = (struct vcs_log_entry){
		.seq = 1, .time_ns = 2, .incarnation = 3, .generation = 4,
		.nodeid = 5, .code = VCS_LOG_SYNC, .text = "words",
	};
	KUNIT_EXPECT_EQ(test, 0, vcs_nl_fill_log_entry(skb, entry));
	KUNIT_EXPECT_EQ(test, get_u64_attr(VCS_A_LOG_SEQ), 1);
	KUNIT_EXPECT_EQ(test, get_u64_attr(VCS_A_TIME_NS), 2);
	KUNIT_EXPECT_EQ(test, get_u64_attr(VCS_A_INCARNATION), 3);
	KUNIT_EXPECT_EQ(test, get_u64_attr(VCS_A_GENERATION), 4);
	KUNIT_EXPECT_EQ(test, get_u32_attr(VCS_A_NODEID), 5);
	KUNIT_EXPECT_EQ(test, get_u32_attr(VCS_A_LOG_CODE), VCS_LOG_SYNC);
	KUNIT_EXPECT_STREQ(test, get_string_attr(VCS_A_TEXT), "words");
}

static int fill_cluster(const struct vcs_log_entry *entry)
{
	return vcs_nl_fill_cluster_locked(skb, cluster);
}

static int fill_log(const struct vcs_log_entry *entry)
{
	return vcs_nl_fill_log_entry(skb, entry);
}

/* Expects @fill to return -EMSGSIZE for each buffer size that is too small. */
static void expect_emsgsize(struct kunit *test,
			    int (*fill)(const struct vcs_log_entry *entry),
			    const struct vcs_log_entry *entry)
{
	int need, size, used;

	skb_trim(skb, 0);
	KUNIT_EXPECT_EQ(test, 0, fill(entry));
	need = skb->len;
	size = need + skb_tailroom(skb);
	/* 64-bit attributes are padded, so use only offsets that are multiples of 8. */
	for (used = ALIGN(size - need + 1, 8); used <= size; used += 8) {
		skb_trim(skb, 0);
		skb_put(skb, used);
		KUNIT_EXPECT_EQ_MSG(test, -EMSGSIZE, fill(entry),
				    "%d bytes free, %d needed", size - used,
				    need);
	}
}

static void small_buffer_returns_emsgsize_test(struct kunit *test)
{
	struct vcs_log_entry *entry;

	entry = test_alloc(test, sizeof(*entry));
	rcu_assign_pointer(cluster->view, make_view(test));
	expect_emsgsize(test, fill_cluster, NULL);
	expect_emsgsize(test, fill_log, entry);
}

static int test_init(struct kunit *test)
{
	memset(&core, 0, sizeof(core));
	cluster = kunit_kzalloc(test, sizeof(*cluster), GFP_KERNEL);
	skb = alloc_skb(2048, GFP_KERNEL);
	if (!cluster || !skb)
		return -ENOMEM;
	strscpy(cluster->name, "alpha", sizeof(cluster->name));
	strscpy(cluster->provider_name, "maker",
		sizeof(cluster->provider_name));
	return 0;
}

static void test_exit(struct kunit *test)
{
	kfree_skb(skb);
}

static struct kunit_case cases[] = {
	KUNIT_CASE(waiting_for_attr_matches_cluster_state_test),
	KUNIT_CASE(state_and_quorum_reasons_are_reported_test),
	KUNIT_CASE(cluster_attrs_match_cluster_test),
	KUNIT_CASE(log_attrs_match_entry_test),
	KUNIT_CASE(small_buffer_returns_emsgsize_test),
	{}
};

VCS_TEST_SUITE(netlink_fill, cases, .init = test_init, .exit = test_exit);
