// SPDX-License-Identifier: GPL-2.0-only
/*
 * A try goes through the levels of a node until one succeeds: the agent of each of
 * its devices runs its action, and is asked for the state where that is wanted.
 * Only when all of a level have said so is the node fenced. The kernel was told
 * how long all tries may take, so nothing but its own limit ends an agent early,
 * unless the request is cancelled.
 *
 * Of two nodes that do not hear each other each has the other fenced, and the kernel says
 * who goes first. The other one asks for the state before: if the node is off, nobody has to
 * wait. The state alone proves nothing (S3): many programs end with 2 when they do not work.
 */
#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>
#include "lib/clock.h"
#include "lib/log.h"
#include "lib/fence_distrust.h"
#include "job.h"

/* Kept for the answer to reach the kernel in time. */
#define MARGIN_MS	500

struct job {
	struct loop *loop;
	struct vcs_fence_request ticket;
	struct target *target;
	size_t at;		/* the device that is at it */
	struct device verbose;	/* the same, as its agent is told */
	struct agent *agent;
	struct watch timer;
	uint64_t began;		/* this try; as now_ms() */
	uint64_t deadline;	/* no try begins that may end later */
	int tries;
	bool maybe_off;		/* a device of this try may have switched it off */
	bool looked;		/* a device has said that the node seems to be off */
	bool hung;		/* an agent has reached its time limit */
	bool cancelled;
	enum vcs_fence_result last;	/* of the tries */
	char text[AGENT_TEXT_MAX + 1];	/* what came of the last try */
	const struct job_ops *ops;
	void *arg;
};

#define job_of(watch) \
	((struct job *)((char *)(watch) - offsetof(struct job, timer)))

enum vcs_fence_result judge_action(const struct agent_result *result)
{
	if (result->end != AGENT_EXITED)
		return VCS_FENCE_UNKNOWN;
	return result->code ? VCS_FENCE_FAILED : VCS_FENCE_SUCCESS;
}

enum vcs_fence_result judge_status(const struct agent_result *result)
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

uint32_t job_time_ms(const struct target *target)
{
	uint64_t ms = target_attempt_ms(target) + target->retry_delay * 1000ULL;

	ms = ms * (target->retries + 1) + MARGIN_MS;
	return ms < VCS_FENCE_TIMEOUT_MAX_MS ? ms : VCS_FENCE_TIMEOUT_MAX_MS;
}

static void job_free(struct job *job)
{
	loop_close(job->loop, &job->timer);
	target_free(job->target);
	free(job);
}

static void end_job(struct job *job)
{
	const struct job_ops *ops = job->ops;
	void *arg = job->arg;

	job_free(job);
	ops->over(arg);
}

static void finish(struct job *job, enum vcs_fence_result result)
{
	job->ops->answer(job->arg, result, job->text);
	end_job(job);
}

/* Everything that it said, where the summary has no room for it. */
static void log_words(const struct job *job, const struct agent_result *end)
{
	const char *line = end->output->text;

	if (!*line || !strcmp(line, end->summary))
		return;
	for (; *line; line += strlen(line) + 1)
		log_text(LOG_INFO, "%s: node %u: the agent said: %s",
			 job->ticket.cluster, job->ticket.nodeid, line);
}

/* Behind what others of this try have said; each device has its share. */
static void add_text(struct job *job, const char *text)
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

/* @what happened: into the log, and beside what others of this try have said. */
static void note(struct job *job, enum vcs_fence_result result,
		 const char *what, const struct agent_result *end)
{
	const struct device *device = &job->target->devices[job->at];
	char buf[2 * AGENT_TEXT_MAX];
	char said[AGENT_TEXT_MAX + 1];

	snprintf(buf, sizeof(buf), "%s%s%s%s %s",
		 job->cancelled ? "cancelled: " : "", device->name ?: "",
		 device->name ? ": " : "", what,
		 agent_describe_result(end, said, sizeof(said)));
	add_text(job, buf);
	log_text(result == VCS_FENCE_SUCCESS ? LOG_NOTICE : LOG_WARNING,
		 "%s: node %u: try %d: %s", job->ticket.cluster,
		 job->ticket.nodeid, job->tries, buf);
	if (result != VCS_FENCE_SUCCESS)
		log_words(job, end);
}

static void run_for(struct job *job, const char *action, uint64_t limit_ms,
		    agent_done done)
{
	const struct device *device = &job->target->devices[job->at];

	if (limit_ms > device->timeout * 1000ULL)
		limit_ms = device->timeout * 1000ULL;
	if (job->tries > 1)
		device = device_verbose(device, &job->verbose);
	job->agent = agent_start(job->loop, device, action, limit_ms, done, job);
}

static void run(struct job *job, const char *action, agent_done done)
{
	run_for(job, action, UINT64_MAX, done);
}

static void begin_try(struct watch *timer);

