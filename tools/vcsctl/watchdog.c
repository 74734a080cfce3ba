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

#define PARAMETER	"/sys/module/vcs_reserve/parameters/watchdog"
#define DEVICES		4
#define BUSY_TRIES	20
#define BUSY_US		10000

/* This function and the next two return NULL on success, or the reason for the failure. */
static const char *give(int fd)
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
	parameter = open(PARAMETER, O_WRONLY | O_CLOEXEC);
	given = parameter >= 0 && dprintf(parameter, "%d", fd) > 0;
	if (parameter >= 0)
		close(parameter);
	return given ? NULL : "vcs_reserve rejected the device";
}

static const char *try(const char *name)
{
	const char *why;
	char path[64], nowayout[8];
	int fd, tries = BUSY_TRIES;

	file_read_line(nowayout, sizeof(nowayout), "/sys/class/watchdog/%s/nowayout", name);
	if (*nowayout == '1')
		return "nowayout would reset the host after a leave";
	snprintf(path, sizeof(path), "/dev/%s", name);
	/* After a leave, the kernel closes the device asynchronously. */
	while ((fd = open(path, O_WRONLY | O_CLOEXEC)) < 0 && errno == EBUSY && tries--)
		usleep(BUSY_US);
	if (fd < 0 && errno == EBUSY)
		return "in use by another process; for systemd, set RuntimeWatchdogSec=off";
	if (fd < 0)
		return strerror(errno);
	why = give(fd);
	close(fd);
	return why;
}

static const char *hand_over(void)
{
	const char *why = "no device found; load this host's watchdog driver";
	char path[32], kind[32], current[32];
	int i;

	if (machine_is_virtual(kind, sizeof(kind)))
		return "a virtual watchdog is paused along with its virtual machine";
	if (access(PARAMETER, F_OK) && system("/sbin/modprobe vcs_reserve"))
		return "cannot load module vcs_reserve";
	if (file_read_line(current, sizeof(current), PARAMETER) && *current)
		return NULL;
	for (i = 0; why && i < DEVICES; i++) {
		snprintf(path, sizeof(path), "/dev/watchdog%d", i);
		if (!access(path, F_OK))
			why = try(path + strlen("/dev/"));
	}
	return why;
}

void watchdog_hand_over(bool says)
{
	const char *why = hand_over();

	if (why && says)
		fprintf(stderr,
			"vcsctl: no watchdog (%s): this node can be storage-fenced, but never counts as powered off\n",
			why);
}
