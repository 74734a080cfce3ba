// SPDX-License-Identifier: GPL-2.0-only
/*
 * Membership in DIRECT_IO_GROUP, called the "claim" on direct I/O. While that group has a member,
 * nodes without the DLM's direct I/O fix cannot mount (safety.rst, D5).
 *
 * Every daemon stays in the group while any guest in the cluster needs direct I/O, so that the
 * group is not empty after that guest's host has failed.
 */
#include <errno.h>
#include <string.h>
#include <syslog.h>
#include "lib/direct_io.h"
#include "lib/guestd_client.h"
#include "lib/log.h"
#include "lib/marker_group.h"
#include "guestd.h"
#include "virt.h"

/*
 * start_clean is not set, so that the core keeps this node in the group while the daemon restarts.
 */
static struct marker_group claim = {
	.name = DIRECT_IO_GROUP,
	.options = {
		.size = sizeof(claim.options), .level = VCS_LEVEL_USER, .storage_fence_ok = true,
		.timeout_ms = RESTART_TIMEOUT_MS,
	},
};

bool direct_io_group_rejoin(const char *cluster)
{
	struct direct_io_state state;
	int err = direct_io_query(cluster, &state);

	if (!err && state.claimant)
		err = marker_group_start_join(&claim, cluster);
	/* -EAGAIN is not an error: the previous daemon had already left the group. */
	if (!err || err == -EAGAIN)
		return true;
	log_text(LOG_ERR, "%s: cannot rejoin the group " DIRECT_IO_GROUP ": %s", cluster,
		 strerror(-err));
	return false;
}

bool check_all_nodes_have_dlm_fix(const char *cluster, char *error)
{
	struct direct_io_state state;
	int err = direct_io_query(cluster, &state);
	uint32_t nodeid;

	if (err)
		return set_error(error, "cannot determine whether direct I/O is safe: %s",
				 strerror(-err));
	/*
	 * Besides the lockspace members, check the nodes in the health group. Such a node may
	 * already have seen that DIRECT_IO_GROUP is empty, and may be about to join a lockspace.
	 */
	nodeid = direct_io_next_node_without_fix(&state, IN_HEALTH_GROUP | IN_LOCKSPACE, 0);
	return !nodeid ||
	       set_error(error,
			 "direct I/O is unsafe because " GUESTD_NODE " lacks the DLM fix: install "
			 DLM_FIX_PACKAGE
			 " on that node and reboot it, or set cache='writeback' and restart the guest",
			 nodeid);
}

bool direct_io_group_leave(void)
{
	return marker_group_leave(&claim);
}

int direct_io_group_fd(void)
{
	return marker_group_fd(&claim);
}

/*
 * Joins DIRECT_IO_GROUP. Direct I/O is granted once the join has completed and every DLM node has
 * the fix. If a node lacks the fix, leaves the group instead, so that the node without the fix can
 * still mount.
 *
 * If @keep is true, stays in the group even if a node lacks the fix, because a guest may already be
 * using direct I/O.
 */
static void direct_io_group_join_or_leave(struct node *node, const char *cluster, bool keep)
{
	bool was_member = claim.is_member;
	int err;

	if (check_all_nodes_have_dlm_fix(cluster, node->direct_io_error)) {
		node->self.direct_io_granted = was_member;
	} else if (!keep) {
		direct_io_group_leave();
		return;
	}
	err = marker_group_start_join(&claim, cluster);
	if (err && err != -EAGAIN)
		set_error(node->direct_io_error, "cannot join the group " DIRECT_IO_GROUP ": %s",
			  strerror(-err));
}

void direct_io_group_update(struct node *node, const char *cluster)
{
	enum direct_io_need need = node_get_direct_io_need(node);
	bool may_be_in_use = claim.handle && !node_guest_states_are_known(node);

	marker_group_dispatch(&claim);
	*node->direct_io_error = '\0';
	if (need == DIRECT_IO_UNUSED && !may_be_in_use)
		direct_io_group_leave();
	node->self.direct_io_granted &= claim.is_member;
	/* Once granted, direct I/O stays safe: nodes without the DLM fix can no longer mount. */
	if (need != DIRECT_IO_UNUSED && !node->self.direct_io_granted)
		direct_io_group_join_or_leave(node, cluster,
					      need == DIRECT_IO_IN_USE || may_be_in_use);

	if (!*node->direct_io_error)
		node->direct_io_error_ms = 0;
	else if (!node->direct_io_error_ms)
		node->direct_io_error_ms = node->now_ms;
	node->self.direct_io_denied = node->direct_io_error_ms &&
				      node->now_ms - node->direct_io_error_ms >= DIRECT_IO_WAIT_MS;
}
