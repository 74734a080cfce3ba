// SPDX-License-Identifier: GPL-2.0-only
/*
 * Failure detection. Each node tracks the heartbeats of all peers, and reports in its own
 * heartbeats which peers it cannot reach. From these reachability reports, each node computes which
 * members are dead and which must be evicted because of broken links. The computation is
 * deterministic, so nodes that have received the same reports reach the same result.
 *
 * The incarnation in the view is tracked separately from any other incarnation of the same node, so
 * that the heartbeats of a rebooted node never keep the old member alive. Every node monitors every
 * other node; to support larger clusters, change cman_monitored_nodes() and
 * cman_member_learned_slot().
 */
#include "detect.h"
#include "emit.h"
#include "liveness.h"

/* Maximum size of an eviction set in the exhaustive search, which takes 2^EXACT_MAX steps. */
#define EXACT_MAX 8

cman_set cman_find_dead_members(const struct cman_evidence *evidence)
{
	cman_set dead = 0;
	u32 i, k;

	cman_for_each(i, evidence->members) {
		cman_set reporters = evidence->reporters & ~cman_bit(i);
		u32 accusers = 0;

		cman_for_each(k, reporters)
			if (evidence->unreachable[k] & cman_bit(i))
				accusers++;
		if (accusers * 2 > cman_set_weight(reporters))
			dead |= cman_bit(i);
	}
	return dead;
}

/* Set @links[i] to the nodes whose link to node i is broken in at least one direction. */
static void collect_broken_links(const struct cman_evidence *evidence, cman_set nodes,
				 cman_set *links)
{
	cman_set set;
	u32 i, k;

	cman_for_each(i, nodes)
		links[i] = 0;
	cman_for_each(i, nodes & evidence->reporters) {
		set = evidence->unreachable[i] & nodes & ~cman_bit(i);
		links[i] |= set;
		cman_for_each(k, set)
			links[k] |= cman_bit(i);
	}
}

/* Find a broken link between two of @nodes, and return those two nodes in @a and @b. */
static bool find_broken_link(const cman_set *links, cman_set nodes, u32 *a, u32 *b)
{
	u32 i;

	cman_for_each(i, nodes) {
		*a = i;
		if (links[*a] & nodes) {
			*b = cman_set_first(links[*a] & nodes);
			return true;
		}
	}
	return false;
}

/*
 * Return true if it is better to evict @a than @b: @a has fewer nodes, or else fewer votes, or else
 * higher node indexes.
 */
static bool eviction_set_is_cheaper(const struct cman_nodelist *nodelist, cman_set a, cman_set b)
{
	u32 na = cman_set_weight(a), nb = cman_set_weight(b);
	u32 va = cman_sum_votes(nodelist, a), vb = cman_sum_votes(nodelist, b);

	if (na != nb)
		return na < nb;
	if (va != vb)
		return va < vb;
	return cman_set_to_u64(a) > cman_set_to_u64(b);
}

/*
 * Return a candidate eviction set that contains one end of every broken link. Bit n of @path
 * selects which end of the nth broken link to evict. Return 0 if the set would exceed EXACT_MAX
 * nodes.
 */
static cman_set candidate_eviction_set(const cman_set *links, cman_set nodes, u32 path)
{
	cman_set evicted = 0;
	u32 a, b, n;

	for (n = 0; find_broken_link(links, nodes & ~evicted, &a, &b); n++) {
		if (n == EXACT_MAX)
			return 0;
		evicted |= cman_bit(path & (1U << n) ? a : b);
	}
	return evicted;
}

/*
 * Fallback for when more than EXACT_MAX evictions are needed: repeatedly evict the node that has
 * the most broken links.
 */
