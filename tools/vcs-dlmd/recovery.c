// SPDX-License-Identifier: GPL-2.0-only
/* The state machine of a lockspace, which drives the DLM and GFS2 through each group recovery. */
#include <errno.h>
#include <string.h>
#include <syslog.h>
#include "lib/clock.h"
#include "lib/log.h"
#include "comms.h"
#include "errors.h"
#include "gfs2.h"
#include "lockspace_internal.h"
#include "replay_monitor.h"
#include "replay_order.h"

/* How long after a recovery the peers' DLMs may still send status queries to the local DLM. */
#define STATUS_QUERY_MS	2500
/*
 * How long to wait for the removal of a failed node's address; see ls_prepare_journal_recovery().
 */
#define ADDR_WAIT_MS	2000
#define THAW_MS		1000		/* delay before gfs2_thaw_glocks() */

static void ls_set_state(struct lockspace *ls, enum ls_state state)
{
	pthread_mutex_lock(&lockspaces_lock);
	ls->state = state;
	pthread_mutex_unlock(&lockspaces_lock);
}

/*
 * Return true if the DLM must stay stopped until some member's daemon has replayed the journals.
 *
 * @ls->may_forget_journal is ignored if there is only one survivor. GFS2 loses track of a pending
 * replay only by using an outdated copy of the control lock, which must come from another survivor.
 */
static bool ls_waits_for_peer_replay(const struct lockspace *ls)
{
	if (ls->state != LS_PREPARING || !orphans_need_peer_replay(&ls->orphans))
		return false;
	if (ls->orphans.need == REPLAY_REQUIRED || ls->unblock == UNBLOCK_NEEDED ||
	    ls->will_miss_failure || orphans_peer_replay_is_pending(&ls->orphans))
		return true;
	return ls->may_forget_journal && !orphans_gfs2_resumed_on_any_node(&ls->orphans) &&
	       member_list_count_survivors(&ls->member_list, &ls->saved.change) > 1;
}

/* Return true if the DLM must stay stopped until the local GFS2 has finished a journal replay. */
static bool ls_waits_for_local_replay(const struct lockspace *ls)
{
	return ls->state == LS_PREPARING && ls->may_forget_journal &&
	       ls->orphans.result != REPLAY_NOT_TRIED && !ls_waits_for_peer_replay(ls);
}

void ls_stop(struct lockspace *ls)
{
	if (ls->member_list.started && !dlm_ls_stop(ls->name))
		fatal_error(ls->name, "cannot stop the DLM");
	pthread_mutex_lock(&lockspaces_lock);
	ls->member_list.started = false;
	ls->state = LS_WAIT_START;
	ls->stall = STALL_NONE;
	pthread_mutex_unlock(&lockspaces_lock);
	ls->monitor = (struct stall_monitor){ 0 };
}

/*
 * Stop the lockspace. If the daemon has unblocked GFS2, block GFS2 again explicitly (safety.rst,
 * S9). Stopping the DLM blocks GFS2 only if the DLM had resumed locking, and the DLM may resume
 * locking only some time after the recovery has finished.
 */
static void ls_on_group_stop(struct vcs_listener *listener, void *arg)
{
	struct lockspace *ls = arg;

	ls_stop(ls);
	ls->queried_until_ms = UINT64_MAX;
	if (ls->unblock == UNBLOCK_DONE && !gfs2_block(ls->cluster, ls->name))
		fatal_error(ls->name, "cannot block GFS2's locks");
	ls->unblock = UNBLOCK_NONE;
	vcs_listener_stopped(listener);
}

/*
 * Remove the addresses of failed members from the DLM, which makes GFS2 replay their journals.
 * Returns false if the caller must retry.
 *
 * A member whose journal ID the DLM has lost is skipped, because reporting that member would make
 * GFS2 write out of bounds.
 */
