// SPDX-License-Identifier: GPL-2.0-only
/*
 * Plays lockd and nfsd against the POSIX locks of vcs_dlm and the real VFS. A work item stands in
 * for the group, and for a second node that answers each ask.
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
	struct plock_msg asks[QUEUE_SIZE];
	unsigned int nr_asks, nr_answered;
	struct plock_msg open_ask;	/* the type is 0 if there is none */
	bool remote_has_lock;
	size_t image_bytes;		/* sent to the group, and not yet delivered */
	int owner_refs;		/* its address is the lock owner */
	int granted;		/* the result that lm_grant() has received */
	int grant_error;	/* what it returns */
} *world;

static const struct plock remote_lock = {
	.number = NUMBER, .end = 9, .nodeid = REMOTE, .pid = 99, .exclusive = true,
};

int vcs_listener_send(struct vcs_listener *listener, struct vcs_recovery_id id, const void *data,
		      size_t len)
{
	world->image_bytes += len;
	schedule_delayed_work(&world->delivery, HZ / 10);
	return 0;
}

void transport_open_port(struct transport_port *port)
{
}

void transport_close_port(struct transport_port *port)
{
}

unsigned int transport_idle_ms(u32 nodeid)
{
	return 0;
}

void transport_port_send(struct transport_port *port, u32 nodeid, const void *data, size_t len)
{
	plock_msg_decode(&world->asks[world->nr_asks++ % QUEUE_SIZE], data, len);
	schedule_delayed_work(&world->delivery, HZ / 10);
}

static void answer(struct plock_msg msg)
{
	bool is_busy = world->remote_has_lock && plock_conflicts(&remote_lock, &msg.request);
	struct plock_wire_msg wire;

	if (msg.type == PLOCK_MSG_WITHDRAW)
		world->open_ask.type = 0;
	if (msg.type != PLOCK_MSG_ASK)
		return;
	if (is_busy && msg.request.wait)
		world->open_ask = msg;
	msg.type = is_busy ? PLOCK_MSG_BUSY : PLOCK_MSG_PERMIT;
	msg.blocker = remote_lock;
	plock_msg_encode(&wire, &msg);
	world->plocks.port.receive(&world->plocks.port, REMOTE, &wire, sizeof(wire));
}

static void deliver_messages(struct work_struct *work)
{
	size_t len = xchg(&world->image_bytes, 0);

	while (world->nr_answered != world->nr_asks)
		answer(world->asks[world->nr_answered++ % QUEUE_SIZE]);
	if (len)
		plocks_receive_group_msg(&world->plocks, LOCAL, NULL, len);
}

static void settle(void)
{
	flush_delayed_work(&world->delivery);
}

static void remote_unlock(void)
{
	settle();
	world->remote_has_lock = false;
	answer(world->open_ask);
	world->open_ask.type = 0;
}

static void recover(void)
{
	static const struct vcs_group_member members[] = {
		{ .nodeid = LOCAL }, { .nodeid = REMOTE },
	};
	const struct vcs_change change = {
		.id.seq = world->plocks.epoch + 1,
		.members = members, .local = members, .nr_members = ARRAY_SIZE(members),
	};

	plocks_suspend(&world->plocks);
	plocks_begin_recovery(&world->plocks, &change);
	plocks_finish_recovery(&world->plocks);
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
	world->remote_has_lock = true;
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
	plocks_set_quorate(&world->plocks, true);
	recover();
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
	world->remote_has_lock = true;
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
	recover();
	remote_unlock();
	KUNIT_EXPECT_EQ(test, world->granted, 0);
	expect_locks(test, 1);
}

static void cancel_keeps_the_other_locks_of_the_owner_test(struct kunit *test)
{
	KUNIT_EXPECT_EQ(test, request(&lockd, F_SETLK, F_RDLCK, 0, 15, 15), 0);
	wait_behind_remote_lock(test);
	KUNIT_EXPECT_EQ(test, cancel(), 0);
	remote_unlock();
	KUNIT_EXPECT_EQ(test, world->granted, NOT_CALLED);
	expect_locks(test, 1);
}

static void cancel_overrides_a_grant_test(struct kunit *test)
{
	/* The permit is about to arrive. */
	KUNIT_ASSERT_EQ(test, request(&lockd, F_SETLK, F_WRLCK, FL_SLEEP, 5, 20),
			FILE_LOCK_DEFERRED);
	KUNIT_EXPECT_EQ(test, cancel(), 0);
	expect_locks(test, 0);

	wait_behind_remote_lock(test);
	remote_unlock();
	KUNIT_EXPECT_EQ(test, world->granted, 0);
	KUNIT_EXPECT_EQ(test, cancel(), 0);
	expect_locks(test, 0);
}

static void grant_that_lockd_refuses_is_undone_test(struct kunit *test)
{
	wait_behind_remote_lock(test);
	world->grant_error = -ENOENT;
	remote_unlock();
	expect_locks(test, 0);
}

static void shutdown_fails_a_deferred_request_test(struct kunit *test)
{
	wait_behind_remote_lock(test);
	plocks_shutdown(&world->plocks);
	KUNIT_EXPECT_EQ(test, world->granted, -EIO);
	expect_locks(test, 0);
}

static void nothing_is_granted_without_quorum_test(struct kunit *test)
{
	plocks_set_quorate(&world->plocks, false);
	KUNIT_ASSERT_EQ(test, request(&lockd, F_SETLK, F_WRLCK, FL_SLEEP, 5, 20),
			FILE_LOCK_DEFERRED);
	settle();
	KUNIT_EXPECT_EQ(test, world->granted, NOT_CALLED);
	plocks_set_quorate(&world->plocks, true);
	expect_locks(test, 1);
	KUNIT_EXPECT_EQ(test, world->granted, 0);
}

static void only_image_locks_wait_for_the_group_test(struct kunit *test)
{
	const struct image_locks *images = &world->plocks.images;

	KUNIT_EXPECT_EQ(test, request(NULL, F_SETLK, F_RDLCK, 0, 0, OFFSET_MAX), 0);
	KUNIT_EXPECT_EQ(test, request(NULL, F_SETLK, F_WRLCK, 0, 101, 101), 0);
	KUNIT_EXPECT_EQ(test, request(NULL, F_SETLK, F_RDLCK, 0, 100, 100), 0);
	KUNIT_EXPECT_EQ(test, images->nr_changed, 0);
	KUNIT_EXPECT_EQ(test, request(NULL, F_SETLK, F_RDLCK, 0, 101, 101), 0);
	KUNIT_EXPECT_EQ(test, images->nr_delivered, 1);
	KUNIT_EXPECT_EQ(test, request(NULL, F_SETLK, F_UNLCK, 0, 90, 110), 0);
	KUNIT_EXPECT_EQ(test, images->nr_delivered, 2);
}

static void reported_conflict_has_no_owner_to_release_test(struct kunit *test)
{
	struct file_lock fl;

	world->remote_has_lock = true;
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
	KUNIT_CASE(nothing_is_granted_without_quorum_test),
	KUNIT_CASE(only_image_locks_wait_for_the_group_test),
	KUNIT_CASE(reported_conflict_has_no_owner_to_release_test),
	KUNIT_CASE(locks_of_a_user_are_limited_test),
	KUNIT_CASE(locks_of_the_node_are_limited_test),
	{}
};

VCS_TEST_SUITE(dlm_posix, cases, .init = world_init, .exit = world_exit);
