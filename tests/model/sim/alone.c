// SPDX-License-Identifier: GPL-2.0-only
/*
 * P9: the table of one machine names only that machine. Either all of them are in a
 * cluster before, and it leaves and comes back with that table; or it forms a cluster of its
 * own, and then the others boot. Whoever comes second hears the first and must not form
 * another cluster. In the end an administrator corrects the table.
 */
#include "sim.h"

#define EVERY 40
#define FIRST_MS 6000	/* the second ones come after that */

/* Leaves all other seeds as they are. */
bool sim_has_one_alone(const struct sim *sim)
{
	return !sim->force_nodes && !sim->tables && sim->seed % EVERY == EVERY - 3;
}

static bool is_first(const struct sim *sim)
{
	return sim->seed / EVERY % 2;
}

void sim_alone_setup(struct sim *sim)
{
	struct cman_config *config = &sim->config;
	u32 i;

	sim->calm = true;
	sim->heal_at = 20000;
	sim->n = 3 + sim_below(sim, 3);
	config->nodes.nr = sim->n;
	for (i = 0; i < sim->n; i++) {
		config->nodes.node[i].nodeid = 1 + i;
		config->nodes.node[i].votes = 1;
	}
	config->two_node = false;
	config->wait_for_all = false;
	config->join_wait_ms = 3000;
	config->nodelist_digest = sim->n;
	sim->loss = sim_below(sim, 50);
	sim->slow_io = 0;
	sim->alone = BIT_ULL(sim_below(sim, sim->n));
	for (i = 0; i < sim->n; i++)
		sim_post(sim, SIM_START, sim_below(sim, 500) +
			 (is_first(sim) && !(sim->alone & BIT_ULL(i)) ?
			  FIRST_MS : 0))->node = i;
	if (!is_first(sim))
		sim_post(sim, SIM_ALONE, FIRST_MS);
}

static void leave(struct sim *sim)
{
	struct sim_inc *inc = sim_inc_of(sim, __ffs64(sim->alone));

	if (inc)
		sim_post(sim, SIM_LEAVE, sim->now)->inc = inc->id;
	else
		model_fail("the one with its own table is gone");
}

/* Its next incarnation has the other table. */
void sim_alone(struct sim *sim)
{
	leave(sim);
	if (sim->healed)
		sim->alone = 0;
}

/* With which table does a machine join now? */
void sim_alone_config(const struct sim *sim, u32 node, struct cman_config *config)
{
	if (!(sim->alone & BIT_ULL(node)) || (!is_first(sim) && sim->now < FIRST_MS))
		return;
	config->nodes.nr = 1;
	config->nodes.node[0] = sim->config.nodes.node[node];
	config->nodelist_digest = 0;
}

/* A node sends its last HELLO to an outsider that it hears. */
void sim_alone_heard(struct sim *sim, struct sim_inc *inc,
		     const struct sim_event *event)
{
	if (!inc->up || !inc->hello_len || event->data[0] != CMAN_MSG_HELLO ||
	    (!sim->alone && !sim->tables) ||
	    (sim->tables && sim->now < inc->returned_ms[event->from] + 50) ||
	    sim_machines(sim, &inc->sm->config.nodes, inc->sm->all) & BIT_ULL(event->from))
		return;
	model_cover("heartbeat with a foreign table", 1);
	inc->returned_ms[event->from] = sim->now;
	sim_transmit(sim, inc, BIT_ULL(event->from), inc->hello, inc->hello_len);
}

/* The first of the two clusters that may not be at one time. */
bool sim_alone_may_form(const struct sim *sim, const struct sim_inc *inc)
{
	return sim->healed || is_first(sim) == (inc->sm->config.nodes.nr == 1);
}
