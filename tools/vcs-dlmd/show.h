/* SPDX-License-Identifier: GPL-2.0-only */
#ifndef DLMD_SHOW_H
#define DLMD_SHOW_H

/* vcsctl connects to this socket and reads the output of lockspaces_show(). Returns -1 on error. */
int query_socket_open(void);
/* Never blocks: output that does not fit in the socket buffer is dropped. */
void query_socket_reply(int fd);

#endif
