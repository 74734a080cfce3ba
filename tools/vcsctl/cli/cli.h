/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * What a command of vcsctl is, and how it talks to the user. This directory knows no cluster.
 *
 * Throughout vcsctl, a function that "returns an exit code" returns an enum vcsctl_exit, and has
 * already printed an error message unless the result is VCSCTL_OK.
 */
#ifndef VCSCTL_CLI_H
#define VCSCTL_CLI_H

#include <jansson.h>
#include <stdint.h>
#include "lib/sys/array.h"
#include "lib/sys/strbuf.h"

/* As documented in vcsctl(8). */
enum vcsctl_exit : int {
	VCSCTL_OK,
	VCSCTL_ERROR,
	VCSCTL_USAGE,
	VCSCTL_UNKNOWN,		/* no such cluster or node */
	VCSCTL_DENIED,
	VCSCTL_TIMEOUT,
	VCSCTL_INQUORATE,
};

/* One run of a command. */
struct vcsctl {
	const struct vcsctl_cmd *cmd;
	bool json, yes;
	const char *cluster;	/* see enum cluster_arg */
	char **args;		/* the operands after CLUSTER, ending with NULL */
	int nr_args;
	char **program;		/* the words after "--", if cmd->takes_program */

	struct vcs_client *client;	/* NULL until first used */
	/* The cache of node names, which model/names.c maintains. */
	struct node_directory *node_directories;
};

/* The parser clears the option's variable, of which there is at most one, and then sets it. */
struct vcsctl_option {
	const char *name;
	char letter;		/* or 0 */
	const char *argument;	/* such as "FILE", or NULL */
	const char *help;	/* lines of up to 56 columns, without a final newline */
	bool *flag;
	const char **text;
	struct strbuf *list;	/* the option may be repeated; joined with commas */
};

/* Sets ctl->yes. */
#define OPTION_YES(text)	{ "yes", 'y', .help = (text) }
#define OPTIONS_MAX		6
#define ANY_NUMBER		INT32_MAX

/*
 * Whether an optional CLUSTER precedes the other operands, and what ctl->cluster is without one.
 * Before ANY_NUMBER of operands, it is recognized by having a configuration file, or being a path.
 */
enum cluster_arg : uint8_t {
	CLUSTER_NONE,
	CLUSTER_OPTIONAL,	/* NULL */
	CLUSTER_JOINED,		/* the only joined cluster */
	CLUSTER_JOINED_OR_LEFT,	/* the same or, without any, the only one that this node has left */
};

/* A row of the table in commands/commands.def. @main runs only if the command line fits the row. */
struct vcsctl_cmd {
	const char *name;	/* one or two words, such as "status" or "fence list" */
	const char *args;	/* for the usage line */
	const char *summary;
	const char *about;	/* further lines of help, each with its newline, or NULL */
	struct vcsctl_option flags[OPTIONS_MAX];	/* besides --json and --help */

	enum cluster_arg cluster;
	int min_args, max_args;	/* without CLUSTER */
	const char *hint;	/* if the number is wrong, such as "specify exactly one guest" */
	bool takes_program;	/* "-- COMMAND [ARGUMENTS]" is required */
	bool needs_root;
	bool needs_terminal;	/* unless --yes is given */
	int (*main)(struct vcsctl *ctl);	/* returns an exit code */
};

/* The command line */

/* Fill in @ctl for ctl->cmd. Exits after --help or a mistake. @argv[0] prefixes getopt's errors. */
void vcsctl_parse(struct vcsctl *ctl, int argc, char **argv, bool (*is_cluster)(const char *arg));
void vcsctl_print_help(const struct vcsctl_cmd *cmd, FILE *out);
/* Exits with a usage error unless @text is a number from @min to @max. */
uint32_t vcsctl_parse_number(const struct vcsctl *ctl, const char *what, const char *text,
			     uint32_t min, uint32_t max);

/* Output */

/* Like printf(), but silent with --json. */
[[gnu::format(printf, 2, 3)]]
void vcsctl_say(const struct vcsctl *ctl, const char *fmt, ...);
void vcsctl_print_json(const json_t *value);
/* Returns @code, or VCSCTL_ERROR if @code is 0 and output was lost. */
[[nodiscard]] int vcsctl_flush_stdout(int code);

/* Failing */

/*
 * Print an error on stderr and return @code. With --json, the first error of a command also goes to
 * stdout, as {"error": {"code": @code, "message": ...}}.
 */
[[gnu::format(printf, 2, 3)]]
int vcsctl_fail(enum vcsctl_exit code, const char *fmt, ...);
[[noreturn, gnu::format(printf, 2, 3)]]
void vcsctl_usage(const struct vcsctl *ctl, const char *fmt, ...);
/* Look for --json before parsing, so that all usage errors are also reported as JSON. */
void vcsctl_detect_json_option(int argc, char **argv);
/* For an error that stderr has already. */
void vcsctl_print_json_error(enum vcsctl_exit code, const char *text);
/* Set SIG_IGN or SIG_DFL for all signals with which a user can end the command. */
void vcsctl_set_termination_handler(void (*handler)(int));

/* Confirming: these return an exit code, which with --yes is VCSCTL_OK without any output. */

/*
 * Print the warning @fmt, and have the user type @answer "to @action". Otherwise, fail with the
 * message @cancelled. Without a terminal, exits with a usage error.
 */
[[nodiscard, gnu::format(printf, 5, 6)]]
int vcsctl_confirm(const struct vcsctl *ctl, const char *answer, const char *action,
		   const char *cancelled, const char *fmt, ...);
/*
 * Have the user type a node's ID or its @name, which may be NULL or empty. @action and @done are
 * words such as "fence it" and "fenced".
 */
[[nodiscard]]
int vcsctl_confirm_node(const struct vcsctl *ctl, uint32_t nodeid, const char *name,
			const char *action, const char *done);
void vcsctl_require_terminal(const struct vcsctl *ctl);

/*
 * Waiting:
 *
 *	struct wait wait = { .timeout_ms = 30000, .interval_ms = 100 };
 *
 *	while (!is_done())
 *		if (!wait_more(&wait))
 *			return vcsctl_fail(VCSCTL_TIMEOUT, ...);
 */
struct wait {
	uint64_t timeout_ms;	/* from the first wait_more(); 0 for no limit */
	uint64_t interval_ms;
	int wake_fd;		/* if not 0, input on it ends a sleep early, and sets @woken */
	int signal_fd;		/* if not 0, input on it ends the wait, and sets @interrupted */
	/* If set, it is printed once, as "waiting up to N s: REASON", when the wait gets long. */
	const char *reason;

	uint64_t elapsed_ms, start_ms;
	bool started, woken, interrupted, reported;
};

/* Sleep for one interval. Returns false instead if the time is up, or after a signal. */
[[nodiscard]] bool wait_more(struct wait *wait);

#endif
