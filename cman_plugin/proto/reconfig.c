// SPDX-License-Identifier: GPL-2.0-only
/*
 * Online changes of the nodelist, using a joint configuration as in Raft. A change takes two steps,
 * and each step is decided as a new view.
 *
 *	any member		coordinator			all members
 *	request() -- joint -->	recv_nodelist()
 *				view with the joint nodelist --> install and store
 *				<-- HELLO with the stored version --
 *				view with the new nodelist ----> install and store
 *
 * While the nodelist is joint, decisions need a majority of both the old and the new votes, and
 * added nodes cannot join yet (safety.rst, T1). A new version is created only after a majority has
 * stored the previous version (safety.rst, T2). A non-member adopts any newer nodelist, and joins
 * or forms a cluster only if the other nodes have the same nodelist. A member without a majority
 * adopts the next step of an interrupted change, so that it can admit the nodes that have already
 * stored that step (safety.rst, T6).
 */
#include "emit.h"
#include "liveness.h"
#include "reconfig.h"

/*
 * Forcing a nodelist advances its version by this amount, so that it is newer than any nodelist
 * that a powered-off node may have stored.
 */
#define FORCED_VERSION_STEP	0x10000

cman_set cman_members_with_stored_version(const struct cman_sm *sm, u64 version)
{
	cman_set set = sm->reconfig.stored > version ? cman_self_bit(sm) : 0;
	u32 i;

	cman_for_each(i, sm->members & cman_monitored_nodes(sm))
		if (sm->detect.peers[i].member.stored > version)
			set |= cman_bit(i);
	return set;
}

/* Return true if a majority has stored the current nodelist on disk (safety.rst, T2). */
static bool nodelist_is_stored_by_majority(const struct cman_sm *sm)
{
	return cman_is_majority(sm, cman_members_with_stored_version(sm, sm->config.nodes.version));
}

/* A new member does not count until its HELLO has reported a stored nodelist. */
static bool all_members_can_store_nodelist(const struct cman_sm *sm)
{
	return cman_members_with_stored_version(sm, 0) == sm->members;
}

/*
 * Return true if the reachable members would have quorum under @joint. Include the votes of live
 * non-members that already use @joint.
 */
static bool joint_nodelist_has_quorum(const struct cman_sm *sm, const struct cman_nodelist *joint)
{
	u64 digest = cman_nodelist_digest(joint, joint->origin);
	cman_set present = sm->members & ~sm->detect.unreachable;
	u32 i;

	cman_for_each(i, cman_monitored_nodes(sm)) {
		const struct cman_track *other = &sm->detect.peers[i].other;

		if (cman_rx_is_recent(sm, other->last_rx_ms) && other->nodelist_digest == digest)
			present |= cman_bit(i);
	}
	return cman_has_majority(joint, present & cman_nodes_eligible_to_join(joint),
				 sm->config.tie_breaker);
}

/*
 * Return true if @next may replace the current nodelist: every node keeps its index, and each new
 * tombstone is a node that was already removed and is no longer a member (safety.rst, T3 and T4).
 */
static bool is_valid_next_nodelist(const struct cman_sm *sm, const struct cman_nodelist *next)
{
	cman_set dropped = sm->all & ~cman_configured_nodes(next);

	return cman_nodelist_preserves_indexes(next, &sm->config.nodes) &&
	       !(dropped & (sm->members | sm->eligible));
}

static void nodelist_finalize_joint_config(struct cman_nodelist *nodes, u64 version)
{
	u32 i;

	nodes->version = version;
	nodes->forced = false;
	cman_for_each(i, cman_indexes_below(nodes->nr)) {
		nodes->node[i].old_votes = 0;
		nodes->node[i].old_state = 0;
	}
}

static u32 node_votes_by_index(const struct cman_nodelist *nodes, u32 index)
{
	return index < nodes->nr ? nodes->node[index].votes : 0;
}

static u8 node_state_by_index(const struct cman_nodelist *nodes, u32 index)
{
	return index < nodes->nr ? nodes->node[index].state : CMAN_NODE_TOMBSTONE;
}

