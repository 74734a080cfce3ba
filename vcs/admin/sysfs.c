// SPDX-License-Identifier: GPL-2.0-only
/*
 * /sys/cluster: one directory per cluster, plus providers/. All files are read-only and hold one
 * value. /sys/cluster is a kset, because clusters send uevents. The kset has its own kobj_type so
 * that its child directories are tagged by network namespace.
 *
 * Directories such as nodes/ and providers/ mirror a listing, with one subdirectory per row. A
 * subdirectory caches no values. Each file in the subdirectory looks up the row when the file is
 * read, and fails with -ENODEV if the row no longer exists.
 *
 * Locking: each mirrored directory is modified by a single work item, the cluster's notify work or
 * providers_work. show() takes cluster.lock or the registry lock, so neither may be held across
 * kobject_del(). nets_lock protects the list of namespaces and their providers/ directories. A
 * cluster's kobject holds a reference to the cluster until the kobject is released.
 */
#include <linux/mm.h>
#include <linux/netdevice.h>
#include <linux/sched/mm.h>
#include <linux/slab.h>
#include <linux/sysfs.h>
#include <vcs_disk_list.h>

#include "core/compat.h"
#include "core/strings.h"
#include "core/view.h"
#include "fence/unfence.h"
#include "listing.h"
#include "membership/state.h"
#include "sysfs.h"

struct listing_dir {
	/* The directory, with a reference held, or NULL if it could not be created. */
	struct kobject *kobj;
	struct list_head items;
	const struct vcs_listing *listing;
	struct vcs_cluster *cluster;	/* argument for listing->copy() */
};

struct row_dir {
	struct kobject kobj;		/* directory for one row, named by listing->name() */
	struct list_head node;
	const struct vcs_listing *listing;
	struct vcs_cluster *cluster;	/* no reference held; the cluster outlives @kobj */
	bool present;
};

static ssize_t column_sysfs_emit(const struct vcs_column *column, const void *row, char *buf)
{
	const void *value = row + column->offset;

	switch (column->format) {
	case VCS_FORMAT_BOOL:
		return sysfs_emit(buf, "%d\n", *(const bool *)value);
	case VCS_FORMAT_U32:
		return sysfs_emit(buf, "%u\n", *(const u32 *)value);
	case VCS_FORMAT_FLAGS:
		return sysfs_emit(buf, "0x%x\n", *(const u32 *)value);
	case VCS_FORMAT_NODE_STATE:
		return sysfs_emit(buf, "%s\n", vcs_node_state_str(*(const u32 *)value));
	case VCS_FORMAT_LEVEL:
		return sysfs_emit(buf, "%s\n", vcs_listener_level_str(*(const u32 *)value));
	case VCS_FORMAT_PHASE:
		return sysfs_emit(buf, "%s\n", vcs_listener_phase_str(*(const u32 *)value));
	case VCS_FORMAT_FENCE_STATE:
		return sysfs_emit(buf, "%s\n", vcs_fence_state_str(*(const u32 *)value));
	case VCS_FORMAT_UNFENCE_STATE:
		return sysfs_emit(buf, "%s\n", vcs_unfence_state_str(*(const u32 *)value));
	case VCS_FORMAT_U64:
		return sysfs_emit(buf, "%llu\n", *(const u64 *)value);
	case VCS_FORMAT_HEX64:
		return sysfs_emit(buf, "%016llx\n", *(const u64 *)value);
	case VCS_FORMAT_TEXT:
		sysfs_emit(buf, "%s\n", (const char *)value);
		return vcs_strip_node_ref_braces(buf);
	case VCS_FORMAT_ADDRESS:
		if (((const struct sockaddr_storage *)value)->ss_family)
			return sysfs_emit(buf, "%pISc\n", value);
	}
	return sysfs_emit(buf, "\n");
}

static ssize_t row_dir_show(struct kobject *kobj, struct attribute *attr, char *buf)
{
	const struct vcs_column *column = container_of(attr, struct vcs_column, file);
	const struct row_dir *item = container_of(kobj, struct row_dir, kobj);
	char name[VCS_ROW_NAME_SIZE];
	ssize_t len = -ENODEV;
	unsigned int noio;
	void *rows, *row;
	u32 nr;

	/*
	 * Forbid I/O during memory reclaim. Reclaim could otherwise wait for a filesystem that is
	 * waiting for the cluster. That would also block kobject_del(), which waits for this
	 * function.
	 */
	noio = memalloc_noio_save();
	rows = vcs_listing_snapshot(item->listing, item->cluster, &nr);
	memalloc_noio_restore(noio);
	if (!rows)
		return -ENOMEM;
	for (row = rows; len < 0 && nr--; row += item->listing->row_size) {
		item->listing->name(row, name);
		if (!strcmp(name, kobject_name(kobj)))
			len = column_sysfs_emit(column, row, buf);
	}
	kvfree(rows);
	return len;
}

