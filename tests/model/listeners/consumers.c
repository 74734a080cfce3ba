// SPDX-License-Identifier: GPL-2.0-only
/*
 * The kernel consumers of the listeners model. Each node has two consumers, which compete for one
 * group name and register whether or not the cluster exists. The consumers sometimes use the wrong
 * level or version, fail a start, withdraw, or unregister from a callback, even while another task
 * is using the listener. Each registration has its own struct vcs_listener, so that
 * AddressSanitizer reports any use after unregistration.
 */
#include "vcs/listener/state.h"
#include "listeners.h"

#define CONSUMERS	2		/* on each node */
#define SESSION_MS	20000

/* The state of one registration. */
struct session {
	bool is_final;			/* registered after fault injection stopped */
	bool unregisters_itself;	/* unregisters from one of its own callbacks */
	bool is_shared;			/* meanwhile, the consumer's task uses and frees it */
	bool was_early;			/* registered before the cluster existed */
	bool knows_cluster;		/* cluster_changed() has been called */
	bool has_started;
	bool has_recovered;
	bool running;			/* from start() to stop() */
	bool leaving;			/* the consumer has stopped its I/O */
	bool withdrawn;
	bool ended;
	bool unregistered;
	int withdrawal_error;		/* what ended() must report after a withdrawal */
	u64 incarnation;
	u64 seq;			/* recovery number in the last start() */
	u32 nr_members;			/* member count in the last start() */
	u64 members[NODES + 1];		/* by node ID: the incarnations in the last start() */
	u64 finished_seq;
	enum vcs_level level;
	u32 version;
};

struct consumer {
	struct cluster_node *node;
	bool is_primary;		/* keeps registering after fault injection stops */
	struct session session;
};

struct registration {
	struct vcs_listener listener;
	struct consumer *consumer;
};

static struct consumer consumers[NODES * CONSUMERS];

#define for_each_consumer(c) for ((c) = consumers; (c) < consumers + ARRAY_SIZE(consumers); (c)++)

static struct registration *to_registration(struct vcs_listener *listener)
{
	return container_of(listener, struct registration, listener);
}

static void consumer_unregister(struct vcs_listener *listener)
{
	struct session *s = &to_registration(listener)->consumer->session;
	const struct vcs_listener_state *st = listener->state;
	bool is_shared = s->is_shared;

	s->leaving = true;
	/* Imitate a vcs_view_get() on another CPU that is delayed past the unregistration. */
	rcu_read_lock();
	vcs_unregister_listener(listener);
	if (READ_ONCE(st->cluster))
		vcs_view_put(vcs_cluster_view_get(st->cluster));
	rcu_read_unlock();
	if (is_shared)
		return;
	kfree(to_registration(listener));
	s->unregistered = true;
}

static struct consumer *enter_callback(struct vcs_listener *listener, const char *name,
				       bool is_recovery)
{
	struct consumer *c = to_registration(listener)->consumer;

	model_log("node %u: consumer %td: callback %s()", c->node->nodeid, c - consumers, name);
	if (c->session.ended || (is_recovery && c->session.withdrawn))
		model_fail("node %u: %s() was called after the listener had %s", c->node->nodeid,
			   name, c->session.ended ? "ended" : "withdrawn");
	return c;
}

/*
 * If the session has unregisters_itself set, randomly unregisters the listener from within a
 * callback. If @may_be_last is also set, always unregisters the listener, because this callback may
 * be the last one.
 */
static void maybe_unregister_in_callback(struct vcs_listener *listener, bool may_be_last)
{
	const struct session *s = &to_registration(listener)->consumer->session;

	if (!s->unregisters_itself || !(may_be_last || random_one_in(4)))
		return;
	model_cover("unregistration from a callback", 1);
	consumer_unregister(listener);
}

static void consumer_stop(struct vcs_listener *listener)
{
	struct consumer *c = enter_callback(listener, "stop", true);

	sleep_random_ms(random_one_in(4) ? 500 : 5);
	c->session.running = false;
	vcs_listener_stopped(listener);
	maybe_unregister_in_callback(listener, false);
}

/*
 * Before a consumer starts, the consumers on all live members must have stopped, or be in the same
 * recovery (safety.rst, S1).
 */
