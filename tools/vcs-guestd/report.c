// SPDX-License-Identifier: GPL-2.0-only
/* The guest list as administrators see it: in the reply to vcsctl, and in the log. */
#include <string.h>
#include "guestd.h"

static enum guestd_state shown_state(const struct guest *guest)
{
	if (guest->removed)
		return GUESTD_REMOVING;
	if (guest->starting)
		return GUESTD_STARTING;
	switch (guest->state) {
	case GUEST_INCOMING:
		return GUESTD_DEFINING;
	case GUEST_RUNNING:
		return GUESTD_RUNNING;
	case GUEST_MIGRATING:
		return GUESTD_MIGRATING;
	case GUEST_STOPPING:
		return GUESTD_STOPPING;
	default:
		break;
	}
	if (guest->unchecked || guest->state == GUEST_UNASSIGNED)
		return GUESTD_WAITING;
	if (guest->reserved)
		return GUESTD_STARTING;
	if (guest->state == GUEST_ASSIGNED && !guest_should_run(guest))
		return GUESTD_DEFINING;
	if (!guest->want_running)
		return GUESTD_STOPPED;
	return guest->crashes > RESTARTS_MAX ? GUESTD_CRASHED : GUESTD_WAITING;
}

/* Formats an explanation of the guest's state, or an empty string if none is needed. */
static void format_guest_message(const struct guest_list *list, const struct guest *guest,
				 char *text)
{
	bool waiting = shown_state(guest) == GUESTD_WAITING;

	*text = '\0';
	if (guest->unchecked)
		set_error(text,
			  "waiting for " GUESTD_NODE " to check whether the guest is running there",
			  list->hosts[__builtin_ctzll(guest->unchecked)].nodeid);
	else if (guest->peer)
		set_error(text, GUESTD_NODE " also has a QEMU process for the guest", guest->peer);
	else if (*guest->error)
		set_error(text, "%s", guest->error);
	else if (waiting && !count_available_hosts(list))
		set_error(text, "waiting for an available host");
	else if (waiting)
		set_error(text, "waiting for a host with %u MiB of free memory", guest->memory_mib);
	else if (guest->want_running && guest->crashes > RESTARTS_MAX)
		set_error(text,
			  "crashed %u times in a row and will not be restarted: run \"virsh start\" on "
			  GUESTD_NODE " to retry",
			  guest->crashes, guest->host);
}

static void format_move_reason(const struct guest *guest, char *text)
{
	static const char *const causes[MOVE_REASONS] = {
		[MOVE_HOST_FAILED] = "failed",
		[MOVE_HOST_LEFT] = "left",
		[MOVE_UNAVAILABLE] = "was unavailable",
		[MOVE_START_FAILED] = "could not start it",
		[MOVE_NO_MEMORY] = "had too little memory",
		[MOVE_DRAINED] = "was drained",
	};
	const char *preferred = guest->host && guest->host == guest->prefer ? "; preferred" : "";

	if (guest->reason == MOVE_MIGRATED)
		set_error(text, "migrated from " GUESTD_NODE "%s", guest->from, preferred);
	else if (guest->reason == MOVE_DISCOVERED)
		set_error(text, "%s on " GUESTD_NODE "%s",
			  guest->from == guest->host ? "defined" : "last defined", guest->from,
			  preferred);
	else
		set_error(text, GUESTD_NODE " %s%s", guest->from, causes[guest->reason], preferred);
}

/* Returns @text as a JSON string. Replaces invalid UTF-8, which another node may have sent. */
static json_t *sanitized_json(const char *text)
{
	char copy[TEXT_SIZE];

	set_error(copy, "%s", text);
	return json_string(copy);
}

static json_t *guest_json(const struct guest_list *list, const struct guest *guest)
{
	enum guestd_state state = shown_state(guest);
	char reason[TEXT_SIZE], message[TEXT_SIZE];

	format_move_reason(guest, reason);
	format_guest_message(list, guest, message);
	return json_pack("{s:o, s:s, s:s, s:I, s:I, s:I, s:s, s:s, s:b, s:I, s:I}",
			 "guest", sanitized_json(guest->name),
			 "target_state", guest->want_running ? "running" : "stopped",
			 "state", guestd_state_names[state], "host", (json_int_t)guest->host,
			 "migration_host", (json_int_t)guest->peer,
			 "since", (json_int_t)guest->since,
			 "placement_reason", reason, "message", message,
			 "has_error", !!*guest->error,
			 "prefer", (json_int_t)guest->prefer,
			 "memory_mib", (json_int_t)guest->memory_mib);
}

/* Sorted by node ID. */
static json_t *hosts_json(const struct guest_list *list)
{
	json_t *hosts = json_array();

	for (uint32_t last = 0;;) {
		const struct host *next = NULL;

		for_each_host(host, list)
			if (host->nodeid > last && (!next || host->nodeid < next->nodeid))
				next = host;
		if (!next)
			return hosts;
		last = next->nodeid;
		json_array_append_new(hosts,
				      json_pack("{s:I, s:I, s:b, s:o}", "nodeid", (json_int_t)last,
						"free_mib", list->free_mib[next - list->hosts],
						"storage_failed", next->storage_failed,
						"unavailable_reason",
						sanitized_json(next->unavailable)));
	}
}

json_t *guest_list_to_json(const struct node *node, const char *cluster)
{
	static const struct guest_list empty;
	const struct guest_list *list = node->has_list ? &node->list : &empty;
	json_t *guests = json_array(), *blocked = json_array();

	for (uint32_t i = 0; i < list->nr_names; i++) {
		const struct local_status *status = &node->locals[list->by_name[i]].status;
		const struct guest *guest = &list->guests[list->by_name[i]];

		json_array_append_new(guests, guest_json(list, guest));
		/* Report the guest only after its migration error has reached the guest list. */
		if (!strcmp(guest->error, status->error) &&
		    drain_is_blocked(list, guest, status, &node->self))
			json_array_append_new(blocked, sanitized_json(guest->name));
	}
	return json_pack("{s:o, s:o, s:o, s:I, s:b, s:b, s:b, s:o, s:o, s:o}",
			 "guests", guests, "hosts", hosts_json(list),
			 "cluster", sanitized_json(cluster),
			 "local_node", (json_int_t)node->self.nodeid,
			 "recovering", node->is_stopped || !node->has_list, "ready", node->is_ready,
			 "draining", node->self.draining, "drain_blocked", blocked,
			 "load_error", sanitized_json(node->scan.load_error),
			 "unmanaged_guests", sanitized_json(node->scan.unmanaged));
}

void log_guest_change(struct node *node, const struct guest *before, const struct guest *guest)
{
	char reason[TEXT_SIZE], message[TEXT_SIZE];

	if (!*guest->name) {
		log_text(LOG_NOTICE, "%s: removed from the cluster's guest list", before->name);
		return;
	}
	if (guest->unchecked || (!before->unchecked && guest->host == before->host &&
				 shown_state(guest) == shown_state(before) &&
				 !strcmp(guest->error, before->error)))
		return;
	format_move_reason(guest, reason);
	format_guest_message(&node->list, guest, message);

	const char *separator = *message ? ": " : "";

	if (guest->host)
		log_text(LOG_NOTICE, "%s: %s on node %u (%s)%s%s", guest->name,
			 guestd_state_names[shown_state(guest)], guest->host, reason,
			 separator, message);
	else
		log_text(LOG_WARNING, "%s: the guest is not assigned to any host (reason: %s)%s%s",
			 guest->name, reason, separator, message);
}
