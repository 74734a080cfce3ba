/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The health of one link from a peer. It is advice for the administrator: every packet is sent on
 * every link, whatever its state.
 *
 * A link is judged only against the peer's other links. A round is a heartbeat interval in which at
 * least one of them has delivered a packet, so a peer that fails or pauses changes nothing here.
 */
#ifndef _CMAN_PROTO_LINK_HEALTH_H
#define _CMAN_PROTO_LINK_HEALTH_H

#include "portability.h"

/* Zero-initialized for a new link. */
struct cman_link_health {
	u64 missed;		/* bit n is set if the link delivered nothing n rounds ago */
	enum vcs_link_state state;
};

/* Record a round. Returns true if the link has become faulty, or has recovered from a fault. */
bool cman_link_health_update(struct cman_link_health *health, bool delivered);

#endif /* _CMAN_PROTO_LINK_HEALTH_H */
