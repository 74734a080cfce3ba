// SPDX-License-Identifier: GPL-2.0-only
/* The event loop that runs one seed, the options, and the required coverage. */
#include <stdlib.h>
#include "sim.h"

#define STEPS_MAX 1000000	/* a normal seed needs some tens of thousands of events */

/* Rejoin without a reboot, once the previous incarnations have no writes in flight. */
void sim_rejoin(struct sim *sim, u32 node)
{
	struct sim_machine *machine = &sim->machines[node];
	u32 i;

	if (!machine->powered || machine->inc != ~0U)
		return;
	for (i = 0; i < sim->nr_incs; i++)
		if (sim->incs[i]->node == node && sim->incs[i]->inflight &&
		    sim->incs[i]->load_id == machine->load_id) {
			sim_schedule_event(sim, SIM_REJOIN, sim->now + 50)->node = node;
			return;
		}
	sim_incarnation_start(sim, node);
}

/*
 * Stop writing, wait for the writes in flight, and request to leave. Give up waiting for the leave
 * to be confirmed after two seconds.
 */
void sim_leave(struct sim *sim, const struct sim_event *event)
{
	struct sim_inc *inc = sim->incs[event->inc];
	struct cman_event in = { .type = CMAN_EV_LEAVE };
	struct sim_event *again;

	inc->leaving = true;
	inc->core->writing = false;
	if (event->a) {
		sim_trace(sim, inc, "leaves without confirmation");
		sim_incarnation_end(sim, inc);
		sim_schedule_event(sim, SIM_REJOIN, sim->now + 500)->node = inc->node;
		return;
	}
	again = sim_schedule_event(sim, SIM_LEAVE, sim->now + (inc->inflight ? 50 : 2000));
	again->inc = inc->id;
	again->a = !inc->inflight;
	if (!inc->inflight)
		sim_feed_event(sim, inc, &in);
}

/* Submits a numbered test message, as a consumer would. Returns true if it was accepted. */
static bool submit_numbered_msg(struct sim *sim, struct sim_inc *inc, u32 large_chance)
{
	struct cman_event in = { .type = CMAN_EV_SUBMIT };
	u8 data[VCS_MSG_MAX];

	memset(data, (u8)inc->app_seq, sizeof(data));
	data[0] = SIM_MSG_APP;
	put_unaligned_le64(inc->app_seq + 1, data + 1);
	in.submit.data = data;
	in.submit.len = sim_chance(sim, large_chance) ? VCS_MSG_MAX :
							9 + sim_random_below(sim, 100);
	sim_feed_event(sim, inc, &in);
	if (!inc->up || sim->actions.result)
		return false;
	inc->app_seq++;
	return true;
}

/* Submits a test message, or with --wide sometimes a burst, and schedules the next submission. */
void sim_submit_consumer_msg(struct sim *sim, struct sim_inc *inc)
{
	u32 nr = 1, large_chance = 100;

	sim_schedule_event(sim, SIM_SUBMIT, sim->now + 20 + sim_random_below(sim, 800))->inc =
		inc->id;
	if (!inc->core->joined || inc->paused_until > sim->now || inc->stalled_until > sim->now)
		return;
	if (sim->wide && !sim->healed && sim_chance(sim, 100)) {
		nr += sim_random_below(sim, 80);
		large_chance = sim_chance(sim, 500) ? 0 : 400;
	}
	while (nr-- && submit_numbered_msg(sim, inc, large_chance))
		;
}

static void deliver_admission_reply(struct sim *sim, const struct sim_event *event)
{
	struct cman_event in = { .type = CMAN_EV_ADMIT };

	in.admit.cookie = event->a;
	in.admit.granted = event->b;
	sim_feed_event(sim, sim->incs[event->inc], &in);
}

