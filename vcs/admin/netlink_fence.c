// SPDX-License-Identifier: GPL-2.0-only
/*
 * Netlink commands for fence daemons: FENCE_ACCEPT, FENCE_DONE, and cleanup when a daemon closes
 * its socket.
 *
 * The daemon that accepted a request is identified by its socket, not by its netlink port ID. The
 * port ID is freed before the NETLINK_URELEASE notifier runs, so a restarted daemon may already be
 * using the same port ID. A struct fence_daemon therefore holds a reference to each socket that
 * accepts a request, and gives the socket an owner ID. The socket is considered closed once
 * SOCK_DEAD is set.
 *
 * Locking: fence_daemons_lock protects the list of daemons, and is not held across
 * vcs_fence_upcall_*().
 */
#include <linux/list.h>
#include <linux/mutex.h>
#include <linux/netlink.h>
#include <linux/notifier.h>
#include <linux/slab.h>
#include <net/sock.h>
#include "fence/fence.h"
#include "fence/upcall.h"
#include "netlink.h"

struct fence_daemon {
	struct list_head node;
	struct sock *sk;	/* the fence daemon's socket; a reference is held */
	u32 owner;		/* nonzero ID that identifies @sk to the "upcall" fence method */
};

static DEFINE_MUTEX(fence_daemons_lock);
static LIST_HEAD(fence_daemons);
static u32 last_owner;

static u32 fence_daemon_find_id_locked(const struct sock *sk)
{
	struct fence_daemon *daemon;

	lockdep_assert_held(&fence_daemons_lock);
	list_for_each_entry(daemon, &fence_daemons, node)
		if (daemon->sk == sk)
			return daemon->owner;
	return 0;
}

static u32 fence_daemon_find_id(const struct sock *sk)
{
	u32 owner;

	mutex_lock(&fence_daemons_lock);
	owner = fence_daemon_find_id_locked(sk);
	mutex_unlock(&fence_daemons_lock);
	return owner;
}

static bool daemon_id_is_in_use_locked(u32 owner)
{
	struct fence_daemon *daemon;

	lockdep_assert_held(&fence_daemons_lock);
	list_for_each_entry(daemon, &fence_daemons, node)
		if (daemon->owner == owner)
			return true;
	return !owner;
}

/*
 * Returns the ID of the fence daemon with socket @sk, assigning an ID on the first call. Returns 0
 * if out of memory.
 */
static u32 fence_daemon_get_or_assign_id(struct sock *sk)
{
	struct fence_daemon *new = kzalloc(sizeof(*new), GFP_KERNEL);
	u32 owner;

	if (!new)
		return 0;
	mutex_lock(&fence_daemons_lock);
	owner = fence_daemon_find_id_locked(sk);
	if (!owner) {
		do {
			owner = ++last_owner;
		} while (daemon_id_is_in_use_locked(owner));
		sock_hold(sk);
		new->sk = sk;
		new->owner = owner;
		list_add(&new->node, &fence_daemons);
		new = NULL;
	}
	mutex_unlock(&fence_daemons_lock);
	kfree(new);
	return owner;
}

static int fill_accept_reply(struct sk_buff *skb, const char *cluster,
			     const struct vcs_fence_ticket *ticket)
{
	if (nla_put_string(skb, VCS_A_CLUSTER, cluster) ||
	    vcs_nl_put_u64(skb, VCS_A_REQUEST, ticket->id) ||
	    nla_put_u32(skb, VCS_A_NODEID, ticket->nodeid) ||
	    vcs_nl_put_u64(skb, VCS_A_INCARNATION, ticket->incarnation) ||
	    nla_put_string(skb, VCS_A_REASON, ticket->reason) ||
	    nla_put_u32(skb, VCS_A_TIMEOUT_MS, ticket->timeout_ms) ||
	    nla_put_u32(skb, VCS_A_DELAY_MS, ticket->delay_ms) ||
	    (ticket->need_power_off && nla_put_flag(skb, VCS_A_POWER_FENCE_REQUIRED)) ||
	    vcs_nl_put_u64(skb, VCS_A_COOKIE, ticket->cookie))
		return -EMSGSIZE;
	return 0;
}

static int set_fence_accept_error_extack(struct genl_info *info, int err)
{
	struct nlattr *attr = info->attrs[VCS_A_REQUEST];

	switch (err) {
	case -ENOENT:
		return vcs_nl_error(info->extack, attr, err,
				    "REQUEST: no such fence request on this node; it may have ended already");
	case -EBUSY:
		return vcs_nl_error(info->extack, attr, err,
				    "REQUEST: already accepted by another daemon; wait for the next FENCE_READY");
	default:
		return err;
	}
}

/*
 * Ends an accepted fence request and records its result as unknown. Called when the FENCE_ACCEPT
 * reply could not be sent. The daemon cannot report a result without that reply, so the request
 * would otherwise have to time out.
 */
