/* SPDX-License-Identifier: GPL-2.0-only */
/* What is decided, as bytes and as structs. The same state gives the same bytes. */
#ifndef _CMAN_VALUE_H
#define _CMAN_VALUE_H

#include "types.h"

/* A view without its table. A node may depart and join in one view; one that is gone is known. */
#define CMAN_VIEW_MAX(nr, gone)	(36 + (nr) * (64 + 16) + (gone) * 37)

/* A decision is a view or a batch of records. */
#define CMAN_VALUE_VIEW		1
#define CMAN_VALUE_BATCH	2

/*
 * struct cman_entry - a member, with what every coordinator must know of it
 * @msg_seq: its last record that was decided
 * @nonce: the challenge it answered; it takes this view as its first only if
 *	   that was the last one it answered; 0 at formation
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

/* The last incarnation of a node that was a member and is not. */
struct cman_former_member {
	u32 nodeid;
	bool clean;		/* it left by itself: harmless */
	u64 incarnation;
	u64 load_id;
	u8 machine_id[VCS_MACHINE_ID_LEN];
};

/*
 * struct cman_state - what a VIEW decision fixes: the whole replicated state
 * @uuid: in all of its views
 * @generation: of this view
 * @members: sorted by nodeid
 * @departed: since the view before
 * @fenced: set of indexes, no member in it: fenced before this view, so that no
 *	    incarnation of theirs that departed by now can do I/O
 * @former: sorted by nodeid; never a member
 * @nodes: the table; only its number if that is 0, as in an earlier release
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

size_t cman_state_encode(const struct cman_state *state, u8 *buf, size_t max);
enum cman_drop cman_state_decode(struct cman_state *state, const u8 *buf,
				 size_t len);

struct cman_agreed_msg {
	u32 nodeid;		/* whose */
	u64 seq;
	const u8 *data;
	size_t len;
};

/*
 * A batch: cman_batch_start(), then cman_batch_add() until it answers false
 * (no room below @max), which leaves the batch as it was.
 */
size_t cman_batch_start(u8 *buf);
bool cman_batch_add(u8 *buf, size_t *len, size_t max,
		    const struct cman_agreed_msg *amsg);
/* The whole batch is well formed: NONE. Then walk it with next(). */
enum cman_drop cman_batch_check(const u8 *buf, size_t len);
bool cman_batch_next(const u8 *buf, size_t len, size_t *pos,
		     struct cman_agreed_msg *amsg);

#endif /* _CMAN_VALUE_H */
