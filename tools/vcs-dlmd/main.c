// SPDX-License-Identifier: GPL-2.0-only
/* vcs-dlmd: the checks that vcs_dlm runs before a mount, and the daemon that diagnoses stalls. */
#include <getopt.h>
#include <linux/vcs.h>
#include <stdio.h>
#include <string.h>
#include "admit.h"
#include "daemon.h"

enum { EXIT_USAGE = 2 };

static const char usage_text[] = "usage: vcs-dlmd [-f] CLUSTER\n"
"\n"
"Monitor the kernel's DLM and GFS2 for a cluster that this node has joined\n"
"with \"vcsctl cluster join CLUSTER\" or \"vcsctl cluster up CLUSTER\".\n"
"\n"
"  -f, --foreground      run in the foreground and log to the terminal\n"
"  -h, --help            show this help\n";

int main(int argc, char **argv)
{
	static const struct option options[] = {
		{ "foreground", no_argument, NULL, 'f' },
		{ "help", no_argument, NULL, 'h' },
		/* For vcs_dlm, which also passes the name of a lockspace. */
		{ "admit", no_argument, NULL, 'A' },
		{ "check-disk", no_argument, NULL, 'C' },
		{ "record-disk", no_argument, NULL, 'R' },
		{}
	};
	int (*check)(const char *cluster, const char *name) = NULL;
	bool foreground = false;
	int c;

	while ((c = getopt_long(argc, argv, "fh", options, NULL)) != -1) {
		switch (c) {
		case 'f':
			foreground = true;
			break;
		case 'h':
			fputs(usage_text, stdout);
			return 0;
		case 'A':
			check = admit_lockspace;
			break;
		case 'C':
			check = admit_unconfirmed_disk;
			break;
		case 'R':
			check = admit_confirmed_disk;
			break;
		default:
			fputs(usage_text, stderr);
			return EXIT_USAGE;
		}
	}
	if (argc - optind != (check ? 2 : 1) || !*argv[optind] ||
	    strlen(argv[optind]) > VCS_NAME_MAX) {
		fprintf(stderr, "vcs-dlmd: expected one cluster name%s\n%s",
			check ? " and one lockspace" : "", usage_text);
		return EXIT_USAGE;
	}
	if (check)
		return -check(argv[optind], argv[optind + 1]);
	return dlmd_run(argv[optind], foreground);
}
