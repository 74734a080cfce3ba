// SPDX-License-Identifier: GPL-2.0-only
/*
 * Collects and summarizes agent output. Masks secrets, because any user can read the cluster log.
 */
#include <ctype.h>
#include <sys/param.h>
#include "lib/sys/text.h"
#include "agent.h"

#define LINES_MAX	64
#define SEPARATOR	" | "

void agent_output_append(struct agent_output *output, const char *data, size_t len)
{
	const size_t drop = (AGENT_OUTPUT_MAX - AGENT_OUTPUT_HEAD) / 2;

	while (len) {
		if (output->len == AGENT_OUTPUT_MAX) {
			output->len -= drop;
			memmove(output->text + AGENT_OUTPUT_HEAD,
				output->text + AGENT_OUTPUT_HEAD + drop,
				output->len - AGENT_OUTPUT_HEAD);
			output->truncated = true;
		}

		size_t chunk = MIN(len, AGENT_OUTPUT_MAX - output->len);

		memcpy(output->text + output->len, data, chunk);
		output->len += chunk;
		data += chunk;
		len -= chunk;
	}
}

/* Drops lines that were truncated, because redaction cannot recognize a partial secret. */
static void drop_partial_lines(struct agent_output *output)
{
	char *head = output->text + AGENT_OUTPUT_HEAD, *rest = head;
	char *end = output->text + output->len;

	while (head > output->text && head[-1] != '\n')
		head--;
	while (rest < end && *rest++ != '\n')
		;
	memmove(head, rest, end - rest);
	output->len -= rest - head;
}

/* Skips a leading timestamp such as "2026-12-20 00:38:41,287 ", which many agents print. */
static char *skip_timestamp(char *line)
{
	static const char form[] = "0000-00-00 00:00:00";
	size_t i;

	for (i = 0; form[i]; i++)
		if (form[i] == '0' ? !isdigit((unsigned char)line[i]) : line[i] != form[i])
			return line;
	i += strspn(line + i, ",.0123456789");
	return line + i + strspn(line + i, " ");
}

static char *trim_whitespace(char *line)
{
	size_t len;

	line += strspn(line, " \t");
	len = strlen(line);
	while (len && isspace((unsigned char)line[len - 1]))
		line[--len] = '\0';
	return line;
}

/*
 * If an agent cannot start a program, it quotes the whole command line. Keep only the name of the
 * program, because the arguments may hold a password from a script, which cannot be recognized.
 */
static void drop_command_arguments(char *line)
{
	static const char *const phrases[] = { "Cannot run command ", "Unable to run " };

	for_each_of(phrase, phrases) {
		char *command = strstr(line, *phrase);

		if (command)
			*strchrnul(command + strlen(*phrase), ' ') = '\0';
	}
}

void agent_output_sanitize(struct agent_output *output, const struct device *device)
{
	char *rest = output->text, *to = output->text, *line;
	const char *last = "";
	size_t i;

	if (output->truncated)
		drop_partial_lines(output);
	for (i = 0; i < output->len; i++)
		if (!output->text[i])
			output->text[i] = '?';
	output->text[output->len] = '\0';
	redact_secrets(output->text, device);
	while ((line = strsep(&rest, "\r\n"))) {
		line = trim_whitespace(skip_timestamp(trim_whitespace(line)));
		text_sanitize(line);
		drop_command_arguments(line);
		if (!*line || !strcmp(line, last))
			continue;
		i = strlen(line) + 1;
		last = memmove(to, line, i);
		to += i;
	}
	*to = '\0';
	output->len = to - output->text;
}

static bool is_error_line(const char *line)
{
	static const char *const keywords[] = {
		"error", "fail", "not found", "denied", "refused", "cannot",
		"unable", "could not", "invalid", "timed out",
	};

	/* Ignore this line: the ClusterLabs agents print it whatever the cause of the failure. */
	if (strstr(line, "Unable to obtain correct plug status"))
		return false;
	for_each_of(keyword, keywords)
		if (strcasestr(line, *keyword))
			return true;
	return false;
}

/*
 * Selects the lines for a summary, working backwards from the last of @lines until @space bytes are
 * used, and flags them in @chosen. With @errors_only, only error lines are considered. Returns the
 * number of lines selected. The last eligible line is selected even if it exceeds @space.
 */
