// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests the exit of a network namespace, simulated on init_net. The namespace's clusters are torn
 * down locally without waiting for their listeners, and references to the clusters stay valid.
 */
#include <linux/delay.h>
#include <linux/kthread.h>
#include <linux/slab.h>

#include "tests/kunit/fake.h"
#include "vcs/core/cluster.h"
#include "vcs/membership/leave.h"
#include "suite.h"

static struct spy *observer, *plain;

static int test_init(struct kunit *test)
{
	observer = test_alloc(test, 2 * sizeof(*observer));
	plain = observer + 1;
	return fake_provider_register();
}

static void test_exit(struct kunit *test)
{
	struct vcs_net *vn = vcs_net(&init_net);

	mutex_lock(&vn->lock);
	vn->dead = false;
	mutex_unlock(&vn->lock);
	fake_provider_unregister();
}

static void blocking_cluster_changed(struct vcs_listener *listener, bool quorate)
{
	spy_cluster_changed(listener, quorate);
	wait_for_completion(&fake.unblock);
}

static void exit_does_not_wait_for_callback_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, NULL);
	struct vcs_net *vn = vcs_net(&init_net);

	spy_join(test, cluster, observer, "observer", VCS_LEVEL_OBSERVER);
	spy_expect(test, observer, "view 1;");
	spy_init(plain, "plain", VCS_LEVEL_OBSERVER);
	plain->ops.cluster_changed = blocking_cluster_changed;
	spy_register(test, cluster, plain);
	spy_expect(test, plain, "view 1;");

	vcs_clusters_net_pre_exit(vn);
	KUNIT_EXPECT_EQ(test, -ESHUTDOWN, fake_set_quorate(true));
	KUNIT_EXPECT_EQ(test, -ESHUTDOWN,
			vcs_join_cluster(&init_net, "other", FAKE_PROVIDER,
					 NULL, NULL));
	vcs_clusters_net_exit(vn);
	/* The local teardown has completed, although a callback is still running. */
	KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_LEFT);
	KUNIT_EXPECT_EQ(test, cluster->error, -ENETDOWN);
	KUNIT_EXPECT_EQ(test, fake.leaves, 1);
	KUNIT_EXPECT_PTR_EQ(test, vcs_cluster_net(cluster), NULL);
	KUNIT_EXPECT_TRUE(test, list_empty(&vn->clusters));
	KUNIT_EXPECT_NULL(test, vcs_cluster_get(&init_net, FAKE_CLUSTER));
	spy_expect(test, observer, "evicted;");
	complete(&fake.unblock);
	spy_expect(test, plain, "evicted;");
	KUNIT_EXPECT_TRUE(test, vcs_cluster_is_member(cluster, 1));
	vcs_unregister_listener(&plain->listener);
	vcs_unregister_listener(&observer->listener);
	vcs_cluster_put(cluster);
}

/*
 * Listeners hold a reference to the namespace. If the namespace exits anyway, the node is evicted
 * and does not leave cleanly, so the other members fence it.
 */
static void exit_evicts_stateful_node_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, NULL);
	struct vcs_net *vn = vcs_net(&init_net);
	int before = refcount_read(&init_net.ns.count);

	spy_join(test, cluster, plain, "plain", VCS_LEVEL_FS);
	spy_expect(test, plain, "start 1.1* +1;finish 1.1;");
	KUNIT_EXPECT_EQ(test, refcount_read(&init_net.ns.count), before + 1);
	vcs_clusters_net_pre_exit(vn);
	spy_expect(test, plain, "evicted;");
	KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_EVICTED);
	KUNIT_EXPECT_EQ(test, fake.leaves, 1);
	KUNIT_EXPECT_EQ(test, fake.how, VCS_LEAVE_HOW_FAIL);
	vcs_clusters_net_exit(vn);
	KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_LEFT);
	vcs_unregister_listener(&plain->listener);
	KUNIT_EXPECT_EQ(test, refcount_read(&init_net.ns.count), before);
	KUNIT_EXPECT_EQ(test, fake.leaves, 1);
	vcs_cluster_put(cluster);
}

/* A fence attempt in progress is cancelled and does not delay the exit. */
static void netns_exit_cancels_fence_test(struct kunit *test)
{
	struct vcs_net *vn = vcs_net(&init_net);
	struct vcs_cluster *cluster;

	KUNIT_ASSERT_EQ(test, 0, vcs_register_fence_method(&fake_method));
	cluster = fake_join_as_member(test, "fence=kunit");
	fake_add_and_publish(test, 2);
	fake_fail_and_publish(test, 2);
	fake_method_await_request(test);
	KUNIT_EXPECT_EQ(test, fake.cancels, 0);
	vcs_clusters_net_pre_exit(vn);
	vcs_clusters_net_exit(vn);
	KUNIT_EXPECT_EQ(test, fake.cancels, 1);
	KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_LEFT);
	/* The cancelled attempt leaves the fence pending. */
	KUNIT_EXPECT_TRUE(test, fake_fence_is_pending(cluster, 2, 1));
	/* The fence method has no users left, so this does not block. */
	vcs_unregister_fence_method(&fake_method);
	vcs_cluster_put(cluster);
}

/* The namespace exit waits for the provider's join() to return, and then calls leave(). */
static void exit_waits_for_provider_join_test(struct kunit *test)
{
	struct vcs_net *vn = vcs_net(&init_net);
	struct vcs_cluster *cluster;

	fake.join_ms = 100;
	KUNIT_ASSERT_EQ(test, 0, vcs_join_cluster(&init_net, FAKE_CLUSTER,
						  FAKE_PROVIDER, NULL, NULL));
	cluster = vcs_cluster_get(&init_net, FAKE_CLUSTER);
	KUNIT_ASSERT_NOT_NULL(test, cluster);
	fake_await_state(test, cluster, VCS_CLUSTER_JOINING);
	vcs_clusters_net_pre_exit(vn);
	KUNIT_EXPECT_EQ(test, fake.leaves, 0);
	vcs_clusters_net_exit(vn);
	KUNIT_EXPECT_EQ(test, fake.joins, 1);
	KUNIT_EXPECT_EQ(test, fake.leaves, 1);
	KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_LEFT);
	vcs_cluster_put(cluster);
}

/* The join has not begun, so the provider is never called. */
static void exit_while_loading_provider_skips_join_test(struct kunit *test)
{
	struct vcs_net *vn = vcs_net(&init_net);
	struct vcs_cluster *cluster;

	KUNIT_ASSERT_EQ(test, 0, vcs_join_cluster(&init_net, FAKE_CLUSTER,
						  "nosuch", NULL, NULL));
	cluster = vcs_cluster_get(&init_net, FAKE_CLUSTER);
	vcs_clusters_net_pre_exit(vn);
	vcs_clusters_net_exit(vn);
	if (cluster) {
		KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_LEFT);
		vcs_cluster_put(cluster);
	}
	KUNIT_EXPECT_EQ(test, fake.joins, 0);
}

static struct kunit_case cases[] = {
	KUNIT_CASE(exit_does_not_wait_for_callback_test),
	KUNIT_CASE(exit_evicts_stateful_node_test),
	KUNIT_CASE(netns_exit_cancels_fence_test),
	KUNIT_CASE(exit_waits_for_provider_join_test),
	KUNIT_CASE(exit_while_loading_provider_skips_join_test),
	{}
};

VCS_TEST_SUITE(net_exit, cases, .init = test_init, .exit = test_exit);
