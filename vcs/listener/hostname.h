/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The host names of group members. Each join request and progress report carries the host name of
 * its sender. The names only label log messages, so they are not part of the replicated state.
 */
#ifndef _VCS_LISTENER_HOSTNAME_H
#define _VCS_LISTENER_HOSTNAME_H

#include "group.h"

struct vcs_hostnames {
	/* Total number of entries ever added. In a full table, the oldest entry is replaced. */
	u32 nr_added;
	struct {
		u32 nodeid;
		char name[VCS_NAME_MAX + 1];
	} entries[VCS_GROUP_SLOTS];
};

/* Copy the name of the local host, without its domain, to @name. */
void vcs_hostname_get_local(char *name, size_t size);
void vcs_hostname_store(struct vcs_hostnames *hostnames, u32 nodeid, const char *name);
/* Return the host name of node @nodeid, or "" if it is unknown. */
const char *vcs_hostname_lookup(const struct vcs_hostnames *hostnames, u32 nodeid);

#endif /* _VCS_LISTENER_HOSTNAME_H */
