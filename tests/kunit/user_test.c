// SPDX-License-Identifier: GPL-2.0-only
/* Listeners in user space: programs of this node that take part in a group. */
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

#define PATIENCE_MS	5000
#define TIMEOUT_MS	3000	/* of a program that says nothing */

struct program {
	struct socket *sock;
	u64 cookie;
	enum vcs_listener_cb call;	/* the last one */
	u64 number;			/* of that call */
	u64 round;			/* that it was told to start last */
	struct vcs_user_last_start past;
	bool by_hand;			/* it does not answer stop() and start() by itself */
	char said[256];			/* what it was told, in the words of struct spy */
};

static struct vcs_cluster *cluster;
static struct program *program, *other;

/* Of a socket that nobody has: what is sent there is lost. 0 would be the kernel itself. */
#define PORT	1

static int listen(struct program *p, const struct vcs_user_options *options)
{
	p->said[0] = '\0';
	p->number = 0;
	return vcs_user_listen(cluster, "a", options, p->sock->sk, PORT,
			       &p->cookie, &p->past);
}

static int take_part(struct kunit *test, struct program *p, bool holds)
{
	const struct vcs_user_options options = {
		.level = VCS_LEVEL_USER,
		.dirty = holds,
		.timeout_ms = TIMEOUT_MS,
	};

	if (!p->sock)
		KUNIT_ASSERT_EQ(test, 0,
				sock_create_kern(&init_net, PF_NETLINK, SOCK_RAW,
						 NETLINK_GENERIC, &p->sock));
	return listen(p, &options);
}

static void end(struct program *p)
{
	if (p->sock)
		sock_release(p->sock);
	p->sock = NULL;
	vcs_users_reap_closed();
}

static int note(const struct vcs_user_call *call, void *arg)
{
	struct program *p = arg;
	size_t len = strlen(p->said), room = sizeof(p->said) - len;
	char *said = p->said + len;

	p->call = call->call;
	p->number = call->number;
	switch (call->call) {
	case VCS_LISTENER_CB_NONE:
		break;
	case VCS_LISTENER_CB_STOP:
		scnprintf(said, room, "stop;");
		break;
	case VCS_LISTENER_CB_START:
		p->round = call->recovery_seq;
		scnprintf(said, room, "start %llu.%u;", call->recovery_seq >> 32,
			  (u32)call->recovery_seq);
		break;
	case VCS_LISTENER_CB_FINISH:
		scnprintf(said, room, "finish %llu.%u;", call->recovery_seq >> 32,
			  (u32)call->recovery_seq);
		break;
	case VCS_LISTENER_CB_MESSAGE:
		scnprintf(said, room, "%u:%.*s;", call->nodeid, (int)call->len,
			  (const char *)call->data);
		break;
	case VCS_LISTENER_CB_EVICTED:
		scnprintf(said, room, "evicted;");
		break;
	}
	return 0;
}

/* Fetches one call, and says that it has received the last one. False: nothing is due. */
static bool fetch(struct program *p)
{
	if (vcs_user_next(p->cookie, p->number, note, p))
		return false;
	if (!p->by_hand && p->call == VCS_LISTENER_CB_STOP)
		vcs_user_stopped(p->cookie);
	else if (!p->by_hand && p->call == VCS_LISTENER_CB_START)
		vcs_user_done(p->cookie, p->round);
	return p->call != VCS_LISTENER_CB_NONE;
}

/* Until it was told these words; forgets them. */
static void expect(struct kunit *test, struct program *p, const char *words)
{
	int ms;

	for (ms = 0; ms < PATIENCE_MS && strcmp(p->said, words); ms++)
		if (!fetch(p))
			usleep_range(900, 1100);
	KUNIT_EXPECT_STREQ(test, p->said, words);
	p->said[0] = '\0';
}

