// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * struct vcs_bridge: the provider daemon's interface to vcs_userbridge.
 *
 * A request from the kernel can arrive while the library is reading the reply to a call. The daemon
 * does not expect callbacks during a call, so the request is queued. A queued request does not make
 * the socket readable, so an eventfd wakes the daemon's poll() instead.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "bridge.h"

/* Queue a request from the kernel, unless it was sent before the last vcs_bridge_claim(). */
static void bridge_queue_request(const struct vcs_message *msg, void *arg)
{
	struct vcs_bridge *bridge = arg;

	if (!bridge->cookie || vcsi_u64(msg, VCS_UB_A_COOKIE) != bridge->cookie)
		return;
	if (bridge->nr_queued == VCSI_REQUESTS_MAX) {
		bridge->overflow = true;
		return;
	}

	struct vcsi_request *request =
		&bridge->requests[(bridge->head + bridge->nr_queued) % VCSI_REQUESTS_MAX];
	int data = msg->cmd == VCS_UB_CMD_JOIN ? VCS_UB_A_OPTIONS : VCS_UB_A_DATA;

	request->cmd = msg->cmd;
	request->seq = vcsi_u64(msg, VCS_UB_A_SEQ);
	request->generation = vcsi_u64(msg, VCS_UB_A_GENERATION);
	request->incarnation = vcsi_u64(msg, VCS_UB_A_INCARNATION);
	request->fence_cookie = vcsi_u64(msg, VCS_UB_A_FENCE_COOKIE);
	request->nodeid = vcsi_u32(msg, VCS_UB_A_NODEID);
	request->value = vcsi_u32(msg, msg->cmd == VCS_UB_CMD_LEAVE ? VCS_UB_A_HOW :
								      VCS_UB_A_FENCE_RESULT);
	vcs_message_data(msg, data, &request->len);
	/* Only a kernel bug can make the data too long. */
	if (request->len > sizeof(request->data))
		return;
	vcsi_get(msg, data, request->data, request->len);
	bridge->nr_queued++;
}

static bool bridge_dequeue_request(struct vcs_bridge *bridge)
{
	while (bridge->nr_queued) {
		bridge->current = bridge->requests[bridge->head];
		bridge->head = (bridge->head + 1) % VCSI_REQUESTS_MAX;
		bridge->nr_queued--;
		if (bridge->current.cmd != VCS_UB_CMD_SUBMIT ||
		    bridge->current.generation >= bridge->generation)
			return true;
	}
	return false;
}

static void bridge_run_callback(struct vcs_bridge *bridge, struct vcsi_request *request)
{
	const struct vcs_bridge_ops *ops = &bridge->ops;
	const struct vcs_bridge_fenced fenced = {
		request->incarnation, request->fence_cookie, request->nodeid, request->value,
	};

	switch (request->cmd) {
	case VCS_UB_CMD_JOIN:
		/* NUL-terminate the options string, even if the attribute was absent. */
		request->data[request->len ? request->len - 1 : 0] = '\0';
		ops->join(bridge, request->seq, request->incarnation,
			  (char *)request->data, bridge->arg);
		break;
	case VCS_UB_CMD_LEAVE:
		ops->leave(bridge, request->seq, request->value, bridge->arg);
		break;
	case VCS_UB_CMD_SUBMIT:
		ops->submit(bridge, request->seq, request->generation,
			    request->data, request->len, bridge->arg);
		break;
	case VCS_UB_CMD_FENCED:
		if (ops->fenced)
			ops->fenced(bridge, request->seq, &fenced, bridge->arg);
		break;
	}
}

/* Make the eventfd readable if requests are queued, and reset it if the queue is empty. */
static void bridge_update_event_fd(struct vcs_bridge *bridge)
{
	bool pending = bridge->nr_queued || bridge->overflow;
	uint64_t count = 1;
	ssize_t done;

	if (bridge->dispatching || pending == bridge->event_fd_set)
		return;
	/* The eventfd counter is only ever 0 or 1, so the write() and read() cannot fail. */
	if (pending)
		done = write(bridge->event_fd, &count, sizeof(count));
	else
		done = read(bridge->event_fd, &count, sizeof(count));
	bridge->event_fd_set = done == sizeof(count) ? pending : bridge->event_fd_set;
}