static bool ls_remove_failed_node_addrs(const struct lockspace *ls)
{
	const struct vcs_change *change = &ls->saved.change;
	const struct vcs_group_member *m;
	bool removed = true;

	for (m = change->failed; m < change->failed + change->nr_failed; m++)
		removed &= member_list_jid_is_lost(&ls->member_list, m->incarnation) ||
			   comms_remove_fenced_node(m->nodeid, m->incarnation);
	return removed;
}

/*
 * Make sure that the journals of failed members will be replayed. Returns false if @ls must wait
 * for the removal of a failed node's address.
 *
 * The DLM keeps one network address per node, which all lockspaces share. It reports a node's
 * failure to GFS2 only after that address has been removed. Another lockspace can delay the
 * removal: if the DLM no longer knows the node's journal ID in that lockspace, the address must
 * stay until that lockspace's journals have been replayed.
 *
 * After ADDR_WAIT_MS, @ls continues without the DLM's report in two cases:
 *
 * - @ls belongs to a GFS2 filesystem. The daemon then replays the journals (safety.rst, S8).
 * - @ls belongs to lvmlockd, which has no journals. Such a lockspace is recognized by its name,
 *   because the kernel does not show who uses a lockspace.
 */
static bool ls_prepare_journal_recovery(struct lockspace *ls)
{
	ls->will_miss_failure = false;
	if (ls_remove_failed_node_addrs(ls))
		return true;
	if (now_ms() < ls->started_ms + ADDR_WAIT_MS)
		return false;
	if (!gfs2_exists(ls->cluster, ls->name))
		return !strncmp(ls->name, "lvm_", 4);
	ls->will_miss_failure = true;
	if (ls->orphans.need == REPLAY_NOT_NEEDED)
		ls->orphans.need = REPLAY_PREFERRED;
	return true;
}

/*
 * Do not delay a mount that may be the first mounter. It would wait out the delay in
 * control_first_done(). If the next recovery cut the delay short, that function would race with
 * GFS2's control thread, and could leave an old generation in the control lock, which blocks all
 * further mounts.
 */
static unsigned int ls_replay_delay_ms(const struct lockspace *ls)
{
	if (!gfs2_journal_is_checked(ls->cluster, ls->name))
		return 0;
	return replay_delay_ms(&ls->saved.change, dlm_ls_global_id(ls->name),
			       gfs2_is_writable(ls->cluster, ls->name));
}

static void ls_start_dlm(struct lockspace *ls)
{
	const struct vcs_change *change = &ls->saved.change;
	bool has_journals = gfs2_exists(ls->cluster, ls->name);
	struct member_list *list = &ls->member_list;
	struct vcs_group_member old[VCS_GROUP_MEMBERS_MAX];
	const struct dlm_members before = { old, list->nr_members };
	bool fits;

	if (has_journals)
		dlm_ls_set_done_delay(ls->name, ls_replay_delay_ms(ls));
	ls->replay_pending |= has_journals && change->nr_failed;
	ls->has_resumed &= !change->nr_failed;
	memcpy(old, list->members, sizeof(old));
	pthread_mutex_lock(&lockspaces_lock);
	fits = member_list_update_on_dlm_start(list, change, has_journals);
	ls->state = LS_RECOVERING;
	pthread_mutex_unlock(&lockspaces_lock);
	if (!fits || !dlm_ls_start(ls->name, &before, change))
		fatal_error(ls->name, "cannot start the DLM");
	/*
	 * On the first start of the DLM, complete the kernel's request to join the lockspace now,
	 * so that a later daemon cannot complete the request a second time.
	 */
	if (!before.nr)
		dlm_ls_write_event_done(ls->name, 0);
}

/*
 * Mark the start or end of a journal replay. During a replay, the main thread takes over
 * @ls->listener and @ls->wait_reported, and reports the wait to the core in
 * lockspaces_report_replay_wait().
 *
 * A replay can wait for the disk indefinitely, and the lockspace's thread must not acknowledge a
 * stop meanwhile. Without the reports of the main thread, the core would regard the daemon as
 * stalled, and reboot every survivor.
 */
