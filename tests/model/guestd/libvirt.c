// SPDX-License-Identifier: GPL-2.0-only
/* A simulated libvirt with its hook, its QEMU processes and their migrations. */
#include "guestd.h"

#define BOOT_MS		1500	/* longer than in the cluster tests */
#define HOOK_MS		10000

struct domain *domain_of(struct machine *m, const struct vm *vm)
{
	return &m->domains[vm - world.vms];
}

static void queue_event(struct machine *m, const struct vm *vm)
{
	uint64_t *due_ms = &m->notice_ms[vm - world.vms];

	*due_ms = *due_ms ?: soon();
}

void virt_end(struct machine *m, struct vm *vm, enum domain_state end)
{
	struct domain *d = domain_of(m, vm);

	model_log("%u: the QEMU of %s ends: %u", m->nodeid, vm->name, end);
	/* A start that fails has no event. */
	if (d->qemu > QEMU_BOOTS)
		queue_event(m, vm);
	*d = (struct domain){ .edition = d->edition,
			      .end = end,
			      .has_failed = d->qemu != QEMU_RUNS && end != DOMAIN_MIGRATED };
}

static void begin_start(struct machine *m, struct vm *vm, struct machine *source)
{
	struct domain *d = domain_of(m, vm);

	*d = (struct domain){
		.edition = d->edition, .qemu = QEMU_ASKS, .peer = source,
		.due_ms = soon(), .hook_ms = world.now_ms + HOOK_MS,
	};
}

void virt_start(struct machine *m, struct vm *vm, bool by_person)
{
	struct domain *d = domain_of(m, vm);

	d->has_failed = true;
	if (d->qemu || !d->edition)
		return;
	model_log("%u: %s starts %s", m->nodeid, by_person ? "a person" : "the daemon", vm->name);
	begin_start(m, vm, NULL);
	d->by_person = by_person;
}

static bool is_reached(const struct machine *m)
{
	return m->base->on && !m->base->isolated && !m->libvirt_ms;
}

void virt_migrate(struct machine *from, struct machine *to, struct vm *vm, bool persistent)
{
	struct domain *d = domain_of(from, vm);

	d->has_failed = true;
	if (d->qemu != QEMU_RUNS || d->peer || domain_of(to, vm)->qemu ||
	    !is_reached(from) || !is_reached(to) || !to->node ||
	    node_expect_migration(to->node, vm->name) != REPLY_OK)
		return;
	model_log("%u: migrates %s to %u", from->nodeid, vm->name, to->nodeid);
	d->has_failed = false;
	d->peer = to;
	begin_start(to, vm, from);
	domain_of(to, vm)->by_person = !persistent;
}

void virt_edit(struct machine *m, struct vm *vm)
{
	model_log("%u: a person edits %s", m->nodeid, vm->name);
	domain_of(m, vm)->edition++;
	queue_event(m, vm);
}

/* libvirtd forgets why QEMUs have ended, and kills those that are still starting. */
void virt_restart(struct machine *m, uint64_t ms)
{
	struct vm *vm;

	model_log("%u: libvirtd restarts", m->nodeid);
	forget_recent_commands();
	m->libvirt_ms = world.now_ms + ms;
	for_each_vm(vm) {
		struct domain *d = domain_of(m, vm);

		if (d->qemu < QEMU_HAS_SENT && !d->is_asked)
			*d = (struct domain){
				.edition = d->edition, .end = DOMAIN_CRASHED, .has_failed = true,
			};
	}
	if (m->node)
		daemon_post(m, EVENT_LIBVIRT_STATUS, "libvirtd has ended");
}

static void call_hook(struct machine *m, struct vm *vm)
{
	struct domain *d = domain_of(m, vm);

	if (world.now_ms >= d->hook_ms) {
		virt_end(m, vm, DOMAIN_CRASHED);
	} else if (m->node) {
		d->is_asked = true;
		daemon_ask(m, vm - world.vms + 1, GMSG_START, vm, 0);
	}
}

void env_reply(struct node *node, int id, enum reply_code verdict, const char *text)
{
	struct machine *m = machine_of(node);
	struct domain *d;
	struct vm *vm;

	/* The request of an administrator. */
	if (id > VMS)
		return;
	vm = &world.vms[id - 1];
	d = domain_of(m, vm);
	d->is_asked = false;
	d->due_ms = world.now_ms + 200;
	if (verdict == REPLY_ERROR) {
		model_log("%u: the hook refuses: %s", m->nodeid, text);
		virt_end(m, vm, DOMAIN_CRASHED);
	} else if (verdict == REPLY_OK || !vm->has_file) {
		d->qemu = d->peer ? QEMU_RECEIVES : QEMU_BOOTS;
		d->due_ms = soon() + BOOT_MS;
	}
}

/* The target of a migration cannot run before it has all memory. */
static bool may_run(const struct domain *d)
{
	return d->qemu == QEMU_RECEIVES ? d->has_all : d->qemu > QEMU_ASKS;
}

