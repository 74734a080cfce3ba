// SPDX-License-Identifier: GPL-2.0-only
/* Fetches records from the kernel, and puts the names of the nodes into them. */
#include "../../../include/vcs_quorum.h"
#include "lib/sys/strbuf.h"
#include "lib/sys/text.h"
#include "query.h"

#define NO_CLUSTER \
	"this node is not in any cluster; join one with \"vcsctl cluster up\" or \"vcsctl cluster join\""

static void record_name_nodes(struct vcsctl *ctl, const char *cluster,
			      const struct record_type *type, void *record)
{
	static const enum vcs_attr texts[] = { VCS_A_REASON, VCS_A_QUORUM_REASON, VCS_A_TEXT };
	const bool *has = record;

	if (has[VCS_A_CLUSTER])
		cluster = record + type->fields[VCS_A_CLUSTER].offset;
	if (!cluster)
		return;
	for_each_of(attr, texts) {
		char *text = record + type->fields[*attr].offset;

		if (!has[*attr])
			continue;
		autofree char *expanded = node_expand_names(ctl, cluster, text);

		snprintf(text, type->fields[*attr].size, "%s", expanded);
		text_sanitize(text);
	}
	struct wait_cause *wait = record + type->fields[VCS_A_WAITING_FOR].offset;

	if (has[VCS_A_WAITING_FOR] && wait->nodeid)
		wait_cause_name_node(wait, node_label(ctl, cluster, wait->nodeid),
				     node_argument(ctl, cluster, wait->nodeid));
}

static void *query(struct vcsctl *ctl, const struct record_type *type, const char *cluster,
		   bool ended, size_t *nr, struct vcs_error *e)
{
	struct vcs_error error;
	void *records = record_fetch(ctl, type, cluster, ended, nr, &error);

	if (e)
		*e = error;
	else if (error.err)
		exit(vcsctl_fail_error(&error));
	for (size_t i = 0; i < *nr; i++)
		record_name_nodes(ctl, cluster, type, records + i * type->size);
	return records;
}

#define QUERY(list, type, cluster, ended) ({					\
	struct list _list;							\
	_list.at = query(ctl, &(type), cluster, ended, &_list.nr, e);		\
	_list;									\
})

struct cluster_info query_cluster(struct vcsctl *ctl, const char *name, struct vcs_error *e)
{
	autofree struct cluster_list found = QUERY(cluster_list, cluster_type, name, false);

	return found.nr ? *found.at : cluster_not_joined(name);
}

struct cluster_list query_clusters(struct vcsctl *ctl, bool ended, struct vcs_error *e)
{
	return QUERY(cluster_list, cluster_type, NULL, ended);
}

struct member_list query_members(struct vcsctl *ctl, const char *cluster, struct vcs_error *e)
{
	return QUERY(member_list, member_type, cluster, false);
}

struct fence_list query_fences(struct vcsctl *ctl, const char *cluster, struct vcs_error *e)
{
	return QUERY(fence_list, fence_type, cluster, false);
}

struct method_list query_methods(struct vcsctl *ctl, const char *cluster, struct vcs_error *e)
{
	return QUERY(method_list, method_type, cluster, false);
}

struct listener_list query_listeners(struct vcsctl *ctl, const char *cluster, struct vcs_error *e)
{
	return QUERY(listener_list, listener_type, cluster, false);
}

static int compare_group_members(const void *first, const void *second)
{
	const struct group_info *a = first, *b = second;

	if (a->nodeid != b->nodeid)
		return a->nodeid < b->nodeid ? -1 : 1;
	return group_member_is_present(a) - group_member_is_present(b);
}

struct group_list query_groups(struct vcsctl *ctl, const char *cluster, struct vcs_error *e)
{
	struct group_list groups = QUERY(group_list, group_type, cluster, false);

	if (groups.nr)
		qsort(groups.at, groups.nr, sizeof(*groups.at), compare_group_members);
	return groups;
}

struct log_list query_log(struct vcsctl *ctl, const char *cluster, struct vcs_error *e)
{
	return QUERY(log_list, log_type, cluster, false);
}

struct event_list query_log_events(struct vcsctl *ctl, const char *cluster, struct vcs_error *e)
{
	struct event_list events = QUERY(event_list, event_type, cluster, false);