static void row_dir_release(struct kobject *kobj)
{
	kfree(container_of(kobj, struct row_dir, kobj));
}

static const struct sysfs_ops row_dir_ops = {
	.show = row_dir_show,
};

static const struct kobj_type row_dir_type = {
	.sysfs_ops = &row_dir_ops,
	.release = row_dir_release,
};

static void row_dir_add(struct listing_dir *dir, const char *name)
{
	struct row_dir *item = kzalloc(sizeof(*item), GFP_KERNEL);
	const struct vcs_column *column;
	int err;

	if (!item)
		return;
	item->listing = dir->listing;
	item->cluster = dir->cluster;
	item->present = true;
	err = kobject_init_and_add(&item->kobj, &row_dir_type, dir->kobj, "%s", name);
	for (column = item->listing->columns; !err && column->attr; column++)
		if (column->file.name)
			err = sysfs_create_file(&item->kobj, &column->file);
	if (err)
		kobject_put(&item->kobj);
	else
		list_add_tail(&item->node, &dir->items);
}

static void row_dir_ensure_present(struct listing_dir *dir, const void *row)
{
	char name[VCS_ROW_NAME_SIZE];
	struct row_dir *item;

	dir->listing->name(row, name);
	list_for_each_entry(item, &dir->items, node) {
		if (!strcmp(kobject_name(&item->kobj), name)) {
			item->present = true;
			return;
		}
	}
	row_dir_add(dir, name);
}

static void listing_dir_sync_subdirs(struct listing_dir *dir, const void *row, u32 nr)
{
	struct row_dir *item, *next;

	list_for_each_entry(item, &dir->items, node)
		item->present = false;
	for (; nr--; row += dir->listing->row_size)
		row_dir_ensure_present(dir, row);
	list_for_each_entry_safe(item, next, &dir->items, node) {
		if (item->present)
			continue;
		list_del(&item->node);
		kobject_del(&item->kobj);
		kobject_put(&item->kobj);
	}
}

static void listing_dir_sync(struct listing_dir *dir)
{
	void *rows;
	u32 nr;

	if (!dir->kobj)
		return;
	rows = vcs_listing_snapshot(dir->listing, dir->cluster, &nr);
	if (rows)
		listing_dir_sync_subdirs(dir, rows, nr);
	kvfree(rows);
}

static void listing_dir_del(struct listing_dir *dir)
{
	listing_dir_sync_subdirs(dir, NULL, 0);
	kobject_del(dir->kobj);
	kobject_put(dir->kobj);
}

struct vcs_sysfs_net {
	struct kobject kobj;		/* the providers/ directory */
	struct list_head node;		/* entry in the list "nets"; protected by nets_lock */
	struct net *net;		/* no reference held; valid until vcs_sysfs_net_del() */
	struct listing_dir dir;
};

static DEFINE_MUTEX(nets_lock);
static LIST_HEAD(nets);
static struct kset *root;		/* /sys/cluster; created before any namespace is added */

static void providers_dir_release(struct kobject *kobj)
{
	kfree(container_of(kobj, struct vcs_sysfs_net, kobj));
}

static vcs_kobj_ns_ptr providers_dir_namespace(vcs_kobj_const struct kobject *kobj)
{
	return vcs_net_to_kobj_ns(container_of(kobj, struct vcs_sysfs_net, kobj)->net);
}

static const struct kobj_type net_type = {
	.sysfs_ops = &kobj_sysfs_ops,
	.release = providers_dir_release,
	.namespace = providers_dir_namespace,
};

static void providers_dirs_sync(struct work_struct *work)
{
	unsigned int noio = memalloc_noio_save();
	struct vcs_sysfs_net *sn;

	mutex_lock(&nets_lock);
	list_for_each_entry(sn, &nets, node)
		listing_dir_sync(&sn->dir);
	mutex_unlock(&nets_lock);
	memalloc_noio_restore(noio);
}

static DECLARE_WORK(providers_work, providers_dirs_sync);

