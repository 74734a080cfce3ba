// SPDX-License-Identifier: GPL-2.0-only
/*
 * The line syntax that vcs-cluster.conf(5) describes.
 *
 * Quotes around a value and a comment after it are removed, unless the key takes arbitrary text.
 * They could then belong to the value, as they did in VCS 1.0.0-rc1, so the line is refused. The
 * form "key (literal) = value" can express any value. 1.0.0-rc1 refuses that form, so a line that
 * two nodes accept means the same to both.
 */
#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include "ini_line.h"

#define TOO_LONG "the line is longer than 198 characters, not counting a comment"
#define OR_LITERAL(what) \
	", or write \"KEY " INI_LITERAL " = VALUE\" if " what " part of the value"

struct span {
	const char *start, *end;
};

static struct span trim(const char *start, const char *end)
{
	while (start < end && isspace((unsigned char)*start))
		start++;
	while (start < end && isspace((unsigned char)end[-1]))
		end--;
	return (struct span){ start, end };
}

static size_t length(struct span text)
{
	return text.end - text.start;
}

static bool starts_with(struct span text, const char *prefix)
{
	return length(text) >= strlen(prefix) && !strncasecmp(text.start, prefix, strlen(prefix));
}

static bool ends_with(struct span text, const char *suffix)
{
	return length(text) >= strlen(suffix) &&
	       !strncasecmp(text.end - strlen(suffix), suffix, strlen(suffix));
}

static void copy(char to[INI_LINE_MAX + 1], struct span text)
{
	snprintf(to, INI_LINE_MAX + 1, "%.*s", (int)length(text), text.start);
}

/* Converts @text to lower case, up to the first of the characters @stop. */
static void fold_until(char *text, const char *stop)
{
	for (; !strchr(stop, *text); text++)
		*text = tolower((unsigned char)*text);
}

/* Recognizes what web pages and word processors put in place of blanks and quotes. */
static bool has_typographic_edge(struct span text)
{
	static const char *const blanks[] = { "\u00a0", "\u202f", "\u200b", "\ufeff" };
	static const char *const quotes[] = { "\u201c", "\u201e", "\u2018" };

	for (size_t i = 0; i < sizeof(blanks) / sizeof(*blanks); i++)
		if (starts_with(text, blanks[i]) || ends_with(text, blanks[i]))
			return true;
	for (size_t i = 0; i < sizeof(quotes) / sizeof(*quotes); i++)
		if (starts_with(text, quotes[i]))
			return true;
	return false;
}

static bool is_blank_or_comment(const char *start, const char *end)
{
	struct span text = trim(start, end);

	return !length(text) || *text.start == '#' || *text.start == ';';
}

static const char *parse_section(struct ini_line *line, struct span text)
{
	const char *close = memchr(text.start, ']', length(text)), *argument;
	struct span name;
	char *id;
	int word;

	if (!close)
		return "missing ] after the section name";
	if (!is_blank_or_comment(close + 1, text.end) && memchr(close, '=', text.end - close))
		return "a setting follows the section name; move it to a line of its own";
	name = trim(text.start + 1, close);
	if (length(name) > INI_LINE_MAX)
		return TOO_LONG;
	copy(line->written_name, name);
	if (strstr(line->written_name, "\u00a0"))
		return "the section name contains a no-break space; type the line again";
	word = strcspn(line->written_name, " \t");
	argument = line->written_name + word + strspn(line->written_name + word, " \t");
	memcpy(line->name, line->written_name, word);
	if (*argument)
		strcpy(stpcpy(line->name + word, " "), argument);
	fold_until(line->name, " ");
	if (!strncmp(line->name, "node ", strlen("node "))) {
		id = (strrchr(line->name, '/') ?: strchr(line->name, ' ')) + 1;
		while (*id == '0' && isdigit((unsigned char)id[1]))
			memmove(id, id + 1, strlen(id));
	}
	return NULL;
}

static bool is_agent_option(const char *key)
{
	return !strncasecmp(key, "option.", 7) || !strncasecmp(key, "secret.", 7);
}

static bool is_device_keyword(const char *word)
{
	static const char *const words[] = {
		"action", "agent", "plug", "timeout", "type", "verify",
	};

	for (size_t i = 0; i < sizeof(words) / sizeof(*words); i++)
		if (!strcmp(word, words[i]))
			return true;
	return is_agent_option(word);
}