/* Handle a bounded number of requests, so that a busy kernel cannot starve the daemon. */
static int bridge_dispatch_batch(struct vcs_bridge *bridge)
{
	unsigned int budget = VCSI_REQUESTS_MAX;
	int ret = 0;

	while (budget && !ret) {
		for (; budget && bridge_dequeue_request(bridge); budget--)
			bridge_run_callback(bridge, &bridge->current);
		if (budget)
			ret = vcsi_receive(&bridge->socket);
	}
	if (bridge->overflow) {
		bridge->overflow = false;
		return vcsi_fail(&bridge->socket, EOVERFLOW,
				 "request queue overflow; call vcs_bridge_claim() again");
	}
	/*
	 * After a receive buffer overrun, send a ping, because the kernel sends no more requests
	 * until it receives a message from the daemon.
	 */
	if (bridge->socket.overrun)
		return vcs_bridge_ping(bridge);
	if (ret && ret != -EAGAIN)
		return ret;
	bridge->socket.error.err = 0;
	return 0;
}

int vcs_bridge_dispatch(struct vcs_bridge *bridge)
{
	int ret;

	if (bridge->dispatching)
		return vcsi_fail(&bridge->socket, EDEADLK,
				 "cannot dispatch from within a callback");
	bridge->dispatching = true;
	ret = bridge_dispatch_batch(bridge);
	bridge->dispatching = false;
	bridge_update_event_fd(bridge);
	return ret;
}

void vcsi_bridge_begin(struct vcs_bridge *bridge, int cmd)
{
	vcsi_begin(&bridge->socket, cmd);
	vcsi_put_string(&bridge->socket, VCS_UB_A_CLUSTER, bridge->cluster);
	if (cmd != VCS_UB_CMD_CLAIM && cmd != VCS_UB_CMD_GET)
		vcsi_put_u64(&bridge->socket, VCS_UB_A_COOKIE, bridge->cookie);
}

int vcsi_bridge_call(struct vcs_bridge *bridge, vcs_message_fn fn, void *arg)
{
	int ret = vcsi_call(&bridge->socket, fn, arg);

	bridge_update_event_fd(bridge);
	return ret;
}

static int bridge_init(struct vcs_bridge *bridge, const char *cluster,
		       const struct vcs_bridge_ops *ops)
{
	struct epoll_event event = { .events = EPOLLIN };
	struct vcsi_socket *s = &bridge->socket;

	/* The caller may have been compiled with a smaller or larger struct vcs_bridge_ops. */
	memcpy(&bridge->ops, ops, ops->size < sizeof(*ops) ? ops->size : sizeof(*ops));
	if (!bridge->ops.join || !bridge->ops.leave || !bridge->ops.submit)
		return vcsi_fail(s, EINVAL, "the join, leave and submit callbacks are required");
	if (strlen(cluster) > VCS_NAME_MAX)
		return vcsi_fail(s, EINVAL, "cluster name is longer than %d bytes", VCS_NAME_MAX);
	strcpy(bridge->cluster, cluster);

	int ret = vcsi_connect(s, &vcsi_bridge_names);

	if (ret)
		return ret;
	bridge->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
	bridge->event_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (bridge->epoll_fd < 0 || bridge->event_fd < 0 ||
	    epoll_ctl(bridge->epoll_fd, EPOLL_CTL_ADD, s->fd, &event) ||
	    epoll_ctl(bridge->epoll_fd, EPOLL_CTL_ADD, bridge->event_fd, &event))
		return vcsi_fail(s, errno, "cannot poll the socket: %s", vcsi_strerror(errno));
	vcsi_grow_rcvbuf(s, true);
	s->notify_fn = bridge_queue_request;
	s->arg = bridge;
	return 0;
}

