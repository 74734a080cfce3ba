// SPDX-License-Identifier: GPL-2.0-only
/* Inspection and reset of the DLM's TCP sockets through sock_diag. */
#include <errno.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netlink/msg.h>
#include <netlink/netlink.h>
#include <netlink/socket.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>
#include "lib/clock.h"
#include "lib/tcp_probe.h"
#include "tcp_conn.h"

/* The kernel's TCP state numbers. */
enum { ESTABLISHED = 1, SYN_SENT };

/*
 * The fields that are needed from the kernel's struct tcp_info. The C library's struct lacks some,
 * and <linux/tcp.h> conflicts with the C library's header, which libnl includes.
 */
struct tcp_counters {
	uint8_t unused1[3];
	uint8_t tcpi_probes;
	uint8_t unused2[96];
	uint32_t tcpi_total_retrans;
	uint8_t unused3[16];
	uint64_t tcpi_bytes_acked;
	uint8_t unused4[28];
	uint32_t tcpi_data_segs_out;
	uint8_t unused5[68];
	uint32_t tcpi_snd_wnd;
};

/*
 * A connection is stalled after this long without an ACK. The value exceeds the 950 ms for which
 * real-time tasks can monopolize the peer's CPU.
 */
#define STALL_MS	1500
#define RECENT_MS	2500
#define ACCEPT_WAIT_MS	1000	/* time for the peer's DLM to accept() before we send a RST */

/*
 * The progress of one socket, tracked across dumps. TCP's count of timeouts cannot detect a stall:
 * packet loss inflates the RTT estimate so much that even the first timeout takes many seconds.
 */
struct progress {
	uint32_t cookie[2];		/* identifies the socket */
	uint64_t bytes_acked;
	uint32_t total_retrans;
	/* When the current wait for an ACK began, or 0 if no data is queued. */
	uint64_t waiting_since_ms;
	uint64_t retransmitted_ms;	/* time of the last retransmission, or 0 */
};

struct conn_list {
	const struct sockaddr_storage *peers;
	size_t nr_peers;
	struct tcp_conn *conns;
	size_t nr, max;
	bool is_truncated;
	struct progress progress[TCP_CONNS_MAX];
};

static struct conn_list previous;	/* the result of the last tcp_conns_dump() */

static void conn_set_peer_addr(struct tcp_conn *conn, const struct inet_diag_msg *info)
{
	struct sockaddr_in6 *in6 = (struct sockaddr_in6 *)&conn->peer;
	struct sockaddr_in *in = (struct sockaddr_in *)&conn->peer;

	conn->peer.ss_family = info->idiag_family;
	if (info->idiag_family == AF_INET)
		memcpy(&in->sin_addr, info->id.idiag_dst, sizeof(in->sin_addr));
	else
		memcpy(&in6->sin6_addr, info->id.idiag_dst, sizeof(in6->sin6_addr));
}

/* Return true if the send buffer is full, using the test of sk_stream_is_writeable(). */
static bool sndbuf_is_full(struct nlmsghdr *header)
{
	struct nlattr *attr = nlmsg_find_attr(header, sizeof(struct inet_diag_msg),
					      INET_DIAG_SKMEMINFO);
	const uint32_t *memory = attr ? nla_data(attr) : NULL;
	uint32_t queued = memory ? memory[SK_MEMINFO_WMEM_QUEUED] : 0;

	return memory && queued + queued / 2 > memory[SK_MEMINFO_SNDBUF];
}

static struct progress update_conn_progress(const struct inet_diag_msg *info,
					    const struct tcp_counters *tcp, uint64_t now)
{
	struct progress progress = { .cookie = { info->id.idiag_cookie[0],
						 info->id.idiag_cookie[1] } };

	for (size_t i = 0; i < previous.nr; i++)
		if (!memcmp(previous.progress[i].cookie, progress.cookie, sizeof(progress.cookie)))
			progress = previous.progress[i];
	/* idiag_wqueue also counts a SYN, and data that is blocked by a local firewall or route. */
	if (!info->idiag_wqueue)
		progress.waiting_since_ms = 0;
	else if (!progress.waiting_since_ms || tcp->tcpi_bytes_acked != progress.bytes_acked)
		progress.waiting_since_ms = now;
	if (tcp->tcpi_total_retrans != progress.total_retrans)
		progress.retransmitted_ms = now;
	progress.bytes_acked = tcp->tcpi_bytes_acked;
	progress.total_retrans = tcp->tcpi_total_retrans;
	return progress;
}

