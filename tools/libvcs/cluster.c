// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Functions with which a listener queries quorum and the view, and requests fencing. These
 * functions send the same netlink commands as an administration tool, and translate the errors into
 * those of the kernel's consumer API.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include "listener.h"

#define VIEW_ATTEMPTS	16

/* The reply to VCS_CMD_GET_CLUSTER. @nr_members is 0 if this node has no view. */
struct cluster_status {
	uint8_t uuid[VCS_UUID_LEN];
	uint64_t generation;
	uint32_t expected_votes;
	uint32_t quorum;
	uint32_t local_nodeid;
	uint32_t nr_members;
	bool quorate;
};

struct member_dump {
	struct vcs_view *view;
	/* The number of members received, which may be more than @view has room for. */
	size_t nr_received;
};

static int call_and_translate_errno(struct vcsi_socket *s, vcsi_msg_fn fn, void *arg)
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

static void cluster_parse_status(const struct nlmsghdr *nlh, void *arg)
{
	struct cluster_status *status = arg;
	struct nlattr *attrs[VCS_A_MAX + 1];

	if (vcsi_parse(nlh, attrs, VCS_A_MAX))
		return;
	*status = (struct cluster_status){
		.generation = vcsi_get_u64(attrs[VCS_A_GENERATION]),
		.expected_votes = vcsi_get_u32(attrs[VCS_A_EXPECTED_VOTES]),
		.quorum = vcsi_get_u32(attrs[VCS_A_QUORUM]),
		.local_nodeid = vcsi_get_u32(attrs[VCS_A_LOCAL_NODE]),
		.nr_members = vcsi_get_u32(attrs[VCS_A_NR_MEMBERS]),
		.quorate = attrs[VCS_A_QUORATE] && nla_get_u8(attrs[VCS_A_QUORATE]),
	};
	if (attrs[VCS_A_UUID])
		nla_memcpy(status->uuid, attrs[VCS_A_UUID], sizeof(status->uuid));
}

bool vcs_is_quorate(struct vcs_listener *listener)
{
	struct vcsi_socket *s = vcsi_listener_begin_cluster_msg(listener, VCS_CMD_GET_CLUSTER);
	struct cluster_status status = { 0 };

	return !call_and_translate_errno(s, cluster_parse_status, &status) && status.quorate;
}

/*
 * A VCS_CMD_GET_NODE dump lists the members of the view, including suspect ones, in the order of
 * their IDs.
 */
static void view_parse_member(const struct nlmsghdr *nlh, void *arg)
{
	struct nlattr *attrs[VCS_A_MAX + 1];
	struct member_dump *dump = arg;

	if (vcsi_parse(nlh, attrs, VCS_A_MAX) || dump->nr_received++ >= dump->view->nr_members)
		return;
	dump->view->members[dump->nr_received - 1] = (struct vcs_member){
		.incarnation = vcsi_get_u64(attrs[VCS_A_INCARNATION]),
		.joined_generation = vcsi_get_u64(attrs[VCS_A_JOINED_GENERATION]),
		.nodeid = vcsi_get_u32(attrs[VCS_A_NODEID]),
		.votes = vcsi_get_u32(attrs[VCS_A_VOTES]),
		.addr = vcsi_get_address(attrs[VCS_A_ADDRESS]),
	};
}

static struct vcs_view *view_alloc(const struct cluster_status *status)
{
	struct vcs_view *view;

	view = calloc(1, sizeof(*view) + status->nr_members * sizeof(*view->members));
	if (!view)
		return NULL;
	memcpy(view->uuid, status->uuid, sizeof(view->uuid));
	view->generation = status->generation;
	view->expected_votes = status->expected_votes;
	view->quorum = status->quorum;
	view->local_nodeid = status->local_nodeid;
	view->nr_members = status->nr_members;
	return view;
}

/*
 * Fill in the members of @view from a VCS_CMD_GET_NODE dump. The dump does not include a
 * generation, so check afterwards that @view is still current. Returns -EAGAIN if the view has
 * changed.
 */
static int view_fetch_members(struct vcs_listener *listener, struct vcs_view *view)
{
	struct vcsi_socket *s = vcsi_listener_begin_cluster_msg(listener, VCS_CMD_GET_NODE);
	struct member_dump dump = { .view = view };
	struct cluster_status status = { 0 };
	int ret;

	vcsi_set_dump_flag(s);
	ret = call_and_translate_errno(s, view_parse_member, &dump);
	if (ret)
		return ret;
	vcsi_listener_begin_cluster_msg(listener, VCS_CMD_GET_CLUSTER);
	ret = call_and_translate_errno(s, cluster_parse_status, &status);
	if (ret)
		return ret;
	if (status.generation != view->generation || memcmp(status.uuid, view->uuid, VCS_UUID_LEN))
		return vcsi_fail(s, EAGAIN, "the view changed while it was being read");
	if (dump.nr_received != view->nr_members)
		return vcsi_fail(s, EPROTO,
				 "the kernel listed a different number of members than the view has");
	return 0;
}

/* On failure, the caller must still free *@view. */
static int view_fetch(struct vcs_listener *listener, struct vcs_view **view)
{
	struct vcsi_socket *s = vcsi_listener_begin_cluster_msg(listener, VCS_CMD_GET_CLUSTER);
	struct cluster_status status = { 0 };
	int ret = call_and_translate_errno(s, cluster_parse_status, &status);

	if (ret)
		return ret;
	if (!status.nr_members)
		return vcsi_fail(s, ENOTCONN, "this node is not a member of the cluster");
	*view = view_alloc(&status);
	if (!*view)
		return vcsi_fail_nomem(&s->error);
	return view_fetch_members(listener, *view);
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
