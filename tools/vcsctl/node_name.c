// SPDX-License-Identifier: GPL-2.0-only
/*
 * Mapping between node IDs, names and addresses.
 *
 * The kernel identifies a node only by its ID. Names come from NAME.conf, or from the nodelist's
 * user data for a node that was added recently, or else from corosync.conf. Addresses come from the
 * nodelist if there is one.
 *
 * An argument that matches several nodes is an error, because a wrong guess could power off the
 * wrong node.
 */
#include <arpa/inet.h>
#include <ctype.h>
#include <stdlib.h>
#include "lib/cluster/corosync_conf.h"
#include "lib/sys/text.h"
#include "nodelist/nodelist.h"
#include "node_name.h"

#define NAME_SIZE sizeof(((struct conf_node *)0)->name)
#define REFERENCE_PREFIX "{node "

struct known_node {
	struct known_node *next;
	uint32_t nodeid;
	/* True if the node was removed. Another node may now have its name or address. */
	bool is_tombstone;
	char name[NAME_SIZE];		/* "" if unknown */
	char address[INET6_ADDRSTRLEN];	/* "" if unknown */
	/*
	 * If the nodelist assigns @address to a different node, this is that node's ID. Otherwise,
	 * it is 0.
	 */
	uint32_t conflicting_id;
	char label[NAME_SIZE];
	char label_with_id[NAME_SIZE + sizeof(" (ID 4294967295)")];
};

/* The cached names and addresses of one cluster's nodes. */
struct node_directory {
	struct node_directory *next;
	char *key;			/* cluster name or path, as passed by the caller */
	char cluster[VCS_NAME_MAX + 1];
	struct known_node *nodes;
};

static void *exit_if_out_of_memory(void *memory)
{
	if (!memory)
		exit(vcsctl_fail(VCSCTL_ERROR, "out of memory"));
	return memory;
}

static struct known_node *known_node_get_or_add(struct node_directory *dir, uint32_t nodeid)
{
	struct known_node **link = &dir->nodes, *node;

	for (; *link; link = &(*link)->next)
		if ((*link)->nodeid == nodeid)
			return *link;
	node = exit_if_out_of_memory(calloc(1, sizeof(*node)));
	node->nodeid = nodeid;
	snprintf(node->label, sizeof(node->label), "node %u", nodeid);
	strcpy(node->label_with_id, node->label);
	*link = node;
	return node;
}

static void known_node_set_name(struct known_node *node, const char *name)
{
	if (!name || !*name)
		return;
	snprintf(node->name, sizeof(node->name), "%s", name);
	text_sanitize(node->name);
	strcpy(node->label, node->name);
	snprintf(node->label_with_id, sizeof(node->label_with_id), "%s (ID %u)", node->name,
		 node->nodeid);
}

static void name_cache_add_conf(struct node_directory *dir, const struct conf *conf)
{
	const struct conf_node *from;
	struct known_node *node;

	for (from = conf->nodes; from < conf->nodes + conf->nr_nodes; from++) {
		node = known_node_get_or_add(dir, from->nodeid);
		known_node_set_name(node, from->name);
		conf_format_address(from->family, &from->addr, node->address,
				    sizeof(node->address));
	}
}

/* If @nodelist assigns the address of @node to a different node ID, returns that ID; else 0. */
static uint32_t find_other_nodeid_for_address(const struct nodelist *nodelist,
					      const struct conf_node *node)
{
	const struct nodelist_entry *entry;
	uint32_t other = 0;

	nodelist_for_each(entry, nodelist) {
		if (entry->family != node->family ||
		    memcmp(&entry->addr, &node->addr, sizeof(node->addr)))
			continue;
		if (entry->nodeid == node->nodeid)
			return 0;
		if (entry->state != VCS_NODELIST_TOMBSTONE)
			other = entry->nodeid;
	}
	return other;
}

static void name_cache_add_nodelist(struct node_directory *dir, const struct nodelist *nodelist,
				    const struct conf *conf)
{
	const struct nodelist_entry *from;
	struct known_node *node;

	nodelist_for_each(from, nodelist) {
		node = known_node_get_or_add(dir, from->nodeid);
		node->is_tombstone = from->state == VCS_NODELIST_TOMBSTONE;
		known_node_set_name(node,
				    json_string_value(nodelist_user_data_get(nodelist, from->nodeid,
									     "name")));
		conf_format_address(from->family, &from->addr, node->address,
				    sizeof(node->address));
	}
	for (size_t i = 0; i < conf->nr_nodes; i++)
		known_node_get_or_add(dir, conf->nodes[i].nodeid)->conflicting_id =
			find_other_nodeid_for_address(nodelist, &conf->nodes[i]);
}

static void name_cache_add_corosync_node(void *dir, const struct corosync_node *section)
{
	struct known_node *node =
		*section->name ? known_node_get_or_add(dir, section->nodeid) : NULL;

	if (node && !*node->name)
		known_node_set_name(node, section->name);
}

