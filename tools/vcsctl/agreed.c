// SPDX-License-Identifier: GPL-2.0-only
#include <stdlib.h>
#include <string.h>
#include "agreed.h"

/* Returns the number of bytes copied; 0 if the attribute is missing or longer than @max. */
static size_t copy(const struct vcs_message *message, enum vcs_attr attr, void *to, size_t max)
{
	size_t len;
	const void *data = vcs_message_data(message, attr, &len);

	if (!data || len > max)
		return 0;
	memcpy(to, data, len);
	return len;
}

static void read_node(const struct vcs_message *message, void *arg)
{
	struct agreed *table = arg;
	struct agreed_node *node;
	size_t len;

	if (table->nr == VCS_NODELIST_MAX_NODES)
		return;
	node = &table->nodes[table->nr++];
	node->nodeid = vcs_message_u32(message, VCS_A_NODEID);
	node->votes = vcs_message_u32(message, VCS_A_VOTES);
	node->standing = vcs_message_u32(message, VCS_A_NODELIST_STATE);
	node->has_stored = vcs_message_bool(message, VCS_A_HAS_STORED);
	copy(message, VCS_A_PORT, &node->port, sizeof(node->port));
	len = copy(message, VCS_A_ADDRESS, &node->addr, sizeof(node->addr));
	node->family = len == sizeof(node->addr) ? AF_INET6 : AF_INET;
}

static void read_table(const struct vcs_message *message, void *arg)
{
	struct agreed *table = arg;
	const char *notes;
	size_t len;

	table->number = vcs_message_u64(message, VCS_A_CONFIG_VERSION);
	if (vcs_message_has(message, VCS_A_STORED_VERSION))
		table->stored = vcs_message_u64(message, VCS_A_STORED_VERSION);
	table->self = vcs_message_u32(message, VCS_A_LOCAL_NODE);
	table->nr_keys = vcs_message_u32(message, VCS_A_NR_KEYS);
	table->two_node = vcs_message_bool(message, VCS_A_TWO_NODE);
	table->fence_delay_ms = vcs_message_u32(message, VCS_A_DELAY_MS);
	table->has_key = copy(message, VCS_A_KEY, table->key, sizeof(table->key));
	table->image_len = copy(message, VCS_A_NODELIST_BLOB, table->image, sizeof(table->image));
	vcs_message_for_each(message, VCS_A_NODE, read_node, table);
	notes = vcs_message_data(message, VCS_A_USER_DATA, &len);
	table->notes = json_loadb(notes, len, 0, NULL);
}

int agreed_get(struct vcsctl *ctl, const char *cluster, struct agreed *table)
{
	int ret;

	memset(table, 0, sizeof(*table));
	table->stored = -1;
	vcsctl_begin(ctl, VCS_CMD_GET_NODELIST);
	vcsctl_put(ctl, VCS_A_CLUSTER, cluster);
	ret = vcs_client_call(ctl->client, read_table, table);
	if (!json_is_object(table->notes)) {
		json_decref(table->notes);
		table->notes = json_object();
	}
	return ret;
}

static void put_node(struct vcs_client *client, const struct agreed_node *node)
{
	vcs_client_nest(client, VCS_A_NODE);
	vcs_client_put_u32(client, VCS_A_NODEID, node->nodeid);
	vcs_client_put_data(client, VCS_A_ADDRESS, &node->addr, node->family == AF_INET ? 4 : 16);
	if (node->port)
		vcs_client_put_data(client, VCS_A_PORT, &node->port, sizeof(node->port));
	vcs_client_put_u32(client, VCS_A_VOTES, node->votes);
	vcs_client_put_u32(client, VCS_A_NODELIST_STATE, node->standing);
	vcs_client_nest_end(client);
}

int agreed_set(struct vcsctl *ctl, const char *cluster, const struct agreed *table, bool force)
{
	const struct agreed_node *node;
	char notes[VCS_USER_DATA_MAX];
	size_t len = json_dumpb(table->notes, notes, sizeof(notes), JSON_COMPACT | JSON_SORT_KEYS);

	if (len > sizeof(notes))
		exit(vcsctl_fail(VCSCTL_ERROR,
				 "the node names and fence.conf sections awaiting distribution need %zu bytes, but the limit is %zu; start the offline nodes, or shorten the section",
				 len, sizeof(notes)));
	vcsctl_begin(ctl, VCS_CMD_SET_NODELIST);
	vcsctl_put(ctl, VCS_A_CLUSTER, cluster);
	vcs_client_put_u64(ctl->client, VCS_A_CONFIG_VERSION, table->number);
	vcs_client_put_u32(ctl->client, VCS_A_NR_KEYS, table->nr_keys);
	if (table->two_node) {
		vcs_client_put_data(ctl->client, VCS_A_TWO_NODE, "", 0);
		vcs_client_put_u32(ctl->client, VCS_A_DELAY_MS, table->fence_delay_ms);
	}
	if (force)
		vcs_client_put_data(ctl->client, VCS_A_FORCE, "", 0);
	if (json_object_size(table->notes))
		vcs_client_put_data(ctl->client, VCS_A_USER_DATA, notes, len);
	agreed_for_each(node, table)
		put_node(ctl->client, node);
	return vcs_client_call(ctl->client, NULL, NULL);
}

void agreed_free(struct agreed *table)
{
	json_decref(table->notes);
	explicit_bzero(table, sizeof(*table));
}

struct agreed_node *agreed_node(struct agreed *table, uint32_t nodeid)
{
	struct agreed_node *node;

	agreed_for_each(node, table)
		if (node->nodeid == nodeid)
			return node;
	return NULL;
}

json_t *agreed_note(const struct agreed *table, uint32_t nodeid, const char *key)
{
	char id[16];

	snprintf(id, sizeof(id), "%u", nodeid);
	return json_object_get(json_object_get(table->notes, id), key);
}

void agreed_note_set(struct agreed *table, uint32_t nodeid, const char *key, json_t *value)
{
	char id[16];

	snprintf(id, sizeof(id), "%u", nodeid);
	if (!json_is_object(json_object_get(table->notes, id)))
		json_object_set_new(table->notes, id, json_object());
	json_object_set_new(json_object_get(table->notes, id), key, value);
}

static json_int_t dropped(const struct agreed *table)
{
	return json_integer_value(json_object_get(table->notes, "dropped"));
}

json_t *agreed_drop_notes(const struct agreed *table)
{
	json_int_t last = dropped(table), at;
	const struct agreed_node *node;

	agreed_for_each(node, table) {
		at = json_integer_value(agreed_note(table, node->nodeid, "at"));
		if (at > last)
			last = at;
	}
	return last ? json_pack("{sI}", "dropped", last) : json_object();
}

bool agreed_has_missed(const struct agreed *table)
{
	return dropped(table) > (table->stored > 0 ? table->stored : 0);
}
