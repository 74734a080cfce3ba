// SPDX-License-Identifier: GPL-2.0-only
/* Tests parsing of cman's join options: accepted values, defaults and error messages. */
#include <linux/inet.h>
#include <linux/slab.h>
#include <net/ipv6.h>

#include "cman_plugin/options.h"
#include "suite.h"

static int parse_options(struct cman_join_opts *join, const char *text, char *errbuf,
			 size_t errbuf_len)
{
	const struct vcs_join_args args = { .options = text };

	return cman_join_opts_parse(join, &args, errbuf, errbuf_len);
}

static struct cman_join_opts *parse_valid_options(struct kunit *test, const char *text)
{
	struct cman_join_opts *join;
	char errbuf[256];

	join = test_alloc(test, sizeof(*join));
	KUNIT_ASSERT_EQ_MSG(test, 0,
			    parse_options(join, text, errbuf, sizeof(errbuf)),
			    "%s: %s", text, errbuf);
	KUNIT_EXPECT_STREQ(test, errbuf, "");
	return join;
}

static void expect_ipv4_peer(struct kunit *test, const struct cman_peer_option *peer,
			     u32 nodeid, const char *address, u16 port, u32 votes)
{
	KUNIT_EXPECT_EQ(test, peer->nodeid, nodeid);
	KUNIT_EXPECT_EQ(test, peer->addr[0].in.sin_family, AF_INET);
	KUNIT_EXPECT_EQ(test, peer->addr[0].in.sin_addr.s_addr, in_aton(address));
	KUNIT_EXPECT_EQ(test, ntohs(peer->addr[0].in.sin_port), port);
	KUNIT_EXPECT_EQ(test, peer->votes, votes);
}

static void peers_are_sorted_test(struct kunit *test)
{
	struct cman_join_opts *join =
		parse_valid_options(test, "nodeid=7,peers=9@10.0.0.9*3+3@10.0.0.3:99+7@10.0.0.7");

	KUNIT_EXPECT_EQ(test, join->nodeid, 7);
	KUNIT_ASSERT_EQ(test, join->nr_peers, 3);
	expect_ipv4_peer(test, &join->peers[0], 3, "10.0.0.3", 99, 1);
	expect_ipv4_peer(test, &join->peers[1], 7, "10.0.0.7", CMAN_PORT_DEFAULT, 1);
	expect_ipv4_peer(test, &join->peers[2], 9, "10.0.0.9", CMAN_PORT_DEFAULT, 3);
}

static void local_node_is_added_to_peers_test(struct kunit *test)
{
	struct cman_join_opts *join =
		parse_valid_options(test, "peers=1@10.0.0.1+3@10.0.0.3,nodeid=2,port=7000");

	KUNIT_ASSERT_EQ(test, join->nr_peers, 3);
	expect_ipv4_peer(test, &join->peers[0], 1, "10.0.0.1", 7000, 1);
	KUNIT_EXPECT_EQ(test, join->peers[1].nodeid, 2);
	KUNIT_EXPECT_EQ(test, join->peers[1].votes, 1);
	KUNIT_EXPECT_EQ(test, join->peers[1].addr[0].sa.sa_family, 0);
	expect_ipv4_peer(test, &join->peers[2], 3, "10.0.0.3", 7000, 1);
}

/* A node listens on the port in its own peers= entry, which overrides port=. */
static void own_peer_entry_overrides_port_option_test(struct kunit *test)
{
	struct cman_join_opts *join =
		parse_valid_options(test, "nodeid=1,peers=1@10.0.0.1:99+2@10.0.0.2,port=7000");

	KUNIT_EXPECT_EQ(test, join->port, 99);
	expect_ipv4_peer(test, &join->peers[1], 2, "10.0.0.2", 7000, 1);
	join = parse_valid_options(test, "nodeid=2,peers=1@10.0.0.1:99+2@10.0.0.2,port=7000");
	KUNIT_EXPECT_EQ(test, join->port, 7000);
	join = parse_valid_options(test, "nodeid=1,peers=1@[fd00::1]:99+2@[fd00::2]");
	KUNIT_EXPECT_EQ(test, join->port, 99);
}

