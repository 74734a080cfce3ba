// SPDX-License-Identifier: GPL-2.0-only
/* See change.h. Pure. */
#include "reconfig.h"
#include "liveness.h"
#include "emit.h"

/* Ahead of what the nodes that are off can have made by changes. Two forced tables can tie. */
#define FORCED_STEPS	0x10000

static bool is_majority_of(const struct cman_nodes *nodes, cman_set set)
{
	return cman_has_votes(nodes, set, cman_majority(nodes, cman_all(nodes)));
}

cman_set cman_change_stored(const struct cman_sm *sm, u64 number)
{
	cman_set set = sm->change.stored > number ? cman_self(sm) : 0;
	u32 i;

	cman_for_each(i, sm->members & cman_watched(sm))
		if (sm->detect.peers[i].member.stored > number)
			set |= cman_bit(i);
	return set;
}

/* T2 */
static bool is_stored(const struct cman_sm *sm)
{
	const struct cman_nodes *own = &sm->config.nodes;

	return is_majority_of(own, cman_change_stored(sm, own->number));
}

/* An earlier release stores no table, and would not understand the view. */
static bool all_can_store(const struct cman_sm *sm)
{
	return cman_change_stored(sm, 0) == sm->members;
}

/* Would the cluster keep its quorum? Nodes that have @joint already join when it has, too. */
static bool keeps_quorum(const struct cman_sm *sm, const struct cman_nodes *joint)
{
	u64 digest = cman_nodes_digest(joint, joint->origin);
	cman_set here = sm->members & ~sm->detect.unheard;
	u32 i;

	cman_for_each(i, cman_watched(sm)) {
		const struct cman_track *other = &sm->detect.peers[i].other;

		if (cman_heard_lately(sm, other->heard_ms) && other->table_digest == digest)
			here |= cman_bit(i);
	}
	return is_majority_of(joint, here & cman_welcome(joint));
}

/* T4: each node keeps its index. T3: a node goes only after it was removed, and has left. */
static bool may_follow(const struct cman_sm *sm, const struct cman_nodes *next)
{
	cman_set goes = sm->all & ~cman_all(next);

	return cman_keeps_indexes(next, &sm->config.nodes) && !(goes & (sm->members | sm->welcome));
}

static void make_plain(struct cman_nodes *nodes, u64 number)
{
	u32 i;

	nodes->number = number;
	nodes->forced = false;
	cman_for_each(i, cman_below(nodes->nr)) {
		nodes->node[i].votes_before = 0;
		nodes->node[i].standing_before = 0;
	}
}

static u32 votes_in(const struct cman_nodes *nodes, u32 index)
{
	return index < nodes->nr ? nodes->node[index].votes : 0;
}

static u8 standing_in(const struct cman_nodes *nodes, u32 index)
{
	return index < nodes->nr ? nodes->node[index].standing : CMAN_GONE;
}

static void make_joint(struct cman_nodes *nodes, const struct cman_nodes *before)
{
	u32 i;

	nodes->number = before->number + 1;
	cman_for_each(i, cman_below(nodes->nr)) {
		nodes->node[i].votes_before = votes_in(before, i);
		nodes->node[i].standing_before = standing_in(before, i);
	}
}

static void send_table(struct cman_sm *sm, u32 index, u8 type, const struct cman_nodes *nodes)
{
	struct cman_put w = { .p = sm->buf, .max = CMAN_VALUE_MAX };
	struct cman_msg msg;

	cman_nodes_put(&w, nodes);
	cman_msg_start(sm, &msg, type);
	msg.value = sm->buf;
	msg.value_len = w.len;
	cman_send(sm, cman_bit(index), &msg);
}

/* The coordinator tries for one detection time. Whoever still wants it then asks again. */
static void want(struct cman_sm *sm, const struct cman_nodes *joint)
{
	sm->change.wanted = *joint;
	sm->change.until_ms = sm->now + cman_dead_ms(sm);
}