static cman_set choose_evictions_greedy(const struct cman_nodelist *nodelist, const cman_set *links,
					cman_set nodes)
{
	cman_set evicted = 0;
	u32 a, b, i;

	while (find_broken_link(links, nodes & ~evicted, &a, &b)) {
		u32 most = 0, worst = a;

		cman_for_each(i, nodes & ~evicted) {
			u32 nr = cman_set_weight(links[i] & nodes & ~evicted);

			if (nr > most ||
			    (nr == most &&
			     eviction_set_is_cheaper(nodelist, cman_bit(i), cman_bit(worst)))) {
				most = nr;
				worst = i;
			}
		}
		evicted |= cman_bit(worst);
	}
	return evicted;
}

cman_set cman_choose_evictions(const struct cman_nodelist *nodelist,
			       const struct cman_evidence *evidence, cman_set dead)
{
	cman_set nodes = evidence->members & ~dead, best = 0, evicted;
	cman_set links[CMAN_NODES_MAX];
	u32 a, b, path;

	collect_broken_links(evidence, nodes, links);
	if (!find_broken_link(links, nodes, &a, &b))
		return 0;
	for (path = 0; path < 1U << EXACT_MAX; path++) {
		evicted = candidate_eviction_set(links, nodes, path);
		if (evicted && (!best || eviction_set_is_cheaper(nodelist, evicted, best)))
			best = evicted;
	}
	return best ? best : choose_evictions_greedy(nodelist, links, nodes);
}

/*
 * No member is removed for this long after quorum is regained. More members may be about to return:
 * a hypervisor resumes guests one at a time, and network links come up at different times.
 */
#define QUORUM_HOLDOFF_MS	3000

/* For this many failure timeouts after a long pause, another is likely, so no removal is rushed. */
#define WARY_TIMEOUTS		30

/* Return true if the peer has been silent for too long to be explained by a few lost packets. */
static bool has_long_gap(const struct cman_sm *sm, const struct cman_track *track)
{
	return sm->now - track->last_rx_ms > cman_failure_timeout_ms(sm) / 2;
}

static bool happened_within(const struct cman_sm *sm, u64 at_ms, u64 ms)
{
	return at_ms && sm->now - at_ms < ms;
}

static void update_peer_from_hello(struct cman_sm *sm, u32 index, struct cman_track *track,
				   u64 incarnation, const struct cman_msg *msg)
{
	enum cman_option mismatch;

	if (track->incarnation != incarnation) {
		memset(track, 0, sizeof(*track));
		track->incarnation = incarnation;
		track->since_ms = sm->now;
	}
	track->last_rx_ms = sm->now;
	track->deadline_ms = sm->now + cman_heartbeat_timeout_ms(sm);
	track->uuid = msg->uuid;
	track->generation = msg->generation;
	if (cman_uuid_equal(&msg->uuid, &sm->state.uuid))
		track->slot = max_t(u64, track->slot, msg->slot);
	track->unreachable = msg->unreachable;
	track->duplicates = msg->duplicates;
	track->min_slot = msg->min_slot;
	track->unknown_nodeid = msg->unknown_nodeid;
	track->in_grace = msg->in_grace;
	track->role = msg->role;
	track->stalled = msg->progress_age_ms > sm->config.stall_ms;
	track->witness = msg->options.flags & CMAN_OPTF_WITNESS;
	track->knows_witnesses = msg->options.flags & CMAN_OPTF_KNOWS_WITNESSES;
	track->knows_wide_batches = msg->options.flags & CMAN_OPTF_WIDE_BATCHES;
	track->heartbeat_ms = msg->options.heartbeat_ms;
	track->dead_threshold = msg->options.dead_threshold;
	track->nodelist_digest = msg->options.nodelist_digest;
	track->origin = msg->origin;
	track->version = msg->version;
	track->stored = msg->stored;
	mismatch = cman_options_find_mismatch(&sm->options, &msg->options);
	/*
	 * During a nodelist change, it is normal for a peer to have another version of our
	 * nodelist, so do not log the mismatch. Node indexes are the same in all versions, so the
	 * peer's bitmaps remain valid.
	 */
	if (mismatch == CMAN_OPT_NODELIST && cman_has_same_initial_nodelist(sm, track)) {
		track->mismatch = mismatch;
		return;
	}
	if (mismatch && mismatch != track->mismatch)
		cman_log(sm, CMAN_LOG_REFUSED, index, mismatch, cman_pack_heartbeat_options(track));
	track->mismatch = mismatch;
	/* The peer's node bitmaps use the indexes of an unrelated nodelist, so discard them. */
	if (mismatch == CMAN_OPT_NODELIST) {
		track->unreachable = 0;
		track->duplicates = 0;
		track->in_grace = 0;
	}
}

