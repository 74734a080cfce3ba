/* SPDX-License-Identifier: GPL-2.0-only */
/* The syntax of one line of a configuration file, for the reader and for the editor. */
#ifndef LIB_INI_LINE_H
#define LIB_INI_LINE_H

#include <stdbool.h>

/* The longest header or setting, without blanks and comments. */
#define INI_LINE_MAX	198
/* Follows a key whose value is the whole rest of the line. */
#define INI_LITERAL	"(literal)"

enum ini_line_type {
	INI_LINE_BLANK,		/* or a comment */
	INI_LINE_SECTION,
	INI_LINE_SETTING,
};

struct ini_line {
	enum ini_line_type type;
	/* Why the line is invalid, or NULL. It never quotes the line. */
	const char *error;
	/* The error is that the value could be read in two ways. */
	bool is_ambiguous;
	/* The section or key, with its keywords in lower case. */
	char name[INI_LINE_MAX + 1];
	char written_name[INI_LINE_MAX + 1];
	char value[INI_LINE_MAX + 1];
	/* The blanks and the comment after the value; points into the parsed text. */
	const char *tail;
	/* What was removed from the value. The writer may have meant it as a part of the value. */
	bool had_quotes;
	bool had_hash_comment;
};

/* Parses the first line of @text. Returns the start of the next line, or the end of @text. */
const char *ini_line_parse(struct ini_line *line, const char *text);

#endif
