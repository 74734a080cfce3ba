/* SPDX-License-Identifier: GPL-2.0-only */
/* What this node does so that the others can fence it. */
#ifndef VCSCTL_ARM_H
#define VCSCTL_ARM_H

#include "joining.h"

/* Before the join: chooses the methods, and says whether agents will have to be armed. */
void arm_prepare(const struct vcsctl *ctl, struct joining *joining);
/* After it: gives "on" to the agents of this node, if the kernel waits for that. An exit code. */
int arm_agents(struct vcsctl *ctl, const struct joining *joining);
/* Calls @line for each line of /sys/cluster/NAME/arming. */
void arm_each_line(const char *cluster, void (*line)(void *arg, const char *text), void *arg);

#endif
