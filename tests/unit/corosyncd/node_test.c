// SPDX-License-Identifier: GPL-2.0-only
/* Nodes with vcs-corosyncd between their kernels and each other. */
#include "world.h"
#include "test.h"

static void nothing_noticed(u32 n)
{
	assert_int_equal(kernel(n)->nr_changes, 0);
	assert_int_equal(kernel(n)->nr_views, 0);
	assert_true(kernel(n)->quorate);
}

/* The same records, in one order, on all of them. */
static void same_records(u32 nr)
{
	u32 n;

	for (n = 0; n < world.nr; n++) {
		assert_int_equal(kernel(n)->nr_records, nr);
		assert_memory_equal(kernel(n)->records, kernel(0)->records, nr);
		assert_int_equal(kernel(n)->nr_requests, 0);
	}
}

static void form_test(void **state)
{
	world_form(3, false);
	assert_int_equal(kernel(0)->members[2].nodeid, 3);
	assert_int_equal(kernel(0)->members[2].incarnation, 102);
	assert_int_equal(kernel(0)->view.expected_votes, 3);
	assert_int_equal(kernel(0)->view.quorum, 2);
	assert_int_equal(world.nodes[2]->sm.join_info.machine_id[0], 3);
	assert_int_equal(world.nodes[2]->sm.join_info.load_id, 1003);
	assert_memory_equal(kernel(0)->view.uuid, kernel(2)->view.uuid,
			    VCS_UUID_LEN);
}

static void record_test(void **state)
{
	u32 i;

	world_form(3, false);
	for (i = 0; i < 30; i++)
		world_submit(i % 3, 'a' + i);
	world_settle();
	world_beats(3);
	same_records(30);
}

/* More than the state machine takes at once, of one node. */
static void many_records_test(void **state)
{
	u32 i;

	world_form(3, false);
	for (i = 0; i < 30; i++)
		world_submit(1, 'a' + i);
	world_settle();
	world_beats(3);
	same_records(30);
}

/* The group carries one message for all that the kernel asks at once. */
static void one_submit_test(void **state)
{
	u32 i, before;

	world_form(3, false);
	before = world.nr_sent;
	for (i = 0; i < 5; i++)
		world_ask(1, 'a' + i);
	assert_int_equal(world.nr_sent, before);
	world_submit(1, 'f');
	assert_int_equal(world.nr_sent, before + 1);
	/* Nor a second one before that has come back. */
	world_submit(1, 'g');
	assert_int_equal(world.nr_sent, before + 1);
	world_settle();
	same_records(7);
}

/* What has come together is decided together, and told to the kernel at once. */
static void together_test(void **state)
{
	u32 n, i;

	world_form(3, false);
	for (n = 0; n < 3; n++) {
		for (i = 0; i < 5; i++)
			world_ask(n, 'a' + 5 * n + i);
		kernel(n)->nr_deliveries = 0;
	}
	world_settle();
	same_records(15);
	/* The coordinator's own, which nobody had to bring, and the others'. */
	for (n = 0; n < 3; n++)
		assert_int_equal(kernel(n)->nr_deliveries, 2);
}

static void alone_test(void **state)
{
	u32 i;

	world_form(1, false);
	for (i = 0; i < 20; i++)
		world_submit(0, i);
	world_beats(2);
	same_records(20);
}

/*
 * Who leads does not propose its own records alone while those of the others are
 * on their way: for one decision, not for ever.
 */
static void gather_test(void **state)
{
	u32 n, before, sent;

	world_form(3, false);
	for (n = 0; n < 3; n++)
		world_ask(n, 'a' + n);
	world_settle();
	same_records(3);
	before = kernel(2)->nr_deliveries;
	sent = world.nr_sent;
	world_submit(0, 'd');
	assert_int_equal(world.nr_sent, sent);
	assert_true(node_flush(world.nodes[0]) > 0);
	world_submit(1, 'e');
	world_submit(2, 'f');
	world_settle();
	same_records(6);
	assert_int_equal(kernel(2)->nr_deliveries, before + 1);

	/* Nobody else has any: it waits once, and then does not expect them. */
	sent = world.nr_sent;
	world_submit(0, 'g');
	assert_int_equal(world.nr_sent, sent);
	world_settle();
	same_records(7);
	sent = world.nr_sent;
	world_submit(0, 'h');
	assert_true(world.nr_sent > sent);
	world_settle();
	same_records(8);
}

