// SPDX-License-Identifier: LGPL-2.1-or-later
/* What a daemon says to the kernel: one function for each message. */
#include <errno.h>
#include <string.h>
#include "address.h"
#include "bridge.h"

static int bridge_send(struct vcs_bridge *bridge)
{
	return vcsi_bridge_call(bridge, NULL, NULL);
}

static void bridge_put_reason(struct vcs_bridge *bridge, const char *reason)
{
	if (reason)
		vcsi_put_string(&bridge->socket, VCS_UB_A_REASON, reason);
}

static void bridge_put_view_id(struct vcs_bridge *bridge, const uint8_t *uuid,
			       uint64_t generation)
{
	vcsi_put(&bridge->socket, VCS_UB_A_UUID, uuid,
		 VCS_UUID_LEN);
	vcsi_put_u64(&bridge->socket, VCS_UB_A_GENERATION, generation);
}

int vcs_bridge_ping(struct vcs_bridge *bridge)
{
	vcsi_bridge_begin(bridge, VCS_UB_CMD_PING);
	return bridge_send(bridge);
}

static int bridge_send_quorate(struct vcs_bridge *bridge, int cmd,
			       const uint8_t *uuid, uint64_t generation,
			       bool quorate, const char *reason)
{
	vcsi_bridge_begin(bridge, cmd);
	bridge_put_view_id(bridge, uuid, generation);
	vcsi_put_u8(&bridge->socket, VCS_UB_A_QUORATE, quorate);
	bridge_put_reason(bridge, reason);
	return bridge_send(bridge);
}

int vcs_bridge_resume(struct vcs_bridge *bridge, const uint8_t *uuid,
		      uint64_t generation, bool quorate, const char *reason)
{
	return bridge_send_quorate(bridge, VCS_UB_CMD_RESUME, uuid, generation,
				   quorate, reason);
}

int vcs_bridge_quorate(struct vcs_bridge *bridge, const uint8_t *uuid,
		       uint64_t generation, bool quorate, const char *reason)
{
	return bridge_send_quorate(bridge, VCS_UB_CMD_QUORATE, uuid, generation,
				   quorate, reason);
}

static void bridge_put_member(struct vcsi_socket *s,
			      const struct vcs_bridge_member *member)
{
	struct nlattr *nest = vcsi_nest(s, VCS_UB_A_MEMBER);

	vcsi_put_u32(s, VCS_UB_NODE_A_NODEID, member->nodeid);
	vcsi_put_u64(s, VCS_UB_NODE_A_INCARNATION, member->incarnation);
	vcsi_put_u64(s, VCS_UB_NODE_A_JOINED_GENERATION,
		     member->joined_generation);
	vcsi_put_u32(s, VCS_UB_NODE_A_VOTES, member->votes);
	if (member->prev_fenced)
		vcsi_put(s, VCS_UB_NODE_A_PREV_FENCED, NULL, 0);
	vcsi_put_address(s, VCS_UB_NODE_A_ADDRESS, &member->addr);
	vcsi_nest_end(s, nest);
}

static void bridge_put_departed(struct vcsi_socket *s,
				const struct vcs_bridge_departed *departed)
{
	struct nlattr *nest = vcsi_nest(s, VCS_UB_A_DEPARTED);

	vcsi_put_u32(s, VCS_UB_NODE_A_NODEID, departed->nodeid);
	vcsi_put_u64(s, VCS_UB_NODE_A_INCARNATION, departed->incarnation);
	vcsi_put_u32(s, VCS_UB_NODE_A_REASON, departed->reason);
	vcsi_nest_end(s, nest);
}

int vcs_bridge_view(struct vcs_bridge *bridge,
		    const struct vcs_bridge_view *view)
{
	struct vcsi_socket *s = &bridge->socket;
	size_t i;
	int ret;

	vcsi_bridge_begin(bridge, VCS_UB_CMD_VIEW);
	bridge_put_view_id(bridge, view->uuid, view->generation);
	vcsi_put_u32(s, VCS_UB_A_EXPECTED_VOTES, view->expected_votes);
	vcsi_put_u32(s, VCS_UB_A_QUORUM, view->quorum);
	for (i = 0; i < view->nr_members && !s->tx_overflow; i++)
		bridge_put_member(s, &view->members[i]);
	for (i = 0; i < view->nr_departed && !s->tx_overflow; i++)
		bridge_put_departed(s, &view->departed[i]);
	for (i = 0; i < view->nr_fenced && !s->tx_overflow; i++)
		vcsi_put_u32(s, VCS_UB_A_FENCED, view->fenced[i]);
	ret = bridge_send(bridge);
	if (!ret)
		bridge->generation = view->generation;
	return ret;
}

