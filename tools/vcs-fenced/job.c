// SPDX-License-Identifier: GPL-2.0-only
/*
 * Executes one fence request: the fence delay, the attempts, and the power-on afterwards. The
 * devices and levels are run by lib/fence/run.c.
 *
 * In a fence race the kernel gives one of the two nodes a fence delay. That node first queries the
 * power status, and skips the delay if its peer is already off. The fence action still runs in that
 * case, because exit code 2 ("off") may also come from an agent that has failed (safety.rst, S3).
 */
#include <sys/param.h>
#include "lib/sys/clock.h"
#include "fenced.h"

/* Time reserved for reporting the result to the kernel. */
#define MARGIN_MS	500

struct job {
	struct loop *loop;
	struct vcs_fence_request req;
	struct target *target;
	struct fence_run *run;
	struct watch timer;
	uint64_t start_ms;	/* start of this attempt, from now_ms() */
	uint64_t deadline;	/* no attempt may run past this time */
	int attempts;
	bool timed_out;		/* an agent timed out */
	bool cancelled;
	enum vcs_fence_result last_result;	/* result of the last attempt */
	char text[AGENT_TEXT_MAX + 1];		/* log text of the last attempt's results */
	const struct job_ops *ops;
	void *arg;
};

uint32_t job_timeout_ms(const struct target *target)
{
	uint64_t ms = target_max_attempt_ms(target) + target->retry_delay * 1000ULL;

	return MIN(ms * (target->retries + 1) + MARGIN_MS, VCS_FENCE_TIMEOUT_MAX_MS);
}

void job_abort(struct job *job)
{
	if (job->run)
		fence_run_abort(job->run);
	watch_stop(&job->timer);
	target_free(job->target);
	free(job);
}

static void job_destroy(struct job *job)
{
	const struct job_ops *ops = job->ops;
	void *arg = job->arg;

	job->run = NULL;
	job_abort(job);
	ops->destroyed(arg);
}

static void job_finish(struct job *job, enum vcs_fence_result result)
{
	job->ops->report(job->arg, result, job->text);
	job_destroy(job);
}

static void job_log_agent_output(const struct job *job, const struct fence_step *step)
{
	for (const char *line = step->details; !step->ok && *line; line += strlen(line) + 1)
		log_node(LOG_INFO, &job->req, ": agent output: %s", line);
}

/* Appends @text to job->text, truncated so that each device gets an equal share of the buffer. */
static void job_append_result_text(struct job *job, const char *text)
{
	size_t share = AGENT_TEXT_MAX / job->target->nr_devices;
	size_t at = MIN(strlen(job->text), AGENT_TEXT_MAX - share);

	snprintf(job->text + at, share + 1, "%s%s", at && share > 2 ? "; " : "", text);
}

/* Logs a step, and adds it to the description of this attempt. */
static void on_fence_step(void *arg, const struct fence_step *step)
{
	const char *name = step->device->name;
	char text[3 * AGENT_TEXT_MAX];
	struct job *job = arg;

	snprintf(text, sizeof(text), "%s%s%s%s%s%s", job->cancelled ? "cancelled: " : "",
		 name ?: "", name ? ": " : "", step->what, *step->what ? " " : "", step->text);
	job_append_result_text(job, text);
	log_node(step->ok ? LOG_NOTICE : LOG_WARNING, &job->req, ": attempt %d: %s", job->attempts,
		 text);
	job_log_agent_output(job, step);
}

static void job_start_run(struct job *job, struct fence_order order)
{
	order.target = job->target;
	order.cluster = job->req.cluster;
	order.arg = job;
	job->run = fence_run_start(job->loop, &order);
}

/* Returns the devices in the levels that can satisfy the request. */
static uint64_t job_usable_devices(const struct job *job)
{
	uint64_t devices = 0;

	for (size_t i = 0; i < job->target->nr_devices; i++)
		if (!job->req.need_power_off || !target_level_is_storage(job->target, i))
			devices |= DEVICE_BIT(i);
	return devices;
}

static bool may_power_on(void *arg, const struct device *, const char *, int)
{
	struct job *job = arg;

	return !job->ops->must_stay_off(job->arg, &job->req);
}

static void on_power_on_step(void *arg, const struct fence_step *step)
{
	struct job *job = arg;

	if (!step->ok)
		log_node(LOG_WARNING, &job->req,
			 " is fenced, but must be powered on manually: %s failed: %s",
			 step->device->agent, step->text);
	job_log_agent_output(job, step);
}

static void on_power_on_done(void *arg, const struct fence_outcome *)
{
	job_destroy(arg);
}

/*
 * Restores power on those of @devices that have action=reboot. A failed "on" is not retried,
 * because a late "on" could interfere with a new fence of the same node.
 */
