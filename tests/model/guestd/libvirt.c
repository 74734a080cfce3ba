// SPDX-License-Identifier: GPL-2.0-only
/* A simulation of libvirt: the hook, the QEMU processes and migrations. */
#include "guestd.h"

#define BOOT_MS		1500	/* QEMU start time; longer than in the cluster tests */
#define HOOK_MS		10000

struct domain *domain_of(struct sim_host *m, const struct vm *vm)
{
	return &m->domains[vm - world.vms];
}

static void queue_lifecycle_event(struct sim_host *m, const struct vm *vm)
{
	uint64_t *due_ms = &m->event_ms[vm - world.vms];

	*due_ms = *due_ms ?: random_deadline_ms();
}

void virt_qemu_exit(struct sim_host *m, struct vm *vm, enum domain_state end)
{
	struct domain *d = domain_of(m, vm);

	model_log("host %u: the QEMU of guest %s exited with domain state %u", m->nodeid, vm->name,
		  end);
	/* libvirt sends no event for a failed start. */
	if (d->qemu > QEMU_BOOTING)
		queue_lifecycle_event(m, vm);
	*d = (struct domain){ .version = d->version,
			      .end = end,
			      .has_failed = d->qemu != QEMU_RUNNING && end != DOMAIN_MIGRATED };
}

static void begin_domain_start(struct sim_host *m, struct vm *vm, struct sim_host *source)
{
	struct domain *d = domain_of(m, vm);

	*d = (struct domain){
		.version = d->version, .qemu = QEMU_IN_HOOK, .peer = source,
		.due_ms = random_deadline_ms(), .hook_ms = world.now_ms + HOOK_MS,
	};
}

void virt_start_domain(struct sim_host *m, struct vm *vm, bool is_manual)
{
	struct domain *d = domain_of(m, vm);

	d->has_failed = true;
	if (d->qemu || !d->version)
		return;
	model_log("host %u: %s is starting guest %s", m->nodeid,
		  is_manual ? "an administrator" : "the daemon", vm->name);
	begin_domain_start(m, vm, NULL);
	d->is_manual = is_manual;
}

static bool libvirt_is_reachable(const struct sim_host *m)
{
	return m->base->on && !m->base->isolated && !m->libvirt_ms;
}

void virt_migrate(struct sim_host *from, struct sim_host *to, struct vm *vm, bool persistent)
{
	struct domain *d = domain_of(from, vm);

	d->has_failed = true;
	if (d->qemu != QEMU_RUNNING || d->peer || domain_of(to, vm)->qemu ||
	    !libvirt_is_reachable(from) || !libvirt_is_reachable(to) || !to->node ||
	    node_expect_migration(to->node, vm->name) != REPLY_OK)
		return;
	model_log("host %u: migrating guest %s to host %u", from->nodeid, vm->name, to->nodeid);
	d->has_failed = false;
	d->peer = to;
	begin_domain_start(to, vm, from);
	domain_of(to, vm)->is_manual = !persistent;
}

void virt_edit_domain(struct sim_host *m, struct vm *vm)
{
	model_log("host %u: an administrator edited guest %s", m->nodeid, vm->name);
	domain_of(m, vm)->version++;
	queue_lifecycle_event(m, vm);
}

/* Restarts libvirtd. The restart loses the QEMU exit reasons and kills QEMUs that are starting. */
void virt_restart_libvirtd(struct sim_host *m, uint64_t ms)
{
	struct vm *vm;

	model_log("host %u: restarting libvirtd", m->nodeid);
	relax_expected_guest_states();
	m->libvirt_ms = world.now_ms + ms;
	for_each_vm(vm) {
		struct domain *d = domain_of(m, vm);

		if (d->qemu < QEMU_HAS_SENT && !d->hook_pending)
			*d = (struct domain){
				.version = d->version, .end = DOMAIN_CRASHED, .has_failed = true,
			};
	}
	if (m->node)
		daemon_post_event(m, EVENT_LIBVIRT_STATUS, "libvirtd has exited");
}

static void call_libvirt_hook(struct sim_host *m, struct vm *vm)
{
	struct domain *d = domain_of(m, vm);

	if (world.now_ms >= d->hook_ms) {
		virt_qemu_exit(m, vm, DOMAIN_CRASHED);
	} else if (m->node) {
		d->hook_pending = true;
		daemon_submit_request(m, vm - world.vms + 1, GMSG_START, vm, 0);
	}
}

void server_reply(struct node *node, int id, enum reply_code code, const char *text)
{
	struct sim_host *m = node_to_sim_host(node);
	struct domain *d;
	struct vm *vm;

	/* Ignore the reply to an administrator's request, which has an ID above VMS_MAX. */
	if (id > VMS_MAX)
		return;
	vm = &world.vms[id - 1];
	d = domain_of(m, vm);
	d->hook_pending = false;
	d->due_ms = world.now_ms + 200;
	if (code == REPLY_ERROR) {
		model_log("host %u: the libvirt hook refused to start QEMU: %s", m->nodeid, text);
		virt_qemu_exit(m, vm, DOMAIN_CRASHED);
	} else if (code == REPLY_OK || !vm->has_file) {
		d->qemu = d->peer ? QEMU_RECEIVING : QEMU_BOOTING;
		d->due_ms = random_deadline_ms() + BOOT_MS;
	}
}

/* The target of a migration cannot run before it has received all of the guest's memory. */
static bool qemu_is_able_to_run(const struct domain *d)
{
	return d->qemu == QEMU_RECEIVING ? d->has_all_memory : d->qemu > QEMU_IN_HOOK;
}

