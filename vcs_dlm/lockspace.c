// SPDX-License-Identifier: GPL-2.0-only
/*
 * Each DLM lockspace registers a VCS listener, and each recovery of the listener's group drives a
 * recovery of the DLM.
 *
 * The stop() callback stops the lockspace. The start() callback passes the members' addresses to
 * the DLM, and sends the POSIX locks that new members need, followed by LS_MSG_READY. Once all
 * members have sent LS_MSG_READY, the DLM is started. When the DLM has recovered, the listener
 * calls vcs_listener_done().
 *
 * Operations that fail with -ENOMEM are retried, because an existing member of the lockspace
 * reboots if its start() fails.
 *
 * Lock order: lockspaces_lock, lockspace.lock, plocks.lock. dlm_manager_stop() is called with
 * lockspaces_lock and lockspace.lock held, and waits for lockspace_on_recovered(), which must
 * therefore take neither lock.
 */
#define pr_fmt(fmt) KBUILD_MODNAME ": " fmt

#include <linux/completion.h>
#include <linux/module.h>
#include <linux/sched/mm.h>
#include <linux/slab.h>
#include <linux/wait.h>
#include <net/net_namespace.h>

#include "lockspace.h"
#include "nodes.h"
#include "plock.h"

/*
 * vcs-dlmd uses the same group names, but a different listener level. The core therefore refuses to
 * mix vcs-dlmd and vcs_dlm in one lockspace, where the POSIX locks of the two implementations would
 * not exclude each other (internals/kernel-dlm.rst, K1).
 */
#define GROUP_PREFIX		"dlm:"
#define GROUP_LEVEL		VCS_LEVEL_FS

/*
 * How long lockspace_leave() waits for recovering members to stop sending status queries to the
 * local DLM.
 */
#define LEAVE_TIMEOUT		(2 * HZ)

/* A recovery passes through these states in order. stop() resets the state to LS_STOPPED. */
enum lockspace_state {
	LS_STOPPED,
	LS_SENDING,		/* sending the POSIX lock snapshot and LS_MSG_READY */
	LS_WAIT_READY,		/* waiting for LS_MSG_READY from all members */
	LS_RECOVERING,		/* the DLM has been started and is recovering */
	LS_RUNNING,
};

struct lockspace {
	struct list_head node;			/* protected by lockspaces_lock */
	struct vcs_listener listener;
	dlm_lockspace_t *dlm;
	char name[DLM_LOCKSPACE_LEN + 1];
	u32 local_nodeid;
	struct plocks plocks;
	struct completion ended;		/* the listener has received ended() */
	wait_queue_head_t queries_ended;

	struct mutex lock;			/* protects all fields below */
	enum lockspace_state state;
	/* The result of the join has been reported to the DLM. Also read without @lock. */
	bool join_reported;
	bool may_be_queried;			/* a peer may send DLM status queries */
	bool leaving;

	/* From the last start(): */
	struct dlm_manager_change change;
	struct dlm_manager_member members[VCS_GROUP_MEMBERS_MAX];
	struct dlm_manager_member left[VCS_GROUP_MEMBERS_MAX];
	u64 incarnations[VCS_GROUP_MEMBERS_MAX];	/* indexed like @members */
	u64 local_incarnation;
	unsigned int nr_ready;
};

/* Protects the list of lockspaces, and serializes the calls into nodes.c. */
static DEFINE_MUTEX(lockspaces_lock);
static LIST_HEAD(lockspaces);

static struct lockspace *to_lockspace(struct vcs_listener *listener)
{
	return container_of(listener, struct lockspace, listener);
}

static struct vcs_recovery_id cookie_to_recovery_id(u64 cookie)
{
	return (struct vcs_recovery_id){ .seq = cookie };
}

static void lockspace_stop_locked(struct lockspace *ls)
{
	if (ls->state >= LS_RECOVERING)
		dlm_manager_stop(ls->dlm);
	ls->state = LS_STOPPED;
}

static void lockspace_report_join_result_locked(struct lockspace *ls, int error)
{
	if (!ls->join_reported && !ls->leaving)
		dlm_manager_join_done(ls->dlm, error);
	WRITE_ONCE(ls->join_reported, true);
}

static void lockspace_wake_leave_waiter_locked(struct lockspace *ls)
{
	WRITE_ONCE(ls->may_be_queried, false);
	wake_up(&ls->queries_ended);
}

