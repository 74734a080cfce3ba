/* SPDX-License-Identifier: GPL-2.0-only */
#ifndef VCSCTL_STALL_H
#define VCSCTL_STALL_H

#include "vcsctl.h"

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
