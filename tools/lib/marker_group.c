// SPDX-License-Identifier: GPL-2.0-only
/* Joins and leaves a marker group: a group with no state, whose membership serves as a flag. */
#include <errno.h>
#include "clock.h"
#include "marker_group.h"

/* Delay before retrying a rejected join, so that the rejections do not flood the cluster log. */
#define REJECTED_RETRY_MS	5000

static void marker_on_stop(struct vcs_listener *listener, void *arg)
{
	(void)arg;
	vcs_listener_stopped(listener);
}

static void marker_on_start(struct vcs_listener *listener, const struct vcs_change *change,
			    void *arg)
{
	struct marker_group *marker = arg;

	marker->is_member = true;
	marker->rejection = 0;
	vcs_listener_done(listener, change->id, 0);
}

static void marker_on_ended(struct vcs_listener *listener, int error, void *arg)
{
	struct marker_group *marker = arg;

	(void)listener;
	marker->is_member = false;
	if (error == -ECONNABORTED)
		return;
	marker->rejection = error;
	marker->retry_at_ms = now_ms() + REJECTED_RETRY_MS;
}

static void marker_group_close(struct marker_group *marker)
{
	vcs_listener_close(marker->handle);
	marker->handle = NULL;
	marker->is_member = false;
}

int marker_group_start_join(struct marker_group *marker, const char *cluster)
{
	static const struct vcs_listener_ops ops = {
		.size = sizeof(ops),
		.stop = marker_on_stop,
		.start = marker_on_start,
		.ended = marker_on_ended,
	};
	int err;

	if (marker->handle || now_ms() < marker->retry_at_ms)
		return marker->rejection;
	marker->retry_at_ms = 0;
	err = vcs_register_listener(&marker->handle, cluster, marker->name, &marker->options, &ops,
				    marker, NULL);
	marker_group_dispatch(marker);
	return err ?: marker->rejection;
}

bool marker_group_leave(struct marker_group *marker)
{
	int err;

	if (!marker->handle)
		return true;
	err = vcs_unregister_listener(marker->handle);
	if (err == -ENOMEM || err == -ENOBUFS)
		return false;
	marker_group_close(marker);
	return true;
}

int marker_group_fd(const struct marker_group *marker)
{
	return marker->handle ? vcs_listener_fd(marker->handle) : -1;
}

void marker_group_dispatch(struct marker_group *marker)
{
	if (!marker->handle)
		return;
	/* A rejected listener has never started, so closing its handle also unregisters it. */
	if (vcs_listener_dispatch(marker->handle) == -ESTALE || marker->retry_at_ms)
		marker_group_close(marker);
}
