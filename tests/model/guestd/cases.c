// SPDX-License-Identifier: GPL-2.0-only
/* Scripted cases, each for one guarantee of Documentation/internals/guestd.rst. */
#include <errno.h>
#include <string.h>
#include "vcs-guestd/guest_list.h"
#include "guestd.h"

#define NODE(nodeid)	(&world.hosts[(nodeid) - 1])

static void power_off_host(struct sim_host *m)
{
	cut_host_power(m);
	world_run(TICK_MS);
}

/* Boots three hosts, and returns a guest that runs on node 1. */
static struct vm *setup_running_guest(uint64_t seed)
{
	struct vm *vm;

	world_boot(seed, 3, 10);
	vm = world_add_guest(NODE(1), 1, 0);
	world_run(5000);
	return vm;
}

static unsigned int guest_memory_mib_on_host(const struct sim_host *m)
{
	const struct vm *vm;
	unsigned int mib = 0;

	for_each_vm(vm)
		mib += host_running_vm(vm) == m ? vm->memory_mib : 0;
	return mib;
}

static void fifty_guests_fail_over_within_five_seconds(uint64_t seed)
{
	uint64_t fenced_ms;
	int i;

	world_boot(seed, 3, 1000);
	for (i = 0; i < 50; i++)
		world_add_guest(NODE(3), 1, 0);
	world_run(5000);
	fenced_ms = world.now_ms;
	power_off_host(NODE(3));
	while (guest_memory_mib_on_host(NULL) && world.now_ms - fenced_ms <= 5000)
		world_run(TICK_MS);
	model_log("the last guest runs %lu ms after the fence", world.now_ms - fenced_ms);
	expect(guest_memory_mib_on_host(NODE(1)) == 25 && guest_memory_mib_on_host(NODE(2)) == 25);
}

static void failover_respects_free_memory_and_preferred_host(uint64_t seed)
{
	struct vm *small, *preferring, *large;

	world_boot(seed, 3, 10);
	world_add_guest(NODE(1), 6, 0);
	small = world_add_guest(NODE(3), 2, 0);
	preferring = world_add_guest(NODE(3), 3, 1);
	large = world_add_guest(NODE(3), 11, 2);
	world_run(5000);
	power_off_host(NODE(3));
	world_run(5000);
	expect(host_running_vm(preferring) == NODE(1) && host_running_vm(small) == NODE(2) &&
	       !host_running_vm(large));
	NODE(3)->capacity_mib = 11;
	NODE(3)->boot_ms = 1;
	world_run(10000);
	expect(host_running_vm(large) == NODE(3));
}

static void crash_guest(struct vm *vm, uint64_t ms)
{
	expect(host_running_vm(vm));
	virt_qemu_exit(host_running_vm(vm), vm, DOMAIN_CRASHED);
	world_run(ms);
}

static void repeated_crashes_stop_automatic_restarts(uint64_t seed)
{
	struct vm *vm;
	int i;

	world_boot(seed, 3, 10);
	vm = world_add_guest(NODE(1), 1, 0);
	world_run(5000);
	for (i = 0; i < 2 * RESTARTS_MAX; i++)
		crash_guest(vm, 1000 * HEALTHY_S + 5000);
	for (i = 0; i <= RESTARTS_MAX; i++)
		crash_guest(vm, 5000);
	power_off_host(NODE(1));
	world_run(60000);
	expect(!host_running_vm(vm));
	virt_start_domain(NODE(guest_list_entry(vm)->host), vm, true);
	world_run(5000);
	crash_guest(vm, 5000);
	expect(host_running_vm(vm));
}

static void failed_start_is_retried_and_not_counted_as_crash(uint64_t seed)
{
	struct vm *vm;

	world_boot(seed, 4, 10);
	vm = world_add_guest(NODE(1), 1, 0);
	vm->cannot_start = ~0;
	world_run(5000);
	power_off_host(NODE(1));
	world_run(60000);
	expect(!host_running_vm(vm) && *guest_list_entry(vm)->error &&
	       !guest_list_entry(vm)->crashes);
	vm->cannot_start = 0;
	world_run(20000);
	expect(host_running_vm(vm) && !*guest_list_entry(vm)->error);
}

