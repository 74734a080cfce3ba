/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Declarations shared by all vcsctl commands.
 */
#ifndef VCSCTL_H
#define VCSCTL_H

#include <getopt.h>
#include <stdio.h>
#include <string.h>
#include "lib/sys/json.h"
#include "lib/sys/table.h"
#include "commands/commands.h"

/*
 * Like getopt_long(), but handles --json and --help itself, and exits on errors. @options may be
 * NULL.
 */
int vcsctl_getopt(struct vcsctl *ctl, int argc, char **argv,
		  const char *short_options, const struct option *options);
/* Exit with a usage error if more than @max arguments follow the options. */
void vcsctl_reject_extra_args(const struct vcsctl *ctl, int argc, char **argv, int max);
/* Like vcsctl_fail(), for an error from libvcs. The exit code is derived from the errno. */
int vcsctl_fail_error(const struct vcs_error *e);
/* Replace the UAPI identifiers in a kernel error message with their vcsctl equivalents. */
void vcsctl_translate_error(const char *text, char *buf, size_t len);
/* Open ctl->client unless it is open. Returns 0, or a negative errno with @e filled in. */
int vcsctl_connect(struct vcsctl *ctl, struct vcs_error *e);
/* Start a netlink request. Exits if the module is not available. */
void vcsctl_begin_request(struct vcsctl *ctl, enum vcs_cmd cmd);
/* Add a string attribute to the request, and remember @text for error messages. */
void vcsctl_put_string(struct vcsctl *ctl, enum vcs_attr attr, const char *text);
/*
 * Add a node ID to the request, and remember @label for error messages. Get @label from
 * node_label() before calling vcsctl_begin_request(), because the lookup may send its own request.
 */
void vcsctl_put_nodeid(struct vcsctl *ctl, uint32_t nodeid, const char *label);
/*
 * Save @text, the user's value for @attr, so that it can be shown in a kernel error message about
 * @attr. @text is not copied.
 */
void vcsctl_save_attr_text(enum vcs_attr attr, const char *text);
/* Returns the text that vcsctl_save_attr_text() saved for @attr, or "" if there is none. */
const char *vcsctl_saved_attr_text(enum vcs_attr attr);
/* Send the request. Returns an exit code. */
int vcsctl_send_request(struct vcsctl *ctl);

/*
 * Return the optional CLUSTER argument, which precedes @nr_other_args mandatory arguments, and
 * advance optind past it. If CLUSTER is omitted, return the only joined cluster. Exits if this node
 * has joined no cluster, or several.
 */
const char *vcsctl_cluster_arg(struct vcsctl *ctl, int argc, char **argv, int nr_other_args);
/* Like vcsctl_cluster_arg(), but if no cluster is joined, use one that this node has left. */
const char *vcsctl_cluster_arg_allow_left(struct vcsctl *ctl, int argc, char **argv);

/* Returns a netlink dump as a JSON array, or NULL with @e set. vcsctl_dump() exits on failure. */
json_t *vcsctl_try_dump(struct vcsctl *ctl, enum vcs_cmd cmd,
			const char *cluster, struct vcs_error *e);
json_t *vcsctl_dump(struct vcsctl *ctl, enum vcs_cmd cmd, const char *cluster);
/* Dump the clusters that this node has left, but whose status the kernel still keeps. */
json_t *vcsctl_dump_left_clusters(struct vcsctl *ctl);
/* Returns the status of @cluster, even if this node has left it, or NULL with @e filled in. */
json_t *vcsctl_get_cluster(struct vcsctl *ctl, const char *cluster, struct vcs_error *e);
/*
 * Like vcsctl_try_dump() and vcsctl_get_cluster(), but do not replace node references such as
 * "{node 2}" with node names. @ended selects the clusters that this node has left.
 */
json_t *vcsctl_dump_raw(struct vcsctl *ctl, enum vcs_cmd cmd, const char *cluster, bool ended,
			struct vcs_error *e);
