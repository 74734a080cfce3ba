// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Generic netlink transport. libnl builds and parses attributes, but is not used to send or
 * receive, because it allocates memory for every message.
 *
 * The kernel processes a request inside send(). When send() returns, the reply or the first part of
 * a dump is already queued, and each further part is generated when the previous one is read. The
 * library therefore never waits: if the socket is empty before the reply is complete, the reply was
 * lost.
 */
#include <errno.h>
#include <linux/genetlink.h>
#include <netinet/in.h>
#include <netlink/genl/genl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "socket.h"

/* Receive buffer size: enough for all requests that the kernel can have pending for a bridge. */
#define RCVBUF_SIZE		(1 << 20)
#define RESOLVE_ATTEMPTS	16

struct call_state {
	struct vcsi_socket *s;
	vcs_message_fn fn;
	void *arg;
	bool done;
	bool interrupted;
	int ret;
};

const char *vcsi_strerror(int err)
{
	return strerrordesc_np(err) ?: "unknown error";
}

int vcsi_fail(struct vcsi_socket *s, int err, const char *fmt, ...)
{
	va_list ap;

	s->error.err = err;
	s->error.attr[0] = '\0';
	va_start(ap, fmt);
	vsnprintf(s->error.text, sizeof(s->error.text), fmt, ap);
	va_end(ap);
	return -err;
}

int vcsi_fail_nomem(struct vcs_error *e)
{
	if (e)
		*e = (struct vcs_error){ ENOMEM, "", "out of memory" };
	return -ENOMEM;
}

int vcsi_export_error(const struct vcsi_socket *s, struct vcs_error *e, int ret)
{
	if (e)
		*e = s->error;
	return ret;
}

static int socket_set_option(struct vcsi_socket *s, int option, int value)
{
	return setsockopt(s->fd, SOL_SOCKET, option, &value, sizeof(value));
}

void vcsi_grow_rcvbuf(struct vcsi_socket *s, bool force)
{
	if (!force || socket_set_option(s, SO_RCVBUFFORCE, RCVBUF_SIZE))
		socket_set_option(s, SO_RCVBUF, RCVBUF_SIZE);
}

int vcsi_open(struct vcsi_socket *s, const struct vcsi_names *names)
{
	*s = (struct vcsi_socket){
		.fd = -1,
		.names = names,
		.nl = nl_socket_alloc(),
		.tx = nlmsg_alloc_size(VCSI_BUFFER_SIZE),
		.rx = calloc(1, VCSI_BUFFER_SIZE),
		.batch = calloc(1, VCSI_BUFFER_SIZE),
	};
	if (!s->nl || !s->tx || !s->rx || !s->batch)
		return vcsi_fail_nomem(&s->error);
	errno = 0;

	int ret = nl_connect(s->nl, NETLINK_GENERIC);

	if (ret)
		return vcsi_fail(s, errno ?: EIO, "cannot open a netlink socket: %s",
				 nl_geterror(ret));
	s->fd = nl_socket_get_fd(s->nl);
	/* The socket also works without these options. */
	setsockopt(s->fd, SOL_NETLINK, NETLINK_EXT_ACK, &(int){ 1 }, sizeof(int));
	setsockopt(s->fd, SOL_NETLINK, NETLINK_CAP_ACK, &(int){ 1 }, sizeof(int));
	/* The size of the send buffer limits the length of a message. */
	if (socket_set_option(s, SO_SNDBUFFORCE, VCSI_BUFFER_SIZE))
		socket_set_option(s, SO_SNDBUF, VCSI_BUFFER_SIZE);
	return 0;
}

int vcsi_connect(struct vcsi_socket *s, const struct vcsi_names *names)
{
	return vcsi_open(s, names) ?: vcsi_resolve_family(s, true);
}

void vcsi_close(struct vcsi_socket *s)
{
	nl_socket_free(s->nl);
	if (s->tx)
		vcsi_wipe_tx(s);
	nlmsg_free(s->tx);
	free(s->rx);
	free(s->batch);
}

