// SPDX-License-Identifier: GPL-2.0-only
/* The configuration of each seed, random fault injection, and the final liveness check. */
#include "sim.h"

#define CONVERGE_MS 90000	/* limit for reaching one view after the faults stop */
#define DELIVERY_MS 10000	/* limit for message delivery after convergence */

static void choose_nodelist(struct sim *sim)
{
	struct cman_config *config = &sim->config;
	u32 i;

	sim->n = 2 + sim_random_below(sim, 6);
	if (sim_chance(sim, 200))
		sim->n = 2;
	sim->adversary = sim->seed / 2 % 2 && !sim_is_scripted_seed(sim) &&
			 !sim_is_cold_start_seed(sim) && !sim_is_lone_node_seed(sim) &&
			 !sim_is_switch_restart_seed(sim) && !sim->reconfig;
	/*
	 * Use five nodes most often. In a smaller cluster, any two majorities share at least half
	 * of their nodes, which hides bugs from the adversary.
	 */
	if (sim->adversary)
		sim->n = sim_chance(sim, 500) ? 5 : 3 + sim_random_below(sim, 5);
	if (sim->force_nodes)
		sim->n = sim->force_nodes;
	config->nodes.nr = sim->n;
	for (i = 0; i < sim->n; i++) {
		config->nodes.node[i].nodeid = 1 + i * (1 + sim->n % 3);
		config->nodes.node[i].votes = 1;
	}
	config->two_node = sim->n == 2 && sim_chance(sim, 850);
	if (sim->n > 2 && sim_chance(sim, 150))
		config->nodes.node[sim_random_below(sim, sim->n)].votes =
			sim_random_below(sim, 3);
	config->nodelist_digest = sim->n;
}

static void choose_options(struct sim *sim)
{
	struct cman_config *config = &sim->config;

	config->heartbeat_ms = 100;
	config->dead_threshold = 10;
	config->stall_ms = 1500;
	config->fence_delay_ms = 500;
	config->formation_wait_ms = 2500;
	config->join_wait_ms = (u32)(sim->seed % 4 * 1000);
	sim->storage_fence = config->two_node ? sim_chance(sim, 400) :
			     sim->seed % 5 == 3;
	config->wait_for_all = config->two_node || sim_chance(sim, 200);
	config->reboot_fences = sim_chance(sim, 600);
	config->nodeid = config->nodes.node[0].nodeid;
	config->single_decision = sim->daemon;
	config->early_delivery = sim->daemon || sim->seed % 4;
	config->always_send_decide = !sim->daemon && sim->seed % 4 > 1;
	config->tie_breaker = sim->even_splits;
	config->large_batches = sim->daemon;
}

static void choose_fault_rates(struct sim *sim)
{
	sim->loss = sim_chance(sim, 500) ? sim_random_below(sim, 150) : 0;
	sim->dup = sim_chance(sim, 500) ? sim_random_below(sim, 100) : 0;
	sim->reorder = sim_chance(sim, 500) ? sim_random_below(sim, 100) : 0;
	sim->delay_max = 1 + sim_random_below(sim, sim_chance(sim, 300) ? 150 : 10);
	sim->use_replay = sim_chance(sim, 500);
	sim->fence_fail = sim_chance(sim, 400) ? sim_random_below(sim, 700) : 0;
	sim->fence_min = 50;
	sim->fence_ms = 100 + sim_random_below(sim, 3000);
	sim->rejoin_ms = 3000;
	sim->slow_io = sim_random_below(sim, 80);
	sim->chaos_ms = 500 + sim_random_below(sim, 5000);
	if (sim->wide) {
		sim->old_release = sim_chance(sim, 400) ? 250 : 0;
		sim->small_mtu = sim_chance(sim, 250) ? sim_random(sim) : 0;
	}
	if (sim->storage_fence) {
		/* Make it likely that two nodes fence each other at the same time. */
		sim->fence_ms = 3000;
		sim->chaos_ms = 8000;
	}
}

