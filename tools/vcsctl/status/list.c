// SPDX-License-Identifier: GPL-2.0-only
/* vcsctl node list, listeners, providers and log: print kernel dumps as tables or JSON. */
#include <inttypes.h>
#include <string.h>
#include "vcsctl/node_name.h"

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
		snprintf(nodeid, sizeof(nodeid), "%u", (unsigned int)vcs_json_int(n, "nodeid"));
		snprintf(votes, sizeof(votes), "%u", (unsigned int)vcs_json_int(n, "votes"));
		snprintf(since, sizeof(since), "%" PRId64, vcs_json_int(n, "joined_generation"));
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
	/* Hide the last view, which the kernel keeps reporting after the membership has ended. */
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

const struct vcsctl_cmd cmd_node_list = {
	.name = "node list",
	.args = "[CLUSTER]",
	.summary = "list the members of the current view",
	.run = nodes_main,
};

static json_t *group_member_to_json(const json_t *member)
{
	return json_pack("{s:O, s:O, s:O}",
			 "nodeid", json_object_get(member, "nodeid"),
			 "incarnation", json_object_get(member, "incarnation"),
			 "group_phase", json_object_get(member, "group_phase"));
}

/* Attach the group members to each listener. Observers have no group. */
static void listeners_add_members(json_t *listeners, const json_t *groups)
{
	json_t *listener, *member, *members;
	size_t i, k;

	json_array_foreach(listeners, i, listener) {
		if (!strcmp(vcs_json_str(listener, "level"), "observer"))
			continue;
		members = json_array();
		json_array_foreach(groups, k, member) {
			if (strcmp(vcs_json_str(member, "listener"),
				   vcs_json_str(listener, "listener")))
				continue;
			json_array_append_new(members, group_member_to_json(member));
		}
		json_object_set_new(listener, "members", members);
	}
}

/* Format a listener's members. In "1,2,+4,!3", node 4 is joining and node 3 has failed. */
static void listener_format_members(const json_t *listener, char *text, size_t size)
{
	const json_t *members = json_object_get(listener, "members"), *m;
	const char *phase, *mark;
	size_t i, used = 0;

	snprintf(text, size, "-");
	json_array_foreach(members, i, m) {
		phase = vcs_json_str(m, "group_phase");
		if (!strcmp(phase, "left"))
			continue;
		mark = !strcmp(phase, "joining") ? "+" :
		       !strcmp(phase, "failed") ? "!" : "";
		used += snprintf(text + used, size - used, "%s%s%" PRId64,
				 used ? "," : "", mark,
				 vcs_json_int(m, "nodeid"));
		if (used >= size)
			break;
	}
}

/* Buffer size for a full group plus an equal number of departed members, with ten-digit IDs. */
#define MEMBERS_LEN	(2 * VCS_GROUP_MEMBERS_MAX * 12)

static void listeners_print(const json_t *listeners)
{
	static const char *const titles[] = {
		"LISTENER", "LEVEL", "PHASE", ">TIME", "WAITING FOR", "MEMBERS",
		">RECOVERY", NULL
	};
	struct table *table = table_new(titles);
	char age[32], recovery[24], members[MEMBERS_LEN];
	const char *cause;
	uint64_t seq;
	const json_t *l;
	size_t i;

	json_array_foreach(listeners, i, l) {
		cause = vcs_json_str(l, "waiting_for");
		age_text(vcs_json_int(l, "since_ms"), age, sizeof(age));
		listener_format_members(l, members, sizeof(members));
		seq = vcs_json_int(l, "recovery_seq");
		snprintf(recovery, sizeof(recovery), seq ? "%" PRIu64 ".%" PRIu32 :
			 "-", seq >> 32, (uint32_t)seq);
		table_row(table, (const char *[]) {
			vcs_json_str(l, "listener"), vcs_json_str(l, "level"),
			vcs_json_str(l, "phase"), age, *cause ? cause : "-",
			members, recovery,
		});
	}
	table_print(table, stdout);
	table_free(table);
}

