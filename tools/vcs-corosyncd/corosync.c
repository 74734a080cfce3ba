// SPDX-License-Identifier: GPL-2.0-only
/* Glue between corosync's libraries (cmap, cfg, cpg and quorum) and struct node. */
#include <corosync/cfg.h>
#include <corosync/cmap.h>
#include <corosync/cpg.h>
#include <corosync/quorum.h>
#include <syslog.h>
#include "corosync.h"
#include "frame.h"
#include "liveness.h"
#include "lib/sys/array.h"
#include "lib/sys/log.h"

#define DEFAULT_TOKEN_MS	3000	/* corosync's default for totem.token */

static struct {
	struct loop *loop;
	struct node *node;
	struct cpg_name group;
	bool error_logged;

	/* A handle is 0 while it is not connected. libqb puts a nonzero check into a valid one. */
	cpg_handle_t cpg;
	quorum_handle_t quorum;
	corosync_cfg_handle_t cfg;
	cmap_handle_t cmap;
	struct watch cpg_watch, quorum_watch, cfg_watch;

	bool joined;		/* the daemon is in the CPG group */
	bool has_left;		/* @cpg has left the group and cannot rejoin */
	bool quorate;
	bool conf_changed;
	u32 nodeid, pid;
	struct loopback loopback;

	/* The node IDs in corosync's current totem ring. */
	u32 ring[CPG_MEMBERS_MAX];
	size_t nr_ring;
	bool ring_reported;	/* the nodes missing from @ring have been reported as lost */
} cs;

/* Configuration (cmap) */

/* Returns the number in a key of integer or string type, or @fallback. */
static u32 conf_number(const char *prefix, const char *name, u32 fallback)
{
	char key[CMAP_KEYNAME_MAXLEN + 1];
	union {
		uint8_t u8;
		uint16_t u16;
		uint32_t u32;
		uint64_t u64;
		char text[32];
	} raw = { .text = "" };
	cmap_value_types_t type;

	snprintf(key, sizeof(key), "%s%s", prefix, name);
	if (cmap_get(cs.cmap, key, &raw, &(size_t){ sizeof(raw) }, &type) != CS_OK)
		return fallback;
	switch (type) {
	case CMAP_VALUETYPE_INT8:
	case CMAP_VALUETYPE_UINT8:
		return raw.u8;
	case CMAP_VALUETYPE_INT16:
	case CMAP_VALUETYPE_UINT16:
		return raw.u16;
	case CMAP_VALUETYPE_INT32:
	case CMAP_VALUETYPE_UINT32:
		return raw.u32;
	case CMAP_VALUETYPE_INT64:
	case CMAP_VALUETYPE_UINT64:
		return raw.u64;
	case CMAP_VALUETYPE_STRING:
		raw.text[sizeof(raw.text) - 1] = '\0';
		return !strcmp(raw.text, "yes") ? 1 : strtoul(raw.text, NULL, 10);
	default:
		return fallback;
	}
}

static bool conf_has_prefix(const char *prefix)
{
	char key[CMAP_KEYNAME_MAXLEN + 1];
	cmap_value_types_t type;
	cmap_iter_handle_t iter;

	if (cmap_iter_init(cs.cmap, prefix, &iter) != CS_OK)
		return false;

	bool found = cmap_iter_next(cs.cmap, iter, key, &(size_t){}, &type) == CS_OK;

	cmap_iter_finalize(cs.cmap, iter);
	return found;
}

static u32 ring_formation_ms(void)
{
	u32 token = conf_number("runtime.config.totem.", "token", DEFAULT_TOKEN_MS);

	return token + (conf_number("runtime.config.totem.", "consensus", 0) ?: token + token / 5);
}