	for_each(event, events) {
		event->has[VCS_A_EVENT] = true;
		event->has[VCS_A_CLUSTER] = true;
		event->kind = VCS_EVENT_LOG;
		snprintf(event->cluster, sizeof(event->cluster), "%s", cluster);
	}
	return events;
}

struct provider_list query_providers(struct vcsctl *ctl, struct vcs_error *e)
{
	return QUERY(provider_list, provider_type, NULL, false);
}

bool event_parse(struct vcsctl *ctl, const struct vcs_message *message, struct event_info *event)
{
	if (vcs_message_cmd(message) != VCS_CMD_EVENT)
		return false;
	record_parse(&event_type, event, message);
	record_name_nodes(ctl, NULL, &event_type, event);
	return true;
}

bool query_is_quorate(struct vcsctl *ctl, const char *cluster)
{
	return query_cluster(ctl, cluster, &(struct vcs_error){}).quorate;
}

struct member_info query_member(struct vcsctl *ctl, const char *cluster, uint32_t nodeid)
{
	autofree struct member_list members = query_members(ctl, cluster, NULL);
	const struct member_info *member = find_member(members, nodeid);

	return member ? *member : (struct member_info){};
}

const char *query_default_cluster(struct vcsctl *ctl, bool or_ended)
{
	struct cluster_list clusters = query_clusters(ctl, false, NULL);
	DEFINE_STRBUF(names);

	if (!clusters.nr && or_ended)
		clusters = query_clusters(ctl, true, NULL);
	if (clusters.nr == 1)
		return clusters.at->name;
	if (!clusters.nr)
		exit(vcsctl_fail(VCSCTL_UNKNOWN, NO_CLUSTER));
	for_each(cluster, clusters)
		strbuf_add(&names, " %s", cluster->name);
	exit(vcsctl_fail(VCSCTL_USAGE, "specify a cluster, one of:%s", strbuf_text(&names)));
}

struct cluster_info cluster_not_joined(const char *name)
{
	struct cluster_info cluster = { .state = VCS_CLUSTER_LEFT };

	snprintf(cluster.name, sizeof(cluster.name), "%s", name);
	return cluster;
}

const char *cluster_state_name(const struct cluster_info *cluster)
{
	if (!cluster_is_known(cluster))
		return "not joined";
	return vcs_enum_name(VCS_A_STATE, cluster->state);
}

const char *cluster_reason(const struct cluster_info *cluster)
{
	if (cluster->state == VCS_CLUSTER_MEMBER && *cluster->quorum_reason)
		return cluster->quorum_reason;
	return cluster->reason;
}

bool cluster_would_be_quorate(const struct cluster_info *cluster, int64_t votes,
			      bool with_tie_breaker)
{
	return vcs_votes_are_quorum(votes, with_tie_breaker, cluster->quorum,
				    cluster->expected_votes);
}

bool cluster_needs_member(const struct cluster_info *cluster, struct member_list members,
			  const struct member_info *member)
{
	bool tie_breaker_stays = cluster->tie_breaker != member->nodeid &&
				 find_member(members, cluster->tie_breaker);

	return cluster->quorate && cluster->nr_members > 1 &&
	       !cluster_would_be_quorate(cluster, (int64_t)cluster->total_votes - member->votes,
					 tie_breaker_stays);
}

const struct cluster_info *find_cluster(struct cluster_list clusters, const char *name)
{
	for_each(cluster, clusters)
		if (!strcmp(cluster->name, name))
			return cluster;
	return NULL;
}

const struct member_info *find_member(struct member_list members, uint32_t nodeid)
{
	for_each(member, members)
		if (member->nodeid == nodeid)
			return member;
	return NULL;
}

const struct method_info *find_method(struct method_list methods, const char *name)
{
	for_each(method, methods)
		if (!strcmp(method->name, name))
			return method;
	return NULL;
}

const struct log_entry *find_fence_outcome(struct log_list log, const struct fence_info *fence)
{
	const struct log_entry *last = NULL;

	for_each(entry, log)
		if (entry->nodeid == fence->nodeid && entry->incarnation == fence->incarnation &&
		    (entry->code == VCS_LOG_FENCE_FAILURE || entry->code == VCS_LOG_FENCE_SUCCESS ||
		     entry->code == VCS_LOG_FENCE_RESULT))
			last = entry;
	return last;
}