static void nodelist_enter_joint_config(struct cman_nodelist *nodes,
					const struct cman_nodelist *old)
{
	u32 i;

	nodes->version = old->version + 1;
	cman_for_each(i, cman_indexes_below(nodes->nr)) {
		nodes->node[i].old_votes = node_votes_by_index(old, i);
		nodes->node[i].old_state = node_state_by_index(old, i);
	}
}

static void reconfig_send_nodelist(struct cman_sm *sm, u32 index, u8 type,
				   const struct cman_nodelist *nodes)
{
	struct cman_writer w = { .p = sm->buf, .max = CMAN_VALUE_MAX };
	struct cman_msg msg;

	cman_nodelist_encode(&w, nodes);
	cman_msg_init(sm, &msg, type);
	msg.value = sm->buf;
	msg.value_len = w.len;
	cman_send(sm, cman_bit(index), &msg);
}

/* Record a requested nodelist change. The request expires after the failure detection time. */
static void reconfig_save_request(struct cman_sm *sm, const struct cman_nodelist *joint)
{
	if (sm->now >= sm->reconfig.until_ms || sm->reconfig.requested.version != joint->version)
		sm->reconfig.since_ms = sm->now;
	sm->reconfig.requested = *joint;
	sm->reconfig.until_ms = sm->now + cman_failure_timeout_ms(sm);
}

/*
 * Carry the outdated flags over to @next. A node that was missing when quorum was forced stays
 * outdated until it has stored the current nodelist, or is removed.
 */
static void carry_over_outdated_flags(const struct cman_sm *sm, struct cman_nodelist *next)
{
	const struct cman_nodelist *own = &sm->config.nodes;
	cman_set outdated = cman_nodes_with_outdated_nodelist(own) &
			    ~cman_members_with_stored_version(sm, own->version);
	u32 i;

	for (i = 0; i < next->nr; i++)
		next->node[i].outdated = (outdated & cman_bit(i)) &&
					 next->node[i].state == CMAN_NODE_ACTIVE;
}

/*
 * Store in @next the nodelist version and the votes that applied before quorum was forced. They are
 * needed only while @next has outdated nodes (nodes that were missing when quorum was forced).
 */
static void save_votes_before_forced_quorum(const struct cman_sm *sm, struct cman_nodelist *next)
{
	const struct cman_nodelist *own = &sm->config.nodes;
	bool has_base = cman_nodes_with_outdated_nodelist(next);
	u32 i;

	next->base_version = has_base ? cman_version_before_forced_quorum(own) : 0;
	for (i = 0; i < next->nr; i++) {
		const struct cman_node *node = &own->node[i];
		u32 *votes = &next->node[i].base_votes;

		if (!has_base || i >= own->nr)
			*votes = 0;
		else if (cman_nodes_with_outdated_nodelist(own))
			*votes = node->base_votes;
		else
			*votes = node->votes;
	}
}

static cman_set added_nodes(const struct cman_sm *sm, const struct cman_nodelist *next)
{
	return cman_configured_nodes(next) & ~sm->all;
}

static int reconfig_start(struct cman_sm *sm, struct cman_nodelist *next)
{
	const struct cman_nodelist *own = &sm->config.nodes;
	u32 coordinator = cman_coordinator(sm);

	if (sm->role != CMAN_ROLE_MEMBER || !sm->quorate.is_quorate)
		return -ENOTCONN;
	if (!all_members_can_store_nodelist(sm))
		return -EPROTONOSUPPORT;
	if (!cman_is_majority(sm, sm->members))
		return -ENOLINK;
	if (cman_is_joint_config(own) || !nodelist_is_stored_by_majority(sm) ||
	    coordinator == CMAN_NO_INDEX)
		return -EBUSY;
	/*
	 * Refuse to add a node until the nodes that were missing when quorum was forced have stored
	 * the current nodelist. Those nodes could form their own cluster, and would not fence a
	 * node that their old nodelist lacks (safety.rst, T5).
	 */
	if (cman_nodes_with_outdated_nodelist(next) && added_nodes(sm, next))
		return -EHOSTDOWN;
	nodelist_enter_joint_config(next, own);
	if (!joint_nodelist_has_quorum(sm, next))
		return -ENOLINK;
	if (coordinator == sm->self)
		reconfig_save_request(sm, next);
	else
		reconfig_send_nodelist(sm, coordinator, CMAN_MSG_RECONFIG, next);
	return 0;
}

