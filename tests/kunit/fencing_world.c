// SPDX-License-Identifier: GPL-2.0-only
/*
 * The simulated cluster of the fencing tests: stubs for the core, a fence agent and a provider.
 *
 * Locking: each cluster is locked as in the core. The core's work items run alongside the test.
 */
#include <linux/slab.h>

#include "fencing_world.h"
#include "vcs/core/event.h"
#include "vcs/core/admin_ops.h"
#include "vcs/core/subsys.h"
#include "vcs/core/workqueue.h"
#include "vcs/core/registry.h"
#include "vcs/fence/methods.h"
#include "vcs/msg/msg.h"

struct message {
	struct list_head node;
	u32 from;
	size_t len;
	u8 data[];
};

struct workqueue_struct *vcs_wq;

static struct world_node *cluster_to_world_node(const struct vcs_cluster *cluster)
{
	return container_of(cluster, struct world_node, cluster);
}

static void world_wake(struct world *world)
{
	WRITE_ONCE(world->nr_events, world->nr_events + 1);
	wake_up_all(&world->changed);
}

/* Stubs for the rest of the core. */

struct vcs_view *vcs_current_view_locked(struct vcs_cluster *cluster)
{
	return rcu_dereference_protected(cluster->view, lockdep_is_held(&cluster->lock));
}

const struct vcs_member *vcs_view_member(const struct vcs_view *view, u32 nodeid)
{
	const struct vcs_member *m;

	vcs_view_for_each(m, view)
		if (m->nodeid == nodeid)
			return m;
	return NULL;
}

const char *vcs_cluster_name(const struct vcs_cluster *cluster)
{
	return cluster->name;
}

struct net *vcs_cluster_net(const struct vcs_cluster *cluster)
{
	return &init_net;
}

static void world_changed_locked(struct vcs_cluster *cluster)
{
	world_wake(cluster_to_world_node(cluster)->world);
}

static const struct vcs_subsys world_subsys = {
	.changed_locked = world_changed_locked,
};

void vcs_schedule_sysfs_sync(struct vcs_cluster *cluster)
{
}

void vcs_schedule_log_notify(struct vcs_cluster *cluster)
{
}

void vcs_post_fence_event(struct vcs_cluster *cluster, u32 nodeid, u64 incarnation,
			  enum vcs_fence_state state, u32 actor, const char *text)
{
}

void vcs_notify_fence_ready(struct net *net, const char *cluster, u64 request, u32 nodeid)
{
}

void vcs_notify_fence_cancelled(struct net *net, const char *cluster, u64 request, u32 nodeid)
{
}

bool vcs_has_fence_daemon(struct net *net)
{
	return false;
}

/* The fence agent. */

void world_complete_attempt(struct world_node *node, enum vcs_fence_result result)
{
	unsigned long flags;

	spin_lock_irqsave(&node->lock, flags);
	if (node->attempt)
		vcs_fence_done(node->attempt, result, "test result");
	node->attempt = NULL;
	spin_unlock_irqrestore(&node->lock, flags);
}

static int agent_begin(struct vcs_fence_request *request)
{
	struct world_node *node = cluster_to_world_node(request->cluster);
	unsigned long flags;
	int err = 0;

	spin_lock_irqsave(&node->lock, flags);
	node->attempts++;
	node->last_target = request->nodeid;
	switch (node->agent) {
	case AGENT_SUCCESS:
		vcs_fence_done(request, VCS_FENCE_SUCCESS, "off");
		/* A second result for the same request must be ignored. */
		vcs_fence_done(request, VCS_FENCE_FAILED, "not off");
		break;
	case AGENT_FAILS:
		vcs_fence_done(request, VCS_FENCE_FAILED, NULL);
		vcs_fence_done(request, VCS_FENCE_SUCCESS, "ignored second result");
		break;
	case AGENT_GARBAGE:
		vcs_fence_done(request, 77, "garbage");
		break;
	case AGENT_HANGS:
		node->attempt = request;
		break;
	case AGENT_NONE:
		err = -ESRCH;
		break;
	}
	spin_unlock_irqrestore(&node->lock, flags);
	world_wake(node->world);
	return err;
}

