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

struct agreed_node {
	uint32_t nodeid;
	uint32_t votes;
	enum vcs_nodelist_state standing;
	int family;
	struct in6_addr addr;
	uint16_t port;
	bool has_stored;
};

struct agreed {
	uint64_t number;	/* odd while a change is in progress */
	int64_t stored;		/* on the local disk; -1 if this node does not store it */
	uint32_t self;
	uint32_t nr_keys;
	bool two_node;
	uint32_t fence_delay_ms;	/* only with @two_node; 0 to use the value in NAME.conf */
	size_t nr;
	struct agreed_node nodes[VCS_NODELIST_MAX_NODES];
	json_t *notes;
	bool has_key;
	unsigned char key[VCS_KEY_LEN];
	size_t image_len;	/* 0 if this version must not be stored */
	unsigned char image[VCS_NODELIST_BLOB_MAX];
};

#define agreed_for_each(node, table) \
	for (node = (table)->nodes; node < (table)->nodes + (table)->nr; node++)

/* Both return 0, or a negative errno with the details in ctl->client. */
int agreed_get(struct vcsctl *ctl, const char *cluster, struct agreed *table);
int agreed_set(struct vcsctl *ctl, const char *cluster, const struct agreed *table, bool force);
/* Also wipes the key. */
void agreed_free(struct agreed *table);
/* Returns NULL if @nodeid was never in the nodelist. Tombstones are found too. */
struct agreed_node *agreed_node(struct agreed *table, uint32_t nodeid);
/* Returns NULL if the node has no user data under @key. */
json_t *agreed_note(const struct agreed *table, uint32_t nodeid, const char *key);
/* Steals the reference to @value. */
void agreed_note_set(struct agreed *table, uint32_t nodeid, const char *key, json_t *value);
/* Returns the user data that replaces that of @nodelist once every node has stored it. */
json_t *agreed_drop_notes(const struct agreed *table);
/* Whether a fence.conf update was pruned before this node stored it. */
bool agreed_has_missed(const struct agreed *table);

#endif
