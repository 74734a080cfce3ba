// SPDX-License-Identifier: GPL-2.0-only
/* What a process writes down of its node's incarnation, and another one reads. */
#include <linux/slab.h>

#include "../../cman_plugin/proto/checkpoint.h"
#include "sm_world.h"
#include "suite.h"

struct kept {
	u8 *bytes;
	size_t len;
};

static struct kept write_down(struct sm_world *w, u32 n)
{
	struct kept kept = {
		.bytes = kunit_kzalloc(w->test, CMAN_CHECKPOINT_MAX, GFP_KERNEL),
	};

	KUNIT_ASSERT_NOT_NULL(w->test, kept.bytes);
	kept.len = cman_checkpoint_save(w->nodes[n].sm, kept.bytes, CMAN_CHECKPOINT_MAX);
	KUNIT_ASSERT_GT(w->test, kept.len, 0);
	return kept;
}

/* Another process goes on, and knows nothing else. */
static enum cman_drop go_on(struct sm_world *w, u32 n, u64 incarnation,
			    const u8 *bytes, size_t len)
{
	struct vcs_join_info attest = { .load_id = n + 100, .drained = 1 };
	struct vcs_uuid lifetime = { .id = { n + 1 } };

	w->config.nodeid = n + 1;
	cman_sm_init(w->nodes[n].sm, &w->config, incarnation, &attest, &lifetime,
		     w->now);
	return cman_checkpoint_restore(w->nodes[n].sm, bytes, len, w->now, 4711);
}

static void successor_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);
	struct sm_node *node = &w->nodes[0];
	struct cman_status before;
	struct kept kept;

	sm_submit(w, 1, 'x', 0);
	sm_beats(w, 2);
	before = sm_status_of(node);
	kept = write_down(w, 0);
	KUNIT_EXPECT_EQ(test, CMAN_DROP_NONE,
			go_on(w, 0, node->incarnation, kept.bytes, kept.len));
	KUNIT_EXPECT_EQ(test, sm_status_of(node).slot, before.slot);
	KUNIT_EXPECT_EQ(test, sm_status_of(node).members, 7);

	/* The others notice nothing, and it decides with them. */
	node->nr_seen = 0;
	sm_beats(w, 20);
	sm_submit(w, 0, 'y', 0);
	sm_beats(w, 2);
	KUNIT_EXPECT_EQ(test, sm_status_of(node).generation, 1);
	KUNIT_EXPECT_TRUE(test, sm_status_of(node).quorate);
	/* Its predecessor may have said that they are suspect. */
	KUNIT_EXPECT_NOT_NULL(test, sm_find(node, CMAN_ACT_SUSPECT, 1));
	KUNIT_ASSERT_NOT_NULL(test, sm_find(node, CMAN_ACT_DELIVER, 0));
	KUNIT_EXPECT_EQ(test, sm_find(node, CMAN_ACT_DELIVER, 0)->byte, 'y');
}

/* P1: a change of this field alone causes a write, and survives a restart of node 2. */
#define EXPECT_STORED(w, field) expect_stored(w, (u8 *)&(field), #field)

static void expect_stored(struct sm_world *w, u8 *field, const char *name)
{
	struct sm_node *node = &w->nodes[1];
	struct cman_checkpoint_mark mark;
	u8 value = *field ^ BIT(2);
	struct kept kept;

	cman_checkpoint_set_mark(node->sm, &mark);
	*field = value;
	KUNIT_EXPECT_TRUE_MSG(w->test, cman_checkpoint_needed(node->sm, &mark), "%s", name);
	kept = write_down(w, 1);
	KUNIT_EXPECT_EQ(w->test, go_on(w, 1, node->incarnation, kept.bytes, kept.len), 0);
	KUNIT_EXPECT_EQ_MSG(w->test, *field, value, "%s", name);
}

