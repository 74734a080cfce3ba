// SPDX-License-Identifier: GPL-2.0-only
/*
 * Unfencing. A storage fence agent must grant a node access before the node can use the disks. That
 * must happen after the node has become a member, because it may have been fenced, and before it
 * enters a group, because a new fence could race with the agent. The kernel therefore keeps the
 * node out of all groups until it receives VCS_CMD_UNFENCE_DONE.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "lib/fence_agent.h"
#include "lib/fence_conf.h"
#include "arm.h"
#include "conf.h"
#include "watchdog.h"

static const char *join_fence_path(const struct join_request *join)
{
	return join->conf ? join->conf->fence_path : CONF_DIR "/fence.conf";
}

static bool node_has_storage_device(const struct config *config, const char *cluster,
				    uint32_t nodeid)
{
	struct target *target = config_target(config, cluster, nodeid);
	bool found = false;
	size_t i;

	for (i = 0; target && i < target->nr_devices; i++)
		found |= target->devices[i].storage > 0;
	target_free(target);
	return found;
}

/* Check all nodes, because with corosync the local node ID is not known yet. */
static bool has_storage_agents(const struct join_request *join)
{
	char error[CONFIG_ERROR_MAX];
	struct config *config = config_load(join_fence_path(join), error);
	bool found = false;
	size_t i;

	if (config && config_serves(config, join->cluster)) {
		found = node_has_storage_device(config, join->cluster, 1);
		for (i = 0; i < config->nr_nodes; i++)
			found |= node_has_storage_device(config, join->cluster,
							 config->nodes[i].nodeid);
	}
	config_free(config);
	return found;
}

void unfence_prepare(const struct vcsctl *ctl, struct join_request *join)
{
	if (join_has_option(join, "disks") && !join_has_option(join, "fence"))
		join_add_options(ctl, join, "fence=reserve+upcall+manual");
	if (join_has_option(join, "disks") && strstr(join->options, "reserve"))
		watchdog_hand_over(!ctl->json);
	if (!join_has_option(join, "unfence_agent") && has_storage_agents(join))
		join_add_options(ctl, join, "unfence_agent=1");
}

void unfence_report_methods(struct vcsctl *ctl, const json_t *cluster, unfence_method_fn report,
			    void *arg)
{
	struct vcs_error e;
	json_t *methods = vcsctl_try_dump(ctl, VCS_CMD_GET_FENCE_METHOD,
					  vcs_json_str(cluster, "cluster"), &e);
	char line[VCS_TEXT_MAX + 64];
	const json_t *method;
	size_t i;

	json_array_foreach(methods, i, method) {
		const char *state = vcs_json_str(method, "unfence_state");
		const char *text = vcs_json_str(method, "text");

		if (!strcmp(state, "none"))
			continue;
		snprintf(line, sizeof(line), "%s: %sunfenced%s%s", vcs_json_str(method, "method"),
			 strcmp(state, "pending") ? "" : "not ", *text ? ": " : "", text);
		report(arg, state, line);
	}
	json_decref(methods);
	if (vcs_json_true(cluster, "agent_unfence_pending"))
		report(arg, "pending",
		       "agent: not unfenced; run \"vcsctl up\" to unfence this node");
}

static int unfence_device(const struct device *device)
{
	char failure[CONFIG_ERROR_MAX];
	struct agent_result result;

	if (device_files_are_root_only(device, failure, sizeof(failure))) {
		result = agent_run(device, "on");
		if (result.end == AGENT_EXITED && !result.code)
			return VCSCTL_OK;
		agent_describe_result(&result, failure, sizeof(failure));
	}
	return vcsctl_fail(VCSCTL_ERROR,
			   "unfencing with %s failed: %s; this node is a member, but cannot mount until the command is repeated successfully",
			   device->agent, failure);
}

static int unfence_all_devices(const struct join_request *join, uint32_t nodeid)
{
	char error[CONFIG_ERROR_MAX];
	struct config *config = config_load(join_fence_path(join), error);
	struct target *target;
	int ret = VCSCTL_OK;
	size_t i;

	if (!config)
		return vcsctl_fail(VCSCTL_ERROR, "%s", error);
	target = config_target(config, join->cluster, nodeid);
	for (i = 0; !ret && target && i < target->nr_devices; i++)
		if (target->devices[i].storage > 0)
			ret = unfence_device(&target->devices[i]);
	target_free(target);
	config_free(config);
	return ret;
}

int unfence_run_agents(struct vcsctl *ctl, const struct join_request *join)
{
	struct vcs_error e;
	json_t *cluster = vcsctl_get_cluster(ctl, join->cluster, &e);
	int ret;

	if (!cluster)
		return vcsctl_fail_error(&e);
	if (!vcs_json_true(cluster, "agent_unfence_pending")) {
		json_decref(cluster);
		return VCSCTL_OK;
	}
	if (strcmp(vcs_json_str(cluster, "state"), "member"))
		ret = vcsctl_fail(VCSCTL_ERROR, "%s: this node is no longer a member; join again",
				  join->cluster);
	else
		ret = unfence_all_devices(join, vcs_json_int(cluster, "local_node"));
	if (!ret) {
		vcsctl_begin(ctl, VCS_CMD_UNFENCE_DONE);
		vcsctl_put(ctl, VCS_A_CLUSTER, join->cluster);
		vcsctl_put_incarnation(ctl, cluster);
		ret = vcsctl_call(ctl);
	}
	json_decref(cluster);
	return ret;
}