bool corosync_read_conf(const struct node *, struct corosync_conf *conf)
{
	/* These lower the quorum at run time, so that a minority could become quorate. */
	static const char *const unsupported[] = {
		"last_man_standing", "auto_tie_breaker", "allow_downscale",
		"expected_votes_tracking",
	};
	char prefix[32];

	if (!cs.cmap)
		return false;
	*conf = (struct corosync_conf){ .nodeid = cs.nodeid };
	/* Scan past CMAN_NODES_MAX, because a reload may leave gaps. */
	for (unsigned int i = 0; i < 2 * CMAN_NODES_MAX; i++) {
		snprintf(prefix, sizeof(prefix), "nodelist.node.%u.", i);
		if (conf_has_prefix(prefix))
			conf_add_node(conf, conf_number(prefix, "nodeid", 0),
				      conf_number(prefix, "quorum_votes", 1));
	}
	for_each_of(option, unsupported)
		if (conf_number("quorum.", *option, 0))
			conf->unsupported_option = *option;
	if (conf_has_prefix("quorum.device."))
		conf->unsupported_option = "quorum device";
	conf->expected_votes = conf_number("quorum.", "expected_votes", 0);
	conf->two_node = conf_number("quorum.", "two_node", 0);
	conf->wait_for_all = conf->two_node || conf_number("quorum.", "wait_for_all", 0);
	conf->ring_ms = ring_formation_ms();
	conf->reload_failed = conf_number("config.", "reload_status", CS_OK) != CS_OK;
	/* If corosync has exited meanwhile, @conf may be incomplete. */
	return conf_has_prefix("runtime.config.");
}

static void on_conf_change(cmap_handle_t, cmap_track_handle_t, int32_t, const char *,
			   struct cmap_notify_value, struct cmap_notify_value, void *)
{
	cs.conf_changed = true;
}

static bool track_conf(const char *prefix)
{
	int32_t all = CMAP_TRACK_ADD | CMAP_TRACK_DELETE | CMAP_TRACK_MODIFY | CMAP_TRACK_PREFIX;

	return cmap_track_add(cs.cmap, prefix, all, on_conf_change, NULL,
			      &(cmap_track_handle_t){}) == CS_OK;
}

char *corosync_get_cluster_name(void)
{
	autofree char *name = NULL;
	cmap_handle_t cmap;

	if (cmap_initialize(&cmap) != CS_OK)
		return NULL;

	bool found = cmap_get_string(cmap, "totem.cluster_name", &name) == CS_OK;

	cmap_finalize(cmap);
	return found && *name && strlen(name) <= VCS_NAME_MAX ? take_ptr(name) : NULL;
}

/* Callbacks */

/* This node would be fenced if corosync stopped. A forced shutdown ignores the veto. */
static void on_shutdown_request(corosync_cfg_handle_t cfg, corosync_cfg_shutdown_flags_t)
{
	bool in_cluster = node_is_active(cs.node) || node_is_reconnecting_to_bridge(cs.node);

	if (in_cluster)
		log_text(LOG_NOTICE,
			 "refusing corosync shutdown: run \"vcsctl cluster leave\" first");
	corosync_cfg_replyto_shutdown(cfg, in_cluster ? COROSYNC_CFG_SHUTDOWN_FLAG_NO :
							COROSYNC_CFG_SHUTDOWN_FLAG_YES);
}

/* This reports only once after each ring change, and once after each vcs_bridge_claim(). */
static void report_nodes_outside_ring(void)
{
	if (cs.ring_reported || !cs.joined || !cs.nr_ring || !node_is_active(cs.node))
		return;
	cs.ring_reported = true;
	node_report_peers_lost(cs.node,
			       nodes_outside_ring(&cs.node->sm.config, cs.ring, cs.nr_ring));
}

static void report_all_peers_lost(void)
{
	node_set_corosync_quorate(cs.node, false);
	node_report_peers_lost(cs.node, nodes_outside_ring(&cs.node->sm.config, NULL, 0));
}

static void on_cpg_deliver(cpg_handle_t, const struct cpg_name *, uint32_t nodeid, uint32_t pid,
			   void *msg, size_t len)
{
	if (nodeid == cs.nodeid && pid == cs.pid && loopback_mark_received(&cs.loopback)) {
		log_text(LOG_NOTICE, "corosync is delivering messages again");
		cs.ring_reported = false;
		report_nodes_outside_ring();
		node_set_corosync_quorate(cs.node, cs.quorate);
	}
	if (loopback_is_past_barrier(&cs.loopback))
		node_receive_packet(cs.node, nodeid, msg, len);
}

static void on_cpg_change(cpg_handle_t, const struct cpg_name *, const struct cpg_address *members,
			  size_t nr_members, const struct cpg_address *left, size_t nr_left,
			  const struct cpg_address *, size_t)
{
	node_report_peers_lost(cs.node, nodes_lost_from_cpg(&cs.node->sm.config, members,
							    nr_members, left, nr_left));
}

