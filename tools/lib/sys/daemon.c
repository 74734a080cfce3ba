// SPDX-License-Identifier: GPL-2.0-only
/* Process setup that the daemons share: scheduling, signals and the systemd watchdog. */
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sched.h>
#include <signal.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <syslog.h>
#include <systemd/sd-daemon.h>
#include <unistd.h>
#include "daemon.h"
#include "log.h"

void daemon_init(const char *name, bool foreground)
{
	/* If stderr is connected to the journal, logging to it would duplicate each message. */
	bool terminal = foreground && !fd_is_journal(STDERR_FILENO);

	if (!foreground && daemon(0, 0))
		err(1, "daemon");
	log_open(name, LOG_SOCKET, terminal);
}

/*
 * Raises the daemon's priority to nice -20, the same as the workqueues of vcs.ko.
 *
 * A real-time policy would be worse. Real-time throttling guarantees some CPU time to normal tasks
 * only, so other real-time tasks could starve a real-time daemon until the systemd watchdog and the
 * kernel's callback timeout expired.
 */
static bool raise_priority(void)
{
	static const struct sched_param param;

	return !sched_setscheduler(0, SCHED_OTHER, &param) &&
	       !setpriority(PRIO_PROCESS, 0, PRIO_MIN);
}

void daemon_protect_from_starvation(void)
{
	int fd = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);

	if (fd < 0 || write(fd, "-1000", 5) != 5)
		log_text(LOG_WARNING, "cannot exempt the daemon from the OOM killer: %m");
	if (fd >= 0)
		close(fd);
	if (mlockall(MCL_CURRENT | MCL_FUTURE))
		log_text(LOG_WARNING, "cannot lock memory: %m");
	if (prctl(PR_SET_IO_FLUSHER, 1, 0, 0, 0))
		log_text(LOG_WARNING,
			 "cannot set PR_SET_IO_FLUSHER; memory allocations may block on cluster I/O: %m");
	if (!raise_priority())
		log_text(LOG_WARNING, "cannot raise the scheduling priority: %m");
}

int daemon_open_signalfd(bool hangup)
{
	sigset_t set;
	int fd;

	sigemptyset(&set);
	if (hangup)
		sigaddset(&set, SIGHUP);
	sigaddset(&set, SIGINT);
	sigaddset(&set, SIGTERM);
	sigprocmask(SIG_BLOCK, &set, NULL);
	signal(SIGPIPE, SIG_IGN);
	fd = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
	if (fd < 0)
		err(1, "signalfd");
	return fd;
}

bool fd_is_journal(int fd)
{
	const char *stream = getenv("JOURNAL_STREAM");
	char name[48];
	struct stat st;

	if (!stream || fstat(fd, &st))
		return false;
	snprintf(name, sizeof(name), "%ju:%ju", (uintmax_t)st.st_dev, (uintmax_t)st.st_ino);
	return !strcmp(stream, name);
}

static int systemd_notify_socket_open(void)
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
	fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (fd >= 0 && connect(fd, (struct sockaddr *)&to,
			       offsetof(struct sockaddr_un, sun_path) + len)) {
		close(fd);
		return -1;
	}
	return fd;
}

/*
 * Sends the keep-alive message without sd_notify(), for two reasons. sd_notify() blocks if systemd
 * stalls and the socket's queue fills up, which would halt locking and recovery. sd_notify() also
 * looks up the socket path on each call, and so fails if the socket file in /run has been deleted.
 * systemd would then kill the daemon.
 */
void notify_systemd_watchdog(uint64_t now_ms)
{
	static const char text[] = "WATCHDOG=1";
	static uint64_t next_ms;
	static int fd = -1;
	uint64_t limit_us;

	if (now_ms < next_ms || sd_watchdog_enabled(0, &limit_us) <= 0)
		return;
	next_ms = now_ms + limit_us / 6000;
	if (fd < 0)
		fd = systemd_notify_socket_open();
	/* Errors are not logged, because systemd itself reports a missed keep-alive. */
	if (fd < 0 || send(fd, text, strlen(text), MSG_NOSIGNAL) >= 0 || errno == EAGAIN)
		return;
	close(fd);
	fd = -1;
}
