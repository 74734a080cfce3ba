// SPDX-License-Identifier: GPL-2.0-only
/*
 * Admission of joining nodes, on the coordinator. The coordinator challenges each node that sends a
 * JOIN, determines whether that node's previous incarnations still need fencing, and queries the
 * core for permission to admit the node. view.c then adds the admitted nodes to the next view.
 */
#include "admit.h"
#include "emit.h"
#include "liveness.h"

cman_set cman_joiners_answered_any_challenge(const struct cman_sm *sm)
{
	cman_set answered = 0;
	u32 i;

	cman_for_each(i, sm->all) {
		const struct cman_joiner *joiner = &sm->admit.joiners[i];

		if (joiner->answered && joiner->incarnation &&
		    sm->now - joiner->last_rx_ms < cman_failure_timeout_ms(sm))
			answered |= cman_bit(i);
	}
	return answered;
}

cman_set cman_joiners_answered_last_challenge(const struct cman_sm *sm)
{
	cman_set present = 0;
	u32 i;

	cman_for_each(i, cman_joiners_answered_any_challenge(sm))
		if (sm->admit.joiners[i].fresh)
			present |= cman_bit(i);
	return present;
}

cman_set cman_joiners_last_answered_this_node(const struct cman_sm *sm)
{
	cman_set bound = 0;
	u32 i;

	cman_for_each(i, cman_joiners_answered_any_challenge(sm))
		if (sm->admit.joiners[i].bound)
			bound |= cman_bit(i);
	return bound;
}

cman_set cman_joiners_awaiting_fence(const struct cman_sm *sm)
{
	cman_set blocked = 0;
	u32 i;

	cman_for_each(i, cman_joiners_answered_any_challenge(sm))
		if (sm->admit.joiners[i].blocked)
			blocked |= cman_bit(i);
	return blocked;
}

/*
 * The core's permission to admit a joiner expires with the next Paxos decision (safety.rst, P6),
 * because that decision may be an agreed message that starts fencing the joiner. A permission that
 * relies on a pre-quorum fence also expires when that fence is discarded.
 */
bool cman_joiner_is_admitted(const struct cman_sm *sm, u32 index)
{
	const struct cman_joiner *joiner = &sm->admit.joiners[index];

	return joiner->admitted && !joiner->admit_cookie &&
	       joiner->query_quorate_seq == sm->quorate.seq &&
	       joiner->query_slot == sm->paxos.slot &&
	       (!joiner->prev_fenced || cman_prev_incarnation_is_fenced(sm, index));
}

/*
 * Return true if a reachable member has the joiner's machine ID but runs on a different kernel
 * instance. This happens with cloned disk images.
 */
static bool machine_id_is_shared(const struct cman_sm *sm, u32 index)
{
	const struct vcs_join_info *join_info = &sm->admit.joiners[index].join_info;
	cman_set set = sm->members & ~sm->detect.unreachable & ~cman_bit(index);
	u32 i;

	cman_for_each(i, set) {
		const struct cman_entry *entry = &sm->state.members[sm->entry_of[i]];

		/* One kernel may host several nodes, so skip members with the same load_id. */
		if (entry->load_id != join_info->load_id &&
		    !memcmp(entry->machine_id, join_info->machine_id,
			    VCS_MACHINE_ID_LEN))
			return true;
	}
	return false;
}

/*
 * Return true if @join_info lists @incarnation as a previous incarnation. This check detects a VM
 * cloned from a memory snapshot: the clone has the same load_id as the original, but does not know
 * the incarnations that started after the snapshot (safety.rst, S5).
 */
static bool join_info_has_prev_incarnation(const struct vcs_join_info *join_info, u64 incarnation)
{
	u32 i;

	for (i = 0; i < VCS_PREV_INCARNATIONS_MAX; i++)
		if (join_info->prev_incarnations[i] == incarnation)
			return true;
	return false;
}

/*
 * Return true if both joiner @index and its previous @incarnation have announced that they are
 * witnesses. A witness has no I/O that could outlast a reboot (safety.rst, S5).
 */
static bool joiner_was_and_is_witness(const struct cman_sm *sm, u32 index, u64 incarnation)
{
	const struct cman_peer *peer = &sm->detect.peers[index];

	return peer->member.incarnation == incarnation && peer->member.witness &&
	       peer->other.incarnation == sm->admit.joiners[index].incarnation &&
	       peer->other.witness;
}

