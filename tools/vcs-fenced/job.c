// SPDX-License-Identifier: GPL-2.0-only
/*
 * Executes one fence request. Each attempt tries the node's fence levels in order. A level succeeds
 * when all its devices have completed their action and, with verify=1, confirmed the result. An
 * agent is killed only when its own timeout expires or the request is cancelled.
 *
 * In a fence race the kernel gives one of the two nodes a fence delay. That node first queries the
 * power status, and skips the delay if its peer is already off. The fence action still runs in that
 * case, because exit code 2 ("off") may also come from an agent that has failed (safety.rst, S3).
 */
#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>
#include "lib/clock.h"
#include "lib/log.h"
#include "lib/fence_distrust.h"
#include "fenced.h"

/* Time reserved for reporting the result to the kernel. */
#define MARGIN_MS	500

struct job {
	struct loop *loop;
	struct vcs_fence_request req;
	struct target *target;
	size_t cur;		/* index of the current device */
	/* For a retry, a copy of the current device with verbose agent output enabled. */
	struct device verbose;
	struct agent *agent;
	struct watch timer;
	uint64_t start_ms;	/* start of this attempt, from now_ms() */
	uint64_t deadline;	/* no attempt may run past this time */
	int attempts;
	bool maybe_off;		/* this attempt may have switched off a power supply */
	bool reported_off;	/* a device reported "off" during the fence delay */
	bool timed_out;		/* an agent timed out */
	bool cancelled;
	enum vcs_fence_result last_result;	/* result of the last attempt */
	char text[AGENT_TEXT_MAX + 1];		/* log text of the last attempt's results */
	const struct job_ops *ops;
	void *arg;
};

enum vcs_fence_result fence_result_from_action(const struct agent_result *result)
{
	if (result->end != AGENT_EXITED)
		return VCS_FENCE_UNKNOWN;
	return result->code ? VCS_FENCE_FAILED : VCS_FENCE_SUCCESS;
}

enum vcs_fence_result fence_result_from_status(const struct agent_result *result)
{
	if (result->end != AGENT_EXITED)
		return VCS_FENCE_UNKNOWN;
	switch (result->code) {
	case 2:
		return VCS_FENCE_SUCCESS;
	case 0:
		return VCS_FENCE_FAILED;
	default:
		return VCS_FENCE_UNKNOWN;
	}
}

uint32_t job_timeout_ms(const struct target *target)
{
	uint64_t ms = target_max_attempt_ms(target) + target->retry_delay * 1000ULL;

	ms = ms * (target->retries + 1) + MARGIN_MS;
	return ms < VCS_FENCE_TIMEOUT_MAX_MS ? ms : VCS_FENCE_TIMEOUT_MAX_MS;
}

static void job_free(struct job *job)
{
	watch_stop(&job->timer);
	target_free(job->target);
	free(job);
}

static void job_destroy(struct job *job)
{
	const struct job_ops *ops = job->ops;
	void *arg = job->arg;

	job_free(job);
	ops->destroyed(arg);
}

static void job_finish(struct job *job, enum vcs_fence_result result)
{
	job->ops->report(job->arg, result, job->text);
	job_destroy(job);
}

/* Logs the agent's full output, unless the output is the same as the one-line summary. */
static void job_log_agent_output(const struct job *job, const struct agent_result *run_result)
{
	const char *line = run_result->output->text;

	if (!*line || !strcmp(line, run_result->summary))
		return;
	for (; *line; line += strlen(line) + 1)
		log_text(LOG_INFO, "%s: node %u: agent output: %s",
			 job->req.cluster, job->req.nodeid, line);
}

/* Appends @text to job->text, truncated so that each device gets an equal share of the buffer. */
static void job_append_result_text(struct job *job, const char *text)
{
	size_t share = AGENT_TEXT_MAX / job->target->nr_devices;
	size_t at = strlen(job->text), len = strlen(text);

	if (at > AGENT_TEXT_MAX - share)
		at = AGENT_TEXT_MAX - share;
	if (at && share > 2) {
		memcpy(job->text + at, "; ", 2);
		at += 2;
		share -= 2;
	}
	if (len > share)
		len = share;
	memcpy(job->text + at, text, len);
	job->text[at + len] = '\0';
}