static void rolling_host_reboots_do_not_restart_guests(uint64_t seed)
{
	struct sim_host *m;
	struct vm *vm;

	world_boot(seed, 3, 10);
	for_each_sim_host(m) {
		world_add_guest(m, 3, 0);
		world_add_guest(m, 3, 0);
	}
	for_each_sim_host(m) {
		world_run(30000);
		process_signal(m->daemon, SIGTERM);
	}
	world_run(30000);
	for_each_vm(vm)
		expect(vm->boots == 1);
	check_final_state();
}

static void drain_undefines_all_guests_on_host(uint64_t seed)
{
	struct vm *running, *stopped;

	world_boot(seed, 3, 10);
	running = world_add_guest(NODE(1), 1, 0);
	stopped = world_add_guest(NODE(1), 1, 0);
	world_run(5000);
	virt_qemu_exit(NODE(1), stopped, DOMAIN_SHUT_DOWN);
	world_run(1000);
	process_signal(NODE(1)->daemon, SIGTERM);
	world_run(4000);
	expect(!NODE(1)->base->on);
	expect(!domain_of(NODE(1), running)->version && !domain_of(NODE(1), stopped)->version);
}

static void guests_return_to_their_hosts_after_power_outage(uint64_t seed)
{
	struct sim_host *m;

	world_boot(seed, 3, 10);
	for_each_sim_host(m)
		world_add_guest(m, m->nodeid, 0);
	world_run(5000);
	for_each_sim_host(m)
		cut_host_power(m);
	world_run(1000);
	for_each_sim_host(m) {
		m->boot_ms = 1;
		m->daemon_ms = world.now_ms + 5000 * m->nodeid;
		m->libvirt_ms = m->daemon_ms + 2000;
	}
	world_run(25000);
	for_each_sim_host(m)
		expect(guest_memory_mib_on_host(m) == m->nodeid);
}

static void removed_guest_keeps_running_and_is_not_readded(uint64_t seed)
{
	struct guest_msg late = { .kind = GMSG_DISCOVERED };
	struct vm *vm = setup_running_guest(seed);

	daemon_submit_request(NODE(2), VMS_MAX + 1, GMSG_REMOVE, vm, 0);
	world_run(1000);
	late.guest = vm->header;
	expect(!NODE(3)->ops.send_msg(NODE(3)->node, 0, &late));
	world_run(1000);
	expect(!guest_list_entry(vm) && !vm->has_file && host_running_vm(vm) == NODE(1));
	/* A restarted daemon must receive guest_list.removals, or its guest list would differ. */
	daemon_kill(NODE(3), 100);
	world_run(1000);
}

static void guest_migrated_out_of_cluster_is_not_restarted(uint64_t seed)
{
	struct vm *vm = setup_running_guest(seed);

	virt_qemu_exit(NODE(1), vm, DOMAIN_MIGRATED);
	vm->expected = EXPECT_DOWN;
	world_run(20000);
	check_final_state();
}

/*
 * Returns a guest that runs on node 1, its preferred host. The guest runs with version 2 of its
 * definition, but its guest file still has version 1, because the filesystem is full.
 */
static struct vm *setup_guest_with_stale_file(uint64_t seed)
{
	struct vm *vm;

	world_boot(seed, 3, 10);
	vm = world_add_guest(NODE(1), 1, 1);
	world_run(5000);
	vm->is_full = true;
	/* Make a save fail. The delay before its retry must not postpone saving the edit below. */
	daemon_post_event(NODE(1), EVENT_LIFECYCLE, vm->name);
	world_run(1000);
	virt_edit_domain(NODE(1), vm);
	world_run(1000);
	expect(guest_list_entry(vm)->unsaved == 2);
	return vm;
}

static void stale_guest_file_blocks_failover_during_migration(uint64_t seed)
{
	struct vm *vm = setup_guest_with_stale_file(seed);

	virt_migrate(NODE(1), NODE(2), vm, true);
	world_run(500);
	power_off_host(NODE(1));
	world_run(90000);
	expect(!host_running_vm(vm));
}

