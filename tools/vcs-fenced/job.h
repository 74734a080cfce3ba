/* SPDX-License-Identifier: GPL-2.0-only */
/* One accepted fence request: tries until success, or no time is left. */
#ifndef FENCED_JOB_H
#define FENCED_JOB_H

#include <libvcs.h>
#include "lib/fence_agent.h"

struct job;

/* Called from the loop. */
struct job_ops {
	/* Before each further try: is the request wanted still? */
	bool (*is_pending)(void *arg, const struct vcs_fence_request *req);
	/* A try has failed, and another one follows. */
	void (*attempt_failed)(void *arg, const char *text);
	/*
	 * Once. Nobody has to wait until a node that is off is turned on again:
	 * the job does that afterwards.
	 */
	void (*report)(void *arg, enum vcs_fence_result result,
		       const char *text);
	/* Last: the job is gone. */
	void (*destroyed)(void *arg);
};

/* How long the kernel must wait for the answer. */
uint32_t job_timeout_ms(const struct target *target);

/* Takes @target over. */
struct job *job_start(struct loop *loop, const struct vcs_fence_request *req,
		      struct target *target, const struct job_ops *ops,
		      void *arg);
/*
 * Nobody wants it any more: kills the agent at once, and does not try again. The
 * answer comes when the agent has ended, for it may have acted.
 */
void job_cancel(struct job *job);
/* Kills the agent; nothing is called. */
void job_abort(struct job *job);

/*
 * What a run of the agent proves. Only an exit code of 0 says that the action
 * succeeded, and only 2 that a node is off.
 */
enum vcs_fence_result result_of_action(const struct agent_result *result);
enum vcs_fence_result result_of_status(const struct agent_result *result);

#endif
