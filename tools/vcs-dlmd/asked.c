// SPDX-License-Identifier: GPL-2.0-only
/* The queue of pending operations */
#include <search.h>
#include <stdlib.h>
#include "asked.h"

static int op_compare(const void *a, const void *b)
{
	const struct plock_op *one = a, *other = b;

	return one->info.rv < other->info.rv ? -1 : one->info.rv > other->info.rv;
}

void op_queue_init(struct op_queue *queue)
{
	*queue = (struct op_queue){ 0 };
	TAILQ_INIT(&queue->all);
	TAILQ_INIT(&queue->closes);
	TAILQ_INIT(&queue->waiters);
}

static void op_queue_append(struct op_queue *queue, struct plock_op *op)
{
	TAILQ_INSERT_TAIL(&queue->all, op, entry);
	if (!queue->unsent)
		queue->unsent = op;
}

struct plock_op *op_queue_add(struct op_queue *queue,
			      const struct dlm_plock_info *info)
{
	struct plock_op *op = calloc(1, sizeof(*op)), **found;

	if (!op)
		return NULL;
	op->info = *info;
	clock_gettime(CLOCK_MONOTONIC, &op->start_time);
	/* After a wraparound, skip IDs that long-waiting operations still use. */
	do {
		op->info.rv = (unsigned int)queue->last_id + 1;
		queue->last_id = op->info.rv;
		found = tsearch(op, &queue->by_id, op_compare);
	} while (found && *found != op);
	if (!found) {
		free(op);
		return NULL;
	}
	queue->nr++;
	if (info->flags)
		TAILQ_INSERT_TAIL(&queue->closes, op, type_entry);
	else if (info->wait)
		TAILQ_INSERT_TAIL(&queue->waiters, op, type_entry);
	op_queue_append(queue, op);
	return op;
}

void op_queue_remove(struct op_queue *queue, struct plock_op *op)
{
	if (queue->unsent == op)
		queue->unsent = TAILQ_NEXT(op, entry);
	TAILQ_REMOVE(&queue->all, op, entry);
	if (op->info.flags)
		TAILQ_REMOVE(&queue->closes, op, type_entry);
	else if (op->info.wait)
		TAILQ_REMOVE(&queue->waiters, op, type_entry);
	tdelete(op, &queue->by_id, op_compare);
	queue->nr--;
	free(op);
}

struct plock_op *op_queue_find(const struct op_queue *queue, int id)
{
	const struct plock_op key = { .info.rv = id };
	struct plock_op **found = tfind(&key, &queue->by_id, op_compare);

	return found ? *found : NULL;
}

void op_queue_resend(struct op_queue *queue, struct plock_op *op)
{
	TAILQ_REMOVE(&queue->all, op, entry);
	op_queue_append(queue, op);
}

struct plock_op *op_queue_find_waiter(const struct op_queue *queue,
				      const struct dlm_plock_info *close)
{
	struct plock_op *op;

	TAILQ_FOREACH(op, &queue->waiters, type_entry)
		if (op->info.optype == DLM_PLOCK_OP_LOCK &&
		    op->info.number == close->number &&
		    op->info.owner == close->owner && op->info.pid == close->pid)
			break;
	return op;
}

bool op_queue_has_trylock(const struct op_queue *queue, const struct dlm_plock_info *range)
{
	const struct plock_op *op;
	const struct dlm_plock_info *info;

	TAILQ_FOREACH(op, &queue->all, entry) {
		info = &op->info;
		if (info->optype == DLM_PLOCK_OP_LOCK && !info->wait &&
		    info->number == range->number && info->owner == range->owner &&
		    info->start <= range->end && range->start <= info->end)
			return true;
	}
	return false;
}

const struct plock_op *op_queue_find_close(const struct op_queue *queue,
					   const struct dlm_plock_info *lock)
{
	const struct plock_op *op;

	TAILQ_FOREACH_REVERSE(op, &queue->closes, plock_op_list, type_entry)
		if (op->info.number == lock->number &&
		    op->info.owner == lock->owner)
			break;
	return op;
}