/* Logs an agent's result, and adds the result to the description of this attempt. */
static void job_record_result(struct job *job, enum vcs_fence_result result,
			      const char *what, const struct agent_result *run_result)
{
	const struct device *device = &job->target->devices[job->cur];
	char buf[2 * AGENT_TEXT_MAX];
	char description[AGENT_TEXT_MAX + 1];

	snprintf(buf, sizeof(buf), "%s%s%s%s %s",
		 job->cancelled ? "cancelled: " : "", device->name ?: "",
		 device->name ? ": " : "", what,
		 agent_describe_result(run_result, description, sizeof(description)));
	job_append_result_text(job, buf);
	log_text(result == VCS_FENCE_SUCCESS ? LOG_NOTICE : LOG_WARNING,
		 "%s: node %u: attempt %d: %s", job->req.cluster,
		 job->req.nodeid, job->attempts, buf);
	if (result != VCS_FENCE_SUCCESS)
		job_log_agent_output(job, run_result);
}

static void job_start_agent_with_timeout(struct job *job, const char *action, uint64_t limit_ms,
					 agent_done done)
{
	const struct device *device = &job->target->devices[job->cur];

	if (limit_ms > device->timeout * 1000ULL)
		limit_ms = device->timeout * 1000ULL;
	if (job->attempts > 1)
		device = device_with_verbose_options(device, &job->verbose);
	job->agent = agent_start(job->loop, device, action, limit_ms, done, job);
}

static void job_start_agent(struct job *job, const char *action, agent_done done)
{
	job_start_agent_with_timeout(job, action, UINT64_MAX, done);
}

static void job_start_attempt_with_delay(struct watch *timer);

/*
 * Finishes a cancelled job without restoring power. Another node may be switching off the same
 * target's power supplies one by one. An "on" from this node could then keep the target running on
 * one supply (safety.rst, S3).
 */
static void job_finish_cancelled(struct job *job, enum vcs_fence_result result)
{
	if (job->maybe_off)
		log_text(LOG_WARNING,
			 "%s: node %u: fence cancelled while in progress: if the node is still running, check that all its power supplies are on",
			 job->req.cluster, job->req.nodeid);
	job_finish(job, result);
}

/*
 * Schedules a retry, or finishes the job. There is no retry after an agent timeout, because another
 * node may be able to fence sooner.
 */
static void job_retry_or_finish(struct job *job, enum vcs_fence_result result)
{
	uint64_t delay = job->target->retry_delay * 1000ULL;
	uint64_t longest = job->req.delay_ms + target_max_attempt_ms(job->target);

	job->last_result = result;
	if (job->cancelled) {
		job_finish_cancelled(job, result);
	} else if (job->timed_out || job->attempts > job->target->retries ||
		   now_ms() + delay + longest > job->deadline) {
		job_finish(job, result);
	} else {
		job->ops->attempt_failed(job->arg, job->text);
		loop_start_timer(job->loop, &job->timer, delay, job_start_attempt_with_delay);
	}
}

/*
 * If the request requires a power-off, advances the device index *@at past any levels that only
 * fence storage. Returns false if no device is left.
 */
static bool skip_storage_fence_levels(struct job *job, size_t *at)
{
	while (*at < job->target->nr_devices && job->req.need_power_off &&
	       target_level_is_storage(job->target, *at))
		++*at;
	return *at < job->target->nr_devices;
}

/*
 * Advances to the next device in this level if @same_level, or else to the next level. Returns
 * false if there is no such device or level.
 */
static bool job_select_next_device(struct job *job, bool same_level)
{
	const struct target *target = job->target;
	unsigned int level = target->devices[job->cur].level;
	size_t at = job->cur + 1;

	while (!same_level && at < target->nr_devices && target->devices[at].level == level)
		at++;
	if (at == target->nr_devices ||
	    (same_level && target->devices[at].level != level) ||
	    (!same_level && !skip_storage_fence_levels(job, &at)))
		return false;
	job->cur = at;
	return true;
}

static void job_power_on_next_or_destroy(struct job *job);

static void power_on_done(void *arg, const struct agent_result *run_result)
{
	struct job *job = arg;
	char buf[AGENT_TEXT_MAX + 1];

	job->agent = NULL;
	if (fence_result_from_action(run_result) != VCS_FENCE_SUCCESS) {
		log_text(LOG_WARNING,
			 "%s: node %u is fenced, but must be powered on manually: %s failed: %s",
			 job->req.cluster, job->req.nodeid, job->target->devices[job->cur].agent,
			 agent_describe_result(run_result, buf, sizeof(buf)));
		job_log_agent_output(job, run_result);
		job_destroy(job);
	} else if (job_select_next_device(job, true)) {
		job_power_on_next_or_destroy(job);
	} else {
		job_destroy(job);
	}
}

