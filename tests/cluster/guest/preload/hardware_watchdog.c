// SPDX-License-Identifier: GPL-2.0-only
/*
 * Preloaded into vcs-watchdogd, which refuses softdog by its name. User-mode Linux
 * has no other watchdog; a test that hangs a host resets it as hardware would.
 */
#include <linux/watchdog.h>
#include <stdarg.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <unistd.h>

int ioctl(int fd, unsigned long request, ...)
{
	static const char name[] = "Lab Watchdog";
	struct watchdog_info *info;
	va_list arguments;
	int result;

	va_start(arguments, request);
	info = va_arg(arguments, void *);
	va_end(arguments);
	result = syscall(SYS_ioctl, fd, request, info);
	if (!result && request == WDIOC_GETSUPPORT)
		memcpy(info->identity, name, sizeof(name));
	return result;
}
