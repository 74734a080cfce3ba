// SPDX-License-Identifier: GPL-2.0-only
/*
 * Pre-quorum fencing: fences that a provider needs before it can install the next view.
 *
 * In a two-node cluster, a successful fence substitutes for the other node's vote. Likewise, when
 * too few members remain to agree on a view, the provider cannot continue until the unreachable
 * members are fenced. A request for incarnation 0 applies to all incarnations of the node that
 * started before the request.
 *
 * These fences are local, so no fence actor is chosen and no agreed messages are sent. Each fence
 * method runs at most once per request. The provider receives the result and may repeat its
 * request. A request is valid only in the view in which it was made. A successful power fence is
 * remembered for that view, so that a member is not powered off twice. The next view reports the
 * fence to all members.
 *
 * The target must normally be powered off, because a storage-fenced node could still vote. The
 * exception is a two-node cluster, where the target can regain quorum only by fencing this node. In
 * that cluster, storage fencing is sufficient if the method guarantees that only one node wins the
 * fence race.
 *
 * If a suspect member becomes reachable again before the fence agent has powered it off, the fence
 * is cancelled. If the link fails again soon afterwards, the next fence is not cancelled, so that a
 * flapping link cannot postpone fencing forever.
 *
 * Locking: cluster.lock. The provider is called without the lock.
 */
#include <linux/export.h>
#include <linux/sched/mm.h>

#include "core/event.h"
#include "prequorum.h"

/* A pre-quorum fence expires unless the provider repeats its request within this time. */
#define PREQUORUM_EXPIRY_MS	30000ULL
/* The fence method name that is shown for a fence that an administrator has confirmed. */
#define CONFIRMED	"confirmed"

static u64 ms_until_prequorum_expiry(u64 since_ms)
{
	u64 age = vcs_fence_now_ms() - since_ms;

	return since_ms && age < PREQUORUM_EXPIRY_MS ? PREQUORUM_EXPIRY_MS - age : 0;
}

static const struct vcs_member *find_member(struct vcs_cluster *cluster, u32 nodeid)
{
	const struct vcs_view *view = vcs_current_view_locked(cluster);

	return view ? vcs_view_member(view, nodeid) : NULL;
}

static bool target_is_member(const struct vcs_prequorum *pq)
{
	const struct vcs_member *m = find_member(pq->job.cluster, pq->nodeid);

	return m && m->incarnation == pq->incarnation;
}

/*
 * True if the target and this node may be trying to fence each other. That is possible if the view
 * has two members and either one is quorate alone. A request for incarnation 0 is never treated as
 * such a race.
 */
static bool fence_race_is_possible(struct vcs_cluster *cluster, u64 incarnation)
{
	const struct vcs_view *view = vcs_current_view_locked(cluster);

	return incarnation && view->nr_members == 2 && 2 * view->quorum <= view->expected_votes;
}

static bool node_is_suspect(struct vcs_cluster *cluster, u32 nodeid)
{
	const struct vcs_member *m = find_member(cluster, nodeid);

	return m && test_bit(m - vcs_current_view_locked(cluster)->members, cluster->suspects);
}

static bool target_is_reachable_again(const struct vcs_prequorum *pq)
{
	return pq->cancel_if_alive &&
	       !node_is_suspect(pq->job.cluster, pq->nodeid);
}

/* True if the view has not changed since the pre-quorum fence @pq was requested. */
static bool prequorum_is_for_current_view(const struct vcs_prequorum *pq)
{
	return pq->generation ==
	       vcs_view_generation_locked(pq->job.cluster);
}

static bool prequorum_is_needed_locked(struct vcs_fence_job *job)
{
	struct vcs_prequorum *pq =
		container_of(job, struct vcs_prequorum, job);

	return !pq->fenced_by && prequorum_is_for_current_view(pq) &&
	       !target_is_reachable_again(pq);
}

/*
 * Return true if the job may start another fence method. Quorum is not required.
 *
 * In a fence race, allow only the first method if a disk is not responding to this node. The other
 * node may already have won the race by fencing this node from that disk, and a second method could
 * then power off the winner.
 */