void vcs_sysfs_schedule_providers_sync(void)
{
	schedule_work(&providers_work);
}

int vcs_sysfs_net_add(struct net *net)
{
	struct vcs_net *vn = vcs_net(net);
	struct vcs_sysfs_net *sn = kzalloc(sizeof(*sn), GFP_KERNEL);
	int err;

	if (!sn)
		return -ENOMEM;
	sn->net = net;
	sn->dir.listing = &vcs_provider_listing;
	INIT_LIST_HEAD(&sn->dir.items);
	err = kobject_init_and_add(&sn->kobj, &net_type, &root->kobj, VCS_PROVIDERS_DIR);
	if (err) {
		kobject_put(&sn->kobj);
		return err;
	}
	sn->dir.kobj = &sn->kobj;
	vn->sysfs = sn;
	mutex_lock(&nets_lock);
	list_add_tail(&sn->node, &nets);
	mutex_unlock(&nets_lock);
	vcs_sysfs_schedule_providers_sync();
	return 0;
}

void vcs_sysfs_net_del(struct net *net)
{
	struct vcs_net *vn = vcs_net(net);
	struct vcs_sysfs_net *sn = vn->sysfs;

	if (!sn)
		return;
	vn->sysfs = NULL;
	mutex_lock(&nets_lock);
	list_del(&sn->node);
	mutex_unlock(&nets_lock);
	listing_dir_del(&sn->dir);
}

static const struct {
	const char *name;
	const struct vcs_listing *listing;
} cluster_dirs[] = {
	{ "nodes", &vcs_node_listing },
	{ "listeners", &vcs_listener_listing },
	{ "fence", &vcs_fence_listing },
	{ "fence_methods", &vcs_fence_method_listing },
};

/* A file in disks/, which shows the name of one active disk. */
struct disk_attr {
	struct kobj_attribute attr;
	u32 index;
	char number[12];		/* file name: @index in decimal */
	struct vcs_cluster *cluster;
};

struct vcs_sysfs {
	struct listing_dir dirs[ARRAY_SIZE(cluster_dirs)];
	struct kobject *disks_dir;
	u32 nr_disks;			/* number of @disks that exist as files */
	/* Has VCS_DISKS_MAX entries if the cluster has a disk list, and none otherwise. */
	struct disk_attr disks[];
};

struct cluster_attr {
	struct attribute attr;
	/* Called with cluster.lock held. */
	ssize_t (*show)(struct vcs_cluster *cluster, char *buf);
};

#define CLUSTER_ATTR(_name)						\
static struct cluster_attr _name##_attr = {				\
	.attr = { .name = __stringify(_name), .mode = 0444 },		\
	.show = _name##_show,						\
}

/* Defines a read-only sysfs file that shows @_value, an expression that may use "cluster". */
#define CLUSTER_VALUE(_name, _format, _value)				\
static ssize_t _name##_show(struct vcs_cluster *cluster, char *buf)	\
{									\
	return sysfs_emit(buf, _format "\n", _value);			\
}									\
CLUSTER_ATTR(_name)

/* Returns the current view, or an all-zero view if there is none yet. */
static const struct vcs_view *view_or_empty_locked(struct vcs_cluster *cluster)
{
	static const struct vcs_view empty;

	return vcs_current_view_locked(cluster) ?: &empty;
}

static ssize_t quorum_reason_show(struct vcs_cluster *cluster, char *buf)
{
	sysfs_emit(buf, "%s\n", vcs_quorum_reason_locked(cluster));
	return vcs_strip_node_ref_braces(buf);
}

CLUSTER_ATTR(quorum_reason);
CLUSTER_VALUE(provider, "%s", cluster->provider_name);
CLUSTER_VALUE(state, "%s", vcs_cluster_state_str(cluster->state));
CLUSTER_VALUE(generation, "%llu", view_or_empty_locked(cluster)->generation);
CLUSTER_VALUE(quorate, "%d", cluster->quorate);
CLUSTER_VALUE(votes, "%u", vcs_view_sum_votes(view_or_empty_locked(cluster)));
CLUSTER_VALUE(expected_votes, "%u", view_or_empty_locked(cluster)->expected_votes);
CLUSTER_VALUE(quorum, "%u", view_or_empty_locked(cluster)->quorum);
CLUSTER_VALUE(tie_breaker, "%u", view_or_empty_locked(cluster)->tie_breaker);
CLUSTER_VALUE(local_node, "%u", cluster->local_nodeid);
CLUSTER_VALUE(incarnation, "%016llx", cluster->incarnation);

