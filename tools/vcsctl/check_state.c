// SPDX-License-Identifier: GPL-2.0-only
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "agreed.h"
#include "check.h"
#include "icmp.h"
#include "stall.h"

/* Longer than a normal recovery. */
#define LISTENER_STALL_MS	10000
#define RESAMPLE_SECONDS 1

static bool cluster_in_state(const json_t *cluster, const char *state)
{
	return !strcmp(vcs_json_str(cluster, "state"), state);
}

static void check_not_joined(struct check *check, const json_t *cluster)
{
	const char *name = check->conf->cluster;

	if (vcs_json_int(cluster, "error"))
		check_report(check, CHECK_FAIL, "state",
			     "this node is no longer a member: %s; run \"systemctl restart vcs@%s\" to rejoin",
			     vcs_json_str(cluster, "reason"), name);
	else
		check_report(check, CHECK_WARN, "state",
			     "this node is not in the cluster; run \"systemctl enable --now vcs@%s\"",
			     name);
}

static void check_membership(struct check *check, const json_t *cluster)
{
	const char *reason = vcs_json_str(cluster, "reason");
	int nr = vcs_json_int(cluster, "nr_members"), votes = vcs_json_int(cluster, "votes");

	if (cluster_in_state(cluster, "evicted"))
		check_report(check, CHECK_FAIL, "state",
			     "this node was evicted: %s; it rejoins once everything in \"vcsctl listeners\" has stopped",
			     reason);
	else if (!cluster_in_state(cluster, "member"))
		check_report(check, CHECK_FAIL, "state", "%s%s%s",
			     vcs_json_str(cluster, "state"), *reason ? ": " : "", reason);
	else if (!vcs_json_true(cluster, "quorate"))
		check_report(check, CHECK_FAIL, "state",
			     "NOT quorate, filesystems are blocked: %s; bring the missing nodes back",
			     reason);
	else if (votes <= vcs_json_int(cluster, "quorum") &&
		 votes < vcs_json_int(cluster, "expected_votes"))
		check_report(check, CHECK_WARN, "state",
			     "member, quorate, but one more failure loses quorum; bring the missing nodes back");
	else
		check_report(check, CHECK_OK, "state", "member, quorate, with %d node%s",
			     nr, nr == 1 ? "" : "s");
}

/* A member without a vote adds no redundancy, although it appears to. */
static void check_votes(struct check *check, const json_t *cluster)
{
	const char *name = check->conf->cluster;
	json_t *members = vcsctl_dump(check->ctl, VCS_CMD_GET_NODE, name), *member;
	uint32_t critical = 0, nodeid;
	char subject[32];
	size_t i;

	json_array_foreach(members, i, member)
		if (vcsctl_inquorate_votes(cluster, member) >= 0)
			critical = vcs_json_int(member, "nodeid");
	json_array_foreach(members, i, member) {
		if (!critical || vcs_json_int(member, "votes"))
			continue;
		nodeid = vcs_json_int(member, "nodeid");
		snprintf(subject, sizeof(subject), "node %u", nodeid);
		check_report(check, json_array_size(members) > 2 ? CHECK_FAIL : CHECK_WARN, subject,
			     "has no vote, and the cluster loses quorum if node %u fails; unless it is being removed, run \"vcsctl set %s %u votes=1\"",
			     critical, name, nodeid);
	}
	json_decref(members);
}

static bool replies_to_ping(const struct conf *conf, uint32_t nodeid)
{
	const struct conf_node *node = conf_node(conf, nodeid);

	return node && icmp_find_reachable(node, 1) > 0;
}

static void check_pending_fences(struct check *check)
{
	const char *name = check->conf->cluster, *last;
	json_t *fences = vcsctl_pending_fences(check->ctl, name, 0);
	json_t *log = vcsctl_dump(check->ctl, VCS_CMD_GET_LOG, name);
	char subject[32], age[32];
	const json_t *fence, *attempt;
	uint32_t nodeid;
	size_t i;

	json_array_foreach(fences, i, fence) {
		nodeid = vcs_json_int(fence, "nodeid");
		attempt = vcsctl_last_fence_attempt(log, nodeid);
		last = vcs_json_str(attempt, "text");
		snprintf(subject, sizeof(subject), "node %u", nodeid);
		check_report(check, CHECK_FAIL, subject,
			     "recovery is blocked by a fence pending for %s%s%s; make sure that the node is powered off, then run \"vcsctl confirm %s %u\"",
			     age_text(vcs_json_int(fence, "since_ms"), age, sizeof(age)),
			     *last ? ": " : "", last, name, nodeid);
		if (!strcmp(vcs_json_str(attempt, "log_code"), "fence-success") &&
		    replies_to_ping(check->conf, nodeid))
			check_report(check, CHECK_FAIL, subject,
				     "responds to ping although its fence agent reported success; unless it has rebooted, fence.conf points to ANOTHER HOST");
	}
	json_decref(log);
	json_decref(fences);
}

