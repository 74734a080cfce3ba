// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcsctl fence test for reservations: time the target's watchdog, and verify the resulting fence.
 *
 * An ordinary fence does not test the watchdog, because the kernel reboots the fenced node before
 * the watchdog expires. The test therefore makes vcs-watchdogd stop pinging the watchdog while the
 * target is still a healthy member, and lets the cluster fence the target after the reset. A target
 * without a watchdog is fenced by an explicit fence request.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "lib/sys/clock.h"
#include "lib/fence/watchdog_test.h"
#include "vcsctl/node_name.h"
#include "vcsctl/probe.h"
#include "fence.h"
#include "reserve_test.h"
#include "test_common.h"

/*
 * Minimum acceptable time until the watchdog resets the target. An earlier reset either has another
 * cause, or shows that the watchdog could also reset a node that still holds its lease.
 */
#define RESET_MIN_MS		((VCS_RESERVE_WATCHDOG_S - 2) * 1000)
#define RESET_TIMEOUT_S		60	/* WATCHDOG_DEAD_MS plus time for a reboot */
#define FENCE_TIMEOUT_S		60
#define SSH_RETRY_S		5
#define FENCE_POLL_US		100000
/*
 * How long to wait before checking that the other members survived. A node whose key was wrongly
 * removed by the fence reboots and drops out of the view within this time.
 */
#define SETTLE_S		6

struct reserve_test {
	struct vcsctl *ctl;
	const char *cluster;
	const struct cluster_node *node;	/* the node under test */
	const char *label;		/* name of @node in messages */
	json_t *member;			/* the target's member entry before the test */
	json_t *members;		/* all members before the test */
	bool has_watchdog;
	uint64_t reset_ms;		/* time from the last watchdog keepalive to the reset */
};

bool cluster_uses_reservations(struct vcsctl *ctl, const char *cluster)
{
	struct vcs_error e;
	json_t *method, *methods = vcsctl_try_dump(ctl, VCS_CMD_GET_FENCE_METHOD, cluster, &e);
	bool found = false;
	size_t i;

	json_array_foreach(methods, i, method)
		found |= !strcmp(vcs_json_str(method, "method"), RESERVE_METHOD) &&
			 strcmp(vcs_json_str(method, "unfence_state"), "none");
	json_decref(methods);
	return found;
}

static bool is_same_incarnation(const json_t *a, const json_t *b)
{
	return vcs_json_int(a, "nodeid") == vcs_json_int(b, "nodeid") &&
	       !strcmp(vcs_json_str(a, "incarnation"), vcs_json_str(b, "incarnation"));
}

/*
 * Returns true if the target replies to ping, or if the ping cannot be sent. The call takes 250 ms
 * if the target replies, and 1 s if it does not.
 */
static bool target_responds_to_ping(const struct reserve_test *test)
{
	return icmp_find_reachable(test->node->links, 1);
}

static int reserve_test_prompt(const struct reserve_test *test)
{
	fprintf(stderr, "fence method: " RESERVE_METHOD " (persistent reservations)\n"
			"%s will unmount GFS2, lose its disk access, and be RESET without a shutdown.\n"
			"Move critical workloads elsewhere before you continue.\n",
		node_label_with_id(test->ctl, test->cluster, test->node->nodeid));
	return prompt_to_confirm_node_name(test->ctl, test->cluster, test->node->nodeid, "test it",
					   "tested");
}

/*
 * Record the current members, and whether the target has a watchdog. Fails if the target has no
 * reservation key to preempt, or cannot be reached by ssh. A target with a watchdog must also
 * respond to ping.
 */
