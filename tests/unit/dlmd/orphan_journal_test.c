// SPDX-License-Identifier: GPL-2.0-only
/* Tests when orphaned journals are replayed, and when the node must reboot instead. */
#include <errno.h>
#include <string.h>
#include "lib/gfs2_disk.h"
#include "vcs-dlmd/gfs2.h"
#include "vcs-dlmd/errors.h"
#include "vcs-dlmd/journal.h"
#include "lib/gfs2_layout.h"
#include "vcs-dlmd/gfs2_replay.h"
#include "test.h"

#define MEMBERS		2

static struct orphans orphans;
static uint8_t sent[64] __attribute__((aligned(8)));	/* the last group message */
static size_t sent_len;
static int journal;
static bool is_ready, disk_missing, disk_fails, unknown_layout;
static uint64_t used;
static unsigned int nr_logged;
static jmp_buf fatal_jump;

_Noreturn void fatal_error(const char *ls_name, const char *reason)
{
	longjmp(fatal_jump, 1);
}

void __wrap_log_text(int priority, const char *fmt, ...)
{
	nr_logged++;
}

dev_t gfs2_get_device(const char *cluster, const char *ls_name)
{
	return 1;
}

int gfs2_get_jid(const char *cluster, const char *ls_name)
{
	return journal;
}

bool gfs2_is_writable(const char *cluster, const char *ls_name)
{
	return is_ready;
}

static bool disk_is_read_only, opened_for_writing;

bool disk_open(struct disk *disk, dev_t device, bool writes)
{
	opened_for_writing = writes;
	errno = disk_missing ? ENOENT : EROFS;
	return !disk_missing && !(writes && disk_is_read_only);
}

void disk_close(struct disk *disk)
{
}

const char *layout_read(struct layout *layout, struct disk *disk)
{
	*layout = (struct layout){ .nr_journals = MEMBERS, .unreadable = disk_fails };
	if (unknown_layout)
		return "its format is newer than this program";
	return disk_fails ? "the superblock cannot be read" : NULL;
}

const char *gfs2_replay_unused_journals(struct disk *disk, uint64_t in_use,
					struct replay_stats *replayed)
{
	used = in_use;
	*replayed = (struct replay_stats){ 0 };
	return disk_fails ? "the disk has failed" : NULL;
}

const char *gfs2_mark_journals_clean(struct disk *disk, uint64_t jids, struct replay_stats *stats)
{
	fail();
	return NULL;
}

int vcs_listener_send(struct vcs_listener *listener, struct vcs_recovery_id id, const void *data,
		      size_t len)
{
	assert_in_range(len, 1, sizeof(sent));
	memcpy(sent, data, len);
	sent_len = len;
	return 0;
}

/* Delivers a message in which a member reports @number as its journal ID. */
static void deliver_jid_report(int number)
{
	journal = number;
	orphans.jid_sent = false;
	orphans.jids_requested = true;
	assert_true(orphans_send_pending(&orphans, true));
	orphans_receive(&orphans, sent, sent_len);
}

static int setup(void **state)
{
	const struct vcs_change change = { .id.seq = 1, .nr_members = MEMBERS };

	is_ready = false;
	orphans_start_recovery(&orphans, &change);
	return 0;
}

static void test_replay_waits_for_journal_ids_of_all_members(void **state)
{
	assert_false(orphans_request_journal_ids(&orphans));
	deliver_jid_report(0);
	assert_false(orphans_request_journal_ids(&orphans));
	assert_false(orphans.ready);
	is_ready = true;
	deliver_jid_report(3);
	assert_true(orphans_request_journal_ids(&orphans));
	assert_true(orphans.ready);
	orphans_replay(&orphans);
	assert_int_equal(used, 1 << 0 | 1 << 3);
	/* The next recovery discards the reports, because their senders may have failed since. */
	setup(state);
	assert_false(orphans.used || orphans.ready || orphans_request_journal_ids(&orphans));
}

static void test_gfs2_can_replay_if_any_member_reports_ready(void **state)
{
	is_ready = true;
	deliver_jid_report(0);
	is_ready = false;
	deliver_jid_report(JID_NONE);
	assert_true(orphans.ready);
}

static void test_read_only_disk_suffices_for_clean_journals(void **state)
{
	orphans.journals = MEMBERS;
	disk_fails = true;
	orphans_replay(&orphans);
	assert_true(opened_for_writing);
	assert_false(orphans_replay_is_unsupported(&orphans));

	disk_is_read_only = true;
	orphans_replay(&orphans);
	assert_int_equal(orphans.result, REPLAY_FAILED);
	assert_true(orphans_replay_is_unsupported(&orphans));

	disk_fails = false;
	orphans_replay(&orphans);
	assert_int_equal(orphans.result, REPLAY_SUCCEEDED);
	disk_is_read_only = false;
	orphans.journals = 0;
}

