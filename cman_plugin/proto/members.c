// SPDX-License-Identifier: GPL-2.0-only
/* Validating, installing and publishing views, and installing the nodelist. */
#include "members.h"

bool cman_is_member(struct cman_sm *sm, u32 index, u64 incarnation)
{
	if (!(sm->members & cman_bit(index)))
		return false;
	return cman_member_entry(sm, index)->incarnation == incarnation;
}

u64 cman_member_incarnation(const struct cman_sm *sm, u32 nodeid)
{
	u32 index = cman_node_index(&sm->config.nodes, nodeid);

	if (index == CMAN_NO_INDEX || !(sm->members & cman_bit(index)))
		return 0;
	return sm->state.members[sm->entry_of[index]].incarnation;
}

/*
 * Return true if two_node applies once @nodes has replaced the nodelist in @config. A change
 * suspends two_node, unless the same two nodes use it both before and afterwards (safety.rst, T1).
 */
static bool two_node_applies(const struct cman_config *config, const struct cman_nodelist *nodes)
{
	u32 i;

	if (!nodes->two_node || !cman_is_joint_config(nodes))
		return nodes->two_node;
	cman_for_each(i, cman_indexes_below(nodes->nr))
		if (nodes->node[i].old_votes != nodes->node[i].votes ||
		    nodes->node[i].old_state != nodes->node[i].state)
			return false;
	return config->two_node;
}

void cman_members_set_nodelist(struct cman_sm *sm, const struct cman_nodelist *nodes)
{
	struct cman_config *config = &sm->config;

	config->nodes = *nodes;
	if (nodes->version) {
		config->nodelist_digest = cman_nodelist_digest(nodes, nodes->origin);
		config->two_node = two_node_applies(config, nodes);
	}
	cman_options_from_config(&sm->options, config);
	sm->self = cman_node_index(nodes, config->nodeid);
	sm->paxos.self = sm->self;
	sm->all = cman_configured_nodes(nodes);
	sm->eligible = cman_nodes_eligible_to_join(nodes);
	/* With two_node, only the fence keeps both nodes from continuing alone. */
	sm->excused = config->two_node ? 0 : cman_nodelist_witnesses(nodes, CMAN_WITNESS_PROVEN);
}

bool cman_next_view_has_our_nodelist(const struct cman_sm *sm)
{
	const struct cman_nodelist *nodes = &sm->next.nodes;

	return nodes->version ?
		       cman_nodelist_digest(nodes, nodes->origin) == sm->config.nodelist_digest :
		       !sm->config.nodes.version;
}

void cman_members_install_view(struct cman_sm *sm)
{
	u32 i;

	sm->state = sm->next;
	sm->members = 0;
	for (i = 0; i < sm->state.nr_members; i++) {
		u32 index = cman_node_index(&sm->config.nodes, sm->state.members[i].nodeid);

		sm->members |= cman_bit(index);
		sm->entry_of[index] = (u8)i;
	}
}

void cman_get_current_view(const struct cman_sm *sm, struct cman_view *view)
{
	const struct cman_state *state = &sm->state;
	u32 i, k;

	view->uuid = state->uuid;
	view->generation = state->generation;
	view->expected_votes = cman_sum_votes(&sm->config.nodes, sm->all);
	view->quorum = cman_votes_needed(sm);
	view->tie_breaker = sm->config.tie_breaker ? cman_tie_breaker(&sm->config.nodes) : 0;
	view->nr_members = state->nr_members;
	view->nr_departed = state->nr_departed;
	for (i = 0; i < state->nr_members; i++) {
		const struct cman_entry *entry = &state->members[i];
		struct vcs_member *member = &view->members[i];
		u32 index = cman_node_index(&sm->config.nodes, entry->nodeid);

		memset(member, 0, sizeof(*member));
		member->incarnation = entry->incarnation;
		member->joined_generation = entry->joined_generation;
		member->nodeid = entry->nodeid;
		member->votes = sm->config.nodes.node[index].votes;
		member->flags = entry->flags;
	}
	memcpy(view->departed, state->departed,
	       state->nr_departed * sizeof(state->departed[0]));
	view->nr_fenced = 0;
	cman_for_each_by_nodeid(k, &sm->config.nodes, state->fenced)
		view->fenced[view->nr_fenced++] = cman_nodeid(sm, k);
}

enum cman_drop cman_value_decode(struct cman_sm *sm, u64 generation, const u8 *value, size_t len)
{
	enum cman_drop drop;

	if (value[0] == CMAN_VALUE_BATCH)
		return cman_batch_check(value, len, sm->config.wide_batches ? CMAN_WIDE_BATCH_MAX :
									      CMAN_LARGE_BATCH_MAX);
	drop = cman_view_decode(&sm->next, value, len);
	if (drop)
		return drop;
	return sm->next.generation == generation + 1 ? CMAN_DROP_NONE : CMAN_DROP_RANGE;
}

bool cman_view_matches_nodelist(const struct cman_state *view, const struct cman_nodelist *nodes)
{
	cman_set allowed = cman_configured_nodes(nodes) & ~view->fenced;
	u32 i;

	/*
	 * Allow view->fenced to include deleted nodes (tombstones): a nodelist that was forced
	 * after the view was proposed may have deleted a fenced node.
	 */
	if (view->fenced & ~cman_indexes_below(nodes->nr))
		return false;
	for (i = 0; i < view->nr_members; i++) {
		u32 index = cman_node_index(nodes, view->members[i].nodeid);

		if (index == CMAN_NO_INDEX || !(allowed & cman_bit(index)))
			return false;
	}
	return true;
}

static bool next_view_is_valid(const struct cman_sm *sm)
{
	const struct cman_nodelist *nodes = &sm->config.nodes;

	if (sm->next.nodes.version > nodes->version) {
		nodes = &sm->next.nodes;
		/* Reject the new nodelist if it is incompatible or this node cannot store it. */
		if (!sm->reconfig.stored || nodes->origin != cman_initial_nodelist_digest(sm) ||
		    cman_node_index(nodes, sm->config.nodeid) == CMAN_NO_INDEX ||
		    (sm->role == CMAN_ROLE_MEMBER &&
		     !cman_nodelist_preserves_indexes(nodes, &sm->config.nodes)))
			return false;
	}
	return cman_view_matches_nodelist(&sm->next, nodes);
}

enum cman_drop cman_value_decode_and_validate(struct cman_sm *sm, u64 generation, const u8 *value,
					      size_t len)
{
	enum cman_drop drop = cman_value_decode(sm, generation, value, len);

	if (drop || value[0] == CMAN_VALUE_BATCH)
		return drop;
	return next_view_is_valid(sm) ? CMAN_DROP_NONE : CMAN_DROP_RANGE;
}
