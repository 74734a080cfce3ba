// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Functions with which a listener queries quorum and the view, and requests fencing. These
 * functions send the same netlink commands as an administration tool, and translate the errors into
 * those of the kernel's consumer API.
 */
#include <errno.h>
#include <stdckdint.h>
#include <stdlib.h>
#include <string.h>
#include "listener.h"

#define VIEW_ATTEMPTS	16

/* The reply to VCS_CMD_GET_CLUSTER. */
struct cluster_status {
	bool quorate;
	struct vcs_view view;	/* without members; its @nr_members is 0 if there is no view */
};

struct member_dump {
	struct vcs_view *view;
	/* The number of members received, which may be more than @view has room for. */
	size_t nr_received;
};

static int call_and_translate_errno(struct vcsi_socket *s, vcs_message_fn fn, void *arg)
{
	int ret = vcsi_call(s, fn, arg);

	if (ret != -ENOENT && ret != -ESHUTDOWN)
		return ret;
	/*
	 * If the kernel rejected the NODEID attribute, the target of a fence is not a member
	 * (ESTALE). Otherwise, the local node is not a member (ENOTCONN).
	 */
	s->error.err = strcmp(s->error.attr, "NODEID") ? ENOTCONN : ESTALE;
	return -s->error.err;
}

static void cluster_parse_status(const struct vcs_message *msg, void *arg)
{
	struct cluster_status *status = arg;

	status->quorate = vcs_message_bool(msg, VCS_A_QUORATE);
	status->view = (struct vcs_view){
		.generation = vcs_message_u64(msg, VCS_A_GENERATION),
		.expected_votes = vcs_message_u32(msg, VCS_A_EXPECTED_VOTES),
		.quorum = vcs_message_u32(msg, VCS_A_QUORUM),
		.local_nodeid = vcs_message_u32(msg, VCS_A_LOCAL_NODE),
		.nr_members = vcs_message_u32(msg, VCS_A_NR_MEMBERS),
	};
	vcsi_get(msg, VCS_A_UUID, status->view.uuid, VCS_UUID_LEN);
}

static int query_status(struct vcs_listener *listener, struct cluster_status *status)
{
	struct vcsi_socket *s = vcsi_listener_begin_cluster_msg(listener, VCS_CMD_GET_CLUSTER);

	*status = (struct cluster_status){};
	return call_and_translate_errno(s, cluster_parse_status, status);
}

bool vcs_is_quorate(struct vcs_listener *listener)
{
	struct cluster_status status;

	return !query_status(listener, &status) && status.quorate;
}

/*
 * A VCS_CMD_GET_NODE dump lists the members of the view, including suspect ones, in the order of
 * their IDs.
 */
static void view_parse_member(const struct vcs_message *msg, void *arg)
{
	struct member_dump *dump = arg;

	if (dump->nr_received++ >= dump->view->nr_members)
		return;
	dump->view->members[dump->nr_received - 1] = (struct vcs_member){
		.incarnation = vcs_message_u64(msg, VCS_A_INCARNATION),
		.joined_generation = vcs_message_u64(msg, VCS_A_JOINED_GENERATION),
		.nodeid = vcs_message_u32(msg, VCS_A_NODEID),
		.votes = vcs_message_u32(msg, VCS_A_VOTES),
		.addr = vcs_message_address(msg, VCS_A_ADDRESS),
	};
}

/* On failure, the caller must still free *@view. */
static int view_fetch(struct vcs_listener *listener, struct vcs_view **view)
{
	struct cluster_status before, after;
	int ret = query_status(listener, &before);
	size_t size;

	if (ret)
		return ret;

	struct vcsi_socket *s = vcsi_listener_begin_cluster_msg(listener, VCS_CMD_GET_NODE);

	if (!before.view.nr_members)
		return vcsi_fail(s, ENOTCONN, "this node is not a member of the cluster");
	if (!ckd_mul(&size, before.view.nr_members, sizeof(struct vcs_member)) &&
	    !ckd_add(&size, size, sizeof(**view)))
		*view = calloc(1, size);
	if (!*view)
		return vcsi_fail_nomem(&s->error);
	**view = before.view;

	struct member_dump dump = { .view = *view };

	/* The dump has no generation, so check afterwards that the view is still current. */
	vcsi_set_dump_flag(s);
	ret = call_and_translate_errno(s, view_parse_member, &dump) ?:
	      query_status(listener, &after);
	if (ret)
		return ret;
	if (after.view.generation != before.view.generation ||
	    memcmp(after.view.uuid, before.view.uuid, VCS_UUID_LEN))
		return vcsi_fail(s, EAGAIN, "the view changed while it was being read");
	if (dump.nr_received != before.view.nr_members)
		return vcsi_fail(s, EPROTO,
				 "the kernel listed a different number of members than the view has");
	return 0;
}

const struct vcs_view *vcs_view_get(struct vcs_listener *listener)
{
	unsigned int attempts = VIEW_ATTEMPTS;
	int ret;

	do {
		struct vcs_view *view = NULL;

		ret = view_fetch(listener, &view);
		if (!ret)
			return view;
		free(view);
	} while (ret == -EAGAIN && --attempts);
	return NULL;
}

void vcs_view_put(const struct vcs_view *view)
{
	free((void *)view);
}

const struct vcs_member *vcs_view_member(const struct vcs_view *view, uint32_t nodeid)
{
	const struct vcs_member *member;

	vcs_view_for_each(member, view)
		if (member->nodeid == nodeid)
			return member;
	return NULL;
}

int vcs_fence_node(struct vcs_listener *listener, uint32_t nodeid, uint64_t incarnation,
		   const char *reason)
{
	struct vcsi_socket *s = vcsi_listener_begin_cluster_msg(listener, VCS_CMD_FENCE);
	char text[VCS_REASON_MAX + 1] = "";

	if (!reason)
		reason = "no reason given";
	/*
	 * Truncate and sanitize the reason. The kernel would reject the whole fence request if the
	 * text were too long or had control characters.
	 */
	for (size_t i = 0; i < VCS_REASON_MAX && reason[i]; i++)
		text[i] = (unsigned char)reason[i] < ' ' || reason[i] == 0x7f ? ' ' : reason[i];
	vcsi_put_u32(s, VCS_A_NODEID, nodeid);
	vcsi_put_u64(s, VCS_A_INCARNATION, incarnation);
	vcsi_put_string(s, VCS_A_REASON, text);
	return call_and_translate_errno(s, NULL, NULL);
}
