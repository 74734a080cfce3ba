// SPDX-License-Identifier: GPL-2.0-only
/* Validation of corosync's configuration, join options, and nodelist changes. Does no I/O. */
#include <stdlib.h>
#include "../../cman_plugin/proto/sm.h"
#include "../../include/vcs_fnv.h"
#include "../../include/vcs_join_rules.h"
#include "config.h"

#define FILE_MAGIC	0x31747376U	/* ASCII "vst1" in little-endian order */

#define FENCE_DELAY_MS	8000
#define JOIN_WAIT_S	60

#define refuse(error, ...)	(scnprintf(error, CONFIG_ERROR_MAX, __VA_ARGS__), false)

void conf_add_node(struct corosync_conf *conf, u32 nodeid, u32 votes)
{
	if (!nodeid)
		conf->nodeid_missing = true;
	else if (!cman_nodelist_add(&conf->nodes, nodeid, votes))
		conf->too_many_nodes = true;
}

void config_set_protocol_params(struct cman_config *config, u32 grace_ms)
{
	config->heartbeat_ms = HEARTBEAT_MS;
	config->dead_threshold = DEAD_THRESHOLD;
	/* Use the failure timeout as the stall timeout: a stalled daemon sends no heartbeats. */
	config->stall_ms = HEARTBEAT_MS * DEAD_THRESHOLD;
	config->formation_wait_ms = HEARTBEAT_MS * (DEAD_THRESHOLD + 5);
	config->hold_ms = BRIDGE_DEADLINE_MS + grace_ms + STOP_MARGIN_MS;
	config->single_decision = true;
	config->discard_on_view_change = true;
	config->early_delivery = true;
	config->large_batches = true;
	/* Include the grace period in the digest, because all nodes must use the same grace=. */
	config->nodelist_digest = cman_nodelist_digest(&config->nodes, grace_ms);
}

bool conf_check(const struct corosync_conf *conf, char *error)
{
	u32 votes = cman_sum_votes(&conf->nodes, cman_configured_nodes(&conf->nodes));

	if (conf->reload_failed)
		return refuse(error,
			      "corosync's last reload failed: correct corosync.conf and reload");
	if (conf->unsupported_option)
		return refuse(error,
			      "corosync's %s can lower the quorum: remove it from corosync.conf",
			      conf->unsupported_option);
	if (conf->nodeid_missing)
		return refuse(error, "a node in corosync's nodelist has no nodeid: assign one");
	if (conf->too_many_nodes)
		return refuse(error, "corosync's nodelist has more than %u nodes", CMAN_NODES_MAX);
	if (!conf->nodes.nr)
		return refuse(error, "corosync has no nodelist: list all nodes in corosync.conf");
	for (u32 i = conf->nodes.nr; i--;)
		if (conf->nodes.node[i].nodeid > VCS_NODEID_MAX)
			return refuse(error, "corosync's nodeid %u is above %u: assign a lower one",
				      conf->nodes.node[i].nodeid, VCS_NODEID_MAX);
	if (conf->expected_votes && conf->expected_votes != votes)
		return refuse(error,
			      "corosync's quorum.expected_votes is %u, but the nodelist has %u votes: remove the option",
			      conf->expected_votes, votes);
	return true;
}

/* If @opt is @name followed by a valid number, store the number in @value and return true. */
static bool parse_numeric_option(const char *opt, const char *name, u32 *value)
{
	return !strncmp(opt, name, strlen(name)) &&
	       vcs_option_parse(vcs_option_rule(VCS_OWNER_USERBRIDGE, opt), opt, value);
}

static bool parse_option(struct cman_config *config, const char *opt, size_t len, char *error)
{
	u32 value;

	if (parse_numeric_option(opt, "nodeid=", &value))
		return value == config->nodeid ||
		       refuse(error,
			      "nodeid=%u differs from corosync's node ID %u: omit the option",
			      value, config->nodeid);
	if (parse_numeric_option(opt, "fence_delay=", &value))
		config->fence_delay_ms = value;
	else if (parse_numeric_option(opt, "join_wait=", &value))
		config->join_wait_ms = value * 1000;
	else if (parse_numeric_option(opt, "reboot_fences=", &value))
		config->reboot_fences = value;
	else if (len)
		return refuse(error,
			      "invalid option \"%.*s\"; valid: nodeid=, fence_delay=MS, join_wait=SECONDS, reboot_fences=0|1",
			      (int)min_t(size_t, len, 24), opt);
	return true;
}

