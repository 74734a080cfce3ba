// SPDX-License-Identifier: GPL-2.0-only
/*
 * The listener callbacks, and the work item that they control. Each run of the work item performs
 * one step: a stage of recovery, one transaction, or the unmount.
 *
 * The callbacks do no I/O. stop() prevents the next step; if a step is running, the work item
 * completes the stop when that step ends. start() copies the member list and queues the work item.
 * Only ended() waits: when it returns, no I/O is in flight and none can start.
 *
 * When start() is called, all members have stopped and departed members can no longer write. All
 * members choose the same member, the recoverer, to replay the departed members' journals, so the
 * replay needs no lock. The replay is complete when finish() is called.
 */
#include <linux/sched/mm.h>
#include "minigfs.h"

/* How often a node that owns no data slots checks whether it has been assigned a range. */
#define MINIGFS_POLL_MS		100

void minigfs_set_phase_locked(struct minigfs *fs, enum minigfs_phase phase)
{
	lockdep_assert_held(&fs->lock);
	WRITE_ONCE(fs->phase, phase);
	minigfs_sysfs_notify_phase(fs);
}

static int minigfs_node_to_jid(const struct minigfs *fs, u32 nodeid)
{
	u32 i;

	for (i = 0; i < fs->nr_journals; i++)
		if (fs->nodeids[i] == nodeid)
			return i;
	return -1;
}

/*
 * Choose the node that replays journals: the first member that has a journal. Prefer a member that
 * has not just joined the group.
 */
static u32 minigfs_choose_recoverer(const struct minigfs *fs, const struct vcs_change *change)
{
	u32 i, nodeid, first = 0;

	for (i = 0; i < change->nr_members; i++) {
		nodeid = change->members[i].nodeid;
		if (minigfs_node_to_jid(fs, nodeid) < 0)
			continue;
		if (!change->members[i].joined)
			return nodeid;
		if (!first)
			first = nodeid;
	}
	return first;
}

/* Copy the membership from @change for the work item, because @change belongs to the core. */
static void minigfs_copy_membership(struct minigfs *fs, const struct vcs_change *change)
{
	u32 i;

	fs->recovery = change->id;
	fs->nr_members = min_t(u32, change->nr_members, MINIGFS_JOURNALS_MAX);
	for (i = 0; i < fs->nr_members; i++) {
		fs->members[i].nodeid = change->members[i].nodeid;
		fs->members[i].incarnation = change->members[i].incarnation;
	}
	fs->self.nodeid = change->local->nodeid;
	fs->self.incarnation = change->local->incarnation;
	fs->is_recoverer = minigfs_choose_recoverer(fs, change) == fs->self.nodeid;
	fs->jid = minigfs_node_to_jid(fs, fs->self.nodeid);
	if (fs->jid < 0)
		pr_warn("minigfs: node %u has no journal; mounting as a spectator\n",
			fs->self.nodeid);
}

static struct minigfs *listener_to_minigfs(struct vcs_listener *listener)
{
	return container_of(listener, struct minigfs, listener);
}

static void minigfs_on_stop(struct vcs_listener *listener)
{
	struct minigfs *fs = listener_to_minigfs(listener);
	bool busy;

	spin_lock(&fs->lock);
	busy = fs->busy;
	if (busy)
		fs->stop_pending = true;
	else if (fs->phase < MINIGFS_SPECTATOR)
		minigfs_set_phase_locked(fs, MINIGFS_STOPPED);
	spin_unlock(&fs->lock);
	if (busy)
		wake_up_all(&fs->wait);
	else
		vcs_listener_stopped(listener);
}

static void minigfs_on_start(struct vcs_listener *listener, const struct vcs_change *change)
{
	struct minigfs *fs = listener_to_minigfs(listener);
	bool spectator;

	spin_lock(&fs->lock);
	if (fs->phase == MINIGFS_STOPPED && !fs->unmounting) {
		/* The work item is idle, so it is safe to change the membership that it reads. */
		minigfs_copy_membership(fs, change);
		minigfs_set_phase_locked(fs, fs->jid < 0 ? MINIGFS_SPECTATOR : MINIGFS_RECOVERING);
		mod_delayed_work(fs->wq, &fs->work, 0);
	}
	spectator = fs->phase == MINIGFS_SPECTATOR;
	spin_unlock(&fs->lock);
	/*
	 * A spectator (a node without a journal) has nothing to recover. A mount that has failed or
	 * is unmounting never reports its recovery as done; the other members continue once this
	 * listener has left the group.
	 */
	if (spectator)
		vcs_listener_done(listener, change->id, 0);
}

/* Resume normal I/O, now that all members have completed recovery. */
static void minigfs_on_finish(struct vcs_listener *listener)
{
	struct minigfs *fs = listener_to_minigfs(listener);
	bool proceed;

	spin_lock(&fs->lock);
	proceed = fs->phase == MINIGFS_RECOVERY_DONE;
	if (proceed)
		minigfs_set_phase_locked(fs, MINIGFS_OPENING);
	spin_unlock(&fs->lock);
	if (proceed)
		mod_delayed_work(fs->wq, &fs->work, 0);
}

/* Stop all I/O without writing back cached state: another node will replay the local journal. */
static void minigfs_on_ended(struct vcs_listener *listener, int error)
{
	struct minigfs *fs = listener_to_minigfs(listener);

	if (!error)	/* after a withdrawal, I/O has already ended */
		return;
	spin_lock(&fs->lock);
	if (fs->phase != MINIGFS_UNMOUNTED)
		minigfs_set_phase_locked(fs, MINIGFS_EVICTED);
	spin_unlock(&fs->lock);
	wake_up_all(&fs->wait);
	minigfs_io_drain(fs);
	if (error == -ECONNABORTED)
		pr_warn("minigfs: node %u was evicted; writes are disabled, unmount required\n",
			fs->self.nodeid);
	else
		pr_err("minigfs: this node cannot join the filesystem's group: error %d; see vcsctl log\n",
		       error);
}

