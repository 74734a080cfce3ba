// SPDX-License-Identifier: GPL-2.0-only
/*
 * What consumers and administrators of this node ask about fences: fence a member,
 * vouch for a node, wait until an incarnation is settled.
 *
 * A record may be lost with its view. So each request is kept, and sent again in each
 * view, until the table shows that it arrived, or that nothing can come of it.
 *
 * Locking: cluster.lock.
 */
#include <linux/export.h>
#include <linux/sched/signal.h>

#include "core/subsys.h"
#include "core/workqueue.h"
#include "ask.h"
#include "removal.h"
#include "record/record.h"
#include "record/codec.h"
#include "record/sync.h"

static struct vcs_fence_ask *find_ask(struct vcs_fencing *fencing, enum vcs_record_kind kind,
				      u32 nodeid, u64 incarnation)
{
	struct vcs_fence_ask *ask;

	for (ask = fencing->asks; ask < fencing->asks + VCS_FENCE_ASKS; ask++)
		if (ask->used && ask->kind == kind &&
		    ask->nodeid == nodeid && ask->incarnation == incarnation)
			return ask;
	return NULL;
}

static int add_ask(struct vcs_fencing *fencing, enum vcs_record_kind kind, u32 nodeid,
		   u64 incarnation, const char *reason)
{
	struct vcs_fence_ask *ask;

	if (find_ask(fencing, kind, nodeid, incarnation))
		return 0;
	for (ask = fencing->asks; ask < fencing->asks + VCS_FENCE_ASKS; ask++)
		if (!ask->used)
			break;
	if (ask == fencing->asks + VCS_FENCE_ASKS)
		return -EAGAIN;
	memset(ask, 0, sizeof(*ask));
	ask->used = true;
	ask->kind = kind;
	ask->nodeid = nodeid;
	ask->incarnation = incarnation;
	strscpy(ask->reason, reason, sizeof(ask->reason));
	vcs_changed_locked(fencing->cluster);
	return 0;
}

static bool is_member(struct vcs_cluster *cluster, u32 nodeid, u64 incarnation)
{
	const struct vcs_view *view = vcs_view_locked(cluster);
	const struct vcs_member *m;

	m = view ? vcs_view_member(view, nodeid) : NULL;
	return m && m->incarnation == incarnation;
}

/* Is it gone, and not by a clean leave? Then it may still write. */
static bool has_failed(struct vcs_cluster *cluster, u32 nodeid, u64 incarnation)
{
	u32 i, nr = min(cluster->nr_departed, VCS_DEPARTED_MAX);

	if (vcs_view_member(vcs_view_locked(cluster), nodeid))
		return false;
	for (i = 0; i < nr; i++)
		if (cluster->departed[i].incarnation == incarnation)
			return cluster->departed[i].reason != VCS_LEAVE_CLEAN;
	return false;
}

/* Did it arrive, or can nothing come of it any more? */
static bool ask_over(struct vcs_fencing *fencing,
		     const struct vcs_fence_ask *ask)
{
	struct vcs_fence_entry *entry;

	entry = vcs_fence_table_find(&fencing->table, ask->nodeid,
				     ask->incarnation);
	if (ask->kind != VCS_RECORD_FENCE_REQUEST)
		return !entry || vcs_fence_entry_settled(entry, false);
	if (entry)
		return !vcs_fence_entry_cut_only(entry);
	return !(is_member(fencing->cluster, ask->nodeid, ask->incarnation) ||
		 has_failed(fencing->cluster, ask->nodeid, ask->incarnation));
}

static void send_ask_locked(struct vcs_fencing *fencing,
			    struct vcs_fence_ask *ask)
{
	struct vcs_record record = {
		.kind = ask->kind,
		.result = VCS_FENCE_SUCCESS,
		.method = "lease",
		.nodeid = ask->nodeid,
		.incarnation = ask->incarnation,
		.failed = has_failed(fencing->cluster, ask->nodeid,
				     ask->incarnation),
	};
	u64 generation = vcs_fence_generation_locked(fencing->cluster);

	if (ask->sent_generation == generation)
		return;
	strscpy(record.reason, ask->reason, sizeof(record.reason));
	if (!vcs_outbox_send_locked(fencing->cluster, &record))
		ask->sent_generation = generation;
}

