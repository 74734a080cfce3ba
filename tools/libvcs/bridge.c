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

static struct vcsi_request *bridge_alloc_request(struct vcs_bridge *bridge)
{
	if (bridge->nr_queued == VCSI_REQUESTS_MAX) {
		bridge->overflow = true;
		return NULL;
	}
	return &bridge->requests[(bridge->head + bridge->nr_queued) % VCSI_REQUESTS_MAX];
}

/* Copy @attr into @request. Returns false if @attr is too long, which indicates a kernel bug. */
static bool request_copy_data(struct vcsi_request *request, const struct nlattr *attr)
{
	request->len = attr ? nla_len(attr) : 0;
	if (request->len > sizeof(request->data))
		return false;
	if (attr)
		memcpy(request->data, nla_data(attr), request->len);
	return true;
}

static bool request_parse(struct vcsi_request *request, struct nlattr **attrs)
{
	request->seq = vcsi_get_u64(attrs[VCS_UB_A_SEQ]);
	request->incarnation = vcsi_get_u64(attrs[VCS_UB_A_INCARNATION]);
	switch (request->cmd) {
	case VCS_UB_CMD_JOIN:
		return request_copy_data(request, attrs[VCS_UB_A_OPTIONS]);
	case VCS_UB_CMD_LEAVE:
		request->value = vcsi_get_u32(attrs[VCS_UB_A_HOW]);
		return true;
	case VCS_UB_CMD_SUBMIT:
		request->generation = vcsi_get_u64(attrs[VCS_UB_A_GENERATION]);
		return request_copy_data(request, attrs[VCS_UB_A_DATA]);
	case VCS_UB_CMD_FENCED:
		request->nodeid = vcsi_get_u32(attrs[VCS_UB_A_NODEID]);
		request->fence_cookie = vcsi_get_u64(attrs[VCS_UB_A_FENCE_COOKIE]);
		request->value = vcsi_get_u32(attrs[VCS_UB_A_FENCE_RESULT]);
		return true;
	default:
		return false;
	}
}

/* Queue a request from the kernel, unless it was sent before the last vcs_bridge_claim(). */
static void bridge_queue_request(const struct nlmsghdr *nlh, void *arg)
{
	struct nlattr *attrs[VCS_UB_A_MAX + 1];
	struct vcs_bridge *bridge = arg;
	struct vcsi_request *request;

	if (vcsi_parse(nlh, attrs, VCS_UB_A_MAX) || !bridge->cookie ||
	    vcsi_get_u64(attrs[VCS_UB_A_COOKIE]) != bridge->cookie)
		return;
	request = bridge_alloc_request(bridge);
	if (!request)
		return;
	request->cmd = ((struct genlmsghdr *)nlmsg_data(nlh))->cmd;
	if (request_parse(request, attrs))
		bridge->nr_queued++;
}

static bool request_is_stale(const struct vcs_bridge *bridge, const struct vcsi_request *request)
{
	return request->cmd == VCS_UB_CMD_SUBMIT && request->generation < bridge->generation;
}

static bool bridge_dequeue_request(struct vcs_bridge *bridge)
{
	while (bridge->nr_queued) {
		bridge->current = bridge->requests[bridge->head];
		bridge->head = (bridge->head + 1) % VCSI_REQUESTS_MAX;
		bridge->nr_queued--;
		if (!request_is_stale(bridge, &bridge->current))
			return true;
	}
	return false;
}