/* For a scenario that injects its own faults, and checks liveness after each of them. */
void sim_disable_random_faults(struct sim *sim)
{
	sim->adversary = false;
	sim->storage_fence = false;
	sim->fence_fail = 0;
	sim->fence_ms = 500;
	sim->rejoin_ms = 1000;
	sim->loss = 0;
	sim->reorder = 0;
	sim->delay_max = 1 + sim_random_below(sim, 30);
}

/* Some seeds run a special scenario, which overrides the random configuration. */
static void choose_scenario(struct sim *sim)
{
	if (sim->detection) {
		sim_detection_setup(sim);
		return;
	}
	if (sim->lost_witness) {
		sim_lost_witness_setup(sim);
		return;
	}
	if (sim_is_scripted_seed(sim))
		sim_script_setup(sim);
	if (sim->adversary)
		sim_adversary_setup(sim);
	if (sim_is_cold_start_seed(sim))
		sim_cold_start_setup(sim);
	if (sim_is_lone_node_seed(sim))
		sim_lone_node_setup(sim);
	if (sim_is_switch_restart_seed(sim))
		sim_switch_restart_setup(sim);
	if (sim->power_cuts)
		sim_power_cut_setup(sim);
	else if (sim->reconfig)
		sim_reconfig_setup(sim);
	if (sim->witness && !sim->power_cuts && sim->n > 2 && !sim->scripted && !sim->fault_free) {
		u64 first = sim_machines_eligible_to_join(sim);

		sim->witnesses = BIT_ULL(sim->reconfig ? __ffs64(first) : sim->n - 1);
		sim->unfenceable |= sim->witnesses;
	}
}

static void init_machines(struct sim *sim)
{
	u32 i;

	for (i = 0; i < sim->n; i++) {
		u64 id[2] = { sim_random(sim), sim_random(sim) };

		sim->machines[i].inc = ~0U;
		sim->machines[i].load_id = sim_random(sim) | 1;
		memcpy(sim->machines[i].machine_id, id, VCS_MACHINE_ID_LEN);
		if (sim->fault_free || sim->power_cuts || sim->lost_witness)
			continue;
		sim_schedule_event(sim, SIM_START, sim_random_below(sim, sim_chance(sim, 850) ?
								    2000 : 15000))->node = i;
	}
}

void sim_setup(struct sim *sim)
{
	u32 heal_at;

	choose_nodelist(sim);
	choose_options(sim);
	choose_fault_rates(sim);
	choose_scenario(sim);
	init_machines(sim);
	if (sim->power_cuts || sim->lost_witness)
		return;
	heal_at = 15000 + sim_random_below(sim, 25000);
	if (!sim->heal_at)
		sim->heal_at = heal_at;
	if (!sim->detection)
		sim_schedule_event(sim, SIM_CHAOS, sim_random_below(sim, 6000));
	sim_schedule_event(sim, SIM_HEAL, sim->heal_at);
}

void sim_cut_links(struct sim *sim, u64 from, u64 to)
{
	u32 a, b;

	for (a = 0; a < sim->n; a++)
		for (b = 0; b < sim->n; b++)
			if ((from & BIT_ULL(a)) && (to & BIT_ULL(b)))
				sim->cut[a][b] = true;
}

void sim_restore_links(struct sim *sim)
{
	memset(sim->cut, 0, sizeof(sim->cut));
	memset(sim->slow, 0, sizeof(sim->slow));
}

static void partition_randomly(struct sim *sim)
{
	u64 side = sim_random(sim);

	sim_cut_links(sim, side, ~side);
	sim_cut_links(sim, ~side, side);
}

static void crash_node(struct sim *sim, u32 node)
{
	u64 off = sim_chance(sim, 400) ? 50 + sim_random_below(sim, 700) :
					 1000 + sim_random_below(sim, 8000);

	if (off % 2)
		sim_send_death_notice(sim, node, ~0ULL);
	sim_crash(sim, node);
	sim_schedule_event(sim, SIM_START, sim->now + off)->node = node;
}

static void crash_random_nodes(struct sim *sim, u32 per_mille)
{
	u32 i;

	for (i = 0; i < sim->n; i++)
		if (sim_chance(sim, per_mille))
			crash_node(sim, i);
}

