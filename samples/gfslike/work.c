// SPDX-License-Identifier: GPL-2.0-only
/*
 * The mount's work item. Each run performs one step: a stage of recovery, one transaction, or the
 * unmount. Nothing else does I/O, so a pending stop() is complete as soon as the step ends.
 */
#include <linux/sched/mm.h>
#include "minigfs.h"

/* Interval at which a mount without slots checks whether it has been assigned any. */
#define MINIGFS_POLL_MS		100

void minigfs_set_phase_locked(struct minigfs *fs, enum minigfs_phase phase)
{
	lockdep_assert_held(&fs->lock);
	WRITE_ONCE(fs->phase, phase);
	minigfs_phase_changed(fs);
}

bool minigfs_should_abort(const struct minigfs *fs)
{
	return READ_ONCE(fs->stop_pending) || READ_ONCE(fs->unmounting) ||
	       READ_ONCE(fs->phase) >= MINIGFS_FAILED;
}

/*
 * Returns true if a step may run. An unmount writes only this node's blocks, so it may run even
 * while the group is stopped.
 */
static bool minigfs_step_begin(struct minigfs *fs, enum minigfs_phase *phase, bool *closing)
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

/* Advance the phase according to @err. Returns true if a stop() was waiting for this step. */
static bool minigfs_step_end(struct minigfs *fs, enum minigfs_phase old_phase,
			     bool closing, int err)
{
	bool stopped;

	spin_lock(&fs->lock);
	fs->busy = false;
	stopped = fs->stop_pending;
	fs->stop_pending = false;
	if (fs->phase == old_phase) {	/* unless evicted in the meantime */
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
 * Commit one transaction. While the home range is missing, check for newly assigned ranges first.
 */
static int minigfs_run_workload(struct minigfs *fs, unsigned int *delay_ms)
{
	int err;

	*delay_ms = MINIGFS_POLL_MS;
	if (!test_bit(fs->jid, fs->loaded_ranges)) {
		err = minigfs_load_ranges(fs);
		if (err || bitmap_empty(fs->loaded_ranges, fs->nr_journals))
			return err;
	}
	*delay_ms = 1000 / fs->rate;
	return minigfs_commit_one(fs);
}

static int minigfs_step_do_io(struct minigfs *fs, enum minigfs_phase phase,
			      bool closing, unsigned int *delay_ms)
{
	if (closing)
		return minigfs_journal_close(fs);
	if (phase == MINIGFS_RECOVERING)
		return minigfs_recover(fs);
	if (phase == MINIGFS_OPENING)
		return minigfs_open_journal_and_ranges(fs);
	return minigfs_run_workload(fs, delay_ms);
}

/* Run one step and report its outcome to the core. Returns true if another step should follow. */
static bool minigfs_step_run(struct minigfs *fs, enum minigfs_phase phase,
			     bool closing, unsigned int *delay_ms)
{
	u64 recovery_seq = fs->recovery_seq;
	unsigned int noio;
	bool stopped;
	int err;

	noio = memalloc_noio_save();
	err = minigfs_step_do_io(fs, phase, closing, delay_ms);
	memalloc_noio_restore(noio);
	stopped = minigfs_step_end(fs, phase, closing, err);
	if (minigfs_is_disk_error(err)) {
		/* No I/O is in flight and none can start, so the other members may recover. */
		vcs_listener_withdraw(&fs->listener);
		return false;
	}
	if (stopped) {
		vcs_listener_stopped(&fs->listener);
		return false;
	}
	if (phase == MINIGFS_RECOVERING && !closing && !err) {
		vcs_listener_done(&fs->listener, recovery_seq);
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

	if (minigfs_step_begin(fs, &phase, &closing))
		more = minigfs_step_run(fs, phase, closing, &delay_ms);
	if (closing)
		complete_all(&fs->unmounted);
	else if (more || READ_ONCE(fs->unmounting))
		queue_delayed_work(fs->wq, &fs->work, more ? msecs_to_jiffies(delay_ms) : 0);
}
