// SPDX-License-Identifier: GPL-2.0-only
/* Cluster state queries that several commands share, and selection of the default cluster. */
#include <stdlib.h>
#include <string.h>
#include "lib/cluster/quorum.h"
#include "vcsctl.h"

bool vcsctl_is_quorate(struct vcsctl *ctl, const char *name)
{
	struct vcs_error e;
	json_t *cluster = vcsctl_get_cluster(ctl, name, &e);
	bool quorate = cluster && vcs_json_true(cluster, "quorate");

	json_decref(cluster);
	return quorate;
}

#define NO_CLUSTER_ERROR \
	"this node is not in any cluster; join one with \"vcsctl cluster up\" or \"vcsctl cluster join\""

/*
 * Returns the name of this node's only cluster. Exits if there is no cluster, or more than one. The
 * string is never freed.
 */
static const char *default_cluster_or_exit(struct vcsctl *ctl, bool or_ended)
{
	json_t *clusters = vcsctl_dump(ctl, VCS_CMD_GET_CLUSTER, NULL);
	size_t i, nr = json_array_size(clusters);
	char names[400] = "";
	size_t at = 0;

	if (!nr && or_ended) {
		json_decref(clusters);
		clusters = vcsctl_dump_left_clusters(ctl);
		nr = json_array_size(clusters);
	}
	if (nr == 1)
		return vcs_json_str(json_array_get(clusters, 0), "cluster");
	if (!nr)
		exit(vcsctl_fail(VCSCTL_UNKNOWN, NO_CLUSTER_ERROR));
	for (i = 0; i < nr && at < sizeof(names); i++)
		at += snprintf(names + at, sizeof(names) - at, " %s",
			       vcs_json_str(json_array_get(clusters, i),
					    "cluster"));
	exit(vcsctl_fail(VCSCTL_USAGE, "specify a cluster, one of:%s", names));
}

static const char *parse_cluster_arg(struct vcsctl *ctl, int argc, char **argv,
				     int nr_other_args, bool or_ended)
{
	int given = argc - optind;

	if (given > nr_other_args + 1)
		vcsctl_usage(ctl, "unexpected argument \"%s\"", argv[argc - 1]);
	if (given == nr_other_args + 1)
		return argv[optind++];
	if (given < nr_other_args)
		vcsctl_usage(ctl, "missing argument: specify a node by name, address or ID");
	return default_cluster_or_exit(ctl, or_ended);
}

const char *vcsctl_cluster_arg(struct vcsctl *ctl, int argc, char **argv, int nr_other_args)
{
	return parse_cluster_arg(ctl, argc, argv, nr_other_args, false);
}

const char *vcsctl_cluster_arg_allow_left(struct vcsctl *ctl, int argc, char **argv)
{
	return parse_cluster_arg(ctl, argc, argv, 0, true);
}

json_t *vcsctl_incomplete_fences(struct vcsctl *ctl, const char *cluster, uint32_t nodeid)
{
	json_t *fences = vcsctl_dump(ctl, VCS_CMD_GET_FENCE, cluster);
	json_t *pending = json_array();
	json_t *fence;
	size_t i;

	json_array_foreach(fences, i, fence)
		if (strcmp(vcs_json_str(fence, "fence_state"), "fenced") &&
		    (!nodeid || vcs_json_int(fence, "nodeid") == nodeid))
			json_array_append(pending, fence);
	json_decref(fences);
	return pending;
}

const json_t *vcsctl_last_fence_outcome(const json_t *log, const json_t *fence)
{
	const json_t *entry, *last = NULL;
	const char *code;
	size_t i;

	json_array_foreach(log, i, entry) {
		/* Match the incarnation too, to skip entries about earlier fences of the node. */
		if (vcs_json_int(entry, "nodeid") != vcs_json_int(fence, "nodeid") ||
		    strcmp(vcs_json_str(entry, "incarnation"), vcs_json_str(fence, "incarnation")))
			continue;
		code = vcs_json_str(entry, "log_code");
		if (!strcmp(code, "fence-failure") || !strcmp(code, "fence-success") ||
		    !strcmp(code, "fence-result"))
			last = entry;
	}
	return last;
}

void vcsctl_sort_by_nodeid(json_t *objects)
{
	json_t *object;
	size_t from, to;

	json_array_foreach(objects, from, object) {
		for (to = from; to; to--)
			if (vcs_json_int(json_array_get(objects, to - 1), "nodeid") <=
			    vcs_json_int(object, "nodeid"))
				break;
		json_array_insert(objects, to, object);
		json_array_remove(objects, from + 1);
	}
}

json_t *vcsctl_get_member(struct vcsctl *ctl, const char *cluster, uint32_t nodeid)
{
	json_t *nodes = vcsctl_dump(ctl, VCS_CMD_GET_NODE, cluster);
	json_t *node, *found = NULL;
	size_t i;

	json_array_foreach(nodes, i, node)
		if (vcs_json_int(node, "nodeid") == nodeid)
			found = json_incref(node);
	json_decref(nodes);
	return found;
}

bool vcsctl_is_member(struct vcsctl *ctl, const char *cluster, uint32_t nodeid)
{
	json_t *member = vcsctl_get_member(ctl, cluster, nodeid);
	bool found = member;

	json_decref(member);
	return found;
}

bool vcsctl_is_suspect(struct vcsctl *ctl, const char *cluster, uint32_t nodeid)
{
	json_t *member = vcsctl_get_member(ctl, cluster, nodeid);
	bool suspect = !strcmp(vcs_json_str(member, "node_state"), "suspect");

	json_decref(member);
	return suspect;
}

void vcsctl_put_incarnation(struct vcsctl *ctl, const json_t *object)
{
	const char *incarnation = vcs_json_str(object, "incarnation");

	vcs_client_put_u64(ctl->client, VCS_A_INCARNATION, strtoull(incarnation, NULL, 16));
}

const char *vcsctl_incarnation_text(const json_t *object)
{
	const char *incarnation = vcs_json_str(object, "incarnation");

	return strcmp(incarnation, "0000000000000000") ? incarnation :
							 "all previous";
}

bool votes_reach_quorum(const json_t *cluster, int64_t votes, bool with_tie_breaker)
{
	return votes_are_quorum(votes, with_tie_breaker, vcs_json_int(cluster, "quorum"),
				vcs_json_int(cluster, "expected_votes"));
}

int64_t vcsctl_votes_left_if_quorum_lost(struct vcsctl *ctl, const json_t *cluster,
					 const json_t *node)
{
	int64_t remaining = vcs_json_int(cluster, "total_votes") - vcs_json_int(node, "votes");
	uint32_t tie_breaker = vcs_json_int(cluster, "tie_breaker");
	bool tie_breaker_stays;

	if (!vcs_json_true(cluster, "quorate") || vcs_json_int(cluster, "nr_members") < 2)
		return -1;
	tie_breaker_stays = tie_breaker && tie_breaker != vcs_json_int(node, "nodeid") &&
			    vcsctl_is_member(ctl, vcs_json_str(cluster, "cluster"), tie_breaker);
	return votes_reach_quorum(cluster, remaining, tie_breaker_stays) ? -1 : remaining;
}
