// SPDX-License-Identifier: GPL-2.0-only
/* The replicated guest list: applying messages, scheduling guests, and group recovery. */
#include <string.h>
#include "guest_list.h"

bool guest_name_is_valid(const char *name)
{
	size_t i;

	for (i = 0; i < NAME_SIZE && name[i]; i++)
		if (name[i] == '/' || (unsigned char)name[i] < ' ')
			return false;
	return i && i < NAME_SIZE && *name != '.';
}

/* Returns the position in @list->by_name that @name has, or would have. */
static uint32_t name_position(const struct guest_list *list, const char *name)
{
	uint32_t low = 0, high = list->nr_names;

	while (low < high) {
		uint32_t middle = (low + high) / 2;

		if (strcmp(list->guests[list->by_name[middle]].name, name) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static void index_add(struct guest_list *list, const struct guest *guest)
{
	uint32_t position = name_position(list, guest->name);
	uint16_t *at = &list->by_name[position];

	memmove(at + 1, at, (list->nr_names++ - position) * sizeof(*at));
	*at = guest - list->guests;
}

static void index_remove(struct guest_list *list, const struct guest *guest)
{
	uint32_t position = name_position(list, guest->name);
	uint16_t *at = &list->by_name[position];

	memmove(at, at + 1, (--list->nr_names - position) * sizeof(*at));
}

void guest_list_index_names(struct guest_list *list)
{
	const struct guest *guest;

	list->nr_names = 0;
	for_each_guest(guest, list)
		index_add(list, guest);
}

struct guest *guest_lookup(const struct guest_list *list, const char *name)
{
	uint32_t position = name_position(list, name);

	if (position == list->nr_names)
		return NULL;
	const struct guest *guest = &list->guests[list->by_name[position]];

	return strcmp(guest->name, name) ? NULL : (struct guest *)guest;
}

struct host *host_lookup(const struct guest_list *list, uint32_t nodeid)
{
	const struct host *host;

	for_each_host(host, list)
		if (host->nodeid == nodeid)
			return (struct host *)host;
	return NULL;
}

uint64_t host_bit(const struct guest_list *list, uint32_t nodeid)
{
	const struct host *host = host_lookup(list, nodeid);

	return host ? 1ULL << (host - list->hosts) : 0;
}

bool guest_should_run(const struct guest *guest)
{
	return guest->want_running && guest->crashes <= RESTARTS_MAX && !guest->removed;
}

bool guest_may_start(const struct guest *guest, uint32_t nodeid)
{
	return guest->host == nodeid && guest->state >= GUEST_STOPPED &&
	       !guest->peer && !guest->unchecked;
}

bool node_may_run_or_receive_guest(const struct guest *guest, uint32_t nodeid)
{
	if (guest->peer == nodeid || guest->host == nodeid)
		return true;
	/*
	 * Refuse to migrate a guest that a host drain is shutting down, because the target host
	 * would not restart the guest after the shutdown.
	 */
	return !guest->peer && guest->state != GUEST_STOPPING;
}

static void guest_set_state(struct guest *guest, uint32_t host, enum guest_state state,
			    uint64_t time)
{
	/* Do not reset @since while the guest keeps running on the same host. */
	if (host != guest->host || state < GUEST_RUNNING || guest->state < GUEST_RUNNING)
		guest->since = time;
	if (state >= GUEST_STOPPED) {
		guest->last_host = host;
		guest->interrupted = false;
	}
	guest->host = host;
	guest->state = state;
	guest->starting = false;
	guest->seq++;
}

/*
 * Makes the migration target (@guest->peer) the guest's host, or leaves the guest unassigned if
 * there is no target. Called when QEMU on @guest->host has exited, or that host has left or failed.
 */
static void guest_hand_over_or_unassign(struct guest *guest, enum move_reason reason,
					uint64_t time)
{
	guest->reason = reason;
	guest->from = guest->host;
	guest->reserved = !!guest->peer;
	guest_set_state(guest, guest->peer, guest->peer ? GUEST_INCOMING : GUEST_UNASSIGNED, time);
	guest->peer = 0;
}

static void guest_clear_host_references(struct guest *guest, uint32_t nodeid, uint64_t bit)
{
	guest->unchecked &= ~bit;
	if (guest->peer == nodeid) {
		guest->peer = 0;
		guest->seq++;
	}
}

static bool apply_guest_discovered(struct guest_list *list, const struct guest_msg *msg)
{
	bool has_gap = list->nr_names < list->nr_guests;
	struct guest *guest = list->guests + (has_gap ? 0 : list->nr_guests);
	const struct host *host;

	/*
	 * Ignore the message if any guest was removed after the sender's scan began. The scan may
	 * have found the removed guest's file, and would add that guest again.
	 */
	if (msg->number != list->removals || guest_lookup(list, msg->guest.name))
		return false;
	while (guest < list->guests + list->nr_guests && *guest->name)
		guest++;
	if (guest == list->guests + GUESTS_MAX)
		return false;
	if (guest == list->guests + list->nr_guests)
		list->nr_guests++;
	*guest = (struct guest){
		.since = msg->time,
		.from = msg->guest.host,
		.prefer = msg->guest.prefer,
		.memory_mib = msg->guest.memory_mib,
		.want_running = !!msg->guest.want_running,
	};
	strcpy(guest->name, msg->guest.name);
	strcpy(guest->uuid, msg->guest.uuid);
	index_add(list, guest);
	/*
	 * The guest may already be running, so each host must report whether it is running the
	 * guest.
	 */
	for_each_host(host, list)
		guest->unchecked |= 1ULL << (host - list->hosts);
	return true;
}

/* Records a host's status, and lets the host retry the guests that failed to start there. */
static void apply_host_status(struct guest_list *list, struct host *host,
			      const struct guest_msg *msg)
{
	struct guest *guest;

	host->capacity_mib = msg->host.capacity_mib;
	host->draining = !!msg->host.draining;
	host->storage_failed = !!msg->host.storage_failed;
	strcpy(host->unavailable, msg->host.unavailable);
	for_each_guest(guest, list)
		if (!guest->host || guest->host == host->nodeid)
			guest->failed_on &= ~host_bit(list, host->nodeid);
}

static bool apply_guest_start(struct guest *guest, uint32_t nodeid, uint64_t time)
{
	if (!guest_may_start(guest, nodeid))
		return false;
	/*
	 * A guest that has crashed more than RESTARTS_MAX times is not restarted automatically. So
	 * this is a manual start, which resets the crash count.
	 */
	if (guest->crashes > RESTARTS_MAX)
		guest->crashes = 0;
	guest->reserved = true;
	/*
	 * In GUEST_MIGRATING, the guest may be migrating back from a peer that has since left. The
	 * local libvirt may then have no persistent definition of the guest, so enter
	 * GUEST_INCOMING, in which the host defines the guest.
	 */
	guest_set_state(guest, nodeid,
			guest->state == GUEST_MIGRATING ? GUEST_INCOMING : GUEST_RUNNING, time);
	guest->starting = guest->state == GUEST_RUNNING;
	return true;
}

static bool apply_guest_claim(struct guest *guest, uint32_t nodeid, uint64_t bit,
			      uint64_t time)
{
	if (!node_may_run_or_receive_guest(guest, nodeid))
		return false;
	guest->unchecked &= ~bit;
	if (!guest->host || guest->host == nodeid) {
		guest->reserved = true;
		guest_set_state(guest, nodeid, GUEST_INCOMING, time);
		return true;
	}
	guest->peer = nodeid;
	guest->seq++;
	if (guest->state >= GUEST_RUNNING)
		guest->state = GUEST_MIGRATING;
	return true;
}

static void apply_qemu_exit(struct guest *guest, enum domain_state exit_state, uint64_t time)
{
	enum guest_state old_state = guest->state;

	if (exit_state == DOMAIN_SHUT_DOWN && old_state != GUEST_STOPPING) {
		guest->want_running = false;
		/* Clear the move reason, which users could mistake for the shutdown's cause. */
		guest->reason = MOVE_DISCOVERED;
		guest->from = guest->host;
	}
	if (guest->peer) {
		guest_hand_over_or_unassign(guest, MOVE_MIGRATED, time);
		return;
	}
	if (exit_state == DOMAIN_CRASHED && old_state != GUEST_STOPPING)
		guest->crashes = time - guest->since < HEALTHY_S ? guest->crashes + 1 : 1;
	/*
	 * The guest migrated, but no member sent GMSG_CLAIM, so the guest's new host is outside the
	 * cluster. Do not restart the guest.
	 */
	if (exit_state == DOMAIN_MIGRATED && old_state != GUEST_MIGRATING)
		guest->want_running = false;
	/* If the domain disappears outside a migration, an administrator has undefined it. */
	if (exit_state == DOMAIN_ABSENT &&
	    (old_state == GUEST_STOPPED || old_state == GUEST_RUNNING))
		guest->removed = true;
	guest_set_state(guest, guest->host,
			exit_state == DOMAIN_ABSENT || old_state < GUEST_STOPPED ? GUEST_ASSIGNED :
										   GUEST_STOPPED,
			time);
}

static void apply_domain_state_msg(struct guest_list *list, struct guest *guest,
				   const struct guest_msg *msg)
{
	uint32_t host = guest->host;

	switch (msg->kind) {
	case GMSG_DEFINED:
		guest_set_state(guest, host, GUEST_STOPPED, msg->time);
		break;
	case GMSG_RUNNING:
		guest->want_running = true;
		guest->reserved = true;
		if (guest->crashes > RESTARTS_MAX)
			guest->crashes = 0;
		guest_set_state(guest, host, guest->peer ? GUEST_MIGRATING : GUEST_RUNNING,
				msg->time);
		break;
	case GMSG_UPDATE:
		guest->memory_mib = msg->guest.memory_mib;
		/*
		 * The guest's definition has now been saved to its guest file, so the hosts that
		 * failed to start the guest may retry.
		 */
		if (guest->unsaved && !msg->guest.unsaved)
			guest->failed_on = 0;
		guest->unsaved = msg->guest.unsaved;
		memcpy(guest->error, msg->guest.error, TEXT_SIZE);
		break;
	case GMSG_STOPPING:
		guest_set_state(guest, host, GUEST_STOPPING, msg->time);
		break;
	case GMSG_EXITED:
		apply_qemu_exit(guest, msg->number, msg->time);
		break;
	case GMSG_FAILED:
		guest->failed_on |= host_bit(list, host);
		memcpy(guest->error, msg->guest.error, TEXT_SIZE);
		guest_set_state(guest, host,
				guest->state < GUEST_STOPPED ? GUEST_ASSIGNED : GUEST_STOPPED,
				msg->time);
		break;
	case GMSG_ERASED:
		index_remove(list, guest);
		memset(guest, 0, sizeof(*guest));
		list->removals++;
		break;
	}
}

bool guest_list_apply_msg(struct guest_list *list, uint32_t nodeid, const struct guest_msg *msg)
{
	uint64_t bit = host_bit(list, nodeid);
	struct guest *guest;

	if (!bit)
		return false;
	if (msg->kind == GMSG_HOST_STATUS) {
		apply_host_status(list, host_lookup(list, nodeid), msg);
		return true;
	}
	if (msg->kind == GMSG_DISCOVERED)
		return apply_guest_discovered(list, msg);
	guest = guest_lookup(list, msg->guest.name);
	if (!guest)
		return false;
	switch (msg->kind) {
	case GMSG_PREFER:
		guest->prefer = msg->guest.prefer;
		return true;
	case GMSG_REMOVE:
		guest->removed = true;
		return true;
	case GMSG_START:
	case GMSG_CLAIM:
		if (msg->kind == GMSG_START ? !apply_guest_start(guest, nodeid, msg->time) :
		    !apply_guest_claim(guest, nodeid, bit, msg->time))
			return false;
		return true;
	}
	if (msg->guest.seq != guest->seq)
		return false;
	if (msg->kind == GMSG_RELEASE)
		guest_clear_host_references(guest, nodeid, bit);
	else if (guest->host == nodeid)
		apply_domain_state_msg(list, guest, msg);
	return true;
}

void guest_list_remove_host(struct guest_list *list, uint32_t nodeid, enum move_reason reason,
			    uint64_t time)
{
	struct host *host = host_lookup(list, nodeid);
	struct guest *guest;

	if (!host)
		return;
	for_each_guest(guest, list) {
		guest_clear_host_references(guest, nodeid, host_bit(list, nodeid));
		/*
		 * Let all hosts try to start the guest again: the departed host may have caused the
		 * earlier start failures.
		 */
		guest->failed_on = 0;
		if (guest->host != nodeid)
			continue;
		/*
		 * Set @interrupted only in GUEST_RUNNING, where QEMU is certain to have held its
		 * image locks. In the other states, QEMU may have closed its images to migrate or
		 * to exit.
		 */
		guest->interrupted |= reason == MOVE_HOST_FAILED && guest->state == GUEST_RUNNING;
		guest_hand_over_or_unassign(guest, reason, time);
	}
	memset(host, 0, sizeof(*host));
}

void guest_list_add_host(struct guest_list *list, uint32_t nodeid)
{
	struct host *host = list->hosts;

	if (host_lookup(list, nodeid))
		return;
	while (host < list->hosts + HOSTS_MAX - 1 && host->nodeid)
		host++;
	*host = (struct host){ .nodeid = nodeid, .unavailable = "vcs-guestd is starting" };
}

/* Scheduling. Stopped guests also get a host, on which they can be edited and started. */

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
	int i, best = -1;

	for (i = 0; i < HOSTS_MAX; i++) {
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
	struct guest *guest;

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

/* Group recovery */

#define SLOTS	(HOSTS_MAX + GUESTS_MAX)

static void copy_nodeids(struct nodeids *list, const struct vcs_group_member *members, size_t nr)
{
	for (list->nr = 0; list->nr < nr && list->nr < 2 * HOSTS_MAX; list->nr++)
		list->ids[list->nr] = members[list->nr].nodeid;
}

void recovery_start(struct recovery *rec, struct guest_list *list,
		    const struct vcs_change *change)
{
	const struct vcs_group_member *m, *sender = change->members;

	*rec = (struct recovery){ .number = change->id.seq, .slot = SLOTS };
	for (m = change->members; m < change->members + change->nr_members; m++) {
		if (m->joined)
			rec->slot = 0;
		if (m->joined && m->nodeid == change->local->nodeid)
			rec->needs_sync = true;
		if (!m->joined && (sender->joined || m->joined_seq < sender->joined_seq))
			sender = m;
	}
	rec->sending = sender->nodeid == change->local->nodeid;
	if (rec->needs_sync)
		memset(list, 0, sizeof(*list));
	copy_nodeids(&rec->members, change->members, change->nr_members);
	copy_nodeids(&rec->left, change->left, change->nr_left);
	copy_nodeids(&rec->failed, change->failed, change->nr_failed);
}

void recovery_build_next_msg(struct recovery *rec, const struct guest_list *list,
			     struct guest_msg *msg)
{
	*msg = (struct guest_msg){ .kind = GMSG_SYNC_END,
				   .tag = rec->number,
				   .number = list->removals };
	for (; rec->slot < HOSTS_MAX + list->nr_guests; rec->slot++) {
		if (rec->slot < HOSTS_MAX && list->hosts[rec->slot].nodeid) {
			msg->kind = GMSG_SYNC_HOST;
			msg->number = rec->slot;
			msg->host = list->hosts[msg->number];
			return;
		}
		if (rec->slot >= HOSTS_MAX && *list->guests[rec->slot - HOSTS_MAX].name) {
			msg->kind = GMSG_SYNC_GUEST;
			msg->number = rec->slot - HOSTS_MAX;
			msg->guest = list->guests[msg->number];
			return;
		}
	}
}

void recovery_advance_sync(struct recovery *rec, const struct guest_msg *msg)
{
	rec->slot++;
	rec->sending = msg->kind != GMSG_SYNC_END;
}

bool recovery_receive_sync_msg(struct recovery *rec, struct guest_list *list,
			       const struct guest_msg *msg)
{
	if (msg->tag != rec->number)
		return false;
	if (rec->needs_sync && msg->kind == GMSG_SYNC_HOST)
		list->hosts[msg->number] = msg->host;
	if (rec->needs_sync && msg->kind == GMSG_SYNC_GUEST) {
		list->guests[msg->number] = msg->guest;
		list->nr_guests = msg->number + 1;
	}
	if (rec->needs_sync && msg->kind == GMSG_SYNC_END)
		list->removals = msg->number;
	rec->time = msg->time;
	return msg->kind == GMSG_SYNC_END;
}

void recovery_finish(struct recovery *rec, struct guest_list *list)
{
	size_t i;

	guest_list_index_names(list);
	/* Process departures first, because a node may rejoin within the same recovery. */
	for (i = 0; i < rec->failed.nr; i++)
		guest_list_remove_host(list, rec->failed.ids[i], MOVE_HOST_FAILED, rec->time);
	for (i = 0; i < rec->left.nr; i++)
		guest_list_remove_host(list, rec->left.ids[i], MOVE_HOST_LEFT, rec->time);
	for (i = 0; i < rec->members.nr; i++)
		guest_list_add_host(list, rec->members.ids[i]);
	schedule_guests(list, rec->time);
	rec->number = 0;
}
