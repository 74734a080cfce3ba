// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests that the libvirt hook lets a managed guest start only if the guest list allows the start.
 * Requests pass through the real hook.c, server.c and node.c of node 1. Time is virtual, and a
 * directory replaces GFS2.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "lib/cluster/guestd_client.h"
#include "lib/cluster/node_label.h"
#include "vcs-guestd/guestd.h"
#include "vcs-guestd/node.h"
#include "vcs-guestd/guest_list.h"
#include "vcs-guestd/virt/storage.h"
#include "vcs-guestd/message.h"
#include "test.h"

#define ALLOWED	0
#define REFUSED	1
#define NEVER	UINT64_MAX

static char directory[32];
static uint64_t clock_ms, daemon_starts_ms;
static struct node node;
static struct guest *const web = node.list.guests;
static struct guest_msg sent;	/* magic 0: no message is in flight */
static bool group_is_stopped, next_request_fails;
static void (*before_delivery)(void);

int __wrap_clock_gettime(clockid_t clock, struct timespec *time)
{
	*time = (struct timespec){ clock_ms / 1000, clock_ms % 1000 * 1000000 };
	return 0;
}

int __wrap_usleep(useconds_t us)
{
	clock_ms += us / 1000;
	return 0;
}

void __wrap_shared_mounts_find(struct shared_mounts *shared, const char *cluster)
{
	struct stat status;

	assert_false(stat(directory, &status));
	*shared = (struct shared_mounts){ .nr = 1, .all = calloc(1, sizeof(*shared->all)) };
	shared->all->dev = status.st_dev;
	shared->all->root = strdup(directory);
}

void __wrap_node_name_read(const char *dir, const char *cluster, uint32_t nodeid,
			   char name[NODE_NAME_SIZE])
{
	assert_string_equal(cluster, "alpha");
	strcpy(name, nodeid == 2 ? "bee" : "");
}

static void deliver(uint32_t nodeid, const struct guest_msg *msg)
{
	uint8_t data[GMSG_SIZE];

	guest_msg_encode(msg, data);
	assert_true(node_receive(&node, nodeid, data, sizeof(data)));
}

static int send_msg(struct node *node, uint64_t seq, const struct guest_msg *msg)
{
	sent = *msg;
	return 0;
}

static bool queue_job(struct node *node, const struct job *job)
{
	return false;
}

static void ignore_guest_change(struct node *node, const struct guest *before,
				const struct guest *now)
{
}

static const struct node_ops ops = {
	.send_msg = send_msg,
	.queue_job = queue_job,
	.reply = server_reply,
	.guest_changed = ignore_guest_change,
};

bool workers_start_job(const struct job_context *template, const struct job *job, int client)
{
	return false;
}

struct guestd_reply *__wrap_guestd_call(const char *verb, const char *guest, uint32_t prefer)
{
	static const struct job_context template = { .cluster = "alpha" };
	char reply[4096];
	int connection[2];
	ssize_t len;

	if (clock_ms < daemon_starts_ms || next_request_fails) {
		next_request_fails = false;
		return NULL;
	}
	rewind(stdin);
	assert_false(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, connection));
	dprintf(connection[0], "{\"command\": \"%s\", \"guest\": \"%s\"}", verb, guest);
	server_handle_request(&node, &template, connection[1]);
	while ((len = read(connection[0], reply, sizeof(reply))) < 0) {
		clock_ms += node_run_pending_work(&node, clock_ms, 0);
		if (sent.tag && before_delivery)
			before_delivery();
		if (sent.tag && !group_is_stopped)
			deliver(1, &sent);
		sent.tag = 0;
	}
	close(connection[0]);
	return guestd_reply_parse(json_loadb(reply, len, 0, NULL));
}

/* Provides the domain XML on standard input, as libvirt does. */
static void set_domain_xml_on_stdin(const char *image_directory)
{
	FILE *file = fopen("input", "w");

	fputs("<domain><devices><disk>", file);
	fprintf(file, "<source file='%s/disk'/><target dev='vda'/>", image_directory);
	fputs("</disk></devices></domain>", file);
	assert_false(fclose(file));
	assert_non_null(freopen("input", "r", stdin));
}

