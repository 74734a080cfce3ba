// SPDX-License-Identifier: GPL-2.0-only
/*
 * The generic netlink family of the userbridge: the commands that a daemon sends, and GET.
 *
 * Each error is reported as an errno together with an extended ack that gives the attribute and the
 * remedy. This file checks the syntax of a command and the ownership of the cluster. The core
 * validates the contents of views.
 *
 * Locking: all commands except GET run under bridge->cmd_lock. bridge->lock is taken to access the
 * state, and is never held while reporting to the core.
 */
#include <linux/mm.h>
#include <linux/random.h>
#include <linux/slab.h>
#include <net/sock.h>

#include "bridge.h"
#include "vcs/admin/netlink_perm.h"
#include "vcs_address.h"

#define UB_A(name)	BIT_ULL(VCS_UB_A_##name)

static u32 ub_attr_u32(struct genl_info *info, enum vcs_ub_attr attr)
{
	return nla_get_u32(info->attrs[attr]);
}

static u64 ub_attr_u64(struct genl_info *info, enum vcs_ub_attr attr)
{
	return nla_get_u64(info->attrs[attr]);
}

static const struct vcs_uuid *ub_attr_uuid(struct genl_info *info)
{
	return nla_data(info->attrs[VCS_UB_A_UUID]);
}

static const char *ub_attr_reason(struct genl_info *info)
{
	struct nlattr *attr = info->attrs[VCS_UB_A_REASON];

	return attr ? nla_data(attr) : "";
}

static const char *const missing_attr_text[VCS_UB_A_MAX + 1] = {
	[VCS_UB_A_CLUSTER] = "CLUSTER is missing: specify the cluster name",
	[VCS_UB_A_COOKIE] = "COOKIE is missing: specify the cookie returned by CLAIM",
	[VCS_UB_A_SEQ] = "SEQ is missing: specify the sequence number of the request",
	[VCS_UB_A_DEADLINE_MS] =
		"DEADLINE_MS is missing: specify the maximum interval between commands",
	[VCS_UB_A_UUID] = "UUID is missing: specify the cluster UUID",
	[VCS_UB_A_GENERATION] = "GENERATION is missing: specify the generation of the view",
	[VCS_UB_A_EXPECTED_VOTES] =
		"EXPECTED_VOTES is missing: specify the total of the configured votes",
	[VCS_UB_A_QUORUM] = "QUORUM is missing: specify the number of votes required",
	[VCS_UB_A_MEMBER] = "MEMBER is missing: a view must contain at least the local node",
	[VCS_UB_A_QUORATE] = "QUORATE is missing: specify whether the view is quorate",
	[VCS_UB_A_POSITION] = "POSITION is missing: number the messages of each view from 1",
	[VCS_UB_A_FROM] = "FROM is missing: specify the member that submitted the message",
	[VCS_UB_A_DATA] = "DATA is missing: specify the message payload",
	[VCS_UB_A_NODEID] = "NODEID is missing: specify the node ID",
	[VCS_UB_A_INCARNATION] = "INCARNATION is missing: specify the incarnation of the node",
	[VCS_UB_A_FENCE_COOKIE] = "FENCE_COOKIE is missing: specify a unique ID for this fence",
	[VCS_UB_A_ERROR] = "ERROR is missing: specify a negative errno",
	[VCS_UB_A_LEAVE_REASON] = "LEAVE_REASON is missing: specify why the node was evicted",
	[VCS_UB_A_SUSPECT] = "SUSPECT is missing: specify whether the node is suspect",
	[VCS_UB_A_STATE] = "STATE is missing: specify the data to store",
};

static int ub_set_extack_for_attr(struct genl_info *info, const struct nlattr *attr, int err,
				  const char *text)
{
	if (info->extack) {
		info->extack->_msg = text;
		info->extack->bad_attr = attr;
	}
	return err;
}

static int ub_nl_error(struct genl_info *info, enum vcs_ub_attr attr, int err, const char *text)
{
	return ub_set_extack_for_attr(info, info->attrs[attr], err, text);
}

static int ub_require_attr(struct genl_info *info, enum vcs_ub_attr attr)
{
	if (info->attrs[attr])
		return 0;
	NL_SET_ERR_ATTR_MISS(info->extack, NULL, attr);
	return ub_nl_error(info, attr, -EINVAL, missing_attr_text[attr] ?:
			   "a required attribute is missing");
}

static int ub_set_state_error_extack(struct genl_info *info, int err, const struct ub_error *error)
{
	return error->text ? ub_nl_error(info, error->attr, err,
					 error->text) : err;
}

/* Set the extended ack for an error from the core. If @err is -ESTALE, the ack points at @attr. */
static int ub_set_core_error_extack(struct genl_info *info, enum vcs_ub_attr attr, int err)
{
	switch (err) {
	case -ESTALE:
		return ub_nl_error(info, attr, err,
				   "the request does not match the current view; use GET to query it");
	case -ESHUTDOWN:
		return ub_nl_error(info, VCS_UB_A_CLUSTER, err,
				   "CLUSTER: the node is leaving; acknowledge LEAVE");
	default:
		return err;
	}
}

static int ub_require_attrs(struct genl_info *info, u64 required)
{
	int i, err = 0;

	for (i = 1; i <= VCS_UB_A_MAX && !err; i++)
		if (required & BIT_ULL(i))
			err = ub_require_attr(info, i);
	return err;
}

static struct ub_bridge *ub_get_requested_bridge(struct genl_info *info)
{
	struct ub_bridge *bridge;

	bridge = ub_bridge_get_by_name(genl_info_net(info),
				       nla_data(info->attrs[VCS_UB_A_CLUSTER]));
	if (!bridge)
		ub_nl_error(info, VCS_UB_A_CLUSTER, -ENOENT,
			    "CLUSTER: no such cluster; join it with the userbridge provider first");
	return bridge;
}

