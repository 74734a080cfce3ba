// SPDX-License-Identifier: GPL-2.0-only
/* Both sides of the test of the DLM port. */
#include <netinet/tcp.h>
#include <string.h>
#include "lib/net/icmp.h"
#include "lib/sys/cleanup.h"
#include "lib/sys/clock.h"
#include "dlm_probe.h"

#define PING_SYN_SENT		0x76637321	/* "vcs!" */
#define TCP_FLAGS_OFFSET	10	/* of the 32-bit word that ends with the flags */
#define RETRY_MS		400

static void dlm_probe_parse_local_nodeid(const struct vcs_message *message, void *arg)
{
	struct dlm_probe *probe = arg;

	probe->local = vcs_message_u32(message, VCS_A_LOCAL_NODE);
}

/* Record a member's address. Skip suspect members, which are probably not reachable at all. */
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
	if (vcs_client_call(client, dlm_probe_parse_local_nodeid, probe))
		return false;
	vcs_client_begin(client, VCS_CMD_GET_NODE);
	vcs_client_put_string(client, VCS_A_CLUSTER, cluster);
	return !vcs_client_dump(client, dlm_probe_parse_member, probe) && probe->nr;
}

static void record_inbound(struct dlm_probe *probe, const struct sockaddr_storage *from,
			   enum inbound_state state)
{
	for (size_t i = 0; i < probe->nr; i++)
		if (ip_address_equal(&probe->nodes[i].addr, from) && probe->inbound[i] < state)
			probe->inbound[i] = state;
}

static bool dlm_probe_syn_is_missing(const struct dlm_probe *probe)
{
	for (size_t i = 0; i < probe->nr; i++)
		if (probe->inbound[i] != INBOUND_OPEN)
			return true;
	return false;
}

void dlm_probe_test_inbound(struct dlm_probe *probe, unsigned int ms)
{
	int family = probe->local_addr.ss_family;
	struct sockaddr_storage from;
	struct port_header ports;
	autoclose int pings = tagged_ping_open(family, PING_SYN_SENT, 0);
	autoclose int tcp = raw_socket_open(family, IPPROTO_TCP, TCP_FLAGS_OFFSET, TH_SYN | TH_ACK,
					    TH_SYN, sizeof(ports));

	for (; tcp >= 0 && ms >= RETRY_MS; ms -= RETRY_MS) {
		for (size_t i = 0; i < probe->nr; i++)
			if (probe->inbound[i] != INBOUND_OPEN)
				tagged_ping_send(&probe->local_addr, &probe->nodes[i].addr,
						 PING_DLM_REQUEST, NULL, 0);
		uint64_t end = now_ms() + RETRY_MS;

		while (dlm_probe_syn_is_missing(probe) && poll_pair_until(tcp, pings, end)) {
			if (tagged_ping_read(pings, &from, PING_SYN_SENT, NULL, 0))
				record_inbound(probe, &from, INBOUND_BLOCKED);
			if (raw_socket_read(tcp, &from, &ports, sizeof(ports)) &&
			    ports.to == htons(REACH_PORT))
				record_inbound(probe, &from, INBOUND_OPEN);
		}
	}
}

void dlm_probe_respond(struct vcs_client *client, const char *cluster,
		       const struct sockaddr_storage *from)
{
	struct dlm_probe probe;

	dlm_probe_init(&probe, client, cluster);
	for (struct reach_node *peer = probe.nodes; peer < probe.nodes + probe.nr; peer++)
		if (ip_address_equal(&peer->addr, from) &&
		    !tcp_probe_reachability(&probe.local_addr, peer, 1, 1))
			tagged_ping_send(&probe.local_addr, &peer->addr, PING_SYN_SENT, NULL, 0);
}
