/* SPDX-License-Identifier: GPL-2.0-only */
#ifndef VCSCTL_ARM_H
#define VCSCTL_ARM_H

#include "joining.h"

void arm_prepare(const struct vcsctl *ctl, struct joining *joining);
int arm_agents(struct vcsctl *ctl, const struct joining *joining);

/* @state is the name of an enum vcs_unfence_state; @line is for display only. */
typedef void (*arm_method_fn)(void *arg, const char *state, const char *line);
/* Call @report for each fence method of @cluster that needs unfencing. */
void arm_each_method(struct vcsctl *ctl, const json_t *cluster, arm_method_fn report, void *arg);

#endif
