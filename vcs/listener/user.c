// SPDX-License-Identifier: GPL-2.0-only
/*
 * See user.h.
 *
 * Locking, outermost first: user->program lets a program say one thing at a time, and is held
 * across calls of the functions for consumers; users_lock guards the list; user->lock guards what
 * is due, and is the only one that callbacks take.
 *
 * Lifetime: a reference while on the list, one while the delayed work is queued, one for each
 * caller.
 */
#include <kunit/visibility.h>
#include <linux/bitops.h>
#include <linux/module.h>
#include <linux/random.h>
#include <linux/slab.h>
#include <net/sock.h>

#include "core/incarnation.h"
#include "core/admin_ops.h"
#include "core/subsys.h"
#include "core/workqueue.h"
#include "group.h"
#include "phase.h"
#include "user.h"

#define READY_AGAIN_MS	20	/* it could not be said */
/* Time jumps where the machine has stood still, and its programs with it: one step passes then. */
#define STEPS		10

/* How far the program has come. The listener's phase is ahead of that while a call is due. */
enum program_step {
	PROGRAM_FRESH,		/* it has taken over: first it has to stop */
	PROGRAM_STOPPING,	/* it has received a stop */
	PROGRAM_STOPPED,	/* it has said so, or has never started */
	PROGRAM_STARTED,	/* it was given a start */
};

struct vcs_user {
	struct kref ref;
	struct list_head node;		/* users_lock; empty: it has let go */
	struct vcs_listener listener;
	struct vcs_cluster *cluster;	/* held */
	char name[VCS_LISTENER_NAME_MAX + 1];
	struct delayed_work ready;	/* tells the program that something is due */
	struct delayed_work late;	/* looks whether the program is */

	struct mutex program;		/* one word of the program at a time */
	bool holds;			/* program: something that others may want */
	u32 silent;			/* program: steps since its last word, with something due */

	struct mutex lock;		/* all below */
	u32 timeout_ms;
	struct sock *sk;		/* held; NULL: it has no program */
	u32 port;
	u64 cookie;
	bool told;			/* that something is due, and has not looked */
	enum program_step step;
	bool withdrawn;			/* only finish() follows */
	bool over;			/* evicted */
	unsigned long due;		/* bits of enum vcs_listener_cb, until it was received */
	enum vcs_listener_cb given;	/* that the program has not said to have received */
	u64 number;			/* of the last call that was given */
	u64 finished;
	const struct vcs_change *change;	/* until it is done, or stopped */
	u32 from;
	const void *data;		/* of the message, until it is read */
	size_t len;
	struct vcs_user_past past;
};

static DEFINE_MUTEX(users_lock);
static LIST_HEAD(users);

static void user_free(struct kref *ref)
{
	struct vcs_user *user = container_of(ref, struct vcs_user, ref);

	if (user->sk)
		sock_put(user->sk);
	vcs_cluster_put(user->cluster);
	kfree(user);
}

static void put(struct vcs_user *user)
{
	kref_put(&user->ref, user_free);
}

static void queue(struct vcs_user *user, struct delayed_work *work, u32 ms)
{
	kref_get(&user->ref);
	if (!queue_delayed_work(vcs_wq, work, msecs_to_jiffies(ms)))
		put(user);
}

static void ready_work(struct work_struct *work)
{
	struct vcs_user *user = container_of(to_delayed_work(work),
					     struct vcs_user, ready);
	int err = 0;

	mutex_lock(&user->lock);
	if (user->due && user->sk && !user->told) {
		err = vcs_event_listener_ready(sock_net(user->sk), user->port,
					       user->cluster->name, user->name);
		user->told = !err;
	}
	/* A socket that is gone will be noticed; one that is full may be read. */
	if (err && err != -ECONNREFUSED)
		queue(user, &user->ready, READY_AGAIN_MS);
	mutex_unlock(&user->lock);
	put(user);
}

static void watch_locked(struct vcs_user *user)
{
	lockdep_assert_held(&user->lock);
	queue(user, &user->late, user->timeout_ms / STEPS);
}

static void due_locked(struct vcs_user *user, enum vcs_listener_cb call)
{
	lockdep_assert_held(&user->lock);
	__set_bit(call, &user->due);
	queue(user, &user->ready, 0);
	watch_locked(user);
}