static void bridge_run_callback(struct vcs_bridge *bridge, struct vcsi_request *request)
{
	const struct vcs_bridge_ops *ops = &bridge->ops;
	struct vcs_bridge_fenced fenced;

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
		if (!ops->fenced)
			break;
		fenced.incarnation = request->incarnation;
		fenced.fence_cookie = request->fence_cookie;
		fenced.nodeid = request->nodeid;
		fenced.result = request->value;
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

int vcsi_bridge_call(struct vcs_bridge *bridge, vcsi_msg_fn fn, void *arg)
{
	int ret = vcsi_call(&bridge->socket, fn, arg);

	bridge_update_event_fd(bridge);
	return ret;
}

static void bridge_clear_owner_state(struct vcs_bridge *bridge)
{
	bridge->cookie = 0;
	bridge->generation = 0;
	bridge->nr_queued = 0;
	bridge->overflow = false;
}

static int bridge_create_epoll(struct vcs_bridge *bridge)
{
	struct epoll_event event = { .events = EPOLLIN };

	bridge->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
	bridge->event_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (bridge->epoll_fd < 0 || bridge->event_fd < 0 ||
	    epoll_ctl(bridge->epoll_fd, EPOLL_CTL_ADD, bridge->socket.fd,
		      &event) ||
	    epoll_ctl(bridge->epoll_fd, EPOLL_CTL_ADD, bridge->event_fd, &event))
		return vcsi_fail(&bridge->socket, errno,
				 "cannot poll the socket: %s",
				 vcsi_strerror(errno));
	return 0;
}

static int bridge_set_cluster_and_ops(struct vcs_bridge *bridge, const char *cluster,
				      const struct vcs_bridge_ops *ops)
{
	/* The caller may have been compiled with a smaller or larger struct vcs_bridge_ops. */
	memcpy(&bridge->ops, ops, ops->size < sizeof(*ops) ? ops->size : sizeof(*ops));
	if (!bridge->ops.join || !bridge->ops.leave || !bridge->ops.submit)
		return vcsi_fail(&bridge->socket, EINVAL,
				 "the join, leave and submit callbacks are required");
	if (strlen(cluster) > VCS_NAME_MAX)
		return vcsi_fail(&bridge->socket, EINVAL,
				 "cluster name is longer than %d bytes",
				 VCS_NAME_MAX);
	strcpy(bridge->cluster, cluster);
	return 0;
}

static int bridge_init(struct vcs_bridge *bridge, const char *cluster,
		       const struct vcs_bridge_ops *ops)
{
	int ret = vcsi_open(&bridge->socket, &vcsi_bridge_names);

	if (!ret)
		ret = bridge_set_cluster_and_ops(bridge, cluster, ops);
	if (!ret)
		ret = vcsi_resolve_family(&bridge->socket, true);
	if (!ret)
		ret = bridge_create_epoll(bridge);
	if (ret)
		return ret;
	vcsi_grow_rcvbuf(&bridge->socket, true);
	bridge->socket.notify_fn = bridge_queue_request;
	bridge->socket.arg = bridge;
	bridge->requests = calloc(VCSI_REQUESTS_MAX, sizeof(*bridge->requests));
	bridge->members = calloc(VCS_BRIDGE_NODES_MAX, sizeof(*bridge->members));
	if (!bridge->requests || !bridge->members)
		return vcsi_fail(&bridge->socket, ENOMEM, "out of memory");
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
		if (e)
			*e = new->socket.error;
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
	free(bridge->requests);
	free(bridge->members);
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
	int err;
};

static int snapshot_parse_member(struct vcs_bridge_member *member, struct nlattr *attr)
{
	struct nlattr *a[VCS_UB_NODE_A_MAX + 1];

	if (nla_parse_nested(a, VCS_UB_NODE_A_MAX, attr, NULL))
		return -EPROTO;
	member->incarnation = vcsi_get_u64(a[VCS_UB_NODE_A_INCARNATION]);
	member->joined_generation = vcsi_get_u64(a[VCS_UB_NODE_A_JOINED_GENERATION]);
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
	memcpy(view->uuid, nla_data(a[VCS_UB_A_UUID]), sizeof(view->uuid));
	view->generation = vcsi_get_u64(a[VCS_UB_A_GENERATION]);
	view->expected_votes = vcsi_get_u32(a[VCS_UB_A_EXPECTED_VOTES]);
	view->quorum = vcsi_get_u32(a[VCS_UB_A_QUORUM]);
	snapshot->position = vcsi_get_u64(a[VCS_UB_A_POSITION]);
	return snapshot_parse_members(bridge, nlh, view);
}

static int parse_saved_daemon_state(struct vcs_bridge *bridge, const struct nlattr *attr,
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
		memcpy(snapshot->machine_id, nla_data(machine), sizeof(snapshot->machine_id));
	claim->err = snapshot_parse_view(claim->bridge, nlh, a, snapshot);
	if (!claim->err)
		claim->err = parse_saved_daemon_state(claim->bridge, a[VCS_UB_A_STATE], snapshot);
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

	bridge_clear_owner_state(bridge);
	/* Resolve the family ID again, because it changes when the module is reloaded. */
	ret = vcsi_resolve_family(&bridge->socket, false);
	if (ret)
		return ret;
	vcsi_bridge_begin(bridge, VCS_UB_CMD_CLAIM);
	vcsi_put_u32(&bridge->socket, VCS_UB_A_DEADLINE_MS, deadline_ms);
	ret = vcsi_bridge_call(bridge, bridge_parse_claim_reply, &claim);
	if (!ret && claim.err)
		ret = vcsi_fail(&bridge->socket, -claim.err, "malformed reply to CLAIM");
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
		ret = vcsi_fail(&bridge->socket, -ctx.err, "malformed reply from the kernel");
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
