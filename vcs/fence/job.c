// SPDX-License-Identifier: GPL-2.0-only
/*
 * Fence jobs. A job calls the configured fence methods in order, each with a timeout, until all
 * have been tried or one explicitly reports success (safety.rst, S3).
 *
 * Each job is driven by one work item. The work runs at the method's deadline, when the method
 * replies, and when the job may have become obsolete. If a reply races with a timeout, job.lock
 * ensures that only one of the two ends the method call. After a timeout the result is
 * VCS_FENCE_UNKNOWN.
 *
 * Locking: cluster.lock protects the fields that other files read, and job.lock protects the reply.
 * Neither is held while a method is called.
 */
#include <linux/atomic.h>
#include <linux/export.h>
#include <linux/jiffies.h>
#include <linux/ktime.h>
#include <linux/sched/mm.h>

#include "core/registry.h"
#include "core/trace.h"
#include "job.h"

#define TIMEOUT_MIN_MS	100

u64 vcs_fence_now_ms(void)
{
	return ktime_to_ms(ktime_get());
}

static u64 new_request_id(void)
{
	static atomic64_t last = ATOMIC64_INIT(0);

	return atomic64_inc_return(&last);
}

static bool job_is_needed_locked(struct vcs_fence_job *job)
{
	return !job->stopped && job->ops->wanted_locked(job);
}

static bool job_is_needed(struct vcs_fence_job *job)
{
	bool wanted;

	mutex_lock(&job->cluster->lock);
	wanted = job_is_needed_locked(job);
	mutex_unlock(&job->cluster->lock);
	return wanted;
}

static void log_fence_job_result(struct vcs_fence_job *job, enum vcs_fence_result result,
				 const char *text)
{
	struct vcs_cluster *cluster = job->cluster;

	if (result == VCS_FENCE_FAILED)
		vcs_log(cluster, VCS_LOG_FENCE_FAILURE, job->nodeid, job->incarnation,
			"{node %u} %s: %s", cluster->local_nodeid, vcs_fence_result_text(result),
			text);
	else
		vcs_log(cluster,
			result == VCS_FENCE_SUCCESS ? VCS_LOG_FENCE_SUCCESS : VCS_LOG_FENCE_ATTEMPT,
			job->nodeid, job->incarnation, "%s: %s: %s", job->method_name,
			vcs_fence_result_str(result), text);
}

static void fence_job_set_result(struct vcs_fence_job *job, enum vcs_fence_result result,
				 const char *text)
{
	struct vcs_cluster *cluster = job->cluster;

	mutex_lock(&cluster->lock);
	if (result == VCS_FENCE_SUCCESS || result == VCS_FENCE_STORAGE ||
	    job->result == VCS_FENCE_UNKNOWN) {
		job->result = result;
		strscpy(job->text, text, sizeof(job->text));
	}
	job->storage_fence_suffices = result == VCS_FENCE_STORAGE && !job->request.need_power_off;
	mutex_unlock(&cluster->lock);

	trace_vcs_fence(cluster->name, job->nodeid, job->incarnation,
			vcs_fence_result_str(result), cluster->local_nodeid,
			text);
	log_fence_job_result(job, result, text);
}

/* Stop accepting replies from the fence method. Returns true if a reply has already arrived. */
static bool job_stop_accepting_replies(struct vcs_fence_job *job)
{
	bool replied;

	spin_lock_irq(&job->lock);
	job->accepts_reply = false;
	replied = job->replied;
	spin_unlock_irq(&job->lock);
	return replied;
}

static bool job_method_has_replied(struct vcs_fence_job *job)
{
	bool replied;

	spin_lock_irq(&job->lock);
	replied = job->replied;
	spin_unlock_irq(&job->lock);
	return replied;
}

static void job_end_method_call(struct vcs_fence_job *job, const char *reason)
{
	struct vcs_fence_method *method = job->method;

	/*
	 * Keep accepting replies until cancel() returns. Until then, the fence daemon can still
	 * report a result and have it acknowledged, and an acknowledged result must not be dropped.
	 */
	if (!job_method_has_replied(job))
		method->cancel(&job->request);
	if (job_stop_accepting_replies(job))
		fence_job_set_result(job, job->reply, job->reply_text);
	else
		fence_job_set_result(job, VCS_FENCE_UNKNOWN, reason);
	job->method = NULL;
	vcs_fence_method_put(method);
}

/* Return the time until the fence method times out, or 0 if it has timed out or replied. */
static unsigned long job_method_jiffies_left(struct vcs_fence_job *job)
{
	long left = 0;

	spin_lock_irq(&job->lock);
	if (job->accepts_reply && !job->replied)
		left = job->deadline - jiffies;
	spin_unlock_irq(&job->lock);
	return max(left, 0L);
}

/*
 * Try to end the current call of a fence method. The call ends if the method has replied or timed
 * out, or if the fence is no longer needed. Returns false if the call is still in progress.
 */