static bool conn_list_has_peer(const struct conn_list *list, const struct sockaddr_storage *addr)
{
	for (size_t i = 0; i < list->nr_peers; i++)
		if (ip_address_equal(addr, &list->peers[i]))
			return true;
	return false;
}

/*
 * Return true if the socket is not owned by root, and so is not a DLM socket. Without this check,
 * any user could fake a stalled DLM connection by opening a connection to or from the DLM's port.
 */
static bool socket_is_non_root(const struct inet_diag_msg *info)
{
	return info->idiag_uid;
}

static int parse_conn_reply(struct nl_msg *message, void *arg)
{
	struct nlmsghdr *header = nlmsg_hdr(message);
	const struct inet_diag_msg *info = nlmsg_data(header);
	bool established = info->idiag_state == ESTABLISHED;
	struct tcp_conn conn = { .id = info->id };
	struct tcp_counters tcp = { 0 };
	struct progress progress;
	struct conn_list *list = arg;
	uint64_t now = now_ms();

	/*
	 * Skip connections with hosts that are not peers. Any host can use the DLM's port as its
	 * source port, for example to connect to sshd. Also skip connections that have not been
	 * accepted yet (they have no inode), because their owner is unknown.
	 */
	conn_set_peer_addr(&conn, info);
	if (!conn_list_has_peer(list, &conn.peer) || socket_is_non_root(info) || !info->idiag_inode)
		return NL_OK;
	if (list->nr == list->max) {
		list->is_truncated = true;
		return NL_OK;
	}
	nla_memcpy(&tcp, nlmsg_find_attr(header, sizeof(*info), INET_DIAG_INFO), sizeof(tcp));
	progress = update_conn_progress(info, &tcp, now);
	conn.used_for_tx = established && (info->id.idiag_dport == htons(REACH_PORT) ||
					   tcp.tcpi_data_segs_out);
	conn.stalled = progress.waiting_since_ms && now - progress.waiting_since_ms >= STALL_MS;
	conn.retransmitting = progress.retransmitted_ms &&
			      now - progress.retransmitted_ms < RECENT_MS;
	/* Allow one unanswered window probe: the probe or its reply may still be in flight. */
	conn.zero_window = established && !tcp.tcpi_snd_wnd && tcp.tcpi_probes <= 1;
	conn.sndbuf_full = sndbuf_is_full(header);
	list->progress[list->nr] = progress;
	list->conns[list->nr++] = conn;
	return NL_OK;
}

/* Send a request and pass any replies to @fn. @code is an optional inet_diag filter. */
static int sock_diag_request(int type, int flags, const struct inet_diag_req_v2 *request,
			     const void *code, size_t code_len, nl_recvmsg_msg_cb_t fn, void *arg)
{
	struct nl_sock *socket = nl_socket_alloc();
	struct nl_msg *message = nlmsg_alloc_simple(type, NLM_F_REQUEST | flags);
	int ret = -NLE_NOMEM;

	if (socket && message &&
	    !nlmsg_append(message, (void *)request, sizeof(*request), NLMSG_ALIGNTO) &&
	    (!code || !nla_put(message, INET_DIAG_REQ_BYTECODE, code_len, code)))
		ret = nl_connect(socket, NETLINK_SOCK_DIAG);
	if (!ret && fn)
		ret = nl_socket_modify_cb(socket, NL_CB_VALID, NL_CB_CUSTOM, fn, arg);
	if (!ret)
		ret = nl_send_auto(socket, message);
	if (ret >= 0)
		ret = fn ? nl_recvmsgs_default(socket) : nl_wait_for_ack(socket);
	nlmsg_free(message);
	nl_socket_free(socket);
	return ret;
}

int tcp_conns_dump(const struct sockaddr_storage *peers, size_t nr_peers, struct tcp_conn *conns,
		   size_t max)
{
	/* Match REACH_PORT as source or destination. Each op is { code, yes jump, no jump }. */
	static const struct inet_diag_bc_op code[] = {
		{ INET_DIAG_BC_S_EQ, 8, 12 }, { .no = REACH_PORT },
		{ INET_DIAG_BC_JMP, 4, 12 },
		{ INET_DIAG_BC_D_EQ, 8, 12 }, { .no = REACH_PORT },
	};
	const struct inet_diag_req_v2 request = {
		.sdiag_family = peers->ss_family,
		.sdiag_protocol = IPPROTO_TCP,
		.idiag_ext = 1 << (INET_DIAG_SKMEMINFO - 1) | 1 << (INET_DIAG_INFO - 1),
		.idiag_states = 1 << ESTABLISHED | 1 << SYN_SENT,
	};
	struct conn_list list = { .peers = peers, .nr_peers = nr_peers, .conns = conns,
				  .max = max < TCP_CONNS_MAX ? max : TCP_CONNS_MAX };
	int ret = sock_diag_request(SOCK_DIAG_BY_FAMILY, NLM_F_DUMP, &request, code,
				    sizeof(code), parse_conn_reply, &list);

	if (ret < 0)
		return -EIO;
	/* Fail on a truncated list, or the caller would treat omitted connections as broken. */
	if (list.is_truncated)
		return -E2BIG;
	previous = list;
	return list.nr;
}

