// SPDX-License-Identifier: GPL-2.0-only
/*
 * The cluster's nodelist: storing it, adopting it from other nodes, and keeping it in sync with
 * corosync.conf.
 *
 * A node stores the nodelist when it installs its first view. From then on, the node reads the
 * stored nodelist at startup, instead of corosync.conf (safety.rst, T2). A "new" node has no stored
 * nodelist. Such a node starts with corosync's nodelist as config_version 0, and adopts a peer's
 * nodelist if that nodelist includes the new node.
 */
#include <stdarg.h>
#include "../../cman_plugin/proto/members.h"
#include "node_int.h"

/*
 * Time for which a peer's corosync.conf digest stays valid. This is also the interval between
 * attempts to change the nodelist.
 */
#define PERIOD_MS	1000
#define RETRY_MS	1000
/* How long a joining node waits for a usable nodelist before the join fails. */
#define REFUSE_MS	(HEARTBEAT_MS * DEAD_THRESHOLD)

#define WAIT_FOR_SAME_CONF \
	"to load the same corosync.conf; if it already has, check its free disk space"
#define REJOIN_LATER \
	"run \"vcsctl cluster leave\" on this node, and rejoin once the other nodes have formed a cluster"

/* Log a nodelist status message, unless it is identical to the previous status message. */
[[gnu::format(printf, 2, 3)]]
static void log_nodelist_status(struct node *node, const char *fmt, ...)
{
	char text[sizeof(node->last_status)];
	va_list args;

	va_start(args);
	vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	if (!strcmp(text, node->last_status))
		return;
	node->grace_mismatch_logged = false;
	scnprintf(node->last_status, sizeof(node->last_status), "%s", text);
	node_log(node, "%s", text);
}

static void report_nodelist_stored(struct node *node, u64 version)
{
	struct cman_event event = { .type = CMAN_EV_STORED, .stored.version = version };

	node_process_event(node, &event);
}

static bool fail_join_on_file_error(struct node *node, int err, const char *what)
{
	char reason[VCS_REASON_MAX + 1];

	scnprintf(reason, sizeof(reason), "%s: %s; see vcs-corosyncd(8)", node->env.file, what);
	node_fail_join(node, err, reason);
	return false;
}

/* Initialize the protocol with the stored nodelist, if any. Returns false if the join failed. */
bool node_load_nodelist(struct node *node, struct cman_config *config)
{
	u8 file[NODELIST_FILE_MAX];
	int len = node->env.load(node, file, sizeof(file));

	if (len == -ENOENT) {
		node_init_state_machine(node, config);
		return true;
	}
	if (len < 0)
		return fail_join_on_file_error(node, -EIO, strerror(-len));
	if (!nodelist_decode(config, file, len, node->grace_ms))
		return fail_join_on_file_error(node, -EINVAL, "file is corrupt or too new");
	if (cman_node_index(&config->nodes, config->nodeid) == CMAN_NO_INDEX)
		return fail_join_on_file_error(node, -EINVAL,
					       "the local node ID is not in the nodelist");
	node_init_state_machine(node, config);
	/*
	 * The last write of the nodelist file might not have reached the disk, so do not claim that
	 * the loaded version is stored. The field holds the stored config_version plus one, so 1
	 * claims only version 0.
	 */
	node->sm.reconfig.stored = 1;
	node_log(node, "starting with nodelist version %llu from %s", config->nodes.version,
		 node->env.file);
	return true;
}

static void complete_nodelist_save(struct node *node, int err)
{
	struct nodelist_save *save = &node->save;

	if (err && err != save->err)
		node_log(node, "cannot store the nodelist, retrying: %s: %s",
			 node->env.file, strerror(-err));
	save->in_progress = false;
	save->err = err;
	save->retry_ms = err ? node->sm.now + RETRY_MS : 0;
	save->done = !err && save->digest == node->sm.config.nodelist_digest;
	if (!save->done)
		return;
	node_log(node, "saved nodelist version %llu to %s", node->sm.config.nodes.version,
		 node->env.file);
	report_nodelist_stored(node, node->sm.config.nodes.version);
}

