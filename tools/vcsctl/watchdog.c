// SPDX-License-Identifier: GPL-2.0-only
/*
 * With vcs_reserve, a fenced node is considered powered off once its lease has expired. That holds
 * only if a hardware watchdog resets a host whose kernel hangs. A software watchdog hangs with the
 * kernel, and a virtual watchdog is paused along with its virtual machine. A node without a
 * watchdog can still join.
 */
#include <errno.h>
#include <fcntl.h>
#include <linux/watchdog.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>
#include "../../include/vcs_lease.h"
#include "lib/file.h"
#include "joining.h"
#include "watchdog.h"

#define WATCHDOG_PARAM		"/sys/module/vcs_reserve/parameters/watchdog"
#define WATCHDOGS_MAX		4
#define WATCHDOG_OPEN_RETRIES	20
#define WATCHDOG_RETRY_US	10000

/* This function and the next two return NULL on success, or the reason for the failure. */
static const char *watchdog_pass_to_kernel(int fd)
{
	int seconds = VCS_WATCHDOG_S, parameter;
	struct watchdog_info info;
	bool given;

	/*
	 * Magic close: the watchdog stops when its last user closes it, which a hung kernel never
	 * does.
	 */
	if (write(fd, "V", 1) != 1 || ioctl(fd, WDIOC_GETSUPPORT, &info))
		return strerror(errno);
	if (!strcmp((char *)info.identity, "Software Watchdog"))
		return "softdog cannot reset a hung kernel";
	if (ioctl(fd, WDIOC_SETTIMEOUT, &seconds) || seconds != VCS_WATCHDOG_S)
		return "its timeout cannot be set to match the lease";
	parameter = open(WATCHDOG_PARAM, O_WRONLY | O_CLOEXEC);
	given = parameter >= 0 && dprintf(parameter, "%d", fd) > 0;
	if (parameter >= 0)
		close(parameter);
	return given ? NULL : "vcs_reserve rejected the device";
}

static const char *watchdog_try_device(const char *name)
{
	const char *reason;
	char path[64], nowayout[8];
	int fd, retries = WATCHDOG_OPEN_RETRIES;

	file_read_line(nowayout, sizeof(nowayout), "/sys/class/watchdog/%s/nowayout", name);
	if (*nowayout == '1')
		return "nowayout would reset the host after a leave";
	snprintf(path, sizeof(path), "/dev/%s", name);
	/* After a leave, the kernel closes the device asynchronously. */
	while ((fd = open(path, O_WRONLY | O_CLOEXEC)) < 0 && errno == EBUSY && retries--)
		usleep(WATCHDOG_RETRY_US);
	if (fd < 0 && errno == EBUSY)
		return "in use by another process; for systemd, set RuntimeWatchdogSec=off";
	if (fd < 0)
		return strerror(errno);
	reason = watchdog_pass_to_kernel(fd);
	close(fd);
	return reason;
}

static const char *watchdog_find_device(void)
{
	const char *reason = "no device found; load this host's watchdog driver";
	char path[32], kind[32], current[32];
	int i;

	if (host_is_virtual(kind, sizeof(kind)))
		return "a virtual watchdog is paused along with its virtual machine";
	if (access(WATCHDOG_PARAM, F_OK) && system("/sbin/modprobe vcs_reserve"))
		return "cannot load module vcs_reserve";
	if (file_read_line(current, sizeof(current), WATCHDOG_PARAM) && *current)
		return NULL;
	for (i = 0; reason && i < WATCHDOGS_MAX; i++) {
		snprintf(path, sizeof(path), "/dev/watchdog%d", i);
		if (!access(path, F_OK))
			reason = watchdog_try_device(path + strlen("/dev/"));
	}
	return reason;
}

void watchdog_hand_over(bool verbose)
{
	const char *reason = watchdog_find_device();

	if (reason && verbose)
		fprintf(stderr,
			"vcsctl: no watchdog (%s): this node can be storage-fenced, but never counts as powered off\n",
			reason);
}
