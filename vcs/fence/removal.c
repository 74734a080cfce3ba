// SPDX-License-Identifier: GPL-2.0-only
/*
 * Fences that a provider needs before it can decide the next view. With two
 * nodes there is nobody else to agree to a removal, so a successful fence takes
 * the place of the other node's vote. Or too few members are left to decide. Then
 * the provider needs a fence of those that are silent, and perhaps of every incarnation
 * of a node that has begun by now: incarnation 0.
 *
 * Such a fence is this node's alone: no turn, no record. One pass through the methods,
 * then the provider hears the result, and may ask again. It ends with its view at the
 * latest. Until then the success for a member holds: it is not fenced twice for one view. The
 * view that rests on it says so, to all members alike.
 *
 * A node that is cut off from its storage could still vote, so it has to be off. But of two nodes
 * it can only go on by a fence of the other. Where the method rules that out, the cut is enough.
 *
 * A member that was suspect and is heard again need not be fenced: the link may
 * be whole before an agent reaches the power switch. But if the link breaks
 * again soon, the next fence is carried out: a link that comes and goes must
 * not hold off fencing for ever.
 *
 * Locking: cluster.lock; the provider is called without it.
 */
#include <linux/export.h>
#include <linux/sched/mm.h>

#include "core/event.h"
#include "removal.h"

/* What a provider needs, it asks for again within this time. */
#define ASKS_AGAIN_MS	30000ULL
/* The method of a fence that an administrator vouches for. */
#define CONFIRMED	"confirmed"

static u64 left_ms(u64 since_ms)
{
	u64 age = vcs_fence_now_ms() - since_ms;

	return since_ms && age < ASKS_AGAIN_MS ? ASKS_AGAIN_MS - age : 0;
}

static const struct vcs_member *member(struct vcs_cluster *cluster, u32 nodeid)
{
	const struct vcs_view *view = vcs_view_locked(cluster);

	return view ? vcs_view_member(view, nodeid) : NULL;
}

static bool is_member(const struct vcs_fence_removal *removal)
{
	const struct vcs_member *m = member(removal->job.cluster, removal->nodeid);

	return m && m->incarnation == removal->incarnation;
}

/* Two members, each of which has a quorum alone. */
static bool is_duel(struct vcs_cluster *cluster, u64 incarnation)
{
	const struct vcs_view *view = vcs_view_locked(cluster);

	return incarnation && view->nr_members == 2 && 2 * view->quorum <= view->expected_votes;
}

static bool is_suspect(struct vcs_cluster *cluster, u32 nodeid)
{
	const struct vcs_member *m = member(cluster, nodeid);

	return m && test_bit(m - vcs_view_locked(cluster)->members,
			     cluster->suspects);
}

static bool is_heard_again(const struct vcs_fence_removal *removal)
{
	return removal->doubted &&
	       !is_suspect(removal->job.cluster, removal->nodeid);
}

/* A request ends with its view: the next may have another incarnation. */
static bool is_of_this_view(const struct vcs_fence_removal *removal)
{
	return removal->generation ==
	       vcs_fence_generation_locked(removal->job.cluster);
}

static bool removal_wanted_locked(struct vcs_fence_job *job)
{
	struct vcs_fence_removal *removal =
		container_of(job, struct vcs_fence_removal, job);

	return !removal->fenced_by && is_of_this_view(removal) &&
	       !is_heard_again(removal);
}

/*
 * Whatever the quorum: the provider has decided that this node may act. But one of two whose disks
 * are silent may have lost there already, and must not switch off the winner by another method.
 */
static bool removal_may_begin_locked(struct vcs_fence_job *job)
{
	return !job->duel || !job->tries || !job->cluster->fences->armings.disk_is_silent;
}

