/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Lockspaces of this node. Each is a member of the group "dlm:NAME" of the cluster, and has a
 * thread: the kernel may take its time to stop one, and the others must not wait for it.
 */
#ifndef DLMD_SPACE_H
#define DLMD_SPACE_H

#include <stdbool.h>
#include <stdint.h>
#include "handover.h"
#include "stall.h"

void lockspaces_init(const char *cluster);
/* For a daemon that was told nothing: the kernel must use no lockspace yet. Else it ends. */
void lockspaces_check_unused(void);
/* With those that another program has handed over. */
void lockspaces_start_threads(void);
/* The kernel may have said something that nobody has heard. */
void lockspaces_rescan(void);
/* The kernel has a lockspace, and waits until this node is in its group; not if it is known. */
void lockspace_join(const char *name);
/* The kernel waits until this node is out of the group. */
void lockspace_leave(const char *name);
/* Its filesystem gives up after an error. When it has ended its I/O it leaves. */
void lockspace_withdraw(const char *name);
/* GFS2 on this node has replayed a journal; or not, and is no longer at it. */
void lockspace_replay_done(const char *name, uint32_t jid, bool success);
/* Is this incarnation of a node in one that runs? */
bool lockspaces_need_node(uint64_t incarnation);
/* Is it in any, even in one that is stopped? */
bool lockspaces_have_member(uint64_t incarnation);
/* The most severe reason for which this node holds up a filesystem. */
enum stall lockspaces_get_stall(void);
/* Programs have asked for POSIX locks. */
void lockspaces_read_plocks(void);
/* Write the lines of journal_map_show(), and then those of plock_sync_show(). */
void lockspaces_show(FILE *out);

/*
 * For the handover. True: no thread is in the middle of anything, and none goes on before
 * lockspaces_resume(). False: try again in a moment.
 */
bool lockspaces_try_pause(void);
void lockspaces_resume(void);
void lockspaces_transfer(struct handover *h);

#endif
