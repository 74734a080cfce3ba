/* SPDX-License-Identifier: GPL-2.0-only */
/* What to do about a node that is not a quorate member. A result of NULL means no advice. */
#ifndef VCSCTL_ADVICE_H
#define VCSCTL_ADVICE_H

#include "vcsctl/model/snapshot.h"

#define CONFIRMED_TEXT \
	"the node was manually declared fenced, and the confirmation is about to take effect"
#define POWER_OFF_REMEDY \
	"if fencing keeps failing, power off %s by hand, then run \"vcsctl status\" again"

/* The commands that make this node join. */
const char *advice_to_join(const struct snapshot *s);
/* For a cluster in any state, as long as that state is the problem. */
const char *advice_for_state(const struct snapshot *s);
const char *advice_for_fence(const struct snapshot *s, uint32_t nodeid);
const char *advice_for_wait(const struct snapshot *s, const struct wait_cause *wait);

#endif