/*
 * Runs the "on" action for the next device of this level that has action=reboot. Frees the job if
 * no such device is left, or if the node must stay off. A failed "on" also ends the job. The "on"
 * action is not retried, because a late "on" could interfere with a new fence of the same node.
 */
static void job_power_on_next_or_destroy(struct job *job)
{
	const struct device *device;

	do {
		device = &job->target->devices[job->cur];
		if (!device->storage && !strcmp(device->action, "reboot") &&
		    !device_is_reboot_only(device)) {
			if (job->ops->must_stay_off(job->arg, &job->req))
				break;
			job_start_agent(job, "on", power_on_done);
			return;
		}
	} while (job_select_next_device(job, true));
	job_destroy(job);
}

/* Reports the fence as successful, then restores power on the devices with action=reboot. */
static void job_report_success_and_power_on(struct job *job)
{
	const struct device *devices = job->target->devices;
	unsigned int level = devices[job->cur].level;
	bool storage = target_level_is_storage(job->target, job->cur);
	size_t first = job->cur;

	while (first && devices[first - 1].level == level)
		first--;
	job->ops->report(job->arg, storage ? VCS_FENCE_STORAGE : VCS_FENCE_SUCCESS, job->text);
	if (storage) {
		job_destroy(job);
		return;
	}
	job->cur = first;
	job_power_on_next_or_destroy(job);
}

static void job_fence_with_current_device(struct job *job);

static bool current_device_is_distrusted(const struct job *job)
{
	return distrust_lookup(job->req.cluster, job->req.nodeid, &job->target->devices[job->cur]);
}

static void job_append_distrust_reason(struct job *job)
{
	char text[2 * AGENT_TEXT_MAX];

	snprintf(text, sizeof(text), "%s " DISTRUST_REASON ": " DISTRUST_REMEDY,
		 job->target->devices[job->cur].name ?: "the fence device");
	job_append_result_text(job, text);
}

static void job_handle_device_result(struct job *job, enum vcs_fence_result result,
				     const struct agent_result *run_result)
{
	/* The device may have become distrusted while its agent ran (safety.rst, S10). */
	if (result == VCS_FENCE_SUCCESS && current_device_is_distrusted(job)) {
		job_append_distrust_reason(job);
		result = VCS_FENCE_FAILED;
	}
	job->timed_out |= run_result->end == AGENT_TIMEOUT;
	if (result != VCS_FENCE_SUCCESS) {
		if (!job->cancelled && job_select_next_device(job, false))
			job_fence_with_current_device(job);
		else
			job_retry_or_finish(job, result);
	} else if (!job_select_next_device(job, true)) {
		job_report_success_and_power_on(job);
	} else if (job->cancelled) {
		/* Not all devices of this level have run, so the node may still have power. */
		job_finish_cancelled(job, VCS_FENCE_UNKNOWN);
	} else {
		job_fence_with_current_device(job);
	}
}

static void on_power_status_after_fence(void *arg, const struct agent_result *run_result)
{
	struct job *job = arg;
	enum vcs_fence_result result = fence_result_from_status(run_result);

	job->agent = NULL;
	job_record_result(job, result, result == VCS_FENCE_SUCCESS ? "verified off:" :
			  result == VCS_FENCE_FAILED ? "reported success, but is still on:" :
			  "reported success, but status is unknown:", run_result);
	job_handle_device_result(job, result, run_result);
}

static void fence_action_done(void *arg, const struct agent_result *run_result)
{
	struct job *job = arg;
	enum vcs_fence_result result = fence_result_from_action(run_result);
	bool verify = job->target->devices[job->cur].verify;

	job->agent = NULL;
	/* An agent that reports failure is assumed to have changed nothing. */
	job->maybe_off |= result != VCS_FENCE_FAILED;
	if (result == VCS_FENCE_SUCCESS && verify) {
		/* The result is unknown until the agent's "status" action reports "off". */
		job_record_result(job, VCS_FENCE_UNKNOWN, "not verified yet:", run_result);
		if (job->cancelled)
			job_finish_cancelled(job, VCS_FENCE_UNKNOWN);
		else
			job_start_agent(job, "status", on_power_status_after_fence);
		return;
	}
	job_record_result(job, result, target_fence_action(job->target, job->cur), run_result);
	job_handle_device_result(job, result, run_result);
}

