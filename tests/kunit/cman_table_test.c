// SPDX-License-Identifier: GPL-2.0-only
/* Which changes are refused, and what a forced table may do. See tests/model/sim, too. */
#include "sm_world.h"
#include "suite.h"

/* Beats in which a change ends, or a node has listened. */
#define WHILE 30

/* Each node stores its table at once. */
static void beats(struct sm_world *w, u32 nr)
{
	struct cman_event event = { .type = CMAN_EV_STORED };
	u32 n;

	while (nr--) {
		for (n = 0; n < SM_NODES; n++) {
			if (w->nodes[n].off)
				continue;
			event.stored.version = w->nodes[n].sm->config.nodes.version;
			sm_give(w, n, &event);
		}
		sm_beats(w, 1);
	}
}

static struct sm_world *formed(struct kunit *test, u32 nr)
{
	struct sm_world *w = sm_world_formed(test, nr, false);

	beats(w, 2);
	return w;
}

static u64 number(const struct sm_world *w, u32 n)
{
	return w->nodes[n].sm->config.nodes.version;
}

/* The table of node @n, in which the nodes in @set have that standing. */
static struct cman_nodelist *edited(struct sm_world *w, u32 n, u64 set,
				    enum cman_node_state standing)
{
	struct cman_nodelist *nodes = test_alloc(w->test, sizeof(*nodes));
	u32 i;

	*nodes = w->nodes[n].sm->config.nodes;
	for (i = 0; i < SM_NODES; i++) {
		if (!(set & BIT(i)))
			continue;
		nodes->node[i] = (struct cman_node){
			.nodeid = i + 1, .votes = standing == CMAN_NODE_ACTIVE, .state = standing,
		};
		nodes->nr = max(nodes->nr, i + 1);
	}
	return nodes;
}

static int ask_for(struct sm_world *w, u32 n, const struct cman_nodelist *nodes, bool force)
{
	struct cman_event event = { .type = CMAN_EV_RECONFIG, .reconfig = { nodes, force } };

	sm_give(w, n, &event);
	return w->actions.result;
}

static int ask(struct sm_world *w, u32 n, u64 set, enum cman_node_state standing, bool force)
{
	return ask_for(w, n, edited(w, n, set, standing), force);
}

static void change(struct sm_world *w, u64 set, enum cman_node_state standing)
{
	u64 before = number(w, 0);

	KUNIT_ASSERT_EQ(w->test, ask(w, 0, set, standing, false), 0);
	beats(w, WHILE);
	KUNIT_ASSERT_EQ(w->test, number(w, 0), before + 2);
}

/* No packet passes between @side and the others. 0: all do. */
static void part(struct sm_world *w, u64 side)
{
	u32 n;

	for (n = 0; n < SM_NODES; n++)
		w->cut[n] = side & BIT(n) ? ~side : side;
}

/* The machine boots with the table that it had last. */
static void restart(struct sm_world *w, u32 n)
{
	w->config.nodes = w->nodes[n].sm->config.nodes;
	sm_start(w, n, 0);
}

static void refused_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 3, false);

	KUNIT_EXPECT_EQ(test, ask(w, 1, BIT(3), CMAN_NODE_ACTIVE, false), -EPROTONOSUPPORT);
	beats(w, 2);
	KUNIT_EXPECT_EQ(test, ask(w, 1, BIT(2), CMAN_NODE_TOMBSTONE, false), -EINVAL);
	KUNIT_EXPECT_EQ(test, ask(w, 1, 7, CMAN_NODE_REMOVED, false), -EINVAL);
	KUNIT_EXPECT_EQ(test, ask(w, 1, BIT(2), CMAN_NODE_REMOVED, true), -EISCONN);
	/* Two of four would have no quorum. */
	w->nodes[2].off = true;
	beats(w, WHILE);
	KUNIT_EXPECT_EQ(test, ask(w, 1, BIT(3), CMAN_NODE_ACTIVE, false), -ENOLINK);
	w->nodes[0].off = true;
	beats(w, WHILE);
	KUNIT_EXPECT_EQ(test, ask(w, 1, BIT(3), CMAN_NODE_ACTIVE, false), -ENOTCONN);
	KUNIT_EXPECT_EQ(test, ask(w, 1, BIT(2), CMAN_NODE_REMOVED, true), -ENOLINK);
	KUNIT_EXPECT_EQ(test, number(w, 1), 0);
}

