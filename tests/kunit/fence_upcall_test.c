// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests the "upcall" fence method: which socket may accept and complete a request, and what happens
 * when that socket is closed. Netlink and fence jobs are stubbed out.
 */
#include <linux/slab.h>
#include <net/net_namespace.h>

#include "vcs/fence/job.h"
#include "vcs/fence/upcall.h"
#include "vcs/core/admin_ops.h"
#include "suite.h"

#define NODE	3
#define INCARNATION	0x3a
#define OTHER_NET	((struct net *)0x1000)	/* never dereferenced */

static struct {
	bool has_daemon;
	bool daemon_exits;	/* the daemon exits right after the next has_daemon() check */
	u32 ready;		/* number of "ready" events */
	u64 ready_id;
	u32 cancelled;		/* number of "cancelled" events */
	u64 cancelled_id;
	u32 done;		/* calls of vcs_fence_done() */
	enum vcs_fence_result result;
	struct vcs_fence_request *request;
	u32 extended_ms;
} seen;

static struct vcs_cluster cluster = { .name = "alpha" };

bool vcs_has_fence_daemon(struct net *net)
{
	if (seen.daemon_exits) {
		seen.daemon_exits = false;
		seen.has_daemon = false;
		vcs_fence_upcall_fail_unaccepted(&init_net);
		return true;
	}
	return seen.has_daemon;
}

void vcs_notify_fence_ready(struct net *net, const char *name, u64 request, u32 nodeid)
{
	seen.ready++;
	seen.ready_id = request;
}

void vcs_notify_fence_cancelled(struct net *net, const char *name, u64 request, u32 nodeid)
{
	seen.cancelled++;
	seen.cancelled_id = request;
}

void vcs_fence_done(struct vcs_fence_request *request,
		    enum vcs_fence_result result, const char *text)
{
	seen.done++;
	seen.result = result;
	seen.request = request;
}

void vcs_fence_extend_deadline(struct vcs_fence_request *request, u32 timeout_ms)
{
	seen.extended_ms = timeout_ms;
}

const char *vcs_cluster_name(const struct vcs_cluster *c)
{
	return c->name;
}

struct net *vcs_cluster_net(const struct vcs_cluster *c)
{
	return &init_net;
}

static struct vcs_fence_request *begin_request(struct kunit *test, u64 id)
{
	struct vcs_fence_request *request;

	request = test_alloc(test, sizeof(*request));
	request->cluster = &cluster;
	request->id = id;
	request->nodeid = NODE;
	request->incarnation = INCARNATION;
	request->timeout_ms = 60000;
	strscpy(request->reason, "failed", sizeof(request->reason));
	KUNIT_ASSERT_EQ(test, 0, vcs_fence_upcall.begin(request));
	return request;
}

static int accept_as_owner(u64 id, u32 owner, struct vcs_fence_ticket *ticket)
{
	return vcs_fence_upcall_accept(&init_net, "alpha", id, owner, 0, ticket);
}

static int complete_as_owner(u64 id, u64 cookie, u32 owner)
{
	return vcs_fence_upcall_done(&init_net, "alpha", id, cookie, owner,
				     VCS_FENCE_SUCCESS, "off");
}

static int get_fence_target_as_owner(u64 id, u64 cookie, u32 owner)
{
	u64 incarnation;
	u32 nodeid;

	return vcs_fence_upcall_get_target(&init_net, "alpha", id, cookie, owner,
					   &nodeid, &incarnation);
}

static int upcall_init(struct kunit *test)
{
	memset(&seen, 0, sizeof(seen));
	seen.has_daemon = true;
	return vcs_fence_upcall_init();
}

static void upcall_exit(struct kunit *test)
{
	vcs_fence_upcall_exit();
}

static void begin_fails_without_daemon_test(struct kunit *test)
{
	struct vcs_fence_request request = { .cluster = &cluster, .id = 1 };

	seen.has_daemon = false;
	KUNIT_EXPECT_FALSE(test, vcs_fence_upcall.ready(&cluster));
	KUNIT_EXPECT_EQ(test, -ESRCH, vcs_fence_upcall.begin(&request));
	KUNIT_EXPECT_EQ(test, seen.ready, 0);
}

