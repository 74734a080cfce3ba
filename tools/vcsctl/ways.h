/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The ways between the port of the DLM here and at each other member. Only a packet from outside
 * shows whether the firewall of this machine is open, so the others are asked for one:
 *
 *	vcsctl check				vcsctl up --foreground, on another member
 *	     ---- a ping that asks ------------>
 *	     <--- the first packet of TCP ------	see lib/tcp_probe.h
 *	     <--- a ping that says "sent" ------
 *
 * Anybody can forge these packets. They are shown, and decide nothing.
 */
#ifndef VCSCTL_WAYS_H
#define VCSCTL_WAYS_H

#include <libvcs.h>
#include "lib/tcp_probe.h"

enum way_back {
	WAY_UNTRIED,
	WAY_CLOSED,
	WAY_OPEN,
};

struct ways {
	uint32_t local;
	struct sockaddr_storage from;	/* that of the local one */
	size_t nr;			/* of the others */
	uint32_t nodeids[REACH_MAX];
	struct reach_node nodes[REACH_MAX];
	enum way_back back[REACH_MAX];
};

/* False: no other member is heard. */
bool ways_find(struct ways *ways, struct vcs_client *client, const char *cluster);
/* Fills in @ways->back, within @ms. */
void ways_try_back(struct ways *ways, unsigned int ms);
/* From now on a thread answers the members that ask. */
void ways_serve(const char *cluster);

#endif
