/* SPDX-License-Identifier: GPL-2.0-only */
/* For the callers that do not use lib/net/icmp.h directly yet. */
#ifndef VCSCTL_PROBE_H
#define VCSCTL_PROBE_H

#include "lib/cluster/dlm_probe.h"
#include "lib/net/icmp.h"
#include "nodelist/nodelist.h"

static inline int icmp_probe_nodes(const struct conf *conf, struct icmp_probe *probes)
{
	for (size_t i = 0; i < conf->nr_nodes; i++)
		probes[i].addr = conf->nodes[i].links[0];
	return icmp_probe_all(probes, conf->nr_nodes);
}

#endif
