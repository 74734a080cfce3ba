// SPDX-License-Identifier: GPL-2.0-only
/* Fences before a removal: vcs_provider_fence(), which is one node's alone. */
#include <linux/delay.h>

#include "fencing_world.h"
#include "vcs/core/subsys.h"
#include "vcs/core/registry.h"
#include "vcs/fence/request.h"
#include "vcs/fence/job.h"
#include "vcs/fence/prequorum.h"
#include "suite.h"

/* Node 1 needs the member 2 fenced. */
static int member(struct world *world, u64 cookie)
{
	return vcs_provider_fence(&world_node(world, 1)->cluster, 2,
				  WORLD_INCARNATION(2), cookie, 0);
}

/* The same for every incarnation of node 3 until now. */
static int earlier(struct world *world, u64 cookie)
{
	return vcs_provider_fence(&world_node(world, 1)->cluster, 3, 0, cookie, 0);
}

static int confirm(struct world_node *node, u32 nodeid, u64 incarnation)
{
	return confirm_fence(&node->cluster, nodeid, &incarnation);
}

static void expect_answer(struct world *world, u32 answers, u64 cookie,
			  bool success)
{
	struct world_node *node = world_node(world, 1);

	EXPECT_UNTIL(world, READ_ONCE(node->answers) == answers);
	KUNIT_EXPECT_EQ(world->test, node->last_cookie, cookie);
	KUNIT_EXPECT_EQ(world->test, node->last_result == VCS_FENCE_SUCCESS,
			success);
}

/* Whatever an agent or an administrator said: the member 2 is alive. */
static void is_heard(struct world_node *node)
{
	mutex_lock(&node->cluster.lock);
	vcs_prequorum_node_alive_locked(&node->cluster, 2, WORLD_INCARNATION(2));
	mutex_unlock(&node->cluster.lock);
}

/* A member is fenced once for a view. Of earlier incarnations there may be more. */
static void success_test(struct kunit *test)
{
	struct world *world = test->priv;

	form(world, N1 | N2);
	KUNIT_EXPECT_EQ(test, 0, member(world, 5));
	expect_answer(world, 1, 5, true);
	KUNIT_EXPECT_EQ(test, 0, member(world, 6));
	expect_answer(world, 2, 6, true);
	KUNIT_EXPECT_EQ(test, world_begun(world), 1);
	KUNIT_EXPECT_EQ(test, 0, earlier(world, 7));
	expect_answer(world, 3, 7, true);
	KUNIT_EXPECT_EQ(test, 0, earlier(world, 8));
	expect_answer(world, 4, 8, true);
	KUNIT_EXPECT_EQ(test, world_begun(world), 3);
}

/* The agent answered "success", and the member is heard: it was not fenced. */
static void success_was_wrong_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 1);

	form(world, N1 | N2);
	KUNIT_EXPECT_EQ(test, 0, member(world, 5));
	expect_answer(world, 1, 5, true);
	is_heard(node);
	KUNIT_EXPECT_EQ(test, 0, member(world, 6));
	expect_answer(world, 2, 6, true);
	KUNIT_EXPECT_EQ(test, world_begun(world), 2);
}

static void failure_test(struct kunit *test)
{
	static const enum agent agents[] = {
		AGENT_FAILS, AGENT_GARBAGE, AGENT_HANGS, AGENT_NONE,
	};
	struct world *world = test->priv;
	u32 i;

	form(world, N1 | N2);
	for (i = 0; i < ARRAY_SIZE(agents); i++) {
		world_node(world, 1)->agent = agents[i];
		KUNIT_EXPECT_EQ(test, 0, member(world, i));
		expect_answer(world, i + 1, i, false);
	}
	world_node(world, 1)->cluster.options.methods[0][0] = '?';
	KUNIT_EXPECT_EQ(test, 0, member(world, i));
	expect_answer(world, i + 1, i, false);
}

/* S4: a storage fence replaces a vote only between two nodes, with a method that arbitrates. */
static void storage_fence_test(struct kunit *test)
{
	static const struct {
		u32 members, quorum;
		int (*request)(struct world *world, u64 cookie);
		bool resolves_race, success;
	} table[] = {
		{ N1 | N2 | N4, 1, member, true, false },
		{ N1 | N2, 2, member, true, false },
		{ N1 | N2, 1, earlier, true, false },
		{ N1 | N2, 1, member, false, false },
		{ N1 | N2, 1, member, true, true },
	};
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 1);
	u32 i;

	hang_agent(node);
	for (i = 0; i < ARRAY_SIZE(table); i++) {
		form(world, table[i].members);
		node->view->expected_votes = 2;
		node->view->quorum = table[i].quorum;
		vcs_fence_method_find("agent", false)->resolves_race = table[i].resolves_race;
		KUNIT_EXPECT_EQ(test, 0, table[i].request(world, i));
		KUNIT_ASSERT_TRUE(test, world_until(world, READ_ONCE(node->attempt)));
		node->attempt->lease_ms = 2000;
		world_answer(node, VCS_FENCE_STORAGE);
		expect_answer(world, i + 1, i, table[i].success);
	}
	/* Until the node is removed, a new incarnation must not join. */
	KUNIT_EXPECT_TRUE(test, held(world, 1, 2, true) && held(world, 1, 2, false));
	/* R6: the removed node is off only when its lease has expired. */
	world->fenced = 2;
	world_view(world, N1, VCS_LEAVE_FAILED);
	msleep(1000);
	world_pump(world);
	KUNIT_EXPECT_TRUE(test, closed(world, 2));
	EXPECT_UNTIL(world, settled(world, 2));
}

