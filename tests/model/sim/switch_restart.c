// SPDX-License-Identifier: GPL-2.0-only
/*
 * The network switch restarts and brings its ports up one after the other. The nodes wait for a
 * grace period before they fence a missing node. Each port comes up within that period, so no node
 * may be fenced or evicted.
 */
#include "sim.h"

#define EVERY 40
#define FORMED_MS 8000
#define LATE_MS 8000
#define MIN_GRACE_MS 3000
#define NOTICED_MS 3000	/* time for all nodes to lose quorum after the restart */

/*
 * Select by seed number: drawing a random number here would change the runs of all other seeds. The
 * scenario does not run with --daemon, because checkpoints omit the grace periods.
 */
bool sim_is_switch_restart_seed(const struct sim *sim)
{
	return !sim->daemon && !sim->reconfig && !sim->force_nodes &&
	       sim->seed % EVERY == EVERY - 4;
}

void sim_switch_restart_setup(struct sim *sim)
{
	struct cman_config *config = &sim->config;
	u32 i;

	sim->fault_free = true;
	sim->n = 3 + sim_random_below(sim, 5);
	config->nodes.nr = sim->n;
	for (i = 0; i < sim->n; i++) {
		config->nodes.node[i].nodeid = 1 + i;
		config->nodes.node[i].votes = 1;
		sim_schedule_event(sim, SIM_START, sim_random_below(sim, 500))->node = i;
	}
	config->two_node = false;
	config->join_wait_ms = LATE_MS;
	config->nodelist_digest = sim->n;
	sim->loss = sim_random_below(sim, 50);
	sim->slow_io = 0;
	sim_schedule_event(sim, SIM_PORTS, FORMED_MS);
	sim->heal_at = FORMED_MS + 10000 + sim->n * LATE_MS;
}

static void enable_ports(struct sim *sim, u64 ports)
{
	sim_restore_links(sim);
	sim_cut_links(sim, ~ports, ~0ULL);
	sim_cut_links(sim, ~0ULL, ~ports);
}

/* Returns the current grace period, minus one second to allow for lost or late heartbeats. */
static u64 max_port_delay_ms(const struct sim *sim)
{
	u64 grace_ms = 2 * (sim->now - FORMED_MS - NOTICED_MS);

	return min_t(u64, max_t(u64, grace_ms, MIN_GRACE_MS), LATE_MS) - 1000;
}

/* Bring up @ports, and schedule one more port, chosen at random, to come up later. */
void sim_switch_set_ports(struct sim *sim, u64 ports)
{
	u64 all = BIT_ULL(sim->n) - 1, next, delay_ms;

	enable_ports(sim, ports);
	if (ports == all) {
		model_cover("switch restart without a fence", 1);
		return;
	}
	do
		next = BIT_ULL(sim_random_below(sim, sim->n));
	while (next & ports);
	delay_ms = ports ? sim_random_below(sim, max_port_delay_ms(sim)) :
			   NOTICED_MS + sim_random_below(sim, LATE_MS - 1000);
	sim_schedule_event(sim, SIM_PORTS, sim->now + delay_ms)->a = ports | next;
}
