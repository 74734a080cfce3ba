/* SPDX-License-Identifier: GPL-2.0-only */
/* Diagnostics shared by "vcsctl status" and "vcsctl check". */
#ifndef VCSCTL_STATUS_H
#define VCSCTL_STATUS_H

#include "vcsctl/config/conf.h"

#define QUORUM_REMEDY \
	"bring the missing nodes back or, if they are permanently lost, see \"vcsctl remove -h\""

/* @code is the code of the log entry that @reason comes from. Both are NULL if unknown. */
typedef void (*absent_node_fn)(void *arg, const struct conf_node *node,
			       const char *code, const char *reason);

/* Call @report for each node in @conf, other than the local one, that is not in @cluster. */
void absent_nodes_report(struct vcsctl *ctl, const json_t *cluster,
			 const struct conf *conf, absent_node_fn report, void *arg);

/* @state is the name of an enum vcs_unfence_state; @line is for display only. */
typedef void (*unfence_method_fn)(void *arg, const char *state, const char *line);
/* Call @report for each fence method of @cluster that needs unfencing. */
void unfence_report_methods(struct vcsctl *ctl, const json_t *cluster, unfence_method_fn report,
			    void *arg);

#define STALL_TEXT_MAX	400

/* Whether this node has a DLM lockspace in @cluster. */
bool stall_has_lockspace(struct vcsctl *ctl, const char *cluster);
/* Whether @cause is a fault that vcs-dlmd reports, such as "tcp:2", rather than a normal wait. */
bool stall_is_fault(const char *cause);
/*
 * Set "waiting_for" in @cluster to the most specific cause: a fault that blocks a recovery or, if
 * the kernel reports no wait, a local cause that the kernel cannot see. Returns true in the latter
 * case. May take two seconds.
 */
bool stall_find_cause(struct vcsctl *ctl, json_t *cluster);
/* How long @cluster has been waiting for its current cause; -1 if unknown. */
int64_t stall_age_ms(struct vcsctl *ctl, const json_t *cluster);
/* Format the cause, its age (unless negative) and an explanation. Returns @text. */
const char *stall_describe(const char *cause, int64_t age_ms, char text[STALL_TEXT_MAX]);

#endif
