// SPDX-License-Identifier: GPL-2.0-only
/*
 * A model of the listeners (vcs/listener) on three nodes that join and leave. This file has the
 * main loop and the user-space clients; consumers.c has the kernel consumers. Each node runs one
 * client for each group. Clients die, stall, leave and return; the clients of the group "rogue"
 * also make invalid calls. Unlike the daemon models, this model calls the core from concurrent
 * tasks.
 */
#include "vcs/membership/leave.h"
#include "vcs/listener/user.h"
#include "listeners.h"

#define FAULTS_MS	60000
#define RECOVERY_MS	300000
#define TIMEOUT_MS	5000	/* the core's timeout for a stalled client */
#define MESSAGES	4096
#define JOIN_OPTIONS	"fence=model,on_eviction=stop"

static const char *const groups[] = { "one", "two", "rogue" };

#define GROUPS	ARRAY_SIZE(groups)
#define ROGUE	(GROUPS - 1)

struct client {
	struct cluster_node *node;
	u32 group;
	struct sock *sock;
	u64 cookie;
	enum vcs_listener_cb call;	/* the last callback */
	u64 number;
	u64 old_number;			/* number of an earlier callback */
	bool took_over;			/* adopted a listener; no callback yet */
	bool stop_pending;
	u64 seq;			/* recovery number in the last start callback */
	bool withdrawn;
	bool running;			/* from start to stop, even if the client died */
	u64 incarnation;		/* node incarnation at the last start */
	u64 finished;			/* seq of the last finished recovery */
	u32 nr_members;			/* number of members in the last recovery */
	u32 order[MESSAGES];		/* per message: arrival position; 0: none */
	u32 nr_received;
};

static struct client clients[NODES][GROUPS];
static u32 nr_sent;
bool faults_over;

/*
 * Before a client starts, the clients on all live members must have stopped, or be in the same
 * recovery (safety.rst, S1).
 */
static void check_other_clients_stopped(const struct client *c)
{
	const struct client *other;
	const struct cluster_node *node;

	for_each_node(node) {
		other = &clients[node - cluster_nodes][c->group];
		if (other != c && other->running && other->seq != c->seq &&
		    is_live_member(node, other->incarnation))
			model_fail("node %u starts \"%s\" in recovery %llx; node %u is in %llx",
				   c->node->nodeid, groups[c->group], c->seq, node->nodeid,
				   other->seq);
	}
}

static int receive_callback(const struct vcs_user_call *call, void *arg)
{
	struct client *c = arg;
	u32 message;

	if (c->took_over && call->call != VCS_LISTENER_CB_NONE) {
		if (call->call != VCS_LISTENER_CB_STOP && call->call != VCS_LISTENER_CB_ENDED)
			model_fail("node %u: new client of \"%s\" did not get stop() first",
				   c->node->nodeid, groups[c->group]);
		c->took_over = false;
	}
	c->stop_pending |= call->call == VCS_LISTENER_CB_STOP;
	if (random_one_in(4))
		c->old_number = c->number;
	c->call = call->call;
	c->number = call->number;
	if (call->call == VCS_LISTENER_CB_START) {
		c->seq = call->change->id.seq;
		c->nr_members = call->change->nr_members;
		c->incarnation = READ_ONCE(c->node->incarnation);
		for (u32 i = 0; !c->group && i < call->change->nr_failed; i++)
			if (!call->change->failed[i].withdrawn)
				consumers_check_stopped_for(&call->change->failed[i]);
	} else if (call->call == VCS_LISTENER_CB_FINISH) {
		WRITE_ONCE(c->finished, c->seq);
	} else if (call->call == VCS_LISTENER_CB_MESSAGE) {
		memcpy(&message, call->data, sizeof(message));
		c->order[message] = ++c->nr_received;
	}
	return 0;
}

static void send_message(struct client *c)
{
	u32 message = nr_sent + 1;

	if (message == MESSAGES)
		return;
	nr_sent++;
	vcs_user_send(c->cookie, random_one_in(2) ? c->seq : 0, &message, sizeof(message));
}

static void acknowledge_stop(struct client *c)
{
	if (vcs_user_complete_stop(c->cookie))
		return;
	if (!c->stop_pending)
		model_fail("node %u: the core let \"%s\" acknowledge a stop that it never received",
			   c->node->nodeid, groups[c->group]);
	c->stop_pending = false;
}

static void make_invalid_call(struct client *c)
{
	switch (task_random() % 6) {
	case 0:
		vcs_user_complete_start(c->cookie, c->seq + task_random() % 2,
					random_one_in(4) ? -EIO : 0);
		break;
	case 1:
		acknowledge_stop(c);
		break;
	case 2:
		c->number = c->old_number;
		break;
	case 3:
		c->withdrawn |= !vcs_user_withdraw(c->cookie);
		break;
	case 4:
		vcs_user_set_dirty(c->cookie, random_one_in(2));
		break;
	default:
		vcs_user_set_waiting_for(c->cookie, "godot");
	}
}

