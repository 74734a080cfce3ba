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

#define ROUNDS		4
#define ROUND_MS	250
#define DAY_MS		86400000
#define IP6_LEN		40

/* ICMP and ICMPv6 echo messages have the same header layout. */
struct packet {
	struct icmphdr header;
	uint32_t ms[3];		/* timestamps: originate, receive, transmit */
};

struct asking {
	const struct conf *conf;
	struct icmp_node *nodes;
	int fd4, fd6;
	char data[65536];
};

/* ICMP timestamps are milliseconds since midnight UTC. */
static int32_t time_ms(void)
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
static void send_to(struct asking *asking, size_t i, uint8_t type, size_t len)
{
	const struct conf_node *node = &asking->conf->nodes[i];
	struct sockaddr_in6 in6 = { .sin6_family = AF_INET6, .sin6_addr = node->addr };
	struct sockaddr_in in = { .sin_family = AF_INET };
	struct packet packet = {
		.header.type = type, .ms[0] = htonl(time_ms()),
	};

	packet.header.un.echo.id = htons(getpid());
	packet.header.un.echo.sequence = htons(i);
	memset(asking->data, 0, len);
	memcpy(asking->data, &packet, len < sizeof(packet) ? len : sizeof(packet));
	if (node->family == AF_INET6) {
		sendto(asking->fd6, asking->data, len, 0, (void *)&in6, sizeof(in6));
		return;
	}
	packet.header.checksum = icmp_checksum(asking->data, len);
	memcpy(asking->data, &packet.header, sizeof(packet.header));
	memcpy(&in.sin_addr, &node->addr, sizeof(in.sin_addr));
	sendto(asking->fd4, asking->data, len, 0, (void *)&in, sizeof(in));
}

/* Send to each node that has not replied yet. Returns false if there is none. */
static bool ask_again(struct asking *asking)
{
	struct icmp_node *node = asking->nodes;
	bool any = false;
	size_t i;

	for (i = 0; i < asking->conf->nr_nodes; i++, node++) {
		if (!node->size || node->answers)
			continue;
		any = true;
		if (asking->conf->nodes[i].family == AF_INET6) {
			send_to(asking, i, ICMP6_ECHO_REQUEST, node->size - IP6_LEN);
			continue;
		}
		send_to(asking, i, ICMP_TIMESTAMP, sizeof(struct packet));
		send_to(asking, i, ICMP_ECHO, node->size - sizeof(struct iphdr));
	}
	return any;
}

/* Assumes that the remote timestamp was taken halfway through the round trip. */
static int32_t ahead_ms(const struct packet *packet)
{
	int32_t sent = ntohl(packet->ms[0]), there = ntohl(packet->ms[2]);
	int32_t ahead = there - sent - (time_ms() - sent) / 2;

	/* The high bit marks a nonstandard timestamp. */
	if (there < 0)
		return ICMP_NO_TIME;
	return ahead > DAY_MS / 2 ? ahead - DAY_MS :
	       ahead < -DAY_MS / 2 ? ahead + DAY_MS : ahead;
}

static void receive(struct asking *asking, int fd)
{
	size_t skip = fd == asking->fd4 ? sizeof(struct iphdr) : 0, i;
	struct packet packet = { 0 };
	ssize_t len = recv(fd, asking->data, sizeof(asking->data), MSG_DONTWAIT);

	if (len < (ssize_t)(skip + sizeof(packet.header)))
		return;
	len -= skip;
	memcpy(&packet, asking->data + skip,
	       (size_t)len < sizeof(packet) ? (size_t)len : sizeof(packet));
	i = ntohs(packet.header.un.echo.sequence);
	if (packet.header.un.echo.id != htons(getpid()) ||
	    i >= asking->conf->nr_nodes)
		return;
	if (packet.header.type == (skip ? ICMP_ECHOREPLY : ICMP6_ECHO_REPLY))
		asking->nodes[i].answers = true;
	else if (skip && packet.header.type == ICMP_TIMESTAMPREPLY)
		asking->nodes[i].ahead_ms = ahead_ms(&packet);
}

static void await(struct asking *asking)
{
	struct pollfd fds[] = {
		{ .fd = asking->fd4, .events = POLLIN },
		{ .fd = asking->fd6, .events = POLLIN },
	};
	uint64_t end = now_ms() + ROUND_MS, now;
	size_t i;

	while ((now = now_ms()) < end && poll(fds, 2, end - now) > 0)
		for (i = 0; i < 2; i++)
			if (fds[i].revents)
				receive(asking, fds[i].fd);
}

static int open_sockets(struct asking *asking)
{
	int whole = IP_PMTUDISC_DO;

	asking->fd4 = socket(AF_INET, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_ICMP);
	if (asking->fd4 < 0)
		return -errno;
	setsockopt(asking->fd4, IPPROTO_IP, IP_MTU_DISCOVER, &whole, sizeof(whole));
	/* This fails harmlessly on a kernel without IPv6. */
	asking->fd6 = socket(AF_INET6, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_ICMPV6);
	whole = IPV6_PMTUDISC_DO;
	setsockopt(asking->fd6, IPPROTO_IPV6, IPV6_MTU_DISCOVER, &whole, sizeof(whole));
	return 0;
}

int icmp_ask(const struct conf *conf, struct icmp_node *nodes)
{
	struct asking *asking = malloc(sizeof(*asking));
	int round, err;
	size_t i;

	if (!asking)
		return -ENOMEM;
	asking->conf = conf;
	asking->nodes = nodes;
	for (i = 0; i < conf->nr_nodes; i++) {
		nodes[i].answers = false;
		nodes[i].ahead_ms = ICMP_NO_TIME;
	}
	err = open_sockets(asking);
	if (!err) {
		for (round = 0; round < ROUNDS && ask_again(asking); round++)
			await(asking);
		close(asking->fd4);
		close(asking->fd6);
	}
	free(asking);
	return err;
}

int icmp_find_reachable(const struct conf_node *nodes, size_t nr)
{
	const struct conf targets = { .nodes = (struct conf_node *)nodes, .nr_nodes = nr };
	struct icmp_node replies[CONF_NODES_MAX] = { 0 };
	size_t i;
	int err;

	for (i = 0; i < nr; i++)
		replies[i].size = nodes[i].family ? ICMP_PING_BYTES : 0;
	err = icmp_ask(&targets, replies);
	for (i = 0; i < nr && !err; i++)
		if (replies[i].answers)
			return i + 1;
	return err;
}
