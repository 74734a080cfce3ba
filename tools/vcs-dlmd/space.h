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

void spaces_start(const char *cluster);
/* For a daemon that was told nothing: the kernel must use no lockspace yet. Else it ends. */
void spaces_refuse_used(void);
/* With those that another program has handed over. */
void spaces_go(void);
/* The kernel may have said something that nobody has heard. */
void spaces_look(void);
/* The kernel has a lockspace, and waits until this node is in its group; not if it is known. */
void space_joins(const char *name);
/* The kernel waits until this node is out of the group. */
void space_leaves(const char *name);
/* Its filesystem gives up after an error. When it has ended its I/O it leaves. */
void space_withdraws(const char *name);
/* GFS2 on this node has replayed a journal; or not, and is no longer at it. */
void space_replayed(const char *name, uint32_t journal, bool well);
/* Is this incarnation of a node in one that runs? */
bool spaces_use(uint64_t incarnation);
/* Is it in any, even in one that is stopped? */
bool spaces_list(uint64_t incarnation);
/* The most severe reason for which this node holds up a filesystem. */
enum stall spaces_stall(void);
/* Programs have asked for POSIX locks. */
void spaces_asked(void);
/* Write the lines of journal_map_show(), and then those of posix_show(). */
void spaces_show(FILE *out);

/*
 * For the handover. True: no thread is in the middle of anything, and none goes on before
 * spaces_go_on(). False: try again in a moment.
 */
bool spaces_rest(void);
void spaces_go_on(void);
void spaces_pass(struct handover *h);

#endif
