// SPDX-License-Identifier: GPL-2.0-only
/*
 * Netlink commands for user-space listeners, which are implemented in listener/.
 *
 * User-space listeners are allowed only in the initial network namespace. Any other namespace is
 * destroyed when its last process exits. If that process were the client, the cluster would be torn
 * down along with the namespace instead of waiting for the client to be restarted.
 *
 * Locking: none here.
 */
#include <linux/netlink.h>
#include <linux/notifier.h>
#include <linux/slab.h>
#include <net/sock.h>

#include "listener/user.h"
#include "netlink.h"
#include "vcs_address.h"

#define DEFAULT_CLIENT_TIMEOUT_MS	10000	/* time a client has to respond or restart */
/*
 * Size of the reply buffer; enough for a start callback with the maximum number of members and
 * departed nodes.
 */
#define REPLY_MAX	(32 * 1024)

static int put_member(struct sk_buff *skb, const struct vcs_group_member *m,
		      enum vcs_group_phase phase)
{
	struct nlattr *nest = nla_nest_start(skb, VCS_A_MEMBER);

	if (!nest || nla_put_u32(skb, VCS_A_NODEID, m->nodeid) ||
	    vcs_nl_put_u64(skb, VCS_A_INCARNATION, m->incarnation) ||
	    nla_put_u32(skb, VCS_A_GROUP_PHASE, phase) ||
	    vcs_nl_put_u64(skb, VCS_A_RECOVERY_SEQ, m->joined_seq) ||
	    nla_put_u32(skb, VCS_A_SLOT, m->slot) ||
	    (*m->hostname && nla_put_string(skb, VCS_A_HOSTNAME, m->hostname)) ||
	    vcs_address_put_attr(skb, VCS_A_ADDRESS, &m->addr))
		return -EMSGSIZE;
	nla_nest_end(skb, nest);
	return 0;
}

static int put_membership_change(struct sk_buff *skb, const struct vcs_change *change)
{
	int err = vcs_nl_put_u64(skb, VCS_A_RECOVERY_SEQ, change->id.seq);
	const struct vcs_group_member *m;

	for (m = change->members; m < change->members + change->nr_members && !err; m++)
		err = put_member(skb, m, m->joined ? VCS_GROUP_JOINING : VCS_GROUP_STOPPED);
	for (m = change->left; m < change->left + change->nr_left && !err; m++)
		err = put_member(skb, m, VCS_GROUP_LEFT);
	for (m = change->failed; m < change->failed + change->nr_failed && !err; m++)
		err = put_member(skb, m, m->withdrawn ? VCS_GROUP_WITHDRAWN : VCS_GROUP_FAILED);
	if (!err && change->first)
		err = nla_put_flag(skb, VCS_A_FIRST);
	if (!err)
		err = nla_put_u32(skb, VCS_A_LOCAL_NODE, change->local->nodeid);
	return err;
}

static int put_last_start_members(struct sk_buff *skb, const struct vcs_user_last_start *last)
{
	int err = vcs_nl_put_u64(skb, VCS_A_RECOVERY_SEQ, last->recovery_seq);
	struct nlattr *nest;
	u32 i;

	for (i = 0; i < last->nr && !err; i++) {
		nest = nla_nest_start(skb, VCS_A_MEMBER);
		if (!nest || nla_put_u32(skb, VCS_A_NODEID, last->members[i].nodeid) ||
		    vcs_nl_put_u64(skb, VCS_A_INCARNATION, last->members[i].incarnation) ||
		    nla_put_u32(skb, VCS_A_GROUP_PHASE, VCS_GROUP_STOPPED))
			return -EMSGSIZE;
		nla_nest_end(skb, nest);
	}
	return err;
}

