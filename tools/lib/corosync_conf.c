// SPDX-License-Identifier: GPL-2.0-only
/*
 * Reads the node names in corosync.conf. Corosync requires each opening brace, closing brace and
 * "key: value" pair to be on a line of its own, and a "node" section contains no other sections.
 */
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include "text.h"
#include "corosync_conf.h"

void corosync_conf_walk_names(FILE *file, void (*fn)(void *arg, uint32_t nodeid, const char *name),
			      void *arg)
{
	char *line = NULL, name[256] = "", id[16] = "", brace[2];
	bool in_node = false;
	uint32_t nodeid;
	size_t size;
	char value[256];

	while (getline(&line, &size, file) > 0) {
		if (sscanf(line, " node %1[{]", brace) == 1) {
			in_node = true;
			*name = '\0';
			*id = '\0';
		} else if (sscanf(line, " %1[}]", brace) == 1) {
			if (in_node && *name && text_number(id, 1, UINT32_MAX, &nodeid))
				fn(arg, nodeid, name);
			in_node = false;
		} else if (sscanf(line, " name : %255s", value) == 1) {
			strcpy(name, value);
		} else if (sscanf(line, " nodeid : %15s", value) == 1) {
			strcpy(id, value);
		}
	}
	free(line);
}
