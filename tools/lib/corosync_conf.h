/* SPDX-License-Identifier: GPL-2.0-only */
/* The node names in corosync.conf. */
#ifndef LIB_COROSYNC_CONF_H
#define LIB_COROSYNC_CONF_H

#include <stdint.h>
#include <stdio.h>

#define COROSYNC_CONF_PATH "/etc/corosync/corosync.conf"

/* Call @fn for each "node" section of @file that has both a name and a node ID. */
void corosync_conf_walk_names(FILE *file, void (*fn)(void *arg, uint32_t nodeid, const char *name),
			      void *arg);

#endif
