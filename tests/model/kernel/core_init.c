// SPDX-License-Identifier: GPL-2.0-only
/* The module initialization of vcs/main.c, with stubs in place of vcs/admin. */
#include "core/cluster.h"
#include "core/incarnation.h"
#include "core/admin_ops.h"
#include "core/workqueue.h"
#include "fence/methods.h"
#include "kernel.h"
#include "core_init.h"

void (*core_listener_ready)(u32 port);

static void cluster_init(struct vcs_cluster *cluster)
{
	spin_lock_init(&cluster->notify.lock);
	vcs_cluster_hold(cluster);
}

static int cluster_add(struct vcs_cluster *cluster)
{
	return 0;
}

static void cluster_nop(struct vcs_cluster *cluster)
{
}

static void providers_changed(void)
{
}

static void fence_nop(struct net *net, const char *cluster, u64 request,
		      u32 nodeid)
{
}

static bool fence_has_daemon(struct net *net)
{
	return false;
}

static int listener_ready(struct net *net, u32 port, const char *cluster,
			  const char *listener)
{
	if (core_listener_ready)
		core_listener_ready(port);
	return 0;
}

static const struct vcs_admin_ops admin_stubs = {
	.cluster_init = cluster_init,
	.cluster_add = cluster_add,
	.cluster_del = vcs_cluster_put,
	.provider_joined = cluster_nop,
	.provider_leaving = cluster_nop,
	.providers_changed = providers_changed,
	.fence_ready = fence_nop,
	.fence_cancelled = fence_nop,
	.fence_has_daemon = fence_has_daemon,
	.listener_ready = listener_ready,
};

void core_add_net(struct net *net)
{
	struct vcs_net *vn = kzalloc(sizeof(*vn), GFP_KERNEL);

	mutex_init(&vn->lock);
	mutex_init(&vn->event_lock);
	INIT_LIST_HEAD(&vn->clusters);
	INIT_LIST_HEAD(&vn->ended);
	net->generic = vn;
}

void core_init(void)
{
	vcs_incarnation_tracking_reset();
	vcs_workqueues_init();
	vcs_admin_ops_set(&admin_stubs);
	vcs_fence_methods_init();
	core_add_net(&init_net);
}
