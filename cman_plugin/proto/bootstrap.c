// SPDX-License-Identifier: GPL-2.0-only
/*
 * Bootstrap: non-members run Paxos to agree on the first view of a new cluster.
 *
 * The members of the first view, called founders, are the nodes that promised the proposer's
 * ballot. The view is decided once the founders that have accepted it hold a majority of the
 * configured votes. A view that was accepted under an earlier ballot is proposed again if enough of
 * that view's founders are still present.
 *
 * A node that reboots forgets what it accepted, so two clusters may be formed in succession. The
 * first view therefore lists every configured node that is neither a founder nor a witness as
 * needing a fence. See Documentation/internals/protocol.rst.
 */
#include "bootstrap.h"
#include "emit.h"
#include "join.h"
#include "liveness.h"

#define REPORT_INTERVAL_MS 1000	/* how often to report why no cluster has formed */

static int bootstrap_ballot_cmp(const struct cman_form_ballot *a, const struct cman_form_ballot *b)
{
	if (a->ballot != b->ballot)
		return a->ballot < b->ballot ? -1 : 1;
	if (a->incarnation != b->incarnation)
		return a->incarnation < b->incarnation ? -1 : 1;
	return 0;
}

static bool bootstrap_try_promise(struct cman_sm *sm, const struct cman_form_ballot *ballot)
{
	if (bootstrap_ballot_cmp(ballot, &sm->bootstrap.promised) < 0)
		return false;
	sm->bootstrap.promised = *ballot;
	if (ballot->incarnation != sm->incarnation)
		sm->bootstrap.phase = CMAN_IDLE;
	return true;
}

static bool bootstrap_try_accept(struct cman_sm *sm, const struct cman_form_ballot *ballot,
				 const u8 *value, u32 len)
{
	if (!bootstrap_try_promise(sm, ballot))
		return false;
	sm->bootstrap.accepted = *ballot;
	sm->bootstrap.len = len;
	memcpy(sm->bootstrap.value, value, len);
	return true;
}

/*
 * Return true if node @index is looking for a cluster and could form one with this node.
 *
 * The local node always qualifies. A peer qualifies if it is alive, has matching options and
 * receives our heartbeats. Without the last condition, the other nodes might wait in vain for that
 * peer to propose a view.
 */
static bool node_is_discovering(const struct cman_sm *sm, u32 index)
{
	const struct cman_track *other = &sm->detect.peers[index].other;

	if (index == sm->self)
		return true;
	return other->last_rx_ms && other->role == CMAN_ROLE_DISCOVERING &&
	       !other->mismatch && !(other->unreachable & cman_self_bit(sm)) &&
	       sm->now - other->last_rx_ms < cman_failure_timeout_ms(sm);
}

/*
 * Return the nodes that are looking for a cluster and could be members of the first view. A node is
 * excluded while any peer receives heartbeats from two incarnations of that node (safety.rst, S5).
 */
static cman_set first_view_candidates(const struct cman_sm *sm)
{
	cman_set found = 0;
	u32 i;

	cman_for_each(i, sm->eligible) {
		if (node_is_discovering(sm, i) && cman_prev_incarnation_is_silent(sm, i))
			found |= cman_bit(i);
	}
	return found;
}

/* Return the nodes in @nodes that at least one peer in @nodes cannot reach. */
static cman_set nodes_unreachable_by_peers(const struct cman_sm *sm, cman_set nodes)
{
	cman_set found = 0;
	u32 i;

	cman_for_each(i, nodes & ~cman_self_bit(sm))
		found |= sm->detect.peers[i].other.unreachable & nodes;
	return found;
}

/* True if the initial nodelist has only this node, which might be a configuration error. */
static bool initial_nodelist_is_single_node(const struct cman_sm *sm)
{
	return sm->all == cman_self_bit(sm) && !sm->config.nodes.version;
}

/* Return the nodes outside @set that may become members, and that would have to be fenced. */
static cman_set eligible_nodes_to_wait_for(const struct cman_sm *sm, cman_set set)
{
	return sm->eligible & ~set & ~sm->bootstrap.powered_off & ~sm->excused;
}

