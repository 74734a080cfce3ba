// SPDX-License-Identifier: GPL-2.0-only
/* Membership in a group that has nothing to stop or recover. */
#include <errno.h>
#include "marker_group.h"

static int marker_on_stop(struct vcs_group *group, void *arg)
{
	(void)group;
	(void)arg;
	return 0;
}

static int marker_on_start(struct vcs_group *group, const struct vcs_group_change *change,
			   void *arg)
{
	struct marker_group *marker = arg;

	(void)group;
	(void)change;
	marker->is_member = true;
	return 0;
}

static void marker_on_evicted(struct vcs_group *group, void *arg)
{
	struct marker_group *marker = arg;

	(void)group;
	marker->is_member = false;
}

static void marker_group_close(struct marker_group *marker)
{
	vcs_group_close(marker->handle);
	marker->handle = NULL;
	marker->is_member = false;
}

int marker_group_join(struct marker_group *marker, const char *cluster)
{
	static const struct vcs_group_ops ops = {
		.size = sizeof(ops),
		.stop = marker_on_stop,
		.start = marker_on_start,
		.evicted = marker_on_evicted,
	};
	int err;

	if (marker->handle)
		return 0;
	err = vcs_group_open(&marker->handle, cluster, marker->name, &marker->options, &ops, marker,
			     NULL);
	marker_group_dispatch(marker);
	return err;
}

bool marker_group_leave(struct marker_group *marker)
{
	int err;

	if (!marker->handle)
		return true;
	err = vcs_group_leave(marker->handle);
	if (err == -ENOMEM || err == -ENOBUFS)
		return false;
	marker_group_close(marker);
	return true;
}

int marker_group_fd(const struct marker_group *marker)
{
	return marker->handle ? vcs_group_fd(marker->handle) : -1;
}

void marker_group_dispatch(struct marker_group *marker)
{
	if (marker->handle && vcs_group_dispatch(marker->handle) == -ESTALE)
		marker_group_close(marker);
}
