// SPDX-License-Identifier: GPL-2.0-only
/*
 * A scenario in which one machine, the lone node, has a nodelist that contains only itself. In one
 * variant, the lone node leaves the cluster and restarts using that nodelist. In the other variant,
 * the lone node forms its own cluster before the other machines boot. Whichever side starts second
 * receives heartbeats from the running cluster, and must not form a second cluster
 * (safety.rst, P9). Finally, an administrator corrects the nodelist.
 */
#include "sim.h"

#define EVERY 40
#define FIRST_MS 6000	/* start time of the side that starts second */

/* Select by seed number: drawing a random number here would change the runs of all other seeds. */
bool sim_is_lone_node_seed(const struct sim *sim)
{
	return !sim->force_nodes && !sim->reconfig && sim->seed % EVERY == EVERY - 3;
}

static bool lone_node_boots_first(const struct sim *sim)
{
	return sim->seed / EVERY % 2;
}

void sim_lone_node_setup(struct sim *sim)
{
	struct cman_config *config = &sim->config;
	u32 i;

	sim->fault_free = true;
	sim->heal_at = 20000;
	sim->n = 3 + sim_random_below(sim, 3);
	config->nodes.nr = sim->n;
	for (i = 0; i < sim->n; i++) {
		config->nodes.node[i].nodeid = 1 + i;
		config->nodes.node[i].votes = 1;
	}
	config->two_node = false;
	config->wait_for_all = false;
	config->join_wait_ms = 3000;
	config->nodelist_digest = sim->n;
	sim->loss = sim_random_below(sim, 50);
	sim->slow_io = 0;
	sim->lone_node = BIT_ULL(sim_random_below(sim, sim->n));
	for (i = 0; i < sim->n; i++)
		sim_schedule_event(sim, SIM_START, sim_random_below(sim, 500) +
				   (lone_node_boots_first(sim) && !(sim->lone_node & BIT_ULL(i)) ?
				    FIRST_MS : 0))->node = i;
	if (!lone_node_boots_first(sim))
		sim_schedule_event(sim, SIM_LONE_RESTART, FIRST_MS);
}

static void lone_node_leave(struct sim *sim)
{
	struct sim_inc *inc = sim_current_incarnation(sim, __ffs64(sim->lone_node));

	if (inc)
		sim_schedule_event(sim, SIM_LEAVE, sim->now)->inc = inc->id;
	else
		model_fail("the node whose nodelist lists only itself is not running");
}

/*
 * Makes the lone node leave and rejoin. It rejoins using the single-node nodelist during the
 * scenario, and using the common nodelist after the faults have stopped.
 */
void sim_lone_node_rejoin(struct sim *sim)
{
	lone_node_leave(sim);
	if (sim->healed)
		sim->lone_node = 0;
}

/* Sets a single-node nodelist in @config if @node is the lone node and must now use that list. */
void sim_lone_node_set_nodelist(const struct sim *sim, u32 node, struct cman_config *config)
{
	if (!(sim->lone_node & BIT_ULL(node)) ||
	    (!lone_node_boots_first(sim) && sim->now < FIRST_MS))
		return;
	config->nodes.nr = 1;
	config->nodes.node[0] = sim->config.nodes.node[node];
	config->nodelist_digest = 0;
}

/* If the packet is a HELLO from a node outside the nodelist, @inc replies with its last HELLO. */
void sim_reply_to_unknown_node(struct sim *sim, struct sim_inc *inc, const struct sim_event *event)
{
	if (!inc->up || !inc->hello_len || event->data[0] != CMAN_MSG_HELLO ||
	    (!sim->lone_node && !sim->reconfig) ||
	    (sim->reconfig && sim->now < inc->hello_sent_ms[event->from] + 50) ||
	    sim_indexes_to_machines(sim, &inc->sm->config.nodes, inc->sm->all) &
	    BIT_ULL(event->from))
		return;
	model_cover("heartbeat from an unknown node", 1);
	inc->hello_sent_ms[event->from] = sim->now;
	sim_transmit(sim, inc, BIT_ULL(event->from), inc->hello, inc->hello_len);
}

/* Until the nodelist is corrected, only the side that starts first may form a cluster. */
bool sim_may_form_cluster(const struct sim *sim, const struct sim_inc *inc)
{
	return sim->healed || lone_node_boots_first(sim) == (inc->sm->config.nodes.nr == 1);
}
