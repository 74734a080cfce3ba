// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * struct vcs_listener: a user-space listener.
 *
 * The "calls" socket fetches pending callbacks and sends operations. The "notify" socket identifies
 * the client to the kernel, and receives only notifications that a callback is pending.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "listener.h"

/* Maximum number of members that can depart between two finished recoveries. */
#define DEPARTED_MAX	(2 * VCS_GROUP_MEMBERS_MAX)

/* The arguments of vcs_listener_stopped() or vcs_listener_done(). */
struct completion {
	enum vcs_listener_op op;
	struct vcs_recovery_id id;
	int error;
};

struct vcs_listener {
	/* The socket for requests and replies. It also stores the listener's last error. */
	struct vcsi_socket calls;
	struct vcsi_socket notify;
	struct vcs_listener_ops ops;
	void *arg;
	char cluster[VCS_NAME_MAX + 1];
	uint64_t cookie;
	uint64_t callback_seq;		/* sequence number of the last callback fetched */
	bool dispatching;
	bool has_started;
	bool unregistered;
	/* True if a callback failed to send @completion, which must therefore be resent. */
	bool completion_failed;
	struct completion completion;

	/* The last membership change that the kernel has reported. */
	struct vcs_change change;
	struct vcs_group_member members[VCS_GROUP_MEMBERS_MAX];
	struct vcs_group_member left[DEPARTED_MAX];
	struct vcs_group_member failed[DEPARTED_MAX];

	/* The last callback fetched. @change and the fields below are its arguments. */
	enum vcs_listener_cb callback;
	bool quorate;
	int ended_error;
	uint32_t from;
	size_t len;
	unsigned char data[VCS_GROUP_MESSAGE_MAX];
};

static void listener_parse_member(const struct vcs_message *msg, void *arg)
{
	uint32_t phase = vcs_message_u32(msg, VCS_A_GROUP_PHASE);
	struct vcs_listener *listener = arg;
	struct vcs_change *change = &listener->change;
	struct vcs_group_member member = {
		.incarnation = vcs_message_u64(msg, VCS_A_INCARNATION),
		.joined_seq = vcs_message_u64(msg, VCS_A_RECOVERY_SEQ),
		.nodeid = vcs_message_u32(msg, VCS_A_NODEID),
		.slot = vcs_message_u32(msg, VCS_A_SLOT),
		.joined = phase == VCS_GROUP_JOINING,
		.withdrawn = phase == VCS_GROUP_WITHDRAWN,
		.addr = vcs_message_address(msg, VCS_A_ADDRESS),
	};

	snprintf(member.hostname, sizeof(member.hostname), "%s",
		 vcs_message_string(msg, VCS_A_HOSTNAME));
	if (phase == VCS_GROUP_LEFT) {
		if (change->nr_left < DEPARTED_MAX)
			listener->left[change->nr_left++] = member;
	} else if (phase == VCS_GROUP_FAILED || phase == VCS_GROUP_WITHDRAWN) {
		if (change->nr_failed < DEPARTED_MAX)
			listener->failed[change->nr_failed++] = member;
	} else if (change->nr_members < VCS_GROUP_MEMBERS_MAX) {
		listener->members[change->nr_members++] = member;
	}
}

static void listener_parse_change(struct vcs_listener *listener, const struct vcs_message *msg)
{
	struct vcs_change *change = &listener->change;

	*change = (struct vcs_change){
		.id.seq = vcs_message_u64(msg, VCS_A_RECOVERY_SEQ),
		.first = vcs_message_has(msg, VCS_A_FIRST),
		.members = listener->members,
		.left = listener->left,
		.failed = listener->failed,
	};
	vcs_message_for_each(msg, VCS_A_MEMBER, listener_parse_member, listener);
	for (size_t i = 0; i < change->nr_members; i++)
		if (change->members[i].nodeid == vcs_message_u32(msg, VCS_A_LOCAL_NODE))
			change->local = &change->members[i];
}

static void listener_parse_listen_reply(const struct vcs_message *msg, void *arg)
{
	struct vcs_listener *listener = arg;

	listener->cookie = vcs_message_u64(msg, VCS_A_COOKIE);
	listener_parse_change(listener, msg);
}

