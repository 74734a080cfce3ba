// SPDX-License-Identifier: GPL-2.0-only
/* Rules about membership, quorum, stalls, fences in progress and the nodelist. */
#include "advice.h"
#include "rules.h"

#define STALL_MS	10000	/* a normal recovery is faster */

static void report_not_joined(struct diagnosis *d, const struct snapshot *s)
{
	if (s->cluster.error) {
		report(d, FAIL, 0, "this node is no longer a member: %s", s->cluster.reason);
		advise(d, "%s to rejoin", advice_to_join(s));
	} else if (cluster_is_known(&s->cluster)) {
		report(d, FAIL, 0, "this node has left the cluster");
		advise(d, "to rejoin, %s", advice_to_join(s));
	} else {
		report(d, WARN, 0, "this node is not in the cluster");
		advise(d, "run \"systemctl enable --now vcs@%s\"", s->name);
	}
}

/* The peers that run the cluster service with the same options, nodelist and key. */
static struct id_list find_compatible_peers(const struct digest_exchange *exchange)
{
	const uint64_t *own = NULL;
	struct id_list ids = {};

	for_each_in(peer, exchange->peers, exchange->nr)
		if (peer->nodeid == exchange->local)
			own = peer->digest.items;
	for_each_in(peer, exchange->peers, own ? exchange->nr : 0) {
		const uint64_t *items = peer->digest.items;

		if (peer->replied && items != own &&
		    items[CONFIG_ITEM_KEY] == own[CONFIG_ITEM_KEY] &&
		    items[CONFIG_ITEM_OPTIONS] == own[CONFIG_ITEM_OPTIONS] &&
		    items[CONFIG_ITEM_NODELIST] == own[CONFIG_ITEM_NODELIST])
			*list_add(ids) = peer->nodeid;
	}
	return ids;
}

static void report_not_member(struct diagnosis *d, const struct snapshot *s, const char *advice)
{
	const struct inspection *in = s->inspection;
	const char *reason = s->cluster.reason;
	struct id_list running = {};

	if (s->cluster.state == VCS_CLUSTER_JOINING && in && in->self)
		running = find_compatible_peers(&in->exchange);
	report(d, FAIL, 0, "%s%s%s", cluster_state_name(&s->cluster), *reason ? ": " : "", reason);
	if (running.nr)
		advise(d,
		       "vcs@%s is running on %s. If this node is waiting for any of them, a firewall may be blocking heartbeats: open UDP port %d on every node",
		       s->name, labels_of(s, running), in->self->port ?: conf_port(&s->conf));
	else if (in)
		advise(d, "\"vcsctl status %s\" suggests what to do", s->name);
	else
		advise(d, "%s", advice ?: advice_for_wait(s, &s->cluster.wait));
}

/* An empty list of fences, for example, would look healthy. */
void rule_query_failed(struct diagnosis *d, const struct snapshot *s)
{
	if (!s->query_error.err)
		return;
	report(d, FAIL, 0, "cannot read the whole state of the cluster: %s",
	       strerror(s->query_error.err));
	advise(d, "other problems may be hidden, so run this command again");
}

void rule_membership(struct diagnosis *d, const struct snapshot *s)
{
	struct id_list reachable = select_nodes(s, node, node->ping == PING_REPLIED);
	const struct cluster_info *c = &s->cluster;
	const char *advice = advice_for_state(s);

	suggest(d, "%s", advice ?: "");
	if (c->state == VCS_CLUSTER_LEFT) {
		report_not_joined(d, s);
	} else if (c->state == VCS_CLUSTER_EVICTED) {
		report(d, FAIL, 0, "this node was evicted: %s", c->reason);
		advise(d,
		       "it rejoins once the services and filesystems shown by \"vcsctl listener list\" have stopped");
	} else if (c->state != VCS_CLUSTER_MEMBER) {
		report_not_member(d, s, advice);
	} else if (!c->quorate) {
		report(d, FAIL, 0, "NOT quorate, filesystems are blocked: %s", cluster_reason(c));
		if (s->inspection && reachable.nr)
			advice = format("correct the problems reported below for %s",
					labels_of(s, reachable));
		advise(d, "%s", advice);
	} else if (c->total_votes <= c->quorum && c->total_votes < c->expected_votes) {
		report(d, WARN, 0,
		       "member, quorate, but the cluster %s lose quorum if another node failed%s",
		       c->tie_breaker ? "could" : "would", c->expected_votes != 2 ? "" :
		       ", and after a reboot this node would wait for the second node");
		advise(d, "bring the missing nodes back");
	} else {
		report(d, OK, 0, "member, quorate, with %u node%s", c->nr_members,
		       c->nr_members == 1 ? "" : "s");
	}
}

/* A member without a vote matters if one failure would cost the cluster its quorum. */
void rule_no_vote(struct diagnosis *d, const struct snapshot *s)
{
	uint32_t critical = 0;

	for_each(member, s->members)
		if (cluster_needs_member(&s->cluster, s->members, member))
			critical = member->nodeid;
	for_each(member, s->members) {
		if (!critical || member->votes)
			continue;
		report(d, s->members.nr > 2 ? FAIL : WARN, member->nodeid,
		       "has no vote, and the cluster loses quorum if %s fails",
		       label_of(s, critical));
		advise(d, "run \"vcsctl node set %s %s votes=1\", unless you are removing %s",
		       s->name, argument_of(s, member->nodeid), label_of(s, member->nodeid));
	}
}

