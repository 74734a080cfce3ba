/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The table of nodes on which a running cluster has agreed, as the kernel has it.
 *
 * Its notes carry what the kernel has no use for, until every node has stored them:
 *
 *	{ "4": { "name": "node4", "fence": { "node": "plug = 4\n" }, "at": 1 } }
 *
 * fence_file.h explains "fence". A node applies that only if its stored table is older than "at".
 *
 * Notes that are dropped leave { "dropped": 6 }, the "at" of the last section. A node that comes
 * with an older table has files from a backup, and cannot catch up.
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
	uint64_t number;	/* odd: a change is under way */
	int64_t stored;		/* on this node's disk; -1: it stores none */
	uint32_t self;
	uint32_t nr_keys;
	bool two_node;
	uint32_t fence_delay_ms;	/* with @two_node; 0: as NAME.conf says */
	size_t nr;
	struct agreed_node nodes[VCS_NODELIST_MAX_NODES];
	json_t *notes;
	bool has_key;
	unsigned char key[VCS_KEY_LEN];
	size_t image_len;	/* 0: it is not to be stored */
	unsigned char image[VCS_NODELIST_BLOB_MAX];
};

#define agreed_for_each(node, table) \
	for (node = (table)->nodes; node < (table)->nodes + (table)->nr; node++)

/* 0, or a negative errno and the error of ctl->client. */
int agreed_get(struct vcsctl *ctl, const char *cluster, struct agreed *table);
int agreed_set(struct vcsctl *ctl, const char *cluster, const struct agreed *table, bool force);
/* Wipes it, too. */
void agreed_free(struct agreed *table);
/* NULL: there is none, and never was. */
struct agreed_node *agreed_node(struct agreed *table, uint32_t nodeid);
/* NULL: there is no such note. */
json_t *agreed_note(const struct agreed *table, uint32_t nodeid, const char *key);
/* Takes @value. */
void agreed_note_set(struct agreed *table, uint32_t nodeid, const char *key, json_t *value);
/* The notes that take the place of those of @table, when each node has stored them. */
json_t *agreed_drop_notes(const struct agreed *table);
/* Has this node missed a section of fence.conf that no longer travels? */
bool agreed_has_missed(const struct agreed *table);

#endif