/*
 * Return an ID for the daemon with socket @sk. The ID is the socket's address, which stays unique
 * while a reference to @sk is held.
 */
static u64 ub_owner_id(const struct sock *sk)
{
	return (unsigned long)sk;
}

/* Send pending requests and schedule the tick work for the next deadline. */
static void ub_send_requests_and_schedule_tick(struct ub_bridge *bridge)
{
	bool unblocked;

	lockdep_assert_held(&bridge->cmd_lock);
	mutex_lock(&bridge->lock);
	ub_send_requests_locked(bridge);
	ub_schedule_tick_locked(bridge);
	unblocked = ub_try_unblock_submit(&bridge->state);
	mutex_unlock(&bridge->lock);
	/* Enough SUBMIT slots are free again, so let the core resume submitting messages. */
	if (unblocked)
		vcs_submit_ready(bridge->cluster);
}

static int fill_member_attr(struct sk_buff *skb, const struct vcs_member *m)
{
	struct nlattr *nest = nla_nest_start(skb, VCS_UB_A_MEMBER);

	if (!nest || nla_put_u32(skb, VCS_UB_NODE_A_NODEID, m->nodeid) ||
	    nla_put_u64_64bit(skb, VCS_UB_NODE_A_INCARNATION, m->incarnation,
			      VCS_UB_NODE_A_PAD) ||
	    nla_put_u64_64bit(skb, VCS_UB_NODE_A_JOINED_GENERATION,
			      m->joined_generation, VCS_UB_NODE_A_PAD) ||
	    nla_put_u32(skb, VCS_UB_NODE_A_VOTES, m->votes) ||
	    (m->flags & VCS_MEMBER_PREV_FENCED &&
	     nla_put_flag(skb, VCS_UB_NODE_A_PREV_FENCED)) ||
	    vcs_address_put_attr(skb, VCS_UB_NODE_A_ADDRESS, &m->addr))
		return -EMSGSIZE;
	nla_nest_end(skb, nest);
	return 0;
}

static int fill_view_attrs(struct sk_buff *skb, const struct vcs_view *view,
			   u64 position)
{
	const struct vcs_member *m;

	if (nla_put(skb, VCS_UB_A_UUID, VCS_UUID_LEN,
		    view->uuid.id) ||
	    ub_put_u64(skb, VCS_UB_A_GENERATION, view->generation) ||
	    nla_put_u32(skb, VCS_UB_A_EXPECTED_VOTES, view->expected_votes) ||
	    nla_put_u32(skb, VCS_UB_A_QUORUM, view->quorum) ||
	    ub_put_u64(skb, VCS_UB_A_POSITION, position))
		return -EMSGSIZE;
	vcs_view_for_each(m, view)
		if (fill_member_attr(skb, m))
			return -EMSGSIZE;
	return 0;
}

static int fill_join_info_attrs(struct sk_buff *skb, struct ub_bridge *bridge)
{
	struct vcs_join_info join_info;

	vcs_cluster_join_info(bridge->cluster, &join_info);
	if (ub_put_u64(skb, VCS_UB_A_LOAD_ID, join_info.load_id) ||
	    nla_put(skb, VCS_UB_A_PREV_INCARNATIONS, sizeof(join_info.prev_incarnations),
		    join_info.prev_incarnations) ||
	    nla_put(skb, VCS_UB_A_MACHINE_ID, sizeof(join_info.machine_id),
		    join_info.machine_id) ||
	    (join_info.drained && nla_put_flag(skb, VCS_UB_A_DRAINED)))
		return -EMSGSIZE;
	return 0;
}

/*
 * Return the buffer size for the CLAIM reply. The size is calculated from the actual contents,
 * because a daemon often restarts while memory is low, when a large allocation could fail. The
 * caller holds cmd_lock, so a STORE command cannot change saved_state_len in the meantime.
 */
static size_t ub_claim_reply_size(const struct ub_bridge *bridge, const struct vcs_view *view)
{
	lockdep_assert_held(&bridge->cmd_lock);
	/* Each MEMBER attribute takes at most 80 bytes, including padding. */
	return 1024 + nla_total_size(bridge->saved_state_len) +
	       (view ? view->nr_members * 80 : 0);
}

/* Fill in the CLAIM reply. @view is the core's current view, or NULL if there is no view yet. */
static int ub_fill_claim_reply(struct sk_buff *skb, struct ub_bridge *bridge,
			       const struct vcs_view *view)
{
	const struct ub_state *state = &bridge->state;

	lockdep_assert_held(&bridge->lock);
	if (nla_put_string(skb, VCS_UB_A_CLUSTER,
			   vcs_cluster_name(bridge->cluster)) ||
	    ub_put_u64(skb, VCS_UB_A_COOKIE, state->cookie) ||
	    ub_put_u64(skb, VCS_UB_A_INCARNATION,
		       vcs_cluster_incarnation(bridge->cluster)) ||
	    nla_put_u32(skb, VCS_UB_A_GRACE_MS, state->grace_ms) ||
	    fill_join_info_attrs(skb, bridge) ||
	    (state->suspended && nla_put_flag(skb, VCS_UB_A_SUSPENDED)) ||
	    (bridge->saved_state_len &&
	     nla_put(skb, VCS_UB_A_STATE, bridge->saved_state_len, bridge->saved_state)))
		return -EMSGSIZE;
	return view ? fill_view_attrs(skb, view, state->position) : 0;
}

