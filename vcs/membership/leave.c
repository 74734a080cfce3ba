// SPDX-License-Identifier: GPL-2.0-only
/*
 * Cluster teardown: clean leave, forced leave, failed join, eviction and namespace exit.
 *
 * All these cases take the same path. vcs_cluster_begin_teardown_locked() blocks provider calls and
 * new listeners, atomically with the check for stateful listeners. leave_work then shuts down the
 * subsystems, calls the provider's leave() and releases the provider. Once no stateful listener
 * remains, the cluster becomes VCS_CLUSTER_LEFT and is removed from the namespace's list and from
 * sysfs. If there are stateful listeners, the provider leaves without waiting for them, so that the
 * other members see this node fail. The cluster name then stays in use until those listeners have
 * unregistered.
 *
 * A clean leave is deferred by up to LEAVE_SYNC_MS while a state transfer to a new member is in
 * progress, or while the GROUP_LEAVE of a withdrawn listener has not been delivered. Meanwhile this
 * node remains a member, but accepts neither new listeners nor joining nodes.
 *
 * After teardown, the cluster object and its log are kept on the list vcs_net.ended, so that an
 * administrator can investigate an eviction. The object is dropped when this node joins a cluster
 * of that name again, when newer entries fill the list, or when the namespace exits. An object on
 * that list is visible only to queries, and does not pin the module.
 *
 * Locking: cluster.lock protects the flags and the state. vcs_net.lock, taken first, protects the
 * lists, which hold a reference to each cluster. The provider is called with neither lock held.
 * leave_work never runs concurrently with itself, and has its own workqueue because it waits for
 * work on the other queues. The fields provider, provider_joined and leave_how are stable once
 * teardown has begun and join() has returned.
 */
#define pr_fmt(fmt) KBUILD_MODNAME ": " fmt

#include <kunit/visibility.h>
#include <linux/jiffies.h>
#include <linux/module.h>
#include <linux/panic.h>
#include <linux/reboot.h>
#include <linux/sched/mm.h>
#include <linux/wait.h>
#include <linux/wait_bit.h>

#include "core/admin_ops.h"
#include "core/registry.h"
#include "core/subsys.h"
#include "core/workqueue.h"
#include "fence/unfence.h"
#include "fence/fence.h"
#include "leave.h"
#include "listener/group_proto.h"
#include "listener/listener.h"
#include "msg/msg.h"
#include "state.h"

#define LEAVE_SYNC_MS	3000
#define ENDED_MAX	4

static atomic_t nr_reboot_waiting;
static DECLARE_WAIT_QUEUE_HEAD(reboot_waitq);

struct vcs_cluster *vcs_find_ended_cluster_locked(struct vcs_net *vn, const char *name)
{
	struct vcs_cluster *cluster;

	lockdep_assert_held(&vn->lock);
	list_for_each_entry(cluster, &vn->ended, node)
		if (!strcmp(cluster->name, name))
			return cluster;
	return NULL;
}

void vcs_del_ended_cluster_locked(struct vcs_net *vn, struct vcs_cluster *cluster)
{
	lockdep_assert_held(&vn->lock);
	list_del_init(&cluster->node);
	vn->nr_ended--;
	vcs_cluster_put(cluster);
}

static void add_ended_cluster_locked(struct vcs_net *vn, struct vcs_cluster *cluster)
{
	lockdep_assert_held(&vn->lock);
	list_add_tail(&cluster->node, &vn->ended);
	if (++vn->nr_ended > ENDED_MAX)
		vcs_del_ended_cluster_locked(vn, list_first_entry(&vn->ended,
								  struct vcs_cluster,
								  node));
}

struct vcs_cluster *vcs_cluster_get_active_or_ended(struct net *net, const char *name)
{
	struct vcs_net *vn = vcs_net(net);
	struct vcs_cluster *cluster;

	mutex_lock(&vn->lock);
	cluster = vcs_cluster_find_locked(vn, name) ?:
		  vcs_find_ended_cluster_locked(vn, name);
	if (cluster)
		vcs_cluster_hold(cluster);
	mutex_unlock(&vn->lock);
	return cluster;
}
EXPORT_SYMBOL_IF_KUNIT(vcs_cluster_get_active_or_ended);