static int listeners_main(struct vcsctl *ctl, int argc, char **argv)
{
	const char *name;
	json_t *listeners, *groups;

	vcsctl_getopt(ctl, argc, argv, "", NULL);
	name = vcsctl_cluster_arg(ctl, argc, argv, 0);
	listeners = vcsctl_dump(ctl, VCS_CMD_GET_LISTENER, name);
	groups = vcsctl_dump(ctl, VCS_CMD_GET_GROUP, name);
	listeners_add_members(listeners, groups);
	if (ctl->json)
		vcsctl_print_json(listeners);
	else if (json_array_size(listeners))
		listeners_print(listeners);
	else
		printf("%s has no listeners on this node\n", name);
	json_decref(groups);
	json_decref(listeners);
	return VCSCTL_OK;
}

const struct vcsctl_cmd cmd_listener_list = {
	.name = "listener list",
	.args = "[CLUSTER]",
	.summary = "list the listeners and what they are waiting for",
	.run = listeners_main,
};

static const char *format_string_list(const json_t *array, char *buf, size_t len)
{
	size_t i, at = 0;

	snprintf(buf, len, "-");
	for (i = 0; i < json_array_size(array) && at < len; i++)
		at += snprintf(buf + at, len - at, "%s%s", i ? ", " : "",
			       json_string_value(json_array_get(array, i)));
	return buf;
}

static void providers_print(const json_t *providers)
{
	static const char *const titles[] = {
		"PROVIDER", "MODULE", ">CLUSTERS", "FEATURES", NULL
	};
	struct table *table = table_new(titles);
	char in_use[16], features[80];
	const json_t *p;
	size_t i;

	json_array_foreach(providers, i, p) {
		snprintf(in_use, sizeof(in_use), "%d", (int)vcs_json_int(p, "in_use"));
		table_row(table, (const char *[]) {
			vcs_json_str(p, "provider"), vcs_json_str(p, "owner"),
			in_use,
			format_string_list(json_object_get(p, "features"), features,
					   sizeof(features)),
		});
	}
	table_print(table, stdout);
	table_free(table);
}

static int providers_main(struct vcsctl *ctl, int argc, char **argv)
{
	json_t *providers;

	vcsctl_getopt(ctl, argc, argv, "", NULL);
	vcsctl_check_max_args(ctl, argc, argv, 0);
	providers = vcsctl_dump(ctl, VCS_CMD_GET_PROVIDER, NULL);
	if (ctl->json)
		vcsctl_print_json(providers);
	else if (json_array_size(providers))
		providers_print(providers);
	else
		puts("no provider is loaded; \"vcsctl cluster join\" loads one on demand");
	json_decref(providers);
	return VCSCTL_OK;
}

const struct vcsctl_cmd cmd_provider_list = {
	.name = "provider list",
	.args = "",
	.summary = "list the loaded membership providers",
	.run = providers_main,
};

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
		snprintf(generation, sizeof(generation), "%" PRId64, vcs_json_int(e, "generation"));
		snprintf(nodeid, sizeof(nodeid), "%u", (unsigned int)vcs_json_int(e, "nodeid"));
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
	json_t *entries, *matches;
	uint32_t nodeid = 0;
	const char *name, *node = NULL;
	bool known = true;
	int ret;

	while (vcsctl_getopt(ctl, argc, argv, "n:", options) != -1)
		node = optarg;
	name = vcsctl_cluster_arg_or_ended(ctl, argc, argv);
	ret = node ? node_resolve(ctl, name, node, &nodeid) : VCSCTL_OK;
	if (ret)
		return ret;
	entries = vcsctl_dump(ctl, VCS_CMD_GET_LOG, name);
	matches = log_filter_by_node(entries, nodeid);
	if (nodeid && !json_array_size(matches))
		known = vcsctl_is_member(ctl, name, nodeid);
	if (!known)
		vcsctl_fail(VCSCTL_UNKNOWN, "%s: unknown node %u", name, nodeid);
	else if (ctl->json)
		vcsctl_print_json(matches);
	else if (json_array_size(matches))
		log_print(matches);
	else
		printf("%s: no log entries%s\n", name, nodeid ? " for this node" : "");
	if (!ctl->json && nodeid && is_local_node(ctl, name, nodeid))
		puts("\nIf this node was fenced, run this command on another node to see why.");
	json_decref(matches);
	json_decref(entries);
	return known ? VCSCTL_OK : VCSCTL_UNKNOWN;
}

const struct vcsctl_cmd cmd_log = {
	.name = "log",
	.args = "[CLUSTER] [-n NODE]",
	.summary = "show the cluster log of membership and fencing decisions",
	.options =
"  -n, --node NODE       show only the entries about this node\n",
	.run = log_main,
};
