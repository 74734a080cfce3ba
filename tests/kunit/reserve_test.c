// SPDX-License-Identifier: GPL-2.0-only
/*
 * Checks vcs_reserve against rules R1 to R6 of Documentation/internals/reserve.rst, in virtual
 * time. The local node, node 1, fences node 2.
 */
#include "reserve_world.h"

static void r1_unfence_needs_all_disks(struct kunit *test)
{
	path_b.broken = true;
	join_cluster();
	KUNIT_EXPECT_FALSE(test, world.unfenced);
	KUNIT_EXPECT_FALSE(test, reserve_fence_is_ready(NULL));
	KUNIT_EXPECT_EQ(test, reserve_fence_begin(&world.request), -EOPNOTSUPP);
	path_b.broken = false;
	run_pathd(NULL);
	run_for(PING_MS);
	KUNIT_EXPECT_TRUE(test, world.unfenced);
	/* The key format must not change, because keys stay on the disks across an upgrade. */
	KUNIT_EXPECT_EQ(test, *path_b.key, 0x302000010206c007ULL);
}

static void r1_unfence_waits_for_scsi_good_status(struct kunit *test)
{
	new_path.present = true;
	new_path.in_multipath = true;
	new_path.sense_key = ABORTED_COMMAND;
	join_cluster();
	for (; new_path.sense_key > RECOVERED_ERROR; new_path.sense_key--) {
		run_for(WAIT_MS);
		KUNIT_EXPECT_FALSE(test, world.unfenced);
	}
	new_path.sense_key = 0;
	run_for(WAIT_MS);
	KUNIT_EXPECT_TRUE(test, world.unfenced && *new_path.key && world.a.persists);
}

static void r1_unfence_needs_reboot_permission(struct kunit *test)
{
	world.unfence.may_reboot = false;
	join_cluster();
	KUNIT_EXPECT_FALSE(test, world.unfenced);
}

/* Join and add the first path of disk b, but do not unfence the disk. Returns the disk. */
static struct vcs_reserve_disk join_without_unfencing(struct kunit *test)
{
	union ioctl_arg arg = { .disk.id = 0 };

	reserve_unfence(&world.unfence);
	run_for(WAIT_MS);
	KUNIT_ASSERT_EQ(test, call_ioctl(VCS_RESERVE_GET_DISK, &arg), 0);
	KUNIT_EXPECT_EQ(test, call_path_ioctl(VCS_RESERVE_BEGIN_UNFENCE, arg.disk.id, &path_b),
			-ENOENT);
	KUNIT_ASSERT_EQ(test, call_path_ioctl(VCS_RESERVE_ADD_PATH, arg.disk.id, &path_b),
			VCS_RESERVE_PATH_PENDING);
	return arg.disk;
}

static void r1_only_pathd_unfences_a_disk(struct kunit *test)
{
	struct vcs_reserve_disk disk = join_without_unfencing(test);

	run_for(WAIT_MS);
	KUNIT_EXPECT_EQ(test, *path_b.key, 0);
	KUNIT_EXPECT_EQ(test, disk.detection_ms, 1000);
	KUNIT_EXPECT_EQ(test, call_path_ioctl(VCS_RESERVE_END_UNFENCE, disk.id, &path_b), -EINVAL);

	/* vcs-pathd is killed after its REGISTER. The module still unregisters the key on leave. */
	KUNIT_EXPECT_EQ(test, call_path_ioctl(VCS_RESERVE_BEGIN_UNFENCE, disk.id, &path_b), 0);
	*path_b.key = disk.key;
	leave_cluster(VCS_UNFENCE_END_LEFT);
	KUNIT_EXPECT_EQ(test, *path_b.key, 0);

	/* vcs-pathd cannot complete an unfence operation that it began during an earlier join. */
	join_without_unfencing(test);
	KUNIT_EXPECT_EQ(test, call_path_ioctl(VCS_RESERVE_END_UNFENCE, disk.id, &path_b), -ENOENT);
}

static void set_problem_rejects_unprintable_text(struct kunit *test)
{
	union ioctl_arg arg = { .problem = { join_without_unfencing(test).id, "unfit" } };

	KUNIT_EXPECT_EQ(test, call_ioctl(VCS_RESERVE_SET_PROBLEM, &arg), 0);
	arg.problem.text[0] = '\e';
	KUNIT_EXPECT_EQ(test, call_ioctl(VCS_RESERVE_SET_PROBLEM, &arg), -EINVAL);
	memset(arg.problem.text, 'x', sizeof(arg.problem.text));
	KUNIT_EXPECT_EQ(test, call_ioctl(VCS_RESERVE_SET_PROBLEM, &arg), -EINVAL);
}

static void r5_pathd_cannot_unfence_a_disk_twice(struct kunit *test)
{
	struct vcs_reserve_disk disk = join_without_unfencing(test);

	unfence_through_path(&disk, &path_b);
	KUNIT_EXPECT_EQ(test, call_path_ioctl(VCS_RESERVE_BEGIN_UNFENCE, disk.id, &path_b),
			-EALREADY);
}

/*
 * A REGISTER on one path timed out, so vcs-pathd unfenced the disk through another path. The
 * timed-out REGISTER may still take effect after this node has been fenced. The module must then
 * keep the first path open exclusively (claimed), so that multipath cannot use that path.
 */
