// SPDX-License-Identifier: GPL-2.0-only
/* Table-driven tests of every event and message type in every state of one node. */
#include <linux/slab.h>

#include "sm_world.h"
#include "suite.h"

#define INCARNATION(n) (7000 + (n))	/* n is a node ID */

enum state { DISCOVERING, JOINING, MEMBER, LINGERING, HAS_ENDED, NR_STATES };

static const char * const state_names[NR_STATES] = {
	"discovering", "joining", "member", "lingering", "ended",
};

/* The node under test, which has ID 2, and buffers for its input. */
struct test_node {
	struct kunit *test;
	struct cman_config config;
	struct cman_sm *sm;
	struct cman_actions actions;
	struct cman_state view;
	struct cman_msg msg;
	u64 now;
	u8 value[CMAN_VALUE_MAX];
	u8 buf[CMAN_MSG_MAX];
};

static void send_event(struct test_node *s, struct cman_event *event)
{
	event->now_ms = ++s->now;
	event->random = s->now * 0x9e3779b97f4a7c15ULL;
	cman_sm_step(s->sm, event, &s->actions);
	KUNIT_EXPECT_FALSE(s->test, s->actions.overflow);
}

static void receive_msg(struct test_node *s, u32 nodeid)
{
	struct cman_event event = { .type = CMAN_EV_PACKET };

	event.packet.nodeid = nodeid;
	event.packet.incarnation = INCARNATION(nodeid);
	event.packet.data = s->buf;
	event.packet.len = cman_msg_encode(&s->msg, s->buf, sizeof(s->buf));
	KUNIT_EXPECT_NE(s->test, event.packet.len, 0);
	send_event(s, &event);
}

static void fill_view(struct test_node *s, u64 generation, bool with_self)
{
	struct cman_state *view = &s->view;
	u32 i;

	memset(view, 0, sizeof(*view));
	view->uuid.id[0] = 1;
	view->generation = generation;
	for (i = 1; i <= s->config.nodes.nr; i++) {
		struct cman_entry *entry = &view->members[view->nr_members];

		if (i == 2 && !with_self) {
			view->departed[0].nodeid = 2;
			view->departed[0].incarnation = INCARNATION(2);
			view->departed[0].reason = VCS_LEAVE_CLEAN;
			view->nr_departed = 1;
			continue;
		}
		entry->nodeid = i;
		entry->incarnation = INCARNATION(i);
		entry->joined_generation = 1;
		view->nr_members++;
	}
}

/* Build a well-formed message for the next slot of generation 1. */
static void fill_msg(struct test_node *s, u8 type)
{
	struct cman_msg *msg = &s->msg;

	memset(msg, 0, sizeof(*msg));
	msg->type = type;
	msg->uuid.id[0] = 1;
	msg->generation = 1;
	msg->slot = type == CMAN_MSG_HELLO || type == CMAN_MSG_LEARN ? 1 : 2;
	msg->ballot = 1ULL << 32 | 1;
	msg->ballot_incarnation = INCARNATION(1);
	msg->incarnation = INCARNATION(2);
	msg->nonce = 5;
	msg->role = CMAN_ROLE_MEMBER;
	msg->code = 1;
	cman_options_from_config(&msg->options, &s->config);
	fill_view(s, type >= CMAN_MSG_FORM_PREPARE ? 1 : 2, true);
	msg->value = s->value;
	msg->value_len = cman_view_encode(&s->view, s->value, sizeof(s->value));
	if (type == CMAN_MSG_PROMISE || type == CMAN_MSG_FORM_PROMISE)
		msg->value_len = 0;
}

static void receive_decision(struct test_node *s, u64 slot, bool with_self)
{
	fill_msg(s, CMAN_MSG_DECIDE);
	fill_view(s, slot, with_self);
	s->msg.generation = slot - 1;
	s->msg.slot = slot;
	s->msg.value_len = cman_view_encode(&s->view, s->value, sizeof(s->value));
	receive_msg(s, 1);
}

static void enter_state(struct test_node *s, enum state state)
{
	struct vcs_join_info info = { .load_id = 2, .drained = 1 };
	struct cman_event leave = { .type = CMAN_EV_LEAVE };
	struct vcs_uuid uuid = { .id = { 9 } };

	s->now = 1000;
	cman_sm_init(s->sm, &s->config, INCARNATION(2), &info, &uuid, s->now);
	if (state == DISCOVERING)
		return;
	if (state == HAS_ENDED) {
		send_event(s, &leave);
		return;
	}
	fill_msg(s, CMAN_MSG_HELLO);
	receive_msg(s, 1);
	if (state == JOINING)
		return;
	receive_decision(s, 1, true);
	if (state == MEMBER)
		return;
	send_event(s, &leave);
	receive_decision(s, 2, false);
}