static void guest_with_stale_file_restarts_only_on_last_host(uint64_t seed)
{
	struct vm *vm = setup_guest_with_stale_file(seed);

	power_off_host(NODE(1));
	vm->is_full = false;
	NODE(1)->boot_ms = world.now_ms + 60000;
	/* Other updates of the guest's list entry do not clear the "stale disks" error. */
	vm->memory_mib++;
	world_run(50000);
	expect(!host_running_vm(vm) && vm->header.host == 1 &&
	       !strcmp(guest_list_entry(vm)->error, "stale disks"));
	world_run(60000);
	expect(host_running_vm(vm) == NODE(1) && vm->version == 2 &&
	       !guest_list_entry(vm)->unsaved);
	expect(!guest_list_entry(vm)->failed_on);
}

static void drain_keeps_unsaved_definition(uint64_t seed)
{
	struct vm *vm = setup_guest_with_stale_file(seed);

	virt_qemu_exit(NODE(1), vm, DOMAIN_SHUT_DOWN);
	world_run(1000);
	process_signal(NODE(1)->daemon, SIGTERM);
	world_run(2000);
	expect(!NODE(1)->base->on && domain_of(NODE(1), vm)->version == 2);
}

static void restarted_daemon_saves_unsaved_definition(uint64_t seed)
{
	struct vm *vm = setup_guest_with_stale_file(seed);

	virt_qemu_exit(NODE(1), vm, DOMAIN_SHUT_DOWN);
	world_run(1000);
	daemon_kill(NODE(1), 100);
	world_run(5000);
	expect(guest_list_entry(vm)->unsaved == 2);
	vm->is_full = false;
	world_run(20000);
	expect(vm->version == 2 && !vm->header.want_running && !guest_list_entry(vm)->unsaved);
}

static bool save_job_is_done(const struct sim_host *m)
{
	const struct worker *worker;

	for (worker = m->workers; worker < m->workers + JOBS_MAX; worker++)
		if (worker->phase == WORKER_DONE && worker->ctx->job.kind == JOB_SAVE)
			return true;
	return false;
}

static void definition_edit_during_save_is_detected(uint64_t seed)
{
	struct vm *vm = setup_guest_with_stale_file(seed);
	struct worker *worker;

	daemon_post_event(NODE(1), EVENT_LIFECYCLE, vm->name);
	while (!save_job_is_done(NODE(1)))
		world_run(1);
	for (worker = NODE(1)->workers; worker < NODE(1)->workers + JOBS_MAX; worker++)
		worker->due_ms += 500;
	virt_edit_domain(NODE(1), vm);
	world_run(2000);
	expect(guest_list_entry(vm)->unsaved == 3);
}

static void old_host_undefines_guest_after_new_host_defines_it(uint64_t seed)
{
	struct guest guest = { .host = 2, .state = GUEST_ASSIGNED };
	const struct local_status status = { .info.state = DOMAIN_SHUT_DOWN };
	const struct self self = { .nodeid = 1 };
	static const struct guest_list list;

	expect(reconcile_guest(&list, &guest, &status, &self).job == JOB_NONE);
	guest.state = GUEST_STOPPED;
	expect(reconcile_guest(&list, &guest, &status, &self).job == JOB_UNDEFINE);
}

/* Sets up the guest states directly, because random seeds rarely reach them. */
static void host_failure_during_migration_keeps_want_running(uint64_t seed)
{
	static struct guest_list list = {
		.nr_guests = 1,
		.hosts = { { .nodeid = 1 }, { .nodeid = 2, .capacity_mib = 10 } },
	};
	struct local_status status = { .info.state = DOMAIN_TRANSITION, .age_ms = 30000 };
	struct guest_msg exited = { .kind = GMSG_EXITED,
				    .number = DOMAIN_MIGRATED,
				    .guest.name = "vm0" };
	const struct self self = { .nodeid = 1 };
	struct guest *guest = list.guests;

	/*
	 * The target host has failed: the guest must be restarted, whether QEMU on the source host
	 * is paused or has exited.
	 */
	*guest = (struct guest){ .name = "vm0",
				 .host = 1,
				 .state = GUEST_MIGRATING,
				 .want_running = true };
	guest_list_index_names(&list);
	expect(reconcile_guest(&list, guest, &status, &self).msg == GMSG_STOPPING);
	expect(guest_list_apply_msg(&list, 1, &exited) && guest->want_running);

	/*
	 * The source host has failed: the guest stays assigned to the target host. The exit reason
	 * of the guest's last QEMU on the target must be ignored.
	 */
	guest->state = GUEST_INCOMING;
	guest->memory_mib = 1;
	schedule_guests(&list, 0);
	expect(guest->host == 1);
	status.info.state = DOMAIN_SHUT_DOWN;
	expect(reconcile_guest(&list, guest, &status, &self).number == DOMAIN_ABSENT);
}