int vcs_bridge_open(struct vcs_bridge **bridge, const char *cluster,
		    const struct vcs_bridge_ops *ops, void *arg,
		    struct vcs_error *e)
{
	struct vcs_bridge *new = calloc(1, sizeof(*new));
	int ret;

	*bridge = NULL;
	if (!new)
		return vcsi_fail_nomem(e);
	new->arg = arg;
	new->epoll_fd = -1;
	new->event_fd = -1;
	ret = bridge_init(new, cluster, ops);
	if (ret) {
		vcsi_export_error(&new->socket, e, ret);
		vcs_bridge_close(new);
		return ret;
	}
	*bridge = new;
	return 0;
}

void vcs_bridge_close(struct vcs_bridge *bridge)
{
	if (!bridge)
		return;
	if (bridge->epoll_fd >= 0)
		close(bridge->epoll_fd);
	if (bridge->event_fd >= 0)
		close(bridge->event_fd);
	vcsi_close(&bridge->socket);
	free(bridge);
}

int vcs_bridge_fd(const struct vcs_bridge *bridge)
{
	return bridge->epoll_fd;
}

const struct vcs_error *vcs_bridge_error(const struct vcs_bridge *bridge)
{
	return &bridge->socket.error;
}

struct claim_ctx {
	struct vcs_bridge *bridge;
	struct vcs_bridge_snapshot *snapshot;
	bool is_valid;
};

static void parse_member(const struct vcs_message *msg, void *arg)
{
	struct claim_ctx *claim = arg;
	size_t i = claim->snapshot->view.nr_members++;

	if (i < VCS_BRIDGE_NODES_MAX)
		claim->bridge->members[i] = (struct vcs_bridge_member){
			.incarnation = vcsi_u64(msg, VCS_UB_NODE_A_INCARNATION),
			.joined_generation = vcsi_u64(msg, VCS_UB_NODE_A_JOINED_GENERATION),
			.nodeid = vcsi_u32(msg, VCS_UB_NODE_A_NODEID),
			.votes = vcsi_u32(msg, VCS_UB_NODE_A_VOTES),
			.prev_fenced = vcsi_has(msg, VCS_UB_NODE_A_PREV_FENCED),
			.addr = vcs_message_address(msg, (int)VCS_UB_NODE_A_ADDRESS),
		};
}

static bool parse_view(const struct vcs_message *msg, struct claim_ctx *claim)
{
	struct vcs_bridge_view *view = &claim->snapshot->view;

	if (!vcsi_get(msg, VCS_UB_A_UUID, view->uuid, sizeof(view->uuid)))
		return false;
	view->generation = vcsi_u64(msg, VCS_UB_A_GENERATION);
	view->expected_votes = vcsi_u32(msg, VCS_UB_A_EXPECTED_VOTES);
	view->quorum = vcsi_u32(msg, VCS_UB_A_QUORUM);
	view->members = claim->bridge->members;
	claim->snapshot->position = vcsi_u64(msg, VCS_UB_A_POSITION);
	claim->bridge->generation = view->generation;
	vcs_message_for_each(msg, (int)VCS_UB_A_MEMBER, parse_member, claim);
	return view->nr_members && view->nr_members <= VCS_BRIDGE_NODES_MAX;
}

