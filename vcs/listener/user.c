// SPDX-License-Identifier: GPL-2.0-only
/*
 * User-space listeners. Each is a kernel listener that queues callbacks for a client; see user.h.
 *
 * Lock order, outermost first: user->client_lock serializes the client's operations and is held
 * across calls to the listener API; users_lock protects the list of user-space listeners;
 * user->lock protects the pending callbacks and is the only one of these locks that the listener
 * callbacks take.
 *
 * The list, each queued work item and each caller hold a reference to struct vcs_user.
 */
#include <kunit/visibility.h>
#include <linux/bitops.h>
#include <linux/module.h>
#include <linux/random.h>
#include <linux/slab.h>
#include <net/sock.h>

#include "core/admin_ops.h"
#include "core/incarnation.h"
#include "core/subsys.h"
#include "core/workqueue.h"
#include "attach.h"
#include "message.h"
#include "recovery.h"
#include "user.h"

#define NOTIFY_RETRY_MS	20
/*
 * Number of watchdog runs per client timeout. The watchdog work counts its runs instead of
 * measuring elapsed time, so that pausing a VM does not make the client time out.
 */
#define WATCHDOG_TICKS	10

/*
 * The client's progress through a recovery. It lags behind the listener's phase while a callback is
 * pending.
 */
enum client_state {
	/* The client has replaced another client, and has not received a stop callback yet. */
	CLIENT_NEW,
	CLIENT_STOPPING,	/* has received a stop callback */
	CLIENT_STOPPED,		/* has completed the stop, or has never started */
	CLIENT_STARTED,		/* has fetched a start callback */
};

struct vcs_user {
	struct kref ref;
	/* Entry in the list "users", protected by users_lock. Empty after unregistration. */
	struct list_head node;
	struct vcs_listener listener;
	struct vcs_cluster *cluster;	/* holds a reference */
	char name[VCS_LISTENER_NAME_MAX + 1];
	struct delayed_work notify_work;	/* notifies the client of pending callbacks */
	struct delayed_work watchdog_work;	/* detects a stalled or missing client */

	struct mutex client_lock;	/* protects the next two fields */
	bool dirty;			/* the client has state that needs recovery */
	/* Number of times that @watchdog_work has run since the client's last request. */
	u32 idle_ticks;

	struct mutex lock;		/* protects the remaining fields */
	u32 timeout_ms;
	/* The client's socket, with a reference held, or NULL if no client is attached. */
	struct sock *sk;
	u32 port;
	u64 cookie;
	/* The client has been notified, and has not fetched a callback since then. */
	bool notified;
	enum client_state client_state;
	bool withdrawn;			/* no further recovery callbacks are queued */
	bool ended;
	int error;			/* error code that ended() reported */
	bool notify_changes;		/* the client has enabled cluster_changed callbacks */
	bool quorate;			/* quorum state from the last cluster_changed() */
	/* Bitmap of the unacknowledged callbacks, indexed by enum vcs_listener_cb. */
	unsigned long pending;
	enum vcs_listener_cb unacked;	/* callback fetched but not yet acknowledged */
	u64 number;			/* sequence number of the last callback fetched */
	/* The argument of start(), which is valid until that start is completed or aborted. */
	const struct vcs_change *change;
	u32 from;
	/* The pending group message, which is valid until the client acknowledges it. */
	const void *data;
	size_t len;
	struct vcs_user_last_start last_start;
};

static DEFINE_MUTEX(users_lock);
static LIST_HEAD(users);

static void user_listener_free(struct kref *ref)
{
	struct vcs_user *user = container_of(ref, struct vcs_user, ref);

	if (user->sk)
		sock_put(user->sk);
	vcs_cluster_put(user->cluster);
	kfree(user);
}

static void user_listener_put(struct vcs_user *user)
{
	kref_put(&user->ref, user_listener_free);
}

