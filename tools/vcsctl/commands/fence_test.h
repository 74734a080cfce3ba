/* SPDX-License-Identifier: GPL-2.0-only */
/* "vcsctl fence test". Except for remote_run(), the functions return an exit code. */
#ifndef VCSCTL_FENCE_TEST_H
#define VCSCTL_FENCE_TEST_H

#include "lib/fence/conf.h"
#include "lib/fence/record.h"
#include "vcsctl/config/conf.h"
#include "vcsctl/model/query.h"

#define REMOTE_UNKNOWN		255	/* ssh failed, so the remote exit status is unknown */
#define RETURN_TIMEOUT_MIN	15	/* time allowed for the target to boot */
#define RETURN_TIMEOUT_MS	(RETURN_TIMEOUT_MIN * 60000)

struct fence_test {
	struct vcsctl *ctl;
	const char *cluster;
	const struct conf *conf;
	const struct cluster_node *self, *node;
	const char *label;	/* of @node, the target */
};

/* fence_test_device.c. @name may be NULL. */
int test_fence_device(const struct fence_test *test, const struct target *target, const char *name);
/* fence_test_reserve.c */
int test_reservations(const struct fence_test *test);

/* fence_test_steps.c */

/* Run a shell command on @node, by ssh unless it is this one. Returns its exit status. */
[[nodiscard, gnu::format(printf, 3, 4)]]
int remote_run(const struct fence_test *test, const struct cluster_node *node, const char *fmt,
	       ...);
/* Has the user confirm the test, and keeps other tests out until this process exits. */
[[nodiscard]] int confirm_and_lock_test(const struct fence_test *test);
[[nodiscard]] int check_quorum_without_target(const struct fence_test *test);
/* The node stays a member, so that its shared logical volumes remain active. */
[[nodiscard]] int unmount_on_target(const struct fence_test *test);
[[nodiscard]] int record_passed_test(const struct fence_test *test, uint64_t digest);

#endif