static void socket_begin_msg(struct vcsi_socket *s, int family, int cmd, int version)
{
	/* Discard the previous message; libnl has no function for this. */
	nlmsg_hdr(s->tx)->nlmsg_len = NLMSG_HDRLEN;
	s->tx_overflow = false;
	if (!++s->seq)
		s->seq = 1;
	if (!s->batch_len)
		s->first_seq = s->seq;
	s->error.err = 0;
	s->error.attr[0] = '\0';
	s->error.text[0] = '\0';
	if (!genlmsg_put(s->tx, nl_socket_get_local_port(s->nl), s->seq, family,
			 0, NLM_F_REQUEST | NLM_F_ACK, cmd, version))
		s->tx_overflow = true;
}

void vcsi_begin(struct vcsi_socket *s, int cmd)
{
	socket_begin_msg(s, s->family, cmd, VCS_GENL_VERSION);
}

void vcsi_set_dump_flag(struct vcsi_socket *s)
{
	nlmsg_hdr(s->tx)->nlmsg_flags |= NLM_F_DUMP;
}

/* Append @s->tx to the batch. On overflow, mark the batch as too long, so that sending fails. */
static void batch_append(struct vcsi_socket *s)
{
	const struct nlmsghdr *nlh = nlmsg_hdr(s->tx);

	if (s->tx_overflow || s->batch_len + nlh->nlmsg_len > VCSI_BUFFER_SIZE)
		s->batch_len = VCSI_BUFFER_SIZE;
	else
		memcpy(s->batch + s->batch_len, nlh, nlh->nlmsg_len);
	s->batch_len += nlh->nlmsg_len;
}

void vcsi_batch_add(struct vcsi_socket *s)
{
	nlmsg_hdr(s->tx)->nlmsg_flags &= ~NLM_F_ACK;
	batch_append(s);
}

void vcsi_put(struct vcsi_socket *s, int type, const void *data, size_t len)
{
	if (len > UINT16_MAX - NLA_HDRLEN || nla_put(s->tx, type, len, data))
		s->tx_overflow = true;
}

void vcsi_put_u8(struct vcsi_socket *s, int type, uint8_t value)
{
	vcsi_put(s, type, &value, sizeof(value));
}

void vcsi_put_u32(struct vcsi_socket *s, int type, uint32_t value)
{
	vcsi_put(s, type, &value, sizeof(value));
}

void vcsi_put_u64(struct vcsi_socket *s, int type, uint64_t value)
{
	vcsi_put(s, type, &value, sizeof(value));
}

void vcsi_put_string(struct vcsi_socket *s, int type, const char *value)
{
	vcsi_put(s, type, value, strlen(value) + 1);
}

struct nlattr *vcsi_nest_start(struct vcsi_socket *s, int type)
{
	struct nlattr *nest = nla_nest_start(s->tx, type | NLA_F_NESTED);

	if (!nest)
		s->tx_overflow = true;
	return nest;
}

void vcsi_nest_end(struct vcsi_socket *s, struct nlattr *nest)
{
	if (nest)
		nla_nest_end(s->tx, nest);
}

static struct nlmsghdr *socket_find_sent_msg(struct vcsi_socket *s, uint32_t seq)
{
	struct nlmsghdr *nlh = (void *)s->batch;
	int left = s->batch_len;

	for (; nlmsg_ok(nlh, left); nlh = nlmsg_next(nlh, &left))
		if (nlh->nlmsg_seq == seq)
			return nlh;
	return nlmsg_hdr(s->tx);
}

/* Store in @s->error the name of the rejected attribute, which is at @offset in the request. */
static void identify_rejected_attr(struct vcsi_socket *s, uint32_t seq, uint32_t offset)
{
	struct nlmsghdr *nlh = socket_find_sent_msg(s, seq);
	const char *bad = (const char *)nlh + offset;
	struct nlattr *attr, *inner;
	int rem, inner_rem;

	nlmsg_for_each_attr(attr, nlh, GENL_HDRLEN, rem) {
		if (!s->names->attr || bad < (char *)attr || bad >= (char *)attr + attr->nla_len)
			continue;

		const char *name = s->names->attr(nla_type(attr)) ?: "";

		snprintf(s->error.attr, sizeof(s->error.attr), "%s", name);
		nla_for_each_nested(inner, attr, inner_rem)
			if ((char *)inner == bad)
				snprintf(s->error.attr, sizeof(s->error.attr), "%s.%s", name,
					 s->names->nested(nla_type(inner)) ?: "");
	}
}