/* Other checks report these causes, along with their remedies. */
static bool is_reported_elsewhere(const char *cause)
{
	return !strcmp(cause, "quorum") || !strncmp(cause, "unfence:", 8) ||
	       (!strncmp(cause, "fence:", 6) && strcmp(cause, "fence:0"));
}

/* Returns true if it has reported a listener. */
static bool check_listeners(struct check *check)
{
	json_t *listeners = vcsctl_dump(check->ctl, VCS_CMD_GET_LISTENER,
					check->conf->cluster);
	char text[STALL_TEXT_MAX];
	const json_t *listener;
	bool reported = false;
	const char *cause;
	int64_t age_ms;
	size_t i;

	json_array_foreach(listeners, i, listener) {
		cause = vcs_json_str(listener, "waiting_for");
		age_ms = vcs_json_int(listener, "since_ms");
		/* vcs-dlmd reports only persistent faults, so their age does not matter. */
		if (!*cause || is_reported_elsewhere(cause) ||
		    (age_ms < LISTENER_STALL_MS && !stall_is_fault(cause)))
			continue;
		check_report(check, CHECK_FAIL, vcs_json_str(listener, "listener"),
			     "waiting for %s", stall_describe(cause, age_ms, text));
		reported = true;
	}
	json_decref(listeners);
	return reported;
}

/*
 * One stall may pass through several causes, so the age of the current one says little. Instead,
 * ignore the brief waits of a mount or a join by sampling twice.
 */
static void check_stall(struct check *check)
{
	const char *cause = vcs_json_str(check->cluster, "waiting_for");
	char text[STALL_TEXT_MAX];
	bool stalled = *cause;
	struct vcs_error e;
	json_t *cluster;

	if (!cluster_in_state(check->cluster, "member") || is_reported_elsewhere(cause))
		return;
	if (stalled)
		sleep(RESAMPLE_SECONDS);
	cluster = vcsctl_get_cluster(check->ctl, check->conf->cluster, &e);
	stalled |= stall_find_cause(check->ctl, cluster);
	cause = vcs_json_str(cluster, "waiting_for");
	if (stalled && *cause)
		check_report(check, CHECK_FAIL, "stall", "this node is waiting for %s",
			     stall_describe(cause, stall_age_ms(check->ctl, cluster), text));
	json_decref(cluster);
}

static void check_nodelist_stored(struct check *check)
{
	const char *name = check->conf->cluster;
	const struct nodelist_entry *node;
	struct nodelist nodelist;
	json_t *member;
	char subject[32];

	nodelist_get(check->ctl, name, &nodelist);
	nodelist_for_each(node, &nodelist) {
		if (!nodelist.config_version || node->has_stored)
			continue;
		member = vcsctl_get_member(check->ctl, name, node->nodeid);
		snprintf(subject, sizeof(subject), "node %u", node->nodeid);
		if (member)
			check_report(check, CHECK_FAIL, subject,
				     "has not stored the nodelist, and may refuse to fence; see \"systemctl status vcs@%s\" on that node",
				     name);
		json_decref(member);
	}
	nodelist_free(&nodelist);
}

void check_state(struct check *check)
{
	struct vcs_error e;
	json_t *cluster;

	/* check_host() reports a missing module. */
	if (!check->ctl->client && vcs_client_open(&check->ctl->client, &e))
		return;
	cluster = vcsctl_get_cluster(check->ctl, check->conf->cluster, &e);
	if (!cluster || cluster_in_state(cluster, "left")) {
		check_not_joined(check, cluster);
		json_decref(cluster);
		return;
	}
	check->cluster = cluster;
	check_membership(check, cluster);
	check_votes(check, cluster);
	check_pending_fences(check);
	if (!check_listeners(check))
		check_stall(check);
	check_nodelist_stored(check);
}
