// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcsctl metrics: export the cluster state as OpenMetrics text. The matching alert rules are in
 * packaging/prometheus/vcs.rules.yml.
 */
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "../../../include/vcs_join_rules.h"
#include "../../../include/vcs_version.h"
#include "lib/fence/conf.h"
#include "status.h"

#define DLM_LINKS	0

/* A gauge with one sample for each object in a kernel dump. */
struct metric {
	const char *name;
	const char *help;
	enum vcs_cmd dump_cmd;		/* or DLM_LINKS */
	double (*value)(const json_t *object);	/* returns a negative value to omit the sample */
	const char *labels[3];		/* JSON keys to export as labels, besides "cluster" */
};

static double metric_is_member(const json_t *cluster)
{
	return !strcmp(vcs_json_str(cluster, "state"), "member");
}

/* Returns @value if this node is a member of @cluster, or -1 to omit the sample. */
static double metric_value_if_member(const json_t *cluster, double value)
{
	return metric_is_member(cluster) ? value : -1;
}

static double metric_quorate(const json_t *cluster)
{
	return metric_value_if_member(cluster, vcs_json_true(cluster, "quorate"));
}

static double metric_members(const json_t *cluster)
{
	return metric_value_if_member(cluster, vcs_json_int(cluster, "nr_members"));
}

static double metric_generation(const json_t *cluster)
{
	return metric_value_if_member(cluster, vcs_json_int(cluster, "generation"));
}

static double metric_total_votes(const json_t *cluster)
{
	return metric_value_if_member(cluster, vcs_json_int(cluster, "total_votes"));
}

static double metric_votes_expected(const json_t *cluster)
{
	return metric_value_if_member(cluster, vcs_json_int(cluster, "expected_votes"));
}

static double metric_votes_needed(const json_t *cluster)
{
	return metric_value_if_member(cluster, vcs_json_int(cluster, "quorum"));
}

static double metric_direct_io_safe(const json_t *cluster)
{
	const json_t *unfixed = json_object_get(cluster, "unfixed_modules");

	return unfixed ? !json_array_size(unfixed) : -1;
}

static double metric_node_suspect(const json_t *node)
{
	return !strcmp(vcs_json_str(node, "node_state"), "suspect");
}

static double metric_link_up(const json_t *link)
{
	return link_is_in_state(link, "unknown") ? -1 : link_is_in_state(link, "up");
}

static double metric_link_blocked(const json_t *link)
{
	return dlm_link_is_blocked(link);
}

static double metric_nodes_without_dlmd(const json_t *cluster)
{
	const json_t *nodes = json_object_get(cluster, "nodes_without_dlmd");

	return metric_value_if_member(cluster, json_array_size(nodes));
}

static double metric_waiting_seconds(const json_t *listener)
{
	return *vcs_json_str(listener, "waiting_for") ?
		vcs_json_int(listener, "since_ms") / 1000.0 : -1;
}

static double metric_fence_pending_seconds(const json_t *fence)
{
	const char *state = vcs_json_str(fence, "fence_state");

	return !strcmp(state, "fenced") || !strcmp(state, "storage-fenced") ? -1 :
		vcs_json_int(fence, "since_ms") / 1000.0;
}

