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
#include <ctype.h>
#include "../../../include/vcs_join_rules.h"
#include "lib/cluster/corosync_conf.h"
#include "lib/cluster/conf.h"
#include "lib/cluster/nodelist.h"
#include "lib/sys/strbuf.h"
#include "lib/sys/text.h"
#include "kernel.h"
#include "names.h"
#include "record.h"

#define REFERENCE_PREFIX "{node "

struct known_node {
	struct known_node *next;
	uint32_t nodeid;
	bool is_tombstone;	/* another node may now have its name or address */
	/* The ID to which the nodelist assigns this node's address in NAME.conf, if it differs. */
	uint32_t conflicting_id;
	struct link_addr address;
	char id[16], name[NODE_NAME_SIZE], label[NODE_NAME_SIZE + 32];
	char label_with_id[NODE_NAME_SIZE + 32];
};

struct node_directory {
	struct node_directory *next;
	char *key;			/* cluster name or path, as passed by the caller */
	char cluster[VCS_NAME_MAX + 1];
	struct known_node *nodes;
};

static struct known_node *directory_node(struct node_directory *dir, uint32_t nodeid)
{
	struct known_node **link = &dir->nodes;

	for (; *link; link = &(*link)->next)
		if ((*link)->nodeid == nodeid)
			return *link;
	struct known_node *node = or_abort(calloc(1, sizeof(*node)));

	node->nodeid = nodeid;
	snprintf(node->id, sizeof(node->id), "%u", nodeid);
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

/* If @nodelist assigns the address of @node to a different node ID, returns that ID; else 0. */
static uint32_t find_conflicting_id(const struct nodelist *nodelist,
				    const struct cluster_node *node)
{
	uint32_t other = 0;

	for_each_in(entry, nodelist->nodes, nodelist->nr) {
		if (!link_addr_equal(entry->links, node->links))
			continue;
		if (entry->nodeid == node->nodeid)
			return 0;
		if (entry->state != VCS_NODELIST_TOMBSTONE)
			other = entry->nodeid;
	}
	return other;
}

static void add_nodelist(struct vcsctl *ctl, struct node_directory *dir, const struct conf *conf)
{
	DEFINE_NODELIST(nodelist);

	nodelist_read(&nodelist, ctl->client, dir->cluster);
	for_each_in(entry, nodelist.nodes, nodelist.nr) {
		struct known_node *node = directory_node(dir, entry->nodeid);

		node->is_tombstone = entry->state == VCS_NODELIST_TOMBSTONE;
		node->address = entry->links[0];
		known_node_set_name(node, entry->name);
	}
	for_each_in(node, conf->nodes, conf->nr_nodes)
		directory_node(dir, node->nodeid)->conflicting_id =
			find_conflicting_id(&nodelist, node);
}

static void add_corosync_node(void *dir, const struct corosync_node *section)
{
	struct known_node *node = directory_node(dir, section->nodeid);

	if (!*node->name)
		known_node_set_name(node, section->name);
}

/* With another provider, the file is left over from a migration, and its node IDs may be wrong. */
static void add_corosync_conf(struct vcsctl *ctl, struct node_directory *dir)
{
	auto_release(fclose) FILE *file = fopen(COROSYNC_CONF_PATH, "re");
	struct vcs_error e;
	size_t nr;

	if (!file)
		return;
	autofree struct cluster_info *cluster =
		record_fetch(ctl, &cluster_type, dir->cluster, false, &nr, &e);

	if (cluster && !strcmp(cluster->provider, "userbridge"))
		corosync_conf_walk_nodes(file, add_corosync_node, dir);
}

static struct node_directory *directory_get(struct vcsctl *ctl, const char *key)
{
	struct node_directory *dir;
	struct vcs_error e;

	for (dir = ctl->node_directories; dir; dir = dir->next)
		if (!strcmp(dir->key, key))
			return dir;
	DEFINE_CONF(conf);

