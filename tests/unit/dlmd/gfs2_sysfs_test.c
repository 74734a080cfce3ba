// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests the state that vcs-dlmd derives from GFS2's sysfs files. Other nodes rely on that state
 * (safety.rst, S9).
 */
#include <errno.h>
#include <linux/netlink.h>
#include <stdio.h>
#include <string.h>
#include "lib/log.h"
#include "vcs-dlmd/dlm.h"
#include "vcs-dlmd/gfs2.h"
#include "vcs-dlmd/sysfs.h"
#include "vcs-dlmd/uevent.h"
#include "test.h"

static struct gfs2 {
	bool blocked, withdrawn;
	bool no_journal;	/* mounting, and the DLM has not recovered yet */
	bool checked;		/* GFS2 has checked its own journal */
	int free_log_blocks;	/* 0 until GFS2 opens its journal, and while the log is full */
	bool spectator, live, read_only, unmounting;
	int journal;
	bool remote_withdraw;
	bool nolock;
	bool unreadable;	/* cleared by the next log message */
} fs;

static unsigned int reads;
static char logged[256];
static char actions[256];	/* what vcs-dlmd did, in order */

#define record(...) \
	(snprintf(actions + strlen(actions), sizeof(actions) - strlen(actions), __VA_ARGS__) > 0)

void log_text(int priority, const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	vsnprintf(logged, sizeof(logged), fmt, args);
	va_end(args);
	fs.unreadable = false;
}

/* Every second read fails. */
void __wrap_sysfs_read(char *text, size_t size, const char *dir, const char *file)
{
	assert_true(reads < 1000);
	if (reads++ % 2 || fs.unreadable)
		*text = '\0';
	else if (!strcmp(file, "status"))
		snprintf(text, size,
			 "Journal Checked: %d\nNo Journal ID: %d\nSpectator: %d\nRemote Withdraw: %d\nsd_log_blks_free: %d\nJournal Live: %d\nMounted RO: %d\nNo recovery: %d\n",
			 fs.checked, fs.no_journal, fs.spectator, fs.remote_withdraw,
			 fs.free_log_blocks, fs.live, fs.read_only, fs.unmounting);
	else if (!strcmp(file, "lock_module/proto_name"))
		snprintf(text, size, fs.nolock ? "lock_nolock\n" : "lock_dlm\n");
	else if (!strcmp(file, "lock_module/jid"))
		snprintf(text, size, "%d\n", fs.journal);
	else
		snprintf(text, size, "%d\n", strcmp(file, "withdraw") ? fs.blocked : fs.withdrawn);
}

bool __wrap_sysfs_may_exist(const char *path)
{
	return path;
}

bool __wrap_sysfs_write_int(int64_t number, const char *dir, const char *file)
{
	return number >= 0 && dir && file;
}

bool __wrap_sysfs_write(const void *data, size_t len, const char *fmt, ...)
{
	return record("%s=%.*s ", strrchr(fmt, '/') + 1, (int)len, (const char *)data);
}

bool __wrap_configfs_mkdir(const char *path)
{
	return record("+%s ", strrchr(path, '/') + 1);
}

bool __wrap_configfs_rmdir(const char *path)
{
	return record("-%s ", strrchr(path, '/') + 1);
}

static enum gfs2_lock_state poll_lock_state(struct gfs2 state)
{
	fs = state;
	return gfs2_poll_and_unblock_if_withdrawn("alpha", "data");
}

static void test_gfs2_lock_state_is_derived_from_sysfs(void **state)
{
	struct gfs2 withdrawn_and_blocked = { .checked = true, .blocked = true, .withdrawn = true };

	assert_int_equal(poll_lock_state((struct gfs2){ .checked = true }), GFS2_LOCKS_RECOVERED);
	assert_int_equal(poll_lock_state((struct gfs2){ .checked = true, .blocked = true }),
			 GFS2_LOCKS_BLOCKED);
	assert_int_equal(poll_lock_state((struct gfs2){ .checked = true, .withdrawn = true }),
			 GFS2_LOCKS_UNBLOCKED);
	assert_int_equal(poll_lock_state((struct gfs2){ .blocked = true, .withdrawn = true }),
			 GFS2_LOCKS_UNBLOCKED);
	assert_int_equal(poll_lock_state(withdrawn_and_blocked), GFS2_LOCKS_BLOCKED);
	assert_int_equal(poll_lock_state((struct gfs2){ .no_journal = true }), GFS2_LOCKS_BLOCKED);
	assert_int_equal(poll_lock_state((struct gfs2){ .checked = false }), GFS2_LOCKS_UNBLOCKED);
}

