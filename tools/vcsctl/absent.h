/* SPDX-License-Identifier: GPL-2.0-only */
#ifndef VCSCTL_ABSENT_H
#define VCSCTL_ABSENT_H

#include "conf.h"

/* @code is the code of the log entry that @reason comes from. Both are NULL if unknown. */
typedef void (*absent_node_fn)(void *arg, const struct conf_node *node,
			       const char *code, const char *reason);

/* Call @report for each node in @conf, other than the local one, that is not in @cluster. */
void absent_nodes_report(struct vcsctl *ctl, const json_t *cluster,
			 const struct conf *conf, absent_node_fn report, void *arg);

#endif