bool config_build(struct cman_config *config,
		  const struct corosync_conf *conf, const char *options, u32 grace_ms, char *error)
{
	const char *bad, *end;

	if (!conf_check(conf, error))
		return false;
	memset(config, 0, sizeof(*config));
	config->nodeid = conf->nodeid;
	config->nodes = conf->nodes;
	config->two_node = conf->two_node;
	config->wait_for_all = conf->wait_for_all;
	config->fence_delay_ms = FENCE_DELAY_MS;
	config->join_wait_ms = JOIN_WAIT_S * 1000;
	for (; *options; options = *end ? end + 1 : end) {
		end = options + strcspn(options, ",");
		if (!parse_option(config, options, end - options, error))
			return false;
	}
	config_set_protocol_params(config, grace_ms);
	config->hold_ms = max_t(u32, config->hold_ms, conf->ring_ms + STOP_MARGIN_MS);
	bad = cman_config_check(config);
	return !bad || refuse(error, "corosync.conf: %s", bad);
}

u64 conf_digest(const struct corosync_conf *conf)
{
	return cman_nodelist_digest(&conf->nodes, conf->two_node);
}

bool nodelist_lacks_corosync_nodes(const struct cman_nodelist *nodes,
				   const struct corosync_conf *conf)
{
	u32 i, index;

	cman_for_each(i, cman_indexes_below(conf->nodes.nr)) {
		index = cman_node_index(nodes, conf->nodes.node[i].nodeid);
		if (index == CMAN_NO_INDEX || nodes->node[index].state != CMAN_NODE_ACTIVE)
			return true;
	}
	return false;
}

bool nodelist_compute_next(struct cman_nodelist *next, const struct cman_nodelist *cur,
			   const struct corosync_conf *conf, cman_set removable)
{
	u32 i, index;

	*next = *cur;
	cman_for_each(i, cman_configured_nodes(cur)) {
		next->node[i].state = removable & cman_bit(i) ? CMAN_NODE_TOMBSTONE :
								CMAN_NODE_REMOVED;
		next->node[i].votes = 0;
	}
	cman_for_each(i, cman_indexes_below(conf->nodes.nr)) {
		index = cman_node_index(next, conf->nodes.node[i].nodeid);
		if (index == CMAN_NO_INDEX && next->nr == CMAN_NODES_MAX)
			return false;
		if (index == CMAN_NO_INDEX)
			index = next->nr++;
		next->node[index] = conf->nodes.node[i];
	}
	/* Enable two_node only after every removed node has left and needs no fencing. */
	next->two_node = conf->two_node &&
			 cman_configured_nodes(next) == cman_nodes_eligible_to_join(next);
	return true;
}

void nodelist_keep_only_nonvoting_adds(struct cman_nodelist *next, const struct cman_nodelist *cur)
{
	u32 i;

	cman_for_each(i, cman_indexes_below(next->nr)) {
		if (i < cur->nr && cur->node[i].state == CMAN_NODE_ACTIVE)
			next->node[i] = cur->node[i];
		else
			next->node[i].votes = 0;
	}
	next->two_node = false;
}

bool nodelist_differs(const struct cman_nodelist *next, const struct cman_config *config)
{
	const struct cman_nodelist *cur = &config->nodes;
	u32 i;

	cman_for_each(i, cman_indexes_below(cur->nr))
		if (next->node[i].state != cur->node[i].state ||
		    next->node[i].votes != cur->node[i].votes)
			return true;
	return next->nr != cur->nr || next->two_node != config->two_node;
}

size_t nodelist_encode(const struct cman_config *config, u8 *buf)
{
	struct cman_writer w = { .p = buf, .max = NODELIST_FILE_MAX };

	cman_put_u32(&w, FILE_MAGIC);
	cman_put_u8(&w, config->two_node);
	cman_nodelist_encode(&w, &config->nodes);
	cman_put_u32(&w, fnv1a_32(FNV32_BASIS, buf, w.len));
	return w.len;
}

bool nodelist_decode(struct cman_config *config, const u8 *buf, size_t len, u32 grace_ms)
{
	struct cman_reader r = { .p = buf, .len = len };
	u32 magic = cman_get_u32(&r), sum;

	config->two_node = cman_get_u8(&r);
	/* Ignore the return value: the decoder rejects config_version 0, which is valid here. */
	cman_nodelist_decode(&r, &config->nodes);
	sum = fnv1a_32(FNV32_BASIS, buf, len - r.len);
	if (magic != FILE_MAGIC || cman_get_u32(&r) != sum || r.error || r.len ||
	    cman_nodelist_check(&config->nodes))
		return false;
	config->nodelist_digest = cman_nodelist_digest(&config->nodes, grace_ms);
	return true;
}