static void check_others_have_stopped(const struct consumer *c)
{
	const struct consumer *other;

	for_each_consumer(other)
		if (other->session.running && !other->session.leaving &&
		    other->session.seq != c->session.seq &&
		    is_live_member(other->node, other->session.incarnation))
			model_fail("node %u starts recovery %llx while node %u is in recovery %llx",
				   c->node->nodeid, c->session.seq, other->node->nodeid,
				   other->session.seq);
	for_each_consumer(other)
		if (other->session.running && other->session.seq == c->session.seq &&
		    is_live_member(other->node, other->session.incarnation) &&
		    other->session.version != c->session.version)
			model_fail("nodes %u and %u are in one group with different versions",
				   c->node->nodeid, other->node->nodeid);
}

void consumers_check_stopped_for(const struct vcs_group_member *failed)
{
	const struct consumer *c;

	for_each_consumer(c) {
		if (c->session.level == VCS_LEVEL_LOCK || c->session.leaving ||
		    c->session.members[failed->nodeid] != failed->incarnation ||
		    !is_live_member(c->node, c->session.incarnation))
			continue;
		if (c->session.running)
			model_fail("node %u's locks are released before node %u has stopped",
				   failed->nodeid, c->node->nodeid);
		model_cover("higher level stopped first", 1);
	}
}

/*
 * Reports a failed start. If the listener's first start fails, the core withdraws the listener.
 * After a later start fails, the consumer keeps running until its node is evicted.
 */
static void consumer_fail_start(struct vcs_listener *listener, struct session *s,
				struct vcs_recovery_id id)
{
	s->running &= s->has_recovered;
	if (vcs_listener_done(listener, id, -EIO))
		return;
	if (s->has_recovered) {
		model_cover("failed later start", 1);
		return;
	}
	model_cover("failed first start", 1);
	s->withdrawn = true;
	s->withdrawal_error = -EIO;
}

static void consumer_start(struct vcs_listener *listener, const struct vcs_change *change)
{
	struct consumer *c = enter_callback(listener, "start", true);
	struct session *s = &c->session;

	if (!s->knows_cluster)
		model_fail("node %u: start() preceded cluster_changed()", c->node->nodeid);
	if (change->local->nodeid != c->node->nodeid ||
	    strcmp(change->local->hostname, MODEL_HOSTNAME))
		model_fail("node %u: start() has a wrong local member: node %u, hostname \"%s\"",
			   c->node->nodeid, change->local->nodeid, change->local->hostname);
	model_cover("start after an early registration", s->was_early && !s->has_started);
	s->has_started = true;
	s->running = true;
	s->incarnation = change->local->incarnation;
	s->seq = change->id.seq;
	s->nr_members = change->nr_members;
	memset(s->members, 0, sizeof(s->members));
	for (u32 i = 0; i < change->nr_members; i++)
		s->members[change->members[i].nodeid] = change->members[i].incarnation;
	if (is_live_member(c->node, s->incarnation))
		check_others_have_stopped(c);
	slots_check_start(change);
	sleep_random_ms(5);
	if (!faults_over && random_one_in(s->has_recovered ? 50 : 6)) {
		consumer_fail_start(listener, s, change->id);
	} else {
		slots_record_recovery_done(change);
		s->has_recovered = true;
		vcs_listener_done(listener, change->id, 0);
	}
	maybe_unregister_in_callback(listener, false);
}

static void consumer_finish(struct vcs_listener *listener)
{
	struct session *s = &enter_callback(listener, "finish", true)->session;

	s->finished_seq = s->seq;
	maybe_unregister_in_callback(listener, true);
}

static void consumer_cluster_changed(struct vcs_listener *listener, bool quorate)
{
	enter_callback(listener, "cluster_changed", false)->session.knows_cluster = true;
	maybe_unregister_in_callback(listener, false);
}

static bool ended_error_is_valid(const struct session *s, int error)
{
	if (error == -ECONNABORTED)
		return true;
	if (error == -EEXIST || error == -EINVAL || error == -EPROTO)
		return !s->has_started;
	/* Also accept s->leaving, because vcs_listener_withdraw() may not have returned yet. */
	return (s->withdrawn || s->leaving) && error == s->withdrawal_error;
}

