// SPDX-License-Identifier: GPL-2.0-only
/* Probes the DLM port of other nodes with raw TCP packets: reachability, MTU and packet loss. */
#include <errno.h>
#include <linux/filter.h>
#include <netinet/in.h>
#include <netinet/ip.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdint.h>
#include <string.h>
#include <unistd.h>
#include "clock.h"
#include "tcp_probe.h"

#define RETRY_MIN_MS		50	/* initial retransmission interval, doubled each time */
#define RETRY_MAX_MS		400	/* maximum retransmission interval */
/* How long to wait for a reply to full-size probes, measured from a node's first reply. */
#define FULL_SIZE_TIMEOUT_MS	1000
#define PACKET_MAX		65535
#define MSS_DEFAULT		536

/*
 * Packet loss is measured with unsolicited ACKs, which the peer's kernel answers with a RST,
 * statelessly and without a rate limit. Each probe has its own source port, below the ephemeral
 * range, because connection tracking passes only one RST per pair of ports.
 */
#define LOSS_PROBES	64	/* number of probes (each has a bit in prober.replies) */
#define LOSS_PORT	(1024 - LOSS_PROBES)
#define LOSS_WAIT_MS	5	/* timeout for the replies to one probe */
/* If a node has replied to none of this many probes, stop waiting for its replies. */
#define LOSS_SILENT	16

/* Small and full-size probes use different source ports, so a reply shows which got through. */
enum { SMALL, FULL, SIZES };

struct prober {
	const struct sockaddr_storage *from;
	struct reach_node *nodes;
	size_t nr;
	uint16_t mss[REACH_MAX];	/* MSS from each node's SYN-ACK */
	uint64_t first_ms[REACH_MAX];	/* time of each node's first reply */
	int raw_fd;
	int port_fds[SIZES];		/* bound sockets that reserve @ports */
	uint16_t ports[SIZES];		/* source ports, in network byte order */
	uint32_t nonce;			/* identifies loss probes and their replies */
	uint64_t replies[REACH_MAX];	/* bitmap of the loss probes that each node replied to */
	void (*on_packet)(struct prober *prober, const struct sockaddr_storage *from,
			  const struct tcphdr *header, size_t len);
};

/* Returns a pointer to the port, which is at the same offset for IPv4 and IPv6. */
static uint16_t *sockaddr_port_ptr(struct sockaddr_storage *addr)
{
	return &((struct sockaddr_in *)addr)->sin_port;
}

bool ip_address_equal(const struct sockaddr_storage *a, const struct sockaddr_storage *b)
{
	const struct sockaddr_in6 *a6 = (const void *)a, *b6 = (const void *)b;
	const struct sockaddr_in *a4 = (const void *)a, *b4 = (const void *)b;

	if (a->ss_family != b->ss_family)
		return false;
	if (a->ss_family == AF_INET)
		return a4->sin_addr.s_addr == b4->sin_addr.s_addr;
	return !memcmp(&a6->sin6_addr, &b6->sin6_addr, sizeof(a6->sin6_addr));
}

/* Sending */

static uint32_t checksum_add(const void *data, size_t len, uint32_t sum)
{
	const uint16_t *word = data;

	for (; len; len -= sizeof(*word))
		sum += *word++;
	return sum;
}

/* Returns the IPv4 TCP checksum for an all-zero payload. For IPv6, the kernel computes it. */
static uint16_t tcp_checksum(const struct prober *prober, const struct sockaddr_storage *to,
			     const struct tcphdr *header, size_t len)
{
	const struct sockaddr_in *from4 = (const void *)prober->from;
	const struct sockaddr_in *to4 = (const void *)to;
	uint32_t sum = htons(IPPROTO_TCP) + htons(len);

	sum = checksum_add(&from4->sin_addr, sizeof(from4->sin_addr), sum);
	sum = checksum_add(&to4->sin_addr, sizeof(to4->sin_addr), sum);
	sum = checksum_add(header, sizeof(*header), sum);
	sum = (sum & 0xffff) + (sum >> 16);
	return ~(sum + (sum >> 16));
}

