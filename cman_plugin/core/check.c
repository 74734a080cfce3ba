// SPDX-License-Identifier: GPL-2.0-only
/* See check.h. Pure. */
#include "check.h"

const char *cman_config_check(const struct cman_config *config)
{
	const struct cman_nodes *nodes = &config->nodes;
	const char *bad = cman_nodes_check(nodes);

	if (bad)
		return bad;
	if (cman_index(nodes, config->nodeid) == CMAN_NOBODY)
		return "nodeid: not among the nodes";
	if (config->heartbeat_ms < 5 || config->heartbeat_ms > 10000)
		return "heartbeat: not in 5..10000 ms";
	if (config->dead_after < 3 || config->dead_after > 1000)
		return "dead_after: not in 3..1000 heartbeats";
	if (config->stall_ms < config->heartbeat_ms)
		return "stall_timeout: shorter than a heartbeat";
	if (config->formation_wait_ms / config->dead_after <
	    config->heartbeat_ms)
		return "formation_wait: shorter than detection";
	return config->two_node && !nodes->number ? cman_two_node_check(nodes) : NULL;
}