static void restart_test(void **state)
{
	u32 n;

	for (n = 0; n < 3; n++) {
		world_form(3, false);
		world_submit(1, 'x');
		world_settle();
		world_daemon(n);
		/* Gone for a while, but not for longer than the grace period. */
		world_beats(1);
		world_beats(10);
		assert_int_equal(kernel(n)->nr_resumes, 1);
		assert_int_equal(world.claimed[n], 2);
		nothing_noticed(0);
		nothing_noticed(1);
		nothing_noticed(2);
		world_submit(n, 'y');
		world_settle();
		world_beats(3);
		same_records(2);
	}
}

static void all_restart_test(void **state)
{
	u32 n;

	world_form(3, false);
	world_submit(1, 'x');
	world_settle();
	for (n = 0; n < 3; n++)
		world_daemon(n);
	world_beats(10);
	for (n = 0; n < 3; n++)
		nothing_noticed(n);
	world_submit(2, 'y');
	world_settle();
	world_beats(3);
	same_records(2);
}

static void away_for_long_test(void **state)
{
	struct node *node;

	world_form(3, false);
	node = world.nodes[2];
	world.nodes[2] = NULL;
	world_kill(2);
	/* 15 s: deadline, grace, and a margin. */
	world_beats(70);
	nothing_noticed(0);
	world_beats(10);
	assert_int_equal(kernel(0)->view.generation, 2);
	assert_int_equal(kernel(0)->view.nr_members, 2);
	assert_int_equal(kernel(0)->departed[0].nodeid, 3);
	assert_int_equal(kernel(0)->departed[0].reason, VCS_LEAVE_FAILED);
	/* The next daemon hears that it is over, and does not wait with that. */
	world.nodes[2] = node;
	world_daemon(2);
	world_beats(5);
	assert_int_equal(kernel(2)->evicted, VCS_LEAVE_FAILED + 1);
	assert_false(kernel(2)->quorate);
	assert_int_equal(kernel(2)->view.generation, 1);
}

/* Whatever the daemon dies at, all comes together as if it had not. */
static void die_anywhere_test(void **state)
{
	static const char * const at[] = {
		"PING", "STORE", "DELIVER", "QUORATE", "RESUME", "VIEW",
	};
	u32 i, n, round;

	for (i = 0; i < ARRAY_SIZE(at); i++) {
		for (n = 0; n < 3; n++) {
			world_form(3, false);
			for (round = 0; round < 4; round++) {
				kernel(n)->die_at = at[i];
				world_submit(n, 'a' + round);
				world_submit((n + 1) % 3, 'A' + round);
				world_settle();
				world_beats(1);
				world_daemon(n);
				world_beats(4);
			}
			world_beats(5);
			same_records(8);
			assert_int_equal(kernel(n)->view.generation, 1);
			assert_true(kernel(n)->quorate);
		}
	}
}

/* No memory is no end: the same daemon claims again, at once. */
static void no_memory_test(void **state)
{
	static const char * const at[] = {
		"PING", "STORE", "DELIVER",
	};
	u32 i, n;

	for (i = 0; i < ARRAY_SIZE(at); i++) {
		for (n = 0; n < 3; n++) {
			world_form(3, false);
			kernel(n)->fail_at = at[i];
			world_submit(n, 'a');
			world_submit((n + 1) % 3, 'A');
			world_settle();
			world_beats(4);
			same_records(2);
			assert_true(kernel(n)->quorate);
			assert_int_equal(kernel(n)->nr_resumes, 1);
			nothing_noticed(n);
		}
	}
	/* A node that is quorate alone goes on at once. */
	world_form(1, false);
	kernel(0)->fail_at = "DELIVER";
	world_submit(0, 'a');
	world_beats(4);
	same_records(1);
	assert_int_equal(kernel(0)->nr_resumes, 1);

	world_form(3, false);
	kernel(1)->fail_at = "VIEW";
	world_lose(2);
	world_beats(6);
	assert_int_equal(kernel(1)->nr_resumes, 1);
	assert_int_equal(kernel(1)->view.generation, 2);
	assert_true(kernel(1)->quorate);
}

