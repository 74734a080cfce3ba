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
#define PING_REQUEST		0x7663733f	/* "vcs?" */
#define PING_SYN_SENT		0x76637321	/* "vcs!" */
#define ICMP_ID_OFFSET		4
#define TCP_FLAGS_OFFSET	10	/* of the 32-bit word that ends with the flags */
#define DLM_PROBE_RETRY_MS	400
#define RESPONDER_PAUSE_MS	20	/* rate limit, in case of a flood */

static void dlm_probe_parse_cluster(const struct vcs_message *message, void *arg)
{
	struct dlm_probe *probe = arg;

	probe->local = vcs_message_u32(message, VCS_A_LOCAL_NODE);
}

/* Skip suspect members, whose problem is not limited to this port. */
static void dlm_probe_parse_member(const struct vcs_message *message, void *arg)
{
	struct sockaddr_storage addr = vcs_message_address(message, VCS_A_ADDRESS);
	uint32_t nodeid = vcs_message_u32(message, VCS_A_NODEID);
	struct dlm_probe *probe = arg;

	if (nodeid == probe->local) {
		probe->local_addr = addr;
	} else if (addr.ss_family && probe->nr < REACH_MAX &&
		   vcs_message_u32(message, VCS_A_NODE_STATE) == VCS_NODE_MEMBER) {
		probe->nodeids[probe->nr] = nodeid;
		probe->nodes[probe->nr++].addr = addr;
	}
}

bool dlm_probe_init(struct dlm_probe *probe, struct vcs_client *client, const char *cluster)
{
	memset(probe, 0, sizeof(*probe));
	vcs_client_begin(client, VCS_CMD_GET_CLUSTER);
	vcs_client_put_string(client, VCS_A_CLUSTER, cluster);
	if (vcs_client_call(client, dlm_probe_parse_cluster, probe))
		return false;
	vcs_client_begin(client, VCS_CMD_GET_NODE);
	vcs_client_put_string(client, VCS_A_CLUSTER, cluster);
	return !vcs_client_dump(client, dlm_probe_parse_member, probe) && probe->nr;
}

static int tagged_ping_open(int family, uint32_t tag)
{
	return raw_open(family, family == AF_INET6 ? (int)IPPROTO_ICMPV6 : IPPROTO_ICMP,
			ICMP_ID_OFFSET, UINT32_MAX, tag);
}

static uint8_t echo_type(const struct sockaddr_storage *addr)
{
	return addr->ss_family == AF_INET6 ? ICMP6_ECHO_REQUEST : ICMP_ECHO;
}

/* Returns false if no packet is queued, or if it is an echo reply rather than a request. */
static bool tagged_ping_read(int fd, struct sockaddr_storage *from)
{
	union raw_header header;

	return raw_read(fd, from, &header) && header.bytes[0] == echo_type(from);
}

static void tagged_ping_send(const struct dlm_probe *probe, size_t i, uint32_t tag)
{
	const struct sockaddr_storage *to = &probe->nodes[i].addr;
	struct icmphdr header = { .type = echo_type(to), .un.gateway = htonl(tag) };
	int fd = tagged_ping_open(to->ss_family, 0);

	header.checksum = icmp_checksum(&header, sizeof(header));
	/* Send from the address by which the peer knows this node. */
	if (!bind(fd, (const struct sockaddr *)&probe->local_addr, sizeof(probe->local_addr)))
		sendto(fd, &header, sizeof(header), 0, (const struct sockaddr *)to, sizeof(*to));
	close(fd);
}

static void dlm_probe_record(struct dlm_probe *probe, const struct sockaddr_storage *from,
			     enum inbound_state state)
{
	size_t i;

	for (i = 0; i < probe->nr; i++)
		if (ip_address_equal(&probe->nodes[i].addr, from) && probe->inbound[i] < state)
			probe->inbound[i] = state;
}

/* Returns false if every inbound direction is already known to be open. */
static bool dlm_probe_send_requests(const struct dlm_probe *probe)
{
	bool any = false;
	size_t i;

	for (i = 0; i < probe->nr; i++) {
		if (probe->inbound[i] == INBOUND_OPEN)
			continue;
		tagged_ping_send(probe, i, PING_REQUEST);
		any = true;
	}
	return any;
}

static void dlm_probe_collect(struct dlm_probe *probe, int tcp, int pings)
{
	struct pollfd fds[] = {
		{ .fd = tcp, .events = POLLIN },
		{ .fd = pings, .events = POLLIN },
	};
	uint64_t end = now_ms() + DLM_PROBE_RETRY_MS, now;
	struct sockaddr_storage from;
	union raw_header header;

	while ((now = now_ms()) < end && poll(fds, 2, end - now) > 0) {
		if (tagged_ping_read(pings, &from))
			dlm_probe_record(probe, &from, INBOUND_BLOCKED);
		if (raw_read(tcp, &from, &header) && header.to_port == htons(REACH_PORT))
			dlm_probe_record(probe, &from, INBOUND_OPEN);
	}
}

void dlm_probe_inbound(struct dlm_probe *probe, unsigned int ms)
{
	int family = probe->local_addr.ss_family, pings = tagged_ping_open(family, PING_SYN_SENT);
	int tcp = raw_open(family, IPPROTO_TCP, TCP_FLAGS_OFFSET, TH_SYN | TH_ACK, TH_SYN);

	for (; tcp >= 0 && ms >= DLM_PROBE_RETRY_MS && dlm_probe_send_requests(probe);
	     ms -= DLM_PROBE_RETRY_MS)
		dlm_probe_collect(probe, tcp, pings);
	close(pings);
	close(tcp);
}

/* Respond only to members. */
static void responder_handle_request(int fd, const char *cluster)
{
	struct sockaddr_storage from;
	struct vcs_client *client;
	struct dlm_probe probe;
	size_t i;

	if (!tagged_ping_read(fd, &from) || vcs_client_open(&client, NULL))
		return;
	dlm_probe_init(&probe, client, cluster);
	vcs_client_close(client);
	for (i = 0; i < probe.nr; i++)
		if (ip_address_equal(&probe.nodes[i].addr, &from) &&
		    !reach_probe(&probe.local_addr, &probe.nodes[i], 1, 1))
			tagged_ping_send(&probe, i, PING_SYN_SENT);
}

static void *responder_thread(void *cluster)
{
	struct pollfd fds[] = {
		{ .fd = tagged_ping_open(AF_INET, PING_REQUEST), .events = POLLIN },
		{ .fd = tagged_ping_open(AF_INET6, PING_REQUEST), .events = POLLIN },
	};

	for (;;) {
		poll(fds, 2, -1);
		responder_handle_request(fds[0].fd, cluster);
		responder_handle_request(fds[1].fd, cluster);
		poll(NULL, 0, RESPONDER_PAUSE_MS);
	}
	return NULL;
}

/* If the thread cannot start, "vcsctl check" on other nodes reports the direction as untested. */
void dlm_probe_start_responder(const char *cluster)
{
	static char name[VCS_NAME_MAX + 1];
	pthread_t thread;

	snprintf(name, sizeof(name), "%s", cluster);
	if (!pthread_create(&thread, NULL, responder_thread, name))
		pthread_detach(thread);
}
