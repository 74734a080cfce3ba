// SPDX-License-Identifier: GPL-2.0-only
/*
 * Plays lockd and nfsd against the POSIX locks of vcs_dlm and the real VFS. A work item stands in
 * for the group, and delivers each message to its sender.
 */
#include <linux/anon_inodes.h>
#include <linux/file.h>
#include <linux/fs.h>
#include <linux/workqueue.h>

#include "vcs_dlm/compat.h"
#include "vcs_dlm/plock.h"
#include "suite.h"

#define LOCAL		1
#define REMOTE		2
#define NUMBER		7
#define QUEUE_SIZE	8
#define NOT_CALLED	1

static struct world {
	struct plocks plocks;
	struct file *file;
	struct delayed_work delivery;
	struct ls_message queue[QUEUE_SIZE];
	unsigned int nr_sent, nr_delivered;
	int owner_refs;		/* its address is the lock owner */
	int granted;		/* the result that lm_grant() has received */
	int grant_error;	/* what it returns */
} *world;

int vcs_listener_send(struct vcs_listener *listener, struct vcs_recovery_id id, const void *data,
		      size_t len)
{
	if (world->nr_sent - world->nr_delivered == QUEUE_SIZE)
		return -EAGAIN;
	memcpy(&world->queue[world->nr_sent++ % QUEUE_SIZE], data, len);
	schedule_delayed_work(&world->delivery, HZ / 10);
	return 0;
}

static void deliver_messages(struct work_struct *work)
{
	for (; world->nr_delivered != world->nr_sent; world->nr_delivered++)
		plocks_receive_msg(&world->plocks, LOCAL,
				   &world->queue[world->nr_delivered % QUEUE_SIZE],
				   ls_message_size(1));
}

static void settle(void)
{
	flush_delayed_work(&world->delivery);
}

/* The remote node locks or unlocks bytes 0 to 9. */
static void remote_request(struct kunit *test, enum ls_message_type type)
{
	const struct plock lock = { .number = NUMBER, .end = 9, .pid = 99, .exclusive = true };
	struct ls_message *message = test_alloc(test, sizeof(*message));

	message->type = cpu_to_le64(type);
	ls_message_set_lock(message, 0, &lock);
	plocks_receive_msg(&world->plocks, REMOTE, message, ls_message_size(1));
}

static fl_owner_t get_owner(fl_owner_t owner)
{
	world->owner_refs++;
	return owner;
}

static void put_owner(fl_owner_t owner)
{
	world->owner_refs--;
}

/* lockd finds its request by these fields. */
static int grant(struct file_lock *fl, int result)
{
	if (FL_FIELD(fl, file) != world->file || FL_FIELD(fl, owner) != &world->owner_refs ||
	    FL_FIELD(fl, pid) != -5 || FL_FIELD(fl, type) != F_WRLCK || fl->fl_start != 5)
		return -ENOENT;
	world->granted = result;
	return world->grant_error;
}

static const struct lock_manager_operations lockd = {
	.lm_get_owner = get_owner, .lm_put_owner = put_owner, .lm_grant = grant,
};

static const struct lock_manager_operations nfsd = {
	.lm_get_owner = get_owner, .lm_put_owner = put_owner,
};

static void init_lock(struct file_lock *fl, const struct lock_manager_operations *ops,
		      unsigned char type, unsigned int flags, loff_t start, loff_t end)
{
	locks_init_lock(fl);
	FL_FIELD(fl, owner) = &world->owner_refs;
	FL_FIELD(fl, pid) = -5;		/* a client may send any value */
	FL_FIELD(fl, file) = world->file;
	FL_FIELD(fl, flags) = FL_POSIX | flags;
	FL_FIELD(fl, type) = type;
	fl->fl_lmops = ops;
	fl->fl_start = start;
	fl->fl_end = end;
}

static int request(const struct lock_manager_operations *ops, int cmd, unsigned char type,
		   unsigned int flags, loff_t start, loff_t end)
{
	struct file_lock fl;
	int ret;

	init_lock(&fl, ops, type, flags, start, end);
	ret = plocks_fcntl(&world->plocks, NUMBER, world->file, cmd, &fl);
	memset(&fl, 0xff, sizeof(fl));
	return ret;
}

