// SPDX-License-Identifier: GPL-2.0-only
/* Detects a virtual machine with systemd-detect-virt. */
#include <stdio.h>
#include <string.h>
#include "virtual_host.h"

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
