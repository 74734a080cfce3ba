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
bool nodes_start(const char *cluster, bool (*is_used)(uint64_t incarnation));
/* As the view is now. False: this node is no member, or nothing is known of where it is. */
bool nodes_follow(void);
/* nodes_follow(), if the last one was incomplete: it keeps a node that a lockspace still uses. */
void nodes_tidy(void);
/*
 * The members of a lockspace, which the DLM has to know before it starts. False: not all are known
 * yet; try it again.
 */
bool nodes_meet(const struct vcs_group_change *change);
/*
 * This incarnation is fenced, though it may still be in the view. The DLM must not know it any
 * longer: by that it knows that a node has failed, and has not just left a lockspace. False: it is
 * still used.
 */
bool nodes_part(uint32_t nodeid, uint64_t incarnation);
/* The DLM forgets what has passed between it and this incarnation, which is in no lockspace. */
void nodes_renew(uint32_t nodeid, uint64_t incarnation);

/* For the handover: no thread changes what the DLM knows before nodes_go_on(). */
void nodes_rest(void);
void nodes_go_on(void);
void nodes_pass(struct handover *h);

#endif
