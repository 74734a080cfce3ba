// SPDX-License-Identifier: GPL-2.0-only
/* See agent_output.h. */
#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include "text.h"
#include "agent_output.h"

#define LINES_MAX	64
#define BETWEEN		" | "

void words_add(struct words *words, const char *data, size_t len)
{
	const size_t drop = (WORDS_MAX - WORDS_HEAD) / 2;
	size_t part;

	while (len) {
		if (words->len == WORDS_MAX) {
			words->len -= drop;
			memmove(words->text + WORDS_HEAD,
				words->text + WORDS_HEAD + drop,
				words->len - WORDS_HEAD);
			words->cut = true;
		}
		part = WORDS_MAX - words->len;
		if (part > len)
			part = len;
		memcpy(words->text + words->len, data, part);
		words->len += part;
		data += part;
		len -= part;
	}
}

/* Half a line may hold half a secret, which nobody would know as one. */
static void drop_halves(struct words *words)
{
	char *head = words->text + WORDS_HEAD, *rest = head;
	char *end = words->text + words->len;

	while (head > words->text && head[-1] != '\n')
		head--;
	while (rest < end && *rest++ != '\n')
		;
	memmove(head, rest, end - rest);
	words->len -= rest - head;
}

/* "2026-12-20 00:38:41,287 ", as the library of many agents begins a line. */
static char *after_time(char *line)
{
	static const char form[] = "0000-00-00 00:00:00";
	size_t i;

	for (i = 0; form[i]; i++)
		if (form[i] == '0' ? !isdigit((unsigned char)line[i]) :
				     line[i] != form[i])
			return line;
	i += strspn(line + i, ",.0123456789");
	return line + i + strspn(line + i, " ");
}

static char *trimmed(char *line)
{
	size_t len;

	line += strspn(line, " \t");
	len = strlen(line);
	while (len && isspace((unsigned char)line[len - 1]))
		line[--len] = '\0';
	return line;
}

void words_clean(struct words *words, const struct device *device)
{
	char *rest = words->text, *to = words->text, *line;
	const char *last = "";
	size_t i;

	if (words->cut)
		drop_halves(words);
	for (i = 0; i < words->len; i++)
		if (!words->text[i])
			words->text[i] = '?';
	words->text[words->len] = '\0';
	secrets_remove(words->text, device);
	while ((line = strsep(&rest, "\r\n"))) {
		line = trimmed(after_time(trimmed(line)));
		text_clean(line);
		if (!*line || !strcmp(line, last))
			continue;
		i = strlen(line) + 1;
		last = memmove(to, line, i);
		to += i;
	}
	*to = '\0';
	words->len = to - words->text;
}

static bool gives_reason(const char *line)
{
	static const char *const signs[] = {
		"error", "fail", "not found", "denied", "refused", "cannot",
		"unable", "could not", "invalid", "timed out",
	};
	size_t i;

	/* Those of ClusterLabs say this, whatever has failed. */
	if (strstr(line, "Unable to obtain correct plug status"))
		return false;
	for (i = 0; i < sizeof(signs) / sizeof(*signs); i++)
		if (strcasestr(line, signs[i]))
			return true;
	return false;
}

/* The last lines that there is room for; one at least. How many? */
static size_t choose(const char *const lines[], size_t nr, size_t room,
		     bool reasons, bool chosen[])
{
	size_t i, len, count = 0;

	memset(chosen, 0, nr * sizeof(*chosen));
	for (i = nr; i--;) {
		if (reasons && !gives_reason(lines[i]))
			continue;
		len = strlen(lines[i]) + (count ? strlen(BETWEEN) : 0);
		if (len > room && count)
			break;
		chosen[i] = true;
		count++;
		room -= len < room ? len : room;
	}
	return count;
}

void words_summary(const struct words *words, char *line, size_t size)
{
	const char *lines[LINES_MAX] = { NULL }, *at;
	bool chosen[LINES_MAX];
	size_t nr = 0, i, len = 0;

	for (at = words->text; *at; at += strlen(at) + 1) {
		if (nr == LINES_MAX)
			memmove(lines, lines + 1, --nr * sizeof(*lines));
		lines[nr++] = at;
	}
	if (choose(lines, nr, size - 1, false, chosen) < nr &&
	    !choose(lines, nr, size - 1, true, chosen))
		choose(lines, nr, size - 1, false, chosen);
	*line = '\0';
	for (i = 0; i < nr && len < size; i++)
		if (chosen[i])
			len += snprintf(line + len, size - len, "%s%s",
					len ? BETWEEN : "", lines[i]);
}