static bool job_try_end_method_call(struct vcs_fence_job *job)
{
	unsigned long left;

	if (!job->method)
		return true;
	left = job_method_jiffies_left(job);
	if (!left) {
		job_end_method_call(job, "the fence method timed out; will retry");
		return true;
	}
	if (!job_is_needed(job)) {
		job_end_method_call(job, "cancelled because the fence is no longer needed");
		return true;
	}
	/* Avoid mod_delayed_work(), which would postpone work that a reply has just queued. */
	queue_delayed_work(vcs_fence_wq, &job->work, left);
	return false;
}

static u32 method_timeout_ms(const struct vcs_cluster *cluster)
{
	return max_t(u32, cluster->options.fence_timeout_ms, TIMEOUT_MIN_MS);
}

/* Select the next fence method to call. Returns false if the job is finished. */
static bool job_select_method_locked(struct vcs_fence_job *job)
{
	const struct vcs_options *options = &job->cluster->options;
	struct vcs_fence_request *request = &job->request;

	if (job->postponed) {
		job->postponed = false;
		job->next_method--;
		job->attempts--;
	}
	if (job->result == VCS_FENCE_SUCCESS || job->storage_fence_suffices ||
	    job->next_method >= options->nr_methods || !job_is_needed_locked(job) ||
	    !job->ops->may_begin_locked(job))
		return false;
	strscpy(job->method_name, options->methods[job->next_method++],
		sizeof(job->method_name));
	job->attempts++;
	request->id = new_request_id();
	request->timeout_ms = method_timeout_ms(job->cluster);
	return true;
}

/*
 * Apply the fence delay, which lets the other node win a fence race. If @method implements the
 * delay itself, pass the remaining delay to it. Otherwise postpone the method call until the delay
 * has passed. Returns true if the call was postponed.
 */
static bool job_postpone_for_fence_delay(struct vcs_fence_job *job,
					 const struct vcs_fence_method *method)
{
	u64 now = vcs_fence_now_ms();
	u32 delay = job->not_before_ms > now ? job->not_before_ms - now : 0;

	job->request.delay_ms = method->handles_delay ? delay : 0;
	job->postponed = delay && !method->handles_delay;
	if (job->postponed)
		queue_delayed_work(vcs_fence_wq, &job->work, msecs_to_jiffies(delay) + 1);
	return job->postponed;
}

/*
 * Call begin() of the selected fence method. Returns true if the method was started or postponed,
 * and false if it failed immediately.
 */
static bool job_begin_method(struct vcs_fence_job *job)
{
	struct vcs_fence_method *method;
	int err;

	/*
	 * Do not load the method's module here; it was loaded at join time. The filesystem that
	 * holds the module may be blocked until this fence ends, and vcs_fence_job_stop() must not
	 * have to wait for the load.
	 */
	method = vcs_fence_method_get(job->method_name, false);
	if (!method) {
		fence_job_set_result(job, VCS_FENCE_UNKNOWN, "unknown fence method");
		return false;
	}
	if (job_postpone_for_fence_delay(job, method)) {
		vcs_fence_method_put(method);
		return true;
	}
	job->request.need_power_off = job->need_power_off &&
				      !(job->fence_race && method->resolves_race);
	spin_lock_irq(&job->lock);
	job->accepts_reply = true;
	job->replied = false;
	job->deadline = jiffies;
	spin_unlock_irq(&job->lock);

	err = method->begin(&job->request);
	if (err) {
		job_stop_accepting_replies(job);
		vcs_fence_method_put(method);
		fence_job_set_result(job, VCS_FENCE_UNKNOWN,
				     err == -ESRCH ? "no fence daemon is running" :
						     "the fence method could not start the attempt");
		return false;
	}
	job->method = method;
	/* Set the deadline after begin(), which may have changed request.timeout_ms. */
	vcs_fence_extend_deadline(&job->request, job->request.timeout_ms);
	queue_delayed_work(vcs_fence_wq, &job->work,
			   msecs_to_jiffies(job->request.timeout_ms));
	return true;
}

/*
 * Start the next fence method, or end the job if there is none to try. Returns true if the method
 * failed immediately, in which case the caller should call this function again.
 */
static bool job_try_next_method(struct vcs_fence_job *job)
{
	struct vcs_cluster *cluster = job->cluster;
	bool selected, done = false;

	mutex_lock(&cluster->lock);
	selected = job->busy && job_select_method_locked(job);
	if (job->busy && !selected) {
		job->busy = false;
		done = !job->stopped;
		if (done)
			job->ops->done_locked(job);
	}
	mutex_unlock(&cluster->lock);
	if (done && job->ops->post_done)
		job->ops->post_done(job);
	return selected && !job_begin_method(job);
}

static void job_work(struct work_struct *work)
{
	struct vcs_fence_job *job = container_of(to_delayed_work(work),
						 struct vcs_fence_job, work);
	unsigned int noio = memalloc_noio_save();

	if (job_try_end_method_call(job))
		while (job_try_next_method(job))
			cond_resched();
	memalloc_noio_restore(noio);
}

