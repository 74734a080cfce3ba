/* SPDX-License-Identifier: GPL-2.0-only */
/* Quorum for Paxos decisions, and the quorate state that is reported to the core. */
#ifndef _CMAN_PROTO_QUORUM_H
#define _CMAN_PROTO_QUORUM_H

#include "state.h"

/**
 * struct cman_vote_count - input to cman_acceptors_may_decide()
 * @all: the configured nodes
 * @acceptors: members of the current view
 * @answered: acceptors that replied to this ballot
 * @ended: silent acceptors that were fenced, replaced by a new incarnation, or excused
 * @present: non-members that have answered a join challenge since a node was last added to @ended
 * @fenced_all: nodes whose previous incarnations are all fenced. The fence must have been requested
 *              after @ended last grew, and while the nodes in @base were present.
 * @base: acceptors and non-members that have been continuously present. While these nodes hold a
 *        majority, no other partition can admit a node.
 * @excused: witnesses, which need no fence
 */
struct cman_vote_count {
	cman_set all;
	cman_set acceptors;
	cman_set answered;
	cman_set ended;
	cman_set present;
	cman_set fenced_all;
	cman_set base;
	cman_set excused;
};

bool cman_acceptors_may_decide(const struct cman_config *config,
			       const struct cman_vote_count *count);

/* True if this member must not learn from @incarnation of node @index (safety.rst, P11). */
bool cman_is_dismissed_witness(const struct cman_sm *sm, u32 index, u64 incarnation);

/* True if the acceptors in @answered are enough to decide a value (safety.rst, P2 and P7). */
bool cman_paxos_quorum_reached(const struct cman_sm *sm, cman_set answered);
/* True if @msg must be ignored because it may originate from a fenced or restarted acceptor. */
bool cman_must_ignore_paxos_msg(const struct cman_sm *sm, const struct cman_from *from,
				const struct cman_msg *msg);

/*
 * Emit CMAN_ACT_QUORATE if the quorum state has changed. The state may be out of date by the time
 * the core receives it, so the report does not prove that this node still has quorum.
 */
void cman_update_quorum_state(struct cman_sm *sm);
/*
 * Invalidate the permissions to join that the core has granted, so that the core is queried again.
 * Call after reporting a quorum change to the core.
 */
void cman_invalidate_join_permissions(struct cman_sm *sm);
void cman_quorum_extend_timeouts(struct cman_sm *sm, u32 late_ms);
/* Return true if this node is quorate now, regardless of what was last reported. */
bool cman_is_quorate(const struct cman_sm *sm);
/* True if a live peer has a newer view. */
bool cman_peer_has_newer_view(const struct cman_sm *sm);

#endif /* _CMAN_PROTO_QUORUM_H */