/* A node whose disks are silent may have lost the fence race, so it tries no further method. */
static void silent_disk_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 1);
	struct vcs_unfence arming = { .cluster = &node->cluster };
	struct vcs_options *options = &node->cluster.options;

	strscpy(options->methods[options->nr_methods++], "agent", sizeof(options->methods[0]));
	node->agent = AGENT_FAILS;
	form(world, N1 | N2);
	node->view->expected_votes = 2;
	node->view->quorum = 1;
	for (u32 silent = 0; silent <= 1; silent++) {
		node->begun = 0;
		vcs_fence_renew_lease(&arming, silent * 500);
		KUNIT_EXPECT_EQ(test, 0, member(world, silent));
		expect_answer(world, silent + 1, silent, false);
		KUNIT_EXPECT_EQ(test, node->begun, silent ? 1 : 2);
	}
}

/* The two-node fence delay, with a method that cannot wait by itself. */
static void fence_delay_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct vcs_cluster *cluster = &world_node(world, 1)->cluster;

	form(world, N1 | N2);
	KUNIT_EXPECT_EQ(test, 0, vcs_provider_fence(cluster, 2, WORLD_INCARNATION(2), 1, 5000));
	msleep(4000);
	KUNIT_EXPECT_EQ(test, world_begun(world), 0);
	expect_answer(world, 1, 1, true);
}

static void arguments_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct vcs_cluster *cluster = &world_node(world, 1)->cluster;

	KUNIT_EXPECT_EQ(test, -ENOENT, earlier(world, 1));
	KUNIT_EXPECT_EQ(test, 1, world_logged(cluster, "fence: no view yet"));
	form(world, N1 | N2);
	KUNIT_EXPECT_EQ(test, -EINVAL, vcs_provider_fence(cluster, 0, 0, 1, 0));
	KUNIT_EXPECT_EQ(test, -EINVAL,
			vcs_provider_fence(cluster, 1, WORLD_INCARNATION(1), 1, 0));
	KUNIT_EXPECT_EQ(test, -ENOENT, vcs_provider_fence(cluster, 2, 1, 1, 0));
	KUNIT_EXPECT_EQ(test, -ENOENT,
			vcs_provider_fence(cluster, 3, WORLD_INCARNATION(3), 1, 0));
	KUNIT_EXPECT_NE(test, 0, world_logged(cluster, "fence: target is not a member"));
}

static void twice_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 1);

	form(world, N1 | N2);
	hang_agent(node);
	KUNIT_EXPECT_EQ(test, 0, member(world, 1));
	EXPECT_UNTIL(world, READ_ONCE(node->attempt));
	KUNIT_EXPECT_EQ(test, -EALREADY, member(world, 1));
	KUNIT_EXPECT_EQ(test, -EAGAIN, member(world, 2));
	world_answer(node, VCS_FENCE_SUCCESS);
	expect_answer(world, 1, 1, true);
}

/* As a provider does: asks again with each answer, until it is a success. */
static void again_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 1);

	form(world, N1 | N2);
	node->agent = AGENT_FAILS;
	node->asks_again = 3;
	KUNIT_EXPECT_EQ(test, 0, member(world, 1));
	expect_answer(world, 4, 4, true);
	KUNIT_EXPECT_EQ(test, node->begun, 4);
}

/* More than there are places, one after the other. */
static void many_test(struct kunit *test)
{
	struct world *world = test->priv;
	u32 i;

	form(world, N1 | N2);
	for (i = 0; i < 2 * VCS_PREQUORUM_MAX; i++) {
		KUNIT_EXPECT_EQ(test, 0,
				vcs_provider_fence(&world_node(world, 1)->cluster,
						   100 + i, 0, i, 0));
		expect_answer(world, i + 1, i, true);
	}
	/* It has a place where another fence was a success. */
	KUNIT_EXPECT_EQ(test, 0, member(world, i));
	expect_answer(world, i + 1, i, true);
	KUNIT_EXPECT_EQ(test, world_begun(world), i + 1);
}

