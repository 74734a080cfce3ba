/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The nodelist of a running cluster, as read from and written to the kernel.
 *
 * The nodelist's user data distributes the settings that the kernel does not interpret. It is a
 * JSON object keyed by node ID:
 *
 * { "4": { "name": "node4", "fence": { "node": "plug = 4\n" }, "at": 1 } }
 *
 * "fence" holds fence.conf sections; see config/edit.h. "at" is the config_version that introduced
 * the sections. A node applies the sections only if its stored config_version is lower than "at".
 *
 * Once every node has stored the user data, the data is pruned to { "dropped": N }, where N is the
 * highest "at" that was pruned. If a node joins with a stored config_version below N, that node
 * must have been restored from a backup, and has missed fence.conf updates that are no longer
 * available.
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
	/* The node's links. To change the address of link 0, set @addr instead. */
	struct node_links links;
	uint16_t port;
	bool has_stored;
	bool outdated;			/* the node was missing when quorum was forced */
};

struct nodelist {
	uint64_t config_version;	/* odd while a change is in progress */
	/* The config_version that this node has stored on disk, or -1 if it is unknown. */
	int64_t stored_version;
	uint32_t self;
	uint32_t nr_keys;
	bool two_node;
	/* The fence delay of a two-node cluster. If it is 0, the value in NAME.conf applies. */
	uint32_t fence_delay_ms;
	/* The failure timeout. If it is 0, the timing in NAME.conf applies. */
	uint32_t failure_timeout_ms;
	size_t nr;
	struct nodelist_entry nodes[VCS_NODELIST_MAX_NODES];
	json_t *user_data;
	bool has_key;
	unsigned char key[VCS_KEY_LEN];
	/*
	 * The size of @blob, the serialized nodelist. If it is 0, this nodelist must not be stored.
	 */
	size_t blob_len;
	unsigned char blob[VCS_NODELIST_BLOB_MAX];
};

#define nodelist_for_each(node, nodelist) \
	for (node = (nodelist)->nodes; node < (nodelist)->nodes + (nodelist)->nr; node++)

/* A change takes two steps, and the config_version is odd between them. */
static inline bool nodelist_change_in_progress(const struct nodelist *nodelist)
{
	return nodelist->config_version % 2;
}

/* Read the kernel's nodelist. Returns 0, or a negative errno with the details in ctl->client. */
int nodelist_get(struct vcsctl *ctl, const char *cluster, struct nodelist *nodelist);
/* Add the addresses of links 1 to 3 to the nested VCS_A_NODE attribute that is being built. */
void nodelist_put_links(struct vcs_client *client, const struct link_addr *links);
/* Free the user data of @nodelist, and wipe its copy of the cluster key. */
void nodelist_free(struct nodelist *nodelist);
/* Returns the entry for @nodeid, which may be a tombstone, or NULL if there is none. */
struct nodelist_entry *nodelist_find(struct nodelist *nodelist, uint32_t nodeid);
/* Returns the value of @key in the node's user data, or NULL if it is not set. */
json_t *nodelist_user_data_get(const struct nodelist *nodelist, uint32_t nodeid, const char *key);
/* Set a node's user data under @key. Steals the reference to @value. */
void nodelist_user_data_set(struct nodelist *nodelist, uint32_t nodeid, const char *key,
			    json_t *value);
/*
 * Returns a pruned version of @nodelist's user data. The new object holds at most the keys
 * "dropped" (see the top of this file) and "disk_digest" (see disk_record.h).
 */
json_t *nodelist_make_pruned_user_data(const struct nodelist *nodelist);
/* Returns true if this node has missed a fence.conf update that the nodelist no longer carries. */
bool nodelist_missed_fence_conf_update(const struct nodelist *nodelist);

/*
 * Nodelist changes. A command describes the desired nodelist with an edit callback. The callback is
 * applied repeatedly until the kernel's nodelist has the desired contents, because a concurrent
 * change or a coordinator failure can abort an attempt. An interrupted command is therefore safe to
 * repeat.
 */

#define CHANGE_TIMEOUT_S	30
#define CHANGE_RETRY		(-1)	/* internal result: try the change again */

struct change {
	struct vcsctl *ctl;
	struct conf conf;
	struct nodelist nodelist;	/* the nodelist as last read from the kernel */
	uint64_t base_version;		/* config_version before this command */
	/*
	 * The config_version that the nodelist will have once the submitted change is complete, or
	 * 0 if no change is pending.
	 */
	uint64_t expected_version;
	bool force;			/* submit the change even without quorum */
	bool was_forced;		/* the kernel has accepted a forced change */
	uint64_t start_ms;		/* when nodelist_change_apply() was called */
	char wait_reason[512];
};

/* Edit @nodelist; must be idempotent. Returns an exit code or CHANGE_RETRY. */
typedef int (*change_edit_fn)(struct change *change, struct nodelist *nodelist, void *arg);

/*
 * Start a change. If argv[optind] names a cluster, use that cluster and advance optind. Exits
 * unless this node has joined the cluster and can store nodelists.
 */
void nodelist_change_begin(struct change *change, struct vcsctl *ctl, char **argv);
/* Apply @edit until the change is committed and stored by every member. Returns an exit code. */
int nodelist_change_apply(struct change *change, change_edit_fn edit, void *arg);
/* Free @change and return @ret. With --json, first print the nodelist if @ret is 0. */
int nodelist_change_end(struct change *change, int ret);

/* Returns the ID of the node with the given name, address or ID. Exits if there is no such node. */
uint32_t resolve_node_or_exit(struct change *change, const char *name);
/* Returns the node's name for messages; see node_label(). */
const char *get_node_label(const struct change *change, uint32_t nodeid);
/* True if a change to two_node is unfinished, so that the cluster still needs both nodes. */
bool change_suspends_two_node(const struct change *change);
bool node_is_in_view(struct change *change, uint32_t nodeid);
/*
 * Read the fence.conf sections of @nodeid with fence_sections_export(). Fails if the local
 * fence.conf may be outdated. Returns an exit code.
 */
int get_current_fence_sections(const struct change *change, uint32_t nodeid, json_t **sections);
/* Attach a node's fence.conf sections to @nodelist for distribution; see config/edit.h. */
void attach_fence_sections(const struct change *change, struct nodelist *nodelist,
			   uint32_t nodeid, json_t *sections);
/* Validate @address and assign it to @node. Returns an exit code. */
int set_node_address(struct change *change, struct nodelist *nodelist,
		     struct nodelist_entry *node, const char *address);
/* Assign @addr to @link (1 to 3) of @node. Fails if @addr is in use. Returns an exit code. */
int set_link_address(struct change *change, struct nodelist *nodelist, struct nodelist_entry *node,
		     unsigned int link, const struct link_addr *addr);
/* Ask the administrator to confirm that all missing nodes are powered off. Returns an exit code. */
int prompt_to_confirm_nodes_off(void);
/* Like printf(), but silent with --json. */
void change_printf(const struct change *change, const char *fmt, ...)
	__attribute__((format(printf, 2, 3)));
void report_offline_nodes(const struct change *change, uint32_t except);

#endif
