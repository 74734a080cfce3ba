// SPDX-License-Identifier: GPL-2.0-only
/*
 * Selects a watchdog that can enforce the lease. The watchdog must reset the host if the kernel
 * hangs, keep running if this daemon is killed, and stop when the node leaves the cluster.
 */
#include <fcntl.h>
#include <linux/vcs_reserve.h>
#include <linux/watchdog.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <syslog.h>
#include "lib/sys/file.h"
#include "lib/sys/log.h"
#include "lib/fence/watchdog_test.h"
#include "watchdog.h"

#define WATCHDOGS_MAX	4
/*
 * ipmi_watchdog does not use the watchdog core. That driver provides only /dev/watchdog, and
 * reports no WDIOF_* options.
 */
#define IPMI_PARAMETERS	"/sys/module/ipmi_watchdog/parameters"

#define PROBLEM_BUSY \
	"the device is busy; if systemd uses it, set RuntimeWatchdogSec=off"

bool watchdog_is_running(void)
{
	return !access(WATCHDOG_RUNNING_LINK, F_OK);
}

void watchdog_stop(int fd)
{
	if (write(fd, "V", 1) != 1)
		log_text(LOG_ERR, "cannot stop the watchdog: %m");
	close(fd);
	unlink(WATCHDOG_RUNNING_LINK);
}

void watchdog_mark_too_slow(void)
{
	mkdir(STATE_DIR, 0755);
	if (!file_write_synced(WATCHDOG_TOO_SLOW_FILE, 0644, "", 0) || !file_sync(STATE_DIR))
		log_text(LOG_ERR, "cannot create " WATCHDOG_TOO_SLOW_FILE ": %m");
}

/* Configures the open watchdog @fd. Returns NULL, or the reason why the watchdog is unsuitable. */
static const char *watchdog_configure(int fd, bool is_ipmi)
{
	int seconds = VCS_RESERVE_WATCHDOG_S;
	struct watchdog_info info;

	if (ioctl(fd, WDIOC_GETSUPPORT, &info))
		return "cannot query the watchdog's capabilities";
	if (!strcmp((char *)info.identity, "Software Watchdog"))
		return "softdog cannot reset a hung kernel";
	if (info.options & WDIOF_ALARMONLY)
		return "the watchdog only raises an alarm, and does not reset the host";
	if (!is_ipmi && !(info.options & WDIOF_MAGICCLOSE))
		return "the watchdog would stop if vcs-watchdogd were killed";
	if (ioctl(fd, WDIOC_SETTIMEOUT, &seconds) || ioctl(fd, WDIOC_GETTIMEOUT, &seconds) ||
	    seconds != VCS_RESERVE_WATCHDOG_S)
		return "the watchdog's timeout cannot be set to match the lease";
	return NULL;
}

/*
 * Open and configure the watchdog device @path. Returns its descriptor, or -1. @settings is the
 * sysfs directory that contains the driver's "nowayout" attribute.
 */
static int watchdog_try_start(const char *path, const char *settings, const char **problem)
{
	char nowayout[8], running[32] = "";
	int fd;

	if (readlink(WATCHDOG_RUNNING_LINK, running, sizeof(running) - 1) > 0 &&
	    strcmp(running, path))
		return -1;
	file_read_line(nowayout, sizeof(nowayout), "%s/nowayout", settings);
	if (*nowayout == '1' || *nowayout == 'Y') {
		*problem = "the driver option nowayout would reset the host after a clean leave";
		return -1;
	}
	fd = open(path, O_WRONLY | O_CLOEXEC);
	if (fd < 0) {
		if (errno == EBUSY)
			*problem = PROBLEM_BUSY;
		else if (errno != ENOENT)
			*problem = "the device cannot be opened";
		return -1;
	}
	mkdir(RUN_DIR, 0755);
	if (symlink(path, WATCHDOG_RUNNING_LINK) && errno != EEXIST)
		log_text(LOG_WARNING, "cannot create " WATCHDOG_RUNNING_LINK ": %m");
	*problem = watchdog_configure(fd, !strcmp(settings, IPMI_PARAMETERS));
	if (*problem) {
		watchdog_stop(fd);
		return -1;
	}
	log_text(LOG_INFO, "using %s to reset this node if its lease expires", path);
	return fd;
}

int watchdog_start(const char **problem)
{
	char path[32], settings[48], action[32], number[16];
	int fd = -1;

	if (!access(WATCHDOG_TOO_SLOW_FILE, F_OK)) {
		*problem = "the watchdog failed a fence test; see vcs-watchdogd(8)";
		return -1;
	}
	*problem = "no device found; load this host's watchdog driver";
	for (int i = 0; fd < 0 && i < WATCHDOGS_MAX; i++) {
		snprintf(path, sizeof(path), "/dev/watchdog%d", i);
		snprintf(settings, sizeof(settings), "/sys/class/watchdog/watchdog%d", i);
		fd = watchdog_try_start(path, settings, problem);
	}
	/*
	 * Fall back to ipmi_watchdog, unless watchdog0 exists. If watchdog0 exists, /dev/watchdog
	 * refers to it, and ipmi_watchdog has no device node.
	 */
	if (fd >= 0 ||
	    file_read_line(number, sizeof(number), "/sys/class/watchdog/watchdog0/dev") ||
	    !file_read_line(action, sizeof(action), IPMI_PARAMETERS "/action"))
		return fd;
	if (strcmp(action, "none"))
		return watchdog_try_start("/dev/watchdog", IPMI_PARAMETERS, problem);
	*problem = "ipmi_watchdog has action=none; set action=reset";
	return -1;
}