static int check_target_prerequisites(struct reserve_test *test)
{
	enum { HAS_WATCHDOG, NO_WATCHDOG, NO_KEY };
	char script[256];
	int status;

	test->members = vcsctl_dump(test->ctl, VCS_CMD_GET_NODE, test->cluster);
	test->member = vcsctl_get_member(test->ctl, test->cluster, test->node->nodeid);
	if (!test->member)
		return vcsctl_fail(VCSCTL_ERROR,
				   "%s is not a member, but the test must preempt the reservation key of a member; start vcs@%s on that node",
				   test->label, test->cluster);
	snprintf(script, sizeof(script),
		 "grep -qx -e complete -e degraded /sys/cluster/%s/fence_methods/%s/unfence_state || exit %d; test -L %s",
		 test->cluster, RESERVE_METHOD, NO_KEY, WATCHDOG_RUNNING_LINK);
	status = remote_run(test->node, false, script);
	if (status == NO_KEY)
		return vcsctl_fail(VCSCTL_ERROR,
				   "%s has not registered its reservation key on all disks, or cannot reach them; see \"vcsctl status\" on that node",
				   test->label);
	if (status != HAS_WATCHDOG && status != NO_WATCHDOG)
		return vcsctl_fail(VCSCTL_ERROR,
				   "cannot run commands on %s; root needs passwordless ssh to it",
				   test->label);
	test->has_watchdog = status == HAS_WATCHDOG;
	if (test->has_watchdog && icmp_find_reachable(test->node->links, 1) <= 0)
		return vcsctl_fail(VCSCTL_ERROR,
				   "%s does not respond to ping, so its reset cannot be timed; allow ping",
				   test->label);
	return VCSCTL_OK;
}

/* Let the target's watchdog expire, and set @test->reset_ms. */
static int trigger_and_time_watchdog_reset(struct reserve_test *test)
{
	char script[256];
	uint64_t begin;

	/* Make the target join a group: a failed node that was in no group is not fenced. */
	snprintf(script, sizeof(script),
		 "vcsctl run -g fence-test %s -- sleep %d </dev/null >/dev/null 2>&1 & kill -USR1 $(pidof vcs-watchdogd)",
		 test->cluster, RESET_TIMEOUT_S);
	printf("waiting for the watchdog to reset %s\n", test->label);
	if (remote_run(test->node, false, script))
		return vcsctl_fail(VCSCTL_ERROR,
				   "cannot signal vcs-watchdogd on %s; check that it is running",
				   test->label);
	for (begin = now_ms(); test->reset_ms < RESET_TIMEOUT_S * 1000;
	     test->reset_ms = now_ms() - begin)
		if (!target_responds_to_ping(test))
			return VCSCTL_OK;
	return vcsctl_fail(VCSCTL_ERROR,
			   "FAILED: %s is still running after %d s: neither its watchdog nor vcs-watchdogd has reset it. Check \"journalctl -u vcs-watchdogd\" on that node, then reboot the node",
			   test->label, RESET_TIMEOUT_S);
}

static int report_slow_watchdog(const struct reserve_test *test)
{
	char finding[400];

	/*
	 * Allow a margin of 1 s: the measurement starts when ssh exits, which is slightly after the
	 * watchdog's last keepalive.
	 */
	if (test->reset_ms > WATCHDOG_DEAD_MS - 1000)
		snprintf(finding, sizeof(finding),
			 "the watchdog did not reset %s within %d s, so vcs-watchdogd rebooted it",
			 test->label, WATCHDOG_DEAD_MS / 1000);
	else
		snprintf(finding, sizeof(finding),
			 "the watchdog reset %s after %.1f s, but the other nodes rely on a reset within %d s",
			 test->label, test->reset_ms / 1000.0, WATCHDOG_LIMIT_MS / 1000);
	return vcsctl_fail(VCSCTL_ERROR,
			   "FAILED: %s. The node will rejoin without a watchdog, so it may keep running if fenced. Correct the watchdog's driver options or firmware settings, or use another watchdog. Then delete %s on that node, restart vcs@%s there, and repeat the test",
			   finding, WATCHDOG_TOO_SLOW_FILE, test->cluster);
}

static int verify_watchdog_fired_on_time(const struct reserve_test *test)
{
	double seconds = test->reset_ms / 1000.0;

	if (test->reset_ms < RESET_MIN_MS)
		return vcsctl_fail(VCSCTL_ERROR,
				   "FAILED: %s went down after %.1f s, but its watchdog's timeout is %d s. If the watchdog has a pretimeout, disable it; otherwise, find out what reset the node. Then repeat the test",
				   test->label, seconds, VCS_RESERVE_WATCHDOG_S);
	if (test->reset_ms > WATCHDOG_LIMIT_MS)
		return report_slow_watchdog(test);
	printf("the watchdog reset %s after %.1f s; the limit is %d s\n", test->label, seconds,
	       WATCHDOG_LIMIT_MS / 1000);
	return VCSCTL_OK;
}

