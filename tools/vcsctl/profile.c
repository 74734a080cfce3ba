// SPDX-License-Identifier: GPL-2.0-only
/*
 * Unless failure detection is configured explicitly, choose a timing profile. A hypervisor may
 * pause a virtual machine for seconds, which must not count as a failure.
 */
#include <stdio.h>
#include <string.h>
#include "joining.h"

bool machine_is_virtual(char *word, int size)
{
	FILE *pipe = popen("systemd-detect-virt --vm 2>/dev/null", "re");

	word[0] = '\0';
	if (!pipe)
		return false;
	if (fgets(word, size, pipe))
		word[strcspn(word, "\n")] = '\0';
	pclose(pipe);
	return word[0] && strcmp(word, "none");
}

void joining_choose_profile(const struct vcsctl *ctl, struct joining *joining)
{
	bool is_virtual;
	char word[32];

	if (strcmp(joining->provider, "cman") ||
	    joining_has(joining, "profile") ||
	    joining_has(joining, "heartbeat") || joining_has(joining, "dead_threshold"))
		return;
	is_virtual = machine_is_virtual(word, sizeof(word));
	joining_add(ctl, joining, is_virtual ? "profile=virtual" :
					       "profile=real");
	if (ctl->json)
		return;
	if (is_virtual)
		fprintf(stderr,
			"vcsctl: using profile=virtual: this host is a virtual machine (%s)\n",
			word);
	else
		fprintf(stderr, "vcsctl: using profile=real: %s\n",
			word[0] ? "this host is not a virtual machine" :
			"systemd-detect-virt is not available");
}
