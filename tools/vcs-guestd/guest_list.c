// SPDX-License-Identifier: GPL-2.0-only
/* The replicated guest list: its index, and the effect of each message. */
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

unsigned int count_available_hosts(const struct guest_list *list)
{
	unsigned int nr = 0;

	for_each_host(host, list)
		nr += !*host->unavailable;
	return nr;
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

void guest_set_state(struct guest *guest, uint32_t host, enum guest_state state, uint64_t time)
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
	/* The guest may already be running, so each host must report whether it runs it. */
	for_each_host(host, list)
		guest->unchecked |= 1ULL << (host - list->hosts);
	return true;
}

/* Records a host's status, and lets the host retry the guests that failed to start there. */
static void apply_host_status(struct guest_list *list, struct host *host,
			      const struct guest_msg *msg)
{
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

	if (!bit)
		return false;
	if (msg->kind == GMSG_HOST_STATUS) {
		apply_host_status(list, host_lookup(list, nodeid), msg);
		return true;
	}
	if (msg->kind == GMSG_DISCOVERED)
		return apply_guest_discovered(list, msg);

	struct guest *guest = guest_lookup(list, msg->guest.name);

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
		return apply_guest_start(guest, nodeid, msg->time);
	case GMSG_CLAIM:
		return apply_guest_claim(guest, nodeid, bit, msg->time);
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

	if (!host)
		return;
	for_each_guest(guest, list) {
		guest_clear_host_references(guest, nodeid, host_bit(list, nodeid));
		/* The departed host may have caused the failed starts, so let all hosts retry. */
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