/* Two people edit the same table. The second one must not undo what the first did. */
static void stale_test(struct kunit *test)
{
	struct sm_world *w = formed(test, 4);
	struct cman_nodelist *second = edited(w, 1, BIT(2), CMAN_NODE_REMOVED);

	change(w, BIT(3), CMAN_NODE_REMOVED);
	KUNIT_EXPECT_EQ(test, ask_for(w, 1, second, false), -ESTALE);
	beats(w, WHILE);
	KUNIT_EXPECT_EQ(test, number(w, 1), 2);
}

/* The module and the daemon have sized their arrays by the table that they joined with. */
static void shell_stores_none_test(struct kunit *test)
{
	struct sm_world *w = formed(test, 3);

	KUNIT_ASSERT_EQ(test, ask(w, 0, BIT(3), CMAN_NODE_ACTIVE, false), 0);
	w->nodes[2].sm->reconfig.stored = 0;
	sm_beats(w, 3);
	KUNIT_EXPECT_EQ(test, number(w, 1), 1);
	KUNIT_EXPECT_EQ(test, number(w, 2), 0);
}

/* Node 4 was removed before, and is fenced all the same: the person has not named it. */
static void only_named_are_off_test(struct kunit *test)
{
	struct sm_world *w = formed(test, 4);
	const struct cman_state *state = &w->nodes[0].sm->state;

	change(w, BIT(3), CMAN_NODE_REMOVED);
	part(w, BIT(0));
	restart(w, 0);
	KUNIT_EXPECT_EQ(test, ask(w, 0, BIT(1) | BIT(2), CMAN_NODE_REMOVED, true), -EBUSY);
	beats(w, WHILE);
	KUNIT_ASSERT_EQ(test, ask(w, 0, BIT(1) | BIT(2), CMAN_NODE_REMOVED, true), 0);
	beats(w, WHILE);
	KUNIT_ASSERT_EQ(test, state->nr_departed, 3);
	KUNIT_EXPECT_EQ(test, state->departed[1].reason, VCS_LEAVE_POWERED_OFF);
	KUNIT_EXPECT_EQ(test, state->departed[2].reason, VCS_LEAVE_ABSENT);
}

/* The member that is left never loses its quorum. */
static void one_of_two_test(struct kunit *test)
{
	struct sm_world *w = sm_world_formed(test, 2, true);
	struct cman_event leave = { .type = CMAN_EV_LEAVE };
	const struct cman_sm *sm = w->nodes[0].sm;

	beats(w, WHILE);
	KUNIT_EXPECT_EQ(test, ask(w, 0, BIT(1), CMAN_NODE_REMOVED, true), -EISCONN);
	sm_give(w, 1, &leave);
	beats(w, 2);
	w->nodes[1].off = true;
	beats(w, WHILE);
	KUNIT_EXPECT_EQ(test, ask(w, 0, BIT(1), CMAN_NODE_REMOVED, false), -ENOLINK);
	KUNIT_ASSERT_EQ(test, ask(w, 0, BIT(1), CMAN_NODE_REMOVED, true), 0);
	KUNIT_EXPECT_TRUE(test, sm->quorate.is_quorate);
	beats(w, 2);
	KUNIT_EXPECT_EQ(test, sm->state.nodes.version, number(w, 0));
	change(w, BIT(1), CMAN_NODE_TOMBSTONE);
}

static void wrong_word_test(struct kunit *test)
{
	struct sm_world *w = formed(test, 3);

	part(w, BIT(0));
	restart(w, 0);
	beats(w, WHILE);
	KUNIT_ASSERT_EQ(test, ask(w, 0, BIT(1) | BIT(2), CMAN_NODE_REMOVED, true), 0);
	part(w, 0);
	beats(w, 5);
	KUNIT_EXPECT_EQ(test, number(w, 1), 0);
	KUNIT_EXPECT_TRUE(test, sm_status_of(&w->nodes[1]).quorate);
	KUNIT_EXPECT_TRUE(test, sm_logged(&w->nodes[1], CMAN_LOG_FORCE_IGNORED));
}