/* The attributes of the extended ACK start at offset @skip of @nlh. */
static void set_error_from_ack(struct vcsi_socket *s, const struct nlmsghdr *nlh, int err,
			       size_t skip)
{
	struct nlattr *tlv[NLMSGERR_ATTR_MAX + 1] = {};
	int len = nlmsg_datalen(nlh) - skip;
	char text[256] = "";

	if ((nlh->nlmsg_flags & NLM_F_ACK_TLVS) && len > 0)
		nla_parse(tlv, NLMSGERR_ATTR_MAX, nlmsg_data(nlh) + skip, len, NULL);
	vcsi_fail(s, err, "%s", err != EPERM ? vcsi_strerror(err) :
		  "requires CAP_SYS_ADMIN and CAP_NET_ADMIN in the initial user namespace");
	if (tlv[NLMSGERR_ATTR_OFFS] && nla_len(tlv[NLMSGERR_ATTR_OFFS]) == sizeof(uint32_t))
		identify_rejected_attr(s, nlh->nlmsg_seq, nla_get_u32(tlv[NLMSGERR_ATTR_OFFS]));
	s->has_extack_msg = tlv[NLMSGERR_ATTR_MSG];
	if (!s->has_extack_msg)
		return;
	nla_strlcpy(text, tlv[NLMSGERR_ATTR_MSG], sizeof(text));
	/* The kernel pads some messages with spaces. */
	for (len = strlen(text); len && text[len - 1] == ' ';)
		text[--len] = '\0';
	if (strstr(text, s->error.attr))
		snprintf(s->error.text, sizeof(s->error.text), "%s", text);
	else
		snprintf(s->error.text, sizeof(s->error.text), "%s: %s", s->error.attr, text);
}

/*
 * In a batch, the kernel acknowledges the last message and every message that fails. The first
 * error becomes the result of the call, except that -EALREADY is replaced by any later error,
 * because the kernel continues the batch after -EALREADY.
 */
static void record_request_result(struct call_state *call, const struct nlmsghdr *nlh, int error,
				  size_t skip)
{
	call->done = nlh->nlmsg_seq == call->s->seq;
	if (error >= 0 || (call->ret && call->ret != -EALREADY))
		return;
	set_error_from_ack(call->s, nlh, -error, skip);
	call->ret = error;
}

static void call_parse_ack(struct call_state *call, const struct nlmsghdr *nlh)
{
	const struct nlmsgerr *e = nlmsg_data(nlh);
	size_t skip = sizeof(*e);

	if (nlmsg_datalen(nlh) < (int)sizeof(*e)) {
		call->done = true;
		call->ret = vcsi_fail(call->s, EPROTO, "truncated reply from the kernel");
		return;
	}
	if (e->error && !(nlh->nlmsg_flags & NLM_F_CAPPED))
		skip += NLMSG_ALIGN(e->msg.nlmsg_len) - NLMSG_HDRLEN;
	record_request_result(call, nlh, e->error, skip);
}

static void call_parse_dump_done(struct call_state *call, const struct nlmsghdr *nlh)
{
	int error = 0;

	if (nlmsg_datalen(nlh) >= (int)sizeof(error))
		memcpy(&error, nlmsg_data(nlh), sizeof(error));
	record_request_result(call, nlh, error, NLMSG_ALIGN(sizeof(error)));
}

static void deliver_msg(const struct nlmsghdr *nlh, vcs_message_fn fn, void *arg)
{
	const struct genlmsghdr *header = nlmsg_data(nlh);
	struct vcs_message message;

	if (fn && nlmsg_valid_hdr(nlh, GENL_HDRLEN) &&
	    vcsi_message_parse(&message, header->cmd, nlmsg_attrdata(nlh, GENL_HDRLEN),
			       nlmsg_attrlen(nlh, GENL_HDRLEN)))
		fn(&message, arg);
}

static void call_dispatch_reply(struct call_state *call, const struct nlmsghdr *nlh)
{
	if (nlh->nlmsg_flags & NLM_F_DUMP_INTR)
		call->interrupted = true;
	switch (nlh->nlmsg_type) {
	case NLMSG_ERROR:
		call_parse_ack(call, nlh);
		break;
	case NLMSG_DONE:
		call_parse_dump_done(call, nlh);
		break;
	default:
		if (!call->ret)
			deliver_msg(nlh, call->fn, call->arg);
	}
}

