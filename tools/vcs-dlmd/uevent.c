// SPDX-License-Identifier: GPL-2.0-only
/* See uevent.h. */
#include <errno.h>
#include <linux/netlink.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <syslog.h>
#include "lib/log.h"
#include "uevent.h"

#define BUFFER	(4 * 1024 * 1024)	/* a machine that boots says much */

int uevent_open(void)
{
	struct sockaddr_nl kernel = { .nl_family = AF_NETLINK, .nl_groups = 1 };
	int fd = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK,
			NETLINK_KOBJECT_UEVENT);
	int size = BUFFER;

	if (fd >= 0)
		setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &size, sizeof(size));
	if (fd >= 0 && !bind(fd, (struct sockaddr *)&kernel, sizeof(kernel)))
		return fd;
	log_text(LOG_ERR, "uevents: %m");
	return -1;
}

/* After "ACTION@PATH" come strings "KEY=VALUE". */
static const char *value_of(const char *text, const char *end, const char *key)
{
	size_t len = strlen(key);

	for (; text < end; text += strlen(text) + 1)
		if (!strncmp(text, key, len) && text[len] == '=')
			return text + len + 1;
	return "";
}

static void take(const char *text, const char *end, const char *cluster,
		 const struct uevent_ops *ops)
{
	const char *subsystem = value_of(text, end, "SUBSYSTEM");
	const char *action = value_of(text, end, "ACTION");
	const char *space = value_of(text, end, "LOCKSPACE");
	const char *table = value_of(text, end, "LOCKTABLE");
	const char *result = value_of(text, end, "RECOVERY");
	size_t len = strlen(cluster);

	if (!strcmp(subsystem, "dlm") && !strcmp(action, "online"))
		ops->joins(space);
	else if (!strcmp(subsystem, "dlm") && !strcmp(action, "offline"))
		ops->leaves(space);
	if (strcmp(subsystem, "gfs2") ||
	    strcmp(value_of(text, end, "LOCKPROTO"), "lock_dlm") ||
	    strncmp(table, cluster, len) || table[len] != ':')
		return;
	if (!strcmp(action, "offline"))
		ops->withdraws(table + len + 1);
	else if (*result)
		ops->replayed(table + len + 1, strtoul(value_of(text, end, "JID"), NULL, 10),
			      !strcmp(result, "Done"));
}

bool uevent_take(int fd, const char *cluster, const struct uevent_ops *ops)
{
	struct sockaddr_nl from = { 0 };
	socklen_t from_len = sizeof(from);
	char text[8192];
	ssize_t len;

	for (;;) {
		len = recvfrom(fd, text, sizeof(text) - 1, 0,
			       (struct sockaddr *)&from, &from_len);
		if (len < 0)
			return errno != ENOBUFS;
		text[len] = '\0';
		/* A program may send there, too. */
		if (!from.nl_pid)
			take(text, text + len, cluster, ops);
	}
}