static int set_listen_error_extack(struct genl_info *info, int err)
{
	struct nlattr *cluster = info->attrs[VCS_A_CLUSTER];
	struct nlattr *listener = info->attrs[VCS_A_LISTENER];

	switch (err) {
	case -EBUSY:
		return vcs_nl_error(info->extack, listener, err,
				    "LISTENER: name already in use by another client on this node");
	case -EEXIST:
		return vcs_nl_error(info->extack, listener, err,
				    "LISTENER: name already in use by a kernel listener on this node");
	case -EINVAL:
		return vcs_nl_error(info->extack, info->attrs[VCS_A_LEVEL] ?: listener, err,
				    "LEVEL, STORAGE_FENCE_OK, SELF_FENCE: must match the existing listener or group");
	case -EPROTO:
		return vcs_nl_error(info->extack, listener, err,
				    "LISTENER: the group belongs to a kernel consumer with a version; use the same software on all nodes");
	case -EPERM:
		return vcs_nl_error(info->extack, info->attrs[VCS_A_SELF_FENCE],
				    err,
				    "SELF_FENCE: the cluster was joined with on_eviction=stop or without permission to reboot");
	case -EROFS:
		return vcs_nl_error(info->extack, cluster, err,
				    "CLUSTER: this node joined as a witness, which cannot use shared resources");
	case -ESHUTDOWN:
		return vcs_nl_error(info->extack, cluster, err,
				    "CLUSTER: this node is leaving or is no longer a member");
	case -ENOSPC:
		return vcs_nl_error(info->extack, listener, err,
				    "LISTENER: too many listeners on this node; see vcsctl listener list");
	case -EOPNOTSUPP:
		return vcs_nl_error(info->extack, cluster, err,
				    "CLUSTER: groups are unavailable, because the provider does not support agreed messages");
	default:
		return err;
	}
}

static u32 attr_get_u32_or_default(struct genl_info *info, enum vcs_attr type, u32 def)
{
	return info->attrs[type] ? nla_get_u32(info->attrs[type]) : def;
}

static int attach_client_and_fill_reply(struct vcs_cluster *cluster, struct sk_buff *skb,
					struct genl_info *info, struct sk_buff *reply, void *hdr,
					struct vcs_user_last_start *last)
{
	const struct vcs_user_options options = {
		.level = attr_get_u32_or_default(info, VCS_A_LEVEL, VCS_LEVEL_USER),
		.storage_fence_ok = nla_get_flag(info->attrs[VCS_A_STORAGE_FENCE_OK]),
		.self_fence = nla_get_flag(info->attrs[VCS_A_SELF_FENCE]),
		.notify_changes = nla_get_flag(info->attrs[VCS_A_NOTIFY_CHANGES]),
		.dirty = !info->attrs[VCS_A_DIRTY] || nla_get_u8(info->attrs[VCS_A_DIRTY]),
		.timeout_ms = attr_get_u32_or_default(info, VCS_A_CLIENT_TIMEOUT_MS,
						      DEFAULT_CLIENT_TIMEOUT_MS),
	};
	u64 cookie;
	int err;

	err = vcs_user_attach_to_listener(cluster, nla_data(info->attrs[VCS_A_LISTENER]),
					  &options, NETLINK_CB(skb).sk, info->snd_portid,
					  &cookie, last);
	if (err)
		return set_listen_error_extack(info, err);
	/* The reply buffer is large enough, so adding these attributes cannot fail. */
	err = vcs_nl_put_u64(reply, VCS_A_COOKIE, cookie);
	if (!err)
		err = put_last_start_members(reply, last);
	genlmsg_end(reply, hdr);
	return err;
}

int vcs_nl_listen_doit(struct sk_buff *skb, struct genl_info *info)
{
	struct vcs_cluster *cluster;
	struct vcs_user_last_start *last;
	struct sk_buff *reply;
	void *hdr;
	int err;

	err = vcs_nl_require_attr(info->attrs, info->extack, VCS_A_LISTENER);
	if (err)
		return err;
	if (!net_eq(genl_info_net(info), &init_net))
		return vcs_nl_error(info->extack, NULL, -EPERM,
				    "listeners are supported only in the initial network namespace");
	cluster = vcs_nl_cluster_get(genl_info_net(info), info->attrs, info->extack);
	if (IS_ERR(cluster))
		return PTR_ERR(cluster);
	/* Allocate the reply first, so that no allocation can fail after the client is attached. */
	last = kzalloc(sizeof(*last), GFP_KERNEL);
	reply = genlmsg_new(NLMSG_GOODSIZE, GFP_KERNEL);
	hdr = reply ? genlmsg_put_reply(reply, info, &vcs_genl_family, 0,
					VCS_CMD_LISTEN) : NULL;
	err = last && hdr ? attach_client_and_fill_reply(cluster, skb, info, reply, hdr, last) :
			    -ENOMEM;
	if (err)
		nlmsg_free(reply);
	else
		err = genlmsg_reply(reply, info);
	kfree(last);
	vcs_cluster_put(cluster);
	return err;
}

