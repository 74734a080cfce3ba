// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcsctl fence test for reservations: time the target's watchdog, and verify the resulting fence.
 *
 * An ordinary fence does not test the watchdog, because the kernel reboots the fenced node before
 * the watchdog expires. The test therefore makes vcs-watchdogd stop pinging the watchdog while the
 * target is still a healthy member, and lets the cluster fence the target after the reset. A target
 * without a watchdog is fenced by an explicit fence request.
 */
#include "lib/fence/watchdog_test.h"
#include "lib/net/icmp.h"
#include "lib/sys/clock.h"
#include "fence.h"
#include "fence_test.h"

/* An earlier reset has another cause, or could also hit a node that still holds its lease. */
#define RESET_MIN_MS		((VCS_RESERVE_WATCHDOG_S - 2) * 1000)
#define RESET_TIMEOUT_S		60	/* WATCHDOG_DEAD_MS plus time for a reboot */
#define FENCE_TIMEOUT_S		60
#define POLL_MS			100
/* A node whose key the fence has wrongly removed drops out of the view within this time. */
#define SETTLE_S		6

struct reserve_test {
	const struct fence_test *test;
	const char *label;		/* of the target */
	struct member_list members;	/* before the test */
	const struct member_info *member;	/* the target */
	bool has_watchdog;
	uint64_t reset_ms;		/* from the last keepalive to the reset */
};

/* A ping that cannot be sent counts as a reply. Without a reply, this takes a second. */
static bool target_responds_to_ping(const struct reserve_test *t)
{
	return icmp_find_reachable(t->test->node->links, 1);
}

static int check_target_is_testable(struct reserve_test *t)
{
	enum { HAS_WATCHDOG, NO_WATCHDOG, NO_KEY };
	const struct fence_test *test = t->test;

	t->members = query_members(test->ctl, test->cluster, NULL);
	t->member = find_member(t->members, test->node->nodeid);
	if (!t->member)
		return vcsctl_fail(VCSCTL_ERROR,
				   "%s is not a member, but the test must preempt the reservation key of a member; start vcs@%s on that node",
				   t->label, test->cluster);

	int status = remote_run(test, test->node,
				"grep -qx -e complete -e degraded /sys/cluster/%s/fence_methods/%s/unfence_state || exit %d; test -L %s",
				test->cluster, RESERVE_METHOD, NO_KEY, WATCHDOG_RUNNING_LINK);

	if (status == NO_KEY)
		return vcsctl_fail(VCSCTL_ERROR,
				   "%s has not registered its reservation key on all disks, or cannot reach them; see \"vcsctl status\" on that node",
				   t->label);
	if (status != HAS_WATCHDOG && status != NO_WATCHDOG)
		return vcsctl_fail(VCSCTL_ERROR,
				   "cannot run commands on %s; root needs passwordless ssh to it",
				   t->label);
	t->has_watchdog = status == HAS_WATCHDOG;
	if (t->has_watchdog && icmp_find_reachable(test->node->links, 1) <= 0)
		return vcsctl_fail(VCSCTL_ERROR,
				   "%s does not respond to ping, so its reset cannot be timed; allow ping",
				   t->label);
	return VCSCTL_OK;
}

static int trigger_and_time_reset(struct reserve_test *t)
{
	struct wait wait = { .timeout_ms = RESET_TIMEOUT_S * 1000, .interval_ms = POLL_MS };

	printf("waiting for the watchdog to reset %s\n", t->label);
	/* The target joins a group, because a failed node that was in none is not fenced. */
	if (remote_run(t->test, t->test->node,
		       "vcsctl run -g fence-test %s -- sleep %d </dev/null >/dev/null 2>&1 & kill -USR1 $(pidof vcs-watchdogd)",
		       t->test->cluster, RESET_TIMEOUT_S))
		return vcsctl_fail(VCSCTL_ERROR,
				   "cannot signal vcs-watchdogd on %s; check that it is running",
				   t->label);
	for (uint64_t begin = now_ms(); target_responds_to_ping(t); t->reset_ms = now_ms() - begin)
		if (!wait_more(&wait))
			return vcsctl_fail(VCSCTL_ERROR,
					   "FAILED: %s is still running after %d s: neither its watchdog nor vcs-watchdogd has reset it. Check \"journalctl -u vcs-watchdogd\" on that node, then reboot the node",
					   t->label, RESET_TIMEOUT_S);
	return VCSCTL_OK;
}

