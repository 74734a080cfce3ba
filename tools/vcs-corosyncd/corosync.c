// SPDX-License-Identifier: GPL-2.0-only
/*
 * Glue between corosync's libraries (cpg, quorum, cfg and cmap) and the node. No membership
 * decision is made here.
 */
#include <unistd.h>
#include "corosync.h"
#include "frame.h"
#include "ring.h"

void corosync_init(struct corosync *corosync, struct node *node,
		   const char *cluster, void (*log)(const char *text))
{
	memset(corosync, 0, sizeof(*corosync));
	corosync->node = node;
	corosync->log = log;
	corosync->pid = getpid();
	corosync->cpg_fd = -1;
	corosync->quorum_fd = -1;
	corosync->cfg_fd = -1;
	scnprintf(corosync->group, sizeof(corosync->group), "vcs/%s", cluster);
}

static void get_group_name(const struct corosync *corosync, struct cpg_name *name)
{
	name->length = strlen(corosync->group);
	memcpy(name->value, corosync->group, name->length);
}

static void log_error_once(struct corosync *corosync, const char *text)
{
	if (!corosync->error_logged)
		corosync->log(text);
	corosync->error_logged = true;
}

/* Report the nodes outside the ring, unless the current incarnation already knows them. */
static void report_ring(struct corosync *corosync)
{
	if (corosync->ring_reported || !corosync->joined || !corosync->nr_ring ||
	    !node_is_active(corosync->node))
		return;
	corosync->ring_reported = true;
	node_lost(corosync->node,
		  ring_absent_nodes(&corosync->node->sm.config, corosync->ring,
				    corosync->nr_ring));
}

static void report_all_lost(struct corosync *corosync)
{
	node_corosync_quorate(corosync->node, false);
	node_lost(corosync->node,
		  ring_absent_nodes(&corosync->node->sm.config, NULL, 0));
}

static void on_loopback(struct corosync *corosync)
{
	if (!loopback_received(&corosync->loopback))
		return;
	corosync->log("corosync is delivering messages again");
	corosync->ring_reported = false;
	report_ring(corosync);
	node_corosync_quorate(corosync->node, corosync->quorate);
}

static void on_deliver(cpg_handle_t handle, const struct cpg_name *group,
		       uint32_t nodeid, uint32_t pid, void *msg, size_t len)
{
	struct corosync *corosync;
	void *context;

	(void)group;
	if (cpg_context_get(handle, &context) != CS_OK)
		return;
	corosync = context;
	if (nodeid == corosync->nodeid && pid == corosync->pid)
		on_loopback(corosync);
	if (loopback_past_barrier(&corosync->loopback))
		node_packet(corosync->node, nodeid, msg, len);
}

static enum ring_leave_reason leave_reason(uint32_t reason)
{
	switch (reason) {
	case CPG_REASON_PROCDOWN:
		return RING_PROC_DOWN;
	case CPG_REASON_LEAVE:
		return RING_LEFT;
	default:
		return RING_NODE_DOWN;
	}
}

static void on_confchg(cpg_handle_t handle, const struct cpg_name *group,
		       const struct cpg_address *members, size_t nr_members,
		       const struct cpg_address *left, size_t nr_left,
		       const struct cpg_address *joined, size_t nr_joined)
{
	struct ring_departure departed[CPG_MEMBERS_MAX];
	u32 nodeids[CPG_MEMBERS_MAX];
	struct corosync *corosync;
	void *context;
	size_t i;

	(void)group;
	(void)joined;
	(void)nr_joined;
	if (cpg_context_get(handle, &context) != CS_OK)
		return;
	corosync = context;
	nr_members = min_t(size_t, nr_members, CPG_MEMBERS_MAX);
	nr_left = min_t(size_t, nr_left, CPG_MEMBERS_MAX);
	for (i = 0; i < nr_members; i++)
		nodeids[i] = members[i].nodeid;
	for (i = 0; i < nr_left; i++)
		departed[i] = (struct ring_departure){
			.nodeid = left[i].nodeid,
			.reason = leave_reason(left[i].reason),
		};
	node_lost(corosync->node,
		  ring_lost_nodes(&corosync->node->sm.config, nodeids, nr_members, departed,
				  nr_left));
}

