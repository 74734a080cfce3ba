/* SPDX-License-Identifier: GPL-2.0-only */
/* Names of the groups that vcs_dlm joins. */
#ifndef LIB_DLM_GROUP_H
#define LIB_DLM_GROUP_H

#include <string.h>

/* A node is in this group from its first lockspace to its last. */
#define DLM_PEERS_GROUP		"dlm"
#define DLM_GROUP_PREFIX	"dlm:"

/* Returns NAME if @group is the lockspace group "dlm:NAME", and otherwise NULL. */
static inline const char *dlm_group_lockspace_name(const char *group)
{
	size_t len = strlen(DLM_GROUP_PREFIX);

	return strncmp(group, DLM_GROUP_PREFIX, len) ? NULL : group + len;
}

#endif
