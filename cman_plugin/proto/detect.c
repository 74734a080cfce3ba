// SPDX-License-Identifier: GPL-2.0-only
#include "detect.h"
#include "emit.h"
#include "liveness.h"

/* See evict.h. Pure; the same evidence gives the same answer on every node. */

/* Up to here the smallest set is found exactly; 2^N sets are tried. */
#define EXACT_MAX 8

cman_set cman_find_dead(const struct cman_evidence *evidence)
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

/* For each of @nodes, the others to or from which its link is broken. */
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

/* Some broken link among @nodes, or false. */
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

/* Fewer nodes, then fewer votes, then the higher nodeids. */
static bool is_cheaper_to_evict(const struct cman_nodelist *nodelist, cman_set a, cman_set b)
{
	u32 na = cman_set_weight(a), nb = cman_set_weight(b);
	u32 va = cman_votes(nodelist, a), vb = cman_votes(nodelist, b);

	if (na != nb)
		return na < nb;
	if (va != vb)
		return va < vb;
	return cman_set_to_u64(a) > cman_set_to_u64(b);
}

/* Of each broken link one end must go: bit n of @path says which, the nth time. */
static cman_set evictions_for_path(const cman_set *links, cman_set nodes, u32 path)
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

/* Too many to try: again and again the one with most broken links. */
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
			     is_cheaper_to_evict(nodelist, cman_bit(i), cman_bit(worst)))) {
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
		evicted = evictions_for_path(links, nodes, path);
		if (evicted && (!best || is_cheaper_to_evict(nodelist, evicted, best)))
			best = evicted;
	}
	return best ? best : choose_evictions_greedy(nodelist, links, nodes);
}

/*
 * When a quorum meets again, nobody is removed for this long: a host lets its machines go on
 * one after the other, and a node that is back does not have all its links at once.
 */
#define QUORUM_HOLDOFF_MS	3000