static void listener_parse_callback(const struct vcs_message *msg, void *arg)
{
	struct vcs_listener *listener = arg;

	listener->callback = vcs_message_u32(msg, VCS_A_CALLBACK);
	vcsi_get(msg, VCS_A_CALLBACK_SEQ, &listener->callback_seq, sizeof(listener->callback_seq));
	if (listener->callback == VCS_LISTENER_CB_START)
		listener_parse_change(listener, msg);
	listener->quorate = vcs_message_bool(msg, VCS_A_QUORATE);
	/* If the kernel does not say why the listener ended, an eviction is the safe guess. */
	listener->ended_error = -ECONNABORTED;
	vcsi_get(msg, VCS_A_ERROR, &listener->ended_error, sizeof(listener->ended_error));
	listener->from = vcs_message_u32(msg, VCS_A_NODEID);
	vcs_message_data(msg, VCS_A_DATA, &listener->len);
	if (listener->len > VCS_GROUP_MESSAGE_MAX)
		listener->len = 0;
	vcsi_get(msg, VCS_A_DATA, listener->data, listener->len);
}

/* Replace the netlink errno of the last call with @err, the errno of the consumer API. */
static int listener_replace_errno(struct vcs_listener *listener, int err)
{
	listener->calls.error.err = err;
	return -err;
}

static int listener_open_sockets(struct vcs_listener *listener)
{
	int ret = vcsi_connect(&listener->calls, &vcsi_core_names);

	if (ret)
		return ret;
	ret = vcsi_open(&listener->notify, &vcsi_core_names);
	listener->notify.family = listener->calls.family;
	return vcsi_export_error(&listener->notify, &listener->calls.error, ret);
}

static int listener_send_register_request(struct vcs_listener *listener, const char *cluster,
					  const char *name,
					  const struct vcs_listener_options *user_options)
{
	struct vcs_listener_options options = { .level = VCS_LEVEL_USER };
	struct vcsi_socket *s = &listener->notify;
	int ret;

	if (user_options)
		memcpy(&options, user_options, user_options->size < sizeof(options) ?
		       user_options->size : sizeof(options));
	vcsi_begin(s, VCS_CMD_LISTEN);
	vcsi_put_string(s, VCS_A_CLUSTER, cluster);
	vcsi_put_string(s, VCS_A_LISTENER, name);
	vcsi_put_u32(s, VCS_A_LEVEL, options.level);
	if (options.storage_fence_ok)
		vcsi_put(s, VCS_A_STORAGE_FENCE_OK, NULL, 0);
	if (options.self_fence)
		vcsi_put(s, VCS_A_SELF_FENCE, NULL, 0);
	if (options.start_clean)
		vcsi_put_u8(s, VCS_A_DIRTY, 0);
	if (options.timeout_ms)
		vcsi_put_u32(s, VCS_A_CLIENT_TIMEOUT_MS, options.timeout_ms);
	if (listener->ops.cluster_changed)
		vcsi_put(s, VCS_A_NOTIFY_CHANGES, NULL, 0);
	ret = vcsi_call(s, listener_parse_listen_reply, listener);
	vcsi_export_error(&listener->notify, &listener->calls.error, ret);
	return ret == -EBUSY ? listener_replace_errno(listener, EEXIST) : ret;
}

int vcs_register_listener(struct vcs_listener **listener, const char *cluster, const char *name,
			  const struct vcs_listener_options *options,
			  const struct vcs_listener_ops *ops, void *arg, struct vcs_error *e)
{
	struct vcs_listener *new = calloc(1, sizeof(*new));
	int ret;

	*listener = NULL;
	if (!new)
		return vcsi_fail_nomem(e);
	memcpy(&new->ops, ops, ops->size < sizeof(*ops) ? ops->size : sizeof(*ops));
	new->arg = arg;
	ret = listener_open_sockets(new);
	if (!ret && (!new->ops.stop || !new->ops.start || !new->ops.ended))
		ret = vcsi_fail(&new->calls, EINVAL,
				"the stop, start and ended callbacks are required");
	if (!ret)
		ret = listener_send_register_request(new, cluster, name, options);
	if (ret) {
		vcsi_export_error(&new->calls, e, ret);
		vcs_listener_close(new);
		return ret;
	}
	snprintf(new->cluster, sizeof(new->cluster), "%s", cluster);
	*listener = new;
	return 0;
}

