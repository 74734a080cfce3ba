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
/* At a start without a handover, exit with a fatal error if any lockspace is already in use. */
void lockspaces_check_unused(void);
/* Resume the lockspaces that the previous daemon handed over. */
void lockspaces_start_threads(void);
/* Catch up with the kernel's state after uevents may have been lost. */
void lockspaces_rescan(void);
/* Start joining the group of a new lockspace. Does nothing if the lockspace is already known. */
void lockspace_join(const char *name);
/* Start leaving the lockspace's group, as requested by the kernel. */
void lockspace_leave(const char *name);
/* Record and acknowledge a GFS2 withdrawal. The filesystem leaves once its I/O has ended. */
void lockspace_withdraw(const char *name);
/* Record the result of an attempt by the local GFS2 to replay journal @jid. */
void lockspace_replay_done(const char *name, uint32_t jid, bool success);
/* Return true if the DLM needs the address of @incarnation for any lockspace. */
bool lockspaces_need_node(uint64_t incarnation);
/* Return true if @incarnation is in any lockspace, even a stopped one. */
bool lockspaces_have_member(uint64_t incarnation);
/* Return the most severe reason why this node stalls a filesystem. */
enum stall lockspaces_get_stall(void);
/* Read the pending POSIX lock requests. Call when /dev/dlm_plock is readable. */
void lockspaces_read_plocks(void);
/* Print the journal IDs and the POSIX lock waiters of all lockspaces. */
void lockspaces_show(FILE *out);

/* Pause all threads for a handover, until lockspaces_resume(). Fails if any thread is busy. */
bool lockspaces_try_pause(void);
void lockspaces_resume(void);
void lockspaces_transfer(struct handover *h);

#endif