/*
 * True if this node has had time to discover its live peers since it began discovery, lost quorum
 * or was last paused.
 */
static bool discovery_time_has_elapsed(const struct cman_sm *sm)
{
	u64 since_ms = sm->role == CMAN_ROLE_MEMBER ? sm->quorate.last_ms :
						      sm->join.discovery_start_ms;

	since_ms = max_t(u64, sm->quorate.is_quorate ? 0 : since_ms, sm->detect.starved_ms);
	return sm->now - since_ms >= cman_formation_wait_ms(sm);
}

/*
 * Return the nodes that must be running for nodelist @next to be forced. All other nodes are
 * assumed to be powered off.
 */
static cman_set nodes_required_to_be_running(const struct cman_sm *sm,
					     const struct cman_nodelist *next, cman_set live)
{
	cman_set eligible = cman_nodes_eligible_to_join(next);
	cman_set staying = eligible & added_nodes(sm, next);
	u32 i;

	/*
	 * If @next removes nodes, all remaining nodes must be running, because the administrator
	 * has confirmed only the removed nodes as powered off.
	 */
	cman_for_each(i, sm->all & ~eligible)
		if (sm->config.nodes.node[i].state == CMAN_NODE_ACTIVE)
			return eligible;
	cman_for_each(i, eligible)
		if (next->node[i].votes ||
		    ((live & cman_bit(i)) && !node_votes_by_index(&sm->config.nodes, i)))
			staying |= cman_bit(i);
	return staying;
}

/*
 * Prepare @next as a forced nodelist, which either removes nodes or takes their votes away. The
 * administrator asserts that those nodes are powered off. Fail if any of the remaining nodes is
 * down, or knows a more recent Paxos decision or nodelist than this node does, because a decision
 * could then be lost.
 */
static int reconfig_prepare_forced_nodelist(struct cman_sm *sm, struct cman_nodelist *next)
{
	cman_set live = cman_live_nodes(sm), staying = nodes_required_to_be_running(sm, next, live);
	u64 version = sm->config.nodes.version;
	u32 i;

	/*
	 * Refuse to force the nodelist while a normal change is possible, that is, while the
	 * cluster is quorate and its members hold a majority of the votes.
	 */
	if (sm->quorate.is_quorate && cman_is_majority(sm, sm->members))
		return -EISCONN;
	if (cman_has_removal_notice(sm))
		return -EIDRM;
	if (!discovery_time_has_elapsed(sm))
		return -EBUSY;
	if ((live & sm->eligible & ~staying) ||
	    cman_rx_is_recent(sm, sm->detect.unknown.unlisted_ms))
		return -EADDRINUSE;
	if (staying & ~live)
		return -ENOLINK;
	cman_for_each(i, staying & cman_monitored_nodes(sm)) {
		const struct cman_peer *peer = &sm->detect.peers[i];

		if (cman_rx_is_recent(sm, peer->other.last_rx_ms) ?
		    peer->other.role == CMAN_ROLE_MEMBER || peer->other.version > version :
		    peer->member.slot > sm->paxos.slot || peer->member.version > version)
			return -EBUSY;
	}
	cman_for_each(i, cman_nodes_eligible_to_join(next) & ~staying)
		next->node[i].outdated = true;
	save_votes_before_forced_quorum(sm, next);
	/*
	 * If quorum is forced again, the missing nodes may be using any nodelist that has existed
	 * since quorum was first forced, including one that this node has not seen. Their votes are
	 * therefore unknown.
	 */
	if (cman_nodes_with_outdated_nodelist(&sm->config.nodes))
		cman_for_each(i, cman_indexes_below(next->nr))
			next->node[i].base_votes = 0;
	if (!cman_nodelist_is_within_size_limit(sm, next))
		return -E2BIG;
	/*
	 * As in reconfig_start(), refuse to add a node while any node is outdated (was missing when
	 * quorum was forced). Also refuse to complete an interrupted change that adds a node,
	 * because the outdated nodes might not have stored that change (safety.rst, T5).
	 */
	if (cman_nodes_with_outdated_nodelist(next) &&
	    (cman_nodes_eligible_to_join(next) & ~sm->eligible))
		return -EHOSTDOWN;
	next->version = (version & ~1ULL) + FORCED_VERSION_STEP;
	next->forced = true;
	return 0;
}

