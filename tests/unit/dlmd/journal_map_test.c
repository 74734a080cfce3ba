// SPDX-License-Identifier: GPL-2.0-only
/* Tests that a member's journal ID is remembered only as long as that member stays mounted. */
#include <errno.h>
#include "vcs-dlmd/gfs2.h"
#include "vcs-dlmd/journal.h"
#include "test.h"

static struct journal_map map;
static int send_error;

int vcs_listener_set_waiting_for(struct vcs_listener *listener, const char *what)
{
	return 0;
}

int vcs_listener_send(struct vcs_listener *listener, struct vcs_recovery_id id, const void *data,
		      size_t len)
{
	if (!send_error)
		journal_map_receive(&map, 1, data, len);
	return send_error;
}

static void start_recovery(uint64_t incarnation, uint64_t joined_seq)
{
	const struct vcs_group_member member = { incarnation, joined_seq, .nodeid = 1 };
	const struct vcs_change change = { .nr_members = 1, .members = &member };

	journal_map_set_members(&map, &change);
}

static void assert_journal_map_output(const char *expected)
{
	char text[128] = "";
	FILE *out = fmemopen(text, sizeof(text), "w");

	journal_map_show(&map, "data", out);
	fclose(out);
	assert_string_equal(text, expected);
}

static void test_journal_id_is_forgotten_when_member_remounts(void **state)
{
	start_recovery(0xa, 1);
	assert_true(journal_map_send_jid(&map, NULL, 2));
	start_recovery(0xa, 1);
	assert_false(map.announce_pending);
	assert_journal_map_output("journal data 000000000000000a 2\n");

	start_recovery(0xa, 5);
	assert_true(map.announce_pending);
	assert_journal_map_output("");
	assert_true(journal_map_send_jid(&map, NULL, JID_NONE));
	assert_journal_map_output("journal data 000000000000000a -1\n");
	start_recovery(0xb, 5);
	assert_journal_map_output("");
}

static void test_journal_id_message_stays_pending_if_send_fails(void **state)
{
	start_recovery(0xc, 9);
	send_error = -EAGAIN;
	assert_false(journal_map_send_jid(&map, NULL, 0));
	send_error = 0;
	assert_true(map.announce_pending);
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_journal_id_is_forgotten_when_member_remounts),
		cmocka_unit_test(test_journal_id_message_stays_pending_if_send_fails),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
