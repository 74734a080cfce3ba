// SPDX-License-Identifier: GPL-2.0-only
/* vcsctl check: the guests that vcs-guestd manages, and their hosts. */
#include <errno.h>
#include "lib/cluster/guestd_client.h"
#include "vcsctl/guest.h"
#include "check.h"

/* Returns true if a guest that should be running is waiting, has crashed, or has an error. */
static bool guest_has_failed(const json_t *guest)
{
	const char *state = vcs_json_str(guest, "state");

	return !strcmp(vcs_json_str(guest, "target_state"), "running") &&
	       (!strcmp(state, "waiting") || !strcmp(state, "crashed") ||
		vcs_json_true(guest, "has_error"));
}

static void check_guests_and_hosts(struct check *check, const json_t *guest_list)
{
	const json_t *guests = json_object_get(guest_list, "guests"), *entry;
	size_t i, nr_available = 0;

	if (*vcs_json_str(guest_list, "load_error"))
		check_report(check, CHECK_FAIL, "guests", "%s",
			     vcs_json_str(guest_list, "load_error"));
	if (*vcs_json_str(guest_list, "unmanaged_guests"))
		check_report(check, CHECK_WARN, "guests",
			     "these unmanaged guests use GFS2 on this host and will not fail over: %s; to make them highly available, see \"vcsctl guest add\"",
			     vcs_json_str(guest_list, "unmanaged_guests"));
	json_array_foreach(guests, i, entry)
		if (*vcs_json_str(entry, "message"))
			check_report(check, guest_has_failed(entry) ? CHECK_FAIL : CHECK_WARN,
				     "guests", "%s: %s", vcs_json_str(entry, "guest"),
				     vcs_json_str(entry, "message"));
	json_array_foreach(json_object_get(guest_list, "hosts"), i, entry) {
		uint32_t nodeid = vcs_json_int(entry, "nodeid");

		if (!*vcs_json_str(entry, "unavailable_reason"))
			nr_available++;
		else if (!conf_node_is_witness(check->conf, nodeid))
			check_report(check,
				     vcs_json_true(entry, "storage_failed") ? CHECK_FAIL :
									      CHECK_WARN,
				     "guests",
				     "%s cannot host guests: %s; see \"systemctl status vcs-guestd@%s\" there",
				     node_label_for_report(check, nodeid),
				     vcs_json_str(entry, "unavailable_reason"),
				     check->conf->cluster);
	}
	if (nr_available > 1)
		check_report(check, CHECK_OK, "guests",
			     "%zu managed; %zu hosts available to run them",
			     json_array_size(guests), nr_available);
	else if (json_array_size(guests))
		check_report(check, CHECK_FAIL, "guests",
			     "fewer than two hosts are available, so guests cannot fail over; run \"systemctl start vcs-guestd@%s\" on the other nodes",
			     check->conf->cluster);
}

void check_guests(struct check *check)
{
	json_t *guest_list;

	if (!check->cluster)
		return;
	guest_list = guestd_request("list", "", 0);
	/* Ignore ENOENT: the socket is missing only if vcs-guestd has not run since boot. */
	if (!guest_list && errno != ENOENT)
		check_report(check, CHECK_WARN, "guests",
			     "vcs-guestd is not responding: %m; see \"systemctl status vcs-guestd@%s\"",
			     check->conf->cluster);
	if (!strcmp(vcs_json_str(guest_list, "cluster"), check->conf->cluster)) {
		guest_list_add_missing_hosts(check->ctl, guest_list);
		add_host_names_to_guest_list(check->ctl, guest_list);
		check_guests_and_hosts(check, guest_list);
	}
	json_decref(guest_list);
}
