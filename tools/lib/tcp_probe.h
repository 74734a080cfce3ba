/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Tests whether the DLM port of another node is reachable. Only a SYN is sent, because the remote
 * DLM would mistake an established connection for a connection from this node's DLM. The remote
 * kernel replies with a SYN-ACK, the local kernel sends a reset, and neither DLM notices.
 */
#ifndef LIB_TCP_PROBE_H
#define LIB_TCP_PROBE_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/socket.h>
#include <linux/vcs.h>

#define REACH_PORT	21064
#define REACH_MAX	VCS_GROUP_MEMBERS_MAX
#define REACH_LOSS_UNKNOWN	(-1)

enum reach {
	REACH_NONE,
	REACH_SMALL,	/* only small packets get through */
	REACH_ALL,
};

struct reach_node {
	struct sockaddr_storage addr;
	/* Set by tcp_probe_reachability(): */
	enum reach reach;
	bool refused;		/* the node sent a RST, so its port is closed */
	/* Set by tcp_probe_packet_loss(): */
	int loss;		/* percentage of probes lost, or REACH_LOSS_UNKNOWN */
};

/* Compares two addresses, ignoring their ports. */
bool ip_address_equal(const struct sockaddr_storage *a, const struct sockaddr_storage *b);
/*
 * Probes @nodes for up to @ms from the local DLM address @from. A node whose address equals @from
 * is reported as reachable. Returns 0 or a negative errno, such as -EADDRNOTAVAIL if @from is not
 * local.
 */
int tcp_probe_reachability(const struct sockaddr_storage *from, struct reach_node *nodes,
			   size_t nr, unsigned int ms);
/*
 * Measure the packet loss to each node, whether or not its DLM listens. The call takes 64 round
 * trips if no packet is lost, and otherwise up to 0.3 s plus @late_ms, the time allowed for late
 * replies. The loss is unknown if there is no reply at all, or if the probes cannot be sent.
 */
void tcp_probe_packet_loss(const struct sockaddr_storage *from, struct reach_node *nodes,
			   size_t nr, unsigned int late_ms);

#endif