static bool has_own_rule(const struct wait_cause *wait)
{
	return wait->kind == WAIT_QUORUM || wait->kind == WAIT_UNFENCE ||
	       (wait->kind == WAIT_FENCE && wait->nodeid);
}

/* Those who report a fault have already filtered out the brief ones. */
static bool is_stall(const struct wait_cause *wait, int64_t age_ms)
{
	return wait->kind && !has_own_rule(wait) &&
	       (wait->kind == WAIT_FAULT || age_ms >= STALL_MS);
}

bool wait_may_be_brief(const struct snapshot *s)
{
	const struct wait_cause *wait = &s->cluster.wait;

	return s->cluster.state == VCS_CLUSTER_MEMBER && wait->kind && !has_own_rule(wait) &&
	       !is_stall(wait, s->wait_age_ms);
}

void rule_stall(struct diagnosis *d, const struct snapshot *s)
{
	const struct wait_cause *wait = &s->cluster.wait;
	size_t nr_before = d->findings.nr;

	suggest(d, "%s", advice_for_wait(s, wait));
	for_each(listener, s->listeners) {
		if (!is_stall(&listener->wait, listener->since_ms))
			continue;
		report(d, FAIL, listener->wait.nodeid, "waiting for %s",
		       wait_cause_explain(&listener->wait, listener->since_ms))->subject =
			listener->name;
		advise(d, "%s", advice_for_wait(s, &listener->wait));
	}
	if (d->findings.nr > nr_before || s->cluster.state != VCS_CLUSTER_MEMBER || !wait->kind ||
	    has_own_rule(wait))
		return;
	/* "vcsctl check" has seen the wait twice. */
	report(d, wait_may_be_brief(s) && !s->inspection ? WARN : FAIL, wait->nodeid,
	       "this node is waiting for %s",
	       wait_cause_explain(wait, s->wait_age_ms))->subject = d->rule->subject;
	advise(d, "%s", advice_for_wait(s, wait));
}

void rule_fence_pending(struct diagnosis *d, const struct snapshot *s)
{
	for_each(fence, s->fences) {
		if (!fence_is_pending(fence))
			continue;
		const struct log_entry *outcome = find_fence_outcome(s->log, fence);

		report(d, FAIL, fence->nodeid,
		       "recovery is blocked by a fence that has been pending for %s%s%s",
		       format_age(fence->since_ms).text, outcome ? ": " : "",
		       outcome ? outcome->text : "");
		if (fence_is_confirmed(fence))
			advise(d, CONFIRMED_TEXT);
		else if (node_is_running(snapshot_node(s, fence->nodeid)))
			advise(d, "the node is still running and has not been fenced yet; "
			       POWER_OFF_REMEDY, label_of(s, fence->nodeid));
		else
			advise(d,
			       "make sure that the node is powered off, then run \"vcsctl fence confirm %s %s\" (this command can take a minute or more)",
			       s->name, argument_of(s, fence->nodeid));
		if (!fence_is_confirmed(fence) && s->cluster.state == VCS_CLUSTER_MEMBER)
			suggest(d, "%s", advice_for_fence(s, fence->nodeid));
	}
}

void rule_fenced_wrong_host(struct diagnosis *d, const struct snapshot *s)
{
	for_each(fence, s->fences) {
		const struct log_entry *outcome = find_fence_outcome(s->log, fence);

		if (!fence_is_pending(fence) || !outcome ||
		    outcome->code != VCS_LOG_FENCE_SUCCESS ||
		    !node_is_running(snapshot_node(s, fence->nodeid)))
			continue;
		report(d, FAIL, fence->nodeid,
		       "is running although its fence agent reported success");
		advise(d,
		       "If the node has not rebooted, the agent fenced ANOTHER HOST: correct the device address or plug in fence.conf");
	}
}

void rule_storage_fenced(struct diagnosis *d, const struct snapshot *s)
{
	for_each(fence, s->fences) {
		if (fence->state != VCS_FENCE_STORAGE_FENCED)
			continue;
		report(d, WARN, fence->nodeid,
		       "is storage-fenced (cut off from the shared disks), but may still be running");
		advise(d,
		       "Reboot it, then check \"vcsctl log %s\" to see whether the cluster lets it rejoin",
		       s->name);
	}
}

void rule_node_outdated(struct diagnosis *d, const struct snapshot *s)
{
	for_each(node, s->nodes) {
		if (!node->listed.outdated || find_member(s->members, node->nodeid))
			continue;
		report(d, WARN, node->nodeid, "has been missing since quorum was forced");
		advise(d,
		       "Start it only when it can reach this node; otherwise it might fence the current members");
	}
}

void rule_nodelist(struct diagnosis *d, const struct snapshot *s)
{
	for_each(node, s->nodes) {
		if (node->listed.state == VCS_NODELIST_REMOVED) {
			report(d, FAIL, node->nodeid,
			       "its removal is incomplete: the node has no vote and cannot rejoin");
			advise(d, "To complete the removal, run \"vcsctl node remove %s %s\"",
			       s->name, argument_of(s, node->nodeid));
		}
		if (s->config_version && node->member && node->listed.nodeid &&
		    !node->listed.has_stored) {
			report(d, FAIL, node->nodeid,
			       "has not stored the nodelist on its disk, so its fence.conf might be outdated and it might refuse to fence other nodes");
			advise(d, "see \"systemctl status vcs@%s\" on that node", s->name);
		}
	}
}
