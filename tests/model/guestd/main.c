// SPDX-License-Identifier: GPL-2.0-only
/*
 * The main program of the vcs-guestd model. It injects random faults and commands, and then checks
 * that every guest is in the state that the user last requested.
 */
#include "guestd.h"

#define EVENTS	60

/*
 * Returns true if @victim is a member, and more than half of all hosts would remain up without
 * @victim.
 */
static bool majority_survives_loss_of(const struct sim_host *victim)
{
	const struct sim_host *m;
	unsigned int healthy = 0;

	for_each_sim_host(m)
		healthy += m != victim && !m->base->isolated && m->base->on;
	return victim->is_member && !victim->base->isolated && healthy > world.nr_hosts / 2;
}

static void inject_power_loss(struct sim_host *m, struct vm *vm)
{
	if (majority_survives_loss_of(m))
		cut_host_power(m);
}

static void inject_isolation(struct sim_host *m, struct vm *vm)
{
	if (majority_survives_loss_of(m))
		isolate_host(m);
}

/*
 * Makes the shared filesystem fail on @m. Does nothing while any guest has an unsaved definition:
 * with the filesystem down, only the guest list would record the change, and a later fault could
 * lose that list.
 */
static void inject_storage_loss(struct sim_host *m, struct vm *vm)
{
	for_each_vm(vm)
		if (host_running_vm(vm) &&
		    domain_of(host_running_vm(vm), vm)->version != vm->version)
			return;
	if (!m->node)
		return;
	model_log("host %u: the shared filesystem failed", m->nodeid);
	m->storage_failed = true;
}

static void inject_daemon_kill(struct sim_host *m, struct vm *vm)
{
	if (!m->node)
		return;
	model_log("host %u: killing vcs-guestd", m->nodeid);
	daemon_kill(m, 10 + random_below(random_below(2) ? 100 : 9000));
}

static void inject_kill_all_daemons(struct sim_host *m, struct vm *vm)
{
	for_each_sim_host(m)
		inject_daemon_kill(m, vm);
}

static void inject_cluster_outage(struct sim_host *m, struct vm *vm)
{
	for_each_sim_host(m)
		if (m->is_member && !m->base->isolated)
			cut_host_power(m);
}

static void inject_libvirt_restart(struct sim_host *m, struct vm *vm)
{
	if (m->base->on)
		virt_restart_libvirtd(m, 100 + random_below(5000));
}

static void inject_drain(struct sim_host *m, struct vm *vm)
{
	if (!m->node)
		return;
	model_log("host %u: drain started", m->nodeid);
	process_signal(m->daemon, SIGTERM);
}

/* Starts the guest manually, either on its own host or on another host. */
static void inject_guest_start(struct sim_host *m, struct vm *vm)
{
	const struct guest *guest = guest_list_entry(vm);

	if (guest && guest->host && random_below(3))
		m = &world.hosts[guest->host - 1];
	if (m->base->on && !m->libvirt_ms && !domain_of(m, vm)->qemu)
		virt_start_domain(m, vm, true);
	/*
	 * If this start fails, vcs-guestd may never learn of the preceding shutdown, so the guest
	 * may end up running or stopped.
	 */
	if (domain_of(m, vm)->qemu == QEMU_IN_HOOK && !vm->is_known)
		vm->expected = EXPECT_ANY;
}

/*
 * Returns true if vcs-guestd is certain to record a shutdown or an edit of @vm now. "Shutdown and
 * drain" in guests.rst lists the situations in which the daemon may miss a shutdown.
 */
static bool daemon_would_notice_change(struct sim_host *m, const struct vm *vm)
{
	const struct guest *guest = m->node ? guest_lookup(&m->node->list, vm->name) :
					      guest_list_entry(vm);

	return guest && guest->host == m->nodeid && guest->state == GUEST_RUNNING && !guest->peer &&
	       domain_of(m, vm)->version && !domain_of(m, vm)->off_ms && !m->libvirt_ms &&
	       !m->storage_failed &&
	       !(m->node && m->node->self.draining) && host_is_caught_up(m) && !m->is_new;
}

static void inject_guest_shutdown(struct sim_host *m, struct vm *vm)
{
	m = host_running_vm(vm);
	if (!m)
		return;
	model_log("host %u: an administrator shut down guest %s", m->nodeid, vm->name);
	vm->expected = daemon_would_notice_change(m, vm) ? EXPECT_DOWN : EXPECT_ANY;
	vm->is_known = false;
	virt_qemu_exit(m, vm, DOMAIN_SHUT_DOWN);
}

static void inject_guest_crash(struct sim_host *m, struct vm *vm)
{
	m = host_running_vm(vm);
	if (!m)
		return;
	vm->crashes++;
	if (!vm->is_known)
		vm->expected = EXPECT_ANY;
	virt_qemu_exit(m, vm, DOMAIN_CRASHED);
}

static void inject_migration(struct sim_host *m, struct vm *vm)
{
	if (host_running_vm(vm) && !domain_of(host_running_vm(vm), vm)->off_ms)
		virt_migrate(host_running_vm(vm), m, vm, random_below(2));
}

static void inject_definition_edit(struct sim_host *m, struct vm *vm)
{
	m = host_running_vm(vm);
	if (m && daemon_would_notice_change(m, vm))
		virt_edit_domain(m, vm);
}