static void named_runs_test(struct kunit *test)
{
	struct sm_world *w = formed(test, 5);

	part(w, BIT(0) | BIT(1));
	beats(w, 2 * WHILE);
	KUNIT_EXPECT_EQ(test, ask(w, 0, 0x1e, CMAN_NODE_REMOVED, true), -EADDRINUSE);
	KUNIT_EXPECT_EQ(test, number(w, 0), 0);
}

/* Node 4 was added while node 1 was cut off. */
static void hears_stranger(struct kunit *test, enum cman_role role)
{
	struct sm_world *w = formed(test, 3);
	struct cman_msg msg = { .type = CMAN_MSG_HELLO, .role = role, .version = 2 };

	part(w, BIT(0));
	restart(w, 0);
	beats(w, WHILE);
	msg.options = w->nodes[0].sm->options;
	sm_inject(w, 3, 0, &msg);
	KUNIT_EXPECT_EQ(test, ask(w, 0, BIT(1) | BIT(2), CMAN_NODE_REMOVED, true), -EADDRINUSE);
	/* The person has switched it off. */
	beats(w, WHILE);
	KUNIT_EXPECT_EQ(test, ask(w, 0, BIT(1) | BIT(2), CMAN_NODE_REMOVED, true), 0);
	beats(w, WHILE);
	KUNIT_EXPECT_TRUE(test, sm_status_of(&w->nodes[0]).quorate);
}

static void stranger_runs_test(struct kunit *test)
{
	hears_stranger(test, CMAN_ROLE_DISCOVERING);
	hears_stranger(test, CMAN_ROLE_MEMBER);
}

/* P9: only a person's word ends the wait for a member that has fallen silent. */
static void silent_stranger_test(struct kunit *test)
{
	struct sm_world *w = formed(test, 3);
	struct cman_msg msg = { .type = CMAN_MSG_HELLO, .role = CMAN_ROLE_MEMBER };

	part(w, BIT(2));
	restart(w, 2);
	msg.options = w->nodes[2].sm->options;
	sm_inject(w, 3, 2, &msg);
	beats(w, WHILE);
	change(w, BIT(2), CMAN_NODE_ACTIVE);
	restart(w, 0);
	restart(w, 1);
	part(w, 0);
	beats(w, 2 * WHILE);
	KUNIT_EXPECT_EQ(test, number(w, 2), 2);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[2]).role, CMAN_ROLE_DISCOVERING);
	KUNIT_EXPECT_EQ(test, w->nodes[2].sm->bootstrap.reported.reason, CMAN_FORM_UNKNOWN_NODE);
}

/* Node 1 stays, and has said that it knows one decision more. */
static void forcer_is_behind_test(struct kunit *test)
{
	struct sm_world *w = formed(test, 5);

	part(w, 3);
	beats(w, 2 * WHILE);
	w->nodes[1].sm->detect.peers[0].member.slot++;
	KUNIT_EXPECT_EQ(test, ask(w, 1, 0x1c, CMAN_NODE_REMOVED, true), -EBUSY);
}

/* T1: a joint table must have the votes that hold now, whatever its number is. */
static void other_base_test(struct kunit *test)
{
	struct sm_world *w = formed(test, 3);
	struct cman_nodelist *joint = edited(w, 0, 0, CMAN_NODE_ACTIVE);
	u8 value[256];
	struct cman_writer put = { .p = value, .max = sizeof(value) };
	struct cman_msg msg = { .type = CMAN_MSG_NODELIST, .value = value };

	joint->version = 1;
	joint->origin = w->config.nodelist_digest;
	joint->node[0].old_votes = 1;
	cman_nodelist_encode(&put, joint);
	msg.value_len = put.len;
	sm_inject(w, 1, 0, &msg);
	KUNIT_EXPECT_EQ(test, w->actions.drop, CMAN_DROP_STATE);
	beats(w, WHILE);
	KUNIT_EXPECT_EQ(test, number(w, 0), 0);
}

