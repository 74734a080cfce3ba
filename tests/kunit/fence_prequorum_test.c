// SPDX-License-Identifier: GPL-2.0-only
/* Tests pre-quorum fencing: vcs_provider_fence(), by which a node fences without quorum. */
#include <linux/delay.h>

#include "fencing_world.h"
#include "vcs/core/subsys.h"
#include "vcs/core/registry.h"
#include "vcs/fence/request.h"
#include "vcs/fence/job.h"
#include "vcs/fence/prequorum.h"
#include "suite.h"

/* The provider of node 1 requests a fence of member 2. */
static int fence_member(struct world *world, u64 cookie)
{
	return vcs_provider_fence(&world_node(world, 1)->cluster, 2,
				  WORLD_INCARNATION(2), cookie, 0);
}

/* The provider of node 1 requests a fence of all earlier incarnations of node 3. */
static int fence_old_incarnations(struct world *world, u64 cookie)
{
	return vcs_provider_fence(&world_node(world, 1)->cluster, 3, 0, cookie, 0);
}

static int confirm_fence_on_node(struct world_node *node, u32 nodeid, u64 incarnation)
{
	return confirm_fence(&node->cluster, nodeid, &incarnation);
}

static void expect_fence_result(struct world *world, u32 nr_results, u64 cookie, bool success)
{
	struct world_node *node = world_node(world, 1);

	EXPECT_UNTIL(world, READ_ONCE(node->nr_results) == nr_results);
	KUNIT_EXPECT_EQ(world->test, node->last_cookie, cookie);
	KUNIT_EXPECT_EQ(world->test, node->last_result == VCS_FENCE_SUCCESS, success);
}

/* Report member 2 as alive, overriding any agent result or manual confirmation. */
static void report_alive(struct world_node *node)
{
	mutex_lock(&node->cluster.lock);
	vcs_prequorum_mark_node_alive_locked(&node->cluster, 2, WORLD_INCARNATION(2));
	mutex_unlock(&node->cluster.lock);
}

/*
 * Repeated requests to fence a member run the agent only once per view. In contrast, every request
 * to fence a node's earlier incarnations runs the agent.
 */
static void member_is_fenced_only_once_per_view_test(struct kunit *test)
{
	struct world *world = test->priv;

	form_view(world, N1 | N2);
	KUNIT_EXPECT_EQ(test, 0, fence_member(world, 5));
	expect_fence_result(world, 1, 5, true);
	KUNIT_EXPECT_EQ(test, 0, fence_member(world, 6));
	expect_fence_result(world, 2, 6, true);
	KUNIT_EXPECT_EQ(test, world_nr_attempts(world), 1);
	KUNIT_EXPECT_EQ(test, 0, fence_old_incarnations(world, 7));
	expect_fence_result(world, 3, 7, true);
	KUNIT_EXPECT_EQ(test, 0, fence_old_incarnations(world, 8));
	expect_fence_result(world, 4, 8, true);
	KUNIT_EXPECT_EQ(test, world_nr_attempts(world), 3);
}

/* The agent reported success, but the member is still alive, so it must be fenced again. */
static void live_member_is_fenced_again_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 1);

	form_view(world, N1 | N2);
	KUNIT_EXPECT_EQ(test, 0, fence_member(world, 5));
	expect_fence_result(world, 1, 5, true);
	report_alive(node);
	KUNIT_EXPECT_EQ(test, 0, fence_member(world, 6));
	expect_fence_result(world, 2, 6, true);
	KUNIT_EXPECT_EQ(test, world_nr_attempts(world), 2);
}

static void agent_failure_is_reported_to_provider_test(struct kunit *test)
{
	static const enum agent agents[] = {
		AGENT_FAILS, AGENT_GARBAGE, AGENT_HANGS, AGENT_NONE,
	};
	struct world *world = test->priv;
	u32 i;

	form_view(world, N1 | N2);
	for (i = 0; i < ARRAY_SIZE(agents); i++) {
		world_node(world, 1)->agent = agents[i];
		KUNIT_EXPECT_EQ(test, 0, fence_member(world, i));
		expect_fence_result(world, i + 1, i, false);
	}
	world_node(world, 1)->cluster.options.methods[0][0] = '?';
	KUNIT_EXPECT_EQ(test, 0, fence_member(world, i));
	expect_fence_result(world, i + 1, i, false);
}

