// SPDX-License-Identifier: GPL-2.0-only
/*
 * The functions that a consumer calls on a registered listener: completion of stop() and start(),
 * withdrawal, fence requests and membership queries. vcs_listener_send() is in message.c.
 *
 * Locking: cluster.lock, or RCU for the queries that are allowed in any context.
 */
#include <linux/export.h>

#include "core/subsys.h"
#include "fence/request.h"
#include "attach.h"
#include "message.h"
#include "recovery.h"

int vcs_listener_stopped(struct vcs_listener *listener)
{
	struct vcs_listener_state *st = vcs_listener_lock(listener);
	int err = -ESTALE;

	if (!st)
		return err;
	if (st->phase == VCS_PHASE_STOPPING && st->call != VCS_CALL_STOP) {
		vcs_listener_set_phase_locked(st, VCS_PHASE_BLOCKED);
		vcs_subsys_notify_change_locked(st->cluster);
		err = 0;
	}
	vcs_listener_unlock(st);
	return err;
}
EXPORT_SYMBOL_GPL(vcs_listener_stopped);

static void listener_withdraw_locked(struct vcs_listener_state *st, int error)
{
	struct vcs_group *group;
	struct vcs_slot *slot;

	st->call = VCS_CALL_NONE;
	st->error = error;
	vcs_inbox_purge_locked(st);
	slot = vcs_find_local_slot_locked(st->cluster, st->name, st->number, &group);
	if (slot)
		slot->withdrawn = true;
	vcs_listener_set_phase_locked(st, VCS_PHASE_WITHDRAWN);
}

/*
 * Handle a failed start(). If the listener has never completed a start(), withdraw the listener.
 * Otherwise, evict this node. The other members recover a withdrawn listener's state without a
 * fence, which is safe only if the consumer holds no shared resources that may still be in use
 * (safety.rst, G8).
 */
static void withdraw_or_evict_on_start_error_locked(struct vcs_listener_state *st, int error)
{
	vcs_log(st->cluster, VCS_LOG_LISTENER, 0, 0, "listener %s failed to recover: error %d",
		st->name, error);
	if (st->has_completed_start)
		st->cluster->self_evict_reason = "a listener failed to recover";
	else /* ended() needs a negative errno, and -ECONNABORTED would signal an eviction */
		listener_withdraw_locked(st, error > 0 || error == -ECONNABORTED ? -EIO : error);
}

int vcs_listener_done(struct vcs_listener *listener, struct vcs_recovery_id id, int error)
{
	struct vcs_listener_state *st = vcs_listener_lock(listener);
	int err = -ESTALE;

	if (!st)
		return err;
	/*
	 * Set has_completed_start even if the start was aborted, because the consumer may ignore
	 * -ESTALE and begin to use shared resources.
	 */
	if (!error)
		st->has_completed_start = true;
	if (st->phase == VCS_PHASE_STARTING && st->call != VCS_CALL_START &&
	    st->recovery_seq == id.seq && !st->cluster->self_evict_reason) {
		if (error)
			withdraw_or_evict_on_start_error_locked(st, error);
		else
			vcs_listener_set_phase_locked(st, VCS_PHASE_DONE);
		vcs_subsys_notify_change_locked(st->cluster);
		err = 0;
	}
	vcs_listener_unlock(st);
	return err;
}
EXPORT_SYMBOL_GPL(vcs_listener_done);

void vcs_listener_withdraw(struct vcs_listener *listener)
{
	struct vcs_listener_state *st = vcs_listener_state_get(listener);

	if (!st)
		return;
	if (vcs_listener_unlink_if_unattached(st))
		goto put;
	mutex_lock(&st->cluster->lock);
	if (!vcs_is_observer(st) && !vcs_listener_is_inactive(st) && !list_empty(&st->node)) {
		listener_withdraw_locked(st, 0);
		vcs_subsys_notify_change_locked(st->cluster);
	}
	mutex_unlock(&st->cluster->lock);
	if (current_work() != &st->work) {
		lock_map_acquire(&st->calls);
		lock_map_release(&st->calls);
		flush_work(&st->work);
	}
put:
	vcs_listener_state_put(st);
}
EXPORT_SYMBOL_GPL(vcs_listener_withdraw);