/*
 * Return true if @set may form the cluster without waiting for more nodes:
 * - every eligible node is in @set, is powered off or is a witness;
 * - the nodes in @set can all reach each other, and have enough votes;
 * - the nodelist is not an initial nodelist that lists only this node.
 * If the cluster formed while two nodes could not reach each other, one of them would be fenced.
 */
static bool may_form_without_waiting(const struct cman_sm *sm, cman_set set)
{
	return !eligible_nodes_to_wait_for(sm, set) && !initial_nodelist_is_single_node(sm) &&
	       !nodes_unreachable_by_peers(sm, set) && cman_has_enough_votes(sm, set);
}

/*
 * True if this node and a live peer have joint nodelists that share their initial nodelist and
 * version number, but differ in content. Two interrupted nodelist changes can cause this conflict.
 */
static bool has_joint_nodelist_conflict(const struct cman_sm *sm)
{
	u32 i;

	cman_for_each(i, cman_is_joint_config(&sm->config.nodes) ? cman_monitored_nodes(sm) : 0) {
		const struct cman_track *other = &sm->detect.peers[i].other;

		if (cman_rx_is_recent(sm, other->last_rx_ms) &&
		    cman_has_same_initial_nodelist(sm, other) &&
		    other->version == sm->config.nodes.version &&
		    other->nodelist_digest != sm->options.nodelist_digest)
			return true;
	}
	return false;
}

/*
 * Return true if all nodes must be present to form a cluster. That is the case with wait_for_all or
 * two_node, and also after quorum was forced: the nodes that were missing at that time (outdated
 * nodes) might still have a majority under their old nodelist. If those nodes and the rest each
 * formed a cluster, the two clusters would keep fencing each other (safety.rst, T5).
 */
static bool must_wait_for_all_nodes(const struct cman_sm *sm)
{
	return sm->config.wait_for_all || sm->config.two_node ||
	       cman_nodes_with_outdated_nodelist(&sm->config.nodes);
}

static enum cman_form_wait bootstrap_wait_reason(const struct cman_sm *sm, cman_set set)
{
	if (!(set & cman_self_bit(sm)))
		return CMAN_FORM_DUPLICATE;
	if (initial_nodelist_is_single_node(sm))
		return CMAN_FORM_SINGLE_NODE;
	if (!cman_is_majority(sm, set) && has_joint_nodelist_conflict(sm))
		return CMAN_FORM_TIE;
	if (!eligible_nodes_to_wait_for(sm, set) && nodes_unreachable_by_peers(sm, set))
		return CMAN_FORM_PARTITIONED;
	if (must_wait_for_all_nodes(sm) && eligible_nodes_to_wait_for(sm, set))
		return CMAN_FORM_ALL;
	return cman_is_majority(sm, set) ? CMAN_FORM_LATE : CMAN_FORM_VOTES;
}

static u64 join_wait_deadline(const struct cman_sm *sm)
{
	return sm->bootstrap.majority_ms + sm->config.join_wait_ms;
}

/* True if waiting to form a cluster for @reason ends after join_wait; other waits have no limit. */
static bool wait_reason_has_timeout(const struct cman_sm *sm, enum cman_form_wait reason)
{
	return reason == CMAN_FORM_LATE || reason == CMAN_FORM_SINGLE_NODE ||
	       (reason == CMAN_FORM_PARTITIONED && !must_wait_for_all_nodes(sm));
}

/*
 * Decide whether the nodes in @set may form a cluster now.
 *
 * Return true if may_form_without_waiting() holds, or if a majority has waited join_wait for the
 * absent nodes. The wait keeps nodes that boot late from being fenced. It has no time limit if
 * must_wait_for_all_nodes() applies.
 *
 * In any case, no cluster may form if this node is not eligible for membership, or while a node
 * that is not in our nodelist sends heartbeats. The first view cannot list such a node, so the node
 * would never be fenced (safety.rst, P9).
 */
