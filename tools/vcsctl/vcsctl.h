/* SPDX-License-Identifier: GPL-2.0-only */
/* What the command groups of vcsctl share. */
#ifndef VCSCTL_H
#define VCSCTL_H

#include <getopt.h>
#include "lib/json.h"
#include "lib/table.h"

/* Exit codes, as vcsctl(8) promises them. */
enum vcsctl_exit {
	VCSCTL_OK,
	VCSCTL_ERROR,
	VCSCTL_USAGE,
	VCSCTL_UNKNOWN,		/* no such cluster or node */
	VCSCTL_DENIED,
	VCSCTL_TIMEOUT,
	VCSCTL_INQUORATE,
};

struct vcsctl {
	const struct vcsctl_cmd *cmd;
	bool json;
	struct vcs_client *client;	/* NULL: not opened yet */
};

struct vcsctl_cmd {
	const char *name;
	const char *args;
	const char *summary;
	const char *options;	/* help text for its own options, or NULL */
	int (*run)(struct vcsctl *ctl, int argc, char **argv);
};

extern const struct vcsctl_cmd cmd_create;
extern const struct vcsctl_cmd cmd_check;
extern const struct vcsctl_cmd cmd_up;
extern const struct vcsctl_cmd cmd_down;
extern const struct vcsctl_cmd cmd_add;
extern const struct vcsctl_cmd cmd_remove;
extern const struct vcsctl_cmd cmd_set;
extern const struct vcsctl_cmd cmd_key;
extern const struct vcsctl_cmd cmd_providers;
extern const struct vcsctl_cmd cmd_join;
extern const struct vcsctl_cmd cmd_leave;
extern const struct vcsctl_cmd cmd_status;
extern const struct vcsctl_cmd cmd_nodes;
extern const struct vcsctl_cmd cmd_listeners;
extern const struct vcsctl_cmd cmd_locks;
extern const struct vcsctl_cmd cmd_fence;
extern const struct vcsctl_cmd cmd_confirm;
extern const struct vcsctl_cmd cmd_monitor;
extern const struct vcsctl_cmd cmd_log;
extern const struct vcsctl_cmd cmd_run;
extern const struct vcsctl_cmd cmd_guest;
extern const struct vcsctl_cmd cmd_drain;
extern const struct vcsctl_cmd cmd_report;
extern const struct vcsctl_cmd cmd_metrics;

/*
 * getopt_long() that adds and handles --json and --help, and exits on errors.
 * @options: those of the command, or NULL
 */
int vcsctl_getopt(struct vcsctl *ctl, int argc, char **argv,
		  const char *letters, const struct option *options);
/* Exit with a usage error if more than @max arguments follow the options. */
void vcsctl_limit_arguments(const struct vcsctl *ctl, int argc, char **argv, int max);
/* Both end the program with VCSCTL_USAGE. */
void vcsctl_usage(const struct vcsctl *ctl, const char *fmt, ...)
	__attribute__((noreturn, format(printf, 2, 3)));
uint32_t vcsctl_number(const struct vcsctl *ctl, const char *what,
		       const char *text, uint32_t min, uint32_t max);

/*
 * Says what is wrong, with --json on standard output as well, as an object
 * {"error": {"code": @code, "message": ...}}; returns @code.
 */
int vcsctl_fail(enum vcsctl_exit code, const char *fmt, ...)
	__attribute__((format(printf, 2, 3)));
/* Whether --json is among the arguments: mistakes may stand before it. */
void vcsctl_errors_as_json(int argc, char **argv);
/* The exit code when everything printed has arrived, or else an error. */
int vcsctl_flush(int code);
/* The same for what the kernel said. */
int vcsctl_report(const struct vcs_error *e);
/* The kernel's words for its commands and attributes, as vcsctl's. */
void vcsctl_translate(const char *text, char *buf, size_t len);
/* Begins a message to the kernel; ends the program if there is no switch. */
void vcsctl_begin(struct vcsctl *ctl, enum vcs_cmd cmd);
/*
 * Add what was typed, and keep @text: when the kernel refuses it, it is named.
 * vcsctl_typed() is "" where there was nothing.
 */
void vcsctl_put(struct vcsctl *ctl, enum vcs_attr attr, const char *text);
void vcsctl_put_node(struct vcsctl *ctl, uint32_t nodeid);
const char *vcsctl_typed(enum vcs_attr attr);
/* Sends it: an exit code, and said what is wrong. */
int vcsctl_call(struct vcsctl *ctl);
void vcsctl_print_json(const json_t *value);