/*
 * Returns the kernel's path MTU for TCP packets to @to, or 0 if it is unknown. After a failover,
 * only TCP is routed over the other link, so a UDP socket would report the MTU of link 0.
 */
static size_t route_mtu(const struct sockaddr_storage *to)
{
	bool v6 = to->ss_family == AF_INET6;
	int fd = socket(to->ss_family, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_TCP);
	socklen_t len = sizeof(int);
	int mtu = 0;

	if (fd < 0 || connect(fd, (const struct sockaddr *)to, sizeof(*to)) ||
	    getsockopt(fd, v6 ? IPPROTO_IPV6 : IPPROTO_IP,
		       v6 ? IPV6_MTU : IP_MTU, &mtu, &len))
		mtu = 0;
	if (fd >= 0)
		close(fd);
	return mtu;
}

/* Returns the length of the largest segment that the DLM would send to node @i. */
static size_t full_segment_len(const struct prober *prober, size_t i)
{
	size_t ip = prober->from->ss_family == AF_INET6 ? 40 : 20;
	size_t len = prober->mss[i] + sizeof(struct tcphdr);
	size_t mtu = route_mtu(&prober->nodes[i].addr);

	return mtu > ip + sizeof(struct tcphdr) && mtu - ip < len ? mtu - ip : len;
}

/* Sends a SYN probe to node @i. Errors are ignored, because the caller retransmits. */
static void send_syn(struct prober *prober, size_t i)
{
	static const unsigned char zeros[PACKET_MAX];
	struct reach_node *node = &prober->nodes[i];
	int size = node->reach == REACH_NONE ? SMALL : FULL;
	struct tcphdr header = {
		.th_sport = prober->ports[size],
		.th_dport = htons(REACH_PORT),
		.th_seq = (uint32_t)now_ms(),
		.th_off = sizeof(header) / 4,
		.th_flags = TH_SYN,
		.th_win = UINT16_MAX,
	};
	size_t len = size == SMALL ? sizeof(header) : full_segment_len(prober, i);
	struct iovec parts[] = {
		{ &header, sizeof(header) },
		{ (void *)zeros, len - sizeof(header) },
	};
	struct msghdr message = {
		.msg_name = &node->addr,
		.msg_namelen = sizeof(node->addr),
		.msg_iov = parts,
		.msg_iovlen = 2,
	};

	if (node->addr.ss_family == AF_INET)
		header.th_sum = tcp_checksum(prober, &node->addr, &header, len);
	sendmsg(prober->raw_fd, &message, MSG_DONTWAIT);
}

/* Receiving */

static uint16_t parse_mss_option(const struct tcphdr *header, size_t len)
{
	const uint8_t *option = (const uint8_t *)(header + 1);
	const uint8_t *end = (const uint8_t *)header + header->th_off * 4;

	if (header->th_off * 4u > len)
		return MSS_DEFAULT;
	while (end - option >= TCPOLEN_MAXSEG && *option != TCPOPT_EOL) {
		if (*option == TCPOPT_MAXSEG)
			return option[2] << 8 | option[3];
		if (*option != TCPOPT_NOP && !option[1])
			break;
		option += *option == TCPOPT_NOP ? 1 : option[1];
	}
	return MSS_DEFAULT;
}

