// SPDX-License-Identifier: GPL-2.0-only
/*
 * POSIX locks over group messages.
 *
 * Each request is sent to the group, and all members apply the request to their lock tables in the
 * agreed order. When the group stops for a recovery, all members drop the waiting requests from
 * their tables, and each member resends its own requests after the recovery. A new member builds
 * its table from snapshots, in which each of the other members sends the locks that it holds.
 *
 * The local node's locks are also recorded in the VFS, which needs that record in order to unlock a
 * file on close. An unlock is applied to the VFS before it is sent to the group, whereas a lock is
 * applied only once it is granted. The VFS thus never has a lock that the table lacks, and never
 * refuses a lock that the table has granted.
 *
 * Locking: plocks.lock is taken before the locks of the core and the VFS. Recovery needs
 * plocks.lock, so allocations under it must not recurse into filesystem reclaim.
 */
#include <linux/completion.h>
#include <linux/fs.h>
#include <linux/sched/mm.h>
#include <linux/slab.h>

#include "compat.h"
#include "plock.h"

/*
 * Limit on the locks that one node may hold in one lockspace. Every member stores a copy of each
 * lock, which takes about 100 bytes.
 */
#define PLOCKS_PER_NODE_MAX	16384

enum request_state {
	REQUEST_UNSENT,
	REQUEST_SENT,
	REQUEST_WAITING,	/* delivered, but blocked by a conflicting lock */
	REQUEST_DONE,
};

/*
 * A request of the local node. The request is freed by the task that is waiting for it. If no task
 * is waiting, @fl is NULL and the request is freed on completion.
 */
struct plock_request {
	struct list_head node;
	enum ls_message_type type;
	enum request_state state;
	bool cancelled;
	struct plock lock;
	struct file *file;
	struct file_lock *fl;
	struct completion done;
	int result;
};

/*
 * Lock or unlock @range in the VFS, according to @type, for the owner of @fl. Returns -ENOENT if an
 * unlock found no lock.
 */
static int set_vfs_lock(struct file *file, const struct file_lock *fl, const struct plock *range,
			unsigned char type)
{
	unsigned int nofs = memalloc_nofs_save();
	struct file_lock copy;
	int err;

	locks_init_lock(&copy);
	FL_FIELD(&copy, owner) = FL_FIELD(fl, owner);
	FL_FIELD(&copy, pid) = FL_FIELD(fl, pid);
	FL_FIELD(&copy, file) = file;
	FL_FIELD(&copy, flags) = FL_POSIX | FL_EXISTS | (FL_FIELD(fl, flags) & FL_OFDLCK);
	FL_FIELD(&copy, type) = type;
	copy.fl_start = range->start;
	copy.fl_end = range->end;
	/*
	 * -ENOMEM and -ENOLCK both mean a lack of memory. Retry, because giving up could leave a
	 * lock held forever.
	 */
	while ((err = posix_lock_file(file, &copy, NULL)) == -ENOMEM || err == -ENOLCK)
		memalloc_retry_wait(GFP_NOFS);
	memalloc_nofs_restore(nofs);
	return err;
}

static void request_complete_locked(struct plocks *plocks, struct plock_request *request,
				    int result)
{
	list_del(&request->node);
	plocks->nr_requests--;
	if (!request->fl) {
		kfree(request);
		return;
	}
	request->state = REQUEST_DONE;
	request->result = result;
	complete_all(&request->done);
}

static int send_message_locked(struct plocks *plocks, struct vcs_recovery_id id,
			       unsigned int nr_locks)
{
	int err;

	while ((err = vcs_listener_send(plocks->listener, id, &plocks->message,
					ls_message_size(nr_locks))) == -ENOMEM)
		memalloc_retry_wait(GFP_NOIO);
	return err;
}

/*
 * Send the unsent requests. If sending fails with -EAGAIN, this function is called again when one
 * of the local node's messages is delivered.
 */
static void send_requests_locked(struct plocks *plocks)
{
	struct plock_request *request;

	if (!plocks->running)
		return;
	list_for_each_entry(request, &plocks->requests, node) {
		if (request->state != REQUEST_UNSENT)
			continue;
		ls_message_set_header(&plocks->message.header, request->type);
		ls_message_set_lock(&plocks->message, 0, &request->lock);
		if (send_message_locked(plocks, VCS_NO_RECOVERY, 1))
			return;
		request->state = REQUEST_SENT;
	}
}

/*
 * Queue and send a request. This function cannot fail, because its callers in close() and in signal
 * handling have no way to handle an error.
 */
