/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A subreaper sits between a parent and a command, and kills the command with all its descendants
 * if the parent dies. Without a subreaper, an orphaned fence agent could power off a node that has
 * rejoined.
 */
#ifndef LIB_SUBREAPER_H
#define LIB_SUBREAPER_H

#include <signal.h>
#include <sys/types.h>

/*
 * Send this signal to a subreaper to kill the command and all its descendants. In contrast, SIGTERM
 * is only forwarded to the command's process group.
 */
#define SUBREAPER_SIGKILL	SIGUSR1

/*
 * Turns the calling process, a child of @parent_pid, into a subreaper, and forks the process for
 * the command. Returns 0 in the command's process, which is a session leader. The subreaper never
 * returns: it exits with the command's status. On failure, returns -1 and sets errno. @name, the
 * process name of the subreaper, must differ from that of the parent.
 */
[[nodiscard]] int subreaper_fork(pid_t parent_pid, const char *name);
/* Kills and reaps all descendants of the calling process. */
void subreaper_kill_all(void);

#endif
