/* SPDX-License-Identifier: GPL-2.0-only */
/* Reports corosync's nodes, with their addresses and knet's link states, to the kernel. */
#ifndef COROSYNCD_LINKS_H
#define COROSYNCD_LINKS_H

#include "node.h"

/* Runs in a thread of its own. */
void *links_poller_main(void *unused);
/* Report what has changed. Call on every heartbeat; never waits for corosync. */
void links_tick(struct node *node);
void links_on_bridge_claimed(void);

#endif