/*
 * When a guest migrates back to its previous host, the libvirt hook can mistake the migration for a
 * start. If the migration fails, the previous host has no definition of the guest. The guest must
 * nevertheless stay in the guest list.
 */
static void failed_migration_to_previous_host_keeps_guest_managed(uint64_t seed)
{
	static struct guest_list list = {
		.nr_guests = 1,
		.hosts = { { .nodeid = 1 } },
		.guests = { { .name = "vm0",
			      .host = 1,
			      .state = GUEST_MIGRATING,
			      .want_running = true } },
	};
	struct guest_msg msg = { .kind = GMSG_START, .guest.name = "vm0" };

	guest_list_index_names(&list);
	expect(guest_list_apply_msg(&list, 1, &msg));
	msg.kind = GMSG_EXITED;
	msg.number = DOMAIN_ABSENT;
	msg.guest.seq = list.guests[0].seq;
	expect(guest_list_apply_msg(&list, 1, &msg) && guest_should_run(list.guests));
}

static void start_waits_until_all_hosts_report_guest_state(uint64_t seed)
{
	struct guest guest = { .host = 1, .state = GUEST_STOPPED, .unchecked = 2 };

	expect(!guest_may_start(&guest, 1));
	guest.unchecked = 0;
	expect(guest_may_start(&guest, 1));
}

static void second_migration_target_is_refused(uint64_t seed)
{
	const struct guest guest = { .host = 1, .peer = 2, .state = GUEST_MIGRATING };

	expect(node_may_run_or_receive_guest(&guest, 2) &&
	       !node_may_run_or_receive_guest(&guest, 3));
}

static void guest_start_is_refused_during_migration(uint64_t seed)
{
	const struct guest guest = { .host = 1, .peer = 2, .state = GUEST_MIGRATING };

	expect(!guest_may_start(&guest, 1) && !guest_may_start(&guest, 2));
}

static void guest_update_from_wrong_host_is_ignored(uint64_t seed)
{
	struct guest_msg msg = { .number = DOMAIN_SHUT_DOWN };
	struct vm *vm = setup_running_guest(seed);

	msg.guest = *guest_list_entry(vm);
	for (msg.kind = GMSG_START; msg.kind < GMSG_KINDS; msg.kind++)
		if (msg.kind != GMSG_CLAIM)
			guest_list_apply_msg(&NODE(1)->node->list, 2, &msg);
	/* An update from the guest's own host is also ignored if the sequence number is stale. */
	msg.kind = GMSG_EXITED;
	msg.guest.seq--;
	guest_list_apply_msg(&NODE(1)->node->list, 1, &msg);
	msg.guest.seq++;
	expect(guest_list_entry(vm) &&
	       !memcmp(guest_list_entry(vm), &msg.guest, sizeof(msg.guest)));
}

static void abandoned_migration_does_not_allow_start_on_target(uint64_t seed)
{
	struct vm *vm = setup_running_guest(seed);

	expect(node_expect_migration(NODE(2)->node, vm->name) == REPLY_OK);
	world_run(11000);
	domain_of(NODE(2), vm)->version = 1;
	virt_start_domain(NODE(2), vm, true);
	world_run(5000);
	expect(node_expect_migration(NODE(2)->node, vm->name) == REPLY_OK);
	daemon_post_event(NODE(2), EVENT_LIFECYCLE, vm->name);
	domain_of(NODE(2), vm)->version = 1;
	virt_start_domain(NODE(2), vm, true);
	world_run(5000);
}

static void drain_repeats_ignored_shutdown_request(uint64_t seed)
{
	struct vm *vm;

	world_boot(seed, 3, 10);
	vm = world_add_guest(NODE(1), 11, 0);
	vm->ignores_button = true;
	world_run(5000);
	process_signal(NODE(1)->daemon, SIGTERM);
	world_run(5000);
	vm->ignores_button = false;
	world_run(20000);
	expect(!host_running_vm(vm) && guest_list_entry(vm)->want_running);
}

