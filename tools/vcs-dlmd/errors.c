// SPDX-License-Identifier: GPL-2.0-only
/* Reporting of fatal errors, and of errors that also belong in the kernel log. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <syslog.h>
#include <unistd.h>
#include "lib/log.h"
#include "errors.h"
#include "sysfs.h"

_Noreturn void fatal_error(const char *name, const char *reason)
{
	/* At this priority, journald syncs its files at once, so the log survives the reboot. */
	log_text(LOG_CRIT, "%s: %s; this node will reboot", name, reason);
	_exit(1);
}

void log_kmsg_error(const char *fmt, ...)
{
	static const char head[] = "<3>vcs-dlmd: ";
	char line[sizeof(head) + 256];
	va_list args;

	va_start(args, fmt);
	strcpy(line, head);
	vsnprintf(line + strlen(head), sizeof(line) - sizeof(head), fmt, args);
	va_end(args);
	log_text(LOG_ERR, "%s", line + strlen(head));
	/* Without a newline, the kernel would show the record only when the next one arrives. */
	strcat(line, "\n");
	sysfs_write_str(line, "/dev/kmsg");
}
