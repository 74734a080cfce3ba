/* SPDX-License-Identifier: GPL-2.0-only */
/* The view that this node is in, and what the table of nodes means for it. */
#ifndef _CMAN_MEMBERS_H
#define _CMAN_MEMBERS_H

#include "state.h"

static inline cman_set cman_self(const struct cman_sm *sm)
{
	return cman_bit(sm->self);
}

static inline u32 cman_nodeid(const struct cman_sm *sm, u32 index)
{
	return sm->config.nodes.node[index].nodeid;
}

/* The digest of the table that a person wrote. */
static inline u64 cman_config_origin(const struct cman_config *config)
{
	return config->nodes.version ? config->nodes.origin : config->nodelist_digest;
}

static inline u64 cman_origin(const struct cman_sm *sm)
{
	return cman_config_origin(&sm->config);
}

/* T3: was this node removed, by a change that is over? */
static inline bool cman_is_removed(const struct cman_sm *sm)
{
	const struct cman_nodelist *nodes = &sm->config.nodes;

	return !cman_is_joint(nodes) && nodes->node[sm->self].state != CMAN_NODE_ACTIVE;
}

/*
 * T3: has a notice said so, which the table of this node does not know? The number of that table
 * says nothing: this node may have forced it.
 */
static inline bool cman_has_removal_notice(const struct cman_sm *sm)
{
	return sm->reconfig.removed_in > sm->config.nodes.node[sm->self].notice.version;
}

/* Do these nodes have more than half of all votes? */
static inline bool cman_is_majority(const struct cman_sm *sm, cman_set set)
{
	return cman_has_votes(&sm->config.nodes, set, sm->quorum);
}

/* May they go on alone? A majority may, and with two_node either node. */
static inline bool cman_has_needed_votes(const struct cman_sm *sm, cman_set set)
{
	return cman_has_votes(&sm->config.nodes, set, sm->need);
}

/* Acceptors that have ended: this node found that itself, or accepted a proposal that says so. */
static inline cman_set cman_ended_acceptors(const struct cman_sm *sm)
{
	return sm->recover.ended | sm->consensus.ended;
}

/* Only for an index in sm->members. */
static inline struct cman_entry *cman_member_entry(struct cman_sm *sm, u32 index)
{
	return &sm->state.members[sm->entry_of[index]];
}

static inline bool cman_uuid_equal(const struct vcs_uuid *a,
				   const struct vcs_uuid *b)
{
	return !memcmp(a, b, sizeof(*a));
}

/* Is that very incarnation a member? */
bool cman_is_member(struct cman_sm *sm, u32 index, u64 incarnation);
/* The incarnation that is a member; 0 none. */
u64 cman_member_incarnation(const struct cman_sm *sm, u32 nodeid);

/*
 * Can it be decided by the members of @generation? A view is in sm->next then,
 * decoded.
 */
enum cman_drop cman_value_check(struct cman_sm *sm, u64 generation,
				const u8 *value, size_t len);
/* Does the view in sm->next fit the table? */
enum cman_drop cman_next_view_check(const struct cman_sm *sm);
/* @nodes becomes the table of this node, which is in it. */
void cman_members_set_nodelist(struct cman_sm *sm, const struct cman_nodelist *nodes);
/* Has the view in sm->next the table that this node has? */
bool cman_next_has_our_nodelist(const struct cman_sm *sm);
/* The view in sm->next becomes the one that this node is in. */
void cman_members_install_view(struct cman_sm *sm);
/* The view, as the shell publishes it. */
void cman_view_fill(const struct cman_sm *sm, struct cman_view *view);

#endif /* _CMAN_MEMBERS_H */