/*
 * Return true if @incarnation, a previous incarnation of joiner @index, can no longer do I/O. Both
 * load IDs must be known, and one of these cases must apply:
 * - The joiner runs on the same kernel instance as @incarnation and lists @incarnation as a
 *   previous one, and no stateful listener, such as a mounted filesystem, remains on that host.
 * - reboot_fences is set or the node is a witness, and the host has rebooted: the joiner has a new
 *   load ID but the same machine ID, which is known and is not shared with another member.
 */
static bool join_info_proves_io_stopped(const struct cman_sm *sm, u32 index, u64 incarnation,
					u64 load_id, const u8 *machine_id)
{
	const struct vcs_join_info *info = &sm->admit.joiners[index].join_info;
	static const u8 unknown[VCS_MACHINE_ID_LEN];

	if (!info->load_id || !load_id)
		return false;
	if (info->load_id == load_id)
		return info->drained && join_info_has_prev_incarnation(info, incarnation);
	return (sm->config.reboot_fences || joiner_was_and_is_witness(sm, index, incarnation)) &&
	       !memcmp(info->machine_id, machine_id, VCS_MACHINE_ID_LEN) &&
	       memcmp(machine_id, unknown, VCS_MACHINE_ID_LEN) &&
	       !machine_id_is_shared(sm, index);
}

const struct cman_former_member *cman_find_former_member(const struct cman_sm *sm, u32 nodeid)
{
	u32 i;

	for (i = 0; i < sm->state.nr_former; i++)
		if (sm->state.former[i].nodeid == nodeid)
			return &sm->state.former[i];
	return NULL;
}

/*
 * Return true if the JOIN shows that the joiner's previous incarnations can no longer do I/O. For a
 * joiner that was never a member, it is enough that no stateful listener, such as a mounted
 * filesystem, remains on the joiner's host.
 */
bool cman_prev_incarnation_cannot_do_io(const struct cman_sm *sm, u32 index)
{
	const struct cman_former_member *former;
	const struct cman_entry *entry;

	if (sm->members & cman_bit(index)) {
		entry = &sm->state.members[sm->entry_of[index]];
		return join_info_proves_io_stopped(sm, index, entry->incarnation, entry->load_id,
						   entry->machine_id);
	}
	former = cman_find_former_member(sm, cman_nodeid(sm, index));
	if (!former)
		return sm->admit.joiners[index].join_info.drained;
	return !former->clean &&
	       join_info_proves_io_stopped(sm, index, former->incarnation, former->load_id,
					   former->machine_id);
}

bool cman_prev_incarnation_is_fenced(const struct cman_sm *sm, u32 index)
{
	if (sm->recover.fenced & cman_bit(index))
		return true;
	return cman_prev_incarnation_cannot_do_io(sm, index) &&
	       cman_prev_incarnation_is_silent(sm, index);
}

/* The backoff in admit_delay_next_challenge() is at most 2^BACKOFF_SHIFT_MAX failure timeouts. */
#define BACKOFF_SHIFT_MAX	6

static void request_join_permission(struct cman_sm *sm, u32 index);

/*
 * Return true if this node may send challenges to joiners.
 *
 * This node must be an active member and the coordinator. It must also be the Paxos leader, so that
 * only one node challenges a joiner. As an exception, a coordinator that is still collecting
 * promises may send challenges if it cannot reach a majority without the joiners' votes.
 */
static bool may_challenge_joiners(const struct cman_sm *sm)
{
	cman_set excluded = sm->detect.unreachable | cman_fenced_or_restarted_members(sm);

	if (sm->role != CMAN_ROLE_MEMBER || sm->leave.lingering ||
	    cman_coordinator(sm) != sm->self)
		return false;
	return sm->paxos.leader.phase == CMAN_LEADING ||
	       (sm->paxos.leader.phase == CMAN_PREPARING &&
		!cman_is_majority(sm, sm->members & ~excluded));
}

void cman_admit_view_changed(struct cman_sm *sm)
{
	u32 i;

	cman_for_each(i, sm->all) {
		struct cman_joiner *joiner = &sm->admit.joiners[i];

		if (cman_is_member(sm, i, joiner->incarnation))
			memset(joiner, 0, sizeof(*joiner));
		joiner->admitted = false;
		joiner->blocked = false;
		joiner->admit_cookie = 0;
		joiner->next_query_ms = sm->now;
	}
}

void cman_admit_require_new_challenge(struct cman_sm *sm, cman_set set)
{
	u32 i;

	cman_for_each(i, set) {
		struct cman_joiner *joiner = &sm->admit.joiners[i];

		joiner->fresh = false;
		if (joiner->nonce)
			joiner->prev_nonce = joiner->nonce;
		joiner->nonce = 0;
		joiner->admitted = false;
		joiner->admit_cookie = 0;
		joiner->next_query_ms = sm->now;
	}
}

