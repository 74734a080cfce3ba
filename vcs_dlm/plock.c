// SPDX-License-Identifier: GPL-2.0-only
/*
 * The system calls on POSIX locks, and what a recovery does to them. plock_queue.c decides the
 * requests.
 *
 * The local locks are in the table, and also in the VFS, which needs them in order to unlock a file
 * on close. Both change together under plocks.lock, so the VFS never refuses what the table allows.
 *
 * A recovery has nothing to rebuild, because no node keeps another's locks. The members forget what
 * they have told each other, and their requests ask the new members after finish(). Every message
 * names its sender's last recovery, and counts only in that one. No member gets finish() before all
 * have had start(), so no message arrives too early.
 *
 * A task waits for the result of its request. Only a blocking request of lockd gets it through
 * lm_grant(). lockd's other requests are not deferred, because lockd of Linux 6.1 loses a result
 * that arrives quickly.
 *
 * Locking: plocks.lock is taken before the locks of the core, the peers and the VFS. Recovery and
 * the delivery of the DLM's messages wait for it, so allocations under it must not start I/O.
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
 * Limits on one node's locks and pending requests in a lockspace. A lock takes about 200 bytes, and
 * every member may have to store a request. An unlock that splits a lock may go twice as far.
 */
#define PLOCKS_PER_USER_MAX	10000
#define PLOCKS_PER_NODE_MAX	30000

#define LISTING_TIMEOUT_MS	1000

/* A request of the local node. */
struct plock_call {
	struct plock_request request;
	struct file *file;
	struct file_lock *fl;
	bool is_test;		/* F_GETLK */
	bool is_charged;
	/* For lockd. The call then has no task, and owns @fl and a reference to @file. */
	bool is_deferred;
	int result;		/* -EINPROGRESS at first */
	u64 image_change;	/* from image_locks_add() */
	struct completion done;
};

/* Lock or unlock @range in the VFS, according to @type, for the owner of @fl. */
static void set_vfs_lock(struct file *file, const struct file_lock *fl, const struct plock *range,
			 unsigned char type)
{
	unsigned int noio = memalloc_noio_save();
	struct file_lock copy;
	int err;

	locks_init_lock(&copy);
	FL_FIELD(&copy, owner) = FL_FIELD(fl, owner);
	FL_FIELD(&copy, pid) = FL_FIELD(fl, pid);
	FL_FIELD(&copy, file) = file;
	FL_FIELD(&copy, flags) = FL_POSIX | (FL_FIELD(fl, flags) & FL_OFDLCK);
	FL_FIELD(&copy, type) = type;
	copy.fl_lmops = fl->fl_lmops;
	copy.fl_start = range->start;
	copy.fl_end = range->end;
	/*
	 * -ENOMEM and -ENOLCK both mean a lack of memory. Retry, because giving up could leave a
	 * lock held forever.
	 */
	while ((err = posix_lock_file(file, &copy, NULL)) == -ENOMEM || err == -ENOLCK)
		memalloc_retry_wait(GFP_NOIO);
	memalloc_noio_restore(noio);
	WARN_ON_ONCE(err);
}

/* Returns the result of image_locks_remove(). */
static u64 release_range_locked(struct plocks *plocks, const struct plock *range, struct file *file,
				const struct file_lock *fl)
{
	set_vfs_lock(file, fl, range, F_UNLCK);
	plock_table_unlock(&plocks->table, range);
	return plocks->shut_down ? 0 : image_locks_remove(&plocks->images, range);
}

/* Completion */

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

static void grant_locked(struct plocks *plocks, struct plock_call *call)
{
	const struct plock *lock = &call->request.lock;
	bool can_undo = call->is_deferred && !plock_table_find_owner_lock(&plocks->table, lock);

	plock_table_lock(&plocks->table, lock);
	set_vfs_lock(call->file, call->fl, lock, lock->exclusive ? F_WRLCK : F_RDLCK);
	call->image_change = image_locks_add(&plocks->images, lock);
	/* lockd forgets a request without cancelling it if the client reboots. */
	if (call->is_deferred && call->fl->fl_lmops->lm_grant(call->fl, 0) && can_undo)
		release_range_locked(plocks, lock, call->file, call->fl);
}

