// SPDX-License-Identifier: GPL-2.0-only
/*
 * Sanitizing and parsing of untrusted text. Strings from other nodes, agents and providers must not
 * pass control characters (ASCII, or U+0080 to U+009F) to a terminal.
 */
#include <errno.h>
#include <iconv.h>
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

/* Appends at most 1.5 times *@len bytes to *@to, and subtracts what it converted from *@len. */
static void convert_utf16(const char *bytes, size_t *len, char **to)
{
	iconv_t converter = iconv_open("UTF-8", "UTF-16");
	size_t room = *len / 2 * 3;

	if (converter == (iconv_t)-1)
		return;
	iconv(converter, (char **)&bytes, len, to, &room);
	iconv_close(converter);
}

char *text_decode(const char *bytes, size_t len, int *bad_line)
{
	char *text = calloc(2, len + 1), *end = text;
	size_t skip = len >= 3 && !memcmp(bytes, "\ufeff", 3) ? 3 : 0;

	*bad_line = 1;
	if (!text)
		return NULL;
	if (len >= 2 && (!memcmp(bytes, "\xff\xfe", 2) || !memcmp(bytes, "\xfe\xff", 2))) {
		convert_utf16(bytes, &len, &end);
	} else {
		end = mempcpy(text, bytes + skip, len - skip);
		len = 0;
	}
	if (!strchr(text, '\n'))
		for (char *c = text; (c = strchr(c, '\r'));)
			*c = '\n';
	if (!len && text + strlen(text) == end)
		return text;
	for (const char *c = text; *c; c++)
		*bad_line += *c == '\n';
	explicit_bzero(text, end - text);
	free(text);
	return NULL;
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