/* Until people are shown that the listener waits for this. */
static void expect_waits(struct kunit *test, const char *what)
{
	struct vcs_listener_info info = { .since_ms = 0 };
	int ms;

	for (ms = 0; ms < PATIENCE_MS; ms++) {
		mutex_lock(&cluster->lock);
		vcs_listener_info_locked(cluster, 0, &info);
		mutex_unlock(&cluster->lock);
		if (!strcmp(info.waiting_for, what))
			break;
		usleep_range(900, 1100);
	}
	KUNIT_EXPECT_STREQ(test, info.waiting_for, what);
}

/* The phase shows a start before its callback has been made. */
static void expect_start(struct kunit *test)
{
	struct vcs_listener_state *st;

	expect_waits(test, "start");
	mutex_lock(&cluster->lock);
	st = list_first_entry(&cluster->listeners->list, struct vcs_listener_state, node);
	mutex_unlock(&cluster->lock);
	flush_work(&st->work.work);
}

/* The program of this node, and nodes 2 and 3, are a group that runs. */
static int init(struct kunit *test)
{
	program = test_alloc(test, 2 * sizeof(*program));
	other = program + 1;
	KUNIT_ASSERT_EQ(test, 0, fake_provider_register());
	cluster = fake_member(test, NULL);
	fake_add(2);
	fake_add(3);
	fake_step(test);
	KUNIT_ASSERT_EQ(test, 0, take_part(test, program, true));
	KUNIT_EXPECT_EQ(test, 0, program->past.recovery_seq);
	expect(test, program, "start 2.1;finish 2.1;");
	fake_peer_join(2, "a", VCS_LEVEL_USER);
	fake_peer_join(3, "a", VCS_LEVEL_USER);
	fake_peer_step(2, "a", VCS_STEP_STOPPED);
	expect(test, program, "stop;start 2.2;");
	fake_peer_step(2, "a", VCS_STEP_DONE);
	expect(test, program, "finish 2.2;stop;");
	fake_peer_step(2, "a", VCS_STEP_STOPPED);
	expect(test, program, "start 2.3;");
	fake_peer_step(2, "a", VCS_STEP_DONE);
	fake_peer_step(3, "a", VCS_STEP_DONE);
	expect(test, program, "finish 2.3;");
	return 0;
}

static void exit(struct kunit *test)
{
	vcs_user_leave(program->cookie);
	vcs_user_leave(other->cookie);
	end(program);
	end(other);
	fake_end(test, cluster);
	fake_provider_unregister();
}

/*
 * A program that says what it likes: that it is done with a round that it was not told of. Then it
 * has a message of that round in its hand, which another round makes void. The next message is
 * none that it has received.
 */
static void void_message_test(struct kunit *test)
{
	fake_peer_leave(2, "a");
	program->by_hand = true;
	expect(test, program, "stop;");
	KUNIT_EXPECT_EQ(test, 0, vcs_user_stopped(program->cookie));
	fake_peer_step(3, "a", VCS_STEP_STOPPED);
	expect_start(test);
	KUNIT_EXPECT_EQ(test, 0,
			vcs_user_done(program->cookie, FAKE_SEQ(2, 4)));
	fake_peer_send(3, "a", true, "void");
	expect(test, program, "3:void;");
	fake_peer_leave(3, "a");
	expect_start(test);
	KUNIT_EXPECT_EQ(test, 0,
			vcs_user_done(program->cookie, FAKE_SEQ(2, 5)));
	expect_waits(test, "");
	KUNIT_EXPECT_EQ(test, 0, vcs_user_send(program->cookie, 0, "next", 4));
	msleep(50);
	expect(test, program, "finish 2.5;1:next;");
}

static void waits_test(struct kunit *test)
{
	KUNIT_EXPECT_EQ(test, 0, vcs_user_set_wait(program->cookie, "tcp:2"));
	expect_waits(test, "tcp:2");
	KUNIT_EXPECT_EQ(test, 0, vcs_user_set_wait(program->cookie, ""));
	expect_waits(test, "");
	/* What the switch knows comes first. */
	KUNIT_EXPECT_EQ(test, 0, vcs_user_set_wait(program->cookie, "tcp:2"));
	fake_peer_leave(3, "a");
	expect(test, program, "stop;");
	expect_waits(test, "stop:2");
	fake_peer_step(2, "a", VCS_STEP_STOPPED);
	program->by_hand = true;
	expect(test, program, "start 2.4;");
	expect_waits(test, "tcp:2");
	/* It ends with the program. */
	end(program);
	expect_waits(test, "client");
	KUNIT_EXPECT_EQ(test, 0, take_part(test, program, true));
	expect_waits(test, "stop");
}