static struct test_node *test_node_create(struct kunit *test, u32 nodes)
{
	struct test_node *s = test_alloc(test, sizeof(*s));
	u32 i;

	s->test = test;
	s->sm = test_alloc(test, sizeof(*s->sm));
	s->config.nodeid = 2;
	s->config.nodes.nr = nodes;
	s->config.heartbeat_ms = 100;
	s->config.dead_threshold = 10;
	s->config.stall_ms = 1000;
	s->config.formation_wait_ms = 2000;
	for (i = 0; i < nodes; i++) {
		s->config.nodes.node[i].nodeid = i + 1;
		s->config.nodes.node[i].votes = 1;
	}
	KUNIT_EXPECT_NULL(test, cman_config_check(&s->config));
	return s;
}

static enum state get_node_state(const struct test_node *s)
{
	struct cman_status status;

	cman_sm_status(s->sm, &status);
	if (status.role == CMAN_ROLE_DISCOVERING)
		return DISCOVERING;
	if (status.role == CMAN_ROLE_JOINING)
		return JOINING;
	if (status.role == CMAN_ROLE_ENDED)
		return HAS_ENDED;
	return s->sm->leave.lingering ? LINGERING : MEMBER;
}

#define NONE CMAN_DROP_NONE
#define STATE CMAN_DROP_STATE
#define STALE CMAN_DROP_STALE
#define UNCHANGED NR_STATES

/* The expected drop reason and next state for each message type. The sender is member 1. */
static const struct {
	u8 type;
	struct {
		enum cman_drop drop;
		enum state next;
	} in[NR_STATES];
} packets[] = {
#define ROW(t, ...) { CMAN_MSG_##t, { __VA_ARGS__, { STATE, UNCHANGED } } }
#define ALL(d) { d, UNCHANGED }
#define TO(d, s) { d, s }
	ROW(HELLO, TO(NONE, JOINING), ALL(NONE), ALL(NONE), ALL(NONE)),
	ROW(PREPARE, ALL(STATE), ALL(STATE), ALL(NONE), ALL(STATE)),
	ROW(PROMISE, ALL(STATE), ALL(STATE), ALL(STALE), ALL(STATE)),
	ROW(NACK, ALL(STATE), ALL(STATE), ALL(STALE), ALL(STATE)),
	ROW(ACCEPT, ALL(STATE), ALL(STATE), ALL(NONE), ALL(STATE)),
	ROW(ACCEPTED, ALL(STATE), ALL(STATE), ALL(STALE), ALL(STATE)),
	ROW(DECIDE, TO(NONE, MEMBER), TO(NONE, MEMBER), ALL(NONE), ALL(STATE)),
	ROW(LEARN, ALL(STATE), ALL(STATE), ALL(NONE), ALL(STATE)),
	ROW(JOIN, ALL(STATE), ALL(STATE), ALL(STATE), ALL(STATE)),
	ROW(CHALLENGE, ALL(STATE), ALL(NONE), ALL(STATE), ALL(STATE)),
	ROW(REFUSED, TO(NONE, HAS_ENDED), TO(NONE, HAS_ENDED), ALL(STATE), ALL(STATE)),
	ROW(EVICTED, TO(NONE, HAS_ENDED), TO(NONE, HAS_ENDED), TO(NONE, HAS_ENDED), ALL(STATE)),
	ROW(LEAVE, ALL(STATE), ALL(STATE), ALL(STATE), ALL(STATE)),
	ROW(SUBMIT, ALL(STATE), ALL(STATE), ALL(STATE), ALL(STATE)),
	ROW(FORM_PREPARE, ALL(STATE), ALL(STATE), ALL(STATE), ALL(STATE)),
	ROW(FORM_PROMISE, ALL(STALE), ALL(STATE), ALL(STATE), ALL(STATE)),
	ROW(FORM_ACCEPT, ALL(STATE), ALL(STATE), ALL(STATE), ALL(STATE)),
	ROW(FORM_ACCEPTED, ALL(STALE), ALL(STATE), ALL(STATE), ALL(STATE)),
	ROW(FORM_NACK, ALL(NONE), ALL(STATE), ALL(STATE), ALL(STATE)),
	/* NODELIST and RECONFIG are dropped, because the test never sends CMAN_EV_STORED. */
	ROW(NODELIST, ALL(STATE), ALL(STATE), ALL(STATE), ALL(STATE)),
	ROW(RECONFIG, ALL(STATE), ALL(STATE), ALL(STATE), ALL(STATE)),
	ROW(COMMIT, ALL(STATE), ALL(STATE), ALL(NONE), ALL(STATE)),
};

