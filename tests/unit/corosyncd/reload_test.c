// SPDX-License-Identifier: GPL-2.0-only
/* Nodes with vcs-corosyncd whose nodelist changes, and the file of their table. */
#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>
#include "vcs-corosyncd/nodelist_file.h"
#include "world.h"
#include "test.h"

/* Heartbeats that are enough for any change. */
#define ENOUGH	40

static struct world_host *host(u32 n)
{
	return &world.hosts[n];
}

static u64 number(u32 n)
{
	return world.nodes[n]->sm.config.nodes.version;
}

static u64 number_on_disk(u32 n)
{
	struct cman_config config = { .two_node = true };

	assert_true(nodelist_decode(&config, host(n)->file, host(n)->len, WORLD_GRACE_MS));
	/* The file overrides two_node of corosync.conf. */
	assert_false(config.two_node);
	return config.nodes.version;
}

static void has_said(u32 n, const char *text)
{
	if (!strstr(host(n)->log, text))
		fail_msg("node %u has not said \"%s\":\n%s", n + 1, text, host(n)->log);
}

/* Both are sets: 0x7 is nodes 1 to 3. */
static void reload(u64 on, u64 nodelist)
{
	u32 n;

	cman_for_each(n, on) {
		host(n)->nodelist = nodelist;
		if (world.nodes[n])
			node_reloaded(world.nodes[n]);
	}
}

static void switch_off(u32 n)
{
	free(world.nodes[n]);
	world.nodes[n] = NULL;
}

static void switch_on(u32 n)
{
	u32 other;

	world.nr = max_t(u32, world.nr, n + 1);
	world.cut[n] = 0;
	for (other = 0; other < world.nr; other++)
		world.cut[other] &= ~BIT_ULL(n);
	world_reborn(n, world.now + n);
	world_daemon(n);
}

static void leave(u32 n)
{
	world_leave(n, VCS_UB_HOW_CLEAN);
	world_beats(10);
	switch_off(n);
}

/* These nodes are the members, and quorate. */
static void runs(u64 members, u32 expected_votes)
{
	u32 n;

	cman_for_each(n, members) {
		assert_int_equal(kernel(n)->evicted, 0);
		assert_int_equal(kernel(n)->view.nr_members, cman_set_weight(members));
		assert_int_equal(kernel(n)->view.expected_votes, expected_votes);
		assert_true(kernel(n)->quorate);
	}
}

static void grow_to_four(void)
{
	world_form(3, false);
	reload(0xf, 0xf);
	world_beats(ENOUGH);
	switch_on(3);
	world_beats(ENOUGH);
	runs(0xf, 4);
}

static void add_and_remove_test(void **state)
{
	grow_to_four();
	assert_int_equal(number_on_disk(3), 2);
	has_said(0, "nodelist version 2 matches corosync.conf");
	leave(3);
	reload(0x7, 0x7);
	world_beats(ENOUGH);
	runs(0x7, 3);
	assert_int_equal(world.nodes[0]->sm.all, 0x7);
	assert_int_equal(number_on_disk(0), 6);

	/* It is told, does no harm, and may be added again. */
	switch_on(3);
	world_beats(ENOUGH);
	runs(0x7, 3);
	has_said(3, "this node was removed");
	assert_int_equal(number_on_disk(3), 6);
	reload(0x7, 0xf);
	world_beats(2 * ENOUGH);
	runs(0xf, 4);
}

/* Nothing changes, there or back, while one member has another nodelist. */
static void different_lists_test(void **state)
{
	world_form(3, false);
	reload(0xb, 0xf);
	world_beats(ENOUGH);
	has_said(0, "waiting for node 3 to load the same corosync.conf");
	reload(0x4, 0x17);
	switch_on(3);
	world_beats(5 * ENOUGH);
	assert_int_equal(kernel(0)->nr_views, 0);
	has_said(3, "waiting to be added");
	reload(0x4, 0xf);
	world_beats(ENOUGH);
	runs(0xf, 4);
	reload(0x1, 0x7);
	world_beats(5 * ENOUGH);
	assert_int_equal(number(0), 2);
}

