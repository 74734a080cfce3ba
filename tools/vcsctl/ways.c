// SPDX-License-Identifier: GPL-2.0-only
#include <netinet/icmp6.h>
#include <netinet/ip_icmp.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "lib/clock.h"
#include "icmp.h"
#include "raw.h"
#include "ways.h"

/* Tags for the two pings of the DLM port probe, in the ICMP identifier and sequence fields. */
#define ASKS		0x7663733f	/* "vcs?" */
#define SENT		0x76637321	/* "vcs!" */
#define ICMP_ID_AT	4
#define TCP_FLAGS_AT	10		/* of the 32-bit word that ends with the flags */
#define AGAIN_MS	400
#define PAUSE_MS	20		/* rate limit, in case of a flood */

static void on_cluster(const struct vcs_message *message, void *arg)
{
	struct ways *ways = arg;

	ways->local = vcs_message_u32(message, VCS_A_LOCAL_NODE);
}

/* Skip suspect members, whose problem is not limited to this port. */
static void on_member(const struct vcs_message *message, void *arg)
{
	struct sockaddr_storage addr = vcs_message_address(message, VCS_A_ADDRESS);
	uint32_t nodeid = vcs_message_u32(message, VCS_A_NODEID);
	struct ways *ways = arg;

	if (nodeid == ways->local) {
		ways->from = addr;
	} else if (addr.ss_family && ways->nr < REACH_MAX &&
		   vcs_message_u32(message, VCS_A_NODE_STATE) == VCS_NODE_MEMBER) {
		ways->nodeids[ways->nr] = nodeid;
		ways->nodes[ways->nr++].addr = addr;
	}
}

bool ways_find(struct ways *ways, struct vcs_client *client, const char *cluster)
{
	memset(ways, 0, sizeof(*ways));
	vcs_client_begin(client, VCS_CMD_GET_CLUSTER);
	vcs_client_put_string(client, VCS_A_CLUSTER, cluster);
	if (vcs_client_call(client, on_cluster, ways))
		return false;
	vcs_client_begin(client, VCS_CMD_GET_NODE);
	vcs_client_put_string(client, VCS_A_CLUSTER, cluster);
	return !vcs_client_dump(client, on_member, ways) && ways->nr;
}

static int open_pings(int family, uint32_t word)
{
	return raw_open(family, family == AF_INET6 ? (int)IPPROTO_ICMPV6 : IPPROTO_ICMP, ICMP_ID_AT,
			UINT32_MAX, word);
}

static uint8_t echo_type(const struct sockaddr_storage *addr)
{
	return addr->ss_family == AF_INET6 ? ICMP6_ECHO_REQUEST : ICMP_ECHO;
}

/* Returns false if no packet is queued, or if it is an echo reply rather than a request. */
static bool read_ping(int fd, struct sockaddr_storage *from)
{
	union raw_header header;

	return raw_read(fd, from, &header) && header.bytes[0] == echo_type(from);
}

static void ping(const struct ways *ways, size_t i, uint32_t word)
{
	const struct sockaddr_storage *to = &ways->nodes[i].addr;
	struct icmphdr header = { .type = echo_type(to), .un.gateway = htonl(word) };
	int fd = open_pings(to->ss_family, 0);

	header.checksum = icmp_checksum(&header, sizeof(header));
	/* Send from the address by which the peer knows this node. */
	if (!bind(fd, (const struct sockaddr *)&ways->from, sizeof(ways->from)))
		sendto(fd, &header, sizeof(header), 0, (const struct sockaddr *)to, sizeof(*to));
	close(fd);
}

static void note(struct ways *ways, const struct sockaddr_storage *from, enum way_back back)
{
	size_t i;

	for (i = 0; i < ways->nr; i++)
		if (ip_address_equal(&ways->nodes[i].addr, from) && ways->back[i] < back)
			ways->back[i] = back;
}

/* Returns false if every inbound direction is already known to be open. */
static bool ask(const struct ways *ways)
{
	bool any = false;
	size_t i;

	for (i = 0; i < ways->nr; i++) {
		if (ways->back[i] == WAY_OPEN)
			continue;
		ping(ways, i, ASKS);
		any = true;
	}
	return any;
}

static void listen_for(struct ways *ways, int tcp, int pings)
{
	struct pollfd fds[] = {
		{ .fd = tcp, .events = POLLIN },
		{ .fd = pings, .events = POLLIN },
	};
	uint64_t end = now_ms() + AGAIN_MS, now;
	struct sockaddr_storage from;
	union raw_header header;

	while ((now = now_ms()) < end && poll(fds, 2, end - now) > 0) {
		if (read_ping(pings, &from))
			note(ways, &from, WAY_CLOSED);
		if (raw_read(tcp, &from, &header) && header.to_port == htons(REACH_PORT))
			note(ways, &from, WAY_OPEN);
	}
}

void ways_try_back(struct ways *ways, unsigned int ms)
{
	int family = ways->from.ss_family, pings = open_pings(family, SENT);
	int tcp = raw_open(family, IPPROTO_TCP, TCP_FLAGS_AT, TH_SYN | TH_ACK, TH_SYN);

	for (; tcp >= 0 && ms >= AGAIN_MS && ask(ways); ms -= AGAIN_MS)
		listen_for(ways, tcp, pings);
	close(pings);
	close(tcp);
}

/* Respond only to members. */
static void answer(int fd, const char *cluster)
{
	struct sockaddr_storage from;
	struct vcs_client *client;
	struct ways ways;
	size_t i;

	if (!read_ping(fd, &from) || vcs_client_open(&client, NULL))
		return;
	ways_find(&ways, client, cluster);
	vcs_client_close(client);
	for (i = 0; i < ways.nr; i++)
		if (ip_address_equal(&ways.nodes[i].addr, &from) &&
		    !reach_probe(&ways.from, &ways.nodes[i], 1, 1))
			ping(&ways, i, SENT);
}

static void *serve(void *cluster)
{
	struct pollfd fds[] = {
		{ .fd = open_pings(AF_INET, ASKS), .events = POLLIN },
		{ .fd = open_pings(AF_INET6, ASKS), .events = POLLIN },
	};

	for (;;) {
		poll(fds, 2, -1);
		answer(fds[0].fd, cluster);
		answer(fds[1].fd, cluster);
		poll(NULL, 0, PAUSE_MS);
	}
	return NULL;
}

/* If the thread cannot start, "vcsctl check" on other nodes reports the direction as untested. */
void ways_serve(const char *cluster)
{
	static char name[VCS_NAME_MAX + 1];
	pthread_t thread;

	snprintf(name, sizeof(name), "%s", cluster);
	if (!pthread_create(&thread, NULL, serve, name))
		pthread_detach(thread);
}
