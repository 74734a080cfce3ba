// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcsctl fence list, fence node and fence confirm. Fencing usually cuts the power of a running
 * node, and a wrong confirmation corrupts data, so both prompt first.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include "vcsctl/node_name.h"
#include "vcsctl/status/status.h"
#include "fence.h"
#include "override.h"

static void fence_print_table(const json_t *fences)
{
	static const char *const titles[] = {
		">NODE", "INCARNATION", "STATE", ">TIME", ">ACTOR", "METHOD",
		">ATTEMPTS", ">LEFT", "REASON", NULL
	};
	struct table *table = table_new(titles);
	char nodeid[16], age[32], actor[16], attempts[16], left[32];
	const char *method;
	long long left_ms;
	const json_t *f;
	size_t i;

	json_array_foreach(fences, i, f) {
		snprintf(nodeid, sizeof(nodeid), "%u", (unsigned int)vcs_json_int(f, "nodeid"));
		snprintf(actor, sizeof(actor), "%u", (unsigned int)vcs_json_int(f, "actor"));
		snprintf(attempts, sizeof(attempts), "%u",
			 (unsigned int)vcs_json_int(f, "attempts"));
		age_text(vcs_json_int(f, "since_ms"), age, sizeof(age));
		left_ms = vcs_json_int(f, "time_left_ms");
		age_text(left_ms, left, sizeof(left));
		method = vcs_json_str(f, "method");
		table_row(table, (const char *[]) {
			nodeid, vcsctl_incarnation_text(f), vcs_json_str(f, "fence_state"),
			age, vcs_json_int(f, "actor") ? actor : "-",
			*method ? method : "-", attempts, left_ms ? left : "-",
			vcs_json_str(f, "reason"),
		});
	}
	table_print(table, stdout);
	table_free(table);
}

static int fence_list_main(struct vcsctl *ctl, int argc, char **argv)
{
	static const struct option options[] = {
		{ "all", no_argument, NULL, 'a' },
		{ 0 }
	};
	const char *cluster;
	bool all = false;
	json_t *fences;

	while (vcsctl_getopt(ctl, argc, argv, "a", options) != -1)
		all = true;
	cluster = vcsctl_cluster_arg(ctl, argc, argv, 0);
	fences = all ? vcsctl_dump(ctl, VCS_CMD_GET_FENCE, cluster) :
		       vcsctl_pending_fences(ctl, cluster, 0);
	if (ctl->json)
		vcsctl_print_json(fences);
	else if (json_array_size(fences))
		fence_print_table(fences);
	else
		printf("%s has no pending fences\n", cluster);
	json_decref(fences);
	return VCSCTL_OK;
}

const struct vcsctl_cmd cmd_fence_list = {
	.name = "fence list",
	.args = "[CLUSTER] [-a]",
	.summary = "list the fences that are pending or in progress",
	.options =
"  -a, --all             list completed fences as well\n",
	.run = fence_list_main,
};

int fence_parse_target(struct vcsctl *ctl, int argc, char **argv, bool yes, const char **cluster,
		       uint32_t *nodeid)
{
	*cluster = vcsctl_cluster_arg(ctl, argc, argv, 1);
	if (!yes)
		vcsctl_require_terminal(ctl);
	return node_resolve(ctl, *cluster, argv[optind], nodeid);
}

static json_t *get_cluster_or_exit(struct vcsctl *ctl, const char *name)
{
	struct vcs_error e;
	json_t *cluster = vcsctl_get_cluster(ctl, name, &e);

	if (!cluster)
		exit(vcsctl_fail_error(&e));
	return cluster;
}

static int fence_fail_local_node(uint32_t nodeid)
{
	return vcsctl_fail(VCSCTL_ERROR,
			   "node %u is the local node and cannot fence itself; run the command on another node, or use \"vcsctl cluster leave\"",
			   nodeid);
}