static int fill_bridge_status(struct sk_buff *skb, struct ub_bridge *bridge)
{
	const struct ub_state *state = &bridge->state;
	u64 now = ub_now_ms();

	lockdep_assert_held(&bridge->lock);
	if (nla_put_string(skb, VCS_UB_A_CLUSTER,
			   vcs_cluster_name(bridge->cluster)) ||
	    nla_put_u32(skb, VCS_UB_A_GRACE_MS, state->grace_ms) ||
	    ub_put_u64(skb, VCS_UB_A_GENERATION, state->generation) ||
	    ub_put_u64(skb, VCS_UB_A_POSITION, state->position) ||
	    nla_put_u32(skb, VCS_UB_A_PENDING, ub_nr_pending_requests(state)))
		return -EMSGSIZE;
	if (bridge->sk &&
	    (nla_put_u32(skb, VCS_UB_A_OWNER, bridge->portid) ||
	     nla_put_u32(skb, VCS_UB_A_DEADLINE_MS, state->deadline_ms) ||
	     ub_put_u64(skb, VCS_UB_A_SILENT_MS, now - state->last_rx_ms)))
		return -EMSGSIZE;
	if (state->suspended &&
	    (nla_put_flag(skb, VCS_UB_A_SUSPENDED) ||
	     ub_put_u64(skb, VCS_UB_A_GRACE_LEFT_MS,
			ub_grace_left_ms(state, now))))
		return -EMSGSIZE;
	return 0;
}

/* Add a GET reply for @bridge to @skb. @cb is NULL unless this is a dump. */
static int fill_get_reply(struct sk_buff *skb, struct ub_bridge *bridge, u32 portid,
			  u32 seq, struct netlink_callback *cb)
{
	void *hdr = genlmsg_put(skb, portid, seq, &ub_genl_family,
				cb ? NLM_F_MULTI : 0, VCS_UB_CMD_GET);
	int err = -ENOENT;

	if (!hdr)
		return -EMSGSIZE;
	if (cb)
		genl_dump_check_consistent(cb, hdr);
	mutex_lock(&bridge->lock);
	if (!bridge->dead)
		err = fill_bridge_status(skb, bridge);
	mutex_unlock(&bridge->lock);
	if (err)
		genlmsg_cancel(skb, hdr);
	else
		genlmsg_end(skb, hdr);
	return err;
}

int vcs_userbridge_nl_get_doit(struct sk_buff *skb, struct genl_info *info)
{
	struct ub_bridge *bridge;
	struct sk_buff *reply;
	int err;

	err = ub_require_attrs(info, UB_A(CLUSTER));
	if (err)
		return err;
	bridge = ub_get_requested_bridge(info);
	if (!bridge)
		return -ENOENT;
	err = -ENOMEM;
	reply = genlmsg_new(GENLMSG_DEFAULT_SIZE, GFP_KERNEL);
	if (reply)
		err = fill_get_reply(reply, bridge, info->snd_portid, info->snd_seq,
				     NULL);
	ub_bridge_put(bridge);
	if (!err)
		return genlmsg_reply(reply, info);
	nlmsg_free(reply);
	return err == -ENOENT ? ub_nl_error(info, VCS_UB_A_CLUSTER, err,
					    "CLUSTER: the node has just left this cluster") :
				err;
}

int vcs_userbridge_nl_get_dumpit(struct sk_buff *skb, struct netlink_callback *cb)
{
	const struct nlattr *cluster =
		nlmsg_find_attr(cb->nlh, GENL_HDRLEN, VCS_UB_A_CLUSTER);
	struct ub_bridge *bridge;
	int err = 0;

	if (cluster) {
		NL_SET_ERR_MSG_ATTR(cb->extack, cluster,
				    "CLUSTER: not valid in a dump; omit NLM_F_DUMP to query one cluster");
		return -EINVAL;
	}
	while (!err && (bridge = ub_bridge_get_by_index(sock_net(skb->sk), cb->args[0],
							&cb->seq))) {
		err = fill_get_reply(skb, bridge, NETLINK_CB(cb->skb).portid,
				     cb->nlh->nlmsg_seq, cb);
		ub_bridge_put(bridge);
		/* Skip a bridge that has just been stopped. */
		if (err == -ENOENT)
			err = 0;
		if (!err)
			cb->args[0]++;
	}
	return skb->len;
}

static int bridge_set_owner_locked(struct ub_bridge *bridge, struct sk_buff *skb,
				   struct genl_info *info, struct sk_buff *reply,
				   const struct vcs_view *view)
{
	struct sock *sk = NETLINK_CB(skb).sk;
	struct ub_error error = { 0 };
	void *hdr;
	int err;

	lockdep_assert_held(&bridge->lock);
	err = ub_claim_ownership(&bridge->state, ub_owner_id(sk), get_random_u64(),
				 ub_attr_u32(info, VCS_UB_A_DEADLINE_MS), ub_now_ms(),
				 &error);
	if (err)
		return ub_set_state_error_extack(info, err, &error);
	sock_hold(sk);
	bridge->sk = sk;
	bridge->portid = info->snd_portid;
	hdr = genlmsg_put_reply(reply, info, &ub_genl_family, 0,
				VCS_UB_CMD_CLAIM);
	if (!hdr || ub_fill_claim_reply(reply, bridge, view)) {
		ub_bridge_disconnect_locked(bridge, "the state does not fit into the CLAIM reply");
		return ub_nl_error(info, VCS_UB_A_CLUSTER, -EMSGSIZE,
				   "CLUSTER: CLAIM failed, because the kernel's state does not fit into the reply");
	}
	genlmsg_end(reply, hdr);
	vcs_log(bridge->cluster, VCS_LOG_PROVIDER, 0, 0,
		"membership daemon connected (netlink port ID %u)", bridge->portid);
	return 0;
}

/*
 * Make the daemon that sent CLAIM the owner of the bridge. Reply while holding bridge->lock, so
 * that the daemon receives the reply before any request.
 */
static int bridge_set_owner_and_reply(struct ub_bridge *bridge, struct sk_buff *skb,
				      struct genl_info *info)
{
	const struct vcs_view *view = vcs_cluster_view_get(bridge->cluster);
	struct sk_buff *reply;
	int err = -ENOMEM;

