// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests that vcs-pathd skips the check of reservation keys against the nodelist only if the
 * provider has no nodelist (reserve.rst, R7).
 */
#include <errno.h>
#include <libvcs.h>
#include "vcs-pathd/nodes.h"
#include "test.h"

static int nodelist_error;

int __wrap_vcs_client_open(struct vcs_client **client, struct vcs_error *e)
{
	*client = NULL;
	return 0;
}

void __wrap_vcs_client_close(struct vcs_client *client)
{
}

void __wrap_vcs_client_begin(struct vcs_client *client, enum vcs_cmd cmd)
{
}

void __wrap_vcs_client_put_string(struct vcs_client *client, enum vcs_attr attr, const char *value)
{
}

int __wrap_vcs_client_dump(struct vcs_client *client, vcs_message_fn fn, void *arg)
{
	return 0;
}

int __wrap_vcs_client_call(struct vcs_client *client, vcs_message_fn fn, void *arg)
{
	return nodelist_error;
}

static void r7_key_check_is_skipped_only_if_provider_has_no_nodelist(void **state)
{
	static struct node_set set;

	assert_int_equal(query_node_set(&set, "alpha"), 0);
	assert_true(set.has_nodelist);
	nodelist_error = -EOPNOTSUPP;
	assert_int_equal(query_node_set(&set, "alpha"), 0);
	assert_false(set.has_nodelist);
	nodelist_error = -ENOBUFS;
	assert_int_equal(query_node_set(&set, "alpha"), -ENOBUFS);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(r7_key_check_is_skipped_only_if_provider_has_no_nodelist),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
