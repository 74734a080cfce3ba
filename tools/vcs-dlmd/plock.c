// SPDX-License-Identifier: GPL-2.0-only
/* The POSIX lock table: interval trees of the granted locks, and a wait queue for each file. */
#include <errno.h>
#include <search.h>
#include <stdlib.h>
#include <sys/queue.h>
#include "held.h"
#include "plock.h"

struct waiter {
	TAILQ_ENTRY(waiter) entry;
	struct dlm_plock_info info;
};

TAILQ_HEAD(waiters, waiter);

/* A file with locks or waiters. */
struct plock_file {
	uint64_t number;
	struct lock_set held;
	size_t counted;		/* locks included in plock_table.nr_held */
	struct waiters waiting;	/* in order of arrival */
};

static int file_compare(const void *a, const void *b)
{
	const struct plock_file *one = a, *other = b;

	return one->number < other->number ? -1 : one->number > other->number;
}

static struct plock_file *file_find(const struct plock_table *table, uint64_t number)
{
	const struct plock_file key = { .number = number };
	struct plock_file **found = tfind(&key, &table->files, file_compare);

	return found ? *found : NULL;
}

static struct plock_file *file_find_or_add(struct plock_table *table, uint64_t number)
{
	struct plock_file *file = file_find(table, number);

	if (file)
		return file;
	file = calloc(1, sizeof(*file));
	if (!file)
		return NULL;
	file->number = number;
	TAILQ_INIT(&file->waiting);
	if (!tsearch(file, &table->files, file_compare)) {
		free(file);
		return NULL;
	}
	return file;
}

/* Update the table's lock count after a change, and free the file if it is unused. */
static void file_update(struct plock_table *table, struct plock_file *file)
{
	table->nr_held += file->held.nr - file->counted;
	file->counted = file->held.nr;
	if (file->held.nr || !TAILQ_EMPTY(&file->waiting))
		return;
	tdelete(file, &table->files, file_compare);
	free(file);
}

static void waiter_remove(struct plock_file *file, struct waiter *waiter)
{
	TAILQ_REMOVE(&file->waiting, waiter, entry);
	free(waiter);
}

static void send_result(struct plock_table *table, const struct dlm_plock_info *request,
			int rv)
{
	table->complete(request, rv, NULL, table->arg);
}

static bool grant_lock(struct plock_table *table, struct plock_file *file,
		       const struct dlm_plock_info *request)
{
	if (!lock_set_add(&file->held, request))
		return false;
	send_result(table, request, 0);
	return true;
}

static bool grant_waiters(struct plock_table *table, struct plock_file *file)
{
	struct waiter *waiter, *next;

	for (waiter = TAILQ_FIRST(&file->waiting); waiter; waiter = next) {
		next = TAILQ_NEXT(waiter, entry);
		if (lock_set_find_conflict(&file->held, &waiter->info))
			continue;
		if (!grant_lock(table, file, &waiter->info))
			return false;
		waiter_remove(file, waiter);
	}
	return true;
}

static bool do_lock(struct plock_table *table, struct plock_file *file,
		    const struct dlm_plock_info *request)
{
	struct waiter *waiter;

	if (!lock_set_find_conflict(&file->held, request))
		return grant_lock(table, file, request);
	if (!request->wait) {
		send_result(table, request, -EAGAIN);
		return true;
	}
	waiter = malloc(sizeof(*waiter));
	if (!waiter)
		return false;
	waiter->info = *request;
	TAILQ_INSERT_TAIL(&file->waiting, waiter, entry);
	return true;
}

static bool do_cancel(struct plock_table *table, struct plock_file *file,
		      const struct dlm_plock_info *request)
{
	struct waiter *waiter;

	TAILQ_FOREACH(waiter, &file->waiting, entry) {
		const struct dlm_plock_info *info = &waiter->info;

		if (!plock_same_owner(info, request) || info->pid != request->pid ||
		    info->start != request->start ||
		    info->end != request->end || info->ex != request->ex)
			continue;
		send_result(table, info, -ECANCELED);
		waiter_remove(file, waiter);
		return true;
	}
	return false;
}