/* When accepting a request, the daemon can extend but not shorten the timeout. */
static void accept_can_only_extend_timeout_test(struct kunit *test)
{
	struct vcs_fence_request *first = begin_request(test, 1);
	struct vcs_fence_ticket ticket;

	begin_request(test, 2);
	KUNIT_EXPECT_EQ(test, 0,
			vcs_fence_upcall_accept(&init_net, "alpha", 1, 7, 2000,
						&ticket));
	KUNIT_EXPECT_GT(test, ticket.timeout_ms, 50000);
	KUNIT_EXPECT_EQ(test, seen.extended_ms, 0);
	KUNIT_EXPECT_EQ(test, 0,
			vcs_fence_upcall_accept(&init_net, "alpha", 2, 7,
						300000, &ticket));
	KUNIT_EXPECT_GT(test, ticket.timeout_ms, 290000);
	KUNIT_EXPECT_EQ(test, seen.extended_ms, 300000);
	KUNIT_EXPECT_EQ(test, 0, complete_as_owner(2, ticket.cookie, 7));
	vcs_fence_upcall.cancel(first);
}

static void only_accepting_socket_can_complete_request_test(struct kunit *test)
{
	struct vcs_fence_request *request = begin_request(test, 1);
	struct vcs_fence_ticket ticket, other;

	KUNIT_EXPECT_EQ(test, seen.ready, 1);
	KUNIT_EXPECT_EQ(test, seen.ready_id, 1);
	KUNIT_EXPECT_EQ(test, 0, accept_as_owner(1, 7, &ticket));
	KUNIT_EXPECT_EQ(test, ticket.id, 1);
	KUNIT_EXPECT_EQ(test, ticket.nodeid, NODE);
	KUNIT_EXPECT_EQ(test, ticket.incarnation, INCARNATION);
	KUNIT_EXPECT_NE(test, ticket.cookie, 0);
	KUNIT_EXPECT_LE(test, ticket.timeout_ms, 60000);
	KUNIT_EXPECT_GT(test, ticket.timeout_ms, 1000);
	KUNIT_EXPECT_STREQ(test, ticket.reason, "failed");

	KUNIT_EXPECT_EQ(test, -EBUSY, accept_as_owner(1, 8, &other));
	KUNIT_EXPECT_EQ(test, -EBUSY, accept_as_owner(1, 7, &other));
	KUNIT_EXPECT_EQ(test, -EPERM, complete_as_owner(1, ticket.cookie, 8));
	KUNIT_EXPECT_EQ(test, -EPERM, complete_as_owner(1, ticket.cookie + 1, 7));
	KUNIT_EXPECT_EQ(test, -EPERM, get_fence_target_as_owner(1, ticket.cookie, 8));
	KUNIT_EXPECT_EQ(test, 0, get_fence_target_as_owner(1, ticket.cookie, 7));
	KUNIT_EXPECT_EQ(test, seen.done, 0);
	KUNIT_EXPECT_EQ(test, 0, complete_as_owner(1, ticket.cookie, 7));
	KUNIT_EXPECT_EQ(test, seen.done, 1);
	KUNIT_EXPECT_EQ(test, seen.result, VCS_FENCE_SUCCESS);
	KUNIT_EXPECT_PTR_EQ(test, seen.request, request);
	KUNIT_EXPECT_EQ(test, -ESTALE, complete_as_owner(1, ticket.cookie, 7));
	KUNIT_EXPECT_EQ(test, -ENOENT, accept_as_owner(1, 7, &other));
	KUNIT_EXPECT_EQ(test, seen.done, 1);
}

/* A request that was not accepted cannot be completed with any cookie. */
static void unaccepted_request_cannot_be_completed_test(struct kunit *test)
{
	struct vcs_fence_request *request = begin_request(test, 1);

	KUNIT_EXPECT_EQ(test, -EPERM, complete_as_owner(1, 0, 0));
	KUNIT_EXPECT_EQ(test, -EPERM, complete_as_owner(1, 0, 7));
	KUNIT_EXPECT_EQ(test, seen.done, 0);
	vcs_fence_upcall.cancel(request);
}

static void wrong_cluster_or_netns_is_rejected_test(struct kunit *test)
{
	struct vcs_fence_request *request = begin_request(test, 1);
	struct vcs_fence_ticket ticket;

	KUNIT_EXPECT_EQ(test, -ENOENT, accept_as_owner(2, 7, &ticket));
	KUNIT_EXPECT_EQ(test, -ENOENT,
			vcs_fence_upcall_accept(&init_net, "beta", 1, 7, 0,
						&ticket));
	KUNIT_EXPECT_EQ(test, -ENOENT,
			vcs_fence_upcall_accept(OTHER_NET, "alpha", 1, 7, 0,
						&ticket));
	KUNIT_EXPECT_EQ(test, 0, accept_as_owner(1, 7, &ticket));
	KUNIT_EXPECT_EQ(test, -ESTALE,
			vcs_fence_upcall_done(OTHER_NET, "alpha", 1,
					      ticket.cookie, 7,
					      VCS_FENCE_SUCCESS, ""));
	KUNIT_EXPECT_EQ(test, seen.done, 0);
	vcs_fence_upcall.cancel(request);
}