/* The VFS takes one reference to the owner for each lock, and so does a deferred request. */
static void expect_locks(struct kunit *test, int nr)
{
	settle();
	KUNIT_EXPECT_EQ(test, world->plocks.table.usage, nr);
	KUNIT_EXPECT_EQ(test, world->owner_refs, nr);
	KUNIT_EXPECT_EQ(test, file_count(world->file), 1);
}

static void wait_behind_remote_lock(struct kunit *test)
{
	remote_request(test, LS_MSG_LOCK);
	KUNIT_ASSERT_EQ(test, request(&lockd, F_SETLK, F_WRLCK, FL_SLEEP, 5, 20),
			FILE_LOCK_DEFERRED);
	settle();
	KUNIT_EXPECT_EQ(test, world->granted, NOT_CALLED);
}

static int cancel(void)
{
	return request(&lockd, F_CANCELLK, F_WRLCK, 0, 5, 20);
}

static const struct file_operations no_operations;

static int world_init(struct kunit *test)
{
	world = test_alloc(test, sizeof(*world));
	world->granted = NOT_CALLED;
	world->file = anon_inode_getfile("locked", &no_operations, NULL, O_RDWR);
	if (IS_ERR(world->file))
		return PTR_ERR(world->file);
	INIT_DELAYED_WORK(&world->delivery, deliver_messages);
	plocks_init(&world->plocks, NULL, "kunit", LOCAL);
	plocks_finish_recovery(&world->plocks);
	return 0;
}

static void world_exit(struct kunit *test)
{
	request(NULL, F_SETLK, F_UNLCK, FL_CLOSE, 0, OFFSET_MAX);
	settle();
	plocks_shutdown(&world->plocks);
	KUNIT_EXPECT_EQ(test, world->owner_refs, 0);
	plocks_destroy(&world->plocks);
	fput(world->file);
}

static void only_blocking_request_of_lockd_is_deferred_test(struct kunit *test)
{
	remote_request(test, LS_MSG_LOCK);
	KUNIT_EXPECT_EQ(test, request(&lockd, F_SETLK, F_WRLCK, 0, 5, 20), -EAGAIN);
	KUNIT_EXPECT_EQ(test, request(&nfsd, F_SETLK, F_WRLCK, FL_SLEEP, 5, 20), -EAGAIN);
	KUNIT_EXPECT_EQ(test, request(&lockd, F_SETLK, F_WRLCK, 0, 10, 20), 0);
	expect_locks(test, 1);
	KUNIT_EXPECT_EQ(test, request(&lockd, F_SETLK, F_UNLCK, 0, 15, 15), 0);
	expect_locks(test, 2);
	KUNIT_EXPECT_EQ(test, world->granted, NOT_CALLED);
}

static void deferred_request_is_granted_after_a_recovery_test(struct kunit *test)
{
	wait_behind_remote_lock(test);
	plocks_suspend(&world->plocks);
	plocks_finish_recovery(&world->plocks);
	settle();
	remote_request(test, LS_MSG_UNLOCK);
	KUNIT_EXPECT_EQ(test, world->granted, 0);
	expect_locks(test, 1);
}

static void cancel_keeps_the_other_locks_of_the_owner_test(struct kunit *test)
{
	KUNIT_EXPECT_EQ(test, request(&lockd, F_SETLK, F_RDLCK, 0, 15, 15), 0);
	wait_behind_remote_lock(test);
	KUNIT_EXPECT_EQ(test, cancel(), 0);
	remote_request(test, LS_MSG_UNLOCK);
	KUNIT_EXPECT_EQ(test, world->granted, NOT_CALLED);
	expect_locks(test, 1);
}

static void cancel_overrides_a_grant_test(struct kunit *test)
{
	/* The request is still in flight, and will be granted at once. */
	KUNIT_ASSERT_EQ(test, request(&lockd, F_SETLK, F_WRLCK, FL_SLEEP, 5, 20),
			FILE_LOCK_DEFERRED);
	KUNIT_EXPECT_EQ(test, cancel(), 0);
	expect_locks(test, 0);

	wait_behind_remote_lock(test);
	remote_request(test, LS_MSG_UNLOCK);
	KUNIT_EXPECT_EQ(test, world->granted, 0);
	KUNIT_EXPECT_EQ(test, cancel(), 0);
	expect_locks(test, 0);
}

