// SPDX-License-Identifier: GPL-2.0-only
/*
 * The state machine of a lockspace, which drives the DLM and GFS2 through each group recovery.
 *
 * Locking: lockspaces_lock protects the list and the marked fields of struct lockspace. It is also
 * held from the final reply to the kernel until the lockspace has been removed from the list. All
 * other fields belong to the lockspace's thread.
 */
#include <errno.h>
#include <libvcs.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <syslog.h>
#include <unistd.h>
#include "lib/clock.h"
#include "lib/dlm_group.h"
#include "lib/log.h"
#include "lib/reserved_disks.h"
#include "comms.h"
#include "disk_check.h"
#include "dlm.h"
#include "dlm_fix.h"
#include "errors.h"
#include "gfs2.h"
#include "health_group.h"
#include "heartbeat.h"
#include "journal.h"
#include "lockspace.h"
#include "member_list.h"
#include "nodelist_check.h"
#include "plock_sync.h"
#include "replay_monitor.h"
#include "replay_order.h"
#include "thread.h"

#define POLL_MIN_MS	10		/* initial interval for polling DLM recovery */
#define RETRY_MS	50
#define POLL_MAX_MS	400
#define STATUS_QUERY_MS	2500		/* peers' DLMs may query ours this long after a recovery */
#define PEER_STOP_MS	500		/* time allowed for peers to stop their DLMs */
#define THAW_MS		1000		/* delay before gfs2_thaw_glocks() */
#define FOLLOW_LOG_MS	2000		/* see ls_follow_kernel_log() */
#define CHECK_MS	5000		/* interval between checks for a withdrawal */
#define WITHDRAW_MS	60000		/* limit for a withdrawal; a normal one can take 15 s */

/* A deep copy of the membership change that the start callback reported. */
struct saved_change {
	struct vcs_change change;
	struct vcs_group_member members[VCS_GROUP_MEMBERS_MAX];
	struct vcs_group_member left[DEPARTED_MAX];
	struct vcs_group_member failed[DEPARTED_MAX];
};

/* A recovery passes through these states in order. on_stop() resets the state to LS_WAIT_START. */
enum ls_state {
	LS_WAIT_START,		/* new, stopped, or just handed over */
	LS_PREPARING,		/* replaying orphaned journals and updating node addresses */
	LS_RECOVERING,		/* the DLM is started and recovers its locks */
	LS_WAIT_FINISH,		/* locally recovered; waiting for the other members */
	LS_WAIT_JOURNALS,	/* GFS2 blocks its locks until the journals are replayed */
	LS_THAW_PENDING,	/* GFS2 is unblocked; gfs2_thaw_glocks() follows shortly */
	LS_RUNNING,
};

/*
 * Whether the daemon overrides GFS2's blocking of lock requests (safety.rst, S9). on_start() begins
 * with one of the first two states, and on_stop() returns to UNBLOCK_NONE.
 *
 *   UNDECIDED -> NEEDED  no member's GFS2 can replay the journals, so the daemon has replayed them
 *   UNDECIDED -> NONE    another member's GFS2 will replay them
 *   NEEDED    -> DONE    the recovery has finished
 *   NONE      -> DONE    the recovery has finished, and a member reports all journals replayed
 */
enum unblock_state {
	UNBLOCK_NONE,
	UNBLOCK_UNDECIDED,	/* the local mount is stuck; see gfs2_mount_is_blocked() */
	UNBLOCK_NEEDED,
	UNBLOCK_DONE,		/* the daemon has unblocked GFS2, so on_stop() must block it */
};

/* A withdrawal passes through these states in order, and ends with the lockspace. */
enum withdraw_state {
	WITHDRAW_NONE,
	WITHDRAW_STARTED,	/* GFS2 has reported the withdrawal */
	WITHDRAW_RECOVERED,	/* this node has left as failed, and the others have recovered */
};

struct lockspace {
	char name[DLM_NAME_MAX + 1];
	int wake_fd;			/* eventfd that wakes the thread */

	/* The fields from @next to @journal_map are written under lockspaces_lock. */
	struct lockspace *next;
	enum ls_state state;
	bool waiting;			/* the thread is in ls_wait() */
	bool in_replay;			/* the thread replays journals; see ls_set_in_replay() */
	bool leave_requested;
	enum withdraw_state withdraw;
	uint64_t replayed_jids;		/* bitmap of journals that GFS2 has replayed */
	uint64_t skipped_jids;
	struct member_list member_list;
	enum stall stall;		/* see ls_check_replay_stall() */
	struct journal_map journal_map;	/* only .entries needs the lock */

	struct vcs_listener *listener;
	int rejection;			/* the error with which the group has rejected this node */
	bool has_joined;		/* this daemon or a previous one has seen on_start() */
	struct lockspace_disk disk;
	struct plock_sync plocks;
	struct journal journal;
	struct orphans orphans;
	struct stall_monitor monitor;
	struct replay_monitor local_replay;
	struct saved_change saved;

	bool replay_pending;		/* GFS2 was told of a failure, and has not resumed since */
	bool has_resumed;		/* GFS2 saw all journals replayed since the last failure */
	bool may_forget_journal;	/* in this recovery; see ls_check_control_lock() */
	enum unblock_state unblock;
	bool wait_reported;		/* "journals" is published as the group's wait cause */
	int poll_ms;
	uint64_t queried_until_ms;	/* other DLMs may send status queries until this time */
	uint64_t check_at_ms;		/* time of the next ls_check_gfs2_hangs() */
	uint64_t follow_log_at_ms;	/* see ls_follow_kernel_log() */
	unsigned int withdrawn_ms;	/* duration of the withdrawal, excluding recoveries */
};

static pthread_mutex_t lockspaces_lock = PTHREAD_MUTEX_INITIALIZER;
static struct lockspace *lockspaces;
static const char *cluster;

static void ls_set_state(struct lockspace *ls, enum ls_state state)
{
	pthread_mutex_lock(&lockspaces_lock);
	ls->state = state;
	pthread_mutex_unlock(&lockspaces_lock);
}

static bool ls_gfs2_is_unblocked(const struct lockspace *ls)
{
	return ls->state == LS_THAW_PENDING || ls->state == LS_RUNNING;
}