/* A decision of the nodes that are off is still under way. */
static void late_decision_test(struct kunit *test)
{
	struct sm_world *w = formed(test, 5);
	struct cman_agreed_msg record = { .nodeid = 3,
					  .seq = 1,
					  .data = (const u8 *)"x",
					  .len = 1 };
	struct cman_sm *sm = w->nodes[1].sm;
	u8 value[32];
	struct cman_msg msg = {
		.type = CMAN_MSG_DECIDE,
		.uuid = sm->state.uuid,
		.generation = 1,
		.slot = sm->paxos.slot + 1,
		.value = value,
		.value_len = cman_batch_start(value),
	};

	cman_batch_add(value, &msg.value_len, sizeof(value), &record);
	part(w, 3);
	beats(w, 2 * WHILE);
	KUNIT_ASSERT_EQ(test, ask(w, 1, 0x1c, CMAN_NODE_REMOVED, true), 0);
	sm_inject(w, 2, 1, &msg);
	KUNIT_EXPECT_EQ(test, w->actions.drop, CMAN_DROP_STALE);
	beats(w, WHILE);
	KUNIT_EXPECT_TRUE(test, sm_status_of(&w->nodes[0]).quorate);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).members, 3);
}

/* Node 2 has accepted a view which says that node 4 is fenced. By the forced table it is gone. */
static void unknown_in_view_test(struct kunit *test)
{
	struct sm_world *w = formed(test, 4);
	struct cman_sm *sm = w->nodes[1].sm;
	struct cman_msg msg = { .type = CMAN_MSG_ACCEPT, .uuid = sm->state.uuid };
	u8 *value = test_alloc(test, CMAN_VALUE_MAX);
	const struct sm_seen *evicted;
	struct cman_nodelist *nodes;

	w->nodes[3].off = true;
	beats(w, WHILE);
	change(w, BIT(3), CMAN_NODE_REMOVED);
	part(w, BIT(1));
	sm->next = sm->state;
	sm->next.generation++;
	sm->next.fenced = BIT(3);
	msg.generation = sm->state.generation;
	msg.slot = sm->paxos.slot + 1;
	msg.ballot = w->nodes[0].sm->paxos.leader.ballot;
	msg.value = value;
	msg.value_len = cman_state_encode(&sm->next, value, CMAN_VALUE_MAX);
	sm_inject(w, 0, 1, &msg);
	KUNIT_ASSERT_EQ(test, w->actions.drop, CMAN_DROP_NONE);
	beats(w, 2 * WHILE);
	nodes = edited(w, 1, BIT(0) | BIT(2), CMAN_NODE_REMOVED);
	nodes->node[3].state = CMAN_NODE_TOMBSTONE;
	KUNIT_ASSERT_EQ(test, ask_for(w, 1, nodes, true), 0);
	beats(w, WHILE);
	evicted = sm_require(test, &w->nodes[1], CMAN_ACT_EVICTED, 0);
	KUNIT_EXPECT_EQ(test, evicted->action.evicted.reason, VCS_LEAVE_INCONSISTENT);
	KUNIT_EXPECT_EQ(test, sm->state.generation, msg.generation);
}

/* Each of two power cuts has left a joint table on one disk. Node 3 is gone for good. */
static void tie_test(struct kunit *test)
{
	struct sm_world *w = sm_world_make(test, 3, false);
	struct cman_nodelist *nodes = &w->config.nodes;
	u32 n;

	nodes->version = 1;
	for (n = 0; n < 3; n++)
		nodes->node[n].old_votes = 1;
	for (n = 0; n < 2; n++) {
		nodes->node[2].addr.port = n;
		sm_start(w, n, 0);
	}
	beats(w, 3 * WHILE);
	for (n = 0; n < 2; n++) {
		KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[n]).role, CMAN_ROLE_DISCOVERING);
		KUNIT_EXPECT_EQ(test, w->nodes[n].sm->bootstrap.reported.reason, CMAN_FORM_TIE);
	}
	KUNIT_ASSERT_EQ(test, ask(w, 0, BIT(2), CMAN_NODE_REMOVED, true), 0);
	beats(w, 2 * WHILE);
	KUNIT_EXPECT_TRUE(test, sm_status_of(&w->nodes[1]).quorate);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[1]).members, 3);
}

