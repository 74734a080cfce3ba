// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcsctl, the administration tool of the Virtual Cluster Switch: command dispatch and help.
 *
 * A command name is one word, such as "status", or a noun and a subcommand, such as "fence list". A
 * noun on its own never modifies anything: it runs the noun's "list" subcommand, if there is one.
 */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "../../include/vcs_version.h"
#include "module.h"
#include "typo.h"
#include "vcsctl.h"

/* Each entry is either a heading for the help text or a command. */
static const struct entry {
	const char *heading;
	const struct vcsctl_cmd *cmd;
} entries[] = {
#define HEADING(text)	{ .heading = (text) },
#define COMMAND(name)	{ .cmd = &(name) },
#include "commands.def"
};

#define NR_ENTRIES (sizeof(entries) / sizeof(*entries))

/* Iterate over the commands in entries[], skipping the headings. Returns NULL at the end. */
static const struct vcsctl_cmd *next_command(size_t *pos)
{
	while (*pos < NR_ENTRIES && !entries[*pos].cmd)
		++*pos;
	return *pos < NR_ENTRIES ? entries[(*pos)++].cmd : NULL;
}

/* Returns the second word of the command's name, or "". */
static const char *subcommand_name(const struct vcsctl_cmd *cmd)
{
	const char *space = strchr(cmd->name, ' ');

	return space ? space + 1 : "";
}

static bool command_first_word_is(const struct vcsctl_cmd *cmd, const char *word)
{
	size_t len = strcspn(cmd->name, " ");

	return strlen(word) == len && !strncmp(cmd->name, word, len);
}

/* Look up a command by name. @subcommand is "" for a one-word command. */
static const struct vcsctl_cmd *find_command(const char *word, const char *subcommand)
{
	const struct vcsctl_cmd *cmd;

	for (size_t pos = 0; (cmd = next_command(&pos));)
		if (command_first_word_is(cmd, word) && !strcmp(subcommand_name(cmd), subcommand))
			return cmd;
	return NULL;
}

static bool has_subcommands(const char *word)
{
	const struct vcsctl_cmd *cmd;

	for (size_t pos = 0; (cmd = next_command(&pos));)
		if (command_first_word_is(cmd, word) && *subcommand_name(cmd))
			return true;
	return false;
}

static void print_commands(FILE *out)
{
	const struct entry *entry;

	fputs("usage: vcsctl COMMAND [SUBCOMMAND] [ARGUMENTS]\n"
	      "       vcsctl --version\n", out);
	for (entry = entries; entry < entries + NR_ENTRIES; entry++)
		if (entry->cmd)
			fprintf(out, "  %-15s  %s\n", entry->cmd->name, entry->cmd->summary);
		else
			fprintf(out, "\n%s:\n", entry->heading);
	fputs("\nA node is specified by its name, address or node ID. The cluster name may be\n"
	      "omitted if there is only one cluster. Every command accepts -j for JSON output.\n",
	      out);
}

static void print_subcommands(const char *noun, FILE *out)
{
	const struct vcsctl_cmd *cmd;

	fprintf(out, "usage: vcsctl %s SUBCOMMAND [ARGUMENTS]\n\n", noun);
	for (size_t pos = 0; (cmd = next_command(&pos));)
		if (command_first_word_is(cmd, noun))
			fprintf(out, "  %-8s  %s\n", subcommand_name(cmd), cmd->summary);
	fprintf(out, "\nRun \"vcsctl help %s SUBCOMMAND\" for details.\n", noun);
}

/*
 * Rank @cmd as a suggestion for the unknown command "@first @second". Lower is better, and INT_MAX
 * means unrelated. The rank is based on the edit distance from @first to the command's noun or
 * subcommand, whichever is closer. Among the commands with the same noun, a subcommand that
 * resembles @second ranks best. If the noun was misspelled, "list" ranks next.
 */
static int suggestion_rank(const struct vcsctl_cmd *cmd, const char *first, const char *second)
{
	enum { RANK_LIST = TYPO_UNRELATED, RANK_ANY, RANK_NOUN_OMITTED, RANKS_PER_TYPO };
	const char *sub = subcommand_name(cmd);
	int to_first = typo_distance(first, cmd->name, strcspn(cmd->name, " "));
	int to_sub = typo_distance(first, sub, strlen(sub));
	int rank = *sub ? typo_distance(second, sub, strlen(sub)) : 0;

	if (to_sub < to_first)
		return to_sub * RANKS_PER_TYPO + RANK_NOUN_OMITTED;
	if (to_first == TYPO_UNRELATED)
		return INT_MAX;
	if (rank == TYPO_UNRELATED)
		rank = to_first && !strcmp(sub, "list") ? RANK_LIST : RANK_ANY;
	return to_first * RANKS_PER_TYPO + rank;
}