static size_t select_last_lines(const char *const lines[], size_t nr, size_t space,
				bool errors_only, bool chosen[])
{
	size_t i, len, count = 0;

	memset(chosen, 0, nr * sizeof(*chosen));
	for (i = nr; i--;) {
		if (errors_only && !is_error_line(lines[i]))
			continue;
		len = strlen(lines[i]) + (count ? strlen(SEPARATOR) : 0);
		if (len > space && count)
			break;
		chosen[i] = true;
		count++;
		space -= len < space ? len : space;
	}
	return count;
}

void agent_output_summarize(const struct agent_output *output, char *line, size_t size)
{
	const char *lines[LINES_MAX] = { NULL }, *at;
	bool chosen[LINES_MAX];
	size_t nr = 0, i, len = 0;

	for (at = output->text; *at; at += strlen(at) + 1) {
		if (nr == LINES_MAX)
			memmove(lines, lines + 1, --nr * sizeof(*lines));
		lines[nr++] = at;
	}
	if (select_last_lines(lines, nr, size - 1, false, chosen) < nr &&
	    !select_last_lines(lines, nr, size - 1, true, chosen))
		select_last_lines(lines, nr, size - 1, false, chosen);
	*line = '\0';
	for (i = 0; i < nr && len < size; i++)
		if (chosen[i])
			len += snprintf(line + len, size - len, "%s%s",
					len ? SEPARATOR : "", lines[i]);
}

/* Redaction. An agent may print a secret verbatim, or with shell, URL, HTML or base64 encoding. */

#define MASK		"***"
/* A secret shorter than this is masked only as a whole word, to avoid false positives. */
#define SUBSTRING_MIN	4
/* A base64 match shorter than this is ignored, because it is likely to be accidental. */
#define BASE64_MIN	5

static size_t match_hex_escape(const char *text, const char *prefix, size_t digits, char c)
{
	size_t len = strlen(prefix), i;
	char number[8] = "";

	if (strncmp(text, prefix, len))
		return 0;
	for (i = 0; i < digits && isxdigit((unsigned char)text[len + i]); i++)
		number[i] = text[len + i];
	return i == digits && strtol(number, NULL, 16) == (unsigned char)c ? len + digits : 0;
}

/* Returns the length of the longest encoding of @c at the start of @text, or 0. */
static size_t match_encoded_char(const char *text, char c)
{
	static const struct {
		char c;
		const char *text;
	} escapes[] = {
		{ '\'', "'\"'\"'" }, { '\'', "'\\''" }, { '\'', "&#39;" },
		{ '\'', "&#x27;" }, { '\'', "&apos;" }, { '"', "&quot;" },
		{ '"', "&#34;" }, { '&', "&amp;" }, { '<', "&lt;" },
		{ '>', "&gt;" }, { ' ', "+" },
	};

	for_each_of(escape, escapes)
		if (c == escape->c && !strncmp(text, escape->text, strlen(escape->text)))
			return strlen(escape->text);

	size_t len = match_hex_escape(text, "%", 2, c) ?: match_hex_escape(text, "\\x", 2, c) ?:
		     match_hex_escape(text, "\\u", 4, c);

	if (len)
		return len;
	if (*text == '\\' && text[1] == c && !isalnum((unsigned char)c))
		return 2;
	return *text == c;
}

