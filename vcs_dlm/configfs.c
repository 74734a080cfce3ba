// SPDX-License-Identifier: GPL-2.0-only
/*
 * What lvmlockd reads below /sys/kernel/config/dlm/cluster:
 *
 *	cluster_name			whether a DLM runs, and for which cluster
 *	comms/N/{nodeid,local}		the local node, to purge its orphaned locks
 *	spaces/NAME			the lockspaces to adopt after a restart
 *	spaces/NAME/nodes/N		whether other nodes use a volume group that is to be removed
 *
 * A change of a directory waits for its readers, which can stall in readdir(). So only root may
 * read, and each lockspace has a worker for the changes in a recovery. While the worker waits for a
 * reader, opendir() waits for the worker. The worker adds members before it removes any.
 */
#include <linux/configfs.h>
#include <linux/fs.h>
#include <linux/module.h>
#include <linux/sched/mm.h>
#include <linux/slab.h>

#include "configfs.h"

/* How long a recovery with a new member gives the worker to reach the directory. */
#define UPDATE_MS	100

struct configfs_dir {
	struct config_group group;
	u32 nodeid;
	struct list_head sibling;	/* in configfs_space.shown_members */
};

static DEFINE_SPINLOCK(cluster_name_lock);
static char cluster_name[VCS_NAME_MAX + 1];
static struct configfs_subsystem root;
static struct configfs_dir *cluster, *comms, *local_comm, *spaces;

static struct configfs_dir *to_dir(struct config_item *item)
{
	return container_of(item, struct configfs_dir, group.cg_item);
}

/* With an empty name, vgcreate would make a volume group that belongs to no cluster. */
static ssize_t cluster_cluster_name_show(struct config_item *item, char *page)
{
	ssize_t ret;

	spin_lock(&cluster_name_lock);
	ret = *cluster_name ? sprintf(page, "%s\n", cluster_name) : -ENOTCONN;
	spin_unlock(&cluster_name_lock);
	return ret;
}

static ssize_t comm_nodeid_show(struct config_item *item, char *page)
{
	return sprintf(page, "%u\n", to_dir(item)->nodeid);
}

static ssize_t comm_local_show(struct config_item *item, char *page)
{
	return sprintf(page, "1\n");
}

CONFIGFS_ATTR_RO(cluster_, cluster_name);
CONFIGFS_ATTR_RO(comm_, nodeid);
CONFIGFS_ATTR_RO(comm_, local);

static void dir_release(struct config_item *item)
{
	kfree(to_dir(item));
}

static struct configfs_item_operations dir_ops = { .release = dir_release };
static struct configfs_attribute *cluster_attrs[] = { &cluster_attr_cluster_name, NULL };
static struct configfs_attribute *comm_attrs[] = { &comm_attr_nodeid, &comm_attr_local, NULL };

static const struct config_item_type root_type = { .ct_owner = THIS_MODULE };
static const struct config_item_type plain_type = {
	.ct_owner = THIS_MODULE, .ct_item_ops = &dir_ops,
};

static const struct config_item_type cluster_type = {
	.ct_owner = THIS_MODULE, .ct_item_ops = &dir_ops, .ct_attrs = cluster_attrs,
};

static const struct config_item_type comm_type = {
	.ct_owner = THIS_MODULE, .ct_item_ops = &dir_ops, .ct_attrs = comm_attrs,
};

/* Without @name, the directory is named after @nodeid. Only a lack of memory can delay this. */
static struct configfs_dir *dir_create(struct configfs_dir *parent, const char *name, u32 nodeid,
				       const struct config_item_type *type)
{
	struct configfs_dir *dir = kzalloc(sizeof(*dir), GFP_KERNEL | __GFP_NOFAIL);
	struct config_item *item = &dir->group.cg_item;

	config_group_init(&dir->group);
	item->ci_type = type;
	dir->nodeid = nodeid;
	while ((name ? config_item_set_name(item, "%s", name) :
		       config_item_set_name(item, "%u", nodeid)) ||
	       configfs_register_group(parent ? &parent->group : &root.su_group, &dir->group))
		memalloc_retry_wait(GFP_NOIO);
	return dir;
}

static void dir_remove(struct configfs_dir *dir)
{
	configfs_unregister_group(&dir->group);
	config_group_put(&dir->group);
}

static bool space_shows(struct configfs_space *space, u32 nodeid)
{
	struct configfs_dir *node;

	list_for_each_entry(node, &space->shown_members, sibling)
		if (node->nodeid == nodeid)
			return true;
	return false;
}

