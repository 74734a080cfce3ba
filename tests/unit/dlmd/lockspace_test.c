// SPDX-License-Identifier: GPL-2.0-only
/* Tests the lockspace thread in states that tests/model/dlmd rarely or never reaches. */
#include "vcs-dlmd/lockspace.c"
#include "vcs-dlmd/lockspace_thread.c"
#include "vcs-dlmd/recovery.c"
#include "vcs-dlmd/sysfs.h"
#include "fake_kernel.h"
#include "test.h"

static enum dlm_progress progress;
static bool disks_listed, disk_readable, replayed_orphans;
static int open_error, disk_check_error;
static const char *rejected_attr = "";
static char last_error[256];
static bool has_gfs2, is_writable;
static unsigned int done_delay_ms;
static enum gfs2_withdrawal withdrawal;
static bool in_remote_withdraw;
static unsigned int nr_dlm_stops;

bool __wrap_dlm_ls_stop(const char *ls)
{
	nr_dlm_stops++;
	return true;
}

static unsigned int nr_acks;

void __wrap_gfs2_ack_withdraw(const char *name, const char *ls)
{
	nr_acks++;
}

static bool used_null_listener;

/* In these tests, a listener is just a file descriptor. */
int __wrap_vcs_listener_fd(const struct vcs_listener *listener)
{
	used_null_listener |= !listener;
	return listener ? *(const int *)listener : -1;
}

static const char *walked_lockspace;

void __wrap_dlm_walk_lockspaces(dlm_ls_fn fn, void *arg)
{
	if (walked_lockspace)
		fn(walked_lockspace, arg);
}

bool __wrap_gfs2_in_remote_withdraw(const char *name, const char *ls)
{
	return in_remote_withdraw;
}

enum gfs2_withdrawal __wrap_gfs2_get_withdrawal(const char *name, const char *ls)
{
	return withdrawal;
}

void __wrap_fatal_error(const char *ls, const char *reason)
{
	mock_assert(false, reason, __FILE__, __LINE__);
}

enum dlm_progress __wrap_dlm_ls_recovery_stage(const char *ls)
{
	return progress;
}

int __wrap_vcs_listener_done(struct vcs_listener *listener, struct vcs_recovery_id id, int error)
{
	return 0;
}

void __wrap_comms_sync_if_needed(void)
{
}

void __wrap_port_filter_attach(void)
{
}

bool __wrap_dlm_add_comm(uint32_t nodeid, const struct sockaddr_storage *addr, bool local)
{
	return true;
}

static unsigned int nr_deleted_comms;
static bool is_connected;

void __wrap_dlm_del_comm(uint32_t nodeid)
{
	nr_deleted_comms++;
}

bool __wrap_tcp_may_be_connected(const struct sockaddr_storage *peer)
{
	return is_connected;
}

void __wrap_tcp_abort_connects(const struct sockaddr_storage *peer)
{
}

static const char *replay_error;

void __wrap_orphans_replay(struct orphans *orphans)
{
	replayed_orphans = true;
	orphans->error = replay_error;
}

static bool waits_for_journal_id;

bool __wrap_gfs2_waits_for_journal_id(const char *name, const char *ls)
{
	return waits_for_journal_id;
}

static unsigned int nr_passes;
static jmp_buf end_of_pass;

int __wrap_vcs_listener_dispatch(struct vcs_listener *listener)
{
	return 0;
}

bool __wrap_dlm_ls_exists(const char *ls)
{
	if (nr_passes++)
		longjmp(end_of_pass, 1);
	return true;
}

/* Runs one pass of the thread's loop. */
static void run_thread_loop_once(struct lockspace *ls)
{
	nr_passes = 0;
	replayed_orphans = false;
	if (!setjmp(end_of_pass))
		ls_run_event_loop(ls);
}

void __wrap_dlm_ls_set_done_delay(const char *ls, unsigned int ms)
{
	done_delay_ms = ms;
}

bool __wrap_dlm_ls_start(const char *ls, const struct dlm_members *old_members,
			 const struct vcs_change *change)
{
	return true;
}

bool __wrap_gfs2_exists(const char *name, const char *ls)
{
	return has_gfs2;
}

static bool journal_is_checked;

bool __wrap_gfs2_journal_is_checked(const char *name, const char *ls)
{
	return journal_is_checked;
}

bool __wrap_gfs2_is_writable(const char *name, const char *ls)
{
	return is_writable;
}

enum gfs2_lock_state __wrap_gfs2_poll_and_unblock_if_withdrawn(const char *name, const char *ls)
{
	return mock_type(enum gfs2_lock_state);
}

dev_t __wrap_gfs2_get_device(const char *name, const char *ls)
{
	return 1;
}

bool __wrap_device_uses_only_cluster_disks(const char *name, dev_t device, char *reason)
{
	strcpy(reason, "unlisted disk");
	return disks_listed;
}

int __wrap_nodelist_verify_and_save(const char *name, const char *ls)
{
	return 0;
}

