// SPDX-License-Identifier: GPL-2.0-only
/*
 * /sys/cluster and the folder of each cluster in it, read-only, one value a
 * file. /sys/cluster is the kobject of a kset, for clusters send uevents, with
 * a type of its own: its children are tagged by network namespace.
 *
 * Locking: show() takes cluster.lock; add and del are called without it, and
 * the folders inside are changed by the cluster's notify work alone. A
 * cluster's kobject holds a reference on the cluster; its release() gives it
 * back.
 */
#include <linux/netdevice.h>
#include <linux/slab.h>
#include <linux/sysfs.h>
#include "cluster/quorum.h"
#include "core/view.h"
#include "fence/arm.h"
#include "sysfs.h"

static const struct {
	const char *name;
	const struct vcs_listing *listing;
} folders[] = {
	{ "nodes", &vcs_node_listing },
	{ "listeners", &vcs_listener_listing },
	{ "fence", &vcs_fence_listing },
	{ "fence_methods", &vcs_fence_method_listing },
};

struct vcs_sysfs {
	struct vcs_sysfs_folder folders[ARRAY_SIZE(folders)];
};

static struct kset *root;

struct cluster_attr {
	struct attribute attr;
	/* cluster.lock held */
	ssize_t (*show)(struct vcs_cluster *cluster, char *buf);
};

#define CLUSTER_ATTR(_name)						\
static struct cluster_attr _name##_attr = {				\
	.attr = { .name = __stringify(_name), .mode = 0444 },		\
	.show = _name##_show,						\
}

/* Its value is said in terms of @cluster. */
#define CLUSTER_VALUE(_name, _format, _value)				\
static ssize_t _name##_show(struct vcs_cluster *cluster, char *buf)	\
{									\
	return sysfs_emit(buf, _format "\n", _value);			\
}									\
CLUSTER_ATTR(_name)

/* Before the first view all its numbers are 0. */
static const struct vcs_view *view_locked(struct vcs_cluster *cluster)
{
	static const struct vcs_view none;

	return vcs_view_locked(cluster) ?: &none;
}

CLUSTER_VALUE(provider, "%s", cluster->provider_name);
CLUSTER_VALUE(state, "%s", vcs_state_str(cluster->state));
CLUSTER_VALUE(generation, "%llu", view_locked(cluster)->generation);
CLUSTER_VALUE(quorate, "%d", cluster->quorate);
CLUSTER_VALUE(quorum_reason, "%s", vcs_quorum_reason_locked(cluster));
CLUSTER_VALUE(votes, "%u", vcs_view_votes(view_locked(cluster)));
CLUSTER_VALUE(expected_votes, "%u", view_locked(cluster)->expected_votes);
CLUSTER_VALUE(quorum, "%u", view_locked(cluster)->quorum);
CLUSTER_VALUE(local_node, "%u", cluster->local_nodeid);
CLUSTER_VALUE(incarnation, "%016llx", cluster->incarnation);

static ssize_t uuid_show(struct vcs_cluster *cluster, char *buf)
{
	const struct vcs_view *view = vcs_view_locked(cluster);

	if (!view)
		return sysfs_emit(buf, "\n");
	return sysfs_emit(buf, "%*phN\n", VCS_UUID_LEN, view->uuid.id);
}
CLUSTER_ATTR(uuid);

CLUSTER_VALUE(agent_unfence_pending, "%d", vcs_agent_unfence_pending_locked(cluster));
CLUSTER_VALUE(disks, "%s", cluster->options.disks ?: "");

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
	&local_node_attr.attr,
	&incarnation_attr.attr,
	&agent_unfence_pending_attr.attr,
	&disks_attr.attr,
	NULL
};
ATTRIBUTE_GROUPS(cluster);