static void on_totem_confchg(cpg_handle_t handle, struct cpg_ring_id id, uint32_t nr,
			     const uint32_t *nodeids)
{
	struct corosync *corosync;
	void *context;

	(void)id;
	if (cpg_context_get(handle, &context) != CS_OK)
		return;
	corosync = context;
	corosync->nr_ring = min_t(size_t, nr, CPG_MEMBERS_MAX);
	memcpy(corosync->ring, nodeids,
	       corosync->nr_ring * sizeof(corosync->ring[0]));
	corosync->ring_reported = false;
	report_ring(corosync);
}

static void on_quorum(quorum_handle_t handle, uint32_t quorate,
		      uint64_t ring_seq, uint32_t nr, uint32_t *nodeids)
{
	struct corosync *corosync;
	const void *context;

	(void)ring_seq;
	(void)nr;
	(void)nodeids;
	if (quorum_context_get(handle, &context) != CS_OK)
		return;
	corosync = (struct corosync *)context;
	corosync->quorate = quorate;
	node_corosync_quorate(corosync->node,
			      quorate && !loopback_is_stalled(&corosync->loopback));
}

static bool cpg_connect(struct corosync *corosync)
{
	cpg_model_v1_data_t model = {
		.model = CPG_MODEL_V1,
		.cpg_deliver_fn = on_deliver,
		.cpg_confchg_fn = on_confchg,
		.cpg_totem_confchg_fn = on_totem_confchg,
		.flags = CPG_MODEL_V1_DELIVER_INITIAL_TOTEM_CONF,
	};

	if (cpg_model_initialize(&corosync->cpg, CPG_MODEL_V1,
				 (cpg_model_data_t *)&model,
				 corosync) != CS_OK)
		return false;
	corosync->has_left = false;
	if (cpg_fd_get(corosync->cpg, &corosync->cpg_fd) == CS_OK &&
	    cpg_local_get(corosync->cpg, &corosync->nodeid) == CS_OK &&
	    corosync->nodeid)
		return true;
	cpg_finalize(corosync->cpg);
	corosync->cpg_fd = -1;
	return false;
}

static bool quorum_connect(struct corosync *corosync)
{
	quorum_callbacks_t callbacks = { .quorum_notify_fn = on_quorum };
	uint32_t type;

	if (quorum_initialize(&corosync->quorum, &callbacks, &type) != CS_OK)
		return false;
	if (type == QUORUM_FREE) {
		quorum_finalize(corosync->quorum);
		log_error_once(corosync,
			       "no quorum provider: set quorum.provider to corosync_votequorum");
		return false;
	}
	quorum_context_set(corosync->quorum, corosync);
	if (quorum_fd_get(corosync->quorum, &corosync->quorum_fd) == CS_OK &&
	    quorum_trackstart(corosync->quorum,
			      CS_TRACK_CURRENT | CS_TRACK_CHANGES) == CS_OK)
		return true;
	quorum_finalize(corosync->quorum);
	corosync->quorum_fd = -1;
	return false;
}

/* Without corosync, no other node is reachable. */
static void corosync_disconnect(struct corosync *corosync)
{
	if (corosync->quorum_fd >= 0)
		quorum_finalize(corosync->quorum);
	if (corosync->cpg_fd >= 0)
		cpg_finalize(corosync->cpg);
	cfg_disconnect(corosync);
	cmap_disconnect(corosync);
	corosync->quorum_fd = -1;
	corosync->cpg_fd = -1;
	corosync->joined = false;
	corosync->nr_ring = 0;
	corosync->quorate = false;
	report_all_lost(corosync);
}

/* A CPG handle that has left a group cannot join again. */
static bool cpg_reconnect(struct corosync *corosync)
{
	if (!corosync->has_left)
		return true;
	cpg_finalize(corosync->cpg);
	corosync->cpg_fd = -1;
	corosync->nr_ring = 0;
	if (cpg_connect(corosync))
		return true;
	corosync_disconnect(corosync);
	return false;
}

static void update_group_membership(struct corosync *corosync)
{
	bool wanted = node_is_active(corosync->node);
	struct cpg_name name;
	cs_error_t result;

	/* Stay in the group while the node reclaims the cluster. */
	if (wanted == corosync->joined ||
	    (!wanted && node_is_reclaiming(corosync->node)))
		return;
	if (wanted && corosync->nodeid != corosync->node->sm.config.nodeid) {
		log_error_once(corosync,
			       "corosync's node ID has changed: leave the cluster first");
		return;
	}
	if (wanted && !cpg_reconnect(corosync))
		return;
	get_group_name(corosync, &name);
	result = wanted ? cpg_join(corosync->cpg, &name) :
			  cpg_leave(corosync->cpg, &name);
	if (result != CS_OK) {
		if (result != CS_ERR_TRY_AGAIN)
			log_error_once(corosync,
				       "cannot join or leave the CPG group");
		return;
	}
	corosync->joined = wanted;
	corosync->has_left = !wanted;
	corosync->ring_reported = false;
	loopback_init(&corosync->loopback, corosync->loopback.limit);
	node_corosync_quorate(corosync->node, corosync->quorate);
}

