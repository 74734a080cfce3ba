// SPDX-License-Identifier: GPL-2.0-only
/*
 * The joiner's side of a join: send JOINs to an existing cluster, respond to challenges, and wait
 * for a view that contains this incarnation. admit.c is the coordinator's side.
 */
#include "emit.h"
#include "join.h"
#include "liveness.h"

static void join_start(struct cman_sm *sm, u32 index)
{
	struct cman_action *action = cman_emit_action(sm, CMAN_ACT_WAITING);

	if (action) {
		action->wait.reason = CMAN_FORM_JOINING;
		action->wait.missing = cman_bit(index);
	}
	cman_log(sm, CMAN_LOG_CLUSTER_FOUND, index, 0, 0);
	sm->role = CMAN_ROLE_JOINING;
	sm->join.since_ms = sm->now;
	sm->join.no_reply = false;
}

/*
 * Return the nodes that keep this node from joining because they may be running a second cluster.
 * These are the nodes that may still use the nodelist from before quorum was forced: the outdated
 * nodes, and any other node that has failed to store the forced nodelist. Only a node's heartbeat
 * proves that the node has stored the current nodelist.
 *
 * If a second cluster exists, it fences the nodes of our cluster one at a time. Keeping each fenced
 * node from rejoining after its reboot ensures that our cluster shrinks until only the second
 * cluster is left. Otherwise both clusters would keep running, and both would write to the shared
 * storage (safety.rst, T5).
 *
 * A second cluster is ruled out once a majority of the earlier nodelist has stored the current one.
 * Nodes that were removed or confirmed as powered off do not count towards that majority: they may
 * have agreed to a change of votes that the remaining nodes have missed.
 *
 * Otherwise, all of these nodes must be off, and not only the outdated ones. Any one of them can
 * keep a second cluster alive without quorum, together with its record that this node is fenced.
 */
cman_set cman_nodes_blocking_join(const struct cman_sm *sm)
{
	const struct cman_nodelist *nodes = &sm->config.nodes;
	cman_set not_stored = cman_indexes_below(nodes->nr) & ~cman_self_bit(sm);
	u32 i;

	cman_for_each(i, cman_monitored_nodes(sm)) {
		const struct cman_track *other = &sm->detect.peers[i].other;

		if (cman_rx_is_recent(sm, other->last_rx_ms) && other->stored > nodes->version &&
		    other->nodelist_digest == sm->options.nodelist_digest)
			not_stored &= ~cman_bit(i);
	}
	if (!cman_nodes_with_outdated_nodelist(nodes) || sm->join.survivor ||
	    !cman_had_majority_before_forced_quorum(nodes, not_stored))
		return 0;
	return not_stored & cman_monitored_nodes(sm) & ~sm->bootstrap.powered_off;
}

bool cman_join_sees_running_cluster(const struct cman_sm *sm)
{
	return sm->join.cluster_rx_ms &&
	       sm->now - sm->join.cluster_rx_ms < 2 * cman_failure_timeout_ms(sm);
}

void cman_join_start_or_continue(struct cman_sm *sm, u32 index)
{
	sm->join.cluster_rx_ms = sm->now;
	if (sm->role == CMAN_ROLE_DISCOVERING && !sm->join.no_reply &&
	    !cman_nodes_blocking_join(sm))
		join_start(sm, index);
}

static void join_send_request(struct cman_sm *sm, cman_set dst)
{
	struct cman_msg msg;

	cman_msg_init(sm, &msg, CMAN_MSG_JOIN);
	msg.nonce = sm->join.bound;
	msg.nr_responses = sm->join.nr_responses;
	msg.join_info = sm->join_info;
	cman_send(sm, dst, &msg);
}

/*
 * Return true if our JOINs have gone unanswered for too long. The timeout is long enough for a
 * working cluster to replace a failed coordinator and then send a challenge. Without this timeout,
 * replayed heartbeats or a member that cannot receive packets could keep this node waiting forever.
 */
static bool join_has_timed_out(const struct cman_sm *sm)
{
	return !sm->join.bound && sm->now - sm->join.since_ms >= 3 * cman_heartbeat_timeout_ms(sm);
}

static void join_restart_discovery(struct cman_sm *sm)
{
	sm->role = CMAN_ROLE_DISCOVERING;
	sm->join.discovery_start_ms = sm->now;
	/* Withdraw our last challenge response, so that we reject any view that relies on it. */
	if (sm->join.bound)
		sm->join.nr_responses++;
	sm->join.bound = 0;
}

/*
 * A node can join or form a cluster only with the nodelist of the other nodes, so this check keeps
 * a recorded witness from ever writing again (safety.rst, T7).
 */