static const char *unfixed_module;

bool __wrap_loaded_module_has_fixes(const char *name)
{
	return strcmp(name, unfixed_module);
}

bool __wrap_orphans_read_journal_count(struct orphans *orphans)
{
	return disk_readable;
}

uint32_t fs_claim_find_holder(const char *cluster_name, const char *name)
{
	return 0;
}

int __wrap_disk_check_poll(struct lockspace_disk *disk)
{
	return disk_check_error;
}

int __wrap_vcs_register_listener(struct vcs_listener **listener, const char *cluster_name,
				 const char *name, const struct vcs_listener_options *options,
				 const struct vcs_listener_ops *listener_ops, void *arg,
				 struct vcs_error *e)
{
	*e = (struct vcs_error){ .text = "refused" };
	strcpy(e->attr, rejected_attr);
	return open_error;
}

const struct vcs_error *__wrap_vcs_listener_error(const struct vcs_listener *listener)
{
	static const struct vcs_error e = { .text = "rejected" };

	return &e;
}

void __wrap_log_kmsg_error(const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	vsnprintf(last_error, sizeof(last_error), fmt, args);
	va_end(args);
}

static int save_handover_state(void (*transfer)(struct handover *h))
{
	struct handover h;

	assert_true(handover_open_save(&h));
	transfer(&h);
	fflush(h.file);
	return fileno(h.file);
}

static void load_handover_state(void (*transfer)(struct handover *h), int fd)
{
	struct handover h;

	handover_open_load(&h, fd);
	transfer(&h);
	assert_true(handover_is_fully_read(&h));
}

#define FIELD(name) { #name, offsetof(struct lockspace, name), sizeof(lockspaces->name) }

/*
 * The lockspace state exists only in memory, so the handover to a new daemon must preserve every
 * field (safety.rst, D1).
 */
static void test_handover_preserves_each_field(void **state)
{
	static const struct {
		const char *name;
		size_t offset, size;
	} fields[] = {
		FIELD(name), FIELD(leave_requested), FIELD(replay_succeeded), FIELD(replay_skipped),
		FIELD(member_list), FIELD(unblock), FIELD(wait_reported),
		FIELD(orphans.seen_failure), FIELD(orphans.need), FIELD(disk.device),
		FIELD(disk.admitted), FIELD(orphans.journals), FIELD(orphans.seen_excess),
		FIELD(plocks.device), FIELD(plocks.kills), FIELD(plocks.next_kill),
		FIELD(journal_map), FIELD(has_joined), FIELD(replay_pending), FIELD(has_resumed),
	}, *field;

	for (field = fields; field < fields + ARRAY_SIZE(fields); field++) {
		struct lockspace *old = ls_alloc();

		memset((char *)old + field->offset, 1, field->size);
		lockspaces = old;
		load_handover_state(lockspaces_save_or_restore,
				    save_handover_state(lockspaces_save_or_restore));
		assert_ptr_not_equal(lockspaces, old);
		if (memcmp((char *)lockspaces + field->offset, (char *)old + field->offset,
			   field->size))
			fail_msg("the handover did not preserve the field %s", field->name);
	}
}

/*
 * After a handover, a lockspace in LS_WAIT_JOURNALS stays in that state (safety.rst, D1). A
 * lockspace in any other state from LS_WAIT_START to LS_RUNNING goes back to LS_WAIT_START.
 */
static void test_handover_preserves_the_wait_journals_state(void **state)
{
	for (enum ls_state old = LS_WAIT_START; old <= LS_RUNNING; old++) {
		lockspaces = ls_alloc();
		lockspaces->state = old;
		load_handover_state(lockspaces_save_or_restore,
				    save_handover_state(lockspaces_save_or_restore));
		assert_int_equal(lockspaces->state, old == LS_WAIT_JOURNALS ? old : LS_WAIT_START);
	}
}

/*
 * The recovery must not complete until the DLM has recovered and all messages have been sent.
 * Otherwise the other members could grant POSIX locks that this node holds, or skip a journal.
 */
static void test_recovery_waits_for_dlm_and_all_messages(void **state)
{
	static struct dlm_plock_info held;
	unsigned int pending;

	for (pending = 0; pending < 8; pending++) {
		struct lockspace ls = {
			.state = LS_RECOVERING,
			.plocks.snapshot = pending & 1 ? &held : NULL,
			.orphans.unsent_excess = pending & 2,
		};

		progress = pending & 4 ? DLM_RECOVERING : DLM_RECOVERED;
		ls_try_complete_recovery(&ls);
		assert_int_equal(ls.state, pending ? LS_RECOVERING : LS_WAIT_FINISH);
	}
}

/*
 * vcs-dlmd replays a failed node's journal if and only if the DLM cannot tell GFS2 which journal
 * that node used (safety.rst, S8).
 */
