// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests the netlink commands of fence daemons, FENCE_ACCEPT and FENCE_DONE. The fence method
 * "upcall" is replaced by stubs.
 */
#include <linux/netlink.h>

#include "vcs/fence/fence.h"
#include "vcs/fence/upcall.h"
#include "vcs/admin/netlink.h"
#include "suite.h"

#define UNUSED_PORTID	0x7ffffff1
#define COOKIE		0xc00c1e

struct genl_family vcs_genl_family = {
	.name = "kunit",
	.maxattr = VCS_A_MAX,
};

static struct {
	int accept_ret;
	u32 accepts, owner;
	u32 dones;
	u64 id, cookie;
	u32 done_owner;
	enum vcs_fence_result result;
	int done_ret;
	bool cancelled;
	u32 logged;
	enum vcs_log_code logged_code;
	u64 logged_incarnation;
	char log[VCS_TEXT_MAX + 1];
} seen;

static struct vcs_cluster cluster;

int vcs_fence_upcall_accept(struct net *net, const char *cluster, u64 id,
			    u32 owner, u32 timeout_ms,
			    struct vcs_fence_ticket *ticket)
{
	seen.accepts++;
	seen.owner = owner;
	memset(ticket, 0, sizeof(*ticket));
	ticket->id = id;
	ticket->cookie = COOKIE;
	ticket->nodeid = 3;
	return seen.accept_ret;
}

int vcs_fence_upcall_done(struct net *net, const char *cluster, u64 id,
			  u64 cookie, u32 owner, enum vcs_fence_result result,
			  const char *text)
{
	seen.dones++;
	seen.id = id;
	seen.cookie = cookie;
	seen.done_owner = owner;
	seen.result = result;
	return seen.done_ret;
}

int vcs_fence_upcall_get_target(struct net *net, const char *cluster, u64 id,
				u64 cookie, u32 owner, u32 *nodeid, u64 *incarnation)
{
	*nodeid = 3;
	*incarnation = 0x3a;
	return seen.done_ret;
}

bool vcs_fence_upcall_pop_cancelled(struct net *net, u64 id, u64 cookie, u32 owner,
				    u32 *nodeid, u64 *incarnation)
{
	*nodeid = 3;
	*incarnation = 0x3a;
	return seen.cancelled && id == 7 && cookie == COOKIE && owner == seen.owner;
}

void vcs_fence_upcall_requeue_accepted(struct net *net, u32 owner)
{
}

void vcs_fence_upcall_fail_unaccepted(struct net *net)
{
}

struct vcs_cluster *vcs_cluster_get(struct net *net, const char *name)
{
	return &cluster;
}

void vcs_cluster_put(struct vcs_cluster *c)
{
}

void vcs_log(struct vcs_cluster *c, enum vcs_log_code code, u32 nodeid,
	     u64 incarnation, const char *fmt, ...)
{
	va_list args;

	seen.logged = nodeid;
	seen.logged_code = code;
	seen.logged_incarnation = incarnation;
	va_start(args, fmt);
	vscnprintf(seen.log, sizeof(seen.log), fmt, args);
	va_end(args);
}

/* The arguments of a netlink handler. */
struct call {
	struct {
		struct nlattr attr;
		char data[8];
	} cluster, request, cookie, result, text;
	struct nlattr *attrs[VCS_A_MAX + 1];
	struct netlink_ext_ack extack;
	struct nlmsghdr nlh;
	struct genl_info info;
	struct sk_buff *skb;
};

static void add_request_attr(struct call *call, struct nlattr *attr, enum vcs_attr type,
			     const void *data, size_t len)
{
	attr->nla_type = type;
	attr->nla_len = NLA_HDRLEN + len;
	memcpy(nla_data(attr), data, len);
	call->attrs[type] = attr;
}

static struct call *alloc_handler_args(struct kunit *test)
{
	struct call *call = test_alloc(test, sizeof(*call));
	static const char name[] = "alpha";
	u64 id = 7;