static void user_listener_queue_work(struct vcs_user *user, struct delayed_work *work, u32 ms)
{
	kref_get(&user->ref);
	if (!queue_delayed_work(vcs_wq, work, msecs_to_jiffies(ms)))
		user_listener_put(user);
}

static void user_notify_client_work(struct work_struct *work)
{
	struct vcs_user *user = container_of(to_delayed_work(work),
					     struct vcs_user, notify_work);
	int err = 0;

	mutex_lock(&user->lock);
	if (user->pending && user->sk && !user->notified) {
		err = vcs_notify_listener_ready(sock_net(user->sk), user->port,
						user->cluster->name, user->name);
		user->notified = !err;
	}
	/*
	 * Retry the notification if the client's socket is full. A closed socket is handled by
	 * vcs_users_detach_closed_clients().
	 */
	if (err && err != -ECONNREFUSED)
		user_listener_queue_work(user, &user->notify_work, NOTIFY_RETRY_MS);
	mutex_unlock(&user->lock);
	user_listener_put(user);
}

static void user_schedule_notify_retry_locked(struct vcs_user *user)
{
	lockdep_assert_held(&user->lock);
	user->notified = false;
	user_listener_queue_work(user, &user->notify_work, NOTIFY_RETRY_MS);
}

static void user_start_watchdog_locked(struct vcs_user *user)
{
	lockdep_assert_held(&user->lock);
	user_listener_queue_work(user, &user->watchdog_work, user->timeout_ms / WATCHDOG_TICKS);
}

static void user_queue_callback_locked(struct vcs_user *user, enum vcs_listener_cb call)
{
	lockdep_assert_held(&user->lock);
	__set_bit(call, &user->pending);
	user_listener_queue_work(user, &user->notify_work, 0);
	user_start_watchdog_locked(user);
}

static struct vcs_user *to_user_listener(struct vcs_listener *listener)
{
	return container_of(listener, struct vcs_user, listener);
}

static void user_on_stop(struct vcs_listener *listener)
{
	struct vcs_user *user = to_user_listener(listener);
	bool stopped, stale;

	mutex_lock(&user->lock);
	__clear_bit(VCS_LISTENER_CB_START, &user->pending);
	user->change = NULL;
	stopped = user->client_state == CLIENT_STOPPED || user->withdrawn;
	/*
	 * If the client is still stopped, it never fetched the start() of the aborted recovery.
	 * Drop any pending message, which belongs to the aborted recovery.
	 */
	stale = stopped && __test_and_clear_bit(VCS_LISTENER_CB_MESSAGE, &user->pending);
	if (stale && user->unacked == VCS_LISTENER_CB_MESSAGE)
		user->unacked = VCS_LISTENER_CB_NONE;
	if (!stopped)
		user_queue_callback_locked(user, VCS_LISTENER_CB_STOP);
	mutex_unlock(&user->lock);
	if (stale)
		vcs_listener_release_message(listener);
	if (stopped)
		vcs_listener_stopped(listener);
}

static void user_on_start(struct vcs_listener *listener, const struct vcs_change *change)
{
	struct vcs_user *user = to_user_listener(listener);

	mutex_lock(&user->lock);
	if (!user->withdrawn) {
		user->change = change;
		user_queue_callback_locked(user, VCS_LISTENER_CB_START);
	}
	mutex_unlock(&user->lock);
}

/*
 * Queue finish() only for a client that took part in the recovery. A client that has just taken
 * over the listener would otherwise get a stray finish(), meant for the previous client, after its
 * own first stop() or start().
 */
static void user_on_finish(struct vcs_listener *listener)
{
	struct vcs_user *user = to_user_listener(listener);

	mutex_lock(&user->lock);
	if (user->sk && user->client_state != CLIENT_NEW && !user->withdrawn)
		user_queue_callback_locked(user, VCS_LISTENER_CB_FINISH);
	mutex_unlock(&user->lock);
}

