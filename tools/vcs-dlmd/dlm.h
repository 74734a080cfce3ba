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

typedef void (*dlm_each_fn)(const char *name, void *arg);

/*
 * For a daemon that begins, while there is no lockspace. @cluster: what stands before the colon in
 * "mkfs.gfs2 -t".
 */
bool dlm_start_cluster(const char *cluster);
/* A daemon has told it to. */
bool dlm_follows(const char *cluster);

/* Nodes, by their numbers. Without the local one no lockspace can be made. */
bool dlm_add_node(uint32_t nodeid, const struct sockaddr_storage *addr,
		  bool local);
void dlm_drop_node(uint32_t nodeid);

/* The lockspaces of the kernel. */
void dlm_each_space(dlm_each_fn fn, void *arg);
bool dlm_has_space(const char *space);
bool dlm_has_spaces(void);
/* It was never started. */
bool dlm_is_new(const char *space);
/* By which messages of the DLM, and requests for POSIX locks, name it; the same on all nodes. */
uint32_t dlm_space_id(const char *space);

/*
 * No lock is granted until it is started. Waits for the requests that are being worked on. False:
 * it may still grant them.
 */
bool dlm_stop(const char *space);
/*
 * With the members of @change, from now on: its locks are recovered. @before: those that it was
 * started with last. False: the DLM may have others than these.
 */
struct dlm_members {
	const struct vcs_group_member *members;
	size_t nr;
};

bool dlm_start(const char *space, const struct dlm_members *before,
	       const struct vcs_group_change *change);
/* How far the DLM of this node has come since dlm_start(). */
enum dlm_progress {
	DLM_CALLS,	/* the members; it has taken out those who are none any longer */
	DLM_RECOVERS,
	DLM_RECOVERED,	/* this node's part */
};

enum dlm_progress dlm_progress(const char *space);
/*
 * The kernel waits until this node is in the group, or out of it; @err: it may not come in. Once
 * for each time that it waits: the next wait would end at once.
 */
void dlm_answer(const char *space, int err);
/* The members of a lockspace: it has some from dlm_start() to dlm_forget(). */
void dlm_forget(const char *space);
bool dlm_has_members(const char *space);

/*
 * Does the DLM have the others replay the journal of this node, a member, though the node stays?
 * Since Linux 6.18.
 */
bool dlm_can_fail(const char *space, uint32_t nodeid);

/* Is it one of GFS2? Others leave no journal that the DLM has to know. */
bool dlm_is_gfs2(const char *cluster, const char *space);
/* Has GFS2 given up after an error? */
bool dlm_is_withdrawn(const char *cluster, const char *space);
/* Has a freeze begun, at the request of this node or another? It may be complete. */
bool dlm_is_freezing(const char *cluster, const char *space);
/* Has fsfreeze on this node completed, without a thaw since? */
bool dlm_is_freeze_initiator(const char *cluster, const char *space);

/* The request counters of a block device. All are 0 if its statistics are disabled. */
struct disk_activity {
	uint64_t reads_completed, writes_completed;
	unsigned int reads_in_flight, writes_in_flight;
};

bool dlm_disk_activity(dev_t device, struct disk_activity *activity);
/* GFS2 waits for a program that could cut it off from the disk; there is none. */
void dlm_answer_withdrawal(const char *cluster, const char *space);
/* May GFS2 use its locks? */
enum dlm_locks {
	DLM_BLOCKED,
	DLM_FREE,
	DLM_REPLAYED,		/* and GFS2 has seen that the journals of the dead are replayed */
};

/*
 * The DLM has recovered, and GFS2 uses no lock until the journals of the dead are replayed. One
 * that withdraws meanwhile does not hear that, and would wait for ever: it may use its locks at
 * once.
 */
enum dlm_locks dlm_look_at_locks(const char *cluster, const char *space);
/*
 * A mount looks for its journal, and the DLM has stopped: GFS2 holds back its locks until the
 * journals of the dead are replayed, and replays them itself when it has found its own. It waits
 * for ever, unless it may use its locks once another has replayed them.
 */
bool dlm_seeks_journal(const char *cluster, const char *space);
/* GFS2 holds back its locks for the journals of the dead, and for no other reason. */
bool dlm_awaits_journals(const char *cluster, const char *space);
bool dlm_unblock(const char *cluster, const char *space);
/*
 * GFS2 freezes the locks that it gets while it is blocked. Its thaw can miss a lock that arrives in
 * that very moment, so this thaws them again. A blocked GFS2 stays blocked. Only for the thread
 * that stops the lockspace: a stop in the middle of this call would be undone.
 */
void dlm_thaw(const char *cluster, const char *space);
/* False: GFS2 may still use its locks. */
bool dlm_block(const char *cluster, const char *space);
/* GFS2 has found its journal, and replays those of others. */
bool dlm_is_ready(const char *cluster, const char *space);
/* The block device of the filesystem; 0: it is no GFS2. */
dev_t dlm_device(const char *cluster, const char *space);
/* The number of the journal that GFS2 uses here, or one of these. */
enum {
	DLM_JOURNAL_NONE = -1,		/* it has not come so far, or does not write */
	DLM_JOURNAL_UNKNOWN = -2,
};

int dlm_journal(const char *cluster, const char *space);
/* Is GFS2 replaying journals because a filesystem has withdrawn elsewhere? */
bool dlm_replays(const char *cluster, const char *space);
/*
 * GFS2 replays the journal of another node; a uevent says when it has. False: it is not mounted
 * yet, and would let the caller wait for that; or it cannot replay that journal.
 */
bool dlm_replay(const char *cluster, const char *space, uint32_t journal);

#endif
