/* SPDX-License-Identifier: GPL-2.0-only */
/* The current view and nodelist, and simple queries about them. */
#ifndef _CMAN_PROTO_MEMBERS_H
#define _CMAN_PROTO_MEMBERS_H

#include "state.h"

static inline cman_set cman_self_bit(const struct cman_sm *sm)
{
	return cman_bit(sm->self);
}

static inline u32 cman_nodeid(const struct cman_sm *sm, u32 index)
{
	return sm->config.nodes.node[index].nodeid;
}

/* Return the digest of the initial nodelist (version 0), which the administrator wrote. */
static inline u64 cman_config_initial_nodelist_digest(const struct cman_config *config)
{
	return config->nodes.version ? config->nodes.origin : config->nodelist_digest;
}

static inline u64 cman_initial_nodelist_digest(const struct cman_sm *sm)
{
	return cman_config_initial_nodelist_digest(&sm->config);
}

/*
 * True if this member uses a nodelist that no view has carried yet, because the nodelist was forced
 * or was adopted from a restarted node (safety.rst, T6).
 */
static inline bool cman_nodelist_is_ahead_of_view(const struct cman_sm *sm)
{
	return sm->role == CMAN_ROLE_MEMBER && sm->config.nodes.version != sm->state.nodes.version;
}

/* True if a completed nodelist change has removed this node (safety.rst, T3). */
static inline bool cman_self_is_removed(const struct cman_sm *sm)
{
	const struct cman_nodelist *nodes = &sm->config.nodes;

	return !cman_is_joint_config(nodes) && nodes->node[sm->self].state != CMAN_NODE_ACTIVE;
}

/*
 * Return true if this node has received a removal notice that the local nodelist does not reflect
 * yet (safety.rst, T3).
 *
 * The notice's version is compared with the removal version in this node's nodelist entry. The
 * version of the nodelist itself is unsuitable, because it jumps ahead when a nodelist is forced.
 */
static inline bool cman_has_removal_notice(const struct cman_sm *sm)
{
	return sm->reconfig.removed_in > sm->config.nodes.node[sm->self].notice.version;
}

/* True if @set has a majority of all configured votes; see cman_has_majority(). */
static inline bool cman_is_majority(const struct cman_sm *sm, cman_set set)
{
	return cman_has_majority(&sm->config.nodes, set, sm->config.tie_breaker);
}

/* True if @set has enough votes to run the cluster: a majority, or one vote with two_node. */
static inline bool cman_config_has_enough_votes(const struct cman_config *config, cman_set set)
{
	if (config->two_node)
		return cman_sum_votes(&config->nodes, set);
	return cman_has_majority(&config->nodes, set, config->tie_breaker);
}

static inline bool cman_has_enough_votes(const struct cman_sm *sm, cman_set set)
{
	return cman_config_has_enough_votes(&sm->config, set);
}

/* Return the number of votes needed for quorum, ignoring the tie-breaker. */
static inline u32 cman_votes_needed(const struct cman_sm *sm)
{
	return sm->config.two_node ? 1 : cman_sum_votes(&sm->config.nodes, sm->all) / 2 + 1;
}

/*
 * Return the members that were fenced or have restarted. This node learns of such members either as
 * the coordinator (recover.c), or by accepting a proposal that lists them.
 */
static inline cman_set cman_fenced_or_restarted_members(const struct cman_sm *sm)
{
	return sm->recover.ended | sm->consensus.ended;
}

/* Return the view entry of member @index, which must be in sm->members. */
static inline struct cman_entry *cman_member_entry(struct cman_sm *sm, u32 index)
{
	return &sm->state.members[sm->entry_of[index]];
}

static inline bool cman_uuid_equal(const struct vcs_uuid *a, const struct vcs_uuid *b)
{
	return !memcmp(a, b, sizeof(*a));
}

bool cman_is_member(struct cman_sm *sm, u32 index, u64 incarnation);
/* Return the incarnation of @nodeid that is in the view, or 0. */
u64 cman_member_incarnation(const struct cman_sm *sm, u32 nodeid);

/* Check the format of a Paxos value proposed in @generation. A view is decoded into sm->next. */
enum cman_drop cman_value_decode(struct cman_sm *sm, u64 generation, const u8 *value, size_t len);
/* Like cman_value_decode(), but also validate a view against the current nodelist. */
enum cman_drop cman_value_decode_and_validate(struct cman_sm *sm, u64 generation, const u8 *value,
					      size_t len);
/*
 * Return true if all members and fenced nodes of @view are in @nodes, no member is also listed as
 * fenced, and no member was deleted from @nodes.
 */
bool cman_view_matches_nodelist(const struct cman_state *view, const struct cman_nodelist *nodes);
/* Install @nodes, which must contain this node, as the current nodelist. */
void cman_members_set_nodelist(struct cman_sm *sm, const struct cman_nodelist *nodes);
bool cman_next_view_has_our_nodelist(const struct cman_sm *sm);
/* Install sm->next as the current view. */
void cman_members_install_view(struct cman_sm *sm);
/* Fill @view with the current view, in the format of CMAN_ACT_VIEW. */
void cman_get_current_view(const struct cman_sm *sm, struct cman_view *view);

#endif /* _CMAN_PROTO_MEMBERS_H */
