// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests snapshots of the listener, fence and provider lists: their order, empty lists, and lists
 * longer than SPARE_ROWS.
 */
#include <linux/mm.h>
#include <linux/slab.h>

#include "tests/kunit/fake.h"
#include "vcs/admin/listing.h"
#include "vcs/fence/fence.h"
#include "vcs/listener/listener.h"
#include "suite.h"

#define NR_SPIES 12

static const char * const names[NR_SPIES] = {
	"l", "a", "k", "b", "j", "c", "i", "d", "h", "e", "g", "f",
};

static void listener_snapshot_is_sorted_by_name_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, NULL);
	struct vcs_listener_info *infos;
	struct spy *spies;
	u32 i, nr;

	infos = vcs_listing_snapshot(&vcs_listener_listing, cluster, &nr);
	KUNIT_ASSERT_NOT_NULL(test, infos);
	KUNIT_EXPECT_EQ(test, nr, 0);
	kvfree(infos);

	spies = test_alloc(test, NR_SPIES * sizeof(*spies));
	for (i = 0; i < NR_SPIES; i++)
		spy_join(test, cluster, &spies[i], names[i], VCS_LEVEL_FS);
	infos = vcs_listing_snapshot(&vcs_listener_listing, cluster, &nr);
	KUNIT_ASSERT_NOT_NULL(test, infos);
	KUNIT_EXPECT_EQ(test, nr, NR_SPIES);
	for (i = 0; i < nr; i++) {
		KUNIT_EXPECT_EQ(test, infos[i].name[0], 'a' + i);
		KUNIT_EXPECT_EQ(test, infos[i].level, VCS_LEVEL_FS);
	}
	kvfree(infos);
	for (i = 0; i < NR_SPIES; i++)
		vcs_unregister_listener(&spies[i].listener);
	fake_end_cluster(test, cluster);
}

static void fence_snapshot_lists_failed_node_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, "fence=manual");
	struct vcs_fence_info *infos;
	u32 nr;

	infos = vcs_listing_snapshot(&vcs_fence_listing, cluster, &nr);
	KUNIT_ASSERT_NOT_NULL(test, infos);
	KUNIT_EXPECT_EQ(test, nr, 0);
	kvfree(infos);

	fake_add_and_publish(test, 2);
	fake_fail_and_publish(test, 2);
	infos = vcs_listing_snapshot(&vcs_fence_listing, cluster, &nr);
	KUNIT_ASSERT_NOT_NULL(test, infos);
	KUNIT_EXPECT_EQ(test, nr, 1);
	KUNIT_EXPECT_EQ(test, infos[0].nodeid, 2);
	KUNIT_EXPECT_EQ(test, infos[0].incarnation, fake.last_incarnation);
	KUNIT_EXPECT_STREQ(test, infos[0].reason, "failed");
	kvfree(infos);
	fake_end_cluster(test, cluster);
}

static void provider_snapshot_lists_registered_provider_test(struct kunit *test)
{
	struct vcs_cluster *cluster = fake_join_as_member(test, NULL);
	struct vcs_provider_info *infos;
	u32 i, nr;

	infos = vcs_listing_snapshot(&vcs_provider_listing, NULL, &nr);
	KUNIT_ASSERT_NOT_NULL(test, infos);
	for (i = 0; i < nr; i++)
		if (!strcmp(infos[i].name, FAKE_PROVIDER))
			break;
	KUNIT_ASSERT_LT(test, i, nr);
	KUNIT_EXPECT_STREQ(test, infos[i].owner, "kernel");
	KUNIT_EXPECT_EQ(test, infos[i].features, VCS_FEATURE_AGREED_MSGS);
	KUNIT_EXPECT_EQ(test, infos[i].in_use, 1);
	kvfree(infos);
	fake_end_cluster(test, cluster);
}

static struct kunit_case cases[] = {
	KUNIT_CASE(listener_snapshot_is_sorted_by_name_test),
	KUNIT_CASE(fence_snapshot_lists_failed_node_test),
	KUNIT_CASE(provider_snapshot_lists_registered_provider_test),
	{}
};

VCS_TEST_SUITE(listing, cases, .init = fake_init, .exit = fake_exit);
