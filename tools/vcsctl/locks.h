/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Locks that somebody waits for, each as JSON: "filesystem"; "lock", its kind; "resource", its name
 * in the DLM; "inode", "path", "start" and "end", if it is that of a file; "seconds" that it was
 * waited for; "waiters" and "holders", arrays of {"nodeid", "pid", "command"}; "master", the
 * node that knows which one has it. What is not known is not there.
 */
#ifndef VCSCTL_LOCKS_H
#define VCSCTL_LOCKS_H

#include "vcsctl.h"

struct locks {
	const char *cluster;
	json_t *spaces;		/* its listeners that are lockspaces */
	int64_t local;		/* nodeid */
	json_t *all;
};

/* locks_gfs2.c: GFS2's own, and those of flock(). What ends within a second is left out. */
void locks_of_gfs2(struct locks *locks);
/* locks_dlm.c: what the DLM knows of them: which nodes, and since when. */
void locks_ask_dlm(const struct locks *locks);
/* locks_posix.c: those of fcntl(). */
void locks_of_posix(const struct locks *locks);
/* locks_process.c: commands, and the paths of files that they have open. */
void locks_name(const struct locks *locks);

const char *space_name(const json_t *space);
/* Somebody has waited for @lock since then, by CLOCK_MONOTONIC. */
void lock_waits_since(json_t *lock, int64_t seconds);

#endif