static int fence_fail_not_member(struct vcsctl *ctl, const char *cluster, uint32_t nodeid)
{
	json_t *fences = vcsctl_pending_fences(ctl, cluster, nodeid);
	bool pending = json_array_size(fences);

	json_decref(fences);
	if (pending)
		return vcsctl_fail(VCSCTL_UNKNOWN,
				   "%s: node %u is no longer a member, and its fence is already pending; see \"vcsctl fence list\"",
				   cluster, nodeid);
	return vcsctl_fail(VCSCTL_UNKNOWN,
			   "%s: node %u is not a member; see \"vcsctl node list\"",
			   cluster, nodeid);
}

static void fence_print_warning(const json_t *cluster, const json_t *node)
{
	uint32_t nodeid = vcs_json_int(node, "nodeid");
	int64_t left = vcsctl_votes_if_quorum_lost(cluster, node);

	fprintf(stderr, "%s: node %u is a member, incarnation %s, state %s\n"
			"It will be fenced without a clean shutdown, normally by cutting its power.\n",
		vcs_json_str(cluster, "cluster"), nodeid,
		vcs_json_str(node, "incarnation"),
		vcs_json_str(node, "node_state"));
	if (left >= 0)
		fprintf(stderr,
			"QUORUM WILL BE LOST: votes remaining: %" PRId64 ", needed: %" PRId64 ".\n",
			left, vcs_json_int(cluster, "quorum"));
}

/* Prompt for confirmation. Fails if the user declines, or the node left or rejoined meanwhile. */
static int fence_prompt(struct vcsctl *ctl, const char *name, uint32_t nodeid, const json_t *node)
{
	json_t *cluster = get_cluster_or_exit(ctl, name);
	json_t *now = NULL;
	int ret;

	if (vcs_json_int(cluster, "local_node") == nodeid) {
		ret = fence_fail_local_node(nodeid);
	} else if (!node) {
		ret = fence_fail_not_member(ctl, name, nodeid);
	} else {
		fence_print_warning(cluster, node);
		ret = node_prompt(ctl, name, nodeid, "fence it", "fenced");
		now = vcsctl_get_member(ctl, name, nodeid);
	}
	if (!ret && !now)
		ret = fence_fail_not_member(ctl, name, nodeid);
	else if (!ret && strcmp(vcsctl_incarnation_text(node), vcsctl_incarnation_text(now)))
		ret = vcsctl_fail(VCSCTL_ERROR,
				  "not fenced: node %u has rejoined as a new incarnation; check again",
				  nodeid);
	json_decref(cluster);
	json_decref(now);
	return ret;
}

/* Print why the kernel rejected the fence request. Returns an exit code. */
static int fence_report_error(struct vcsctl *ctl, const char *name, uint32_t nodeid)
{
	struct vcs_error e = *vcs_client_error(ctl->client);
	json_t *cluster;
	bool local;

	if (e.err == ENOENT && !strcmp(e.attr, "NODEID"))
		return fence_fail_not_member(ctl, name, nodeid);
	if (e.err != EINVAL)
		return vcsctl_fail_error(&e);
	cluster = get_cluster_or_exit(ctl, name);
	local = vcs_json_int(cluster, "local_node") == nodeid;
	json_decref(cluster);
	return local ? fence_fail_local_node(nodeid) : vcsctl_fail_error(&e);
}

/* Ask the kernel to fence @nodeid. If @node is not NULL, fence only the incarnation in @node. */
static int fence_request(struct vcsctl *ctl, const char *cluster, uint32_t nodeid,
			 const json_t *node, const char *reason)
{
	vcsctl_begin(ctl, VCS_CMD_FENCE);
	vcsctl_put(ctl, VCS_A_CLUSTER, cluster);
	vcsctl_put_node(ctl, nodeid);
	if (node)
		vcsctl_put_incarnation(ctl, node);
	if (reason)
		vcsctl_put(ctl, VCS_A_REASON, reason);
	if (vcs_client_call(ctl->client, NULL, NULL))
		return fence_report_error(ctl, cluster, nodeid);
	if (ctl->json)
		printf("{}\n");
	else
		printf("%s: requested fencing of node %u; see \"vcsctl fence list\" for progress\n",
		       cluster, nodeid);
	return VCSCTL_OK;
}

