// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests the configuration derived from corosync, the frame format, and the detection of lost nodes.
 */
#include "vcs-corosyncd/frame.h"
#include "vcs-corosyncd/liveness.h"
#include "vcs-corosyncd/config.h"
#include "test.h"

#define GRACE_MS 10000

static struct corosync_conf make_three_node_conf(void)
{
	struct corosync_conf conf = { .nodeid = 7 };

	conf_add_node(&conf, 7, 1);
	conf_add_node(&conf, 9, 2);
	conf_add_node(&conf, 3, 1);
	return conf;
}

static struct cman_config config;
static char reason[CONFIG_ERROR_MAX];

static void assert_config_is_refused(const struct corosync_conf *conf, const char *options,
				     const char *text)
{
	assert_false(config_build(&config, conf, options, GRACE_MS, reason));
	if (!strstr(reason, text))
		fail_msg("got \"%s\", expected \"%s\"", reason, text);
}

static void valid_configuration_is_accepted(void **state)
{
	struct corosync_conf conf = make_three_node_conf();

	conf.wait_for_all = true;
	assert_true(config_build(&config, &conf, "nodeid=7,fence_delay=100", GRACE_MS, reason));
	assert_int_equal(config.nodes.nr, 3);
	assert_int_equal(config.nodes.node[0].nodeid, 3);
	assert_int_equal(config.nodes.node[1].nodeid, 7);
	assert_int_equal(config.nodes.node[2].nodeid, 9);
	assert_int_equal(config.nodes.node[2].votes, 2);
	assert_int_equal(config.nodeid, 7);
	assert_int_equal(config.fence_delay_ms, 100);
	assert_true(config.wait_for_all);
	assert_false(config.reboot_fences);
	/*
	 * The other nodes wait hold_ms before they treat this node as failed. hold_ms must exceed
	 * the time that this node takes to stop after its daemon has died.
	 */
	assert_true(config.hold_ms > BRIDGE_DEADLINE_MS + GRACE_MS);
	assert_true(config.single_decision);
	assert_true(config.discard_on_view_change);
	assert_true(config.early_delivery);
	assert_true(config_build(&config, &conf, "", GRACE_MS, reason));
	assert_int_equal(config.join_wait_ms, 60000);
	assert_true(config_build(&config, &conf, "join_wait=5", GRACE_MS, reason));
	assert_int_equal(config.join_wait_ms, 5000);
	assert_true(config_build(&config, &conf, "reboot_fences=1", GRACE_MS, reason));
	assert_true(config.reboot_fences);
}

static void digest_changes_with_nodelist_or_grace_period(void **state)
{
	struct corosync_conf conf = make_three_node_conf(), other = make_three_node_conf();
	u64 digest;

	assert_true(config_build(&config, &conf, "", GRACE_MS, reason));
	digest = config.nodelist_digest;
	conf.nodeid = 9;
	assert_true(config_build(&config, &conf, "", GRACE_MS, reason));
	assert_true(config.nodelist_digest == digest);
	assert_true(config_build(&config, &conf, "", GRACE_MS + 1, reason));
	assert_false(config.nodelist_digest == digest);
	other.nodes.node[1].votes = 3;
	assert_true(config_build(&config, &other, "", GRACE_MS, reason));
	assert_false(config.nodelist_digest == digest);
	conf_add_node(&conf, 11, 1);
	assert_true(config_build(&config, &conf, "", GRACE_MS, reason));
	assert_false(config.nodelist_digest == digest);
}

