// SPDX-License-Identifier: GPL-2.0-only
/* Reception and parsing of kernel uevents. */
#include <errno.h>
#include <linux/netlink.h>
#include <string.h>
#include <sys/socket.h>
#include <syslog.h>
#include "lib/log.h"
#include "uevent.h"

#define RCVBUF_SIZE	(4 * 1024 * 1024)	/* large enough for the burst of uevents at boot */

int uevent_open(void)
{
	struct sockaddr_nl kernel = { .nl_family = AF_NETLINK, .nl_groups = 1 };
	int fd = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK,
			NETLINK_KOBJECT_UEVENT);
	int size = RCVBUF_SIZE;

	if (fd >= 0)
		setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &size, sizeof(size));
	if (fd >= 0 && !bind(fd, (struct sockaddr *)&kernel, sizeof(kernel)))
		return fd;
	log_text(LOG_ERR, "cannot open the uevent socket: %m");
	return -1;
}

/* Return the value of @key among the uevent's NUL-terminated "KEY=VALUE" strings, or "". */
static const char *uevent_get_value(const char *text, const char *end, const char *key)
{
	size_t len = strlen(key);

	for (; text < end; text += strlen(text) + 1)
		if (!strncmp(text, key, len) && text[len] == '=')
			return text + len + 1;
	return "";
}

static void uevent_dispatch_one(const char *text, const char *end, const char *cluster,
				const struct uevent_ops *ops)
{
	const char *subsystem = uevent_get_value(text, end, "SUBSYSTEM");
	const char *action = uevent_get_value(text, end, "ACTION");
	const char *ls_name = uevent_get_value(text, end, "LOCKSPACE");
	const char *table = uevent_get_value(text, end, "LOCKTABLE");
	const char *result = uevent_get_value(text, end, "RECOVERY");
	size_t len = strlen(cluster);

	if (!strcmp(subsystem, "dlm") && !strcmp(action, "online"))
		ops->join(ls_name);
	else if (!strcmp(subsystem, "dlm") && !strcmp(action, "offline"))
		ops->leave(ls_name);
	if (strcmp(subsystem, "gfs2") ||
	    strcmp(uevent_get_value(text, end, "LOCKPROTO"), "lock_dlm") ||
	    strncmp(table, cluster, len) || table[len] != ':')
		return;
	if (!strcmp(action, "offline"))
		ops->withdraw(table + len + 1);
	else if (*result)
		ops->replay_done(table + len + 1, !strcmp(result, "Done"));
}

bool uevent_dispatch(int fd, const char *cluster, const struct uevent_ops *ops)
{
	struct sockaddr_nl from = { 0 };
	socklen_t from_len = sizeof(from);
	char text[8192];
	ssize_t len;

	for (;;) {
		len = recvfrom(fd, text, sizeof(text) - 1, 0, (struct sockaddr *)&from, &from_len);
		if (len < 0)
			return errno != ENOBUFS;
		text[len] = '\0';
		/* Handle only messages from the kernel (port ID 0). */
		if (!from.nl_pid)
			uevent_dispatch_one(text, text + len, cluster, ops);
	}
}