static void r5_path_with_late_register_stays_claimed(struct kunit *test)
{
	union ioctl_arg arg = { .disk.id = 0 };

	world.unfence.disks = "a";
	reserve_unfence(&world.unfence);
	run_for(WAIT_MS);
	KUNIT_ASSERT_EQ(test, call_ioctl(VCS_RESERVE_GET_DISK, &arg), 0);
	new_path.present = true;
	new_path.broken = true;
	call_path_ioctl(VCS_RESERVE_ADD_PATH, arg.disk.id, &new_path);
	KUNIT_EXPECT_EQ(test, call_path_ioctl(VCS_RESERVE_BEGIN_UNFENCE, arg.disk.id, &new_path),
			0);
	run_pathd(NULL);
	run_for(WAIT_MS);
	KUNIT_EXPECT_TRUE(test, world.unfenced);
	path_a.broken = true;
	fence_local_node(&world.a);
	*new_path.key = arg.disk.key;
	new_path.broken = false;
	run_for(3 * WAIT_MS);
	KUNIT_EXPECT_TRUE(test, new_path.claimed);
}

static void r1_unregistered_path_in_multipath_blocks_unfence(struct kunit *test)
{
	new_path.present = true;
	new_path.in_multipath = true;
	new_path.broken = true;
	join_cluster();
	KUNIT_EXPECT_FALSE(test, world.unfenced);
	KUNIT_EXPECT_EQ(test, run_pathd(&new_path), VCS_RESERVE_PATH_UNUSABLE);
	new_path.in_multipath = false;
	run_for(WAIT_MS);
	KUNIT_EXPECT_TRUE(test, world.unfenced && new_path.claimed);
}

static void r1_only_clean_leave_unregisters_key(struct kunit *test)
{
	join_cluster();
	leave_cluster(VCS_UNFENCE_END_KEEP);
	KUNIT_EXPECT_TRUE(test, *path_a.key && *path_b.key);
	join_cluster();
	leave_cluster(VCS_UNFENCE_END_LEFT);
	KUNIT_EXPECT_FALSE(test, *path_a.key || *path_b.key);
}

static void r2_unsupported_preempt_fails_at_once(struct kunit *test)
{
	join_cluster();
	world.a.cannot_abort = true;
	KUNIT_EXPECT_EQ(test, fence_peer(test, INCARNATION, 50), VCS_FENCE_FAILED);
}

static void r2_fence_waits_for_preempt_and_abort(struct kunit *test)
{
	join_cluster();
	world.b.abort_ms = WAIT_MS;
	EXPECT_FENCE(test, INCARNATION, VCS_FENCE_STORAGE);
	KUNIT_EXPECT_FALSE(test, world.a.keys[PEER] || world.b.keys[PEER]);
	KUNIT_EXPECT_GE(test, world.result_ms, world.b.aborted_ms);
	KUNIT_EXPECT_GE(test, world.request.lease_ms, OFF_MS);
	/* A repeated fence request checks the disks again. */
	set_peer_key(make_key(2, INCARNATION, 2));
	EXPECT_FENCE(test, INCARNATION, VCS_FENCE_STORAGE);
	KUNIT_EXPECT_FALSE(test, world.a.keys[PEER] || world.b.keys[PEER]);
}

/*
 * The reply to the preempt is lost. The key is gone, but nothing proves that the target's writes
 * were aborted, so the fence fails.
 */
static void r2_lost_preempt_reply_fails_fence(struct kunit *test)
{
	join_cluster();
	path_b.loses_replies = BIT(PREEMPT_AND_ABORT);
	EXPECT_FENCE(test, INCARNATION, VCS_FENCE_FAILED);
	KUNIT_EXPECT_EQ(test, world.b.keys[PEER], 0);
	EXPECT_FENCE(test, INCARNATION, VCS_FENCE_FAILED);
}

/*
 * The first fence was abandoned, and the target has registered the same key again. The second fence
 * must therefore preempt the key again.
 */
static void r2_reregistered_key_is_preempted_again(struct kunit *test)
{
	join_cluster();
	EXPECT_FENCE(test, INCARNATION, VCS_FENCE_STORAGE);
	set_peer_key(make_key(2, INCARNATION, 2));
	path_b.loses_replies = BIT(PREEMPT_AND_ABORT);
	EXPECT_FENCE(test, INCARNATION, VCS_FENCE_FAILED);
}

/*
 * A key list that was read before the preempt must not cause a second preempt. The second preempt
 * would find no key, and the fence could then never succeed.
 */
static void r2_stale_read_keys_reply_is_ignored(struct kunit *test)
{
	join_with_one_disk(test, "a");
	add_new_path();
	path_a.reply_ms = 20;
	for (new_path.reply_ms = 40; new_path.reply_ms <= 120; new_path.reply_ms += 10) {
		set_peer_key(make_key(2, new_path.reply_ms, 1));
		EXPECT_FENCE(test, new_path.reply_ms, VCS_FENCE_STORAGE);
	}
}

static void r2_key_removal_is_verified(struct kunit *test)
{
	join_cluster();
	world.b.keeps_keys = true;
	EXPECT_FENCE(test, INCARNATION, VCS_FENCE_UNKNOWN);
	world.b.truncates = true;
	run_for(WAIT_MS);
	KUNIT_EXPECT_EQ(test, world.result, VCS_FENCE_UNKNOWN);
}

/*
 * If a fence request is cancelled before the reply to READ KEYS arrives, the module does not
 * preempt the key, because the target may have rejoined by then.
 */
static void r2_cancelled_request_preempts_nothing(struct kunit *test)
{
	join_cluster();
	world.request.delay_ms = 300;
	fence_peer(test, INCARNATION, 250);
	path_a.reply_ms = 400;
	run_for(300);
	reserve_fence_cancel(&world.request);
	run_for(3 * WAIT_MS);
	KUNIT_EXPECT_EQ(test, world.a.aborted_ms, 0);
}

static void r2_next_request_reads_the_keys_again(struct kunit *test)
{
	world.unfence.disks = "a";
	world.a.keys[PEER] = make_key(2, INCARNATION, 1);
	join_cluster();
	world.request.delay_ms = 300;
	fence_peer(test, INCARNATION, 250);
	path_a.reply_ms = 400;
	run_for(300);
	reserve_fence_cancel(&world.request);
	/*
	 * The READ KEYS reply for the first request arrives during the fence delay of the second
	 * request.
	 */
	fence_peer(test, INCARNATION, 250);
	KUNIT_EXPECT_EQ(test, world.a.aborted_ms, 0);
}

