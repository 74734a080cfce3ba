/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Does the kernel's DLM of another node hear this one, and answer? A connection would be taken for
 * that of the DLM here. So only its first packet is sent: the kernel there answers it, this one
 * refuses the answer, and the DLM hears of neither.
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
	REACH_SMALL,	/* but packets of full size get lost on the way */
	REACH_ALL,
};

struct reach_node {
	struct sockaddr_storage addr;
	/* Set by reach_probe(): */
	enum reach reach;
	bool refused;		/* with REACH_NONE: its kernel answers that nobody listens */
	/* Set by reach_measure_loss(): */
	int loss;		/* percent of round trips, or REACH_LOSS_UNKNOWN */
};

/* Whatever the ports are. */
bool ip_address_equal(const struct sockaddr_storage *a,
		      const struct sockaddr_storage *b);
/*
 * @from: the address that the DLM of this node uses; it counts as reached. @ms: after so long a
 * node without an answer is not reached. Returns 0, or a negative errno: it is not known, as
 * -EADDRNOTAVAIL if this machine does not have that address.
 */
int reach_probe(const struct sockaddr_storage *from, struct reach_node *nodes,
		size_t nr, unsigned int ms);
/*
 * Measure the packet loss to each node, whether or not its DLM listens. This takes 64 round trips
 * if nothing is lost, and otherwise up to 0.3 s plus @late_ms, the time allowed for late replies.
 * The loss is unknown if there is no reply at all, or if the probes cannot be sent.
 */
void reach_measure_loss(const struct sockaddr_storage *from, struct reach_node *nodes,
			size_t nr, unsigned int late_ms);

#endif