static void doubt(struct world_node *node, u32 nodeid, bool suspect)
{
	struct vcs_cluster *cluster = &node->cluster;
	const struct vcs_view *view;

	mutex_lock(&cluster->lock);
	view = vcs_view_locked(cluster);
	__assign_bit(vcs_view_member(view, nodeid) - view->members,
		     cluster->suspects, suspect);
	vcs_changed_locked(cluster);
	mutex_unlock(&cluster->lock);
}

/* The link is whole again before the agent has reached the power switch. */
static void heard_again_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 1);

	form(world, N1 | N2);
	hang_agent(node);
	doubt(node, 2, true);
	KUNIT_EXPECT_EQ(test, 0, member(world, 1));
	EXPECT_UNTIL(world, READ_ONCE(node->attempt));
	doubt(node, 2, false);
	expect_answer(world, 1, 1, false);
	KUNIT_EXPECT_EQ(test, node->cancelled, 1);
	/* It goes on like that: one of the two has to go. */
	doubt(node, 2, true);
	KUNIT_EXPECT_EQ(test, 0, member(world, 2));
	EXPECT_UNTIL(world, READ_ONCE(node->attempt));
	doubt(node, 2, false);
	flush_workqueue(vcs_fence_wq);
	KUNIT_EXPECT_EQ(test, node->cancelled, 1);
	world_answer(node, VCS_FENCE_SUCCESS);
	expect_answer(world, 2, 2, true);
}

/* Another incarnation may be a member by then, and was not fenced. */
static void next_view_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 1);
	struct vcs_prequorum *removal;

	form(world, N1 | N2);
	hang_agent(node);
	KUNIT_EXPECT_EQ(test, 0, earlier(world, 1));
	EXPECT_UNTIL(world, READ_ONCE(node->attempt));
	form(world, N1 | N2 | N3);
	expect_answer(world, 1, 1, false);
	KUNIT_EXPECT_EQ(test, node->cancelled, 1);

	/* The agent was faster, the view came before anybody looked. */
	mutex_lock(&node->cluster.lock);
	vcs_prequorum_for_each(removal, node->cluster.fences) {
		if (removal->nodeid != 3)
			continue;
		removal->job.result = VCS_FENCE_SUCCESS;
		removal->job.ops->done_locked(&removal->job);
		KUNIT_EXPECT_NE(test, removal->reply, VCS_FENCE_SUCCESS);
	}
	mutex_unlock(&node->cluster.lock);
}

/* The end of the cluster takes the request back and answers nobody. */
static void shutdown_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 1);

	form(world, N1 | N2);
	hang_agent(node);
	KUNIT_EXPECT_EQ(test, 0, member(world, 1));
	EXPECT_UNTIL(world, READ_ONCE(node->attempt));
	world_crash(world, 1);
	KUNIT_EXPECT_EQ(test, node->cancelled, 1);
	KUNIT_EXPECT_NULL(test, node->attempt);
	KUNIT_EXPECT_EQ(test, node->answers, 0);
	KUNIT_EXPECT_EQ(test, -ESHUTDOWN, member(world, 2));
}

/* An administrator's word answers what is under way, or else the next request. */
static void confirm_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 1);

	form(world, N1 | N2);
	hang_agent(node);
	KUNIT_EXPECT_EQ(test, -ENOENT, confirm(node, 2, WORLD_INCARNATION(2)));
	KUNIT_EXPECT_EQ(test, 0, member(world, 1));
	EXPECT_UNTIL(world, READ_ONCE(node->attempt));
	KUNIT_EXPECT_EQ(test, -ESTALE, confirm(node, 2, 1));
	KUNIT_EXPECT_EQ(test, 0, confirm(node, 2, WORLD_INCARNATION(2)));
	expect_answer(world, 1, 1, true);
	KUNIT_EXPECT_EQ(test, node->cancelled, 1);

	node->agent = AGENT_FAILS;
	is_heard(node);
	KUNIT_EXPECT_EQ(test, 0, member(world, 2));
	expect_answer(world, 2, 2, false);
	KUNIT_EXPECT_EQ(test, 0, confirm(node, 2, WORLD_INCARNATION(2)));
	KUNIT_EXPECT_EQ(test, 0, member(world, 3));
	expect_answer(world, 3, 3, true);
	is_heard(node);
	KUNIT_EXPECT_EQ(test, 0, member(world, 4));
	expect_answer(world, 4, 4, false);
}