static struct plock_request *request_submit_locked(struct plocks *plocks, enum ls_message_type type,
						   const struct plock *lock)
{
	struct plock_request *request = kzalloc(sizeof(*request), GFP_NOIO | __GFP_NOFAIL);

	request->type = type;
	request->lock = *lock;
	init_completion(&request->done);
	list_add_tail(&request->node, &plocks->requests);
	plocks->nr_requests++;
	send_requests_locked(plocks);
	return request;
}

/*
 * Return the oldest local request in @state that has the ID of @lock, or NULL. IDs are not unique:
 * a lock request shares its ID with the cancel and unlock requests that undo it.
 */
static struct plock_request *request_find_locked(struct plocks *plocks, const struct plock *lock,
						 enum request_state state)
{
	struct plock_request *request;

	if (lock->nodeid != plocks->table.local_nodeid)
		return NULL;
	list_for_each_entry(request, &plocks->requests, node)
		if (request->lock.id == lock->id && request->state == state)
			return request;
	return NULL;
}

/* Delivery of group messages */

static void complete_granted_request_locked(struct plock_table *table, const struct plock *lock)
{
	struct plocks *plocks = container_of(table, struct plocks, table);
	struct plock_request *request = request_find_locked(plocks, lock, REQUEST_WAITING);
	struct plock_request *later;

	if (!request)
		return;
	if (request->fl) {
		WARN_ON_ONCE(set_vfs_lock(request->file, request->fl, lock,
					  lock->exclusive ? F_WRLCK : F_RDLCK));
		/*
		 * The owner's pending unlocks were applied to the VFS when they were submitted, but
		 * in the agreed order the unlocks follow this grant. So apply the unlocks to the
		 * VFS again.
		 */
		list_for_each_entry(later, &plocks->requests, node)
			if (later->type == LS_MSG_UNLOCK &&
			    plock_same_file_and_owner(&later->lock, lock))
				set_vfs_lock(request->file, request->fl, &later->lock, F_UNLCK);
	}
	request_complete_locked(plocks, request, 0);
}

static void fill_getlk_result(struct file_lock *fl, const struct plock *conflict, u32 local_nodeid)
{
	if (!conflict) {
		FL_FIELD(fl, type) = F_UNLCK;
		return;
	}
	FL_FIELD(fl, type) = conflict->exclusive ? F_WRLCK : F_RDLCK;
	FL_FIELD(fl, flags) = FL_POSIX;
	/* Negate the PID of a remote process, so that the VFS reports it without a local lookup. */
	FL_FIELD(fl, pid) = conflict->nodeid == local_nodeid ? conflict->pid : -abs(conflict->pid);
	fl->fl_start = conflict->start;
	fl->fl_end = conflict->end;
}

static void apply_request_locked(struct plocks *plocks, enum ls_message_type type,
				 const struct plock *lock)
{
	struct plock_request *request = request_find_locked(plocks, lock, REQUEST_SENT);
	struct plock_table *table = &plocks->table;

	if (type == LS_MSG_LOCK || type == LS_MSG_LOCK_WAIT) {
		if (request)
			request->state = REQUEST_WAITING;
		if (plock_table_lock(table, lock, type == LS_MSG_LOCK_WAIT) == -EAGAIN && request)
			request_complete_locked(plocks, request, -EAGAIN);
		return;
	}
	if (request) {
		if (type == LS_MSG_GET && request->fl)
			fill_getlk_result(request->fl, plock_table_find_conflict(table, lock),
					  table->local_nodeid);
		request_complete_locked(plocks, request, 0);
	}
	if (type == LS_MSG_UNLOCK) {
		plock_table_unlock(table, lock);
	} else if (type == LS_MSG_CANCEL && plock_table_cancel(table, lock)) {
		request = request_find_locked(plocks, lock, REQUEST_WAITING);
		if (request)
			request_complete_locked(plocks, request, -ERESTARTSYS);
	}
}

int plocks_receive_msg(struct plocks *plocks, u32 nodeid, const void *data, size_t len)
{
	unsigned int nr_locks, i;
	struct plock lock;
	int type;

	mutex_lock(&plocks->lock);
	type = ls_message_parse(data, len, !plocks->running, &nr_locks);
	for (i = 0; type > 0 && i < nr_locks; i++) {
		ls_message_get_lock(data, i, nodeid, &lock);
		if (type != LS_MSG_SNAPSHOT)
			apply_request_locked(plocks, type, &lock);
		else if (plocks->needs_snapshots)
			plock_table_insert(&plocks->table, &lock);
	}
	if (nodeid == plocks->table.local_nodeid)
		send_requests_locked(plocks);
	mutex_unlock(&plocks->lock);
	return type;
}

