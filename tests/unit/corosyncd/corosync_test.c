// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests how vcs-corosyncd on node 1 handles the callbacks and the configuration that it gets from
 * corosync's libraries.
 */
#include "vcs-corosyncd/corosync.c"
#include "../cman_plugin/proto/members.h"
#include "world.h"
#include "test.h"

#define STALL_BEATS	10

static const char *option, *iterated;

/* The fake cmap contains one nodelist entry and the key @option. Every key has the value 2. */
cs_error_t cmap_get(cmap_handle_t handle, const char *key, void *value, size_t *len,
		    cmap_value_types_t *type)
{
	*type = CMAP_VALUETYPE_UINT32;
	*(u32 *)value = 2;
	return strcmp(key, option) && strcmp(key, "nodelist.node.0.nodeid") ? CS_ERR_NOT_EXIST :
									      CS_OK;
}

cs_error_t cmap_iter_init(cmap_handle_t handle, const char *prefix, cmap_iter_handle_t *iter)
{
	iterated = prefix;
	*iter = 0;
	return CS_OK;
}

cs_error_t cmap_iter_next(cmap_handle_t handle, cmap_iter_handle_t iter, char *key, size_t *len,
			  cmap_value_types_t *type)
{
	return strstr(option, iterated) || strstr("nodelist.node.0. runtime.config.", iterated) ?
	       CS_OK : CS_ERR_NO_SECTIONS;
}

static bool corosync_option_is_accepted(struct corosync_conf *conf, const char *key)
{
	char reason[CONFIG_ERROR_MAX];

	option = key;
	cs.cmap = 1;
	assert_true(corosync_read_conf(NULL, conf));
	return conf_check(conf, reason);
}

static void options_that_lower_quorum_are_refused(void **state)
{
	static const char * const keys[] = {
		"quorum.last_man_standing", "quorum.auto_tie_breaker", "quorum.allow_downscale",
		"quorum.expected_votes_tracking", "quorum.expected_votes", "quorum.device.votes",
		"config.reload_status",
	};
	struct corosync_conf conf;

	for (size_t i = 0; i < ARRAY_SIZE(keys); i++)
		assert_false(corosync_option_is_accepted(&conf, keys[i]));
	assert_true(corosync_option_is_accepted(&conf, "nodelist.node.0.quorum_votes"));
	assert_int_equal(conf.nodes.node[0].votes, 2);
	assert_true(corosync_option_is_accepted(&conf, "quorum.two_node") && conf.wait_for_all);
	assert_true(corosync_option_is_accepted(&conf, "quorum.wait_for_all") && conf.wait_for_all);
	assert_false(conf.two_node);
}

/*
 * Delivers a message, and returns true if it reaches the state machine. Each step of the state
 * machine draws a random number, so a change of world.random shows that the state machine has run.
 */
static bool message_reaches_state_machine(u32 sender, cman_set dst, u32 grace)
{
	const struct frame frame = {
		.dst = dst, .digest = cman_initial_nodelist_digest(&cs.node->sm) + grace,
		.incarnation = 1,
	};
	u8 data[FRAME_HEADER_LEN + 1] = { [FRAME_HEADER_LEN] = CMAN_MSG_ACCEPTED };
	u64 before = world.random;

	frame_encode_header(&frame, data);
	on_cpg_deliver(0, NULL, sender, cs.pid, data, sizeof(data));
	return world.random != before;
}

static void loop_back_own_message(void)
{
	cs.loopback.sent++;
	assert_false(message_reaches_state_machine(1, 0x7, WORLD_GRACE_MS));
}

static void messages_for_other_nodes_are_dropped(void **state)
{
	assert_true(message_reaches_state_machine(2, 0x1, WORLD_GRACE_MS));
	assert_false(message_reaches_state_machine(2, 0x6, WORLD_GRACE_MS));
	/* The sender has a different nodelist or grace period. */
	assert_false(message_reaches_state_machine(2, 0x1, WORLD_GRACE_MS + 1));
}

/*
 * After the daemon has claimed the bridge, it must drop the messages that corosync queued earlier.
 * An old message could make a dead node look alive.
 */
static void messages_queued_before_bridge_claim_are_dropped(void **state)
{
	corosync_on_bridge_claimed();
	assert_false(message_reaches_state_machine(2, 0x1, WORLD_GRACE_MS));
	loop_back_own_message();
	assert_true(message_reaches_state_machine(2, 0x1, WORLD_GRACE_MS));
}

static void corosync_stall_or_disconnect_clears_quorum(void **state)
{
	on_quorum_change(0, false, 0, 0, NULL);
	assert_false(sim_kernel(0)->quorate);
	on_quorum_change(0, true, 0, 0, NULL);
	for (u32 i = 0; i < STALL_BEATS; i++)
		report_peers_lost_if_stalled();
	assert_false(sim_kernel(0)->quorate || cs.node->corosync_quorate);
	on_quorum_change(0, true, 0, 0, NULL);
	assert_false(cs.node->corosync_quorate);
	loop_back_own_message();
	assert_true(cs.node->corosync_quorate);
	disconnect_all();
	assert_false(cs.node->corosync_quorate);
}

static int setup(void **state)
{
	world_form_cluster(3, false);
	corosync_init(NULL, world.nodes[0], "alpha");
	cs.nodeid = 1;
	cs.joined = true;
	loopback_init(&cs.loopback, STALL_BEATS);
	loop_back_own_message();
	return 0;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(options_that_lower_quorum_are_refused),
		cmocka_unit_test_setup(messages_for_other_nodes_are_dropped, setup),
		cmocka_unit_test_setup(messages_queued_before_bridge_claim_are_dropped, setup),
		cmocka_unit_test_setup(corosync_stall_or_disconnect_clears_quorum, setup),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
