// SPDX-License-Identifier: GPL-2.0-only
/* vcsctl check: membership, quorum, pending fences, stalls and the nodelist. */
#include <unistd.h>
#include "vcsctl/nodelist/nodelist.h"
#include "vcsctl/status/status.h"
#include "check.h"
#include "lib/cluster/exchange.h"

/* Report a listener as stalled after this long; a normal recovery is faster. */
#define LISTENER_STALL_MS	10000
#define RESAMPLE_SECONDS	1

/* Report that this node is not a member: FAIL if it is known to have left, otherwise WARN. */
static void report_not_joined(struct check *check, const json_t *cluster)
{
	const char *name = check->conf->cluster;
	char remedy[STALL_TEXT_MAX];

	if (vcs_json_int(cluster, "error"))
		check_report(check, CHECK_FAIL, "state",
			     "this node is no longer a member: %s; run \"systemctl restart vcs@%s\" to rejoin",
			     vcs_json_str(cluster, "reason"), name);
	else if (cluster)
		check_report(check, CHECK_FAIL, "state",
			     "this node has left the cluster; to rejoin, %s",
			     format_rejoin_advice(name, remedy));
	else
		check_report(check, CHECK_WARN, "state",
			     "this node is not in the cluster; run \"systemctl enable --now vcs@%s\"",
			     name);
}

/* Returns true if two nodes have the same options, nodelist and key, which a join requires. */
static bool config_digests_allow_join(const struct config_digest *a, const struct config_digest *b)
{
	return a->items[CONFIG_ITEM_OPTIONS] == b->items[CONFIG_ITEM_OPTIONS] &&
	       a->items[CONFIG_ITEM_NODELIST] == b->items[CONFIG_ITEM_NODELIST] &&
	       a->items[CONFIG_ITEM_KEY] == b->items[CONFIG_ITEM_KEY];
}

/*
 * Diagnose a stuck join: report the peers that run the cluster service with the same configuration,
 * together with @reason. Returns true if there are any.
 *
 * The join should succeed with such a peer, so a firewall is probably blocking its heartbeats.
 */
static bool report_firewalled_nodes(struct check *check, const char *reason)
{
	char running[NODE_NAMES_SIZE] = "";
	struct digest_exchange exchange;
	const struct digest_peer *peer;
	struct config_digest local;

	if (!check->self)
		return false;
	config_digest_compute(&local, check->conf, true);
	digest_exchange_init(&exchange, check->ctl->client, check->conf, check->self->nodeid);
	if (digest_exchange_query(&exchange))
		return false;
	for (peer = exchange.peers; peer < exchange.peers + exchange.nr; peer++)
		if (peer->replied && config_digests_allow_join(&local, &peer->digest))
			append_node_label(check, running, peer->nodeid);
	if (!*running)
		return false;
	check_report(check, CHECK_FAIL, "state",
		     "joining: %s; vcs@%s is running on %s. If this node is waiting for any of them, a firewall may be blocking heartbeats: open UDP port %d on every node",
		     reason, check->conf->cluster, running,
		     check->self->port ?: conf_port(check->conf));
	return true;
}

static void report_inquorate(struct check *check, const json_t *nodes)
{
	char running[NODE_NAMES_SIZE] = "";
	const json_t *node;
	size_t i;

	json_array_foreach(nodes, i, node)
		if (node_is_running(node) && !node_is_online(node))
			append_node_label(check, running, vcs_json_int(node, "nodeid"));
	check_report(check, CHECK_FAIL, "state", "NOT quorate, filesystems are blocked: %s; %s%s",
		     cluster_state_reason(check->cluster),
		     *running ? "correct the problems reported below for " : QUORUM_REMEDY,
		     running);
}

static void check_membership(struct check *check, const json_t *cluster, const json_t *nodes)
{
	const char *reason = cluster_state_reason(cluster);
	int nr = vcs_json_int(cluster, "nr_members");
	int votes = vcs_json_int(cluster, "total_votes");

	if (cluster_in_state(cluster, "joining") && report_firewalled_nodes(check, reason))
		return;
	if (cluster_in_state(cluster, "evicted"))
		check_report(check, CHECK_FAIL, "state",
			     "this node was evicted: %s; it rejoins once the services and filesystems shown by \"vcsctl listener list\" have stopped",
			     reason);
	else if (!cluster_in_state(cluster, "member"))
		check_report(check, CHECK_FAIL, "state",
			     "%s%s%s; \"vcsctl status %s\" suggests what to do",
			     vcs_json_str(cluster, "state"), *reason ? ": " : "", reason,
			     check->conf->cluster);
	else if (!vcs_json_true(cluster, "quorate"))
		report_inquorate(check, nodes);
	else if (votes <= vcs_json_int(cluster, "quorum") &&
		 votes < vcs_json_int(cluster, "expected_votes"))
		check_report(check, CHECK_WARN, "state",
			     "member, quorate, but the cluster %s lose quorum if another node failed%s; bring the missing nodes back",
			     vcs_json_int(cluster, "tie_breaker") ? "could" : "would",
			     vcs_json_int(cluster, "expected_votes") == 2 ?
			     ", and after a reboot this node would wait for the second node" :
			     "");
	else
		check_report(check, CHECK_OK, "state", "member, quorate, with %d node%s",
			     nr, nr == 1 ? "" : "s");
}

