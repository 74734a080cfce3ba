// SPDX-License-Identifier: GPL-2.0-only
/* Glue between corosync's libraries (cmap, cfg, cpg and quorum) and struct node. */
#include <stdlib.h>
#include <unistd.h>
#include "corosync.h"
#include "frame.h"

#define LOG_NOT_DELIVERING \
	"corosync is not delivering messages; treating all other nodes as unreachable"

/* Configuration (cmap) */

/* Corosync's default for totem.token. */
#define DEFAULT_TOKEN_MS	3000

/* Options that lower the quorum at run time, so that a minority could become quorate. */
static const struct {
	const char *key;
	const char *name;
} unsupported_options[] = {
	{ "quorum.last_man_standing", "last_man_standing" },
	{ "quorum.auto_tie_breaker", "auto_tie_breaker" },
	{ "quorum.allow_downscale", "allow_downscale" },
	{ "quorum.expected_votes_tracking", "expected_votes_tracking" },
};

/* Read a number from a cmap key of integer or string type. Returns false if the key is unset. */
static bool conf_get_number(cmap_handle_t cmap, const char *key, u32 *value)
{
	union {
		uint8_t u8;
		uint16_t u16;
		uint32_t u32;
		uint64_t u64;
		char text[32];
	} raw = { 0 };
	cmap_value_types_t type;
	size_t len = sizeof(raw);

	if (cmap_get(cmap, key, &raw, &len, &type) != CS_OK)
		return false;
	switch (type) {
	case CMAP_VALUETYPE_INT8:
	case CMAP_VALUETYPE_UINT8:
		*value = raw.u8;
		return true;
	case CMAP_VALUETYPE_INT16:
	case CMAP_VALUETYPE_UINT16:
		*value = raw.u16;
		return true;
	case CMAP_VALUETYPE_INT32:
	case CMAP_VALUETYPE_UINT32:
		*value = raw.u32;
		return true;
	case CMAP_VALUETYPE_INT64:
	case CMAP_VALUETYPE_UINT64:
		*value = (u32)raw.u64;
		return true;
	case CMAP_VALUETYPE_STRING:
		raw.text[sizeof(raw.text) - 1] = '\0';
		*value = !strcmp(raw.text, "yes") ? 1 :
			 (u32)strtoul(raw.text, NULL, 10);
		return true;
	default:
		return false;
	}
}

static bool conf_option_is_enabled(cmap_handle_t cmap, const char *key)
{
	u32 value;

	return conf_get_number(cmap, key, &value) && value;
}

static bool conf_has_key_with_prefix(cmap_handle_t cmap, const char *prefix)
{
	char key[CMAP_KEYNAME_MAXLEN + 1];
	cmap_value_types_t type;
	cmap_iter_handle_t iter;
	size_t len;
	bool found;

	if (cmap_iter_init(cmap, prefix, &iter) != CS_OK)
		return false;
	found = cmap_iter_next(cmap, iter, key, &len, &type) == CS_OK;
	cmap_iter_finalize(cmap, iter);
	return found;
}

static void conf_read_nodes(cmap_handle_t cmap, struct corosync_conf *conf)
{
	char key[CMAP_KEYNAME_MAXLEN + 1];
	unsigned int i;

	/* Scan past CMAN_NODES_MAX, because a reload may leave gaps in nodelist.node.N. */
	for (i = 0; i < 2 * CMAN_NODES_MAX; i++) {
		u32 nodeid = 0, votes = 1;

		snprintf(key, sizeof(key), "nodelist.node.%u.", i);
		if (!conf_has_key_with_prefix(cmap, key))
			continue;
		snprintf(key, sizeof(key), "nodelist.node.%u.nodeid", i);
		conf_get_number(cmap, key, &nodeid);
		snprintf(key, sizeof(key), "nodelist.node.%u.quorum_votes", i);
		conf_get_number(cmap, key, &votes);
		conf_add_node(conf, nodeid, votes);
	}
}

static void conf_read_quorum(cmap_handle_t cmap, struct corosync_conf *conf)
{
	size_t i;

	for (i = 0; i < ARRAY_SIZE(unsupported_options); i++)
		if (conf_option_is_enabled(cmap, unsupported_options[i].key))
			conf->unsupported_option = unsupported_options[i].name;
	if (conf_has_key_with_prefix(cmap, "quorum.device."))
		conf->unsupported_option = "quorum device";
	conf_get_number(cmap, "quorum.expected_votes", &conf->expected_votes);
	conf->two_node = conf_option_is_enabled(cmap, "quorum.two_node");
	conf->wait_for_all = conf->two_node || conf_option_is_enabled(cmap, "quorum.wait_for_all");
}