static void invalid_configuration_is_refused(void **state)
{
	struct corosync_conf conf = make_three_node_conf(), none = { .nodeid = 7 };
	u32 i;

	assert_config_is_refused(&none, "", "no nodelist");
	none.reload_failed = true;
	assert_config_is_refused(&none, "", "last reload failed");
	assert_config_is_refused(&conf, "nodeid=8", "nodeid=8 differs from corosync's node ID 7");
	assert_config_is_refused(&conf, "two_node=1", "invalid option \"two_node=1\"");
	assert_config_is_refused(&conf, "fence_delay=60001", "invalid option");
	assert_config_is_refused(&conf, "fence_delay=", "invalid option");
	assert_config_is_refused(&conf, "fence_delay=1x", "invalid option");
	assert_config_is_refused(&conf, "reboot_fences=2", "invalid option");
	conf.expected_votes = 4;
	assert_true(config_build(&config, &conf, "", GRACE_MS, reason));
	conf.expected_votes = 3;
	assert_config_is_refused(&conf, "", "expected_votes is 3, but the nodelist has 4 votes");
	conf.expected_votes = 0;
	conf.unsupported_option = "last_man_standing";
	assert_config_is_refused(&conf, "", "last_man_standing can lower the quorum");
	conf.unsupported_option = NULL;
	conf.two_node = true;
	assert_config_is_refused(&conf, "", "two_node");
	conf.two_node = false;
	conf.nodeid = 8;
	assert_config_is_refused(&conf, "", "nodeid: not in the nodelist");
	conf.nodeid = 7;
	conf_add_node(&conf, 7, 1);
	assert_config_is_refused(&conf, "", "duplicate or unsorted node IDs");
	conf = make_three_node_conf();
	conf_add_node(&conf, 0, 1);
	assert_config_is_refused(&conf, "", "has no nodeid");
	conf = make_three_node_conf();
	conf_add_node(&conf, 0x80000000, 1);
	assert_config_is_refused(&conf, "", "nodeid 2147483648 is above 2147483647");
	conf = make_three_node_conf();
	for (i = 0; i < CMAN_NODES_MAX; i++)
		conf_add_node(&conf, 100 + i, 1);
	assert_config_is_refused(&conf, "", "more than 64 nodes");
}

static void cpg_membership_change_identifies_lost_nodes(void **state)
{
	struct corosync_conf conf = make_three_node_conf();
	const u32 all[] = { 3, 7, 9 }, two[] = { 7, 9, 77 };
	const struct cpg_address three[] = { { .nodeid = 3 }, { .nodeid = 7 }, { .nodeid = 9 } };
	struct cpg_address departure = { .nodeid = 3, .reason = CPG_REASON_NODEDOWN };

	assert_true(config_build(&config, &conf, "", GRACE_MS, reason));
	assert_int_equal(nodes_outside_ring(&config, all, 3), 0);
	assert_int_equal(nodes_outside_ring(&config, two, 3), 1);
	assert_int_equal(nodes_outside_ring(&config, NULL, 0), 5);
	assert_int_equal(nodes_lost_from_cpg(&config, three + 1, 2, &departure, 1), 1);
	/* Only the daemon has died: the incarnation may continue with a new daemon. */
	departure.reason = CPG_REASON_PROCDOWN;
	assert_int_equal(nodes_lost_from_cpg(&config, three + 1, 2, &departure, 1), 0);
	departure.reason = CPG_REASON_LEAVE;
	assert_int_equal(nodes_lost_from_cpg(&config, three + 1, 2, &departure, 1), 1);
	/* The node is not lost while the CPG group has another daemon process of that node. */
	assert_int_equal(nodes_lost_from_cpg(&config, three, 3, &departure, 1), 0);
	departure.nodeid = 7;
	assert_int_equal(nodes_lost_from_cpg(&config, NULL, 0, &departure, 1), 0);
	departure.nodeid = 77;
	assert_int_equal(nodes_lost_from_cpg(&config, NULL, 0, &departure, 1), 0);
}