static void on_ring_change(cpg_handle_t, struct cpg_ring_id, uint32_t nr, const uint32_t *nodeids)
{
	cs.nr_ring = min_t(size_t, nr, CPG_MEMBERS_MAX);
	memcpy(cs.ring, nodeids, cs.nr_ring * sizeof(*cs.ring));
	cs.ring_reported = false;
	report_nodes_outside_ring();
}

static void on_quorum_change(quorum_handle_t, uint32_t quorate, uint64_t, uint32_t, uint32_t *)
{
	cs.quorate = quorate;
	node_set_corosync_quorate(cs.node, quorate && !loopback_is_stalled(&cs.loopback));
}

/* Connections */

static void log_error_once(const char *text)
{
	if (!cs.error_logged)
		log_text(LOG_NOTICE, "%s", text);
	cs.error_logged = true;
}

/* The libraries may leave a destroyed handle behind if they fail. */
static bool check_opened(cs_error_t result, uint64_t *handle)
{
	if (result != CS_OK)
		*handle = 0;
	return *handle;
}

static bool watch_handle(struct watch *watch, uint64_t handle,
			 cs_error_t (*get_fd)(uint64_t handle, int *fd))
{
	int fd;

	return get_fd(handle, &fd) == CS_OK && loop_try_watch(cs.loop, watch, fd, NULL);
}

static void close_handle(struct watch *watch, uint64_t *handle, cs_error_t (*finalize)(uint64_t))
{
	if (watch)
		watch_stop(watch);
	if (*handle)
		finalize(*handle);
	*handle = 0;
}

static bool connect_cpg(void)
{
	cpg_model_v1_data_t model = {
		.model = CPG_MODEL_V1,
		.cpg_deliver_fn = on_cpg_deliver,
		.cpg_confchg_fn = on_cpg_change,
		.cpg_totem_confchg_fn = on_ring_change,
		.flags = CPG_MODEL_V1_DELIVER_INITIAL_TOTEM_CONF,
	};

	cs.has_left = false;
	cs.nr_ring = 0;
	return check_opened(cpg_model_initialize(&cs.cpg, CPG_MODEL_V1, (cpg_model_data_t *)&model,
						 NULL), &cs.cpg) &&
	       watch_handle(&cs.cpg_watch, cs.cpg, cpg_fd_get) &&
	       cpg_local_get(cs.cpg, &cs.nodeid) == CS_OK && cs.nodeid;
}

static bool connect_all(void)
{
	corosync_cfg_callbacks_t cfg = { .corosync_cfg_shutdown_callback = on_shutdown_request };
	quorum_callbacks_t quorum = { .quorum_notify_fn = on_quorum_change };
	uint32_t type;

	if (!connect_cpg() ||
	    !check_opened(quorum_initialize(&cs.quorum, &quorum, &type), &cs.quorum))
		return false;
	if (type == QUORUM_FREE) {
		log_error_once("no quorum provider: set quorum.provider to corosync_votequorum");
		return false;
	}
	cs.conf_changed = true;
	return watch_handle(&cs.quorum_watch, cs.quorum, quorum_fd_get) &&
	       quorum_trackstart(cs.quorum, CS_TRACK_CURRENT | CS_TRACK_CHANGES) == CS_OK &&
	       check_opened(corosync_cfg_initialize(&cs.cfg, &cfg), &cs.cfg) &&
	       watch_handle(&cs.cfg_watch, cs.cfg, corosync_cfg_fd_get) &&
	       corosync_cfg_trackstart(cs.cfg, 0) == CS_OK &&
	       check_opened(cmap_initialize(&cs.cmap), &cs.cmap) &&
	       track_conf("nodelist.") && track_conf("quorum.") && track_conf("config.");
}

static void disconnect_all(void)
{
	close_handle(&cs.quorum_watch, &cs.quorum, quorum_finalize);
	close_handle(&cs.cpg_watch, &cs.cpg, cpg_finalize);
	close_handle(&cs.cfg_watch, &cs.cfg, corosync_cfg_finalize);
	close_handle(NULL, &cs.cmap, cmap_finalize);
	cs.joined = false;
	cs.nr_ring = 0;
	cs.quorate = false;
	report_all_peers_lost();
}

