// SPDX-License-Identifier: GPL-2.0-only
/* The guest list as JSON, for "vcsctl status" and "vcsctl check". */
#include "guest.h"
#include "node_name.h"

void add_host_names_to_guest_list(struct vcsctl *ctl, json_t *guest_list)
{
	const char *cluster = vcs_json_str(guest_list, "cluster");
	json_t *object;
	size_t i;

	json_array_foreach(json_object_get(guest_list, "guests"), i, object) {
		add_node_name_to_json(ctl, cluster, object, "host", "host_name");
		add_node_name_to_json(ctl, cluster, object, "prefer", "prefer_name");
		node_expand_names_in_field(ctl, cluster, object, "placement_reason");
		node_expand_names_in_field(ctl, cluster, object, "message");
	}
	json_array_foreach(json_object_get(guest_list, "hosts"), i, object)
		add_node_name_to_json(ctl, cluster, object, "nodeid", "name");
}

static json_t *find_host_in_guest_list(const json_t *guest_list, int64_t nodeid)
{
	json_t *host;
	size_t i;

	json_array_foreach(json_object_get(guest_list, "hosts"), i, host)
		if (vcs_json_int(host, "nodeid") == nodeid)
			return host;
	return NULL;
}

void guest_list_add_missing_hosts(struct vcsctl *ctl, json_t *guest_list)
{
	json_t *nodes, *node;
	size_t i;

	if (vcs_json_true(guest_list, "recovering"))
		return;
	nodes = vcsctl_dump(ctl, VCS_CMD_GET_NODE, vcs_json_str(guest_list, "cluster"));
	json_array_foreach(nodes, i, node)
		if (!find_host_in_guest_list(guest_list, vcs_json_int(node, "nodeid")))
			json_array_append_new(json_object_get(guest_list, "hosts"),
					      json_pack("{s:O, s:i, s:s}", "nodeid",
							json_object_get(node, "nodeid"),
							"free_mib", 0, "unavailable_reason",
							"vcs-guestd is not running"));
	json_decref(nodes);
}