/* A confirmation is given once: who gave it is told what became of it. */
static void log_needless_locked(struct vcs_fencing *fencing,
				const struct vcs_fence_ask *ask)
{
	struct vcs_fence_entry *entry;

	entry = vcs_fence_table_find(&fencing->table, ask->nodeid,
				     ask->incarnation);
	if (ask->kind != VCS_RECORD_FENCE_CONFIRM ||
	    (entry && !strcmp(entry->method, "confirmed")))
		return;
	vcs_log(fencing->cluster, VCS_LOG_FENCE_RESULT, ask->nodeid,
		ask->incarnation,
		"what an administrator confirmed was no longer needed: %s",
		entry ? entry->method : "nothing was pending");
}

void vcs_fence_asks_send_locked(struct vcs_fencing *fencing)
{
	struct vcs_fence_ask *ask;

	for (ask = fencing->asks; ask < fencing->asks + VCS_FENCE_ASKS; ask++) {
		if (!ask->used)
			continue;
		if (ask_over(fencing, ask)) {
			log_needless_locked(fencing, ask);
			ask->used = false;
		} else {
			send_ask_locked(fencing, ask);
		}
	}
}

static bool is_asked_locked(struct vcs_fencing *fencing, u32 nodeid,
			    u64 incarnation)
{
	struct vcs_fence_ask *ask;

	ask = find_ask(fencing, VCS_RECORD_FENCE_REQUEST, nodeid, incarnation);
	return ask && !ask_over(fencing, ask);
}

/* Is there a cluster to ask? */
static int reachable_locked(struct vcs_cluster *cluster)
{
	if (cluster->upcalls_closed || cluster->fences->stopped ||
	    cluster->state == VCS_CLUSTER_LEAVING ||
	    cluster->state == VCS_CLUSTER_LEFT)
		return -ESHUTDOWN;
	if (!vcs_view_locked(cluster) ||
	    (cluster->state != VCS_CLUSTER_MEMBER &&
	     cluster->state != VCS_CLUSTER_SUSPENDED))
		return -ENOTCONN;
	return vcs_has_agreed_msgs(cluster) ? 0 : -EOPNOTSUPP;
}

/* Submits a record, again with each view until it was delivered. */
static int request_locked(struct vcs_cluster *cluster, u32 nodeid,
			  u64 incarnation, const char *reason)
{
	struct vcs_fencing *fencing = cluster->fences;
	const struct vcs_fence_entry *entry;
	int err;

	lockdep_assert_held(&cluster->lock);
	err = reachable_locked(cluster);
	if (err)
		return err;
	if (!nodeid || nodeid == cluster->local_nodeid)
		return -EINVAL;
	entry = vcs_fence_table_find(&fencing->table, nodeid, incarnation);
	if (entry && !vcs_fence_entry_cut_only(entry))
		return 0;
	if (!entry && !is_member(cluster, nodeid, incarnation))
		return -ENOENT;
	return add_ask(fencing, VCS_RECORD_FENCE_REQUEST, nodeid, incarnation, reason ?: "asked");
}

int vcs_fence_member_locked(struct vcs_cluster *cluster, u32 nodeid,
			    const u64 *incarnation, const char *reason)
{
	const struct vcs_view *view = vcs_view_locked(cluster);
	const struct vcs_member *m;

	if (!view)
		return -ENOTCONN;
	m = vcs_view_member(view, nodeid);
	if (!m)
		return -ENOENT;
	if (incarnation && *incarnation != m->incarnation)
		return -ESTALE;
	return request_locked(cluster, nodeid, m->incarnation, reason);
}

/* Another one may be about to be fenced. */
bool vcs_fence_keeps_quorum_locked(struct vcs_cluster *cluster, u32 without)
{
	const struct vcs_view *view = vcs_view_locked(cluster);
	struct vcs_fencing *fencing = cluster->fences;
	const struct vcs_member *m;
	u32 votes = 0;

	vcs_view_for_each(m, view)
		if (m->nodeid != without &&
		    !vcs_fence_table_find(&fencing->table, m->nodeid, m->incarnation) &&
		    !is_asked_locked(fencing, m->nodeid, m->incarnation))
			votes += m->votes;
	return votes >= view->quorum;
}

u64 vcs_fence_lease_locked(struct vcs_fencing *fencing, const struct vcs_fence_entry *entry)
{
	u64 now = vcs_fence_now_ms();

	if (!entry->local.off_ms || vcs_fence_entry_settled(entry, false))
		return 0;
	if (now < entry->local.off_ms)
		return entry->local.off_ms - now;
	add_ask(fencing, VCS_RECORD_FENCE_RESULT, entry->nodeid, entry->incarnation,
		"its lease is over");
	return 0;
}

