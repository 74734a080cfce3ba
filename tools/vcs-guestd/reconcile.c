// SPDX-License-Identifier: GPL-2.0-only
/* Compares a guest's entry in the guest list with its libvirt state, and picks the next action. */
#include <string.h>
#include "reconcile.h"

#define SHUT_DOWN_MS	120000
#define STRANDED_MS	30000	/* time for libvirt to abort a migration to a dead peer */

#define NO_STEP			((struct step){ 0 })
#define SEND(kind)		((struct step){ .msg = (kind) })
#define SEND_EXITED(state)	((struct step){ .msg = GMSG_EXITED, .number = (state) })

static bool has_qemu_process(const struct local_status *status)
{
	return status->info.state >= DOMAIN_TRANSITION;
}

static bool job_is_done(const struct local_status *status, enum job_kind job)
{
	return status->done & JOB_BIT(job);
}

static bool job_has_failed(const struct local_status *status, enum job_kind job)
{
	return status->failed & JOB_BIT(job);
}

static bool job_needs_to_run(const struct local_status *status, enum job_kind job)
{
	return !job_is_done(status, job) && !job_has_failed(status, job);
}

static struct step pick_job_if_needed(const struct local_status *status, enum job_kind job)
{
	return (struct step){ .job = job_needs_to_run(status, job) ? job : JOB_NONE };
}

static struct step reconcile_remote_guest(const struct guest *guest,
					  const struct local_status *status, uint32_t nodeid,
					  bool unchecked)
{
	/*
	 * The guest is not assigned to this host. If the guest is running here nevertheless, send
	 * GMSG_CLAIM. A domain briefly enters DOMAIN_TRANSITION even if the hook rejects its start.
	 * So that state counts as running only in the first check of a newly discovered guest
	 * (@unchecked).
	 */
	if (status->info.state == DOMAIN_RUNNING || (has_qemu_process(status) && unchecked))
		return node_may_run_or_receive_guest(guest, nodeid) ? SEND(GMSG_CLAIM) : NO_STEP;
	if (unchecked)
		return SEND(GMSG_RELEASE);
	/* Another host has defined the guest. Undefine our copy, so that nobody edits it. */
	if (!has_qemu_process(status) && status->info.state != DOMAIN_ABSENT &&
	    guest->state >= GUEST_STOPPED && !guest->removed)
		return pick_job_if_needed(status, JOB_UNDEFINE);
	return NO_STEP;
}

/*
 * Returns true if the host at the other end of a migration left the group at least STRANDED_MS ago.
 * That host may have written to the disks, so the local QEMU must not resume.
 */
static bool migration_peer_is_gone(const struct guest *guest,
				   const struct local_status *status)
{
	return (guest->state == GUEST_MIGRATING || guest->state == GUEST_INCOMING) &&
	       !guest->peer && status->age_ms >= STRANDED_MS;
}

static struct step reconcile_arriving_guest(const struct guest *guest,
					    const struct local_status *status)
{
	bool defined = job_is_done(status, JOB_DEFINE);

	if (status->info.state == DOMAIN_TRANSITION)
		return migration_peer_is_gone(guest, status) ?
			       pick_job_if_needed(status, JOB_DESTROY) :
			       NO_STEP;
	/*
	 * libvirt's shutoff reason may be left over from an earlier run, so report the reason only
	 * if this host has just defined the domain.
	 */
	if (!has_qemu_process(status) && (guest->peer || guest->state == GUEST_INCOMING))
		return SEND_EXITED(defined && guest->state == GUEST_INCOMING ? status->info.state :
				   DOMAIN_ABSENT);
	if (defined)
		return SEND(has_qemu_process(status) ? GMSG_RUNNING : GMSG_DEFINED);
	if (job_has_failed(status, JOB_DEFINE) && !has_qemu_process(status))
		return SEND(GMSG_FAILED);
	return pick_job_if_needed(status, JOB_DEFINE);
}

static struct step reconcile_stopped_guest(const struct guest *guest,
					   const struct local_status *status,
					   const struct self *self)
{
	if (has_qemu_process(status))
		return status->info.state == DOMAIN_RUNNING ? SEND(GMSG_RUNNING) : NO_STEP;
	if (guest->peer || status->info.state == DOMAIN_ABSENT)
		return SEND_EXITED(DOMAIN_ABSENT);
	if (job_has_failed(status, JOB_START))
		return SEND(GMSG_FAILED);
	if (guest->reserved && guest_may_start(guest, self->nodeid) && !self->draining)
		return pick_job_if_needed(status, JOB_START);
	return pick_job_if_needed(status, JOB_SAVE);
}

static uint32_t pick_drain_target(const struct guest_list *list, const struct guest *guest,
				  const struct local_status *status)
{
	return guest_pick_host(list, guest, status->migration_failed | host_bit(list, guest->host));
}