static void dispatch_event(struct sim *sim, struct sim_event *event)
{
	struct sim_inc *inc = event->inc == ~0U ? NULL :
				sim->incs[event->inc];

	/* Drop the events of an incarnation that has ended, except for its writes in flight. */
	if (inc && !inc->up && event->type != SIM_WRITE_DONE)
		return;
	switch (event->type) {
	case SIM_TICK:
		sim_tick(sim, event);
		break;
	case SIM_DEADLINE:
		sim_deadline(sim, inc);
		break;
	case SIM_PACKET:
		sim_receive(sim, event);
		break;
	case SIM_WORK:
		sim_run_queued_actions(sim, inc);
		break;
	case SIM_ADMIT:
		deliver_admission_reply(sim, event);
		break;
	case SIM_AGENT:
		sim_agent_complete(sim, event);
		break;
	case SIM_WRITE:
		sim_issue_disk_write(sim, inc);
		break;
	case SIM_WRITE_DONE:
		sim_complete_disk_write(sim, event);
		break;
	case SIM_START:
		sim_boot(sim, event->node);
		break;
	case SIM_REJOIN:
		sim_rejoin(sim, event->node);
		break;
	case SIM_SUBMIT:
		sim_submit_consumer_msg(sim, inc);
		break;
	case SIM_LEAVE:
		sim_leave(sim, event);
		break;
	case SIM_CHAOS:
		sim_inject_next_fault(sim);
		break;
	case SIM_RESTORE_LINKS:
		sim_restore_links(sim);
		break;
	case SIM_REPARTITION:
		sim_repartition(sim, event->a, event->b);
		break;
	case SIM_HEAL:
		sim_stop_faults(sim);
		break;
	case SIM_LONE_RESTART:
		sim_lone_node_rejoin(sim);
		break;
	case SIM_PORTS:
		sim_switch_set_ports(sim, event->a);
		break;
	case SIM_ADMIN:
		sim_reconfig_admin_step(sim);
		break;
	case SIM_STORE:
		sim_nodelist_store(sim, inc);
		break;
	case SIM_POWER_CUT:
		sim_power_cut_step(sim);
		break;
	case SIM_LOST_WITNESS:
		sim_lost_witness_step(sim);
		break;
	case SIM_DETECTION:
		sim_detection_inject_fault(sim);
		break;
	case SIM_CHECK_REMOVAL:
		sim_detection_check_removal(sim, event->a, event->b);
		break;
	case SIM_CHECK_PROGRESS:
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
	sim->rng = sim_hash64(seed);
	sim_setup(sim);
	sim_trace(sim, NULL, "%u nodes, two_node %d, wait_for_all %d, reboot_fences %d",
		  sim->n, sim->config.two_node, sim->config.wait_for_all,
		  sim->config.reboot_fences);
	while (!done && sim_pop_event(sim, &event)) {
		sim->now = event.at;
		dispatch_event(sim, &event);
		if (sim->steps > STEPS_MAX)
			model_fail("probable livelock: the seed needs more than %u events",
				   STEPS_MAX);
		free(event.data);
		if (event.type == SIM_CHECK_PROGRESS)
			done = sim_poll_convergence(sim);
	}
	model_cover("cold start without a fence", sim_is_cold_start_seed(sim));
}

/* Lists the events that must occur in at least one seed when --require-coverage is given. */
static void require_coverage(const struct sim *sim)
{
	model_require_coverage("write");
	model_require_coverage("message delivered");
	model_require_coverage("group recovery completed");
	model_require_coverage("view");
	model_require_coverage("fence");
	if (sim->detection) {
		model_require_coverage("outage of about the failure timeout");
		model_require_coverage("pause just within the failure timeout");
		model_require_coverage("removal at the failure timeout");
		model_require_coverage("removal after a death notice");
		model_require_coverage("death notice that some members miss");
		return;
	}
	if (sim->wide) {
		model_require_coverage("wide SUBMIT");
		model_require_coverage("wide ACCEPT");
		model_require_coverage("wide ACCEPT resent");
		model_require_coverage("wide batch in a PROMISE");
		model_require_coverage("wide batch for a lagging member");
		model_require_coverage("large packet exceeds the MTU");
		model_require_coverage("view of old and new releases");
		return;
	}
	if (sim->lost_witness) {
		model_require_coverage("resumed without the witness");
		model_require_coverage("witness with an abandoned view");
		model_require_coverage("cold start beside a running witness");
		model_require_coverage("witness admitted in an abandoned view");
		model_require_coverage("lone witness leaves");
		model_require_coverage("witness refused as a writer");
		model_require_coverage("witness continues after fencing the survivors");
		model_require_coverage("former witness writes");
		return;
	}
	if (sim->power_cuts) {
		model_require_coverage("power cut of all nodes with different stored nodelists");
		model_require_coverage("majority resumed");
		model_require_coverage("member adopts a joint nodelist");
		model_require_coverage("member adopts a final nodelist");
		if (sim->witness) {
			model_require_coverage("resumed with a restarted witness");
			model_require_coverage("resumed without the witness");
		} else {
			model_require_coverage("one of two nodes continued during a change");
		}
		return;
	}
	model_require_coverage("takeover with a recovered value");
	model_require_coverage("restart while still a member");
	model_require_coverage("restart of all nodes");
	model_require_coverage("formation race");
	model_require_coverage("eviction");
	model_require_coverage("decision without a majority");
	model_require_coverage("rejoin counts as fenced");
	model_require_coverage("join blocked by a fence");
	model_require_coverage("join blocked by a fence agent");
	model_require_coverage("starved node");
	model_require_coverage("stalled node");
	model_require_coverage("packet replayed");
	if (sim->daemon)
		model_require_coverage("daemon restart");
	else
		model_require_coverage("death notice while a successor is a member");
	if (sim->even_splits)
		model_require_coverage("quorate with half of the votes");
	if (sim->links)
		model_require_coverage("link change");
	if (sim->timeouts)
		model_require_coverage("failure timeout change");
	if (sim->reconfig && sim->even_splits)
		model_require_coverage("forced quorum");
	if (sim->reconfig) {
		model_require_coverage("nodelist change");
		model_require_coverage("forced nodelist");
		model_require_coverage("newer nodelist adopted");
		model_require_coverage("formation with a joint nodelist");
		model_require_coverage("removal learned late");
		model_require_coverage("removal notice");
		if (!sim->daemon)
			model_require_coverage("late start with an outdated nodelist");
		return;
	}
	model_require_coverage("two_node fence race");
	model_require_coverage("mutual storage fence");
	if (sim->force_nodes)
		return;
	model_require_coverage("cold start without a fence");
	model_require_coverage("heartbeat from an unknown node");
	if (sim->daemon)
		return;
	model_require_coverage("switch restart without a fence");
	model_require_coverage("script: stale pre-quorum fences");
	model_require_coverage("script: better informed non-member");
}

static bool setup_simulation(void)
{
	u32 nodes = simulation.force_nodes;

	simulation.reconfig |= simulation.power_cuts || simulation.lost_witness;
	require_coverage(&simulation);
	if (simulation.wide && simulation.daemon)
		return false;
	return !nodes || (nodes >= 2 && nodes <= SIM_NODES && !simulation.reconfig);
}

static uint64_t now_ns(void)
{
	return simulation.now * 1000000;
}

int main(int argc, char **argv)
{
	static const struct model_option options[] = {
		{ "daemon", "run the nodes in daemons that restart", &simulation.daemon, NULL },
		{ "reconfig", "change the nodelist during the run", &simulation.reconfig, NULL },
		{ "even-splits", "use the tie-breaker", &simulation.even_splits, NULL },
		{ "links", "with --reconfig, also change links", &simulation.links, NULL },
		{ "timeouts", "with --reconfig, also change the failure timeout",
		  &simulation.timeouts, NULL },
		{ "power-cuts", "cut the power during a nodelist change, and check liveness",
		  &simulation.power_cuts, NULL },
		{ "witness", "make one node a witness", &simulation.witness, NULL },
		{ "lost-witness", "cut off a witness that knows more than the survivors",
		  &simulation.lost_witness, NULL },
		{ "detection", "inject one fault, and check when its victims are removed",
		  &simulation.detection, NULL },
		{ "wide", "send bursts in wide batches, beside nodes of an older release",
		  &simulation.wide, NULL },
		{ "nodes", "use this number of nodes", NULL, &simulation.force_nodes },
		{ }
	};
	static const struct model model = {
		.options = options, .setup = setup_simulation, .run = run_seed, .now_ns = now_ns,
	};

	return model_main(&model, argc, argv);
}