/* S3: a confirmation applies to one node, one request and one view. */
static void confirm_scope_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 1);
	u32 i;

	form(world, N1 | N2);
	node->agent = AGENT_FAILS;
	for (i = 1; i <= 4; i++) {
		if (i % 2 == 0) {
			KUNIT_EXPECT_EQ(test, -ENOENT, confirm(node, 4, 0));
			KUNIT_EXPECT_EQ(test, 0, confirm(node, 3, 0));
		}
		if (i == 4)
			form(world, N1 | N2);
		KUNIT_EXPECT_EQ(test, 0, earlier(world, i));
		expect_answer(world, i, i, i == 2);
	}
}

/* The member that was vouched for is heard again. */
static void confirm_wrong_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 1);

	form(world, N1 | N2);
	node->agent = AGENT_FAILS;
	KUNIT_EXPECT_EQ(test, 0, member(world, 1));
	expect_answer(world, 1, 1, false);
	KUNIT_EXPECT_EQ(test, 0, confirm(node, 2, WORLD_INCARNATION(2)));
	is_heard(node);
	KUNIT_EXPECT_EQ(test, 0, member(world, 2));
	expect_answer(world, 2, 2, false);
	KUNIT_EXPECT_EQ(test, 1, world_logged(&node->cluster,
					      "discarded: the node is reachable"));
}

/* How often it is listed, and as what. */
static u32 shown(struct world_node *node, u32 nodeid, u64 incarnation,
		 struct vcs_fence_info *to)
{
	struct vcs_fence_info info;
	u32 i, nr = 0;

	mutex_lock(&node->cluster.lock);
	for (i = 0; !vcs_fence_show_locked(&node->cluster, i, &info); i++) {
		if (info.nodeid != nodeid || info.incarnation != incarnation)
			continue;
		*to = info;
		nr++;
	}
	mutex_unlock(&node->cluster.lock);
	return nr;
}

/* Fenced once, and needed again: people and daemons see that it is waited for. */
static void shown_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 1);
	struct vcs_fence_info info = {};

	world_absent(world, N1 | N2, N3, VCS_LEAVE_ABSENT);
	EXPECT_UNTIL(world, world_settled(world, 3, 0));
	KUNIT_EXPECT_EQ(test, 1, shown(node, 3, 0, &info));
	KUNIT_EXPECT_EQ(test, info.state, VCS_FENCE_FENCED);
	world_quorate(world, false);
	hang_agent(node);
	KUNIT_EXPECT_EQ(test, 0, earlier(world, 1));
	EXPECT_UNTIL(world, READ_ONCE(node->attempt));
	KUNIT_EXPECT_EQ(test, 1, shown(node, 3, 0, &info));
	KUNIT_EXPECT_EQ(test, info.state, VCS_FENCE_CLAIMED);
	KUNIT_EXPECT_NE(test, info.request, 0);
	world_answer(node, VCS_FENCE_FAILED);
	expect_answer(world, 1, 1, false);
	KUNIT_EXPECT_EQ(test, 1, shown(node, 3, 0, &info));
	KUNIT_EXPECT_EQ(test, info.state, VCS_FENCE_PENDING);
}

/* Needed in vain, and then no longer needed: it is no longer listed, nor can it be confirmed. */
static void expiry_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 1);
	struct vcs_fence_info info = {};

	form(world, N1 | N2);
	node->agent = AGENT_FAILS;
	KUNIT_EXPECT_EQ(test, 0, member(world, 1));
	expect_answer(world, 1, 1, false);
	KUNIT_EXPECT_EQ(test, 1, shown(node, 2, WORLD_INCARNATION(2), &info));
	KUNIT_EXPECT_EQ(test, 0, confirm(node, 2, WORLD_INCARNATION(2)));
	msleep(10000);
	EXPECT_UNTIL(world, world_logged(&node->cluster,
					 "discarded: the provider did not request"));
	KUNIT_EXPECT_EQ(test, 0, shown(node, 2, WORLD_INCARNATION(2), &info));
	KUNIT_EXPECT_EQ(test, -ENOENT, confirm(node, 2, WORLD_INCARNATION(2)));
}

static struct kunit_case cases[] = {
	KUNIT_CASE(success_test),
	KUNIT_CASE(success_was_wrong_test),
	KUNIT_CASE(failure_test),
	KUNIT_CASE(storage_fence_test),
	KUNIT_CASE(silent_disk_test),
	KUNIT_CASE(fence_delay_test),
	KUNIT_CASE(arguments_test),
	KUNIT_CASE(twice_test),
	KUNIT_CASE(again_test),
	KUNIT_CASE(many_test),
	KUNIT_CASE(heard_again_test),
	KUNIT_CASE(next_view_test),
	KUNIT_CASE(shutdown_test),
	KUNIT_CASE(confirm_test),
	KUNIT_CASE(confirm_scope_test),
	KUNIT_CASE(confirm_wrong_test),
	KUNIT_CASE(shown_test),
	KUNIT_CASE(expiry_test),
	{}
};

VCS_TEST_SUITE(fence_removal, cases, .init = world_init, .exit = world_exit);
