/* SPDX-License-Identifier: GPL-2.0-only */
/* The read-only directory /sys/kernel/config/dlm/cluster. */
#ifndef VCS_DLM_CONFIGFS_H
#define VCS_DLM_CONFIGFS_H

#include <linux/vcs.h>
#include <linux/wait.h>
#include <linux/workqueue.h>

struct configfs_dir;

/* The directory of one lockspace. */
struct configfs_space {
	const char *name;
	struct work_struct work;
	wait_queue_head_t shown;
	/* Used only by @work: */
	struct configfs_dir *dir, *nodes;
	struct list_head shown_members;

	spinlock_t lock;			/* protects all fields below */
	u32 members[VCS_GROUP_MEMBERS_MAX];
	u32 nr_members;
	bool is_shown;				/* each of @members has a directory */
};

/* The DLM must have given up its own directory. */
int configfs_tree_create(void);
void configfs_tree_remove(void);
/* May be called before configfs_tree_create(). */
void configfs_tree_set_cluster(const char *name);
void configfs_tree_add_local_node(u32 nodeid);
void configfs_tree_remove_local_node(void);

/* @name must stay valid. The directory appears with the first update. */
void configfs_space_init(struct configfs_space *space, const char *name);
void configfs_space_update(struct configfs_space *space, const struct vcs_change *change);
/* Wait for the updates so far. Returns -EINTR after a fatal signal. */
int configfs_space_wait(struct configfs_space *space);
void configfs_space_destroy(struct configfs_space *space);

#endif
