// SPDX-License-Identifier: GPL-2.0-only
/* See protect.h. */
#include <err.h>
#include <fcntl.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <syslog.h>
#include <unistd.h>
#include "log.h"
#include "notify.h"
#include "protect.h"

void daemon_init(const char *name, bool foreground)
{
	/* If stderr is the journal, each message would appear there twice. */
	bool terminal = foreground && !journal_reads(STDERR_FILENO);

	if (!foreground && daemon(0, 0))
		err(1, "daemon");
	log_open(name, LOG_SOCKET, terminal);
}

/*
 * Not a real-time policy: a real-time task of equal or higher priority would starve the daemon
 * completely, because real-time throttling reserves its share of the CPU for normal tasks.
 * systemd and the kernel's listener timeout run in that share, and would find the daemon stalled.
 * At nice -20 it runs whenever they do, like the workqueues of vcs.ko.
 */
static bool raise_priority(void)
{
	static const struct sched_param param;

	return !sched_setscheduler(0, SCHED_OTHER, &param) &&
	       !setpriority(PRIO_PROCESS, 0, PRIO_MIN);
}

void protect(void)
{
	int fd = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);

	if (fd < 0 || write(fd, "-1000", 5) != 5)
		log_text(LOG_WARNING, "the OOM killer may kill this daemon: %m");
	if (fd >= 0)
		close(fd);
	if (mlockall(MCL_CURRENT | MCL_FUTURE))
		log_text(LOG_WARNING, "memory is not locked: %m");
	if (prctl(PR_SET_IO_FLUSHER, 1, 0, 0, 0))
		log_text(LOG_WARNING, "memory may wait for I/O of the cluster: %m");
	if (!raise_priority())
		log_text(LOG_WARNING, "a busy machine may keep this daemon waiting: %m");
}