static struct vcs_user *to_user(struct vcs_listener *listener)
{
	return container_of(listener, struct vcs_user, listener);
}

static int user_stop(struct vcs_listener *listener)
{
	struct vcs_user *user = to_user(listener);
	bool stopped, is_void;

	mutex_lock(&user->lock);
	__clear_bit(VCS_LISTENER_CB_START, &user->due);
	user->change = NULL;
	stopped = user->step == PROGRAM_STOPPED || user->withdrawn;
	/* It belongs to a round that the program was not told of. */
	is_void = stopped && __test_and_clear_bit(VCS_LISTENER_CB_MESSAGE, &user->due);
	if (is_void && user->given == VCS_LISTENER_CB_MESSAGE)
		user->given = VCS_LISTENER_CB_NONE;
	if (!stopped)
		due_locked(user, VCS_LISTENER_CB_STOP);
	mutex_unlock(&user->lock);
	if (is_void)
		vcs_listener_message_done(listener);
	return stopped ? 0 : -EINPROGRESS;
}

static int user_start(struct vcs_listener *listener,
		      const struct vcs_change *change)
{
	struct vcs_user *user = to_user(listener);

	mutex_lock(&user->lock);
	if (!user->withdrawn) {
		user->change = change;
		due_locked(user, VCS_LISTENER_CB_START);
	}
	mutex_unlock(&user->lock);
	return -EINPROGRESS;
}

/* Of what comes now, the next program is told the state. */
static void user_finish(struct vcs_listener *listener, u64 round)
{
	struct vcs_user *user = to_user(listener);

	mutex_lock(&user->lock);
	user->finished = round;
	if (user->sk)
		due_locked(user, VCS_LISTENER_CB_FINISH);
	mutex_unlock(&user->lock);
}

static int user_message(struct vcs_listener *listener, u32 nodeid,
			const void *data, size_t len)
{
	struct vcs_user *user = to_user(listener);
	bool reads;

	mutex_lock(&user->lock);
	reads = user->sk && user->step != PROGRAM_FRESH && !user->withdrawn;
	if (reads) {
		user->from = nodeid;
		user->data = data;
		user->len = len;
		due_locked(user, VCS_LISTENER_CB_MESSAGE);
	}
	mutex_unlock(&user->lock);
	return reads ? -EINPROGRESS : 0;
}

static void user_evicted(struct vcs_listener *listener)
{
	struct vcs_user *user = to_user(listener);

	mutex_lock(&user->lock);
	user->over = true;
	user->due = 0;
	user->change = NULL;
	due_locked(user, VCS_LISTENER_CB_EVICTED);
	mutex_unlock(&user->lock);
}

static const struct vcs_listener_ops user_ops = {
	.stop = user_stop,
	.start = user_start,
	.finish = user_finish,
	.message = user_message,
	.evicted = user_evicted,
};

/* Off the list, if it is still there: nobody finds it any more. */
static bool take_off(struct vcs_user *user)
{
	bool there;

	mutex_lock(&users_lock);
	there = !list_empty(&user->node);
	list_del_init(&user->node);
	mutex_unlock(&users_lock);
	return there;
}

static void let_go(struct vcs_user *user)
{
	lockdep_assert_held(&user->program);
	if (!take_off(user))
		return;
	vcs_unregister_listener(&user->listener);
	mutex_lock(&user->lock);
	user->due = 0;
	mutex_unlock(&user->lock);
	/* No work may outlive the module, which may go now. */
	if (cancel_delayed_work(&user->ready))
		put(user);
	if (cancel_delayed_work(&user->late))
		put(user);
	put(user);
}

/* Has its program left something? Not if none was ever told to start. */
static bool has_state(struct vcs_user *user)
{
	bool started;

	mutex_lock(&user->lock);
	started = user->past.round;
	mutex_unlock(&user->lock);
	return started && user->holds;
}

static bool is_alone(struct vcs_user *user)
{
	bool alone;

	mutex_lock(&user->lock);
	alone = !user->sk;
	mutex_unlock(&user->lock);
	return alone;
}

