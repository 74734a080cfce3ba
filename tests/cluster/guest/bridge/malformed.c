// SPDX-License-Identifier: GPL-2.0-only
/*
 * The verb "malformed" sends messages that libvcs would not send. They are built with the library's
 * internals because they must come from the owner's socket. The verb's argument is one of:
 *
 *	cookie		a PING with a wrong cookie
 *	no_cookie	a PING without a cookie
 *	no_cluster	a PING without CLUSTER
 *	unterminated	a PING whose CLUSTER has no NUL byte
 *	extra		a PING with GENERATION, which is not valid there
 *	unknown		a PING with an unknown attribute
 *	request		a LEAVE, which only the kernel may send
 *	command		a command that does not exist
 *	missing		a VIEW without GENERATION
 *	plain		a VIEW whose MEMBER is not marked as nested
 *	deep		a VIEW whose MEMBER is in a MEMBER
 *	unknown_nested	a VIEW whose MEMBER has an unknown attribute
 *	empty_member	a VIEW whose MEMBER lacks all required attributes
 *	both		a VIEW whose MEMBER also has a departure REASON
 *	short_number	a VIEW whose NODEID has two bytes
 *	long_member	a VIEW whose MEMBER is longer than the message
 *	truncate=N	a valid VIEW without its last N bytes
 *	many=N		a VIEW with N members
 */
#include <err.h>
#include <string.h>
#include <sys/socket.h>
#include "../../../../tools/libvcs/bridge.h"
#include "sim_daemon.h"

#define MANY_BYTES	(16 << 20)	/* buffer size for "many" */

static struct nlmsghdr *tx_header(struct vcsi_socket *s)
{
	return nlmsg_hdr(s->tx);
}

static void put_member(struct sim_daemon *sim, uint32_t nodeid)
{
	struct vcsi_socket *s = &sim->bridge->socket;
	struct nlattr *nest = vcsi_nest_start(s, VCS_UB_A_MEMBER);

	vcsi_put_u32(s, VCS_UB_NODE_A_NODEID, nodeid);
	vcsi_put_u64(s, VCS_UB_NODE_A_INCARNATION,
		     nodeid == 1 ? sim->incarnation : 0x100000 + nodeid);
	vcsi_put_u64(s, VCS_UB_NODE_A_JOINED_GENERATION, nodeid == 1 ? 1 : sim->generation + 1);
	vcsi_put_u32(s, VCS_UB_NODE_A_VOTES, 1);
	vcsi_nest_end(s, nest);
}

/* Starts a valid VIEW, without any members. */
static void view_begin(struct sim_daemon *sim, bool generation)
{
	struct vcsi_socket *s = &sim->bridge->socket;

	vcsi_bridge_begin(sim->bridge, VCS_UB_CMD_VIEW);
	vcsi_put(s, VCS_UB_A_UUID, sim->uuid, VCS_UUID_LEN);
	if (generation)
		vcsi_put_u64(s, VCS_UB_A_GENERATION, sim->generation + 1);
	vcsi_put_u32(s, VCS_UB_A_EXPECTED_VOTES, 3);
	vcsi_put_u32(s, VCS_UB_A_QUORUM, 1);
}

/* Builds a VIEW whose MEMBER, node 1, is malformed as @step specifies. */
static void build_bad_member(struct sim_daemon *sim, const struct step *step)
{
	struct vcsi_socket *s = &sim->bridge->socket;
	struct nlattr *nest;
	uint16_t two = 1;

	view_begin(sim, true);
	nest = vcsi_nest_start(s, VCS_UB_A_MEMBER);
	if (step_arg(step, "deep"))
		put_member(sim, 1);
	else if (step_arg(step, "short_number"))
		vcsi_put(s, VCS_UB_NODE_A_NODEID, &two, sizeof(two));
	else if (step_arg(step, "empty_member"))
		vcsi_put(s, VCS_UB_NODE_A_PREV_FENCED, NULL, 0);
	else
		vcsi_put_u32(s, VCS_UB_NODE_A_NODEID, 1);
	if (step_arg(step, "unknown_nested"))
		vcsi_put_u32(s, 99, 1);
	if (step_arg(step, "both") || step_arg(step, "plain")) {
		vcsi_put_u64(s, VCS_UB_NODE_A_INCARNATION, sim->incarnation);
		vcsi_put_u64(s, VCS_UB_NODE_A_JOINED_GENERATION, 1);
		vcsi_put_u32(s, VCS_UB_NODE_A_VOTES, 1);
	}
	if (step_arg(step, "both"))
		vcsi_put_u32(s, VCS_UB_NODE_A_REASON, 0);
	vcsi_nest_end(s, nest);
	if (step_arg(step, "plain"))
		nest->nla_type = VCS_UB_A_MEMBER;
	if (step_arg(step, "long_member"))
		nest->nla_len = 0x7000;
}

