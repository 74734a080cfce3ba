// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * struct vcs_client: sends queries and commands to vcs.ko, and receives events and fence requests.
 *
 * A client has one socket for requests and replies. The first subscription opens a second socket
 * for events, so that a flood of events cannot cause a reply to be dropped.
 */
#include <errno.h>
#include <linux/genetlink.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "message.h"
#include "socket.h"

struct vcs_client {
	/* The socket for requests and replies. It also stores the client's last error. */
	struct vcsi_socket calls;
	struct vcsi_socket events;
	bool subscribed;
	bool dispatching;
	struct nlattr *nest, *outer_nest;	/* nested attributes being built, or NULL */
};

struct message_handler {
	vcs_message_fn fn;
	void *arg;
};

static const struct nlattr *message_get_attr(const struct vcs_message *message, unsigned int attr)
{
	return attr <= VCS_A_MAX ? message->attrs[attr] : NULL;
}

int vcs_message_cmd(const struct vcs_message *message)
{
	return message->cmd;
}

bool vcs_message_has(const struct vcs_message *message, enum vcs_attr attr)
{
	return message_get_attr(message, attr);
}

const char *vcs_message_string(const struct vcs_message *message, enum vcs_attr attr)
{
	const struct nlattr *value = message_get_attr(message, attr);
	int len = value ? nla_len(value) : 0;

	if (!len || ((char *)nla_data(value))[len - 1])
		return "";
	return nla_data(value);
}

uint32_t vcs_message_u32(const struct vcs_message *message, enum vcs_attr attr)
{
	return vcsi_get_u32(message_get_attr(message, attr));
}

uint64_t vcs_message_u64(const struct vcs_message *message, enum vcs_attr attr)
{
	return vcsi_get_u64(message_get_attr(message, attr));
}

bool vcs_message_bool(const struct vcs_message *message, enum vcs_attr attr)
{
	const struct nlattr *value = message_get_attr(message, attr);

	return value && (!nla_len(value) || nla_get_u8(value));
}

const void *vcs_message_data(const struct vcs_message *message, enum vcs_attr attr, size_t *len)
{
	const struct nlattr *value = message_get_attr(message, attr);

	*len = value ? nla_len(value) : 0;
	return value ? nla_data(value) : NULL;
}

struct sockaddr_storage vcs_message_address(const struct vcs_message *message, enum vcs_attr attr)
{
	return vcsi_get_address(message_get_attr(message, attr));
}

void vcs_message_for_each(const struct vcs_message *message, enum vcs_attr attr, vcs_message_fn fn,
			  void *arg)
{
	struct vcs_message nested = { .cmd = message->cmd };
	struct nlattr *nest;
	int rem;

	nla_for_each_attr(nest, message->payload, message->len, rem) {
		if (nla_type(nest) != (int)attr ||
		    nla_parse_nested(nested.attrs, VCS_A_MAX, nest, NULL))
			continue;
		nested.payload = nla_data(nest);
		nested.len = nla_len(nest);
		fn(&nested, arg);
	}
}

static void client_dispatch_message(const struct nlmsghdr *nlh, void *arg)
{
	struct message_handler *handler = arg;
	struct vcs_message message = {
		.payload = nlmsg_attrdata(nlh, GENL_HDRLEN),
		.len = nlmsg_attrlen(nlh, GENL_HDRLEN),
	};

	if (!handler->fn || vcsi_parse(nlh, message.attrs, VCS_A_MAX))
		return;
	message.cmd = ((struct genlmsghdr *)nlmsg_data(nlh))->cmd;
	handler->fn(&message, handler->arg);
}

int vcs_client_open(struct vcs_client **client, struct vcs_error *e)
{
	struct vcs_client *new = calloc(1, sizeof(*new));
	int ret;

	*client = NULL;
	if (!new)
		return vcsi_fail_nomem(e);
	ret = vcsi_open(&new->calls, &vcsi_core_names);
	if (!ret)
		ret = vcsi_resolve_family(&new->calls, true);
	if (ret) {
		if (e)
			*e = new->calls.error;
		vcs_client_close(new);
		return ret;
	}
	*client = new;
	return 0;
}