/* A member that has gone back to the table no longer wants what it wanted. */
static void wish_ends_test(void **state)
{
	world_form(3, false);
	reload(0x4, 0xf);
	world_beats(ENOUGH);
	reload(0x4, 0x7);
	world_beats(ENOUGH);
	reload(0x3, 0xf);
	world_beats(ENOUGH);
	assert_int_equal(number(0), 0);
}

static void unknown_node_test(void **state)
{
	world_form(3, false);
	reload(0x8, 0xf);
	switch_on(3);
	world_beats(ENOUGH);
	assert_non_null(strstr(kernel(3)->join_text, "nodelist or grace= differs"));
}

/* T3 */
static void gone_after_fence_test(void **state)
{
	u32 n;

	grow_to_four();
	reload(0xf, 0x7);
	world_beats(ENOUGH);
	runs(0xf, 3);
	has_said(0, "waiting for node 4 to leave");
	for (n = 0; n < 3; n++)
		kernel(n)->hold_join = true;
	switch_off(3);
	world_lose(3);
	world_beats(ENOUGH);
	has_said(0, "waiting for node 4 to be fenced");
	assert_false(kernel(0)->join_settled);
	assert_int_equal(world.nodes[0]->sm.all, 0xf);
	kernel(1)->hold_join = false;
	world_beats(ENOUGH);
	assert_int_equal(world.nodes[0]->sm.all, 0x7);
}

static void votes_and_two_node_test(void **state)
{
	u32 n;

	world_form(3, false);
	for (n = 0; n < 3; n++)
		host(n)->more_votes[2] = 2;
	reload(0x7, 0x7);
	world_beats(ENOUGH);
	runs(0x7, 5);
	host(0)->two_node = true;
	host(1)->two_node = true;
	host(2)->two_node = true;
	reload(0x7, 0x3);
	world_beats(ENOUGH);
	assert_int_equal(kernel(0)->view.quorum, 2);
	leave(2);
	world_beats(ENOUGH);
	runs(0x3, 2);
	assert_int_equal(kernel(0)->view.quorum, 1);
}

/* T1 */
static void joint_is_not_two_node_test(void **state)
{
	u32 n;

	world_form(3, false);
	for (n = 0; n < 3; n++)
		host(n)->two_node = true;
	reload(0x7, 0x3);
	world_beats(ENOUGH);
	host(1)->disk_err = -EINPROGRESS;
	leave(2);
	world_beats(ENOUGH);
	assert_int_equal(number(0), 3);
	assert_int_equal(kernel(0)->view.quorum, 2);
}

static void two_node_differs_test(void **state)
{
	world_form(3, false);
	leave(2);
	host(0)->two_node = true;
	reload(0x3, 0x3);
	world_beats(ENOUGH);
	assert_int_equal(number(0), 0);
	has_said(0, "waiting for node 2 to load the same corosync.conf");
}

/* The vote of the new node is needed for the change. */
static void one_to_two_test(void **state)
{
	world_form(1, false);
	host(0)->two_node = true;
	host(1)->two_node = true;
	reload(0x3, 0x3);
	world_beats(ENOUGH);
	runs(0x1, 1);
	has_said(0, "waiting for more nodes to join");
	switch_on(1);
	world_beats(ENOUGH);
	runs(0x3, 2);
	assert_int_equal(kernel(0)->view.quorum, 1);
}

/* T2 */
static void bad_disks_test(void **state)
{
	world_form(3, false);
	reload(0x7, 0xf);
	world_beats(3);
	host(1)->disk_err = -ENOSPC;
	host(2)->disk_err = -EINPROGRESS;
	world_beats(ENOUGH);
	assert_int_equal(number(0), 1);
	has_said(0, "waiting for node 2,3 to store the nodelist");
	has_said(1, "the file: No space left");
	world_submit(0, 'a');
	world_settle();
	assert_int_equal(kernel(2)->nr_records, 1);
	host(1)->disk_err = 0;
	host(2)->disk_err = 0;
	world_beats(ENOUGH);
	assert_int_equal(number_on_disk(1), 2);
}