static void agent_cancel(struct vcs_fence_request *request)
{
	struct world_node *node = cluster_to_world_node(request->cluster);
	unsigned long flags;

	spin_lock_irqsave(&node->lock, flags);
	node->cancelled++;
	if (node->attempt == request)
		node->attempt = NULL;
	spin_unlock_irqrestore(&node->lock, flags);
	world_wake(node->world);
}

static bool agent_ready(struct vcs_cluster *cluster)
{
	return cluster_to_world_node(cluster)->agent != AGENT_NONE;
}

static struct vcs_fence_method agent = {
	.name = "agent",
	.begin = agent_begin,
	.cancel = agent_cancel,
	.ready = agent_ready,
};

struct vcs_fence_method *vcs_fence_method_get(const char *name, bool load)
{
	return strcmp(name, agent.name) ? NULL : &agent;
}

void vcs_fence_method_put(struct vcs_fence_method *method)
{
}

int vcs_register_fence_method(struct vcs_fence_method *method)
{
	return 0;
}

void vcs_unregister_fence_method(struct vcs_fence_method *method)
{
}

/* The provider. */

static int world_submit(struct vcs_cluster *cluster, const void *data, size_t len)
{
	struct world_node *node = cluster_to_world_node(cluster);
	struct world *world = node->world;
	struct message *message;

	if (node->submit_blocked)
		return -EAGAIN;
	message = kmalloc(struct_size(message, data, len), GFP_KERNEL);
	if (!message)
		return -EAGAIN;
	message->from = node->nodeid;
	message->len = len;
	memcpy(message->data, data, len);
	/*
	 * Mark the history digest in the order stamp as unknown. Unlike a real node, a simulated
	 * node rejoins with an outdated digest, which would look like a divergence.
	 */
	((struct vcs_order_stamp *)(message->data + len) - 1)->history = 0;
	spin_lock(&world->lock);
	list_add_tail(&message->node, &world->in_flight);
	world->sent++;
	spin_unlock(&world->lock);
	world_wake(world);
	return 0;
}

static void record_fence_result(struct vcs_cluster *cluster, u64 cookie,
				enum vcs_fence_result result)
{
	struct world_node *node = cluster_to_world_node(cluster);

	if (result != VCS_FENCE_SUCCESS && node->retries) {
		if (!--node->retries)
			node->agent = AGENT_SUCCESS;
		vcs_provider_fence(cluster, 2, WORLD_INCARNATION(2), cookie + 1, 0);
	}
	node->last_cookie = cookie;
	node->last_result = result;
	node->nr_results++;
	world_wake(node->world);
}

static const struct vcs_provider_ops world_ops = {
	.submit = world_submit,
	.fenced = record_fence_result,
};

static struct vcs_provider world_provider = {
	.name = "world",
	.features = VCS_FEATURE_AGREED_MSGS | VCS_FEATURE_PREQUORUM_FENCE,
	.ops = &world_ops,
};

static struct message *dequeue_message(struct world *world)
{
	struct message *message;

	spin_lock(&world->lock);
	message = list_first_entry_or_null(&world->in_flight, struct message, node);
	if (message)
		list_del(&message->node);
	spin_unlock(&world->lock);
	return message;
}

static bool is_live_member(struct world *world, const struct world_node *node)
{
	return node->alive && (world->members & BIT(node->nodeid));
}

static struct world_node *next_member(struct world *world, struct world_node *after)
{
	struct world_node *n = after ? after + 1 : world->nodes;

	for (; n < world->nodes + WORLD_NODES; n++)
		if (is_live_member(world, n))
			return n;
	return NULL;
}

#define for_each_member(n, world)					\
	for ((n) = next_member(world, NULL); (n); (n) = next_member(world, n))

/* Deliver all messages in flight to all members, in the same order. */
void world_deliver(struct world *world)
{
	struct message *message;
	struct world_node *n;

	while ((message = dequeue_message(world))) {
		for_each_member(n, world) {
			if (!(world->members & BIT(message->from)))
				break;
			mutex_lock(&n->cluster.lock);
			vcs_msg_deliver_locked(&n->cluster, message->from,
					       message->data, message->len);
			mutex_unlock(&n->cluster.lock);
		}
		world->delivered++;
		kfree(message);
	}
}

