// SPDX-License-Identifier: GPL-2.0-only
/*
 * Preloaded into vcs-watchdogd to make softdog report a different identity. The daemon refuses
 * softdog, but User-mode Linux has no other watchdog. softdog hangs with its host, so a test that
 * hangs a host must also reset the host, as a hardware watchdog would.
 *
 * With WATCHDOG_FACTOR=N in the environment, the watchdog takes N times as long
 * as the timeout that it reports.
 */
#include <linux/watchdog.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <unistd.h>

int ioctl(int fd, unsigned long request, ...)
{
	static const char name[] = "Lab Watchdog";
	int factor = atoi(getenv("WATCHDOG_FACTOR") ?: "1");
	void *argument;
	va_list arguments;
	int result;

	va_start(arguments, request);
	argument = va_arg(arguments, void *);
	va_end(arguments);
	if (request == WDIOC_SETTIMEOUT)
		*(int *)argument *= factor;
	result = syscall(SYS_ioctl, fd, request, argument);
	if (request == WDIOC_SETTIMEOUT || request == WDIOC_GETTIMEOUT)
		*(int *)argument /= factor;
	if (!result && request == WDIOC_GETSUPPORT)
		memcpy(((struct watchdog_info *)argument)->identity, name, sizeof(name));
	return result;
}
