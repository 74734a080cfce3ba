// SPDX-License-Identifier: GPL-2.0-only
/* The advisory daemon. */
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/signalfd.h>
#include <syslog.h>
#include <systemd/sd-daemon.h>
#include <unistd.h>
#include "lib/clock.h"
#include "lib/daemon.h"
#include "lib/log.h"
#include "daemon.h"

int daemon_run(const char *cluster, bool foreground)
{
	struct signalfd_siginfo info = { .ssi_signo = SIGHUP };

	daemon_init("vcs-dlmd", foreground);

	struct pollfd signals = { .fd = daemon_open_signalfd(true), .events = POLLIN };
	int fd = open("/sys/module/vcs_dlm/parameters/cluster", O_WRONLY | O_CLOEXEC);

	if (fd < 0 || write(fd, cluster, strlen(cluster)) < 0) {
		log_text(LOG_ERR, "cannot assign the DLM to the cluster %s: %m", cluster);
		return 1;
	}
	close(fd);
	log_text(LOG_NOTICE, "%s: filesystems can be mounted", cluster);
	sd_notify(0, "READY=1");
	while (read(signals.fd, &info, sizeof(info)) < 0 || info.ssi_signo == SIGHUP) {
		poll(&signals, 1, 5000);
		notify_systemd_watchdog(now_ms());
	}
	return 0;
}
