// SPDX-License-Identifier: GPL-2.0-only
/* Tests the attributes in /sys/cluster, and the creation and removal of its directories. */
#include <linux/delay.h>
#include <linux/fs.h>
#include <linux/slab.h>

#include "tests/kunit/fake.h"
#include "vcs/core/cluster.h"
#include "vcs/fence/fence.h"
#include "suite.h"

#define TIMEOUT_MS 2000

static struct file *open_file(const char *format, const char *name)
{
	char path[96];

	snprintf(path, sizeof(path), format, name);
	return filp_open(path, O_RDONLY, 0);
}

/* Sets @text to "" if the file does not exist, and to "-" if it cannot be read. */
static void read_file(const char *root, const char *name, char *text,
		      size_t size)
{
	char format[64];
	struct file *file;
	ssize_t len;
	loff_t pos = 0;

	text[0] = '\0';
	snprintf(format, sizeof(format), "%s/%%s", root);
	file = open_file(format, name);
	if (IS_ERR(file))
		return;
	len = kernel_read(file, text, size - 1, &pos);
	filp_close(file, NULL);
	if (len < 0)
		strscpy(text, "-", size);
	else
		text[len] = '\0';
}

static void expect_attr_in_dir(struct kunit *test, const char *root, const char *name,
			       const char *value)
{
	char text[80] = "";
	int ms;

	for (ms = 0; ms < TIMEOUT_MS; ms++) {
		read_file(root, name, text, sizeof(text));
		if (!strcmp(text, value))
			return;
		usleep_range(900, 1100);
	}
	KUNIT_FAIL(test, "%s/%s is \"%s\", expected \"%s\"", root, name, text,
		   value);
}

static void expect_attr(struct kunit *test, const char *name, const char *value)
{
	expect_attr_in_dir(test, "/sys/cluster/" FAKE_CLUSTER, name, value);
}

static void cluster_attrs_follow_cluster_state_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_begin_join(test, NULL);

	expect_attr(test, "provider", FAKE_PROVIDER "\n");
	expect_attr(test, "state", "joining\n");
	expect_attr(test, "uuid", "\n");
	expect_attr(test, "generation", "0\n");
	expect_attr(test, "local_node", "0\n");
	expect_attr(test, "quorum_reason", "not a member yet\n");
	fake_add_node(1);
	fake_add_node(2);
	KUNIT_EXPECT_EQ(test, 0, fake_publish_view());
	expect_attr(test, "quorum_reason",
		    "the provider has not yet reported quorum for this view\n");
	KUNIT_EXPECT_EQ(test, 0, fake_set_quorate(true));
	expect_attr(test, "state", "member\n");
	expect_attr(test, "generation", "1\n");
	expect_attr(test, "quorate", "1\n");
	expect_attr(test, "quorum_reason", "test\n");
	expect_attr(test, "votes", "2\n");
	expect_attr(test, "expected_votes", "8\n");
	expect_attr(test, "quorum", "1\n");
	expect_attr(test, "local_node", "1\n");
	vcs_provider_lost(cluster, 0, "its daemon is gone");
	expect_attr(test, "quorum_reason", "its daemon is gone\n");
	vcs_provider_resume(cluster);
	expect_attr(test, "quorum_reason", "test\n");
	fake_end_cluster(test, cluster);
	expect_attr(test, "state", "");
}

/* Counts the cluster log entries that contain @text. The log must not have wrapped. */
static u32 count_in_log(struct vcs_cluster *cluster, const char *text)
{
	struct vcs_log_ring *log = cluster->log;
	unsigned long flags;
	u32 i, nr = 0;

	spin_lock_irqsave(&log->lock, flags);
	for (i = 0; i < VCS_LOG_CATEGORIES * VCS_LOG_ENTRIES; i++)
		nr += !!strstr(log->entries[i].text, text);
	spin_unlock_irqrestore(&log->lock, flags);
	return nr;
}

/* An unregistered fence method is reported at join time, before a fence needs it. */
static void fence_method_attrs_show_registration_test(struct kunit *test)
{
	struct vcs_cluster *cluster;

	cluster = fake_begin_join(test, "fence=ups+manual+kunit");
	KUNIT_EXPECT_EQ(test, 1,
			count_in_log(cluster, "fence method \"ups\" not found"));
	KUNIT_EXPECT_EQ(test, 1,
			count_in_log(cluster, "fence method \"kunit\" not found"));
	KUNIT_EXPECT_EQ(test, 2, count_in_log(cluster, "not found; it cannot be used"));
	expect_attr(test, "fence_methods/ups/priority", "1\n");
	expect_attr(test, "fence_methods/ups/registered", "0\n");
	expect_attr(test, "fence_methods/manual/registered", "1\n");
	expect_attr(test, "fence_methods/manual/unfence_state", "none\n");
	expect_attr(test, "fence_methods/kunit/priority", "3\n");
	expect_attr(test, "fence_methods/kunit/registered", "0\n");
	KUNIT_EXPECT_EQ(test, 0, vcs_register_fence_method(&fake_method));
	expect_attr(test, "fence_methods/kunit/registered", "1\n");
	vcs_unregister_fence_method(&fake_method);
	fake_end_cluster(test, cluster);
}