/* What it promised and accepted, it has promised and accepted for good. */
static void acceptor_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);
	struct cman_acceptor *now = &w->nodes[1].sm->paxos.acceptor;
	struct cman_acceptor *before = test_alloc(test, sizeof(*before));
	struct kept kept;

	w->drop_type = CMAN_MSG_ACCEPTED;
	sm_submit(w, 0, 'x', 0);
	sm_beats(w, 1);
	*before = *now;
	KUNIT_ASSERT_NE(test, before->ballot, 0);
	kept = write_down(w, 1);
	KUNIT_EXPECT_EQ(test, CMAN_DROP_NONE,
			go_on(w, 1, w->nodes[1].incarnation, kept.bytes,
			      kept.len));
	KUNIT_EXPECT_EQ(test, now->promised, before->promised);
	KUNIT_EXPECT_EQ(test, now->ballot, before->ballot);
	KUNIT_ASSERT_EQ(test, now->len, before->len);
	KUNIT_EXPECT_EQ(test, 0, memcmp(now->value, before->value, now->len));
	EXPECT_STORED(w, now->promised);
	EXPECT_STORED(w, now->ballot);
	EXPECT_STORED(w, w->nodes[1].sm->consensus.ended);
	KUNIT_EXPECT_EQ(test, w->nodes[1].sm->paxos.leader.ballot_nr, now->promised >> 32);
}

static void formation_state_test(struct kunit *test)
{
	struct sm_world *w = sm_world_make(test, 2, false);
	struct cman_sm *sm = w->nodes[1].sm;

	w->drop_type = CMAN_MSG_FORM_ACCEPTED;
	sm_start_nodes(w, 2, 100);
	sm_beats(w, 15);
	KUNIT_ASSERT_NE(test, sm->bootstrap.accepted.ballot, 0);
	sm->join.bound = 77;
	EXPECT_STORED(w, sm->join.nr_responses);
	EXPECT_STORED(w, sm->bootstrap.promised.ballot);
	EXPECT_STORED(w, sm->bootstrap.promised.incarnation);
	EXPECT_STORED(w, sm->bootstrap.accepted.ballot);
	EXPECT_STORED(w, sm->bootstrap.accepted.incarnation);
	KUNIT_EXPECT_EQ(test, sm->join.bound, 77);
	KUNIT_EXPECT_EQ(test, sm->bootstrap.ballot_nr, sm->bootstrap.promised.ballot >> 32);
}

/* Each of these causes a write, even if no other field changes with it. */
static void write_triggers_test(struct kunit *test)
{
	struct cman_sm *sm = sm_world_formed(test, 3, false)->nodes[1].sm;
	struct cman_checkpoint_mark mark;

	cman_checkpoint_set_mark(sm, &mark);
	KUNIT_EXPECT_FALSE(test, cman_checkpoint_needed(sm, &mark));
	sm->paxos.slot++;
	KUNIT_EXPECT_TRUE(test, cman_checkpoint_needed(sm, &mark));
	cman_checkpoint_set_mark(sm, &mark);
	sm->config.nodes.version++;
	KUNIT_EXPECT_TRUE(test, cman_checkpoint_needed(sm, &mark));
	cman_checkpoint_set_mark(sm, &mark);
	sm->reconfig.stored = 1;
	KUNIT_EXPECT_TRUE(test, cman_checkpoint_needed(sm, &mark));
}

static void refused_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);
	struct kept kept = write_down(w, 0);
	u64 incarnation = w->nodes[0].incarnation;
	size_t len;

	for (len = 0; len < kept.len; len++)
		KUNIT_EXPECT_NE_MSG(test, CMAN_DROP_NONE,
				    go_on(w, 0, incarnation, kept.bytes, len),
				    "%zu of %zu bytes", len, kept.len);
	KUNIT_EXPECT_EQ(test, CMAN_DROP_LONG,
			go_on(w, 0, incarnation, kept.bytes, kept.len + 1));
	KUNIT_EXPECT_EQ(test, CMAN_DROP_RANGE,
			go_on(w, 0, incarnation + 1, kept.bytes, kept.len));
	kept.bytes[0]++;
	KUNIT_EXPECT_EQ(test, CMAN_DROP_VERSION,
			go_on(w, 0, incarnation, kept.bytes, kept.len));
}

static struct kunit_case cman_keep_cases[] = {
	KUNIT_CASE(successor_test),
	KUNIT_CASE(acceptor_test),
	KUNIT_CASE(formation_state_test),
	KUNIT_CASE(write_triggers_test),
	KUNIT_CASE(refused_test),
	{}
};

VCS_TEST_SUITE(cman_keep, cman_keep_cases);