static bool bootstrap_may_form_cluster(const struct cman_sm *sm, cman_set set)
{
	if (cman_find_any_unknown_node(sm) || !(sm->eligible & cman_self_bit(sm)))
		return false;
	return may_form_without_waiting(sm, set) ||
	       (wait_reason_has_timeout(sm, bootstrap_wait_reason(sm, set)) &&
		sm->bootstrap.majority_ms && sm->now >= join_wait_deadline(sm));
}

static void bootstrap_send_request(struct cman_sm *sm, cman_set dst, u8 type)
{
	struct cman_msg msg;

	cman_msg_init(sm, &msg, type);
	msg.ballot = sm->bootstrap.ballot;
	msg.ballot_incarnation = sm->incarnation;
	if (type == CMAN_MSG_FORM_ACCEPT) {
		msg.value = sm->bootstrap.proposal;
		msg.value_len = sm->bootstrap.proposal_len;
	}
	cman_send(sm, dst, &msg);
}

/*
 * Check that the sender can be a member of the first view: the options in the sender's HELLO match
 * ours, and no other incarnation of the sender is alive.
 */
static enum cman_drop bootstrap_check_sender(const struct cman_sm *sm, const struct cman_from *from)
{
	const struct cman_track *other = &sm->detect.peers[from->index].other;

	if (other->incarnation != from->incarnation ||
	    !cman_prev_incarnation_is_silent(sm, from->index) ||
	    ((cman_bit(from->index) | cman_self_bit(sm)) & ~sm->eligible))
		return CMAN_DROP_STATE;
	return other->mismatch ? CMAN_DROP_OPTIONS : CMAN_DROP_NONE;
}

static struct cman_form_ballot own_ballot(const struct cman_sm *sm)
{
	return (struct cman_form_ballot){
		.ballot = sm->bootstrap.ballot,
		.incarnation = sm->incarnation,
	};
}

static void bootstrap_start_prepare_phase(struct cman_sm *sm)
{
	struct cman_bootstrap *form = &sm->bootstrap;
	struct cman_form_ballot ballot;

	form->ballot_nr++;
	form->ballot = (u64)form->ballot_nr << 32 | sm->config.nodeid;
	ballot = own_ballot(sm);
	if (!bootstrap_try_promise(sm, &ballot))
		return;
	cman_log(sm, CMAN_LOG_FORM_PROPOSE, sm->self,
		 cman_set_to_u64(first_view_candidates(sm)), form->ballot);
	form->phase = CMAN_PREPARING;
	form->started_ms = sm->now;
	form->answered = cman_self_bit(sm);
	form->join_info[sm->self] = sm->join_info;
	form->incarnation[sm->self] = sm->incarnation;
	form->best = form->accepted;
	form->proposal_len = form->len;
	memcpy(form->proposal, form->value, form->len);
	bootstrap_send_request(sm, sm->all, CMAN_MSG_FORM_PREPARE);
}

static void first_view_add_member(struct cman_sm *sm, u32 index)
{
	const struct vcs_join_info *join_info = &sm->bootstrap.join_info[index];
	struct cman_entry *entry = &sm->next.members[sm->next.nr_members++];

	memset(entry, 0, sizeof(*entry));
	entry->nodeid = cman_nodeid(sm, index);
	entry->incarnation = sm->bootstrap.incarnation[index];
	entry->joined_generation = 1;
	entry->load_id = join_info->load_id;
	memcpy(entry->machine_id, join_info->machine_id, VCS_MACHINE_ID_LEN);
}

/*
 * Build the first view from the nodes that promised our ballot. Every other configured node is
 * listed as departed, to be fenced, unless it is a witness (safety.rst, P8).
 */
