// SPDX-License-Identifier: GPL-2.0-only
/*
 * A model of the user-space listener path (vcs/listener/user.c) on three nodes
 * that join and leave. Each node runs one program for each group. Programs die,
 * stall, leave and return; those of the group "rogue" also make invalid calls.
 * Unlike the daemon models, this one calls the core from concurrent tasks.
 */
#include "tests/model/cluster/cluster.h"
#include "vcs/membership/leave.h"
#include "vcs/listener/user.h"

#define NODES		3
#define FAULTS_MS	60000
#define PATIENCE_MS	300000
#define TIMEOUT_MS	5000	/* for a stalled program */
#define MESSAGES	4096
#define JOIN_OPTIONS	"fence=model,on_eviction=stop"

#define for_each_node(node) for ((node) = cluster_nodes; (node) < cluster_nodes + NODES; (node)++)

static const char *const groups[] = { "one", "two", "rogue" };

#define GROUPS	ARRAY_SIZE(groups)
#define ROGUE	(GROUPS - 1)

struct program {
	struct cluster_node *node;
	u32 group;
	struct sock *sock;
	u64 cookie;
	enum vcs_listener_cb call;	/* the last one */
	u64 number;
	u64 earlier;			/* the number of an earlier call */
	bool took_over;			/* and has not received a call yet */
	bool stop_pending;
	u64 round;			/* of the last start */
	bool withdrawn;
	bool running;			/* from a start to a stop, even after its death */
	u64 incarnation;		/* of its node at the last start */
	u64 finished;			/* the last finished round */
	u32 nr_members;			/* of the last round */
	u32 order[MESSAGES];		/* when each message arrived; 0: never */
	u32 nr_received;
};

static struct program programs[NODES][GROUPS];
static u32 nr_sent;
static bool faults_over;

static bool one_in(u32 n)
{
	return !random_below(n);
}

static void sleep_up_to(u32 ms)
{
	msleep(random_below(ms) + 1);
}

/* S1: no program starts while that of a live member runs in another round. */
static void check_start(const struct program *p)
{
	const struct program *other;
	const struct cluster_node *node;

	for_each_node(node) {
		other = &programs[node - cluster_nodes][p->group];
		if (other != p && other->running && other->round != p->round &&
		    other->incarnation && other->incarnation == node->member &&
		    other->incarnation == READ_ONCE(node->incarnation))
			model_fail("node %u starts \"%s\" in round %llx, node %u is in %llx",
				   p->node->nodeid, groups[p->group], p->round, node->nodeid,
				   other->round);
	}
}

static int receive_call(const struct vcs_user_call *call, void *arg)
{
	struct program *p = arg;
	u32 message;

	if (p->took_over && call->call != VCS_LISTENER_CB_NONE) {
		if (call->call != VCS_LISTENER_CB_STOP && call->call != VCS_LISTENER_CB_EVICTED)
			model_fail("node %u: the first call after a takeover of \"%s\" is no stop",
				   p->node->nodeid, groups[p->group]);
		p->took_over = false;
	}
	p->stop_pending |= call->call == VCS_LISTENER_CB_STOP;
	if (one_in(4))
		p->earlier = p->number;
	p->call = call->call;
	p->number = call->number;
	if (call->call == VCS_LISTENER_CB_START) {
		p->round = call->recovery_seq;
		p->nr_members = call->change->nr_members;
		p->incarnation = READ_ONCE(p->node->incarnation);
	} else if (call->call == VCS_LISTENER_CB_FINISH) {
		WRITE_ONCE(p->finished, call->recovery_seq);
	} else if (call->call == VCS_LISTENER_CB_MESSAGE) {
		memcpy(&message, call->data, sizeof(message));
		p->order[message] = ++p->nr_received;
	}
	return 0;
}

static void send_message(struct program *p)
{
	u32 message = nr_sent + 1;

	if (message == MESSAGES)
		return;
	nr_sent++;
	vcs_user_send(p->cookie, one_in(2) ? p->round : 0, &message, sizeof(message));
}

static void report_stopped(struct program *p)
{
	if (vcs_user_stopped(p->cookie))
		return;
	if (!p->stop_pending)
		model_fail("node %u: \"%s\" could acknowledge a stop that it never got",
			   p->node->nodeid, groups[p->group]);
	p->stop_pending = false;
}

static void make_invalid_call(struct program *p)
{
	switch (task_random() % 6) {
	case 0:
		vcs_user_done(p->cookie, p->round + task_random() % 2);
		break;
	case 1:
		report_stopped(p);
		break;
	case 2:
		p->number = p->earlier;
		break;
	case 3:
		p->withdrawn |= !vcs_user_withdraw(p->cookie);
		break;
	case 4:
		vcs_user_set_dirty(p->cookie, one_in(2));
		break;
	default:
		vcs_user_set_wait(p->cookie, "godot");
	}
}

/* Returns false when the session is over. */
static bool serve_one_call(struct program *p)
{
	if (vcs_user_next(p->cookie, p->number, receive_call, p) || (faults_over && p->withdrawn))
		return false;
	sleep_up_to(p->call == VCS_LISTENER_CB_NONE ? 200 : 5);
	if (!faults_over && p->group == ROGUE && one_in(4))
		make_invalid_call(p);
	switch (p->call) {
	case VCS_LISTENER_CB_STOP:
		p->running = false;
		report_stopped(p);
		break;
	case VCS_LISTENER_CB_START:
		p->running = true;
		if (p->group != ROGUE)
			check_start(p);
		if (one_in(3))
			send_message(p);
		vcs_user_done(p->cookie, p->round);
		break;
	case VCS_LISTENER_CB_EVICTED:
		p->running = false;
		return false;
	default:
		if (!faults_over && one_in(10))
			send_message(p);
	}
	return true;
}

