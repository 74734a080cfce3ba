// SPDX-License-Identifier: GPL-2.0-only
#include <glob.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "lib/fence_status.h"
#include "lib/fence_conf.h"
#include "lib/file.h"
#include "check.h"
#include "trial.h"

static const char *fence_conf_path;

/* Sets @reason to "" if the configuration of @target looks usable. */
static void target_find_error(const struct target *target, char *reason, size_t len)
{
	const struct device *device;

	*reason = '\0';
	for (device = target->devices;
	     !*reason && device < target->devices + target->nr_devices; device++) {
		if (access(device->agent, X_OK))
			snprintf(reason, len,
				 "cannot execute fence agent %.100s; install fence-agents, or correct %.200s",
				 device->agent, fence_conf_path);
		else
			device_files_are_root_only(device, reason, len);
	}
}

static bool fenced_is_running(void)
{
	bool running = false;
	char name[16];
	struct stat st;
	glob_t names;
	size_t i;

	if (glob("/proc/[0-9]*/comm", 0, NULL, &names))
		return false;
	/* Check the owner too, because any user can give a process that name. */
	for (i = 0; i < names.gl_pathc; i++)
		running |= file_read_line(name, sizeof(name), "%s", names.gl_pathv[i]) &&
			!strcmp(name, "vcs-fenced") &&
			!stat(dirname(names.gl_pathv[i]), &st) && !st.st_uid;
	globfree(&names);
	return running;
}

/* Only a warning, because another node that runs vcs-fenced can do the fencing. */
static void check_fenced(struct check *check)
{
	if (!fenced_is_running())
		check_report(check, CHECK_WARN, "fencing",
			     "vcs-fenced is not running, so this node cannot fence; run \"systemctl start vcs-fenced\"");
}

/* With several clusters, fence.conf must state which cluster its node IDs refer to. */
static void check_fence_cluster_scope(struct check *check, const struct config *config)
{
	const struct section *node;

	for (node = config->nodes; node < config->nodes + config->nr_nodes; node++)
		if (node->cluster)
			return;
	if (!config->nr_clusters && conf_has_other_clusters(check->conf))
		check_report(check, CHECK_WARN, "fencing",
			     "with two clusters joined, %s is ambiguous and no node is fenced; select the cluster with clusters= or [node %s/N]",
			     fence_conf_path, check->conf->cluster);
}

/* Two swapped devices both report a good status; only a fence test detects that. */
static enum check_status fence_device_status(const char *cluster,
					     const struct device_status *answer, char *advice,
					     size_t len)
{
	uint32_t nodeid = answer->target->nodeid;
	time_t when = fence_test_last_passed(cluster, nodeid, answer->device);

	*advice = '\0';
	if (!answer->ok) {
		snprintf(advice, len,
			 "; correct fence.conf and verify it with \"vcs-fenced -t\"");
		return CHECK_FAIL;
	}
	if (!when) {
		snprintf(advice, len,
			 "; never tested from this node, run \"vcsctl fence --test %u\"", nodeid);
		return CHECK_WARN;
	}
	strftime(advice, len, "; last tested on %F", localtime(&when));
	return CHECK_OK;
}

static void check_report_fence_device(void *arg, const struct device_status *answer)
{
	const char *name = answer->device->name;
	struct check *check = arg;
	char subject[32], advice[100];
	enum check_status status = fence_device_status(check->conf->cluster, answer, advice,
						       sizeof(advice));

	snprintf(subject, sizeof(subject), "node %u", answer->target->nodeid);
	check_report(check, status, subject, "fence device%s%s: %s%s",
		     name ? " " : "", name ?: "", answer->text, advice);
}

/*
 * Any member may have to fence, and local edits of fence.conf are not distributed automatically, so
 * print a checksum that can be compared between nodes.
 */
static void check_report_fence_digest(struct check *check, const struct config *config)
{
	const struct conf *conf = check->conf;
	struct target *target;
	uint64_t sum = 0;
	size_t i, j;

	for (i = 0; i < conf->nr_nodes; i++) {
		target = config_target(config, conf->cluster, conf->nodes[i].nodeid);
		for (j = 0; target && j < target->nr_devices; j++)
			sum += device_digest(&target->devices[j]) * target->nodeid;
		target_free(target);
	}
	check_report(check, CHECK_OK, "fencing",
		     "device checksum %08x; if it differs between nodes, run \"vcsctl set NODE fence\"",
		     (uint32_t)(sum ^ sum >> 32));
}

static void check_fence_targets(struct check *check, const struct config *config)
{
	const struct conf *conf = check->conf;
	struct target **targets = calloc(conf->nr_nodes + 1, sizeof(*targets));
	const struct conf_node *node;
	struct target *target;
	char reason[400];
	size_t nr = 0;

	if (!targets)
		exit(vcsctl_fail(VCSCTL_ERROR, "out of memory"));
	for (node = conf->nodes; node < conf->nodes + conf->nr_nodes; node++) {
		if (node == check->self)
			continue;
		target = config_target(config, conf->cluster, node->nodeid);
		if (target)
			target_find_error(target, reason, sizeof(reason));
		else
			snprintf(reason, sizeof(reason),
				 "%.200s has no agent for this node; add a section [node %u]",
				 fence_conf_path, node->nodeid);
		if (*reason) {
			check_report(check, CHECK_FAIL, check_node_name(node), "%s",
				     reason);
			target_free(target);
		} else {
			targets[nr++] = target;
		}
	}
	if (!conf->nr_nodes)
		check_report(check, CHECK_OK, "fencing",
			     "%.200s is valid; run \"vcs-fenced -t\" to test its agents",
			     fence_conf_path);
	else
		check_report_fence_digest(check, config);
	fence_query_devices(targets, nr, check_report_fence_device, check);
	while (nr--)
		target_free(targets[nr]);
	free(targets);
}

void check_fence(struct check *check)
{
	char error[CONFIG_ERROR_MAX];
	struct config *config;

	fence_conf_path = check->conf->fence_path;
	if (access(fence_conf_path, F_OK)) {
		if (!check->conf->disks)
			check_report(check, CHECK_WARN, "fencing",
				     "%s does not exist, so recovery from a node failure waits for \"vcsctl confirm\"; see vcs-fence.conf(5)",
				     fence_conf_path);
		return;
	}
	config = config_load(fence_conf_path, error);
	if (!config) {
		check_report(check, CHECK_FAIL, "fencing", "%s", error);
		return;
	}
	if (config->readable_by_others)
		check_report(check, CHECK_WARN, "fencing", "%s: %s", fence_conf_path,
			     CONFIG_MSG_READABLE);
	if (config->cycle_ignored)
		check_report(check, CHECK_WARN, "fencing", "%s: %s", fence_conf_path,
			     CONFIG_MSG_CYCLE);
	check_fenced(check);
	check_fence_cluster_scope(check, config);
	if (config_serves(config, check->conf->cluster))
		check_fence_targets(check, config);
	else
		check_report(check, CHECK_FAIL, "fencing",
			     "%s is for other clusters; add %s to clusters=",
			     fence_conf_path, check->conf->cluster);
	config_free(config);
}