static void bootstrap_build_view(struct cman_sm *sm)
{
	struct vcs_departed *departed;
	u32 i;

	sm->next.uuid = sm->new_uuid;
	/* Randomize the UUID, so that no two proposals have the same UUID. */
	for (i = 0; i < 8; i++)
		sm->next.uuid.id[i] ^= (u8)(sm->random >> (8 * i));
	sm->next.generation = 1;
	sm->next.nodes = sm->config.nodes;
	sm->next.fenced = 0;
	sm->next.nr_members = 0;
	sm->next.nr_departed = 0;
	sm->next.nr_former = 0;
	cman_for_each_by_nodeid(i, &sm->config.nodes, sm->all) {
		if (sm->bootstrap.answered & cman_bit(i)) {
			first_view_add_member(sm, i);
			continue;
		}
		if (sm->excused & cman_bit(i))
			continue;
		departed = &sm->next.departed[sm->next.nr_departed++];
		departed->nodeid = cman_nodeid(sm, i);
		departed->incarnation = 0;
		departed->reason = sm->bootstrap.powered_off & cman_bit(i) ? VCS_LEAVE_POWERED_OFF :
							       VCS_LEAVE_ABSENT;
	}
	sm->bootstrap.proposal_len = (u32)cman_view_encode(&sm->next, sm->bootstrap.proposal,
							   CMAN_VALUE_MAX);
}

/* True if this incarnation is a member of the proposed first view in sm->next. */
static bool self_is_in_first_view(const struct cman_sm *sm)
{
	u32 i;

	for (i = 0; i < sm->next.nr_members; i++)
		if (sm->next.members[i].incarnation == sm->incarnation)
			return true;
	return false;
}

/* Return the members of the view in sm->next whose listed incarnation has promised our ballot. */
static cman_set first_view_members_that_promised(const struct cman_sm *sm)
{
	cman_set present = 0;
	u32 i;

	for (i = 0; i < sm->next.nr_members; i++) {
		const struct cman_entry *entry = &sm->next.members[i];
		u32 index = cman_node_index(&sm->config.nodes, entry->nodeid);

		if ((sm->bootstrap.answered & cman_bit(index)) &&
		    sm->bootstrap.incarnation[index] == entry->incarnation)
			present |= cman_bit(index);
	}
	return present;
}

/*
 * Return true if a first view that was accepted under an earlier ballot can still be decided. That
 * is the case if the view is valid and has our nodelist, and those of the view's members that
 * promised our ballot form a majority. The view is decoded into sm->next.
 */
static bool bootstrap_can_repropose(struct cman_sm *sm)
{
	if (!sm->bootstrap.best.ballot ||
	    cman_value_decode_and_validate(sm, 0, sm->bootstrap.proposal,
					   sm->bootstrap.proposal_len) ||
	    !cman_next_view_has_our_nodelist(sm))
		return false;
	return cman_is_majority(sm, first_view_members_that_promised(sm));
}

static void bootstrap_propose(struct cman_sm *sm)
{
	struct cman_bootstrap *form = &sm->bootstrap;
	struct cman_form_ballot ballot = own_ballot(sm);

	if (bootstrap_can_repropose(sm))
		cman_log(sm, CMAN_LOG_FORM_RECOVERED, sm->self, 0, form->best.ballot);
	else
		bootstrap_build_view(sm);
	form->peer_is_off = form->powered_off;
	form->answered = 0;
	if (self_is_in_first_view(sm)) {
		if (!bootstrap_try_accept(sm, &ballot, form->proposal, form->proposal_len))
			return;
		form->answered = cman_self_bit(sm);
	}
	form->phase = CMAN_LEADING;
	form->started_ms = sm->now;
	bootstrap_send_request(sm, sm->all, CMAN_MSG_FORM_ACCEPT);
}

static void bootstrap_broadcast_decide(struct cman_sm *sm, struct cman_msg *msg)
{
	cman_msg_init(sm, msg, CMAN_MSG_DECIDE);
	msg->slot = 1;
	msg->value = sm->bootstrap.proposal;
	msg->value_len = sm->bootstrap.proposal_len;
	cman_send(sm, sm->all, msg);
	sm->bootstrap.phase = CMAN_IDLE;
	sm->bootstrap.not_before_ms = sm->now + cman_failure_timeout_ms(sm);
}

/* Abandon the ballot and retry later. To avoid livelock, nodes with a lower index retry sooner. */
static void bootstrap_back_off(struct cman_sm *sm)
{
	u32 rank = cman_set_weight(first_view_candidates(sm) & cman_indexes_below(sm->self));

	sm->bootstrap.phase = CMAN_IDLE;
	sm->bootstrap.not_before_ms = sm->now + (1 + (u32)(sm->random & 7)) *
				      (1 + rank) * sm->config.heartbeat_ms;
}