static void unfence_attrs_show_pending_state_test(struct kunit *test)
{
	struct vcs_cluster *cluster =
		fake_join_as_member(test, "fence=ups+manual,disks=a,unfence_agent=1");

	expect_attr(test, "agent_unfence_pending", "1\n");
	expect_attr(test, "fence_methods/ups/unfence_detail",
		    "the fence method's module is not loaded\n");
	expect_attr(test, "fence_methods/ups/unfence_state", "pending\n");
	expect_attr(test, "fence_methods/manual/unfence_state", "none\n");
	fake_end_cluster(test, cluster);
}

static void disks_directory_lists_active_disks_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_begin_join(test, "disks=naa.b+naa.c@removing+t10.A/1");

	expect_attr(test, "disks/0", "naa.b\n");
	expect_attr(test, "disks/1", "t10.A/1\n");
	expect_attr(test, "disks/2", "");
	fake_end_cluster(test, cluster);
	expect_attr(test, "disks/0", "");
}

static void node_directories_follow_view_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, NULL);

	expect_attr(test, "nodes/1/joined_generation", "1\n");
	expect_attr(test, "nodes/1/votes", "1\n");
	expect_attr(test, "nodes/2/state", "");
	fake_add_and_publish(test, 2);
	expect_attr(test, "nodes/2/state", "member\n");
	expect_attr(test, "nodes/2/incarnation", "0000000000000001\n");
	vcs_report_suspect(cluster, 2, true, "silent");
	expect_attr(test, "nodes/2/state", "suspect\n");
	expect_attr(test, "nodes/1/state", "member\n");
	fake_remove_node(2, VCS_LEAVE_CLEAN);
	fake_publish_quorate(test);
	expect_attr(test, "nodes/2/state", "");
	fake_end_cluster(test, cluster);
}

static void listener_directory_exists_while_registered_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, NULL);
	struct spy *spy = test_alloc(test, sizeof(*spy));

	spy_join(test, cluster, spy, "gfs.data", VCS_LEVEL_FS);
	expect_attr(test, "listeners/gfs.data/level", "fs\n");
	expect_attr(test, "listeners/gfs.data/phase", "running\n");
	expect_attr(test, "listeners/gfs.data/waiting_for", "\n");
	vcs_unregister_listener(&spy->listener);
	expect_attr(test, "listeners/gfs.data/level", "");
	fake_end_cluster(test, cluster);
}

/* Each fence has a directory that shows its state and its fence actor. */
static void fence_directory_shows_state_and_actor_test(struct kunit *test)
{
	struct vcs_cluster *cluster;

	KUNIT_ASSERT_EQ(test, 0, vcs_register_fence_method(&fake_method));
	cluster = fake_join_as_member(test, "fence=kunit");
	fake_add_and_publish(test, 2);
	fake_fail_and_publish(test, 2);
	vcs_fence_done(fake_method_await_request(test), VCS_FENCE_SUCCESS, "off");
	expect_attr(test, "fence/2.0000000000000001/state", "fenced\n");
	expect_attr(test, "fence/2.0000000000000001/actor", "1\n");
	expect_attr(test, "fence/3.0000000000000001/state", "");
	fake_end_cluster(test, cluster);
	expect_attr(test, "fence/2.0000000000000001/state", "");
	vcs_unregister_fence_method(&fake_method);
}

static void provider_attrs_show_use_count_test(struct kunit *test)
{
	static const char dir[] =
		"/sys/cluster/providers/" FAKE_PROVIDER;
	struct vcs_cluster *cluster;

	expect_attr_in_dir(test, dir, "in_use", "0\n");
	expect_attr_in_dir(test, dir, "features", "0x1\n");
	cluster = fake_join_as_member(test, NULL);
	expect_attr_in_dir(test, dir, "in_use", "1\n");
	fake_end_cluster(test, cluster);
	expect_attr_in_dir(test, dir, "in_use", "0\n");
}

static void test_exit(struct kunit *test)
{
	fake_provider_unregister();
	expect_attr_in_dir(test, "/sys/cluster/providers/" FAKE_PROVIDER, "in_use", "");
}

static struct kunit_case cases[] = {
	KUNIT_CASE(cluster_attrs_follow_cluster_state_test),
	KUNIT_CASE(fence_method_attrs_show_registration_test),
	KUNIT_CASE(unfence_attrs_show_pending_state_test),
	KUNIT_CASE(disks_directory_lists_active_disks_test),
	KUNIT_CASE(node_directories_follow_view_test),
	KUNIT_CASE(listener_directory_exists_while_registered_test),
	KUNIT_CASE(fence_directory_shows_state_and_actor_test),
	KUNIT_CASE(provider_attrs_show_use_count_test),
	{}
};

VCS_TEST_SUITE(sysfs, cases, .init = fake_init, .exit = test_exit);
