/* SPDX-License-Identifier: GPL-2.0-only */
/* State and control of the GFS2 filesystem, if any, that uses the lockspace @ls_name. */
#ifndef DLMD_GFS2_H
#define DLMD_GFS2_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

bool gfs2_exists(const char *cluster, const char *ls_name);
bool gfs2_is_withdrawn(const char *cluster, const char *ls_name);
/* Return true if any node has requested a freeze, whether or not the freeze is complete. */
bool gfs2_is_freezing(const char *cluster, const char *ls_name);
/* Return true if a local fsfreeze has completed and has not been thawed. */
bool gfs2_is_freeze_initiator(const char *cluster, const char *ls_name);

/* The request counters of a block device. All are 0 if its statistics are disabled. */
struct disk_activity {
	uint64_t reads_completed, writes_completed;
	unsigned int reads_in_flight, writes_in_flight;
};

bool disk_get_activity(dev_t device, struct disk_activity *activity);
/* Acknowledge a withdrawal, so that GFS2 does not wait for a helper to isolate the disk. */
void gfs2_ack_withdraw(const char *cluster, const char *ls_name);

enum gfs2_lock_state {
	GFS2_LOCKS_BLOCKED,
	GFS2_LOCKS_UNBLOCKED,
	GFS2_LOCKS_RECOVERED,	/* unblocked, and GFS2 has seen all journals recovered */
};

/*
 * Return whether GFS2 blocks its locks, as it does after DLM recovery until the journals of failed
 * nodes are replayed. Unblock a withdrawn filesystem, which would otherwise stay blocked forever.
 */
enum gfs2_lock_state gfs2_check_locks(const char *cluster, const char *ls_name);
/*
 * Return true if a mount was still acquiring its journal when the DLM stopped. GFS2 then blocks its
 * locks until the journals of failed nodes are replayed, but cannot replay them before it has its
 * own. The mount hangs unless the daemon unblocks it after the replay.
 */
bool gfs2_mount_is_blocked(const char *cluster, const char *ls_name);
/* Return true if GFS2 blocks its locks only because journals await replay. */
bool gfs2_waits_for_replay(const char *cluster, const char *ls_name);
bool gfs2_unblock(const char *cluster, const char *ls_name);
/*
 * Thaw the glocks again, unless GFS2 is blocked. GFS2 freezes the glocks that it is granted while
 * blocked, and its own thaw can miss a concurrent grant. Only the thread that stops the lockspace
 * may call this, because a concurrent stop would be undone.
 */
void gfs2_thaw_glocks(const char *cluster, const char *ls_name);
/* Block GFS2's locks. Returns false on failure, in which case GFS2 may still use them. */
bool gfs2_block(const char *cluster, const char *ls_name);
/* Return true if GFS2 has its own journal and can replay those of other nodes. */
bool gfs2_is_ready(const char *cluster, const char *ls_name);
/* Return the filesystem's block device, or 0 if there is no GFS2 filesystem. */
dev_t gfs2_get_device(const char *cluster, const char *ls_name);
/* Special results of gfs2_get_jid(), which otherwise returns the local journal ID. */
enum {
	JID_NONE = -1,			/* not assigned yet, or a spectator mount */
	JID_UNKNOWN = -2,
};

int gfs2_get_jid(const char *cluster, const char *ls_name);
/* Return true while GFS2 replays journals because another node has withdrawn. */
bool gfs2_in_remote_withdraw(const char *cluster, const char *ls_name);
/*
 * Make GFS2 replay another node's journal; a uevent reports the result. Fails if GFS2 cannot replay
 * that journal, or if the mount is incomplete, in which case the write would block.
 */
bool gfs2_start_replay(const char *cluster, const char *ls_name, uint32_t jid);

#endif