	reply = genlmsg_new(ub_claim_reply_size(bridge, view), UB_GFP);
	if (!reply) {
		GENL_SET_ERR_MSG(info, "out of memory for the reply; retry CLAIM");
		goto put_view;
	}
	mutex_lock(&bridge->lock);
	err = bridge_set_owner_locked(bridge, skb, info, reply, view);
	if (err) {
		nlmsg_free(reply);
		goto unlock;
	}
	err = genlmsg_reply(reply, info);
	/* If sending the reply failed, disconnect the daemon so that it can retry CLAIM. */
	if (err) {
		ub_bridge_disconnect_locked(bridge, "failed to send the CLAIM reply to the daemon");
		ub_nl_error(info, VCS_UB_A_CLUSTER, err,
			    "CLUSTER: the socket's receive buffer is full; drain it and retry CLAIM");
	}
unlock:
	mutex_unlock(&bridge->lock);
put_view:
	vcs_view_put(view);
	return err;
}

/*
 * The daemon that owns the bridge resynchronizes by sending CLAIM again. In that case, disconnect
 * the daemon first, so that its old cookie becomes invalid and the kernel resends the pending
 * requests. Disconnecting also suspends the cluster.
 */
static void disconnect_sender_if_owner(struct ub_bridge *bridge, struct sk_buff *skb)
{
	mutex_lock(&bridge->lock);
	if (bridge->sk && bridge->sk == NETLINK_CB(skb).sk)
		ub_bridge_disconnect_locked(bridge, "the daemon has sent a new CLAIM");
	mutex_unlock(&bridge->lock);
}

/* Look up the command's bridge, take a reference and lock cmd_lock. May return an ERR_PTR(). */
static struct ub_bridge *bridge_get_and_lock(struct genl_info *info)
{
	struct ub_bridge *bridge = ub_get_requested_bridge(info);
	int err;

	if (!bridge)
		return ERR_PTR(-ENOENT);
	/* Wait killably: a VIEW command may hold cmd_lock for a long time. */
	err = mutex_lock_killable(&bridge->cmd_lock);
	if (err)
		goto put_bridge;
	if (!bridge->dead)
		return bridge;
	err = ub_nl_error(info, VCS_UB_A_CLUSTER, -ENOENT,
			  "CLUSTER: the node has just left this cluster");
	mutex_unlock(&bridge->cmd_lock);
put_bridge:
	ub_bridge_put(bridge);
	return ERR_PTR(err);
}

static void bridge_unlock_and_put(struct ub_bridge *bridge)
{
	mutex_unlock(&bridge->cmd_lock);
	ub_bridge_put(bridge);
}

int vcs_userbridge_nl_claim_doit(struct sk_buff *skb, struct genl_info *info)
{
	struct ub_bridge *bridge;
	int err;

	err = ub_require_attrs(info, UB_A(CLUSTER) | UB_A(DEADLINE_MS));
	if (err)
		return err;
	bridge = bridge_get_and_lock(info);
	if (IS_ERR(bridge))
		return PTR_ERR(bridge);
	disconnect_sender_if_owner(bridge, skb);
	ub_bridge_process_timeouts(bridge);
	err = bridge_set_owner_and_reply(bridge, skb, info);
	ub_send_requests_and_schedule_tick(bridge);
	bridge_unlock_and_put(bridge);
	return err;
}

struct ub_view {
	struct vcs_view_update update;
	struct vcs_member *members;
	struct vcs_departed *departed;
	u32 *fenced;
};

#define NODE_A(name)	BIT(VCS_UB_NODE_A_##name)

/* Parse a nested node attribute. @required and @optional are masks of the allowed attributes. */
static int parse_node_attr(struct nlattr **tb, const struct nlattr *attr, u32 required,
			   u32 optional, const char *error_text, struct genl_info *info)
{
	int i, err;

	err = nla_parse_nested(tb, VCS_UB_NODE_A_MAX, attr, vcs_userbridge_node_nl_policy,
			       info->extack);
	if (err)
		return err;
	for (i = VCS_UB_NODE_A_NODEID; i <= VCS_UB_NODE_A_MAX; i++) {
		if (required & BIT(i) && !tb[i])
			return ub_set_extack_for_attr(info, attr, -EINVAL, error_text);
		if (tb[i] && !((required | optional) & BIT(i)))
			return ub_set_extack_for_attr(info, tb[i], -EINVAL, error_text);
	}
	return 0;
}

static int parse_member(struct vcs_member *m, const struct nlattr *attr,
			struct genl_info *info)
{
	struct nlattr *tb[VCS_UB_NODE_A_MAX + 1];
	int err;

	err = parse_node_attr(tb, attr,
			      NODE_A(NODEID) | NODE_A(INCARNATION) | NODE_A(JOINED_GENERATION) |
				 NODE_A(VOTES),
			      NODE_A(PREV_FENCED) | NODE_A(ADDRESS),
			      "MEMBER: requires NODEID, INCARNATION, JOINED_GENERATION and VOTES; only PREV_FENCED and ADDRESS are optional",
			      info);
	if (err)
		return err;
	m->nodeid = nla_get_u32(tb[VCS_UB_NODE_A_NODEID]);
	m->incarnation = nla_get_u64(tb[VCS_UB_NODE_A_INCARNATION]);
	m->joined_generation =
		nla_get_u64(tb[VCS_UB_NODE_A_JOINED_GENERATION]);
	m->votes = nla_get_u32(tb[VCS_UB_NODE_A_VOTES]);
	m->flags = nla_get_flag(tb[VCS_UB_NODE_A_PREV_FENCED]) ?
		   VCS_MEMBER_PREV_FENCED : 0;
	if (tb[VCS_UB_NODE_A_ADDRESS])
		vcs_address_from_attr(&m->addr, tb[VCS_UB_NODE_A_ADDRESS], 0);
	return 0;
}

