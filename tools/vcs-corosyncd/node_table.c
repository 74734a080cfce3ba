// SPDX-License-Identifier: GPL-2.0-only
/*
 * The cluster's nodelist: storing it, adopting it from other nodes, and keeping it in step with
 * corosync.conf.
 *
 * T2: a node stores the nodelist with its first view, and from then on starts with the stored one
 * regardless of corosync.conf. A node without that file is new. It starts with corosync's nodelist
 * as config_version 0, and adopts the nodelist of other nodes if it is listed there.
 */
#include "../../cman_plugin/proto/members.h"
#include "node_int.h"

#define RETRY_MS	1000
/* Members send their nodelist, or announce their target, with every heartbeat. */
#define REFUSE_MS	(HEARTBEAT_MS * DEAD_THRESHOLD)

static void report_stored(struct node *node, u64 version)
{
	struct cman_event event = { .type = CMAN_EV_STORED, .stored.version = version };

	node_step(node, &event);
}

static bool fail_join_bad_file(struct node *node, int err, const char *what)
{
	char reason[VCS_REASON_MAX + 1];

	scnprintf(reason, sizeof(reason), "%s: %s; see vcs-corosyncd(8)", node->env.file, what);
	node_fail_join(node, err, reason);
	return false;
}

/*
 * Initialize the protocol, with the stored nodelist if any. Returns false if the join has failed.
 */
bool node_load_nodelist(struct node *node, struct cman_config *config)
{
	u8 file[NODELIST_FILE_MAX];
	int len = node->env.load(node->env.arg, file, sizeof(file));

	if (len == -ENOENT) {
		node_init_sm(node, config);
		return true;
	}
	if (len < 0)
		return fail_join_bad_file(node, -EIO, strerror(-len));
	if (!nodelist_decode(config, file, len, node->grace_ms))
		return fail_join_bad_file(node, -EINVAL, "file is corrupt");
	if (cman_index(&config->nodes, config->nodeid) == CMAN_NO_INDEX)
		return fail_join_bad_file(node, -EINVAL, "the local node ID is not listed");
	node_init_sm(node, config);
	/* The last write may be incomplete, so a member writes the file again. */
	node->sm.reconfig.stored = 1;
	node_log(node, "starting with nodelist version %llu from %s", config->nodes.version,
		 node->env.file);
	return true;
}

static void save_complete(struct node *node, int err)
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
	node_log(node, "stored nodelist version %llu", node->sm.config.nodes.version);
	report_stored(node, node->sm.config.nodes.version);
}

/* Called on every heartbeat. Only a nodelist from a view is stored, or (T3) a removal notice. */
void node_save_nodelist(struct node *node)
{
	const struct cman_sm *sm = &node->sm;
	struct nodelist_save *save = &node->save;
	u8 file[NODELIST_FILE_MAX];
	int err;

	if (node->phase != NODE_ACTIVE)
		return;
	if (save->in_progress) {
		err = node->env.saved(node->env.arg);
		if (err == -EINPROGRESS)
			return;
		save_complete(node, err);
	}
	if ((sm->role != CMAN_ROLE_MEMBER && !cman_is_removed(sm)) || sm->now < save->retry_ms ||
	    (save->done && save->digest == sm->config.nodelist_digest))
		return;
	save->in_progress = true;
	save->digest = sm->config.nodelist_digest;
	node->env.save(node->env.arg, file, nodelist_encode(&sm->config, file));
}

static cman_set nodeid_bit(const struct node *node, u32 nodeid)
{
	u32 index = cman_index(&node->sm.config.nodes, nodeid);

	return index == CMAN_NO_INDEX ? 0 : cman_bit(index);
}

static void note_quorate(struct node *node, u32 nodeid, bool quorate)
{
	if (quorate)
		node->sync.quorate |= nodeid_bit(node, nodeid);
	else
		node->sync.quorate &= ~nodeid_bit(node, nodeid);
}

/*
 * An inquorate node may have an old nodelist. If that lacks a node from corosync.conf, a cluster
 * formed with it might fail to fence that node.
 */
static bool may_adopt(struct node *node, u32 nodeid, const struct cman_nodelist *nodes)
{
	if (cman_index(nodes, node->sm.config.nodeid) == CMAN_NO_INDEX)
		return false;
	if ((node->sync.quorate & nodeid_bit(node, nodeid)) ||
	    !nodelist_lacks_nodes(nodes, &node->sync.conf))
		return true;
	node_log_status(node, "the nodelist of node %u lacks nodes from corosync.conf: %s", nodeid,
			"waiting for a cluster to form without this node; leave until then");
	return false;
}

