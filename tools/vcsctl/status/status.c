// SPDX-License-Identifier: GPL-2.0-only
/* vcsctl status, and the diagnosis of absent nodes that it shares with vcsctl check. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "status.h"

static bool members_contain(const json_t *members, uint32_t nodeid)
{
	const json_t *member;
	size_t i;

	json_array_foreach(members, i, member)
		if (vcs_json_int(member, "nodeid") == nodeid)
			return true;
	return false;
}

static bool log_entry_explains_absence(const json_t *entry)
{
	const char *code = vcs_json_str(entry, "log_code");

	return !strcmp(code, "refused") ||
	       !strcmp(code, "member-failed") ||
	       !strcmp(code, "member-left");
}

/* Returns the node's fence state as a message suffix, or "" if it did not need fencing. */
static const char *fence_state_suffix(const json_t *fences, uint32_t nodeid,
				      const char *incarnation)
{
	const json_t *fence;
	const char *state;
	size_t i;

	json_array_foreach(fences, i, fence) {
		if (vcs_json_int(fence, "nodeid") != nodeid ||
		    strcmp(vcs_json_str(fence, "incarnation"), incarnation))
			continue;
		state = vcs_json_str(fence, "fence_state");
		if (!strcmp(state, "fenced"))
			return "; fenced";
		if (!strcmp(state, "storage-fenced"))
			return "; storage-fenced";
		return "; NOT fenced yet";
	}
	return "";
}

/* Write the reason for a node's absence to @text. Returns its log code, or NULL if unknown. */
static const char *absence_explain(const json_t *log, const json_t *fences,
				   uint32_t nodeid, char *text, size_t len)
{
	const json_t *entry, *last = NULL;
	char since[48];
	size_t i;

	json_array_foreach(log, i, entry)
		if (vcs_json_int(entry, "nodeid") == nodeid && log_entry_explains_absence(entry))
			last = entry;
	if (!last)
		return NULL;
	snprintf(text, len, "%s (%s)%s", vcs_json_str(last, "text"),
		 time_text(vcs_json_int(last, "time_ns"), since, sizeof(since)),
		 fence_state_suffix(fences, nodeid, vcs_json_str(last, "incarnation")));
	return vcs_json_str(last, "log_code");
}

void absent_nodes_report(struct vcsctl *ctl, const json_t *cluster,
			 const struct conf *conf, absent_node_fn report, void *arg)
{
	const char *name = vcs_json_str(cluster, "cluster");
	json_t *log, *members, *fences;
	const struct conf_node *node;
	struct vcs_error e;
	const char *code;
	char reason[512];

	log = vcsctl_try_dump(ctl, VCS_CMD_GET_LOG, name, &e);
	members = vcsctl_try_dump(ctl, VCS_CMD_GET_NODE, name, &e);
	fences = vcsctl_try_dump(ctl, VCS_CMD_GET_FENCE, name, &e);
	for (node = conf->nodes; node < conf->nodes + conf->nr_nodes; node++) {
		if (members_contain(members, node->nodeid) ||
		    node->nodeid == vcs_json_int(cluster, "local_node"))
			continue;
		code = absence_explain(log, fences, node->nodeid, reason, sizeof(reason));
		report(arg, node, code, code ? reason : NULL);
	}
	json_decref(fences);
	json_decref(members);
	json_decref(log);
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
		       "agent: not unfenced; run \"vcsctl cluster up\" to unfence this node");
}

static const char *inquorate_reason(const json_t *c)
{
	if (!cluster_in_state(c, "member") || vcs_json_true(c, "quorate") ||
	    !vcs_json_int(c, "nr_members"))
		return "";
	return vcs_json_str(c, "quorum_reason");
}

static void print_view(const json_t *c)
{
	bool quorate = vcs_json_true(c, "quorate");
	const char *reason = inquorate_reason(c);

	printf("  this node    %" PRId64 " (incarnation %s)\n",
	       vcs_json_int(c, "local_node"), vcs_json_str(c, "incarnation"));
	printf("  %s    generation %" PRId64 ", %" PRId64 " member%s\n",
	       cluster_in_state(c, "left") ? "last view" : "view     ",
	       vcs_json_int(c, "generation"), vcs_json_int(c, "nr_members"),
	       vcs_json_int(c, "nr_members") == 1 ? "" : "s");
	printf("  uuid         %s\n", vcs_json_str(c, "uuid"));
	if (cluster_in_state(c, "left"))
		return;
	/* Without quorum no new view forms, so total_votes still includes unreachable nodes. */
	printf("  votes        %" PRId64 " of %" PRId64 "%s, %" PRId64 " needed: %s%s%s\n",
	       vcs_json_int(c, "total_votes"), vcs_json_int(c, "expected_votes"),
	       !quorate && vcs_json_int(c, "total_votes") >= vcs_json_int(c, "quorum") ?
	       " in the last view" : "",
	       vcs_json_int(c, "quorum"),
	       quorate ? "quorate" : "NOT quorate", *reason ? ": " : "", reason);
}

static void print_waiting_for(const json_t *c, int64_t waited_ms)
{
	const char *cause = vcs_json_str(c, "waiting_for");
	char age[32], text[STALL_TEXT_MAX];

	if (vcs_json_int(c, "grace_left_ms"))
		printf("  grace        %s left until services that need quorum are stopped\n",
		       age_text(vcs_json_int(c, "grace_left_ms"), age,
				sizeof(age)));
	printf("  waiting for  %s\n", stall_describe(cause, waited_ms, text));
}

