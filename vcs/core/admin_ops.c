// SPDX-License-Identifier: GPL-2.0-only
/* Wrappers for struct vcs_admin_ops. No locking: the ops are set once, at module init. */
#include <kunit/visibility.h>
#include <linux/export.h>

#include "admin_ops.h"

static const struct vcs_admin_ops *admin_ops;

void vcs_admin_ops_set(const struct vcs_admin_ops *ops)
{
	admin_ops = ops;
}

const struct vcs_admin_ops *vcs_get_admin_ops(void)
{
	return admin_ops;
}

void vcs_notify_fence_ready(struct net *net, const char *cluster, u64 request, u32 nodeid)
{
	admin_ops->fence_ready(net, cluster, request, nodeid);
}
EXPORT_SYMBOL_IF_KUNIT(vcs_notify_fence_ready);

void vcs_notify_fence_cancelled(struct net *net, const char *cluster,
				u64 request, u32 nodeid)
{
	admin_ops->fence_cancelled(net, cluster, request, nodeid);
}

bool vcs_has_fence_daemon(struct net *net)
{
	return admin_ops->fence_has_daemon(net);
}

int vcs_notify_listener_ready(struct net *net, u32 port, const char *cluster,
			      const char *listener)
{
	return admin_ops->listener_ready(net, port, cluster, listener);
}
