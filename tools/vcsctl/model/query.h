/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Questions to the kernel. Each query sends one request, so it suits a polling loop. The texts in
 * the results have node names in place of IDs.
 *
 * If a query fails, it fills in @e and returns an empty result. If @e is NULL, it prints the error
 * and exits instead. The caller frees the @at of a list, usually like this:
 *
 *	autofree struct fence_list fences = query_fences(ctl, cluster, NULL);
 *
 *	for_each(fence, fences)
 *		...
 */
#ifndef VCSCTL_QUERY_H
#define VCSCTL_QUERY_H

#include "lib/sys/array.h"
#include "kernel.h"
#include "names.h"
#include "record.h"

#define LIST_OF(type)		{ type *at; size_t nr; }
#define for_each(item, list)	for_each_in(item, (list).at, (list).nr)
#define list_add(list)		array_add((list).at, (list).nr)

struct cluster_list LIST_OF(struct cluster_info);
struct member_list LIST_OF(struct member_info);
struct fence_list LIST_OF(struct fence_info);
struct method_list LIST_OF(struct method_info);
struct listener_list LIST_OF(struct listener_info);
struct group_list LIST_OF(struct group_info);
struct log_list LIST_OF(struct log_entry);
struct provider_list LIST_OF(struct provider_info);
struct event_list LIST_OF(struct event_info);

/*
 * Also finds a cluster that this node has left. On failure, ENOENT for an unknown cluster, the
 * result is that of cluster_not_joined().
 */
struct cluster_info query_cluster(struct vcsctl *ctl, const char *name, struct vcs_error *e);
/* The joined clusters, or with @ended those that this node has left. */
struct cluster_list query_clusters(struct vcsctl *ctl, bool ended, struct vcs_error *e);
/* The latest view, sorted by node ID. It includes suspect members. */
struct member_list query_members(struct vcsctl *ctl, const char *cluster, struct vcs_error *e);
struct fence_list query_fences(struct vcsctl *ctl, const char *cluster, struct vcs_error *e);
struct method_list query_methods(struct vcsctl *ctl, const char *cluster, struct vcs_error *e);
/* If @cluster is NULL, the listeners that wait for a cluster that does not exist. */
struct listener_list query_listeners(struct vcsctl *ctl, const char *cluster, struct vcs_error *e);
/* The members of all groups, sorted by node ID. */
struct group_list query_groups(struct vcsctl *ctl, const char *cluster, struct vcs_error *e);
struct log_list query_log(struct vcsctl *ctl, const char *cluster, struct vcs_error *e);
/* The same entries, in the form of log events. */
struct event_list query_log_events(struct vcsctl *ctl, const char *cluster, struct vcs_error *e);
struct provider_list query_providers(struct vcsctl *ctl, struct vcs_error *e);
/* For a callback of vcs_client_dispatch(). Returns false unless @message is an event. */
bool event_parse(struct vcsctl *ctl, const struct vcs_message *message, struct event_info *event);

/* Counts a failed query as "no". */
bool query_is_quorate(struct vcsctl *ctl, const char *cluster);
/* Exits if the query fails. If the node is not in the view, the result has the @nodeid 0. */
struct member_info query_member(struct vcsctl *ctl, const char *cluster, uint32_t nodeid);
/*
 * The name of the only joined cluster, or else with @or_ended of the only one that this node has
 * left. Exits if there is none, or several. The result is never freed.
 */
const char *query_default_cluster(struct vcsctl *ctl, bool or_ended);

/* The remaining functions send no request. */

/* A cluster that the kernel does not know. Its state is VCS_CLUSTER_LEFT. */
struct cluster_info cluster_not_joined(const char *name);

static inline bool cluster_is_known(const struct cluster_info *cluster)
{
	return cluster->has[VCS_A_STATE];
}

static inline bool cluster_has_view(const struct cluster_info *cluster)
{
	return cluster->nr_members && cluster->state != VCS_CLUSTER_EVICTED &&
	       cluster->state != VCS_CLUSTER_LEFT;
}

static inline bool cluster_is_inquorate(const struct cluster_info *cluster)
{
	return cluster->state == VCS_CLUSTER_MEMBER && !cluster->quorate;
}

const char *cluster_state_name(const struct cluster_info *cluster);
/* Why the cluster is in its state, or for a member why it is quorate or not. May be "". */
const char *cluster_reason(const struct cluster_info *cluster);
bool cluster_would_be_quorate(const struct cluster_info *cluster, int64_t votes,
			      bool with_tie_breaker);
/* Whether a quorate cluster would lose quorum without @member, which is one of @members. */
bool cluster_needs_member(const struct cluster_info *cluster, struct member_list members,
			  const struct member_info *member);

/* These return NULL if there is no match. */
const struct cluster_info *find_cluster(struct cluster_list clusters, const char *name);
const struct member_info *find_member(struct member_list members, uint32_t nodeid);
const struct method_info *find_method(struct method_list methods, const char *name);
/* The result of the latest attempt at @fence. */
const struct log_entry *find_fence_outcome(struct log_list log, const struct fence_info *fence);

/* Whether recovery still waits for @fence. A state that vcsctl does not know counts as pending. */
static inline bool fence_is_pending(const struct fence_info *fence)
{
	return fence->state != VCS_FENCE_FENCED && fence->state != VCS_FENCE_STORAGE_FENCED;
}

/* Whether a pending fence has a manual confirmation that has not taken effect yet. */
static inline bool fence_is_confirmed(const struct fence_info *fence)
{
	return !strcmp(fence->method, "confirmed");
}

static inline bool method_is_plugin(const struct method_info *method)
{
	return strcmp(method->name, "upcall") && strcmp(method->name, "manual");
}

/* False if the member has left, failed or withdrawn. */
static inline bool group_member_is_present(const struct group_info *member)
{
	return member->phase != VCS_GROUP_LEFT && member->phase != VCS_GROUP_FAILED &&
	       member->phase != VCS_GROUP_WITHDRAWN;
}

#endif