void vcs_listener_set_waiting_for(struct vcs_listener *listener, const char *cause)
{
	struct vcs_listener_state *st = vcs_listener_lock(listener);

	if (!st)
		return;
	cause = cause ?: "";
	if (strncmp(st->consumer_wait, cause, VCS_NAME_MAX) && !list_empty(&st->node)) {
		strscpy(st->consumer_wait, cause, sizeof(st->consumer_wait));
		st->consumer_wait_since = ktime_get();
		vcs_listener_post_event_locked(st);
	}
	vcs_listener_unlock(st);
}
EXPORT_SYMBOL_GPL(vcs_listener_set_waiting_for);

static int request_self_eviction_locked(struct vcs_listener_state *st, u64 incarnation,
					const char *reason)
{
	struct vcs_cluster *cluster = st->cluster;

	if (incarnation != cluster->incarnation)
		return -ESTALE;
	vcs_log(cluster, VCS_LOG_LISTENER, 0, 0, "listener %s requests this node's eviction: %s",
		st->name, reason ?: "no reason given");
	cluster->self_evict_reason = "a listener requested this node's eviction";
	vcs_subsys_notify_change_locked(cluster);
	return 0;
}

/* Like vcs_listener_lock(), but also returns NULL if this node is not a member, or is leaving. */
static struct vcs_listener_state *listener_lock_if_member(const struct vcs_listener *listener)
{
	struct vcs_listener_state *st = vcs_listener_lock(listener);

	if (!st || (!st->cluster->leaving && vcs_current_view_locked(st->cluster)))
		return st;
	vcs_listener_unlock(st);
	return NULL;
}

int vcs_fence_node(struct vcs_listener *listener, u32 nodeid, u64 incarnation, const char *reason)
{
	struct vcs_listener_state *st = listener_lock_if_member(listener);
	int err;

	if (!st)
		return -ENOTCONN;
	if (nodeid == st->cluster->local_nodeid)
		err = request_self_eviction_locked(st, incarnation, reason);
	else
		err = vcs_request_fence_locked(st->cluster, nodeid, incarnation, reason);
	vcs_listener_unlock(st);
	return err == -ENOENT || err == -EINVAL ? -ESTALE : err;
}
EXPORT_SYMBOL_GPL(vcs_fence_node);

int vcs_ensure_fenced(struct vcs_listener *listener, u32 nodeid, u64 incarnation,
		      const char *reason)
{
	struct vcs_listener_state *st = listener_lock_if_member(listener);
	int err;

	if (!st)
		return -ENOTCONN;
	err = vcs_ensure_fenced_locked(st->cluster, nodeid, incarnation, st->storage_fence_ok,
				       reason);
	vcs_listener_unlock(st);
	return err;
}
EXPORT_SYMBOL_GPL(vcs_ensure_fenced);

int vcs_get_next_node(const struct vcs_listener *listener, u32 after, struct vcs_node *node)
{
	struct vcs_listener_state *st = listener_lock_if_member(listener);
	int err;

	if (!st)
		return -ENOTCONN;
	err = vcs_nodes_get_next_locked(st->cluster, after, node);
	vcs_listener_unlock(st);
	return err;
}
EXPORT_SYMBOL_GPL(vcs_get_next_node);

int vcs_get_node(const struct vcs_listener *listener, u32 nodeid, struct vcs_node *node)
{
	int err = vcs_get_next_node(listener, nodeid - 1, node);

	return err ?: node->nodeid == nodeid ? 0 : -ENOENT;
}
EXPORT_SYMBOL_GPL(vcs_get_node);

bool vcs_is_quorate(const struct vcs_listener *listener)
{
	struct vcs_cluster *cluster;
	bool quorate;

	rcu_read_lock();
	cluster = vcs_listener_cluster(listener);
	quorate = cluster && vcs_cluster_is_quorate(cluster);
	rcu_read_unlock();
	return quorate;
}
EXPORT_SYMBOL_GPL(vcs_is_quorate);

const struct vcs_view *vcs_view_get(const struct vcs_listener *listener)
{
	const struct vcs_view *view;
	struct vcs_cluster *cluster;

	rcu_read_lock();
	cluster = vcs_listener_cluster(listener);
	view = cluster ? vcs_cluster_view_get(cluster) : NULL;
	rcu_read_unlock();
	return view;
}
EXPORT_SYMBOL_GPL(vcs_view_get);
