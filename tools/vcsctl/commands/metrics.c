// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcsctl metrics: export the cluster state as OpenMetrics text. The matching alert rules are in
 * packaging/prometheus/vcs.rules.yml.
 */
#include <fcntl.h>
#include <sys/stat.h>
#include "../../../include/vcs_version.h"
#include "lib/sys/table.h"
#include "vcsctl/diagnose/diagnose.h"
#include "commands.h"

enum metric : uint8_t {
	MEMBER, QUORATE, MEMBERS, GENERATION, VOTES, VOTES_EXPECTED, VOTES_NEEDED, DIRECT_IO_SAFE,
	NODE_IS_SUSPECT, LINK_UP, LINK_BLOCKED, WITHOUT_DLMD, WAITING, FENCE_PENDING, FINDINGS,
	FENCE_TEST_FAILED, VERSION,
};

/* The samples of a metric must be consecutive, so they are collected here first. */
static struct gauge {
	const char *name, *help;
	const char *labels[3];
	struct strbuf samples;
} gauges[] = {
	[MEMBER] = { "member", "Whether this node is a member of the cluster.",
		     .labels = { "cluster" } },
	[QUORATE] = { "quorate", "Whether the cluster is quorate.", .labels = { "cluster" } },
	[MEMBERS] = { "members", "Number of members.", .labels = { "cluster" } },
	[GENERATION] = { "generation", "Sequence number of the current membership.",
			 .labels = { "cluster" } },
	[VOTES] = { "votes", "Total votes of the members.", .labels = { "cluster" } },
	[VOTES_EXPECTED] = { "votes_expected", "Total votes of all configured nodes.",
			     .labels = { "cluster" } },
	[VOTES_NEEDED] = { "votes_needed", "Votes needed for quorum.", .labels = { "cluster" } },
	[DIRECT_IO_SAFE] = { "direct_io_safe",
			     "Whether the DLM and GFS2 modules of this node have the fixes.",
			     .labels = { "cluster" } },
	[NODE_IS_SUSPECT] = { "node_suspect", "Whether this member has stopped sending heartbeats.",
			      .labels = { "cluster", "nodeid" } },
	[LINK_UP] = { "link_up", "Whether packets from the node arrive on this link without loss.",
		      .labels = { "cluster", "nodeid", "link_number" } },
	[LINK_BLOCKED] = { "link_blocked",
			   "Whether this link to the node carries heartbeats but no locks.",
			   .labels = { "cluster", "nodeid", "link_number" } },
	[WITHOUT_DLMD] = { "nodes_without_dlmd",
			   "Number of nodes that need vcs-dlmd, but do not run it.",
			   .labels = { "cluster" } },
	[WAITING] = { "waiting_seconds", "Time that a service (listener) has been blocked.",
		      .labels = { "cluster", "listener", "waiting_for" } },
	[FENCE_PENDING] = { "fence_pending_seconds",
			    "Time that a failed node has been awaiting fencing.",
			    .labels = { "cluster", "nodeid", "reason" } },
	[FINDINGS] = { "findings", "Number of problems that the status shows.",
		       .labels = { "cluster", "code", "severity" } },
	[FENCE_TEST_FAILED] = { "fence_test_failed", .help =
		"Whether the daily fence device test failed or fence.conf is invalid." },
	[VERSION] = { "version", "Installed version; the value is always 1.",
		      .labels = { "version" } },
};

static void add_sample(enum metric metric, double value, const char *const *labels)
{
	struct gauge *gauge = &gauges[metric];

	strbuf_add(&gauge->samples, "vcs_%s", gauge->name);
	for (int i = 0; i < 3 && gauge->labels[i]; i++) {
		strbuf_add(&gauge->samples, "%c%s=\"", i ? ',' : '{', gauge->labels[i]);
		for (const char *c = labels[i]; *c; c++)
			strbuf_add(&gauge->samples, "%s%c", strchr("\"\\", *c) ? "\\" : "", *c);
		strbuf_add(&gauge->samples, "\"");
	}
	strbuf_add(&gauge->samples, "%s %.15g\n", *gauge->labels ? "}" : "", value);
}

/* The further arguments are the values of the labels, which are printable. */
#define sample(metric, value, ...) \
	add_sample(metric, value, (const char *[]){ __VA_ARGS__ })

