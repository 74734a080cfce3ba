// SPDX-License-Identifier: GPL-2.0-only
/*
 * Words with systemd: its notification protocol is one datagram to
 * $NOTIFY_SOCKET; $JOURNAL_STREAM says which file the journal reads.
 *
 * sd_notify() is not used: it looks the socket up again for each message, and
 * it blocks when the socket is full. See send_text() and notify_alive().
 */
#include <errno.h>
#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>
#include "notify.h"

bool journal_reads(int fd)
{
	const char *stream = getenv("JOURNAL_STREAM");
	char name[48];
	struct stat st;

	if (!stream || fstat(fd, &st))
		return false;
	snprintf(name, sizeof(name), "%ju:%ju", (uintmax_t)st.st_dev,
		 (uintmax_t)st.st_ino);
	return !strcmp(stream, name);
}

static int open_manager(void)
{
	struct sockaddr_un to = { .sun_family = AF_UNIX };
	const char *path = getenv("NOTIFY_SOCKET");
	size_t len;
	int fd;

	if (!path || (*path != '/' && *path != '@'))
		return -1;
	len = strlen(path);
	if (len >= sizeof(to.sun_path))
		return -1;
	memcpy(to.sun_path, path, len);
	if (*path == '@')
		to.sun_path[0] = '\0';
	fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (fd >= 0 && connect(fd, (struct sockaddr *)&to,
			       offsetof(struct sockaddr_un, sun_path) + len)) {
		close(fd);
		return -1;
	}
	return fd;
}

/*
 * The socket stays open: when somebody has emptied /run, the manager is no longer found there,
 * and would kill a daemon that it does not hear.
 */
static void send_text(const char *text, int flags)
{
	static int fd = -1;

	if (fd < 0)
		fd = open_manager();
	/* Nobody to tell if this fails: the manager will time out and say so. */
	if (fd < 0 || send(fd, text, strlen(text), MSG_NOSIGNAL | flags) >= 0 || errno == EAGAIN)
		return;
	close(fd);
	fd = -1;
}

void notify_manager(const char *text)
{
	send_text(text, 0);
}

void notify_status(const char *text)
{
	char line[640];

	snprintf(line, sizeof(line), "STATUS=%s", text);
	notify_manager(line);
}

void notify_alive(uint64_t now_ms)
{
	static uint64_t next_ms;
	const char *limit_us = getenv("WATCHDOG_USEC");

	if (!limit_us || now_ms < next_ms)
		return;
	next_ms = now_ms + strtoull(limit_us, NULL, 10) / 6000;
	send_text("WATCHDOG=1", MSG_DONTWAIT);
}
