// SPDX-License-Identifier: GPL-2.0-only
/* The libvirt hook. If the hook rejects a start, libvirt reports the hook's stderr to the user. */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "lib/sys/clock.h"
#include "lib/cluster/guestd_client.h"
#include "lib/sys/json.h"
#include "lib/cluster/node_label.h"
#include "domain_xml.h"
#include "guestd.h"

#define CONF_DIR	"/etc/vcs"
/* How long the hook keeps retrying, which is long enough for the daemon to restart. */
#define TIMEOUT_MS	10000
#define RETRY_US	200000

#define NOT_LISTED	"the guest is managed, but not in the guest list: see \"vcsctl guest list\""
#define NO_DAEMON	"cannot check whether this managed guest is running on another host: start vcs-guestd"

static bool guest_file_exists(const char *name)
{
	char path[PATH_MAX];
	struct shared_mounts shared;
	bool found;

	shared_mounts_find(&shared, "*");
	found = store_find_guest_file(&shared, name, path);
	shared_mounts_free(&shared);
	return found;
}

static int hook_reject_start(const char *text)
{
	fprintf(stderr, "vcs-guestd: %s\n", text);
	return 1;
}

/* Rejects the start with the daemon's error, after replacing node placeholders with names. */
static int hook_reject_with_daemon_error(const json_t *reply)
{
	const char *text = vcs_json_str(reply, "error");
	char name[NODE_NAME_SIZE];
	uint32_t nodeid;
	int len;

	fputs("vcs-guestd: ", stderr);
	for (; *text; text += len ?: 1) {
		len = 0;
		if (sscanf(text, GUESTD_NODE "%n", &nodeid, &len) != 1 || !len) {
			fputc(*text, stderr);
			continue;
		}
		node_name_read(CONF_DIR, json_string_value(json_object_get(reply, "cluster")),
			       nodeid, name);
		if (!*name)
			snprintf(name, sizeof(name), "node %u", nodeid);
		fputs(name, stderr);
	}
	fputc('\n', stderr);
	return 1;
}

static bool run_preboot_checks(const char *name, const char *xml, char *error)
{
	struct shared_mounts shared;
	bool safe;

	shared_mounts_find(&shared, "*");
	safe = images_check_before_boot(&shared, name, xml, error);
	shared_mounts_free(&shared);
	return safe;
}

/* Asks the daemon for permission to run the domain @xml. Returns the hook's exit status. */
static int hook_request_permission(const char *command, const char *name, const char *xml)
{
	uint64_t end_ms = now_ms() + TIMEOUT_MS;
	char error[TEXT_SIZE];
	json_t *reply;

	for (;; usleep(RETRY_US)) {
		reply = guestd_request(command, name, 0);
		/* The daemon sets "needs_check" for a boot, but not for an incoming migration. */
		if (vcs_json_true(reply, "needs_check")) {
			json_decref(reply);
			if (!run_preboot_checks(name, xml, error))
				return hook_reject_start(error);
			command = "start-checked";
			reply = guestd_request(command, name, 0);
		}
		if (reply && !vcs_json_true(reply, "unknown"))
			break;
		/* A guest without a guest file is not managed, and may always start. */
		if (!guest_file_exists(name))
			return 0;
		if (now_ms() >= end_ms)
			return hook_reject_start(reply ? NOT_LISTED : NO_DAEMON);
		json_decref(reply);
	}
	return *vcs_json_str(reply, "error") ? hook_reject_with_daemon_error(reply) : 0;
}

int hook_run(const char *name, const char *operation)
{
	const char *command = !strcmp(operation, "prepare") ? "start" :
			      !strcmp(operation, "migrate") ? "expect" : NULL;
	char *xml = NULL;
	size_t size = 0;
	int status;

	/* Always allow other operations, because a hook failure can make libvirt kill a guest. */
	if (!command || !guest_name_is_valid(name))
		return 0;
	if (!strcmp(name, HOOK_PROBE))
		return hook_reject_start(HOOK_PROBE_TOKEN);
	/* libvirt passes the definition on standard input. */
	status = hook_request_permission(command, name,
					 getdelim(&xml, &size, '\0', stdin) > 0 ? xml : "");
	free(xml);
	return status;
}