static int parse_departed(struct vcs_departed *d, const struct nlattr *attr,
			  struct genl_info *info)
{
	struct nlattr *tb[VCS_UB_NODE_A_MAX + 1];
	int err;

	err = parse_node_attr(tb, attr, NODE_A(NODEID) | NODE_A(INCARNATION) | NODE_A(REASON), 0,
			      "DEPARTED: requires exactly NODEID, INCARNATION and REASON",
			      info);
	if (err)
		return err;
	d->nodeid = nla_get_u32(tb[VCS_UB_NODE_A_NODEID]);
	d->incarnation = nla_get_u64(tb[VCS_UB_NODE_A_INCARNATION]);
	d->reason = nla_get_u32(tb[VCS_UB_NODE_A_REASON]);
	return 0;
}

static int view_count_node_attrs(struct ub_view *view, struct genl_info *info)
{
	struct vcs_view_update *update = &view->update;
	const struct nlattr *attr;
	u32 *nr;
	int rem;

	nlmsg_for_each_attr(attr, info->nlhdr, GENL_HDRLEN, rem) {
		if (nla_type(attr) == VCS_UB_A_MEMBER)
			nr = &update->nr_members;
		else if (nla_type(attr) == VCS_UB_A_DEPARTED)
			nr = &update->nr_departed;
		else if (nla_type(attr) == VCS_UB_A_FENCED)
			nr = &update->nr_fenced;
		else
			continue;
		if (++*nr > VCS_MEMBERS_MAX)
			return ub_set_extack_for_attr(info, attr, -EINVAL,
						      "MEMBER, DEPARTED, FENCED: too many attributes; a view has at most 1024 of each");
	}
	return 0;
}

static int view_parse_node_attrs(struct ub_view *view, struct genl_info *info)
{
	struct vcs_departed *d = view->departed;
	struct vcs_member *m = view->members;
	u32 *fenced = view->fenced;
	const struct nlattr *attr;
	int rem, err = 0;

	nlmsg_for_each_attr(attr, info->nlhdr, GENL_HDRLEN, rem) {
		if (nla_type(attr) == VCS_UB_A_MEMBER)
			err = parse_member(m++, attr, info);
		else if (nla_type(attr) == VCS_UB_A_DEPARTED)
			err = parse_departed(d++, attr, info);
		else if (nla_type(attr) == VCS_UB_A_FENCED)
			*fenced++ = nla_get_u32(attr);
		if (err)
			break;
	}
	return err;
}

/*
 * Parse a VIEW command. Returns 0, -ENOMEM or -EINVAL, and sets the extended ack on failure. The
 * caller must call ub_view_free() in all cases.
 */
static int ub_view_parse(struct ub_view *view, struct genl_info *info)
{
	struct vcs_view_update *update = &view->update;
	struct nlattr **attrs = info->attrs;
	int err;

	memset(view, 0, sizeof(*view));
	err = view_count_node_attrs(view, info);
	if (err)
		return err;
	view->members = kvcalloc(update->nr_members, sizeof(*view->members),
				 UB_GFP);
	view->departed = kvcalloc(update->nr_departed + 1,
				  sizeof(*view->departed), UB_GFP);
	view->fenced = kvcalloc(update->nr_fenced + 1, sizeof(*view->fenced),
				UB_GFP);
	if (!view->members || !view->departed || !view->fenced) {
		GENL_SET_ERR_MSG(info, "out of memory; send the same VIEW again");
		return -ENOMEM;
	}
	memcpy(&update->uuid, nla_data(attrs[VCS_UB_A_UUID]),
	       sizeof(update->uuid));
	update->generation = nla_get_u64(attrs[VCS_UB_A_GENERATION]);
	update->expected_votes = nla_get_u32(attrs[VCS_UB_A_EXPECTED_VOTES]);
	update->quorum = nla_get_u32(attrs[VCS_UB_A_QUORUM]);
	update->members = view->members;
	update->departed = view->departed;
	update->fenced = view->fenced;
	return view_parse_node_attrs(view, info);
}

static void ub_view_free(struct ub_view *view)
{
	kvfree(view->members);
	kvfree(view->departed);
	kvfree(view->fenced);
}

static int ub_cmd_resume(struct ub_bridge *bridge, struct genl_info *info)
{
	struct ub_error error = { 0 };
	int err;

	mutex_lock(&bridge->lock);
	err = ub_validate_resume_cmd(&bridge->state, ub_attr_uuid(info),
				     ub_attr_u64(info, VCS_UB_A_GENERATION), &error);
	mutex_unlock(&bridge->lock);
	if (err)
		return ub_set_state_error_extack(info, err, &error);
	/* Update the quorum state before resuming, so that the core does not use stale state. */
	err = vcs_set_quorate(bridge->cluster, ub_attr_uuid(info),
			      ub_attr_u64(info, VCS_UB_A_GENERATION),
			      nla_get_u8(info->attrs[VCS_UB_A_QUORATE]),
			      ub_attr_reason(info));
	if (err)
		return ub_set_core_error_extack(info, VCS_UB_A_GENERATION, err);
	/*
	 * Mark the bridge as resumed before notifying the core. If the daemon is lost between the
	 * two steps, the cluster is then suspended again. With the opposite order, the loss would
	 * go unnoticed.
	 */
	mutex_lock(&bridge->lock);
	ub_clear_suspended(&bridge->state);
	mutex_unlock(&bridge->lock);
	vcs_provider_resume(bridge->cluster);
	return 0;
}

