// SPDX-License-Identifier: GPL-2.0-only
/* Locking: the list of parts is constant once the cluster is seen. */
#include <linux/bug.h>

#include "cluster.h"
#include "subsys.h"

void vcs_part_add(struct vcs_cluster *cluster, const struct vcs_part *part)
{
	if (WARN_ON(cluster->nr_parts == VCS_PARTS_MAX))
		return;
	cluster->parts[cluster->nr_parts++] = part;
}

void vcs_parts_destroy(struct vcs_cluster *cluster)
{
	const struct vcs_part *part;

	while (cluster->nr_parts) {
		part = cluster->parts[--cluster->nr_parts];
		if (part->destroy)
			part->destroy(cluster);
	}
}

void vcs_changed_locked(struct vcs_cluster *cluster)
{
	const struct vcs_part *part;
	u32 i;

	lockdep_assert_held(&cluster->lock);
	for (i = 0; i < cluster->nr_parts; i++) {
		part = cluster->parts[i];
		if (part->changed_locked)
			part->changed_locked(cluster);
	}
}