static void drop_messages(struct world *world)
{
	struct message *message;

	while ((message = dequeue_message(world))) {
		world->lost++;
		kfree(message);
	}
}

static struct vcs_view *make_view(struct world *world)
{
	struct vcs_view *view;
	struct vcs_member *m;
	u32 nodeid;

	view = kunit_kzalloc(world->test,
			     struct_size(view, members, WORLD_NODES),
			     GFP_KERNEL);
	KUNIT_ASSERT_NOT_NULL(world->test, view);
	view->generation = world->generation;
	for (nodeid = 1; nodeid <= WORLD_NODES; nodeid++) {
		struct world_node *node = world_node(world, nodeid);

		if (!(world->members & BIT(nodeid)))
			continue;
		if (!node->joined_generation)
			node->joined_generation = world->generation;
		m = &view->members[view->nr_members++];
		m->nodeid = nodeid;
		m->incarnation = node->cluster.incarnation;
		m->joined_generation = node->joined_generation;
		m->flags = node->prev_fenced ? VCS_MEMBER_PREV_FENCED : 0;
	}
	return view;
}

static void publish_view(struct world_node *node, struct vcs_view *view,
			 const struct vcs_view_update *update)
{
	DECLARE_BITMAP(stateful, VCS_MEMBERS_MAX);
	struct vcs_cluster *cluster = &node->cluster;

	mutex_lock(&cluster->lock);
	cluster->state = VCS_CLUSTER_MEMBER;
	cluster->local_nodeid = node->nodeid;
	node->view = view;
	rcu_assign_pointer(cluster->view, view);
	vcs_outbox_apply_view_locked(cluster);
	bitmap_fill(stateful, VCS_MEMBERS_MAX);
	vcs_fence_apply_view_locked(cluster, view, update, stateful);
	vcs_sync_apply_view_locked(cluster, view);
	mutex_unlock(&cluster->lock);
}

/* Install the next view. To model the worst case, drop all messages in flight. */
static void install_next_view(struct world *world, u32 members,
			      const struct vcs_departed *departed, u32 nr)
{
	struct vcs_view_update update = {
		.departed = departed,
		.nr_departed = nr,
		.fenced = &world->fenced,
		.nr_fenced = !!world->fenced,
	};
	struct world_node *n;
	struct vcs_view *view;

	world->members = members;
	world->generation++;
	update.generation = world->generation;
	drop_messages(world);
	view = make_view(world);
	for_each_member(n, world)
		publish_view(n, view, &update);
	world->fenced = 0;
	world_set_quorate(world, true);
}

void world_install_view(struct world *world, u32 members, enum vcs_leave_reason reason)
{
	struct vcs_departed departed[WORLD_NODES];
	u32 nodeid, nr = 0;

	for (nodeid = 1; nodeid <= WORLD_NODES; nodeid++) {
		struct world_node *node = world_node(world, nodeid);

		if (!(world->members & BIT(nodeid)) || members & BIT(nodeid))
			continue;
		departed[nr].nodeid = nodeid;
		departed[nr].incarnation = node->cluster.incarnation;
		departed[nr++].reason = reason;
	}
	install_next_view(world, members, departed, nr);
}

void world_install_first_view(struct world *world, u32 members, u32 absent,
			      enum vcs_leave_reason reason)
{
	struct vcs_departed departed[WORLD_NODES] = {};
	u32 nodeid, nr = 0;

	for (nodeid = 1; nodeid <= WORLD_NODES; nodeid++) {
		if (!(absent & BIT(nodeid)))
			continue;
		departed[nr].nodeid = nodeid;
		departed[nr++].reason = reason;
	}
	install_next_view(world, members, departed, nr);
}

void world_set_quorate(struct world *world, bool quorate)
{
	struct world_node *n;

	for_each_member(n, world) {
		mutex_lock(&n->cluster.lock);
		n->cluster.quorate = quorate;
		n->cluster.quorate_generation = world->generation;
		vcs_subsys_notify_change_locked(&n->cluster);
		mutex_unlock(&n->cluster.lock);
	}
}

