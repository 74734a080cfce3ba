// SPDX-License-Identifier: GPL-2.0-only
/*
 * Somebody who reads what the nodes send, and strikes when it hurts most. For a
 * few milliseconds a decision is known to one node alone; links that break at
 * random hardly ever meet them. Here
 *
 *  - who is about to lead, to propose or to tell a decision is cut off from the
 *    others, or from some, before they hear of it, and those who were cut off
 *    before may be back;
 *  - those who decide a view lose power, but for the nodes that it lets in, and
 *    then hear only those who did not hear of it;
 *  - an answer comes again when its ballot is long over.
 *
 * Detection is quick, so that many of these fit into a seed.
 */
#include "sim.h"

/* Besides the messages at which it cuts the sender off: a view with joiners. */
#define STRIKE_VIEW 0

static u32 detection_ms(const struct sim *sim)
{
	return sim->config.heartbeat_ms * sim->config.dead_threshold;
}

/*
 * The next strike is at the first message of its kind after this time. It may be
 * the second of two, before anybody has noticed the first. Else the links are
 * mended in between, soon or late.
 */
static void wait(struct sim *sim)
{
	static const u8 kinds[] = {
		CMAN_MSG_PREPARE, CMAN_MSG_ACCEPT, CMAN_MSG_DECIDE,
	};
	u32 ms = 50;

	sim->strike = sim_chance(sim, 50) ? STRIKE_VIEW :
		      kinds[sim_below(sim, ARRAY_SIZE(kinds))];
	if (sim_chance(sim, 600)) {
		ms = 3 * detection_ms(sim);
		sim_post(sim, SIM_MEND, sim->now + sim_below(sim, ms));
	}
	sim->strike_at = sim->now + sim_below(sim, ms);
}

void sim_adversary_setup(struct sim *sim)
{
	struct cman_config *config = &sim->config;

	config->dead_threshold = 3 + sim_below(sim, 3);
	config->formation_wait_ms = detection_ms(sim) +
				    5 * config->heartbeat_ms;
	config->reboot_fences = true;
	sim->chaos_ms = 10000;
	sim->fence_ms = 100;
	sim->back_ms = 100;
	wait(sim);
}

static void part(struct sim *sim, u64 a, u64 b)
{
	sim_cut(sim, a, b);
	sim_cut(sim, b, a);
}

/* Nodes that it does not hear. */
static u64 cut_off(const struct sim *sim, u32 node)
{
	u64 off = 0;
	u32 i;

	for (i = 0; i < sim->n; i++)
		if (sim->cut[i][node])
			off |= BIT_ULL(i);
	return off;
}

/* Let in by this view. */
static u64 joiners(const struct sim *sim, const struct cman_msg *msg)
{
	static struct cman_state next;
	u64 joined = 0;
	u32 i;

	if (msg->value[0] != CMAN_VALUE_VIEW ||
	    cman_state_decode(&next, msg->value, msg->value_len))
		return 0;
	for (i = 0; i < next.nr_members; i++)
		if (next.members[i].joined_generation == next.generation)
			joined |= BIT_ULL(sim_node(sim, next.members[i].nodeid));
	return joined;
}

/*
 * Those who decided the view restart as soon as it has arrived. Then they hear
 * those who have not heard of it, and not those whom it let in.
 */
static void change_sides(struct sim *sim, u32 from, u64 joined)
{
	struct sim_event *event = sim_post(sim, SIM_SIDES, sim->now + 50);

	event->a = joined;
	event->b = joined | cut_off(sim, from);
}

void sim_change_sides(struct sim *sim, u64 joined, u64 stay)
{
	u32 i;

	if (sim->healed)
		return;
	for (i = 0; i < sim->n; i++) {
		if (stay & BIT_ULL(i))
			continue;
		sim_crash(sim, i);
		sim_post(sim, SIM_START, sim->now + 100)->node = i;
	}
	sim_mend(sim);
	part(sim, joined, ~joined);
}

/* From all others or some, in one direction or both; others may be back. */
static void cut_some(struct sim *sim, u32 from)
{
	u64 others = ~BIT_ULL(from);

	if (sim_chance(sim, 500))
		others &= sim_random(sim);
	if (sim_chance(sim, 500))
		sim_mend(sim);
	sim_cut(sim, BIT_ULL(from), others);
	if (sim_chance(sim, 700))
		sim_cut(sim, others, BIT_ULL(from));
}

/* False: not the message that it waits for. */
static bool strike(struct sim *sim, u32 from, const struct cman_msg *msg)
{
	u64 joined;

	if (sim->strike == msg->type) {
		cut_some(sim, from);
		return true;
	}
	if (sim->strike != STRIKE_VIEW || msg->type != CMAN_MSG_DECIDE)
		return false;
	joined = joiners(sim, msg);
	if (!joined || joined & BIT_ULL(from))
		return false;
	change_sides(sim, from, joined);
	return true;
}

/* Before @msg is on its way. */
void sim_adversary(struct sim *sim, u32 from, const u8 *data, size_t len)
{
	struct cman_msg msg;

	if (!sim->adversary || sim->healed || sim->now < sim->strike_at ||
	    (data[0] != CMAN_MSG_PREPARE && data[0] != CMAN_MSG_ACCEPT &&
	     data[0] != CMAN_MSG_DECIDE))
		return;
	/* Rare kinds are not waited for without end. */
	if ((!cman_msg_decode(&msg, data, len) && strike(sim, from, &msg)) ||
	    sim->now - sim->strike_at > 10 * detection_ms(sim))
		wait(sim);
}

/* How late an answer comes again; 0: it does not. */
u32 sim_echo_ms(struct sim *sim, u8 type)
{
	if (!sim->adversary || sim->healed ||
	    (type != CMAN_MSG_PROMISE && type != CMAN_MSG_ACCEPTED) ||
	    !sim_chance(sim, 300))
		return 0;
	return 1 + sim_below(sim, 2 * detection_ms(sim));
}
