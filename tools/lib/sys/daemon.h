/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The skeleton of a daemon: its command line, log, signals, main loop and contact with systemd.
 *
 *	daemon_parse_args(&description, argc, argv);
 *	...				what may fail with a message on the terminal
 *	loop = daemon_start();
 *	...				threads, watches and timers
 *	daemon_ready();
 *	return daemon_run();
 */
#ifndef LIB_DAEMON_H
#define LIB_DAEMON_H

#include "log.h"
#include "loop.h"

#define DAEMON_OPTIONS_MAX	6

/* An option has either @flag, which it sets, or @value, which receives its argument. */
struct daemon_option {
	const char *name;
	char letter;		/* or 0 */
	bool *flag;
	const char **value;
};

/* The callbacks are optional, and run in the main loop. */
struct daemon {
	const char *name, *usage;
	struct daemon_option options[DAEMON_OPTIONS_MAX];	/* besides -f and -h */
	bool has_operands;
	/* SIGHUP, which is otherwise ignored. */
	void (*reload)(void);
	/* SIGTERM or SIGINT. The default is daemon_stop(0). */
	void (*terminate)(int signo);
	/* Runs first, and after each event. Returns the most ms until its next run, or -1. */
	int (*work)(void);
};

/* Returns the operands, which end with NULL. Exits after --help or a mistake. Keeps @daemon. */
char **daemon_parse_args(const struct daemon *daemon, int argc, char **argv);
[[noreturn, gnu::format(printf, 1, 2)]]
void daemon_usage_error(const char *fmt, ...);

/*
 * Detaches unless -f was given, opens the log, blocks the three signals above and ignores SIGPIPE.
 * From now on, the loop feeds systemd's watchdog. Exits on failure.
 *
 * The daemon must work on an overloaded node, so this also locks its memory, keeps its memory
 * reclaim from waiting for I/O, exempts it from the OOM killer and sets nice -20. Threads and child
 * processes inherit the nice value, so they must set their own before running another program.
 */
struct loop *daemon_start(void);
/* The same for a daemon that has a loop of its own. Returns a signalfd for SIGTERM and SIGINT. */
int daemon_start_without_loop(void);
/* Starts a detached thread with a small stack. Returns false with errno set. */
[[nodiscard]] bool daemon_start_thread(void *(*run)(void *arg), void *arg);
void daemon_ready(void);
/* Sets the line that "systemctl status" shows. Does not block, and is cheap to repeat. */
[[gnu::format(printf, 1, 2)]]
void daemon_set_status(const char *fmt, ...);
/* Runs the loop, and returns the @status of the first call of daemon_stop(). */
int daemon_run(void);
void daemon_stop(int status);

/* For a forked child, which does not inherit the locking of its memory. */
void daemon_protect_from_starvation(void);
bool fd_is_journal(int fd);

#endif
