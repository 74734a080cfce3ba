// SPDX-License-Identifier: GPL-2.0-only
/*
 * A model of what can follow a forced quorum (safety.rst, T5).
 *
 * The nodes that were missing may return behind a partition, and form a second cluster with their
 * old nodelist. The main simulator cannot cover this, because its checks assume a single history.
 * This model allows any number of clusters, and checks one property: nodes of two different
 * clusters never write at the same time.
 *
 * A node starts to write once it is a quorate member of a cluster that has no pending fence. It
 * keeps writing until it is powered off. The administrator never asserts anything false.
 *
 * Packets arrive without delay unless their link is cut. The main simulator covers packet loss and
 * reordering.
 */
#include <stdlib.h>
#include "cman_plugin/proto/sm.h"
#include "tests/model/driver.h"

#define NODES_MAX	6
#define CLUSTERS_MAX	64
#define PACKETS_MAX	1024
#define HEARTBEAT_MS	100
#define DEAD_THRESHOLD	3
#define SETTLE_TICKS	20		/* enough to detect a failure or to form a cluster */
#define FAULT_TICKS	200

struct host {
	struct cman_sm sm;
	struct cman_nodelist disk;	/* the nodelist that the host boots with */
	struct cman_nodelist to_store;
	bool store_pending;
	bool disk_is_broken;
	bool is_on;
	bool stays_off;			/* the host does not boot by itself */
	bool is_stalled;
	bool is_leaving;
	struct cluster *writes_for;	/* NULL if the host does not write */
	u32 fence_rate;			/* chance per mille that an attempt to fence it succeeds */
	u64 incarnation;
	/* For each host, the cookie of this host's pending pre-quorum fence request, or 0. */
	u64 fence_cookies[NODES_MAX];
	cman_set unreachable;		/* hosts that do not receive this host's packets */
};

/* The members of a cluster share their list of pending fences. */
struct cluster {
	struct vcs_uuid uuid;
	u64 generation;
	cman_set unfenced;
};

struct packet {
	u32 from;
	u64 incarnation;
	cman_set dst;
	size_t len;
	u8 data[CMAN_MSG_MAX];
};

static struct cman_config config = {
	.heartbeat_ms = HEARTBEAT_MS,
	.dead_threshold = DEAD_THRESHOLD,
	.stall_ms = DEAD_THRESHOLD * HEARTBEAT_MS,
	.formation_wait_ms = 2 * DEAD_THRESHOLD * HEARTBEAT_MS,
	.join_wait_ms = DEAD_THRESHOLD * HEARTBEAT_MS,
};

static struct host hosts[NODES_MAX];
static cman_set all_hosts;
static struct cluster clusters[CLUSTERS_MAX];
static u32 nr_clusters;
static struct packet packets[PACKETS_MAX];
static u32 nr_packets;
static u64 now = 1000;
static u32 boot_rate;		/* chance per mille in each tick that a host boots */

static u64 random_u64(void)
{
	return (u64)random() << 31 ^ random();
}

static bool chance(u32 per_mille)
{
	return random() % 1000 < per_mille;
}

static u32 random_host(void)
{
	return random() % cman_set_weight(all_hosts);
}

static cman_set hosts_that_are_on(void)
{
	cman_set on = 0;
	u32 i;

	cman_for_each(i, all_hosts)
		on |= hosts[i].is_on ? cman_bit(i) : 0;
	return on;
}

static struct cluster *find_or_add_cluster(const struct vcs_uuid *uuid)
{
	for (u32 i = 0; i < nr_clusters; i++)
		if (!memcmp(&clusters[i].uuid, uuid, sizeof(*uuid)))
			return &clusters[i];
	if (nr_clusters == CLUSTERS_MAX)
		model_fail("more than %u clusters have formed", CLUSTERS_MAX);
	clusters[nr_clusters].uuid = *uuid;
	return &clusters[nr_clusters++];
}

/* Returns NULL unless host @i is a quorate member. */
static struct cluster *quorate_cluster_of(u32 i)
{
	struct cman_status status;

