// SPDX-License-Identifier: GPL-2.0-only
/*
 * With --lost-witness, a witness that cannot be fenced learns decisions that the survivors miss,
 * and then stays cut off (safety.rst, P11). Each seed runs these steps with random details:
 *
 *  1. The cluster forms, and records the witness (T7), which may have been a writer at first. Some
 *     seeds continue at a random point of the recording, and then check only safety.
 *  2. One storage node, the survivor, is usually cut off. It may have no listeners yet, in which
 *     case the others remove it without a fence. Otherwise its fence fails.
 *  3. The other storage nodes, or all of them, may leave. Or the witness restarts, and may try to
 *     join as a writer.
 *  4. The witness is cut off, and the other storage nodes reboot and reach the survivor. In a cold
 *     start, the survivor reboots too. They must all resume and write.
 *  5. Either the witness returns, which must not disturb them, or all but the survivor reboot and
 *     reach only the witness, which must not let them write beside the survivor.
 */
#include "sim.h"

#define POLL_MS		100
#define RESUME_MS	40000

enum step { FORM, RECORD, DIVERGE, LOSE_WITNESS, RESUME, RETURN, DEFECT };

static struct {
	enum step step;
	u64 deadline;
	u32 survivor;
	u32 witness;
	u64 others;
	bool hasty;		/* does not wait until the witness is recorded */
	bool cold_start;
	u64 first_incarnation;	/* of the witness, when the survivor was cut off */
	struct sim_inc *members[SIM_NODES];	/* when the witness returned */
} lost;

void sim_lost_witness_setup(struct sim *sim)
{
	struct cman_config *config = &sim->config;

	sim->n = sim_chance(sim, 700) ? 3 : 4 + sim_random_below(sim, 2);
	sim_start_first_machines(sim, sim->n);
	config->two_node = false;
	config->wait_for_all = true;
	sim_disable_random_faults(sim);
	lost.witness = sim_random_below(sim, sim->n);
	lost.survivor = (lost.witness + 1 + sim_random_below(sim, sim->n - 1)) % sim->n;
	lost.others = (BIT_ULL(sim->n) - 1) & ~BIT_ULL(lost.witness) & ~BIT_ULL(lost.survivor);
	lost.hasty = sim_chance(sim, 300);
	lost.cold_start = sim_chance(sim, 500);
	sim->slow_disks = lost.hasty ? sim_random(sim) : 0;
	sim->witnesses = sim_chance(sim, 800) ? BIT_ULL(lost.witness) : 0;
	sim->unfenceable = BIT_ULL(lost.witness) | BIT_ULL(lost.survivor);
	sim->unmounted = sim_chance(sim, 700) ? BIT_ULL(lost.survivor) : 0;
	lost.deadline = RESUME_MS;
	sim_schedule_event(sim, SIM_LOST_WITNESS, POLL_MS);
}

static bool in_service(struct sim *sim, u64 machines)
{
	u32 i;

	cman_for_each(i, machines) {
		const struct sim_inc *inc = sim_current_incarnation(sim, i);

		if (!sim_is_in_service(inc) || !inc->sm->quorate.is_quorate ||
		    inc->acceptors != machines)
			return false;
	}
	return true;
}

static void isolate(struct sim *sim, u32 node)
{
	sim_restore_links(sim);
	sim_cut_links(sim, BIT_ULL(node), ~0ULL);
	sim_cut_links(sim, ~0ULL, BIT_ULL(node));
}

static void reboot(struct sim *sim, u64 machines)
{
	u32 i;

	cman_for_each(i, machines) {
		sim_crash(sim, i);
		sim_schedule_event(sim, SIM_START,
				   sim->now + sim_random_below(sim, 2000))->node = i;
	}
}

static void leave(struct sim *sim, u64 machines)
{
	u32 i;

	cman_for_each(i, machines)
		if (sim_current_incarnation(sim, i))
			sim_schedule_event(sim, SIM_LEAVE, sim->now)->inc = sim->machines[i].inc;
}

static void next_step(struct sim *sim, enum step step, u32 ms)
{
	sim_trace(sim, NULL, "step %d", step);
	lost.step = step;
	lost.deadline = sim->now + ms;
}

static void start_recording(struct sim *sim)
{
	/* Like vcsctl, wait for all nodes only in the first boot, unless the user asks for it. */
	sim->config.wait_for_all = sim_chance(sim, 300);
	if (!sim->witnesses) {
		sim->witnesses = BIT_ULL(lost.witness);
		leave(sim, sim->witnesses);
	}
	next_step(sim, RECORD, lost.hasty ? sim_random_below(sim, 5000) : RESUME_MS);
}

static void cut_off_survivor(struct sim *sim)
{
	const struct sim_inc *witness = sim_current_incarnation(sim, lost.witness);

	lost.first_incarnation = witness ? witness->incarnation : 0;
	if (!lost.cold_start || sim_chance(sim, 500))
		isolate(sim, lost.survivor);
	next_step(sim, DIVERGE, sim_random_below(sim, lost.hasty ? 200 : 4000));
}