static void set_running(struct machine *m, struct vm *vm, bool boots)
{
	struct domain *d = domain_of(m, vm);
	struct machine *other;

	for_each_machine(other)
		if (other != m && (domain_of(other, vm)->qemu == QEMU_RUNS ||
				   (boots && may_run(domain_of(other, vm)))))
			model_fail("%s runs on node %u, and node %u has a QEMU of it", vm->name,
				   m->nodeid, other->nodeid);
	model_log("%u: %s runs", m->nodeid, vm->name);
	d->qemu = QEMU_RUNS;
	queue_event(m, vm);
}

static void finish_boot(struct machine *m, struct vm *vm)
{
	struct domain *d = domain_of(m, vm);

	if (vm->cannot_start >> m->nodeid & 1) {
		virt_end(m, vm, DOMAIN_CRASHED);
		return;
	}
	if (d->edition < vm->edition)
		model_fail("%s starts on node %u by an old definition", vm->name, m->nodeid);
	if (!d->by_person && vm->expected == EXPECT_DOWN)
		model_fail("%s was shut down on purpose, and node %u starts it", vm->name,
			   m->nodeid);
	set_running(m, vm, true);
	vm->boots++;
	if (d->by_person) {
		vm->expected = EXPECT_RUNNING;
		vm->is_known = false;
	}
}

/* The source pauses, the target runs, and the source ends. Each may be the last step. */
static void migrate_in(struct machine *m, struct vm *vm)
{
	struct domain *d = domain_of(m, vm), *source = domain_of(d->peer, vm);

	/* If the source is off, a client on a third machine may finish it. */
	if (d->has_all && !d->peer->base->on && random_below(2)) {
		set_running(m, vm, false);
		d->peer = NULL;
	} else if (source->peer != m && random_below(4)) {
		/* The target does not notice at once that the source is gone. */
		d->due_ms = world.now_ms + 10000;
	} else if (source->peer != m || !is_reached(m) || !is_reached(d->peer) ||
		   vm->cannot_start >> m->nodeid & 1 || (world.is_hostile && !random_below(8))) {
		/* libvirt may report this as "destroyed". */
		virt_end(m, vm, random_below(2) ? DOMAIN_CRASHED : DOMAIN_SHUT_DOWN);
	} else if (source->qemu == QEMU_RUNS) {
		source->qemu = QEMU_HAS_SENT;
		d->has_all = true;
		queue_event(d->peer, vm);
		d->due_ms = soon();
	} else {
		set_running(m, vm, false);
		if (!d->by_person)
			d->edition = source->edition;
		d->peer = NULL;
		source->peer = NULL;
		source->due_ms = soon();
	}
}

static void migrate_out(struct machine *m, struct vm *vm)
{
	struct domain *d = domain_of(m, vm);

	if (d->peer && domain_of(d->peer, vm)->peer != m) {
		model_log("%u: the migration of %s has failed", m->nodeid, vm->name);
		d->peer = NULL;
		d->has_failed = true;
		/* If its client is gone too, libvirt leaves it paused. */
		if (d->qemu == QEMU_HAS_SENT && !random_below(3))
			d->due_ms = UINT64_MAX;
		else
			set_running(m, vm, false);
	} else if (!d->peer && d->qemu == QEMU_HAS_SENT) {
		/* --undefinesource */
		if (world.is_hostile && !random_below(3))
			d->edition = 0;
		virt_end(m, vm, DOMAIN_MIGRATED);
	}
}

static void domain_tick(struct machine *m, struct vm *vm)
{
	struct domain *d = domain_of(m, vm);

	if (d->due_ms > world.now_ms || d->is_asked)
		return;
	if (d->qemu == QEMU_ASKS)
		call_hook(m, vm);
	else if (d->qemu == QEMU_BOOTS)
		finish_boot(m, vm);
	else if (d->qemu == QEMU_RECEIVES)
		migrate_in(m, vm);
	else if (d->off_ms && d->off_ms <= world.now_ms && !d->peer && d->qemu == QEMU_RUNS)
		virt_end(m, vm, DOMAIN_SHUT_DOWN);
	else if (d->peer || d->qemu == QEMU_HAS_SENT)
		migrate_out(m, vm);
}

void virt_tick(struct machine *m)
{
	struct vm *vm;

	if (m->libvirt_ms && world.now_ms >= m->libvirt_ms) {
		m->libvirt_ms = 0;
		if (m->node)
			daemon_post(m, EVENT_LIBVIRT_STATUS, "");
	}
	for_each_vm(vm) {
		uint64_t *notice_ms = &m->notice_ms[vm - world.vms];

		if (domain_of(m, vm)->qemu)
			domain_tick(m, vm);
		if (!*notice_ms || *notice_ms > world.now_ms)
			continue;
		*notice_ms = 0;
		if (m->node && !m->libvirt_ms)
			daemon_post(m, EVENT_LIFECYCLE, vm->name);
	}
}