static void ls_set_in_replay(struct lockspace *ls, bool in_replay)
{
	pthread_mutex_lock(&lockspaces_lock);
	ls->in_replay = in_replay;
	pthread_mutex_unlock(&lockspaces_lock);
}

static void ls_run_journal_replay(struct lockspace *ls)
{
	ls_set_in_replay(ls, true);
	orphans_replay(&ls->orphans);
	ls_set_in_replay(ls, false);
}

/*
 * Make sure that the journals that GFS2 has replayed are marked clean (safety.rst, S8).
 *
 * The stock GFS2 lets all nodes resume without waiting for the write that marks a journal clean.
 * If that write is lost or delayed, the next replay of the journal overwrites newer data. So check
 * the journals once the applications have resumed, and at the latest before this node sends its
 * journal ID or starts its DLM in the next recovery. The check is complete when
 * @ls->replayed_jids is 0.
 */
static void ls_mark_replayed_journals_clean(struct lockspace *ls)
{
	/* The local GFS2 may have sent that write, which must not land in a journal in use. */
	if (gfs2_is_writing_log(ls->cluster, ls->name))
		return;
	if (gfs2_is_writable(ls->cluster, ls->name)) {
		ls_set_in_replay(ls, true);
		orphans_mark_replayed_journals_clean(&ls->orphans, ls->replayed_jids);
		ls_set_in_replay(ls, false);
	}
	ls->replayed_jids = 0;
}

/*
 * Replay the journals before GFS2's first mounter does (safety.rst, S8). Returns false if the mount
 * is refused.
 *
 * GFS2's own replay is unsafe here: if GFS2 withdraws during that replay, it skips the remaining
 * journals, but still lets the other nodes mount. So if the daemon's replay fails, refuse the
 * mount. A mount whose DLM has already been started can no longer be refused, and waits instead.
 */
static bool ls_replay_before_first_mount(struct lockspace *ls)
{
	ls_run_journal_replay(ls);
	if (!ls->orphans.error || orphans_replay_is_unsupported(&ls->orphans))
		return true;
	if (ls->member_list.nr_members) {
		ls->orphans.need = REPLAY_REQUIRED;
		return true;
	}
	log_kmsg_error("%s: cannot mount: cannot replay the journals: %s; %s", ls->name,
		       ls->orphans.error,
		       "check the paths to the disk, or run fsck.gfs2 if a journal is corrupt");
	ls->rejection = -EIO;
	return false;
}

/*
 * Replay the orphaned journals if necessary (safety.rst, S8). Returns false while some members have
 * not yet sent their journal IDs, or if the mount is refused.
 */
static bool ls_replay_orphan_journals(struct lockspace *ls)
{
	bool is_due = orphans_should_replay(&ls->orphans);

	if (!is_due && ls->unblock != UNBLOCK_UNDECIDED && !ls->may_mount_first)
		return true;
	if (!orphans_request_journal_ids(&ls->orphans))
		return false;
	if (ls->may_mount_first) {
		ls->may_mount_first = false;
		if (!ls->orphans.used)
			return ls_replay_before_first_mount(ls);
	}
	/*
	 * If this mount is blocked and no member's GFS2 can replay the journals, the daemon must
	 * replay them and then unblock the mount.
	 */
	if (ls->unblock == UNBLOCK_UNDECIDED)
		ls->unblock = ls->orphans.ready ? UNBLOCK_NONE : UNBLOCK_NEEDED;
	if (is_due || ls->unblock == UNBLOCK_NEEDED)
		ls_run_journal_replay(ls);
	return true;
}

