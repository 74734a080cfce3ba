// SPDX-License-Identifier: GPL-2.0-only
/*
 * A folder in sysfs that follows a listing: it has a sub-folder for each row. A sub-folder holds
 * no value. Its files look the row up when they are read, and fail with -ENODEV if the row has
 * gone and the sub-folder is about to follow.
 *
 * Locking: a folder belongs to one work item, which alone changes it. Nothing
 * is held across kobject_del() that a show() takes.
 */
#include <linux/mm.h>
#include <linux/sched/mm.h>
#include <linux/slab.h>

#include "core/strings.h"
#include "sysfs.h"

struct item {
	struct kobject kobj;		/* it has the name of the row */
	struct list_head node;
	const struct vcs_listing *listing;
	struct vcs_cluster *cluster;	/* outlives the item */
	bool wanted;
};

static ssize_t emit(const struct vcs_column *column, const void *row, char *buf)
{
	const void *value = row + column->offset;

	switch (column->format) {
	case VCS_FORMAT_U32:
		return sysfs_emit(buf, "%u\n", *(const u32 *)value);
	case VCS_FORMAT_FLAGS:
		return sysfs_emit(buf, "0x%x\n", *(const u32 *)value);
	case VCS_FORMAT_NODE_STATE:
		return sysfs_emit(buf, "%s\n", vcs_node_state_str(*(const u32 *)value));
	case VCS_FORMAT_LEVEL:
		return sysfs_emit(buf, "%s\n", vcs_level_str(*(const u32 *)value));
	case VCS_FORMAT_PHASE:
		return sysfs_emit(buf, "%s\n", vcs_phase_str(*(const u32 *)value));
	case VCS_FORMAT_FENCE_STATE:
		return sysfs_emit(buf, "%s\n", vcs_fence_state_str(*(const u32 *)value));
	case VCS_FORMAT_UNFENCE_STATE:
		return sysfs_emit(buf, "%s\n", vcs_unfence_state_str(*(const u32 *)value));
	case VCS_FORMAT_U64:
		return sysfs_emit(buf, "%llu\n", *(const u64 *)value);
	case VCS_FORMAT_HEX64:
		return sysfs_emit(buf, "%016llx\n", *(const u64 *)value);
	case VCS_FORMAT_TEXT:
		return sysfs_emit(buf, "%s\n", (const char *)value);
	case VCS_FORMAT_ADDRESS:
		if (((const struct sockaddr_storage *)value)->ss_family)
			return sysfs_emit(buf, "%pISc\n", value);
	}
	return sysfs_emit(buf, "\n");
}

static ssize_t item_show(struct kobject *kobj, struct attribute *attr, char *buf)
{
	const struct vcs_column *column = container_of(attr, struct vcs_column, file);
	const struct item *item = container_of(kobj, struct item, kobj);
	char name[VCS_ROW_NAME_SIZE];
	ssize_t len = -ENODEV;
	unsigned int noio;
	void *rows, *row;
	u32 nr;

	/* kobject_del() waits for this reader: reclaim must not enter a filesystem that waits. */
	noio = memalloc_noio_save();
	rows = vcs_listing_rows(item->listing, item->cluster, &nr);
	memalloc_noio_restore(noio);
	if (!rows)
		return -ENOMEM;
	for (row = rows; len < 0 && nr--; row += item->listing->row_size) {
		item->listing->name(row, name);
		if (!strcmp(name, kobject_name(kobj)))
			len = emit(column, row, buf);
	}
	kvfree(rows);
	return len;
}

static void item_release(struct kobject *kobj)
{
	kfree(container_of(kobj, struct item, kobj));
}

static const struct sysfs_ops item_ops = {
	.show = item_show,
};

static const struct kobj_type item_type = {
	.sysfs_ops = &item_ops,
	.release = item_release,
};

static void item_add(struct vcs_sysfs_folder *folder, const char *name)
{
	struct item *item = kzalloc(sizeof(*item), GFP_KERNEL);
	const struct vcs_column *column;
	int err;

	if (!item)
		return;
	item->listing = folder->listing;
	item->cluster = folder->cluster;
	item->wanted = true;
	err = kobject_init_and_add(&item->kobj, &item_type, folder->kobj, "%s", name);
	for (column = item->listing->columns; !err && column->attr; column++)
		if (column->file.name)
			err = sysfs_create_file(&item->kobj, &column->file);
	if (err)
		kobject_put(&item->kobj);
	else
		list_add_tail(&item->node, &folder->items);
}

static void item_want(struct vcs_sysfs_folder *folder, const void *row)
{
	char name[VCS_ROW_NAME_SIZE];
	struct item *item;

	folder->listing->name(row, name);
	list_for_each_entry(item, &folder->items, node) {
		if (!strcmp(kobject_name(&item->kobj), name)) {
			item->wanted = true;
			return;
		}
	}
	item_add(folder, name);
}

static void follow(struct vcs_sysfs_folder *folder, const void *row, u32 nr)
{
	struct item *item, *next;

	list_for_each_entry(item, &folder->items, node)
		item->wanted = false;
	for (; nr--; row += folder->listing->row_size)
		item_want(folder, row);
	list_for_each_entry_safe(item, next, &folder->items, node) {
		if (item->wanted)
			continue;
		list_del(&item->node);
		kobject_del(&item->kobj);
		kobject_put(&item->kobj);
	}
}

void vcs_sysfs_folder_sync(struct vcs_sysfs_folder *folder)
{
	void *rows;
	u32 nr;

	if (!folder->kobj)
		return;
	rows = vcs_listing_rows(folder->listing, folder->cluster, &nr);
	if (rows)
		follow(folder, rows, nr);
	kvfree(rows);
}

void vcs_sysfs_folder_del(struct vcs_sysfs_folder *folder)
{
	follow(folder, NULL, 0);
	kobject_del(folder->kobj);
	kobject_put(folder->kobj);
}