static void update_track(struct cman_sm *sm, u32 index, struct cman_track *track,
			 u64 incarnation, const struct cman_msg *msg)
{
	enum cman_option mismatch;

	if (track->incarnation != incarnation) {
		memset(track, 0, sizeof(*track));
		track->incarnation = incarnation;
		track->since_ms = sm->now;
	}
	track->last_rx_ms = sm->now;
	track->deadline_ms = sm->now + cman_hold_ms(sm);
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
	track->heartbeat_ms = msg->options.heartbeat_ms;
	track->dead_threshold = msg->options.dead_threshold;
	track->nodelist_digest = msg->options.nodelist_digest;
	track->origin = msg->origin;
	track->version = msg->version;
	track->stored = msg->stored;
	mismatch = cman_options_compare(&sm->options, &msg->options);
	/* Two tables of one origin are nobody's mistake, and have the same indexes. */
	if (mismatch == CMAN_OPT_NODELIST && cman_has_same_origin(sm, track)) {
		track->mismatch = mismatch;
		return;
	}
	if (mismatch && mismatch != track->mismatch)
		cman_log(sm, CMAN_LOG_REFUSED, index, mismatch,
			 cman_pack_timing(track));
	track->mismatch = mismatch;
	/* Sets mean other nodes there. */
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

void cman_detect_unknown_node(struct cman_sm *sm, u32 nodeid, enum cman_role role)
{
	sm->detect.unknown.unlisted_ms = sm->now;
	record_unknown_node(sm, nodeid, role);
}

void cman_detect_tombstoned_node(struct cman_sm *sm, u32 nodeid, enum cman_role role)
{
	if (role == CMAN_ROLE_MEMBER)
		cman_detect_unknown_node(sm, nodeid, role);
	else
		forget_unknown_node(&sm->detect.unknown, nodeid);
}

int cman_detect_confirm_off(struct cman_sm *sm, u32 nodeid)
{
	if (cman_is_recent(sm, sm->detect.unknown.unlisted_ms))
		return -EADDRINUSE;
	forget_unknown_node(&sm->detect.unknown, nodeid);
	return 0;
}

/* A node of the table is none, once its own table is the same, or an older one. */
static void check_peer_nodelist(struct cman_sm *sm, u32 index, const struct cman_msg *msg)
{
	u32 nodeid = cman_nodeid(sm, index);
	const struct cman_nodelist *own = &sm->config.nodes;
	/* Two people have forced a table each. */
	bool conflict = msg->version == own->version && !cman_is_joint(own) &&
			msg->options.nodelist_digest != sm->options.nodelist_digest;

	if (msg->origin != cman_origin(sm) || msg->version > own->version || conflict)
		record_unknown_node(sm, nodeid, msg->role);
	else
		forget_unknown_node(&sm->detect.unknown, nodeid);
}

void cman_detect_recv_hello(struct cman_sm *sm, const struct cman_from *from,
			    const struct cman_msg *msg)
{
	struct cman_peer *peer = &sm->detect.peers[from->index];

	if (!from->member && peer->other.incarnation != from->incarnation)
		peer->prev_other_rx_ms = peer->other.last_rx_ms;
	update_track(sm, from->index, from->member ? &peer->member : &peer->other,
		     from->incarnation, msg);
	check_peer_nodelist(sm, from->index, msg);
	/* Another incarnation does not bring back the member that was lost. */
	if (from->member || !(sm->members & cman_bit(from->index)))
		sm->detect.lost &= ~cman_bit(from->index);
}

void cman_detect_nodelist_changed(struct cman_sm *sm, cman_set renumbered)
{
	struct cman_unknown_nodes *unknown = &sm->detect.unknown;
	u32 i;

	/* P9 waits for silent ones, too. But a person has said that they are off. */
	if (sm->config.nodes.forced && !cman_is_recent(sm, unknown->unlisted_ms))
		unknown->nr_members = 0;
	cman_for_each(i, renumbered)
		memset(&sm->detect.peers[i], 0, sizeof(sm->detect.peers[i]));
	sm->detect.unreachable = (sm->detect.unreachable | renumbered) & cman_monitored_nodes(sm);
	cman_for_each(i, cman_set_below(sm->config.nodes.nr)) {
		struct cman_track *other = &sm->detect.peers[i].other;

		/* Its next HELLO says more. */
		if (other->nodelist_digest != sm->options.nodelist_digest)
			other->mismatch = CMAN_OPT_NODELIST;
		/* P8 covers it now. */
		if (sm->all & cman_bit(i))
			forget_unknown_node(unknown, cman_nodeid(sm, i));
	}
}

void cman_detect_update_slot(struct cman_sm *sm, u32 index, u64 slot)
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
			/* It was heard since, before it was a member. */
			if (member->last_rx_ms)
				sm->detect.lost &= ~cman_bit(i);
			peer->suspect = false;
			sm->detect.missed &= ~cman_bit(i);
			member->incarnation = entry->incarnation;
			member->slot = sm->view_slot - 1;
		}
		member->deadline_ms = max_t(u64, member->deadline_ms,
					    sm->now + cman_hold_ms(sm));
		peer->failed_since_ms = 0;
	}
	sm->detect.missed &= sm->members;
	sm->detect.unreachable &= ~sm->members;
	sm->detect.dead = 0;
	sm->detect.evict = 0;
}

void cman_detect_nodes_lost(struct cman_sm *sm, cman_set nodes)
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
 * All others get that time in addition, to be heard and to come back. What this
 * node held against them before begins anew, so that there is a heartbeat to hear
 * better. But only once: a node that is late all the time must still be able to
 * remove the dead.
 */
void cman_detect_after_pause(struct cman_sm *sm, u32 late_ms)
{
	bool first = sm->now - sm->detect.starved_ms > cman_detection_ms(sm);
	u32 i;

	cman_for_each(i, cman_monitored_nodes(sm)) {
		struct cman_peer *peer = &sm->detect.peers[i];

		peer->member.deadline_ms += late_ms;
		peer->other.deadline_ms += late_ms;
		if (first)
			peer->failed_since_ms = 0;
	}
	sm->detect.regained_ms = cman_postpone(sm, sm->detect.regained_ms, late_ms);
	if (first)
		cman_log(sm, CMAN_LOG_STARVED, sm->self, late_ms, 0);
	sm->detect.starved_ms = sm->now;
}

static cman_set find_unreachable(const struct cman_sm *sm)
{
	cman_set unreachable = 0;
	u32 i;

	cman_for_each(i, cman_monitored_nodes(sm)) {
		bool member = sm->members & cman_bit(i);
		const struct cman_track *track = &sm->detect.peers[i].other;

		if (member)
			track = &sm->detect.peers[i].member;
		if ((member && cman_in_other_cluster(sm, track)) ||
		    !track->deadline_ms || sm->now >= track->deadline_ms ||
		    track->stalled || (sm->detect.lost & cman_bit(i)))
			unreachable |= cman_bit(i);
	}
	return unreachable;
}

