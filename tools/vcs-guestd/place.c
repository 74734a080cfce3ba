// SPDX-License-Identifier: GPL-2.0-only
/*
 * See place.h. A guest that is not to run, or fits nowhere, gets a host all the same: people can
 * edit it there, and start it.
 */
#include <string.h>
#include "place.h"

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