/*
 * The drain has pressed the guest's power button, and a migration begins before the guest reacts.
 * The shutdown must still be attributed to the drain, so want_running must stay set.
 */
static void drain_shutdown_during_migration_keeps_want_running(uint64_t seed)
{
	struct vm *vm;

	world_boot(seed, 3, 10);
	vm = world_add_guest(NODE(1), 11, 0);
	world_run(5000);
	process_signal(NODE(1)->daemon, SIGTERM);
	world_run(2000);
	expect(domain_of(NODE(1), vm)->off_ms);
	virt_migrate(NODE(1), NODE(2), vm, true);
	vm->cannot_start = ~0;
	world_run(20000);
	expect(!host_running_vm(vm) && guest_list_entry(vm)->want_running);
}

static void failover_waits_for_power_fence_after_storage_fence(uint64_t seed)
{
	struct vm *vm = setup_running_guest(seed);

	cluster_config.storage_fences = 1000;
	world.fence_ms = 20000;
	world.eviction_ms = 600000;
	isolate_host(NODE(1));
	world_run(35000);
	expect(host_running_vm(vm) == NODE(1) && vm->boots == 1);
	world_run(15000);
	expect(!NODE(1)->base->on && host_running_vm(vm));
}

static void evicted_host_reboots(uint64_t seed)
{
	setup_running_guest(seed);
	world.fence_ms = 50000;
	world.eviction_ms = 1000;
	isolate_host(NODE(1));
	world_run(2000);
	expect(!NODE(1)->base->on);
}

static void rejected_group_join_exits_daemon_without_reboot(uint64_t seed)
{
	struct process *daemon;

	world_boot(seed, 3, 10);
	power_off_host(NODE(3));
	world_run(10000);
	libvcs_rejection = (struct libvcs_rejection){ "guests", -ENOSPC };
	NODE(3)->boot_ms = 1;
	while (!NODE(3)->daemon)
		world_run(TICK_MS);
	daemon = NODE(3)->daemon;
	daemon->may_fail = true;
	world_run(500);
	expect(daemon->exited && daemon->status == 1 && strstr(daemon->last_log, "cannot join"));
	libvcs_rejection.prefix = NULL;
	NODE(3)->may_reboot = false;
	world_run(40000);
	expect(NODE(3)->node && NODE(3)->node->has_list);
}

/* An idle client fetches its callbacks only when it is notified. */
static void core_renotifies_after_lost_callback_fetch(uint64_t seed)
{
	world_boot(seed, 3, 10);
	power_off_host(NODE(3));
	world_run(10000);
	libvcs_nr_lost_requests = 3;
	NODE(3)->may_reboot = false;
	NODE(3)->boot_ms = 1;
	world_run(20000);
	expect(!libvcs_nr_lost_requests && NODE(3)->node && NODE(3)->node->has_list);
}

static void host_without_daemon_reboots_after_30_seconds(uint64_t seed)
{
	struct vm *vm = setup_running_guest(seed);

	world.fence_ms = 50000;
	daemon_kill(NODE(1), 0);
	world_run(29000);
	expect(host_running_vm(vm) == NODE(1));
	NODE(1)->may_reboot = true;
	world_run(6000);
	expect(!NODE(1)->base->on);
	world_run(55000);
	expect(host_running_vm(vm));
}

static void daemon_restart_keeps_guests_running(uint64_t seed)
{
	struct vm *vm = setup_running_guest(seed);

	process_signal(NODE(1)->daemon, SIGINT);
	world_run(60000);
	expect(NODE(1)->node && host_running_vm(vm) == NODE(1) && vm->boots == 1);
}

static void invalid_message_restarts_all_daemons(uint64_t seed)
{
	struct vm *vm = setup_running_guest(seed);

	expect(!NODE(2)->ops.send_msg(NODE(2)->node, 0, &(struct guest_msg){ .kind = GMSG_KINDS }));
	world_run(500);
	expect(!NODE(1)->daemon && !NODE(2)->daemon && !NODE(3)->daemon);
	world_run(60000);
	expect(guest_list_entry(vm)->host == 1 && vm->boots == 1);
}

