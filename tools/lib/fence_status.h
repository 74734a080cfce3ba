/* SPDX-License-Identifier: GPL-2.0-only */
/* Asks fence devices for the state of their nodes. Nothing is switched off. */
#ifndef LIB_FENCE_STATUS_H
#define LIB_FENCE_STATUS_H

#include "fence_agent.h"

struct device_status {
	const struct target *target;
	const struct device *device;
	bool ok;
	const char *text;	/* "ok, the node is on", or what is wrong */
	const char *details;	/* lines of the agent that have no room in it; as in struct words */
};

typedef void (*device_status_fn)(void *arg, const struct device_status *status);

/*
 * One call of @report for each device of each target, in their order. Devices are asked at the
 * same time, but one after the other where several nodes have the same.
 */
void fence_query_devices(struct target *const *targets, size_t nr, device_status_fn report,
			 void *arg);

#endif
