// SPDX-License-Identifier: GPL-2.0-only
/* Tests the configuration digests that "vcsctl check" compares between nodes. */
#include <stdlib.h>
#include <unistd.h>
#include "lib/sys/file.h"
#include "lib/sys/siphash.h"
#include "lib/cluster/digest.h"
#include "test.h"

#define ITEM(name)	(1U << CONFIG_ITEM_##name)

#define NODES		"[node 1]\naddress = 192.0.2.1\n[node 2]\naddress = 192.0.2.2\n"
#define CONF		"[cluster]\nport = 5441\ndisk = naa.1\ndisk = naa.2\n" NODES
#define KEY		"0123456789abcdef0123456789abcdef"
#define DEFAULT		"[default]\nagent = /bin/true\n"
#define DEVICES		"[node 1]\noption.ip = a\n[node 2]\noption.ip = b\n"
#define PASSWORD	"option.password = secret\n"
#define FENCE		DEFAULT "option.password = secret\n" DEVICES

static void write_file(const char *path, const char *text)
{
	if (text)
		assert_true(file_write_synced(path, 0600, text, strlen(text)));
}

/* Returns the digests of a cluster file, key file and fence.conf. NULL means a missing file. */
static struct config_digest compute_digest(const char *conf_text, const char *key,
					   const char *fence)
{
	char directory[] = "/tmp/digest_test.XXXXXX", path[64];
	struct config_digest digest;
	struct conf conf;
	bool valid;

	assert_non_null(mkdtemp(directory));
	snprintf(path, sizeof(path), "%s/alpha.conf", directory);
	assert_true(conf_init(&conf, path));
	write_file(conf.path, conf_text);
	write_file(conf.key_path, key);
	write_file(conf.fence_path, fence);
	valid = !conf_read(&conf);
	config_digest_compute(&digest, &conf, valid);
	conf_free(&conf);
	unlink(conf.path);
	unlink(conf.key_path);
	unlink(conf.fence_path);
	rmdir(directory);
	return digest;
}

static unsigned int diff_digests(struct config_digest a, struct config_digest b)
{
	unsigned int items = 0, i;

	for (i = 0; i < NR_CONFIG_ITEMS; i++)
		items |= (a.items[i] != b.items[i]) << i;
	return items;
}

/* The first value is from the reference implementation, the second from the SipHash paper. */
static void siphash_matches_the_test_vectors(void **state)
{
	const unsigned char bytes[] = { 0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15 };

	assert_int_equal(siphash(bytes, bytes, 0), 0x726fdb47dd0e0e31);
	assert_int_equal(siphash(bytes, bytes, 15), 0xa129ca6149be45e5);
}

static void cluster_file_edit_changes_only_the_affected_digest(void **state)
{
	static const struct {
		const char *text;
		unsigned int items;
	} edits[] = {
		{ "# comment\n" NODES "[cluster]\ndisk=naa.2\ndisk=naa.1\nport=5441\n", 0 },
		{ "[cluster]\nport = 5442\ndisk = naa.1\ndisk = naa.2\n" NODES, ITEM(OPTIONS) },
		{ "[cluster]\nport = 5441\ndisk = naa.1\n" NODES, ITEM(OPTIONS) },
		{ CONF "votes = 2\n", ITEM(NODELIST) },
		{ CONF "name = b\n", ITEM(NODELIST) },
		{ CONF "port = 1\n", ITEM(NODELIST) },
		{ CONF "[node 3]\naddress = 192.0.2.3\n", ITEM(NODELIST) },
		{ CONF "colour = red\n", ITEM(OPTIONS) | ITEM(NODELIST) },
	};

	for (size_t i = 0; i < ARRAY_SIZE(edits); i++)
		assert_int_equal(diff_digests(compute_digest(CONF, KEY, FENCE),
					      compute_digest(edits[i].text, KEY, FENCE)),
				 edits[i].items);
}