void vcs_listener_close(struct vcs_listener *listener)
{
	if (!listener)
		return;
	vcsi_close(&listener->calls);
	vcsi_close(&listener->notify);
	free(listener);
}

const struct vcs_change *vcs_listener_last_change(const struct vcs_listener *listener)
{
	return &listener->change;
}

int vcs_listener_fd(const struct vcs_listener *listener)
{
	return listener->notify.fd;
}

const struct vcs_error *vcs_listener_error(const struct vcs_listener *listener)
{
	return &listener->calls.error;
}

struct vcsi_socket *vcsi_listener_begin_cluster_msg(struct vcs_listener *listener, int cmd)
{
	vcsi_begin(&listener->calls, cmd);
	vcsi_put_string(&listener->calls, VCS_A_CLUSTER, listener->cluster);
	return &listener->calls;
}

static void listener_begin_msg(struct vcs_listener *listener, int cmd)
{
	vcsi_begin(&listener->calls, cmd);
	vcsi_put_u64(&listener->calls, VCS_A_COOKIE, listener->cookie);
}

static void listener_begin_op(struct vcs_listener *listener, enum vcs_listener_op op)
{
	listener_begin_msg(listener, VCS_CMD_LISTENER_OP);
	vcsi_put_u32(&listener->calls, VCS_A_OP, op);
}

/*
 * Tell the kernel that a stop or start is complete. A lost completion would block the whole group,
 * but a callback is allowed to ignore errors, as in the kernel's API. So if sending fails within a
 * callback, save the completion for vcs_listener_dispatch() to resend.
 */
static int listener_send_completion(struct vcs_listener *listener, struct completion completion)
{
	struct vcsi_socket *s = &listener->calls;
	int ret;

	listener_begin_op(listener, completion.op);
	if (completion.op == VCS_LISTENER_OP_DONE)
		vcsi_put_u64(s, VCS_A_RECOVERY_SEQ, completion.id.seq);
	if (completion.error)
		vcsi_put_u32(s, VCS_A_ERROR, completion.error);
	ret = vcsi_call(s, NULL, NULL);
	if (ret == -EINVAL && completion.op == VCS_LISTENER_OP_STOPPED)
		return listener_replace_errno(listener, ESTALE);
	if (ret && ret != -ESTALE && listener->dispatching) {
		listener->completion = completion;
		listener->completion_failed = true;
	}
	return ret;
}

int vcs_listener_stopped(struct vcs_listener *listener)
{
	const struct completion stopped = { .op = VCS_LISTENER_OP_STOPPED };

	return listener_send_completion(listener, stopped);
}

int vcs_listener_done(struct vcs_listener *listener, struct vcs_recovery_id id, int error)
{
	const struct completion done = { .op = VCS_LISTENER_OP_DONE, .id = id, .error = error };

	return listener_send_completion(listener, done);
}

int vcs_listener_send(struct vcs_listener *listener, struct vcs_recovery_id id, const void *data,
		      size_t len)
{
	if (!len || len > VCS_GROUP_MESSAGE_MAX)
		return vcsi_fail(&listener->calls, EINVAL,
				 "message length must be 1 to %u bytes, not %zu",
				 VCS_GROUP_MESSAGE_MAX, len);
	listener_begin_op(listener, VCS_LISTENER_OP_SEND);
	vcsi_put(&listener->calls, VCS_A_DATA, data, len);
	if (id.seq)
		vcsi_put_u64(&listener->calls, VCS_A_RECOVERY_SEQ, id.seq);
	return vcsi_call(&listener->calls, NULL, NULL);
}

int vcs_listener_set_dirty(struct vcs_listener *listener, bool dirty)
{
	listener_begin_op(listener, VCS_LISTENER_OP_SET_DIRTY);
	vcsi_put_u8(&listener->calls, VCS_A_DIRTY, dirty);
	return vcsi_call(&listener->calls, NULL, NULL);
}

int vcs_listener_set_waiting_for(struct vcs_listener *listener, const char *cause)
{
	listener_begin_op(listener, VCS_LISTENER_OP_SET_WAITING_FOR);
	vcsi_put_string(&listener->calls, VCS_A_WAITING_FOR, cause ? cause : "");
	return vcsi_call(&listener->calls, NULL, NULL);
}