/* Start the DLM if journals and node addresses are ready. Otherwise, a later call will retry. */
static void ls_try_start_dlm(struct lockspace *ls)
{
	enum replay_result earlier_result = ls->orphans.result;
	bool may_start;

	if (ls->state != LS_PREPARING)
		return;
	may_start = ls_prepare_journal_recovery(ls);
	/*
	 * Disk I/O can take so long that a member leaves meanwhile. Return after any I/O, so that
	 * the thread sees the next stop before the DLM would query that member.
	 */
	if (ls->replayed_jids) {
		ls_mark_replayed_journals_clean(ls);
		return;
	}
	if (!ls_replay_orphan_journals(ls) || ls->orphans.result != earlier_result)
		return;
	if (ls_waits_for_peer_replay(ls)) {
		orphans_request_peer_replay(&ls->orphans);
		if (orphans_should_retry_replay(&ls->orphans))
			ls_run_journal_replay(ls);
		return;
	}
	ls->orphans.need = REPLAY_NOT_NEEDED;
	/*
	 * If the local GFS2 is replaying a journal, wait for it to finish. The check is needed only
	 * for replays that began before the daemon's own replay ended: any later replay finds a
	 * clean journal.
	 */
	if (ls->may_forget_journal && replay_is_in_progress(&ls->replay_worker))
		return;
	ls->may_forget_journal = false;
	if (!may_start || !comms_ensure_member_addrs(&ls->saved.change))
		return;
	ls_start_dlm(ls);
}

/* Replay the orphaned journals if a peer asks for a replay after the local DLM has started. */
static void ls_replay_if_peer_requested(struct lockspace *ls)
{
	if (ls->state == LS_RECOVERING)
		ls_replay_orphan_journals(ls);
}

/* Forget the departed members once the DLM has removed them from its own member list. */
static void ls_forget_departed_members(struct lockspace *ls)
{
	if (!ls->member_list.nr_departed || !ls->member_list.started ||
	    dlm_ls_recovery_stage(ls->name) == DLM_PINGING_MEMBERS)
		return;
	pthread_mutex_lock(&lockspaces_lock);
	ls->member_list.nr_departed = 0;
	pthread_mutex_unlock(&lockspaces_lock);
}

static void copy_and_repoint_members(struct vcs_group_member *to,
				     const struct vcs_group_member **from, size_t nr)
{
	memcpy(to, *from, nr * sizeof(*to));
	*from = to;
}

/*
 * Request a replay by the daemon if GFS2 could lose track of a dirty journal (safety.rst, S8). GFS2
 * lists the dirty journals in its control lock, and can lose that list when the lock's master
 * departs. Any member may be the master. GFS2 would then resume locking before the replay is
 * complete. So the daemon replays the journals, and also waits for any replay that the local GFS2
 * has begun.
 *
 * Do the same while GFS2 is checking the journals at the request of a withdrawing node. The control
 * lock does not list such a replay either, so nothing else would make the other nodes wait for it.
 */
static void ls_guard_against_lost_journal(struct lockspace *ls, const struct vcs_change *change)
{
	size_t nr_kept = member_list_count_survivors(&ls->member_list, change);

	ls->may_forget_journal = nr_kept < ls->member_list.nr_members &&
				 (ls->replay_pending ||
				  gfs2_in_remote_withdraw(ls->cluster, ls->name));
	if (ls->may_forget_journal && ls->orphans.need == REPLAY_NOT_NEEDED)
		ls->orphans.need = REPLAY_PREFERRED;
}

/*
 * Return true if this recovery may make the local mount the first mounter of its filesystem. That
 * can happen when the mount joins the lockspace, and when a member departs before the mount has a
 * journal. A spectator never becomes the first mounter.
 */
static bool ls_may_become_first_mounter(const struct lockspace *ls, const struct vcs_change *change)
{
	size_t nr_kept = member_list_count_survivors(&ls->member_list, change);

	return (!nr_kept || nr_kept < ls->member_list.nr_members) &&
	       gfs2_waits_for_journal_id(ls->cluster, ls->name);
}

