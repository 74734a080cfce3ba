/* SPDX-License-Identifier: GPL-2.0-only */
/* A request from the local kernel that has not completed yet. */
#ifndef DLMD_ASKED_H
#define DLMD_ASKED_H

#include <linux/dlm_plock.h>
#include <stdbool.h>
#include <stddef.h>
#include <sys/queue.h>
#include <time.h>

struct plock_op {
	TAILQ_ENTRY(plock_op) entry;
	TAILQ_ENTRY(plock_op) type_entry;	/* in op_queue.closes or op_queue.waiters */
	struct dlm_plock_info info;	/* as read from the kernel; rv holds the operation's ID */
	bool refused;			/* a lock limit was exceeded */
	struct timespec start_time;	/* CLOCK_MONOTONIC */
};

TAILQ_HEAD(plock_op_list, plock_op);

struct op_queue {
	struct plock_op_list all;
	struct plock_op_list closes;	/* operations for which the kernel expects no reply */
	struct plock_op_list waiters;	/* F_SETLKW operations */
	struct plock_op *unsent;	/* first operation not yet sent, or NULL */
	void *by_id;			/* tsearch() tree */
	size_t nr;
	int last_id;
};

void op_queue_init(struct op_queue *queue);
struct plock_op *op_queue_add(struct op_queue *queue,
			      const struct dlm_plock_info *info);
void op_queue_remove(struct op_queue *queue, struct plock_op *op);
struct plock_op *op_queue_find(const struct op_queue *queue, int id);
/* Move an operation that was already sent to the tail, so that it is sent again. */
void op_queue_resend(struct op_queue *queue, struct plock_op *op);
/* Find a blocked lock request with the same file, owner and process as @close. */
struct plock_op *op_queue_find_waiter(const struct op_queue *queue,
				      const struct dlm_plock_info *close);
/* Return true if the owner of @range has a non-blocking lock request pending in that range. */
bool op_queue_has_trylock(const struct op_queue *queue, const struct dlm_plock_info *range);
/* Find the latest pending close of the file by the owner of @lock. */
const struct plock_op *op_queue_find_close(const struct op_queue *queue,
					   const struct dlm_plock_info *lock);

#endif