static void storage_failure_restarts_guest_once_on_other_host(uint64_t seed)
{
	struct vm *vm = setup_running_guest(seed);

	vm->ignores_button = true;
	NODE(1)->storage_failed = true;
	world_run(20000);
	expect(host_running_vm(vm) && host_running_vm(vm) != NODE(1) && NODE(1)->base->on);
	expect(host_lookup(&NODE(2)->node->list, 1)->storage_failed);
	world_run(200000);
	expect(vm->boots == 2 && !guest_list_entry(vm)->crashes);
	check_final_state();
}

static void drain_waits_while_guest_file_is_unreadable(uint64_t seed)
{
	struct vm *vm = setup_running_guest(seed);
	struct sim_host *m;

	for_each_sim_host(m) {
		m->storage_failed = true;
		daemon_kill(m, 100);
	}
	world_run(5000);
	process_signal(NODE(1)->daemon, SIGTERM);
	world_run(20000);
	for_each_sim_host(m)
		m->storage_failed = false;
	world_run(60000);
	expect(host_running_vm(vm) && host_running_vm(vm) != NODE(1) && vm->boots == 1);
}

static void drain_shuts_down_guest_only_if_allowed(uint64_t seed)
{
	struct vm *allowed, *other;

	world_boot(seed, 3, 10);
	allowed = world_add_guest(NODE(1), 11, 0);
	other = world_add_guest(NODE(1), 1, 0);
	other->cannot_start = ~0;
	world_run(5000);
	node_start_drain(NODE(1)->node, false);
	world_run(200000);
	expect(host_running_vm(allowed) == NODE(1) && host_running_vm(other) == NODE(1));
	node_local_guest(NODE(1)->node, guest_lookup(&NODE(1)->node->list, allowed->name))
		->status.may_shut_down = true;
	world_run(10000);
	expect(!host_running_vm(allowed) && host_running_vm(other) == NODE(1));
	/* A repeated drain tries the migration again. */
	other->cannot_start = 0;
	node_start_drain(NODE(1)->node, false);
	world_run(4000);
	expect(host_running_vm(other) && host_running_vm(other) != NODE(1) && other->boots == 1);
}

/*
 * A guest writes to its TPM as it shuts down, and the next host starts the guest immediately. So
 * the drain must save the guest's state after the shutdown, before the guest is reassigned.
 */
static void drain_saves_guest_file_after_shutdown(uint64_t seed)
{
	struct vm *vm = setup_running_guest(seed);
	unsigned int saves = 0;

	vm->cannot_start = ~0;
	process_signal(NODE(1)->daemon, SIGTERM);
	while (host_running_vm(vm)) {
		saves = vm->saves;
		world_run(TICK_MS);
	}
	while (guest_list_entry(vm)->host == 1)
		world_run(TICK_MS);
	expect(vm->saves > saves);
}

/* A migration can take many minutes, so changes to the TPM must be saved during the migration. */
static void guest_file_is_saved_during_drain_migration(uint64_t seed)
{
	struct vm *vm = setup_running_guest(seed);
	struct domain *source = domain_of(NODE(1), vm);
	unsigned int saves;

	process_signal(NODE(1)->daemon, SIGTERM);
	while (!source->peer || domain_of(source->peer, vm)->qemu != QEMU_RECEIVING)
		world_run(TICK_MS);
	domain_of(source->peer, vm)->due_ms = world.now_ms + 200000;
	world_run(100000);
	saves = vm->saves;
	daemon_post_event(NODE(1), EVENT_LIVE_CHANGE, vm->name);
	world_run(100);
	expect(host_running_vm(vm) == NODE(1) && vm->saves > saves);
	world_run(150000);
	expect(host_running_vm(vm) != NODE(1) && vm->boots == 1);
	check_final_state();
}

static void guest_with_unsaved_snapshot_restarts_only_on_last_host(uint64_t seed)
{
	struct vm *vm = setup_running_guest(seed);

	daemon_kill(NODE(1), 0);
	virt_edit_domain(NODE(1), vm);
	power_off_host(NODE(1));
	world_run(60000);
	expect(!host_running_vm(vm));
	NODE(1)->boot_ms = 1;
	world_run(60000);
	expect(host_running_vm(vm) == NODE(1) && vm->version == 2);
	check_final_state();
}

