/* SPDX-License-Identifier: GPL-2.0-only */
#ifndef _CMAN_PLUGIN_PROTO_DETECT_H
#define _CMAN_PLUGIN_PROTO_DETECT_H

#include "types.h"
#include "state.h"

/* From the evidence of all members: which of them are dead, which must go. */

/**
 * struct cman_evidence - the nodes that do not hear each other, as sets of indexes
 * @members: of the view
 * @reporters: members whose evidence is at hand
 * @unreachable: for each observer, the members that it does not hear
 */
struct cman_evidence {
	cman_set members;
	cman_set reporters;
	cman_set unreachable[CMAN_NODES_MAX];
};

/* More than half of the other observers do not hear them. */
cman_set cman_find_dead(const struct cman_evidence *evidence);
/* The smallest set without which all others hear each other, beside @dead. */
cman_set cman_choose_evictions(const struct cman_nodelist *nodelist,
			       const struct cman_evidence *evidence, cman_set dead);

/*
 * Failure detection: which nodes are heard, and what the evidence of all members
 * together says. Every node watches every other one; a larger cluster would change
 * cman_watched() and cman_slot_of().
 *
 * The incarnation that is a member, and any other one of the same node, are
 * tracked apart: a packet of another incarnation never keeps a member alive.
 */

void cman_detect_recv_hello(struct cman_sm *sm, const struct cman_from *from,
			    const struct cman_msg *msg);
/* Who has the key, and is not in this node's table or has another one, is heard. */
void cman_detect_unknown_node(struct cman_sm *sm, u32 nodeid, enum cman_role role);
/* A node that is gone is heard, with an older table. */
void cman_detect_tombstoned_node(struct cman_sm *sm, u32 nodeid, enum cman_role role);
/* An administrator states that a node that is gone is off. 0; -EADDRINUSE an outsider is heard. */
int cman_detect_confirm_off(struct cman_sm *sm, u32 nodeid);
/* A member has learned everything up to @slot, as its answers show. */
void cman_detect_update_slot(struct cman_sm *sm, u32 index, u64 slot);
/* The transport does not reach them: what was heard before no longer counts. */
void cman_detect_nodes_lost(struct cman_sm *sm, cman_set nodes);
/* This node stood still for so long, and accuses nobody for that time. */
void cman_detect_after_pause(struct cman_sm *sm, u32 late_ms);
void cman_detect_tick(struct cman_sm *sm);
/* There is a new view: each of its members has a full term to be heard. */
void cman_detect_view_changed(struct cman_sm *sm);
/* There is a new table. The indexes in @renumbered stand for other nodes than before. */
void cman_detect_nodelist_changed(struct cman_sm *sm, cman_set renumbered);
/* The members to remove now. */
cman_set cman_detect_members_to_remove(const struct cman_sm *sm);

#endif
