/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * What the kernel of this node has asked about POSIX locks, and was not answered: in order, and by
 * numbers that the requests carry through the group.
 */
#ifndef DLMD_ASKED_H
#define DLMD_ASKED_H

#include <linux/dlm_plock.h>
#include <stdbool.h>
#include <stddef.h>
#include <sys/queue.h>
#include <time.h>

struct plock_op {
	TAILQ_ENTRY(plock_op) entry;
	TAILQ_ENTRY(plock_op) type_entry;	/* in closes, or in waits */
	struct dlm_plock_info info;	/* as the kernel has said it; in rv the number */
	bool refused;			/* there are too many locks */
	struct timespec start_time;	/* CLOCK_MONOTONIC */
};

TAILQ_HEAD(plock_op_list, plock_op);

struct op_queue {
	struct plock_op_list all;
	struct plock_op_list closes;	/* those of them for which the kernel waits for no answer */
	struct plock_op_list waiters;	/* those of F_SETLKW */
	struct plock_op *unsent;	/* this one and those behind it; NULL: none */
	void *by_id;			/* of tsearch() */
	size_t nr;
	int last_id;
};

void op_queue_init(struct op_queue *queue);
/* NULL: no memory. */
struct plock_op *op_queue_add(struct op_queue *queue,
			      const struct dlm_plock_info *info);
void op_queue_remove(struct op_queue *queue, struct plock_op *op);
/* NULL: it was answered. */
struct plock_op *op_queue_find(const struct op_queue *queue, int id);
/* It was sent, and is to be sent again, after all others. */
void op_queue_resend(struct op_queue *queue, struct plock_op *op);
/* A lock that the owner and process of @close wait for on its file; NULL: none. */
struct plock_op *op_queue_find_waiter(const struct op_queue *queue,
				      const struct dlm_plock_info *close);
/* Does the owner of @range ask for a lock there without waiting for it? */
bool op_queue_has_trylock(const struct op_queue *queue, const struct dlm_plock_info *range);
/* The last time that the owner of @lock has closed the file; NULL: all know of each. */
const struct plock_op *op_queue_find_close(const struct op_queue *queue,
					   const struct dlm_plock_info *lock);

#endif
