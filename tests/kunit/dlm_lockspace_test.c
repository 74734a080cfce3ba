// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests the listener of a lockspace in vcs_dlm. The stubs for the core and the DLM record their
 * calls.
 */
#include <linux/delay.h>
#include <linux/workqueue.h>

#include "vcs_dlm/lockspace.h"
#include "vcs_dlm/nodes.h"
#include "vcs_dlm/plock.h"
#include "suite.h"

#define LOCAL		1
#define REMOTE		2
#define NR_NODES	2
#define INCARNATION	7

static struct world {
	void *ls;
	struct vcs_listener *listener;	/* NULL after unregistration */
	struct vcs_view *view;
	struct vcs_group_member members[NR_NODES];
	struct vcs_change change;
	struct work_struct leave;
	bool withdrawn;			/* GFS2 has withdrawn before @leave */
	bool short_of_memory;		/* every second allocation fails */
	unsigned int nr_allocations;
	int address_error;
	bool has_address;		/* the DLM knows the remote node's address */
	char trace[128];
} *world;

static __printf(1, 2) void record_call(const char *fmt, ...)
{
	size_t len = strlen(world->trace);
	va_list args;

	va_start(args, fmt);
	vscnprintf(world->trace + len, sizeof(world->trace) - len, fmt, args);
	va_end(args);
}

static void expect_calls(struct kunit *test, const char *calls)
{
	KUNIT_EXPECT_STREQ(test, (const char *)world->trace, calls);
	*world->trace = '\0';
}

static bool should_fail_allocation(void)
{
	return world->short_of_memory && ++world->nr_allocations % 2;
}

/* Stubs for the core */

int vcs_register_listener(struct vcs_listener *listener)
{
	world->listener = listener;
	return 0;
}

void vcs_unregister_listener(struct vcs_listener *listener)
{
	world->listener = NULL;
}

int vcs_listener_stopped(struct vcs_listener *listener)
{
	record_call("stopped;");
	return 0;
}

int vcs_listener_done(struct vcs_listener *listener, struct vcs_recovery_id id, int error)
{
	record_call("done %d;", error);
	return 0;
}

int vcs_listener_send(struct vcs_listener *listener, struct vcs_recovery_id id, const void *data,
		      size_t len)
{
	static const char * const names[] = {
		[LS_MSG_SNAPSHOT] = "snapshot", [LS_MSG_READY] = "ready",
		[LS_MSG_REFUSE] = "refuse",
	};
	const struct ls_message_header *header = data;

	if (should_fail_allocation())
		return -ENOMEM;
	record_call("%s;", names[le32_to_cpu(header->type)]);
	return 0;
}

void vcs_listener_set_waiting_for(struct vcs_listener *listener, const char *cause)
{
}

int vcs_fence_node(struct vcs_listener *listener, u32 nodeid, u64 incarnation, const char *reason)
{
	record_call("fence %u.%llu;", nodeid, incarnation);
	return 0;
}

const struct vcs_view *vcs_view_get(const struct vcs_listener *listener)
{
	return world->view;
}

void vcs_view_put(const struct vcs_view *view)
{
}

const struct vcs_member *vcs_view_member(const struct vcs_view *view, u32 nodeid)
{
	return &view->members[nodeid - 1];
}

/* Stubs for the DLM */

/* Like Linux 6.12, keep the node's address even when returning -ENOMEM. */
int dlm_manager_add_node(const struct dlm_manager_node *node)
{
	if (world->address_error)
		return world->address_error;
	if (world->has_address)
		return -EEXIST;
	world->has_address = true;
	if (should_fail_allocation())
		return -ENOMEM;
	record_call("add %d;", node->nodeid);
	return 0;
}

void dlm_manager_abandon_node(int nodeid)
{
}

void dlm_manager_remove_node(int nodeid)
{
	if (!world->short_of_memory)
		record_call("remove %d;", nodeid);
	world->has_address = false;
}

void dlm_manager_stop(dlm_lockspace_t *lockspace)
{
	record_call("stop;");
}

