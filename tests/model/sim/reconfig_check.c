// SPDX-License-Identifier: GPL-2.0-only
/*
 * Checks the stored nodelists and the views against the rules for nodelist changes (safety.rst, T1
 * to T4, and T7). The checks count votes independently of the protocol's code.
 */
#include "sim.h"

static bool has_majority(const struct sim *sim, const struct cman_nodelist *list, u64 machines,
			 bool use_old_votes)
{
	u32 votes = 0, all = 0, lowest = U32_MAX, i;

	for (i = 0; i < list->nr; i++) {
		const struct cman_node *node = &list->node[i];
		u32 own = use_old_votes ? node->old_votes : node->votes;

		all += own;
		if (machines & BIT_ULL(sim_node_index(sim, node->nodeid)))
			votes += own;
		if (own && node->nodeid < lowest)
			lowest = node->nodeid;
	}
	if (sim->even_splits && all > 2 && 2 * votes == all)
		return machines & BIT_ULL(sim_node_index(sim, lowest));
	return 2 * votes > all;
}

/*
 * Returns true if @machines have a majority of the votes in @list. A joint nodelist, which has an
 * odd version, requires a majority of both the old and the new votes (safety.rst, T1).
 */
bool sim_is_majority(const struct sim *sim, const struct cman_nodelist *list, u64 machines)
{
	return has_majority(sim, list, machines, false) &&
	       (list->version % 2 == 0 || has_majority(sim, list, machines, true));
}

/* Updates sim->majority_stored. Called after each write of a nodelist to a disk. */
void sim_update_majority_stored_version(struct sim *sim)
{
	u32 i, k;

	for (i = 0; i < sim->n; i++) {
		const struct cman_nodelist *list = &sim->machines[i].disk;
		u64 have = 0;

		for (k = 0; k < sim->n; k++)
			if (sim->machines[k].disk.nr &&
			    sim->machines[k].disk.version >= list->version)
				have |= BIT_ULL(k);
		if (list->nr && sim_is_majority(sim, list, have))
			sim->majority_stored = max_t(u64, sim->majority_stored, list->version + 1);
	}
}

/* Returns true if @machines have all stored a completed change that proves each witness. */
bool sim_witness_is_proven(const struct sim *sim, u64 machines)
{
	u32 i;

	cman_for_each(i, machines) {
		const struct cman_nodelist *list = &sim->machines[i].disk;
		u64 proven = cman_nodelist_witnesses(list, CMAN_WITNESS_PROVEN);

		if (cman_is_joint_config(list) ||
		    sim_indexes_to_machines(sim, list, proven) != sim->witnesses)
			return false;
	}
	return true;
}

static void check_proven_witnesses(struct sim *sim, const struct cman_nodelist *list)
{
	u64 proven = cman_nodelist_witnesses(list, CMAN_WITNESS_PROVEN);
	u32 i;

	cman_for_each(i, sim_indexes_to_machines(sim, list, proven)) {
		const struct sim_inc *inc = sim_current_incarnation(sim, i);

		if (inc && inc->view && !inc->witness)
			model_fail("T7: incarnation %u can write, but is never fenced", inc->id);
	}
}

/* Called before @inc stores @list. */
void sim_check_nodelist(struct sim *sim, const struct sim_inc *inc,
			const struct cman_nodelist *list)
{
	u32 i;

	check_proven_witnesses(sim, list);
	if (!list->forced && list->version > sim->majority_stored)
		model_fail("T2: nodelist version %llu exists before its predecessor is stored",
			   (unsigned long long)list->version);
	if (list->version < sim->machines[inc->node].disk.version)
		model_fail("T2: incarnation %u stores an older nodelist", inc->id);
	for (i = 0; inc->view && i < inc->nodelist.nr; i++)
		if (list->node[i].nodeid != inc->nodelist.node[i].nodeid)
			model_fail("T4: nodelist index %u is reassigned to a different node", i);
}

static bool is_member_or_departed(const struct cman_view *view, u32 nodeid)
{
	u32 i;

	for (i = 0; i < view->nr_members; i++)
		if (view->members[i].nodeid == nodeid)
			return true;
	for (i = 0; i < view->nr_departed; i++)
		if (view->departed[i].nodeid == nodeid)
			return true;
	return false;
}

void sim_check_view_vs_nodelist(const struct sim_inc *inc, const struct cman_view *view)
{
	const struct cman_nodelist *list = &inc->nodelist;
	/* The view may have been proposed before the nodelist was forced. */
	bool predates_force = list->forced && inc->sm->state.nodes.version != list->version;
	bool joint = list->version % 2;
	u32 i;

	for (i = 0; i < view->nr_members; i++) {
		const struct vcs_member *member = &view->members[i];
		const struct cman_node *node = &list->node[cman_node_index(list, member->nodeid)];

		if (member->joined_generation == view->generation && !predates_force &&
		    (joint ? node->old_state : node->state) != CMAN_NODE_ACTIVE)
			model_fail("%s: node %u is admitted, but is not active in the nodelist",
				   joint ? "T1" : "T3", member->nodeid);
	}
	if (view->generation > 1)
		return;
	model_cover("formation with a joint nodelist", joint);
	for (i = 0; i < list->nr; i++)
		if (list->node[i].state != CMAN_NODE_TOMBSTONE &&
		    list->node[i].witness != CMAN_WITNESS_PROVEN &&
		    !is_member_or_departed(view, list->node[i].nodeid))
			model_fail("T3: the first view neither contains nor fences node %u",
				   list->node[i].nodeid);
}
