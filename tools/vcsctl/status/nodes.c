// SPDX-License-Identifier: GPL-2.0-only
/*
 * The state of all nodes of a cluster, and "vcsctl node list". The kernel lists only the members of
 * the view. The other nodes come from the nodelist, and their state is derived from the fence list
 * and the cluster log.
 */
#include <arpa/inet.h>
#include <ifaddrs.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include "vcsctl/node_name.h"
#include "vcsctl/nodelist/nodelist.h"
#include "vcsctl/probe.h"
#include "status.h"

json_t *nodes_find(const json_t *nodes, uint32_t nodeid)
{
	json_t *node;
	size_t i;

	json_array_foreach(nodes, i, node)
		if (vcs_json_int(node, "nodeid") == nodeid)
			return node;
	return NULL;
}

/* Returns the entry for @nodeid. A missing entry is added, keeping @nodes sorted by node ID. */
static json_t *nodes_find_or_add(json_t *nodes, uint32_t nodeid)
{
	json_t *node;
	size_t i;

	json_array_foreach(nodes, i, node) {
		if (vcs_json_int(node, "nodeid") == nodeid)
			return node;
		if (vcs_json_int(node, "nodeid") > nodeid)
			break;
	}
	node = json_pack("{s:I}", "nodeid", (json_int_t)nodeid);
	json_array_insert_new(nodes, i, node);
	return node;
}

static void nodes_add_configured_node(json_t *nodes, uint32_t nodeid, uint32_t votes, int family,
				      const void *addr)
{
	json_t *node = nodes_find_or_add(nodes, nodeid);
	char address[INET6_ADDRSTRLEN];

	/*
	 * For a member, keep the votes and the address that the view reports. A newly configured
	 * address takes effect only when the member rejoins.
	 */
	if (json_object_get(node, "votes"))
		return;
	json_object_set_new(node, "votes", json_integer(votes));
	if (family && inet_ntop(family, addr, address, sizeof(address)))
		json_object_set_new(node, "address", json_string(address));
}

static void node_set_links(json_t *node, const struct cluster_node *links)
{
	char address[INET6_ADDRSTRLEN];
	json_t *array = json_array();

	for (unsigned int link = 0; link < VCS_LINKS_MAX; link++) {
		const char *state = vcs_enum_name(VCS_A_LINK_STATE, links->link_states[link]);

		if (!*link_addr_text(&links->links[link], address))
			continue;
		json_array_append_new(array, json_pack("{si ss ss}", "link_number", link,
						       "address", address, "link_state", state));
	}
	json_object_set_new(node, "links", array);
}

/*
 * Add the nodes of the kernel's nodelist to @nodes. Returns false if the provider has no nodelist,
 * or if the caller is not root.
 */
static bool nodes_add_from_nodelist(struct vcsctl *ctl, const char *cluster, json_t *nodes)
{
	const struct cluster_node *entry;
	struct nodelist nodelist;
	bool found = !nodelist_get(ctl, cluster, &nodelist) && nodelist.nr;
	json_t *node;

	nodelist_for_each(entry, &nodelist) {
		if (entry->state == VCS_NODELIST_TOMBSTONE)
			continue;
		nodes_add_configured_node(nodes, entry->nodeid, entry->votes, entry->family,
					  &entry->addr);
		node = nodes_find(nodes, entry->nodeid);
		node_set_links(node, entry);
		if (entry->outdated)
			json_object_set_new(node, "outdated", json_true());
	}
	nodelist_free(&nodelist);
	return found;
}

/* Add the nodes of NAME.conf to @nodes. Returns false if the file is unreadable or has no nodes. */
static bool nodes_add_from_conf_file(const char *cluster, json_t *nodes)
{
	const struct cluster_node *node;
	struct conf conf = { 0 };
	char error[INI_FILE_ERROR_MAX];
	bool found;

	if (conf_name_is_reserved(cluster))
		return false;
	conf_locate(&conf, cluster);
	found = !conf_try_load(&conf, error, sizeof(error)) && conf.nr_nodes;
	for (node = conf.nodes; found && node < conf.nodes + conf.nr_nodes; node++)
		nodes_add_configured_node(nodes, node->nodeid, node->votes, node->family,
					  &node->addr);
	conf_free(&conf);
	return found;
}

