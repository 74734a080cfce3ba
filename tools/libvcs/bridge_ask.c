// SPDX-License-Identifier: LGPL-2.1-or-later
/* What the kernel tells a daemon that claims a cluster, and any program that asks. */
#include <errno.h>
#include <string.h>
#include "address.h"
#include "bridge.h"

struct claim_ctx {
	struct vcs_bridge *bridge;
	struct vcs_bridge_snapshot *snapshot;
	int err;
};

static int snapshot_parse_member(struct vcs_bridge_member *member, struct nlattr *attr)
{
	struct nlattr *a[VCS_UB_NODE_A_MAX + 1];

	if (nla_parse_nested(a, VCS_UB_NODE_A_MAX, attr, NULL))
		return -EPROTO;
	member->incarnation = vcsi_get_u64(a[VCS_UB_NODE_A_INCARNATION]);
	member->joined_generation =
		vcsi_get_u64(a[VCS_UB_NODE_A_JOINED_GENERATION]);
	member->nodeid = vcsi_get_u32(a[VCS_UB_NODE_A_NODEID]);
	member->votes = vcsi_get_u32(a[VCS_UB_NODE_A_VOTES]);
	member->prev_fenced = a[VCS_UB_NODE_A_PREV_FENCED];
	member->addr = vcsi_get_address(a[VCS_UB_NODE_A_ADDRESS]);
	return 0;
}

static int snapshot_parse_members(struct vcs_bridge *bridge, const struct nlmsghdr *nlh,
				  struct vcs_bridge_view *view)
{
	struct nlattr *attr;
	int rem, err;

	view->members = bridge->members;
	nlmsg_for_each_attr(attr, (struct nlmsghdr *)nlh, GENL_HDRLEN, rem) {
		if (nla_type(attr) != VCS_UB_A_MEMBER)
			continue;
		if (view->nr_members == VCS_BRIDGE_NODES_MAX)
			return -EPROTO;
		err = snapshot_parse_member(&bridge->members[view->nr_members++], attr);
		if (err)
			return err;
	}
	return view->nr_members ? 0 : -EPROTO;
}

static int snapshot_parse_view(struct vcs_bridge *bridge, const struct nlmsghdr *nlh,
			       struct nlattr **a, struct vcs_bridge_snapshot *snapshot)
{
	struct vcs_bridge_view *view = &snapshot->view;

	if (!a[VCS_UB_A_UUID])
		return 0;
	if (nla_len(a[VCS_UB_A_UUID]) != sizeof(view->uuid))
		return -EPROTO;
	memcpy(view->uuid, nla_data(a[VCS_UB_A_UUID]),
	       sizeof(view->uuid));
	view->generation = vcsi_get_u64(a[VCS_UB_A_GENERATION]);
	view->expected_votes = vcsi_get_u32(a[VCS_UB_A_EXPECTED_VOTES]);
	view->quorum = vcsi_get_u32(a[VCS_UB_A_QUORUM]);
	snapshot->position = vcsi_get_u64(a[VCS_UB_A_POSITION]);
	return snapshot_parse_members(bridge, nlh, view);
}

static int snapshot_parse_state(struct vcs_bridge *bridge, const struct nlattr *attr,
				struct vcs_bridge_snapshot *snapshot)
{
	if (!attr)
		return 0;
	if (nla_len(attr) > (int)sizeof(bridge->state))
		return -EPROTO;
	snapshot->state_len = nla_len(attr);
	snapshot->state = bridge->state;
	memcpy(bridge->state, nla_data(attr), snapshot->state_len);
	return 0;
}

