// SPDX-License-Identifier: GPL-2.0-only
/*
 * Maintains a cluster's list of subsystems, such as fencing and listeners, and calls their hooks.
 * No locking: the list is constant once the cluster is registered.
 */
#include <linux/bug.h>

#include "cluster.h"
#include "subsys.h"

void vcs_subsys_add(struct vcs_cluster *cluster, const struct vcs_subsys *subsys)
{
	if (WARN_ON(cluster->nr_subsys == VCS_SUBSYS_MAX))
		return;
	cluster->subsys[cluster->nr_subsys++] = subsys;
}

void vcs_subsys_destroy_all(struct vcs_cluster *cluster)
{
	const struct vcs_subsys *subsys;

	while (cluster->nr_subsys) {
		subsys = cluster->subsys[--cluster->nr_subsys];
		if (subsys->destroy)
			subsys->destroy(cluster);
	}
}

void vcs_subsys_notify_change_locked(struct vcs_cluster *cluster)
{
	const struct vcs_subsys *subsys;
	u32 i;

	lockdep_assert_held(&cluster->lock);
	for (i = 0; i < cluster->nr_subsys; i++) {
		subsys = cluster->subsys[i];
		if (subsys->changed_locked)
			subsys->changed_locked(cluster);
	}
}