static void bridge_parse_claim_reply(const struct vcs_message *msg, void *arg)
{
	struct claim_ctx *claim = arg;
	struct vcs_bridge_snapshot *snapshot = claim->snapshot;
	struct vcs_bridge *bridge = claim->bridge;

	bridge->cookie = vcsi_u64(msg, VCS_UB_A_COOKIE);
	memset(snapshot, 0, sizeof(*snapshot));
	snapshot->incarnation = vcsi_u64(msg, VCS_UB_A_INCARNATION);
	snapshot->load_id = vcsi_u64(msg, VCS_UB_A_LOAD_ID);
	snapshot->grace_ms = vcsi_u32(msg, VCS_UB_A_GRACE_MS);
	snapshot->drained = vcsi_has(msg, VCS_UB_A_DRAINED);
	snapshot->suspended = vcsi_has(msg, VCS_UB_A_SUSPENDED);
	vcsi_get(msg, VCS_UB_A_PREV_INCARNATIONS, snapshot->prev_incarnations,
		 sizeof(snapshot->prev_incarnations));
	vcsi_get(msg, VCS_UB_A_MACHINE_ID, snapshot->machine_id, sizeof(snapshot->machine_id));
	vcs_message_data(msg, (int)VCS_UB_A_STATE, &snapshot->state_len);
	claim->is_valid = (!vcsi_has(msg, VCS_UB_A_UUID) || parse_view(msg, claim)) &&
			  snapshot->state_len <= sizeof(bridge->state);
	if (claim->is_valid && vcsi_get(msg, VCS_UB_A_STATE, bridge->state, snapshot->state_len))
		snapshot->state = bridge->state;
}

int vcs_bridge_claim(struct vcs_bridge *bridge, uint32_t deadline_ms,
		     struct vcs_bridge_snapshot *snapshot)
{
	struct vcs_bridge_snapshot scratch;
	struct claim_ctx claim = { .bridge = bridge, .snapshot = snapshot ?: &scratch };
	int ret;

	bridge->cookie = 0;
	bridge->generation = 0;
	bridge->nr_queued = 0;
	bridge->overflow = false;
	/* Resolve the family ID again, because it changes when the module is reloaded. */
	ret = vcsi_resolve_family(&bridge->socket, false);
	if (ret)
		return ret;
	vcsi_bridge_begin(bridge, VCS_UB_CMD_CLAIM);
	vcsi_put_u32(&bridge->socket, VCS_UB_A_DEADLINE_MS, deadline_ms);
	ret = vcsi_bridge_call(bridge, bridge_parse_claim_reply, &claim);
	if (!ret && !claim.is_valid)
		ret = vcsi_fail(&bridge->socket, EPROTO, "malformed reply to CLAIM");
	return ret;
}

struct info_ctx {
	struct vcs_bridge_info *info;
	bool is_valid;
};

static void bridge_parse_info_reply(const struct vcs_message *msg, void *arg)
{
	struct info_ctx *ctx = arg;
	struct vcs_bridge_info *info = ctx->info;

	info->generation = vcsi_u64(msg, VCS_UB_A_GENERATION);
	info->position = vcsi_u64(msg, VCS_UB_A_POSITION);
	info->silent_ms = vcsi_u64(msg, VCS_UB_A_SILENT_MS);
	info->grace_left_ms = vcsi_u64(msg, VCS_UB_A_GRACE_LEFT_MS);
	info->owner = vcsi_u32(msg, VCS_UB_A_OWNER);
	info->deadline_ms = vcsi_u32(msg, VCS_UB_A_DEADLINE_MS);
	info->grace_ms = vcsi_u32(msg, VCS_UB_A_GRACE_MS);
	info->pending = vcsi_u32(msg, VCS_UB_A_PENDING);
	info->suspended = vcsi_has(msg, VCS_UB_A_SUSPENDED);
	ctx->is_valid = true;
}

int vcs_bridge_info(struct vcs_bridge *bridge, struct vcs_bridge_info *info)
{
	struct info_ctx ctx = { .info = info };
	int ret;

	vcsi_bridge_begin(bridge, VCS_UB_CMD_GET);
	ret = vcsi_bridge_call(bridge, bridge_parse_info_reply, &ctx);
	if (!ret && !ctx.is_valid)
		ret = vcsi_fail(&bridge->socket, EPROTO, "malformed reply from the kernel");
	return ret;
}

static int bridge_send_msg(struct vcs_bridge *bridge)
{
	return vcsi_bridge_call(bridge, NULL, NULL);
}

