// SPDX-License-Identifier: GPL-2.0-only
/*
 * The membership provider and the fence method of all models, and the power control of their nodes.
 *
 * A message passes through the outbox of its sender and is then copied into the inbox of every
 * member. The order of copying is the total order of the messages. Views go into the same inboxes.
 * Each queue has its own delay, so the nodes receive the same message at different times. A message
 * that is still in an outbox when the view changes is lost.
 */
#include "cluster.h"
#include "tests/model/kernel/core_init.h"
#include "vcs/membership/leave.h"
#include "vcs/listener/user.h"

#define QUEUE_FULL_PER_MILLE	20

struct packet {
	struct list_head list;
	enum { PACKET_VIEW, PACKET_MSG, PACKET_SUBMIT_READY } type;
	u64 deliver_at;
	u64 incarnation;		/* the queue owner's incarnation at enqueue time */
	struct vcs_view_update view;	/* a message uses only uuid and generation */
	u32 sender;
	size_t len;
	u8 data[];
};

struct queue {
	struct list_head packets;
	struct cluster_node *node;
	void (*handle)(struct cluster_node *node, const struct packet *packet);
};

/* The provider's state for each node. */
static struct port {
	struct net net;
	struct mutex call_lock;		/* serializes calls into the core with ->leave() */
	struct vcs_cluster *cluster;	/* set from ->join() until ->leave() */
	struct queue inbox, outbox;
	struct vcs_view_update view;	/* the last view delivered to this node */
	u64 joined_generation;
	u64 left_cleanly;		/* the last incarnation that left cleanly */
	bool rebooting;
} ports[CLUSTER_NODES_MAX];

struct cluster_node cluster_nodes[CLUSTER_NODES_MAX];

static const struct cluster_config *config;
static struct vcs_view_update latest_view;
static DECLARE_WAIT_QUEUE_HEAD(membership_changes);

#define for_each_node(node) \
	for ((node) = cluster_nodes; (node) < cluster_nodes + CLUSTER_NODES_MAX; (node)++)

static struct port *provider_state(const struct cluster_node *node)
{
	return &ports[node - cluster_nodes];
}

static struct cluster_node *cluster_to_node(const struct vcs_cluster *cluster)
{
	return &cluster_nodes[container_of(vcs_cluster_net(cluster), struct port, net) - ports];
}

/* Returns the current incarnation of @node, or 0 if the node is isolated or has not joined. */
static u64 reachable_incarnation(const struct cluster_node *node)
{
	return node->isolated ? 0 : node->incarnation;
}

static bool is_same_view(const struct vcs_view_update *a, const struct vcs_view_update *b)
{
	return a->generation == b->generation &&
	       !memcmp(&a->uuid, &b->uuid, sizeof(a->uuid));
}

static void sleep_until(u64 time)
{
	if (time > task_now())
		task_sleep(time - task_now());
}

/* Messages and views */

static void packet_enqueue(struct queue *queue, const struct packet *header, const void *data)
{
	struct packet *packet = kmalloc(struct_size(packet, data, header->len), GFP_KERNEL);

	*packet = *header;
	packet->deliver_at = task_now() + config->network_ns();
	packet->incarnation = queue->node->incarnation;
	memcpy(packet->data, data, header->len);
	list_add_tail(&packet->list, &queue->packets);
	task_tsan_release(queue);
	task_wake(queue);
}

static void packet_queue_thread(void *arg)
{
	struct queue *queue = arg;
	struct port *port = provider_state(queue->node);
	struct packet *packet;

	for (;;) {
		wait_event(*queue, !list_empty(&queue->packets));
		task_tsan_acquire(queue);
		packet = list_first_entry(&queue->packets, struct packet, list);
		sleep_until(packet->deliver_at);
		list_del(&packet->list);
		mutex_lock(&port->call_lock);
		if (port->cluster && packet->incarnation == reachable_incarnation(queue->node))
			queue->handle(queue->node, packet);
		mutex_unlock(&port->call_lock);
		kfree(packet);
	}
}

