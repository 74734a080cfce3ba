// SPDX-License-Identifier: GPL-2.0-only
/*
 * Maintains the list of lockspaces: creates and removes them, handles the main thread's events and
 * queries, and saves and restores the list in a handover.
 */
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <syslog.h>
#include <unistd.h>
#include "lib/clock.h"
#include "lib/log.h"
#include "lib/patch_level.h"
#include "comms.h"
#include "errors.h"
#include "gfs2.h"
#include "health_group.h"
#include "heartbeat.h"
#include "lockspace.h"
#include "lockspace_internal.h"
#include "thread.h"

#define WITHDRAWAL_POLL_MS	1000

pthread_mutex_t lockspaces_lock = PTHREAD_MUTEX_INITIALIZER;
static struct lockspace *lockspaces;
static const char *cluster;

/* Return true if the DLM is about to be started with @incarnation as a member. */
static bool ls_is_adding_node_locked(const struct lockspace *ls, uint64_t incarnation)
{
	return ls->state == LS_PREPARING &&
	       members_contain(ls->saved.members, ls->saved.change.nr_members, incarnation);
}

/*
 * Return true if @has finds @incarnation in the member list of any lockspace, or if a lockspace is
 * about to add @incarnation.
 */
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

bool node_is_in_any_dlm_member_list(uint64_t incarnation)
{
	return any_lockspace_has_node(member_list_contains, incarnation);
}

bool node_is_in_any_lockspace_group(uint64_t incarnation)
{
	bool any = false;

	pthread_mutex_lock(&lockspaces_lock);
	for (const struct lockspace *ls = lockspaces; ls; ls = ls->next)
		for (size_t i = 0; i < ls->journal_map.nr_entries; i++)
			any |= ls->journal_map.entries[i].incarnation == incarnation;
	pthread_mutex_unlock(&lockspaces_lock);
	return any;
}

/*
 * If @ls is the last lockspace, reset the DLM's state for all disconnected peers. At the last
 * unmount, the DLM performs a shutdown handshake with every node that has ever sent a reply. One of
 * those nodes may have had its mount refused, and may have stopped its DLM without a handshake.
 * Linux 6.1 would try to reconnect to that node for three minutes, in a busy loop.
 *
 * No new mount can race with the reset: the kernel creates no lockspace while waiting for the
 * daemon to complete the leave of @ls.
 */
static void ls_reset_peers_on_last_unmount(const struct lockspace *ls)
{
	bool is_last;

	pthread_mutex_lock(&lockspaces_lock);
	is_last = lockspaces == ls && !ls->next;
	pthread_mutex_unlock(&lockspaces_lock);
	/* Skip a lockspace that was never started: its member list lacks even the local node. */
	if (is_last && ls->member_list.nr_members)
		comms_reset_disconnected_nodes(node_is_in_any_dlm_member_list);
}

/*
 * Refuse a new lockspace if a module that it would use loses data (safety.rst, D5). A lockspace
 * that the previous daemon has joined continues, so that a package upgrade is not an outage.
 */
static int ls_check_modules(const struct lockspace *ls)
{
	const char *module;

	if (ls->has_joined || ls->member_list.nr_members)
		return 0;
	if (!loaded_module_has_fixes("dlm"))
		module = "dlm";
	else if (!loaded_module_has_fixes("gfs2") && gfs2_exists(ls->cluster, ls->name))
		module = "gfs2";
	else
		return 0;
	log_kmsg_error("%s: cannot mount: the loaded %s module lacks fixes and can lose data; %s",
		       ls->name, module, FIXED_MODULES_REMEDY);
	return -EPERM;
}

/* Returns when the lockspace has been left: 0, or the error with which the mount must fail. */
static int ls_join_and_run(struct lockspace *ls)
{
	int err;

	health_group_get(ls->member_list.nr_members);
	err = ls_join_group(ls);
	if (err) {
		if (err == -ECONNABORTED)
			log_kmsg_error("%s: cannot mount: this node has been evicted", ls->name);
		health_group_put();
		return err;
	}
	err = ls_run_event_loop(ls);
	ls_reset_peers_on_last_unmount(ls);
	comms_sync();
	return err;
}

static void ls_start_join_locked(const char *name);