/*
 * Take node names from corosync.conf only with the userbridge provider. With any other provider,
 * the file is left over from a migration from corosync, and its node IDs may be wrong.
 */
static void name_cache_add_corosync_conf(struct vcsctl *ctl, struct node_directory *dir)
{
	FILE *file = fopen(COROSYNC_CONF_PATH, "re");
	struct vcs_error e;
	json_t *cluster;

	if (!file)
		return;
	cluster = vcsctl_get_cluster_raw(ctl, dir->cluster, &e);
	if (!strcmp(vcs_json_str(cluster, "provider"), "userbridge"))
		corosync_conf_walk_nodes(file, name_cache_add_corosync_node, dir);
	json_decref(cluster);
	fclose(file);
}

static void name_cache_load(struct vcsctl *ctl, struct node_directory *dir)
{
	char error[INI_FILE_ERROR_MAX];
	struct nodelist nodelist;
	struct conf conf = { 0 };
	struct vcs_error e;

	if (!conf_name_is_reserved(dir->key)) {
		conf_locate(&conf, dir->key);
		if (conf_try_load(&conf, error, sizeof(error)))
			conf_free(&conf);
	}
	snprintf(dir->cluster, sizeof(dir->cluster), "%s", *conf.cluster ? conf.cluster : dir->key);
	name_cache_add_conf(dir, &conf);
	if (!vcsctl_connect(ctl, &e)) {
		if (!nodelist_get(ctl, dir->cluster, &nodelist))
			name_cache_add_nodelist(dir, &nodelist, &conf);
		nodelist_free(&nodelist);
		name_cache_add_corosync_conf(ctl, dir);
	}
	conf_free(&conf);
}

static struct node_directory *name_cache_get(struct vcsctl *ctl, const char *cluster)
{
	struct node_directory *dir;

	for (dir = ctl->node_directories; dir; dir = dir->next)
		if (!strcmp(dir->key, cluster))
			return dir;
	dir = exit_if_out_of_memory(calloc(1, sizeof(*dir)));
	dir->key = exit_if_out_of_memory(strdup(cluster));
	dir->next = ctl->node_directories;
	ctl->node_directories = dir;
	name_cache_load(ctl, dir);
	return dir;
}

const char *node_name(struct vcsctl *ctl, const char *cluster, uint32_t nodeid)
{
	const char *name = known_node_get_or_add(name_cache_get(ctl, cluster), nodeid)->name;

	return *name ? name : NULL;
}

const char *node_label(struct vcsctl *ctl, const char *cluster, uint32_t nodeid)
{
	return known_node_get_or_add(name_cache_get(ctl, cluster), nodeid)->label;
}

