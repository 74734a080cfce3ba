// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcsctl check: verify the cluster state, fencing, the network, the guests, the local host and the
 * configuration files. Each finding is reported as OK, WARN or FAIL.
 */
#include "check.h"

static int check_run_all(struct vcsctl *ctl, const struct conf *conf)
{
	struct check check = { .ctl = ctl, .conf = conf };

	if (conf->nr_nodes) {
		check.self = conf_local_node(conf);
		if (!check.self)
			return VCSCTL_ERROR;
	}
	check.results = json_array();
	load_cluster_state(&check);
	start_network_probes(&check);
	start_dlm_port_probes(&check);
	start_digest_query(&check);
	check_cluster_state(&check);
	start_link_probes(&check);
	check_storage_fencing(&check);
	check_fencing_setup(&check);
	check_network(&check);
	check_links(&check);
	check_dlm(&check);
	check_guests(&check);
	check_host(&check);
	check_patched_modules(&check);
	check_config_files(&check);
	check_config_consistency(&check);
	if (ctl->json)
		vcsctl_print_json(check.results);
	json_decref(check.nodes);
	json_decref(check.cluster);
	json_decref(check.results);
	return check.failed ? VCSCTL_ERROR : VCSCTL_OK;
}

static int check_main(struct vcsctl *ctl, int argc, char **argv)
{
	struct conf conf;
	int ret;

	vcsctl_getopt(ctl, argc, argv, "", NULL);
	vcsctl_reject_extra_args(ctl, argc, argv, 1);
	conf_locate(&conf, argv[optind]);
	ret = conf_load(&conf) ?: check_run_all(ctl, &conf);
	conf_free(&conf);
	return ret;
}

const struct vcsctl_cmd cmd_check = {
	.name = "check",
	.args = "[CLUSTER]",
	.summary = "check the configuration and health of a cluster",
	.options =
"Works before and after joining. CLUSTER may also be the path of a NAME.conf\n"
"file, with NAME.key and fence.conf in the same directory. Nothing is modified;\n"
"fence devices are only queried for their status.\n"
"\n"
"The configuration files and the VCS version are compared with those of every\n"
"other node on which vcs@CLUSTER is running.\n"
"\n",
	.run = check_main,
};
