/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Nodelist changes. A command describes the desired nodelist with an edit callback, which is
 * reapplied until the kernel's nodelist matches: another change may intervene, or the coordinator
 * may fail. This also makes it safe to repeat an interrupted command.
 */
#ifndef VCSCTL_CHANGE_H
#define VCSCTL_CHANGE_H

#include "agreed.h"

#define CHANGE_TIMEOUT_S	30
#define CHANGE_RETRY		(-1)	/* not an exit code: retry later; see @wait_reason */

struct change {
	struct vcsctl *ctl;
	struct conf conf;
	struct nodelist nodelist;	/* as last read from the kernel */
	uint64_t base_version;		/* config_version before this command */
	bool force;			/* set VCS_A_FORCE in the request */
	bool was_forced;		/* the kernel has accepted a forced change */
	uint64_t start_ms;		/* when change_apply() was called */
	char wait_reason[512];
};

/* Edit @nodelist; must be idempotent. Returns an exit code or CHANGE_RETRY. */
typedef int (*change_edit_fn)(struct change *change, struct nodelist *nodelist, void *arg);

/* Consume argv[optind] if it names a cluster. Exits unless the cluster is running here. */
void change_open(struct change *change, struct vcsctl *ctl, char **argv);
/* Retry until the change is committed and stored by every member. Returns an exit code. */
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
/* Attach a node's fence.conf sections to @nodelist for distribution; see store.h. */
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
