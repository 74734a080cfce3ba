// SPDX-License-Identifier: GPL-2.0-only
/* Tests the commands that join or leave a cluster, or drain a node: their prompts and errors. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include "lib/cluster/bootstrap_record.h"
#include "fake_kernel.h"
#include "world.h"

static enum bootstrap_result record_result;

enum bootstrap_result __wrap_bootstrap_record_check(const char *cluster,
						    const struct bootstrap_nodes *list,
						    struct bootstrap_node *omitted)
{
	return record_result;
}

static void leave_prompts_if_quorum_would_be_lost(void **state)
{
	(void)state;
	assert_int_equal(vcsctl(&cmd_cluster_leave, "alpha --no-wait", "no\n"), VCSCTL_ERROR);
	assert_int_equal(left, 0);
	assert_output("QUORUM WILL BE LOST: votes remaining: 1, needed: 2");
	assert_output("did not leave alpha");
	assert_int_equal(vcsctl(&cmd_cluster_leave, "alpha --no-wait", "yes\n"), VCSCTL_OK);
	assert_int_equal(left, 1);
	assert_int_equal(vcsctl(&cmd_cluster_leave, "alpha --no-wait --yes", ""), VCSCTL_OK);
	assert_int_equal(left, 1);

	terminal = false;
	assert_int_equal(vcsctl(&cmd_cluster_leave, "alpha --no-wait", ""), VCSCTL_OK);
	assert_int_equal(left, 1);
	assert_output("QUORUM WILL BE LOST");
}

static void leave_does_not_prompt_if_no_node_loses_quorum(void **state)
{
	(void)state;
	world.member[3] = 0x13;
	assert_int_equal(vcsctl(&cmd_cluster_leave, "alpha --no-wait", ""), VCSCTL_OK);
	assert_int_equal(left, 1);
	/* The last member leaves. */
	world.member[2] = 0;
	world.member[3] = 0;
	assert_int_equal(vcsctl(&cmd_cluster_leave, "alpha --no-wait", ""), VCSCTL_OK);
	assert_int_equal(left, 1);
	assert_null(strstr(output, "QUORUM"));
}

static void leave_reports_that_node_has_already_left(void **state)
{
	(void)state;
	world.stale_joins = 1;
	assert_int_equal(vcsctl(&cmd_cluster_leave, "alpha", ""), VCSCTL_UNKNOWN);
	assert_output("alpha: this node has already left");
	assert_null(strstr(output, "QUORUM"));
	assert_int_equal(left, 0);
}

static int leave_as_systemd_unit(struct vcsctl *ctl, int argc, char **argv)
{
	(void)argc;
	(void)argv;
	return vcsctl_leave(ctl, "alpha");
}

/*
 * Simulates an unmount on node 2 when vcsctl dumps the nodes for the fourth time. A leave that does
 * not wait for the unmount dumps the nodes only once.
 */
static void unmount_node_2_at_fourth_dump(void)
{
	static int calls;

	nr_dumps = 0;
	if (++calls < 2)
		return;
	world.group_node = 0;
	world.busy_cluster = "alpha";
}

/*
 * Stopping this node's systemd unit waits until node 2 has unmounted. Without this node's vote,
 * node 2 would lose quorum and could not unmount.
 */
static void systemd_unit_stop_waits_until_other_nodes_unmount(void **state)
{
	const struct vcsctl_cmd cmd = { .name = "stop", .run = leave_as_systemd_unit };

	(void)state;
	terminal = false;
	world.group_node = 2;
	on_second_dump = unmount_node_2_at_fourth_dump;
	assert_int_equal(vcsctl(&cmd, "", ""), VCSCTL_ERROR);
	assert_output("alpha: other nodes need this node's vote");
	/* The leave, which fails here, was attempted only after the unmount. */
	assert_int_equal(world.group_node, 0);
	assert_int_equal(left, 0);
}