static int verify_reset_was_on_time(const struct reserve_test *t)
{
	double seconds = t->reset_ms / 1000.0;
	DEFINE_STRBUF(finding);

	if (t->reset_ms < RESET_MIN_MS)
		return vcsctl_fail(VCSCTL_ERROR,
				   "FAILED: %s went down after %.1f s, but its watchdog's timeout is %d s. If the watchdog has a pretimeout, disable it; otherwise, find out what reset the node. Then repeat the test",
				   t->label, seconds, VCS_RESERVE_WATCHDOG_S);
	if (t->reset_ms <= WATCHDOG_LIMIT_MS) {
		printf("the watchdog reset %s after %.1f s; the limit is %d s\n", t->label, seconds,
		       WATCHDOG_LIMIT_MS / 1000);
		return VCSCTL_OK;
	}
	/* The measurement starts when ssh exits, which is up to a second after the keepalive. */
	if (t->reset_ms > WATCHDOG_DEAD_MS - 1000)
		strbuf_add(&finding,
			   "the watchdog did not reset %s within %d s, so vcs-watchdogd rebooted it",
			   t->label, WATCHDOG_DEAD_MS / 1000);
	else
		strbuf_add(&finding,
			   "the watchdog reset %s after %.1f s, but the other nodes rely on a reset within %d s",
			   t->label, seconds, WATCHDOG_LIMIT_MS / 1000);
	return vcsctl_fail(VCSCTL_ERROR,
			   "FAILED: %s. The node will rejoin without a watchdog, so it may keep running if fenced. Correct the watchdog's driver options or firmware settings, or use another watchdog. Then delete %s on that node, restart vcs@%s there, and repeat the test",
			   finding.text, WATCHDOG_TOO_SLOW_FILE, t->test->cluster);
}

/* Waits until the target's fence is complete, or is in @state. After a timeout, @nodeid is 0. */
static struct fence_info wait_for_fence(const struct reserve_test *t, enum vcs_fence_state state)
{
	struct wait wait = { .timeout_ms = FENCE_TIMEOUT_S * 1000, .interval_ms = POLL_MS };

	do {
		autofree struct fence_list fences =
			query_fences(t->test->ctl, t->test->cluster, NULL);

		for_each(fence, fences)
			if (fence->nodeid == t->member->nodeid &&
			    fence->incarnation == t->member->incarnation &&
			    (fence->state == VCS_FENCE_FENCED || fence->state == state))
				return *fence;
	} while (wait_more(&wait));
	return (struct fence_info){};
}

/*
 * The method "reserve" succeeds only after the key is gone from all disks (reserve.rst, R2 and R3).
 * A lease expires only after that. And only reservations can storage-fence a node that is still in
 * the view of a two-node cluster, which is the method "before-removal".
 */
static int verify_key_was_preempted(const struct reserve_test *t)
{
	struct fence_info fence = wait_for_fence(t, VCS_FENCE_STORAGE_FENCED);

	if (!fence.nodeid)
		return vcsctl_fail(VCSCTL_ERROR,
				   "FAILED: the cluster has not fenced %s within %d s; see \"vcsctl log\" for the cause, and \"vcsctl status\" for the remedy",
				   t->label, FENCE_TIMEOUT_S);
	if (strcmp(fence.method, RESERVE_METHOD) && strcmp(fence.method, "lease") &&
	    (strcmp(fence.method, "before-removal") || fence.state != VCS_FENCE_STORAGE_FENCED))
		return vcsctl_fail(VCSCTL_ERROR,
				   "FAILED: %s was fenced by \"%s\", not by reservations; see \"vcsctl log\" for the cause",
				   t->label, fence.method);
	printf("the cluster has preempted the reservation key of %s on all disks\n", t->label);
	return VCSCTL_OK;
}

static int verify_lease_expired(const struct reserve_test *t)
{
	if (!wait_for_fence(t, VCS_FENCE_FENCED).nodeid)
		return vcsctl_fail(VCSCTL_ERROR,
				   "FAILED: the cluster does not consider %s powered off; see \"vcsctl log\"",
				   t->label);
	printf("the cluster considers %s powered off\n", t->label);
	return VCSCTL_OK;
}