void vcs_fence_job_init(struct vcs_fence_job *job, struct vcs_cluster *cluster,
			const struct vcs_fence_job_ops *ops)
{
	job->cluster = cluster;
	job->ops = ops;
	spin_lock_init(&job->lock);
	INIT_DELAYED_WORK(&job->work, job_work);
	INIT_LIST_HEAD(&job->request.list);
	job->request.cluster = cluster;
}

void vcs_fence_job_start_locked(struct vcs_fence_job *job, u32 nodeid,
				u64 incarnation, bool need_power_off, const char *reason)
{
	struct vcs_fence_request *request = &job->request;

	lockdep_assert_held(&job->cluster->lock);
	job->busy = true;
	job->nodeid = nodeid;
	job->incarnation = incarnation;
	job->since_ms = vcs_fence_now_ms();
	job->attempts = 0;
	job->next_method = 0;
	job->storage_fence_suffices = false;
	job->result = VCS_FENCE_UNKNOWN;
	job->method_name[0] = '\0';
	strscpy(job->text, "no fence method is configured", sizeof(job->text));
	request->id = 0;
	request->lease_ms = 0;
	request->nodeid = nodeid;
	request->incarnation = incarnation;
	job->need_power_off = need_power_off;
	strscpy(request->reason, reason, sizeof(request->reason));
	mod_delayed_work(vcs_fence_wq, &job->work, 0);
}

void vcs_fence_job_kick_locked(struct vcs_fence_job *job)
{
	lockdep_assert_held(&job->cluster->lock);
	if (job->busy && !job->stopped)
		mod_delayed_work(vcs_fence_wq, &job->work, 0);
}

void vcs_fence_job_mark_stopped_locked(struct vcs_fence_job *job)
{
	lockdep_assert_held(&job->cluster->lock);
	job->stopped = true;
}

void vcs_fence_job_stop(struct vcs_fence_job *job)
{
	cancel_delayed_work_sync(&job->work);
	/* A late reply may have requeued the work. Disable replies, then cancel the work again. */
	job_stop_accepting_replies(job);
	cancel_delayed_work_sync(&job->work);
	if (job->method)
		job_end_method_call(job, "cancelled because this node is leaving the cluster");
}

u32 vcs_fence_job_method_left_ms(struct vcs_fence_job *job)
{
	return jiffies_to_msecs(job_method_jiffies_left(job));
}

u32 vcs_fence_job_max_duration_ms(const struct vcs_cluster *cluster)
{
	return cluster->options.nr_methods * method_timeout_ms(cluster);
}

u32 vcs_fence_job_projected_duration_ms(struct vcs_fence_job *job)
{
	u32 nr_remaining = job->cluster->options.nr_methods - job->next_method;

	return vcs_fence_now_ms() - job->since_ms + vcs_fence_job_method_left_ms(job) +
	       nr_remaining * method_timeout_ms(job->cluster);
}

void vcs_fence_extend_deadline(struct vcs_fence_request *request, u32 timeout_ms)
{
	struct vcs_fence_job *job = container_of(request, struct vcs_fence_job, request);
	unsigned long deadline = jiffies + msecs_to_jiffies(timeout_ms);
	unsigned long flags;

	/*
	 * No need to requeue the work: it runs at the old deadline, and then waits for the new one.
	 */
	spin_lock_irqsave(&job->lock, flags);
	if (time_after(deadline, job->deadline))
		job->deadline = deadline;
	spin_unlock_irqrestore(&job->lock, flags);
}

bool vcs_fence_has_ready_method(struct vcs_cluster *cluster)
{
	const struct vcs_options *options = &cluster->options;
	struct vcs_fence_method *method;
	bool ready = false;
	u32 i;

	for (i = 0; i < options->nr_methods && !ready; i++) {
		method = vcs_fence_method_get(options->methods[i], false);
		ready = !method || !method->ready || method->ready(cluster);
		if (method)
			vcs_fence_method_put(method);
	}
	return ready;
}

void vcs_fence_done(struct vcs_fence_request *request,
		    enum vcs_fence_result result, const char *text)
{
	struct vcs_fence_job *job = container_of(request, struct vcs_fence_job, request);
	unsigned long flags;

	spin_lock_irqsave(&job->lock, flags);
	if (job->accepts_reply && !job->replied) {
		job->replied = true;
		job->reply = VCS_FENCE_UNKNOWN;
		if (result > VCS_FENCE_UNKNOWN && result <= VCS_FENCE_STORAGE)
			job->reply = result;
		strscpy(job->reply_text, text ?: "", sizeof(job->reply_text));
		/* Queue the work under job->lock, so that vcs_fence_job_stop() cannot miss it. */
		mod_delayed_work(vcs_fence_wq, &job->work, 0);
	}
	spin_unlock_irqrestore(&job->lock, flags);
}
EXPORT_SYMBOL_GPL(vcs_fence_done);