static void every_message_type_in_every_state_test(struct kunit *test)
{
	struct test_node *s = test_node_create(test, 3);
	enum state state, next;
	u32 i;

	KUNIT_EXPECT_EQ(test, ARRAY_SIZE(packets), CMAN_MSG_END - 1);
	for (i = 0; i < ARRAY_SIZE(packets); i++)
		for (state = 0; state < NR_STATES; state++) {
			next = packets[i].in[state].next;
			enter_state(s, state);
			KUNIT_EXPECT_EQ(test, state, get_node_state(s));
			fill_msg(s, packets[i].type);
			receive_msg(s, 1);
			KUNIT_EXPECT_EQ_MSG(test, packets[i].in[state].drop,
					    s->actions.drop, "message type %u in state %s",
					    packets[i].type,
					    state_names[state]);
			KUNIT_EXPECT_EQ_MSG(test, next == UNCHANGED ? state : next,
					    get_node_state(s), "message type %u in state %s",
					    packets[i].type,
					    state_names[state]);
		}
}

static const struct {
	enum cman_event_type type;
	enum state next[NR_STATES];
	int result;		/* expected result on a non-member */
} events[] = {
	{ CMAN_EV_TICK, { DISCOVERING, JOINING, MEMBER, LINGERING, HAS_ENDED }, 0 },
	{ CMAN_EV_SUBMIT, { DISCOVERING, JOINING, MEMBER, LINGERING, HAS_ENDED },
	  -ENOTCONN },
	{ CMAN_EV_LEAVE, { HAS_ENDED, HAS_ENDED, MEMBER, LINGERING, HAS_ENDED }, 0 },
	{ CMAN_EV_FENCED, { DISCOVERING, JOINING, MEMBER, LINGERING, HAS_ENDED }, 0 },
	{ CMAN_EV_ADMIT, { DISCOVERING, JOINING, MEMBER, LINGERING, HAS_ENDED }, 0 },
};

static void every_event_in_every_state_test(struct kunit *test)
{
	struct test_node *s = test_node_create(test, 3);
	enum state state;
	u32 i;

	for (i = 0; i < ARRAY_SIZE(events); i++)
		for (state = 0; state < NR_STATES; state++) {
			struct cman_event event = { .type = events[i].type };

			enter_state(s, state);
			if (event.type == CMAN_EV_SUBMIT) {
				event.submit.data = "x";
				event.submit.len = 1;
			}
			send_event(s, &event);
			KUNIT_EXPECT_EQ_MSG(test, events[i].next[state],
					    get_node_state(s), "event %u in state %s",
					    event.type, state_names[state]);
			KUNIT_EXPECT_EQ(test, s->actions.result,
					state == MEMBER ? 0 : events[i].result);
		}
}

/*
 * A node in the state LINGERING, which has just left, sends the view to all members with a single
 * send action, even in a cluster of the maximum size.
 */
static void leaving_node_sends_view_in_one_action_test(struct kunit *test)
{
	struct test_node *s = test_node_create(test, CMAN_NODES_MAX);
	struct cman_event tick = { .type = CMAN_EV_TICK };
	u32 i, sends = 0;

	enter_state(s, LINGERING);
	KUNIT_ASSERT_EQ(test, get_node_state(s), LINGERING);
	send_event(s, &tick);
	for (i = 0; i < s->actions.nr; i++)
		if (s->actions.list[i].type == CMAN_ACT_SEND)
			sends++;
	KUNIT_EXPECT_EQ(test, sends, 1);
}

static struct kunit_case cman_states_cases[] = {
	KUNIT_CASE(every_message_type_in_every_state_test),
	KUNIT_CASE(every_event_in_every_state_test),
	KUNIT_CASE(leaving_node_sends_view_in_one_action_test),
	{}
};

VCS_TEST_SUITE(cman_states, cman_states_cases);