static void packet_broadcast(struct cluster_node *sender, const struct packet *packet)
{
	struct cluster_node *node;

	if (!is_same_view(&packet->view, &latest_view))
		return;
	for_each_node(node)
		if (node->member && node->member == node->incarnation)
			packet_enqueue(&provider_state(node)->inbox, packet, packet->data);
}

static void packet_deliver(struct cluster_node *node, const struct packet *packet)
{
	const struct vcs_view_update *view = &packet->view;
	struct port *port = provider_state(node);
	const char *reason = "";
	int err = 0;

	if (packet->type == PACKET_VIEW) {
		port->view = *view;
		memcpy(&node->uuid, view->uuid.id, sizeof(node->uuid));
		err = vcs_publish_view(port->cluster, view, &reason) ?:
		      vcs_set_quorate(port->cluster, &view->uuid, view->generation, true, NULL);
		libvcs_notify_view(node);
	} else if (packet->type == PACKET_MSG) {
		err = vcs_deliver_msg(port->cluster, &view->uuid, view->generation,
				      packet->sender, packet->data, packet->len);
	} else {
		vcs_submit_ready(port->cluster);
	}
	if (err && err != -ESHUTDOWN)
		model_fail("node %u: the core rejected a call with error %d: %s", node->nodeid,
			   err, reason);
}

static int provider_submit(struct vcs_cluster *cluster, const void *data, size_t len)
{
	struct cluster_node *node = cluster_to_node(cluster);
	struct port *port = provider_state(node);
	const struct packet msg = {
		.type = PACKET_MSG, .view = port->view, .sender = node->nodeid, .len = len,
	};

	if (random_chance(QUEUE_FULL_PER_MILLE)) {
		packet_enqueue(&port->inbox, &(struct packet){ .type = PACKET_SUBMIT_READY }, data);
		return -EAGAIN;
	}
	packet_enqueue(&port->outbox, &msg, data);
	return 0;
}

/* Membership */

static struct vcs_member node_to_member(const struct cluster_node *node)
{
	/* Always set PREV_FENCED: a node joins only after its old incarnation has stopped. */
	struct vcs_member member = {
		.nodeid = node->nodeid,
		.incarnation = node->member,
		.votes = 1,
		.joined_generation = provider_state(node)->joined_generation,
		.flags = VCS_MEMBER_PREV_FENCED,
	};

	*(struct sockaddr_in *)&member.addr = (struct sockaddr_in){
		.sin_family = AF_INET, .sin_addr.s_addr = htonl(0x0a000000 + node->nodeid),
	};
	return member;
}

static void broadcast_next_view(void)
{
	struct vcs_departed *departed = kcalloc(CLUSTER_NODES_MAX, sizeof(*departed), GFP_KERNEL);
	struct vcs_member *members = kcalloc(CLUSTER_NODES_MAX, sizeof(*members), GFP_KERNEL);
	struct vcs_view_update view = {
		.uuid = latest_view.uuid, .generation = latest_view.generation + 1,
		.expected_votes = CLUSTER_NODES_MAX, .quorum = 1,
		.members = members, .departed = departed,
	};
	struct cluster_node *node;
	bool forming = true;

	for_each_node(node)
		forming &= !node->member || node->member != reachable_incarnation(node);
	if (forming) {
		get_random_bytes(&view.uuid, sizeof(view.uuid));
		view.generation = 1;
	}
	for_each_node(node) {
		u64 old = node->member;

		node->member = reachable_incarnation(node);
		if (forming && node->on && node->isolated)
			departed[view.nr_departed++] = (struct vcs_departed){
				.nodeid = node->nodeid, .reason = VCS_LEAVE_ABSENT,
			};
		else if (!forming && old && old != node->member)
			departed[view.nr_departed++] = (struct vcs_departed){
				.nodeid = node->nodeid, .incarnation = old,
				.reason = old == provider_state(node)->left_cleanly ?
					  VCS_LEAVE_CLEAN : VCS_LEAVE_FAILED,
			};
		if (node->member != old)
			provider_state(node)->joined_generation = view.generation;
		if (node->member)
			members[view.nr_members++] = node_to_member(node);
	}
	model_log("view %llu with %u members", view.generation, view.nr_members);
	latest_view = view;
	packet_broadcast(NULL, &(struct packet){ .type = PACKET_VIEW, .view = view });
}

