/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The nodelist of a running cluster, as read from and written to the kernel.
 *
 * Its user data carries the settings that the kernel does not interpret, until every node has
 * stored them:
 *
 * 	{ "4": { "name": "node4", "fence": { "node": "plug = 4\n" }, "at": 1 } }
 *
 * store.h describes "fence". "at" is the config_version that introduced these sections; a node
 * applies them only if its stored version is older.
 *
 * Pruning leaves { "dropped": 6 }, the highest "at" that was removed. A node that joins with an
 * older version was restored from a backup, and cannot catch up.
 */
#ifndef VCSCTL_AGREED_H
#define VCSCTL_AGREED_H

#include "conf.h"

struct nodelist_entry {
	uint32_t nodeid;
	uint32_t votes;
	enum vcs_nodelist_state state;
	int family;
	struct in6_addr addr;
	uint16_t port;
	bool has_stored;
};

struct nodelist {
	uint64_t config_version;	/* odd while a change is in progress */
	int64_t stored_version;		/* on the local disk; -1 if this node does not store it */
	uint32_t self;
	uint32_t nr_keys;
	bool two_node;
	uint32_t fence_delay_ms;	/* only with @two_node; 0 to use the value in NAME.conf */
	size_t nr;
	struct nodelist_entry nodes[VCS_NODELIST_MAX_NODES];
	json_t *user_data;
	bool has_key;
	unsigned char key[VCS_KEY_LEN];
	size_t blob_len;	/* 0 if this version must not be stored */
	unsigned char blob[VCS_NODELIST_BLOB_MAX];
};

#define nodelist_for_each(node, nodelist) \
	for (node = (nodelist)->nodes; node < (nodelist)->nodes + (nodelist)->nr; node++)

/* Both return 0, or a negative errno with the details in ctl->client. */
int nodelist_get(struct vcsctl *ctl, const char *cluster, struct nodelist *nodelist);
int nodelist_set(struct vcsctl *ctl, const char *cluster, const struct nodelist *nodelist,
		 bool force);
/* Also wipes the key. */
void nodelist_free(struct nodelist *nodelist);
/* Returns NULL if @nodeid was never in the nodelist. Tombstones are found too. */
struct nodelist_entry *nodelist_find(struct nodelist *nodelist, uint32_t nodeid);
/* Returns NULL if the node has no user data under @key. */
json_t *nodelist_user_data_get(const struct nodelist *nodelist, uint32_t nodeid, const char *key);
/* Steals the reference to @value. */
void nodelist_user_data_set(struct nodelist *nodelist, uint32_t nodeid, const char *key,
			    json_t *value);
/* Returns the user data that replaces that of @nodelist once every node has stored it. */
json_t *nodelist_user_data_pruned(const struct nodelist *nodelist);
/* Whether a fence.conf update was pruned before this node stored it. */
bool nodelist_missed_update(const struct nodelist *nodelist);

#endif