void vcs_clear_ended_clusters(struct vcs_net *vn)
{
	struct vcs_cluster *cluster, *next;

	mutex_lock(&vn->lock);
	list_for_each_entry_safe(cluster, next, &vn->ended, node)
		vcs_del_ended_cluster_locked(vn, cluster);
	mutex_unlock(&vn->lock);
}
EXPORT_SYMBOL_IF_KUNIT(vcs_clear_ended_clusters);

bool vcs_reboot_blocker_add(struct vcs_cluster *cluster)
{
	if (atomic_xchg(&cluster->reboot_waiting, 1))
		return false;
	atomic_inc(&nr_reboot_waiting);
	return true;
}

void vcs_reboot_blocker_del(struct vcs_cluster *cluster)
{
	if (atomic_xchg(&cluster->reboot_waiting, 0) &&
	    atomic_dec_and_test(&nr_reboot_waiting))
		wake_up_all(&reboot_waitq);
}

void vcs_wait_for_reboot_blockers(unsigned int timeout_ms)
{
	wait_event_killable_timeout(reboot_waitq, !atomic_read(&nr_reboot_waiting),
				    msecs_to_jiffies(timeout_ms));
}

void vcs_cluster_queue_leave_work(struct vcs_cluster *cluster)
{
	lockdep_assert_held(&cluster->lock);
	vcs_cluster_hold(cluster);
	if (!queue_work(vcs_leave_wq, &cluster->leave_work))
		vcs_cluster_put(cluster);
}

/* Returns true if a state transfer or a withdrawn listener's GROUP_LEAVE is still outstanding. */
static bool leave_must_wait_locked(struct vcs_cluster *cluster)
{
	return vcs_state_sync_blocks_leave_locked(cluster) ||
	       vcs_groups_have_pending_withdrawal_locked(cluster);
}

void vcs_cluster_begin_teardown_locked(struct vcs_cluster *cluster,
				       enum vcs_leave_how how, int error,
				       const char *reason)
{
	bool stateful = vcs_listeners_nr_stateful_locked(cluster);

	lockdep_assert_held(&cluster->lock);
	if (cluster->leaving)
		return;
	cluster->leaving = true;
	complete(&cluster->leave_ready);
	cluster->provider_calls_closed = true;
	/*
	 * If the other members must recover this node's state, make the leave look like a failure,
	 * so that they fence this node (safety.rst, G6).
	 */
	if (stateful || cluster->self_evict_reason ||
	    vcs_groups_have_pending_withdrawal_locked(cluster))
		how = VCS_LEAVE_HOW_FAIL;
	cluster->leave_how = how;
	WRITE_ONCE(cluster->quorate, false);
	vcs_cluster_set_state_locked(cluster, stateful ? VCS_CLUSTER_EVICTED :
							 VCS_CLUSTER_LEAVING,
				     error, reason);
	if (stateful)
		vcs_listeners_evict_locked(cluster);
	/* If the provider's join() is running, record_join_result() queues leave_work instead. */
	if (!cluster->joining)
		vcs_cluster_queue_leave_work(cluster);
}

static void begin_clean_leave_locked(struct vcs_cluster *cluster, bool force)
{
	/*
	 * Do not defer the leave while the provider's join() is running: deferring queues
	 * leave_work, which must not run during join().
	 */
	if (!force && !cluster->joining &&
	    cluster->state == VCS_CLUSTER_MEMBER && leave_must_wait_locked(cluster)) {
		vcs_log(cluster, VCS_LOG_LEAVE, 0, 0,
			"leave requested; waiting for pending messages to reach the other members");
		cluster->leave_deferred = true;
		vcs_cluster_queue_leave_work(cluster);
		return;
	}
	vcs_log(cluster, VCS_LOG_LEAVE, 0, 0, "leave requested");
	vcs_cluster_begin_teardown_locked(cluster, VCS_LEAVE_HOW_CLEAN, 0, "leave");
}

/*
 * Queues or wakes leave_work in three cases: this node must evict itself; a deferred leave has no
 * more state to send; or this node was evicted and its last stateful listener has unregistered.
 */
static void kick_leave_work_if_needed_locked(struct vcs_cluster *cluster)
{
	if (!cluster->leaving && cluster->self_evict_reason)
		vcs_cluster_queue_leave_work(cluster);
	if (!cluster->leaving && cluster->leave_deferred &&
	    (cluster->self_evict_reason || !leave_must_wait_locked(cluster)))
		complete(&cluster->leave_ready);
	if (cluster->state == VCS_CLUSTER_EVICTED && !cluster->joining &&
	    !vcs_listeners_nr_stateful_locked(cluster))
		vcs_cluster_queue_leave_work(cluster);
}

