/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Replication of a lockspace's POSIX locks, which the DLM leaves to user space. Each request is
 * sent as a group message. All members apply the same requests in the same order, and the
 * requesting node replies to its kernel.
 *
 * Each member is authoritative for the locks granted to its own kernel. In every recovery, all
 * members send a snapshot of these locks and rebuild the table from the snapshots. Rebuilding drops
 * the locks of departed nodes and gives new members a complete table. Pending requests are then
 * sent again.
 *
 * Unless noted otherwise, only the lockspace's thread calls these functions.
 */
#ifndef DLMD_PLOCK_SYNC_H
#define DLMD_PLOCK_SYNC_H

#include <libvcs.h>
#include <linux/dlm_plock.h>
#include <stdio.h>
#include <sys/queue.h>
#include <sys/types.h>
#include <time.h>
#include "handover.h"
#include "plock.h"

/* A request from the local kernel that has not completed yet. */
struct plock_op {
	TAILQ_ENTRY(plock_op) entry;
	/* Links the operation into op_queue.closes or op_queue.waiters. */
	TAILQ_ENTRY(plock_op) type_entry;
	/* The request as read from the kernel, except that info.rv holds the operation's ID. */
	struct dlm_plock_info info;
	/* The request exceeds a lock limit, and will fail with ENOLCK. */
	bool refused;
	struct timespec start_time;	/* when the request was queued (CLOCK_MONOTONIC) */
};

TAILQ_HEAD(plock_op_list, plock_op);

struct op_queue {
	struct plock_op_list all;
	struct plock_op_list closes;	/* operations for which the kernel expects no reply */
	struct plock_op_list waiters;	/* F_SETLKW operations */
	struct plock_op *unsent;	/* first operation not yet sent, or NULL */
	void *by_id;			/* tsearch() tree of all operations, by ID */
	size_t nr;
	int last_id;
};

void op_queue_remove(struct op_queue *queue, struct plock_op *op);

/*
 * The number of held and requested locks for each local lock owner and each user. A request has no
 * UID, so all locks of an owner are charged to the user whose process made the first request.
 */
struct plock_usage {
	/* Two tsearch() trees of struct plock_counter: one for lock owners and one for users. */
	void *owners;
	void *users;
};

struct plock_counter {
	__u64 id;		/* lock owner or UID */
	ssize_t nr;
	struct plock_counter *user;	/* for a lock owner, the counter of the owner's UID */
};

/* Size of the ring buffer of kill records. When it is full, the oldest record is overwritten. */
#define KILL_RECORDS_MAX	256

/*
 * Records that several threads of a process were killed in F_SETLKW. Up to @nr more close requests
 * may follow, one for each remaining thread.
 */
struct kill_record {
	struct dlm_plock_info close;	/* the close request that arrived first */
	size_t nr;
};

struct plock_sync {
	const char *ls_name;
	dev_t device;			/* filesystem's block device, or 0 if none */
	struct vcs_listener *listener;
	uint32_t local;			/* local node ID */
	struct plock_table all;
	uint64_t recovery_seq;		/* recovery in which @all was rebuilt */
	/* The local locks that this node must send in a recovery, or NULL once they are sent. */
	struct dlm_plock_info *snapshot;
	size_t snapshot_len;
	size_t snapshot_pos;
	/* The recovery has finished, so @all contains the locks of every member. */
	bool is_complete;
	bool has_previous;

	/* The fields below are protected by plock_mutex. */
	struct plock_table own;		/* locks that the local kernel holds */
	struct op_queue ops;
	struct plock_usage usage;	/* counts the locks in @own and @ops */
	struct kill_record kills[KILL_RECORDS_MAX];
	size_t next_kill;
	bool limit_logged;
	struct plock_table previous;	/* copy of @all from before the latest recovery */
	uint32_t failed[VCS_GROUP_MEMBERS_MAX];	/* nodes that failed after @previous was built */
	size_t nr_failed;
};

void plock_sync_init(struct plock_sync *ps, const char *ls_name);
/* Save or restore the local locks and requests in a handover. All other threads must be paused. */
void plock_sync_save_or_restore(struct plock_sync *ps, struct handover *h);
void plock_sync_destroy(struct plock_sync *ps);

void plock_sync_start_recovery(struct plock_sync *ps, const struct vcs_change *change);
void plock_sync_finish_recovery(struct plock_sync *ps);
/*
 * Return true once the snapshot of the local locks has been sent. An empty snapshot needs no
 * message, because a recovery finishes only after all of its messages have been delivered.
 */
bool plock_sync_snapshot_is_sent(const struct plock_sync *ps);
void plock_sync_receive(struct plock_sync *ps, const void *data, size_t len);
/* Send the snapshot and pending requests. Returns false if the caller must retry later. */
bool plock_sync_send_pending(struct plock_sync *ps);

/* Set the descriptor of /dev/dlm_plock. This and the functions below are for the main thread. */
void plock_sync_set_device(int fd);
/*
 * Read and queue the pending requests from /dev/dlm_plock. @find looks up a lockspace by its global
 * ID and may return NULL. Returns false if reading stopped early to let other threads run.
 */
bool plock_sync_read_device(struct plock_sync *(*find)(uint32_t id));
/*
 * Write one line for each waiter: inode number, first byte, last byte, the waiter's node ID, PID
 * and start time (CLOCK_MONOTONIC; 0 if remote), a holder's node ID and PID, and the lockspace.
 */
void plock_sync_show_waiters(struct plock_sync *ps, FILE *out);
/* Write DLMD_FAILED_LOCK and DLMD_FAILED_END lines for the failed nodes of the latest recovery. */
void plock_sync_show_failed_locks(struct plock_sync *ps, FILE *out);

#endif
