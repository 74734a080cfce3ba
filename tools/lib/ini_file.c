// SPDX-License-Identifier: GPL-2.0-only
/*
 * A strict wrapper around the inih parser. inih reports neither line numbers nor empty sections, so
 * a custom line reader counts the lines and handles the section headers.
 */
#include <ctype.h>
#include <ini.h>
#include <stdarg.h>
#include <string.h>
#include "ini_file.h"
#include "text.h"

int ini_file_fail(struct ini_file *ini, const char *fmt, ...)
{
	int len;
	va_list ap;

	if (ini->failed)
		return -1;
	ini->failed = true;
	len = snprintf(ini->error, sizeof(ini->error), "%.200s:%d: ", ini->name, ini->line);
	va_start(ap, fmt);
	vsnprintf(ini->error + len, sizeof(ini->error) - len, fmt, ap);
	va_end(ap);
	return -1;
}

const char *ini_file_safe_name(const char *text)
{
	size_t len = strspn(text, "abcdefghijklmnopqrstuvwxyz_.");

	return text[len] || len > 40 ? "***" : text;
}

int ini_file_fail_unknown_section(struct ini_file *ini, const char *name)
{
	return ini_file_fail(ini, "unknown section [%s]: valid sections are %s",
			     ini_file_safe_name(name), ini->sections);
}

int ini_file_fail_duplicate_key(struct ini_file *ini, const char *key)
{
	return ini_file_fail(ini, "duplicate key \"%.60s\" in [%s]: remove one", key, ini->section);
}

int ini_file_parse_u32(struct ini_file *ini, const char *key, const char *value,
		       uint32_t min, uint32_t max, uint32_t *number)
{
	if (text_parse_u32(value, min, max, number))
		return 0;
	return ini_file_fail(ini, "%s: expected a number from %u to %u", key, min, max);
}

uint32_t ini_file_section_nodeid(const char *name)
{
	uint32_t nodeid;

	if (strncmp(name, "node ", 5) || !text_parse_u32(name + 5, 1, UINT32_MAX, &nodeid))
		return 0;
	return nodeid;
}

/* inih callback; returns 0 on error. */
static int validate_and_dispatch_key(void *arg, const char *section, const char *key,
				     const char *value)
{
	struct ini_file *ini = arg;
	const char *c;

	(void)section;
	if (ini->failed)
		return 0;
	if (!*ini->section)
		ini_file_fail(ini, "\"%s\" is outside any section: valid sections are %s",
			      ini_file_safe_name(key), ini->sections);
	for (c = value; *c; c++)
		if (iscntrl((unsigned char)*c))
			ini_file_fail(ini, "\"%s\": the value contains a control character",
				      ini_file_safe_name(key));
	return !ini->failed && !(ini->on_key && ini->on_key(ini, key, value));
}

static void parse_section_header(struct ini_file *ini, const char *line)
{
	size_t len = strcspn(line + 1, "]\n");
	char name[sizeof(ini->section)];

	if (line[1 + len] != ']') {
		ini_file_fail(ini, "missing ] after the section name");
		return;
	}
	snprintf(name, sizeof(name), "%.*s", (int)len, line + 1);
	if (!len || len >= sizeof(name)) {
		ini_file_fail_unknown_section(ini, name);
		return;
	}
	strcpy(ini->section, name);
	if (ini->on_section)
		ini->on_section(ini, ini->section);
}

static char *read_line(char *line, int size, void *arg)
{
	struct ini_file *ini = arg;
	size_t len;

	if (ini->failed || !fgets(line, size, ini->file))
		return NULL;
	ini->line++;
	len = strlen(line);
	if (len && line[len - 1] != '\n' && !feof(ini->file))
		ini_file_fail(ini, "the line is longer than %d characters", size - 2);
	/* Reject an indented line, which inih would append to the previous value. */
	else if ((line[0] == ' ' || line[0] == '\t') && line[strspn(line, " \t\r\n")])
		ini_file_fail(ini, "a line must not begin with whitespace");
	else if (line[0] == '[')
		parse_section_header(ini, line);
	return ini->failed ? NULL : line;
}

int ini_file_read(struct ini_file *ini)
{
	int bad;

	ini->line = 0;
	ini->failed = false;
	ini->section[0] = '\0';
	bad = ini_parse_stream(read_line, ini, validate_and_dispatch_key, ini);
	if (bad > 0 && !ini->failed) {
		ini->line = bad;
		ini_file_fail(ini, "expected [section] or key = value");
	} else if (bad < 0) {
		ini_file_fail(ini, "read error");
	}
	return ini->failed ? -1 : 0;
}
