// SPDX-License-Identifier: GPL-2.0-only
/*
 * The generic netlink family "vcs": registration, and the commands that join, leave and fence.
 *
 * Commands that change state have GENL_ADMIN_PERM. Both the caller and the opener of the socket
 * need CAP_NET_ADMIN and CAP_SYS_ADMIN in the initial user namespace (netlink_perm.h), so root in
 * another user namespace has read-only access.
 *
 * JOIN loads the provider module from a work item. Loading the module in the handler could
 * deadlock: the module may register a netlink family, and that registration waits for all running
 * handlers.
 *
 * Locking: handlers run in parallel. The fence commands take cluster.lock.
 */
#include <linux/capability.h>
#include <linux/mm.h>
#include <linux/module.h>
#include <linux/netlink.h>

#include "fence/unfence.h"
#include "fence/request.h"
#include "listener/user.h"
#include "membership/join.h"
#include "membership/leave.h"
#include "netlink.h"
#include "netlink_perm.h"

/*
 * In Linux 6.1, an extack message must stay valid after the handler returns. Messages that quote
 * part of the request are therefore formatted into a ring of static buffers. Netlink first measures
 * a message and then copies it, and the buffer may be reused in between. All messages are padded to
 * the same length, so that reuse can garble the text but cannot change its length.
 */
#define QUOTE_SLOTS	16
#define QUOTE_LEN	120

static char quotes[QUOTE_SLOTS][QUOTE_LEN];
static atomic_t next_quote;

static const char *extack_format_quoted(const char *prefix, const char *str, const char *suffix)
{
	unsigned int slot = atomic_inc_return(&next_quote);
	char *to = quotes[slot % QUOTE_SLOTS];
	char text[QUOTE_LEN];

	snprintf(text, sizeof(text), "%s'%.48s'%s", prefix, str, suffix);
	snprintf(to, QUOTE_LEN, "%-*s", QUOTE_LEN - 1, text);
	return to;
}

/* Sets the extack message for @err and returns @err. @bad_opt is the rejected option, or "". */
static int set_join_error_extack(struct genl_info *info, int err, const char *bad_opt)
{
	struct nlattr *cluster = info->attrs[VCS_A_CLUSTER];

	switch (err) {
	case -EEXIST:
		return vcs_nl_error(info->extack, cluster, err,
				    "CLUSTER: name already in use in this network namespace; leave that cluster first");
	case -EALREADY:
		return vcs_nl_error(info->extack, cluster, err,
				    "CLUSTER: already joined with the same parameters");
	case -EBUSY:
		return vcs_nl_error(info->extack, cluster, err,
				    "CLUSTER: still in use from the previous join; unmount its filesystems and stop its services");
	case -EINVAL:
		return vcs_nl_error(info->extack,
				    info->attrs[VCS_A_OPTIONS], err,
				    extack_format_quoted("OPTIONS: ", bad_opt,
							 " is not accepted; see vcsctl(8)"));
	case -ESHUTDOWN:
		return vcs_nl_error(info->extack, cluster, err,
				    "CLUSTER: the network namespace is being destroyed; join from another namespace");
	default:
		return err;
	}
}

/* Parses the NODE attributes into request->nodes, which the caller must kvfree(). */
static int join_parse_nodes(struct genl_info *info, struct vcs_join_request *request)
{
	int count = vcs_nl_parse_nodes(info, NULL, VCS_MEMBERS_MAX);
	struct vcs_nodelist_entry *nodes;

	if (count <= 0)
		return count;
	nodes = kvcalloc(count, sizeof(*nodes), GFP_KERNEL);
	if (!nodes)
		return -ENOMEM;
	request->nodes = nodes;
	request->nr_nodes = count;
	count = vcs_nl_parse_nodes(info, nodes, count);
	return count < 0 ? count : 0;
}

