// SPDX-License-Identifier: GPL-2.0-only
/*
 * Measures, in virtual time, how fast the cman protocol reaches decisions, and how well its failure
 * detection tolerates disturbances of healthy nodes. The protocol's figures in the documentation
 * come from this program.
 */
#include <stdlib.h>
#include "sim.h"

#define NODES 3		/* cluster size in the fault tests */
#define RUNS 1000
#define RUN_MS 15000	/* simulated time after each disturbance */

struct node {
	struct cman_sm sm;
	u64 incarnation;
	u64 last_tick;
	u64 paused_until;	/* the node is paused until this time */
	u64 clock_lag;		/* clock lag caused by pauses */
	u64 link_down_until;	/* the node has no network until this time */
	bool up;
	u32 nr_members;		/* members in the node's latest view */
};

struct bench {
	struct sim sim;		/* clock, random numbers, events */
	struct node *nodes;
	struct cman_config config;
	u32 delay_min;		/* packet delay in ms */
	u32 delay_max;
	u32 loss;		/* packet loss, per mille */
	bool load;		/* all nodes have messages to send */
	u32 removed;		/* nodes evicted or to be fenced */
	u32 dead;		/* ID of the failed node */
	u64 detected_ms;	/* time of the first view without @dead */
};

static struct bench *bench;

static void node_start(u32 n)
{
	struct node *node = &bench->nodes[n];
	struct cman_config config = bench->config;
	struct vcs_join_info join_info = { .load_id = n + 1, .drained = 1 };
	u64 random[2] = { sim_random(&bench->sim), sim_random(&bench->sim) };
	struct vcs_uuid uuid;

	memcpy(uuid.id, random, sizeof(uuid.id));
	config.nodeid = config.nodes.node[n].nodeid;
	node->incarnation = sim_random(&bench->sim) | 1;
	node->up = true;
	cman_sm_init(&node->sm, &config, node->incarnation, &join_info, &uuid,
		     bench->sim.now);
	sim_schedule_event(&bench->sim, SIM_TICK, bench->sim.now +
			   sim_random_below(&bench->sim, config.heartbeat_ms))->node = n;
}

static bool link_is_down(const struct node *node)
{
	return node->link_down_until > bench->sim.now;
}

