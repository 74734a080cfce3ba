/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Changes to the nodelist of a running cluster. A command describes the desired nodelist with an
 * edit callback. The callback is applied repeatedly until the kernel's nodelist has the desired
 * contents, because a concurrent change or a coordinator failure can abort an attempt. An
 * interrupted command is therefore safe to repeat.
 *
 * Unless noted, these functions return an exit code.
 */
#ifndef VCSCTL_CHANGE_H
#define VCSCTL_CHANGE_H

#include "lib/cluster/nodelist.h"
#include "vcsctl/config/conf.h"
#include "vcsctl/model/query.h"

#define CHANGE_TIMEOUT_S	30
#define CHANGE_POLL_MS		100	/* no event says that a member has stored the nodelist */
#define CHANGE_RETRY		(-1)

struct change {
	struct vcsctl *ctl;
	const char *cluster;
	struct conf conf;
	struct nodelist nodelist;	/* as last read from the kernel */
	uint64_t base_version;		/* the config_version before this command */
	uint64_t expected_version;	/* once the submitted change is complete, or 0 */
	bool force;			/* submit the change even without quorum */
	bool was_forced;		/* the kernel has accepted a forced change */
	struct wait wait;
	char wait_reason[512];
};

/* Nodes of the nodelist, each at most once. */
struct node_set {
	size_t nr;
	uint32_t nodeids[VCS_NODELIST_MAX_NODES];
};

/* Edit @nodelist; must be idempotent. May also return CHANGE_RETRY. */
typedef int (*change_edit_fn)(struct change *change, struct nodelist *nodelist, void *arg);

/* Exits unless this node has joined ctl->cluster, or the only one, and can store nodelists. */
void change_begin(struct change *change, struct vcsctl *ctl);
/* Apply @edit until the change is committed and stored by every member. */
[[nodiscard]] int change_apply(struct change *change, change_edit_fn edit, void *arg);
/* Free @change and return @ret. With --json, first print the nodelist if @ret is 0. */
[[nodiscard]] int change_end(struct change *change, int ret);
/* Say what the change is waiting for, and return CHANGE_RETRY. */
[[gnu::format(printf, 2, 3)]]
int change_retry(struct change *change, const char *fmt, ...);
/* A complete change, which does nothing unless the cluster has two_node. */
[[nodiscard]] int change_set_fence_delay(struct vcsctl *ctl, const struct conf *conf, uint32_t ms);

/* Returns the ID of the node with the given name, address or ID. Exits if there is no such node. */
uint32_t change_resolve_node(struct change *change, const char *name);
/* The same for all of the command's arguments. */
struct node_set change_resolve_args(struct change *change);
bool node_set_has(const struct node_set *set, uint32_t nodeid);

static inline const char *change_label(const struct change *change, uint32_t nodeid)
{
	return node_label(change->ctl, change->conf.path, nodeid);
}

static inline bool node_is_in_view(const struct change *change, uint32_t nodeid)
{
	return query_member(change->ctl, change->cluster, nodeid).nodeid;
}

/* True if a change to two_node is unfinished, so that the cluster still needs both nodes. */
bool change_suspends_two_node(const struct change *change);
/* Assign @addr to a link of @node. Fails if another link in @nodelist has it. */
[[nodiscard]] int change_set_address(const struct change *change, struct nodelist *nodelist,
				     struct cluster_node *node, unsigned int link,
				     const struct link_addr *addr);
/* Distribute a node's fence.conf @sections with @nodelist; see conf_fence.h. */
void change_attach_fence_sections(const struct change *change, struct nodelist *nodelist,
				  uint32_t nodeid, json_t *sections);
/* Tell the user which nodes, other than @except, will get the change later. */
void change_report_offline_nodes(const struct change *change, uint32_t except);

#endif
