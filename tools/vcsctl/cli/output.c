// SPDX-License-Identifier: GPL-2.0-only
/* Results and errors. */
#include <signal.h>
#include <systemd/sd-daemon.h>
#include "lib/sys/text.h"
#include "cli.h"

/* With --json, stdout holds one object, so this is cleared by the first error. */
static bool print_error_as_json;

void vcsctl_detect_json_option(int argc, char **argv)
{
	print_error_as_json = false;
	for (int i = 1; i < argc && strcmp(argv[i], "--"); i++)
		print_error_as_json |= !strcmp(argv[i], "-j") || !strcmp(argv[i], "--json");
}

void vcsctl_print_json_error(enum vcsctl_exit code, const char *text)
{
	if (!print_error_as_json)
		return;
	json_auto_t *error = json_pack("{s:{s:i, s:s}}", "error", "code", code, "message", text);

	json_dumpf(error, stdout, JSON_COMPACT);
	putchar('\n');
	print_error_as_json = false;
}

[[gnu::format(printf, 3, 0)]]
static void print_error(enum vcsctl_exit code, const char *command, const char *fmt, va_list args)
{
	char text[1024];

	vsnprintf(text, sizeof(text), fmt, args);
	text_sanitize(text);
	fprintf(stderr, "vcsctl%s%s: %s\n", *command ? " " : "", command, text);
	sd_notifyf(0, "STATUS=%s", text);
	vcsctl_print_json_error(code, text);
}

int vcsctl_fail(enum vcsctl_exit code, const char *fmt, ...)
{
	va_list args;

	va_start(args);
	print_error(code, "", fmt, args);
	va_end(args);
	return code;
}

void vcsctl_usage(const struct vcsctl *ctl, const char *fmt, ...)
{
	const struct vcsctl_cmd *cmd = ctl->cmd;
	va_list args;

	va_start(args);
	print_error(VCSCTL_USAGE, cmd->name, fmt, args);
	va_end(args);
	fprintf(stderr, "usage: vcsctl %s%s%s\n", cmd->name, *cmd->args ? " " : "", cmd->args);
	exit(VCSCTL_USAGE);
}

void vcsctl_say(const struct vcsctl *ctl, const char *fmt, ...)
{
	va_list args;

	va_start(args);
	if (!ctl->json)
		vprintf(fmt, args);
	va_end(args);
}

void vcsctl_print_json(const json_t *value)
{
	json_dumpf(value, stdout, JSON_INDENT(2));
	putchar('\n');
}

int vcsctl_flush_stdout(int code)
{
	if (!fflush(stdout) && !ferror(stdout))
		return code;
	fprintf(stderr, "vcsctl: cannot write output: %m\n");
	return code ?: VCSCTL_ERROR;
}

void vcsctl_set_termination_handler(void (*handler)(int))
{
	static const int signals[] = { SIGHUP, SIGINT, SIGPIPE, SIGQUIT, SIGTERM };

	for_each_of(signo, signals)
		signal(*signo, handler);
}
