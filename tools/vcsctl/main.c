// SPDX-License-Identifier: GPL-2.0-only
/* vcsctl, the administration tool of the Virtual Cluster Switch: command dispatch. */
#include <stdio.h>
#include <string.h>
#include "../../include/vcs_version.h"
#include "module.h"
#include "vcsctl.h"

static const struct vcsctl_cmd *const cmds[] = {
	&cmd_create, &cmd_check, &cmd_up, &cmd_down, &cmd_status, &cmd_nodes,
	&cmd_listeners, &cmd_locks, &cmd_fence, &cmd_confirm, &cmd_monitor, &cmd_log,
	&cmd_add, &cmd_remove, &cmd_set, &cmd_key, &cmd_guest, &cmd_drain,
	&cmd_run, &cmd_join, &cmd_leave, &cmd_providers, &cmd_report,
	&cmd_metrics,
};

#define NR_CMDS (sizeof(cmds) / sizeof(*cmds))

static void print_commands(FILE *out)
{
	size_t i;

	fprintf(out, "usage: vcsctl COMMAND [ARGUMENTS]\n\n");
	for (i = 0; i < NR_CMDS; i++)
		fprintf(out, "  %-10s %s\n", cmds[i]->name, cmds[i]->summary);
	fprintf(out,
		"\nRun \"vcsctl COMMAND -h\" for details. Every command accepts -j for JSON output.\n"
		"\"vcsctl --version\" prints the versions of vcsctl and the kernel module.\n"
		"CLUSTER may be omitted if there is only one cluster.\n");
}

static void print_version(void)
{
	const char *loaded = module_loaded_version();

	printf("vcsctl %s\nmodule %s\n", VCS_VERSION, *loaded ? loaded : "not loaded");
}

int main(int argc, char **argv)
{
	struct vcsctl ctl = { 0 };
	const char *name;
	char progname[32];
	size_t i;

	if (argc < 2) {
		print_commands(stderr);
		return VCSCTL_USAGE;
	}
	vcsctl_detect_json_option(argc, argv);
	name = argv[1];
	if (!strcmp(name, "-h") || !strcmp(name, "--help") || !strcmp(name, "help")) {
		print_commands(stdout);
		return vcsctl_flush(VCSCTL_OK);
	}
	if (!strcmp(name, "--version")) {
		print_version();
		return vcsctl_flush(VCSCTL_OK);
	}
	for (i = 0; i < NR_CMDS; i++) {
		if (strcmp(cmds[i]->name, name))
			continue;
		ctl.cmd = cmds[i];
		/* getopt prefixes its error messages with this name. */
		snprintf(progname, sizeof(progname), "vcsctl %s", name);
		argv[1] = progname;
		return vcsctl_flush(ctl.cmd->run(&ctl, argc - 1, argv + 1));
	}
	if (*name == '-')
		return vcsctl_fail(VCSCTL_USAGE,
				   "\"%s\" must follow the command: vcsctl COMMAND %s",
				   name, name);
	vcsctl_fail(VCSCTL_USAGE, "unknown command \"%s\"", name);
	print_commands(stderr);
	return VCSCTL_USAGE;
}