static int parse_request_and_begin_join(struct sk_buff *skb, struct genl_info *info)
{
	struct vcs_join_request request = { 0 };
	struct nlattr **attrs = info->attrs;
	char bad_opt[48];
	int err;

	err = vcs_nl_require_attr(attrs, info->extack, VCS_A_CLUSTER);
	if (!err)
		err = vcs_nl_require_attr(attrs, info->extack, VCS_A_PROVIDER);
	if (err)
		return err;
	request.name = nla_data(attrs[VCS_A_CLUSTER]);
	request.provider = nla_data(attrs[VCS_A_PROVIDER]);
	if (attrs[VCS_A_OPTIONS])
		request.options = nla_data(attrs[VCS_A_OPTIONS]);
	if (attrs[VCS_A_KEY])
		request.key = nla_data(attrs[VCS_A_KEY]);
	if (attrs[VCS_A_NODELIST_BLOB]) {
		request.blob = nla_data(attrs[VCS_A_NODELIST_BLOB]);
		request.blob_len = nla_len(attrs[VCS_A_NODELIST_BLOB]);
	}
	/* netlink_capable() checks both the sender and the process that opened the socket. */
	request.cap_sys_boot = netlink_capable(skb, CAP_SYS_BOOT);

	err = join_parse_nodes(info, &request);
	if (!err) {
		err = __vcs_join_cluster(genl_info_net(info), &request, bad_opt, sizeof(bad_opt));
		err = set_join_error_extack(info, err, bad_opt);
	}
	kvfree(request.nodes);
	return err;
}

/*
 * Handles JOIN, and then wipes the request so that the cluster key is neither left in freed memory
 * nor echoed in an error reply. The request is parsed here, not by genetlink, so that a malformed
 * request is wiped too. A request is not wiped if genetlink rejects it before calling the handler
 * (a capability is missing, or NLM_F_DUMP is set).
 */
int vcs_nl_join_doit(struct sk_buff *skb, struct genl_info *info)
{
	int err;

	if (info->genlhdr->reserved)
		err = vcs_nl_error(info->extack, NULL, -EINVAL,
				   "the reserved field of the header must be 0");
	else
		err = genlmsg_parse(info->nlhdr, &vcs_genl_family,
				    info->attrs, VCS_A_MAX, vcs_join_nl_policy,
				    info->extack);
	if (!err)
		err = parse_request_and_begin_join(skb, info);
	memzero_explicit(genlmsg_data(info->genlhdr),
			 nlmsg_len(info->nlhdr) - GENL_HDRLEN);
	return err;
}

static int set_leave_error_extack(struct genl_info *info, int err, bool evicted)
{
	struct nlattr *cluster = info->attrs[VCS_A_CLUSTER];

	switch (err) {
	case -EBUSY:
		if (evicted)
			return vcs_nl_error(info->extack, cluster, err,
					    "CLUSTER: this node was evicted, but the cluster is still in use; unmount its filesystems and stop its services");
		return vcs_nl_error(info->extack, cluster, err,
				    "CLUSTER: in use; unmount or stop its users (see vcsctl listener list). With FORCE, this node will be fenced");
	case -EAGAIN:
		return vcs_nl_error(info->extack, cluster, err,
				    "CLUSTER: recovery in progress; try again later, or use FORCE");
	case -ESHUTDOWN:
		return vcs_nl_error(info->extack, cluster, err,
				    "CLUSTER: leave already in progress");
	default:
		return err;
	}
}

int vcs_nl_leave_doit(struct sk_buff *skb, struct genl_info *info)
{
	bool force = nla_get_flag(info->attrs[VCS_A_FORCE]);
	struct vcs_cluster *cluster;
	bool evicted;
	int err;

	cluster = vcs_nl_cluster_get(genl_info_net(info), info->attrs, info->extack);
	if (IS_ERR(cluster))
		return PTR_ERR(cluster);
	err = vcs_cluster_leave(cluster, force);
	if (force && vcs_unregister_clientless_listeners(cluster) && err == -EBUSY &&
	    !vcs_has_stateful_listeners(cluster))
		err = 0;
	evicted = READ_ONCE(cluster->state) == VCS_CLUSTER_EVICTED;
	vcs_cluster_put(cluster);
	return err ? set_leave_error_extack(info, err, evicted) : 0;
}