/* Something that is not there is not the end of the incarnation. */
static void not_the_end_test(void **state)
{
	static const char * const at[] = { "SUSPECT", "DELIVER", "STORE" };
	u32 i;

	for (i = 0; i < ARRAY_SIZE(at); i++) {
		world_form(3, false);
		kernel(1)->fail_at = at[i];
		kernel(1)->fail_with = -ENOENT;
		world_submit(1, 'a');
		world_lose(2);
		world_beats(1);
		assert_true(node_is_active(world.nodes[1]) ||
			    node_is_reclaiming(world.nodes[1]));
		world_beats(8);
		assert_null(kernel(1)->fail_at);
		assert_int_equal(kernel(1)->view.generation, 2);
		assert_true(kernel(1)->quorate);
	}
	kernel(1)->fail_at = "PING";
	kernel(1)->fail_with = -ENOPROTOOPT;
	world_beats(1);
	assert_false(node_is_reclaiming(world.nodes[1]));
}

/* In the middle of a batch, at its origin and elsewhere. */
static void die_in_batch_test(void **state)
{
	u32 n, after, i;

	for (n = 0; n < 3; n++) {
		for (after = 0; after < 4; after++) {
			world_form(3, false);
			world.drop_type = CMAN_MSG_SUBMIT;
			for (i = 0; i < 4; i++)
				world_submit(2, 'a' + i);
			world_settle();
			world.drop_type = 0;
			kernel(n)->die_at = "DELIVER";
			kernel(n)->die_after = after;
			world_beats(2);
			assert_int_equal(kernel(n)->nr_records, after);
			world_daemon(n);
			world_beats(10);
			same_records(4);
			nothing_noticed(n);
		}
	}
}

static void die_at_view_test(void **state)
{
	world_form(3, false);
	kernel(1)->die_at = "VIEW";
	world_lose(2);
	world_beats(5);
	assert_int_equal(kernel(0)->view.generation, 2);
	assert_int_equal(kernel(1)->view.generation, 1);
	/* What its predecessor knew to be decided, it tells. */
	world_daemon(1);
	world_beats(30);
	assert_int_equal(kernel(1)->view.generation, 2);
	assert_int_equal(kernel(1)->view.nr_members, 2);
	assert_int_equal(kernel(1)->nr_views, 1);
	assert_true(kernel(1)->quorate);
	assert_int_equal(kernel(1)->evicted, 0);
}

static void die_at_first_view_test(void **state)
{
	world_make(3, false);
	kernel(1)->die_at = "VIEW";
	world_beats(30);
	assert_int_equal(kernel(1)->view.generation, 0);
	assert_int_equal(kernel(0)->view.generation, 1);
	world_daemon(1);
	world_beats(10);
	assert_int_equal(kernel(1)->view.generation, 1);
	assert_true(kernel(1)->quorate);
}

/* Its daemon was too slow, and begins anew before it has promised anything. */
static void slow_start_test(void **state)
{
	u32 beats, n;

	for (beats = 1; beats < 25; beats++) {
		world_make(3, false);
		world_beats(beats);
		world_kill(0);
		world_beats(50);
		for (n = 0; n < 3; n++) {
			assert_int_equal(kernel(n)->view.generation, 1);
			assert_true(kernel(n)->quorate);
		}
	}
}

/* What is not stored is not told. */
static void store_refused_test(void **state)
{
	u32 sent;

	world_form(3, false);
	kernel(1)->die_at = "STORE";
	sent = world.nr_sent;
	world_submit(0, 'x');
	sent = world.nr_sent - sent;
	/* Node 1 accepts nothing, node 2 does: that is a majority. */
	world_settle();
	assert_int_equal(world.nodes[1]->phase, NODE_UNCLAIMED);
	assert_string_equal(kernel(1)->last, "STORE");
	assert_int_equal(kernel(0)->nr_records, 1);
	assert_int_equal(kernel(1)->nr_records, 0);
	assert_true(sent > 0);
}

