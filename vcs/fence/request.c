// SPDX-License-Identifier: GPL-2.0-only
/*
 * Fence requests from local consumers and administrators: fencing a member, and confirming a fence
 * manually.
 *
 * A view change may drop a message. Each request therefore stays queued and is resent in every view
 * until the request has taken effect in the fence list or has become obsolete.
 *
 * Locking: cluster.lock.
 */
#include "core/subsys.h"
#include "msg/codec.h"
#include "msg/msg.h"
#include "prequorum.h"
#include "request.h"

static struct vcs_queued_request *fence_request_find(struct vcs_fencing *fencing,
						     enum vcs_msg_type type,
						     u32 nodeid, u64 incarnation)
{
	struct vcs_queued_request *req;

	for (req = fencing->requests; req < fencing->requests + VCS_FENCE_REQUESTS_MAX; req++)
		if (req->used && req->type == type &&
		    req->nodeid == nodeid && req->incarnation == incarnation)
			return req;
	return NULL;
}

static int fence_request_enqueue(struct vcs_fencing *fencing, enum vcs_msg_type type, u32 nodeid,
				 u64 incarnation, const char *reason)
{
	struct vcs_queued_request *req;

	if (fence_request_find(fencing, type, nodeid, incarnation))
		return 0;
	for (req = fencing->requests; req < fencing->requests + VCS_FENCE_REQUESTS_MAX; req++)
		if (!req->used)
			break;
	if (req == fencing->requests + VCS_FENCE_REQUESTS_MAX)
		return -EAGAIN;
	memset(req, 0, sizeof(*req));
	req->used = true;
	req->type = type;
	req->nodeid = nodeid;
	req->incarnation = incarnation;
	strscpy(req->reason, reason, sizeof(req->reason));
	vcs_subsys_notify_change_locked(fencing->cluster);
	return 0;
}

static bool incarnation_is_member(struct vcs_cluster *cluster, u32 nodeid, u64 incarnation)
{
	const struct vcs_view *view = vcs_current_view_locked(cluster);
	const struct vcs_member *m;

	m = view ? vcs_view_member(view, nodeid) : NULL;
	return m && m->incarnation == incarnation;
}

/*
 * True if the incarnation departed without a clean leave, and so may still be doing I/O. Only
 * recent departures (cluster->departed) of nodes that have not rejoined are considered.
 */
static bool incarnation_has_failed(struct vcs_cluster *cluster, u32 nodeid, u64 incarnation)
{
	u32 i, nr = min(cluster->nr_departed, VCS_DEPARTED_MAX);

	if (vcs_view_member(vcs_current_view_locked(cluster), nodeid))
		return false;
	for (i = 0; i < nr; i++)
		if (cluster->departed[i].nodeid == nodeid &&
		    cluster->departed[i].incarnation == incarnation)
			return cluster->departed[i].reason != VCS_LEAVE_CLEAN;
	return false;
}

static bool request_is_done_or_obsolete(struct vcs_fencing *fencing,
					const struct vcs_queued_request *req)
{
	struct vcs_fence_entry *entry;

	entry = vcs_fence_list_find(&fencing->list, req->nodeid, req->incarnation);
	if (req->type != VCS_MSG_FENCE_REQUEST)
		return !entry || vcs_fence_entry_is_complete(entry, false);
	if (entry)
		return !vcs_fence_entry_is_storage_only(entry);
	return !(incarnation_is_member(fencing->cluster, req->nodeid, req->incarnation) ||
		 incarnation_has_failed(fencing->cluster, req->nodeid, req->incarnation));
}

/*
 * Send @req unless it has already been sent in the current view. A queued FENCE_RESULT always
 * reports an expired lease, so the result and method fields of the message are constants. The other
 * message types ignore those two fields.
 */
static void fence_request_send_locked(struct vcs_fencing *fencing, struct vcs_queued_request *req)
{
	struct vcs_msg msg = {
		.type = req->type,
		.result = VCS_FENCE_SUCCESS,
		.method = "lease",
		.nodeid = req->nodeid,
		.incarnation = req->incarnation,
		.failed = incarnation_has_failed(fencing->cluster, req->nodeid,
						 req->incarnation),
	};
	u64 generation = vcs_view_generation_locked(fencing->cluster);

	if (req->sent_generation == generation)
		return;
	strscpy(msg.reason, req->reason, sizeof(msg.reason));
	if (!vcs_outbox_queue_locked(fencing->cluster, &msg))
		req->sent_generation = generation;
}

