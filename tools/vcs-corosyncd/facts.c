// SPDX-License-Identifier: GPL-2.0-only
/* Configuration (cmap) */
#include <stdlib.h>
#include "corosync.h"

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

/*
 * Accept any value type, since corosync does not guarantee one. Returns false if the key is unset.
 */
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

static bool conf_is_set(cmap_handle_t cmap, const char *key)
{
	u32 value;

	return conf_get_number(cmap, key, &value) && value;
}

static bool conf_has_prefix(cmap_handle_t cmap, const char *prefix)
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

	/* A reload may leave gaps in the indexes. */
	for (i = 0; i < 2 * CMAN_NODES_MAX; i++) {
		u32 nodeid = 0, votes = 1;

		snprintf(key, sizeof(key), "nodelist.node.%u.", i);
		if (!conf_has_prefix(cmap, key))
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
		if (conf_is_set(cmap, unsupported_options[i].key))
			conf->unsupported_option = unsupported_options[i].name;
	if (conf_has_prefix(cmap, "quorum.device."))
		conf->unsupported_option = "quorum device";
	conf_get_number(cmap, "quorum.expected_votes", &conf->expected_votes);
	conf->two_node = conf_is_set(cmap, "quorum.two_node");
	conf->wait_for_all = conf->two_node ||
			     conf_is_set(cmap, "quorum.wait_for_all");
}

u32 corosync_ring_ms(cmap_handle_t cmap)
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
	conf->ring_ms = corosync_ring_ms(cmap);
	conf_get_number(cmap, "config.reload_status", &status);
	conf->reload_failed = status != CS_OK;
	/* If corosync has exited meanwhile, the result is incomplete. */
	return conf_has_prefix(cmap, "runtime.config.");
}

/* A process has only one cmap connection. */
static bool cmap_changed;

static void on_cmap_change(cmap_handle_t cmap, cmap_track_handle_t track_prefix, int32_t event,
			   const char *key, struct cmap_notify_value now,
			   struct cmap_notify_value before, void *arg)
{
	(void)cmap;
	(void)track_prefix;
	(void)event;
	(void)key;
	(void)now;
	(void)before;
	(void)arg;
	cmap_changed = true;
}

static bool track_prefix(cmap_handle_t cmap, const char *prefix)
{
	int32_t all = CMAP_TRACK_ADD | CMAP_TRACK_DELETE | CMAP_TRACK_MODIFY | CMAP_TRACK_PREFIX;
	cmap_track_handle_t handle;

	return cmap_track_add(cmap, prefix, all, on_cmap_change, NULL, &handle) == CS_OK;
}

bool cmap_connect(struct corosync *corosync)
{
	corosync->cmap_connected = cmap_initialize(&corosync->cmap) == CS_OK;
	cmap_changed = true;
	return corosync->cmap_connected && track_prefix(corosync->cmap, "nodelist.") &&
	       track_prefix(corosync->cmap, "quorum.") && track_prefix(corosync->cmap, "config.");
}

void cmap_disconnect(struct corosync *corosync)
{
	if (corosync->cmap_connected)
		cmap_finalize(corosync->cmap);
	corosync->cmap_connected = false;
}

bool cmap_has_changed(struct corosync *corosync)
{
	bool was;

	cmap_dispatch(corosync->cmap, CS_DISPATCH_ALL);
	was = cmap_changed;
	cmap_changed = false;
	return was;
}

bool corosync_cluster_name(char *name, size_t size)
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