/* Return the VIEW attribute that caused the core's error @err, or 0 if it is unknown. */
static enum vcs_ub_attr view_errno_to_bad_attr(int err)
{
	switch (err) {
	case -ESTALE:
		return VCS_UB_A_GENERATION;
	case -ESHUTDOWN:
		return VCS_UB_A_CLUSTER;
	default:
		return 0;
	}
}

static int ub_cmd_publish_view(struct ub_bridge *bridge, struct genl_info *info)
{
	const char *reason = NULL;
	struct ub_view view;
	int err;

	err = ub_view_parse(&view, info);
	if (err)
		goto free_view;
	mutex_lock(&bridge->lock);
	ub_view_publish_begin(&bridge->state, view.update.generation);
	mutex_unlock(&bridge->lock);
	err = vcs_try_publish_view(bridge->cluster, &view.update, &reason);
	mutex_lock(&bridge->lock);
	ub_view_publish_end(&bridge->state, &view.update.uuid, !err);
	mutex_unlock(&bridge->lock);
	if (err)
		ub_nl_error(info, view_errno_to_bad_attr(err), err, reason);
free_view:
	ub_view_free(&view);
	return err;
}

static int ub_cmd_set_quorate(struct ub_bridge *bridge, struct genl_info *info)
{
	int err;

	err = vcs_set_quorate(bridge->cluster, ub_attr_uuid(info),
			      ub_attr_u64(info, VCS_UB_A_GENERATION),
			      nla_get_u8(info->attrs[VCS_UB_A_QUORATE]),
			      ub_attr_reason(info));
	return err ? ub_set_core_error_extack(info, VCS_UB_A_GENERATION, err) : 0;
}

static int ub_cmd_join_failed(struct ub_bridge *bridge, struct genl_info *info)
{
	bool joined;

	mutex_lock(&bridge->lock);
	joined = bridge->state.generation;
	mutex_unlock(&bridge->lock);
	if (joined)
		return ub_nl_error(info, VCS_UB_A_ERROR, -EINVAL,
				   "ERROR: the join has already succeeded; send EVICTED if this node was removed");
	vcs_join_failed(bridge->cluster,
			nla_get_s32(info->attrs[VCS_UB_A_ERROR]),
			ub_attr_reason(info));
	return 0;
}

static int ub_cmd_report_evicted(struct ub_bridge *bridge, struct genl_info *info)
{
	vcs_report_evicted(bridge->cluster,
			   ub_attr_u32(info, VCS_UB_A_LEAVE_REASON),
			   ub_attr_reason(info));
	return 0;
}

static int ub_cmd_report_suspect(struct ub_bridge *bridge, struct genl_info *info)
{
	if (!vcs_cluster_is_member(bridge->cluster, ub_attr_u32(info, VCS_UB_A_NODEID)))
		return ub_nl_error(info, VCS_UB_A_NODEID, -ENOENT,
				   "NODEID: not a member of the current view");
	vcs_report_suspect(bridge->cluster, ub_attr_u32(info, VCS_UB_A_NODEID),
			   nla_get_u8(info->attrs[VCS_UB_A_SUSPECT]),
			   ub_attr_reason(info));
	return 0;
}

/* Set *@seq to the SEQ attribute if DELIVER carries this node's own message, otherwise to 0. */
static int parse_deliver_seq(struct ub_bridge *bridge, struct genl_info *info, u64 *seq)
{
	bool own = ub_attr_u32(info, VCS_UB_A_FROM) ==
		   vcs_cluster_local_nodeid(bridge->cluster);

	*seq = 0;
	if (!own && info->attrs[VCS_UB_A_SEQ])
		return ub_nl_error(info, VCS_UB_A_SEQ, -EINVAL,
				   "SEQ: only valid if FROM is the local node");
	if (!own)
		return 0;
	if (!info->attrs[VCS_UB_A_SEQ])
		return ub_require_attr(info, VCS_UB_A_SEQ);
	*seq = ub_attr_u64(info, VCS_UB_A_SEQ);
	return 0;
}

static int check_deliver_cmd(struct ub_bridge *bridge, struct genl_info *info,
			     u64 *seq)
{
	const struct nlattr *data = info->attrs[VCS_UB_A_DATA];
	const struct ub_state *state = &bridge->state;
	struct ub_error error = { 0 };
	int err;

	err = parse_deliver_seq(bridge, info, seq);
	if (err)
		return err;
	mutex_lock(&bridge->lock);
	err = ub_check_delivery_order(state, ub_attr_u64(info, VCS_UB_A_GENERATION),
				      ub_attr_u64(info, VCS_UB_A_POSITION), &error);
	if (!err && info->attrs[VCS_UB_A_SEQ])
		err = ub_check_msg_matches_submit(state, *seq, nla_data(data), nla_len(data),
						  &error);
	mutex_unlock(&bridge->lock);
	return err ? ub_set_state_error_extack(info, err, &error) : 0;
}

static int ub_cmd_deliver_msg(struct ub_bridge *bridge, struct genl_info *info)
{
	const struct nlattr *data = info->attrs[VCS_UB_A_DATA];
	u64 seq;
	int err;

	err = check_deliver_cmd(bridge, info, &seq);
	if (err)
		return err;
	if (!vcs_cluster_is_member(bridge->cluster, ub_attr_u32(info, VCS_UB_A_FROM)))
		return ub_nl_error(info, VCS_UB_A_FROM, -EPROTO,
				   "FROM: not a member of this view");
	err = vcs_deliver_msg(bridge->cluster, ub_attr_uuid(info),
			      ub_attr_u64(info, VCS_UB_A_GENERATION),
			      ub_attr_u32(info, VCS_UB_A_FROM), nla_data(data),
			      nla_len(data));
	/* Count a malformed message (-EPROTO) as delivered: every node ignores that message. */
	if (err && err != -EPROTO)
		return ub_set_core_error_extack(info, VCS_UB_A_GENERATION, err);
	mutex_lock(&bridge->lock);
	ub_record_delivery(&bridge->state, seq);
	mutex_unlock(&bridge->lock);
	return 0;
}