/*
 * Wait until the target is fenced. Returns the target's entry in the fence list, or NULL on
 * timeout.
 *
 * @storage_suffices: if true, also stop waiting once the target is storage-fenced.
 */
static json_t *wait_until_target_is_fenced(const struct reserve_test *test, bool storage_suffices)
{
	uint64_t end = now_ms() + FENCE_TIMEOUT_S * 1000;
	json_t *fences, *fence, *found = NULL;
	const char *state;
	size_t i;

	for (; !found && now_ms() < end; usleep(FENCE_POLL_US)) {
		fences = vcsctl_dump(test->ctl, VCS_CMD_GET_FENCE, test->cluster);
		json_array_foreach(fences, i, fence) {
			state = vcs_json_str(fence, "fence_state");
			if (!found && is_same_incarnation(fence, test->member) &&
			    (!strcmp(state, "fenced") ||
			     (storage_suffices && !strcmp(state, "storage-fenced"))))
				found = json_incref(fence);
		}
		json_decref(fences);
	}
	return found;
}

/*
 * Returns true if @fence was carried out with reservations. Three fence methods qualify:
 *
 * - "reserve".
 * - "lease", because a node's lease expires only after its key has been preempted.
 * - "before-removal" with the state "storage-fenced", because only reservations can storage-fence a
 *   node that is still in the view of a two-node cluster.
 */
static bool fence_used_reservations(const json_t *fence)
{
	const char *method = vcs_json_str(fence, "method");

	return !strcmp(method, RESERVE_METHOD) || !strcmp(method, "lease") ||
	       (!strcmp(method, "before-removal") &&
		!strcmp(vcs_json_str(fence, "fence_state"), "storage-fenced"));
}

/*
 * A successful fence proves that the target's key was preempted, because the reserve method reports
 * success only after it has verified that the key is gone from all disks (reserve.rst, R2 and R3).
 */
static int verify_key_was_preempted(const struct reserve_test *test)
{
	json_t *fence = wait_until_target_is_fenced(test, true);
	int ret = VCSCTL_OK;

	if (!fence)
		ret = vcsctl_fail(VCSCTL_ERROR,
				  "FAILED: the cluster has not fenced %s within %d s; see \"vcsctl log\" for the cause, and \"vcsctl status\" for the remedy",
				  test->label, FENCE_TIMEOUT_S);
	else if (!fence_used_reservations(fence))
		ret = vcsctl_fail(VCSCTL_ERROR,
				  "FAILED: %s was fenced by \"%s\", not by reservations; see \"vcsctl log\" for the cause",
				  test->label, vcs_json_str(fence, "method"));
	else
		printf("the cluster has preempted the reservation key of %s on all disks\n",
		       test->label);
	json_decref(fence);
	return ret;
}

static int verify_lease_expiry(const struct reserve_test *test)
{
	json_t *fence = wait_until_target_is_fenced(test, false);

	if (!fence)
		return vcsctl_fail(VCSCTL_ERROR,
				   "FAILED: the cluster does not consider %s powered off; see \"vcsctl log\"",
				   test->label);
	json_decref(fence);
	printf("the cluster considers %s powered off\n", test->label);
	return VCSCTL_OK;
}

static int verify_other_members_survived(const struct reserve_test *test)
{
	json_t *before, *now;
	uint32_t nodeid;
	bool survived;
	size_t i;

	sleep(SETTLE_S);
	json_array_foreach(test->members, i, before) {
		nodeid = vcs_json_int(before, "nodeid");
		now = vcsctl_get_member(test->ctl, test->cluster, nodeid);
		survived = is_same_incarnation(before, now);
		json_decref(now);
		if (!survived && nodeid != test->node->nodeid)
			return vcsctl_fail(VCSCTL_ERROR,
					   "FAILED: %s dropped out of the cluster during the test; see \"vcsctl log\", and that node's kernel log",
					   node_label(test->ctl, test->cluster, nodeid));
	}
	puts("as expected, all other nodes are still members");
	return VCSCTL_OK;
}

