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
 * A task waits for the result of its request, with two exceptions: the unlock of a close(), and a
 * blocking request of lockd, which gets its result through lm_grant(). lockd's other requests are
 * not deferred, because lockd of Linux 6.1 loses a result that arrives quickly.
 *
 * Locking: plocks.lock is taken before the locks of the core and the VFS. Recovery needs
 * plocks.lock, so allocations under it must not recurse into filesystem reclaim.
 */
#define pr_fmt(fmt) KBUILD_MODNAME ": " fmt

#include <linux/completion.h>
#include <linux/cred.h>
#include <linux/file.h>
#include <linux/fs.h>
#include <linux/sched/mm.h>
#include <linux/slab.h>
#include <linux/timekeeping.h>
#include <linux/user_namespace.h>

#include "compat.h"
#include "plock.h"

/*
 * Limits on one node's locks and pending requests in a lockspace. Every member stores a copy of
 * each lock, which takes about 200 bytes. An unlock that splits a lock may go up to twice as far.
 */
#define PLOCKS_PER_USER_MAX	10000
#define PLOCKS_PER_NODE_MAX	30000

enum request_state {
	REQUEST_UNSENT,
	REQUEST_SENT,
	REQUEST_WAITING,	/* delivered, but blocked by a conflicting lock */
	REQUEST_DONE,
};

/*
 * A request of the local node. It is freed by the task that waits for it, or else on completion.
 * A lock request shares its ID with the cancel and unlock requests that undo it.
 */
struct plock_request {
	struct rb_node by_owner;
	struct list_head node;
	enum ls_message_type type;
	enum request_state state;
	bool cancelled;
	bool has_task;
	struct plock lock;
	struct file *file;
	struct file_lock *fl;	/* NULL if nobody wants the result */
	/* For lockd, which may free its own. This copy holds references to the file and owner. */
	struct file_lock *copy;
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
	copy.fl_lmops = fl->fl_lmops;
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

/* The index of the local requests */

/* A type or ID of 0 matches all. */
struct request_key {
	const struct plock *lock;
	enum ls_message_type type;
	u64 id;
};

static struct plock_request *request_entry(const struct rb_node *node)
{
	return rb_entry_safe(node, struct plock_request, by_owner);
}

static int compare_request(const void *data, const struct rb_node *node)
{
	const struct plock_request *request = request_entry(node);
	const struct request_key *key = data;

	return plock_cmp(key->lock->number, request->lock.number) ?:
	       plock_cmp(key->lock->owner, request->lock.owner) ?:
	       (key->type ? plock_cmp(key->type, request->type) : 0) ?:
	       (key->id ? plock_cmp(key->id, request->lock.id) : 0);
}

static bool request_is_less(struct rb_node *a, const struct rb_node *b)
{
	const struct plock_request *request = request_entry(a);
	const struct request_key key = { &request->lock, request->type, request->lock.id };

	return compare_request(&key, b) < 0;
}

/* Returns NULL for a request of another node, and after plocks_shutdown(). */
static struct plock_request *request_find_locked(struct plocks *plocks, enum ls_message_type type,
						 const struct plock *lock)
{
	const struct request_key key = { lock, type, lock->id };

	if (lock->nodeid != plocks->table.local_nodeid)
		return NULL;
	return request_entry(rb_find(&key, &plocks->requests, compare_request));
}

/* Submission and completion */

static void request_free(struct plock_request *request)
{
	if (request->copy) {
		locks_free_lock(request->copy);
		fput(request->file);
	}
	kfree(request);
}

static void request_complete_locked(struct plocks *plocks, struct plock_request *request,
				    int result)
{
	rb_erase(&request->by_owner, &plocks->requests);
	list_del(&request->node);
	plock_table_charge(&plocks->table, request->lock.uid, -1);
	if (request->has_task) {
		request->state = REQUEST_DONE;
		request->result = result;
		complete_all(&request->done);
		return;
	}
	if (result && request->fl)
		request->fl->fl_lmops->lm_grant(request->fl, result);
	request_free(request);
}

static int send_message_locked(struct plocks *plocks, enum ls_message_type type,
			       struct vcs_recovery_id id, unsigned int nr_locks)
{
	int err;