/*
 * A cancelled fence keeps its entry in the fences[] array while its preempt is still running. If
 * the entry were reused, that preempt could complete the fence of another incarnation.
 */
static void r3_fence_slot_is_not_reused_during_preempt(struct kunit *test)
{
	join_cluster();
	world.a.abort_ms = WAIT_MS;
	fence_peer(test, INCARNATION, 200);
	reserve_fence_cancel(&world.request);
	world.request.delay_ms = WAIT_MS;
	for (u32 i = 1; i < RESERVE_FENCES_MAX; i++)
		fence_peer(test, INCARNATION + i, 0);
	world.request.incarnation++;
	KUNIT_EXPECT_EQ(test, reserve_fence_begin(&world.request), -EOPNOTSUPP);
}

static void r3_key_must_be_found_on_all_disks(struct kunit *test)
{
	join_cluster();
	world.b.keys[PEER] = 0;
	EXPECT_FENCE(test, INCARNATION, VCS_FENCE_FAILED);
	set_peer_key(make_key(2, INCARNATION, 2));
	path_b.broken = true;
	EXPECT_FENCE(test, INCARNATION, VCS_FENCE_FAILED);
	KUNIT_EXPECT_EQ(test, world.a.aborted_ms, 0);
}

/*
 * The peer joined before a disk was removed online, so the disk count in its key is outdated. The
 * fence must succeed nevertheless.
 */
static void r3_disk_count_in_the_key_does_not_affect_a_fence(struct kunit *test)
{
	union ioctl_arg arg = { .disk.id = 0 };

	set_peer_key(make_key(2, INCARNATION, 3));
	join_cluster();
	KUNIT_ASSERT_EQ(test, call_ioctl(VCS_RESERVE_GET_DISK, &arg), 0);
	KUNIT_EXPECT_FALSE(test, arg.disk.flags & VCS_RESERVE_DISK_LIST_AGREED);
	update_disks("a+b");
	KUNIT_ASSERT_EQ(test, call_ioctl(VCS_RESERVE_GET_DISK, &arg), 0);
	KUNIT_EXPECT_TRUE(test, arg.disk.flags & VCS_RESERVE_DISK_LIST_AGREED);
	EXPECT_FENCE(test, INCARNATION, VCS_FENCE_STORAGE);
}

static void r3_fence_includes_new_disk_once_it_is_activating(struct kunit *test)
{
	join_with_one_disk(test, "b");
	path_a.broken = true;
	update_disks("b+a@registering");
	KUNIT_EXPECT_EQ(test, world.state, VCS_UNFENCE_DEGRADED);
	KUNIT_EXPECT_FALSE(test, last_disk_is_registered());
	EXPECT_FENCE(test, INCARNATION, VCS_FENCE_STORAGE);

	path_a.broken = false;
	run_pathd(NULL);
	run_for(WAIT_MS);
	KUNIT_EXPECT_TRUE(test, last_disk_is_registered() && world.a.reserved);
	update_disks("b+a@activating");
	set_peer_key(make_key(2, INCARNATION + 1, 1));
	world.a.abort_ms = 100;
	EXPECT_FENCE(test, INCARNATION + 1, VCS_FENCE_STORAGE);
	KUNIT_EXPECT_FALSE(test, world.a.keys[PEER]);
	/*
	 * The key is preempted in the order of the disks' names, not in the order in which the
	 * disks were added (reserve.rst, R4).
	 */
	KUNIT_EXPECT_GE(test, world.b.aborted_ms, world.a.aborted_ms);
}

static void r3_fence_includes_disk_until_it_is_removed(struct kunit *test)
{
	join_cluster();
	update_disks("b+a@removing");
	EXPECT_FENCE(test, INCARNATION, VCS_FENCE_STORAGE);
	KUNIT_EXPECT_FALSE(test, world.a.keys[PEER]);
	update_disks("b");
	KUNIT_EXPECT_FALSE(test, *path_a.key || path_a.nr_open || world.rebooted_ms);
	world.b.keys[PEER] = make_key(2, INCARNATION + 1, 2);
	EXPECT_FENCE(test, INCARNATION + 1, VCS_FENCE_STORAGE);
}

static void disk_that_is_added_again_keeps_its_new_key(struct kunit *test)
{
	join_cluster();
	path_a.reply_ms = 3 * WAIT_MS;
	run_for(2 * WAIT_MS);
	path_a.reply_ms = 0;
	world.unfence.disks = "b";
	reserve_update_disks(&world.unfence);
	update_disks("b+a@registering");
	run_for(3 * WAIT_MS);
	run_pathd(NULL);
	run_for(WAIT_MS);
	KUNIT_EXPECT_TRUE(test, *path_a.key && !world.rebooted_ms);
}

static void r3_fence_fails_if_target_key_is_ambiguous(struct kunit *test)
{
	world.b.keys[PEER] = make_key(2, INCARNATION + 1, 2);
	join_cluster();
	path_b.reply_ms = 100;
	EXPECT_FENCE(test, 0, VCS_FENCE_FAILED);
	KUNIT_EXPECT_EQ(test, world.a.aborted_ms, 0);
}

static void r3_fence_success_applies_to_one_incarnation(struct kunit *test)
{
	join_cluster();
	EXPECT_FENCE(test, INCARNATION + 1, VCS_FENCE_FAILED);
	EXPECT_FENCE(test, INCARNATION, VCS_FENCE_STORAGE);
	EXPECT_FENCE(test, INCARNATION, VCS_FENCE_STORAGE);
	EXPECT_FENCE(test, INCARNATION + 1, VCS_FENCE_FAILED);
	set_peer_key(make_key(2, INCARNATION + 1, 2));
	EXPECT_FENCE(test, 0, VCS_FENCE_STORAGE);
	EXPECT_FENCE(test, 0, VCS_FENCE_FAILED);
	world.request.nodeid = 3;
	EXPECT_FENCE(test, INCARNATION, VCS_FENCE_FAILED);
}