/*
 * A storage fence can restore quorum only in a two-node cluster, and only if the method lets at
 * most one node win a fence race (safety.rst, S4).
 */
static void storage_fence_suffices_only_for_two_nodes_test(struct kunit *test)
{
	static const struct {
		u32 members, quorum;
		int (*request)(struct world *world, u64 cookie);
		bool resolves_race, success;
	} table[] = {
		{ N1 | N2 | N4, 1, fence_member, true, false },
		{ N1 | N2, 2, fence_member, true, false },
		{ N1 | N2, 1, fence_old_incarnations, true, false },
		{ N1 | N2, 1, fence_member, false, false },
		{ N1 | N2, 1, fence_member, true, true },
	};
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 1);
	u32 i;

	make_agent_hang(node);
	for (i = 0; i < ARRAY_SIZE(table); i++) {
		form_view(world, table[i].members);
		node->view->expected_votes = 2;
		node->view->quorum = table[i].quorum;
		vcs_fence_method_get("agent", false)->resolves_race = table[i].resolves_race;
		KUNIT_EXPECT_EQ(test, 0, table[i].request(world, i));
		KUNIT_ASSERT_TRUE(test, world_run_until(world, READ_ONCE(node->attempt)));
		node->attempt->lease_ms = 2000;
		world_complete_attempt(node, VCS_FENCE_STORAGE);
		expect_fence_result(world, i + 1, i, table[i].success);
	}
	/* No new incarnation may join while the fenced incarnation is still in the view. */
	KUNIT_EXPECT_TRUE(test,
			  join_is_blocked(world, 1, 2, true) &&
			  join_is_blocked(world, 1, 2, false));
	/* The removed node counts as powered off only after its lease expires (reserve.rst, R6). */
	world->fenced = 2;
	world_install_view(world, N1, VCS_LEAVE_FAILED);
	msleep(1000);
	world_deliver(world);
	KUNIT_EXPECT_TRUE(test, fence_is_pending(world, 2));
	EXPECT_UNTIL(world, fence_is_complete(world, 2));
}

/* Start a fence of member 2 in a two-node cluster, with a method that lets only one node win. */
static void start_storage_fence(struct world *world, u64 cookie)
{
	struct world_node *node = world_node(world, 1);

	make_agent_hang(node);
	node->view->expected_votes = 2;
	node->view->quorum = 1;
	vcs_fence_method_get("agent", false)->resolves_race = true;
	KUNIT_EXPECT_EQ(world->test, 0, fence_member(world, cookie));
	KUNIT_ASSERT_TRUE(world->test, world_run_until(world, READ_ONCE(node->attempt)));
}

/*
 * A storage-fenced member is fenced again, because it may have registered its key again
 * (reserve.rst, R5).
 */
static void storage_fenced_member_is_fenced_again_test(struct kunit *test)
{
	struct world *world = test->priv;

	form_view(world, N1 | N2);
	start_storage_fence(world, 1);
	world_complete_attempt(world_node(world, 1), VCS_FENCE_STORAGE);
	expect_fence_result(world, 1, 1, true);
	start_storage_fence(world, 2);
	world_complete_attempt(world_node(world, 1), VCS_FENCE_FAILED);
	expect_fence_result(world, 2, 2, false);
}

/*
 * Once a majority has confirmed a node's membership, any fence of that node that was already
 * running must fail (reserve.rst, R5 and R6).
 */
static void confirmed_membership_fails_running_fence_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct vcs_unfence unfence = { .cluster = &world_node(world, 2)->cluster };

	form_view(world, N1 | N2);
	start_storage_fence(world, 1);
	vcs_fence_confirm_membership(&unfence);
	EXPECT_UNTIL(world, vcs_fence_renew_lease(&unfence, 0));
	msleep(100);
	KUNIT_EXPECT_EQ(test, READ_ONCE(world_node(world, 1)->nr_results), 1);
	expect_fence_result(world, 1, 1, false);
}