static const struct vcs_subsys leave_subsys = {
	.changed_locked = kick_leave_work_if_needed_locked,
};

void vcs_leave_setup(struct vcs_cluster *cluster)
{
	vcs_subsys_add(cluster, &leave_subsys);
}

int vcs_cluster_leave(struct vcs_cluster *cluster, bool force)
{
	u32 stateful;
	int err = 0;

	mutex_lock(&cluster->lock);
	stateful = vcs_listeners_nr_stateful_locked(cluster);
	if (cluster->leaving) {
		err = stateful ? -EBUSY : -ESHUTDOWN;
	} else if (cluster->leave_deferred && !force) {
		/* Nothing to do: a leave was already requested and is deferred. */
	} else if (stateful && !force) {
		err = vcs_listeners_are_recovering_locked(cluster) ? -EAGAIN :
								     -EBUSY;
	} else if (stateful) {
		vcs_log(cluster, VCS_LOG_LEAVE, 0, 0,
			"forced leave with %u stateful listener%s still registered", stateful,
			stateful == 1 ? "" : "s");
		vcs_cluster_begin_teardown_locked(cluster, VCS_LEAVE_HOW_FAIL, -ECANCELED,
						  "forced leave");
	} else {
		begin_clean_leave_locked(cluster, force);
	}
	mutex_unlock(&cluster->lock);
	return err;
}
EXPORT_SYMBOL_IF_KUNIT(vcs_cluster_leave);

bool vcs_has_stateful_listeners(struct vcs_cluster *cluster)
{
	bool stateful;

	mutex_lock(&cluster->lock);
	stateful = vcs_listeners_nr_stateful_locked(cluster);
	mutex_unlock(&cluster->lock);
	return stateful;
}
EXPORT_SYMBOL_IF_KUNIT(vcs_has_stateful_listeners);

/* Panics or reboots this host. Prints @reason to the console, because the logs will be lost. */
static void self_fence(enum vcs_on_eviction policy, const char *cluster,
		       const char *reason)
{
	if (policy == VCS_ON_EVICTION_PANIC)
		panic("vcs: evicted from cluster %s: %s\n", cluster, reason);
	pr_emerg("evicted from cluster %s, rebooting: %s\n", cluster, reason);
	emergency_restart();
}

VISIBLE_IF_KUNIT typeof(self_fence) *vcs_self_fence = self_fence;
EXPORT_SYMBOL_IF_KUNIT(vcs_self_fence);

bool vcs_caller_may_reboot_host(const struct net *net, bool cap_sys_boot)
{
	return net_eq(net, &init_net) && cap_sys_boot;
}
EXPORT_SYMBOL_IF_KUNIT(vcs_caller_may_reboot_host);

static void evict_with_policy_locked(struct vcs_cluster *cluster, const char *reason,
				     enum vcs_on_eviction policy)
{
	u32 stateful;

	lockdep_assert_held(&cluster->lock);
	if (cluster->leaving)
		return;
	stateful = vcs_listeners_nr_stateful_locked(cluster);
	vcs_log(cluster, VCS_LOG_EVICTED, cluster->local_nodeid,
		cluster->incarnation, "%s, with %u stateful listener%s still registered", reason,
		stateful, stateful == 1 ? "" : "s");
	vcs_cluster_begin_teardown_locked(cluster, VCS_LEAVE_HOW_FAIL, -ECANCELED, reason);
	if (stateful && policy != VCS_ON_EVICTION_STOP)
		vcs_self_fence(policy, cluster->name, reason);
}

/*
 * Evicts this node. Unless the join option on_eviction= was given, reboots the host only if a
 * listener has self_fence set (safety.rst, S7).
 */
void vcs_cluster_evict_locked(struct vcs_cluster *cluster, const char *reason)
{
	enum vcs_on_eviction policy = cluster->options.on_eviction;

	if (policy == VCS_ON_EVICTION_DEFAULT)
		policy = vcs_listeners_need_self_fence_locked(cluster) ?
			 VCS_ON_EVICTION_REBOOT : VCS_ON_EVICTION_STOP;
	evict_with_policy_locked(cluster, reason, policy);
}