static void r4_first_disk_is_preempted_first(struct kunit *test)
{
	join_cluster();
	world.a.abort_ms = 100;
	EXPECT_FENCE(test, INCARNATION, VCS_FENCE_STORAGE);
	KUNIT_EXPECT_GE(test, world.b.aborted_ms, world.a.aborted_ms);
}

static void r4_loser_of_fence_race_reboots(struct kunit *test)
{
	join_cluster();
	world.a.abort_ms = 400;
	fence_peer(test, INCARNATION, 200);
	fence_local_node(&world.a);
	run_for(WAIT_MS);
	KUNIT_EXPECT_NE(test, world.rebooted_ms, 0);
	KUNIT_EXPECT_EQ(test, world.result, VCS_FENCE_UNKNOWN);
	KUNIT_EXPECT_NE(test, world.b.keys[PEER], 0);
}

static void r5_no_key_is_registered_without_quorum(struct kunit *test)
{
	world.quorate = false;
	join_cluster();
	KUNIT_EXPECT_FALSE(test, world.unfenced || *path_a.key || *path_b.key);
}

/*
 * Before BEGIN_UNFENCE and again before END_UNFENCE, a majority must freshly confirm that the node
 * is still a member. Another node may have fenced this node just before vcs-pathd read the keys, or
 * just before vcs-pathd registered this node's key.
 */
static void r5_unfence_needs_confirmed_membership(struct kunit *test)
{
	static const unsigned int steps[] = { VCS_RESERVE_BEGIN_UNFENCE, VCS_RESERVE_END_UNFENCE };
	struct vcs_reserve_disk disk = join_without_unfencing(test);

	for (u32 i = 0; i < ARRAY_SIZE(steps); i++) {
		/* This confirmation of membership is one millisecond too old. */
		vcs_fence_confirm_membership(NULL);
		run_for(1);
		world.isolated = true;
		KUNIT_EXPECT_EQ(test, call_path_ioctl(steps[i], disk.id, &path_b), -EAGAIN);
		world.isolated = false;
		KUNIT_EXPECT_EQ(test, call_path_ioctl(steps[i], disk.id, &path_b), 0);
	}
}

static void r5_new_path_stays_claimed_until_an_old_path_replies(struct kunit *test)
{
	join_cluster();
	path_a.broken = true;
	add_new_path();
	KUNIT_EXPECT_TRUE(test, *new_path.key && new_path.registered_claimed);
	KUNIT_EXPECT_FALSE(test, new_path.released);
	path_a.broken = false;
	run_for(WAIT_MS);
	KUNIT_EXPECT_TRUE(test, new_path.released);
}

/*
 * No REGISTER is sent while another command is outstanding on the path. If this node had been
 * fenced and that command were a preempt, the new registration would let the preempt succeed.
 */
static void r5_path_is_not_registered_during_another_command(struct kunit *test)
{
	join_with_one_disk(test, "a");
	add_new_path();
	path_a.reply_ms = 3 * WAIT_MS;
	run_for(WAIT_MS / 2);
	path_a.reply_ms = 0;
	path_a.in_multipath = false;
	*path_a.key = 0;
	run_for(2 * WAIT_MS);
	KUNIT_EXPECT_EQ(test, *path_a.key, 0);
	run_for(2 * WAIT_MS);
	KUNIT_EXPECT_NE(test, *path_a.key, 0);
}

static void r5_confirmed_membership_releases_new_path(struct kunit *test)
{
	join_cluster();
	path_a.broken = true;
	world.quorum_renews = true;
	add_new_path();
	KUNIT_EXPECT_TRUE(test, new_path.released);
}

/*
 * The module does not release a new path to multipath if the lease was last renewed before the
 * REGISTER, because the node may have been fenced between the renewal and the REGISTER.
 */
static void r5_renewal_before_register_keeps_path_claimed(struct kunit *test)
{
	join_cluster();
	path_a.broken = true;
	world.quorum_renews = true;
	run_for(2 * WAIT_MS);
	world.quorum_renews = false;
	add_new_path();
	KUNIT_EXPECT_TRUE(test, *new_path.key && !new_path.released);
}

/*
 * The module does not release a new path to multipath if the view changes between the REGISTER and
 * the confirmation of membership. The node may have been fenced, and may then have become quorate
 * by powering off the other nodes.
 */
static void r5_view_change_keeps_new_path_claimed(struct kunit *test)
{
	join_cluster();
	path_a.broken = true;
	add_new_path();
	world.generation++;
	world.quorum_renews = true;
	run_for(3 * WAIT_MS);
	KUNIT_EXPECT_TRUE(test, *new_path.key && !new_path.released);
}

static void r5_no_register_if_view_changed_since_read_keys(struct kunit *test)
{
	join_cluster();
	path_a.broken = true;
	new_path.present = true;
	new_path.reply_ms = WAIT_MS;
	run_pathd(NULL);
	/* The reply to READ KEYS is on its way. */
	run_for(3 * WAIT_MS / 2);
	fence_local_node(&world.a);
	world.generation++;
	world.quorum_renews = true;
	run_for(OFF_MS);
	KUNIT_EXPECT_EQ(test, *new_path.key, 0);
}

