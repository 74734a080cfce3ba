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

enum inbound_state {
	INBOUND_UNTESTED,
	INBOUND_BLOCKED,
	INBOUND_OPEN,
};

struct dlm_probe {
	uint32_t local;
	struct sockaddr_storage local_addr;
	size_t nr;			/* number of peers */
	uint32_t nodeids[REACH_MAX];
	struct reach_node nodes[REACH_MAX];
	enum inbound_state inbound[REACH_MAX];
};

/* Collect the live peers. Returns false if there are none. */
bool dlm_probe_init(struct dlm_probe *probe, struct vcs_client *client, const char *cluster);
/* Fill in @probe->inbound, taking at most @ms. */
void dlm_probe_inbound(struct dlm_probe *probe, unsigned int ms);
/* Start a thread that responds to the probes of other members. */
void dlm_probe_start_responder(const char *cluster);

#endif
