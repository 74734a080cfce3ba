// SPDX-License-Identifier: GPL-2.0-only
/* The libvirt hook. If the hook rejects a start, libvirt reports the hook's stderr to the user. */
#include "lib/cluster/conf.h"
#include "lib/cluster/node_label.h"
#include "lib/sys/clock.h"
#include "storage.h"

/* How long the hook keeps retrying, which is long enough for the daemon to restart. */
#define TIMEOUT_MS	10000
#define RETRY_US	200000

#define NOT_LISTED	"the guest is managed, but not in the guest list: see \"vcsctl guest list\""
#define NO_DAEMON	"cannot check whether this managed guest is running on another host: start vcs-guestd"

static bool guest_file_exists(const char *name)
{
	DEFINE_SHARED_MOUNTS(shared);

	shared_mounts_find(&shared, "*");

	autofree char *path = store_find_guest_file(&shared, name, &(int){});

	return path;
}

/* Prints @text with the names of the nodes that it refers to. */
static int reject(const char *text, const char *cluster)
{
	fputs("vcs-guestd: ", stderr);
	for (int len; *text; text += len ?: 1) {
		char name[NODE_NAME_SIZE];
		uint32_t nodeid;

		len = 0;
		if (sscanf(text, GUESTD_NODE "%n", &nodeid, &len) != 1 || !len) {
			fputc(*text, stderr);
			continue;
		}
		node_name_read(CONF_DIR, *cluster ? cluster : NULL, nodeid, name);
		if (!*name)
			snprintf(name, sizeof(name), "node %u", nodeid);
		fputs(name, stderr);
	}
	fputc('\n', stderr);
	return 1;
}

static int request_permission(const char *command, const char *name, const char *xml)
{
	for (uint64_t end_ms = now_ms() + TIMEOUT_MS;; usleep(RETRY_US)) {
		auto_release(guestd_reply_free) struct guestd_reply *reply =
			guestd_call(command, name, 0);

		/* The daemon asks for the checks at a boot, but not for an incoming migration. */
		if (reply && reply->needs_check) {
			DEFINE_SHARED_MOUNTS(shared);
			char error[TEXT_SIZE];

			shared_mounts_find(&shared, "*");
			if (!images_check_before_boot(&shared, name, xml, error))
				return reject(error, "");
			command = "start-checked";
			guestd_reply_free(reply);
			reply = guestd_call(command, name, 0);
		}
		if (reply && !reply->is_unknown_guest)
			return *reply->error ? reject(reply->error, reply->cluster) : 0;
		/* A guest without a guest file is not managed, and may always start. */
		if (!guest_file_exists(name))
			return 0;
		if (now_ms() >= end_ms)
			return reject(reply ? NOT_LISTED : NO_DAEMON, "");
	}
}

int hook_run(const char *name, const char *operation)
{
	const char *command = !strcmp(operation, "prepare") ? "start" :
			      !strcmp(operation, "migrate") ? "expect" : NULL;
	autofree char *xml = NULL;

	/* Always allow other operations, because a hook failure can make libvirt kill a guest. */
	if (!command || !guest_name_is_valid(name))
		return 0;
	if (!strcmp(name, HOOK_PROBE))
		return reject(HOOK_PROBE_TOKEN, "");
	/* libvirt passes the definition on standard input. */
	return request_permission(command, name,
				  getdelim(&xml, &(size_t){}, '\0', stdin) > 0 ? xml : "");
}
