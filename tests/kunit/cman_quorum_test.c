// SPDX-License-Identifier: GPL-2.0-only
/* Table-driven tests of vote counting and of the choice of nodes to evict. */
#include "../../cman_plugin/proto/detect.h"
#include "../../cman_plugin/proto/quorum.h"
#include "suite.h"

/* Returns a configuration with one node per digit in @votes. Each digit is that node's votes. */
static struct cman_config *make_config(struct kunit *test, const char *votes)
{
	struct cman_config *config;

	config = test_alloc(test, sizeof(*config));
	for (; *votes; votes++)
		cman_nodelist_add(&config->nodes, config->nodes.nr + 1, *votes - '0');
	return config;
}

static void majority_counts_weighted_votes_test(struct kunit *test)
{
	const struct cman_nodelist *nodes = &make_config(test, "1203")->nodes;

	KUNIT_EXPECT_TRUE(test, cman_has_majority(nodes, 0x9, false));
	KUNIT_EXPECT_FALSE(test, cman_has_majority(nodes, 0x3, false));
	KUNIT_EXPECT_EQ(test, cman_sum_votes(nodes, cman_configured_nodes(nodes)), 6);
	KUNIT_EXPECT_EQ(test, cman_sum_votes(nodes, 0xa), 5);
	KUNIT_EXPECT_EQ(test, cman_sum_votes(nodes, 0), 0);
}

static void tie_breaker_is_lowest_voting_nodeid_test(struct kunit *test)
{
	struct cman_nodelist *nodes = &make_config(test, "01111")->nodes;

	KUNIT_EXPECT_EQ(test, cman_tie_breaker(nodes), 2);
	KUNIT_EXPECT_TRUE(test, cman_has_majority(nodes, 0x06, true));
	KUNIT_EXPECT_FALSE(test, cman_has_majority(nodes, 0x06, false));
	KUNIT_EXPECT_FALSE(test, cman_has_majority(nodes, 0x19, true));
	KUNIT_EXPECT_FALSE(test, cman_has_majority(nodes, 0x03, true));
	/* A node that was added later comes last in the nodelist, but may have the lowest ID. */
	nodes->node[1].nodeid = 9;
	KUNIT_EXPECT_EQ(test, cman_tie_breaker(nodes), 3);
	KUNIT_EXPECT_EQ(test, cman_tie_breaker(&make_config(test, "11")->nodes), 0);
	KUNIT_EXPECT_EQ(test, cman_tie_breaker(&make_config(test, "122")->nodes), 0);
	KUNIT_EXPECT_FALSE(test, cman_has_majority(&make_config(test, "11")->nodes, 1, true));
}

/*
 * If a set of nodes is a majority of a joint nodelist, the remaining nodes are a majority of
 * neither the old nor the new nodelist (safety.rst, P2 and T1). Checks all vote changes for four
 * nodes with 0 to 2 votes each, and all sets of those nodes.
 */
static void joint_majority_overlaps_old_and_new_majority_test(struct kunit *test)
{
	struct cman_nodelist *old = &make_config(test, "1111")->nodes;
	struct cman_nodelist *new = &make_config(test, "1111")->nodes;
	struct cman_nodelist *joint = &make_config(test, "1111")->nodes;
	u32 change, digits, i;
	cman_set set;

	joint->version = 1;
	for (change = 0; change < 81 * 81; change++) {
		for (i = 0, digits = change; i < 4; i++, digits /= 9) {
			old->node[i].votes = digits % 3;
			new->node[i].votes = digits / 3 % 3;
			joint->node[i].old_votes = old->node[i].votes;
			joint->node[i].votes = new->node[i].votes;
		}
		for (set = 0; set < 16; set++) {
			if (!cman_has_majority(joint, set, true))
				continue;
			if (cman_has_majority(old, 15 & ~set, true) ||
			    cman_has_majority(new, 15 & ~set, true)) {
				KUNIT_FAIL(test, "vote change %u: majority %#llx is not unique",
					   change, set);
				return;
			}
		}
	}
}

static void full_nodelist_rejects_another_node_test(struct kunit *test)
{
	struct cman_nodelist *nodes = &make_config(test, "")->nodes;
	u32 nodeid;

	for (nodeid = CMAN_NODES_MAX; nodeid; nodeid--)
		KUNIT_ASSERT_TRUE(test, cman_nodelist_add(nodes, 2 * nodeid, 1));
	KUNIT_EXPECT_FALSE(test, cman_nodelist_add(nodes, 1, 1));
	KUNIT_EXPECT_NULL(test, cman_nodelist_check(nodes));
	KUNIT_EXPECT_EQ(test, cman_set_weight(cman_configured_nodes(nodes)), CMAN_NODES_MAX);
	KUNIT_EXPECT_EQ(test, cman_node_index(nodes, 2), 0);
	KUNIT_EXPECT_EQ(test, cman_node_index(nodes, 2 * CMAN_NODES_MAX), CMAN_NODES_MAX - 1);
	KUNIT_EXPECT_EQ(test, cman_node_index(nodes, 1), CMAN_NO_INDEX);
}