/* Two machines with one nodeid, or one that restarted a moment ago. */
static cman_set find_duplicates(const struct cman_sm *sm)
{
	cman_set duplicates = 0;
	u32 i;

	cman_for_each(i, cman_monitored_nodes(sm)) {
		if (cman_is_recent(sm, sm->detect.peers[i].other.last_rx_ms) &&
		    cman_prev_incarnation_alive(sm, i))
			duplicates |= cman_bit(i);
	}
	return duplicates;
}

static void report_suspects(struct cman_sm *sm)
{
	u32 i;

	cman_for_each(i, sm->members & cman_monitored_nodes(sm)) {
		struct cman_peer *peer = &sm->detect.peers[i];
		bool suspect = sm->detect.unreachable & cman_bit(i);
		struct cman_action *action;

		if (suspect == peer->suspect &&
		    !(peer->unreported && peer->member.last_rx_ms))
			continue;
		action = cman_emit(sm, CMAN_ACT_SUSPECT);
		if (!action)
			return;
		peer->suspect = suspect;
		peer->unreported = false;
		action->suspect.nodeid = cman_nodeid(sm, i);
		action->suspect.suspect = suspect;
		action->suspect.reason = !suspect ? CMAN_SUSPECT_NONE :
			sm->detect.lost & cman_bit(i) ? CMAN_SUSPECT_LOST :
			peer->member.stalled ? CMAN_SUSPECT_STALLED :
					       CMAN_SUSPECT_SILENT;
	}
}

/* The word of each member that is about the view of this node. */
static void gather_evidence(const struct cman_sm *sm, struct cman_evidence *evidence)
{
	u32 i;

	evidence->members = sm->members;
	evidence->reporters = cman_self(sm);
	evidence->unreachable[sm->self] = sm->detect.unreachable & sm->members;
	cman_for_each(i, cman_reachable_members(sm)) {
		const struct cman_track *track = &sm->detect.peers[i].member;

		if (!cman_in_same_view(sm, track))
			continue;
		evidence->reporters |= cman_bit(i);
		evidence->unreachable[i] = track->unreachable & sm->members;
	}
}

/* Are enough members heard to decide? */
static bool majority_is_reachable(const struct cman_sm *sm)
{
	cman_set reachable = sm->members & ~sm->detect.unreachable;

	return cman_is_majority(sm, reachable);
}

/* Did a quorum meet again, or a node come back to it, less than @ms ago? */
static bool quorum_regained_within(const struct cman_sm *sm, u64 ms)
{
	return sm->detect.regained_ms &&
	       sm->now - sm->detect.regained_ms < max_t(u64, ms, cman_detection_ms(sm));
}

/*
 * A switch that restarts brings its ports up one after the other, so members that were
 * unreachable during a loss of quorum get a grace period to return. A long outage suggests
 * a restart, and a short one a failover; meanwhile a node that has really failed blocks
 * all others. The grace period is therefore twice as long as the outage so far.
 */
static u32 grace_period_ms(const struct cman_sm *sm)
{
	u64 ms = max_t(u64, 2 * (sm->now - sm->detect.outage_start_ms), QUORUM_HOLDOFF_MS);

	return (u32)min_t(u64, ms, QUORUM_HOLDOFF_MS + sm->config.join_wait_ms);
}

/* Members in their grace period. One that has certainly ended, or has restarted, has none. */
static cman_set find_members_in_grace(const struct cman_sm *sm)
{
	cman_set found = 0;
	u32 i;

	if (!quorum_regained_within(sm, sm->detect.grace_ms))
		return 0;
	cman_for_each(i, sm->detect.missed & sm->members)
		if (!cman_is_recent(sm, sm->detect.peers[i].other.last_rx_ms))
			found |= cman_bit(i);
	return found & ~cman_ended_acceptors(sm);
}

/* With each one that comes back the others get their full time again. */
static void update_grace_period(struct cman_sm *sm)
{
	struct cman_detect *detect = &sm->detect;
	bool majority = majority_is_reachable(sm);

	/* Another loss of quorum within the grace period belongs to the same outage. */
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
	if (!detect->in_grace && find_members_in_grace(sm))
		cman_log(sm, CMAN_LOG_GRACE_PERIOD, sm->self,
			 max_t(u64, detect->grace_ms, cman_detection_ms(sm)) / 1000,
			 cman_set_to_u64(find_members_in_grace(sm)));
	detect->in_grace = find_members_in_grace(sm);
}

