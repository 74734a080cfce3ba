// SPDX-License-Identifier: GPL-2.0-only
/* When journals that nobody uses are replayed, and when this node had better restart. */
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
static uint8_t said[64] __attribute__((aligned(8)));	/* by this node, to all */
static size_t said_len;
static int journal;
static bool withdrawn_elsewhere, is_ready, disk_is_gone, disk_fails, layout_is_strange;
static uint64_t used;
static jmp_buf restart;

_Noreturn void fatal_error(const char *space, const char *why)
{
	longjmp(restart, 1);
}

dev_t gfs2_get_device(const char *cluster, const char *space)
{
	return 1;
}

int gfs2_get_jid(const char *cluster, const char *space)
{
	return journal;
}

bool gfs2_in_remote_withdraw(const char *cluster, const char *space)
{
	return withdrawn_elsewhere;
}

bool gfs2_is_ready(const char *cluster, const char *space)
{
	return is_ready;
}

bool gfs2_mount_is_blocked(const char *cluster, const char *space)
{
	return !gfs2_is_ready(cluster, space);
}

bool gfs2_unblock(const char *cluster, const char *space)
{
	return gfs2_is_ready(cluster, space);
}

bool gfs2_start_replay(const char *cluster, const char *space, uint32_t number)
{
	return gfs2_is_ready(cluster, space);
}

bool disk_open(struct disk *disk, dev_t device, bool writes)
{
	return !disk_is_gone;
}

void disk_close(struct disk *disk)
{
}

const char *layout_read(struct layout *layout, struct disk *disk)
{
	*layout = (struct layout){ .nr_journals = MEMBERS, .unreadable = disk_fails };
	if (layout_is_strange)
		return "its format is newer than this program";
	return disk_fails ? "the superblock cannot be read" : NULL;
}

const char *gfs2_replay_unused(struct disk *disk, uint64_t in_use, struct replay_stats *replayed)
{
	used = in_use;
	*replayed = (struct replay_stats){ 0 };
	return disk_fails ? "the disk has failed" : NULL;
}

int vcs_group_set_waiting_for(struct vcs_group *group, const char *what)
{
	return 0;
}

int vcs_group_send(struct vcs_group *group, uint64_t round, const void *data, size_t len)
{
	assert_in_range(len, 1, sizeof(said));
	memcpy(said, data, len);
	said_len = len;
	return 0;
}

/* One of the two has said which journal it uses; @replaying: as for orphans_receive(). */
static void hear(int number, uint64_t replays)
{
	journal = number;
	orphans.jid_sent = false;
	orphans.jids_requested = true;
	assert_true(orphans_send(&orphans));
	orphans_receive(&orphans, replays, said, said_len);
}

static int begin(void **state)
{
	const struct vcs_group_change change = { .recovery_seq = 1, .nr_members = MEMBERS };

	withdrawn_elsewhere = false;
	is_ready = false;
	orphans_start_recovery(&orphans, &change);
	return 0;
}

static void test_all_are_heard_first(void **state)
{
	assert_false(orphans_query_jids(&orphans));
	hear(0, 0);
	assert_false(orphans_query_jids(&orphans));
	assert_false(orphans.ready);
	is_ready = true;
	hear(3, 0);
	assert_true(orphans_query_jids(&orphans));
	assert_true(orphans.ready);
	orphans_replay(&orphans);
	assert_int_equal(used, 1 << 0 | 1 << 3);
	/* Any of them may be dead in the next round. */
	begin(state);
	assert_false(orphans.used || orphans.ready || orphans_query_jids(&orphans));
}

static void test_one_that_is_ready_is_enough(void **state)
{
	is_ready = true;
	hear(0, 0);
	is_ready = false;
	hear(JID_NONE, 0);
	assert_true(orphans.ready);
}

static void test_journal_is_not_known(void **state)
{
	if (setjmp(restart))
		return;
	hear(JID_UNKNOWN, 0);
	fail();
}

/* GFS2 would go on with it when others write there already. */
static void test_replay_under_way(void **state)
{
	hear(0, 1 << 2 | 1 << 1);
	if (setjmp(restart))
		return;
	hear(1, 1 << 2 | 1 << 1);
	fail();
}

/* The one that has withdrawn lives, and keeps its locks. */
static void test_replay_for_a_member(void **state)
{
	hear(0, 1 << 1);
	hear(1, 1 << 1);
	assert_true(orphans_query_jids(&orphans));
}

/* The daemon is replaced while GFS2 replays a journal, and then the node of that journal dies. */
static void test_replay_outlives_the_daemon(void **state)
{
	struct journal before = { .replaying = JOURNAL_BIT(2) }, after = { 0 };
	struct handover h;

	assert_true(handover_open_save(&h));
	journal_transfer(&before, &h);
	fflush(h.file);
	handover_open_load(&h, fileno(h.file));
	journal_transfer(&after, &h);
	assert_true(handover_is_complete(&h));
	hear(0, after.replaying);
	if (setjmp(restart))
		return;
	hear(1, after.replaying);
	fail();
}

static void test_replays_after_a_withdrawal(void **state)
{
	withdrawn_elsewhere = true;
	if (setjmp(restart))
		return;
	hear(0, 0);
	fail();
}

/* @from sends its message. True: a receiver that is in @recovery_seq would unblock GFS2. */
static bool is_unblocked_by(struct journal *from, uint64_t round)
{
	struct journal to = { 0 };

	said_len = 0;
	assert_true(journal_send(from));
	assert_true(said_len);
	journal_start_recovery(&to, round);
	journal_receive(&to, 0, said, said_len);
	return to.all_replayed;
}

