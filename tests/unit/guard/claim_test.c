// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests when the guard lets a writer proceed, and how long it holds the claim (safety.rst, D6). The
 * guard's holder is a real process, and so is the program. This file replaces libvcs and the disk.
 */
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

static ssize_t read_mount_attribute(int fd, void *data, size_t size, off_t offset);

#define main		guard_main
#define pread		read_mount_attribute
#define file_sync	sync_device
int guard_main(int argc, char **argv);
#include "vcs-gfs2-guard/main.c"
#undef main

#include "lib/cluster/group_members.h"
#include "lib/cluster/node_label.h"
#include "lib/disk/reserved_disks.h"
#include "test.h"

#define LOCAL		2
#define TIMEOUT_MS	10000

/* What the test can make the core do. */
enum command { RECOVER = 'r', EVICT = 'e', UNMOUNT = 'u' };

static const struct gfs2_super shared = { .kind = SUPER_SHARED, .cluster = "lab", .name = "gfs" };

/* The holder gets a copy of this. It reads @commands, and reports its calls to @calls. */
static struct {
	bool quorate, unmounted, disk_is_reserved;
	/* The order in which nodes 1 to 3 have joined the group. */
	uint64_t joined_seq[3];
	struct gfs2_super on_disk;
	const struct vcs_listener_ops *ops;
	void *arg;
	int commands[2], calls[2];
	pid_t program;
} world;

static void record_call(const char *text)
{
	dprintf(world.calls[1], "%s;", text);
}

static void send_command(enum command command)
{
	dprintf(world.commands[1], "%c", command);
}

int access(const char *path, int mode)
{
	return 0;
}

static ssize_t read_mount_attribute(int fd, void *data, size_t size, off_t offset)
{
	errno = ENODEV;
	return world.unmounted ? -1 : 1;
}

bool sync_device(const char *path)
{
	record_call("sync");
	return true;
}

bool gfs2_super_read(dev_t device, struct gfs2_super *super)
{
	memcpy(super, &world.on_disk, sizeof(*super));
	return true;
}

bool device_uses_only_cluster_disks(const char *cluster, dev_t device, char *reason)
{
	return world.disk_is_reserved;
}

/* The list of members is stale, so only the join itself can reveal another claimant. */
int group_members_walk(const char *cluster, group_member_fn fn, void *arg)
{
	return 0;
}

void node_name_read(const char *dir, const char *cluster, uint32_t nodeid,
		    char name[NODE_NAME_SIZE])
{
	*name = '\0';
}

int vcs_client_open(struct vcs_client **client, struct vcs_error *e)
{
	return 0;
}

void vcs_client_begin(struct vcs_client *client, enum vcs_cmd cmd)
{
}

void vcs_client_put_string(struct vcs_client *client, enum vcs_attr attr, const char *value)
{
}

int vcs_client_call(struct vcs_client *client, vcs_message_fn fn, void *arg)
{
	fn(NULL, arg);
	return 0;
}

bool vcs_message_bool(const struct vcs_message *message, enum vcs_attr attr)
{
	return world.quorate;
}

void vcs_client_close(struct vcs_client *client)
{
}

int vcs_register_listener(struct vcs_listener **listener, const char *cluster, const char *name,
			  const struct vcs_listener_options *options,
			  const struct vcs_listener_ops *ops, void *arg, struct vcs_error *e)
{
	dprintf(world.calls[1], "join %s%s%s;", name, options->self_fence ? " self_fence" : "",
		options->storage_fence_ok ? " storage_fence_ok" : "");
	*listener = (struct vcs_listener *)&world;
	world.ops = ops;
	world.arg = arg;
	send_command(RECOVER);
	return options->level == VCS_LEVEL_USER ? 0 : -EINVAL;
}

int vcs_listener_fd(const struct vcs_listener *listener)
{
	return world.commands[0];
}

int vcs_listener_dispatch(struct vcs_listener *listener)
{
	struct vcs_group_member members[ARRAY_SIZE(world.joined_seq)];
	const struct vcs_change change = {
		.members = members, .nr_members = ARRAY_SIZE(members), .local = &members[LOCAL - 1],
	};
	char command;

	for (size_t i = 0; i < ARRAY_SIZE(members); i++)
		members[i] = (struct vcs_group_member){
			.nodeid = i + 1, .joined_seq = world.joined_seq[i],
		};
	if (read(world.commands[0], &command, 1) != 1)
		return 0;
	if (command == RECOVER)
		world.ops->start(listener, &change, world.arg);
	else if (command == EVICT)
		world.ops->ended(listener, -ECONNABORTED, world.arg);
	else
		world.unmounted = true;
	return 0;
}

