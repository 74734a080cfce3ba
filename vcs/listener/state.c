// SPDX-License-Identifier: GPL-2.0-only
/*
 * Functions that allocate and look up a struct vcs_listener_state, report its status, and detach or
 * reject the listener.
 *
 * The registration holds one reference to the object, and the listener's work item holds another
 * while queued. So does each call of the consumer, which may race with unregistration. The object
 * and the cluster are freed through RCU, for the queries that take no reference. The consumer's
 * struct vcs_listener is not accessed after unregistration.
 */
#include <linux/mm.h>
#include <linux/slab.h>

#include "core/event.h"
#include "core/subsys.h"
#include "state.h"

/* The listener's status reports a stall once a message has been in the outbox for this long. */
#define OUTBOX_STALL_MS	1000

#define REASON_CANNOT_REBOOT \
	"self_fence is set, but this node joined with on_eviction=stop or without permission to reboot"

bool vcs_listener_name_is_valid(const char *name)
{
	static const char allowed[] =
		"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-:";
	size_t len = strnlen(name, VCS_LISTENER_NAME_MAX + 1);

	return len && len <= VCS_LISTENER_NAME_MAX &&
	       strspn(name, allowed) == len && strcmp(name, ".") &&
	       strcmp(name, "..");
}

struct vcs_listener_state *vcs_listener_state_alloc(struct vcs_listener *listener, work_func_t fn)
{
	static struct lock_class_key calls_key;
	struct vcs_listener_state *st = kzalloc(sizeof(*st), GFP_KERNEL);

	if (!st)
		return NULL;
	if (listener->level != VCS_LEVEL_OBSERVER) {
		st->change = kvzalloc(sizeof(*st->change), GFP_KERNEL);
		if (!st->change) {
			kfree(st);
			return NULL;
		}
	}
	kref_init(&st->ref);
	st->listener = listener;
	st->ops = listener->ops;
	st->owner = listener->owner;
	strscpy(st->cluster_name, listener->cluster, sizeof(st->cluster_name));
	strscpy(st->name, listener->name, sizeof(st->name));
	st->level = listener->level;
	st->version = listener->version;
	st->storage_fence_ok = listener->storage_fence_ok;
	st->self_fence = listener->self_fence;
	st->phase = VCS_PHASE_BLOCKED;
	INIT_WORK(&st->work, fn);
	lockdep_init_map(&st->calls, "vcs_listener_calls", &calls_key, 0);
	INIT_LIST_HEAD(&st->node);
	INIT_LIST_HEAD(&st->outbox);
	INIT_LIST_HEAD(&st->inbox);
	return st;
}

static void free_messages(struct list_head *messages)
{
	struct vcs_group_message *message, *next;

	list_for_each_entry_safe(message, next, messages, node)
		kfree(message);
}

static void listener_state_free(struct kref *ref)
{
	struct vcs_listener_state *st =
		container_of(ref, struct vcs_listener_state, ref);

	kvfree(st->change);
	free_messages(&st->inbox);
	free_messages(&st->outbox);
	kfree(st->reading);
	vcs_cluster_put(st->cluster);
	kfree_rcu(st, rcu);
}

struct vcs_listener_state *vcs_listener_state_get(const struct vcs_listener *listener)
{
	struct vcs_listener_state *st;

	rcu_read_lock();
	/* Pairs with the releases in attach.c. After NULL, the caller may free @listener. */
	st = smp_load_acquire(&listener->state);
	if (st && !kref_get_unless_zero(&st->ref))
		st = NULL;
	rcu_read_unlock();
	return st;
}

struct vcs_listener_state *vcs_listener_lock(const struct vcs_listener *listener)
{
	struct vcs_listener_state *st = vcs_listener_state_get(listener);

	if (!st)
		return NULL;
	/* Pairs with the release in listener_attach_locked(). */
	if (smp_load_acquire(&st->cluster)) {
		mutex_lock(&st->cluster->lock);
		if (!st->unregistering || !list_empty(&st->node))
			return st;
		mutex_unlock(&st->cluster->lock);
	}
	vcs_listener_state_put(st);
	return NULL;
}

void vcs_listener_unlock(struct vcs_listener_state *st)
{
	mutex_unlock(&st->cluster->lock);
	vcs_listener_state_put(st);
}

void vcs_listener_queue_work_locked(struct vcs_listener_state *st)
{
	lockdep_assert_held(&st->cluster->lock);
	if (st->unregistering)
		return;
	kref_get(&st->ref);
	if (!queue_work(vcs_callback_wq, &st->work))
		vcs_listener_state_put(st);
}

void vcs_listener_state_put(struct vcs_listener_state *st)
{
	kref_put(&st->ref, listener_state_free);
}

struct vcs_listener_state *vcs_listener_find_locked(struct vcs_cluster *cluster, u32 number)
{
	struct vcs_listener_state *st;

	lockdep_assert_held(&cluster->lock);
	vcs_listeners_for_each(st, cluster)
		if (st->number == number)
			return st;
	return NULL;
}

struct vcs_groups *vcs_cluster_groups_locked(struct vcs_cluster *cluster)
{
	lockdep_assert_held(&cluster->lock);
	return cluster->groups;
}

struct vcs_slot *vcs_find_local_slot_locked(struct vcs_cluster *cluster,
					    const char *name, u32 listener,
					    struct vcs_group **group)
{
	struct vcs_slot *slot;

