/* SPDX-License-Identifier: GPL-2.0-only */
/* A machine, as it is written on the command line: HOST, ADDRESS or HOST=ADDRESS. */
#ifndef VCSCTL_HOST_H
#define VCSCTL_HOST_H

#include <netinet/in.h>

struct host {
	char name[256];			/* "": only the address is known */
	char address[INET6_ADDRSTRLEN];
};

/* An exit code, and said what is wrong. */
int host_parse(const char *text, struct host *host);

#endif