static void bridge_build_deliver(struct vcs_bridge *bridge,
				 const struct vcs_bridge_msg *msg)
{
	struct vcsi_socket *s = &bridge->socket;

	vcsi_bridge_begin(bridge, VCS_UB_CMD_DELIVER);
	bridge_put_view_id(bridge, msg->uuid, msg->generation);
	vcsi_put_u64(s, VCS_UB_A_POSITION, msg->position);
	vcsi_put_u32(s, VCS_UB_A_FROM, msg->from);
	vcsi_put(s, VCS_UB_A_DATA, msg->data, msg->len);
	if (msg->seq)
		vcsi_put_u64(s, VCS_UB_A_SEQ, msg->seq);
}

int vcs_bridge_deliver(struct vcs_bridge *bridge,
		       const struct vcs_bridge_msg *msg)
{
	bridge_build_deliver(bridge, msg);
	return bridge_send(bridge);
}

int vcs_bridge_deliver_all(struct vcs_bridge *bridge,
			   const struct vcs_bridge_msg *msgs, size_t nr)
{
	for (; nr > 1; nr--) {
		bridge_build_deliver(bridge, msgs++);
		vcsi_batch_add(&bridge->socket);
	}
	return vcs_bridge_deliver(bridge, msgs);
}

int vcs_bridge_result(struct vcs_bridge *bridge, uint64_t seq)
{
	vcsi_bridge_begin(bridge, VCS_UB_CMD_RESULT);
	vcsi_put_u64(&bridge->socket, VCS_UB_A_SEQ, seq);
	return bridge_send(bridge);
}

int vcs_bridge_fence(struct vcs_bridge *bridge, uint32_t nodeid,
		     uint64_t incarnation, uint64_t fence_cookie,
		     uint32_t delay_ms)
{
	struct vcsi_socket *s = &bridge->socket;

	vcsi_bridge_begin(bridge, VCS_UB_CMD_FENCE);
	vcsi_put_u32(s, VCS_UB_A_NODEID, nodeid);
	vcsi_put_u64(s, VCS_UB_A_INCARNATION, incarnation);
	vcsi_put_u64(s, VCS_UB_A_FENCE_COOKIE, fence_cookie);
	if (delay_ms)
		vcsi_put_u32(s, VCS_UB_A_DELAY_MS, delay_ms);
	return bridge_send(bridge);
}

int vcs_bridge_may_join(struct vcs_bridge *bridge, uint32_t nodeid,
			bool prev_fenced)
{
	vcsi_bridge_begin(bridge, VCS_UB_CMD_MAY_JOIN);
	vcsi_put_u32(&bridge->socket, VCS_UB_A_NODEID, nodeid);
	if (prev_fenced)
		vcsi_put(&bridge->socket, VCS_UB_A_PREV_FENCED, NULL, 0);
	return bridge_send(bridge);
}

int vcs_bridge_join_failed(struct vcs_bridge *bridge, int err,
			   const char *reason)
{
	vcsi_bridge_begin(bridge, VCS_UB_CMD_JOIN_FAILED);
	vcsi_put(&bridge->socket, VCS_UB_A_ERROR, &err, sizeof(err));
	bridge_put_reason(bridge, reason);
	return bridge_send(bridge);
}

int vcs_bridge_evicted(struct vcs_bridge *bridge, enum vcs_leave_reason reason,
		       const char *detail)
{
	vcsi_bridge_begin(bridge, VCS_UB_CMD_EVICTED);
	vcsi_put_u32(&bridge->socket, VCS_UB_A_LEAVE_REASON, reason);
	bridge_put_reason(bridge, detail);
	return bridge_send(bridge);
}

int vcs_bridge_suspect(struct vcs_bridge *bridge, uint32_t nodeid, bool suspect,
		       const char *reason)
{
	vcsi_bridge_begin(bridge, VCS_UB_CMD_SUSPECT);
	vcsi_put_u32(&bridge->socket, VCS_UB_A_NODEID, nodeid);
	vcsi_put_u8(&bridge->socket, VCS_UB_A_SUSPECT, suspect);
	bridge_put_reason(bridge, reason);
	return bridge_send(bridge);
}

int vcs_bridge_store(struct vcs_bridge *bridge, const void *state, size_t len)
{
	vcsi_bridge_begin(bridge, VCS_UB_CMD_STORE);
	vcsi_put(&bridge->socket, VCS_UB_A_STATE, state, len);
	return bridge_send(bridge);
}
