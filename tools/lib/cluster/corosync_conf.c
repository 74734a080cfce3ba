// SPDX-License-Identifier: GPL-2.0-only
/*
 * Reads corosync.conf. Corosync requires each opening brace, closing brace and "key: value" pair to
 * be on a line of its own, and a "node" section contains no other sections.
 */
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include "lib/sys/text.h"
#include "corosync_conf.h"

void corosync_conf_walk_nodes(FILE *file, void (*fn)(void *arg, const struct corosync_node *node),
			      void *arg)
{
	char *line = NULL, value[256], ring[2], brace[2];
	struct corosync_node node = { 0 };
	bool in_node = false;
	size_t size;

	while (getline(&line, &size, file) > 0) {
		if (sscanf(line, " node %1[{]", brace) == 1) {
			in_node = true;
			memset(&node, 0, sizeof(node));
		} else if (sscanf(line, " %1[}]", brace) == 1) {
			if (in_node && node.nodeid)
				fn(arg, &node);
			in_node = false;
		} else if (sscanf(line, " name : %255s", value) == 1) {
			strcpy(node.name, value);
		} else if (sscanf(line, " nodeid : %15s", value) == 1) {
			if (!text_parse_u32(value, 1, UINT32_MAX, &node.nodeid))
				node.nodeid = 0;
		} else if (sscanf(line, " ring%1[0-3]_addr : %255s", ring, value) == 2) {
			strcpy(node.ring_addr[*ring - '0'], value);
		}
	}
	free(line);
}

bool corosync_conf_has_standby_links(FILE *file)
{
	char *line = NULL, value[16], ring[2];
	unsigned int rings = 0;
	bool active = false;
	size_t size;

	while (getline(&line, &size, file) > 0) {
		if (sscanf(line, " ring%1[0-7]_addr : %15s", ring, value) == 2)
			rings |= 1U << (*ring - '0');
		else if (sscanf(line, " link_mode : %15s", value) == 1)
			active = !strcmp(value, "active");
	}
	free(line);
	return __builtin_popcount(rings) > 1 && !active;
}