static void deferred_call_free(struct plock_call *call)
{
	locks_free_lock(call->fl);
	fput(call->file);
	kfree(call);
}

static void complete_call_locked(struct plock_queues *queues, struct plock_request *request,
				 int result, const struct plock *conflict)
{
	struct plock_call *call = container_of(request, struct plock_call, request);
	struct plocks *plocks = container_of(queues, struct plocks, queues);

	if (call->is_test && (!result || result == -EAGAIN)) {
		fill_getlk_result(call->fl, conflict, queues->local_nodeid);
		result = 0;
	} else if (!result) {
		grant_locked(plocks, call);
	} else if (call->is_deferred && result != -ECANCELED) {
		call->fl->fl_lmops->lm_grant(call->fl, result);
	}
	if (call->is_charged)
		plock_table_charge(&plocks->table, request->lock.uid, -1);
	call->result = result;
	if (call->is_deferred)
		deferred_call_free(call);
	else
		complete_all(&call->done);
}

/* Direct messages and listings */

static void send_msg_locked(struct plock_queues *queues, u32 nodeid, struct plock_msg *msg)
{
	struct plocks *plocks = container_of(queues, struct plocks, queues);
	struct plock_wire_msg wire;

	msg->epoch = plocks->epoch;
	plock_msg_encode(&wire, msg);
	transport_port_send(&plocks->port, nodeid, &wire, sizeof(wire));
}

static const struct plock_queue_ops queue_ops = {
	.send = send_msg_locked,
	.complete = complete_call_locked,
};

static bool waiter_is_less(struct rb_node *first, const struct rb_node *second)
{
	const struct plock *a = &rb_entry(first, struct plock_waiter, node)->request;
	const struct plock *b = &rb_entry(second, struct plock_waiter, node)->request;

	return (plock_cmp(a->number, b->number) ?: plock_cmp_age(a, b)) < 0;
}

static void listing_add_waiter(struct plock_listing *listing, const struct plock_msg *msg)
{
	struct plock_waiter *waiter = kmalloc(sizeof(*waiter), GFP_PLOCK);

	waiter->request = msg->request;
	waiter->blocker = msg->blocker;
	rb_add(&waiter->node, &listing->waiters, waiter_is_less);
}

static void listing_receive_locked(struct plocks *plocks, int peer, const struct plock_msg *msg)
{
	struct plock_listing *listing;

	list_for_each_entry(listing, &plocks->listings, node) {
		if (listing->id != msg->listing)
			continue;
		if (msg->type == PLOCK_MSG_WAITER) {
			listing_add_waiter(listing, msg);
		} else {
			listing->silent[peer] = 0;
			WRITE_ONCE(listing->nr_awaited, listing->nr_awaited - 1);
			wake_up_all(&plocks->progress);
		}
	}
}

/* Add the local waiters to @listing or, without one, send them to the listing @id of @nodeid. */
static void report_waiters_locked(struct plocks *plocks, struct plock_listing *listing, u32 nodeid,
				  u64 id)
{
	struct plock_msg msg = { .type = PLOCK_MSG_WAITER, .listing = id };
	struct plock_queues *queues = &plocks->queues;
	const struct plock_request *request;
	const struct plock_queue *queue;

	list_for_each_entry(queue, &queues->busy, node) {
		list_for_each_entry(request, &queue->requests, node) {
			if (!request->is_blocked || request->lock.nodeid != queues->local_nodeid)
				continue;
			msg.request = request->lock;
			msg.blocker = request->blocker;
			if (listing)
				listing_add_waiter(listing, &msg);
			else
				send_msg_locked(queues, nodeid, &msg);
		}
	}
	msg.type = PLOCK_MSG_LIST_END;
	if (!listing)
		send_msg_locked(queues, nodeid, &msg);
}