static void r5_path_registered_after_fence_stays_claimed(struct kunit *test)
{
	join_cluster();
	/* A reply from before the fence is still in flight. */
	path_a.reply_ms = WAIT_MS;
	run_for(2 * WAIT_MS);
	world.a.before_register = fence_local_node;
	add_new_path();
	run_for(OFF_MS);
	KUNIT_EXPECT_TRUE(test, *new_path.key && !*path_a.key && !world.unfenced);
	KUNIT_EXPECT_FALSE(test, new_path.released);
}

static void r5_path_stays_claimed_after_lost_register_reply(struct kunit *test)
{
	join_cluster();
	path_a.broken = true;
	new_path.loses_replies = BIT(REGISTER);
	add_new_path();
	KUNIT_EXPECT_TRUE(test, *new_path.key && !new_path.released);
}

/*
 * The node reboots if a path is deleted before its newly registered key has been verified.
 * Otherwise, the path could reappear and be used for I/O before the module opens it exclusively.
 */
static void r5_deleting_a_path_with_an_unverified_key_reboots(struct kunit *test)
{
	join_cluster();
	path_a.broken = true;
	add_new_path();
	delete_new_path();
	KUNIT_EXPECT_NE(test, world.rebooted_ms, 0);
}

static void deleting_a_verified_path_does_not_reboot(struct kunit *test)
{
	join_cluster();
	add_new_path();
	delete_new_path();
	KUNIT_EXPECT_EQ(test, world.rebooted_ms, 0);
}

static void r5_lost_key_is_registered_only_on_a_claimed_path(struct kunit *test)
{
	join_cluster();
	add_new_path();
	new_path.in_multipath = true;
	*new_path.key = 0;
	run_for(3 * WAIT_MS);
	KUNIT_EXPECT_FALSE(test, *new_path.key || world.rebooted_ms || world.unfenced);
	KUNIT_EXPECT_EQ(test, run_pathd(&new_path), VCS_RESERVE_PATH_UNUSABLE);
	new_path.in_multipath = false;
	run_for(2 * WAIT_MS);
	KUNIT_EXPECT_TRUE(test, *new_path.key && !new_path.claimed && world.unfenced);
}

static void r5_path_on_shared_port_is_registered_only_at_join(struct kunit *test)
{
	new_path.port = path_a.port;
	join_cluster();
	add_new_path();
	KUNIT_EXPECT_TRUE(test, !*new_path.key && new_path.claimed);
	leave_cluster(VCS_UNFENCE_END_LEFT);

	/*
	 * During a join, a path is registered even if it shares its port with another path.
	 * Unfencing completes only once that REGISTER is known to have finished.
	 */
	new_path.reply_ms = 10;
	new_path.loses_replies = BIT(REGISTER) | BIT(RESERVE_ACTION);
	new_path.in_multipath = true;
	world.unfenced = false;
	join_cluster();
	new_path.in_multipath = false;
	run_for(WAIT_MS);
	KUNIT_EXPECT_FALSE(test, world.unfenced);
	new_path.loses_replies = 0;
	run_for(WAIT_MS);
	KUNIT_EXPECT_TRUE(test, world.unfenced && *new_path.key);
}

static void full_array_is_reported_during_and_after_join(struct kunit *test)
{
	world.a.full = true;
	new_path.port = path_a.port;
	new_path.present = true;
	new_path.in_multipath = true;
	join_cluster();
	run_for(2 * WAIT_MS);
	KUNIT_EXPECT_FALSE(test, world.unfenced);
	KUNIT_EXPECT_NOT_NULL_MSG(test, strstr(world.text, "no room"), "%s", world.text);
	new_path.in_multipath = false;
	run_for(12 * WAIT_MS);
	KUNIT_EXPECT_EQ(test, world.state, VCS_UNFENCE_DEGRADED);
	KUNIT_EXPECT_NOT_NULL_MSG(test, strstr(world.text, "no room"), "%s", world.text);
}

static void new_path_is_registered_once_array_has_room(struct kunit *test)
{
	join_with_watchdog(test);
	world.a.full = true;
	add_new_path();
	KUNIT_EXPECT_NOT_NULL_MSG(test, strstr(world.text, "no room"), "%s", world.text);
	world.a.full = false;
	run_for(6 * WAIT_MS);
	KUNIT_EXPECT_TRUE(test, *new_path.key && world.a.persists);
	KUNIT_EXPECT_NULL(test, strstr(world.text, "no room"));
}

static void path_that_kept_its_key_is_usable_after_errors(struct kunit *test)
{
	join_cluster();
	path_a.sense_key = ILLEGAL_REQUEST;
	run_for(2 * WAIT_MS);
	path_a.sense_key = 0;
	run_for(3 * WAIT_MS);
	KUNIT_EXPECT_TRUE(test, reserve_fence_is_ready(NULL));

	path_a.sense_key = ILLEGAL_REQUEST;
	path_a.in_multipath = false;
	run_for(2 * WAIT_MS);
	path_a.sense_key = 0;
	run_for(3 * WAIT_MS);
	/* The disk is reported as lost until the path is back in multipath. */
	KUNIT_EXPECT_EQ(test, world.state, VCS_UNFENCE_NO_STORAGE);
	KUNIT_EXPECT_EQ(test, run_pathd(&path_a), VCS_RESERVE_PATH_USABLE);
	run_for(2 * WAIT_MS);
	KUNIT_EXPECT_TRUE(test, reserve_fence_is_ready(NULL));
}

static void missing_key_on_foreign_disk_causes_no_reboot(struct kunit *test)
{
	static struct fake_disk other;

	join_cluster();
	add_new_path();
	other = (struct fake_disk){ .name = "other" };
	new_path.disk = &other;
	new_path.key = &other.keys[NEW_PATH];
	/*
	 * A fence reads the keys before any probe has noticed that the path leads to another disk.
	 */
	path_a.reply_ms = 10;
	EXPECT_FENCE(test, INCARNATION, VCS_FENCE_STORAGE);
	KUNIT_EXPECT_FALSE(test, world.rebooted_ms || *new_path.key);
}