static void ipv6_addresses_are_parsed_test(struct kunit *test)
{
	struct cman_join_opts *join =
		parse_valid_options(test,
				    "nodeid=1,peers=2@[fd00::2]:77*2+1@[fd00::1],bind=[fd00::1]");
	struct in6_addr addr;

	KUNIT_ASSERT_EQ(test, join->nr_peers, 2);
	KUNIT_ASSERT_EQ(test, 1, in6_pton("fd00::2", -1, addr.s6_addr, -1, NULL));
	KUNIT_EXPECT_EQ(test, join->peers[1].addr[0].in6.sin6_family, AF_INET6);
	KUNIT_EXPECT_TRUE(test, ipv6_addr_equal(&join->peers[1].addr[0].in6.sin6_addr, &addr));
	KUNIT_EXPECT_EQ(test, join->peers[1].addr[0].in6.sin6_port, htons(77));
	KUNIT_EXPECT_EQ(test, join->peers[1].votes, 2);
	KUNIT_EXPECT_EQ(test, join->bind.in6.sin6_family, AF_INET6);
}

static void multiple_links_per_peer_are_parsed_test(struct kunit *test)
{
	struct cman_join_opts *join =
		parse_valid_options(test, "nodeid=1,peers=1@10.0.0.1/[fd00::1]/10.1.0.1:77*2");
	const union cman_addr *addr = join->peers[0].addr;

	KUNIT_EXPECT_EQ(test, addr[1].sa.sa_family, AF_INET6);
	KUNIT_EXPECT_EQ(test, addr[1].in6.sin6_port, htons(77));
	KUNIT_EXPECT_EQ(test, addr[2].in.sin_addr.s_addr, htonl(0x0a010001));
	KUNIT_EXPECT_EQ(test, addr[3].sa.sa_family, 0);
	KUNIT_EXPECT_EQ(test, join->peers[0].votes, 2);
}

static void omitted_options_get_defaults_test(struct kunit *test)
{
	struct cman_join_opts *join = parse_valid_options(test, "nodeid=1,peers=2@10.0.0.2");

	KUNIT_EXPECT_EQ(test, join->port, CMAN_PORT_DEFAULT);
	KUNIT_EXPECT_EQ(test, join->heartbeat_ms, 100);
	KUNIT_EXPECT_EQ(test, join->dead_threshold, 10);
	KUNIT_EXPECT_EQ(test, join->two_node, 0);
	KUNIT_EXPECT_EQ(test, join->wait_for_all, 0);
	KUNIT_EXPECT_EQ(test, join->reboot_fences, 0);
	KUNIT_EXPECT_FALSE(test, join->no_auth);
	KUNIT_EXPECT_EQ(test, join->bind.sa.sa_family, 0);
}

/* Explicit options override the profile, regardless of their order. */
static void explicit_options_override_profile_test(struct kunit *test)
{
	struct cman_join_opts *join;

	join = parse_valid_options(test, "nodeid=1,peers=2@10.0.0.2,profile=fast");
	KUNIT_EXPECT_EQ(test, join->heartbeat_ms, 20);
	KUNIT_EXPECT_EQ(test, join->dead_threshold, 12);
	join = parse_valid_options(test, "nodeid=1,peers=2@10.0.0.2,profile=virtual");
	/* A snapshot can pause a virtual machine for two seconds. */
	KUNIT_EXPECT_GT(test, join->heartbeat_ms * join->dead_threshold, 2500);
	join = parse_valid_options(test, "nodeid=1,peers=2@10.0.0.2,profile=fast,dead_threshold=5");
	KUNIT_EXPECT_EQ(test, join->heartbeat_ms, 20);
	KUNIT_EXPECT_EQ(test, join->dead_threshold, 5);
	join = parse_valid_options(test, "nodeid=1,heartbeat=50,peers=2@10.0.0.2,profile=fast");
	KUNIT_EXPECT_EQ(test, join->heartbeat_ms, 50);
	KUNIT_EXPECT_EQ(test, join->dead_threshold, 12);
}

