// SPDX-License-Identifier: GPL-2.0-only
/* Looks for a plug in the reply of a fence agent to the action "list". */
#include "list.h"

#define DIGITS		"0123456789"
#define ANY_UNIT	(-1)

/* OUTLET, or UNIT:OUTLET in a chain of PDUs. */
struct outlet {
	long unit, number;
};

static bool parse_outlet(const char *text, size_t len, struct outlet *outlet)
{
	size_t digits = strspn(text, DIGITS);

	outlet->unit = ANY_UNIT;
	if (digits && digits < len && text[digits] == ':') {
		outlet->unit = strtol(text, NULL, 10);
		text += digits + 1;
		len -= digits + 1;
	}
	outlet->number = strtol(text, NULL, 10);
	return len && strspn(text, DIGITS) >= len;
}

static bool outlets_match(struct outlet a, struct outlet b)
{
	return a.number == b.number &&
	       (a.unit == b.unit || a.unit == ANY_UNIT || b.unit == ANY_UNIT);
}

static bool field_equals(const char *start, const char *end, const char *text)
{
	return (size_t)(end - start) == strlen(text) && !strncasecmp(start, text, end - start);
}

static bool is_uuid(const char *text)
{
	return strlen(text) == 36 && strspn(text, DIGITS "abcdefABCDEF-") == 36;
}

enum plug_listing list_find_plug(const char *list, const struct device *input)
{
	const char *separator = device_get_option(input, "separator") ?: ",";
	const char *unit = device_get_option(input, "switch"), *plug = input->plug, *end;
	struct outlet wanted, listed;
	bool is_outlet = parse_outlet(plug, strlen(plug), &wanted), all_outlets = true, any = false;

	if (!list[strspn(list, " \t\r\n")])
		return PLUG_NO_LIST;
	if (unit && wanted.unit == ANY_UNIT)
		wanted.unit = strtol(unit, NULL, 10);
	for (const char *line = list; *line; line = end + !!*end) {
		const char *alias;

		end = strchrnul(line, '\n');
		alias = memmem(line, end - line, separator, strlen(separator));
		if (!alias)
			continue;
		any = true;
		if (!parse_outlet(line, alias - line, &listed))
			all_outlets = false;
		else if (is_outlet && outlets_match(wanted, listed))
			return PLUG_LISTED;
		/* An agent takes a number for that of an outlet, even if it is also an alias. */
		if (field_equals(line, alias, plug) ||
		    (!(is_outlet && all_outlets) &&
		     field_equals(alias + strlen(separator), end, plug)))
			return PLUG_LISTED;
	}
	if (any && is_outlet && all_outlets)
		return PLUG_ABSENT;
	return !any || is_uuid(plug) || strpbrk(plug, ":/") ? PLUG_NOT_COMPARABLE :
							      PLUG_NAME_UNLISTED;
}