static void user_on_message(struct vcs_listener *listener, u32 nodeid,
			    const void *data, size_t len)
{
	struct vcs_user *user = to_user_listener(listener);
	bool deliver;

	/*
	 * Hold the message before queuing the callback, which the client may acknowledge at once.
	 */
	vcs_listener_hold_message(listener);
	mutex_lock(&user->lock);
	deliver = user->sk && user->client_state != CLIENT_NEW && !user->withdrawn;
	if (deliver) {
		user->from = nodeid;
		user->data = data;
		user->len = len;
		user_queue_callback_locked(user, VCS_LISTENER_CB_MESSAGE);
	}
	mutex_unlock(&user->lock);
	if (!deliver)
		vcs_listener_release_message(listener);
}

static void user_queue_cluster_changed_locked(struct vcs_user *user)
{
	if (!user->notify_changes)
		return;
	/* The client's acknowledgment of an earlier change must not clear the new callback. */
	if (user->unacked == VCS_LISTENER_CB_CLUSTER_CHANGED)
		user->unacked = VCS_LISTENER_CB_NONE;
	user_queue_callback_locked(user, VCS_LISTENER_CB_CLUSTER_CHANGED);
}

static void user_on_cluster_changed(struct vcs_listener *listener, bool quorate)
{
	struct vcs_user *user = to_user_listener(listener);

	mutex_lock(&user->lock);
	user->quorate = quorate;
	user_queue_cluster_changed_locked(user);
	mutex_unlock(&user->lock);
}

static void user_on_ended(struct vcs_listener *listener, int error)
{
	struct vcs_user *user = to_user_listener(listener);

	mutex_lock(&user->lock);
	user->ended = true;
	user->error = error;
	user->pending = 0;
	user->change = NULL;
	user_queue_callback_locked(user, VCS_LISTENER_CB_ENDED);
	mutex_unlock(&user->lock);
}

static const struct vcs_listener_ops user_ops = {
	.stop = user_on_stop,
	.start = user_on_start,
	.finish = user_on_finish,
	.message = user_on_message,
	.cluster_changed = user_on_cluster_changed,
	.ended = user_on_ended,
};

static bool user_listener_unlink(struct vcs_user *user)
{
	bool linked;

	mutex_lock(&users_lock);
	linked = !list_empty(&user->node);
	list_del_init(&user->node);
	mutex_unlock(&users_lock);
	return linked;
}

static void user_listener_unregister(struct vcs_user *user)
{
	lockdep_assert_held(&user->client_lock);
	if (!user_listener_unlink(user))
		return;
	vcs_unregister_listener(&user->listener);
	mutex_lock(&user->lock);
	user->pending = 0;
	mutex_unlock(&user->lock);
	/* Cancel the delayed work, because the module may be unloaded once the listener is gone. */
	if (cancel_delayed_work(&user->notify_work))
		user_listener_put(user);
	if (cancel_delayed_work(&user->watchdog_work))
		user_listener_put(user);
	user_listener_put(user);
	module_put(THIS_MODULE);
}

/* True if the client has state that needs recovery: @dirty is set and a start() was fetched. */
static bool user_client_needs_recovery(struct vcs_user *user)
{
	bool started;

	mutex_lock(&user->lock);
	started = user->last_start.recovery_seq;
	mutex_unlock(&user->lock);
	return started && user->dirty;
}

static bool user_has_no_client(struct vcs_user *user)
{
	bool orphan;

	mutex_lock(&user->lock);
	orphan = !user->sk;
	mutex_unlock(&user->lock);
	return orphan;
}

static void user_unregister_or_evict_on_timeout(struct vcs_user *user)
{
	struct vcs_cluster *cluster = user->cluster;
	bool orphan = user_has_no_client(user);

	vcs_log(cluster, VCS_LOG_LISTENER, 0, 0, orphan ?
		"listener %s: timed out waiting for a new client to attach" :
		"listener %s: client stalled with callbacks pending",
		user->name);
	if (!user_client_needs_recovery(user)) {
		user_listener_unregister(user);
		return;
	}
	mutex_lock(&cluster->lock);
	cluster->self_evict_reason = orphan ?
		"a listener's client exited and was not replaced" :
		"a listener's client stalled";
	vcs_subsys_notify_change_locked(cluster);
	mutex_unlock(&cluster->lock);
}

