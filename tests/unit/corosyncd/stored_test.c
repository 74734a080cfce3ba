// SPDX-License-Identifier: GPL-2.0-only
/* vcs-corosyncd reads the nodelist files of earlier releases. */
#include "vcs-corosyncd/config.h"
#include "fixture.h"

static void nodelists_of_earlier_releases_are_read(void **state)
{
	static const char *const names[] = {
		"0.5.0/var/lib/vcs/corosync.nodelist", "1.0.0-rc1/var/lib/vcs/corosync.nodelist",
	};
	static struct cman_config config;
	u8 data[NODELIST_FILE_MAX];

	for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
		size_t len = fixture_read(names[i], data, sizeof(data), 0);

		assert_true(nodelist_decode(&config, data, len, 0));
		assert_int_equal(config.nodes.version, 2);
		assert_int_equal(cman_sum_votes(&config.nodes, cman_indexes_below(4)), 3);
		assert_true(cman_nodeid_is_deleted(&config.nodes, 4));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(nodelists_of_earlier_releases_are_read),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