static void nodelist_digest_covers_ids_and_votes_test(struct kunit *test)
{
	struct cman_nodelist *nodes = &make_config(test, "121")->nodes;
	u64 digest = cman_nodelist_digest(nodes, 0);

	KUNIT_EXPECT_EQ(test, cman_nodelist_digest(&make_config(test, "121")->nodes, 0),
			digest);
	KUNIT_EXPECT_NE(test, cman_nodelist_digest(&make_config(test, "112")->nodes, 0),
			digest);
	KUNIT_EXPECT_NE(test, cman_nodelist_digest(&make_config(test, "1210")->nodes, 0),
			digest);
	KUNIT_EXPECT_NE(test, cman_nodelist_digest(nodes, 1), digest);
	nodes->node[2].nodeid++;
	KUNIT_EXPECT_NE(test, cman_nodelist_digest(nodes, 0), digest);
}

struct decide_case {
	const char *name;
	const char *votes;
	u64 acceptors, answered, ended, present, fenced_all;
	bool two_node;
	bool may_decide;
};

static const struct decide_case decide_cases[] = {
	{ "majority of three", "111", 7, 3, 0, 0, 0, false, true },
	{ "one of three", "111", 7, 1, 0, 0, 0, false, false },
	{ "half of four", "1111", 0xf, 3, 0, 0, 0, false, false },
	{ "one node with a majority of the votes", "311", 7, 1, 0, 0, 0, false, true },
	{ "three nodes with a minority of the votes", "3110", 0xf, 0xe, 0, 0, 0, false, false },
	{ "non-acceptors do not count", "111", 1, 7, 0, 0, 0, false, false },
	{ "two restarted and superseded", "111", 7, 1, 6, 6, 0, false, true },
	{ "one restarted, one may still run", "111", 7, 1, 2, 2, 0, false, false },
	{ "two fenced, none present", "111", 7, 1, 6, 0, 0, false, false },
	{ "one restarted, one fenced", "111", 7, 1, 6, 2, 4, false, true },
	{ "one restarted, one fenced too early", "111", 7, 1, 6, 2, 0, false, false },
	{ "non-members in an unknown state", "11111", 7, 1, 6, 6, 0, false, false },
	{ "a non-member fenced", "11111", 7, 1, 6, 0xe, 0x10, false, true },
	{ "a non-member fenced, an acceptor fenced too early", "11111", 7, 1, 6, 0xa, 0x10, false,
	  false },
	{ "all non-members present", "11111", 7, 1, 6, 0x1e, 0, false, true },
	{ "no reply, all acceptors ended", "111", 7, 0, 7, 7, 0, false, true },
	{ "view shrunk by leaves, one joiner", "111", 1, 1, 0, 2, 0, false, true },
	{ "view shrunk by leaves, no joiner", "111", 1, 1, 0, 0, 0, false, false },
	{ "two_node, peer silent", "11", 3, 1, 0, 0, 0, true, false },
	{ "two_node, peer fenced", "11", 3, 1, 2, 0, 0, true, true },
	{ "two_node, alone in the view", "11", 1, 1, 0, 0, 0, true, true },
	{ "two_node, both present", "11", 3, 3, 0, 0, 0, true, true },
};

static void decision_needs_majority_or_fenced_nodes_test(struct kunit *test)
{
	const struct decide_case *c = decide_cases;

	for (; c < decide_cases + ARRAY_SIZE(decide_cases); c++) {
		struct cman_config *config = make_config(test, c->votes);
		cman_set all = cman_configured_nodes(&config->nodes);
		struct cman_vote_count count = {
			.all = all,
			.acceptors = c->acceptors,
			.answered = c->answered,
			.ended = c->ended,
			.present = c->present,
			.fenced_all = c->fenced_all,
			.base = all,
		};

		config->two_node = c->two_node;
		KUNIT_EXPECT_EQ_MSG(test, c->may_decide,
				    cman_acceptors_may_decide(config, &count), "%s",
				    c->name);
	}
}

/*
 * The base (the nodes that have been continuously present) must be a majority (safety.rst, P7). If
 * two nodes restarted while this node was isolated, they may have joined another partition.
 */