static bool ls_recovery_is_finished(const struct lockspace *ls)
{
	return ls->state == LS_WAIT_JOURNALS || ls_gfs2_is_unblocked(ls);
}

/*
 * Return true if the DLM must stay stopped until some member's daemon has replayed the journals.
 * GFS2 forgets a journal only by using another survivor's outdated copy of the control lock, so
 * that is no reason for a sole survivor to wait.
 */
static bool ls_waits_for_peer_replay(const struct lockspace *ls)
{
	if (ls->state != LS_PREPARING)
		return false;
	if (ls->orphans.need == REPLAY_REQUIRED || ls->unblock == UNBLOCK_NEEDED)
		return orphans_need_peer_replay(&ls->orphans);
	return ls->may_forget_journal && orphans_need_peer_replay(&ls->orphans) &&
	       !orphans_peer_has_resumed(&ls->orphans) &&
	       member_list_count_kept(&ls->member_list, &ls->saved.change) > 1;
}

/* Return true if the DLM must stay stopped until the local GFS2 has finished a journal replay. */
static bool ls_waits_for_local_replay(const struct lockspace *ls)
{
	return ls->state == LS_PREPARING && ls->may_forget_journal &&
	       ls->orphans.result != REPLAY_NOT_TRIED && !ls_waits_for_peer_replay(ls);
}

/* Group callbacks */

static void ls_stop(struct lockspace *ls)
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

/* Return true if the DLM is about to be started with @incarnation as a member. */
static bool ls_is_adding_node_locked(const struct lockspace *ls, uint64_t incarnation)
{
	return ls->state == LS_PREPARING &&
	       members_contain(ls->saved.members, ls->saved.change.nr_members, incarnation);
}

static bool any_lockspace_has_node(bool (*has)(const struct member_list *, uint64_t),
				   uint64_t incarnation)
{
	const struct lockspace *ls;
	bool any = false;

	pthread_mutex_lock(&lockspaces_lock);
	for (ls = lockspaces; ls; ls = ls->next)
		any |= has(&ls->member_list, incarnation) ||
		       ls_is_adding_node_locked(ls, incarnation);
	pthread_mutex_unlock(&lockspaces_lock);
	return any;
}

bool lockspaces_need_node_addr(uint64_t incarnation)
{
	return any_lockspace_has_node(member_list_needs_addr, incarnation);
}

bool lockspaces_have_member(uint64_t incarnation)
{
	return any_lockspace_has_node(member_list_contains, incarnation);
}

/*
 * Stop the lockspace. If the daemon has unblocked GFS2, block it again explicitly (safety.rst, S9).
 * Stopping the DLM is not enough: that blocks GFS2 only if the DLM has resumed locking, which can
 * happen some time after the recovery has finished.
 */
static void on_stop(struct vcs_listener *listener, void *arg)
{
	struct lockspace *ls = arg;

	ls_stop(ls);
	ls->queried_until_ms = UINT64_MAX;
	if (ls->unblock == UNBLOCK_DONE && !gfs2_block(cluster, ls->name))
		fatal_error(ls->name, "cannot block GFS2's locks");
	ls->unblock = UNBLOCK_NONE;
	vcs_listener_stopped(listener);
}

/*
 * Remove the addresses of failed members from the DLM, which makes GFS2 replay their journals.
 * Returns false if the caller must retry. Skip a withdrawn member, because its node is alive. Also
 * skip a member whose journal ID the DLM has lost, because GFS2 would write out of bounds.
 */
static bool ls_remove_failed_addrs(const struct lockspace *ls)
{
	const struct vcs_change *change = &ls->saved.change;
	const struct vcs_group_member *m;
	bool removed = true;

	for (m = change->failed; m < change->failed + change->nr_failed; m++)
		removed &= m->withdrawn ||
			   member_list_jid_is_lost(&ls->member_list, m->incarnation) ||
			   comms_remove_fenced(m->nodeid, m->incarnation);
	return removed;
}

static void ls_start_dlm(struct lockspace *ls)
{
	const struct vcs_change *change = &ls->saved.change;
	bool has_journals = gfs2_exists(cluster, ls->name);
	struct member_list *list = &ls->member_list;
	struct vcs_group_member old[VCS_GROUP_MEMBERS_MAX];
	const struct dlm_members before = { old, list->nr_members };
	bool fits;

	if (has_journals)
		dlm_ls_set_done_delay(ls->name,
				      replay_delay_ms(change, dlm_ls_global_id(ls->name),
						      gfs2_is_writable(cluster, ls->name)));
	ls->replay_pending |= has_journals && change->nr_failed;
	ls->has_resumed &= !change->nr_failed;
	ls->follow_log_at_ms = now_ms() + FOLLOW_LOG_MS;
	memcpy(old, list->members, sizeof(old));
	pthread_mutex_lock(&lockspaces_lock);
	fits = member_list_note_start(list, change, has_journals);
	ls->state = LS_RECOVERING;
	pthread_mutex_unlock(&lockspaces_lock);
	if (!fits || !dlm_ls_start(ls->name, &before, change))
		fatal_error(ls->name, "cannot start the DLM");
	/* On the first start, complete the kernel's join now, so a later daemon cannot redo it. */
	if (!before.nr)
		dlm_ls_event_done(ls->name, 0);
}

/*
 * A replay can wait for the disk indefinitely, and the thread must not acknowledge a stop
 * meanwhile. The core would take it for a stalled client, and reboot every survivor. So the thread
 * lends @listener and @wait_reported to the main thread, which calls lockspaces_report_replays().
 */
static void ls_set_in_replay(struct lockspace *ls, bool in_replay)
{
	pthread_mutex_lock(&lockspaces_lock);
	ls->in_replay = in_replay;
	pthread_mutex_unlock(&lockspaces_lock);
}

void lockspaces_report_replays(void)
{
	struct lockspace *ls;

	pthread_mutex_lock(&lockspaces_lock);
	for (ls = lockspaces; ls; ls = ls->next)
		if (ls->in_replay && !vcs_listener_set_waiting_for(ls->listener, "journals"))
			ls->wait_reported = true;
	pthread_mutex_unlock(&lockspaces_lock);
}

/*
 * Replay the orphaned journals if necessary (safety.rst, S8). Returns false while some members have
 * not yet sent their journal IDs.
 */
