// SPDX-License-Identifier: GPL-2.0-only
/* Tests "vcsctl link add" on node 1 of two. The only local address is 198.51.100.1. */
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "vcsctl/nodelist/nodelist.h"
#include "test.h"

static struct nodelist kernel_nodelist;
static char output[512];

void __wrap_nodelist_change_begin(struct change *change, struct vcsctl *ctl, char **argv)
{
	*change = (struct change){
		.ctl = ctl, .conf.cluster = "alpha", .nodelist = kernel_nodelist,
		.base_version = kernel_nodelist.config_version,
	};
}

uint32_t __wrap_resolve_node_or_exit(struct change *change, const char *name)
{
	return atoi(name);
}

int __wrap_nodelist_change_apply(struct change *change, change_edit_fn edit, void *arg)
{
	struct nodelist *next = &change->nodelist;
	int ret = edit(change, next, arg);

	if (!ret && memcmp(next->nodes, kernel_nodelist.nodes, sizeof(next->nodes))) {
		next->config_version += 2;
		kernel_nodelist = *next;
	}
	return ret;
}

int __wrap_nodelist_change_end(struct change *change, int ret)
{
	return ret;
}

const char *__wrap_get_node_label(const struct change *change, uint32_t nodeid)
{
	return "node";
}

bool __wrap_link_interface_find(struct link_interface *interface, const struct link_addr *addr)
{
	char text[INET6_ADDRSTRLEN];

	return !strcmp(link_addr_text(addr, text), "198.51.100.1");
}

/* Adds a link on which node 1 has the address @local. */
static int link_add(const char *local)
{
	char command[] = "add", first[32], second[] = "2=198.51.100.2";
	char *argv[4] = { command, first, second, NULL };
	FILE *real_stdout = stdout, *real_stderr = stderr;
	struct vcsctl ctl = { .cmd = &cmd_link_add };
	int ret;

	snprintf(first, sizeof(first), "1=%s", local);
	stdout = fmemopen(output, sizeof(output), "w");
	stderr = stdout;
	optind = 0;
	ret = cmd_link_add.run(&ctl, 3, argv);
	fclose(stdout);
	stdout = real_stdout;
	stderr = real_stderr;
	return ret;
}

static void local_node_must_have_its_address(void **state)
{
	assert_int_equal(link_add("198.51.100.9"), VCSCTL_USAGE);
	assert_non_null(strstr(output, "network interfaces has the address 198.51.100.9"));
	assert_int_equal(kernel_nodelist.config_version, 0);
}

static void repeated_command_reports_that_the_link_exists(void **state)
{
	assert_int_equal(link_add("198.51.100.1"), VCSCTL_OK);
	assert_non_null(strstr(output, "Added link 1 to alpha."));
	assert_int_equal(link_add("198.51.100.1"), VCSCTL_OK);
	assert_string_equal(output, "Link 1 of alpha already has these addresses.\n");
}

static int reset_nodelist(void **state)
{
	kernel_nodelist = (struct nodelist){ .self = 1, .nr = 2 };
	for (uint32_t i = 0; i < 2; i++)
		kernel_nodelist.nodes[i] = (struct nodelist_entry){
			.nodeid = i + 1, .state = VCS_NODELIST_ACTIVE, .has_stored = true,
		};
	return 0;
}

#define TEST(name) cmocka_unit_test_setup(name, reset_nodelist)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(local_node_must_have_its_address),
		TEST(repeated_command_reports_that_the_link_exists),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
