// SPDX-License-Identifier: GPL-2.0-only
/* The nodelist in netlink messages, and the layout of its user data. */
#include <sys/param.h>
#include "lib/sys/strbuf.h"
#include "nodelist.h"

#define USER_DATA_FORMAT	(JSON_COMPACT | JSON_SORT_KEYS)

static json_t *user_data_get(const struct nodelist *nodelist, uint32_t nodeid, const char *key)
{
	char id[16];

	/* Daemons read the nodelist, and format() would end them without memory. */
	snprintf(id, sizeof(id), "%u", nodeid);
	return json_object_get(json_object_get(nodelist->user_data, id), key);
}

/* Steals the reference to @value. */
static void user_data_set(struct nodelist *nodelist, uint32_t nodeid, const char *key,
			  json_t *value)
{
	autofree char *id = format("%u", nodeid);

	if (!json_is_object(json_object_get(nodelist->user_data, id)))
		json_object_set_new(nodelist->user_data, id, json_object());
	json_object_set_new(json_object_get(nodelist->user_data, id), key, value);
}

/* Returns the number of bytes copied, which is 0 if the attribute is missing or too long. */
static size_t copy_payload(const struct vcs_message *message, enum vcs_attr attr, void *to,
			   size_t max)
{
	size_t len;
	const void *data = vcs_message_data(message, attr, &len);

	if (!data || len > max)
		return 0;
	memcpy(to, data, len);
	return len;
}

static void parse_entry(const struct vcs_message *message, void *arg)
{
	struct nodelist *nodelist = arg;
	struct cluster_node node = node_parse(message);
	const char *name = json_string_value(user_data_get(nodelist, node.nodeid, "name"));

	if (name && strlen(name) < sizeof(node.name))
		strcpy(node.name, name);
	if (nodelist->nr < ARRAY_SIZE(nodelist->nodes))
		nodelist->nodes[nodelist->nr++] = node;
}

static void parse_nodelist(const struct vcs_message *message, void *arg)
{
	struct nodelist *list = arg;
	size_t len;
	const char *user_data = vcs_message_data(message, VCS_A_USER_DATA, &len);

	list->config_version = vcs_message_u64(message, VCS_A_CONFIG_VERSION);
	if (vcs_message_has(message, VCS_A_STORED_VERSION))
		list->stored_version = vcs_message_u64(message, VCS_A_STORED_VERSION);
	list->self = vcs_message_u32(message, VCS_A_LOCAL_NODE);
	list->nr_keys = vcs_message_u32(message, VCS_A_NR_KEYS);
	list->two_node = vcs_message_bool(message, VCS_A_TWO_NODE);
	list->fence_delay_ms = vcs_message_u32(message, VCS_A_DELAY_MS);
	list->failure_timeout_ms = vcs_message_u32(message, VCS_A_FAILURE_TIMEOUT_MS);
	list->has_key = copy_payload(message, VCS_A_KEY, list->key, sizeof(list->key));
	list->blob_len = copy_payload(message, VCS_A_NODELIST_BLOB, list->blob, sizeof(list->blob));
	list->user_data = json_loadb(user_data, len, 0, NULL);
	vcs_message_for_each(message, VCS_A_NODE, parse_entry, list);
}

int nodelist_read(struct nodelist *nodelist, struct vcs_client *client, const char *cluster)
{
	nodelist_free(nodelist);
	nodelist->stored_version = -1;
	vcs_client_begin(client, VCS_CMD_GET_NODELIST);
	vcs_client_put_string(client, VCS_A_CLUSTER, cluster);
	int err = vcs_client_call(client, parse_nodelist, nodelist);

	if (!json_is_object(nodelist->user_data)) {
		json_decref(nodelist->user_data);
		nodelist->user_data = json_object();
	}
	return err;
}

size_t nodelist_user_data_size(const struct nodelist *nodelist)
{
	return json_dumpb(nodelist->user_data, NULL, 0, USER_DATA_FORMAT);
}