static bool ls_replay_orphans(struct lockspace *ls)
{
	bool is_due = orphans_replay_is_due(&ls->orphans);

	if (!is_due && ls->unblock != UNBLOCK_UNDECIDED)
		return true;
	if (!orphans_query_jids(&ls->orphans))
		return false;
	/* If this mount is blocked and no member's GFS2 can replay, replay and unblock it here. */
	if (ls->unblock == UNBLOCK_UNDECIDED)
		ls->unblock = ls->orphans.ready ? UNBLOCK_NONE : UNBLOCK_NEEDED;
	if (is_due || ls->unblock == UNBLOCK_NEEDED) {
		ls_set_in_replay(ls, true);
		orphans_replay(&ls->orphans);
		ls_set_in_replay(ls, false);
	}
	return true;
}

/*
 * A failing disk can both delay a replay by GFS2 and flood the kernel log. So note the beginning of
 * that replay before the log loses it. A normal recovery ends too soon to read the log at all.
 */
static void ls_follow_kernel_log(struct lockspace *ls)
{
	if (!ls->replay_pending)
		replay_monitor_reset(&ls->local_replay);
	else if (ls->may_forget_journal || now_ms() >= ls->follow_log_at_ms)
		replay_monitor_update(&ls->local_replay, cluster, ls->name);
}

/* Start the DLM if journals and node addresses are ready. Otherwise, a later call will retry. */
static void ls_try_start_dlm(struct lockspace *ls)
{
	if (ls->state != LS_PREPARING || !ls_replay_orphans(ls))
		return;
	if (ls_waits_for_peer_replay(ls)) {
		orphans_request_peer_replay(&ls->orphans);
		return;
	}
	ls->orphans.need = REPLAY_NOT_NEEDED;
	/* Check after the daemon's replay: a replay that GFS2 begins later finds nothing to do. */
	if (ls->may_forget_journal && replay_is_in_progress(&ls->local_replay, cluster, ls->name))
		return;
	ls->may_forget_journal = false;
	if (!ls_remove_failed_addrs(ls) || !comms_ensure_members(&ls->saved.change))
		return;
	ls_start_dlm(ls);
}

/* Serve a request to replay the journals that has arrived after the start of the local DLM. */
static void ls_replay_for_peer(struct lockspace *ls)
{
	if (ls->state == LS_RECOVERING)
		ls_replay_orphans(ls);
}

/* Forget the departed members once the DLM has removed them from its own member list. */
static void ls_forget_departed(struct lockspace *ls)
{
	if (!ls->member_list.nr_departed || !ls->member_list.started ||
	    dlm_ls_progress(ls->name) == DLM_PINGING_MEMBERS)
		return;
	pthread_mutex_lock(&lockspaces_lock);
	ls->member_list.nr_departed = 0;
	pthread_mutex_unlock(&lockspaces_lock);
}

static void save_members(struct vcs_group_member *to, const struct vcs_group_member **from,
			 size_t nr)
{
	memcpy(to, *from, nr * sizeof(*to));
	*from = to;
}

/*
 * GFS2 records the journals that need a replay in its control lock, and can lose that record when
 * the lock's master departs (safety.rst, S8). Any member may be the master. GFS2 would then resume
 * without the replay, or in the middle of it. So the daemon replays the journals, and also waits
 * for a replay that the local GFS2 has begun.
 */
static void ls_check_control_lock(struct lockspace *ls, const struct vcs_change *change)
{
	size_t nr_kept = member_list_count_kept(&ls->member_list, change);

	ls->may_forget_journal = ls->replay_pending && nr_kept < ls->member_list.nr_members;
	if (ls->may_forget_journal && ls->orphans.need == REPLAY_NOT_NEEDED)
		ls->orphans.need = REPLAY_PREFERRED;
}

static void on_start(struct vcs_listener *listener, const struct vcs_change *change, void *arg)
{
	struct lockspace *ls = arg;
	struct saved_change *saved = &ls->saved;
	struct vcs_group_member *m;

	(void)listener;
	ls->queried_until_ms = change->nr_members > 1 ? UINT64_MAX : 0;
	ls->has_joined = true;
	saved->change = *change;
	save_members(saved->members, &saved->change.members, change->nr_members);
	saved->change.local = &saved->members[change->local - change->members];
	save_members(saved->left, &saved->change.left, change->nr_left);
	save_members(saved->failed, &saved->change.failed, change->nr_failed);
	orphans_start_recovery(&ls->orphans, change);
	ls->orphans.has_resumed = ls->has_resumed;
	for (m = saved->failed; m < saved->failed + change->nr_failed; m++) {
		if (!member_list_jid_is_lost(&ls->member_list, m->incarnation))
			continue;
		ls->orphans.need = REPLAY_REQUIRED;
		/* Skip release_recover for this member: the DLM has lost its journal ID. */
		m->withdrawn = false;
	}
	ls_check_control_lock(ls, change);
	plock_sync_start_recovery(&ls->plocks, change);
	journal_start_recovery(&ls->journal, change->id.seq);
	if (ls->orphans.seen_failure && gfs2_mount_is_blocked(cluster, ls->name))
		ls->unblock = UNBLOCK_UNDECIDED;
	/*
	 * A freeze holds sd_freeze_mutex while it waits for the failed node's locks. GFS2 needs
	 * that mutex to replay a dirty journal, so the daemon must clean the journal first.
	 */
	if (change->nr_failed && gfs2_is_freezing(cluster, ls->name)) {
		ls->monitor.freeze_seen = true;
		if (ls->orphans.need == REPLAY_NOT_NEEDED)
			ls->orphans.need = REPLAY_PREFERRED;
	}
	pthread_mutex_lock(&lockspaces_lock);
	ls->state = LS_PREPARING;
	journal_map_set_members(&ls->journal_map, change);
	pthread_mutex_unlock(&lockspaces_lock);
	ls->poll_ms = POLL_MIN_MS;
}

/* The other members have completed a recovery, so their status queries will soon end. */
static void ls_note_peers_recovered(struct lockspace *ls)
{
	if (ls->queried_until_ms)
		ls->queried_until_ms = now_ms() + STATUS_QUERY_MS;
}