static void test_word_of_this_round(void **state)
{
	struct journal earlier = { .recovery_seq = 1, .recovered = true };

	assert_true(is_unblocked_by(&(struct journal){ .recovery_seq = 2,
						       .has_waiters = 1,
						       .recovered = 1 },
				    2));
	assert_false(is_unblocked_by(&(struct journal){ .recovery_seq = 1,
							.has_waiters = 1,
							.recovered = 1 },
				     2));
	assert_false(
		is_unblocked_by(&(struct journal){ .recovery_seq = 2, .mount_blocked = true }, 2));
	journal_start_recovery(&earlier, 2);
	earlier.has_waiters = true;
	said_len = 0;
	assert_true(journal_send(&earlier));
	assert_int_equal(said_len, 0);
}

/* The node with journal 1 has withdrawn, and has asked long enough. */
static bool is_overdue(void)
{
	struct journal withdraws = { 0 }, other = { 0 };

	journal = 1;
	assert_false(journal_request_replay(&withdraws, MEMBERS));
	journal = 0;
	journal_receive(&other, 1, said, said_len);
	said_len = 0;
	assert_true(journal_send(&other));
	journal = 1;
	journal_receive(&withdraws, 0, said, said_len);
	withdraws.nr_requests = 100;
	withdraws.requested_ms = 0;
	return journal_request_timed_out(&withdraws);
}

/* If that node left as a failed one, the node that replays its journal would restart. */
static void test_slow_replay_is_awaited(void **state)
{
	assert_true(is_overdue());
	is_ready = true;
	assert_false(is_overdue());
}

/* Does the round end with the word that the filesystem is outgrown? */
static bool round_of(size_t nr_members)
{
	const struct vcs_group_change change = { .recovery_seq = 1, .nr_members = nr_members };

	said_len = 0;
	orphans_start_recovery(&orphans, &change);
	assert_true(orphans_send(&orphans));
	orphans_receive(&orphans, 0, said, said_len);
	return orphans.excess_members;
}

/* The member with the highest number may stay when another one leaves. */
static void test_more_members_than_journals(void **state)
{
	assert_false(round_of(MEMBERS + 1));
	disk_fails = true;
	assert_false(orphans_count_journals(&orphans));
	disk_fails = false;
	assert_true(orphans_count_journals(&orphans));
	assert_false(round_of(MEMBERS));
	assert_true(round_of(MEMBERS + 1));
	assert_true(round_of(MEMBERS));
}

static void test_journals_cannot_be_counted(void **state)
{
	orphans = (struct orphans){ .ls_name = "data" };
	disk_is_gone = true;
	assert_false(orphans_count_journals(&orphans));
	disk_is_gone = false;
	/* GFS2 may understand the disk all the same: the mount goes on, and nothing is guessed. */
	layout_is_strange = true;
	assert_true(orphans_count_journals(&orphans));
	assert_int_equal(orphans.journals, 0);
	layout_is_strange = false;
}

static void test_failed_replay_is_fatal(void **state)
{
	bool *fault = *state;

	*fault = true;
	if (!setjmp(restart)) {
		orphans_replay(&orphans);
		fail();
	}
	*fault = false;
}

/* The node with journal 1 has withdrawn. May it release its locks after this recovery result? */
static bool is_released_by(uint64_t replayed, uint64_t skipped, int own_journal)
{
	struct journal withdrawn = { 0 }, other = { 0 };

	is_ready = true;
	journal = 1;
	assert_false(journal_request_replay(&withdrawn, MEMBERS));
	journal_receive(&withdrawn, 1, said, said_len);
	journal = 0;
	journal_receive(&other, 1, said, said_len);
	journal_note_results(&other, replayed, skipped);
	assert_true(journal_send(&other));
	journal = own_journal;
	journal_receive(&withdrawn, 0, said, said_len);
	return journal_request_replay(&withdrawn, MEMBERS);
}

static void test_withdrawal_waits_for_own_journal(void **state)
{
	struct journal next_round = { .requesters = 3, .all_replayed = true };

	assert_true(is_released_by(JOURNAL_BIT(1), 0, 1));
	assert_false(is_released_by(JOURNAL_BIT(1), 0, 2));
	assert_false(is_released_by(JOURNAL_BIT(2), 0, 1));
	assert_false(is_released_by(0, JOURNAL_BIT(1), 1));
	journal_start_recovery(&next_round, 2);
	assert_false(journal_request_replay(&next_round, MEMBERS) || next_round.all_replayed);
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_all_are_heard_first, begin),
		cmocka_unit_test_setup(test_one_that_is_ready_is_enough, begin),
		cmocka_unit_test_setup(test_journal_is_not_known, begin),
		cmocka_unit_test_setup(test_replay_under_way, begin),
		cmocka_unit_test_setup(test_replay_for_a_member, begin),
		cmocka_unit_test_setup(test_replay_outlives_the_daemon, begin),
		cmocka_unit_test_setup(test_replays_after_a_withdrawal, begin),
		cmocka_unit_test(test_word_of_this_round),
		cmocka_unit_test_setup(test_slow_replay_is_awaited, begin),
		cmocka_unit_test(test_more_members_than_journals),
		cmocka_unit_test(test_journals_cannot_be_counted),
		cmocka_unit_test_prestate(test_failed_replay_is_fatal, &disk_is_gone),
		cmocka_unit_test_prestate(test_failed_replay_is_fatal, &disk_fails),
		cmocka_unit_test(test_withdrawal_waits_for_own_journal),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