static void guest_with_unsafe_disks_may_migrate_but_not_boot(void **state)
{
	set_domain_xml_on_stdin("/proc");
	assert_int_equal(hook_run("web", "prepare"), REFUSED);
	assert_int_equal(web->state, GUEST_STOPPED);
	web->host = 2;
	web->state = GUEST_RUNNING;
	assert_int_equal(hook_run("web", "migrate"), ALLOWED);
	assert_int_equal(hook_run("web", "prepare"), ALLOWED);
}

static void errors_show_node_names(void **state)
{
	FILE *saved = stderr;
	char error[128];
	int status;

	web->host = 2;
	stderr = fmemopen(error, sizeof(error), "w");
	status = hook_run("web", "prepare");
	fclose(stderr);
	stderr = saved;
	assert_int_equal(status, REFUSED);
	assert_string_equal(error, "vcs-guestd: web belongs to bee: see \"vcsctl guest list\"\n");
}

static void disk_check_is_not_skipped_if_daemon_restarts(void **state)
{
	set_domain_xml_on_stdin("/proc");
	next_request_fails = true;
	assert_int_equal(hook_run("web", "prepare"), REFUSED);
}

static void guest_may_start_on_its_assigned_host(void **state)
{
	assert_int_equal(hook_run("web", "prepare"), ALLOWED);
	assert_int_equal(web->state, GUEST_RUNNING);
}

/*
 * Simulates a guest start that the hook allows, but that then fails. Returns the group message that
 * the daemon would send.
 */
static const struct guest_msg *simulate_failed_guest_start(bool terminated)
{
	struct job start = { .kind = JOB_START, .error = "QEMU has closed the monitor" };
	struct job query = { .kind = JOB_QUERY, .info.state = DOMAIN_CRASHED };
	struct local_status *status = &node.locals->status;
	static struct guest_msg report;
	struct step step;

	web->state = GUEST_STOPPED;
	assert_int_equal(hook_run("web", "prepare"), ALLOWED);
	if (terminated)
		node_set_qemu_terminated(&node, "web", true);
	node.nr_jobs += 2;
	node_apply_job_result(&node, &start);
	node_apply_job_result(&node, &query);
	status->done |= JOB_BIT(JOB_SAVE);
	step = reconcile_guest(&node.list, web, status, &node.self);
	report = (struct guest_msg){ .kind = step.msg, .number = step.number };
	strcpy(report.guest.error, status->error);
	return &report;
}

static void guest_destroyed_during_start_is_not_reported_as_failed(void **state)
{
	const struct guest_msg *report = simulate_failed_guest_start(true);

	assert_int_equal(report->kind, GMSG_EXITED);
	assert_int_equal(report->number, DOMAIN_SHUT_DOWN);
	assert_string_equal(report->guest.error, "");
	/* The termination of the previous QEMU must not hide the failure of the next start. */
	assert_int_equal(simulate_failed_guest_start(false)->kind, GMSG_FAILED);
}

static void start_is_refused_if_guest_belongs_to_another_host(void **state)
{
	web->host = 2;
	assert_int_equal(hook_run("web", "prepare"), REFUSED);
}

static void start_is_refused_while_group_is_stopped(void **state)
{
	group_is_stopped = true;
	assert_int_equal(hook_run("web", "prepare"), REFUSED);
}

/*
 * While the start request is in flight, messages from node 2 and from the previous daemon arrive,
 * and the guest moves to node 2.
 */
static void move_guest_during_request(void)
{
	struct guest_msg other = sent;

	other.kind = GMSG_PREFER;
	deliver(2, &other);
	other.tag += 100;
	deliver(1, &other);
	web->host = 2;
}

static void start_is_refused_if_guest_moves_during_request(void **state)
{
	before_delivery = move_guest_during_request;
	assert_int_equal(hook_run("web", "prepare"), REFUSED);
}

