// SPDX-License-Identifier: GPL-2.0-only
#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include "lib/guestd_client.h"
#include "check.h"
#include "guest.h"

/* Whether a guest that should be running is down, or could not fail over. */
static bool is_faulty(const json_t *guest)
{
	const char *state = vcs_json_str(guest, "state");

	return !strcmp(vcs_json_str(guest, "target_state"), "running") &&
	       (!strcmp(state, "waiting") || !strcmp(state, "crashed") ||
		vcs_json_true(guest, "has_error"));
}

static void judge(struct check *check, const json_t *table)
{
	const json_t *guests = json_object_get(table, "guests"), *entry;
	size_t i, nr_open = 0;

	if (*vcs_json_str(table, "load_error"))
		check_say(check, CHECK_BAD, "guests", "%s", vcs_json_str(table, "load_error"));
	json_array_foreach(guests, i, entry)
		if (*vcs_json_str(entry, "message"))
			check_say(check, is_faulty(entry) ? CHECK_BAD : CHECK_LOOK, "guests",
				  "%s: %s", vcs_json_str(entry, "guest"),
				  vcs_json_str(entry, "message"));
	json_array_foreach(json_object_get(table, "hosts"), i, entry)
		if (*vcs_json_str(entry, "unavailable_reason"))
			check_say(check,
				  vcs_json_true(entry, "storage_failed") ? CHECK_BAD : CHECK_LOOK,
				  "guests", "node %" PRId64 " cannot host guests: %s",
				  vcs_json_int(entry, "nodeid"),
				  vcs_json_str(entry, "unavailable_reason"));
		else
			nr_open++;
	if (nr_open > 1)
		check_say(check, CHECK_OK, "guests", "%zu managed; %zu hosts available",
			  json_array_size(guests), nr_open);
	else if (json_array_size(guests))
		check_say(check, CHECK_BAD, "guests",
			  "fewer than two hosts are available, so guests cannot fail over");
}

void check_guests(struct check *check)
{
	json_t *table;

	if (!check->cluster)
		return;
	table = guestd_request("list", "", 0);
	/* The socket outlives the daemon, so ENOENT means that it has not run since boot. */
	if (!table && errno != ENOENT)
		check_say(check, CHECK_LOOK, "guests", "vcs-guestd does not respond: %m");
	if (!strcmp(vcs_json_str(table, "cluster"), check->conf->cluster)) {
		guest_add_members(check->ctl, table);
		judge(check, table);
	}
	json_decref(table);
}
