// SPDX-License-Identifier: GPL-2.0-only
/* Decisions of a lockspace thread in states that the vcs-dlmd model rarely or never reaches. */
#include "vcs-dlmd/space.c"
#include "vcs-dlmd/files.h"
#include "fake_kernel.h"
#include "test.h"

static enum dlm_progress progress;
static bool disks_listed, disk_readable, replayed_orphans;
static int open_error;

void __wrap_give_up(const char *space, const char *why)
{
	mock_assert(false, why, __FILE__, __LINE__);
}

enum dlm_progress __wrap_dlm_progress(const char *space)
{
	return progress;
}

int __wrap_vcs_group_done(struct vcs_group *group, uint64_t round)
{
	return 0;
}

void __wrap_nodes_tidy(void)
{
}

void __wrap_callers_refuse_strangers(void)
{
}

bool __wrap_dlm_add_node(uint32_t nodeid, const struct sockaddr_storage *addr, bool local)
{
	return true;
}

void __wrap_orphans_replay(struct orphans *orphans)
{
	replayed_orphans = true;
}

dev_t __wrap_dlm_device(const char *name, const char *space)
{
	return 1;
}

bool __wrap_disks_are_listed(const char *name, dev_t device, char *why)
{
	strcpy(why, "unlisted disk");
	return disks_listed;
}

bool __wrap_orphans_count(struct orphans *orphans)
{
	return disk_readable;
}

int __wrap_vcs_group_open(struct vcs_group **group, const char *cluster_name, const char *name,
			  const struct vcs_group_options *options,
			  const struct vcs_group_ops *group_ops, void *arg, struct vcs_error *e)
{
	strcpy(e->text, "refused");
	return open_error;
}

static int save_state(void (*pass)(struct handover *h))
{
	struct handover h;

	assert_true(handover_write(&h));
	pass(&h);
	fflush(h.file);
	return fileno(h.file);
}

static void load_state(void (*pass)(struct handover *h), int fd)
{
	struct handover h;

	handover_read(&h, fd);
	pass(&h);
	assert_true(handover_is_whole(&h));
}

#define FIELD(name) { #name, offsetof(struct space, name), sizeof(spaces->name) }

/* D1 */
static void test_handover_preserves_each_field(void **state)
{
	static const struct {
		const char *name;
		size_t offset, size;
	} fields[] = {
		FIELD(name), FIELD(leaves), FIELD(withdraws), FIELD(replayed), FIELD(skipped),
		FIELD(roster), FIELD(failed), FIELD(lost), FIELD(unblocked), FIELD(blocked),
		FIELD(says_blocked), FIELD(recovered), FIELD(orphans.journals),
		FIELD(orphans.has_seen), FIELD(journal.replayed), FIELD(journal.replays),
		FIELD(journal.tell_replayed), FIELD(posix.device), FIELD(posix.untold),
		FIELD(posix.next_untold), FIELD(journal_map),
	}, *field;

	for (field = fields; field < fields + ARRAY_SIZE(fields); field++) {
		struct space *old = new_space();

		memset((char *)old + field->offset, 1, field->size);
		spaces = old;
		load_state(spaces_pass, save_state(spaces_pass));
		assert_ptr_not_equal(spaces, old);
		if (memcmp((char *)spaces + field->offset, (char *)old + field->offset,
			   field->size))
			fail_msg("the handover loses %s", field->name);
	}
}

/* Otherwise the other members would grant POSIX locks that this node holds, or skip a journal. */
static void test_round_ends_after_recovery_and_all_messages(void **state)
{
	static struct dlm_plock_info held;
	unsigned int pending;

	for (pending = 0; pending < 8; pending++) {
		struct space space = {
			.recovers = 7,
			.posix.told = pending & 1 ? &held : NULL,
			.orphans.warns = pending & 2,
		};

		progress = pending & 4 ? DLM_RECOVERS : DLM_RECOVERED;
		look_at_recovery(&space);
		assert_int_equal(space.recovers, pending ? 7 : 0);
	}
}