/*
 * Write the nodelist to its file if the nodelist has changed. A node writes the file only while it
 * is a member, or after it has been removed from the nodelist (safety.rst, T3).
 */
void node_save_nodelist_async(struct node *node)
{
	const struct cman_sm *sm = &node->sm;
	struct nodelist_save *save = &node->save;
	u8 file[NODELIST_FILE_MAX];
	int err;

	if (node->phase != NODE_ACTIVE)
		return;
	if (save->in_progress) {
		err = node->env.saved(node);
		if (err == -EINPROGRESS)
			return;
		complete_nodelist_save(node, err);
	}
	if ((sm->role != CMAN_ROLE_MEMBER && !cman_self_is_removed(sm)) ||
	    sm->now < save->retry_ms || (save->done && save->digest == sm->config.nodelist_digest))
		return;
	save->in_progress = true;
	save->digest = sm->config.nodelist_digest;
	node->env.save(node, file, nodelist_encode(&sm->config, file));
}

static cman_set nodeid_bit(const struct node *node, u32 nodeid)
{
	u32 index = cman_node_index(&node->sm.config.nodes, nodeid);

	return index == CMAN_NO_INDEX ? 0 : cman_bit(index);
}

/*
 * Return true if this node may adopt the nodelist @nodes, received from node @nodeid.
 *
 * @nodes must list this node. If the sender is inquorate, @nodes must also list every node in
 * corosync.conf. Otherwise, a cluster could form with an outdated nodelist, and might never fence
 * the nodes that the list omits.
 */
static bool may_adopt_nodelist(struct node *node, u32 nodeid, const struct cman_nodelist *nodes)
{
	if (cman_node_index(nodes, node->sm.config.nodeid) == CMAN_NO_INDEX)
		return false;
	if ((node->sync.quorate & nodeid_bit(node, nodeid)) ||
	    !nodelist_lacks_corosync_nodes(nodes, &node->sync.conf))
		return true;
	log_nodelist_status(node, "the nodelist of node %u lacks nodes from corosync.conf: %s",
			    nodeid, REJOIN_LATER);
	return false;
}

/*
 * Adopt the nodelist in @msg, on a node that has no stored nodelist. The protocol is reinitialized
 * only if the local and the received nodelist derive from different initial nodelists. Otherwise,
 * the protocol switches to the new nodelist by itself.
 */
static void adopt_nodelist(struct node *node, u32 nodeid, const struct cman_msg *msg)
{
	struct cman_reader r = { .p = msg->value, .len = msg->value_len };
	struct cman_config config = node->sm.config;

	if (!cman_nodelist_decode(&r, &config.nodes) ||
	    !may_adopt_nodelist(node, nodeid, &config.nodes))
		return;
	if (config.nodes.origin != cman_initial_nodelist_digest(&node->sm)) {
		/*
		 * A node that has answered a join challenge must not reinitialize its protocol
		 * state (safety.rst, P5).
		 */
		if (node->sm.join.nr_responses)
			return;
		node_init_state_machine(node, &config);
		node_log(node, "adopting nodelist version %llu from node %u", config.nodes.version,
			 nodeid);
	}
	node->sync.refuse_ms = 0;
	report_nodelist_stored(node, 0);
}

static void send_nodelist(struct node *node)
{
	u8 value[CMAN_VALUE_MAX], buf[CMAN_MSG_MAX];
	struct cman_writer w = { .p = value, .max = sizeof(value) };
	struct cman_msg msg = { .type = CMAN_MSG_NODELIST, .value = value };

	cman_nodelist_encode(&w, &node->sm.config.nodes);
	msg.value_len = w.len;
	node->env.send(node, 0, buf, cman_msg_encode(&msg, buf, sizeof(buf)));
}

/*
 * Send the local nodelist, if possible, to a peer that has no stored nodelist and whose nodelist
 * differs from ours. Returns false if the peer's packet must be dropped.
 *
 * It is safe to ignore a sender that is not in our nodelist, because our heartbeats prevent the
 * sender from forming a cluster of its own (safety.rst, P9).
 */