static void grant_that_lockd_refuses_is_undone_test(struct kunit *test)
{
	wait_behind_remote_lock(test);
	world->grant_error = -ENOENT;
	remote_request(test, LS_MSG_UNLOCK);
	expect_locks(test, 0);
}

static void shutdown_fails_a_deferred_request_test(struct kunit *test)
{
	wait_behind_remote_lock(test);
	plocks_shutdown(&world->plocks);
	KUNIT_EXPECT_EQ(test, world->granted, -EIO);
	expect_locks(test, 0);
}

static void reported_conflict_has_no_owner_to_release_test(struct kunit *test)
{
	struct file_lock fl;

	remote_request(test, LS_MSG_LOCK);
	init_lock(&fl, &lockd, F_RDLCK, 0, 5, 20);
	KUNIT_EXPECT_EQ(test, plocks_fcntl(&world->plocks, NUMBER, world->file, F_GETLK, &fl), 0);
	KUNIT_EXPECT_TRUE(test, FL_FIELD(&fl, type) == F_WRLCK && FL_FIELD(&fl, pid) == -99 &&
			  fl.fl_start == 0 && fl.fl_end == 9);
	KUNIT_EXPECT_NULL(test, fl.fl_lmops);
}

/* Pretend that @uid has so many locks that there is room for just one more. */
static void check_limit(struct kunit *test, u32 uid, int limit)
{
	struct plock_table *table = &world->plocks.table;

	plock_table_charge(table, uid, limit - 1);
	KUNIT_EXPECT_EQ(test, request(&nfsd, F_SETLK, F_WRLCK, 0, 0, 9), 0);
	KUNIT_EXPECT_EQ(test, request(&nfsd, F_SETLK, F_WRLCK, 0, 20, 29), -ENOLCK);
	/* There is room again as soon as close() has returned. */
	KUNIT_EXPECT_EQ(test, request(NULL, F_SETLK, F_UNLCK, FL_CLOSE, 0, OFFSET_MAX), 0);
	KUNIT_EXPECT_EQ(test, request(&nfsd, F_SETLK, F_WRLCK, 0, 20, 29), 0);

	plock_table_charge(table, uid, limit - 1);
	KUNIT_EXPECT_EQ(test, request(&nfsd, F_SETLK, F_UNLCK, 0, 22, 22), 0);
	KUNIT_EXPECT_EQ(test, request(&nfsd, F_SETLK, F_UNLCK, 0, 25, 25), -ENOLCK);
	KUNIT_EXPECT_EQ(test, request(&nfsd, F_SETLK, F_UNLCK, 0, 25, 29), 0);
	plock_table_charge(table, uid, -2 * (limit - 1));
	expect_locks(test, 2);
}

static void locks_of_a_user_are_limited_test(struct kunit *test)
{
	check_limit(test, 0, 10000);
}

static void locks_of_the_node_are_limited_test(struct kunit *test)
{
	check_limit(test, 1000, 30000);
}

static struct kunit_case cases[] = {
	KUNIT_CASE(only_blocking_request_of_lockd_is_deferred_test),
	KUNIT_CASE(deferred_request_is_granted_after_a_recovery_test),
	KUNIT_CASE(cancel_keeps_the_other_locks_of_the_owner_test),
	KUNIT_CASE(cancel_overrides_a_grant_test),
	KUNIT_CASE(grant_that_lockd_refuses_is_undone_test),
	KUNIT_CASE(shutdown_fails_a_deferred_request_test),
	KUNIT_CASE(reported_conflict_has_no_owner_to_release_test),
	KUNIT_CASE(locks_of_a_user_are_limited_test),
	KUNIT_CASE(locks_of_the_node_are_limited_test),
	{}
};

VCS_TEST_SUITE(dlm_posix, cases, .init = world_init, .exit = world_exit);
