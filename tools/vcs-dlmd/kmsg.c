// SPDX-License-Identifier: GPL-2.0-only
/* Writes to the kernel log. */
#include <stdarg.h>
#include <stdio.h>
#include "kmsg.h"

void log_kmsg(int priority, const char *format, ...)
{
	char text[512];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);

	/* dprintf() would fail, because it asks for the file's position. */
	FILE *kmsg = fopen("/dev/kmsg", "we");

	if (!kmsg)
		return;
	fprintf(kmsg, "<%d>vcs-dlmd: %s\n", priority, text);
	fclose(kmsg);
}