/* Covers every guest state, with and without completed jobs, failed jobs and a drain. */
static void host_never_releases_guest_while_its_qemu_runs(void **state)
{
	struct local_status *local = &node.locals[0].status;
	struct step step;

	for (unsigned int i = 0; i < GUEST_STATES << 8; i++) {
		*web = (struct guest){
			.name = "web", .state = i >> 8, .host = 1 + (i & 1), .want_running = true,
			.peer = i & 2 ? 2 - (i & 1) : 0, .unchecked = !!(i & 4), .reserved = true,
		};
		local->info.state = i & 8 ? DOMAIN_RUNNING : DOMAIN_TRANSITION;
		local->done = i & 16 ? ~0 : 0;
		local->failed = i & 32 ? ~0 : 0;
		local->age_ms = i & 64 ? UINT32_MAX : 0;
		node.self.draining = i & 128;
		step = reconcile_guest(&node.list, web, local, &node.self);
		assert_false(step.msg == GMSG_RELEASE || step.msg == GMSG_EXITED ||
			     step.msg == GMSG_DEFINED || step.msg == GMSG_FAILED);
		assert_false(step.job == JOB_START || step.job == JOB_UNDEFINE);
		assert_string_equal(node_find_guest_blocking_drain(&node), "web");
	}
}

/*
 * The libvirt hook may already have allowed QEMU to start, even though the daemon has not seen the
 * QEMU process yet.
 */
static void possibly_running_guest_is_not_reassigned_and_blocks_drain(void **state)
{
	static const struct guest guests[] = {
		{ .name = "web", .host = 1, .state = GUEST_INCOMING },
		{ .name = "web", .host = 1, .state = GUEST_RUNNING },
		{ .name = "web", .host = 1, .state = GUEST_STOPPING },
		{ .name = "web", .host = 2, .state = GUEST_STOPPED, .peer = 1 },
		{ .name = "web", .state = GUEST_UNASSIGNED, .unchecked = 1 },
	};

	node.list.hosts[2] = (struct host){ .nodeid = 3 };
	for (size_t i = 0; i < ARRAY_SIZE(guests); i++) {
		*web = guests[i];
		web->want_running = true;
		schedule_guests(&node.list, 0);
		assert_int_equal(web->host, guests[i].host);
		assert_string_equal(node_find_guest_blocking_drain(&node), "web");
	}
}

static void managed_guest_is_refused_if_daemon_is_down(void **state)
{
	daemon_starts_ms = NEVER;
	assert_int_equal(hook_run("web", "prepare"), REFUSED);
	assert_int_equal(hook_run("web", "migrate"), REFUSED);
}

static void managed_guest_is_refused_until_daemon_has_guest_list(void **state)
{
	node.has_list = false;
	assert_int_equal(hook_run("web", "prepare"), REFUSED);
}

static void guest_with_unreadable_definition_is_refused(void **state)
{
	daemon_starts_ms = NEVER;
	assert_false(unlink("vcs-guests/web.xml"));
	assert_false(symlink("web.xml", "vcs-guests/web.xml"));
	assert_int_equal(hook_run("web", "prepare"), REFUSED);
}

static void the_hook_waits_for_a_restarting_daemon(void **state)
{
	daemon_starts_ms = clock_ms + 5000;
	assert_int_equal(hook_run("web", "prepare"), ALLOWED);
	assert_int_equal(web->state, GUEST_RUNNING);
}

static void unmanaged_guest_may_always_start(void **state)
{
	assert_int_equal(hook_run("other", "prepare"), ALLOWED);
	daemon_starts_ms = NEVER;
	assert_int_equal(hook_run("other", "prepare"), ALLOWED);
}

static void incoming_migration_is_allowed_only_for_running_guest(void **state)
{
	web->host = 2;
	assert_int_equal(hook_run("web", "migrate"), REFUSED);
	web->state = GUEST_RUNNING;
	assert_int_equal(hook_run("web", "migrate"), ALLOWED);
	assert_int_equal(hook_run("web", "prepare"), ALLOWED);
	assert_int_equal(web->peer, 1);
	/* The permission for a migration is valid only once. */
	assert_int_equal(hook_run("web", "prepare"), REFUSED);
}

