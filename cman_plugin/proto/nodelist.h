/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The nodelist: the nodes of a cluster and their votes.
 *
 * A node's index in the nodelist also identifies the node in every cman_set and per-node array. The
 * index never changes; a deleted node leaves a tombstone in its place (safety.rst, T4).
 *
 * The administrator writes version 0. Each reconfiguration takes two steps (see reconfig.c):
 *
 *	version 0  -->  version 1 (joint: both 0 and 2)  -->  version 2
 */
#ifndef _CMAN_PROTO_NODELIST_H
#define _CMAN_PROTO_NODELIST_H

#include "cursor.h"
#include "set.h"

#define CMAN_NO_INDEX	CMAN_NODES_MAX	/* index of a node that is not in the nodelist */
#define CMAN_VOTES_MAX	1000		/* maximum votes of one node */
#define CMAN_DELAY_MAX_MS 60000
/* Maximum size of an encoded nodelist, leaving space for the blob's format tag and checksum. */
#define CMAN_NODELIST_MAX	(VCS_NODELIST_BLOB_MAX - 16)

/* IPv4 addresses are stored in mapped form (::ffff:a.b.c.d). */
struct cman_endpoint {
	u8 ip[16];
	u16 port;
};

enum cman_node_state {
	CMAN_NODE_ACTIVE,
	/* the node cannot vote or join, but can still be fenced (safety.rst, T3) */
	CMAN_NODE_REMOVED,
	/* The node was deleted. Its entry remains only so that the index is not reused. */
	CMAN_NODE_TOMBSTONE,
};

/* What the nodelist records about a witness. The state never goes back (safety.rst, T7). */
enum cman_witness_state {
	CMAN_WITNESS_NONE,
	/* The node may join only as a witness, but an earlier incarnation may still be writing. */
	CMAN_WITNESS_BOUND,
	/* The node will never write again. */
	CMAN_WITNESS_PROVEN,
};

/*
 * A removal notice informs a node of its deletion from the nodelist (safety.rst, T3). @proof is the
 * MAC that authenticates the notice. The cluster key may change before the deleted node runs again,
 * so the MAC is computed at deletion and kept in the nodelist.
 */
struct cman_removal_notice {
	/* The nodelist version that removed the node, or 0 if there is no notice. */
	u64 version;
	u64 proof;
};

struct cman_node {
	u32 nodeid;
	u32 votes;
	/* The node's votes before the current change. This is 0 unless the nodelist is joint. */
	u32 old_votes;
	/*
	 * The node's votes before quorum was forced. Valid only while some node is @outdated. If
	 * this is 0 for all nodes, the votes are unknown, because quorum was forced more than once.
	 */
	u32 base_votes;
	u8 state;
	/* The node's state before the current change. This is 0 unless the nodelist is joint. */
	u8 old_state;
	u8 witness;	/* enum cman_witness_state */
	/*
	 * The node was missing when quorum was forced, and may still use the earlier nodelist
	 * (safety.rst, T5).
	 */
	bool outdated;
	/*
	 * The node's address on each link. All links use the same port. Port 0 marks an unused
	 * link.
	 */
	struct cman_endpoint addr[VCS_LINKS_MAX];
	/*
	 * The notice is created when the node is deleted, and is kept if the node is added again.
	 */
	struct cman_removal_notice notice;
};

/**
 * struct cman_nodelist - the cluster configuration; empty when zeroed
 * @version: the config_version; odd for a joint configuration
 * @origin: digest of the initial nodelist (version 0) that this one derives from; 0 in version 0
 * @base_version: while any node is outdated, the version of the base nodelist, which is the last
 *	one without outdated nodes; otherwise 0
 * @two_node: true if a node may continue alone after fencing its peer. Version 0 uses the join
 *            option.
 * @forced: true if the administrator installed this nodelist without a majority's agreement
 * @nr_keys: 0: use the key given at join; 1: use @keys[0]; 2: also accept @keys[1]
 * @user_data_len: length of @user_data
 * @fence_delay_ms: with @two_node, the fence delay measured by a fence test; 0 to use the option
 * @failure_timeout_ms: if nonzero, overrides the failure detection time of the join options
 * @nr: number of entries in @node, including tombstones
 * @node: the entries, sorted by node ID in version 0; nodes added later are appended
 * @keys: cluster keys; opaque to the protocol
 * @user_data: opaque to the protocol; user space clears it once all nodes have stored the data
 */