int vcs_listener_withdraw(struct vcs_listener *listener)
{
	listener_begin_op(listener, VCS_LISTENER_OP_WITHDRAW);
	return vcsi_call(&listener->calls, NULL, NULL);
}

int vcs_unregister_listener(struct vcs_listener *listener)
{
	int ret;

	listener_begin_op(listener, VCS_LISTENER_OP_LEAVE);
	ret = vcsi_call(&listener->calls, NULL, NULL);
	listener->unregistered = !ret;
	return ret;
}

static const char *listener_end_reason_text(const struct vcs_listener *listener, int error)
{
	if (!error)
		return "the listener has withdrawn";
	if (error == -ECONNABORTED)
		return "this node is no longer a member of the cluster";
	if (listener->has_started)
		return "the listener failed to recover";
	if (error == -EINVAL)
		return "the group has a different level or storage_fence_ok setting on other nodes";
	if (error == -ENOSPC)
		return "the group is full, or the cluster has too many groups";
	return vcsi_strerror(-error);
}

static void listener_run_callback(struct vcs_listener *listener)
{
	const struct vcs_listener_ops *ops = &listener->ops;
	int error = listener->ended_error;
	void *arg = listener->arg;

	switch (listener->callback) {
	case VCS_LISTENER_CB_NONE:
		break;
	case VCS_LISTENER_CB_STOP:
		ops->stop(listener, arg);
		break;
	case VCS_LISTENER_CB_START:
		listener->has_started = true;
		ops->start(listener, &listener->change, arg);
		break;
	case VCS_LISTENER_CB_FINISH:
		if (ops->finish)
			ops->finish(listener, arg);
		break;
	case VCS_LISTENER_CB_MESSAGE:
		if (ops->message)
			ops->message(listener, listener->from, listener->data, listener->len, arg);
		break;
	case VCS_LISTENER_CB_CLUSTER_CHANGED:
		if (ops->cluster_changed)
			ops->cluster_changed(listener, listener->quorate, arg);
		break;
	case VCS_LISTENER_CB_ENDED:
		vcsi_fail(&listener->calls, -error, "%s",
			  listener_end_reason_text(listener, error));
		ops->ended(listener, error, arg);
		break;
	}
}

/*
 * Repeat a failed vcs_listener_stopped() or vcs_listener_done(). -ESTALE is treated as success:
 * either the earlier attempt took effect, or the kernel is no longer waiting for the call.
 */
static int listener_retry_completion(struct vcs_listener *listener)
{
	int ret;

	if (!listener->completion_failed)
		return 0;
	listener->completion_failed = false;
	ret = listener_send_completion(listener, listener->completion);
	return ret == -ESTALE ? 0 : ret;
}

static int listener_fetch_callback(struct vcs_listener *listener)
{
	int ret;

	listener->callback = VCS_LISTENER_CB_NONE;
	listener_begin_msg(listener, VCS_CMD_LISTENER_NEXT);
	vcsi_put_u64(&listener->calls, VCS_A_CALLBACK_SEQ, listener->callback_seq);
	ret = vcsi_call(&listener->calls, listener_parse_callback, listener);
	if (!ret && listener->callback == VCS_LISTENER_CB_START && !listener->change.local)
		return vcsi_fail(&listener->calls, EPROTO,
				 "the kernel's member list lacks the local node");
	return ret;
}

int vcs_listener_dispatch(struct vcs_listener *listener)
{
	int ret;

	if (listener->dispatching)
		return vcsi_fail(&listener->calls, EDEADLK,
				 "cannot dispatch from within a callback");
	/* Notifications carry no data: drain them, then fetch the callbacks. */
	do
		ret = vcsi_receive(&listener->notify);
	while (!ret);
	if (ret != -EAGAIN)
		return vcsi_export_error(&listener->notify, &listener->calls.error, ret);
	listener->dispatching = true;
	do {
		/*
		 * Retry a failed vcs_listener_stopped() or vcs_listener_done() before fetching the
		 * next callback. The kernel repeats its notification only until that callback is
		 * fetched, so a retry that failed after the fetch would never be repeated.
		 */
		ret = listener_retry_completion(listener) ?: listener_fetch_callback(listener);
		if (!ret)
			listener_run_callback(listener);
	} while (!ret && !listener->unregistered && listener->callback != VCS_LISTENER_CB_NONE);
	listener->dispatching = false;
	return ret;
}