static void on_finish(struct vcs_listener *listener, void *arg)
{
	struct lockspace *ls = arg;

	(void)listener;
	ls_note_peers_recovered(ls);
	plock_sync_finish_recovery(&ls->plocks);
	ls->journal.nr_requests = 0;	/* replay requests sent in a recovery were not delivered */
	ls->poll_ms = RETRY_MS;
	ls->journal.mount_blocked = ls->unblock != UNBLOCK_NEEDED &&
				    gfs2_mount_is_blocked(cluster, ls->name);
	pthread_mutex_lock(&lockspaces_lock);
	ls->state = LS_WAIT_JOURNALS;
	ls->member_list.jids_known |= !ls->orphans.excess_members;
	ls->member_list.nr_departed = 0;
	pthread_mutex_unlock(&lockspaces_lock);
	comms_sync_if_needed();
}

static void on_message(struct vcs_listener *listener, uint32_t nodeid, const void *data,
		       size_t len, void *arg)
{
	struct lockspace *ls = arg;
	size_t i;

	(void)listener;
	plock_sync_receive(&ls->plocks, data, len);
	orphans_receive(&ls->orphans, ls->journal.replaying, data, len);
	for (i = 0; i < ls->member_list.nr_members; i++)
		if (ls->member_list.members[i].nodeid == nodeid)
			journal_receive(&ls->journal, i, data, len);
	pthread_mutex_lock(&lockspaces_lock);
	journal_map_receive(&ls->journal_map, nodeid, data, len);
	pthread_mutex_unlock(&lockspaces_lock);
}

/*
 * Report that this node cannot join the lockspace's group, which is fatal if the lockspace is in
 * use. vcs_dlm registers the same name at another level, so that the core keeps the two apart.
 */
static void ls_report_rejection(const struct lockspace *ls, bool level_differs, const char *reason)
{
	if (level_differs)
		reason = "other nodes use this lockspace with the in-kernel DLM consumer (vcs_dlm)";
	if (ls->member_list.nr_members)
		fatal_error(ls->name, reason);
	log_kmsg_error("%s: cannot mount: %s", ls->name, reason);
}

static void on_ended(struct vcs_listener *listener, int error, void *arg)
{
	struct lockspace *ls = arg;

	if (error == -ECONNABORTED) {
		/* Only log the eviction: the core reboots this node to stop GFS2 from writing. */
		log_text(LOG_ERR, "%s: this node has been evicted", ls->name);
	} else if (error) {
		ls_report_rejection(ls, error == -EINVAL, vcs_listener_error(listener)->text);
		ls->rejection = error;
	} else {
		ls_note_peers_recovered(ls);
		pthread_mutex_lock(&lockspaces_lock);
		ls->withdraw = WITHDRAW_RECOVERED;
		pthread_mutex_unlock(&lockspaces_lock);
		comms_sync_if_needed();
	}
}

static const struct vcs_listener_ops ops = {
	.size = sizeof(ops),
	.stop = on_stop,
	.start = on_start,
	.finish = on_finish,
	.message = on_message,
	.ended = on_ended,
};

/* The lockspace thread */

static void ls_set_waiting(struct lockspace *ls, bool waiting)
{
	pthread_mutex_lock(&lockspaces_lock);
	ls->waiting = waiting;
	pthread_mutex_unlock(&lockspaces_lock);
}

/* Wait up to @ms for an event. A handover can happen only while every thread is waiting here. */
static void ls_wait(struct lockspace *ls, int ms)
{
	struct pollfd fds[2] = {
		{ .fd = ls->wake_fd, .events = POLLIN },
		{ .fd = ls->listener ? vcs_listener_fd(ls->listener) : -1, .events = POLLIN },
	};
	uint64_t count;

	ls_set_waiting(ls, true);
	poll(fds, 2, ms);
	ls_set_waiting(ls, false);
	if (fds[0].revents && read(ls->wake_fd, &count, sizeof(count)) < 0)
		log_text(LOG_ERR, "%s: cannot read the eventfd: %m", ls->name);
}

/* Process the uevents that the main thread has recorded. Returns true if a leave was requested. */
static bool ls_process_uevents(struct lockspace *ls)
{
	bool leaving;

	pthread_mutex_lock(&lockspaces_lock);
	leaving = ls->leave_requested;
	if (ls->replayed_jids)
		ls->poll_ms = POLL_MIN_MS / 2;
	if (ls->replayed_jids || ls->skipped_jids)
		stall_note_uevent(&ls->monitor);
	journal_note_replay_results(&ls->journal, ls->replayed_jids, ls->skipped_jids);
	/* The kernel log may have lost the end of these replays. */
	ls->local_replay.jids &= ~ls->replayed_jids;
	ls->replayed_jids = 0;
	ls->skipped_jids = 0;
	pthread_mutex_unlock(&lockspaces_lock);
	return leaving;
}

/* Verify that the disk is not a copy (safety.rst, D4). Returns 0, or the error for the mount. */
static int ls_check_disk(struct lockspace *ls)
{
	int ret;

	if (ls->disk.admitted)
		return 0;
	ls->disk.device = ls->plocks.device;
	while ((ret = disk_check_poll(&ls->disk)) == -EAGAIN)
		ls_wait(ls, POLL_MIN_MS);
	if (!ret && ls->disk.device)
		heartbeat_add_disk(ls->name);
	return ret;
}

/* Verify that this DLM endangers no guest (safety.rst, D5). Returns 0, or the mount's error. */
static int ls_check_dlm_fix(struct lockspace *ls)
{
	int ret;

	if (dlm_fix_is_loaded())
		return 0;
	while (is_transient_error(ret = dlm_fix_check_not_needed(cluster, ls->name)))
		ls_wait(ls, RETRY_MS);
	return ret;
}