bool cman_bootstrap_advance(struct cman_sm *sm, struct cman_msg *decision)
{
	struct cman_bootstrap *form = &sm->bootstrap;
	cman_set missing = first_view_candidates(sm) & ~form->answered;
	u64 age = sm->now - form->started_ms;

	if (form->phase == CMAN_PREPARING && bootstrap_may_form_cluster(sm, form->answered) &&
	    (!missing || age > 3 * sm->config.heartbeat_ms))
		bootstrap_propose(sm);
	if (form->phase != CMAN_LEADING)
		return false;
	/* With two_node, one vote is enough to decide the view if the peer is powered off. */
	if (!(form->peer_is_off ? cman_has_enough_votes(sm, form->answered) :
				  cman_is_majority(sm, form->answered)))
		return false;
	bootstrap_broadcast_decide(sm, decision);
	return true;
}

void cman_bootstrap_abort(struct cman_sm *sm)
{
	sm->bootstrap.phase = CMAN_IDLE;
}

/* Return the nodes that lack a working link to or from this node. */
static cman_set nodes_without_link_to_self(const struct cman_sm *sm)
{
	cman_set live = cman_live_nodes(sm), found = sm->all & ~live;
	u32 i;

	cman_for_each(i, live & ~cman_self_bit(sm))
		if (sm->detect.peers[i].other.unreachable & cman_self_bit(sm))
			found |= cman_bit(i);
	return found;
}

/* Return the peers that are members of a cluster that uses an older version of our nodelist. */
static cman_set members_with_older_nodelist(const struct cman_sm *sm)
{
	cman_set found = 0;
	u32 i;

	cman_for_each(i, cman_monitored_nodes(sm)) {
		const struct cman_track *other = &sm->detect.peers[i].other;

		if (cman_rx_is_recent(sm, other->last_rx_ms) && other->role == CMAN_ROLE_MEMBER &&
		    cman_has_same_initial_nodelist(sm, other) &&
		    other->version < sm->config.nodes.version)
			found |= cman_bit(i);
	}
	return found;
}

static struct cman_wait_status bootstrap_wait_status(const struct cman_sm *sm, cman_set found)
{
	struct cman_wait_status wait = { .unknown_nodeid = cman_find_any_unknown_node(sm) };
	cman_set older = members_with_older_nodelist(sm);
	cman_set down = sm->eligible & ~cman_live_nodes(sm);

	if (cman_self_is_removed(sm) || cman_has_removal_notice(sm))
		return (struct cman_wait_status){ .reason = CMAN_FORM_REMOVED };
	if (older && cman_nodes_with_outdated_nodelist(&sm->config.nodes) &&
	    (sm->join.no_reply || cman_nodes_blocking_join(sm)))
		return (struct cman_wait_status){ .reason = CMAN_FORM_SECOND_CLUSTER,
						  .missing = older };
	if (older && down && sm->join.no_reply && cman_is_joint_config(&sm->config.nodes))
		return (struct cman_wait_status){ .reason = CMAN_FORM_UNFINISHED, .missing = down };
	if (cman_join_sees_running_cluster(sm) && cman_nodes_blocking_join(sm))
		return (struct cman_wait_status){ .reason = CMAN_FORM_OUTDATED,
						  .missing = cman_nodes_blocking_join(sm) };
	wait.reason = wait.unknown_nodeid ? CMAN_FORM_UNKNOWN_NODE :
		      sm->join.no_reply ? CMAN_FORM_NO_REPLY : bootstrap_wait_reason(sm, found);
	if (wait.reason == CMAN_FORM_NO_REPLY)
		wait.missing = nodes_without_link_to_self(sm);
	else if (wait.reason == CMAN_FORM_PARTITIONED)
		wait.missing = nodes_unreachable_by_peers(sm, found);
	else if (wait.reason == CMAN_FORM_ALL)
		wait.missing = eligible_nodes_to_wait_for(sm, found);
	else if (wait.reason == CMAN_FORM_LATE)
		wait.missing = sm->all & ~found & ~sm->excused;
	else if (!wait.unknown_nodeid)
		wait.missing = sm->all & ~found;
	if (wait_reason_has_timeout(sm, wait.reason) && join_wait_deadline(sm) > sm->now)
		wait.left_ms = (u32)(join_wait_deadline(sm) - sm->now);
	return wait;
}