static void give_up(struct vcs_user *user)
{
	struct vcs_cluster *cluster = user->cluster;
	bool alone = is_alone(user);

	vcs_log(cluster, VCS_LOG_LISTENER, 0, 0, alone ?
		"no program has taken the place of that of listener %s" :
		"the program of listener %s stands still: it does not take what is due",
		user->name);
	if (!has_state(user)) {
		let_go(user);
		return;
	}
	mutex_lock(&cluster->lock);
	cluster->self_evict_reason = alone ?
		"the program of a listener has gone, and none has taken its place" :
		"the program of a listener stands still";
	vcs_changed_locked(cluster);
	mutex_unlock(&cluster->lock);
}

/* Does the listener wait for its program, or for another one? */
static bool waits_locked(const struct vcs_user *user)
{
	return !user->over && (user->due || !user->sk);
}

static void late_work(struct work_struct *work)
{
	struct vcs_user *user = container_of(to_delayed_work(work),
					     struct vcs_user, late);
	bool waits, late;

	mutex_lock(&user->program);
	mutex_lock(&user->lock);
	waits = user->listener.state && waits_locked(user);
	user->silent = waits ? user->silent + 1 : 0;
	late = user->silent > STEPS;
	if (waits && !late)
		watch_locked(user);
	mutex_unlock(&user->lock);
	if (late)
		give_up(user);
	mutex_unlock(&user->program);
	put(user);
}

static struct vcs_user *user_new(struct vcs_cluster *cluster, const char *name,
				 const struct vcs_user_options *options)
{
	struct vcs_user *user = kzalloc(sizeof(*user), GFP_KERNEL);

	if (!user)
		return NULL;
	kref_init(&user->ref);
	INIT_LIST_HEAD(&user->node);
	user->cluster = vcs_cluster_hold(cluster);
	strscpy(user->name, name, sizeof(user->name));
	INIT_DELAYED_WORK(&user->ready, ready_work);
	INIT_DELAYED_WORK(&user->late, late_work);
	mutex_init(&user->program);
	mutex_init(&user->lock);
	user->holds = options->holds;
	user->timeout_ms = options->timeout_ms;
	user->listener = (struct vcs_listener) {
		.name = user->name,
		.level = options->level,
		.storage_fence_ok = options->storage_fence_ok,
		.self_fence = options->self_fence,
		.owner = THIS_MODULE,
		.ops = &user_ops,
	};
	return user;
}

static void set_program(struct vcs_user *user, struct sock *sk, u32 port,
			enum program_step step, u64 *cookie)
{
	mutex_lock(&user->lock);
	sock_hold(sk);
	user->sk = sk;
	user->port = port;
	do {
		user->cookie = get_random_u64();
	} while (!user->cookie);
	user->told = false;
	user->given = VCS_LISTENER_CB_NONE;
	user->step = step;
	*cookie = user->cookie;
	mutex_unlock(&user->lock);
}

static void succeed(struct vcs_user *user, u32 timeout_ms, struct sock *sk,
		    u32 port, u64 *cookie, struct vcs_user_past *past)
{
	bool over;

	user->silent = 0;
	set_program(user, sk, port, PROGRAM_FRESH, cookie);
	mutex_lock(&user->lock);
	user->timeout_ms = timeout_ms;
	*past = user->past;
	over = user->over;
	if (over)
		due_locked(user, VCS_LISTENER_CB_EVICTED);
	mutex_unlock(&user->lock);
	vcs_listener_program_waits(&user->listener, "");
	if (!over)
		vcs_listener_renew(&user->listener);
	vcs_log(user->cluster, VCS_LOG_LISTENER, 0, 0,
		"another program has taken the place of that of listener %s",
		user->name);
}

/* The first one of which @is_locked says so, held; NULL: there is none. */
static struct vcs_user *find(bool (*is_locked)(const struct vcs_user *user,
					       const void *arg),
			     const void *arg)
{
	struct vcs_user *user, *found = NULL;

	mutex_lock(&users_lock);
	list_for_each_entry(user, &users, node) {
		mutex_lock(&user->lock);
		if (is_locked(user, arg))
			found = user;
		mutex_unlock(&user->lock);
		if (!found)
			continue;
		kref_get(&found->ref);
		break;
	}
	mutex_unlock(&users_lock);
	return found;
}