/* Hit the first node more often than the others, because it is usually the coordinator. */
static u32 choose_victim(struct sim *sim)
{
	return sim_chance(sim, 300) ? 0 : sim_random_below(sim, sim->n);
}

static void stall_pause_or_leave(struct sim *sim, struct sim_inc *inc)
{
	switch (sim_random_below(sim, 4)) {
	case 0:
		inc->stalled_until = sim->now + 500 + sim_random_below(sim, 5000);
		model_cover("stalled node", 1);
		break;
	case 1:
		sim_schedule_event(sim, SIM_LEAVE, sim->now)->inc = inc->id;
		break;
	default:
		inc->paused_until = sim->now + 100 + sim_random_below(sim, 4000);
	}
}

void sim_inject_next_fault(struct sim *sim)
{
	u32 node = choose_victim(sim), other = sim_random_below(sim, sim->n);
	struct sim_inc *inc = sim_current_incarnation(sim, node);

	if (sim->scripted) {
		sim_script_try_next_step(sim);
		return;
	}
	if (sim->healed || sim->fault_free)
		return;
	sim_schedule_event(sim, SIM_CHAOS, sim->now + 50 + sim_random_below(sim, sim->chaos_ms));
	if (sim_chance(sim, 500))
		sim_restore_links(sim);
	switch (sim_random_below(sim, 14)) {
	case 0:
	case 1:
	case 2:
		crash_node(sim, node);
		break;
	case 3:
		crash_random_nodes(sim, 500);
		break;
	case 4:
		if (sim_chance(sim, 300))
			crash_random_nodes(sim, 1000);
		break;
	case 5:
	case 6:
		partition_randomly(sim);
		break;
	case 7:
		sim_cut_links(sim, BIT_ULL(node), BIT_ULL(other));
		if (sim_chance(sim, 500))
			sim_cut_links(sim, BIT_ULL(other), BIT_ULL(node));
		break;
	case 8:
		if (sim_chance(sim, 500))
			sim_cut_links(sim, ~0ULL, BIT_ULL(node));
		else
			sim_cut_links(sim, BIT_ULL(node), ~0ULL);
		break;
	case 9:
	case 10:
		/* In half of the cases, delay the packets by about the failure timeout. */
		sim->slow[node] = sim_chance(sim, 500) ?
			900 + sim_random_below(sim, 400) :
			100 + sim_random_below(sim, 1500);
		break;
	case 11:
		if (sim->use_replay)
			sim_replay_captured(sim);
		break;
	default:
		if (inc)
			stall_pause_or_leave(sim, inc);
	}
}

/* Stop injecting faults, and power on every machine. */
void sim_stop_faults(struct sim *sim)
{
	u32 i;

	sim->healed = true;
	sim_trace(sim, NULL, "fault injection stopped");
	sim_restore_links(sim);
	sim->loss = 0;
	sim->reorder = 0;
	sim->fence_fail = 0;
	sim->unfenceable = 0;
	/* With long round trips, narrow batches could not carry the backlog of bursts in time. */
	if (sim->wide && sim->delay_max > 10) {
		sim_trace(sim, NULL, "the maximum delay drops from %u to 10 ms", sim->delay_max);
		sim->delay_max = 10;
	}
	for (i = 0; i < sim->n; i++)
		sim_boot(sim, i);
	if (sim->lone_node)
		sim_lone_node_rejoin(sim);
	sim_schedule_event(sim, SIM_CHECK_PROGRESS, sim->now + 500);
}

static u64 expected_members(const struct sim *sim)
{
	return sim->reconfig ? sim_machines_eligible_to_join(sim) : BIT_ULL(sim->n) - 1;
}

/* Returns true if @inc is writing or, if it has no listeners, is a quorate member. */
bool sim_is_in_service(const struct sim_inc *inc)
{
	if (!inc || !inc->core->joined)
		return false;
	return inc->unmounted ? inc->core->quorate : inc->core->writing;
}