static void test_mount_without_a_journal_does_not_wait_for_replay(void **state)
{
	*actions = '\0';
	fs = (struct gfs2){ .blocked = true };
	assert_true(gfs2_waits_for_replay("alpha", "data"));
	gfs2_thaw_glocks("alpha", "data");
	assert_string_equal(actions, "");
	fs.no_journal = true;
	assert_false(gfs2_waits_for_replay("alpha", "data"));
}

static bool mount_is_blocked(struct gfs2 state)
{
	fs = state;
	fs.blocked = true;
	return gfs2_mount_is_blocked("alpha", "data");
}

static void test_only_an_incomplete_mount_counts_as_blocked(void **state)
{
	assert_true(mount_is_blocked((struct gfs2){ .checked = false }));
	assert_true(mount_is_blocked((struct gfs2){ .read_only = true }));
	assert_true(mount_is_blocked((struct gfs2){ .checked = true }));
	assert_false(mount_is_blocked((struct gfs2){ .checked = true, .live = true }));
	assert_false(mount_is_blocked((struct gfs2){ .checked = true, .read_only = true }));
	assert_false(mount_is_blocked((struct gfs2){ .checked = true, .unmounting = true }));
}

static void test_spectator_and_nolock_mounts_wait_for_no_journal_id(void **state)
{
	fs = (struct gfs2){ .no_journal = true };
	assert_true(gfs2_waits_for_journal_id("alpha", "data"));
	fs = (struct gfs2){ .no_journal = true, .spectator = true };
	assert_false(gfs2_waits_for_journal_id("alpha", "data"));
	fs = (struct gfs2){ .no_journal = true, .checked = true };
	assert_false(gfs2_waits_for_journal_id("alpha", "data"));
	fs = (struct gfs2){ .no_journal = false };
	assert_false(gfs2_waits_for_journal_id("alpha", "data"));
}

static void test_local_and_remote_withdrawals_are_recognized(void **state)
{
	fs = (struct gfs2){ .checked = true };
	assert_int_equal(gfs2_get_withdrawal("alpha", "data"), GFS2_NOT_WITHDRAWN);
	fs.withdrawn = true;
	assert_int_equal(gfs2_get_withdrawal("alpha", "data"), GFS2_WITHDRAWN_IN_USE);
	fs.checked = false;
	assert_int_equal(gfs2_get_withdrawal("alpha", "data"), GFS2_WITHDRAWN_IN_MOUNT);
	assert_false(gfs2_in_remote_withdraw("alpha", "data"));
	fs.remote_withdraw = true;
	assert_true(gfs2_in_remote_withdraw("alpha", "data"));
}

static void test_withdrawal_of_a_nolock_mount_is_ignored(void **state)
{
	fs = (struct gfs2){ .checked = true, .withdrawn = true, .nolock = true };
	assert_int_equal(gfs2_get_withdrawal("alpha", "data"), GFS2_NOT_WITHDRAWN);
}

static void test_withdrawal_during_the_replay_of_a_mount_needs_a_fence(void **state)
{
	const struct gfs2 replaying = { .free_log_blocks = 1, .blocked = true, .withdrawn = true };

	assert_int_equal(poll_lock_state(replaying), GFS2_LOCKS_BLOCKED);
	assert_int_equal(gfs2_get_withdrawal("alpha", "data"), GFS2_WITHDRAWN_IN_USE);
}

static void test_unreadable_sysfs_file_is_logged_with_its_path(void **state)
{
	fs = (struct gfs2){ .withdrawn = true };
	assert_true(gfs2_get_withdrawal("alpha", "data"));
	assert_string_equal(logged, "");
	fs.unreadable = true;
	assert_true(gfs2_get_withdrawal("alpha", "data"));
	assert_non_null(strstr(logged, "cannot read /sys/fs/gfs2/alpha:data/withdraw"));
}

