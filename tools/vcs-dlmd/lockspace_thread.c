// SPDX-License-Identifier: GPL-2.0-only
/* The thread of a lockspace: the checks before a mount, the join, the event loop and the leave. */
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <syslog.h>
#include <unistd.h>
#include "lib/clock.h"
#include "lib/dlm_group.h"
#include "lib/fs_claim.h"
#include "lib/fs_location.h"
#include "lib/log.h"
#include "lib/reserved_disks.h"
#include "errors.h"
#include "gfs2.h"
#include "health_group.h"
#include "heartbeat.h"
#include "lockspace_internal.h"
#include "nodelist_check.h"

#define POLL_MAX_MS	400
#define POLL_IDLE_MS	5000		/* poll interval between recoveries, for detecting stalls */
/* During a recovery, the poll interval is limited to the elapsed time divided by this value. */
#define POLL_AGE_RATIO	32
/* Log a message if a mount waits this long for admission to the health group. */
#define SLOW_MOUNT_MS	5000
#define PEER_STOP_MS	500		/* time allowed for peers to stop their DLMs */

static void ls_set_thread_idle(struct lockspace *ls, bool waiting)
{
	pthread_mutex_lock(&lockspaces_lock);
	ls->waiting = waiting;
	pthread_mutex_unlock(&lockspaces_lock);
}

/* Wait up to @ms for an event. A handover can happen only while every thread is waiting. */
static void ls_wait(struct lockspace *ls, int ms)
{
	struct pollfd fds[2] = {
		{ .fd = ls->wake_fd, .events = POLLIN },
		{ .fd = ls->listener ? vcs_listener_fd(ls->listener) : -1, .events = POLLIN },
	};
	uint64_t count;

	ls_set_thread_idle(ls, true);
	poll(fds, 2, ms);
	ls_set_thread_idle(ls, false);
	if (fds[0].revents && read(ls->wake_fd, &count, sizeof(count)) < 0)
		log_text(LOG_ERR, "%s: cannot read the eventfd: %m", ls->name);
}

/* Process the uevents that the main thread has received. Returns true if a leave was requested. */
static bool ls_process_uevents(struct lockspace *ls)
{
	bool leaving;

	pthread_mutex_lock(&lockspaces_lock);
	leaving = ls->leave_requested;
	if (ls->replay_succeeded)
		ls->poll_ms = POLL_MIN_MS / 2;
	if (ls->replay_succeeded || ls->replay_skipped)
		stall_reset_on_uevent(&ls->monitor, ls->replay_succeeded);
	ls->journal.has_waiters |= ls->replay_succeeded && !ls->journal.all_replayed;
	ls->replay_succeeded = false;
	ls->replay_skipped = false;
	pthread_mutex_unlock(&lockspaces_lock);
	return leaving;
}

/* Wait until the health group admits this node. Returns 0, or an error that fails the mount. */
static int ls_wait_for_admission(struct lockspace *ls)
{
	uint64_t log_at_ms = now_ms() + SLOW_MOUNT_MS;
	int ret;

	while ((ret = health_group_admission_status()) == -EAGAIN) {
		if (now_ms() >= log_at_ms) {
			log_at_ms = UINT64_MAX;
			log_kmsg_error("%s: the mount is waiting for the other nodes: %s", ls->name,
				       "run \"vcsctl status\" to see why");
		}
		ls_wait(ls, log_at_ms == UINT64_MAX ? POLL_MAX_MS : POLL_MIN_MS);
	}
	return ret;
}

/*
 * Fail the mount if the filesystem is claimed (safety.rst, D6). The core would reject the join
 * anyway, but could neither name the node nor allow for a claim that is about to end.
 */
static int ls_wait_until_unclaimed(struct lockspace *ls)
{
	uint64_t end = now_ms() + CLAIM_GRACE_MS;
	uint32_t nodeid;

	while ((nodeid = fs_claim_find_holder(ls->cluster, ls->name)) && now_ms() < end)
		ls_wait(ls, RETRY_MS);
	if (!nodeid)
		return 0;
	log_kmsg_error("%s: cannot mount: node %u has exclusive use of it, %s", ls->name, nodeid,
		       "as for fsck.gfs2 or lock_nolock; mount again when that has ended");
	return -EPERM;
}

/*
 * Check that the disk is not a clone (safety.rst, D4). Returns 0 or an error that fails the mount.
 */
static int ls_verify_disk_is_shared(struct lockspace *ls)
{
	/* One disk is checked at a time. The other mounts sleep here instead of polling. */
	static pthread_mutex_t queue = PTHREAD_MUTEX_INITIALIZER;
	const char *error = NULL;
	int ret;

	if (ls->disk.admitted)
		return 0;
	ls->disk.device = ls->plocks.device;
	if (ls->disk.device) {
		ls_set_thread_idle(ls, true);
		pthread_mutex_lock(&queue);
		ls_set_thread_idle(ls, false);
	}
	while ((ret = health_group_admission_status() ?: disk_check_poll(&ls->disk)) == -EAGAIN)
		ls_wait(ls, POLL_MIN_MS);
	if (!ls->disk.device)
		return ret;
	pthread_mutex_unlock(&queue);
	if (ret)
		return ret;
	heartbeat_add_disk(ls->name);
	if (!gfs2_is_spectator(ls->cluster, ls->name))
		error = fs_location_add(ls->disk.device);
	if (error)
		log_text(LOG_WARNING, "%s: cannot record the disk, so a copy may go unnoticed: %s",
			 ls->name, error);
	return 0;
}

static void ls_set_listener(struct lockspace *ls, struct vcs_listener *listener)
{
	pthread_mutex_lock(&lockspaces_lock);
	ls->listener = listener;
	pthread_mutex_unlock(&lockspaces_lock);
	ls->plocks.listener = listener;
	ls->journal.listener = listener;
	ls->orphans.listener = listener;
}

