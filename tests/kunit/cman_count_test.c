// SPDX-License-Identifier: GPL-2.0-only
/* Votes and evidence: tables of cases. */
#include "../../cman_plugin/proto/detect.h"
#include "../../cman_plugin/proto/quorum.h"
#include "suite.h"

/* Nodes 1, 2, ... of the votes given. */
static struct cman_config *table(struct kunit *test, const char *votes)
{
	struct cman_config *config;

	config = test_alloc(test, sizeof(*config));
	for (; *votes; votes++)
		cman_nodelist_add(&config->nodes, config->nodes.nr + 1, *votes - '0');
	return config;
}

static void majority_test(struct kunit *test)
{
	const struct cman_nodelist *nodes = &table(test, "1203")->nodes;

	KUNIT_EXPECT_EQ(test, cman_majority(nodes, 0x1), 1);
	KUNIT_EXPECT_EQ(test, cman_majority(nodes, 0x2), 2);
	KUNIT_EXPECT_EQ(test, cman_majority(nodes, 0x3), 2);
	KUNIT_EXPECT_EQ(test, cman_majority(nodes, 0x9), 3);
	KUNIT_EXPECT_EQ(test, cman_votes(nodes, cman_configured_nodes(nodes)), 6);
	KUNIT_EXPECT_EQ(test, cman_votes(nodes, 0xa), 5);
	KUNIT_EXPECT_EQ(test, cman_votes(nodes, 0), 0);
}

static void full_table_test(struct kunit *test)
{
	struct cman_nodelist *nodes = &table(test, "")->nodes;
	u32 nodeid;

	for (nodeid = CMAN_NODES_MAX; nodeid; nodeid--)
		KUNIT_ASSERT_TRUE(test, cman_nodelist_add(nodes, 2 * nodeid, 1));
	KUNIT_EXPECT_FALSE(test, cman_nodelist_add(nodes, 1, 1));
	KUNIT_EXPECT_NULL(test, cman_nodelist_check(nodes));
	KUNIT_EXPECT_EQ(test, cman_set_weight(cman_configured_nodes(nodes)), CMAN_NODES_MAX);
	KUNIT_EXPECT_EQ(test, cman_index(nodes, 2), 0);
	KUNIT_EXPECT_EQ(test, cman_index(nodes, 2 * CMAN_NODES_MAX), CMAN_NODES_MAX - 1);
	KUNIT_EXPECT_EQ(test, cman_index(nodes, 1), CMAN_NO_INDEX);
}

static void digest_test(struct kunit *test)
{
	struct cman_nodelist *nodes = &table(test, "121")->nodes;
	u64 digest = cman_nodelist_digest(nodes, 0);

	KUNIT_EXPECT_EQ(test, cman_nodelist_digest(&table(test, "121")->nodes, 0), digest);
	KUNIT_EXPECT_NE(test, cman_nodelist_digest(&table(test, "112")->nodes, 0), digest);
	KUNIT_EXPECT_NE(test, cman_nodelist_digest(&table(test, "1210")->nodes, 0), digest);
	KUNIT_EXPECT_NE(test, cman_nodelist_digest(nodes, 1), digest);
	nodes->node[2].nodeid++;
	KUNIT_EXPECT_NE(test, cman_nodelist_digest(nodes, 0), digest);
}

struct decide_case {
	const char *what;
	const char *votes;
	u64 acceptors, answered, ended, present, fenced_all;
	u32 need;	/* 0: a majority */
	bool may;
};

static const struct decide_case decide_cases[] = {
	{ "majority of three", "111", 7, 3, 0, 0, 0, 0, true },
	{ "one of three", "111", 7, 1, 0, 0, 0, 0, false },
	{ "half of four", "1111", 0xf, 3, 0, 0, 0, 0, false },
	{ "the heavy one alone", "311", 7, 1, 0, 0, 0, 0, true },
	{ "those without votes", "3110", 0xf, 0xe, 0, 0, 0, 0, false },
	{ "a node that is no acceptor does not count", "111", 1, 7, 0, 0, 0, 0, false },
	{ "two back, superseded", "111", 7, 1, 6, 6, 0, 0, true },
	{ "one back, one may run", "111", 7, 1, 2, 2, 0, 0, false },
	{ "two fenced, nobody present", "111", 7, 1, 6, 0, 0, 0, false },
	{ "one back, one fenced", "111", 7, 1, 6, 2, 4, 0, true },
	{ "one back, one fenced too early", "111", 7, 1, 6, 2, 0, 0, false },
	{ "an outsider unknown", "11111", 7, 1, 6, 6, 0, 0, false },
	{ "an outsider fenced", "11111", 7, 1, 6, 0xe, 0x10, 0, true },
	{ "an outsider fenced, an acceptor too early", "11111", 7, 1, 6, 0xa, 0x10, 0, false },
	{ "the outsiders present", "11111", 7, 1, 6, 0x1e, 0, 0, true },
	{ "nobody answered, all ended", "111", 7, 0, 7, 7, 0, 0, true },
	{ "view made small by leaves", "111", 1, 1, 0, 2, 0, 0, true },
	{ "view made small, alone", "111", 1, 1, 0, 0, 0, 0, false },
	{ "two_node, peer silent", "11", 3, 1, 0, 0, 0, 1, false },
	{ "two_node, peer fenced", "11", 3, 1, 2, 0, 0, 1, true },
	{ "two_node, alone in the view", "11", 1, 1, 0, 0, 0, 1, true },
	{ "two_node, both", "11", 3, 3, 0, 0, 0, 1, true },
};

