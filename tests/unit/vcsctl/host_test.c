// SPDX-License-Identifier: GPL-2.0-only
/* Tests how a host remembers its node ID when the nodelist has no host names. */
#include <stdio.h>
#include <sys/stat.h>
#include "vcsctl/config/conf.h"
#include "test.h"

static char record[16];

/* Without /proc, the process is assumed to be in the initial network namespace. */
int __wrap_stat(const char *path, struct stat *status)
{
	return -1;
}

int __wrap_mkdir(const char *path, mode_t mode)
{
	return 0;
}

int64_t __wrap_file_read_number(int64_t, const char *, ...)
{
	return atoi(record);
}

int __wrap_file_replace(const char *path, const void *data, size_t len)
{
	snprintf(record, sizeof(record), "%.*s", (int)len, (const char *)data);
	return 0;
}

static void host_cannot_change_node_id_while_old_id_is_configured(void **state)
{
	struct cluster_node nodes[] = { { .nodeid = 2 }, { .nodeid = 3 } };
	const struct conf conf = { .cluster = "alpha", .nodes = nodes, .nr_nodes = 2 };

	assert_int_equal(check_and_save_nodeid(&conf, &nodes[0]), VCSCTL_OK);
	assert_int_equal(check_and_save_nodeid(&conf, &nodes[1]), VCSCTL_ERROR);
	assert_int_equal(check_and_save_nodeid(&conf, &nodes[0]), VCSCTL_OK);
	/* The host was removed and added again. */
	nodes[0].nodeid = 4;
	assert_int_equal(check_and_save_nodeid(&conf, &nodes[0]), VCSCTL_OK);
	assert_string_equal(record, "4\n");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(host_cannot_change_node_id_while_old_id_is_configured),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
