// SPDX-License-Identifier: GPL-2.0-only
/* The control logic of vcs-guestd: turns events into jobs, messages and replies. */
#include <stdarg.h>
#include "lib/cluster/guestd_client.h"
#include "lib/sys/array.h"
#include "message.h"
#include "node.h"

#define TICK_MS		250
#define BLOCKED_MS	20
#define RECHECK_MS	15000
/*
 * How long a new daemon waits for more hosts before it adds guests to the guest list, so that the
 * guests are spread over all hosts.
 */
#define STARTUP_WAIT_MS	30000
#define HANDOVER_MS	30000	/* how long a drain waits for a guest's new host to define it */
#define TRANSITION_MS	1000
/* How long a drain waits for a migration before it starts another migration in parallel. */
#define MIGRATE_MS	60000

void node_init(struct node *node, const struct node_ops *ops, uint64_t tag, uint64_t now_ms)
{
	node->ops = ops;
	node->tag = tag;
	node->delivered_tag = node->tag;
	node->start_ms = now_ms;
	strcpy(node->libvirt, "waiting for libvirt");
}

struct local_guest *node_local_guest(struct node *node, const struct guest *guest)
{
	return &node->locals[guest - node->list.guests];
}

static void guest_set_add(uint64_t *set, uint32_t slot)
{
	set[slot / 64] |= 1ULL << slot % 64;
}

static void mark_all_guests_changed(struct node *node)
{
	memset(node->changed, 0xff, sizeof(node->changed));
}

static bool send_msg(struct node *node, uint64_t seq, struct guest_msg *msg)
{
	msg->time = node->time;
	if (!node->ops->send_msg(node, seq, msg))
		return true;
	node->send_blocked = true;
	return false;
}

static bool node_broadcast(struct node *node, struct guest_msg *msg)
{
	msg->tag = node->tag + 1;
	if (!send_msg(node, 0, msg))
		return false;
	node->tag++;
	return true;
}

static bool node_queue_job(struct node *node, const struct job *job)
{
	if (node->nr_jobs == JOBS_MAX || !node->ops->queue_job(node, job))
		return false;
	node->nr_jobs++;
	return true;
}

/* Client requests */

#define REQUEST_TIMEOUT_MS	30000
#define INCOMING_MS		10000

static void request_send_reply(struct node *node, struct request *req, enum reply_code code,
			       const char *text)
{
	int id = req->id;

	req->id = 0;
	node->ops->reply(node, id, code, text);
}

[[gnu::format(printf, 3, 4)]]
static void request_fail(struct node *node, struct request *req, const char *fmt, ...)
{
	char text[TEXT_SIZE];
	va_list args;

	va_start(args);
	vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	request_send_reply(node, req, REPLY_ERROR, text);
}

enum reply_code node_expect_migration(struct node *node, const char *name)
{
	const struct guest *guest = guest_lookup(&node->list, name);

	if (!guest)
		return REPLY_NO_GUEST;
	/* Refuse to receive a stopped guest: this node would undefine the migrated domain. */
	if (guest->state < GUEST_RUNNING && guest->state != GUEST_INCOMING)
		return REPLY_ERROR;
	node_local_guest(node, guest)->incoming_ms = node->now_ms + INCOMING_MS;
	return REPLY_OK;
}

void request_submit(struct node *node, int id, enum guest_msg_kind kind, const char *name,
		    uint32_t prefer)
{
	const struct guest *guest = guest_lookup(&node->list, name);
	struct request *req = node->requests;
	struct local_guest *local;

	if (!guest || !node->has_list) {
		node->ops->reply(node, id, REPLY_NO_GUEST, "");
		return;
	}
	local = node_local_guest(node, guest);
	/* Invalidate the cached domain state, because libvirt may be about to start QEMU. */
	local->info_valid = false;
	guest_set_add(node->changed, local - node->locals);
	if (kind == GMSG_START) {
		kind = node->now_ms < local->incoming_ms ? GMSG_CLAIM : GMSG_START;
		local->incoming_ms = 0;
		local->status.terminated = false;
	}
	while (req < node->requests + REQUESTS_MAX && req->id)
		req++;
	if (req == node->requests + REQUESTS_MAX) {
		node->ops->reply(node, id, REPLY_ERROR, "too many concurrent requests: try again");
		return;
	}
	*req = (struct request){
		.id = id, .start_ms = node->now_ms,
		.msg = { .kind = kind, .guest = *guest },
	};
	req->msg.guest.prefer = prefer;
}