/* Report why no cluster has formed yet. Repeat the report periodically and on every change. */
static void bootstrap_report_wait_reason(struct cman_sm *sm, cman_set found)
{
	struct cman_wait_status wait = bootstrap_wait_status(sm, found),
				*reported = &sm->bootstrap.reported;
	bool changed = reported->reason != wait.reason || reported->missing != wait.missing ||
		       reported->unknown_nodeid != wait.unknown_nodeid;
	struct cman_action *action;

	if (bootstrap_may_form_cluster(sm, found) ||
	    (!changed && sm->now - sm->bootstrap.reported_ms < REPORT_INTERVAL_MS))
		return;
	*reported = wait;
	sm->bootstrap.reported_ms = sm->now;
	if (changed)
		cman_log(sm, CMAN_LOG_FORM_WAITING, sm->self,
			 wait.unknown_nodeid ?: cman_set_to_u64(wait.missing), wait.reason);
	action = cman_emit_action(sm, CMAN_ACT_WAITING);
	if (action)
		action->wait = wait;
}

static void track_condition_onset(u64 *since_ms, bool cond, u64 now)
{
	if (!cond)
		*since_ms = 0;
	else if (!*since_ms)
		*since_ms = now;
}

/*
 * Return how long to look for an existing cluster before forming a new one. @found is the set of
 * nodes that are also looking. If @found contains all configured nodes, no cluster can exist, and
 * the wait is shortened to one failure detection time. That much time is still needed to detect
 * duplicate node IDs (safety.rst, S5).
 */
static u64 discovery_time_ms(const struct cman_sm *sm, cman_set found)
{
	return found == sm->all ? cman_failure_timeout_ms(sm) :
				  cman_formation_wait_ms(sm);
}

/*
 * Return true if this node may propose a first view now. The node with the lowest index in @found
 * proposes immediately. Every other node is a fallback: it first waits one failure detection time
 * for each node that has a lower index.
 */
static bool bootstrap_may_propose(const struct cman_sm *sm, cman_set found)
{
	u64 since = may_form_without_waiting(sm, found) ? sm->bootstrap.all_ms :
							  join_wait_deadline(sm);
	u32 rank = 0;
	u32 i;

	/*
	 * Propose without waiting for lower-indexed nodes: only this node has the administrator's
	 * confirmation that the missing nodes are powered off.
	 */
	if (sm->bootstrap.powered_off)
		return true;
	cman_for_each(i, found & cman_indexes_below(sm->self))
		if (sm->now - sm->detect.peers[i].other.since_ms >=
		    discovery_time_ms(sm, found))
			rank++;
	return sm->now - since >= rank * cman_failure_timeout_ms(sm);
}

int cman_bootstrap_confirm_powered_off(struct cman_sm *sm, u32 nodeid)
{
	u32 index = cman_node_index(&sm->config.nodes, nodeid);

	if (index == CMAN_NO_INDEX)
		return -ENOENT;
	if (index == sm->self)
		return -EINVAL;
	if (cman_live_nodes(sm) & cman_bit(index))
		return -EADDRINUSE;
	if (sm->role != CMAN_ROLE_MEMBER)
		sm->bootstrap.powered_off |= cman_bit(index);
	return 0;
}

void cman_bootstrap_reset(struct cman_sm *sm, cman_set off)
{
	sm->bootstrap.phase = CMAN_IDLE;
	sm->bootstrap.accepted = (struct cman_form_ballot){ 0 };
	sm->bootstrap.len = 0;
	sm->bootstrap.powered_off = off;
	sm->bootstrap.majority_ms = 0;
	sm->bootstrap.all_ms = 0;
}

