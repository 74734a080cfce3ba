// SPDX-License-Identifier: GPL-2.0-only
/* Tests the provider's debugfs file. The core calls show() only between join() and leave(). */
#include <linux/fs.h>
#include <linux/kthread.h>
#include <linux/seq_file.h>
#include <linux/uio.h>

#include "tests/kunit/fake.h"
#include "vcs/membership/leave.h"
#include "vcs/core/cluster.h"
#include "suite.h"

static struct file *open_debugfs_file(void)
{
	char path[96];

	snprintf(path, sizeof(path), "/sys/kernel/debug/vcs/%s@%u",
		 FAKE_CLUSTER, init_net.ns.inum);
	return filp_open(path, O_RDONLY, 0);
}

static ssize_t read_debugfs_file(struct file *file, char *text, size_t size)
{
	struct kvec vec = { .iov_base = text, .iov_len = size - 1 };
	struct iov_iter iter;
	struct kiocb iocb;
	ssize_t len;

	init_sync_kiocb(&iocb, file);
	iov_iter_kvec(&iter, READ, &vec, 1, size - 1);
	len = seq_read_iter(&iocb, &iter);
	text[max_t(ssize_t, len, 0)] = '\0';
	return len;
}

static void read_calls_show_until_cluster_ends_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, NULL);
	struct file *file = open_debugfs_file();
	char text[64];

	KUNIT_ASSERT_FALSE(test, IS_ERR(file));
	/*
	 * The file must bypass the debugfs proxy. With the proxy, a leave would wait for a reader
	 * that is blocked in a page fault.
	 */
	KUNIT_EXPECT_PTR_EQ(test, file->f_op->read, &seq_read);
	KUNIT_EXPECT_GT(test, read_debugfs_file(file, text, sizeof(text)), 0);
	KUNIT_EXPECT_STREQ(test, text, "generation: 1\n");
	KUNIT_EXPECT_EQ(test, fake.shows, 1);
	fake_end_cluster(test, cluster);
	/* After the leave, reading fails even though the file is still open. */
	KUNIT_EXPECT_EQ(test, read_debugfs_file(file, text, sizeof(text)), -EIO);
	KUNIT_EXPECT_EQ(test, fake.shows, 1);
	filp_close(file, NULL);
	file = open_debugfs_file();
	KUNIT_EXPECT_TRUE(test, IS_ERR(file));
}

static void no_file_after_failed_join_test(struct kunit *test)
{
	struct vcs_cluster *cluster;
	struct file *file;

	fake.join_error = -EADDRINUSE;
	KUNIT_ASSERT_EQ(test, 0, vcs_join_cluster(&init_net, FAKE_CLUSTER,
						  FAKE_PROVIDER, NULL, NULL));
	cluster = vcs_cluster_get(&init_net, FAKE_CLUSTER);
	if (cluster) {
		fake_await_state(test, cluster, VCS_CLUSTER_LEFT);
		vcs_cluster_put(cluster);
	}
	file = open_debugfs_file();
	KUNIT_EXPECT_TRUE(test, IS_ERR(file));
}

static int reader_thread(void *data)
{
	struct file *file = data;
	char text[64];

	return read_debugfs_file(file, text, sizeof(text)) > 0;
}

static void leave_waits_for_show_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, NULL);
	struct file *file = open_debugfs_file();
	struct task_struct *task;

	KUNIT_ASSERT_FALSE(test, IS_ERR(file));
	fake.hold_show = &fake.unblock;
	task = kthread_create(reader_thread, file, "vcs-reader");
	KUNIT_ASSERT_FALSE(test, IS_ERR(task));
	get_task_struct(task);
	wake_up_process(task);
	wait_for_completion(&fake.in_show);

	KUNIT_EXPECT_EQ(test, 0, vcs_cluster_leave(cluster, false));
	KUNIT_EXPECT_FALSE(test, fake_left_within(100));
	complete(&fake.unblock);
	fake_await_state(test, cluster, VCS_CLUSTER_LEFT);
	KUNIT_EXPECT_EQ(test, fake.leaves, 1);
	KUNIT_EXPECT_FALSE(test, fake.show_after_leave);
	KUNIT_EXPECT_EQ(test, 1, kthread_stop(task));
	put_task_struct(task);
	filp_close(file, NULL);
	vcs_cluster_put(cluster);
}

static struct kunit_case cases[] = {
	KUNIT_CASE(read_calls_show_until_cluster_ends_test),
	KUNIT_CASE(no_file_after_failed_join_test),
	KUNIT_CASE(leave_waits_for_show_test),
	{}
};

VCS_TEST_SUITE(debugfs, cases, .init = fake_init, .exit = fake_exit);
