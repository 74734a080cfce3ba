/* SPDX-License-Identifier: GPL-2.0-only */
/* The periodic checks whose results this node reports to the health group. */
#ifndef DLMD_HEALTH_CHECK_H
#define DLMD_HEALTH_CHECK_H

#include <stdbool.h>
#include <stdint.h>
#include "health_report.h"
#include "stall.h"

/* Report a freeze, a journal replay or a wait for admission only once it has lasted this long. */
#define BRIEF_STALL_MS		2000

/*
 * @listed returns true if an incarnation is a member of a local lockspace. @stall returns the
 * current stall cause on this node.
 */
void health_check_init(const char *cluster, bool (*listed)(uint64_t incarnation),
		       enum stall (*stall)(void));
/*
 * Check the DLM's connections, and record the link faults in @own. If a connection is stalled or a
 * link is broken, this probes all links, which can take seconds. It then calls @dispatch_events,
 * because a peer that did not reply may have left or failed. @dispatch_events returns false if a
 * recovery has begun. This function then returns false too, and the caller must discard @own.
 */
bool health_check_links(struct health_members *group, struct health_report *own,
			bool (*dispatch_events)(void));
/* Check this node's disks, locks and journal replays, and record the stall cause in @own. */
void health_check_stalls(const struct health_members *group, struct health_report *own);

#endif