	dir = or_abort(calloc(1, sizeof(*dir)));
	*dir = (struct node_directory){ .next = ctl->node_directories, .key = copy_string(key) };
	ctl->node_directories = dir;
	if (conf_init(&conf, key))
		conf_read(&conf);
	snprintf(dir->cluster, sizeof(dir->cluster), "%s", *conf.cluster ? conf.cluster : key);
	for_each_in(from, conf.nodes, conf.nr_nodes) {
		struct known_node *node = directory_node(dir, from->nodeid);

		known_node_set_name(node, from->name);
		node->address = from->links[0];
	}
	if (!vcsctl_connect(ctl, &e)) {
		add_nodelist(ctl, dir, &conf);
		add_corosync_conf(ctl, dir);
	}
	return dir;
}

const char *node_name(struct vcsctl *ctl, const char *cluster, uint32_t nodeid)
{
	const char *name = directory_node(directory_get(ctl, cluster), nodeid)->name;

	return *name ? name : NULL;
}

const char *node_label(struct vcsctl *ctl, const char *cluster, uint32_t nodeid)
{
	return directory_node(directory_get(ctl, cluster), nodeid)->label;
}

const char *node_label_with_id(struct vcsctl *ctl, const char *cluster, uint32_t nodeid)
{
	return directory_node(directory_get(ctl, cluster), nodeid)->label_with_id;
}

const char *node_argument(struct vcsctl *ctl, const char *cluster, uint32_t nodeid)
{
	const struct known_node *node = directory_node(directory_get(ctl, cluster), nodeid);
	const char *name = node->name;

	return *name && !name[strspn(name, VCS_NAME_CHARS)] ? name : node->id;
}

void node_name_to_json(struct vcsctl *ctl, const char *cluster, json_t *object, const char *key,
		       uint32_t nodeid)
{
	const char *name = nodeid ? node_name(ctl, cluster, nodeid) : NULL;

	if (name)
		json_object_set_new(object, key, json_string(name));
}

/*
 * Add the labels for the comma-separated list @ids, and return the text after the closing brace. If
 * the list is truncated, add "..." in place of the last ID, which could have lost digits.
 */
static const char *add_labels(struct vcsctl *ctl, const char *cluster, const char *ids,
			      struct strbuf *out)
{
	for (char *end; isdigit((unsigned char)*ids); ids = end + 1) {
		unsigned long nodeid = strtoul(ids, &end, 10);

		if (nodeid > UINT32_MAX || (*end != ',' && *end != '}')) {
			ids = end;
			break;
		}
		strbuf_add(out, "%s%s", node_label(ctl, cluster, nodeid), *end == ',' ? ", " : "");
		if (*end == '}')
			return end + 1;
	}
	strbuf_add(out, "...");
	return ids;
}

char *node_expand_names(struct vcsctl *ctl, const char *cluster, const char *text)
{
	struct strbuf out = {};

	for (const char *at; (at = strstr(text, REFERENCE_PREFIX));) {
		strbuf_add(&out, "%.*s", (int)(at - text), text);
		text = add_labels(ctl, cluster, at + strlen(REFERENCE_PREFIX), &out);
	}
	strbuf_add(&out, "%s", text);
	return strbuf_take(&out);
}

void node_name_cache_clear(struct vcsctl *ctl)
{
	for (struct node_directory *dir; (dir = ctl->node_directories); free(dir)) {
		ctl->node_directories = dir->next;
		for (struct known_node *node; (node = dir->nodes); free(node))
			dir->nodes = node->next;
		free(dir->key);
	}
}

/* @matches has the IDs of the first two nodes that match a NODE argument, or 0. */
static void add_match(uint32_t matches[2], uint32_t nodeid)
{
	if (!matches[0])
		matches[0] = nodeid;
	else if (!matches[1] && nodeid != matches[0])
		matches[1] = nodeid;
}

/* Also search the view: there may be no nodelist, or a member may still use its old address. */
static void match_address(struct vcsctl *ctl, const struct node_directory *dir,
			  const struct link_addr *address, uint32_t matches[2])
{
	struct vcs_error e;
	size_t nr;
	autofree struct member_info *members =
		record_fetch(ctl, &member_type, dir->cluster, false, &nr, &e);

	for (const struct known_node *node = dir->nodes; node; node = node->next)
		if (!node->is_tombstone && link_addr_equal(&node->address, address))
			add_match(matches, node->nodeid);
	for_each_in(member, members, nr)
		if (link_addr_equal(&member->address, address))
			add_match(matches, member->nodeid);
}

/* "node1" matches a node named "node1.example.org", but not the other way round. */
static bool known_node_has_name(const struct known_node *node, const char *text)
{
	size_t len = strlen(text);

	return len && !strncasecmp(node->name, text, len) &&
	       (!node->name[len] || node->name[len] == '.');
}

static void match_name(const struct node_directory *dir, const char *text, uint32_t matches[2])
{
	for (const struct known_node *node = dir->nodes; node; node = node->next) {
		if (node->is_tombstone || !known_node_has_name(node, text))
			continue;
		add_match(matches, node->nodeid);
		if (node->conflicting_id)
			add_match(matches, node->conflicting_id);
	}
}

int node_resolve(struct vcsctl *ctl, const char *cluster, const char *text, uint32_t *nodeid)
{
	const struct node_directory *dir = directory_get(ctl, cluster);
	uint32_t matches[2] = {}, number;
	struct link_addr address;

	if (text_parse_u32(text, 1, UINT32_MAX, &number))
		add_match(matches, number);
	if (link_addr_parse(&address, text))
		match_address(ctl, dir, &address, matches);
	else
		match_name(dir, text, matches);
	if (!matches[0])
		return vcsctl_fail(VCSCTL_UNKNOWN,
				   "%s has no node \"%.80s\"; specify a name, address or node ID from \"vcsctl node list\"",
				   dir->cluster, text);
	if (matches[1])
		return vcsctl_fail(VCSCTL_USAGE,
				   "%s: \"%.80s\" is ambiguous: it could mean ID %u or ID %u; specify a unique name, address or node ID from \"vcsctl node list\"",
				   dir->cluster, text, matches[0], matches[1]);
	*nodeid = matches[0];
	return VCSCTL_OK;
}