/* A write that ends late says nothing about the table that has come meanwhile. */
static void late_write_test(void **state)
{
	world_form(3, false);
	host(0)->more_votes[0] = 1;
	host(1)->more_votes[0] = 1;
	host(2)->more_votes[0] = 1;
	reload(0x7, 0x7);
	world_beats(3);
	host(2)->disk_err = -EINPROGRESS;
	world_beats(ENOUGH);
	assert_int_equal(number(2), 2);
	host(2)->disk_err = 0;
	world_beats(1);
	assert_int_equal(number_on_disk(2), 1);
	assert_true(world.nodes[2]->sm.reconfig.stored <= 2);
	world_beats(1);
	assert_int_equal(number_on_disk(2), 2);
}

/* With the old file or without one, and with too few nodes in its nodelist or too many. */
static void was_off_test(void **state)
{
	u32 kind, n;

	for (kind = 0; kind < 4; kind++) {
		grow_to_four();
		leave(2);
		host(2)->len *= kind & 1;
		for (n = 0; n < 4; n++)
			host(n)->more_votes[0] = 1;
		reload(0xb, 0xf);
		world_beats(ENOUGH);
		reload(0x4, kind & 2 ? 0x1f : 0x7);
		switch_on(2);
		world_beats(ENOUGH);
		runs(0xf, 5);
		assert_int_equal(number_on_disk(2), 4);
	}
}

/* T2: two of four, whose corosync.conf says three. */
static void begins_with_file_test(void **state)
{
	u32 n;

	grow_to_four();
	for (n = 0; n < 4; n++)
		switch_off(n);
	reload(0x3, 0x7);
	switch_on(0);
	switch_on(1);
	world_beats(700);
	assert_int_equal(kernel(0)->view.generation, 0);
}

/* A blank node does not help an old table to a majority that would not fence node 5. */
static void blank_and_old_test(void **state)
{
	u32 n;

	grow_to_four();
	for (n = 0; n < 4; n++)
		switch_off(n);
	host(2)->len = 0;
	reload(0x4, 0x1f);
	for (n = 0; n < 3; n++)
		switch_on(n);
	world_beats(700);
	assert_int_equal(kernel(0)->view.generation, 0);
	has_said(2, "lacks nodes from corosync.conf");
}

/* P5: a cluster may rely on the answer, which a new state machine would forget. */
static void node_that_has_answered_keeps_its_table_test(void **state)
{
	grow_to_four();
	leave(3);
	host(3)->len = 0;
	switch_on(3);
	node_tick(world.nodes[3], 0);
	node_dispatch(world.nodes[3]);
	world.nodes[3]->sm.join.nr_responses = 1;
	world_beats(ENOUGH);
	assert_int_equal(number(3), 0);
}

/* No packet passes between @side and the others. */
static void part(u64 side)
{
	u32 n;

	for (n = 0; n < WORLD_NODES; n++)
		world.cut[n] = side & BIT_ULL(n) ? ~side : side;
}

/* Nor if it has that table from a member that was cut off before nodes 4 and 5 came. */
static void blank_and_old_member_test(void **state)
{
	u32 n;

	world_form(3, false);
	for (n = 0; n < WORLD_NODES; n++)
		host(n)->more_votes[1] = 1;
	reload(0x7, 0x7);
	world_beats(ENOUGH);
	world_lose(0);
	reload(0x1e, 0x1f);
	switch_on(3);
	switch_on(4);
	part(0x1);
	world_beats(5 * ENOUGH);
	runs(0x1e, 6);
	host(1)->len = 0;
	switch_on(1);
	/* As if it had heard that member while that one had its quorum. */
	world.nodes[1]->sync.quorate = cman_bit(0);
	part(0x3);
	world_beats(ENOUGH);
	assert_int_not_equal(number(1), number(0));
}

