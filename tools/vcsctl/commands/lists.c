// SPDX-License-Identifier: GPL-2.0-only
/* The lists of nodes, links, listeners and providers, as tables or JSON. */
#include <inttypes.h>
#include "lib/sys/table.h"
#include "vcsctl/model/json.h"
#include "commands.h"

static bool verbose;

static const char *or_dash(const char *text)
{
	return text && *text ? text : "-";
}

/* @json and @table have the same rows. */
static int print_list(struct vcsctl *ctl, const json_t *json, struct table *table)
{
	if (ctl->json)
		vcsctl_print_json(json);
	else if (json_array_size(json))
		table_print(table, stdout);
	return VCSCTL_OK;
}

static int node_list_main(struct vcsctl *ctl)
{
	struct cluster_info cluster = query_cluster(ctl, ctl->cluster, NULL);
	const struct snapshot *s = snapshot_new(ctl, &cluster, NULL);
	DEFINE_TABLE(table, ">ID", "NAME", "STATE", "ADDRESS", ">VOTES",
		     verbose ? ">SINCE GENERATION" : "", verbose ? "INCARNATION" : NULL, "");
	json_auto_t *json = nodes_json(s);

	for_each(node, s->nodes) {
		const struct member_info *member = node->member;
		const char *since = member ? format("%" PRIu64, member->joined_generation) : "-";
		const char *remark = !node->is_witness ? (node->is_local ? "this node" : "") :
				     node->is_local ? "this node, witness" : "witness";

		table_add(table, format_number(node->nodeid).text,
			  or_dash(name_of(s, node->nodeid)),
			  node_state_names[node->state],
			  or_dash(link_addr_format(&node->address).text),
			  node->has_votes ? format("%u", node->votes) : "-",
			  verbose ? since : remark,
			  member ? format("%016" PRIx64, member->incarnation) : "-", remark);
	}
	print_list(ctl, json, table);
	if (!cluster_has_view(&cluster))
		vcsctl_say(ctl,
			   "%s has no current membership view (state: %s); see \"vcsctl status\"\n",
			   s->name, cluster_state_name(&cluster));
	return VCSCTL_OK;
}

const struct vcsctl_cmd cmd_node_list = {
	.name = "node list",
	.args = "[CLUSTER] [-v]",
	.summary = "list the nodes and their states",
	.about =
"A node is online, suspect (a member that is not responding), failed, fenced,\n"
"storage-fenced or offline. If this node is not a member, the state is unknown.\n",
	.flags = {
		{ "verbose", 'v', .flag = &verbose, .help =
		  "also show each member's incarnation (an ID that changes\n"
		  "whenever it rejoins) and the generation (the number of\n"
		  "the membership change) in which it joined" },
	},
	.cluster = CLUSTER_JOINED_OR_LEFT,
	.main = node_list_main,
};

static void add_link(const struct snapshot *s, const struct node_status *node, int link,
		     json_t *json, struct table *table)
{
	bool blocked = dlm_link_is(snapshot_dlm_link(s, node->nodeid, link), DLM_LINK_BLOCKED);
	json_t *object = link_json(node, link);

	json_object_set_new(object, "nodeid", json_integer(node->nodeid));
	json_object_set_new(with_name(s, node->nodeid, object), "local",
			    json_boolean(node->is_local));
	if (blocked)
		json_object_set_new(object, "tcp_state", json_string("blocked"));
	json_array_append_new(json, object);
	table_add(table, format_number(node->nodeid).text, or_dash(name_of(s, node->nodeid)),
		  format_number(link).text, link_addr_format(&node->listed.links[link]).text,
		  node->is_local ? "this node" : blocked ? "blocked" :
		  vcs_enum_name(VCS_A_LINK_STATE, node->listed.link_states[link]));
}

static int link_list_main(struct vcsctl *ctl)
{
	struct cluster_info cluster = query_cluster(ctl, ctl->cluster, NULL);
	struct snapshot *s = snapshot_new(ctl, &cluster, NULL);
	DEFINE_TABLE(table, ">ID", "NAME", ">LINK", "ADDRESS", "STATE");
	json_auto_t *json = json_array();

	if (s->nodelist_error.err == EOPNOTSUPP)
		return vcsctl_fail(VCSCTL_ERROR,
				   "the provider of %s manages its own links; for corosync, run \"corosync-cfgtool -n\"",
				   s->name);
	if (s->nodelist_error.err)
		return vcsctl_fail_error(&s->nodelist_error);
	snapshot_add_host(s);
	for_each(node, s->nodes)
		for (int link = 0; link < VCS_LINKS_MAX; link++)
			if (node->listed.links[link].family)
				add_link(s, node, link, json, table);
	return print_list(ctl, json, table);
}

