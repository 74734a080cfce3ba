// SPDX-License-Identifier: GPL-2.0-only
/* A syslog client that never blocks. */
#include <poll.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <syslog.h>
#include <time.h>
#include <unistd.h>
#include "log.h"
#include "text.h"

static struct {
	const char *name;	/* daemon name */
	struct sockaddr_un to;
	int fd;
	bool terminal;
	unsigned int lost;
} out = { .fd = -1 };

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;	/* protects @out */

void log_open(const char *name, const char *path, bool terminal)
{
	if (out.fd >= 0)
		close(out.fd);
	out.name = name;
	out.to.sun_family = AF_UNIX;
	snprintf(out.to.sun_path, sizeof(out.to.sun_path), "%s", path);
	out.fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	out.terminal = terminal;
	out.lost = 0;
	/* Load the time zone now, so that the first localtime_r() does not read a file. */
	tzset();
}

/* The socket is not connected, so that logging survives a restart of the syslog daemon. */
static bool send_to_syslog(int priority, const char *text)
{
	char line[512], at[32];
	time_t now = time(NULL);
	struct tm tm;
	int len;

	strftime(at, sizeof(at), "%h %e %T", localtime_r(&now, &tm));
	len = snprintf(line, sizeof(line), "<%d>%s %s[%d]: %s",
		       LOG_DAEMON | priority, at, out.name, getpid(), text);
	if (len >= (int)sizeof(line))
		len = sizeof(line) - 1;
	return sendto(out.fd, line, len, MSG_DONTWAIT | MSG_NOSIGNAL,
		      (struct sockaddr *)&out.to, sizeof(out.to)) == len;
}

/* Writes a line to stderr, unless the write could block. */
static void write_to_terminal(const char *text)
{
	struct pollfd fd = { .fd = STDERR_FILENO, .events = POLLOUT };

	if (out.terminal && poll(&fd, 1, 0) == 1 && (fd.revents & POLLOUT))
		dprintf(STDERR_FILENO, "%s[%d]: %s\n", out.name, getpid(), text);
}

void log_text(int priority, const char *fmt, ...)
{
	char text[384];
	va_list args;

	va_start(args, fmt);
	vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	text_unwrap_node_references(text);
	pthread_mutex_lock(&lock);
	write_to_terminal(text);
	if (out.lost) {
		char lost[64];

		snprintf(lost, sizeof(lost), "%u log message%s dropped", out.lost,
			 out.lost == 1 ? " was" : "s were");
		if (send_to_syslog(LOG_WARNING, lost))
			out.lost = 0;
	}
	if (!send_to_syslog(priority, text))
		out.lost++;
	pthread_mutex_unlock(&lock);
}