static void record_syn_reply(struct prober *prober, const struct sockaddr_storage *from,
			     const struct tcphdr *header, size_t len)
{
	struct reach_node *node;
	int flags;
	size_t i;

	if (len < sizeof(*header) || header->th_sport != htons(REACH_PORT))
		return;
	flags = header->th_flags & (TH_SYN | TH_ACK | TH_RST);
	for (i = 0; i < prober->nr; i++) {
		node = &prober->nodes[i];
		if (!ip_address_equal(&node->addr, from))
			continue;
		node->refused |= flags == (TH_RST | TH_ACK);
		if (flags != (TH_SYN | TH_ACK))
			continue;
		if (header->th_dport == prober->ports[FULL]) {
			node->reach = REACH_ALL;
		} else if (node->reach == REACH_NONE) {
			node->reach = REACH_SMALL;
			prober->mss[i] = parse_mss_option(header, len);
			prober->first_ms[i] = now_ms();
			send_syn(prober, i);
		}
	}
}

static void receive_packets(struct prober *prober)
{
	union {
		struct iphdr ip;
		struct tcphdr tcp;
		unsigned char bytes[256];
	} packet;
	struct sockaddr_storage from = { 0 };
	socklen_t from_len = sizeof(from);
	size_t skip = 0;
	ssize_t len;

	/* Limit the number of packets read, so that a flood cannot delay the probe's timeout. */
	for (int budget = 4096; budget; budget--) {
		len = recvfrom(prober->raw_fd, &packet, sizeof(packet), MSG_DONTWAIT,
			       (struct sockaddr *)&from, &from_len);
		if (len <= 0)
			break;
		if (from.ss_family == AF_INET)
			skip = packet.ip.ihl * 4;
		if ((size_t)len > skip)
			prober->on_packet(prober, &from, (void *)(packet.bytes + skip), len - skip);
		from_len = sizeof(from);
	}
}

/* Socket setup */

static int bind_source_port(struct prober *prober, int size)
{
	struct sockaddr_storage addr = *prober->from;
	socklen_t len = sizeof(addr);
	int fd = socket(addr.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);

	prober->port_fds[size] = fd;
	*sockaddr_port_ptr(&addr) = 0;
	if (fd < 0 || bind(fd, (struct sockaddr *)&addr, len) ||
	    getsockname(fd, (struct sockaddr *)&addr, &len))
		return -errno;
	prober->ports[size] = *sockaddr_port_ptr(&addr);
	return 0;
}

/* Filters the socket to two ranges of @count local ports, which start at @first and @second. */
static int attach_port_filter(const struct prober *prober, uint16_t first, uint16_t second,
			      uint16_t count)
{
	struct sock_filter code[] = {
		BPF_STMT(BPF_LDX | BPF_B | BPF_MSH, 0),	/* X = length of the IPv4 header */
		BPF_STMT(BPF_LD | BPF_H | BPF_IND, 2),	/* A = destination port */
		BPF_JUMP(BPF_JMP | BPF_JGE | BPF_K, first, 0, 1),
		BPF_JUMP(BPF_JMP | BPF_JGE | BPF_K, first + count, 0, 3),
		BPF_JUMP(BPF_JMP | BPF_JGE | BPF_K, second, 0, 1),
		BPF_JUMP(BPF_JMP | BPF_JGE | BPF_K, second + count, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, 0),
		BPF_STMT(BPF_RET | BPF_K, UINT32_MAX),
	};
	struct sock_fprog program = { sizeof(code) / sizeof(*code), code };

	if (prober->from->ss_family == AF_INET6)
		code[0] = (struct sock_filter)BPF_STMT(BPF_LDX | BPF_IMM, 0);
	return setsockopt(prober->raw_fd, SOL_SOCKET, SO_ATTACH_FILTER, &program,
			  sizeof(program)) ? -errno : 0;
}

/* Disables fragmentation, and enables checksumming for IPv6. */
static int set_raw_socket_options(const struct prober *prober)
{
	int pmtu_mode = IP_PMTUDISC_DO, at = offsetof(struct tcphdr, th_sum);
	int fd = prober->raw_fd;

	if (prober->from->ss_family == AF_INET)
		return setsockopt(fd, IPPROTO_IP, IP_MTU_DISCOVER, &pmtu_mode,
				  sizeof(pmtu_mode)) ? -errno : 0;
	pmtu_mode = IPV6_PMTUDISC_DO;
	return setsockopt(fd, IPPROTO_IPV6, IPV6_MTU_DISCOVER, &pmtu_mode,
			  sizeof(pmtu_mode)) ||
	       setsockopt(fd, IPPROTO_IPV6, IPV6_CHECKSUM, &at, sizeof(at)) ?
	       -errno : 0;
}

