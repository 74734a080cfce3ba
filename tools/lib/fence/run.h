/* SPDX-License-Identifier: GPL-2.0-only */
/* The executor of fence devices and levels, for vcs-fenced and for vcsctl. */
#ifndef LIB_FENCE_RUN_H
#define LIB_FENCE_RUN_H

#include <linux/vcs.h>
#include "agent.h"
#include "device.h"

/* A set of devices has one bit for each index in target.devices. */
#define DEVICE_BIT(index)	(1ULL << (index))
#define ALL_DEVICES		UINT64_MAX

enum fence_verb {
	/* Checks the devices against the metadata of their agents, without contacting them. */
	FENCE_VALIDATE,
	/* Also checks the disks on which VCS would preempt a reservation key. */
	FENCE_VALIDATE_DISKS,
	/* Tries the levels in order, until one has fenced the node. */
	FENCE_OFF,
	FENCE_ON,
	/* The node is on if any plug is on, and otherwise off if all plugs of a level are off. */
	FENCE_STATUS,
	/* Examines one device for faults. It counts as off if any of its plugs is off. */
	FENCE_PROBE,
};

enum power_state { POWER_UNKNOWN, POWER_ON, POWER_OFF };

/* The result of an agent's "off" or "on", or the reason why a device has failed. */
struct fence_step {
	const struct device *device;
	bool ok;
	const char *what;	/* such as "off", or "" if no agent has run */
	const char *text;	/* such as "exit 1: Connection timed out" */
	/* The agent's output as in agent_output.text, or "" if @text contains all of it. */
	const char *details;
};

struct fence_outcome {
	/* VCS_FENCE_STORAGE only for FENCE_OFF. With FAILED, the last agent changed nothing. */
	enum vcs_fence_result result;
	enum power_state power;		/* as far as the action "status" has shown it */
	const struct device *device_on;	/* a device that has reported "on" */
	uint64_t devices;		/* the devices of the last level that were acted on */
	bool maybe_off;			/* a power supply may have been switched off */
	bool timed_out;
	char failure[2 * AGENT_TEXT_MAX];	/* the text of the last failed step */
};

/* The callbacks run from the event loop. All but @done are optional. */
struct fence_order {
	enum fence_verb verb;
	const struct target *target;
	const char *cluster;
	uint64_t devices;
	uint64_t limit_ms;	/* if not 0, shortens the timeout of each agent */
	bool background;	/* run the agents at normal priority */
	bool need_power_off;	/* skip the levels that only fence storage */
	bool is_test;		/* use distrusted devices, and let "on" continue after a failure */
	/* Called before each "off" and "on". Returning false ends the run. */
	bool (*starting)(void *arg, const struct device *device, const char *action, int timeout);
	void (*finished)(void *arg, const struct fence_step *step);
	/* Called once, after the run has been freed. */
	void (*done)(void *arg, const struct fence_outcome *outcome);
	void *arg;
};

struct fence_run;

struct fence_run *fence_run_start(struct loop *loop, const struct fence_order *order);
/* Kills the agent and starts no other. The run ends when the agent has exited. */
void fence_run_cancel(struct fence_run *run);
/* Kills the agent and frees the run without calling any callback. */
void fence_run_abort(struct fence_run *run);
/* Executes @order in an event loop of its own. Ignores @order->done. */
struct fence_outcome fence_run_wait(const struct fence_order *order);

/* Returns the devices in the level of device number @device. */
uint64_t target_level_devices(const struct target *target, size_t device);
uint64_t target_devices_of_kind(const struct target *target, enum fence_kind kind);

#endif
