/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The nodelist of a running cluster, as read from and written to the kernel. Requires root.
 *
 * The nodelist's user data distributes the settings that the kernel does not interpret. It is a
 * JSON object keyed by node ID, with further keys for the disks (disk_list.h):
 *
 * { "4": { "name": "node4", "fence": { "node": "plug = 4\n" }, "at": 1 } }
 *
 * "fence" holds fence.conf sections; see conf_fence.h. "at" is the config_version that introduced
 * the sections. A node applies the sections only if its stored config_version is lower than "at".
 *
 * Once every node has stored the user data, the data is pruned to { "dropped": N }, where N is the
 * highest "at" that was pruned. If a node joins with a stored config_version below N, that node
 * must have been restored from a backup, and has missed fence.conf updates that are no longer
 * available.
 */
#ifndef LIB_NODELIST_H
#define LIB_NODELIST_H

#include <jansson.h>
#include "lib/net/node.h"
#include "lib/sys/array.h"

#define USER_DATA_DISK_DIGEST	"disk_digest"

struct nodelist {
	uint64_t config_version;	/* odd while a change is in progress */
	int64_t stored_version;		/* what this node has on disk, or -1 if that is unknown */
	uint32_t self;
	uint32_t nr_keys;
	bool two_node;
	uint32_t fence_delay_ms, failure_timeout_ms;	/* if 0, NAME.conf applies */
	size_t nr;
	/* A node has a name only while the user data carries it. */
	struct cluster_node nodes[VCS_NODELIST_MAX_NODES];
	json_t *user_data;
	bool has_key;
	unsigned char key[VCS_KEY_LEN];
	size_t blob_len;		/* 0 if this nodelist must not be stored */
	unsigned char blob[VCS_NODELIST_BLOB_MAX];
};

/* Define an empty nodelist that is released at the end of its scope. */
#define DEFINE_NODELIST(name)	struct nodelist name __attribute__((cleanup(nodelist_free))) = {}
/* Define the pointer @node, and loop over all entries, including tombstones. */
#define nodelist_for_each(node, nodelist)	for_each_in(node, (nodelist)->nodes, (nodelist)->nr)

/* These return 0, or a negative errno with the details in @client. */
/* Replace @nodelist, which is empty after a failure. -EOPNOTSUPP: the provider has none. */
int nodelist_read(struct nodelist *nodelist, struct vcs_client *client, const char *cluster);
/* Propose @nodelist as the successor of its config_version. With @force, even without quorum. */
[[nodiscard]] int nodelist_propose(const struct nodelist *nodelist, struct vcs_client *client,
				   const char *cluster, bool force);
/* Free the user data, and wipe the cluster key. */
void nodelist_free(struct nodelist *nodelist);

/* Returns the entry for @nodeid, which may be a tombstone, or NULL. */
static inline struct cluster_node *nodelist_find(const struct nodelist *nodelist, uint32_t nodeid)
{
	return node_find(nodelist->nodes, nodelist->nr, nodeid);
}

static inline bool nodelist_change_in_progress(const struct nodelist *nodelist)
{
	return nodelist->config_version % 2;
}

static inline bool nodelist_is_stored(const struct nodelist *nodelist)
{
	return nodelist->stored_version >= (int64_t)nodelist->config_version;
}

uint32_t nodelist_votes(const struct nodelist *nodelist);
bool nodelist_uses_link(const struct nodelist *nodelist, unsigned int link);
void nodelist_drop_tombstones(struct nodelist *nodelist);

/* The user data */

/* The size in the request, which must not exceed VCS_USER_DATA_MAX. */
size_t nodelist_user_data_size(const struct nodelist *nodelist);
void nodelist_set_name(struct nodelist *nodelist, struct cluster_node *node, const char *name);
/* Returns the node's "fence", or NULL, and stores its "at", or 0, in *@version. */
json_t *nodelist_fence_sections(const struct nodelist *nodelist, uint32_t nodeid, int64_t *version);
void nodelist_set_fence_sections(struct nodelist *nodelist, uint32_t nodeid, json_t *sections,
				 int64_t version);
/* Drop everything except "dropped" and the digest of the disk list. */
void nodelist_prune_user_data(struct nodelist *nodelist);
/* Whether this node has missed a fence.conf update that the nodelist no longer carries. */
bool nodelist_missed_fence_conf_update(const struct nodelist *nodelist);

#endif