/*
 * If its disks do not respond, the local node may itself have been fenced. The node therefore does
 * not fall back to the next fence method.
 */
static void unresponsive_disk_prevents_fallback_method_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 1);
	struct vcs_unfence unfence = { .cluster = &node->cluster };
	struct vcs_options *options = &node->cluster.options;

	strscpy(options->methods[options->nr_methods++], "agent", sizeof(options->methods[0]));
	node->agent = AGENT_FAILS;
	form_view(world, N1 | N2);
	node->view->expected_votes = 2;
	node->view->quorum = 1;
	for (u32 stalled = 0; stalled <= 1; stalled++) {
		node->attempts = 0;
		vcs_fence_renew_lease(&unfence, stalled * 500);
		KUNIT_EXPECT_EQ(test, 0, fence_member(world, stalled));
		expect_fence_result(world, stalled + 1, stalled, false);
		KUNIT_EXPECT_EQ(test, node->attempts, stalled ? 1 : 2);
	}
}

/* The core applies the two-node fence delay itself if the method does not handle delays. */
static void core_applies_fence_delay_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct vcs_cluster *cluster = &world_node(world, 1)->cluster;

	form_view(world, N1 | N2);
	KUNIT_EXPECT_EQ(test, 0, vcs_provider_fence(cluster, 2, WORLD_INCARNATION(2), 1, 5000));
	msleep(4000);
	KUNIT_EXPECT_EQ(test, world_nr_attempts(world), 0);
	expect_fence_result(world, 1, 1, true);
}

static void invalid_fence_target_is_rejected_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct vcs_cluster *cluster = &world_node(world, 1)->cluster;

	KUNIT_EXPECT_EQ(test, -ENOENT, fence_old_incarnations(world, 1));
	KUNIT_EXPECT_EQ(test, 1, world_count_log(cluster, "fence: no view has been published yet"));
	form_view(world, N1 | N2);
	KUNIT_EXPECT_EQ(test, -EINVAL, vcs_provider_fence(cluster, 0, 0, 1, 0));
	KUNIT_EXPECT_EQ(test, -EINVAL, vcs_provider_fence(cluster, 1, WORLD_INCARNATION(1), 1, 0));
	KUNIT_EXPECT_EQ(test, -ENOENT, vcs_provider_fence(cluster, 2, 1, 1, 0));
	KUNIT_EXPECT_EQ(test, -ENOENT, vcs_provider_fence(cluster, 3, WORLD_INCARNATION(3), 1, 0));
	KUNIT_EXPECT_NE(test, 0, world_count_log(cluster, "fence: target is not a member"));
}

static void duplicate_request_is_rejected_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 1);

	form_view(world, N1 | N2);
	make_agent_hang(node);
	KUNIT_EXPECT_EQ(test, 0, fence_member(world, 1));
	EXPECT_UNTIL(world, READ_ONCE(node->attempt));
	KUNIT_EXPECT_EQ(test, -EALREADY, fence_member(world, 1));
	KUNIT_EXPECT_EQ(test, -EAGAIN, fence_member(world, 2));
	world_complete_attempt(node, VCS_FENCE_SUCCESS);
	expect_fence_result(world, 1, 1, true);
}

/* Like a real provider, retry from the fenced() callback until the fence succeeds. */
static void provider_can_retry_from_fenced_callback_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 1);

	form_view(world, N1 | N2);
	node->agent = AGENT_FAILS;
	node->retries = 3;
	KUNIT_EXPECT_EQ(test, 0, fence_member(world, 1));
	expect_fence_result(world, 4, 4, true);
	KUNIT_EXPECT_EQ(test, node->attempts, 4);
}

/* Run more fences, one after another, than there are slots for pre-quorum fences. */
static void reused_slot_forgets_previous_result_test(struct kunit *test)
{
	struct world *world = test->priv;
	u32 i;

	form_view(world, N1 | N2);
	for (i = 0; i < 2 * VCS_PREQUORUM_MAX; i++) {
		KUNIT_EXPECT_EQ(test, 0,
				vcs_provider_fence(&world_node(world, 1)->cluster,
						   100 + i, 0, i, 0));
		expect_fence_result(world, i + 1, i, true);
	}
	/* A reused slot must not inherit the success of its previous fence. */
	KUNIT_EXPECT_EQ(test, 0, fence_member(world, i));
	expect_fence_result(world, i + 1, i, true);
	KUNIT_EXPECT_EQ(test, world_nr_attempts(world), i + 1);
}