static void ls_on_group_start(struct vcs_listener *listener, const struct vcs_change *change,
			      void *arg)
{
	struct lockspace *ls = arg;
	struct saved_change *saved = &ls->saved;

	(void)listener;
	ls->queried_until_ms = change->nr_members > 1 ? UINT64_MAX : 0;
	ls->has_joined = true;
	saved->change = *change;
	copy_and_repoint_members(saved->members, &saved->change.members, change->nr_members);
	saved->change.local = &saved->members[change->local - change->members];
	copy_and_repoint_members(saved->left, &saved->change.left, change->nr_left);
	copy_and_repoint_members(saved->failed, &saved->change.failed, change->nr_failed);
	orphans_start_recovery(&ls->orphans, change);
	ls->orphans.has_resumed = ls->has_resumed;
	for (size_t i = 0; i < change->nr_failed; i++)
		if (member_list_jid_is_lost(&ls->member_list, change->failed[i].incarnation))
			ls->orphans.need = REPLAY_REQUIRED;
	ls_guard_against_lost_journal(ls, change);
	ls->may_mount_first = ls_may_become_first_mounter(ls, change);
	plock_sync_start_recovery(&ls->plocks, change);
	journal_start_recovery(&ls->journal, change->id.seq);
	if (ls->orphans.seen_failure && gfs2_mount_is_blocked(ls->cluster, ls->name))
		ls->unblock = UNBLOCK_UNDECIDED;
	/*
	 * A freeze holds sd_freeze_mutex while it is waiting for the failed node's locks. GFS2
	 * needs that mutex to replay a dirty journal, so the daemon must replay the journal
	 * instead.
	 */
	if (change->nr_failed && gfs2_is_freezing(ls->cluster, ls->name)) {
		ls->monitor.freeze_seen = true;
		if (ls->orphans.need == REPLAY_NOT_NEEDED)
			ls->orphans.need = REPLAY_PREFERRED;
	}
	ls->failed_jids |= journal_map_get_failed_jids(&ls->journal_map, change);
	pthread_mutex_lock(&lockspaces_lock);
	ls->state = LS_PREPARING;
	journal_map_set_members(&ls->journal_map, change);
	pthread_mutex_unlock(&lockspaces_lock);
	if (!journal_map_is_complete(&ls->journal_map))
		ls->failed_jids = 0;
	ls->poll_ms = POLL_MIN_MS;
	ls->started_ms = now_ms();
}

/*
 * Set the time after which no more status queries from the peers' DLMs are expected. Call when the
 * peers have completed a recovery.
 */
static void ls_set_status_query_deadline(struct lockspace *ls)
{
	if (ls->queried_until_ms)
		ls->queried_until_ms = now_ms() + STATUS_QUERY_MS;
}

static void ls_on_group_finish(struct vcs_listener *listener, void *arg)
{
	struct lockspace *ls = arg;

	(void)listener;
	ls_set_status_query_deadline(ls);
	plock_sync_finish_recovery(&ls->plocks);
	ls->poll_ms = RETRY_MS;
	ls->journal.mount_blocked = ls->unblock != UNBLOCK_NEEDED &&
				    gfs2_mount_is_blocked(ls->cluster, ls->name);
	pthread_mutex_lock(&lockspaces_lock);
	ls->state = LS_WAIT_JOURNALS;
	ls->member_list.jids_known |= !ls->orphans.excess_members;
	ls->member_list.nr_departed = 0;
	pthread_mutex_unlock(&lockspaces_lock);
	comms_sync_if_needed();
}

static void ls_on_group_message(struct vcs_listener *listener, uint32_t nodeid, const void *data,
				size_t len, void *arg)
{
	struct lockspace *ls = arg;

	(void)listener;
	plock_sync_receive(&ls->plocks, data, len);
	orphans_receive(&ls->orphans, data, len);
	journal_receive(&ls->journal, data, len);
	pthread_mutex_lock(&lockspaces_lock);
	journal_map_receive(&ls->journal_map, nodeid, data, len);
	pthread_mutex_unlock(&lockspaces_lock);
}

/*
 * Report that this node cannot join the lockspace's group, which is fatal if the lockspace is in
 * use.
 *
 * @level_differs is true if other nodes use the lockspace through vcs_dlm. That module registers
 * the same group name at a different listener level, so the core never lets vcs_dlm and vcs-dlmd
 * share a lockspace.
 */