	if (!hosts[i].is_on)
		return NULL;
	cman_sm_status(&hosts[i].sm, &status);
	return status.role == CMAN_ROLE_MEMBER && status.quorate ?
	       find_or_add_cluster(&status.uuid) : NULL;
}

static void power_off(u32 i, const char *reason)
{
	if (hosts[i].is_on)
		model_log("node %u is off: %s", i + 1, reason);
	hosts[i].is_on = false;
	hosts[i].writes_for = NULL;
}

static void record_view(const struct cman_view *view)
{
	struct cluster *cluster = find_or_add_cluster(&view->uuid);
	cman_set members = 0;

	if (view->generation <= cluster->generation)
		return;
	cluster->generation = view->generation;
	for (u32 i = 0; i < view->nr_departed; i++)
		if (view->departed[i].reason != VCS_LEAVE_POWERED_OFF &&
		    view->departed[i].reason != VCS_LEAVE_CLEAN)
			cluster->unfenced |= cman_bit(view->departed[i].nodeid - 1);
	for (u32 i = 0; i < view->nr_fenced; i++)
		cluster->unfenced &= ~cman_bit(view->fenced[i] - 1);
	/* A host that has joined again has rebooted, so it needs no fence. */
	for (u32 i = 0; i < view->nr_members; i++)
		members |= cman_bit(view->members[i].nodeid - 1);
	cluster->unfenced &= ~members;
	model_log("cluster %td: members %#llx, unfenced %#llx", cluster - clusters,
		  (unsigned long long)members, (unsigned long long)cluster->unfenced);
}

static void queue_packet(u32 from, const struct cman_action *action)
{
	struct packet *packet = &packets[nr_packets];

	if (nr_packets++ == PACKETS_MAX)
		model_fail("node %u has sent too many packets", from + 1);
	packet->from = from;
	packet->incarnation = hosts[from].incarnation;
	packet->dst = action->send.dst & ~hosts[from].unreachable;
	packet->len = action->send.len;
	memcpy(packet->data, action->send.data, packet->len);
}

/* Pass @event to host @i, perform the resulting actions, and return the event's result. */
static int send_event(u32 i, struct cman_event *event)
{
	struct cman_event admit = { .type = CMAN_EV_ADMIT, .admit.granted = true };
	static struct cman_actions actions;
	struct host *host = &hosts[i];

	event->now_ms = now;
	event->random = random_u64();
	cman_sm_step(&host->sm, event, &actions);
	for (struct cman_action *action = actions.list; action < actions.list + actions.nr;
	     action++) {
		switch (action->type) {
		case CMAN_ACT_SEND:
			queue_packet(i, action);
			break;
		case CMAN_ACT_VIEW:
			record_view(action->view);
			break;
		case CMAN_ACT_STORE_NODELIST:
			host->to_store = *action->nodelist;
			host->store_pending = true;
			break;
		case CMAN_ACT_QUERY_ADMIT:
			admit.admit.cookie = action->query_admit.cookie;
			break;
		case CMAN_ACT_FENCE:
			host->fence_cookies[action->fence.nodeid - 1] = action->fence.cookie;
			break;
		case CMAN_ACT_LEFT:
			model_cover("clean leave", 1);
			power_off(i, "left");
			break;
		case CMAN_ACT_EVICTED:
		case CMAN_ACT_JOIN_REFUSED:
			power_off(i, "evicted or refused");
			break;
		default:
			break;
		}
	}
	return admit.admit.cookie && host->is_on ? send_event(i, &admit) : actions.result;
}

static void deliver_packets(void)
{
	u32 to;

	for (u32 i = 0; i < nr_packets; i++) {
		struct cman_event event = {
			.type = CMAN_EV_PACKET,
			.packet = { .nodeid = packets[i].from + 1, .data = packets[i].data,
				    .incarnation = packets[i].incarnation, .len = packets[i].len },
		};

		cman_for_each(to, packets[i].dst & hosts_that_are_on())
			send_event(to, &event);
	}
	nr_packets = 0;
}