static void removal_over_locked(struct vcs_fence_job *job)
{
	struct vcs_fence_removal *removal =
		container_of(job, struct vcs_fence_removal, job);
	struct vcs_cluster *cluster = job->cluster;

	if (is_heard_again(removal))
		removal->spared_ms = vcs_fence_now_ms();
	if (job->cut_is_enough) {
		removal->cut = true;
		removal->lease_ms = job->request.lease_ms;
	} else if (!removal->fenced_by || !strcmp(removal->fenced_by, CONFIRMED)) {
		removal->cut = false;
	}
	if (removal->fenced_by) {
		job->result = VCS_FENCE_SUCCESS;
		strscpy(job->method_name, removal->fenced_by,
			sizeof(job->method_name));
		strscpy(job->text, removal->fenced_by, sizeof(job->text));
	}
	removal->fenced_by = NULL;
	/* Another incarnation may be a member since, and was not fenced. */
	removal->answer = is_of_this_view(removal) ? job->result :
						     VCS_FENCE_UNKNOWN;
	vcs_log(cluster, VCS_LOG_FENCE_RESULT, job->nodeid, job->incarnation,
		"this node %s: %s", vcs_fence_result_text(removal->answer),
		job->text);
	vcs_event_fence(cluster, job->nodeid, job->incarnation,
			removal->answer == VCS_FENCE_SUCCESS ?
			VCS_FENCE_FENCED : VCS_FENCE_PENDING,
			cluster->local_nodeid, job->text);
	vcs_sysfs_refresh(cluster);
	if (removal->cut && is_of_this_view(removal))
		removal->answer = VCS_FENCE_SUCCESS;
}

static void removal_after(struct vcs_fence_job *job)
{
	struct vcs_fence_removal *removal =
		container_of(job, struct vcs_fence_removal, job);
	struct vcs_cluster *cluster = job->cluster;
	const struct vcs_provider *provider;
	enum vcs_fence_result answer;
	u64 cookie;
	bool asked;

	mutex_lock(&cluster->lock);
	provider = cluster->provider;
	asked = removal->asked && !cluster->upcalls_closed;
	removal->asked = false;
	answer = removal->answer;
	cookie = removal->cookie;
	mutex_unlock(&cluster->lock);
	if (asked)
		provider->ops->fenced(cluster, cookie, answer);
}

static const struct vcs_fence_job_ops removal_ops = {
	.wanted_locked = removal_wanted_locked,
	.may_begin_locked = removal_may_begin_locked,
	.over_locked = removal_over_locked,
	.after = removal_after,
};

/* Does the provider wait for it, or will it ask again? */
static bool is_awaited(const struct vcs_fence_removal *removal)
{
	if (removal->asked)
		return true;
	return removal->nodeid && removal->answer != VCS_FENCE_SUCCESS &&
	       is_of_this_view(removal) && !is_heard_again(removal) &&
	       left_ms(removal->asked_ms);
}

struct vcs_fence_removal *
vcs_fence_removal_find_locked(struct vcs_fencing *fencing, u32 nodeid,
			      u64 incarnation)
{
	struct vcs_fence_removal *removal;

	vcs_fence_for_each_removal(removal, fencing)
		if (nodeid && removal->nodeid == nodeid &&
		    removal->incarnation == incarnation && is_awaited(removal))
			return removal;
	return NULL;
}

bool vcs_fence_removal_busy(struct vcs_fencing *fencing, u32 nodeid)
{
	struct vcs_fence_removal *removal;

	vcs_fence_for_each_removal(removal, fencing)
		if (removal->job.busy && removal->nodeid == nodeid)
			return true;
	return false;
}

const struct vcs_fence_removal *vcs_fence_removal_cut(struct vcs_fencing *fencing, u32 nodeid)
{
	struct vcs_fence_removal *removal;

	vcs_fence_for_each_removal(removal, fencing)
		if (removal->cut && removal->nodeid == nodeid)
			return removal;
	return NULL;
}

static const char *why(const struct vcs_fence_removal *removal)
{
	return removal->incarnation ? "needed before it can be removed" :
				      "needed before the others can go on";
}

void vcs_fence_removal_info_locked(struct vcs_fence_removal *removal,
				   struct vcs_fence_info *info)
{
	struct vcs_fence_job *job = &removal->job;

	memset(info, 0, sizeof(*info));
	info->nodeid = removal->nodeid;
	info->incarnation = removal->incarnation;
	info->actor = job->cluster->local_nodeid;
	info->state = job->busy ? VCS_FENCE_CLAIMED : VCS_FENCE_PENDING;
	info->tries = job->tries;
	info->since_ms = vcs_fence_now_ms() - job->since_ms;
	if (job->busy) {
		info->request = job->request.id;
		info->left_ms = vcs_fence_job_left_ms(job);
	}
	strscpy(info->method, job->method_name, sizeof(info->method));
	strscpy(info->reason, why(removal), sizeof(info->reason));
}