/*
 * Nobody waits for it any more. A device may have switched the node off. That is not undone here
 * (S3): another node may be at it, and an "on" would come between its "off" of one device and of
 * the next.
 */
static void spare(struct job *job, enum vcs_fence_result result)
{
	if (job->maybe_off)
		log_text(LOG_WARNING,
			 "%s: node %u: the fence was cancelled halfway: see that each of its power supplies is on, if it lives on",
			 job->ticket.cluster, job->ticket.nodeid);
	finish(job, result);
}

/* A node whose agent hangs here may be fenced sooner by another node. */
static void again(struct job *job, enum vcs_fence_result result)
{
	uint64_t delay = job->target->retry_delay * 1000ULL;
	uint64_t longest = job->ticket.delay_ms + target_attempt_ms(job->target);

	job->last = result;
	if (job->cancelled) {
		spare(job, result);
	} else if (job->hung || job->tries > job->target->retries ||
		 now_ms() + delay + longest > job->deadline) {
		finish(job, result);
	} else {
		job->ops->tried(job->arg, job->text);
		loop_timer(job->loop, &job->timer, delay, begin_try);
	}
}

/* Levels that leave the node running are of no use where it has to be off. */
static bool skip_useless(struct job *job, size_t *at)
{
	while (*at < job->target->nr_devices && job->ticket.need_power_off &&
	       target_level_is_storage(job->target, *at))
		++*at;
	return *at < job->target->nr_devices;
}

/* The next device, if it is of the same level, or not. */
static bool next(struct job *job, bool same_level)
{
	const struct target *target = job->target;
	unsigned int level = target->devices[job->at].level;
	size_t at = job->at + 1;

	while (!same_level && at < target->nr_devices &&
	       target->devices[at].level == level)
		at++;
	if (at == target->nr_devices ||
	    (same_level && target->devices[at].level != level) ||
	    (!same_level && !skip_useless(job, &at)))
		return false;
	job->at = at;
	return true;
}

static void turn_on(struct job *job);

static void turned_on(void *arg, const struct agent_result *end)
{
	struct job *job = arg;
	char buf[AGENT_TEXT_MAX + 1];

	job->agent = NULL;
	if (judge_action(end) != VCS_FENCE_SUCCESS) {
		log_text(LOG_WARNING,
			 "%s: node %u is fenced; turn it on by hand, for %s did not: %s",
			 job->ticket.cluster, job->ticket.nodeid,
			 job->target->devices[job->at].agent,
			 agent_describe_result(end, buf, sizeof(buf)));
		log_words(job, end);
		end_job(job);
	} else if (next(job, true)) {
		turn_on(job);
	} else {
		end_job(job);
	}
}

/*
 * By each device that has cut the power and shall restart the node, in the order in which they did.
 * The first failure ends it. If the node has to be fenced again, no late "on" of one device
 * may come between the "off" of both.
 */
static void turn_on(struct job *job)
{
	const struct device *device;

	do {
		device = &job->target->devices[job->at];
		if (!device->storage && !strcmp(device->action, "reboot") &&
		    !device_is_reboot_only(device)) {
			run(job, "on", turned_on);
			return;
		}
	} while (next(job, true));
	end_job(job);
}

/* All devices of this level have said that the node is off, or cut off from its storage. */
static void fenced(struct job *job)
{
	const struct device *devices = job->target->devices;
	unsigned int level = devices[job->at].level;
	bool storage = target_level_is_storage(job->target, job->at);
	size_t first = job->at;

	while (first && devices[first - 1].level == level)
		first--;
	job->ops->answer(job->arg, storage ? VCS_FENCE_STORAGE :
					     VCS_FENCE_SUCCESS, job->text);
	if (storage) {
		end_job(job);
		return;
	}
	job->at = first;
	turn_on(job);
}

static void fence(struct job *job);

static bool is_distrusted(const struct job *job)
{
	return distrust_lookup(job->ticket.cluster, job->ticket.nodeid,
			       &job->target->devices[job->at]);
}

static void note_distrust(struct job *job)
{
	char text[2 * AGENT_TEXT_MAX];

	snprintf(text, sizeof(text), "%s " DISTRUST_REASON ": " DISTRUST_REMEDY,
		 job->target->devices[job->at].name ?: "the fence device");
	add_text(job, text);
}

static void device_done(struct job *job, enum vcs_fence_result result,
			const struct agent_result *end)
{
	/* S10: the device may have been found out while its agent ran. */
	if (result == VCS_FENCE_SUCCESS && is_distrusted(job)) {
		note_distrust(job);
		result = VCS_FENCE_FAILED;
	}
	job->hung |= end->end == AGENT_TIMEOUT;
	if (result != VCS_FENCE_SUCCESS) {
		if (!job->cancelled && next(job, false))
			fence(job);
		else
			again(job, result);
	} else if (!next(job, true)) {
		fenced(job);
	} else if (job->cancelled) {
		/* Off by one of its devices is not off. */
		spare(job, VCS_FENCE_UNKNOWN);
	} else {
		fence(job);
	}
}

