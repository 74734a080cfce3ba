// SPDX-License-Identifier: GPL-2.0-only
/*
 * Registration and unregistration of listeners.
 *
 * A new kernel listener is on the waiting list until this node is a member of its cluster. Only
 * then is the listener either rejected or attached permanently to that cluster object. So if a
 * cluster join fails or is cancelled, the listener keeps waiting for the next join, and does not
 * delay the teardown.
 *
 * An attached listener, other than an observer, is assumed to be doing I/O until it has
 * unregistered.
 *
 * Locking: waiting_lock, then cluster.lock.
 */
#define pr_fmt(fmt) KBUILD_MODNAME ": " fmt

#include <kunit/visibility.h>
#include <linux/module.h>
#include <linux/sched/mm.h>
#include <linux/slab.h>
#include <vcs_private.h>

#include "core/event.h"
#include "core/subsys.h"
#include "attach.h"
#include "recovery.h"

static DEFINE_MUTEX(waiting_lock);
static LIST_HEAD(waiting_listeners);

static int listener_validate(const struct vcs_listener *listener)
{
	const struct vcs_listener_ops *ops = listener->ops;

	if (listener->state)
		return -EBUSY;
	if (!listener->net || !listener->cluster || vcs_check_name(listener->cluster) ||
	    !listener->name || !vcs_listener_name_is_valid(listener->name) || !ops || !ops->ended)
		return -EINVAL;
	if (listener->level == VCS_LEVEL_OBSERVER)
		return ops->stop || ops->start || listener->self_fence ? -EINVAL : 0;
	return (unsigned int)listener->level < VCS_LEVEL_OBSERVER && ops->stop && ops->start ?
	       0 : -EINVAL;
}

static int listener_alloc_private_state(struct vcs_listener *listener)
{
	int err = listener_validate(listener);
	struct vcs_listener_state *st;

	if (err)
		return err;
	st = vcs_listener_state_alloc(listener, vcs_listener_callback_work);
	if (!st)
		return -ENOMEM;
	st->net = get_net(listener->net);
	/* Pairs with the acquires in vcs_listener_state_get() and vcs_listener_cluster(). */
	smp_store_release(&listener->state, st);
	return 0;
}

static void listener_free_private_state(struct vcs_listener *listener,
					struct vcs_listener_state *st)
{
	if (cmpxchg(&listener->state, st, NULL) != st)
		return;
	put_net(st->net);
	vcs_listener_state_put(st);
}

void vcs_allow_only_observers(struct vcs_cluster *cluster)
{
	mutex_lock(&cluster->lock);
	cluster->listeners->only_observers = true;
	mutex_unlock(&cluster->lock);
}
EXPORT_SYMBOL_GPL(vcs_allow_only_observers);

static int listener_check_can_attach_locked(struct vcs_listener_state *st)
{
	struct vcs_cluster *cluster = st->cluster;
	struct vcs_listener_state *other;
	struct vcs_group *group;

	vcs_listeners_for_each(other, cluster)
		if (!strcmp(other->name, st->name))
			return -EEXIST;
	if (vcs_is_observer(st))
		return 0;
	if (cluster->provider && !vcs_supports_agreed_msgs(cluster))
		return -EOPNOTSUPP;
	/* The other members assume that a witness has no I/O to fence (safety.rst, S5). */
	if (cluster->listeners->only_observers)
		return -EROFS;
	if (st->self_fence &&
	    (cluster->options.on_eviction == VCS_ON_EVICTION_STOP || !cluster->may_reboot))
		return -EPERM;
	group = vcs_groups_find(vcs_cluster_groups_locked(cluster), st->name);
	if (!group)
		return 0;
	/* If this node's previous listener is still leaving, the group may end with it. */
	if (group->version != st->version &&
	    !vcs_group_find_slot(group, cluster->local_nodeid, cluster->incarnation))
		return -EPROTO;
	return group->level != st->level || group->storage_fence_ok != st->storage_fence_ok ?
	       -EINVAL : 0;
}