static int fence_node_main(struct vcsctl *ctl, int argc, char **argv)
{
	static const struct option options[] = {
		{ "reason", required_argument, NULL, 'r' },
		{ "yes", no_argument, NULL, 'y' },
		{ 0 }
	};
	const char *reason = NULL, *cluster;
	json_t *node = NULL;
	bool yes = false;
	uint32_t nodeid;
	int c, ret;

	while ((c = vcsctl_getopt(ctl, argc, argv, "r:y", options)) != -1) {
		if (c == 'r')
			reason = optarg;
		else
			yes = true;
	}
	ret = fence_parse_target(ctl, argc, argv, yes, &cluster, &nodeid);
	if (!ret && !yes) {
		node = vcsctl_get_member(ctl, cluster, nodeid);
		ret = fence_prompt(ctl, cluster, nodeid, node);
	}
	if (!ret)
		ret = fence_request(ctl, cluster, nodeid, node, reason);
	json_decref(node);
	return ret;
}

const struct vcsctl_cmd cmd_fence_node = {
	.name = "fence node",
	.args = "[CLUSTER] NODE [-r REASON] [--yes]",
	.summary = "fence a member, normally by cutting its power",
	.options =
"NODE is a name, an address or a node ID. The node is not shut down cleanly.\n"
"\n"
"  -r, --reason TEXT     record TEXT in the cluster log of every node\n"
"  -y, --yes             do not prompt\n",
	.run = fence_node_main,
};

/*
 * vcsctl fence confirm: the administrator asserts that a node can no longer do I/O. The kernel
 * trusts that assertion, so the command prompts first. The request applies only to the incarnations
 * that were displayed.
 */

static void confirm_print_fence(const json_t *fence)
{
	int64_t age = vcs_json_int(fence, "since_ms");
	int64_t now = (int64_t)time(NULL) * 1000;
	char ago[32], when[48];

	fprintf(stderr, "  incarnation  %s\n", vcsctl_incarnation_text(fence));
	fprintf(stderr, "  since        %s, %s ago\n",
		time_text((now - age) * 1000000, when, sizeof(when)),
		age_text(age, ago, sizeof(ago)));
	fprintf(stderr, "  state        %s, attempts: %" PRId64 "\n",
		vcs_json_str(fence, "fence_state"),
		vcs_json_int(fence, "attempts"));
	fprintf(stderr, "  reason       %s\n", vcs_json_str(fence, "reason"));
}

static void confirm_print_warning(struct vcsctl *ctl, const char *cluster, uint32_t nodeid,
				  const json_t *pending)
{
	json_t *log = vcsctl_dump(ctl, VCS_CMD_GET_LOG, cluster);
	const char *result = vcs_json_str(vcsctl_last_fence_attempt(log, nodeid), "text");
	const json_t *fence;
	size_t i;

	fprintf(stderr, "%s: node %u is waiting to be fenced\n", cluster, nodeid);
	json_array_foreach(pending, i, fence)
		confirm_print_fence(fence);
	fprintf(stderr, "  last result  %s\n\n", *result ? result : "none");
	fprintf(stderr, "The cluster will treat node %u as fenced and recover its data.\n"
			"If the node is still running and can write, data will be LOST OR CORRUPTED.\n"
			"Make sure that it is powered off, or has rebooted after a storage fence.\n"
			"Unless it is storage-fenced, its fence device will be tried once more.\n",
		nodeid);
	json_decref(log);
}

