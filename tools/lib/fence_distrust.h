/* SPDX-License-Identifier: GPL-2.0-only */
/* S10: the fence devices that have reported "off" while their node was running. */
#ifndef LIB_FENCE_DISTRUST_H
#define LIB_FENCE_DISTRUST_H

#include "fence_conf.h"

#define DISTRUST_REASON	"reported \"off\" while the node was running"
#define DISTRUST_REMEDY	"correct fence.conf, or the cabling and then restart the node"

#define DISTRUST_INCARNATION_SIZE	32

/* The listener groups by which vcs-fenced announces records, and for how long. */
#define DISTRUST_GROUP_PREFIX	"distrust:"
#define DISTRUST_ANNOUNCE_MS	3000

/*
 * Returns the incarnation of the node, as in sysfs, during which the device was
 * last found off; NULL if it is trusted. Valid until the next call.
 * @cluster: NULL for any
 */
const char *distrust_lookup(const char *cluster, uint32_t nodeid, const struct device *device);
/* If the record cannot be stored, logs an error and keeps it in memory. */
void distrust_add(const char *cluster, uint32_t nodeid, const struct device *device,
		  const char *incarnation);
void distrust_remove(const char *cluster, uint32_t nodeid, const struct device *device);

#endif
