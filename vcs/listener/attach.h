/* SPDX-License-Identifier: GPL-2.0-only */
/* Registration of listeners, and their attachment to a cluster. */
#ifndef _VCS_LISTENER_ATTACH_H
#define _VCS_LISTENER_ATTACH_H

#include "state.h"

/* True if any listener is waiting for this node to join a cluster. Takes no lock. */
bool vcs_have_unattached_listeners(void);
/*
 * Return an array that describes the listeners in @net that are waiting for their cluster, and set
 * *@nr to its length. Free the array with kfree(). Returns NULL if out of memory.
 */
struct vcs_listener_info *vcs_listeners_list_unattached(const struct net *net, u32 *nr);
/*
 * If this node is a member of @cluster, attach the listeners that are waiting for that cluster.
 * Call with no lock held.
 */
void vcs_listeners_attach_waiting(struct vcs_cluster *cluster);
/* Take @st off the waiting list. Returns false if @st was already attached or rejected. */
bool vcs_listener_unlink_if_unattached(struct vcs_listener_state *st);
/*
 * Like vcs_register_listener(), but attach @listener to @cluster at once, even while this node is
 * still joining. If the listener can be rejected at once, the error is returned instead of being
 * passed to ended(). Returns -ESHUTDOWN if this node is leaving.
 */
int vcs_listener_register_and_attach(struct vcs_cluster *cluster, struct vcs_listener *listener);

#endif /* _VCS_LISTENER_ATTACH_H */