static void bridge_parse_claim_reply(const struct nlmsghdr *nlh, void *arg)
{
	struct nlattr *a[VCS_UB_A_MAX + 1];
	struct claim_ctx *claim = arg;
	struct vcs_bridge_snapshot *snapshot = claim->snapshot;
	const struct nlattr *machine, *prev;

	if (vcsi_parse(nlh, a, VCS_UB_A_MAX))
		return;
	memset(snapshot, 0, sizeof(*snapshot));
	claim->bridge->cookie = vcsi_get_u64(a[VCS_UB_A_COOKIE]);
	snapshot->incarnation = vcsi_get_u64(a[VCS_UB_A_INCARNATION]);
	snapshot->load_id = vcsi_get_u64(a[VCS_UB_A_LOAD_ID]);
	snapshot->grace_ms = vcsi_get_u32(a[VCS_UB_A_GRACE_MS]);
	snapshot->drained = a[VCS_UB_A_DRAINED];
	snapshot->suspended = a[VCS_UB_A_SUSPENDED];
	prev = a[VCS_UB_A_PREV_INCARNATIONS];
	if (prev && nla_len(prev) == sizeof(snapshot->prev_incarnations))
		memcpy(snapshot->prev_incarnations, nla_data(prev),
		       sizeof(snapshot->prev_incarnations));
	machine = a[VCS_UB_A_MACHINE_ID];
	if (machine && nla_len(machine) == sizeof(snapshot->machine_id))
		memcpy(snapshot->machine_id, nla_data(machine),
		       sizeof(snapshot->machine_id));
	claim->err = snapshot_parse_view(claim->bridge, nlh, a, snapshot);
	if (!claim->err)
		claim->err = snapshot_parse_state(claim->bridge, a[VCS_UB_A_STATE],
						  snapshot);
	claim->bridge->generation = snapshot->view.generation;
}

int vcs_bridge_claim(struct vcs_bridge *bridge, uint32_t deadline_ms,
		     struct vcs_bridge_snapshot *snapshot)
{
	struct vcs_bridge_snapshot scratch;
	struct claim_ctx claim = {
		.bridge = bridge,
		.snapshot = snapshot ? snapshot : &scratch,
		.err = -EPROTO,
	};
	int ret;

	bridge_drop_ownership(bridge);
	/* The family ID changes if the module was reloaded. */
	ret = vcsi_resolve_family(&bridge->socket, false);
	if (ret)
		return ret;
	vcsi_bridge_begin(bridge, VCS_UB_CMD_CLAIM);
	vcsi_put_u32(&bridge->socket, VCS_UB_A_DEADLINE_MS, deadline_ms);
	ret = vcsi_bridge_call(bridge, bridge_parse_claim_reply, &claim);
	if (!ret && claim.err)
		ret = vcsi_fail(&bridge->socket, -claim.err,
				"malformed reply to the claim");
	return ret;
}

struct info_ctx {
	struct vcs_bridge_info *info;
	int err;
};

static void bridge_parse_info_reply(const struct nlmsghdr *nlh, void *arg)
{
	struct nlattr *a[VCS_UB_A_MAX + 1];
	struct info_ctx *ctx = arg;
	struct vcs_bridge_info *info = ctx->info;

	if (vcsi_parse(nlh, a, VCS_UB_A_MAX))
		return;
	info->generation = vcsi_get_u64(a[VCS_UB_A_GENERATION]);
	info->position = vcsi_get_u64(a[VCS_UB_A_POSITION]);
	info->silent_ms = vcsi_get_u64(a[VCS_UB_A_SILENT_MS]);
	info->grace_left_ms = vcsi_get_u64(a[VCS_UB_A_GRACE_LEFT_MS]);
	info->owner = vcsi_get_u32(a[VCS_UB_A_OWNER]);
	info->deadline_ms = vcsi_get_u32(a[VCS_UB_A_DEADLINE_MS]);
	info->grace_ms = vcsi_get_u32(a[VCS_UB_A_GRACE_MS]);
	info->pending = vcsi_get_u32(a[VCS_UB_A_PENDING]);
	info->suspended = a[VCS_UB_A_SUSPENDED];
	ctx->err = 0;
}

int vcs_bridge_info(struct vcs_bridge *bridge, struct vcs_bridge_info *info)
{
	struct info_ctx ctx = { .info = info, .err = -EPROTO };
	int ret;

	vcsi_bridge_begin(bridge, VCS_UB_CMD_GET);
	ret = vcsi_bridge_call(bridge, bridge_parse_info_reply, &ctx);
	if (!ret && ctx.err)
		ret = vcsi_fail(&bridge->socket, -ctx.err,
				"malformed reply from the kernel");
	return ret;
}