static bool offer_nodelist_to_new_node(struct node *node, u32 nodeid)
{
	const struct cman_nodelist *nodes = &node->sm.config.nodes;
	u32 index = cman_node_index(nodes, nodeid);

	if (index == CMAN_NO_INDEX)
		return false;
	if (nodes->version)
		send_nodelist(node);
	/*
	 * If this node is a member, drop the packet: the protocol would refuse the sender's join
	 * because of the nodelist mismatch.
	 */
	return node->sm.role != CMAN_ROLE_MEMBER &&
	       (cman_nodes_eligible_to_join(nodes) & cman_bit(index));
}

/* Fail the local join if a nodelist mismatch with a quorate peer has lasted for REFUSE_MS. */
static void fail_join_if_mismatch_persists(struct node *node, u32 nodeid)
{
	u64 now = node->env.now_ms();
	char reason[VCS_REASON_MAX + 1];

	if (!node->sync.refuse_ms)
		node->sync.refuse_ms = now + REFUSE_MS;
	if (now < node->sync.refuse_ms)
		return;
	if (node->sm.reconfig.stored)
		scnprintf(reason, sizeof(reason),
			  "mismatch with {node %u}: grace= differs, or %s belongs to another cluster",
			  nodeid, node->env.file);
	else
		scnprintf(reason, sizeof(reason),
			  "the corosync nodelist or grace= differs from that on {node %u}; they must match on all nodes",
			  nodeid);
	node_fail_join(node, -EINVAL, reason);
}

/*
 * Log that a peer has a different grace= value. Always returns false, so that the caller drops the
 * packet.
 *
 * If the packet were accepted, the protocol would consider the peer reachable, and Paxos ballots
 * would wait for that peer.
 */
static bool reject_grace_period_mismatch(struct node *node, u32 nodeid)
{
	if (!node->grace_mismatch_logged)
		log_nodelist_status(node,
				    "node %u has a different grace= setting; use the same value on all nodes",
				    nodeid);
	node->grace_mismatch_logged = true;
	return false;
}

/* Detect and handle the nodelist mismatches that the protocol cannot detect by itself. */
bool node_handle_nodelist_mismatch(struct node *node, u32 nodeid, const struct frame *frame,
				   bool compatible)
{
	bool member = node->sm.role == CMAN_ROLE_MEMBER, is_new = !node->sm.reconfig.stored;
	bool is_nodelist = frame->data[0] == CMAN_MSG_NODELIST;
	struct cman_msg msg;

	if ((!is_new && (is_nodelist || compatible)) || (is_nodelist && member) ||
	    cman_msg_decode(&msg, frame->data, frame->len))
		return true;
	if (msg.type == CMAN_MSG_HELLO && (msg.flags & CMAN_HELLO_QUORATE))
		node->sync.quorate |= nodeid_bit(node, nodeid);
	else if (msg.type == CMAN_MSG_HELLO)
		node->sync.quorate &= ~nodeid_bit(node, nodeid);
	if (compatible && !is_nodelist)
		return true;
	if (is_nodelist)
		adopt_nodelist(node, nodeid, &msg);
	else if (!is_new && !msg.stored && msg.role != CMAN_ROLE_MEMBER)
		return offer_nodelist_to_new_node(node, nodeid);
	else if (!member && (msg.flags & CMAN_HELLO_QUORATE))
		fail_join_if_mismatch_persists(node, nodeid);
	else if (!member && msg.origin == cman_initial_nodelist_digest(&node->sm))
		return reject_grace_period_mismatch(node, nodeid);
	else if (!member && is_new && msg.stored && !msg.version)
		log_nodelist_status(node,
				    "other nodes have stored a nodelist that differs from corosync.conf: %s",
				    REJOIN_LATER);
	return true;
}

/*
 * Reconfiguration. A member's "target" is the nodelist in its corosync.conf. While the target
 * differs from the cluster's nodelist, the member sends the target's digest with every heartbeat. A
 * change is proposed only if all members have the same target, so the nodelist cannot oscillate.
 */

