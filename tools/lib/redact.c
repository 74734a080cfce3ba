// SPDX-License-Identifier: GPL-2.0-only
/*
 * Finds secrets in what an agent says. It prints them as they are, or changed on
 * their way through a shell, an address, a web page or a header of HTTP.
 */
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include "agent_output.h"

#define HIDDEN		"***"
/* A shorter one is found as a word alone: it is a part of many others. */
#define SHORT		4
/* In base64 fewer characters than this are no proof. */
#define BASE64_MIN	5

/* A name that holds one of these is that of a secret, but for a file's. */
bool secret_name(const char *name)
{
	static const char *const words[] = {
		"pass", "pwd", "secret", "token", "key", "community",
		"credential", "hexadecimal_kg", "hexadecimal-kg",
	};
	static const char *const files[] = { "script", "file", "path" };
	size_t i, len = strlen(name), end;

	for (i = 0; i < sizeof(files) / sizeof(*files); i++) {
		end = strlen(files[i]);
		if (len > end && !strcasecmp(name + len - end, files[i]))
			return false;
	}
	for (i = 0; i < sizeof(words) / sizeof(*words); i++)
		if (strcasestr(name, words[i]))
			return true;
	return false;
}

struct form {
	char c;
	const char *text;
};

static size_t hex_form(const char *text, const char *prefix, size_t digits,
		       char c)
{
	size_t len = strlen(prefix), i;
	char number[8] = "";

	if (strncmp(text, prefix, len))
		return 0;
	for (i = 0; i < digits && isxdigit((unsigned char)text[len + i]); i++)
		number[i] = text[len + i];
	return i == digits && strtol(number, NULL, 16) == (unsigned char)c ?
	       len + digits : 0;
}

/* How many bytes of @text stand for the character @c? The longest form first. */
static size_t character(const char *text, char c)
{
	static const struct form forms[] = {
		{ '\'', "'\"'\"'" }, { '\'', "'\\''" }, { '\'', "&#39;" },
		{ '\'', "&#x27;" }, { '\'', "&apos;" }, { '"', "&quot;" },
		{ '"', "&#34;" }, { '&', "&amp;" }, { '<', "&lt;" },
		{ '>', "&gt;" }, { ' ', "+" },
	};
	size_t i, len;

	for (i = 0; i < sizeof(forms) / sizeof(*forms); i++) {
		len = strlen(forms[i].text);
		if (c == forms[i].c && !strncmp(text, forms[i].text, len))
			return len;
	}
	len = hex_form(text, "%", 2, c) ?: hex_form(text, "\\x", 2, c) ?:
	      hex_form(text, "\\u", 4, c);
	if (len)
		return len;
	if (*text == '\\' && text[1] == c && !isalnum((unsigned char)c))
		return 2;
	return *text == c;
}

/* How many bytes of @text are the secret in any of these forms? */
static size_t spelled(const char *text, const char *secret)
{
	size_t len = strlen(secret), at = 0, step;

	if (!strncmp(text, secret, len))
		return len;
	for (; *secret; secret++) {
		step = character(text + at, *secret);
		if (!step)
			return 0;
		at += step;
	}
	return at;
}

static int base64_value(char c)
{
	if (isupper((unsigned char)c))
		return c - 'A';
	if (islower((unsigned char)c))
		return c - 'a' + 26;
	if (isdigit((unsigned char)c))
		return c - '0' + 52;
	return c == '+' || c == '-' ? 62 : c == '/' || c == '_' ? 63 : -1;
}

/*
 * The same of base64, where the secret may have others before and behind it, as
 * "user:password" has. @shift: bits of its first character that are not the
 * secret's; the characters in between are the secret's alone.
 */
static size_t in_base64(const char *text, const char *secret, size_t shift)
{
	size_t bits = strlen(secret) * 8, bit, byte, nr = 0;
	unsigned int pair;

	for (bit = shift; bit + 6 <= bits; bit += 6, nr++) {
		byte = bit / 8;
		pair = (unsigned char)secret[byte] << 8 |
		       (unsigned char)secret[byte + 1];
		if (base64_value(text[nr]) !=
		    (int)(pair >> (10 - bit % 8) & 63))
			return 0;
	}
	return nr >= BASE64_MIN ? nr : 0;
}

static bool is_word(char c)
{
	return isalnum((unsigned char)c) || c == '_';
}

struct match {
	size_t before;		/* characters in front of it that go, too */
	size_t len;
};

static struct match find(const char *text, size_t at, const char *secret)
{
	struct match match = { .len = spelled(text + at, secret) };
	size_t shift;

	if (match.len && (strlen(secret) >= SHORT ||
			  ((!at || !is_word(text[at - 1])) &&
			   !is_word(text[at + match.len]))))
		return match;
	for (shift = 0; shift < 6; shift += 2) {
		match.len = in_base64(text + at, secret, shift);
		if (!match.len)
			continue;
		/* The characters at both ends have some of its bits. */
		match.before = shift && at && base64_value(text[at - 1]) >= 0;
		match.len += base64_value(text[at + match.len]) >= 0;
		break;
	}
	return match;
}

/* The longest secret that begins here. */
static struct match find_any(const char *text, size_t at,
			     const struct device *device)
{
	struct match longest = { 0 }, match;
	const struct option_pair *option;
	size_t i;

	for (i = 0; i < device->nr_options; i++) {
		option = &device->options[i];
		if (!option->secret || !*option->value)
			continue;
		match = find(text, at, option->value);
		if (match.len > longest.len)
			longest = match;
	}
	return longest;
}

static bool is_quote(char c)
{
	return c == '"' || c == '\'';
}

/* Does the text before @at end with the name of a secret? */
static bool ends_with_name(const char *text, size_t at)
{
	size_t end = at - (at && is_quote(text[at - 1])), start = end;
	char name[64];

	while (start && (is_word(text[start - 1]) || text[start - 1] == '-'))
		start--;
	snprintf(name, sizeof(name), "%.*s", (int)(end - start), text + start);
	return secret_name(name);
}

/*
 * "password=x", "password": "x": an agent may have it from a file or a script, and
 * the daemon not know it. How long is what stands before the value? 0: no value.
 */
static size_t before_value(const char *text, size_t from, size_t to)
{
	const char *sign = text + from;
	size_t len = *sign == ':' ? 1 + strspn(sign + 1, " ") : *sign == '=';

	if (!len || (*sign == ':' && !is_quote(sign[len])) ||
	    !ends_with_name(text, to))
		return 0;
	return len + is_quote(sign[len]);
}

static size_t value_length(const char *value)
{
	const char end[] = { value[-1], '\0' };

	return strcspn(value, is_quote(value[-1]) ? end : " \t\r\n\"'&,;)>");
}

/* Never longer than the @len bytes that were there. */
static size_t hide(char *text, size_t to, size_t len)
{
	size_t i;

	for (i = 0; i < strlen(HIDDEN) && i < len; i++)
		text[to++] = HIDDEN[i];
	return to;
}

void secrets_remove(char *text, const struct device *device)
{
	size_t from = 0, to = 0, len, value;
	struct match match;

	while (text[from]) {
		match = find_any(text, from, device);
		if (match.len) {
			from += match.len;
			to = hide(text, to - match.before,
				  match.before + match.len);
			continue;
		}
		value = before_value(text, from, to);
		len = value ?: 1;
		memmove(text + to, text + from, len);
		from += len;
		to += len;
		if (value) {
			len = value_length(text + from);
			from += len;
			to = hide(text, to, len);
		}
	}
	text[to] = '\0';
}