static void inject_preferred_host_change(struct sim_host *m, struct vm *vm)
{
	if (m->node)
		daemon_submit_request(m, VMS_MAX + 1, GMSG_PREFER, vm,
				      random_below(world.nr_hosts + 1));
}

static const struct {
	void (*inject)(struct sim_host *m, struct vm *vm);
	unsigned int weight;
} kinds[] = {
	{ inject_power_loss, 10 }, { inject_isolation, 8 },
	{ inject_daemon_kill, 12 }, { inject_kill_all_daemons, 3 },
	{ inject_cluster_outage, 1 }, { inject_libvirt_restart, 4 },
	{ inject_drain, 5 }, { inject_guest_start, 15 },
	{ inject_guest_shutdown, 8 }, { inject_guest_crash, 5 },
	{ inject_migration, 20 }, { inject_definition_edit, 5 },
	{ inject_preferred_host_change, 2 }, { inject_storage_loss, 2 },
};

static void inject_random_event(struct sim_host *m, struct vm *vm)
{
	unsigned int i, pick = random_below(100);

	for (i = 0; pick >= kinds[i].weight; i++)
		pick -= kinds[i].weight;
	kinds[i].inject(m, vm);
}

static bool guest_fits_on_any_host(const struct vm *vm)
{
	const struct vm *other;
	struct sim_host *m;
	int64_t free_mib;

	for_each_sim_host(m) {
		free_mib = m->capacity_mib;
		for_each_vm(other)
			free_mib -= host_running_vm(other) == m ? other->memory_mib : 0;
		if (free_mib >= vm->memory_mib && !(vm->cannot_start >> m->nodeid & 1))
			return true;
	}
	return false;
}

static void check_final_vm_state(const struct vm *vm)
{
	const struct guest *guest = guest_list_entry(vm);
	struct sim_host *m, *host = host_running_vm(vm);

	if (!guest || !guest->host || guest->peer)
		model_fail("%s does not have exactly one host", vm->name);
	if (guest->state != (host ? GUEST_RUNNING : GUEST_STOPPED) ||
	    (host && host->nodeid != guest->host))
		model_fail("the guest list has the wrong state or host for %s", vm->name);
	if (vm->expected == (guest->want_running ? EXPECT_DOWN : EXPECT_RUNNING) ||
	    guest->want_running != vm->header.want_running)
		model_fail("%s: wrong want_running in the guest list or the guest's file",
			   vm->name);
	if (!host && guest_should_run(guest) && guest_fits_on_any_host(vm))
		model_fail("%s should be running, but was not started", vm->name);
	for_each_sim_host(m)
		if (domain_of(m, vm)->version != (m->nodeid == guest->host ? vm->version : 0))
			model_fail("node %u has a wrong definition of %s", m->nodeid, vm->name);
}

void check_final_state(void)
{
	unsigned int nr_messages = world.nr_messages;
	bool is_refused = false;
	const struct vm *vm;

	for_each_vm(vm) {
		check_final_vm_state(vm);
		is_refused |= guest_list_entry(vm)->failed_on;
	}
	world_run(20000);
	if (world.nr_messages - nr_messages > (is_refused ? 20 * world.nr_vms : 0))
		model_fail("the daemons keep sending messages although no guest changes state");
}

static void run_seed(uint64_t seed)
{
	static const unsigned int lags_ms[] = { 0, 50, 500, 3000 },
				  pauses_ms[] = { 50, 2000, 10000 };
	unsigned int i, nr_vms;
	struct sim_host *m;
	struct vm *vm;

	task_seed_random(~seed);
	nr_vms = 1 + random_below(10);
	cluster_config.storage_fences = random_below(2) * 500;
	world_boot(seed, 3 + random_below(SIM_HOSTS - 2), random_below(3) ? 100 : 6);
	for (i = 0; i < nr_vms; i++) {
		m = &world.hosts[i % world.nr_hosts];
		vm = world_add_guest(m, 1 + random_below(3),
				     random_below(3) ? 0 : 1 + random_below(world.nr_hosts));
		vm->ignores_button = !random_below(6);
		vm->cannot_start = random_below(6) ? 0 : 2 << random_below(world.nr_hosts);
	}
	world_run(3000);
	world.lag_ms = lags_ms[random_below(4)];
	world.is_hostile = true;
	for (i = 0; i < EVENTS; i++) {
		/* Direct half of the faults and commands at the same guest. */
		inject_random_event(&world.hosts[random_below(world.nr_hosts)],
				    &world.vms[random_below(2) * random_below(nr_vms)]);
		world_run(random_below(pauses_ms[random_below(3)]));
	}
	model_log("fault injection stopped");
	for_each_sim_host(m)
		m->storage_failed = false;
	world.lag_ms = 0;
	world_run(240000);
	check_final_state();
}

static bool require_coverage(void)
{
	model_require_coverage("power fence");
	model_require_coverage("storage fence");
	model_require_coverage("eviction");
	model_require_coverage("drain");
	return true;
}

int main(int argc, char **argv)
{
	static const struct model model = {
		.cases = cases, .setup = require_coverage, .run = run_seed, .now_ns = task_now,
	};

	return model_main(&model, argc, argv);
}
