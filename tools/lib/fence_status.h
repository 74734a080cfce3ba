/* SPDX-License-Identifier: GPL-2.0-only */
/* Queries fence devices for the power status of their nodes, without fencing. */
#ifndef LIB_FENCE_STATUS_H
#define LIB_FENCE_STATUS_H

#include "fence_agent.h"

struct device_status {
	const struct target *target;
	const struct device *device;
	bool ok;
	const char *text;	/* "ok, the node is on", or the problem */
	const char *details;	/* further output, in the format of struct agent_output */
};

typedef void (*device_status_fn)(void *arg, const struct device_status *status);

/*
 * Calls @report for each device of each target, in order. Devices are queried in parallel, except
 * that nodes that share a device are queried one at a time.
 */
void fence_query_devices(struct target *const *targets, size_t nr, device_status_fn report,
			 void *arg);

#endif
