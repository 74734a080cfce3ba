// SPDX-License-Identifier: GPL-2.0-only
/* Tests user-space listeners: local clients that are members of a group. */
#include <linux/delay.h>
#include <linux/net.h>
#include <linux/netlink.h>
#include <net/net_namespace.h>
#include <net/sock.h>

#include "tests/kunit/fake.h"
#include "vcs/core/cluster.h"
#include "vcs/listener/group.h"
#include "vcs/listener/listener.h"
#include "vcs/listener/state.h"
#include "vcs/listener/user.h"
#include "suite.h"

#define MAX_WAIT_MS	5000
#define TIMEOUT_MS	3000	/* time until an unresponsive client is declared stalled */

struct client {
	struct socket *sock;
	u64 cookie;
	enum vcs_listener_cb call;	/* the last callback */
	u64 number;			/* number of the last callback */
	u64 seq;			/* recovery of the last start callback */
	struct vcs_user_last_start last_start;
	bool manual;			/* do not complete stop and start automatically */
	int start_error;
	char trace[256];		/* callbacks received, similar to struct spy */
};

static struct vcs_cluster *cluster;
static struct client *client, *other;

/* An unused port ID, so notifications are dropped. Port 0 would be the kernel itself. */
#define PORT	1

static int client_listen(struct client *c, const struct vcs_user_options *options)
{
	c->trace[0] = '\0';
	c->number = 0;
	return vcs_user_attach_to_listener(cluster, "a", options, c->sock->sk, PORT,
					   &c->cookie, &c->last_start);
}

static int client_join(struct kunit *test, struct client *c, bool dirty)
{
	const struct vcs_user_options options = {
		.level = VCS_LEVEL_USER,
		.dirty = dirty,
		.timeout_ms = TIMEOUT_MS,
	};

	if (!c->sock)
		KUNIT_ASSERT_EQ(test, 0,
				sock_create_kern(&init_net, PF_NETLINK, SOCK_RAW,
						 NETLINK_GENERIC, &c->sock));
	return client_listen(c, &options);
}

static void client_close(struct client *c)
{
	if (c->sock)
		sock_release(c->sock);
	c->sock = NULL;
	vcs_users_detach_closed_clients();
}

static int record_callback(const struct vcs_user_call *call, void *arg)
{
	struct client *c = arg;
	size_t len = strlen(c->trace), size = sizeof(c->trace) - len;
	char *pos = c->trace + len;

	c->call = call->call;
	c->number = call->number;
	switch (call->call) {
	case VCS_LISTENER_CB_NONE:
		break;
	case VCS_LISTENER_CB_STOP:
		scnprintf(pos, size, "stop;");
		break;
	case VCS_LISTENER_CB_START:
		c->seq = call->change->id.seq;
		scnprintf(pos, size, "start %llu.%u;", c->seq >> 32, (u32)c->seq);
		break;
	case VCS_LISTENER_CB_FINISH:
		scnprintf(pos, size, "finish;");
		break;
	case VCS_LISTENER_CB_MESSAGE:
		scnprintf(pos, size, "%u:%.*s;", call->nodeid, (int)call->len,
			  (const char *)call->data);
		break;
	case VCS_LISTENER_CB_CLUSTER_CHANGED:
		scnprintf(pos, size, "changed;");
		break;
	case VCS_LISTENER_CB_ENDED:
		scnprintf(pos, size, "ended %d;", call->error);
		break;
	}
	return 0;
}

/* Acknowledge the last callback and fetch the next one. Return false if none is pending. */
static bool client_fetch_callback(struct client *c)
{
	if (vcs_user_next_callback(c->cookie, c->number, record_callback, c))
		return false;
	if (!c->manual && c->call == VCS_LISTENER_CB_STOP)
		vcs_user_complete_stop(c->cookie);
	else if (!c->manual && c->call == VCS_LISTENER_CB_START)
		vcs_user_complete_start(c->cookie, c->seq, c->start_error);
	return c->call != VCS_LISTENER_CB_NONE;
}

/* Fetch callbacks until the trace equals @text, then clear the trace. */
static void expect_trace(struct kunit *test, struct client *c, const char *text)
{
	int ms;

	for (ms = 0; ms < MAX_WAIT_MS && strcmp(c->trace, text); ms++)
		if (!client_fetch_callback(c))
			usleep_range(900, 1100);
	KUNIT_EXPECT_STREQ(test, c->trace, text);
	c->trace[0] = '\0';
}

