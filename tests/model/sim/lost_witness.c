// SPDX-License-Identifier: GPL-2.0-only
/*
 * With --lost-witness, a witness that cannot be fenced learns decisions that the survivors miss,
 * and then stays cut off (safety.rst, P11). Each seed runs these steps with random details:
 *
 *  1. One storage node, the survivor, is cut off. It may have no listeners yet, in which case the
 *     others remove it without a fence. Otherwise its fence fails.
 *  2. On the other side, the storage nodes may leave, or the witness may restart as a writer.
 *  3. The witness is cut off, and the other storage nodes reboot and reach the survivor. With
 *     three nodes, they must resume and write, unless the survivor was fenced.
 *  4. Either the witness returns, which must not disturb them, or all but the survivor reboot and
 *     reach only the witness, which must not let them write beside the survivor.
 */
#include "sim.h"

#define POLL_MS		100
#define RESUME_MS	40000

enum step { FORM, DIVERGE, LOSE_WITNESS, RESUME, RETURN, DEFECT };

static struct {
	enum step step;
	u64 deadline;
	u32 survivor;
	u32 witness;
	u64 others;
	struct sim_inc *members[SIM_NODES];	/* when the witness returned */
} lost;

void sim_lost_witness_setup(struct sim *sim)
{
	struct cman_config *config = &sim->config;
	u32 i;

	sim->n = sim_chance(sim, 700) ? 3 : 4 + sim_random_below(sim, 2);
	memset(&config->nodes, 0, sizeof(config->nodes));
	for (i = 0; i < sim->n; i++)
		cman_nodelist_add(&config->nodes, 1 + i, 1);
	config->two_node = false;
	config->wait_for_all = true;
	sim->adversary = false;
	sim->storage_fence = false;
	sim->fence_fail = 0;
	sim->fence_ms = 500;
	sim->rejoin_ms = 1000;
	sim->loss = 0;
	sim->reorder = 0;
	sim->delay_max = 1 + sim_random_below(sim, 30);
	lost.witness = sim_random_below(sim, sim->n);
	lost.survivor = (lost.witness + 1 + sim_random_below(sim, sim->n - 1)) % sim->n;
	lost.others = (BIT_ULL(sim->n) - 1) & ~BIT_ULL(lost.witness) & ~BIT_ULL(lost.survivor);
	sim->witnesses = BIT_ULL(lost.witness);
	sim->unfenceable = sim->witnesses | BIT_ULL(lost.survivor);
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

static void diverge(struct sim *sim)
{
	u32 kind = sim_random_below(sim, 4);

	if (kind == 0) {
		leave(sim, lost.others);
		next_step(sim, LOSE_WITNESS, sim_random_below(sim, 600));
	} else if (kind == 1) {
		sim->witnesses = 0;
		leave(sim, BIT_ULL(lost.witness));
		next_step(sim, LOSE_WITNESS, sim_random_below(sim, 8000));
	} else {
		next_step(sim, LOSE_WITNESS, 0);
	}
}

static void lose_witness(struct sim *sim)
{
	struct sim_inc *survivor = sim_current_incarnation(sim, lost.survivor);
	const struct sim_inc *witness = sim_current_incarnation(sim, lost.witness);

	model_cover("former witness writes", witness && witness->core->writing);
	isolate(sim, lost.witness);
	reboot(sim, lost.others);
	lost.members[lost.survivor] = survivor;
	next_step(sim, RESUME, RESUME_MS);
}

/* A survivor without listeners registers them once it has continued without the witness. */
static bool storage_nodes_write(struct sim *sim)
{
	struct sim_inc *survivor = sim_current_incarnation(sim, lost.survivor);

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
	model_cover("witness alone in an abandoned view",
		    abandoned && witness->acceptors == BIT_ULL(lost.witness));
	if (sim_chance(sim, 500)) {
		for (i = 0; i < sim->n; i++)
			lost.members[i] = sim_current_incarnation(sim, i);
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
	const struct sim_inc *survivor = lost.members[lost.survivor];
	bool due = sim->now >= lost.deadline;

	switch (lost.step) {
	case FORM:
		if (in_service(sim, BIT_ULL(sim->n) - 1)) {
			isolate(sim, lost.survivor);
			next_step(sim, DIVERGE, sim_random_below(sim, 4000));
		} else if (due) {
			model_fail("the cluster did not form");
		}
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
		if (due && sim->n == 3 && survivor && survivor->up) {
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
