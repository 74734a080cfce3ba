// SPDX-License-Identifier: GPL-2.0-only
/* The parser for timelines; timeline.h describes their syntax. */
#include <err.h>
#include <errno.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include "timeline.h"

static const struct {
	const char *name;
	int err;
} errnos[] = {
	{ "EPERM", EPERM }, { "ENOENT", ENOENT }, { "EAGAIN", EAGAIN },
	{ "ENOMEM", ENOMEM }, { "EBUSY", EBUSY }, { "EINVAL", EINVAL },
	{ "ERANGE", ERANGE }, { "ESTALE", ESTALE }, { "EPROTO", EPROTO },
	{ "EALREADY", EALREADY }, { "ESHUTDOWN", ESHUTDOWN },
	{ "EOPNOTSUPP", EOPNOTSUPP }, { "EMSGSIZE", EMSGSIZE },
	{ "ETIME", ETIME },
};

static int find_errno(const struct step *step, const char *name)
{
	size_t i;

	for (i = 0; i < sizeof(errnos) / sizeof(*errnos); i++)
		if (!strcmp(errnos[i].name, name))
			return errnos[i].err;
	errx(2, "line %d: unknown errno \"%s\"", step->line, name);
}

/* Parses and removes the expected error, which follows "=>" or "~>". */
static void parse_expected_error(struct step *step)
{
	char *arrow = strstr(step->text, "=>") ?: strstr(step->text, "~>");
	char *name, *end;

	step->err = 0;
	step->message = "";
	step->changes = false;
	if (!arrow)
		return;
	step->changes = *arrow == '~';
	*arrow = '\0';
	name = arrow + 2 + strspn(arrow + 2, " \t");
	end = name + strcspn(name, " \t");
	if (*end)
		*end++ = '\0';
	step->err = find_errno(step, name);
	end += strspn(end, " \t");
	if (!*end)
		return;
	if (*end != '"' || end[strlen(end) - 1] != '"' || strlen(end) < 2)
		errx(2, "line %d: the expected error message must be in quotes", step->line);
	end[strlen(end) - 1] = '\0';
	step->message = end + 1;
}

/* Parses the delay, the daemon name and the verb. Returns false if the line has no verb. */
static bool parse_verb(struct step *step, char **save)
{
	char *str = strtok_r(step->text, " \t", save);

	step->wait_ms = 0;
	step->daemon_name = "one";
	if (str && *str == '+') {
		step->wait_ms = strtoul(str + 1, NULL, 10);
		str = strtok_r(NULL, " \t", save);
	}
	if (str && str[strlen(str) - 1] == ':') {
		str[strlen(str) - 1] = '\0';
		step->daemon_name = str;
		str = strtok_r(NULL, " \t", save);
	}
	step->verb = str;
	return str;
}

static void parse_args(struct step *step, char **save)
{
	int nr = 0;
	char *str;

	while ((str = strtok_r(NULL, " \t", save))) {
		if (nr == STEP_ARGS_MAX - 1)
			errx(2, "line %d: too many arguments", step->line);
		step->args[nr++] = str;
	}
	step->args[nr] = NULL;
}

int timeline_next(FILE *file, struct step *step)
{
	char *save;

	while (fgets(step->text, sizeof(step->text), file)) {
		step->line++;
		step->text[strcspn(step->text, "#\n")] = '\0';
		parse_expected_error(step);
		if (!parse_verb(step, &save))
			continue;
		parse_args(step, &save);
		return 1;
	}
	return 0;
}

const char *step_arg(const struct step *step, const char *key)
{
	size_t len = strlen(key);
	int i;

	for (i = 0; step->args[i]; i++) {
		if (strncmp(step->args[i], key, len))
			continue;
		if (step->args[i][len] == '=')
			return step->args[i] + len + 1;
		if (!step->args[i][len])
			return "";
	}
	return NULL;
}

uint64_t step_number(const struct step *step, const char *key, uint64_t fallback)
{
	const char *str = step_arg(step, key);
	char *end;
	uint64_t n;

	if (!str)
		return fallback;
	n = strtoull(str, &end, 0);
	if (!*str || *end)
		errx(2, "line %d: %s= needs a number", step->line, key);
	return n;
}