/* If @nodes is not empty, log that the nodelist change is waiting for them, and return true. */
static bool log_if_change_is_blocked(struct node *node, cman_set nodes, const char *what)
{
	char set[128];

	if (!nodes)
		return false;
	cman_format_node_ids(&node->sm.config, nodes, set, sizeof(set));
	log_nodelist_status(node, "nodelist change is waiting for node %s %s", set, what);
	return true;
}

void node_on_conf_reload(struct node *node)
{
	node->sync.known = false;
	/* Rewrite the nodelist file, to detect a failed disk before a change is proposed. */
	node->save.done = false;
}

static void send_conf_digest(struct node *node)
{
	u8 buf[9] = { FRAME_TARGET };

	put_unaligned_le64(conf_digest(&node->sync.conf), buf + 1);
	node->env.send(node, node->sm.all, buf, sizeof(buf));
}

void node_receive_conf_digest(struct node *node, u32 nodeid, const struct frame *frame)
{
	u32 index = cman_node_index(&node->sm.config.nodes, nodeid);
	u64 now = node->env.now_ms(), digest;
	struct nodelist_sync *list = &node->sync;

	if (frame->len != 9)
		return;
	digest = get_unaligned_le64(frame->data + 1);
	if (list->refuse_ms && !node->sm.reconfig.stored && digest == conf_digest(&list->conf)) {
		list->refuse_ms = now + 2 * PERIOD_MS;
		log_nodelist_status(node,
				    "this node is waiting to be added to the nodelist; check the vcs-corosyncd log on a member");
	}
	if (index == CMAN_NO_INDEX ||
	    cman_member_incarnation(&node->sm, nodeid) != frame->incarnation)
		return;
	list->targets[index].digest = digest;
	list->targets[index].until_ms = now + PERIOD_MS;
}

static cman_set members_with_different_conf(const struct node *node)
{
	u64 digest = conf_digest(&node->sync.conf);
	cman_set set = 0;
	u32 i;

	cman_for_each(i, node->sm.members & ~cman_self_bit(&node->sm))
		if (node->sync.targets[i].digest != digest ||
		    node->sm.now >= node->sync.targets[i].until_ms)
			set |= cman_bit(i);
	return set;
}

/* Return the members that have not stored config_version @version or later. */
static cman_set members_lacking_version(const struct cman_sm *sm, u64 version)
{
	cman_set set = 0;
	u32 i;

	cman_for_each(i, sm->members)
		if ((i == sm->self ? sm->reconfig.stored :
				     sm->detect.peers[i].member.stored) <= version)
			set |= cman_bit(i);
	return set;
}

static cman_set removed_nodes(const struct cman_sm *sm)
{
	return sm->all & ~cman_nodes_eligible_to_join(&sm->config.nodes);
}

/* Return the removed nodes that have left and have no pending fence (safety.rst, T3). */
static cman_set nodes_ready_for_tombstone(struct node *node)
{
	const struct cman_sm *sm = &node->sm;
	cman_set set = 0;
	u32 i;

	cman_for_each(i, removed_nodes(sm) & ~sm->members)
		if (!vcs_bridge_may_join(node->bridge, cman_nodeid(sm, i), false))
			set |= cman_bit(i);
	return set;
}

static int propose_nodelist(struct node *node, const struct cman_nodelist *next)
{
	struct cman_event event = { .type = CMAN_EV_RECONFIG, .reconfig.nodes = next };

	return node_process_event(node, &event);
}

static void log_proposal_result(struct node *node, int err)
{
	const struct cman_sm *sm = &node->sm;

	if (!err)
		log_nodelist_status(node, "proposing nodelist version %llu to match corosync.conf",
				    (sm->config.nodes.version | 1) + 1);
	else if (err == -EPROTONOSUPPORT)
		log_if_change_is_blocked(node, members_lacking_version(sm, 0),
					 "to store the nodelist: check that node's disk and VCS version");
	else if (err == -EBUSY)
		log_if_change_is_blocked(node,
					 members_lacking_version(sm, sm->config.nodes.version),
					 "to store the nodelist");
	else if (err == -ENOLINK && sm->config.two_node && cman_set_weight(sm->members) == 1)
		log_nodelist_status(node,
				    "nodelist change is waiting for the second node; if that node is permanently gone, see FILES in vcs-corosyncd(8)");
	else if (err == -ENOLINK)
		log_nodelist_status(node,
				    "nodelist change is waiting for more nodes to join: the members are not a majority of corosync's nodelist");
	else
		log_nodelist_status(node,
				    "cannot apply corosync's nodelist: check quorum_votes and two_node in corosync.conf");
}

