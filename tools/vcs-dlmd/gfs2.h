/* SPDX-License-Identifier: GPL-2.0-only */
/* State and control of the GFS2 filesystem, if any, that uses the lockspace @ls_name. */
#ifndef DLMD_GFS2_H
#define DLMD_GFS2_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

bool gfs2_exists(const char *cluster, const char *ls_name);
bool gfs2_is_spectator(const char *cluster, const char *ls_name);
/* Return true if a mount needs a journal, and has not been assigned one yet. */
bool gfs2_waits_for_journal_id(const char *cluster, const char *ls_name);
/* Return true if any node has requested a freeze, whether or not the freeze is complete. */
bool gfs2_is_freezing(const char *cluster, const char *ls_name);
/* Return true if fsfreeze was run on this node, and the filesystem is still frozen. */
bool gfs2_is_freeze_initiator(const char *cluster, const char *ls_name);
/*
 * Return true if a freeze has begun on this node and is not complete. Always returns false on Linux
 * 6.1, whose sysfs does not show whether a freeze requested by another node has completed.
 */
bool gfs2_freeze_is_unfinished(const char *cluster, const char *ls_name);

/* The request counters of a block device. All are 0 if its statistics are disabled. */
struct disk_activity {
	uint64_t reads_completed, writes_completed;
	unsigned int reads_in_flight, writes_in_flight;
};

bool disk_get_activity(dev_t device, struct disk_activity *activity);
/* Return true during a log flush, replay or transaction. @dir is the filesystem's sysfs path. */
bool gfs2_log_flush_lock_is_held(const char *dir);
/*
 * Call gfs2_log_flush_lock_is_held() for all GFS2 filesystems on this node. Returns the results as
 * a bitmap that is indexed by a hash of the filesystem's name.
 */
uint64_t gfs2_get_held_log_flush_locks(void);

enum gfs2_withdrawal {
	GFS2_NOT_WITHDRAWN,
	/* GFS2 withdrew early in the mount, before it wrote to the disk. */
	GFS2_WITHDRAWN_IN_MOUNT,
	GFS2_WITHDRAWN_IN_USE,
};

enum gfs2_withdrawal gfs2_get_withdrawal(const char *cluster, const char *ls_name);
/* Acknowledge a withdrawal, so that GFS2 goes on to release its lockspace. */
void gfs2_ack_withdraw(const char *cluster, const char *ls_name);

enum gfs2_lock_state {
	GFS2_LOCKS_BLOCKED,
	GFS2_LOCKS_UNBLOCKED,
	/* GFS2 is unblocked, and has found that all journals are recovered. */
	GFS2_LOCKS_RECOVERED,
};

/*
 * Return whether GFS2 blocks lock requests, as it does until the journals of failed nodes have been
 * replayed. After GFS2_WITHDRAWN_IN_MOUNT, also unblock GFS2, because the mount would otherwise
 * stay blocked forever.
 */
enum gfs2_lock_state gfs2_poll_and_unblock_if_withdrawn(const char *cluster, const char *ls_name);
/*
 * Return true if a mount is stuck because the DLM stopped before the mount was complete.
 *
 * GFS2 then blocks locking until the journals of failed nodes are replayed, but cannot replay them
 * before it has made its own journal writable. To break this deadlock, the daemon must unblock GFS2
 * once the journals have been replayed.
 */
bool gfs2_mount_is_blocked(const char *cluster, const char *ls_name);
/* Return true if GFS2 has a journal ID and is blocking locking until journals are replayed. */
bool gfs2_waits_for_replay(const char *cluster, const char *ls_name);
bool gfs2_unblock(const char *cluster, const char *ls_name);
/*
 * Thaw any glocks that are still frozen, unless GFS2 is blocked. GFS2 freezes a glock that is
 * granted while locking is blocked, and can fail to thaw the glock afterwards. Call only from the
 * thread that stops the lockspace: a call that races with a stop would unblock GFS2 again.
 */
void gfs2_thaw_glocks(const char *cluster, const char *ls_name);
/* Make GFS2 block lock requests. Returns false on failure; GFS2 may then continue locking. */
bool gfs2_block(const char *cluster, const char *ls_name);
/* Return true if the mount has acquired its own journal, and has replayed it if necessary. */
bool gfs2_journal_is_checked(const char *cluster, const char *ls_name);
/* Return true if the mount is complete and read-write, so that GFS2 can replay a dirty journal. */
bool gfs2_is_writable(const char *cluster, const char *ls_name);
/* Return true while a write to any journal, the local one or a replayed one, is in flight. */
bool gfs2_is_writing_log(const char *cluster, const char *ls_name);
/* Return the filesystem's block device, or 0 if there is no GFS2 filesystem. */
dev_t gfs2_get_device(const char *cluster, const char *ls_name);
/* Special results of gfs2_get_jid(), which otherwise returns the local journal ID. */
enum {
	/* No journal is assigned yet, or this is a spectator mount. */
	JID_NONE = -1,
	JID_UNKNOWN = -2,
};

int gfs2_get_jid(const char *cluster, const char *ls_name);
/* Return true while GFS2 is replaying journals because another node has withdrawn. */
bool gfs2_in_remote_withdraw(const char *cluster, const char *ls_name);

#endif
