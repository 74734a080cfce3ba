// SPDX-License-Identifier: GPL-2.0-only
/* In-place editing of configuration files. */
#include <fcntl.h>
#include <sys/stat.h>
#include "lib/sys/array.h"
#include "lib/sys/ini_file.h"
#include "lib/sys/strbuf.h"
#include "lib/sys/text.h"
#include "conf_edit.h"

char *read_regular_file(const char *path, size_t *len)
{
	/* O_NONBLOCK, so that opening a FIFO does not hang. */
	autoclose int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
	struct stat st;
	int bad_line;

	if (fd < 0 || fstat(fd, &st))
		return NULL;
	errno = EINVAL;
	if (!S_ISREG(st.st_mode) || st.st_size > INI_FILE_SIZE_MAX)
		return NULL;
	autofree char *bytes = or_abort(calloc(1, st.st_size + 1));

	errno = EIO;
	if (read(fd, bytes, st.st_size) != st.st_size)
		return NULL;
	if (len) {
		*len = st.st_size;
		return take_ptr(bytes);
	}
	char *text = text_decode(bytes, st.st_size, &bad_line);

	errno = EILSEQ;
	return text;
}

static const char *next_line(const char *line)
{
	line += strcspn(line, "\n");
	return line + !!*line;
}

static enum ini_line_type line_type(const char *text)
{
	struct ini_line line;

	ini_line_parse(&line, text);
	return line.type;
}

static bool line_has_name(struct ini_line *line, const char *text, enum ini_line_type type,
			  const char *name)
{
	ini_line_parse(line, text);
	return line->type == type && !strcmp(line->name, name);
}

/*
 * Returns the header line of @section, or NULL. Sets *@end to just after the section's last
 * "key = value" line. Any comments that follow are treated as part of the next section.
 */
static const char *section_find(const char *text, const char *section, const char **end)
{
	struct ini_line header;
	const char *line;

	while (*text && !line_has_name(&header, text, INI_LINE_SECTION, section))
		text = next_line(text);
	if (!*text)
		return NULL;
	*end = next_line(text);
	for (line = *end; *line && line_type(line) != INI_LINE_SECTION; line = next_line(line))
		if (line_type(line) == INI_LINE_SETTING)
			*end = next_line(line);
	return text;
}

/* Replace the range [@from, @to) of @text with @lines. */
static void splice_text(char **text, const char *from, const char *to, const char *lines)
{
	autofree char *old = *text;

	*text = format("%.*s%s%s%s", (int)(from - old), old,
		       from > old && from[-1] != '\n' ? "\n" : "", lines, to);
}

static const char *section_find_or_add(char **text, const char *section, const char **end)
{
	autofree char *header = format("\n[%s]\n", section);
	const char *last = strchr(*text, '\0');

	if (!section_find(*text, section, end))
		splice_text(text, last, last, header);
	return section_find(*text, section, end);
}

char *edit_get_section(const char *text, const char *section)
{
	const char *end, *line = section_find(text, section, &end);
	struct strbuf body = {};

	if (!line)
		return NULL;
	for (; line < end; line = next_line(line))
		if (line_type(line) == INI_LINE_SETTING)
			strbuf_add(&body, "%.*s\n", (int)strcspn(line, "\n"), line);
	return strbuf_take(&body);
}

void edit_set_section(char **text, const char *section, const char *body)
{
	const char *end, *start = body ? section_find_or_add(text, section, &end) :
					 section_find(*text, section, &end);

	if (body)
		splice_text(text, next_line(start), end, body);
	else if (start)
		splice_text(text, start - (start - *text > 1 && start[-2] == '\n'), end, "");
}

bool edit_body_is_safe(const char *body)
{
	for (const char *line = body; *line; line = next_line(line))
		if (line_type(line) == INI_LINE_SECTION)
			return false;
	return !*body || strchr(body, '\0')[-1] == '\n';
}

/*
 * Replace the setting at @at, keeping its indentation and comment, or add one if @at is the @end of
 * the section. Delete the setting if @value is NULL.
 */
static void setting_replace(char **text, const char *at, const char *end, const char *key,
			    const char *value)
{
	struct ini_line old = { .tail = "" }, new;
	const char *next = at < end ? ini_line_parse(&old, at) : end;
	int indent = at < end ? strspn(at, " \t") : 0;

	if (!value) {
		splice_text(text, at, next, "");
		return;
	}
	autofree char *plain = format("%.*s%s = %s%.*s\n", indent, at, key, value,
				      (int)strcspn(old.tail, "\n"), old.tail);
	autofree char *literal = format("%s " INI_LITERAL " = %s\n", key, value);

	ini_line_parse(&new, plain);
	splice_text(text, at, next, new.error || strcmp(new.value, value) ? literal : plain);
}

void edit_set_key(char **text, const char *section, const char *key, const char *value)
{
	const char *end, *at = section_find_or_add(text, section, &end);
	struct ini_line line;

	while (at < end && !line_has_name(&line, at, INI_LINE_SETTING, key))
		at = next_line(at);
	setting_replace(text, at, end, key, value);
}

static bool line_is_for_disk(const char *text, const char *wwid)
{
	struct ini_line line;

	return line_has_name(&line, text, INI_LINE_SETTING, "disk") &&
	       strcspn(line.value, "@") == strlen(wwid) && !strncmp(line.value, wwid, strlen(wwid));
}

void edit_set_disk(char **text, const char *wwid, const char *suffix)
{
	const char *end, *at = section_find_or_add(text, "cluster", &end);
	autofree char *value = suffix ? format("%s%s", wwid, suffix) : NULL;

	while (at < end && !line_is_for_disk(at, wwid))
		at = next_line(at);
	setting_replace(text, at, end, "disk", value);
}
