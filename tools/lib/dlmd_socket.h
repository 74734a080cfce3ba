/* SPDX-License-Identifier: GPL-2.0-only */
/* The socket on which vcs-dlmd lists journal IDs and POSIX locks to any client that connects. */
#ifndef LIB_DLMD_SOCKET_H
#define LIB_DLMD_SOCKET_H

#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>

static const struct sockaddr_un dlmd_socket_address = { AF_UNIX, "/run/vcs-dlmd.socket" };

/* Generous, because real-time throttling can delay even a healthy daemon's reply by a second. */
#define DLMD_REPLY_TIMEOUT_MS	2000

/*
 * A POSIX lock that a node held when it failed: device, node ID, inode number, first and last byte.
 * It is listed from the recovery for that failure until the next recovery of the filesystem.
 */
#define DLMD_FAILED_LOCK	"failed-lock %ju %u %llu %llu %llu"
/* Follows the complete list of these locks for a device and a node ID. */
#define DLMD_FAILED_END		"failed-end %ju %u"

/* Connects to vcs-dlmd. Returns a stream of its reply, with a timeout for each read, or NULL. */
FILE *dlmd_socket_open(void);

#endif
