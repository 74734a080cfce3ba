/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Probing the DLM port between this node and each other member. Only an inbound packet can test the
 * local firewall, so each peer is asked to send one:
 *
 * 	vcsctl check				vcsctl up --foreground, on the peer
 * 	     ---- ping: PING_REQUEST ---------->
 * 	     <--- TCP SYN ----------------------	see lib/tcp_probe.h
 * 	     <--- ping: PING_SYN_SENT ----------
 *
 * These packets can be forged, so the result is informational only.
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
	struct sockaddr_storage from;
	size_t nr;			/* number of peers */
	uint32_t nodeids[REACH_MAX];
	struct reach_node nodes[REACH_MAX];
	enum way_back back[REACH_MAX];
};

/* Collect the live peers. Returns false if there are none. */
bool ways_find(struct ways *ways, struct vcs_client *client, const char *cluster);
/* Fill in @probe->inbound, taking at most @ms. */
void ways_try_back(struct ways *ways, unsigned int ms);
/* Start a thread that responds to the probes of other members. */
void ways_serve(const char *cluster);

#endif