static void test_daemon_replays_journal_that_dlm_cannot_identify(void **state)
{
	const struct vcs_group_member member = { .incarnation = 9 };
	const struct vcs_change change = {
		.id.seq = 2,
		.members = &member,
		.local = &member,
		.left = &member,
		.failed = &member,
		.nr_failed = 1,
	};
	enum { INTERRUPTED, EXCESS_MEMBERS, FINISHED } previous;

	for (previous = INTERRUPTED; previous <= FINISHED; previous++) {
		struct lockspace *ls = ls_alloc();

		ls->member_list = (struct member_list){ .members = { member }, .nr_members = 1 };
		ls->orphans.excess_members = previous == EXCESS_MEMBERS;
		if (previous != INTERRUPTED)
			ls_on_group_finish(NULL, ls);
		ls_on_group_start(NULL, &change, ls);
		assert_int_equal(ls->orphans.need == REPLAY_REQUIRED, previous != FINISHED);
	}
}

/*
 * vcs-dlmd must not replay a journal while GFS2 on another member is replaying it (safety.rst, S8).
 */
static void test_mounting_node_does_not_replay_if_a_peer_gfs2_can(void **state)
{
	struct lockspace ls = { .unblock = UNBLOCK_UNDECIDED, .orphans.ready = true };

	assert_true(ls_replay_orphan_journals(&ls));
	assert_false(replayed_orphans);
	assert_true(ls_replay_orphan_journals(&(struct lockspace){ .unblock = UNBLOCK_UNDECIDED }));
	assert_true(replayed_orphans);
}

/*
 * GFS2 uses its control lock to record which journals need replay. That record can be lost only if
 * a second survivor has an outdated copy of the lock. A sole survivor therefore need not wait for a
 * peer's replay. A peer that has remounted since the failure does not count as a survivor.
 */
static void test_sole_survivor_needs_no_replay_by_a_peer(void **state)
{
	const struct vcs_group_member old[] = { { .nodeid = 1 }, { .nodeid = 2 } };
	struct vcs_group_member members[] = { old[0], old[1] };
	struct lockspace ls = {
		.state = LS_PREPARING,
		.may_forget_journal = true,
		.orphans.result = REPLAY_FAILED,
		.member_list = { .members = { old[0], old[1] }, .nr_members = 2 },
		.saved.change = { .members = members, .nr_members = 2 },
	};

	assert_true(ls_waits_for_peer_replay(&ls));
	members[1].joined_seq++;
	assert_false(ls_waits_for_peer_replay(&ls));
	ls.saved.change.nr_members = 1;
	assert_false(ls_waits_for_peer_replay(&ls));
}

/*
 * If the state is REPLAY_REQUIRED or the local mount is still blocked, GFS2 will not replay the
 * failed node's journal. Even a sole survivor must then wait for a replay by vcs-dlmd
 * (safety.rst, S8).
 */
static void test_sole_survivor_still_waits_for_a_required_replay(void **state)
{
	for (int mount_is_blocked = 0; mount_is_blocked <= 1; mount_is_blocked++) {
		struct lockspace ls = {
			.state = LS_PREPARING,
			.unblock = mount_is_blocked ? UNBLOCK_NEEDED : UNBLOCK_NONE,
			.orphans.need = mount_is_blocked ? REPLAY_NOT_NEEDED : REPLAY_REQUIRED,
			.orphans.result = REPLAY_FAILED,
			.orphans.any_resumed = true,
		};

		assert_true(ls_waits_for_peer_replay(&ls));
		ls_update_replay_stall(&ls);
		assert_int_equal(ls.stall, STALL_NO_REPLAY);

		/* The reported cause of the stall stays the same while a retry is running. */
		ls.in_replay = true;
		lockspaces = &ls;
		assert_int_equal(lockspaces_get_stall(), STALL_NO_REPLAY);
		lockspaces = NULL;

		ls.orphans.any_succeeded = true;
		assert_false(ls_waits_for_peer_replay(&ls));
	}
}

static void test_replay_is_no_longer_required_after_it_has_succeeded(void **state)
{
	struct lockspace *ls = ls_alloc();

	ls->state = LS_PREPARING;
	ls->orphans.need = REPLAY_REQUIRED;
	ls->orphans.result = REPLAY_SUCCEEDED;
	ls_try_start_dlm(ls);
	assert_int_equal(ls->orphans.need, REPLAY_NOT_NEEDED);
}

/*
 * vcs-dlmd replays the journals whenever its mount could become GFS2's first mounter (safety.rst,
 * S8). It must not delay a filesystem that is already mounted elsewhere.
 */