/*
 * A path that unexpectedly leads to a different cluster disk is not used. A preempt through that
 * path would not remove the target's key from the intended disk.
 */
static void r3_path_to_wrong_cluster_disk_is_not_used(struct kunit *test)
{
	world.a.name = "naa.500000000000000A";
	world.a.designator = cpu_to_be64(0x500000000000000a);
	world.unfence.disks = "b+naa.500000000000000A";
	join_cluster();
	new_path.broken = true;
	add_new_path();
	new_path.disk = &world.b;
	new_path.key = path_b.key;
	new_path.broken = false;
	run_for(2 * WAIT_MS);
	KUNIT_EXPECT_FALSE(test, new_path.released);
	new_path.disk = &world.a;
	new_path.key = &world.a.keys[NEW_PATH];
	run_for(2 * WAIT_MS);
	KUNIT_EXPECT_TRUE(test, new_path.released);
}

static void r2_fence_restores_a_released_reservation(struct kunit *test)
{
	join_cluster();
	world.a.reserved = false;
	world.b.reserved = false;
	KUNIT_EXPECT_EQ(test, fence_peer(test, INCARNATION, 50), VCS_FENCE_STORAGE);
	KUNIT_EXPECT_TRUE(test, world.a.reserved && world.b.reserved);
}

static void slow_probes_do_not_starve_a_fence(struct kunit *test)
{
	join_cluster();
	path_a.reply_ms = 600;
	path_b.reply_ms = 600;
	run_for(2 * WAIT_MS);
	KUNIT_EXPECT_EQ(test, fence_peer(test, INCARNATION, OFF_MS), VCS_FENCE_STORAGE);
}

static void disk_recovery_is_reported_immediately(struct kunit *test)
{
	join_with_watchdog(test);
	path_a.reply_ms = 3 * WAIT_MS + PING_MS;
	run_for(3 * WAIT_MS);
	path_a.reply_ms = 0;
	KUNIT_EXPECT_EQ(test, world.state, VCS_UNFENCE_NO_STORAGE);
	for (int i = 0; i < 2 * WAIT_MS && !reserve_fence_is_ready(NULL); i++)
		run_for(1);
	KUNIT_EXPECT_EQ(test, world.state, VCS_UNFENCE_COMPLETE);
}

static void standby_path_renews_lease_but_counts_as_lost_storage(struct kunit *test)
{
	join_with_watchdog(test);
	path_a.standby = true;
	path_b.broken = true;
	run_for(2 * OFF_MS);
	path_b.broken = false;
	run_for(2 * WAIT_MS);
	KUNIT_EXPECT_EQ(test, world.rebooted_ms, 0);
	KUNIT_EXPECT_EQ(test, world.state, VCS_UNFENCE_NO_STORAGE);
}

static void r6_node_without_watchdog_is_only_storage_fenced(struct kunit *test)
{
	set_peer_key(make_key(2, INCARNATION, 2) & ~VCS_RESERVE_KEY_LEASE);
	join_cluster();
	KUNIT_EXPECT_FALSE(test, *path_a.key & VCS_RESERVE_KEY_LEASE);
	EXPECT_FENCE(test, INCARNATION, VCS_FENCE_STORAGE);
	KUNIT_EXPECT_EQ(test, world.request.lease_ms, 0);
	world.request.need_power_off = true;
	KUNIT_EXPECT_EQ(test, fence_peer(test, INCARNATION, 2 * OFF_MS), VCS_FENCE_STORAGE);
}

static void r6_each_power_fence_waits_for_lease_expiry(struct kunit *test)
{
	join_cluster();
	world.b.abort_ms = WAIT_MS / 2;
	world.request.need_power_off = true;
	for (int i = 0; i < 2; i++) {
		KUNIT_EXPECT_EQ(test, fence_peer(test, INCARNATION, OFF_MS - 1), VCS_FENCE_UNKNOWN);
		run_for(WAIT_MS);
		KUNIT_EXPECT_EQ(test, world.result, VCS_FENCE_SUCCESS);
		KUNIT_EXPECT_GE(test, world.result_ms, world.b.aborted_ms + OFF_MS);
	}
}

static void expect_lease_expires(struct kunit *test, u64 start_ms)
{
	run_for(2 * OFF_MS);
	KUNIT_EXPECT_LE(test, world.pinged_ms, start_ms + LAST_PING_MS);
	KUNIT_EXPECT_GT(test, world.rebooted_ms, start_ms);
	KUNIT_EXPECT_LE(test, world.rebooted_ms, start_ms + REBOOT_MS + WAIT_MS);
}

static void r6_lease_expires_without_disk_or_quorum(struct kunit *test)
{
	join_with_watchdog(test);
	KUNIT_EXPECT_TRUE(test, *path_a.key & VCS_RESERVE_KEY_LEASE);
	path_a.broken = true;
	path_b.broken = true;
	world.quorum_renews = true;
	run_for(2 * OFF_MS);
	KUNIT_EXPECT_GE(test, world.pinged_ms, reserve_now_ms() - WAIT_MS);
	world.quorum_renews = false;
	expect_lease_expires(test, reserve_now_ms());
}

/*
 * A disk that is being added or removed does not renew the lease, because another node might skip
 * that disk when fencing this node.
 */
static void r6_disk_being_removed_does_not_renew_lease(struct kunit *test)
{
	join_with_watchdog(test);
	update_disks("b+a@removing");
	path_b.broken = true;
	expect_lease_expires(test, reserve_now_ms());
}

/*
 * The cluster has restarted while its only disk is unreachable, and the administrator replaces that
 * disk. The node, which is still waiting to be unfenced, must not reboot.
 */
