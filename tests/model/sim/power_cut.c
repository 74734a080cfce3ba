// SPDX-License-Identifier: GPL-2.0-only
/*
 * With --power-cuts, a healthy cluster starts one nodelist change, and all or some of its machines
 * lose power at a random point of that change. The machines then boot and fail in a random order,
 * in several rounds. The network works, and no administrator helps. After each round:
 *
 *  - if the running machines are a majority, all of them must return to service;
 *  - a member whose machine kept its power must not have been evicted or fenced.
 *
 * With --witness, one machine is a witness, and every attempt to fence it fails. It may stay off.
 */
#include "sim.h"

#define POLL_MS		200
#define CHANGE_POLL_MS	5
#define CHANGE_MS	700	/* the power fails before any member becomes suspect */
#define RESUME_MS	60000	/* limit for a majority to return to service */
#define BLOCKED_MS	5000	/* maximum length of a round without a majority */
#define ROUNDS		4

enum phase { FORMING, CHANGING, SETTLING };

static struct {
	enum phase phase;
	u32 round;
	u64 deadline;
	u64 version;		/* the power fails soon after this nodelist has reached a disk */
	u64 late;		/* a member that keeps its power, but misses that nodelist */
	u64 switched_on;	/* machines that run, unless they are rebooting after a fence */
	struct sim_inc *members[SIM_NODES];	/* at the start of the round */
	bool must_resume;
	bool witness_restarted;
} cut;

void sim_power_cut_setup(struct sim *sim)
{
	struct cman_config *config = &sim->config;
	u32 nr = sim->witness ? 3U + 2 * sim_chance(sim, 200) : 2 + sim_random_below(sim, 4);

	/* The last machine is a spare, which the change may add. */
	sim->n = nr + 1;
	sim_start_first_machines(sim, nr);
	config->two_node = nr == 2;
	config->wait_for_all = false;
	sim->witnesses = sim->witness ? BIT_ULL(nr - 1) : 0;
	sim->unfenceable = sim->witnesses;
	sim_disable_random_faults(sim);
	sim->slow_io = 0;
	cut.switched_on = BIT_ULL(nr) - 1;
	cut.deadline = RESUME_MS;
	sim_schedule_event(sim, SIM_POWER_CUT, POLL_MS);
}

static void request_change(struct sim *sim)
{
	u32 nr = sim->n - 1, kind = sim_random_below(sim, 6);
	struct sim_inc *inc = sim_current_incarnation(sim, sim_random_below(sim, nr));
	struct cman_nodelist list = inc->sm->config.nodes;
	struct cman_event event = { .type = CMAN_EV_RECONFIG, .reconfig.nodes = &list };
	struct cman_node *node = &list.node[sim_random_below(sim, nr)];

	if (kind == 0) {
		cman_nodelist_add(&list, sim->n, 1);
	} else if (kind == 1) {
		node->state = CMAN_NODE_REMOVED;
		node->votes = 0;
	} else if (kind == 2) {
		node->votes = 2 + sim_random_below(sim, 2);
	} else {
		list.failure_timeout_ms = 1100;
		list.two_node = sim->config.two_node;
	}
	sim_feed_event(sim, inc, &event);
}

static void switch_off(struct sim *sim, u64 machines)
{
	u32 i;

	cman_for_each(i, machines) {
		sim_crash(sim, i);
		sim->machines[i].out_of_service = true;
	}
	cut.switched_on &= ~machines;
}

/* After a short boot, a machine still receives packets from before the power cut. */
static void switch_on(struct sim *sim, u64 machines)
{
	u32 boot_ms = sim_chance(sim, 300) ? 30 : 1600;
	u32 i;

	cman_for_each(i, machines) {
		sim->machines[i].out_of_service = false;
		sim_schedule_event(sim, SIM_START,
				   sim->now + sim_random_below(sim, boot_ms))->node = i;
	}
	cut.switched_on |= machines;
}

/* Returns the newest nodelist that any machine that is switched on has, on disk or in memory. */
static const struct cman_nodelist *newest_running_nodelist(struct sim *sim)
{
	const struct cman_nodelist *newest = &sim->machines[__ffs64(cut.switched_on)].disk;
	u32 i;

	cman_for_each(i, cut.switched_on) {
		const struct sim_inc *inc = sim_current_incarnation(sim, i);
		const struct cman_nodelist *list = inc ? &inc->sm->config.nodes :
							 &sim->machines[i].disk;

		if (list->version > newest->version)
			newest = list;
	}
	return newest;
}

static u64 machines_to_resume(struct sim *sim)
{
	const struct cman_nodelist *list = newest_running_nodelist(sim);

	return cut.switched_on &
	       sim_indexes_to_machines(sim, list, cman_nodes_eligible_to_join(list));
}

/* Returns true if a member that had joined its groups runs in a cluster with two_node. */
static bool has_two_node_member(struct sim *sim)
{
	const struct cman_nodelist *list = newest_running_nodelist(sim);
	u32 i;

	cman_for_each(i, cut.switched_on)
		if (cut.members[i] && cut.members[i]->up && cut.members[i]->core->has_state)
			return list->version ? list->two_node : sim->config.two_node;
	return false;
}

static bool witness_is_missing(struct sim *sim)
{
	return sim->witnesses & ~machines_to_resume(sim);
}

static bool can_resume_unattended(struct sim *sim)
{
	if (!cut.switched_on)
		return false;
	return has_two_node_member(sim) ||
	       sim_is_majority(sim, newest_running_nodelist(sim), machines_to_resume(sim));
}

