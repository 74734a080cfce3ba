// SPDX-License-Identifier: GPL-2.0-only
/*
 * How fast clusters of the pure core decide, and how detection stands what
 * happens to healthy machines, on a virtual clock. The numbers in
 * Documentation/cman.rst and protocol.rst are from here.
 */
#include <stdlib.h>
#include "sim.h"

#define NODES 3		/* of a cluster that is disturbed */
#define TRIALS 1000
#define RUN_MS 15000	/* after a disturbance */

struct node {
	struct cman_sm sm;
	u64 incarnation;
	u64 last_tick;
	u64 stopped_until;	/* the machine stands still */
	u64 behind;		/* its clock: it stood still, too */
	u64 away_until;		/* its link does */
	bool up;
	u32 nr_members;		/* in the last view it was told */
};

struct bench {
	struct sim sim;		/* clock, chance, events */
	struct node *nodes;
	struct cman_config config;
	u32 delay_min;		/* ms of a packet */
	u32 delay_max;
	u32 loss;		/* per mille */
	bool load;		/* everyone has records to send */
	u32 removed;		/* nodes that were put out, or are to be fenced */
	u32 dead;		/* nodeid of one that is */
	u64 noticed_ms;		/* when the others had a view without it */
};

static struct bench *bench;

static void start(u32 n)
{
	struct node *node = &bench->nodes[n];
	struct cman_config config = bench->config;
	struct vcs_join_info attest = { .load_id = n + 1, .drained = 1 };
	u64 random[2] = { sim_random(&bench->sim), sim_random(&bench->sim) };
	struct vcs_uuid lifetime;

	memcpy(lifetime.id, random, sizeof(lifetime.id));
	config.nodeid = config.nodes.node[n].nodeid;
	node->incarnation = sim_random(&bench->sim) | 1;
	node->up = true;
	cman_sm_init(&node->sm, &config, node->incarnation, &attest, &lifetime,
		     bench->sim.now);
	sim_post(&bench->sim, SIM_TICK, bench->sim.now +
		 sim_below(&bench->sim, config.heartbeat_ms))->node = n;
}

static bool is_away(const struct node *node)
{
	return node->away_until > bench->sim.now;
}

static void transmit(u32 from, const struct cman_action *action)
{
	struct sim *sim = &bench->sim;
	u64 dst;

	for (dst = action->send.dst; dst; dst &= dst - 1) {
		u32 to = __ffs64(dst);
		struct sim_event *event;

		if (is_away(&bench->nodes[from]) || is_away(&bench->nodes[to]) ||
		    sim_chance(sim, bench->loss))
			continue;
		event = sim_post(sim, SIM_PACKET, sim->now + bench->delay_min +
				 sim_below(sim, 1 + bench->delay_max -
						bench->delay_min));
		event->node = to;
		event->from = from;
		event->incarnation = bench->nodes[from].incarnation;
		event->len = (u32)action->send.len;
		event->data = malloc(action->send.len);
		if (!event->data)
			abort();
		memcpy(event->data, action->send.data, action->send.len);
	}
}

static void viewed(struct node *node, const struct cman_view *view)
{
	u32 i;

	node->nr_members = view->nr_members;
	for (i = 0; i < view->nr_departed; i++)
		if (view->departed[i].nodeid == bench->dead &&
		    !bench->noticed_ms)
			bench->noticed_ms = bench->sim.now;
}

static void step(u32 n, struct cman_event *in)
{
	struct cman_actions *actions = &bench->sim.actions;
	struct node *node = &bench->nodes[n];
	u32 i;

	in->now_ms = bench->sim.now - node->behind;
	in->random = sim_random(&bench->sim);
	cman_sm_step(&node->sm, in, actions);
	for (i = 0; i < actions->nr; i++) {
		const struct cman_action *action = &actions->list[i];
		struct sim_event *event;

		switch (action->type) {
		case CMAN_ACT_SEND:
			transmit(n, action);
			break;
		case CMAN_ACT_VIEW:
			viewed(node, action->view);
			break;
		case CMAN_ACT_QUERY_ADMIT:
			event = sim_post(&bench->sim, SIM_ADMIT,
					 bench->sim.now + 1);
			event->node = n;
			event->a = action->query_admit.cookie;
			break;
		case CMAN_ACT_SUBMIT_READY:
			sim_post(&bench->sim, SIM_SUBMIT,
				 bench->sim.now + 1)->node = n;
			break;
		case CMAN_ACT_FENCE:
			bench->removed++;
			break;
		case CMAN_ACT_EVICTED:
			bench->removed++;
			node->up = false;
			return;
		default:
			break;
		}
	}
}