/*
 * A key is [DEVICE.]KEYWORD[.OPTION]; returns its KEYWORD. The names of devices and of agents'
 * options are case-sensitive, and a device may be named "Option".
 */
static char *find_keyword(char *key)
{
	char *dot = strchr(key, '.');

	if (!dot || !strncmp(key, "option.", 7) || !strncmp(key, "secret.", 7))
		return key;
	return is_agent_option(key) && !is_device_keyword(dot + 1) ? key : dot + 1;
}

static bool takes_any_text(const char *keyword)
{
	return is_agent_option(keyword) || !strcmp(keyword, "plug") || !strcmp(keyword, "clusters");
}

/* Returns the quote that closes the one at the start of @text and ends the value, or NULL. */
static const char *find_closing_quote(struct span text)
{
	if (!starts_with(text, "\"") && !starts_with(text, "'"))
		return NULL;
	for (const char *c = text.start + 1; c < text.end; c++)
		if (*c == *text.start &&
		    (c + 1 == text.end ||
		     (isspace((unsigned char)c[1]) && is_blank_or_comment(c + 1, text.end))))
			return c;
	return NULL;
}

/* A comment follows a blank. A value may start with #, unless a blank follows that too. */
static const char *find_comment(struct span text)
{
	for (const char *c = text.start; c < text.end; c++) {
		if (!isspace((unsigned char)c[-1]))
			continue;
		if (*c == ';' ||
		    (*c == '#' &&
		     (c > text.start || (c + 1 < text.end && isspace((unsigned char)c[1])))))
			return c;
	}
	return text.end;
}

static const char *strip_value(struct ini_line *line, struct span *value, bool any_text)
{
	const char *quote = find_closing_quote(*value), *comment;

	if (quote) {
		line->had_quotes = true;
		line->tail = quote + 1;
		*value = (struct span){ value->start + 1, quote };
		if (any_text)
			return "the value is in quotes; remove them" OR_LITERAL("they are");
		/* 1.0.0-rc1 refused # in these values, but kept quotes. */
		if (!strcmp(line->name, "name") || !strcmp(line->name, "disk"))
			return "the value is in quotes; remove them";
		return NULL;
	}
	comment = find_comment(*value);
	line->had_hash_comment = comment < value->end && *comment == '#';
	if (any_text && line->had_hash_comment)
		return "the value contains a blank and #; start a comment with ; instead"
		       OR_LITERAL("# is");
	if (any_text && comment < value->end && comment == value->start)
		return "the value starts with ;, like a comment; remove the comment"
		       OR_LITERAL("; is");
	*value = trim(value->start, comment);
	line->tail = value->end;
	if (has_typographic_edge(*value))
		return "the value has a no-break space or typographic quotes; remove them"
		       OR_LITERAL("they are");
	return NULL;
}

static const char *parse_setting(struct ini_line *line, struct span text)
{
	const char *separator = text.start + strcspn(text.start, "=:\n"), *error = NULL;
	struct span key, value;
	bool is_literal;
	char *keyword;

	if (separator >= text.end)
		return "expected [section] or key = value";
	key = trim(text.start, separator);
	value = trim(separator + 1, text.end);
	is_literal = ends_with(key, INI_LITERAL);
	if (is_literal)
		key = trim(key.start, key.end - strlen(INI_LITERAL));
	if (!length(key) || find_comment((struct span){ key.start + 1, key.end }) < key.end)
		return "expected [section] or key = value";
	if (has_typographic_edge(key))
		return "the key has a no-break space or typographic quotes; type the line again";
	copy(line->written_name, key);
	copy(line->name, key);
	keyword = find_keyword(line->name);
	fold_until(keyword, ".");
	if (!is_literal)
		error = strip_value(line, &value, takes_any_text(keyword));
	line->is_ambiguous = error;
	if (length(key) + 1 + length(value) > INI_LINE_MAX)
		return TOO_LONG;
	copy(line->value, value);
	return error;
}

const char *ini_line_parse(struct ini_line *line, const char *start)
{
	const char *end = strchrnul(start, '\n');
	struct span text = trim(start, end);

	*line = (struct ini_line){ .type = INI_LINE_BLANK, .tail = text.end };
	if (starts_with(text, "[")) {
		line->type = INI_LINE_SECTION;
		line->error = parse_section(line, text);
	} else if (!is_blank_or_comment(start, end)) {
		line->type = INI_LINE_SETTING;
		line->error = parse_setting(line, text);
	}
	return end + !!*end;
}
