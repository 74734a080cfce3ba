/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Client of the local vcs-guestd, used by vcsctl and the libvirt hook. Each connection carries one
 * JSON request and one JSON reply. A request has the key "command". A request about a guest also
 * has "guest" and "prefer". An error reply has the key "error". If the guest is not in the guest
 * list, the error reply also has the key "unknown".
 */
#ifndef LIB_GUESTD_CLIENT_H
#define LIB_GUESTD_CLIENT_H

#include <jansson.h>
#include <stdint.h>
#include <sys/un.h>
#include "lib/sys/cleanup.h"

#define GUESTD_GROUP		"guests"
#define GUESTD_TIMEOUT_MAX_S	60	/* exceeds the daemon's own request timeout of 30 s */

/*
 * Placeholder for a node name in a text, because vcs-guestd knows only node IDs. vcsctl replaces
 * the placeholder with the node's name, and log_text() replaces it with "node N".
 */
#define GUESTD_NODE	"{node %u}"

extern const struct sockaddr_un guestd_address;

/* The state of a guest as administrators see it. */
enum guestd_state : uint8_t {
	GUESTD_WAITING, GUESTD_DEFINING, GUESTD_STARTING, GUESTD_RUNNING, GUESTD_MIGRATING,
	GUESTD_STOPPING, GUESTD_STOPPED, GUESTD_CRASHED, GUESTD_REMOVING, GUESTD_UNKNOWN,
};

extern const char *const guestd_state_names[GUESTD_UNKNOWN + 1];

/* In these structures, a text is never NULL, and a node ID of 0 means none. */

struct guestd_guest {
	const char *name;
	const char *placement_reason, *message;		/* may contain GUESTD_NODE */
	enum guestd_state state;
	bool want_running, has_error;
	bool blocks_drain;	/* cannot migrate, and needs permission to be shut down */
	uint32_t host, migration_host, prefer;
	uint32_t memory_mib;
	int64_t since;		/* seconds since the epoch */
};

struct guestd_host {
	uint32_t nodeid;
	int64_t free_mib;
	bool storage_failed;
	const char *unavailable_reason;
};

/* What the daemon has not sent is empty. */
struct guestd_reply {
	const char *cluster;
	const char *error;	/* may contain GUESTD_NODE */
	bool is_unknown_guest;
	bool needs_check;	/* of "start": run the checks, and send "start-checked" */

	/* The guest list: the reply to "list", "drain" and "force-drain". */
	uint32_t local_node;
	bool recovering, ready, draining;
	const char *load_error, *unmanaged_guests;
	size_t nr_guests, nr_hosts;
	struct guestd_guest *guests;	/* sorted by name */
	struct guestd_host *hosts;

	json_t *json;		/* owns the texts */
};

/* These return NULL and set errno if no reply arrives. ENOENT: no daemon has run since boot. */
[[nodiscard]] struct guestd_reply *guestd_call(const char *command, const char *guest,
					       uint32_t prefer);
[[nodiscard]] struct guestd_reply *guestd_get_list(unsigned int timeout_s);
/* Takes over @json. */
[[nodiscard]] struct guestd_reply *guestd_reply_parse(json_t *json);
void guestd_reply_free(struct guestd_reply *reply);
DEFINE_RELEASE(struct guestd_reply *, guestd_reply_free)

const struct guestd_guest *guestd_find_guest(const struct guestd_reply *list, const char *name);
const struct guestd_host *guestd_find_host(const struct guestd_reply *list, uint32_t nodeid);
/* If the member @nodeid runs no vcs-guestd, adds it as an unavailable host, and returns true. */
bool guestd_add_missing_host(struct guestd_reply *list, uint32_t nodeid);
/* True if a guest that should be running is waiting, has crashed, or has an error. */
bool guestd_guest_has_failed(const struct guestd_guest *guest);

#endif