void vcs_client_close(struct vcs_client *client)
{
	if (!client)
		return;
	vcsi_close(&client->calls);
	if (client->subscribed)
		vcsi_close(&client->events);
	free(client);
}

const struct vcs_error *vcs_client_error(const struct vcs_client *client)
{
	return &client->calls.error;
}

void vcs_client_begin(struct vcs_client *client, enum vcs_cmd cmd)
{
	vcsi_begin(&client->calls, cmd);
}

void vcs_client_put_string(struct vcs_client *client, enum vcs_attr attr, const char *value)
{
	vcsi_put_string(&client->calls, attr, value);
}

void vcs_client_put_u32(struct vcs_client *client, enum vcs_attr attr, uint32_t value)
{
	vcsi_put_u32(&client->calls, attr, value);
}

void vcs_client_put_u64(struct vcs_client *client, enum vcs_attr attr, uint64_t value)
{
	vcsi_put_u64(&client->calls, attr, value);
}

void vcs_client_put_data(struct vcs_client *client, enum vcs_attr attr,
			 const void *data, size_t len)
{
	vcsi_put(&client->calls, attr, data, len);
}

void vcs_client_nest(struct vcs_client *client, enum vcs_attr attr)
{
	client->outer_nest = client->nest;
	client->nest = vcsi_nest_start(&client->calls, attr);
}

void vcs_client_nest_end(struct vcs_client *client)
{
	vcsi_nest_end(&client->calls, client->nest);
	client->nest = client->outer_nest;
	client->outer_nest = NULL;
}

int vcs_client_call(struct vcs_client *client, vcs_message_fn fn, void *arg)
{
	struct message_handler handler = { fn, arg };
	int ret = vcsi_call(&client->calls, client_dispatch_message, &handler);

	vcsi_wipe_tx(&client->calls);
	return ret;
}

int vcs_client_dump(struct vcs_client *client, vcs_message_fn fn, void *arg)
{
	vcsi_set_dump_flag(&client->calls);
	return vcs_client_call(client, fn, arg);
}

/* Make the event socket's error visible through vcs_client_error(). */
static int client_propagate_socket_error(struct vcs_client *client, int ret)
{
	client->calls.error = client->events.error;
	return ret;
}

int vcs_client_subscribe(struct vcs_client *client, const char *group)
{
	int ret = vcsi_resolve_group(&client->calls, group);

	if (ret)
		return ret;
	if (!client->subscribed) {
		ret = vcsi_open(&client->events, &vcsi_core_names);
		if (ret) {
			client_propagate_socket_error(client, ret);
			vcsi_close(&client->events);
			return ret;
		}
		vcsi_grow_rcvbuf(&client->events, false);
		client->subscribed = true;
	}
	/* Reuse the request socket's family ID: a lookup here could drop unread events. */
	client->events.family = client->calls.family;
	return client_propagate_socket_error(client, vcsi_join_group(&client->events, group,
								     client->calls.group_id));
}

int vcs_client_fd(const struct vcs_client *client)
{
	return client->subscribed ? client->events.fd : -1;
}

int vcs_client_dispatch(struct vcs_client *client, vcs_message_fn fn, void *arg)
{
	struct vcsi_socket *s = &client->events;
	struct message_handler handler = { fn, arg };
	int ret = 0;

	if (!client->subscribed)
		return vcsi_fail(&client->calls, ENOTCONN,
				 "cannot dispatch: not subscribed to events");
	if (client->dispatching)
		return vcsi_fail(&client->calls, EDEADLK, "cannot dispatch from within a callback");
	client->dispatching = true;
	s->overrun = false;
	s->notify_fn = client_dispatch_message;
	s->arg = &handler;
	while (!ret)
		ret = vcsi_receive(s);
	s->notify_fn = NULL;
	client->dispatching = false;
	if (ret != -EAGAIN)
		return client_propagate_socket_error(client, ret);
	client->calls.error.err = 0;
	if (s->overrun)
		return vcsi_fail(&client->calls, ENOBUFS,
				 "events were lost: the receive buffer overflowed");
	return 0;
}

