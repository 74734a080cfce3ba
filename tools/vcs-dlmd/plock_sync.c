// SPDX-License-Identifier: GPL-2.0-only
/* POSIX lock requests from /dev/dlm_plock: queueing, limits, and replication in the group. */
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <search.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <syslog.h>
#include <unistd.h>
#include "lib/clock.h"
#include "lib/dlmd_socket.h"
#include "lib/log.h"
#include "errors.h"
#include "plock_sync.h"
#include "procfs.h"

enum {
	MSG_PLOCK_OP = 1,
	MSG_PLOCK_STATE,	/* part of the list of locks that the sender holds */
};

#define PLOCKS_PER_MSG	((VCS_GROUP_MESSAGE_MAX - 16) / sizeof(struct dlm_plock_info))

struct plock_msg {
	uint64_t type;
	uint64_t recovery_seq;	/* recovery in which the operation was sent */
	struct dlm_plock_info requests[PLOCKS_PER_MSG];
};

#define MSG_HEADER_LEN	offsetof(struct plock_msg, requests)

/*
 * Limits on held and requested locks for each filesystem. The limits are needed because every node
 * stores the locks of all nodes, and each recovery has to resend all locks.
 */
#define USER_LOCKS_MAX	10000
#define NODE_LOCKS_MAX	30000
/*
 * A process is never killed for exceeding the lock limit if its user has at most this many locks.
 */
#define FEW_LOCKS	100

/*
 * /proc/locks is read until this many reads give the same result. A read is not atomic: under heavy
 * lock traffic, about one read in fifty misses a given line, and some reads show a line twice.
 */
#define PROC_READS	4
/* Time limit for all reads of /proc/locks, which block POSIX locking in all lockspaces. */
#define PROC_TIMEOUT_MS	1000

/* Marks a request for which the kernel expects no reply. Other nodes ignore the flag. */
#define FL_NO_REPLY	0x80

/* Protects the lock tables, the operation queues, and I/O on the device. */
static pthread_mutex_t plock_mutex = PTHREAD_MUTEX_INITIALIZER;
static int device = -1;

static void exit_if_alloc_failed(bool ok)
{
	if (!ok)
		fatal_error("POSIX locks", "out of memory");
}

/* The queue of pending operations */

static int op_compare(const void *a, const void *b)
{
	const struct plock_op *one = a, *other = b;

	return one->info.rv < other->info.rv ? -1 : one->info.rv > other->info.rv;
}

static void op_queue_init(struct op_queue *queue)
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

static struct plock_op *op_queue_add(struct op_queue *queue, const struct dlm_plock_info *info)
{
	struct plock_op *op = calloc(1, sizeof(*op)), **found;

	if (!op)
		return NULL;
	op->info = *info;
	clock_gettime(CLOCK_MONOTONIC, &op->start_time);
	/* After the IDs have wrapped around, skip those that pending operations are still using. */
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

static struct plock_op *op_queue_find(const struct op_queue *queue, int id)
{
	const struct plock_op key = { .info.rv = id };
	struct plock_op **found = tfind(&key, &queue->by_id, op_compare);