static int put_callback_attrs(const struct vcs_user_call *call, void *arg)
{
	struct sk_buff *skb = arg;

	if (nla_put_u32(skb, VCS_A_CALLBACK, call->call) ||
	    vcs_nl_put_u64(skb, VCS_A_CALLBACK_SEQ, call->number))
		return -EMSGSIZE;
	switch (call->call) {
	case VCS_LISTENER_CB_START:
		return put_membership_change(skb, call->change);
	case VCS_LISTENER_CB_MESSAGE:
		return nla_put_u32(skb, VCS_A_NODEID, call->nodeid) ?:
		       nla_put(skb, VCS_A_DATA, call->len, call->data);
	case VCS_LISTENER_CB_CLUSTER_CHANGED:
		return nla_put_u8(skb, VCS_A_QUORATE, call->quorate);
	case VCS_LISTENER_CB_ENDED:
		return nla_put_s32(skb, VCS_A_ERROR, call->error);
	default:
		return 0;
	}
}

static int set_stale_cookie_extack(struct genl_info *info)
{
	return vcs_nl_error(info->extack, info->attrs[VCS_A_COOKIE], -ESTALE,
			    "COOKIE: unknown client; its listener has unregistered or timed out");
}

static int reply_with_next_callback(struct genl_info *info, u64 cookie, size_t size)
{
	struct sk_buff *reply = genlmsg_new(size, GFP_KERNEL);
	struct nlattr *received = info->attrs[VCS_A_CALLBACK_SEQ];
	void *hdr;
	int err;

	if (!reply)
		return -ENOMEM;
	hdr = genlmsg_put_reply(reply, info, &vcs_genl_family, 0, VCS_CMD_LISTENER_NEXT);
	err = hdr ? vcs_user_next_callback(cookie, received ? nla_get_u64(received) : 0,
					   put_callback_attrs, reply) : -EMSGSIZE;
	if (err) {
		nlmsg_free(reply);
		return err;
	}
	genlmsg_end(reply, hdr);
	err = genlmsg_reply(reply, info);
	if (err)
		vcs_user_schedule_notify_retry(cookie);
	return err;
}

int vcs_nl_listener_next_doit(struct sk_buff *skb, struct genl_info *info)
{
	u64 cookie;
	int err;

	err = vcs_nl_require_attr(info->attrs, info->extack, VCS_A_COOKIE);
	if (err)
		return err;
	cookie = nla_get_u64(info->attrs[VCS_A_COOKIE]);
	err = reply_with_next_callback(info, cookie, NLMSG_GOODSIZE);
	if (err == -EMSGSIZE)
		err = reply_with_next_callback(info, cookie, REPLY_MAX);
	return err == -ESTALE ? set_stale_cookie_extack(info) : err;
}

static int listener_op_dispatch(struct nlattr **attrs, u64 cookie, enum vcs_listener_op op)
{
	switch (op) {
	case VCS_LISTENER_OP_STOPPED:
		return vcs_user_complete_stop(cookie);
	case VCS_LISTENER_OP_DONE:
		return vcs_user_complete_start(cookie, nla_get_u64(attrs[VCS_A_RECOVERY_SEQ]),
					       attrs[VCS_A_ERROR] ?
					       nla_get_s32(attrs[VCS_A_ERROR]) : 0);
	case VCS_LISTENER_OP_SEND:
		return vcs_user_send(cookie, attrs[VCS_A_RECOVERY_SEQ] ?
				     nla_get_u64(attrs[VCS_A_RECOVERY_SEQ]) : 0,
				     nla_data(attrs[VCS_A_DATA]),
				     nla_len(attrs[VCS_A_DATA]));
	case VCS_LISTENER_OP_WITHDRAW:
		return vcs_user_withdraw(cookie);
	case VCS_LISTENER_OP_LEAVE:
		return vcs_user_leave(cookie);
	case VCS_LISTENER_OP_SET_DIRTY:
		return vcs_user_set_dirty(cookie, nla_get_u8(attrs[VCS_A_DIRTY]));
	case VCS_LISTENER_OP_SET_WAITING_FOR:
		return vcs_user_set_waiting_for(cookie, nla_data(attrs[VCS_A_WAITING_FOR]));
	}
	return -EINVAL;
}