/* Join the lockspace's group. Returns 0, or the error with which the mount must fail. */
static int ls_join_group(struct lockspace *ls)
{
	static const struct vcs_listener_options options = {
		.size = sizeof(options),
		.level = VCS_LEVEL_LOCK,
		.storage_fence_ok = true,
		.self_fence = true,
	};
	char name[sizeof(DLM_GROUP_PREFIX) + DLM_NAME_MAX], reason[DISK_REASON_MAX];
	struct vcs_error e;
	int ret;

	while (!ls->member_list.nr_members && (ret = health_group_join_status())) {
		if (ret != -EAGAIN)
			return ret;
		ls_wait(ls, POLL_MIN_MS);
	}
	if (!ls->member_list.nr_members) {
		while (is_transient_error(ret = nodelist_check(cluster, ls->name)))
			ls_wait(ls, RETRY_MS);
		if (ret)
			return ret;
		ls->plocks.device = gfs2_get_device(cluster, ls->name);
		if (ls->plocks.device && !disks_are_listed(cluster, ls->plocks.device, reason)) {
			log_kmsg_error("%s: cannot mount: %s", ls->name, reason);
			return -EPERM;
		}
		if (!orphans_read_journal_count(&ls->orphans)) {
			log_kmsg_error("%s: cannot mount: cannot read the disk", ls->name);
			return -EIO;
		}
	}
	/* ls_admit() checks again, but a refusal here does not interrupt the other members. */
	ret = ls->has_joined ? 0 : ls_check_dlm_fix(ls);
	if (!ret)
		ret = ls_check_disk(ls);
	if (ret)
		return ret;
	snprintf(name, sizeof(name), DLM_GROUP_PREFIX "%s", ls->name);
	while (is_transient_error(ret = vcs_register_listener(&ls->listener, cluster, name,
							      &options, &ops, ls, &e)))
		ls_wait(ls, RETRY_MS);
	if (ret) {
		ls_report_rejection(ls, ret == -EINVAL && !strcmp(e.attr, "LEVEL"), e.text);
		return ret;
	}
	ls->plocks.listener = ls->listener;
	ls->journal.listener = ls->listener;
	ls->orphans.listener = ls->listener;
	return 0;
}

/*
 * Before the first start of the DLM, look for a direct I/O claim. The join has been agreed by then,
 * so any later claim sees this node. Returns 0, or the error with which the mount must fail.
 */
static int ls_admit(struct lockspace *ls)
{
	return ls->state == LS_PREPARING && !ls->member_list.nr_members ? ls_check_dlm_fix(ls) : 0;
}

static void ls_leave_group(struct lockspace *ls)
{
	ls_stop(ls);
	while (is_transient_error(vcs_unregister_listener(ls->listener)))
		ls_wait(ls, RETRY_MS);
	vcs_listener_close(ls->listener);
	ls->listener = NULL;
}

/* Return true if leaving as a failed member would make the peers replay the local journal. */
static bool ls_can_leave_as_failed(const struct lockspace *ls)
{
	return dlm_has_release_recover(ls->name, ls->plocks.local) ||
	       (ls_recovery_is_finished(ls) && ls->orphans.excess_members &&
		journal_request_timed_out(&ls->journal));
}

/*
 * Leave as a failed member, and wait until the peers have replayed the local journal. Without the
 * wait, this node could rejoin in the same recovery, and the DLM would regard the journal as in
 * use.
 */
static void ls_leave_as_failed(struct lockspace *ls)
{
	int ret;

	while (is_transient_error(ret = vcs_listener_withdraw(ls->listener)))
		ls_wait(ls, RETRY_MS);
	while (ls->withdraw != WITHDRAW_RECOVERED && !ls->rejection &&
	       (!ret || is_transient_error(ret))) {
		ls_wait(ls, ret ? RETRY_MS : -1);
		ret = vcs_listener_dispatch(ls->listener);
	}
}

/*
 * Give peers time to stop their DLMs before the unmount completes. A status query from a peer
 * aborts the DLM's connection shutdown, and Linux 6.1 then waits for three minutes.
 */
static void ls_wait_for_peers_to_stop(const struct lockspace *ls)
{
	if (now_ms() < ls->queried_until_ms)
		poll(NULL, 0, PEER_STOP_MS);
}

/*
 * The last unmount makes the DLM perform a shutdown handshake with every node that has ever replied
 * to it. A node whose mount was refused has replied, but may have stopped its DLM without that
 * handshake. Linux 6.1 would try to reconnect to it for three minutes, in a busy loop.
 *
 * The kernel creates no lockspace while it waits for this one to be left.
 */
static void ls_reset_stopped_peers(const struct lockspace *ls)
{
	bool is_last;

	pthread_mutex_lock(&lockspaces_lock);
	is_last = lockspaces == ls && !ls->next;
	pthread_mutex_unlock(&lockspaces_lock);
	/* A lockspace that was never started does not even list the local node. */
	if (is_last && ls->member_list.nr_members)
		comms_reset_disconnected(lockspaces_have_member);
}

static void ls_leave(struct lockspace *ls)
{
	bool as_failed = ls->withdraw != WITHDRAW_NONE && ls_can_leave_as_failed(ls);

	ls_stop(ls);
	if (as_failed)
		ls_leave_as_failed(ls);
	health_group_put();
	/* Clear configfs first, so that after a crash the next daemon sees an unused lockspace. */
	dlm_ls_clear_members(ls->name);
	ls_leave_group(ls);
	ls_wait_for_peers_to_stop(ls);
	ls_reset_stopped_peers(ls);
	comms_sync();
}

static void ls_try_complete_recovery(struct lockspace *ls)
{
	int ret;

	if (ls->state != LS_RECOVERING || !plock_sync_snapshot_is_sent(&ls->plocks) ||
	    ls->orphans.unsent_excess || dlm_ls_progress(ls->name) != DLM_RECOVERED)
		return;
	ret = vcs_listener_done(ls->listener, ls->saved.change.id, 0);
	if (!ret || ret == -ESTALE)
		ls_set_state(ls, LS_WAIT_FINISH);
}

