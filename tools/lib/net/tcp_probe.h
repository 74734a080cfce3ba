/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Tests whether the DLM port of another node is reachable, whether or not its DLM is running. The
 * probes are raw TCP segments that only the remote kernel sees.
 */
#ifndef LIB_TCP_PROBE_H
#define LIB_TCP_PROBE_H

#include <stddef.h>
#include <sys/socket.h>
#include <linux/vcs.h>

#define REACH_PORT	21064
#define REACH_PORT_TEXT	REACH_QUOTE(REACH_PORT)
#define REACH_QUOTE(macro)	REACH_QUOTE_VALUE(macro)
#define REACH_QUOTE_VALUE(value) #value
#define REACH_MAX	VCS_GROUP_MEMBERS_MAX
#define REACH_LOSS_UNKNOWN	(-1)

struct reach_node {
	struct sockaddr_storage addr;
	bool responds;	/* set by tcp_probe_reachability(), even if the port is closed */
	int loss;	/* set by tcp_probe_packet_loss(): a percentage, or REACH_LOSS_UNKNOWN */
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
