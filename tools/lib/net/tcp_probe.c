// SPDX-License-Identifier: GPL-2.0-only
/* Probes the DLM port of other nodes with raw TCP packets: reachability and packet loss. */
#include <errno.h>
#include <linux/filter.h>
#include <netinet/in.h>
#include <netinet/ip.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdint.h>
#include <string.h>
#include <sys/param.h>
#include "lib/sys/cleanup.h"
#include "lib/sys/clock.h"
#include "address.h"
#include "tcp_probe.h"

#define RETRY_MIN_MS		50	/* initial retransmission interval, doubled each time */
#define RETRY_MAX_MS		400	/* maximum retransmission interval */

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

struct prober {
	const struct sockaddr_storage *from;
	struct reach_node *nodes;
	size_t nr;
	int raw_fd;
	uint32_t nonce;			/* identifies loss probes and their replies */
	uint64_t replies[REACH_MAX];	/* bitmap of the loss probes that each node replied to */
	void (*on_packet)(struct prober *prober, size_t node, const struct tcphdr *header);
};

/* Returns a pointer to the port, which is at the same offset for IPv4 and IPv6. */
static uint16_t *sockaddr_port_ptr(struct sockaddr_storage *addr)
{
	return &((struct sockaddr_in *)addr)->sin_port;
}

bool ip_address_equal(const struct sockaddr_storage *a, const struct sockaddr_storage *b)
{
	struct link_addr first = link_addr_from_sockaddr(a), second = link_addr_from_sockaddr(b);

	return link_addr_equal(&first, &second);
}

/* Sending */

static uint32_t checksum_add(const void *data, size_t len, uint32_t sum)
{
	const uint16_t *word = data;

	for (; len; len -= sizeof(*word))
		sum += *word++;
	return sum;
}

/* Returns the IPv4 TCP checksum of a segment without data. For IPv6, the kernel computes it. */
static uint16_t tcp_checksum(const struct prober *prober, const struct sockaddr_storage *to,
			     const struct tcphdr *header)
{
	const struct sockaddr_in *from4 = (const void *)prober->from;
	const struct sockaddr_in *to4 = (const void *)to;
	uint32_t sum = htons(IPPROTO_TCP) + htons(sizeof(*header));

	sum = checksum_add(&from4->sin_addr, sizeof(from4->sin_addr), sum);
	sum = checksum_add(&to4->sin_addr, sizeof(to4->sin_addr), sum);
	sum = checksum_add(header, sizeof(*header), sum);
	sum = (sum & 0xffff) + (sum >> 16);
	return ~(sum + (sum >> 16));
}

/* Errors are ignored, because the callers retransmit or count the segment as lost. */
static void send_segment(const struct prober *prober, size_t i, struct tcphdr header)
{
	struct sockaddr_storage to = prober->nodes[i].addr;

	header.th_dport = htons(REACH_PORT);
	header.th_off = sizeof(header) / 4;
	header.th_win = UINT16_MAX;
	/* A raw IPv6 socket interprets a nonzero port as a protocol number. */
	*sockaddr_port_ptr(&to) = 0;
	if (to.ss_family == AF_INET)
		header.th_sum = tcp_checksum(prober, &to, &header);
	sendto(prober->raw_fd, &header, sizeof(header), MSG_DONTWAIT, (struct sockaddr *)&to,
	       sizeof(to));
}

/* Receiving */

static void receive_packets(struct prober *prober)
{
	union {
		struct iphdr ip;
		struct tcphdr tcp;
		unsigned char bytes[256];
	} packet;
	struct sockaddr_storage from = {};

	/* Limit the number of packets read, so that a flood cannot delay the probe's timeout. */
	for (int budget = 4096; budget; budget--) {
		ssize_t len = recvfrom(prober->raw_fd, &packet, sizeof(packet), MSG_DONTWAIT,
				       (struct sockaddr *)&from, &(socklen_t){ sizeof(from) });

		if (len <= 0)
			break;

		size_t skip = from.ss_family == AF_INET ? packet.ip.ihl * 4 : 0;

		for (size_t i = 0; i < prober->nr && (size_t)len >= skip + sizeof(packet.tcp); i++)
			if (ip_address_equal(&prober->nodes[i].addr, &from))
				prober->on_packet(prober, i, (void *)(packet.bytes + skip));
	}
}

/* Socket setup */

/* Filters the socket to @count local ports, which start at @first. */
static bool attach_port_filter(const struct prober *prober, uint16_t first, uint16_t count)
{
	struct sock_filter code[] = {
		BPF_STMT(BPF_LDX | BPF_B | BPF_MSH, 0),	/* X = length of the IPv4 header */
		BPF_STMT(BPF_LD | BPF_H | BPF_IND, 2),	/* A = destination port */
		BPF_JUMP(BPF_JMP | BPF_JGE | BPF_K, first, 0, 1),
		BPF_JUMP(BPF_JMP | BPF_JGE | BPF_K, first + count, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, 0),
		BPF_STMT(BPF_RET | BPF_K, UINT32_MAX),
	};
	struct sock_fprog program = { sizeof(code) / sizeof(*code), code };

	if (prober->from->ss_family == AF_INET6)
		code[0] = (struct sock_filter)BPF_STMT(BPF_LDX | BPF_IMM, 0);
	return !setsockopt(prober->raw_fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof(program));
}