void cman_join_abort_if_bound_as_witness(struct cman_sm *sm)
{
	if (sm->config.nodes.node[sm->self].witness && !sm->config.witness &&
	    (sm->role == CMAN_ROLE_DISCOVERING || sm->role == CMAN_ROLE_JOINING))
		cman_sm_terminate_join_refused(sm, CMAN_OPT_WITNESS, CMAN_NO_INDEX);
}

void cman_join_tick(struct cman_sm *sm)
{
	bool cluster_alive = cman_join_sees_running_cluster(sm);

	if (sm->leave.requested) {
		cman_sm_terminate(sm, CMAN_ACT_LEFT, VCS_LEAVE_CLEAN);
		return;
	}
	/* Abandon the join if nodes that were missing when quorum was forced now block it. */
	if (!sm->join.bound && cman_nodes_blocking_join(sm)) {
		if (sm->role == CMAN_ROLE_JOINING)
			join_restart_discovery(sm);
		sm->join.no_reply = false;
	}
	if (sm->role == CMAN_ROLE_JOINING && (!cluster_alive || join_has_timed_out(sm))) {
		if (cluster_alive)
			cman_log(sm, CMAN_LOG_JOIN_NO_REPLY, sm->self, 0, 0);
		sm->join.no_reply = cluster_alive;
		join_restart_discovery(sm);
	}
	if (!cluster_alive)
		sm->join.no_reply = false;
	/* After a join timeout, keep sending JOINs, because the link to the cluster may recover. */
	if (sm->role == CMAN_ROLE_JOINING || sm->join.no_reply)
		join_send_request(sm, sm->all);
}

/*
 * Respond to a challenge only if its nr_responses (the count of answered challenges) matches the
 * value in our latest JOIN. We thus never respond to an outdated challenge, and the challenger
 * knows how many responses we have sent.
 */
static enum cman_drop join_recv_challenge(struct cman_sm *sm,
					  const struct cman_from *from,
					  const struct cman_msg *msg)
{
	if (sm->role != CMAN_ROLE_JOINING &&
	    !(sm->role == CMAN_ROLE_DISCOVERING && sm->join.no_reply))
		return CMAN_DROP_STATE;
	if (cman_nodes_blocking_join(sm))
		return CMAN_DROP_STATE;
	if (!msg->nonce)
		return CMAN_DROP_RANGE;
	if (msg->nr_responses != sm->join.nr_responses)
		return CMAN_DROP_STALE;
	if (sm->role != CMAN_ROLE_JOINING)
		join_start(sm, from->index);
	sm->join.bound = msg->nonce;
	sm->join.nr_responses++;
	join_send_request(sm, cman_bit(from->index));
	return CMAN_DROP_NONE;
}

enum cman_drop cman_join_recv(struct cman_sm *sm,
			      const struct cman_from *from,
			      const struct cman_msg *msg)
{
	if (msg->incarnation != sm->incarnation)
		return CMAN_DROP_STALE;
	if (msg->type == CMAN_MSG_CHALLENGE)
		return join_recv_challenge(sm, from, msg);
	if (sm->role == CMAN_ROLE_MEMBER)
		return CMAN_DROP_STATE;
	if (!msg->code || msg->code >= CMAN_OPT_COUNT)
		return CMAN_DROP_RANGE;
	cman_sm_terminate_join_refused(sm, msg->code, from->index);
	return CMAN_DROP_NONE;
}

static const struct cman_entry *find_own_member_entry(const struct cman_sm *sm,
						      const struct cman_state *state)
{
	u32 i;

	for (i = 0; i < state->nr_members; i++) {
		const struct cman_entry *entry = &state->members[i];

		if (entry->nodeid == sm->config.nodeid &&
		    entry->incarnation == sm->incarnation)
			return entry;
	}
	return NULL;
}

/*
 * Accept our first view only if our entry in that view has the nonce of the last challenge that we
 * responded to. By responding, this node promised to join only through the coordinator that sent
 * the challenge (safety.rst, P5). Also reject the view if its nodelist is older than ours
 * (safety.rst, T2).
 */
enum cman_drop cman_join_validate_view_or_abort(struct cman_sm *sm, const struct cman_msg *msg)
{
	enum cman_drop drop = cman_value_decode_and_validate(sm, msg->generation, msg->value,
							     msg->value_len);
	const struct cman_entry *entry;

	if (drop || msg->value[0] != CMAN_VALUE_VIEW)
		return drop ? drop : CMAN_DROP_STATE;
	entry = find_own_member_entry(sm, &sm->next);
	if (!entry)
		return CMAN_DROP_STATE;
	if (entry->nonce != sm->join.bound || (sm->next.nodes.version <= sm->config.nodes.version &&
					       !cman_next_view_has_our_nodelist(sm))) {
		cman_sm_terminate_join_refused(sm, CMAN_OPT_INCARNATION_ENDED, CMAN_NO_INDEX);
		return CMAN_DROP_STALE;
	}
	return CMAN_DROP_NONE;
}
