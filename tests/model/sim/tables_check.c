// SPDX-License-Identifier: GPL-2.0-only
/* T1 to T4, by the disks and the views as they are. Nothing here asks the core how it counts. */
#include "sim.h"

static bool has_most(const struct sim *sim, const struct cman_nodelist *table, u64 machines,
		     bool before)
{
	u32 votes = 0, all = 0, i;

	for (i = 0; i < table->nr; i++) {
		const struct cman_node *node = &table->node[i];
		u32 own = before ? node->old_votes : node->votes;

		all += own;
		if (machines & BIT_ULL(sim_node(sim, node->nodeid)))
			votes += own;
	}
	return 2 * votes > all;
}

/* T1: votes.c holds each decision against this. */
bool sim_is_majority(const struct sim *sim, const struct cman_nodelist *table, u64 machines)
{
	return has_most(sim, table, machines, false) &&
	       (table->version % 2 == 0 || has_most(sim, table, machines, true));
}

/* After each write to a disk. */
void sim_check_disks(struct sim *sim)
{
	u32 i, k;

	for (i = 0; i < sim->n; i++) {
		const struct cman_nodelist *table = &sim->machines[i].disk;
		u64 have = 0;

		for (k = 0; k < sim->n; k++)
			if (sim->machines[k].disk.nr &&
			    sim->machines[k].disk.version >= table->version)
				have |= BIT_ULL(k);
		if (table->nr && sim_is_majority(sim, table, have))
			sim->stored_most = max_t(u64, sim->stored_most, table->version + 1);
	}
}

/* Before @inc stores it. */
void sim_check_table(struct sim *sim, const struct sim_inc *inc, const struct cman_nodelist *table)
{
	u32 i;

	if (!table->forced && table->version > sim->stored_most)
		model_fail("T2: table %llu is made, and too few have stored the one before",
			   (unsigned long long)table->version);
	if (table->version < sim->machines[inc->node].disk.version)
		model_fail("T2: incarnation %u stores an older table", inc->id);
	for (i = 0; inc->view && i < inc->table.nr; i++)
		if (table->node[i].nodeid != inc->table.node[i].nodeid)
			model_fail("T4: index %u is given to another node", i);
}

static bool is_listed(const struct cman_view *view, u32 nodeid)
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

void sim_check_members(const struct sim_inc *inc, const struct cman_view *view)
{
	const struct cman_nodelist *table = &inc->table;
	/* This view may have been proposed before the table was forced. */
	bool overtaken = table->forced && inc->sm->state.nodes.version != table->version;
	bool joint = table->version % 2;
	u32 i;

	for (i = 0; i < view->nr_members; i++) {
		const struct vcs_member *member = &view->members[i];
		const struct cman_node *node = &table->node[cman_index(table, member->nodeid)];

		if (member->joined_generation == view->generation && !overtaken &&
		    (joint ? node->old_state : node->state) != CMAN_NODE_ACTIVE)
			model_fail("%s: node %u is let in, and the table does not want it",
				   joint ? "T1" : "T3", member->nodeid);
	}
	if (view->generation > 1)
		return;
	model_cover("formation with a joint table", joint);
	for (i = 0; i < table->nr; i++)
		if (table->node[i].state != CMAN_NODE_TOMBSTONE &&
		    !is_listed(view, table->node[i].nodeid))
			model_fail("T3: node %u is no founder, and is not fenced",
				   table->node[i].nodeid);
}
