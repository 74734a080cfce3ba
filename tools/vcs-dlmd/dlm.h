/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The files by which the kernel's DLM is told what it needs to know: configfs says where nodes
 * are, and who is in a lockspace; sysfs stops and starts lockspaces.
 *
 * What fails is logged. Several threads may call these for different lockspaces.
 */
#ifndef DLMD_DLM_H
#define DLMD_DLM_H

#include <libvcs.h>
#include <sys/types.h>

#define DLM_NAME_MAX	64	/* of a lockspace */

typedef void (*dlm_ls_fn)(const char *name, void *arg);

/*
 * For a daemon that begins, while there is no lockspace. @cluster: what stands before the colon in
 * "mkfs.gfs2 -t".
 */
bool dlm_init_cluster(const char *cluster);
/* A daemon has told it to. */
bool dlm_cluster_name_is(const char *cluster);

/* Nodes, by their numbers. Without the local one no lockspace can be made. */
bool dlm_add_comm(uint32_t nodeid, const struct sockaddr_storage *addr,
		  bool local);
void dlm_del_comm(uint32_t nodeid);

/* The lockspaces of the kernel. */
void dlm_for_each_ls(dlm_ls_fn fn, void *arg);
bool dlm_ls_exists(const char *ls_name);
bool dlm_has_lockspaces(void);
/* It was never started. */
bool dlm_ls_is_new(const char *ls_name);
/* By which messages of the DLM, and requests for POSIX locks, name it; the same on all nodes. */
uint32_t dlm_ls_global_id(const char *ls_name);

/*
 * No lock is granted until it is started. Waits for the requests that are being worked on. False:
 * it may still grant them.
 */
bool dlm_ls_stop(const char *ls_name);
/*
 * With the members of @change, from now on: its locks are recovered. @old_members: those that it was
 * started with last. False: the DLM may have others than these.
 */
struct dlm_members {
	const struct vcs_group_member *members;
	size_t nr;
};

bool dlm_ls_start(const char *ls_name, const struct dlm_members *old_members,
		  const struct vcs_group_change *change);
/* How far the DLM of this node has come since dlm_ls_start(). */
enum dlm_progress {
	DLM_PINGING_MEMBERS,	/* the members; it has taken out those who are none any longer */
	DLM_RECOVERING,
	DLM_RECOVERED,	/* this node's part */
};

enum dlm_progress dlm_ls_progress(const char *ls_name);
/*
 * The kernel waits until this node is in the group, or out of it; @err: it may not come in. Once
 * for each time that it waits: the next wait would end at once.
 */
void dlm_ls_event_done(const char *ls_name, int err);
/* The members of a lockspace: it has some from dlm_ls_start() to dlm_ls_clear_members(). */
void dlm_ls_clear_members(const char *ls_name);
bool dlm_ls_has_members(const char *ls_name);

/*
 * Does the DLM have the others replay the journal of this node, a member, though the node stays?
 * Since Linux 6.18.
 */
bool dlm_has_release_recover(const char *ls_name, uint32_t nodeid);

/* Is it one of GFS2? Others leave no journal that the DLM has to know. */
bool gfs2_exists(const char *cluster, const char *ls_name);
/* Has GFS2 given up after an error? */
bool gfs2_is_withdrawn(const char *cluster, const char *ls_name);
/* Has a freeze begun, at the request of this node or another? It may be complete. */
bool gfs2_is_freezing(const char *cluster, const char *ls_name);
/* Has fsfreeze on this node completed, without a thaw since? */
bool gfs2_is_freeze_initiator(const char *cluster, const char *ls_name);

/* The request counters of a block device. All are 0 if its statistics are disabled. */
struct disk_activity {
	uint64_t reads_completed, writes_completed;
	unsigned int reads_in_flight, writes_in_flight;
};

bool disk_get_activity(dev_t device, struct disk_activity *activity);
/* GFS2 waits for a program that could cut it off from the disk; there is none. */
void gfs2_ack_withdraw(const char *cluster, const char *ls_name);
/* May GFS2 use its locks? */
enum gfs2_lock_state {
	GFS2_LOCKS_BLOCKED,
	GFS2_LOCKS_UNBLOCKED,
	GFS2_LOCKS_RECOVERED,	/* and GFS2 has seen that the journals of the dead are replayed */
};

/*
 * The DLM has recovered, and GFS2 uses no lock until the journals of the dead are replayed. One
 * that withdraws meanwhile does not hear that, and would wait for ever: it may use its locks at
 * once.
 */
enum gfs2_lock_state gfs2_check_locks(const char *cluster, const char *ls_name);
/*
 * A mount looks for its journal, and the DLM has stopped: GFS2 holds back its locks until the
 * journals of the dead are replayed, and replays them itself when it has found its own. It waits
 * for ever, unless it may use its locks once another has replayed them.
 */
bool gfs2_mount_is_blocked(const char *cluster, const char *ls_name);
/* GFS2 holds back its locks for the journals of the dead, and for no other reason. */
bool gfs2_waits_for_replay(const char *cluster, const char *ls_name);
bool gfs2_unblock(const char *cluster, const char *ls_name);
/*
 * GFS2 freezes the locks that it gets while it is blocked. Its thaw can miss a lock that arrives in
 * that very moment, so this thaws them again. A blocked GFS2 stays blocked. Only for the thread
 * that stops the lockspace: a stop in the middle of this call would be undone.
 */
void gfs2_thaw_glocks(const char *cluster, const char *ls_name);
/* False: GFS2 may still use its locks. */
bool gfs2_block(const char *cluster, const char *ls_name);
/* GFS2 has found its journal, and replays those of others. */
bool gfs2_is_ready(const char *cluster, const char *ls_name);
/* The block device of the filesystem; 0: it is no GFS2. */
dev_t gfs2_get_device(const char *cluster, const char *ls_name);
/* The number of the journal that GFS2 uses here, or one of these. */
enum {
	JID_NONE = -1,			/* it has not come so far, or does not write */
	JID_UNKNOWN = -2,
};

int gfs2_get_jid(const char *cluster, const char *ls_name);
/* Is GFS2 replaying journals because a filesystem has withdrawn elsewhere? */
bool gfs2_in_remote_withdraw(const char *cluster, const char *ls_name);
/*
 * GFS2 replays the journal of another node; a uevent says when it has. False: it is not mounted
 * yet, and would let the caller wait for that; or it cannot replay that journal.
 */
bool gfs2_start_replay(const char *cluster, const char *ls_name, uint32_t jid);

#endif