static void fence_parse_accept_reply(const struct vcs_message *message, void *arg)
{
	struct vcs_fence_request *accepted = arg;

	accepted->cookie = vcs_message_u64(message, VCS_A_COOKIE);
	accepted->incarnation = vcs_message_u64(message, VCS_A_INCARNATION);
	accepted->nodeid = vcs_message_u32(message, VCS_A_NODEID);
	accepted->timeout_ms = vcs_message_u32(message, VCS_A_TIMEOUT_MS);
	accepted->delay_ms = vcs_message_u32(message, VCS_A_DELAY_MS);
	accepted->need_power_off = vcs_message_has(message, VCS_A_POWER_FENCE_REQUIRED);
	snprintf(accepted->reason, sizeof(accepted->reason), "%s",
		 vcs_message_string(message, VCS_A_REASON));
}

int vcs_client_fence_accept(struct vcs_client *client, const char *cluster,
			    uint64_t request,
			    struct vcs_fence_request *accepted)
{
	return vcs_client_fence_accept_timeout(client, cluster, request, 0, accepted);
}

int vcs_client_fence_accept_timeout(struct vcs_client *client, const char *cluster,
				    uint64_t request, uint32_t timeout_ms,
				    struct vcs_fence_request *accepted)
{
	int ret;

	memset(accepted, 0, sizeof(*accepted));
	accepted->request = request;
	snprintf(accepted->cluster, sizeof(accepted->cluster), "%s", cluster);
	vcs_client_begin(client, VCS_CMD_FENCE_ACCEPT);
	vcs_client_put_string(client, VCS_A_CLUSTER, cluster);
	vcs_client_put_u64(client, VCS_A_REQUEST, request);
	if (timeout_ms)
		vcs_client_put_u32(client, VCS_A_TIMEOUT_MS, timeout_ms);
	ret = vcs_client_call(client, fence_parse_accept_reply, accepted);
	/* If the reply arrived and only the ACK was lost, the request has been accepted. */
	return ret == -ENOBUFS && accepted->cookie ? 0 : ret;
}

static void client_begin_fence_done_msg(struct vcs_client *client,
					const struct vcs_fence_request *accepted)
{
	vcs_client_begin(client, VCS_CMD_FENCE_DONE);
	vcs_client_put_string(client, VCS_A_CLUSTER, accepted->cluster);
	vcs_client_put_u64(client, VCS_A_REQUEST, accepted->request);
	vcs_client_put_u64(client, VCS_A_COOKIE, accepted->cookie);
}

int vcs_client_fence_attempt_failed(struct vcs_client *client,
				    const struct vcs_fence_request *accepted,
				    const char *text)
{
	char truncated[VCS_TEXT_MAX + 1];

	client_begin_fence_done_msg(client, accepted);
	snprintf(truncated, sizeof(truncated), "%s", text);
	vcs_client_put_string(client, VCS_A_TEXT, truncated);
	return vcs_client_call(client, NULL, NULL);
}

int vcs_client_fence_done(struct vcs_client *client,
			  const struct vcs_fence_request *accepted,
			  enum vcs_fence_result result, const char *text)
{
	char truncated[VCS_TEXT_MAX + 1];

	client_begin_fence_done_msg(client, accepted);
	vcs_client_put_u32(client, VCS_A_RESULT, result);
	if (text) {
		snprintf(truncated, sizeof(truncated), "%s", text);
		vcs_client_put_string(client, VCS_A_TEXT, truncated);
	}
	return vcs_client_call(client, NULL, NULL);
}
