// SPDX-License-Identifier: GPL-2.0-only
/* What corosync says to the configuration of an incarnation; frames; which nodes are lost. */
#include "vcs-corosyncd/frame.h"
#include "vcs-corosyncd/liveness.h"
#include "vcs-corosyncd/config.h"
#include "test.h"

#define GRACE_MS 10000

static struct corosync_conf three(void)
{
	struct corosync_conf conf = { .nodeid = 7 };

	conf_add_node(&conf, 7, 1);
	conf_add_node(&conf, 9, 2);
	conf_add_node(&conf, 3, 1);
	return conf;
}

static struct cman_config config;
static char why[CONFIG_ERROR_MAX];

static void refused(const struct corosync_conf *conf, const char *options,
		    const char *text)
{
	assert_false(config_build(&config, conf, options, GRACE_MS, why));
	if (!strstr(why, text))
		fail_msg("\"%s\" instead of \"%s\"", why, text);
}

static void good_test(void **state)
{
	struct corosync_conf conf = three();

	conf.wait_for_all = true;
	assert_true(config_build(&config, &conf, "nodeid=7,fence_delay=100",
				 GRACE_MS, why));
	assert_int_equal(config.nodes.nr, 3);
	assert_int_equal(config.nodes.node[0].nodeid, 3);
	assert_int_equal(config.nodes.node[1].nodeid, 7);
	assert_int_equal(config.nodes.node[2].nodeid, 9);
	assert_int_equal(config.nodes.node[2].votes, 2);
	assert_int_equal(config.nodeid, 7);
	assert_int_equal(config.fence_delay_ms, 100);
	assert_true(config.wait_for_all);
	assert_false(config.reboot_fences);
	/* The others must wait longer than this node takes to stop. */
	assert_true(config.hold_ms > BRIDGE_DEADLINE_MS + GRACE_MS);
	assert_true(config.single_decision);
	assert_true(config.discard_on_view_change);
	assert_true(config.early_delivery);
	assert_true(config_build(&config, &conf, "", GRACE_MS, why));
	assert_int_equal(config.join_wait_ms, 60000);
	assert_true(config_build(&config, &conf, "join_wait=5", GRACE_MS,
				 why));
	assert_int_equal(config.join_wait_ms, 5000);
	assert_true(config_build(&config, &conf, "reboot_fences=1", GRACE_MS,
				 why));
	assert_true(config.reboot_fences);
}

static void digest_test(void **state)
{
	struct corosync_conf conf = three(), other = three();
	u64 digest;

	assert_true(config_build(&config, &conf, "", GRACE_MS, why));
	digest = config.nodelist_digest;
	conf.nodeid = 9;
	assert_true(config_build(&config, &conf, "", GRACE_MS, why));
	assert_true(config.nodelist_digest == digest);
	assert_true(config_build(&config, &conf, "", GRACE_MS + 1, why));
	assert_false(config.nodelist_digest == digest);
	other.nodes.node[1].votes = 3;
	assert_true(config_build(&config, &other, "", GRACE_MS, why));
	assert_false(config.nodelist_digest == digest);
	conf_add_node(&conf, 11, 1);
	assert_true(config_build(&config, &conf, "", GRACE_MS, why));
	assert_false(config.nodelist_digest == digest);
}

static void refusals_test(void **state)
{
	struct corosync_conf conf = three(), none = { .nodeid = 7 };
	u32 i;

	refused(&none, "", "no nodelist");
	none.reload_failed = true;
	refused(&none, "", "last reload failed");
	refused(&conf, "nodeid=8", "nodeid=8 differs from corosync's node ID 7");
	refused(&conf, "two_node=1", "unknown option \"two_node=1\"");
	refused(&conf, "fence_delay=60001", "unknown option");
	refused(&conf, "fence_delay=", "unknown option");
	refused(&conf, "fence_delay=1x", "unknown option");
	refused(&conf, "reboot_fences=2", "unknown option");
	conf.expected_votes = 4;
	assert_true(config_build(&config, &conf, "", GRACE_MS, why));
	conf.expected_votes = 3;
	refused(&conf, "", "expected_votes is 3, but the nodelist has 4 votes");
	conf.expected_votes = 0;
	conf.unsupported_option = "last_man_standing";
	refused(&conf, "", "last_man_standing can lower the quorum");
	conf.unsupported_option = NULL;
	conf.two_node = true;
	refused(&conf, "", "two_node");
	conf.two_node = false;
	conf.nodeid = 8;
	refused(&conf, "", "nodeid: not in the nodelist");
	conf.nodeid = 7;
	conf_add_node(&conf, 7, 1);
	refused(&conf, "", "duplicate or unsorted node IDs");
	conf = three();
	conf_add_node(&conf, 0, 1);
	refused(&conf, "", "has no nodeid");
	conf = three();
	for (i = 0; i < CMAN_NODES_MAX; i++)
		conf_add_node(&conf, 100 + i, 1);
	refused(&conf, "", "more than 64 nodes");
}