/*
 * During recovery, the table of an existing member changes only in plocks_suspend() and
 * plocks_begin_recovery().
 */

void plocks_suspend(struct plocks *plocks)
{
	struct plock_request *request, *next;

	mutex_lock(&plocks->lock);
	plocks->running = false;
	plock_table_remove_waiters(&plocks->table);
	list_for_each_entry_safe(request, next, &plocks->requests, node) {
		if (request->state != REQUEST_WAITING)
			continue;
		if (request->cancelled)
			request_complete_locked(plocks, request, -ERESTARTSYS);
		else
			request->state = REQUEST_UNSENT;
	}
	mutex_unlock(&plocks->lock);
}

void plocks_begin_recovery(struct plocks *plocks, const struct vcs_change *change)
{
	bool has_new_member = false;
	u32 i;

	mutex_lock(&plocks->lock);
	plocks->needs_snapshots = change->local->joined;
	if (plocks->needs_snapshots)
		plock_table_clear(&plocks->table);
	for (i = 0; i < change->nr_left; i++)
		plock_table_remove_node_locks(&plocks->table, change->left[i].nodeid);
	for (i = 0; i < change->nr_failed; i++)
		plock_table_remove_node_locks(&plocks->table, change->failed[i].nodeid);
	for (i = 0; i < change->nr_members; i++)
		has_new_member |= change->members[i].joined;
	plocks->snapshot = has_new_member ?
			   plock_table_next_local_lock(&plocks->table, NULL) : NULL;
	mutex_unlock(&plocks->lock);
}

int plocks_send_snapshot(struct plocks *plocks, struct vcs_recovery_id id)
{
	const struct plock *lock;
	unsigned int nr;
	int err = 0;

	mutex_lock(&plocks->lock);
	while (plocks->snapshot && !err) {
		ls_message_set_header(&plocks->message.header, LS_MSG_SNAPSHOT);
		lock = plocks->snapshot;
		for (nr = 0; lock && nr < LS_MESSAGE_LOCKS_MAX; nr++) {
			ls_message_set_lock(&plocks->message, nr, lock);
			lock = plock_table_next_local_lock(&plocks->table, lock);
		}
		err = send_message_locked(plocks, id, nr);
		if (!err)
			plocks->snapshot = lock;
	}
	mutex_unlock(&plocks->lock);
	return err;
}

void plocks_finish_recovery(struct plocks *plocks)
{
	mutex_lock(&plocks->lock);
	plocks->running = true;
	plocks->needs_snapshots = false;
	send_requests_locked(plocks);
	mutex_unlock(&plocks->lock);
}

/* System calls */

static void request_begin_cancel_locked(struct plocks *plocks, struct plock_request *request)
{
	if (request->state == REQUEST_UNSENT) {
		request_complete_locked(plocks, request, -ERESTARTSYS);
	} else if (request->state != REQUEST_DONE) {
		request->cancelled = true;
		request_submit_locked(plocks, LS_MSG_CANCEL, &request->lock);
	}
}

/*
 * True if unlocking the range of @request would release only the lock that @request acquires, and
 * no other lock of the same owner.
 */
static bool request_can_be_undone_locked(struct plocks *plocks, const struct plock_request *request)
{
	const struct plock_request *other;

	list_for_each_entry(other, &plocks->requests, node)
		if (other->lock.id != request->lock.id &&
		    plock_same_file_and_owner(&other->lock, &request->lock))
			return false;
	return !plock_table_find_owner_lock(&plocks->table, &request->lock);
}

/*
 * Try to detach a killed task from its request. Returns true if the request continues without the
 * task.
 *
 * Detaching lets the task exit at once instead of waiting for the request's delivery, which may be
 * blocked until a fence completes. The lock owner may outlive the task, so a detached lock request
 * is undone with an unlock. If that unlock would also release other locks of the owner, the task is
 * not detached.
 */
static bool request_detach_killed_task_locked(struct plocks *plocks, struct plock_request *request)
{
	if (request->state == REQUEST_DONE)
		return false;
	if (request->type != LS_MSG_UNLOCK && request->state == REQUEST_UNSENT) {
		request_complete_locked(plocks, request, -EINTR);
		return false;
	}
	if (request->type == LS_MSG_LOCK || request->type == LS_MSG_LOCK_WAIT) {
		if (!request_can_be_undone_locked(plocks, request))
			return false;
		request_submit_locked(plocks, LS_MSG_UNLOCK, &request->lock);
	}
	request->fl = NULL;
	return true;
}