static int set_fence_error_extack(struct genl_info *info, int err)
{
	struct nlattr *nodeid = info->attrs[VCS_A_NODEID];
	struct nlattr *cluster = info->attrs[VCS_A_CLUSTER];

	switch (err) {
	case -ENOENT:
		return vcs_nl_error(info->extack, nodeid, err,
				    "NODEID: no such member; see GET_NODE");
	case -EOPNOTSUPP:
		return vcs_nl_error(info->extack, cluster, err,
				    "CLUSTER: cannot fence, because the provider does not support agreed messages");
	case -ENOTCONN:
		return vcs_nl_error(info->extack, cluster, err,
				    "CLUSTER: this node is not a member; run the command on a member");
	case -EINVAL:
		return vcs_nl_error(info->extack, nodeid, err,
				    "NODEID: cannot fence the local node; run the command on another member");
	case -EAGAIN:
		return vcs_nl_error(info->extack, nodeid, err,
				    "NODEID: too many fence requests in progress; try again later");
	case -ESHUTDOWN:
		return vcs_nl_error(info->extack, cluster, err,
				    "CLUSTER: this node is leaving; run the command on another member");
	default:
		return err;
	}
}

/*
 * Stores the request's INCARNATION attribute in *@incarnation and returns that pointer. Returns
 * NULL if the attribute is absent.
 */
static const u64 *get_optional_incarnation(struct genl_info *info, u64 *incarnation)
{
	struct nlattr *attr = info->attrs[VCS_A_INCARNATION];

	if (!attr)
		return NULL;
	*incarnation = nla_get_u64(attr);
	return incarnation;
}

int vcs_nl_fence_doit(struct sk_buff *skb, struct genl_info *info)
{
	struct nlattr *reason = info->attrs[VCS_A_REASON];
	struct vcs_cluster *cluster;
	u64 incarnation;
	int err;

	err = vcs_nl_require_attr(info->attrs, info->extack, VCS_A_NODEID);
	if (err)
		return err;
	cluster = vcs_nl_cluster_get(genl_info_net(info), info->attrs, info->extack);
	if (IS_ERR(cluster))
		return PTR_ERR(cluster);
	mutex_lock(&cluster->lock);
	err = vcs_request_member_fence_locked(cluster,
					      nla_get_u32(info->attrs[VCS_A_NODEID]),
					      get_optional_incarnation(info, &incarnation),
					      reason ? nla_data(reason) :
							   "requested by an administrator");
	mutex_unlock(&cluster->lock);
	vcs_cluster_put(cluster);
	if (err == -ESTALE)
		return vcs_nl_error(info->extack,
				    info->attrs[VCS_A_INCARNATION], err,
				    "INCARNATION: the current member has a different incarnation; see GET_NODE");
	return err ? set_fence_error_extack(info, err) : 0;
}

static int set_fence_confirm_error_extack(struct genl_info *info, int err)
{
	switch (err) {
	case -EOPNOTSUPP:
		return vcs_nl_error(info->extack, NULL, err,
				    "the provider cannot form a cluster while a node is absent; remove the node from the provider's configuration");
	case -EINVAL:
		return vcs_nl_error(info->extack, info->attrs[VCS_A_NODEID], err,
				    "NODEID: is the local node; only another node can be confirmed as powered off");
	case -EADDRINUSE:
		return vcs_nl_error(info->extack, info->attrs[VCS_A_NODEID],
				    err,
				    "NODEID: still sending heartbeats, so it is not powered off; see GET_CLUSTER");
	case -ENOENT:
		return vcs_nl_error(info->extack, info->attrs[VCS_A_NODEID],
				    err,
				    "NODEID: no fence is pending for that node, so there is nothing to confirm; see GET_FENCE");
	case -ESTALE:
		return vcs_nl_error(info->extack,
				    info->attrs[VCS_A_INCARNATION], err,
				    "INCARNATION: the pending fence is for a different incarnation; see GET_FENCE");
	default:
		return set_fence_error_extack(info, err);
	}
}

