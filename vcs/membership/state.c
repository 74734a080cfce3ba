// SPDX-License-Identifier: GPL-2.0-only
/*
 * Cluster state transitions and quorum. The provider reports quorum for a specific view. While the
 * cluster is suspended because the provider is disconnected, the cluster is treated as inquorate.
 *
 * Locking: cluster.lock.
 */
#include <linux/ktime.h>

#include "core/event.h"
#include "core/subsys.h"
#include "listener/listener.h"
#include "state.h"

static void log_cluster_state_locked(struct vcs_cluster *cluster)
{
	const char *state = vcs_cluster_state_str(cluster->state);
	const char *reason = cluster->state_reason;

	if (cluster->error)
		vcs_log(cluster, VCS_LOG_STATE, 0, 0, "%s: %s (%d)", state,
			*reason ? reason : "no reason given", cluster->error);
	else
		vcs_log(cluster, VCS_LOG_STATE, 0, 0, "%s%s%s", state,
			*reason ? ": " : "", reason);
}

void vcs_cluster_set_state_locked(struct vcs_cluster *cluster,
				  enum vcs_cluster_state state, int error,
				  const char *reason)
{
	lockdep_assert_held(&cluster->lock);
	cluster->state = state;
	cluster->state_time_ns = ktime_get_real_ns();
	cluster->error = error;
	if (reason != cluster->state_reason)
		strscpy(cluster->state_reason, reason ? reason : "",
			sizeof(cluster->state_reason));
	log_cluster_state_locked(cluster);
	vcs_post_cluster_state_event(cluster);
	vcs_schedule_sysfs_sync(cluster);
}

const char *vcs_quorum_reason_locked(const struct vcs_cluster *cluster)
{
	lockdep_assert_held(&cluster->lock);
	switch (cluster->state) {
	case VCS_CLUSTER_LOADING:
	case VCS_CLUSTER_JOINING:
		return "not a member yet";
	case VCS_CLUSTER_MEMBER:
		return cluster->quorum_reason;
	case VCS_CLUSTER_SUSPENDED:
		return *cluster->state_reason ? cluster->state_reason :
						"the provider is disconnected";
	default:
		return cluster->state_reason;
	}
}

/* Sets cluster->quorate to the value that the provider reported, or to false while suspended. */
static void update_quorate_locked(struct vcs_cluster *cluster)
{
	bool quorate = cluster->provider_quorate &&
		       cluster->state == VCS_CLUSTER_MEMBER;
	const char *reason = vcs_quorum_reason_locked(cluster);

	if (quorate != cluster->quorate) {
		WRITE_ONCE(cluster->quorate, quorate);
		if (quorate)
			cluster->quorate_since = ktime_get();
		vcs_log(cluster, VCS_LOG_QUORUM, 0, 0, "%s%s%s",
			quorate ? "quorate" : "not quorate",
			*reason ? ": " : "", reason);
		vcs_post_quorum_event(cluster, reason);
		vcs_schedule_sysfs_sync(cluster);
	}
	vcs_subsys_notify_change_locked(cluster);
}

int vcs_set_quorate(struct vcs_cluster *cluster,
		    const struct vcs_uuid *uuid, u64 generation,
		    bool quorate, const char *reason)
{
	int err = 0;

	mutex_lock(&cluster->lock);
	if (cluster->provider_calls_closed) {
		err = -ESHUTDOWN;
	} else if (!vcs_view_is_current_locked(cluster, uuid, generation)) {
		err = vcs_log_rejected_call(cluster, "quorum", "reported for a different view",
					    -ESTALE);
	} else {
		if (cluster->state == VCS_CLUSTER_SUSPENDED &&
		    cluster->provider_quorate && !quorate)
			vcs_log(cluster, VCS_LOG_QUORUM, 0, 0,
				"the provider did not reconnect in time; the other members may continue without this node");
		cluster->provider_quorate = quorate;
		cluster->quorate_generation = generation;
		if (!quorate && (!reason || !*reason))
			reason = "no reason given by the provider";
		strscpy(cluster->quorum_reason, reason ? reason : "",
			sizeof(cluster->quorum_reason));
		if (!quorate)
			vcs_listeners_cancel_starts_locked(cluster);
		update_quorate_locked(cluster);
	}
	mutex_unlock(&cluster->lock);
	return err;
}
EXPORT_SYMBOL_GPL(vcs_set_quorate);

static u64 now_ms(void)
{
	return ktime_to_ms(ktime_get_boottime());
}

u64 vcs_provider_grace_left_ms_locked(const struct vcs_cluster *cluster)
{
	u64 now = now_ms();

	lockdep_assert_held(&cluster->lock);
	if (cluster->state != VCS_CLUSTER_SUSPENDED ||
	    !cluster->provider_quorate || cluster->grace_ends_ms < now)
		return 0;
	return cluster->grace_ends_ms - now;
}

static void cluster_suspend_locked(struct vcs_cluster *cluster, u64 grace_ms,
				   const char *reason, const char *func)
{
	if (cluster->provider_calls_closed)
		return;
	if (cluster->state != VCS_CLUSTER_MEMBER) {
		vcs_log_rejected_void_call(cluster, func,
					   cluster->state == VCS_CLUSTER_SUSPENDED ?
					   "the cluster is already suspended" : "not a member",
					   -EINVAL);
		return;
	}
	cluster->grace_ends_ms = grace_ms ? now_ms() + grace_ms : 0;
	vcs_cluster_set_state_locked(cluster, VCS_CLUSTER_SUSPENDED, 0, reason);
	vcs_listeners_cancel_starts_locked(cluster);
	update_quorate_locked(cluster);
}

void vcs_provider_lost(struct vcs_cluster *cluster, u64 grace_ms, const char *reason)
{
	mutex_lock(&cluster->lock);
	cluster_suspend_locked(cluster, grace_ms, reason, __func__);
	mutex_unlock(&cluster->lock);
}
EXPORT_SYMBOL_GPL(vcs_provider_lost);

static void cluster_resume_locked(struct vcs_cluster *cluster, const char *func)
{
	if (cluster->provider_calls_closed)
		return;
	if (cluster->state != VCS_CLUSTER_SUSPENDED) {
		vcs_log_rejected_void_call(cluster, func, "the cluster is not suspended",
					   -EINVAL);
		return;
	}
	vcs_cluster_set_state_locked(cluster, VCS_CLUSTER_MEMBER, 0, NULL);
	update_quorate_locked(cluster);
}

void vcs_provider_resume(struct vcs_cluster *cluster)
{
	mutex_lock(&cluster->lock);
	cluster_resume_locked(cluster, __func__);
	mutex_unlock(&cluster->lock);
}
EXPORT_SYMBOL_GPL(vcs_provider_resume);