int dlm_manager_start(dlm_lockspace_t *lockspace, const struct dlm_manager_change *change)
{
	if (should_fail_allocation())
		return -ENOMEM;
	record_call("start;");
	return 0;
}

void dlm_manager_join_done(dlm_lockspace_t *lockspace, int error)
{
	record_call("joined %d;", error);
}

/* Helpers that drive a recovery */

/* Prepare a membership change in which nodes 1 to @nr_members are members and the last is new. */
static const struct vcs_change *prepare_change(u32 nr_members)
{
	u32 i;

	for (i = 0; i < nr_members; i++)
		world->members[i].joined = i == nr_members - 1;
	world->change.id.seq++;
	world->change.nr_members = nr_members;
	return &world->change;
}

static void call_listener_start(u32 nr_members)
{
	world->listener->ops->start(world->listener, prepare_change(nr_members));
}

static void deliver_ready(u32 nodeid)
{
	struct ls_message_header ready;

	ls_message_set_header(&ready, LS_MSG_READY);
	world->listener->ops->message(world->listener, nodeid, &ready, sizeof(ready));
}

static void deliver_ready_from_all_members(void)
{
	for (u32 nodeid = 1; nodeid <= world->change.nr_members; nodeid++)
		deliver_ready(nodeid);
}

static void end_dlm_recovery(int error)
{
	lockspace_on_recovered(world->ls, world->change.id.seq, error);
}

/* Returns a message with one lock, on file 0. */
static struct ls_message *make_lock_message(struct kunit *test, enum ls_message_type type)
{
	struct ls_message *message = test_alloc(test, sizeof(*message));

	ls_message_set_header(&message->header, type);
	return message;
}

/*
 * Make the local node the only member, give it a POSIX lock, and then call stop() as if a new
 * member were joining.
 */
static void join_lockspace_and_stop(struct kunit *test)
{
	call_listener_start(1);
	deliver_ready_from_all_members();
	end_dlm_recovery(0);
	world->listener->ops->finish(world->listener);
	world->listener->ops->message(world->listener, LOCAL, make_lock_message(test, LS_MSG_LOCK),
				      ls_message_size(1));
	world->listener->ops->stop(world->listener);
	expect_calls(test, "ready;start;done 0;joined 0;stop;stopped;");
}

static void run_with_both_nodes(struct kunit *test)
{
	call_listener_start(2);
	deliver_ready_from_all_members();
	end_dlm_recovery(0);
	world->listener->ops->finish(world->listener);
	expect_calls(test, "add 2;ready;start;done 0;joined 0;");
}

static void leave_work(struct work_struct *work)
{
	lockspace_leave(world->ls, world->withdrawn);
}

static int world_init(struct kunit *test)
{
	u32 i;

	world = test_alloc(test, sizeof(*world));
	world->view = test_alloc(test, struct_size(world->view, members, NR_NODES));
	world->view->nr_members = NR_NODES;
	for (i = 0; i < NR_NODES; i++) {
		world->view->members[i].nodeid = i + 1;
		world->view->members[i].incarnation = INCARNATION;
		world->members[i].nodeid = i + 1;
		world->members[i].incarnation = INCARNATION;
	}
	world->change.members = world->members;
	world->change.local = world->members;
	INIT_WORK(&world->leave, leave_work);
	return lockspace_join(NULL, "gfs", "kunit", LOCAL, &world->ls);
}

static void world_exit(struct kunit *test)
{
	if (world->listener)
		lockspace_leave(world->ls, false);
	lockspace_release(world->ls);
	nodes_remove_departed(NULL);
}

static void start_retries_after_enomem_test(struct kunit *test)
{
	join_lockspace_and_stop(test);
	world->short_of_memory = true;
	call_listener_start(2);
	expect_calls(test, "add 2;snapshot;ready;");
	deliver_ready_from_all_members();
	expect_calls(test, "start;");
}

static void refusal_is_resent_after_enomem_test(struct kunit *test)
{
	join_lockspace_and_stop(test);
	world->short_of_memory = true;
	world->address_error = -EINVAL;
	call_listener_start(2);
	expect_calls(test, "refuse;");
}