static void forget_unknown_node(struct cman_unknown_nodes *unknown, u32 nodeid)
{
	u32 i, nr = 0;

	for (i = 0; i < unknown->nr_members; i++)
		if (unknown->members[i] != nodeid)
			unknown->members[nr++] = unknown->members[i];
	unknown->nr_members = nr;
	if (unknown->discovering == nodeid)
		unknown->discovering = 0;
}

static void record_unknown_node(struct cman_sm *sm, u32 nodeid, enum cman_role role)
{
	struct cman_unknown_nodes *unknown = &sm->detect.unknown;

	forget_unknown_node(unknown, nodeid);
	if (role != CMAN_ROLE_MEMBER) {
		unknown->discovering = nodeid;
		unknown->discovering_ms = sm->now;
	} else if (unknown->nr_members < CMAN_NODES_MAX) {
		unknown->members[unknown->nr_members++] = nodeid;
	}
}

void cman_detect_add_unknown_node(struct cman_sm *sm, u32 nodeid, enum cman_role role)
{
	sm->detect.unknown.unlisted_ms = sm->now;
	record_unknown_node(sm, nodeid, role);
}

void cman_detect_recv_deleted_node_hello(struct cman_sm *sm, u32 nodeid, enum cman_role role)
{
	if (role == CMAN_ROLE_MEMBER)
		cman_detect_add_unknown_node(sm, nodeid, role);
	else
		forget_unknown_node(&sm->detect.unknown, nodeid);
}

int cman_detect_confirm_powered_off(struct cman_sm *sm, u32 nodeid)
{
	if (cman_rx_is_recent(sm, sm->detect.unknown.unlisted_ms))
		return -EADDRINUSE;
	forget_unknown_node(&sm->detect.unknown, nodeid);
	return 0;
}

/*
 * If the nodelist of peer @index is unrelated to ours, newer, or in conflict with ours, record the
 * peer as an unknown node, which keeps this node from forming a cluster.
 */
static void update_unknown_node_status(struct cman_sm *sm, u32 index, const struct cman_msg *msg)
{
	u32 nodeid = cman_nodeid(sm, index);
	const struct cman_nodelist *own = &sm->config.nodes;
	/* A conflict arises if two different nodelists were forced with the same version. */
	bool conflict = msg->version == own->version && !cman_is_joint_config(own) &&
			msg->options.nodelist_digest != sm->options.nodelist_digest;
	/*
	 * Our nodelist lists every member of a cluster that is one step ahead (safety.rst, T2), so
	 * we can fence them all. Wait for such a member only while it may still send its nodelist.
	 */
	bool next_step = msg->origin == cman_initial_nodelist_digest(sm) &&
			 msg->version == own->version + 1;

	if (msg->origin != cman_initial_nodelist_digest(sm) || msg->version > own->version ||
	    conflict)
		record_unknown_node(sm, nodeid, next_step ? CMAN_ROLE_DISCOVERING : msg->role);
	else
		forget_unknown_node(&sm->detect.unknown, nodeid);
}

void cman_detect_recv_hello(struct cman_sm *sm, const struct cman_from *from,
			    const struct cman_msg *msg)
{
	struct cman_peer *peer = &sm->detect.peers[from->index];

	if (!from->member && peer->other.incarnation != from->incarnation)
		peer->prev_other_rx_ms = peer->other.last_rx_ms;
	if (from->member && peer->member.last_rx_ms && has_long_gap(sm, &peer->member))
		sm->detect.resumed_ms = sm->now;
	update_peer_from_hello(sm, from->index, from->member ? &peer->member : &peer->other,
			       from->incarnation, msg);
	update_unknown_node_status(sm, from->index, msg);
	/*
	 * Clear the disconnected flag, unless the node is a member and this HELLO comes from a
	 * different incarnation than the one in the view.
	 */
	if (from->member || !(sm->members & cman_bit(from->index)))
		sm->detect.lost &= ~cman_bit(from->index);
}