static void report_stored_nodelist(u32 i)
{
	struct cman_event event = { .type = CMAN_EV_STORED,
				    .stored.version = hosts[i].disk.version };

	send_event(i, &event);
}

static void boot(u32 i)
{
	struct vcs_join_info info = { .load_id = random_u64(), .machine_id = { i + 1 } };
	struct host *host = &hosts[i];
	struct vcs_uuid uuid = { };

	model_log("node %u boots with nodelist %#llx", i + 1,
		  (unsigned long long)host->disk.version);
	host->is_on = true;
	host->is_stalled = false;
	host->is_leaving = false;
	host->store_pending = false;
	memset(host->fence_cookies, 0, sizeof(host->fence_cookies));
	host->incarnation = random_u64();
	memcpy(uuid.id, &host->incarnation, sizeof(host->incarnation));
	config.nodeid = i + 1;
	config.nodes = host->disk;
	cman_sm_init(&host->sm, &config, host->incarnation, &info, &uuid, now);
	report_stored_nodelist(i);
}

static void store_nodelist(u32 i)
{
	struct host *host = &hosts[i];

	if (!host->store_pending || host->disk_is_broken || chance(500))
		return;
	model_log("node %u stores nodelist %#llx", i + 1,
		  (unsigned long long)host->to_store.version);
	host->disk = host->to_store;
	host->store_pending = false;
	report_stored_nodelist(i);
}

/*
 * The pending fences of a quorate cluster can all succeed at any moment. They must therefore cover
 * every host that writes for another cluster.
 */
static void check_and_start_writing(u32 i)
{
	struct cluster *cluster = quorate_cluster_of(i);
	u32 other;

	if (!cluster)
		return;
	cman_for_each(other, all_hosts & ~cluster->unfenced)
		if (hosts[other].writes_for && hosts[other].writes_for != cluster)
			model_fail("T5: the cluster of node %u will not fence writer %u",
				   i + 1, other + 1);
	if (cluster->unfenced || hosts[i].writes_for || hosts[i].is_leaving)
		return;
	model_log("node %u starts to write for cluster %td", i + 1, cluster - clusters);
	hosts[i].writes_for = cluster;
}

/* Let the cluster of host @i fence one node. Each fence is a separate event. */
static void try_fence(u32 i)
{
	struct cluster *cluster = quorate_cluster_of(i);
	u32 victim = random_host();

	if (!cluster || !(cluster->unfenced & cman_bit(victim)) ||
	    !chance(hosts[victim].fence_rate))
		return;
	if (quorate_cluster_of(victim) && quorate_cluster_of(victim) != cluster)
		model_cover("member of another cluster fenced", 1);
	model_log("cluster %td fences node %u", cluster - clusters, victim + 1);
	cluster->unfenced &= ~cman_bit(victim);
	power_off(victim, "fenced");
}

/* Complete one of the fences that host @i has requested in order to regain quorum. */
static void try_prequorum_fence(u32 i)
{
	struct cman_event event = { .type = CMAN_EV_FENCED };
	u32 victim = random_host();

	event.fenced.cookie = hosts[i].fence_cookies[victim];
	if (!event.fenced.cookie || !hosts[i].is_on)
		return;
	hosts[i].fence_cookies[victim] = 0;
	event.fenced.success = chance(hosts[victim].fence_rate);
	if (event.fenced.success) {
		model_log("node %u fences node %u without quorum", i + 1, victim + 1);
		model_cover("pre-quorum fence", 1);
		power_off(victim, "fenced");
	}
	send_event(i, &event);
}

static void tick_host(u32 i)
{
	struct cman_event tick = { .type = CMAN_EV_TICK };
	const struct cman_sm *sm = &hosts[i].sm;

	tick.tick.progress_age_ms = hosts[i].is_stalled ? 2 * config.stall_ms : 0;
	store_nodelist(i);
	send_event(i, &tick);
	deliver_packets();
	try_prequorum_fence(i);
	try_fence(i);
	check_and_start_writing(i);
	if (sm->role == CMAN_ROLE_DISCOVERING)
		model_cover("join blocked", sm->bootstrap.reported.reason == CMAN_FORM_OUTDATED);
}