/* Each was forced while the other was off. Both tables have one number. */
static void forced_twice_test(struct kunit *test)
{
	struct sm_world *w = sm_world_make(test, 3, false);
	u32 n;

	part(w, BIT(0));
	for (n = 0; n < 2; n++)
		sm_start(w, n, 0);
	beats(w, WHILE);
	for (n = 0; n < 2; n++)
		KUNIT_ASSERT_EQ(test, ask(w, n, 7 & ~BIT(n), CMAN_NODE_REMOVED, true), 0);
	sm_settle(w);
	part(w, 0);
	for (n = 0; n < 2; n++)
		restart(w, n);
	beats(w, 3 * WHILE);
	for (n = 0; n < 2; n++)
		KUNIT_EXPECT_EQ(test, w->nodes[n].sm->bootstrap.reported.reason,
				CMAN_FORM_UNKNOWN_NODE);
}

/* Node 5 has a newer table, and is no reason to give up on members that are only silent. */
static void outage_test(struct kunit *test)
{
	struct sm_world *w = formed(test, 5);
	struct cman_nodelist *nodes = &w->config.nodes;

	w->nodes[4].off = true;
	beats(w, WHILE);
	part(w, BIT(0) | BIT(4));
	nodes->version = 2;
	nodes->origin = w->config.nodelist_digest;
	sm_start(w, 4, 0);
	beats(w, 2 * WHILE);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).role, CMAN_ROLE_MEMBER);
	/* A member that comes back with that table is one. */
	part(w, BIT(0) | BIT(1) | BIT(4));
	sm_start(w, 1, 0);
	beats(w, WHILE);
	KUNIT_EXPECT_TRUE(test, sm_logged(&w->nodes[0], CMAN_LOG_OUTDATED));
}

static void gone_is_told_test(struct kunit *test)
{
	struct sm_world *w = formed(test, 4);

	part(w, BIT(3));
	beats(w, WHILE);
	change(w, BIT(3), CMAN_NODE_REMOVED);
	change(w, BIT(3), CMAN_NODE_TOMBSTONE);
	part(w, 0);
	beats(w, 3);
	KUNIT_EXPECT_NOT_NULL(test, sm_find(&w->nodes[3], CMAN_ACT_EVICTED, 0));
	restart(w, 3);
	beats(w, 2 * WHILE);
	KUNIT_EXPECT_EQ(test, w->nodes[3].sm->bootstrap.reported.reason, CMAN_FORM_REMOVED);
	KUNIT_EXPECT_NOT_NULL(test, sm_find(&w->nodes[3], CMAN_ACT_STORE_NODELIST, 0));
}

static void gone_gets_one_table_test(struct kunit *test)
{
	struct cman_msg hello = { .type = CMAN_MSG_HELLO, .role = CMAN_ROLE_DISCOVERING };
	struct sm_world *w = formed(test, 4);
	u32 i;

	w->nodes[3].off = true;
	beats(w, WHILE);
	change(w, BIT(3), CMAN_NODE_REMOVED);
	change(w, BIT(3), CMAN_NODE_TOMBSTONE);
	hello.options.nodelist_digest = w->config.nodelist_digest;
	for (i = 0; i < 10; i++)
		sm_inject(w, 3, 0, &hello);
	KUNIT_EXPECT_EQ(test, w->nr_wire, 1);
	beats(w, 1);
	sm_inject(w, 3, 0, &hello);
	KUNIT_EXPECT_EQ(test, w->nr_wire, 1);
	sm_settle(w);
}

