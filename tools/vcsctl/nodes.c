// SPDX-License-Identifier: GPL-2.0-only
#include <inttypes.h>
#include <string.h>
#include "vcsctl.h"

static void nodes_mark_local(json_t *nodes, int64_t local)
{
	json_t *node;
	bool is_local;
	size_t i;

	json_array_foreach(nodes, i, node) {
		is_local = vcs_json_int(node, "nodeid") == local;
		json_object_set_new(node, "local", json_boolean(is_local));
	}
}

static void nodes_print(const json_t *nodes)
{
	static const char *const titles[] = {
		">NODE", "STATE", "ADDRESS", ">VOTES", ">SINCE GENERATION",
		"INCARNATION", "", NULL
	};
	struct table *table = table_new(titles);
	char nodeid[16], votes[16], since[24];
	const json_t *n;
	size_t i;

	json_array_foreach(nodes, i, n) {
		snprintf(nodeid, sizeof(nodeid), "%u",
			 (unsigned int)vcs_json_int(n, "nodeid"));
		snprintf(votes, sizeof(votes), "%u",
			 (unsigned int)vcs_json_int(n, "votes"));
		snprintf(since, sizeof(since), "%" PRId64,
			 vcs_json_int(n, "joined_generation"));
		table_row(table, (const char *[]) {
			nodeid, vcs_json_str(n, "node_state"),
			vcs_json_str(n, "address"), votes, since,
			vcs_json_str(n, "incarnation"),
			vcs_json_true(n, "local") ? "this node" : "",
		});
	}
	table_print(table, stdout);
	table_free(table);
}

static int nodes_main(struct vcsctl *ctl, int argc, char **argv)
{
	struct vcs_error e;
	const char *name;
	json_t *cluster, *nodes;
	const char *state;

	vcsctl_getopt(ctl, argc, argv, "", NULL);
	name = vcsctl_cluster_arg(ctl, argc, argv, 0);
	nodes = vcsctl_dump(ctl, VCS_CMD_GET_NODE, name);
	cluster = vcsctl_get_cluster(ctl, name, &e);
	if (!cluster)
		return vcsctl_fail_error(&e);
	nodes_mark_local(nodes, vcs_json_int(cluster, "local_node"));
	/* The kernel keeps reporting the last view after the membership has ended. */
	state = vcs_json_str(cluster, "state");
	if (!strcmp(state, "evicted") || !strcmp(state, "left"))
		json_array_clear(nodes);
	if (ctl->json)
		vcsctl_print_json(nodes);
	else if (json_array_size(nodes))
		nodes_print(nodes);
	else
		printf("%s has no current view (state: %s)\n", name, state);
	json_decref(cluster);
	json_decref(nodes);
	return VCSCTL_OK;
}

const struct vcsctl_cmd cmd_nodes = {
	.name = "nodes",
	.args = "[CLUSTER]",
	.summary = "list the members of the current view",
	.run = nodes_main,
};
