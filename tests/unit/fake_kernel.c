// SPDX-License-Identifier: GPL-2.0-only
/* A fake netlink peer: wraps send() and recvfrom(), and emulates the genetlink controller. */
#include <errno.h>
#include <linux/genetlink.h>
#include <linux/netlink.h>
#include <linux/vcs.h>
#include <linux/vcs_userbridge.h>
#include <netlink/genl/genl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/types.h>
#include "fake_kernel.h"

#define PACKETS_MAX	512
#define SENT_MAX	(128 * 1024)

struct packet {
	struct nlmsghdr *nlh;	/* if NULL, recvfrom() fails with @err */
	uint32_t reply_to;	/* replies to the Nth most recent request; 0: notification */
	uint32_t from;
	int err;
};

static struct packet packets[PACKETS_MAX];
static unsigned int head, nr_queued;
static int family;
static uint32_t ctrl_seq;	/* sequence number of the pending controller request, or 0 */
static char ctrl_reply[1024] __attribute__((aligned(NLMSG_ALIGNTO)));
static int ctrl_reply_len;
static unsigned int nr_sent;
static unsigned int nr_loads;
static void (*responder)(void);
static uint32_t seq;
static union {
	struct nlmsghdr nlh;
	char bytes[SENT_MAX];
} sent;

static void put_mcast_group(struct nl_msg *msg, const char *name)
{
	struct nlattr *group = nla_nest_start(msg, 1);

	nla_put_string(msg, CTRL_ATTR_MCAST_GRP_NAME, name);
	nla_put_u32(msg, CTRL_ATTR_MCAST_GRP_ID, FAKE_GROUP);
	nla_nest_end(msg, group);
}

static void ctrl_reply_append(struct nl_msg *msg)
{
	memcpy(ctrl_reply + ctrl_reply_len, nlmsg_hdr(msg), nlmsg_hdr(msg)->nlmsg_len);
	ctrl_reply_len += NLMSG_ALIGN(nlmsg_hdr(msg)->nlmsg_len);
}

static void ctrl_reply_add_family(const char *name)
{
	struct nl_msg *msg = nlmsg_alloc();
	struct nlattr *groups;

	genlmsg_put(msg, 0, 0, GENL_ID_CTRL, 0, 0, CTRL_CMD_NEWFAMILY, 1);
	nla_put_string(msg, CTRL_ATTR_FAMILY_NAME, name);
	nla_put_u16(msg, CTRL_ATTR_FAMILY_ID, family);
	groups = nla_nest_start(msg, CTRL_ATTR_MCAST_GROUPS);
	put_mcast_group(msg, "events");
	put_mcast_group(msg, "notify");
	nla_nest_end(msg, groups);
	ctrl_reply_append(msg);
	nlmsg_free(msg);
}

/* Builds the controller's reply: a single packet with all families and an acknowledgment. */
static void ctrl_reply_build(void)
{
	struct nlmsgerr e = { .error = 0 };
	struct nl_msg *msg = nlmsg_alloc();

	ctrl_reply_len = 0;
	ctrl_reply_add_family("nlctrl");
	if (family) {
		ctrl_reply_add_family(VCS_GENL_NAME);
		ctrl_reply_add_family(VCS_UB_GENL_NAME);
	}
	nlmsg_put(msg, 0, 0, NLMSG_ERROR, 0, NLM_F_CAPPED);
	nlmsg_append(msg, &e, sizeof(e), NLMSG_ALIGNTO);
	ctrl_reply_append(msg);
	nlmsg_free(msg);
}

void fake_reset(void)
{
	while (nr_queued) {
		free(packets[head].nlh);
		head = (head + 1) % PACKETS_MAX;
		nr_queued--;
	}
	nr_sent = 0;
	nr_loads = 0;
	responder = NULL;
	ctrl_seq = 0;
	fake_set_family(FAKE_FAMILY);
}

void fake_set_family(int id)
{
	family = id;
	ctrl_reply_build();
}

const struct nlmsghdr *fake_sent(void)
{
	return &sent.nlh;
}

int fake_sent_cmd(void)
{
	return ((struct genlmsghdr *)nlmsg_data(&sent.nlh))->cmd;
}

struct nlattr *fake_sent_attr(int type)
{
	return nlmsg_find_attr(&sent.nlh, GENL_HDRLEN, type);
}

unsigned int fake_nr_sent(void)
{
	return nr_sent;
}

void fake_set_responder(void (*fn)(void))
{
	responder = fn;
}

unsigned int fake_nr_loads(void)
{
	return nr_loads;
}

static void packet_enqueue(struct packet packet)
{
	if (nr_queued == PACKETS_MAX)
		abort();
	packets[(head + nr_queued++) % PACKETS_MAX] = packet;
}

struct nl_msg *fake_msg(int cmd, bool is_reply)
{
	struct nl_msg *msg = nlmsg_alloc_size(SENT_MAX);

	genlmsg_put(msg, 0, is_reply, FAKE_FAMILY, 0, 0, cmd, 1);
	return msg;
}