bool cman_nodelist_is_within_size_limit(struct cman_sm *sm, const struct cman_nodelist *nodes)
{
	u32 nr = cman_set_weight(sm->all | cman_configured_nodes(nodes));
	u32 max_len = min_t(u32, CMAN_VALUE_MAX - CMAN_VIEW_MAX(nr, nodes->nr - nr),
			    CMAN_NODELIST_MAX);
	/*
	 * Leave room for the joint form, which needs one more byte per node and a longer version.
	 */
	struct cman_writer w = { .p = sm->buf, .max = max_len - nodes->nr - sizeof(u64) };

	cman_nodelist_encode(&w, nodes);
	return !w.error;
}

const struct cman_nodelist *cman_reconfig_handle_request(struct cman_sm *sm,
							 const struct cman_nodelist *requested,
							 bool force)
{
	const struct cman_nodelist *own = &sm->config.nodes;
	struct cman_nodelist *next = &sm->reconfig.scratch;
	int *result = &sm->out->result;
	u32 i;

	if (requested->nr > CMAN_NODES_MAX) {
		*result = -EINVAL;
		return NULL;
	}
	*next = *requested;
	nodelist_finalize_joint_config(next, 2);
	cman_for_each(i, cman_indexes_below(next->nr))
		next->node[i].witness = i < own->nr ? own->node[i].witness : CMAN_WITNESS_NONE;
	carry_over_outdated_flags(sm, next);
	save_votes_before_forced_quorum(sm, next);
	next->origin = cman_initial_nodelist_digest(sm);
	if (requested->version != own->version)
		*result = -ESTALE;
	else if (cman_nodelist_check(next) || !is_valid_next_nodelist(sm, next))
		*result = -EINVAL;
	else if (!cman_nodelist_is_within_size_limit(sm, next))
		*result = -E2BIG;
	else
		*result = force ? reconfig_prepare_forced_nodelist(sm, next) :
				  reconfig_start(sm, next);
	return force && !*result ? next : NULL;
}

/*
 * Rate limit the nodelists that are sent in reply to HELLOs. A deleted node gets at most one
 * nodelist per heartbeat interval, because an attacker can make such a node send HELLOs arbitrarily
 * often. Other nodes are not limited.
 *
 * Return true if a nodelist may be sent to node @index now.
 */
static bool reply_ratelimit_try_acquire(struct cman_sm *sm, u32 index)
{
	struct cman_reconfig *reconfig = &sm->reconfig;

	if (sm->now - reconfig->answered_ms >= sm->config.heartbeat_ms) {
		reconfig->answered = 0;
		reconfig->answered_ms = sm->now;
	}
	if (reconfig->answered & cman_bit(index))
		return false;
	reconfig->answered |= cman_bit(index) & ~sm->all;
	return true;
}

void cman_reconfig_recv_hello(struct cman_sm *sm, u32 index, const struct cman_msg *msg)
{
	const struct cman_nodelist *own = &sm->config.nodes;

	if (msg->origin != cman_initial_nodelist_digest(sm) || msg->version >= own->version)
		return;
	/*
	 * During a key rotation, the nodelist contains the new cluster key. Do not disclose that
	 * key to a removed node.
	 */
	if (own->nr_keys > 1 && !(sm->eligible & cman_bit(index)))
		return;
	/*
	 * Members receive normal nodelist changes in views. Only a nodelist that was forced or
	 * adopted has to be sent to members separately.
	 */
	if (sm->role == CMAN_ROLE_MEMBER && msg->role == CMAN_ROLE_MEMBER && !own->forced &&
	    !cman_nodelist_is_ahead_of_view(sm))
		return;
	/* Send only a stored nodelist, which cman_self_predates_forced_quorum() relies on. */
	if (cman_nodes_with_outdated_nodelist(own) && sm->reconfig.stored <= own->version)
		return;
	if (reply_ratelimit_try_acquire(sm, index))
		reconfig_send_nodelist(sm, index, CMAN_MSG_NODELIST, own);
}

