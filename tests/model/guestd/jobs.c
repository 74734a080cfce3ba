// SPDX-License-Identifier: GPL-2.0-only
/*
 * Simulates the jobs of vcs-guestd, in place of tools/vcs-guestd/virt. A job takes effect after a
 * random delay, and reports its result after a second random delay.
 */
#include <stdlib.h>
#include <string.h>
#include "guestd.h"

bool workers_start_job(const struct job_context *template, const struct job *job, int client)
{
	struct worker *worker = world.hosts[process_current()->node->nodeid - 1].workers;

	while (worker->phase)
		worker++;
	*worker = (struct worker){
		xcalloc(1, sizeof(*template)), WORKER_QUEUED, random_deadline_ms()
	};
	worker->ctx->job = *job;
	return true;
}

void write_guest_file(struct vm *vm, const struct guest *guest, int version)
{
	vm->has_file = true;
	vm->header = *guest;
	vm->version = version;
	vm->is_open = world.hosts[guest->host - 1].domains[vm - world.vms].qemu == QEMU_RUNNING;
	vm->saves++;
}

static void run_scan_job(const struct sim_host *m, struct job *job)
{
	struct host_scan *scan = &job->scan;
	const struct sim_host *other;
	const struct vm *vm;

	scan->capacity_mib = m->capacity_mib;
	scan->files = calloc(VMS_MAX, sizeof(*scan->files));
	for_each_sim_host(other)
		scan->nr_members += other->base->on;
	scan->storage_failed = m->storage_failed;
	if (m->storage_failed)
		strcpy(job->error, "withdrawn");
	for_each_vm(vm) {
		if (vm->has_file && !m->storage_failed)
			scan->files[scan->nr_files++] = vm->header;
		else if (m->domains[vm - world.vms].qemu)
			scan->has_unknown_qemu = true;
	}
}

static struct domain_info query_domain(const struct domain *d, const struct vm *vm)
{
	struct domain_info info = { .state = d->end ?: DOMAIN_CRASHED,
				    .memory_mib = vm->memory_mib };

	if (d->qemu)
		info.state = d->qemu == QEMU_RUNNING ? DOMAIN_RUNNING : DOMAIN_TRANSITION;
	return d->qemu || d->version ? info : (struct domain_info){ .state = DOMAIN_ABSENT };
}

/*
 * Returns true if the guest file does not match the definition that the guest was running with when
 * its last host failed. For example, a snapshot may have switched QEMU to other disks. In this
 * model, the version of the definition stands for the disks that QEMU had locked.
 */
static bool disks_were_replaced(const struct guest *guest, const struct vm *vm)
{
	return guest->interrupted && vm->is_open && vm->header.host == guest->last_host &&
	       world.hosts[guest->last_host - 1].locked[vm - world.vms] != vm->version;
}

/*
 * Simulates JOB_DEFINE. The version number of a definition stands for the fingerprint of its disks,
 * which the real job compares to detect a stale guest file.
 */
static void load_definition(struct job *job, struct domain *d, const struct vm *vm)
{
	int unsaved = job->guest.unsaved;

	if (!unsaved && !d->qemu && disks_were_replaced(&job->guest, vm))
		unsaved = -1;
	if (!unsaved || unsaved == vm->version)
		d->version = vm->version;
	else if (d->qemu)
		d->version = unsaved;
	else if (!d->version || job->guest.last_host != job->guest.host)
		strcpy(job->error, "stale disks");
}

static void execute_job(struct sim_host *m, struct job *job, struct vm *vm)
{
	struct domain *d = domain_of(m, vm);

	if (m->storage_failed &&
	    (job->kind == JOB_START || (job->kind == JOB_DEFINE && !d->qemu))) {
		strcpy(job->error, "I/O error");
		return;
	}
	switch (job->kind) {
	case JOB_QUERY:
		job->info = query_domain(d, vm);
		job->info.disks_lost = job->storage_failed && m->storage_failed;
		break;
	case JOB_DEFINE:
		load_definition(job, d, vm);
		break;
	case JOB_SAVE:
		job->guest.unsaved = vm->is_full || m->storage_failed ? d->version : 0;
		if (vm->is_full || m->storage_failed)
			strcpy(job->error, "no space left");
		else if (d->version)
			write_guest_file(vm, &job->guest, d->version);
		break;
	case JOB_ERASE:
		vm->has_file = false;
		break;
	case JOB_UNDEFINE:
		d->version = 0;
		break;
	case JOB_START:
		virt_start_domain(m, vm, false);
		break;
	case JOB_MIGRATE:
		virt_migrate(m, &world.hosts[job->target - 1], vm, true);
		break;
	case JOB_SHUT_DOWN:
		if (d->qemu == QEMU_RUNNING && !vm->ignores_button && !d->off_ms)
			d->off_ms = world.now_ms + 3000;
		break;
	default:
		if (d->qemu)
			virt_qemu_exit(m, vm, DOMAIN_SHUT_DOWN);
	}
	if (job->kind != JOB_QUERY)
		model_log("host %u: ran a job of kind %u for guest %s", m->nodeid, job->kind,
			  vm->name);
}

static bool job_is_in_progress(const struct domain *d, enum job_kind kind)
{
	if (kind == JOB_START)
		return d->qemu == QEMU_IN_HOOK || d->qemu == QEMU_BOOTING;
	return kind == JOB_MIGRATE && !d->has_failed && (d->peer || d->qemu == QEMU_HAS_SENT);
}

static void advance_job(struct sim_host *m, struct worker *worker)
{
	struct job *job = &worker->ctx->job;
	struct vm *vm = find_vm_by_name(job->guest.name);
	struct domain *d = domain_of(m, vm);

	if (worker->phase == WORKER_QUEUED) {
		if (job->kind == JOB_SCAN)
			run_scan_job(m, job);
		/* libvirt locks the domain while its hook runs, so the job must wait. */
		else if (d->qemu == QEMU_IN_HOOK && !m->libvirt_ms)
			return;
		if (m->libvirt_ms)
			strcpy(job->error, "libvirt is down");
		else if (job->kind != JOB_SCAN)
			execute_job(m, job, vm);
		worker->phase = WORKER_WAITING;
	}
	if (job_is_in_progress(d, job->kind))
		return;
	if ((job->kind == JOB_START || job->kind == JOB_MIGRATE) && d->has_failed)
		strcpy(job->error, "operation failed");
	worker->phase = WORKER_DONE;
	worker->due_ms = random_deadline_ms();
}

void jobs_tick(struct sim_host *m)
{
	struct worker *worker;

	if (!m->node || !m->node->nr_jobs)
		return;
	for (worker = m->workers; worker < m->workers + JOBS_MAX; worker++) {
		if (!worker->phase || worker->due_ms > world.now_ms)
			continue;
		if (worker->phase != WORKER_DONE) {
			advance_job(m, worker);
			continue;
		}
		file_queue_datagram(m->event_pipe,
				    &(struct event){ .kind = EVENT_JOB_DONE, .ctx = worker->ctx },
				    sizeof(struct event));
		*worker = (struct worker){ 0 };
	}
}