static bool msg_would_be_accepted(const struct guest *guest, uint32_t nodeid,
				  enum guest_msg_kind kind)
{
	if (kind == GMSG_START)
		return guest_may_start(guest, nodeid);
	return kind != GMSG_CLAIM || node_may_run_or_receive_guest(guest, nodeid);
}

static void request_broadcast_or_reject(struct node *node, struct request *req)
{
	const struct guest *guest = guest_lookup(&node->list, req->msg.guest.name);
	enum guest_msg_kind kind = req->msg.kind;
	uint32_t nodeid = node->self.nodeid;

	if (node->now_ms - req->start_ms >= REQUEST_TIMEOUT_MS)
		request_fail(node, req, "the request timed out after %d s: see \"vcsctl %s\"",
			     REQUEST_TIMEOUT_MS / 1000, req->tag ? "listener list" : "guest list");
	else if (req->tag)
		return;
	else if (!guest)
		request_send_reply(node, req, REPLY_NO_GUEST, "");
	else if (kind >= GMSG_START && node->self.draining)
		request_fail(node, req, "the host is draining and accepts no guests");
	else if (kind == GMSG_START && guest->host && guest->host != nodeid)
		request_fail(node, req, "%s belongs to " GUESTD_NODE ": see \"vcsctl guest list\"",
			     guest->name, guest->host);
	else if (kind == GMSG_START && guest->state < GUEST_STOPPED)
		request_fail(node, req, "%s is not ready on this host: see \"vcsctl guest list\"",
			     guest->name);
	else if (kind == GMSG_CLAIM && guest->state == GUEST_STOPPING)
		request_fail(node, req, "%s is being shut down by a drain, and cannot migrate",
			     guest->name);
	else if (msg_would_be_accepted(guest, nodeid, kind) && node_broadcast(node, &req->msg))
		req->tag = req->msg.tag;
}

/* Guest list changes */

static bool node_is_host_or_migration_peer(const struct node *node, const struct guest *guest)
{
	return guest->host == node->self.nodeid || guest->peer == node->self.nodeid;
}

static void update_local_guest_state(struct node *node, struct local_guest *local,
				     const struct guest *guest)
{
	const struct guest *old = &local->last_seen;
	uint64_t bit = host_bit(&node->list, node->self.nodeid);
	struct local_status *status = &local->status;

	if (strcmp(old->name, guest->name)) {
		local->info_valid = false;
		local->incoming_ms = 0;
		*status = (struct local_status){ 0 };
		/* Finish announcing the last scan's guests, or each few would cost another scan. */
		if (!*guest->name || !node->is_ready || !node->scan.nr_files)
			node->next_scan_ms = 0;
	}
	if (old->seq != guest->seq) {
		status->done = 0;
		local->seq_ms = node->now_ms;
		local->info_valid &= !node_is_host_or_migration_peer(node, guest);
	}
	if (old->want_running != guest->want_running || old->prefer != guest->prefer)
		status->done &= ~JOB_BIT(JOB_SAVE);
	/*
	 * Once this host is listed in guest.failed_on, it does not define or start the guest again.
	 * The local failure bits are then redundant, so clear them.
	 */
	if (guest->failed_on & bit)
		status->failed &= ~(JOB_BIT(JOB_START) | JOB_BIT(JOB_DEFINE));
	if (old->host != guest->host)
		*status = (struct local_status){ .info = status->info, .unsaved = guest->unsaved };
}

static void update_local_guest_states(struct node *node, struct slots slots, bool log_changes)
{
	for (uint32_t i = slots.first; i < slots.end; i++) {
		const struct guest *guest = &node->list.guests[i];
		struct local_guest *local = &node->locals[i];

		guest_set_add(node->changed, i);
		if (!memcmp(&local->last_seen, guest, sizeof(*guest)))
			continue;
		update_local_guest_state(node, local, guest);
		if (log_changes)
			node->ops->guest_changed(node, &local->last_seen, guest);
		local->last_seen = *guest;
	}
}

void node_stop_for_recovery(struct node *node)
{
	node->is_stopped = true;
	node->recovery.number = 0;
	node->recovery.sending = false;
}

void node_recovery_start(struct node *node, const struct vcs_change *change)
{
	node->self.nodeid = change->local->nodeid;
	recovery_start(&node->recovery, &node->list, change);
}