static void invalid_or_misaddressed_frame_is_rejected(void **state)
{
	struct frame in = { .dst = 5, .digest = 77, .incarnation = 99 }, out;
	u8 buf[FRAME_HEADER_LEN + 1];

	frame_encode_header(&in, buf);
	buf[FRAME_HEADER_LEN] = CMAN_MSG_ACCEPT;
	assert_true(frame_decode(&out, buf, sizeof(buf)));
	assert_int_equal(out.dst, 5);
	assert_int_equal(out.incarnation, 99);
	assert_int_equal(out.len, 1);
	assert_true(frame_is_for_node(&out, 0, true));
	assert_false(frame_is_for_node(&out, 1, true));
	/*
	 * A frame from a node with a different nodelist is ignored, because its destination bitmap
	 * refers to that nodelist. A HELLO is still accepted: it is addressed to all nodes.
	 */
	assert_false(frame_is_for_node(&out, 0, false));
	buf[FRAME_HEADER_LEN] = CMAN_MSG_HELLO;
	assert_true(frame_decode(&out, buf, sizeof(buf)));
	assert_true(frame_is_for_node(&out, 1, false));
	assert_false(frame_decode(&out, buf, FRAME_HEADER_LEN));
	assert_false(frame_decode(&out, buf, 3));
	buf[4]++;
	assert_false(frame_decode(&out, buf, sizeof(buf)));
	buf[4]--;
	buf[0]++;
	assert_false(frame_decode(&out, buf, sizeof(buf)));
	in.incarnation = 0;
	frame_encode_header(&in, buf);
	assert_false(frame_decode(&out, buf, sizeof(buf)));
}

/*
 * Sends one message per heartbeat; corosync loops each message back @delay heartbeats later.
 * Returns the heartbeat at which a stall is detected, or @nr if none is.
 */
static u32 run_heartbeats_until_stall(struct loopback *loopback, u32 nr, u32 delay)
{
	u32 n;

	for (n = 0; n < nr; n++) {
		loopback->sent++;
		if (n >= delay)
			assert_false(loopback_mark_received(loopback));
		if (loopback_tick(loopback))
			return n;
	}
	return nr;
}

static void missing_loopback_messages_are_detected_as_stall(void **state)
{
	struct loopback loopback;
	u32 n;

	loopback_init(&loopback, 10);
	assert_false(loopback_is_past_barrier(&loopback));
	assert_int_equal(run_heartbeats_until_stall(&loopback, 100, 5), 100);
	assert_true(loopback_is_past_barrier(&loopback));
	/* corosync stalls. Messages sent before the stall are ignored when they finally arrive. */
	for (n = 1; n < 10; n++)
		assert_int_equal(loopback_tick(&loopback), n == 9);
	assert_true(loopback_is_stalled(&loopback));
	assert_false(loopback_tick(&loopback));
	loopback.sent += 3;
	for (n = 0; n < 5; n++) {
		assert_false(loopback_mark_received(&loopback));
		assert_false(loopback_is_past_barrier(&loopback));
	}
	assert_true(loopback_is_stalled(&loopback));
	assert_true(loopback_mark_received(&loopback));
	assert_true(loopback_is_past_barrier(&loopback));
	assert_false(loopback_is_stalled(&loopback));
	assert_false(loopback_mark_received(&loopback));
	/* A stall is also detected if corosync refuses every message that the daemon sends. */
	loopback_init(&loopback, 10);
	for (n = 1; n <= 10; n++)
		assert_int_equal(loopback_tick(&loopback), n == 10);
}

static void barrier_is_passed_after_all_earlier_messages_loop_back(void **state)
{
	struct loopback loopback;
	u32 n;

	loopback_init(&loopback, 10);
	loopback.sent = 300;
	loopback_set_barrier(&loopback);
	loopback.sent++;
	for (n = 0; n < 300; n++) {
		loopback_mark_received(&loopback);
		assert_false(loopback_is_past_barrier(&loopback));
	}
	loopback_mark_received(&loopback);
	assert_true(loopback_is_past_barrier(&loopback));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(valid_configuration_is_accepted),
		cmocka_unit_test(digest_changes_with_nodelist_or_grace_period),
		cmocka_unit_test(invalid_configuration_is_refused),
		cmocka_unit_test(cpg_membership_change_identifies_lost_nodes),
		cmocka_unit_test(invalid_or_misaddressed_frame_is_rejected),
		cmocka_unit_test(missing_loopback_messages_are_detected_as_stall),
		cmocka_unit_test(barrier_is_passed_after_all_earlier_messages_loop_back),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
