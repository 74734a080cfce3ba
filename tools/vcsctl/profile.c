// SPDX-License-Identifier: GPL-2.0-only
/*
 * Unless failure detection is configured explicitly, choose a timing profile. A hypervisor may
 * pause a virtual machine for seconds, which must not count as a failure.
 */
#include <stdio.h>
#include <string.h>
#include "joining.h"

bool host_is_virtual(char *type, int size)
{
	FILE *pipe = popen("systemd-detect-virt --vm 2>/dev/null", "re");

	type[0] = '\0';
	if (!pipe)
		return false;
	if (fgets(type, size, pipe))
		type[strcspn(type, "\n")] = '\0';
	pclose(pipe);
	return type[0] && strcmp(type, "none");
}

void join_choose_profile(const struct vcsctl *ctl, struct join_request *join)
{
	bool is_virtual;
	char type[32];

	if (strcmp(join->provider, "cman") ||
	    join_has_option(join, "profile") ||
	    join_has_option(join, "heartbeat") || join_has_option(join, "dead_threshold"))
		return;
	is_virtual = host_is_virtual(type, sizeof(type));
	join_add_options(ctl, join, is_virtual ? "profile=virtual" :
						 "profile=real");
	if (ctl->json)
		return;
	if (is_virtual)
		fprintf(stderr,
			"vcsctl: using profile=virtual: this host is a virtual machine (%s)\n",
			type);
	else
		fprintf(stderr, "vcsctl: using profile=real: %s\n",
			type[0] ? "this host is not a virtual machine" :
			"systemd-detect-virt is not available");
}