static void listener_insert_locked(struct vcs_listener_state *st)
{
	struct vcs_listeners *listeners = st->cluster->listeners;
	struct vcs_listener_state *other;

	list_for_each_entry(other, &listeners->list, node)
		if (strcmp(other->name, st->name) > 0)
			break;
	list_add_tail(&st->node, &other->node);
}

static int listener_attach_locked(struct vcs_listener_state *st, struct vcs_cluster *cluster)
{
	int err;

	/* Pairs with the acquire in vcs_listener_cluster(). */
	smp_store_release(&st->cluster, vcs_cluster_hold(cluster));
	err = listener_check_can_attach_locked(st);
	if (!err && !vcs_is_observer(st))
		err = vcs_incarnation_io_begin(cluster);
	if (err)
		return err;
	cluster->listeners->nr_stateful += !vcs_is_observer(st);
	st->number = ++cluster->listeners->nr_registered;
	listener_insert_locked(st);
	vcs_log(cluster, VCS_LOG_LISTENER, 0, 0, "listener %s registered (recovery level: %s)",
		st->name, vcs_listener_level_str(st->level));
	vcs_listener_set_phase_locked(st, vcs_is_observer(st) ? VCS_PHASE_RUNNING :
								VCS_PHASE_BLOCKED);
	vcs_schedule_sysfs_sync(cluster);
	vcs_subsys_notify_change_locked(cluster);
	return 0;
}

static bool cluster_is_leaving_locked(const struct vcs_cluster *cluster)
{
	return cluster->leaving || cluster->leave_deferred;
}

static bool listener_can_attach_now_locked(const struct vcs_listener_state *st,
					   struct vcs_cluster *cluster)
{
	return vcs_current_view_locked(cluster) && !cluster_is_leaving_locked(cluster) &&
	       net_eq(st->net, vcs_cluster_net(cluster)) &&
	       !strcmp(st->cluster_name, cluster->name);
}

bool vcs_have_unattached_listeners(void)
{
	return !list_empty(&waiting_listeners);
}

struct vcs_listener_info *vcs_listeners_list_unattached(const struct net *net, u32 *nr)
{
	struct vcs_listener_info *infos, *info;
	struct vcs_listener_state *st;
	size_t capacity = 0;

	*nr = 0;
	mutex_lock(&waiting_lock);
	list_for_each_entry(st, &waiting_listeners, node)
		capacity++;
	/* Use GFP_NOIO: reclaim may wait for the recovery work, which takes waiting_lock. */
	infos = kcalloc(capacity, sizeof(*infos), GFP_NOIO);
	list_for_each_entry(st, &waiting_listeners, node) {
		if (!infos || !net_eq(st->net, net))
			continue;
		info = &infos[(*nr)++];
		strscpy(info->name, st->name, sizeof(info->name));
		info->level = st->level;
		info->phase = VCS_PHASE_BLOCKED;
		info->since_ms = ktime_ms_delta(ktime_get(), st->waiting_since);
		snprintf(info->waiting_for, sizeof(info->waiting_for), "cluster:%s",
			 st->cluster_name);
	}
	mutex_unlock(&waiting_lock);
	return infos;
}

static void attach_waiting_listeners(struct vcs_cluster *cluster)
{
	struct vcs_listener_state *st, *next;
	int err;

	mutex_lock(&waiting_lock);
	mutex_lock(&cluster->lock);
	list_for_each_entry_safe(st, next, &waiting_listeners, node) {
		if (!listener_can_attach_now_locked(st, cluster))
			continue;
		list_del_init(&st->node);
		err = listener_attach_locked(st, cluster);
		if (err)
			vcs_listener_reject_locked(st, err);
	}
	mutex_unlock(&cluster->lock);
	mutex_unlock(&waiting_lock);
}

void vcs_listeners_attach_waiting(struct vcs_cluster *cluster)
{
	if (vcs_have_unattached_listeners())
		attach_waiting_listeners(cluster);
}