static int add_confirm_locked(struct vcs_fencing *fencing, u32 nodeid,
			      u64 incarnation)
{
	struct vcs_cluster *cluster = fencing->cluster;
	bool again = find_ask(fencing, VCS_RECORD_FENCE_CONFIRM, nodeid, incarnation);
	int err = add_ask(fencing, VCS_RECORD_FENCE_CONFIRM, nodeid, incarnation, "");

	if (!err && !again)
		vcs_log(cluster, VCS_LOG_FENCE_REQUEST, nodeid, incarnation,
			"confirmed by an administrator of this node, takes effect %s",
			cluster->quorate ? "once all members know" :
					   "with quorum");
	return err;
}

/* Nothing is pending before there is a cluster, but one may wait for that node. */
static int state_off_locked(struct vcs_cluster *cluster, u32 nodeid)
{
	const struct vcs_provider *provider = cluster->provider;
	int err;

	if (!cluster->provider_joined || !provider->ops->confirm_off)
		return -EOPNOTSUPP;
	err = provider->ops->confirm_off(cluster, nodeid);
	if (err)
		return err;
	vcs_log(cluster, VCS_LOG_FENCE_REQUEST, nodeid, 0,
		"off, as an administrator of this node states: a cluster may form without it");
	return 0;
}

int vcs_fence_confirm_locked(struct vcs_cluster *cluster, u32 nodeid,
			     const u64 *incarnation)
{
	struct vcs_fencing *fencing = cluster->fences;
	struct vcs_fence_entry *entry;
	bool pending = false;
	u32 nr;

	lockdep_assert_held(&cluster->lock);
	if (cluster->upcalls_closed || fencing->stopped)
		return -ENOTCONN;
	if (cluster->state == VCS_CLUSTER_JOINING)
		return state_off_locked(cluster, nodeid);
	nr = vcs_fence_removal_confirm_locked(fencing, nodeid, incarnation,
					      &pending);
	entry = vcs_fence_table_latest(&fencing->table, nodeid);
	if (entry)
		pending = true;
	if (entry && incarnation)
		entry = vcs_fence_table_find(&fencing->table, nodeid,
					     *incarnation);
	if (entry && !vcs_fence_entry_settled(entry, false))
		return add_confirm_locked(fencing, nodeid, entry->incarnation);
	if (nr)
		return 0;
	return pending ? -ESTALE : -ENOENT;
}

int vcs_fence_node(struct vcs_cluster *cluster, u32 nodeid, u64 incarnation,
		   const char *reason)
{
	int err;

	mutex_lock(&cluster->lock);
	err = request_locked(cluster, nodeid, incarnation, reason);
	mutex_unlock(&cluster->lock);
	return err;
}
EXPORT_SYMBOL_GPL(vcs_fence_node);

/* 0 settled, -EAGAIN wait on, or why waiting is over. */
static int wait_state_locked(struct vcs_cluster *cluster, u32 nodeid,
			     u64 incarnation)
{
	struct vcs_fencing *fencing = cluster->fences;
	int err;

	err = reachable_locked(cluster);
	if (err)
		return err;
	if (!vcs_sync_done_locked(cluster) ||
	    is_asked_locked(fencing, nodeid, incarnation) ||
	    !vcs_fence_settled_locked(cluster, nodeid, incarnation))
		return -EAGAIN;
	if (is_member(cluster, nodeid, incarnation) &&
	    !vcs_fence_table_find(&fencing->table, nodeid, incarnation))
		return -ENOENT;
	return 0;
}

int vcs_fence_wait(struct vcs_cluster *cluster, u32 nodeid, u64 incarnation)
{
	struct vcs_fencing *fencing = cluster->fences;
	u64 events;
	int err;

	if (vcs_in_listener_callback())
		return -EDEADLK;
	for (;;) {
		mutex_lock(&cluster->lock);
		err = wait_state_locked(cluster, nodeid, incarnation);
		events = fencing->events;
		mutex_unlock(&cluster->lock);
		if (err != -EAGAIN)
			return err;
		if (wait_event_killable(fencing->waiters,
					READ_ONCE(fencing->events) != events))
			return -EINTR;
	}
}
EXPORT_SYMBOL_GPL(vcs_fence_wait);

bool vcs_is_fenced(struct vcs_cluster *cluster, u32 nodeid, u64 incarnation)
{
	bool fenced;

	mutex_lock(&cluster->lock);
	fenced = !wait_state_locked(cluster, nodeid, incarnation);
	mutex_unlock(&cluster->lock);
	return fenced;
}
EXPORT_SYMBOL_GPL(vcs_is_fenced);