void node_recovery_finish(struct node *node)
{
	/* Ignore the end of a recovery that began before this daemon process started. */
	if (!node->recovery.number)
		return;
	recovery_finish(&node->recovery, &node->list);
	update_local_guest_states(node, (struct slots){ .end = node->list.nr_guests },
				  node->has_list);
	node->has_list = true;
	node->is_stopped = false;
	node->next_scan_ms = 0;
}

bool node_receive(struct node *node, uint32_t nodeid, const void *data, size_t len)
{
	struct guest_msg msg;
	struct slots visited;
	bool accepted;

	if (!guest_msg_decode(&msg, data, len))
		return false;
	if (msg.kind <= GMSG_SYNC_END) {
		if (recovery_receive_sync_msg(&node->recovery, &node->list, &msg))
			node->ops->recovery_done(node, node->recovery.number);
		return true;
	}
	accepted = guest_list_apply_and_schedule(&node->list, nodeid, &msg, &visited);
	update_local_guest_states(node, visited, true);
	/* The code below applies only to messages that this daemon process sent. */
	if (nodeid != node->self.nodeid || msg.tag != node->delivered_tag + 1)
		return true;
	node->delivered_tag++;
	for_each_of(req, node->requests) {
		if (!req->id || req->tag != msg.tag)
			continue;
		req->tag = 0;
		if (accepted)
			request_send_reply(node, req, REPLY_OK, "");
	}
	return true;
}

/* Host status */

static bool has_failed_starts_to_retry(const struct node *node)
{
	uint64_t bit = host_bit(&node->list, node->self.nodeid);

	for_each_guest(guest, &node->list)
		if ((guest->failed_on & bit) &&
		    (!guest->host || node_is_host_or_migration_peer(node, guest)))
			return true;
	return false;
}

static void apply_host_scan(struct node *node, const struct job *job)
{
	if (job->scan.storage_failed && !node->scan.storage_failed)
		for (uint32_t i = 0; i < node->list.nr_guests; i++)
			node->locals[i].info_valid = false;
	mark_all_guests_changed(node);
	node->scan_running = false;
	node->has_scanned = true;
	free(node->scan.files);
	node->scan = job->scan;
	strcpy(node->scan_error, job->error);
}

static void start_host_scan_if_due(struct node *node)
{
	static const struct job job = { .kind = JOB_SCAN };

	if (node->scan_running || node->now_ms < node->next_scan_ms || !node_queue_job(node, &job))
		return;
	/*
	 * Resending the host status removes this host from guest.failed_on, so that failed starts
	 * are retried. Resend only on periodic scans, to avoid a busy loop.
	 */
	if (node->next_scan_ms && has_failed_starts_to_retry(node))
		node->resend_status = true;
	node->scan_running = true;
	node->next_scan_ms = node->now_ms + RECHECK_MS;
	node->scan.nr_files = 0;
	node->scan_removals = node->list.removals;
}

/* Sends this host's status if it has changed. Returns true if the guest list has it already. */
static bool publish_host_status(struct node *node)
{
	const struct host *host = host_lookup(&node->list, node->self.nodeid);
	struct guest_msg msg = { .kind = GMSG_HOST_STATUS,
				 .host.capacity_mib = node->scan.capacity_mib };

	msg.host.draining = node->self.draining;
	msg.host.storage_failed = node->scan.storage_failed;
	strcpy(msg.host.unavailable, *node->libvirt ? node->libvirt : node->scan_error);
	if (node->self.draining && !*msg.host.unavailable)
		strcpy(msg.host.unavailable, "draining");
	if (!node->resend_status && host->capacity_mib == msg.host.capacity_mib &&
	    host->storage_failed == msg.host.storage_failed &&
	    host->draining == msg.host.draining && !strcmp(host->unavailable, msg.host.unavailable))
		return true;
	/* Keep at most one status message in flight. */
	if (node->delivered_tag >= node->status_tag && node_broadcast(node, &msg)) {
		node->status_tag = node->tag;
		node->resend_status = false;
	}
	return false;
}

