/* SPDX-License-Identifier: GPL-2.0-only */
/* A distrusted fence device is one that seems to control the wrong host (safety.rst, S10). */
#ifndef LIB_FENCE_DISTRUST_H
#define LIB_FENCE_DISTRUST_H

#include "address.h"

#define DISTRUST_REASON	"failed a fence test or reported \"off\" while the node was running"
#define DISTRUST_REMEDY	"correct fence.conf, or fix the cabling and run vcsctl fence test"

#define DISTRUST_INCARNATION_SIZE	32

/*
 * A running fence test holds a lockf() lock on this file. While the lock is held, the distrust
 * records that the test has created are provisional: the test deletes them if the device
 * passes.
 */
#define FENCE_TEST_LOCK	"/run/vcs-fence-test.lock"

/* To notify other nodes of a distrusted device, vcs-fenced joins a group with this prefix. */
#define DISTRUST_GROUP_PREFIX	"distrust:"
#define DISTRUST_ANNOUNCE_MS	3000

/*
 * Looks up whether @device is distrusted. A NULL @cluster matches any cluster.
 *
 * Returns the ID of the distrust record in a static buffer, or NULL if @device is trusted. The ID
 * is the node's incarnation when the device wrongly reported "off", or the ID of the failed fence
 * test.
 */
const char *distrust_lookup(const char *cluster, uint32_t nodeid, const struct device *device);
/* Calls @fn with the node ID of each distrust record of @cluster. Skips in-memory records. */
void distrust_walk_records(const char *cluster, void (*fn)(uint32_t nodeid, void *arg), void *arg);
/* Marks @device as distrusted. Keeps the record in memory if it cannot be written to a file. */
void distrust_add(const char *cluster, uint32_t nodeid, const struct device *device,
		  const char *incarnation);
void distrust_remove(const char *cluster, uint32_t nodeid, const struct device *device);
/*
 * Deletes the distrust record for @incarnation after a passed fence test. Also creates a clearance
 * file, so that the record is not imported again from a host that still has a copy.
 */
void distrust_mark_cleared(const char *cluster, uint32_t nodeid, const struct device *device,
			   const char *incarnation);
bool distrust_is_cleared(const char *cluster, uint32_t nodeid, const struct device *device,
			 const char *incarnation);

#endif