static bool joint_nodelist_derives_from(const struct cman_nodelist *joint,
					const struct cman_nodelist *own)
{
	u32 i;

	if (joint->version != own->version + 1 || !cman_is_joint_config(joint))
		return false;
	cman_for_each(i, cman_indexes_below(joint->nr))
		if (joint->node[i].old_votes != node_votes_by_index(own, i) ||
		    joint->node[i].old_state != node_state_by_index(own, i))
			return false;
	return true;
}

/* Return true if @next is the nodelist that completes the change described by @joint. */
static bool nodelist_completes_change(const struct cman_nodelist *next,
				      const struct cman_nodelist *joint)
{
	return cman_is_joint_config(joint) && next->version == joint->version + 1 &&
	       cman_nodelist_digest(next, next->origin) == cman_final_nodelist_digest(joint);
}

/*
 * Return true if this member may adopt @next without waiting for a view that carries it. A member
 * that has lost its majority cannot decide such a view without the votes of the restarted nodes,
 * and those nodes cannot join until the member has their nodelist.
 *
 * The member advances at most one version beyond its view. The majorities of two consecutive
 * versions intersect, so the acceptors of a view still cannot decide two values (safety.rst, T6).
 */
static bool may_adopt_next_step(const struct cman_sm *sm, const struct cman_msg *msg,
				const struct cman_nodelist *next)
{
	const struct cman_nodelist *own = &sm->config.nodes;
	cman_set reachable = sm->members & ~sm->detect.unreachable;

	/* A RECONFIG message holds a mere request, whereas a NODELIST was once decided. */
	if (msg->type != CMAN_MSG_NODELIST || cman_nodelist_is_ahead_of_view(sm))
		return false;
	if (sm->quorate.is_quorate || cman_is_majority(sm, reachable) ||
	    (reachable & ~cman_members_with_stored_version(sm, 0)))
		return false;
	if (joint_nodelist_derives_from(next, own))
		return joint_nodelist_has_quorum(sm, next);
	return nodelist_completes_change(next, own);
}

/* Return true if @nodes is a joint nodelist that adds a node. */
static bool nodelist_is_adding_node(const struct cman_nodelist *nodes)
{
	u32 i;

	cman_for_each(i, cman_indexes_below(nodes->nr) & ~cman_nodes_eligible_to_join(nodes))
		if (nodes->node[i].state == CMAN_NODE_ACTIVE)
			return true;
	return false;
}

/*
 * Return true if the forced nodelist @next is based on an older nodelist than ours, and so lacks
 * one of our changes. Comparing versions is not enough, because two different joint nodelists can
 * have the same version. Quorum is never forced while a node is being added, so @next cannot derive
 * from our nodelist if ours is a joint nodelist that adds a node.
 */
static bool forced_nodelist_has_older_base(const struct cman_sm *sm,
					   const struct cman_nodelist *next)
{
	const struct cman_nodelist *own = &sm->config.nodes;

	if (cman_nodes_with_outdated_nodelist(own))
		return own->base_version > cman_version_before_forced_quorum(next);
	return own->version + nodelist_is_adding_node(own) >
	       cman_version_before_forced_quorum(next);
}

/*
 * Return true if this incarnation was already running when quorum was forced with nodelist @forced,
 * and has not joined a cluster since. No second cluster can then have fenced this node, or have
 * this node as a member (safety.rst, T5).
 *
 * The proof is a HELLO with an earlier nodelist from every other remaining node. A single such
 * HELLO is not enough, because its sender may have rebooted before it stored @forced. But at least
 * one remaining node stores @forced before it is sent in a NODELIST message, and never advertises
 * an earlier nodelist again.
 */
bool cman_self_predates_forced_quorum(const struct cman_sm *sm, const struct cman_nodelist *forced)
{
	cman_set peers = cman_nodes_eligible_to_join(forced) &
			 ~cman_nodes_with_outdated_nodelist(forced) & ~cman_self_bit(sm);

	return peers && !(peers & ~sm->join.met);
}