static void run_ticks(u32 nr)
{
	u32 i;

	while (nr--) {
		now += HEARTBEAT_MS;
		cman_for_each(i, all_hosts) {
			if (!hosts[i].is_on && !hosts[i].stays_off && chance(boot_rate))
				boot(i);
			if (hosts[i].is_on)
				tick_host(i);
		}
	}
}

/* Like "vcsctl fence confirm" on host @i, while that host waits to join or to form a cluster. */
static void confirm_node_off(u32 i, u32 n)
{
	struct cman_event event = { .type = CMAN_EV_CONFIRM_OFF, .powered_off.nodeid = n + 1 };

	if (hosts[i].is_on && !hosts[n].is_on && !send_event(i, &event))
		model_log("node %u confirms that node %u is off", i + 1, n + 1);
}

/*
 * Like "vcsctl quorum force" on host @i. The silent hosts must be off; they lose their votes. With
 * @extra_votes, the host can keep its cluster quorate after the others are fenced.
 */
static bool force_quorum_with_extra_votes(u32 i, u32 extra_votes)
{
	struct cman_nodelist nodes = hosts[i].sm.config.nodes;
	struct cman_event event = { .type = CMAN_EV_RECONFIG, .reconfig = { &nodes, true } };
	cman_set off = all_hosts & ~hosts_that_are_on();
	struct cman_status status;
	u32 n;

	cman_sm_status(&hosts[i].sm, &status);
	if (!hosts[i].is_on || (status.live | cman_bit(i)) != hosts_that_are_on())
		return false;
	cman_for_each(n, off)
		nodes.node[n].votes = 0;
	nodes.node[i].votes += extra_votes;
	if (send_event(i, &event))
		return false;
	model_log("node %u forces quorum without %#llx", i + 1, (unsigned long long)off);
	model_cover("forced quorum", 1);
	cman_for_each(n, status.role == CMAN_ROLE_MEMBER ? 0 : off)
		confirm_node_off(i, n);
	return true;
}

static bool force_quorum(u32 i)
{
	return force_quorum_with_extra_votes(i, chance(500) ? NODES_MAX : 0);
}

static void change_votes(u32 i)
{
	struct cman_nodelist nodes = hosts[i].sm.config.nodes;
	struct cman_event event = { .type = CMAN_EV_RECONFIG, .reconfig = { &nodes, false } };
	u32 n = random_host();

	nodes.node[n].votes = random() % 4;
	if (hosts[i].is_on && !send_event(i, &event))
		model_log("node %u gives node %u %u votes", i + 1, n + 1, nodes.node[n].votes);
}

static void partition(cman_set side)
{
	u32 i;

	model_log("hosts %#llx are cut off from the others", (unsigned long long)side);
	cman_for_each(i, all_hosts)
		hosts[i].unreachable = side & cman_bit(i) ? ~side : side;
}

/* Faults, and commands of the administrator. Each takes the index of a random host. */

static void partition_randomly(u32 i)
{
	partition((random() & all_hosts) | cman_bit(i));
}

static void switch_partition(u32 i)
{
	partition((all_hosts & hosts[i].unreachable) | cman_bit(i));
}

/* Cut or restore the link to another host, in one direction or in both. */
static void toggle_link(u32 i)
{
	u32 peer = random_host();

	hosts[i].unreachable ^= cman_bit(peer);
	if (chance(700))
		hosts[peer].unreachable ^= cman_bit(i);
	model_log("node %u cannot reach %#llx, node %u cannot reach %#llx", i + 1,
		  (unsigned long long)(hosts[i].unreachable & all_hosts), peer + 1,
		  (unsigned long long)(hosts[peer].unreachable & all_hosts));
}

static void crash(u32 i)
{
	power_off(i, "crashed");
}