static bool log_entry_has_code(const json_t *entry, const char *code)
{
	return !strcmp(vcs_json_str(entry, "log_code"), code);
}

static bool log_entry_is_departure(const json_t *entry)
{
	return log_entry_has_code(entry, "member-failed") ||
	       log_entry_has_code(entry, "member-left");
}

/*
 * Add the former members that appear in the cluster log. Without a nodelist (with corosync, for
 * example), the log is the only record of those nodes.
 */
static void nodes_add_from_log(const json_t *log, json_t *nodes)
{
	const json_t *entry;
	size_t i;

	json_array_foreach(log, i, entry)
		if (log_entry_is_departure(entry))
			nodes_find_or_add(nodes, vcs_json_int(entry, "nodeid"));
}

/*
 * Whether @entry marks the start of a join by this node. Unfencing also logs "join" entries, but
 * without an incarnation.
 */
static bool log_entry_starts_join(const json_t *entry)
{
	return log_entry_has_code(entry, "join") &&
	       strtoull(vcs_json_str(entry, "incarnation"), NULL, 16);
}

/*
 * Return the last log entry that says why @nodeid is not a member, or NULL. Entries from before
 * @nodeid last joined are ignored. A "refused" entry from before the local node's latest join is
 * also ignored, because the configuration may have been corrected in the meantime.
 */
static const json_t *log_find_absence_reason(const json_t *log, uint32_t nodeid)
{
	const json_t *entry, *last = NULL;
	size_t i;

	json_array_foreach(log, i, entry) {
		if (log_entry_starts_join(entry) && log_entry_has_code(last, "refused"))
			last = NULL;
		if (vcs_json_int(entry, "nodeid") != nodeid)
			continue;
		if (log_entry_has_code(entry, "member-joined"))
			last = NULL;
		else if (log_entry_is_departure(entry) || log_entry_has_code(entry, "refused"))
			last = entry;
	}
	return last;
}

void format_join_refusal(const char *cause, int64_t time_ns, char *text, size_t len)
{
	int64_t age_s = time(NULL) - time_ns / 1000000000;
	char age[32];

	snprintf(text, len, "was refused %s ago; cause at that time: %s",
		 age_text(age_s > 1 ? age_s * 1000 : 1000, age, sizeof(age)), cause);
}

/*
 * Returns true if the incarnation in the log entry @failure has been fenced. Consult the fence list
 * rather than the log: a pre-quorum fence completes before the failure is logged, so no
 * "fence-complete" entry follows @failure.
 */
static bool incarnation_is_fenced(const json_t *fences, const json_t *failure)
{
	const json_t *fence;
	size_t i;

	json_array_foreach(fences, i, fence)
		if (vcs_json_int(fence, "nodeid") == vcs_json_int(failure, "nodeid") &&
		    json_equal(json_object_get(fence, "incarnation"),
			       json_object_get(failure, "incarnation")))
			return !fence_is_pending(fence);
	return false;
}

const char *absent_node_state(const json_t *log, const json_t *fences, uint32_t nodeid)
{
	const char *state = "offline", *fence_state;
	bool storage_fenced = false;
	const json_t *entry;
	size_t i;

	json_array_foreach(fences, i, entry) {
		if (vcs_json_int(entry, "nodeid") != nodeid)
			continue;
		fence_state = vcs_json_str(entry, "fence_state");
		if (fence_is_pending(entry))
			return "failed";
		storage_fenced |= !strcmp(fence_state, "storage-fenced");
	}
	if (storage_fenced)
		return "storage-fenced";
	json_array_foreach(log, i, entry) {
		if (vcs_json_int(entry, "nodeid") != nodeid)
			continue;
		if (log_entry_has_code(entry, "member-left") ||
		    log_entry_has_code(entry, "member-joined"))
			state = "offline";
		else if (log_entry_has_code(entry, "member-failed"))
			state = incarnation_is_fenced(fences, entry) ? "fenced" : "failed";
		else if (log_entry_has_code(entry, "fence-complete") && !strcmp(state, "failed"))
			state = "fenced";
	}
	return state;
}