static void *ls_thread(void *arg)
{
	struct lockspace *ls = arg, **pos;
	int err = ls_check_modules(ls) ?: ls_join_and_run(ls);
	bool vanished;

	disk_check_remove_disk(&ls->disk);
	heartbeat_remove_disk(ls->name);
	/*
	 * Once event_done is written, a new mount may reuse the name. Hold the lock until @ls is
	 * unlinked. Otherwise, lockspace_start_join() would find @ls and ignore that mount.
	 */
	pthread_mutex_lock(&lockspaces_lock);
	vanished = !err && !ls->leave_requested;
	if (!vanished)
		dlm_ls_write_event_done(ls->name, err);
	plock_sync_destroy(&ls->plocks);
	for (pos = &lockspaces; *pos != ls; pos = &(*pos)->next)
		;
	*pos = ls->next;
	/*
	 * If a new mount has reused the name, join its group now. lockspace_start_join() ignored
	 * that mount's uevent, because @ls was still in the list.
	 */
	if (vanished && dlm_ls_is_new(ls->name))
		ls_start_join_locked(ls->name);
	pthread_mutex_unlock(&lockspaces_lock);
	close(ls->wake_fd);
	free(ls);
	return NULL;
}

/* Functions that run in the main thread */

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
	ls->cluster = cluster;
	ls->poll_ms = POLL_MIN_MS;
	ls->disk.ls_name = ls->name;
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

static void ls_start_join_locked(const char *name)
{
	if (!ls_find_locked(name) && !ls_create_locked(name))
		dlm_ls_write_event_done(name, -ENOMEM);
}

void lockspace_start_join(const char *name)
{
	pthread_mutex_lock(&lockspaces_lock);
	ls_start_join_locked(name);
	pthread_mutex_unlock(&lockspaces_lock);
}

/*
 * Return true if the filesystem is gone, but has not released its lockspace.
 *
 * Since Linux 6.19, this happens without a uevent if GFS2 withdraws during a mount or unmount. Such
 * a lockspace must not be stopped, because the DLM would call into the freed filesystem.
 */
static bool ls_outlived_filesystem_locked(const struct lockspace *ls)
{
	return ls->member_list.nr_members && ls->plocks.device && !gfs2_exists(cluster, ls->name) &&
	       dlm_ls_exists(ls->name) && !dlm_ls_is_new(ls->name);
}

/*
 * Reboot this node after a withdrawal (safety.rst, D2). GFS2 does not wait for its outstanding
 * writes when it withdraws, so only a fence makes it safe to give its locks to other nodes.
 */
static _Noreturn void ls_exit_after_withdrawal_locked(const struct lockspace *ls, const char *name)
{
	/*
	 * Close the listener's socket, so that the core's client timeout starts now. The exit alone
	 * would not close the socket while another thread is waiting for a hung disk. The listener
	 * can be NULL just after a handover.
	 */
	if (ls && ls->member_list.nr_members && ls->listener && !ls->leave_requested)
		close(vcs_listener_fd(ls->listener));
	fatal_error(name, "GFS2 has withdrawn after an error (see the kernel log)");
}

void lockspace_handle_withdrawal(const char *name)
{
	enum gfs2_withdrawal withdrawal = gfs2_get_withdrawal(cluster, name);
	const struct lockspace *ls;

	if (withdrawal == GFS2_WITHDRAWN_IN_MOUNT)
		gfs2_ack_withdraw(cluster, name);
	/* Stop the DLM, because GFS2 would otherwise keep releasing locks until the reboot. */
	if (withdrawal == GFS2_WITHDRAWN_IN_USE)
		dlm_ls_stop(name);

	pthread_mutex_lock(&lockspaces_lock);
	ls = ls_find_locked(name);
	if (withdrawal == GFS2_WITHDRAWN_IN_USE || (ls && ls_outlived_filesystem_locked(ls)))
		ls_exit_after_withdrawal_locked(ls, name);
	pthread_mutex_unlock(&lockspaces_lock);
}

void lockspace_request_leave(const char *name)
{
	struct lockspace *ls;

	/* Check for a GFS2 withdrawal first, in case its uevent was lost. */
	lockspace_handle_withdrawal(name);
	pthread_mutex_lock(&lockspaces_lock);
	ls = ls_find_locked(name);
	if (ls) {
		ls->leave_requested = true;
		ls_wake(ls);
	}
	pthread_mutex_unlock(&lockspaces_lock);
}

void lockspace_record_replay_result(const char *name, bool success)
{
	struct lockspace *ls;

	pthread_mutex_lock(&lockspaces_lock);
	ls = ls_find_locked(name);
	if (ls) {
		*(success ? &ls->replay_succeeded : &ls->replay_skipped) = true;
		ls_wake(ls);
	}
	pthread_mutex_unlock(&lockspaces_lock);
}