static int verify_other_members_survived(const struct reserve_test *t)
{
	const struct fence_test *test = t->test;

	sleep(SETTLE_S);
	for_each(before, t->members) {
		struct member_info now = query_member(test->ctl, test->cluster, before->nodeid);

		if (before != t->member && (!now.nodeid || now.incarnation != before->incarnation))
			return vcsctl_fail(VCSCTL_ERROR,
					   "FAILED: %s dropped out of the cluster during the test; see \"vcsctl log\", and that node's kernel log",
					   node_label(test->ctl, test->cluster, before->nodeid));
	}
	puts("as expected, all other nodes are still members");
	return VCSCTL_OK;
}

static int wait_for_boot(const struct reserve_test *t)
{
	struct wait wait = { .timeout_ms = RETURN_TIMEOUT_MS, .interval_ms = 2000 };

	printf("waiting for %s to respond to ping again\n", t->label);
	while (!target_responds_to_ping(t))
		if (!wait_more(&wait))
			return vcsctl_fail(VCSCTL_TIMEOUT,
					   "%s did not respond to ping again within %d minutes; power it on",
					   t->label, RETURN_TIMEOUT_MIN);
	return VCSCTL_OK;
}

/* Our own measurement can be too short, because a lost reply is mistaken for the reset. */
static int verify_watchdog_not_marked_slow(const struct reserve_test *t)
{
	struct wait wait = { .timeout_ms = RETURN_TIMEOUT_MS, .interval_ms = 5000 };
	int status;

	while ((status = remote_run(t->test, t->test->node,
				    "test ! -e " WATCHDOG_TOO_SLOW_FILE)) > 1)
		if (!wait_more(&wait))
			return vcsctl_fail(VCSCTL_TIMEOUT, "cannot reach %s by ssh after its reset",
					   t->label);
	if (!status)
		return VCSCTL_OK;
	return vcsctl_fail(VCSCTL_ERROR,
			   "FAILED: %s found that its watchdog is too slow, and will rejoin without a watchdog; see vcs-watchdogd(8)",
			   t->label);
}

static int test_with_watchdog(struct reserve_test *t)
{
	if (trigger_and_time_reset(t))
		return VCSCTL_ERROR;

	/* The target is down, so its fence is verified even if the reset came too early or late. */
	int timing = verify_reset_was_on_time(t);
	int ret = verify_key_was_preempted(t) ?:
		  verify_lease_expired(t) ?:
		  verify_other_members_survived(t) ?:
		  timing ?:
		  wait_for_boot(t) ?:
		  verify_watchdog_not_marked_slow(t) ?:
		  record_passed_test(t->test, RESERVE_DIGEST);

	if (!ret)
		printf("%s: %s is up again; the fence test passed and was recorded\n",
		       t->test->cluster, t->label);
	return ret;
}

static int test_without_watchdog(const struct reserve_test *t)
{
	printf("%s has no watchdog, so only the storage fence is tested\n", t->label);

	int ret = send_fence_request(t->test->ctl, t->member->nodeid, t->member, "fence test") ?:
		  verify_key_was_preempted(t) ?:
		  verify_other_members_survived(t) ?:
		  record_passed_test(t->test, RESERVE_DIGEST);

	if (!ret)
		printf("%s: %s is storage-fenced; the fence test passed and was recorded\n"
		       "When the node has rebooted, run \"vcsctl fence confirm\" to let it rejoin.\n",
		       t->test->cluster, t->label);
	return ret;
}

int test_reservations(const struct fence_test *test)
{
	struct reserve_test t = { .test = test, .label = test->label };

	if (!test->ctl->yes)
		fprintf(stderr, "fence method: " RESERVE_METHOD " (persistent reservations)\n"
				"%s will unmount GFS2, lose its disk access, and be RESET without a shutdown.\n"
				"Move critical workloads elsewhere before you continue.\n",
			node_label_with_id(test->ctl, test->cluster, test->node->nodeid));

	/* The unmount can take minutes, so quorum is checked again. */
	int ret = confirm_and_lock_test(test) ?:
		  check_target_is_testable(&t) ?:
		  check_quorum_without_target(test) ?:
		  unmount_on_target(test) ?:
		  check_quorum_without_target(test);

	if (!ret) {
		forget_passed_test(test->cluster, test->node->nodeid, RESERVE_DIGEST);
		ret = t.has_watchdog ? test_with_watchdog(&t) : test_without_watchdog(&t);
	}
	free(t.members.at);
	return ret;
}
