// SPDX-License-Identifier: GPL-2.0-only
#include <errno.h>
#include <netinet/icmp6.h>
#include <netinet/in.h>
#include <netinet/ip.h>
#include <netinet/ip_icmp.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>
#include "lib/clock.h"
#include "icmp.h"

#define ICMP_ATTEMPTS	4
#define ICMP_ATTEMPT_MS	250
#define DAY_MS		86400000
#define IP6_LEN		40

/* ICMP and ICMPv6 echo messages have the same header layout. */
struct icmp_packet {
	struct icmphdr header;
	uint32_t ms[3];		/* timestamps: originate, receive, transmit */
};

struct icmp_session {
	const struct conf *conf;
	struct icmp_probe *nodes;
	int fd4, fd6;
	char data[65536];
};

/* ICMP timestamps are milliseconds since midnight UTC. */
static int32_t ms_since_midnight(void)
{
	struct timespec now;

	clock_gettime(CLOCK_REALTIME, &now);
	return now.tv_sec % 86400 * 1000 + now.tv_nsec / 1000000;
}

uint16_t icmp_checksum(const void *data, size_t len)
{
	uint32_t sum = 0;
	uint16_t word;
	size_t i;

	for (i = 0; i < len; i += sizeof(word)) {
		word = 0;
		memcpy(&word, (const char *)data + i, len - i > 1 ? sizeof(word) : 1);
		sum += word;
	}
	sum = (sum & 0xffff) + (sum >> 16);
	return ~(sum + (sum >> 16));
}

/* The sequence number carries the node index @i, which the reply echoes. */
static void icmp_send(struct icmp_session *session, size_t i, uint8_t type, size_t len)
{
	const struct conf_node *node = &session->conf->nodes[i];
	struct sockaddr_in6 in6 = { .sin6_family = AF_INET6, .sin6_addr = node->addr };
	struct sockaddr_in in = { .sin_family = AF_INET };
	struct icmp_packet packet = {
		.header.type = type, .ms[0] = htonl(ms_since_midnight()),
	};

	packet.header.un.echo.id = htons(getpid());
	packet.header.un.echo.sequence = htons(i);
	memset(session->data, 0, len);
	memcpy(session->data, &packet, len < sizeof(packet) ? len : sizeof(packet));
	if (node->family == AF_INET6) {
		sendto(session->fd6, session->data, len, 0, (void *)&in6, sizeof(in6));
		return;
	}
	packet.header.checksum = icmp_checksum(session->data, len);
	memcpy(session->data, &packet.header, sizeof(packet.header));
	memcpy(&in.sin_addr, &node->addr, sizeof(in.sin_addr));
	sendto(session->fd4, session->data, len, 0, (void *)&in, sizeof(in));
}

/* Send to each node that has not replied yet. Returns false if there is none. */
static bool icmp_send_requests(struct icmp_session *session)
{
	struct icmp_probe *node = session->nodes;
	bool any = false;
	size_t i;

	for (i = 0; i < session->conf->nr_nodes; i++, node++) {
		if (!node->size || node->replied)
			continue;
		any = true;
		if (session->conf->nodes[i].family == AF_INET6) {
			icmp_send(session, i, ICMP6_ECHO_REQUEST, node->size - IP6_LEN);
			continue;
		}
		icmp_send(session, i, ICMP_TIMESTAMP, sizeof(struct icmp_packet));
		icmp_send(session, i, ICMP_ECHO, node->size - sizeof(struct iphdr));
	}
	return any;
}

/* Assumes that the remote timestamp was taken halfway through the round trip. */
static int32_t icmp_clock_offset_ms(const struct icmp_packet *packet)
{
	int32_t sent = ntohl(packet->ms[0]), remote = ntohl(packet->ms[2]);
	int32_t offset = remote - sent - (ms_since_midnight() - sent) / 2;

	/* The high bit marks a nonstandard timestamp. */
	if (remote < 0)
		return ICMP_NO_TIME;
	return offset > DAY_MS / 2 ? offset - DAY_MS :
	       offset < -DAY_MS / 2 ? offset + DAY_MS : offset;
}

