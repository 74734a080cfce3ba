/* SPDX-License-Identifier: GPL-2.0-only */
/* When a node has last passed "vcsctl fence test". @digest identifies the tested settings. */
#ifndef LIB_FENCE_RECORD_H
#define LIB_FENCE_RECORD_H

#include <time.h>
#include "lib/sys/record_dirs.h"
#include "address.h"

#define FENCE_RECORD_DIR	STATE_DIR "/fence-tests"
/* To pass a record on to the other nodes, vcs-fenced joins a group with this prefix. */
#define FENCE_RECORD_GROUP_PREFIX	"fence-test:"

/* The fence method of vcs_reserve. It has no settings to hash. */
#define RESERVE_METHOD	"reserve"
#define RESERVE_DIGEST	0

/* Returns false for a device that cannot stop a running node, such as fence_kdump. */
bool fence_test_applies_to(const struct device *device);
/* These return the time of the last passed test on any node, or 0. */
time_t passed_test_timestamp(const char *cluster, uint32_t nodeid, uint64_t digest);
time_t fence_test_last_pass_time(const char *cluster, uint32_t nodeid, const struct device *device);
time_t reserve_test_last_pass_time(const char *cluster, uint32_t nodeid);
void forget_passed_test(const char *cluster, uint32_t nodeid, uint64_t digest);
/* Records a test that node @tester has run, or this node if it is 0. Sets errno on failure. */
[[nodiscard]] bool fence_record_write(const char *cluster, uint32_t nodeid, uint64_t digest,
				      time_t when, uint32_t tester);
/* Calls @fn for each record of a test that this node has run. */
void fence_record_walk_own(const char *cluster,
			   void (*fn)(void *arg, uint32_t nodeid, uint64_t digest, time_t when),
			   void *arg);

#endif
