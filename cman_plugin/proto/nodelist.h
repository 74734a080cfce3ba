/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The table of nodes: which nodes a cluster has, and their votes. Everybody else asks here.
 *
 * The index of a node in the table is its bit in each set, and its place in each array
 * that has something for every node. T4: a node keeps its index for ever, also when it is gone.
 *
 * A person writes table 0. Each change then takes two steps (change.h):
 *
 *	table 0, plain  -->  table 1, joint: 0 and 2 at once  -->  table 2, plain
 */
#ifndef _CMAN_NODES_H
#define _CMAN_NODES_H

#include "cursor.h"
#include "set.h"

#define CMAN_NO_INDEX	CMAN_NODES_MAX	/* the index of a node that is not in the table */
#define CMAN_VOTES_MAX	1000		/* of one node */
#define CMAN_DELAY_MAX_MS 60000
/* bytes; an image adds format and checksum */
#define CMAN_NODELIST_MAX	(VCS_NODELIST_BLOB_MAX - 16)

/* An address; IPv4 as ::ffff:a.b.c.d. */
struct cman_endpoint {
	u8 ip[16];
	u16 port;
};

enum cman_node_state {
	CMAN_NODE_ACTIVE,
	/* T3: has no vote and is not let in, but is fenced like any other */
	CMAN_NODE_REMOVED,
	CMAN_NODE_TOMBSTONE,	/* only its index is left */
};

/*
 * T3: tells a node that is gone of its removal. The key that this node has may be given up long
 * before it runs again, so the shell makes the proof beforehand, and the table keeps it.
 */
struct cman_removal_notice {
	u64 version;		/* of a table in which the node is removed; 0: there is no notice */
	u64 proof;
};

struct cman_node {
	u32 nodeid;
	u32 votes;
	u32 old_votes;		/* in a joint table, else 0 */
	u8 state;
	u8 old_state;		/* in a joint table, else 0 */
	struct cman_endpoint addr;
	struct cman_removal_notice notice;	/* if it is gone, or was added again since */
};

/**
 * struct cman_nodelist - a table; all zero is an empty one
 * @version: counts the steps since table 0; a joint table has an odd one
 * @origin: the digest of the table 0 that this one descends from; 0 in table 0 itself
 * @two_node: two nodes, and one vote is enough after a fence. Table 0 has that as an option
 * @forced: a person made it without a majority
 * @nr_keys: 0: the key of the join holds; 1: @keys[0]; 2: @keys[1] is accepted, too
 * @user_data_len: of @user_data
 * @fence_delay_ms: with @two_node, as a trial has measured it; 0: the option holds
 * @nr: how many nodes there are, and were
 * @node: table 0 is sorted by nodeid; later nodes come at the end
 * @keys: of the cluster; the shell's business
 * @user_data: user space's messages to each node; it drops them when all have stored them
 */
struct cman_nodelist {
	u64 version;
	u64 origin;
	bool two_node;
	bool forced;
	u8 nr_keys;
	u16 user_data_len;
	u32 fence_delay_ms;
	u32 nr;
	struct cman_node node[CMAN_NODES_MAX];
	u8 keys[2][VCS_KEY_LEN];
	u8 user_data[VCS_USER_DATA_MAX];
};

static inline bool cman_is_joint(const struct cman_nodelist *nodes)
{
	return nodes->version & 1;
}

/* For table 0. False: the table is full. cman_nodelist_check() finds every other mistake. */
bool cman_nodelist_add(struct cman_nodelist *nodes, u32 nodeid, u32 votes);
/* NULL: the table is usable. Else what is wrong, as "option: why". */
const char *cman_nodelist_check(const struct cman_nodelist *nodes);
const char *cman_two_node_check(const struct cman_nodelist *nodes);
/* @seed: what else nodes must agree on. For table 0 the module keeps its earlier digest. */
u64 cman_nodelist_digest(const struct cman_nodelist *nodes, u64 seed);
/* Any table but table 0. False: the bytes are no usable table. */
void cman_nodelist_encode(struct cman_writer *w, const struct cman_nodelist *nodes);
bool cman_nodelist_decode(struct cman_reader *r, struct cman_nodelist *nodes);

/* CMAN_NO_INDEX: the table has no such node, and never had. */
u32 cman_index(const struct cman_nodelist *nodes, u32 nodeid);
/* Was it a node once? */
bool cman_is_tombstone(const struct cman_nodelist *nodes, u32 nodeid);
/* The nodes that are not gone. */
cman_set cman_configured_nodes(const struct cman_nodelist *nodes);
/* The nodes that may become members. A joint table lets in whom the one before it did. */
cman_set cman_eligible_nodes(const struct cman_nodelist *nodes);
/* T4: has each node of @nodes the same index in @next? */
bool cman_preserves_indexes(const struct cman_nodelist *next, const struct cman_nodelist *nodes);
/* The index in @set, which is not empty, that has the lowest nodeid. */
u32 cman_lowest_nodeid(const struct cman_nodelist *nodes, cman_set set);

u32 cman_votes(const struct cman_nodelist *nodes, cman_set set);
/* More than half of the votes of @set. */
u32 cman_majority(const struct cman_nodelist *nodes, cman_set set);
/* Has @set @need votes? T1: in a joint table it needs a majority of the votes before, too. */
bool cman_has_votes(const struct cman_nodelist *nodes, cman_set set, u32 need);

/* As cman_for_each(), the lowest nodeid first. */
#define cman_for_each_by_nodeid(index, nodes, set)				\
	for (cman_set index##_left = (set);					\
	     index##_left && (index = cman_lowest_nodeid(nodes, index##_left), true); \
	     index##_left &= ~cman_bit(index))

#endif /* _CMAN_NODES_H */