static void consumer_ended(struct vcs_listener *listener, int error)
{
	struct consumer *c = enter_callback(listener, "ended", false);

	if (!ended_error_is_valid(&c->session, error))
		model_fail("node %u: ended() was called with unexpected error %d", c->node->nodeid,
			   error);
	model_cover("rejected name", error == -EEXIST);
	model_cover("rejected level", error == -EINVAL);
	model_cover("rejected version", error == -EPROTO);
	model_cover("completed withdrawal", !error);
	c->session.running = false;
	c->session.ended = true;
	maybe_unregister_in_callback(listener, true);
}

static struct vcs_listener *consumer_register(struct consumer *c)
{
	static const struct vcs_listener_ops ops = {
		.stop = consumer_stop, .start = consumer_start, .finish = consumer_finish,
		.cluster_changed = consumer_cluster_changed, .ended = consumer_ended,
	};
	struct registration *r = kzalloc(sizeof(*r), GFP_KERNEL);
	struct vcs_cluster *cluster = vcs_cluster_get(c->node->net, CLUSTER);

	c->session = (struct session){
		.is_final = faults_over,
		.unregisters_itself = !faults_over && random_one_in(3),
		.was_early = !cluster,
		.level = !faults_over && random_one_in(6) ? VCS_LEVEL_LOCK : VCS_LEVEL_FS,
		.version = !faults_over && random_one_in(8) ? random_below(2) : 2,
	};
	c->session.is_shared = c->session.unregisters_itself && random_one_in(2);
	vcs_cluster_put(cluster);
	r->consumer = c;
	r->listener = (struct vcs_listener){
		.net = c->node->net, .cluster = CLUSTER, .name = "kernel", .ops = &ops,
		.level = c->session.level, .version = c->session.version,
	};
	if (vcs_register_listener(&r->listener))
		model_fail("node %u: cannot register a listener", c->node->nodeid);
	return &r->listener;
}

static void wait_until_ended(const struct session *s)
{
	u64 end = task_now() + random_below(SESSION_MS) * MS;

	while (!s->ended && (s->is_final || task_now() < end))
		sleep_random_ms(200);
}

/* Use the listener until a callback begins to unregister it, and then race with that callback. */
static void use_shared_listener(struct vcs_listener *listener, const struct session *s)
{
	struct vcs_node node;
	bool is_last;

	do {
		sleep_random_ms(5);
		is_last = READ_ONCE(s->leaving);
		vcs_is_quorate(listener);
		vcs_view_put(vcs_view_get(listener));
		vcs_get_next_node(listener, 0, &node);
		vcs_listener_set_waiting_for(listener, NULL);
	} while (!is_last);
	vcs_unregister_listener(listener);
	kfree(to_registration(listener));
	model_cover("use during unregistration", 1);
}

static void run_one_registration(struct consumer *c)
{
	struct vcs_listener *listener = consumer_register(c);
	struct session *s = &c->session;

	if (s->is_shared) {
		use_shared_listener(listener, s);
		return;
	}
	if (s->unregisters_itself) {
		while (!s->unregistered)
			sleep_random_ms(200);
		return;
	}
	wait_until_ended(s);
	if (!s->is_final && random_one_in(2)) {
		s->leaving = true;
		vcs_listener_withdraw(listener);
		s->withdrawn = true;
		if (random_one_in(2))
			wait_until_ended(s);
	}
	consumer_unregister(listener);
}

static void run_consumer(void *arg)
{
	struct consumer *c = arg;

	while (!faults_over || c->is_primary) {
		run_one_registration(c);
		sleep_random_ms(c->is_primary ? 1000 : SESSION_MS);
	}
}

void consumers_start(void)
{
	struct consumer *c;

	model_require_coverage("start after an early registration");
	model_require_coverage("failed first start");
	model_require_coverage("failed later start");
	model_require_coverage("rejected name");
	model_require_coverage("rejected level");
	model_require_coverage("rejected version");
	model_require_coverage("higher level stopped first");
	model_require_coverage("use during unregistration");
	model_require_coverage("completed withdrawal");
	model_require_coverage("unregistration from a callback");
	model_require_coverage("reused slot");
	for_each_consumer(c) {
		c->node = &cluster_nodes[(c - consumers) % NODES];
		c->is_primary = c < consumers + NODES;
		task_spawn_kernel("consumer", run_consumer, c);
	}
}

bool consumers_have_recovered(void)
{
	const struct consumer *c;

	for_each_consumer(c)
		if (c->is_primary &&
		    (!c->session.is_final || c->session.nr_members != NODES ||
		     c->session.finished_seq != consumers[0].session.seq))
			return false;
	return true;
}
