// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * struct vcs_group: a user-space listener.
 *
 * The "calls" socket fetches pending callbacks and sends operations. The "notify" socket identifies
 * the client to the kernel, and receives only notifications that a callback is pending.
 */
#include <errno.h>
#include <linux/genetlink.h>
#include <stdlib.h>
#include <string.h>
#include "socket.h"

/* Maximum number of members that can depart between two finished recoveries. */
#define DEPARTED_MAX	(2 * VCS_GROUP_MEMBERS_MAX)

struct vcs_group {
	struct vcsi_socket calls;	/* request socket; also holds the group's last error */
	struct vcsi_socket notify;
	struct vcs_group_ops ops;
	void *arg;
	uint64_t cookie;
	uint64_t callback_seq;		/* sequence number of the last callback fetched */
	bool dispatching;
	bool has_left;

	/* The last callback fetched, and its arguments. */
	enum vcs_listener_cb callback;
	struct vcs_group_change change;
	struct vcs_group_member members[VCS_GROUP_MEMBERS_MAX];
	struct vcs_group_member left_members[DEPARTED_MAX];
	struct vcs_group_member failed[DEPARTED_MAX];
	uint32_t from;
	size_t len;
	unsigned char data[VCS_GROUP_MESSAGE_MAX];
};

static void member_list_append(struct vcs_group_member *list, size_t *nr, size_t max,
			       const struct vcs_group_member *member)
{
	if (*nr < max)
		list[(*nr)++] = *member;
}

static void group_parse_member(struct vcs_group *group, struct nlattr *nest)
{
	struct vcs_group_change *change = &group->change;
	struct nlattr *attrs[VCS_A_MAX + 1];
	struct vcs_group_member member;
	uint32_t phase;

	if (nla_parse_nested(attrs, VCS_A_MAX, nest, NULL))
		return;
	phase = vcsi_get_u32(attrs[VCS_A_GROUP_PHASE]);
	member = (struct vcs_group_member){
		.incarnation = vcsi_get_u64(attrs[VCS_A_INCARNATION]),
		.joined_seq = vcsi_get_u64(attrs[VCS_A_RECOVERY_SEQ]),
		.nodeid = vcsi_get_u32(attrs[VCS_A_NODEID]),
		.joined = phase == VCS_GROUP_JOINING,
		.withdrawn = phase == VCS_GROUP_WITHDRAWN,
		.addr = vcsi_get_address(attrs[VCS_A_ADDRESS]),
	};
	if (phase == VCS_GROUP_LEFT)
		member_list_append(group->left_members, &change->nr_left, DEPARTED_MAX, &member);
	else if (phase == VCS_GROUP_FAILED || phase == VCS_GROUP_WITHDRAWN)
		member_list_append(group->failed, &change->nr_failed, DEPARTED_MAX, &member);
	else
		member_list_append(group->members, &change->nr_members, VCS_GROUP_MEMBERS_MAX,
				   &member);
}

/* Parse the reply to VCS_CMD_LISTEN or VCS_CMD_LISTENER_NEXT. */
static void group_parse_reply(const struct nlmsghdr *nlh, void *arg)
{
	struct vcs_group *group = arg;
	struct nlattr *attrs[VCS_A_MAX + 1], *attr;
	int rem;

	if (vcsi_parse(nlh, attrs, VCS_A_MAX))
		return;
	if (attrs[VCS_A_COOKIE])
		group->cookie = vcsi_get_u64(attrs[VCS_A_COOKIE]);
	group->callback = vcsi_get_u32(attrs[VCS_A_CALLBACK]);
	if (attrs[VCS_A_CALLBACK_SEQ])
		group->callback_seq = vcsi_get_u64(attrs[VCS_A_CALLBACK_SEQ]);
	group->change = (struct vcs_group_change){
		.recovery_seq = vcsi_get_u64(attrs[VCS_A_RECOVERY_SEQ]),
		.local = vcsi_get_u32(attrs[VCS_A_LOCAL_NODE]),
		.first = attrs[VCS_A_FIRST],
		.members = group->members,
		.left = group->left_members,
		.failed = group->failed,
	};
	nlmsg_for_each_attr(attr, (struct nlmsghdr *)nlh, GENL_HDRLEN, rem)
		if (nla_type(attr) == VCS_A_MEMBER)
			group_parse_member(group, attr);
	group->from = vcsi_get_u32(attrs[VCS_A_NODEID]);
	group->len = 0;
	if (attrs[VCS_A_DATA] && nla_len(attrs[VCS_A_DATA]) <= VCS_GROUP_MESSAGE_MAX) {
		group->len = nla_len(attrs[VCS_A_DATA]);
		memcpy(group->data, nla_data(attrs[VCS_A_DATA]), group->len);
	}
}