static bool has_converged(struct sim *sim)
{
	struct sim_inc *first = sim_current_incarnation(sim, __ffs64(expected_members(sim)));
	u32 i;

	cman_for_each(i, expected_members(sim)) {
		struct sim_inc *inc = sim_current_incarnation(sim, i);

		if (!first || !sim_is_in_service(inc) ||
		    inc->core->view.nr_members != hweight64(expected_members(sim)) ||
		    cman_is_joint_config(&inc->nodelist) ||
		    inc->nodelist.version != sim->newest.version ||
		    inc->core->view.generation != first->core->view.generation ||
		    inc->uuid != first->uuid)
			return false;
	}
	return true;
}

static void record_msgs_to_await(struct sim *sim)
{
	u32 i;

	cman_for_each(i, expected_members(sim))
		sim->goal[i] = sim_current_incarnation(sim, i)->app_seq + 1;
}

static bool all_msgs_delivered(struct sim *sim)
{
	u32 i, k;

	cman_for_each(i, expected_members(sim))
		cman_for_each(k, expected_members(sim))
			if (sim_current_incarnation(sim, i)->core->last_from[k] < sim->goal[k])
				return false;
	return true;
}

static void trace_core_state(struct sim *sim, const struct sim_inc *inc)
{
	const struct sim_core *core = inc->core;
	u32 i;

	sim_trace(sim, inc, "    synced %d writing %d", core->synced, core->writing);
	for (i = 0; i < core->nr_fences; i++)
		if (!core->fences[i].fenced)
			sim_trace(sim, inc,
				  "    pending fence: node %u, incarnation %04x, by this node %d",
				  core->fences[i].nodeid,
				  (unsigned int)core->fences[i].incarnation & 0xffff,
				  core->fences[i].by_this_node);
}

#define NUM(v) ((unsigned long long)(v))

void sim_trace_cluster_state(struct sim *sim)
{
	u32 i;

	for (i = 0; i < sim->n; i++) {
		struct sim_inc *inc = sim_current_incarnation(sim, i);
		const struct cman_leader *leader;
		struct cman_status status;

		if (!inc) {
			sim_trace(sim, NULL, "node %u is not running, powered %d",
				  sim->config.nodes.node[i].nodeid, sim->machines[i].powered);
			continue;
		}
		leader = &inc->sm->paxos.leader;
		cman_sm_status(inc->sm, &status);
		sim_trace(sim, inc, "role %d quorate %d leading %d",
			  status.role, status.quorate, status.leading);
		sim_trace(sim, inc, "    coordinator %u generation %llu slot %llu",
			  status.coordinator, NUM(status.generation),
			  NUM(status.slot));
		sim_trace(sim, inc, "    members %llx unreachable %llx joining %llx",
			  NUM(status.members), NUM(status.unreachable),
			  NUM(status.joining));
		sim_trace(sim, inc, "    phase %d proposing %d answered %llx ended %llx",
			  leader->phase, leader->proposing,
			  NUM(leader->answered),
			  NUM(inc->sm->recover.ended));
		sim_trace(sim, inc, "    nodelist version %llu, stored %llu",
			  NUM(inc->sm->config.nodes.version), NUM(sim->machines[i].disk.version));
		trace_core_state(sim, inc);
	}
}

/* Returns true when the cluster has converged and messages have reached all members. */
bool sim_poll_convergence(struct sim *sim)
{
	u64 since = sim->converged ? sim->converged_at : sim->heal_at;

	if (!has_converged(sim)) {
		sim->converged = 0;
		since = sim->heal_at;
	} else if (!sim->converged) {
		sim->converged = 1;
		sim->converged_at = sim->now;
		since = sim->now;
		record_msgs_to_await(sim);
	} else if (all_msgs_delivered(sim)) {
		return true;
	}
	if (sim->now - since > (sim->converged ? DELIVERY_MS : CONVERGE_MS)) {
		sim_trace_cluster_state(sim);
		model_fail(sim->converged ? "messages were not delivered in time" :
			   "the cluster did not converge in time");
	}
	sim_schedule_event(sim, SIM_CHECK_PROGRESS, sim->now + 500);
	return false;
}