static bool do_unlock(struct plock_table *table, struct plock_file *file,
		      const struct dlm_plock_info *request)
{
	if (!lock_set_unlock(&file->held, request))
		return false;
	send_result(table, request, 0);
	return true;
}

static void do_get(struct plock_table *table, const struct plock_file *file,
		   const struct dlm_plock_info *request)
{
	const struct dlm_plock_info *lock = lock_set_find_conflict(&file->held, request);

	table->complete(request, !!lock, lock, table->arg);
}

bool plock_table_insert(struct plock_table *table, const struct dlm_plock_info *request)
{
	struct plock_file *file = file_find_or_add(table, request->number);
	bool ok = file && lock_set_add(&file->held, request);

	if (file)
		file_update(table, file);
	return ok;
}

bool plock_table_release(struct plock_table *table, const struct dlm_plock_info *range)
{
	struct plock_file *file = file_find(table, range->number);
	bool ok = !file || lock_set_unlock(&file->held, range);

	if (file)
		file_update(table, file);
	return ok;
}

const struct dlm_plock_info *plock_table_find_owned(const struct plock_table *table,
						    const struct dlm_plock_info *range)
{
	const struct plock_file *file = file_find(table, range->number);

	return file ? lock_set_find_owned(&file->held, range) : NULL;
}

bool plock_table_apply(struct plock_table *table, const struct dlm_plock_info *request)
{
	struct plock_file *file = file_find_or_add(table, request->number);
	bool ok = true;

	if (!file)
		return false;
	switch (request->optype) {
	case DLM_PLOCK_OP_LOCK:
		ok = do_lock(table, file, request);
		break;
	case DLM_PLOCK_OP_UNLOCK:
		ok = do_unlock(table, file, request);
		break;
	case DLM_PLOCK_OP_GET:
		do_get(table, file, request);
		break;
	case PLOCK_CANCEL:
		send_result(table, request,
			    do_cancel(table, file, request) ? 0 : -ENOENT);
		break;
	default:
		send_result(table, request, -EINVAL);
	}
	/* Repeat, because a grant that downgrades an exclusive lock may unblock more waiters. */
	while (ok && file->held.freed) {
		file->held.freed = false;
		ok = grant_waiters(table, file);
	}
	file_update(table, file);
	return ok;
}

struct lock_walk {
	void (*fn)(const struct dlm_plock_info *request, void *arg);
	void *arg;
};

static void walk_file_locks(const void *node, VISIT which, void *arg)
{
	const struct plock_file *const *file = node;
	const struct lock_walk *walk = arg;

	if (which == postorder || which == leaf)
		lock_set_for_each(&(*file)->held, walk->fn, walk->arg);
}

void plock_table_for_each(const struct plock_table *table,
			  void (*fn)(const struct dlm_plock_info *request, void *arg),
			  void *arg)
{
	struct lock_walk walk = { .fn = fn, .arg = arg };

	twalk_r(table->files, walk_file_locks, &walk);
}

struct waiter_walk {
	void (*fn)(const struct dlm_plock_info *request,
		   const struct dlm_plock_info *lock, void *arg);
	void *arg;
};

static void walk_file_waiters(const void *node, VISIT which, void *arg)
{
	const struct plock_file *const *file = node;
	const struct waiter_walk *walk = arg;
	const struct waiter *waiter;

	if (which == postorder || which == leaf)
		TAILQ_FOREACH(waiter, &(*file)->waiting, entry)
			walk->fn(&waiter->info,
				 lock_set_find_conflict(&(*file)->held, &waiter->info), walk->arg);
}

void plock_table_for_each_waiter(const struct plock_table *table,
				 void (*fn)(const struct dlm_plock_info *request,
					    const struct dlm_plock_info *lock, void *arg),
				 void *arg)
{
	struct waiter_walk walk = { .fn = fn, .arg = arg };

	twalk_r(table->files, walk_file_waiters, &walk);
}

static void file_free(void *node)
{
	struct plock_file *file = node;

	while (!TAILQ_EMPTY(&file->waiting))
		waiter_remove(file, TAILQ_FIRST(&file->waiting));
	lock_set_clear(&file->held);
	free(file);
}

void plock_table_clear(struct plock_table *table)
{
	tdestroy(table->files, file_free);
	table->files = NULL;
	table->nr_held = 0;
}
