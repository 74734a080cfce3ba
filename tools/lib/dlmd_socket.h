/* SPDX-License-Identifier: GPL-2.0-only */
/* The socket on which vcs-dlmd lists journal IDs and POSIX locks to any client that connects. */
#ifndef LIB_DLMD_SOCKET_H
#define LIB_DLMD_SOCKET_H

#include <sys/socket.h>
#include <sys/un.h>

static const struct sockaddr_un dlmd_socket_address = { AF_UNIX, "/run/vcs-dlmd.socket" };

/* Generous, because real-time throttling can delay even a healthy daemon's reply by a second. */
#define DLMD_REPLY_TIMEOUT_MS	2000

#endif
