// SPDX-License-Identifier: GPL-2.0-only
/* The event loop that runs one seed, the options, and the required coverage. */
#include <stdlib.h>
#include "sim.h"

#define STEPS_MAX 1000000	/* a healthy seed has some ten thousand */

/* The same kernel joins again when its earlier incarnations no longer write. */
void sim_rejoin(struct sim *sim, u32 node)
{
	struct sim_machine *machine = &sim->machines[node];
	u32 i;

	if (!machine->powered || machine->inc != ~0U)
		return;
	for (i = 0; i < sim->nr_incs; i++)
		if (sim->incs[i]->node == node && sim->incs[i]->inflight &&
		    sim->incs[i]->load_id == machine->load_id) {
			sim_post(sim, SIM_REJOIN, sim->now + 50)->node = node;
			return;
		}
	sim_inc_start(sim, node);
}

/* Stop writing, let what is in flight land, ask to leave, wait two seconds. */
void sim_leave(struct sim *sim, const struct sim_event *event)
{
	struct sim_inc *inc = sim->incs[event->inc];
	struct cman_event in = { .type = CMAN_EV_LEAVE };
	struct sim_event *again;

	inc->leaving = true;
	inc->core->gate = false;
	if (event->a) {
		sim_say(sim, inc, "goes without a decision");
		sim_inc_end(sim, inc);
		sim_post(sim, SIM_REJOIN, sim->now + 500)->node = inc->node;
		return;
	}
	again = sim_post(sim, SIM_LEAVE, sim->now + (inc->inflight ? 50 :
						     2000));
	again->inc = inc->id;
	again->a = !inc->inflight;
	if (!inc->inflight)
		sim_feed(sim, inc, &in);
}

/* A consumer's record; what it says is how many came before. */
void sim_app(struct sim *sim, struct sim_inc *inc)
{
	u8 data[VCS_MSG_MAX] = { 1 };
	struct cman_event in = { .type = CMAN_EV_SUBMIT };

	sim_post(sim, SIM_SUBMIT, sim->now + 20 + sim_below(sim, 800))->inc =
		inc->id;
	if (!inc->core->joined || inc->paused_until > sim->now ||
	    inc->stalled_until > sim->now)
		return;
	put_unaligned_le64(inc->app_seq + 1, data + 1);
	in.submit.data = data;
	in.submit.len = sim_chance(sim, 100) ? VCS_MSG_MAX :
					       9 + sim_below(sim, 100);
	sim_feed(sim, inc, &in);
	if (inc->up && !sim->actions.result)
		inc->app_seq++;
}

static void admit(struct sim *sim, const struct sim_event *event)
{
	struct cman_event in = { .type = CMAN_EV_ADMIT };

	in.admit.cookie = event->a;
	in.admit.granted = event->b;
	sim_feed(sim, sim->incs[event->inc], &in);
}

static void happen(struct sim *sim, struct sim_event *event)
{
	struct sim_inc *inc = event->inc == ~0U ? NULL :
				sim->incs[event->inc];

	/* Only what is under way to the disk outlives its incarnation. */
	if (inc && !inc->up && event->type != SIM_LAND)
		return;
	switch (event->type) {
	case SIM_TICK:
		sim_tick(sim, event);
		break;
	case SIM_PACKET:
		sim_arrive(sim, event);
		break;
	case SIM_WORK:
		sim_work_run(sim, inc);
		break;
	case SIM_ADMIT:
		admit(sim, event);
		break;
	case SIM_AGENT:
		sim_agent_done(sim, event);
		break;
	case SIM_WRITE:
		sim_write(sim, inc);
		break;
	case SIM_LAND:
		sim_land(sim, event);
		break;
	case SIM_START:
		sim_boot(sim, event->node);
		break;
	case SIM_REJOIN:
		sim_rejoin(sim, event->node);
		break;
	case SIM_SUBMIT:
		sim_app(sim, inc);
		break;
	case SIM_LEAVE:
		sim_leave(sim, event);
		break;
	case SIM_CHAOS:
		sim_chaos(sim);
		break;
	case SIM_MEND:
		sim_mend(sim);
		break;
	case SIM_SIDES:
		sim_change_sides(sim, event->a, event->b);
		break;
	case SIM_HEAL:
		sim_heal(sim);
		break;
	case SIM_ALONE:
		sim_alone(sim);
		break;
	case SIM_PORTS:
		sim_ports(sim, event->a);
		break;
	case SIM_ADMIN:
		sim_tables_admin(sim);
		break;
	case SIM_STORE:
		sim_tables_store(sim, inc);
		break;
	case SIM_JUDGE:
		break;
	}
}

static struct sim simulation;

static void run_seed(uint64_t seed)
{
	struct sim *sim = &simulation;
	struct sim_event event;
	bool done = false;

	sim->seed = seed;
	sim->rng = sim_mix(seed);
	sim_setup(sim);
	sim_say(sim, NULL, "%u nodes, two_node %d, wait_for_all %d, reboot_fences %d",
		sim->n, sim->config.two_node, sim->config.wait_for_all,
		sim->config.reboot_fences);
	while (!done && sim_pop(sim, &event)) {
		sim->now = event.at;
		happen(sim, &event);
		if (sim->steps > STEPS_MAX)
			model_fail("more than %u events", STEPS_MAX);
		free(event.data);
		if (event.type == SIM_JUDGE)
			done = sim_judge(sim);
	}
	model_cover("cold start without a fence", sim_starts_cold(sim));
}

/* A run in which one of these events never happens has not tested enough. */
static void require_coverage(const struct sim *sim)
{
	model_require("write");
	model_require("record delivered");
	model_require("group round completed");
	model_require("view");
	model_require("fence");
	model_require("takeover with a recovered value");
	model_require("restart while still a member");
	model_require("restart of all nodes");
	model_require("formation race");
	model_require("eviction");
	model_require("decision without a majority");
	model_require("rejoin counts as fenced");
	model_require("join held for a fence");
	model_require("join held for a fence agent");
	model_require("starved node");
	model_require("stalled node");
	model_require("packet replayed");
	if (sim->keep)
		model_require("daemon restart");
	if (sim->tables) {
		model_require("table change");
		model_require("forced table");
		model_require("newer table adopted");
		model_require("formation with a joint table");
		model_require("removal learned late");
		model_require("removal notice");
		if (!sim->keep)
			model_require("late start with an outdated table");
		return;
	}
	model_require("two_node fence race");
	model_require("mutual storage fence");
	if (sim->force_nodes)
		return;
	model_require("cold start without a fence");
	model_require("heartbeat with a foreign table");
	if (sim->keep)
		return;
	model_require("switch restart without a fence");
	model_require("script: outdated fence proofs");
	model_require("script: better informed non-member");
}

static bool setup(void)
{
	u32 nodes = simulation.force_nodes;

	require_coverage(&simulation);
	return !nodes || (nodes >= 2 && nodes <= SIM_NODES && !simulation.tables);
}

static uint64_t now_ns(void)
{
	return simulation.now * 1000000;
}

int main(int argc, char **argv)
{
	static const struct model_option options[] = {
		{ "keep", "run the nodes in daemons that restart", &simulation.keep, NULL },
		{ "tables", "change the node table", &simulation.tables, NULL },
		{ "nodes", "use this number of nodes", NULL, &simulation.force_nodes },
		{ }
	};
	static const struct model model = {
		.options = options, .setup = setup, .run = run_seed, .now_ns = now_ns,
	};

	return model_main(&model, argc, argv);
}
