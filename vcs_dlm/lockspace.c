// SPDX-License-Identifier: GPL-2.0-only
/*
 * Each DLM lockspace registers a VCS listener, and each recovery of the listener's group drives a
 * recovery of the DLM.
 *
 * stop() stops the lockspace. start() sends the image locks that new members need, and then starts
 * the lockspace. When the DLM has recovered, the listener calls vcs_listener_done(). Operations
 * that fail with -ENOMEM are retried, because an existing member reboots if its start() fails.
 *
 * Lock order: lockspace.lock, plocks.lock. dlm_manager_stop() is called with lockspace.lock held,
 * and waits for lockspace_on_recovered(), which must therefore not take it.
 */
#define pr_fmt(fmt) KBUILD_MODNAME ": " fmt

#include <linux/completion.h>
#include <linux/jhash.h>
#include <linux/module.h>
#include <linux/sched/mm.h>
#include <linux/slab.h>
#include <net/net_namespace.h>

#include "admit.h"
#include "configfs.h"
#include "lockspace.h"
#include "nodes.h"
#include "plock.h"
#include "transport.h"

/* A program that needs a filesystem alone joins its group at another level (safety.rst, D6). */
#define GROUP_PREFIX	"dlm:"
#define GROUP_LEVEL	VCS_LEVEL_FS

/* Exceeds the usual difference between the times at which the members' DLMs have recovered. */
#define REPLAY_LEAD_MS	20
/* A joining node gives up if a member has been out of reach for this long. */
#define JOIN_STALL_MS	10000

/* A recovery passes through these states in order. stop() resets the state to LS_STOPPED. */
enum lockspace_state {
	LS_STOPPED,
	LS_SENDING,		/* sending the snapshot of image locks */
	LS_STARTED,		/* the DLM is recovering or running */
};

struct lockspace {
	struct vcs_listener listener;
	dlm_lockspace_t *dlm;
	char name[DLM_LOCKSPACE_LEN + 1];
	u32 local_nodeid;
	struct plocks plocks;
	struct configfs_space configfs;
	struct completion joined;		/* the first finish(), or ended() */
	int end_error;				/* from ended() */

	struct mutex lock;			/* protects all fields below */
	enum lockspace_state state;
	bool leaving;
	/* From the last start(): */
	struct dlm_manager_change change;
	struct dlm_manager_member members[VCS_GROUP_MEMBERS_MAX];
	struct dlm_manager_member left[VCS_GROUP_MEMBERS_MAX];
};

static atomic_t nr_lockspaces;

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
	if (ls->state == LS_STARTED)
		dlm_manager_stop(ls->dlm);
	ls->state = LS_STOPPED;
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

/*
 * GFS2 on every survivor tries to lock a failed node's journal once the DLM has recovered, and the
 * member with the lowest ID would always be the first. Give each lockspace another member the lead,
 * so that they share the work. This affects only speed: every survivor still tries.
 */
static unsigned int replay_delay_ms(const struct lockspace *ls, const struct vcs_change *change)
{
	u32 leader = jhash(ls->name, strlen(ls->name), 0) % change->nr_members;

	return change->nr_failed && atomic_read(&nr_lockspaces) > 1 &&
	       &change->members[leader] != change->local ? REPLAY_LEAD_MS : 0;
}

static void copy_members(struct dlm_manager_member *to, const struct vcs_group_member *from, u32 nr)
{
	u32 i;

	for (i = 0; i < nr; i++)
		to[i] = (struct dlm_manager_member){ from[i].nodeid, from[i].joined_seq };
}

/* If the snapshot cannot be sent yet, this is called again when a local message is delivered. */
static void lockspace_continue_start_locked(struct lockspace *ls)
{
	int err;

	if (ls->state != LS_SENDING ||
	    plocks_send_snapshot(&ls->plocks, cookie_to_recovery_id(ls->change.cookie)))
		return;
	while ((err = dlm_manager_start(ls->dlm, &ls->change)) == -ENOMEM)
		memalloc_retry_wait(GFP_NOIO);
	ls->state = err ? LS_STOPPED : LS_STARTED;
	if (err)
		lockspace_on_recovered(ls, ls->change.cookie, err);
}