static const struct metric metrics[] = {
	{ "vcs_member", "Whether this node is a member of the cluster.",
	  VCS_CMD_GET_CLUSTER, metric_is_member, { NULL } },
	{ "vcs_quorate", "Whether the cluster is quorate.",
	  VCS_CMD_GET_CLUSTER, metric_quorate, { NULL } },
	{ "vcs_members", "Number of members.",
	  VCS_CMD_GET_CLUSTER, metric_members, { NULL } },
	{ "vcs_generation", "Sequence number of the current membership.",
	  VCS_CMD_GET_CLUSTER, metric_generation, { NULL } },
	{ "vcs_votes", "Total votes of the members.",
	  VCS_CMD_GET_CLUSTER, metric_total_votes, { NULL } },
	{ "vcs_votes_expected", "Total votes of all configured nodes.",
	  VCS_CMD_GET_CLUSTER, metric_votes_expected, { NULL } },
	{ "vcs_votes_needed", "Votes needed for quorum.",
	  VCS_CMD_GET_CLUSTER, metric_votes_needed, { NULL } },
	{ "vcs_direct_io_safe", "Whether the DLM and GFS2 modules of this node have the fixes.",
	  VCS_CMD_GET_CLUSTER, metric_direct_io_safe, { NULL } },
	{ "vcs_node_suspect", "Whether this member has stopped sending heartbeats.",
	  VCS_CMD_GET_NODE, metric_node_suspect, { "nodeid" } },
	{ "vcs_link_up", "Whether packets from the node arrive on this link without loss.",
	  VCS_CMD_GET_NODELIST, metric_link_up, { "nodeid", "link_number" } },
	{ "vcs_link_blocked", "Whether this link to the node carries heartbeats but no locks.",
	  DLM_LINKS, metric_link_blocked, { "nodeid", "link_number" } },
	{ "vcs_nodes_without_dlmd", "Number of nodes that need vcs-dlmd, but do not run it.",
	  VCS_CMD_GET_CLUSTER, metric_nodes_without_dlmd, { NULL } },
	{ "vcs_waiting_seconds", "Time that a service (listener) has been blocked.",
	  VCS_CMD_GET_LISTENER, metric_waiting_seconds, { "listener", "waiting_for" } },
	{ "vcs_fence_pending_seconds", "Time that a failed node has been awaiting fencing.",
	  VCS_CMD_GET_FENCE, metric_fence_pending_seconds, { "nodeid", "reason" } },
};

static void print_label(FILE *out, const char *key, const json_t *value)
{
	const char *c;

	fprintf(out, "%s=\"", key);
	if (json_is_integer(value))
		fprintf(out, "%" JSON_INTEGER_FORMAT, json_integer_value(value));
	for (c = json_string_value(value); c && *c; c++) {
		if (strchr("\"\\\n", *c))
			fputc('\\', out);
		fputc(*c == '\n' ? 'n' : *c, out);
	}
	fputc('"', out);
}

static void print_sample(FILE *out, const struct metric *metric,
			 const json_t *cluster, const json_t *object)
{
	double value = metric->value(object);
	const char *const *label;

	if (value < 0)
		return;
	fprintf(out, "%s{", metric->name);
	print_label(out, "cluster", json_object_get(cluster, "cluster"));
	for (label = metric->labels; *label; label++) {
		fputc(',', out);
		print_label(out, *label, json_object_get(object, *label));
	}
	fprintf(out, "} %.15g\n", value);
}

static void print_metric_header(FILE *out, const char *name, const char *help)
{
	fprintf(out, "# TYPE %s gauge\n# HELP %s %s\n", name, name, help);
}

/*
 * Returns the JSON objects, such as nodes or links, that each yield one sample of @metric, or NULL
 * if the dump fails. A failure is not reported, because this node may just have left the cluster.
 */
static json_t *collect_metric_sources(struct vcsctl *ctl, const struct metric *metric,
				      const json_t *cluster)
{
	json_t *nodes, *links;
	struct vcs_error e;

	if (metric->dump_cmd == DLM_LINKS)
		return json_incref(json_object_get(cluster, "dlm_links"));
	if (metric->dump_cmd != VCS_CMD_GET_NODELIST)
		return vcsctl_try_dump(ctl, metric->dump_cmd, vcs_json_str(cluster, "cluster"), &e);
	nodes = nodes_collect(ctl, cluster, NULL, NULL);
	links = links_collect(nodes);
	json_decref(nodes);
	return links;
}

static void print_metric(FILE *out, struct vcsctl *ctl,
			 const struct metric *metric, const json_t *clusters)
{
	const json_t *cluster, *object;
	json_t *objects;
	size_t i, k;

	print_metric_header(out, metric->name, metric->help);
	json_array_foreach(clusters, i, cluster) {
		if (metric->dump_cmd == VCS_CMD_GET_CLUSTER) {
			print_sample(out, metric, cluster, cluster);
			continue;
		}
		if (!*vcs_json_str(cluster, "state"))
			continue;
		objects = collect_metric_sources(ctl, metric, cluster);
		json_array_foreach(objects, k, object)
			print_sample(out, metric, cluster, object);
		json_decref(objects);
	}
}

