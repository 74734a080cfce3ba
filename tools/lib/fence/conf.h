/* SPDX-License-Identifier: GPL-2.0-only */
/* /etc/vcs/fence.conf: the fence devices and fence levels of each node. */
#ifndef LIB_FENCE_CONF_H
#define LIB_FENCE_CONF_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include "lib/sys/cleanup.h"
#include "lib/sys/ini_file.h"
#include "lib/cluster/node_label.h"

#define CONFIG_OPTIONS_MAX	64
#define CONFIG_SECTIONS_MAX	1024	/* of each kind; bounds the time to load the file */
#define TARGET_DEVICES_MAX	64
#define CONFIG_ERROR_MAX	INI_FILE_ERROR_MAX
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

/* A fence level: a set of devices that must all succeed. */
struct level {
	char *names;		/* device names, separated by spaces or commas */
	unsigned int line;
};

/* A [default] or [node N] section. */
struct section {
	uint32_t nodeid;	/* 0 for [default] */
	/* The cluster name in a [node CLUSTER/N] header, or NULL if the header has none. */
	char *cluster;
	unsigned int line;
	int retries;
	int retry_delay;	/* in seconds */
	int witness;		/* if 1, the node only votes, and has no fence device */
	unsigned int nr_keys;
	struct device own;	/* device settings without a "NAME." prefix */
	size_t nr_devices;
	/* The settings that this section overrides for named devices, written as NAME.key. */
	struct device *devices;
	size_t nr_levels;
	struct level *levels;
};

struct config {
	bool readable_by_others;	/* the file is group- or world-readable */
	bool cycle_ignored;		/* the file sets method=cycle, which is ignored */
	int parallel;			/* maximum number of concurrent fences */
	/*
	 * The number of names in the "clusters" setting. If it is 0, the file applies to all
	 * clusters.
	 */
	size_t nr_clusters;
	char **clusters;
	struct section defaults;
	size_t nr_nodes;
	struct section *nodes;
	size_t nr_devices;
	struct device *devices;	/* the [device NAME] sections */
};

/* The fully resolved fence configuration of one node. */
struct target {
	uint32_t nodeid;
	/* The cluster name in a [node CLUSTER/N] header, or NULL if the header has none. */
	char *cluster;
	/* ID of another node that has a device that switches the same machine, or 0 */
	uint32_t duplicate_nodeid;
	/* The name of the node @duplicate_nodeid. The caller fills it in. */
	char duplicate_name[NODE_NAME_SIZE];
	int retries;
	int retry_delay;	/* in seconds */
	size_t nr_devices;
	struct device *devices;	/* sorted by level */
	uint64_t *known_keys;	/* the reservation keys of all nodes, ending with 0; or NULL */
};

/* Exists while vcs-fenced finds an error in fence.conf, and holds one line that describes it. */
#define FENCE_CONF_ERROR_FILE	"/run/vcs/fence.conf.error"

#define CONFIG_MSG_READABLE	"readable by other users, which exposes its passwords; chmod 600 it"
#define CONFIG_MSG_DUPLICATE	"%s has the same fence device: give each node its own address or plug"
#define CONFIG_MSG_WITNESS	"a cluster that fences with reservations cannot have a witness"
#define CONFIG_MSG_CYCLE	"ignoring method=cycle: it prevents the agent from confirming that the node was powered off"

/* Returns @path as an absolute path, which the caller frees. */
char *make_absolute_path(const char *path);
/* Loads fence.conf from @path. On failure, returns NULL with "FILE:LINE: message" in @error. */
struct config *config_load(const char *path, char *error);
void config_free(struct config *config);
DEFINE_RELEASE(struct config *, config_free)

bool config_serves_cluster(const struct config *config, const char *cluster);
const struct section *config_find_section(const struct config *config,
					  const char *cluster, uint32_t nodeid);
/*
 * Returns true if fence.conf declares the node a witness, which needs no fence device.
 *
 * Declaring the wrong node a witness cannot cause a split brain, because a node that joins as a
 * witness cannot use the storage.
 */
bool config_is_witness(const struct config *config, const char *cluster, uint32_t nodeid);
/*
 * Returns true if the nodelist's @user_data records a change to fence.conf that was made after
 * config_version @stored_version. vcsctl/nodelist/nodelist.h describes the user data.
 */
bool fence_conf_changed_since_version(json_t *user_data, int64_t stored_version);
/*
 * Builds the fence configuration of one node. Returns NULL if the node has no fence device. The
 * caller frees the result with target_free().
 */
struct target *config_build_target(const struct config *config, const char *cluster,
				   uint32_t nodeid);
/* The same, but without the search for a duplicate_nodeid, which resolves every other node. */
struct target *config_resolve_node(const struct config *config, const char *cluster,
				   uint32_t nodeid);
void target_free(struct target *target);
DEFINE_RELEASE(struct target *, target_free)

/*
 * Returns true if @option holds a password. The option "key" does not count, because it holds a
 * SCSI reservation key.
 */
static inline bool option_is_password(const struct option_pair *option)
{
	return option->secret && strcmp(option->name, "key");
}

/* Returns true if @a and @b have the same agent and options. Ignores plugs and passwords. */
bool have_same_agent_and_options(const struct device *a, const struct device *b);
/* Returns a hash that identifies a device and its plug. Passwords are not hashed. */
uint64_t device_digest(const struct device *device);
/* Like device_digest(), but hashes only the agent, the plug and the address options. */
uint64_t device_address_digest(const struct device *device);
/* Returns the value of the agent option @name, or NULL if it is not set. */
const char *device_get_option(const struct device *device, const char *name);

struct config *config_parse(FILE *file, const char *name, char *error);

struct build_error {
	unsigned int line;
	char text[CONFIG_ERROR_MAX / 2];
};

/*
 * Builds a node's list of fence devices from @section. Returns NULL on error or if the node has no
 * fence device. In the latter case, @error->text is empty.
 */
struct target *target_build(const struct config *config,
			    const struct section *section, uint32_t nodeid,
			    struct build_error *error);
void device_free_contents(struct device *device);

/*
 * Checks that only root or the effective user can modify @path, its parent directories and any
 * symlinks on the way. If not, fills in @reason. A path that cannot be resolved, such as a missing
 * file, passes the check.
 */
bool path_is_writable_only_by_root(const char *path, char *reason, size_t len);
/* Applies path_is_writable_only_by_root() to the agent and to each file named in an option. */
bool device_files_writable_only_by_root(const struct device *device, char *reason, size_t len);

#endif
