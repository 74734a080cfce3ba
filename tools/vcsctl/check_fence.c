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

static const char *path;

/* Sets @reason to "" if the configuration of @target looks usable. */
static void find_mistake(const struct target *target, char *why, size_t len)
{
	const struct device *device;

	*why = '\0';
	for (device = target->devices;
	     !*why && device < target->devices + target->nr_devices; device++) {
		if (access(device->agent, X_OK))
			snprintf(why, len,
				 "cannot execute fence agent %.100s; install fence-agents, or correct %.200s",
				 device->agent, path);
		else
			device_files_are_root_only(device, why, len);
	}
}

static bool daemon_runs(void)
{
	bool runs = false;
	char name[16];
	struct stat st;
	glob_t names;
	size_t i;

	if (glob("/proc/[0-9]*/comm", 0, NULL, &names))
		return false;
	/* Check the owner too, because any user can give a process that name. */
	for (i = 0; i < names.gl_pathc; i++)
		runs |= file_read_line(name, sizeof(name), "%s", names.gl_pathv[i]) &&
			!strcmp(name, "vcs-fenced") &&
			!stat(dirname(names.gl_pathv[i]), &st) && !st.st_uid;
	globfree(&names);
	return runs;
}

/* Only a warning, because another node that runs vcs-fenced can do the fencing. */
static void check_daemon(struct check *check)
{
	if (!daemon_runs())
		check_say(check, CHECK_LOOK, "fencing",
			  "vcs-fenced is not running, so this node cannot fence; run \"systemctl start vcs-fenced\"");
}

/* With several clusters, fence.conf must state which cluster its node IDs refer to. */
static void check_clusters(struct check *check, const struct config *config)
{
	const struct section *node;

	for (node = config->nodes; node < config->nodes + config->nr_nodes; node++)
		if (node->cluster)
			return;
	if (!config->nr_clusters && conf_is_of_several(check->conf))
		check_say(check, CHECK_LOOK, "fencing",
			  "with two clusters joined, %s is ambiguous and no node is fenced; select the cluster with clusters= or [node %s/N]",
			  path, check->conf->cluster);
}

/* Two swapped devices both report a good status; only a fence test detects that. */
static enum verdict judge(const char *cluster, const struct device_status *answer,
			  char *advice, size_t len)
{
	uint32_t nodeid = answer->target->nodeid;
	time_t when = tried_when(cluster, nodeid, answer->device);

	*advice = '\0';
	if (!answer->ok) {
		snprintf(advice, len,
			 "; correct fence.conf and verify it with \"vcs-fenced -t\"");
		return CHECK_BAD;
	}
	if (!when) {
		snprintf(advice, len,
			 "; never tested from this node, run \"vcsctl fence --test %u\"", nodeid);
		return CHECK_LOOK;
	}
	strftime(advice, len, "; last tested on %F", localtime(&when));
	return CHECK_OK;
}

static void say_answer(void *arg, const struct device_status *answer)
{
	const char *name = answer->device->name;
	struct check *check = arg;
	char what[32], advice[100];
	enum verdict verdict = judge(check->conf->cluster, answer, advice,
				     sizeof(advice));

	snprintf(what, sizeof(what), "node %u", answer->target->nodeid);
	check_say(check, verdict, what, "fence device%s%s: %s%s",
		  name ? " " : "", name ?: "", answer->text, advice);
}

/*
 * Any member may have to fence, and local edits of fence.conf are not distributed automatically, so
 * print a checksum that can be compared between nodes.
 */
static void say_digest(struct check *check, const struct config *config)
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
	check_say(check, CHECK_OK, "fencing",
		  "device checksum %08x; if it differs between nodes, run \"vcsctl set NODE fence\"",
		  (uint32_t)(sum ^ sum >> 32));
}

static void check_nodes(struct check *check, const struct config *config)
{
	const struct conf *conf = check->conf;
	struct target **targets = calloc(conf->nr_nodes + 1, sizeof(*targets));
	const struct conf_node *node;
	struct target *target;
	char why[400];
	size_t nr = 0;

	if (!targets)
		exit(vcsctl_fail(VCSCTL_ERROR, "out of memory"));
	for (node = conf->nodes; node < conf->nodes + conf->nr_nodes; node++) {
		if (node == check->self)
			continue;
		target = config_target(config, conf->cluster, node->nodeid);
		if (target)
			find_mistake(target, why, sizeof(why));
		else
			snprintf(why, sizeof(why),
				 "%.200s has no agent for this node; add a section [node %u]",
				 path, node->nodeid);
		if (*why) {
			check_say(check, CHECK_BAD, check_node_name(node), "%s",
				  why);
			target_free(target);
		} else {
			targets[nr++] = target;
		}
	}
	if (!conf->nr_nodes)
		check_say(check, CHECK_OK, "fencing",
			  "%.200s is valid; run \"vcs-fenced -t\" to test its agents",
			  path);
	else
		say_digest(check, config);
	fence_query_devices(targets, nr, say_answer, check);
	while (nr--)
		target_free(targets[nr]);
	free(targets);
}

void check_fence(struct check *check)
{
	char error[CONFIG_ERROR_MAX];
	struct config *config;

	path = check->conf->fence_path;
	if (access(path, F_OK)) {
		if (!check->conf->disks)
			check_say(check, CHECK_LOOK, "fencing",
				  "%s does not exist, so recovery from a node failure waits for \"vcsctl confirm\"; see vcs-fence.conf(5)",
				  path);
		return;
	}
	config = config_load(path, error);
	if (!config) {
		check_say(check, CHECK_BAD, "fencing", "%s", error);
		return;
	}
	if (config->readable_by_others)
		check_say(check, CHECK_LOOK, "fencing", "%s: %s", path,
			  CONFIG_MSG_READABLE);
	if (config->cycle_ignored)
		check_say(check, CHECK_LOOK, "fencing", "%s: %s", path,
			  CONFIG_MSG_CYCLE);
	check_daemon(check);
	check_clusters(check, config);
	if (config_serves(config, check->conf->cluster))
		check_nodes(check, config);
	else
		check_say(check, CHECK_BAD, "fencing",
			  "%s is for other clusters; add %s to clusters=",
			  path, check->conf->cluster);
	config_free(config);
}
