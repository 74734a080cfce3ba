// SPDX-License-Identifier: GPL-2.0-only
#include "joining.h"

enum { OPT_WAIT = 256, OPT_NO_WAIT };

static int join_main(struct vcsctl *ctl, int argc, char **argv)
{
	static const struct option options[] = {
		{ "provider", required_argument, NULL, 'p' },
		{ "options", required_argument, NULL, 'o' },
		{ "key", required_argument, NULL, 'K' },
		{ "wait", required_argument, NULL, OPT_WAIT },
		{ "no-wait", no_argument, NULL, OPT_NO_WAIT },
		{ 0 }
	};
	struct join_request join = {
		.provider = "cman", .wait = true, .seconds = JOIN_TIMEOUT_S,
	};
	int c;

	while ((c = vcsctl_getopt(ctl, argc, argv, "p:o:K:", options)) != -1) {
		switch (c) {
		case 'p':
			join.provider = optarg;
			break;
		case 'o':
			join_add_options(ctl, &join, optarg);
			break;
		case 'K':
			join.key_file = optarg;
			break;
		case OPT_WAIT:
			join.seconds = vcsctl_parse_number(ctl, "number of seconds",
							   optarg, 0, 86400);
			break;
		case OPT_NO_WAIT:
			join.wait = false;
			break;
		}
	}
	if (argc - optind != 1)
		vcsctl_usage(ctl, "specify exactly one cluster");
	join.cluster = argv[optind];
	return join_run(ctl, &join);
}

const struct vcsctl_cmd cmd_join = {
	.name = "join",
	.args = "CLUSTER [-p PROVIDER] [-o KEY=VALUE,...] [-K FILE] [--wait SECONDS | --no-wait]",
	.summary = "join a cluster using command-line options",
	.options =
"  -p, --provider NAME   membership provider (default: cman)\n"
"  -o, --options LIST    comma-separated key=value options; may be repeated\n"
"  -K, --key FILE        cluster key file: 32 bytes or 64 hexadecimal digits\n"
"      --wait SECONDS    time to wait for quorate membership (default: 90;\n"
"                        0 for no limit)\n"
"      --no-wait         return as soon as the kernel has accepted the request\n"
"\n"
"See vcsctl(8) for the join options. Example for a three-node cluster:\n"
"  vcsctl join alpha -K /etc/vcs/alpha.key \\\n"
"    -o nodeid=1,peers=1@192.0.2.1+2@192.0.2.2+3@192.0.2.3,wait_for_all=1\n"
"\n",
	.run = join_main,
};