int tcp_conn_reset(const struct tcp_conn *conn)
{
	const struct inet_diag_req_v2 request = {
		.sdiag_family = conn->peer.ss_family,
		.sdiag_protocol = IPPROTO_TCP,
		.id = conn->id,
	};

	return sock_diag_request(SOCK_DESTROY, NLM_F_ACK, &request, NULL, 0, NULL, NULL);
}

static int abort_dlm_connect_to_peer(struct nl_msg *message, void *peer)
{
	const struct inet_diag_msg *info = nlmsg_data(nlmsg_hdr(message));
	struct tcp_conn conn = { .id = info->id };

	conn_set_peer_addr(&conn, info);
	if (info->id.idiag_dport == htons(REACH_PORT) && ip_address_equal(&conn.peer, peer))
		tcp_conn_reset(&conn);
	return NL_OK;
}

void tcp_abort_connects(const struct sockaddr_storage *peer)
{
	const struct inet_diag_req_v2 request = {
		.sdiag_family = peer->ss_family,
		.sdiag_protocol = IPPROTO_TCP,
		.idiag_states = 1 << SYN_SENT,
	};

	sock_diag_request(SOCK_DIAG_BY_FAMILY, NLM_F_DUMP, &request, NULL, 0,
			  abort_dlm_connect_to_peer, (void *)peer);
}

struct peer_search {
	const struct sockaddr_storage *peer;
	bool found;
};

static int note_dlm_conn_to_peer(struct nl_msg *message, void *arg)
{
	const struct inet_diag_msg *info = nlmsg_data(nlmsg_hdr(message));
	struct peer_search *search = arg;
	struct tcp_conn conn = { 0 };

	if (socket_is_non_root(info))
		return NL_OK;
	conn_set_peer_addr(&conn, info);
	if (info->id.idiag_sport == htons(REACH_PORT) || info->id.idiag_dport == htons(REACH_PORT))
		search->found |= ip_address_equal(&conn.peer, search->peer);
	return NL_OK;
}

bool tcp_may_be_connected(const struct sockaddr_storage *peer)
{
	const struct inet_diag_req_v2 request = {
		.sdiag_family = peer->ss_family,
		.sdiag_protocol = IPPROTO_TCP,
		.idiag_states = 1 << ESTABLISHED,
	};
	struct peer_search search = { .peer = peer };

	return sock_diag_request(SOCK_DIAG_BY_FAMILY, NLM_F_DUMP, &request, NULL, 0,
				 note_dlm_conn_to_peer, &search) < 0 || search.found;
}

/*
 * Start a non-blocking connect to the DLM port of @to. Returns the socket, or -1. The casts also
 * work for IPv6, because sin6_port has the same offset as sin_port.
 */
static int start_connect(struct sockaddr_storage from, struct sockaddr_storage to)
{
	/*
	 * Make close() send a RST, so that the peer's DLM retransmits any messages that it sent on
	 * this connection.
	 */
	static const struct linger reset = { .l_onoff = 1 };
	int fd = socket(from.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	((struct sockaddr_in *)&from)->sin_port = 0;
	((struct sockaddr_in *)&to)->sin_port = htons(REACH_PORT);
	if (fd >= 0 && !setsockopt(fd, SOL_SOCKET, SO_LINGER, &reset, sizeof(reset)) &&
	    !bind(fd, (struct sockaddr *)&from, sizeof(from)))
		connect(fd, (struct sockaddr *)&to, sizeof(to));
	return fd;
}

void tcp_trigger_reconnect(const struct sockaddr_storage *from,
			   const struct sockaddr_storage *peers, size_t nr)
{
	int fds[REACH_MAX];
	size_t i;

	for (i = 0; i < nr; i++)
		fds[i] = start_connect(*from, peers[i]);
	poll(NULL, 0, ACCEPT_WAIT_MS);
	for (i = 0; i < nr; i++)
		if (fds[i] >= 0)
			close(fds[i]);
}