/* Return the time in ms that corosync may need to form a new ring: token plus consensus. */
static u32 corosync_ring_formation_ms(cmap_handle_t cmap)
{
	u32 token = DEFAULT_TOKEN_MS, consensus = 0;

	conf_get_number(cmap, "runtime.config.totem.token", &token);
	conf_get_number(cmap, "runtime.config.totem.consensus", &consensus);
	return token + (consensus ? consensus : token + token / 5);
}

bool corosync_read_conf(struct corosync *corosync, struct corosync_conf *conf)
{
	cmap_handle_t cmap = corosync->cmap;
	u32 status = CS_OK;

	if (!corosync->cmap_connected)
		return false;
	memset(conf, 0, sizeof(*conf));
	conf->nodeid = corosync->nodeid;
	conf_read_nodes(cmap, conf);
	conf_read_quorum(cmap, conf);
	conf->ring_ms = corosync_ring_formation_ms(cmap);
	conf_get_number(cmap, "config.reload_status", &status);
	conf->reload_failed = status != CS_OK;
	/*
	 * Fail if corosync has exited while the keys were being read, because @conf may then be
	 * incomplete.
	 */
	return conf_has_key_with_prefix(cmap, "runtime.config.");
}

/* Set when a tracked cmap key changes. Global, because there is only one cmap connection. */
static bool cmap_changed;

static void on_cmap_change(cmap_handle_t cmap, cmap_track_handle_t track_cmap_prefix, int32_t event,
			   const char *key, struct cmap_notify_value now,
			   struct cmap_notify_value before, void *arg)
{
	(void)cmap;
	(void)track_cmap_prefix;
	(void)event;
	(void)key;
	(void)now;
	(void)before;
	(void)arg;
	cmap_changed = true;
}

static bool track_cmap_prefix(cmap_handle_t cmap, const char *prefix)
{
	int32_t all = CMAP_TRACK_ADD | CMAP_TRACK_DELETE | CMAP_TRACK_MODIFY | CMAP_TRACK_PREFIX;
	cmap_track_handle_t handle;

	return cmap_track_add(cmap, prefix, all, on_cmap_change, NULL, &handle) == CS_OK;
}

static bool cmap_connect(struct corosync *corosync)
{
	corosync->cmap_connected = cmap_initialize(&corosync->cmap) == CS_OK;
	cmap_changed = true;
	return corosync->cmap_connected && track_cmap_prefix(corosync->cmap, "nodelist.") &&
	       track_cmap_prefix(corosync->cmap, "quorum.") &&
	       track_cmap_prefix(corosync->cmap, "config.");
}

static void cmap_disconnect(struct corosync *corosync)
{
	if (corosync->cmap_connected)
		cmap_finalize(corosync->cmap);
	corosync->cmap_connected = false;
}

/* Return true if the configuration was reloaded since the last call. Does not block. */
static bool cmap_test_and_clear_changed(struct corosync *corosync)
{
	bool was;

	cmap_dispatch(corosync->cmap, CS_DISPATCH_ALL);
	was = cmap_changed;
	cmap_changed = false;
	return was;
}

bool corosync_get_cluster_name(char *name, size_t size)
{
	cmap_handle_t cmap;
	bool found = false;
	char *value;

	if (cmap_initialize(&cmap) != CS_OK)
		return false;
	if (cmap_get_string(cmap, "totem.cluster_name", &value) == CS_OK) {
		found = *value && strlen(value) < size;
		if (found)
			memcpy(name, value, strlen(value) + 1);
		free(value);
	}
	cmap_finalize(cmap);
	return found;
}

/*
 * Shutdown requests (cfg). The daemon vetoes a corosync shutdown while this node is in a cluster,
 * because the node would otherwise be fenced. A forced shutdown ignores the veto.
 */

/* Context for on_shutdown_request(), which has no context argument. */
static struct corosync *cfg_context;