/*
 * After a VM restore or clone, the default policy is to reboot if permitted (safety.rst, S7). The
 * consumers' caches are stale, because the original VM has since been fenced or is still running.
 * Stopping the consumers is not enough, because the stale caches could still be written back.
 */
void vcs_evict_after_vmfork_locked(struct vcs_cluster *cluster)
{
	enum vcs_on_eviction policy = cluster->options.on_eviction;

	if (policy == VCS_ON_EVICTION_DEFAULT)
		policy = cluster->may_reboot ? VCS_ON_EVICTION_REBOOT :
					       VCS_ON_EVICTION_STOP;
	/* Self-fence even if teardown has begun: registered listeners may have dirty caches. */
	if (cluster->leaving && policy != VCS_ON_EVICTION_STOP &&
	    vcs_listeners_nr_stateful_locked(cluster))
		vcs_self_fence(policy, cluster->name,
			       "this VM was restored from a snapshot or cloned");
	evict_with_policy_locked(cluster,
				 "this VM was restored from a snapshot or cloned, so its membership is stale",
				 policy);
}

static void teardown_subsystems_and_provider(struct vcs_cluster *cluster)
{
	struct vcs_provider *provider;
	bool joined;

	mutex_lock(&cluster->lock);
	provider = cluster->provider;
	joined = cluster->provider_joined;
	mutex_unlock(&cluster->lock);

	vcs_fence_shutdown(cluster);
	vcs_outbox_shutdown(cluster);
	if (joined) {
		vcs_get_admin_ops()->provider_leaving(cluster);
		provider->ops->leave(cluster, cluster->leave_how);
	}
	vcs_unfence_stop(cluster);

	mutex_lock(&cluster->lock);
	cluster->provider = NULL;
	cluster->provider_joined = false;
	mutex_unlock(&cluster->lock);
	vcs_provider_put(provider);
}

/*
 * Tries to set the state to VCS_CLUSTER_LEFT. Stateful listeners prevent this change, unless the
 * namespace is exiting. Returns true if this call changed the state.
 */
static bool cluster_try_enter_left_state(struct vcs_cluster *cluster, bool net_exiting)
{
	bool left;

	mutex_lock(&cluster->lock);
	left = cluster->state != VCS_CLUSTER_LEFT &&
	       (net_exiting || !vcs_listeners_nr_stateful_locked(cluster));
	if (left) {
		vcs_cluster_set_state_locked(cluster, VCS_CLUSTER_LEFT,
					     cluster->error,
					     cluster->state_reason);
		vcs_listeners_evict_locked(cluster);
	}
	mutex_unlock(&cluster->lock);
	return left;
}

/*
 * Sets the state to VCS_CLUSTER_LEFT and moves @cluster to the list vcs_net.ended. Both happen
 * under vn->lock, so that a join triggered by the state event finds the cluster name free. Does
 * nothing if stateful listeners remain.
 * If @net_exiting is true (the namespace is exiting), proceeds even if stateful listeners remain.
 */
static void cluster_unregister(struct vcs_net *vn, struct vcs_cluster *cluster,
			       bool net_exiting)
{
	unsigned int noio = memalloc_noio_save();
	bool left;

	mutex_lock(&vn->lock);
	left = cluster_try_enter_left_state(cluster, net_exiting);
	if (left) {
		vcs_listeners_cancel_timeout_work(cluster);
		vcs_get_admin_ops()->cluster_del(cluster);
		list_del_init(&cluster->node);
		vcs_incarnation_del(cluster);
		mutex_lock(&cluster->lock);
		write_pnet(&cluster->net, NULL);
		mutex_unlock(&cluster->lock);
		vcs_reboot_blocker_del(cluster);
		add_ended_cluster_locked(vn, cluster);
	}
	mutex_unlock(&vn->lock);
	memalloc_noio_restore(noio);
	if (left)
		module_put(THIS_MODULE);
}

/*
 * Begins teardown, unless a deferred leave must keep waiting for a state transfer or a GROUP_LEAVE.
 * Returns true if teardown has begun; leave_work is then queued again to complete it.
 */
