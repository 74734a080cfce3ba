// SPDX-License-Identifier: GPL-2.0-only
/* Classification of a link as up, unstable or down. */
#include "link_health.h"

#define DOWN_MASK	0x7	/* a link is down after three consecutive missed rounds */
/*
 * A link is unstable if it missed (delivered no packet in) at least UNSTABLE_MISSES of the last 64
 * rounds (heartbeat intervals; see link_health.h). A single missed round is normal, because the
 * copies of one heartbeat can arrive in different rounds.
 */
#define UNSTABLE_MISSES	4

static bool link_state_is_faulty(enum vcs_link_state state)
{
	return state == VCS_LINK_UNSTABLE || state == VCS_LINK_DOWN;
}

static enum vcs_link_state link_next_state(const struct cman_link_health *health)
{
	if ((health->missed & DOWN_MASK) == DOWN_MASK)
		return VCS_LINK_DOWN;
	if (health->state == VCS_LINK_UNKNOWN && health->missed & 1)
		return VCS_LINK_UNKNOWN;
	/*
	 * A faulty link is reported as up only after 64 consecutive rounds without a miss, so that
	 * a flapping link is reported as a single fault.
	 */
	if (link_state_is_faulty(health->state))
		return health->missed ? VCS_LINK_UNSTABLE : VCS_LINK_UP;
	return hweight64(health->missed) >= UNSTABLE_MISSES ? VCS_LINK_UNSTABLE : VCS_LINK_UP;
}

bool cman_link_health_update(struct cman_link_health *health, bool delivered)
{
	bool was_faulty = link_state_is_faulty(health->state);

	health->missed = health->missed << 1 | (delivered ? 0 : 1);
	health->state = link_next_state(health);
	return link_state_is_faulty(health->state) != was_faulty;
}