struct world_node *world_node(struct world *world, u32 nodeid)
{
	return &world->nodes[nodeid - 1];
}

static void stop_node(struct world_node *node)
{
	if (!node->alive)
		return;
	node->alive = false;
	vcs_fence_shutdown(&node->cluster);
	vcs_outbox_shutdown(&node->cluster);
}

/* Power the node off. The other members do not notice until the next view. */
void world_crash(struct world *world, u32 nodeid)
{
	stop_node(world_node(world, nodeid));
}

static void setup_node(struct world *world, u32 nodeid)
{
	struct world_node *node = world_node(world, nodeid);
	struct vcs_cluster *cluster = &node->cluster;
	struct kunit *test = world->test;

	node->world = world;
	node->nodeid = nodeid;
	node->agent = AGENT_SUCCESS;
	spin_lock_init(&node->lock);
	mutex_init(&cluster->lock);
	snprintf(cluster->name, sizeof(cluster->name), "world");
	cluster->incarnation = WORLD_INCARNATION(nodeid);
	cluster->provider = &world_provider;
	cluster->options.fence_timeout_ms = 200;
	cluster->options.nr_methods = 1;
	strscpy(cluster->options.methods[0], agent.name, sizeof(cluster->options.methods[0]));
	cluster->suspects = kunit_kcalloc(test, BITS_TO_LONGS(VCS_MEMBERS_MAX),
					  sizeof(long), GFP_KERNEL);
	KUNIT_ASSERT_NOT_NULL(test, cluster->suspects);
	KUNIT_ASSERT_EQ(test, 0, vcs_log_setup(cluster));
	KUNIT_ASSERT_EQ(test, 0, vcs_outbox_setup(cluster));
	KUNIT_ASSERT_EQ(test, 0, vcs_state_sync_setup(cluster));
	KUNIT_ASSERT_EQ(test, 0, vcs_fence_setup(cluster));
	vcs_subsys_add(cluster, &world_subsys);
	node->alive = true;
}

int world_init(struct kunit *test)
{
	struct world *world = kunit_kzalloc(test, sizeof(*world), GFP_KERNEL);
	u32 nodeid;

	KUNIT_ASSERT_NOT_NULL(test, world);
	world->test = test;
	INIT_LIST_HEAD(&world->in_flight);
	spin_lock_init(&world->lock);
	init_waitqueue_head(&world->changed);
	vcs_wq = alloc_workqueue("world", WQ_UNBOUND, 0);
	KUNIT_ASSERT_NOT_NULL(test, vcs_wq);
	KUNIT_ASSERT_EQ(test, 0, vcs_fence_methods_init());
	for (nodeid = 1; nodeid <= WORLD_NODES; nodeid++)
		setup_node(world, nodeid);
	test->priv = world;
	return 0;
}

void world_exit(struct kunit *test)
{
	struct world *world = test->priv;
	struct world_node *n;

	for (n = world->nodes; n < world->nodes + WORLD_NODES; n++) {
		stop_node(n);
		vcs_subsys_destroy_all(&n->cluster);
		vcs_log_destroy(&n->cluster);
	}
	drop_messages(world);
	vcs_fence_methods_exit();
	destroy_workqueue(vcs_wq);
}

/* Queries of the members' state. */

bool world_is_synced(struct world *world)
{
	struct world_node *n;
	bool done = true;

	for_each_member(n, world) {
		mutex_lock(&n->cluster.lock);
		done &= vcs_sync_is_done_locked(&n->cluster);
		mutex_unlock(&n->cluster.lock);
	}
	return done;
}

static bool can_fence_matches_agents(const struct world *world, const struct vcs_fence_list *list)
{
	const struct vcs_member *m;
	bool capable;

	vcs_view_for_each(m, list->view) {
		capable = world->nodes[m->nodeid - 1].agent != AGENT_NONE;
		if (test_bit(m - list->view->members, list->capable) != capable)
			return false;
	}
	return true;
}

bool world_capable_nodes_agree(struct world *world)
{
	struct world_node *n;
	bool synced = true;

	for_each_member(n, world) {
		mutex_lock(&n->cluster.lock);
		synced &= can_fence_matches_agents(world, &n->cluster.fences->list);
		mutex_unlock(&n->cluster.lock);
	}
	return synced;
}