/* A stalled corosync reports nothing, while the other nodes continue without this one. */
static void check_loopback(struct corosync *corosync)
{
	/* A single-node cluster sends no messages. */
	if (cman_set_weight(corosync->node->sm.all) == 1)
		return;
	if (!corosync->joined || !node_is_active(corosync->node) ||
	    !loopback_tick(&corosync->loopback))
		return;
	corosync->log("corosync is not delivering messages: it is stalled or rejects them");
	report_all_lost(corosync);
}

void corosync_on_claim(struct corosync *corosync)
{
	corosync->ring_reported = false;
	loopback_set_barrier(&corosync->loopback);
}

void corosync_tick(struct corosync *corosync)
{
	if (corosync->cpg_fd < 0) {
		if (!cpg_connect(corosync) || !quorum_connect(corosync) ||
		    !cfg_connect(corosync) || !cmap_connect(corosync)) {
			log_error_once(corosync, "cannot connect to corosync; retrying");
			if (corosync->cpg_fd >= 0)
				corosync_disconnect(corosync);
			return;
		}
		corosync->log("connected to corosync");
		corosync->error_logged = false;
		loopback_init(&corosync->loopback, 0);
	}
	/* This is also true after connecting. A larger ring takes longer to form. */
	if (cmap_has_changed(corosync)) {
		corosync->loopback.limit = (corosync_ring_ms(corosync->cmap) + STOP_MARGIN_MS) /
					HEARTBEAT_MS;
		node_reloaded(corosync->node);
	}
	update_group_membership(corosync);
	report_ring(corosync);
	check_loopback(corosync);
}

static bool is_disconnected(cs_error_t result)
{
	return result != CS_OK && result != CS_ERR_TRY_AGAIN &&
	       result != CS_ERR_INTERRUPT;
}

void corosync_dispatch_cpg(struct corosync *corosync)
{
	if (corosync->cpg_fd >= 0 &&
	    is_disconnected(cpg_dispatch(corosync->cpg, CS_DISPATCH_ALL))) {
		corosync->log("lost the connection to corosync (cpg)");
		corosync_disconnect(corosync);
	}
}

void corosync_dispatch_quorum(struct corosync *corosync)
{
	if (corosync->quorum_fd >= 0 &&
	    is_disconnected(quorum_dispatch(corosync->quorum, CS_DISPATCH_ALL))) {
		corosync->log("lost the connection to corosync (quorum)");
		corosync_disconnect(corosync);
	}
}

void corosync_dispatch_cfg(struct corosync *corosync)
{
	if (corosync->cfg_fd >= 0 &&
	    is_disconnected(corosync_cfg_dispatch(corosync->cfg, CS_DISPATCH_ALL))) {
		corosync->log("lost the connection to corosync (cfg)");
		corosync_disconnect(corosync);
	}
}

void corosync_send(struct corosync *corosync, const struct node *node, cman_set dst,
		   const u8 *data, size_t len)
{
	struct frame frame = {
		.dst = dst,
		.digest = frame_digest(&node->sm.config, node->grace_ms),
		.incarnation = node->incarnation,
	};
	u8 head[FRAME_HEADER_LEN];
	struct iovec parts[2] = {
		{ .iov_base = head, .iov_len = sizeof(head) },
		{ .iov_base = (void *)data, .iov_len = len },
	};

	if (!corosync->joined)
		return;
	frame_encode_header(&frame, head);
	/* If the queue is full, the message is dropped; the protocol retransmits as needed. */
	if (cpg_mcast_joined(corosync->cpg, CPG_TYPE_AGREED, parts, 2) == CS_OK)
		corosync->loopback.sent++;
}

void corosync_address(struct corosync *corosync, u32 nodeid,
		      struct sockaddr_storage *addr)
{
	corosync_cfg_node_address_t found = { 0 };
	int nr = 0;

	if (corosync->cfg_fd >= 0 &&
	    corosync_cfg_get_node_addrs(corosync->cfg, nodeid, 1, &nr,
					&found) == CS_OK && nr)
		memcpy(addr, found.address, found.address_length);
}