	plocks->message.type = cpu_to_le64(type);
	while ((err = vcs_listener_send(plocks->listener, id, &plocks->message,
					ls_message_size(nr_locks))) == -ENOMEM)
		memalloc_retry_wait(GFP_NOIO);
	return err;
}

/* If sending fails with -EAGAIN, this is called again when a local message is delivered. */
static void send_requests_locked(struct plocks *plocks)
{
	struct plock_request *request;

	while (plocks->running && !list_empty(&plocks->unsent)) {
		request = list_first_entry(&plocks->unsent, struct plock_request, node);
		ls_message_set_lock(&plocks->message, 0, &request->lock);
		if (send_message_locked(plocks, request->type, VCS_NO_RECOVERY, 1))
			return;
		request->state = REQUEST_SENT;
		list_move_tail(&request->node, &plocks->sent);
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
	rb_add(&request->by_owner, &plocks->requests, request_is_less);
	list_add_tail(&request->node, &plocks->unsent);
	plock_table_charge(&plocks->table, lock->uid, 1);
	send_requests_locked(plocks);
	return request;
}

/* Queue a delivered lock request again, of which the table keeps nothing. */
static void request_repeat_locked(struct plocks *plocks, struct plock_request *request)
{
	if (request->cancelled) {
		request_complete_locked(plocks, request, -ERESTARTSYS);
		return;
	}
	request->state = REQUEST_UNSENT;
	list_move_tail(&request->node, &plocks->unsent);
}

/*
 * True if unlocking the range of @request would release only the lock that @request acquires, and
 * no other lock of the same owner.
 */
static bool request_can_be_undone_locked(struct plocks *plocks, const struct plock_request *request)
{
	const struct request_key owner = { &request->lock };
	struct rb_node *node;

	rb_for_each(node, &owner, &plocks->requests, compare_request)
		if (request_entry(node)->lock.id != request->lock.id)
			return false;
	return !plock_table_find_owner_lock(&plocks->table, &request->lock);
}

/* Delivery of group messages */

/*
 * Returns false if the owner has closed the file meanwhile. That unlock follows this grant in the
 * agreed order, although close() has returned, so the task would believe in a lock that is gone.
 */
static bool record_grant_in_vfs_locked(struct plocks *plocks, struct plock_request *request)
{
	const struct request_key unlocks = { &request->lock, LS_MSG_UNLOCK };
	const struct plock *range;
	struct rb_node *node;

	rb_for_each(node, &unlocks, &plocks->requests, compare_request) {
		range = &request_entry(node)->lock;
		if (!range->start && range->end == OFFSET_MAX)
			return false;
	}
	WARN_ON_ONCE(set_vfs_lock(request->file, request->fl, &request->lock,
				  request->lock.exclusive ? F_WRLCK : F_RDLCK));
	/* The VFS has seen the other pending unlocks already, but they too follow this grant. */
	rb_for_each(node, &unlocks, &plocks->requests, compare_request)
		set_vfs_lock(request->file, request->fl, &request_entry(node)->lock, F_UNLCK);
	return true;
}

static void complete_granted_request_locked(struct plock_table *table, const struct plock *lock)
{
	struct plocks *plocks = container_of(table, struct plocks, table);
	struct plock_request *request = request_find_locked(plocks, LS_MSG_LOCK, lock);

	if (!request)
		return;
	if (request->fl && !record_grant_in_vfs_locked(plocks, request)) {
		request_repeat_locked(plocks, request);
		return;
	}
	/* lockd forgets a request without cancelling it if the client reboots. */
	if (request->fl && !request->has_task && request->fl->fl_lmops->lm_grant(request->fl, 0) &&
	    request_can_be_undone_locked(plocks, request)) {
		set_vfs_lock(request->file, request->fl, lock, F_UNLCK);
		request_submit_locked(plocks, LS_MSG_UNLOCK, lock);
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
	FL_FIELD(fl, pid) = conflict->is_ofd ? -1 :
			    conflict->nodeid == local_nodeid ? conflict->pid : -conflict->pid;
	/* lockd would drop a reference to the owner of the conflicting lock. */
	FL_FIELD(fl, owner) = NULL;
	fl->fl_lmops = NULL;
	fl->fl_start = conflict->start;
	fl->fl_end = conflict->end;
}

static void apply_request_locked(struct plocks *plocks, enum ls_message_type type,
				 struct plock *lock)
{
	struct plock_request *request = request_find_locked(plocks, type, lock);
	struct plock_table *table = &plocks->table;

	if (type == LS_MSG_LOCK) {
		if (request) {
			request->state = REQUEST_WAITING;
			lock->uid = request->lock.uid;
			lock->since = request->lock.since;
		}
		if (plock_table_lock(table, lock) == -EAGAIN && request)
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
		request = request_find_locked(plocks, LS_MSG_LOCK, lock);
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
	list_for_each_entry_safe(request, next, &plocks->sent, node)
		if (request->state == REQUEST_WAITING)
			request_repeat_locked(plocks, request);
	mutex_unlock(&plocks->lock);
}

void plocks_begin_recovery(struct plocks *plocks, const struct vcs_change *change)
{
	struct plock_table *table = &plocks->table;
	bool has_new_member = false;
	u32 i;

	mutex_lock(&plocks->lock);
	for (i = 0; i < change->nr_left; i++)
		plock_table_remove_node(table, change->left[i].nodeid, false);
	for (i = 0; i < change->nr_failed; i++)
		plock_table_remove_node(table, change->failed[i].nodeid, !change->failed[i].joined);
	for (i = 0; i < change->nr_members; i++) {
		has_new_member |= change->members[i].joined;
		plock_table_forget_failure(table, change->members[i].nodeid);
	}
	plocks->needs_snapshots = change->local->joined;
	if (plocks->needs_snapshots)
		plock_table_clear(table);
	plocks->snapshot = has_new_member ? plock_table_next_local_lock(table, NULL) : NULL;
	mutex_unlock(&plocks->lock);
}

int plocks_send_snapshot(struct plocks *plocks, struct vcs_recovery_id id)
{
	const struct plock *lock;
	unsigned int nr;
	int err = 0;

	mutex_lock(&plocks->lock);
	while (plocks->snapshot && !err) {
		lock = plocks->snapshot;
		for (nr = 0; lock && nr < LS_MESSAGE_LOCKS_MAX; nr++) {
			ls_message_set_lock(&plocks->message, nr, lock);
			lock = plock_table_next_local_lock(&plocks->table, lock);
		}
		err = send_message_locked(plocks, LS_MSG_SNAPSHOT, id, nr);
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
	} else if (request->state != REQUEST_DONE && !request->cancelled) {
		request->cancelled = true;
		request_submit_locked(plocks, LS_MSG_CANCEL, &request->lock);
	}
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
	if (request->type == LS_MSG_LOCK) {
		if (!request_can_be_undone_locked(plocks, request))
			return false;
		request_submit_locked(plocks, LS_MSG_UNLOCK, &request->lock);
	}
	request->has_task = false;
	request->fl = NULL;
	return true;
}

/* Wait for the result of @request, and free it. This drops plocks.lock meanwhile. */
static int request_wait_locked(struct plocks *plocks, struct plock_request *request)
{
	int result;

	mutex_unlock(&plocks->lock);
	if (request->lock.wait && wait_for_completion_interruptible(&request->done)) {
		mutex_lock(&plocks->lock);
		request_begin_cancel_locked(plocks, request);
		mutex_unlock(&plocks->lock);
	}
	if (wait_for_completion_killable(&request->done)) {
		mutex_lock(&plocks->lock);
		if (request_detach_killed_task_locked(plocks, request))
			return -EINTR;
		mutex_unlock(&plocks->lock);
		wait_for_completion(&request->done);
	}
	mutex_lock(&plocks->lock);
	result = request->result;
	request_free(request);
	return result;
}

static int run_request_locked(struct plocks *plocks, enum ls_message_type type, struct plock *lock,
			      struct file *file, struct file_lock *fl)
{
	struct plock_request *request;

	if (plocks->shut_down)
		return -EIO;
	lock->id = ++plocks->last_id;
	request = request_submit_locked(plocks, type, lock);
	request->file = file;
	request->fl = fl;
	request->has_task = true;
	return request_wait_locked(plocks, request);
}

static bool limit_is_reached_locked(const struct plocks *plocks, u32 uid, unsigned int factor)
{
	return plock_table_user_usage(&plocks->table, uid) >= factor * PLOCKS_PER_USER_MAX ||
	       plocks->table.usage >= factor * PLOCKS_PER_NODE_MAX;
}

/* This may drop plocks.lock. */
static int check_limits_locked(struct plocks *plocks, const struct plock *lock, unsigned int factor)
{
	struct plock barrier = { .nodeid = lock->nodeid, .uid = lock->uid };
	int err;

	if (!limit_is_reached_locked(plocks, lock->uid, factor))
		return 0;
	/* The locks of a closed file count until its unlock is delivered, so wait for that. */
	err = run_request_locked(plocks, LS_MSG_GET, &barrier, NULL, NULL);
	if (err || !limit_is_reached_locked(plocks, lock->uid, factor))
		return err;
	if (!plocks->has_logged_limit)
		pr_warn("%s: POSIX lock limit reached for user %u (ENOLCK): the user has %u locks, and this node has %u\n",
			plocks->name, lock->uid, plock_table_user_usage(&plocks->table, lock->uid),
			plocks->table.usage);
	plocks->has_logged_limit = true;
	return -ENOLCK;
}

static int defer_lock_locked(struct plocks *plocks, struct plock *lock, struct file *file,
			     struct file_lock *fl)
{
	struct plock_request *request;
	struct file_lock *copy;
	unsigned int noio;

	if (plocks->shut_down)
		return -EIO;
	noio = memalloc_noio_save();
	copy = locks_alloc_lock();
	memalloc_noio_restore(noio);
	if (!copy)
		return -ENOMEM;
	locks_copy_lock(copy, fl);
	lock->id = ++plocks->last_id;
	request = request_submit_locked(plocks, LS_MSG_LOCK, lock);
	request->file = get_file(file);
	request->fl = copy;
	request->copy = copy;
	return FILE_LOCK_DEFERRED;
}

static int lock_locked(struct plocks *plocks, struct plock *lock, struct file *file, int cmd,
		       struct file_lock *fl)
{
	/* nfsd can set FL_SLEEP too, but must not block. Its clients poll. */
	bool defer = fl->fl_lmops && fl->fl_lmops->lm_grant && (FL_FIELD(fl, flags) & FL_SLEEP);
	int err = check_limits_locked(plocks, lock, 1);

	if (err)
		return err;
	lock->wait = defer || IS_SETLKW(cmd);
	return defer ? defer_lock_locked(plocks, lock, file, fl) :
		       run_request_locked(plocks, LS_MSG_LOCK, lock, file, fl);
}

static int unlock_locked(struct plocks *plocks, struct plock *range, struct file *file,
			 struct file_lock *fl)
{
	const struct plock *held = plock_table_find_owner_lock(&plocks->table, range);
	int err = 0;

	if (!held)
		return 0;
	if (held->start < range->start && held->end > range->end)
		err = check_limits_locked(plocks, range, 2);
	if (err || set_vfs_lock(file, fl, range, F_UNLCK) || plocks->shut_down)
		return err;
	if (!(FL_FIELD(fl, flags) & FL_CLOSE))
		return run_request_locked(plocks, LS_MSG_UNLOCK, range, file, fl);
	/* The task may be exiting, and could then not be killed while it waits. */
	range->id = ++plocks->last_id;
	request_submit_locked(plocks, LS_MSG_UNLOCK, range);
	return 0;
}

/* lockd's cancellation overrides a grant of which the client has not yet been told. */
static int cancel_locked(struct plocks *plocks, struct plock *lock, struct file *file,
			 struct file_lock *fl)
{
	const struct request_key key = { lock, LS_MSG_LOCK };
	struct plock_request *request;
	struct rb_node *node;

	rb_for_each(node, &key, &plocks->requests, compare_request) {
		request = request_entry(node);
		if (request->has_task || !request->fl || request->lock.start != lock->start ||
		    request->lock.end != lock->end || request->lock.exclusive != lock->exclusive)
			continue;
		request->has_task = true;
		request_begin_cancel_locked(plocks, request);
		if (request_wait_locked(plocks, request))
			return 0;
		break;
	}
	return unlock_locked(plocks, lock, file, fl);
}

int plocks_fcntl(struct plocks *plocks, u64 number, struct file *file, int cmd,
		 struct file_lock *fl)
{
	struct plock lock = {
		.number = number,
		.owner = (unsigned long)FL_FIELD(fl, owner),
		.start = fl->fl_start,
		.end = fl->fl_end,
		.nodeid = plocks->table.local_nodeid,
		/* An NFS client's PID would name an unrelated process here. */
		.pid = fl->fl_lmops ? task_tgid_nr(current) : FL_FIELD(fl, pid),
		.exclusive = FL_FIELD(fl, type) == F_WRLCK,
		.is_ofd = FL_FIELD(fl, flags) & FL_OFDLCK,
		.uid = from_kuid(&init_user_ns, current_fsuid()),
		.since = ktime_get_seconds(),
	};
	int ret;

	mutex_lock(&plocks->lock);
	if (cmd == F_CANCELLK)
		ret = cancel_locked(plocks, &lock, file, fl);
	else if (IS_GETLK(cmd))
		ret = run_request_locked(plocks, LS_MSG_GET, &lock, file, fl);
	else if (FL_FIELD(fl, type) == F_UNLCK)
		ret = unlock_locked(plocks, &lock, file, fl);
	else
		ret = lock_locked(plocks, &lock, file, cmd, fl);
	mutex_unlock(&plocks->lock);
	return ret;
}

void plocks_init(struct plocks *plocks, struct vcs_listener *listener, const char *name,
		 u32 local_nodeid)
{
	plocks->listener = listener;
	plocks->name = name;
	mutex_init(&plocks->lock);
	plock_table_init(&plocks->table, local_nodeid, complete_granted_request_locked);
	INIT_LIST_HEAD(&plocks->unsent);
	INIT_LIST_HEAD(&plocks->sent);
}

void plocks_shutdown(struct plocks *plocks)
{
	mutex_lock(&plocks->lock);
	plocks->shut_down = true;
	while (!RB_EMPTY_ROOT(&plocks->requests))
		request_complete_locked(plocks, request_entry(plocks->requests.rb_node), -EIO);
	mutex_unlock(&plocks->lock);
}

void plocks_destroy(struct plocks *plocks)
{
	plock_table_clear(&plocks->table);
	mutex_destroy(&plocks->lock);
}
