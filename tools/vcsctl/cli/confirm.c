// SPDX-License-Identifier: GPL-2.0-only
/* Questions to the user. They go to stderr, because stdout may carry JSON. */
#include <ctype.h>
#include "cli.h"

#define LINE_SIZE	300

void vcsctl_require_terminal(const struct vcsctl *ctl)
{
	if (!isatty(STDIN_FILENO))
		vcsctl_usage(ctl, "confirmation requires a terminal; use --yes to skip the prompt");
}

/* Returns the line without surrounding white space, or NULL at the end of the input. */
static const char *read_answer(char line[LINE_SIZE])
{
	if (!fgets(line, LINE_SIZE, stdin)) {
		fputc('\n', stderr);
		return NULL;
	}
	for (size_t len = strlen(line); len && isspace((unsigned char)line[len - 1]);)
		line[--len] = '\0';
	return line + strspn(line, " \t");
}

int vcsctl_confirm(const struct vcsctl *ctl, const char *answer, const char *action,
		   const char *cancelled, const char *fmt, ...)
{
	const char *quote = strchr(answer, ' ') ? "\"" : "";
	char line[LINE_SIZE];
	va_list args;

	if (ctl->yes)
		return VCSCTL_OK;
	vcsctl_require_terminal(ctl);
	va_start(args);
	vfprintf(stderr, fmt, args);
	va_end(args);
	fprintf(stderr, "Type %s%s%s to %s: ", quote, answer, quote, action);
	if (strcmp(read_answer(line) ?: "", answer))
		return vcsctl_fail(VCSCTL_ERROR, "%s", cancelled);
	return VCSCTL_OK;
}

int vcsctl_confirm_node(const struct vcsctl *ctl, uint32_t nodeid, const char *name,
			const char *action, const char *done)
{
	autofree char *id = format("%u", nodeid);
	char line[LINE_SIZE];

	if (ctl->yes)
		return VCSCTL_OK;
	vcsctl_require_terminal(ctl);
	name = name ?: "";
	fprintf(stderr, "\nType the node %s to %s: ", *name ? "name or ID" : "ID", action);
	const char *input = read_answer(line);

	if (!input)
		return vcsctl_fail(VCSCTL_ERROR,
				   "cancelled: end of file on standard input; the node was not %s",
				   done);
	size_t len = strlen(input);

	/* The domain may be left out. */
	if (!strcmp(input, id) ||
	    (len && !strncasecmp(name, input, len) && (!name[len] || name[len] == '.')))
		return VCSCTL_OK;
	return vcsctl_fail(VCSCTL_ERROR,
			   "cancelled: the node was not %s, because you typed \"%s\" instead of %s%s%s",
			   done, input, name, *name ? " or " : "", id);
}