static u32 count_fence_complete(struct world *world, u32 nodeid, u64 incarnation, u32 *members)
{
	struct world_node *n;
	u32 nr_complete = 0;

	*members = 0;
	for_each_member(n, world) {
		mutex_lock(&n->cluster.lock);
		nr_complete += vcs_sync_is_done_locked(&n->cluster) &&
			       vcs_fence_list_node_is_fenced(&n->cluster.fences->list, nodeid,
							     incarnation, false);
		mutex_unlock(&n->cluster.lock);
		(*members)++;
	}
	return nr_complete;
}

bool world_fence_is_complete(struct world *world, u32 nodeid, u64 incarnation)
{
	u32 members;

	return count_fence_complete(world, nodeid, incarnation, &members) == members;
}

bool world_fence_is_pending(struct world *world, u32 nodeid, u64 incarnation)
{
	u32 members;

	return !count_fence_complete(world, nodeid, incarnation, &members);
}

u32 world_nr_attempts(struct world *world)
{
	struct world_node *n;
	u32 attempts = 0;

	for (n = world->nodes; n < world->nodes + WORLD_NODES; n++)
		attempts += n->attempts;
	return attempts;
}

u32 world_count_log(struct vcs_cluster *cluster, const char *text)
{
	struct vcs_log_ring *log = cluster->log;
	unsigned long flags;
	u32 i, nr = 0;

	spin_lock_irqsave(&log->lock, flags);
	for (i = 0; i < VCS_LOG_CATEGORIES * VCS_LOG_ENTRIES; i++)
		nr += !!strstr(log->entries[i].text, text);
	spin_unlock_irqrestore(&log->lock, flags);
	return nr;
}

/*
 * Return the fence actor for @target as seen by the member with the lowest node ID, or 0 if no
 * member can fence.
 */
u32 world_fence_actor(struct world *world, u32 target)
{
	struct vcs_fence_entry *entry;
	struct world_node *n;
	u32 actor = 0;

	for_each_member(n, world) {
		mutex_lock(&n->cluster.lock);
		entry = vcs_fence_list_find_last_pending(&n->cluster.fences->list, target);
		if (entry)
			actor = entry->actor;
		mutex_unlock(&n->cluster.lock);
		break;
	}
	return actor;
}

static void expect_same_entry(struct kunit *test,
			      const struct vcs_fence_entry *a,
			      const struct vcs_fence_entry *b)
{
	KUNIT_EXPECT_EQ(test, a->nodeid, b->nodeid);
	KUNIT_EXPECT_EQ(test, a->incarnation, b->incarnation);
	KUNIT_EXPECT_EQ(test, a->order, b->order);
	KUNIT_EXPECT_EQ(test, a->state, b->state);
	KUNIT_EXPECT_EQ(test, a->actor, b->actor);
	KUNIT_EXPECT_EQ(test, a->actor_incarnation, b->actor_incarnation);
	KUNIT_EXPECT_EQ(test, a->last_actor, b->last_actor);
	KUNIT_EXPECT_EQ(test, a->attempt, b->attempt);
	KUNIT_EXPECT_EQ(test, a->time_ms, b->time_ms);
	KUNIT_EXPECT_STREQ(test, a->reason, b->reason);
	KUNIT_EXPECT_STREQ(test, a->method, b->method);
}

/*
 * Expect identical fence lists. No lock is needed: only this thread changes the compared fields,
 * when it delivers a message or installs a view.
 */
void world_expect_same_fence_lists(struct world *world)
{
	struct vcs_fence_list *first = NULL, *other;
	struct world_node *n;
	u32 i;

	for_each_member(n, world) {
		other = &n->cluster.fences->list;
		if (!first)
			first = other;
		KUNIT_ASSERT_EQ(world->test, first->nr, other->nr);
		KUNIT_EXPECT_TRUE(world->test,
				  bitmap_equal(first->capable, other->capable,
					       VCS_MEMBERS_MAX));
		for (i = 0; i < first->nr; i++)
			expect_same_entry(world->test, &first->entries[i], &other->entries[i]);
	}
}
