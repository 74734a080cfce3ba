// SPDX-License-Identifier: GPL-2.0-only
#include <stdio.h>
#include <string.h>
#include "complete.h"
#include "conf.h"
#include "joining.h"
#include "last_nodeid.h"

enum { OPT_WAIT = 256, OPT_NO_WAIT, OPT_STAY };

static void fill(const struct vcsctl *ctl, struct joining *joining,
		 struct conf *conf, const struct conf_node *self)
{
	char word[32];
	size_t i;

	joining->cluster = conf->cluster;
	joining->provider = conf->provider;
	joining->conf = conf;
	if (!conf->no_key)
		joining->key_file = conf->key_path;
	if (self) {
		snprintf(word, sizeof(word), "nodeid=%u", self->nodeid);
		joining_add(ctl, joining, word);
	}
	for (i = 0; i < conf->nr_words; i++)
		joining_add(ctl, joining, conf->words[i].text);
	if (conf->disks)
		joining_add(ctl, joining, conf->disks);
	if (conf->nr_nodes > 2 && !joining_has(joining, "wait_for_all") &&
	    !complete_before(conf))
		joining_add(ctl, joining, "wait_for_all=1");
}

static int up(struct vcsctl *ctl, struct joining *joining, const char *name,
	      bool stay)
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
		self = conf_self(&conf);
	if (conf.nr_nodes && (!self || last_nodeid_claim(&conf, self))) {
		ret = VCSCTL_ERROR;
	} else {
		fill(ctl, joining, &conf, self);
		ret = stay ? joining_stay(ctl, joining) :
			     joining_run(ctl, joining);
	}
	conf_free(&conf);
	return ret;
}

static int run(struct vcsctl *ctl, int argc, char **argv)
{
	static const struct option options[] = {
		{ "foreground", no_argument, NULL, OPT_STAY },
		{ "wait", required_argument, NULL, OPT_WAIT },
		{ "no-wait", no_argument, NULL, OPT_NO_WAIT },
		{ 0 }
	};
	struct joining joining = { .wait = true, .seconds = JOINING_WAIT_S };
	bool stay = false;
	int c;

	while ((c = vcsctl_getopt(ctl, argc, argv, "", options)) != -1) {
		if (c == OPT_STAY)
			stay = true;
		else if (c == OPT_NO_WAIT)
			joining.wait = false;
		else
			joining.seconds = vcsctl_number(ctl,
							"number of seconds",
							optarg, 0, 86400);
	}
	vcsctl_limit_arguments(ctl, argc, argv, 1);
	return up(ctl, &joining, argv[optind], stay);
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
	.run = run,
};
