/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Decides with the other members when a request for a POSIX lock is granted. This file does no I/O.
 * The caller serializes all access.
 */
#ifndef VCS_DLM_PLOCK_QUEUE_H
#define VCS_DLM_PLOCK_QUEUE_H

#include <linux/list.h>
#include <linux/vcs.h>

#include "plock_msg.h"

/* The promises for this many files without requests are kept. Each takes 96 bytes. */
#define PLOCK_IDLE_QUEUES_MAX	10000

struct plock_answer;
struct plock_queues;

/* A local request, or an open ask of a peer. Zero it, and set @lock but for the stamp. */
struct plock_request {
	struct list_head node;
	struct plock lock;
	bool is_interrupted;
	bool is_blocked;		/* for an ask: the peer has been told so */
	struct plock blocker;		/* the part of a lock that is in the way */
	struct plock_answer *answers;	/* one for each peer, once one has been asked */
};

/* The requests on one file. */
struct plock_queue {
	struct rb_node by_number;
	struct list_head node;		/* in plock_queues.busy or .idle */
	u64 number;
	u64 promises;			/* a bit for each peer that need not be asked */
	struct list_head requests;	/* oldest first */
	bool is_idle;
};

struct plock_queue_ops {
	void (*send)(struct plock_queues *queues, u32 nodeid, struct plock_msg *msg);
	/*
	 * A local request has left its queue. With the result 0, its lock may be added to the table
	 * during this call, and only then. -EAGAIN comes with the @conflict.
	 */
	void (*complete)(struct plock_queues *queues, struct plock_request *request, int result,
			 const struct plock *conflict);
};

struct plock_peer {
	u32 nodeid;
	u64 permits_given;
	u64 permits_seen;
};

struct plock_queues {
	const struct plock_queue_ops *ops;
	const struct plock_table *table;
	u32 local_nodeid;
	u64 clock;			/* the highest stamp that this node has seen */
	bool may_grant;
	struct rb_root by_number;
	struct list_head busy;
	struct list_head idle;		/* least recently used first */
	unsigned int nr_idle;
	unsigned int max_idle;
	unsigned int nr_peers;
	struct plock_peer peers[VCS_GROUP_MEMBERS_MAX];
};

void plock_queues_init(struct plock_queues *queues, const struct plock_queue_ops *ops,
		       const struct plock_table *table, u32 local_nodeid);
/*
 * Forget all peers and what they have said, and take @members as the new ones. Granting must be
 * suspended, and the caller must drop all messages that were sent before their sender's reset.
 */
void plock_queues_reset(struct plock_queues *queues, const struct vcs_group_member *members,
			u32 nr_members);
void plock_queues_allow_grants(struct plock_queues *queues, bool may_grant);
/* Complete all local requests with @error, and free everything. */
void plock_queues_abort(struct plock_queues *queues, int error);
/* Returns the index of @nodeid in @queues->peers, or -1. */
int plock_queues_find_peer(const struct plock_queues *queues, u32 nodeid);
/* Returns NULL if nothing is known of the file. */
struct plock_queue *plock_queue_find(const struct plock_queues *queues, u64 number);

/* Each of the following may complete any local request on the file. */

void plock_queue_submit(struct plock_queues *queues, struct plock_request *request);
void plock_queue_cancel(struct plock_queues *queues, struct plock_request *request, int error);
/* Complete @request with -ERESTARTSYS as soon as it waits for a lock or for a recovery. */
void plock_queue_interrupt(struct plock_queues *queues, struct plock_request *request);
/* Call this after @range has been unlocked in the table. */
void plock_queue_unlocked(struct plock_queues *queues, const struct plock *range);
void plock_queue_receive(struct plock_queues *queues, unsigned int peer,
			 const struct plock_msg *msg);

#endif
