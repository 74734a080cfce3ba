/* SPDX-License-Identifier: GPL-2.0-only */
/* Fence devices that have reported "off" while their node was running (safety.rst, S10). */
#ifndef LIB_FENCE_DISTRUST_H
#define LIB_FENCE_DISTRUST_H

#include "fence_conf.h"

#define DISTRUST_REASON	"reported \"off\" while the node was running"
#define DISTRUST_REMEDY	"correct fence.conf, or check the cabling and pass vcsctl fence test"

#define DISTRUST_INCARNATION_SIZE	32

/* Name prefix and lifetime of the group that vcs-fenced joins to announce a distrusted device. */
#define DISTRUST_GROUP_PREFIX	"distrust:"
#define DISTRUST_ANNOUNCE_MS	3000

/*
 * Returns NULL if @device is trusted. Otherwise, returns the incarnation that the node had when the
 * device wrongly reported "off", in a static buffer. A NULL @cluster matches any cluster.
 */
const char *distrust_lookup(const char *cluster, uint32_t nodeid, const struct device *device);
/* Marks a device as distrusted. If that cannot be stored, logs an error and keeps it in memory. */
void distrust_add(const char *cluster, uint32_t nodeid, const struct device *device,
		  const char *incarnation);
void distrust_remove(const char *cluster, uint32_t nodeid, const struct device *device);
/*
 * Deletes the distrust record for @incarnation after a passed fence test. Also stores a clearance,
 * which prevents that record from being imported again from another host.
 */
void distrust_clear(const char *cluster, uint32_t nodeid, const struct device *device,
		    const char *incarnation);
bool distrust_is_cleared(const char *cluster, uint32_t nodeid, const struct device *device,
			 const char *incarnation);

#endif