void cman_detect_handle_nodelist_change(struct cman_sm *sm, cman_set renumbered)
{
	struct cman_unknown_nodes *unknown = &sm->detect.unknown;
	u32 i;

	/*
	 * If the nodelist was forced, assume that the silent nodes outside the nodelist are powered
	 * off. Those nodes no longer prevent a cluster from forming (safety.rst, P9).
	 */
	if (sm->config.nodes.forced && !cman_rx_is_recent(sm, unknown->unlisted_ms))
		unknown->nr_members = 0;
	cman_for_each(i, renumbered)
		memset(&sm->detect.peers[i], 0, sizeof(sm->detect.peers[i]));
	sm->detect.unreachable = (sm->detect.unreachable | renumbered) & cman_monitored_nodes(sm);
	cman_for_each(i, cman_indexes_below(sm->config.nodes.nr)) {
		struct cman_track *other = &sm->detect.peers[i].other;

		/* Record a mismatch if the peer's last HELLO showed a different nodelist. */
		if (other->nodelist_digest != sm->options.nodelist_digest)
			other->mismatch = CMAN_OPT_NODELIST;
		/*
		 * Once an unknown node has been added to the nodelist, it can be fenced, so it no
		 * longer prevents this node from forming a cluster (safety.rst, P8).
		 */
		if (sm->all & cman_bit(i))
			forget_unknown_node(unknown, cman_nodeid(sm, i));
	}
}

void cman_detect_set_learned_slot(struct cman_sm *sm, u32 index, u64 slot)
{
	struct cman_track *member = &sm->detect.peers[index].member;

	member->slot = max_t(u64, member->slot, slot);
}

void cman_detect_view_changed(struct cman_sm *sm)
{
	u32 i;

	cman_for_each(i, sm->members) {
		struct cman_peer *peer = &sm->detect.peers[i];
		struct cman_entry *entry = cman_member_entry(sm, i);
		struct cman_track *member = &peer->member;

		if (member->incarnation != entry->incarnation) {
			memset(member, 0, sizeof(*member));
			if (peer->other.incarnation == entry->incarnation) {
				*member = peer->other;
				memset(&peer->other, 0, sizeof(peer->other));
			}
			/* Treat a new member as connected if it sent heartbeats while joining. */
			if (member->last_rx_ms)
				sm->detect.lost &= ~cman_bit(i);
			peer->suspect = false;
			sm->detect.missed &= ~cman_bit(i);
			sm->detect.dying &= ~cman_bit(i);
			member->incarnation = entry->incarnation;
			member->slot = sm->view_slot - 1;
		}
		member->deadline_ms = max_t(u64, member->deadline_ms,
					    sm->now + cman_heartbeat_timeout_ms(sm));
		peer->failed_since_ms = 0;
	}
	sm->detect.missed &= sm->members;
	sm->detect.unreachable &= ~sm->members;
	sm->detect.dying &= sm->members;
	sm->detect.dead = sm->detect.dying;
	sm->detect.evict = 0;
}

void cman_detect_mark_disconnected(struct cman_sm *sm, cman_set nodes)
{
	u32 i;

	nodes &= cman_monitored_nodes(sm);
	sm->detect.lost |= nodes;
	cman_for_each(i, nodes) {
		struct cman_peer *peer = &sm->detect.peers[i];

		peer->member.last_rx_ms = 0;
		peer->other.last_rx_ms = 0;
		peer->prev_other_rx_ms = 0;
	}
}

