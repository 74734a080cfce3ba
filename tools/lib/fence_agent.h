/* SPDX-License-Identifier: GPL-2.0-only */
/* Running fence agents: their output, their results, and power status queries. */
#ifndef LIB_FENCE_AGENT_H
#define LIB_FENCE_AGENT_H

#include <stdbool.h>
#include <sys/types.h>
#include "fence_conf.h"
#include "loop.h"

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

/*
 * Returns true if the option @name suggests a secret, such as a password or token. A name that ends
 * in "file", "path" or "script" does not count.
 */
bool is_secret_name(const char *name);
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
};

/* Formats a result, for example "exit 1: Connection timed out". Returns @buf. */
const char *agent_describe_result(const struct agent_result *result, char *buf, size_t len);
/*
 * Prepares to rerun a failed agent in verbose mode, because most agents explain a failure only in
 * that mode. Returns @copy, filled in with @device plus the agent's verbose options. If @device
 * already has a verbose option, or has no room for more options, returns @device itself.
 */
const struct device *device_with_verbose_options(const struct device *device, struct device *copy);

struct agent;
/*
 * Called once from the event loop, when the agent has exited or is stuck in the kernel despite
 * SIGKILL. In both cases, the agent can no longer execute user-space code.
 */
typedef void (*agent_done)(void *arg, const struct agent_result *result);

/* Starts an agent, which gets SIGTERM after @limit_ms, and SIGKILL AGENT_GRACE_MS later. */
struct agent *agent_start(struct loop *loop, const struct device *device,
			  const char *action, uint64_t limit_ms, agent_done done, void *arg);
/*
 * Like agent_start(), but for actions other than fencing. The agent runs at normal priority, with
 * the device's timeout.
 */
struct agent *agent_start_background(struct loop *loop, const struct device *device,
				     const char *action, agent_done done);
/* Runs an agent synchronously with the device's timeout. The result's @output is NULL. */
struct agent_result agent_run(const struct device *device, const char *action);
/* Kills the agent immediately. The callback is still called from the event loop. */
void agent_kill(struct agent *agent);
/* Kills the agent and waits briefly for it to exit. The callback is not called. */
void agent_abort(struct agent *agent);

struct device_status {
	const struct target *target;
	const struct device *device;
	bool ok;
	const char *text;	/* "ok, the node is on", or an error message */
	/* The agent's full output, in the same format as agent_output.text. */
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