static bool prequorum_may_begin_locked(struct vcs_fence_job *job)
{
	return !job->fence_race || !job->attempts ||
	       !job->cluster->fences->unfencing.disk_unresponsive;
}

static void prequorum_record_result_locked(struct vcs_fence_job *job)
{
	struct vcs_prequorum *pq =
		container_of(job, struct vcs_prequorum, job);
	struct vcs_cluster *cluster = job->cluster;

	if (target_is_reachable_again(pq))
		pq->cancelled_ms = vcs_fence_now_ms();
	pq->storage_only = job->storage_fence_suffices;
	pq->lease_ms = job->request.lease_ms;
	if (pq->fenced_by) {
		job->result = VCS_FENCE_SUCCESS;
		strscpy(job->method_name, pq->fenced_by, sizeof(job->method_name));
		strscpy(job->text, pq->fenced_by, sizeof(job->text));
	}
	pq->fenced_by = NULL;
	/* Discard the result after a view change: the target may have rejoined since. */
	pq->reply = prequorum_is_for_current_view(pq) ? job->result :
						    VCS_FENCE_UNKNOWN;
	if (pq->reply == VCS_FENCE_SUCCESS && !strcmp(job->method_name, CONFIRMED))
		vcs_log(cluster, VCS_LOG_FENCE_RESULT, job->nodeid, job->incarnation,
			"treated as powered off, as confirmed by an administrator");
	else
		vcs_log(cluster, VCS_LOG_FENCE_RESULT, job->nodeid, job->incarnation,
			"{node %u} %s: %s", cluster->local_nodeid,
			vcs_fence_result_text(pq->reply), job->text);
	vcs_post_fence_event(cluster, job->nodeid, job->incarnation,
			     pq->reply == VCS_FENCE_SUCCESS ?
			     VCS_FENCE_FENCED : VCS_FENCE_PENDING,
			     cluster->local_nodeid, job->text);
	vcs_schedule_sysfs_sync(cluster);
	if (pq->storage_only && prequorum_is_for_current_view(pq))
		pq->reply = VCS_FENCE_SUCCESS;
}

static void prequorum_notify_provider(struct vcs_fence_job *job)
{
	struct vcs_prequorum *pq =
		container_of(job, struct vcs_prequorum, job);
	struct vcs_cluster *cluster = job->cluster;
	const struct vcs_provider *provider;
	enum vcs_fence_result result;
	u64 cookie;
	bool reply_pending;

	mutex_lock(&cluster->lock);
	provider = cluster->provider;
	reply_pending = pq->reply_pending && !cluster->provider_calls_closed;
	pq->reply_pending = false;
	result = pq->reply;
	cookie = pq->cookie;
	mutex_unlock(&cluster->lock);
	if (reply_pending)
		provider->ops->fenced(cluster, cookie, result);
}

static const struct vcs_fence_job_ops prequorum_job_ops = {
	.wanted_locked = prequorum_is_needed_locked,
	.may_begin_locked = prequorum_may_begin_locked,
	.done_locked = prequorum_record_result_locked,
	.post_done = prequorum_notify_provider,
};

/*
 * True if the provider is waiting for this fence, or is expected to request it again. Another
 * request is expected if the last one was recent and unsuccessful, the view is unchanged, and the
 * target has not become reachable again.
 */
static bool prequorum_is_pending(const struct vcs_prequorum *pq)
{
	if (pq->reply_pending)
		return true;
	return pq->nodeid && pq->reply != VCS_FENCE_SUCCESS &&
	       prequorum_is_for_current_view(pq) && !target_is_reachable_again(pq) &&
	       ms_until_prequorum_expiry(pq->requested_ms);
}

struct vcs_prequorum *
vcs_prequorum_find_pending_locked(struct vcs_fencing *fencing, u32 nodeid, u64 incarnation)
{
	struct vcs_prequorum *pq;

	vcs_prequorum_for_each(pq, fencing)
		if (nodeid && pq->nodeid == nodeid &&
		    pq->incarnation == incarnation && prequorum_is_pending(pq))
			return pq;
	return NULL;
}