static void decide_test(struct kunit *test)
{
	const struct decide_case *c = decide_cases;

	for (; c < decide_cases + ARRAY_SIZE(decide_cases); c++) {
		struct cman_config *config = table(test, c->votes);
		cman_set all = cman_configured_nodes(&config->nodes);
		u32 quorum = cman_majority(&config->nodes, all);
		struct cman_vote_count count = {
			.all = all,
			.acceptors = c->acceptors,
			.answered = c->answered,
			.ended = c->ended,
			.present = c->present,
			.fenced_all = c->fenced_all,
			.base = all,
			.quorum = quorum,
			.need = c->need ? c->need : quorum,
		};

		config->two_node = c->need == 1;
		KUNIT_EXPECT_EQ_MSG(test, c->may,
				    cman_may_decide(config, &count), "%s",
				    c->what);
	}
}

/* Two came back while this node was cut off: others may have let them in. */
static void base_test(struct kunit *test)
{
	struct cman_config *config = table(test, "11111");
	struct cman_vote_count count = {
		.all = 0x1f,
		.acceptors = 0x1f,
		.answered = 0x04,
		.ended = 0x1b,
		.present = 0x12,
		.fenced_all = 0x09,
		.base = 0x16,
		.quorum = 3,
		.need = 3,
	};

	KUNIT_EXPECT_TRUE(test, cman_may_decide(config, &count));
	count.base = 0x06;
	KUNIT_EXPECT_FALSE(test, cman_may_decide(config, &count));
	/* A node that is gone is not in the base. */
	count.base = 0x0d;
	KUNIT_EXPECT_FALSE(test, cman_may_decide(config, &count));
	/* Nothing had to be proved. */
	count.base = 0;
	count.acceptors = 0x04;
	count.ended = 0;
	KUNIT_EXPECT_TRUE(test, cman_may_decide(config, &count));
}

struct evict_case {
	const char *what;
	const char *votes;
	u64 observers;
	u64 unheard[8];
	u64 dead, evict;
};

static const struct evict_case evict_cases[] = {
	{ "all whole", "111", 7, { 0 }, 0, 0 },
	{ "one dead", "111", 3, { 4, 4 }, 4, 0 },
	{ "one dead, one has not noticed", "1111", 7, { 8, 8, 0 }, 8, 0 },
	{ "two dead together", "11111", 7, { 0x18, 0x18, 0x18 }, 0x18, 0 },
	{ "two nodes, one is enough", "11", 1, { 2 }, 2, 0 },
	{ "one link, both ways: the higher", "111", 7, { 2, 1, 0 }, 0, 2 },
	{ "one link, one way", "111", 7, { 0, 4, 0 }, 0, 4 },
	{ "fewer votes go first", "121", 7, { 2, 0, 0 }, 0, 1 },
	{ "one that hears nobody", "1111", 0xf, { 0xe, 0, 0, 0 }, 0, 1 },
	{ "one that nobody hears", "1111", 0xe, { 0, 1, 1, 1 }, 1, 0 },
	{ "two links share an end", "11111", 0x1f, { 0, 0x18 }, 0, 2 },
	{ "two links apart", "1111111", 0x7f, { 2, 0, 8, 0 }, 0, 0xa },
	{ "a side that hears only itself", "11111", 3,
	  { 0x1c, 0x1c }, 0x1c, 0 },
};

static void evict_test(struct kunit *test)
{
	const struct evict_case *c = evict_cases;

	for (; c < evict_cases + ARRAY_SIZE(evict_cases); c++) {
		struct cman_config *config = table(test, c->votes);
		struct cman_evidence evidence = {
			.members = cman_configured_nodes(&config->nodes),
			.reporters = c->observers,
		};
		u64 dead;

		memcpy(evidence.unreachable, c->unheard, sizeof(c->unheard));
		dead = cman_find_dead(&evidence);
		KUNIT_EXPECT_EQ_MSG(test, c->dead, dead, "%s", c->what);
		KUNIT_EXPECT_EQ_MSG(test, c->evict,
				    cman_choose_evictions(&config->nodes, &evidence, dead), "%s",
				    c->what);
	}
}

/* Beyond what is tried exactly: what is left must be whole all the same. */
static void evict_many_test(struct kunit *test)
{
	struct cman_config *config = table(test, "");
	struct cman_evidence evidence = {
		.members = ~0ULL,
		.reporters = ~0ULL,
	};
	u64 gone, set;
	u32 i;

	config->nodes.nr = CMAN_NODES_MAX;
	for (i = 0; i < CMAN_NODES_MAX; i++) {
		config->nodes.node[i].nodeid = i + 1;
		config->nodes.node[i].votes = 1;
		evidence.unreachable[i] = i % 2 ? 0 : BIT_ULL(i + 1);
	}
	gone = cman_choose_evictions(&config->nodes, &evidence, 0);
	KUNIT_EXPECT_EQ(test, hweight64(gone), CMAN_NODES_MAX / 2);
	for (set = ~gone; set; set &= set - 1)
		KUNIT_EXPECT_EQ(test, 0, evidence.unreachable[__ffs64(set)] & ~gone);
}

static struct kunit_case cman_count_cases[] = {
	KUNIT_CASE(majority_test),
	KUNIT_CASE(full_table_test),
	KUNIT_CASE(digest_test),
	KUNIT_CASE(decide_test),
	KUNIT_CASE(base_test),
	KUNIT_CASE(evict_test),
	KUNIT_CASE(evict_many_test),
	{}
};

VCS_TEST_SUITE(cman_count, cman_count_cases);
