// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests the bootstrap record, which lists a cluster's previous members: which nodelists conflict
 * with it, and that a failed write leaves it intact.
 */
#include "lib/cluster/bootstrap_record.h"

#undef BOOTSTRAP_RECORD_DIR
#define BOOTSTRAP_RECORD_DIR	"state"
#include "lib/cluster/bootstrap_record.c"
#include <signal.h>
#include <stdlib.h>
#include <sys/resource.h>
#include "test.h"

#define FULL_LIST	"1@192.0.2.1 2@192.0.2.2 3@192.0.2.3"

static char directory[40];

static struct cluster_node nodes[8];

/* @text has entries "ID@ADDRESS" or "ID", separated by spaces. Returns their number. */
static size_t parse_nodes(const char *text)
{
	size_t nr = 0;

	for_each_word(word, text, " ") {
		nodes[nr] = (struct cluster_node){ .nodeid = atoi(strsep(&word, "@")) };
		assert_true(!word || link_addr_parse(nodes[nr].links, word));
		nr++;
	}
	return nr;
}

static bool update(const char *text)
{
	return bootstrap_record_update("alpha", nodes, parse_nodes(text));
}

/*
 * Returns the ID of a recorded node that the nodelist @text omits, 0 if there is none, or -1 if the
 * record is damaged.
 */
static int find_omitted_node(const char *text)
{
	struct cluster_node omitted = {};

	if (bootstrap_record_check("alpha", nodes, parse_nodes(text), &omitted) ==
	    BOOTSTRAP_RECORD_DAMAGED)
		return -1;
	return omitted.nodeid;
}

static void node_with_changed_id_or_address_is_reported_as_omitted(void **state)
{
	assert_int_equal(find_omitted_node("1@192.0.2.1"), 0);
	assert_true(update(FULL_LIST));
	assert_int_equal(find_omitted_node("3@192.0.2.3 4@192.0.2.4 2@192.0.2.2 1@192.0.2.1"), 0);
	assert_int_equal(find_omitted_node("1@192.0.2.1 2@192.0.2.2"), 3);
	assert_int_equal(find_omitted_node("1@192.0.2.1 2@192.0.2.3"), 2);
	assert_int_equal(find_omitted_node("1@192.0.2.1 2@192.0.2.3 3@192.0.2.2"), 2);
	assert_int_equal(find_omitted_node("1@192.0.2.1 2@192.0.2.9 3@192.0.2.3"), 2);
	assert_int_equal(find_omitted_node("1@192.0.2.1 4@192.0.2.2 3@192.0.2.3"), 2);
}

static void node_without_address_is_matched_by_id(void **state)
{
	assert_true(update("2@192.0.2.2 3@192.0.2.3 1"));
	assert_int_equal(find_omitted_node(FULL_LIST), 0);
	assert_int_equal(find_omitted_node("2@192.0.2.2 3@192.0.2.3"), 1);
	assert_int_equal(find_omitted_node("1@192.0.2.1 3@192.0.2.3 2"), 0);
	assert_int_equal(find_omitted_node("1@192.0.2.1 2@192.0.2.9 3@192.0.2.3 2"), 2);
}

static void equivalent_ipv6_notations_match(void **state)
{
	assert_true(update("1@2001:db8::a"));
	assert_int_equal(find_omitted_node("1@2001:0DB8:0::A"), 0);
}

static void damaged_record_is_an_error(void **state)
{
	static const char *const texts[] = {
		"", "boot", "boot\n", "boot\n1 192.0.2.1\n2 192.0", "boot\n1 192.0.2.1\nx\n",
		"boot\n1 192.0.2\n",
	};

	mkdir("state", 0755);
	for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
		assert_true(file_write_synced("state/alpha.bootstrapped", 0644, texts[i],
					      strlen(texts[i])));
		assert_int_equal(find_omitted_node("1@192.0.2.1"), -1);
		assert_false(bootstrap_record_predates_boot("alpha", nodes, 1));
	}
}

static void failed_write_keeps_the_old_record(void **state)
{
	struct rlimit limit;
	bool written;

	assert_true(update(FULL_LIST));
	signal(SIGXFSZ, SIG_IGN);
	getrlimit(RLIMIT_FSIZE, &limit);
	setrlimit(RLIMIT_FSIZE, &(struct rlimit){ 0, limit.rlim_max });
	written = update(FULL_LIST " 4@192.0.2.4");
	setrlimit(RLIMIT_FSIZE, &limit);
	assert_false(written);
	assert_int_equal(find_omitted_node("1@192.0.2.1 2@192.0.2.2"), 3);
}

static int enter_temp_dir(void **state)
{
	strcpy(directory, "/tmp/bootstrap_record_test.XXXXXX");
	return !mkdtemp(directory) || chdir(directory);
}

static int remove_temp_dir(void **state)
{
	return system("rm -rf state") || rmdir(directory);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, enter_temp_dir, remove_temp_dir)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(node_with_changed_id_or_address_is_reported_as_omitted),
		TEST(node_without_address_is_matched_by_id),
		TEST(equivalent_ipv6_notations_match),
		TEST(damaged_record_is_an_error),
		TEST(failed_write_keeps_the_old_record),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
