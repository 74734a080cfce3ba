// SPDX-License-Identifier: GPL-2.0-only
/* Reads a configuration file, and passes its sections and settings to callbacks. */
#include <ctype.h>
#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include "ini_file.h"
#include "text.h"

/* In lower case, a misplaced password could pass ini_file_safe_name(). */
static void hide_folded_key(struct ini_file *ini)
{
	const struct ini_line *line = ini->current;
	char quoted[sizeof(line->name) + 2], rest[sizeof(ini->error)], *at;

	if (ini->is_public || !line || !strcmp(line->name, line->written_name))
		return;
	snprintf(quoted, sizeof(quoted), "\"%s\"", line->name);
	at = strstr(ini->error, quoted);
	if (!at)
		return;
	strcpy(rest, at + strlen(quoted));
	snprintf(at, ini->error + sizeof(ini->error) - at, "\"***\"%.500s", rest);
}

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
	hide_folded_key(ini);
	return -1;
}

const char *ini_file_safe_name(const char *text)
{
	size_t len = strspn(text, "abcdefghijklmnopqrstuvwxyz_.");

	return text[len] || len > 40 ? "***" : text;
}

static const char *printable_name(const struct ini_file *ini, const char *name)
{
	if (ini->current)
		name = ini->current->written_name;
	return ini->is_public ? name : ini_file_safe_name(name);
}

int ini_file_fail_unknown_section(struct ini_file *ini, const char *name)
{
	return ini_file_fail(ini, "unknown section [%s]: valid sections are %s",
			     printable_name(ini, name), ini->sections);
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

static void dispatch_setting(struct ini_file *ini, const struct ini_line *line)
{
	if (!*ini->section)
		ini_file_fail(ini, "\"%s\" is outside any section: valid sections are %s",
			      printable_name(ini, line->name), ini->sections);
	for (const char *c = line->value; *c; c++)
		if (iscntrl((unsigned char)*c))
			ini_file_fail(ini, "\"%s\": the value contains a control character",
				      printable_name(ini, line->name));
	if (!ini->failed && ini->on_key)
		ini->on_key(ini, line->name, line->value);
}

static void dispatch_section(struct ini_file *ini, const char *name)
{
	if (!*name || strlen(name) >= sizeof(ini->section)) {
		ini_file_fail_unknown_section(ini, name);
		return;
	}
	strcpy(ini->section, name);
	if (ini->on_section)
		ini->on_section(ini, ini->section);
}

static void dispatch_lines(struct ini_file *ini, const char *text)
{
	struct ini_line line;

	ini->current = &line;
	while (*text && !ini->failed) {
		text = ini_line_parse(&line, text);
		ini->line++;
		if (line.error)
			ini_file_fail(ini, "%s", line.error);
		else if (line.type == INI_LINE_SECTION)
			dispatch_section(ini, line.name);
		else if (line.type == INI_LINE_SETTING)
			dispatch_setting(ini, &line);
	}
	ini->current = NULL;
	explicit_bzero(&line, sizeof(line));
}

int ini_file_read(struct ini_file *ini)
{
	char *bytes = malloc(INI_FILE_SIZE_MAX + 1), *text = NULL;
	size_t len = bytes ? fread(bytes, 1, INI_FILE_SIZE_MAX + 1, ini->file) : 0;

	ini->line = 0;
	ini->failed = false;
	ini->section[0] = '\0';
	if (len > INI_FILE_SIZE_MAX)
		ini_file_fail(ini, "the file is larger than 1 MiB");
	else if (!bytes || ferror(ini->file))
		ini_file_fail(ini, "read error: %s", strerror(errno));
	else
		text = text_decode(bytes, len, &ini->line);
	if (text) {
		ini->line = 0;
		dispatch_lines(ini, text);
		explicit_bzero(text, strlen(text));
	} else {
		ini_file_fail(ini, "a NUL byte or a damaged character; save the file as UTF-8");
	}
	if (bytes)
		explicit_bzero(bytes, len);
	free(bytes);
	free(text);
	return ini->failed ? -1 : 0;
}
