// SPDX-License-Identifier: GPL-2.0-only
/* The hosts of the vcs-guestd model, and the tick that drives them. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "guestd.h"

struct world world;

/*
 * Returns the time at which a simulated operation completes. Most operations complete at once,
 * because races show up when one operation is slow and the others are fast.
 */
uint64_t random_deadline_ms(void)
{
	return world.now_ms + (random_below(8) ? 0 : random_below(world.lag_ms + 1));
}

struct sim_host *host_running_vm(const struct vm *vm)
{
	struct sim_host *m;

	for_each_sim_host(m)
		if (domain_of(m, vm)->qemu == QEMU_RUNNING)
			return m;
	return NULL;
}

struct vm *find_vm_by_name(const char *name)
{
	return &world.vms[atoi(name + 2)];
}

const struct guest *guest_list_entry(const struct vm *vm)
{
	struct sim_host *m;

	for_each_sim_host(m)
		if (m->node && m->node->has_list && !m->base->isolated)
			return guest_lookup(&m->node->list, vm->name);
	return NULL;
}

static bool expected_state_is_recorded(const struct vm *vm)
{
	bool runs = vm->expected == EXPECT_RUNNING;
	const struct guest *guest;
	struct sim_host *m;

	for_each_sim_host(m) {
		if (!m->base->on || !m->is_member)
			continue;
		guest = m->node ? guest_lookup(&m->node->list, vm->name) : NULL;
		if (!guest || guest->want_running != runs ||
		    (!runs && guest->state != GUEST_STOPPED) || !host_is_caught_up(m))
			return false;
	}
	return vm->header.want_running == runs;
}

void relax_expected_guest_states(void)
{
	struct vm *vm;

	for_each_vm(vm)
		if (!vm->is_known)
			vm->expected = EXPECT_ANY;
}

static void reset_host_after_power_off(struct cluster_node *base)
{
	struct sim_host *m = &world.hosts[base->nodeid - 1];
	struct vm *vm;

	if (!m->may_reboot)
		model_fail("node %u was rebooted or fenced without a fault", m->nodeid);
	relax_expected_guest_states();
	daemon_clear_state(m);
	m->daemon_ms = 0;
	m->is_member = false;
	m->storage_failed = false;
	m->ordered_tag = m->sent_tag;
	if (world.is_hostile)
		m->boot_ms = world.now_ms + 1000 + random_below(40000);
	for_each_vm(vm) {
		struct domain *d = domain_of(m, vm);

		m->locked[vm - world.vms] = d->qemu == QEMU_RUNNING ? d->version : 0;
		*d = (struct domain){ .version = d->version, .end = DOMAIN_CRASHED };
	}
}

/*
 * Reboots a host that has left the cluster after a drain, and checks that the host runs no QEMU.
 * The check also fails if the core did not reboot an evicted host that had running guests
 * (safety.rst, S7).
 */
static void reboot_host_after_leave(struct cluster_node *base)
{
	struct sim_host *m = &world.hosts[base->nodeid - 1];

	expect_no_qemu(m, "is out of the cluster");
	m->may_reboot = true;
	m->boot_ms = world.now_ms + 5000;
	cluster_power_off(base, "out of the cluster");
}

void cut_host_power(struct sim_host *m)
{
	m->may_reboot = true;
	cluster_power_off(m->base, "power failure");
}

void isolate_host(struct sim_host *m)
{
	m->may_reboot = true;
	cluster_isolate(m->base);
}

void expect_no_qemu(struct sim_host *m, const char *event)
{
	struct vm *vm;

	for_each_vm(vm)
		if (domain_of(m, vm)->qemu > QEMU_IN_HOOK)
			model_fail("node %u %s, but is still running %s", m->nodeid, event,
				   vm->name);
}

static uint64_t network_delay_ns(void)
{
	return (random_deadline_ms() - world.now_ms) * MS;
}

static uint64_t failure_detection_delay_ns(void)
{
	return world.is_hostile ? random_below(1000) * MS : 0;
}

static uint64_t fence_duration_ns(void)
{
	if (!world.is_hostile)
		return world.fence_ms * MS;
	return random_below(random_below(4) ? 1000 : 20000) * MS;
}

static uint64_t eviction_delay_ns(void)
{
	return (world.is_hostile ? random_below(60000) : world.eviction_ms) * MS;
}

struct cluster_config cluster_config = {
	.join_options = "fence=model",
	.network_ns = network_delay_ns, .detection_ns = failure_detection_delay_ns,
	.fence_ns = fence_duration_ns, .eviction_ns = eviction_delay_ns,
	.left = reboot_host_after_leave, .powered_off = reset_host_after_power_off,
};

static void host_tick(struct sim_host *m)
{
	if (!m->base->on && !m->base->member && m->boot_ms && world.now_ms >= m->boot_ms) {
		m->boot_ms = 0;
		/*
		 * Tolerate a reboot: a joining host reboots if all other members fail before it has
		 * received the list of pending fences (safety.rst, G4).
		 */
		m->may_reboot = true;
		m->daemon_ms = m->daemon_ms ?: world.now_ms + 1 + random_below(2000);
		cluster_power_on(m->base);
	}
	if (!m->base->on)
		return;
	if (m->daemon_ms && world.now_ms >= m->daemon_ms)
		daemon_spawn(m);
	virt_tick(m);
	jobs_tick(m);
}

void world_run(uint64_t ms)
{
	uint64_t end_ms = world.now_ms + ms;
	struct sim_host *m;
	struct vm *vm;

	while (world.now_ms < end_ms) {
		task_sleep(TICK_MS * MS);
		world.now_ms = task_now() / MS;
		for_each_sim_host(m)
			host_tick(m);
		for_each_vm(vm)
			if (!vm->is_known && vm->expected != EXPECT_ANY)
				vm->is_known = expected_state_is_recorded(vm);
	}
}

void world_boot(uint64_t seed, unsigned int nr_hosts, uint32_t capacity_mib)
{
	struct sim_host *m;

	cluster_start(&cluster_config, seed);
	world.nr_hosts = nr_hosts;
	for_each_sim_host(m) {
		m->base = &cluster_nodes[m - world.hosts];
		m->nodeid = m->base->nodeid;
		m->capacity_mib = capacity_mib;
		m->boot_ms = 1;
	}
	world_run(10000);
}

struct vm *world_add_guest(struct sim_host *m, uint32_t memory_mib, uint32_t prefer)
{
	struct vm *vm = &world.vms[world.nr_vms];
	struct guest header = {
		.host = m->nodeid, .prefer = prefer, .memory_mib = memory_mib, .want_running = true,
	};

	*vm = (struct vm){ .memory_mib = memory_mib, .expected = EXPECT_RUNNING, .boots = 1 };
	sprintf(vm->name, "vm%u", world.nr_vms++);
	strcpy(header.name, vm->name);
	*domain_of(m, vm) = (struct domain){ .version = 1, .qemu = QEMU_RUNNING };
	write_guest_file(vm, &header, 1);
	node_request_rescan(m->node);
	daemon_wake(m);
	return vm;
}
