/* SPDX-License-Identifier: GPL-2.0-only */
/* Network probes on raw sockets. All of them require root. */
#ifndef VCSCTL_PROBE_H
#define VCSCTL_PROBE_H

#include <libvcs.h>
#include <stdbool.h>
#include <stddef.h>
#include "lib/net/tcp_probe.h"
#include "vcsctl/config/conf.h"

#define ICMP_NO_TIME	INT32_MAX
#define ICMP_PING_BYTES	100	/* ping size that fits any MTU */

struct icmp_probe {
	/* The size of the ping, including headers. If it is 0, the node is not pinged. */
	int size;
	bool replied;
	unsigned int ifindex;		/* interface on which an IPv4 reply arrived; 0 for IPv6 */
	int32_t clock_offset_ms;	/* remote clock minus local clock, or ICMP_NO_TIME */
};

/*
 * Ping all nodes of @conf concurrently. @nodes has one entry for each of conf->nodes. Takes one
 * second if any node does not reply. Returns 0 or a negative errno, such as -EPERM without root.
 */
int icmp_probe_nodes(const struct conf *conf, struct icmp_probe *nodes);
/*
 * Ping each of @nodes that has an address. Returns the 1-based index of the first listed node that
 * replied, 0 if no node replied, or a negative errno.
 */
int icmp_find_reachable(const struct conf_node *nodes, size_t nr);
/* Ping @addr with @size bytes, including headers, unfragmented. An error counts as no reply. */
struct icmp_probe icmp_probe_address(const struct link_addr *addr, int size);

/*
 * Listen for incoming heartbeats for one second. A heartbeat shows that a running cluster has this
 * host in its nodelist. If a heartbeat arrives, stores the sender's address in @address and returns
 * true.
 */
bool detect_incoming_cluster_heartbeat(char *address, size_t len);

/*
 * A tagged ping is an ICMP echo request whose identifier and sequence number hold a 32-bit tag.
 * Such a ping carries a small message between nodes without needing a port to be opened in the
 * firewall.
 */

#define TAGGED_PING_PAYLOAD_MAX	128
#define RESPONDER_PAUSE_MS	20	/* pause after each request, to limit the reply rate */

/* Open a nonblocking socket that receives pings with @tag and @len payload bytes, or return -1. */
int tagged_ping_open(int family, uint32_t tag, size_t len);
/* Read one packet. Returns false unless it is a ping with @tag and at least @len payload bytes. */
bool tagged_ping_read(int fd, struct sockaddr_storage *from, uint32_t tag, void *payload,
		      size_t len);
/* Send a ping from @from, the address by which peers know this node. Errors are ignored. */
void tagged_ping_send(const struct sockaddr_storage *from, const struct sockaddr_storage *to,
		      uint32_t tag, const void *payload, size_t len);

/*
 * Two-way test of the DLM port between this node and each other member. Testing the local firewall
 * requires an inbound packet, so each peer is asked to send a TCP SYN:
 *
 *	vcsctl check				vcsctl cluster up --foreground, on the peer
 *	     ---- ping: PING_REQUEST ---------->
 *	     <--- TCP SYN ----------------------	see lib/net/tcp_probe.h
 *	     <--- ping: PING_SYN_SENT ----------
 *
 * These packets can be forged, so the result is informational only.
 */

enum inbound_state {
	INBOUND_UNTESTED,
	INBOUND_BLOCKED,
	INBOUND_OPEN,
};

struct dlm_probe {
	uint32_t local;
	struct sockaddr_storage local_addr;
	size_t nr;			/* number of peers */
	uint32_t nodeids[REACH_MAX];
	struct reach_node nodes[REACH_MAX];
	enum inbound_state inbound[REACH_MAX];
};

/* Fill in @probe with the other members that are not suspect. Returns false if there are none. */
bool dlm_probe_init(struct dlm_probe *probe, struct vcs_client *client, const char *cluster);
/* Test whether each peer can reach the local DLM port, within @ms. Sets @probe->inbound. */
void dlm_probe_test_inbound(struct dlm_probe *probe, unsigned int ms);
/* Start a thread that responds to the probes of other members. */
void dlm_probe_start_responder(const char *cluster);

#endif
