// SPDX-License-Identifier: GPL-2.0-only
/*
 * The kernel's part of a snapshot. The kernel lists only the members of the view. The other nodes
 * come from the nodelist, and their state is derived from the fences and the cluster log.
 */
#include "../../../include/vcs_join_rules.h"
#include "lib/cluster/links.h"
#include "lib/net/icmp.h"
#include "lib/sys/file.h"
#include "lib/sys/table.h"
#include "snapshot.h"

#define FENCE_CONF_PATH	CONF_DIR "/fence.conf"
#define NAMES_MAX	6

const char *const node_state_names[] = {
	[NODE_ONLINE] = "online", [NODE_SUSPECT] = "suspect", [NODE_FAILED] = "failed",
	[NODE_STORAGE_FENCED] = "storage-fenced", [NODE_FENCED] = "fenced",
	[NODE_OFFLINE] = "offline", [NODE_UNKNOWN] = "unknown",
};

static struct node_status *add_node(struct snapshot *s, uint32_t nodeid)
{
	struct node_status *node = (struct node_status *)snapshot_node(s, nodeid);

	if (node)
		return node;
	for (node = list_add(s->nodes); node > s->nodes.at && node[-1].nodeid > nodeid; node--)
		*node = node[-1];
	*node = (struct node_status){ .nodeid = nodeid, .state = NODE_UNKNOWN };
	return node;
}

static struct node_status *add_voter(struct snapshot *s, uint32_t nodeid, uint32_t votes,
				     struct link_addr address)
{
	struct node_status *node = add_node(s, nodeid);

	if (!node->has_votes) {
		node->has_votes = true;
		node->votes = votes;
		node->address = address;
	}
	return node;
}

static bool is_departure(const struct log_entry *entry)
{
	return entry->code == VCS_LOG_MEMBER_FAILED || entry->code == VCS_LOG_MEMBER_LEFT;
}

static void add_nodes(struct snapshot *s, const struct nodelist *nodelist)
{
	bool has_view = cluster_has_view(&s->cluster);

	for_each_in(member, s->members.at, has_view ? s->members.nr : 0)
		add_voter(s, member->nodeid, member->votes, member->address)->member = member;
	nodelist_for_each(entry, nodelist)
		if (entry->state != VCS_NODELIST_TOMBSTONE)
			add_voter(s, entry->nodeid, entry->votes, entry->links[0])->listed = *entry;
	for_each_in(node, s->conf.nodes, nodelist->nr ? 0 : s->conf.nr_nodes)
		add_voter(s, node->nodeid, node->votes, node->links[0]);
	/* With corosync, the log is the only record of former members. */
	for_each(entry, s->log)
		if (!nodelist->nr && !s->conf.nr_nodes && has_view && is_departure(entry) &&
		    s->cluster.total_votes < s->cluster.expected_votes)
			add_node(s, entry->nodeid);
	for_each(fence, s->fences)
		if (fence_is_pending(fence))
			add_node(s, fence->nodeid);
}

static const struct log_entry *find_absence(const struct snapshot *s, uint32_t nodeid)
{
	const struct log_entry *last = NULL;

	for_each(entry, s->log) {
		/*
		 * The cause of a refusal may have been corrected before this node joined again.
		 * Unfencing also logs "join", but without an incarnation.
		 */
		if (entry->code == VCS_LOG_JOIN && entry->incarnation && last &&
		    last->code == VCS_LOG_REFUSED)
			last = NULL;
		if (entry->nodeid != nodeid)
			continue;
		if (entry->code == VCS_LOG_MEMBER_JOINED)
			last = NULL;
		else if (is_departure(entry) || entry->code == VCS_LOG_REFUSED)
			last = entry;
	}
	/* Without a view, a logged departure may be out of date. */
	return last && is_departure(last) && !cluster_has_view(&s->cluster) ? NULL : last;
}

static enum node_state absent_node_state(const struct snapshot *s, uint32_t nodeid)
{
	enum node_state state = NODE_OFFLINE;

