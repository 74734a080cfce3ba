// SPDX-License-Identifier: GPL-2.0-only
/*
 * A cold start after a power failure: eight machines boot at random times within five seconds. No
 * node may be fenced for being slower than the majority.
 */
#include "sim.h"

#define EVERY 40
#define SPREAD_MS 5000

/* Select by seed number: drawing a random number here would change the runs of all other seeds. */
bool sim_is_cold_start_seed(const struct sim *sim)
{
	return !sim->force_nodes && !sim->reconfig && sim->seed % EVERY == EVERY - 2;
}

void sim_cold_start_setup(struct sim *sim)
{
	struct cman_config *config = &sim->config;
	u32 i;

	sim->fault_free = true;
	sim->heal_at = 10000;
	sim->n = 8;
	config->nodes.nr = sim->n;
	for (i = 0; i < sim->n; i++) {
		config->nodes.node[i].nodeid = 1 + i;
		config->nodes.node[i].votes = 1;
		sim_schedule_event(sim, SIM_START, sim_random_below(sim, SPREAD_MS))->node = i;
	}
	config->two_node = false;
	config->wait_for_all = false;
	config->join_wait_ms = 60000;
	config->nodelist_digest = sim->n;
	sim->loss = sim_random_below(sim, 50);
	sim->slow_io = 0;
}
