/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * POSIX locks of one lockspace, which the kernel leaves to user space. A request goes to the group
 * as a message. All members apply the same requests in the same order, and the one that has asked
 * answers its kernel.
 *
 * Each member knows for certain what its own kernel was granted. In each round all tell that, and
 * begin a new table with it: so the locks of a node that has gone are free, and who joins knows
 * all others. What was asked and not answered by then is asked again.
 *
 * For the thread of the lockspace, but where another is named.
 */
#ifndef DLMD_POSIX_H
#define DLMD_POSIX_H

#include <libvcs.h>
#include <stdio.h>
#include "asked.h"
#include "handover.h"
#include "owners.h"
#include "plock.h"

#define KILL_RECORDS_MAX	256	/* so many processes are remembered, the last ones */

/* Killed threads of one process, of which the kernel may yet tell. */
struct kill_record {
	struct dlm_plock_info close;	/* what it said of the first one */
	size_t nr;
};

struct plock_sync {
	const char *ls_name;
	dev_t device;			/* of the filesystem, before its first lock; 0 unknown */
	struct vcs_group *group;
	uint32_t local;			/* nodeid */
	struct plock_table all;
	uint64_t recovery_seq;			/* in which @all has begun; requests name it */
	struct dlm_plock_info *snapshot;	/* what this one tells; NULL: it has */
	size_t snapshot_len;
	size_t snapshot_pos;

	/* Below the lock of posix.c: */
	struct plock_table own;		/* what the kernel of this node holds */
	struct op_queue ops;
	struct accounts accounts;	/* of both */
	struct kill_record kills[KILL_RECORDS_MAX];
	size_t next_kill;
	bool limit_logged;		/* and that is logged */
};

void plock_sync_init(struct plock_sync *ps, const char *ls_name);
/* What the kernel of this node holds and asks for; while no other thread runs. */
void plock_sync_transfer(struct plock_sync *ps, struct handover *h);
/* The lockspace has gone. */
void plock_sync_destroy(struct plock_sync *ps);

void plock_sync_start_recovery(struct plock_sync *ps, const struct vcs_group_change *change);
/*
 * This member has told the others what it holds, and may be done with the round. The round finishes
 * after all messages of it, so a member without locks says nothing.
 */
bool plock_sync_state_sent(const struct plock_sync *ps);
void plock_sync_receive(struct plock_sync *ps, const void *data, size_t len);
/*
 * Sends what can be sent. False: there is more, to be sent when a message has come, or in a while.
 */
bool plock_sync_send(struct plock_sync *ps);

/* For the main thread. The device by which the kernel asks. */
void plock_sync_set_device(int fd);
/*
 * Takes what was asked there; @find: the lockspace with this id, NULL none. False: there may be
 * more, but other threads need their turn.
 */
bool plock_sync_read_device(struct plock_sync *(*find)(uint32_t id));
/*
 * Who waits for a lock, a line each: number of the file, first and last byte; nodeid, pid, since
 * when (CLOCK_MONOTONIC; 0: only that node knows); nodeid and pid of one that has it; lockspace.
 */
void plock_sync_show(struct plock_sync *ps, FILE *out);

#endif