/* Wait until the listener is reported as waiting for @what. */
static void expect_waiting(struct kunit *test, const char *what)
{
	struct vcs_listener_info info = { .since_ms = 0 };
	int ms;

	for (ms = 0; ms < MAX_WAIT_MS; ms++) {
		mutex_lock(&cluster->lock);
		vcs_listener_get_info_locked(cluster, 0, &info);
		mutex_unlock(&cluster->lock);
		if (!strcmp(info.waiting_for, what))
			break;
		usleep_range(900, 1100);
	}
	KUNIT_EXPECT_STREQ(test, info.waiting_for, what);
}

static struct vcs_listener_state *first_listener(void)
{
	struct vcs_listener_state *st;

	mutex_lock(&cluster->lock);
	st = list_first_entry(&cluster->listeners->list, struct vcs_listener_state, node);
	mutex_unlock(&cluster->lock);
	return st;
}

/* The phase changes before start() is called, so also wait until start() has run. */
static void expect_start(struct kunit *test)
{
	expect_waiting(test, "start");
	flush_work(&first_listener()->work);
}

/* Set up a running group of the local client and nodes 2 and 3. */
static int user_test_init(struct kunit *test)
{
	client = test_alloc(test, 2 * sizeof(*client));
	other = client + 1;
	KUNIT_ASSERT_EQ(test, 0, fake_provider_register());
	cluster = fake_join_as_member(test, NULL);
	fake_add_node(2);
	fake_add_node(3);
	fake_publish_quorate(test);
	KUNIT_ASSERT_EQ(test, 0, client_join(test, client, true));
	KUNIT_EXPECT_EQ(test, 0, client->last_start.recovery_seq);
	expect_trace(test, client, "start 2.1;finish;");
	fake_peer_join(2, "a", VCS_LEVEL_USER);
	fake_peer_join(3, "a", VCS_LEVEL_USER);
	fake_peer_report_step(2, "a", VCS_STEP_STOPPED);
	expect_trace(test, client, "stop;start 2.2;");
	fake_peer_report_step(2, "a", VCS_STEP_DONE);
	expect_trace(test, client, "finish;stop;");
	fake_peer_report_step(2, "a", VCS_STEP_STOPPED);
	expect_trace(test, client, "start 2.3;");
	fake_peer_report_step(2, "a", VCS_STEP_DONE);
	fake_peer_report_step(3, "a", VCS_STEP_DONE);
	expect_trace(test, client, "finish;");
	return 0;
}

static void user_test_exit(struct kunit *test)
{
	vcs_user_leave(client->cookie);
	vcs_user_leave(other->cookie);
	client_close(client);
	client_close(other);
	fake_end_cluster(test, cluster);
	fake_provider_unregister();
}

/*
 * A misbehaving client completes a recovery without fetching its start callback, and then fetches a
 * message of that recovery. The recovery is superseded before the client acknowledges the message.
 * The late acknowledgment must not consume the next message.
 */
static void ack_of_superseded_message_keeps_next_message_test(struct kunit *test)
{
	fake_peer_leave(2, "a");
	client->manual = true;
	expect_trace(test, client, "stop;");
	KUNIT_EXPECT_EQ(test, 0, vcs_user_complete_stop(client->cookie));
	fake_peer_report_step(3, "a", VCS_STEP_STOPPED);
	expect_start(test);
	KUNIT_EXPECT_EQ(test, 0, vcs_user_complete_start(client->cookie, FAKE_SEQ(2, 4), 0));
	fake_peer_send(3, "a", true, "void");
	expect_trace(test, client, "3:void;");
	fake_peer_leave(3, "a");
	expect_start(test);
	KUNIT_EXPECT_EQ(test, 0, vcs_user_complete_start(client->cookie, FAKE_SEQ(2, 5), 0));
	expect_waiting(test, "");
	KUNIT_EXPECT_EQ(test, 0, vcs_user_send(client->cookie, 0, "next", 4));
	msleep(50);
	expect_trace(test, client, "finish;1:next;");
}