static void two_node_implies_wait_for_all_test(struct kunit *test)
{
	struct cman_join_opts *join;

	join = parse_valid_options(test, "nodeid=1,peers=2@10.0.0.2,two_node=1");
	KUNIT_EXPECT_EQ(test, join->two_node, 1);
	KUNIT_EXPECT_EQ(test, join->wait_for_all, 1);
	join = parse_valid_options(test, "nodeid=1,peers=2@10.0.0.2,two_node=1,wait_for_all=0");
	KUNIT_EXPECT_EQ(test, join->wait_for_all, 0);
}

static const struct bad_texts {
	const char *text;
	const char *expected;	/* must appear in the error message */
} bad_texts[] = {
	{ "", "nodeid=" },
	{ "nodeid=1", "peers=" },
	{ "peers=2@10.0.0.2", "nodeid=" },
	{ "nodeid=0,peers=2@10.0.0.2", "nodeid=0" },
	{ "nodeid=one,peers=2@10.0.0.2", "nodeid=one" },
	{ "nodeid=1x,peers=2@10.0.0.2", "nodeid=1x" },
	{ "nodeid=-1,peers=2@10.0.0.2", "nodeid=-1" },
	{ "nodeid=4294967296,peers=2@10.0.0.2", "nodeid=4294967296" },
	{ "nodeid=1,nodeid=1,peers=2@10.0.0.2", "nodeid=1" },
	{ "nodeid=1,peers=2@10.0.0.2,speed=9", "speed=9" },
	{ "nodeid=1,peers=2@10.0.0.2,two_node", "two_node" },
	{ "nodeid=1,peers=2@10.0.0.2,two_node=2", "two_node=2" },
	{ "nodeid=1,peers=2@10.0.0.2,wait_for_all=yes", "wait_for_all=yes" },
	{ "nodeid=1,peers=2@10.0.0.2,heartbeat=1", "heartbeat=1" },
	{ "nodeid=1,peers=2@10.0.0.2,heartbeat=99999", "heartbeat=99999" },
	{ "nodeid=1,peers=2@10.0.0.2,dead_threshold=2", "dead_threshold=2" },
	{ "nodeid=1,peers=2@10.0.0.2,fence_delay=", "fence_delay=" },
	{ "nodeid=1,peers=2@10.0.0.2,profile=slow", "profile=slow" },
	{ "nodeid=1,peers=2@10.0.0.2,auth=maybe", "auth=maybe" },
	{ "nodeid=1,peers=2@10.0.0.2,port=0", "port=0" },
	{ "nodeid=1,peers=2@10.0.0.2,port=65536", "port=65536" },
	{ "nodeid=1,peers=2@10.0.0.2,bind=here", "bind=here" },
	{ "nodeid=1,peers=2@10.0.0.2,bind=10.0.0.1:5", "bind=10.0.0.1:5" },
	{ "nodeid=1,peers=2@10.0.0.2,bind=[fd00::1]", "bind=" },
	{ "nodeid=1,peers=2@10.0.0.2+3@[fd00::3],bind=10.0.0.1", "node 3" },
	{ "nodeid=1,peers=", "peers=" },
	{ "nodeid=1,peers=2@", "2@" },
	{ "nodeid=1,peers=2@10.0.0", "2@10.0.0" },
	{ "nodeid=1,peers=2@10.0.0.256", "2@10.0.0.256" },
	{ "nodeid=1,peers=2@10.0.0.2:", "2@10.0.0.2:" },
	{ "nodeid=1,peers=2@10.0.0.2:0", "2@10.0.0.2:0" },
	{ "nodeid=1,peers=2@10.0.0.2:5:6", "2@10.0.0.2:5:6" },
	{ "nodeid=1,peers=2@10.0.0.2*", "2@10.0.0.2*" },
	{ "nodeid=1,peers=2@10.0.0.2*x", "2@10.0.0.2*x" },
	{ "nodeid=1,peers=2@10.0.0.2*1001", "2@10.0.0.2*1001" },
	{ "nodeid=1,peers=2@10.0.0.2x", "2@10.0.0.2x" },
	{ "nodeid=1,peers=0@10.0.0.2", "0@10.0.0.2" },
	{ "nodeid=1,peers=@10.0.0.2", "@10.0.0.2" },
	{ "nodeid=1,peers=2@host", "2@host" },
	{ "nodeid=1,peers=2@0.0.0.0", "2@0.0.0.0" },
	{ "nodeid=1,peers=2@224.0.0.1", "2@224.0.0.1" },
	{ "nodeid=1,peers=2@255.255.255.255", "2@255.255.255.255" },
	{ "nodeid=1,peers=2@[2001:db8::2", "2@[2001:db8::2" },
	{ "nodeid=1,peers=2@2001:db8::2", "2@2001:db8::2" },
	{ "nodeid=1,peers=2@[fe80::2]", "2@[fe80::2]" },
	{ "nodeid=1,peers=2@[ff02::1]", "2@[ff02::1]" },
	{ "nodeid=1,peers=2@[::]", "2@[::]" },
	{ "nodeid=1,peers=10.0.0.2", "10.0.0.2" },
	{ "nodeid=1,peers=2@10.0.0.2+", "peer \"\"" },
	{ "nodeid=1,peers=2@10.0.0.2+10.0.0.3", "10.0.0.3" },
	{ "nodeid=1,peers=2@10.0.0.2+2@10.0.0.3", "duplicate node ID 2" },
	{ "nodeid=1,peers=2@10.0.0.2+3@10.0.0.2", "same address" },
	{ "nodeid=1,peers=1@10.0.0.1*0+2@10.0.0.2*0", "vote" },
	{ "nodeid=1,peers=2@10.0.0.2+3@10.0.0.3,two_node=1", "two_node=1" },
	{ "nodeid=1,peers=2@10.0.0.2*2,two_node=1", "two_node=1" },
};