static void client_decodes_the_guest_list(void **state)
{
	*web = (struct guest){
		.name = "web", .host = 1, .state = GUEST_RUNNING, .want_running = true, .prefer = 2,
		.memory_mib = 64, .since = 5, .reason = MOVE_HOST_FAILED, .from = 3,
		.error = "bad \xff byte",
	};
	strcpy(node.locals->status.error, web->error);
	node.list.hosts[0].nodeid = 2;
	node.list.hosts[1] = (struct host){ .nodeid = 1, .storage_failed = true };
	node.list.free_mib[1] = -7;

	auto_release(guestd_reply_free) struct guestd_reply *list = guestd_call("drain", "", 0);
	const struct guestd_guest *guest = guestd_find_guest(list, "web");

	assert_true(list->draining && !list->recovering && list->local_node == 1);
	assert_true(guest->state == GUESTD_RUNNING && guest->host == 1 && guest->prefer == 2);
	assert_true(guest->memory_mib == 64 && guest->since == 5 && guest->blocks_drain);
	assert_string_equal(guest->placement_reason, "{node 3} failed");
	assert_string_equal(guest->message, "bad ? byte");
	assert_true(guestd_guest_has_failed(guest));
	assert_true(list->hosts[0].nodeid == 1 && list->hosts[0].storage_failed);
	assert_int_equal(list->hosts[0].free_mib, -7);
	assert_false(guestd_add_missing_host(list, 2));
	assert_true(guestd_add_missing_host(list, 3));
	assert_int_equal(list->nr_hosts, 3);
}

static void incomplete_guest_list_is_an_error(void **state)
{
	assert_null(guestd_reply_parse(json_pack("{s:[]}", "guests")));
	assert_int_equal(errno, EPROTO);
}

/* The managed guest "web" is assigned to node 1, and is stopped. */
static int set_up(void **state)
{
	node = (struct node){
		.ops = &ops, .self.nodeid = 1, .has_list = true, .list.nr_guests = 1,
	};
	guest_list_add_host(&node.list, 1);
	guest_list_add_host(&node.list, 2);
	*web = (struct guest){ .name = "web", .host = 1, .state = GUEST_STOPPED };
	guest_list_index_names(&node.list);
	clock_ms = 0;
	daemon_starts_ms = 0;
	group_is_stopped = false;
	before_delivery = NULL;
	if (!mkdtemp(strcpy(directory, "/tmp/vcs-hook.XXXXXX")) || chdir(directory))
		return -1;
	set_domain_xml_on_stdin(directory);
	return mkdir("vcs-guests", 0700) || mknod("vcs-guests/web.xml", S_IFREG | 0600, 0);
}

static int tear_down(void **state)
{
	return unlink("input") || unlink("vcs-guests/web.xml") || rmdir("vcs-guests") ||
	       rmdir(directory);
}

#define TEST(name)	cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(guest_may_start_on_its_assigned_host),
		TEST(guest_with_unsafe_disks_may_migrate_but_not_boot),
		TEST(errors_show_node_names),
		TEST(client_decodes_the_guest_list),
		TEST(incomplete_guest_list_is_an_error),
		TEST(disk_check_is_not_skipped_if_daemon_restarts),
		TEST(guest_destroyed_during_start_is_not_reported_as_failed),
		TEST(start_is_refused_if_guest_belongs_to_another_host),
		TEST(start_is_refused_while_group_is_stopped),
		TEST(start_is_refused_if_guest_moves_during_request),
		TEST(host_never_releases_guest_while_its_qemu_runs),
		TEST(possibly_running_guest_is_not_reassigned_and_blocks_drain),
		TEST(managed_guest_is_refused_if_daemon_is_down),
		TEST(managed_guest_is_refused_until_daemon_has_guest_list),
		TEST(guest_with_unreadable_definition_is_refused),
		TEST(the_hook_waits_for_a_restarting_daemon),
		TEST(unmanaged_guest_may_always_start),
		TEST(incoming_migration_is_allowed_only_for_running_guest),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
