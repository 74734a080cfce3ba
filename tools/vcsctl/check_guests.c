// SPDX-License-Identifier: GPL-2.0-only
#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include "lib/guestd_client.h"
#include "check.h"
#include "guest.h"

/* Whether a guest that should be running is down, or could not fail over. */
static bool guest_has_failed(const json_t *guest)
{
	const char *state = vcs_json_str(guest, "state");

	return !strcmp(vcs_json_str(guest, "target_state"), "running") &&
	       (!strcmp(state, "waiting") || !strcmp(state, "crashed") ||
		vcs_json_true(guest, "has_error"));
}

static void check_guest_list(struct check *check, const json_t *guest_list)
{
	const json_t *guests = json_object_get(guest_list, "guests"), *entry;
	size_t i, nr_available = 0;

	if (*vcs_json_str(guest_list, "load_error"))
		check_report(check, CHECK_FAIL, "guests", "%s",
			     vcs_json_str(guest_list, "load_error"));
	json_array_foreach(guests, i, entry)
		if (*vcs_json_str(entry, "message"))
			check_report(check, guest_has_failed(entry) ? CHECK_FAIL : CHECK_WARN,
				     "guests", "%s: %s", vcs_json_str(entry, "guest"),
				     vcs_json_str(entry, "message"));
	json_array_foreach(json_object_get(guest_list, "hosts"), i, entry)
		if (*vcs_json_str(entry, "unavailable_reason"))
			check_report(check,
				     vcs_json_true(entry, "storage_failed") ? CHECK_FAIL :
									      CHECK_WARN,
				     "guests", "node %" PRId64 " cannot host guests: %s",
				     vcs_json_int(entry, "nodeid"),
				     vcs_json_str(entry, "unavailable_reason"));
		else
			nr_available++;
	if (nr_available > 1)
		check_report(check, CHECK_OK, "guests", "%zu managed; %zu hosts available",
			     json_array_size(guests), nr_available);
	else if (json_array_size(guests))
		check_report(check, CHECK_FAIL, "guests",
			     "fewer than two hosts are available, so guests cannot fail over");
}

void check_guests(struct check *check)
{
	json_t *guest_list;

	if (!check->cluster)
		return;
	guest_list = guestd_request("list", "", 0);
	/* The socket outlives the daemon, so ENOENT means that it has not run since boot. */
	if (!guest_list && errno != ENOENT)
		check_report(check, CHECK_WARN, "guests", "vcs-guestd does not respond: %m");
	if (!strcmp(vcs_json_str(guest_list, "cluster"), check->conf->cluster)) {
		guest_add_members(check->ctl, guest_list);
		check_guest_list(check, guest_list);
	}
	json_decref(guest_list);
}
