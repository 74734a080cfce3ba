// SPDX-License-Identifier: GPL-2.0-only
/*
 * The listener callbacks, and the group's member list.
 *
 * The callbacks do no I/O; they only control the work item. stop() prevents the next step, and if a
 * step is running, the work item reports when it has ended. start() saves the change and queues the
 * work item. Only evicted() waits: when it returns, no I/O is in flight and none can start.
 *
 * When start() is called, all members have stopped and departed members can no longer write. One
 * member, the recoverer, can therefore replay their journals without a lock. By finish(), that
 * recovery is complete.
 */
#include "minigfs.h"

const struct minigfs_identity *minigfs_find_member(const struct minigfs *fs, u32 nodeid)
{
	u32 i;

	for (i = 0; i < fs->nr_members; i++)
		if (fs->members[i].nodeid == nodeid)
			return &fs->members[i];
	return NULL;
}

bool minigfs_owner_departed(const struct minigfs *fs, const struct minigfs_owner *owner)
{
	const struct minigfs_identity *id;

	if (!owner->nodeid)
		return false;
	id = minigfs_find_member(fs, le32_to_cpu(owner->nodeid));
	return !id || id->incarnation != le64_to_cpu(owner->incarnation);
}

void minigfs_owner_set(struct minigfs_owner *owner, const struct minigfs_identity *id)
{
	memset(owner, 0, sizeof(*owner));
	owner->nodeid = cpu_to_le32(id->nodeid);
	owner->incarnation = cpu_to_le64(id->incarnation);
}

bool minigfs_owner_is_self(const struct minigfs *fs, const struct minigfs_owner *owner)
{
	return le32_to_cpu(owner->nodeid) == fs->self.nodeid &&
	       le64_to_cpu(owner->incarnation) == fs->self.incarnation;
}

static bool minigfs_has_joined(const struct vcs_change *change, u32 nodeid)
{
	u32 i;

	for (i = 0; i < change->nr_joined; i++)
		if (change->joined[i].nodeid == nodeid)
			return true;
	return false;
}

static int minigfs_node_to_jid(const struct minigfs *fs, u32 nodeid)
{
	u32 i;

	for (i = 0; i < fs->nr_journals; i++)
		if (fs->nodeids[i] == nodeid)
			return i;
	return -1;
}

/* Choose the first member with a journal, preferring members that are not new. All agree on it. */
static u32 minigfs_choose_recoverer(const struct minigfs *fs, const struct vcs_change *change)
{
	u32 i, nodeid, first = 0;

	for (i = 0; i < change->nr_members; i++) {
		nodeid = change->members[i].nodeid;
		if (minigfs_node_to_jid(fs, nodeid) < 0)
			continue;
		if (!minigfs_has_joined(change, nodeid))
			return nodeid;
		if (!first)
			first = nodeid;
	}
	return first;
}

/* @change belongs to the core, so copy what the work item needs. */
static void minigfs_save_change(struct minigfs *fs, const struct vcs_change *change)
{
	u32 i;

	fs->recovery_seq = change->recovery_seq;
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

static int minigfs_stop(struct vcs_listener *listener)
{
	struct minigfs *fs = listener_to_minigfs(listener);
	int ret = 0;

	spin_lock(&fs->lock);
	if (fs->busy) {
		fs->stop_pending = true;
		ret = -EINPROGRESS;
	} else if (fs->phase < MINIGFS_SPECTATOR) {
		minigfs_set_phase_locked(fs, MINIGFS_STOPPED);
	}
	spin_unlock(&fs->lock);
	if (ret)
		wake_up_all(&fs->wait);
	return ret;
}

static int minigfs_start(struct vcs_listener *listener, const struct vcs_change *change)
{
	struct minigfs *fs = listener_to_minigfs(listener);
	int ret;

	spin_lock(&fs->lock);
	if (fs->phase == MINIGFS_STOPPED && !fs->unmounting) {
		/* The work item is idle, so its fields can be updated safely. */
		minigfs_save_change(fs, change);
		minigfs_set_phase_locked(fs, fs->jid < 0 ? MINIGFS_SPECTATOR : MINIGFS_RECOVERING);
		mod_delayed_work(fs->wq, &fs->work, 0);
	}
	/* A mount that is about to leave never completes start(); leaving aborts the recovery. */
	ret = fs->phase == MINIGFS_SPECTATOR ? 0 : -EINPROGRESS;
	spin_unlock(&fs->lock);
	return ret;
}

/* All members have completed recovery, so normal I/O can resume. */
static void minigfs_finish(struct vcs_listener *listener, u64 recovery_seq)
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

/* Another node will replay the local journal, so the cached state must never be written. */
static void minigfs_evicted(struct vcs_listener *listener)
{
	struct minigfs *fs = listener_to_minigfs(listener);

	spin_lock(&fs->lock);
	if (fs->phase != MINIGFS_UNMOUNTED)
		minigfs_set_phase_locked(fs, MINIGFS_EVICTED);
	spin_unlock(&fs->lock);
	wake_up_all(&fs->wait);
	minigfs_io_drain(fs);
	pr_warn("minigfs: node %u was evicted; writes are disabled, unmount required\n",
		fs->self.nodeid);
}

const struct vcs_listener_ops minigfs_listener_ops = {
	.stop = minigfs_stop,
	.start = minigfs_start,
	.finish = minigfs_finish,
	.evicted = minigfs_evicted,
};