static void sample_state(const struct snapshot *s)
{
	const struct cluster_info *c = &s->cluster;

	if (c->state == VCS_CLUSTER_MEMBER) {
		sample(QUORATE, c->quorate, s->name);
		sample(MEMBERS, c->nr_members, s->name);
		sample(GENERATION, c->generation, s->name);
		sample(VOTES, c->total_votes, s->name);
		sample(VOTES_EXPECTED, c->expected_votes, s->name);
		sample(VOTES_NEEDED, c->quorum, s->name);
		sample(WITHOUT_DLMD, s->nodes_without_dlmd.nr, s->name);
	}
	sample(DIRECT_IO_SAFE, !s->stock_modules.nr, s->name);
	for_each(member, s->members)
		sample(NODE_IS_SUSPECT, member->state == VCS_NODE_SUSPECT, s->name,
		       format_number(member->nodeid).text);
	for_each(node, s->nodes)
		for (int link = 0; link < VCS_LINKS_MAX; link++)
			if (node->listed.link_states[link] != VCS_LINK_UNKNOWN)
				sample(LINK_UP, node->listed.link_states[link] == VCS_LINK_UP,
				       s->name, format_number(node->nodeid).text,
				       format_number(link).text);
	for_each(link, s->dlm_links)
		sample(LINK_BLOCKED, link->state == DLM_LINK_BLOCKED, s->name,
		       format_number(link->nodeid).text, format_number(link->number).text);
	for_each(listener, s->listeners)
		if (listener->wait.kind)
			sample(WAITING, listener->since_ms / 1000.0, s->name, listener->name,
			       listener->wait.text);
	for_each(fence, s->fences)
		if (fence_is_pending(fence))
			sample(FENCE_PENDING, fence->since_ms / 1000.0, s->name,
			       format_number(fence->nodeid).text, fence->reason);
}

static void sample_findings(const struct snapshot *s)
{
	struct diagnosis d = diagnose(all_rules, s, NULL);

	for (const struct rule *rule = all_rules; rule->apply; rule++)
		for (enum severity severity = WARN; severity <= FAIL; severity++) {
			size_t nr = 0;

			for_each(finding, d.findings)
				nr += finding->rule == rule && finding->severity == severity;
			if (nr)
				sample(FINDINGS, nr, s->name, rule->code, severity_names[severity]);
		}
}

static void print_metrics(struct vcsctl *ctl, FILE *out)
{
	/* Without the module, the queries fail, and no cluster is joined. */
	struct vcs_error e;
	autofree struct cluster_list clusters = query_clusters(ctl, false, &e);
	struct fence_conf file = fence_conf_load(NULL);

	add_configured_clusters(&clusters);
	for_each(cluster, clusters) {
		if (!cluster_is_known(cluster) && !e.err)
			*cluster = query_cluster(ctl, cluster->name, &(struct vcs_error){});
		const struct snapshot *s = snapshot_collect(ctl, cluster);

		sample(MEMBER, cluster->state == VCS_CLUSTER_MEMBER, s->name);
		if (cluster->state != VCS_CLUSTER_LEFT)
			sample_state(s);
		sample_findings(s);
	}
	sample(FENCE_TEST_FAILED, fence_conf_is_invalid(&file) ||
	       !system("systemctl is-failed --quiet vcs-fence-test.service 2>/dev/null"), NULL);
	sample(VERSION, 1, VCS_VERSION);
	for_each_of(gauge, gauges)
		fprintf(out, "# TYPE vcs_%s gauge\n# HELP vcs_%s %s\n%s", gauge->name, gauge->name,
			gauge->help, strbuf_text(&gauge->samples));
	fputs("# EOF\n", out);
}

/* A file is replaced atomically, so that readers never see partial output. */
static int metrics_main(struct vcsctl *ctl)
{
	const char *path = ctl->args[0];

	if (!path) {
		print_metrics(ctl, stdout);
		return VCSCTL_OK;
	}
	autofree char *part = format("%s.part", path);

	/* Unlink and use O_EXCL, so that a symlink planted by another user is not followed. */
	unlink(part);
	int fd = open(part, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
	FILE *out = fd < 0 ? NULL : fdopen(fd, "w");

	if (!out)
		return vcsctl_fail(VCSCTL_ERROR, "%s: %m", part);
	print_metrics(ctl, out);
	bool ok = !fflush(out) && !ferror(out) && !fchmod(fd, 0644);

	if (!fclose(out) && ok && !rename(part, path))
		return VCSCTL_OK;
	vcsctl_fail(VCSCTL_ERROR, "%s: %m", path);
	unlink(part);
	return VCSCTL_ERROR;
}

const struct vcsctl_cmd cmd_metrics = {
	.name = "metrics",
	.args = "[FILE]",
	.summary = "print monitoring metrics, or write them to a file",
	.about =
"The output is OpenMetrics text for Prometheus. vcs-metrics.timer writes it every\n"
"minute for the node exporter. Alert rules: /usr/share/doc/vcs/vcs.rules.yml\n",
	.max_args = 1,
	.main = metrics_main,
};