bool drain_is_blocked(const struct guest_list *list, const struct guest *guest,
		      const struct local_status *status, const struct self *self)
{
	return self->draining && !self->forced && !status->may_shut_down &&
	       guest->host == self->nodeid && guest->state == GUEST_RUNNING &&
	       !pick_drain_target(list, guest, status);
}

static struct step pick_guest_drain_step(const struct guest_list *list, const struct guest *guest,
					 const struct local_status *status, const struct self *self)
{
	uint32_t target;

	if (guest->state == GUEST_STOPPING && status->age_ms >= SHUT_DOWN_MS)
		return self->draining ? pick_job_if_needed(status, JOB_DESTROY) :
					SEND(GMSG_RUNNING);
	if (!self->draining)
		return NO_STEP;
	if (guest->state == GUEST_STOPPING)
		return pick_job_if_needed(status, JOB_SHUT_DOWN);
	if (self->migrating || drain_is_blocked(list, guest, status, self))
		return NO_STEP;
	target = pick_drain_target(list, guest, status);
	return target ? (struct step){ .job = JOB_MIGRATE, .number = target } : SEND(GMSG_STOPPING);
}

/*
 * Returns true if a guest that has shut down or crashed still needs a JOB_SAVE, so that its next
 * host gets the final firmware state. The save is skipped if the guest is migrating or has lost its
 * disks, or if the save has already failed.
 */
static bool needs_final_firmware_save(const struct guest *guest, const struct local_status *status)
{
	return (status->info.state == DOMAIN_SHUT_DOWN || status->info.state == DOMAIN_CRASHED) &&
	       !guest->peer && !status->info.disks_lost && job_needs_to_run(status, JOB_SAVE);
}

static struct step reconcile_running_guest(const struct guest_list *list, const struct guest *guest,
					   const struct local_status *status,
					   const struct self *self)
{
	enum domain_state state = status->info.state;

	if (state == DOMAIN_CRASHED && job_has_failed(status, JOB_START) && !guest->peer)
		return SEND(GMSG_FAILED);
	if (!has_qemu_process(status))
		return needs_final_firmware_save(guest, status) ?
		       pick_job_if_needed(status, JOB_SAVE) : SEND_EXITED(state);
	if (state == DOMAIN_TRANSITION && guest->state == GUEST_STOPPING)
		return pick_job_if_needed(status, JOB_DESTROY);
	if (state == DOMAIN_TRANSITION)
		return migration_peer_is_gone(guest, status) ? SEND(GMSG_STOPPING) : NO_STEP;
	/* The guest has finished starting, or has survived a failed migration. */
	if (guest->starting || !guest->want_running ||
	    (guest->state == GUEST_MIGRATING && !guest->peer))
		return SEND(GMSG_RUNNING);
	if (job_needs_to_run(status, JOB_SAVE))
		return pick_job_if_needed(status, JOB_SAVE);
	if (guest->peer)
		return NO_STEP;
	/* Without its disks, the guest can neither shut down nor migrate. */
	if (status->info.disks_lost)
		return guest->state == GUEST_STOPPING ? pick_job_if_needed(status, JOB_DESTROY) :
							SEND(GMSG_STOPPING);
	return pick_guest_drain_step(list, guest, status, self);
}

static struct step reconcile_local_guest(const struct guest_list *list, const struct guest *guest,
					 const struct local_status *status, const struct self *self)
{
	if (guest->removed)
		return job_is_done(status, JOB_ERASE) ? SEND(GMSG_ERASED) :
							pick_job_if_needed(status, JOB_ERASE);
	if (guest->state < GUEST_STOPPED)
		return reconcile_arriving_guest(guest, status);
	if (guest->state == GUEST_STOPPED)
		return reconcile_stopped_guest(guest, status, self);
	return reconcile_running_guest(list, guest, status, self);
}

static bool guest_status_needs_broadcast(const struct guest *guest,
					 const struct local_status *status)
{
	if (status->info.memory_mib && status->info.memory_mib != guest->memory_mib)
		return true;
	/* Keep the error of a failed start in the guest list until the guest has started. */
	if (!*status->error && !has_qemu_process(status) && guest_should_run(guest))
		return false;
	return strcmp(status->error, guest->error);
}

struct step reconcile_guest(const struct guest_list *list, const struct guest *guest,
			    const struct local_status *status, const struct self *self)
{
	struct step step;

	if (guest->peer == self->nodeid)
		return has_qemu_process(status) ? NO_STEP : SEND(GMSG_RELEASE);
	if (guest->host != self->nodeid)
		return reconcile_remote_guest(guest, status, self->nodeid,
					      guest->unchecked & host_bit(list, self->nodeid));
	/* Report a change of guest.unsaved first, so that no host uses a stale guest file. */
	if (status->unsaved != guest->unsaved)
		return SEND(GMSG_UPDATE);
	step = reconcile_local_guest(list, guest, status, self);
	return !step.job && !step.msg && guest_status_needs_broadcast(guest, status) ?
	       SEND(GMSG_UPDATE) : step;
}