static void incompatible_new_member_fails_its_start_test(struct kunit *test)
{
	call_listener_start(1);
	deliver_ready_from_all_members();
	end_dlm_recovery(-EPROTO);
	expect_calls(test, "ready;start;done -" __stringify(EPROTO) ";");
}

/*
 * An existing member ignores -EPROTO from an incompatible new member, because a failed start would
 * reboot the existing member. Any other error must fail the start, or the group would hang.
 */
static void established_member_ignores_incompatible_member_test(struct kunit *test)
{
	join_lockspace_and_stop(test);
	call_listener_start(2);
	deliver_ready_from_all_members();
	end_dlm_recovery(-EPROTO);
	expect_calls(test, "add 2;snapshot;ready;start;");

	world->listener->ops->stop(world->listener);
	call_listener_start(2);
	deliver_ready_from_all_members();
	end_dlm_recovery(-EIO);
	expect_calls(test, "stop;stopped;snapshot;ready;start;done -" __stringify(EIO) ";");
}

static void pending_leave_does_not_block_recovery_test(struct kunit *test)
{
	struct vcs_listener *listener = world->listener;
	unsigned long begin;

	join_lockspace_and_stop(test);
	call_listener_start(2);
	deliver_ready_from_all_members();
	expect_calls(test, "add 2;snapshot;ready;start;");

	begin = jiffies;
	schedule_work(&world->leave);
	msleep(100);
	KUNIT_EXPECT_NOT_NULL(test, world->listener);
	listener->ops->stop(listener);
	listener->ops->start(listener, prepare_change(2));
	flush_work(&world->leave);
	expect_calls(test, "stop;stopped;");
	KUNIT_EXPECT_LT(test, jiffies - begin, HZ);
}

/*
 * If a start is about to be aborted, the node skips plocks_begin_recovery(), but can still receive
 * snapshots of POSIX locks. A node that is already in the lockspace must ignore these snapshots.
 */
static void plock_snapshot_after_join_is_ignored_test(struct kunit *test)
{
	struct ls_message *snapshot = make_lock_message(test, LS_MSG_SNAPSHOT);
	struct plocks *plocks = test_alloc(test, sizeof(*plocks));

	plocks_init(plocks, world->listener, LOCAL);
	plocks_begin_recovery(plocks, prepare_change(1));
	plocks_receive_msg(plocks, REMOTE, snapshot, ls_message_size(1));
	plocks_finish_recovery(plocks);
	plocks_suspend(plocks);
	KUNIT_EXPECT_EQ(test, plocks_receive_msg(plocks, REMOTE, snapshot, ls_message_size(1)),
			LS_MSG_SNAPSHOT);
	KUNIT_EXPECT_TRUE(test, list_is_singular(&plocks->table.buckets[0].locks));
	plocks_destroy(plocks);
}

/* vcs-dlmd joins the same group at VCS_LEVEL_LOCK, and vcs-gfs2-guard at VCS_LEVEL_USER. */
static void group_excludes_other_users_and_needs_power_fencing_test(struct kunit *test)
{
	KUNIT_EXPECT_STREQ(test, world->listener->name, "dlm:gfs");
	KUNIT_EXPECT_EQ(test, world->listener->level, VCS_LEVEL_FS);
	KUNIT_EXPECT_FALSE(test, world->listener->storage_fence_ok);
	KUNIT_EXPECT_TRUE(test, world->listener->self_fence);
}

static void dlm_starts_when_all_are_ready_and_mount_when_all_are_done_test(struct kunit *test)
{
	/* The message of an aborted recovery does not count. */
	call_listener_start(2);
	deliver_ready(REMOTE);
	world->listener->ops->stop(world->listener);
	call_listener_start(2);
	deliver_ready(LOCAL);
	expect_calls(test, "add 2;ready;stopped;ready;");
	deliver_ready(REMOTE);
	end_dlm_recovery(0);
	expect_calls(test, "start;done 0;");
	world->listener->ops->finish(world->listener);
	expect_calls(test, "joined 0;");
}