static void ring_test(void **state)
{
	struct corosync_conf conf = three();
	const u32 all[] = { 3, 7, 9 }, two[] = { 7, 9, 77 };
	struct ring_departure gone = { .nodeid = 3, .reason = RING_NODE_DOWN };

	assert_true(config_build(&config, &conf, "", GRACE_MS, why));
	assert_int_equal(ring_absent_nodes(&config, all, 3), 0);
	assert_int_equal(ring_absent_nodes(&config, two, 3), 1);
	assert_int_equal(ring_absent_nodes(&config, NULL, 0), 5);
	assert_int_equal(ring_lost_nodes(&config, two, 3, &gone, 1), 1);
	/* Its daemon alone: the incarnation may go on with another. */
	gone.reason = RING_PROC_DOWN;
	assert_int_equal(ring_lost_nodes(&config, two, 3, &gone, 1), 0);
	gone.reason = RING_LEFT;
	assert_int_equal(ring_lost_nodes(&config, two, 3, &gone, 1), 1);
	/* Another daemon of that node is there. */
	assert_int_equal(ring_lost_nodes(&config, all, 3, &gone, 1), 0);
	gone.nodeid = 7;
	assert_int_equal(ring_lost_nodes(&config, NULL, 0, &gone, 1), 0);
	gone.nodeid = 77;
	assert_int_equal(ring_lost_nodes(&config, NULL, 0, &gone, 1), 0);
}

static void frame_test(void **state)
{
	struct frame in = { .dst = 5, .digest = 77, .incarnation = 99 }, out;
	u8 buf[FRAME_HEADER_LEN + 1];

	frame_encode_header(&in, buf);
	buf[FRAME_HEADER_LEN] = CMAN_MSG_ACCEPT;
	assert_true(frame_decode(&out, buf, sizeof(buf)));
	assert_int_equal(out.dst, 5);
	assert_int_equal(out.incarnation, 99);
	assert_int_equal(out.len, 1);
	assert_true(frame_is_for(&out, 0, true));
	assert_false(frame_is_for(&out, 1, true));
	/* A set of another table means nothing, but a HELLO is for all. */
	assert_false(frame_is_for(&out, 0, false));
	buf[FRAME_HEADER_LEN] = CMAN_MSG_HELLO;
	assert_true(frame_decode(&out, buf, sizeof(buf)));
	assert_true(frame_is_for(&out, 1, false));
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

/* Beats, with one message each, that come back after some more. */
static u32 beats_until_it_stands(struct loopback *pulse, u32 nr, u32 delay)
{
	u32 n;

	for (n = 0; n < nr; n++) {
		pulse->sent++;
		if (n >= delay)
			assert_false(loopback_received(pulse));
		if (loopback_tick(pulse))
			return n;
	}
	return nr;
}

static void pulse_test(void **state)
{
	struct loopback pulse;
	u32 n;

	loopback_init(&pulse, 10);
	assert_false(loopback_past_barrier(&pulse));
	assert_int_equal(beats_until_it_stands(&pulse, 100, 5), 100);
	assert_true(loopback_past_barrier(&pulse));
	/* It stands still: what waited does not count when it comes at last. */
	for (n = 1; n < 10; n++)
		assert_int_equal(loopback_tick(&pulse), n == 9);
	assert_true(loopback_is_stalled(&pulse));
	assert_false(loopback_tick(&pulse));
	pulse.sent += 3;
	for (n = 0; n < 5; n++) {
		assert_false(loopback_received(&pulse));
		assert_false(loopback_past_barrier(&pulse));
	}
	assert_true(loopback_is_stalled(&pulse));
	assert_true(loopback_received(&pulse));
	assert_true(loopback_past_barrier(&pulse));
	assert_false(loopback_is_stalled(&pulse));
	assert_false(loopback_received(&pulse));
	/* It takes nothing: nothing returns. */
	loopback_init(&pulse, 10);
	for (n = 1; n <= 10; n++)
		assert_int_equal(loopback_tick(&pulse), n == 10);
}

/* Who claims again takes no word from before, however many wait. */
static void old_news_test(void **state)
{
	struct loopback pulse;
	u32 n;

	loopback_init(&pulse, 10);
	pulse.sent = 300;
	loopback_set_barrier(&pulse);
	pulse.sent++;
	for (n = 0; n < 300; n++) {
		loopback_received(&pulse);
		assert_false(loopback_past_barrier(&pulse));
	}
	loopback_received(&pulse);
	assert_true(loopback_past_barrier(&pulse));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(good_test),
		cmocka_unit_test(digest_test),
		cmocka_unit_test(refusals_test),
		cmocka_unit_test(ring_test),
		cmocka_unit_test(frame_test),
		cmocka_unit_test(pulse_test),
		cmocka_unit_test(old_news_test),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
