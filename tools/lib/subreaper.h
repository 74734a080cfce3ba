/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The process between a program and a command that must not live on without it, nor
 * anything that the command started: a fence agent, whose answer nobody takes any more, and
 * which must not switch off a node that is back; or what runs on one node at a time.
 */
#ifndef LIB_SUBREAPER_H
#define LIB_SUBREAPER_H

#include <signal.h>
#include <sys/types.h>

/* What a guard obeys: SIGTERM goes on to the command's group, and */
#define SUBREAPER_SIGKILL	SIGUSR1	/* kills the command and all that it started */

struct subreaper {
	const char *name;	/* for ps: hidden from killall with the program's */
	/*
	 * Nothing of the command is left, whether it has ended, or the program was killed. With
	 * this the guard keeps the descriptors that it inherits. May be NULL.
	 */
	void (*ended)(void *arg);
	void *arg;
};

/*
 * Called in a child of the process @parent_pid, which becomes the guard. Returns 0
 * in the command's process, the leader of a session of its own, or -1 with errno
 * where there is none. The guard ends when the command does, and as it did.
 */
int subreaper_fork(pid_t parent_pid, const struct subreaper *subreaper);
/* Kills all processes below this one, until there are none. */
void subreaper_kill_all(void);

#endif