bool vcs_prequorum_is_running(struct vcs_fencing *fencing, u32 nodeid)
{
	struct vcs_prequorum *pq;

	vcs_prequorum_for_each(pq, fencing)
		if (pq->job.busy && pq->nodeid == nodeid)
			return true;
	return false;
}

const struct vcs_prequorum *vcs_prequorum_find_storage_fence(struct vcs_fencing *fencing,
							     u32 nodeid)
{
	struct vcs_prequorum *pq;

	vcs_prequorum_for_each(pq, fencing)
		if (pq->storage_only && pq->nodeid == nodeid)
			return pq;
	return NULL;
}

static const char *prequorum_reason_text(const struct vcs_prequorum *pq)
{
	return pq->incarnation ? "fence needed to remove the node from the cluster" :
				 "fence needed for the remaining members to continue";
}

void vcs_prequorum_get_info_locked(struct vcs_prequorum *pq, struct vcs_fence_info *info)
{
	struct vcs_fence_job *job = &pq->job;

	memset(info, 0, sizeof(*info));
	info->nodeid = pq->nodeid;
	info->incarnation = pq->incarnation;
	info->actor = job->cluster->local_nodeid;
	info->state = job->busy ? VCS_FENCE_CLAIMED : VCS_FENCE_PENDING;
	info->attempts = job->attempts;
	info->prequorum = true;
	info->since_ms = vcs_fence_now_ms() - pq->pending_since_ms;
	if (job->busy) {
		info->request = job->request.id;
		info->left_ms = vcs_fence_job_method_left_ms(job);
	}
	/*
	 * A saved manual confirmation takes effect only with the provider's next request. Until
	 * then, show "confirmed" as the method, so that the administrator sees that the
	 * confirmation was accepted.
	 */
	strscpy(info->method, pq->confirmed_ms ? CONFIRMED : pq->fenced_by ?: job->method_name,
		sizeof(info->method));
	strscpy(info->reason, prequorum_reason_text(pq), sizeof(info->reason));
}

static void discard_manual_confirm_locked(struct vcs_prequorum *pq, const char *reason)
{
	const char *fenced_by = pq->fenced_by;

	pq->fenced_by = NULL;
	if (!pq->confirmed_ms && (!fenced_by || strcmp(fenced_by, CONFIRMED)))
		return;
	pq->confirmed_ms = 0;
	vcs_log(pq->job.cluster, VCS_LOG_FENCE_RESULT, pq->nodeid,
		pq->incarnation,
		"manual confirmation discarded: %s", reason);
}

static void schedule_expiry_work_locked(struct vcs_fencing *fencing, u64 ms)
{
	if (!fencing->stopped)
		queue_delayed_work(vcs_fence_wq, &fencing->expiry,
				   msecs_to_jiffies(ms) + 1);
}

/*
 * Expire the pre-quorum fences that the provider has not requested again. Also discard the saved
 * manual confirmations that have expired unused.
 */
static void prequorum_expiry_work(struct work_struct *work)
{
	struct vcs_fencing *fencing = container_of(to_delayed_work(work),
						   struct vcs_fencing, expiry);
	unsigned int noio = memalloc_noio_save();
	struct vcs_prequorum *pq;
	u64 next = 0;

	mutex_lock(&fencing->cluster->lock);
	vcs_prequorum_for_each(pq, fencing) {
		if (pq->confirmed_ms && !ms_until_prequorum_expiry(pq->confirmed_ms))
			discard_manual_confirm_locked(pq,
						      "the provider did not request the fence again");
		next = min_not_zero(next, ms_until_prequorum_expiry(pq->requested_ms));
		next = min_not_zero(next, ms_until_prequorum_expiry(pq->confirmed_ms));
	}
	if (next)
		schedule_expiry_work_locked(fencing, next);
	vcs_schedule_sysfs_sync(fencing->cluster);
	mutex_unlock(&fencing->cluster->lock);
	memalloc_noio_restore(noio);
}

void vcs_prequorum_init(struct vcs_fencing *fencing)
{
	struct vcs_prequorum *pq;

	INIT_DELAYED_WORK(&fencing->expiry, prequorum_expiry_work);
	vcs_prequorum_for_each(pq, fencing)
		vcs_fence_job_init(&pq->job, fencing->cluster, &prequorum_job_ops);
}