static void drop_confirmed_locked(struct vcs_fence_removal *removal,
				  const char *why)
{
	const char *fenced_by = removal->fenced_by;

	removal->fenced_by = NULL;
	if (!removal->confirmed_ms && (!fenced_by || strcmp(fenced_by, CONFIRMED)))
		return;
	removal->confirmed_ms = 0;
	vcs_log(removal->job.cluster, VCS_LOG_FENCE_RESULT, removal->nodeid,
		removal->incarnation,
		"what an administrator confirmed no longer holds: %s", why);
}

static void watch_expiry_locked(struct vcs_fencing *fencing, u64 ms)
{
	if (!fencing->stopped)
		queue_delayed_work(vcs_fence_wq, &fencing->expiry,
				   msecs_to_jiffies(ms) + 1);
}

/*
 * A fence that the provider does not ask for again is no longer listed. A
 * confirmation that was given for the next request is dropped.
 */
static void expiry_work(struct work_struct *work)
{
	struct vcs_fencing *fencing = container_of(to_delayed_work(work),
						   struct vcs_fencing, expiry);
	unsigned int noio = memalloc_noio_save();
	struct vcs_fence_removal *removal;
	u64 next = 0;

	mutex_lock(&fencing->cluster->lock);
	vcs_fence_for_each_removal(removal, fencing) {
		if (removal->confirmed_ms && !left_ms(removal->confirmed_ms))
			drop_confirmed_locked(removal,
					      "nothing has asked for it since");
		next = min_not_zero(next, left_ms(removal->asked_ms));
		next = min_not_zero(next, left_ms(removal->confirmed_ms));
	}
	if (next)
		watch_expiry_locked(fencing, next);
	vcs_sysfs_refresh(fencing->cluster);
	mutex_unlock(&fencing->cluster->lock);
	memalloc_noio_restore(noio);
}

void vcs_fence_removals_init(struct vcs_fencing *fencing)
{
	struct vcs_fence_removal *removal;

	INIT_DELAYED_WORK(&fencing->expiry, expiry_work);
	vcs_fence_for_each_removal(removal, fencing)
		vcs_fence_job_init(&removal->job, fencing->cluster,
				   &removal_ops);
}

void vcs_fence_removals_look_locked(struct vcs_fencing *fencing)
{
	struct vcs_fence_removal *removal;

	vcs_fence_for_each_removal(removal, fencing) {
		vcs_fence_job_poke_locked(&removal->job);
		if (!is_of_this_view(removal))
			drop_confirmed_locked(removal, "there is another view");
		if (!is_member(removal))
			removal->cut = false;
	}
}

/* The same one again, or the one that was asked for longest ago; NULL: all are busy. */
static struct vcs_fence_removal *take(struct vcs_fencing *fencing, u32 nodeid,
				      u64 incarnation)
{
	struct vcs_fence_removal *removal, *oldest = NULL;

	vcs_fence_for_each_removal(removal, fencing) {
		if (removal->nodeid == nodeid &&
		    removal->incarnation == incarnation)
			return removal;
		if (!removal->job.busy && !removal->asked &&
		    (!oldest || removal->asked_ms < oldest->asked_ms))
			oldest = removal;
	}
	if (!oldest)
		return NULL;
	drop_confirmed_locked(oldest, "others need the place of the request");
	oldest->nodeid = nodeid;
	oldest->incarnation = incarnation;
	oldest->spared_ms = 0;
	oldest->cut = false;
	oldest->answer = VCS_FENCE_UNKNOWN;
	return oldest;
}

/* How a fence that is asked for is known to have succeeded; or NULL. */
static const char *fenced_already(const struct vcs_fence_removal *removal)
{
	if (left_ms(removal->confirmed_ms))
		return CONFIRMED;
	/* The node may have started again since: do not switch it off twice. */
	if (removal->incarnation && is_of_this_view(removal) &&
	    removal->answer == VCS_FENCE_SUCCESS)
		return "fenced-before";
	return NULL;
}