/* Report an unknown command and suggest the closest ones. @second may be "". */
static int fail_unknown_command(const char *first, const char *second)
{
	const struct vcsctl_cmd *cmd, *closest[NR_ENTRIES];
	bool show_second = has_subcommands(first);
	char hint[256] = "see \"vcsctl help\"";
	int rank, best = INT_MAX;
	size_t nr = 0, len = 0;

	for (size_t pos = 0; (cmd = next_command(&pos));) {
		rank = suggestion_rank(cmd, first, second);
		if (rank < best) {
			best = rank;
			nr = 0;
		}
		if (rank == best && rank != INT_MAX)
			closest[nr++] = cmd;
	}
	for (size_t i = 0; i < nr && len < sizeof(hint); i++)
		len += snprintf(hint + len, sizeof(hint) - len, "%s\"%s\"%s",
				!i ? "did you mean " : i < nr - 1 ? ", " : " or ",
				closest[i]->name, i < nr - 1 ? "" : "?");
	return vcsctl_fail(VCSCTL_USAGE, "unknown command \"%.64s%s%.64s\"; %s", first,
			   show_second ? " " : "", show_second ? second : "", hint);
}

static int help_main(struct vcsctl *ctl, int argc, char **argv)
{
	const struct vcsctl_cmd *cmd;
	const char *first, *second;

	vcsctl_getopt(ctl, argc, argv, "", NULL);
	vcsctl_reject_extra_args(ctl, argc, argv, 2);
	if (optind == argc) {
		print_commands(stdout);
		return VCSCTL_OK;
	}
	first = argv[optind];
	second = argv[optind + 1] ?: "";
	cmd = find_command(first, second) ?: find_command(first, "");
	if (cmd)
		vcsctl_print_help(cmd, stdout);
	else if (has_subcommands(first) && !*second)
		print_subcommands(first, stdout);
	else
		return fail_unknown_command(first, second);
	return VCSCTL_OK;
}

const struct vcsctl_cmd cmd_help = {
	.name = "help",
	.args = "[COMMAND [SUBCOMMAND]]",
	.summary = "show the arguments and options of a command",
	.run = help_main,
};

/* Run @cmd. @argv[0] is the last word of the command's name. */
static int run_command(const struct vcsctl_cmd *cmd, int argc, char **argv)
{
	struct vcsctl ctl = { .cmd = cmd };
	char progname[32];

	/* getopt prefixes its error messages with this name. */
	snprintf(progname, sizeof(progname), "vcsctl %s", cmd->name);
	argv[0] = progname;
	return cmd->run(&ctl, argc, argv);
}

static bool is_help_option(const char *arg)
{
	return !strcmp(arg, "-h") || !strcmp(arg, "--help");
}

/* Run a subcommand of the noun @argv[0]. @next is @argv[1], or "" if there is none. */
static int run_subcommand(int argc, char **argv, const char *next)
{
	bool has_subcommand = argc > 1 && *next != '-';
	const struct vcsctl_cmd *cmd = find_command(argv[0], has_subcommand ? next : "list");

	if (is_help_option(next)) {
		print_subcommands(argv[0], stdout);
		return VCSCTL_OK;
	}
	if (cmd)
		return run_command(cmd, argc - has_subcommand, argv + has_subcommand);
	if (has_subcommand)
		return fail_unknown_command(argv[0], next);
	vcsctl_fail(VCSCTL_USAGE, "\"%s\" requires a subcommand", argv[0]);
	print_subcommands(argv[0], stderr);
	return VCSCTL_USAGE;
}

static void print_version(void)
{
	const char *loaded = module_loaded_version();

	printf("vcsctl %s\nmodule %s\n", VCS_VERSION, *loaded ? loaded : "not loaded");
}

/* Find and run the command in @argv, which does not include the program name. */
static int dispatch_command(int argc, char **argv)
{
	const struct vcsctl_cmd *cmd = find_command(argv[0], "");
	const char *next = argv[1] ?: "";

	if (cmd)
		return run_command(cmd, argc, argv);
	if (has_subcommands(argv[0]))
		return run_subcommand(argc, argv, next);
	if (is_help_option(argv[0]))
		return run_command(&cmd_help, argc, argv);
	if (!strcmp(argv[0], "--version")) {
		print_version();
		return VCSCTL_OK;
	}
	if (*argv[0] == '-')
		return vcsctl_fail(VCSCTL_USAGE,
				   "\"%s\" must follow the command: vcsctl COMMAND %s",
				   argv[0], argv[0]);
	return fail_unknown_command(argv[0], next);
}

int main(int argc, char **argv)
{
	if (argc < 2) {
		print_commands(stderr);
		return VCSCTL_USAGE;
	}
	vcsctl_detect_json_option(argc, argv);
	return vcsctl_flush_stdout(dispatch_command(argc - 1, argv + 1));
}