/*
 * The cluster that a command is about: argv[optind] when @argc leaves more
 * than @rest arguments, otherwise the only one there is. Moves optind. Ends
 * the program when there is none, or a choice.
 */
const char *vcsctl_cluster(struct vcsctl *ctl, int argc, char **argv,
			   int rest);
/* The same, to look at it: where there is none, the one that is over. */
const char *vcsctl_cluster_or_past(struct vcsctl *ctl, int argc, char **argv);

/* An array of objects; NULL with @e when it fails. */
json_t *vcsctl_try_dump(struct vcsctl *ctl, enum vcs_cmd cmd,
			const char *cluster, struct vcs_error *e);
/* The same; ends the program with a message when it fails. */
json_t *vcsctl_dump(struct vcsctl *ctl, enum vcs_cmd cmd, const char *cluster);
/* Clusters that are over, and still known to the kernel. */
json_t *vcsctl_past(struct vcsctl *ctl);
/* One cluster, be it over; NULL with @e when it fails. */
json_t *vcsctl_get_cluster(struct vcsctl *ctl, const char *cluster,
			   struct vcs_error *e);

/* ask.c */
/* Ends the program when nobody can be asked. */
void vcsctl_need_terminal(const struct vcsctl *ctl);
/* What was typed, in @line; NULL at the end of the input. */
const char *vcsctl_ask(const char *question, char *line, int len);
/* An exit code, and said why not; @verb is "fence", @done "fenced". */
int vcsctl_ask_node(const char *verb, const char *done, uint32_t nodeid);
/* Nodes that are not known to be off: this one or, with 0, all. */
json_t *vcsctl_unsettled(struct vcsctl *ctl, const char *cluster,
			 uint32_t nodeid);
/* The entry of @log for the last attempt to fence a node, or NULL. */
const json_t *vcsctl_last_try(const json_t *log, uint32_t nodeid);
/* NULL: it is not in the view. */
json_t *vcsctl_member(struct vcsctl *ctl, const char *cluster, uint32_t nodeid);
/* Tells the kernel which incarnation of a node was shown. */
void vcsctl_put_incarnation(struct vcsctl *ctl, const json_t *object);
/* Which incarnation of a node, for people. */
const char *vcsctl_incarnation(const json_t *object);
/* How many votes are left without @node, if too few; -1: enough, or alone. */
int64_t vcsctl_votes_short(const json_t *cluster, const json_t *node);

/* status.c */
/* @waited: ms that it has waited for what it waits for; -1: unknown. */
void vcsctl_print_status(const json_t *cluster, int64_t waited);

/* wait.c */
struct vcsctl_goal {
	const char *cluster;
	const char *doing;	/* "joining" */
	/*
	 * @news: the cluster, or an event of it with its state or its quorum.
	 * An exit code, -1 to go on.
	 */
	int (*reached)(const json_t *news, const void *arg);
	const void *arg;
	/* Each line of the cluster's log meanwhile; may be NULL. */
	void (*logged)(const json_t *event);
	/* Whenever something may have happened; may be NULL. True: again in a moment. */
	bool (*woken)(struct vcsctl *ctl, const void *arg);
	unsigned int seconds;	/* 0: without end */
	unsigned int ask_s;	/* how often the state is asked for; 0: 2 */
	int signals;		/* of daemon_open_signalfd(): ends it; 0: none */
	bool begins;		/* an incarnation begins with it */
	bool there;		/* it may be reached already */
};

/* No exit code: a signal has ended the waiting. */
#define VCSCTL_SIGNALLED 257

/*
 * Subscribes to events, before what is waited for is begun: 0, or a negative
 * errno with @e and no client; vcsctl_watch() ends the program then.
 */
int vcsctl_subscribe(struct vcsctl *ctl, struct vcs_error *e);
void vcsctl_watch(struct vcsctl *ctl);
int vcsctl_wait(struct vcsctl *ctl, const struct vcsctl_goal *goal);

/*
 * leave.c: leaves when the others do not need this node's vote any more, or after two minutes, and
 * waits for the end; an exit code, and said why not.
 */
int vcsctl_leave(struct vcsctl *ctl, const char *cluster);

/* key.c: NULL, or why not */
const char *vcsctl_try_key(const char *path, unsigned char *key);
/* An exit code, and said why not. */
int vcsctl_read_key(const char *path, unsigned char *key);

#endif
