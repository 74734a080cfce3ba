// SPDX-License-Identifier: GPL-2.0-only
#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include "absent.h"
#include "arm.h"
#include "stall.h"

static bool is(const json_t *cluster, const char *state)
{
	return !strcmp(vcs_json_str(cluster, "state"), state);
}

/* On a member, the "reason" field explains the lack of quorum. */
static const char *why_not_quorate(const json_t *c)
{
	if (!is(c, "member") || vcs_json_true(c, "quorate") ||
	    !vcs_json_int(c, "nr_members"))
		return "";
	return vcs_json_str(c, "reason");
}

static void print_view(const json_t *c)
{
	bool quorate = vcs_json_true(c, "quorate");
	const char *why = why_not_quorate(c);

	printf("  this node    %" PRId64 " (incarnation %s)\n",
	       vcs_json_int(c, "local_node"), vcs_json_str(c, "incarnation"));
	printf("  %s    generation %" PRId64 ", %" PRId64 " member%s\n",
	       is(c, "left") ? "last view" : "view     ",
	       vcs_json_int(c, "generation"), vcs_json_int(c, "nr_members"),
	       vcs_json_int(c, "nr_members") == 1 ? "" : "s");
	printf("  uuid         %s\n", vcs_json_str(c, "uuid"));
	if (is(c, "left"))
		return;
	printf("  votes        %" PRId64 " of %" PRId64 ", %" PRId64
	       " needed: %s%s%s\n",
	       vcs_json_int(c, "votes"), vcs_json_int(c, "expected_votes"),
	       vcs_json_int(c, "quorum"),
	       quorate ? "quorate" : "NOT quorate", *why ? ": " : "", why);
}

static void print_rest(const json_t *c, int64_t waited)
{
	const char *waits = vcs_json_str(c, "waiting_for");
	char age[32], text[STALL_TEXT_MAX];

	if (vcs_json_int(c, "grace_left_ms"))
		printf("  grace        %s left until services that need quorum are stopped\n",
		       age_text(vcs_json_int(c, "grace_left_ms"), age,
				sizeof(age)));
	printf("  waiting for  %s\n", stall_describe(waits, waited, text));
}

void vcsctl_print_status(const json_t *c, int64_t waited)
{
	int64_t error = vcs_json_int(c, "error");
	char since[48];

	printf("%s: %s%s\n", vcs_json_str(c, "cluster"),
	       vcs_json_str(c, "state"),
	       !is(c, "member") ? "" :
	       vcs_json_true(c, "quorate") ? ", quorate" : ", NOT quorate");
	printf("  since        %s\n",
	       time_text(vcs_json_int(c, "time_ns"), since, sizeof(since)));
	printf("  provider     %s\n", vcs_json_str(c, "provider"));
	if (vcs_json_int(c, "nr_members"))
		print_view(c);
	if (*vcs_json_str(c, "reason") && !*why_not_quorate(c))
		printf("  reason       %s\n", vcs_json_str(c, "reason"));
	if (!is(c, "left"))
		print_rest(c, waited);
	if (error)
		printf("  last error   %s\n", strerror(-error));
	if (error && is(c, "left"))
		printf("  next step    join again; see \"vcsctl log %s\" for details\n",
		       vcs_json_str(c, "cluster"));
}

/* While joining, the "reason" field already names the missing nodes. */
static void print_one_absent(void *arg, const struct conf_node *node,
			     const char *code, const char *why)
{
	(void)code;
	if (!why && is(arg, "member"))
		why = "no heartbeats received; check that it is up and the UDP port is open";
	if (!why)
		return;
	printf("  absent       node %u%s%s%s: %s\n", node->nodeid,
	       *node->name ? " (" : "", node->name, *node->name ? ")" : "", why);
}

/* Prints nothing unless the configuration file is readable. */
static void print_absent(struct vcsctl *ctl, const json_t *c)
{
	struct conf conf = { 0 };
	char error[512];
	FILE *file;

	if (!is(c, "member") && !is(c, "joining"))
		return;
	snprintf(conf.path, sizeof(conf.path), CONF_DIR "/%s.conf",
		 vcs_json_str(c, "cluster"));
	file = fopen(conf.path, "re");
	if (!file)
		return;
	if (!conf_parse(&conf, file, error, sizeof(error)))
		absent_nodes(ctl, c, &conf, print_one_absent, (void *)c);
	conf_free(&conf);
	fclose(file);
}

static bool healthy(const json_t *cluster)
{
	return is(cluster, "member") && vcs_json_true(cluster, "quorate");
}

static void print_arming(void *arg, const char *state, const char *line)
{
	(void)arg;
	(void)state;
	printf("  fencing      %s\n", line);
}

static void print_all(struct vcsctl *ctl, json_t *cluster)
{
	vcsctl_print_status(cluster, stall_age_ms(ctl, cluster));
	if (is(cluster, "member"))
		arm_each_method(ctl, cluster, print_arming, NULL);
	print_absent(ctl, cluster);
}

static int one(struct vcsctl *ctl, const char *name)
{
	struct vcs_error e;
	json_t *cluster = vcsctl_get_cluster(ctl, name, &e);
	bool good;

	if (!cluster)
		return vcsctl_report(&e);
	stall_find_cause(ctl, cluster);
	if (ctl->json)
		vcsctl_print_json(cluster);
	else
		print_all(ctl, cluster);
	good = healthy(cluster);
	json_decref(cluster);
	return good ? VCSCTL_OK : VCSCTL_INQUORATE;
}

static int all(struct vcsctl *ctl)
{
	json_t *clusters = vcsctl_dump(ctl, VCS_CMD_GET_CLUSTER, NULL);
	int ret = json_array_size(clusters) ? VCSCTL_OK : VCSCTL_UNKNOWN;
	json_t *past = vcsctl_past(ctl);
	json_t *cluster;
	size_t i;

	json_array_foreach(clusters, i, cluster)
		stall_find_cause(ctl, cluster);
	if (ret && !ctl->json)
		puts("this node is not in any cluster; run \"vcsctl up\" to join the one configured in " CONF_DIR);
	json_array_extend(clusters, past);
	json_decref(past);
	if (ctl->json)
		vcsctl_print_json(clusters);
	json_array_foreach(clusters, i, cluster) {
		if (!ctl->json)
			print_all(ctl, cluster);
		if (!healthy(cluster) && !is(cluster, "left"))
			ret = VCSCTL_INQUORATE;
	}
	json_decref(clusters);
	return ret;
}

static int run(struct vcsctl *ctl, int argc, char **argv)
{
	vcsctl_getopt(ctl, argc, argv, "", NULL);
	vcsctl_limit_arguments(ctl, argc, argv, 1);
	return optind < argc ? one(ctl, argv[optind]) : all(ctl);
}

const struct vcsctl_cmd cmd_status = {
	.name = "status",
	.args = "[CLUSTER]",
	.summary = "show the status of one cluster or all clusters",
	.options =
"Exits with status 6 unless this node is a quorate member of each cluster. Without\n"
"CLUSTER, clusters that have ended are listed too, but do not affect the status.\n\n",
	.run = run,
};