/* P9: nodes 2 and 3 were removed while they were off, and have formed a cluster by table 0. */
static void gone_have_formed_test(struct kunit *test)
{
	struct cman_event off = { .type = CMAN_EV_CONFIRM_OFF, .powered_off.nodeid = 3 };
	struct sm_world *w = formed(test, 3);

	w->config.nodes = *edited(w, 0, BIT(1) | BIT(2), CMAN_NODE_TOMBSTONE);
	w->config.nodes.version = 4;
	w->config.nodes.origin = w->config.nodelist_digest;
	sm_start(w, 0, 0);
	beats(w, 2 * WHILE);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).role, CMAN_ROLE_DISCOVERING);
	KUNIT_EXPECT_EQ(test, w->nodes[0].sm->bootstrap.reported.reason, CMAN_FORM_UNKNOWN_NODE);
	sm_give(w, 0, &off);
	KUNIT_EXPECT_EQ(test, w->actions.result, -EADDRINUSE);
	/* One is heard in no cluster. The other one falls silent, and may still write. */
	w->nodes[2].off = true;
	restart(w, 1);
	beats(w, 2 * WHILE);
	KUNIT_EXPECT_EQ(test, w->nodes[0].sm->bootstrap.reported.unknown_nodeid, 3);
	/* A newer table changes nothing about that. */
	w->config.nodes = w->nodes[0].sm->config.nodes;
	w->config.nodes.version = 6;
	sm_start(w, 1, 0);
	sm_inject(w, 0, 1, &(struct cman_msg){
		.type = CMAN_MSG_HELLO, .options = w->nodes[0].sm->options,
		.stored = 5, .version = 4, .origin = w->config.nodes.origin,
	});
	beats(w, 2 * WHILE);
	KUNIT_EXPECT_EQ(test, number(w, 0), 6);
	KUNIT_EXPECT_EQ(test, sm_status_of(&w->nodes[0]).role, CMAN_ROLE_DISCOVERING);
	sm_give(w, 0, &off);
	beats(w, 2 * WHILE);
	KUNIT_EXPECT_TRUE(test, sm_status_of(&w->nodes[0]).quorate);
}

static enum cman_drop notify(struct sm_world *w, u32 n, u64 removed_in)
{
	struct cman_event event = { .type = CMAN_EV_REMOVAL_NOTICE, .notice.version = removed_in };

	sm_give(w, n, &event);
	return w->actions.drop;
}

/* Node 3 was removed in table 2, and added again. Table 4 is of another cluster by now. */
static void notice_ends_member_test(struct kunit *test)
{
	const struct cman_removal_notice old = { .version = 2, .proof = U64_MAX };
	struct sm_world *w = formed(test, 3);
	struct cman_nodelist *nodes;

	change(w, BIT(3), CMAN_NODE_ACTIVE);
	change(w, BIT(3), CMAN_NODE_REMOVED);
	nodes = edited(w, 0, 0, CMAN_NODE_ACTIVE);
	nodes->node[2].notice = old;
	KUNIT_ASSERT_EQ(test, ask_for(w, 0, nodes, false), 0);
	beats(w, WHILE);
	KUNIT_EXPECT_EQ(test, w->nodes[2].sm->config.nodes.node[2].notice.proof, old.proof);
	KUNIT_EXPECT_EQ(test, notify(w, 2, 2), CMAN_DROP_STALE);
	KUNIT_EXPECT_NULL(test, sm_find(&w->nodes[2], CMAN_ACT_EVICTED, 0));
	notify(w, 2, 4);
	KUNIT_EXPECT_NOT_NULL(test, sm_find(&w->nodes[2], CMAN_ACT_EVICTED, 0));
	restart(w, 2);
	notify(w, 2, 4);
	beats(w, 2 * WHILE);
	KUNIT_EXPECT_EQ(test, w->nodes[2].sm->bootstrap.reported.reason, CMAN_FORM_REMOVED);
}

/* The view that lets it in is under way. */
static void notice_stops_joining_test(struct kunit *test)
{
	struct sm_world *w = formed(test, 3);

	w->nodes[2].off = true;
	beats(w, WHILE);
	restart(w, 2);
	w->drop_type = CMAN_MSG_CHALLENGE;
	beats(w, 3);
	KUNIT_ASSERT_EQ(test, sm_status_of(&w->nodes[2]).role, CMAN_ROLE_JOINING);
	notify(w, 2, 2);
	w->drop_type = 0;
	beats(w, WHILE);
	KUNIT_EXPECT_NULL(test, sm_find(&w->nodes[2], CMAN_ACT_VIEW, 0));
}

/* One notice to one node is enough, whatever a person then says. */
static void notice_stops_forming_test(struct kunit *test)
{
	struct sm_world *w = formed(test, 3);
	u32 n;

	for (n = 0; n < 3; n++)
		restart(w, n);
	notify(w, 2, 2);
	beats(w, 4 * WHILE);
	for (n = 0; n < 2; n++) {
		KUNIT_EXPECT_EQ(test, w->nodes[n].sm->bootstrap.reported.reason,
				CMAN_FORM_UNKNOWN_NODE);
		w->nodes[n].off = true;
	}
	beats(w, WHILE);
	KUNIT_EXPECT_EQ(test, ask(w, 2, BIT(0) | BIT(1), CMAN_NODE_REMOVED, true), -EIDRM);
}

