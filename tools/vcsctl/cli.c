// SPDX-License-Identifier: GPL-2.0-only
/* Option parsing, help, error reporting and prompts, shared by all commands. */
#include <assert.h>
#include <ctype.h>
#include <errno.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <systemd/sd-daemon.h>
#include <unistd.h>
#include "lib/sys/text.h"
#include "vcsctl.h"

#define OPTIONS_MAX 16

static bool errors_as_json;

void vcsctl_detect_json_option(int argc, char **argv)
{
	int i;

	for (i = 1; i < argc && strcmp(argv[i], "--"); i++)
		if (!strcmp(argv[i], "-j") || !strcmp(argv[i], "--json"))
			errors_as_json = true;
}

static void print_error(int code, const char *where, const char *text)
{
	json_t *error;

	fprintf(stderr, "vcsctl%s%s: %s\n", where ? " " : "", where ? where : "", text);
	sd_notifyf(0, "STATUS=%s", text);
	if (!errors_as_json)
		return;
	error = json_pack("{s:{s:i, s:s}}", "error", "code", code, "message",
			  text);
	/* json_pack() fails on invalid UTF-8. Omit such a message; it is already on stderr. */
	if (!error)
		error = json_pack("{s:{s:i}}", "error", "code", code);
	json_dumpf(error, stdout, JSON_COMPACT);
	putchar('\n');
	json_decref(error);
}

void vcsctl_set_termination_handler(void (*handler)(int))
{
	static const int signals[] = { SIGHUP, SIGINT, SIGPIPE, SIGQUIT, SIGTERM };

	for (size_t i = 0; i < sizeof(signals) / sizeof(*signals); i++)
		signal(signals[i], handler);
}

int vcsctl_fail(enum vcsctl_exit code, const char *fmt, ...)
{
	char text[600];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	text_sanitize(text);
	print_error(code, NULL, text);
	return code;
}

int vcsctl_flush_stdout(int code)
{
	if (!fflush(stdout) && !ferror(stdout))
		return code;
	fprintf(stderr, "vcsctl: cannot write output: %s\n", strerror(errno));
	return code ? code : VCSCTL_ERROR;
}

void vcsctl_print_help(const struct vcsctl_cmd *cmd, FILE *out)
{
	fprintf(out, "usage: vcsctl %s%s%s\n\n%c%s.\n\n", cmd->name,
		*cmd->args ? " " : "", cmd->args,
		toupper((unsigned char)cmd->summary[0]), cmd->summary + 1);
	if (cmd->options)
		fputs(cmd->options, out);
	fprintf(out, "  -j, --json            print JSON\n"
		     "  -h, --help            show this help\n");
}

int vcsctl_getopt(struct vcsctl *ctl, int argc, char **argv,
		  const char *short_options, const struct option *options)
{
	struct option long_options[OPTIONS_MAX + 1] = {
		{ "json", no_argument, NULL, 'j' },
		{ "help", no_argument, NULL, 'h' },
	};
	char all[32];
	int c;

	for (size_t nr = 2; options && options->name; nr++) {
		assert(nr < OPTIONS_MAX);
		long_options[nr] = *options++;
	}
	snprintf(all, sizeof(all), "jh%s", short_options);
	while ((c = getopt_long(argc, argv, all, long_options, NULL)) != -1) {
		switch (c) {
		case 'j':
			ctl->json = true;
			break;
		case 'h':
			vcsctl_print_help(ctl->cmd, stdout);
			exit(VCSCTL_OK);
		case '?':
			/* getopt has already reported the offending option. */
			vcsctl_print_help(ctl->cmd, stderr);
			if (errors_as_json)
				print_error(VCSCTL_USAGE, ctl->cmd->name, "invalid command line");
			exit(VCSCTL_USAGE);
		default:
			return c;
		}
	}
	return -1;
}

void vcsctl_usage(const struct vcsctl *ctl, const char *fmt, ...)
{
	char text[600];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	text_sanitize(text);
	print_error(VCSCTL_USAGE, ctl->cmd->name, text);
	fprintf(stderr, "usage: vcsctl %s%s%s\n", ctl->cmd->name,
		*ctl->cmd->args ? " " : "", ctl->cmd->args);
	exit(VCSCTL_USAGE);
}

void vcsctl_reject_extra_args(const struct vcsctl *ctl, int argc, char **argv, int max)
{
	if (argc - optind > max)
		vcsctl_usage(ctl, "unexpected argument \"%s\"", argv[optind + max]);
}

uint32_t vcsctl_parse_number(const struct vcsctl *ctl, const char *what,
			     const char *text, uint32_t min, uint32_t max)
{
	uint32_t value;

	if (!text_parse_u32(text, min, max, &value))
		vcsctl_usage(ctl, "\"%s\" is not a valid %s; expected a number from %u to %u",
			     text, what, min, max);
	return value;
}

void vcsctl_print_json(const json_t *value)
{
	json_dumpf(value, stdout, JSON_INDENT(2));
	putchar('\n');
}

void vcsctl_require_terminal(const struct vcsctl *ctl)
{
	if (!isatty(STDIN_FILENO))
		vcsctl_usage(ctl, "confirmation requires a terminal; use --yes to skip the prompt");
}

static char *strip_whitespace(char *line)
{
	size_t len;

	while (isspace((unsigned char)*line))
		line++;
	len = strlen(line);
	while (len && isspace((unsigned char)line[len - 1]))
		line[--len] = '\0';
	return line;
}

/* The prompt goes to stderr, because stdout may carry JSON. */
const char *vcsctl_prompt(const char *prompt, char *line, int len)
{
	fprintf(stderr, "%s", prompt);
	if (!fgets(line, len, stdin)) {
		fputc('\n', stderr);
		return NULL;
	}
	return strip_whitespace(line);
}
