/* SPDX-License-Identifier: GPL-2.0-only */
/* Are the ways to the DLMs of other nodes free? A set of nodes has a bit for each, by its place. */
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
	char host[NI_MAXHOST];		/* the same as text */
	enum reach reach;		/* when it was last tried */
	int loss;			/* at that time: see struct reach_node */
	bool delayed_by_loss;		/* the loss is severe, and the DLM retransmits */
	bool zero_window;		/* it is stalled because the peer does not read */
	const char *fault;		/* why; NULL: it is free, as far as the DLM has tried */
	uint64_t since_ms;		/* when it was first seen to be broken, */
	uint64_t last_ms;		/* and last */
	bool is_needed;			/* a lockspace of this node has that one as a member */
	unsigned int missed;		/* so often the way was free, and there was no connection */
	struct reset_token token;
	bool token_used;		/* since it broke */
};

/* Cluster members without a lockspace. Their packet loss shows which end of a path is at fault. */
struct witnesses {
	struct reach_node nodes[REACH_MAX];
	size_t nr;
};

/* An error, for the kernel's log as well: people look there when a mount fails, or hangs. */
__attribute__((format(printf, 1, 2)))
void log_kmsg_error(const char *fmt, ...);
/* Takes two seconds where there is no answer. @local: the place of this node. */
void links_test_connect(struct link *links, size_t nr, size_t local, uint64_t targets);
/*
 * Measure the packet loss to all peers and witnesses, and then links_test_connect() the peers that are not
 * already known to be unusable. With @thorough, a late reply is never mistaken for a lost one.
 */
void links_probe(struct link *links, size_t nr, size_t local, struct witnesses *witnesses,
		 bool thorough);
/* The path loses so many packets that TCP spends most of its time in timeouts. */
bool link_has_severe_loss(const struct link *link);
/* Why the last probe of the path has failed. */
const char *link_probe_error(const struct link *link);
/* The nodes to which a connection of the DLM is stalled, retransmits or is missing. */
uint64_t links_find_stalled(struct link *links, size_t nr, size_t local);
/*
 * Log and record the result of the last probe. A path wants its turn if it is reachable and its
 * connection is stalled or missing. @loss_delays_dlm: some node has a path with delayed_by_loss.
 */
void links_update(struct link *links, size_t nr, size_t local, bool loss_delays_dlm);
/* The peers to which the last probe has found any significant loss. */
uint64_t links_find_lossy(const struct link *links, size_t nr, size_t local);
/* The nodes that the last probe points to as the cause; this may be the local one. */
uint64_t links_find_suspects(const struct link *links, size_t nr, size_t local,
			     const struct witnesses *witnesses);
/* Has the DLM connect anew on each path whose turn has come. May take a second. */
void links_reconnect(struct link *links, size_t nr, size_t local);

#endif