static int target_wait_for_boot(const struct reserve_test *test)
{
	uint64_t end = now_ms() + RETURN_TIMEOUT_S * 1000;

	printf("waiting for %s to respond to ping again\n", test->label);
	for (; now_ms() < end; sleep(2))
		if (target_responds_to_ping(test))
			return VCSCTL_OK;
	return vcsctl_fail(VCSCTL_TIMEOUT,
			   "%s did not respond to ping again within %d minutes; power it on",
			   test->label, RETURN_TIMEOUT_S / 60);
}

/*
 * Check that vcs-watchdogd on the target has not marked the watchdog as too slow. This node's own
 * measurement can underestimate the reset time, because a lost ping reply is mistaken for the
 * reset.
 */
static int verify_watchdog_not_marked_slow(const struct reserve_test *test)
{
	uint64_t end = now_ms() + RETURN_TIMEOUT_S * 1000;
	int status;

	while ((status = remote_run(test->node, false, "test ! -e " WATCHDOG_TOO_SLOW_FILE)) > 1 &&
	       now_ms() < end)
		sleep(SSH_RETRY_S);
	if (status == 1)
		return vcsctl_fail(VCSCTL_ERROR,
				   "FAILED: %s found that its watchdog is too slow, and will rejoin without a watchdog; see vcs-watchdogd(8)",
				   test->label);
	return status ? vcsctl_fail(VCSCTL_TIMEOUT, "cannot reach %s by ssh after its reset",
				    test->label) : VCSCTL_OK;
}

static int test_with_watchdog(struct reserve_test *test)
{
	int watchdog_ret, ret = trigger_and_time_watchdog_reset(test);

	if (ret)
		return ret;
	/* The target is now down, so verify its fence even if the reset came too early or late. */
	watchdog_ret = verify_watchdog_fired_on_time(test);
	ret = verify_key_was_preempted(test) ?: verify_lease_expiry(test) ?:
	      verify_other_members_survived(test) ?: watchdog_ret ?: target_wait_for_boot(test) ?:
	      verify_watchdog_not_marked_slow(test) ?:
	      record_passed_test(test->cluster, test->node->nodeid, RESERVE_DIGEST);
	if (!ret)
		printf("%s: %s is up again; the fence test passed and was recorded\n",
		       test->cluster, test->label);
	return ret;
}

static int test_without_watchdog(struct reserve_test *test)
{
	int ret;

	printf("%s has no watchdog, so only the storage fence is tested\n", test->label);
	ret = send_fence_request(test->ctl, test->cluster, test->node->nodeid, test->member,
				 "fence test") ?:
	      verify_key_was_preempted(test) ?: verify_other_members_survived(test) ?:
	      record_passed_test(test->cluster, test->node->nodeid, RESERVE_DIGEST);
	if (!ret)
		printf("%s: %s is storage-fenced; the fence test passed and was recorded\n"
		       "When the node has rebooted, run \"vcsctl fence confirm\" to let it rejoin.\n",
		       test->cluster, test->label);
	return ret;
}

int reserve_test_run(struct vcsctl *ctl, const char *cluster, const struct cluster_node *node,
		     bool yes)
{
	struct reserve_test test = {
		.ctl = ctl, .cluster = cluster, .node = node,
		.label = node_label(ctl, cluster, node->nodeid),
	};
	int ret = yes ? VCSCTL_OK : reserve_test_prompt(&test);

	/* Recheck quorum after the unmount, which can take minutes. */
	ret = ret ?: fence_test_acquire_lock() ?: check_target_prerequisites(&test) ?:
	      check_quorum_without_target(ctl, cluster, node->nodeid) ?:
	      target_unmount_gfs2(ctl, cluster, node) ?:
	      check_quorum_without_target(ctl, cluster, node->nodeid);
	if (!ret) {
		forget_passed_test(cluster, node->nodeid, RESERVE_DIGEST);
		ret = test.has_watchdog ? test_with_watchdog(&test) : test_without_watchdog(&test);
	}
	json_decref(test.member);
	json_decref(test.members);
	return ret;
}