void vcsctl_print_status(const json_t *c, int64_t waited_ms)
{
	int64_t error = vcs_json_int(c, "error");
	char since[48];

	printf("%s: %s%s\n", vcs_json_str(c, "cluster"),
	       vcs_json_str(c, "state"),
	       !cluster_in_state(c, "member") ? "" :
	       vcs_json_true(c, "quorate") ? ", quorate" : ", NOT quorate");
	printf("  since        %s\n", time_text(vcs_json_int(c, "time_ns"), since, sizeof(since)));
	printf("  provider     %s\n", vcs_json_str(c, "provider"));
	if (vcs_json_int(c, "nr_members"))
		print_view(c);
	if (*cluster_reason(c) && !*inquorate_reason(c))
		printf("  reason       %s\n", cluster_reason(c));
	if (!cluster_in_state(c, "left"))
		print_waiting_for(c, waited_ms);
	if (error)
		printf("  last error   %s\n", strerror(-error));
	if (error && cluster_in_state(c, "left"))
		printf("  next step    join again; see \"vcsctl log %s\" for details\n",
		       vcs_json_str(c, "cluster"));
}

/* Print why a node is absent. While joining, print nothing if the reason is unknown. */
static void print_absent_node(void *arg, const struct conf_node *node,
			      const char *code, const char *reason)
{
	(void)code;
	if (!reason && cluster_in_state(arg, "member"))
		reason = "no heartbeats received; check that it is up and the UDP port is open";
	if (!reason)
		return;
	printf("  absent       node %u%s%s%s: %s\n", node->nodeid,
	       *node->name ? " (" : "", node->name, *node->name ? ")" : "", reason);
}

/* Print the configured nodes that are not members, if the configuration file is readable. */
static void print_absent_nodes(struct vcsctl *ctl, const json_t *c)
{
	struct conf conf = { 0 };
	char error[512];
	FILE *file;

	if (!cluster_in_state(c, "member") && !cluster_in_state(c, "joining"))
		return;
	snprintf(conf.path, sizeof(conf.path), CONF_DIR "/%s.conf", vcs_json_str(c, "cluster"));
	file = fopen(conf.path, "re");
	if (!file)
		return;
	if (!conf_parse(&conf, file, error, sizeof(error)))
		absent_nodes_report(ctl, c, &conf, print_absent_node, (void *)c);
	conf_free(&conf);
	fclose(file);
}

static bool cluster_is_healthy(const json_t *cluster)
{
	return cluster_in_state(cluster, "member") && vcs_json_true(cluster, "quorate");
}

static void print_unfence_method(void *arg, const char *state, const char *line)
{
	(void)arg;
	(void)state;
	printf("  fencing      %s\n", line);
}

static void print_full_status(struct vcsctl *ctl, json_t *cluster)
{
	vcsctl_print_status(cluster, stall_age_ms(ctl, cluster));
	if (cluster_in_state(cluster, "member"))
		unfence_report_methods(ctl, cluster, print_unfence_method, NULL);
	print_absent_nodes(ctl, cluster);
	if (*inquorate_reason(cluster) && !strcmp(vcs_json_str(cluster, "provider"), "cman"))
		puts("  next step    " QUORUM_REMEDY);
}

static int status_show_one(struct vcsctl *ctl, const char *name)
{
	struct vcs_error e;
	json_t *cluster = vcsctl_get_cluster(ctl, name, &e);
	bool healthy;

	if (!cluster)
		return vcsctl_fail_error(&e);
	stall_find_cause(ctl, cluster);
	if (ctl->json)
		vcsctl_print_json(cluster);
	else
		print_full_status(ctl, cluster);
	healthy = cluster_is_healthy(cluster);
	json_decref(cluster);
	return healthy ? VCSCTL_OK : VCSCTL_INQUORATE;
}

static int status_show_all(struct vcsctl *ctl)
{
	json_t *clusters = vcsctl_dump(ctl, VCS_CMD_GET_CLUSTER, NULL);
	int ret = json_array_size(clusters) ? VCSCTL_OK : VCSCTL_UNKNOWN;
	json_t *ended = vcsctl_dump_ended(ctl);
	json_t *cluster;
	size_t i;

	json_array_foreach(clusters, i, cluster)
		stall_find_cause(ctl, cluster);
	if (ret && !ctl->json)
		puts("this node is not in any cluster; run \"vcsctl cluster up\" to join one");
	json_array_extend(clusters, ended);
	json_decref(ended);
	if (ctl->json)
		vcsctl_print_json(clusters);
	json_array_foreach(clusters, i, cluster) {
		if (!ctl->json)
			print_full_status(ctl, cluster);
		if (!cluster_is_healthy(cluster) && !cluster_in_state(cluster, "left"))
			ret = VCSCTL_INQUORATE;
	}
	json_decref(clusters);
	return ret;
}

static int status_main(struct vcsctl *ctl, int argc, char **argv)
{
	vcsctl_getopt(ctl, argc, argv, "", NULL);
	vcsctl_check_max_args(ctl, argc, argv, 1);
	return optind < argc ? status_show_one(ctl, argv[optind]) : status_show_all(ctl);
}

const struct vcsctl_cmd cmd_status = {
	.name = "status",
	.args = "[CLUSTER]",
	.summary = "show the status of one cluster or all clusters",
	.options =
"Exits with status 6 unless this node is a quorate member of each cluster.\n"
"Without CLUSTER, ended clusters are listed too, but do not affect the status.\n\n",
	.run = status_main,
};
