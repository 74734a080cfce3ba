/* SPDX-License-Identifier: GPL-2.0-only */
/* Node names in messages, for code that does not have the name cache of vcsctl. */
#ifndef LIB_NODE_LABEL_H
#define LIB_NODE_LABEL_H

#include "lib/net/node.h"

/*
 * Reads the name of a node from @dir/@cluster.conf or, without such a file, from corosync.conf.
 * A NULL @cluster means the only configured cluster. Sets @name to "" if the name is unknown.
 */
void node_name_read(const char *dir, const char *cluster, uint32_t nodeid,
		    char name[NODE_NAME_SIZE]);

#endif
