/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The state of a lockspace. Three files share this state, and each file calls only those listed
 * after it: lockspace.c, lockspace_thread.c and recovery.c.
 *
 * Locking: lockspaces_lock protects the list and the marked fields of struct lockspace. The lock is
 * also held from the final write to event_done until the lockspace has been removed from the list.
 * The other fields belong to the lockspace's thread, except as described at ls_set_in_replay() and
 * in plock_sync.h.
 */
#ifndef DLMD_LOCKSPACE_INTERNAL_H
#define DLMD_LOCKSPACE_INTERNAL_H

#include <libvcs.h>
#include <pthread.h>
#include "disk_check.h"
#include "dlm.h"
#include "journal.h"
#include "member_list.h"
#include "plock_sync.h"
#include "stall.h"

#define POLL_MIN_MS	10		/* initial interval for polling DLM recovery */
#define RETRY_MS	50

/* A deep copy of the membership change that the start callback reported. */
struct saved_change {
	struct vcs_change change;
	struct vcs_group_member members[VCS_GROUP_MEMBERS_MAX];
	struct vcs_group_member left[DEPARTED_MAX];
	struct vcs_group_member failed[DEPARTED_MAX];
};

/*
 * A recovery passes through these states in order. ls_on_group_stop() resets the state to
 * LS_WAIT_START.
 */
enum ls_state {
	/* The lockspace is new, stopped or just handed over, and waits for a recovery to start. */
	LS_WAIT_START,
	LS_PREPARING,		/* replaying orphaned journals and updating node addresses */
	LS_RECOVERING,		/* the DLM has been started, and is recovering its locks */
	/* The local DLM has recovered, and waits for the other members to finish. */
	LS_WAIT_FINISH,
	LS_WAIT_JOURNALS,	/* GFS2 blocks locking until the journals are replayed */
	/* GFS2 is unblocked, and the daemon will soon call gfs2_thaw_glocks(). */
	LS_THAW_PENDING,
	LS_RUNNING,
};

/*
 * Whether the daemon overrides GFS2's blocking of lock requests (safety.rst, S9).
 * ls_on_group_start() begins with one of the first two states, and ls_on_group_stop() returns to
 * UNBLOCK_NONE.
 *
 *   UNDECIDED -> NEEDED  no member's GFS2 can replay the journals, so a daemon must replay them
 *   UNDECIDED -> NONE    another member's GFS2 will replay them
 *   NEEDED    -> DONE    the recovery has finished
 *   NONE      -> DONE    the recovery has finished, and a member reports all journals replayed
 */
enum unblock_state {
	UNBLOCK_NONE,
	UNBLOCK_UNDECIDED,	/* the local mount is stuck; see gfs2_mount_is_blocked() */
	UNBLOCK_NEEDED,
	/* The daemon has unblocked GFS2, and must block it again when the lockspace stops. */
	UNBLOCK_DONE,
};

struct lockspace {
	const char *cluster;
	char name[DLM_NAME_MAX + 1];
	int wake_fd;			/* eventfd that wakes the thread */

	/* The fields from @next to @journal_map are written under lockspaces_lock. */
	struct lockspace *next;
	struct vcs_listener *listener;
	enum ls_state state;
	bool waiting;			/* the thread is sleeping, so a handover is possible */
	/* The lockspace's thread is replaying journals. See ls_set_in_replay(). */
	bool in_replay;
	bool leave_requested;
	/* A uevent reported that GFS2 replayed a journal. The lockspace's thread clears this. */
	bool replay_succeeded;
	/* A uevent reported that GFS2 skipped a journal. The lockspace's thread clears this. */
	bool replay_skipped;
	struct member_list member_list;
	/* The cause of a stalled journal replay, as set by ls_update_replay_stall(). */
	enum stall stall;
	/* Within this struct, the lock protects only the entries array. */
	struct journal_map journal_map;

	int rejection;			/* error with which the mount must fail, or 0 */
	/* True once the first recovery has started, in this daemon or before a handover. */
	bool has_joined;
	struct lockspace_disk disk;
	struct plock_sync plocks;
	struct journal journal;
	struct orphans orphans;
	struct stall_monitor monitor;
	struct saved_change saved;

	/* GFS2 has not resumed locking since the DLM last reported a node failure */
	bool replay_pending;
	/*
	 * Since the last node failure, GFS2 has found that all journals are replayed. This flag is
	 * stricter than !@replay_pending: the flag stays false if the mount is incomplete or has
	 * withdrawn, because GFS2 can then be unblocked although a journal is still dirty.
	 */
	bool has_resumed;
	/*
	 * Bitmaps of the journals of failed members that no other member can have taken since.
	 * A journal moves from the first to the second once GFS2 has found it replayed; see
	 * ls_mark_replayed_journals_clean().
	 */
	uint64_t failed_jids;
	uint64_t replayed_jids;
	/* GFS2 may skip a journal replay in this recovery; see ls_guard_against_lost_journal() */
	bool may_forget_journal;
	/* This recovery may make the local mount the first mounter of its filesystem. */
	bool may_mount_first;
	bool will_miss_failure;		/* the DLM will not report a failed member to GFS2 */
	enum unblock_state unblock;
	/* The daemon has reported to the core that @listener is waiting for journal replay. */
	bool wait_reported;
	int poll_ms;
	uint64_t queried_until_ms;	/* other DLMs may send status queries until this time */
	uint64_t started_ms;		/* when the latest recovery started */
	uint64_t thaw_at_ms;		/* when LS_THAW_PENDING ends */
	/* PID of the kernel thread that replay_is_in_progress() last found, or 0. */
	pid_t replay_worker;
};

extern pthread_mutex_t lockspaces_lock;

static inline bool ls_gfs2_is_unblocked(const struct lockspace *ls)
{
	return ls->state == LS_THAW_PENDING || ls->state == LS_RUNNING;
}

/* lockspace_thread.c */

/* Join the lockspace's group. Returns 0, or the error with which the mount must fail. */
int ls_join_group(struct lockspace *ls);
/*
 * Run the lockspace's event loop until this node leaves the lockspace. Returns 0, or the error with
 * which the mount must fail.
 */
int ls_run_event_loop(struct lockspace *ls);

/* recovery.c */

extern const struct vcs_listener_ops ls_ops;

/* Stop the DLM, and abandon the current recovery. */
void ls_stop(struct lockspace *ls);
void ls_log_join_failure_or_exit(const struct lockspace *ls, bool level_differs,
				 const char *reason);
/* Advance the recovery as far as possible. Returns false if a send must be retried later. */
bool ls_advance_recovery(struct lockspace *ls);

#endif
