// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcsctl fence confirm: the administrator asserts that a node can no longer do I/O. The kernel
 * trusts that assertion, so the command prompts first. The confirmation covers only the
 * incarnations of the node that the prompt listed.
 */
#include <inttypes.h>
#include <string.h>
#include <time.h>
#include "vcsctl/node_name.h"
#include "vcsctl/nodelist/nodelist.h"
#include "vcsctl/status/status.h"
#include "fence.h"
#include "override.h"

/*
 * Returns true if all @pending fences are in the state "storage-fenced". By confirming such fences,
 * the administrator asserts that the node has rebooted, not that it is powered off.
 */
static bool all_fences_are_storage_fenced(const json_t *pending)
{
	const json_t *fence;
	size_t i;

	json_array_foreach(pending, i, fence)
		if (strcmp(vcs_json_str(fence, "fence_state"), "storage-fenced"))
			return false;
	return true;
}

static void print_fence_to_confirm(const json_t *fence)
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

static void print_confirm_warning(struct vcsctl *ctl, const char *cluster, uint32_t nodeid,
				  const json_t *pending)
{
	json_t *log = vcsctl_dump(ctl, VCS_CMD_GET_LOG, cluster);
	const json_t *last = vcsctl_last_fence_outcome(log, json_array_get(pending, 0));
	const json_t *fence;
	size_t i;

	fprintf(stderr, "%s: %s is waiting to be fenced\n", cluster,
		node_label_with_id(ctl, cluster, nodeid));
	json_array_foreach(pending, i, fence)
		print_fence_to_confirm(fence);
	fprintf(stderr, "  last result  %s\n\n", last ? vcs_json_str(last, "text") : "none");
	fprintf(stderr, "The cluster will treat %s as fenced and recover its data.\n"
			"If the node is still running and can write, data will be LOST OR CORRUPTED.\n",
		node_label(ctl, cluster, nodeid));
	if (all_fences_are_storage_fenced(pending))
		fputs("The node has been cut off from the shared disks. Make sure that it has\n"
		      "since been rebooted or powered off; vcsctl does not check this.\n", stderr);
	else
		fputs("Make sure that the node is powered off. As a precaution, vcsctl also\n"
		      "tries to power it off with its fence device.\n", stderr);
	json_decref(log);
}

static int check_node_is_not_local(struct vcsctl *ctl, const char *name, uint32_t nodeid)
{
	struct vcs_error e;
	json_t *cluster = vcsctl_get_cluster(ctl, name, &e);
	uint32_t local = vcs_json_int(cluster, "local_node");
	struct nodelist nodelist;

	/* Before the first view, the local node ID is available only from the nodelist. */
	if (cluster && !local) {
		nodelist_get(ctl, name, &nodelist);
		local = nodelist.self;
		nodelist_free(&nodelist);
	}
	json_decref(cluster);
	if (local != nodeid)
		return VCSCTL_OK;
	return vcsctl_fail(VCSCTL_ERROR,
			   "refused: %s is the local host; specify the node that is powered off (see \"vcsctl node list\")",
			   node_label(ctl, name, nodeid));
}

