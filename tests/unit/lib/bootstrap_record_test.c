// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests which nodelists the bootstrap record refuses, and how the record survives a failed write.
 */
#include "lib/bootstrap_record.h"

#undef BOOTSTRAP_RECORD_DIR
#define BOOTSTRAP_RECORD_DIR	"state"
#include "lib/bootstrap_record.c"
#include <signal.h>
#include <stdlib.h>
#include <sys/resource.h>
#include "test.h"

#define FULL_LIST	"1@192.0.2.1 2@192.0.2.2 3@192.0.2.3"

static char directory[40];

/* @text: entries of the form "ID@ADDRESS" or "ID", separated by spaces */
static const struct bootstrap_nodes *parse_list(const char *text)
{
	static struct bootstrap_nodes list;
	char address[INET6_ADDRSTRLEN];
	uint32_t nodeid;

	for (list.nr = 0; text; text = strchr(text + 1, ' ')) {
		*address = '\0';
		assert_true(sscanf(text, "%u@%45s", &nodeid, address) > 0);
		bootstrap_nodes_add(&list, nodeid, address);
	}
	return &list;
}

/* Returns the ID of the node that @text omits, 0 if there is none, or -1 for a damaged record. */
static int find_omitted(const char *text)
{
	struct bootstrap_node omitted = { 0 };

	if (bootstrap_record_check("alpha", parse_list(text), &omitted) == BOOTSTRAP_RECORD_DAMAGED)
		return -1;
	return omitted.nodeid;
}

static void each_node_must_keep_its_id_and_address(void **state)
{
	assert_int_equal(find_omitted("1@192.0.2.1"), 0);
	assert_true(bootstrap_record_update("alpha", parse_list(FULL_LIST)));
	assert_int_equal(find_omitted("3@192.0.2.3 4@192.0.2.4 2@192.0.2.2 1@192.0.2.1"), 0);
	assert_int_equal(find_omitted("1@192.0.2.1 2@192.0.2.2"), 3);
	assert_int_equal(find_omitted("1@192.0.2.1 2@192.0.2.3"), 2);
	assert_int_equal(find_omitted("1@192.0.2.1 2@192.0.2.3 3@192.0.2.2"), 2);
	assert_int_equal(find_omitted("1@192.0.2.1 2@192.0.2.9 3@192.0.2.3"), 2);
	assert_int_equal(find_omitted("1@192.0.2.1 4@192.0.2.2 3@192.0.2.3"), 2);
}

static void local_node_needs_no_address(void **state)
{
	assert_true(bootstrap_record_update("alpha", parse_list("2@192.0.2.2 3@192.0.2.3 1")));
	assert_int_equal(find_omitted(FULL_LIST), 0);
	assert_int_equal(find_omitted("2@192.0.2.2 3@192.0.2.3"), 1);
	assert_int_equal(find_omitted("1@192.0.2.1 3@192.0.2.3 2"), 0);
	assert_int_equal(find_omitted("1@192.0.2.1 2@192.0.2.9 3@192.0.2.3 2"), 2);
}

static void spelling_of_an_address_does_not_matter(void **state)
{
	assert_true(bootstrap_record_update("alpha", parse_list("1@2001:db8::a")));
	assert_int_equal(find_omitted("1@2001:0DB8:0::A"), 0);
}

static void damaged_record_is_an_error(void **state)
{
	static const char *const texts[] = {
		"", "boot", "boot\n", "boot\n1 192.0.2.1\n2 192.0", "boot\n1 192.0.2.1\nx\n",
	};

	mkdir("state", 0755);
	for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
		assert_true(file_write_new("state/alpha.bootstrapped", 0644, texts[i],
					   strlen(texts[i])));
		assert_int_equal(find_omitted("1@192.0.2.1"), -1);
		assert_false(bootstrap_record_predates_boot("alpha", parse_list("1@192.0.2.1")));
	}
}

static void failed_write_keeps_the_old_record(void **state)
{
	struct rlimit limit;
	bool written;

	assert_true(bootstrap_record_update("alpha", parse_list(FULL_LIST)));
	signal(SIGXFSZ, SIG_IGN);
	getrlimit(RLIMIT_FSIZE, &limit);
	setrlimit(RLIMIT_FSIZE, &(struct rlimit){ 0, limit.rlim_max });
	written = bootstrap_record_update("alpha", parse_list(FULL_LIST " 4@192.0.2.4"));
	setrlimit(RLIMIT_FSIZE, &limit);
	assert_false(written);
	assert_int_equal(find_omitted("1@192.0.2.1 2@192.0.2.2"), 3);
}

static int enter_directory(void **state)
{
	strcpy(directory, "/tmp/bootstrap_record_test.XXXXXX");
	return !mkdtemp(directory) || chdir(directory);
}

static int remove_directory(void **state)
{
	return system("rm -rf state") || rmdir(directory);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, enter_directory, remove_directory)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(each_node_must_keep_its_id_and_address),
		TEST(local_node_needs_no_address),
		TEST(spelling_of_an_address_does_not_matter),
		TEST(damaged_record_is_an_error),
		TEST(failed_write_keeps_the_old_record),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