/* If one node failure would cost the cluster its quorum, report each member that has no vote. */
static void check_nonvoting_members(struct check *check, const json_t *cluster)
{
	const char *name = check->conf->cluster;
	json_t *members = vcsctl_dump(check->ctl, VCS_CMD_GET_NODE, name), *member;
	uint32_t critical = 0, nodeid;
	size_t i;

	json_array_foreach(members, i, member)
		if (vcsctl_votes_left_if_quorum_lost(check->ctl, cluster, member) >= 0)
			critical = vcs_json_int(member, "nodeid");
	json_array_foreach(members, i, member) {
		if (!critical || vcs_json_int(member, "votes"))
			continue;
		nodeid = vcs_json_int(member, "nodeid");
		check_report(check, json_array_size(members) > 2 ? CHECK_FAIL : CHECK_WARN,
			     node_label_for_report(check, nodeid),
			     "has no vote, and the cluster loses quorum if %s fails; run \"vcsctl node set %s %s votes=1\", unless you are removing %s",
			     node_label_for_report(check, critical), name,
			     node_name_or_id(check, nodeid),
			     node_label_for_report(check, nodeid));
	}
	json_decref(members);
}

static void report_pending_fence(struct check *check, const json_t *fence, const json_t *log,
				 const json_t *node)
{
	const json_t *outcome = vcsctl_last_fence_outcome(log, fence);
	uint32_t nodeid = vcs_json_int(fence, "nodeid");
	const char *label = node_label_for_report(check, nodeid);
	char age[32], remedy[STALL_TEXT_MAX];

	if (fence_has_pending_confirmation(fence))
		snprintf(remedy, sizeof(remedy), CONFIRMED_FENCE_TEXT);
	else if (node_is_running(node))
		snprintf(remedy, sizeof(remedy),
			 "the node is still running and has not been fenced yet; "
			 RUNNING_NODE_REMEDY, label);
	else
		snprintf(remedy, sizeof(remedy),
			 "make sure that the node is powered off, then run \"vcsctl fence confirm %s %s\" (this command can take a minute or more)",
			 check->conf->cluster, node_name_or_id(check, nodeid));
	check_report(check, CHECK_FAIL, label,
		     "recovery is blocked by a fence that has been pending for %s%s%s; %s",
		     age_text(vcs_json_int(fence, "since_ms"), age, sizeof(age)),
		     outcome ? ": " : "", vcs_json_str(outcome, "text"), remedy);
	if (!strcmp(vcs_json_str(outcome, "log_code"), "fence-success") && node_is_running(node))
		check_report(check, CHECK_FAIL, label,
			     "is running although its fence agent reported success. If the node has not rebooted, the agent fenced ANOTHER HOST: correct the device address or plug in fence.conf");
}

static void check_pending_fences(struct check *check, const json_t *fences, const json_t *log,
				 const json_t *nodes)
{
	const json_t *fence;
	uint32_t nodeid;
	size_t i;

	json_array_foreach(fences, i, fence) {
		nodeid = vcs_json_int(fence, "nodeid");
		if (fence_is_pending(fence))
			report_pending_fence(check, fence, log, nodes_find(nodes, nodeid));
		else
			check_report(check, CHECK_WARN, node_label_for_report(check, nodeid),
				     "is storage-fenced (cut off from the shared disks), but may still be running. Reboot it, then check \"vcsctl log %s\" to see whether the cluster lets it rejoin",
				     check->conf->cluster);
	}
}

/* Returns true if another check already reports the "waiting_for" value @cause in more detail. */
static bool wait_cause_is_reported_elsewhere(const char *cause)
{
	return !strcmp(cause, "quorum") || !strncmp(cause, "unfence:", 8) ||
	       (!strncmp(cause, "fence:", 6) && strcmp(cause, "fence:0"));
}