void plocks_list_waiters(struct plocks *plocks, struct plock_listing *listing)
{
	struct plock_msg msg = { .type = PLOCK_MSG_LIST };
	struct plock_queues *queues = &plocks->queues;
	unsigned int i;

	memset(listing, 0, sizeof(*listing));
	mutex_lock(&plocks->lock);
	listing->id = ++plocks->last_listing;
	msg.listing = listing->id;
	list_add(&listing->node, &plocks->listings);
	if (plocks->running)
		report_waiters_locked(plocks, listing, 0, 0);
	for (i = 0; plocks->running && i < queues->nr_peers; i++) {
		listing->silent[i] = queues->peers[i].nodeid;
		/* A stalled peer must not cost a timeout for each lockspace. */
		if (transport_idle_ms(listing->silent[i]) >= LISTING_TIMEOUT_MS)
			continue;
		send_msg_locked(queues, listing->silent[i], &msg);
		listing->nr_awaited++;
	}
	mutex_unlock(&plocks->lock);

	wait_event_killable_timeout(plocks->progress, !READ_ONCE(listing->nr_awaited),
				    msecs_to_jiffies(LISTING_TIMEOUT_MS));
	mutex_lock(&plocks->lock);
	list_del(&listing->node);
	mutex_unlock(&plocks->lock);
}

void plock_listing_free(struct plock_listing *listing)
{
	struct rb_node *node;

	while ((node = listing->waiters.rb_node)) {
		rb_erase(node, &listing->waiters);
		kfree(rb_entry(node, struct plock_waiter, node));
	}
}

/* A node that has shut down has no peers, so it permits nothing against the locks that it keeps. */
static void plocks_receive(struct transport_port *port, u32 nodeid, const void *data, size_t len)
{
	struct plocks *plocks = container_of(port, struct plocks, port);
	struct plock_msg msg;
	int peer;

	if (plock_msg_decode(&msg, data, len)) {
		pr_err_ratelimited("%s: invalid message from node %u\n", port->name, nodeid);
		return;
	}
	mutex_lock(&plocks->lock);
	peer = plock_queues_find_peer(&plocks->queues, nodeid);
	if (peer >= 0 && msg.epoch == plocks->epoch) {
		if (msg.type < PLOCK_MSG_LIST)
			plock_queue_receive(&plocks->queues, peer, &msg);
		else if (msg.type == PLOCK_MSG_LIST)
			report_waiters_locked(plocks, NULL, nodeid, msg.listing);
		else
			listing_receive_locked(plocks, peer, &msg);
	}
	mutex_unlock(&plocks->lock);
}

/* The listener's callbacks */

int plocks_receive_group_msg(struct plocks *plocks, u32 nodeid, const void *data, size_t len)
{
	int err;

	mutex_lock(&plocks->lock);
	err = image_locks_receive(&plocks->images, nodeid, !plocks->running, data, len);
	mutex_unlock(&plocks->lock);
	wake_up_all(&plocks->progress);
	return err;
}

/* Without quorum, the others may be about to fence this node and to grant its locks anew. */
static void set_condition(struct plocks *plocks, bool *condition, bool value)
{
	mutex_lock(&plocks->lock);
	*condition = value;
	plock_queues_allow_grants(&plocks->queues, plocks->running && plocks->quorate);
	mutex_unlock(&plocks->lock);
}

void plocks_set_quorate(struct plocks *plocks, bool quorate)
{
	set_condition(plocks, &plocks->quorate, quorate);
}

void plocks_suspend(struct plocks *plocks)
{
	set_condition(plocks, &plocks->running, false);
}

void plocks_finish_recovery(struct plocks *plocks)
{
	set_condition(plocks, &plocks->running, true);
}

void plocks_begin_recovery(struct plocks *plocks, const struct vcs_change *change)
{
	mutex_lock(&plocks->lock);
	plocks->epoch = change->id.seq;
	plock_queues_reset(&plocks->queues, change->members,
			   plocks->shut_down ? 0 : change->nr_members);
	image_locks_begin_recovery(&plocks->images, change);
	mutex_unlock(&plocks->lock);
}

