// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests that a mount is refused unless the kernel's nodelist can be read and matches the bootstrap
 * record, which lists the cluster's previous members.
 */
#include <errno.h>
#include <libvcs.h>
#include <stdarg.h>
#include <stdio.h>
#include "lib/cluster/bootstrap_record.h"
#include "lib/cluster/nodelist.h"
#include "vcs-dlmd/kmsg.h"
#include "vcs-dlmd/nodelist_check.h"
#include "fake_kernel.h"
#include "test.h"

static int failing_cmd, failure;
static uint64_t config_version;
static enum bootstrap_result check_result = BOOTSTRAP_NODE_OMITTED;
static struct nodelist checked, recorded;
static char logged[256];

void log_kmsg(int priority, const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	vsnprintf(logged, sizeof(logged), fmt, args);
	va_end(args);
}

bool __wrap_bootstrap_record_update(const char *, const struct cluster_node *nodes, size_t nr)
{
	assert_int_equal(failure, 0);
	recorded.nr = nr;
	memcpy(recorded.nodes, nodes, nr * sizeof(*nodes));
	return true;
}

enum bootstrap_result __wrap_bootstrap_record_check(const char *, const struct cluster_node *nodes,
						    size_t nr, struct cluster_node *omitted)
{
	memcpy(checked.nodes, nodes, nr * sizeof(*nodes));
	*omitted = (struct cluster_node){ .nodeid = 2 };
	return check_result;
}

static void put_node_attrs(struct nl_msg *msg, uint8_t nodeid, enum vcs_nodelist_state state)
{
	struct nlattr *nest = nla_nest_start(msg, VCS_A_NODE);
	const uint8_t address[] = { 192, 0, 2, nodeid };

	nla_put_u32(msg, VCS_A_NODEID, nodeid);
	nla_put(msg, VCS_A_ADDRESS, sizeof(address), address);
	nla_put_u32(msg, VCS_A_NODELIST_STATE, state);
	nla_nest_end(msg, nest);
}

/*
 * Node 1 is the only member. If config_version is nonzero, the nodelist also has a tombstone for
 * node 3.
 */
static void reply_with_nodelist(void)
{
	struct nl_msg *msg;

	if (fake_sent_cmd() == failing_cmd && failure) {
		fake_push_error(failure, NULL, 0);
		failure = failure == -ENOMEM ? 0 : failure;
		return;
	}
	msg = fake_msg(fake_sent_cmd(), true);
	nla_put_u32(msg, VCS_A_NR_MEMBERS, 1);
	nla_put_u64(msg, VCS_A_CONFIG_VERSION, config_version);
	put_node_attrs(msg, 1, VCS_NODELIST_ACTIVE);
	if (config_version)
		put_node_attrs(msg, 3, VCS_NODELIST_TOMBSTONE);
	fake_push(msg);
	fake_push_error(0, NULL, 0);
}

static int check_nodelist_with_error(int cmd, int err)
{
	fake_reset();
	fake_set_responder(reply_with_nodelist);
	failing_cmd = cmd;
	failure = err;
	*logged = '\0';
	return nodelist_verify_and_save("alpha", "data");
}

static void mount_is_refused_if_nodelist_query_fails(void **state)
{
	static const int cmds[] = { VCS_CMD_GET_NODELIST, VCS_CMD_GET_CLUSTER };

	for (size_t i = 0; i < ARRAY_SIZE(cmds); i++) {
		assert_int_equal(check_nodelist_with_error(cmds[i], -ENOENT), -ENOTCONN);
		assert_non_null(strstr(logged, "data: cannot mount: cannot read the nodelist"));
	}
}

static void query_is_repeated_after_enomem(void **state)
{
	assert_int_equal(check_nodelist_with_error(VCS_CMD_GET_NODELIST, -ENOMEM), -EPERM);
	assert_non_null(strstr(logged, "omits node 2"));
}

static void mount_is_allowed_if_provider_has_no_nodelist(void **state)
{
	assert_int_equal(check_nodelist_with_error(VCS_CMD_GET_NODELIST, -EOPNOTSUPP), 0);
	assert_string_equal(logged, "");
}

static void mount_is_refused_if_nodelist_omits_a_former_member(void **state)
{
	config_version = 2;
	assert_int_equal(check_nodelist_with_error(VCS_CMD_GET_NODELIST, 0), -EPERM);
	config_version = 0;
}

static void only_online_nodelist_change_may_readdress_or_remove_a_node(void **state)
{
	check_result = BOOTSTRAP_OK;
	assert_int_equal(check_nodelist_with_error(VCS_CMD_GET_NODELIST, 0), 0);
	assert_string_equal(link_addr_format(checked.nodes[0].links).text, "192.0.2.1");
	recorded.nr = 0;
	config_version = 2;
	assert_int_equal(check_nodelist_with_error(VCS_CMD_GET_NODELIST, 0), 0);
	assert_string_equal(link_addr_format(checked.nodes[0].links).text, "");
	assert_int_equal(checked.nodes[1].nodeid, 3);
	assert_int_equal(recorded.nr, 1);
	assert_string_equal(link_addr_format(recorded.nodes[0].links).text, "192.0.2.1");
	config_version = 0;
	check_result = BOOTSTRAP_NODE_OMITTED;
}

static void mount_is_refused_if_bootstrap_record_is_damaged(void **state)
{
	check_result = BOOTSTRAP_RECORD_DAMAGED;
	assert_int_equal(check_nodelist_with_error(VCS_CMD_GET_NODELIST, 0), -EPERM);
	assert_non_null(strstr(logged, "/var/lib/vcs/alpha.bootstrapped is damaged"));
	check_result = BOOTSTRAP_NODE_OMITTED;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(mount_is_refused_if_nodelist_query_fails),
		cmocka_unit_test(query_is_repeated_after_enomem),
		cmocka_unit_test(mount_is_allowed_if_provider_has_no_nodelist),
		cmocka_unit_test(mount_is_refused_if_nodelist_omits_a_former_member),
		cmocka_unit_test(only_online_nodelist_change_may_readdress_or_remove_a_node),
		cmocka_unit_test(mount_is_refused_if_bootstrap_record_is_damaged),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
