// SPDX-License-Identifier: GPL-2.0-only
/* Rules about what runs on the cluster: GFS2 and the guests. */
#include "rules.h"

void rule_dlmd_missing(struct diagnosis *d, const struct snapshot *s)
{
	for_each(id, s->nodes_without_dlmd) {
		report(d, WARN, *id,
		       "vcs-dlmd is NOT running on %s, so stalls are not diagnosed, and no disk heartbeats protect against a wrong manual override",
		       label_of(s, *id));
		advise(d, "run \"systemctl restart vcs-dlmd@%s\" there", s->name);
	}
}

/*
 * GFS2 panics on an I/O error. Reservation fencing needs unlimited queueing, and fences a node
 * without paths. With any other method, such a node would keep its locks for as long as it queues.
 */
void rule_multipath(struct diagnosis *d, const struct snapshot *s)
{
	for_each(map, s->inspection->multipaths) {
		if (map->error) {
			report(d, WARN, 0, "multipath device %s was not checked: %s", map->name,
			       strerror(-map->error));
			advise(d, "%s", map->error == -EACCES ? "run as root" : "");
		} else if (!map->queues) {
			report(d, WARN, 0,
			       "filesystem %s is on multipath device %s, which does not queue I/O, so a short outage of the array restarts every node",
			       map->filesystem, map->name);
			advise(d,
			       "set \"no_path_retry %s\" in /etc/multipath.conf, and run \"multipathd reconfigure\"",
			       s->conf.disks ? "queue" : "12");
		}
	}
}

void rule_guest_list(struct diagnosis *d, const struct snapshot *s)
{
	if (s->guests && *s->guests->load_error)
		report(d, FAIL, 0, "%s", s->guests->load_error);
	if (s->guests && *s->guests->unmanaged_guests) {
		report(d, WARN, 0,
		       "these unmanaged guests use GFS2 on this host and will not fail over: %s",
		       s->guests->unmanaged_guests);
		advise(d, "to make them highly available, see \"vcsctl guest add\"");
	}
}

void rule_guest(struct diagnosis *d, const struct snapshot *s)
{
	if (s->guests_error && (s->is_root || s->inspection)) {
		report(d, WARN, 0, "vcs-guestd is not responding: %s", strerror(s->guests_error));
		advise(d, "see \"systemctl status vcs-guestd@%s\"", s->name);
	}
	if (!s->guests)
		return;
	for_each_in(guest, s->guests->guests, s->guests->nr_guests)
		if (*guest->message)
			report(d, guestd_guest_has_failed(guest) ? FAIL : WARN, 0, "%s: %s",
			       guest->name, guest->message);
}

void rule_guest_hosts(struct diagnosis *d, const struct snapshot *s)
{
	size_t nr_available = 0;

	if (!s->guests)
		return;
	for_each_in(host, s->guests->hosts, s->guests->nr_hosts) {
		const struct node_status *node = snapshot_node(s, host->nodeid);

		nr_available += !*host->unavailable_reason;
		if (!*host->unavailable_reason || (node && node->is_witness))
			continue;
		report(d, host->storage_failed ? FAIL : WARN, host->nodeid,
		       "%s cannot host guests: %s", label_of(s, host->nodeid),
		       host->unavailable_reason)->subject = d->rule->subject;
		advise(d, "see \"systemctl status vcs-guestd@%s\" there", s->name);
	}
	if (nr_available > 1) {
		report(d, OK, 0, "%zu managed; %zu hosts available to run them",
		       s->guests->nr_guests, nr_available);
	} else if (s->guests->nr_guests) {
		report(d, FAIL, 0,
		       "fewer than two hosts are available, so guests cannot fail over");
		advise(d, "run \"systemctl start vcs-guestd@%s\" on the other nodes", s->name);
	}
}
