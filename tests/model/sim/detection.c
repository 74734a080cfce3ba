// SPDX-License-Identifier: GPL-2.0-only
/*
 * The timing of failure detection. A healthy cluster, whose nodes tick at different times, suffers
 * one fault. Its victims must be removed neither too soon nor too late, and all other nodes must
 * stay members.
 */
#include "sim.h"

#define FORMED_MS 4000
#define DELAY_MS 2
/* Enough for the last heartbeat, the reports, a change of the leader and the decision. */
#define AGREEMENT_MS (10 * DELAY_MS)

enum fault {
	FAULT_OUTAGE,
	FAULT_PAUSE,
	FAULT_POWER_LOSS,
	FAULT_PANIC,
	FAULT_PANIC_PARTLY_HEARD,
	FAULT_COUNT
};

void sim_detection_setup(struct sim *sim)
{
	struct cman_config *config = &sim->config;
	u32 i;

	sim_disable_random_faults(sim);
	sim->delay_max = DELAY_MS;
	sim->dup = 0;
	sim->slow_io = 0;
	sim->fault_free = true;
	sim->n = 3 + sim_random_below(sim, 5);
	config->nodes.nr = sim->n;
	for (i = 0; i < sim->n; i++) {
		config->nodes.node[i].nodeid = 1 + i;
		config->nodes.node[i].votes = 1;
		sim_schedule_event(sim, SIM_START, sim_random_below(sim, 500))->node = i;
	}
	config->two_node = false;
	config->wait_for_all = true;
	config->nodelist_digest = sim->n;
	sim->heal_at = FORMED_MS + 5000;
	sim_schedule_event(sim, SIM_DETECTION, FORMED_MS + sim_random_below(sim, 100));
}

static void schedule_check(struct sim *sim, u32 ms, u64 victims, bool removed)
{
	struct sim_event *event = sim_schedule_event(sim, SIM_CHECK_REMOVAL, sim->now + ms);

	event->a = victims;
	event->b = removed;
}

/* Chooses one node, or two if that leaves a majority. The first node is the coordinator. */
static u64 choose_victims(struct sim *sim)
{
	u64 victims = BIT_ULL(sim_chance(sim, 300) ? 0 : sim_random_below(sim, sim->n));

	if (sim->n >= 5 && sim_chance(sim, 300))
		victims |= BIT_ULL(sim_random_below(sim, sim->n));
	return victims;
}

static void crash_victims(struct sim *sim, u64 victims, u64 notified)
{
	u32 i;

	sim->fault_free = false;
	cman_for_each(i, victims) {
		sim_send_death_notice(sim, i, notified);
		sim_crash(sim, i);
	}
}

void sim_detection_inject_fault(struct sim *sim)
{
	u32 timeout = cman_config_failure_timeout_ms(&sim->config);
	u32 beat = sim->config.heartbeat_ms, i;
	u64 victims = choose_victims(sim);
	/* A second view may need the next heartbeats, which report that the first was learned. */
	u32 views_ms = AGREEMENT_MS + (hweight64(victims) - 1) * (beat + AGREEMENT_MS);

	switch ((enum fault)(sim->seed % FAULT_COUNT)) {
	case FAULT_OUTAGE:
		/* Some heartbeats return just before their deadlines, and others just after. */
		sim_cut_links(sim, ~0ULL, ~0ULL);
		sim_schedule_event(sim, SIM_RESTORE_LINKS,
				   sim->now + timeout - beat + sim_random_below(sim, beat));
		model_cover("outage of about the failure timeout", 1);
		break;
	case FAULT_PAUSE:
		cman_for_each(i, victims)
			sim_current_incarnation(sim, i)->paused_until = sim->now + timeout - beat;
		model_cover("pause just within the failure timeout", 1);
		break;
	case FAULT_PANIC:
		crash_victims(sim, victims, ~0ULL);
		schedule_check(sim, views_ms, victims, true);
		model_cover("removal after a death notice", 1);
		break;
	case FAULT_PANIC_PARTLY_HEARD:
		victims = BIT_ULL(__ffs64(victims));
		crash_victims(sim, victims, sim_random(sim));
		schedule_check(sim, timeout + beat / 10 + AGREEMENT_MS, victims, true);
		model_cover("death notice that some members miss", 1);
		break;
	default:
		crash_victims(sim, victims, 0);
		schedule_check(sim, timeout - beat, victims, false);
		schedule_check(sim, timeout + beat / 10 + views_ms, victims, true);
		model_cover("removal at the failure timeout", 1);
	}
}

void sim_detection_check_removal(struct sim *sim, u64 victims, bool removed)
{
	u64 all = BIT_ULL(sim->n) - 1, expected = removed ? all & ~victims : all;
	u32 i;

	cman_for_each(i, all & ~victims) {
		const struct sim_inc *inc = sim_current_incarnation(sim, i);

		if (!inc || inc->id >= sim->n)
			model_fail("healthy node %u was evicted", i + 1);
		if (inc->sm->members != expected)
			model_fail("node %u has the members %llx instead of %llx", i + 1,
				   (unsigned long long)inc->sm->members,
				   (unsigned long long)expected);
	}
}
