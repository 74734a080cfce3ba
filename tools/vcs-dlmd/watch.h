/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Monitoring of the links from the local DLM to its peers. Functions take an array of @nr links, in
 * which @local is the index of the local node. Sets of nodes have one bit for each index.
 */
#ifndef DLMD_WATCH_H
#define DLMD_WATCH_H

#include <netdb.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include "lib/tcp_probe.h"
#include "turn.h"

struct link {
	uint64_t incarnation;
	uint32_t nodeid;
	struct sockaddr_storage addr;
	char host[NI_MAXHOST];		/* @addr as text */
	enum reach reach;		/* result of the last connection test */
	int loss;			/* packet loss at the last probe, in percent */
	bool delayed_by_loss;		/* the loss is severe, and the DLM retransmits */
	bool zero_window;		/* stalled because the peer does not read */
	const char *fault;		/* why the link is broken, or NULL */
	uint64_t since_ms;		/* when the fault was first seen */
	uint64_t last_ms;		/* when the fault was last seen */
	bool is_needed;			/* the peer is a member of a local lockspace */
	unsigned int missed;		/* checks that found the peer reachable but unconnected */
	struct reset_token token;
	bool token_used;		/* since the link broke */
};

/* Cluster members without a lockspace. Their packet loss shows which end of a link is at fault. */
struct witnesses {
	struct reach_node nodes[REACH_MAX];
	size_t nr;
};

/* Log an error to the kernel log too, where administrators look when a mount fails or hangs. */
__attribute__((format(printf, 1, 2)))
void log_kmsg_error(const char *fmt, ...);
/* Try to connect to @targets. Takes two seconds if a peer does not respond. */
void links_test_connect(struct link *links, size_t nr, size_t local, uint64_t targets);
/*
 * Measure the packet loss to all peers and witnesses, and then test the connection to the peers
 * that are not already known to be unusable. With @thorough, a late reply never counts as lost.
 */
void links_probe(struct link *links, size_t nr, size_t local, struct witnesses *witnesses,
		 bool thorough);
/* Return true if the link loses so many packets that TCP spends most of its time in timeouts. */
bool link_has_severe_loss(const struct link *link);
/* Describe why the last probe of the link failed. */
const char *link_probe_error(const struct link *link);
/* Return the peers to which a DLM connection is stalled, retransmitting or missing. */
uint64_t links_find_stalled(struct link *links, size_t nr, size_t local);
/*
 * Log and record the result of the last probe. Request the reset token for a reachable peer whose
 * connection is stalled or missing. @loss_delays_dlm is true if any node reports delayed_by_loss.
 */
void links_update(struct link *links, size_t nr, size_t local, bool loss_delays_dlm);
/* Return the peers to which the last probe found significant loss. */
uint64_t links_find_lossy(const struct link *links, size_t nr, size_t local);
/* Return the nodes that the last probe points to as the cause, possibly the local node. */
uint64_t links_find_suspects(const struct link *links, size_t nr, size_t local,
			     const struct witnesses *witnesses);
/* Make the DLM reconnect on each link whose token was granted. May take a second. */
void links_reconnect(struct link *links, size_t nr, size_t local);

#endif
