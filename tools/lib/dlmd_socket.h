/* SPDX-License-Identifier: GPL-2.0-only */
/* The socket on which vcs-dlmd lists journal IDs and POSIX locks to any client that connects. */
#ifndef LIB_DLMD_SOCKET_H
#define LIB_DLMD_SOCKET_H

#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>

static const struct sockaddr_un dlmd_socket_address = { AF_UNIX, "/run/vcs-dlmd.socket" };

/* Real-time throttling can delay even a healthy daemon by a second, so allow twice that. */
#define DLMD_REPLY_TIMEOUT_MS	2000

/*
 * Format of a reply line for a POSIX lock that a node held when it failed: device, node ID, inode
 * number, first and last byte. vcs-dlmd lists such locks only for the nodes whose failure was
 * handled by the filesystem's latest recovery.
 */
#define DLMD_FAILED_LOCK	"failed-lock %ju %u %llu %llu %llu"
/* Format of the line that ends the DLMD_FAILED_LOCK lines for one device and node ID. */
#define DLMD_FAILED_END		"failed-end %ju %u"

/* Connects to vcs-dlmd, and returns a stream for reading the reply, or NULL. Reads can time out. */
FILE *dlmd_socket_open(void);

#endif