static bool view_is_outdated(void)
{
	const struct cluster_node *node;

	for_each_node(node)
		if (node->member != reachable_incarnation(node))
			return true;
	return false;
}

static void membership_thread(void *unused)
{
	for (;;) {
		wait_event(membership_changes, view_is_outdated());
		sleep_until(task_now() + config->detection_ns());
		broadcast_next_view();
	}
}

static void node_set_cluster(struct cluster_node *node, struct vcs_cluster *cluster)
{
	struct port *port = provider_state(node);

	mutex_lock(&port->call_lock);
	port->cluster = cluster;
	node->incarnation = cluster ? vcs_cluster_incarnation(cluster) : 0;
	mutex_unlock(&port->call_lock);
	wake_up(&membership_changes);
}

static int provider_join(struct vcs_cluster *cluster, const struct vcs_join_args *args)
{
	int err = vcs_set_local_node(cluster, cluster_to_node(cluster)->nodeid);

	if (!err)
		node_set_cluster(cluster_to_node(cluster), cluster);
	return err;
}

static void call_left_hook(void *node)
{
	config->left(node);
}

static void provider_leave(struct vcs_cluster *cluster, enum vcs_leave_how how)
{
	struct cluster_node *node = cluster_to_node(cluster);

	if (how == VCS_LEAVE_HOW_CLEAN && !node->isolated)
		provider_state(node)->left_cleanly = node->incarnation;
	node_set_cluster(node, NULL);
	if (config->left && node->on && !provider_state(node)->rebooting)
		task_spawn(&node->tasks, call_left_hook, node);
}

void cluster_leave(struct cluster_node *node)
{
	task_enter_kernel();
	if (provider_state(node)->cluster)
		vcs_cluster_leave(provider_state(node)->cluster, false);
	task_leave_kernel();
}

static void node_disconnect(struct cluster_node *node)
{
	node->isolated = true;
	wake_up(&membership_changes);
}

static bool node_is_out_of_view(const void *node)
{
	return !((const struct cluster_node *)node)->member;
}

static void evict_node_after_delay(void *arg)
{
	struct cluster_node *node = arg;
	struct port *port = provider_state(node);

	task_await(node_is_out_of_view, node, FOREVER);
	task_sleep(config->eviction_ns());
	model_cover("eviction", 1);
	task_enter_kernel();
	mutex_lock(&port->call_lock);
	if (port->cluster)
		vcs_report_evicted(port->cluster, VCS_LEAVE_FAILED, "the network is back");
	mutex_unlock(&port->call_lock);
	task_leave_kernel();
}

void cluster_isolate(struct cluster_node *node)
{
	model_log("node %u: isolated", node->nodeid);
	node_disconnect(node);
	task_spawn(&node->tasks, evict_node_after_delay, node);
}

/* Power */

void cluster_power_on(struct cluster_node *node)
{
	int err;

	model_log("node %u: power on", node->nodeid);
	node->on = true;
	node->isolated = false;
	provider_state(node)->rebooting = false;
	task_enter_kernel();
	err = vcs_join_cluster(node->net, CLUSTER, "model", config->join_options, NULL);
	task_leave_kernel();
	if (err)
		model_fail("node %u cannot join the cluster: error %d", node->nodeid, err);
}

/*
 * All simulated nodes share one instance of the core, so a power-off does not erase the state of a
 * node. Tear that state down explicitly.
 */
static void discard_core_state(void *arg)
{
	struct cluster_node *node = arg;
	struct vcs_cluster *cluster = vcs_cluster_get(node->net, CLUSTER);

	libvcs_close_sockets(node);
	if (!cluster)
		return;
	vcs_cluster_leave(cluster, true);
	vcs_unregister_clientless_listeners(cluster);
	vcs_cluster_put(cluster);
}

void cluster_power_off(struct cluster_node *node, const char *reason)
{
	if (!node->on)
		return;
	model_log("node %u: power off: %s", node->nodeid, reason);
	node->on = false;
	node_disconnect(node);
	config->powered_off(node);
	task_spawn_kernel("power off", discard_core_state, node);
	task_group_kill(&node->tasks);
}

