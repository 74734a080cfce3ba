/* SPDX-License-Identifier: GPL-2.0-only */
/* The node addresses in the DLM's configfs directory "comms". All functions are thread-safe. */
#ifndef DLMD_COMMS_H
#define DLMD_COMMS_H

#include <libvcs.h>
#include "handover.h"

/* @is_used returns true if a lockspace still needs an incarnation. Failures are logged. */
bool comms_init(const char *cluster, bool (*is_used)(uint64_t incarnation));
/* Apply the current view. Returns false unless the local node is a member with a known address. */
bool comms_sync(void);
/* Repeat comms_sync() if it was incomplete, for example because a lockspace still used a node. */
void comms_sync_if_needed(void);
/* The DLM needs the addresses of all members before a lockspace starts. Retry on false. */
bool comms_ensure_members(const struct vcs_group_change *change);
/*
 * Remove a fenced incarnation, even if it is still in the view. The missing address is how the DLM
 * distinguishes a failed node from one that has left a lockspace. Returns false while the
 * incarnation is still in use.
 */
bool comms_remove_fenced(uint32_t nodeid, uint64_t incarnation);
/* Reset the DLM's messaging state for an incarnation that is in no lockspace. */
void comms_reset_node(uint32_t nodeid, uint64_t incarnation);

/* For the handover: block all changes until comms_resume(). */
void comms_pause(void);
void comms_resume(void);
void comms_transfer(struct handover *h);

#endif
