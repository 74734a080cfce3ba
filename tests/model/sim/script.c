// SPDX-License-Identifier: GPL-2.0-only
/*
 * Two scripted scenarios that random faults rarely produce. Both have five nodes, numbered from 1.
 *
 * In the first scenario, pre-quorum fences become stale, because another partition readmits the
 * fenced nodes:
 *
 *  - Node 3 sees new incarnations of nodes 2 and 5, fences nodes 1 and 4, and is isolated before
 *    it decides a view.
 *  - The other four nodes form a new cluster without node 3, which they fail to fence.
 *  - In that cluster, node 2 reboots and node 5 fails. Node 1 fences 5, but still cannot fence 3.
 *  - Nodes 2 and 5 return and reach only node 3, which must not rely on its old fences to
 *    decide a view.
 *  - Once node 5 is writing, node 2 reboots and reaches 1 and 4, and node 3 can be fenced again.
 *    Node 1 must not rely on its old fence of node 5.
 *
 * In the second scenario, a non-member has seen a view that the other nodes lost when they
 * rebooted:
 *
 *  - Node 5 fails and is removed. Then node 4 is isolated, and the others readmit node 5.
 *  - Nodes 1 to 3 reboot and reach 4, but not 5. Node 4 must not admit them to a view while
 *    the state of node 5 is unknown.
 */
#include "sim.h"
#include "cman_plugin/proto/state.h"

#define N(n) BIT_ULL((n) - 1)
#define EVERY 40
#define POLL_MS 5

/* Select by seed number: drawing a random number here would change the runs of all other seeds. */
bool sim_is_scripted_seed(const struct sim *sim)
{
	return !sim->daemon && !sim->reconfig && !sim->force_nodes &&
	       sim->seed % EVERY == EVERY - 1;
}

void sim_script_setup(struct sim *sim)
{
	struct cman_config *config = &sim->config;
	u32 i;

	sim->scripted = true;
	sim->heal_at = 60000;
	sim->n = 5;
	config->nodes.nr = sim->n;
	for (i = 0; i < sim->n; i++) {
		config->nodes.node[i].nodeid = 1 + i;
		config->nodes.node[i].votes = 1;
	}
	config->two_node = false;
	config->wait_for_all = false;
	config->reboot_fences = true;
	config->nodelist_digest = sim->n;
	sim->storage_fence = false;
	sim->loss = 0;
	sim->dup = 0;
	sim->reorder = 0;
	sim->delay_max = 1 + sim_random_below(sim, 5);
	sim->fence_fail = 0;
	sim->fence_min = 1500;
	sim->fence_ms = 1 + sim_random_below(sim, 500);
}

/* Splits the network into the partitions @a and @b. Nodes in neither set are isolated. */
static void set_partitions(struct sim *sim, u64 a, u64 b)
{
	u32 x, y;

	for (x = 0; x < sim->n; x++)
		for (y = 0; y < sim->n; y++) {
			u64 both = BIT_ULL(x) | BIT_ULL(y);

			sim->cut[x][y] = x != y && (both & ~a) && (both & ~b);
		}
}

static void reboot_node(struct sim *sim, u32 n)
{
	sim_crash(sim, n - 1);
	sim_schedule_event(sim, SIM_START, sim->now + 100)->node = n - 1;
}

/* Returns true if node @n is in a view with at least @nr_members. */
static bool has_view_of_size(struct sim *sim, u32 n, u32 nr_members)
{
	struct sim_inc *inc = sim_current_incarnation(sim, n - 1);

	return inc && inc->core->joined &&
	       inc->core->view.nr_members >= nr_members;
}

/* Returns true if @inc is fencing all previous incarnations of node @n. */
static bool is_fencing_all_incarnations(const struct sim_inc *inc, u32 n)
{
	const struct cman_prequorum_fence *fence =
		&inc->sm->recover.fences[n - 1];

	return fence->cookie && !fence->incarnation &&
	       inc->core->agents[n - 1];
}

static bool reboot_nodes_2_and_5(struct sim *sim)
{
	u32 n;

	for (n = 1; n <= sim->n; n++)
		if (!has_view_of_size(sim, n, 5))
			return false;
	reboot_node(sim, 2);
	reboot_node(sim, 5);
	set_partitions(sim, N(2) | N(3) | N(5), 0);
	return true;
}