void cman_admit_forget_joiners(struct cman_sm *sm, cman_set set)
{
	u32 i;

	cman_for_each(i, set & cman_monitored_nodes(sm))
		memset(&sm->admit.joiners[i], 0, sizeof(struct cman_joiner));
}

static void admit_send_refused(struct cman_sm *sm, const struct cman_from *from,
			       enum cman_option option)
{
	struct cman_msg msg;

	cman_log(sm, CMAN_LOG_REFUSED, from->index, option,
		 cman_pack_heartbeat_options(&sm->detect.peers[from->index].other));
	cman_msg_init(sm, &msg, CMAN_MSG_REFUSED);
	msg.incarnation = from->incarnation;
	msg.code = (u8)option;
	cman_send(sm, cman_bit(from->index), &msg);
}

/* True if the sender's incarnation has left the view, and so may never rejoin (safety.rst, P5). */
static bool sender_is_former_member(const struct cman_sm *sm, const struct cman_from *from)
{
	const struct cman_former_member *former =
		cman_find_former_member(sm, cman_nodeid(sm, from->index));

	return former && former->incarnation == from->incarnation;
}

/* Find or create the sender's joiner state. Return NULL if a different incarnation is joining. */
static struct cman_joiner *find_or_create_joiner(struct cman_sm *sm, const struct cman_from *from)
{
	struct cman_joiner *joiner = &sm->admit.joiners[from->index];

	if (joiner->incarnation == from->incarnation)
		return joiner;
	if (joiner->answered && sm->now - joiner->last_rx_ms < 3 * sm->config.heartbeat_ms)
		return NULL;
	memset(joiner, 0, sizeof(*joiner));
	joiner->incarnation = from->incarnation;
	joiner->since_ms = sm->now;
	return joiner;
}

static void admit_send_challenge(struct cman_sm *sm, const struct cman_from *from,
				 struct cman_joiner *joiner, u32 nr_responses)
{
	struct cman_msg msg;

	if (!joiner->nonce)
		joiner->nonce = sm->random ? sm->random : 1;
	cman_msg_init(sm, &msg, CMAN_MSG_CHALLENGE);
	msg.incarnation = from->incarnation;
	msg.nonce = joiner->nonce;
	msg.nr_responses = nr_responses;
	cman_send(sm, cman_bit(from->index), &msg);
}

/*
 * Return true if another host uses the joiner's node ID: the member with that ID was still sending
 * heartbeats more than one failure detection time after the joiner appeared.
 */
static bool nodeid_is_in_use(const struct cman_sm *sm, u32 index)
{
	return (sm->members & cman_bit(index)) &&
	       sm->detect.peers[index].member.last_rx_ms >
		       sm->admit.joiners[index].since_ms + cman_failure_timeout_ms(sm);
}

/*
 * Delay the next challenge to @joiner with exponential backoff, so that a competing coordinator can
 * finish admitting the joiner. Without the delay, two coordinators that cannot reach each other
 * would keep invalidating each other's challenges, and neither would make progress.
 */
static void admit_delay_next_challenge(struct cman_sm *sm, struct cman_joiner *joiner)
{
	u64 times = 1 + (sm->random & (BIT_ULL(joiner->lost) - 1));

	joiner->wait_ms = sm->now + times * cman_failure_timeout_ms(sm);
	if (joiner->lost < BACKOFF_SHIFT_MAX)
		joiner->lost++;
}

/*
 * Detect whether the joiner has answered another coordinator's challenge: the JOIN @msg then has a
 * new response count, but none of our nonces. That coordinator may now admit the joiner, so discard
 * the joiner's responses to our challenges.
 */
static void admit_detect_competing_coordinator(struct cman_sm *sm, const struct cman_from *from,
					       const struct cman_msg *msg)
{
	struct cman_joiner *joiner = &sm->admit.joiners[from->index];

	if (msg->nr_responses == joiner->nr_responses)
		return;
	joiner->nr_responses = msg->nr_responses;
	if (msg->nonce && (msg->nonce == joiner->nonce ||
			   msg->nonce == joiner->prev_nonce))
		return;
	if (joiner->bound && msg->nonce)
		admit_delay_next_challenge(sm, joiner);
	joiner->bound = false;
	joiner->fresh = false;
	joiner->nonce = 0;
	joiner->prev_nonce = 0;
	sm->admit.unbound = cman_bit(from->index);
}

