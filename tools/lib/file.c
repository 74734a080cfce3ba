// SPDX-License-Identifier: GPL-2.0-only
/* Small text files, such as the attributes in sysfs. */
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include "file.h"

bool file_read_line(char *line, size_t size, const char *format, ...)
{
	char path[PATH_MAX];
	FILE *file;
	bool found;
	va_list ap;

	va_start(ap, format);
	vsnprintf(path, sizeof(path), format, ap);
	va_end(ap);
	file = fopen(path, "re");
	found = file && fgets(line, size, file);
	if (file)
		fclose(file);
	line[found ? strcspn(line, "\n") : 0] = '\0';
	return found;
}
