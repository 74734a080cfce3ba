// SPDX-License-Identifier: GPL-2.0-only
/*
 * A raw socket receives every echo reply that any host sends to the socket's address. Forged
 * replies could make a dead link appear to work. A burst of unrelated replies could fill the
 * receive buffer, so that a working link appears dead. Each ping therefore carries a random cookie,
 * and a socket filter drops the replies without that cookie before they are queued.
 */
#include <arpa/inet.h>
#include <linux/filter.h>
#include <netinet/icmp6.h>
#include <netinet/ip_icmp.h>
#include <stddef.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>
#include "failover_choice.h"
#include "failover_ping.h"

/* The send buffer is large because pings to a node that is down stay in it until ARP times out. */
#define SEND_BUFFER	(8 << 20)
/* Limit for one call of ping_receive(), so that a flood on one link cannot starve the others. */
#define RECEIVE_BUDGET	1024
/* Replies over a slow link arrive in a later round, but a slow link is better than no link. */
#define REPLY_AGE_MAX_ROUNDS	(1000 / FAILOVER_ROUND_MS)

/* An ICMP or ICMPv6 echo message. */
struct ping {
	uint8_t type, code;
	uint16_t checksum;
	uint32_t peer;		/* occupies the ICMP identifier and sequence fields */
	uint32_t cookie;	/* in network byte order */
	uint32_t round;
};

static bool attach_reply_filter(const struct ping_socket *sock, bool is_ipv4)
{
	struct sock_filter code[] = {
		BPF_STMT(BPF_LDX | BPF_B | BPF_MSH, 0),	/* X = length of the IPv4 header */
		BPF_STMT(BPF_LD | BPF_B | BPF_IND, offsetof(struct ping, type)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, is_ipv4 ? ICMP_ECHOREPLY : ICMP6_ECHO_REPLY,
			 0, 3),
		BPF_STMT(BPF_LD | BPF_W | BPF_IND, offsetof(struct ping, cookie)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, sock->cookie, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, UINT32_MAX),
		BPF_STMT(BPF_RET | BPF_K, 0),
	};
	struct sock_fprog program = { sizeof(code) / sizeof(*code), code };

	/* An IPv6 socket receives no IP header. */
	if (!is_ipv4)
		code[0] = (struct sock_filter)BPF_STMT(BPF_LDX | BPF_IMM, 0);
	return !setsockopt(sock->fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof(program));
}

void ping_socket_open(struct ping_socket *sock, const struct link_addr *local)
{
	struct sockaddr_storage from = link_addr_to_sockaddr(local);
	bool is_ipv4 = local->family == AF_INET;
	int size = SEND_BUFFER;

	sock->fd = socket(local->family, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK,
			  is_ipv4 ? IPPROTO_ICMP : IPPROTO_ICMPV6);
	sock->is_open = sock->fd >= 0;
	if (!sock->is_open)
		return;
	setsockopt(sock->fd, SOL_SOCKET, SO_SNDBUFFORCE, &size, sizeof(size));
	if (getrandom(&sock->cookie, sizeof(sock->cookie), GRND_INSECURE) < 0 ||
	    !attach_reply_filter(sock, is_ipv4) ||
	    bind(sock->fd, (struct sockaddr *)&from, sizeof(from)))
		ping_socket_close(sock);
}

void ping_socket_close(struct ping_socket *sock)
{
	if (sock->is_open)
		close(sock->fd);
	sock->is_open = false;
}

static uint16_t ping_checksum(const struct ping *ping)
{
	uint16_t words[sizeof(*ping) / 2];
	uint32_t sum = 0;

	memcpy(words, ping, sizeof(words));
	for (size_t i = 0; i < sizeof(*ping) / 2; i++)
		sum += words[i];
	sum = (sum & 0xffff) + (sum >> 16);
	return ~(sum + (sum >> 16));
}

void ping_send(const struct ping_socket *sock, const struct link_addr *to, uint32_t peer,
	       uint32_t round)
{
	struct sockaddr_storage addr = link_addr_to_sockaddr(to);
	struct ping ping = {
		.type = ICMP6_ECHO_REQUEST,
		.peer = peer,
		.cookie = htonl(sock->cookie),
		.round = round,
	};

	/* For IPv6, the kernel computes the checksum. */
	if (to->family == AF_INET) {
		ping.type = ICMP_ECHO;
		ping.checksum = ping_checksum(&ping);
	}
	if (sock->is_open)
		sendto(sock->fd, &ping, sizeof(ping), 0, (struct sockaddr *)&addr, sizeof(addr));
}

uint64_t ping_receive(const struct ping_socket *sock, uint32_t round)
{
	uint64_t peers = 0;
	uint8_t packet[128];
	struct ping ping;
	ssize_t len;

	for (int budget = RECEIVE_BUDGET; budget && sock->is_open; budget--) {
		len = recv(sock->fd, packet, sizeof(packet), 0);
		if (len < 0)
			break;
		if ((size_t)len < sizeof(ping))
			continue;
		/* An IPv4 packet begins with its IP header. */
		memcpy(&ping, packet + len - sizeof(ping), sizeof(ping));
		if (round - ping.round <= REPLY_AGE_MAX_ROUNDS && ping.peer < 64)
			peers |= UINT64_C(1) << ping.peer;
	}
	return peers;
}