static int confirm_fail_not_pending(struct vcsctl *ctl, const char *cluster, uint32_t nodeid)
{
	if (vcsctl_is_suspect(ctl, cluster, nodeid) && !vcsctl_is_quorate(ctl, cluster))
		return vcsctl_fail(VCSCTL_INQUORATE,
				   "%s: node %u is not responding, but a confirmation cannot restore quorum; "
				   QUORUM_REMEDY, cluster, nodeid);
	return vcsctl_fail(VCSCTL_UNKNOWN,
			   "%s: node %u is %s and has no pending fence, so there is nothing to confirm; see \"vcsctl fence list\"",
			   cluster, nodeid,
			   vcsctl_is_member(ctl, cluster, nodeid) ? "a member" : "not a member");
}

static bool fences_have_same_incarnations(const json_t *a, const json_t *b)
{
	size_t i, nr = json_array_size(a);

	if (nr != json_array_size(b))
		return false;
	for (i = 0; i < nr; i++)
		if (strcmp(vcs_json_str(json_array_get(a, i), "incarnation"),
			   vcs_json_str(json_array_get(b, i), "incarnation")))
			return false;
	return true;
}

/* Prompt for confirmation. Fails if the user declines, or the pending fences changed meanwhile. */
static int confirm_prompt(struct vcsctl *ctl, const char *cluster, uint32_t nodeid,
			  const json_t *shown)
{
	json_t *now;
	int ret;

	confirm_print_warning(ctl, cluster, nodeid, shown);
	ret = node_prompt(ctl, cluster, nodeid, "confirm", "confirmed");
	now = vcsctl_pending_fences(ctl, cluster, nodeid);
	if (!ret && !json_array_size(now))
		ret = vcsctl_fail(VCSCTL_UNKNOWN,
				  "not confirmed: node %u no longer has a pending fence",
				  nodeid);
	else if (!ret && !fences_have_same_incarnations(shown, now))
		ret = vcsctl_fail(VCSCTL_ERROR,
				  "not confirmed: the pending fence is now for another incarnation of node %u; check again",
				  nodeid);
	json_decref(now);
	return ret;
}

/* Confirm the fence of @nodeid. If @fence is not NULL, confirm only the incarnation in @fence. */
static int confirm_send(struct vcsctl *ctl, const char *cluster, uint32_t nodeid,
			const json_t *fence)
{
	vcsctl_begin(ctl, VCS_CMD_FENCE_CONFIRM);
	vcsctl_put(ctl, VCS_A_CLUSTER, cluster);
	vcsctl_put_node(ctl, nodeid);
	if (fence)
		vcsctl_put_incarnation(ctl, fence);
	return vcsctl_call(ctl);
}

/*
 * Returns true if all @pending fences are in the state "storage-fenced". Confirming these fences
 * asserts that the node has rebooted, not that it is powered off.
 */
static bool is_storage_fenced(const json_t *pending)
{
	const json_t *fence;
	size_t i;

	json_array_foreach(pending, i, fence)
		if (strcmp(vcs_json_str(fence, "fence_state"), "storage-fenced"))
			return false;
	return true;
}

/* Run the safety checks, then confirm only the incarnations in @shown, not any newer ones. */
static int confirm_fences(struct vcsctl *ctl, const char *cluster, uint32_t nodeid,
			  const json_t *shown)
{
	const json_t *fence;
	int ret = VCSCTL_OK;
	size_t i;

	if (!is_storage_fenced(shown))
		ret = override_verify_off(ctl, cluster, &nodeid, 1);
	json_array_foreach(shown, i, fence)
		if (!ret)
			ret = confirm_send(ctl, cluster, nodeid, fence);
	if (ret)
		return ret;
	if (ctl->json)
		printf("{}\n");
	else if (vcsctl_is_quorate(ctl, cluster))
		printf("%s: node %u is confirmed as fenced\n", cluster, nodeid);
	else
		printf("%s: confirmation accepted for node %u; "
		       "it takes effect when the cluster is quorate\n",
		       cluster, nodeid);
	return VCSCTL_OK;
}