void vcs_prequorum_cancel_obsolete_locked(struct vcs_fencing *fencing)
{
	struct vcs_prequorum *pq;

	vcs_prequorum_for_each(pq, fencing) {
		vcs_fence_job_kick_locked(&pq->job);
		if (!prequorum_is_for_current_view(pq))
			discard_manual_confirm_locked(pq, "the view has changed");
		if (!target_is_member(pq))
			pq->storage_only = false;
	}
}

/*
 * Return the pre-quorum fence slot for @incarnation. If there is none, recycle the least recently
 * used slot that has no running job or pending reply. Returns NULL if all slots are busy.
 */
static struct vcs_prequorum *prequorum_fence_find_or_alloc(struct vcs_fencing *fencing, u32 nodeid,
							   u64 incarnation)
{
	struct vcs_prequorum *pq, *oldest = NULL;

	vcs_prequorum_for_each(pq, fencing) {
		if (pq->nodeid == nodeid &&
		    pq->incarnation == incarnation)
			return pq;
		if (!pq->job.busy && !pq->reply_pending &&
		    (!oldest || pq->requested_ms < oldest->requested_ms))
			oldest = pq;
	}
	if (!oldest)
		return NULL;
	discard_manual_confirm_locked(oldest, "too many pre-quorum fences");
	oldest->nodeid = nodeid;
	oldest->incarnation = incarnation;
	oldest->requested_ms = 0;
	oldest->cancelled_ms = 0;
	oldest->storage_only = false;
	oldest->reply = VCS_FENCE_UNKNOWN;
	return oldest;
}

/*
 * Check whether a manual confirmation or an earlier fence makes a new fence unnecessary. Returns
 * the method name to report in that case, or NULL if the target must be fenced.
 */
static const char *prequorum_earlier_fence_method(const struct vcs_prequorum *pq)
{
	if (ms_until_prequorum_expiry(pq->confirmed_ms))
		return CONFIRMED;
	/*
	 * Reuse the result of an earlier power fence in this view; otherwise a rebooted node would
	 * be powered off again. A storage-fenced node is always fenced again, because it may have
	 * registered its key again.
	 */
	if (pq->incarnation && prequorum_is_for_current_view(pq) &&
	    pq->reply == VCS_FENCE_SUCCESS && !pq->storage_only)
		return "fenced-before";
	return NULL;
}

static int prequorum_start_locked(struct vcs_cluster *cluster, u32 nodeid, u64 incarnation,
				  u64 cookie, u32 delay_ms)
{
	struct vcs_fencing *fencing = cluster->fences;
	struct vcs_prequorum *pq = prequorum_fence_find_or_alloc(fencing, nodeid, incarnation);

	if (!pq)
		return -EAGAIN;
	if (pq->reply_pending)
		return pq->cookie == cookie ? -EALREADY : -EAGAIN;
	if (!prequorum_is_pending(pq))
		pq->pending_since_ms = vcs_fence_now_ms();
	pq->fenced_by = prequorum_earlier_fence_method(pq);
	pq->confirmed_ms = 0;
	pq->reply_pending = true;
	pq->cookie = cookie;
	pq->generation = vcs_view_generation_locked(cluster);
	pq->requested_ms = vcs_fence_now_ms();
	pq->reply = VCS_FENCE_UNKNOWN;
	pq->cancel_if_alive = incarnation && node_is_suspect(cluster, nodeid) &&
			      !ms_until_prequorum_expiry(pq->cancelled_ms);
	schedule_expiry_work_locked(fencing, PREQUORUM_EXPIRY_MS);
	pq->job.not_before_ms = vcs_fence_now_ms() + delay_ms;
	pq->job.fence_race = fence_race_is_possible(cluster, incarnation);
	vcs_fence_job_start_locked(&pq->job, nodeid, incarnation, true,
				   prequorum_reason_text(pq));
	vcs_schedule_sysfs_sync(cluster);
	return 0;
}

