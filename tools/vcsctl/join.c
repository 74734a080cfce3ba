// SPDX-License-Identifier: GPL-2.0-only
#include "joining.h"

enum { OPT_WAIT = 256, OPT_NO_WAIT };

static int run(struct vcsctl *ctl, int argc, char **argv)
{
	static const struct option options[] = {
		{ "provider", required_argument, NULL, 'p' },
		{ "options", required_argument, NULL, 'o' },
		{ "key", required_argument, NULL, 'K' },
		{ "wait", required_argument, NULL, OPT_WAIT },
		{ "no-wait", no_argument, NULL, OPT_NO_WAIT },
		{ 0 }
	};
	struct joining join = {
		.provider = "cman", .wait = true, .seconds = JOINING_WAIT_S,
	};
	int c;

	while ((c = vcsctl_getopt(ctl, argc, argv, "p:o:K:", options)) != -1) {
		switch (c) {
		case 'p':
			join.provider = optarg;
			break;
		case 'o':
			joining_add(ctl, &join, optarg);
			break;
		case 'K':
			join.key_file = optarg;
			break;
		case OPT_WAIT:
			join.seconds = vcsctl_number(ctl, "number of seconds",
						     optarg, 0, 86400);
			break;
		case OPT_NO_WAIT:
			join.wait = false;
			break;
		}
	}
	if (argc - optind != 1)
		vcsctl_usage(ctl, "say which cluster, and nothing else");
	join.cluster = argv[optind];
	return joining_run(ctl, &join);
}

const struct vcsctl_cmd cmd_join = {
	.name = "join",
	.args = "CLUSTER [-p PROVIDER] [-o KEY=VALUE,...] [-K FILE] [--wait SECONDS | --no-wait]",
	.summary = "make this node a member of a cluster",
	.options =
"  -p, --provider NAME   who decides membership; default cman\n"
"  -o, --options WORDS   key=value, separated by commas; may be repeated\n"
"  -K, --key FILE        the cluster's key: 32 bytes or 64 hexadecimal digits\n"
"      --wait SECONDS    how long to wait to be a quorate member; default 90,\n"
"                        0 no limit\n"
"      --no-wait         return when the kernel has accepted the request\n"
"\n"
"For example, with two other nodes; vcsctl(8) lists the words of -o:\n"
"  vcsctl join alpha -K /etc/vcs/alpha.key \\\n"
"    -o nodeid=1,peers=1@192.0.2.1+2@192.0.2.2+3@192.0.2.3,wait_for_all=1\n"
"\n",
	.run = run,
};