static void abort_accepted_fence_request(struct net *net, const char *cluster, u32 owner,
					 const struct vcs_fence_ticket *ticket)
{
	vcs_fence_upcall_done(net, cluster, ticket->id, ticket->cookie, owner,
			      VCS_FENCE_UNKNOWN,
			      "failed to send the request to the fence daemon");
}

static void log_fence_attempt(struct genl_info *info, enum vcs_log_code code, u32 nodeid,
			      u64 incarnation, const char *text)
{
	struct vcs_cluster *cluster;

	cluster = vcs_cluster_get(genl_info_net(info),
				  nla_data(info->attrs[VCS_A_CLUSTER]));
	if (!cluster)
		return;
	if (code == VCS_LOG_FENCE_FAILURE)
		vcs_log(cluster, code, nodeid, incarnation, "{node %u} %s: %s",
			READ_ONCE(cluster->local_nodeid), vcs_fence_result_text(VCS_FENCE_FAILED),
			text);
	else
		vcs_log(cluster, code, nodeid, incarnation, "upcall: %s", text);
	vcs_cluster_put(cluster);
}

int vcs_nl_fence_accept_doit(struct sk_buff *skb, struct genl_info *info)
{
	struct nlattr *timeout = info->attrs[VCS_A_TIMEOUT_MS];
	struct vcs_fence_ticket ticket;
	struct sk_buff *reply;
	const char *cluster;
	void *hdr;
	u32 owner;
	int err;

	err = vcs_nl_require_attr(info->attrs, info->extack, VCS_A_CLUSTER);
	if (!err)
		err = vcs_nl_require_attr(info->attrs, info->extack, VCS_A_REQUEST);
	if (err)
		return err;
	cluster = nla_data(info->attrs[VCS_A_CLUSTER]);

	/* Allocate the reply first, so that no allocation can fail after accepting the request. */
	reply = genlmsg_new(GENLMSG_DEFAULT_SIZE, GFP_KERNEL);
	owner = fence_daemon_get_or_assign_id(NETLINK_CB(skb).sk);
	err = -ENOMEM;
	if (!reply || !owner)
		goto free_reply;
	hdr = genlmsg_put_reply(reply, info, &vcs_genl_family, 0, VCS_CMD_FENCE_ACCEPT);
	if (!hdr)
		goto free_reply;

	err = vcs_fence_upcall_accept(genl_info_net(info), cluster,
				      nla_get_u64(info->attrs[VCS_A_REQUEST]),
				      owner,
				      timeout ? nla_get_u32(timeout) : 0,
				      &ticket);
	if (err) {
		err = set_fence_accept_error_extack(info, err);
		goto free_reply;
	}
	err = fill_accept_reply(reply, cluster, &ticket);
	if (err) {
		nlmsg_free(reply);
	} else {
		genlmsg_end(reply, hdr);
		err = genlmsg_reply(reply, info);
	}
	if (err)
		abort_accepted_fence_request(genl_info_net(info), cluster, owner, &ticket);
	else
		log_fence_attempt(info, VCS_LOG_FENCE_ATTEMPT, ticket.nodeid, ticket.incarnation,
				  "fence daemon accepted the request");
	memzero_explicit(&ticket, sizeof(ticket));
	return err;

free_reply:
	nlmsg_free(reply);
	return err;
}

static int set_fence_done_error_extack(struct genl_info *info, int err)
{
	switch (err) {
	case -ENOENT:
	case -ESTALE:
		return vcs_nl_error(info->extack, info->attrs[VCS_A_REQUEST],
				    -ESTALE,
				    "REQUEST: the fence request has already ended; result ignored");
	case -EPERM:
		return vcs_nl_error(info->extack, info->attrs[VCS_A_COOKIE],
				    err,
				    "COOKIE: does not match; send the cookie from FENCE_ACCEPT, on the same socket");
	default:
		return err;
	}
}

/* Logs a fence result that arrives after cancellation: the agent may still have fenced the node. */
static void log_late_fence_result(struct genl_info *info, u32 owner, const char *text)
{
	struct nlattr **attrs = info->attrs;
	u32 result = nla_get_u32(attrs[VCS_A_RESULT]);
	char msg[VCS_TEXT_MAX + 1];
	u64 incarnation;
	u32 nodeid;

	if (!vcs_fence_upcall_pop_cancelled(genl_info_net(info),
					    nla_get_u64(attrs[VCS_A_REQUEST]),
					    nla_get_u64(attrs[VCS_A_COOKIE]), owner,
					    &nodeid, &incarnation))
		return;
	snprintf(msg, sizeof(msg), "late result ignored: %s: %s", vcs_fence_result_str(result),
		 text);
	log_fence_attempt(info, result == VCS_FENCE_SUCCESS ? VCS_LOG_FENCE_SUCCESS :
							      VCS_LOG_FENCE_ATTEMPT,
			  nodeid, incarnation, msg);
}