static bool members_are_in_view_locked(const struct lockspace *ls, const struct vcs_view *view)
{
	unsigned int i;

	for (i = 0; i < ls->change.nr_members; i++)
		if (!view_has_incarnation(view, ls->members[i].nodeid, ls->incarnations[i]))
			return false;
	return true;
}

/*
 * Remove the nodes that are not in @view from the DLM. All lockspaces share one connection per
 * node, so every lockspace that contains a departed node must be stopped first. The core is about
 * to stop those lockspaces anyway, but waiting for their stop() callbacks would delay the caller.
 */
static void stop_and_remove_departed_locked(const struct vcs_view *view)
{
	struct lockspace *ls;

	list_for_each_entry(ls, &lockspaces, node) {
		mutex_lock(&ls->lock);
		if (!members_are_in_view_locked(ls, view))
			lockspace_stop_locked(ls);
		mutex_unlock(&ls->lock);
	}
	nodes_remove_departed(view);
}

void lockspaces_remove_departed_nodes(const struct vcs_listener *listener)
{
	const struct vcs_view *view;

	/*
	 * Get the view under the lock. A view obtained earlier could omit a node that has just been
	 * added to the DLM, and that node would then be removed by mistake.
	 */
	mutex_lock(&lockspaces_lock);
	view = listener ? vcs_view_get(listener) : NULL;
	/*
	 * With no lockspace left, the DLM may be shutting down and waiting for a failed node to
	 * close its connection. dlm_manager_remove_node() would block until that wait ends, so do
	 * not remove the departed nodes. Only stop the DLM from waiting for them.
	 */
	if (list_empty(&lockspaces))
		nodes_cancel_shutdown_waits(view);
	else
		stop_and_remove_departed_locked(view);
	vcs_view_put(view);
	mutex_unlock(&lockspaces_lock);
}

/* Recovery */

static void lockspace_fail_start_locked(struct lockspace *ls, int error)
{
	lockspace_stop_locked(ls);
	lockspace_on_recovered(ls, ls->change.cookie, error);
}

/*
 * Fail the current start() if this node is still joining the lockspace. An existing member does not
 * fail its start(), because it would then reboot. If members are incompatible, the failed start()
 * of the joining members is enough to abort the recovery.
 */
static void lockspace_fail_pending_join_locked(struct lockspace *ls, int error)
{
	if (!ls->join_reported)
		lockspace_fail_start_locked(ls, error);
}

static int lockspace_send_msg_locked(struct lockspace *ls, enum ls_message_type type)
{
	struct ls_message_header header;
	int err;

	ls_message_set_header(&header, type);
	while ((err = vcs_listener_send(&ls->listener, cookie_to_recovery_id(ls->change.cookie),
					&header, sizeof(header))) == -ENOMEM)
		memalloc_retry_wait(GFP_NOIO);
	return err;
}

/*
 * Send the POSIX lock snapshot and LS_MSG_READY. If sending fails with -EAGAIN, this function is
 * called again when one of the local node's messages is delivered.
 */
static void lockspace_send_recovery_msgs_locked(struct lockspace *ls)
{
	if (ls->state != LS_SENDING || ls->leaving)
		return;
	if (plocks_send_snapshot(&ls->plocks, cookie_to_recovery_id(ls->change.cookie)) ||
	    lockspace_send_msg_locked(ls, LS_MSG_READY))
		return;
	ls->state = LS_WAIT_READY;
	WRITE_ONCE(ls->may_be_queried, true);
}

static void copy_to_dlm_member(struct dlm_manager_member *to, const struct vcs_group_member *from)
{
	to->nodeid = from->nodeid;
	to->instance = from->joined_seq;
}

static void lockspace_save_membership_locked(struct lockspace *ls, const struct vcs_change *change)
{
	u32 i;

	ls->change = (struct dlm_manager_change) {
		.cookie = change->id.seq,
		.members = ls->members,
		.nr_members = change->nr_members,
		.left = ls->left,
		/*
		 * Members that left cleanly but do not fit into ls->left are treated by the DLM as
		 * failed. That is harmless: their journals are merely checked.
		 */
		.nr_left = min_t(u32, change->nr_left, ARRAY_SIZE(ls->left)),
	};
	for (i = 0; i < ls->change.nr_members; i++) {
		copy_to_dlm_member(&ls->members[i], &change->members[i]);
		ls->incarnations[i] = change->members[i].incarnation;
	}
	for (i = 0; i < ls->change.nr_left; i++)
		copy_to_dlm_member(&ls->left[i], &change->left[i]);
	ls->local_incarnation = change->local->incarnation;
	ls->nr_ready = 0;
}

