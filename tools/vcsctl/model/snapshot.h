/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * What this node knows about one cluster at one moment.
 *
 * A snapshot must be possible while the cluster is stalled. It never accesses a cluster filesystem
 * or runs a program, and it waits only briefly, for vcs-guestd and for pings.
 *
 * It is for commands that print it and exit, so neither it nor anything derived from it is freed.
 */
#ifndef VCSCTL_SNAPSHOT_H
#define VCSCTL_SNAPSHOT_H

#include "lib/cluster/conf.h"
#include "lib/cluster/dlm_state.h"
#include "lib/cluster/guestd_client.h"
#include "lib/fence/conf.h"
#include "query.h"

struct id_list LIST_OF(uint32_t);
struct text_list LIST_OF(const char *);

enum node_state : uint8_t {
	NODE_ONLINE, NODE_SUSPECT, NODE_FAILED, NODE_STORAGE_FENCED, NODE_FENCED, NODE_OFFLINE,
	NODE_UNKNOWN,	/* this node has no view */
};

extern const char *const node_state_names[NODE_UNKNOWN + 1];

struct node_status {
	uint32_t nodeid;
	enum node_state state;
	bool is_local, is_witness, has_votes;
	/* For a member these come from the view: a new address applies only once it rejoins. */
	uint32_t votes;
	struct link_addr address;
	const struct member_info *member;	/* NULL unless it is in the view */
	struct cluster_node listed;		/* its entry in the nodelist, or zero */
	const struct log_entry *absence;	/* why it is not a member, or NULL */
	enum : uint8_t { PING_UNTESTED, PING_SILENT, PING_REPLIED } ping;
};

enum filesystem_type : uint8_t { FS_GFS2, FS_LOCKSPACE, FS_LISTENER };
enum filesystem_state : uint8_t {
	FS_ACTIVE, FS_POSSIBLY_BLOCKED, FS_BLOCKED, FS_RECOVERING, FS_EVICTED, FS_WITHDRAWN,
	FS_INACTIVE,
};

extern const char *const filesystem_state_names[FS_INACTIVE + 1];

struct filesystem {
	const char *name, *mount_point;		/* the latter may be NULL */
	enum filesystem_type type;
	enum filesystem_state state;
	dev_t device;				/* 0 unless it is GFS2 */
	struct id_list members;
};

struct fence_conf {
	const char *path;
	bool is_missing, is_unreadable;
	struct config *config;			/* NULL if the file does not load */
	char error[CONFIG_ERROR_MAX];		/* why not, or why vcs-fenced refuses it */
};

struct snapshot {
	struct vcsctl *ctl;			/* only for the names of the nodes */
	const char *name;			/* of the cluster */
	struct conf conf;			/* empty if NAME.conf does not load */
	struct fence_conf fence_conf;
	bool is_configured, is_root;
	bool is_verbose;			/* do not shorten lists of names */

	/* From the kernel. A list is empty if the query has failed. */
	struct cluster_info cluster;
	struct member_list members;
	struct fence_list fences;
	struct method_list methods;
	struct listener_list listeners;
	struct group_list groups;
	struct log_list log;
	struct vcs_error groups_error, nodelist_error;
	struct vcs_error query_error;		/* the first of the other queries */
	uint64_t config_version;

	/* All known nodes, sorted by ID. */
	struct LIST_OF(struct node_status) nodes;
	uint32_t present_votes;			/* of the online members */
	int64_t wait_age_ms;			/* of cluster.wait, or -1 if unknown */

	/* From snapshot_add_host(). */
	struct LIST_OF(struct filesystem) filesystems;
	struct LIST_OF(struct dlm_link) dlm_links;
	struct id_list nodes_without_dlmd;	/* those that need it */
	struct text_list stock_modules;		/* dlm and gfs2, if loaded without the fixes */
	bool fstab_has_gfs2;
	enum : uint8_t { FENCED_RUNNING, FENCED_STOPPED, FENCED_HIDDEN } fence_daemon;

	/* From snapshot_add_guests(). */
	struct guestd_reply *guests;		/* NULL without a reply about this cluster */
	int guests_error;			/* an errno, if vcs-guestd should have replied */

	bool lacks_module;			/* vcs.ko is not installed for this kernel */
	struct inspection *inspection;		/* only in "vcsctl check" */
};

/* Read the kernel's state. @conf is the cluster's loaded configuration, or NULL to find it. */
[[nodiscard]] struct snapshot *snapshot_new(struct vcsctl *ctl, const struct cluster_info *cluster,
					    const struct conf *conf);
void snapshot_add_host(struct snapshot *s);
/* Waits long for a slow vcs-guestd only if s->inspection is set. */
void snapshot_add_guests(struct snapshot *s);
/* If the cluster may be waiting for missing nodes, ping them. Takes a second if one is silent. */
void snapshot_ping_missing(struct snapshot *s);
/* All of the above. */
[[nodiscard]] struct snapshot *snapshot_collect(struct vcsctl *ctl,
						const struct cluster_info *cluster);
/* Append a cluster_not_joined() for each NAME.conf whose cluster is not in @clusters. */
void add_configured_clusters(struct cluster_list *clusters);
/* If @path is NULL, it is the file that vcs-fenced uses. */
struct fence_conf fence_conf_load(const char *path);

static inline bool fence_conf_is_invalid(const struct fence_conf *file)
{
	return *file->error && !file->is_unreadable;
}

/* These return NULL if there is no match. */
const struct node_status *snapshot_node(const struct snapshot *s, uint32_t nodeid);
const struct dlm_link *snapshot_dlm_link(const struct snapshot *s, uint32_t nodeid,
					 unsigned int number);
/* The fence of the incarnation that @entry is about. */
const struct fence_info *snapshot_fence_of(const struct snapshot *s, const struct log_entry *entry);

/* node_name(), node_label() and node_argument() for this cluster. */
const char *name_of(const struct snapshot *s, uint32_t nodeid);
const char *label_of(const struct snapshot *s, uint32_t nodeid);
const char *argument_of(const struct snapshot *s, uint32_t nodeid);
/* "node1, node2 and 7 more" */
const char *labels_of(const struct snapshot *s, struct id_list ids);
/* "was refused AGE ago; ...". The log does not show whether that cause still holds. */
const char *describe_refusal(const struct log_entry *entry);

/* The IDs of the nodes for which @condition, an expression of the pointer @node, is true. */
#define select_nodes(s, node, condition) ({					\
	struct id_list _ids = {};						\
	for_each(node, (s)->nodes)						\
		if (condition)							\
			*list_add(_ids) = (node)->nodeid;			\
	_ids;									\
})

/* No message may advise confirming the fence of such a node. @node may be NULL. */
static inline bool node_is_running(const struct node_status *node)
{
	return node && (node->state == NODE_ONLINE || node->ping == PING_REPLIED);
}

static inline unsigned int count_links(const struct node_status *node, enum vcs_link_state state)
{
	unsigned int nr = 0;

	for (int link = 0; link < VCS_LINKS_MAX; link++)
		nr += node->listed.links[link].family && node->listed.link_states[link] == state;
	return nr;
}

static inline bool dlm_link_is(const struct dlm_link *link, enum dlm_link_state state)
{
	return link && link->state == state;
}

/* Whether the cluster is inquorate, and the online members have too few votes to change that. */
static inline bool snapshot_lacks_votes(const struct snapshot *s)
{
	return cluster_is_inquorate(&s->cluster) && s->present_votes < s->cluster.quorum;
}

#endif