/* Returns the length of the verbatim or escaped @secret at the start of @text, or 0. */
static size_t match_escaped_secret(const char *text, const char *secret)
{
	size_t len = strlen(secret), at = 0, step;

	if (!strncmp(text, secret, len))
		return len;
	for (; *secret; secret++) {
		step = match_encoded_char(text + at, *secret);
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
 * Returns the length of the base64-encoded @secret at the start of @text, or 0. In a string such as
 * "user:password", the secret may begin inside a base64 character. The match therefore skips the
 * first @shift bits of the secret, and any last bits that do not fill a base64 character.
 */
static size_t match_base64_secret(const char *text, const char *secret, size_t shift)
{
	size_t bits = strlen(secret) * 8, bit, byte, nr = 0;
	unsigned int pair;

	for (bit = shift; bit + 6 <= bits; bit += 6, nr++) {
		byte = bit / 8;
		pair = (unsigned char)secret[byte] << 8 | (unsigned char)secret[byte + 1];
		if (base64_value(text[nr]) != (int)(pair >> (10 - bit % 8) & 63))
			return 0;
	}
	return nr >= BASE64_MIN ? nr : 0;
}

static bool is_word_char(char c)
{
	return isalnum((unsigned char)c) || c == '_';
}

struct match {
	size_t before;		/* number of characters before the match to mask as well */
	size_t len;
};

static struct match match_secret(const char *text, size_t at, const char *secret)
{
	struct match match = { .len = match_escaped_secret(text + at, secret) };
	size_t shift;

	if (match.len && (strlen(secret) >= SUBSTRING_MIN ||
			  ((!at || !is_word_char(text[at - 1])) &&
			   !is_word_char(text[at + match.len]))))
		return match;
	for (shift = 0; shift < 6; shift += 2) {
		match.len = match_base64_secret(text + at, secret, shift);
		if (!match.len)
			continue;
		/* Also mask the adjacent base64 characters, which hold some bits of the secret. */
		match.before = shift && at && base64_value(text[at - 1]) >= 0;
		match.len += base64_value(text[at + match.len]) >= 0;
		break;
	}
	return match;
}

/* The ClusterLabs agents remove the double quotes around a value. */
static struct match match_secret_without_quotes(const char *text, size_t at, const char *secret)
{
	size_t len = strlen(secret);

	if (len < 3 || *secret != '"' || secret[len - 1] != '"')
		return (struct match){};
	return match_secret(text, at, strndupa(secret + 1, len - 2));
}

/* Returns the longest match of any secret of @device at offset @at of @text. */
static struct match match_any_secret(const char *text, size_t at, const struct device *device)
{
	struct match longest = {};

	for_each_option(option, device) {
		if (!option->secret || !*option->value)
			continue;

		struct match match = match_secret(text, at, option->value);

		if (!match.len)
			match = match_secret_without_quotes(text, at, option->value);
		if (match.len > longest.len)
			longest = match;
	}
	return longest;
}

static bool is_quote(char c)
{
	return c == '"' || c == '\'';
}

static bool is_preceded_by_secret_name(const char *text, size_t at)
{
	size_t end = at - (at && is_quote(text[at - 1])), start = end;
	char name[64];

	while (start && (is_word_char(text[start - 1]) || text[start - 1] == '-'))
		start--;
	snprintf(name, sizeof(name), "%.*s", (int)(end - start), text + start);
	return is_secret_name(name);
}

/*
 * Detects an assignment such as password=x or "password": "x", so that secrets that are not in
 * fence.conf are masked too. @text is being rewritten in place: the name ends at write offset @to,
 * and the "=" or ":" is at read offset @from. Returns the distance from @from to the value, or 0 if
 * there is no such assignment.
 */
static size_t secret_assignment_value_offset(const char *text, size_t from, size_t to)
{
	const char *sign = text + from;
	size_t len = *sign == ':' ? 1 + strspn(sign + 1, " ") : *sign == '=';

	if (!len || (*sign == ':' && !is_quote(sign[len])) ||
	    !is_preceded_by_secret_name(text, to))
		return 0;
	return len + is_quote(sign[len]);
}

static size_t assigned_value_length(const char *value)
{
	const char end[] = { value[-1], '\0' };

	return strcspn(value, is_quote(value[-1]) ? end : " \t\r\n\"'&,;)>");
}

/* Writes up to @len bytes of MASK at offset @to of @text. Returns the offset after the mask. */
static size_t write_redaction_mask(char *text, size_t to, size_t len)
{
	return (char *)mempcpy(text + to, MASK, MIN(len, strlen(MASK))) - text;
}

void redact_secrets(char *text, const struct device *device)
{
	size_t from = 0, to = 0, len, value;
	struct match match;

	while (text[from]) {
		match = match_any_secret(text, from, device);
		if (match.len) {
			from += match.len;
			to = write_redaction_mask(text, to - match.before,
						  match.before + match.len);
			continue;
		}
		value = secret_assignment_value_offset(text, from, to);
		len = value ?: 1;
		memmove(text + to, text + from, len);
		from += len;
		to += len;
		if (value) {
			len = assigned_value_length(text + from);
			from += len;
			to = write_redaction_mask(text, to, len);
		}
	}
	text[to] = '\0';
}