	call->skb = alloc_skb(64, GFP_KERNEL);
	KUNIT_ASSERT_NOT_NULL(test, call->skb);
	NETLINK_CB(call->skb).sk = init_net.genl_sock;
	add_request_attr(call, &call->cluster.attr, VCS_A_CLUSTER, &name, sizeof(name));
	add_request_attr(call, &call->request.attr, VCS_A_REQUEST, &id, sizeof(id));
	call->info.attrs = call->attrs;
	call->info.extack = &call->extack;
	call->info.nlhdr = &call->nlh;
	call->info.snd_portid = UNUSED_PORTID;
	genl_info_net_set(&call->info, &init_net);
	return call;
}

static void add_result_attr(struct call *call)
{
	u64 cookie = COOKIE;
	u32 result = VCS_FENCE_SUCCESS;

	add_request_attr(call, &call->cookie.attr, VCS_A_COOKIE, &cookie, sizeof(cookie));
	add_request_attr(call, &call->result.attr, VCS_A_RESULT, &result, sizeof(result));
}

/* If the reply to FENCE_ACCEPT is lost, the daemon runs no agent, so the attempt ends at once. */
static void lost_accept_reply_ends_attempt_test(struct kunit *test)
{
	struct call *call = alloc_handler_args(test);

	KUNIT_EXPECT_LT(test, vcs_nl_fence_accept_doit(call->skb, &call->info), 0);
	KUNIT_EXPECT_EQ(test, seen.accepts, 1);
	KUNIT_EXPECT_EQ(test, seen.dones, 1);
	KUNIT_EXPECT_EQ(test, seen.id, 7);
	KUNIT_EXPECT_EQ(test, seen.cookie, COOKIE);
	KUNIT_EXPECT_EQ(test, seen.done_owner, seen.owner);
	KUNIT_EXPECT_EQ(test, seen.result, VCS_FENCE_UNKNOWN);
	kfree_skb(call->skb);
}

static void refused_accept_sets_extack_test(struct kunit *test)
{
	static const int errors[] = { -ENOENT, -EBUSY };
	struct call *call = alloc_handler_args(test);
	int i;

	for (i = 0; i < ARRAY_SIZE(errors); i++) {
		seen.accept_ret = errors[i];
		KUNIT_EXPECT_EQ(test, errors[i],
				vcs_nl_fence_accept_doit(call->skb, &call->info));
		KUNIT_EXPECT_PTR_EQ(test, call->extack.bad_attr,
				    (const struct nlattr *)
				    call->attrs[VCS_A_REQUEST]);
		KUNIT_EXPECT_NOT_NULL(test, strstr(call->extack._msg,
						   "REQUEST"));
	}
	KUNIT_EXPECT_EQ(test, seen.dones, 0);
	kfree_skb(call->skb);
}

static void done_without_accept_is_rejected_test(struct kunit *test)
{
	struct call *call = alloc_handler_args(test);

	add_result_attr(call);
	KUNIT_EXPECT_EQ(test, -EPERM,
			vcs_nl_fence_done_doit(call->skb, &call->info));
	KUNIT_EXPECT_EQ(test, seen.dones, 0);
	KUNIT_EXPECT_NOT_NULL(test, strstr(call->extack._msg, "COOKIE"));
	kfree_skb(call->skb);
}

