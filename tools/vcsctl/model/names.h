/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Node names in the arguments and the output of commands.
 *
 * @cluster is a cluster name or the path of its configuration file. The first call for a cluster
 * reads that file and the kernel's nodelist, either of which may be missing, and caches the result
 * in @ctl. The first call also sends a netlink request and overwrites vcs_client_error(), so do not
 * make it while building another request. The returned strings are printable, and owned by @ctl.
 */
#ifndef VCSCTL_NAMES_H
#define VCSCTL_NAMES_H

#include <jansson.h>
#include <stdint.h>

struct vcsctl;

/* Returns the node's name, or NULL if it has none. For output that also shows the node ID. */
const char *node_name(struct vcsctl *ctl, const char *cluster, uint32_t nodeid);
/* Returns the node's name, or a string such as "node 3" if it has none. Use in messages. */
const char *node_label(struct vcsctl *ctl, const char *cluster, uint32_t nodeid);
/* Returns a string such as "alpha (ID 3)", or "node 3" if the node has no name. */
const char *node_label_with_id(struct vcsctl *ctl, const char *cluster, uint32_t nodeid);
/* Returns the node's name if it is safe in a shell command, and otherwise its ID. */
const char *node_argument(struct vcsctl *ctl, const char *cluster, uint32_t nodeid);
/*
 * The kernel and the daemons know only node IDs, so their texts refer to nodes as "{node 2}" or
 * "{node 2,3}". Returns @text with labels in their place, for the caller to free.
 */
[[nodiscard]] char *node_expand_names(struct vcsctl *ctl, const char *cluster, const char *text);
/* Set @object[@key] to the node's name, if it has one. @nodeid may be 0. */
void node_name_to_json(struct vcsctl *ctl, const char *cluster, json_t *object, const char *key,
		       uint32_t nodeid);
/* Clear the name cache, so that new nodes are found. This frees all strings returned so far. */
void node_name_cache_clear(struct vcsctl *ctl);

/*
 * Look up a NODE argument, which is a name, a name without its domain, an address or a node ID.
 * Fails if @text matches no node or several nodes. A node ID need not be configured, because some
 * providers have no nodelist. Returns an exit code.
 */
int node_resolve(struct vcsctl *ctl, const char *cluster, const char *text, uint32_t *nodeid);

#endif