static int ub_cmd_ack_request(struct ub_bridge *bridge, struct genl_info *info)
{
	struct ub_error error = { 0 };
	enum vcs_ub_cmd cmd;
	int err;

	mutex_lock(&bridge->lock);
	err = ub_request_complete(&bridge->state, ub_attr_u64(info, VCS_UB_A_SEQ), &cmd,
				  &error);
	if (!err && cmd == VCS_UB_CMD_LEAVE)
		complete_all(&bridge->leave_done);
	mutex_unlock(&bridge->lock);
	return err ? ub_set_state_error_extack(info, err, &error) : 0;
}

static int ub_set_fence_error_extack(struct genl_info *info, int err)
{
	switch (err) {
	case -EINVAL:
		return ub_nl_error(info, VCS_UB_A_NODEID, err,
				   "NODEID: cannot fence the local node; send EVICTED instead");
	case -ENOENT:
		return ub_nl_error(info, VCS_UB_A_NODEID, err,
				   "NODEID: no member with this INCARNATION");
	case -EAGAIN:
		return ub_nl_error(info, VCS_UB_A_FENCE_COOKIE, err,
				   "FENCE_COOKIE: too many fences in progress; retry later");
	default:
		return ub_set_core_error_extack(info, VCS_UB_A_CLUSTER, err);
	}
}

static int ub_cmd_fence(struct ub_bridge *bridge, struct genl_info *info)
{
	u64 incarnation = ub_attr_u64(info, VCS_UB_A_INCARNATION);
	u64 cookie = ub_attr_u64(info, VCS_UB_A_FENCE_COOKIE);
	u32 nodeid = ub_attr_u32(info, VCS_UB_A_NODEID);
	struct nlattr *delay = info->attrs[VCS_UB_A_DELAY_MS];
	struct ub_error error = { 0 };
	int err;

	/*
	 * Allocate the FENCED request before starting the fence, because the fence may complete
	 * before vcs_provider_fence() returns.
	 */
	mutex_lock(&bridge->lock);
	err = ub_alloc_fence_result_request(&bridge->state, nodeid, incarnation, cookie,
					    &error);
	mutex_unlock(&bridge->lock);
	if (err)
		return ub_set_state_error_extack(info, err, &error);
	err = vcs_provider_fence(bridge->cluster, nodeid, incarnation, cookie,
				 delay ? nla_get_u32(delay) : 0);
	if (!err)
		return 0;
	mutex_lock(&bridge->lock);
	ub_free_fence_result_request(&bridge->state, cookie);
	mutex_unlock(&bridge->lock);
	return ub_set_fence_error_extack(info, err);
}

static int ub_cmd_check_node_may_join(struct ub_bridge *bridge, struct genl_info *info)
{
	int err;

	err = vcs_may_join(bridge->cluster, ub_attr_u32(info, VCS_UB_A_NODEID),
			   nla_get_flag(info->attrs[VCS_UB_A_PREV_FENCED]));
	if (err != -EAGAIN)
		return err ? ub_set_core_error_extack(info, VCS_UB_A_CLUSTER, err) : 0;
	return ub_nl_error(info, VCS_UB_A_NODEID, -EBUSY,
			   "NODEID: the node may still need to be fenced; delay its join and retry");
}

static int ub_cmd_store_daemon_state(struct ub_bridge *bridge, struct genl_info *info)
{
	const struct nlattr *attr = info->attrs[VCS_UB_A_STATE];

	mutex_lock(&bridge->lock);
	bridge->saved_state_len = nla_len(attr);
	memcpy(bridge->saved_state, nla_data(attr), nla_len(attr));
	mutex_unlock(&bridge->lock);
	return 0;
}

static int parse_configured_node(struct vcs_node *node, const struct nlattr *attr,
				 struct genl_info *info)
{
	struct nlattr *tb[VCS_UB_NODE_A_MAX + 1];
	struct vcs_link *link = node->links;
	const struct nlattr *nest, *value;
	int rem, err;

	err = parse_node_attr(tb, attr, NODE_A(NODEID) | NODE_A(VOTES), NODE_A(LINK),
			      "NODE: requires NODEID and VOTES; only LINK is optional", info);
	if (err)
		return err;
	node->nodeid = nla_get_u32(tb[VCS_UB_NODE_A_NODEID]);
	node->votes = nla_get_u32(tb[VCS_UB_NODE_A_VOTES]);
	nla_for_each_nested(nest, attr, rem) {
		if (nla_type(nest) != VCS_UB_NODE_A_LINK)
			continue;
		if (link == node->links + VCS_LINKS_MAX)
			return ub_set_extack_for_attr(info, nest, -EINVAL,
						      "LINK: a node has at most 4 links");
		value = nla_find_nested(nest, VCS_UB_LINK_A_ADDRESS);
		if (value)
			vcs_address_from_attr(&link->addr, value, 0);
		value = nla_find_nested(nest, VCS_UB_LINK_A_STATE);
		if (value)
			link->state = nla_get_u32(value);
		link++;
	}
	return 0;
}