int vcs_register_listener(struct vcs_listener *listener)
{
	struct vcs_listener_state *st;
	struct vcs_cluster *cluster;
	unsigned int noio;
	struct net *net;
	int err;

	err = listener_alloc_private_state(listener);
	if (err)
		return err;
	/*
	 * Once the listener is on the waiting list, a callback may unregister and free the
	 * listener, so take references for the rest of this function.
	 */
	st = listener->state;
	kref_get(&st->ref);
	net = get_net(st->net);

	mutex_lock(&waiting_lock);
	st->waiting_since = ktime_get();
	list_add_tail(&st->node, &waiting_listeners);
	mutex_unlock(&waiting_lock);

	/* If this node is not a member yet, the recovery work attaches the listener later. */
	cluster = vcs_cluster_get(net, st->cluster_name);
	if (cluster) {
		/*
		 * Forbid I/O during memory reclaim, because the I/O may wait for a recovery that
		 * needs cluster.lock.
		 */
		noio = memalloc_noio_save();
		attach_waiting_listeners(cluster);
		memalloc_noio_restore(noio);
		vcs_cluster_put(cluster);
	}
	/* Log that the listener is waiting, so that a misspelled cluster name is noticed. */
	if (!READ_ONCE(st->cluster))
		pr_info("listener %s is waiting for this node to join cluster %s\n", st->name,
			st->cluster_name);
	put_net(net);
	vcs_listener_state_put(st);
	return 0;
}
EXPORT_SYMBOL_GPL(vcs_register_listener);

int vcs_listener_register_and_attach(struct vcs_cluster *cluster, struct vcs_listener *listener)
{
	unsigned int noio;
	int err;

	err = listener_alloc_private_state(listener);
	if (err)
		return err;
	noio = memalloc_noio_save();
	mutex_lock(&cluster->lock);
	err = cluster_is_leaving_locked(cluster) ? -ESHUTDOWN :
						   listener_attach_locked(listener->state, cluster);
	mutex_unlock(&cluster->lock);
	memalloc_noio_restore(noio);
	if (err)
		listener_free_private_state(listener, listener->state);
	return err;
}
EXPORT_SYMBOL_IF_KUNIT(vcs_listener_register_and_attach);

bool vcs_listener_unlink_if_unattached(struct vcs_listener_state *st)
{
	bool waiting;

	mutex_lock(&waiting_lock);
	waiting = !st->cluster;
	if (waiting)
		list_del_init(&st->node);
	mutex_unlock(&waiting_lock);
	return waiting;
}

/* Prevent new callbacks. Returns false if another caller is already unregistering the listener. */
static bool listener_begin_unregistration(struct vcs_listener_state *st)
{
	bool first;

	mutex_lock(&st->cluster->lock);
	first = !st->unregistering;
	st->unregistering = true;
	mutex_unlock(&st->cluster->lock);
	return first;
}

static void listener_wait_for_callbacks(struct vcs_listener_state *st)
{
	if (current_work() == &st->work)
		return;
	lock_map_acquire(&st->calls);
	lock_map_release(&st->calls);
	if (cancel_work_sync(&st->work))
		vcs_listener_state_put(st);
}

void vcs_unregister_listener(struct vcs_listener *listener)
{
	struct vcs_listener_state *st = vcs_listener_state_get(listener);

	if (!st)
		return;
	if (!vcs_listener_unlink_if_unattached(st)) {
		/* A callback leaves the rest to the thread that is waiting for that callback. */
		if (!listener_begin_unregistration(st) && current_work() == &st->work)
			goto put;
		listener_wait_for_callbacks(st);
		mutex_lock(&st->cluster->lock);
		if (st->cluster->state != VCS_CLUSTER_LEFT && !list_empty(&st->node))
			vcs_log(st->cluster, VCS_LOG_LISTENER, 0, 0, "listener %s unregistered",
				st->name);
		vcs_listener_detach_locked(st);
		mutex_unlock(&st->cluster->lock);
	}
	listener_free_private_state(listener, st);
put:
	vcs_listener_state_put(st);
}
EXPORT_SYMBOL_GPL(vcs_unregister_listener);