static void broadcast_discovered_guests(struct node *node)
{
	struct guest_msg msg = { .kind = GMSG_DISCOVERED, .number = node->scan_removals };
	struct host_scan *scan = &node->scan;

	if (node->now_ms - node->start_ms >= STARTUP_WAIT_MS ||
	    count_available_hosts(&node->list) >= scan->nr_members)
		node->is_ready = true;
	for (; node->is_ready && scan->nr_files; scan->nr_files--) {
		msg.guest = scan->files[scan->nr_files - 1];
		if (!guest_lookup(&node->list, msg.guest.name) && !node_broadcast(node, &msg))
			return;
	}
	node->knows_all_guests |= node->is_ready && !node->scan_running && !scan->storage_failed;
}

/* Guests */

static void invalidate_domain_info(struct node *node, const struct guest *guest)
{
	struct local_guest *local = node_local_guest(node, guest);

	local->info_valid = false;
	local->status.done &= ~(JOB_BIT(JOB_SAVE) | JOB_BIT(JOB_UNDEFINE));
	local->status.failed &= ~JOB_BIT(JOB_SAVE);
	/* Stop expecting a migration: an offline migration never starts QEMU. */
	local->incoming_ms = 0;
	guest_set_add(node->changed, local - node->locals);
}

void node_invalidate_domain_info(struct node *node, const char *name)
{
	const struct guest *guest = guest_lookup(&node->list, name);

	if (guest)
		invalidate_domain_info(node, guest);
	else
		node->next_scan_ms = 0;
}

void node_set_qemu_terminated(struct node *node, const char *name, bool terminated)
{
	const struct guest *guest = guest_lookup(&node->list, name);

	if (guest)
		node_local_guest(node, guest)->status.terminated = terminated;
	node_invalidate_domain_info(node, name);
}

void node_set_libvirt_error(struct node *node, const char *error)
{
	strcpy(node->libvirt, error);
	node->next_scan_ms = 0;
	for_each_guest(guest, &node->list)
		invalidate_domain_info(node, guest);
	for (uint32_t i = 0; i < node->list.nr_guests; i++)
		node->locals[i].status.failed &= ~JOB_BIT(JOB_QUERY);
}

void node_request_rescan(struct node *node)
{
	node->is_ready = true;
	node->next_scan_ms = 0;
}

/*
 * A start that "virsh destroy" interrupts usually looks like a failed start: libvirt gives the
 * shutoff reason "failed" and sends no "stopped" event. The only difference is that QEMU reports a
 * SIGTERM event after "virsh destroy". A failed start produces no such event, because libvirt
 * closes QEMU's monitor before killing QEMU.
 */
static void treat_cancelled_start_as_shutdown(const struct guest *guest,
					      struct local_status *status)
{
	if (guest->state != GUEST_RUNNING)
		return;
	if (status->info.state == DOMAIN_CRASHED && status->terminated)
		status->info.state = DOMAIN_SHUT_DOWN;
	if (status->info.state == DOMAIN_SHUT_DOWN && status->failed & JOB_BIT(JOB_START)) {
		status->failed &= ~JOB_BIT(JOB_START);
		*status->error = '\0';
	}
}

static void apply_domain_query_result(struct node *node, struct local_guest *local,
				      const struct domain_info *info)
{
	/* If QEMU has just exited, run JOB_SAVE once more without waiting for libvirt's event. */
	if (local->status.info.state >= DOMAIN_TRANSITION && info->state < DOMAIN_TRANSITION)
		local->status.done &= ~JOB_BIT(JOB_SAVE);
	local->status.info = *info;
	/* If the guest is running, JOB_START failed only because a manual start came first. */
	if (info->state >= DOMAIN_TRANSITION && local->status.failed & JOB_BIT(JOB_START)) {
		local->status.failed &= ~JOB_BIT(JOB_START);
		*local->status.error = '\0';
	}
	/* Query the domain again soon, because libvirt sends no event when a start fails. */
	if (info->state == DOMAIN_TRANSITION)
		local->recheck_ms = node->now_ms + TRANSITION_MS;
}

