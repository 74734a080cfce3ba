/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The local lockspaces. Each is a member of the cluster group "dlm:NAME" and has its own thread,
 * because the kernel may take long to stop one lockspace, which must not delay the rest.
 */
#ifndef DLMD_LOCKSPACE_H
#define DLMD_LOCKSPACE_H

#include <stdbool.h>
#include <stdint.h>
#include "handover.h"
#include "stall.h"

void lockspaces_init(const char *cluster);
/* For a start without a handover: a lockspace that is already in use is a fatal error. */
void lockspaces_check_unused(void);
/* Resume the lockspaces that the previous daemon handed over. */
void lockspaces_start_threads(void);
/* Catch up with the kernel's state after uevents may have been lost. */
void lockspaces_rescan(void);
/* The kernel waits for a new lockspace to join its group. Known lockspaces are ignored. */
void lockspace_join(const char *name);
/* The kernel waits for the lockspace to leave its group. */
void lockspace_leave(const char *name);
/* The filesystem is withdrawing after an error, and will leave once its I/O has ended. */
void lockspace_withdraw(const char *name);
/* The local GFS2 has finished an attempt to replay a journal. */
void lockspace_replay_done(const char *name, uint32_t jid, bool success);
/* Return true if the DLM needs the address of @incarnation for any lockspace. */
bool lockspaces_need_node(uint64_t incarnation);
/* Return true if @incarnation is in any lockspace, even a stopped one. */
bool lockspaces_have_member(uint64_t incarnation);
/* The most severe reason for which this node holds up a filesystem. */
enum stall lockspaces_get_stall(void);
/* Call when /dev/dlm_plock is readable. */
void lockspaces_read_plocks(void);
/* Write the lines of journal_map_show(), and then those of plock_sync_show(). */
void lockspaces_show(FILE *out);

/* For the handover: pause all threads until lockspaces_resume(). Fails if any thread is busy. */
bool lockspaces_try_pause(void);
void lockspaces_resume(void);
void lockspaces_transfer(struct handover *h);

#endif