/* Make the error of @s visible through vcs_group_error(). */
static int group_copy_error(struct vcs_group *group, const struct vcsi_socket *s, int ret)
{
	if (s != &group->calls)
		group->calls.error = s->error;
	return ret;
}

static int group_open_sockets(struct vcs_group *group)
{
	int ret = vcsi_open(&group->calls, &vcsi_core_names);

	if (!ret)
		ret = vcsi_resolve_family(&group->calls, true);
	if (ret)
		return ret;
	ret = vcsi_open(&group->notify, &vcsi_core_names);
	group->notify.family = group->calls.family;
	return group_copy_error(group, &group->notify, ret);
}

static int group_register(struct vcs_group *group, const char *cluster,
			  const char *name, const struct vcs_group_options *user_options)
{
	struct vcs_group_options options = { .level = VCS_LEVEL_USER };
	struct vcsi_socket *s = &group->notify;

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
	return group_copy_error(group, s, vcsi_call(s, group_parse_reply, group));
}

int vcs_group_open(struct vcs_group **group, const char *cluster,
		   const char *name, const struct vcs_group_options *options,
		   const struct vcs_group_ops *ops, void *arg,
		   struct vcs_error *e)
{
	struct vcs_group *new = calloc(1, sizeof(*new));
	int ret;

	*group = NULL;
	if (!new)
		return vcsi_error_nomem(e);
	memcpy(&new->ops, ops, ops->size < sizeof(*ops) ? ops->size : sizeof(*ops));
	new->arg = arg;
	ret = group_open_sockets(new);
	if (!ret && (!new->ops.stop || !new->ops.start || !new->ops.evicted))
		ret = vcsi_fail(&new->calls, EINVAL,
				"the stop, start and evicted callbacks are required");
	if (!ret)
		ret = group_register(new, cluster, name, options);
	if (ret) {
		if (e)
			*e = new->calls.error;
		vcs_group_close(new);
		return ret;
	}
	*group = new;
	return 0;
}

void vcs_group_close(struct vcs_group *group)
{
	if (!group)
		return;
	vcsi_close(&group->calls);
	vcsi_close(&group->notify);
	free(group);
}

const struct vcs_group_change *vcs_group_last_change(const struct vcs_group *group)
{
	return &group->change;
}

int vcs_group_fd(const struct vcs_group *group)
{
	return group->notify.fd;
}

const struct vcs_error *vcs_group_error(const struct vcs_group *group)
{
	return &group->calls.error;
}

static void group_begin_msg(struct vcs_group *group, int cmd)
{
	vcsi_begin(&group->calls, cmd);
	vcsi_put_u64(&group->calls, VCS_A_COOKIE, group->cookie);
}

static int group_send_op(struct vcs_group *group, enum vcs_listener_op op,
			 const void *data, size_t len, uint64_t recovery_seq)
{
	group_begin_msg(group, VCS_CMD_LISTENER_OP);
	vcsi_put_u32(&group->calls, VCS_A_OP, op);
	if (len)
		vcsi_put(&group->calls, VCS_A_DATA, data, len);
	if (recovery_seq)
		vcsi_put_u64(&group->calls, VCS_A_RECOVERY_SEQ, recovery_seq);
	return vcsi_call(&group->calls, NULL, NULL);
}

int vcs_group_stopped(struct vcs_group *group)
{
	return group_send_op(group, VCS_LISTENER_OP_STOPPED, NULL, 0, 0);
}

int vcs_group_done(struct vcs_group *group, uint64_t recovery_seq)
{
	return group_send_op(group, VCS_LISTENER_OP_DONE, NULL, 0, recovery_seq);
}