void ls_log_join_failure_or_exit(const struct lockspace *ls, bool level_differs, const char *reason)
{
	if (level_differs)
		reason = "it is in use for fsck.gfs2 or with the in-kernel DLM consumer (vcs_dlm)";
	if (ls->member_list.nr_members)
		fatal_error(ls->name, reason);
	log_kmsg_error("%s: cannot mount: %s", ls->name, reason);
}

static void ls_on_group_ended(struct vcs_listener *listener, int error, void *arg)
{
	struct lockspace *ls = arg;

	if (error == -ECONNABORTED) {
		/* Nothing to do but log: the core reboots this node to stop GFS2 from writing. */
		log_text(LOG_ERR, "%s: this node has been evicted", ls->name);
	} else {
		ls_log_join_failure_or_exit(ls, error == -EINVAL,
					    vcs_listener_error(listener)->text);
		ls->rejection = error;
	}
}

const struct vcs_listener_ops ls_ops = {
	.size = sizeof(ls_ops),
	.stop = ls_on_group_stop,
	.start = ls_on_group_start,
	.finish = ls_on_group_finish,
	.message = ls_on_group_message,
	.ended = ls_on_group_ended,
};

static void ls_try_complete_recovery(struct lockspace *ls)
{
	int ret;

	if (ls->state != LS_RECOVERING || !plock_sync_snapshot_is_sent(&ls->plocks) ||
	    ls->orphans.unsent_excess || dlm_ls_recovery_stage(ls->name) != DLM_RECOVERED)
		return;
	ret = vcs_listener_done(ls->listener, ls->saved.change.id, 0);
	if (!ret || ret == -ESTALE)
		ls_set_state(ls, LS_WAIT_FINISH);
}

/*
 * Check whether GFS2 is still waiting for a journal replay, and unblock GFS2 if the replay is done.
 */
static void ls_update_journal_wait(struct lockspace *ls)
{
	bool blocked = ls->state == LS_WAIT_JOURNALS;
	enum gfs2_lock_state locks;

	if (blocked && (ls->unblock != UNBLOCK_NONE || ls->journal.all_replayed) &&
	    gfs2_waits_for_replay(ls->cluster, ls->name)) {
		ls->unblock = UNBLOCK_DONE;
		gfs2_unblock(ls->cluster, ls->name);
	}
	if (blocked) {
		locks = gfs2_poll_and_unblock_if_withdrawn(ls->cluster, ls->name);
		blocked = locks == GFS2_LOCKS_BLOCKED;
		ls->journal.recovered = locks == GFS2_LOCKS_RECOVERED;
		if (ls->journal.recovered) {
			ls->has_resumed = true;
			ls->replayed_jids = ls->failed_jids;
			ls->failed_jids = 0;
		}
		ls->thaw_at_ms = now_ms() + THAW_MS;
		if (!blocked) {
			ls->replay_pending = false;
			ls_set_state(ls, LS_THAW_PENDING);
		}
	}
	blocked |= ls_waits_for_local_replay(ls) || ls_waits_for_peer_replay(ls) ||
		   (ls->state == LS_PREPARING && ls->replayed_jids);
	if (blocked != ls->wait_reported &&
	    !vcs_listener_set_waiting_for(ls->listener, blocked ? "journals" : ""))
		ls->wait_reported = blocked;
}

/* Send the local journal ID once GFS2 is unblocked. Returns false if a retry is needed. */
static bool ls_send_local_jid(struct lockspace *ls)
{
	if (!ls->journal_map.announce_pending || !ls_gfs2_is_unblocked(ls))
		return true;
	return journal_map_send_jid(&ls->journal_map, ls->listener,
				    gfs2_get_jid(ls->cluster, ls->name));
}

