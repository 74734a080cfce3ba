// SPDX-License-Identifier: GPL-2.0-only
/*
 * Two courses of events that chance hardly meets. Five nodes, numbered from 1.
 *
 * What a node had others fenced for gets old, while nodes that were fenced come
 * back and are let in by others:
 *
 *  - 3 hears new incarnations of 2 and 5, has 1 and 4 fenced, and loses touch before
 *    it can decide;
 *  - these four form another lifetime without 3, which nobody can fence;
 *  - there 2 restarts, 5 is lost, and 1 has it fenced, but not 3;
 *  - 2 and 5 come back, and hear 3 only. May it decide on what it knows?
 *  - If it did, and they write: 2 restarts and hears 1 and 4, and the agent for
 *    3 works again. Does 1 know that 5 is back?
 *
 * A node outside the view knows what nobody else does any more:
 *
 *  - 5 dies and is removed; then 4 is cut off, and the others let 5 in again;
 *  - these others restart, and hear 4, not 5. May 4 decide with them, though
 *    nobody knows what 5 was told?
 */
#include "sim.h"
#include "cman_plugin/proto/state.h"

#define N(n) BIT_ULL((n) - 1)
#define EVERY 40
#define POLL_MS 5

/* Leaves all other seeds as they are. */
bool sim_scripted(const struct sim *sim)
{
	return !sim->keep && !sim->tables && !sim->force_nodes && sim->seed % EVERY == EVERY - 1;
}

void sim_script_setup(struct sim *sim)
{
	struct cman_config *config = &sim->config;
	u32 i;

	sim->scripted = true;
	sim->heal_at = 60000;
	sim->n = 5;
	config->nodes.nr = sim->n;
	for (i = 0; i < sim->n; i++) {
		config->nodes.node[i].nodeid = 1 + i;
		config->nodes.node[i].votes = 1;
	}
	config->two_node = false;
	config->wait_for_all = false;
	config->reboot_fences = true;
	config->nodelist_digest = sim->n;
	sim->cuts_only = false;
	sim->loss = 0;
	sim->dup = 0;
	sim->reorder = 0;
	sim->delay_max = 1 + sim_below(sim, 5);
	sim->fence_fail = 0;
	sim->fence_min = 1500;
	sim->fence_ms = 1 + sim_below(sim, 500);
}

/* Only nodes in the same set hear each other. */
static void sides(struct sim *sim, u64 a, u64 b)
{
	u32 x, y;

	for (x = 0; x < sim->n; x++)
		for (y = 0; y < sim->n; y++) {
			u64 both = BIT_ULL(x) | BIT_ULL(y);

			sim->cut[x][y] = x != y && (both & ~a) && (both & ~b);
		}
}

static void restart(struct sim *sim, u32 n)
{
	sim_crash(sim, n - 1);
	sim_post(sim, SIM_START, sim->now + 100)->node = n - 1;
}

/* In a view of at least so many. */
static bool in(struct sim *sim, u32 n, u32 nr_members)
{
	struct sim_inc *inc = sim_inc_of(sim, n - 1);

	return inc && inc->core->joined &&
	       inc->core->view.nr_members >= nr_members;
}

/* Is an agent at work against all its earlier incarnations? */
static bool asked_again(const struct sim_inc *inc, u32 n)
{
	const struct cman_prequorum_fence *fence =
		&inc->sm->recover.fences[n - 1];

	return fence->cookie && !fence->incarnation &&
	       inc->core->agents[n - 1];
}

static bool begin(struct sim *sim)
{
	u32 n;

	for (n = 1; n <= sim->n; n++)
		if (!in(sim, n, 5))
			return false;
	restart(sim, 2);
	restart(sim, 5);
	sides(sim, N(2) | N(3) | N(5), 0);
	return true;
}

static bool lose_touch(struct sim *sim)
{
	struct sim_inc *inc = sim_inc_of(sim, 2);

	if (!inc || !asked_again(inc, 1) || !asked_again(inc, 4))
		return false;
	sides(sim, 0, 0);
	return true;
}

static bool without_3(struct sim *sim)
{
	struct sim_inc *inc = sim_inc_of(sim, 2);

	if (!inc || inc->core->agents[0] || inc->core->agents[3])
		return false;
	sim->fence_fails = N(3);
	sides(sim, N(1) | N(2) | N(4) | N(5), 0);
	return true;
}

static bool lose_two(struct sim *sim)
{
	if (!in(sim, 1, 4) || !in(sim, 2, 4) || !in(sim, 4, 4) || !in(sim, 5, 4))
		return false;
	sides(sim, N(1) | N(2) | N(4), 0);
	restart(sim, 2);
	sim_crash(sim, 4);
	return true;
}

static bool come_back(struct sim *sim)
{
	struct sim_inc *inc = sim_inc_of(sim, 0);

	if (!inc || inc->sm->recover.ended != (N(2) | N(5)) ||
	    !(inc->sm->recover.fenced_all & N(5)))
		return false;
	sides(sim, N(1) | N(4), N(2) | N(3) | N(5));
	restart(sim, 2);
	restart(sim, 5);
	sim->fence_min = 100;
	sim->fence_ms = 1;
	model_cover("script: outdated fence proofs", 1);
	return true;
}

static bool both_go_on(struct sim *sim)
{
	struct sim_inc *one = sim_inc_of(sim, 0);
	struct sim_inc *five = sim_inc_of(sim, 4);

	/* It asks for 3 again as soon as it hears 2. */
	if (!one || one->sm->recover.fences[2].retry_ms > sim->now ||
	    !five || !five->core->gate)
		return false;
	sides(sim, N(1) | N(2) | N(4), N(3) | N(5));
	restart(sim, 2);
	sim->fence_fails = 0;
	return true;
}

static bool lose_five(struct sim *sim)
{
	u32 n;

	for (n = 1; n <= sim->n; n++)
		if (!in(sim, n, 5))
			return false;
	sim_crash(sim, 4);
	return true;
}

static bool swap_four_for_five(struct sim *sim)
{
	struct sim_inc *one = sim_inc_of(sim, 0);

	if (!one || one->core->view.nr_members != 4 || !one->core->gate)
		return false;
	sim->fence_fails = N(4);
	sides(sim, N(1) | N(2) | N(3) | N(5), 0);
	sim_post(sim, SIM_START, sim->now)->node = 4;
	return true;
}

static bool forget_five(struct sim *sim)
{
	if (!in(sim, 5, 4))
		return false;
	sim->fence_fails = 0;
	sides(sim, N(1) | N(2) | N(3) | N(4), 0);
	restart(sim, 1);
	restart(sim, 2);
	restart(sim, 3);
	return true;
}

/* The generations that 5 was told are told again, to others. */
static bool next_generations(struct sim *sim)
{
	if (!in(sim, 1, 4))
		return false;
	restart(sim, 3);
	model_cover("script: better informed non-member", 1);
	return true;
}

void sim_script(struct sim *sim)
{
	static bool (*const courses[][7])(struct sim *sim) = {
		{ begin, lose_touch, without_3, lose_two, come_back, both_go_on },
		{ lose_five, swap_four_for_five, forget_five, next_generations },
	};
	bool (*const *steps)(struct sim *sim) = courses[sim->seed / EVERY % 2];

	if (sim->healed || !steps[sim->step])
		return;
	if (steps[sim->step](sim))
		sim_say(sim, NULL, "--- step %u of the script", ++sim->step);
	sim_post(sim, SIM_CHAOS, sim->now + POLL_MS);
}