static void job_power_on(struct job *job, uint64_t devices)
{
	devices &= target_devices_of_kind(job->target, FENCE_KIND_POWER);
	for (size_t i = 0; i < job->target->nr_devices; i++)
		if (strcmp(job->target->devices[i].action, "reboot"))
			devices &= ~DEVICE_BIT(i);
	if (!devices) {
		job_destroy(job);
		return;
	}
	job_start_run(job, (struct fence_order){
		.verb = FENCE_ON, .devices = devices, .starting = may_power_on,
		.finished = on_power_on_step, .done = on_power_on_done,
	});
}

static void job_start_attempt_with_delay(struct watch *timer);

static void on_attempt_done(void *arg, const struct fence_outcome *outcome)
{
	struct job *job = arg;
	uint64_t delay = job->target->retry_delay * 1000ULL;
	uint64_t longest = job->req.delay_ms + target_max_attempt_ms(job->target);

	job->run = NULL;
	job->last_result = outcome->result;
	job->timed_out |= outcome->timed_out;
	if (outcome->result == VCS_FENCE_SUCCESS || outcome->result == VCS_FENCE_STORAGE) {
		job->ops->report(job->arg, outcome->result, job->text);
		job_power_on(job, outcome->devices);
	} else if (job->cancelled) {
		/*
		 * Do not restore power. Another node may be switching off the target's power
		 * supplies one by one, and an "on" could keep it running (safety.rst, S3).
		 */
		if (outcome->maybe_off)
			log_node(LOG_WARNING, &job->req,
				 ": fence cancelled while in progress: if the node is still running, check that all its power supplies are on");
		job_finish(job, outcome->result);
	} else if (job->timed_out || job->attempts > job->target->retries ||
		   now_ms() + delay + longest > job->deadline) {
		/* After a timeout, another node may be able to fence sooner. */
		job_finish(job, outcome->result);
	} else {
		job->ops->attempt_failed(job->arg, job->text);
		loop_start_timer(job->loop, &job->timer, delay, job_start_attempt_with_delay);
	}
}

static void job_run_fence_attempt(struct watch *timer)
{
	struct job *job = watch_owner(timer, struct job, timer);

	job->attempts++;
	job->text[0] = '\0';
	if (job_usable_devices(job)) {
		job_start_run(job, (struct fence_order){
			.verb = FENCE_OFF, .devices = ALL_DEVICES,
			.need_power_off = job->req.need_power_off,
			.finished = on_fence_step, .done = on_attempt_done,
		});
		return;
	}
	job_append_result_text(job,
			       "the node must be powered off, but has only storage fence devices: power it off, then run \"vcsctl fence confirm\"");
	job_finish(job, VCS_FENCE_FAILED);
}

static void on_power_status_during_delay(void *arg, const struct fence_outcome *outcome)
{
	struct job *job = arg;
	uint64_t elapsed = now_ms() - job->start_ms, delay = job->req.delay_ms;

	job->run = NULL;
	if (job->cancelled) {
		job_finish(job, VCS_FENCE_UNKNOWN);
		return;
	}
	if (outcome->power == POWER_OFF) {
		log_node(LOG_NOTICE, &job->req, ": status is off: skipping the fence delay");
		delay = 0;
	}
	loop_start_timer(job->loop, &job->timer, delay > elapsed ? delay - elapsed : 0,
			 job_run_fence_attempt);
}

/* The delay also applies to retries: the target may still be trying to fence this node. */
static void job_start_attempt_with_delay(struct watch *timer)
{
	struct job *job = watch_owner(timer, struct job, timer);
	uint64_t usable = job_usable_devices(job);

	if (job->attempts && !job->ops->is_pending(job->arg, &job->req)) {
		job_finish(job, job->last_result);
		return;
	}
	job->start_ms = now_ms();
	if (job->req.delay_ms && usable)
		job_start_run(job, (struct fence_order){
			.verb = FENCE_STATUS, .limit_ms = job->req.delay_ms,
			.devices = target_level_devices(job->target, __builtin_ctzll(usable)),
			.done = on_power_status_during_delay,
		});
	else
		job_run_fence_attempt(timer);
}

static void on_job_cancel_timer(struct watch *timer)
{
	struct job *job = watch_owner(timer, struct job, timer);

	job_finish(job, job->last_result);
}

struct job *job_start(struct loop *loop, const struct vcs_fence_request *req,
		      struct target *target, const struct job_ops *ops, void *arg)
{
	struct job *job = or_abort(malloc(sizeof(*job)));

	*job = (struct job){
		.loop = loop, .req = *req, .target = target, .ops = ops, .arg = arg,
		.deadline = now_ms() + req->timeout_ms - MARGIN_MS,
		.last_result = VCS_FENCE_UNKNOWN, .text = "cancelled before it started",
	};
	loop_start_timer(loop, &job->timer, 0, job_start_attempt_with_delay);
	return job;
}

void job_request_cancel(struct job *job)
{
	if (job->cancelled)
		return;
	job->cancelled = true;
	if (job->run)
		fence_run_cancel(job->run);
	else
		loop_start_timer(job->loop, &job->timer, 0, on_job_cancel_timer);
}