static void cancel_notifies_daemon_once_test(struct kunit *test)
{
	struct vcs_fence_request *request = begin_request(test, 1);
	struct vcs_fence_ticket ticket;

	KUNIT_EXPECT_EQ(test, 0, accept_as_owner(1, 7, &ticket));
	KUNIT_EXPECT_EQ(test, seen.cancelled, 0);
	vcs_fence_upcall.cancel(request);
	KUNIT_EXPECT_EQ(test, seen.cancelled, 1);
	KUNIT_EXPECT_EQ(test, seen.cancelled_id, 1);
	KUNIT_EXPECT_EQ(test, -ESTALE, complete_as_owner(1, ticket.cookie, 7));
	KUNIT_EXPECT_EQ(test, seen.done, 0);
	/* A second cancel is harmless and does not send an event. */
	vcs_fence_upcall.cancel(request);
	KUNIT_EXPECT_EQ(test, seen.cancelled, 1);
}

static bool pop_cancelled_request(u64 id, u64 cookie, u32 owner, struct net *net)
{
	u64 incarnation;
	u32 nodeid;

	return vcs_fence_upcall_pop_cancelled(net, id, cookie, owner, &nodeid,
					      &incarnation) &&
	       nodeid == NODE && incarnation == INCARNATION;
}

/* If an accepted request is cancelled, the daemon may still report one result for it. */
static void cancelled_request_accepts_one_late_result_test(struct kunit *test)
{
	struct vcs_fence_request *request = begin_request(test, 20);
	struct vcs_fence_ticket ticket, other;
	u64 id;

	KUNIT_EXPECT_EQ(test, 0, accept_as_owner(20, 7, &ticket));
	KUNIT_EXPECT_FALSE(test, pop_cancelled_request(20, ticket.cookie, 7, &init_net));
	vcs_fence_upcall.cancel(request);
	KUNIT_EXPECT_FALSE(test, pop_cancelled_request(21, ticket.cookie, 7, &init_net));
	KUNIT_EXPECT_FALSE(test, pop_cancelled_request(20, ticket.cookie + 1, 7, &init_net));
	KUNIT_EXPECT_FALSE(test, pop_cancelled_request(20, ticket.cookie, 8, &init_net));
	KUNIT_EXPECT_FALSE(test, pop_cancelled_request(20, ticket.cookie, 7, OTHER_NET));
	KUNIT_EXPECT_TRUE(test, pop_cancelled_request(20, ticket.cookie, 7, &init_net));
	KUNIT_EXPECT_FALSE(test, pop_cancelled_request(20, ticket.cookie, 7, &init_net));

	/* A late result is refused if the request was already completed or never accepted. */
	begin_request(test, 22);
	KUNIT_EXPECT_EQ(test, 0, accept_as_owner(22, 7, &ticket));
	KUNIT_EXPECT_EQ(test, 0, complete_as_owner(22, ticket.cookie, 7));
	KUNIT_EXPECT_FALSE(test, pop_cancelled_request(22, ticket.cookie, 7, &init_net));
	vcs_fence_upcall.cancel(begin_request(test, 23));
	KUNIT_EXPECT_FALSE(test, pop_cancelled_request(23, 0, 0, &init_net));
	KUNIT_EXPECT_FALSE(test, pop_cancelled_request(0, 0, 0, NULL));

	/* The oldest cancelled requests are forgotten first. */
	for (id = 30; id < 60; id++) {
		request = begin_request(test, id);
		KUNIT_EXPECT_EQ(test, 0, accept_as_owner(id, 7, &other));
		if (id == 30)
			ticket = other;
		vcs_fence_upcall.cancel(request);
	}
	KUNIT_EXPECT_FALSE(test, pop_cancelled_request(30, ticket.cookie, 7, &init_net));
	KUNIT_EXPECT_TRUE(test, pop_cancelled_request(59, other.cookie, 7, &init_net));
}

static void closing_socket_requeues_its_requests_test(struct kunit *test)
{
	struct vcs_fence_request *first = begin_request(test, 1);
	struct vcs_fence_request *second = begin_request(test, 2);
	struct vcs_fence_ticket ticket, other;

	KUNIT_EXPECT_EQ(test, 0, accept_as_owner(1, 7, &ticket));
	KUNIT_EXPECT_EQ(test, 0, accept_as_owner(2, 8, &other));
	seen.ready = 0;
	vcs_fence_upcall_requeue_accepted(OTHER_NET, 7);
	KUNIT_EXPECT_EQ(test, seen.ready, 0);
	vcs_fence_upcall_requeue_accepted(&init_net, 7);
	KUNIT_EXPECT_EQ(test, seen.ready, 1);
	KUNIT_EXPECT_EQ(test, seen.ready_id, 1);
	/* Neither the old nor the new owner can use the old cookie. */
	KUNIT_EXPECT_EQ(test, -EPERM, complete_as_owner(1, ticket.cookie, 7));
	KUNIT_EXPECT_EQ(test, 0, accept_as_owner(1, 9, &other));
	KUNIT_EXPECT_EQ(test, -EPERM, complete_as_owner(1, ticket.cookie, 9));
	KUNIT_EXPECT_EQ(test, seen.done, 0);
	KUNIT_EXPECT_EQ(test, 0, complete_as_owner(1, other.cookie, 9));
	KUNIT_EXPECT_PTR_EQ(test, seen.request, first);
	vcs_fence_upcall.cancel(second);
}