static void status_done(void *arg, const struct agent_result *end)
{
	struct job *job = arg;
	enum vcs_fence_result result = judge_status(end);

	job->agent = NULL;
	note(job, result, result == VCS_FENCE_SUCCESS ? "verified off:" :
		  result == VCS_FENCE_FAILED ? "said success, but is still on:" :
		  "said success, state is not known:", end);
	device_done(job, result, end);
}

static void action_done(void *arg, const struct agent_result *end)
{
	struct job *job = arg;
	enum vcs_fence_result result = judge_action(end);
	bool verify = job->target->devices[job->at].verify;

	job->agent = NULL;
	/* One that says no has done nothing. */
	job->maybe_off |= result != VCS_FENCE_FAILED;
	if (result == VCS_FENCE_SUCCESS && verify) {
		/* Until it is verified, nothing is known. */
		note(job, VCS_FENCE_UNKNOWN, "not verified yet:", end);
		if (job->cancelled)
			spare(job, VCS_FENCE_UNKNOWN);
		else
			run(job, "status", status_done);
		return;
	}
	note(job, result, target_action(job->target, job->at), end);
	device_done(job, result, end);
}

/* S10. The agent is not run: by now it might power off a healthy machine. */
static void skip_distrusted(struct job *job)
{
	const struct agent_result not_started = { .end = AGENT_NO_START };

	note_distrust(job);
	device_done(job, VCS_FENCE_FAILED, &not_started);
}

static void fence(struct job *job)
{
	if (is_distrusted(job))
		skip_distrusted(job);
	else
		run(job, target_action(job->target, job->at), action_done);
}

static void attempt(struct watch *timer)
{
	struct job *job = job_of(timer);

	job->tries++;
	job->at = 0;
	job->maybe_off = false;
	job->text[0] = '\0';
	if (skip_useless(job, &job->at)) {
		fence(job);
		return;
	}
	add_text(job,
		 "it has to be off, and its devices only cut it off from its storage: turn it off, then vcsctl confirm");
	finish(job, VCS_FENCE_FAILED);
}

/* Not known to be off: now the other node has its head start. */
static void wait_for_turn(struct job *job)
{
	uint64_t took = now_ms() - job->began, delay = job->ticket.delay_ms;

	loop_timer(job->loop, &job->timer, delay > took ? delay - took : 0,
		   attempt);
}

static void look(struct watch *timer);

static void looked(void *arg, const struct agent_result *end)
{
	struct job *job = arg;
	enum vcs_fence_result result = judge_status(end);

	job->agent = NULL;
	if (job->cancelled) {
		finish(job, VCS_FENCE_UNKNOWN);
	} else if (result != VCS_FENCE_SUCCESS || is_distrusted(job)) {
		wait_for_turn(job);
	} else {
		if (!job->looked)
			job->text[0] = '\0';
		job->looked = true;
		note(job, result, "seems to be off:", end);
		if (next(job, true))
			look(&job->timer);
		else
			loop_timer(job->loop, &job->timer, 0, attempt);
	}
}

/* For no longer than it would have to wait anyway. */
static void look(struct watch *timer)
{
	struct job *job = job_of(timer);

	run_for(job, "status", job->ticket.delay_ms, looked);
}

/* The other node may be trying again, too: it has its head start each time. */
static void begin_try(struct watch *timer)
{
	struct job *job = job_of(timer);

	if (job->tries && !job->ops->wanted(job->arg, &job->ticket)) {
		finish(job, job->last);
		return;
	}
	job->began = now_ms();
	job->at = 0;
	job->looked = false;
	if (job->ticket.delay_ms && skip_useless(job, &job->at))
		look(timer);
	else
		attempt(timer);
}

static void cancelled(struct watch *timer)
{
	struct job *job = job_of(timer);

	finish(job, job->last);
}

struct job *job_start(struct loop *loop, const struct vcs_fence_request *ticket,
		      struct target *target, const struct job_ops *ops,
		      void *arg)
{
	struct job *job = calloc(1, sizeof(*job));

	if (!job)
		err(1, "job");
	job->loop = loop;
	job->ticket = *ticket;
	job->target = target;
	job->timer.fd = -1;
	job->deadline = now_ms() + ticket->timeout_ms - MARGIN_MS;
	job->last = VCS_FENCE_UNKNOWN;
	snprintf(job->text, sizeof(job->text), "cancelled before it began");
	job->ops = ops;
	job->arg = arg;
	loop_timer(loop, &job->timer, 0, begin_try);
	return job;
}

void job_cancel(struct job *job)
{
	if (job->cancelled)
		return;
	job->cancelled = true;
	if (job->agent) {
		agent_kill(job->agent);
		return;
	}
	loop_timer(job->loop, &job->timer, 0, cancelled);
}

void job_abort(struct job *job)
{
	if (job->agent)
		agent_abort(job->agent);
	job_free(job);
}