static void continuously_present_nodes_need_majority_test(struct kunit *test)
{
	struct cman_config *config = make_config(test, "11111");
	struct cman_vote_count count = {
		.all = 0x1f,
		.acceptors = 0x1f,
		.answered = 0x04,
		.ended = 0x1b,
		.present = 0x12,
		.fenced_all = 0x09,
		.base = 0x16,
	};

	KUNIT_EXPECT_TRUE(test, cman_acceptors_may_decide(config, &count));
	count.base = 0x06;
	KUNIT_EXPECT_FALSE(test, cman_acceptors_may_decide(config, &count));
	/* A base node that is no longer present does not count towards the base's majority. */
	count.base = 0x0d;
	KUNIT_EXPECT_FALSE(test, cman_acceptors_may_decide(config, &count));
	/* If all acceptors have replied, the base does not have to be a majority. */
	count.base = 0;
	count.acceptors = 0x04;
	count.ended = 0;
	KUNIT_EXPECT_TRUE(test, cman_acceptors_may_decide(config, &count));
}

struct evict_case {
	const char *name;
	const char *votes;
	u64 reporters;
	u64 unreachable[8];
	u64 dead, evict;
};

static const struct evict_case evict_cases[] = {
	{ "all links up", "111", 7, { 0 }, 0, 0 },
	{ "one dead", "111", 3, { 4, 4 }, 4, 0 },
	{ "one dead, not yet noticed by all", "1111", 7, { 8, 8, 0 }, 8, 0 },
	{ "two dead at the same time", "11111", 7, { 0x18, 0x18, 0x18 }, 0x18, 0 },
	{ "two nodes, one report suffices", "11", 1, { 2 }, 2, 0 },
	{ "link down in both directions: the higher ID is evicted", "111", 7, { 2, 1, 0 }, 0, 2 },
	{ "link down in one direction", "111", 7, { 0, 4, 0 }, 0, 4 },
	{ "the node with fewer votes is evicted", "121", 7, { 2, 0, 0 }, 0, 1 },
	{ "one node receives nothing", "1111", 0xf, { 0xe, 0, 0, 0 }, 0, 1 },
	{ "one node cannot send", "1111", 0xe, { 0, 1, 1, 1 }, 1, 0 },
	{ "two broken links share a node", "11111", 0x1f, { 0, 0x18 }, 0, 2 },
	{ "two unrelated broken links", "1111111", 0x7f, { 2, 0, 8, 0 }, 0, 0xa },
	{ "an isolated partition", "11111", 3,
	  { 0x1c, 0x1c }, 0x1c, 0 },
};

static void reachability_determines_evictions_test(struct kunit *test)
{
	const struct evict_case *c = evict_cases;

	for (; c < evict_cases + ARRAY_SIZE(evict_cases); c++) {
		struct cman_config *config = make_config(test, c->votes);
		struct cman_evidence evidence = {
			.members = cman_configured_nodes(&config->nodes),
			.reporters = c->reporters,
		};
		u64 dead;

		memcpy(evidence.unreachable, c->unreachable, sizeof(c->unreachable));
		dead = cman_find_dead_members(&evidence);
		KUNIT_EXPECT_EQ_MSG(test, c->dead, dead, "%s", c->name);
		KUNIT_EXPECT_EQ_MSG(test, c->evict,
				    cman_choose_evictions(&config->nodes, &evidence, dead), "%s",
				    c->name);
	}
}

/*
 * With too many broken links for an exact search, the nodes that are not evicted must still all
 * reach each other.
 */
static void evictions_resolve_many_broken_links_test(struct kunit *test)
{
	struct cman_config *config = make_config(test, "");
	struct cman_evidence evidence = {
		.members = ~0ULL,
		.reporters = ~0ULL,
	};
	u64 evicted, set;
	u32 i;

	config->nodes.nr = CMAN_NODES_MAX;
	for (i = 0; i < CMAN_NODES_MAX; i++) {
		config->nodes.node[i].nodeid = i + 1;
		config->nodes.node[i].votes = 1;
		evidence.unreachable[i] = i % 2 ? 0 : BIT_ULL(i + 1);
	}
	evicted = cman_choose_evictions(&config->nodes, &evidence, 0);
	KUNIT_EXPECT_EQ(test, hweight64(evicted), CMAN_NODES_MAX / 2);
	for (set = ~evicted; set; set &= set - 1)
		KUNIT_EXPECT_EQ(test, 0, evidence.unreachable[__ffs64(set)] & ~evicted);
}

static struct kunit_case cman_quorum_cases[] = {
	KUNIT_CASE(majority_counts_weighted_votes_test),
	KUNIT_CASE(tie_breaker_is_lowest_voting_nodeid_test),
	KUNIT_CASE(joint_majority_overlaps_old_and_new_majority_test),
	KUNIT_CASE(full_nodelist_rejects_another_node_test),
	KUNIT_CASE(nodelist_digest_covers_ids_and_votes_test),
	KUNIT_CASE(decision_needs_majority_or_fenced_nodes_test),
	KUNIT_CASE(continuously_present_nodes_need_majority_test),
	KUNIT_CASE(reachability_determines_evictions_test),
	KUNIT_CASE(evictions_resolve_many_broken_links_test),
	{}
};

VCS_TEST_SUITE(cman_quorum, cman_quorum_cases);
