// SPDX-License-Identifier: GPL-2.0-only
/*
 * Leaving the cluster. A voluntary leave is an ordinary view change. The departed node then
 * lingers: it resends the new view until the remaining members have learned that view. A node also
 * leaves when it receives EVICTED, or when it finds a conflicting cluster that takes precedence.
 */
#include "emit.h"
#include "leave.h"
#include "liveness.h"

/* How long a departed node resends the new view; short enough for a leave to finish in 2 s. */
#define LINGER_MS 1200

void cman_leave_start(struct cman_sm *sm)
{
	sm->leave.requested = true;
	if (sm->role == CMAN_ROLE_MEMBER)
		cman_leave_tick(sm);
	else
		cman_sm_terminate(sm, CMAN_ACT_LEFT, VCS_LEAVE_CLEAN);
}

/*
 * After clean leaves, a minority admits nodes without fencing anyone. Witnesses must not do so: the
 * storage nodes may have formed a new cluster without them (safety.rst, P11).
 */
void cman_leave_if_only_witnesses_remain(struct cman_sm *sm)
{
	if (!sm->config.witness || cman_has_enough_votes(sm, sm->members) ||
	    (sm->members & ~cman_nodelist_witnesses(&sm->config.nodes, CMAN_WITNESS_BOUND)))
		return;
	cman_log(sm, CMAN_LOG_ONLY_WITNESSES, sm->self, 0, 0);
	cman_sm_terminate(sm, sm->leave.requested ? CMAN_ACT_LEFT : CMAN_ACT_EVICTED,
			  VCS_LEAVE_REMOVED);
}

/* If this node is leaving, send or resend LEAVE to the coordinator. */
void cman_leave_tick(struct cman_sm *sm)
{
	u32 coordinator = cman_coordinator(sm);
	struct cman_msg msg;

	if (!sm->leave.requested || sm->leave.lingering)
		return;
	if (sm->members == cman_self_bit(sm)) {
		cman_sm_terminate(sm, CMAN_ACT_LEFT, VCS_LEAVE_CLEAN);
	} else if (coordinator == sm->self) {
		cman_leave_record_request(sm, sm->self);
	} else if (coordinator != CMAN_NO_INDEX) {
		cman_msg_init(sm, &msg, CMAN_MSG_LEAVE);
		cman_send(sm, cman_bit(coordinator), &msg);
	}
}

void cman_leave_record_request(struct cman_sm *sm, u32 index)
{
	sm->leave.leavers |= cman_bit(index);
}

/*
 * Handle an EVICTED message whose sender is quorate, and is in another cluster or has a conflicting
 * view. Leave the cluster only if this node has lacked quorum for two failure detection times.
 */
static enum cman_drop leave_unless_recently_quorate(struct cman_sm *sm)
{
	if (sm->quorate.is_quorate ||
	    sm->now - sm->quorate.last_ms < 2 * cman_failure_timeout_ms(sm))
		return CMAN_DROP_UUID;
	cman_log(sm, CMAN_LOG_SELF_EVICT, sm->self, 0, 0);
	cman_sm_terminate(sm, CMAN_ACT_EVICTED, VCS_LEAVE_INCONSISTENT);
	return CMAN_DROP_NONE;
}

/*
 * The generations of an abandoned history prove nothing, so a witness also obeys a sender with an
 * older view (safety.rst, P11). There are two exceptions. The sender may be about to learn the view
 * that has just admitted the witness. Or the sender was removed from a cluster that still works.
 */
static bool witness_must_obey(const struct cman_sm *sm, const struct cman_from *from)
{
	return sm->config.witness && !sm->leave.requested &&
	       sm->now - sm->join.admitted_ms >= 2 * cman_failure_timeout_ms(sm) &&
	       (from->member || !sm->quorate.is_quorate);
}