/*
 * This node was paused for @late_ms, so extend all heartbeat deadlines by that time. Also restart
 * the removal timers, so that new heartbeats can arrive before a member is removed. In a series of
 * pauses, restart the removal timers only for the first pause, so that an overloaded node can still
 * remove dead members.
 */
void cman_detect_extend_timeouts(struct cman_sm *sm, u32 late_ms)
{
	bool first = sm->now - sm->detect.starved_ms > cman_failure_timeout_ms(sm);
	u32 i;

	cman_for_each(i, cman_monitored_nodes(sm)) {
		struct cman_peer *peer = &sm->detect.peers[i];

		peer->member.deadline_ms += late_ms;
		peer->other.deadline_ms += late_ms;
		if (first)
			peer->failed_since_ms = 0;
	}
	sm->detect.regained_ms = cman_shift_timestamp(sm, sm->detect.regained_ms, late_ms);
	if (first)
		cman_log(sm, CMAN_LOG_STARVED, sm->self, late_ms, 0);
	sm->detect.starved_ms = sm->now;
}

static cman_set find_unreachable_nodes(const struct cman_sm *sm)
{
	cman_set unreachable = 0;
	u32 i;

	cman_for_each(i, cman_monitored_nodes(sm)) {
		bool member = sm->members & cman_bit(i);
		const struct cman_track *track = &sm->detect.peers[i].other;

		if (member)
			track = &sm->detect.peers[i].member;
		if ((member && cman_peer_is_in_other_cluster(sm, track)) ||
		    !track->deadline_ms || sm->now >= track->deadline_ms ||
		    track->stalled || (sm->detect.lost & cman_bit(i)))
			unreachable |= cman_bit(i);
	}
	return unreachable;
}

/* Find nodes with two live incarnations: a duplicate node ID, or a very recent restart. */
static cman_set find_duplicate_nodeids(const struct cman_sm *sm)
{
	cman_set duplicates = 0;
	u32 i;

	cman_for_each(i, cman_monitored_nodes(sm)) {
		if (cman_rx_is_recent(sm, sm->detect.peers[i].other.last_rx_ms) &&
		    cman_prev_incarnation_is_alive(sm, i))
			duplicates |= cman_bit(i);
	}
	return duplicates;
}

static void report_suspect_changes(struct cman_sm *sm)
{
	u32 i;

	cman_for_each(i, sm->members & cman_monitored_nodes(sm)) {
		struct cman_peer *peer = &sm->detect.peers[i];
		bool suspect = (sm->detect.unreachable | sm->detect.dying) & cman_bit(i);
		struct cman_action *action;

		if (suspect == peer->suspect &&
		    !(peer->unreported && peer->member.last_rx_ms))
			continue;
		action = cman_emit_action(sm, CMAN_ACT_SUSPECT);
		if (!action)
			return;
		peer->suspect = suspect;
		peer->unreported = false;
		action->suspect.nodeid = cman_nodeid(sm, i);
		action->suspect.suspect = suspect;
		action->suspect.reason = !suspect ? CMAN_SUSPECT_NONE :
			sm->detect.dying & cman_bit(i) ? CMAN_SUSPECT_DYING :
			sm->detect.lost & cman_bit(i) ? CMAN_SUSPECT_LOST :
			peer->member.stalled ? CMAN_SUSPECT_STALLED :
					       CMAN_SUSPECT_SILENT;
	}
}

/* For each reachable member that has our view, record which members it cannot reach. */
static void collect_reachability_reports(const struct cman_sm *sm, struct cman_evidence *evidence)
{
	u32 i;

	evidence->members = sm->members;
	evidence->reporters = cman_self_bit(sm);
	evidence->unreachable[sm->self] = sm->detect.unreachable & sm->members;
	cman_for_each(i, cman_reachable_members(sm)) {
		const struct cman_track *track = &sm->detect.peers[i].member;

		if (!cman_peer_is_in_same_view(sm, track))
			continue;
		evidence->reporters |= cman_bit(i);
		evidence->unreachable[i] = track->unreachable & sm->members;
	}
}