/* The largest table that is taken, of 64 nodes of which the last @gone are gone. */
static void expect_fits(struct kunit *test, u32 gone)
{
	struct cman_state *view = test_alloc(test, sizeof(*view));
	struct sm_world *w = formed(test, 3);
	struct cman_writer image = { .p = w->nodes[1].sm->buf, .max = CMAN_NODELIST_MAX };
	struct cman_nodelist *nodes = edited(w, 0, 0, CMAN_NODE_ACTIVE);

	for (; nodes->nr < CMAN_NODES_MAX; nodes->nr++)
		nodes->node[nodes->nr] = (struct cman_node){
			.nodeid = nodes->nr + 1,
			.notice.version = nodes->nr >= CMAN_NODES_MAX - gone,
			.state = nodes->nr < CMAN_NODES_MAX - gone ? CMAN_NODE_ACTIVE :
								     CMAN_NODE_TOMBSTONE,
		};
	/* Node 2 only passes it on. */
	nodes->user_data_len = VCS_USER_DATA_MAX;
	while (ask_for(w, 1, nodes, false) == -E2BIG)
		KUNIT_ASSERT_GT(test, nodes->user_data_len--, 256);
	view->nr_members = CMAN_NODES_MAX - gone;
	view->nr_departed = view->nr_members;
	view->nr_former = gone;
	view->nodes = *nodes;
	view->nodes.version = 2;
	KUNIT_EXPECT_GT(test, cman_state_encode(view, image.p, CMAN_VALUE_MAX), 0);
	cman_nodelist_encode(&image, nodes);
	KUNIT_EXPECT_FALSE(test, image.error);
	sm_settle(w);
}

static void largest_table_test(struct kunit *test)
{
	expect_fits(test, 0);
	expect_fits(test, 61);
}

/* Nodes 3 and 4 start with the first table while the key changes. Node 4 was removed. */
static void removed_node_gets_no_key_test(struct kunit *test)
{
	struct cman_msg hello = { .type = CMAN_MSG_HELLO, .role = CMAN_ROLE_DISCOVERING };
	enum cman_node_state standing;

	for (standing = CMAN_NODE_REMOVED; standing <= CMAN_NODE_TOMBSTONE; standing++) {
		struct sm_world *w = formed(test, 4);
		struct cman_nodelist *nodes;

		w->nodes[3].off = true;
		beats(w, WHILE);
		change(w, BIT(3), CMAN_NODE_REMOVED);
		nodes = edited(w, 0, BIT(3), standing);
		nodes->nr_keys = 2;
		memset(nodes->keys, 1, sizeof(nodes->keys));
		KUNIT_ASSERT_EQ(test, ask_for(w, 0, nodes, false), 0);
		beats(w, WHILE);
		hello.options.nodelist_digest = w->config.nodelist_digest;
		sm_inject(w, 3, 0, &hello);
		KUNIT_EXPECT_EQ(test, w->nr_wire, 0);
		sm_inject(w, 2, 0, &hello);
		KUNIT_ASSERT_GT(test, w->nr_wire, 0);
		KUNIT_EXPECT_EQ(test, w->wire[0].data[0], CMAN_MSG_NODELIST);
		sm_settle(w);
	}
}

/* T2, for the joint table and for the final one. sm_beats() stores nothing. */
static void change_waits_for_disks_test(struct kunit *test)
{
	struct sm_world *w = formed(test, 3);

	KUNIT_ASSERT_EQ(test, ask(w, 0, BIT(3), CMAN_NODE_ACTIVE, false), 0);
	sm_beats(w, WHILE);
	KUNIT_EXPECT_EQ(test, number(w, 0), 1);
	beats(w, 1);
	sm_beats(w, WHILE);
	KUNIT_EXPECT_EQ(test, number(w, 0), 2);
	KUNIT_EXPECT_EQ(test, ask(w, 0, BIT(3), CMAN_NODE_REMOVED, false), -EBUSY);
}