static int wait_for_request(struct plocks *plocks, struct plock_request *request)
{
	bool detached;
	int result;

	if (request->type == LS_MSG_LOCK_WAIT &&
	    wait_for_completion_interruptible(&request->done)) {
		mutex_lock(&plocks->lock);
		request_begin_cancel_locked(plocks, request);
		mutex_unlock(&plocks->lock);
	}
	if (wait_for_completion_killable(&request->done)) {
		mutex_lock(&plocks->lock);
		detached = request_detach_killed_task_locked(plocks, request);
		mutex_unlock(&plocks->lock);
		if (detached)
			return -EINTR;
		wait_for_completion(&request->done);
	}
	result = request->result;
	kfree(request);
	return result;
}

/*
 * Return true if this node has reached its limit of locks. Each pending request counts as two
 * locks, because a request can add its own lock and also split an existing lock in two.
 */
static bool plock_limit_reached_locked(const struct plocks *plocks)
{
	return plocks->table.nr_local + 2 * plocks->nr_requests >= PLOCKS_PER_NODE_MAX;
}

/*
 * Unlock @range in the VFS. Returns 1 if the unlock must also be sent to the group, 0 if not, or a
 * negative errno.
 */
static int unlock_in_vfs_locked(struct plocks *plocks, const struct plock *range,
				struct file *file, struct file_lock *fl)
{
	const struct plock *lock = plock_table_find_owner_lock(&plocks->table, range);

	if (!lock)
		return 0;
	if (lock->start < range->start && lock->end > range->end &&
	    plock_limit_reached_locked(plocks))
		return -ENOLCK;
	return !set_vfs_lock(file, fl, range, F_UNLCK) && !plocks->shut_down;
}

static enum ls_message_type fcntl_to_msg_type(int cmd, const struct file_lock *fl)
{
	if (IS_GETLK(cmd))
		return LS_MSG_GET;
	if (FL_FIELD(fl, type) == F_UNLCK)
		return LS_MSG_UNLOCK;
	return IS_SETLKW(cmd) ? LS_MSG_LOCK_WAIT : LS_MSG_LOCK;
}

int plocks_fcntl(struct plocks *plocks, u64 number, struct file *file, int cmd,
		 struct file_lock *fl)
{
	enum ls_message_type type = fcntl_to_msg_type(cmd, fl);
	struct plock_request *request;
	struct plock lock = {
		.number = number,
		.owner = (unsigned long)FL_FIELD(fl, owner),
		.start = fl->fl_start,
		.end = fl->fl_end,
		.nodeid = plocks->table.local_nodeid,
		.pid = FL_FIELD(fl, flags) & FL_OFDLCK ? -1 : FL_FIELD(fl, pid),
		.exclusive = FL_FIELD(fl, type) == F_WRLCK,
	};
	int ret = 1;

	mutex_lock(&plocks->lock);
	if (type == LS_MSG_UNLOCK)
		ret = unlock_in_vfs_locked(plocks, &lock, file, fl);
	else if (plocks->shut_down)
		ret = -EIO;
	else if (type != LS_MSG_GET && plock_limit_reached_locked(plocks))
		ret = -ENOLCK;
	if (ret <= 0) {
		mutex_unlock(&plocks->lock);
		return ret;
	}

	lock.id = ++plocks->last_id;
	request = request_submit_locked(plocks, type, &lock);
	/*
	 * If close() caused this unlock, do not wait until the unlock is delivered: the task may be
	 * exiting, and an exiting task cannot be killed while it is waiting.
	 */
	if (FL_FIELD(fl, flags) & FL_CLOSE) {
		mutex_unlock(&plocks->lock);
		return 0;
	}
	request->file = file;
	request->fl = fl;
	mutex_unlock(&plocks->lock);
	return wait_for_request(plocks, request);
}

void plocks_init(struct plocks *plocks, struct vcs_listener *listener, u32 local_nodeid)
{
	plocks->listener = listener;
	mutex_init(&plocks->lock);
	plock_table_init(&plocks->table, local_nodeid, complete_granted_request_locked);
	INIT_LIST_HEAD(&plocks->requests);
}

void plocks_shutdown(struct plocks *plocks)
{
	struct plock_request *request, *next;

	mutex_lock(&plocks->lock);
	plocks->shut_down = true;
	list_for_each_entry_safe(request, next, &plocks->requests, node)
		request_complete_locked(plocks, request, -EIO);
	mutex_unlock(&plocks->lock);
}

void plocks_destroy(struct plocks *plocks)
{
	plock_table_clear(&plocks->table);
	mutex_destroy(&plocks->lock);
}