/* When the last daemon exits, the request ends immediately with an unknown result. */
static void last_daemon_exit_gives_unknown_result_test(struct kunit *test)
{
	struct vcs_fence_ticket ticket;

	begin_request(test, 1);
	KUNIT_EXPECT_EQ(test, 0, accept_as_owner(1, 7, &ticket));
	seen.has_daemon = false;
	vcs_fence_upcall_requeue_accepted(&init_net, 7);
	KUNIT_EXPECT_EQ(test, seen.done, 1);
	KUNIT_EXPECT_EQ(test, seen.result, VCS_FENCE_UNKNOWN);
	KUNIT_EXPECT_EQ(test, -ENOENT, accept_as_owner(1, 8, &ticket));
}

/* The last daemon is killed while an attempt begins. */
static void daemon_exit_during_begin_fails_request_test(struct kunit *test)
{
	struct vcs_fence_request request = {
		.cluster = &cluster, .id = 1, .nodeid = NODE,
		.incarnation = INCARNATION, .timeout_ms = 60000,
	};
	int err;

	seen.daemon_exits = true;
	err = vcs_fence_upcall.begin(&request);
	/* The request must be either rejected or completed, not left pending. */
	KUNIT_EXPECT_TRUE(test, err == -ESRCH || seen.done == 1);
	vcs_fence_upcall.cancel(&request);
}

static void unaccepted_requests_are_listed_in_id_order_test(struct kunit *test)
{
	struct vcs_fence_request *requests[3];
	struct vcs_fence_ticket ticket;
	char name[VCS_NAME_MAX + 1];
	u32 nodeid;
	u64 id;

	/* Create the requests out of ID order. */
	requests[0] = begin_request(test, 12);
	requests[1] = begin_request(test, 10);
	requests[2] = begin_request(test, 11);
	KUNIT_EXPECT_EQ(test, 0, accept_as_owner(11, 7, &ticket));
	KUNIT_ASSERT_TRUE(test, vcs_fence_upcall_next_unaccepted(&init_net, 0, name, &id, &nodeid));
	KUNIT_EXPECT_EQ(test, id, 10);
	KUNIT_EXPECT_STREQ(test, name, "alpha");
	KUNIT_EXPECT_EQ(test, nodeid, NODE);
	KUNIT_ASSERT_TRUE(test,
			  vcs_fence_upcall_next_unaccepted(&init_net, id, name, &id, &nodeid));
	KUNIT_EXPECT_EQ(test, id, 12);
	KUNIT_EXPECT_FALSE(test, vcs_fence_upcall_next_unaccepted(&init_net, id, name,
								  &id, &nodeid));
	KUNIT_EXPECT_FALSE(test,
			   vcs_fence_upcall_next_unaccepted(OTHER_NET, 0, name, &id, &nodeid));
	vcs_fence_upcall.cancel(requests[0]);
	vcs_fence_upcall.cancel(requests[1]);
	vcs_fence_upcall.cancel(requests[2]);
}

static struct kunit_case cases[] = {
	KUNIT_CASE(begin_fails_without_daemon_test),
	KUNIT_CASE(only_accepting_socket_can_complete_request_test),
	KUNIT_CASE(accept_can_only_extend_timeout_test),
	KUNIT_CASE(unaccepted_request_cannot_be_completed_test),
	KUNIT_CASE(wrong_cluster_or_netns_is_rejected_test),
	KUNIT_CASE(cancel_notifies_daemon_once_test),
	KUNIT_CASE(cancelled_request_accepts_one_late_result_test),
	KUNIT_CASE(closing_socket_requeues_its_requests_test),
	KUNIT_CASE(last_daemon_exit_gives_unknown_result_test),
	KUNIT_CASE(daemon_exit_during_begin_fails_request_test),
	KUNIT_CASE(unaccepted_requests_are_listed_in_id_order_test),
	{}
};

VCS_TEST_SUITE(fence_upcall, cases, .init = upcall_init, .exit = upcall_exit);
