// SPDX-License-Identifier: GPL-2.0-only
/* Netlink queries that replace node references such as "{node 2}" with node names. */
#include "lib/sys/cleanup.h"
#include "node_name.h"

#define DUMP_ATTEMPTS 5

static void append_message_as_json(const struct vcs_message *message, void *arg)
{
	json_array_append_new(arg, vcs_json(message));
}

json_t *vcsctl_dump_raw(struct vcsctl *ctl, enum vcs_cmd cmd, const char *cluster, bool ended,
			struct vcs_error *e)
{
	json_t *array;
	int ret, i;

	if (vcsctl_connect(ctl, e))
		return NULL;
	for (i = 0; i < DUMP_ATTEMPTS; i++) {
		array = json_array();
		vcs_client_begin(ctl->client, cmd);
		if (cluster)
			vcsctl_put_string(ctl, VCS_A_CLUSTER, cluster);
		if (ended)
			vcs_client_put_data(ctl->client, VCS_A_ENDED, NULL, 0);
		ret = vcs_client_dump(ctl->client, append_message_as_json, array);
		if (!ret)
			return array;
		json_decref(array);
		if (ret != -EINTR)
			break;
	}
	*e = *vcs_client_error(ctl->client);
	return NULL;
}

json_t *vcsctl_get_cluster_raw(struct vcsctl *ctl, const char *cluster, struct vcs_error *e)
{
	json_t *array = json_array();
	json_t *object = NULL;

	vcsctl_begin_request(ctl, VCS_CMD_GET_CLUSTER);
	vcsctl_put_string(ctl, VCS_A_CLUSTER, cluster);
	if (!vcs_client_call(ctl->client, append_message_as_json, array))
		object = json_incref(json_array_get(array, 0));
	*e = *vcs_client_error(ctl->client);
	json_decref(array);
	return object;
}

void add_node_name_to_json(struct vcsctl *ctl, const char *cluster, json_t *object,
			   const char *id_key, const char *name_key)
{
	uint32_t nodeid = vcs_json_int(object, id_key);
	const char *name = nodeid ? node_name(ctl, cluster, nodeid) : NULL;

	if (name)
		json_object_set_new(object, name_key, json_string(name));
}

void add_node_names_to_json(struct vcsctl *ctl, const char *cluster, json_t *array,
			    const char *id_key, const char *name_key)
{
	json_t *object;
	size_t i;

	json_array_foreach(array, i, object)
		add_node_name_to_json(ctl, cluster, object, id_key, name_key);
}

void node_expand_names_in_field(struct vcsctl *ctl, const char *cluster, json_t *object,
				const char *key)
{
	autofree char *expanded = node_expand_names(ctl, cluster, vcs_json_str(object, key));

	if (*expanded)
		json_object_set_new(object, key, json_string(expanded));
}

void node_expand_names_in_message(struct vcsctl *ctl, const char *cluster, json_t *message)
{
	cluster = cluster ?: vcs_json_str(message, "cluster");
	node_expand_names_in_field(ctl, cluster, message, "reason");
	node_expand_names_in_field(ctl, cluster, message, "quorum_reason");
	node_expand_names_in_field(ctl, cluster, message, "text");
}

void vcsctl_translate_error(const char *text, char *buf, size_t len)
{
	autofree char *translated = kernel_error_text(text);

	snprintf(buf, len, "%s", translated);
}

/* Replace the node references in @messages with names. Returns @messages, which may be NULL. */
static json_t *expand_node_names(struct vcsctl *ctl, const char *cluster, json_t *messages)
{
	json_t *message;
	size_t i;

	json_array_foreach(messages, i, message)
		node_expand_names_in_message(ctl, cluster, message);
	return messages;
}

json_t *vcsctl_try_dump(struct vcsctl *ctl, enum vcs_cmd cmd,
			const char *cluster, struct vcs_error *e)
{
	return expand_node_names(ctl, cluster, vcsctl_dump_raw(ctl, cmd, cluster, false, e));
}

json_t *vcsctl_dump_left_clusters(struct vcsctl *ctl)
{
	struct vcs_error e;
	json_t *array = vcsctl_dump_raw(ctl, VCS_CMD_GET_CLUSTER, NULL, true, &e);

	if (!array)
		exit(vcsctl_fail_error(&e));
	return expand_node_names(ctl, NULL, array);
}

json_t *vcsctl_dump(struct vcsctl *ctl, enum vcs_cmd cmd, const char *cluster)
{
	struct vcs_error e;
	json_t *array = vcsctl_try_dump(ctl, cmd, cluster, &e);

	if (!array)
		exit(vcsctl_fail_error(&e));
	return array;
}

json_t *vcsctl_get_cluster(struct vcsctl *ctl, const char *cluster, struct vcs_error *e)
{
	json_t *object = vcsctl_get_cluster_raw(ctl, cluster, e);

	if (object)
		node_expand_names_in_message(ctl, cluster, object);
	return object;
}