static void promises_lost_test(void **state)
{
	struct vcs_bridge *k = kernel(1);

	/* The stored state is missing, damaged, or does not match what the kernel has seen. */
	for (u32 i = 0; i < 2 * 8; i++) {
		u32 fault = i / 2;

		world_form(3, false);
		/* The last decision is a view, or a record. */
		while ((i % 2 || fault >= 6) && k->position < 2) {
			world_submit(1, 'x');
			world_settle();
		}
		k->stored_len = fault == 0 ? 0 : k->stored_len - (fault == 1);
		k->stored[0] += fault == 2;
		k->incarnation += fault == 3;
		k->view.uuid[0] += fault == 4;
		k->view.generation += fault == 5;
		k->position += fault == 6 ? 1 : fault == 7 ? -2 : 0;
		world_daemon(1);
		world_beats(1);
		assert_int_equal(k->evicted, VCS_LEAVE_INCONSISTENT + 1);
	}
}

/* It has promised to others before it was in any view. */
static void forming_promises_lost_test(void **state)
{
	u32 i;

	world_make(3, false);
	world.drop_type = CMAN_MSG_FORM_ACCEPTED;
	for (i = 0; i < 30 && !kernel(1)->stored_len; i++)
		world_beats(1);
	assert_int_not_equal(kernel(1)->stored_len, 0);
	kernel(1)->stored[0]++;
	world_daemon(1);
	world_beats(1);
	assert_int_equal(kernel(1)->evicted, VCS_LEAVE_INCONSISTENT + 1);
}

/* Whatever stands there: it is gone on with, or the incarnation is over. */
static void garbled_test(void **state)
{
	static u8 kept[VCS_USERBRIDGE_STATE_MAX];
	u64 generation;
	size_t len, i;

	world_form(3, false);
	world_submit(1, 'x');
	world_settle();
	len = kernel(1)->stored_len;
	memcpy(kept, kernel(1)->stored, len);
	generation = kernel(1)->view.generation;
	assert_true(len > 100);
	for (i = 0; i < 2 * len; i++) {
		memcpy(kernel(1)->stored, kept, len);
		kernel(1)->stored_len = i < len ? len : i - len;
		kernel(1)->stored[i % len] ^= 1 << (i % 8);
		kernel(1)->evicted = 0;
		world_daemon(1);
		world_beats(1);
		assert_true(kernel(1)->evicted ||
			    world.nodes[1]->phase == NODE_ACTIVE ||
			    world.nodes[1]->phase == NODE_UNCLAIMED);
		assert_int_equal(kernel(1)->view.generation, generation);
	}
}

static void lost_test(void **state)
{
	world_form(3, false);
	world_lose(2);
	/* The minority stops at once. */
	assert_false(kernel(2)->quorate);
	world_beats(5);
	assert_int_equal(kernel(0)->view.generation, 2);
	assert_int_equal(kernel(1)->view.nr_members, 2);
	assert_true(kernel(1)->quorate);
	assert_int_equal(kernel(2)->view.generation, 1);
	/* They meet again: it is told that it is over. */
	memset(world.cut, 0, sizeof(world.cut));
	world_beats(3);
	assert_int_equal(kernel(2)->evicted, VCS_LEAVE_FAILED + 1);
}

/* Who leads dies between ACCEPT and DECIDE: what one other has accepted counts. */
static void recovered_value_test(void **state)
{
	u32 n;

	world_form(3, false);
	/* That it leaves, which node 3 alone hears. */
	world.cut[0] = BIT_ULL(1);
	world.drop_type = CMAN_MSG_ACCEPTED;
	world_leave(0, VCS_UB_HOW_CLEAN);
	assert_int_equal(kernel(2)->view.generation, 1);
	world_lose(0);
	world.drop_type = 0;
	world_beats(8);
	for (n = 1; n < 3; n++) {
		assert_int_equal(kernel(n)->view.generation, 2);
		assert_int_equal(kernel(n)->departed[0].nodeid, 1);
		assert_int_equal(kernel(n)->departed[0].reason,
				 VCS_LEAVE_CLEAN);
	}
}

