// SPDX-License-Identifier: GPL-2.0-only
/*
 * The jobs of vcs-guestd, in place of tools/vcs-guestd/job.c. A job takes
 * effect some time after it is queued, and reports its result later still.
 */
#include <stdlib.h>
#include <string.h>
#include "guestd.h"

bool threads_queue_job(const struct job_context *order)
{
	struct worker *worker = world.machines[process_current()->node->nodeid - 1].workers;

	while (worker->phase)
		worker++;
	*worker = (struct worker){ xcalloc(1, sizeof(*order)), WORKER_QUEUED, soon() };
	*worker->ctx = *order;
	return true;
}

void file_write(struct vm *vm, const struct guest *guest, int edition)
{
	vm->has_file = true;
	vm->head = *guest;
	vm->edition = edition;
	vm->saves++;
}

static void run_survey(const struct machine *m, struct job *job)
{
	struct host_scan *survey = &job->scan;
	const struct machine *other;
	const struct vm *vm;

	survey->capacity_mib = m->capacity_mib;
	survey->files = calloc(VMS, sizeof(*survey->files));
	for_each_machine(other)
		survey->nr_members += other->base->on;
	survey->storage_failed = m->storage_failed;
	if (m->storage_failed)
		strcpy(job->error, "withdrawn");
	for_each_vm(vm) {
		if (vm->has_file && !m->storage_failed)
			survey->files[survey->nr_files++] = vm->head;
		else if (m->domains[vm - world.vms].qemu)
			survey->has_unknown_qemu = true;
	}
}

static struct domain_info observe(const struct domain *d, const struct vm *vm)
{
	struct domain_info look = { .state = d->end ?: DOMAIN_CRASHED,
				    .memory_mib = vm->memory_mib };

	if (d->qemu)
		look.state = d->qemu == QEMU_RUNS ? DOMAIN_RUNNING : DOMAIN_TRANSITION;
	return d->qemu || d->edition ? look : (struct domain_info){ .state = DOMAIN_ABSENT };
}

/* The edition stands for the fingerprint of the disks. */
static void take_definition(struct job *job, struct domain *d, const struct vm *vm)
{
	int unsaved = job->guest.unsaved;

	if (!unsaved || unsaved == vm->edition)
		d->edition = vm->edition;
	else if (d->qemu)
		d->edition = unsaved;
	else if (!d->edition || job->guest.last_host != job->guest.host)
		strcpy(job->error, "old disks");
}

static void execute_job(struct machine *m, struct job *job, struct vm *vm)
{
	struct domain *d = domain_of(m, vm);

	if (m->storage_failed &&
	    (job->kind == JOB_START || (job->kind == JOB_DEFINE && !d->qemu))) {
		strcpy(job->error, "I/O error");
		return;
	}
	switch (job->kind) {
	case JOB_QUERY:
		job->info = observe(d, vm);
		job->info.disks_lost = job->storage_failed && m->storage_failed;
		break;
	case JOB_DEFINE:
		take_definition(job, d, vm);
		break;
	case JOB_SAVE:
		job->guest.unsaved = vm->is_full || m->storage_failed ? d->edition : 0;
		if (vm->is_full || m->storage_failed)
			strcpy(job->error, "no room");
		else if (d->edition)
			file_write(vm, &job->guest, d->edition);
		break;
	case JOB_ERASE:
		vm->has_file = false;
		break;
	case JOB_UNDEFINE:
		d->edition = 0;
		break;
	case JOB_START:
		virt_start(m, vm, false);
		break;
	case JOB_MIGRATE:
		virt_migrate(m, &world.machines[job->target - 1], vm, true);
		break;
	case JOB_SHUT_DOWN:
		if (d->qemu == QEMU_RUNS && !vm->ignores_button && !d->off_ms)
			d->off_ms = world.now_ms + 3000;
		break;
	default:
		if (d->qemu)
			virt_end(m, vm, DOMAIN_SHUT_DOWN);
	}
	if (job->kind != JOB_QUERY)
		model_log("%u: job %u of %s", m->nodeid, job->kind, vm->name);
}

static bool is_in_progress(const struct domain *d, enum job_kind kind)
{
	if (kind == JOB_START)
		return d->qemu == QEMU_ASKS || d->qemu == QEMU_BOOTS;
	return kind == JOB_MIGRATE && !d->has_failed && (d->peer || d->qemu == QEMU_HAS_SENT);
}

static void advance_job(struct machine *m, struct worker *worker)
{
	struct job *job = &worker->ctx->job;
	struct vm *vm = vm_named(job->guest.name);
	struct domain *d = domain_of(m, vm);

	if (worker->phase == WORKER_QUEUED) {
		if (job->kind == JOB_SCAN)
			run_survey(m, job);
		/* The hook holds the lock of the domain. */
		else if (d->qemu == QEMU_ASKS && !m->libvirt_ms)
			return;
		if (m->libvirt_ms)
			strcpy(job->error, "no libvirt");
		else if (job->kind != JOB_SCAN)
			execute_job(m, job, vm);
		worker->phase = WORKER_WAITS;
	}
	if (is_in_progress(d, job->kind))
		return;
	if ((job->kind == JOB_START || job->kind == JOB_MIGRATE) && d->has_failed)
		strcpy(job->error, "it has failed");
	worker->phase = WORKER_DONE;
	worker->due_ms = soon();
}

void jobs_tick(struct machine *m)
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
		file_post(m->news,
			  &(struct event){ .kind = EVENT_JOB_DONE, .ctx = worker->ctx },
			  sizeof(struct event));
		*worker = (struct worker){ 0 };
	}
}