static ssize_t cluster_show(struct kobject *kobj, struct attribute *attr,
			    char *buf)
{
	struct vcs_cluster *cluster = container_of(kobj, struct vcs_cluster,
						   kobj);
	struct cluster_attr *a = container_of(attr, struct cluster_attr, attr);
	ssize_t len;

	mutex_lock(&cluster->lock);
	len = a->show(cluster, buf);
	mutex_unlock(&cluster->lock);
	return len;
}

static const struct sysfs_ops cluster_sysfs_ops = {
	.show = cluster_show,
};

static void cluster_release(struct kobject *kobj)
{
	vcs_cluster_put(container_of(kobj, struct vcs_cluster, kobj));
}

static vcs_kobj_ns_ptr cluster_namespace(vcs_kobj_const struct kobject *kobj)
{
	return vcs_kobj_ns(read_pnet(&container_of(kobj, struct vcs_cluster,
						   kobj)->net));
}

static const struct kobj_type cluster_type = {
	.sysfs_ops = &cluster_sysfs_ops,
	.release = cluster_release,
	.namespace = cluster_namespace,
	.default_groups = cluster_groups,
};

void vcs_sysfs_cluster_init(struct vcs_cluster *cluster)
{
	vcs_cluster_hold(cluster);
	cluster->kobj.kset = root;
	kobject_init(&cluster->kobj, &cluster_type);
}

static void folders_add(struct vcs_cluster *cluster)
{
	struct vcs_sysfs *sysfs = cluster->notify.sysfs;
	int i;

	for (i = 0; i < ARRAY_SIZE(folders); i++) {
		struct vcs_sysfs_folder *folder = &sysfs->folders[i];

		INIT_LIST_HEAD(&folder->items);
		folder->listing = folders[i].listing;
		folder->cluster = cluster;
		folder->kobj = kobject_create_and_add(folders[i].name,
						      &cluster->kobj);
	}
}

int vcs_sysfs_cluster_add(struct vcs_cluster *cluster)
{
	struct vcs_sysfs *sysfs = kzalloc(sizeof(*sysfs), GFP_KERNEL);
	int err;

	if (!sysfs)
		return -ENOMEM;
	err = kobject_add(&cluster->kobj, &root->kobj, "%s", cluster->name);
	if (err) {
		kfree(sysfs);
		return err;
	}
	cluster->kobj_added = true;
	cluster->notify.sysfs = sysfs;
	folders_add(cluster);
	kobject_uevent(&cluster->kobj, KOBJ_ADD);
	return 0;
}

void vcs_sysfs_cluster_del(struct vcs_cluster *cluster)
{
	int i;

	if (cluster->kobj_added) {
		for (i = 0; i < ARRAY_SIZE(folders); i++)
			vcs_sysfs_folder_del(&cluster->notify.sysfs->folders[i]);
		kfree(cluster->notify.sysfs);
		cluster->notify.sysfs = NULL;
		kobject_del(&cluster->kobj);
		cluster->kobj_added = false;
	}
	kobject_put(&cluster->kobj);
}

/* From the notify work: best effort, a folder without memory stays as it is. */
void vcs_sysfs_sync(struct vcs_cluster *cluster)
{
	struct vcs_sysfs *sysfs = cluster->notify.sysfs;
	int i;

	for (i = 0; i < ARRAY_SIZE(folders); i++)
		vcs_sysfs_folder_sync(&sysfs->folders[i]);
}

static const struct kobj_ns_type_operations *
root_child_ns_type(vcs_kobj_const struct kobject *kobj)
{
	return &net_ns_type_operations;
}

static void root_release(struct kobject *kobj)
{
	kfree(container_of(kobj, struct kset, kobj));
}

static const struct kobj_type root_type = {
	.sysfs_ops = &kobj_sysfs_ops,
	.release = root_release,
	.child_ns_type = root_child_ns_type,
};

int vcs_sysfs_start(void)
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
	vcs_sysfs_providers_start(root);
	return 0;
}

void vcs_sysfs_stop(void)
{
	vcs_sysfs_providers_stop();
	kset_unregister(root);
	root = NULL;
}
