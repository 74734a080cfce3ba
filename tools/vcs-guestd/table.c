// SPDX-License-Identifier: GPL-2.0-only
/* See table.h. */
#include <string.h>
#include "table.h"

_Static_assert(sizeof(struct word) <= VCS_GROUP_MESSAGE_MAX, "a word is one message");

#define IS_TEXT(field)	memchr(field, 0, sizeof(field))

bool name_is_valid(const char *name)
{
	size_t i;

	for (i = 0; i < NAME_SIZE && name[i]; i++)
		if (name[i] == '/' || (unsigned char)name[i] < ' ')
			return false;
	return i && i < NAME_SIZE && *name != '.';
}

bool word_is_valid(const struct word *word)
{
	const struct guest *guest = &word->guest;

	if (word->magic != WORD_MAGIC || word->kind >= WORD_KINDS)
		return false;
	if (word->kind == WORD_END)
		return true;
	if (word->kind == WORD_HOST || word->kind == WORD_ROOM)
		return word->number < HOSTS_MAX && IS_TEXT(word->host.closed);
	if (word->kind == WORD_GUEST && word->number >= GUESTS_MAX)
		return false;
	return name_is_valid(guest->name) && IS_TEXT(guest->uuid) && IS_TEXT(guest->trouble) &&
	       guest->state < GUEST_STATES && guest->why < WHYS;
}

struct guest *table_guest(const struct table *table, const char *name)
{
	const struct guest *guest;

	for_each_guest(guest, table)
		if (!strcmp(guest->name, name))
			return (struct guest *)guest;
	return NULL;
}

struct host *table_host(const struct table *table, uint32_t nodeid)
{
	const struct host *host;

	for_each_host(host, table)
		if (host->nodeid == nodeid)
			return (struct host *)host;
	return NULL;
}

uint64_t table_bit(const struct table *table, uint32_t nodeid)
{
	const struct host *host = table_host(table, nodeid);

	return host ? 1ULL << (host - table->hosts) : 0;
}

bool guest_should_run(const struct guest *guest)
{
	return guest->wanted && guest->crashes <= RESTARTS_MAX && !guest->removed;
}

bool guest_may_start(const struct guest *guest, uint32_t nodeid)
{
	return guest->host == nodeid && guest->state >= GUEST_STOPPED &&
	       !guest->other && !guest->unsure;
}

bool guest_may_come(const struct guest *guest, uint32_t nodeid)
{
	if (guest->other == nodeid || guest->host == nodeid)
		return true;
	/* A migration would end GUEST_STOPS, and the shutdown would then look deliberate. */
	return !guest->other && guest->state != GUEST_STOPS;
}

void guest_set(struct guest *guest, uint32_t host, enum guest_state state, uint64_t time)
{
	/* It runs on through these. */
	if (host != guest->host || state < GUEST_RUNS || guest->state < GUEST_RUNS)
		guest->since = time;
	if (state >= GUEST_STOPPED)
		guest->keeper = host;
	guest->host = host;
	guest->state = state;
	guest->turn++;
}

/* Its host has no QEMU any longer. The other host may have one. */
static void pass_on(struct guest *guest, enum guest_why why, uint64_t time)
{
	guest->why = why;
	guest->from = guest->host;
	guest->placed = !!guest->other;
	guest_set(guest, guest->other, guest->other ? GUEST_ARRIVES : GUEST_WAITS, time);
	guest->other = 0;
}

static void drop(struct guest *guest, uint32_t nodeid, uint64_t bit)
{
	guest->unsure &= ~bit;
	if (guest->other == nodeid) {
		guest->other = 0;
		guest->turn++;
	}
}

static bool found(struct table *table, const struct word *word)
{
	struct guest *guest = table->guests;
	const struct host *host;

	/* The file may be that of a guest that has been removed since. */
	if (word->number != table->removals || table_guest(table, word->guest.name))
		return false;
	while (guest < table->guests + table->nr_guests && *guest->name)
		guest++;
	if (guest == table->guests + GUESTS_MAX)
		return false;
	if (guest == table->guests + table->nr_guests)
		table->nr_guests++;
	*guest = (struct guest){
		.since = word->time,
		.from = word->guest.host,
		.prefer = word->guest.prefer,
		.memory_mib = word->guest.memory_mib,
		.wanted = !!word->guest.wanted,
	};
	strcpy(guest->name, word->guest.name);
	strcpy(guest->uuid, word->guest.uuid);
	/* It may run anywhere: all daemons may have restarted at once. */
	for_each_host(host, table)
		guest->unsure |= 1ULL << (host - table->hosts);
	return true;
}

/* Its memory may have changed, and it tries again what it has refused. */
static void room(struct table *table, struct host *host, const struct word *word)
{
	struct guest *guest;

	host->room_mib = word->host.room_mib;
	host->drains = !!word->host.drains;
	host->storage_failed = !!word->host.storage_failed;
	strcpy(host->closed, word->host.closed);
	for_each_guest(guest, table)
		if (!guest->host || guest->host == host->nodeid)
			guest->refused &= ~table_bit(table, host->nodeid);
}