static void annotate_absent_node(json_t *node, const json_t *cluster, const json_t *log,
				 const json_t *fences)
{
	uint32_t nodeid = vcs_json_int(node, "nodeid");
	const json_t *entry = log_find_absence_reason(log, nodeid);
	const char *state = "unknown";

	if (cluster_has_view(cluster))
		state = absent_node_state(log, fences, nodeid);
	else if (vcs_json_true(node, "local"))
		state = "offline";
	json_object_set_new(node, "node_state", json_string(state));
	/*
	 * While this node has no view, show only refused joins, because a logged departure may be
	 * out of date.
	 */
	if (!entry || (!cluster_has_view(cluster) && !log_entry_has_code(entry, "refused")))
		return;
	json_object_set(node, "reason", json_object_get(entry, "text"));
	json_object_set(node, "log_code", json_object_get(entry, "log_code"));
	json_object_set(node, "time_ns", json_object_get(entry, "time_ns"));
}

json_t *nodes_collect(struct vcsctl *ctl, const json_t *cluster, const json_t *log,
		      const json_t *fences)
{
	const char *name = vcs_json_str(cluster, "cluster");
	json_t *nodes = NULL, *node, *fence;
	struct vcs_error e;
	uint32_t nodeid;
	bool in_view;
	size_t i;

	/* Skip the member dump if this node has left, because the kernel's view is then stale. */
	if (cluster_has_view(cluster))
		nodes = vcsctl_try_dump(ctl, VCS_CMD_GET_NODE, name, &e);
	nodes = nodes ?: json_array();
	if (!nodes_add_from_nodelist(ctl, name, nodes) && !nodes_add_from_conf_file(name, nodes) &&
	    cluster_has_view(cluster) &&
	    vcs_json_int(cluster, "total_votes") < vcs_json_int(cluster, "expected_votes"))
		nodes_add_from_log(log, nodes);
	json_array_foreach(fences, i, fence)
		if (fence_is_pending(fence))
			nodes_find_or_add(nodes, vcs_json_int(fence, "nodeid"));
	json_array_foreach(nodes, i, node) {
		nodeid = vcs_json_int(node, "nodeid");
		in_view = json_object_get(node, "node_state");
		add_node_name_to_json(ctl, name, node, "nodeid", "name");
		json_object_set_new(node, "in_view", json_boolean(in_view));
		json_object_set_new(node, "local",
				    json_boolean(nodeid == vcs_json_int(cluster, "local_node")));
		if (!in_view)
			annotate_absent_node(node, cluster, log, fences);
	}
	return nodes;
}

static bool node_address_is_local(const struct cluster_node *node)
{
	struct ifaddrs *all, *entry;
	bool found = false;

	if (getifaddrs(&all))
		return false;
	for (entry = all; entry; entry = entry->ifa_next) {
		const struct sockaddr_in6 *in6 = (void *)entry->ifa_addr;
		const struct sockaddr_in *in = (void *)entry->ifa_addr;

		if (!in || in->sin_family != node->family)
			continue;
		if (node->family == AF_INET)
			found |= !memcmp(&in->sin_addr, &node->addr, sizeof(in->sin_addr));
		else
			found |= IN6_ARE_ADDR_EQUAL(&in6->sin6_addr, &node->addr);
	}
	freeifaddrs(all);
	return found;
}

/*
 * Set the address of @target to that of @node. Returns false if @node has no address, or is this
 * host. This host is recognized by its address, because the kernel does not report the local node
 * ID before the first view.
 */