int ls_join_group(struct lockspace *ls)
{
	static const struct vcs_listener_options options = {
		.size = sizeof(options),
		.level = VCS_LEVEL_LOCK,
		.storage_fence_ok = true,
		.self_fence = true,
	};
	char name[sizeof(DLM_GROUP_PREFIX) + DLM_NAME_MAX], reason[DISK_REASON_MAX];
	struct vcs_listener *listener;
	struct vcs_error e;
	int ret;

	if (!ls->member_list.nr_members) {
		ret = ls_wait_for_admission(ls);
		if (ret)
			return ret;
		while (is_transient_error(ret = nodelist_verify_and_save(ls->cluster, ls->name)))
			ls_wait(ls, RETRY_MS);
		if (ret)
			return ret;
		ls->plocks.device = gfs2_get_device(ls->cluster, ls->name);
		if (ls->plocks.device &&
		    !device_uses_only_cluster_disks(ls->cluster, ls->plocks.device, reason)) {
			log_kmsg_error("%s: cannot mount: %s", ls->name, reason);
			return -EPERM;
		}
		ret = ls->plocks.device ? ls_wait_until_unclaimed(ls) : 0;
		if (ret)
			return ret;
		if (!orphans_read_journal_count(&ls->orphans)) {
			log_kmsg_error("%s: cannot mount: cannot read the disk", ls->name);
			return -EIO;
		}
	}
	ret = ls_verify_disk_is_shared(ls);
	if (ret)
		return ret;
	snprintf(name, sizeof(name), DLM_GROUP_PREFIX "%s", ls->name);
	while (is_transient_error(ret = vcs_register_listener(&listener, ls->cluster, name,
							      &options, &ls_ops, ls, &e)))
		ls_wait(ls, RETRY_MS);
	if (ret) {
		ls_log_join_failure_or_exit(ls, ret == -EINVAL && !strcmp(e.attr, "LEVEL"), e.text);
		return ret;
	}
	ls_set_listener(ls, listener);
	return 0;
}

static void ls_leave_group(struct lockspace *ls)
{
	struct vcs_listener *listener = ls->listener;

	ls_stop(ls);
	while (is_transient_error(vcs_unregister_listener(listener)))
		ls_wait(ls, RETRY_MS);
	ls_set_listener(ls, NULL);
	vcs_listener_close(listener);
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

static void ls_leave(struct lockspace *ls)
{
	ls_stop(ls);
	health_group_put();
	/* Clear configfs first, so that after a crash the next daemon sees an unused lockspace. */
	dlm_ls_clear_members(ls->name);
	ls_leave_group(ls);
	ls_wait_for_peers_to_stop(ls);
}

static int ms_until(uint64_t at_ms)
{
	uint64_t now = now_ms();

	return at_ms > now ? at_ms - now : 0;
}

/*
 * Return the upper limit of the poll timeout while other nodes are waiting for this node. The limit
 * grows with the duration of the recovery. Polling at a fixed rate could starve the kernel's
 * recovery threads on a slow host with many lockspaces, because the daemon has a higher scheduling
 * priority.
 */
static int ls_recovery_poll_limit_ms(const struct lockspace *ls)
{
	uint64_t ms = (now_ms() - ls->started_ms) / POLL_AGE_RATIO;

	return ms < RETRY_MS ? RETRY_MS : ms > POLL_MAX_MS ? POLL_MAX_MS : ms;
}

/*
 * Return the next poll timeout. @all_sent is true if no message is waiting to be sent.
 *
 * Polling backs off exponentially, because many lockspaces may be polling while recovery needs the
 * CPU.
 */
static int ls_poll_timeout_ms(struct lockspace *ls, bool all_sent)
{
	bool sampling = stall_freeze_deadlock_is_suspected(&ls->monitor, now_ms());
	bool urgent = sampling || ls->state == LS_PREPARING || ls->state == LS_RECOVERING ||
		      (ls->state == LS_WAIT_JOURNALS && ls->journal.has_waiters);
	int max_ms = sampling ? RETRY_MS : urgent ? ls_recovery_poll_limit_ms(ls) : POLL_MAX_MS;
	int ms = ls->poll_ms < max_ms ? ls->poll_ms : max_ms;

	if (!urgent && !all_sent)
		return RETRY_MS;
	ls->poll_ms = 2 * ms;
	if (urgent || ls->state == LS_WAIT_JOURNALS)
		return ms;
	if (ls->state == LS_THAW_PENDING)
		return ms_until(ls->thaw_at_ms);
	return ls->state == LS_RUNNING ? POLL_IDLE_MS : -1;
}

/*
 * Return true if the kernel has removed the lockspace without a uevent, even if a new mount has
 * reused the name.
 *
 * No uevent arrives if the previous daemon rejected the lockspace, or if no process held the DLM's
 * monitor device open.
 */
static bool ls_has_vanished(const struct lockspace *ls)
{
	return !dlm_ls_exists(ls->name) || (ls->member_list.nr_members && dlm_ls_is_new(ls->name));
}

int ls_run_event_loop(struct lockspace *ls)
{
	int ret, refusal = 0;

	while (!ls_has_vanished(ls) && !ls_process_uevents(ls)) {
		ret = vcs_listener_dispatch(ls->listener);
		if (ret && !is_transient_error(ret))
			fatal_error(ls->name, vcs_listener_error(ls->listener)->text);
		refusal = ls->rejection;
		if (refusal)
			break;
		ls_wait(ls, ls_poll_timeout_ms(ls, ls_advance_recovery(ls)));
	}
	ls_leave(ls);
	return refusal;
}