/*
 * Tell all joining members to fail their join, because the local DLM cannot use the address of a
 * joining member. That member might not detect the problem itself, because it may know this node by
 * a different address than the local DLM uses.
 */
static void lockspace_refuse_new_members_locked(struct lockspace *ls)
{
	int err = lockspace_send_msg_locked(ls, LS_MSG_REFUSE);

	if (err)
		lockspace_fail_start_locked(ls, err);
}

static void lockspace_begin_recovery_locked(struct lockspace *ls, const struct vcs_change *change)
{
	int err = 0;
	u32 i;

	for (i = 0; i < change->nr_members && !err; i++)
		if (&change->members[i] != change->local)
			err = nodes_register_with_dlm(&change->members[i]);
	if (err == -EAFNOSUPPORT)
		lockspace_refuse_new_members_locked(ls);
	else if (err)
		lockspace_fail_start_locked(ls, err);
	if (err)
		return;
	plocks_begin_recovery(&ls->plocks, change);
	ls->state = LS_SENDING;
	lockspace_send_recovery_msgs_locked(ls);
}

static void lockspace_on_start(struct vcs_listener *listener, const struct vcs_change *change)
{
	struct lockspace *ls = to_lockspace(listener);
	const struct vcs_view *view;

	mutex_lock(&lockspaces_lock);
	view = vcs_view_get(listener);
	stop_and_remove_departed_locked(view);

	mutex_lock(&ls->lock);
	lockspace_wake_leave_waiter_locked(ls);
	lockspace_save_membership_locked(ls, change);
	/*
	 * If a member has left the cluster meanwhile, skip this recovery: the core is about to call
	 * stop().
	 */
	if (!ls->leaving && members_are_in_view_locked(ls, view))
		lockspace_begin_recovery_locked(ls, change);
	mutex_unlock(&ls->lock);

	vcs_view_put(view);
	mutex_unlock(&lockspaces_lock);
}

static void lockspace_recv_ready_msg_locked(struct lockspace *ls)
{
	int err;

	if (++ls->nr_ready != ls->change.nr_members || ls->state != LS_WAIT_READY)
		return;
	while ((err = dlm_manager_start(ls->dlm, &ls->change)) == -ENOMEM)
		memalloc_retry_wait(GFP_NOIO);
	if (err)
		lockspace_fail_start_locked(ls, err);
	else
		ls->state = LS_RECOVERING;
}

static void lockspace_on_message(struct vcs_listener *listener, u32 nodeid, const void *data,
				 size_t len)
{
	struct lockspace *ls = to_lockspace(listener);
	int type = plocks_receive_msg(&ls->plocks, nodeid, data, len);

	if (type >= LS_MSG_LOCK)
		return;

	mutex_lock(&ls->lock);
	if (type < 0) {
		pr_err_ratelimited("%s: invalid message from node %u: run the same version of vcs_dlm on all nodes\n",
				   ls->name, nodeid);
		lockspace_fail_pending_join_locked(ls, type);
	} else if (type == LS_MSG_REFUSE) {
		lockspace_fail_pending_join_locked(ls, -EAFNOSUPPORT);
	} else if (type == LS_MSG_READY) {
		lockspace_recv_ready_msg_locked(ls);
	}
	if (nodeid == ls->local_nodeid)
		lockspace_send_recovery_msgs_locked(ls);
	mutex_unlock(&ls->lock);
}

void lockspace_on_recovered(void *data, u64 cookie, int error)
{
	struct lockspace *ls = data;

	if (error)
		pr_err("%s: recovery failed with error %d\n", ls->name, error);
	/*
	 * If this node has already joined, -EPROTO means that a new member has incompatible
	 * settings. Do not fail the start: the new member gets the same error and withdraws.
	 */
	if (error == -EPROTO && READ_ONCE(ls->join_reported))
		return;
	vcs_listener_done(&ls->listener, cookie_to_recovery_id(cookie), error);
}

