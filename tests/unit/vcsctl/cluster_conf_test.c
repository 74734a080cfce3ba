// SPDX-License-Identifier: GPL-2.0-only
/* Tests parsing of the cluster configuration file, and matching the local host to a node. */
#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>
#include "vcsctl/config/conf.h"
#include "test.h"

#define THREE_NODES \
	"[cluster]\nwait_for_all = 1\n" \
	"[node 1]\nname = a\naddress = 192.0.2.1\n" \
	"[node 2]\nname = b.example.org\naddress = 192.0.2.2\nvotes = 2\n" \
	"[node 30]\nname = c\naddress = 2001:db8::3\nport = 99\n"

static int parse_conf(struct conf *conf, const char *text)
{
	*conf = (struct conf){ .path = "x.conf" };
	return conf_parse(conf, text);
}

static void valid_file_is_parsed(void **state)
{
	struct conf conf;

	(void)state;
	assert_int_equal(parse_conf(&conf, THREE_NODES), 0);
	assert_string_equal(conf.provider, "cman");
	assert_int_equal(conf.nr_options, 1);
	assert_string_equal(conf.options[0].text, "wait_for_all=1");
	assert_int_equal(conf.nr_nodes, 3);
	assert_int_equal(conf.nodes[0].votes, 1);
	assert_int_equal(conf.nodes[1].votes, 2);
	assert_int_equal(conf.nodes[2].nodeid, 30);
	assert_int_equal(conf.nodes[2].port, 99);
	assert_int_equal(conf.nodes[2].links[0].family, AF_INET6);
	conf_free(&conf);
	assert_int_equal(parse_conf(&conf, "[cluster]\nprovider=userbridge\n"), 0);
	assert_true(conf.no_key);
	conf_free(&conf);
}

static void option_case_matters_only_to_a_separately_installed_provider(void **state)
{
	const char *text = "[cluster]\nFence=manual\nMotto=a\nprovider=other\n";
	struct conf conf;

	assert_int_equal(parse_conf(&conf, text), 0);
	assert_string_equal(conf.options[0].text, "fence=manual");
	assert_string_equal(conf.options[1].text, "Motto=a");
	conf_free(&conf);
}

static const struct {
	const char *text, *error;
} invalid_files[] = {
	{ "", "x.conf:0: no nodes defined" },
	{ "name = a\n", "x.conf:1: \"name\" is outside any section" },
	{ "[nodes]\n", "x.conf:1: unknown section [nodes]" },
	{ "[node x]\n", "x.conf:1: [node x]: the node ID must be" },
	{ "[node 0]\n", "x.conf:1: [node 0]: the node ID must be" },
	{ "[node -1]\n", "x.conf:1: [node -1]: the node ID must be" },
	{ "[node 4294967296]\n", "x.conf:1: [node 4294967296]: the node ID" },
	{ THREE_NODES "[node 2]\n",
	  "x.conf:14: duplicate section [node 2] (b.example.org), first defined on line 6" },
	{ THREE_NODES "[node 4]\n", "x.conf:14: [node 4] has no address" },
	{ THREE_NODES "[node 4]\naddress=192.0.2.1\n",
	  "x.conf:14: [node 4] has the same address as [node 1] (a): 192.0.2.1" },
	{ THREE_NODES "[node 4]\naddress=192.0.2.4\nname=A\n",
	  "x.conf:14: [node 4] has the same name as [node 1]" },
	{ THREE_NODES "address = 192.0.2.9\n", "x.conf:14: duplicate key \"address\"" },
	{ THREE_NODES "[node 4]\naddress=192.0.2.4\nlink1=192.0.2.1\n",
	  "x.conf:14: [node 4] has the same address as [node 1] (a): 192.0.2.1" },
	{ THREE_NODES "link3 = 2001:db8::3\n", "x.conf:10: [node 30] (c) has the same address on" },
	{ THREE_NODES "link1 = 10.0.0.1\nlink1 = 10.0.0.2\n", "x.conf:15: duplicate key" },
	{ THREE_NODES "link4 = 10.0.0.1\n", "x.conf:14: unknown key" },
	{ THREE_NODES "votes = many\n", "x.conf:14: votes: expected a number" },
	{ THREE_NODES "addr = 1\n", "x.conf:14: unknown key \"addr\" in [node 30]" },
	{ "[node 1]\naddress = node1\n", "x.conf:2: address: \"node1\" is not a valid IP" },
	{ THREE_NODES "[cluster]\n", "x.conf:14: duplicate section [cluster]" },
	{ "[cluster]\npeers=1\n", "x.conf:2: \"peers\" is not allowed here" },
	{ "[cluster]\nnodeid=1\n", "x.conf:2: \"nodeid\" is node-specific" },
	{ "[cluster]\nkey=abc\n", "x.conf:2: the cluster key belongs in a separate file, " },
	{ "[cluster]\ndead_threshold=9\ndead_threshold=9\n",
	  "x.conf:3: duplicate key \"dead_threshold\"" },
	{ "[cluster]\ndead_threshold=9,stall_timeout=9\n",
	  "x.conf:2: the value of \"dead_threshold\" is empty or contains a comma" },
	{ "[cluster]\ndead\n", "x.conf:2: expected [section] or key = value" },
};