static int ask_locked(struct vcs_cluster *cluster, u32 nodeid, u64 incarnation,
		      u64 cookie, u32 delay_ms)
{
	struct vcs_fencing *fencing = cluster->fences;
	struct vcs_fence_removal *removal = take(fencing, nodeid, incarnation);

	if (!removal)
		return -EAGAIN;
	if (removal->asked)
		return removal->cookie == cookie ? -EALREADY : -EAGAIN;
	removal->fenced_by = fenced_already(removal);
	removal->confirmed_ms = 0;
	removal->asked = true;
	removal->cookie = cookie;
	removal->generation = vcs_fence_generation_locked(cluster);
	removal->asked_ms = vcs_fence_now_ms();
	removal->answer = VCS_FENCE_UNKNOWN;
	removal->doubted = incarnation && is_suspect(cluster, nodeid) &&
			   !left_ms(removal->spared_ms);
	watch_expiry_locked(fencing, ASKS_AGAIN_MS);
	removal->job.not_before_ms = vcs_fence_now_ms() + delay_ms;
	removal->job.duel = is_duel(cluster, incarnation);
	vcs_fence_job_start_locked(&removal->job, nodeid, incarnation, true,
				   why(removal));
	vcs_sysfs_refresh(cluster);
	return 0;
}

static int check_locked(struct vcs_cluster *cluster, u32 nodeid,
			u64 incarnation)
{
	const struct vcs_member *m = member(cluster, nodeid);

	lockdep_assert_held(&cluster->lock);
	if (cluster->upcalls_closed || cluster->leave_deferred ||
	    cluster->fences->stopped)
		return -ESHUTDOWN;
	if (!cluster->provider ||
	    !(cluster->provider->features & VCS_FEATURE_PREQUORUM_FENCE))
		return vcs_upcall_reject(cluster, "fence", "not a feature",
					 -EOPNOTSUPP);
	if (!vcs_view_locked(cluster))
		return vcs_upcall_reject(cluster, "fence", "no view yet", -ENOENT);
	if (!nodeid || nodeid == cluster->local_nodeid)
		return vcs_upcall_reject(cluster, "fence", "not another node",
					 -EINVAL);
	if (incarnation && (!m || m->incarnation != incarnation))
		return vcs_upcall_reject(cluster, "fence", "not a member", -ENOENT);
	return 0;
}

int vcs_provider_fence(struct vcs_cluster *cluster, u32 nodeid, u64 incarnation,
		       u64 cookie, u32 delay_ms)
{
	int err;

	mutex_lock(&cluster->lock);
	err = check_locked(cluster, nodeid, incarnation);
	if (!err)
		err = ask_locked(cluster, nodeid, incarnation, cookie,
				 delay_ms);
	mutex_unlock(&cluster->lock);
	return err;
}
EXPORT_SYMBOL_GPL(vcs_provider_fence);

/* For the request under way, or else the next, if that comes soon. */
static void confirm_locked(struct vcs_fence_removal *removal)
{
	struct vcs_cluster *cluster = removal->job.cluster;

	vcs_log(cluster, VCS_LOG_FENCE_RESULT, removal->nodeid,
		removal->incarnation,
		"confirmed by an administrator before the removal");
	if (removal->job.busy) {
		removal->fenced_by = CONFIRMED;
		vcs_fence_job_poke_locked(&removal->job);
	} else {
		removal->confirmed_ms = vcs_fence_now_ms();
		watch_expiry_locked(cluster->fences, ASKS_AGAIN_MS);
	}
}

u32 vcs_fence_removal_confirm_locked(struct vcs_fencing *fencing, u32 nodeid,
				     const u64 *incarnation, bool *pending)
{
	struct vcs_fence_removal *removal;
	u32 nr = 0;

	lockdep_assert_held(&fencing->cluster->lock);
	vcs_fence_for_each_removal(removal, fencing) {
		if (removal->nodeid != nodeid || !is_awaited(removal))
			continue;
		*pending = true;
		if (incarnation && *incarnation != removal->incarnation)
			continue;
		confirm_locked(removal);
		nr++;
	}
	return nr;
}

void vcs_fence_alive_locked(struct vcs_cluster *cluster, u32 nodeid,
			    u64 incarnation)
{
	struct vcs_fence_removal *removal;

	lockdep_assert_held(&cluster->lock);
	vcs_fence_for_each_removal(removal, cluster->fences) {
		if (removal->nodeid != nodeid ||
		    removal->incarnation != incarnation)
			continue;
		drop_confirmed_locked(removal, "the node shows itself");
		/* An agent that reported a success was wrong. */
		if (incarnation && !removal->asked)
			removal->generation = 0;
	}
}
