// SPDX-License-Identifier: GPL-2.0-only
/* Tests how three nodes decide requests for POSIX locks, with full control over each message. */
#include <linux/errno.h>
#include <linux/string.h>

#include "vcs_dlm/plock_queue.h"
#include "suite.h"

#define NODES		3
#define WIRE_SIZE	16
#define PENDING		1

struct call {
	struct plock_request request;
	int result;
};

static struct node {
	struct plock_queues queues;
	struct plock_table table;
	struct {
		struct plock_msg msgs[WIRE_SIZE];
		unsigned int nr_sent, nr_delivered;
	} to[NODES + 1];
} *nodes;			/* indexed by node ID */

static unsigned int nr_messages;
static u64 file;

static void queue_msg(struct plock_queues *queues, u32 nodeid, struct plock_msg *msg)
{
	struct node *node = container_of(queues, struct node, queues);

	node->to[nodeid].msgs[node->to[nodeid].nr_sent++ % WIRE_SIZE] = *msg;
	nr_messages++;
}

static void complete_call(struct plock_queues *queues, struct plock_request *request, int result,
			  const struct plock *conflict)
{
	container_of(request, struct call, request)->result = result;
	if (!result)
		plock_table_lock(&container_of(queues, struct node, queues)->table, &request->lock);
}

static const struct plock_queue_ops ops = { .send = queue_msg, .complete = complete_call };

/* Deliver the messages up to number @end. */
static void deliver_until(u32 from, u32 to, unsigned int end)
{
	typeof(nodes->to[0]) *wire = &nodes[from].to[to];

	while (wire->nr_delivered != end)
		plock_queue_receive(&nodes[to].queues,
				    plock_queues_find_peer(&nodes[to].queues, from),
				    &wire->msgs[wire->nr_delivered++ % WIRE_SIZE]);
}

static void deliver(u32 from, u32 to)
{
	deliver_until(from, to, nodes[from].to[to].nr_sent);
}

/* Deliver what has been sent so far, but not the replies. */
static void hop(void)
{
	unsigned int ends[NODES * NODES], i;

	for (i = 0; i < NODES * NODES; i++)
		ends[i] = nodes[i / NODES + 1].to[i % NODES + 1].nr_sent;
	for (i = 0; i < NODES * NODES; i++)
		deliver_until(i / NODES + 1, i % NODES + 1, ends[i]);
}

/* No exchange may need more hops than this. */
static void settle(struct kunit *test)
{
	unsigned int before, i;

	for (i = 0; i < 6; i++)
		hop();
	before = nr_messages;
	hop();
	KUNIT_ASSERT_EQ(test, nr_messages, before);
}

/* @mode is 'r' or 'w', and in upper case for a request that waits. */
static struct call *submit(struct kunit *test, u32 nodeid, u64 owner, char mode, u64 start, u64 end)
{
	struct call *call = test_alloc(test, sizeof(*call));

	call->result = PENDING;
	call->request.lock = (struct plock) {
		.number = file, .owner = owner, .start = start, .end = end, .nodeid = nodeid,
		.exclusive = mode == 'w' || mode == 'W', .wait = mode == 'R' || mode == 'W',
	};
	plock_queue_submit(&nodes[nodeid].queues, &call->request);
	return call;
}

static struct call *request(struct kunit *test, u32 nodeid, u64 owner, char mode, u64 start,
			    u64 end)
{
	struct call *call = submit(test, nodeid, owner, mode, start, end);

	settle(test);
	return call;
}

static void unlock(const struct call *call)
{
	const struct plock *lock = &call->request.lock;

	plock_table_unlock(&nodes[lock->nodeid].table, lock);
	plock_queue_unlocked(&nodes[lock->nodeid].queues, lock);
}

static int nodes_init(struct kunit *test)
{
	struct vcs_group_member *members = test_alloc(test, NODES * sizeof(*members));
	u32 i;

	nodes = test_alloc(test, (NODES + 1) * sizeof(*nodes));
	nr_messages = 0;
	file = 1;
	for (i = 0; i < NODES; i++)
		members[i].nodeid = i + 1;
	for (i = 1; i <= NODES; i++) {
		plock_queues_init(&nodes[i].queues, &ops, &nodes[i].table, i);
		plock_queues_reset(&nodes[i].queues, members, NODES);
		plock_queues_allow_grants(&nodes[i].queues, true);
	}
	return 0;
}

