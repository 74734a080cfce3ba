// SPDX-License-Identifier: GPL-2.0-only
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include "lib/file.h"
#include "edit.h"
#include "last_nodeid.h"

#define STATE_DIR	"/var/lib/vcs"

/* Other network namespaces on the same host may be different nodes. */
static bool in_host_namespace(void)
{
	struct stat own, init;

	return stat("/proc/self/ns/net", &own) || stat("/proc/1/ns/net", &init) ||
	       own.st_ino == init.st_ino;
}

int last_nodeid_claim(const struct conf *conf, const struct conf_node *self)
{
	char path[sizeof(STATE_DIR) + VCS_NAME_MAX + 16], text[16];
	uint32_t last;

	if (conf_has_host_name(self) || !in_host_namespace())
		return VCSCTL_OK;
	snprintf(path, sizeof(path), STATE_DIR "/%s.nodeid", conf->cluster);
	file_read_line(text, sizeof(text), "%s", path);
	last = strtoul(text, NULL, 10);
	if (last == self->nodeid)
		return VCSCTL_OK;
	if (conf_node(conf, last))
		return vcsctl_fail(VCSCTL_ERROR,
				   "%s: this host was node %u, but now has the address of node %u, so the wrong host could be fenced. Correct its address, or run \"vcsctl set NODE address=ADDRESS\" on a member. If it has replaced node %u, check fence.conf and delete %s",
				   conf->path, last, self->nodeid, self->nodeid, path);
	snprintf(text, sizeof(text), "%u\n", self->nodeid);
	mkdir(STATE_DIR, 0755);
	if (edit_write(path, text, strlen(text)))
		fprintf(stderr, "vcsctl: cannot record the node ID in %s: %s\n", path,
			strerror(errno));
	return VCSCTL_OK;
}