static void lockspace_on_start(struct vcs_listener *listener, const struct vcs_change *change)
{
	struct lockspace *ls = to_lockspace(listener);

	configfs_space_update(&ls->configfs, change);
	mutex_lock(&ls->lock);
	ls->change = (struct dlm_manager_change) {
		.cookie = change->id.seq,
		.members = ls->members,
		.nr_members = change->nr_members,
		.left = ls->left,
		/* The DLM treats those that do not fit as failed. Their journals are checked. */
		.nr_left = min_t(u32, change->nr_left, ARRAY_SIZE(ls->left)),
		.done_delay_ms = replay_delay_ms(ls, change),
	};
	copy_members(ls->members, change->members, ls->change.nr_members);
	copy_members(ls->left, change->left, ls->change.nr_left);
	if (!ls->leaving) {
		plocks_begin_recovery(&ls->plocks, change);
		ls->state = LS_SENDING;
		lockspace_continue_start_locked(ls);
	}
	mutex_unlock(&ls->lock);
}

static void lockspace_on_message(struct vcs_listener *listener, u32 nodeid, const void *data,
				 size_t len)
{
	struct lockspace *ls = to_lockspace(listener);

	if (plocks_receive_group_msg(&ls->plocks, nodeid, data, len))
		pr_err_ratelimited("%s: invalid message from node %u\n", ls->name, nodeid);
	if (nodeid != ls->local_nodeid)
		return;
	mutex_lock(&ls->lock);
	lockspace_continue_start_locked(ls);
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
	if (error == -EPROTO && completion_done(&ls->joined))
		return;
	vcs_listener_done(&ls->listener, cookie_to_recovery_id(cookie), error);
}

/*
 * The join ends only here. A listener that fails its first start is removed without being fenced,
 * so the user of the lockspace must not hold any lock before this point (safety.rst, K2).
 */
static void lockspace_on_finish(struct vcs_listener *listener)
{
	struct lockspace *ls = to_lockspace(listener);

	plocks_finish_recovery(&ls->plocks);
	complete_all(&ls->joined);
}

static void lockspace_on_cluster_changed(struct vcs_listener *listener, bool quorate)
{
	plocks_set_quorate(&to_lockspace(listener)->plocks, quorate);
}

/* After an eviction the core reboots the node, because GFS2 cannot be made to stop writing. */
static void lockspace_on_ended(struct vcs_listener *listener, int error)
{
	struct lockspace *ls = to_lockspace(listener);

	plocks_shutdown(&ls->plocks);
	mutex_lock(&ls->lock);
	lockspace_stop_locked(ls);
	mutex_unlock(&ls->lock);
	WRITE_ONCE(ls->end_error, error ?: -ECONNABORTED);
	complete_all(&ls->joined);
}

static const struct vcs_listener_ops lockspace_listener_ops = {
	.stop = lockspace_on_stop,
	.start = lockspace_on_start,
	.finish = lockspace_on_finish,
	.message = lockspace_on_message,
	.cluster_changed = lockspace_on_cluster_changed,
	.ended = lockspace_on_ended,
};

/* Operations on behalf of the lockspace's user, normally GFS2 */

void lockspace_on_user_recovering(void *data, bool recovering)
{
	struct lockspace *ls = data;

	mutex_lock(&ls->lock);
	if (!ls->leaving)
		vcs_listener_set_waiting_for(&ls->listener, recovering ? "journals" : "");
	mutex_unlock(&ls->lock);
}

int lockspace_check_disk(void *data, bool shared)
{
	struct lockspace *ls = data;

	return admit_run(shared ? "--record-disk" : "--check-disk", ls->listener.cluster, ls->name);
}

int lockspace_posix_lock(void *data, u64 number, struct file *file, int cmd, struct file_lock *fl)
{
	struct lockspace *ls = data;

	return plocks_fcntl(&ls->plocks, number, file, cmd, fl);
}