/*
 * A successful join is reported to the DLM only here, once the recovery has finished. A listener
 * that fails its first start is removed without being fenced, so the filesystem must not hold any
 * lock before this point (internals/kernel-dlm.rst, K2).
 */
static void lockspace_on_finish(struct vcs_listener *listener)
{
	struct lockspace *ls = to_lockspace(listener);

	plocks_finish_recovery(&ls->plocks);
	mutex_lock(&ls->lock);
	if (ls->state == LS_RECOVERING)
		ls->state = LS_RUNNING;
	lockspace_wake_leave_waiter_locked(ls);
	lockspace_report_join_result_locked(ls, 0);
	mutex_unlock(&ls->lock);
}

static void lockspace_on_stop(struct vcs_listener *listener)
{
	struct lockspace *ls = to_lockspace(listener);

	mutex_lock(&ls->lock);
	lockspace_stop_locked(ls);
	mutex_unlock(&ls->lock);
	plocks_suspend(&ls->plocks);
	vcs_listener_stopped(listener);
}

static void log_failed_join(const struct lockspace *ls, int error)
{
	if (error == -EINVAL)
		pr_err("%s: cannot join the lockspace: other nodes use vcs-dlmd for it, or a node is running fsck.gfs2 or the like; wait for that, and use either vcs-dlmd or vcs_dlm on all nodes\n",
		       ls->name);
	else if (error == -EAFNOSUPPORT)
		pr_err("%s: cannot join the lockspace: the members' addresses are not all IPv4 or all IPv6; correct the nodelist\n",
		       ls->name);
	else if (error == -EPERM)
		pr_err("%s: cannot join the lockspace: this node must be able to reboot itself; join the cluster without on_eviction=stop\n",
		       ls->name);
	else if (error == -EACCES)
		pr_err("%s: cannot join the lockspace: the cluster was joined with the join= module parameter, which skips the nodelist checks; rejoin with vcsctl\n",
		       ls->name);
	else
		pr_err("%s: cannot join the lockspace: error %d; see \"vcsctl log\"\n", ls->name,
		       error);
}

/*
 * Stop the lockspace after its listener has left the group. An eviction needs no special handling:
 * the listener has self_fence set, because GFS2 cannot be made to stop writing, so the core reboots
 * the node.
 */
static void lockspace_on_ended(struct vcs_listener *listener, int error)
{
	struct lockspace *ls = to_lockspace(listener);

	plocks_shutdown(&ls->plocks);
	mutex_lock(&ls->lock);
	lockspace_stop_locked(ls);
	lockspace_wake_leave_waiter_locked(ls);
	if (!ls->join_reported && !ls->leaving)
		log_failed_join(ls, error);
	/* Avoid -EINVAL, which mount(8) would report as a bad superblock. */
	lockspace_report_join_result_locked(ls, error == -EINVAL ? -EPROTO : error);
	mutex_unlock(&ls->lock);
	complete(&ls->ended);
}

static const struct vcs_listener_ops lockspace_listener_ops = {
	.stop = lockspace_on_stop,
	.start = lockspace_on_start,
	.finish = lockspace_on_finish,
	.message = lockspace_on_message,
	.ended = lockspace_on_ended,
};

/* Operations on behalf of the lockspace's user, normally GFS2 */

/*
 * Request fencing of this node after a GFS2 withdrawal. GFS2 does not wait for its outstanding
 * writes when it withdraws, so only a fence makes it safe to give its locks to other nodes.
 */
static void lockspace_request_self_eviction_locked(struct lockspace *ls)
{
	pr_err("%s: GFS2 has withdrawn after an error; this node will reboot\n", ls->name);
	vcs_fence_node(&ls->listener, ls->local_nodeid, ls->local_incarnation,
		       "a filesystem has withdrawn");
}

void lockspace_on_fs_state_change(void *data, enum dlm_user_state state)
{
	const char *cause = state == DLM_USER_RECOVERING ? "journals" : "";
	struct lockspace *ls = data;

	mutex_lock(&ls->lock);
	if (!ls->leaving) {
		vcs_listener_set_waiting_for(&ls->listener, cause);
		if (state == DLM_USER_FAILING)
			lockspace_request_self_eviction_locked(ls);
	}
	mutex_unlock(&ls->lock);
}