/* It has as long as another program would have to take its place, from its last word on. */
static void stands_still_test(struct kunit *test)
{
	program->by_hand = true;
	fake_peer_leave(2, "a");
	expect(test, program, "stop;");
	/* Inside a callback that takes long, but speaks. */
	msleep(TIMEOUT_MS - 100);
	KUNIT_EXPECT_EQ(test, 0, vcs_user_set_wait(program->cookie, "journal:2"));
	msleep(TIMEOUT_MS - 100);
	KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_MEMBER);
	fake_await_state(test, cluster, VCS_CLUSTER_EVICTED);
	KUNIT_EXPECT_STREQ(test, cluster->state_reason,
			   "a listener's client stalled");
}

/* Nobody waits for it. */
static void quiet_test(struct kunit *test)
{
	fetch(program);
	msleep(10 * TIMEOUT_MS);
	KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_MEMBER);
	fake_peer_send(2, "a", false, "hello");
	expect(test, program, "2:hello;");
}

/* A program that holds nothing keeps the others waiting no longer than one that does. */
static void idle_test(struct kunit *test)
{
	KUNIT_EXPECT_EQ(test, 0, vcs_user_set_dirty(program->cookie, false));
	fake_peer_send(2, "a", false, "hello");
	fake_expect_log(test, cluster, VCS_LOG_LISTENER,
			"listener a unregistered");
	KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_MEMBER);
	KUNIT_EXPECT_EQ(test, -ESTALE, vcs_user_set_dirty(program->cookie, true));
}

/* What it left may be on this node: none but another program knows. */
static void gone_test(struct kunit *test)
{
	KUNIT_EXPECT_EQ(test, 0, vcs_user_set_dirty(program->cookie, false));
	KUNIT_EXPECT_EQ(test, 0, vcs_user_set_dirty(program->cookie, true));
	end(program);
	expect_waits(test, "client");
	fake_await_state(test, cluster, VCS_CLUSTER_EVICTED);
	KUNIT_EXPECT_STREQ(test, cluster->state_reason,
			   "a listener's client exited and was not replaced");
	KUNIT_EXPECT_EQ(test, 0, take_part(test, program, true));
	expect(test, program, "evicted;");
}

/* S5: after a forced leave has abandoned a listener, the node cannot vouch for its incarnation. */
static void abandoned_listener_test(struct kunit *test)
{
	struct vcs_join_info attest;

	KUNIT_EXPECT_EQ(test, 0, vcs_set_local_node(cluster, 0));
	end(program);
	KUNIT_EXPECT_EQ(test, 1, vcs_users_release_orphans(cluster));
	KUNIT_EXPECT_EQ(test, 0, vcs_set_local_node(cluster, 0));
	vcs_cluster_join_info(cluster, &attest);
	KUNIT_EXPECT_EQ(test, attest.prev_incarnations[0] | attest.prev_incarnations[1], 0);
}

