// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcsctl confirm: the administrator asserts that a node can no longer do I/O. The kernel trusts
 * that assertion, so the command prompts first. The request names the incarnations that were
 * displayed, and applies to no others.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include "override.h"

static void show_one(const json_t *fence)
{
	int64_t age = vcs_json_int(fence, "since_ms");
	int64_t now = (int64_t)time(NULL) * 1000;
	char ago[32], when[48];

	fprintf(stderr, "  incarnation  %s\n", vcsctl_incarnation(fence));
	fprintf(stderr, "  since        %s, %s ago\n",
		time_text((now - age) * 1000000, when, sizeof(when)),
		age_text(age, ago, sizeof(ago)));
	fprintf(stderr, "  state        %s, tries: %" PRId64 "\n",
		vcs_json_str(fence, "fence_state"),
		vcs_json_int(fence, "attempts"));
	fprintf(stderr, "  reason       %s\n", vcs_json_str(fence, "reason"));
}

static void show(struct vcsctl *ctl, const char *cluster, uint32_t nodeid,
		 const json_t *pending)
{
	json_t *log = vcsctl_dump(ctl, VCS_CMD_GET_LOG, cluster);
	const char *result = vcs_json_str(vcsctl_last_try(log, nodeid), "text");
	const json_t *fence;
	size_t i;

	fprintf(stderr, "%s: node %u is to be fenced\n", cluster, nodeid);
	json_array_foreach(pending, i, fence)
		show_one(fence);
	fprintf(stderr, "  last result  %s\n\n", *result ? result : "none");
	fprintf(stderr, "The cluster will treat node %u as fenced and recover its data.\n"
		"If it still runs and can write, that data is LOST OR CORRUPTED.\n"
		"Make sure that it is powered off, or has restarted after a storage fence.\n"
		"Unless it is cut off from its storage, its fence device is tried once more.\n",
		nodeid);
	json_decref(log);
}

static int nothing_pending(struct vcsctl *ctl, const char *cluster,
			   uint32_t nodeid)
{
	json_t *member = vcsctl_member(ctl, cluster, nodeid);
	int ret = vcsctl_fail(VCSCTL_UNKNOWN,
			      "%s: node %u is %s, and no fence of it is pending: there is nothing to confirm; vcsctl fence -l lists what is",
			      cluster, nodeid,
			      member ? "a member" : "no member");

	json_decref(member);
	return ret;
}

static bool same_incarnations(const json_t *one, const json_t *other)
{
	size_t i, nr = json_array_size(one);

	if (nr != json_array_size(other))
		return false;
	for (i = 0; i < nr; i++)
		if (strcmp(vcs_json_str(json_array_get(one, i), "incarnation"),
			   vcs_json_str(json_array_get(other, i), "incarnation")))
			return false;
	return true;
}

/* Returns VCSCTL_OK if the user agrees and the pending fences are still those in @shown. */
static int agreed(struct vcsctl *ctl, const char *cluster, uint32_t nodeid,
		  const json_t *shown)
{
	json_t *now;
	int ret;

	show(ctl, cluster, nodeid, shown);
	ret = vcsctl_ask_node("confirm", "confirmed", nodeid);
	now = vcsctl_unsettled(ctl, cluster, nodeid);
	if (!ret && !json_array_size(now))
		ret = vcsctl_fail(VCSCTL_UNKNOWN,
				  "not confirmed: no fence of node %u is pending any more",
				  nodeid);
	else if (!ret && !same_incarnations(shown, now))
		ret = vcsctl_fail(VCSCTL_ERROR,
				  "not confirmed: another incarnation of node %u is to be fenced now; look again",
				  nodeid);
	json_decref(now);
	return ret;
}

static bool quorate(struct vcsctl *ctl, const char *name)
{
	struct vcs_error e;
	json_t *cluster = vcsctl_get_cluster(ctl, name, &e);
	bool yes = cluster && vcs_json_true(cluster, "quorate");

	json_decref(cluster);
	return yes;
}

