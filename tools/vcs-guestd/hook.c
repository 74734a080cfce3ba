// SPDX-License-Identifier: GPL-2.0-only
/* See hook.h. libvirt shows our standard error to the person who has asked. */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "lib/clock.h"
#include "lib/guestd_client.h"
#include "lib/json.h"
#include "hook.h"
#include "images.h"
#include "store.h"

#define PATIENCE_MS	10000	/* for a daemon that restarts */
#define PAUSE_US	200000

#define NOT_IN_TABLE	"this guest is the cluster's, and not in its table: see \"vcsctl guest\""
#define NO_DAEMON	"this guest is the cluster's, and may run elsewhere: start vcs-guestd"

static bool has_file(const char *name)
{
	char path[PATH_MAX];
	struct shared shared;
	bool found;

	shared_list(&shared, "*");
	found = store_find(&shared, name, path);
	shared_free(&shared);
	return found;
}

static int refuse(const char *text)
{
	fprintf(stderr, "vcs-guestd: %s\n", text);
	return 1;
}

/* libvirt passes the definition on standard input. */
static bool check_boot(const char *name, char *trouble)
{
	struct shared shared;
	char *xml = NULL;
	size_t size = 0;
	bool safe;

	shared_list(&shared, "*");
	safe = images_check_boot(&shared, name, getdelim(&xml, &size, '\0', stdin) > 0 ? xml : "",
				 trouble);
	shared_free(&shared);
	free(xml);
	return safe;
}

int hook_run(const char *name, const char *operation)
{
	const char *verb = !strcmp(operation, "prepare") ? "start" :
			   !strcmp(operation, "migrate") ? "expect" : NULL;
	uint64_t end_ms = now_ms() + PATIENCE_MS;
	char trouble[TEXT_SIZE];
	json_t *answer;

	/* After a failure of some other operations libvirt would end a running guest. */
	if (!verb || !name_is_valid(name))
		return 0;
	if (!strcmp(name, HOOK_PROBE))
		return refuse(HOOK_PROBE_ANSWER);
	for (;; usleep(PAUSE_US)) {
		answer = guestd_request(verb, name, 0);
		/* Only the daemon can tell a boot from an incoming migration. */
		if (vcs_json_true(answer, "needs_check")) {
			json_decref(answer);
			if (!check_boot(name, trouble))
				return refuse(trouble);
			verb = "start-checked";
			answer = guestd_request(verb, name, 0);
		}
		if (answer && !vcs_json_true(answer, "unknown"))
			break;
		/* No table has answered for it. Without a file it is none of the cluster's. */
		if (!has_file(name))
			return 0;
		if (now_ms() >= end_ms)
			return refuse(answer ? NOT_IN_TABLE : NO_DAEMON);
		json_decref(answer);
	}
	return *vcs_json_str(answer, "error") ? refuse(vcs_json_str(answer, "error")) : 0;
}