static void describe_invalid_option(const struct bad_texts *bad, char *desc)
{
	strscpy(desc, *bad->text ? bad->text : "(nothing)", KUNIT_PARAM_DESC_SIZE);
}

KUNIT_ARRAY_PARAM(bad, bad_texts, describe_invalid_option);

static void invalid_option_is_named_in_error_test(struct kunit *test)
{
	const struct bad_texts *bad = test->param_value;
	struct cman_join_opts *join;
	char errbuf[160];

	join = test_alloc(test, sizeof(*join));
	KUNIT_EXPECT_EQ(test, -EINVAL, parse_options(join, bad->text, errbuf, sizeof(errbuf)));
	KUNIT_EXPECT_NOT_NULL_MSG(test, strstr(errbuf, bad->expected),
				  "\"%s\" does not contain \"%s\"", errbuf, bad->expected);
}

static void too_many_peers_are_rejected_test(struct kunit *test)
{
	struct cman_join_opts *join;
	char errbuf[160];
	char *text;
	size_t size = 4096;
	int len, i;

	join = test_alloc(test, sizeof(*join));
	text = test_alloc(test, size);

	len = scnprintf(text, size, "nodeid=1,peers=1@10.0.0.1");
	for (i = 2; i <= CMAN_NODES_MAX; i++)
		len += scnprintf(text + len, size - len, "+%d@10.0.0.%d", i, i);
	KUNIT_EXPECT_EQ(test, 0, parse_options(join, text, errbuf, sizeof(errbuf)));
	KUNIT_EXPECT_EQ(test, join->nr_peers, CMAN_NODES_MAX);
	scnprintf(text + len, size - len, "+%d@10.0.0.%d", i, i);
	KUNIT_EXPECT_EQ(test, -EINVAL, parse_options(join, text, errbuf, sizeof(errbuf)));
	KUNIT_EXPECT_NOT_NULL(test, strstr(errbuf, "peers="));

	/* The limit on the number of nodes includes the local node, even if peers= omits it. */
	text[strlen("nodeid=")] = '9';
	text[len] = '\0';
	memmove(text + 8 + 1, text + 8, len - 8 + 1);
	text[8] = '9';
	KUNIT_EXPECT_EQ(test, -EINVAL, parse_options(join, text, errbuf, sizeof(errbuf)));
}

static void fill_nodelist_entry(struct vcs_nodelist_entry *node, u32 nodeid, const char *address)
{
	struct sockaddr_in6 *in6 = (struct sockaddr_in6 *)&node->addr[0];

	memset(node, 0, sizeof(*node));
	node->nodeid = nodeid;
	node->votes = 1;
	in6->sin6_family = AF_INET6;
	in6_pton(address, -1, in6->sin6_addr.s6_addr, -1, NULL);
}

