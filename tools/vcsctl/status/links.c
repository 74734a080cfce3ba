// SPDX-License-Identifier: GPL-2.0-only
/* The state of the links from each node to this node, and "vcsctl link list". */
#include <errno.h>
#include <inttypes.h>
#include "vcsctl/nodelist/nodelist.h"
#include "status.h"

json_t *links_collect(const json_t *nodes)
{
	json_t *links = json_array(), *node, *link;
	size_t i, j;

	json_array_foreach(nodes, i, node) {
		json_array_foreach(json_object_get(node, "links"), j, link) {
			link = json_copy(link);
			json_object_set(link, "nodeid", json_object_get(node, "nodeid"));
			json_object_set(link, "name", json_object_get(node, "name"));
			json_object_set(link, "local", json_object_get(node, "local"));
			json_array_append_new(links, link);
		}
	}
	return links;
}

static void links_print(const json_t *links)
{
	static const char *const titles[] = { ">ID", "NAME", ">LINK", "ADDRESS", "STATE", NULL };
	struct table *table = table_new(titles);
	char nodeid[24], number[24];
	const json_t *link;
	size_t i;

	json_array_foreach(links, i, link) {
		const char *name = vcs_json_str(link, "name");
		const char *state = vcs_json_str(link, "link_state");

		snprintf(nodeid, sizeof(nodeid), "%" PRId64, vcs_json_int(link, "nodeid"));
		snprintf(number, sizeof(number), "%" PRId64, vcs_json_int(link, "link_number"));
		table_add_row(table, (const char *[]) {
			nodeid, *name ? name : "-", number, vcs_json_str(link, "address"),
			vcs_json_true(link, "local") ? "this node" :
			dlm_link_is_blocked(link) ? "blocked" : state,
		});
	}
	table_print(table, stdout);
	table_free(table);
}

static int link_list_main(struct vcsctl *ctl, int argc, char **argv)
{
	json_t *cluster, *nodes, *links, *link;
	struct nodelist nodelist;
	struct vcs_error e;
	const char *name;
	size_t i;
	int err;

	vcsctl_getopt(ctl, argc, argv, "", NULL);
	name = vcsctl_cluster_arg(ctl, argc, argv, 0);
	/*
	 * Check that the nodelist is readable, because nodes_collect() would silently fall back to
	 * sources that have no link states.
	 */
	err = nodelist_get(ctl, name, &nodelist);
	nodelist_free(&nodelist);
	if (err == -EOPNOTSUPP)
		return vcsctl_fail(VCSCTL_ERROR,
				   "the provider of %s manages its own links; for corosync, run \"corosync-cfgtool -n\"",
				   name);
	if (err)
		return vcsctl_fail_error(vcs_client_error(ctl->client));
	cluster = vcsctl_get_cluster(ctl, name, &e);
	if (!cluster)
		return vcsctl_fail_error(&e);
	nodes = nodes_collect(ctl, cluster, NULL, NULL);
	links = links_collect(nodes);
	cluster_add_dlm_state(cluster);
	json_array_foreach(links, i, link)
		if (dlm_link_is_in_state(cluster, vcs_json_int(link, "nodeid"),
					 vcs_json_int(link, "link_number"), "blocked"))
			json_object_set_new(link, "tcp_state", json_string("blocked"));
	if (ctl->json)
		vcsctl_print_json(links);
	else
		links_print(links);
	json_decref(links);
	json_decref(nodes);
	json_decref(cluster);
	return VCSCTL_OK;
}

const struct vcsctl_cmd cmd_link_list = {
	.name = "link list",
	.args = "[CLUSTER]",
	.summary = "list the links to each node and their states",
	.options =
"The state describes the packets that arrive at this node. A link is up, unstable\n"
"(it has recently lost packets) or down. If no link of a node delivers packets,\n"
"or this node lacks the link, the state is unknown. A blocked link carries\n"
"heartbeats, but not the DLM's TCP connection.\n"
"\n",
	.run = link_list_main,
};
