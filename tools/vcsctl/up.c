// SPDX-License-Identifier: GPL-2.0-only
#include <stdio.h>
#include <string.h>
#include "complete.h"
#include "conf.h"
#include "joining.h"
#include "last_nodeid.h"

enum { OPT_WAIT = 256, OPT_NO_WAIT, OPT_FOREGROUND };

static void join_request_from_conf(const struct vcsctl *ctl, struct join_request *join,
				   struct conf *conf, const struct conf_node *self)
{
	char option[32];
	size_t i;

	join->cluster = conf->cluster;
	join->provider = conf->provider;
	join->conf = conf;
	if (!conf->no_key)
		join->key_file = conf->key_path;
	if (self) {
		snprintf(option, sizeof(option), "nodeid=%u", self->nodeid);
		join_add_options(ctl, join, option);
	}
	for (i = 0; i < conf->nr_options; i++)
		join_add_options(ctl, join, conf->options[i].text);
	if (conf->disks)
		join_add_options(ctl, join, conf->disks);
	if (conf->nr_nodes > 2 && !join_has_option(join, "wait_for_all") &&
	    !bootstrap_is_complete(conf))
		join_add_options(ctl, join, "wait_for_all=1");
}

static int up_join(struct vcsctl *ctl, struct join_request *join, const char *name,
		   bool foreground)
{
	const struct conf_node *self = NULL;
	struct conf conf;
	int ret;

	conf_locate(&conf, name);
	ret = conf_load(&conf);
	if (ret) {
		conf_free(&conf);
		return ret;
	}
	if (conf.nr_nodes)
		self = conf_local_node(&conf);
	if (conf.nr_nodes && (!self || last_nodeid_claim(&conf, self))) {
		ret = VCSCTL_ERROR;
	} else {
		join_request_from_conf(ctl, join, &conf, self);
		ret = foreground ? service_run(ctl, join) :
				   join_run(ctl, join);
	}
	conf_free(&conf);
	return ret;
}

static int up_main(struct vcsctl *ctl, int argc, char **argv)
{
	static const struct option options[] = {
		{ "foreground", no_argument, NULL, OPT_FOREGROUND },
		{ "wait", required_argument, NULL, OPT_WAIT },
		{ "no-wait", no_argument, NULL, OPT_NO_WAIT },
		{ 0 }
	};
	struct join_request join = { .wait = true, .seconds = JOIN_TIMEOUT_S };
	bool foreground = false;
	int c;

	while ((c = vcsctl_getopt(ctl, argc, argv, "", options)) != -1) {
		if (c == OPT_FOREGROUND)
			foreground = true;
		else if (c == OPT_NO_WAIT)
			join.wait = false;
		else
			join.seconds = vcsctl_parse_number(ctl,
							   "number of seconds",
							   optarg, 0, 86400);
	}
	vcsctl_limit_arguments(ctl, argc, argv, 1);
	return up_join(ctl, &join, argv[optind], foreground);
}

const struct vcsctl_cmd cmd_up = {
	.name = "up",
	.args = "[CLUSTER] [--foreground | --wait SECONDS | --no-wait]",
	.summary = "join the cluster configured in /etc/vcs/CLUSTER.conf",
	.options =
"CLUSTER may also be the path of a NAME.conf file, with NAME.key in the same\n"
"directory.\n"
"\n"
"      --foreground      keep running until the membership ends, and leave on\n"
"                        SIGTERM; used by vcs@.service\n"
"      --wait SECONDS    time to wait for quorate membership (default: 90;\n"
"                        0 for no limit)\n"
"      --no-wait         return as soon as the kernel has accepted the request\n",
	.run = up_main,
};