static bool majority_is_reachable(const struct cman_sm *sm)
{
	cman_set reachable = sm->members & ~sm->detect.unreachable;

	return cman_is_majority(sm, reachable);
}

/*
 * Return true if quorum was recently regained or a missing member recently returned. "Recently"
 * means within @ms or within the failure detection time, whichever is longer.
 */
static bool quorum_regained_within(const struct cman_sm *sm, u64 ms)
{
	return sm->detect.regained_ms &&
	       sm->now - sm->detect.regained_ms < max_t(u64, ms, cman_failure_timeout_ms(sm));
}

/*
 * Return how long to wait for missing members after a loss of quorum: twice the length of the
 * outage, within limits. A long outage suggests that a network switch rebooted; the ports of a
 * switch come up one at a time. After a short outage, a missing node has more likely failed, and a
 * long wait would only block the cluster.
 */
static u32 grace_period_ms(const struct cman_sm *sm)
{
	u64 ms = max_t(u64, 2 * (sm->now - sm->detect.outage_start_ms), QUORUM_HOLDOFF_MS);

	return (u32)min_t(u64, ms, QUORUM_HOLDOFF_MS + sm->config.join_wait_ms);
}

/* Return the missing members that are in their grace period and not fenced or restarted. */
static cman_set members_in_grace_period(const struct cman_sm *sm)
{
	cman_set found = 0;
	u32 i;

	if (!quorum_regained_within(sm, sm->detect.grace_ms))
		return 0;
	cman_for_each(i, sm->detect.missed & sm->members)
		if (!cman_rx_is_recent(sm, sm->detect.peers[i].other.last_rx_ms))
			found |= cman_bit(i);
	/* Nodes that were missing when quorum was forced get no grace period. */
	return found & ~cman_fenced_or_restarted_members(sm) &
	       ~cman_nodes_with_outdated_nodelist(&sm->config.nodes);
}

/* Start the grace period when quorum is regained, and again whenever a missing member returns. */
static void update_grace_period(struct cman_sm *sm)
{
	struct cman_detect *detect = &sm->detect;
	bool majority = majority_is_reachable(sm);

	/* If quorum is lost again during the grace period, treat both outages as one. */
	if (!majority && !quorum_regained_within(sm, detect->grace_ms))
		detect->outage_start_ms = sm->now;
	if (!majority)
		detect->missed = sm->members;
	if (!majority || (detect->missed & ~detect->unreachable)) {
		detect->missed &= detect->unreachable;
		detect->regained_ms = sm->now;
		detect->grace_ms = grace_period_ms(sm);
		detect->in_grace = 0;
	}
	if (!majority)
		return;
	if (!detect->in_grace && members_in_grace_period(sm))
		cman_log(sm, CMAN_LOG_GRACE_PERIOD, sm->self,
			 max_t(u64, detect->grace_ms, cman_failure_timeout_ms(sm)) / 1000,
			 cman_set_to_u64(members_in_grace_period(sm)));
	detect->in_grace = members_in_grace_period(sm);
}

/*
 * Return the members that are in a grace period according to this node or any reachable member. The
 * local state alone is not enough, because this node might not have noticed the outage.
 */
static cman_set members_in_grace_cluster_wide(const struct cman_sm *sm)
{
	cman_set in_grace = sm->detect.in_grace;
	u32 i;

	if (!majority_is_reachable(sm))
		return 0;
	cman_for_each(i, cman_reachable_members(sm)) {
		const struct cman_track *track = &sm->detect.peers[i].member;

		if (cman_peer_is_in_same_view(sm, track))
			in_grace |= track->in_grace;
	}
	return in_grace;
}

static cman_set members_unable_to_reach(const struct cman_evidence *evidence, u32 i)
{
	cman_set set = 0;
	u32 k;

	cman_for_each(k, evidence->reporters)
		if (evidence->unreachable[k] & cman_bit(i))
			set |= cman_bit(k);
	return set;
}

/*
 * Log once that member @i is dead or will be evicted. An eviction is logged only after two
 * heartbeat intervals, because a node failure initially looks like a broken link.
 */