static int open_raw_socket(struct prober *prober)
{
	struct sockaddr_storage addr = *prober->from;

	prober->raw_fd = socket(addr.ss_family, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_TCP);
	*sockaddr_port_ptr(&addr) = 0;
	if (prober->raw_fd < 0 || bind(prober->raw_fd, (struct sockaddr *)&addr, sizeof(addr)))
		return -errno;
	return set_raw_socket_options(prober);
}

static int prober_open(struct prober *prober)
{
	int err = open_raw_socket(prober);

	if (!err)
		err = bind_source_port(prober, SMALL);
	if (!err)
		err = bind_source_port(prober, FULL);
	return err ? err :
		     attach_port_filter(prober, ntohs(prober->ports[SMALL]),
					ntohs(prober->ports[FULL]), 1);
}

static void prober_close(const struct prober *prober)
{
	int size;

	if (prober->raw_fd >= 0)
		close(prober->raw_fd);
	for (size = 0; size < SIZES; size++)
		if (prober->port_fds[size] >= 0)
			close(prober->port_fds[size]);
}

static bool node_probe_is_done(const struct prober *prober, size_t i)
{
	enum reach reach = prober->nodes[i].reach;

	return reach == REACH_ALL || (reach == REACH_SMALL &&
	       now_ms() - prober->first_ms[i] >= FULL_SIZE_TIMEOUT_MS);
}

static bool all_node_probes_are_done(const struct prober *prober)
{
	size_t i;

	for (i = 0; i < prober->nr && node_probe_is_done(prober, i); i++)
		;
	return i == prober->nr;
}

/*
 * Collects replies for up to @ms. Reads the socket once more at the deadline, in case this process
 * was scheduled late.
 */
static void await_syn_replies(struct prober *prober, unsigned int ms)
{
	struct pollfd fd = { .fd = prober->raw_fd, .events = POLLIN };
	uint64_t now = now_ms(), until = now + ms;

	do {
		poll(&fd, 1, until - now);
		now = now_ms();
		receive_packets(prober);
	} while (now < until && !all_node_probes_are_done(prober));
}

int tcp_probe_reachability(const struct sockaddr_storage *from, struct reach_node *nodes,
			   size_t nr, unsigned int ms)
{
	struct prober prober = {
		.from = from,
		.nodes = nodes,
		.nr = nr < REACH_MAX ? nr : REACH_MAX,
		.raw_fd = -1,
		.port_fds = { -1, -1 },
		.on_packet = record_syn_reply,
	};
	unsigned int wait = RETRY_MIN_MS;
	int err = prober_open(&prober);
	size_t i;

	for (i = 0; i < prober.nr; i++) {
		nodes[i].reach = ip_address_equal(&nodes[i].addr, from) ? REACH_ALL : REACH_NONE;
		nodes[i].refused = false;
		/* A raw IPv6 socket interprets a nonzero port as a protocol number. */
		*sockaddr_port_ptr(&nodes[i].addr) = 0;
	}
	/*
	 * Subtract each poll timeout from @ms instead of measuring the elapsed time, so that
	 * scheduling delays do not reduce the number of probes.
	 */
	while (!err && ms && !all_node_probes_are_done(&prober)) {
		for (i = 0; i < prober.nr; i++)
			if (!node_probe_is_done(&prober, i))
				send_syn(&prober, i);
		wait = wait < ms ? wait : ms;
		await_syn_replies(&prober, wait);
		ms -= wait;
		wait = 2 * wait < RETRY_MAX_MS ? 2 * wait : RETRY_MAX_MS;
	}
	prober_close(&prober);
	return err;
}