static void transmit_packet(u32 from, const struct cman_action *action)
{
	struct sim *sim = &bench->sim;
	u64 dst;

	for (dst = action->send.dst; dst; dst &= dst - 1) {
		u32 to = __ffs64(dst);
		struct sim_event *event;

		if (link_is_down(&bench->nodes[from]) || link_is_down(&bench->nodes[to]) ||
		    sim_chance(sim, bench->loss))
			continue;
		event = sim_schedule_event(sim, SIM_PACKET, sim->now + bench->delay_min +
					   sim_random_below(sim, 1 + bench->delay_max -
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

static void node_install_view(struct node *node, const struct cman_view *view)
{
	u32 i;

	node->nr_members = view->nr_members;
	for (i = 0; i < view->nr_departed; i++)
		if (view->departed[i].nodeid == bench->dead &&
		    !bench->detected_ms)
			bench->detected_ms = bench->sim.now;
}

static void node_feed_event(u32 n, struct cman_event *in)
{
	struct cman_actions *actions = &bench->sim.actions;
	struct node *node = &bench->nodes[n];
	u32 i;

	in->now_ms = bench->sim.now - node->clock_lag;
	in->random = sim_random(&bench->sim);
	cman_sm_step(&node->sm, in, actions);
	if (actions->deadline_ms)
		sim_schedule_event(&bench->sim, SIM_DEADLINE,
				   actions->deadline_ms + node->clock_lag)->node = n;
	for (i = 0; i < actions->nr; i++) {
		const struct cman_action *action = &actions->list[i];
		struct sim_event *event;

		switch (action->type) {
		case CMAN_ACT_SEND:
			transmit_packet(n, action);
			break;
		case CMAN_ACT_VIEW:
			node_install_view(node, action->view);
			break;
		case CMAN_ACT_QUERY_ADMIT:
			event = sim_schedule_event(&bench->sim, SIM_ADMIT,
						   bench->sim.now + 1);
			event->node = n;
			event->a = action->query_admit.cookie;
			break;
		case CMAN_ACT_SUBMIT_READY:
			sim_schedule_event(&bench->sim, SIM_SUBMIT,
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

static void node_submit_until_full(u32 n)
{
	u8 data[64] = { 1 };
	struct cman_event in = {
		.type = CMAN_EV_SUBMIT,
		.submit = { .data = data, .len = sizeof(data) },
	};

	do
		node_feed_event(n, &in);
	while (!bench->sim.actions.result);
}

static void node_tick(u32 n)
{
	struct node *node = &bench->nodes[n];
	u32 beat = bench->config.heartbeat_ms;
	u64 now = bench->sim.now - node->clock_lag;
	struct cman_event in = { .type = CMAN_EV_TICK };

	if (node->last_tick && now > node->last_tick + beat)
		in.tick.late_ms = (u32)(now - node->last_tick - beat);
	node->last_tick = now;
	sim_schedule_event(&bench->sim, SIM_TICK, bench->sim.now + beat)->node = n;
	node_feed_event(n, &in);
	if (bench->load && node->nr_members)
		node_submit_until_full(n);
}

static void deliver_event(const struct sim_event *event)
{
	struct node *node = &bench->nodes[event->node];
	struct cman_event in = { .type = CMAN_EV_PACKET };

	if (!node->up)
		return;
	if (event->type == SIM_TICK) {
		node_tick(event->node);
	} else if (event->type == SIM_DEADLINE) {
		in.type = CMAN_EV_DEADLINE;
		node_feed_event(event->node, &in);
	} else if (event->type == SIM_SUBMIT) {
		node_submit_until_full(event->node);
	} else if (event->type == SIM_ADMIT) {
		in.type = CMAN_EV_ADMIT;
		in.admit.cookie = event->a;
		in.admit.granted = true;
		node_feed_event(event->node, &in);
	} else {
		in.packet.nodeid = bench->config.nodes.node[event->from].nodeid;
		in.packet.incarnation = event->incarnation;
		in.packet.data = event->data;
		in.packet.len = event->len;
		node_feed_event(event->node, &in);
	}
}

/* Events for a paused node are deferred until it resumes. */
static void run_until(u64 until)
{
	struct sim *sim = &bench->sim;
	struct sim_event event;

	while (sim->heap.nr && sim->heap.events[0].at < until &&
	       sim_pop_event(sim, &event)) {
		u64 stopped = bench->nodes[event.node].paused_until;

		sim->now = event.at;
		if (stopped > event.at) {
			struct sim_event *later = sim_schedule_event(sim, event.type,
								     stopped);
			u64 order = later->order;

			*later = event;
			later->at = stopped;
			later->order = order;
			continue;
		}
		deliver_event(&event);
		free(event.data);
	}
	sim->now = until;
}

static bool cluster_is_formed(void)
{
	u32 i;

	for (i = 0; i < bench->config.nodes.nr; i++)
		if (bench->nodes[i].nr_members != bench->config.nodes.nr)
			return false;
	return true;
}

/* Forms a cluster of @nr nodes. Returns the milliseconds until all nodes were members. */
static u64 form_cluster(u64 seed, u32 nr, u32 heartbeat_ms, u32 dead_threshold)
{
	struct node *nodes = bench->nodes;
	struct cman_config *config;
	u64 ms;
	u32 i;

	sim_heap_free(&bench->sim);
	memset(bench, 0, sizeof(*bench));
	memset(nodes, 0, nr * sizeof(*nodes));
	bench->nodes = nodes;
	bench->sim.rng = sim_hash64(seed);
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
		node_start(i);
	while (!cluster_is_formed())
		run_until(bench->sim.now + 10);
	ms = bench->sim.now;
	run_until(bench->sim.now + 1000 + sim_random_below(&bench->sim, 1000));
	return ms;
}

/* Prints the decisions per second while all nodes have messages to send. */
static void measure_decision_rate(u32 nr, u32 delay_min, u32 delay_max)
{
	u64 slot;

	form_cluster(nr, nr, 100, 10);
	bench->delay_min = delay_min;
	bench->delay_max = delay_max;
	bench->load = true;
	run_until(bench->sim.now + 1000);
	slot = bench->nodes[0].sm.paxos.slot;
	run_until(bench->sim.now + 10000);
	printf("%8u%12u..%-2u%12llu\n", nr, delay_min, delay_max,
	       (bench->nodes[0].sm.paxos.slot - slot) / 10);
}

/* Pauses node @n for @ms. Simulates CPU starvation if @clock_runs, and otherwise a paused VM. */
static void node_pause(u32 n, u32 ms, bool clock_runs)
{
	bench->nodes[n].paused_until = bench->sim.now + ms;
	if (!clock_runs)
		bench->nodes[n].clock_lag += ms;
}

static void pause_one_node(void)
{
	node_pause(sim_random_below(&bench->sim, NODES), 2000, false);
}

static void pause_all_nodes(void)
{
	u32 first = sim_random_below(&bench->sim, NODES), i;

	for (i = 0; i < NODES; i++)
		node_pause((first + i) % NODES, 3000 + 1500 * i, false);
}

static void starve_cpus(void)
{
	u32 i;

	for (i = 0; i < 20; i++) {
		node_pause(sim_random_below(&bench->sim, NODES),
			   sim_random_below(&bench->sim, 800), true);
		run_until(bench->sim.now + 500);
	}
}

/* Takes all links down. Their recovery is spread over 1 s, as with neighbour discovery. */
static void take_links_down(void)
{
	u32 i;

	for (i = 0; i < NODES; i++)
		bench->nodes[i].link_down_until = bench->sim.now + 1600 +
						  sim_random_below(&bench->sim, 1000);
}

static void lose_packets(void)
{
	bench->loss = 300;
	run_until(bench->sim.now + 10000);
	bench->loss = 0;
}

static const struct {
	const char *what;
	void (*inject)(void);
} faults[] = {
	{ "one node paused for 2 s", pause_one_node },
	{ "all paused for 3 s, resumed 1.5 s apart", pause_all_nodes },
	{ "CPU stalls of up to 0.8 s, for 10 s", starve_cpus },
	{ "network down for 1.6 s", take_links_down },
	{ "30 % packet loss for 10 s", lose_packets },
};

struct profile {
	u32 heartbeat_ms;
	u32 dead_threshold;
};

/* Returns the number of runs in which a healthy node was evicted. */
static u32 count_evictions(const struct profile *profile, void (*inject)(void))
{
	u32 i, nr = 0;

	for (i = 0; i < RUNS; i++) {
		form_cluster(i, NODES, profile->heartbeat_ms, profile->dead_threshold);
		inject();
		run_until(bench->sim.now + RUN_MS);
		nr += bench->removed > 0;
	}
	return nr;
}

static int compare_u64(const void *a, const void *b)
{
	const u64 *x = a, *y = b;

	return *x < *y ? -1 : *x > *y;
}

/* Measures the time from the start of all nodes until all are members. */
static void measure_formation_time(const struct profile *profile, u64 *ms)
{
	u32 i;

	for (i = 0; i < RUNS; i++)
		ms[i] = form_cluster(i, NODES, profile->heartbeat_ms, profile->dead_threshold);
}

/* Measures the time from a node failure until the first view without the node. */
static void measure_detection_time(const struct profile *profile, u64 *ms)
{
	u32 i;

	for (i = 0; i < RUNS; i++) {
		u32 n = i % NODES;
		u64 since;

		form_cluster(i, NODES, profile->heartbeat_ms, profile->dead_threshold);
		since = bench->sim.now;
		bench->nodes[n].up = false;
		bench->dead = n + 1;
		run_until(since + RUN_MS);
		ms[i] = bench->detected_ms - since;
	}
}

static void print_times(const char *what, const struct profile *list, u32 nr,
			void (*measure)(const struct profile *profile, u64 *ms))
{
	u64 ms[RUNS];
	u32 i;

	printf("\n%-40s", what);
	for (i = 0; i < nr; i++) {
		measure(&list[i], ms);
		qsort(ms, RUNS, sizeof(ms[0]), compare_u64);
		printf("%6llu..%llu", ms[RUNS / 2], ms[RUNS - 1]);
	}
}

static void compare_timing_profiles(const struct profile *list, u32 nr)
{
	u32 i, k;

	printf("%-40s", "heartbeat x dead_threshold");
	for (i = 0; i < nr; i++)
		printf("%7u x %-2u", list[i].heartbeat_ms, list[i].dead_threshold);
	print_times("cluster formation, ms", list, nr, measure_formation_time);
	print_times("failure detection, ms", list, nr, measure_detection_time);
	for (k = 0; k < ARRAY_SIZE(faults); k++) {
		printf("\n%-40s", faults[k].what);
		for (i = 0; i < nr; i++)
			printf("%12u", count_evictions(&list[i], faults[k].inject));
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
		measure_decision_rate(3, 5, 5);
		measure_decision_rate(3, 0, 10);
		measure_decision_rate(64, 5, 5);
		measure_decision_rate(64, 0, 10);
	} else if (argc == 2 && !strcmp(argv[1], "profiles")) {
		compare_timing_profiles(list, ARRAY_SIZE(list));
	} else {
		fputs("usage: protocol decisions | profiles\n", stderr);
		return 2;
	}
	return 0;
}