static void log_failed_member(struct cman_sm *sm, u32 i, bool silent,
			      const struct cman_evidence *evidence)
{
	struct cman_peer *peer = &sm->detect.peers[i];

	if (peer->failure_logged)
		return;
	if (silent)
		cman_log(sm, CMAN_LOG_DEAD, i,
			 cman_set_to_u64(members_unable_to_reach(evidence, i)), 0);
	else if ((sm->detect.evict & cman_bit(i)) &&
		 sm->now - peer->failed_since_ms >= 2 * sm->config.heartbeat_ms)
		cman_log(sm, CMAN_LOG_EVICT, i, cman_set_to_u64(sm->detect.unreachable), 0);
	else
		return;
	peer->failure_logged = true;
}

static void update_failed_members(struct cman_sm *sm)
{
	struct cman_detect *detect = &sm->detect;
	cman_set ended = cman_fenced_or_restarted_members(sm);
	cman_set failed, silent, was_dead = detect->dead;
	struct cman_evidence evidence;
	u32 i;

	update_grace_period(sm);
	collect_reachability_reports(sm, &evidence);
	silent = cman_find_dead_members(&evidence);
	detect->dead = silent | detect->dying | (sm->members & ended);
	/*
	 * A missing member that is still in its grace period may return, so do not evict any node
	 * because of a broken link to that member.
	 */
	detect->evict = cman_choose_evictions(&sm->config.nodes, &evidence,
					      detect->dead | members_in_grace_cluster_wide(sm));
	failed = detect->dead | detect->evict;
	cman_for_each(i, sm->members) {
		struct cman_peer *peer = &detect->peers[i];

		/*
		 * Reset the removal timer if the member is healthy or is no longer considered dead.
		 */
		if (!(failed & cman_bit(i)) || (was_dead & ~detect->dead & cman_bit(i)))
			peer->failed_since_ms = 0;
		if ((failed & cman_bit(i)) && !peer->failed_since_ms) {
			peer->failed_since_ms = sm->now;
			peer->failure_logged = false;
		}
		if (failed & cman_bit(i))
			log_failed_member(sm, i, silent & cman_bit(i), &evidence);
	}
}

bool cman_detect_mark_dying(struct cman_sm *sm, u32 index)
{
	if (sm->detect.dying & cman_bit(index))
		return false;
	sm->detect.dying |= cman_bit(index);
	sm->detect.dead |= cman_bit(index);
	report_suspect_changes(sm);
	return true;
}

void cman_detect_tick(struct cman_sm *sm)
{
	sm->detect.tick_ms = sm->now;
	sm->detect.unreachable = find_unreachable_nodes(sm);
	sm->detect.duplicates = find_duplicate_nodeids(sm);
	if (sm->role != CMAN_ROLE_MEMBER)
		return;
	report_suspect_changes(sm);
	update_failed_members(sm);
}

/*
 * Return true if a member was just heard again after a long gap. That may be the end of an outage
 * of the whole network, after which a healthy member can look dead for three intervals: one for its
 * heartbeat to arrive, one for the reports to be withdrawn, and one for our tick.
 */
static bool outage_may_be_ending(const struct cman_sm *sm)
{
	return happened_within(sm, sm->detect.resumed_ms, 4 * sm->config.heartbeat_ms);
}

/* The last heartbeat that can save a member is due exactly at its deadline, so allow for jitter. */
static u64 timeout_at_ms(const struct cman_sm *sm, u32 index)
{
	return sm->detect.peers[index].member.deadline_ms + sm->config.heartbeat_ms / 10 + 1;
}

/*
 * Return the members that have timed out while this node and the network were evidently working.
 * After a pause of this node, the deadlines are wrong until the tick has extended them.
 */