static bool isolate_all_nodes(struct sim *sim)
{
	struct sim_inc *inc = sim_current_incarnation(sim, 2);

	if (!inc || !is_fencing_all_incarnations(inc, 1) || !is_fencing_all_incarnations(inc, 4))
		return false;
	set_partitions(sim, 0, 0);
	return true;
}

static bool form_cluster_without_node_3(struct sim *sim)
{
	struct sim_inc *inc = sim_current_incarnation(sim, 2);

	if (!inc || inc->core->agents[0] || inc->core->agents[3])
		return false;
	sim->unfenceable = N(3);
	set_partitions(sim, N(1) | N(2) | N(4) | N(5), 0);
	return true;
}

static bool reboot_node_2_crash_node_5(struct sim *sim)
{
	if (!has_view_of_size(sim, 1, 4) || !has_view_of_size(sim, 2, 4) ||
	    !has_view_of_size(sim, 4, 4) || !has_view_of_size(sim, 5, 4))
		return false;
	set_partitions(sim, N(1) | N(2) | N(4), 0);
	reboot_node(sim, 2);
	sim_crash(sim, 4);
	return true;
}

static bool connect_nodes_2_and_5_to_3(struct sim *sim)
{
	struct sim_inc *inc = sim_current_incarnation(sim, 0);

	if (!inc || inc->sm->recover.ended != (N(2) | N(5)) ||
	    !(inc->sm->recover.fenced_all & N(5)))
		return false;
	set_partitions(sim, N(1) | N(4), N(2) | N(3) | N(5));
	reboot_node(sim, 2);
	reboot_node(sim, 5);
	sim->fence_min = 100;
	sim->fence_ms = 1;
	model_cover("script: stale pre-quorum fences", 1);
	return true;
}

static bool move_node_2_to_first_partition(struct sim *sim)
{
	struct sim_inc *one = sim_current_incarnation(sim, 0);
	struct sim_inc *five = sim_current_incarnation(sim, 4);

	/* Wait until node 1's delay before its next attempt to fence node 3 has expired. */
	if (!one || one->sm->recover.fences[2].retry_ms > sim->now || !five || !five->core->writing)
		return false;
	set_partitions(sim, N(1) | N(2) | N(4), N(3) | N(5));
	reboot_node(sim, 2);
	sim->unfenceable = 0;
	return true;
}

static bool crash_node_5(struct sim *sim)
{
	u32 n;

	for (n = 1; n <= sim->n; n++)
		if (!has_view_of_size(sim, n, 5))
			return false;
	sim_crash(sim, 4);
	return true;
}

static bool isolate_node_4_boot_node_5(struct sim *sim)
{
	struct sim_inc *one = sim_current_incarnation(sim, 0);

	if (!one || one->core->view.nr_members != 4 || !one->core->writing)
		return false;
	sim->unfenceable = N(4);
	set_partitions(sim, N(1) | N(2) | N(3) | N(5), 0);
	sim_schedule_event(sim, SIM_START, sim->now)->node = 4;
	return true;
}

static bool reboot_nodes_1_to_3(struct sim *sim)
{
	if (!has_view_of_size(sim, 5, 4))
		return false;
	sim->unfenceable = 0;
	set_partitions(sim, N(1) | N(2) | N(3) | N(4), 0);
	reboot_node(sim, 1);
	reboot_node(sim, 2);
	reboot_node(sim, 3);
	return true;
}

/* Causes a view change. The new view reuses the generation of a different view that node 5 saw. */
static bool reboot_node_3(struct sim *sim)
{
	if (!has_view_of_size(sim, 1, 4))
		return false;
	reboot_node(sim, 3);
	model_cover("script: better informed non-member", 1);
	return true;
}

void sim_script_try_next_step(struct sim *sim)
{
	static bool (*const scripts[][7])(struct sim *sim) = {
		{ reboot_nodes_2_and_5, isolate_all_nodes, form_cluster_without_node_3,
		  reboot_node_2_crash_node_5, connect_nodes_2_and_5_to_3,
		  move_node_2_to_first_partition },
		{ crash_node_5, isolate_node_4_boot_node_5, reboot_nodes_1_to_3, reboot_node_3 },
	};
	bool (*const *steps)(struct sim *sim) = scripts[sim->seed / EVERY % 2];

	if (sim->healed || !steps[sim->step])
		return;
	if (steps[sim->step](sim))
		sim_trace(sim, NULL, "--- step %u of the script", ++sim->step);
	sim_schedule_event(sim, SIM_CHAOS, sim->now + POLL_MS);
}