/* In the joint table each of the three would be needed, until the disk has room again. */
static void full_disk_and_death_test(void **state)
{
	world_form(3, false);
	host(2)->disk_err = -ENOSPC;
	reload(0xf, 0xf);
	switch_on(3);
	world_beats(5 * ENOUGH);
	switch_off(2);
	world_lose(2);
	world_beats(5 * ENOUGH);
	assert_true(kernel(0)->quorate);
}

/* Node 3 is to take the place of node 2, which is dead and fenced. */
static void survivor_says_why_test(void **state)
{
	world_form(2, true);
	switch_off(1);
	world_lose(1);
	world_beats(3 * ENOUGH);
	world_fenced(0, VCS_FENCE_SUCCESS);
	world_beats(ENOUGH);
	runs(0x1, 2);
	host(0)->two_node = true;
	reload(0x1, 0x5);
	world_beats(ENOUGH);
	has_said(0, "waiting for the second node");
}

static void blank_says_why_test(void **state)
{
	u32 n;

	world_form(3, false);
	world_beats(ENOUGH);
	reload(0x7, 0xf);
	host(2)->len = 0;
	for (n = 0; n < 3; n++)
		switch_on(n);
	world_beats(ENOUGH);
	has_said(2, "leave until they have formed");
}

static void cold_with_other_grace_test(void **state)
{
	u32 n;

	grow_to_four();
	for (n = 0; n < 4; n++)
		switch_on(n);
	kernel(3)->grace_ms = 20000;
	world_beats(20 * ENOUGH);
	has_said(0, "node 4 has a different grace=");
	assert_int_equal(kernel(0)->view.nr_members, 3);
}

/* The nodelist was changed while all were off. */
static void changed_while_off_test(void **state)
{
	u32 n;

	world_form(3, false);
	reload(0xf, 0xf);
	for (n = 0; n < 4; n++)
		switch_on(n);
	world_beats(2 * ENOUGH);
	runs(0xf, 4);
	assert_int_equal(number(3), 2);
}

/* T2: the file is removed between a leave and a join, and the daemon runs on. */
static void stores_again_test(void **state)
{
	grow_to_four();
	world_leave(3, VCS_UB_HOW_CLEAN);
	world_beats(10);
	host(3)->len = 0;
	world_reborn(3, world.now);
	world_beats(ENOUGH);
	runs(0xf, 4);
	assert_int_equal(number_on_disk(3), 2);
}

static void damaged_file_test(void **state)
{
	struct cman_config config;
	size_t i;

	grow_to_four();
	leave(3);
	for (i = 0; i < host(3)->len; i++) {
		assert_false(nodelist_decode(&config, host(3)->file, i, WORLD_GRACE_MS));
		host(3)->file[i] ^= 1;
		assert_false(nodelist_decode(&config, host(3)->file, host(3)->len, WORLD_GRACE_MS));
		host(3)->file[i] ^= 1;
	}
	host(3)->len--;
	switch_on(3);
	world_beats(2);
	assert_non_null(strstr(kernel(3)->join_text, "the file: file is corrupt"));

	/* A file that cannot be read is not a missing file. */
	host(3)->len = 0;
	host(3)->disk_err = -EIO;
	switch_on(3);
	world_beats(2);
	assert_int_equal(kernel(3)->join_error, -EIO);
}

static void other_grace_test(void **state)
{
	grow_to_four();
	leave(3);
	switch_on(3);
	kernel(3)->grace_ms = 2 * WORLD_GRACE_MS;
	world_beats(ENOUGH);
	assert_non_null(strstr(kernel(3)->join_text, "grace= differs"));
}