static void test_journals_are_replayed_for_a_possible_first_mounter(void **state)
{
	static const struct vcs_group_member members[] = { { .nodeid = 1 }, { .nodeid = 2 } };
	static const struct {
		const char *name;
		size_t nr_before, nr_after;
		bool has_journal, peer_has_journal, peer_is_new, fails, unknown_format;
		bool replays, refuses, waits;
	} cases[] = {
		{ "only mount", 0, 1, .replays = true },
		{ "peer has no journal", 0, 2, .replays = true },
		{ "peer has a journal", 0, 2, .peer_has_journal = true },
		{ "peer departs", 2, 1, .replays = true },
		{ "peer departs after the mount", 2, 1, .has_journal = true },
		{ "peer joins", 1, 2, .replays = false },
		{ "peer departs and another joins", 2, 2, .peer_is_new = true, .replays = true },
		{ "error", 0, 1, .fails = true, .replays = true, .refuses = true },
		{ "error after the start", 2, 1, .fails = true, .replays = true, .waits = true },
		{ "unknown format", 0, 1, .fails = true, .unknown_format = true, .replays = true },
	}, *c;

	for (c = cases; c < cases + ARRAY_SIZE(cases); c++) {
		const struct vcs_change change = {
			.members = members, .nr_members = c->nr_after, .local = members,
			.left = members, .failed = members,
		};
		struct lockspace *ls = ls_alloc();
		bool continues;

		ls->member_list = (struct member_list){
			.members = { members[0], members[1] }, .nr_members = c->nr_before,
		};
		if (c->peer_is_new)
			ls->member_list.members[1].joined_seq++;
		waits_for_journal_id = !c->has_journal;
		ls_on_group_start(NULL, &change, ls);
		waits_for_journal_id = false;
		replayed_orphans = false;
		replay_error = c->fails ? "some error" : NULL;
		ls->orphans.journals = c->unknown_format ? 0 : 2;

		ls_replay_orphan_journals(ls);
		if (replayed_orphans)
			fail_msg("%s: replayed before all journal IDs had arrived", c->name);
		ls->orphans.nr_unreported = 0;
		ls->orphans.used = c->peer_has_journal;
		continues = ls_replay_orphan_journals(ls);
		if (replayed_orphans != c->replays || continues == c->refuses ||
		    ls->rejection != (c->refuses ? -EIO : 0) ||
		    ls->orphans.need != (c->waits ? REPLAY_REQUIRED : REPLAY_NOT_NEEDED))
			fail_msg("%s: wrong decision", c->name);
	}
	replay_error = NULL;
	replayed_orphans = false;
}

static const struct vcs_group_member failed_member = { .nodeid = 2, .incarnation = 7 };

/*
 * Returns a lockspace that has begun to recover from a node failure. The lockspace cannot remove
 * the failed node's DLM address, because another lockspace, @lockspaces, still holds that address.
 */
static struct lockspace *recover_with_addr_in_use(void)
{
	static const struct vcs_group_member local = { .nodeid = 1, .incarnation = 8 };
	static const struct vcs_change change = {
		.local = &local, .members = &local, .nr_members = 1,
		.left = &failed_member, .failed = &failed_member, .nr_failed = 1,
	};
	struct lockspace *ls = ls_alloc();

	fake_reset();
	assert_true(comms_init(cluster, lockspaces_need_node_addr));
	lockspaces = ls_alloc();
	lockspaces->member_list =
		(struct member_list){ .members = { failed_member }, .nr_members = 1 };
	ls_on_group_start(NULL, &change, ls);
	/*
	 * Remove the members, so that comms_ensure_member_addrs() does not prevent the DLM's start.
	 */
	ls->saved.change.nr_members = 0;
	ls->orphans.nr_unreported = 0;
	return ls;
}

/*
 * OCFS2 and md-cluster learn of a failure only when the node's DLM address is removed
 * (safety.rst, S8).
 */
static void test_only_lvm_recovers_while_failed_node_address_is_in_use(void **state)
{
	struct lockspace *ls = recover_with_addr_in_use();

	has_gfs2 = false;
	strcpy(ls->name, "lvm_pool");
	ls->started_ms = now_ms();
	assert_false(ls_prepare_journal_recovery(ls));
	ls->started_ms = now_ms() - ADDR_WAIT_MS;
	assert_true(ls_prepare_journal_recovery(ls));
	assert_int_equal(ls->orphans.need, REPLAY_NOT_NEEDED);
	strcpy(ls->name, "0123456789ABCDEF0123456789ABCDEF");
	ls_try_start_dlm(ls);
	assert_int_equal(ls->state, LS_PREPARING);
	lockspaces = NULL;
}

/*
 * If another lockspace holds the failed node's DLM address, REPLAY_REQUIRED must not be lowered to
 * REPLAY_PREFERRED (safety.rst, S8). The DLM has lost the node's journal ID, so it cannot tell GFS2
 * which journal to replay, even after the address has been removed.
 */
static void test_replay_stays_required_while_failed_node_address_is_in_use(void **state)
{
	struct lockspace *ls = recover_with_addr_in_use();

	has_gfs2 = true;
	ls->started_ms = now_ms() - ADDR_WAIT_MS;
	ls->orphans.need = REPLAY_REQUIRED;
	assert_true(ls_prepare_journal_recovery(ls));
	assert_int_equal(ls->orphans.need, REPLAY_REQUIRED);
	lockspaces = NULL;
	has_gfs2 = false;
}

