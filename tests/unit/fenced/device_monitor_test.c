// SPDX-License-Identifier: GPL-2.0-only
/* Tests which fence devices of a running node are queried, and when (safety.rst, S10). */
#include "vcs-fenced/device_monitor.c"
#include "test.h"

static const struct device *queried;
static void (*query_done)(void *arg, const struct fence_outcome *outcome);
static const char *incarnation;

struct fence_run *__wrap_fence_run_start(struct loop *loop, const struct fence_order *order)
{
	queried = &order->target->devices[__builtin_ctzll(order->devices)];
	query_done = order->done;
	return NULL;
}

const char *__wrap_distrust_lookup(const char *cluster, uint32_t nodeid,
				   const struct device *device)
{
	return NULL;
}

void __wrap_target_free(struct target *target)
{
}

/* The local node is node 1. Reading any other sysfs attribute returns @incarnation. */
bool __wrap_file_read_line(char *line, size_t size, const char *format, ...)
{
	return snprintf(line, size, "%s", strstr(format, "local_node") ? "1" : incarnation);
}

static void every_power_fence_device_is_queried(void **state)
{
	const struct fence_outcome on = { .power = POWER_ON };
	struct device devices[3] = { [1].storage = 1 };
	struct target target = { .devices = devices, .nr_devices = ARRAY_SIZE(devices) };
	struct fenced fenced = { 0 };

	monitor.fenced = &fenced;
	monitor.target = &target;
	start_next_device_check();
	assert_ptr_equal(queried, &devices[0]);
	query_done(NULL, &on);
	assert_ptr_equal(queried, &devices[2]);
	query_done(NULL, &on);
	assert_null(monitor.target);
}

/* A rejoined node may have been recabled, so its fence devices are checked again. */
static void devices_of_a_rejoined_node_are_checked_again(void **state)
{
	struct member old = { "alpha", .nodeid = 3, .incarnation = "a1", .checked_ms = 1000 };
	struct member member;

	monitor.members = &old;
	monitor.nr_members = 1;
	incarnation = "a1";
	assert_true(read_member_from_sysfs("/sys/cluster/alpha/nodes/3", &member));
	assert_int_equal(member.checked_ms, 1000);
	incarnation = "a2";
	assert_true(read_member_from_sysfs("/sys/cluster/alpha/nodes/3", &member));
	assert_int_equal(member.checked_ms, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_power_fence_device_is_queried),
		cmocka_unit_test(devices_of_a_rejoined_node_are_checked_again),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