static void client_waiting_for_text_is_reported_test(struct kunit *test)
{
	KUNIT_EXPECT_EQ(test, 0, vcs_user_set_waiting_for(client->cookie, "tcp:2"));
	expect_waiting(test, "tcp:2");
	KUNIT_EXPECT_EQ(test, 0, vcs_user_set_waiting_for(client->cookie, ""));
	expect_waiting(test, "");
	/* The core's waiting_for text takes precedence over the client's. */
	KUNIT_EXPECT_EQ(test, 0, vcs_user_set_waiting_for(client->cookie, "tcp:2"));
	fake_peer_leave(3, "a");
	expect_trace(test, client, "stop;");
	expect_waiting(test, "stop:2");
	fake_peer_report_step(2, "a", VCS_STEP_STOPPED);
	client->manual = true;
	expect_trace(test, client, "start 2.4;");
	expect_waiting(test, "tcp:2");
	/* The client's waiting_for text is cleared when the client exits. */
	client_close(client);
	expect_waiting(test, "client");
	KUNIT_EXPECT_EQ(test, 0, client_join(test, client, true));
	expect_waiting(test, "stop");
}

/* A client is declared stalled if it has a pending callback and stays inactive for its timeout. */
static void stalled_client_evicts_node_test(struct kunit *test)
{
	client->manual = true;
	fake_peer_leave(2, "a");
	expect_trace(test, client, "stop;");
	/* Any operation restarts the timeout, even during a long callback. */
	msleep(TIMEOUT_MS - 100);
	KUNIT_EXPECT_EQ(test, 0, vcs_user_set_waiting_for(client->cookie, "journal:2"));
	msleep(TIMEOUT_MS - 100);
	KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_MEMBER);
	fake_await_state(test, cluster, VCS_CLUSTER_EVICTED);
	KUNIT_EXPECT_STREQ(test, cluster->state_reason, "a listener's client stalled");
}

/* A client without pending callbacks never times out. */
static void idle_client_does_not_time_out_test(struct kunit *test)
{
	client_fetch_callback(client);
	msleep(10 * TIMEOUT_MS);
	KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_MEMBER);
	fake_peer_send(2, "a", false, "hello");
	expect_trace(test, client, "2:hello;");
}

/* A stalled client without state to recover is unregistered; the node is not evicted. */
static void stalled_clean_client_is_unregistered_test(struct kunit *test)
{
	KUNIT_EXPECT_EQ(test, 0, vcs_user_set_dirty(client->cookie, false));
	fake_peer_send(2, "a", false, "hello");
	fake_expect_log(test, cluster, VCS_LOG_LISTENER, "listener a unregistered");
	KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_MEMBER);
	KUNIT_EXPECT_EQ(test, -ESTALE, vcs_user_set_dirty(client->cookie, true));
}

/*
 * If a client with state to recover (a dirty client) exits and no other client takes over, the node
 * is evicted.
 */
static void dirty_client_exit_evicts_node_test(struct kunit *test)
{
	KUNIT_EXPECT_EQ(test, 0, vcs_user_set_dirty(client->cookie, false));
	KUNIT_EXPECT_EQ(test, 0, vcs_user_set_dirty(client->cookie, true));
	client_close(client);
	expect_waiting(test, "client");
	fake_await_state(test, cluster, VCS_CLUSTER_EVICTED);
	KUNIT_EXPECT_STREQ(test, cluster->state_reason,
			   "a listener's client exited and was not replaced");
	KUNIT_EXPECT_EQ(test, 0, client_join(test, client, true));
	expect_trace(test, client, SPY_ENDED(ECONNABORTED));
}

/*
 * After a forced leave abandons a listener, the join information does not report that this
 * incarnation has stopped all I/O (safety.rst, S5).
 */
static void abandoned_listener_io_is_not_reported_as_stopped_test(struct kunit *test)
{
	struct vcs_join_info info;

	KUNIT_EXPECT_EQ(test, 0, vcs_set_local_node(cluster, 0));
	client_close(client);
	KUNIT_EXPECT_EQ(test, 1, vcs_unregister_clientless_listeners(cluster));
	KUNIT_EXPECT_EQ(test, 0, vcs_set_local_node(cluster, 0));
	vcs_cluster_join_info(cluster, &info);
	KUNIT_EXPECT_EQ(test, info.prev_incarnations[0] | info.prev_incarnations[1], 0);
}