static int ub_cmd_report_nodes(struct ub_bridge *bridge, struct genl_info *info)
{
	const char *invalid = "NODE: list at most 1024 nodes, each of them once";
	const struct nlattr *attr;
	struct vcs_node *nodes;
	int rem, err = 0;
	u32 nr = 0;

	nlmsg_for_each_attr(attr, info->nlhdr, GENL_HDRLEN, rem)
		nr += nla_type(attr) == VCS_UB_A_NODE;
	if (nr > VCS_MEMBERS_MAX)
		return ub_nl_error(info, VCS_UB_A_NODE, -EINVAL, invalid);
	nodes = kvcalloc(nr + 1, sizeof(*nodes), UB_GFP);
	if (!nodes)
		return ub_nl_error(info, 0, -ENOMEM, "out of memory; send the same NODES again");
	nr = 0;
	nlmsg_for_each_attr(attr, info->nlhdr, GENL_HDRLEN, rem)
		if (!err && nla_type(attr) == VCS_UB_A_NODE)
			err = parse_configured_node(&nodes[nr++], attr, info);
	if (!err) {
		err = vcs_report_nodes(bridge->cluster, nodes, nr);
		if (err == -EINVAL)
			ub_nl_error(info, VCS_UB_A_NODE, err, invalid);
	}
	kvfree(nodes);
	return ub_set_core_error_extack(info, VCS_UB_A_CLUSTER, err);
}

static int ub_cmd_ping(struct ub_bridge *bridge, struct genl_info *info)
{
	return 0;
}

static int check_sender_and_touch_owner(struct ub_bridge *bridge, struct sk_buff *skb,
					struct genl_info *info, bool before_resume)
{
	struct ub_error error = { 0 };
	int err;

	mutex_lock(&bridge->lock);
	err = ub_check_and_touch_owner(&bridge->state, ub_owner_id(NETLINK_CB(skb).sk),
				       ub_attr_u64(info, VCS_UB_A_COOKIE), ub_now_ms(),
				       &error);
	if (!err && !before_resume)
		err = ub_check_not_leaving_or_suspended(&bridge->state, &error);
	mutex_unlock(&bridge->lock);
	return err ? ub_set_state_error_extack(info, err, &error) : 0;
}

/*
 * Check that the sender owns the cluster, then call @run.
 * @required: mask of UB_A() bits for the attributes that the command requires
 * @before_resume: if true, allow the command even while the cluster is suspended or leaving
 */
static int check_owner_and_run_cmd(struct sk_buff *skb, struct genl_info *info, u64 required,
				   bool before_resume,
				   int (*run)(struct ub_bridge *bridge, struct genl_info *info))
{
	struct ub_bridge *bridge;
	int err;

	err = ub_require_attrs(info, UB_A(CLUSTER) | UB_A(COOKIE) | required);
	if (err)
		return err;
	bridge = bridge_get_and_lock(info);
	if (IS_ERR(bridge))
		return PTR_ERR(bridge);
	ub_bridge_process_timeouts(bridge);
	err = check_sender_and_touch_owner(bridge, skb, info, before_resume);
	if (!err) {
		err = run(bridge, info);
		ub_send_requests_and_schedule_tick(bridge);
	}
	bridge_unlock_and_put(bridge);
	return err;
}

#define OWNER_DOIT(op, required, before_resume, run)				\
int vcs_userbridge_nl_##op##_doit(struct sk_buff *skb, struct genl_info *info)	\
{										\
	return check_owner_and_run_cmd(skb, info, required, before_resume, run);	\
}

#define VIEW_ID		(UB_A(UUID) | UB_A(GENERATION))

OWNER_DOIT(resume, VIEW_ID | UB_A(QUORATE), true, ub_cmd_resume)
OWNER_DOIT(view, VIEW_ID | UB_A(EXPECTED_VOTES) | UB_A(QUORUM) | UB_A(MEMBER), false,
	   ub_cmd_publish_view)
OWNER_DOIT(quorate, VIEW_ID | UB_A(QUORATE), false, ub_cmd_set_quorate)
OWNER_DOIT(deliver, VIEW_ID | UB_A(POSITION) | UB_A(FROM) | UB_A(DATA), false, ub_cmd_deliver_msg)
OWNER_DOIT(result, UB_A(SEQ), true, ub_cmd_ack_request)
OWNER_DOIT(fence, UB_A(NODEID) | UB_A(INCARNATION) | UB_A(FENCE_COOKIE), false, ub_cmd_fence)
OWNER_DOIT(may_join, UB_A(NODEID), false, ub_cmd_check_node_may_join)
OWNER_DOIT(join_failed, UB_A(ERROR), true, ub_cmd_join_failed)
OWNER_DOIT(evicted, UB_A(LEAVE_REASON), true, ub_cmd_report_evicted)
OWNER_DOIT(suspect, UB_A(NODEID) | UB_A(SUSPECT), false, ub_cmd_report_suspect)
OWNER_DOIT(store, UB_A(STATE), true, ub_cmd_store_daemon_state)
OWNER_DOIT(ping, 0, true, ub_cmd_ping)
OWNER_DOIT(nodes, 0, true, ub_cmd_report_nodes)

int vcs_userbridge_nl_validate_string(const struct nlattr *attr, struct netlink_ext_ack *extack)
{
	const char *text = nla_data(attr);
	size_t i, len = strnlen(text, nla_len(attr));

	if (len + 1 != nla_len(attr)) {
		NL_SET_ERR_MSG_ATTR(extack, attr,
				    "a string must contain exactly one NUL byte, at its end");
		return -EINVAL;
	}
	for (i = 0; i < len; i++) {
		if ((unsigned char)text[i] < ' ' || text[i] == 0x7f) {
			NL_SET_ERR_MSG_ATTR(extack, attr, "control characters are not allowed");
			return -EINVAL;
		}
	}
	if (len <= VCS_REASON_MAX)
		return 0;
	NL_SET_ERR_MSG_ATTR(extack, attr, "a string must be at most 127 bytes long");
	return -EINVAL;
}

struct genl_family ub_genl_family __ro_after_init = {
	.name = VCS_UB_GENL_NAME,
	.version = VCS_UB_GENL_VERSION,
	.netnsok = true,
	.parallel_ops = true,
	.module = THIS_MODULE,
	.pre_doit = vcs_nl_check_perm,
	.ops = vcs_userbridge_nl_ops,
	.n_ops = ARRAY_SIZE(vcs_userbridge_nl_ops),
};