static int fail_no_pending_fence(struct vcsctl *ctl, const char *cluster, uint32_t nodeid)
{
	if (vcsctl_is_suspect(ctl, cluster, nodeid) && !vcsctl_is_quorate(ctl, cluster))
		return vcsctl_fail(VCSCTL_INQUORATE,
				   "%s: %s is not responding, but confirming its fence cannot restore quorum, because too few votes remain; "
				   QUORUM_REMEDY, cluster, node_label(ctl, cluster, nodeid));
	return vcsctl_fail(VCSCTL_UNKNOWN,
			   "%s: %s is %s and has no pending fence, so there is nothing to confirm; see \"vcsctl fence list\"",
			   cluster, node_label(ctl, cluster, nodeid),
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
static int prompt_to_confirm_fences(struct vcsctl *ctl, const char *cluster, uint32_t nodeid,
				    const json_t *shown)
{
	json_t *now;
	int ret;

	print_confirm_warning(ctl, cluster, nodeid, shown);
	ret = prompt_to_confirm_node_name(ctl, cluster, nodeid, "confirm", "confirmed as fenced");
	now = vcsctl_incomplete_fences(ctl, cluster, nodeid);
	if (!ret && !json_array_size(now))
		ret = vcsctl_fail(VCSCTL_UNKNOWN,
				  "not confirmed: %s no longer has a pending fence",
				  node_label(ctl, cluster, nodeid));
	else if (!ret && !fences_have_same_incarnations(shown, now))
		ret = vcsctl_fail(VCSCTL_ERROR,
				  "not confirmed: %s has restarted in the meantime, and now has a new pending fence. Make sure that the node is off, then run this command again",
				  node_label(ctl, cluster, nodeid));
	json_decref(now);
	return ret;
}

/* Confirm the fence of @nodeid. If @fence is not NULL, confirm only the incarnation in @fence. */
static int send_fence_confirmation(struct vcsctl *ctl, const char *cluster, uint32_t nodeid,
				   const json_t *fence)
{
	const char *label = node_label(ctl, cluster, nodeid);

	vcsctl_begin_request(ctl, VCS_CMD_FENCE_CONFIRM);
	vcsctl_put_string(ctl, VCS_A_CLUSTER, cluster);
	vcsctl_put_nodeid(ctl, nodeid, label);
	if (fence)
		vcsctl_put_incarnation(ctl, fence);
	return vcsctl_send_request(ctl);
}

/* Run the safety checks, then confirm only the pending fences that the prompt listed (@shown). */
static int confirm_fences(struct vcsctl *ctl, const char *cluster, uint32_t nodeid,
			  const json_t *shown)
{
	const json_t *fence;
	int ret = VCSCTL_OK;
	size_t i;

	if (!all_fences_are_storage_fenced(shown))
		ret = override_verify_and_fence(ctl, cluster, &nodeid, 1);
	json_array_foreach(shown, i, fence)
		if (!ret)
			ret = send_fence_confirmation(ctl, cluster, nodeid, fence);
	if (ret)
		return ret;
	if (ctl->json)
		printf("{}\n");
	else if (vcsctl_is_quorate(ctl, cluster))
		printf("%s: %s is confirmed as fenced\n", cluster,
		       node_label(ctl, cluster, nodeid));
	else
		printf("%s: confirmation accepted for %s; "
		       "it takes effect when the cluster is quorate (within seconds in a two-node cluster)\n",
		       cluster, node_label(ctl, cluster, nodeid));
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

/* While this node is joining, declare @nodeid powered off, so the cluster can form without it. */
static int confirm_while_joining(struct vcsctl *ctl, const json_t *waiting, uint32_t nodeid,
				 bool yes)
{
	const char *cluster = vcs_json_str(waiting, "cluster");
	const char *label = node_label(ctl, cluster, nodeid);
	int ret = VCSCTL_OK;

	if (!yes) {
		fprintf(stderr, "%s: this node is waiting for other nodes to form a cluster\n"
				"%s\n\n"
				"The cluster may form without %s, and recover that node's data.\n"
				"If %s is running, or starts before the cluster has formed, there may be\n"
				"TWO CLUSTERS, and all data may be LOST OR CORRUPTED.\n"
				"vcsctl will try to power off %s with its fence device, but YOU must make\n"
				"sure that the node is off, and stays off until the cluster has formed.\n"
				"If nodes were added to the cluster while this host was down, they must also be\n"
				"off, because this host does not know about them. To get the latest nodelist,\n"
				"copy /etc/vcs from the node that was shut down last.\n",
			cluster, vcs_json_str(waiting, "reason"),
			node_label_with_id(ctl, cluster, nodeid), label, label);
		ret = prompt_to_confirm_node_name(ctl, cluster, nodeid, "confirm",
						  "marked as powered off");
	}
	ret = ret ?: override_verify_and_fence(ctl, cluster, &nodeid, 1) ?:
	      send_fence_confirmation(ctl, cluster, nodeid, NULL);
	if (ret)
		return ret;
	if (ctl->json)
		printf("{}\n");
	else
		printf("%s: %s is marked as powered off; the cluster is no longer waiting for it\n",
		       cluster, label);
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
	ret = fence_parse_target(ctl, argc, argv, yes, &cluster, &nodeid) ?:
	      check_node_is_not_local(ctl, cluster, nodeid);
	if (ret)
		return ret;
	waiting = get_cluster_if_joining(ctl, cluster);
	if (waiting) {
		ret = confirm_while_joining(ctl, waiting, nodeid, yes);
		json_decref(waiting);
		return ret;
	}
	shown = vcsctl_incomplete_fences(ctl, cluster, nodeid);
	if (!json_array_size(shown))
		ret = fail_no_pending_fence(ctl, cluster, nodeid);
	else if (!yes)
		ret = prompt_to_confirm_fences(ctl, cluster, nodeid, shown);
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
"The cluster trusts the confirmation and recovers the node's data. Make sure that\n"
"the node is off: if it can still write to shared storage, DATA WILL BE LOST.\n"
"If the cluster has not formed yet, it stops waiting for the confirmed node.\n"
"\n"
"The command fails if the network or the shared disks show that the node is\n"
"running. Otherwise it tries to POWER OFF the node, and fails if power stays on.\n"
"If a fence device reports \"on\" and the missing nodes may have quorum, the\n"
"command fails and powers nothing off.\n"
"\n"
"The checks take about 5 s, plus the time that the fence agents need. If no fence\n"
"device reports \"off\", they usually take 35 s longer.\n"
"\n"
"For a storage-fenced node, you confirm that it has been rebooted or powered off.\n"
"The command then runs no checks, and does not power the node off.\n"
"\n"
"  -y, --yes             do not prompt; the safety checks still run\n",
	.run = confirm_main,
};
