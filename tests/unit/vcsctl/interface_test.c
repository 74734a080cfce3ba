// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests the detection of bonds that fail over too slowly, and of interfaces that share a physical
 * port.
 */
#include <glob.h>
#include <stdio.h>
#include <string.h>
#include "vcsctl/interface.h"
#include "test.h"

/*
 * The settings of bond0, as "setting=value" lines. bond0 is a port of the bridge br0, and bonds
 * eth0 and eth1.
 */
static const char *settings;

bool __wrap_file_read_line(char *line, size_t len, const char *fmt, ...)
{
	char path[128], key[64];
	const char *value = NULL;
	va_list args;

	va_start(args, fmt);
	vsnprintf(path, sizeof(path), fmt, args);
	va_end(args);
	snprintf(key, sizeof(key), "%s=", strrchr(path, '/') + 1);
	if (strstr(path, "/bond0/"))
		value = strstr(settings, key);
	value = value ? value + strlen(key) : "";
	snprintf(line, len, "%.*s", (int)strcspn(value, "\n"), value);
	return *line;
}

int __wrap_glob(const char *pattern, int flags, void *on_error, glob_t *found)
{
	static char *paths[2];

	*found = (glob_t){ .gl_pathv = paths };
	if (strstr(pattern, "/br0/"))
		paths[found->gl_pathc++] = "/lower_bond0";
	if (strstr(pattern, "/bond0/")) {
		paths[found->gl_pathc++] = "/lower_eth0";
		paths[found->gl_pathc++] = "/lower_eth1";
	}
	return found->gl_pathc ? 0 : GLOB_NOMATCH;
}

void __wrap_globfree(glob_t *found)
{
}

static void slow_bond_failover_is_reported_with_a_remedy(void **state)
{
	static const struct {
		const char *settings;
		uint32_t timeout_ms;
		const char *advice;	/* NULL if the bond is fast enough */
	} cases[] = {
		{ "mode=802.3ad 4\nlacp_rate=slow 0\nmiimon=100", 4000, "set lacp_rate=fast" },
		{ "mode=802.3ad 4\nlacp_rate=fast 1", 1000, "bond0 can take 3 s to fail over" },
		{ "mode=802.3ad 4\nlacp_rate=fast 1", 4000, NULL },
		{ "mode=active-backup 1", 1000, "bond0 never fails over" },
		{ "mode=active-backup 1\nmiimon=100", 1000, NULL },
		{ "mode=active-backup 1\nmiimon=100\ndowndelay=900", 1000, "downdelay=0" },
		{ "mode=active-backup 1\narp_interval=500", 1000, "set arp_interval=100" },
		{ "mode=active-backup 1\narp_interval=100", 1000, NULL },
	};
	char advice[BOND_ADVICE_MAX];

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		settings = cases[i].settings;
		assert_int_equal(bond_failover_is_too_slow("br0", cases[i].timeout_ms, advice),
				 !!cases[i].advice);
		assert_true(!cases[i].advice || strstr(advice, cases[i].advice));
		assert_false(bond_failover_is_too_slow("eth2", cases[i].timeout_ms, advice));
	}
}

static void interfaces_sharing_a_physical_port_are_detected(void **state)
{
	char common[IF_NAMESIZE];

	assert_true(interfaces_overlap("br0", "eth1", common));
	assert_string_equal(common, "eth1");
	assert_false(interfaces_overlap("br0", "eth2", common));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(slow_bond_failover_is_reported_with_a_remedy),
		cmocka_unit_test(interfaces_sharing_a_physical_port_are_detected),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