static bool teardown_try_begin_locked(struct vcs_cluster *cluster, bool timed_out)
{
	bool unsent = !cluster->leaving && leave_must_wait_locked(cluster);

	if (cluster->self_evict_reason) {
		vcs_cluster_evict_locked(cluster, cluster->self_evict_reason);
		return true;
	}
	if (unsent && !timed_out)
		return false;
	if (unsent)
		vcs_log(cluster, VCS_LOG_LEAVE, 0, 0,
			"pending messages did not reach the other members within %u ms; leaving anyway",
			LEAVE_SYNC_MS);
	vcs_cluster_begin_teardown_locked(cluster, VCS_LEAVE_HOW_CLEAN, 0, "leave");
	return true;
}

static void teardown_begin_when_ready(struct vcs_cluster *cluster)
{
	unsigned long timeout = msecs_to_jiffies(LEAVE_SYNC_MS);
	bool begun;

	for (;;) {
		mutex_lock(&cluster->lock);
		begun = teardown_try_begin_locked(cluster, !timeout);
		mutex_unlock(&cluster->lock);
		if (begun)
			return;
		timeout = wait_for_completion_timeout(&cluster->leave_ready, timeout);
	}
}

static void teardown_finish(struct vcs_cluster *cluster)
{
	struct vcs_net *vn = NULL;

	mutex_lock(&cluster->lock);
	if (cluster->state != VCS_CLUSTER_LEFT) {
		vn = vcs_net(read_pnet(&cluster->net));
		atomic_inc(&vn->leaving);
	}
	mutex_unlock(&cluster->lock);
	/* @vn stays valid, because namespace exit waits until vn->leaving drops to 0. */
	if (vn) {
		teardown_subsystems_and_provider(cluster);
		cluster_unregister(vn, cluster, false);
		/* @vn may be freed after the decrement; wake_up_var() does not dereference it. */
		if (atomic_dec_and_test(&vn->leaving))
			wake_up_var(&vn->leaving);
	}
}

void vcs_cluster_leave_work(struct work_struct *work)
{
	struct vcs_cluster *cluster =
		container_of(work, struct vcs_cluster, leave_work);
	bool leaving, joining;

	mutex_lock(&cluster->lock);
	leaving = cluster->leaving;
	joining = cluster->joining;
	mutex_unlock(&cluster->lock);
	if (!leaving)
		teardown_begin_when_ready(cluster);
	else if (!joining) /* otherwise record_join_result() queues this work again */
		teardown_finish(cluster);
	vcs_cluster_put(cluster);
}

void vcs_clusters_net_pre_exit(struct vcs_net *vn)
{
	struct vcs_cluster *cluster;

	mutex_lock(&vn->lock);
	vn->dead = true;
	list_for_each_entry(cluster, &vn->clusters, node) {
		mutex_lock(&cluster->lock);
		vcs_cluster_begin_teardown_locked(cluster, VCS_LEAVE_HOW_CLEAN, -ENETDOWN,
						  "the network namespace is being destroyed");
		mutex_unlock(&cluster->lock);
	}
	mutex_unlock(&vn->lock);
}
EXPORT_SYMBOL_IF_KUNIT(vcs_clusters_net_pre_exit);

static struct vcs_cluster *cluster_get_first(struct vcs_net *vn)
{
	struct vcs_cluster *cluster;

	mutex_lock(&vn->lock);
	cluster = list_first_entry_or_null(&vn->clusters, struct vcs_cluster, node);
	if (cluster)
		vcs_cluster_hold(cluster);
	mutex_unlock(&vn->lock);
	return cluster;
}

/*
 * Completes the teardown of all clusters in an exiting namespace. Waits for running calls of the
 * provider's join(), but not for a join_work that is still loading a module.
 */
void vcs_clusters_net_exit(struct vcs_net *vn)
{
	struct vcs_cluster *cluster;
	bool joining;

	while ((cluster = cluster_get_first(vn))) {
		mutex_lock(&cluster->lock);
		joining = cluster->joining;
		mutex_unlock(&cluster->lock);
		if (joining)
			flush_work(&cluster->join_work);
		flush_work(&cluster->leave_work);
		cluster_unregister(vn, cluster, true);
		vcs_cluster_put(cluster);
	}
	/* A leave_work may still be using @vn after unregistering its cluster, so wait for it. */
	wait_var_event(&vn->leaving, !atomic_read(&vn->leaving));
	vcs_clear_ended_clusters(vn);
}
EXPORT_SYMBOL_IF_KUNIT(vcs_clusters_net_exit);
