// SPDX-License-Identifier: GPL-2.0-only
#include <stdio.h>
#include <syslog.h>
#include <unistd.h>
#include "lib/dlmd_socket.h"
#include "lib/log.h"
#include "show.h"
#include "space.h"

int query_socket_open(void)
{
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	if (fd < 0)
		return -1;
	unlink(dlmd_socket_address.sun_path);
	if (!bind(fd, (const struct sockaddr *)&dlmd_socket_address, sizeof(dlmd_socket_address)) &&
	    !listen(fd, 8))
		return fd;
	log_text(LOG_WARNING, "%s: %m: vcsctl cannot query POSIX locks or journal IDs",
		 dlmd_socket_address.sun_path);
	close(fd);
	return -1;
}

void query_socket_reply(int fd)
{
	int peer = accept4(fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
	FILE *out = fdopen(peer, "w");

	if (out) {
		lockspaces_show(out);
		fclose(out);
	} else {
		close(peer);
	}
}
