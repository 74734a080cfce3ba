/* SPDX-License-Identifier: GPL-2.0-only */
/* The nodes and links in corosync.conf. */
#ifndef LIB_COROSYNC_CONF_H
#define LIB_COROSYNC_CONF_H

#include <linux/vcs.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#define COROSYNC_CONF_PATH "/etc/corosync/corosync.conf"

/* A "node" section. A setting that is absent is an empty string. */
struct corosync_node {
	uint32_t nodeid;
	char name[256];
	char ring_addr[VCS_LINKS_MAX][256];	/* an address or a host name */
};

/* Call @fn for each "node" section of @file that has a node ID. */
void corosync_conf_walk_nodes(FILE *file, void (*fn)(void *arg, const struct corosync_node *node),
			      void *arg);
/* Returns true if @file configures several links, but corosync uses only one of them at a time. */
bool corosync_conf_has_standby_links(FILE *file);

#endif
