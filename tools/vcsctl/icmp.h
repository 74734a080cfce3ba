/* SPDX-License-Identifier: GPL-2.0-only */
#ifndef VCSCTL_ICMP_H
#define VCSCTL_ICMP_H

#include "conf.h"

#define ICMP_NO_TIME	INT32_MAX
#define ICMP_PING_BYTES	100	/* fits any MTU */

struct icmp_probe {
	int size;		/* packet size including headers; 0 to skip the node */
	bool replied;
	int32_t clock_offset_ms;	/* remote minus local time, or ICMP_NO_TIME */
};

/*
 * Ping all nodes of @conf in parallel; @nodes is parallel to conf->nodes. Takes one second if any
 * node does not reply. Returns 0 or a negative errno, such as -EPERM if not run as root.
 */
int icmp_probe_nodes(const struct conf *conf, struct icmp_probe *nodes);
/*
 * Ping those of @nodes that have an address. Returns 1 + the index of the first
 * that replies, 0 if none does, or a negative errno.
 */
int icmp_find_reachable(const struct conf_node *nodes, size_t nr);
/* Needed only for IPv4; the kernel computes ICMPv6 checksums. */
uint16_t icmp_checksum(const void *data, size_t len);

#endif
