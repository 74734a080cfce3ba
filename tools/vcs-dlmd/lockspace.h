/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The local lockspaces. Each is a member of the cluster group "dlm:NAME". Each has its own thread,
 * so that a lockspace that is slow to stop does not delay the other lockspaces.
 */
#ifndef DLMD_LOCKSPACE_H
#define DLMD_LOCKSPACE_H

#include <stdbool.h>
#include <stdint.h>
#include "handover.h"
#include "stall.h"

void lockspaces_init(const char *cluster);
/*
 * Exit with a fatal error if any lockspace is in use. Otherwise, complete any unmount that the
 * previous daemon left unfinished. Call at startup, except after a handover.
 */
void lockspaces_finish_unmounts_or_exit(void);
/* Start a thread for each lockspace that the previous daemon handed over. */
void lockspaces_start_threads(void);
/* Scan sysfs for new lockspaces, in case their uevents were lost. */
void lockspaces_rescan(void);
/* Start joining the group of a new lockspace. Does nothing if the lockspace is already known. */
void lockspace_start_join(const char *name);
/* Start leaving the lockspace's group, as requested by the kernel. */
void lockspace_request_leave(const char *name);
/* Reboot this node if GFS2 has withdrawn, unless it withdrew before the mount wrote anything. */
void lockspace_handle_withdrawal(const char *name);
/*
 * Call lockspace_handle_withdrawal() for all lockspaces, at most once a second. Returns the time in
 * milliseconds until the next check, which is at most a second.
 *
 * Polling is needed because, before Linux 6.19, GFS2 sends its uevent only at the end of a
 * withdrawal, and a withdrawal can hang.
 */
int lockspaces_poll_withdrawals(void);
/* Record the result of an attempt by the local GFS2 to replay a journal. */
void lockspace_record_replay_result(const char *name, bool success);
/* Return true if the DLM needs the address of @incarnation for any lockspace. */
bool lockspaces_need_node_addr(uint64_t incarnation);
/*
 * Return true if the DLM of any local lockspace, running or stopped, may list @incarnation as a
 * member. This includes a node that is about to be added, and a departed node that the DLM has not
 * removed yet.
 */
bool node_is_in_any_dlm_member_list(uint64_t incarnation);
/*
 * Like node_is_in_any_dlm_member_list(), but returns false for a member that has departed, even if
 * a stopped DLM still lists that member.
 */
bool node_is_in_any_lockspace_group(uint64_t incarnation);
/*
 * For each lockspace whose thread is replaying journals, report to the core that the lockspace is
 * waiting for "journals". The core would otherwise regard the daemon as stalled. Call once a
 * second.
 */
void lockspaces_report_replay_wait(void);
/* Return the most severe stall cause among the local filesystems. */
enum stall lockspaces_get_stall(void);
/* Read the pending POSIX lock requests. Call when /dev/dlm_plock is readable. */
void lockspaces_read_plock_requests(void);
/* Print the journal IDs and the POSIX lock waiters of all lockspaces. */
void lockspaces_show(FILE *out);

/* Pause all threads for a handover, until lockspaces_resume(). Fails if any thread is busy. */
bool lockspaces_try_pause(void);
void lockspaces_resume(void);
void lockspaces_save_or_restore(struct handover *h);

#endif