enum cman_drop cman_leave_recv_evicted(struct cman_sm *sm, const struct cman_from *from,
				       const struct cman_msg *msg)
{
	if (msg->incarnation != sm->incarnation)
		return CMAN_DROP_STALE;
	if (msg->code > VCS_LEAVE_POWERED_OFF)
		return CMAN_DROP_RANGE;
	if (sm->role != CMAN_ROLE_MEMBER) {
		cman_sm_terminate_join_refused(sm, CMAN_OPT_INCARNATION_ENDED, from->index);
		return CMAN_DROP_NONE;
	}
	sm->leave.evicted_by = cman_nodeid(sm, from->index);
	if (!cman_uuid_equal(&msg->uuid, &sm->state.uuid))
		return leave_unless_recently_quorate(sm);
	if (witness_must_obey(sm, from)) {
		cman_sm_terminate(sm, CMAN_ACT_EVICTED, msg->code);
		return CMAN_DROP_NONE;
	}
	if (!from->member && msg->generation == sm->state.generation) {
		/* The peer's view conflicts with ours: each partition has fenced the other. */
		if (!sm->config.two_node)
			return leave_unless_recently_quorate(sm);
		sm->leave.mutually_fenced = true;
		return CMAN_DROP_NONE;
	}
	/*
	 * Drop an EVICTED message only if its generation is older than ours. Accept a message with
	 * our own generation, because the target of a pre-quorum fence is evicted before the view
	 * changes.
	 */
	if (msg->generation < sm->state.generation)
		return CMAN_DROP_STALE;
	if (sm->leave.requested && msg->code == VCS_LEAVE_CLEAN)
		cman_sm_terminate(sm, CMAN_ACT_LEFT, VCS_LEAVE_CLEAN);
	else
		cman_sm_terminate(sm, CMAN_ACT_EVICTED, msg->code);
	return CMAN_DROP_NONE;
}

/*
 * Return true if the sender's cluster takes precedence over ours. A quorate cluster beats an
 * inquorate one. Otherwise, more votes win. If the votes are equal too, the lower UUID wins.
 */
static bool other_cluster_has_precedence(const struct cman_sm *sm, const struct cman_msg *msg)
{
	bool quorate = msg->flags & CMAN_HELLO_QUORATE;

	if (quorate != sm->quorate.is_quorate)
		return quorate;
	if (msg->votes != sm->quorate.votes)
		return msg->votes > sm->quorate.votes;
	return memcmp(&msg->uuid, &sm->state.uuid, sizeof(msg->uuid)) < 0;
}

/*
 * Leave if @msg comes from another cluster that has our key and takes precedence (safety.rst, P10).
 * Two quorate clusters can exist if their nodelists differ, or if a node was wrongly confirmed as
 * powered off. Two inquorate clusters can exist if nodes rebooted during bootstrap. Leave only
 * after the conflict has lasted for two heartbeat timeouts, because a node that was paused may
 * wrongly report quorum for up to one heartbeat timeout.
 */
void cman_leave_if_other_cluster_wins(struct cman_sm *sm, const struct cman_msg *msg)
{
	struct cman_leave *leave = &sm->leave;

	if (sm->role != CMAN_ROLE_MEMBER || leave->lingering ||
	    msg->role != CMAN_ROLE_MEMBER ||
	    cman_uuid_equal(&msg->uuid, &sm->state.uuid) ||
	    !other_cluster_has_precedence(sm, msg))
		return;
	if (sm->now - leave->stronger_rx_ms >= cman_heartbeat_timeout_ms(sm))
		leave->stronger_since_ms = sm->now;
	leave->stronger_rx_ms = sm->now;
	if (sm->now - leave->stronger_since_ms < 2 * cman_heartbeat_timeout_ms(sm))
		return;
	cman_log(sm, CMAN_LOG_SELF_EVICT, sm->self, 0, 0);
	cman_sm_terminate(sm, CMAN_ACT_EVICTED, VCS_LEAVE_INCONSISTENT);
}

void cman_leave_handle_own_removal(struct cman_sm *sm)
{
	enum vcs_leave_reason reason = VCS_LEAVE_FAILED;
	u32 i;

	for (i = 0; i < sm->state.nr_departed; i++)
		if (sm->state.departed[i].nodeid == sm->config.nodeid)
			reason = sm->state.departed[i].reason;
	if (sm->leave.requested && reason == VCS_LEAVE_CLEAN) {
		sm->leave.lingering = true;
		sm->leave.until_ms = sm->now +
			min_t(u64, cman_failure_timeout_ms(sm), LINGER_MS);
		return;
	}
	cman_sm_terminate(sm, CMAN_ACT_EVICTED, reason);
}

void cman_leave_resend_view_or_finish(struct cman_sm *sm)
{
	cman_set behind = 0;
	u32 i;

	cman_for_each(i, sm->members)
		if (sm->detect.peers[i].member.slot < sm->paxos.slot)
			behind |= cman_bit(i);
	if (!behind || sm->now >= sm->leave.until_ms) {
		cman_sm_terminate(sm, CMAN_ACT_LEFT, VCS_LEAVE_CLEAN);
		return;
	}
	cman_send_decisions(sm, behind, sm->paxos.slot - 1);
}

void cman_leave_view_changed(struct cman_sm *sm)
{
	sm->leave.leavers = 0;
}
