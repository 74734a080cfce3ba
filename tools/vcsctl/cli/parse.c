// SPDX-License-Identifier: GPL-2.0-only
/* The command line and the help text that a row of the command table describes. */
#include <ctype.h>
#include <getopt.h>
#include "lib/sys/text.h"
#include "cli.h"

#define HELP_COLUMN	24
/* What getopt_long() returns for the first option of a row, if that has no letter. */
#define FIRST_LONG_ONLY	256

static const struct vcsctl_option common_options[] = {
	{ "json", 'j', .help = "print JSON" },
	{ "help", 'h', .help = "show this help" },
};

/* Returns the number of options that the command has, with the common ones at the end. */
static size_t list_options(const struct vcsctl_cmd *cmd, struct vcsctl_option *all)
{
	size_t nr = 0;

	for_each_of(option, cmd->flags)
		if (option->name)
			all[nr++] = *option;
	for_each_of(option, common_options)
		all[nr++] = *option;
	return nr;
}

void vcsctl_print_help(const struct vcsctl_cmd *cmd, FILE *out)
{
	struct vcsctl_option options[OPTIONS_MAX + ARRAY_SIZE(common_options)];
	size_t nr = list_options(cmd, options);

	fprintf(out, "usage: vcsctl %s%s%s\n\n%c%s.\n\n", cmd->name, *cmd->args ? " " : "",
		cmd->args, toupper(*cmd->summary), cmd->summary + 1);
	if (cmd->about)
		fprintf(out, "%s\n", cmd->about);
	for_each_in(option, options, nr) {
		int column = fprintf(out, option->letter ? "  -%c, " : "      ", option->letter);

		column += fprintf(out, "--%s %s", option->name, option->argument ?: "");
		for_each_word(line, option->help, "\n") {
			fprintf(out, "%*s%s\n", HELP_COLUMN - column, "", line);
			column = 0;
		}
	}
}

static void set_option(struct vcsctl *ctl, const struct vcsctl_option *option)
{
	if (option->flag) {
		*option->flag = true;
	} else if (option->text) {
		*option->text = optarg;
	} else if (option->list) {
		strbuf_join(option->list, ",", "%s", optarg);
	} else if (option->letter == 'y') {
		ctl->yes = true;
	} else if (option->letter == 'j') {
		ctl->json = true;
	} else {
		vcsctl_print_help(ctl->cmd, stdout);
		exit(vcsctl_flush_stdout(VCSCTL_OK));
	}
}

static void parse_options(struct vcsctl *ctl, int argc, char **argv)
{
	struct vcsctl_option options[OPTIONS_MAX + ARRAY_SIZE(common_options)];
	struct option long_options[ARRAY_SIZE(options) + 1] = {};
	size_t nr = list_options(ctl->cmd, options);
	DEFINE_STRBUF(letters);

	for (size_t i = 0; i < nr; i++) {
		const struct vcsctl_option *option = &options[i];

		long_options[i] = (struct option){
			option->name, option->argument ? required_argument : no_argument,
			.val = option->letter ?: FIRST_LONG_ONLY + (int)i,
		};
		if (option->letter)
			strbuf_add(&letters, "%c%s", option->letter, option->argument ? ":" : "");
		if (option->flag)
			*option->flag = false;
		if (option->text)
			*option->text = NULL;
		if (option->list)
			strbuf_release(option->list);
	}
	optind = 0;
	for (int c; (c = getopt_long(argc, argv, letters.text, long_options, NULL)) != -1;) {
		if (c == '?') {
			vcsctl_print_help(ctl->cmd, stderr);
			vcsctl_print_json_error(VCSCTL_USAGE, "invalid command line");
			exit(VCSCTL_USAGE);
		}
		for (size_t i = 0; i < nr; i++)
			if (long_options[i].val == c)
				set_option(ctl, &options[i]);
	}
}

void vcsctl_parse(struct vcsctl *ctl, int argc, char **argv, bool (*is_cluster)(const char *arg))
{
	const struct vcsctl_cmd *cmd = ctl->cmd;

	for (int i = 1; cmd->takes_program && i < argc; i++) {
		if (strcmp(argv[i], "--"))
			continue;
		ctl->program = argv + i + 1;
		argv[i] = NULL;
		argc = i;
	}
	parse_options(ctl, argc, argv);
	if (cmd->cluster && optind < argc &&
	    (cmd->max_args == ANY_NUMBER ? is_cluster(argv[optind]) :
					   argc - optind > cmd->max_args))
		ctl->cluster = argv[optind++];
	ctl->args = argv + optind;
	ctl->nr_args = argc - optind;

	if (ctl->nr_args < cmd->min_args)
		vcsctl_usage(ctl, "missing argument: %s", cmd->hint);
	if (cmd->takes_program && (!ctl->program || !*ctl->program))
		vcsctl_usage(ctl, "missing command after --");
	if (ctl->nr_args > cmd->max_args)
		vcsctl_usage(ctl, "unexpected argument \"%s\"%s%s", ctl->args[cmd->max_args],
			     cmd->hint ? ": " : "", cmd->hint ?: "");
	if (cmd->needs_terminal && !ctl->yes)
		vcsctl_require_terminal(ctl);
}

uint32_t vcsctl_parse_number(const struct vcsctl *ctl, const char *what, const char *text,
			     uint32_t min, uint32_t max)
{
	uint32_t value;

	if (!text_parse_u32(text, min, max, &value))
		vcsctl_usage(ctl, "\"%s\" is not a valid %s; expected a number from %u to %u",
			     text, what, min, max);
	return value;
}