static void admit_accept_challenge_response(struct cman_sm *sm, u32 index,
					    const struct vcs_join_info *join_info)
{
	struct cman_joiner *joiner = &sm->admit.joiners[index];

	if (!joiner->answered) {
		cman_log(sm, CMAN_LOG_JOIN_READY, index, 0, 0);
		/*
		 * The joiner's incarnation is new, so the joiner has not been continuously present.
		 * Tell the caller to remove the joiner from recover.base.
		 */
		sm->admit.unbound = cman_bit(index);
	}
	joiner->bound = true;
	joiner->answered = true;
	joiner->fresh = true;
	joiner->join_info = *join_info;
}

static enum cman_drop admit_process_join(struct cman_sm *sm, const struct cman_from *from,
					 const struct cman_msg *msg)
{
	const struct cman_peer *peer = &sm->detect.peers[from->index];
	struct cman_joiner *joiner = find_or_create_joiner(sm, from);

	if (!joiner)
		return CMAN_DROP_STALE;
	joiner->last_rx_ms = sm->now;
	admit_detect_competing_coordinator(sm, from, msg);
	if (peer->other.incarnation != from->incarnation)
		return CMAN_DROP_STATE;
	/* Defer the join until the joiner has the cluster's nodelist (safety.rst, T2). */
	if (peer->other.mismatch == CMAN_OPT_NODELIST &&
	    cman_has_same_initial_nodelist(sm, &peer->other)) {
		if (sm->now - joiner->since_ms >= 2 * cman_failure_timeout_ms(sm) &&
		    !joiner->nodelist_logged)
			cman_log(sm, CMAN_LOG_JOIN_NODELIST, from->index, peer->other.version, 0);
		joiner->nodelist_logged = sm->now - joiner->since_ms >=
					  2 * cman_failure_timeout_ms(sm);
		joiner->fresh = false;
		return CMAN_DROP_STATE;
	}
	if (peer->other.mismatch || nodeid_is_in_use(sm, from->index)) {
		joiner->fresh = false;
		admit_send_refused(sm, from, peer->other.mismatch ?
				   peer->other.mismatch : CMAN_OPT_NODEID_IN_USE);
		return CMAN_DROP_OPTIONS;
	}
	if (!joiner->nonce || msg->nonce != joiner->nonce) {
		joiner->fresh = false;
		if (!msg->nonce || sm->now >= joiner->wait_ms)
			admit_send_challenge(sm, from, joiner, msg->nr_responses);
		return CMAN_DROP_NONE;
	}
	admit_accept_challenge_response(sm, from->index, &msg->join_info);
	request_join_permission(sm, from->index);
	return CMAN_DROP_NONE;
}

enum cman_drop cman_admit_recv_join(struct cman_sm *sm,
				    const struct cman_from *from,
				    const struct cman_msg *msg)
{
	struct cman_joiner *joiner = &sm->admit.joiners[from->index];

	sm->admit.unbound = 0;
	if (joiner->incarnation == from->incarnation) {
		if (msg->nr_responses < joiner->nr_responses)
			return CMAN_DROP_STALE;
		admit_detect_competing_coordinator(sm, from, msg);
	}
	if (!may_challenge_joiners(sm)) {
		/*
		 * This node is not allowed to admit joiners now, so invalidate the joiner's
		 * challenge response.
		 */
		joiner->fresh = false;
		return CMAN_DROP_STATE;
	}
	if (from->member) {
		cman_send_decisions(sm, cman_bit(from->index), sm->view_slot - 1);
		return CMAN_DROP_NONE;
	}
	if (sender_is_former_member(sm, from)) {
		cman_send_evicted_msg(sm, from);
		return CMAN_DROP_STALE;
	}
	return admit_process_join(sm, from, msg);
}

/*
 * Return the members that lack a working link to or from joiner @index. Such a joiner should not be
 * admitted, because the node at one end of the broken link would be fenced, and would be fenced
 * again after every reboot.
 *
 * The check is skipped, and the result is empty, in two cases:
 * - The cluster has no quorum, and so needs the joiner's vote.
 * - A previous incarnation of the joiner is still in the view, so the members' reachability reports
 *   refer to that incarnation and not to the joiner.
 */