/*
 * True if the client timeout is running: ended() has not been called, and either no client is
 * attached or a callback is pending. A pending cluster_changed callback does not count, because it
 * delays no other member.
 */
static bool user_is_waiting_for_client_locked(const struct vcs_user *user)
{
	return !user->ended && (user->pending & ~BIT(VCS_LISTENER_CB_CLUSTER_CHANGED) || !user->sk);
}

static void user_watchdog_work(struct work_struct *work)
{
	struct vcs_user *user = container_of(to_delayed_work(work),
					     struct vcs_user, watchdog_work);
	bool waiting, timed_out;

	mutex_lock(&user->client_lock);
	mutex_lock(&user->lock);
	waiting = user->listener.state && user_is_waiting_for_client_locked(user);
	user->idle_ticks = waiting ? user->idle_ticks + 1 : 0;
	timed_out = user->idle_ticks > WATCHDOG_TICKS;
	if (waiting && !timed_out) {
		/*
		 * Notify the client again, in case its attempt to fetch the callback failed with
		 * -ENOMEM.
		 */
		user_schedule_notify_retry_locked(user);
		user_start_watchdog_locked(user);
	}
	mutex_unlock(&user->lock);
	if (timed_out)
		user_unregister_or_evict_on_timeout(user);
	mutex_unlock(&user->client_lock);
	user_listener_put(user);
}

static struct vcs_user *user_listener_alloc(struct net *net, struct vcs_cluster *cluster,
					    const char *name,
					    const struct vcs_user_options *options)
{
	struct vcs_user *user = kzalloc(sizeof(*user), GFP_KERNEL);

	if (!user)
		return NULL;
	kref_init(&user->ref);
	INIT_LIST_HEAD(&user->node);
	user->cluster = vcs_cluster_hold(cluster);
	strscpy(user->name, name, sizeof(user->name));
	INIT_DELAYED_WORK(&user->notify_work, user_notify_client_work);
	INIT_DELAYED_WORK(&user->watchdog_work, user_watchdog_work);
	mutex_init(&user->client_lock);
	mutex_init(&user->lock);
	user->dirty = options->dirty;
	user->timeout_ms = options->timeout_ms;
	user->notify_changes = options->notify_changes;
	user->listener = (struct vcs_listener) {
		.net = net,
		.cluster = cluster->name,
		.name = user->name,
		.level = options->level,
		.storage_fence_ok = options->storage_fence_ok,
		.self_fence = options->self_fence,
		.owner = THIS_MODULE,
		.ops = &user_ops,
	};
	return user;
}

static void user_attach_client(struct vcs_user *user, struct sock *sk, u32 port,
			       enum client_state state, u64 *cookie)
{
	mutex_lock(&user->lock);
	sock_hold(sk);
	user->sk = sk;
	user->port = port;
	do {
		user->cookie = get_random_u64();
	} while (!user->cookie);
	user->notified = false;
	user->unacked = VCS_LISTENER_CB_NONE;
	user->client_state = state;
	*cookie = user->cookie;
	mutex_unlock(&user->lock);
}

static void user_attach_replacement_client(struct vcs_user *user,
					   const struct vcs_user_options *options, struct sock *sk,
					   u32 port, u64 *cookie,
					   struct vcs_user_last_start *last_start)
{
	bool ended;