static void submit(u32 n)
{
	u8 data[64] = { 1 };
	struct cman_event in = {
		.type = CMAN_EV_SUBMIT,
		.submit = { .data = data, .len = sizeof(data) },
	};

	do
		step(n, &in);
	while (!bench->sim.actions.result);
}

static void tick(u32 n)
{
	struct node *node = &bench->nodes[n];
	u32 beat = bench->config.heartbeat_ms;
	u64 now = bench->sim.now - node->behind;
	struct cman_event in = { .type = CMAN_EV_TICK };

	if (node->last_tick && now > node->last_tick + beat)
		in.tick.late_ms = (u32)(now - node->last_tick - beat);
	node->last_tick = now;
	sim_post(&bench->sim, SIM_TICK, bench->sim.now + beat)->node = n;
	step(n, &in);
	if (bench->load && node->nr_members)
		submit(n);
}

static void happen(const struct sim_event *event)
{
	struct node *node = &bench->nodes[event->node];
	struct cman_event in = { .type = CMAN_EV_PACKET };

	if (!node->up)
		return;
	if (event->type == SIM_TICK) {
		tick(event->node);
	} else if (event->type == SIM_SUBMIT) {
		submit(event->node);
	} else if (event->type == SIM_ADMIT) {
		in.type = CMAN_EV_ADMIT;
		in.admit.cookie = event->a;
		in.admit.granted = true;
		step(event->node, &in);
	} else {
		in.packet.nodeid = bench->config.nodes.node[event->from].nodeid;
		in.packet.incarnation = event->incarnation;
		in.packet.data = event->data;
		in.packet.len = event->len;
		step(event->node, &in);
	}
}

/* What comes for a machine that stands still waits until it goes on. */
static void run_until(u64 until)
{
	struct sim *sim = &bench->sim;
	struct sim_event event;

	while (sim->heap.nr && sim->heap.events[0].at < until &&
	       sim_pop(sim, &event)) {
		u64 stopped = bench->nodes[event.node].stopped_until;

		sim->now = event.at;
		if (stopped > event.at) {
			struct sim_event *later = sim_post(sim, event.type,
							   stopped);
			u64 order = later->order;

			*later = event;
			later->at = stopped;
			later->order = order;
			continue;
		}
		happen(&event);
		free(event.data);
	}
	sim->now = until;
}

static bool is_formed(void)
{
	u32 i;

	for (i = 0; i < bench->config.nodes.nr; i++)
		if (bench->nodes[i].nr_members != bench->config.nodes.nr)
			return false;
	return true;
}

/* A cluster of so many, in which all are members. Returns after how many ms they were. */
static u64 form(u64 seed, u32 nr, u32 heartbeat_ms, u32 dead_threshold)
{
	struct node *nodes = bench->nodes;
	struct cman_config *config;
	u64 ms;
	u32 i;

	sim_heap_free(&bench->sim);
	memset(bench, 0, sizeof(*bench));
	memset(nodes, 0, nr * sizeof(*nodes));
	bench->nodes = nodes;
	bench->sim.rng = sim_mix(seed);
	bench->sim.now = 1;
	config = &bench->config;
	config->nodes.nr = nr;
	for (i = 0; i < nr; i++) {
		config->nodes.node[i].nodeid = i + 1;
		config->nodes.node[i].votes = 1;
	}
	config->heartbeat_ms = heartbeat_ms;
	config->dead_threshold = dead_threshold;
	config->stall_ms = 30000;
	config->formation_wait_ms = heartbeat_ms * (dead_threshold + 5);
	config->join_wait_ms = 60000;
	config->wait_for_all = true;
	for (i = 0; i < nr; i++)
		start(i);
	while (!is_formed())
		run_until(bench->sim.now + 10);
	ms = bench->sim.now;
	run_until(bench->sim.now + 1000 + sim_below(&bench->sim, 1000));
	return ms;
}

/* Decisions a second, and all nodes have records to send. */
static void decisions(u32 nr, u32 delay_min, u32 delay_max)
{
	u64 slot;

	form(nr, nr, 100, 10);
	bench->delay_min = delay_min;
	bench->delay_max = delay_max;
	bench->load = true;
	run_until(bench->sim.now + 1000);
	slot = bench->nodes[0].sm.paxos.slot;
	run_until(bench->sim.now + 10000);
	printf("%8u%12u..%-2u%12llu\n", nr, delay_min, delay_max,
	       (bench->nodes[0].sm.paxos.slot - slot) / 10);
}

/* Its clock may go on: then its processors were taken away. */
static void stop(u32 n, u32 ms, bool clock_runs)
{
	bench->nodes[n].stopped_until = bench->sim.now + ms;
	if (!clock_runs)
		bench->nodes[n].behind += ms;
}

static void snapshot(void)
{
	stop(sim_below(&bench->sim, NODES), 2000, false);
}