static int begin(struct cman_sm *sm, struct cman_nodes *next)
{
	const struct cman_nodes *own = &sm->config.nodes;
	u32 coordinator = cman_coordinator(sm);

	if (sm->role != CMAN_ROLE_MEMBER || !sm->quorate.yes)
		return -ENOTCONN;
	if (!all_can_store(sm))
		return -EPROTONOSUPPORT;
	if (!cman_is_majority(sm, sm->members))
		return -ENOLINK;
	if (cman_is_joint(own) || !is_stored(sm) || coordinator == CMAN_NOBODY)
		return -EBUSY;
	make_joint(next, own);
	if (!keeps_quorum(sm, next))
		return -ENOLINK;
	if (coordinator == sm->self)
		want(sm, next);
	else
		send_table(sm, coordinator, CMAN_MSG_CHANGE, next);
	return 0;
}

/* A node that has just started, or stood still, hears nobody. */
static bool has_listened(const struct cman_sm *sm)
{
	u64 since_ms = sm->role == CMAN_ROLE_MEMBER ? sm->quorate.last_ms : sm->join.seek_since_ms;

	since_ms = max_t(u64, sm->quorate.yes ? 0 : since_ms, sm->detect.starved_ms);
	return sm->now - since_ms >= sm->config.formation_wait_ms;
}

/*
 * The person states that only the nodes which stay in @next run. They must be heard, and know
 * what this node knows: then no running node has a decision that the rest could lose.
 */
static int force(struct cman_sm *sm, struct cman_nodes *next)
{
	cman_set stay = cman_welcome(next), heard = cman_heard(sm);
	u64 number = sm->config.nodes.number;
	u32 i;

	/* With two_node one member has a quorum, but not the majority that a change needs. */
	if (sm->quorate.yes && cman_is_majority(sm, sm->members))
		return -EISCONN;
	if (cman_has_notice(sm))
		return -EIDRM;
	if (!has_listened(sm))
		return -EBUSY;
	if ((heard & sm->welcome & ~stay) ||
	    cman_heard_lately(sm, sm->detect.outsiders.stranger_ms))
		return -EADDRINUSE;
	if (stay & ~heard)
		return -ENOLINK;
	cman_for_each(i, stay & cman_watched(sm)) {
		const struct cman_peer *peer = &sm->detect.peers[i];

		if (cman_heard_lately(sm, peer->other.heard_ms) ?
		    peer->other.role == CMAN_ROLE_MEMBER || peer->other.number > number :
		    peer->member.slot > sm->paxos.slot)
			return -EBUSY;
	}
	next->number = (number & ~1ULL) + FORCED_STEPS;
	next->forced = true;
	return 0;
}

/* Does it fit into the largest view, and on the disk? */
static bool fits(struct cman_sm *sm, const struct cman_nodes *nodes)
{
	u32 nr = cman_size(sm->all | cman_all(nodes));
	u32 room = min_t(u32, CMAN_VALUE_MAX - CMAN_VIEW_MAX(nr, nodes->nr - nr), CMAN_TABLE_MAX);
	/* The joint table may take a byte more for each node, and has its true number. */
	struct cman_put w = { .p = sm->buf, .max = room - nodes->nr - sizeof(u64) };

	cman_nodes_put(&w, nodes);
	return !w.bad;
}

const struct cman_nodes *cman_change_asked(struct cman_sm *sm, const struct cman_nodes *wanted,
					   bool forces)
{
	const struct cman_nodes *own = &sm->config.nodes;
	struct cman_nodes *next = &sm->change.scratch;
	int *result = &sm->out->result;

	if (wanted->nr > CMAN_NODES_MAX) {
		*result = -EINVAL;
		return NULL;
	}
	*next = *wanted;
	make_plain(next, 2);
	next->origin = cman_origin(sm);
	if (wanted->number != own->number)
		*result = -ESTALE;
	else if (cman_nodes_check(next) || !may_follow(sm, next))
		*result = -EINVAL;
	else if (!fits(sm, next))
		*result = -E2BIG;
	else
		*result = forces ? force(sm, next) : begin(sm, next);
	return forces && !*result ? next : NULL;
}

/* A stranger who plays notices again makes a node that is gone send heartbeats at any speed. */
static bool may_answer(struct cman_sm *sm, u32 index)
{
	struct cman_change *change = &sm->change;

	if (sm->now - change->answered_ms >= sm->config.heartbeat_ms) {
		change->answered = 0;
		change->answered_ms = sm->now;
	}
	if (change->answered & cman_bit(index))
		return false;
	change->answered |= cman_bit(index) & ~sm->all;
	return true;
}