static void fence_conf_edit_changes_only_the_affected_digest(void **state)
{
	static const struct {
		const char *text;
		unsigned int items;
	} edits[] = {
		{ "# comment\n" DEVICES DEFAULT PASSWORD, 0 },
		{ FENCE "[node beta/2]\noption.ip = c\n", 0 },
		{ DEFAULT PASSWORD "[node 1]\noption.ip = b\n[node 2]\noption.ip = a\n",
		  ITEM(DEVICES) },
		{ FENCE "[node alpha/2]\noption.ip = c\n", ITEM(DEVICES) },
		{ FENCE "plug = 7\n", ITEM(DEVICES) },
		{ FENCE "type = storage\n", ITEM(DEVICES) },
		{ FENCE "option.key = a1\n", ITEM(DEVICES) },
		{ FENCE "agent = /bin/false\n", ITEM(DEVICES) },
		{ FENCE "timeout = 7\n", ITEM(DEVICES) },
		{ FENCE "retries = 7\n", ITEM(DEVICES) },
		{ FENCE "[daemon]\nclusters = beta\n", ITEM(DEVICES) },
		{ FENCE "option.password = other\n", ITEM(PASSWORDS) },
		{ NULL, ITEM(DEVICES) | ITEM(PASSWORDS) },
	};

	for (size_t i = 0; i < ARRAY_SIZE(edits); i++)
		assert_int_equal(diff_digests(compute_digest(CONF, KEY, FENCE),
					      compute_digest(CONF, KEY, edits[i].text)),
				 edits[i].items);
}

static void passwords_are_hashed_only_with_the_cluster_key(void **state)
{
	static const char *const other_keys[] = {
		"X123456789abcdef0123456789abcdef", "0123456789abcdef0123456789abcdeX", NULL,
	};

	for (size_t i = 0; i < ARRAY_SIZE(other_keys); i++)
		assert_int_equal(diff_digests(compute_digest(CONF, KEY, FENCE),
					      compute_digest(CONF, other_keys[i], FENCE)),
				 ITEM(KEY) | ITEM(DEVICES) | ITEM(PASSWORDS));
	assert_int_equal(diff_digests(compute_digest(CONF, NULL, FENCE),
				      compute_digest(CONF, NULL, DEFAULT DEVICES)), 0);
}

/* Sets the digest @item of the Nth node to the Nth digit of @values. */
static void set_digest_item(struct config_digest *digests, enum config_item item,
			    const char *values)
{
	for (size_t i = 0; values[i]; i++)
		digests[i].items[item] = values[i] - '0';
}

/* @expected has a character for each node: skipped (-), same (=), different (D) or missing (M). */
static struct digest_comparison assert_comparison(const struct config_digest *digests,
						  enum config_item item, const char *expected)
{
	struct digest_comparison result;
	char matches[8] = "";

	config_digest_compare(digests, strlen(expected), item, &result);
	for (size_t i = 0; expected[i]; i++)
		matches[i] = "-=DM"[result.matches[i]];
	assert_string_equal(matches, expected);
	return result;
}

static void nodes_are_compared_with_the_most_common_valid_digest(void **state)
{
	static const struct {
		const char *values, *matches;
		size_t reference;
		bool tie;
	} cases[] = {
		{ "111", "===", 0, false },
		{ "211", "D==", 1, false },
		{ "12", "=D", 0, true },
		{ "1233", "DD==", 2, false },
		{ "1221", "=DD=", 0, true },
		{ "001", "MM=", 2, false },
		{ "000", "===", 0, false },
	};
	struct digest_comparison result;
	struct config_digest digests[4];

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		set_digest_item(digests, CONFIG_ITEM_OPTIONS, cases[i].values);
		result = assert_comparison(digests, CONFIG_ITEM_OPTIONS, cases[i].matches);
		assert_int_equal(result.reference, cases[i].reference);
		assert_int_equal(result.tie, cases[i].tie);
	}
}

static void dependent_digests_of_a_differing_node_are_skipped(void **state)
{
	struct config_digest digests[5];

	set_digest_item(digests, CONFIG_ITEM_NODELIST, "01112");
	set_digest_item(digests, CONFIG_ITEM_KEY, "21111");
	set_digest_item(digests, CONFIG_ITEM_DEVICES, "32111");
	set_digest_item(digests, CONFIG_ITEM_PASSWORDS, "43211");
	assert_comparison(digests, CONFIG_ITEM_NODELIST, "-===D");
	assert_comparison(digests, CONFIG_ITEM_KEY, "D====");
	assert_comparison(digests, CONFIG_ITEM_DEVICES, "-D===");
	assert_comparison(digests, CONFIG_ITEM_PASSWORDS, "--D==");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(siphash_matches_the_test_vectors),
		cmocka_unit_test(cluster_file_edit_changes_only_the_affected_digest),
		cmocka_unit_test(fence_conf_edit_changes_only_the_affected_digest),
		cmocka_unit_test(passwords_are_hashed_only_with_the_cluster_key),
		cmocka_unit_test(nodes_are_compared_with_the_most_common_valid_digest),
		cmocka_unit_test(dependent_digests_of_a_differing_node_are_skipped),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