void cman_bootstrap_cancel_confirmations(struct cman_sm *sm, const struct cman_from *from)
{
	cman_set cancelled = cman_bit(from->index);

	/*
	 * After a forced quorum, a peer that has just booted may have been fenced by a second
	 * cluster, which the nodes that were confirmed as powered off have formed in the meantime.
	 * That cluster would not fence the peer again (safety.rst, T5).
	 */
	if (cman_nodes_with_outdated_nodelist(&sm->config.nodes) &&
	    sm->detect.peers[from->index].other.incarnation != from->incarnation)
		cancelled |= sm->eligible;
	cancelled &= sm->bootstrap.powered_off;
	sm->bootstrap.powered_off &= ~cancelled;
	/* A member has no further use for the confirmations. */
	if (cancelled && sm->role != CMAN_ROLE_MEMBER)
		cman_log(sm, CMAN_LOG_CONFIRMATION_CANCELLED, from->index,
			 cman_set_to_u64(cancelled), 0);
}

void cman_bootstrap_extend_timeouts(struct cman_sm *sm, u32 late_ms)
{
	sm->bootstrap.majority_ms = cman_shift_timestamp(sm, sm->bootstrap.majority_ms, late_ms);
	sm->bootstrap.all_ms = cman_shift_timestamp(sm, sm->bootstrap.all_ms, late_ms);
}

void cman_bootstrap_tick(struct cman_sm *sm)
{
	struct cman_bootstrap *form = &sm->bootstrap;
	cman_set found;
	bool enough;

	if (sm->role != CMAN_ROLE_DISCOVERING)
		return;
	found = first_view_candidates(sm);
	/*
	 * A cluster must not form while a node with a different nodelist is present, so do not
	 * start the join_wait timer until that node is gone.
	 */
	enough = cman_is_majority(sm, found) && !cman_find_any_unknown_node(sm);
	track_condition_onset(&form->majority_ms, enough, sm->now);
	track_condition_onset(&form->all_ms, may_form_without_waiting(sm, found), sm->now);
	if (form->phase != CMAN_IDLE) {
		if (sm->now - form->started_ms > cman_failure_timeout_ms(sm))
			bootstrap_back_off(sm);
		else if (form->phase == CMAN_PREPARING)
			bootstrap_send_request(sm, sm->all & ~form->answered,
					       CMAN_MSG_FORM_PREPARE);
		else
			bootstrap_send_request(sm, sm->all & ~form->answered,
					       CMAN_MSG_FORM_ACCEPT);
		return;
	}
	if (sm->now < form->not_before_ms ||
	    sm->now - sm->join.discovery_start_ms < discovery_time_ms(sm, found))
		return;
	if (bootstrap_may_form_cluster(sm, found) && bootstrap_may_propose(sm, found))
		bootstrap_start_prepare_phase(sm);
	else
		bootstrap_report_wait_reason(sm, found);
}

static void bootstrap_send_reply(struct cman_sm *sm, const struct cman_from *from, u8 type,
				 const struct cman_form_ballot *ballot)
{
	struct cman_msg msg;

	cman_msg_init(sm, &msg, type);
	msg.ballot = ballot->ballot;
	msg.ballot_incarnation = ballot->incarnation;
	if (type == CMAN_MSG_FORM_PROMISE) {
		msg.accepted = sm->bootstrap.accepted.ballot;
		msg.accepted_incarnation = sm->bootstrap.accepted.incarnation;
		msg.join_info = sm->join_info;
		msg.value = sm->bootstrap.value;
		msg.value_len = sm->bootstrap.len;
	}
	cman_send(sm, cman_bit(from->index), &msg);
}

