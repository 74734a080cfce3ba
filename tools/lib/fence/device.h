/* SPDX-License-Identifier: GPL-2.0-only */
/* A device of fence.conf, checked against the metadata of its agent. */
#ifndef LIB_FENCE_DEVICE_H
#define LIB_FENCE_DEVICE_H

#include "conf.h"
#include "metadata.h"
#include "lib/sys/ini_line.h"

#define DEVICE_PLUGS_MAX	16
#define DEVICE_ERROR_MAX	256

enum fence_kind {
	FENCE_KIND_POWER,
	FENCE_KIND_STORAGE,
	FENCE_KIND_NONE,	/* a heuristic, which only decides whether its level continues */
};

struct fence_device {
	const struct agent_metadata *metadata;
	enum fence_kind kind;
	bool has_status;	/* "status" is known to work, and must confirm each "off" */
	bool needs_crash;	/* "off" succeeds only while the node writes a crash dump */
	bool uses_keys;		/* VCS preempts the node's reservation key itself */
	bool off_is_ambiguous;	/* "status" also reports "off" for states that it does not know */
	/* The agent's input, except for the plug. Its strings are borrowed. */
	struct device input;
	/* One entry for each run of the agent. An agent that takes no plug has one NULL entry. */
	char *plugs[DEVICE_PLUGS_MAX];
	size_t nr_plugs;
	char plug_text[1024];
	char key[20];
	char disks[INI_LINE_MAX + 1];
	char virsh_prefix[512];
	char error[DEVICE_ERROR_MAX];	/* why the device must not be used, or "" */
};

/*
 * Fills in @device, which must not be moved afterwards. If @metadata is NULL, uses what is known
 * without running the agent.
 */
void fence_device_init(struct fence_device *device, const struct device *conf,
		       const struct agent_metadata *metadata);
enum fence_kind device_kind(const struct device *conf);
/* Returns true if the device is one of several hypervisors, any of which may run the node. */
bool device_treats_missing_as_off(const struct device *conf);
/* Returns true if the level of device number @device cannot power the node off. */
bool target_level_is_storage(const struct target *target, size_t device);
/* Returns the maximum duration of one fence attempt that tries all levels. */
uint64_t target_max_attempt_ms(const struct target *target);
/* Sets the own_key and the known_keys of each device of @target. @self is the local node. */
void target_find_own_keys(struct target *target, const struct config *config, const char *cluster,
			  uint32_t self);

#endif
