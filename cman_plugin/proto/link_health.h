/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The health of one link from a peer. The state is informational only: every packet is sent on
 * every link, whatever the link's state.
 *
 * Health is measured in rounds. A round is a heartbeat interval in which a packet from the peer has
 * arrived on at least one link. A peer that fails or pauses completes no rounds, so the links from
 * that peer are not reported as faulty.
 */
#ifndef _CMAN_PROTO_LINK_HEALTH_H
#define _CMAN_PROTO_LINK_HEALTH_H

#include "portability.h"

/* Zero-initialized for a new link. */
struct cman_link_health {
	u64 missed;		/* bit n is set if no packet arrived on the link n rounds ago */
	enum vcs_link_state state;
};

/*
 * Record whether a packet arrived on the link in the round that has just ended. Returns true if the
 * link has become faulty, or has recovered from a fault.
 */
bool cman_link_health_update(struct cman_link_health *health, bool delivered);

#endif /* _CMAN_PROTO_LINK_HEALTH_H */
