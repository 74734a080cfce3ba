// SPDX-License-Identifier: GPL-2.0-only
/*
 * GFS2 needs TCP connectivity between the DLMs of all members. A node without mounts refuses the
 * connection, which also proves that no firewall drops it.
 */
#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "check.h"
#include "stall.h"
#include "ways.h"

#define TRIAL_MS	2000	/* allows for a briefly stalled peer */

static void say_closed(struct check *check, const char *what, const struct sockaddr_storage *addr,
		       const char *how)
{
	char host[NI_MAXHOST];

	getnameinfo((const struct sockaddr *)addr, sizeof(*addr), host, sizeof(host), NULL, 0,
		    NI_NUMERICHOST);
	check_say(check, CHECK_BAD, what,
		  "TCP port %d of %s %s; GFS2 needs it, so open it in the firewall of both nodes",
		  REACH_PORT, host, how);
}

static void judge(struct check *check, const struct ways *ways)
{
	size_t good = 0, i;
	char what[32];

	for (i = 0; i < ways->nr; i++) {
		snprintf(what, sizeof(what), "node %u", ways->nodeids[i]);
		if (ways->nodes[i].reach == REACH_NONE && !ways->nodes[i].refused)
			say_closed(check, what, &ways->nodes[i].addr, "does not respond");
		else if (ways->back[i] == WAY_CLOSED)
			say_closed(check, what, &ways->from, "is unreachable from that node");
		else if (ways->back[i] == WAY_UNTRIED)
			check_say(check, CHECK_LOOK, what,
				  "TCP port %d is reachable; the reverse direction was not tested, so run \"vcsctl check\" on that node",
				  REACH_PORT);
		else
			good++;
	}
	if (good == ways->nr)
		check_say(check, CHECK_OK, "GFS2", "TCP port %d is open to and from every member",
			  REACH_PORT);
}

/* Only the running vcs-dlmd has the lock state, so it keeps serving after its unit is stopped. */
static void check_unit(struct check *check)
{
	const char *name = check->conf->cluster;
	char command[100], state[32] = "";
	FILE *pipe;

	snprintf(command, sizeof(command),
		 "systemctl is-active 'vcs-dlmd@%s' 2>/dev/null", name);
	pipe = popen(command, "re");
	if (!pipe)
		return;
	/* "activating" also matches "deactivating". */
	if (fgets(state, sizeof(state), pipe) && stall_has_lockspace(check->ctl, name) &&
	    (strstr(state, "activating") || !strcmp(state, "failed\n")))
		check_say(check, CHECK_LOOK, "GFS2",
			  "vcs-dlmd@%s was stopped while a filesystem was mounted, and keeps running until all are unmounted; to cancel the stop, run \"systemctl start vcs-dlmd@%s\" within three minutes",
			  name, name);
	pclose(pipe);
}

void check_dlm(struct check *check)
{
	struct ways ways;
	int err;

	if (!check->cluster)
		return;
	check_unit(check);
	/* Skip the test unless the DLM is loaded or built in. */
	if (access("/sys/kernel/dlm", F_OK))
		return;
	if (!ways_find(&ways, check->ctl->client, check->conf->cluster))
		return;
	err = reach_probe(&ways.from, ways.nodes, ways.nr, TRIAL_MS);
	if (err) {
		check_say(check, CHECK_LOOK, "GFS2", "TCP port %d was not tested: %s%s",
			  REACH_PORT, strerror(-err), err == -EPERM ? "; run as root" : "");
		return;
	}
	ways_try_back(&ways, TRIAL_MS);
	judge(check, &ways);
}