	*group = vcs_groups_find(vcs_cluster_groups_locked(cluster), name);
	if (!*group)
		return NULL;
	slot = vcs_group_find_slot(*group, cluster->local_nodeid, cluster->incarnation);
	return slot && slot->listener == listener ? slot : NULL;
}

/*
 * True if status output should show the string from vcs_listener_set_waiting_for(). If the core
 * itself is blocking the listener, the core's wait condition is shown instead.
 */
static bool should_show_consumer_wait_reason(const struct vcs_listener_state *st)
{
	bool blocked = st->phase == VCS_PHASE_BLOCKED ||
			st->phase == VCS_PHASE_DONE;

	return *st->consumer_wait && !(blocked && *st->waiting_for);
}

static const char *listener_wait_reason(const struct vcs_listener_state *st)
{
	return should_show_consumer_wait_reason(st) ? st->consumer_wait : st->waiting_for;
}

/* If the outbox of @st is stalled, set the cause and the duration of the stall in @info. */
static void fill_outbox_stall_info_locked(const struct vcs_listener_state *st,
					  struct vcs_listener_info *info)
{
	const struct vcs_group_message *oldest;
	const struct vcs_slot *reader;
	struct vcs_group *group;
	s64 age_ms;

	lockdep_assert_held(&st->cluster->lock);
	if (list_empty(&st->outbox))
		return;
	oldest = list_first_entry(&st->outbox, struct vcs_group_message, node);
	age_ms = ktime_ms_delta(ktime_get(), oldest->queued);
	if (age_ms < OUTBOX_STALL_MS ||
	    !vcs_find_local_slot_locked(st->cluster, st->name, st->number, &group))
		return;
	info->since_ms = age_ms;
	reader = vcs_group_find_slow_reader(group);
	if (reader)
		snprintf(info->waiting_for, sizeof(info->waiting_for), "read:%u", reader->nodeid);
	else
		strscpy(info->waiting_for, "messages", sizeof(info->waiting_for));
}

void vcs_fill_listener_info_locked(const struct vcs_listener_state *st,
				   struct vcs_listener_info *info)
{
	lockdep_assert_held(&st->cluster->lock);
	strscpy(info->name, st->name, sizeof(info->name));
	info->level = st->level;
	info->phase = st->phase;
	info->recovery_seq = st->recovery_seq;
	info->since_ms = ktime_ms_delta(ktime_get(), should_show_consumer_wait_reason(st) ?
					st->consumer_wait_since : st->waiting_since);
	strscpy(info->waiting_for, listener_wait_reason(st), sizeof(info->waiting_for));
	if (!*info->waiting_for && st->phase == VCS_PHASE_RUNNING)
		fill_outbox_stall_info_locked(st, info);
}

void vcs_listener_post_event_locked(struct vcs_listener_state *st)
{
	if (st->cluster->state != VCS_CLUSTER_LEFT)
		vcs_post_listener_phase_event(st->cluster, st->name, st->level, st->phase,
					      st->recovery_seq, listener_wait_reason(st));
}

void vcs_listener_detach_locked(struct vcs_listener_state *st)
{
	struct vcs_cluster *cluster = st->cluster;

	lockdep_assert_held(&cluster->lock);
	if (list_empty(&st->node))
		return;
	list_del_init(&st->node);
	if (!vcs_is_observer(st) && !--cluster->listeners->nr_stateful)
		vcs_incarnation_io_end(cluster);
	if (cluster->state != VCS_CLUSTER_LEFT)
		vcs_schedule_sysfs_sync(cluster);
	vcs_subsys_notify_change_locked(cluster);
}

void vcs_listener_queue_ended_cb_locked(struct vcs_listener_state *st, int error)
{
	lockdep_assert_held(&st->cluster->lock);
	if (st->ended)
		return;
	st->ended = true;
	st->error = error;
	st->call = VCS_CALL_ENDED;
	vcs_listener_queue_work_locked(st);
}

static const char *listener_rejection_text(int error)
{
	switch (error) {
	case -EEXIST:
		return "its name is already in use on this node";
	case -EINVAL:
		return "its group has a different level or storage_fence_ok setting";
	case -ENOSPC:
		return "there are too many groups, or its group is full";
	case -EPERM:
		return REASON_CANNOT_REBOOT;
	case -EROFS:
		return "this node joined as a witness, which cannot use shared resources";
	case -EOPNOTSUPP:
		return "the provider supports only observers";
	default:
		return "a newer incarnation of this node has joined on this host";
	}
}

void vcs_listener_reject_locked(struct vcs_listener_state *st, int error)
{
	if (error == -EPROTO)
		vcs_log(st->cluster, VCS_LOG_LISTENER, 0, 0,
			"listener %s rejected: it has version %u, but its group has version %u; run the same release on all nodes",
			st->name, st->version,
			vcs_groups_find(vcs_cluster_groups_locked(st->cluster), st->name)->version);
	else
		vcs_log(st->cluster, VCS_LOG_LISTENER, 0, 0, "listener %s rejected: %s", st->name,
			listener_rejection_text(error));
	vcs_listener_detach_locked(st);
	st->phase = VCS_PHASE_EVICTED;
	vcs_listener_queue_ended_cb_locked(st, error);
}