static void icmp_receive(struct icmp_session *session, int fd)
{
	size_t skip = fd == session->fd4 ? sizeof(struct iphdr) : 0, i;
	struct icmp_packet packet = { 0 };
	ssize_t len = recv(fd, session->data, sizeof(session->data), MSG_DONTWAIT);

	if (len < (ssize_t)(skip + sizeof(packet.header)))
		return;
	len -= skip;
	memcpy(&packet, session->data + skip,
	       (size_t)len < sizeof(packet) ? (size_t)len : sizeof(packet));
	i = ntohs(packet.header.un.echo.sequence);
	if (packet.header.un.echo.id != htons(getpid()) ||
	    i >= session->conf->nr_nodes)
		return;
	if (packet.header.type == (skip ? ICMP_ECHOREPLY : ICMP6_ECHO_REPLY))
		session->nodes[i].replied = true;
	else if (skip && packet.header.type == ICMP_TIMESTAMPREPLY)
		session->nodes[i].clock_offset_ms = icmp_clock_offset_ms(&packet);
}

static void icmp_collect_replies(struct icmp_session *session)
{
	struct pollfd fds[] = {
		{ .fd = session->fd4, .events = POLLIN },
		{ .fd = session->fd6, .events = POLLIN },
	};
	uint64_t end = now_ms() + ICMP_ATTEMPT_MS, now;
	size_t i;

	while ((now = now_ms()) < end && poll(fds, 2, end - now) > 0)
		for (i = 0; i < 2; i++)
			if (fds[i].revents)
				icmp_receive(session, fds[i].fd);
}

static int icmp_open_sockets(struct icmp_session *session)
{
	int no_fragment = IP_PMTUDISC_DO;

	session->fd4 = socket(AF_INET, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_ICMP);
	if (session->fd4 < 0)
		return -errno;
	setsockopt(session->fd4, IPPROTO_IP, IP_MTU_DISCOVER, &no_fragment, sizeof(no_fragment));
	/* This fails harmlessly on a kernel without IPv6. */
	session->fd6 = socket(AF_INET6, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_ICMPV6);
	no_fragment = IPV6_PMTUDISC_DO;
	setsockopt(session->fd6, IPPROTO_IPV6, IPV6_MTU_DISCOVER, &no_fragment,
		   sizeof(no_fragment));
	return 0;
}

int icmp_probe_nodes(const struct conf *conf, struct icmp_probe *nodes)
{
	struct icmp_session *session = malloc(sizeof(*session));
	int attempt, err;
	size_t i;

	if (!session)
		return -ENOMEM;
	session->conf = conf;
	session->nodes = nodes;
	for (i = 0; i < conf->nr_nodes; i++) {
		nodes[i].replied = false;
		nodes[i].clock_offset_ms = ICMP_NO_TIME;
	}
	err = icmp_open_sockets(session);
	if (!err) {
		for (attempt = 0; attempt < ICMP_ATTEMPTS && icmp_send_requests(session); attempt++)
			icmp_collect_replies(session);
		close(session->fd4);
		close(session->fd6);
	}
	free(session);
	return err;
}

int icmp_find_reachable(const struct conf_node *nodes, size_t nr)
{
	const struct conf targets = { .nodes = (struct conf_node *)nodes, .nr_nodes = nr };
	struct icmp_probe replies[CONF_NODES_MAX] = { 0 };
	size_t i;
	int err;

	for (i = 0; i < nr; i++)
		replies[i].size = nodes[i].family ? ICMP_PING_BYTES : 0;
	err = icmp_probe_nodes(&targets, replies);
	for (i = 0; i < nr && !err; i++)
		if (replies[i].replied)
			return i + 1;
	return err;
}
