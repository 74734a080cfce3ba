// SPDX-License-Identifier: GPL-2.0-only
/* The commands "vcsctl fence list" and "vcsctl fence node". */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include "vcsctl/node_name.h"
#include "fence.h"

static void print_fence_table(struct vcsctl *ctl, const char *cluster, const json_t *fences)
{
	static const char *const titles[] = {
		">ID", "NAME", "STATE", ">TIME", "ACTOR", "METHOD", ">ATTEMPTS", ">TIME LEFT",
		"REASON", NULL
	};
	struct table *table = table_new(titles);
	char id[16], age[32], attempts[16], left[32];
	uint32_t nodeid, actor;
	const char *method;
	long long left_ms;
	const json_t *f;
	size_t i;

	json_array_foreach(fences, i, f) {
		nodeid = vcs_json_int(f, "nodeid");
		actor = vcs_json_int(f, "actor");
		snprintf(id, sizeof(id), "%u", nodeid);
		snprintf(attempts, sizeof(attempts), "%u",
			 (unsigned int)vcs_json_int(f, "attempts"));
		age_text(vcs_json_int(f, "since_ms"), age, sizeof(age));
		left_ms = vcs_json_int(f, "time_left_ms");
		age_text(left_ms, left, sizeof(left));
		method = vcs_json_str(f, "method");
		table_add_row(table, (const char *[]) {
			id, node_name(ctl, cluster, nodeid) ?: "-", vcs_json_str(f, "fence_state"),
			age, actor ? node_label(ctl, cluster, actor) : "-",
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
		       vcsctl_incomplete_fences(ctl, cluster, 0);
	add_node_names_to_json(ctl, cluster, fences, "nodeid", "name");
	add_node_names_to_json(ctl, cluster, fences, "actor", "actor_name");
	if (ctl->json)
		vcsctl_print_json(fences);
	else if (json_array_size(fences))
		print_fence_table(ctl, cluster, fences);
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

static int fail_target_is_local(struct vcsctl *ctl, const char *cluster, uint32_t nodeid)
{
	return vcsctl_fail(VCSCTL_ERROR,
			   "%s is the local node and cannot fence itself; run the command on another node, or use \"vcsctl cluster leave\"",
			   node_label(ctl, cluster, nodeid));
}

static int fail_target_not_member(struct vcsctl *ctl, const char *cluster, uint32_t nodeid)
{
	json_t *fences = vcsctl_incomplete_fences(ctl, cluster, nodeid);
	bool pending = json_array_size(fences);

	json_decref(fences);
	if (pending)
		return vcsctl_fail(VCSCTL_UNKNOWN,
				   "%s: %s is no longer a member, and its fence is already pending; see \"vcsctl fence list\"",
				   cluster, node_label(ctl, cluster, nodeid));
	return vcsctl_fail(VCSCTL_UNKNOWN,
			   "%s: %s is not a member; see \"vcsctl node list\"",
			   cluster, node_label(ctl, cluster, nodeid));
}

static void print_fence_warning(struct vcsctl *ctl, const json_t *cluster, const json_t *node)
{
	const char *name = vcs_json_str(cluster, "cluster");
	uint32_t nodeid = vcs_json_int(node, "nodeid");
	int64_t left = vcsctl_votes_left_if_quorum_lost(ctl, cluster, node);

	fprintf(stderr, "%s: %s is a member, incarnation %s, state %s\n"
			"It will be fenced without a clean shutdown, normally by cutting its power.\n",
		name, node_label_with_id(ctl, name, nodeid),
		vcs_json_str(node, "incarnation"),
		vcs_json_str(node, "node_state"));
	if (left >= 0)
		fprintf(stderr,
			"QUORUM WILL BE LOST: votes remaining: %" PRId64 ", needed: %" PRId64 ".\n",
			left, vcs_json_int(cluster, "quorum"));
}

/* Prompt for confirmation. Fails if the user declines, or the node left or rejoined meanwhile. */
static int prompt_to_fence(struct vcsctl *ctl, const char *name, uint32_t nodeid,
			   const json_t *node)
{
	json_t *cluster = get_cluster_or_exit(ctl, name);
	json_t *now = NULL;
	int ret;

	if (vcs_json_int(cluster, "local_node") == nodeid) {
		ret = fail_target_is_local(ctl, name, nodeid);
	} else if (!node) {
		ret = fail_target_not_member(ctl, name, nodeid);
	} else {
		print_fence_warning(ctl, cluster, node);
		ret = prompt_to_confirm_node_name(ctl, name, nodeid, "fence it", "fenced");
		now = vcsctl_get_member(ctl, name, nodeid);
	}
	if (!ret && !now)
		ret = fail_target_not_member(ctl, name, nodeid);
	else if (!ret && strcmp(vcsctl_incarnation_text(node), vcsctl_incarnation_text(now)))
		ret = vcsctl_fail(VCSCTL_ERROR,
				  "not fenced: %s has rejoined in the meantime; if you still want to fence it, run this command again",
				  node_label(ctl, name, nodeid));
	json_decref(cluster);
	json_decref(now);
	return ret;
}

/* Print why the kernel rejected the fence request. Returns an exit code. */
static int report_fence_error(struct vcsctl *ctl, const char *name, uint32_t nodeid)
{
	struct vcs_error e = *vcs_client_error(ctl->client);
	json_t *cluster;
	bool local;

	if (e.err == ENOENT && !strcmp(e.attr, "NODEID"))
		return fail_target_not_member(ctl, name, nodeid);
	if (e.err != EINVAL)
		return vcsctl_fail_error(&e);
	cluster = get_cluster_or_exit(ctl, name);
	local = vcs_json_int(cluster, "local_node") == nodeid;
	json_decref(cluster);
	return local ? fail_target_is_local(ctl, name, nodeid) : vcsctl_fail_error(&e);
}

int send_fence_request(struct vcsctl *ctl, const char *cluster, uint32_t nodeid, const json_t *node,
		       const char *reason)
{
	const char *label = node_label(ctl, cluster, nodeid);

	vcsctl_begin_request(ctl, VCS_CMD_FENCE);
	vcsctl_put_string(ctl, VCS_A_CLUSTER, cluster);
	vcsctl_put_nodeid(ctl, nodeid, label);
	if (node)
		vcsctl_put_incarnation(ctl, node);
	if (reason)
		vcsctl_put_string(ctl, VCS_A_REASON, reason);
	if (vcs_client_call(ctl->client, NULL, NULL))
		return report_fence_error(ctl, cluster, nodeid);
	if (ctl->json)
		printf("{}\n");
	else
		printf("%s: requested fencing of %s; see \"vcsctl fence list\" for progress\n",
		       cluster, node_label(ctl, cluster, nodeid));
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
		ret = prompt_to_fence(ctl, cluster, nodeid, node);
	}
	if (!ret)
		ret = send_fence_request(ctl, cluster, nodeid, node, reason);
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