static void leave_all_leaves_every_cluster(void **state)
{
	(void)state;
	terminal = false;
	world.other_clusters[0] = "beta";
	world.other_clusters[1] = "gamma";
	assert_int_equal(vcsctl(&cmd_cluster_leave, "--all --no-wait", ""), VCSCTL_OK);
	assert_string_equal(left_names, "alpha beta gamma ");
	assert_output("alpha: leaving\nbeta: leaving\ngamma: leaving\n");

	/* If leaving one cluster fails with -EBUSY, vcsctl still leaves the other clusters. */
	world.busy_cluster = "beta";
	assert_int_equal(vcsctl(&cmd_cluster_leave, "--all --no-wait", ""), VCSCTL_ERROR);
	assert_string_equal(left_names, "alpha gamma ");

	world.member[1] = 0;
	assert_int_equal(vcsctl(&cmd_cluster_leave, "--all", ""), VCSCTL_OK);
	assert_int_equal(left, 0);
	assert_output("this node is not in any cluster");
	fake_set_family(0);
	assert_int_equal(vcsctl(&cmd_cluster_leave, "--all", ""), VCSCTL_OK);
	assert_output("this node is not in any cluster");
}

/* vcs@.service uses the exit status to decide whether to retry. */
static void cluster_up_has_distinct_exit_code_for_config_errors(void **state)
{
	char args[64];

	(void)state;
	write_conf("");
	snprintf(args, sizeof(args), "%s --no-wait", conf_path);
	assert_int_equal(vcsctl(&cmd_cluster_up, args, ""), VCSCTL_USAGE);
	write_key();

	world.join_err = -EINVAL;
	world.err_text = "OPTIONS: \"profile=fast\": no such profile";
	assert_int_equal(vcsctl(&cmd_cluster_up, args, ""), VCSCTL_USAGE);
	assert_output("alpha.conf:2: ");
	world.err_text = "two options contradict each other";
	assert_int_equal(vcsctl(&cmd_cluster_up, args, ""), VCSCTL_USAGE);
	world.join_err = -EBUSY;
	world.err_text = "the provider is busy";
	assert_int_equal(vcsctl(&cmd_cluster_up, args, ""), VCSCTL_ERROR);
	remove_conf();
}

static void join_is_refused_if_bootstrap_record_is_damaged(void **state)
{
	char args[64];

	write_conf("[node 2]\naddress = 127.0.0.2\n");
	write_key();
	snprintf(args, sizeof(args), "%s --no-wait", conf_path);
	record_result = BOOTSTRAP_RECORD_DAMAGED;
	assert_int_not_equal(vcsctl(&cmd_cluster_up, args, ""), VCSCTL_OK);
	assert_int_equal(joins, 0);
	assert_output("refused: /var/lib/vcs/alpha.bootstrapped is damaged or unreadable");
	assert_output("alpha.conf lists all previous members. Copy the file");
	assert_int_not_equal(vcsctl(&cmd_cluster_join, "alpha -o peers=1@192.0.2.1", ""),
			     VCSCTL_OK);
	assert_int_equal(joins, 0);
	assert_output("cannot check that peers= lists all previous members");
	record_result = BOOTSTRAP_OK;
	remove_conf();
}

static void join_timeout_lists_likely_causes(void **state)
{
	(void)state;
	world.joining = true;
	world.quorate = false;
	assert_int_equal(vcsctl(&cmd_cluster_join, "alpha --wait 1", ""), VCSCTL_TIMEOUT);
	assert_output("waiting for view");
	assert_output("the cluster key differs");
	assert_output("the same node ID");
	assert_output("firewall");
	assert_output("vcsctl log alpha");
	assert_int_equal(vcsctl(&cmd_cluster_join, "alpha -p other --wait 1", ""), VCSCTL_TIMEOUT);
	assert_null(strstr(output, "firewall"));
	assert_output("vcsctl log alpha");
}

static void refusal_of_an_earlier_join_is_ignored(void **state)
{
	(void)state;
	world.joining = true;
	world.quorate = false;
	world.refused_node = 3;
	world.rejoined = true;
	assert_int_equal(vcsctl(&cmd_cluster_join, "alpha --wait 1", ""), VCSCTL_TIMEOUT);
	assert_output("Likely causes");
}

/* The join must wait for quorum, or the next command of a script would run on an inquorate node. */
static void join_waits_for_quorum(void **state)
{
	(void)state;
	assert_int_equal(vcsctl(&cmd_cluster_join, "alpha --wait 5", ""), VCSCTL_OK);
	world.quorate = false;
	assert_int_equal(vcsctl(&cmd_cluster_join, "alpha --wait 1", ""), VCSCTL_TIMEOUT);
	assert_output("waiting for quorum");
}