	return found ? *found : NULL;
}

/* Move @op, which was already sent, to the tail of the queue so that it is sent again. */
static void op_queue_requeue(struct op_queue *queue, struct plock_op *op)
{
	TAILQ_REMOVE(&queue->all, op, entry);
	op_queue_append(queue, op);
}

/* Find a blocked lock request with the same file, owner and process as @close. */
static struct plock_op *op_queue_find_waiter(const struct op_queue *queue,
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

/* Return true if the owner of @range has a non-blocking lock request pending in that range. */
static bool op_queue_has_trylock(const struct op_queue *queue, const struct dlm_plock_info *range)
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

/* Find the most recent pending close request with the same file and owner as @lock. */
static const struct plock_op *op_queue_find_close(const struct op_queue *queue,
						  const struct dlm_plock_info *lock)
{
	const struct plock_op *op;

	TAILQ_FOREACH_REVERSE(op, &queue->closes, plock_op_list, type_entry)
		if (op->info.number == lock->number && op->info.owner == lock->owner)
			break;
	return op;
}

/* Lock accounting */

static int plock_counter_compare(const void *a, const void *b)
{
	const struct plock_counter *one = a, *other = b;

	return (one->id > other->id) - (one->id < other->id);
}

static struct plock_counter *plock_counter_find(void *const *root, __u64 id)
{
	const struct plock_counter key = { .id = id };
	struct plock_counter **found = tfind(&key, root, plock_counter_compare);

	return found ? *found : NULL;
}

static struct plock_counter *plock_counter_find_or_add(void **root, __u64 id)
{
	struct plock_counter *counter = plock_counter_find(root, id);

	if (counter)
		return counter;
	counter = calloc(1, sizeof(*counter));
	if (!counter)
		return NULL;
	counter->id = id;
	if (tsearch(counter, root, plock_counter_compare))
		return counter;
	free(counter);
	return NULL;
}

static void plock_counter_adjust(void **root, struct plock_counter *counter, ssize_t delta)
{
	counter->nr += delta;
	if (counter->nr)
		return;
	tdelete(counter, root, plock_counter_compare);
	free(counter);
}

/* Add @delta to the lock counts of @request's owner and UID. Returns false if out of memory. */
static bool plock_usage_charge(struct plock_usage *usage, const struct dlm_plock_info *request,
			       ssize_t delta)
{
	struct plock_counter *owner;

	if (!delta)
		return true;
	owner = plock_counter_find_or_add(&usage->owners, request->owner);
	if (owner && !owner->user)
		owner->user = plock_counter_find_or_add(&usage->users,
							proc_get_uid(request->pid));
	if (!owner || !owner->user)
		return false;
	plock_counter_adjust(&usage->users, owner->user, delta);
	plock_counter_adjust(&usage->owners, owner, delta);
	return true;
}

static struct plock_counter *plock_usage_find_owner(const struct plock_usage *usage,
						    const struct dlm_plock_info *request)
{
	return plock_counter_find(&usage->owners, request->owner);
}

static void plock_usage_clear(struct plock_usage *usage)
{
	tdestroy(usage->owners, free);
	tdestroy(usage->users, free);
	*usage = (struct plock_usage){ 0 };
}

/* Locks held by the local kernel */

static void local_plock_insert_locked(struct plock_sync *ps, const struct dlm_plock_info *info)
{
	size_t held = ps->own.nr_held;

	exit_if_alloc_failed(plock_table_insert(&ps->own, info));
	exit_if_alloc_failed(plock_usage_charge(&ps->usage, info, ps->own.nr_held - held));
}

static void local_plock_release_locked(struct plock_sync *ps, const struct dlm_plock_info *info)
{
	size_t held = ps->own.nr_held;

	exit_if_alloc_failed(plock_table_release(&ps->own, info));
	exit_if_alloc_failed(plock_usage_charge(&ps->usage, info, ps->own.nr_held - held));
}

static struct plock_op *add_plock_request_locked(struct plock_sync *ps,
						 const struct dlm_plock_info *info)
{
	struct plock_op *request = op_queue_add(&ps->ops, info);

	exit_if_alloc_failed(request);
	exit_if_alloc_failed(plock_usage_charge(&ps->usage, info,
						info->optype == DLM_PLOCK_OP_LOCK));
	return request;
}

/* Completion of requests */

/* Complete @request and reply to the kernel. @other is the conflict found by a GET, if any. */
static void complete_op_locked(struct plock_sync *ps, struct plock_op *request,
			       int rv, const struct dlm_plock_info *other)
{
	struct dlm_plock_info info = request->info;

	op_queue_remove(&ps->ops, request);
	info.rv = rv;
	if (!rv && info.optype == DLM_PLOCK_OP_LOCK)
		local_plock_insert_locked(ps, &info);
	if (!rv && info.optype == DLM_PLOCK_OP_UNLOCK)
		local_plock_release_locked(ps, &info);
	exit_if_alloc_failed(plock_usage_charge(&ps->usage, &info,
						-(info.optype == DLM_PLOCK_OP_LOCK)));
	if (other) {
		info.ex = other->ex;
		info.pid = other->pid;
		info.nodeid = other->nodeid;
		info.start = other->start;
		info.end = other->end;
	}
	/* Do not reply to a cancelled request, which the kernel completes on its own. */
	if (!info.flags && rv != -ECANCELED && write(device, &info, sizeof(info)) < 0)
		log_text(LOG_ERR, "cannot write to /dev/dlm_plock: %m");
}

/*
 * Complete a granted request. If the owner has closed the file while the request was waiting,
 * resend the request instead. Otherwise the other nodes could process the close after the grant,
 * and release a lock that the local kernel still holds.
 */
static void complete_or_requeue_grant_locked(struct plock_sync *ps, struct plock_op *request)
{
	if (request->info.wait && op_queue_find_close(&ps->ops, &request->info))
		op_queue_requeue(&ps->ops, request);
	else
		complete_op_locked(ps, request, 0, NULL);
}

/* Called with the result of each request that is applied to the cluster-wide table, ps->all. */
static void on_plock_result_locked(const struct dlm_plock_info *info, int rv,
				   const struct dlm_plock_info *other, void *arg)
{
	struct plock_op *request;
	struct plock_sync *ps = arg;

	if ((uint32_t)info->nodeid != ps->local)
		return;
	request = op_queue_find(&ps->ops, info->rv);
	if (request && request->refused)
		complete_op_locked(ps, request, -ENOLCK, NULL);
	else if (request && !rv && info->optype == DLM_PLOCK_OP_LOCK)
		complete_or_requeue_grant_locked(ps, request);
	else if (request)
		complete_op_locked(ps, request, rv, other);
}

/* Requests from the kernel */

void plock_sync_set_device(int fd)
{
	device = fd;
}

static size_t count_local_plocks_locked(const struct plock_sync *ps)
{
	return ps->own.nr_held + ps->ops.nr;
}

/*
 * Kill the process that sent an unlock request if its user is far over the lock limit.
 *
 * A partial unlock can split one lock into two, and so increase the number of locks. Refusing the
 * unlock is not possible, because the kernel has already applied it.
 */
static void kill_process_over_limit_locked(const struct plock_sync *ps,
					   const struct dlm_plock_info *info)
{
	const struct plock_counter *user = plock_usage_find_owner(&ps->usage, info)->user;
	bool node_is_full = count_local_plocks_locked(ps) > 2 * NODE_LOCKS_MAX;

	if (user->nr <= (node_is_full ? FEW_LOCKS : 2 * USER_LOCKS_MAX))
		return;
	log_text(LOG_ERR,
		 "%s: killing process %u: partial unlocks have left user %llu with %zd POSIX locks, which exceeds the limit",
		 ps->ls_name, info->pid, user->id, user->nr);
	kill(info->pid, SIGKILL);
}

/* Record an unlock immediately, because the kernel has already released the range. */
static void apply_local_unlock_locked(struct plock_sync *ps, struct dlm_plock_info *info)
{
	size_t held = ps->own.nr_held;

	if (info->flags)
		info->flags = FL_NO_REPLY;
	local_plock_release_locked(ps, info);
	if (ps->own.nr_held > held)
		kill_process_over_limit_locked(ps, info);
}

static void mark_refused_if_over_limit_locked(struct plock_sync *ps, struct plock_op *request)
{
	const struct plock_counter *user = plock_usage_find_owner(&ps->usage, &request->info)->user;

	if (user->nr <= USER_LOCKS_MAX && count_local_plocks_locked(ps) <= NODE_LOCKS_MAX)
		return;
	request->refused = true;
	if (!ps->limit_logged)
		log_text(LOG_WARNING,
			 "%s: POSIX lock limit reached for user %llu (ENOLCK): the user holds %zd locks, and this node holds %zu",
			 ps->ls_name, user->id, user->nr - 1, ps->own.nr_held);
	ps->limit_logged = true;
}

static void submit_op_locked(struct plock_sync *ps, struct dlm_plock_info *info)
{
	struct plock_op *request;

	if (info->optype == DLM_PLOCK_OP_UNLOCK)
		apply_local_unlock_locked(ps, info);
	request = add_plock_request_locked(ps, info);
	if (info->optype == DLM_PLOCK_OP_LOCK)
		mark_refused_if_over_limit_locked(ps, request);
}

/*
 * Cancel a waiting request. Also send an unlock, in case the request is granted before the
 * cancellation is delivered. Omit the unlock if it would release another lock of the same owner.
 */
static void cancel_waiter_locked(struct plock_sync *ps, struct plock_op *wait)
{
	struct dlm_plock_info info = wait->info;

	complete_op_locked(ps, wait, -EINTR, NULL);
	info.flags = FL_NO_REPLY;
	info.optype = PLOCK_CANCEL;
	add_plock_request_locked(ps, &info);
	info.optype = DLM_PLOCK_OP_UNLOCK;
	if (!plock_table_find_owned(&ps->own, &info) && !op_queue_has_trylock(&ps->ops, &info))
		add_plock_request_locked(ps, &info);
}

/* Counts of other owners' locks that overlap the locks of the owner that is closing the file. */
struct overlaps {
	const struct plock_sync *ps;
	const struct dlm_plock_info *close;
	size_t shared, exclusive;
};

static void count_overlapping_lock(const struct dlm_plock_info *lock, void *arg)
{
	struct overlaps *overlaps = arg;
	struct dlm_plock_info range = *overlaps->close;

	range.start = lock->start;
	range.end = lock->end;
	if (lock->number != range.number || lock->owner == range.owner ||
	    !plock_table_find_owned(&overlaps->ps->own, &range))
		return;
	if (lock->ex)
		overlaps->exclusive++;
	else
		overlaps->shared++;
}

/*
 * Check whether the kernel still holds locks for the owner of @close. Returns true if it does, or
 * if the check is inconclusive.
 *
 * /proc/locks does not show owners. So count the locks in /proc/locks that overlap the owner's
 * ranges. If the count exceeds the number of such locks that other owners hold, the extra locks
 * must belong to this owner.
 */
static bool owner_has_plocks_locked(const struct plock_sync *ps, const struct dlm_plock_info *close)
{
	struct overlaps others = { ps, close, 0, 0 };
	uint64_t until_ms = now_ms() + PROC_TIMEOUT_MS;
	unsigned int yes = 0, no = 0;

	plock_table_walk(&ps->own, count_overlapping_lock, &others);
	while (yes < PROC_READS && no < PROC_READS) {
		struct overlaps listed = { ps, close, 0, 0 };
		bool complete = proc_walk_locks(ps->device, until_ms, count_overlapping_lock,
						&listed);

		if (listed.exclusive)
			return true;
		if (!complete)
			break;
		if (listed.shared > others.shared)
			yes++;
		else
			no++;
	}
	if (yes + no >= 2 && (yes < no || !others.shared))
		return yes >= no;
	log_text(LOG_WARNING,
		 "%s: process %u might still hold POSIX locks on inode %llu after closing the file: /proc/locks %s",
		 ps->ls_name, close->pid, close->number,
		 yes + no >= 2 ? "does not distinguish the holders of shared locks" :
				 "could not be read in time");
	return true;
}

/*
 * Return true if @close is one of the close requests that the kernel sends for the threads of a
 * process that was killed in F_SETLKW. If so, decrement the number of such requests that are still
 * expected.
 */
static bool consume_expected_close_locked(struct plock_sync *ps, const struct dlm_plock_info *close)
{
	struct kill_record *record;

	for (record = ps->kills; record < ps->kills + KILL_RECORDS_MAX; record++) {
		if (record->nr && record->close.owner == close->owner &&
		    record->close.pid == close->pid && record->close.number == close->number) {
			record->nr--;
			return true;
		}
	}
	return false;
}

/*
 * Release locks or cancel waiters for a close request. Returns true if the request needed a slow
 * read of /proc/locks.
 *
 * Before Linux 6.6, the kernel also sends a close request when a thread is killed while waiting for
 * a lock. In that case, unlike in a real close, the owner keeps its other locks. Only /proc/locks
 * distinguishes the two cases. The daemon may never have seen the killed thread's request, because
 * the kernel retracts unread requests. So also check /proc/locks if the close comes from a process
 * other than the lock holder.
 */
static bool handle_plock_close_locked(struct plock_sync *ps, struct dlm_plock_info *info)
{
	const struct dlm_plock_info *held = plock_table_find_owned(&ps->own, info);
	bool may_be_kill = kernel_reports_kill_as_close();
	struct plock_op *wait = may_be_kill ? op_queue_find_waiter(&ps->ops, info) : NULL;
	bool was_waiting = wait || consume_expected_close_locked(ps, info);
	bool is_unclear = may_be_kill && held && (was_waiting || held->pid != info->pid);
	size_t nr;

	/*
	 * If the owner holds no lock but has an F_SETLK pending, ignore the close. Processing the
	 * close as an unlock would release that new lock.
	 */
	if (!wait && !held && op_queue_has_trylock(&ps->ops, info))
		return false;
	if (is_unclear ? !owner_has_plocks_locked(ps, info) : !wait) {
		submit_op_locked(ps, info);
		return is_unclear;
	}
	/*
	 * Cancel all waiting requests of the process. The kernel sends one close request for each,
	 * so record how many are still to come.
	 */
	for (nr = 0; wait; wait = op_queue_find_waiter(&ps->ops, info), nr++)
		cancel_waiter_locked(ps, wait);
	if (nr > 1)
		ps->kills[ps->next_kill++ % KILL_RECORDS_MAX] =
			(struct kill_record){ *info, nr - 1 };
	return is_unclear;
}

bool plock_sync_read_device(struct plock_sync *(*find)(uint32_t id))
{
	struct dlm_plock_info info;
	bool took_long = false;
	struct plock_sync *ps;

	pthread_mutex_lock(&plock_mutex);
	while (!took_long && read(device, &info, sizeof(info)) == sizeof(info)) {
		ps = find(info.fsid);
		if (ps && (info.flags & DLM_PLOCK_FL_CLOSE)) {
			took_long = handle_plock_close_locked(ps, &info);
		} else if (ps) {
			submit_op_locked(ps, &info);
		} else if (!info.flags) {
			info.rv = -ENOLCK;
			if (write(device, &info, sizeof(info)) < 0)
				log_text(LOG_ERR, "cannot write to /dev/dlm_plock: %m");
		}
	}
	pthread_mutex_unlock(&plock_mutex);
	return !took_long;
}

/* Setup, handover and teardown */

void plock_sync_init(struct plock_sync *ps, const char *ls_name)
{
	*ps = (struct plock_sync){
		.ls_name = ls_name,
		.all = { .complete = on_plock_result_locked, .arg = ps },
	};
	op_queue_init(&ps->ops);
}

static void save_plock(const struct dlm_plock_info *info, void *arg)
{
	struct dlm_plock_info copy = *info;

	SAVE_OR_RESTORE((struct handover *)arg, copy);
}

static void save_plocks(struct plock_sync *ps, struct handover *h)
{
	const struct plock_op *request;

	SAVE_OR_RESTORE(h, ps->own.nr_held);
	plock_table_walk(&ps->own, save_plock, h);
	SAVE_OR_RESTORE(h, ps->ops.nr);
	TAILQ_FOREACH(request, &ps->ops.all, entry)
		save_plock(&request->info, h);
}

static void load_plocks(struct plock_sync *ps, struct handover *h)
{
	struct dlm_plock_info info;
	size_t nr;

	pthread_mutex_lock(&plock_mutex);
	for (SAVE_OR_RESTORE(h, nr); nr && !h->failed; nr--) {
		SAVE_OR_RESTORE(h, info);
		local_plock_insert_locked(ps, &info);
	}
	for (SAVE_OR_RESTORE(h, nr); nr && !h->failed; nr--) {
		SAVE_OR_RESTORE(h, info);
		add_plock_request_locked(ps, &info);
	}
	pthread_mutex_unlock(&plock_mutex);
}

void plock_sync_save_or_restore(struct plock_sync *ps, struct handover *h)
{
	SAVE_OR_RESTORE(h, ps->device);
	SAVE_OR_RESTORE(h, ps->kills);
	SAVE_OR_RESTORE(h, ps->next_kill);
	if (h->saving)
		save_plocks(ps, h);
	else
		load_plocks(ps, h);
}

void plock_sync_destroy(struct plock_sync *ps)
{
	pthread_mutex_lock(&plock_mutex);
	while (ps->ops.nr)
		complete_op_locked(ps, TAILQ_FIRST(&ps->ops.all), -ENOLCK, NULL);
	plock_usage_clear(&ps->usage);
	plock_table_clear(&ps->own);
	plock_table_clear(&ps->all);
	plock_table_clear(&ps->previous);
	ps->nr_failed = 0;
	pthread_mutex_unlock(&plock_mutex);
	free(ps->snapshot);
}

/* Group recovery and messages */

static void add_to_snapshot(const struct dlm_plock_info *info, void *arg)
{
	struct plock_sync *ps = arg;

	ps->snapshot[ps->snapshot_pos] = *info;
	ps->snapshot[ps->snapshot_pos++].nodeid = ps->local;
}

/*
 * Save the lock table in @ps->previous, so that the locks of failed nodes can still be listed.
 * After an aborted recovery, @ps->all is incomplete, so keep the table that was saved earlier.
 */
static void save_previous_table_locked(struct plock_sync *ps, const struct vcs_change *change)
{
	if (ps->is_complete) {
		plock_table_clear(&ps->previous);
		ps->previous = ps->all;
		ps->all = (struct plock_table){ .complete = on_plock_result_locked, .arg = ps };
		ps->has_previous = true;
		ps->is_complete = false;
	}
	ps->nr_failed = ps->has_previous ? MIN(change->nr_failed, VCS_GROUP_MEMBERS_MAX) : 0;
	for (size_t i = 0; i < ps->nr_failed; i++)
		ps->failed[i] = change->failed[i].nodeid;
}

void plock_sync_start_recovery(struct plock_sync *ps, const struct vcs_change *change)
{
	free(ps->snapshot);
	ps->recovery_seq = change->id.seq;
	ps->snapshot_pos = 0;
	pthread_mutex_lock(&plock_mutex);
	ps->local = change->local->nodeid;
	save_previous_table_locked(ps, change);
	plock_table_clear(&ps->all);
	ps->snapshot_len = ps->own.nr_held;
	ps->snapshot = calloc(ps->snapshot_len + 1, sizeof(*ps->snapshot));
	exit_if_alloc_failed(ps->snapshot);
	plock_table_walk(&ps->own, add_to_snapshot, ps);
	ps->ops.unsent = TAILQ_FIRST(&ps->ops.all);
	pthread_mutex_unlock(&plock_mutex);
	ps->snapshot_pos = 0;
}

void plock_sync_finish_recovery(struct plock_sync *ps)
{
	ps->is_complete = true;
}

bool plock_sync_snapshot_is_sent(const struct plock_sync *ps)
{
	return !ps->snapshot;
}

static int send_plocks(struct plock_sync *ps, uint64_t type,
		       const struct dlm_plock_info *requests, size_t nr)
{
	struct plock_msg message = { .type = type, .recovery_seq = ps->recovery_seq };
	struct vcs_recovery_id id = { type == MSG_PLOCK_STATE ? ps->recovery_seq : 0 };

	memcpy(message.requests, requests, nr * sizeof(*requests));
	return vcs_listener_send(ps->listener, id, &message,
				 MSG_HEADER_LEN + nr * sizeof(*requests));
}

static bool send_snapshot(struct plock_sync *ps)
{
	size_t nr;
	int ret;

	while ((nr = ps->snapshot_len - ps->snapshot_pos)) {
		if (nr > PLOCKS_PER_MSG)
			nr = PLOCKS_PER_MSG;
		ret = send_plocks(ps, MSG_PLOCK_STATE, ps->snapshot + ps->snapshot_pos, nr);
		/* Ignore -ESTALE, because another recovery will follow and take a new snapshot. */
		if (ret && ret != -ESTALE)
			return false;
		ps->snapshot_pos += nr;
	}
	free(ps->snapshot);
	ps->snapshot = NULL;
	return true;
}

static bool send_requests_locked(struct plock_sync *ps)
{
	const struct plock_op *request;

	while ((request = ps->ops.unsent)) {
		struct dlm_plock_info info = request->info;

		info.nodeid = ps->local;
		/*
		 * If the request exceeds a lock limit, send a GET instead, which changes no lock.
		 * The request fails when that GET is delivered, so the replies to the kernel stay
		 * in order.
		 */
		if (request->refused)
			info.optype = DLM_PLOCK_OP_GET;
		if (send_plocks(ps, MSG_PLOCK_OP, &info, 1))
			return false;
		ps->ops.unsent = TAILQ_NEXT(request, entry);
	}
	return true;
}

bool plock_sync_send_pending(struct plock_sync *ps)
{
	bool ok;

	if (!ps->recovery_seq)
		return true;
	if (!send_snapshot(ps))
		return false;
	pthread_mutex_lock(&plock_mutex);
	ok = send_requests_locked(ps);
	pthread_mutex_unlock(&plock_mutex);
	return ok;
}

void plock_sync_receive(struct plock_sync *ps, const void *data, size_t len)
{
	const struct plock_msg *message = data;
	size_t i, nr;

	/* Ignore a message of unexpected size, which another daemon version may send. */
	if (len < MSG_HEADER_LEN || (len - MSG_HEADER_LEN) % sizeof(*message->requests))
		return;
	nr = (len - MSG_HEADER_LEN) / sizeof(*message->requests);
	pthread_mutex_lock(&plock_mutex);
	switch (message->type) {
	case MSG_PLOCK_OP:
		/* Ignore operations from an earlier recovery; they will be sent again. */
		if (message->recovery_seq == ps->recovery_seq)
			exit_if_alloc_failed(plock_table_apply(&ps->all, message->requests));
		break;
	case MSG_PLOCK_STATE:
		for (i = 0; i < nr; i++)
			exit_if_alloc_failed(plock_table_insert(&ps->all, &message->requests[i]));
		break;
	}
	pthread_mutex_unlock(&plock_mutex);
}

/* Listing of locks */

struct show_ctx {
	const struct plock_sync *ps;
	FILE *out;
	uint32_t nodeid;	/* the failed node whose locks are listed */
};

static void show_waiter(const struct dlm_plock_info *request,
			const struct dlm_plock_info *held, void *arg)
{
	const struct show_ctx *ctx = arg;
	const struct plock_op *own = NULL;

	if ((uint32_t)request->nodeid == ctx->ps->local)
		own = op_queue_find(&ctx->ps->ops, request->rv);
	fprintf(ctx->out, "%llu %llu %llu %d %d %ld %d %d %s\n", request->number,
		request->start, request->end, request->nodeid, request->pid,
		own ? own->start_time.tv_sec : 0, held ? held->nodeid : 0,
		held ? held->pid : 0, ctx->ps->ls_name);
}

void plock_sync_show_waiters(struct plock_sync *ps, FILE *out)
{
	struct show_ctx ctx = { .ps = ps, .out = out };

	pthread_mutex_lock(&plock_mutex);
	plock_table_walk_waiters(&ps->all, show_waiter, &ctx);
	pthread_mutex_unlock(&plock_mutex);
}

static void show_failed_node_lock(const struct dlm_plock_info *lock, void *arg)
{
	const struct show_ctx *ctx = arg;

	if ((uint32_t)lock->nodeid == ctx->nodeid)
		fprintf(ctx->out, DLMD_FAILED_LOCK "\n", (uintmax_t)ctx->ps->device, ctx->nodeid,
			lock->number, lock->start, lock->end);
}

void plock_sync_show_failed_locks(struct plock_sync *ps, FILE *out)
{
	struct show_ctx ctx = { .ps = ps, .out = out };

	pthread_mutex_lock(&plock_mutex);
	for (size_t i = 0; i < ps->nr_failed; i++) {
		ctx.nodeid = ps->failed[i];
		plock_table_walk(&ps->previous, show_failed_node_lock, &ctx);
		/* Omit the end marker if lines were dropped because the socket was full. */
		if (!fflush(out) && !ferror(out))
			fprintf(out, DLMD_FAILED_END "\n", (uintmax_t)ps->device, ctx.nodeid);
	}
	pthread_mutex_unlock(&plock_mutex);
}