static void nodes_exit(struct kunit *test)
{
	u32 i;

	for (i = 1; i <= NODES; i++) {
		plock_queues_abort(&nodes[i].queues, -EIO);
		plock_table_clear(&nodes[i].table);
	}
}

static void sole_user_sends_nothing_until_another_node_asks_test(struct kunit *test)
{
	unlock(request(test, 1, 1, 'w', 0, 0));
	KUNIT_EXPECT_EQ(test, nr_messages, 4);
	KUNIT_EXPECT_EQ(test, request(test, 1, 1, 'w', 0, 5)->result, 0);
	KUNIT_EXPECT_EQ(test, request(test, 1, 2, 'W', 5, 6)->result, PENDING);
	KUNIT_EXPECT_EQ(test, nr_messages, 4);

	KUNIT_EXPECT_EQ(test, request(test, 2, 1, 'r', 5, 5)->result, -EAGAIN);
	KUNIT_EXPECT_EQ(test, request(test, 2, 1, 'w', 9, 9)->result, 0);
	KUNIT_EXPECT_EQ(test, request(test, 1, 1, 'w', 9, 9)->result, -EAGAIN);
}

static void only_the_latest_idle_files_are_kept_test(struct kunit *test)
{
	nodes[1].queues.max_idle = 2;
	for (file = 1; file <= 3; file++)
		request(test, 1, 1, 'w', 0, 0);
	KUNIT_EXPECT_NULL(test, plock_queue_find(&nodes[1].queues, 1));
	KUNIT_EXPECT_EQ(test, nodes[1].queues.nr_idle, 2);
	KUNIT_EXPECT_TRUE(test, RB_EMPTY_ROOT(&nodes[2].queues.by_number));
	file = 1;
	KUNIT_EXPECT_EQ(test, request(test, 2, 1, 'w', 0, 0)->result, -EAGAIN);
}

static void older_of_two_crossing_requests_wins_test(struct kunit *test)
{
	struct call *older = submit(test, 1, 1, 'w', 0, 0);
	struct call *younger = submit(test, 2, 1, 'w', 0, 0);

	settle(test);
	KUNIT_EXPECT_EQ(test, older->result, 0);
	KUNIT_EXPECT_EQ(test, younger->result, -EAGAIN);
}

static void crossing_promises_are_void_test(struct kunit *test)
{
	u32 i;

	for (i = 1; i <= 2; i++)
		plock_queue_cancel(&nodes[i].queues, &submit(test, i, 1, 'w', 0, 0)->request,
				   -EINTR);
	hop();
	submit(test, 1, 1, 'w', 0, 0);
	submit(test, 2, 1, 'w', 0, 0);
	deliver(3, 1);
	deliver(3, 2);
	deliver_until(1, 2, nodes[1].to[2].nr_sent - 1);
	deliver_until(2, 1, nodes[2].to[1].nr_sent - 1);
	KUNIT_EXPECT_EQ(test, plock_queue_find(&nodes[1].queues, file)->promises, 0);
	settle(test);
	KUNIT_EXPECT_EQ(test, nodes[1].table.usage + nodes[2].table.usage, 1);
}

/* The older request waits for the bytes 0 and 1, so it gives way to one for byte 1. */
static void permit_that_crosses_a_permit_is_void_test(struct kunit *test)
{
	struct call *held = request(test, 3, 1, 'w', 0, 0), *older, *younger;

	older = submit(test, 1, 1, 'W', 0, 1);
	younger = submit(test, 2, 1, 'W', 1, 1);
	deliver(1, 3);
	deliver(2, 3);
	deliver(3, 1);
	deliver(3, 2);
	hop();
	unlock(held);
	deliver(3, 1);
	settle(test);
	KUNIT_EXPECT_EQ(test, older->result, 0);
	KUNIT_EXPECT_EQ(test, younger->result, PENDING);
}

static void giving_a_permit_revokes_the_peers_test(struct kunit *test)
{
	struct call *held = request(test, 3, 1, 'w', 0, 0);
	struct call *waiter = request(test, 1, 1, 'W', 0, 1);

	KUNIT_EXPECT_EQ(test, request(test, 2, 1, 'w', 1, 1)->result, 0);
	unlock(held);
	settle(test);
	KUNIT_EXPECT_EQ(test, waiter->result, PENDING);
}

