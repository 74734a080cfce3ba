// SPDX-License-Identifier: GPL-2.0-only
/* Tests how several nodes share the block of the disk heartbeats. */
#include <string.h>
#include "lib/disk/heartbeat.h"
#include "test.h"

static struct heartbeat_block before, after;

static int clear_blocks(void **state)
{
	memset(&before, 0, sizeof(before));
	memset(&after, 0, sizeof(after));
	return 0;
}

static bool heartbeat_is_seen(uint32_t nodeid)
{
	for (size_t i = 0; i < HEARTBEAT_SLOTS; i++)
		if (heartbeat_slot_changed_by(&before, &after, i) == nodeid)
			return true;
	return false;
}

static void heartbeat_is_not_overwritten_by_other_nodes(void **state)
{
	assert_true(heartbeat_block_update(&after, UINT32_MAX, 1));
	for (unsigned int beat = 0; beat < 1000; beat++)
		assert_true(heartbeat_block_update(&after, 1 + beat % 63, beat));
	assert_true(heartbeat_is_seen(UINT32_MAX));
	before = after;
	assert_false(heartbeat_is_seen(UINT32_MAX));
}

static void new_node_gets_a_slot_in_a_full_block(void **state)
{
	for (uint32_t nodeid = 1; nodeid <= HEARTBEAT_SLOTS + 1; nodeid++)
		assert_true(heartbeat_block_update(&after, nodeid, 7));
	assert_true(heartbeat_is_seen(HEARTBEAT_SLOTS + 1));
}

static void block_with_foreign_data_is_not_updated(void **state)
{
	assert_true(heartbeat_block_update(&after, 1, 1));
	after.slots[HEARTBEAT_SLOTS - 1].random = 1;
	before = after;
	assert_false(heartbeat_block_update(&after, 1, 2));
	assert_memory_equal(&before, &after, sizeof(after));
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(heartbeat_is_not_overwritten_by_other_nodes, clear_blocks),
		cmocka_unit_test_setup(new_node_gets_a_slot_in_a_full_block, clear_blocks),
		cmocka_unit_test_setup(block_with_foreign_data_is_not_updated, clear_blocks),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