void cman_change_hello(struct cman_sm *sm, u32 index, const struct cman_msg *msg)
{
	const struct cman_nodes *own = &sm->config.nodes;

	if (msg->origin != cman_origin(sm) || msg->number >= own->number)
		return;
	/* A new key is not for the disk of a node that was removed. */
	if (own->nr_keys > 1 && !(sm->welcome & cman_bit(index)))
		return;
	/* Among members, views bring the tables. */
	if (sm->role == CMAN_ROLE_MEMBER && msg->role == CMAN_ROLE_MEMBER && !own->forced)
		return;
	if (may_answer(sm, index))
		send_table(sm, index, CMAN_MSG_TABLE, own);
}

static bool is_made_from(const struct cman_nodes *joint, const struct cman_nodes *own)
{
	u32 i;

	if (joint->number != own->number + 1 || !cman_is_joint(joint))
		return false;
	cman_for_each(i, cman_below(joint->nr))
		if (joint->node[i].votes_before != votes_in(own, i) ||
		    joint->node[i].standing_before != standing_in(own, i))
			return false;
	return true;
}

/*
 * A joint table may also come from a node that stored it just before a power cut, after which
 * the others formed a cluster without that node. A disk never goes back, so they finish the change.
 */
enum cman_drop cman_change_offered(struct cman_sm *sm, const struct cman_msg *msg,
				   const struct cman_nodes **take)
{
	struct cman_get r = { .p = msg->value, .len = msg->value_len };
	const struct cman_nodes *own = &sm->config.nodes;
	struct cman_nodes *next = &sm->change.scratch;

	if (!sm->change.stored || sm->busy || sm->leave.lingering)
		return CMAN_DROP_STATE;
	if (!cman_nodes_get(&r, next) || r.len)
		return CMAN_DROP_RANGE;
	if (next->origin != cman_origin(sm) || cman_index(next, sm->config.nodeid) == CMAN_NOBODY)
		return CMAN_DROP_OPTIONS;
	if (next->number <= own->number)
		return CMAN_DROP_STALE;
	if (sm->role != CMAN_ROLE_MEMBER) {
		if (msg->type != CMAN_MSG_TABLE)
			return CMAN_DROP_STATE;
		*take = next;
	} else if (next->forced && sm->quorate.yes) {
		/* The person was wrong. */
		cman_log(sm, CMAN_LOG_FORCED_IN_VAIN, sm->self, next->number, 0);
		return CMAN_DROP_STATE;
	} else if (may_follow(sm, next) && next->forced) {
		*take = next;
	} else if (may_follow(sm, next) && is_made_from(next, own)) {
		want(sm, next);
	} else {
		return CMAN_DROP_STATE;
	}
	return CMAN_DROP_NONE;
}

const struct cman_nodes *cman_change_next(struct cman_sm *sm)
{
	const struct cman_nodes *own = &sm->config.nodes;
	struct cman_change *change = &sm->change;

	if (own->forced && own->number != sm->state.nodes.number)
		return own;
	if (cman_is_joint(own)) {
		if (!is_stored(sm))
			return NULL;
		change->scratch = *own;
		make_plain(&change->scratch, own->number + 1);
		return &change->scratch;
	}
	if (sm->now >= change->until_ms || change->wanted.number != own->number + 1 ||
	    !all_can_store(sm) || !keeps_quorum(sm, &change->wanted))
		return NULL;
	return &change->wanted;
}

bool cman_change_is_outdated(const struct cman_sm *sm)
{
	/* Silent members may come back, with the network. Not those that have restarted. */
	cman_set silent = sm->members & sm->detect.unheard;
	u32 i;

	if (sm->now - sm->quorate.last_ms < 2 * cman_hold_ms(sm))
		return false;
	cman_for_each(i, silent ?: cman_watched(sm)) {
		const struct cman_track *other = &sm->detect.peers[i].other;

		if (cman_heard_lately(sm, other->heard_ms) && other->role != CMAN_ROLE_MEMBER &&
		    cman_is_kin(sm, other) && other->number >= sm->config.nodes.number &&
		    other->table_digest != sm->options.table_digest)
			return true;
	}
	return false;
}