static void disk_replacement_before_unfence_does_not_reboot(struct kunit *test)
{
	world.has_watchdog = true;
	world.unfence.disks = "b";
	path_b.broken = true;
	join_cluster();
	update_disks("b+a@registering");
	run_for(OFF_MS);
	update_disks("b+a");
	update_disks("b@removing+a");
	update_disks("b@unregistering+a");
	KUNIT_EXPECT_TRUE(test, world.unfenced && !world.rebooted_ms);
}

/*
 * A node's lease has begun, but the node is not unfenced yet. If no active disk remains to renew
 * the lease, the lease must end without a reboot.
 */
static void disk_removal_before_unfence_does_not_reboot(struct kunit *test)
{
	world.has_watchdog = true;
	path_a.broken = true;
	join_cluster();
	update_disks("b@removing+a");
	run_for(2 * OFF_MS);
	KUNIT_EXPECT_FALSE(test, world.unfenced || world.rebooted_ms);
}

static void slow_probe_reply_does_not_start_lease(struct kunit *test)
{
	world.has_watchdog = true;
	world.unfence.disks = "a";
	set_peer_key(make_key(2, INCARNATION, 1));
	path_a.reply_ms = OFF_MS;
	join_cluster();
	run_for(OFF_MS - 2 * WAIT_MS);
	/* The second probe is slow too, but its reply arrives before a lease would expire. */
	path_a.reply_ms = 2 * WAIT_MS;
	run_for(2 * WAIT_MS);
	path_a.reply_ms = 0;
	run_for(OFF_MS);
	KUNIT_EXPECT_TRUE(test, world.unfenced && !world.rebooted_ms);
}

static void r4_key_lost_on_disk_being_added_causes_no_reboot(struct kunit *test)
{
	join_with_one_disk(test, "b");
	update_disks("b+a@registering");
	fence_local_node(&world.a);
	run_for(2 * WAIT_MS);
	KUNIT_EXPECT_FALSE(test, world.rebooted_ms || last_disk_is_registered());
}

static void r6_lease_runs_from_probe_send_time(struct kunit *test)
{
	u64 start_ms;

	join_with_watchdog(test);
	start_ms = reserve_now_ms();
	path_a.reply_ms = 2 * LAST_PING_MS;
	path_b.reply_ms = 2 * LAST_PING_MS;
	run_for(2 * OFF_MS);
	KUNIT_EXPECT_LE(test, world.pinged_ms, start_ms + WAIT_MS + LAST_PING_MS);
}

static void r6_lease_stays_active_after_unclean_leave(struct kunit *test)
{
	join_with_watchdog(test);
	leave_cluster(VCS_UNFENCE_END_FAILED);
	run_for(OFF_MS);
	path_a.broken = true;
	path_b.broken = true;
	expect_lease_expires(test, reserve_now_ms());
}

/* Two clusters share the watchdog. A join or leave must not affect the other cluster's lease. */
static void r6_lease_is_independent_of_another_cluster(struct kunit *test)
{
	struct vcs_unfence other = { .disks = "c", .detection_ms = 1000, .may_reboot = true };

	join_with_watchdog(test);
	world.cluster = "beta";
	reserve_unfence(&other);
	reserve_unfence_end(&other, VCS_UNFENCE_END_LEFT);
	run_for(OFF_MS);
	KUNIT_EXPECT_GE(test, world.pinged_ms, reserve_now_ms() - WAIT_MS);
	reserve_unfence(&other);
	/* READ KEYS still works, but it does not renew the lease. */
	path_a.loses_replies = BIT(RESERVE_ACTION);
	path_b.loses_replies = BIT(RESERVE_ACTION);
	expect_lease_expires(test, reserve_now_ms());
	reserve_unfence_end(&other, VCS_UNFENCE_END_LEFT);
	world.cluster = NULL;
}

static void r6_fenced_node_reboots(struct kunit *test)
{
	join_cluster();
	leave_cluster(VCS_UNFENCE_END_FAILED);
	KUNIT_EXPECT_EQ(test, world.rebooted_ms, 0);
	fence_local_node(&world.b);
	run_for(2 * WAIT_MS);
	KUNIT_EXPECT_NE(test, world.rebooted_ms, 0);
}

static void r6_lease_needs_a_known_detection_time(struct kunit *test)
{
	world.has_watchdog = true;
	world.unfence.detection_ms = 0;
	join_cluster();
	KUNIT_EXPECT_TRUE(test, world.unfenced && !(*path_a.key & VCS_RESERVE_KEY_LEASE));
}

/*
 * While a disk is being removed, a filesystem may still be mounted on it. The module therefore
 * registers a new path to that disk only if the module can open the path exclusively.
 */
static void r5_only_claimed_path_is_registered_during_disk_removal(struct kunit *test)
{
	join_cluster();
	update_disks("b+a@removing");
	new_path.in_multipath = true;
	add_new_path();
	KUNIT_EXPECT_EQ(test, *new_path.key, 0);
}

/*
 * A new path is released to multipath only if membership is confirmed in the same view in which the
 * path's first REGISTER was sent. Repeating the REGISTER in a later view does not help: the first
 * REGISTER may have put a key on the disk after a fence, and that key would let the second REGISTER
 * succeed.
 */
static void r5_register_retry_in_new_view_keeps_path_claimed(struct kunit *test)
{
	join_cluster();
	path_a.broken = true;
	new_path.loses_replies = BIT(RESERVE_ACTION);
	add_new_path();
	world.generation++;
	world.quorum_renews = true;
	run_for(WAIT_MS);
	new_path.loses_replies = 0;
	run_for(3 * WAIT_MS);
	KUNIT_EXPECT_TRUE(test, *new_path.key && !new_path.released);
}

/*
 * A node is not unfenced before its lease has begun. The node's key tells the other nodes that a
 * watchdog will reset the node after a fence, but the watchdog does so only while the lease runs.
 */