/* Include configured clusters that are not joined, so that they report vcs_member 0. */
static void add_configured_clusters(json_t *clusters)
{
	glob_t files;
	char *name;

	if (glob(CONF_DIR "/*.conf", 0, NULL, &files))
		return;
	for (size_t i = 0; i < files.gl_pathc; i++) {
		name = basename(files.gl_pathv[i]);
		*strrchr(name, '.') = '\0';
		if (vcs_cluster_name_is_valid(name) && !conf_name_is_reserved(name) &&
		    !clusters_contain(clusters, name))
			json_array_append_new(clusters, json_pack("{s:s}", "cluster", name));
	}
	globfree(&files);
}

/* Returns true if vcs-fence-test.service has failed, or if fence.conf is invalid. */
static bool fence_test_has_failed(void)
{
	static const char path[] = CONF_DIR "/fence.conf";
	char error[CONFIG_ERROR_MAX];
	struct config *config = config_load(path, error);
	bool refused = !config && !access(path, R_OK);

	config_free(config);
	return refused || !system("systemctl is-failed --quiet vcs-fence-test.service 2>/dev/null");
}

static void metrics_print(struct vcsctl *ctl, FILE *out)
{
	struct vcs_error e;
	json_t *clusters = vcsctl_try_dump(ctl, VCS_CMD_GET_CLUSTER, NULL, &e), *cluster;
	size_t i;

	/* The dump fails if the module is not loaded. Treat that as no joined clusters. */
	if (!clusters)
		clusters = json_array();
	json_array_foreach(clusters, i, cluster) {
		cluster_add_unfixed_modules(cluster);
		cluster_add_dlm_state(cluster);
	}
	add_configured_clusters(clusters);
	for (i = 0; i < sizeof(metrics) / sizeof(*metrics); i++)
		print_metric(out, ctl, &metrics[i], clusters);
	print_metric_header(out, "vcs_fence_test_failed",
			    "Whether the daily fence device test failed or fence.conf is invalid.");
	fprintf(out, "vcs_fence_test_failed %d\n", fence_test_has_failed());
	print_metric_header(out, "vcs_version", "Installed version; the value is always 1.");
	fprintf(out, "vcs_version{version=\"" VCS_VERSION "\"} 1\n# EOF\n");
	json_decref(clusters);
}

/* Replace the file atomically, so that readers never see partial output. */
static int metrics_write_file(struct vcsctl *ctl, const char *path)
{
	char tmp_path[4096];
	bool ok;
	FILE *out;
	int fd;

	if (snprintf(tmp_path, sizeof(tmp_path), "%s.part", path) >= (int)sizeof(tmp_path))
		return vcsctl_fail(VCSCTL_USAGE, "the path of the output file is too long");
	/* Unlink and use O_EXCL, so that a symlink planted by another user is not followed. */
	unlink(tmp_path);
	fd = open(tmp_path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
	out = fd < 0 ? NULL : fdopen(fd, "w");
	if (!out)
		return vcsctl_fail(VCSCTL_ERROR, "%s: %s", tmp_path, strerror(errno));
	metrics_print(ctl, out);
	ok = !fflush(out) && !fchmod(fd, 0644);
	if (!fclose(out) && ok && !rename(tmp_path, path))
		return VCSCTL_OK;
	vcsctl_fail(VCSCTL_ERROR, "%s: %s", path, strerror(errno));
	unlink(tmp_path);
	return VCSCTL_ERROR;
}

static int metrics_main(struct vcsctl *ctl, int argc, char **argv)
{
	vcsctl_getopt(ctl, argc, argv, "", NULL);
	vcsctl_reject_extra_args(ctl, argc, argv, 1);
	if (optind < argc)
		return metrics_write_file(ctl, argv[optind]);
	metrics_print(ctl, stdout);
	return VCSCTL_OK;
}

const struct vcsctl_cmd cmd_metrics = {
	.name = "metrics",
	.args = "[FILE]",
	.summary = "print monitoring metrics, or write them to a file",
	.options =
"The output is OpenMetrics text for Prometheus. vcs-metrics.timer writes it every\n"
"minute for the node exporter. Alert rules: /usr/share/doc/vcs/vcs.rules.yml\n"
"\n",
	.run = metrics_main,
};
