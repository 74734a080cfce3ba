/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The kernel's DLM: configfs holds node addresses ("comms") and lockspace members, and sysfs stops
 * and starts lockspaces. Errors are logged. Calls for different lockspaces may run concurrently.
 */
#ifndef DLMD_DLM_H
#define DLMD_DLM_H

#include <libvcs.h>
#include <sys/types.h>

#define DLM_NAME_MAX	64	/* maximum length of a lockspace name */

typedef void (*dlm_ls_fn)(const char *name, void *arg);

/* Call at startup, with no lockspace in use. @cluster is the name given to "mkfs.gfs2 -t". */
bool dlm_init_cluster(const char *cluster);
bool dlm_cluster_name_is(const char *cluster);

/* No lockspace can be created until the local node has been added. */
bool dlm_add_comm(uint32_t nodeid, const struct sockaddr_storage *addr,
		  bool local);
void dlm_del_comm(uint32_t nodeid);

void dlm_for_each_ls(dlm_ls_fn fn, void *arg);
bool dlm_ls_exists(const char *ls_name);
bool dlm_has_lockspaces(void);
/* Return true if the lockspace has never been started. */
bool dlm_ls_is_new(const char *ls_name);
/* The cluster-wide ID that identifies the lockspace in DLM messages and plock requests. */
uint32_t dlm_ls_global_id(const char *ls_name);

/*
 * Stop granting locks, and wait for requests in progress. On failure the DLM may still grant locks.
 */
bool dlm_ls_stop(const char *ls_name);
struct dlm_members {
	const struct vcs_group_member *members;
	size_t nr;
};

bool dlm_ls_start(const char *ls_name, const struct dlm_members *old_members,
		  const struct vcs_group_change *change);
/* Progress of the local DLM's recovery since dlm_ls_start(). */
enum dlm_progress {
	DLM_PINGING_MEMBERS,	/* departed members are already removed */
	DLM_RECOVERING,
	DLM_RECOVERED,	/* on this node */
};

enum dlm_progress dlm_ls_progress(const char *ls_name);
/*
 * Wake the kernel thread that waits for a join or leave to complete; a nonzero @err fails the join.
 * Call this exactly once for each wait, or the next wait ends immediately.
 */
void dlm_ls_event_done(const char *ls_name, int err);
/* A lockspace has members in configfs from dlm_ls_start() until this call. */
void dlm_ls_clear_members(const char *ls_name);
bool dlm_ls_has_members(const char *ls_name);

/*
 * Since Linux 6.18, the DLM can make the other members recover the journal of a node that leaves
 * the lockspace but stays in the cluster. @nodeid must be a member.
 */
bool dlm_has_release_recover(const char *ls_name, uint32_t nodeid);

/* Only lockspaces with a GFS2 filesystem have journals. */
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
/* GFS2 waits for a withdraw helper to isolate the disk. No helper is used, so just acknowledge. */
void gfs2_ack_withdraw(const char *cluster, const char *ls_name);
enum gfs2_lock_state {
	GFS2_LOCKS_BLOCKED,
	GFS2_LOCKS_UNBLOCKED,
	GFS2_LOCKS_RECOVERED,	/* unblocked, and GFS2 has seen all journals recovered */
};

/*
 * After DLM recovery, GFS2 blocks its locks until the journals of failed nodes are replayed. A
 * filesystem that withdraws meanwhile would stay blocked forever, so this function unblocks it.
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
 * GFS2 freezes the glocks that it is granted while blocked, and its thaw can miss a grant that
 * arrives concurrently. Thaw again; a blocked filesystem stays blocked. Only the thread that stops
 * the lockspace may call this, because a concurrent stop would be undone.
 */
void gfs2_thaw_glocks(const char *cluster, const char *ls_name);
/* On failure GFS2 may still use its locks. */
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
