/* SPDX-License-Identifier: GPL-2.0-only */
/* /etc/vcs/fence.conf: the fence devices and fence levels of each node. */
#ifndef LIB_FENCE_CONF_H
#define LIB_FENCE_CONF_H

#include <jansson.h>
#include "lib/net/node.h"
#include "lib/sys/ini_file.h"
#include "address.h"
#include "permissions.h"

#define CONFIG_SECTIONS_MAX	1024	/* of each kind; bounds the time to load the file */
#define TARGET_DEVICES_MAX	64
#define CONFIG_ERROR_MAX	INI_FILE_ERROR_MAX

/* A device that a "level" line names. All devices of a level must succeed. */
struct level_entry {
	char *name;
	unsigned int level, line;
};

/* A [default] or [node N] section. */
struct section {
	uint32_t nodeid;	/* 0 for [default] */
	char *cluster;		/* from a [node CLUSTER/N] header, or NULL */
	unsigned int line;
	int retries;
	int retry_delay;	/* in seconds */
	int witness;		/* if 1, the node only votes, and has no fence device */
	unsigned int nr_keys;
	struct device own;	/* device settings without a "NAME." prefix */
	size_t nr_devices;
	/* The settings that this section overrides for named devices, written as NAME.key. */
	struct device *devices;
	size_t nr_levels, nr_entries;
	struct level_entry *entries;
};

struct config {
	bool readable_by_others;	/* the file is group- or world-readable */
	bool cycle_ignored;		/* the file sets method=cycle, which is ignored */
	int parallel;			/* maximum number of concurrent fences */
	size_t nr_clusters;		/* if 0, the file applies to all clusters */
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
	char *cluster;		/* from a [node CLUSTER/N] header, or NULL */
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

/* Loads fence.conf from @path. On failure, returns NULL with "FILE:LINE: message" in @error. */
[[nodiscard]] struct config *config_load(const char *path, char *error);
[[nodiscard]] struct config *config_parse(FILE *file, const char *name, char *error);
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
 * config_version @stored_version. lib/cluster/nodelist.h describes the user data.
 */
bool fence_conf_changed_since_version(json_t *user_data, int64_t stored_version);
/* Returns NULL if the node has no fence device. */
[[nodiscard]] struct target *config_build_target(const struct config *config, const char *cluster,
						 uint32_t nodeid);
/* The same, but without the search for a duplicate_nodeid, which resolves every other node. */
[[nodiscard]] struct target *config_resolve_node(const struct config *config, const char *cluster,
						 uint32_t nodeid);
void target_free(struct target *target);
DEFINE_RELEASE(struct target *, target_free)

#define for_each_device(device, target)	for_each_in(device, (target)->devices, (target)->nr_devices)

struct build_error {
	unsigned int line;
	char text[CONFIG_ERROR_MAX / 2];
};

/* Returns NULL on error or, with an empty @error->text, if the node has no fence device. */
[[nodiscard]] struct target *target_build(const struct config *config,
					  const struct section *section, uint32_t nodeid,
					  struct build_error *error);

#endif
