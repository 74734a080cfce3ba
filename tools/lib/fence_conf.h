/* SPDX-License-Identifier: GPL-2.0-only */
/* What /etc/vcs/fence.conf says: which devices fence which node, and how. */
#ifndef LIB_FENCE_CONF_H
#define LIB_FENCE_CONF_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include "ini_file.h"

#define CONFIG_OPTIONS_MAX	64
#define CONFIG_ERROR_MAX	INI_FILE_ERROR_MAX
#define CONFIG_UNSET		(-1)	/* a number that was not given */

struct option_pair {
	char *name;
	char *value;
	bool secret;		/* never into a log */
};

/* A fence device, and the agent that talks to it. */
struct device {
	char *name;		/* of [device NAME]; NULL: a node's only one */
	unsigned int level;	/* of the node that it fences; from 1 */
	unsigned int line;	/* where it is first named */
	char *agent;		/* an absolute path */
	char *plug;		/* what the agent calls the node */
	char *action;		/* "off" or "reboot" */
	int timeout;		/* seconds for one run of the agent */
	int verify;		/* ask the agent whether the node is off */
	int storage;		/* it cuts the node off from its storage, and leaves it on */
	size_t nr_options;
	struct option_pair options[CONFIG_OPTIONS_MAX];
};

/* One line level=: devices that must all succeed. */
struct level {
	char *names;		/* separated by blanks or commas */
	unsigned int line;
};

/* What [default] or a section [node N] says. */
struct section {
	uint32_t nodeid;	/* 0: [default] */
	char *cluster;		/* it is a node of; NULL: the section names none */
	unsigned int line;
	int retries;
	int retry_delay;	/* seconds */
	struct device own;	/* words without the name of a device */
	size_t nr_devices;
	struct device *devices;	/* NAME.word */
	size_t nr_levels;
	struct level *levels;
};

struct config {
	bool readable_by_others;	/* others may read the file */
	bool cycle_ignored;		/* method=cycle was left out */
	int parallel;			/* nodes at a time */
	size_t nr_clusters;		/* 0: every cluster */
	char **clusters;
	struct section defaults;
	size_t nr_nodes;
	struct section *nodes;
	size_t nr_devices;
	struct device *devices;	/* [device NAME] */
};

/* How to fence one node, complete. */
struct target {
	uint32_t nodeid;
	char *cluster;			/* as in struct section */
	uint32_t duplicate_nodeid;	/* a node whose section names the same machine; 0: none */
	int retries;
	int retry_delay;	/* seconds */
	size_t nr_devices;
	struct device *devices;	/* level by level */
};

#define CONFIG_MSG_READABLE	"others may read it, and the passwords in it; chmod 600 it"
#define CONFIG_MSG_DUPLICATE	"node %u has the same device: give each its own address or plug"
#define CONFIG_MSG_CYCLE	"method=cycle is ignored: with it an agent does not see whether the node went off"

/* The path of the same file from anywhere; to be freed. */
char *config_path(const char *path);
/* NULL when the file is refused: @error has FILE:LINE: and the word. */
struct config *config_load(const char *path, char *error);
void config_free(struct config *config);

bool config_serves(const struct config *config, const char *cluster);
const struct section *config_section(const struct config *config,
				     const char *cluster, uint32_t nodeid);
/* How to fence a node; to be freed. NULL: nothing is configured for it. */
struct target *config_target(const struct config *config, const char *cluster,
			     uint32_t nodeid);
void target_free(struct target *target);
/*
 * The first action that vcs-fenced gives to the agent of a device. For action=reboot it is "off";
 * vcs-fenced gives "on" after it has told the kernel that the node is off. So no node waits for the
 * restart, and of two power supplies both are off before one is on again.
 */
const char *target_action(const struct target *target, size_t device);
/* The "key" of fence_scsi is kept out of logs, too, but it says which node is meant. */
bool option_is_password(const struct option_pair *option);
/* The same agent, with the same options; plugs and passwords may differ. */
bool device_is_same(const struct device *a, const struct device *b);
/* Identifies a device and its plug, regardless of passwords. */
uint64_t device_digest(const struct device *device);
/* Likewise, but regardless of all options that do not select a machine. */
uint64_t device_address_digest(const struct device *device);
/* Does the agent of this device restart the node by itself, because it knows no "on"? */
bool device_is_reboot_only(const struct device *device);
/* Does the level of this device leave the node running? */
bool target_level_is_storage(const struct target *target, size_t device);
/* The longest that one try may take, through all levels. */
uint64_t target_attempt_ms(const struct target *target);

/* fence_conf_parse.c */
struct config *config_parse(FILE *file, const char *name, char *error);

/* fence_conf_build.c: the devices of a node from all that is said about them. */
struct build_error {
	unsigned int line;
	char text[CONFIG_ERROR_MAX / 2];
};

/* NULL, and @error has a text when there is one. */
struct target *target_build(const struct config *config,
			    const struct section *section, uint32_t nodeid,
			    struct build_error *error);
void device_clear(struct device *device);

/*
 * What runs as root must be writable by root alone: the file, each directory on
 * the way to it, and whatever symbolic links lead through. The daemon's own
 * user, in tests, is as good as root.
 */

/*
 * False: somebody else could change what @path names; @reason has the file and the
 * remedy. A file that is not there is for the one who opens it to find out.
 */
bool path_is_root_only(const char *path, char *reason, size_t len);
/* The same of a device's agent, and of each file that its options name. */
bool device_files_are_root_only(const struct device *device, char *reason, size_t len);

#endif
