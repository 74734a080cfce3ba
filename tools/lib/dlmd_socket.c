// SPDX-License-Identifier: GPL-2.0-only
/* Connects to the query socket of the local vcs-dlmd. */
#include <sys/time.h>
#include <unistd.h>
#include "dlmd_socket.h"

FILE *dlmd_socket_open(void)
{
	const struct timeval timeout = { DLMD_REPLY_TIMEOUT_MS / 1000,
					 DLMD_REPLY_TIMEOUT_MS % 1000 * 1000 };
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	FILE *reply = NULL;

	if (fd < 0)
		return NULL;
	if (!setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout)) &&
	    !setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout)) &&
	    !connect(fd, (const struct sockaddr *)&dlmd_socket_address,
		     sizeof(dlmd_socket_address)))
		reply = fdopen(fd, "r");
	if (!reply)
		close(fd);
	return reply;
}
