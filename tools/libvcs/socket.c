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

#include "socket.h"

/* Receive buffer size: enough for all requests that the kernel can have pending for a bridge. */
#define RCVBUF_SIZE		(1 << 20)
#define RESOLVE_ATTEMPTS	16

struct call_state {
	struct vcsi_socket *s;
	vcsi_msg_fn fn;
	void *arg;
	bool done;
	bool interrupted;
	int ret;
};

const char *vcsi_strerror(int err)
{
	const char *text = strerrordesc_np(err);

	return text ? text : "unknown error";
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

static int socket_set_option(struct vcsi_socket *s, int option, int value)
{
	return setsockopt(s->fd, SOL_SOCKET, option, &value, sizeof(value));
}

/* Set the socket options. Failures are ignored, because the socket works without these options. */
static void socket_init_options(struct vcsi_socket *s)
{
	int one = 1;

	setsockopt(s->fd, SOL_NETLINK, NETLINK_EXT_ACK, &one, sizeof(one));
	setsockopt(s->fd, SOL_NETLINK, NETLINK_CAP_ACK, &one, sizeof(one));
	/* Enlarge the send buffer, because its size limits the length of a message. */
	if (socket_set_option(s, SO_SNDBUFFORCE, VCSI_BUFFER_SIZE))
		socket_set_option(s, SO_SNDBUF, VCSI_BUFFER_SIZE);
}

void vcsi_grow_rcvbuf(struct vcsi_socket *s, bool force)
{
	if (!force || socket_set_option(s, SO_RCVBUFFORCE, RCVBUF_SIZE))
		socket_set_option(s, SO_RCVBUF, RCVBUF_SIZE);
}

int vcsi_open(struct vcsi_socket *s, const struct vcsi_names *names)
{
	int ret;

	memset(s, 0, sizeof(*s));
	s->fd = -1;
	s->names = names;
	s->nl = nl_socket_alloc();
	s->tx = nlmsg_alloc_size(VCSI_BUFFER_SIZE);
	s->rx = calloc(1, VCSI_BUFFER_SIZE);
	s->batch = calloc(1, VCSI_BUFFER_SIZE);
	if (!s->nl || !s->tx || !s->rx || !s->batch)
		return vcsi_fail(s, ENOMEM, "out of memory");
	errno = 0;
	ret = nl_connect(s->nl, NETLINK_GENERIC);
	if (ret)
		return vcsi_fail(s, errno ? errno : EIO,
				 "cannot open a netlink socket: %s",
				 nl_geterror(ret));
	s->fd = nl_socket_get_fd(s->nl);
	socket_init_options(s);
	return 0;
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

static const char *attr_lookup_name(const char *(*names)(unsigned int), const struct nlattr *attr)
{
	const char *name = names ? names(nla_type(attr)) : NULL;

	return name ? name : "";
}

static bool attr_is_within(const struct nlattr *inner, const struct nlattr *attr)
{
	const char *start = (const char *)attr;
	const char *at = (const char *)inner;

	return at >= start && at < start + NLA_HDRLEN + nla_len(attr);
}

static void error_append_nested_attr_name(struct vcsi_socket *s, const struct nlattr *bad,
					  const struct nlattr *attr)
{
	size_t len = strlen(s->error.attr);
	struct nlattr *inner;
	int rem;

	nla_for_each_nested(inner, attr, rem)
		if (inner == bad)
			snprintf(s->error.attr + len,
				 sizeof(s->error.attr) - len, ".%s",
				 attr_lookup_name(s->names->nested, inner));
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
	const struct nlattr *bad = (const void *)((const char *)nlh + offset);
	struct nlattr *attr;
	int rem;

	nlmsg_for_each_attr(attr, nlh, GENL_HDRLEN, rem) {
		if (!attr_is_within(bad, attr))
			continue;
		snprintf(s->error.attr, sizeof(s->error.attr), "%s",
			 attr_lookup_name(s->names->attr, attr));
		if (bad != attr && s->names->nested)
			error_append_nested_attr_name(s, bad, attr);
	}
}

static const char *error_default_text(int err)
{
	if (err == EPERM)
		return "requires CAP_SYS_ADMIN and CAP_NET_ADMIN in the initial user namespace";
	return vcsi_strerror(err);
}

/* Remove trailing spaces, which the kernel adds as padding to some extended ACK messages. */
static void trim_trailing_spaces(char *text)
{
	size_t len = strlen(text);

	while (len && text[len - 1] == ' ')
		text[--len] = '\0';
}

static void error_set_from_extack(struct vcsi_socket *s, uint32_t seq, int err, struct nlattr **tlv)
{
	char extack_msg[256] = "";

	s->has_extack_msg = tlv[NLMSGERR_ATTR_MSG];
	vcsi_fail(s, err, "%s", error_default_text(err));
	if (tlv[NLMSGERR_ATTR_OFFS])
		identify_rejected_attr(s, seq, vcsi_get_u32(tlv[NLMSGERR_ATTR_OFFS]));
	if (!s->has_extack_msg)
		return;
	nla_strlcpy(extack_msg, tlv[NLMSGERR_ATTR_MSG], sizeof(extack_msg));
	trim_trailing_spaces(extack_msg);
	if (s->error.attr[0] && !strstr(extack_msg, s->error.attr))
		snprintf(s->error.text, sizeof(s->error.text), "%s: %s", s->error.attr, extack_msg);
	else
		snprintf(s->error.text, sizeof(s->error.text), "%s", extack_msg);
}

static void extack_parse(const struct nlmsghdr *nlh, size_t skip, struct nlattr **tlv)
{
	char *start = (char *)nlmsg_data(nlh) + skip;
	int len = nlmsg_datalen(nlh) - skip;

	memset(tlv, 0, (NLMSGERR_ATTR_MAX + 1) * sizeof(*tlv));
	if ((nlh->nlmsg_flags & NLM_F_ACK_TLVS) && len > 0)
		nla_parse(tlv, NLMSGERR_ATTR_MAX, (struct nlattr *)start, len, NULL);
}

/*
 * Record the kernel's result for one request. The extended ACK attributes of @nlh start at offset
 * @skip. In a batch, the kernel acknowledges the last message and every message that fails. The
 * first error becomes the result of the call, except that -EALREADY is replaced by any later error,
 * because the kernel continues the batch after -EALREADY.
 */
static void record_request_result(struct call_state *call, const struct nlmsghdr *nlh, int error,
				  size_t skip)
{
	struct nlattr *tlv[NLMSGERR_ATTR_MAX + 1];

	call->done = nlh->nlmsg_seq == call->s->seq;
	if (error >= 0 || (call->ret && call->ret != -EALREADY))
		return;
	extack_parse(nlh, skip, tlv);
	error_set_from_extack(call->s, nlh->nlmsg_seq, -error, tlv);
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
		if (call->fn && !call->ret)
			call->fn(nlh, call->arg);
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
		else if (s->notify_fn && !nlh->nlmsg_seq &&
			 nlh->nlmsg_type == (s->notify_type ? s->notify_type : s->family))
			s->notify_fn(nlh, s->arg);
	}
}

/* Receive one datagram, and ignore it unless the kernel sent it. */
static int socket_recv_and_dispatch(struct vcsi_socket *s, struct call_state *call)
{
	struct sockaddr_nl from = { 0 };
	socklen_t from_len = sizeof(from);
	ssize_t len;

	do
		len = recvfrom(s->fd, s->rx, VCSI_BUFFER_SIZE,
			       MSG_DONTWAIT | MSG_TRUNC,
			       (struct sockaddr *)&from, &from_len);
	while (len < 0 && errno == EINTR);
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
	ssize_t ret;

	if (s->batch_len) {
		batch_append(s);
		data = s->batch;
		len = s->batch_len;
	}
	if (s->tx_overflow || s->batch_len > VCSI_BUFFER_SIZE)
		return vcsi_fail(s, EMSGSIZE, "message exceeds the kernel's size limit");
	do
		ret = send(s->fd, data, len, MSG_DONTWAIT);
	while (ret < 0 && errno == EINTR);
	if (ret < 0)
		return vcsi_fail(s, errno, "cannot send to the kernel: %s", vcsi_strerror(errno));
	return 0;
}

static int socket_send_and_receive(struct vcsi_socket *s, vcsi_msg_fn fn, void *arg)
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

int vcsi_call(struct vcsi_socket *s, vcsi_msg_fn fn, void *arg)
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

static void family_parse_mcast_group_id(struct vcsi_socket *s, struct nlattr *groups)
{
	struct nlattr *a[CTRL_ATTR_MCAST_GRP_MAX + 1];
	struct nlattr *group;
	int rem;

	if (!groups || !s->group_name)
		return;
	nla_for_each_nested(group, groups, rem) {
		if (nla_parse_nested(a, CTRL_ATTR_MCAST_GRP_MAX, group, NULL) ||
		    !a[CTRL_ATTR_MCAST_GRP_NAME])
			continue;
		if (!nla_strcmp(a[CTRL_ATTR_MCAST_GRP_NAME], s->group_name))
			s->group_id = vcsi_get_u32(a[CTRL_ATTR_MCAST_GRP_ID]);
	}
}

static void family_parse_reply(const struct nlmsghdr *nlh, void *arg)
{
	struct nlattr *attrs[CTRL_ATTR_MAX + 1];
	struct vcsi_socket *s = arg;
	struct nlattr *id, *name;

	if (vcsi_parse(nlh, attrs, CTRL_ATTR_MAX))
		return;
	id = attrs[CTRL_ATTR_FAMILY_ID];
	name = attrs[CTRL_ATTR_FAMILY_NAME];
	if (!id || nla_len(id) != sizeof(uint16_t) || !name || nla_strcmp(name, s->names->family))
		return;
	s->family = nla_get_u16(id);
	family_parse_mcast_group_id(s, attrs[CTRL_ATTR_MCAST_GROUPS]);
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

int vcsi_parse(const struct nlmsghdr *nlh, struct nlattr **attrs, int max)
{
	return genlmsg_parse((struct nlmsghdr *)nlh, 0, attrs, max, NULL) ? -EPROTO : 0;
}

uint32_t vcsi_get_u32(const struct nlattr *attr)
{
	return attr && nla_len(attr) == sizeof(uint32_t) ? nla_get_u32(attr) : 0;
}

uint64_t vcsi_get_u64(const struct nlattr *attr)
{
	return attr && nla_len(attr) == sizeof(uint64_t) ? nla_get_u64(attr) : 0;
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

struct sockaddr_storage vcsi_get_address(const struct nlattr *attr)
{
	struct sockaddr_storage addr = { 0 };
	struct sockaddr_in6 *in6 = (struct sockaddr_in6 *)&addr;
	struct sockaddr_in *in = (struct sockaddr_in *)&addr;
	int len = attr ? nla_len(attr) : 0;

	if (len == sizeof(in->sin_addr)) {
		in->sin_family = AF_INET;
		memcpy(&in->sin_addr, nla_data(attr), len);
	} else if (len == sizeof(in6->sin6_addr)) {
		in6->sin6_family = AF_INET6;
		memcpy(&in6->sin6_addr, nla_data(attr), len);
	}
	return addr;
}