static bool starts(struct guest *guest, uint32_t nodeid, uint64_t time)
{
	if (!guest_may_start(guest, nodeid))
		return false;
	/* The daemon has given it up, so a person starts it. */
	if (guest->crashes > RESTARTS_MAX)
		guest->crashes = 0;
	guest->placed = true;
	/*
	 * After a migration whose peer is gone, this may be the same guest
	 * migrating back. libvirt may then have no persistent definition.
	 */
	guest_set(guest, nodeid, guest->state == GUEST_MOVES ? GUEST_ARRIVES : GUEST_RUNS, time);
	return true;
}

static bool has(struct guest *guest, uint32_t nodeid, uint64_t bit, uint64_t time)
{
	if (!guest_may_come(guest, nodeid))
		return false;
	guest->unsure &= ~bit;
	if (!guest->host || guest->host == nodeid) {
		guest->placed = true;
		guest_set(guest, nodeid, GUEST_ARRIVES, time);
		return true;
	}
	guest->other = nodeid;
	guest->turn++;
	if (guest->state >= GUEST_RUNS)
		guest->state = GUEST_MOVES;
	return true;
}

static void ended(struct guest *guest, enum sight sight, uint64_t time)
{
	enum guest_state state = guest->state;

	if (sight == SIGHT_SHUT_DOWN && state != GUEST_STOPS)
		guest->wanted = false;
	if (guest->other) {
		pass_on(guest, WHY_MIGRATED, time);
		return;
	}
	if (sight == SIGHT_CRASHED && state != GUEST_STOPS)
		guest->crashes = time - guest->since < HEALTHY_S ? guest->crashes + 1 : 1;
	/* No member has asked for it, so it runs outside the cluster. */
	if (sight == SIGHT_MIGRATED && state != GUEST_MOVES)
		guest->wanted = false;
	/* Somebody has undefined it. A migration may do that, too. */
	if (sight == SIGHT_ABSENT && (state == GUEST_STOPPED || state == GUEST_RUNS))
		guest->removed = true;
	guest_set(guest, guest->host,
		  sight == SIGHT_ABSENT || state < GUEST_STOPPED ? GUEST_GIVEN : GUEST_STOPPED,
		  time);
}

static void of_its_host(struct table *table, struct guest *guest, const struct word *word)
{
	uint32_t host = guest->host;

	switch (word->kind) {
	case WORD_TAKEN:
		guest_set(guest, host, GUEST_STOPPED, word->time);
		break;
	case WORD_RUNS:
		guest->wanted = true;
		guest->placed = true;
		if (guest->crashes > RESTARTS_MAX)
			guest->crashes = 0;
		guest_set(guest, host, guest->other ? GUEST_MOVES : GUEST_RUNS, word->time);
		break;
	case WORD_SEEN:
		guest->memory_mib = word->guest.memory_mib;
		/* The others may have refused its old file. */
		if (guest->unsaved && !word->guest.unsaved)
			guest->refused = 0;
		guest->unsaved = word->guest.unsaved;
		strcpy(guest->trouble, word->guest.trouble);
		break;
	case WORD_STOPS:
		guest_set(guest, host, GUEST_STOPS, word->time);
		break;
	case WORD_ENDED:
		ended(guest, word->number, word->time);
		break;
	case WORD_REFUSE:
		guest->refused |= table_bit(table, host);
		strcpy(guest->trouble, word->guest.trouble);
		guest_set(guest, host, guest->state < GUEST_STOPPED ? GUEST_GIVEN : GUEST_STOPPED,
			  word->time);
		break;
	case WORD_FORGET:
		memset(guest, 0, sizeof(*guest));
		table->removals++;
		break;
	}
}

bool table_apply(struct table *table, uint32_t nodeid, const struct word *word)
{
	uint64_t bit = table_bit(table, nodeid);
	struct guest *guest;

	if (!bit)
		return false;
	if (word->kind == WORD_ROOM) {
		room(table, table_host(table, nodeid), word);
		return true;
	}
	if (word->kind == WORD_FOUND)
		return found(table, word);
	guest = table_guest(table, word->guest.name);
	if (!guest)
		return false;
	switch (word->kind) {
	case WORD_PREFER:
		guest->prefer = word->guest.prefer;
		return true;
	case WORD_REMOVE:
		guest->removed = true;
		return true;
	case WORD_STARTS:
		return starts(guest, nodeid, word->time);
	case WORD_HAS:
		return has(guest, nodeid, bit, word->time);
	}
	if (word->guest.turn != guest->turn)
		return false;
	if (word->kind == WORD_GONE)
		drop(guest, nodeid, bit);
	else if (guest->host == nodeid)
		of_its_host(table, guest, word);
	return true;
}

void table_depart(struct table *table, uint32_t nodeid, enum guest_why why, uint64_t time)
{
	struct host *host = table_host(table, nodeid);
	struct guest *guest;

	if (!host)
		return;
	for_each_guest(guest, table) {
		drop(guest, nodeid, table_bit(table, nodeid));
		/* The cause of a refusal may have gone with that host. */
		guest->refused = 0;
		if (guest->host == nodeid)
			pass_on(guest, why, time);
	}
	memset(host, 0, sizeof(*host));
}

void table_admit(struct table *table, uint32_t nodeid)
{
	struct host *host = table->hosts;

	if (table_host(table, nodeid))
		return;
	while (host < table->hosts + HOSTS_MAX - 1 && host->nodeid)
		host++;
	*host = (struct host){ .nodeid = nodeid, .closed = "its daemon has just begun" };
}
