/* SPDX-License-Identifier: GPL-2.0-only */
/* Registration of the other nodes' addresses with the DLM. The caller serializes all calls. */
#ifndef VCS_DLM_NODES_H
#define VCS_DLM_NODES_H

#include <linux/vcs.h>

/* Return true if this incarnation of node @nodeid is in @view. A NULL @view has no members. */
static inline bool view_has_incarnation(const struct vcs_view *view, u32 nodeid, u64 incarnation)
{
	const struct vcs_member *member = view ? vcs_view_member(view, nodeid) : NULL;

	return member && member->incarnation == incarnation;
}

/*
 * Register the address of @member with the DLM, unless the node is already registered. Call only
 * after any earlier incarnation of the node has been removed. Returns -EAFNOSUPPORT if the DLM
 * cannot use the address. Waits for memory if necessary.
 */
int nodes_register_with_dlm(const struct vcs_group_member *member);
/* Stop the DLM from waiting for nodes outside @view to close their connections. Does not block. */
void nodes_cancel_shutdown_waits(const struct vcs_view *view);
/*
 * Remove the nodes that are not in @view from the DLM. Call only after stopping the lockspaces that
 * contain those nodes.
 */
void nodes_remove_departed(const struct vcs_view *view);

#endif
