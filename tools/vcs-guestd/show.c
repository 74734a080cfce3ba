// SPDX-License-Identifier: GPL-2.0-only
/* See show.h. */
#include <stdlib.h>
#include <string.h>
#include <syslog.h>
#include "lib/json.h"
#include "lib/log.h"
#include "place.h"
#include "show.h"
#include "trouble.h"

static const char *state_word(const struct guest *guest)
{
	static const char *const words[] = {
		[GUEST_ARRIVES] = "defining", [GUEST_RUNS] = "running",
		[GUEST_MOVES] = "migrating", [GUEST_STOPS] = "stopping",
	};

	if (guest->removed)
		return "removing";
	if (words[guest->state])
		return words[guest->state];
	if (guest->unsure || guest->state == GUEST_WAITS)
		return "waiting";
	if (guest->placed)
		return "starting";
	if (guest->state == GUEST_GIVEN && !guest_should_run(guest))
		return "defining";
	return !guest->wanted ? "stopped" : guest->crashes > RESTARTS_MAX ? "crashed" : "waiting";
}

static bool is_any_open(const struct table *table)
{
	const struct host *host;

	for_each_host(host, table)
		if (!*host->closed)
			return true;
	return false;
}

/* What a person has to know besides its state; mostly nothing. */
static void write_note(const struct table *table, const struct guest *guest, char *text)
{
	bool waits = !strcmp(state_word(guest), "waiting");

	*text = '\0';
	if (guest->unsure)
		fail(text, "waits until node %u has looked whether it runs there",
		     table->hosts[__builtin_ctzll(guest->unsure)].nodeid);
	else if (guest->other)
		fail(text, "node %u has a QEMU of it, too", guest->other);
	else if (*guest->trouble)
		fail(text, "%s", guest->trouble);
	else if (waits && !is_any_open(table))
		fail(text, "waits for a host that takes guests");
	else if (waits)
		fail(text, "waits for a host with %u MiB of free memory", guest->memory_mib);
	else if (guest->wanted && guest->crashes > RESTARTS_MAX)
		fail(text,
		     "has crashed %u times in a row, and stays down: \"virsh start\" on node %u tries again",
		     guest->crashes, guest->host);
}

static void write_why(const struct guest *guest, char *text)
{
	static const char *const causes[WHYS] = {
		[WHY_FOUND] = "had it before", [WHY_FAILED] = "has failed", [WHY_LEFT] = "has left",
		[WHY_CLOSED] = "took no guests", [WHY_REFUSED] = "could not start it",
		[WHY_FULL] = "had no room", [WHY_DRAINED] = "was drained",
	};
	const char *preferred = guest->host && guest->host == guest->prefer ? "; preferred" : "";

	if (guest->why == WHY_MIGRATED)
		fail(text, "migrated from node %u%s", guest->from, preferred);
	else if (guest->why == WHY_FOUND && guest->from == guest->host)
		fail(text, "it was there%s", preferred);
	else
		fail(text, "node %u %s%s", guest->from, causes[guest->why], preferred);
}

/* Another member has sent it, and JSON takes only UTF-8. */
static json_t *clean(const char *text)
{
	char copy[TEXT_SIZE];

	fail(copy, "%s", text);
	return json_string(copy);
}

static json_t *show_guest(const struct table *table, const struct guest *guest)
{
	char why[TEXT_SIZE], note[TEXT_SIZE];

	write_why(guest, why);
	write_note(table, guest, note);
	return json_pack("{s:o, s:s, s:s, s:I, s:I, s:I, s:s, s:s, s:b, s:I, s:I}",
			 "guest", clean(guest->name),
			 "target_state", guest->wanted ? "running" : "stopped",
			 "state", state_word(guest), "host", (json_int_t)guest->host,
			 "migration_host", (json_int_t)guest->other,
			 "since", (json_int_t)guest->since,
			 "placement_reason", why, "message", note, "has_error", *guest->trouble,
			 "prefer", (json_int_t)guest->prefer,
			 "memory_mib", (json_int_t)guest->memory_mib);
}

static int by_name(const void *a, const void *b)
{
	return strcmp((*(struct guest **)a)->name, (*(struct guest **)b)->name);
}

static json_t *show_guests(const struct table *table)
{
	const struct guest *guest, *sorted[GUESTS_MAX];
	json_t *guests = json_array();
	size_t i, nr = 0;

	for_each_guest(guest, table)
		sorted[nr++] = guest;
	qsort(sorted, nr, sizeof(*sorted), by_name);
	for (i = 0; i < nr; i++)
		json_array_append_new(guests, show_guest(table, sorted[i]));
	return guests;
}

static json_t *show_hosts(const struct table *table)
{
	json_t *hosts = json_array(), *shown;
	int64_t free_mib[HOSTS_MAX];
	const struct host *host;
	size_t i;

	place_free(table, free_mib);
	for_each_host(host, table) {
		json_array_foreach(hosts, i, shown)
			if (vcs_json_int(shown, "nodeid") > host->nodeid)
				break;
		json_array_insert_new(hosts, i,
				      json_pack("{s:I, s:I, s:b, s:o}",
						"nodeid", (json_int_t)host->nodeid,
						"free_mib", free_mib[host - table->hosts],
						"storage_failed", host->storage_failed,
						"unavailable_reason", clean(host->closed)));
	}
	return hosts;
}

json_t *show_table(const struct table *table)
{
	return json_pack("{s:o, s:o}", "guests", show_guests(table), "hosts", show_hosts(table));
}

void show_change(const struct table *table, const struct guest *before, const struct guest *guest)
{
	char why[TEXT_SIZE], note[TEXT_SIZE];

	if (!*guest->name) {
		log_text(LOG_NOTICE, "%s: no longer listed", before->name);
		return;
	}
	if (guest->unsure || (!before->unsure && guest->host == before->host &&
			      !strcmp(state_word(guest), state_word(before)) &&
			      !strcmp(guest->trouble, before->trouble)))
		return;
	write_why(guest, why);
	write_note(table, guest, note);
	if (guest->host)
		log_text(LOG_NOTICE, "%s: %s on node %u (%s)%s%s", guest->name, state_word(guest),
			 guest->host, why, *note ? ": " : "", note);
	else
		log_text(LOG_WARNING, "%s: no host has it (%s): %s", guest->name, why, note);
}