const struct vcsctl_cmd cmd_link_list = {
	.name = "link list",
	.args = "[CLUSTER]",
	.summary = "list the links to each node and their states",
	.about =
"The state describes the packets that arrive at this node. A link is up, unstable\n"
"(it has recently lost packets) or down. If no link of a node delivers packets,\n"
"or this node lacks the link, the state is unknown. A blocked link carries\n"
"heartbeats, but not the DLM's TCP connection.\n",
	.cluster = CLUSTER_JOINED,
	.main = link_list_main,
};

/* @groups is NULL for a listener without a group. */
static void add_listener(struct vcsctl *ctl, const struct listener_info *listener,
			 const struct group_list *groups, json_t *json, struct table *table)
{
	json_t *object = record_json(listener), *members = groups ? json_array() : NULL;
	uint64_t seq = listener->recovery_seq;
	DEFINE_STRBUF(names);

	for (size_t i = 0; groups && i < groups->nr; i++) {
		const struct group_info *member = &groups->at[i];
		const char *phase = vcs_enum_name(VCS_A_GROUP_PHASE, member->phase);

		if (strcmp(member->name, listener->name))
			continue;
		json_t *incarnation = json_sprintf("%016" PRIx64, member->incarnation);
		json_t *entry = json_pack("{s:I, s:s*, s:o, s:s}",
					  "nodeid", (json_int_t)member->nodeid,
					  "name", node_name(ctl, ctl->cluster, member->nodeid),
					  "incarnation", incarnation, "group_phase", phase);

		json_array_append_new(members, entry);
		if (member->phase == VCS_GROUP_LEFT)
			continue;
		strbuf_join(&names, ", ", "%s", node_label(ctl, ctl->cluster, member->nodeid));
		if (member->phase == VCS_GROUP_JOINING || !group_member_is_present(member))
			strbuf_add(&names, " (%s)", phase);
	}
	if (members)
		json_object_set_new(object, "members", members);
	json_array_append_new(json, object);
	table_add(table, listener->name, vcs_enum_name(VCS_A_LEVEL, listener->level),
		  vcs_enum_name(VCS_A_PHASE, listener->phase), format_age(listener->since_ms).text,
		  or_dash(listener->wait.label),
		  seq ? format("%" PRIu64 ".%u", seq >> 32, (uint32_t)seq) : "-",
		  or_dash(names.text));
}

/* Listeners that wait for an unknown cluster are always listed: its name may be a mistake. */
static int listener_list_main(struct vcsctl *ctl)
{
	DEFINE_TABLE(table, "LISTENER", "LEVEL", "PHASE", ">TIME", "WAITING FOR", ">RECOVERY",
		     "MEMBERS");
	autofree struct listener_list waiting = query_listeners(ctl, NULL, NULL);
	json_auto_t *json = json_array();
	struct vcs_error e;

	if (!waiting.nr || (ctl->cluster ? query_cluster(ctl, ctl->cluster, &e).has[VCS_A_STATE] :
					   query_clusters(ctl, false, NULL).nr)) {
		ctl->cluster = ctl->cluster ?: query_default_cluster(ctl, false);
		autofree struct listener_list listeners = query_listeners(ctl, ctl->cluster, NULL);
		autofree struct group_list groups = query_groups(ctl, ctl->cluster, NULL);

		for_each(listener, listeners)
			add_listener(ctl, listener,
				     listener->level == VCS_LEVEL_OBSERVER ? NULL : &groups, json,
				     table);
	}
	for_each(listener, waiting)
		add_listener(ctl, listener, NULL, json, table);
	if (!json_array_size(json))
		vcsctl_say(ctl,
			   "%s has no listeners on this node: no local service uses the cluster\n",
			   ctl->cluster);
	return print_list(ctl, json, table);
}

const struct vcsctl_cmd cmd_listener_list = {
	.name = "listener list",
	.args = "[CLUSTER]",
	.summary = "list the services using the cluster and their wait causes",
	.cluster = CLUSTER_OPTIONAL,
	.main = listener_list_main,
};

static int provider_list_main(struct vcsctl *ctl)
{
	autofree struct provider_list providers = query_providers(ctl, NULL);
	const struct vcs_attr_info *info = vcs_attr_info(VCS_A_FEATURES);
	DEFINE_TABLE(table, "PROVIDER", "MODULE", ">CLUSTERS", "FEATURES");
	json_auto_t *json = json_array();

	for_each(provider, providers) {
		DEFINE_STRBUF(features);

		for (size_t bit = 0; bit < info->nr_enum_names; bit++)
			if (provider->features & 1U << bit)
				strbuf_join(&features, ", ", "%s", info->enum_names[bit]);
		json_array_append_new(json, record_json(provider));
		table_add(table, provider->name, provider->owner,
			  format_number(provider->in_use).text, or_dash(features.text));
	}
	if (!providers.nr)
		vcsctl_say(ctl,
			   "no provider is loaded; \"vcsctl cluster join\" loads one on demand\n");
	return print_list(ctl, json, table);
}

const struct vcsctl_cmd cmd_provider_list = {
	.name = "provider list",
	.args = "",
	.summary = "list the loaded membership providers",
	.main = provider_list_main,
};