static void set_suspect(struct world_node *node, u32 nodeid, bool suspect)
{
	struct vcs_cluster *cluster = &node->cluster;
	const struct vcs_view *view;

	mutex_lock(&cluster->lock);
	view = vcs_current_view_locked(cluster);
	__assign_bit(vcs_view_member(view, nodeid) - view->members, cluster->suspects, suspect);
	vcs_subsys_notify_change_locked(cluster);
	mutex_unlock(&cluster->lock);
}

/* The link recovers before the agent has powered the node off, so the fence is cancelled. */
static void reachable_target_cancels_fence_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 1);

	form_view(world, N1 | N2);
	make_agent_hang(node);
	set_suspect(node, 2, true);
	KUNIT_EXPECT_EQ(test, 0, fence_member(world, 1));
	EXPECT_UNTIL(world, READ_ONCE(node->attempt));
	set_suspect(node, 2, false);
	expect_fence_result(world, 1, 1, false);
	KUNIT_EXPECT_EQ(test, node->cancelled, 1);
	/* If the link keeps flapping, the fence is not cancelled a second time. */
	set_suspect(node, 2, true);
	KUNIT_EXPECT_EQ(test, 0, fence_member(world, 2));
	EXPECT_UNTIL(world, READ_ONCE(node->attempt));
	set_suspect(node, 2, false);
	flush_workqueue(vcs_fence_wq);
	KUNIT_EXPECT_EQ(test, node->cancelled, 1);
	world_complete_attempt(node, VCS_FENCE_SUCCESS);
	expect_fence_result(world, 2, 2, true);
}

/* A running fence fails on a view change, because the target may have a new incarnation. */
static void new_view_fails_fence_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 1);
	struct vcs_prequorum *pq;

	form_view(world, N1 | N2);
	make_agent_hang(node);
	KUNIT_EXPECT_EQ(test, 0, fence_old_incarnations(world, 1));
	EXPECT_UNTIL(world, READ_ONCE(node->attempt));
	form_view(world, N1 | N2 | N3);
	expect_fence_result(world, 1, 1, false);
	KUNIT_EXPECT_EQ(test, node->cancelled, 1);

	/*
	 * The fence also fails if the agent succeeded but the view changed before the result was
	 * handled.
	 */
	mutex_lock(&node->cluster.lock);
	vcs_prequorum_for_each(pq, node->cluster.fences) {
		if (pq->nodeid != 3)
			continue;
		pq->job.result = VCS_FENCE_SUCCESS;
		pq->job.ops->done_locked(&pq->job);
		KUNIT_EXPECT_NE(test, pq->reply, VCS_FENCE_SUCCESS);
	}
	mutex_unlock(&node->cluster.lock);
}

/* Shutdown cancels the request without calling fenced(). */
static void shutdown_cancels_fence_without_callback_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 1);

	form_view(world, N1 | N2);
	make_agent_hang(node);
	KUNIT_EXPECT_EQ(test, 0, fence_member(world, 1));
	EXPECT_UNTIL(world, READ_ONCE(node->attempt));
	world_crash(world, 1);
	KUNIT_EXPECT_EQ(test, node->cancelled, 1);
	KUNIT_EXPECT_NULL(test, node->attempt);
	KUNIT_EXPECT_EQ(test, node->nr_results, 0);
	KUNIT_EXPECT_EQ(test, -ESHUTDOWN, fence_member(world, 2));
}