/* A nodelist of 64 nodes with full-length addresses, followed by invalid nodelists. */
static void nodelist_argument_is_validated_test(struct kunit *test)
{
	struct vcs_join_args args = { .options = "nodeid=64,port=7000" };
	struct vcs_nodelist_entry *nodes;
	struct cman_join_opts *join;
	char errbuf[160], text[48];
	u32 i;

	join = test_alloc(test, sizeof(*join));
	nodes = test_alloc(test, (CMAN_NODES_MAX + 1) * sizeof(*nodes));
	for (i = 0; i <= CMAN_NODES_MAX; i++) {
		scnprintf(text, sizeof(text), "2001:db8:1234:5678:9abc:def0:1234:%x", 0x1001 + i);
		fill_nodelist_entry(&nodes[i], i + 1, text);
	}
	args.nodes = nodes;
	args.nr_nodes = CMAN_NODES_MAX;
	KUNIT_EXPECT_EQ(test, 0, cman_join_opts_parse(join, &args, errbuf, sizeof(errbuf)));
	KUNIT_EXPECT_STREQ(test, errbuf, "");
	KUNIT_ASSERT_EQ(test, join->nr_peers, CMAN_NODES_MAX);
	KUNIT_EXPECT_EQ(test, join->peers[63].nodeid, 64);
	KUNIT_EXPECT_EQ(test, join->peers[63].addr[0].in6.sin6_port, htons(7000));
	KUNIT_EXPECT_EQ(test, join->peers[63].addr[0].in6.sin6_addr.s6_addr[15], 0x40);

	args.nr_nodes++;
	KUNIT_EXPECT_EQ(test, -EINVAL, cman_join_opts_parse(join, &args, errbuf, sizeof(errbuf)));
	KUNIT_EXPECT_NOT_NULL(test, strstr(errbuf, "65 nodes"));

	args.nr_nodes = 2;
	args.options = "nodeid=1,peers=2@10.0.0.2";
	KUNIT_EXPECT_EQ(test, -EINVAL, cman_join_opts_parse(join, &args, errbuf, sizeof(errbuf)));
	KUNIT_EXPECT_NOT_NULL(test, strstr(errbuf, "peers="));

	args.options = "nodeid=1";
	nodes[1].votes = CMAN_VOTES_MAX + 1;
	KUNIT_EXPECT_EQ(test, -EINVAL, cman_join_opts_parse(join, &args, errbuf, sizeof(errbuf)));
	KUNIT_EXPECT_NOT_NULL(test, strstr(errbuf, "node 2"));
	fill_nodelist_entry(&nodes[1], 2, "fe80::2");
	KUNIT_EXPECT_EQ(test, -EINVAL, cman_join_opts_parse(join, &args, errbuf, sizeof(errbuf)));
	KUNIT_EXPECT_NOT_NULL(test, strstr(errbuf, "node 2"));
	nodes[1] = nodes[0];
	KUNIT_EXPECT_EQ(test, -EINVAL, cman_join_opts_parse(join, &args, errbuf, sizeof(errbuf)));
}

static struct kunit_case cman_options_cases[] = {
	KUNIT_CASE(peers_are_sorted_test),
	KUNIT_CASE(nodelist_argument_is_validated_test),
	KUNIT_CASE(local_node_is_added_to_peers_test),
	KUNIT_CASE(own_peer_entry_overrides_port_option_test),
	KUNIT_CASE(ipv6_addresses_are_parsed_test),
	KUNIT_CASE(multiple_links_per_peer_are_parsed_test),
	KUNIT_CASE(omitted_options_get_defaults_test),
	KUNIT_CASE(explicit_options_override_profile_test),
	KUNIT_CASE(two_node_implies_wait_for_all_test),
	KUNIT_CASE_PARAM(invalid_option_is_named_in_error_test, bad_gen_params),
	KUNIT_CASE(too_many_peers_are_rejected_test),
	{}
};

VCS_TEST_SUITE(cman_options, cman_options_cases);