/* A new node received a nodelist. If the origin is the same, the protocol adopts it by itself. */
static void adopt_nodelist(struct node *node, u32 nodeid, const struct cman_msg *msg)
{
	struct cman_reader r = { .p = msg->value, .len = msg->value_len };
	struct cman_config config = node->sm.config;

	if (!cman_nodelist_decode(&r, &config.nodes) || !may_adopt(node, nodeid, &config.nodes))
		return;
	if (config.nodes.origin != cman_origin(&node->sm)) {
		/* P5: a cluster may rely on a reply that this node has already sent. */
		if (node->sm.join.nr_responses)
			return;
		node_init_sm(node, &config);
		node_log(node, "adopting nodelist version %llu from node %u", config.nodes.version,
			 nodeid);
	}
	node->sync.refuse_ms = 0;
	report_stored(node, 0);
}

static void send_nodelist(struct node *node)
{
	u8 value[CMAN_VALUE_MAX], buf[CMAN_MSG_MAX];
	struct cman_writer w = { .p = value, .max = sizeof(value) };
	struct cman_msg msg = { .type = CMAN_MSG_NODELIST, .value = value };

	cman_nodelist_encode(&w, &node->sm.config.nodes);
	msg.value_len = w.len;
	node->env.send(node->env.arg, node, 0, buf, cman_msg_encode(&msg, buf, sizeof(buf)));
}

/*
 * A new node has a different nodelist. It forms no cluster while it receives heartbeats from this
 * node (P9). So if it is not listed, it need not prevent this node from forming the cluster.
 */
static bool handle_new_node(struct node *node, u32 nodeid)
{
	const struct cman_nodelist *nodes = &node->sm.config.nodes;
	u32 index = cman_index(nodes, nodeid);

	if (index == CMAN_NO_INDEX)
		return false;
	if (nodes->version)
		send_nodelist(node);
	/* A member would reject the node for the nodelist that it is about to replace. */
	return node->sm.role != CMAN_ROLE_MEMBER && (cman_eligible_nodes(nodes) & cman_bit(index));
}

/* A quorate cluster with another nodelist will not admit this node, and may not know it. */
static void handle_quorate_cluster(struct node *node, u32 nodeid)
{
	u64 now = node->env.now_ms(node->env.arg);
	char reason[VCS_REASON_MAX + 1];

	if (!node->sync.refuse_ms)
		node->sync.refuse_ms = now + REFUSE_MS;
	if (now < node->sync.refuse_ms)
		return;
	if (node->sm.reconfig.stored)
		scnprintf(reason, sizeof(reason), "grace= differs from node %u's, or %s is %s",
			  nodeid, node->env.file, "from another cluster");
	else
		scnprintf(reason, sizeof(reason),
			  "corosync's nodelist or grace= differs from node %u's: make them the same",
			  nodeid);
	node_fail_join(node, -EINVAL, reason);
}

/* Only the peer's heartbeats arrive. Treat it as absent, or every ballot would wait for it. */
static bool handle_grace_mismatch(struct node *node, u32 nodeid)
{
	if (!node->grace_mismatch_logged)
		node_log_status(node,
				"node %u has a different grace=: use the same value on all nodes",
				nodeid);
	node->grace_mismatch_logged = true;
	return false;
}

/* Handle the nodelist mismatches that the protocol cannot detect by itself. */
bool node_filter_packet(struct node *node, u32 nodeid, const struct frame *frame, bool compatible)
{
	bool member = node->sm.role == CMAN_ROLE_MEMBER, is_new = !node->sm.reconfig.stored;
	bool is_nodelist = frame->data[0] == CMAN_MSG_NODELIST;
	struct cman_msg msg;

	if ((!is_new && (is_nodelist || compatible)) || (is_nodelist && member) ||
	    cman_msg_decode(&msg, frame->data, frame->len))
		return true;
	if (msg.type == CMAN_MSG_HELLO)
		note_quorate(node, nodeid, msg.flags & CMAN_HELLO_QUORATE);
	if (compatible && !is_nodelist)
		return true;
	if (is_nodelist)
		adopt_nodelist(node, nodeid, &msg);
	else if (!is_new && !msg.stored && msg.role != CMAN_ROLE_MEMBER)
		return handle_new_node(node, nodeid);
	else if (!member && (msg.flags & CMAN_HELLO_QUORATE))
		handle_quorate_cluster(node, nodeid);
	else if (!member && msg.origin == cman_origin(&node->sm))
		return handle_grace_mismatch(node, nodeid);
	else if (!member && is_new && msg.stored && !msg.version)
		node_log_status(node,
				"other nodes have stored a nodelist that differs from corosync.conf: %s",
				"leave until they have formed a cluster");
	return true;
}