/* A manual confirmation completes the running request or, if there is none, the next request. */
static void manual_confirm_completes_fence_request_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 1);

	form_view(world, N1 | N2);
	make_agent_hang(node);
	KUNIT_EXPECT_EQ(test, -ENOENT, confirm_fence_on_node(node, 2, WORLD_INCARNATION(2)));
	KUNIT_EXPECT_EQ(test, 0, fence_member(world, 1));
	EXPECT_UNTIL(world, READ_ONCE(node->attempt));
	KUNIT_EXPECT_EQ(test, -ESTALE, confirm_fence_on_node(node, 2, 1));
	KUNIT_EXPECT_EQ(test, 0, confirm_fence_on_node(node, 2, WORLD_INCARNATION(2)));
	expect_fence_result(world, 1, 1, true);
	KUNIT_EXPECT_EQ(test, node->cancelled, 1);

	node->agent = AGENT_FAILS;
	report_alive(node);
	KUNIT_EXPECT_EQ(test, 0, fence_member(world, 2));
	expect_fence_result(world, 2, 2, false);
	KUNIT_EXPECT_EQ(test, 0, confirm_fence_on_node(node, 2, WORLD_INCARNATION(2)));
	KUNIT_EXPECT_EQ(test, 0, fence_member(world, 3));
	expect_fence_result(world, 3, 3, true);
	report_alive(node);
	KUNIT_EXPECT_EQ(test, 0, fence_member(world, 4));
	expect_fence_result(world, 4, 4, false);
}

/* A manual confirmation applies to one node, one request and one view (safety.rst, S3). */
static void confirmation_applies_to_one_request_and_view_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 1);
	u32 i;

	form_view(world, N1 | N2);
	node->agent = AGENT_FAILS;
	for (i = 1; i <= 4; i++) {
		if (i % 2 == 0) {
			KUNIT_EXPECT_EQ(test, -ENOENT, confirm_fence_on_node(node, 4, 0));
			KUNIT_EXPECT_EQ(test, 0, confirm_fence_on_node(node, 3, 0));
		}
		if (i == 4)
			form_view(world, N1 | N2);
		KUNIT_EXPECT_EQ(test, 0, fence_old_incarnations(world, i));
		expect_fence_result(world, i, i, i == 2);
	}
}

static void confirmation_is_discarded_if_node_is_alive_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 1);

	form_view(world, N1 | N2);
	node->agent = AGENT_FAILS;
	KUNIT_EXPECT_EQ(test, 0, fence_member(world, 1));
	expect_fence_result(world, 1, 1, false);
	KUNIT_EXPECT_EQ(test, 0, confirm_fence_on_node(node, 2, WORLD_INCARNATION(2)));
	report_alive(node);
	KUNIT_EXPECT_EQ(test, 0, fence_member(world, 2));
	expect_fence_result(world, 2, 2, false);
	KUNIT_EXPECT_EQ(test, 1, world_count_log(&node->cluster,
						 "discarded: the node is reachable"));
}

/* Return the number of listed fences of @incarnation, and copy the last of them to @to. */
static u32 count_listed_fences(struct world_node *node, u32 nodeid, u64 incarnation,
			       struct vcs_fence_info *to)
{
	struct vcs_fence_info info;
	u32 i, nr = 0;

	mutex_lock(&node->cluster.lock);
	for (i = 0; !vcs_fence_get_info_with_prequorum_locked(&node->cluster, i, &info); i++) {
		if (info.nodeid != nodeid || info.incarnation != incarnation)
			continue;
		*to = info;
		nr++;
	}
	mutex_unlock(&node->cluster.lock);
	return nr;
}

/* If a fenced node must be fenced again, the fence list shows the state of the new fence. */
static void second_fence_of_node_is_listed_with_new_state_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 1);
	struct vcs_fence_info info = {};

	world_install_first_view(world, N1 | N2, N3, VCS_LEAVE_ABSENT);
	EXPECT_UNTIL(world, world_fence_is_complete(world, 3, 0));
	KUNIT_EXPECT_EQ(test, 1, count_listed_fences(node, 3, 0, &info));
	KUNIT_EXPECT_EQ(test, info.state, VCS_FENCE_FENCED);
	world_set_quorate(world, false);
	make_agent_hang(node);
	KUNIT_EXPECT_EQ(test, 0, fence_old_incarnations(world, 1));
	EXPECT_UNTIL(world, READ_ONCE(node->attempt));
	KUNIT_EXPECT_EQ(test, 1, count_listed_fences(node, 3, 0, &info));
	KUNIT_EXPECT_EQ(test, info.state, VCS_FENCE_CLAIMED);
	KUNIT_EXPECT_NE(test, info.request, 0);
	world_complete_attempt(node, VCS_FENCE_FAILED);
	expect_fence_result(world, 1, 1, false);
	KUNIT_EXPECT_EQ(test, 1, count_listed_fences(node, 3, 0, &info));
	KUNIT_EXPECT_EQ(test, info.state, VCS_FENCE_PENDING);
}

