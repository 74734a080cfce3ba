// SPDX-License-Identifier: GPL-2.0-only
/* Nodes with vcs-corosyncd that end, and those that take their place. */
#include "world.h"
#include "test.h"

static void leave_test(void **state)
{
	u64 seq;

	world_form(3, false);
	seq = world_leave(1, VCS_UB_HOW_CLEAN);
	world_beats(5);
	assert_int_equal(kernel(0)->view.nr_members, 2);
	assert_int_equal(kernel(0)->departed[0].reason, VCS_LEAVE_CLEAN);
	assert_int_equal(kernel(1)->nr_results, 1);
	assert_int_equal(kernel(1)->results[0], seq);
	assert_false(node_is_active(world.nodes[1]));
	kernel(1)->gone = true;
	world_beats(1);
	assert_int_equal(world.nodes[1]->phase, NODE_UNCLAIMED);
	assert_false(node_is_reclaiming(world.nodes[1]));
}

/* The cluster moves on between the kernel's last word and its LEAVE. */
static void late_leave_test(void **state)
{
	u32 own;

	for (own = 0; own < 2; own++) {
		world_form(3, false);
		/* Decided, when the kernel has forgotten that it wanted it. */
		if (own)
			world_ask(1, 'a');
		kernel(1)->closing = true;
		kernel(1)->nr_requests = 0;
		world_settle();
		world_leave(2, VCS_UB_HOW_CLEAN);
		world_beats(5);
		assert_int_equal(kernel(0)->view.generation, 2);
		assert_int_equal(kernel(1)->view.generation, 1);
		world_submit(0, 'b');
		world_settle();
		assert_int_equal(kernel(0)->nr_records, own + 1);
		/* A claim would end the kernel's wait for an answer. */
		assert_int_equal(kernel(1)->nr_resumes, 0);
		world_leave(1, VCS_UB_HOW_CLEAN);
		world_beats(5);
		assert_int_equal(kernel(1)->nr_results, 1);
		assert_int_equal(kernel(1)->evicted, 0);
		assert_int_equal(kernel(0)->view.generation, 3);
		assert_int_equal(kernel(0)->departed[0].reason,
				 VCS_LEAVE_CLEAN);
	}
}

/* Where nobody was told, the kernel does not hear that they were. */
static void unheard_leave_test(void **state)
{
	world_form(3, false);
	kernel(1)->fail_at = "PING";
	node_tick(world.nodes[1], 0);
	assert_true(node_is_reclaiming(world.nodes[1]));
	world_leave(1, VCS_UB_HOW_CLEAN);
	assert_int_equal(kernel(1)->nr_results, 0);

	/* Nor when they have put it out already. */
	world_form(3, false);
	world_lose(1);
	world_beats(5);
	memset(world.cut, 0, sizeof(world.cut));
	world_beats(3);
	assert_int_equal(kernel(1)->evicted, VCS_LEAVE_FAILED + 1);
	world_leave(1, VCS_UB_HOW_CLEAN);
	assert_int_equal(kernel(1)->nr_results, 0);
}

static void forced_leave_test(void **state)
{
	u64 seq;

	world_form(3, false);
	seq = world_leave(1, VCS_UB_HOW_FAIL);
	assert_int_equal(kernel(1)->results[0], seq);
	assert_false(node_is_active(world.nodes[1]));
	/* Its daemon leaves the group then, which the others see. */
	node_lost(world.nodes[0], BIT_ULL(1));
	node_lost(world.nodes[2], BIT_ULL(1));
	world_beats(5);
	assert_int_equal(kernel(0)->view.nr_members, 2);
	assert_int_equal(kernel(0)->departed[0].reason, VCS_LEAVE_FAILED);
}

/* Joined anew before this daemon has noticed that the other incarnation is over. */
static void forced_leave_and_join_test(void **state)
{
	world_form(3, false);
	world_leave(1, VCS_UB_HOW_FAIL);
	world_reborn(1, 201);
	world_beats(1);
	assert_int_equal(world.nodes[1]->phase, NODE_UNCLAIMED);
	assert_false(node_is_reclaiming(world.nodes[1]));
}

/* A new incarnation of a node, after a clean leave. */
static void rejoin_test(void **state)
{
	world_form(3, false);
	world_leave(1, VCS_UB_HOW_CLEAN);
	world_beats(5);
	world_reborn(1, 201);
	kernel(0)->hold_join = true;
	world_beats(20);
	assert_int_equal(kernel(0)->view.nr_members, 2);
	kernel(0)->hold_join = false;
	world_beats(20);
	assert_int_equal(kernel(0)->view.nr_members, 3);
	assert_int_equal(kernel(1)->view.generation, kernel(0)->view.generation);
	assert_true(kernel(1)->quorate);
	world_submit(1, 'z');
	world_settle();
	world_beats(2);
	assert_int_equal(kernel(1)->nr_records, 1);
}

/* The kernel is about to leave, and lets nobody in; LEAVE has not come yet. */
static void leaver_admits_nobody_test(void **state)
{
	world_form(3, false);
	world_leave(1, VCS_UB_HOW_CLEAN);
	world_beats(5);
	world_reborn(1, 201);
	kernel(0)->fail_at = "MAY_JOIN";
	kernel(0)->fail_with = -ESHUTDOWN;
	kernel(0)->hold_join = true;
	world_beats(20);
	assert_int_equal(kernel(0)->view.nr_members, 2);
	kernel(0)->hold_join = false;
	world_beats(20);
	assert_int_equal(kernel(0)->view.nr_members, 3);
}

/* A node is back before its old incarnation was removed: that one stays lost. */
static void fast_rejoin_test(void **state)
{
	u32 n;

	world_form(3, false);
	world_reborn(2, 302);
	kernel(0)->hold_join = true;
	world_daemon(2);
	world_beats(3);
	for (n = 0; n < 2; n++)
		node_lost(world.nodes[n], BIT_ULL(2));
	world_beats(5);
	assert_int_equal(kernel(0)->view.generation, 2);
	assert_int_equal(kernel(0)->view.nr_members, 2);
	kernel(0)->hold_join = false;
	world_beats(20);
	assert_int_equal(kernel(0)->view.nr_members, 3);
	assert_int_equal(kernel(2)->members[2].incarnation, 302);
	assert_true(kernel(2)->quorate);
	/* It is watched like any other. */
	world_lose(2);
	world_beats(5);
	assert_int_equal(kernel(0)->view.nr_members, 2);
}

/* Members would not let it in, and it hears why. */
static void other_table_test(void **state)
{
	world_form(3, false);
	world_leave(1, VCS_UB_HOW_CLEAN);
	world_beats(5);
	world_reborn(1, 201);
	kernel(1)->grace_ms = 2 * WORLD_GRACE_MS;
	world_beats(15);
	assert_int_equal(kernel(1)->join_error, -EINVAL);
	assert_non_null(strstr(kernel(1)->join_text, "grace= differs"));
	assert_int_equal(kernel(0)->view.nr_members, 2);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(leave_test),
		cmocka_unit_test(late_leave_test),
		cmocka_unit_test(unheard_leave_test),
		cmocka_unit_test(forced_leave_test),
		cmocka_unit_test(forced_leave_and_join_test),
		cmocka_unit_test(rejoin_test),
		cmocka_unit_test(leaver_admits_nobody_test),
		cmocka_unit_test(fast_rejoin_test),
		cmocka_unit_test(other_table_test),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
