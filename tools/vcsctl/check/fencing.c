// SPDX-License-Identifier: GPL-2.0-only
/* vcsctl check: unfencing, fence.conf, vcs-fenced and the fence devices. */
#include <glob.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>
#include "lib/fence/agent.h"
#include "lib/fence/conf.h"
#include "lib/fence/distrust.h"
#include "lib/sys/file.h"
#include "lib/cluster/group_members.h"
#include "lib/disk/reserved_disks.h"
#include "lib/fence/record.h"
#include "vcsctl/status/status.h"
#include "check.h"

static void report_unfence_state(void *check, const char *state, const char *line)
{
	enum check_status status = !strcmp(state, "complete") ? CHECK_OK :
				   !strcmp(state, "degraded") ? CHECK_WARN : CHECK_FAIL;

	check_report(check, status, "fencing", "%s%s", line,
		     status == CHECK_OK ? "" : "; for the cause, see dmesg and \"vcsctl log\"");
}

/* Check that fencing covers all disks of a filesystem, including disks added since the mount. */
static void check_fencing_covers_filesystem(struct check *check, const char *path)
{
	char reason[DISK_REASON_MAX];
	dev_t device;

	if (file_read_devno(&device, path) &&
	    !device_uses_only_cluster_disks(check->conf->cluster, device, reason))
		check_report(check, CHECK_FAIL, "fencing",
			     "fencing might not cover all disks of a mounted filesystem, so a fenced node might still write to it: %s",
			     reason);
}

void check_storage_fencing(struct check *check)
{
	char pattern[64 + VCS_NAME_MAX];
	glob_t ids;
	size_t i;

	if (!check->cluster)
		return;
	if (strcmp(vcs_json_str(check->cluster, "state"), "left"))
		walk_unfence_states(check->ctl, check->cluster, report_unfence_state,
				    check)
			;
	snprintf(pattern, sizeof(pattern), "/sys/fs/gfs2/%s:*/id", check->conf->cluster);
	if (glob(pattern, 0, NULL, &ids))
		return;
	for (i = 0; i < ids.gl_pathc; i++)
		check_fencing_covers_filesystem(check, ids.gl_pathv[i]);
	globfree(&ids);
}

/* Check that the agents of @target can run. Sets @reason to an error, or to "" on success. */
static void target_check_agents(const struct target *target, const char *path, char *reason,
				size_t len)
{
	const struct device *device;

	*reason = '\0';
	for (device = target->devices;
	     !*reason && device < target->devices + target->nr_devices; device++) {
		if (access(device->agent, X_OK))
			snprintf(reason, len,
				 "cannot execute fence agent %.100s; install fence-agents, or correct %.200s",
				 device->agent, path);
		else
			device_files_writable_only_by_root(device, reason, len);
	}
}

/* A stopped vcs-fenced is only a warning, because another node can still fence. */
static void check_fence_daemon(struct check *check)
{
	if (!fence_daemon_is_running())
		check_report(check, CHECK_WARN, "fencing",
			     "vcs-fenced is not running, so this node cannot fence other nodes; run \"systemctl start vcs-fenced\"");
}

/* Warn if there are several clusters and fence.conf does not say which cluster it applies to. */
static void warn_if_fence_conf_is_ambiguous(struct check *check, const struct config *config)
{
	const struct section *node;

	for (node = config->nodes; node < config->nodes + config->nr_nodes; node++)
		if (node->cluster)
			return;
	if (!config->nr_clusters && conf_has_other_clusters(check->conf))
		check_report(check, CHECK_WARN, "fencing",
			     "several clusters are configured on this host, but %s does not name any of them. Fencing from this host is disabled while the host is a member of more than one cluster. Add clusters= to [daemon], or rename each [node N] to [node %s/N]",
			     check->conf->fence_path, check->conf->cluster);
}