static void void_records_test(void **state)
{
	world_form(3, false);
	world.drop_type = CMAN_MSG_SUBMIT;
	world_submit(1, 'x');
	world_settle();
	world_lose(2);
	world_beats(5);
	assert_int_equal(kernel(1)->view.generation, 2);
	world.drop_type = 0;
	/* A SUBMIT of the old view that arrives late is void, too. */
	node_ops.submit(kernel(1), 99, 1, "x", 2, world.nodes[1]);
	world_beats(5);
	assert_int_equal(kernel(1)->nr_records, 0);
	world_submit(1, 'y');
	world_settle();
	world_beats(2);
	assert_int_equal(kernel(0)->nr_records, kernel(1)->nr_records);
	assert_int_equal(kernel(1)->nr_requests, 0);
	assert_int_equal(kernel(1)->nr_records, 1);
	assert_int_equal(kernel(1)->records[0], 'y');
}

static void two_node_test(void **state)
{
	world_form(2, true);
	world_lose(1);
	world_beats(3);
	assert_false(kernel(0)->quorate);
	assert_int_equal(kernel(0)->fence_nodeid, 2);
	assert_int_equal(kernel(0)->fence_delay_ms, 0);
	/* Each wants the other fenced, and the lower nodeid goes first. */
	assert_int_equal(kernel(1)->fence_nodeid, 1);
	assert_int_not_equal(kernel(1)->fence_delay_ms, 0);
	assert_int_equal(kernel(0)->view.generation, 1);
	/* Unknown is no success. */
	world_fenced(0, VCS_FENCE_UNKNOWN);
	assert_int_equal(kernel(0)->nr_results, 1);
	world_beats(60);
	assert_int_equal(kernel(0)->view.generation, 1);
	assert_int_not_equal(kernel(0)->fence_cookie, 0);
	/* Its successor does not take the answer to a question of before. */
	world_daemon(0);
	world_beats(1);
	world_fenced(0, VCS_FENCE_SUCCESS);
	assert_int_equal(kernel(0)->view.generation, 1);
	world_beats(80);
	assert_int_not_equal(kernel(0)->fence_cookie, 0);
	world_fenced(0, VCS_FENCE_SUCCESS);
	world_beats(2);
	assert_int_equal(kernel(0)->view.generation, 2);
	assert_int_equal(kernel(0)->view.nr_members, 1);
	assert_true(kernel(0)->quorate);
}

/* Its kernel may fence a node now, or no longer: who may join is asked anew. */
static void corosync_inquorate_test(void **state)
{
	u64 words;

	world_form(3, false);
	words = world.nodes[0]->sm.quorate.seq;
	node_corosync_quorate(world.nodes[0], false);
	assert_int_not_equal(world.nodes[0]->sm.quorate.seq, words);
	assert_false(kernel(0)->quorate);
	world_beats(3);
	assert_false(kernel(0)->quorate);
	node_corosync_quorate(world.nodes[0], true);
	assert_true(kernel(0)->quorate);
}

/*
 * The lowest of two would fence at once; but it is its corosync that is gone, and
 * the other one is well.
 */
static void broken_corosync_test(void **state)
{
	world_form(2, true);
	node_corosync_quorate(world.nodes[0], false);
	world_lose(1);
	world_beats(20);
	assert_int_equal(kernel(0)->fence_nodeid, 0);
	assert_int_equal(kernel(1)->fence_nodeid, 1);
	world_fenced(1, VCS_FENCE_SUCCESS);
	world_beats(2);
	assert_int_equal(kernel(1)->view.generation, 2);
	assert_true(kernel(1)->quorate);
	assert_int_equal(kernel(0)->view.generation, 1);
}

/*
 * Everybody was cut off from everybody, and the last one is late: where corosync
 * waits for all, nobody could have gone on without it.
 */