struct place {
	const struct vcs_cluster *cluster;
	const char *name;
};

static bool is_at_locked(const struct vcs_user *user, const void *arg)
{
	const struct place *place = arg;

	return user->cluster == place->cluster &&
	       !strcmp(user->name, place->name);
}

static bool has_cookie_locked(const struct vcs_user *user, const void *cookie)
{
	return user->cookie && user->cookie == *(const u64 *)cookie;
}

/* Has its program gone, just now? */
static bool is_closed_locked(const struct vcs_user *user, const void *unused)
{
	return user->sk && sock_flag(user->sk, SOCK_DEAD);
}

static bool is_left_locked(const struct vcs_user *user, const void *cluster)
{
	return user->cluster == cluster && !user->sk;
}

/* There is no group for more, and each listener costs the others time. */
static bool has_room(const struct vcs_cluster *cluster, enum vcs_level level)
{
	const struct vcs_user *user;
	u32 nr = 0, others = 0;

	mutex_lock(&users_lock);
	list_for_each_entry(user, &users, node) {
		nr += user->cluster == cluster;
		others += user->cluster == cluster && user->listener.level >= VCS_LEVEL_USER;
	}
	mutex_unlock(&users_lock);
	return nr < VCS_GROUPS_MAX && (level < VCS_LEVEL_USER || others < VCS_USER_GROUPS_MAX);
}

static int register_new(struct vcs_cluster *cluster, const char *name,
			const struct vcs_user_options *options, struct sock *sk,
			u32 port, u64 *cookie)
{
	struct vcs_user *user;
	int err;

	if (!has_room(cluster, options->level))
		return -ENOSPC;
	user = user_new(cluster, name, options);
	if (!user)
		return -ENOMEM;
	set_program(user, sk, port, PROGRAM_STOPPED, cookie);
	err = vcs_register_listener(cluster, &user->listener);
	if (err) {
		put(user);
		return err;
	}
	mutex_lock(&users_lock);
	list_add_tail(&user->node, &users);
	mutex_unlock(&users_lock);
	return 0;
}

int vcs_user_listen(struct vcs_cluster *cluster, const char *name,
		    const struct vcs_user_options *options, struct sock *sk,
		    u32 port, u64 *cookie, struct vcs_user_past *past)
{
	const struct place place = { .cluster = cluster, .name = name };
	struct vcs_user *user = find(is_at_locked, &place);
	int err = 0;

	past->round = 0;
	past->nr = 0;
	if (!user)
		return register_new(cluster, name, options, sk, port, cookie);
	mutex_lock(&user->program);
	if (!is_alone(user)) {
		err = -EBUSY;
	} else if (user->listener.level != options->level ||
		   user->listener.storage_fence_ok != options->storage_fence_ok ||
		   user->listener.self_fence != options->self_fence) {
		err = -EINVAL;
	} else if (!user->listener.state) {
		err = -EAGAIN;	/* it lets go just now */
	} else {
		succeed(user, options->timeout_ms, sk, port, cookie, past);
	}
	mutex_unlock(&user->program);
	put(user);
	return err;
}
EXPORT_SYMBOL_IF_KUNIT(vcs_user_listen);

/* The listener whose program has this cookie, held, and its program locked; NULL: none. */
static struct vcs_user *begin(u64 cookie)
{
	struct vcs_user *found = find(has_cookie_locked, &cookie);

	if (!found)
		return NULL;
	mutex_lock(&found->program);
	/* It may have left, or be another one, by now. */
	if (found->listener.state && READ_ONCE(found->cookie) == cookie) {
		found->silent = 0;
		return found;
	}
	mutex_unlock(&found->program);
	put(found);
	return NULL;
}

static int end(struct vcs_user *user, int err)
{
	mutex_unlock(&user->program);
	put(user);
	return err;
}

/* In the order in which they came: see vcs_listener_ops. */
static const enum vcs_listener_cb order[] = {
	VCS_LISTENER_CB_EVICTED, VCS_LISTENER_CB_START, VCS_LISTENER_CB_FINISH,
	VCS_LISTENER_CB_MESSAGE, VCS_LISTENER_CB_STOP,
};