json_t *vcsctl_get_cluster_raw(struct vcsctl *ctl, const char *cluster, struct vcs_error *e);

/* Read a line into @line and return it without surrounding whitespace, or NULL on EOF. */
const char *vcsctl_prompt(const char *prompt, char *line, int len);
/* Returns the fences of @nodeid (0 for all nodes) that have not reached the state "fenced". */
json_t *vcsctl_incomplete_fences(struct vcsctl *ctl, const char *cluster, uint32_t nodeid);
/* Returns the cluster log entry with the result of the latest attempt at @fence, or NULL. */
const json_t *vcsctl_last_fence_outcome(const json_t *log, const json_t *fence);
/* Sort the array @objects by "nodeid", keeping the order of equal IDs. @objects may be NULL. */
void vcsctl_sort_by_nodeid(json_t *objects);
bool vcsctl_is_member(struct vcsctl *ctl, const char *cluster, uint32_t nodeid);
/* Whether @nodeid is still in the view, but has stopped responding. */
bool vcsctl_is_suspect(struct vcsctl *ctl, const char *cluster, uint32_t nodeid);
bool vcsctl_is_quorate(struct vcsctl *ctl, const char *name);
/* Returns the member's JSON object, or NULL if @nodeid is not in the current view. */
json_t *vcsctl_get_member(struct vcsctl *ctl, const char *cluster, uint32_t nodeid);
/*
 * Add the incarnation in @object to the request, so that the request does not affect the node if
 * the node has rejoined since.
 */
void vcsctl_put_incarnation(struct vcsctl *ctl, const json_t *object);
const char *vcsctl_incarnation_text(const json_t *object);
/*
 * If the cluster would lose quorum without @node, returns the number of votes that would remain.
 * Otherwise, returns -1.
 */
int64_t vcsctl_votes_left_if_quorum_lost(struct vcsctl *ctl, const json_t *cluster,
					 const json_t *node);
/*
 * Whether a set of nodes with @votes would be quorate. @with_tie_breaker means that the set
 * includes the tie-breaker node.
 */
bool votes_reach_quorum(const json_t *cluster, int64_t votes, bool with_tie_breaker);

/* Print the first lines of "vcsctl status": state, quorum and "waiting for". */
void vcsctl_print_brief_status(struct vcsctl *ctl, json_t *cluster);

/*
 * Subscribe to events. Call this before sending a request whose result vcsctl_wait() will wait for.
 * On failure, vcsctl_try_subscribe() closes the client and returns a negative errno, whereas
 * vcsctl_subscribe() exits.
 */
int vcsctl_try_subscribe(struct vcsctl *ctl, struct vcs_error *e);
void vcsctl_subscribe(struct vcsctl *ctl);

/*
 * Leave the cluster and wait for completion. The leave is delayed for up to two minutes while other
 * nodes need this node's vote. Returns an exit code.
 */
int vcsctl_leave(struct vcsctl *ctl, const char *cluster);

static inline bool clusters_contain(const json_t *clusters, const char *name)
{
	const json_t *cluster;
	size_t i;

	json_array_foreach(clusters, i, cluster)
		if (!strcmp(vcs_json_str(cluster, "cluster"), name))
			return true;
	return false;
}

static inline bool cluster_in_state(const json_t *cluster, const char *state)
{
	return !strcmp(vcs_json_str(cluster, "state"), state);
}

/*
 * Returns the text that explains a cluster status or event @update: "quorum_reason" if that is set
 * and this node is a member, and otherwise "reason".
 */
static inline const char *cluster_state_reason(const json_t *update)
{
	const char *quorum_reason = vcs_json_str(update, "quorum_reason");

	if (*quorum_reason && (cluster_in_state(update, "member") || cluster_in_state(update, "")))
		return quorum_reason;
	return vcs_json_str(update, "reason");
}

static inline bool starts_with(const char *text, const char *prefix)
{
	return !strncmp(text, prefix, strlen(prefix));
}

#endif