static int prequorum_validate_request_locked(struct vcs_cluster *cluster, u32 nodeid,
					     u64 incarnation)
{
	const struct vcs_member *m = find_member(cluster, nodeid);

	lockdep_assert_held(&cluster->lock);
	if (cluster->provider_calls_closed || cluster->leave_deferred ||
	    cluster->fences->stopped)
		return -ESHUTDOWN;
	if (!cluster->provider ||
	    !(cluster->provider->features & VCS_FEATURE_PREQUORUM_FENCE))
		return vcs_log_rejected_call(cluster, "fence",
					     "provider lacks the pre-quorum-fence feature",
					     -EOPNOTSUPP);
	if (!vcs_current_view_locked(cluster))
		return vcs_log_rejected_call(cluster, "fence", "no view has been published yet",
					     -ENOENT);
	if (!nodeid || nodeid == cluster->local_nodeid)
		return vcs_log_rejected_call(cluster, "fence",
					     "the target is the local node or has ID 0", -EINVAL);
	if (incarnation && (!m || m->incarnation != incarnation))
		return vcs_log_rejected_call(cluster, "fence", "target is not a member", -ENOENT);
	return 0;
}

int vcs_provider_fence(struct vcs_cluster *cluster, u32 nodeid, u64 incarnation,
		       u64 cookie, u32 delay_ms)
{
	int err;

	mutex_lock(&cluster->lock);
	err = prequorum_validate_request_locked(cluster, nodeid, incarnation);
	if (!err)
		err = prequorum_start_locked(cluster, nodeid, incarnation, cookie,
					     delay_ms);
	mutex_unlock(&cluster->lock);
	return err;
}
EXPORT_SYMBOL_GPL(vcs_provider_fence);

/*
 * Apply a manual confirmation to the running job. If no job is running, keep the confirmation for
 * the provider's next request, for up to PREQUORUM_EXPIRY_MS.
 */
static void prequorum_apply_manual_confirm_locked(struct vcs_prequorum *pq)
{
	struct vcs_cluster *cluster = pq->job.cluster;

	vcs_log(cluster, VCS_LOG_FENCE_RESULT, pq->nodeid,
		pq->incarnation,
		"pre-quorum fence confirmed by an administrator");
	if (pq->job.busy) {
		pq->fenced_by = CONFIRMED;
		vcs_fence_job_kick_locked(&pq->job);
	} else {
		pq->confirmed_ms = vcs_fence_now_ms();
		schedule_expiry_work_locked(cluster->fences, PREQUORUM_EXPIRY_MS);
	}
}

u32 vcs_prequorum_manual_confirm_locked(struct vcs_fencing *fencing, u32 nodeid,
					const u64 *incarnation, bool *pending)
{
	struct vcs_prequorum *pq;
	u32 nr = 0;

	lockdep_assert_held(&fencing->cluster->lock);
	vcs_prequorum_for_each(pq, fencing) {
		if (pq->nodeid != nodeid || !prequorum_is_pending(pq))
			continue;
		*pending = true;
		if (incarnation && *incarnation != pq->incarnation)
			continue;
		prequorum_apply_manual_confirm_locked(pq);
		nr++;
	}
	return nr;
}

void vcs_prequorum_mark_node_alive_locked(struct vcs_cluster *cluster, u32 nodeid,
					  u64 incarnation)
{
	struct vcs_prequorum *pq;

	lockdep_assert_held(&cluster->lock);
	vcs_prequorum_for_each(pq, cluster->fences) {
		if (pq->nodeid != nodeid ||
		    pq->incarnation != incarnation)
			continue;
		discard_manual_confirm_locked(pq, "the node is reachable again");
		/* The member is alive, so an earlier successful fence must not be reused. */
		if (incarnation && !pq->reply_pending)
			pq->generation = 0;
	}
}

void vcs_prequorum_invalidate_locked(struct vcs_fencing *fencing, u32 nodeid)
{
	struct vcs_prequorum *pq;

	lockdep_assert_held(&fencing->cluster->lock);
	vcs_prequorum_for_each(pq, fencing) {
		if (pq->nodeid != nodeid)
			continue;
		discard_manual_confirm_locked(pq, "the node is reachable again");
		pq->generation = 0;
		vcs_fence_job_kick_locked(&pq->job);
	}
}
