/* SPDX-License-Identifier: GPL-2.0-only */
/* The node addresses in the DLM's configfs directory "comms". All functions are thread-safe. */
#ifndef DLMD_COMMS_H
#define DLMD_COMMS_H

#include <libvcs.h>
#include "handover.h"

/* Connect to the core. @is_used must return true while a lockspace needs a node's address. */
bool comms_init(const char *cluster, bool (*is_used)(uint64_t incarnation));
/* Update the addresses from the view. Returns true if the local node's address is configured. */
bool comms_sync(void);
/* Call comms_sync() again if the last call could not add or remove every address. */
void comms_sync_if_needed(void);
/* Add the addresses of all members of @change. Returns false if the caller must retry. */
bool comms_ensure_member_addrs(const struct vcs_change *change);
/*
 * Remove the address of a fenced incarnation, even if the incarnation is still in the view. Returns
 * false while a lockspace still needs the address.
 *
 * The removal is necessary because the DLM treats a departed member as failed only if the member's
 * address is gone.
 */
bool comms_remove_fenced_node(uint32_t nodeid, uint64_t incarnation);
/*
 * Return true if the DLM's address for @nodeid belongs to an incarnation other than @incarnation.
 */
bool comms_addr_is_stale(uint32_t nodeid, uint64_t incarnation);
/*
 * Reset the DLM connection to a node by deleting and re-adding the node's address. Returns false,
 * and changes nothing, if @is_listed returns true for the node or if a lockspace still needs the
 * existing address.
 */
bool comms_reset_node(uint32_t nodeid, uint64_t incarnation,
		      bool (*is_listed)(uint64_t incarnation));
/*
 * Delete and re-add the address of every node that has no DLM connection to this node, unless
 * @is_listed returns true for that node. Re-adding the address resets the DLM's state for the node.
 * Call this function only immediately before the local DLM shuts down. At any other time the reset
 * is unsafe, because a peer that has merely lost its connection still uses the old DLM sequence
 * numbers.
 */
void comms_reset_disconnected_nodes(bool (*is_listed)(uint64_t incarnation));

/* Block all address changes until comms_resume(). Used during a handover and at exit. */
void comms_pause(void);
void comms_resume(void);
void comms_save_or_restore(struct handover *h);

#endif