const struct vcs_error *vcs_listener_error(const struct vcs_listener *listener)
{
	static const struct vcs_error error = { .text = "evicted" };

	return &error;
}

int vcs_listener_stopped(struct vcs_listener *listener)
{
	return 0;
}

int vcs_listener_done(struct vcs_listener *listener, struct vcs_recovery_id id, int error)
{
	record_call("done");
	return 0;
}

int vcs_listener_set_dirty(struct vcs_listener *listener, bool dirty)
{
	record_call(dirty ? "dirty" : "clean");
	return 0;
}

int vcs_unregister_listener(struct vcs_listener *listener)
{
	record_call("leave");
	return 0;
}

void vcs_listener_close(struct vcs_listener *listener)
{
}

static void expect_calls(const char *expected)
{
	struct pollfd readable = { .fd = world.calls[0], .events = POLLIN };
	char calls[128] = "";

	for (size_t len = 0; len < strlen(expected) && !strncmp(calls, expected, len); len++)
		if (poll(&readable, 1, TIMEOUT_MS) != 1 || read(readable.fd, calls + len, 1) != 1)
			break;
	assert_string_equal(calls, expected);
}

static bool guard_allows(bool is_mount)
{
	struct writer writer = {
		.name = "guard", .path = "/dev/test", .is_mount = is_mount,
		.fd = pidfd_open(world.program, 0),
	};

	memcpy(&writer.super, &shared, sizeof(shared));
	assert_true(writer.fd >= 0);
	return start_holder(&writer);
}

static int setup(void **state)
{
	world = (typeof(world)){ .quorate = true, .joined_seq = { 6, 5, 7 } };
	memcpy(&world.on_disk, &shared, sizeof(shared));
	if (pipe2(world.commands, O_NONBLOCK) || pipe(world.calls))
		return -1;
	world.program = fork();
	if (!world.program) {
		pause();
		_exit(0);
	}
	return world.program < 0;
}

static int teardown(void **state)
{
	if (world.program)
		kill(world.program, SIGKILL);
	send_command(UNMOUNT);
	while (wait(NULL) > 0)
		;
	return 0;
}

static void test_claim_ends_after_the_program_and_its_writes(void **state)
{
	assert_true(guard_allows(false));
	send_command(RECOVER);
	expect_calls("join dlm:gfs;done;dirty;done;");
	kill(world.program, SIGTERM);
	expect_calls("sync;leave;");
}

static void test_eviction_kills_the_program(void **state)
{
	int status;

	assert_true(guard_allows(false));
	send_command(EVICT);
	expect_calls("join dlm:gfs;done;dirty;sync;leave;");
	assert_int_equal(waitpid(world.program, &status, WNOHANG), world.program);
	world.program = 0;
	assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
}

static void test_claim_of_a_mount_ends_with_the_unmount_or_a_reboot(void **state)
{
	assert_true(guard_allows(true));
	send_command(RECOVER);
	expect_calls("join dlm:gfs self_fence;done;dirty;done;");
	send_command(UNMOUNT);
	expect_calls("leave;");
}

static void test_storage_fence_suffices_on_a_reserved_disk(void **state)
{
	world.disk_is_reserved = true;
	assert_true(guard_allows(false));
	expect_calls("join dlm:gfs storage_fence_ok;");
}

static void test_only_the_oldest_claimant_may_write(void **state)
{
	for (size_t older = 0; older < ARRAY_SIZE(world.joined_seq); older += 2) {
		world.joined_seq[older] = 4;
		assert_false(guard_allows(false));
		expect_calls("join dlm:gfs;done;leave;");
		world.joined_seq[older] = 6;
	}
}

static void test_filesystem_that_changed_before_the_claim_is_refused(void **state)
{
	strcpy(world.on_disk.name, "new");
	assert_false(guard_allows(false));
	expect_calls("join dlm:gfs;done;dirty;leave;");

	strcpy(world.on_disk.name, shared.name);
	world.on_disk.uuid[0] = 1;
	assert_false(guard_allows(false));
}

static void test_node_without_quorum_is_refused(void **state)
{
	world.quorate = false;
	assert_false(guard_allows(false));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(test_claim_ends_after_the_program_and_its_writes),
		TEST(test_eviction_kills_the_program),
		TEST(test_claim_of_a_mount_ends_with_the_unmount_or_a_reboot),
		TEST(test_storage_fence_suffices_on_a_reserved_disk),
		TEST(test_only_the_oldest_claimant_may_write),
		TEST(test_filesystem_that_changed_before_the_claim_is_refused),
		TEST(test_node_without_quorum_is_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
