// SPDX-License-Identifier: GPL-2.0-only
#include <inttypes.h>
#include "vcsctl.h"

static json_t *log_filter_by_node(const json_t *entries, uint32_t nodeid)
{
	json_t *matches = json_array();
	json_t *entry;
	size_t i;

	json_array_foreach(entries, i, entry)
		if (!nodeid || vcs_json_int(entry, "nodeid") == nodeid)
			json_array_append(matches, entry);
	return matches;
}

static void log_print(const json_t *entries)
{
	static const char *const titles[] = {
		"TIME", ">GENERATION", ">NODE", "EVENT", "", NULL
	};
	struct table *table = table_new(titles);
	char when[48], generation[24], nodeid[16];
	const json_t *e;
	size_t i;

	json_array_foreach(entries, i, e) {
		time_text(vcs_json_int(e, "time_ns"), when, sizeof(when));
		snprintf(generation, sizeof(generation), "%" PRId64,
			 vcs_json_int(e, "generation"));
		snprintf(nodeid, sizeof(nodeid), "%u",
			 (unsigned int)vcs_json_int(e, "nodeid"));
		table_row(table, (const char *[]) {
			when, generation,
			vcs_json_int(e, "nodeid") ? nodeid : "-",
			vcs_json_str(e, "log_code"), vcs_json_str(e, "text"),
		});
	}
	table_print(table, stdout);
	table_free(table);
}

static bool is_local_node(struct vcsctl *ctl, const char *name, uint32_t nodeid)
{
	struct vcs_error e;
	json_t *cluster = vcsctl_get_cluster(ctl, name, &e);
	bool local = cluster && vcs_json_int(cluster, "local_node") == nodeid;

	json_decref(cluster);
	return local;
}

static int log_main(struct vcsctl *ctl, int argc, char **argv)
{
	static const struct option options[] = {
		{ "node", required_argument, NULL, 'n' },
		{ 0 }
	};
	json_t *entries, *matches, *member;
	uint32_t nodeid = 0;
	const char *name;
	bool known = true;

	while (vcsctl_getopt(ctl, argc, argv, "n:", options) != -1)
		nodeid = vcsctl_parse_number(ctl, "node ID", optarg, 1, UINT32_MAX);
	name = vcsctl_cluster_arg_or_ended(ctl, argc, argv);
	entries = vcsctl_dump(ctl, VCS_CMD_GET_LOG, name);
	matches = log_filter_by_node(entries, nodeid);
	if (nodeid && !json_array_size(matches)) {
		member = vcsctl_get_member(ctl, name, nodeid);
		known = member;
		json_decref(member);
	}
	if (!known)
		vcsctl_fail(VCSCTL_UNKNOWN, "%s: unknown node %u",
			    name, nodeid);
	else if (ctl->json)
		vcsctl_print_json(matches);
	else if (json_array_size(matches))
		log_print(matches);
	else
		printf("%s: no log entries%s\n", name,
		       nodeid ? " for this node" : "");
	if (!ctl->json && nodeid && is_local_node(ctl, name, nodeid))
		puts("\nIf this node was fenced, run this command on another node to see why.");
	json_decref(matches);
	json_decref(entries);
	return known ? VCSCTL_OK : VCSCTL_UNKNOWN;
}

const struct vcsctl_cmd cmd_log = {
	.name = "log",
	.args = "[CLUSTER] [-n NODEID]",
	.summary = "show the cluster log of membership and fencing decisions",
	.options =
"  -n, --node NODEID     show only the entries about this node\n",
	.run = log_main,
};
