/* SPDX-License-Identifier: GPL-2.0-only */
/* The rows of the command table, and running one of them. */
#ifndef VCSCTL_COMMANDS_H
#define VCSCTL_COMMANDS_H

#include "vcsctl/cli/cli.h"

#define HEADING(text)
#define COMMAND(name)	extern const struct vcsctl_cmd name;
#include "commands.def"
#undef HEADING
#undef COMMAND

/* Parse the command line for ctl->cmd, provide what it needs, and run it. Returns an exit code. */
int vcsctl_run(struct vcsctl *ctl, int argc, char **argv);

#endif