/* A host unmounts its filesystems before it leaves. */
static void leave_cleanly(u32 i)
{
	if (!quorate_cluster_of(i))
		return;
	model_log("node %u leaves", i + 1);
	hosts[i].is_leaving = true;
	hosts[i].writes_for = NULL;
	send_event(i, &(struct cman_event){ .type = CMAN_EV_LEAVE });
}

static void crash_and_switch_partition(u32 i)
{
	crash(i);
	switch_partition(i);
}

static void toggle_broken_disk(u32 i)
{
	hosts[i].disk_is_broken ^= true;
}

static void toggle_stays_off(u32 i)
{
	hosts[i].stays_off ^= true;
}

static void stall_briefly(u32 i)
{
	model_log("node %u stalls", i + 1);
	hosts[i].is_stalled = true;
	run_ticks(2);
	hosts[i].is_stalled = false;
}

static void confirm_off(u32 i)
{
	confirm_node_off(i, random_host());
}

static void force_quorum_again(u32 i)
{
	force_quorum(i);
}

/*
 * Each seed uses a random subset of the faults. With all of them at once, a second cluster rarely
 * survives long enough to fence the first.
 */
static void inject_faults(void)
{
	static void (*const faults[])(u32 i) = {
		partition_randomly, switch_partition, toggle_link, crash,
		crash_and_switch_partition, toggle_broken_disk, toggle_stays_off, stall_briefly,
		change_votes, confirm_off, force_quorum_again, leave_cleanly,
	};
	u32 enabled = random() & (chance(500) ? random() : ~0), pause = 2 + random() % 12;
	u64 end = now + FAULT_TICKS * HEARTBEAT_MS;

	while (now < end) {
		u32 fault = random() % ARRAY_SIZE(faults);

		if (enabled & 1 << fault)
			faults[fault](random_host());
		run_ticks(1 + random() % pause);
	}
}

static void form_cluster(void)
{
	u32 i;

	all_hosts = cman_indexes_below(3 + random() % (NODES_MAX - 2));
	config.tie_breaker = chance(500);
	cman_for_each(i, all_hosts)
		cman_nodelist_add(&config.nodes, i + 1, chance(600) ? 1 : 1 + random() % 5);
	cman_for_each(i, all_hosts)
		hosts[i].disk = config.nodes;
	cman_for_each(i, all_hosts)
		boot(i);
	run_ticks(SETTLE_TICKS);
}

/* Power off hosts until the others have no majority, and return the hosts that are off. */
static cman_set lose_majority(void)
{
	u32 broken_disk_rate = random() % 700, i;
	cman_set missing = 0;

	while (cman_has_majority(&config.nodes, all_hosts & ~missing, config.tie_breaker))
		missing |= cman_bit(random_host());
	cman_for_each(i, all_hosts) {
		hosts[i].stays_off = missing & cman_bit(i);
		hosts[i].disk_is_broken = chance(broken_disk_rate);
		hosts[i].fence_rate = 1000;
		if (hosts[i].stays_off || chance(200))
			power_off(i, "power failure");
	}
	return missing;
}

/*
 * Let the missing hosts rejoin, and change the votes while only some hosts can store the change.
 * Then cut the power. Return the hosts that stay off, which are those with a working disk.
 */
static cman_set fail_hosts_that_have_latest_nodelist(void)
{
	cman_set missing = 0;
	u32 i;

	cman_for_each(i, all_hosts) {
		hosts[i].stays_off = false;
		hosts[i].disk_is_broken = false;
	}
	run_ticks(2 * SETTLE_TICKS);
	cman_for_each(i, all_hosts) {
		missing |= chance(400) ? cman_bit(i) : 0;
		hosts[i].disk_is_broken = !(missing & cman_bit(i));
	}
	change_votes(random_host());
	run_ticks(SETTLE_TICKS);
	cman_for_each(i, all_hosts) {
		hosts[i].stays_off = missing & cman_bit(i);
		hosts[i].disk_is_broken = false;
		power_off(i, "power failure");
	}
	return missing;
}