/* Log a message if @req is a manual confirmation that had no effect. */
static void log_redundant_manual_confirm_locked(struct vcs_fencing *fencing,
						const struct vcs_queued_request *req)
{
	struct vcs_fence_entry *entry;

	entry = vcs_fence_list_find(&fencing->list, req->nodeid, req->incarnation);
	if (req->type != VCS_MSG_FENCE_CONFIRM ||
	    (entry && !strcmp(entry->method, "confirmed")))
		return;
	vcs_log(fencing->cluster, VCS_LOG_FENCE_RESULT, req->nodeid,
		req->incarnation,
		"manual confirmation was no longer needed: %s%s",
		entry ? "the node was already fenced by method " : "",
		entry ? entry->method : "no fence was pending");
}

void vcs_fence_send_requests_locked(struct vcs_fencing *fencing)
{
	struct vcs_queued_request *req;

	for (req = fencing->requests; req < fencing->requests + VCS_FENCE_REQUESTS_MAX; req++) {
		if (!req->used)
			continue;
		if (request_is_done_or_obsolete(fencing, req)) {
			log_redundant_manual_confirm_locked(fencing, req);
			req->used = false;
		} else {
			fence_request_send_locked(fencing, req);
		}
	}
}

static bool fence_request_is_queued_locked(struct vcs_fencing *fencing, u32 nodeid,
					   u64 incarnation)
{
	struct vcs_queued_request *req;

	req = fence_request_find(fencing, VCS_MSG_FENCE_REQUEST, nodeid, incarnation);
	return req && !request_is_done_or_obsolete(fencing, req);
}

static int check_can_request_fence_locked(struct vcs_cluster *cluster)
{
	if (cluster->provider_calls_closed || cluster->fences->stopped ||
	    cluster->state == VCS_CLUSTER_LEAVING ||
	    cluster->state == VCS_CLUSTER_LEFT)
		return -ESHUTDOWN;
	if (!vcs_current_view_locked(cluster) ||
	    (cluster->state != VCS_CLUSTER_MEMBER &&
	     cluster->state != VCS_CLUSTER_SUSPENDED))
		return -ENOTCONN;
	return vcs_supports_agreed_msgs(cluster) ? 0 : -EOPNOTSUPP;
}

int vcs_request_fence_locked(struct vcs_cluster *cluster, u32 nodeid, u64 incarnation,
			     const char *reason)
{
	struct vcs_fencing *fencing = cluster->fences;
	const struct vcs_fence_entry *entry;
	int err;

	lockdep_assert_held(&cluster->lock);
	err = check_can_request_fence_locked(cluster);
	if (err)
		return err;
	if (!nodeid || nodeid == cluster->local_nodeid)
		return -EINVAL;
	entry = vcs_fence_list_find(&fencing->list, nodeid, incarnation);
	if (entry && !vcs_fence_entry_is_storage_only(entry))
		return 0;
	if (!entry && !incarnation_is_member(cluster, nodeid, incarnation))
		return -ENOENT;
	return fence_request_enqueue(fencing, VCS_MSG_FENCE_REQUEST, nodeid, incarnation,
				     reason ?: "no reason given");
}

int vcs_ensure_fenced_locked(struct vcs_cluster *cluster, u32 nodeid, u64 incarnation,
			     bool storage_ok, const char *reason)
{
	const struct vcs_fence_entry *entry;
	int err;

	if (nodeid == cluster->local_nodeid)
		return -EINVAL;
	/* An entry for incarnation 0 says nothing about the incarnations that joined after it. */
	if (!nodeid || !incarnation)
		return -ESTALE;
	entry = vcs_fence_list_find(&cluster->fences->list, nodeid, incarnation);
	if (entry && vcs_fence_entry_is_complete(entry, storage_ok))
		return 0;
	err = vcs_request_fence_locked(cluster, nodeid, incarnation, reason);
	if (err == -ENOENT && !incarnation_has_failed(cluster, nodeid, incarnation))
		return -ESTALE;
	if (err == -ENOENT)
		err = fence_request_enqueue(cluster->fences, VCS_MSG_FENCE_REQUEST, nodeid,
					    incarnation, reason ?: "no reason given");
	return err ?: -EINPROGRESS;
}

