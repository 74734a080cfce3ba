// SPDX-License-Identifier: GPL-2.0-only
/* Tests redundant links: the health of a link, and the encoding of links in the nodelist. */
#include "../../cman_plugin/proto/link_health.h"
#include "../../cman_plugin/proto/nodelist.h"
#include "suite.h"

/* Record @rounds heartbeat rounds. Returns how many link faults and recoveries would be logged. */
static u32 run_heartbeats(struct cman_link_health *health, bool delivered, u32 rounds)
{
	u32 logged = 0;

	while (rounds--)
		logged += cman_link_health_update(health, delivered);
	return logged;
}

static void link_failure_and_recovery_are_logged_test(struct kunit *test)
{
	struct cman_link_health health = { };

	KUNIT_EXPECT_EQ(test, run_heartbeats(&health, true, 1) + run_heartbeats(&health, false, 2),
			0);
	KUNIT_EXPECT_EQ(test, health.state, VCS_LINK_UP);
	KUNIT_EXPECT_EQ(test, run_heartbeats(&health, false, 100), 1);
	KUNIT_EXPECT_EQ(test, health.state, VCS_LINK_DOWN);
	KUNIT_EXPECT_EQ(test, run_heartbeats(&health, true, 63), 0);
	KUNIT_EXPECT_EQ(test, health.state, VCS_LINK_UNSTABLE);
	KUNIT_EXPECT_EQ(test, run_heartbeats(&health, true, 1), 1);
	KUNIT_EXPECT_EQ(test, health.state, VCS_LINK_UP);
}

static void flapping_is_logged_once_test(struct kunit *test)
{
	struct cman_link_health health = { };
	u32 logged = 0, i;

	for (i = 0; i < 100; i++)
		logged += run_heartbeats(&health, true, 20) + run_heartbeats(&health, false, 5);
	KUNIT_EXPECT_EQ(test, logged, 1);
}

static void packet_loss_marks_link_unstable_test(struct kunit *test)
{
	struct cman_link_health health = { };
	u32 i;

	for (i = 0; i < 4; i++) {
		run_heartbeats(&health, true, 3);
		KUNIT_EXPECT_EQ(test, health.state, VCS_LINK_UP);
		run_heartbeats(&health, false, 1);
	}
	KUNIT_EXPECT_EQ(test, health.state, VCS_LINK_UNSTABLE);
}

static struct cman_nodelist *make_single_link_nodelist(struct kunit *test)
{
	struct cman_nodelist *nodes = test_alloc(test, sizeof(*nodes));
	u32 i;

	nodes->version = 2;
	for (i = 0; i < 3; i++) {
		cman_nodelist_add(nodes, i + 1, 1);
		nodes->node[i].addr[0] = (struct cman_endpoint){ .ip = { 1, i }, .port = 5440 };
	}
	return nodes;
}

static void multi_link_nodelist_round_trip_test(struct kunit *test)
{
	struct cman_nodelist *in = make_single_link_nodelist(test);
	struct cman_nodelist *out = test_alloc(test, sizeof(*out));
	u8 *buf = test_alloc(test, CMAN_NODELIST_MAX);
	struct cman_writer w = { .p = buf, .max = CMAN_NODELIST_MAX };
	struct cman_reader r;
	size_t len;

	in->failure_timeout_ms = 4000;
	in->node[1].outdated = true;
	in->node[0].addr[1] = (struct cman_endpoint){ .ip = { [10] = 255, 255, 9 }, .port = 5440 };
	in->node[2].addr[3] = (struct cman_endpoint){ .ip = { 0xfd, [15] = 3 }, .port = 5440 };
	cman_nodelist_encode(&w, in);
	r = (struct cman_reader){ .p = buf, .len = w.len };
	KUNIT_ASSERT_TRUE(test, cman_nodelist_decode(&r, out));
	KUNIT_EXPECT_EQ(test, memcmp(in, out, sizeof(*in)), 0);
	for (len = 0; len < w.len; len++) {
		r = (struct cman_reader){ .p = buf, .len = len };
		KUNIT_EXPECT_FALSE(test, cman_nodelist_decode(&r, out));
	}
}

static void timeout_and_links_alter_nodelist_digest_test(struct kunit *test)
{
	struct cman_nodelist *nodes = make_single_link_nodelist(test);
	u64 digest = cman_nodelist_digest(nodes, 0);

	nodes->failure_timeout_ms = 4000;
	KUNIT_EXPECT_NE(test, cman_nodelist_digest(nodes, 0), digest);
	nodes->failure_timeout_ms = 0;
	nodes->node[1].addr[2].port = 5440;
	KUNIT_EXPECT_NE(test, cman_nodelist_digest(nodes, 0), digest);
}

static void duplicate_address_is_detected_test(struct kunit *test)
{
	struct cman_nodelist *nodes = make_single_link_nodelist(test);

	KUNIT_EXPECT_FALSE(test, cman_nodelist_has_duplicate_addr(nodes));
	nodes->node[0].addr[3] = nodes->node[2].addr[0];
	KUNIT_EXPECT_TRUE(test, cman_nodelist_has_duplicate_addr(nodes));
}

static struct kunit_case cman_links_cases[] = {
	KUNIT_CASE(link_failure_and_recovery_are_logged_test),
	KUNIT_CASE(flapping_is_logged_once_test),
	KUNIT_CASE(packet_loss_marks_link_unstable_test),
	KUNIT_CASE(multi_link_nodelist_round_trip_test),
	KUNIT_CASE(timeout_and_links_alter_nodelist_digest_test),
	KUNIT_CASE(duplicate_address_is_detected_test),
	{}
};

VCS_TEST_SUITE(cman_links, cman_links_cases);