static bool ping_target_init(struct cluster_node *target, const json_t *node)
{
	const char *address = vcs_json_str(node, "address");

	target->family = strchr(address, ':') ? AF_INET6 : AF_INET;
	return inet_pton(target->family, address, &target->addr) == 1 &&
	       !node_address_is_local(target);
}

void nodes_ping_missing(json_t *nodes)
{
	struct conf targets = { .nr_nodes = json_array_size(nodes) };
	struct icmp_probe *probes = calloc(targets.nr_nodes + 1, sizeof(*probes));
	json_t *node;
	size_t i;

	targets.nodes = calloc(targets.nr_nodes + 1, sizeof(*targets.nodes));
	if (!probes || !targets.nodes)
		exit(vcsctl_fail(VCSCTL_ERROR, "out of memory"));
	json_array_foreach(nodes, i, node)
		if (!vcs_json_true(node, "local") && !node_is_online(node) &&
		    ping_target_init(&targets.nodes[i], node))
			probes[i].size = ICMP_PING_BYTES;
	if (!icmp_probe_nodes(&targets, probes))
		json_array_foreach(nodes, i, node)
			if (probes[i].size)
				json_object_set_new(node, "responds_to_ping",
						    json_boolean(probes[i].replied));
	free(targets.nodes);
	free(probes);
}

/* Returns the node's fence state as a message suffix, or "" if it did not need fencing. */
static const char *fence_state_suffix(const json_t *fences, uint32_t nodeid,
				      const char *incarnation)
{
	const json_t *fence;
	size_t i;

	json_array_foreach(fences, i, fence) {
		if (vcs_json_int(fence, "nodeid") != nodeid ||
		    strcmp(vcs_json_str(fence, "incarnation"), incarnation))
			continue;
		if (fence_is_pending(fence))
			return "; NOT fenced yet";
		return strcmp(vcs_json_str(fence, "fence_state"), "fenced") ? "; storage-fenced" :
									      "; fenced";
	}
	return "";
}

void nodes_walk_absent(struct vcsctl *ctl, const json_t *cluster,
		       const struct conf *conf, absent_node_fn report, void *arg)
{
	const char *name = vcs_json_str(cluster, "cluster");
	json_t *log, *members, *fences;
	const struct cluster_node *node;
	char reason[512], since[48];
	const json_t *entry;
	struct vcs_error e;

	log = vcsctl_try_dump(ctl, VCS_CMD_GET_LOG, name, &e);
	members = vcsctl_try_dump(ctl, VCS_CMD_GET_NODE, name, &e);
	fences = vcsctl_try_dump(ctl, VCS_CMD_GET_FENCE, name, &e);
	for (node = conf->nodes; node < conf->nodes + conf->nr_nodes; node++) {
		if (nodes_find(members, node->nodeid) ||
		    node->nodeid == vcs_json_int(cluster, "local_node"))
			continue;
		entry = log_find_absence_reason(log, node->nodeid);
		if (!entry) {
			report(arg, node, NULL, NULL);
			continue;
		}
		if (log_entry_has_code(entry, "refused"))
			format_join_refusal(vcs_json_str(entry, "text"),
					    vcs_json_int(entry, "time_ns"), reason, sizeof(reason));
		else
			snprintf(reason, sizeof(reason), "%s (%s)%s", vcs_json_str(entry, "text"),
				 time_text(vcs_json_int(entry, "time_ns"), since, sizeof(since)),
				 fence_state_suffix(fences, node->nodeid,
						    vcs_json_str(entry, "incarnation")));
		report(arg, node, vcs_json_str(entry, "log_code"), reason);
	}
	json_decref(fences);
	json_decref(members);
	json_decref(log);
}

static const char *format_string_cell(const json_t *node, const char *key)
{
	return *vcs_json_str(node, key) ? vcs_json_str(node, key) : "-";
}