/*
 * A member that has asked its peers to replay must wait for their results, even if the failed
 * node's DLM address has been removed (safety.rst, S8). A peer that has started its DLM may still
 * be replaying.
 */
static void test_wait_for_peer_replay_continues_after_address_removal(void **state)
{
	struct lockspace *ls = recover_with_addr_in_use();

	has_gfs2 = true;
	ls->started_ms = now_ms() - ADDR_WAIT_MS;
	replayed_orphans = false;
	assert_true(ls_prepare_journal_recovery(ls) && ls_replay_orphan_journals(ls) &&
		    replayed_orphans);
	ls->orphans.result = REPLAY_FAILED;
	replayed_orphans = false;
	ls_try_start_dlm(ls);
	assert_false(replayed_orphans);
	ls->orphans.nr_missing_results = 0;
	assert_true(ls_waits_for_peer_replay(ls));

	lockspaces = NULL;
	assert_true(ls_prepare_journal_recovery(ls));
	assert_false(ls_waits_for_peer_replay(ls));
	ls->orphans.nr_missing_results = 1;
	assert_true(ls_waits_for_peer_replay(ls));
	has_gfs2 = false;
}

/*
 * A new member must not report that its GFS2 has resumed (safety.rst, S8). Failures from before the
 * join did not block this GFS2 mount, so the mount can be running although a failed node's journal
 * is still dirty.
 */
static void test_new_member_does_not_report_gfs2_as_resumed(void **state)
{
	const struct vcs_group_member m = { .nodeid = 1 };
	const struct vcs_change change = {
		.members = &m, .nr_members = 1, .local = &m, .left = &m, .failed = &m,
	};
	struct lockspace *ls = ls_alloc();

	ls_on_group_start(NULL, &change, ls);
	assert_false(ls->orphans.has_resumed);
	ls->has_resumed = true;
	ls_on_group_start(NULL, &change, ls);
	assert_true(ls->orphans.has_resumed);
}

static void test_member_replays_on_peer_request_after_dlm_start(void **state)
{
	struct lockspace *ls = ls_alloc();

	ls->state = LS_RECOVERING;
	ls->orphans.results_requested = true;
	ls->orphans.jid_sent = true;
	progress = DLM_RECOVERING;
	run_thread_loop_once(ls);
	assert_true(replayed_orphans);
}

/*
 * A withdrawn or incomplete mount is unblocked even if journals are still dirty, so such a mount
 * must not report the journals as replayed (safety.rst, S9).
 */
static void test_only_recovered_mount_reports_journals_as_replayed(void **state)
{
	enum gfs2_lock_state locks;

	for (locks = GFS2_LOCKS_BLOCKED; locks <= GFS2_LOCKS_RECOVERED; locks++) {
		struct lockspace ls = {
			.state = LS_WAIT_JOURNALS,
			.wait_reported = locks == GFS2_LOCKS_BLOCKED,
		};

		will_return(__wrap_gfs2_poll_and_unblock_if_withdrawn, locks);
		ls_update_journal_wait(&ls);
		assert_int_equal(ls_gfs2_is_unblocked(&ls), locks != GFS2_LOCKS_BLOCKED);
		assert_int_equal(ls.journal.recovered, locks == GFS2_LOCKS_RECOVERED);
		assert_int_equal(ls.has_resumed, locks == GFS2_LOCKS_RECOVERED);
	}
}

/*
 * The local node is the only survivor of a failure, so it is first in the replay order. With a
 * read-only mount, the node must still delay its replay, but only once it has checked its journal.
 */
static void test_read_only_mount_delays_its_replay(void **state)
{
	static const struct vcs_group_member local = { .nodeid = 1, .incarnation = 8 };
	static const struct vcs_group_member failed = { .nodeid = 2, .incarnation = 9 };
	struct lockspace *ls = ls_alloc();

	ls->member_list = (struct member_list){ .members = { local, failed }, .nr_members = 2 };
	ls->saved.change = (struct vcs_change){
		.local = &local, .members = &local, .nr_members = 1,
		.failed = &failed, .nr_failed = 1,
	};
	has_gfs2 = true;
	ls_start_dlm(ls);
	assert_int_equal(done_delay_ms, 0);
	journal_is_checked = true;
	ls_start_dlm(ls);
	assert_int_equal(done_delay_ms, 2 * REPLAY_STEP_MS);
	is_writable = true;
	ls_start_dlm(ls);
	assert_int_equal(done_delay_ms, 0);
	journal_is_checked = false;
	has_gfs2 = false;
}

/* The view has one member, incarnation 9. */
static void reply_with_view(void)
{
	struct nl_msg *msg = fake_msg(fake_sent_cmd(), true);

	nla_put_u32(msg, VCS_A_STATE, VCS_CLUSTER_MEMBER);
	nla_put_u64(msg, VCS_A_INCARNATION, 9);
	nla_put_u32(msg, VCS_A_ADDRESS, 1);
	fake_push(msg);
	fake_push_done();
}

