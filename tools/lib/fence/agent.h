/* SPDX-License-Identifier: GPL-2.0-only */
/* Running fence agents: their output, their results, and power status queries. */
#ifndef LIB_FENCE_AGENT_H
#define LIB_FENCE_AGENT_H

#include "lib/sys/loop.h"
#include "conf.h"

/* If an agent's output is too long, only its beginning and its end are kept. */
#define AGENT_OUTPUT_HEAD	4096
#define AGENT_OUTPUT_MAX	16384

struct agent_output {
	size_t len;
	bool truncated;		/* the middle of the output was dropped */
	/*
	 * The raw output. agent_output_sanitize() turns it into a sequence of NUL-terminated lines,
	 * which ends with an empty string.
	 */
	char text[AGENT_OUTPUT_MAX + 2];
};

void agent_output_append(struct agent_output *output, const char *data, size_t len);
/* Splits the output into printable lines. Masks secrets, and drops timestamps and empty lines. */
void agent_output_sanitize(struct agent_output *output, const struct device *device);
/* Joins the most relevant lines of sanitized output into one line of at most @size bytes. */
void agent_output_summarize(const struct agent_output *output, char *line, size_t size);

/* Masks the secrets of @device in @text, including their quoted and encoded forms. */
void redact_secrets(char *text, const struct device *device);

#define AGENT_TEXT_MAX	191	/* longest fence result message that the kernel accepts */
/* How long an agent gets to exit after SIGTERM, and again after SIGKILL. */
#define AGENT_GRACE_MS	2000

enum agent_end {
	AGENT_EXITED,
	AGENT_KILLED,		/* killed by a signal, but not because of a timeout */
	AGENT_TIMEOUT,		/* killed because it timed out */
	AGENT_NO_START,
};

struct agent_result {
	enum agent_end end;
	int code;		/* exit code or signal number */
	char summary[AGENT_TEXT_MAX + 1];	/* the most relevant output lines */
	const struct agent_output *output;	/* valid only in the agent_done callback */
	/* Likewise. The unfiltered standard output of "metadata" and "list", and otherwise "". */
	const char *reply;
};

/* Formats a result, for example "exit 1: Connection timed out". Returns @buf. */
const char *agent_describe_result(const struct agent_result *result, char *buf, size_t len);

struct agent;
/*
 * Called once from the event loop, when the agent has exited or is stuck in the kernel despite
 * SIGKILL. In both cases, the agent can no longer execute user-space code.
 */
typedef void (*agent_done)(void *arg, const struct agent_result *result);

struct agent_call {
	const struct device *device;	/* must outlive the agent */
	const char *action;
	/* The agent gets SIGTERM after this time, and SIGKILL AGENT_GRACE_MS later. */
	uint64_t limit_ms;
	bool background;		/* run at normal priority */
	/* If set, runs in the agent's process instead of the agent, and returns its exit status. */
	int (*builtin)(const struct device *device);
};

/* Starts one run of an agent. Only the executor, run.c, knows what to run. */
struct agent *agent_start(struct loop *loop, const struct agent_call *call, agent_done done,
			  void *arg);
/* Kills the agent immediately. The callback is still called from the event loop. */
void agent_kill(struct agent *agent);
/* Kills the agent and waits briefly for it to exit. The callback is not called. */
void agent_abort(struct agent *agent);

struct device_status {
	const struct target *target;
	const struct device *device;
	bool ok;
	const char *text;	/* "ok, the node is on", or an error message */
	/* The agent's full output after a failure, in the format of agent_output.text. */
	const char *details;
};

typedef void (*device_status_fn)(void *arg, const struct device_status *status);

/*
 * Queries the power status from each fence device of @targets, and passes the results to @report in
 * order. The queries run in parallel, but each device handles only one query at a time.
 */
void fence_query_devices(struct target *const *targets, size_t nr, device_status_fn report,
			 void *arg);

#endif
