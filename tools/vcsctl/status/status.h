/* SPDX-License-Identifier: GPL-2.0-only */
/* Diagnostics shared by "vcsctl status" and "vcsctl check". */
#ifndef VCSCTL_STATUS_H
#define VCSCTL_STATUS_H

#include "lib/net/tcp_probe.h"
#include "vcsctl/nodelist/nodelist.h"

#define QUORUM_REMEDY \
	"bring the missing nodes back or, if they are powered off, see \"vcsctl quorum force -h\""

/* Advice for when the target of a pending fence is still running. %s is the node's name. */
#define RUNNING_NODE_REMEDY \
	"if fencing keeps failing, power off %s by hand, then run \"vcsctl status\" again"

/* Displayed as the state of a cluster that is configured, but unknown to the kernel. */
#define STATE_NOT_JOINED "not joined"

static inline bool cluster_has_view(const json_t *cluster)
{
	return vcs_json_int(cluster, "nr_members") && !cluster_in_state(cluster, "evicted") &&
	       !cluster_in_state(cluster, "left");
}

static inline bool is_inquorate_member(const json_t *cluster)
{
	return cluster_in_state(cluster, "member") && !vcs_json_true(cluster, "quorate");
}

#define CONFIRMED_FENCE_TEXT \
	"the node was manually declared fenced, and the confirmation is about to take effect"

/* Whether a pending fence has a manual confirmation that has not taken effect yet. */
static inline bool fence_has_pending_confirmation(const json_t *fence)
{
	return !strcmp(vcs_json_str(fence, "method"), "confirmed");
}

static inline bool fence_is_pending(const json_t *fence)
{
	const char *state = vcs_json_str(fence, "fence_state");

	return !strcmp(state, "pending") || !strcmp(state, "claimed");
}

static inline bool node_is_online(const json_t *node)
{
	return !strcmp(vcs_json_str(node, "node_state"), "member");
}

/*
 * Whether there is evidence that @node is running. Messages must never advise the administrator to
 * confirm the fence of such a node.
 */
static inline bool node_is_running(const json_t *node)
{
	return node_is_online(node) || vcs_json_true(node, "responds_to_ping");
}

/*
 * Returns all known nodes of @cluster, sorted by ID, as printed by "vcsctl node list --json". @log
 * and @fences are the cluster's dumps, and may be NULL.
 */
json_t *nodes_collect(struct vcsctl *ctl, const json_t *cluster, const json_t *log,
		      const json_t *fences);
/* Returns the first object in @nodes whose "nodeid" is @nodeid, or NULL. */
json_t *nodes_find(const json_t *nodes, uint32_t nodeid);
/*
 * Ping each of @nodes that is neither local nor online, and set its "responds_to_ping". The key is
 * not set if the ping cannot be sent, for example without root. Takes one second if any node does
 * not reply.
 */
void nodes_ping_missing(json_t *nodes);
/* Returns the links of all @nodes as one array, each with the "nodeid" and "name" of its node. */
json_t *links_collect(const json_t *nodes);

static inline bool link_is_in_state(const json_t *link, const char *state)
{
	return !strcmp(vcs_json_str(link, "link_state"), state);
}

static inline bool link_is_faulty(const json_t *link)
{
	return link_is_in_state(link, "down") || link_is_in_state(link, "unstable");
}

/* Returns "failed", "fenced", "storage-fenced" or "offline" for a node that is not in the view. */
const char *absent_node_state(const json_t *log, const json_t *fences, uint32_t nodeid);

/* Returns this node's filesystems and lockspaces. @listeners is the dump of the listeners. */
json_t *filesystems_collect(struct vcsctl *ctl, const json_t *cluster, const json_t *listeners);

/*
 * Add "unfixed_modules" to @cluster: those of dlm and gfs2 that are loaded, but lack the fixes.
 * Also add "direct_io", which is safe if there are none.
 */
void cluster_add_unfixed_modules(json_t *cluster);