/*
 * Unlocked disk images normally mean that a snapshot has switched the guest to other images, so
 * failover is refused. But the source of a migration also unlocks the disk images, once it has sent
 * all memory. If the source fails after unlocking, the guest must still fail over.
 */
static void source_failure_at_end_of_migration_allows_failover(uint64_t seed)
{
	struct vm *vm = setup_running_guest(seed);

	virt_migrate(NODE(1), NODE(2), vm, true);
	while (domain_of(NODE(1), vm)->qemu != QEMU_HAS_SENT)
		world_run(TICK_MS);
	virt_qemu_exit(NODE(2), vm, DOMAIN_CRASHED);
	power_off_host(NODE(1));
	world_run(60000);
	expect(host_running_vm(vm));
}

/*
 * While QEMU is starting, libvirt reports "virsh destroy" as a failed start, not as a shutdown. The
 * guest list must therefore show the guest as starting until QEMU runs.
 */
static void guest_is_listed_as_starting_until_qemu_runs(uint64_t seed)
{
	struct vm *vm = setup_running_guest(seed);

	power_off_host(NODE(1));
	while (guest_list_entry(vm)->host == 1 || guest_list_entry(vm)->state != GUEST_RUNNING)
		world_run(TICK_MS);
	expect(guest_list_entry(vm)->starting && !host_running_vm(vm));
	world_run(5000);
	expect(!guest_list_entry(vm)->starting && host_running_vm(vm) &&
	       guest_list_entry(vm)->reason == MOVE_HOST_FAILED);
	virt_qemu_exit(host_running_vm(vm), vm, DOMAIN_SHUT_DOWN);
	world_run(5000);
	expect(!host_running_vm(vm) && guest_list_entry(vm)->reason == MOVE_DISCOVERED);
}

#define CASE(name)	{ #name, name }

const struct model_case cases[] = {
	CASE(fifty_guests_fail_over_within_five_seconds),
	CASE(failover_respects_free_memory_and_preferred_host),
	CASE(repeated_crashes_stop_automatic_restarts),
	CASE(failed_start_is_retried_and_not_counted_as_crash),
	CASE(rolling_host_reboots_do_not_restart_guests),
	CASE(drain_undefines_all_guests_on_host),
	CASE(guests_return_to_their_hosts_after_power_outage),
	CASE(removed_guest_keeps_running_and_is_not_readded),
	CASE(guest_migrated_out_of_cluster_is_not_restarted),
	CASE(stale_guest_file_blocks_failover_during_migration),
	CASE(guest_with_stale_file_restarts_only_on_last_host),
	CASE(drain_keeps_unsaved_definition),
	CASE(restarted_daemon_saves_unsaved_definition),
	CASE(definition_edit_during_save_is_detected),
	CASE(old_host_undefines_guest_after_new_host_defines_it),
	CASE(host_failure_during_migration_keeps_want_running),
	CASE(failed_migration_to_previous_host_keeps_guest_managed),
	CASE(start_waits_until_all_hosts_report_guest_state),
	CASE(second_migration_target_is_refused),
	CASE(guest_start_is_refused_during_migration),
	CASE(guest_update_from_wrong_host_is_ignored),
	CASE(abandoned_migration_does_not_allow_start_on_target),
	CASE(drain_repeats_ignored_shutdown_request),
	CASE(drain_shutdown_during_migration_keeps_want_running),
	CASE(failover_waits_for_power_fence_after_storage_fence),
	CASE(evicted_host_reboots),
	CASE(rejected_group_join_exits_daemon_without_reboot),
	CASE(core_renotifies_after_lost_callback_fetch),
	CASE(host_without_daemon_reboots_after_30_seconds),
	CASE(daemon_restart_keeps_guests_running),
	CASE(invalid_message_restarts_all_daemons),
	CASE(storage_failure_restarts_guest_once_on_other_host),
	CASE(drain_waits_while_guest_file_is_unreadable),
	CASE(drain_shuts_down_guest_only_if_allowed),
	CASE(drain_saves_guest_file_after_shutdown),
	CASE(guest_file_is_saved_during_drain_migration),
	CASE(guest_with_unsaved_snapshot_restarts_only_on_last_host),
	CASE(source_failure_at_end_of_migration_allows_failover),
	CASE(guest_is_listed_as_starting_until_qemu_runs),
	{ 0 }
};
