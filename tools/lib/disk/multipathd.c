// SPDX-License-Identifier: GPL-2.0-only
/* Commands to multipathd. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include "multipathd.h"

bool multipathd_command(const char *prefix, char rest[MULTIPATHD_LINE], const char *format, ...)
{
	char arguments[MULTIPATHD_LINE], command[2 * MULTIPATHD_LINE], line[MULTIPATHD_LINE];
	size_t len = strlen(prefix);
	bool found = false;
	va_list ap;
	FILE *reply;

	va_start(ap, format);
	vsnprintf(arguments, sizeof(arguments), format, ap);
	va_end(ap);
	snprintf(command, sizeof(command), "exec " MULTIPATHD " %s 2>/dev/null", arguments);
	reply = popen(command, "re");
	if (!reply)
		return false;
	while (fgets(line, sizeof(line), reply)) {
		const char *text = line + strspn(line, "\t");

		if (strncmp(text, prefix, len))
			continue;
		found = true;
		text += len;
		snprintf(rest, MULTIPATHD_LINE, "%.*s", (int)strcspn(text, " \"\n"), text);
	}
	return !pclose(reply) && found;
}

enum multipathd_key multipathd_get_key(const char *map)
{
	char value[MULTIPATHD_LINE];

	if (!multipathd_command("", value, "getprkey map %s", map) || !strcmp(value, "fail") ||
	    !strcmp(value, "timeout"))
		return MULTIPATHD_KEY_UNKNOWN;
	return strcmp(value, "none") ? MULTIPATHD_KEY_SET : MULTIPATHD_KEY_NONE;
}
