// SPDX-License-Identifier: GPL-2.0-only
/*
 * A table of the host names that the group members have reported.
 *
 * Locking: the caller holds cluster.lock, which protects the table.
 */
#include <linux/kernel.h>
#include <linux/string.h>
#include <linux/utsname.h>

#include "hostname.h"

void vcs_hostname_get_local(char *name, size_t size)
{
	strscpy(name, init_utsname()->nodename, size);
	name[strcspn(name, ".")] = '\0';
}

static int hostname_find(const struct vcs_hostnames *hostnames, u32 nodeid)
{
	int i;

	for (i = 0; i < VCS_GROUP_SLOTS; i++)
		if (hostnames->entries[i].nodeid == nodeid)
			return i;
	return -1;
}

void vcs_hostname_store(struct vcs_hostnames *hostnames, u32 nodeid, const char *name)
{
	int i = hostname_find(hostnames, nodeid);

	if (i < 0)
		i = hostnames->nr_added++ % VCS_GROUP_SLOTS;
	hostnames->entries[i].nodeid = nodeid;
	strscpy(hostnames->entries[i].name, name, sizeof(hostnames->entries[i].name));
}

const char *vcs_hostname_lookup(const struct vcs_hostnames *hostnames, u32 nodeid)
{
	int i = hostname_find(hostnames, nodeid);

	return i < 0 ? "" : hostnames->entries[i].name;
}