static void diverge(struct sim *sim)
{
	u32 kind = sim_random_below(sim, 5);

	if (kind == 0) {
		leave(sim, lost.others | (lost.cold_start ? BIT_ULL(lost.survivor) : 0));
		next_step(sim, LOSE_WITNESS, sim_random_below(sim, lost.cold_start ? 2500 : 600));
	} else if (kind == 4) {
		next_step(sim, LOSE_WITNESS, 0);
	} else {
		if (kind == 1 || lost.hasty)
			sim->witnesses = 0;
		if (kind == 2)
			reboot(sim, BIT_ULL(lost.witness) | (lost.hasty ? lost.others : 0));
		else
			leave(sim, BIT_ULL(lost.witness));
		next_step(sim, LOSE_WITNESS, sim_random_below(sim, 12000));
	}
}

static void lose_witness(struct sim *sim)
{
	const struct sim_inc *witness = sim_current_incarnation(sim, lost.witness);

	model_cover("former witness writes", witness && witness->core->writing);
	isolate(sim, lost.witness);
	reboot(sim, lost.others | (lost.cold_start ? BIT_ULL(lost.survivor) : 0));
	next_step(sim, RESUME, lost.hasty ? RESUME_MS / 3 : RESUME_MS);
}

/* A survivor without listeners registers them once it has continued without the witness. */
static bool storage_nodes_write(struct sim *sim)
{
	struct sim_inc *survivor = sim_current_incarnation(sim, lost.survivor);
	u32 i;

	cman_for_each(i, lost.others)
		if (sim_agent_runs_for(sim, i))
			return false;
	if (survivor && survivor->unmounted && survivor->core->quorate &&
	    !(survivor->acceptors & BIT_ULL(lost.witness))) {
		survivor->unmounted = false;
		sim_listeners_advance(sim, survivor);
	}
	return in_service(sim, lost.others | BIT_ULL(lost.survivor)) && survivor->core->writing;
}

static void reconnect_witness(struct sim *sim)
{
	const struct sim_inc *witness = sim_current_incarnation(sim, lost.witness);
	bool abandoned = witness && witness->witness && witness->core->joined &&
			 !(witness->acceptors & BIT_ULL(lost.survivor));
	u32 i;

	model_cover("resumed without the witness", 1);
	model_cover("witness with an abandoned view", abandoned);
	model_cover("witness admitted in an abandoned view",
		    abandoned && !lost.cold_start &&
		    witness->incarnation != lost.first_incarnation);
	model_cover("cold start beside a running witness",
		    lost.cold_start && witness && witness->core->joined);
	if (sim_chance(sim, 500)) {
		for (i = 0; i < sim->n; i++)
			lost.members[i] = sim_current_incarnation(sim, i);
		if (witness && !witness->core->joined)
			lost.members[lost.witness] = NULL;
		sim_restore_links(sim);
		next_step(sim, RETURN, RESUME_MS);
		return;
	}
	isolate(sim, lost.survivor);
	reboot(sim, lost.others);
	if (sim_chance(sim, 500))
		sim->unfenceable = BIT_ULL(lost.witness);
	next_step(sim, DEFECT, 15000);
}

/* Any join can interrupt quorum briefly, so check quorum only until the witness is evicted. */
static bool witness_has_rejoined(struct sim *sim)
{
	bool stale = lost.members[lost.witness] && lost.members[lost.witness]->excused &&
		     lost.members[lost.witness]->up;
	u32 i;

	cman_for_each(i, lost.others | BIT_ULL(lost.survivor))
		if (!lost.members[i]->up || (stale && !lost.members[i]->sm->quorate.is_quorate))
			model_fail("the returning witness disturbed node %u", i + 1);
	return in_service(sim, BIT_ULL(sim->n) - 1);
}

/* Returns false when the scenario is over. */
static bool advance(struct sim *sim)
{
	u64 all = BIT_ULL(sim->n) - 1;
	bool due = sim->now >= lost.deadline;

	switch (lost.step) {
	case FORM:
		if (in_service(sim, all))
			start_recording(sim);
		else if (due)
			model_fail("the cluster did not form");
		return true;
	case RECORD:
		if (lost.hasty ? due : in_service(sim, all) && sim_witness_is_proven(sim, all))
			cut_off_survivor(sim);
		else if (due)
			model_fail("the witness was not recorded");
		return true;
	case DIVERGE:
		if (due)
			diverge(sim);
		return true;
	case LOSE_WITNESS:
		if (due)
			lose_witness(sim);
		return true;
	case RESUME:
		if (storage_nodes_write(sim)) {
			reconnect_witness(sim);
			return true;
		}
		if (due && !lost.hasty) {
			sim_trace_cluster_state(sim);
			model_fail("the storage nodes did not resume without the witness");
		}
		return !due;
	case RETURN:
		if (witness_has_rejoined(sim))
			return false;
		if (due)
			model_fail("the witness did not rejoin");
		return true;
	default:
		return !due;
	}
}

void sim_lost_witness_step(struct sim *sim)
{
	if (advance(sim)) {
		sim_schedule_event(sim, SIM_LOST_WITNESS, sim->now + POLL_MS);
		return;
	}
	sim->heal_at = sim->now;
	sim_stop_faults(sim);
}
