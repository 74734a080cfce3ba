// SPDX-License-Identifier: GPL-2.0-only
#include <stdlib.h>
#include <string.h>
#include "agreed.h"

/* Returns the number of bytes copied; 0 if the attribute is missing or longer than @max. */
static size_t attr_copy(const struct vcs_message *message, enum vcs_attr attr, void *to, size_t max)
{
	size_t len;
	const void *data = vcs_message_data(message, attr, &len);

	if (!data || len > max)
		return 0;
	memcpy(to, data, len);
	return len;
}

static void nodelist_parse_entry(const struct vcs_message *message, void *arg)
{
	struct nodelist *nodelist = arg;
	struct nodelist_entry *node;
	size_t len;

	if (nodelist->nr == VCS_NODELIST_MAX_NODES)
		return;
	node = &nodelist->nodes[nodelist->nr++];
	node->nodeid = vcs_message_u32(message, VCS_A_NODEID);
	node->votes = vcs_message_u32(message, VCS_A_VOTES);
	node->state = vcs_message_u32(message, VCS_A_NODELIST_STATE);
	node->has_stored = vcs_message_bool(message, VCS_A_HAS_STORED);
	attr_copy(message, VCS_A_PORT, &node->port, sizeof(node->port));
	len = attr_copy(message, VCS_A_ADDRESS, &node->addr, sizeof(node->addr));
	node->family = len == sizeof(node->addr) ? AF_INET6 : AF_INET;
}

static void nodelist_parse(const struct vcs_message *message, void *arg)
{
	struct nodelist *nodelist = arg;
	const char *user_data;
	size_t len;

	nodelist->config_version = vcs_message_u64(message, VCS_A_CONFIG_VERSION);
	if (vcs_message_has(message, VCS_A_STORED_VERSION))
		nodelist->stored_version = vcs_message_u64(message, VCS_A_STORED_VERSION);
	nodelist->self = vcs_message_u32(message, VCS_A_LOCAL_NODE);
	nodelist->nr_keys = vcs_message_u32(message, VCS_A_NR_KEYS);
	nodelist->two_node = vcs_message_bool(message, VCS_A_TWO_NODE);
	nodelist->fence_delay_ms = vcs_message_u32(message, VCS_A_DELAY_MS);
	nodelist->has_key = attr_copy(message, VCS_A_KEY, nodelist->key, sizeof(nodelist->key));
	nodelist->blob_len = attr_copy(message, VCS_A_NODELIST_BLOB, nodelist->blob,
				       sizeof(nodelist->blob));
	vcs_message_for_each(message, VCS_A_NODE, nodelist_parse_entry, nodelist);
	user_data = vcs_message_data(message, VCS_A_USER_DATA, &len);
	nodelist->user_data = json_loadb(user_data, len, 0, NULL);
}

int nodelist_get(struct vcsctl *ctl, const char *cluster, struct nodelist *nodelist)
{
	int ret;

	memset(nodelist, 0, sizeof(*nodelist));
	nodelist->stored_version = -1;
	vcsctl_begin(ctl, VCS_CMD_GET_NODELIST);
	vcsctl_put(ctl, VCS_A_CLUSTER, cluster);
	ret = vcs_client_call(ctl->client, nodelist_parse, nodelist);
	if (!json_is_object(nodelist->user_data)) {
		json_decref(nodelist->user_data);
		nodelist->user_data = json_object();
	}
	return ret;
}

static void nodelist_put_entry(struct vcs_client *client, const struct nodelist_entry *node)
{
	vcs_client_nest(client, VCS_A_NODE);
	vcs_client_put_u32(client, VCS_A_NODEID, node->nodeid);
	vcs_client_put_data(client, VCS_A_ADDRESS, &node->addr, node->family == AF_INET ? 4 : 16);
	if (node->port)
		vcs_client_put_data(client, VCS_A_PORT, &node->port, sizeof(node->port));
	vcs_client_put_u32(client, VCS_A_VOTES, node->votes);
	vcs_client_put_u32(client, VCS_A_NODELIST_STATE, node->state);
	vcs_client_nest_end(client);
}