int plocks_send_snapshot(struct plocks *plocks, struct vcs_recovery_id id)
{
	int err;

	mutex_lock(&plocks->lock);
	err = image_locks_send_snapshot(&plocks->images, id);
	mutex_unlock(&plocks->lock);
	return err;
}

/* System calls */

static void submit_call_locked(struct plocks *plocks, struct plock_call *call)
{
	call->result = -EINPROGRESS;
	init_completion(&call->done);
	plock_queue_submit(&plocks->queues, &call->request);
	call->is_charged = call->result == -EINPROGRESS;
	if (call->is_charged)
		plock_table_charge(&plocks->table, call->request.lock.uid, 1);
}

/*
 * As on a local filesystem, a signal that does not kill the task fails only a request that is
 * blocked. This drops plocks.lock while it waits.
 */
static int run_call_locked(struct plocks *plocks, struct plock_call *call)
{
	struct plock_request *request = &call->request;

	submit_call_locked(plocks, call);
	if (call->result == -EINPROGRESS && request->lock.wait) {
		mutex_unlock(&plocks->lock);
		wait_for_completion_interruptible(&call->done);
		mutex_lock(&plocks->lock);
		if (call->result == -EINPROGRESS)
			plock_queue_interrupt(&plocks->queues, request);
	}
	if (call->result == -EINPROGRESS) {
		mutex_unlock(&plocks->lock);
		wait_for_completion_killable(&call->done);
		mutex_lock(&plocks->lock);
		if (call->result == -EINPROGRESS)
			plock_queue_cancel(&plocks->queues, request, -EINTR);
	}
	return call->result;
}

static int defer_call_locked(struct plocks *plocks, const struct plock_call *original)
{
	unsigned int noio = memalloc_noio_save();
	struct file_lock *fl = locks_alloc_lock();
	struct plock_call *call;
	int result;

	memalloc_noio_restore(noio);
	if (!fl)
		return -ENOMEM;
	/* lockd may free its own. The copy holds a reference to the owner. */
	locks_copy_lock(fl, original->fl);
	call = kmemdup(original, sizeof(*call), GFP_PLOCK);
	call->fl = fl;
	get_file(call->file);
	submit_call_locked(plocks, call);
	result = call->result;
	call->is_deferred = result == -EINPROGRESS;
	if (call->is_deferred)
		return FILE_LOCK_DEFERRED;
	deferred_call_free(call);
	return result;
}

static int check_limits_locked(struct plocks *plocks, u32 uid, unsigned int factor)
{
	u32 user_usage = plock_table_user_usage(&plocks->table, uid);

	if (user_usage < factor * PLOCKS_PER_USER_MAX &&
	    plocks->table.usage < factor * PLOCKS_PER_NODE_MAX)
		return 0;
	if (!plocks->has_logged_limit)
		pr_warn("%s: POSIX lock limit reached for user %u (ENOLCK): the user has %u locks, and this node has %u\n",
			plocks->port.name, uid, user_usage, plocks->table.usage);
	plocks->has_logged_limit = true;
	return -ENOLCK;
}

static int lock_locked(struct plocks *plocks, struct plock_call *call, int cmd)
{
	const struct file_lock *fl = call->fl;
	/* nfsd can set FL_SLEEP too, but must not block. Its clients poll. */
	bool defer = fl->fl_lmops && fl->fl_lmops->lm_grant && (FL_FIELD(fl, flags) & FL_SLEEP);
	int err = check_limits_locked(plocks, call->request.lock.uid, 1);

	if (err)
		return err;
	call->request.lock.wait = defer || IS_SETLKW(cmd);
	return defer ? defer_call_locked(plocks, call) : run_call_locked(plocks, call);
}

static int unlock_locked(struct plocks *plocks, struct plock_call *call)
{
	const struct plock *range = &call->request.lock;
	const struct plock *held = plock_table_find_owner_lock(&plocks->table, range);

	if (!held)
		return 0;
	if (held->start < range->start && held->end > range->end &&
	    check_limits_locked(plocks, range->uid, 2))
		return -ENOLCK;
	call->image_change = release_range_locked(plocks, range, call->file, call->fl);
	plock_queue_unlocked(&plocks->queues, range);
	return 0;
}