const struct vcs_listener_ops minigfs_listener_ops = {
	.stop = minigfs_on_stop,
	.start = minigfs_on_start,
	.finish = minigfs_on_finish,
	.ended = minigfs_on_ended,
};

/*
 * Mark the work item busy, or return false if I/O is not allowed now. An unmount may run even while
 * the group is stopped, because the unmount writes only this node's blocks.
 */
static bool minigfs_work_begin(struct minigfs *fs, enum minigfs_phase *phase, bool *closing)
{
	bool proceed;

	spin_lock(&fs->lock);
	*phase = fs->phase;
	*closing = fs->unmounting;
	if (*closing)
		proceed = fs->mounted && fs->phase < MINIGFS_SPECTATOR;
	else
		proceed = fs->phase == MINIGFS_RECOVERING ||
			  fs->phase == MINIGFS_OPENING || fs->phase == MINIGFS_RUNNING;
	fs->busy = proceed;
	spin_unlock(&fs->lock);
	return proceed;
}

static bool minigfs_is_disk_error(int err)
{
	return err && err != -EINTR && err != -ESHUTDOWN;
}

/*
 * End one step of the work item, and choose the next phase from the step's result, @err. Returns
 * true if stop() was called during the step; the caller must then call vcs_listener_stopped().
 */
static bool minigfs_work_end(struct minigfs *fs, enum minigfs_phase old_phase,
			     bool closing, int err)
{
	bool stopped;

	spin_lock(&fs->lock);
	fs->busy = false;
	stopped = fs->stop_pending;
	fs->stop_pending = false;
	if (fs->phase == old_phase) {	/* do not overwrite MINIGFS_EVICTED */
		if (err && err != -EINTR)
			minigfs_set_phase_locked(fs, MINIGFS_FAILED);
		else if (closing)
			minigfs_set_phase_locked(fs, MINIGFS_UNMOUNTED);
		else if (stopped)
			minigfs_set_phase_locked(fs, MINIGFS_STOPPED);
		else if (!err)
			minigfs_set_phase_locked(fs, old_phase == MINIGFS_RECOVERING ?
						 MINIGFS_RECOVERY_DONE :
						 MINIGFS_RUNNING);
	}
	spin_unlock(&fs->lock);
	if (minigfs_is_disk_error(err))
		pr_err("minigfs: node %u: disk error %d; writes are disabled\n",
		       fs->self.nodeid, err);
	return stopped;
}

/*
 * Commit one transaction. If this node has not loaded its own slot range yet, first read the range
 * blocks to see which ranges have been assigned to this node.
 */
static int minigfs_run_workload_step(struct minigfs *fs, unsigned int *delay_ms)
{
	int err;

	*delay_ms = MINIGFS_POLL_MS;
	if (!test_bit(fs->jid, fs->loaded_ranges)) {
		err = minigfs_claim_and_load_ranges(fs);
		if (err || bitmap_empty(fs->loaded_ranges, fs->nr_journals))
			return err;
	}
	*delay_ms = 1000 / fs->rate;
	return minigfs_commit_transaction(fs);
}

static int minigfs_do_io_for_phase(struct minigfs *fs, enum minigfs_phase phase,
				   bool closing, unsigned int *delay_ms)
{
	if (closing)
		return minigfs_journal_close(fs);
	if (phase == MINIGFS_RECOVERING)
		return minigfs_recover(fs);
	if (phase == MINIGFS_OPENING)
		return minigfs_open_journal_and_ranges(fs);
	return minigfs_run_workload_step(fs, delay_ms);
}

/* Do the I/O for @phase and report the result to the core. Returns true if more work remains. */
static bool minigfs_run_work_step(struct minigfs *fs, enum minigfs_phase phase,
				  bool closing, unsigned int *delay_ms)
{
	struct vcs_recovery_id recovery = fs->recovery;
	unsigned int noio;
	bool stopped;
	int err;

	noio = memalloc_noio_save();
	err = minigfs_do_io_for_phase(fs, phase, closing, delay_ms);
	memalloc_noio_restore(noio);
	stopped = minigfs_work_end(fs, phase, closing, err);
	if (minigfs_is_disk_error(err)) {
		/* Withdraw so that the other members can recover. All local I/O has ended. */
		vcs_listener_withdraw(&fs->listener);
		return false;
	}
	if (stopped) {
		vcs_listener_stopped(&fs->listener);
		return false;
	}
	if (phase == MINIGFS_RECOVERING && !closing && !err) {
		vcs_listener_done(&fs->listener, recovery, 0);
		return false;
	}
	return !err && !closing;
}

void minigfs_work(struct work_struct *work)
{
	struct minigfs *fs = container_of(to_delayed_work(work), struct minigfs, work);
	enum minigfs_phase phase;
	unsigned int delay_ms = 0;
	bool more = false;
	bool closing;

	if (minigfs_work_begin(fs, &phase, &closing))
		more = minigfs_run_work_step(fs, phase, closing, &delay_ms);
	if (closing)
		complete_all(&fs->unmounted);
	else if (more || READ_ONCE(fs->unmounting))
		queue_delayed_work(fs->wq, &fs->work, more ? msecs_to_jiffies(delay_ms) : 0);
}