static void node_reboot(void *node)
{
	model_cover("reboot by the core", 1);
	cluster_power_off(node, "rebooted by the core");
}

static void node_self_fence(enum vcs_on_eviction policy, const char *name, const char *reason)
{
	struct cluster_node *node = cluster_to_node(container_of(name, struct vcs_cluster, name));

	model_log("node %u: evicted: %s", node->nodeid, reason);
	if (!node->isolated)
		libvcs_check_no_client_stalled(node);
	provider_state(node)->rebooting = true;
	node_disconnect(node);
	if (node->on)
		task_spawn(&node->tasks, node_reboot, node);
}

/* Fencing */

struct attempt {
	struct list_head list;
	struct vcs_fence_request *request;	/* NULL once completed or cancelled */
	struct cluster_node *target;
	u64 incarnation;
	bool storage_fence_ok;
};

static DEFINE_MUTEX(attempts_lock);
static LIST_HEAD(attempts);

static void run_fence_attempt(void *arg)
{
	struct attempt *attempt = arg;
	struct cluster_node *target = attempt->target;

	sleep_until(task_now() + config->fence_ns());
	if (!attempt->request)
		return;
	model_cover(attempt->storage_fence_ok ? "storage fence" : "power fence", 1);
	/* A request has incarnation 0 if the target was absent when the cluster formed. */
	if (!attempt->storage_fence_ok &&
	    (attempt->incarnation ? attempt->incarnation == target->incarnation : target->isolated))
		cluster_power_off(target, "fenced");
	task_enter_kernel();
	mutex_lock(&attempts_lock);
	if (attempt->request)
		vcs_fence_done(attempt->request,
			       attempt->storage_fence_ok ? VCS_FENCE_STORAGE : VCS_FENCE_SUCCESS,
			       NULL);
	attempt->request = NULL;
	mutex_unlock(&attempts_lock);
	task_leave_kernel();
}

static int fence_begin(struct vcs_fence_request *request)
{
	struct attempt *attempt = kmalloc(sizeof(*attempt), GFP_KERNEL);

	*attempt = (struct attempt){
		.request = request,
		.target = &cluster_nodes[request->nodeid - 1],
		.incarnation = request->incarnation,
		.storage_fence_ok = !request->need_power_off &&
				    random_chance(config->storage_fences),
	};
	list_add(&attempt->list, &attempts);
	task_spawn(NULL, run_fence_attempt, attempt);
	return 0;
}

static void fence_cancel(struct vcs_fence_request *request)
{
	struct attempt *attempt;

	mutex_lock(&attempts_lock);
	list_for_each_entry(attempt, &attempts, list)
		if (attempt->request == request)
			attempt->request = NULL;
	mutex_unlock(&attempts_lock);
}

static void start_packet_queue(struct queue *queue, struct cluster_node *node,
			       void (*handle)(struct cluster_node *node,
					      const struct packet *packet))
{
	*queue = (struct queue){ LIST_HEAD_INIT(queue->packets), node, handle };
	task_spawn_kernel("provider queue", packet_queue_thread, queue);
}

void cluster_start(const struct cluster_config *cluster_config, uint64_t seed)
{
	static const struct vcs_provider_ops ops = {
		.join = provider_join, .leave = provider_leave, .submit = provider_submit,
	};
	static struct vcs_provider provider = {
		.name = "model", .features = VCS_FEATURE_AGREED_MSGS, .ops = &ops,
	};
	static struct vcs_fence_method method = {
		.name = "model", .begin = fence_begin, .cancel = fence_cancel,
	};
	struct cluster_node *node;

	config = cluster_config;
	task_seed_random(seed);
	core_init();
	vcs_self_fence = node_self_fence;
	if (vcs_register_fence_method(&method) || vcs_register_provider(&provider))
		model_fail("cannot register the provider");
	for_each_node(node) {
		struct port *port = provider_state(node);

		*node = (struct cluster_node){ node - cluster_nodes + 1, &port->net };
		port->net.is_node_init_net = true;
		core_add_net(&port->net);
		start_packet_queue(&port->inbox, node, packet_deliver);
		start_packet_queue(&port->outbox, node, packet_broadcast);
	}
	task_spawn_kernel("membership", membership_thread, NULL);
}