static void bridge_put_reason(struct vcs_bridge *bridge, const char *reason)
{
	if (reason)
		vcsi_put_string(&bridge->socket, VCS_UB_A_REASON, reason);
}

static void bridge_put_view_id(struct vcs_bridge *bridge, const uint8_t *uuid, uint64_t generation)
{
	vcsi_put(&bridge->socket, VCS_UB_A_UUID, uuid, VCS_UUID_LEN);
	vcsi_put_u64(&bridge->socket, VCS_UB_A_GENERATION, generation);
}

int vcs_bridge_ping(struct vcs_bridge *bridge)
{
	vcsi_bridge_begin(bridge, VCS_UB_CMD_PING);
	return bridge_send_msg(bridge);
}

static int bridge_send_quorum_state(struct vcs_bridge *bridge, int cmd,
				    const uint8_t *uuid, uint64_t generation,
				    bool quorate, const char *reason)
{
	vcsi_bridge_begin(bridge, cmd);
	bridge_put_view_id(bridge, uuid, generation);
	vcsi_put_u8(&bridge->socket, VCS_UB_A_QUORATE, quorate);
	bridge_put_reason(bridge, reason);
	return bridge_send_msg(bridge);
}

int vcs_bridge_resume(struct vcs_bridge *bridge, const uint8_t *uuid,
		      uint64_t generation, bool quorate, const char *reason)
{
	return bridge_send_quorum_state(bridge, VCS_UB_CMD_RESUME, uuid, generation, quorate,
					reason);
}

int vcs_bridge_set_quorate(struct vcs_bridge *bridge, const uint8_t *uuid,
			   uint64_t generation, bool quorate, const char *reason)
{
	return bridge_send_quorum_state(bridge, VCS_UB_CMD_QUORATE, uuid, generation, quorate,
					reason);
}

static void bridge_put_member(struct vcsi_socket *s, const struct vcs_bridge_member *member)
{
	struct nlattr *nest = vcsi_nest_start(s, VCS_UB_A_MEMBER);

	vcsi_put_u32(s, VCS_UB_NODE_A_NODEID, member->nodeid);
	vcsi_put_u64(s, VCS_UB_NODE_A_INCARNATION, member->incarnation);
	vcsi_put_u64(s, VCS_UB_NODE_A_JOINED_GENERATION, member->joined_generation);
	vcsi_put_u32(s, VCS_UB_NODE_A_VOTES, member->votes);
	if (member->prev_fenced)
		vcsi_put(s, VCS_UB_NODE_A_PREV_FENCED, NULL, 0);
	vcsi_put_address(s, VCS_UB_NODE_A_ADDRESS, &member->addr);
	vcsi_nest_end(s, nest);
}

static void bridge_put_departed(struct vcsi_socket *s, const struct vcs_bridge_departed *departed)
{
	struct nlattr *nest = vcsi_nest_start(s, VCS_UB_A_DEPARTED);

	vcsi_put_u32(s, VCS_UB_NODE_A_NODEID, departed->nodeid);
	vcsi_put_u64(s, VCS_UB_NODE_A_INCARNATION, departed->incarnation);
	vcsi_put_u32(s, VCS_UB_NODE_A_REASON, departed->reason);
	vcsi_nest_end(s, nest);
}

int vcs_bridge_publish_view(struct vcs_bridge *bridge, const struct vcs_bridge_view *view)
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
	ret = bridge_send_msg(bridge);
	if (!ret)
		bridge->generation = view->generation;
	return ret;
}

static void bridge_build_deliver_msg(struct vcs_bridge *bridge, const struct vcs_bridge_msg *msg)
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

int vcs_bridge_deliver(struct vcs_bridge *bridge, const struct vcs_bridge_msg *msg)
{
	bridge_build_deliver_msg(bridge, msg);
	return bridge_send_msg(bridge);
}