static void returned_node_is_not_the_old_member_test(struct kunit *test)
{
	run_with_both_nodes(test);
	world->view->members[REMOTE - 1].incarnation++;
	lockspaces_remove_departed_nodes(world->listener);
	expect_calls(test, "stop;remove 2;");

	/* A start that still lists the old incarnation is skipped. */
	world->listener->ops->stop(world->listener);
	call_listener_start(2);
	expect_calls(test, "stopped;");

	world->listener->ops->stop(world->listener);
	world->members[REMOTE - 1].incarnation++;
	call_listener_start(2);
	expect_calls(test, "stopped;add 2;ready;");
}

static void withdrawal_evicts_the_node_test(struct kunit *test)
{
	run_with_both_nodes(test);
	lockspace_on_fs_state_change(world->ls, DLM_USER_RECOVERING);
	expect_calls(test, "");
	lockspace_on_fs_state_change(world->ls, DLM_USER_FAILING);
	expect_calls(test, "fence 1.7;");
}

/* A clean leave would let the other nodes take the locks while writes are still in flight. */
static void leave_after_withdrawal_waits_for_the_eviction_test(struct kunit *test)
{
	struct vcs_listener *listener = world->listener;

	run_with_both_nodes(test);
	world->withdrawn = true;
	schedule_work(&world->leave);
	msleep(60 * MSEC_PER_SEC);
	expect_calls(test, "fence 1.7;");
	KUNIT_EXPECT_NOT_NULL(test, world->listener);
	listener->ops->ended(listener, -ECONNABORTED);
	flush_work(&world->leave);
	KUNIT_EXPECT_NULL(test, world->listener);
}

static void new_member_learns_the_plocks_and_keeps_those_of_survivors_test(struct kunit *test)
{
	struct plocks *plocks = test_alloc(test, sizeof(*plocks));
	struct list_head *locks = &plocks->table.buckets[0].locks;
	const struct vcs_group_member third = { .nodeid = NR_NODES + 1 };

	plocks_init(plocks, world->listener, LOCAL);
	plocks_begin_recovery(plocks, prepare_change(1));
	plocks_receive_msg(plocks, REMOTE, make_lock_message(test, LS_MSG_SNAPSHOT),
			   ls_message_size(1));
	plocks_finish_recovery(plocks);
	plocks_suspend(plocks);

	world->change.failed = &third;
	world->change.nr_failed = 1;
	plocks_begin_recovery(plocks, prepare_change(2));
	KUNIT_EXPECT_TRUE(test, list_is_singular(locks));
	world->change.failed = &world->members[REMOTE - 1];
	plocks_begin_recovery(plocks, &world->change);
	KUNIT_EXPECT_TRUE(test, list_empty(locks));
	plocks_destroy(plocks);
}

static struct kunit_case cases[] = {
	KUNIT_CASE(group_excludes_other_users_and_needs_power_fencing_test),
	KUNIT_CASE(dlm_starts_when_all_are_ready_and_mount_when_all_are_done_test),
	KUNIT_CASE(returned_node_is_not_the_old_member_test),
	KUNIT_CASE(withdrawal_evicts_the_node_test),
	KUNIT_CASE(leave_after_withdrawal_waits_for_the_eviction_test),
	KUNIT_CASE(new_member_learns_the_plocks_and_keeps_those_of_survivors_test),
	KUNIT_CASE(start_retries_after_enomem_test),
	KUNIT_CASE(refusal_is_resent_after_enomem_test),
	KUNIT_CASE(incompatible_new_member_fails_its_start_test),
	KUNIT_CASE(established_member_ignores_incompatible_member_test),
	KUNIT_CASE(pending_leave_does_not_block_recovery_test),
	KUNIT_CASE(plock_snapshot_after_join_is_ignored_test),
	{}
};

VCS_TEST_SUITE(dlm_lockspace, cases, .init = world_init, .exit = world_exit);
