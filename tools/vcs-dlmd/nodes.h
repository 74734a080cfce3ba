/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Where the nodes are, for the kernel's DLM: the members of the cluster, as its view has them.
 * Called by several threads.
 */
#ifndef DLMD_NODES_H
#define DLMD_NODES_H

#include <libvcs.h>
#include "handover.h"

/*
 * False, and logged: the switch is not there. @is_used: must the DLM know this incarnation still,
 * for one of its lockspaces?
 */
bool comms_init(const char *cluster, bool (*is_used)(uint64_t incarnation));
/* As the view is now. False: this node is no member, or nothing is known of where it is. */
bool comms_sync(void);
/* comms_sync(), if the last one was incomplete: it keeps a node that a lockspace still uses. */
void comms_sync_if_needed(void);
/*
 * The members of a lockspace, which the DLM has to know before it starts. False: not all are known
 * yet; try it again.
 */
bool comms_ensure_members(const struct vcs_group_change *change);
/*
 * This incarnation is fenced, though it may still be in the view. The DLM must not know it any
 * longer: by that it knows that a node has failed, and has not just left a lockspace. False: it is
 * still used.
 */
bool comms_remove_fenced(uint32_t nodeid, uint64_t incarnation);
/* The DLM forgets what has passed between it and this incarnation, which is in no lockspace. */
void comms_reset_node(uint32_t nodeid, uint64_t incarnation);

/* For the handover: no thread changes what the DLM knows before comms_resume(). */
void comms_pause(void);
void comms_resume(void);
void comms_transfer(struct handover *h);

#endif
