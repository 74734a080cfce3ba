// SPDX-License-Identifier: GPL-2.0-only
/*
 * Placement: a pure function of the guest list. Stopped guests also get a host, on which they can
 * be edited and started.
 */
#include <string.h>
#include "guest_list.h"

static void deduct_host_memory(struct guest_list *list, uint32_t nodeid, int64_t mib)
{
	const struct host *host = host_lookup(list, nodeid);

	if (host)
		list->free_mib[host - list->hosts] -= mib;
}

/* Deducts the memory that @guest occupies if @sign is 1, and gives it back if @sign is -1. */
static void account_guest_memory(struct guest_list *list, const struct guest *guest, int64_t sign)
{
	if (guest->reserved)
		deduct_host_memory(list, guest->host, sign * guest->memory_mib);
	if (guest->peer)
		deduct_host_memory(list, guest->peer, sign * guest->memory_mib);
}

/*
 * Picks a host for @guest. The first choice is guest.prefer, the second is the guest's current or
 * previous host, and the third is the host with the most free memory.
 */
static uint32_t pick_best_host(const struct guest_list *list, const struct guest *guest,
			       uint64_t excluded, int64_t need_mib)
{
	const int64_t *free_mib = list->free_mib;
	uint32_t last = guest->host ?: guest->reason == MOVE_DISCOVERED ? guest->from : 0;
	int best = -1;

	for (int i = 0; i < HOSTS_MAX; i++) {
		const struct host *host = &list->hosts[i];

		if (!host->nodeid || *host->unavailable || excluded >> i & 1 ||
		    free_mib[i] < need_mib)
			continue;
		if (host->nodeid == guest->prefer)
			return host->nodeid;
		if (best < 0 || host->nodeid == last ||
		    (list->hosts[best].nodeid != last && free_mib[i] > free_mib[best]))
			best = i;
	}
	return best < 0 ? 0 : list->hosts[best].nodeid;
}

uint32_t guest_pick_host(const struct guest_list *list, const struct guest *guest,
			 uint64_t excluded)
{
	return pick_best_host(list, guest, excluded, guest->memory_mib);
}

static bool guest_is_known_inactive(const struct guest *guest)
{
	return !guest->unchecked && !guest->peer &&
	       guest->state <= GUEST_STOPPED && guest->state != GUEST_INCOMING;
}

/* Returns the value for guest.reason in case the scheduler moves the guest off its host. */
static enum move_reason guest_move_reason(const struct guest_list *list, const struct guest *guest)
{
	const struct host *host = host_lookup(list, guest->host);

	if (host && *host->unavailable)
		return host->draining ? MOVE_DRAINED : MOVE_UNAVAILABLE;
	return guest->failed_on & host_bit(list, guest->host) ? MOVE_START_FAILED : MOVE_NO_MEMORY;
}

static void guest_assign_host(struct guest_list *list, struct guest *guest, uint32_t host,
			      uint64_t time)
{
	if (host == guest->host)
		return;
	if (guest->host) {
		guest->reason = guest_move_reason(list, guest);
		guest->from = guest->host;
	}
	guest_set_state(guest, host, host ? GUEST_ASSIGNED : GUEST_UNASSIGNED, time);
}

static bool guest_needs_placement(const struct guest *guest)
{
	return !guest->reserved && guest_is_known_inactive(guest) && guest_should_run(guest);
}

static void drop_unusable_reservation(const struct guest_list *list, struct guest *guest)
{
	if (guest_is_known_inactive(guest) &&
	    (!guest_should_run(guest) || guest_move_reason(list, guest) != MOVE_NO_MEMORY))
		guest->reserved = false;
}

static void schedule_runnable_guest(struct guest_list *list, struct guest *guest, uint64_t time)
{
	uint32_t host;

	if (!guest_needs_placement(guest))
		return;
	host = guest_pick_host(list, guest, guest->failed_on);
	if (!host)
		return;
	guest_assign_host(list, guest, host, time);
	guest->reserved = true;
	deduct_host_memory(list, host, guest->memory_mib);
}

static void assign_host_if_inactive(struct guest_list *list, struct guest *guest, uint64_t time)
{
	if (!guest_is_known_inactive(guest))
		return;
	enum move_reason reason = guest_move_reason(list, guest);

	if (guest->host && reason == MOVE_NO_MEMORY)
		return;
	uint32_t host = pick_best_host(list, guest, guest->failed_on, INT64_MIN);

	/* A guest in GUEST_STOPPED moves to another host only if its current host is draining. */
	if (guest->state != GUEST_STOPPED || (host && reason == MOVE_DRAINED))
		guest_assign_host(list, guest, host, time);
}

void schedule_guests(struct guest_list *list, uint64_t time)
{
	for (int i = 0; i < HOSTS_MAX; i++)
		list->free_mib[i] = list->hosts[i].capacity_mib;
	for_each_guest(guest, list) {
		drop_unusable_reservation(list, guest);
		account_guest_memory(list, guest, 1);
	}
	/* Schedule guests that have a preferred host first, before other guests fill that host. */
	for_each_guest(guest, list)
		if (guest->prefer)
			schedule_runnable_guest(list, guest, time);
	for_each_guest(guest, list)
		schedule_runnable_guest(list, guest, time);
	list->nr_unplaced = 0;
	for_each_guest(guest, list) {
		assign_host_if_inactive(list, guest, time);
		list->nr_unplaced += guest_needs_placement(guest);
	}
}

/*
 * A second schedule_guests() would change nothing. So the change of one guest affects another only
 * if it frees memory while the other is unplaced. In that case, this returns false, and the caller
 * must schedule all guests.
 */
static bool schedule_changed_guest(struct guest_list *list, const struct guest *before,
				   struct guest *guest, uint64_t time)
{
	int64_t old_free_mib[HOSTS_MAX];

	memcpy(old_free_mib, list->free_mib, sizeof(old_free_mib));
	drop_unusable_reservation(list, guest);
	account_guest_memory(list, before, -1);
	account_guest_memory(list, guest, 1);
	list->nr_unplaced -= guest_needs_placement(before);
	for (int i = 0; list->nr_unplaced && i < HOSTS_MAX; i++)
		if (list->free_mib[i] > old_free_mib[i])
			return false;
	if (*guest->name) {
		schedule_runnable_guest(list, guest, time);
		assign_host_if_inactive(list, guest, time);
		list->nr_unplaced += guest_needs_placement(guest);
	}
	return true;
}

bool guest_list_apply_and_schedule(struct guest_list *list, uint32_t nodeid,
				   const struct guest_msg *msg, struct slots *visited)
{
	bool names_guest = msg->kind != GMSG_HOST_STATUS;
	struct guest *guest = names_guest ? guest_lookup(list, msg->guest.name) : NULL;
	const struct guest before = guest ? *guest : (struct guest){};

	*visited = (struct slots){};
	if (!guest_list_apply_msg(list, nodeid, msg))
		return false;
	if (msg->kind == GMSG_DISCOVERED)
		guest = guest_lookup(list, msg->guest.name);
	if (guest && schedule_changed_guest(list, &before, guest, msg->time)) {
		visited->first = guest - list->guests;
		visited->end = visited->first + 1;
	} else {
		schedule_guests(list, msg->time);
		visited->end = list->nr_guests;
	}
	return true;
}