/*
 * Handle a received nodelist. A member treats a joint nodelist as a change request even if the
 * sender is not a member. The sender may have stored that nodelist just before a power failure, and
 * the cluster may then have formed without the sender. A stored version is never rolled back, so
 * the cluster completes the change.
 */
enum cman_drop cman_reconfig_recv_nodelist(struct cman_sm *sm, const struct cman_msg *msg,
					   const struct cman_nodelist **adopt)
{
	struct cman_reader r = { .p = msg->value, .len = msg->value_len };
	const struct cman_nodelist *own = &sm->config.nodes;
	struct cman_nodelist *next = &sm->reconfig.scratch;

	if (!sm->reconfig.stored || sm->busy || sm->leave.lingering)
		return CMAN_DROP_STATE;
	if (!cman_nodelist_decode(&r, next) || r.len)
		return CMAN_DROP_RANGE;
	if (next->origin != cman_initial_nodelist_digest(sm) ||
	    cman_node_index(next, sm->config.nodeid) == CMAN_NO_INDEX)
		return CMAN_DROP_OPTIONS;
	if (next->version <= own->version)
		return CMAN_DROP_STALE;
	if (sm->role != CMAN_ROLE_MEMBER && msg->type != CMAN_MSG_NODELIST)
		return CMAN_DROP_STATE;
	/* A quorate cluster keeps its nodelist, even if another node has forced a new one. */
	if (sm->role == CMAN_ROLE_MEMBER && next->forced && sm->quorate.is_quorate) {
		cman_log(sm, CMAN_LOG_FORCE_IGNORED, sm->self, next->version, 0);
		return CMAN_DROP_STATE;
	}
	/*
	 * Reject a forced nodelist that lacks a change that our nodelist contains. The missing
	 * change might have moved a node to another fence device, or added a node that would now
	 * never be fenced (safety.rst, T5).
	 */
	if (forced_nodelist_has_older_base(sm, next)) {
		cman_log(sm, CMAN_LOG_FORCE_INCOMPLETE, sm->self, next->version, 0);
		return CMAN_DROP_STATE;
	}
	/*
	 * A member of a second cluster keeps its nodelist. Otherwise, joining nodes would stop
	 * waiting for that member, although it still votes in the second cluster (safety.rst, T5).
	 */
	if (sm->role == CMAN_ROLE_MEMBER && next->forced &&
	    cman_nodes_with_outdated_nodelist(next) &&
	    !cman_self_predates_forced_quorum(sm, next)) {
		cman_log(sm, CMAN_LOG_FORCE_SECOND_CLUSTER, sm->self, next->version, 0);
		return CMAN_DROP_STATE;
	}
	if (sm->role == CMAN_ROLE_MEMBER && !is_valid_next_nodelist(sm, next))
		return CMAN_DROP_STATE;
	if (sm->role != CMAN_ROLE_MEMBER || next->forced || may_adopt_next_step(sm, msg, next))
		*adopt = next;
	else if (joint_nodelist_derives_from(next, own))
		reconfig_save_request(sm, next);
	else
		return CMAN_DROP_STATE;
	return CMAN_DROP_NONE;
}

u64 cman_reconfig_stored_version_to_report(const struct cman_sm *sm)
{
	/*
	 * The other members may have decided a different joint nodelist with the version that this
	 * member has adopted. They must not count this member as having stored theirs (safety.rst,
	 * T2).
	 */
	if (cman_nodelist_is_ahead_of_view(sm) && cman_is_joint_config(&sm->config.nodes))
		return min_t(u64, sm->reconfig.stored, sm->config.nodes.version);
	return sm->reconfig.stored;
}

/*
 * Return true if every member has sent a heartbeat since the change was requested. A member that
 * has just failed is not suspect yet, but the joint nodelist might have no quorum without it.
 */
static bool all_members_outlived_request(const struct cman_sm *sm)
{
	u32 i;

	cman_for_each(i, sm->members & cman_monitored_nodes(sm))
		if (sm->detect.peers[i].member.last_rx_ms < sm->reconfig.since_ms)
			return false;
	return true;
}

/*
 * Return a joint nodelist that advances the recorded state of each witness among the members by one
 * step, or NULL if no step is due (safety.rst, T7). Every configured node must be a member and have
 * stored the previous step. No node can then start with a nodelist that lets the witness write.
 */