/*
 * Members that have time to come back, by the word of any: this node may be new, or have
 * stood still.
 */
static cman_set members_in_grace_anywhere(const struct cman_sm *sm)
{
	cman_set in_grace = sm->detect.in_grace;
	u32 i;

	if (!majority_is_reachable(sm))
		return 0;
	cman_for_each(i, cman_reachable_members(sm)) {
		const struct cman_track *track = &sm->detect.peers[i].member;

		if (cman_in_same_view(sm, track))
			in_grace |= track->in_grace;
	}
	return in_grace;
}

static cman_set find_accusers(const struct cman_evidence *evidence, u32 i)
{
	cman_set set = 0;
	u32 k;

	cman_for_each(k, evidence->reporters)
		if (evidence->unreachable[k] & cman_bit(i))
			set |= cman_bit(k);
	return set;
}

/* For a heartbeat or two a death looks like a broken link: not all have noticed it. */
static void log_failed_member(struct cman_sm *sm, u32 i, bool silent,
			      const struct cman_evidence *evidence)
{
	struct cman_peer *peer = &sm->detect.peers[i];

	if (peer->failure_logged)
		return;
	if (silent)
		cman_log(sm, CMAN_LOG_DEAD, i,
			 cman_set_to_u64(find_accusers(evidence, i)), 0);
	else if ((sm->detect.evict & cman_bit(i)) &&
		 sm->now - peer->failed_since_ms >= 2 * sm->config.heartbeat_ms)
		cman_log(sm, CMAN_LOG_EVICT, i,
			 cman_set_to_u64(sm->detect.unreachable), 0);
	else
		return;
	peer->failure_logged = true;
}

static void evaluate_members(struct cman_sm *sm)
{
	struct cman_detect *detect = &sm->detect;
	cman_set ended = cman_ended_acceptors(sm);
	cman_set failed, silent, was_dead = detect->dead;
	struct cman_evidence evidence;
	u32 i;

	update_grace_period(sm);
	gather_evidence(sm, &evidence);
	silent = cman_find_dead(&evidence);
	detect->dead = silent | (sm->members & ended);
	/* A link is not broken while the node at its other end has time to come back. */
	detect->evict = cman_choose_evictions(&sm->config.nodes, &evidence,
					      detect->dead | members_in_grace_anywhere(sm));
	failed = detect->dead | detect->evict;
	cman_for_each(i, sm->members) {
		struct cman_peer *peer = &detect->peers[i];

		/* A node that is heard again is given the time of a broken link. */
		if (!(failed & cman_bit(i)) ||
		    (was_dead & ~detect->dead & cman_bit(i)))
			peer->failed_since_ms = 0;
		if ((failed & cman_bit(i)) && !peer->failed_since_ms) {
			peer->failed_since_ms = sm->now;
			peer->failure_logged = false;
		}
		if (failed & cman_bit(i))
			log_failed_member(sm, i, silent & cman_bit(i), &evidence);
	}
}

void cman_detect_tick(struct cman_sm *sm)
{
	sm->detect.unreachable = find_unreachable(sm);
	sm->detect.duplicates = find_duplicates(sm);
	if (sm->role != CMAN_ROLE_MEMBER)
		return;
	report_suspects(sm);
	evaluate_members(sm);
}

static bool any_failed_for(const struct cman_sm *sm, cman_set set, u64 age_ms)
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
 * One heartbeat after the first member is known to be dead, all that are dead go
 * together. A broken link is given longer: it may turn out as a death that others
 * have not noticed yet, or heal. While there is no quorum, each of them has to end or
 * come back in any case.
 */
cman_set cman_detect_members_to_remove(const struct cman_sm *sm)
{
	const struct cman_detect *detect = &sm->detect;
	u32 heartbeat_ms = sm->config.heartbeat_ms;
	u64 link_ms = (u64)heartbeat_ms * (sm->config.dead_threshold / 2 + 3);
	cman_set dead = detect->dead & ~members_in_grace_anywhere(sm), remove = 0;

	if (majority_is_reachable(sm) &&
	    (sm->link_unstable || quorum_regained_within(sm, QUORUM_HOLDOFF_MS)))
		return 0;
	if (any_failed_for(sm, dead, heartbeat_ms))
		remove |= dead;
	if (any_failed_for(sm, detect->evict, link_ms))
		remove |= detect->evict;
	return remove;
}