int lockspace_posix_lock(void *data, u64 number, struct file *file, int cmd, struct file_lock *fl)
{
	struct lockspace *ls = data;

	return plocks_fcntl(&ls->plocks, number, file, cmd, fl);
}

void lockspace_leave(void *data, bool failed)
{
	struct lockspace *ls = data;

	mutex_lock(&ls->lock);
	ls->leaving = true;
	if (failed)
		lockspace_request_self_eviction_locked(ls);
	mutex_unlock(&ls->lock);
	/*
	 * Wait for the eviction, which is asynchronous. Leaving the group earlier would release
	 * this node's locks before it is fenced.
	 */
	if (failed)
		wait_for_completion(&ls->ended);
	plocks_shutdown(&ls->plocks);

	/*
	 * In Linux 6.1, a status query from a recovering member aborts the shutdown of the DLM's
	 * connections, and the shutdown then takes three minutes. So wait for the DLM's recovery to
	 * end before leaving.
	 *
	 * The wait does not delay the recovery: the listener's callbacks keep running, and the next
	 * start() or finish() ends the wait. The DLM holds a mutex during this call, but that mutex
	 * only blocks the joining and leaving of other lockspaces.
	 */
	wait_event_timeout(ls->queries_ended, !READ_ONCE(ls->may_be_queried), LEAVE_TIMEOUT);

	mutex_lock(&lockspaces_lock);
	mutex_lock(&ls->lock);
	lockspace_stop_locked(ls);
	mutex_unlock(&ls->lock);
	list_del(&ls->node);
	mutex_unlock(&lockspaces_lock);

	vcs_unregister_listener(&ls->listener);
}

void lockspace_release(void *data)
{
	struct lockspace *ls = data;

	plocks_destroy(&ls->plocks);
	mutex_destroy(&ls->lock);
	kvfree(ls);
}

static int lockspace_register_listener(struct lockspace *ls, const char *cluster)
{
	char group[sizeof(GROUP_PREFIX) + DLM_LOCKSPACE_LEN];
	const struct vcs_view *view;
	int err;

	snprintf(group, sizeof(group), GROUP_PREFIX "%s", ls->name);
	/*
	 * Leave storage_fence_ok unset, so that a failed member must be powered off. Storage
	 * fencing protects only the configured disks, and the filesystem may be on another disk
	 * (internals/kernel-dlm.rst, K3).
	 */
	ls->listener = (struct vcs_listener) {
		.net = &init_net,
		.cluster = cluster,
		.name = group,
		.level = GROUP_LEVEL,
		.self_fence = true,
		.owner = THIS_MODULE,
		.ops = &lockspace_listener_ops,
	};
	err = vcs_register_listener(&ls->listener);
	if (err == -EINVAL)
		pr_err("%s: invalid lockspace name: use only letters, digits and \"._-\"\n",
		       ls->name);
	if (err)
		return err;

	/*
	 * If there is no view, this node is not a cluster member. Fail the mount, which would
	 * otherwise hang until this node rejoins.
	 */
	view = vcs_view_get(&ls->listener);
	vcs_view_put(view);
	if (view)
		return 0;
	pr_err("%s: cannot join the lockspace: this node is leaving cluster %s; rejoin the cluster first\n",
	       ls->name, cluster);
	return -ENOTCONN;
}

int lockspace_join(dlm_lockspace_t *dlm, const char *name, const char *cluster, u32 local_nodeid,
		   void **data)
{
	struct lockspace *ls = kvzalloc(sizeof(*ls), GFP_KERNEL);
	int err;

	if (!ls)
		return -ENOMEM;
	ls->dlm = dlm;
	ls->local_nodeid = local_nodeid;
	strscpy(ls->name, name, sizeof(ls->name));
	plocks_init(&ls->plocks, &ls->listener, local_nodeid);
	init_completion(&ls->ended);
	init_waitqueue_head(&ls->queries_ended);
	mutex_init(&ls->lock);
	*data = ls;

	mutex_lock(&lockspaces_lock);
	list_add(&ls->node, &lockspaces);
	mutex_unlock(&lockspaces_lock);

	err = lockspace_register_listener(ls, cluster);
	if (err) {
		lockspace_leave(ls, false);
		lockspace_release(ls);
	}
	return err;
}