void node_apply_job_result(struct node *node, const struct job *job)
{
	struct local_guest *local = &node->locals[job->slot];
	struct local_status *status = &local->status;

	node->nr_jobs--;
	if (job->kind == JOB_SCAN) {
		apply_host_scan(node, job);
		return;
	}
	guest_set_add(node->changed, job->slot);
	if (job->kind == JOB_MIGRATE) {
		local->migrating = false;
		node->migration_end_ms = 0;
		mark_all_guests_changed(node);
		status->migration_failed |= host_bit(&node->list, job->target);
	} else {
		local->job_running = false;
	}
	if (job->kind == JOB_SAVE)
		status->unsaved = job->guest.unsaved;
	if (*job->error) {
		/*
		 * Mark the job as failed, which delays its retry. Exception: retry a JOB_SAVE at
		 * once if the domain has changed since the job began.
		 */
		if (job->kind != JOB_SAVE || status->done & JOB_BIT(JOB_SAVE))
			status->failed |= JOB_BIT(job->kind);
		status->done &= ~JOB_BIT(job->kind);
		strcpy(status->error, job->error);
		local->recheck_ms = node->now_ms + RECHECK_MS;
	} else if (job->kind == JOB_QUERY) {
		apply_domain_query_result(node, local, &job->info);
		treat_cancelled_start_as_shutdown(&node->list.guests[job->slot], status);
	} else if (!status->failed) {
		*status->error = '\0';
	}
	if (*job->error || (job->kind != JOB_QUERY && job->kind != JOB_SAVE))
		local->info_valid = false;
}

/* A migration can take many minutes, and the guest's changes must still be saved meanwhile. */
static bool step_is_allowed_during_migration(struct step step)
{
	return step.job == JOB_QUERY || step.job == JOB_SAVE || step.msg == GMSG_UPDATE;
}

static bool send_guest_msg(struct node *node, const struct guest *guest, struct step step)
{
	struct local_guest *local = node_local_guest(node, guest);
	struct guest_msg msg = { .kind = step.msg, .number = step.number, .guest = *guest };

	msg.guest.memory_mib = local->status.info.memory_mib ?: guest->memory_mib;
	msg.guest.unsaved = local->status.unsaved;
	strcpy(msg.guest.error, local->status.error);
	if (node->send_blocked || !node_broadcast(node, &msg))
		return false;
	local->tag = msg.tag;
	return true;
}

static bool queue_guest_job(struct node *node, const struct guest *guest, struct step step)
{
	struct local_guest *local = node_local_guest(node, guest);
	struct job job = {
		.kind = step.job, .guest = *guest, .target = step.number,
		.slot = guest - node->list.guests,
		.storage_failed = node->scan.storage_failed,
	};

	if (!node_queue_job(node, &job))
		return false;
	local->info_valid |= step.job == JOB_QUERY;
	local->status.done |= JOB_BIT(step.job);
	if (step.job == JOB_MIGRATE) {
		local->migrating = true;
		node->migration_end_ms = node->now_ms + MIGRATE_MS;
	} else {
		local->job_running = true;
	}
	return true;
}

static void update_guest_timers(struct node *node, const struct guest *guest,
				struct local_guest *local)
{
	/* Repeat queries and jobs periodically: libvirt events and ACPI requests can be lost. */
	if (local->recheck_ms && node->now_ms >= local->recheck_ms) {
		local->info_valid = false;
		local->status.done &= JOB_BIT(JOB_DEFINE) | JOB_BIT(JOB_ERASE);
		local->status.failed = 0;
		local->recheck_ms = 0;
	}
	if (!local->recheck_ms && node_is_host_or_migration_peer(node, guest))
		local->recheck_ms = node->now_ms + RECHECK_MS;
	local->status.age_ms = node->now_ms - local->seq_ms;
}

/* Marks the guests whose next step may have changed merely because time has passed. */
static void tick(struct node *node)
{
	node->next_tick_ms = node->now_ms + TICK_MS;
	for (uint32_t slot = 0; slot < node->list.nr_guests; slot++) {
		uint64_t recheck_ms = node->locals[slot].recheck_ms;
		enum guest_state state = node->list.guests[slot].state;

		if (recheck_ms && (node->now_ms >= recheck_ms || node->self.draining ||
				   state == GUEST_INCOMING || state >= GUEST_MIGRATING))
			guest_set_add(node->changed, slot);
	}
}

static void run_guest_reconciliation(struct node *node, uint32_t slot)
{
	const struct guest *guest = &node->list.guests[slot];
	struct local_guest *local = &node->locals[slot];
	struct step step = {};

	if (!*guest->name || local->job_running)
		return;
	/* Keep watching the few guests that have a message in flight. */
	if (local->tag > node->delivered_tag) {
		guest_set_add(node->changed, slot);
		return;
	}
	update_guest_timers(node, guest, local);
	node->self.migrating = node->now_ms < node->migration_end_ms;
	if (local->info_valid)
		step = reconcile_guest(&node->list, guest, &local->status, &node->self);
	else if (!(local->status.failed & JOB_BIT(JOB_QUERY)))
		step.job = JOB_QUERY;
	if (local->migrating && !step_is_allowed_during_migration(step))
		return;
	if (step.msg)
		guest_set_add(send_guest_msg(node, guest, step) ? node->changed :
								  node->awaiting_send, slot);
	else if (step.job && !queue_guest_job(node, guest, step))
		guest_set_add(node->awaiting_worker, slot);
}