static void invalid_file_is_rejected(void **state)
{
	struct conf conf;
	size_t i;

	(void)state;
	for (i = 0; i < sizeof(invalid_files) / sizeof(*invalid_files); i++) {
		assert_int_equal(parse_conf(&conf, invalid_files[i].text), EINVAL);
		if (strncmp(conf.error, invalid_files[i].error, strlen(invalid_files[i].error)))
			fail_msg("got \"%s\", expected \"%s\"", conf.error,
				 invalid_files[i].error);
		conf_free(&conf);
	}
}

static const struct {
	const char *name, *addrs[3];
	uint32_t nodeid;	/* 0: no match */
} hosts[] = {
	{ "x", { "192.0.2.1" }, 1 },
	{ "x", { "192.0.2.1", "10.0.0.1" }, 1 },	/* matched by address */
	{ "a", { "192.0.2.1" }, 1 },
	{ "x", { "2001:db8::3" }, 30 },
	{ "b", { "10.0.0.1" }, 2 },
	{ "b.example.org", { NULL }, 2 },
	{ "b.example.com", { NULL }, 0 },
	{ "A", { NULL }, 1 },
	{ "x", { "10.0.0.1" }, 0 },
	{ "", { NULL }, 0 },
	{ "b", { "192.0.2.1", "192.0.2.2" }, 2 },	/* the name breaks the tie */
	{ "c", { "192.0.2.1", "192.0.2.2" }, 0 },
};

static const struct cluster_node *find_host(const char *name, const char *const *texts,
					    struct strbuf *error)
{
	struct link_addr addrs[3];
	static struct conf conf;
	size_t nr = 0;

	assert_int_equal(parse_conf(&conf, THREE_NODES), 0);
	for (; texts[nr]; nr++)
		assert_true(link_addr_parse(&addrs[nr], texts[nr]));
	return conf_find_host(&conf, name, addrs, nr, error);
}

static void host_is_matched_to_node_by_address_or_name(void **)
{
	for_each_of(host, hosts) {
		DEFINE_STRBUF(error);
		const struct cluster_node *node = find_host(host->name, host->addrs, &error);

		if ((node ? node->nodeid : 0) != host->nodeid)
			fail_msg("hosts[%td] is not node %u: %s", host - hosts, host->nodeid,
				 strbuf_text(&error));
		if (!node)
			assert_non_null(strstr(error.text, "1 = 192.0.2.1 a, 2 ="));
	}
}

static void host_whose_name_and_address_match_different_nodes_is_refused(void **)
{
	DEFINE_STRBUF(error);

	assert_null(find_host("b", (const char *[]){ "192.0.2.1", NULL }, &error));
	assert_non_null(strstr(error.text, "name of [node 2] (b.example.org) but the address"));
	assert_non_null(strstr(error.text, "192.0.2.1 of [node 1] (a)"));
}

static void invalid_text_keeps_the_contents(void **)
{
	DEFINE_CONF(conf);

	assert_int_equal(parse_conf(&conf, THREE_NODES), 0);
	assert_int_equal(conf_parse(&conf, "[cluster]\nport = 1\n[node 7]\n"), EINVAL);
	assert_int_equal(conf.nr_nodes, 3);
	assert_null(conf_option(&conf, "port"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(valid_file_is_parsed),
		cmocka_unit_test(option_case_matters_only_to_a_separately_installed_provider),
		cmocka_unit_test(invalid_file_is_rejected),
		cmocka_unit_test(invalid_text_keeps_the_contents),
		cmocka_unit_test(host_is_matched_to_node_by_address_or_name),
		cmocka_unit_test(host_whose_name_and_address_match_different_nodes_is_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
