// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * struct vcs_bridge: the provider daemon's interface to vcs_userbridge.
 *
 * A request from the kernel can arrive while the library is reading the reply to a call. Running a
 * callback in the middle of a call would surprise the daemon, so the request is queued. The socket
 * is then no longer readable, so an eventfd wakes the daemon instead.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>
#include "bridge.h"

static struct vcsi_request *request_queue_tail(struct vcs_bridge *bridge)
{
	if (bridge->nr_queued == VCSI_REQUESTS_MAX) {
		bridge->overflow = true;
		return NULL;
	}
	return &bridge->requests[(bridge->head + bridge->nr_queued) % VCSI_REQUESTS_MAX];
}

/* Returns false if the data is too long, which a correct kernel never causes. */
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

/* Ignores requests addressed to a previous owner that used the same netlink port ID. */
static void bridge_queue_request(const struct nlmsghdr *nlh, void *arg)
{
	struct nlattr *attrs[VCS_UB_A_MAX + 1];
	struct vcs_bridge *bridge = arg;
	struct vcsi_request *request;

	if (vcsi_parse(nlh, attrs, VCS_UB_A_MAX) || !bridge->cookie ||
	    vcsi_get_u64(attrs[VCS_UB_A_COOKIE]) != bridge->cookie)
		return;
	request = request_queue_tail(bridge);
	if (!request)
		return;
	request->cmd = ((struct genlmsghdr *)nlmsg_data(nlh))->cmd;
	if (request_parse(request, attrs))
		bridge->nr_queued++;
}

static bool request_is_stale(const struct vcs_bridge *bridge,
			     const struct vcsi_request *request)
{
	return request->cmd == VCS_UB_CMD_SUBMIT &&
	       request->generation < bridge->generation;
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
		/* The options are NUL-terminated, or absent. */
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

/* Keep the eventfd readable exactly while requests are queued. */
static void bridge_update_event_fd(struct vcs_bridge *bridge)
{
	bool pending = bridge->nr_queued || bridge->overflow;
	uint64_t count = 1;
	ssize_t done;

	if (bridge->dispatching || pending == bridge->event_fd_set)
		return;
	/* The counter is only ever 0 or 1, so neither call can fail. */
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
				 "request queue overflow; claim the cluster again");
	}
	/* After an overrun, the kernel holds back requests until the owner sends a message. */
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

void bridge_drop_ownership(struct vcs_bridge *bridge)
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

static int bridge_set_args(struct vcs_bridge *bridge, const char *cluster,
			   const struct vcs_bridge_ops *ops)
{
	/* The caller may have been built against an older or newer struct. */
	memcpy(&bridge->ops, ops, ops->size < sizeof(*ops) ? ops->size :
							     sizeof(*ops));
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
		ret = bridge_set_args(bridge, cluster, ops);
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
	bridge->members = calloc(VCS_BRIDGE_NODES_MAX,
				 sizeof(*bridge->members));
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
	if (!new) {
		if (e)
			*e = (struct vcs_error){ ENOMEM, "", "out of memory" };
		return -ENOMEM;
	}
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
