// SPDX-License-Identifier: GPL-2.0-only
/* Locking: none; the observer is set before and after everything else. */
#include <kunit/visibility.h>
#include <linux/export.h>

#include "admin_ops.h"

static const struct vcs_observer *the_observer;

void vcs_observer_set(const struct vcs_observer *observer)
{
	the_observer = observer;
}

const struct vcs_observer *vcs_observer(void)
{
	return the_observer;
}

void vcs_event_fence_ready(struct net *net, const char *cluster, u64 request,
			   u32 nodeid)
{
	the_observer->fence_ready(net, cluster, request, nodeid);
}
EXPORT_SYMBOL_IF_KUNIT(vcs_event_fence_ready);

void vcs_event_fence_cancelled(struct net *net, const char *cluster,
			       u64 request, u32 nodeid)
{
	the_observer->fence_cancelled(net, cluster, request, nodeid);
}

bool vcs_event_fence_listeners(struct net *net)
{
	return the_observer->fence_listeners(net);
}

int vcs_event_listener_ready(struct net *net, u32 port, const char *cluster,
			     const char *listener)
{
	return the_observer->listener_ready(net, port, cluster, listener);
}