/* Returns OK, WARN or FAIL for a fence device. A working device that was never tested is WARN. */
static enum check_status evaluate_fence_device(struct check *check,
					       const struct device_status *result, char *advice,
					       size_t len)
{
	uint32_t nodeid = result->target->nodeid;
	time_t when = fence_test_last_pass_time(check->conf->cluster, nodeid, result->device);

	*advice = '\0';
	/*
	 * If the device is distrusted (no longer used for fencing), result->text already includes
	 * the remedy.
	 */
	if (distrust_lookup(check->conf->cluster, nodeid, result->device))
		return CHECK_FAIL;
	if (!result->ok) {
		snprintf(advice, len, "; correct fence.conf and verify it with \"vcs-fenced -t\"");
		return CHECK_FAIL;
	}
	if (!fence_test_applies_to(result->device))
		return CHECK_OK;
	if (!when) {
		snprintf(advice, len, "; never tested, run \"vcsctl fence test %s\"",
			 node_name_or_id(check, nodeid));
		return CHECK_WARN;
	}
	strftime(advice, len, "; last tested on %F", localtime(&when));
	return CHECK_OK;
}

static void report_fence_device(void *arg, const struct device_status *result)
{
	const char *name = result->device->name;
	struct check *check = arg;
	char advice[400];
	enum check_status status = evaluate_fence_device(check, result, advice, sizeof(advice));

	check_report(check, status, node_label_for_report(check, result->target->nodeid),
		     "fence device%s%s: %s%s", name ? " " : "", name ?: "", result->text, advice);
}

/*
 * A witness cannot be fenced, so it must not be in any group: if a group member fails, recovery
 * waits until that node is fenced.
 */
static void check_witness(struct check *check, uint32_t nodeid)
{
	const char *label = node_label_for_report(check, nodeid);
	char group[VCS_LISTENER_NAME_MAX + 1] = "";
	int err = 0;

	if (check->cluster)
		err = find_group_of_node(check->conf->cluster, nodeid, group);
	if (check->conf->disks)
		check_report(check, CHECK_FAIL, label,
			     "%s; give the node access to the disks, and delete \"witness\" from %s",
			     CONFIG_MSG_WITNESS, check->conf->fence_path);
	else if (check->conf->nr_nodes == 2 && conf_node(check->conf, nodeid)->votes)
		check_report(check, CHECK_FAIL, label,
			     "is a voting witness in a two-node cluster, so the cluster loses quorum if the witness fails; run \"vcsctl node set %s votes=0\", or add a node",
			     node_name_or_id(check, nodeid));
	else if (*group)
		check_report(check, CHECK_FAIL, label,
			     "is a witness, but is a member of group %s. If it fails, recovery will wait for a fence that cannot succeed. Unmount GFS2, and stop and disable all cluster services on it, except vcs@%s",
			     group, check->conf->cluster);
	else if (err)
		check_report(check, CHECK_WARN, label,
			     "is a witness, but vcsctl cannot check whether it is running cluster services: %s; run \"vcsctl check\" again",
			     strerror(-err));
	else
		check_report(check, CHECK_OK, label, "is a witness, and needs no fence device");
}

