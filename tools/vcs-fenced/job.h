/* SPDX-License-Identifier: GPL-2.0-only */
/* Executes one accepted fence request, with retries until it succeeds or times out. */
#ifndef FENCED_JOB_H
#define FENCED_JOB_H

#include <libvcs.h>
#include "lib/fence_agent.h"

struct job;

/* All callbacks run from the event loop. */
struct job_ops {
	/* Called before each retry. Returning false ends the job. */
	bool (*is_pending)(void *arg, const struct vcs_fence_request *req);
	/* An attempt has failed and will be retried. */
	void (*attempt_failed)(void *arg, const char *text);
	/* Called once. For action=reboot, the job restores power after this call. */
	void (*report)(void *arg, enum vcs_fence_result result, const char *text);
	/* Called last, after the job has been freed. */
	void (*destroyed)(void *arg);
};

/* Returns how long the kernel must wait for the result. */
uint32_t job_timeout_ms(const struct target *target);

/* Takes ownership of @target. */
struct job *job_start(struct loop *loop, const struct vcs_fence_request *req,
		      struct target *target, const struct job_ops *ops, void *arg);
/*
 * Kills the agent and stops retrying. The result is reported only after the agent has exited,
 * because it may already have acted.
 */
void job_cancel(struct job *job);
/* Kills the agent and frees the job without calling any callback. */
void job_abort(struct job *job);

/* Interpret an agent's exit code. Success is 0 for an action, and 2 ("off") for "status". */
enum vcs_fence_result result_of_action(const struct agent_result *result);
enum vcs_fence_result result_of_status(const struct agent_result *result);

#endif
