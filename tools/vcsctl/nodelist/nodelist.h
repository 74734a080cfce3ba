/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The nodelist of a running cluster, as read from and written to the kernel.
 *
 * Its user data carries the settings that the kernel does not interpret, until every node has
 * stored them:
 *
 *	{ "4": { "name": "node4", "fence": { "node": "plug = 4\n" }, "at": 1 } }
 *
 * config/edit.h describes "fence". "at" is the config_version that introduced these sections; a
 * node applies them only if its stored version is older.
 *
 * Pruning leaves { "dropped": 6 }, the highest "at" that was removed. A node that joins with an
 * older version was restored from a backup, and cannot catch up.
 */
#ifndef VCSCTL_NODELIST_H
#define VCSCTL_NODELIST_H

#include "vcsctl/config/conf.h"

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
	int64_t stored_version;		/* version on the local disk; -1 if not stored here */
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

/* Read the kernel's nodelist. Returns 0, or a negative errno with the details in ctl->client. */
int nodelist_get(struct vcsctl *ctl, const char *cluster, struct nodelist *nodelist);
/* Free the user data and wipe the key. */
void nodelist_free(struct nodelist *nodelist);
/* Returns NULL if @nodeid was never in the nodelist. Tombstones are found too. */
struct nodelist_entry *nodelist_find(struct nodelist *nodelist, uint32_t nodeid);
/* Returns NULL if the node has no user data under @key. */
json_t *nodelist_user_data_get(const struct nodelist *nodelist, uint32_t nodeid, const char *key);
/* Set a node's user data under @key. Steals the reference to @value. */
void nodelist_user_data_set(struct nodelist *nodelist, uint32_t nodeid, const char *key,
			    json_t *value);
/* Returns the user data that replaces that of @nodelist once every node has stored it. */
json_t *nodelist_user_data_pruned(const struct nodelist *nodelist);
/* Whether a fence.conf update was pruned before this node stored it. */
bool nodelist_missed_update(const struct nodelist *nodelist);

/*
 * Nodelist changes. A command describes the desired nodelist with an edit callback, which is
 * reapplied until the kernel's nodelist matches: another change may intervene, or the coordinator
 * may fail. This also makes it safe to repeat an interrupted command.
 */

#define CHANGE_TIMEOUT_S	30
#define CHANGE_RETRY		(-1)	/* not an exit code: retry later; see @wait_reason */

struct change {
	struct vcsctl *ctl;
	struct conf conf;
	struct nodelist nodelist;	/* the nodelist as last read from the kernel */
	uint64_t base_version;		/* config_version before this command */
	bool force;			/* set VCS_A_OVERRIDE_QUORUM in the request */
	bool was_forced;		/* the kernel has accepted a forced change */
	uint64_t start_ms;		/* when change_apply() was called */
	char wait_reason[512];
};

/* Edit @nodelist; must be idempotent. Returns an exit code or CHANGE_RETRY. */
typedef int (*change_edit_fn)(struct change *change, struct nodelist *nodelist, void *arg);

/* Start a change. Consumes argv[optind] if it is a cluster. Exits unless the cluster runs here. */
void change_open(struct change *change, struct vcsctl *ctl, char **argv);
/* Apply @edit until the change is committed and stored by every member. Returns an exit code. */
int change_apply(struct change *change, change_edit_fn edit, void *arg);
/* Release @change, after printing the nodelist if @ret is 0 and --json is set. Returns @ret. */
int change_close(struct change *change, int ret);

/* Look up a node by name, address or ID. Exits if there is none. */
uint32_t change_find_node(struct change *change, const char *name);
/* Returns a display name in one of four static buffers, which are reused in turn. */
const char *change_node_name(const struct change *change, uint32_t nodeid);
bool change_is_member(struct change *change, uint32_t nodeid);
/* Like fence_sections_export(), but fails if the local fence.conf may be outdated. */
int change_get_fence_sections(const struct change *change, uint32_t nodeid, json_t **sections);
/* Attach a node's fence.conf sections to @nodelist for distribution; see config/edit.h. */
void change_attach_fence_sections(const struct change *change, struct nodelist *nodelist,
				  uint32_t nodeid, json_t *sections);
/* Validate @address and assign it to @node. Returns an exit code. */
int change_set_address(struct change *change, struct nodelist *nodelist,
		       struct nodelist_entry *node, const char *address);
/* Like printf(), but silent with --json. */
void change_printf(const struct change *change, const char *fmt, ...)
	__attribute__((format(printf, 2, 3)));
void change_print_offline(const struct change *change, uint32_t except);

#endif