/* Returns the cluster's status if this node is waiting for its first view, otherwise NULL. */
static json_t *get_cluster_if_joining(struct vcsctl *ctl, const char *name)
{
	struct vcs_error e;
	json_t *cluster = vcsctl_get_cluster(ctl, name, &e);

	if (cluster && !strcmp(vcs_json_str(cluster, "state"), "joining"))
		return cluster;
	json_decref(cluster);
	return NULL;
}

/* Declare @nodeid powered off while this node is joining, so the cluster can form without it. */
static int confirm_while_joining(struct vcsctl *ctl, const json_t *waiting, uint32_t nodeid,
				 bool yes)
{
	const char *cluster = vcs_json_str(waiting, "cluster");
	int ret = VCSCTL_OK;

	if (!yes) {
		fprintf(stderr, "%s: this node is waiting for other nodes to form a cluster\n"
				"%s\n\n"
				"The cluster may form without node %u, and recover that node's data.\n"
				"If node %u is running, or starts before the cluster has formed, there may be\n"
				"TWO CLUSTERS, and all data may be LOST OR CORRUPTED.\n"
				"vcsctl will try to power off node %u with its fence device, but YOU must make\n"
				"sure that the node is off, and stays off until the cluster has formed.\n"
				"Nodes that were added while the local node was down are unknown here, and must\n"
				"also be off. If in doubt, copy /etc/vcs from the node that ran last.\n",
			cluster, vcs_json_str(waiting, "reason"), nodeid, nodeid, nodeid);
		ret = node_prompt(ctl, cluster, nodeid, "confirm", "confirmed");
	}
	ret = ret ?: override_verify_off(ctl, cluster, &nodeid, 1) ?:
	      confirm_send(ctl, cluster, nodeid, NULL);
	if (ret)
		return ret;
	if (ctl->json)
		printf("{}\n");
	else
		printf("%s: node %u is marked as powered off; "
		       "the cluster forms without it once enough other nodes have joined\n",
		       cluster, nodeid);
	return VCSCTL_OK;
}

static int confirm_main(struct vcsctl *ctl, int argc, char **argv)
{
	static const struct option options[] = {
		{ "yes", no_argument, NULL, 'y' },
		{ 0 }
	};
	const char *cluster;
	json_t *shown, *waiting;
	bool yes = false;
	uint32_t nodeid;
	int ret;

	while (vcsctl_getopt(ctl, argc, argv, "y", options) != -1)
		yes = true;
	ret = fence_parse_target(ctl, argc, argv, yes, &cluster, &nodeid);
	if (ret)
		return ret;
	waiting = get_cluster_if_joining(ctl, cluster);
	if (waiting) {
		ret = confirm_while_joining(ctl, waiting, nodeid, yes);
		json_decref(waiting);
		return ret;
	}
	shown = vcsctl_pending_fences(ctl, cluster, nodeid);
	if (!json_array_size(shown))
		ret = confirm_fail_not_pending(ctl, cluster, nodeid);
	else if (!yes)
		ret = confirm_prompt(ctl, cluster, nodeid, shown);
	if (!ret)
		ret = confirm_fences(ctl, cluster, nodeid, shown);
	json_decref(shown);
	return ret;
}

const struct vcsctl_cmd cmd_fence_confirm = {
	.name = "fence confirm",
	.args = "[CLUSTER] NODE [--yes]",
	.summary = "manually confirm that a node is fenced",
	.options =
"NODE is a name, an address or a node ID.\n"
"\n"
"The cluster trusts the confirmation and recovers the node's data. If it can\n"
"still write to shared storage, DATA IS LOST: make sure that it is powered off.\n"
"Before a cluster has formed, confirming a node lets it form without that node.\n"
"\n"
"The command fails if the network or the shared disks show that the node is\n"
"running. It then tries to POWER OFF the node, and fails if the node stays on.\n"
"Without quorum, it never powers off a node that may be part of a majority.\n"
"The checks take about 5 s plus the time of the fence agents, and up to 35 s\n"
"more if no fence device reports \"off\".\n"
"\n"
"  -y, --yes             do not prompt; the safety checks still run\n",
	.run = confirm_main,
};