static void reunion_test(void **state)
{
	u32 n;

	world_form(3, false);
	for (n = 0; n < 3; n++)
		node_corosync_quorate(world.nodes[n], false);
	for (n = 0; n < 3; n++)
		world_lose(n);
	world_beats(10);
	world.cut[0] = BIT_ULL(2);
	world.cut[1] = BIT_ULL(2);
	world_beats(10);
	memset(world.cut, 0, sizeof(world.cut));
	for (n = 0; n < 3; n++)
		node_corosync_quorate(world.nodes[n], true);
	world_beats(20);
	for (n = 0; n < 3; n++) {
		assert_int_equal(kernel(n)->view.generation, 1);
		assert_int_equal(kernel(n)->evicted, 0);
		assert_true(kernel(n)->quorate);
	}
	/* Who stays away is removed. */
	world_lose(2);
	world_beats(3);
	assert_int_equal(kernel(0)->view.generation, 2);
}

/*
 * Its successor accepts the next decision before the kernel has heard the rest of
 * the last one, and dies as well.
 */
static void stored_before_thaw_test(void **state)
{
	world_form(3, false);
	kernel(2)->die_at = "DELIVER";
	world_submit(0, 'a');
	world_settle();
	assert_int_equal(kernel(2)->nr_records, 0);
	world_daemon(2);
	node_tick(world.nodes[2], 0);
	world_submit(0, 'b');
	world_settle();
	assert_true(kernel(2)->frozen);
	world_daemon(2);
	world_beats(10);
	same_records(2);
	nothing_noticed(2);
}

static void what_quorum_lacks_test(void **state)
{
	world_form(3, false);
	node_corosync_quorate(world.nodes[0], false);
	assert_non_null(strstr(kernel(0)->why, "corosync"));
	world_lose(1);
	world_lose(2);
	world_beats(3);
	assert_null(strstr(kernel(0)->why, "corosync"));
	assert_non_null(strstr(kernel(0)->why, "unreachable: 2,3"));
}

static void no_corosync_test(void **state)
{
	world_make(3, false);
	world.no_corosync = true;
	world_beats(5);
	assert_int_equal(world.nodes[0]->phase, NODE_IDLE);
	assert_int_equal(kernel(0)->join_error, 0);
	world.no_corosync = false;
	world_beats(30);
	assert_int_equal(kernel(0)->view.generation, 1);
}

/* The socket was full, and the kernel has given this owner up meanwhile. */
static void overrun_test(void **state)
{
	world_form(3, false);
	kernel(1)->die_at = "dispatch";
	node_dispatch(world.nodes[1]);
	kernel(1)->die_at = NULL;
	assert_int_equal(world.nodes[1]->phase, NODE_UNCLAIMED);
	assert_true(node_is_reclaiming(world.nodes[1]));
	world_beats(5);
	assert_int_equal(kernel(1)->nr_resumes, 1);
	nothing_noticed(1);
}

static void refused_test(void **state)
{
	world_make(1, true);
	world_beats(2);
	assert_int_equal(kernel(0)->join_error, -EINVAL);
	assert_non_null(strstr(kernel(0)->join_text, "two_node"));
}

/* Its corosync hangs, or has just recovered: the other node may be healthy. */
static void unsure_node_does_not_fence_test(void **state)
{
	world_form(2, true);
	world.cut[0] = BIT_ULL(0);
	world_beats(6);
	world_lose(1);
	world_beats(20);
	assert_int_equal(kernel(0)->fence_nodeid, 0);
	node_corosync_quorate(world.nodes[0], false);
	world.cut[0] &= ~BIT_ULL(0);
	world_beats(20);
	node_corosync_quorate(world.nodes[0], true);
	world_beats(DEAD_THRESHOLD - 1);
	assert_int_equal(kernel(0)->fence_nodeid, 0);
	world_beats(20);
	assert_int_equal(kernel(0)->fence_nodeid, 2);
}

/* S3 */
static void refused_fence_is_no_success_test(void **state)
{
	world_form(2, true);
	kernel(0)->fail_at = "FENCE";
	world_lose(1);
	world_beats(60);
	assert_null(kernel(0)->fail_at);
	assert_int_equal(kernel(0)->view.generation, 1);
}