/* A socket keeps its owner ID across FENCE_ACCEPT commands, and can thus report the result. */
static void socket_keeps_owner_id_across_commands_test(struct kunit *test)
{
	struct call *call = alloc_handler_args(test);
	u32 owner;

	seen.accept_ret = -EBUSY;
	vcs_nl_fence_accept_doit(call->skb, &call->info);
	owner = seen.owner;
	KUNIT_EXPECT_NE(test, owner, 0);
	vcs_nl_fence_accept_doit(call->skb, &call->info);
	KUNIT_EXPECT_EQ(test, seen.owner, owner);
	add_result_attr(call);
	KUNIT_EXPECT_EQ(test, 0, vcs_nl_fence_done_doit(call->skb, &call->info));
	KUNIT_EXPECT_EQ(test, seen.dones, 1);
	KUNIT_EXPECT_EQ(test, seen.done_owner, owner);
	KUNIT_EXPECT_EQ(test, seen.result, VCS_FENCE_SUCCESS);
	kfree_skb(call->skb);
}

/* A late fence result is ignored, but it is logged to explain why the node was powered off. */
static void late_result_is_logged_test(struct kunit *test)
{
	struct call *call = alloc_handler_args(test);

	seen.accept_ret = -EBUSY;
	vcs_nl_fence_accept_doit(call->skb, &call->info);
	add_result_attr(call);
	seen.done_ret = -ESTALE;
	KUNIT_EXPECT_EQ(test, -ESTALE,
			vcs_nl_fence_done_doit(call->skb, &call->info));
	KUNIT_EXPECT_EQ(test, seen.logged, 0);
	seen.cancelled = true;
	KUNIT_EXPECT_EQ(test, -ESTALE,
			vcs_nl_fence_done_doit(call->skb, &call->info));
	KUNIT_EXPECT_EQ(test, seen.logged, 3);
	KUNIT_EXPECT_EQ(test, seen.logged_incarnation, 0x3a);
	KUNIT_EXPECT_STREQ(test, seen.log,
			   "upcall: late result ignored: success: ");
	kfree_skb(call->skb);
}

/* TEXT without RESULT is logged immediately, and does not complete the request. */
static void text_without_result_is_only_logged_test(struct kunit *test)
{
	struct call *call = alloc_handler_args(test);

	seen.accept_ret = -EBUSY;
	vcs_nl_fence_accept_doit(call->skb, &call->info);
	add_result_attr(call);
	call->attrs[VCS_A_RESULT] = NULL;
	KUNIT_EXPECT_EQ(test, -EINVAL, vcs_nl_fence_done_doit(call->skb, &call->info));
	add_request_attr(call, &call->text.attr, VCS_A_TEXT, "no way", sizeof("no way"));
	KUNIT_EXPECT_EQ(test, 0, vcs_nl_fence_done_doit(call->skb, &call->info));
	KUNIT_EXPECT_EQ(test, seen.logged, 3);
	KUNIT_EXPECT_STREQ(test, seen.log, "{node 0} failed to fence the node: no way");
	KUNIT_EXPECT_EQ(test, seen.logged_code, VCS_LOG_FENCE_FAILURE);
	seen.logged = 0;
	seen.done_ret = -ESTALE;
	KUNIT_EXPECT_EQ(test, -ESTALE, vcs_nl_fence_done_doit(call->skb, &call->info));
	KUNIT_EXPECT_EQ(test, seen.logged, 0);
	KUNIT_EXPECT_EQ(test, seen.dones, 0);
	kfree_skb(call->skb);
}

static int netlink_fence_init(struct kunit *test)
{
	memset(&seen, 0, sizeof(seen));
	return vcs_nl_fence_init();
}

static void netlink_fence_exit(struct kunit *test)
{
	vcs_nl_fence_exit();
}

static struct kunit_case cases[] = {
	KUNIT_CASE(lost_accept_reply_ends_attempt_test),
	KUNIT_CASE(refused_accept_sets_extack_test),
	KUNIT_CASE(done_without_accept_is_rejected_test),
	KUNIT_CASE(socket_keeps_owner_id_across_commands_test),
	KUNIT_CASE(late_result_is_logged_test),
	KUNIT_CASE(text_without_result_is_only_logged_test),
	{}
};

VCS_TEST_SUITE(netlink_fence, cases, .init = netlink_fence_init, .exit = netlink_fence_exit);
