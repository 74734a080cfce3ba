// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests uevents and the work item that sends them. Changes are coalesced. After the local teardown
 * of the cluster, the work item sends nothing and holds no reference.
 */
#include <linux/delay.h>
#include <linux/net.h>
#include <linux/netlink.h>
#include <net/net_namespace.h>

#include "tests/kunit/fake.h"
#include "vcs/membership/leave.h"
#include "vcs/core/cluster.h"
#include "suite.h"

#define TIMEOUT_MS	2000
#define STEPS		5

static struct socket *sock;
static char buffer[2048];
static int length;

/* Returns the next uevent, or "" if there is none. */
static const char *recv_uevent(void)
{
	struct kvec vec = { .iov_base = buffer, .iov_len = sizeof(buffer) - 1 };
	struct msghdr msg = { };

	length = kernel_recvmsg(sock, &msg, &vec, 1, vec.iov_len, MSG_DONTWAIT);
	length = max(length, 0);
	buffer[length] = '\0';
	return buffer;
}

/* Returns the value of the variable @name in the last uevent, or NULL. */
static const char *get_uevent_var(const char *name)
{
	size_t len = strlen(name);
	const char *var;

	for (var = buffer; var < buffer + length; var += strlen(var) + 1)
		if (!strncmp(var, name, len) && var[len] == '=')
			return var + len + 1;
	return NULL;
}

/* Skips to the next uevent whose VCS_EVENT is @event. */
static bool await_uevent(const char *event)
{
	int ms;

	for (ms = 0; ms < TIMEOUT_MS;) {
		if (!*recv_uevent()) {
			usleep_range(900, 1100);
			ms++;
		} else if (get_uevent_var("VCS_EVENT") &&
			   !strcmp(get_uevent_var("VCS_EVENT"), event)) {
			return true;
		}
	}
	return false;
}

static void expect_uevent(struct kunit *test, const char *event, const char *name,
			  const char *value)
{
	bool received = await_uevent(event);

	KUNIT_EXPECT_TRUE_MSG(test, received, "no uevent %s", event);
	if (!received)
		return;
	KUNIT_EXPECT_EQ(test, 0, strncmp(buffer, "change@", 7));
	KUNIT_EXPECT_NOT_NULL(test, get_uevent_var("VCS_CLUSTER"));
	KUNIT_EXPECT_STREQ(test, get_uevent_var("VCS_CLUSTER") ?: "", FAKE_CLUSTER);
	KUNIT_EXPECT_STREQ(test, get_uevent_var(name) ?: "", value);
}

static void cluster_changes_send_uevents_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_begin_join(test, NULL);

	expect_uevent(test, "state", "VCS_STATE", "joining");
	fake_add_and_publish(test, 1);
	expect_uevent(test, "state", "VCS_STATE", "member");
	expect_uevent(test, "view", "VCS_GENERATION", "1");
	expect_uevent(test, "quorum", "VCS_QUORATE", "1");
	KUNIT_EXPECT_EQ(test, 0, fake_set_quorate(false));
	expect_uevent(test, "quorum", "VCS_QUORATE", "0");
	fake_end_cluster(test, cluster);
}

/* The work item reads the current state when it runs, so the last change is never lost. */
static void view_uevents_are_coalesced_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, NULL);
	const char *generation = "";
	int i, received = 0;

	expect_uevent(test, "quorum", "VCS_QUORATE", "1");
	for (i = 0; i < STEPS; i++)
		fake_publish_quorate(test);
	for (i = 0; i < STEPS && strcmp(generation, "6"); i++) {
		if (!await_uevent("view"))
			break;
		received++;
		generation = get_uevent_var("VCS_GENERATION") ?: "";
	}
	KUNIT_EXPECT_STREQ(test, generation, "6");
	KUNIT_EXPECT_LT(test, received, STEPS);
	fake_end_cluster(test, cluster);
}

/* The last uevents report the state "left" and the removal of the sysfs directory. */
static void no_uevents_after_cluster_ends_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, NULL);
	bool left = false, removed = false;
	int ms;

	KUNIT_EXPECT_EQ(test, 0, vcs_cluster_leave(cluster, false));
	/* Two references remain: this test's, and one from the list of torn-down clusters. */
	for (ms = 0; ms < TIMEOUT_MS && kref_read(&cluster->ref) > 2; ms++)
		usleep_range(900, 1100);
	KUNIT_EXPECT_EQ(test, kref_read(&cluster->ref), 2);
	vcs_log(cluster, VCS_LOG_PROVIDER, 0, 0, "too late");
	KUNIT_EXPECT_EQ(test, kref_read(&cluster->ref), 2);
	KUNIT_EXPECT_EQ(test, cluster->notify.pending, 0);
	while (*recv_uevent()) {
		KUNIT_EXPECT_FALSE_MSG(test, removed, "uevent after removal: %s",
				       buffer);
		left |= get_uevent_var("VCS_STATE") &&
			!strcmp(get_uevent_var("VCS_STATE"), "left");
		removed |= !strcmp(buffer, "remove@/cluster/" FAKE_CLUSTER);
	}
	KUNIT_EXPECT_TRUE(test, left);
	KUNIT_EXPECT_TRUE(test, removed);
	vcs_cluster_put(cluster);
}

static int test_init(struct kunit *test)
{
	struct sockaddr_nl group = { .nl_family = AF_NETLINK, .nl_groups = 1 };
	int err;

	err = sock_create_kern(&init_net, PF_NETLINK, SOCK_RAW,
			       NETLINK_KOBJECT_UEVENT, &sock);
	if (err)
		return err;
	err = kernel_bind(sock, (struct sockaddr *)&group, sizeof(group));
	if (err)
		return err;
	return fake_provider_register();
}

static void test_exit(struct kunit *test)
{
	sock_release(sock);
	fake_provider_unregister();
}

static struct kunit_case cases[] = {
	KUNIT_CASE(cluster_changes_send_uevents_test),
	KUNIT_CASE(view_uevents_are_coalesced_test),
	KUNIT_CASE(no_uevents_after_cluster_ends_test),
	{}
};

VCS_TEST_SUITE(notify, cases, .init = test_init, .exit = test_exit);