int vcs_bridge_deliver_all(struct vcs_bridge *bridge, const struct vcs_bridge_msg *msgs, size_t nr)
{
	for (; nr > 1; nr--) {
		bridge_build_deliver_msg(bridge, msgs++);
		vcsi_batch_add(&bridge->socket);
	}
	return vcs_bridge_deliver(bridge, msgs);
}

int vcs_bridge_result(struct vcs_bridge *bridge, uint64_t seq)
{
	vcsi_bridge_begin(bridge, VCS_UB_CMD_RESULT);
	vcsi_put_u64(&bridge->socket, VCS_UB_A_SEQ, seq);
	return bridge_send_msg(bridge);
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
	return bridge_send_msg(bridge);
}

int vcs_bridge_may_join(struct vcs_bridge *bridge, uint32_t nodeid, bool prev_fenced)
{
	vcsi_bridge_begin(bridge, VCS_UB_CMD_MAY_JOIN);
	vcsi_put_u32(&bridge->socket, VCS_UB_A_NODEID, nodeid);
	if (prev_fenced)
		vcsi_put(&bridge->socket, VCS_UB_A_PREV_FENCED, NULL, 0);
	return bridge_send_msg(bridge);
}

int vcs_bridge_join_failed(struct vcs_bridge *bridge, int err, const char *reason)
{
	vcsi_bridge_begin(bridge, VCS_UB_CMD_JOIN_FAILED);
	vcsi_put(&bridge->socket, VCS_UB_A_ERROR, &err, sizeof(err));
	bridge_put_reason(bridge, reason);
	return bridge_send_msg(bridge);
}

int vcs_bridge_evicted(struct vcs_bridge *bridge, enum vcs_leave_reason reason, const char *detail)
{
	vcsi_bridge_begin(bridge, VCS_UB_CMD_EVICTED);
	vcsi_put_u32(&bridge->socket, VCS_UB_A_LEAVE_REASON, reason);
	bridge_put_reason(bridge, detail);
	return bridge_send_msg(bridge);
}

int vcs_bridge_suspect(struct vcs_bridge *bridge, uint32_t nodeid, bool suspect, const char *reason)
{
	vcsi_bridge_begin(bridge, VCS_UB_CMD_SUSPECT);
	vcsi_put_u32(&bridge->socket, VCS_UB_A_NODEID, nodeid);
	vcsi_put_u8(&bridge->socket, VCS_UB_A_SUSPECT, suspect);
	bridge_put_reason(bridge, reason);
	return bridge_send_msg(bridge);
}

int vcs_bridge_report_nodes(struct vcs_bridge *bridge, const struct vcs_bridge_node *nodes,
			    size_t nr)
{
	struct vcsi_socket *s = &bridge->socket;

	vcsi_bridge_begin(bridge, VCS_UB_CMD_NODES);
	for (size_t i = 0; i < nr && !s->tx_overflow; i++) {
		struct nlattr *node = vcsi_nest_start(s, VCS_UB_A_NODE);

		vcsi_put_u32(s, VCS_UB_NODE_A_NODEID, nodes[i].nodeid);
		vcsi_put_u32(s, VCS_UB_NODE_A_VOTES, nodes[i].votes);
		for (size_t j = 0; j < VCS_LINKS_MAX; j++) {
			struct nlattr *link = vcsi_nest_start(s, VCS_UB_NODE_A_LINK);

			vcsi_put_address(s, VCS_UB_LINK_A_ADDRESS, &nodes[i].links[j].addr);
			vcsi_put_u32(s, VCS_UB_LINK_A_STATE, nodes[i].links[j].state);
			vcsi_nest_end(s, link);
		}
		vcsi_nest_end(s, node);
	}
	return bridge_send_msg(bridge);
}

int vcs_bridge_store(struct vcs_bridge *bridge, const void *state, size_t len)
{
	vcsi_bridge_begin(bridge, VCS_UB_CMD_STORE);
	vcsi_put(&bridge->socket, VCS_UB_A_STATE, state, len);
	return bridge_send_msg(bridge);
}
