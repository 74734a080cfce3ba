// SPDX-License-Identifier: GPL-2.0-only
/* See table.h. */
#include <string.h>
#include "guest_list.h"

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

static void guest_set(struct guest *guest, uint32_t host, enum guest_state state, uint64_t time)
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

/*
 * See place.h. A guest that is not to run, or fits nowhere, gets a host all the same: people can
 * edit it there, and start it.
 */

static void charge(const struct table *table, int64_t *free_mib, uint32_t nodeid, uint32_t mib)
{
	const struct host *host = table_host(table, nodeid);

	if (host)
		free_mib[host - table->hosts] -= mib;
}

void place_free(const struct table *table, int64_t *free_mib)
{
	const struct guest *guest;
	int i;

	for (i = 0; i < HOSTS_MAX; i++)
		free_mib[i] = table->hosts[i].room_mib;
	for_each_guest(guest, table) {
		if (guest->placed)
			charge(table, free_mib, guest->host, guest->memory_mib);
		if (guest->other)
			charge(table, free_mib, guest->other, guest->memory_mib);
	}
}

/* The preferred host; else the one that has it, or had it; else the one with most free memory. */
static uint32_t pick(const struct table *table, const int64_t *free_mib, const struct guest *guest,
		     uint64_t out, int64_t need_mib)
{
	uint32_t last = guest->host ?: guest->why == WHY_FOUND ? guest->from : 0;
	int i, best = -1;

	for (i = 0; i < HOSTS_MAX; i++) {
		const struct host *host = &table->hosts[i];

		if (!host->nodeid || *host->closed || out >> i & 1 || free_mib[i] < need_mib)
			continue;
		if (host->nodeid == guest->prefer)
			return host->nodeid;
		if (best < 0 || host->nodeid == last ||
		    (table->hosts[best].nodeid != last && free_mib[i] > free_mib[best]))
			best = i;
	}
	return best < 0 ? 0 : table->hosts[best].nodeid;
}

uint32_t place_pick(const struct table *table, const struct guest *guest, uint64_t out)
{
	int64_t free_mib[HOSTS_MAX];

	place_free(table, free_mib);
	return pick(table, free_mib, guest, out, guest->memory_mib);
}

static bool has_no_qemu(const struct guest *guest)
{
	return !guest->unsure && !guest->other &&
	       guest->state <= GUEST_STOPPED && guest->state != GUEST_ARRIVES;
}

/* Why it would leave its host. */
static enum guest_why complaint(const struct table *table, const struct guest *guest)
{
	const struct host *host = table_host(table, guest->host);

	if (host && *host->closed)
		return host->drains ? WHY_DRAINED : WHY_CLOSED;
	return guest->refused & table_bit(table, guest->host) ? WHY_REFUSED : WHY_FULL;
}

static void give(struct table *table, struct guest *guest, uint32_t host, uint64_t time)
{
	if (host == guest->host)
		return;
	if (guest->host) {
		guest->why = complaint(table, guest);
		guest->from = guest->host;
	}
	guest_set(guest, host, host ? GUEST_GIVEN : GUEST_WAITS, time);
}

static void find_room(struct table *table, int64_t *free_mib, struct guest *guest, uint64_t time)
{
	uint32_t host;

	if (guest->placed || !has_no_qemu(guest) || !guest_should_run(guest))
		return;
	host = pick(table, free_mib, guest, guest->refused, guest->memory_mib);
	if (!host)
		return;
	give(table, guest, host, time);
	guest->placed = true;
	charge(table, free_mib, host, guest->memory_mib);
}

static void find_home(struct table *table, int64_t *free_mib, struct guest *guest, uint64_t time)
{
	enum guest_why why = complaint(table, guest);
	uint32_t host;

	if (guest->host && why == WHY_FULL)
		return;
	host = pick(table, free_mib, guest, guest->refused, INT64_MIN);
	/* A defined guest that is not to start moves only for a drain. */
	if (guest->state != GUEST_STOPPED || (host && why == WHY_DRAINED))
		give(table, guest, host, time);
}