static void ls_sample_replay_progress(struct lockspace *ls, const struct disk_activity *disk)
{
	struct stall_sample sample = {
		.now_ms = now_ms(),
		.in_flight = disk->reads_in_flight || disk->writes_in_flight,
		/* Ignore a completed freeze, which has left all journals clean. */
		.freezing = gfs2_is_freezing(ls->cluster, ls->name) &&
			    !gfs2_is_freeze_initiator(ls->cluster, ls->name),
	};

	/*
	 * Search /proc for a journal replay only during a freeze, because the search would slow
	 * down an ordinary recovery. Also skip the search once GFS2 is unblocked. Any replay that
	 * is still running belongs to another filesystem, and does not indicate progress: a freeze
	 * that spins in the kernel may be blocking that replay.
	 */
	if ((sample.freezing || ls->monitor.freeze_seen) && !ls_gfs2_is_unblocked(ls)) {
		sample.replaying = replay_is_in_progress(&ls->replay_worker);
		sample.replay_waits = replay_waits_for_lock(ls->replay_worker);
		sample.locked_logs = sample.replay_waits ? gfs2_get_held_log_flush_locks() : 0;
	}
	stall_add_sample(&ls->monitor, &sample);
}

static void ls_update_replay_stall(struct lockspace *ls)
{
	/*
	 * On Linux 6.12, a freeze that overlaps a journal recovery on the same node can spin in the
	 * kernel forever, after the recovery has succeeded. The cluster does not notice, because
	 * heartbeats continue on the other CPUs. So keep monitoring until the freeze is complete.
	 */
	bool freeze_pending = ls->monitor.freeze_seen &&
			      gfs2_freeze_is_unfinished(ls->cluster, ls->name);
	bool may_stall = ls->state == LS_WAIT_JOURNALS || ls_waits_for_local_replay(ls) ||
			 (freeze_pending && ls_gfs2_is_unblocked(ls));
	struct disk_activity disk;
	enum stall stall;

	/*
	 * Skip a disk that has no I/O statistics, because even an active replay would look stalled.
	 */
	if (may_stall && gfs2_journal_is_checked(ls->cluster, ls->name) &&
	    disk_get_activity(ls->plocks.device, &disk) && disk.reads_completed)
		ls_sample_replay_progress(ls, &disk);
	else
		ls->monitor = (struct stall_monitor){ .freeze_seen = freeze_pending };
	stall = ls->monitor.stall;
	if (ls_waits_for_peer_replay(ls))
		stall = STALL_NO_REPLAY;
	else if (stall == STALL_NONE && ls_waits_for_local_replay(ls))
		stall = STALL_REPLAY;
	if (ls->stall == stall)
		return;
	pthread_mutex_lock(&lockspaces_lock);
	ls->stall = stall;
	pthread_mutex_unlock(&lockspaces_lock);
}

/* Thaw any glock that GFS2 has left frozen. */
static void ls_thaw_glocks_if_due(struct lockspace *ls)
{
	if (ls->state != LS_THAW_PENDING || now_ms() < ls->thaw_at_ms)
		return;
	ls_set_state(ls, LS_RUNNING);
	gfs2_thaw_glocks(ls->cluster, ls->name);
}

bool ls_advance_recovery(struct lockspace *ls)
{
	bool all_sent;

	ls_try_start_dlm(ls);
	ls_replay_if_peer_requested(ls);
	ls_forget_departed_members(ls);
	ls_update_journal_wait(ls);
	ls_update_replay_stall(ls);
	ls_thaw_glocks_if_due(ls);
	if (ls->state == LS_RUNNING && ls->replayed_jids)
		ls_mark_replayed_journals_clean(ls);
	all_sent = plock_sync_send_pending(&ls->plocks);
	all_sent &= journal_send_pending(&ls->journal);
	if (!ls->replayed_jids)
		all_sent &= orphans_send_pending(&ls->orphans, ls->plocks.device);
	all_sent &= ls_send_local_jid(ls);
	ls_try_complete_recovery(ls);
	return all_sent;
}