/* Return false if the seed should end. Otherwise, host *@forcer has forced quorum. */
static bool force_quorum_without(cman_set missing, u32 *forcer)
{
	/*
	 * Most of rule T5 matters only with several survivors, so skip most seeds that have only
	 * one.
	 */
	if (cman_set_weight(all_hosts & ~missing) < (chance(100) ? 1 : 2))
		return false;
	boot_rate = 1000;
	run_ticks(SETTLE_TICKS);
	do {
		*forcer = random_host();
	} while (missing & cman_bit(*forcer));
	if (!force_quorum(*forcer))
		return false;
	run_ticks(chance(800) ? SETTLE_TICKS : random() % SETTLE_TICKS);
	return true;
}

static void run_seed(uint64_t seed)
{
	cman_set missing;
	u32 forcer, i;

	srandom(seed ^ seed >> 32);
	form_cluster();
	missing = lose_majority();
	if (!force_quorum_without(missing, &forcer))
		return;
	if (seed % 4 == 0) {
		missing = fail_hosts_that_have_latest_nodelist();
		if (!force_quorum_without(missing, &forcer))
			return;
		model_cover("quorum forced again after a rejoin", 1);
	}

	boot_rate = 100 + random() % 500;
	partition(missing);
	cman_for_each(i, all_hosts) {
		hosts[i].stays_off = chance(100);
		hosts[i].fence_rate = chance(200) ? 50 : 1000;
	}
	/* Keep the first cluster alive long enough for fenced nodes to try to rejoin it. */
	hosts[forcer].fence_rate = 3;
	inject_faults();
}

/*
 * Node 4 was running when quorum was forced, but failed to store the forced nodelist. It forms a
 * second cluster with node 1, which fences node 3. Node 1 then leaves, and is confirmed as powered
 * off. The second cluster survives on node 4, and will not fence node 3 again. Random faults rarely
 * produce this sequence.
 */
static void second_cluster_survives_on_a_remaining_node(uint64_t seed)
{
	u32 i;

	srandom(seed ^ seed >> 32);
	all_hosts = cman_indexes_below(4);
	cman_for_each(i, all_hosts)
		cman_nodelist_add(&config.nodes, i + 1, i ? 1 : 4);
	cman_for_each(i, all_hosts) {
		hosts[i].disk = config.nodes;
		hosts[i].fence_rate = 1000;
		boot(i);
	}
	run_ticks(SETTLE_TICKS);
	crash(0);
	hosts[3].disk_is_broken = true;
	run_ticks(SETTLE_TICKS);
	if (!force_quorum_with_extra_votes(1, NODES_MAX))
		model_fail("cannot force quorum");
	run_ticks(2 * SETTLE_TICKS);
	crash(3);
	run_ticks(4 * SETTLE_TICKS);

	partition(cman_bit(0) | cman_bit(3));
	hosts[1].fence_rate = 0;
	boot(0);
	boot(3);
	run_ticks(4 * SETTLE_TICKS);
	if (hosts[2].is_on)
		model_fail("the second cluster has not fenced node 3");
	boot(2);
	leave_cleanly(0);
	run_ticks(2 * SETTLE_TICKS);
	confirm_node_off(2, 0);
	run_ticks(2 * SETTLE_TICKS);
	boot(0);
	run_ticks(4 * SETTLE_TICKS);
	if (!quorate_cluster_of(3))
		model_fail("the second cluster has not regained quorum");
}

static bool require_coverage(void)
{
	model_require_coverage("forced quorum");
	model_require_coverage("quorum forced again after a rejoin");
	model_require_coverage("member of another cluster fenced");
	model_require_coverage("join blocked");
	model_require_coverage("clean leave");
	model_require_coverage("pre-quorum fence");
	return true;
}

static uint64_t now_ns(void)
{
	return now * 1000000;
}

int main(int argc, char **argv)
{
	static const struct model_case cases[] = {
		{ "second_cluster_survives_on_a_remaining_node",
		  second_cluster_survives_on_a_remaining_node },
		{ 0 }
	};
	static const struct model model = {
		.cases = cases, .setup = require_coverage, .run = run_seed, .now_ns = now_ns,
	};

	return model_main(&model, argc, argv);
}