	for_each(entry, s->log) {
		if (entry->nodeid != nodeid)
			continue;
		/* A pre-quorum fence completes before the failure is logged. */
		if (entry->code == VCS_LOG_MEMBER_FAILED)
			state = snapshot_fence_of(s, entry) ? NODE_FENCED : NODE_FAILED;
		else if (entry->code == VCS_LOG_FENCE_COMPLETE && state == NODE_FAILED)
			state = NODE_FENCED;
		else if (entry->code == VCS_LOG_MEMBER_LEFT || entry->code == VCS_LOG_MEMBER_JOINED)
			state = NODE_OFFLINE;
	}
	for_each(fence, s->fences) {
		if (fence->nodeid == nodeid && fence_is_pending(fence))
			return NODE_FAILED;
		if (fence->nodeid == nodeid && fence->state == VCS_FENCE_STORAGE_FENCED)
			state = NODE_STORAGE_FENCED;
	}
	return state;
}

static void set_node_states(struct snapshot *s, uint32_t local)
{
	const struct config *config = s->fence_conf.config;

	for_each(node, s->nodes) {
		node->is_local = node->nodeid == local;
		node->is_witness = config && config_is_witness(config, s->name, node->nodeid);
		if (node->member)
			node->state = node->member->state ? NODE_SUSPECT : NODE_ONLINE;
		else if (cluster_has_view(&s->cluster))
			node->state = absent_node_state(s, node->nodeid);
		else if (node->is_local)
			node->state = NODE_OFFLINE;
		if (!node->member)
			node->absence = find_absence(s, node->nodeid);
		if (node->state == NODE_ONLINE)
			s->present_votes += node->votes;
	}
}

/* The kernel names the cause of the first waiting listener, which another one may be blocking. */
static void refine_wait(struct snapshot *s)
{
	struct wait_cause *wait = &s->cluster.wait;
	bool may_be_indirect = wait->kind == WAIT_RECOVERY;
	struct timespec now;

	for_each(listener, s->listeners)
		if (may_be_indirect &&
		    (listener->wait.kind == WAIT_FAULT || listener->wait.kind == WAIT_FENCE))
			*wait = listener->wait;
	s->wait_age_ms = -1;
	if (!wait->kind || s->cluster.state != VCS_CLUSTER_MEMBER)
		return;
	for_each(listener, s->listeners)
		if (!strcmp(listener->wait.text, wait->text) &&
		    (int64_t)listener->since_ms > s->wait_age_ms)
			s->wait_age_ms = listener->since_ms;
	clock_gettime(CLOCK_REALTIME, &now);
	for_each(entry, s->log)
		if (wait->kind == WAIT_HEARTBEAT && entry->code == VCS_LOG_SUSPECT &&
		    entry->nodeid == wait->nodeid)
			s->wait_age_ms = now.tv_sec * 1000 + now.tv_nsec / 1000000 -
					 (int64_t)(entry->time_ns / 1000000);
}

struct fence_conf fence_conf_load(const char *path)
{
	struct fence_conf file = { .path = path ?: FENCE_CONF_PATH };

	file.is_unreadable = access(file.path, R_OK);
	file.is_missing = file.is_unreadable && errno == ENOENT;
	file.config = config_load(file.path, file.error);
	if (file.config || file.is_missing)
		*file.error = '\0';
	if (strcmp(file.path, FENCE_CONF_PATH) || fence_conf_is_invalid(&file) ||
	    !file_exists(FENCE_CONF_ERROR_FILE))
		return file;
	file.is_unreadable = false;
	file_read_line(file.error, sizeof(file.error), FENCE_CONF_ERROR_FILE);
	return file;
}

struct snapshot *snapshot_new(struct vcsctl *ctl, const struct cluster_info *cluster,
			      const struct conf *conf)
{
	struct snapshot *s = or_abort(calloc(1, sizeof(*s)));
	struct vcs_error errors[5] = {};
	DEFINE_NODELIST(nodelist);

	s->ctl = ctl;
	s->cluster = *cluster;
	s->name = s->cluster.name;
	s->is_root = !geteuid();
	if (conf)
		s->conf = *conf;
	s->is_configured = conf || (conf_init(&s->conf, s->name) && conf_read(&s->conf) != ENOENT);
	s->fence_conf = fence_conf_load(*s->conf.fence_path ? s->conf.fence_path : NULL);
	if (cluster_is_known(cluster)) {
		s->members = query_members(ctl, s->name, &errors[0]);
		s->fences = query_fences(ctl, s->name, &errors[1]);
		s->methods = query_methods(ctl, s->name, &errors[2]);
		s->listeners = query_listeners(ctl, s->name, &errors[3]);
		s->groups = query_groups(ctl, s->name, &s->groups_error);
		s->log = query_log(ctl, s->name, &errors[4]);
		if (nodelist_read(&nodelist, ctl->client, s->name))
			s->nodelist_error = *vcs_client_error(ctl->client);
	}
	for_each_of(error, errors)
		if (!s->query_error.err)
			s->query_error = *error;
	s->config_version = nodelist.config_version;
	add_nodes(s, &nodelist);
	set_node_states(s, cluster->local_node ?: nodelist.self);
	refine_wait(s);
	return s;
}

