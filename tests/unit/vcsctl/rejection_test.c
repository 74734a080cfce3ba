// SPDX-License-Identifier: GPL-2.0-only
/* Tests that a command fails and reports the reason if a listener group rejects the local node. */
#include <errno.h>
#include "vcsctl/cluster_lock.h"
#include "world.h"

static int try_cluster_lock(struct vcsctl *ctl, int argc, char **argv)
{
	struct cluster_lock lock;

	return cluster_lock_try(ctl, &lock, "alpha", "lock");
}

static void cluster_lock_fails_if_group_is_full(void **state)
{
	static const struct vcsctl_cmd cmd = { .name = "fence test", .run = try_cluster_lock };

	world.rejection = -ENOSPC;
	assert_int_equal(vcsctl(&cmd, "", ""), VCSCTL_ERROR);
	assert_output("cluster-wide lock for \"vcsctl fence test\": the group is full");
}

static void vcsctl_run_fails_if_group_has_another_level(void **state)
{
	world.rejection = -EINVAL;
	assert_int_equal(vcsctl(&cmd_run, "--group web alpha -- true", ""), VCSCTL_ERROR);
	assert_output("cannot join the group web: the group has a different level");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(cluster_lock_fails_if_group_is_full, world_setup),
		cmocka_unit_test_setup(vcsctl_run_fails_if_group_has_another_level, world_setup),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