/* Returns false when the session is over. */
static bool serve_one_callback(struct client *c)
{
	if (vcs_user_next_callback(c->cookie, c->number, receive_callback, c) ||
	    (faults_over && c->withdrawn))
		return false;
	sleep_random_ms(c->call == VCS_LISTENER_CB_NONE ? 200 : 5);
	if (!faults_over && c->group == ROGUE && random_one_in(4))
		make_invalid_call(c);
	switch (c->call) {
	case VCS_LISTENER_CB_STOP:
		c->running = false;
		acknowledge_stop(c);
		break;
	case VCS_LISTENER_CB_START:
		c->running = true;
		if (c->group != ROGUE)
			check_other_clients_stopped(c);
		if (random_one_in(3))
			send_message(c);
		vcs_user_complete_start(c->cookie, c->seq, 0);
		break;
	case VCS_LISTENER_CB_ENDED:
		c->running = false;
		return false;
	default:
		if (!faults_over && random_one_in(10))
			send_message(c);
	}
	return true;
}

static void close_socket(struct client *c)
{
	WRITE_ONCE(c->sock->dead, true);
	vcs_users_detach_closed_clients();
	sock_put(c->sock);
}

static void run_client_session(struct client *c, struct vcs_cluster *cluster)
{
	const struct vcs_user_options options = {
		.level = c->group ? VCS_LEVEL_USER : VCS_LEVEL_LOCK, .dirty = c->group == 1,
		.timeout_ms = TIMEOUT_MS, .notify_changes = random_one_in(2),
	};
	struct vcs_user_last_start prev;

	c->sock = kzalloc(sizeof(*c->sock), GFP_KERNEL);
	c->sock->net = c->node->net;
	atomic_set(&c->sock->refs, 1);
	c->number = 0;
	c->stop_pending = false;
	if (!vcs_user_attach_to_listener(cluster, groups[c->group], &options, c->sock, 1,
					 &c->cookie, &prev)) {
		c->took_over = prev.recovery_seq;
		while (serve_one_callback(c)) {
			if (faults_over || !random_one_in(100))
				continue;
			if (random_one_in(2))
				break;
			/* The group waits for a stalled client only if the client is dirty. */
			c->running &= options.dirty;
			sleep_random_ms(3 * TIMEOUT_MS);
		}
		if ((faults_over || random_one_in(2)) && !vcs_user_leave(c->cookie)) {
			c->running = false;
			c->withdrawn = false;
		}
		c->running &= options.dirty;
	}
	close_socket(c);
}

static void run_client(void *arg)
{
	struct client *c = arg;
	struct vcs_cluster *cluster;

	for (;;) {
		cluster = vcs_cluster_get(c->node->net, CLUSTER);
		if (cluster) {
			run_client_session(c, cluster);
			vcs_cluster_put(cluster);
		}
		sleep_random_ms(1000);
	}
}

static void start_clients(void)
{
	struct cluster_node *node;
	u32 group;

	for_each_node(node)
		for (group = 0; group < GROUPS; group++) {
			struct client *c = &clients[node - cluster_nodes][group];

			c->node = node;
			c->group = group;
			task_spawn_kernel("client", run_client, c);
		}
}

/* Returns true if each group has finished the same recovery on all nodes. */
static bool groups_have_recovered(void)
{
	const struct client *c;
	u32 n, group;

	for (group = 0; group < GROUPS; group++)
		for (n = 0; n < NODES; n++) {
			c = &clients[n][group];
			if (c->nr_members != NODES || !c->finished ||
			    READ_ONCE(c->finished) != READ_ONCE(clients[0][group].finished))
				return false;
		}
	return true;
}

static void check_same_message_order(const struct client *a, const struct client *b)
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
		check_same_message_order(&clients[0][group], &clients[1][group]);
		check_same_message_order(&clients[1][group], &clients[2][group]);
		check_same_message_order(&clients[0][group], &clients[2][group]);
	}
}

/*
 * Acts as the administrator of a node: joins the cluster, sometimes leaves, and cleans up after an
 * eviction so that the node can join again.
 */
static void run_administrator(void *arg)
{
	struct cluster_node *node = arg;
	struct vcs_cluster *cluster;

	for (;; sleep_random_ms(1000)) {
		cluster = vcs_cluster_get(node->net, CLUSTER);
		if (!cluster) {
			vcs_join_cluster(node->net, CLUSTER, "model", JOIN_OPTIONS, NULL);
			continue;
		}
		if (READ_ONCE(cluster->state) == VCS_CLUSTER_EVICTED) {
			vcs_cluster_leave(cluster, true);
			vcs_unregister_clientless_listeners(cluster);
		} else if (!faults_over && random_one_in(20)) {
			vcs_cluster_leave(cluster, random_one_in(2));
		}
		vcs_cluster_put(cluster);
	}
}

static bool all_nodes_are_members(void)
{
	const struct cluster_node *node;

	for_each_node(node)
		if (!is_live_member(node, node->member))
			return false;
	return true;
}

/* Returns a delay that is usually zero, so that provider calls race with the clients. */
static uint64_t random_short_delay(void)
{
	return random_one_in(4) ? random_below(5) * MS : 0;
}

static void run_seed(uint64_t seed)
{
	static const struct cluster_config config = {
		.network_ns = random_short_delay, .detection_ns = random_short_delay,
		.fence_ns = random_short_delay,
	};
	struct cluster_node *node;

	cluster_start(&config, seed);
	model_require_coverage("power fence");
	for_each_node(node)
		task_spawn_kernel("administrator", run_administrator, node);
	start_clients();
	consumers_start();
	msleep(FAULTS_MS);
	faults_over = true;
	while (!groups_have_recovered() || !consumers_have_recovered() ||
	       !all_nodes_are_members()) {
		if (task_now() > (FAULTS_MS + RECOVERY_MS) * MS)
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