static int set_listener_op_error_extack(struct genl_info *info, int err)
{
	struct nlattr **attrs = info->attrs;

	switch (err) {
	case -ESTALE:
		if (attrs[VCS_A_RECOVERY_SEQ])
			return vcs_nl_error(info->extack, attrs[VCS_A_RECOVERY_SEQ],
					    err,
					    "RECOVERY_SEQ: this recovery has already completed or was aborted");
		return set_stale_cookie_extack(info);
	case -EAGAIN:
		return vcs_nl_error(info->extack, attrs[VCS_A_DATA], err,
				    "DATA: 64 messages are in flight; retry after one has been delivered");
	case -ENOTCONN:
		return vcs_nl_error(info->extack, attrs[VCS_A_OP], err,
				    "OP: the listener has withdrawn or ended");
	case -EINVAL:
		return vcs_nl_error(info->extack, attrs[VCS_A_OP], err,
				    "OP: STOPPED is not valid now, because no stop is in progress");
	default:
		return err;
	}
}

int vcs_nl_listener_op_doit(struct sk_buff *skb, struct genl_info *info)
{
	struct nlattr **attrs = info->attrs;
	enum vcs_listener_op op;
	int err;

	err = vcs_nl_require_attr(attrs, info->extack, VCS_A_COOKIE);
	if (!err)
		err = vcs_nl_require_attr(attrs, info->extack, VCS_A_OP);
	if (err)
		return err;
	op = nla_get_u32(attrs[VCS_A_OP]);
	if (op == VCS_LISTENER_OP_DONE)
		err = vcs_nl_require_attr(attrs, info->extack, VCS_A_RECOVERY_SEQ);
	else if (op == VCS_LISTENER_OP_SEND)
		err = vcs_nl_require_attr(attrs, info->extack, VCS_A_DATA);
	else if (op == VCS_LISTENER_OP_SET_DIRTY)
		err = vcs_nl_require_attr(attrs, info->extack, VCS_A_DIRTY);
	else if (op == VCS_LISTENER_OP_SET_WAITING_FOR)
		err = vcs_nl_require_attr(attrs, info->extack, VCS_A_WAITING_FOR);
	if (err)
		return err;
	err = listener_op_dispatch(attrs, nla_get_u64(attrs[VCS_A_COOKIE]), op);
	return err ? set_listener_op_error_extack(info, err) : 0;
}

int vcs_nl_send_listener_ready(struct net *net, u32 port, const char *cluster,
			       const char *listener)
{
	struct sk_buff *skb = genlmsg_new(NLMSG_GOODSIZE, GFP_NOIO);
	void *hdr;

	if (!skb)
		return -ENOMEM;
	hdr = genlmsg_put(skb, 0, 0, &vcs_genl_family, 0, VCS_CMD_LISTENER_READY);
	if (!hdr || nla_put_string(skb, VCS_A_CLUSTER, cluster) ||
	    nla_put_string(skb, VCS_A_LISTENER, listener)) {
		nlmsg_free(skb);
		return -EMSGSIZE;
	}
	genlmsg_end(skb, hdr);
	return genlmsg_unicast(net, skb, port);
}

static int listener_on_socket_release(struct notifier_block *nb, unsigned long event,
				      void *data)
{
	const struct netlink_notify *notify = data;

	if (event == NETLINK_URELEASE && notify->protocol == NETLINK_GENERIC)
		vcs_users_detach_closed_clients();
	return NOTIFY_DONE;
}

static struct notifier_block netlink_notifier = {
	.notifier_call = listener_on_socket_release,
};

int vcs_nl_listener_init(void)
{
	return netlink_register_notifier(&netlink_notifier);
}

void vcs_nl_listener_exit(void)
{
	netlink_unregister_notifier(&netlink_notifier);
}