/*
 * gfs2_get_jid() must be accurate, because the other members replay every journal that no member
 * reports as in use (safety.rst, S8).
 */
static void test_get_jid_returns_journal_id_or_none_or_unknown(void **state)
{
	fs = (struct gfs2){ .journal = 12 };
	assert_int_equal(gfs2_get_jid("alpha", "data"), 12);
	fs.journal = -1;
	assert_int_equal(gfs2_get_jid("alpha", "data"), JID_UNKNOWN);
	fs = (struct gfs2){ .spectator = true };
	assert_int_equal(gfs2_get_jid("alpha", "data"), JID_NONE);
}

/* Node 2 stays, 3 has rejoined, 4 has failed, and 5 is no longer a member. */
static void test_lockspace_start_updates_configfs_member_directories(void **state)
{
	const struct vcs_group_member old[] = {
			{ .nodeid = 2 }, { .nodeid = 3 }, { .nodeid = 4 }, { .nodeid = 5 }
		},
		new[] = { { .nodeid = 2 }, { .nodeid = 3, .joined_seq = 7 } },
		failed = { .nodeid = 4 };
	const struct vcs_change change = {
		.members = new, .local = new, .nr_members = 2, .failed = &failed, .nr_failed = 1,
	};

	*actions = '\0';
	assert_true(dlm_ls_start("data", &(struct dlm_members){ old, 4 }, &change));
	assert_string_equal(actions, "+data +4 -4 +4 -4 +5 -5 -3 +3 ");
}

/* Returns one uevent, with spaces in place of NUL characters, and then no more. */
ssize_t __wrap_recvfrom(int fd, char *data, size_t len, int flags, struct sockaddr_nl *from,
			socklen_t *from_len)
{
	const char *text = mock_ptr_type(const char *);

	errno = EAGAIN;
	if (!text)
		return -1;
	from->nl_pid = mock();
	for (len = 0; text[len]; len++)
		data[len] = text[len] == ' ' ? '\0' : text[len];
	return len;
}

static void on_replayed(const char *ls_name, bool replayed)
{
	assert_true(record("%s %d", ls_name, replayed));
}

static const char *deliver_uevent(const char *text, uint32_t sender)
{
	const struct uevent_ops ops = { .replay_done = on_replayed };

	*actions = '\0';
	will_return(__wrap_recvfrom, text);
	will_return(__wrap_recvfrom, sender);
	will_return(__wrap_recvfrom, NULL);
	assert_true(uevent_dispatch(0, "alpha", &ops));
	return actions;
}

#define UEVENT "ACTION=change SUBSYSTEM=gfs2 LOCKPROTO=lock_dlm JID=2 LOCKTABLE="

static void test_only_kernel_uevents_of_own_cluster_report_a_replay(void **state)
{
	assert_string_equal(deliver_uevent(UEVENT "alpha:data RECOVERY=Done", 0), "data 1");
	assert_string_equal(deliver_uevent(UEVENT "alpha:data RECOVERY=Failed", 0), "data 0");
	assert_string_equal(deliver_uevent(UEVENT "gamma:data RECOVERY=Done", 0), "");
	assert_string_equal(deliver_uevent(UEVENT "alpha:data RECOVERY=Done", 4711), "");
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_gfs2_lock_state_is_derived_from_sysfs),
		cmocka_unit_test(test_mount_without_a_journal_does_not_wait_for_replay),
		cmocka_unit_test(test_only_an_incomplete_mount_counts_as_blocked),
		cmocka_unit_test(test_spectator_and_nolock_mounts_wait_for_no_journal_id),
		cmocka_unit_test(test_local_and_remote_withdrawals_are_recognized),
		cmocka_unit_test(test_withdrawal_of_a_nolock_mount_is_ignored),
		cmocka_unit_test(test_withdrawal_during_the_replay_of_a_mount_needs_a_fence),
		cmocka_unit_test(test_unreadable_sysfs_file_is_logged_with_its_path),
		cmocka_unit_test(test_get_jid_returns_journal_id_or_none_or_unknown),
		cmocka_unit_test(test_lockspace_start_updates_configfs_member_directories),
		cmocka_unit_test(test_only_kernel_uevents_of_own_cluster_report_a_replay),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
