// SPDX-License-Identifier: GPL-2.0-only
/*
 * An adversary that inspects outgoing messages and injects faults at the worst moment. A decision
 * is known to a single node for only a few milliseconds, and random link failures rarely hit that
 * window. The adversary
 *
 *  - isolates a node from some or all peers just as that node sends a PREPARE, an ACCEPT or a
 *    DECIDE, and may reconnect the nodes that were isolated earlier;
 *  - reboots the nodes that decide a view, but not the view's joiners, and then connects the
 *    rebooted nodes only to the nodes that missed the view;
 *  - duplicates a reply long after its ballot has ended.
 *
 * Failure detection is fast, so that many attacks fit into one seed.
 */
#include "sim.h"

/*
 * sim->attack is the message type that triggers the next fault, or ATTACK_VIEW for the DECIDE of a
 * view that adds members.
 */
#define ATTACK_VIEW 0

static u32 failure_timeout_ms_of(const struct sim *sim)
{
	return sim->config.heartbeat_ms * sim->config.dead_threshold;
}

/*
 * Plans the next attack, which hits the first matching message after a random delay. A short delay
 * lets the attack hit before the nodes have detected the previous attack. With a long delay, this
 * function also schedules the repair of all links at a random time.
 */
static void schedule_attack(struct sim *sim)
{
	static const u8 kinds[] = {
		CMAN_MSG_PREPARE, CMAN_MSG_ACCEPT, CMAN_MSG_DECIDE,
	};
	u32 ms = 50;

	sim->attack = sim_chance(sim, 50) ? ATTACK_VIEW :
		      kinds[sim_random_below(sim, ARRAY_SIZE(kinds))];
	if (sim_chance(sim, 600)) {
		ms = 3 * failure_timeout_ms_of(sim);
		sim_schedule_event(sim, SIM_RESTORE_LINKS, sim->now + sim_random_below(sim, ms));
	}
	sim->attack_at = sim->now + sim_random_below(sim, ms);
}

void sim_adversary_setup(struct sim *sim)
{
	struct cman_config *config = &sim->config;

	config->dead_threshold = 3 + sim_random_below(sim, 3);
	config->formation_wait_ms = failure_timeout_ms_of(sim) +
				    5 * config->heartbeat_ms;
	config->reboot_fences = true;
	sim->chaos_ms = 10000;
	sim->fence_ms = 100;
	sim->rejoin_ms = 100;
	schedule_attack(sim);
}

static void partition_nodes(struct sim *sim, u64 a, u64 b)
{
	sim_cut_links(sim, a, b);
	sim_cut_links(sim, b, a);
}

static u64 nodes_unable_to_reach(const struct sim *sim, u32 node)
{
	u64 off = 0;
	u32 i;

	for (i = 0; i < sim->n; i++)
		if (sim->cut[i][node])
			off |= BIT_ULL(i);
	return off;
}

static u64 joiners_in_view(const struct sim *sim, const struct cman_msg *msg)
{
	static struct cman_state next;
	u64 joined = 0;
	u32 i;

	if (msg->value[0] != CMAN_VALUE_VIEW ||
	    cman_view_decode(&next, msg->value, msg->value_len))
		return 0;
	for (i = 0; i < next.nr_members; i++)
		if (next.members[i].joined_generation == next.generation)
			joined |= BIT_ULL(sim_node_index(sim, next.members[i].nodeid));
	return joined;
}

/*
 * Schedules a reboot of the nodes that decided a view, just after the view is delivered. After the
 * reboot, they can reach the nodes that missed the view, but not the view's joiners.
 */
static void schedule_repartition(struct sim *sim, u32 from, u64 joined)
{
	struct sim_event *event = sim_schedule_event(sim, SIM_REPARTITION, sim->now + 50);

	event->a = joined;
	event->b = joined | nodes_unable_to_reach(sim, from);
}

/* Reboot the machines outside @stay, and cut the machines in @joined off from all others. */
void sim_repartition(struct sim *sim, u64 joined, u64 stay)
{
	u32 i;

	if (sim->healed)
		return;
	for (i = 0; i < sim->n; i++) {
		if (stay & BIT_ULL(i))
			continue;
		sim_crash(sim, i);
		sim_schedule_event(sim, SIM_START, sim->now + 100)->node = i;
	}
	sim_restore_links(sim);
	partition_nodes(sim, joined, ~joined);
}

/* Cut some or all links of @from, in one or both directions. Other links may be restored. */
static void isolate_node(struct sim *sim, u32 from)
{
	u64 others = ~BIT_ULL(from);

	if (sim_chance(sim, 500))
		others &= sim_random(sim);
	if (sim_chance(sim, 500))
		sim_restore_links(sim);
	sim_cut_links(sim, BIT_ULL(from), others);
	if (sim_chance(sim, 700))
		sim_cut_links(sim, others, BIT_ULL(from));
}

/* Returns false if @msg does not match the planned attack. */
static bool try_attack(struct sim *sim, u32 from, const struct cman_msg *msg)
{
	u64 joined;

	if (sim->attack == msg->type) {
		isolate_node(sim, from);
		return true;
	}
	if (sim->attack != ATTACK_VIEW || msg->type != CMAN_MSG_DECIDE)
		return false;
	joined = joiners_in_view(sim, msg);
	if (!joined || joined & BIT_ULL(from))
		return false;
	schedule_repartition(sim, from, joined);
	return true;
}

/* Called before each transmission. Carries out the planned attack if the message matches. */
void sim_adversary_inspect_msg(struct sim *sim, u32 from, const u8 *data, size_t len)
{
	struct cman_msg msg;

	if (!sim->adversary || sim->healed || sim->now < sim->attack_at ||
	    (data[0] != CMAN_MSG_PREPARE && data[0] != CMAN_MSG_ACCEPT &&
	     data[0] != CMAN_MSG_DECIDE))
		return;
	/*
	 * Plan the next attack once the current attack has been carried out, or has found no
	 * matching message for a long time.
	 */
	if ((!cman_msg_decode(&msg, data, len) && try_attack(sim, from, &msg)) ||
	    sim->now - sim->attack_at > 10 * failure_timeout_ms_of(sim))
		schedule_attack(sim);
}

/* Returns the delay of a late duplicate of a reply, or 0 for none. */
u32 sim_duplicate_delay_ms(struct sim *sim, u8 type)
{
	if (!sim->adversary || sim->healed ||
	    (type != CMAN_MSG_PROMISE && type != CMAN_MSG_ACCEPTED) ||
	    !sim_chance(sim, 300))
		return 0;
	return 1 + sim_random_below(sim, 2 * failure_timeout_ms_of(sim));
}