/*
 * Handles a FENCE_DONE without RESULT, with which the daemon reports an intermediate failure. Logs
 * the TEXT attribute, and leaves the request in progress.
 */
static int log_intermediate_fence_failure(struct genl_info *info, u32 owner)
{
	struct nlattr **attrs = info->attrs;
	u64 incarnation;
	u32 nodeid;
	int err;

	if (!attrs[VCS_A_TEXT])
		return vcs_nl_require_attr(attrs, info->extack, VCS_A_RESULT);
	err = vcs_fence_upcall_get_target(genl_info_net(info),
					  nla_data(attrs[VCS_A_CLUSTER]),
					  nla_get_u64(attrs[VCS_A_REQUEST]),
					  nla_get_u64(attrs[VCS_A_COOKIE]), owner,
					  &nodeid, &incarnation);
	if (err)
		return set_fence_done_error_extack(info, err);
	log_fence_attempt(info, VCS_LOG_FENCE_FAILURE, nodeid, incarnation,
			  nla_data(attrs[VCS_A_TEXT]));
	return 0;
}

int vcs_nl_fence_done_doit(struct sk_buff *skb, struct genl_info *info)
{
	static const enum vcs_attr required[] = {
		VCS_A_CLUSTER, VCS_A_REQUEST, VCS_A_COOKIE,
	};
	struct nlattr **attrs = info->attrs;
	u32 owner = fence_daemon_find_id(NETLINK_CB(skb).sk);
	const char *text = "";
	int i, err;

	for (i = 0; i < ARRAY_SIZE(required); i++) {
		err = vcs_nl_require_attr(attrs, info->extack, required[i]);
		if (err)
			return err;
	}
	if (!owner)
		return set_fence_done_error_extack(info, -EPERM);
	if (!attrs[VCS_A_RESULT])
		return log_intermediate_fence_failure(info, owner);
	if (attrs[VCS_A_TEXT])
		text = nla_data(attrs[VCS_A_TEXT]);
	err = vcs_fence_upcall_done(genl_info_net(info),
				    nla_data(attrs[VCS_A_CLUSTER]),
				    nla_get_u64(attrs[VCS_A_REQUEST]),
				    nla_get_u64(attrs[VCS_A_COOKIE]), owner,
				    nla_get_u32(attrs[VCS_A_RESULT]), text);
	if (err == -ESTALE)
		log_late_fence_result(info, owner, text);
	return err ? set_fence_done_error_extack(info, err) : 0;
}

/* Unlinks and returns a fence daemon in @net whose socket is closed, or NULL if there is none. */
static struct fence_daemon *pop_disconnected_fence_daemon(struct net *net)
{
	struct fence_daemon *daemon;

	mutex_lock(&fence_daemons_lock);
	list_for_each_entry(daemon, &fence_daemons, node) {
		if (net_eq(sock_net(daemon->sk), net) &&
		    sock_flag(daemon->sk, SOCK_DEAD)) {
			list_del(&daemon->node);
			mutex_unlock(&fence_daemons_lock);
			return daemon;
		}
	}
	mutex_unlock(&fence_daemons_lock);
	return NULL;
}

static void fence_daemon_free(struct fence_daemon *daemon)
{
	sock_put(daemon->sk);
	kfree(daemon);
}

static int fence_on_socket_release(struct notifier_block *nb, unsigned long event,
				   void *data)
{
	const struct netlink_notify *notify = data;
	struct fence_daemon *daemon;

	if (event != NETLINK_URELEASE || notify->protocol != NETLINK_GENERIC)
		return NOTIFY_DONE;
	while ((daemon = pop_disconnected_fence_daemon(notify->net))) {
		vcs_fence_upcall_requeue_accepted(notify->net, daemon->owner);
		fence_daemon_free(daemon);
	}
	vcs_fence_upcall_fail_unaccepted(notify->net);
	return NOTIFY_DONE;
}

static struct notifier_block netlink_notifier = {
	.notifier_call = fence_on_socket_release,
};

int vcs_nl_fence_init(void)
{
	return netlink_register_notifier(&netlink_notifier);
}

/*
 * The list of fence daemons can be freed without fence_daemons_lock: the netlink family is already
 * unregistered, so no command can be running, and the notifier is unregistered first.
 */
void vcs_nl_fence_exit(void)
{
	struct fence_daemon *daemon, *next;

	netlink_unregister_notifier(&netlink_notifier);
	list_for_each_entry_safe(daemon, next, &fence_daemons, node) {
		list_del(&daemon->node);
		fence_daemon_free(daemon);
	}
}
