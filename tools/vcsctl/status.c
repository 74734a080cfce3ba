// SPDX-License-Identifier: GPL-2.0-only
#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include "absent.h"
#include "arm.h"
#include "stall.h"

static bool cluster_in_state(const json_t *cluster, const char *state)
{
	return !strcmp(vcs_json_str(cluster, "state"), state);
}

/* On a member, the "reason" field explains the lack of quorum. */
static const char *inquorate_reason(const json_t *c)
{
	if (!cluster_in_state(c, "member") || vcs_json_true(c, "quorate") ||
	    !vcs_json_int(c, "nr_members"))
		return "";
	return vcs_json_str(c, "reason");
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
	printf("  votes        %" PRId64 " of %" PRId64 ", %" PRId64
	       " needed: %s%s%s\n",
	       vcs_json_int(c, "votes"), vcs_json_int(c, "expected_votes"),
	       vcs_json_int(c, "quorum"),
	       quorate ? "quorate" : "NOT quorate", *reason ? ": " : "", reason);
}

static void print_waits(const json_t *c, int64_t waited_ms)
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
	printf("  since        %s\n",
	       time_text(vcs_json_int(c, "time_ns"), since, sizeof(since)));
	printf("  provider     %s\n", vcs_json_str(c, "provider"));
	if (vcs_json_int(c, "nr_members"))
		print_view(c);
	if (*vcs_json_str(c, "reason") && !*inquorate_reason(c))
		printf("  reason       %s\n", vcs_json_str(c, "reason"));
	if (!cluster_in_state(c, "left"))
		print_waits(c, waited_ms);
	if (error)
		printf("  last error   %s\n", strerror(-error));
	if (error && cluster_in_state(c, "left"))
		printf("  next step    join again; see \"vcsctl log %s\" for details\n",
		       vcs_json_str(c, "cluster"));
}

/* While joining, the "reason" field already names the missing nodes. */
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

/* Prints nothing unless the configuration file is readable. */
static void print_absent_nodes(struct vcsctl *ctl, const json_t *c)
{
	struct conf conf = { 0 };
	char error[512];
	FILE *file;

	if (!cluster_in_state(c, "member") && !cluster_in_state(c, "joining"))
		return;
	snprintf(conf.path, sizeof(conf.path), CONF_DIR "/%s.conf",
		 vcs_json_str(c, "cluster"));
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
		puts("this node is not in any cluster; run \"vcsctl up\" to join the one configured in " CONF_DIR);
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
	vcsctl_limit_arguments(ctl, argc, argv, 1);
	return optind < argc ? status_show_one(ctl, argv[optind]) : status_show_all(ctl);
}

const struct vcsctl_cmd cmd_status = {
	.name = "status",
	.args = "[CLUSTER]",
	.summary = "show the status of one cluster or all clusters",
	.options =
"Exits with status 6 unless this node is a quorate member of each cluster. Without\n"
"CLUSTER, clusters that have ended are listed too, but do not affect the status.\n\n",
	.run = status_main,
};
