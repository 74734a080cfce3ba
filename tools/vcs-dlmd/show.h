/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Only the daemons know who waits for POSIX locks. "vcsctl locks" connects to this one, and reads
 * the lines of posix_show().
 */
#ifndef DLMD_SHOW_H
#define DLMD_SHOW_H

/* -1, and logged: nobody can ask. */
int show_open(void);
/* Answers a client that has connected. The daemon does not wait: what does not fit is lost. */
void show_answer(int fd);

#endif