static bool socket_msg_is_reply(const struct vcsi_socket *s, const struct nlmsghdr *nlh)
{
	return nlh->nlmsg_seq && nlh->nlmsg_seq - s->first_seq <= s->seq - s->first_seq;
}

static void socket_dispatch_datagram(struct vcsi_socket *s, struct call_state *call, size_t len)
{
	struct nlmsghdr *nlh = s->rx;
	int left = len;

	for (; nlmsg_ok(nlh, left); nlh = nlmsg_next(nlh, &left)) {
		if (call && socket_msg_is_reply(s, nlh))
			call_dispatch_reply(call, nlh);
		else if (!nlh->nlmsg_seq && nlh->nlmsg_type == (s->notify_type ?: s->family))
			deliver_msg(nlh, s->notify_fn, s->arg);
	}
}

/* Receive one datagram, and ignore it unless the kernel sent it. */
static int socket_recv_and_dispatch(struct vcsi_socket *s, struct call_state *call)
{
	struct sockaddr_nl from = { 0 };
	socklen_t from_len = sizeof(from);
	ssize_t len = TEMP_FAILURE_RETRY(recvfrom(s->fd, s->rx, VCSI_BUFFER_SIZE,
						  MSG_DONTWAIT | MSG_TRUNC,
						  (struct sockaddr *)&from, &from_len));

	if (len < 0 && errno == ENOBUFS) {
		s->overrun = true;
		return 0;
	}
	if (len < 0)
		return -errno;
	if (!from.nl_pid && len <= VCSI_BUFFER_SIZE)
		socket_dispatch_datagram(s, call, len);
	return 0;
}

int vcsi_receive(struct vcsi_socket *s)
{
	int ret = socket_recv_and_dispatch(s, NULL);

	if (ret && ret != -EAGAIN)
		vcsi_fail(s, -ret, "cannot receive from the kernel: %s", vcsi_strerror(-ret));
	return ret;
}

static int socket_send(struct vcsi_socket *s)
{
	const void *data = nlmsg_hdr(s->tx);
	size_t len = nlmsg_hdr(s->tx)->nlmsg_len;

	if (s->batch_len) {
		batch_append(s);
		data = s->batch;
		len = s->batch_len;
	}
	if (s->tx_overflow || s->batch_len > VCSI_BUFFER_SIZE)
		return vcsi_fail(s, EMSGSIZE, "message exceeds the kernel's size limit");
	if (TEMP_FAILURE_RETRY(send(s->fd, data, len, MSG_DONTWAIT)) < 0)
		return vcsi_fail(s, errno, "cannot send to the kernel: %s", vcsi_strerror(errno));
	return 0;
}

static int socket_send_and_receive(struct vcsi_socket *s, vcs_message_fn fn, void *arg)
{
	struct call_state call = { .s = s, .fn = fn, .arg = arg };
	int ret;

	s->overrun = false;
	ret = socket_send(s);
	if (ret)
		return ret;
	while (!call.done) {
		ret = socket_recv_and_dispatch(s, &call);
		if (ret == -EAGAIN)
			return vcsi_fail(s, ENOBUFS, "the reply was lost");
		if (ret)
			return vcsi_fail(s, -ret, "cannot receive from the kernel: %s",
					 vcsi_strerror(-ret));
	}
	if (!call.ret && call.interrupted)
		return vcsi_fail(s, EINTR, "the netlink dump was interrupted");
	return call.ret;
}

static int socket_set_no_genl_family_error(struct vcsi_socket *s)
{
	/*
	 * Clear the family ID. vcsi_call() never sends to family 0, because the kernel would
	 * acknowledge such a message without processing it.
	 */
	s->family = 0;
	return vcsi_fail(s, ENOPROTOOPT, "%s", s->names->missing_text);
}