/* Treats a distrusted device as failed, because it may control another host (safety.rst, S10). */
static void skip_distrusted_device(struct job *job)
{
	const struct agent_result not_started = { .end = AGENT_NO_START };

	job_append_distrust_reason(job);
	job_handle_device_result(job, VCS_FENCE_FAILED, &not_started);
}

static void job_fence_with_current_device(struct job *job)
{
	if (current_device_is_distrusted(job))
		skip_distrusted_device(job);
	else
		job_start_agent(job, target_fence_action(job->target, job->cur), fence_action_done);
}

static void job_run_fence_attempt(struct watch *timer)
{
	struct job *job = watch_owner(timer, struct job, timer);

	job->attempts++;
	job->cur = 0;
	job->maybe_off = false;
	job->text[0] = '\0';
	if (skip_storage_fence_levels(job, &job->cur)) {
		job_fence_with_current_device(job);
		return;
	}
	job_append_result_text(job,
			       "the node must be powered off, but has only storage fence devices: power it off, then run \"vcsctl fence confirm\"");
	job_finish(job, VCS_FENCE_FAILED);
}

/* The target is not known to be off, so wait for the rest of the fence delay. */
static void job_schedule_attempt_after_delay(struct job *job)
{
	uint64_t elapsed = now_ms() - job->start_ms, delay = job->req.delay_ms;

	loop_start_timer(job->loop, &job->timer, delay > elapsed ? delay - elapsed : 0,
			 job_run_fence_attempt);
}

static void job_query_power_during_delay(struct watch *timer);

static void on_power_status_during_delay(void *arg, const struct agent_result *run_result)
{
	struct job *job = arg;
	enum vcs_fence_result result = fence_result_from_status(run_result);

	job->agent = NULL;
	if (job->cancelled) {
		job_finish(job, VCS_FENCE_UNKNOWN);
	} else if (result != VCS_FENCE_SUCCESS || current_device_is_distrusted(job)) {
		job_schedule_attempt_after_delay(job);
	} else {
		if (!job->reported_off)
			job->text[0] = '\0';
		job->reported_off = true;
		job_record_result(job, result, "status is off:", run_result);
		if (job_select_next_device(job, true))
			job_query_power_during_delay(&job->timer);
		else
			loop_start_timer(job->loop, &job->timer, 0, job_run_fence_attempt);
	}
}

/* Queries the target's power status. The agent's timeout is capped at the fence delay. */
static void job_query_power_during_delay(struct watch *timer)
{
	struct job *job = watch_owner(timer, struct job, timer);

	job_start_agent_with_timeout(job, "status", job->req.delay_ms,
				     on_power_status_during_delay);
}

/*
 * Starts a fence attempt. The fence delay also applies to retries, because the target may still be
 * trying to fence this node.
 */
static void job_start_attempt_with_delay(struct watch *timer)
{
	struct job *job = watch_owner(timer, struct job, timer);

	if (job->attempts && !job->ops->is_pending(job->arg, &job->req)) {
		job_finish(job, job->last_result);
		return;
	}
	job->start_ms = now_ms();
	job->cur = 0;
	job->reported_off = false;
	if (job->req.delay_ms && skip_storage_fence_levels(job, &job->cur))
		job_query_power_during_delay(timer);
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
	struct job *job = calloc(1, sizeof(*job));

	if (!job)
		err(1, "cannot allocate a fence job");
	job->loop = loop;
	job->req = *req;
	job->target = target;
	job->deadline = now_ms() + req->timeout_ms - MARGIN_MS;
	job->last_result = VCS_FENCE_UNKNOWN;
	snprintf(job->text, sizeof(job->text), "cancelled before it started");
	job->ops = ops;
	job->arg = arg;
	loop_start_timer(loop, &job->timer, 0, job_start_attempt_with_delay);
	return job;
}

void job_request_cancel(struct job *job)
{
	if (job->cancelled)
		return;
	job->cancelled = true;
	if (job->agent)
		agent_kill(job->agent);
	else
		loop_start_timer(job->loop, &job->timer, 0, on_job_cancel_timer);
}

void job_abort(struct job *job)
{
	if (job->agent)
		agent_abort(job->agent);
	job_free(job);
}
