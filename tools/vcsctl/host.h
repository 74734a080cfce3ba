/* SPDX-License-Identifier: GPL-2.0-only */
/* A node argument on the command line: HOST, ADDRESS or HOST=ADDRESS. */
#ifndef VCSCTL_HOST_H
#define VCSCTL_HOST_H

#include <netinet/in.h>

struct host {
	char name[256];			/* empty if only an address was given */
	char address[INET6_ADDRSTRLEN];
};

/* Returns an exit code. */
int host_parse(const char *text, struct host *host);

#endif