bool fence_daemon_is_running(void);

/*
 * Add to @cluster "dlm_links", the DLM's connections to each peer, and "nodes_without_dlmd". A node
 * needs vcs-dlmd while it has a lockspace, and this node also if /etc/fstab lists GFS2.
 */
void cluster_add_dlm_state(json_t *cluster);
/* Whether the DLM's connection on a link has @state, which is "up", "down" or "blocked". */
bool dlm_link_is_in_state(const json_t *cluster, uint32_t nodeid, unsigned int number,
			  const char *state);

static inline bool dlm_link_is_blocked(const json_t *link)
{
	return !strcmp(vcs_json_str(link, "tcp_state"), "blocked");
}

#define DLMD_MISSING_TEXT \
	"stalls are not diagnosed, and no disk heartbeats protect against a wrong manual override"
#define DLMD_MISSING_REMEDY	"run \"systemctl restart vcs-dlmd@%s\""
#define BLOCKED_LINK_TEXT	"carries heartbeats but no locks"
#define BLOCKED_LINK_REMEDY \
	"allow TCP port " REACH_PORT_TEXT " on that link in the firewalls of both nodes"

/*
 * Write "was refused AGE ago" and @cause to @text. The message uses the past tense because the log
 * does not show whether @cause still prevents the node from joining.
 */
void format_join_refusal(const char *cause, int64_t time_ns, char *text, size_t len);

/*
 * Callback for a node that is not a member. @reason (a message) and @code (a cluster log code) say
 * why the node is absent. Both are NULL if the reason is unknown.
 */
typedef void (*absent_node_fn)(void *arg, const struct cluster_node *node,
			       const char *code, const char *reason);

/* Call @report for each remote node that is listed in @conf but is not a member of @cluster. */
void nodes_walk_absent(struct vcsctl *ctl, const json_t *cluster,
		       const struct conf *conf, absent_node_fn report, void *arg);

/* @state is the name of an enum vcs_unfence_state value; @line is a human-readable summary. */
typedef void (*unfence_method_fn)(void *arg, const char *state, const char *line);
/* Call @report with the unfence state of each fence method of @cluster that uses unfencing. */
void walk_unfence_states(struct vcsctl *ctl, const json_t *cluster, unfence_method_fn report,
			 void *arg);

#define STALL_TEXT_MAX	600

/* Whether @cause is a fault, such as "tcp:2", rather than a normal wait. */
bool stall_cause_is_fault(const char *cause);
/* Set "waiting_for" in @cluster to the fault that blocks a recovery, if there is one. */
void stall_refine_wait_cause(struct vcsctl *ctl, json_t *cluster);
/* Returns how long the wait named by "waiting_for" in @cluster has lasted, or -1 if unknown. */
int64_t stall_age_ms(struct vcsctl *ctl, const json_t *cluster);
/* Write @cause to @text, with the name of a node in place of its ID. Returns @text. */
const char *format_stall_cause(struct vcsctl *ctl, const char *cluster, const char *cause,
			       char text[STALL_TEXT_MAX]);
/*
 * Write @cause, how long the wait has lasted (omitted if negative) and an explanation to @text.
 * Returns @text.
 */
const char *stall_explain(struct vcsctl *ctl, const char *cluster, const char *cause,
			  int64_t age_ms, char text[STALL_TEXT_MAX]);
/* Write the remedy for @cause to @text, or "" if none is known. Returns @text. */
const char *stall_remedy(struct vcsctl *ctl, const char *cluster, const char *cause,
			 char text[STALL_TEXT_MAX]);
/* Write the commands that make this node rejoin @cluster to @text. Returns @text. */
const char *format_rejoin_advice(const char *cluster, char text[STALL_TEXT_MAX]);
/* Like stall_explain(), but also appends the remedy. */
const char *stall_explain_with_remedy(struct vcsctl *ctl, const char *cluster, const char *cause,
				      int64_t age_ms, char text[STALL_TEXT_MAX]);

#endif