static cman_set timed_out_members(const struct cman_sm *sm)
{
	const struct cman_detect *detect = &sm->detect;
	u64 wary_ms = WARY_TIMEOUTS * cman_failure_timeout_ms(sm);
	cman_set timed_out = 0;
	u32 i;

	if (!happened_within(sm, detect->tick_ms, 2 * sm->config.heartbeat_ms) ||
	    happened_within(sm, detect->starved_ms, wary_ms) ||
	    happened_within(sm, detect->resumed_ms, wary_ms))
		return 0;
	cman_for_each(i, sm->members & cman_monitored_nodes(sm)) {
		if (sm->now >= timeout_at_ms(sm, i))
			timed_out |= cman_bit(i);
		else if (has_long_gap(sm, &detect->peers[i].member))
			return 0;
	}
	return timed_out && cman_is_majority(sm, sm->members & ~timed_out) ? timed_out : 0;
}

/* Return the timed-out members if all others report each of them as unreachable, else 0. */
static cman_set unanimously_dead_members(const struct cman_sm *sm)
{
	cman_set timed_out = timed_out_members(sm);
	u32 i;

	cman_for_each(i, sm->members & cman_monitored_nodes(sm) & ~timed_out) {
		const struct cman_track *track = &sm->detect.peers[i].member;

		if (!cman_peer_is_in_same_view(sm, track) || (timed_out & ~track->unreachable))
			return 0;
	}
	return timed_out;
}

bool cman_detect_between_ticks(struct cman_sm *sm)
{
	cman_set unreported = timed_out_members(sm) & ~sm->detect.unreachable;

	sm->detect.unreachable |= unreported;
	if (unreported)
		report_suspect_changes(sm);
	if (!(unanimously_dead_members(sm) & ~sm->detect.dead))
		return unreported;
	update_failed_members(sm);
	return true;
}

u64 cman_detect_next_deadline(const struct cman_sm *sm)
{
	u64 next_tick_ms = sm->detect.tick_ms + sm->config.heartbeat_ms, first = next_tick_ms;
	u32 i;

	cman_for_each(i, sm->members & cman_monitored_nodes(sm))
		if (timeout_at_ms(sm, i) > sm->now)
			first = min_t(u64, first, timeout_at_ms(sm, i));
	return first < next_tick_ms ? first : 0;
}

static bool any_failure_is_older_than(const struct cman_sm *sm, cman_set set, u64 age_ms)
{
	u32 i;

	cman_for_each(i, set) {
		u64 since = sm->detect.peers[i].failed_since_ms;

		if (since && sm->now - since >= age_ms)
			return true;
	}
	return false;
}

/*
 * Return the failed members to remove now.
 *
 * All dead members are removed together: at once if the other members are unanimous, and otherwise
 * one heartbeat interval after the first one was declared dead. Evictions wait longer, because a
 * broken link may recover or turn out to be a node failure. So do dead members after an outage.
 * A dying member needs no wait.
 *
 * While a majority is reachable, no member is removed for QUORUM_HOLDOFF_MS after quorum was
 * regained. A minority needs no such delay, because it cannot remove a silent member until that
 * member has been fenced or has restarted.
 */
cman_set cman_detect_members_to_remove(const struct cman_sm *sm)
{
	const struct cman_detect *detect = &sm->detect;
	u32 heartbeat_ms = sm->config.heartbeat_ms;
	u32 dead_threshold = cman_config_failure_timeout_ms(&sm->config) / heartbeat_ms;
	u64 link_ms = (u64)heartbeat_ms * (dead_threshold / 2 + 3);
	cman_set dead = detect->dead & ~members_in_grace_cluster_wide(sm), remove = 0;

	if (majority_is_reachable(sm) &&
	    (sm->link_unstable || quorum_regained_within(sm, QUORUM_HOLDOFF_MS)))
		return 0;
	if (any_failure_is_older_than(sm, dead, outage_may_be_ending(sm) ? link_ms : heartbeat_ms))
		remove |= dead;
	else if (dead)
		remove |= dead & (detect->dying | unanimously_dead_members(sm));
	if (any_failure_is_older_than(sm, detect->evict, link_ms))
		remove |= detect->evict;
	return remove;
}
