/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Two-way test of the DLM port between this node and each other member. Testing the local firewall
 * requires an inbound packet, so each peer is asked to send a TCP SYN:
 *
 *	vcsctl check				vcs@.service, on the peer
 *	     ---- ping: PING_DLM_REQUEST ------>
 *	     <--- TCP SYN ----------------------	see lib/net/tcp_probe.h
 *	     <--- ping: PING_SYN_SENT ----------
 *
 * These packets can be forged, so the result is informational only. Requires root.
 */
#ifndef LIB_DLM_PROBE_H
#define LIB_DLM_PROBE_H

#include <libvcs.h>
#include "lib/net/tcp_probe.h"

#define PING_DLM_REQUEST	0x7663733f	/* "vcs?" */

enum inbound_state : uint8_t {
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

/* Fill in @probe with the other members that are not suspect. Returns false if there are none. */
bool dlm_probe_init(struct dlm_probe *probe, struct vcs_client *client, const char *cluster);
/* Test whether each peer can reach the local DLM port, within @ms. Sets @probe->inbound. */
void dlm_probe_test_inbound(struct dlm_probe *probe, unsigned int ms);
/* Respond to a PING_DLM_REQUEST, but only if @from is a member. */
void dlm_probe_respond(struct vcs_client *client, const char *cluster,
		       const struct sockaddr_storage *from);

#endif