int vcsi_call(struct vcsi_socket *s, vcs_message_fn fn, void *arg)
{
	int family = s->family;
	int ret = family ? socket_send_and_receive(s, fn, arg) : 0;

	s->batch_len = 0;
	if (!family)
		return socket_set_no_genl_family_error(s);
	if (ret != -ENOENT || s->has_extack_msg)
		return ret;
	/* -ENOENT without an extended ACK message may mean that the module was unloaded. */
	vcsi_wipe_tx(s);
	ret = vcsi_resolve_family(s, false);
	if (ret)
		return ret;
	if (s->family != family)
		return socket_set_no_genl_family_error(s);
	return vcsi_fail(s, ENOENT, "%s", vcsi_strerror(ENOENT));
}

void vcsi_wipe_tx(struct vcsi_socket *s)
{
	struct nlmsghdr *nlh = nlmsg_hdr(s->tx);

	explicit_bzero(nlmsg_data(nlh), nlmsg_datalen(nlh));
}

static void family_parse_reply(const struct vcs_message *reply, void *arg)
{
	struct nlattr *groups = reply->attrs[CTRL_ATTR_MCAST_GROUPS], *nest;
	struct vcsi_socket *s = arg;
	struct vcs_message group;
	uint16_t id;
	int rem;

	if (strcmp(vcsi_string(reply, CTRL_ATTR_FAMILY_NAME), s->names->family) ||
	    !vcsi_get(reply, CTRL_ATTR_FAMILY_ID, &id, sizeof(id)))
		return;
	s->family = id;
	if (!groups || !s->group_name)
		return;
	nla_for_each_nested(nest, groups, rem)
		if (vcsi_message_parse(&group, 0, nla_data(nest), nla_len(nest)) &&
		    !strcmp(vcsi_string(&group, CTRL_ATTR_MCAST_GRP_NAME), s->group_name))
			s->group_id = vcsi_u32(&group, CTRL_ATTR_MCAST_GRP_ID);
}

static int socket_query_family_id(struct vcsi_socket *s, bool load)
{
	s->family = 0;
	s->group_id = 0;
	socket_begin_msg(s, GENL_ID_CTRL, CTRL_CMD_GETFAMILY, 1);
	if (load)
		vcsi_put_string(s, CTRL_ATTR_FAMILY_NAME, s->names->family);
	else
		vcsi_set_dump_flag(s);
	return socket_send_and_receive(s, family_parse_reply, s);
}

int vcsi_resolve_family(struct vcsi_socket *s, bool load)
{
	unsigned int attempts = RESOLVE_ATTEMPTS;
	int ret;

	do
		ret = socket_query_family_id(s, load);
	while (ret == -EINTR && --attempts);
	if (ret == -ENOENT || (!ret && !s->family))
		return socket_set_no_genl_family_error(s);
	return ret;
}

int vcsi_resolve_group(struct vcsi_socket *s, const char *group)
{
	int family = s->family;
	int ret;

	s->group_name = group;
	ret = vcsi_resolve_family(s, false);
	s->group_name = NULL;
	if (ret)
		return ret;
	if (family && s->family != family)
		return socket_set_no_genl_family_error(s);
	if (!s->group_id)
		return vcsi_fail(s, ENOENT, "unknown multicast group \"%s\"", group);
	return 0;
}

int vcsi_join_group(struct vcsi_socket *s, const char *group, uint32_t group_id)
{
	if (!setsockopt(s->fd, SOL_NETLINK, NETLINK_ADD_MEMBERSHIP, &group_id, sizeof(group_id)))
		return 0;
	if (errno == EPERM || errno == EACCES)
		return vcsi_fail(s, EPERM, "multicast group \"%s\" requires CAP_SYS_ADMIN", group);
	return vcsi_fail(s, errno, "cannot subscribe to \"%s\": %s", group, vcsi_strerror(errno));
}

void vcsi_put_address(struct vcsi_socket *s, int type, const struct sockaddr_storage *addr)
{
	const struct sockaddr_in6 *in6 = (const struct sockaddr_in6 *)addr;
	const struct sockaddr_in *in = (const struct sockaddr_in *)addr;

	if (addr->ss_family == AF_INET)
		vcsi_put(s, type, &in->sin_addr, sizeof(in->sin_addr));
	else if (addr->ss_family == AF_INET6)
		vcsi_put(s, type, &in6->sin6_addr, sizeof(in6->sin6_addr));
}
