// SPDX-License-Identifier: LGPL-2.1-or-later
/* What a host of fence agents says. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include "libvcs.h"

static void copy_text(char *to, size_t size, const char *from)
{
	snprintf(to, size, "%s", from);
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
	copy_text(accepted->reason, sizeof(accepted->reason),
		  vcs_message_string(message, VCS_A_REASON));
}

int vcs_client_fence_accept(struct vcs_client *client, const char *cluster,
			    uint64_t request,
			    struct vcs_fence_request *accepted)
{
	return vcs_client_fence_accept_timeout(client, cluster, request, 0,
					       accepted);
}

int vcs_client_fence_accept_timeout(struct vcs_client *client, const char *cluster,
				    uint64_t request, uint32_t timeout_ms,
				    struct vcs_fence_request *accepted)
{
	int ret;

	memset(accepted, 0, sizeof(*accepted));
	accepted->request = request;
	copy_text(accepted->cluster, sizeof(accepted->cluster), cluster);
	vcs_client_begin(client, VCS_CMD_FENCE_ACCEPT);
	vcs_client_put_string(client, VCS_A_CLUSTER, cluster);
	vcs_client_put_u64(client, VCS_A_REQUEST, request);
	if (timeout_ms)
		vcs_client_put_u32(client, VCS_A_TIMEOUT_MS, timeout_ms);
	ret = vcs_client_call(client, fence_parse_accept_reply, accepted);
	/* If the reply arrived and only the ACK was lost, the request has been accepted. */
	return ret == -ENOBUFS && accepted->cookie ? 0 : ret;
}

static void fence_begin_done_msg(struct vcs_client *client,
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

	fence_begin_done_msg(client, accepted);
	copy_text(truncated, sizeof(truncated), text);
	vcs_client_put_string(client, VCS_A_TEXT, truncated);
	return vcs_client_call(client, NULL, NULL);
}

int vcs_client_fence_done(struct vcs_client *client,
			  const struct vcs_fence_request *accepted,
			  enum vcs_fence_result result, const char *text)
{
	char truncated[VCS_TEXT_MAX + 1];

	fence_begin_done_msg(client, accepted);
	vcs_client_put_u32(client, VCS_A_RESULT, result);
	if (text) {
		copy_text(truncated, sizeof(truncated), text);
		vcs_client_put_string(client, VCS_A_TEXT, truncated);
	}
	return vcs_client_call(client, NULL, NULL);
}