	user->idle_ticks = 0;
	user_attach_client(user, sk, port, CLIENT_NEW, cookie);
	mutex_lock(&user->lock);
	user->timeout_ms = options->timeout_ms;
	user->notify_changes = options->notify_changes;
	*last_start = user->last_start;
	ended = user->ended;
	__clear_bit(VCS_LISTENER_CB_CLUSTER_CHANGED, &user->pending);
	if (ended)
		user_queue_callback_locked(user, VCS_LISTENER_CB_ENDED);
	else
		user_queue_cluster_changed_locked(user);
	mutex_unlock(&user->lock);
	vcs_listener_set_waiting_for(&user->listener, NULL);
	if (!ended)
		vcs_listener_resync(&user->listener);
	vcs_log(user->cluster, VCS_LOG_LISTENER, 0, 0,
		"listener %s: a new client has taken over",
		user->name);
}

/* Return the first listener for which @match_locked is true, with a reference held, or NULL. */
static struct vcs_user *user_listener_find_get(bool (*match_locked)(const struct vcs_user *user,
								    const void *arg),
					       const void *arg)
{
	struct vcs_user *user, *found = NULL;

	mutex_lock(&users_lock);
	list_for_each_entry(user, &users, node) {
		mutex_lock(&user->lock);
		if (match_locked(user, arg))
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

struct user_key {
	const struct vcs_cluster *cluster;
	const char *name;
};

static bool match_name_locked(const struct vcs_user *user, const void *arg)
{
	const struct user_key *key = arg;

	return user->cluster == key->cluster &&
	       !strcmp(user->name, key->name);
}

static bool match_cookie_locked(const struct vcs_user *user, const void *cookie)
{
	return user->cookie && user->cookie == *(const u64 *)cookie;
}

static bool match_closed_socket_locked(const struct vcs_user *user, const void *unused)
{
	return user->sk && sock_flag(user->sk, SOCK_DEAD);
}

static bool match_no_client_locked(const struct vcs_user *user, const void *cluster)
{
	return user->cluster == cluster && !user->sk;
}

/* True if the limits on the number of groups leave room for another listener at @level. */
static bool cluster_can_add_user_listener(const struct vcs_cluster *cluster, enum vcs_level level)
{
	const struct vcs_user *user;
	u32 nr = 0, nr_user_level = 0;

	mutex_lock(&users_lock);
	list_for_each_entry(user, &users, node) {
		nr += user->cluster == cluster;
		nr_user_level += user->cluster == cluster && user->listener.level >= VCS_LEVEL_USER;
	}
	mutex_unlock(&users_lock);
	return nr < VCS_GROUPS_MAX &&
	       (level < VCS_LEVEL_USER || nr_user_level < VCS_USER_GROUPS_MAX);
}

static int user_listener_register(struct vcs_cluster *cluster, const char *name,
				  const struct vcs_user_options *options, struct sock *sk,
				  u32 port, u64 *cookie)
{
	struct vcs_user *user;
	int err;

	if (!cluster_can_add_user_listener(cluster, options->level))
		return -ENOSPC;
	user = user_listener_alloc(sock_net(sk), cluster, name, options);
	if (!user)
		return -ENOMEM;
	user_attach_client(user, sk, port, CLIENT_STOPPED, cookie);
	err = vcs_listener_register_and_attach(cluster, &user->listener);
	if (err) {
		user_listener_put(user);
		return err;
	}
	/*
	 * Pin vcs.ko. An active cluster also pins the module, but a rejected listener can outlive
	 * its cluster.
	 */
	__module_get(THIS_MODULE);
	mutex_lock(&users_lock);
	list_add_tail(&user->node, &users);
	mutex_unlock(&users_lock);
	return 0;
}

int vcs_user_attach_to_listener(struct vcs_cluster *cluster, const char *name,
				const struct vcs_user_options *options, struct sock *sk,
				u32 port, u64 *cookie, struct vcs_user_last_start *last_start)
{
	const struct user_key key = { .cluster = cluster, .name = name };
	struct vcs_user *user = user_listener_find_get(match_name_locked, &key);
	int err = 0;

	last_start->recovery_seq = 0;
	last_start->nr = 0;
	if (!user)
		return user_listener_register(cluster, name, options, sk, port, cookie);
	mutex_lock(&user->client_lock);
	if (!user_has_no_client(user)) {
		err = -EBUSY;
	} else if (user->listener.level != options->level ||
		   user->listener.storage_fence_ok != options->storage_fence_ok ||
		   user->listener.self_fence != options->self_fence) {
		err = -EINVAL;
	} else if (!user->listener.state) {
		err = -EAGAIN;	/* the listener is being unregistered */
	} else {
		user_attach_replacement_client(user, options, sk, port, cookie, last_start);
	}
	mutex_unlock(&user->client_lock);
	user_listener_put(user);
	return err;
}
EXPORT_SYMBOL_IF_KUNIT(vcs_user_attach_to_listener);

/* Return the listener for @cookie with a reference and client_lock held, or NULL if not found. */
static struct vcs_user *client_get_and_lock(u64 cookie)
{
	struct vcs_user *found = user_listener_find_get(match_cookie_locked, &cookie);

	if (!found)
		return NULL;
	mutex_lock(&found->client_lock);
	/* Recheck under the lock: the client may have detached or been replaced. */
	if (found->listener.state && READ_ONCE(found->cookie) == cookie) {
		found->idle_ticks = 0;
		return found;
	}
	mutex_unlock(&found->client_lock);
	user_listener_put(found);
	return NULL;
}

static int client_unlock_and_put(struct vcs_user *user, int err)
{
	mutex_unlock(&user->client_lock);
	user_listener_put(user);
	return err;
}

/* The order in which simultaneously pending callbacks are passed to the client. */
static const enum vcs_listener_cb callback_order[] = {
	VCS_LISTENER_CB_ENDED, VCS_LISTENER_CB_CLUSTER_CHANGED, VCS_LISTENER_CB_START,
	VCS_LISTENER_CB_FINISH, VCS_LISTENER_CB_MESSAGE, VCS_LISTENER_CB_STOP,
};

static enum vcs_listener_cb user_next_pending_cb_locked(const struct vcs_user *user)
{
	int i;

	for (i = 0; i < ARRAY_SIZE(callback_order); i++)
		if (test_bit(callback_order[i], &user->pending) &&
		    (user->client_state != CLIENT_NEW ||
		     callback_order[i] == VCS_LISTENER_CB_STOP ||
		     callback_order[i] == VCS_LISTENER_CB_ENDED))
			return callback_order[i];
	return VCS_LISTENER_CB_NONE;
}

static void user_save_membership_locked(struct vcs_user *user)
{
	const struct vcs_change *change = user->change;
	struct vcs_user_last_start *last_start = &user->last_start;
	u32 i;

	last_start->recovery_seq = change->id.seq;
	last_start->nr = min_t(u32, change->nr_members, ARRAY_SIZE(last_start->members));
	for (i = 0; i < last_start->nr; i++)
		last_start->members[i] = (struct vcs_departed) {
			.nodeid = change->members[i].nodeid,
			.incarnation = change->members[i].incarnation,
		};
}

static int user_fetch_callback_locked(struct vcs_user *user,
				      int (*fill)(const struct vcs_user_call *call, void *arg),
				      void *arg)
{
	struct vcs_user_call call = {
		.call = user_next_pending_cb_locked(user),
		.number = user->number + 1,
		.change = user->change,
		.nodeid = user->from,
		.data = user->data,
		.len = user->len,
		.quorate = user->quorate,
		.error = user->error,
	};
	int err;

	lockdep_assert_held(&user->lock);
	err = fill(&call, arg);
	if (err) {
		user_schedule_notify_retry_locked(user);
		return err;
	}
	user->notified = false;
	user->unacked = call.call;
	user->number = call.number;
	if (call.call == VCS_LISTENER_CB_START) {
		user->client_state = CLIENT_STARTED;
		user_save_membership_locked(user);
	}
	return 0;
}

static void user_ack_callback_locked(struct vcs_user *user)
{
	lockdep_assert_held(&user->lock);
	__clear_bit(user->unacked, &user->pending);
	if (user->unacked == VCS_LISTENER_CB_STOP)
		user->client_state = CLIENT_STOPPING;
	user->unacked = VCS_LISTENER_CB_NONE;
}

int vcs_user_next_callback(u64 cookie, u64 received,
			   int (*fill)(const struct vcs_user_call *call, void *arg),
			   void *arg)
{
	struct vcs_user *user = client_get_and_lock(cookie);
	bool read = false;
	int err;

	if (!user)
		return -ESTALE;
	mutex_lock(&user->lock);
	if (received == user->number) {
		read = user->unacked == VCS_LISTENER_CB_MESSAGE;
		user_ack_callback_locked(user);
	}
	mutex_unlock(&user->lock);
	if (read)
		vcs_listener_release_message(&user->listener);
	mutex_lock(&user->lock);
	err = user_fetch_callback_locked(user, fill, arg);
	mutex_unlock(&user->lock);
	return client_unlock_and_put(user, err);
}
EXPORT_SYMBOL_IF_KUNIT(vcs_user_next_callback);

void vcs_user_schedule_notify_retry(u64 cookie)
{
	struct vcs_user *user = client_get_and_lock(cookie);

	if (!user)
		return;
	mutex_lock(&user->lock);
	user_schedule_notify_retry_locked(user);
	mutex_unlock(&user->lock);
	client_unlock_and_put(user, 0);
}

int vcs_user_complete_stop(u64 cookie)
{
	struct vcs_user *user = client_get_and_lock(cookie);
	bool stopped;

	if (!user)
		return -ESTALE;
	mutex_lock(&user->lock);
	if (user->unacked == VCS_LISTENER_CB_STOP)
		user_ack_callback_locked(user);
	/* Reject the "stopped" report if the client has not received the latest stop yet. */
	stopped = user->client_state == CLIENT_STOPPING &&
		  !test_bit(VCS_LISTENER_CB_STOP, &user->pending);
	if (stopped)
		user->client_state = CLIENT_STOPPED;
	mutex_unlock(&user->lock);
	if (!stopped || vcs_listener_stopped(&user->listener))
		return client_unlock_and_put(user, -EINVAL);
	return client_unlock_and_put(user, 0);
}
EXPORT_SYMBOL_IF_KUNIT(vcs_user_complete_stop);

/* A withdrawn client has nothing left to recover, and takes part in no further recovery. */
static void user_mark_withdrawn(struct vcs_user *user)
{
	lockdep_assert_held(&user->client_lock);
	user->dirty = false;
	mutex_lock(&user->lock);
	user->withdrawn = true;
	user->pending &= BIT(VCS_LISTENER_CB_CLUSTER_CHANGED) | BIT(VCS_LISTENER_CB_ENDED);
	user->change = NULL;
	mutex_unlock(&user->lock);
}

int vcs_user_complete_start(u64 cookie, u64 seq, int error)
{
	struct vcs_user *user = client_get_and_lock(cookie);
	int err;

	if (!user)
		return -ESTALE;
	mutex_lock(&user->lock);
	if (user->change && user->change->id.seq == seq) {
		__clear_bit(VCS_LISTENER_CB_START, &user->pending);
		user->change = NULL;
	}
	mutex_unlock(&user->lock);
	err = vcs_listener_done(&user->listener, (struct vcs_recovery_id){ seq }, error);
	if (error && vcs_listener_has_withdrawn(&user->listener))
		user_mark_withdrawn(user);
	return client_unlock_and_put(user, err);
}
EXPORT_SYMBOL_IF_KUNIT(vcs_user_complete_start);

int vcs_user_send(u64 cookie, u64 seq, const void *data, size_t len)
{
	struct vcs_user *user = client_get_and_lock(cookie);
	struct vcs_recovery_id id = { seq };

	if (!user)
		return -ESTALE;
	return client_unlock_and_put(user, vcs_listener_send(&user->listener, id, data, len));
}
EXPORT_SYMBOL_IF_KUNIT(vcs_user_send);

int vcs_user_set_dirty(u64 cookie, bool dirty)
{
	struct vcs_user *user = client_get_and_lock(cookie);

	if (!user)
		return -ESTALE;
	user->dirty = dirty;
	return client_unlock_and_put(user, 0);
}
EXPORT_SYMBOL_IF_KUNIT(vcs_user_set_dirty);

int vcs_user_set_waiting_for(u64 cookie, const char *cause)
{
	struct vcs_user *user = client_get_and_lock(cookie);

	if (!user)
		return -ESTALE;
	vcs_listener_set_waiting_for(&user->listener, cause);
	return client_unlock_and_put(user, 0);
}
EXPORT_SYMBOL_IF_KUNIT(vcs_user_set_waiting_for);

int vcs_user_withdraw(u64 cookie)
{
	struct vcs_user *user = client_get_and_lock(cookie);

	if (!user)
		return -ESTALE;
	user_mark_withdrawn(user);
	vcs_listener_withdraw(&user->listener);
	return client_unlock_and_put(user, 0);
}
EXPORT_SYMBOL_IF_KUNIT(vcs_user_withdraw);

int vcs_user_leave(u64 cookie)
{
	struct vcs_user *user = client_get_and_lock(cookie);

	if (!user)
		return -ESTALE;
	user_listener_unregister(user);
	return client_unlock_and_put(user, 0);
}
EXPORT_SYMBOL_IF_KUNIT(vcs_user_leave);

/* Detach a client whose socket is closed, and drop the callbacks that are pending for it. */
static void user_detach_closed_client(struct vcs_user *user)
{
	struct sock *sk = NULL;
	bool holds_message = false;

	mutex_lock(&user->client_lock);
	mutex_lock(&user->lock);
	if (user->sk && sock_flag(user->sk, SOCK_DEAD)) {
		swap(sk, user->sk);
		user->cookie = 0;
		user->idle_ticks = 0;
		holds_message = test_bit(VCS_LISTENER_CB_MESSAGE, &user->pending);
		user->pending = 0;
		user_start_watchdog_locked(user);
	}
	mutex_unlock(&user->lock);
	if (user->listener.state && holds_message)
		vcs_listener_release_message(&user->listener);
	if (sk && !user_client_needs_recovery(user)) {
		user_listener_unregister(user);
	} else if (sk && user->listener.state) {
		vcs_listener_set_waiting_for(&user->listener, "client");
		vcs_log(user->cluster, VCS_LOG_LISTENER, 0, 0,
			"listener %s: client exited; waiting %u ms for a new client",
			user->name, user->timeout_ms);
	}
	mutex_unlock(&user->client_lock);
	if (sk)
		sock_put(sk);
}

void vcs_users_detach_closed_clients(void)
{
	struct vcs_user *user;

	while ((user = user_listener_find_get(match_closed_socket_locked, NULL))) {
		user_detach_closed_client(user);
		user_listener_put(user);
	}
}
EXPORT_SYMBOL_IF_KUNIT(vcs_users_detach_closed_clients);

u32 vcs_unregister_clientless_listeners(struct vcs_cluster *cluster)
{
	struct vcs_user *user;
	u32 nr = 0;

	while ((user = user_listener_find_get(match_no_client_locked, cluster))) {
		mutex_lock(&user->client_lock);
		if (user_has_no_client(user)) {
			/*
			 * The client has exited, but its I/O may still be in flight, so the other
			 * members must fence this incarnation (safety.rst, S5).
			 */
			vcs_incarnation_mark_io_in_flight(cluster);
			user_listener_unregister(user);
			nr++;
		}
		mutex_unlock(&user->client_lock);
		user_listener_put(user);
	}
	return nr;
}
EXPORT_SYMBOL_IF_KUNIT(vcs_unregister_clientless_listeners);