int nodelist_set(struct vcsctl *ctl, const char *cluster, const struct nodelist *nodelist,
		 bool force)
{
	const struct nodelist_entry *node;
	char user_data[VCS_USER_DATA_MAX];
	size_t len = json_dumpb(nodelist->user_data, user_data, sizeof(user_data),
				JSON_COMPACT | JSON_SORT_KEYS);

	if (len > sizeof(user_data))
		exit(vcsctl_fail(VCSCTL_ERROR,
				 "the node names and fence.conf sections awaiting distribution need %zu bytes, but the limit is %zu; start the offline nodes, or shorten the section",
				 len, sizeof(user_data)));
	vcsctl_begin(ctl, VCS_CMD_SET_NODELIST);
	vcsctl_put(ctl, VCS_A_CLUSTER, cluster);
	vcs_client_put_u64(ctl->client, VCS_A_CONFIG_VERSION, nodelist->config_version);
	vcs_client_put_u32(ctl->client, VCS_A_NR_KEYS, nodelist->nr_keys);
	if (nodelist->two_node) {
		vcs_client_put_data(ctl->client, VCS_A_TWO_NODE, "", 0);
		vcs_client_put_u32(ctl->client, VCS_A_DELAY_MS, nodelist->fence_delay_ms);
	}
	if (force)
		vcs_client_put_data(ctl->client, VCS_A_FORCE, "", 0);
	if (json_object_size(nodelist->user_data))
		vcs_client_put_data(ctl->client, VCS_A_USER_DATA, user_data, len);
	nodelist_for_each(node, nodelist)
		nodelist_put_entry(ctl->client, node);
	return vcs_client_call(ctl->client, NULL, NULL);
}

void nodelist_free(struct nodelist *nodelist)
{
	json_decref(nodelist->user_data);
	explicit_bzero(nodelist, sizeof(*nodelist));
}

struct nodelist_entry *nodelist_find(struct nodelist *nodelist, uint32_t nodeid)
{
	struct nodelist_entry *node;

	nodelist_for_each(node, nodelist)
		if (node->nodeid == nodeid)
			return node;
	return NULL;
}

json_t *nodelist_user_data_get(const struct nodelist *nodelist, uint32_t nodeid, const char *key)
{
	char id[16];

	snprintf(id, sizeof(id), "%u", nodeid);
	return json_object_get(json_object_get(nodelist->user_data, id), key);
}

void nodelist_user_data_set(struct nodelist *nodelist, uint32_t nodeid, const char *key,
			    json_t *value)
{
	char id[16];

	snprintf(id, sizeof(id), "%u", nodeid);
	if (!json_is_object(json_object_get(nodelist->user_data, id)))
		json_object_set_new(nodelist->user_data, id, json_object());
	json_object_set_new(json_object_get(nodelist->user_data, id), key, value);
}

static json_int_t nodelist_pruned_version(const struct nodelist *nodelist)
{
	return json_integer_value(json_object_get(nodelist->user_data, "dropped"));
}

json_t *nodelist_user_data_pruned(const struct nodelist *nodelist)
{
	json_int_t last = nodelist_pruned_version(nodelist), at;
	const struct nodelist_entry *node;

	nodelist_for_each(node, nodelist) {
		at = json_integer_value(nodelist_user_data_get(nodelist, node->nodeid, "at"));
		if (at > last)
			last = at;
	}
	return last ? json_pack("{sI}", "dropped", last) : json_object();
}

bool nodelist_missed_update(const struct nodelist *nodelist)
{
	return nodelist_pruned_version(nodelist) >
	       (nodelist->stored_version > 0 ? nodelist->stored_version : 0);
}
