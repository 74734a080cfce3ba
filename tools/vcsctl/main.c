// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcsctl, the administration tool of the Virtual Cluster Switch: finding a command, and help.
 *
 * A command name is one word, such as "status", or a noun and a subcommand, such as "fence list". A
 * noun on its own never modifies anything: it runs the noun's "list" subcommand, if there is one.
 */
#include <limits.h>
#include "../../include/vcs_version.h"
#include "cli/typo.h"
#include "commands/commands.h"
#include "module.h"

static const struct vcsctl_cmd *const commands[] = {
#define HEADING(text)
#define COMMAND(name)	&(name),
#include "commands/commands.def"
#undef HEADING
#undef COMMAND
};

/* Returns the second word of the command's name, or "". */
static const char *subcommand_of(const struct vcsctl_cmd *cmd)
{
	return (strchr(cmd->name, ' ') ?: " ") + 1;
}

static bool first_word_is(const struct vcsctl_cmd *cmd, const char *word)
{
	return strlen(word) == strcspn(cmd->name, " ") && !strncmp(cmd->name, word, strlen(word));
}

static const struct vcsctl_cmd *find_command(const char *word, const char *subcommand)
{
	for_each_of(cmd, commands)
		if (first_word_is(*cmd, word) && !strcmp(subcommand_of(*cmd), subcommand))
			return *cmd;
	return NULL;
}

static bool has_subcommands(const char *word)
{
	for_each_of(cmd, commands)
		if (first_word_is(*cmd, word) && *subcommand_of(*cmd))
			return true;
	return false;
}

static void print_commands(FILE *out)
{
	fputs("usage: vcsctl COMMAND [SUBCOMMAND] [ARGUMENTS]\n"
	      "       vcsctl --version\n", out);
#define HEADING(text)	fprintf(out, "\n%s:\n", text);
#define COMMAND(cmd)	fprintf(out, "  %-15s  %s\n", (cmd).name, (cmd).summary);
#include "commands/commands.def"
	fputs("\nA node is specified by its name, address or node ID. The cluster name may be\n"
	      "omitted if there is only one cluster. Every command accepts -j for JSON output.\n",
	      out);
}

static void print_subcommands(const char *noun, FILE *out)
{
	fprintf(out, "usage: vcsctl %s SUBCOMMAND [ARGUMENTS]\n\n", noun);
	for_each_of(cmd, commands)
		if (first_word_is(*cmd, noun))
			fprintf(out, "  %-8s  %s\n", subcommand_of(*cmd), (*cmd)->summary);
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
	const char *sub = subcommand_of(cmd);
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
	const char *closest[ARRAY_SIZE(commands)];
	bool show_second = has_subcommands(first);
	int best = INT_MAX - 1;
	DEFINE_STRBUF(hint);
	size_t nr = 0;

	for_each_of(cmd, commands) {
		int rank = suggestion_rank(*cmd, first, second);

		if (rank < best) {
			best = rank;
			nr = 0;
		}
		if (rank == best)
			closest[nr++] = (*cmd)->name;
	}
	for (size_t i = 0; i < nr; i++)
		strbuf_add(&hint, "%s\"%s\"%s", !i ? "did you mean " : i < nr - 1 ? ", " : " or ",
			   closest[i], i < nr - 1 ? "" : "?");
	return vcsctl_fail(VCSCTL_USAGE, "unknown command \"%.64s%s%.64s\"; %s", first,
			   show_second ? " " : "", show_second ? second : "",
			   hint.text ?: "see \"vcsctl help\"");
}

static int help_main(struct vcsctl *ctl)
{
	if (!ctl->nr_args) {
		print_commands(stdout);
		return VCSCTL_OK;
	}
	const char *first = ctl->args[0], *second = ctl->args[1] ?: "";
	const struct vcsctl_cmd *cmd = find_command(first, second) ?: find_command(first, "");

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
	.max_args = 2,
	.main = help_main,
};

static bool is_help_option(const char *arg)
{
	return !strcmp(arg, "-h") || !strcmp(arg, "--help");
}

/* @argv does not include the program name. */
static int dispatch(int argc, char **argv)
{
	const char *word = argv[0], *next = argv[1] ?: "";
	bool is_noun = has_subcommands(word), has_verb = is_noun && argc > 1 && *next != '-';
	struct vcsctl ctl = {
		.cmd = is_help_option(word) ? &cmd_help :
		       find_command(word, has_verb ? next : is_noun ? "list" : ""),
	};

	if (is_noun && is_help_option(next)) {
		print_subcommands(word, stdout);
		return VCSCTL_OK;
	}
	if (ctl.cmd) {
		argv[has_verb] = format("vcsctl %s", ctl.cmd->name);
		return vcsctl_run(&ctl, argc - has_verb, argv + has_verb);
	}
	if (is_noun && !has_verb) {
		vcsctl_fail(VCSCTL_USAGE, "\"%s\" requires a subcommand", word);
		print_subcommands(word, stderr);
		return VCSCTL_USAGE;
	}
	if (!strcmp(word, "--version")) {
		const char *loaded = module_loaded_version();

		printf("vcsctl %s\nmodule %s\n", VCS_VERSION, *loaded ? loaded : "not loaded");
		return VCSCTL_OK;
	}
	if (*word == '-')
		return vcsctl_fail(VCSCTL_USAGE,
				   "\"%s\" must follow the command: vcsctl COMMAND %s", word, word);
	return fail_unknown_command(word, next);
}

int main(int argc, char **argv)
{
	if (argc < 2) {
		print_commands(stderr);
		return VCSCTL_USAGE;
	}
	vcsctl_detect_json_option(argc, argv);
	return vcsctl_flush_stdout(dispatch(argc - 1, argv + 1));
}
