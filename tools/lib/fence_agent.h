/* SPDX-License-Identifier: GPL-2.0-only */
/* One run of a fence agent: a process group with a time limit. */
#ifndef LIB_FENCE_AGENT_H
#define LIB_FENCE_AGENT_H

#include <stdbool.h>
#include <sys/types.h>
#include "fence_conf.h"
#include "loop.h"
#include "agent_output.h"

#define AGENT_TEXT_MAX	191	/* what the kernel takes */
/* How long an agent may take to end after SIGTERM, and again after SIGKILL. */
#define AGENT_GRACE_MS	2000

enum agent_end {
	AGENT_EXITED,		/* with a code */
	AGENT_KILLED,		/* by a signal that is not ours */
	AGENT_TIMEOUT,		/* so it was killed */
	AGENT_NO_START,
};

struct agent_result {
	enum agent_end end;
	int code;		/* exit code or signal */
	char summary[AGENT_TEXT_MAX + 1];	/* its words, the ones that say why */
	const struct agent_output *output;	/* all of them, until the callback returns */
};

/* "exit 1: Connection timed out" */
const char *agent_describe_result(const struct agent_result *result, char *buf,
				  size_t len);
/*
 * The same device, for a second run after a failure: agents say why only when they are asked to.
 * It may be in @copy.
 */
const struct device *device_verbose(const struct device *device,
				    struct device *copy);

struct agent;
/*
 * Called once, from the loop. The agent is gone then, or it hangs in the kernel after SIGKILL,
 * and runs no more code of its own.
 */
typedef void (*agent_done)(void *arg, const struct agent_result *result);

/* @limit_ms: then SIGTERM; AGENT_GRACE_MS after that, SIGKILL. */
struct agent *agent_start(struct loop *loop, const struct device *device,
			  const char *action, uint64_t limit_ms,
			  agent_done done, void *arg);
/* For a query that no recovery waits for: normal priority, and the device's time limit. */
struct agent *agent_start_background(struct loop *loop, const struct device *device,
				     const char *action, agent_done done);
/* Runs an agent to its end, with the device's time limit. The result has no words. */
struct agent_result agent_run(const struct device *device, const char *action);
/* Kills it at once; done is called from the loop, as after its time limit. */
void agent_kill(struct agent *agent);
/* Kills it at once, and gives it a moment to end; done is not called. */
void agent_abort(struct agent *agent);

#endif