static void new_client_takes_over_listener_test(struct kunit *test)
{
	const struct vcs_user_options another_level = {
		.level = VCS_LEVEL_FS, .timeout_ms = TIMEOUT_MS,
	}, another_fence = {
		.level = VCS_LEVEL_USER, .storage_fence_ok = true,
		.timeout_ms = TIMEOUT_MS,
	}, self_fence = {
		.level = VCS_LEVEL_USER,
		.self_fence = true,
		.timeout_ms = TIMEOUT_MS,
	};

	KUNIT_EXPECT_EQ(test, -EBUSY, client_join(test, other, true));
	fake_peer_send(2, "a", false, "unread");
	client_close(client);
	KUNIT_EXPECT_EQ(test, -EINVAL, client_listen(other, &another_level));
	KUNIT_EXPECT_EQ(test, -EINVAL, client_listen(other, &another_fence));
	KUNIT_EXPECT_EQ(test, -EINVAL, client_listen(other, &self_fence));
	cluster->may_reboot = false;
	KUNIT_EXPECT_EQ(test, -EPERM,
			vcs_user_attach_to_listener(cluster, "b", &self_fence, other->sock->sk,
						    PORT, &other->cookie, &other->last_start));
	KUNIT_EXPECT_EQ(test, 0, client_join(test, other, true));
	KUNIT_EXPECT_EQ(test, FAKE_SEQ(2, 3), other->last_start.recovery_seq);
	KUNIT_EXPECT_EQ(test, 3, other->last_start.nr);
	KUNIT_EXPECT_EQ(test, -ESTALE, vcs_user_set_dirty(client->cookie, true));
	/* The unread message is dropped; the other members resend their state instead. */
	expect_trace(test, other, "stop;");
	expect_waiting(test, "stop:2");
	fake_peer_report_step(2, "a", VCS_STEP_STOPPED);
	fake_peer_report_step(3, "a", VCS_STEP_STOPPED);
	expect_trace(test, other, "start 2.4;");
}

/*
 * The core invokes callbacks without a lock, so a client can take over after a finish() has been
 * dequeued but before it runs. The new client took no part in the finished recovery, and must not
 * receive that finish().
 */
static void new_client_gets_no_stale_finish_test(struct kunit *test)
{
	struct vcs_listener_state *st = first_listener();

	client_close(client);
	KUNIT_ASSERT_EQ(test, 0, client_join(test, other, true));
	st->ops->finish(st->listener);
	expect_trace(test, other, "stop;");
	KUNIT_EXPECT_FALSE(test, client_fetch_callback(other));
	expect_waiting(test, "stop:2");
	fake_peer_report_step(2, "a", VCS_STEP_STOPPED);
	fake_peer_report_step(3, "a", VCS_STEP_STOPPED);
	expect_trace(test, other, "start 2.4;");
	fake_peer_report_step(2, "a", VCS_STEP_DONE);
	fake_peer_report_step(3, "a", VCS_STEP_DONE);
	expect_trace(test, other, "finish;");
}

/*
 * Callbacks stay in order, no matter how late the client fetches them. A client cannot complete a
 * stop that it has not fetched.
 */
static void callbacks_fetched_late_stay_in_order_test(struct kunit *test)
{
	fake_peer_send(2, "a", false, "before");
	fake_peer_leave(2, "a");
	msleep(50);
	KUNIT_EXPECT_EQ(test, -EINVAL, vcs_user_complete_stop(client->cookie));
	expect_trace(test, client, "2:before;stop;");
	fake_peer_report_step(3, "a", VCS_STEP_STOPPED);
	expect_trace(test, client, "start 2.4;");
	fake_peer_report_step(3, "a", VCS_STEP_DONE);
	expect_trace(test, client, "finish;");
}

/* While the other members recover a withdrawn client's state, that client does not time out. */
static void withdrawn_client_does_not_time_out_test(struct kunit *test)
{
	KUNIT_EXPECT_EQ(test, 0, vcs_user_withdraw(client->cookie));
	fake_peer_send(2, "a", false, "for the others");
	msleep(2 * TIMEOUT_MS);
	KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_MEMBER);
	expect_trace(test, client, "");
	fake_peer_leave(2, "a");
	fake_peer_leave(3, "a");
	expect_trace(test, client, "ended 0;");
}

/*
 * A client whose first start fails has no state to recover. The client withdraws, and its exit
 * evicts no node.
 */
static void failed_first_start_withdraws_client_test(struct kunit *test)
{
	fake_peer_leave(2, "a");
	fake_peer_leave(3, "a");
	KUNIT_EXPECT_EQ(test, 0, vcs_user_leave(client->cookie));
	client->start_error = -EIO;
	KUNIT_EXPECT_EQ(test, 0, client_join(test, client, true));
	expect_trace(test, client, "start 2.6;" SPY_ENDED(EIO));
	client_close(client);
	fake_await_no_stateful_listeners(test, cluster);
	KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_MEMBER);
}

static void failed_later_start_evicts_node_test(struct kunit *test)
{
	client->start_error = -EIO;
	fake_peer_leave(2, "a");
	fake_peer_report_step(3, "a", VCS_STEP_STOPPED);
	expect_trace(test, client, "stop;start 2.4;" SPY_ENDED(ECONNABORTED));
}