static void test_last_unmount_resets_only_disconnected_former_members(void **state)
{
	enum { STOPPED, CONNECTED, MEMBER, NOT_LAST, NEVER_STARTED } variant;
	static struct lockspace ls, other;

	fake_reset();
	fake_set_responder(reply_with_view);
	assert_true(comms_init(cluster, lockspaces_need_node_addr));
	assert_true(comms_sync());
	lockspaces = &ls;
	for (variant = STOPPED; variant <= NEVER_STARTED; variant++) {
		is_connected = variant == CONNECTED;
		ls.member_list.members[0].incarnation = variant == MEMBER ? 9 : 8;
		ls.member_list.nr_members = variant != NEVER_STARTED;
		ls.next = variant == NOT_LAST ? &other : NULL;
		nr_deleted_comms = 0;
		ls_reset_peers_on_last_unmount(&ls);
		assert_int_equal(nr_deleted_comms, variant == STOPPED);
	}
}

/*
 * A connection reset must not remove a DLM address that a lockspace still uses (safety.rst, S8).
 * The removal would make GFS2 write out of bounds.
 */
static void test_connection_reset_keeps_a_dlm_address_that_is_in_use(void **state)
{
	static struct lockspace ls = {
		.member_list = { .members[0].incarnation = 9, .nr_members = 1 },
	};

	fake_reset();
	fake_set_responder(reply_with_view);
	assert_true(comms_init(cluster, lockspaces_need_node_addr));
	assert_true(comms_sync());
	lockspaces = &ls;
	nr_deleted_comms = 0;
	assert_false(comms_reset_node(0, 10, node_is_in_any_dlm_member_list));
	ls.member_list.jids_known = true;
	assert_false(comms_reset_node(0, 9, node_is_in_any_dlm_member_list));
	assert_int_equal(nr_deleted_comms, 0);
	assert_true(comms_reset_node(0, 10, node_is_in_any_dlm_member_list));
	assert_int_equal(nr_deleted_comms, 1);
	lockspaces = NULL;
}

/*
 * A fenced node must not be added to the DLM's comms directory again (safety.rst, S8). The DLM
 * would then assume that the node left cleanly, and the node's journal would not be replayed.
 */
static void test_fenced_node_is_not_added_to_dlm_comms_again(void **state)
{
	int before_fence, after_fence;

	fake_reset();
	fake_set_responder(reply_with_view);
	assert_true(comms_init(cluster, lockspaces_need_node_addr));
	before_fence = save_handover_state(comms_save_or_restore);
	assert_true(comms_remove_fenced_node(2, 9));
	after_fence = save_handover_state(comms_save_or_restore);
	load_handover_state(comms_save_or_restore, before_fence);
	assert_true(comms_sync());
	load_handover_state(comms_save_or_restore, after_fence);
	assert_false(comms_sync());
}

static void save_admitted_flag(struct handover *h)
{
	SAVE_OR_RESTORE(h, (bool){ true });
}

/* safety.rst, D5 */
static void test_new_lockspace_needs_the_fixed_modules(void **state)
{
	struct lockspace ls = { .name = "vol" };

	has_gfs2 = false;
	unfixed_module = "dlm";
	assert_int_equal(ls_check_modules(&ls), -EPERM);
	assert_non_null(strstr(last_error, "the loaded dlm module"));
	unfixed_module = "gfs2";
	assert_int_equal(ls_check_modules(&ls), 0);
	has_gfs2 = true;
	assert_int_equal(ls_check_modules(&ls), -EPERM);
	assert_non_null(strstr(last_error, "the loaded gfs2 module"));
	assert_non_null(strstr(last_error, "install vcs-dlm-dkms and reboot"));
	unfixed_module = "";
	assert_int_equal(ls_check_modules(&ls), 0);
	has_gfs2 = false;
}

static void test_handover_keeps_lockspace_without_fixed_modules(void **state)
{
	unfixed_module = "dlm";
	assert_int_equal(ls_check_modules(&(struct lockspace){ .has_joined = true }), 0);
	assert_int_equal(ls_check_modules(&(struct lockspace){ .member_list.nr_members = 1 }), 0);
}

/*
 * A mount may join its group only if reservation fencing covers all disks of the filesystem
 * (reserve.rst, R1) and the device is readable and not a copy (safety.rst, D2 and D4).
 */
static void test_mount_is_refused_if_any_precondition_fails(void **state)
{
	struct lockspace *ls = ls_alloc();

	load_handover_state(health_group_save_or_restore, save_handover_state(save_admitted_flag));
	assert_int_equal(health_group_admission_status(), 0);
	disk_readable = true;
	assert_int_equal(ls_join_group(ls), -EPERM);
	disks_listed = true;
	assert_int_equal(ls_join_group(ls), 0);
	ls->has_joined = true;
	open_error = -EACCES;
	assert_int_equal(ls_join_group(ls), -EACCES);
	disk_check_error = -EMEDIUMTYPE;
	assert_int_equal(ls_join_group(ls), -EMEDIUMTYPE);
	disk_readable = false;
	assert_int_equal(ls_join_group(ls), -EIO);
	/* If the filesystem is already mounted, as after a handover, a failed check is fatal. */
	ls->member_list.nr_members = 1;
	ls->disk.admitted = true;
	expect_assert_failure(ls_join_group(ls));
}