/* Another user of the DLM may have given its lockspace the name of a peer's filesystem. */
static void test_lockspace_without_gfs2_reports_no_journal(void **state)
{
	journal = JID_UNKNOWN;
	orphans.jids_requested = true;
	if (setjmp(fatal_jump))
		fail_msg("the daemon exited");
	assert_true(orphans_send_pending(&orphans, false));
	orphans_receive(&orphans, sent, sent_len);
	assert_int_equal(orphans.nr_unreported, MEMBERS - 1);
	assert_int_equal(orphans.used, 0);
}

/* Delivers the pending message of @from to both members. */
static void deliver_pending_message(struct orphans *from, struct orphans *other)
{
	sent_len = 0;
	assert_true(orphans_send_pending(from, true));
	assert_true(sent_len);
	orphans_receive(from, sent, sent_len);
	orphans_receive(other, sent, sent_len);
}

/*
 * If the local replay fails, this node asks a peer to replay the journal (safety.rst, S8). The peer
 * does so even though the peer's own recovery needs no replay.
 */
static void test_peer_replays_journal_if_local_replay_fails(void **state)
{
	for (int peer_fails = 1; peer_fails >= 0; peer_fails--) {
		struct orphans peer;

		setup(state);
		peer = orphans;
		disk_fails = true;
		orphans_replay(&orphans);
		orphans_request_peer_replay(&orphans);
		deliver_pending_message(&orphans, &peer);
		assert_true(orphans_need_peer_replay(&orphans));
		assert_true(orphans_should_replay(&peer));

		disk_fails = peer_fails;
		orphans_replay(&peer);
		deliver_pending_message(&peer, &orphans);
		assert_int_equal(orphans_need_peer_replay(&orphans), peer_fails);
	}
}

/*
 * One successful result is not enough. A third member, which has already started its DLM, may still
 * be replaying (safety.rst, S8).
 */
static void test_failed_replay_waits_for_all_results(void **state)
{
	struct orphans peer;

	orphans.nr_missing_results++;
	peer = orphans;
	orphans.result = REPLAY_FAILED;
	orphans_request_peer_replay(&orphans);
	deliver_pending_message(&orphans, &peer);
	orphans_replay(&peer);
	deliver_pending_message(&peer, &orphans);
	assert_true(orphans.any_succeeded);
	assert_true(orphans_need_peer_replay(&orphans));
}

/*
 * A successful replay is valid only for the recovery in which it ran, not for later failures
 * (safety.rst, S8).
 */
static void test_next_recovery_discards_replay_success(void **state)
{
	struct orphans peer = orphans;

	orphans_replay(&orphans);
	orphans_request_peer_replay(&orphans);
	deliver_pending_message(&orphans, &peer);
	assert_true(orphans.any_succeeded);
	setup(state);
	assert_false(orphans.any_succeeded);
	assert_int_equal(orphans.result, REPLAY_NOT_TRIED);
	assert_false(orphans.result_sent);
}

/*
 * A member's report that its GFS2 has resumed takes effect only once all replay results have
 * arrived, because a peer may still be replaying (safety.rst, S8). The next recovery discards the
 * report, because a later failure may have left a journal dirty.
 */
static void test_gfs2_resume_report_counts_only_after_all_replay_results(void **state)
{
	struct orphans peer = orphans;

	peer.has_resumed = true;
	peer.result = REPLAY_FAILED;
	orphans.result = REPLAY_FAILED;
	orphans_request_peer_replay(&peer);
	deliver_pending_message(&peer, &orphans);
	assert_false(orphans_gfs2_resumed_on_any_node(&orphans));
	deliver_pending_message(&orphans, &peer);
	assert_true(orphans_gfs2_resumed_on_any_node(&orphans));
	assert_true(orphans_need_peer_replay(&orphans));
	setup(state);
	assert_false(orphans.any_resumed);
}

static void test_failed_replay_is_retried(void **state)
{
	struct orphans peer = orphans;

	disk_fails = true;
	orphans_replay(&orphans);
	orphans_replay(&peer);
	orphans_request_peer_replay(&orphans);
	orphans.retry_at_ms = 0;
	/*
	 * Do not retry before the peer's result has arrived (safety.rst, S8). A successful retry
	 * would start the DLM while the peer may still be replaying.
	 */
	assert_false(orphans_should_retry_replay(&orphans));
	deliver_pending_message(&orphans, &peer);
	deliver_pending_message(&peer, &orphans);
	assert_true(orphans_should_retry_replay(&orphans));
	orphans_replay(&orphans);
	assert_false(orphans_should_retry_replay(&orphans));

	disk_fails = false;
	orphans_replay(&orphans);
	assert_false(orphans_need_peer_replay(&orphans));
	assert_true(orphans_need_peer_replay(&peer));
	deliver_pending_message(&orphans, &peer);
	assert_false(orphans_need_peer_replay(&peer));
}

static void test_retry_logs_only_a_different_error(void **state)
{
	nr_logged = 0;
	disk_fails = true;
	orphans_replay(&orphans);
	orphans_replay(&orphans);
	assert_int_equal(nr_logged, 1);
	disk_missing = true;
	orphans_replay(&orphans);
	assert_int_equal(nr_logged, 2);
	disk_fails = false;
	disk_missing = false;
}