/* Reconciles, in the order of their slots, the guests that may be able to take a step. */
static void reconcile_pending_guests(struct node *node)
{
	for (uint32_t slot = 0; slot < node->list.nr_guests;) {
		uint32_t word = slot / 64;
		uint64_t pending = node->changed[word] |
				   (node->nr_jobs < JOBS_MAX ? node->awaiting_worker[word] : 0) |
				   (node->send_blocked ? 0 : node->awaiting_send[word]);

		pending &= UINT64_MAX << slot % 64;
		if (!pending) {
			slot = (word + 1) * 64;
			continue;
		}
		uint64_t bit = pending & -pending;

		slot = word * 64 + __builtin_ctzll(bit);
		node->changed[word] &= ~bit;
		node->awaiting_worker[word] &= ~bit;
		node->awaiting_send[word] &= ~bit;
		run_guest_reconciliation(node, slot++);
	}
}

static void send_guest_list_sync(struct node *node)
{
	struct guest_msg msg;

	while (node->recovery.sending) {
		recovery_build_next_msg(&node->recovery, &node->list, &msg);
		if (!send_msg(node, node->recovery.number, &msg))
			return;
		recovery_advance_sync(&node->recovery, &msg);
	}
}

int node_run_pending_work(struct node *node, uint64_t now_ms, uint64_t time)
{
	node->now_ms = now_ms;
	node->time = time;
	node->send_blocked = false;
	if (now_ms >= node->next_tick_ms)
		tick(node);
	send_guest_list_sync(node);
	for_each_of(req, node->requests)
		if (req->id)
			request_broadcast_or_reject(node, req);
	if (node->has_list)
		start_host_scan_if_due(node);
	/* Publish this host's capacity first, because messages about guests trigger scheduling. */
	if (node->has_scanned && publish_host_status(node)) {
		broadcast_discovered_guests(node);
		reconcile_pending_guests(node);
	}
	return node->send_blocked ? BLOCKED_MS : node->next_tick_ms - now_ms;
}

/* Draining */

void node_start_drain(struct node *node, bool forced)
{
	node->self.draining = true;
	node->self.forced |= forced;
	for (uint32_t i = 0; i < node->list.nr_guests; i++)
		node->locals[i].status.migration_failed = 0;
	mark_all_guests_changed(node);
	node_request_rescan(node);
}

static bool guest_delays_drain(const struct node *node, const struct guest *guest)
{
	const struct local_guest *local = &node->locals[guest - node->list.guests];

	if (local->job_running || local->migrating || local->status.info.state >= DOMAIN_TRANSITION)
		return true;
	if (guest->peer == node->self.nodeid ||
	    guest->unchecked & host_bit(&node->list, node->self.nodeid))
		return true;
	if (guest->host == node->self.nodeid)
		return guest->state != GUEST_STOPPED;
	/*
	 * The guest has moved to another host. Delay the drain until the guest's stale definition
	 * is removed from the local libvirt, so that nobody can use that definition.
	 */
	return guest->host && local->status.info.state != DOMAIN_ABSENT && !local->status.failed &&
	       node->now_ms - local->seq_ms < HANDOVER_MS;
}

const char *node_find_guest_blocking_drain(const struct node *node)
{
	for_each_guest(guest, &node->list)
		if (guest_delays_drain(node, guest))
			return guest->name;
	/*
	 * The drain must wait while a running domain has no known guest file. The domain may be a
	 * managed guest whose guest file could not be read.
	 */
	if (!node->knows_all_guests && node->scan.has_unknown_qemu)
		return "";
	/*
	 * The drain must also wait until a scan for guest files has finished, and every guest that
	 * the scan found is in the guest list. Such a guest may be running on this host, but the
	 * loop above would miss it.
	 */
	if (!node->has_scanned || node->scan_running || !node->next_scan_ms ||
	    node->scan.nr_files || node->tag != node->delivered_tag || node->send_blocked)
		return "";
	return NULL;
}