int vcs_group_send(struct vcs_group *group, uint64_t recovery_seq, const void *data, size_t len)
{
	if (len > VCS_GROUP_MESSAGE_MAX)
		return vcsi_fail(&group->calls, EMSGSIZE,
				 "message of %zu bytes exceeds the limit of %u", len,
				 VCS_GROUP_MESSAGE_MAX);
	return group_send_op(group, VCS_LISTENER_OP_SEND, data, len, recovery_seq);
}

int vcs_group_set_dirty(struct vcs_group *group, bool dirty)
{
	group_begin_msg(group, VCS_CMD_LISTENER_OP);
	vcsi_put_u32(&group->calls, VCS_A_OP, VCS_LISTENER_OP_SET_DIRTY);
	vcsi_put_u8(&group->calls, VCS_A_DIRTY, dirty);
	return vcsi_call(&group->calls, NULL, NULL);
}

int vcs_group_set_waiting_for(struct vcs_group *group, const char *cause)
{
	group_begin_msg(group, VCS_CMD_LISTENER_OP);
	vcsi_put_u32(&group->calls, VCS_A_OP, VCS_LISTENER_OP_SET_WAITING_FOR);
	vcsi_put_string(&group->calls, VCS_A_WAITING_FOR, cause ? cause : "");
	return vcsi_call(&group->calls, NULL, NULL);
}

int vcs_group_withdraw(struct vcs_group *group)
{
	return group_send_op(group, VCS_LISTENER_OP_WITHDRAW, NULL, 0, 0);
}

int vcs_group_leave(struct vcs_group *group)
{
	int ret = group_send_op(group, VCS_LISTENER_OP_LEAVE, NULL, 0, 0);

	group->has_left = !ret;
	return ret;
}

/* Ignore the errors that result from completing a stop() or start() that has been superseded. */
static int ignore_stale_error(int ret)
{
	return ret == -ESTALE || ret == -EINVAL ? 0 : ret;
}

static int group_run_callback(struct vcs_group *group)
{
	const struct vcs_group_ops *ops = &group->ops;
	uint64_t recovery_seq = group->change.recovery_seq;

	switch (group->callback) {
	case VCS_LISTENER_CB_NONE:
		break;
	case VCS_LISTENER_CB_STOP:
		if (!ops->stop(group, group->arg) && !group->has_left)
			return ignore_stale_error(vcs_group_stopped(group));
		break;
	case VCS_LISTENER_CB_START:
		if (!ops->start(group, &group->change, group->arg) && !group->has_left)
			return ignore_stale_error(vcs_group_done(group, recovery_seq));
		break;
	case VCS_LISTENER_CB_FINISH:
		if (ops->finish)
			ops->finish(group, recovery_seq, group->arg);
		break;
	case VCS_LISTENER_CB_MESSAGE:
		if (ops->message)
			ops->message(group, group->from, group->data, group->len, group->arg);
		break;
	case VCS_LISTENER_CB_EVICTED:
		ops->evicted(group, group->arg);
		break;
	}
	return 0;
}

static int group_fetch_callback(struct vcs_group *group)
{
	group_begin_msg(group, VCS_CMD_LISTENER_NEXT);
	vcsi_put_u64(&group->calls, VCS_A_CALLBACK_SEQ, group->callback_seq);
	return vcsi_call(&group->calls, group_parse_reply, group);
}

int vcs_group_dispatch(struct vcs_group *group)
{
	int ret;

	if (group->dispatching)
		return vcsi_fail(&group->calls, EDEADLK, "cannot dispatch from within a callback");
	/* Notifications carry no data: drain them, then fetch the callbacks. */
	do
		ret = vcsi_receive(&group->notify);
	while (!ret);
	if (ret != -EAGAIN)
		return group_copy_error(group, &group->notify, ret);
	group->dispatching = true;
	do {
		ret = group_fetch_callback(group);
		if (!ret)
			ret = group_run_callback(group);
	} while (!ret && !group->has_left && group->callback != VCS_LISTENER_CB_NONE);
	group->dispatching = false;
	return ret;
}
