// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * struct vcs_client: sends queries and commands to vcs.ko, and receives events and fence requests.
 *
 * A client has one socket for requests and replies. The first subscription opens a second socket
 * for events, so that a flood of events cannot cause a reply to be dropped.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "socket.h"

struct vcs_client {
	/* The socket for requests and replies. It also stores the client's last error. */
	struct vcsi_socket calls;
	struct vcsi_socket events;
	bool subscribed;
	bool dispatching;
	struct nlattr *nest, *outer_nest;	/* nested attributes being built, or NULL */
};

int vcs_client_open(struct vcs_client **client, struct vcs_error *e)
{
	*client = calloc(1, sizeof(**client));
	if (!*client)
		return vcsi_fail_nomem(e);

	int ret = vcsi_connect(&(*client)->calls, &vcsi_core_names);

	if (ret) {
		vcsi_export_error(&(*client)->calls, e, ret);
		vcs_client_close(*client);
		*client = NULL;
	}
	return ret;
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
	int ret = vcsi_call(&client->calls, fn, arg);

	vcsi_wipe_tx(&client->calls);
	return ret;
}

int vcs_client_dump(struct vcs_client *client, vcs_message_fn fn, void *arg)
{
	vcsi_set_dump_flag(&client->calls);
	return vcs_client_call(client, fn, arg);
}

int vcs_client_subscribe(struct vcs_client *client, const char *group)
{
	int ret = vcsi_resolve_group(&client->calls, group);

	if (ret)
		return ret;
	if (!client->subscribed) {
		ret = vcsi_open(&client->events, &vcsi_core_names);
		if (ret) {
			vcsi_export_error(&client->events, &client->calls.error, ret);
			vcsi_close(&client->events);
			return ret;
		}
		vcsi_grow_rcvbuf(&client->events, false);
		client->subscribed = true;
	}
	/* Reuse the request socket's family ID: a lookup here could drop unread events. */
	client->events.family = client->calls.family;
	ret = vcsi_join_group(&client->events, group, client->calls.group_id);
	return vcsi_export_error(&client->events, &client->calls.error, ret);
}

int vcs_client_fd(const struct vcs_client *client)
{
	return client->subscribed ? client->events.fd : -1;
}

int vcs_client_dispatch(struct vcs_client *client, vcs_message_fn fn, void *arg)
{
	struct vcsi_socket *s = &client->events;
	int ret = 0;

	if (!client->subscribed)
		return vcsi_fail(&client->calls, ENOTCONN,
				 "cannot dispatch: not subscribed to events");
	if (client->dispatching)
		return vcsi_fail(&client->calls, EDEADLK, "cannot dispatch from within a callback");
	client->dispatching = true;
	s->overrun = false;
	s->notify_fn = fn;
	s->arg = arg;
	while (!ret)
		ret = vcsi_receive(s);
	s->notify_fn = NULL;
	client->dispatching = false;
	if (ret != -EAGAIN)
		return vcsi_export_error(&client->events, &client->calls.error, ret);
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

/* Without a @result, the request stays open. */
static int send_fence_done(struct vcs_client *client, const struct vcs_fence_request *accepted,
			   const enum vcs_fence_result *result, const char *text)
{
	char truncated[VCS_TEXT_MAX + 1];

	vcs_client_begin(client, VCS_CMD_FENCE_DONE);
	vcs_client_put_string(client, VCS_A_CLUSTER, accepted->cluster);
	vcs_client_put_u64(client, VCS_A_REQUEST, accepted->request);
	vcs_client_put_u64(client, VCS_A_COOKIE, accepted->cookie);
	if (result)
		vcs_client_put_u32(client, VCS_A_RESULT, *result);
	if (text) {
		snprintf(truncated, sizeof(truncated), "%s", text);
		vcs_client_put_string(client, VCS_A_TEXT, truncated);
	}
	return vcs_client_call(client, NULL, NULL);
}

int vcs_client_fence_attempt_failed(struct vcs_client *client,
				    const struct vcs_fence_request *accepted, const char *text)
{
	return send_fence_done(client, accepted, NULL, text);
}

int vcs_client_fence_done(struct vcs_client *client, const struct vcs_fence_request *accepted,
			  enum vcs_fence_result result, const char *text)
{
	return send_fence_done(client, accepted, &result, text);
}
