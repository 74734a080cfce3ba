// SPDX-License-Identifier: GPL-2.0-only
#include "liveness.h"

/*
 * A view may let in an incarnation that never hears of it, and that forms
 * another cluster with others. Such a node never acts as a member of this one.
 */
bool cman_is_elsewhere(const struct cman_sm *sm, const struct cman_track *track)
{
	return track->role == CMAN_ROLE_MEMBER &&
	       !cman_same_lifetime(&track->uuid, &sm->state.uuid);
}

bool cman_is_in_view(const struct cman_sm *sm, const struct cman_track *track)
{
	return track->role == CMAN_ROLE_MEMBER &&
	       !cman_is_elsewhere(sm, track) &&
	       track->generation == sm->state.generation;
}

cman_set cman_heard(const struct cman_sm *sm)
{
	cman_set heard = cman_self(sm);
	u32 i;

	cman_for_each(i, cman_watched(sm)) {
		const struct cman_peer *peer = &sm->detect.peers[i];

		if (cman_heard_lately(sm, peer->member.heard_ms) ||
		    cman_heard_lately(sm, peer->other.heard_ms))
			heard |= cman_bit(i);
	}
	return heard;
}

/* Not detect.unheard: a member that is stalled, or elsewhere, runs. */
bool cman_hears_earlier(const struct cman_sm *sm, u32 index)
{
	const struct cman_peer *peer = &sm->detect.peers[index];
	cman_set bit = cman_bit(index);

	if (cman_heard_lately(sm, peer->before_ms))
		return true;
	if (sm->members & bit)
		return !(sm->detect.lost & bit) &&
		       sm->now < peer->member.deadline_ms;
	return cman_heard_lately(sm, peer->member.heard_ms);
}

/*
 * A newer incarnation does not prove that the one before has ended: another
 * machine may have the same nodeid. The one before must at least be silent for
 * longer than detection, here and at every node that is heard.
 */
bool cman_is_replaced(const struct cman_sm *sm, u32 index)
{
	cman_set bit = cman_bit(index), set;
	u32 i;

	if (cman_hears_earlier(sm, index))
		return false;
	set = cman_watched(sm) & ~sm->detect.unheard & ~bit;
	cman_for_each(i, set) {
		const struct cman_peer *peer = &sm->detect.peers[i];
		const struct cman_track *track = sm->members & cman_bit(i) ?
						 &peer->member : &peer->other;

		if (track->rivals & bit)
			return false;
		if ((sm->members & bit) && cman_is_in_view(sm, track) &&
		    !(track->unheard & bit))
			return false;
	}
	return true;
}

/* A member of a cluster may go on to write when it falls silent. */
u32 cman_outsider_here(const struct cman_sm *sm)
{
	const struct cman_outsiders *outsiders = &sm->detect.outsiders;

	/* The other nodes of its old table form no cluster either. */
	if (cman_has_notice(sm) && !cman_is_removed(sm))
		return sm->config.nodeid;
	if (outsiders->nr_members)
		return outsiders->members[outsiders->nr_members - 1];
	return sm->now - outsiders->seeker_ms < sm->config.formation_wait_ms ?
	       outsiders->seeker : 0;
}

u32 cman_outsider(const struct cman_sm *sm)
{
	u32 nodeid = cman_outsider_here(sm), i;

	cman_for_each(i, cman_watched(sm)) {
		const struct cman_track *track = &sm->detect.peers[i].other;

		if (!nodeid && cman_heard_lately(sm, track->heard_ms) &&
		    track->role == CMAN_ROLE_SEEKING)
			nodeid = track->outsider;
	}
	return nodeid;
}

u64 cman_lowest(const struct cman_sm *sm)
{
	u64 lowest = sm->paxos.slot;
	u32 i;

	cman_for_each(i, cman_hears(sm))
		lowest = min_t(u64, lowest, sm->detect.peers[i].member.slot);
	return lowest;
}

/*
 * If the link to a member is broken, the members that hear it say how far it
 * is: one broken link must not stop all nodes.
 */
u64 cman_slot_of(const struct cman_sm *sm, u32 index)
{
	u64 slot = sm->detect.peers[index].member.slot;
	u32 i;

	cman_for_each(i, sm->members & cman_watched(sm)) {
		const struct cman_track *track = &sm->detect.peers[i].member;

		if (cman_is_in_view(sm, track) &&
		    !(track->unheard & cman_bit(index)))
			slot = max_t(u64, slot, track->lowest);
	}
	return slot;
}

/*
 * With hold_ms a silent member becomes suspect later. It is not the coordinator
 * meanwhile.
 */
static cman_set silent(const struct cman_sm *sm)
{
	cman_set found = 0;
	u64 grace = cman_hold_ms(sm) - cman_dead_ms(sm);
	u32 i;

	if (!grace)
		return 0;
	cman_for_each(i, sm->members & cman_watched(sm)) {
		if (sm->now + grace >= sm->detect.peers[i].member.deadline_ms)
			found |= cman_bit(i);
	}
	return found;
}

u32 cman_coordinator(const struct cman_sm *sm)
{
	cman_set bad = sm->detect.dead | sm->detect.evict | silent(sm);
	cman_set good = sm->members & ~bad;

	if (sm->progress_age_ms > sm->config.stall_ms)
		good &= ~cman_self(sm);
	return good ? cman_first(good) : CMAN_NOBODY;
}
