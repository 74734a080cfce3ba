/* SPDX-License-Identifier: GPL-2.0-only */
/* The cause of a stall, as "vcsctl status" and "vcsctl check" report it. */
#ifndef VCSCTL_STALL_H
#define VCSCTL_STALL_H

#include "vcsctl.h"

#define STALL_TEXT_MAX	400

/* Does this node have a DLM lockspace in @cluster? */
bool stall_has_lockspace(struct vcsctl *ctl, const char *cluster);
/* Is @cause a fault that vcs-dlmd reports, such as "tcp:2", rather than an ordinary wait? */
bool stall_is_fault(const char *cause);
/*
 * Set "waiting_for" of @cluster to the most specific cause: a fault that holds up a recovery or,
 * if the kernel reports no wait, a local cause that it cannot see. Returns true for the latter.
 * May take two seconds.
 */
bool stall_find_cause(struct vcsctl *ctl, json_t *cluster);
/* For how long @cluster has waited for its "waiting_for"; -1 if that is unknown. */
int64_t stall_age_ms(struct vcsctl *ctl, const json_t *cluster);
/* Write the cause, its age unless that is negative, and an explanation. Returns @text. */
const char *stall_describe(const char *cause, int64_t age_ms, char text[STALL_TEXT_MAX]);

#endif