/*
 * Return the reference count of vcs.ko while no callback runs, because a running callback also
 * holds a reference. msleep() suffices: the virtual clock advances only when all work has run.
 */
static int core_refcount_when_idle(void)
{
	msleep(50);
	return module_refcount(first_listener()->owner);
}

/* A rejected listener can outlive its cluster, so it must hold its own reference to vcs.ko. */
static void rejected_listener_pins_core_module_test(struct kunit *test)
{
	const struct vcs_user_options options = { .level = VCS_LEVEL_FS, .timeout_ms = TIMEOUT_MS };
	int before = core_refcount_when_idle();

	KUNIT_ASSERT_EQ(test, -EBUSY, client_join(test, other, true));
	fake.hold_msgs = true;
	KUNIT_EXPECT_EQ(test, 0,
			vcs_user_attach_to_listener(cluster, "b", &options, other->sock->sk, PORT,
						    &other->cookie, &other->last_start));
	fake_peer_join(2, "b", VCS_LEVEL_LOCK);
	fake_release_msgs();
	expect_trace(test, other, SPY_ENDED(EINVAL));
	KUNIT_EXPECT_GT(test, core_refcount_when_idle(), before);
	KUNIT_EXPECT_EQ(test, 0, vcs_user_leave(other->cookie));
	KUNIT_EXPECT_EQ(test, core_refcount_when_idle(), before);
}

/* A client that never started has no state, so its exit does not evict the node. */
static void exit_of_unstarted_client_does_not_evict_test(struct kunit *test)
{
	KUNIT_EXPECT_EQ(test, 0, vcs_user_leave(client->cookie));
	KUNIT_EXPECT_EQ(test, 0, fake_set_quorate(false));
	KUNIT_EXPECT_EQ(test, 0, client_join(test, client, true));
	expect_waiting(test, "quorum");
	client_close(client);
	fake_await_no_stateful_listeners(test, cluster);
	KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_MEMBER);
}

static void user_groups_get_half_of_group_limit_test(struct kunit *test)
{
	struct vcs_user_options options = { .level = VCS_LEVEL_USER, .timeout_ms = TIMEOUT_MS };
	char name[16];
	u64 cookie;
	u32 i;

	KUNIT_ASSERT_EQ(test, -EBUSY, client_join(test, other, false));
	/*
	 * One group already exists. Half of the maximum number of groups is reserved for
	 * filesystems.
	 */
	for (i = 1; i <= VCS_GROUPS_MAX + 1; i++) {
		scnprintf(name, sizeof(name), "n%u", i);
		options.level = i > VCS_USER_GROUPS_MAX ? VCS_LEVEL_LOCK : VCS_LEVEL_USER;
		KUNIT_EXPECT_EQ(test, i == VCS_USER_GROUPS_MAX || i > VCS_GROUPS_MAX ? -ENOSPC : 0,
				vcs_user_attach_to_listener(cluster, name, &options,
							    other->sock->sk, PORT, &cookie,
							    &other->last_start));
	}
}

static struct kunit_case cases[] = {
	KUNIT_CASE(user_groups_get_half_of_group_limit_test),
	KUNIT_CASE(exit_of_unstarted_client_does_not_evict_test),
	KUNIT_CASE(callbacks_fetched_late_stay_in_order_test),
	KUNIT_CASE(withdrawn_client_does_not_time_out_test),
	KUNIT_CASE(failed_first_start_withdraws_client_test),
	KUNIT_CASE(failed_later_start_evicts_node_test),
	KUNIT_CASE(rejected_listener_pins_core_module_test),
	KUNIT_CASE(dirty_client_exit_evicts_node_test),
	KUNIT_CASE(abandoned_listener_io_is_not_reported_as_stopped_test),
	KUNIT_CASE(new_client_takes_over_listener_test),
	KUNIT_CASE(new_client_gets_no_stale_finish_test),
	KUNIT_CASE(ack_of_superseded_message_keeps_next_message_test),
	KUNIT_CASE(client_waiting_for_text_is_reported_test),
	KUNIT_CASE(stalled_client_evicts_node_test),
	KUNIT_CASE(idle_client_does_not_time_out_test),
	KUNIT_CASE(stalled_clean_client_is_unregistered_test),
	{}
};

VCS_TEST_SUITE(user, cases, .init = user_test_init, .exit = user_test_exit);