static cman_set members_without_link_to_joiner(const struct cman_sm *sm, u32 index)
{
	cman_set excluded = sm->detect.unreachable | sm->detect.dead | sm->detect.evict |
		   sm->leave.leavers;
	cman_set staying = sm->members & ~excluded, bit = cman_bit(index);
	cman_set no_link = sm->detect.peers[index].other.unreachable & staying;
	u32 i;

	if ((sm->members & bit) || !cman_is_majority(sm, staying))
		return 0;
	cman_for_each(i, staying & ~cman_self_bit(sm)) {
		const struct cman_track *track = &sm->detect.peers[i].member;

		/* Ignore an old HELLO, which may have been sent before the joiner started. */
		if (track->unreachable & bit &&
		    sm->now - track->last_rx_ms < 3 * sm->config.heartbeat_ms)
			no_link |= cman_bit(i);
	}
	return no_link;
}

/* Return true if the joiner's link to any member is broken. Log the problem if it persists. */
static bool detect_and_log_broken_links(struct cman_sm *sm, u32 index)
{
	struct cman_joiner *joiner = &sm->admit.joiners[index];
	cman_set members = members_without_link_to_joiner(sm, index);

	if (!members) {
		joiner->partition_logged = false;
	} else if (!joiner->partition_logged &&
		   sm->now - joiner->since_ms >= cman_failure_timeout_ms(sm)) {
		joiner->partition_logged = true;
		cman_log(sm, CMAN_LOG_JOIN_PARTITIONED, index, cman_set_to_u64(members), 0);
	}
	return members;
}

/*
 * Return true if the core may now be queried about joiner @index. Unless the joiner's previous
 * incarnations are already considered fenced, the query is postponed in two cases:
 *  - a previous incarnation is still in the view, and is not known to be fenced or restarted;
 *  - the JOIN shows that the previous incarnations can do no I/O, but their heartbeats have not
 *    timed out yet. After the timeout, they will need no fence.
 */
static bool may_request_permission_or_warn(struct cman_sm *sm, u32 index)
{
	struct cman_joiner *joiner = &sm->admit.joiners[index];
	bool in_view = sm->members & ~sm->recover.ended & cman_bit(index);

	if (cman_prev_incarnation_is_fenced(sm, index))
		return true;
	if (!in_view && !cman_prev_incarnation_cannot_do_io(sm, index))
		return true;
	if (!joiner->duplicate_logged && !cman_prev_incarnation_is_silent(sm, index) &&
	    sm->now - joiner->since_ms >= 2 * cman_heartbeat_timeout_ms(sm)) {
		joiner->duplicate_logged = true;
		cman_log(sm, CMAN_LOG_JOIN_DUPLICATE, index, 0, 0);
	}
	return false;
}

/*
 * Request the core's permission to admit the joiner. The core refuses while a fence against the
 * joiner is pending.
 */
static void request_join_permission(struct cman_sm *sm, u32 index)
{
	struct cman_joiner *joiner = &sm->admit.joiners[index];
	struct cman_action *action;

	if (!joiner->fresh || joiner->admit_cookie)
		return;
	if (detect_and_log_broken_links(sm, index)) {
		joiner->admitted = false;
		return;
	}
	if (cman_joiner_is_admitted(sm, index) ||
	    (!joiner->admitted && sm->now < joiner->next_query_ms))
		return;
	if (!may_request_permission_or_warn(sm, index)) {
		joiner->admitted = false;
		return;
	}
	action = cman_emit_action(sm, CMAN_ACT_QUERY_ADMIT);
	if (!action)
		return;
	joiner->prev_fenced = cman_prev_incarnation_is_fenced(sm, index);
	joiner->admit_cookie = ++sm->cookie;
	joiner->query_slot = sm->paxos.slot;
	joiner->query_quorate_seq = sm->quorate.seq;
	action->query_admit.nodeid = cman_nodeid(sm, index);
	action->query_admit.incarnation = joiner->incarnation;
	action->query_admit.prev_fenced = joiner->prev_fenced;
	action->query_admit.cookie = joiner->admit_cookie;
}

void cman_admit_tick(struct cman_sm *sm)
{
	u32 i;

	if (!may_challenge_joiners(sm))
		return;
	cman_for_each(i, cman_joiners_answered_last_challenge(sm))
		request_join_permission(sm, i);
}

void cman_admit_record_join_permission(struct cman_sm *sm, u64 cookie, bool granted)
{
	u32 i;

	cman_for_each(i, sm->all) {
		struct cman_joiner *joiner = &sm->admit.joiners[i];

		if (!cookie || joiner->admit_cookie != cookie)
			continue;
		joiner->admit_cookie = 0;
		joiner->admitted = granted;
		joiner->admit_ms = sm->now;
		joiner->blocked = !granted;
		joiner->next_query_ms = sm->now + 5 * sm->config.heartbeat_ms;
		if (!granted)
			cman_log(sm, CMAN_LOG_JOIN_BLOCKED, i, 0, 0);
	}
}
