// SPDX-License-Identifier: GPL-2.0-only
/*
 * Corosync requests permission to shut down (corosync-cfgtool -H, systemctl stop). Refuse while the
 * node is in a cluster, because it would be fenced. A forced shutdown ignores the reply.
 */
#include "corosync.h"

/* The callback has no context argument, and a process has only one connection. */
static struct corosync *cfg_context;

static void on_shutdown(corosync_cfg_handle_t handle,
			corosync_cfg_shutdown_flags_t flags)
{
	bool in_cluster = node_is_active(cfg_context->node) ||
			  node_is_reclaiming(cfg_context->node);

	(void)flags;
	if (in_cluster)
		cfg_context->log(
			"refusing corosync shutdown: run \"vcsctl leave\" first, or this node will be fenced");
	corosync_cfg_replyto_shutdown(handle,
				      in_cluster ? COROSYNC_CFG_SHUTDOWN_FLAG_NO :
						   COROSYNC_CFG_SHUTDOWN_FLAG_YES);
}

bool cfg_connect(struct corosync *corosync)
{
	static const corosync_cfg_callbacks_t callbacks = {
		.corosync_cfg_shutdown_callback = on_shutdown,
	};

	cfg_context = corosync;
	if (corosync_cfg_initialize(&corosync->cfg, &callbacks) != CS_OK)
		return false;
	if (corosync_cfg_fd_get(corosync->cfg, &corosync->cfg_fd) == CS_OK &&
	    corosync_cfg_trackstart(corosync->cfg, 0) == CS_OK)
		return true;
	corosync_cfg_finalize(corosync->cfg);
	corosync->cfg_fd = -1;
	return false;
}

void cfg_disconnect(struct corosync *corosync)
{
	if (corosync->cfg_fd >= 0)
		corosync_cfg_finalize(corosync->cfg);
	corosync->cfg_fd = -1;
}
