// SPDX-License-Identifier: GPL-2.0-only
/* Choice of the next view on the coordinator: which members to remove and which nodes to add. */
#include "admit.h"
#include "emit.h"
#include "liveness.h"
#include "quorum.h"
#include "view.h"

static u32 departure_reason(const struct cman_sm *sm, u32 index)
{
	if (sm->leave.leavers & cman_bit(index))
		return VCS_LEAVE_CLEAN;
	if (sm->detect.evict & cman_bit(index) & ~sm->recover.ended)
		return VCS_LEAVE_REMOVED;
	return VCS_LEAVE_FAILED;
}

/*
 * Return the joiners that have sent a JOIN since the core permitted them to join. The joiner's node
 * may have been fenced just before the core gave its permission. A later JOIN shows that the fence
 * did not power the joiner off. If a powered-off node is admitted because its JOIN was delayed,
 * that node is removed like any failed member.
 */
static cman_set admitted_joiners(const struct cman_sm *sm)
{
	cman_set ready = 0;
	u32 i;

	cman_for_each(i, cman_joiners_answered_last_challenge(sm) & sm->eligible) {
		const struct cman_joiner *joiner = &sm->admit.joiners[i];

		if (cman_joiner_is_admitted(sm, i) && joiner->last_rx_ms > joiner->admit_ms)
			ready |= cman_bit(i);
	}
	return ready;
}

/*
 * Return true if the core has permitted a joiner to join, and that joiner is present and eligible.
 * No batch may be proposed until the joiner is in a view, because any Paxos decision would
 * invalidate the permission (safety.rst, P6).
 */
static bool has_admitted_joiner(const struct cman_sm *sm)
{
	u32 i;

	cman_for_each(i, cman_joiners_answered_last_challenge(sm) & sm->eligible)
		if (sm->admit.joiners[i].admitted)
			return true;
	return false;
}

/*
 * Return the members that have restarted and whose old incarnation needs no further fencing. A
 * single view replaces the old incarnation with the new incarnation, so that no member starts to
 * fence the running node.
 */
static cman_set members_replaced_by_restart(const struct cman_sm *sm)
{
	cman_set found = 0;
	u32 i;

	cman_for_each(i, admitted_joiners(sm) & sm->members)
		if (sm->admit.joiners[i].prev_fenced)
			found |= cman_bit(i);
	return found;
}

/*
 * Return the failed members whose removal must wait because they have restarted.
 *
 * The old incarnation of such a member may soon turn out to need no fence, whereas removing the
 * member now would get the running node fenced. The removal waits for at most one failure detection
 * time.
 */
static cman_set members_with_removal_delayed(const struct cman_sm *sm)
{
	cman_set set, back = 0;
	u32 i;

	set = cman_joiners_answered_last_challenge(sm) & sm->members;
	cman_for_each(i, set) {
		u64 since = sm->detect.peers[i].failed_since_ms;

		if (!sm->admit.joiners[i].blocked && cman_prev_incarnation_cannot_do_io(sm, i) &&
		    sm->now - since < cman_failure_timeout_ms(sm))
			back |= cman_bit(i);
	}
	return back;
}

/*
 * Return the admitted joiners to add to the next view. If a joiner's previous incarnation is still
 * a member, the joiner must wait for a later view, unless that incarnation was fenced or needs no
 * fence.
 */
static cman_set joiners_to_add(const struct cman_sm *sm)
{
	return admitted_joiners(sm) &
	       ~(sm->members & ~sm->recover.ended & ~members_replaced_by_restart(sm));
}

static cman_set removal_candidates(const struct cman_sm *sm, cman_set failed)
{
	cman_set remove = failed | sm->recover.ended | sm->leave.leavers |
		     members_replaced_by_restart(sm);

	remove &= sm->members;
	/* A view cannot be empty, so if all members are leaving, keep this node in the view. */
	if (!(sm->members & ~remove))
		remove &= ~cman_self_bit(sm);
	return remove;
}

/* Return true if every member in @kept has learned all decisions so far (safety.rst, P3). */
static bool members_have_caught_up(const struct cman_sm *sm, cman_set kept)
{
	u32 i;

	cman_for_each(i, kept & ~cman_self_bit(sm))
		if (cman_member_learned_slot(sm, i) < sm->paxos.slot)
			return false;
	return true;
}

static void add_joiner(struct cman_sm *sm, u32 index)
{
	const struct cman_joiner *joiner = &sm->admit.joiners[index];
	struct cman_entry *entry = &sm->next.members[sm->next.nr_members++];

	memset(entry, 0, sizeof(*entry));
	entry->nodeid = cman_nodeid(sm, index);
	entry->flags = joiner->prev_fenced ? VCS_MEMBER_PREV_FENCED : 0;
	entry->incarnation = joiner->incarnation;
	entry->joined_generation = sm->next.generation;
	entry->nonce = joiner->nonce;
	entry->load_id = joiner->join_info.load_id;
	memcpy(entry->machine_id, joiner->join_info.machine_id, VCS_MACHINE_ID_LEN);
}