static void test_group_level_mismatch_error_names_vcs_dlm(void **state)
{
	struct lockspace *ls = ls_alloc();

	load_handover_state(health_group_save_or_restore, save_handover_state(save_admitted_flag));
	disk_readable = true;
	disks_listed = true;
	disk_check_error = 0;
	open_error = -EINVAL;
	rejected_attr = "LISTENER";
	assert_int_equal(ls_join_group(ls), -EINVAL);
	assert_string_equal(last_error, ": cannot mount: refused");
	rejected_attr = "LEVEL";
	assert_int_equal(ls_join_group(ls), -EINVAL);
	assert_non_null(strstr(last_error, "with the in-kernel DLM consumer (vcs_dlm)"));
}

/*
 * Before Linux 6.19, a withdrawing node asks GFS2 on the other nodes to replay its journal. That
 * replay may still be running when the node is fenced (safety.rst, S8).
 */
static void test_recovery_waits_for_a_replay_that_a_withdrawal_has_started(void **state)
{
	const struct vcs_group_member old[] = { { .nodeid = 1 }, { .nodeid = 2 } };
	const struct vcs_change change = { .members = old, .nr_members = 1 };
	struct lockspace ls = { .member_list = { .members = { old[0], old[1] }, .nr_members = 2 } };

	ls_guard_against_lost_journal(&ls, &change);
	assert_false(ls.may_forget_journal);
	in_remote_withdraw = true;
	ls_guard_against_lost_journal(&ls, &change);
	in_remote_withdraw = false;
	assert_true(ls.may_forget_journal && ls.orphans.need == REPLAY_PREFERRED);
}

/* The DLM is stopped before the daemon exits, so that GFS2 cannot release any more locks. */
static void test_withdrawal_stops_the_dlm_and_is_fatal(void **state)
{
	nr_dlm_stops = 0;
	withdrawal = GFS2_WITHDRAWN_IN_USE;
	expect_assert_failure(lockspace_request_leave("data"));
	pthread_mutex_unlock(&lockspaces_lock);
	withdrawal = GFS2_NOT_WITHDRAWN;
	assert_int_equal(nr_dlm_stops, 1);
}

/* Make "data" the only lockspace, and give it the filesystem state @gfs2. */
static struct lockspace *add_started_lockspace(enum gfs2_withdrawal gfs2)
{
	lockspaces = ls_alloc();
	strcpy(lockspaces->name, "data");
	lockspaces->member_list.nr_members = 1;
	lockspaces->plocks.device = 1;
	withdrawal = gfs2;
	has_gfs2 = true;
	nr_acks = 0;
	nr_dlm_stops = 0;
	nr_passes = 0;
	used_null_listener = false;
	return lockspaces;
}

static int remove_lockspace(void **state)
{
	/* fatal_error() leaves the lock held. */
	pthread_mutex_trylock(&lockspaces_lock);
	pthread_mutex_unlock(&lockspaces_lock);
	lockspaces = NULL;
	walked_lockspace = NULL;
	withdrawal = GFS2_NOT_WITHDRAWN;
	has_gfs2 = false;
	return 0;
}

/*
 * An acknowledgment would let GFS2 release its lockspace. A socket that stays open would postpone
 * the reboot while another thread waits for a hung disk (safety.rst, D2).
 */
static void test_withdrawal_closes_the_listener_without_an_ack(void **state)
{
	int fd = dup(STDOUT_FILENO);

	add_started_lockspace(GFS2_WITHDRAWN_IN_USE)->listener = (struct vcs_listener *)&fd;
	expect_assert_failure(lockspace_handle_withdrawal("data"));
	assert_int_equal(nr_acks, 0);
	assert_int_equal(close(fd), -1);
}

/* After a handover, the first poll can precede the registration of the listener. */
static void test_withdrawal_is_handled_without_a_listener(void **state)
{
	add_started_lockspace(GFS2_WITHDRAWN_IN_USE);
	expect_assert_failure(lockspace_handle_withdrawal("data"));
	assert_false(used_null_listener);
}

/*
 * GFS2 might not send a uevent, so only polling limits how long a withdrawn GFS2 can keep releasing
 * locks.
 */
static void test_withdrawals_are_polled_every_second(void **state)
{
	int ms = lockspaces_poll_withdrawals();

	assert_in_range(ms, 1, 1000);
	add_started_lockspace(GFS2_WITHDRAWN_IN_USE);
	walked_lockspace = "data";
	poll(NULL, 0, ms + 1);
	expect_assert_failure(lockspaces_poll_withdrawals());
}