void snapshot_ping_missing(struct snapshot *s)
{
	autofree struct icmp_probe *probes = or_abort(calloc(s->nodes.nr + 1, sizeof(*probes)));
	bool is_waiting = s->cluster.state == VCS_CLUSTER_JOINING ||
			  cluster_is_inquorate(&s->cluster);
	struct link_interface local;

	for_each(fence, s->fences)
		is_waiting |= fence_is_pending(fence);
	if (!is_waiting)
		return;
	for_each(node, s->nodes) {
		struct icmp_probe *probe = &probes[node - s->nodes.at];

		probe->addr = node->address;
		if (!node->is_local && node->state != NODE_ONLINE && node->address.family &&
		    !link_interface_find(&local, &node->address))
			probe->size = ICMP_PING_BYTES;
	}
	if (icmp_probe_all(probes, s->nodes.nr))
		return;
	for (size_t i = 0; i < s->nodes.nr; i++)
		if (probes[i].size)
			s->nodes.at[i].ping = probes[i].replied ? PING_REPLIED : PING_SILENT;
}

void add_configured_clusters(struct cluster_list *clusters)
{
	struct conf conf;

	for_each_file(path, CONF_DIR "/*.conf")
		if (conf_init(&conf, path) && vcs_cluster_name_is_valid(conf.cluster) &&
		    !find_cluster(*clusters, conf.cluster))
			*list_add(*clusters) = cluster_not_joined(conf.cluster);
}

const struct node_status *snapshot_node(const struct snapshot *s, uint32_t nodeid)
{
	for_each(node, s->nodes)
		if (node->nodeid == nodeid)
			return node;
	return NULL;
}

const struct dlm_link *snapshot_dlm_link(const struct snapshot *s, uint32_t nodeid,
					 unsigned int number)
{
	for_each(link, s->dlm_links)
		if (link->nodeid == nodeid && link->number == number)
			return link;
	return NULL;
}

const struct fence_info *snapshot_fence_of(const struct snapshot *s, const struct log_entry *entry)
{
	for_each(fence, s->fences)
		if (fence->nodeid == entry->nodeid && fence->incarnation == entry->incarnation)
			return fence;
	return NULL;
}

/* "vcsctl check" may have been given a file in another directory. */
static const char *names_key(const struct snapshot *s)
{
	return s->is_configured && strcmp(s->fence_conf.path, FENCE_CONF_PATH) ? s->conf.path :
										 s->name;
}

const char *name_of(const struct snapshot *s, uint32_t nodeid)
{
	return nodeid ? node_name(s->ctl, names_key(s), nodeid) : NULL;
}

const char *label_of(const struct snapshot *s, uint32_t nodeid)
{
	return node_label(s->ctl, names_key(s), nodeid);
}

const char *argument_of(const struct snapshot *s, uint32_t nodeid)
{
	return node_argument(s->ctl, names_key(s), nodeid);
}

const char *labels_of(const struct snapshot *s, struct id_list ids)
{
	size_t nr = ids.nr > NAMES_MAX && !s->is_verbose ? NAMES_MAX : ids.nr;
	struct strbuf text = {};

	for_each_in(id, ids.at, nr)
		strbuf_join(&text, ", ", "%s", label_of(s, *id));
	if (nr < ids.nr)
		strbuf_add(&text, " and %zu more", ids.nr - nr);
	return strbuf_text(&text);
}

const char *describe_refusal(const struct log_entry *entry)
{
	int64_t age_s = time(NULL) - (int64_t)(entry->time_ns / 1000000000);

	return format("was refused %s ago; cause at that time: %s",
		      format_age(age_s > 1 ? age_s * 1000 : 1000).text, entry->text);
}
