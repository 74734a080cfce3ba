/* SPDX-License-Identifier: GPL-2.0-only */
/* What a fence agent says about itself in reply to the action "metadata". */
#ifndef LIB_FENCE_METADATA_H
#define LIB_FENCE_METADATA_H

#include "settings.h"

struct agent_parameter {
	char *name;
	char *obsoletes;	/* a deprecated name of this parameter, or NULL */
	char *fallback;		/* the default value, or NULL */
	bool is_boolean;
};

struct agent_metadata {
	/* NULL if the agent has no metadata, like many scripts that administrators write. */
	char *name;
	size_t nr_parameters;
	struct agent_parameter *parameters;
	bool has_off, has_on, has_status, has_monitor, has_list;
	/* "on" must run whenever a node starts: the agent cuts a path, and not the power. */
	bool unfences;
};

/* Returns the stored metadata of the agent @path, or NULL if the file has changed since. */
const struct agent_metadata *agent_metadata_lookup(const char *path);
/* Parses and stores @xml for the life of the process. Returns NULL if @xml is malformed. */
const struct agent_metadata *agent_metadata_store(const char *path, const char *xml);
/* Looks up a parameter by its current or deprecated name. */
const struct agent_parameter *agent_find_parameter(const struct agent_metadata *metadata,
						   const char *name);

#endif