/* Only a GFS2 lockspace can be abandoned. Stopping it would call into the freed filesystem. */
static void test_abandoned_lockspace_is_fatal_and_is_not_stopped(void **state)
{
	struct lockspace *ls = add_started_lockspace(GFS2_NOT_WITHDRAWN);

	lockspace_handle_withdrawal("data");
	has_gfs2 = false;
	ls->plocks.device = 0;
	lockspace_handle_withdrawal("data");
	ls->plocks.device = 1;
	expect_assert_failure(lockspace_handle_withdrawal("data"));
	assert_int_equal(nr_dlm_stops, 0);
}

static void test_rejection_fails_the_mount_but_an_eviction_does_not(void **state)
{
	struct lockspace ls = { 0 };

	ls_on_group_ended(NULL, -ECONNABORTED, &ls);
	assert_int_equal(ls.rejection, 0);
	ls_on_group_ended(NULL, -ENOSPC, &ls);
	assert_int_equal(ls.rejection, -ENOSPC);
	assert_string_equal(last_error, ": cannot mount: rejected");
	ls_on_group_ended(NULL, -EINVAL, &ls);
	assert_non_null(strstr(last_error, "with the in-kernel DLM consumer (vcs_dlm)"));
	/* If the filesystem is already mounted, a rejection by the group is fatal to vcs-dlmd. */
	ls.member_list.nr_members = 1;
	expect_assert_failure(ls_on_group_ended(NULL, -ENOSPC, &ls));
}

/*
 * tests/model/dlmd mocks these functions, so their error reporting is tested here (safety.rst, D2).
 */
static void test_sysfs_and_configfs_errors_are_reported(void **state)
{
	assert_false(sysfs_write_int(0, "/dev", "full"));
	assert_false(sysfs_write_int(0, "/dev/null", "control"));
	assert_false(configfs_mkdir("/dev/null/1"));
	assert_false(configfs_rmdir("/dev/null/1"));
	assert_true(sysfs_may_exist("/dev/null/1"));
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_handover_preserves_each_field),
		cmocka_unit_test(test_handover_preserves_the_wait_journals_state),
		cmocka_unit_test(test_recovery_waits_for_dlm_and_all_messages),
		cmocka_unit_test(test_daemon_replays_journal_that_dlm_cannot_identify),
		cmocka_unit_test(test_mounting_node_does_not_replay_if_a_peer_gfs2_can),
		cmocka_unit_test(test_sole_survivor_needs_no_replay_by_a_peer),
		cmocka_unit_test(test_sole_survivor_still_waits_for_a_required_replay),
		cmocka_unit_test(test_replay_is_no_longer_required_after_it_has_succeeded),
		cmocka_unit_test(test_journals_are_replayed_for_a_possible_first_mounter),
		cmocka_unit_test(test_only_lvm_recovers_while_failed_node_address_is_in_use),
		cmocka_unit_test(test_replay_stays_required_while_failed_node_address_is_in_use),
		cmocka_unit_test(test_wait_for_peer_replay_continues_after_address_removal),
		cmocka_unit_test(test_new_member_does_not_report_gfs2_as_resumed),
		cmocka_unit_test(test_member_replays_on_peer_request_after_dlm_start),
		cmocka_unit_test(test_only_recovered_mount_reports_journals_as_replayed),
		cmocka_unit_test(test_read_only_mount_delays_its_replay),
		cmocka_unit_test(test_last_unmount_resets_only_disconnected_former_members),
		cmocka_unit_test(test_connection_reset_keeps_a_dlm_address_that_is_in_use),
		cmocka_unit_test(test_fenced_node_is_not_added_to_dlm_comms_again),
		cmocka_unit_test(test_new_lockspace_needs_the_fixed_modules),
		cmocka_unit_test(test_handover_keeps_lockspace_without_fixed_modules),
		cmocka_unit_test(test_mount_is_refused_if_any_precondition_fails),
		cmocka_unit_test(test_group_level_mismatch_error_names_vcs_dlm),
		cmocka_unit_test(test_recovery_waits_for_a_replay_that_a_withdrawal_has_started),
		cmocka_unit_test(test_withdrawal_stops_the_dlm_and_is_fatal),
		cmocka_unit_test_teardown(test_withdrawal_closes_the_listener_without_an_ack,
					  remove_lockspace),
		cmocka_unit_test_teardown(test_withdrawal_is_handled_without_a_listener,
					  remove_lockspace),
		cmocka_unit_test_teardown(test_withdrawals_are_polled_every_second,
					  remove_lockspace),
		cmocka_unit_test_teardown(test_abandoned_lockspace_is_fatal_and_is_not_stopped,
					  remove_lockspace),
		cmocka_unit_test(test_rejection_fails_the_mount_but_an_eviction_does_not),
		cmocka_unit_test(test_sysfs_and_configfs_errors_are_reported),
	};

	lockspaces_init("lockspace-test");
	return cmocka_run_group_tests(tests, NULL, NULL);
}