static void add_departed_member(struct cman_sm *sm, u32 index)
{
	struct vcs_departed *departed = &sm->next.departed[sm->next.nr_departed++];

	departed->nodeid = cman_nodeid(sm, index);
	departed->incarnation = cman_member_entry(sm, index)->incarnation;
	departed->reason = departure_reason(sm, index);
}

/*
 * List node @index as a former member in the next view, if the node is leaving in this view change
 * (@departs) or left earlier.
 */
static void add_former_member(struct cman_sm *sm, u32 index, bool departs)
{
	struct cman_former_member *former = &sm->next.former[sm->next.nr_former];
	const struct cman_entry *entry;
	u32 i;

	if (departs) {
		entry = cman_member_entry(sm, index);
		former->nodeid = entry->nodeid;
		former->clean = departure_reason(sm, index) == VCS_LEAVE_CLEAN;
		former->incarnation = entry->incarnation;
		former->load_id = entry->load_id;
		memcpy(former->machine_id, entry->machine_id, VCS_MACHINE_ID_LEN);
		sm->next.nr_former++;
		return;
	}
	for (i = 0; i < sm->state.nr_former; i++)
		if (sm->state.former[i].nodeid == cman_nodeid(sm, index))
			sm->next.former[sm->next.nr_former++] = sm->state.former[i];
}

static void build_next_view(struct cman_sm *sm, cman_set kept, cman_set join,
			    const struct cman_nodelist *nodes)
{
	u32 i;

	sm->next.nodes = *nodes;
	sm->next.uuid = sm->state.uuid;
	sm->next.generation = sm->state.generation + 1;
	sm->next.fenced = sm->recover.fenced & cman_configured_nodes(nodes) & ~kept & ~join;
	sm->next.nr_members = 0;
	sm->next.nr_departed = 0;
	sm->next.nr_former = 0;
	/*
	 * Include deleted nodes, so that they stay listed as former members and their last
	 * incarnations cannot rejoin (safety.rst, P5).
	 */
	cman_for_each_by_nodeid(i, nodes, cman_indexes_below(sm->config.nodes.nr)) {
		cman_set bit = cman_bit(i);
		bool departs = sm->members & ~kept & bit;

		if (departs)
			add_departed_member(sm, i);
		if (join & bit)
			add_joiner(sm, i);
		else if (kept & bit)
			sm->next.members[sm->next.nr_members++] = *cman_member_entry(sm, i);
		else
			add_former_member(sm, i, departs);
	}
}

/*
 * Return true if a view may drop @remove and add @join. Such a view is always allowed if every node
 * in @remove has requested to leave. Otherwise, it is allowed only if the reachable members can
 * decide it, and the members of the new view have enough votes for quorum.
 */
static bool removal_is_allowed(const struct cman_sm *sm, cman_set remove, cman_set join)
{
	cman_set forced = remove & ~sm->leave.leavers;
	cman_set responders = sm->members & ~sm->detect.unreachable & ~forced;

	if (!forced)
		return true;
	return cman_paxos_quorum_reached(sm, responders) &&
	       cman_has_enough_votes(sm, (sm->members & ~remove) | join);
}

/*
 * Return the members to remove in the next view. If a majority is reachable but removing the
 * @failed members is not allowed yet, keep @failed in the view, so that joins and leaves can still
 * proceed.
 */
static cman_set choose_members_to_remove(const struct cman_sm *sm, cman_set failed, cman_set join)
{
	cman_set remove = removal_candidates(sm, failed & ~members_with_removal_delayed(sm));
	cman_set reachable = sm->members & ~sm->detect.unreachable;

	if (removal_is_allowed(sm, remove, join) || !cman_is_majority(sm, reachable))
		return remove;
	return removal_candidates(sm, 0);
}

bool cman_view_build_next(struct cman_sm *sm, cman_set failed, const struct cman_nodelist *nodelist,
			  bool *pending)
{
	struct cman_leader *leader = &sm->paxos.leader;
	cman_set join = joiners_to_add(sm), remove = choose_members_to_remove(sm, failed, join);
	cman_set kept = sm->members & ~remove;

	/*
	 * Defer a nodelist change while the membership is changing or a member is unreachable. The
	 * change could otherwise block agreed messages until that member has caught up.
	 */
	if (remove || join || (sm->members & sm->detect.unreachable))
		nodelist = NULL;
	*pending = remove || join || nodelist || has_admitted_joiner(sm);
	if (!remove && !join && !nodelist)
		return false;
	if (!removal_is_allowed(sm, remove, join) || !members_have_caught_up(sm, kept))
		return false;
	build_next_view(sm, kept, join, nodelist ?: &sm->config.nodes);
	leader->len = (u32)cman_view_encode(&sm->next, leader->value, CMAN_VALUE_MAX);
	cman_log(sm, CMAN_LOG_PROPOSE_VIEW, sm->self, sm->next.generation,
		 cman_set_to_u64(remove));
	return leader->len;
}