/* A daemon dies at each heartbeat of a change and a join, or at each word to its kernel. */
static void successor_test(void **state)
{
	static const char * const words[] = { NULL, "STORE", "VIEW" };
	u32 word, n, at, beat;

	for (word = 0; word < ARRAY_SIZE(words); word++) {
		for (at = 0; at < 4 * 20; at++) {
			n = at % 4;
			world_form(3, false);
			reload(0xf, 0xf);
			switch_on(3);
			kernel(n)->die_at = words[word];
			kernel(n)->die_after = at / 4;
			for (beat = 0; beat < 2 * ENOUGH; beat++) {
				world_beats(1);
				if (word ? kernel(n)->die_at && world.claimed[n] > 1 :
					   beat == at / 4)
					world_daemon(n);
			}
			runs(0xf, 4);
			assert_int_equal(number_on_disk(n), 2);
		}
	}
}

static int syncs_until_error;

int __wrap_fsync(int fd)
{
	errno = EIO;
	return --syncs_until_error ? 0 : -1;
}

static int save(struct nodelist_file *disk, const char *text)
{
	nodelist_file_save(disk, (const u8 *)text, strlen(text));
	while (disk->result == -EINPROGRESS)
		usleep(1000);
	return disk->result;
}

static void disk_test(void **state)
{
	char dir[] = "/tmp/vcs-disk-XXXXXX";
	static struct nodelist_file disk;
	u8 data[8];

	assert_non_null(mkdtemp(dir));
	assert_int_equal(rmdir(dir), 0);
	assert_int_equal(nodelist_file_open(&disk, dir, "alpha"), 0);
	assert_int_equal(nodelist_file_load(&disk, data, sizeof(data)), -ENOENT);
	assert_int_equal(save(&disk, "old"), 0);
	/* A write that fails leaves the file alone; what it left behind is in nobody's way. */
	assert_int_equal(mkdir(disk.tmp_path, 0700), 0);
	assert_int_equal(save(&disk, "newer"), -EEXIST);
	assert_int_equal(nodelist_file_load(&disk, data, sizeof(data)), 3);
	assert_int_equal(rmdir(disk.tmp_path), 0);
	/* Nor does what is not synced take its place. */
	syncs_until_error = 1;
	assert_int_equal(save(&disk, "newer"), -EIO);
	assert_int_equal(nodelist_file_load(&disk, data, sizeof(data)), 3);
	/* The directory and its parent are synced, too. */
	for (int i = 2; i <= 3; i++) {
		syncs_until_error = i;
		assert_int_equal(save(&disk, "new"), -EIO);
	}
	fclose(fopen(disk.tmp_path, "w"));
	assert_int_equal(save(&disk, "newer"), 0);
	assert_int_equal(nodelist_file_load(&disk, data, sizeof(data)), 5);
	assert_memory_equal(data, "newer", 5);
	assert_int_equal(unlink(disk.path), 0);
	assert_int_equal(rmdir(dir), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(add_and_remove_test),
		cmocka_unit_test(different_lists_test),
		cmocka_unit_test(wish_ends_test),
		cmocka_unit_test(unknown_node_test),
		cmocka_unit_test(gone_after_fence_test),
		cmocka_unit_test(votes_and_two_node_test),
		cmocka_unit_test(joint_is_not_two_node_test),
		cmocka_unit_test(two_node_differs_test),
		cmocka_unit_test(one_to_two_test),
		cmocka_unit_test(bad_disks_test),
		cmocka_unit_test(late_write_test),
		cmocka_unit_test(was_off_test),
		cmocka_unit_test(begins_with_file_test),
		cmocka_unit_test(blank_and_old_test),
		cmocka_unit_test(node_that_has_answered_keeps_its_table_test),
		cmocka_unit_test(blank_and_old_member_test),
		cmocka_unit_test(full_disk_and_death_test),
		cmocka_unit_test(survivor_says_why_test),
		cmocka_unit_test(blank_says_why_test),
		cmocka_unit_test(cold_with_other_grace_test),
		cmocka_unit_test(changed_while_off_test),
		cmocka_unit_test(stores_again_test),
		cmocka_unit_test(damaged_file_test),
		cmocka_unit_test(other_grace_test),
		cmocka_unit_test(successor_test),
		cmocka_unit_test(disk_test),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