/* Check whether GFS2 still waits for a journal replay, and unblock it if the replay is done. */
static void ls_check_journal_wait(struct lockspace *ls)
{
	bool blocked = ls->state == LS_WAIT_JOURNALS;
	enum gfs2_lock_state locks;

	if (blocked && (ls->unblock != UNBLOCK_NONE || ls->journal.all_replayed) &&
	    gfs2_waits_for_replay(cluster, ls->name)) {
		ls->unblock = UNBLOCK_DONE;
		gfs2_unblock(cluster, ls->name);
	}
	if (blocked) {
		locks = gfs2_poll_block_state(cluster, ls->name);
		blocked = locks == GFS2_LOCKS_BLOCKED;
		ls->journal.recovered = locks == GFS2_LOCKS_RECOVERED;
		ls->has_resumed |= ls->journal.recovered;
		ls->check_at_ms = now_ms() + THAW_MS;
		if (!blocked) {
			ls->replay_pending = false;
			ls_set_state(ls, LS_THAW_PENDING);
		}
	}
	blocked |= ls_waits_for_local_replay(ls) || ls_waits_for_peer_replay(ls);
	if (blocked != ls->wait_reported &&
	    !vcs_listener_set_waiting_for(ls->listener, blocked ? "journals" : ""))
		ls->wait_reported = blocked;
}

/* Announce the local journal ID once GFS2 is unblocked. Returns false if a retry is needed. */
static bool ls_announce_jid(struct lockspace *ls)
{
	if (!ls->journal_map.announce_pending || !ls_gfs2_is_unblocked(ls))
		return true;
	return journal_map_announce(&ls->journal_map, ls->listener,
				    gfs2_get_jid(cluster, ls->name));
}