/* S5: the kernel does not remember the incarnation that failed, which may still run. */
static void clone_is_not_settled_test(void **state)
{
	/* Nor is a node settled whose failed incarnation still has a filesystem mounted. */
	for (u32 mounted = 0; mounted < 2; mounted++) {
		world_form(3, false);
		world_lose(2);
		world_beats(30);
		assert_int_equal(kernel(0)->view.nr_fenced, 0);
		world_reborn(2, 302);
		kernel(2)->mounted = mounted;
		if (!mounted)
			kernel(2)->earlier = 0;
		world_daemon(2);
		memset(world.cut, 0, sizeof(world.cut));
		world_beats(30);
		assert_int_equal(kernel(0)->members[2].incarnation, 302);
		assert_int_equal(kernel(0)->join_nodeid, 3);
		assert_false(kernel(0)->join_settled);
		assert_false(kernel(0)->members[2].prev_fenced);
	}
}

/* The request and the claim belong to different incarnations. */
static void stale_join_is_ignored_test(void **state)
{
	world_make(3, false);
	node_tick(world.nodes[0], 0);
	node_ops.join(kernel(0), 1, kernel(0)->incarnation - 1, "", world.nodes[0]);
	node_tick(world.nodes[0], 0);
	assert_int_equal(world.nodes[0]->phase, NODE_IDLE);
}

static void successor_keeps_the_options_test(void **state)
{
	struct cman_config before, *config;

	for (u32 i = 0; i < 3; i++) {
		world_form(2, i == 0);
		config = &world.nodes[0]->sm.config;
		config->wait_for_all = i == 1;
		config->reboot_fences = i == 2;
		config->hold_ms++;
		memcpy(&before, config, sizeof(before));
		world_submit(0, 'x');
		world_daemon(0);
		world_beats(1);
		assert_memory_equal(config, &before, sizeof(before));
	}
}

/* After a new claim, the node hears no member, or its corosync is not quorate. */
static void resume_without_quorum_test(void **state)
{
	for (u32 isolated = 0; isolated < 2; isolated++) {
		world_form(3, false);
		kernel(0)->fail_at = "PING";
		world_beats(1);
		world.cut[1] = isolated;
		world.cut[2] = isolated;
		node_corosync_quorate(world.nodes[0], isolated);
		world_beats(30);
		node_corosync_quorate(world.nodes[0], isolated);
		assert_false(kernel(0)->frozen || kernel(0)->quorate);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(form_test),
		cmocka_unit_test(record_test),
		cmocka_unit_test(many_records_test),
		cmocka_unit_test(one_submit_test),
		cmocka_unit_test(together_test),
		cmocka_unit_test(alone_test),
		cmocka_unit_test(gather_test),
		cmocka_unit_test(restart_test),
		cmocka_unit_test(all_restart_test),
		cmocka_unit_test(away_for_long_test),
		cmocka_unit_test(die_anywhere_test),
		cmocka_unit_test(no_memory_test),
		cmocka_unit_test(not_the_end_test),
		cmocka_unit_test(die_in_batch_test),
		cmocka_unit_test(die_at_view_test),
		cmocka_unit_test(die_at_first_view_test),
		cmocka_unit_test(slow_start_test),
		cmocka_unit_test(store_refused_test),
		cmocka_unit_test(promises_lost_test),
		cmocka_unit_test(forming_promises_lost_test),
		cmocka_unit_test(garbled_test),
		cmocka_unit_test(lost_test),
		cmocka_unit_test(recovered_value_test),
		cmocka_unit_test(void_records_test),
		cmocka_unit_test(two_node_test),
		cmocka_unit_test(corosync_inquorate_test),
		cmocka_unit_test(broken_corosync_test),
		cmocka_unit_test(unsure_node_does_not_fence_test),
		cmocka_unit_test(refused_fence_is_no_success_test),
		cmocka_unit_test(clone_is_not_settled_test),
		cmocka_unit_test(stale_join_is_ignored_test),
		cmocka_unit_test(successor_keeps_the_options_test),
		cmocka_unit_test(resume_without_quorum_test),
		cmocka_unit_test(reunion_test),
		cmocka_unit_test(stored_before_thaw_test),
		cmocka_unit_test(what_quorum_lacks_test),
		cmocka_unit_test(no_corosync_test),
		cmocka_unit_test(overrun_test),
		cmocka_unit_test(refused_test),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