static void by_turns(void)
{
	u32 first = sim_below(&bench->sim, NODES), i;

	for (i = 0; i < NODES; i++)
		stop((first + i) % NODES, 3000 + 1500 * i, false);
}

static void starve(void)
{
	u32 i;

	for (i = 0; i < 20; i++) {
		stop(sim_below(&bench->sim, NODES),
		     sim_below(&bench->sim, 800), true);
		run_until(bench->sim.now + 500);
	}
}

/* Neighbours are asked for once a second, so links come back one by one. */
static void bridge(void)
{
	u32 i;

	for (i = 0; i < NODES; i++)
		bench->nodes[i].away_until = bench->sim.now + 1600 +
					     sim_below(&bench->sim, 1000);
}

static void lose(void)
{
	bench->loss = 300;
	run_until(bench->sim.now + 10000);
	bench->loss = 0;
}

static const struct {
	const char *what;
	void (*strike)(void);
} faults[] = {
	{ "one machine stopped for 2 s", snapshot },
	{ "all stopped for 3 s, go on 1.5 s apart", by_turns },
	{ "processors taken for up to 0.8 s, 10 s", starve },
	{ "the network away for 1.6 s", bridge },
	{ "3 of 10 packets lost, 10 s", lose },
};

struct profile {
	u32 heartbeat_ms;
	u32 dead_threshold;
};

/* In how many of the trials a healthy node was put out. */
static u32 removals(const struct profile *profile, void (*strike)(void))
{
	u32 i, nr = 0;

	for (i = 0; i < TRIALS; i++) {
		form(i, NODES, profile->heartbeat_ms, profile->dead_threshold);
		strike();
		run_until(bench->sim.now + RUN_MS);
		nr += bench->removed > 0;
	}
	return nr;
}

static int compare(const void *a, const void *b)
{
	const u64 *x = a, *y = b;

	return *x < *y ? -1 : *x > *y;
}

/* From the start of all until each is a member. */
static void formation(const struct profile *profile, u64 *ms)
{
	u32 i;

	for (i = 0; i < TRIALS; i++)
		ms[i] = form(i, NODES, profile->heartbeat_ms, profile->dead_threshold);
}

/* From the death of a machine until the others have a view without it. */
static void detection(const struct profile *profile, u64 *ms)
{
	u32 i;

	for (i = 0; i < TRIALS; i++) {
		u32 n = i % NODES;
		u64 since;

		form(i, NODES, profile->heartbeat_ms, profile->dead_threshold);
		since = bench->sim.now;
		bench->nodes[n].up = false;
		bench->dead = n + 1;
		run_until(since + RUN_MS);
		ms[i] = bench->noticed_ms - since;
	}
}

static void times(const char *what, const struct profile *list, u32 nr,
		  void (*measure)(const struct profile *profile, u64 *ms))
{
	u64 ms[TRIALS];
	u32 i;

	printf("\n%-40s", what);
	for (i = 0; i < nr; i++) {
		measure(&list[i], ms);
		qsort(ms, TRIALS, sizeof(ms[0]), compare);
		printf("%6llu..%llu", ms[TRIALS / 2], ms[TRIALS - 1]);
	}
}

static void profiles(const struct profile *list, u32 nr)
{
	u32 i, k;

	printf("%-40s", "heartbeat, missed");
	for (i = 0; i < nr; i++)
		printf("%7u x %-2u", list[i].heartbeat_ms, list[i].dead_threshold);
	times("all start, formed after ms", list, nr, formation);
	times("a death is decided after ms", list, nr, detection);
	for (k = 0; k < ARRAY_SIZE(faults); k++) {
		printf("\n%-40s", faults[k].what);
		for (i = 0; i < nr; i++)
			printf("%12u", removals(&list[i], faults[k].strike));
		fflush(stdout);
	}
	putchar('\n');
}

int main(int argc, char **argv)
{
	static const struct profile list[] = {
		{ 20, 12 }, { 100, 10 }, { 200, 10 }, { 200, 15 }, { 200, 20 },
	};

	bench = calloc(1, sizeof(*bench));
	if (!bench)
		return 1;
	bench->nodes = calloc(CMAN_NODES_MAX, sizeof(*bench->nodes));
	if (!bench->nodes)
		return 1;
	if (argc == 2 && !strcmp(argv[1], "decisions")) {
		puts("   nodes  packets, ms  decisions/s");
		decisions(3, 5, 5);
		decisions(3, 0, 10);
		decisions(64, 5, 5);
		decisions(64, 0, 10);
	} else if (argc == 2 && !strcmp(argv[1], "profiles")) {
		profiles(list, ARRAY_SIZE(list));
	} else {
		fputs("usage: protocol decisions | profiles\n", stderr);
		return 2;
	}
	return 0;
}