void fake_push_from(struct nl_msg *msg, uint32_t portid)
{
	struct nlmsghdr *nlh = nlmsg_hdr(msg);
	struct nlmsghdr *copy = calloc(1, nlh->nlmsg_len);

	memcpy(copy, nlh, nlh->nlmsg_len);
	packet_enqueue((struct packet){
		.nlh = copy, .reply_to = nlh->nlmsg_seq, .from = portid });
	nlmsg_free(msg);
}

void fake_push(struct nl_msg *msg)
{
	fake_push_from(msg, 0);
}

void fake_push_errno(int err)
{
	packet_enqueue((struct packet){ .err = err });
}

void fake_push_error_of(unsigned int last, int err, const char *text, int offset)
{
	struct nl_msg *msg = nlmsg_alloc_size(SENT_MAX);
	struct nlmsgerr e = { .error = err };
	int flags = NLM_F_CAPPED | (text ? NLM_F_ACK_TLVS : 0);

	nlmsg_put(msg, 0, last, NLMSG_ERROR, 0, flags);
	nlmsg_append(msg, &e, sizeof(e), NLMSG_ALIGNTO);
	if (text)
		nla_put_string(msg, NLMSGERR_ATTR_MSG, text);
	if (offset)
		nla_put_u32(msg, NLMSGERR_ATTR_OFFS, offset);
	fake_push(msg);
}

void fake_push_error(int err, const char *text, int offset)
{
	fake_push_error_of(1, err, text, offset);
}

void fake_push_done(void)
{
	struct nl_msg *msg = nlmsg_alloc();
	int err = 0;

	nlmsg_put(msg, 0, 1, NLMSG_DONE, 0, NLM_F_MULTI);
	nlmsg_append(msg, &err, sizeof(err), NLMSG_ALIGNTO);
	fake_push(msg);
}

bool fake_reply_with_rejection(int error)
{
	int cmd = fake_sent_cmd();
	struct nl_msg *msg;

	if (cmd != VCS_CMD_LISTEN && cmd != VCS_CMD_LISTENER_NEXT && cmd != VCS_CMD_LISTENER_OP)
		return false;
	if (cmd == VCS_CMD_LISTENER_NEXT && !nla_get_u64(fake_sent_attr(VCS_A_CALLBACK_SEQ))) {
		msg = fake_msg(cmd, true);
		nla_put_u32(msg, VCS_A_CALLBACK, VCS_LISTENER_CB_ENDED);
		nla_put_u64(msg, VCS_A_CALLBACK_SEQ, 1);
		nla_put_s32(msg, VCS_A_ERROR, error);
		fake_push(msg);
	}
	fake_push_error(0, NULL, 0);
	return true;
}

typeof(send) __real_send;
typeof(recvfrom) __real_recvfrom;

static bool is_other_socket(int fd)
{
	socklen_t len = sizeof(int);
	int domain;

	return !getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &domain, &len) && domain != AF_NETLINK;
}

ssize_t __wrap_send(int fd, const void *data, size_t len, int flags)
{
	const struct nlmsghdr *nlh = data, *next = nlh;
	int left = len;

	if (is_other_socket(fd))
		return __real_send(fd, data, len, flags);
	if (!(flags & MSG_DONTWAIT) || len > SENT_MAX)
		abort();
	for (; nlmsg_ok(next, left); next = nlmsg_next((void *)next, &left))
		seq = next->nlmsg_seq;
	if (nlh->nlmsg_type == GENL_ID_CTRL) {
		ctrl_seq = seq;
		if (!(nlh->nlmsg_flags & NLM_F_DUMP))
			nr_loads++;
		return len;
	}
	memcpy(sent.bytes, data, len);
	nr_sent++;
	if (responder)
		responder();
	return len;
}

static ssize_t ctrl_reply_receive(void *to)
{
	struct nlmsghdr *nlh = to;
	int left = ctrl_reply_len;

	memcpy(to, ctrl_reply, ctrl_reply_len);
	for (; nlmsg_ok(nlh, left); nlh = nlmsg_next(nlh, &left))
		nlh->nlmsg_seq = ctrl_seq;
	ctrl_seq = 0;
	return ctrl_reply_len;
}

ssize_t __wrap_recvfrom(int fd, void *to, size_t size, int flags,
			struct sockaddr *addr, socklen_t *addr_len)
{
	struct sockaddr_nl from = { .nl_family = AF_NETLINK };
	struct packet packet;
	ssize_t len;

	if (is_other_socket(fd))
		return __real_recvfrom(fd, to, size, flags, addr, addr_len);
	if (!(flags & MSG_DONTWAIT) || *addr_len < sizeof(from))
		abort();
	memcpy(addr, &from, sizeof(from));
	if (ctrl_seq)
		return ctrl_reply_receive(to);
	if (!nr_queued) {
		errno = EAGAIN;
		return -1;
	}
	packet = packets[head];
	head = (head + 1) % PACKETS_MAX;
	nr_queued--;
	if (!packet.nlh) {
		errno = packet.err;
		return -1;
	}
	from.nl_pid = packet.from;
	memcpy(addr, &from, sizeof(from));
	if (packet.reply_to)
		packet.nlh->nlmsg_seq = seq + 1 - packet.reply_to;
	len = packet.nlh->nlmsg_len;
	memcpy(to, packet.nlh, (size_t)len < size ? (size_t)len : size);
	free(packet.nlh);
	return len;
}