static const char *format_number_cell(const json_t *node, const char *key, char text[24])
{
	snprintf(text, 24, "%" PRId64, vcs_json_int(node, key));
	return json_object_get(node, key) ? text : "-";
}

static void nodes_mark_witnesses(json_t *nodes, const char *cluster)
{
	struct conf conf;
	json_t *node;
	size_t i;

	if (conf_name_is_reserved(cluster))
		return;
	conf_locate(&conf, cluster);
	json_array_foreach(nodes, i, node)
		if (conf_node_is_witness(&conf, vcs_json_int(node, "nodeid")))
			json_object_set_new(node, "witness", json_true());
}

static const char *format_remark_cell(const json_t *node)
{
	if (vcs_json_true(node, "witness"))
		return vcs_json_true(node, "local") ? "this node, witness" : "witness";
	return vcs_json_true(node, "local") ? "this node" : "";
}

static void nodes_print(const json_t *nodes, bool verbose)
{
	static const char *const titles[] = {
		">ID", "NAME", "STATE", "ADDRESS", ">VOTES", "", NULL
	};
	static const char *const verbose_titles[] = {
		">ID", "NAME", "STATE", "ADDRESS", ">VOTES", ">SINCE GENERATION", "INCARNATION", "",
		NULL
	};
	struct table *table = table_new(verbose ? verbose_titles : titles);
	char nodeid[24], votes[24], since[24];
	const json_t *node;
	const char *mark;
	size_t i;

	json_array_foreach(nodes, i, node) {
		mark = format_remark_cell(node);
		table_add_row(table, (const char *[]) {
			format_number_cell(node, "nodeid", nodeid),
			format_string_cell(node, "name"),
			node_is_online(node) ? "online" : vcs_json_str(node, "node_state"),
			format_string_cell(node, "address"),
			format_number_cell(node, "votes", votes),
			verbose ? format_number_cell(node, "joined_generation", since) : mark,
			format_string_cell(node, "incarnation"), mark,
		});
	}
	table_print(table, stdout);
	table_free(table);
}

static int node_list_main(struct vcsctl *ctl, int argc, char **argv)
{
	static const struct option options[] = {
		{ "verbose", no_argument, NULL, 'v' },
		{ 0 }
	};
	json_t *cluster, *log, *fences, *nodes;
	bool verbose = false;
	struct vcs_error e;
	const char *name;

	while (vcsctl_getopt(ctl, argc, argv, "v", options) != -1)
		verbose = true;
	name = vcsctl_cluster_arg_allow_left(ctl, argc, argv);
	cluster = vcsctl_get_cluster(ctl, name, &e);
	if (!cluster)
		return vcsctl_fail_error(&e);
	log = vcsctl_try_dump(ctl, VCS_CMD_GET_LOG, name, &e);
	fences = vcsctl_try_dump(ctl, VCS_CMD_GET_FENCE, name, &e);
	nodes = nodes_collect(ctl, cluster, log, fences);
	nodes_mark_witnesses(nodes, name);
	if (ctl->json)
		vcsctl_print_json(nodes);
	else if (json_array_size(nodes))
		nodes_print(nodes, verbose);
	if (!ctl->json && !cluster_has_view(cluster))
		printf("%s has no current membership view (state: %s); see \"vcsctl status\"\n",
		       name, vcs_json_str(cluster, "state"));
	json_decref(nodes);
	json_decref(fences);
	json_decref(log);
	json_decref(cluster);
	return VCSCTL_OK;
}

const struct vcsctl_cmd cmd_node_list = {
	.name = "node list",
	.args = "[CLUSTER] [-v]",
	.summary = "list the nodes and their states",
	.options =
"A node is online, suspect (a member that is not responding), failed, fenced,\n"
"storage-fenced or offline. If this node is not a member, the state is unknown.\n"
"\n"
"  -v, --verbose         also show each member's incarnation (an ID that changes\n"
"                        whenever it rejoins) and the generation (the number of\n"
"                        the membership change) in which it joined\n",
	.run = node_list_main,
};