/* Each holder asks again as soon as it has unlocked. */
static void waiters_take_turns_after_one_hop_test(struct kunit *test)
{
	struct call *calls[NODES];
	unsigned int i, next;

	for (i = 0; i < NODES; i++)
		calls[i] = request(test, i + 1, 1, 'W', 0, 0);
	for (i = 0; i < 4 * NODES; i++) {
		next = (i + 1) % NODES;
		KUNIT_ASSERT_EQ(test, calls[i % NODES]->result, 0);
		KUNIT_ASSERT_EQ(test, calls[next]->result, PENDING);
		unlock(calls[i % NODES]);
		calls[i % NODES] = submit(test, i % NODES + 1, 1, 'W', 0, 0);
		hop();
	}
}

static void local_waiter_does_not_overtake_a_remote_one_test(struct kunit *test)
{
	struct call *held = request(test, 1, 1, 'W', 0, 0);
	struct call *remote = request(test, 2, 1, 'W', 0, 0);
	struct call *local = request(test, 1, 2, 'W', 0, 0);

	unlock(held);
	settle(test);
	KUNIT_EXPECT_EQ(test, remote->result, 0);
	KUNIT_EXPECT_EQ(test, local->result, PENDING);
	unlock(remote);
	hop();
	KUNIT_EXPECT_EQ(test, local->result, 0);
}

static void only_the_first_waiter_of_a_node_asks_test(struct kunit *test)
{
	unsigned int before, owner;

	request(test, 1, 1, 'W', 0, 0);
	request(test, 2, 1, 'W', 0, 0);
	before = nr_messages;
	for (owner = 2; owner < 10; owner++)
		KUNIT_EXPECT_TRUE(test, request(test, 2, owner, 'W', 0, 0)->request.is_blocked);
	KUNIT_EXPECT_EQ(test, nr_messages, before);
}

static void blocked_waiter_blocks_nobody_test(struct kunit *test)
{
	struct call *held = request(test, 1, 1, 'r', 0, 0);
	struct call *waiter = request(test, 2, 1, 'W', 0, 1);
	struct call *extension = request(test, 1, 1, 'W', 0, 1);

	KUNIT_EXPECT_EQ(test, extension->result, 0);
	unlock(held);
	settle(test);
	KUNIT_EXPECT_EQ(test, request(test, 3, 1, 'W', 0, 0)->result, 0);
	KUNIT_EXPECT_EQ(test, waiter->result, PENDING);
}

/* Granting the later waiter downgrades the lock that blocks the earlier one. */
static void downgrade_grants_waiters_test(struct kunit *test)
{
	struct call *earlier, *later;

	request(test, 1, 1, 'w', 0, 0);
	request(test, 2, 1, 'w', 1, 1);
	earlier = request(test, 3, 1, 'R', 0, 0);
	later = request(test, 1, 1, 'R', 0, 1);
	KUNIT_EXPECT_EQ(test, later->result, PENDING);
	request(test, 2, 1, 'r', 1, 1);
	KUNIT_EXPECT_EQ(test, later->result, 0);
	KUNIT_EXPECT_EQ(test, earlier->result, 0);
}

static void signal_fails_only_a_blocked_request_test(struct kunit *test)
{
	struct call *call;
	u32 i;

	for (i = 1; i <= 2; i++) {
		call = submit(test, i, 1, 'W', 0, 0);
		plock_queue_interrupt(&nodes[i].queues, &call->request);
		settle(test);
		KUNIT_EXPECT_EQ(test, call->result, i == 1 ? 0 : -ERESTARTSYS);
	}
	KUNIT_EXPECT_TRUE(test, list_empty(&nodes[1].queues.busy));
}

static struct kunit_case cases[] = {
	KUNIT_CASE(sole_user_sends_nothing_until_another_node_asks_test),
	KUNIT_CASE(only_the_latest_idle_files_are_kept_test),
	KUNIT_CASE(older_of_two_crossing_requests_wins_test),
	KUNIT_CASE(crossing_promises_are_void_test),
	KUNIT_CASE(permit_that_crosses_a_permit_is_void_test),
	KUNIT_CASE(giving_a_permit_revokes_the_peers_test),
	KUNIT_CASE(waiters_take_turns_after_one_hop_test),
	KUNIT_CASE(local_waiter_does_not_overtake_a_remote_one_test),
	KUNIT_CASE(only_the_first_waiter_of_a_node_asks_test),
	KUNIT_CASE(blocked_waiter_blocks_nobody_test),
	KUNIT_CASE(downgrade_grants_waiters_test),
	KUNIT_CASE(signal_fails_only_a_blocked_request_test),
	{}
};

VCS_TEST_SUITE(dlm_queue, cases, .init = nodes_init, .exit = nodes_exit);