static void on_shutdown_request(corosync_cfg_handle_t handle, corosync_cfg_shutdown_flags_t flags)
{
	bool in_cluster = node_is_active(cfg_context->node) ||
			  node_is_reconnecting_to_bridge(cfg_context->node);

	(void)flags;
	if (in_cluster)
		cfg_context->log("refusing corosync shutdown: run \"vcsctl cluster leave\" first");
	corosync_cfg_replyto_shutdown(handle,
				      in_cluster ? COROSYNC_CFG_SHUTDOWN_FLAG_NO :
						   COROSYNC_CFG_SHUTDOWN_FLAG_YES);
}

static bool cfg_connect(struct corosync *corosync)
{
	static const corosync_cfg_callbacks_t callbacks = {
		.corosync_cfg_shutdown_callback = on_shutdown_request,
	};

	cfg_context = corosync;
	if (corosync_cfg_initialize(&corosync->cfg, &callbacks) != CS_OK)
		return false;
	if (corosync_cfg_fd_get(corosync->cfg, &corosync->cfg_fd) == CS_OK &&
	    corosync_cfg_trackstart(corosync->cfg, 0) == CS_OK)
		return true;
	corosync_cfg_finalize(corosync->cfg);
	corosync->cfg_fd = -1;
	return false;
}

static void cfg_disconnect(struct corosync *corosync)
{
	if (corosync->cfg_fd >= 0)
		corosync_cfg_finalize(corosync->cfg);
	corosync->cfg_fd = -1;
}

/* Messages, ring membership and quorum (cpg, quorum) */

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

static void get_cpg_group_name(const struct corosync *corosync, struct cpg_name *name)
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

/*
 * Report the nodes outside the totem ring as lost. This is done only once after each ring change,
 * and once after each vcs_bridge_claim().
 */
static void report_nodes_outside_ring(struct corosync *corosync)
{
	if (corosync->ring_reported || !corosync->joined || !corosync->nr_ring ||
	    !node_is_active(corosync->node))
		return;
	corosync->ring_reported = true;
	node_report_peers_lost(corosync->node,
			       nodes_outside_ring(&corosync->node->sm.config, corosync->ring,
						  corosync->nr_ring));
}

static void report_all_peers_lost(struct corosync *corosync)
{
	node_set_corosync_quorate(corosync->node, false);
	node_report_peers_lost(corosync->node,
			       nodes_outside_ring(&corosync->node->sm.config, NULL, 0));
}

static void on_loopback_message(struct corosync *corosync)
{
	if (!loopback_mark_received(&corosync->loopback))
		return;
	corosync->log("corosync is delivering messages again");
	corosync->ring_reported = false;
	report_nodes_outside_ring(corosync);
	node_set_corosync_quorate(corosync->node, corosync->quorate);
}

static void on_cpg_deliver(cpg_handle_t handle, const struct cpg_name *group,
			   uint32_t nodeid, uint32_t pid, void *msg, size_t len)
{
	struct corosync *corosync;
	void *context;

	(void)group;
	if (cpg_context_get(handle, &context) != CS_OK)
		return;
	corosync = context;
	if (nodeid == corosync->nodeid && pid == corosync->pid)
		on_loopback_message(corosync);
	if (loopback_is_past_barrier(&corosync->loopback))
		node_receive_packet(corosync->node, nodeid, msg, len);
}

static enum ring_leave_reason convert_cpg_leave_reason(uint32_t reason)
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
			.reason = convert_cpg_leave_reason(left[i].reason),
		};
	node_report_peers_lost(corosync->node,
			       nodes_lost_from_cpg(&corosync->node->sm.config, nodeids, nr_members,
						   departed, nr_left));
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
	memcpy(corosync->ring, nodeids, corosync->nr_ring * sizeof(corosync->ring[0]));
	corosync->ring_reported = false;
	report_nodes_outside_ring(corosync);
}

static void on_quorum_change(quorum_handle_t handle, uint32_t quorate,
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
	node_set_corosync_quorate(corosync->node,
				  quorate && !loopback_is_stalled(&corosync->loopback));
}

static bool cpg_connect(struct corosync *corosync)
{
	cpg_model_v1_data_t model = {
		.model = CPG_MODEL_V1,
		.cpg_deliver_fn = on_cpg_deliver,
		.cpg_confchg_fn = on_confchg,
		.cpg_totem_confchg_fn = on_totem_confchg,
		.flags = CPG_MODEL_V1_DELIVER_INITIAL_TOTEM_CONF,
	};

	if (cpg_model_initialize(&corosync->cpg, CPG_MODEL_V1,
				 (cpg_model_data_t *)&model, corosync) != CS_OK)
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
	quorum_callbacks_t callbacks = { .quorum_notify_fn = on_quorum_change };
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

/* Close all connections to corosync, and report all other nodes as lost. */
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
	report_all_peers_lost(corosync);
}

