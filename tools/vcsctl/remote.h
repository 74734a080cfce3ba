/* SPDX-License-Identifier: GPL-2.0-only */
/* Remote commands use the administrator's ssh access. The cluster key never authorizes them. */
#ifndef VCSCTL_REMOTE_H
#define VCSCTL_REMOTE_H

#include "conf.h"

#define REMOTE_UNKNOWN	255	/* as in ssh: the exit status is unknown */

int remote_run(const struct conf_node *node, bool is_local, const char *command);

#endif