static void r6_node_is_not_unfenced_before_its_lease_begins(struct kunit *test)
{
	world.has_watchdog = true;
	world.unfence.disks = "a";
	path_a.reply_ms = 2 * LAST_PING_MS;
	join_cluster();
	run_for(OFF_MS);
	KUNIT_EXPECT_TRUE(test, *path_a.key && !world.unfenced);
}

static struct kunit_case cases[] = {
	KUNIT_CASE(r1_unfence_needs_all_disks),
	KUNIT_CASE(r1_unfence_waits_for_scsi_good_status),
	KUNIT_CASE(r1_unfence_needs_reboot_permission),
	KUNIT_CASE(r1_only_pathd_unfences_a_disk),
	KUNIT_CASE(set_problem_rejects_unprintable_text),
	KUNIT_CASE(r5_pathd_cannot_unfence_a_disk_twice),
	KUNIT_CASE(r5_path_with_late_register_stays_claimed),
	KUNIT_CASE(r1_unregistered_path_in_multipath_blocks_unfence),
	KUNIT_CASE(r1_only_clean_leave_unregisters_key),
	KUNIT_CASE(r2_unsupported_preempt_fails_at_once),
	KUNIT_CASE(r2_fence_waits_for_preempt_and_abort),
	KUNIT_CASE(r2_lost_preempt_reply_fails_fence),
	KUNIT_CASE(r2_reregistered_key_is_preempted_again),
	KUNIT_CASE(r2_stale_read_keys_reply_is_ignored),
	KUNIT_CASE(r2_key_removal_is_verified),
	KUNIT_CASE(r2_cancelled_request_preempts_nothing),
	KUNIT_CASE(r2_next_request_reads_the_keys_again),
	KUNIT_CASE(r3_fence_slot_is_not_reused_during_preempt),
	KUNIT_CASE(r3_key_must_be_found_on_all_disks),
	KUNIT_CASE(r3_disk_count_in_the_key_does_not_affect_a_fence),
	KUNIT_CASE(r3_fence_includes_new_disk_once_it_is_activating),
	KUNIT_CASE(r3_fence_includes_disk_until_it_is_removed),
	KUNIT_CASE(disk_that_is_added_again_keeps_its_new_key),
	KUNIT_CASE(r3_fence_fails_if_target_key_is_ambiguous),
	KUNIT_CASE(r3_fence_success_applies_to_one_incarnation),
	KUNIT_CASE(r4_first_disk_is_preempted_first),
	KUNIT_CASE(r4_loser_of_fence_race_reboots),
	KUNIT_CASE(r5_no_key_is_registered_without_quorum),
	KUNIT_CASE(r5_unfence_needs_confirmed_membership),
	KUNIT_CASE(r5_new_path_stays_claimed_until_an_old_path_replies),
	KUNIT_CASE(r5_path_is_not_registered_during_another_command),
	KUNIT_CASE(r5_confirmed_membership_releases_new_path),
	KUNIT_CASE(r5_renewal_before_register_keeps_path_claimed),
	KUNIT_CASE(r5_view_change_keeps_new_path_claimed),
	KUNIT_CASE(r5_no_register_if_view_changed_since_read_keys),
	KUNIT_CASE(r5_path_registered_after_fence_stays_claimed),
	KUNIT_CASE(r5_path_stays_claimed_after_lost_register_reply),
	KUNIT_CASE(r5_deleting_a_path_with_an_unverified_key_reboots),
	KUNIT_CASE(deleting_a_verified_path_does_not_reboot),
	KUNIT_CASE(r5_lost_key_is_registered_only_on_a_claimed_path),
	KUNIT_CASE(r5_path_on_shared_port_is_registered_only_at_join),
	KUNIT_CASE(full_array_is_reported_during_and_after_join),
	KUNIT_CASE(new_path_is_registered_once_array_has_room),
	KUNIT_CASE(path_that_kept_its_key_is_usable_after_errors),
	KUNIT_CASE(missing_key_on_foreign_disk_causes_no_reboot),
	KUNIT_CASE(r3_path_to_wrong_cluster_disk_is_not_used),
	KUNIT_CASE(r2_fence_restores_a_released_reservation),
	KUNIT_CASE(slow_probes_do_not_starve_a_fence),
	KUNIT_CASE(disk_recovery_is_reported_immediately),
	KUNIT_CASE(standby_path_renews_lease_but_counts_as_lost_storage),
	KUNIT_CASE(r6_node_without_watchdog_is_only_storage_fenced),
	KUNIT_CASE(r6_each_power_fence_waits_for_lease_expiry),
	KUNIT_CASE(r6_lease_expires_without_disk_or_quorum),
	KUNIT_CASE(r6_disk_being_removed_does_not_renew_lease),
	KUNIT_CASE(disk_replacement_before_unfence_does_not_reboot),
	KUNIT_CASE(disk_removal_before_unfence_does_not_reboot),
	KUNIT_CASE(slow_probe_reply_does_not_start_lease),
	KUNIT_CASE(r4_key_lost_on_disk_being_added_causes_no_reboot),
	KUNIT_CASE(r6_lease_runs_from_probe_send_time),
	KUNIT_CASE(r6_lease_stays_active_after_unclean_leave),
	KUNIT_CASE(r6_lease_is_independent_of_another_cluster),
	KUNIT_CASE(r6_fenced_node_reboots),
	KUNIT_CASE(r6_lease_needs_a_known_detection_time),
	KUNIT_CASE(r5_only_claimed_path_is_registered_during_disk_removal),
	KUNIT_CASE(r5_register_retry_in_new_view_keeps_path_claimed),
	KUNIT_CASE(r6_node_is_not_unfenced_before_its_lease_begins),
	{}
};

VCS_TEST_SUITE(reserve, cases, .init = reserve_test_init, .exit = reserve_test_exit);