static ssize_t uuid_show(struct vcs_cluster *cluster, char *buf)
{
	const struct vcs_view *view = vcs_current_view_locked(cluster);

	if (!view)
		return sysfs_emit(buf, "\n");
	return sysfs_emit(buf, "%*phN\n", VCS_UUID_LEN, view->uuid.id);
}
CLUSTER_ATTR(uuid);

CLUSTER_VALUE(agent_unfence_pending, "%d", vcs_needs_agent_unfence_locked(cluster));

static struct attribute *cluster_attrs[] = {
	&provider_attr.attr,
	&state_attr.attr,
	&uuid_attr.attr,
	&generation_attr.attr,
	&quorate_attr.attr,
	&quorum_reason_attr.attr,
	&votes_attr.attr,
	&expected_votes_attr.attr,
	&quorum_attr.attr,
	&tie_breaker_attr.attr,
	&local_node_attr.attr,
	&incarnation_attr.attr,
	&agent_unfence_pending_attr.attr,
	NULL
};
ATTRIBUTE_GROUPS(cluster);

static ssize_t cluster_attr_show(struct kobject *kobj, struct attribute *attr, char *buf)
{
	struct vcs_cluster *cluster = container_of(kobj, struct vcs_cluster, kobj);
	struct cluster_attr *a = container_of(attr, struct cluster_attr, attr);
	ssize_t len;

	mutex_lock(&cluster->lock);
	len = a->show(cluster, buf);
	mutex_unlock(&cluster->lock);
	return len;
}

static const struct sysfs_ops cluster_sysfs_ops = {
	.show = cluster_attr_show,
};

static void cluster_kobj_release(struct kobject *kobj)
{
	vcs_cluster_put(container_of(kobj, struct vcs_cluster, kobj));
}

static vcs_kobj_ns_ptr cluster_kobj_namespace(vcs_kobj_const struct kobject *kobj)
{
	return vcs_net_to_kobj_ns(read_pnet(&container_of(kobj, struct vcs_cluster, kobj)->net));
}

static const struct kobj_type cluster_type = {
	.sysfs_ops = &cluster_sysfs_ops,
	.release = cluster_kobj_release,
	.namespace = cluster_kobj_namespace,
	.default_groups = cluster_groups,
};

void vcs_sysfs_cluster_init(struct vcs_cluster *cluster)
{
	vcs_cluster_hold(cluster);
	cluster->kobj.kset = root;
	kobject_init(&cluster->kobj, &cluster_type);
}

static void cluster_listing_dirs_add(struct vcs_cluster *cluster)
{
	struct vcs_sysfs *sysfs = cluster->notify.sysfs;
	int i;

	for (i = 0; i < ARRAY_SIZE(cluster_dirs); i++) {
		struct listing_dir *dir = &sysfs->dirs[i];

		INIT_LIST_HEAD(&dir->items);
		dir->listing = cluster_dirs[i].listing;
		dir->cluster = cluster;
		dir->kobj = kobject_create_and_add(cluster_dirs[i].name, &cluster->kobj);
	}
}

/* Copies the @index-th active disk, counting from 0, to @disk. Returns false if there is none. */
static bool get_nth_active_disk(struct vcs_cluster *cluster, u32 index, struct vcs_disk *disk)
{
	bool found = false;

	mutex_lock(&cluster->lock);
	vcs_for_each_disk(disk, vcs_current_disk_list_locked(cluster)) {
		found = disk->state == VCS_DISK_STATE_ACTIVE && !index--;
		if (found)
			break;
	}
	mutex_unlock(&cluster->lock);
	return found;
}

static ssize_t disk_attr_show(struct kobject *kobj, struct kobj_attribute *attr, char *buf)
{
	const struct disk_attr *file = container_of(attr, struct disk_attr, attr);
	struct vcs_disk disk;

	if (!get_nth_active_disk(file->cluster, file->index, &disk))
		return -ENODEV;
	return sysfs_emit(buf, "%s\n", disk.name);
}

/*
 * Creates or removes files in disks/, so that there is one file per active disk.
 *
 * If the cluster has a disk list, the directory must never be empty. User space would conclude that
 * there is no disk list, and would allow filesystems on disks that no reservation protects
 * (reserve.rst, R1). An error during the join therefore fails the join. File 0 is never removed
 * after that, because a disk list always has an active disk. If creating another file fails later,
 * the next vcs_sysfs_sync() retries.
 */