static void check_fence_devices(struct check *check, const struct config *config)
{
	const struct conf *conf = check->conf;
	struct target **targets = calloc(conf->nr_nodes + 1, sizeof(*targets));
	const struct cluster_node *node;
	struct target *target;
	char reason[400];
	size_t nr = 0;

	if (!targets)
		exit(vcsctl_fail(VCSCTL_ERROR, "out of memory"));
	for (node = conf->nodes; node < conf->nodes + conf->nr_nodes; node++) {
		if (config_is_witness(config, conf->cluster, node->nodeid)) {
			check_witness(check, node->nodeid);
			continue;
		}
		if (node == check->self)
			continue;
		target = config_build_target(config, conf->cluster, node->nodeid);
		if (target && conf_node(conf, target->duplicate_nodeid))
			strcpy(target->duplicate_name,
			       conf_node(conf, target->duplicate_nodeid)->name);
		if (target)
			target_check_agents(target, conf->fence_path, reason, sizeof(reason));
		else
			snprintf(reason, sizeof(reason),
				 "%.200s has no section [node %u], so that node has no fence device; add the section",
				 conf->fence_path, node->nodeid);
		if (*reason) {
			check_report(check, CHECK_FAIL, node_label_for_report(check, node->nodeid),
				     "%s", reason);
			target_free(target);
		} else {
			targets[nr++] = target;
		}
	}
	if (!conf->nr_nodes)
		check_report(check, CHECK_OK, "fencing",
			     "%.200s is valid; run \"vcs-fenced -t\" to test its agents",
			     conf->fence_path);
	fence_query_devices(targets, nr, report_fence_device, check);
	while (nr--)
		target_free(targets[nr]);
	free(targets);
}

static bool cluster_uses_reservations(struct vcsctl *ctl, const char *cluster)
{
	struct vcs_error e;
	json_t *method, *methods = vcsctl_try_dump(ctl, VCS_CMD_GET_FENCE_METHOD, cluster, &e);
	bool found = false;
	size_t i;

	json_array_foreach(methods, i, method)
		found |= !strcmp(vcs_json_str(method, "method"), RESERVE_METHOD) &&
			 strcmp(vcs_json_str(method, "unfence_state"), "none");
	json_decref(methods);
	return found;
}

static void check_reservations_tested(struct check *check)
{
	const struct conf *conf = check->conf;
	const struct cluster_node *node;
	char date[16];
	time_t when;

	if (!check->cluster || !cluster_uses_reservations(check->ctl, conf->cluster))
		return;
	for (node = conf->nodes; node < conf->nodes + conf->nr_nodes; node++) {
		if (node == check->self)
			continue;
		when = reserve_test_last_pass_time(conf->cluster, node->nodeid);
		strftime(date, sizeof(date), "%F", localtime(&when));
		if (when)
			check_report(check, CHECK_OK, node_label_for_report(check, node->nodeid),
				     "reservations: last tested on %s", date);
		else
			check_report(check, CHECK_WARN, node_label_for_report(check, node->nodeid),
				     "reservations: no fence test has passed from this node; run \"vcsctl fence test %s -d %s\"",
				     node_name_or_id(check, node->nodeid), RESERVE_METHOD);
	}
}

void check_fencing_setup(struct check *check)
{
	const char *path = check->conf->fence_path;
	char error[CONFIG_ERROR_MAX];
	struct config *config;

	check_reservations_tested(check);
	if (access(path, F_OK)) {
		if (!check->conf->disks)
			check_report(check, CHECK_WARN, "fencing",
				     "%s does not exist, so recovery from a node failure waits for \"vcsctl fence confirm\"; see vcs-fence.conf(5)",
				     path);
		return;
	}
	config = config_load(path, error);
	if (!config) {
		check_report(check, CHECK_FAIL, "fencing",
			     "%s; this node cannot fence other nodes until you correct the file",
			     error);
		return;
	}
	if (config->readable_by_others)
		check_report(check, CHECK_WARN, "fencing", "%s: %s", path, CONFIG_MSG_READABLE);
	if (config->cycle_ignored)
		check_report(check, CHECK_WARN, "fencing", "%s: %s; delete that option", path,
			     CONFIG_MSG_CYCLE);
	check_fence_daemon(check);
	warn_if_fence_conf_is_ambiguous(check, config);
	if (config_serves_cluster(config, check->conf->cluster))
		check_fence_devices(check, config);
	else
		check_report(check, CHECK_FAIL, "fencing",
			     "%s: clusters= in [daemon] does not list %s, so this node cannot fence other nodes; add the cluster to that list",
			     path, check->conf->cluster);
	config_free(config);
}
