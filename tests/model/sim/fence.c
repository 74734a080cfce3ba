// SPDX-License-Identifier: GPL-2.0-only
/*
 * The fence agents and the shared disk. An agent runs on the node that requested the fence, and
 * dies with that node.
 */
#include "sim.h"

void sim_agent_start(struct sim *sim, struct sim_inc *inc, u32 nodeid,
		     u64 incarnation, u64 cookie, u32 delay_ms)
{
	u32 node = sim_node_index(sim, nodeid);
	struct sim_event *event;

	if (sim->fault_free)
		model_fail("node %u is being fenced in a fault-free run", nodeid);
	sim_trace(sim, inc, "fencing node %u, incarnation %04x", nodeid,
		  (unsigned int)incarnation & 0xffff);
	inc->core->agents[node]++;
	/* The fence delay applies only if the target has power. */
	if (!sim->machines[node].powered)
		delay_ms = 0;
	event = sim_schedule_event(sim, SIM_AGENT, sim->now + delay_ms + sim->fence_min +
				   sim_random_below(sim, sim->fence_ms));
	event->inc = inc->id;
	event->node = node;
	event->incarnation = incarnation;
	event->a = cookie;
}

/* Unlike the real core, its model can start to fence a node that is just being admitted. */
bool sim_agent_runs_for(struct sim *sim, u32 node)
{
	u32 i;

	for (i = 0; i < sim->n; i++) {
		const struct sim_inc *inc = sim_current_incarnation(sim, i);

		if (inc && inc->core->agents[node])
			return true;
	}
	return false;
}

/* A power fence reboots the machine. A storage fence leaves the machine running. */
static void fence_machine(struct sim *sim, u32 node)
{
	bool was_on = sim->machines[node].powered;
	u32 i;

	for (i = 0; i < sim->nr_incs; i++)
		if (sim->incs[i]->node == node)
			sim->incs[i]->fenced = true;
	model_cover("fence", 1);
	if (sim->storage_fence)
		return;
	sim_crash(sim, node);
	if (was_on)
		sim_schedule_event(sim, SIM_START, sim->now + 300 +
				   sim_random_below(sim, sim->rejoin_ms))->node = node;
}

static void defer_agent_completion(struct sim *sim, const struct sim_event *event, u64 at)
{
	struct sim_event *later = sim_schedule_event(sim, SIM_AGENT, at);

	later->inc = event->inc;
	later->node = event->node;
	later->incarnation = event->incarnation;
	later->a = event->a;
}

void sim_agent_complete(struct sim *sim, const struct sim_event *event)
{
	struct sim_inc *inc = sim->incs[event->inc];
	struct cman_event in = { .type = CMAN_EV_FENCED };
	u32 nodeid = sim->config.nodes.node[event->node].nodeid;
	u64 blocked = inc->paused_until > inc->stalled_until ?
		      inc->paused_until : inc->stalled_until;
	bool success;

	if (blocked > sim->now) {
		defer_agent_completion(sim, event, blocked);
		return;
	}
	inc->core->agents[event->node]--;
	success = !sim_chance(sim, sim->fence_fail) &&
		  !(sim->unfenceable & BIT_ULL(event->node));
	sim_trace(sim, inc, "fence of node %u, incarnation %04x: %s", nodeid,
		  (unsigned int)event->incarnation & 0xffff, success ? "succeeded" : "failed");
	if (success)
		fence_machine(sim, event->node);
	inc->core->agent_busy = false;
	if (!success)
		inc->core->agent_retry = sim->now + 1000;
	/* Only a pre-quorum fence has a cookie (event->a). Other results go to the core. */
	if (!event->a) {
		if (success)
			sim_core_report_fence_success(inc, nodeid);
		return;
	}
	sim->fencing_sides &= ~(1U << inc->node);
	in.fenced.cookie = event->a;
	in.fenced.success = success;
	sim_feed_event(sim, inc, &in);
}

/* Issue a write if the filesystem is running. Some writes are delayed. */
void sim_issue_disk_write(struct sim *sim, struct sim_inc *inc)
{
	struct sim_event *event;
	u64 at = sim->now + sim_random_below(sim, 5);

	if (inc->core->writing && inc->paused_until <= sim->now) {
		if (sim_chance(sim, sim->slow_io))
			at += sim_random_below(sim, 2000);
		inc->inflight++;
		event = sim_schedule_event(sim, SIM_WRITE_DONE, at);
		event->inc = inc->id;
		event->a = inc->core->write_generation;
		event->b = sim->now;
		event->incarnation = inc->core->listeners[SIM_FS].recovery_seq;
	}
	sim_schedule_event(sim, SIM_WRITE, sim->now + 40)->inc = inc->id;
}

void sim_complete_disk_write(struct sim *sim, const struct sim_event *event)
{
	struct sim_inc *inc = sim->incs[event->inc];

	inc->inflight--;
	if (inc->fenced || inc->dropped)
		return;
	model_cover("write", 1);
	sim_check_write(sim, inc, event->a, event->b);
	sim_groups_check_write(sim, inc, event->incarnation);
}