int vcs_nl_fence_confirm_doit(struct sk_buff *skb, struct genl_info *info)
{
	struct nlattr **attrs = info->attrs;
	struct vcs_cluster *cluster;
	u64 incarnation;
	int err;

	err = vcs_nl_require_attr(attrs, info->extack, VCS_A_NODEID);
	if (err)
		return err;
	cluster = vcs_nl_cluster_get(genl_info_net(info), attrs, info->extack);
	if (IS_ERR(cluster))
		return PTR_ERR(cluster);
	mutex_lock(&cluster->lock);
	err = vcs_fence_confirm_locked(cluster,
				       nla_get_u32(attrs[VCS_A_NODEID]),
				       get_optional_incarnation(info, &incarnation));
	mutex_unlock(&cluster->lock);
	vcs_cluster_put(cluster);
	return err ? set_fence_confirm_error_extack(info, err) : 0;
}

int vcs_nl_unfence_done_doit(struct sk_buff *skb, struct genl_info *info)
{
	struct nlattr **attrs = info->attrs;
	struct vcs_cluster *cluster;
	int err;

	err = vcs_nl_require_attr(attrs, info->extack, VCS_A_INCARNATION);
	if (err)
		return err;
	cluster = vcs_nl_cluster_get(genl_info_net(info), attrs, info->extack);
	if (IS_ERR(cluster))
		return PTR_ERR(cluster);
	mutex_lock(&cluster->lock);
	err = vcs_mark_unfenced_by_agent_locked(cluster, nla_get_u64(attrs[VCS_A_INCARNATION]));
	mutex_unlock(&cluster->lock);
	vcs_cluster_put(cluster);
	if (err)
		return vcs_nl_error(info->extack, attrs[VCS_A_INCARNATION], err,
				    "INCARNATION: unfencing not recorded: the local node is not a member with this incarnation");
	return 0;
}

static const struct genl_multicast_group vcs_genl_groups[] = {
	[VCS_NL_GROUP_EVENTS] = { .name = VCS_GENL_GROUP_EVENTS },
	[VCS_NL_GROUP_FENCE] = {
		.name = VCS_GENL_GROUP_FENCE,
		.flags = GENL_MCAST_CAP_SYS_ADMIN,
	},
};

struct genl_family vcs_genl_family __ro_after_init = {
	.name = VCS_GENL_NAME,
	.version = VCS_GENL_VERSION,
	.maxattr = VCS_A_MAX,
	.netnsok = true,
	.parallel_ops = true,
	.module = THIS_MODULE,
	.pre_doit = vcs_nl_check_perm,
	.resv_start_op = VCS_CMD_JOIN + 1,	/* the JOIN handler validates its request itself */
	.ops = vcs_nl_ops,
	.n_ops = ARRAY_SIZE(vcs_nl_ops),
	.mcgrps = vcs_genl_groups,
	.n_mcgrps = ARRAY_SIZE(vcs_genl_groups),
};

int vcs_netlink_init(void)
{
	int err;

	err = vcs_nl_fence_init();
	if (err)
		return err;
	err = vcs_nl_listener_init();
	if (err)
		goto err_fence;
	err = genl_register_family(&vcs_genl_family);
	if (err)
		goto err_listener;
	return 0;

err_listener:
	vcs_nl_listener_exit();
err_fence:
	vcs_nl_fence_exit();
	return err;
}

void vcs_netlink_exit(void)
{
	genl_unregister_family(&vcs_genl_family);
	vcs_nl_listener_exit();
	vcs_nl_fence_exit();
}

/* Autoload this module when user space looks up the netlink family by name. */
MODULE_ALIAS_GENL_FAMILY(VCS_GENL_NAME);