static void successor_test(struct kunit *test)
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

	KUNIT_EXPECT_EQ(test, -EBUSY, take_part(test, other, true));
	fake_peer_send(2, "a", false, "unread");
	end(program);
	KUNIT_EXPECT_EQ(test, -EINVAL, listen(other, &another_level));
	KUNIT_EXPECT_EQ(test, -EINVAL, listen(other, &another_fence));
	KUNIT_EXPECT_EQ(test, -EINVAL, listen(other, &self_fence));
	cluster->may_reboot = false;
	KUNIT_EXPECT_EQ(test, -EPERM, vcs_user_listen(cluster, "b", &self_fence, other->sock->sk,
						      PORT, &other->cookie, &other->past));
	KUNIT_EXPECT_EQ(test, 0, take_part(test, other, true));
	KUNIT_EXPECT_EQ(test, FAKE_SEQ(2, 3), other->past.recovery_seq);
	KUNIT_EXPECT_EQ(test, 3, other->past.nr);
	KUNIT_EXPECT_EQ(test, -ESTALE, vcs_user_set_dirty(program->cookie, true));
	/* The message is in the state that the others tell it. */
	expect(test, other, "stop;");
	expect_waits(test, "stop:2");
	fake_peer_step(2, "a", VCS_STEP_STOPPED);
	fake_peer_step(3, "a", VCS_STEP_STOPPED);
	expect(test, other, "start 2.4;");
}

/* Calls come in their order, however late they are fetched; a stop that is due is none yet. */
static void late_test(struct kunit *test)
{
	fake_peer_send(2, "a", false, "before");
	fake_peer_leave(2, "a");
	msleep(50);
	KUNIT_EXPECT_EQ(test, -EINVAL, vcs_user_stopped(program->cookie));
	expect(test, program, "2:before;stop;");
	fake_peer_step(3, "a", VCS_STEP_STOPPED);
	expect(test, program, "start 2.4;");
	fake_peer_step(3, "a", VCS_STEP_DONE);
	expect(test, program, "finish 2.4;");
}

/* The others recover what it left; then it may go, or stand still. */
static void withdraw_test(struct kunit *test)
{
	KUNIT_EXPECT_EQ(test, 0, vcs_user_withdraw(program->cookie));
	fake_peer_send(2, "a", false, "for the others");
	msleep(2 * TIMEOUT_MS);
	KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_MEMBER);
	expect(test, program, "");
}

/* One that was never told to start has left nothing. */
static void never_started_test(struct kunit *test)
{
	KUNIT_EXPECT_EQ(test, 0, vcs_user_leave(program->cookie));
	KUNIT_EXPECT_EQ(test, 0, fake_quorate(false));
	KUNIT_EXPECT_EQ(test, 0, take_part(test, program, true));
	expect_waits(test, "quorum");
	end(program);
	fake_await_drained(test, cluster);
	KUNIT_EXPECT_EQ(test, cluster->state, VCS_CLUSTER_MEMBER);
}

static void too_many_test(struct kunit *test)
{
	struct vcs_user_options options = { .level = VCS_LEVEL_USER, .timeout_ms = TIMEOUT_MS };
	char name[16];
	u64 cookie;
	u32 i;

	KUNIT_ASSERT_EQ(test, -EBUSY, take_part(test, other, false));
	/* One is there. The second half is for filesystems. */
	for (i = 1; i <= VCS_GROUPS_MAX + 1; i++) {
		scnprintf(name, sizeof(name), "n%u", i);
		options.level = i > VCS_USER_GROUPS_MAX ? VCS_LEVEL_LOCK : VCS_LEVEL_USER;
		KUNIT_EXPECT_EQ(test, i == VCS_USER_GROUPS_MAX || i > VCS_GROUPS_MAX ? -ENOSPC : 0,
				vcs_user_listen(cluster, name, &options,
						other->sock->sk, PORT, &cookie,
						&other->past));
	}
}

static struct kunit_case cases[] = {
	KUNIT_CASE(too_many_test),
	KUNIT_CASE(never_started_test),
	KUNIT_CASE(late_test),
	KUNIT_CASE(withdraw_test),
	KUNIT_CASE(gone_test),
	KUNIT_CASE(abandoned_listener_test),
	KUNIT_CASE(successor_test),
	KUNIT_CASE(void_message_test),
	KUNIT_CASE(waits_test),
	KUNIT_CASE(stands_still_test),
	KUNIT_CASE(quiet_test),
	KUNIT_CASE(idle_test),
	{}
};

VCS_TEST_SUITE(user, cases, .init = init, .exit = exit);
