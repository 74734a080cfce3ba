/* SPDX-License-Identifier: GPL-2.0-only */
/* Node names in messages, for code that does not have the name cache of vcsctl. */
#ifndef LIB_NODE_LABEL_H
#define LIB_NODE_LABEL_H

#include <stdint.h>

#define NODE_NAME_SIZE	256

/*
 * A section name for messages. The array is wrapped in a struct so that it can be returned by
 * value, and format_node_section(...).text can be passed to printf().
 */
struct section_label {
	char text[96];
};

/* Returns "[node 2] (NAME)", or "[node 2]" if @name is NULL or empty. */
struct section_label format_node_section(uint32_t nodeid, const char *name);

/*
 * Reads the name of a node from @dir/@cluster.conf or, without such a file, from corosync.conf.
 * A NULL @cluster means the only configured cluster. Sets @name to "" if the name is unknown.
 */
void node_name_read(const char *dir, const char *cluster, uint32_t nodeid,
		    char name[NODE_NAME_SIZE]);

#endif