static void close_socket(struct program *p)
{
	WRITE_ONCE(p->sock->dead, true);
	vcs_users_reap_closed();
	sock_put(p->sock);
}

static void run_session(struct program *p, struct vcs_cluster *cluster)
{
	const struct vcs_user_options options = {
		.level = p->group ? VCS_LEVEL_USER : VCS_LEVEL_LOCK, .dirty = p->group == 1,
		.timeout_ms = TIMEOUT_MS,
	};
	struct vcs_user_last_start past;

	p->sock = kzalloc(sizeof(*p->sock), GFP_KERNEL);
	p->sock->net = p->node->net;
	atomic_set(&p->sock->refs, 1);
	p->number = 0;
	p->stop_pending = false;
	if (!vcs_user_listen(cluster, groups[p->group], &options, p->sock, 1, &p->cookie, &past)) {
		p->took_over = past.recovery_seq;
		while (serve_one_call(p)) {
			if (faults_over || !one_in(100))
				continue;
			if (one_in(2))
				break;
			/* The group may continue without a program that holds nothing. */
			p->running &= options.dirty;
			sleep_up_to(3 * TIMEOUT_MS);
		}
		if ((faults_over || one_in(2)) && !vcs_user_leave(p->cookie)) {
			p->running = false;
			p->withdrawn = false;
		}
		p->running &= options.dirty;
	}
	close_socket(p);
}

static void run_program(void *arg)
{
	struct program *p = arg;
	struct vcs_cluster *cluster;

	for (;;) {
		cluster = vcs_cluster_get(p->node->net, CLUSTER);
		if (cluster) {
			run_session(p, cluster);
			vcs_cluster_put(cluster);
		}
		sleep_up_to(1000);
	}
}

static void start_programs(void)
{
	struct cluster_node *node;
	u32 group;

	for_each_node(node)
		for (group = 0; group < GROUPS; group++) {
			struct program *p = &programs[node - cluster_nodes][group];

			p->node = node;
			p->group = group;
			task_begin("program", run_program, p);
		}
}

/* Has each group finished the same round on all nodes? */
static bool groups_are_complete(void)
{
	const struct program *p;
	u32 n, group;

	for (group = 0; group < GROUPS; group++)
		for (n = 0; n < NODES; n++) {
			p = &programs[n][group];
			if (p->nr_members != NODES || !p->finished ||
			    READ_ONCE(p->finished) != READ_ONCE(programs[0][group].finished))
				return false;
		}
	return true;
}

static void check_pair(const struct program *a, const struct program *b)
{
	u32 by_a[MESSAGES] = { 0 }, last = 0, i;

	for (i = 1; i < MESSAGES; i++)
		by_a[a->order[i]] = i;
	for (i = 1; i <= a->nr_received; i++) {
		u32 at = b->order[by_a[i]];

		if (at && at < last)
			model_fail("nodes %u and %u received message %u of \"%s\" out of order",
				   a->node->nodeid, b->node->nodeid, by_a[i], groups[a->group]);
		if (at)
			last = at;
	}
}

static void check_message_order(void)
{
	u32 group;

	for (group = 0; group < GROUPS; group++) {
		check_pair(&programs[0][group], &programs[1][group]);
		check_pair(&programs[1][group], &programs[2][group]);
		check_pair(&programs[0][group], &programs[2][group]);
	}
}

/* An evicted node joins again once its programs are gone. */
static void run_administrator(void *arg)
{
	struct cluster_node *node = arg;
	struct vcs_cluster *cluster;

	for (;; sleep_up_to(1000)) {
		cluster = vcs_cluster_get(node->net, CLUSTER);
		if (!cluster) {
			vcs_join_cluster(node->net, CLUSTER, "model", JOIN_OPTIONS, NULL);
			continue;
		}
		if (READ_ONCE(cluster->state) == VCS_CLUSTER_EVICTED) {
			vcs_cluster_leave(cluster, true);
			vcs_users_release_orphans(cluster);
		} else if (!faults_over && one_in(20)) {
			vcs_cluster_leave(cluster, one_in(2));
		}
		vcs_cluster_put(cluster);
	}
}

static bool all_are_members(void)
{
	const struct cluster_node *node;

	for_each_node(node)
		if (!node->member || node->member != node->incarnation)
			return false;
	return true;
}

/* Mostly none, so that upcalls race with the programs. */
static uint64_t short_delay(void)
{
	return one_in(4) ? random_below(5) * MS : 0;
}

static void run_seed(uint64_t seed)
{
	static const struct cluster_config config = {
		.network_ns = short_delay, .detection_ns = short_delay, .fence_ns = short_delay,
	};
	struct cluster_node *node;

	cluster_start(&config, seed);
	model_require("power fence");
	for_each_node(node)
		task_begin("administrator", run_administrator, node);
	start_programs();
	msleep(FAULTS_MS);
	faults_over = true;
	while (!groups_are_complete() || !all_are_members()) {
		if (task_now() > (FAULTS_MS + PATIENCE_MS) * MS)
			model_fail("the groups have not recovered from the faults");
		msleep(100);
	}
	check_message_order();
}

int main(int argc, char **argv)
{
	static const struct model model = { .run = run_seed, .now_ns = task_now };

	return model_main(&model, argc, argv);
}