static enum vcs_listener_cb next_locked(const struct vcs_user *user)
{
	int i;

	for (i = 0; i < ARRAY_SIZE(order); i++)
		if (test_bit(order[i], &user->due) &&
		    (user->step != PROGRAM_FRESH || order[i] == VCS_LISTENER_CB_STOP ||
		     order[i] == VCS_LISTENER_CB_EVICTED))
			return order[i];
	return VCS_LISTENER_CB_NONE;
}

static void remember_locked(struct vcs_user *user)
{
	const struct vcs_change *change = user->change;
	struct vcs_user_past *past = &user->past;
	u32 i;

	past->round = change->recovery_seq;
	past->nr = min_t(u32, change->nr_members, ARRAY_SIZE(past->members));
	for (i = 0; i < past->nr; i++)
		past->members[i] = (struct vcs_departed) {
			.nodeid = change->members[i].nodeid,
			.incarnation = change->members[i].incarnation,
		};
}

static void remind_locked(struct vcs_user *user)
{
	lockdep_assert_held(&user->lock);
	user->told = false;
	queue(user, &user->ready, READY_AGAIN_MS);
}

static int take_locked(struct vcs_user *user,
		       int (*take)(const struct vcs_user_call *call, void *arg),
		       void *arg)
{
	struct vcs_user_call call = {
		.call = next_locked(user),
		.number = user->number + 1,
		.change = user->change,
		.nodeid = user->from,
		.data = user->data,
		.len = user->len,
	};
	int err;

	lockdep_assert_held(&user->lock);
	if (call.call == VCS_LISTENER_CB_START)
		call.round = user->change->recovery_seq;
	else if (call.call == VCS_LISTENER_CB_FINISH)
		call.round = user->finished;
	err = take(&call, arg);
	if (err) {
		remind_locked(user);
		return err;
	}
	user->told = false;
	user->given = call.call;
	user->number = call.number;
	if (call.call == VCS_LISTENER_CB_START) {
		user->step = PROGRAM_STARTED;
		remember_locked(user);
	}
	return 0;
}

static void received_locked(struct vcs_user *user)
{
	lockdep_assert_held(&user->lock);
	__clear_bit(user->given, &user->due);
	if (user->given == VCS_LISTENER_CB_STOP)
		user->step = PROGRAM_STOPPING;
	user->given = VCS_LISTENER_CB_NONE;
}

int vcs_user_next(u64 cookie, u64 received,
		  int (*take)(const struct vcs_user_call *call, void *arg),
		  void *arg)
{
	struct vcs_user *user = begin(cookie);
	bool read = false;
	int err;

	if (!user)
		return -ESTALE;
	mutex_lock(&user->lock);
	if (received == user->number) {
		read = user->given == VCS_LISTENER_CB_MESSAGE;
		received_locked(user);
	}
	mutex_unlock(&user->lock);
	if (read)
		vcs_listener_message_done(&user->listener);
	mutex_lock(&user->lock);
	err = take_locked(user, take, arg);
	mutex_unlock(&user->lock);
	return end(user, err);
}
EXPORT_SYMBOL_IF_KUNIT(vcs_user_next);

void vcs_user_remind(u64 cookie)
{
	struct vcs_user *user = begin(cookie);

	if (!user)
		return;
	mutex_lock(&user->lock);
	remind_locked(user);
	mutex_unlock(&user->lock);
	end(user, 0);
}

int vcs_user_stopped(u64 cookie)
{
	struct vcs_user *user = begin(cookie);
	bool stopped;

	if (!user)
		return -ESTALE;
	mutex_lock(&user->lock);
	if (user->given == VCS_LISTENER_CB_STOP)
		received_locked(user);
	/* One that it was not told of is still to come. */
	stopped = user->step == PROGRAM_STOPPING && !test_bit(VCS_LISTENER_CB_STOP, &user->due);
	if (stopped)
		user->step = PROGRAM_STOPPED;
	mutex_unlock(&user->lock);
	if (!stopped)
		return end(user, -EINVAL);
	return end(user, vcs_listener_stopped(&user->listener));
}
EXPORT_SYMBOL_IF_KUNIT(vcs_user_stopped);