int nodelist_propose(const struct nodelist *nodelist, struct vcs_client *client,
		     const char *cluster, bool force)
{
	autofree char *user_data = or_abort(json_dumps(nodelist->user_data, USER_DATA_FORMAT));

	vcs_client_begin(client, VCS_CMD_SET_NODELIST);
	vcs_client_put_string(client, VCS_A_CLUSTER, cluster);
	vcs_client_put_u64(client, VCS_A_CONFIG_VERSION, nodelist->config_version);
	vcs_client_put_u32(client, VCS_A_NR_KEYS, nodelist->nr_keys);
	if (nodelist->two_node) {
		vcs_client_put_data(client, VCS_A_TWO_NODE, "", 0);
		vcs_client_put_u32(client, VCS_A_DELAY_MS, nodelist->fence_delay_ms);
	}
	if (nodelist->failure_timeout_ms)
		vcs_client_put_u32(client, VCS_A_FAILURE_TIMEOUT_MS, nodelist->failure_timeout_ms);
	if (force)
		vcs_client_put_data(client, VCS_A_OVERRIDE_QUORUM, "", 0);
	if (json_object_size(nodelist->user_data))
		vcs_client_put_data(client, VCS_A_USER_DATA, user_data, strlen(user_data));
	nodelist_for_each(node, nodelist)
		node_put(client, node, true);
	return vcs_client_call(client, NULL, NULL);
}

void nodelist_free(struct nodelist *nodelist)
{
	json_decref(nodelist->user_data);
	explicit_bzero(nodelist, sizeof(*nodelist));
}

uint32_t nodelist_votes(const struct nodelist *nodelist)
{
	uint32_t votes = 0;

	nodelist_for_each(node, nodelist)
		votes += node->votes;
	return votes;
}

bool nodelist_uses_link(const struct nodelist *nodelist, unsigned int link)
{
	nodelist_for_each(node, nodelist)
		if (node->links[link].family)
			return true;
	return false;
}

void nodelist_drop_tombstones(struct nodelist *nodelist)
{
	size_t nr = 0;

	nodelist_for_each(node, nodelist)
		if (node->state != VCS_NODELIST_TOMBSTONE)
			nodelist->nodes[nr++] = *node;
	nodelist->nr = nr;
}

void nodelist_set_name(struct nodelist *nodelist, struct cluster_node *node, const char *name)
{
	snprintf(node->name, sizeof(node->name), "%s", name);
	user_data_set(nodelist, node->nodeid, "name", json_string(name));
}

json_t *nodelist_fence_sections(const struct nodelist *nodelist, uint32_t nodeid, int64_t *version)
{
	*version = json_integer_value(user_data_get(nodelist, nodeid, "at"));
	return user_data_get(nodelist, nodeid, "fence");
}

void nodelist_set_fence_sections(struct nodelist *nodelist, uint32_t nodeid, json_t *sections,
				 int64_t version)
{
	user_data_set(nodelist, nodeid, "fence", json_incref(sections));
	user_data_set(nodelist, nodeid, "at", json_integer(version));
}

static int64_t last_pruned_version(const struct nodelist *nodelist)
{
	return json_integer_value(json_object_get(nodelist->user_data, "dropped"));
}

void nodelist_prune_user_data(struct nodelist *nodelist)
{
	json_auto_t *old = nodelist->user_data;
	int64_t last = last_pruned_version(nodelist), version;

	nodelist_for_each(node, nodelist) {
		nodelist_fence_sections(nodelist, node->nodeid, &version);
		last = MAX(last, version);
	}
	nodelist->user_data = json_pack("{so* sO*}", "dropped", last ? json_integer(last) : NULL,
					USER_DATA_DISK_DIGEST,
					json_object_get(old, USER_DATA_DISK_DIGEST));
	or_abort(nodelist->user_data);
}

bool nodelist_missed_fence_conf_update(const struct nodelist *nodelist)
{
	return last_pruned_version(nodelist) > MAX(nodelist->stored_version, 0);
}