static void join_or_leave_group(void)
{
	bool wanted = node_is_active(cs.node);

	/* Stay in the CPG group while the daemon is trying to regain ownership of the bridge. */
	if (wanted == cs.joined || (!wanted && node_is_reconnecting_to_bridge(cs.node)))
		return;
	if (wanted && cs.nodeid != cs.node->sm.config.nodeid) {
		log_error_once("corosync's node ID has changed: leave the cluster and join again");
		return;
	}
	if (wanted && cs.has_left) {
		close_handle(&cs.cpg_watch, &cs.cpg, cpg_finalize);
		if (!connect_cpg()) {
			disconnect_all();
			return;
		}
	}

	cs_error_t result = wanted ? cpg_join(cs.cpg, &cs.group) : cpg_leave(cs.cpg, &cs.group);

	if (result != CS_OK) {
		if (result != CS_ERR_TRY_AGAIN)
			log_error_once(wanted ? "cannot join the CPG group" :
						"cannot leave the CPG group");
		return;
	}
	cs.joined = wanted;
	cs.has_left = !wanted;
	cs.ring_reported = false;
	loopback_init(&cs.loopback, cs.loopback.limit);
	node_set_corosync_quorate(cs.node, cs.quorate);
}

static void report_peers_lost_if_stalled(void)
{
	/* The only node of a cluster sends no messages. */
	if (cman_set_weight(cs.node->sm.all) == 1 || !cs.joined || !node_is_active(cs.node) ||
	    !loopback_tick(&cs.loopback))
		return;
	log_text(LOG_NOTICE,
		 "corosync is not delivering messages; treating all other nodes as unreachable");
	report_all_peers_lost();
}

void corosync_init(struct loop *loop, struct node *node, const char *cluster)
{
	cs = (typeof(cs)){ .loop = loop, .node = node, .pid = getpid() };
	cs.group.length = scnprintf(cs.group.value, sizeof(cs.group.value), "vcs/%s", cluster);
}

void corosync_tick(void)
{
	if (!cs.cpg) {
		if (!connect_all()) {
			log_error_once("cannot connect to corosync; retrying");
			if (cs.cpg)
				disconnect_all();
			return;
		}
		log_text(LOG_NOTICE, "connected to corosync");
		cs.error_logged = false;
		loopback_init(&cs.loopback, 0);
	}
	cmap_dispatch(cs.cmap, CS_DISPATCH_ALL);
	if (cs.conf_changed) {
		cs.conf_changed = false;
		cs.loopback.limit = (ring_formation_ms() + STOP_MARGIN_MS) / HEARTBEAT_MS;
		node_on_conf_reload(cs.node);
	}
	join_or_leave_group();
	report_nodes_outside_ring();
	report_peers_lost_if_stalled();
}

static void dispatch_handle(const char *name, uint64_t handle,
			    cs_error_t (*dispatch)(uint64_t handle, cs_dispatch_flags_t flags))
{
	cs_error_t result = handle ? dispatch(handle, CS_DISPATCH_ALL) : CS_OK;

	if (result == CS_OK || result == CS_ERR_TRY_AGAIN || result == CS_ERR_INTERRUPT)
		return;
	log_text(LOG_NOTICE, "lost the connection to corosync (%s)", name);
	disconnect_all();
}

void corosync_dispatch(void)
{
	dispatch_handle("cpg", cs.cpg, cpg_dispatch);
	dispatch_handle("quorum", cs.quorum, quorum_dispatch);
	dispatch_handle("cfg", cs.cfg, corosync_cfg_dispatch);
}

void corosync_on_bridge_claimed(void)
{
	cs.ring_reported = false;
	loopback_set_barrier(&cs.loopback);
}

void corosync_send(const struct node *node, cman_set dst, const u8 *data, size_t len)
{
	struct frame frame = {
		.dst = dst,
		.digest = frame_digest(&node->sm.config, node->grace_ms),
		.incarnation = node->incarnation,
	};
	u8 head[FRAME_HEADER_LEN];
	struct iovec parts[] = { { head, sizeof(head) }, { (void *)data, len } };

	frame_encode_header(&frame, head);
	/* If the queue is full, the message is dropped; the protocol retransmits as needed. */
	if (cs.joined && cpg_mcast_joined(cs.cpg, CPG_TYPE_AGREED, parts, 2) == CS_OK)
		cs.loopback.sent++;
}

void corosync_get_address(u32 nodeid, struct sockaddr_storage *addr)
{
	corosync_cfg_node_address_t found = {};
	int nr = 0;

	if (cs.cfg && corosync_cfg_get_node_addrs(cs.cfg, nodeid, 1, &nr, &found) == CS_OK && nr)
		memcpy(addr, found.address, found.address_length);
}
