// SPDX-License-Identifier: GPL-2.0-only
/* Sends a request to the local vcs-guestd and waits for the reply. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "guestd_client.h"

#define REPLY_TIMEOUT_S	60	/* must exceed the daemon's own request timeout of 30 s */

const struct sockaddr_un guestd_address = { AF_UNIX, "/run/vcs-guestd.socket" };

/* Read callback for jansson, used because json_loadfd() would read one byte at a time. */
static size_t read_reply(void *buffer, size_t size, void *fd)
{
	return read(*(int *)fd, buffer, size);
}

/* Sends and frees @request. */
static json_t *send_request_with_timeout(json_t *request, unsigned int timeout_s)
{
	const struct timeval limit = { .tv_sec = timeout_s };
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0), error;
	char *text = json_dumps(request, JSON_COMPACT);
	json_t *reply = NULL;

	setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof(limit));
	setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit));
	errno = EILSEQ;
	if (text &&
	    !connect(fd, (const struct sockaddr *)&guestd_address, sizeof(guestd_address)) &&
	    send(fd, text, strlen(text), MSG_NOSIGNAL) > 0) {
		errno = ECONNRESET;
		reply = json_load_callback(read_reply, &fd, 0, NULL);
	}
	error = errno;
	close(fd);
	free(text);
	json_decref(request);
	errno = error;
	return reply;
}

json_t *guestd_request(const char *command, const char *guest, unsigned int prefer)
{
	return send_request_with_timeout(json_pack("{s:s, s:s, s:I}", "command", command,
						   "guest", guest, "prefer", (json_int_t)prefer),
					 REPLY_TIMEOUT_S);
}

json_t *guestd_request_guest_list(unsigned int timeout_s)
{
	return send_request_with_timeout(json_pack("{s:s}", "command", "list"), timeout_s);
}