static struct plock_sync *find_plock_sync_and_wake_thread(uint32_t id)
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
	all = plock_sync_read_device(find_plock_sync_and_wake_thread);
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
		plock_sync_show_waiters(&ls->plocks, out);
	for (ls = lockspaces; ls; ls = ls->next)
		plock_sync_show_failed_locks(&ls->plocks, out);
	pthread_mutex_unlock(&lockspaces_lock);
}

void lockspaces_report_replay_wait(void)
{
	struct lockspace *ls;

	pthread_mutex_lock(&lockspaces_lock);
	for (ls = lockspaces; ls; ls = ls->next)
		if (ls->in_replay && !vcs_listener_set_waiting_for(ls->listener, "journals"))
			ls->wait_reported = true;
	pthread_mutex_unlock(&lockspaces_lock);
}

static void set_stall_if_frozen_locally(const char *name, void *stall)
{
	if (gfs2_is_freeze_initiator(cluster, name))
		*(enum stall *)stall = STALL_FROZEN;
}

enum stall lockspaces_get_stall(void)
{
	enum stall worst = STALL_NONE;

	pthread_mutex_lock(&lockspaces_lock);
	for (const struct lockspace *ls = lockspaces; ls; ls = ls->next) {
		enum stall stall = ls->stall;

		/*
		 * Keep returning STALL_NO_REPLAY while a failed replay is retried. If the value
		 * alternated with STALL_REPLAY, neither would last long enough for the health
		 * thread to report it.
		 */
		if (ls->in_replay && stall != STALL_NO_REPLAY)
			stall = STALL_REPLAY;
		if (stall > worst)
			worst = stall;
	}
	pthread_mutex_unlock(&lockspaces_lock);
	if (worst < STALL_FROZEN)
		dlm_walk_lockspaces(set_stall_if_frozen_locally, &worst);
	return worst;
}

/*
 * Join only a lockspace that was never started. One that was started may be in the middle of an
 * unmount.
 */
static void join_lockspace_if_new(const char *name, void *arg)
{
	(void)arg;
	if (dlm_ls_is_new(name))
		lockspace_start_join(name);
}

static void handle_lockspace_withdrawal(const char *name, void *arg)
{
	(void)arg;
	lockspace_handle_withdrawal(name);
}

int lockspaces_poll_withdrawals(void)
{
	static uint64_t poll_at_ms;
	uint64_t now = now_ms();

	if (now >= poll_at_ms) {
		poll_at_ms = now + WITHDRAWAL_POLL_MS;
		dlm_walk_lockspaces(handle_lockspace_withdrawal, NULL);
	}
	return poll_at_ms - now;
}

void lockspaces_rescan(void)
{
	dlm_walk_lockspaces(join_lockspace_if_new, NULL);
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
	SAVE_OR_RESTORE(h, ls->replay_succeeded);
	SAVE_OR_RESTORE(h, ls->replay_skipped);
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
	plock_sync_save_or_restore(&ls->plocks, h);
}

static void ls_restore_from_handover(struct handover *h)
{
	struct lockspace *ls = ls_alloc();

	h->failed |= !ls;
	if (!ls)
		return;
	ls_save_or_restore(ls, h);
	if (ls->disk.admitted)
		disk_check_add_admitted_disk(&ls->disk);
	if (ls->disk.admitted && ls->disk.device)
		heartbeat_add_disk(ls->name);
	/* The peers' DLMs will send status queries to the local DLM in the next recovery. */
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
			ls_restore_from_handover(h);
}

/* Exit if the lockspace is in use: its POSIX locks were lost with the previous daemon. */
static void exit_if_lockspace_in_use(const char *name, void *arg)
{
	(void)arg;
	if (!dlm_ls_is_new(name) && dlm_ls_has_members(name) && dlm_ls_exists(name))
		fatal_error(name, "the previous vcs-dlmd exited with this lockspace in use");
}

/* Complete an unmount that the previous daemon left unfinished, and wait until it is done. */
static void finish_unmount(const char *name, void *arg)
{
	(void)arg;
	if (dlm_ls_is_new(name))
		return;
	log_text(LOG_NOTICE, "%s: waiting for the unmount to finish", name);
	dlm_ls_write_event_done(name, 0);
	while (dlm_ls_exists(name) && !dlm_ls_is_new(name))
		poll(NULL, 0, RETRY_MS);
}

void lockspaces_finish_unmounts_or_exit(void)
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
