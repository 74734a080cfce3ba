/* SPDX-License-Identifier: GPL-2.0-only */
#ifndef VCSCTL_ARM_H
#define VCSCTL_ARM_H

#include "joining.h"

void unfence_prepare(const struct vcsctl *ctl, struct join_request *join);
int unfence_run_agents(struct vcsctl *ctl, const struct join_request *join);

/* @state is the name of an enum vcs_unfence_state; @line is for display only. */
typedef void (*unfence_method_fn)(void *arg, const char *state, const char *line);
/* Call @report for each fence method of @cluster that needs unfencing. */
void unfence_report_methods(struct vcsctl *ctl, const json_t *cluster, unfence_method_fn report,
			    void *arg);

#endif