/* T3: a node is gone only after it was removed and has left the view. */
static void gone_needs_removal_test(struct kunit *test)
{
	struct sm_world *w = formed(test, 5);

	w->nodes[4].off = true;
	beats(w, WHILE);
	KUNIT_EXPECT_EQ(test, ask(w, 0, BIT(4), CMAN_NODE_TOMBSTONE, false), -EINVAL);
	change(w, BIT(3), CMAN_NODE_REMOVED);
	KUNIT_EXPECT_EQ(test, ask(w, 0, BIT(3), CMAN_NODE_TOMBSTONE, false), -EINVAL);
}

/* T1: one vote is not enough before the change to two_node is complete. */
static void two_node_waits_for_final_table_test(struct kunit *test)
{
	struct sm_world *w = formed(test, 2);
	struct cman_nodelist *nodes = edited(w, 0, 0, CMAN_NODE_ACTIVE);

	nodes->two_node = true;
	KUNIT_ASSERT_EQ(test, ask_for(w, 0, nodes, false), 0);
	sm_beats(w, WHILE);
	KUNIT_EXPECT_EQ(test, w->nodes[0].sm->need, 2);
	beats(w, WHILE);
	KUNIT_EXPECT_EQ(test, w->nodes[0].sm->need, 1);
}

/* T2: a node takes neither the table of another cluster, nor a view with an older table. */
static void unrelated_table_is_refused_test(struct kunit *test)
{
	struct sm_world *w = formed(test, 3);
	struct cman_nodelist *nodes = edited(w, 0, 0, CMAN_NODE_ACTIVE);
	struct cman_writer put = { .p = w->nodes[0].sm->buf, .max = CMAN_VALUE_MAX };
	struct cman_msg msg = { .type = CMAN_MSG_NODELIST, .value = put.p };
	struct cman_state *view = &w->nodes[0].sm->state;

	restart(w, 2);
	w->nodes[2].sm->reconfig.stored = 1;
	nodes->version = 2;
	nodes->origin = w->config.nodelist_digest + 1;
	cman_nodelist_encode(&put, nodes);
	msg.value_len = put.len;
	KUNIT_EXPECT_EQ(test, sm_inject(w, 0, 2, &msg), CMAN_DROP_OPTIONS);

	nodes->origin--;
	cman_members_set_nodelist(w->nodes[2].sm, nodes);
	view->members[2].incarnation = w->nodes[2].incarnation;
	msg.type = CMAN_MSG_DECIDE;
	msg.slot = 1;
	msg.value_len = cman_state_encode(view, put.p, CMAN_VALUE_MAX);
	KUNIT_EXPECT_EQ(test, sm_inject(w, 0, 2, &msg), CMAN_DROP_STALE);
	sm_settle(w);
}

static struct kunit_case cman_table_cases[] = {
	KUNIT_CASE(refused_test),
	KUNIT_CASE(stale_test),
	KUNIT_CASE(shell_stores_none_test),
	KUNIT_CASE(only_named_are_off_test),
	KUNIT_CASE(one_of_two_test),
	KUNIT_CASE(wrong_word_test),
	KUNIT_CASE(named_runs_test),
	KUNIT_CASE(stranger_runs_test),
	KUNIT_CASE(silent_stranger_test),
	KUNIT_CASE(forcer_is_behind_test),
	KUNIT_CASE(other_base_test),
	KUNIT_CASE(late_decision_test),
	KUNIT_CASE(unknown_in_view_test),
	KUNIT_CASE(tie_test),
	KUNIT_CASE(forced_twice_test),
	KUNIT_CASE(outage_test),
	KUNIT_CASE(gone_is_told_test),
	KUNIT_CASE(gone_gets_one_table_test),
	KUNIT_CASE(gone_have_formed_test),
	KUNIT_CASE(notice_ends_member_test),
	KUNIT_CASE(notice_stops_joining_test),
	KUNIT_CASE(notice_stops_forming_test),
	KUNIT_CASE(largest_table_test),
	KUNIT_CASE(removed_node_gets_no_key_test),
	KUNIT_CASE(change_waits_for_disks_test),
	KUNIT_CASE(gone_needs_removal_test),
	KUNIT_CASE(two_node_waits_for_final_table_test),
	KUNIT_CASE(unrelated_table_is_refused_test),
	{}
};

VCS_TEST_SUITE(cman_table, cman_table_cases);
