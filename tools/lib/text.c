// SPDX-License-Identifier: GPL-2.0-only
/*
 * Sanitizing and parsing of untrusted text. Strings from other nodes, agents and providers must not
 * pass control characters (ASCII, or U+0080 to U+009F) to a terminal.
 */
#include <errno.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include "text.h"

/* Returns the length of the multibyte UTF-8 sequence at @c, or 0 if it is invalid. */
static size_t utf8_length(const unsigned char *c)
{
	size_t len, i;

	if (c[0] < 0xc2 || c[0] > 0xf4)
		return 0;
	len = c[0] < 0xe0 ? 2 : c[0] < 0xf0 ? 3 : 4;
	for (i = 1; i < len; i++)
		if ((c[i] & 0xc0) != 0x80)
			return 0;
	return len;
}

void text_sanitize(char *text)
{
	unsigned char *c = (unsigned char *)text;
	size_t len;

	while (*c) {
		len = *c < 0x80 ? 1 : utf8_length(c);
		if (*c < 0x20 || *c == 0x7f || !len) {
			*c++ = '?';
		} else if (*c == 0xc2 && c[1] < 0xa0) {
			*c++ = '?';
			*c++ = '?';
		} else {
			c += len;
		}
	}
}

bool text_parse_u32(const char *text, uint32_t min, uint32_t max, uint32_t *number)
{
	unsigned long long n;
	char *end;

	errno = 0;
	n = strtoull(text, &end, 10);
	if (errno || *text < '0' || *text > '9' || *end || n < min || n > max)
		return false;
	*number = n;
	return true;
}

void text_unwrap_node_references(char *text)
{
	bool in_reference = false;
	const char *from;
	char *to = text;

	for (from = text; *from; from++) {
		if (!strncmp(from, "{node ", strlen("{node ")))
			in_reference = true;
		else if (in_reference && *from == '}')
			in_reference = false;
		else
			*to++ = *from;
	}
	*to = '\0';
}