const char *node_label_with_id(struct vcsctl *ctl, const char *cluster, uint32_t nodeid)
{
	return known_node_get_or_add(name_cache_get(ctl, cluster), nodeid)->label_with_id;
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

/*
 * Print the names of the nodes in the comma-separated list @ids, and return the text after the
 * closing brace. If the list is truncated, print "..." in place of the last ID, which could have
 * lost digits and so denote the wrong node.
 */
static const char *print_names_for_node_ids(struct vcsctl *ctl, const char *cluster,
					    const char *ids, FILE *out)
{
	unsigned long nodeid;
	char *end;

	for (; isdigit((unsigned char)*ids); ids = end + 1) {
		nodeid = strtoul(ids, &end, 10);
		if (nodeid > UINT32_MAX || (*end != ',' && *end != '}')) {
			ids = end;
			break;
		}
		fputs(node_label(ctl, cluster, nodeid), out);
		if (*end == '}')
			return end + 1;
		fputs(", ", out);
	}
	fputs("...", out);
	return ids;
}

void node_expand_names_in_field(struct vcsctl *ctl, const char *cluster, json_t *object,
				const char *key)
{
	const char *text = vcs_json_str(object, key), *reference;
	char *expanded;
	size_t size;
	FILE *out;

	if (!strstr(text, REFERENCE_PREFIX))
		return;
	out = exit_if_out_of_memory(open_memstream(&expanded, &size));
	while ((reference = strstr(text, REFERENCE_PREFIX))) {
		fwrite(text, 1, reference - text, out);
		text = print_names_for_node_ids(ctl, cluster, reference + strlen(REFERENCE_PREFIX),
						out);
	}
	fputs(text, out);
	fclose(out);
	json_object_set_new(object, key, json_string(expanded));
	free(expanded);
}

void node_expand_names_in_message(struct vcsctl *ctl, const char *cluster, json_t *message)
{
	cluster = cluster ?: vcs_json_str(message, "cluster");
	node_expand_names_in_field(ctl, cluster, message, "reason");
	node_expand_names_in_field(ctl, cluster, message, "quorum_reason");
	node_expand_names_in_field(ctl, cluster, message, "text");
}

void node_name_cache_clear(struct vcsctl *ctl)
{
	struct node_directory *dir;
	struct known_node *node;

	while ((dir = ctl->node_directories)) {
		ctl->node_directories = dir->next;
		while ((node = dir->nodes)) {
			dir->nodes = node->next;
			free(node);
		}
		free(dir->key);
		free(dir);
	}
}

/* The IDs of the first two nodes that match a NODE argument; 0 if fewer nodes match. */
struct matches {
	uint32_t first, second;
};

static void record_matching_node(struct matches *matches, uint32_t nodeid)
{
	if (!matches->first)
		matches->first = nodeid;
	else if (!matches->second && nodeid != matches->first)
		matches->second = nodeid;
}

/*
 * Write the IP address @text in canonical form to @address, which has INET6_ADDRSTRLEN bytes.
 * Returns false if @text is not an IP address.
 */
static bool normalize_address(const char *text, char *address)
{
	int family = strchr(text, ':') ? AF_INET6 : AF_INET;
	struct in6_addr addr;

	return inet_pton(family, text, &addr) == 1 &&
	       inet_ntop(family, &addr, address, INET6_ADDRSTRLEN);
}

/*
 * Find the nodes that have @address. Also search the current view, because there may be no
 * nodelist, or a member may still be using its old address.
 */
static void match_nodes_by_address(struct vcsctl *ctl, const struct node_directory *dir,
				   const char *address, struct matches *matches)
{
	struct vcs_error e;
	json_t *members = vcsctl_dump_raw(ctl, VCS_CMD_GET_NODE, dir->cluster, false, &e), *member;
	const struct known_node *node;
	char other[INET6_ADDRSTRLEN];
	size_t i;

	for (node = dir->nodes; node; node = node->next)
		if (!node->is_tombstone && !strcmp(node->address, address))
			record_matching_node(matches, node->nodeid);
	json_array_foreach(members, i, member)
		if (normalize_address(vcs_json_str(member, "address"), other) &&
		    !strcmp(other, address))
			record_matching_node(matches, vcs_json_int(member, "nodeid"));
	json_decref(members);
}

/*
 * Whether @text is the node's name, with or without its domain: "node1" matches a node named
 * "node1.example.org", but "node1.example.org" does not match a node named "node1".
 */
static bool known_node_has_name(const struct known_node *node, const char *text)
{
	size_t len = strlen(text);

	return len && !strncasecmp(node->name, text, len) &&
	       (!node->name[len] || node->name[len] == '.');
}

static void match_nodes_by_name(const struct node_directory *dir, const char *text,
				struct matches *matches)
{
	const struct known_node *node;

	for (node = dir->nodes; node; node = node->next) {
		if (node->is_tombstone || !known_node_has_name(node, text))
			continue;
		record_matching_node(matches, node->nodeid);
		/* The name is ambiguous if NAME.conf and the nodelist disagree on the ID. */
		if (node->conflicting_id)
			record_matching_node(matches, node->conflicting_id);
	}
}

int node_resolve(struct vcsctl *ctl, const char *cluster, const char *text, uint32_t *nodeid)
{
	struct node_directory *dir = name_cache_get(ctl, cluster);
	struct matches matches = { 0 };
	char address[INET6_ADDRSTRLEN];
	uint32_t number;

	if (text_parse_u32(text, 1, UINT32_MAX, &number))
		record_matching_node(&matches, number);
	if (normalize_address(text, address))
		match_nodes_by_address(ctl, dir, address, &matches);
	else
		match_nodes_by_name(dir, text, &matches);
	if (!matches.first)
		return vcsctl_fail(VCSCTL_UNKNOWN,
				   "%s has no node \"%.80s\"; specify a name, address or node ID from \"vcsctl node list\"",
				   dir->cluster, text);
	if (matches.second)
		return vcsctl_fail(VCSCTL_USAGE,
				   "%s: \"%.80s\" is ambiguous: it could mean ID %u or ID %u; specify a unique name, address or node ID from \"vcsctl node list\"",
				   dir->cluster, text, matches.first, matches.second);
	*nodeid = matches.first;
	return VCSCTL_OK;
}

int prompt_to_confirm_node_name(struct vcsctl *ctl, const char *cluster, uint32_t nodeid,
				const char *verb, const char *done)
{
	const struct known_node *node = known_node_get_or_add(name_cache_get(ctl, cluster),
							      nodeid);
	char line[NAME_SIZE + 2], prompt[64], id[16];
	const char *input;

	snprintf(id, sizeof(id), "%u", nodeid);
	snprintf(prompt, sizeof(prompt), "\nType the node %s to %s: ",
		 *node->name ? "name or ID" : "ID", verb);
	input = vcsctl_prompt(prompt, line, sizeof(line));
	if (!input)
		return vcsctl_fail(VCSCTL_ERROR,
				   "cancelled: end of file on standard input; the node was not %s",
				   done);
	if (strcmp(input, id) && !known_node_has_name(node, input))
		return vcsctl_fail(VCSCTL_ERROR,
				   "cancelled: the node was not %s, because you typed \"%s\" instead of %s%s%s",
				   done, input, node->name, *node->name ? " or " : "", id);
	return VCSCTL_OK;
}