/* Report the stalled listeners that no other check covers. Returns true if there are any. */
static bool check_stalled_listeners(struct check *check)
{
	json_t *listeners = vcsctl_dump(check->ctl, VCS_CMD_GET_LISTENER, check->conf->cluster);
	char text[STALL_TEXT_MAX];
	const json_t *listener;
	bool reported = false;
	const char *cause;
	int64_t age_ms;
	size_t i;

	json_array_foreach(listeners, i, listener) {
		cause = vcs_json_str(listener, "waiting_for");
		age_ms = vcs_json_int(listener, "since_ms");
		/*
		 * Report a fault such as "tcp:2" (no TCP connection to node 2) without delay,
		 * because brief faults have already been filtered out.
		 */
		if (!*cause || wait_cause_is_reported_elsewhere(cause) ||
		    (age_ms < LISTENER_STALL_MS && !stall_cause_is_fault(cause)))
			continue;
		check_report(check, CHECK_FAIL, vcs_json_str(listener, "listener"),
			     "waiting for %s",
			     stall_explain_with_remedy(check->ctl, check->conf->cluster, cause,
						       age_ms, text));
		reported = true;
	}
	json_decref(listeners);
	return reported;
}

static json_t *get_status_with_wait_cause(struct check *check)
{
	struct vcs_error e;
	json_t *cluster = vcsctl_get_cluster(check->ctl, check->conf->cluster, &e);

	stall_refine_wait_cause(check->ctl, cluster);
	return cluster;
}

/*
 * Report if this node is stuck waiting. Sample "waiting_for" twice, to ignore the brief waits of a
 * join, a mount or an unmount. The age of that value cannot be used instead, because the value may
 * keep changing during a stall.
 */
static void check_local_node_stall(struct check *check)
{
	const char *cause = vcs_json_str(check->cluster, "waiting_for");
	char text[STALL_TEXT_MAX];
	json_t *cluster;

	if (!cluster_in_state(check->cluster, "member") || wait_cause_is_reported_elsewhere(cause))
		return;
	cluster = get_status_with_wait_cause(check);
	cause = vcs_json_str(cluster, "waiting_for");
	if (*cause && !stall_cause_is_fault(cause)) {
		json_decref(cluster);
		sleep(RESAMPLE_SECONDS);
		cluster = get_status_with_wait_cause(check);
		cause = vcs_json_str(cluster, "waiting_for");
	}
	if (*cause)
		check_report(check, CHECK_FAIL, "stall", "this node is waiting for %s",
			     stall_explain_with_remedy(check->ctl, check->conf->cluster, cause,
						       stall_age_ms(check->ctl, cluster), text));
	json_decref(cluster);
}

static void check_nodelist(struct check *check)
{
	const char *name = check->conf->cluster;
	const struct cluster_node *node;
	struct nodelist nodelist;

	nodelist_get(check->ctl, name, &nodelist);
	nodelist_for_each(node, &nodelist) {
		if (node->state == VCS_NODELIST_REMOVED)
			check_report(check, CHECK_FAIL, node_label_for_report(check, node->nodeid),
				     "its removal is incomplete: the node has no vote and cannot rejoin. To complete the removal, run \"vcsctl node remove %s %s\"",
				     name, node_name_or_id(check, node->nodeid));
		if (node->outdated && !vcsctl_is_member(check->ctl, name, node->nodeid))
			check_report(check, CHECK_WARN, node_label_for_report(check, node->nodeid),
				     "has been missing since quorum was forced. Start it only when it can reach this node; otherwise it might fence the current members");
		if (!nodelist.config_version || node->has_stored)
			continue;
		if (vcsctl_is_member(check->ctl, name, node->nodeid))
			check_report(check, CHECK_FAIL, node_label_for_report(check, node->nodeid),
				     "has not stored the nodelist on its disk, so its fence.conf might be outdated and it might refuse to fence other nodes; see \"systemctl status vcs@%s\" on that node",
				     name);
	}
	nodelist_free(&nodelist);
}

void load_cluster_state(struct check *check)
{
	struct vcs_error e;
	json_t *cluster;

	/* If the module is missing, return silently, because check_host() reports that. */
	if (!check->ctl->client && vcs_client_open(&check->ctl->client, &e))
		return;
	cluster = vcsctl_get_cluster(check->ctl, check->conf->cluster, &e);
	if (!cluster || cluster_in_state(cluster, "left")) {
		report_not_joined(check, cluster);
		json_decref(cluster);
		return;
	}
	cluster_add_dlm_state(cluster);
	check->cluster = cluster;
}

void check_cluster_state(struct check *check)
{
	json_t *cluster = check->cluster, *fences, *log, *nodes;

	if (!cluster)
		return;
	fences = vcsctl_incomplete_fences(check->ctl, check->conf->cluster, 0);
	log = vcsctl_dump(check->ctl, VCS_CMD_GET_LOG, check->conf->cluster);
	nodes = nodes_collect(check->ctl, cluster, log, fences);
	if (json_array_size(fences) || is_inquorate_member(cluster))
		nodes_ping_missing(nodes);
	check_membership(check, cluster, nodes);
	check_nonvoting_members(check, cluster);
	check_pending_fences(check, fences, log, nodes);
	if (!check_stalled_listeners(check))
		check_local_node_stall(check);
	check_nodelist(check);
	check->nodes = nodes;
	json_decref(log);
	json_decref(fences);
}