static void test_unknown_local_journal_id_is_fatal(void **state)
{
	if (setjmp(fatal_jump))
		return;
	deliver_jid_report(JID_UNKNOWN);
	fail();
}

/*
 * Sends the pending message of @from. Returns true if a receiver that is in recovery @recovery_seq
 * would then unblock GFS2.
 */
static bool message_unblocks_receiver(struct journal *from, uint64_t recovery_seq)
{
	struct journal to = { 0 };

	sent_len = 0;
	assert_true(journal_send_pending(from));
	assert_true(sent_len);
	journal_start_recovery(&to, recovery_seq);
	journal_receive(&to, sent, sent_len);
	return to.all_replayed;
}

static void test_only_report_from_current_recovery_unblocks_gfs2(void **state)
{
	struct journal earlier = { .recovery_seq = 1, .recovered = true };
	struct journal current = { .recovery_seq = 2, .has_waiters = true, .recovered = true };
	struct journal stale = { .recovery_seq = 1, .has_waiters = true, .recovered = true };
	struct journal waiting = { .recovery_seq = 2, .mount_blocked = true };

	assert_true(message_unblocks_receiver(&current, 2));
	assert_false(message_unblocks_receiver(&stale, 2));
	assert_false(message_unblocks_receiver(&waiting, 2));
	journal_start_recovery(&earlier, 2);
	earlier.has_waiters = true;
	sent_len = 0;
	assert_true(journal_send_pending(&earlier));
	assert_int_equal(sent_len, 0);
}

/* Returns true if a recovery with @nr_members reports more members than journals. */
static bool reports_excess_members(size_t nr_members)
{
	const struct vcs_change change = { .id.seq = 1, .nr_members = nr_members };

	sent_len = 0;
	orphans_start_recovery(&orphans, &change);
	assert_true(orphans_send_pending(&orphans, true));
	orphans_receive(&orphans, sent, sent_len);
	return orphans.excess_members;
}

/*
 * Once a lockspace has had more members than journals, vcs-dlmd keeps reporting that condition even
 * after members leave, because a remaining member can still have a slot number beyond the number of
 * journals.
 */
static void test_more_members_than_journals_is_reported_permanently(void **state)
{
	assert_false(reports_excess_members(MEMBERS + 1));
	disk_fails = true;
	assert_false(orphans_read_journal_count(&orphans));
	disk_fails = false;
	assert_true(orphans_read_journal_count(&orphans));
	assert_false(reports_excess_members(MEMBERS));
	assert_true(reports_excess_members(MEMBERS + 1));
	assert_true(reports_excess_members(MEMBERS));
}

static void test_journal_count_needs_the_disk_but_not_a_known_layout(void **state)
{
	orphans = (struct orphans){ .ls_name = "data" };
	disk_missing = true;
	assert_false(orphans_read_journal_count(&orphans));
	disk_missing = false;
	/* vcs-dlmd cannot parse the layout, but GFS2 may, so mount without a journal count. */
	unknown_layout = true;
	assert_true(orphans_read_journal_count(&orphans));
	assert_int_equal(orphans.journals, 0);
	unknown_layout = false;
}

static void test_replay_is_still_required_after_failed_attempt(void **state)
{
	bool *fault = *state;

	*fault = true;
	orphans.need = REPLAY_REQUIRED;
	orphans_replay(&orphans);
	*fault = false;
	assert_true(orphans_need_peer_replay(&orphans));
	assert_false(orphans_should_replay(&orphans));
	setup(state);
	assert_true(orphans_should_replay(&orphans));
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_replay_waits_for_journal_ids_of_all_members, setup),
		cmocka_unit_test_setup(test_gfs2_can_replay_if_any_member_reports_ready, setup),
		cmocka_unit_test_setup(test_lockspace_without_gfs2_reports_no_journal, setup),
		cmocka_unit_test_setup(test_peer_replays_journal_if_local_replay_fails, setup),
		cmocka_unit_test_setup(test_failed_replay_waits_for_all_results, setup),
		cmocka_unit_test_setup(test_next_recovery_discards_replay_success, setup),
		cmocka_unit_test_setup(test_gfs2_resume_report_counts_only_after_all_replay_results,
				       setup),
		cmocka_unit_test_setup(test_failed_replay_is_retried, setup),
		cmocka_unit_test_setup(test_read_only_disk_suffices_for_clean_journals, setup),
		cmocka_unit_test_setup(test_retry_logs_only_a_different_error, setup),
		cmocka_unit_test_setup(test_unknown_local_journal_id_is_fatal, setup),
		cmocka_unit_test(test_only_report_from_current_recovery_unblocks_gfs2),
		cmocka_unit_test(test_more_members_than_journals_is_reported_permanently),
		cmocka_unit_test(test_journal_count_needs_the_disk_but_not_a_known_layout),
		cmocka_unit_test_prestate(test_replay_is_still_required_after_failed_attempt,
					  &disk_missing),
		cmocka_unit_test_prestate(test_replay_is_still_required_after_failed_attempt,
					  &disk_fails),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