/* Sends a VIEW with "many=N" members, using a larger message buffer than the library's. */
static int send_many_members(struct sim_daemon *sim, const struct step *step)
{
	struct vcsi_socket *s = &sim->bridge->socket;
	uint32_t i, nr = step_number(step, "many", 0);
	int size = MANY_BYTES, ret;
	struct nl_msg *own = s->tx;

	s->tx = nlmsg_alloc_size(MANY_BYTES);
	if (!s->tx || setsockopt(s->fd, SOL_SOCKET, SO_SNDBUFFORCE, &size, sizeof(size)))
		err(2, "no buffer space for %u members", nr);
	view_begin(sim, true);
	for (i = 1; i <= nr; i++)
		put_member(sim, i);
	if (s->tx_overflow)
		errx(2, "no buffer space for %u members", nr);
	ret = vcsi_bridge_call(sim->bridge, NULL, NULL);
	nlmsg_free(s->tx);
	s->tx = own;
	return ret;
}

static void build_bad_ping(struct sim_daemon *sim, const struct step *step)
{
	struct vcsi_socket *s = &sim->bridge->socket;
	struct vcs_bridge *bridge = sim->bridge;

	vcsi_begin(s, VCS_UB_CMD_PING);
	if (step_arg(step, "unterminated"))
		vcsi_put(s, VCS_UB_A_CLUSTER, bridge->cluster, strlen(bridge->cluster));
	else if (!step_arg(step, "no_cluster"))
		vcsi_put_string(s, VCS_UB_A_CLUSTER, bridge->cluster);
	if (!step_arg(step, "no_cookie"))
		vcsi_put_u64(s, VCS_UB_A_COOKIE, bridge->cookie +
			     !!step_arg(step, "cookie"));
	if (step_arg(step, "extra"))
		vcsi_put_u64(s, VCS_UB_A_GENERATION, 1);
	if (step_arg(step, "unknown"))
		vcsi_put_u64(s, 999, 1);
}

static bool step_has_any(const struct step *step, const char *const *args)
{
	for (; *args; args++)
		if (step_arg(step, *args))
			return true;
	return false;
}

int verb_malformed(struct sim_daemon *sim, const struct step *step)
{
	static const char *const ping_kinds[] = {
		"cookie", "no_cookie", "no_cluster", "unterminated", "extra",
		"unknown", NULL
	};
	static const char *const member_kinds[] = {
		"plain", "deep", "unknown_nested", "empty_member", "both", "short_number",
		"long_member", NULL
	};
	struct vcs_bridge *bridge = sim->bridge;

	if (step_arg(step, "many"))
		return send_many_members(sim, step);
	if (step_has_any(step, ping_kinds)) {
		build_bad_ping(sim, step);
	} else if (step_has_any(step, member_kinds)) {
		build_bad_member(sim, step);
	} else if (step_arg(step, "request")) {
		vcsi_bridge_begin(bridge, VCS_UB_CMD_LEAVE);
	} else if (step_arg(step, "command")) {
		vcsi_bridge_begin(bridge, VCS_UB_CMD_MAX + 1);
	} else if (step_arg(step, "missing") || step_arg(step, "truncate")) {
		view_begin(sim, step_arg(step, "truncate"));
		put_member(sim, 1);
		tx_header(&bridge->socket)->nlmsg_len -=
			step_number(step, "truncate", 0);
	} else {
		errx(2, "line %d: unknown kind of malformed message", step->line);
	}
	return vcsi_bridge_call(bridge, NULL, NULL);
}
