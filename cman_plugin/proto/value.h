/* SPDX-License-Identifier: GPL-2.0-only */
/* The values that Paxos decides, and their canonical encoding. */
#ifndef _CMAN_PROTO_VALUE_H
#define _CMAN_PROTO_VALUE_H

#include "types.h"

/* Maximum encoded size of a view of @nr nodes and @gone tombstones, excluding the nodelist. */
#define CMAN_VIEW_MAX(nr, gone)	(36 + (nr) * (64 + 16) + (gone) * 37)

/* The first byte of a Paxos value gives its type: a view, or a batch of agreed messages. */
#define CMAN_VALUE_VIEW		1
#define CMAN_VALUE_BATCH	2

/*
 * struct cman_entry - the replicated state of one member
 * @msg_seq: sequence number of the member's last decided agreed message
 * @nonce: nonce of the member's join challenge (safety.rst, P5); 0 if it was in the first view
 */
struct cman_entry {
	u32 nodeid;
	u32 flags;		/* VCS_MEMBER_* */
	u64 incarnation;
	u64 joined_generation;
	u64 msg_seq;
	u64 nonce;
	u64 load_id;
	u8 machine_id[VCS_MACHINE_ID_LEN];
};

/* The last incarnation of a node that is no longer a member. */
struct cman_former_member {
	u32 nodeid;
	bool clean;		/* the incarnation left cleanly and needs no fence */
	u64 incarnation;
	u64 load_id;
	u8 machine_id[VCS_MACHINE_ID_LEN];
};

/*
 * struct cman_state - the complete replicated state, as decided in a view
 * @uuid: the cluster UUID
 * @generation: number of this view
 * @members: sorted by node ID
 * @departed: members of the previous view that were removed
 * @fenced: non-members that were fenced before this view; none of their departed incarnations can
 *          do I/O
 * @former: former members, sorted by node ID
 * @nodes: the nodelist. Version 0 is not encoded, because each node has it in its configuration.
 */
struct cman_state {
	struct vcs_uuid uuid;
	u64 generation;
	cman_set fenced;
	u32 nr_members;
	u32 nr_departed;
	u32 nr_former;
	struct cman_entry members[CMAN_NODES_MAX];
	struct vcs_departed departed[CMAN_NODES_MAX];
	struct cman_former_member former[CMAN_NODES_MAX];
	struct cman_nodelist nodes;
};

size_t cman_view_encode(const struct cman_state *state, u8 *buf, size_t max);
enum cman_drop cman_view_decode(struct cman_state *state, const u8 *buf, size_t len);

struct cman_agreed_msg {
	u32 nodeid;		/* the sender */
	u64 seq;
	const u8 *data;
	size_t len;
};

/*
 * To build a batch, call cman_batch_start() and then cman_batch_add() for each message. If the
 * message does not fit, cman_batch_add() returns false and leaves the batch unchanged.
 */
size_t cman_batch_start(u8 *buf);
bool cman_batch_add(u8 *buf, size_t *len, size_t max, const struct cman_agreed_msg *amsg);
/* Validate a batch that was built with at most @max, before iterating with cman_batch_next(). */
enum cman_drop cman_batch_check(const u8 *buf, size_t len, size_t max);
bool cman_batch_next(const u8 *buf, size_t len, size_t *pos, struct cman_agreed_msg *amsg);

#endif /* _CMAN_PROTO_VALUE_H */