static const struct cman_nodelist *nodelist_that_records_witnesses(struct cman_sm *sm)
{
	const struct cman_nodelist *own = &sm->config.nodes;
	cman_set witnesses = sm->config.witness ? cman_self_bit(sm) : 0;
	struct cman_nodelist *next = &sm->reconfig.scratch;
	u32 i;

	cman_for_each(i, sm->members & ~cman_self_bit(sm)) {
		if (!sm->detect.peers[i].member.knows_witnesses)
			return NULL;
		if (sm->detect.peers[i].member.witness)
			witnesses |= cman_bit(i);
	}
	witnesses &= ~sm->excused;
	if (!witnesses || sm->config.two_node ||
	    cman_members_with_stored_version(sm, own->version) != sm->all)
		return NULL;
	*next = *own;
	next->origin = cman_initial_nodelist_digest(sm);
	next->forced = false;
	carry_over_outdated_flags(sm, next);
	save_votes_before_forced_quorum(sm, next);
	cman_for_each(i, witnesses)
		next->node[i].witness++;
	if (!cman_nodelist_is_within_size_limit(sm, next))
		return NULL;
	nodelist_enter_joint_config(next, own);
	return next;
}

const struct cman_nodelist *cman_reconfig_next_nodelist(struct cman_sm *sm)
{
	const struct cman_nodelist *own = &sm->config.nodes;
	struct cman_reconfig *reconfig = &sm->reconfig;

	if (cman_nodelist_is_ahead_of_view(sm))
		return own;
	if (cman_is_joint_config(own)) {
		if (!nodelist_is_stored_by_majority(sm))
			return NULL;
		reconfig->scratch = *own;
		nodelist_finalize_joint_config(&reconfig->scratch, own->version + 1);
		return &reconfig->scratch;
	}
	if (sm->now >= reconfig->until_ms || reconfig->requested.version != own->version + 1)
		return nodelist_that_records_witnesses(sm);
	if (!all_members_can_store_nodelist(sm) || !all_members_outlived_request(sm) ||
	    !joint_nodelist_has_quorum(sm, &reconfig->requested))
		return NULL;
	return &reconfig->requested;
}

/*
 * Return true if the non-member @other has a nodelist that this member will never share. That
 * excludes an older nodelist, because @other adopts ours. It also excludes the joint nodelist that
 * follows our view's, which this member adopts as soon as enough nodes are present.
 */
static bool peer_nodelist_is_out_of_reach(const struct cman_sm *sm, const struct cman_track *other)
{
	const struct cman_nodelist *own = &sm->config.nodes;

	if (other->version == own->version + 1 && !cman_is_joint_config(own) &&
	    !cman_nodelist_is_ahead_of_view(sm))
		return false;
	return other->version >= own->version &&
	       other->nodelist_digest != sm->options.nodelist_digest;
}

static bool nodelist_mismatch_blocks_quorum(const struct cman_sm *sm)
{
	/*
	 * Regaining quorum needs the votes of the unreachable members, so check only their
	 * nodelists. If all members are reachable, check the nodelists of all peers.
	 */
	cman_set silent = sm->members & sm->detect.unreachable;
	u32 i;

	/* A new view becomes quorate only when the heartbeats of its members arrive. */
	if (sm->quorate.is_quorate || cman_is_majority(sm, sm->members & ~silent))
		return false;
	cman_for_each(i, silent ?: cman_monitored_nodes(sm)) {
		const struct cman_track *other = &sm->detect.peers[i].other;

		if (cman_rx_is_recent(sm, other->last_rx_ms) && other->role != CMAN_ROLE_MEMBER &&
		    cman_has_same_initial_nodelist(sm, other) &&
		    peer_nodelist_is_out_of_reach(sm, other))
			return true;
	}
	return false;
}

bool cman_reconfig_tick(struct cman_sm *sm)
{
	u64 *since_ms = &sm->reconfig.mismatch_ms;

	*since_ms = nodelist_mismatch_blocks_quorum(sm) ? *since_ms ?: sm->now : 0;
	return *since_ms && sm->now - *since_ms >= 2 * cman_heartbeat_timeout_ms(sm);
}