static enum cman_drop bootstrap_recv_request(struct cman_sm *sm, const struct cman_from *from,
					     const struct cman_msg *msg,
					     const struct cman_form_ballot *ballot)
{
	bool is_prepare = msg->type == CMAN_MSG_FORM_PREPARE;
	enum cman_drop drop;
	bool ok;

	if (msg->ballot_incarnation != from->incarnation ||
	    (u32)msg->ballot != cman_nodeid(sm, from->index))
		return CMAN_DROP_RANGE;
	drop = bootstrap_check_sender(sm, from);
	if (drop)
		return drop;
	if (cman_find_any_unknown_node(sm))
		return CMAN_DROP_STATE;
	sm->bootstrap.ballot_nr = max_t(u32, sm->bootstrap.ballot_nr, msg->ballot >> 32);
	if (is_prepare) {
		ok = bootstrap_try_promise(sm, ballot);
	} else {
		drop = cman_value_decode_and_validate(sm, 0, msg->value, msg->value_len);
		if (drop || msg->value[0] != CMAN_VALUE_VIEW)
			return drop ? drop : CMAN_DROP_RANGE;
		if (!self_is_in_first_view(sm) || !cman_next_view_has_our_nodelist(sm))
			return CMAN_DROP_STATE;
		ok = bootstrap_try_accept(sm, ballot, msg->value, (u32)msg->value_len);
	}
	if (!ok)
		bootstrap_send_reply(sm, from, CMAN_MSG_FORM_NACK, &sm->bootstrap.promised);
	else
		bootstrap_send_reply(sm, from, is_prepare ? CMAN_MSG_FORM_PROMISE :
				     CMAN_MSG_FORM_ACCEPTED, ballot);
	return ok ? CMAN_DROP_NONE : CMAN_DROP_STALE;
}

static enum cman_drop bootstrap_recv_promise(struct cman_sm *sm,
					     const struct cman_from *from,
					     const struct cman_msg *msg)
{
	struct cman_bootstrap *form = &sm->bootstrap;
	struct cman_form_ballot accepted = {
		.ballot = msg->accepted,
		.incarnation = msg->accepted_incarnation,
	};
	enum cman_drop drop = bootstrap_check_sender(sm, from);

	if (drop)
		return drop;
	if (form->phase != CMAN_PREPARING)
		return CMAN_DROP_STALE;
	if (msg->accepted && bootstrap_ballot_cmp(&accepted, &form->best) > 0) {
		drop = cman_value_decode_and_validate(sm, 0, msg->value, msg->value_len);
		if (drop || msg->value[0] != CMAN_VALUE_VIEW)
			return drop ? drop : CMAN_DROP_RANGE;
		form->best = accepted;
		form->proposal_len = (u32)msg->value_len;
		memcpy(form->proposal, msg->value, msg->value_len);
	}
	form->answered |= cman_bit(from->index);
	form->join_info[from->index] = msg->join_info;
	form->incarnation[from->index] = from->incarnation;
	return CMAN_DROP_NONE;
}

static enum cman_drop bootstrap_recv_reply(struct cman_sm *sm,
					   const struct cman_from *from,
					   const struct cman_msg *msg,
					   const struct cman_form_ballot *ballot)
{
	struct cman_bootstrap *form = &sm->bootstrap;
	struct cman_form_ballot own = own_ballot(sm);

	if (msg->type == CMAN_MSG_FORM_NACK) {
		form->ballot_nr = max_t(u32, form->ballot_nr, msg->ballot >> 32);
		/* A NACK whose ballot is not higher than ours is stale, so ignore it. */
		if (form->phase != CMAN_IDLE && bootstrap_ballot_cmp(ballot, &own) > 0)
			bootstrap_back_off(sm);
		return CMAN_DROP_NONE;
	}
	if (msg->ballot != form->ballot || msg->ballot_incarnation != sm->incarnation)
		return CMAN_DROP_STALE;
	if (msg->type == CMAN_MSG_FORM_PROMISE)
		return bootstrap_recv_promise(sm, from, msg);
	if (form->phase != CMAN_LEADING)
		return CMAN_DROP_STALE;
	form->answered |= cman_bit(from->index);
	return CMAN_DROP_NONE;
}

enum cman_drop cman_bootstrap_recv(struct cman_sm *sm,
				   const struct cman_from *from,
				   const struct cman_msg *msg)
{
	struct cman_form_ballot ballot = {
		.ballot = msg->ballot,
		.incarnation = msg->ballot_incarnation,
	};

	if (sm->role != CMAN_ROLE_DISCOVERING)
		return CMAN_DROP_STATE;
	if (msg->type == CMAN_MSG_FORM_PREPARE || msg->type == CMAN_MSG_FORM_ACCEPT)
		return bootstrap_recv_request(sm, from, msg, &ballot);
	return bootstrap_recv_reply(sm, from, msg, &ballot);
}