static bool has_resumed(struct sim *sim)
{
	u32 i;

	cman_for_each(i, machines_to_resume(sim)) {
		const struct sim_inc *inc = sim_current_incarnation(sim, i);

		if (!sim_is_in_service(inc) || !inc->sm->quorate.is_quorate ||
		    (inc->sm->members & ~cut.switched_on))
			return false;
	}
	return true;
}

static void check_members_survived(void)
{
	u32 i;

	cman_for_each(i, cut.switched_on)
		if (cut.members[i] && !cut.members[i]->up && !cut.members[i]->leaving)
			model_fail("healthy member %u was evicted or fenced", i + 1);
}

static void start_round(struct sim *sim, u64 off, u64 on)
{
	u32 i;

	sim_trace(sim, NULL, "round %u: switching off %llx and on %llx", cut.round,
		  (unsigned long long)off, (unsigned long long)on);
	cut.witness_restarted = false;
	cman_for_each(i, sim->witnesses & off & on)
		cut.witness_restarted = sim_is_in_service(sim_current_incarnation(sim, i));
	switch_off(sim, off);
	for (i = 0; i < sim->n; i++) {
		struct sim_inc *inc = sim_current_incarnation(sim, i);

		cut.members[i] = NULL;
		if (inc && inc->core->joined && !sim_agent_runs_for(sim, i))
			cut.members[i] = inc;
	}
	switch_on(sim, on);
	sim->calm_at = sim->now + BLOCKED_MS;
	cut.phase = SETTLING;
	cut.must_resume = can_resume_unattended(sim);
	cut.deadline = sim->now + (cut.must_resume ? RESUME_MS : sim_random_below(sim, BLOCKED_MS));
}

static void start_change(struct sim *sim)
{
	cut.phase = CHANGING;
	cut.deadline = sim->now + (sim_chance(sim, 300) ? sim_random_below(sim, 200) : CHANGE_MS);
	cut.version = sim->newest.version + 1 + sim_random_below(sim, 2);
	if (sim_chance(sim, 400))
		cut.late = BIT_ULL(sim_random_below(sim, sim->n - 1));
	if (cut.version % 2)
		sim->slow_disks = sim_random(sim) | sim_random(sim);
	request_change(sim);
}

static void cut_power(struct sim *sim)
{
	u64 all = cut.switched_on, off = all, newest = 0, on;
	u32 i;

	cman_for_each(i, all)
		if (sim->machines[i].disk.version == sim->newest.version)
			newest |= BIT_ULL(i);
	if (cut.late || sim_chance(sim, 200))
		off &= ~cut.late & (sim_random(sim) | sim_random(sim));
	model_cover("power cut of all nodes with different stored nodelists",
		    off == all && newest != all);
	on = off & (sim_random(sim) | sim_random(sim));
	/* Often let the machines that missed the newest nodelist form a cluster first. */
	if (off == all && newest != all && sim_chance(sim, 700))
		on = all & ~newest;
	sim->slow_disks = 0;
	sim_restore_links(sim);
	start_round(sim, off, on);
}

static void continue_change(struct sim *sim)
{
	u32 i;

	cman_for_each(i, cut.late)
		if (sim->machines[i].disk.version + 1 == cut.version)
			sim_cut_links(sim, ~0ULL, cut.late);
	if (sim->now >= cut.deadline ||
	    (sim->newest.version >= cut.version && sim_chance(sim, 400)))
		cut_power(sim);
}

static void start_next_round(struct sim *sim)
{
	u64 all = BIT_ULL(sim->n - 1) - 1;
	u64 off = cut.switched_on & sim_random(sim);

	if (sim_chance(sim, 500))
		off &= sim_random(sim);
	if (++cut.round < ROUNDS) {
		start_round(sim, off, all & (off | ~cut.switched_on) &
				      (sim_random(sim) | sim_random(sim)));
		return;
	}
	switch_on(sim, all & ~cut.switched_on);
	sim->heal_at = sim->now;
	sim_stop_faults(sim);
}

static void finish_round_if_settled(struct sim *sim)
{
	check_members_survived();
	if (!cut.must_resume || !can_resume_unattended(sim)) {
		if (cut.must_resume || sim->now >= cut.deadline)
			start_next_round(sim);
	} else if (has_resumed(sim)) {
		model_cover("majority resumed", 1);
		model_cover("resumed without the witness", witness_is_missing(sim));
		model_cover("resumed with a restarted witness", cut.witness_restarted);
		model_cover("one of two nodes continued during a change",
			    hweight64(cut.switched_on) == 1 && has_two_node_member(sim) &&
			    cman_is_joint_config(newest_running_nodelist(sim)));
		start_next_round(sim);
	} else if (sim->now >= cut.deadline) {
		sim_trace_cluster_state(sim);
		model_fail("a connected majority did not resume");
	}
}

void sim_power_cut_step(struct sim *sim)
{
	if (sim->healed)
		sim_provision_new_hosts(sim);
	else if (cut.phase == SETTLING)
		finish_round_if_settled(sim);
	else if (cut.phase == CHANGING)
		continue_change(sim);
	else if (has_resumed(sim) && sim_witness_is_proven(sim, cut.switched_on))
		start_change(sim);
	else if (sim->now >= cut.deadline)
		model_fail("the cluster did not form");
	sim_schedule_event(sim, SIM_POWER_CUT,
			   sim->now + (cut.phase == CHANGING ? CHANGE_POLL_MS : POLL_MS));
}
