// SPDX-License-Identifier: GPL-2.0-only
/*
 * Read-only queries about the peer state that detect.c maintains: which incarnations are alive,
 * which decisions each member has learned, and which member is the coordinator.
 */
#include "liveness.h"

/*
 * Return true if the peer is a member of another cluster. This can be true even of a peer in our
 * view: the peer may never have learned of its admission, and may then have formed a cluster with
 * other nodes.
 */
bool cman_peer_is_in_other_cluster(const struct cman_sm *sm, const struct cman_track *track)
{
	return track->role == CMAN_ROLE_MEMBER &&
	       !cman_uuid_equal(&track->uuid, &sm->state.uuid);
}

bool cman_peer_is_in_same_view(const struct cman_sm *sm, const struct cman_track *track)
{
	return track->role == CMAN_ROLE_MEMBER &&
	       !cman_peer_is_in_other_cluster(sm, track) &&
	       track->generation == sm->state.generation;
}

cman_set cman_live_nodes(const struct cman_sm *sm)
{
	cman_set live = cman_self_bit(sm);
	u32 i;

	cman_for_each(i, cman_monitored_nodes(sm)) {
		const struct cman_peer *peer = &sm->detect.peers[i];

		if (cman_rx_is_recent(sm, peer->member.last_rx_ms) ||
		    cman_rx_is_recent(sm, peer->other.last_rx_ms))
			live |= cman_bit(i);
	}
	return live;
}

/* Do not use detect.unreachable here: it includes stalled members, which are still running. */
bool cman_prev_incarnation_is_alive(const struct cman_sm *sm, u32 index)
{
	const struct cman_peer *peer = &sm->detect.peers[index];
	cman_set bit = cman_bit(index);

	if (cman_rx_is_recent(sm, peer->prev_other_rx_ms))
		return true;
	if (sm->members & bit)
		return !(sm->detect.lost & bit) && sm->now < peer->member.deadline_ms;
	return cman_rx_is_recent(sm, peer->member.last_rx_ms);
}

/*
 * Return true only if neither this node nor any reachable node has received a heartbeat from the
 * previous incarnation within the failure detection time. The appearance of a new incarnation is
 * not enough, because a second host may be using the same node ID.
 */
bool cman_prev_incarnation_is_silent(const struct cman_sm *sm, u32 index)
{
	cman_set bit = cman_bit(index), set;
	u32 i;

	if (cman_prev_incarnation_is_alive(sm, index))
		return false;
	set = cman_monitored_nodes(sm) & ~sm->detect.unreachable & ~bit;
	cman_for_each(i, set) {
		const struct cman_peer *peer = &sm->detect.peers[i];
		const struct cman_track *track = sm->members & cman_bit(i) ?
						 &peer->member : &peer->other;

		if (track->duplicates & bit)
			return false;
		if ((sm->members & bit) && cman_peer_is_in_same_view(sm, track) &&
		    !(track->unreachable & bit))
			return false;
	}
	return true;
}

/*
 * An unknown node that was a member of some cluster is reported even after its heartbeats have
 * stopped, because the node may still be doing I/O.
 */
u32 cman_find_unknown_node_seen_locally(const struct cman_sm *sm)
{
	const struct cman_unknown_nodes *unknown = &sm->detect.unknown;

	/*
	 * If this node has received a removal notice, report this node itself as an unknown node.
	 * Neither this node nor any peer that still has the old nodelist can then form a cluster.
	 */
	if (cman_has_removal_notice(sm) && !cman_self_is_removed(sm))
		return sm->config.nodeid;
	if (unknown->nr_members)
		return unknown->members[unknown->nr_members - 1];
	return sm->now - unknown->discovering_ms < cman_formation_wait_ms(sm) ?
	       unknown->discovering : 0;
}

u32 cman_find_any_unknown_node(const struct cman_sm *sm)
{
	u32 nodeid = cman_find_unknown_node_seen_locally(sm), i;

	cman_for_each(i, cman_monitored_nodes(sm)) {
		const struct cman_track *track = &sm->detect.peers[i].other;

		if (!nodeid && cman_rx_is_recent(sm, track->last_rx_ms) &&
		    track->role == CMAN_ROLE_DISCOVERING)
			nodeid = track->unknown_nodeid;
	}
	return nodeid;
}

u64 cman_min_learned_slot(const struct cman_sm *sm)
{
	u64 min_slot = sm->paxos.slot;
	u32 i;

	cman_for_each(i, cman_reachable_members(sm))
		min_slot = min_t(u64, min_slot, sm->detect.peers[i].member.slot);
	return min_slot;
}

/*
 * Return the last Paxos slot that member @index has learned. Also use the slots that other members
 * report, so that a single broken link between this node and node @index does not stall the
 * cluster.
 */
u64 cman_member_learned_slot(const struct cman_sm *sm, u32 index)
{
	u64 slot = sm->detect.peers[index].member.slot;
	u32 i;

	cman_for_each(i, sm->members & cman_monitored_nodes(sm)) {
		const struct cman_track *track = &sm->detect.peers[i].member;

		if (cman_peer_is_in_same_view(sm, track) && !(track->unreachable & cman_bit(index)))
			slot = max_t(u64, slot, track->min_slot);
	}
	return slot;
}

/*
 * Return the members that must not be the coordinator because they have been silent for the failure
 * detection time.
 *
 * This check is needed only if config.hold_ms extends the heartbeat timeout. Otherwise, normal
 * failure detection already excludes silent members, and the result is empty.
 */
static cman_set silent_members(const struct cman_sm *sm)
{
	cman_set found = 0;
	u64 grace = cman_heartbeat_timeout_ms(sm) - cman_failure_timeout_ms(sm);
	u32 i;

	if (!grace)
		return 0;
	cman_for_each(i, sm->members & cman_monitored_nodes(sm)) {
		if (sm->now + grace >= sm->detect.peers[i].member.deadline_ms)
			found |= cman_bit(i);
	}
	return found;
}

u32 cman_coordinator(const struct cman_sm *sm)
{
	cman_set failed = sm->detect.dead | sm->detect.evict | silent_members(sm);
	cman_set candidates = sm->members & ~failed;

	if (sm->progress_age_ms > sm->config.stall_ms)
		candidates &= ~cman_self_bit(sm);
	return candidates ? cman_set_first(candidates) : CMAN_NO_INDEX;
}
