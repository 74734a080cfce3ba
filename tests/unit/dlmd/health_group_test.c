// SPDX-License-Identifier: GPL-2.0-only
/* When the local node counts as a member of the health group. */
#include "vcs-dlmd/health_group.c"
#include "test.h"

int __wrap_vcs_group_dispatch(struct vcs_group *g)
{
	return mock_type(int);
}

int __wrap_vcs_group_leave(struct vcs_group *g)
{
	return 0;
}

void __wrap_vcs_group_close(struct vcs_group *g)
{
}

static void start_recovery(void)
{
	static const struct vcs_group_member member = { .nodeid = 1, .incarnation = 8 };

	on_start(NULL, &(struct vcs_group_change){
		.recovery_seq = 1, .local = 1, .members = &member, .nr_members = 1,
	}, NULL);
}

/* D5: until the node has joined again, a new claim on direct I/O does not see it. */
static void join_is_agreed_only_until_the_node_leaves(void **state)
{
	assert_false(health_group_join_is_agreed());
	start_recovery();
	assert_true(health_group_join_is_agreed());
	will_return(__wrap_vcs_group_dispatch, -ESTALE);
	dispatch_group();
	assert_false(health_group_join_is_agreed());
	start_recovery();
	assert_true(health_group_join_is_agreed());
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(join_is_agreed_only_until_the_node_leaves),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
