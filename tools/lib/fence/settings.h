/* SPDX-License-Identifier: GPL-2.0-only */
/* The settings of one fence device. */
#ifndef LIB_FENCE_SETTINGS_H
#define LIB_FENCE_SETTINGS_H

#include <stdint.h>
#include "lib/sys/array.h"

#define CONFIG_OPTIONS_MAX	64
#define CONFIG_UNSET		(-1)	/* value of a numeric setting that is not set */

struct option_pair {
	char *name;
	char *value;
	bool secret;		/* the value must not be logged */
	bool inherited;		/* not from the node's own section */
	bool shared;		/* other nodes inherit it as well */
	bool for_other_agent;	/* inherited from a section that names another agent */
};

/* A fence device and its agent. */
struct device {
	/* NAME from the [device NAME] section, or NULL if the device has no such section. */
	char *name;
	unsigned int level;	/* fence level, starting at 1 */
	unsigned int line;	/* first line of fence.conf that mentions the device */
	char *agent;		/* absolute path of the fence agent */
	char *plug;		/* outlet or VM name by which the agent finds the node */
	char *action;		/* "off" or "reboot" */
	int timeout;		/* time limit for one run of the agent, in seconds */
	int verify;		/* if 1, an agent without metadata has the action "status" */
	int storage;		/* 1 if the device revokes storage access, 0 if it cuts power */
	int trust_lio;		/* 1 if a Linux SCSI target is known to be patched */
	bool has_plug, has_timeout;	/* fence.conf sets these; otherwise they hold defaults */
	/* The option that passes @plug to the agent. If NULL, "nodename" and "port" do. */
	const char *plug_option;
	uint64_t key, own_key;	/* the reservation keys of the node and of this host, or 0 */
	const uint64_t *known_keys;	/* borrowed from the target */
	size_t nr_options;
	struct option_pair options[CONFIG_OPTIONS_MAX];
};

#define for_each_option(option, device)	for_each_in(option, (device)->options, (device)->nr_options)

/* Makes @device a device without settings. Returns @device. */
struct device *device_init(struct device *device, const char *name, unsigned int line);
void device_free_contents(struct device *device);
struct device *device_find(struct device *devices, size_t nr, const char *name);
/* Returns NULL if the option is not set. */
const char *device_get_option(const struct device *device, const char *name);

/* Compares option names as the agents do, for which "-" and "_" are the same. */
bool option_names_match(const char *a, const char *b);
/* Returns true if the option @name suggests a secret, and not the file that holds one. */
bool is_secret_name(const char *name);
/* The secret "key" is a SCSI reservation key, and so no password. */
bool option_is_password(const struct option_pair *option);

#endif