static int disks_dir_sync(struct vcs_cluster *cluster, struct vcs_sysfs *sysfs)
{
	struct disk_attr *file;
	struct vcs_disk disk;
	int err;

	while (sysfs->nr_disks && !get_nth_active_disk(cluster, sysfs->nr_disks - 1, &disk))
		sysfs_remove_file(sysfs->disks_dir, &sysfs->disks[--sysfs->nr_disks].attr.attr);
	for (; get_nth_active_disk(cluster, sysfs->nr_disks, &disk); sysfs->nr_disks++) {
		file = &sysfs->disks[sysfs->nr_disks];
		file->cluster = cluster;
		file->index = sysfs->nr_disks;
		snprintf(file->number, sizeof(file->number), "%u", file->index);
		sysfs_attr_init(&file->attr.attr);
		file->attr.attr.name = file->number;
		file->attr.attr.mode = 0444;
		file->attr.show = disk_attr_show;
		err = sysfs_create_file(sysfs->disks_dir, &file->attr.attr);
		if (err)
			return err;
	}
	return 0;
}

static void cluster_dir_del(struct vcs_cluster *cluster, struct vcs_sysfs *sysfs)
{
	kobject_del(sysfs->disks_dir);
	kobject_put(sysfs->disks_dir);
	kfree(sysfs);
	kobject_del(&cluster->kobj);
}

int vcs_sysfs_cluster_add(struct vcs_cluster *cluster)
{
	u32 nr_disks = cluster->options.disks ? VCS_DISKS_MAX : 0;
	struct vcs_sysfs *sysfs;
	int err;

	sysfs = kzalloc(struct_size(sysfs, disks, nr_disks), GFP_KERNEL);
	if (!sysfs)
		return -ENOMEM;
	err = kobject_add(&cluster->kobj, &root->kobj, "%s", cluster->name);
	if (err) {
		kfree(sysfs);
		return err;
	}
	sysfs->disks_dir = kobject_create_and_add("disks", &cluster->kobj);
	err = sysfs->disks_dir ? disks_dir_sync(cluster, sysfs) : -ENOMEM;
	if (err) {
		cluster_dir_del(cluster, sysfs);
		return err;
	}
	cluster->kobj_added = true;
	cluster->notify.sysfs = sysfs;
	cluster_listing_dirs_add(cluster);
	kobject_uevent(&cluster->kobj, KOBJ_ADD);
	return 0;
}

void vcs_sysfs_cluster_del(struct vcs_cluster *cluster)
{
	int i;

	if (cluster->kobj_added) {
		for (i = 0; i < ARRAY_SIZE(cluster_dirs); i++)
			listing_dir_del(&cluster->notify.sysfs->dirs[i]);
		cluster_dir_del(cluster, cluster->notify.sysfs);
		cluster->notify.sysfs = NULL;
		cluster->kobj_added = false;
	}
	kobject_put(&cluster->kobj);
}

/* Updates the cluster's sysfs subdirectories to match its listings. Ignores allocation errors. */
void vcs_sysfs_sync(struct vcs_cluster *cluster)
{
	struct vcs_sysfs *sysfs = cluster->notify.sysfs;
	int i;

	for (i = 0; i < ARRAY_SIZE(cluster_dirs); i++)
		listing_dir_sync(&sysfs->dirs[i]);
	disks_dir_sync(cluster, sysfs);
}

static const struct kobj_ns_type_operations *
root_child_ns_type(vcs_kobj_const struct kobject *kobj)
{
	return &net_ns_type_operations;
}

static void root_kset_release(struct kobject *kobj)
{
	kfree(container_of(kobj, struct kset, kobj));
}

static const struct kobj_type root_type = {
	.sysfs_ops = &kobj_sysfs_ops,
	.release = root_kset_release,
	.child_ns_type = root_child_ns_type,
};

int vcs_sysfs_init(void)
{
	struct kset *kset = kzalloc(sizeof(*kset), GFP_KERNEL);
	int err;

	if (!kset)
		return -ENOMEM;
	kset->kobj.ktype = &root_type;
	err = kobject_set_name(&kset->kobj, "cluster");
	if (err) {
		kfree(kset);
		return err;
	}
	err = kset_register(kset);
	if (err) {
		kobject_put(&kset->kobj);
		return err;
	}
	root = kset;
	return 0;
}

void vcs_sysfs_exit(void)
{
	cancel_work_sync(&providers_work);
	kset_unregister(root);
	root = NULL;
}