/* Return a member without a directory. If there is none, return 0 and set @is_shown. */
static u32 space_next_new_member(struct configfs_space *space)
{
	u32 nodeid = 0, i;

	spin_lock(&space->lock);
	for (i = 0; i < space->nr_members && !nodeid; i++)
		if (!space_shows(space, space->members[i]))
			nodeid = space->members[i];
	WRITE_ONCE(space->is_shown, !nodeid);
	spin_unlock(&space->lock);
	return nodeid;
}

/* A departed member stays while a new one lacks its directory. */
static bool space_must_show(struct configfs_space *space, u32 nodeid)
{
	bool found;
	u32 i;

	spin_lock(&space->lock);
	found = !space->is_shown;
	for (i = 0; i < space->nr_members; i++)
		found |= space->members[i] == nodeid;
	spin_unlock(&space->lock);
	return found;
}

static void space_show_members(struct work_struct *work)
{
	struct configfs_space *space = container_of(work, struct configfs_space, work);
	unsigned int noio = memalloc_noio_save();
	struct configfs_dir *node, *next;
	u32 nodeid;

	if (!space->dir) {
		space->dir = dir_create(spaces, space->name, 0, &plain_type);
		space->nodes = dir_create(space->dir, "nodes", 0, &plain_type);
	}
	while ((nodeid = space_next_new_member(space))) {
		node = dir_create(space->nodes, NULL, nodeid, &plain_type);
		list_add(&node->sibling, &space->shown_members);
	}
	wake_up_all(&space->shown);
	list_for_each_entry_safe(node, next, &space->shown_members, sibling) {
		if (space_must_show(space, node->nodeid))
			continue;
		list_del(&node->sibling);
		dir_remove(node);
	}
	memalloc_noio_restore(noio);
}

void configfs_space_update(struct configfs_space *space, const struct vcs_change *change)
{
	bool has_new_member = false;
	u32 i;

	spin_lock(&space->lock);
	for (i = 0; i < change->nr_members; i++) {
		space->members[i] = change->members[i].nodeid;
		has_new_member |= change->members[i].joined;
	}
	space->nr_members = change->nr_members;
	WRITE_ONCE(space->is_shown, false);
	spin_unlock(&space->lock);

	queue_work(system_highpri_wq, &space->work);
	if (has_new_member)
		wait_event_timeout(space->shown, READ_ONCE(space->is_shown),
				   msecs_to_jiffies(UPDATE_MS));
}

int configfs_space_wait(struct configfs_space *space)
{
	return wait_event_killable(space->shown, READ_ONCE(space->is_shown)) ? -EINTR : 0;
}

void configfs_space_init(struct configfs_space *space, const char *name)
{
	*space = (struct configfs_space){ .name = name };
	INIT_WORK(&space->work, space_show_members);
	INIT_LIST_HEAD(&space->shown_members);
	init_waitqueue_head(&space->shown);
	spin_lock_init(&space->lock);
}

void configfs_space_destroy(struct configfs_space *space)
{
	struct configfs_dir *node, *next;

	cancel_work_sync(&space->work);
	if (!space->dir)
		return;
	list_for_each_entry_safe(node, next, &space->shown_members, sibling)
		dir_remove(node);
	dir_remove(space->nodes);
	dir_remove(space->dir);
}

void configfs_tree_add_local_node(u32 nodeid)
{
	local_comm = dir_create(comms, NULL, nodeid, &comm_type);
}

void configfs_tree_remove_local_node(void)
{
	dir_remove(local_comm);
}

void configfs_tree_set_cluster(const char *name)
{
	spin_lock(&cluster_name_lock);
	strscpy(cluster_name, name, sizeof(cluster_name));
	spin_unlock(&cluster_name_lock);
}

int configfs_tree_create(void)
{
	int err;

	config_group_init_type_name(&root.su_group, "dlm", &root_type);
	mutex_init(&root.su_mutex);
	err = configfs_register_subsystem(&root);
	if (err)
		return err;
	cluster = dir_create(NULL, "cluster", 0, &cluster_type);
	/* configfs has no way to choose a directory's mode, but keeps its inode. */
	d_inode(cluster->group.cg_item.ci_dentry)->i_mode &= ~0077;
	comms = dir_create(cluster, "comms", 0, &plain_type);
	spaces = dir_create(cluster, "spaces", 0, &plain_type);
	return 0;
}

void configfs_tree_remove(void)
{
	dir_remove(spaces);
	dir_remove(comms);
	dir_remove(cluster);
	configfs_unregister_subsystem(&root);
}
