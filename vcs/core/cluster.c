// SPDX-License-Identifier: GPL-2.0-only
/*
 * Allocation, reference counting and lookup of clusters. Joining and leaving are in membership/.
 *
 * Locking: vcs_net.lock protects a namespace's list of clusters.
 */
#include <kunit/visibility.h>
#include <linux/mm.h>
#include <linux/random.h>
#include <linux/slab.h>
#include <net/netns/generic.h>

#include "cluster.h"
#include "subsys.h"

unsigned int vcs_net_id;

struct vcs_net *vcs_net(struct net *net)
{
	return net_generic(net, vcs_net_id);
}
EXPORT_SYMBOL_IF_KUNIT(vcs_net);

int vcs_check_name(const char *name)
{
	return vcs_cluster_name_is_valid(name) ? 0 : -EINVAL;
}
EXPORT_SYMBOL_GPL(vcs_check_name);

static void cluster_free(struct kref *ref)
{
	struct vcs_cluster *cluster =
		container_of(ref, struct vcs_cluster, ref);

	vcs_subsys_destroy_all(cluster);
	vcs_log_destroy(cluster);
	/* A lockless reader would wait forever for the successor of a view without references. */
	vcs_view_put(rcu_replace_pointer(cluster->view, NULL, true));
	vcs_view_put(cluster->spare_view);
	bitmap_free(cluster->suspects);
	kvfree(cluster->departed);
	kvfree(cluster->nodes.list);
	kfree(cluster->join_options);
	kvfree(cluster->join_nodes);
	kfree_sensitive(cluster->blob);
	kfree_sensitive(cluster->key);
	mutex_destroy(&cluster->lock);
	kfree_rcu(cluster, rcu);
}

struct vcs_cluster *vcs_cluster_alloc(struct net *net, const char *name,
				      const char *provider)
{
	struct vcs_cluster *cluster = kzalloc(sizeof(*cluster), GFP_KERNEL);

	if (!cluster)
		return NULL;
	kref_init(&cluster->ref);
	mutex_init(&cluster->lock);
	init_completion(&cluster->leave_ready);
	INIT_LIST_HEAD(&cluster->node);
	INIT_LIST_HEAD(&cluster->local.node);
	cluster->suspects = bitmap_zalloc(VCS_MEMBERS_MAX, GFP_KERNEL);
	cluster->departed = kvcalloc(VCS_DEPARTED_MAX, sizeof(*cluster->departed), GFP_KERNEL);
	if (!cluster->suspects || !cluster->departed) {
		vcs_cluster_put(cluster);
		return NULL;
	}
	strscpy(cluster->name, name, sizeof(cluster->name));
	strscpy(cluster->provider_name, provider, sizeof(cluster->provider_name));
	write_pnet(&cluster->net, net);
	cluster->state = VCS_CLUSTER_LOADING;
	cluster->state_time_ns = ktime_get_real_ns();
	do {
		cluster->incarnation = get_random_u64();
	} while (!cluster->incarnation);
	return cluster;
}

struct vcs_cluster *vcs_cluster_hold(struct vcs_cluster *cluster)
{
	kref_get(&cluster->ref);
	return cluster;
}

void vcs_cluster_put(struct vcs_cluster *cluster)
{
	if (cluster)
		kref_put(&cluster->ref, cluster_free);
}
EXPORT_SYMBOL_IF_KUNIT(vcs_cluster_put);

struct vcs_cluster *vcs_cluster_find_locked(struct vcs_net *vn, const char *name)
{
	struct vcs_cluster *cluster;

	lockdep_assert_held(&vn->lock);
	list_for_each_entry(cluster, &vn->clusters, node)
		if (!strcmp(cluster->name, name))
			return cluster;
	return NULL;
}

struct vcs_cluster *vcs_cluster_get(struct net *net, const char *name)
{
	struct vcs_net *vn = vcs_net(net);
	struct vcs_cluster *cluster;

	mutex_lock(&vn->lock);
	cluster = vcs_cluster_find_locked(vn, name);
	if (cluster)
		vcs_cluster_hold(cluster);
	mutex_unlock(&vn->lock);
	return cluster;
}
EXPORT_SYMBOL_IF_KUNIT(vcs_cluster_get);

const char *vcs_cluster_name(const struct vcs_cluster *cluster)
{
	return cluster->name;
}
EXPORT_SYMBOL_GPL(vcs_cluster_name);

struct net *vcs_cluster_net(const struct vcs_cluster *cluster)
{
	return read_pnet(&cluster->net);
}
EXPORT_SYMBOL_GPL(vcs_cluster_net);

u64 vcs_cluster_incarnation(const struct vcs_cluster *cluster)
{
	return cluster->incarnation;
}
EXPORT_SYMBOL_GPL(vcs_cluster_incarnation);

void vcs_set_detection_time(struct vcs_cluster *cluster, u32 ms)
{
	WRITE_ONCE(cluster->detection_ms, ms);
}
EXPORT_SYMBOL_GPL(vcs_set_detection_time);

void vcs_set_provider_data(struct vcs_cluster *cluster, void *data)
{
	cluster->provider_data = data;
}
EXPORT_SYMBOL_GPL(vcs_set_provider_data);

void *vcs_provider_data(const struct vcs_cluster *cluster)
{
	return cluster->provider_data;
}
EXPORT_SYMBOL_GPL(vcs_provider_data);