static void set_domain_running(struct sim_host *m, struct vm *vm, bool boots)
{
	struct domain *d = domain_of(m, vm);
	struct sim_host *other;

	for_each_sim_host(other)
		if (other != m && (domain_of(other, vm)->qemu == QEMU_RUNNING ||
				   (boots && qemu_is_able_to_run(domain_of(other, vm)))))
			model_fail("%s runs on node %u, but also has a QEMU on node %u", vm->name,
				   m->nodeid, other->nodeid);
	model_log("host %u: guest %s is running", m->nodeid, vm->name);
	d->qemu = QEMU_RUNNING;
	queue_lifecycle_event(m, vm);
}

static void finish_guest_boot(struct sim_host *m, struct vm *vm)
{
	struct domain *d = domain_of(m, vm);

	if (vm->cannot_start >> m->nodeid & 1) {
		virt_qemu_exit(m, vm, DOMAIN_CRASHED);
		return;
	}
	if (d->version < vm->version)
		model_fail("%s starts on node %u with a stale definition", vm->name, m->nodeid);
	if (!d->is_manual && vm->expected == EXPECT_DOWN)
		model_fail("%s was shut down by its owner, but node %u started it", vm->name,
			   m->nodeid);
	set_domain_running(m, vm, true);
	vm->boots++;
	if (d->is_manual) {
		vm->expected = EXPECT_RUNNING;
		vm->is_known = false;
	}
}

/*
 * Advances an incoming migration by one step: the source QEMU pauses, the target QEMU runs, and the
 * source QEMU exits. A fault may follow any step.
 */
static void advance_incoming_migration(struct sim_host *m, struct vm *vm)
{
	struct domain *d = domain_of(m, vm), *source = domain_of(d->peer, vm);

	/* If the source is powered off, a virsh on a third host may still finish the migration. */
	if (d->has_all_memory && !d->peer->base->on && random_below(2)) {
		set_domain_running(m, vm, false);
		d->peer = NULL;
	} else if (source->peer != m && random_below(4)) {
		/* The target takes a while to notice that the source is gone. */
		d->due_ms = world.now_ms + 10000;
	} else if (source->peer != m || !libvirt_is_reachable(m) ||
		   !libvirt_is_reachable(d->peer) ||
		   vm->cannot_start >> m->nodeid & 1 || (world.is_hostile && !random_below(8))) {
		/* libvirt may report the failed migration as "destroyed". */
		virt_qemu_exit(m, vm, random_below(2) ? DOMAIN_CRASHED : DOMAIN_SHUT_DOWN);
	} else if (source->qemu == QEMU_RUNNING) {
		source->qemu = QEMU_HAS_SENT;
		d->has_all_memory = true;
		queue_lifecycle_event(d->peer, vm);
		d->due_ms = random_deadline_ms();
	} else {
		set_domain_running(m, vm, false);
		if (!d->is_manual)
			d->version = source->version;
		d->peer = NULL;
		source->peer = NULL;
		source->due_ms = random_deadline_ms();
	}
}

static void advance_outgoing_migration(struct sim_host *m, struct vm *vm)
{
	struct domain *d = domain_of(m, vm);

	if (d->peer && domain_of(d->peer, vm)->peer != m) {
		model_log("host %u: the migration of guest %s has failed", m->nodeid, vm->name);
		d->peer = NULL;
		d->has_failed = true;
		/*
		 * If the virsh process that controlled the migration died too, the guest stays
		 * paused.
		 */
		if (d->qemu == QEMU_HAS_SENT && !random_below(3))
			d->due_ms = UINT64_MAX;
		else
			set_domain_running(m, vm, false);
	} else if (!d->peer && d->qemu == QEMU_HAS_SENT) {
		/* Sometimes simulate "virsh migrate --undefinesource". */
		if (world.is_hostile && !random_below(3))
			d->version = 0;
		virt_qemu_exit(m, vm, DOMAIN_MIGRATED);
	}
}

static void domain_tick(struct sim_host *m, struct vm *vm)
{
	struct domain *d = domain_of(m, vm);

	if (d->due_ms > world.now_ms || d->hook_pending)
		return;
	if (d->qemu == QEMU_IN_HOOK)
		call_libvirt_hook(m, vm);
	else if (d->qemu == QEMU_BOOTING)
		finish_guest_boot(m, vm);
	else if (d->qemu == QEMU_RECEIVING)
		advance_incoming_migration(m, vm);
	else if (d->off_ms && d->off_ms <= world.now_ms && !d->peer && d->qemu == QEMU_RUNNING)
		virt_qemu_exit(m, vm, DOMAIN_SHUT_DOWN);
	else if (d->peer || d->qemu == QEMU_HAS_SENT)
		advance_outgoing_migration(m, vm);
}

void virt_tick(struct sim_host *m)
{
	struct vm *vm;

	if (m->libvirt_ms && world.now_ms >= m->libvirt_ms) {
		m->libvirt_ms = 0;
		if (m->node)
			daemon_post_event(m, EVENT_LIBVIRT_STATUS, "");
	}
	for_each_vm(vm) {
		uint64_t *event_ms = &m->event_ms[vm - world.vms];

		if (domain_of(m, vm)->qemu)
			domain_tick(m, vm);
		if (!*event_ms || *event_ms > world.now_ms)
			continue;
		*event_ms = 0;
		if (m->node && !m->libvirt_ms)
			daemon_post_event(m, EVENT_LIFECYCLE, vm->name);
	}
}
