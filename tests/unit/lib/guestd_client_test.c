// SPDX-License-Identifier: GPL-2.0-only
/* Tests the insertion of node names into the texts of vcs-guestd. */
#include <stdlib.h>
#include "lib/guestd_client.h"
#include "test.h"

static void print_name(FILE *out, uint32_t nodeid, void *prefix)
{
	fprintf(out, "%s%u", (char *)prefix, nodeid);
}

static void only_complete_placeholders_are_replaced(void **state)
{
	static const struct {
		const char *text, *expanded;
	} cases[] = {
		{ "", "" },
		{ "{node 2} failed", "host2 failed" },
		{ "from {node 1} to {node 4294967295}", "from host1 to host4294967295" },
		{ "node 2 {node} {node 3", "node 2 {node} {node 3" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		char *text = guestd_expand_nodes(cases[i].text, print_name, "host");

		assert_string_equal(text, cases[i].expanded);
		free(text);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_complete_placeholders_are_replaced),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