void place_all(struct table *table, uint64_t time)
{
	int64_t free_mib[HOSTS_MAX];
	struct guest *guest;

	for_each_guest(guest, table)
		if (has_no_qemu(guest) &&
		    (!guest_should_run(guest) || complaint(table, guest) != WHY_FULL))
			guest->placed = false;
	place_free(table, free_mib);
	/* These go first, or others would take the room on the hosts that they prefer. */
	for_each_guest(guest, table)
		if (guest->prefer)
			find_room(table, free_mib, guest, time);
	for_each_guest(guest, table)
		find_room(table, free_mib, guest, time);
	for_each_guest(guest, table)
		if (has_no_qemu(guest))
			find_home(table, free_mib, guest, time);
}

/* See round.h. Pure. */

#define PLACES	(HOSTS_MAX + GUESTS_MAX)

static void note(struct nodeids *list, const struct vcs_group_member *members, size_t nr)
{
	for (list->nr = 0; list->nr < nr && list->nr < 2 * HOSTS_MAX; list->nr++)
		list->ids[list->nr] = members[list->nr].nodeid;
}

void round_start(struct round *round, struct table *table, const struct vcs_group_change *change)
{
	const struct vcs_group_member *m, *teller = change->members;

	*round = (struct round){ .number = change->recovery_seq, .place = PLACES };
	for (m = change->members; m < change->members + change->nr_members; m++) {
		if (m->joined)
			round->place = 0;
		if (m->joined && m->nodeid == change->local)
			round->listens = true;
		if (!m->joined && (teller->joined || m->joined_seq < teller->joined_seq))
			teller = m;
	}
	round->tells = teller->nodeid == change->local;
	if (round->listens)
		memset(table, 0, sizeof(*table));
	note(&round->members, change->members, change->nr_members);
	note(&round->left, change->left, change->nr_left);
	note(&round->failed, change->failed, change->nr_failed);
}

void round_word(struct round *round, const struct table *table, struct word *word)
{
	*word = (struct word){ .kind = WORD_END, .tag = round->number, .number = table->removals };
	for (; round->place < HOSTS_MAX + table->nr_guests; round->place++) {
		if (round->place < HOSTS_MAX && table->hosts[round->place].nodeid) {
			word->kind = WORD_HOST;
			word->number = round->place;
			word->host = table->hosts[word->number];
			return;
		}
		if (round->place >= HOSTS_MAX && *table->guests[round->place - HOSTS_MAX].name) {
			word->kind = WORD_GUEST;
			word->number = round->place - HOSTS_MAX;
			word->guest = table->guests[word->number];
			return;
		}
	}
}

void round_told(struct round *round, const struct word *word)
{
	round->place++;
	round->tells = word->kind != WORD_END;
}

bool round_hear(struct round *round, struct table *table, const struct word *word)
{
	if (word->tag != round->number)
		return false;
	if (round->listens && word->kind == WORD_HOST)
		table->hosts[word->number] = word->host;
	if (round->listens && word->kind == WORD_GUEST) {
		table->guests[word->number] = word->guest;
		table->nr_guests = word->number + 1;
	}
	if (round->listens && word->kind == WORD_END)
		table->removals = word->number;
	round->time = word->time;
	return word->kind == WORD_END;
}

void round_finish(struct round *round, struct table *table)
{
	size_t i;

	/* These come first: a node may be back within the same round. */
	for (i = 0; i < round->failed.nr; i++)
		table_depart(table, round->failed.ids[i], WHY_FAILED, round->time);
	for (i = 0; i < round->left.nr; i++)
		table_depart(table, round->left.ids[i], WHY_LEFT, round->time);
	for (i = 0; i < round->members.nr; i++)
		table_admit(table, round->members.ids[i]);
	place_all(table, round->time);
	round->number = 0;
}