/* Returns a socket that is bound to the address of @from, or -1. */
static int open_bound_socket(const struct sockaddr_storage *from, int type)
{
	autoclose int fd = socket(from->ss_family, type | SOCK_CLOEXEC, IPPROTO_TCP);
	struct sockaddr_storage addr = *from;
	int at = offsetof(struct tcphdr, th_sum);

	*sockaddr_port_ptr(&addr) = 0;
	if (fd < 0 || bind(fd, (struct sockaddr *)&addr, sizeof(addr)) ||
	    (type == SOCK_RAW && addr.ss_family == AF_INET6 &&
	     setsockopt(fd, IPPROTO_IPV6, IPV6_CHECKSUM, &at, sizeof(at))))
		return -1;
	return take_fd(fd);
}

/* Reachability */

static void record_syn_reply(struct prober *prober, size_t node, const struct tcphdr *header)
{
	if (header->th_sport == htons(REACH_PORT) && (header->th_flags & TH_ACK) &&
	    (header->th_flags & (TH_SYN | TH_RST)))
		prober->nodes[node].responds = true;
}

static bool all_nodes_respond(const struct prober *prober)
{
	for (size_t i = 0; i < prober->nr; i++)
		if (!prober->nodes[i].responds)
			return false;
	return true;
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
	} while (now < until && !all_nodes_respond(prober));
}

int tcp_probe_reachability(const struct sockaddr_storage *from, struct reach_node *nodes,
			   size_t nr, unsigned int ms)
{
	autoclose int raw_fd = open_bound_socket(from, SOCK_RAW);
	/* This socket only reserves the source port of the SYNs. */
	autoclose int port_fd = raw_fd < 0 ? -1 : open_bound_socket(from, SOCK_STREAM);
	struct prober prober = {
		from, nodes, MIN(nr, REACH_MAX), raw_fd, .on_packet = record_syn_reply,
	};
	struct sockaddr_storage source;

	for (size_t i = 0; i < prober.nr; i++)
		nodes[i].responds = ip_address_equal(&nodes[i].addr, from);
	if (port_fd < 0 ||
	    getsockname(port_fd, (struct sockaddr *)&source, &(socklen_t){ sizeof(source) }) ||
	    !attach_port_filter(&prober, ntohs(*sockaddr_port_ptr(&source)), 1))
		return -errno;
	/*
	 * Subtract each poll timeout from @ms instead of measuring the elapsed time, so that
	 * scheduling delays do not reduce the number of probes.
	 */
	for (unsigned int wait = RETRY_MIN_MS; ms && !all_nodes_respond(&prober);
	     wait = MIN(2 * wait, RETRY_MAX_MS)) {
		for (size_t i = 0; i < prober.nr; i++)
			if (!nodes[i].responds)
				send_segment(&prober, i, (struct tcphdr){
					.th_sport = *sockaddr_port_ptr(&source),
					.th_seq = (uint32_t)now_ms(),
					.th_flags = TH_SYN,
				});
		await_syn_replies(&prober, MIN(wait, ms));
		ms -= MIN(wait, ms);
	}
	return 0;
}

/* Packet loss */

static void record_loss_probe_reply(struct prober *prober, size_t node, const struct tcphdr *header)
{
	unsigned int probe = ntohs(header->th_dport) - LOSS_PORT;

	if ((header->th_flags & TH_RST) && header->th_seq == prober->nonce && probe < LOSS_PROBES)
		prober->replies[node] |= 1ull << probe;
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
	autoclose int raw_fd = open_bound_socket(from, SOCK_RAW);
	struct prober prober = {
		from, nodes, MIN(nr, REACH_MAX), raw_fd,
		.nonce = htonl(now_ms()), .on_packet = record_loss_probe_reply,
	};

	if (raw_fd >= 0 && attach_port_filter(&prober, LOSS_PORT, LOSS_PROBES)) {
		for (unsigned int probe = 0; probe < LOSS_PROBES; probe++) {
			for (size_t i = 0; i < prober.nr; i++)
				send_segment(&prober, i, (struct tcphdr){
					.th_sport = htons(LOSS_PORT + probe),
					.th_ack = prober.nonce,
					.th_flags = TH_ACK,
				});
			await_loss_replies(&prober, 1ull << probe, probe < LOSS_SILENT,
					   LOSS_WAIT_MS);
		}
		await_loss_replies(&prober, UINT64_MAX, false, late_ms);
	}
	for (size_t i = 0; i < prober.nr; i++)
		nodes[i].loss = loss_percent(prober.replies[i]);
}