/*
 * A retry must not reset the age of a fence, because the alert for a fence that keeps failing is
 * based on that age.
 */
static void retry_keeps_fence_age_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 1);
	struct vcs_fence_info info = {};
	const u64 pause_ms = 200;

	form_view(world, N1 | N2);
	node->agent = AGENT_FAILS;
	KUNIT_EXPECT_EQ(test, 0, fence_member(world, 1));
	expect_fence_result(world, 1, 1, false);
	msleep(pause_ms);
	KUNIT_EXPECT_EQ(test, 0, fence_member(world, 2));
	KUNIT_EXPECT_EQ(test, 1, count_listed_fences(node, 2, WORLD_INCARNATION(2), &info));
	KUNIT_EXPECT_GE(test, info.since_ms, pause_ms);
	KUNIT_EXPECT_TRUE(test, info.prequorum);
}

/* A failed fence that is not requested again expires: it cannot be listed or confirmed. */
static void failed_fence_expires_test(struct kunit *test)
{
	struct world *world = test->priv;
	struct world_node *node = world_node(world, 1);
	struct vcs_fence_info info = {};

	form_view(world, N1 | N2);
	node->agent = AGENT_FAILS;
	KUNIT_EXPECT_EQ(test, 0, fence_member(world, 1));
	expect_fence_result(world, 1, 1, false);
	KUNIT_EXPECT_EQ(test, 1, count_listed_fences(node, 2, WORLD_INCARNATION(2), &info));
	KUNIT_EXPECT_EQ(test, 0, confirm_fence_on_node(node, 2, WORLD_INCARNATION(2)));
	msleep(10000);
	EXPECT_UNTIL(world, world_count_log(&node->cluster,
					    "discarded: the provider did not request"));
	KUNIT_EXPECT_EQ(test, 0, count_listed_fences(node, 2, WORLD_INCARNATION(2), &info));
	KUNIT_EXPECT_EQ(test, -ENOENT, confirm_fence_on_node(node, 2, WORLD_INCARNATION(2)));
}

static struct kunit_case cases[] = {
	KUNIT_CASE(member_is_fenced_only_once_per_view_test),
	KUNIT_CASE(live_member_is_fenced_again_test),
	KUNIT_CASE(agent_failure_is_reported_to_provider_test),
	KUNIT_CASE(storage_fence_suffices_only_for_two_nodes_test),
	KUNIT_CASE(storage_fenced_member_is_fenced_again_test),
	KUNIT_CASE(confirmed_membership_fails_running_fence_test),
	KUNIT_CASE(unresponsive_disk_prevents_fallback_method_test),
	KUNIT_CASE(core_applies_fence_delay_test),
	KUNIT_CASE(invalid_fence_target_is_rejected_test),
	KUNIT_CASE(duplicate_request_is_rejected_test),
	KUNIT_CASE(provider_can_retry_from_fenced_callback_test),
	KUNIT_CASE(reused_slot_forgets_previous_result_test),
	KUNIT_CASE(reachable_target_cancels_fence_test),
	KUNIT_CASE(new_view_fails_fence_test),
	KUNIT_CASE(shutdown_cancels_fence_without_callback_test),
	KUNIT_CASE(manual_confirm_completes_fence_request_test),
	KUNIT_CASE(confirmation_applies_to_one_request_and_view_test),
	KUNIT_CASE(confirmation_is_discarded_if_node_is_alive_test),
	KUNIT_CASE(second_fence_of_node_is_listed_with_new_state_test),
	KUNIT_CASE(retry_keeps_fence_age_test),
	KUNIT_CASE(failed_fence_expires_test),
	{}
};

VCS_TEST_SUITE(fence_prequorum, cases, .init = world_init, .exit = world_exit);
