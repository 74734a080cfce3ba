// SPDX-License-Identifier: GPL-2.0-only
/* Writes to the kernel log. */
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <unistd.h>
#include "kmsg.h"

void log_kmsg(int priority, const char *format, ...)
{
	char text[512];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);

	int fd = open("/dev/kmsg", O_WRONLY | O_CLOEXEC);

	if (fd < 0)
		return;
	dprintf(fd, "<%d>vcs-dlmd: %s\n", priority, text);
	close(fd);
}
