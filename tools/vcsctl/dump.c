// SPDX-License-Identifier: GPL-2.0-only
/* Netlink queries that replace node references such as "{node 2}" with node names. */
#include <stdlib.h>
#include "node_name.h"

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
