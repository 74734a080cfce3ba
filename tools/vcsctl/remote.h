/* SPDX-License-Identifier: GPL-2.0-only */
/* A command on a node, by the administrator's own ssh. The key of the cluster runs no commands. */
#ifndef VCSCTL_REMOTE_H
#define VCSCTL_REMOTE_H

#include "conf.h"

#define REMOTE_UNKNOWN	255	/* as ssh has it: the end of the command was not seen */

/* The exit status of @command, which is for a shell. @here: @node is this machine. */
int remote_run(const struct conf_node *node, bool here, const char *command);

#endif
