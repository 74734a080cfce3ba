/* SPDX-License-Identifier: GPL-2.0-only */
/* Failure detection. */
#ifndef _CMAN_PROTO_DETECT_H
#define _CMAN_PROTO_DETECT_H

#include "state.h"

/**
 * struct cman_evidence - reachability as reported by the members
 * @members: members of the view
 * @reporters: members whose report is available
 * @unreachable: for each reporter, the members that it cannot reach
 */
struct cman_evidence {
	cman_set members;
	cman_set reporters;
	cman_set unreachable[CMAN_NODES_MAX];
};

/* Return each member that is unreachable from more than half of the other reporting members. */
cman_set cman_find_dead_members(const struct cman_evidence *evidence);
/*
 * Return a small set of members to evict, in addition to @dead, so that all remaining members can
 * reach each other.
 */
cman_set cman_choose_evictions(const struct cman_nodelist *nodelist,
			       const struct cman_evidence *evidence, cman_set dead);

void cman_detect_recv_hello(struct cman_sm *sm, const struct cman_from *from,
			    const struct cman_msg *msg);
/* Record a HELLO from a node that has the cluster key but is not in our nodelist. */
void cman_detect_add_unknown_node(struct cman_sm *sm, u32 nodeid, enum cman_role role);
/*
 * Handle a HELLO from a node that was deleted from the nodelist but is still running with an older
 * nodelist.
 */
void cman_detect_recv_deleted_node_hello(struct cman_sm *sm, u32 nodeid, enum cman_role role);
/*
 * Record that @nodeid, which was deleted from the nodelist, is powered off. Return -EADDRINUSE if
 * any node that is not in the nodelist has sent a HELLO recently.
 */
int cman_detect_confirm_powered_off(struct cman_sm *sm, u32 nodeid);
/* Record that member @index has learned all decisions up to @slot. */
void cman_detect_set_learned_slot(struct cman_sm *sm, u32 index, u64 slot);
/* Record that the transport lost its connection to @nodes, and forget their last heartbeats. */
void cman_detect_mark_disconnected(struct cman_sm *sm, cman_set nodes);
/* Record a death notice from member @index. Return false if it is a duplicate. */
bool cman_detect_mark_dying(struct cman_sm *sm, u32 index);
/* Extend the peers' timeouts after this node was paused for @late_ms. */
void cman_detect_extend_timeouts(struct cman_sm *sm, u32 late_ms);
void cman_detect_tick(struct cman_sm *sm);
/*
 * On a member, act on timeouts and reports without waiting for the next tick. Return true if the
 * other members need a HELLO now.
 */
bool cman_detect_between_ticks(struct cman_sm *sm);
/* Return when cman_detect_between_ticks() should run next, or 0 if the next tick is soon enough. */
u64 cman_detect_next_deadline(const struct cman_sm *sm);
/* Restart the heartbeat timeout of every member of the new view. */
void cman_detect_view_changed(struct cman_sm *sm);
/*
 * Update the peer state for a new nodelist. @renumbered is the set of indexes that now refer to a
 * different node.
 */
void cman_detect_handle_nodelist_change(struct cman_sm *sm, cman_set renumbered);
cman_set cman_detect_members_to_remove(const struct cman_sm *sm);

#endif /* _CMAN_PROTO_DETECT_H */
