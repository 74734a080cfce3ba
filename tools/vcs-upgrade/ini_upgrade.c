// SPDX-License-Identifier: GPL-2.0-only
/* In VCS 1.0.0-rc1, only a semicolon after a blank ended a value, and quotes were part of it. */
#include <ctype.h>
#include <err.h>
#include <stdio.h>
#include <string.h>
#include "lib/sys/ini_line.h"
#include "ini_upgrade.h"

static bool has_separately_installed_provider(const char *text)
{
	struct ini_line line;

	while (*text) {
		text = ini_line_parse(&line, text);
		if (line.type == INI_LINE_SETTING && !strcmp(line.name, "provider"))
			return strcmp(line.value, "cman") && strcmp(line.value, "userbridge");
	}
	return false;
}

static void print_as_literal(FILE *out, const char *key, const char *line, const char *next)
{
	const char *value = strpbrk(line, "=:") + 1, *comment = value, *end;

	while (comment < next && !(*comment == ';' && isspace((unsigned char)comment[-1])))
		comment++;
	while (value < comment && isspace((unsigned char)*value))
		value++;
	for (end = comment; end > value && isspace((unsigned char)end[-1]);)
		end--;
	fputs("# This is the value that VCS used before the upgrade. Check it.\n", out);
	if (comment < next)
		fprintf(out, "%.*s\n", (int)strcspn(comment, "\n"), comment);
	fprintf(out, "%s " INI_LITERAL " = %.*s\n", key, (int)(end - value), value);
}

char *ini_upgrade_ambiguous_values(const char *text)
{
	bool other_provider = has_separately_installed_provider(text), in_cluster = false;
	struct ini_line line;
	char *result;
	size_t len;
	FILE *out = open_memstream(&result, &len);

	for (const char *next; out && *text; text = next) {
		next = ini_line_parse(&line, text);
		if (line.type == INI_LINE_SECTION)
			in_cluster = !strcmp(line.name, "cluster");
		if (line.is_ambiguous ||
		    (other_provider && in_cluster && (line.had_quotes || line.had_hash_comment)))
			print_as_literal(out, line.written_name, text, next);
		else
			fwrite(text, 1, next - text, out);
	}
	if (!out || fclose(out))
		errx(1, "out of memory");
	return result;
}