struct cman_nodelist {
	u64 version;
	u64 origin;
	u64 base_version;
	bool two_node;
	bool forced;
	u8 nr_keys;
	u16 user_data_len;
	u32 fence_delay_ms;
	u32 failure_timeout_ms;
	u32 nr;
	struct cman_node node[CMAN_NODES_MAX];
	u8 keys[2][VCS_KEY_LEN];
	u8 user_data[VCS_USER_DATA_MAX];
};

static inline bool cman_is_joint_config(const struct cman_nodelist *nodes)
{
	return nodes->version & 1;
}

/* Add a node to an initial nodelist, without validation. Return false if the nodelist is full. */
bool cman_nodelist_add(struct cman_nodelist *nodes, u32 nodeid, u32 votes);
/* Return NULL if the nodelist is valid, otherwise an error in the form "option: problem". */
const char *cman_nodelist_check(const struct cman_nodelist *nodes);
const char *cman_validate_two_node(const struct cman_nodelist *nodes);
/* Return true if any two links have the same address and port. Tombstones are ignored. */
bool cman_nodelist_has_duplicate_addr(const struct cman_nodelist *nodes);
/*
 * Return a digest of @nodes and @seed. For nodelist version 0, the kernel module uses
 * initial_nodelist_digest() instead.
 */
u64 cman_nodelist_digest(const struct cman_nodelist *nodes, u64 seed);
/* Return the digest of the nodelist that completes the change described by @joint. */
u64 cman_final_nodelist_digest(const struct cman_nodelist *joint);

/*
 * Encode or decode a nodelist. The initial nodelist (version 0) is never encoded. Decoding returns
 * false on invalid input.
 */
void cman_nodelist_encode(struct cman_writer *w, const struct cman_nodelist *nodes);
bool cman_nodelist_decode(struct cman_reader *r, struct cman_nodelist *nodes);

/* Return the index of @nodeid, even if its entry is a tombstone, or CMAN_NO_INDEX if not found. */
u32 cman_node_index(const struct cman_nodelist *nodes, u32 nodeid);
bool cman_nodeid_is_deleted(const struct cman_nodelist *nodes, u32 nodeid);
/* Return all nodes except tombstones. */
cman_set cman_configured_nodes(const struct cman_nodelist *nodes);
/* Return the nodes that may become members. In a joint nodelist, the old node states apply. */
cman_set cman_nodes_eligible_to_join(const struct cman_nodelist *nodes);
/* True if every node in @nodes has the same index in @next (safety.rst, T4). */
bool cman_nodelist_preserves_indexes(const struct cman_nodelist *next,
				     const struct cman_nodelist *nodes);
/* Return the index of the node with the lowest ID in @set, which must not be empty. */
u32 cman_index_of_lowest_nodeid(const struct cman_nodelist *nodes, cman_set set);

/* Return the witnesses that have reached @state. */
cman_set cman_nodelist_witnesses(const struct cman_nodelist *nodes, enum cman_witness_state state);

cman_set cman_nodes_with_outdated_nodelist(const struct cman_nodelist *nodes);
/*
 * Return the version that the nodelist had before quorum was forced. If no node has
 * cman_node.outdated set, return @nodes->version.
 */
u64 cman_version_before_forced_quorum(const struct cman_nodelist *nodes);
/*
 * Return true if @set might have a majority under the nodelist that applied before quorum was
 * forced. Call only while some node in @nodes has @outdated set, because the votes of that earlier
 * nodelist are not kept otherwise.
 */
bool cman_had_majority_before_forced_quorum(const struct cman_nodelist *nodes, cman_set set);
u32 cman_sum_votes(const struct cman_nodelist *nodes, cman_set set);
/*
 * Return the ID of the tie-breaker node: the lowest ID that has a vote, if the total of the votes
 * is even and above two. Otherwise, return 0.
 */
u32 cman_tie_breaker(const struct cman_nodelist *nodes);
/*
 * Return true if @set has more than half of the votes. In a joint nodelist, @set needs a majority
 * of both the old and the new votes, and each count has its own tie-breaker node (safety.rst, T1).
 * @tie_breaker: if true, exactly half of the votes is enough when @set includes the tie-breaker
 *               node
 *
 * Any two majorities intersect, even if only one was counted with @tie_breaker (safety.rst, P2).
 */
bool cman_has_majority(const struct cman_nodelist *nodes, cman_set set, bool tie_breaker);

/* Like cman_for_each(), but in order of node ID. */
#define cman_for_each_by_nodeid(index, nodes, set)						\
	for (cman_set index##_left = (set);							\
	     index##_left && (index = cman_index_of_lowest_nodeid(nodes, index##_left), true);	\
	     index##_left &= ~cman_bit(index))

#endif /* _CMAN_PROTO_NODELIST_H */