/* Return a member for which the DLM's recovery has been waiting too long, or 0. */
static u32 lockspace_find_stalled_member(struct lockspace *ls)
{
	u32 nodeid = 0, i;

	mutex_lock(&ls->lock);
	for (i = 0; i < ls->change.nr_members && ls->state == LS_STARTED; i++)
		if (transport_idle_ms(ls->members[i].nodeid) >= JOIN_STALL_MS)
			nodeid = ls->members[i].nodeid;
	mutex_unlock(&ls->lock);
	return nodeid;
}

/* The members are stopped meanwhile, and a failed mount is cheaper than a fenced node. */
static int lockspace_wait_until_joined(struct lockspace *ls)
{
	u32 nodeid;
	long ret;

	while (!(ret = wait_for_completion_killable_timeout(&ls->joined, HZ))) {
		nodeid = lockspace_find_stalled_member(ls);
		if (nodeid)
			return nodes_explain_unreachable(ls->name, nodeid);
	}
	if (ret < 0)
		return -EINTR;
	ret = READ_ONCE(ls->end_error);
	return ret ? nodes_explain_rejection(ls->name, ret) : configfs_space_wait(&ls->configfs);
}

int lockspace_join(dlm_lockspace_t *dlm, const char *name, const char *cluster, u32 local_nodeid,
		   void **data)
{
	char group[sizeof(GROUP_PREFIX) + DLM_LOCKSPACE_LEN];
	const struct vcs_view *view;
	struct lockspace *ls;
	int err;

	err = nodes_wait_until_connected(name);
	if (err)
		return err;
	ls = kvzalloc(sizeof(*ls), GFP_KERNEL);
	if (!ls)
		return -ENOMEM;
	ls->dlm = dlm;
	ls->local_nodeid = local_nodeid;
	strscpy(ls->name, name, sizeof(ls->name));
	plocks_init(&ls->plocks, &ls->listener, ls->name, local_nodeid);
	configfs_space_init(&ls->configfs, ls->name);
	init_completion(&ls->joined);
	mutex_init(&ls->lock);
	atomic_inc(&nr_lockspaces);
	*data = ls;

	snprintf(group, sizeof(group), GROUP_PREFIX "%s", name);
	/* The admission has checked that storage fencing covers the disk (safety.rst, K3). */
	ls->listener = (struct vcs_listener) {
		.net = &init_net,
		.cluster = cluster,
		.name = group,
		.level = GROUP_LEVEL,
		.version = VCS_DLM_PROTOCOL_VERSION,
		.storage_fence_ok = true,
		.self_fence = true,
		.owner = THIS_MODULE,
		.ops = &lockspace_listener_ops,
	};
	err = vcs_register_listener(&ls->listener);
	if (err == -EINVAL)
		pr_err("%s: invalid lockspace name: use only letters, digits and \"._-\"\n", name);
	if (err)
		return err;
	/* Without a view this node is leaving, and the listener would wait for its next join. */
	view = vcs_view_get(&ls->listener);
	vcs_view_put(view);
	err = view ? lockspace_wait_until_joined(ls) : nodes_explain_rejection(name, -ENOTCONN);
	return err ?: plocks_proc_create(&ls->plocks);
}

void lockspace_leave(void *data)
{
	struct lockspace *ls = data;

	plocks_proc_remove(&ls->plocks);
	plocks_shutdown(&ls->plocks);
	mutex_lock(&ls->lock);
	ls->leaving = true;
	lockspace_stop_locked(ls);
	mutex_unlock(&ls->lock);
	vcs_unregister_listener(&ls->listener);
}

void lockspace_release(void *data)
{
	struct lockspace *ls = data;

	atomic_dec(&nr_lockspaces);
	configfs_space_destroy(&ls->configfs);
	plocks_destroy(&ls->plocks);
	mutex_destroy(&ls->lock);
	kvfree(ls);
}
