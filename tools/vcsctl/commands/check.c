// SPDX-License-Identifier: GPL-2.0-only
/* vcsctl check: make every probe, and print every finding. */
#include "vcsctl/config/conf.h"
#include "vcsctl/diagnose/diagnose.h"
#include "vcsctl/inspect/inspect.h"
#include "commands.h"

static void print_finding(const struct finding *finding)
{
	static const char *const labels[] = { [OK] = "OK", [WARN] = "WARN", [FAIL] = "FAIL" };

	printf("%-4s  %-8s  %s\n", labels[finding->severity], finding->subject,
	       finding_message(finding));
	fflush(stdout);
}

static struct snapshot *take_snapshot(struct vcsctl *ctl, const struct conf *conf)
{
	struct cluster_info cluster = query_cluster(ctl, conf->cluster, &(struct vcs_error){});

	return snapshot_new(ctl, &cluster, conf);
}

static int check_main(struct vcsctl *ctl)
{
	const struct cluster_node *self = NULL;
	json_auto_t *results = json_array();
	DEFINE_CONF(conf);

	conf_locate(&conf, ctl->cluster);
	int ret = conf_load(&conf);

	if (ret)
		return ret;
	if (conf.nr_nodes)
		self = conf_local_node(&conf);
	if (conf.nr_nodes && !self)
		return VCSCTL_ERROR;
	struct snapshot *s = take_snapshot(ctl, &conf);

	/* Its age does not tell, because the cause may keep changing during a stall. */
	if (wait_may_be_brief(s)) {
		sleep(1);
		s = take_snapshot(ctl, &conf);
	}
	s->is_verbose = true;
	snapshot_add_host(s);
	inspection_start(s, self);
	snapshot_add_guests(s);
	snapshot_ping_missing(s);
	/* The first rule needs to know whether the other nodes could admit this one. */
	if (s->cluster.state == VCS_CLUSTER_JOINING)
		inspect_digests(s);
	struct diagnosis d = diagnose(all_rules, s, ctl->json ? NULL : print_finding);

	for_each(finding, d.findings) {
		json_array_append_new(results, finding_json(finding));
		if (finding->severity == FAIL)
			ret = VCSCTL_ERROR;
	}
	if (ctl->json)
		vcsctl_print_json(results);
	return ret;
}

const struct vcsctl_cmd cmd_check = {
	.name = "check",
	.args = "[CLUSTER]",
	.summary = "check the configuration and health of a cluster",
	.about =
"Works before and after joining. CLUSTER may also be the path of a NAME.conf\n"
"file, with NAME.key and fence.conf in the same directory. Nothing is modified;\n"
"fence devices are only queried for their status.\n"
"\n"
"The configuration files and the VCS version are compared with those of every\n"
"other node on which vcs@CLUSTER is running.\n",
	.cluster = CLUSTER_OPTIONAL,
	.main = check_main,
};