/* Replace the CPG handle if it has left the group, because a handle cannot join twice. */
static bool cpg_reopen_if_left(struct corosync *corosync)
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

static void join_or_leave_cpg_group(struct corosync *corosync)
{
	bool wanted = node_is_active(corosync->node);
	struct cpg_name name;
	cs_error_t result;

	/* Stay in the CPG group while the daemon is trying to regain ownership of the bridge. */
	if (wanted == corosync->joined ||
	    (!wanted && node_is_reconnecting_to_bridge(corosync->node)))
		return;
	if (wanted && corosync->nodeid != corosync->node->sm.config.nodeid) {
		log_error_once(corosync,
			       "corosync's node ID has changed: leave the cluster and join again");
		return;
	}
	if (wanted && !cpg_reopen_if_left(corosync))
		return;
	get_cpg_group_name(corosync, &name);
	result = wanted ? cpg_join(corosync->cpg, &name) : cpg_leave(corosync->cpg, &name);
	if (result != CS_OK) {
		if (result != CS_ERR_TRY_AGAIN)
			log_error_once(corosync, wanted ? "cannot join the CPG group" :
							  "cannot leave the CPG group");
		return;
	}
	corosync->joined = wanted;
	corosync->has_left = !wanted;
	corosync->ring_reported = false;
	loopback_init(&corosync->loopback, corosync->loopback.limit);
	node_set_corosync_quorate(corosync->node, corosync->quorate);
}

/* Report all peers as lost if corosync has stopped looping back this node's own messages. */
static void report_peers_lost_if_stalled(struct corosync *corosync)
{
	/* Skip the check in a single-node cluster, which sends no messages. */
	if (cman_set_weight(corosync->node->sm.all) == 1)
		return;
	if (!corosync->joined || !node_is_active(corosync->node) ||
	    !loopback_tick(&corosync->loopback))
		return;
	corosync->log(LOG_NOT_DELIVERING);
	report_all_peers_lost(corosync);
}

void corosync_on_bridge_claimed(struct corosync *corosync)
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
	/* The configuration has changed. Recompute the loopback timeout from totem's timeouts. */
	if (cmap_test_and_clear_changed(corosync)) {
		corosync->loopback.limit = (corosync_ring_formation_ms(corosync->cmap) +
					    STOP_MARGIN_MS) /
					   HEARTBEAT_MS;
		node_on_conf_reload(corosync->node);
	}
	join_or_leave_cpg_group(corosync);
	report_nodes_outside_ring(corosync);
	report_peers_lost_if_stalled(corosync);
}

static bool error_is_disconnect(cs_error_t result)
{
	return result != CS_OK && result != CS_ERR_TRY_AGAIN && result != CS_ERR_INTERRUPT;
}

void corosync_dispatch_cpg(struct corosync *corosync)
{
	if (corosync->cpg_fd >= 0 &&
	    error_is_disconnect(cpg_dispatch(corosync->cpg, CS_DISPATCH_ALL))) {
		corosync->log("lost the connection to corosync (cpg)");
		corosync_disconnect(corosync);
	}
}

void corosync_dispatch_quorum(struct corosync *corosync)
{
	if (corosync->quorum_fd >= 0 &&
	    error_is_disconnect(quorum_dispatch(corosync->quorum, CS_DISPATCH_ALL))) {
		corosync->log("lost the connection to corosync (quorum)");
		corosync_disconnect(corosync);
	}
}

void corosync_dispatch_cfg(struct corosync *corosync)
{
	if (corosync->cfg_fd >= 0 &&
	    error_is_disconnect(corosync_cfg_dispatch(corosync->cfg, CS_DISPATCH_ALL))) {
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

void corosync_get_address(struct corosync *corosync, u32 nodeid, struct sockaddr_storage *addr)
{
	corosync_cfg_node_address_t found = { 0 };
	int nr = 0;

	if (corosync->cfg_fd >= 0 &&
	    corosync_cfg_get_node_addrs(corosync->cfg, nodeid, 1, &nr,
					&found) == CS_OK && nr)
		memcpy(addr, found.address, found.address_length);
}
