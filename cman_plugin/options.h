/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The join options of the cman provider:
 *
 *	nodeid=N		ID of the local node; required
 *	peers=P[+P...]		the nodelist, where P is ID@ADDRESS[/ADDRESS...][:PORT][*VOTES],
 *				with one address for each link and IPv6 addresses in brackets.
 *				Must be the same on all nodes, except that a node with one link
 *				may omit itself and then has one vote. Required unless the join
 *				includes a nodelist.
 *	port=N			UDP port of the nodes whose entry in peers= has no port
 *	bind=ADDRESS		listen only on this address, which must be of the peers' family
 *	profile=P		timing profile: real, virtual or fast
 *	heartbeat=MS		heartbeat interval; overrides the profile
 *	dead_threshold=COUNT	missed heartbeats until a node is suspect; overrides the profile
 *	two_node=0|1		either of two nodes can continue alone after fencing the other
 *	tie_breaker=0|1		in an even split, the half with the lowest voting ID is quorate
 *	wait_for_all=0|1	form a cluster only with all nodes; implied by two_node
 *	join_wait=SECONDS	how long a majority waits for other nodes before forming a cluster
 *	fence_delay=MS		how long the node with the higher ID waits in a two_node fence race
 *	stall_timeout=MS	a node has failed if it runs no processes for this long
 *	reboot_fences=0|1	assume that the storage drops the queued I/O of a rebooted host
 *	witness=0|1		this node only votes, and refuses all listeners except observers
 *	auth=key|none		packet authentication; none must be selected explicitly
 */
#ifndef _CMAN_OPTIONS_H
#define _CMAN_OPTIONS_H

#include <linux/in.h>
#include <linux/in6.h>
#include <linux/types.h>

#include "proto/types.h"

/*
 * The default UDP port. It is unassigned, and does not collide with corosync (5404 to 5412) or the
 * DLM (21064), which may run on the same hosts.
 */
#define CMAN_PORT_DEFAULT	5440

union cman_addr {
	struct sockaddr sa;
	struct sockaddr_in in;
	struct sockaddr_in6 in6;
};

struct cman_peer_option {
	/* The node's address on each link. The local node has no addresses if peers= omits it. */
	union cman_addr addr[VCS_LINKS_MAX];
	u32 nodeid;
	u32 votes;
};

struct cman_join_opts {
	u32 nodeid;
	u32 port;		/* local UDP port */
	u32 heartbeat_ms;
	u32 dead_threshold;
	u32 fence_delay_ms;
	u32 stall_ms;
	u32 two_node;
	u32 tie_breaker;
	u32 wait_for_all;
	u32 join_wait;	/* in seconds */
	u32 reboot_fences;
	u32 witness;
	bool no_auth;
	/* The serialized nodelist that was stored on disk, or NULL if none was given. */
	const u8 *blob;
	u32 blob_len;
	u32 nr_peers;
	struct cman_peer_option peers[CMAN_NODES_MAX];	/* sorted by nodeid */
	/* The address to listen on. If sa_family is 0, listen on all addresses. */
	union cman_addr bind;
};

int cman_join_opts_parse(struct cman_join_opts *opts, const struct vcs_join_args *args,
			 char *reason, size_t reason_len);

#endif /* _CMAN_OPTIONS_H */
