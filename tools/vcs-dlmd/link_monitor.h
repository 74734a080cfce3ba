/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Monitoring of the links from the local DLM to its peers. Functions take an array of @nr links, in
 * which @local is the index of the local node. Sets of nodes have one bit for each index.
 */
#ifndef DLMD_LINK_MONITOR_H
#define DLMD_LINK_MONITOR_H

#include <netdb.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include "lib/tcp_probe.h"

/*
 * Each link has a reset token, and only the node that holds the token may reset the link's
 * connections. If both nodes reset at once, each DLM connects twice, and Linux 6.1 may lose
 * messages and hang.
 *
 * A node requests the token by setting a bit in health_report.claims, and releases the token by
 * clearing the bit. Both nodes receive the reports in the same order. The first requester gets the
 * token, and its peer waits.
 */
#define TOKEN_HOLD_MS	2000	/* time for the DLMs to reconnect and retransmit */

struct reset_token {
	enum { TOKEN_NONE, TOKEN_REQUESTED, TOKEN_GRANTED, TOKEN_USED } state;
	uint64_t used_ms;
};

static inline void link_token_request(struct reset_token *token)
{
	if (token->state == TOKEN_NONE)
		token->state = TOKEN_REQUESTED;
}

/* Return true if the local node has requested or holds the reset token. */
static inline bool link_token_is_claimed(const struct reset_token *token, uint64_t now_ms)
{
	if (token->state == TOKEN_USED)
		return now_ms - token->used_ms < TOKEN_HOLD_MS;
	return token->state != TOKEN_NONE;
}

/*
 * Update the token after a health report. @own is true if this node claims the token, and @other is
 * true if the peer claims it.
 */
static inline void link_token_update(struct reset_token *token, bool own, bool other)
{
	if (token->state == TOKEN_REQUESTED && own && !other)
		token->state = TOKEN_GRANTED;
	else if (token->state == TOKEN_USED && !own)
		token->state = TOKEN_NONE;
}

/* Give up the link's reset token, unless it has been used. Call when a recovery starts. */
static inline void link_token_release_if_unused(struct reset_token *token)
{
	if (token->state != TOKEN_USED)
		token->state = TOKEN_NONE;
}

/* Use the token if it has been granted. Returns true if the caller may now reset connections. */
static inline bool link_token_try_use(struct reset_token *token, uint64_t now_ms)
{
	if (token->state != TOKEN_GRANTED)
		return false;
	*token = (struct reset_token){ TOKEN_USED, now_ms };
	return true;
}

struct link {
	uint64_t incarnation;
	uint32_t nodeid;
	struct sockaddr_storage addr;
	char host[NI_MAXHOST];		/* @addr as text */
	enum reach reach;		/* result of the last connection test */
	int loss;			/* packet loss at the last probe, in percent */
	bool delayed_by_loss;		/* severe packet loss is delaying the DLM's traffic */
	bool zero_window;		/* the peer's DLM has stopped reading from a connection */
	const char *fault;		/* why the link is broken, or NULL */
	bool fault_is_current;		/* @fault was still present at the last check */
	uint64_t since_ms;		/* when the fault was first seen */
	uint64_t last_ms;		/* when the fault was last seen */
	bool is_needed;			/* the peer is a member of a local lockspace */
	/* The DLM still has the address of the peer's previous incarnation, so skip this link. */
	bool addr_is_stale;
	unsigned int missed;		/* consecutive checks that found no connection */
	struct reset_token token;
	bool token_used;		/* a connection reset was tried for the current fault */
};

/*
 * Reference nodes are cluster members that are in no lockspace, and so do not run the DLM. The
 * packet loss to these nodes shows which end of a link is causing that link's packet loss.
 */
struct reference_nodes {
	struct reach_node nodes[REACH_MAX];
	size_t nr;
};

/* Test TCP connectivity to the peers in @targets. Takes two seconds if a peer does not respond. */
void links_test_tcp_connect(struct link *links, size_t nr, size_t local, uint64_t targets);
/*
 * Measure the packet loss to all peers and reference nodes. Then test TCP connectivity to each peer
 * that has no severe loss.
 *
 * @thorough: if true, wait long enough that late replies do not count as lost.
 */
void links_probe(struct link *links, size_t nr, size_t local, struct reference_nodes *ref_nodes,
		 bool thorough);
/* Return true if the link loses so many packets that TCP spends most of its time in timeouts. */
bool link_has_severe_loss(const struct link *link);
/* Describe why the last probe of the link failed. */
const char *link_describe_probe_error(const struct link *link);
/* Return the peers to which a DLM connection is stalled, retransmitting or missing. */
uint64_t links_find_stalled(struct link *links, size_t nr);
/*
 * Log and record the result of the last probe. Request the reset token for a reachable peer whose
 * connection is stalled or missing.
 *
 * @loss_delays_dlm: true if severe packet loss is delaying the DLM on at least one node.
 */
void links_update_fault_state(struct link *links, size_t nr, size_t local, bool loss_delays_dlm);
/* Return how long the link's fault has lasted, or 0 if the last check found no fault. */
uint64_t link_fault_duration_ms(const struct link *link);
/* Return the peers whose link had significant packet loss in the last probe. */
uint64_t links_find_lossy(const struct link *links, size_t nr, size_t local);
/*
 * Return the nodes that probably cause the link faults, judging by the last probe. The result may
 * include the local node.
 */
uint64_t links_find_suspect_nodes(const struct link *links, size_t nr, size_t local,
				  const struct reference_nodes *ref_nodes);
/* Make the DLM reconnect on each link whose reset token this node holds. May take a second. */
void links_reconnect(struct link *links, size_t nr, size_t local);

#endif