/* S8: vcs-dlmd replays the journal itself exactly if the DLM cannot name it. */
static void test_unknown_journal_is_not_left_to_gfs2(void **state)
{
	const struct vcs_group_member member = { .incarnation = 9, .withdrawn = true };
	const struct vcs_group_change change = {
		.recovery_seq = 2,
		.members = &member,
		.left = &member,
		.failed = &member,
		.nr_failed = 1,
	};
	enum { INTERRUPTED, OUTGROWN, FINISHED } previous_round;

	for (previous_round = INTERRUPTED; previous_round <= FINISHED; previous_round++) {
		struct space *space = new_space();

		space->roster = (struct roster){ .members = { member }, .nr_members = 1 };
		space->orphans.outgrown = previous_round == OUTGROWN;
		if (previous_round != INTERRUPTED)
			on_finish(NULL, 1, space);
		on_start(NULL, &change, space);
		assert_int_equal(space->lost, previous_round != FINISHED);
		assert_int_equal(space->told.failed[0].withdrawn, previous_round == FINISHED);
	}
}

/* S8: vcs-dlmd must not replay a journal while GFS2 of another member does. */
static void test_mount_leaves_replay_to_a_ready_member(void **state)
{
	assert_true(replay_orphans(&(struct space){ .seeks = true, .orphans.ready = true }));
	assert_false(replayed_orphans);
	assert_true(replay_orphans(&(struct space){ .seeks = true }));
	assert_true(replayed_orphans);
}

/* The view has one member, incarnation 9. */
static void reply_with_view(void)
{
	struct nl_msg *msg = fake_msg(fake_sent_cmd(), true);

	nla_put_u32(msg, VCS_A_STATE, VCS_CLUSTER_MEMBER);
	nla_put_u64(msg, VCS_A_INCARNATION, 9);
	nla_put_u32(msg, VCS_A_ADDRESS, 1);
	fake_push(msg);
	fake_push_done();
}

/* S8: if the DLM knows a failed node, it takes it for one that has left, and replays nothing. */
static void test_fenced_node_is_not_added_again(void **state)
{
	int before_fence, after_fence;

	fake_reset();
	fake_answer(reply_with_view);
	assert_true(nodes_start(cluster, spaces_use));
	before_fence = save_state(nodes_pass);
	assert_true(nodes_part(2, 9));
	after_fence = save_state(nodes_pass);
	load_state(nodes_pass, before_fence);
	assert_true(nodes_follow());
	load_state(nodes_pass, after_fence);
	assert_false(nodes_follow());
}

static void pass_paths_joined(struct handover *h)
{
	PASS(h, (bool){ true });
}

/* R1, D2 */
static void test_mount_preconditions(void **state)
{
	struct space *space = new_space();

	load_state(paths_pass, save_state(pass_paths_joined));
	assert_int_equal(paths_state(), 0);
	disk_readable = true;
	assert_int_equal(enter(space), -EPERM);
	disks_listed = true;
	assert_int_equal(enter(space), 0);
	open_error = -EACCES;
	assert_int_equal(enter(space), -EACCES);
	disk_readable = false;
	assert_int_equal(enter(space), -EIO);
	/* After a handover the filesystem is already mounted. */
	space->roster.nr_members = 1;
	expect_assert_failure(enter(space));
}

/* D2: the model replaces these functions. */
static void test_file_errors_are_reported(void **state)
{
	assert_false(file_put_number(0, "/dev", "full"));
	assert_false(file_put_number(0, "/dev/null", "control"));
	assert_false(folder_make("/dev/null/1"));
	assert_false(folder_drop("/dev/null/1"));
	assert_true(file_may_exist("/dev/null/1"));
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_handover_preserves_each_field),
		cmocka_unit_test(test_round_ends_after_recovery_and_all_messages),
		cmocka_unit_test(test_unknown_journal_is_not_left_to_gfs2),
		cmocka_unit_test(test_mount_leaves_replay_to_a_ready_member),
		cmocka_unit_test(test_fenced_node_is_not_added_again),
		cmocka_unit_test(test_mount_preconditions),
		cmocka_unit_test(test_file_errors_are_reported),
	};

	spaces_start("lockspace-test");
	return cmocka_run_group_tests(tests, NULL, NULL);
}