/* lockd's cancellation overrides a grant of which the client has not yet been told. */
static int cancel_locked(struct plocks *plocks, struct plock_call *call)
{
	const struct plock *lock = &call->request.lock, *other;
	struct plock_queue *queue = plock_queue_find(&plocks->queues, lock->number);
	struct plock_request *request;

	if (!queue)
		return unlock_locked(plocks, call);
	list_for_each_entry(request, &queue->requests, node) {
		other = &request->lock;
		if (other->nodeid == lock->nodeid && other->owner == lock->owner &&
		    other->start == lock->start && other->end == lock->end &&
		    other->exclusive == lock->exclusive &&
		    container_of(request, struct plock_call, request)->is_deferred) {
			plock_queue_cancel(&plocks->queues, request, -ECANCELED);
			return 0;
		}
	}
	return unlock_locked(plocks, call);
}

static bool image_change_is_settled(struct plocks *plocks, u64 change)
{
	return READ_ONCE(plocks->images.nr_delivered) >= change || READ_ONCE(plocks->shut_down);
}

int plocks_fcntl(struct plocks *plocks, u64 number, struct file *file, int cmd,
		 struct file_lock *fl)
{
	struct plock_call call = {
		.request.lock = {
			.number = number,
			.owner = (unsigned long)FL_FIELD(fl, owner),
			.start = fl->fl_start,
			.end = fl->fl_end,
			.nodeid = plocks->queues.local_nodeid,
			/* An NFS client's PID would name an unrelated process here. */
			.pid = fl->fl_lmops ? task_tgid_nr(current) : FL_FIELD(fl, pid),
			.exclusive = FL_FIELD(fl, type) == F_WRLCK,
			.is_ofd = FL_FIELD(fl, flags) & FL_OFDLCK,
			.uid = from_kuid(&init_user_ns, current_fsuid()),
			.since = ktime_get_seconds(),
		},
		.file = file,
		.fl = fl,
		.is_test = IS_GETLK(cmd),
	};
	int ret;

	mutex_lock(&plocks->lock);
	if (cmd == F_CANCELLK)
		ret = cancel_locked(plocks, &call);
	else if (!call.is_test && FL_FIELD(fl, type) == F_UNLCK)
		ret = unlock_locked(plocks, &call);
	else if (plocks->shut_down)
		ret = -EIO;
	else if (call.is_test)
		ret = run_call_locked(plocks, &call);
	else
		ret = lock_locked(plocks, &call, cmd);
	mutex_unlock(&plocks->lock);

	/* In close(), the task may be exiting, and could then not be killed while it waits. */
	if (!call.image_change || (FL_FIELD(fl, flags) & FL_CLOSE))
		return ret;
	/* QEMU must not go on to use another image before the others know (guestd.rst). */
	wait_event_killable(plocks->progress, image_change_is_settled(plocks, call.image_change));
	return READ_ONCE(plocks->shut_down) ? -EIO : ret;
}

void plocks_init(struct plocks *plocks, struct vcs_listener *listener, const char *name,
		 u32 local_nodeid)
{
	init_waitqueue_head(&plocks->progress);
	mutex_init(&plocks->lock);
	plock_queues_init(&plocks->queues, &queue_ops, &plocks->table, local_nodeid);
	image_locks_init(&plocks->images, listener, local_nodeid);
	INIT_LIST_HEAD(&plocks->listings);
	plocks->port = (struct transport_port){ .name = name, .receive = plocks_receive };
	transport_open_port(&plocks->port);
}

void plocks_shutdown(struct plocks *plocks)
{
	mutex_lock(&plocks->lock);
	WRITE_ONCE(plocks->shut_down, true);
	plock_queues_abort(&plocks->queues, -EIO);
	mutex_unlock(&plocks->lock);
	wake_up_all(&plocks->progress);
}

void plocks_destroy(struct plocks *plocks)
{
	transport_close_port(&plocks->port);
	image_locks_clear(&plocks->images);
	plock_table_clear(&plocks->table);
	mutex_destroy(&plocks->lock);
}