/* @fence selects an incarnation; NULL confirms whichever is pending. */
static int tell(struct vcsctl *ctl, const char *cluster, uint32_t nodeid,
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
 * A storage-fenced node cannot write. In that case the administrator confirms that it has rebooted,
 * so it is expected to be running.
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

/* The checks take time, so confirm only the incarnations in @shown. */
static int confirm(struct vcsctl *ctl, const char *cluster, uint32_t nodeid,
		   const json_t *shown)
{
	const json_t *fence;
	int ret = VCSCTL_OK;
	size_t i;

	if (!is_storage_fenced(shown))
		ret = override_verify_off(ctl, cluster, &nodeid, 1);
	json_array_foreach(shown, i, fence)
		if (!ret)
			ret = tell(ctl, cluster, nodeid, fence);
	if (ret)
		return ret;
	if (ctl->json)
		printf("{}\n");
	else if (quorate(ctl, cluster))
		printf("%s: node %u is confirmed as fenced\n", cluster, nodeid);
	else
		printf("%s: accepted for node %u; it takes effect when the cluster is quorate\n",
		       cluster, nodeid);
	return VCSCTL_OK;
}

/* Returns NULL unless this node is waiting for its first view. */
static json_t *joining(struct vcsctl *ctl, const char *name)
{
	struct vcs_error e;
	json_t *cluster = vcsctl_get_cluster(ctl, name, &e);

	if (cluster && !strcmp(vcs_json_str(cluster, "state"), "joining"))
		return cluster;
	json_decref(cluster);
	return NULL;
}

/* No fence exists before the cluster has formed, but formation may be waiting for the node. */
static int state_off(struct vcsctl *ctl, const json_t *waiting, uint32_t nodeid,
		     bool yes)
{
	const char *cluster = vcs_json_str(waiting, "cluster");
	int ret = VCSCTL_OK;

	if (!yes) {
		fprintf(stderr, "%s: this node waits for others to form a cluster\n"
			"%s\n\n"
			"It may form without node %u, and recover the data of that node.\n"
			"If node %u runs, or starts before the cluster has formed, there may be TWO\n"
			"CLUSTERS, and all data is LOST OR CORRUPTED.\n"
			"Make sure that it is powered off, and stays so until then.\n"
			"Its fence device will be used to power it off.\n"
			"The same holds for a host that was added while this one was off: this node\n"
			"does not know it. If in doubt, copy /etc/vcs from the host that ran last.\n",
			cluster, vcs_json_str(waiting, "reason"), nodeid, nodeid);
		ret = vcsctl_ask_node("confirm", "confirmed", nodeid);
	}
	ret = ret ?: override_verify_off(ctl, cluster, &nodeid, 1) ?:
	      tell(ctl, cluster, nodeid, NULL);
	if (ret)
		return ret;
	if (ctl->json)
		printf("{}\n");
	else
		printf("%s: node %u is off: the cluster forms without it, if enough others come\n",
		       cluster, nodeid);
	return VCSCTL_OK;
}

static int run(struct vcsctl *ctl, int argc, char **argv)
{
	static const struct option options[] = {
		{ "yes", no_argument, NULL, 'y' },
		{ 0 }
	};
	const char *cluster;
	json_t *shown, *waiting;
	bool yes = false;
	uint32_t nodeid;
	int ret = VCSCTL_OK;

	while (vcsctl_getopt(ctl, argc, argv, "y", options) != -1)
		yes = true;
	cluster = vcsctl_cluster(ctl, argc, argv, 1);
	nodeid = vcsctl_number(ctl, "node id", argv[optind], 1, UINT32_MAX);
	if (!yes)
		vcsctl_need_terminal(ctl);
	waiting = joining(ctl, cluster);
	if (waiting) {
		ret = state_off(ctl, waiting, nodeid, yes);
		json_decref(waiting);
		return ret;
	}
	shown = vcsctl_unsettled(ctl, cluster, nodeid);
	if (!json_array_size(shown))
		ret = nothing_pending(ctl, cluster, nodeid);
	else if (!yes)
		ret = agreed(ctl, cluster, nodeid, shown);
	if (!ret)
		ret = confirm(ctl, cluster, nodeid, shown);
	json_decref(shown);
	return ret;
}

const struct vcsctl_cmd cmd_confirm = {
	.name = "confirm",
	.args = "[CLUSTER] NODEID [--yes]",
	.summary = "state that a node can no longer do I/O, by hand",
	.options =
"The cluster believes it, and recovers the node's data. If the node still runs\n"
"and can write to shared storage, DATA IS LOST: see that it is off before.\n"
"While this node waits for others to form a cluster, one that is off for good is\n"
"not waited for any more.\n"
"The command is refused while the network or the shared disks show that the node\n"
"runs. It then tries to POWER OFF the node, and is refused if that leaves it on.\n"
"Without quorum it powers off no node that may belong to a majority.\n"
"\n"
"  -y, --yes             do not ask; the checks are still made\n",
	.run = run,
};
