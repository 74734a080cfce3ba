// SPDX-License-Identifier: GPL-2.0-only
/* Tests the order in which the survivors of a failure try to replay a journal. */
#include <stdio.h>
#include "vcs-dlmd/dlm.h"
#include "vcs-dlmd/replay_order.h"
#include "test.h"

#define FILESYSTEMS	50

/* Return the delay of the survivor at @index. The node IDs have gaps. */
static unsigned int replay_delay_of(size_t index, size_t nr_members, size_t nr_failed,
				    uint32_t ls_id, bool can_replay)
{
	static struct vcs_group_member members[VCS_GROUP_MEMBERS_MAX];
	struct vcs_change change = {
		.members = members, .nr_members = nr_members, .nr_failed = nr_failed,
	};

	for (size_t i = 0; i < nr_members; i++)
		members[i].nodeid = 10 * (i + 1);
	change.local = &members[index];
	return replay_delay_ms(&change, ls_id, can_replay);
}

static void test_exactly_one_survivor_replays_without_delay(void **state)
{
	static const uint32_t ids[] = { 1, 2, 63, 64, 0x80000000, UINT32_MAX };

	for (size_t nr = 1; nr <= VCS_GROUP_MEMBERS_MAX; nr++) {
		for (const uint32_t *id = ids; id < ids + ARRAY_SIZE(ids); id++) {
			unsigned int first = 0;

			for (size_t i = 0; i < nr; i++)
				first += !replay_delay_of(i, nr, 1, *id, true);
			assert_int_equal(first, 1);
		}
	}
}

/*
 * With the names fs1, fs2 and so on, no survivor is first in the replay order for more than three
 * times its fair share of the filesystems.
 */
static void test_first_replay_attempts_are_spread_over_the_survivors(void **state)
{
	char name[16];

	for (size_t nr = 4; nr < 16; nr++) {
		for (size_t i = 0; i < nr; i++) {
			unsigned int share = 0;

			for (unsigned int fs = 1; fs <= FILESYSTEMS; fs++) {
				snprintf(name, sizeof(name), "fs%u", fs);
				share += !replay_delay_of(i, nr, 1, dlm_ls_global_id(name), true);
			}
			assert_in_range(share, 0, 3 * FILESYSTEMS / nr);
		}
	}
}

static void test_mount_that_cannot_replay_gets_the_longest_delay(void **state)
{
	for (size_t reader = 0; reader < 3; reader++)
		for (size_t writer = 0; writer < 3; writer++)
			assert_true(replay_delay_of(reader, 3, 1, 1, false) >=
				    replay_delay_of(writer, 3, 1, 1, true) + REPLAY_STEP_MS);
}

static void test_recovery_without_failed_nodes_is_not_delayed(void **state)
{
	for (size_t i = 0; i < 3; i++) {
		assert_int_equal(replay_delay_of(i, 3, 0, 1, true), 0);
		assert_int_equal(replay_delay_of(i, 3, 0, 1, false), 0);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_exactly_one_survivor_replays_without_delay),
		cmocka_unit_test(test_first_replay_attempts_are_spread_over_the_survivors),
		cmocka_unit_test(test_mount_that_cannot_replay_gets_the_longest_delay),
		cmocka_unit_test(test_recovery_without_failed_nodes_is_not_delayed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