/* Propose the next nodelist. Called once all members have the same nodelist in corosync.conf. */
static void propose_next_nodelist(struct node *node)
{
	const struct cman_sm *sm = &node->sm;
	struct cman_nodelist next;
	int err;

	nodelist_compute_next(&next, &sm->config.nodes, &node->sync.conf,
			      nodes_ready_for_tombstone(node));
	if (!nodelist_differs(&next, &sm->config)) {
		if (!log_if_change_is_blocked(node, removed_nodes(sm) & sm->members,
					      "to leave: it was removed from corosync.conf"))
			log_if_change_is_blocked(node, removed_nodes(sm),
						 "to be fenced: it was removed from corosync.conf");
		return;
	}
	err = propose_nodelist(node, &next);
	/*
	 * If the current members would not be a majority of @next, first add the new nodes with 0
	 * votes.
	 */
	if (err == -ENOLINK && nodelist_lacks_corosync_nodes(&sm->config.nodes, &node->sync.conf)) {
		nodelist_keep_only_nonvoting_adds(&next, &sm->config.nodes);
		err = propose_nodelist(node, &next);
	}
	log_proposal_result(node, err);
}

/*
 * Return true if the cluster's nodelist must be changed to match corosync's. If corosync's nodelist
 * is invalid or needs too many node IDs, log the reason and return false.
 */
static bool nodelist_needs_change(struct node *node)
{
	const struct cman_config *config = &node->sm.config;
	struct cman_nodelist next;
	char reason[CONFIG_ERROR_MAX];

	if (!conf_check(&node->sync.conf, reason))
		log_nodelist_status(node, "keeping the current nodelist: %s", reason);
	else if (!nodelist_compute_next(&next, &config->nodes, &node->sync.conf, node->sm.all))
		log_nodelist_status(node,
				    "keeping the current nodelist: a cluster can use at most %u node IDs over its lifetime",
				    CMAN_NODES_MAX);
	else if (cman_is_joint_config(&config->nodes) || nodelist_differs(&next, config))
		return true;
	else if (node->last_status[0])
		log_nodelist_status(node, "nodelist version %llu matches corosync.conf",
				    config->nodes.version);
	return false;
}

static void change_nodelist_if_ready(struct node *node)
{
	const struct cman_sm *sm = &node->sm;

	if (!sm->quorate.is_quorate)
		log_nodelist_status(node, "nodelist change is waiting for quorum");
	else if (cman_is_joint_config(&sm->config.nodes))
		log_if_change_is_blocked(node,
					 members_lacking_version(sm, sm->config.nodes.version),
					 "to store the nodelist");
	else if (!node->save.done)
		log_if_change_is_blocked(node, cman_self_bit(sm), "to store the nodelist");
	else if (!log_if_change_is_blocked(node, members_with_different_conf(node),
					   WAIT_FOR_SAME_CONF))
		propose_next_nodelist(node);
}

/* Start or continue changing the nodelist to match corosync.conf. Called on every heartbeat. */
void node_sync_nodelist(struct node *node)
{
	struct nodelist_sync *list = &node->sync;
	u64 now = node->sm.now;

	if (node->phase != NODE_ACTIVE)
		return;
	if (!list->known) {
		list->known = node->env.conf(node, &list->conf);
		list->next_ms = now + PERIOD_MS;
	}
	if (!list->known || node->sm.role != CMAN_ROLE_MEMBER || node->closing ||
	    !nodelist_needs_change(node))
		return;
	if (node->save.done || cman_is_joint_config(&node->sm.config.nodes))
		send_conf_digest(node);
	if (node->suspended || now < list->next_ms)
		return;
	list->next_ms = now + PERIOD_MS;
	change_nodelist_if_ready(node);
}