/* Packet loss */

static void send_loss_probe(const struct prober *prober, size_t i, unsigned int probe)
{
	struct sockaddr_storage to = prober->nodes[i].addr;
	struct tcphdr header = {
		.th_sport = htons(LOSS_PORT + probe),
		.th_dport = htons(REACH_PORT),
		.th_ack = prober->nonce,
		.th_off = sizeof(header) / 4,
		.th_flags = TH_ACK,
		.th_win = UINT16_MAX,
	};

	*sockaddr_port_ptr(&to) = 0;
	if (to.ss_family == AF_INET)
		header.th_sum = tcp_checksum(prober, &to, &header, sizeof(header));
	sendto(prober->raw_fd, &header, sizeof(header), MSG_DONTWAIT, (struct sockaddr *)&to,
	       sizeof(to));
}

static void record_loss_probe_reply(struct prober *prober, const struct sockaddr_storage *from,
				    const struct tcphdr *header, size_t len)
{
	unsigned int probe;

	if (len < sizeof(*header) || !(header->th_flags & TH_RST) ||
	    header->th_seq != prober->nonce)
		return;
	probe = ntohs(header->th_dport) - LOSS_PORT;
	for (size_t i = 0; i < prober->nr && probe < LOSS_PROBES; i++)
		if (ip_address_equal(&prober->nodes[i].addr, from))
			prober->replies[i] |= 1ull << probe;
}

static bool any_probe_is_unanswered(const struct prober *prober, uint64_t probes,
				    bool include_silent)
{
	for (size_t i = 0; i < prober->nr; i++)
		if ((probes & ~prober->replies[i]) && (prober->replies[i] || include_silent))
			return true;
	return false;
}

static void await_loss_replies(struct prober *prober, uint64_t probes, bool include_silent,
			       unsigned int ms)
{
	struct pollfd fd = { .fd = prober->raw_fd, .events = POLLIN };
	uint64_t now = now_ms(), until = now + ms;

	receive_packets(prober);
	while (now < until && any_probe_is_unanswered(prober, probes, include_silent)) {
		poll(&fd, 1, until - now);
		now = now_ms();
		receive_packets(prober);
	}
}

/*
 * Returns the percentage of probes lost. Probes lost before the first reply or after the last reply
 * are ignored, because such losses indicate that the peer was paused or the link was down.
 */
static int loss_percent(uint64_t replies)
{
	int span;

	if (!replies)
		return REACH_LOSS_UNKNOWN;
	span = LOSS_PROBES - __builtin_clzll(replies) - __builtin_ctzll(replies);
	return 100 * (span - __builtin_popcountll(replies)) / LOSS_PROBES;
}

void tcp_probe_packet_loss(const struct sockaddr_storage *from, struct reach_node *nodes,
			   size_t nr, unsigned int late_ms)
{
	struct prober prober = {
		.from = from,
		.nodes = nodes,
		.nr = nr < REACH_MAX ? nr : REACH_MAX,
		.port_fds = { -1, -1 },
		.nonce = htonl(now_ms()),
		.on_packet = record_loss_probe_reply,
	};

	if (!open_raw_socket(&prober) &&
	    !attach_port_filter(&prober, LOSS_PORT, LOSS_PORT, LOSS_PROBES)) {
		for (unsigned int probe = 0; probe < LOSS_PROBES; probe++) {
			for (size_t i = 0; i < prober.nr; i++)
				send_loss_probe(&prober, i, probe);
			await_loss_replies(&prober, 1ull << probe, probe < LOSS_SILENT,
					   LOSS_WAIT_MS);
		}
		await_loss_replies(&prober, UINT64_MAX, false, late_ms);
	}
	for (size_t i = 0; i < prober.nr; i++)
		nodes[i].loss = loss_percent(prober.replies[i]);
	prober_close(&prober);
}
