/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A timeline lists actions of daemons and their expected results, one per line:
 *
 *	[+MS] [NAME:] VERB [ARGUMENT]... [=> ERRNO ["PART OF THE MESSAGE"]]
 *
 * The step is delayed by MS milliseconds. NAME is the daemon that acts, and defaults to "one". Each
 * daemon has its own socket, which is opened on first use.
 *
 * Without "=>", the step must succeed. With "=>", the step must fail with ERRNO and an error
 * message, and must leave the visible state unchanged. The message "-" means that the kernel must
 * send no error message. "~>" is like "=>" but does not compare the state; use it while the state
 * is changing for other reasons.
 *
 * "#" begins a comment. The verbs are described in verbs.c, malformed.c and play.c.
 */
#ifndef VCS_SCRIPTED_TIMELINE_H
#define VCS_SCRIPTED_TIMELINE_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#define STEP_ARGS_MAX	16

struct step {
	int line;
	unsigned int wait_ms;
	const char *daemon_name;
	const char *verb;
	const char *args[STEP_ARGS_MAX];	/* KEY=VALUE or KEY; ends with NULL */
	int err;				/* positive; 0: the step must succeed */
	const char *message;			/* expected in the error; "" matches any */
	bool changes;				/* the state may change despite the error */
	char text[1024];			/* storage for the strings above */
};

/* Returns 1 and the next step, or 0 at the end of the file. Exits on a syntax error. */
int timeline_next(FILE *file, struct step *step);

/* Returns the value of KEY=VALUE, "" for a bare KEY, or NULL. */
const char *step_arg(const struct step *step, const char *key);
uint64_t step_number(const struct step *step, const char *key, uint64_t fallback);

#endif
