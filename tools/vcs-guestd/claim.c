// SPDX-License-Identifier: GPL-2.0-only
/*
 * The claim on direct I/O, which keeps nodes without the DLM fix from mounting (safety.rst, D5).
 *
 * The claim is this node's membership in DIRECT_IO_GROUP. Every daemon holds the claim while any
 * guest in the cluster needs direct I/O, so that the claim survives the failure of that guest's
 * host.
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
 * The listener does not set start_clean, so the core keeps this node in the group, and thereby
 * keeps the claim, while the daemon restarts.
 */
static struct marker_group claim = {
	.name = DIRECT_IO_GROUP,
	.options = {
		.size = sizeof(claim.options), .level = VCS_LEVEL_USER, .storage_fence_ok = true,
		.timeout_ms = RESTART_TIMEOUT_MS,
	},
};

bool claim_take_over(const char *cluster)
{
	struct direct_io_state state;
	int err = direct_io_query(cluster, &state);

	if (!err && state.claimant)
		err = marker_group_join(&claim, cluster);
	/* -EAGAIN means that the previous daemon has given up its claim. */
	if (!err || err == -EAGAIN)
		return true;
	log_text(LOG_ERR, "%s: cannot take over the claim on direct I/O: %s", cluster,
		 strerror(-err));
	return false;
}

bool claim_check_nodes_have_fix(const char *cluster, char *error)
{
	struct direct_io_state state;
	int err = direct_io_query(cluster, &state);
	uint32_t nodeid;

	if (err)
		return set_error(error, "cannot determine whether direct I/O is safe: %s",
				 strerror(-err));
	/*
	 * Check the nodes in the health group too: such a node may already have looked for a claim,
	 * found none, and be about to join a lockspace.
	 */
	nodeid = direct_io_next_unfixed(&state, IN_HEALTH_GROUP | IN_LOCKSPACE, 0);
	return !nodeid ||
	       set_error(error,
			 "direct I/O is unsafe because " GUESTD_NODE " lacks the DLM fix: install "
			 DLM_FIX_PACKAGE
			 " on that node and reboot it, or set cache='writeback' and restart the guest",
			 nodeid);
}

bool claim_release(void)
{
	return marker_group_leave(&claim);
}

int claim_fd(void)
{
	return marker_group_fd(&claim);
}

/*
 * Claims direct I/O by joining DIRECT_IO_GROUP. Direct I/O is granted once the join has completed
 * and every DLM node has the fix. If a node lacks the fix, releases the claim, because it would
 * block new mounts on such nodes.
 *
 * @keep: hold the claim anyway, because a guest may already be using direct I/O.
 */
static void claim_acquire(struct node *node, const char *cluster, bool keep)
{
	bool was_member = claim.is_member;
	int err;

	if (claim_check_nodes_have_fix(cluster, node->direct_io_error)) {
		node->self.direct_io_granted = was_member;
	} else if (!keep) {
		claim_release();
		return;
	}
	err = marker_group_join(&claim, cluster);
	if (err && err != -EAGAIN)
		set_error(node->direct_io_error, "cannot join the group " DIRECT_IO_GROUP ": %s",
			  strerror(-err));
}

void claim_update(struct node *node, const char *cluster)
{
	enum direct_io_need need = node_direct_io_need(node);
	bool may_be_in_use = claim.handle && !node_knows_running_guests(node);

	marker_group_dispatch(&claim);
	*node->direct_io_error = '\0';
	if (need == DIRECT_IO_UNUSED && !may_be_in_use)
		claim_release();
	node->self.direct_io_granted &= claim.is_member;
	/* A granted claim needs no further checks, because a node without the fix cannot mount. */
	if (need != DIRECT_IO_UNUSED && !node->self.direct_io_granted)
		claim_acquire(node, cluster, need == DIRECT_IO_IN_USE || may_be_in_use);

	if (!*node->direct_io_error)
		node->direct_io_error_ms = 0;
	else if (!node->direct_io_error_ms)
		node->direct_io_error_ms = node->now_ms;
	node->self.direct_io_denied = node->direct_io_error_ms &&
				      node->now_ms - node->direct_io_error_ms >= DIRECT_IO_WAIT_MS;
}
