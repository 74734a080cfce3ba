/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The socket from which vcsctl reads what only the daemon knows: the journal IDs of the members,
 * and the waits for POSIX locks. A client connects and reads the lines of lockspaces_show().
 */
#ifndef DLMD_SHOW_H
#define DLMD_SHOW_H

/* -1, and logged: nobody can ask. */
int query_socket_open(void);
/* Answers a client that has connected. The daemon does not wait: what does not fit is lost. */
void query_socket_reply(int fd);

#endif