/* -ESTALE is a transient error: the cluster lost quorum while admitting this node. */
static void join_is_retried_after_estale(void **state)
{
	(void)state;
	world.stale_joins = 1;
	assert_int_equal(vcsctl(&cmd_cluster_join, "alpha --wait 9", ""), VCSCTL_OK);
	assert_int_equal(joins, 2);
	world.stale_joins = 99;
	assert_int_equal(vcsctl(&cmd_cluster_join, "alpha --wait 9", ""), VCSCTL_ERROR);
	assert_int_equal(joins, 3);
	assert_output("in each of 3 attempts, the other nodes continued without this node");
}

static void kernel_errors_name_the_cluster_or_node_argument(void **state)
{
	(void)state;
	world.fence_err = -ENOTCONN;
	world.err_text = "CLUSTER: this node is not a member; ask on one that is";
	assert_int_equal(vcsctl(&cmd_fence_node, "alpha 2 --yes", ""), VCSCTL_ERROR);
	assert_output("vcsctl: cluster alpha: this node is not a member; ask");
	world.err_text = "NODEID: not now";
	assert_int_equal(vcsctl(&cmd_fence_node, "alpha 2 --yes", ""), VCSCTL_ERROR);
	assert_output("vcsctl: node 2: not now");
}

static bool core_modules_installed;
static const char *grub_default = "";

bool __wrap_modules_are_installed(const char *)
{
	return core_modules_installed;
}

const char *__wrap_grub_default_kernel(void)
{
	return grub_default;
}

/* End each drain before it unmounts the filesystems of the build machine. */
int __wrap_cluster_lock_try(void *, void *, const char *, const char *)
{
	return VCSCTL_TIMEOUT;
}

static void drain_prompts_if_next_kernel_lacks_modules(void **state)
{
	(void)state;
	world.member[3] = 0x13;
	assert_int_equal(vcsctl(&cmd_node_drain, "alpha", "no\n"), VCSCTL_ERROR);
	assert_output("CANNOT REJOIN after a reboot: module vcs is not installed for kernel 99");
	assert_output("drain cancelled");

	core_modules_installed = true;
	assert_int_equal(vcsctl(&cmd_node_drain, "alpha", "no\n"), VCSCTL_ERROR);
	assert_output("CANNOT MOUNT GFS2 after a reboot: the fixed DLM and GFS2 are not installed");
	assert_output("drain cancelled");
}

static void drain_says_which_kernel_grub_boots_instead(void **)
{
	core_modules_installed = true;
	grub_default = "98";
	world.member[3] = 0x13;
	assert_int_equal(vcsctl(&cmd_node_drain, "alpha", "no\n"), VCSCTL_TIMEOUT);
	assert_output("GRUB will boot kernel 98, because the fixed DLM and GFS2 are not installed");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(leave_prompts_if_quorum_would_be_lost, world_setup),
		cmocka_unit_test_setup(leave_does_not_prompt_if_no_node_loses_quorum, world_setup),
		cmocka_unit_test_setup(leave_reports_that_node_has_already_left, world_setup),
		cmocka_unit_test_setup(systemd_unit_stop_waits_until_other_nodes_unmount,
				       world_setup),
		cmocka_unit_test_setup(leave_all_leaves_every_cluster, world_setup),
		cmocka_unit_test_setup(cluster_up_has_distinct_exit_code_for_config_errors,
				       world_setup),
		cmocka_unit_test_setup(join_is_refused_if_bootstrap_record_is_damaged, world_setup),
		cmocka_unit_test_setup(join_timeout_lists_likely_causes, world_setup),
		cmocka_unit_test_setup(refusal_of_an_earlier_join_is_ignored, world_setup),
		cmocka_unit_test_setup(join_waits_for_quorum, world_setup),
		cmocka_unit_test_setup(join_is_retried_after_estale, world_setup),
		cmocka_unit_test_setup(kernel_errors_name_the_cluster_or_node_argument,
				       world_setup),
		cmocka_unit_test_setup(drain_prompts_if_next_kernel_lacks_modules, world_setup),
		cmocka_unit_test_setup(drain_says_which_kernel_grub_boots_instead, world_setup),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