int vcs_request_member_fence_locked(struct vcs_cluster *cluster, u32 nodeid,
				    const u64 *incarnation, const char *reason)
{
	const struct vcs_view *view = vcs_current_view_locked(cluster);
	const struct vcs_member *m;

	if (!view)
		return -ENOTCONN;
	m = vcs_view_member(view, nodeid);
	if (!m)
		return -ENOENT;
	if (incarnation && *incarnation != m->incarnation)
		return -ESTALE;
	return vcs_request_fence_locked(cluster, nodeid, m->incarnation, reason);
}

/* True if quorum would remain without @nodeid and the members that are about to be fenced. */
bool vcs_is_quorate_without_node_locked(struct vcs_cluster *cluster, u32 nodeid)
{
	const struct vcs_view *view = vcs_current_view_locked(cluster);
	struct vcs_fencing *fencing = cluster->fences;
	const struct vcs_member *m;
	bool has_tie_breaker = false;
	u32 votes = 0;

	vcs_view_for_each(m, view) {
		if (m->nodeid == nodeid ||
		    vcs_fence_list_find(&fencing->list, m->nodeid, m->incarnation) ||
		    fence_request_is_queued_locked(fencing, m->nodeid, m->incarnation))
			continue;
		votes += m->votes;
		has_tie_breaker |= m->nodeid == view->tie_breaker;
	}
	return votes >= view->quorum || (has_tie_breaker && 2ULL * votes == view->expected_votes);
}

u64 vcs_fence_report_if_lease_expired_locked(struct vcs_fencing *fencing,
					     const struct vcs_fence_entry *entry)
{
	u64 now = vcs_fence_now_ms();

	if (!entry->local.lease_end_ms || vcs_fence_entry_is_complete(entry, false))
		return 0;
	if (now < entry->local.lease_end_ms)
		return entry->local.lease_end_ms - now;
	fence_request_enqueue(fencing, VCS_MSG_FENCE_RESULT, entry->nodeid, entry->incarnation,
			      "lease expired");
	return 0;
}

static int queue_manual_confirm_locked(struct vcs_fencing *fencing, u32 nodeid,
				       u64 incarnation)
{
	struct vcs_cluster *cluster = fencing->cluster;
	bool duplicate = fence_request_find(fencing, VCS_MSG_FENCE_CONFIRM, nodeid, incarnation);
	int err = fence_request_enqueue(fencing, VCS_MSG_FENCE_CONFIRM, nodeid, incarnation, "");

	if (!err && !duplicate)
		vcs_log(cluster, VCS_LOG_FENCE_REQUEST, nodeid, incarnation,
			"fence confirmed by a local administrator; takes effect %s",
			cluster->quorate ? "when delivered to all members" :
					   "when the cluster is quorate");
	return err;
}

/* Tell the provider that @nodeid is powered off, so that the cluster can form without it. */
static int confirm_powered_off_while_joining_locked(struct vcs_cluster *cluster, u32 nodeid)
{
	const struct vcs_provider *provider = cluster->provider;
	int err;

	if (!cluster->provider_joined || !provider->ops->confirm_off)
		return -EOPNOTSUPP;
	err = provider->ops->confirm_off(cluster, nodeid);
	if (err)
		return err;
	vcs_log(cluster, VCS_LOG_FENCE_REQUEST, nodeid, 0,
		"confirmed as powered off by a local administrator; the cluster may form without the node");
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
	if (cluster->provider_calls_closed || fencing->stopped)
		return -ENOTCONN;
	if (cluster->state == VCS_CLUSTER_JOINING)
		return confirm_powered_off_while_joining_locked(cluster, nodeid);
	nr = vcs_prequorum_manual_confirm_locked(fencing, nodeid, incarnation, &pending);
	entry = vcs_fence_list_find_last_pending(&fencing->list, nodeid);
	if (entry)
		pending = true;
	if (entry && incarnation)
		entry = vcs_fence_list_find(&fencing->list, nodeid, *incarnation);
	if (entry && !vcs_fence_entry_is_complete(entry, false))
		return queue_manual_confirm_locked(fencing, nodeid, entry->incarnation);
	if (nr)
		return 0;
	return pending ? -ESTALE : -ENOENT;
}