static void ls_check_replay_stall(struct lockspace *ls)
{
	/*
	 * On Linux 6.12, a freeze that overlaps a journal recovery on the same node can spin in the
	 * kernel forever, after the recovery has succeeded. Heartbeats continue on the other CPUs,
	 * so keep monitoring until the freeze is complete.
	 */
	bool freeze_pending = ls->monitor.freeze_seen &&
			      gfs2_freeze_is_unfinished(cluster, ls->name);
	bool may_stall = ls->state == LS_WAIT_JOURNALS || ls_waits_for_local_replay(ls) ||
			 (freeze_pending && ls_gfs2_is_unblocked(ls));
	struct disk_activity disk;
	struct stall_sample sample;
	enum stall stall;

	/* Skip a disk without I/O statistics, which would seem idle during a replay. */
	if (may_stall && gfs2_is_ready(cluster, ls->name) &&
	    disk_get_activity(ls->plocks.device, &disk) && disk.reads_completed) {
		sample.now_ms = now_ms();
		sample.in_flight = disk.reads_in_flight || disk.writes_in_flight;
		/* Ignore a freeze that has completed, because it left all journals clean. */
		sample.freezing = gfs2_is_freezing(cluster, ls->name) &&
				  !gfs2_is_freeze_initiator(cluster, ls->name);
		stall_note_sample(&ls->monitor, &sample);
	} else {
		ls->monitor = (struct stall_monitor){ .freeze_seen = freeze_pending };
	}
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

/* Handle two hangs that GFS2 does not report: a glock that stays frozen, and a stuck withdrawal. */
static void ls_check_gfs2_hangs(struct lockspace *ls)
{
	if (!ls_gfs2_is_unblocked(ls) || now_ms() < ls->check_at_ms)
		return;
	ls->check_at_ms = now_ms() + CHECK_MS;
	if (ls->state == LS_THAW_PENDING) {
		ls_set_state(ls, LS_RUNNING);
		gfs2_thaw_glocks(cluster, ls->name);
	} else if (ls->member_list.nr_members > 1 && gfs2_is_withdrawn(cluster, ls->name)) {
		if (ls->withdrawn_ms >= WITHDRAW_MS)
			fatal_error(ls->name,
				    "GFS2 is hung in a withdrawal and still holds its locks");
		ls->withdrawn_ms += CHECK_MS;
	}
}

static bool ls_may_leave(struct lockspace *ls)
{
	if (ls->withdraw == WITHDRAW_NONE || ls->member_list.nr_members == 1)
		return true;
	return ls_can_leave_as_failed(ls) ||
	       journal_request_replay(&ls->journal, ls->member_list.nr_members);
}

static int ms_until(uint64_t at_ms)
{
	uint64_t now = now_ms();

	return at_ms > now ? at_ms - now : 0;
}

/*
 * Return the next poll timeout. It backs off exponentially, because many lockspaces may be polling
 * while recovery needs the CPU. @idle means that nothing is left to send and no leave is requested.
 */
static int ls_poll_timeout_ms(struct lockspace *ls, bool idle)
{
	/* Poll quickly while other nodes are waiting for this node. */
	bool urgent = ls->state == LS_PREPARING || ls->state == LS_RECOVERING ||
		      (ls->state == LS_WAIT_JOURNALS && ls->journal.has_waiters) ||
		      stall_is_suspected(&ls->monitor, now_ms());
	int max_ms = urgent ? RETRY_MS : POLL_MAX_MS;
	int ms = ls->poll_ms < max_ms ? ls->poll_ms : max_ms;

	if (!urgent && !idle)
		return RETRY_MS;
	ls->poll_ms = 2 * ms;
	if (urgent || ls->state == LS_WAIT_JOURNALS || ls->replay_pending)
		return ms;
	return ls_gfs2_is_unblocked(ls) ? ms_until(ls->check_at_ms) : -1;
}

/*
 * Return true if the kernel has removed the lockspace without a uevent, even if a new mount has
 * reused the name. This happens if the previous daemon rejected the lockspace, or if no process
 * held the DLM's monitor device open.
 */
static bool ls_has_vanished(const struct lockspace *ls)
{
	return !dlm_ls_exists(ls->name) || (ls->member_list.nr_members && dlm_ls_is_new(ls->name));
}

/* Serve the lockspace until it is left. Returns 0, or the error with which the mount must fail. */
static int ls_run(struct lockspace *ls)
{
	int ret, refusal = 0;
	bool leaving;

	while (!ls_has_vanished(ls)) {
		bool all_sent;

		leaving = ls_process_uevents(ls);
		if (leaving && ls_may_leave(ls))
			break;
		ret = vcs_listener_dispatch(ls->listener);
		if (ret && !is_transient_error(ret))
			fatal_error(ls->name, vcs_listener_error(ls->listener)->text);
		refusal = ls->rejection ?: ls_admit(ls);
		if (refusal)
			break;
		ls_follow_kernel_log(ls);
		ls_try_start_dlm(ls);
		ls_replay_for_peer(ls);
		ls_forget_departed(ls);
		ls_check_journal_wait(ls);
		ls_check_replay_stall(ls);
		if (!leaving)
			ls_check_gfs2_hangs(ls);
		all_sent = plock_sync_send_pending(&ls->plocks);
		all_sent &= journal_send_pending(&ls->journal);
		all_sent &= orphans_send_pending(&ls->orphans);
		all_sent &= ls_announce_jid(ls);
		ls_try_complete_recovery(ls);
		ls_wait(ls, ls_poll_timeout_ms(ls, all_sent && !leaving));
	}
	replay_monitor_reset(&ls->local_replay);
	ls_leave(ls);
	return refusal;
}

static void ls_join_locked(const char *name);

static void *ls_thread(void *arg)
{
	struct lockspace *ls = arg, **pos;
	bool vanished;
	int err;

	health_group_get(ls->member_list.nr_members);
	err = ls_join_group(ls);
	if (err)
		health_group_put();
	else
		err = ls_run(ls);
	disk_check_remove(&ls->disk);
	heartbeat_remove_disk(ls->name);
	/* Hold the lock from event_done until @ls is unlinked: a new mount may reuse the name. */
	pthread_mutex_lock(&lockspaces_lock);
	vanished = !err && !ls->leave_requested;
	if (!vanished)
		dlm_ls_event_done(ls->name, err);
	plock_sync_destroy(&ls->plocks);
	for (pos = &lockspaces; *pos != ls; pos = &(*pos)->next)
		;
	*pos = ls->next;
	/* If a new mount has reused the name, join now: lockspace_join() ignored its uevent. */
	if (vanished && dlm_ls_is_new(ls->name))
		ls_join_locked(ls->name);
	pthread_mutex_unlock(&lockspaces_lock);
	close(ls->wake_fd);
	free(ls);
	return NULL;
}

/* The main thread */

static struct lockspace *ls_find_locked(const char *name)
{
	struct lockspace *ls = lockspaces;

	while (ls && strcmp(ls->name, name))
		ls = ls->next;
	return ls;
}

static void ls_wake(struct lockspace *ls)
{
	static const uint64_t once = 1;

	if (write(ls->wake_fd, &once, sizeof(once)) < 0)
		log_text(LOG_ERR, "%s: cannot write to the eventfd: %m", ls->name);
}

static bool ls_start_thread(struct lockspace *ls)
{
	int err = thread_start(ls_thread, ls, GROUP_THREAD_STACK);

	if (err)
		log_text(LOG_ERR, "%s: cannot create a thread: %s", ls->name, strerror(err));
	return !err;
}

static struct lockspace *ls_alloc(void)
{
	struct lockspace *ls = calloc(1, sizeof(*ls));

	if (!ls)
		return NULL;
	ls->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	ls->poll_ms = POLL_MIN_MS;
	ls->disk.ls_name = ls->name;
	ls->journal.cluster = cluster;
	ls->journal.ls_name = ls->name;
	ls->orphans.cluster = cluster;
	ls->orphans.ls_name = ls->name;
	plock_sync_init(&ls->plocks, ls->name);
	if (ls->wake_fd >= 0)
		return ls;
	free(ls);
	return NULL;
}

static bool ls_create_locked(const char *name)
{
	struct lockspace *ls = ls_alloc();

	if (!ls)
		return false;
	snprintf(ls->name, sizeof(ls->name), "%s", name);
	ls->next = lockspaces;
	lockspaces = ls;
	if (ls_start_thread(ls))
		return true;
	lockspaces = ls->next;
	close(ls->wake_fd);
	free(ls);
	return false;
}

static void ls_join_locked(const char *name)
{
	if (!ls_find_locked(name) && !ls_create_locked(name))
		dlm_ls_event_done(name, -ENOMEM);
}

void lockspace_join(const char *name)
{
	pthread_mutex_lock(&lockspaces_lock);
	ls_join_locked(name);
	pthread_mutex_unlock(&lockspaces_lock);
}

void lockspace_leave(const char *name)
{
	struct lockspace *ls;

	pthread_mutex_lock(&lockspaces_lock);
	ls = ls_find_locked(name);
	if (ls) {
		ls->leave_requested = true;
		ls_wake(ls);
	}
	pthread_mutex_unlock(&lockspaces_lock);
}

void lockspace_note_withdrawal(const char *name)
{
	struct lockspace *ls;

	pthread_mutex_lock(&lockspaces_lock);
	ls = ls_find_locked(name);
	if (ls && ls->withdraw == WITHDRAW_NONE)
		ls->withdraw = WITHDRAW_STARTED;
	pthread_mutex_unlock(&lockspaces_lock);
	log_text(LOG_WARNING, "%s: the filesystem is withdrawing after an error", name);
	gfs2_ack_withdraw(cluster, name);
}

void lockspace_replay_done(const char *name, uint32_t jid, bool success)
{
	struct lockspace *ls;

	pthread_mutex_lock(&lockspaces_lock);
	ls = ls_find_locked(name);
	if (ls) {
		*(success ? &ls->replayed_jids : &ls->skipped_jids) |= JOURNAL_BIT(jid);
		ls_wake(ls);
	}
	pthread_mutex_unlock(&lockspaces_lock);
}

static struct plock_sync *find_plocks_and_wake(uint32_t id)
{
	struct lockspace *ls = lockspaces;

	while (ls && dlm_ls_global_id(ls->name) != id)
		ls = ls->next;
	if (!ls)
		return NULL;
	ls_wake(ls);
	return &ls->plocks;
}

void lockspaces_read_plock_requests(void)
{
	bool all;

	pthread_mutex_lock(&lockspaces_lock);
	all = plock_sync_read_device(find_plocks_and_wake);
	pthread_mutex_unlock(&lockspaces_lock);
	/* The mutex is not fair, so sleep to let the lockspace threads acquire it. */
	if (!all)
		poll(NULL, 0, POLL_MIN_MS);
}

void lockspaces_show(FILE *out)
{
	struct lockspace *ls;

	pthread_mutex_lock(&lockspaces_lock);
	for (ls = lockspaces; ls; ls = ls->next)
		journal_map_show(&ls->journal_map, ls->name, out);
	for (ls = lockspaces; ls; ls = ls->next)
		plock_sync_show(&ls->plocks, out);
	for (ls = lockspaces; ls; ls = ls->next)
		plock_sync_show_failed(&ls->plocks, out);
	pthread_mutex_unlock(&lockspaces_lock);
}

static void note_freeze_initiator(const char *name, void *stall)
{
	if (gfs2_is_freeze_initiator(cluster, name))
		*(enum stall *)stall = STALL_FROZEN;
}

enum stall lockspaces_get_stall(void)
{
	enum stall worst = STALL_NONE;

	pthread_mutex_lock(&lockspaces_lock);
	for (const struct lockspace *ls = lockspaces; ls; ls = ls->next) {
		enum stall stall = ls->in_replay ? STALL_REPLAY : ls->stall;

		if (stall > worst)
			worst = stall;
	}
	pthread_mutex_unlock(&lockspaces_lock);
	if (worst < STALL_FROZEN)
		dlm_walk_lockspaces(note_freeze_initiator, &worst);
	return worst;
}

/* Join the lockspace only if it was never started, because a started one may be leaving. */
static void join_lockspace_if_new(const char *name, void *arg)
{
	(void)arg;
	if (dlm_ls_is_new(name))
		lockspace_join(name);
}

static void handle_missed_withdrawal(const char *name, void *arg)
{
	(void)arg;
	if (gfs2_is_withdrawn(cluster, name))
		lockspace_note_withdrawal(name);
}

void lockspaces_rescan(void)
{
	dlm_walk_lockspaces(join_lockspace_if_new, NULL);
	dlm_walk_lockspaces(handle_missed_withdrawal, NULL);
}

void lockspaces_init(const char *name)
{
	cluster = name;
}

bool lockspaces_try_pause(void)
{
	const struct lockspace *ls;

	pthread_mutex_lock(&lockspaces_lock);
	for (ls = lockspaces; ls && ls->waiting; ls = ls->next)
		;
	if (!ls)
		return true;
	pthread_mutex_unlock(&lockspaces_lock);
	return false;
}

void lockspaces_resume(void)
{
	pthread_mutex_unlock(&lockspaces_lock);
}

/*
 * Save or restore a lockspace in a handover. The next daemon begins with a new recovery, so
 * ls->state is not preserved, except for LS_WAIT_JOURNALS: GFS2 is then blocked and must be
 * monitored.
 */
static void ls_save_or_restore(struct lockspace *ls, struct handover *h)
{
	bool wait_journals = ls->state == LS_WAIT_JOURNALS;

	SAVE_OR_RESTORE(h, ls->name);
	SAVE_OR_RESTORE(h, ls->leave_requested);
	SAVE_OR_RESTORE(h, ls->withdraw);
	SAVE_OR_RESTORE(h, ls->replayed_jids);
	SAVE_OR_RESTORE(h, ls->skipped_jids);
	SAVE_OR_RESTORE(h, ls->member_list);
	SAVE_OR_RESTORE(h, ls->journal_map);
	SAVE_OR_RESTORE(h, ls->has_joined);
	SAVE_OR_RESTORE(h, ls->disk.device);
	SAVE_OR_RESTORE(h, ls->disk.admitted);
	SAVE_OR_RESTORE(h, ls->replay_pending);
	SAVE_OR_RESTORE(h, ls->has_resumed);
	SAVE_OR_RESTORE(h, ls->unblock);
	SAVE_OR_RESTORE(h, wait_journals);
	if (!h->saving && wait_journals)
		ls->state = LS_WAIT_JOURNALS;
	SAVE_OR_RESTORE(h, ls->wait_reported);
	SAVE_OR_RESTORE(h, ls->orphans.journals);
	SAVE_OR_RESTORE(h, ls->orphans.seen_excess);
	SAVE_OR_RESTORE(h, ls->orphans.seen_failure);
	SAVE_OR_RESTORE(h, ls->orphans.need);
	journal_save_or_restore(&ls->journal, h);
	plock_sync_save_or_restore(&ls->plocks, h);
}

static void ls_load(struct handover *h)
{
	struct lockspace *ls = ls_alloc();

	h->failed |= !ls;
	if (!ls)
		return;
	ls_save_or_restore(ls, h);
	if (ls->disk.admitted)
		disk_check_admit(&ls->disk);
	if (ls->disk.admitted && ls->disk.device)
		heartbeat_add_disk(ls->name);
	/* peers' DLMs will query ours in the next recovery */
	ls->queried_until_ms = UINT64_MAX;
	ls->next = lockspaces;
	lockspaces = ls;
}

void lockspaces_save_or_restore(struct handover *h)
{
	struct lockspace *ls;
	size_t nr = 0;

	for (ls = lockspaces; ls; ls = ls->next)
		nr++;
	SAVE_OR_RESTORE(h, nr);
	if (h->saving)
		for (ls = lockspaces; ls; ls = ls->next)
			ls_save_or_restore(ls, h);
	else
		for (; nr && !h->failed; nr--)
			ls_load(h);
}

/* Exit if the lockspace is in use: its POSIX locks were lost with the previous daemon. */
static void exit_if_lockspace_in_use(const char *name, void *arg)
{
	(void)arg;
	if (!dlm_ls_is_new(name) && dlm_ls_has_members(name) && dlm_ls_exists(name))
		fatal_error(name, "the previous vcs-dlmd exited with this lockspace in use");
}

/* Complete an unmount that the previous daemon left unfinished, and wait for it to end. */
static void finish_unmount(const char *name, void *arg)
{
	(void)arg;
	if (dlm_ls_is_new(name))
		return;
	log_text(LOG_NOTICE, "%s: waiting for the unmount to finish", name);
	dlm_ls_event_done(name, 0);
	while (dlm_ls_exists(name) && !dlm_ls_is_new(name))
		poll(NULL, 0, RETRY_MS);
}

void lockspaces_exit_if_in_use(void)
{
	dlm_walk_lockspaces(exit_if_lockspace_in_use, NULL);
	dlm_walk_lockspaces(finish_unmount, NULL);
}

void lockspaces_start_threads(void)
{
	struct lockspace *ls;

	pthread_mutex_lock(&lockspaces_lock);
	for (ls = lockspaces; ls; ls = ls->next)
		if (!ls_start_thread(ls))
			fatal_error(ls->name, "cannot create a thread");
	pthread_mutex_unlock(&lockspaces_lock);
}
