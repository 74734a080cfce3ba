/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The seed driver that all models share. It parses the command line, runs each
 * seed in a child process, prints the command that replays a failed seed, and
 * adds up the coverage counters. Run a model with --help for the options.
 */
#ifndef _MODEL_DRIVER_H
#define _MODEL_DRIVER_H

#include <stdbool.h>
#include <stdint.h>

/* An option of one model. Exactly one of @flag and @number is set. */
struct model_option {
	const char *name;		/* without the leading dashes */
	const char *help;
	bool *flag;
	uint32_t *number;
};

/* A scripted scenario, run by --cases. The scenario's seed is the value of --from. */
struct model_case {
	const char *name;
	void (*run)(uint64_t seed);
};

struct model {
	/* Both arrays are optional and end with an entry without a name. */
	const struct model_option *options;
	const struct model_case *cases;
	/*
	 * Optional. Called once, before the first child process is created.
	 * Returns false if the combination of options is invalid.
	 */
	bool (*setup)(void);
	/* Runs one seed. The seed passes if this function returns or calls exit(0). */
	void (*run)(uint64_t seed);
	/* Optional. The virtual time, for model_log() and model_fail(). */
	uint64_t (*now_ns)(void);
};

extern bool model_verbose;
/* The current case. Lets several cases share one function. */
extern const struct model_case *model_current_case;

/* Returns the exit status for main(). */
int model_main(const struct model *model, int argc, char **argv);

/* Prints a line if -v was given. */
void model_log(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
/* Prints the reason and ends the current seed or case as failed. */
_Noreturn void model_fail(const char *fmt, ...) __attribute__((format(printf, 1, 2)));

/* Adds to a coverage counter. @event must be a string literal. */
void model_cover(const char *event, uint64_t count);
/*
 * With --require-coverage, the run fails if the counter of @event is still zero after the last
 * seed. May be called from ->setup() or ->run().
 */
void model_require_coverage(const char *event);

#endif /* _MODEL_DRIVER_H */
