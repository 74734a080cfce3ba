// SPDX-License-Identifier: GPL-2.0-only
/* In-place editing of configuration files. The line syntax matches lib/ini_file.c. */
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "lib/file.h"
#include "edit.h"
#include "vcsctl.h"

#define FILE_MAX	(1 << 20)

char *edit_read(const char *path, size_t *len)
{
	/* O_NONBLOCK, so that opening a FIFO does not hang. */
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK), err = EINVAL;
	char *text = NULL;
	struct stat st;

	if (fd < 0)
		return NULL;
	if (!fstat(fd, &st) && S_ISREG(st.st_mode) && st.st_size <= FILE_MAX) {
		err = EIO;
		text = calloc(1, st.st_size + 1);
	}
	if (text && read(fd, text, st.st_size) != st.st_size) {
		free(text);
		text = NULL;
	}
	close(fd);
	if (text && len)
		*len = st.st_size;
	errno = err;
	return text;
}

int edit_sync(const char *path)
{
	char real[PATH_MAX];

	return realpath(path, real) && file_sync(real) && file_sync(dirname(real)) ? 0 : -1;
}

int edit_write(const char *path, const void *data, size_t len)
{
	char real[PATH_MAX], new[PATH_MAX + 8];
	struct stat st;
	int err;

	if (!realpath(path, real))
		snprintf(real, sizeof(real), "%s", path);
	snprintf(new, sizeof(new), "%s.new", real);
	if (file_write_new(new, stat(real, &st) ? 0600 : st.st_mode & 0777, data, len) &&
	    !rename(new, real))
		return edit_sync(real);
	err = errno;
	unlink(new);
	errno = err;
	return -1;
}

static const char *next_line(const char *line)
{
	line += strcspn(line, "\n");
	return line + !!*line;
}

static bool line_is_entry(const char *line)
{
	return !strchr("#;[ \t\r\n", *line);
}

/*
 * Returns the header line of section @title, or NULL. @end is set past its last entry, because any
 * comments after that belong to the next section.
 */
static const char *section_find(const char *text, const char *title, const char **end)
{
	size_t len = strlen(title);
	const char *line;

	while (*text && (*text != '[' || strncmp(text + 1, title, len) || text[1 + len] != ']'))
		text = next_line(text);
	if (!*text)
		return NULL;
	*end = next_line(text);
	for (line = *end; *line && *line != '['; line = next_line(line))
		if (line_is_entry(line))
			*end = next_line(line);
	return text;
}

/* Replace the range [@from, @to) of @text with @lines. */
static void text_splice(char **text, const char *from, const char *to, const char *lines)
{
	const char *gap = from > *text && from[-1] != '\n' ? "\n" : "";
	char *new;

	if (asprintf(&new, "%.*s%s%s%s", (int)(from - *text), *text, gap, lines, to) < 0)
		exit(vcsctl_fail(VCSCTL_ERROR, "out of memory"));
	free(*text);
	*text = new;
}

static const char *section_find_or_add(char **text, const char *title, const char **end)
{
	const char *last = strchr(*text, '\0');
	char head[128];

	snprintf(head, sizeof(head), "\n[%s]\n", title);
	if (!section_find(*text, title, end))
		text_splice(text, last, last, head);
	return section_find(*text, title, end);
}

char *edit_get_section(const char *text, const char *title)
{
	const char *end, *line = section_find(text, title, &end);
	char *body = line ? calloc(1, end - line + 1) : NULL;

	if (line && !body)
		exit(vcsctl_fail(VCSCTL_ERROR, "out of memory"));
	for (; line && line < end; line = next_line(line))
		if (line_is_entry(line))
			sprintf(strchr(body, '\0'), "%.*s\n", (int)strcspn(line, "\n"), line);
	return body;
}

void edit_set_section(char **text, const char *title, const char *body)
{
	const char *end, *start = body ? section_find_or_add(text, title, &end) :
					 section_find(*text, title, &end);

	if (body)
		text_splice(text, next_line(start), end, body);
	else if (start)
		text_splice(text, start - (start - *text > 1 && start[-2] == '\n'), end, "");
}

void edit_set_key(char **text, const char *title, const char *key, const char *value)
{
	const char *end, *line = section_find_or_add(text, title, &end);
	size_t len = strlen(key);
	char entry[512] = "";

	if (value)
		snprintf(entry, sizeof(entry), "%s = %s\n", key, value);
	while (line < end && (strncmp(line, key, len) || !strchr(" \t=:", line[len])))
		line = next_line(line);
	text_splice(text, line, line < end ? next_line(line) : end, entry);
}
