/* SPDX-License-Identifier: GPL-2.0-only */
/* S10: the fence devices that have reported "off" while their node was running. */
#ifndef LIB_FENCE_DISTRUST_H
#define LIB_FENCE_DISTRUST_H

#include "fence_conf.h"

#define DISTRUST_REASON	"reported \"off\" while the node was running"
#define DISTRUST_REMEDY	"correct fence.conf, or check the cabling and pass vcsctl fence --test"

#define DISTRUST_INCARNATION_SIZE	32

/* vcs-fenced announces a distrusted device by joining a group with this prefix for this long. */
#define DISTRUST_GROUP_PREFIX	"distrust:"
#define DISTRUST_ANNOUNCE_MS	3000

/*
 * Returns NULL if the device is trusted, or else the incarnation of the node during which it
 * reported "off". The string is valid until the next call. A NULL @cluster matches any.
 */
const char *distrust_lookup(const char *cluster, uint32_t nodeid, const struct device *device);
/* Marks a device as distrusted. If that cannot be stored, logs an error and keeps it in memory. */
void distrust_add(const char *cluster, uint32_t nodeid, const struct device *device,
		  const char *incarnation);
void distrust_remove(const char *cluster, uint32_t nodeid, const struct device *device);
/*
 * Clears the finding from @incarnation after a passed fence test. The clearance is stored, so that
 * the finding is not imported again from a host that still has it. Later findings are unaffected.
 */
void distrust_clear(const char *cluster, uint32_t nodeid, const struct device *device,
		    const char *incarnation);
bool distrust_is_cleared(const char *cluster, uint32_t nodeid, const struct device *device,
			 const char *incarnation);

#endif
