/* SPDX-License-Identifier: GPL-2.0-only */
/* What the kernels of other nodes answer by ICMP, to all who ask. */
#ifndef VCSCTL_ICMP_H
#define VCSCTL_ICMP_H

#include "conf.h"

#define ICMP_NO_TIME	INT32_MAX
#define ICMP_PING_BYTES	100	/* a packet that fits any MTU */

struct icmp_node {
	int size;		/* of the packet that is sent, with its headers; 0: none is */
	bool answers;
	int32_t ahead_ms;	/* its clock, of ours; ICMP_NO_TIME: it does not say */
};

/*
 * Asks all nodes of @conf at the same time, which takes a second if one does not answer. @nodes has
 * as many. Returns 0 or a negative errno, as -EPERM: only root may ask.
 */
int icmp_ask(const struct conf *conf, struct icmp_node *nodes);
/*
 * Ping those of @nodes that have an address. Returns 1 + the index of the first
 * that replies, 0 if none does, or a negative errno.
 */
int icmp_find_reachable(const struct conf_node *nodes, size_t nr);
/* Of IPv4; for IPv6 the kernel does it. */
uint16_t icmp_checksum(const void *data, size_t len);

#endif