int vcs_user_done(u64 cookie, u64 round)
{
	struct vcs_user *user = begin(cookie);

	if (!user)
		return -ESTALE;
	mutex_lock(&user->lock);
	if (user->change && user->change->recovery_seq == round) {
		__clear_bit(VCS_LISTENER_CB_START, &user->due);
		user->change = NULL;
	}
	mutex_unlock(&user->lock);
	return end(user, vcs_listener_done(&user->listener, round));
}
EXPORT_SYMBOL_IF_KUNIT(vcs_user_done);

int vcs_user_send(u64 cookie, u64 round, const void *data, size_t len)
{
	struct vcs_user *user = begin(cookie);

	if (!user)
		return -ESTALE;
	return end(user, vcs_listener_send(&user->listener, round, data,
					   len));
}
EXPORT_SYMBOL_IF_KUNIT(vcs_user_send);

int vcs_user_hold(u64 cookie, bool holds)
{
	struct vcs_user *user = begin(cookie);

	if (!user)
		return -ESTALE;
	user->holds = holds;
	return end(user, 0);
}
EXPORT_SYMBOL_IF_KUNIT(vcs_user_hold);

int vcs_user_waits(u64 cookie, const char *what)
{
	struct vcs_user *user = begin(cookie);

	if (!user)
		return -ESTALE;
	vcs_listener_program_waits(&user->listener, what);
	return end(user, 0);
}
EXPORT_SYMBOL_IF_KUNIT(vcs_user_waits);

int vcs_user_withdraw(u64 cookie)
{
	struct vcs_user *user = begin(cookie);

	if (!user)
		return -ESTALE;
	user->holds = false;
	mutex_lock(&user->lock);
	user->withdrawn = true;
	user->due &= BIT(VCS_LISTENER_CB_FINISH) | BIT(VCS_LISTENER_CB_EVICTED);
	user->change = NULL;
	mutex_unlock(&user->lock);
	vcs_listener_withdraw(&user->listener);
	return end(user, 0);
}
EXPORT_SYMBOL_IF_KUNIT(vcs_user_withdraw);

int vcs_user_leave(u64 cookie)
{
	struct vcs_user *user = begin(cookie);

	if (!user)
		return -ESTALE;
	let_go(user);
	return end(user, 0);
}
EXPORT_SYMBOL_IF_KUNIT(vcs_user_leave);

/* A message that nobody reads is in the state that the next program is told. */
static void program_gone(struct vcs_user *user)
{
	struct sock *sk = NULL;
	bool reads = false;

	mutex_lock(&user->program);
	mutex_lock(&user->lock);
	if (user->sk && sock_flag(user->sk, SOCK_DEAD)) {
		swap(sk, user->sk);
		user->cookie = 0;
		user->silent = 0;
		reads = test_bit(VCS_LISTENER_CB_MESSAGE, &user->due);
		user->due = 0;
		watch_locked(user);
	}
	mutex_unlock(&user->lock);
	if (user->listener.state && reads)
		vcs_listener_message_done(&user->listener);
	if (sk && !has_state(user)) {
		let_go(user);
	} else if (sk && user->listener.state) {
		vcs_listener_program_waits(&user->listener, "client");
		vcs_log(user->cluster, VCS_LOG_LISTENER, 0, 0,
			"the program of listener %s has gone; another has %u ms to take its place",
			user->name, user->timeout_ms);
	}
	mutex_unlock(&user->program);
	if (sk)
		sock_put(sk);
}

void vcs_users_closed(void)
{
	struct vcs_user *user;

	while ((user = find(is_closed_locked, NULL))) {
		program_gone(user);
		put(user);
	}
}
EXPORT_SYMBOL_IF_KUNIT(vcs_users_closed);

u32 vcs_users_abandon(struct vcs_cluster *cluster)
{
	struct vcs_user *user;
	u32 nr = 0;

	while ((user = find(is_left_locked, cluster))) {
		mutex_lock(&user->program);
		if (is_alone(user)) {
			/* S5: what it left may still be at work. */
			vcs_incarnation_mark_unsafe(cluster);
			let_go(user);
			nr++;
		}
		mutex_unlock(&user->program);
		put(user);
	}
	return nr;
}
EXPORT_SYMBOL_IF_KUNIT(vcs_users_abandon);
