// SPDX-License-Identifier: GPL-2.0-only
/* vcsctl fence test: chooses between the test of a fence device and that of reservations. */
#include "lib/fence/device.h"
#include "commands.h"
#include "fence.h"
#include "fence_test.h"

static const char *device_name;

static bool uses_reservations(const struct fence_test *test)
{
	autofree struct method_list methods =
		query_methods(test->ctl, test->cluster, &(struct vcs_error){});
	const struct method_info *method = find_method(methods, RESERVE_METHOD);

	return method && method->unfence_state != VCS_UNFENCE_NONE;
}

static int choose_and_run_test(const struct fence_test *test)
{
	const char *path = test->conf->fence_path;
	bool may_reserve = uses_reservations(test);
	char error[CONFIG_ERROR_MAX];

	if (may_reserve && (device_name ? !strcmp(device_name, RESERVE_METHOD) :
					  access(path, F_OK) && errno == ENOENT))
		return test_reservations(test);

	auto_release(config_free) struct config *config = config_load(path, error);

	if (!config)
		return vcsctl_fail(VCSCTL_ERROR, "%s", error);

	auto_release(target_free) struct target *target =
		config_build_target(config, test->cluster, test->node->nodeid);

	if (!target && may_reserve && !device_name)
		return test_reservations(test);
	if (!target)
		return vcsctl_fail(VCSCTL_UNKNOWN, "%s defines no fence device for %s", path,
				   test->label);
	if (target->duplicate_nodeid)
		return vcsctl_fail(VCSCTL_ERROR, "%s: " CONFIG_MSG_DUPLICATE, path,
				   conf_format_node_section(test->conf,
							    target->duplicate_nodeid).text);
	target_find_own_keys(target, config, test->cluster, test->self->nodeid);
	return test_fence_device(test, target, device_name);
}

static int fence_test(struct vcsctl *ctl)
{
	DEFINE_CONF(conf);
	uint32_t nodeid;
	int ret = node_resolve(ctl, ctl->cluster, *ctl->args, &nodeid);

	if (ret)
		return ret;
	setvbuf(stdout, NULL, _IOLBF, 0);
	conf_locate(&conf, ctl->cluster);
	ret = conf_load(&conf);
	if (ret)
		return ret;

	const struct fence_test test = {
		.ctl = ctl, .cluster = ctl->cluster, .conf = &conf,
		.self = conf_local_node(&conf), .node = conf_node(&conf, nodeid),
		.label = node_label(ctl, ctl->cluster, nodeid),
	};

	if (!test.self)
		return VCSCTL_ERROR;
	if (!test.node)
		return vcsctl_fail(VCSCTL_UNKNOWN, "%s has no section [node %u] for %s", conf.path,
				   nodeid, test.label);
	if (test.node == test.self)
		return vcsctl_fail(VCSCTL_ERROR,
				   "%s is the local node; run the test from another node",
				   test.label);
	return choose_and_run_test(&test);
}

const struct vcsctl_cmd cmd_fence_test = {
	.name = "fence test",
	.args = "[CLUSTER] NODE [-d DEVICE] [--yes]",
	.summary = "test a node's fence device by fencing the node",
	.about =
"NODE is a name, an address or a node ID. The test uses ssh to make the node\n"
"unmount GFS2. It then fences the node, and verifies that only that node loses\n"
"power or disk access. Run the test on another member.\n"
"\n"
"A test of persistent reservations also measures how long the node's watchdog\n"
"takes to reset it. That test is the default if the node has no fence device.\n",
	.flags = {
		{ "device", 'd', "NAME",
		  "device to test (default: the least recently tested),\n"
		  "or \"reserve\" to test persistent reservations", .text = &device_name },
		OPTION_YES("do not prompt"),
	},
	.cluster = CLUSTER_JOINED, .min_args = 1, .max_args = 1, .hint = NODE_HINT,
	.needs_terminal = true,
	.main = fence_test,
};
